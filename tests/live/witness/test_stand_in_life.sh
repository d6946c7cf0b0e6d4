#!/usr/bin/env bash
# The sequences in this directory, under the judges of life.sh.
# DEEP
# LIMIT: 900
failed=0
for steps in "$(dirname "$0")"/*.steps; do "$(dirname "$0")/../life.sh" --replay "$steps" || failed=1; done
exit "$failed"
