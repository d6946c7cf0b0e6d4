# pgmesh init: unattended, complete or not at all.
hash_cheaply
three=(--open-root-key --member db1,database,fra,10.0.0.1:7400 --member db2,database,ams,10.0.0.2:7400 --member wit1,witness,lux,10.0.0.3:7400)

expect 'three members are made' 0 '' init --cluster orders --out orders "${three[@]}"
verdict 'it says where' [ -n "$(grep -F 'cluster orders created in "orders"' <<<"$out")" ]
next="    scp -pr orders/db1 root@10.0.0.1:
    ssh root@10.0.0.1 'pgmesh-member add db1 --start && rm -r db1'"
verdict 'it prints the commands that start them' grep -qF "$next" <<<"$out"
verdict 'and the one that leaves no key behind' grep -qx '    rm -r orders/db1 orders/db2 orders/wit1' <<<"$out"
verdict 'nothing is left beside it' [ "$(ls)" = $'err.txt\norders' ]
expect 'the daemons would accept it' 0 '' config check orders/db1/node.conf orders/db2/node.conf orders/wit1/node.conf
verdict 'the operator finds a member where packages put it' grep -q '^control = .* /etc/pgmesh/db2/state/control.sock' orders/operator/pgmesh.conf
verdict 'a new cluster bounds the age of its archive' grep -qx 'archive_within = 60s' orders/db1/node.conf
verdict 'a new cluster scrubs' grep -qx 'scrub_every = 7d' orders/db1/node.conf
verdict 'a planned stop of the primary is a switchover' [ "$(grep -lx 'switchover_on_stop = on' orders/*/node.conf | xargs)" = 'orders/db1/node.conf orders/db2/node.conf' ]
before=$(find orders -type f -exec md5sum {} + | sort)
expect 'a second init refuses' 1 'exists and is not empty' init --cluster orders --out orders "${three[@]}"
verdict 'with DETAIL and HINT' grep -q 'DETAIL:.*HINT:' <<<"${err//$'\n'/ }"
verdict 'and changes nothing' [ "$before" = "$(find orders -type f -exec md5sum {} + | sort)" ]

expect 'settings for each host are accepted' 0 '' init --cluster orders --out own "${three[@]}" --set pg.work_mem=8MB \
    --set 'pg_hba=host all all 10.0.0.0/8 md5' --set switchover_on_stop=off
verdict 'and init names the cluster-wide commands' grep -q 'override "pgmesh set".* "pgmesh hba" cannot change them' <<<"$(tr -s ' \n' ' ' <<<"$out")"
verdict 'the switchover can be declined' [ "$(grep '^switchover_on_stop' own/db1/node.conf)" = 'switchover_on_stop = off' ]

expect 'cluster-wide settings are accepted' 0 '' init --cluster orders --out shared "${three[@]}" --parameter "work_mem = '8MB'" \
    --hba 'host all all 10.0.0.0/8 md5' --hba 'host  all all 10.0.0.0/8 md5 # again'
verdict 'every roster has the parameter, and the rule once' \
    [ "$(cat shared/*/state/roster | grep -cE ' work_mem=8MB$|/1#host all all 10.0.0.0/8 md5$')" = 6 ]
expect 'a managed parameter is refused' 1 'cannot be set for the whole cluster' init --cluster o --out x "${three[@]}" --parameter primary_conninfo=x
expect 'so is half a rule' 1 'host all' init --cluster o --out x "${three[@]}" --hba 'host all'
expect 'and more than the roster holds' 1 'parameter' init --cluster o --out x "${three[@]}" --parameter=a.p{1..70}_command=true
verdict 'before anything is written' [ ! -e x ]
expect 'a target with a zone name' 0 '' init --cluster o --out x "${three[@]}" --dry-run --output json --bootstrap restore --from /backup \
    --to '2020-11-21 19:04 Europe/Berlin'
holds 'is returned as node.conf takes it' '.restore_to | startswith("2020-11-21 18:04:00")'

expect 'JSON' 0 '' init --cluster orders --out json "${three[@]}" --output json
holds 'JSON tells the members' '.members | length == 3 and .[0].name == "db1" and .[0].role == "database" and .[0].votes'
holds 'JSON tells cluster and primary' '.cluster == "orders" and (.cluster_id | length == 32) and .primary == "db1" and .rule == "majority"'
verdict 'the id differs from that of the namesake' [ "$(jq -r .cluster_id <<<"$out")" != "$(sed -n 's/^record //p' orders/db1/cluster | cut -c1-32)" ]

