#!/usr/bin/env bash
# Two application hosts lose the way to the standby, which the cluster still has. Their readers use TLS.
# An idle reader survives a short outage, and a statement that has raised a NOTICE does not hang through a long one.
# DEEP
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin read_port_outage

hosts=(brief long)
member db1 database fra
member db2 database ams
member wit1 witness lux
for name in "${hosts[@]}"; do member "$name" host fra; done
live_network
MEMBERS=(db1 db2 wit1)
live_init
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1

reader=(psql -XAtq 'host=127.0.0.1 port=5433 user=app dbname=app sslmode=require')
reads_standby() { [ "$(in_net "$1" timeout 30 "${reader[@]}" -c 'SELECT pg_is_in_recovery()' 2>&1)" = t ]; } # host
must 'the relay hands out a token' await 30 fetch_join_token fra
for name in "${hosts[@]}"; do
    must "$name joins" join_host "$name" --local-port 5432 --set local_port_replicas=5433
    start_host "$name"
    must 'its read port leads to the standby' await 30 reads_standby "$name"
done

run_in_background brief brief.txt "${reader[@]}" -c "SELECT 'open'" \
    -c "\\! until [ -e $work/back ]; do sleep 0.1; done" -c "SELECT 'kept'"
run_in_background long long.txt "${reader[@]}" -c "DO \$\$ BEGIN RAISE NOTICE 'working'; PERFORM pg_sleep(600); END \$\$"
must 'one reader is idle' await 10 grep -qs '^open' "$work/log/brief.txt"
must 'and the other has its NOTICE' await 10 grep -qs working "$work/log/long.txt"

for name in "${hosts[@]}"; do deafen "$name" db2; done
sleep 13
heal brief
touch "$work/back"
expect 'the idle reader survives 13 s' await 10 grep -q '^kept' "$work/log/brief.txt"
expect 'the statement ends while the outage lasts' await 25 grep -q 'lost\|closed' "$work/log/long.txt"
exit "$failed"
