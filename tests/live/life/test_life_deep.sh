#!/usr/bin/env bash
# The long sequences in life/kept/deep, under the judges of life.sh, except those of test_life_declared.sh.
# DEEP
# LIMIT: 1200
shopt -s extglob
failed=0
for kept in "$(dirname "$0")"/kept/deep/!(declared*).steps; do "$(dirname "$0")/../life.sh" --replay "$kept" || failed=1; done
exit "$failed"