printf '# ours\ndb1,database,fra,10.0.0.1:7400,pg_hba='\''host all a,b 10.0.0.0/8 md5'\''\nwit1,witness,lux,10.0.0.3:7400\n' >members
expect 'members from a file' 0 '' init --cluster orders --out file --open-root-key --members members --member db2,database,ams,10.0.0.2:7400
verdict 'a quoted value keeps its comma' grep -q "^pg_hba = 'host all a,b 10.0.0.0/8 md5'" file/db1/node.conf
expect 'without a port it is 7400' 0 '' init --cluster o --out port --open-root-key --member db1,database,a,10.0.0.1 --member db2,database,b,fd00::2 \
    --member 'wit1,witness,c,[fd00::3]' --member wit2,witness,c,10.0.0.4:7401 --output json
holds 'for each kind of address' '[.members[].addresses[0]] == ["10.0.0.1:7400", "[fd00::2]:7400", "[fd00::3]:7400", "10.0.0.4:7401"]'
expect 'a word behind an IP address is not taken for a name' 2 'invalid address' init --cluster o --out x --member db1,database,a,10.0.0.1,readers
expect 'a host name that is too long' 2 'invalid address' init --cluster o --out x --member "db1,database,a,$(printf 'example.%.0s' {1..16})org"
verdict 'the limit is named' grep -qF 'at most 127 bytes' <(tr -s '\n ' ' ' <<<"$err")
expect 'options for everybody' 0 '' init --cluster orders --out set "${three[@]}" --set lease=800ms --set pg_port=6000 --set slots=barman --durability strict --lease-max 5s
expect 'typed with blanks and double quotes' 0 '' init --cluster orders --out typed "${three[@]}" --set 'lease = "800ms"' --set 'pg_port= 6000'
verdict 'they are the same' [ "$(grep -E '^(lease|pg_port) ' typed/db1/node.conf)" = "$(grep -E '^(lease|pg_port) ' set/db1/node.conf)" ]
verdict 'a database has them' grep -q '^pg_port = 6000' set/db1/node.conf
verdict 'a witness has no options of databases' [ -z "$(grep -E '^(pg_port|slots)' set/wit1/node.conf)" ]
expect 'adopting an existing database' 0 'db2 is on another host, so only the configuration files in its data directory' init --cluster orders --out adopt "${three[@]}" --bootstrap adopt --primary db2
verdict 'is written down' grep -q '^bootstrap = adopt' adopt/db2/node.conf

restore=(init --cluster orders --out restore "${three[@]}" --bootstrap restore)
expect 'a restore needs a backup' 2 '--bootstrap restore requires --from' "${restore[@]}" --to latest
expect 'and a time' 2 '--bootstrap restore requires --to' "${restore[@]}" --from /backup
expect 'with its zone' 2 'has no time zone' "${restore[@]}" --from /backup --to '2026-11-21 18:04:00'
expect 'that has come' 2 'is in the future' "${restore[@]}" --from /backup --to '2999-11-21 18:04:00+00'
expect 'a time for nothing' 2 '--to works only with --bootstrap restore' init --cluster orders --out restore "${three[@]}" --to latest
verdict 'nothing is made of all that' [ ! -e restore ]
expect 'a restore' 0 '' "${restore[@]}" --from 'tool --to "%t" %d' --to '2020-11-21 18:04:00+01'
verdict 'is written down' grep -qxF "restore_from = 'tool --to \"%t\" %d'" restore/db1/node.conf

expect 'an even number of voters is noticed' 0 'NOTICE: an even number of voters' init --cluster o --out even --open-root-key --member db1,database,a,10.0.0.1:7400 --member db2,database,b,10.0.0.2:7400
expect 'one site is noticed' 0 'NOTICE: all voters are in one site' init --cluster o --out site --open-root-key --member db1,database,a,10.0.0.1:7400 --member db2,database,a,10.0.0.2:7400 --member w,witness,a,10.0.0.3:7400

