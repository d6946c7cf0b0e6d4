#!/usr/bin/env bash
# test_stopped_by_hand.sh with every signal and every mode of pg_ctl, and with a long shutdown checkpoint if strace is installed.
# DEEP
# LIMIT: 600
# shellcheck disable=SC2034
is_thorough=1
. "$(dirname "$0")/test_stopped_by_hand.sh"
