#!/usr/bin/env bash
# The page in a real browser, state by state: a real pgmesh-http in front of a member that says what was recorded (tests/page/recorded).
#
#   tests/page/run.sh            checks; the pictures stay in build/default/page/
#   tests/page/run.sh --update   and puts those that the manual shows into docs/
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
. "$root/tests/isolate.sh"
require_isolation "$@"
build=$(cd "${PGMESH_BUILD:-$root/build/default}" && pwd)
browser=$(command -v chromium-headless-shell || command -v chromium) ||
    { echo 'page: ERROR:  there is no Chromium'; echo 'HINT:  Run packaging/install-deps.sh page'; exit 1; }
shots=$build/page
net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250 + 1))
started=()
failed=0
mkdir -p "$shots"
work=$(mktemp -d)
chmod 755 "$work"
finish() {
    [ "${#started[@]}" = 0 ] || kill "${started[@]}" 2>/dev/null
    wait
    rm -rf "$work"
}
trap finish EXIT
cd "$work" || exit 1

result() { # what, command...
    if "${@:2}"; then echo "ok page: $1"; else echo "not ok page: $1"; failed=1; fi
}
await() { # command...: until it succeeds, with a limit for a machine that is busy with other things
    local began=$SECONDS
    until "$@" >/dev/null 2>&1; do
        [ $((SECONDS - began)) -lt 120 ] || return 1
        sleep 0.05
    done
}
made() { # cluster: its folder, with the names of those that were recorded
    "$build/pgmesh" init --open-root-key --cluster "$1" --out "$1" --member "db1,database,fra,$net.1:7400" --member "db2,database,ams,$net.2:7400" \
        --member "db3,database,ams,$net.3:7400" --member "wit1,witness,lux,$net.4:7400" --member "wit2,witness,lux,$net.5:7400" \
        --set realtime=off >init.txt 2>&1 || { cat init.txt; exit 1; }
}
# A page: its name, the cluster, the recorded state (none: the member is off), its last number of the address, the file http_clusters, the member.
serve() {
    local name=$1 conf=$2/${6:-wit1}/$1.conf
    cp "$2/${6:-wit1}/node.conf" "$conf"
    printf '%s\n' "http_listen = $net.$4:8008" "control_socket = $work/$name.sock" "http_clusters = ${5:-}" >>"$conf"
    "$build/pgmesh-http" --config "$conf" >>"$name.log" 2>&1 &
    started+=($!)
    result "$name: pgmesh-http answers" await curl -s -f -m 5 "http://$net.$4:8008/course"
    [ -n "$3" ] || return 0
    "$here/member.py" "$name.sock" "$here/recorded/$3.json" "$2" "$(curl -s -m 5 "http://$net.$4:8008/clusters" | jq -r .cluster_id)" &
    started+=($!)
}
look() { # name, last number of the address, what data-read becomes, WHAT=EXPRESSION...
    local line
    while IFS= read -r line; do
        case $line in 'not ok '*) echo "not ok page: $1: ${line#not ok }"; failed=1 ;; *) echo "ok page: $1: ${line#ok }" ;; esac
    done < <("$here/drive.py" "$browser" "http://$net.$2:8008/" "document.body && document.body.dataset.read === '$3'" "$shots/$1" "${@:4}" 2>&1 || [ $? = 1 ])
}
says() { printf "document.getElementById('%s').innerText.includes(%s)" "$1" "$(jq -n --arg text "$2" '$text')"; }

made orders
made payments
serve healthy orders healthy 11
serve degraded orders degraded 12
serve failover orders failover 13
serve lost orders lost 14
serve payments payments degraded 15
(umask 077 && echo "http://$net.12:8008" >beside && printf '%s\n' "http://$net.15:8008" "http://$net.99:8008 # nobody is there" >clusters)
serve off orders '' 16 "$work/beside" wit2
serve clusters orders healthy 17 "$work/clusters"

# pgmesh-http asks for the last hour only after its member has answered, and the page reads it only every 10 s.
has_last_hour() { curl -s -m 5 "http://$net.$1:8008/course" | jq -e '[.wal_bytes[] | numbers] | length > 100'; }
result 'healthy: the last hour is resumed' await has_last_hour 11
look healthy 11 healthy "green, and says so in a word=document.getElementById('banner').className === 'good' && $(says headline '✓ healthy')" \
    "who would take over=$(says sentence 'If db1 died now: ') && $(says sentence '0 bytes at risk')" \
    "each outage=$(says changes 'outage ') && $(says changes 'none (proven)')" \
    "the last hour=$(says course 'Replication lag') && $(says course 'Connections') && $(says course 'WAL written') && document.querySelectorAll('#course polyline').length > 5" \
    "each chart has values from 0 and four times=[...document.querySelectorAll('.chart')].every(c => /^0( B|\$)/.test(c.querySelector('.values').lastChild.textContent) && /^(\\d\\d:(00|15|30|45)){4}\$/.test(c.querySelector('.times').textContent))" \
    "connections and the archive=$(says facts 'up to date') && $(says facts ' of 100')" \
    "nobody is silent=!$(says links '✕')" \
    "a change is announced to those who do not see it=document.getElementById('headline').getAttribute('aria-live') === 'polite'"
look degraded 12 degraded "not green while a host is dead=document.getElementById('banner').className === 'warn' && $(says headline DEGRADED)" \
    "the headline is the fault=/DEGRADED: db\\d is not reachable/.test(document.getElementById('headline').innerText)" \
    "the dead one is told as that=$(says sites 'was standby') && $(says sites 'silent, last seen ')" "and in the links=$(says links '✕')" \
    "application hosts by site=$(says facts '3,412 up, 2,398 connected, 1,009 stalled, 5 connecting')"
look failover 13 not_serving "a takeover is under way=document.getElementById('banner').className === 'bad' && !$(says sentence 'no automatic failover')" \
    "the dead primary is no standby=$(says sites 'was primary')"
look lost 14 not_serving "that nobody takes over, and why=$(says headline 'NOT SERVING: no quorum') && $(says sentence 'no automatic failover: ')" \
    "no word of a failover in progress=!document.body.innerText.includes('in progress')"

told() { curl -s -m 5 "http://$net.$1:8008/clusters" | jq -e "$2"; }
result 'off: another member is asked' await told 16 '.own.overview.member == "wit1"'
look off 16 degraded "who was asked instead, and how old that is=$(says lines 'wit2 on this host does not answer: showing the view of wit1') && /(now|ago)/.test(document.getElementById('as').innerText)" \
    "its colour is that member's=document.getElementById('banner').className === 'warn'"
result 'clusters: both were asked' await told 17 '[.clusters[] | select(.overview.cluster == "payments" or (.why and .why != "waiting for a reply"))] | length == 2'
look clusters 17 healthy "the other cluster with its state and its sentence=$(says clusters 'payments DEGRADED') && $(says clusters 'If db1 died now: ')" \
    "one that does not answer is not green=$(says clusters 'no answer') && document.querySelector('#clusters .faint') !== null" \
    "its own state stays its own=document.getElementById('banner').className === 'good'"

if [ "${1:-}" = --update ] && [ "$failed" = 0 ]; then
    for shot in healthy-wall lost-phone clusters-laptop; do cp "$shots/$shot.webp" "$root/docs/images/page-$shot.webp"; done
fi
exit "$failed"
