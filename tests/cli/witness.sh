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
verdict 'the bad configuration is told of' grep -q 'unknown option "leese"' wit.log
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
