#!/usr/bin/env bash
# "pgmesh restore" with pgBackRest: after a failover, behind a local port, twice, undone, interrupted, and with targets that it cannot reach.
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin restore_cluster
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer - local_port=5432
pgbackrest_configure db1 db2
live_cluster "${with_pgbackrest[@]}"
begin_with_db1 1

restore() { # options: typed on the primary's host
    logged restore.txt pgmesh_as "$(primary)" restore --node "$work/mesh/$(primary)/node.conf" --root-key "$work/mesh/root.key" \
        --confirm live "$@"
}
restores() { restore "$@" || { sed 's/^/# /' "$work/log/restore.txt"; return 1; }; }
refuses_restore() { # words, options
    ! restore "${@:2}" && grep -qF -- "$1" <<<"$(tr -s '\n ' ' ' <"$work/log/restore.txt")" && return
    sed 's/^/# /' "$work/log/restore.txt"
    return 1
}
through_port() { in_net app timeout 30 "$PG_BIN/psql" -XAtq 'host=localhost user=app dbname=app' -c "$1" 2>/dev/null; }
insert() { must "row $1 is written" await 30 through_port "INSERT INTO ledger SELECT $1 WHERE NOT EXISTS (SELECT FROM ledger WHERE id = $1)"; }
rows="SELECT string_agg(id::text, ' ' ORDER BY id) FROM ledger"
all_have() { whole 1 && [ "$(through_port "$rows")|$(sql db1 "$rows" app)|$(sql db2 "$rows" app)" = "$1|$1|$1" ]; } 2>/dev/null
timeline() { echo $((16#$(sql "$(primary)" 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)'))); }
now() { sql "$(primary)" 'SELECT clock_timestamp()'; }
archived() { [ "$(sql "$(primary)" "SELECT last_archived_wal >= '$1' FROM pg_stat_archiver")" = t ]; }
is_clean() { [ ! -e "$work/$1/data.new" ] && has_no_job "$1"; }
back_up() { logged backrest.txt as_postgres env "PGBACKREST_CONFIG=$work/$1/pgbackrest.conf" pgbackrest --stanza=orders --type=diff backup; }

must 'the stanza is created' backrest stanza-create
must 'a backup is taken' backrest backup --compress-type=lz4
by_pgbackrest="pgbackrest --stanza=orders --pg1-path=%d --set=$(cd "$work/repository/backup/orders" && echo 2*F) restore"
sleep 1 # pgBackRest selects a backup that ended in an earlier second than the target.
insert 1
crash db1
must 'the standby takes over' await 60 primary_is db2
start db1
must 'the former primary follows' await 90 settled 1
insert 2
verifier=$(sql db2 "SELECT rolpassword FROM pg_authid WHERE rolname = 'pgmesh_replication'")
sql db2 "ALTER ROLE pgmesh_replication NOLOGIN PASSWORD 'of that time'"
second=$(now)
sql db2 "ALTER ROLE pgmesh_replication LOGIN PASSWORD '$verifier'"
insert 3
third=$(now)
insert 4
# Recovery reads ahead, so it fetches these segments although they come after its target.
for _ in 1 2 3 4; do sql db2 "SELECT pg_logical_emit_message(false, '', ''); SELECT pg_switch_wal()" >/dev/null; done
must 'a backup is taken of rows that will be discarded' back_up db2
must 'a parameter is set' logged set.txt pgmesh_as db2 set work_mem=7MB

# ---- nothing changes ----------------------------------------------------------------------------------------------------

expect 'there is nothing to undo yet' refuses_restore 'no data that a restore has set aside' --undo
for source in backup /nonexistent /bin/sh 'pgbackrest restore' 'tool %%d' 'tool %'; do
    expect "the source '$source' is refused" refuses_restore 'invalid backup source' --to latest --from "$source" --dry-run
done
expect 'a dry run reaches the target' restores --to "$second" --dry-run
expect '... and names the last transaction' grep -q 'last transaction: 2' "$work/log/restore.txt"
expect 'a target before every backup is refused' refuses_restore 'The oldest usable backup' --to '2020-01-01 00:00+00'
expect 'a target beyond the archive is refused' refuses_restore 'is beyond the end of the WAL' --to FF/0
must '... and the cluster has its data' await 60 all_have '1 2 3 4'
expect '... and nothing else is left' is_clean db2
expect 'a tablespace_map that leads into the present data is refused' refuses_restore 'which is in use' --to latest --dry-run \
    --from "$by_pgbackrest && echo 99999 $work/db2/data/pg_wal >%d/tablespace_map"

restore --to latest --from 'echo $PPID >%d/preparer; touch %d/begun; sleep 1000' &
must 'a backup is being fetched' await 30 test -e "$work/db2/data.new/begun"
kill -TERM "$(cat "$work/db2/data.new/preparer")"
expect 'an interrupt ends the command' not wait $!
expect '... and leaves nothing' is_clean db2

# ---- from the operator's machine ----------------------------------------------------------------------------------------

remote=$work/mesh/operator/remote.conf
reach() { # command...: one for each member
    { grep -v '^control' "$work/mesh/operator/pgmesh.conf" && printf 'control_command = %s\n' "$@"; } >"$remote"
    chmod 644 "$remote"
}
beside() { echo "$LIVE_BIN/pgmesh control --config $work/mesh/$1/node.conf"; } # member
restore_remotely=("$LIVE_BIN/pgmesh" restore --config "$remote" --root-key "$work/mesh/root.key" --confirm live)
is_unreached() { ! logged restore.txt "${restore_remotely[@]}" --to latest && grep -q 'no control_command leads' "$work/log/restore.txt"; }
reach "$(beside db1)" "$(beside wit1)"
expect 'a restore needs a command that leads to the primary' is_unreached
reach "sh -c '$(beside db2)' forced"
expect '... and a forced command does not allow it' is_unreached
reach "$(beside wit1)" "$(beside db1)" "$(beside db2)"
"${restore_remotely[@]}" --to latest --from 'touch %d/begun; sleep 1000' >"$work/log/restore.txt" 2>&1 &
must 'a backup is being fetched for it' await 30 test -e "$work/db2/data.new/begun"
kill -KILL $!
expect 'the end of the connection leaves nothing' await 20 is_clean db2

# ---- restored, twice ----------------------------------------------------------------------------------------------------

# A test server has left the next timeline in the archive.
foreign=$(($(timeline) + 1))
printf '1\t0/1000000\tforeign\n' >"$work/$(printf %08X.history "$foreign")"
must 'the archive has a foreign timeline' backrest archive-push "$work/$(printf %08X.history "$foreign")"
# In this mode the restored server answers the observer for a while before it accepts writes.
must 'commits always wait for the standby' logged set.txt pgmesh_as db2 durability strict
must 'the cluster is restored' restores --to "$second"
sed 's/^/# /' "$work/log/restore.txt"
must 'both servers and the port have the rows of that time' await 90 all_have '1 2'
expect 'the command names the replaced data' grep -qE "$work/db2/data.old( |$)" "$work/log/restore.txt"
expect 'the standby has kept its data too' test -s "$work/db1/data.old/pgmesh.replaced"
expect 'the timeline is a new one' [ "$(timeline)" -gt "$foreign" ]
logged_at_ms() { date -d "$(grep -a "$1" "$work/mesh/db2/state/postgresql.log" | tail -n 1 | cut -d' ' -f1-3)" +%s%3N; } # message
down_ms=$(($(logged_at_ms 'ready to accept connections') - $(logged_at_ms 'database system is shut down')))
covers_downtime() { pgmesh_as db2 history --output json | jq -e "$down_ms > 0 and .history[-1].outage_ms >= $down_ms" >/dev/null; }
expect 'the outage includes the time in which PostgreSQL was down' await 20 covers_downtime
must 'commits may go on without the standby again' logged set.txt pgmesh_as db2 durability sync
# After a crash, such a segment would look like WAL behind a damaged record.
has_no_discarded_segment() {
    local file id address
    for file in $(compgen -G "$work/db2/data/pg_wal/$(printf %08X "$(timeline)")????????????????" | sort | tail -n +2); do
        read -r _ id address _ < <(od -An -tu4 -N 16 "$file")
        [ $((address >> 24)) != $((16#${file: -8})) ] || [ "$id" = "$(timeline)" ] || return 1
    done
}
expect 'no discarded segment has the name of the new timeline' has_no_discarded_segment
expect 'the parameter is still set' [ "$(sql db1 'SHOW work_mem')" = 7MB ]
expect 'no recovery setting is left' not grep -q 'recovery_target\|restore_command' "$work/db2/data/postgresql.auto.conf"
insert 5
expect 'a backup of the discarded rows is refused before writes stop' refuses_restore 'It was taken at' --to latest \
    --from "pgbackrest --stanza=orders --pg1-path=%d --set=$(cd "$work/repository/backup/orders" && echo 2*D) restore"
expect 'pgmesh itself passes over that backup' restores --to "$(now)" --dry-run
agent=$(agent_of db2)
kill_agent db2
must 'a new agent knows the restored data' await 60 eval 'has_other_agent db2 "$agent" && settled 1'

must 'it is restored from afar, to a time on the abandoned timeline' logged restore.txt "${restore_remotely[@]}" --to "$third"
must '... with the rows of that time' await 90 all_have '1 2 3'

# ---- undone, from the data of a former standby --------------------------------------------------------------------------

must 'all have settled' await 30 settled 1
undone=$(timeline) while_restored=$(now)
insert 9
must 'the primary moves' logged switchover.txt pgmesh_as db1 switchover --to "$(other_than "$(primary)")"
must 'the standby follows' await 60 settled 1
newer=$work/$(primary)/newer
mkdir -p "$newer/PG_15_0" && chown -R postgres: "$newer" && ln -s "$newer" "$work/$(primary)/data/pg_tblspc/99999"
expect 'a backup from before a tablespace is refused' refuses_restore 'use a later backup' --to "$second" --dry-run
must 'the restore is undone, although a tablespace is newer' restores --undo
must '... with every row from before it' await 90 all_have '1 2 5'
expect '... and that tablespace is still there' test -d "$newer/PG_15_0"
rm -f "$work/$(primary)/data/pg_wal/$(printf %08X.history "$undone")" # Only the server that made the restore is sure to have it.
expect 'the undone data are reached without their history file' restores --to "$while_restored" --dry-run
insert 6

# ---- a crash during the replay ------------------------------------------------------------------------------------------

was=$(primary)
hold_when_stopped='test -e ../data/postmaster.pid || { touch held; sleep 1000; }; pgbackrest --stanza=orders --pg1-path=$PWD archive-get %%f %%p'
restore --to "$second" --from "$by_pgbackrest --recovery-option='restore_command=$hold_when_stopped'" &
asked=$!
must 'the WAL is being replayed' await 60 test -e "$work/$was/data.new/held"
crash "$was"
must 'the standby takes over' await 60 primary_is_not "$was"
start "$was"
expect 'the command fails' not wait "$asked"
must 'the cluster has its data' await 90 all_have '1 2 5 6'
expect '... and nothing else is left' await 20 is_clean "$was"

# ---- the first backup leads through all of these timelines --------------------------------------------------------------

must 'all have settled again' await 30 settled 1
insert 7
must 'the whole archive is restored' restores --to latest
must '... with every row' await 90 all_have '1 2 5 6 7'
expect 'archiving goes on' await 30 archived "$(segment "$(primary)")"
expect '... without a failure' [ "$(sql "$(primary)" 'SELECT failed_count FROM pg_stat_archiver')" = 0 ]

# ---- with two admins ----------------------------------------------------------------------------------------------------

expect 'one admin is not told of an approval' not grep -q 'second admin' "$work/log/restore.txt"
seventh=$(now)
insert 8
(umask 077 && echo 'a long passphrase' >"$work/pass")
must 'a second admin is added' logged operator.txt pgmesh_as "$(primary)" operator add anna --role admin --out "$work/anna.key" \
    --key-passphrase-file "$work/pass" --root-key "$work/mesh/root.key"
expect 'the approval is announced before the fetch' refuses_restore 'a second admin must approve' --to "$seventh" --from 'false %d'
waits() { local code=0; restore "$@" || code=$?; [ "$code" = 9 ]; }
must 'a restore by one of them waits' waits --to "$seventh"
must '... and the cluster has its data' all_have '1 2 5 6 7 8'
must 'the other approves' logged approve.txt pgmesh_as wit1 approve "$(grep -oP 'pgmesh approve \K[0-9a-f]+' "$work/log/restore.txt")" \
    --key "$work/anna.key" --key-passphrase-file "$work/pass"
must '... and the cluster is restored' await 90 all_have '1 2 5 6 7'
exit "$failed"
