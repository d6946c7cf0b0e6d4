#!/usr/bin/env bash
# test_backup_verdicts.sh, and then each further change to the repository alone, including those that must cost no backup.
# DEEP
# LIMIT: 1200
exec "$(dirname "$0")/test_backup_verdicts.sh" all
