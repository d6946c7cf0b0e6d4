#!/usr/bin/env bash
# docs/start/move.md as it stands: from Debian's Patroni to new hosts, under a writer, after two switchovers of the source.
# LIMIT: 300
# ONLY WHEN NAMED: it needs the peer's packages (make migrate-test).
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
. "$(dirname "$0")/../lib/move.sh"
move_begin migrate_move
expect 'a test runs every block of the document' blocks_run "$GUIDE" "$0" "$LIVE_ROOT/tests/live/lib/move.sh"
writer_start app
move_follow

ctl switchover --leader old1 --candidate old2 --force >"$work/log/switchover.txt" 2>&1
must "they follow Patroni's switchover" await 90 eval 'both_follow 10.0.0.2 && is_led_by old2'
ctl switchover --leader old2 --candidate old1 --force >>"$work/log/switchover.txt" 2>&1
must 'and the one back' await 90 eval 'both_follow 10.0.0.1 && is_led_by old1'

is_refused() { # words, options...
    ! at db1 pgmesh cutover --key orders/operator/operator.key --stop 'touch /root/stopped' "${@:2}" >"$work/log/refused.txt" 2>&1 &&
        grep -qF -- "$1" "$work/log/refused.txt" && [ ! -e "$work/root/db1/stopped" ]
}
expect 'Patroni is recognized' is_refused 'managed by Patroni'
expect 'it must be paused' is_refused 'Patroni is not paused' --patroni http://10.0.0.1:8008
expect 'and must answer' is_refused 'does not answer' --patroni http://10.0.0.1:8009

step pause old1
began=$(clock)
step cutover db1
expect 'the cutover is proven' grep -qF 'nothing was lost (proven)' "$work/log/cutover.txt"
expect 'writes resume' outage_below 30000 "$began"
must 'the standby acknowledges commits' await 60 mesh_whole db1 1
expect 'it was not copied again' not grep -q ' cloned ' "$work/log/db2-pgmesh-node@db2.log"
expect 'Patroni promotes nobody' never 5 eval '[ "$(serving)" != db1 ]'
step retire old1 old2
MEMBERS=(db1 db2 wit1)
migrate_prove
exit "$failed"
