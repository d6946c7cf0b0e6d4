#!/usr/bin/env bash
# The short sequences in life/kept, under the judges of life.sh. Unlike a seed, they stay the same when a step is added.
# The judge that creates a second cluster is left to test_life_declared.sh, because of its time.
# LIMIT: 720
failed=0
for kept in "$(dirname "$0")"/kept/*.steps; do "$(dirname "$0")/../life.sh" --ignore declared --replay "$kept" || failed=1; done
exit "$failed"
