#!/usr/bin/env bash
# LONG
# LIMIT: 600
# A standby's host dies before every note and rename of its relinking, and among the links, and is started again each time. The cluster is
# strict, so no commit is acknowledged meanwhile. The standby's WAL is on another disk, and the primary keeps WAL only for slots.
# A connection to a local port waits through all of it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin upgrade_relink_cut
if ! side_by_side; then
    printf 'ok upgrade_relink_cut # SKIP %s\n' "$SKIP"
    exit 0
fi
if [ ! -e "$LIVE_BIN/live/cut.so" ]; then
    printf 'ok upgrade_relink_cut # SKIP a sanitizer build has no preloaded libraries\n'
    exit 0
fi
member db1 database fra
member db2 database ams "wal_dir=$work/db2/wal"
member wit1 witness lux
HOST_ENV[db2]="LD_PRELOAD=$(for_others live/cut.so) CUT_STEPS=$work/steps CUT_ALSO=,hand.directory,data.old.drop,relation,"
member web host lux
live_network
unset 'MEMBERS[-1]'
live_init --durability strict --set pg.wal_keep_size=0
start_all
start_relay wit1
must 'a cluster comes up from nothing' await 90 whole 1
begin_with_db1 1
make_ledger db1
must 'the relay hands out a token' await 30 fetch_join_token lux
must 'an application host joins' join_host web --local-port 5432 --set local_port_wait=3s
start_host web
ask_port() { in_net web timeout 500 psql -XAtq 'host=127.0.0.1 user=app dbname=app' -c 'SHOW server_version_num' 2>&1; }
must 'its port leads to the primary' await 30 ask_port >/dev/null
sql db1 "INSERT INTO ledger SELECT generate_series(1, 100), 'db1', ''" app
table=$(sql db1 "SELECT pg_relation_filepath('ledger')" app)
ln "$work/db2/data/$table" "$work/db2/ledger"

cuts=0
is_cut() { [ "$(find "$work/steps" -type f | wc -l)" -gt "$cuts" ]; }
is_whole() { [ "$(cat "$work/db2/data/PG_VERSION" 2>/dev/null)" = "$PG_NEW" ] && settled 1; }
mkdir -m 777 "$work/steps" # The agent makes the links as postgres.
pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" --to "$PG_NEW" >"$work/log/upgrade.txt" 2>&1 &
asked=$!
must 'the standby is stopped before its first step' await 240 is_cut
ask_port >"$work/log/port.txt" &
connection=$!
crash db2
for _ in 1 2 3; do sql db1 "SET synchronous_commit = local; SELECT pg_logical_emit_message(false, '', ''); SELECT pg_switch_wal(); CHECKPOINT" >/dev/null; done
sql db1 "INSERT INTO ledger VALUES (101, 'db1', '')" app &
insert=$!
commit_waits() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE 'INSERT INTO ledger%'")" = 1 ]; }
expect 'a commit waits for the standby' await 30 commit_waits
connected_at=$(clock)
has_outwaited_port() { [ $(($(clock) - connected_at)) -gt 4000000 ]; }
await 10 has_outwaited_port
cuts=1
start db2
for _ in $(seq 20); do
    must "the standby goes on after cut $cuts" await 180 eval 'is_cut || is_whole'
    is_cut || break
    crash db2
    cuts=$((cuts + 1))
    start db2
done
say "cut before: $(find "$work/steps" -type f -printf '%T@ %f\n' | sort -n | cut -d' ' -f2- | paste -sd,)"
expect 'the command has succeeded' wait "$asked"
expect 'the commit is acknowledged' wait "$insert"
expect 'the connection has waited for longer than local_port_wait' wait "$connection"
expect '... and has reached the new version' grep -q "^$PG_NEW" "$work/log/port.txt"
expect 'it was cut among the links' test -e "$work/steps/link relation "
expect '... and between the two renames' test -e "$work/steps/rename data "
expect 'the standby has kept its table file' test "$work/db2/data/$table" -ef "$work/db2/ledger"
expect '... and its WAL on the other disk' test -L "$work/db2/data/pg_wal"
expect 'no other data directory is left' await 30 eval '! compgen -G "$work/db2/data.*/PG_VERSION" >/dev/null'
crash db1
must 'the standby takes over' await 60 primary_is db2
expect '... with every acknowledged row' [ "$(sql db2 'SELECT count(*) FROM ledger' app)" = 101 ]
