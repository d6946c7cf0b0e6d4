#!/usr/bin/env bash
# A command ends when its effect has arrived. Each command that changes something follows "pgmesh set" without a pause, and
# through another member. It must succeed, and the parameter must be in effect.
# DEEP
# LIMIT: 500
. "$(dirname "$0")/../lib.sh"
live_begin set_then
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --primary db1 --set lease=2s
begin_with_db1 1

root=(--root-key "$work/mesh/root.key")
both_have() { [ "$(sql db1 "SHOW $1") $(sql db2 "SHOW $1")" = "$2 $2" ]; } # name, value
succeeds() { logged said.txt pgmesh_as "$@" </dev/null || { sed 's/^/# /' "$work/log/said.txt" && return 1; }; }
size=10
after_set() { # command...
    size=$((size + 1))
    must "work_mem is set before $*" succeeds wit1 set "work_mem=${size}MB"
    expect "${*//$work/} follows at once" succeeds db2 "$@"
    must 'all have settled' await 90 whole 1
    expect '... and the value is in effect' both_have work_mem "${size}MB"
}

after_set set jit=off
after_set unset jit
after_set hba add 'host all clerk 10.1.0.0/16 scram-sha-256'
after_set hba remove 'host all clerk 10.1.0.0/16 scram-sha-256'
after_set pause
after_set resume
after_set durability strict
after_set durability sync
after_set region set west ams
after_set region remove west
after_set backup schedule nightly --every 1d --command true
after_set backup unschedule nightly
after_set switchover --to db2 --at "$(date -d tomorrow '+%F %R')"
after_set switchover --cancel
after_set switchover --to db2
after_set switchover --to db1
after_set drill
after_set restart db2 --yes
after_set restart db1 --yes
after_set reinit db2
must 'the clone has finished' await 90 copied_since db2 1
after_set member maintenance wit1 on
after_set member maintenance wit1 off
after_set member add app,observer,lux,10.77.3.99 --like "$work/mesh/db1" --out "$work/app" "${root[@]}"
after_set member remove app "${root[@]}"
after_set operator add anna --role admin --no-two-persons --no-passphrase --out "$work/anna.key" "${root[@]}"
expect 'the new operator is known to another member at once' succeeds db1 set jit=off --key "$work/anna.key"
after_set operator remove anna "${root[@]}"
after_set root compact "${root[@]}"

# One restart applies a limit everywhere, in whichever direction it goes. The last change needs the standby twice.
for change in 'max_connections=120 max_wal_senders=12' 'max_connections=90 max_wal_senders=12' 'max_connections=80 max_wal_senders=14'; do
    read -r connections senders <<<"$change"
    must "$change is set" succeeds wit1 set "$connections" "$senders"
    expect 'restart --pending follows at once' succeeds db2 restart --pending --yes
    expect '... and both servers have the first value' both_have max_connections "${connections#*=}"
    expect '... and the second' both_have max_wal_senders "${senders#*=}"
    expect '... and nothing is left' says 'no changed parameter' pgmesh_as db1 restart --pending --yes
done

must 'a limit is lowered again' succeeds wit1 set max_connections=70
must 'the primary alone is restarted' succeeds db2 restart "$(primary)" --yes
expect 'the standby is then found at once' succeeds wit1 restart --pending --yes
expect '... and both servers have the value' both_have max_connections 70

must 'a parameter that needs a restart is set' succeeds wit1 set max_connections=110
expect 'a switchover follows at once' succeeds db2 switchover --yes
must 'all have settled' await 90 whole 1
expect 'and a restart applies the value' eval 'succeeds db1 restart --pending --yes && both_have max_connections 110'
exit "$failed"
