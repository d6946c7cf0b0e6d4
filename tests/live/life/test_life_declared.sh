#!/usr/bin/env bash
# The long sequences in life/kept/deep that change the declaration, under the judges of life.sh.
# DEEP
# LIMIT: 1800
failed=0
for kept in "$(dirname "$0")"/kept/deep/declared*.steps; do "$(dirname "$0")/../life.sh" --replay "$kept" || failed=1; done
exit "$failed"
