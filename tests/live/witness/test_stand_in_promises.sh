#!/usr/bin/env bash
# With a witness that keeps WAL, remote_apply still waits for a listed standby, and a logical client neither stalls nor runs ahead
# of the second copy.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
if [ "$(major_of "$PG_BIN")" -lt 17 ] && ! PG_BIN=$("$LIVE_ROOT/tests/postgresql.sh" 18); then
    echo "ok stand_in_promises # SKIP failover slots need PostgreSQL 17 or later; $PG_BIN"
    exit 0
fi
live_begin stand_in_promises
keeping_members 64MB
# A standby that is heard but flushes nothing stays listed for five times standby_timeout.
live_cluster --durability strict --set pg.wal_level=logical --set standby_timeout=3s
must 'the witness is listed, and idle' await 60 is_at_rest
sql "$leader" 'CREATE TABLE notes (note text)'
sql "$leader" "SELECT pg_create_logical_replication_slot('notes', 'test_decoding', false, false, true)" >/dev/null
on_host app setpriv --reuid=postgres --regid=postgres --init-groups env -C / \
    "$PG_BIN/pg_recvlogical" -h "$work/$leader" -U postgres -d postgres -S notes --start -f - </dev/null >"$work/log/decoded.txt" 2>&1 &
disown

begin_commit() { # note, synchronous_commit
    { sql "$leader" "SET synchronous_commit = $2; INSERT INTO notes VALUES ('$1')" && touch "$work/$1.returned"; } &>/dev/null &
}
has_returned() { [ -e "$work/$1.returned" ]; }        # note
commit() { begin_commit "$@" && await 20 has_returned "$1"; } # note, synchronous_commit
is_decoded() { grep -q "'$1'" "$work/log/decoded.txt"; } # note
keeps_no_wal() { [ "$(sql "$leader" 'SELECT count(*) FROM pg_replication_slots WHERE NOT active AND restart_lsn IS NOT NULL')" = 0 ]; }

must 'a commit returns' commit whole on
expect 'an idle witness does not stall the logical client' await 20 is_decoded whole

receiver=$(sql "$standby" 'SELECT pid FROM pg_stat_wal_receiver')
kill -STOP "$receiver"
begin_commit applied remote_apply
must 'the witness acknowledges a commit for a standby that hangs' commit flushed on
expect 'remote_apply waits for that standby' never 2 has_returned applied
kill -CONT "$receiver"
must 'it returns with the standby' await 20 has_returned applied
expect 'which shows the row' [ "$(sql "$standby" "SELECT count(*) FROM notes WHERE note = 'applied'")" = 1 ]

crash "$standby"
must 'remote_apply returns once a lost standby has left the set' commit alone remote_apply
expect 'the logical client goes on' await 20 is_decoded alone

in_net wit1 iptables -A INPUT -p tcp --dport 17400 -j DROP
must 'a local commit returns while the log cannot be reached' commit local local
begin_commit held on
expect 'no other does, and the logical client waits too' never 3 eval 'has_returned held || is_decoded local'
heal wit1
expect 'both go on when it can' await 30 eval 'has_returned held && is_decoded held'

start "$standby"
must 'the sender stops after the standby has returned' await 90 is_at_rest
expect 'its slot keeps no WAL' await 20 keeps_no_wal
must 'a commit returns again' commit again on
expect 'and is decoded' await 20 is_decoded again
