#!/usr/bin/env bash
# Takes a cluster through a fixed story, and prints the exit status and the JSON output of each command into a file.
#
#   tests/live/upgrade/answers.sh FILE
. "$(dirname "$0")/../lib.sh"
answers=$1
live_begin answers
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres -m 700 "$archive" "$work/base"
live_cluster --set lease=2s --set pg.archive_mode=on --set initdb_options=--wal-segsize=1 \
    --set "pg.archive_command=cp %p $archive/%f.part && mv $archive/%f.part $archive/%f" \
    --set "pg.restore_command=cp $archive/%f %p" --set 'pg_hba=local replication postgres peer'
begin_with_db1 1

record() { # command of pgmesh...
    local said status=0
    said=$(pgmesh_as "${through:-wit1}" "$@" --output json 2>>"$work/log/errors.txt" </dev/null) || status=$?
    jq -cn --arg command "$moment: ${*//$work/}" --argjson exit "$status" --argjson output "${said:-null}" \
        '{$command, $exit, $output}' >>"$answers"
}
record_state() {
    local command
    for command in status ready members where history why show hba region pending; do record "$command"; done
    record operator list
    record simulate cut fra
}
are_silent() { [ "$(field wit1 '[.members[] | select(.state == "silent")] | length')" = "$1" ]; } # count
await_readiness() {
    must "$moment: the cluster is ready" await 90 eval 'settled 1 && logged ready.txt pgmesh_as wit1 ready'
}

has_seen_archive() { [ "$(field "$1" '.members[0].archived_until != null')" = true ]; } # member that is asked

moment='new'
await_readiness
must "$moment: the archive has been examined" await 90 eval 'has_seen_archive db1 && has_seen_archive wit1'
record_state
through=db1 moment='new, on the primary' record status

moment='mistakes'
record switchover --to db9
record switchover --to db1
record switchover --to wit1
record failover --to db2
record reinit db1
record readmit db2
record durability sometimes
record set work_mem=lots
record set listen_addresses=x
record member remove db1

moment='paused'
record pause
record switchover --to db2
record resume

moment='maintenance'
record set work_mem=8MB
record set 'myapp.a=a#b' 'myapp.b = a #b' 'myapp.c=1st #2' 'myapp.d = 64MB;' "myapp.e = 'a\\\\b' # c" "myapp.f='it''s'"
record hba add 'host app reports 10.77.0.0/16 scram-sha-256'
record switchover --to db2
await_readiness
record_state

moment='after a failover'
crash db2
must 'db1 takes over' await 30 primary_is db1
must 'and misses db2' await 30 are_silent 1
record switchover --to db2
start db2
await_readiness
record_state

moment='after a restore'
must 'a base backup is taken' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -D "$work/base" -c fast -X none
through=db1 record restore --to latest --from "$work/base" --node "$work/mesh/db1/node.conf" \
    --root-key "$work/mesh/root.key" --confirm live
must 'the standby follows' await 90 whole 1
through=db1 record history

moment='without a quorum'
crash db1 db2
must 'the witness misses both servers' await 30 are_silent 2
record where
record switchover --to db2
crash wit1
record status