spread=(--cluster o --open-root-key --member a1,database,a,10.0.0.1 --member a2,database,a,10.0.0.2 --member w,witness,c,10.0.0.4)
expect 'commits in one site are noticed' 0 'With --sites 2, each commit is also stored in another site' init "${spread[@]}" --out s1 --member b1,database,b,10.0.0.3
expect 'commits on two sites need a standby elsewhere that confirms' 2 'no standby outside site "a" is allowed to be synchronous' init "${spread[@]}" --out x --member b1,database,b,10.0.0.3,confirms=off --sites 2
expect 'a delayed one does not' 2 'no standby outside site "a" is allowed to be synchronous' init "${spread[@]}" --out x --member b1,database,b,10.0.0.3,delay=1h --sites 2
heirs='if site "a" is lost, there is no automatic failover'
expect 'a site that may be lost needs somebody elsewhere who takes over' 0 "$heirs" init "${spread[@]}" --out h1 --member b1,database,b,10.0.0.3,candidate=off --sites 2
expect 'of two one suffices' 0 '' init "${spread[@]}" --out h2 --member b1,database,b,10.0.0.3,priority=0 --member b2,database,b,10.0.0.5 --sites 2
verdict 'then nothing is said' [ "${err/$heirs/}" = "$err" ]
pair=(--cluster o --open-root-key --member a1,database,a,10.0.0.1 --member w,witness,c,10.0.0.4 --dry-run --out x)
expect 'strict with a single database' 0 'with strict durability, every commit would be blocked: sync_standbys is 1, but 0 standbys can be synchronous' init "${pair[@]}" --durability strict
expect 'strict with too few standbys' 0 'sync_standbys is 2, but 1 standby can be synchronous' init "${pair[@]}" --member b1,database,b,10.0.0.2 --durability strict --set sync_standbys=2
expect 'nobody who confirms' 0 'no standby is allowed to be synchronous' init "${pair[@]}" --member b1,database,b,10.0.0.2,confirms=off
expect 'strict with one standby' 0 '' init "${pair[@]}" --member b1,database,b,10.0.0.2 --durability strict
verdict 'is nothing to speak of' [ -z "$err" ]
expect 'beside such a one it is not recommended' 0 '' init "${spread[@]}" --out s2 --member b1,database,b,10.0.0.3,delay=1h
verdict 'by no notice' [ "${err/--sites 2/}" = "$err" ]
expect 'two addresses for applications' 2 ': unexpected second address "10.0.1.2" after app=' init --cluster o --out x --member a1,database,a,10.0.0.1,pg=10.0.2.1,app=10.0.1.1,10.0.1.2
expect 'in a cell of their own' 2 ': unexpected second address "10.0.1.2" after app=' init --cluster o --out x --member 'a1;database;a;10.0.0.1;app=10.0.1.1, 10.0.1.2'

expect 'no folder' 2 'no output directory was specified' init --cluster orders "${three[@]}"
expect 'no cluster name' 2 'no cluster name was specified' init --out x "${three[@]}"
expect 'no members' 2 'the cluster has no database server' init --cluster orders --out x
expect 'an unknown role' 2 'Perhaps "witness" was meant' init --cluster orders --out x --member w,witnes,fra,10.0.0.1:7400
expect 'an unknown option' 2 'Perhaps "--member" was meant' init --membre x
expect 'an option of node.conf that is none' 2 'unknown option "leese"' init --cluster orders --out x "${three[@]}" --set leese=3
expect 'a value that cannot be' 2 'DETAIL:' init --cluster orders --out x --member db1,database,fra,10.0.0.1:7400,lease=3d
expect 'a members file that is not there' 2 'nothing' init --cluster orders --out x --members nothing
expect 'a folder that cannot be made' 1 'could not create directory' init --cluster orders --out /proc/x "${three[@]}"
verdict 'nothing was made of the refused ones' [ ! -e x ]
expect 'complaints as JSON too' 2 'no output directory was specified' init --output json
holds 'with code and exit' '.error.code == "usage" and .error.exit == 2 and .error.message == "no output directory was specified"'

