#!/usr/bin/env bash
# test_admission.sh, with a primary that is silent for the whole minute after which even the only copy gives up its term.
# DEEP
# LIMIT: 240
exec "$(dirname "$0")/test_admission.sh" silent
