# shellcheck shell=bash disable=SC2154 # here, net, witness, http and pgmesh are set by run.sh
# A real member whose journal turns over, and drops the only failover that it has: Prometheus reads the same counts before and after.
# Of a cluster of the same layout as that of db2, which wrote the recorded journal.
specs=()
for spec in db1,database,fra db2,database,ams db3,database,ams wit1,witness,lux wit2,witness,lux app,observer,app; do
    specs+=(--member "$spec,$net.$((${#specs[@]} / 2 + 1)):7400")
done
"$pgmesh" init --open-root-key --cluster live --out live "${specs[@]}" --set realtime=off >/dev/null 2>&1
conf=live/wit1/node.conf state=live/wit1/state
echo "http_listen = $net.4:8008" >>"$conf"
mkdir -p "$state"
cp "$here/recorded/journal" "$state/journal.1"
chmod 600 "$state/journal.1"
counts() { curl -s "http://$net.4:8008/metrics" | grep -E '^(failover_total|pgmesh_handovers_total|pg_failover_time_|pgmesh_outage_|pgmesh_failover_phase_)'; }
counts_one() { counts | grep -q '^failover_total{.*} 1$'; }

start wit1 "$witness" --config "$conf"
member_pid=$!
start http "$http" --config "$conf"
http_pid=$!
verdict 'the failover is counted' await counts_one
counts >before.txt
kill "$member_pid"
wait "$member_pid" 2>/dev/null
room=$((4 * 1024 * 1024 - 2 - $(stat -c %s "$state/journal")))
yes "2026-11-21T13:14:02.120000Z event 2 +goal $(printf 'x%.0s' {1..200})" | head -c "$room" >>"$state/journal"
start wit1 "$witness" --config "$conf"
is_counted() { jq -e '.failovers == 1' "$state/counts" && [ ! -e "$state/journal.2" ]; }
verdict 'the journal turned over, and its oldest part is counted' await is_counted
verdict 'the member answers again' await "$pgmesh" members --config "$conf"
run history --config "$conf" --output json
holds 'the history does not have the failover any more' 'all(.history[]; .kind != "failover") and .counted.failovers == 1'
kill "$http_pid"
wait "$http_pid" 2>/dev/null
start http "$http" --config "$conf"
same_counts() { counts >after.txt && cmp before.txt after.txt; }
verdict 'the counts are the same' await same_counts
