# shellcheck shell=bash disable=SC2154
# Application hosts: the line of a site, printed, changed and ended; what "join" makes of it, and what it refuses.
expect 'hosts: an unknown word' 2 'invalid arguments' hosts keys
expect 'hosts: an unknown state' 2 'invalid host state' hosts --state dead
expect 'hosts: no number' 2 'invalid number' hosts --after x
expect 'hosts: options of others' 2 'cannot be used together' hosts --new
expect 'key: no site' 2 '--site is required' hosts key
expect 'key: no name' 2 'invalid site name' hosts key --site 'Fra 1'
expect 'join: not such a line' 1 'invalid join token for an application host' hosts join pgmesh-join-1-abc --out app
expect 'join: of a later version' 1 'newer version' hosts join pgmh2-abcdef --out app

expect 'status: on an application host' 0 '' status --from "$here/recorded/host.json"
verdict 'it tells how applications there do' grep -q 'applications here are connected to the primary' <<<"$out"
for command in members links ready 'simulate lose db1'; do
    # shellcheck disable=SC2086
    expect "$command: not on an application host" 1 'not available on an application host' $command --from "$here/recorded/host.json"
done
expect 'doctor: on an application host' 1 '' doctor --from "$here/recorded/host.json"
verdict 'judges its relays' grep -q '1 relay is connected' <<<"$out"
verdict 'and has no section on failover' [ "$(grep -c '^failover' <<<"$out")" = 0 ]
jq '.host.key_refused = true | .host.relays = []' "$here/recorded/host.json" >refused.json
expect 'status: where relays refuse the key' 0 '' status --from refused.json
verdict 'it says how to get another one' grep -q 'REFUSED.*pgmesh hosts key --site fra' <<<"${out//$'\n'/ }"
expect 'doctor: where relays refuse the key' 1 '' doctor --from refused.json
jq '.members[].ready = false' "$here/recorded/host.json" >host.json
expect 'status: where no relay says that the primary serves' 4 '' status --from host.json
verdict 'it says so' grep -q 'not confirmed to accept writes' <<<"$out"
expect 'where: on an application host' 0 '' where --from "$here/recorded/host.json" --format host
verdict 'it is the address for applications' [ "$out" = 10.0.0.2 ]

cluster_made orders
witnesses_started
admin=(--config orders/operator/pgmesh.conf --control orders/wit1/state/control.sock)
socket=(--control orders/wit1/state/control.sock)
ask() { # JSON: what the first witness answers
    python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX); s.connect("orders/wit1/state/control.sock")
s.sendall(sys.argv[1].encode() + b"\n"); print(s.makefile().readline())' "$1"
}
key=$(printf 'ab%.0s' {1..32})
expect 'key: no relay yet' 1 'has no relay' hosts key --site fra "${admin[@]}"
out=$(ask "{\"command\":\"relay\",\"listen\":\"$net.2:7410\",\"key\":\"$key\"}")
holds 'relay: not while a member may not know of them' '.error | test("db1 must be reachable for this change")'
out=$(ask "{\"command\":\"relay\",\"listen\":\"relay.example:7410\",\"key\":\"$key\"}")
holds 'relay: no name' '.error | test("invalid relay address")'
out=$(ask "{\"command\":\"relay\",\"listen\":\"0.0.0.0:7410\",\"key\":\"$key\"}")
holds 'relay: no address that reaches nobody' '.error | test("is a wildcard address")'

# db1 is never started here. So the first line is written by hand, as the witness would sign it; then everybody is taken to know.
run status "${socket[@]}" --output json
id=$(jq -r .cluster_id <<<"$out")
unhex() { python3 -c 'import sys; sys.stdout.buffer.write(bytes.fromhex(sys.argv[1]))' "$1"; }
signed() { # member's folder, words: a line of version 1
    { unhex 302e020100300506032b657004220420; unhex "$(cat "$1/member.key")"; } >seed.der
    { printf 'pgmesh roster v1\0'; unhex "$id"; unhex 0000000000000001; printf %s "$2"; } >words
    openssl pkeyutl -sign -rawin -inkey seed.der -keyform DER -in words -out signature
    printf '1 %s %s\n' "$(od -An -tx1 -v signature | tr -d ' \n')" "$2"
}
kill "${started[@]}"
wait
started=()
printf 'pgmesh-roster 1\n%s\n' "$(signed orders/wit2 "relay 3 $net.3:7410 $key")" >orders/wit2/state/roster
witnesses_started
verdict 'the first witness learns of that relay' await grep -q ' relay 3 ' orders/wit1/state/roster

