#!/usr/bin/env bash
# Types the commands of docs/guides/regions.md. The synchronous standby follows the primary into another region, and after
# the loss of that region nothing is promoted until an operator accepts the loss.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/faults.sh"
. "$(dirname "$0")/../lib/regions.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"
live_begin regions
create_regions 40

pgmesh() { pgmesh_as wit1 "$@"; }
step() { # block
    local commands
    commands=$(block "$LIVE_ROOT/docs/guides/regions.md" "$1" | sed "s/--cluster orders --term 7/--cluster live --term $(term)/")
    [ -n "$commands" ] && eval "${commands//$'\n'/ \&\& }" >"$work/log/$1.txt" 2>&1
}
is_refused() { # exit code, command...
    local code=0
    pgmesh "${@:2}" >>"$work/log/refused.txt" 2>&1 || code=$?
    [ "$code" = "$1" ]
}
readers_from() { pgmesh_as "$1" where --role replica --output json | jq -r '[.servers[].name] | sort | join(" ")'; } # member
reads_from() { [ "$(readers_from "$1")" = "$2" ]; } # member, names

# A slot that kept this xmin while db4 cascades would hold VACUUM back for good.
slot_has_xmin() { [ "$(sql db1 "SELECT xmin IS NOT NULL FROM pg_replication_slots WHERE slot_name = 'pgmesh_4'")" = t ]; }
must 'standbys send feedback' logged feedback.txt pgmesh set hot_standby_feedback=on
must "db4's slot on the primary has an xmin" await 40 slot_has_xmin

must 'regions are defined' step define
expect 'the list shows them' test "$(pgmesh region list --output json | jq -c '.regions[] | select(.has_primary) | [.name, .members]')" = '["eu",["db1","db2"]]'
must 'only the standby in Europe is synchronous' await 30 sync_set_is db2
expect 'readers in America stay there' await 20 reads_from db3 'db3 db4'
expect 'and readers in Europe' await 20 reads_from db1 db2
expect 'a region that does not exist is refused' not pgmesh switchover --region asia
expect "and so is the primary's own" is_refused 1 switchover --region eu
expect 'simulate knows that the loss of Europe needs an operator' test "$(pgmesh simulate cut eu --output json | jq -r .writes)" = stop
writer_start
must 'writes flow' await 20 writes_flow

streams_from() { [ "$(field "$1" ".members[] | select(.name == \"$1\") | .upstream")" = "$2" ]; } # standby, upstream
has_one_stream() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_replication WHERE application_name ~ '^pgmesh_db[34]_'")" = 1 ]; }
slot_has_passed() { [ "$(sql db1 "SELECT NOT active AND xmin IS NULL AND restart_lsn > '$1' FROM pg_replication_slots WHERE slot_name = 'pgmesh_4'")" = t ]; }
must 'db4 cascades from db3' await 30 streams_from db4 db3
expect 'so the primary sends one stream to America' await 20 has_one_stream
expect "db4's slot on the primary advances all the same, and loses its xmin" await 30 slot_has_passed "$(sql db1 'SELECT pg_current_wal_lsn()')"
crash db3
must 'without its feeder, db4 streams from the primary' await 30 streams_from db4 db1
start db3
must 'and cascades again later' await 90 streams_from db4 db3

must 'the only standby in Europe can be restarted' logged restart.txt pgmesh restart db2
must 'and is synchronous again afterward' await 60 sync_set_is db2

crash db2
must 'without db2, the standbys in America are synchronous' await 30 sync_set_is 'db3 db4'
start db2
must 'until it is back' await 60 sync_set_is db2
must 'all stream' await 60 all_stream

must 'a switchover to America succeeds' await 30 step move
expect 'the primary is there' is_in_america
[ "$(primary)" = db3 ] && neighbor=db4 || neighbor=db3
must 'and so is its synchronous standby' await 30 sync_set_is "$neighbor"
must 'all stream again' await 60 all_stream
must 'the way back succeeds' await 30 logged back.txt pgmesh switchover --region eu
[ "$(primary)" = db1 ] && neighbor=db2 || neighbor=db1
must 'the synchronous standby is in Europe again' await 30 sync_set_is "$neighbor"
must 'all stream once more' await 60 all_stream
prove

lost_primary=$(primary)
for name in db3 db4; do in_net "$name" iptables -A INPUT -p tcp --sport 5432 -s "${ADDRESS[db1]},${ADDRESS[db2]}" -j DROP; done
for id in 1 2 3; do sql "$lost_primary" "INSERT INTO ledger VALUES (-$id, 'europe', '')" app; done
cut_site fra
cut_site ams
must 'without Europe, an operator is needed' await 30 grep -q 'operator-needed' "$work/log/db3.log" "$work/log/db4.log"
expect 'a failover that must lose nothing is refused' not logged refused.txt pgmesh failover --region us
must 'one command promotes America' await 30 step promote
must 'the primary is there' await 30 is_in_america
why_has() { pgmesh why --output json | jq -e ".measured | $1" >/dev/null; } # condition
expect 'the failover is not called proven' await 10 why_has '.nothing_lost_proven == false'
expect 'America lacks the rows that only Europe confirmed' [ "$(sql "$(primary)" 'SELECT count(*) FROM ledger WHERE id < 0' app)" = 0 ]

heal db3 db4
uncut_site fra
uncut_site ams
must 'Europe returns' await 90 all_stream
expect 'why then counts those rows' await 20 why_has '.lost_commits >= 3 and .nothing_lost_proven == false'
