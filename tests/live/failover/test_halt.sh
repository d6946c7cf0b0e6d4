#!/usr/bin/env bash
# Every process of the primary's PostgreSQL is halted by a signal: that is seen, and another takes over long before answer_timeout,
# which is a minute here. While one process of it goes on, nothing is moved.
. "$(dirname "$0")/../lib.sh"
live_begin halt
three_databases
live_cluster --set answer_timeout=1min
await 30 settled 2
writer_start
was=$(primary)

postmaster=$(postmaster_of "$was")
kill -STOP "$postmaster"
expect 'its postmaster alone is halted: the primary stays' never 3 primary_is_not "$was"
kill -CONT "$postmaster"
await 20 settled 2

reason_is_told() {
    "$LIVE_BIN/pgmesh" history --output json --control "$work/mesh/wit1/state/control.sock" |
        jq -e '.history[-1].reason | test("processes were suspended by a signal")' >/dev/null
}
halt_postgres "$was"
expect 'all of it is halted: another takes over' await 15 primary_is_not "$was"
expect 'writes flow again' await 15 writes_flow
expect 'the reason is told' await 10 reason_is_told
expect 'the former primary comes back as a standby' await 60 settled 2
prove
