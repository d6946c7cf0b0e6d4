#!/usr/bin/env bash
# test_interlock.sh, with a start by version 0.6, which has to be built first.
# DEEP
# RELEASE: 8eeaaf00
# LIMIT: 300
exec "$(dirname "$0")/test_interlock.sh" released
