#!/usr/bin/env bash
# A database whose PostgreSQL does not start: each member tells the cause, whole, in status, members and ready.
# A primary that was paused: the other members give that as the cause of the failover.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin causes
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster

export COLUMNS=300 # no sentence is broken
conf=$work/mesh/db2/node.conf data=$work/db2/data
cp "$conf" "$work/node.conf.was"

tells() { # member asked, words, command
    { "$LIVE_BIN/pgmesh" "$3" --control "$work/mesh/$1/state/control.sock" 2>/dev/null || :; } | grep -F -- "$2" >/dev/null
}
# What is wrong, the cause as PostgreSQL says it, a command that breaks it, one that mends it.
try() {
    local asked command
    must "$1: db2 stops" stop db2
    eval "$3"
    start db2
    for asked in wit1 db1 db2; do
        for command in status members ready; do
            expect "$1: \"pgmesh $command\" on $asked tells" await 20 tells "$asked" "$2" "$command"
        done
    done
    must "$1: db2 stops again" stop db2
    eval "$4"
    cat "$work/node.conf.was" >"$conf"
    start db2
    must "$1: mended" await 40 whole 1
}
setting() { printf '%s\n' "$@" >>"$conf"; }

try 'a library that is missing' 'could not access file "timescaledb": No such file or directory' \
    'setting "pg.shared_preload_libraries = timescaledb"' :
try 'a value that PostgreSQL does not take' 'invalid value for parameter "TimeZone": "Europe/Nowhere"' \
    "setting \"pg.timezone = 'Europe/Nowhere'\"" :
try 'a line of pg_hba' 'invalid CIDR mask in address "10.77.0.0/99" (could not load ' \
    "setting \"pg_hba = 'host all app 10.77.0.0/99 trust'\" 'pg.log_error_verbosity = verbose' 'pg.log_destination = syslog'" :
try 'rights, with a log that PostgreSQL collects itself' 'could not create missing directory "pg_wal/archive_status": Permission denied' \
    'setting "pg.logging_collector = on"; chown root: "$data/pg_wal"' 'chown postgres: "$data/pg_wal"'

# A directory that nobody can read is never taken for an empty one, and is looked at again.
must 'db2 stops' stop db2
id=$(stat -c %i "$data")
chown root: "$data/global/pg_control"
chmod 600 "$data/global/pg_control"
start db2
expect 'a control file that cannot be read is told' await 20 tells wit1 'could not start PostgreSQL: pg_controldata: could not open file' ready
chown postgres: "$data/global/pg_control"
must 'it is mended without a restart of the agent' await 40 whole 1
expect 'the directory is the same' [ "$(stat -c %i "$data")" = "$id" ]
must 'db2 stops' stop db2
truncate -s 100 "$data/global/pg_control"
start db2
expect 'a damaged one is told' await 20 tells wit1 'could not start PostgreSQL: pg_controldata: ' ready
expect '"pgmesh reinit" is accepted' pgmesh_as wit1 reinit db2
expect 'and makes a new copy' await 60 whole 1

# No primary: the one that the record names is asked to start again and again, and its cause is told all the time.
for name in db1 db2; do
    cp "$work/mesh/$name/node.conf" "$work/$name.conf.was"
    echo 'pg.shared_preload_libraries = timescaledb' >>"$work/mesh/$name/node.conf"
done
must 'both databases stop' stop db2 db1
start db1 db2
primary=$(field wit1 .primary)
cause="$primary: PostgreSQL does not start: could not access file \"timescaledb\""
expect 'why the primary does not start is told' await 20 tells wit1 "$cause" ready
expect 'and goes on being told' never 5 not tells wit1 "$cause" status
must 'both stop again' stop db2 db1
for name in db1 db2; do cat "$work/$name.conf.was" >"$work/mesh/$name/node.conf"; done
start db1 db2
must 'a primary serves when the cause is mended' await 60 whole 1
expect 'it is not told any more' await 10 answers_without wit1 'does not start' status

# The pause lasts until the failover is over, as the snapshot of a virtual machine might.
explains() { { pgmesh_as "$1" why 2>&1 || :; } | tr -s ' \n' ' ' | grep -F -- "$2" >/dev/null; } # member asked, words
if [ -n "$cgroup" ]; then
    must 'every voter may vote' await 30 settled 1
    primary=$(primary)
    echo 1 >"$cgroup/$primary/cgroup.freeze"
    replaced() { [ "$(field wit1 .primary)" != "$primary" ]; }
    expect 'a paused primary is replaced' await 20 replaced
    expect 'only the lease is named while it is paused' await 10 explains wit1 "$primary's lease expired"
    echo 0 >"$cgroup/$primary/cgroup.freeze"
    for asked in wit1 "$(field wit1 .primary)"; do
        expect "\"pgmesh why\" on $asked reports the pause" await 20 explains "$asked" "$primary was paused for"
    done
    # The paused member may have missed the votes, and then it cannot explain the election.
    explains_or_refers() { explains "$primary" "$primary was paused for" || explains "$primary" 'on another member'; }
    expect 'the paused member logs its pause' await 20 grep -qF +was-paused "$work/log/$primary.log"
    expect 'and reports it, or refers to the others' await 20 explains_or_refers
    expect 'a lease that is long enough is named' explains wit1 'ms would have avoided the failover'
    expect '"pgmesh history" reports it too' tells wit1 'the primary was paused for' history
fi
