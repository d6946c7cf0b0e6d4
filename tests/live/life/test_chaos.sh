#!/usr/bin/env bash
# The most telling faults of tests/live/faults.txt, each alone, with an oracle after each; `make live` does them all.
# LONG
# LIMIT: 300
exec "$(dirname "$0")/../life.sh" --each --faults \
    host-crash,cable-cut,mesh-cut,watchers-freeze,postmaster-kill,walreceiver-stop-crash,data-stall,state-stall,vote-older,clock-1970,switchover-mid-crash
