#!/usr/bin/env bash
# Every judge of life.sh can be brought to a decision.
# DEEP
# LIMIT: 1200
exec "$(dirname "$0")/../life.sh" --lives 0 --every-judge
