# One witness process for several clusters: what is wrong with one of them costs the others nothing.
for i in 1 2 3; do
    "$pgmesh" init --open-root-key --cluster "c$i" --out "c$i" --member "db1,database,fra,$net.1:740$i" --member "db2,database,ams,$net.2:740$i,data=/d" \
        --member "wit1,witness,lux,$net.3:740$i" --set realtime=off >/dev/null 2>&1
done
echo 'leese = 1s' >>c2/wit1/node.conf
# As a later version would have written it: another format, and a checksum that is right.
store=c3/wit1/state/store
{ printf 'pgmesh store 2\0\0'; tail -c +17 "$store" | head -c 16; } >head
tail -c +65 "$store" >payload
hash=$(cat head payload | b2sum -l 256 | cut -c 1-64)
{ cat head; printf "$(sed 's/../\\x&/g' <<<"$hash")"; cat payload; } >"$store"
cp "$store" newer

"$witness" --config c3/wit1/node.conf >alone.log 2>&1
verdict 'a store of a later format: the member does not start' [ $? = 1 ]
verdict 'it is said, with a hint' grep -q 'newer format.*' alone.log
verdict 'and what to do' grep -q 'Install the newer version again' alone.log
"$witness" --check --config c1/wit1/node.conf --config c2/wit1/node.conf >check.log 2>&1
verdict 'a check of several fails by one' [ $? = 1 ]
verdict 'and names it' grep -q 'leese' check.log
sed 's/^#listen = .*/listen = 203.0.113.9:7401/' c1/wit1/node.conf >c1/wit1/away.conf
verdict 'a check of an address that the host has not fails' eval '! "$witness" --check --config c1/wit1/away.conf >check.log 2>&1'
verdict 'and names that' grep -q '203.0.113.9 is not an address of this host' check.log
start wit "$witness" --config c1/wit1/node.conf --config c2/wit1/node.conf --config c3/wit1/node.conf
wit=$!
verdict 'the good one is served' await "$pgmesh" members --config c1/wit1/node.conf
verdict 'the bad configuration is told of' await grep -q 'unknown option "leese"' wit.log
verdict 'and the store' await grep -q 'newer format' wit.log
verdict 'which is left as it was' cmp -s "$store" newer
tries=$(grep -c 'newer format' wit.log)
kill "$wit"
wait "$wit"
verdict 'the others are not tried once more when the process ends' [ "$(grep -c 'newer format' wit.log)" = "$tries" ]

# A reload checks the files of all clusters, however many they are.
many=()
for _ in {1..60}; do many+=(--config c1/wit1/node.conf); done
start many "$witness" "${many[@]}" --config c2/wit1/node.conf
wit=$!
verdict 'a witness with 61 files starts' await "$pgmesh" members --config c1/wit1/node.conf
kill -HUP "$wit"
verdict 'a mistake in the last one refuses a reload' await grep -q 'reload_refused.*leese' many.log

# Each cluster has a log and a process of its own, also in a shared directory.
for i in 4 5 6; do
    "$pgmesh" init --open-root-key --cluster "c$i" --out "c$i" --member "db1,database,fra,$net.1:740$i" --member "db2,database,ams,$net.2:740$i,data=/d" \
        --member "wit1,witness,lux,$net.3:740$i,wal_dir=$PWD/logs" --set realtime=off --set "keep_wal=${i}MB" >/dev/null 2>&1
done
sed -i "s|^wal_dir.*|wal_dir = '$PWD/no/such'|" c6/wit1/node.conf
log_is() { "$pgmesh" status --config "$1/wit1/node.conf" --output json >log.json; jq -e ".witness_log | $2" log.json >/dev/null; } # cluster, condition
has_opened() { [ "$(grep -c wal_log_opened keeps.log)" = "$1" ]; }
has_no_logs_open() { for file in logs/*; do flock -n "$file" true || return 1; done; }
verdict 'without keep_wal, the status has no log' log_is c1 '. == null'
verdict 'and the witness has no child' await eval '! pgrep -P "$wit"'
verdict '--set gives keep_wal only to the witness' [ "$(grep -l '^keep_wal' c4/*/node.conf)" = c4/wit1/node.conf ]
echo 'keep_wal = 1GB' >>c4/db2/node.conf
run config check c4/db2/node.conf
verdict 'a database server refuses the option' grep -q 'is not a witness' <<<"$out $err"