expect 'key: the first line of a site' 0 '' hosts key --site fra "${admin[@]}"
first=$out
verdict 'is one line' [ "$(wc -l <<<"$first")" = 1 ]
verdict 'that can be typed as it stands' grep -qE '^pgmesh hosts join pgmh1-[A-Za-z0-9_-]+$' <<<"$first"
expect 'key: printed again' 0 '' hosts key --site fra "${admin[@]}"
verdict 'it is the same' [ "$out" = "$first" ]
out=$(ask "{\"command\":\"relay\",\"listen\":\"$net.2:7410\",\"key\":\"$key\"}")
holds 'relay: a member tells of its own' '.relay == "wit1" and .error == null'
ask "{\"command\":\"relay\",\"listen\":\"$net.2:7410\",\"key\":\"$key\"}" >/dev/null
verdict 'told again, it is no news' [ "$(grep -c 'relay 2 ' orders/wit1/state/roster)" = 1 ]
verdict 'and its line is still the first' grep -q '^1 [0-9a-f]* relay 2 ' orders/wit1/state/roster
expect 'key: a site that may be misspelled' 1 'no member of the cluster is in site paris' hosts key --site paris "${admin[@]}"
expect 'key: that is found before the key is opened' 1 'no member of the cluster is in site paris' hosts key --site paris "${socket[@]}"
expect 'key: nothing to end there' 1 'no join token to revoke' hosts key --site paris --revoke-former "${admin[@]}"
verdict 'neither takes room' [ "$(grep -c ' door ' orders/wit1/state/roster)" = 1 ]
expect 'key: a site of hosts alone' 0 '' hosts key --site paris --new "${admin[@]}"
for site in s{3..8}; do run hosts key --site "$site" --new "${admin[@]}"; done
run hosts key --site s3 --new "${admin[@]}"
third_key=$(printf '%q ' "$pgmesh" hosts key --site s3 --new "${admin[@]}")
if command -v script >/dev/null; then
    script -qec "$third_key" asked.txt <<<n >/dev/null
    verdict 'key: at a terminal, a third one needs a confirmation' grep -q 'nothing was changed' asked.txt
fi
expect 'key: a third one revokes the first, and says so' 0 'revokes the older' hosts key --site s3 --new "${admin[@]}"
expect 'key: of a ninth site' 1 'cannot create join tokens for more than' hosts key --site s9 --new "${admin[@]}"
expect 'key: takes an admin' 5 '' hosts key --site fra "${socket[@]}"