# The root key is closed unless that is refused; where nobody can be asked, that must be said.
closed=("${three[@]:1}")
printf 'correct horse battery\n' >phrase
printf 'correct horse battery\n' >open
printf 'quite another one\n' >second
chmod 600 phrase second
chmod 644 open
expect 'the root key stays open where that is said' 0 '' init --cluster orders --out said "${three[@]}" --output json
holds 'and JSON tells it' '.passphrase == false and .operator_passphrase == false'
verdict 'its file is the key' grep -qE '^[0-9a-f]{64}$' said/root.key
verdict 'and so is the operator'"'"'s' grep -qE '^[0-9a-f]{64}$' said/operator/operator.key
unasked() { setsid -w "$pgmesh" init --cluster orders --out unasked "${closed[@]}" >out.txt 2>err.txt </dev/null; }
unasked
code=$?
verdict 'no terminal and no passphrase: wrong usage' [ "$code" = 2 ]
verdict 'with a hint at both ways' grep -q 'HINT:.*--passphrase-file FILE.*--open-root-key' <(tr '\n' ' ' <err.txt)
verdict 'and nothing is made' [ ! -e unasked ]
expect 'a passphrase that others can read' 1 'is readable by' init --cluster orders --out closed "${closed[@]}" --passphrase-file open
expect 'both ways at once' 2 'cannot be used with' init --cluster orders --out closed "${three[@]}" --passphrase-file phrase
verdict 'nothing was made of these' [ ! -e closed ]
expect 'a passphrase from a file' 0 '' init --cluster orders --out closed "${closed[@]}" --passphrase-file phrase --output json
holds 'JSON tells it' '.passphrase == true and .operator_passphrase == true'
verdict 'the root key is closed, and a secret all the same' [ "$(stat -c %a closed/root.key) $(cut -d' ' -f1 closed/root.key)" = '600 pgmesh-sealed-key' ]
expect 'the passphrase opens it' 0 '' root passphrase --root-key closed/root.key --passphrase-file phrase --no-passphrase
verdict 'so is the operator'"'"'s key' [ "$(stat -c %a closed/operator/operator.key) $(cut -d' ' -f1 closed/operator/operator.key)" = '600 pgmesh-sealed-key' ]
closed_key=closed/operator/operator.key
change() { timeout 20 setsid -w "$pgmesh" operator passphrase --key "$closed_key" "$@" >out.txt 2>err.txt </dev/null; }
change --no-passphrase
verdict 'without a terminal it is said what is missing' grep -q 'operator.key" requires a passphrase' err.txt
verdict 'and by which option' grep -q -- '--key-passphrase-file FILE' err.txt
expect 'another passphrase for it' 0 '' operator passphrase --key "$closed_key" --key-passphrase-file phrase --new-passphrase-file second --output json
holds 'and JSON tells it' '.passphrase'
change --key-passphrase-file phrase --no-passphrase
verdict 'the former one opens it no more' grep -q 'could not decrypt' err.txt
expect 'and none' 0 '' operator passphrase --key "$closed_key" --key-passphrase-file second --no-passphrase
verdict 'it is a key as it was' grep -qE '^[0-9a-f]{64}$' "$closed_key"
expect 'a passphrase for what key?' 2 'no key file was specified' operator passphrase --no-passphrase
expect 'the operator'"'"'s key stays open where that is said' 0 '' init --cluster orders --out half "${closed[@]}" --passphrase-file phrase --open-operator-key --output json
holds 'and the root key does not' '.passphrase and (.operator_passphrase | not)'
verdict 'as their files show' [ "$(cut -c-17 half/root.key) $(grep -cE '^[0-9a-f]{64}$' half/operator/operator.key)" = 'pgmesh-sealed-key 1' ]
expect 'a passphrase from a descriptor' 0 '' init --cluster orders --out fd "${closed[@]}" --passphrase-file fd:8 8<phrase
verdict 'closes it too' grep -q '^pgmesh-sealed-key ' fd/root.key
printf '\xef\xbb\xbf correct\xc2\xa0horse battery \r\n' >notepad
printf 'gr\xfcne Wiese\n' >latin
chmod 600 notepad latin
for from in notepad fd:8; do
    expect "a passphrase as Notepad saves it, from $from" 0 '' root passphrase --root-key fd/root.key --passphrase-file phrase --new-passphrase-file "$from" 8<notepad
    expect 'is the one that people type' 0 '' root passphrase --root-key fd/root.key --passphrase-file phrase --new-passphrase-file phrase
done
expect 'one that can hardly be typed is taken with a notice' 0 'NOTICE: the new passphrase is not valid UTF-8' root passphrase --root-key fd/root.key --passphrase-file notepad --new-passphrase-file latin
expect 'and its file opens the key' 0 '' root passphrase --root-key fd/root.key --passphrase-file latin --no-passphrase
expect 'UTF-16 from a descriptor is none' 1 'shorter than 8' root passphrase --root-key fd/root.key --new-passphrase-file fd:8 8< <(iconv -t UTF-16 phrase)
expect 'directories for mounting' 0 '' init --cluster orders --out mounted --open-root-key --no-vote-file "${closed[@]}"
verdict 'wait for the first start' grep -q 'pgmesh start' <<<"$out"
verdict 'have no vote file' [ -z "$(find mounted -name 'store*')" -a -s mounted/db1/member.key ]
expect 'and are not for --start' 2 'cannot be used with --no-vote-file' init --cluster orders --out both --start --no-vote-file "${closed[@]}"
if ! command -v script >/dev/null; then
    echo "ok cli/$name: at a terminal # SKIP there is no script(1)"
    return
fi
typed 'correct horse battery' "$pgmesh" init --cluster orders --out asked "${closed[@]}"
verdict 'at a terminal it asks' [ "$code" = 0 ]
verdict 'twice, and shows nothing of it' [ "$(grep -c 'New passphrase for asked/root.key and operator.key: \|Enter it again: ' <<<"$out") $(grep -c horse <<<"$out")" = '2 0' ]
expect 'what was typed opens the root key' 0 '' root passphrase --root-key asked/root.key --passphrase-file phrase --no-passphrase
typed short "$pgmesh" init --cluster orders --out short "${closed[@]}"
verdict 'a short one is refused' [ "$code" = 1 ]
verdict 'and nothing is made' [ ! -e short ]
