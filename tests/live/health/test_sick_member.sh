#!/usr/bin/env bash
# A member whose state disk hangs is named, and does not hold up the cluster. test_sick_table.sh has all other cases.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../sickness.sh"
live_begin sick_member
run_cells '(primary|witness)/state/hung'