start keeps "$witness" --config c4/wit1/node.conf --config c5/wit1/node.conf --config c6/wit1/node.conf
wit=$!
verdict 'one cluster has its log' await log_is c4 '.size_bytes == 4194304'
verdict 'and so has another' await log_is c5 '.size_bytes == 5242880'
verdict 'a log that cannot be created is reported' await log_is c6 '.error | test("could not create")'
mkdir no
verdict 'and is created once that is possible' await log_is c6 '.size_bytes > 0 and .error == null'
kill -KILL "$(pgrep -o -P "$wit")"
verdict 'the process of a log is restarted' await has_opened 4
kill -HUP "$wit"
verdict 'a reload opens all logs again' await has_opened 7
verdict 'none of that has lost a log' eval '! grep wal_log_lost keeps.log'
kill -KILL "$wit"
verdict 'the processes end with the witness' await has_no_logs_open

# The size outlives a witness's node.conf. Only a witness that had the option turns it off by deleting it.
sed -i '/^keep_wal/d' c[45]/wit1/node.conf
start deleted "$witness" --config c5/wit1/node.conf
verdict 'deleting keep_wal turns the log off' await grep -qx 0 c5/wit1/state/keep_wal
await "$pgmesh" members --config c5/wit1/node.conf
run status --config c5/wit1/node.conf
verdict 'without a warning' eval 'grep -q wit1 <<<"$out" && ! grep -q "witness log is missing" <<<"$out"'
rm c4/wit1/state/keep_wal.own
start forgets "$witness" --config c4/wit1/node.conf
wit=$!
status_is() { "$pgmesh" status --config c4/wit1/node.conf --output json >log.json; jq -e "$1" log.json >/dev/null; } # condition
verdict 'a witness that never had the option remembers the log' await status_is '.witness_log == null and .keep_wal_bytes == 4194304'
run status --config c4/wit1/node.conf
verdict 'and is missed' grep -q 'witness log is missing' <<<"$out"
echo 'keep_wal = 0' >>c4/wit1/node.conf
kill -HUP "$wit"
verdict 'keep_wal = 0 turns it off' await status_is '.self == "wit1" and .keep_wal_bytes == null'
verdict 'for good' await grep -qx 0 c4/wit1/state/keep_wal

two=(init --open-root-key --dry-run --cluster c7 --out c7 --member "db1,database,fra,$net.1" --member "db2,database,ams,$net.2")
three=("${two[@]}" --member "wit1,witness,lux,$net.3")
pods=(init --open-root-key --dry-run --kubernetes --cluster c7 --out c7 --member db1,database,z1 --member db2,database,z2)
expect 'init warns of keep_wal without a witness' 0 'has no witness' "${two[@]}" --set keep_wal=8GB
expect 'but not keep_wal = 0' 0 '' "${two[@]}" --set keep_wal=0MB
expect 'it warns of a witness without a vote' 0 'without a vote' "${three[@]}" --set keep_wal=8GB --no-vote wit1
expect 'of async durability' 0 'async durability' "${three[@]}" --set keep_wal=8GB --durability async
expect 'and of two synchronous standbys' 0 'only if "sync_standbys" is 1' "${three[@]}" --set keep_wal=8GB --set sync_standbys=2
expect 'a witness in a pod can have a log' 0 '' "${pods[@]}" --member wit1,witness,z3 --set keep_wal=8GB
expect 'a witness outside Kubernetes can have a log' 0 '' "${pods[@]}" --member "wit1,witness,z3,203.0.113.9" --set keep_wal=8GB