# An application host: a folder alone, since no service may be installed here.
line=${first##* }
expect 'join' 0 '' hosts join "$line" --out app --set hook=/usr/bin/true --set hosts_delay=2s --output json
holds 'says what it made' '.cluster == "orders" and .site == "fra" and .folder == "app" and .changed'
verdict 'the key is a secret' [ "$(stat -c %a app/door.key)" = 600 ]
verdict 'the options are there' grep -q "^hook = '/usr/bin/true'" app/host.conf
cp -a app before
expect 'join again' 0 '' hosts join "$line" --out app --set hook=/usr/bin/true --output json
holds 'changes nothing' '.changed == false'
verdict 'in no file' diff -r before app
expect 'join: the whole command was copied' 0 '' hosts join "$first" --out app --output json
expect 'join: another option' 0 '' hosts join "$line" --out app --set hook=/usr/bin/false
verdict 'takes the place of the former one' [ "$(grep -c hook app/host.conf)" = 1 ]
expect 'join: an unknown option' 1 'unknown option "hoook"' hosts join "$line" --out app --set hoook=/usr/bin/false
expect 'join: a cut line' 1 'the join token is truncated' hosts join "${line:0:100}" --out other
expect 'join: a changed line' 1 'join token is corrupted' hosts join "${line:0:100}xx${line:102}" --out other
verdict 'makes nothing' [ ! -e other ]
expect 'join: not over something else' 1 'not the directory of an application host' hosts join "$line" --out orders
printf '%s\n' "$line" >line
"$pgmesh" hosts join - --out piped <line >/dev/null
verdict 'join: from the standard input' cmp -s piped/door.key app/door.key
saved() { # as printf writes it: the line as people save it
    rm -rf saved
    # shellcheck disable=SC2059
    printf "$1" "$line" >line
    "$pgmesh" hosts join - --out saved <line >/dev/null && cmp -s saved/door.key app/door.key
}
verdict 'join: saved on Windows' saved '\xef\xbb\xbfpgmesh hosts join %s\r\n'
verdict 'join: below an empty line, with blanks behind it' saved '\n%s  \n\n'
verdict 'join: in quotes' saved '"%s"'
verdict 'join: in backquotes' saved 'Run \x60pgmesh hosts join %s\x60 as root'
verdict 'join: before a full stop' saved 'The token is %s. Thank you'
verdict 'join: in a quoted mail' saved '> %s\n>\n'
fold -w 76 <<<"$line" >folded
rm -rf saved
"$pgmesh" hosts join - --out saved <folded >/dev/null
verdict 'join: folded by a mail program' cmp -s saved/door.key app/door.key
expect 'join: an option as the file has it' 0 '' hosts join "$line" --out saved --set 'hook = /usr/bin/true'
verdict 'is written without its blanks' grep -qx "hook = '/usr/bin/true'" saved/host.conf
if unshare --uts true 2>/dev/null; then
    named_after() { # a host's name, what is made of it
        rm -rf saved
        unshare --uts sh -c 'hostname "$1" && shift && exec "$@"' sh "$1" "$pgmesh" hosts join "$line" --out saved >/dev/null && grep -qx "member = $2" saved/host.conf
    }
    verdict 'join: a host is named after itself' named_after App1.fra.example.org app1
    verdict 'join: of a long name the end counts, by which hosts of a pool differ' \
        named_after gke-production-west1-default-pool-1a2b3c4d-x7k2.internal st1-default-pool-1a2b3c4d-x7k2
fi

expect 'key: another one' 0 '' hosts key --site fra --new "${admin[@]}" --output json
holds 'the former one stays good' '.former_key and .number == 2'
doors() { grep -c "door 4 $1 fra [0-9a-f]\{64\}$2\$" orders/wit2/state/roster; }
verdict 'both are told' await doors 2 ' [0-9a-f]\{64\}'
expect 'join: with the new line' 0 '' hosts join "$(jq -r .line <<<"$out")" --out app --output json
holds 'changes the key' .changed
expect 'key: the former one is ended' 0 '' hosts key --site fra --revoke-former "${admin[@]}"
verdict 'everywhere' await doors 2 ''
expect 'key: a stolen one is ended by one command' 0 '' hosts key --site fra --new --revoke-former "${admin[@]}"
verdict 'at once' await doors 3 ''
expect 'hosts: no relay here' 3 'could not reach a relay for application hosts on this host' hosts "${socket[@]}"

# The relay's sums are seen by every member.
sites='[{"site":"fra","up":3412,"connected":3398,"stalled":9,"connecting":5,"poolers":0,"holding":0}]'
out=$(ask "{\"command\":\"hosts\",\"sites\":$sites}")
holds 'sums: taken' '.sites == 1'
seen() { grep -q 'hosts  fra  3,412 up, 3,398 connected, 9 stalled, 5 connecting' < <("$pgmesh" status --control orders/wit2/state/control.sock); }
verdict 'sums: another member shows them' await seen
out=$(ask '{"command":"hosts","sites":[{"site":"Fra","up":1}]}')
holds 'sums: a site without a name is refused' .error
out=$(ask '{"command":"hosts","sites":[{"site":"fra","up":-1}]}')
holds 'sums: no count below 0' .error

expect 'the root key changes' 0 '' root rotate --root-key orders/root.key --new root2.key --no-passphrase "${admin[@]}"

checked() { "$hosts" --check "$@" >checked.txt 2>&1; }
refused() { ! checked "${@:2}" && grep -q "$1" checked.txt; }
verdict 'a relay: its files are good' checked --relay --config orders/wit1/node.conf
verdict 'one member of a cluster is enough' refused 'this relay already serves another member of cluster "orders"' \
    --relay --config orders/wit1/node.conf --config orders/wit2/node.conf
if [ "$(id -u)" = 0 ]; then
    cp -a orders/wit1 packaged && chmod 755 . packaged && chown -R nobody packaged/state packaged/member.key
    verdict "root checks a relay as the member's user" checked --relay --config packaged/node.conf
    chmod 600 packaged/cluster
    verdict 'and finds a file that this user cannot read' refused 'Permission denied' --relay --config packaged/node.conf
fi
verdict 'a host: its files are good' checked --config app/host.conf
verdict 'one folder of a cluster is enough' refused 'cluster "orders" is already configured' --config app/host.conf --config piped/host.conf

# A real relay beside the first witness, and a real host that follows by its line.
echo 'relay_hosts = 16' >>orders/wit1/node.conf
# Its service has no capabilities, and what the kernel lets it do to a socket depends on that.
unprivileged=()
[ "$(id -u)" != 0 ] || unprivileged=(setpriv --bounding-set=-net_admin)
start relay "${unprivileged[@]}" "$hosts" --relay --config orders/wit1/node.conf
relay=$!
told_json() { "$pgmesh" "$@" --output json || :; } # there is no primary here, which is an exit code of its own
told() { grep -q "relay 2 $net.2:7410 " orders/wit2/state/roster && ! grep -q "relay 2 $net.2:7410 $key" orders/wit2/state/roster; }
verdict 'a relay: tells where it is, and its key' await told
run hosts key --site fra "${admin[@]}"
expect 'a host: joins' 0 '' hosts join "$out" --out host --set hosts_delay=0s
start host "$hosts" --config host/host.conf
host=$!
follows() { told_json status --control host/state/control.sock | jq -e '.primary == "db1" and (.members | length == 3)'; }
verdict 'a host: knows the members by way of the relay' await follows
named() { "$pgmesh" hosts "${socket[@]}" --site fra --output json | jq -e '(.hosts | length == 1) and .hosts[0].state == "none"'; }
verdict 'the relay names it' await named
second() { ! timeout 10 "$hosts" "${@:2}" >second.txt 2>&1 && grep -q "$1" second.txt; } # complaint, arguments
verdict 'a second relay is refused' second 'could not listen' --relay --config orders/wit1/node.conf
verdict 'a second process for one folder, too' second 'process is already using the directory' --config host/host.conf
verdict 'and both that run still answer' eval 'named >/dev/null && follows >/dev/null'
run hosts "${socket[@]}" --site fra
verdict 'for people, too' grep -qE '^ *HOST +SITE +PRIMARY' <<<"$out"
run hosts "${socket[@]}" --state stalled
verdict 'none is stalled' grep -q 'has no hosts in state stalled' <<<"$out"
counted() { told_json status --control orders/wit2/state/control.sock | jq -e '.hosts == [{"site": "fra", "up": 1, "connected": 0, "stalled": 0, "connecting": 0, "poolers": 0, "holding": 0}]'; }
verdict 'it is counted' await counted

# Strangers open connections until nobody is answered any more.  The host that is there stays.
lost() { grep -c "relay_lost.*$net.2" host.log; }
before=$(lost)
lead_strangers() { # a line when the relay is full; they go when this ends
    await grep -q relay_full relay.log
    echo
    await test -s strangers.txt
    "$pgmesh" hosts "${socket[@]}" --output json >there.json
}
python3 -c 'import select, socket, sys
all = []
def connect():
    try: all.append(socket.create_connection((sys.argv[1], 7410), timeout=0.3))
    except OSError: return False
    return True
# A relay that is slow to accept lets a connection time out, too, so only its own word ends this.
while len(all) < 100 and not select.select([sys.stdin], [], [], 0)[0]: connect()
sys.stdin.readline()
print("taken" if connect() else "not answered", flush=True)
sys.stdin.read()' "$net.2" < <(lead_strangers) >strangers.txt
verdict 'a relay is full' grep -qx 'not answered' strangers.txt
out=$(cat there.json)
holds 'who is there stays' '.hosts | length == 1'
verdict 'and keeps its connection' [ "$(lost)" = "$before" ]
verdict 'newcomers are taken again' await grep -q relay_open relay.log

expect 'a stolen line is ended' 0 '' hosts key --site fra --new --revoke-former "${admin[@]}"
next=$out
gone() { "$pgmesh" hosts "${socket[@]}" --output json | jq -e '.hosts == []'; }
verdict 'the host is let in no more' await gone
expect 'with the new line' 0 '' hosts join "$next" --out host
for damaged in cluster roster; do
    : >"host/state/$damaged"
    kill -HUP "$host"
    verdict "it is let in again, with a damaged $damaged" await [ -s "host/state/$damaged" ]
done
verdict 'and named again' await named
kill -STOP "$relay"
verdict 'a relay that hangs is left' await grep -q "relay_lost.*$net.2:7410: the relay stopped responding" host.log
kill -CONT "$relay"
kill "$relay"
wait "$relay"
expect 'a relay that is gone for good' 0 '' hosts relay off "${socket[@]}"
off() { grep -q 'relay 2 -$' orders/wit2/state/roster; }
verdict 'hosts hear of it' await off

# A relay and a host that have two clusters share one connection. The key of the first one is ended: the second one goes on.
"$pgmesh" init --open-root-key --cluster stock --out stock --member "db1,database,fra,$net.1:7500" --member "wit1,witness,lux,$net.2:7500" \
    --member "wit2,witness,ams,$net.3:7500" --set realtime=off >/dev/null 2>&1
stock=(--control stock/wit1/state/control.sock)
start stock1 "$witness" --config stock/wit1/node.conf
verdict 'another cluster' await "$pgmesh" members "${stock[@]}"
id=$("$pgmesh" status "${stock[@]}" --output json | jq -r .cluster_id)
kill "$!"
wait "$!"
printf 'pgmesh-roster 1\n%s\n' "$(signed stock/wit2 "relay 3 $net.3:7410 $key")" | tee stock/wit1/state/roster >stock/wit2/state/roster
start stock1 "$witness" --config stock/wit1/node.conf
start stock2 "$witness" --config stock/wit2/node.conf
start both "$hosts" --relay --config orders/wit1/node.conf --config stock/wit1/node.conf
led() { grep -q "relay 2 $net.2:7410 " orders/wit1/state/roster && grep -q "relay 2 $net.2:7410 " stock/wit1/state/roster; }
verdict 'a relay for both' await led
mkdir two
run hosts key --site fra "${admin[@]}"
"$pgmesh" hosts join "$out" --out two/a >/dev/null
run hosts key --site fra --config stock/operator/pgmesh.conf "${stock[@]}"
"$pgmesh" hosts join "$out" --out two/b >/dev/null
start two "$hosts" --config two
linked() { told_json status --control "two/$1/state/control.sock" | jq -e '(.members | length == 3) and any(.host.relays[]; .state == "up")'; } # folder
verdict 'a host follows both' await eval 'linked a && linked b'
expect 'the key of one is ended' 0 '' hosts key --site fra --new --revoke-former "${admin[@]}"
ended() { told_json status --control two/a/state/control.sock | jq -e .host.key_refused; }
verdict 'the host knows' await ended
verdict 'and has its connection again for the other one' await linked b
