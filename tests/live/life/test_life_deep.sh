#!/usr/bin/env bash
# The long sequences in life/kept/deep, under the judges of life.sh.
# DEEP
# LIMIT: 2400
failed=0
for kept in "$(dirname "$0")"/kept/deep/*.steps; do "$(dirname "$0")/../life.sh" --replay "$kept" || failed=1; done
exit "$failed"
