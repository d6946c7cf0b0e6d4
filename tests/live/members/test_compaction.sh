#!/usr/bin/env bash
# The roster is compacted under writes, while an observer is away: keys are renewed, rotated and forgotten, and most voters
# change. Old certificates and commands stay verifiable, the observer catches up, and a new application host finds the primary.
# shellcheck disable=SC2016,SC2317 # expect and must run the functions and the quoted commands
. "$(dirname "$0")/../lib.sh"
live_begin compaction
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer fra
member h1 host fra
live_network
MEMBERS=(db1 db2 wit1 app)
EXTRA[db2]="http_listen=${ADDRESS[db2]}:8008"
live_init
start_all
must 'a cluster comes up' await 90 whole 1
must 'the application creates its table' make_ledger "$(primary)"
begin_with_db1 1
writer_start app --every-ms 50 || not_ok 'the writer writes'

root=$work/mesh/root.key
run() { pgmesh_as db2 "$@" >"$work/log/last.txt" 2>&1 || { cat "$work/log/last.txt"; return 1; }; }
signed() { run "$@" --root-key "$root"; }
same_roster() { cmp -s <(sort "$work/mesh/db2/state/roster") <(sort "$work/mesh/$1/state/roster" 2>&1); }

must 'db2 takes over' await 30 run switchover --to db2
must 'both are whole' await 30 settled 1
old_term=$(term)
stop app

must 'an admin is added' signed operator add anna --role admin --valid 30 --no-passphrase --out "$work/anna.key"
expect 'her key is extended' signed operator renew anna --valid 365
expect 'which needs no snapshot' not grep -q ' snapshot ' "$work/mesh/db2/state/roster"
must 'she sets a parameter' run set work_mem=7MB --key "$work/anna.key"
must 'she pauses failover' await 10 run pause --reason audit --key "$work/anna.key"
must 'her key is replaced' signed operator renew anna --valid 365 --no-passphrase --out "$work/anna2.key"
expect 'the old key is refused' refuses 'anna.key' pgmesh_as db2 resume --key "$work/anna.key"
must 'the new key works' await 10 run resume --key "$work/anna2.key"
must 'she is removed' signed operator remove anna

must 'the witness is removed' await 20 signed member remove wit1
stop wit1 || crash wit1
must 'a witness is invited' signed member invite "wit2,witness,lux,${ADDRESS[h1]}" --token-file "$work/wit2.token"
must 'and removed before it joins' await 20 signed member remove wit2
http_start db2
must 'db1 loses its vote' await 20 run member vote db1 off
must 'a parameter is set and unset' eval 'run set jit=off && run unset jit'
for i in 1 2 3 4; do must "db2 gets new key $i" signed member rotate db2; done
must 'the root key is rotated' signed root rotate --new "$work/root2.key" --no-passphrase
root=$work/root2.key
must 'the roster is compacted' signed root compact
expect 'nothing removed is left in it' not grep -qE ' (anna|wit1|revoke) | jit' "$work/mesh/db2/state/roster"
expect 'the parameter of the removed admin is in force' eval '[ "$(sql db1 "SHOW work_mem")" = 7MB ]'
must 'pgmesh-http serves' await 20 grep -q http-start "$work/log/http-db2.log"
expect 'the token of the forgotten witness is refused' not logged stale.txt in_net h1 \
    "$LIVE_BIN/pgmesh" join --from "http://${ADDRESS[db2]}:8008" --token-file "$work/wit2.token" --out "$work/wit2-joined"
expect 'as withdrawn' grep -q 'the invitation was withdrawn' "$work/log/stale.txt"
expect 'the term is the same' eval '[ "$(term)" = "$old_term" ]'

proven() { "$@" --output json | tee "$work/proof.json" | jq -e '.valid and .voters_proven' >/dev/null; }
offline=(--cluster-file "$work/mesh/db1/cluster")
expect 'the old certificate is valid' proven pgmesh_as db1 why "$old_term"
cp "$work/proof.json" "$work/why.json"
expect 'and so is its saved document' proven "$LIVE_BIN/pgmesh" why "${offline[@]}" --from "$work/why.json"
pgmesh_as db2 history --orders --output json >"$work/orders.json"
expect 'the commands of forgotten keys are proven' logged orders.txt \
    "$LIVE_BIN/pgmesh" history --orders --verify "$work/orders.json" "${offline[@]}"
expect 'under her name' grep -q 'anna.*pause' "$work/log/orders.txt"
jq 'del(.key_history)' "$work/orders.json" >"$work/bare.json"
expect 'but not without the key history' not logged bare.txt \
    "$LIVE_BIN/pgmesh" history --orders --verify "$work/bare.json" "${offline[@]}"

start app
must 'the observer gets the roster' await 30 same_roster app
expect 'and the current voters' await 30 eval '[ "$(field app ".voters | join(\",\")")" = db2 ]'

on_host app "$LIVE_BIN/pgmesh-hosts" --relay --config "$work/mesh/app/node.conf" </dev/null >"$work/log/relay.log" 2>&1 &
WRITER_PIDS+=($!)
disown
token() { pgmesh_as db2 hosts key --site fra 2>/dev/null | grep -o 'pgmh1-[^ ]*'; }
must 'a site gets a key' await 30 logged token.txt token
revoked_token=$(token)
must 'the site is removed and forgotten' eval 'run hosts key --site fra --remove && signed root compact'
expect 'its next key is a new one' eval '[ "$(token)" != "$revoked_token" ]'
must 'a host joins' logged join.txt "$LIVE_BIN/pgmesh" hosts join "$(token)" --set member=h1 --out "$work/h1-host"
on_host h1 "$LIVE_BIN/pgmesh-hosts" --config "$work/h1-host/host.conf" </dev/null >"$work/log/h1.log" 2>&1 &
WRITER_PIDS+=($!)
disown
leads_to() { grep -qsF "host=${ADDRESS[$1]} " "$work/h1-host/state/primary.conninfo"; }
expect 'it finds the primary' await 30 leads_to db2

MEMBERS=(db1 db2 app)
crash db1
start db1
must 'a member restarts on the compacted roster' await 60 settled 1
must 'it gets its vote back' await 20 run member vote db1 on
must 'and takes over' await 30 run switchover --to db1
expect 'the host follows' await 30 leads_to db1

host_roster=$work/h1-host/state/roster
await 5 mkdir "$host_roster.tmp" # In the place of the temporary file, this makes every write fail.
must 'an admin is added' signed operator add bea --role admin --no-passphrase --out "$work/bea.key"
expect 'a host that cannot save its roster says so' await 30 grep -q roster-refused "$work/log/h1.log"
rmdir "$host_roster.tmp"
expect '... and saves it when it can' await 30 grep -qs ' bea ' "$host_roster"
writes=$(clock)
expect 'writes flow' await 20 acks_after "${WRITER_LOGS[0]}" "$writes"
prove
