#!/usr/bin/env bash
# A parameter of the whole cluster with which PostgreSQL would not start again: refused where that is seen at once; else, after a restart, the
# server has what it had before. And one is set while a database is off that the member asked has never heard.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin parameters_start
three_databases
live_cluster --set answer_timeout=20s # A start that is merely slow must not cause a failover here.
await 30 settled 2
writer_start app --every-ms 20 || not_ok 'the writer writes'
was=$(primary)

has() { [ "$(sql "$was" 'SHOW wal_level' 2>/dev/null)" = "$1" ]; }
slot() { sql "$was" "SELECT pg_create_logical_replication_slot('reader', 'test_decoding')" >/dev/null; }
said() { tr -s '\n ' ' ' <"$work/log/set.txt" | grep -q "$1"; }
put_back() { grep -q ' parameters_put_back ' "$work/log/$was.log"; }

must 'a rule is added' logged hba.txt pgmesh_as wit1 hba add 'host all leaver all trust'
must 'wal_level is set' logged set.txt pgmesh_as wit1 set wal_level=logical
must 'the primary is restarted' logged restart.txt pgmesh_as app restart "$was" --yes
must 'it has the new value' await 30 has logical
must 'the rule is removed' logged hba.txt pgmesh_as wit1 hba remove 1
must 'somebody makes a logical slot' slot

must 'another value is set, with which no server starts that has such a slot' logged set.txt pgmesh_as wit1 set wal_level=replica
expect 'the primary refuses it, and says why' said "$was keeps its previous value.*logical replication slot"
must 'the slot is dropped' sql "$was" "SELECT pg_drop_replication_slot('reader')"
must 'the value is taken back' logged set.txt pgmesh_as wit1 unset wal_level
must 'a slot is made after that' slot
must 'the primary is restarted once more' logged restart.txt pgmesh_as app restart "$was" --yes
must 'it serves' await 60 primary_is "$was"
expect 'with the value that it had' has logical
expect 'but without the removed rule' not grep -q leaver "$work/$was/data/pgmesh_hba.conf"
expect 'its log tells so' put_back
warns() { [[ $(pgmesh_as wit1 status | tr -s '\n ' ' ') == *"$was: PostgreSQL did not start with the current"* ]]; }
expect 'and so does the status' await 20 warns
must 'the cluster is whole' await 60 whole 2
must 'the value is set again' logged set.txt pgmesh_as wit1 set wal_level=logical
expect 'which ends the warning' await 20 not warns
logged set.txt pgmesh_as wit1 set min_wal_size=4MB || :
expect "a size that is too small for the cluster's WAL segments is refused" said 'at least twice'

# A directory in the place of the temporary file makes the write fail, as a full disk does.
standby=$(other_than "$was")
mkdir "$work/$standby/data/pgmesh.conf.tmp"
logged set.txt pgmesh_as wit1 set work_mem=5MB &
setter=$!
expect 'the command says for which server it waits' await 40 said "NOTICE: waiting .* for $standby"
expect "that server's log gives the reason" await 40 grep -q 'configuration_failed.*File exists' "$work/log/$standby.log"
rmdir "$work/$standby/data/pgmesh.conf.tmp"
expect 'the command succeeds once the server can write again' wait "$setter"
expect '... and the value is in force there' [ "$(sql "$standby" 'SHOW work_mem')" = 5MB ]

# Whoever is asked need not have heard everybody, once there are parameters.
away=$(other_than "$was")
stop "$away"
stop wit1
start wit1
answers() { [ "$(field wit1 .self)" = wit1 ]; }
must 'the witness is back' await 30 answers
must 'a parameter is set by a member that has not heard one' logged set.txt pgmesh_as wit1 set work_mem=6MB
start "$away"
later() { [ "$(sql "$away" 'SHOW work_mem' 2>/dev/null)" = 6MB ]; }
expect 'which takes it when it is back' await 60 later
must 'the cluster is whole again' await 60 whole 2
prove
