# pgmesh-http beside a real witness: its documents against its own description, who may do what, hostile clients.
repo=$(cd "$here/../.." && pwd)
url=http://$net.2:8008
cluster_made orders
conf=orders/wit1/node.conf
complains() { # what, piece of the complaint, exit code, arguments...
    local code=0
    "$http" "${@:4}" >said.txt 2>&1 || code=$?
    if [ "$code" = "$3" ] && grep -q -- "$2" said.txt; then ok "$1"; else not_ok "$1" "exit code $code: $(tr '\n' ' ' <said.txt)"; fi
}
complains 'no configuration' '--config is required' 2
complains 'an unknown option' 'invalid arguments' 2 --frobnicate
complains 'a configuration that is not there' 'nothing.conf' 78 --config nothing.conf
complains 'a token for nobody' 'invalid NAME:ROLE' 78 --make-token alice
complains 'the configuration as init made it' 'configuration is valid' 0 --config "$conf" --check
token() { "$http" --make-token "$1" >made.txt && sed -n 2p made.txt | tr -d ' '; }
viewer=$(token vera:viewer) && sed -n '4s/ *//p' made.txt >tokens
operator=$(token otto:operator) && sed -n '4s/ *//p' made.txt >>tokens
admin=$(token anna:admin) && sed -n '4s/ *//p' made.txt >>tokens
stolen=$(token thea:viewer) && sed -n '4s/ *//p' made.txt >>tokens
{ echo "http_listen = $net.2:8008"; echo "http_tokens = $PWD/tokens"; echo "http_operator_key = $PWD/orders/operator/operator.key"; } >>"$conf"
chmod 644 tokens
complains 'tokens that others can read' 'tokens' 78 --config "$conf" --check
chmod 600 tokens
complains 'keys and tokens' 'configuration is valid' 0 --config "$conf" --check
sed "s,^http_operator_key.*,http_operator_key = $PWD/orders/wit2/member.key," "$conf" >orders/wit1/foreign.conf
complains "a member's key" 'does not belong to an operator' 78 --config orders/wit1/foreign.conf
"$pgmesh" init --cluster former --out former --open-root-key --member db1,database,fra,192.0.2.1 --durability async >/dev/null 2>&1
sed -i 's,orders/wit2/member.key,former/operator/operator.key,' orders/wit1/foreign.conf
complains "a key that is no operator's" 'does not belong to an operator' 78 --config orders/wit1/foreign.conf --check
sed 's,^http_listen.*,http_tls_cert = tokens,' "$conf" >orders/wit1/half.conf
complains 'half of TLS' 'only one of' 78 --config orders/wit1/half.conf

status_of() { curl -s -m 10 -o answer.json -w '%{http_code}' "$@"; }
is() { # what, status, curl's arguments...
    local got
    got=$(status_of "${@:3}")
    if [ "$got" = "$2" ]; then ok "$1"; else not_ok "$1" "status $got, not $2: $(head -c 300 answer.json)"; fi
}
echo 'log_format = json' >>orders/wit2/node.conf
is_up() { [ "$(status_of "$url/liveness")" = 200 ]; }
start keyless "$http" --config orders/wit1/foreign.conf
keyless_pid=$!
is_answering() { [ "$(status_of "$url/health")" = 503 ]; }
verdict 'it answers health checks without a valid key' await is_answering
kill "$keyless_pid" && wait "$keyless_pid"
# In front of the library: answers that hold until the next question. The sanitizers want to be the first library themselves.
lent=$build/live/borrowed.so
case $build in *san-* | /usr/bin) lent='' ;; esac # installed programs come without it
if [ -n "$lent" ] && [ ! -e "$lent" ]; then
    ok 'beside a library that takes each answer back # SKIP it is not built (make live-build)'
    lent=''
fi
start http env ${lent:+LD_PRELOAD="$lent"} "$http" --config "$conf"
http_pid=$!
is_there() { [ "$(status_of "$url/health")" = 503 ]; }
verdict 'without the member: 503' await is_there
[ -z "$lent" ] || verdict 'beside a library that takes each answer back' grep -q "$lent" "/proc/$http_pid/maps"
says() { jq -e "$1" answer.json >/dev/null; }
verdict 'and the reason' says '.error.code == "no_contact" and (.error.detail | length > 0)'
is 'metrics are there all the same' 200 "$url/metrics"
verdict 'and say that it does not answer' grep -q '^pgmesh_up{.*} 0$' answer.json
start wit1 "$witness" --config orders/wit1/node.conf
member_pid=$!
start wit2 "$witness" --config orders/wit2/node.conf
verdict 'with it: 200' await is_up
sees_wit2() { curl -s "$url/status" | jq -e '.members[] | select(.name == "wit2") | .state == "up"'; }
verdict 'the other witness is seen' await sees_wit2

cp wit2.log so-far.log # The witness goes on writing.
verdict 'logs as JSON have the names of ECS' [ "$(jq -c 'select((."@timestamp" | type == "string") and ."ecs.version" and ."log.level" and ."event.action"
    and .message and ."service.name" == "orders" and ."service.node.name" == "wit2")' so-far.log | wc -l)" = "$(wc -l <so-far.log)" ]

# Every path of the description, against the description; and every path that is served is described.
curl -s "$url/openapi.json" >openapi.json
while read -r method path; do
    data=()
    [ "$method" = get ] || data=(-X "${method^^}" -H "Authorization: Bearer $admin" -d '{}')
    got=$(status_of "${data[@]}" "$url$path")
    wrong=$(jq -rn -L "$repo/tests/http" --slurpfile doc openapi.json --rawfile text answer.json --arg path "$path" --arg method "$method" --arg got "$got" '
        include "conforms"; $doc[0] as $doc | ($doc.paths[$path][$method].responses[$got] // null) as $r
        | if $r == null then ["status \($got) is not described"]
          else ($r | resolve($doc)).content["application/json"] as $c
            | if $c == null then [] else ($text | fromjson) | conforms($doc; $c.schema; "answer") end end | .[]' 2>&1)
    if [ -z "$wrong" ]; then ok "described: $method $path ($got)"; else not_ok "described: $method $path ($got)" "$wrong"; fi
done < <(jq -r '.paths | to_entries[] | .key as $p | .value | keys[] | "\(.) \($p)"' openapi.json)
served=$(sed -n 's/^ *\(CHECK\|READ\|FIXED\|ORDER\|\){*(*"\(\/[^"]*\)".*/\2/p' "$repo/mesh/http/api/route.c" | sort -u)
verdict 'nothing is served that is not described' [ "$served" = "$(jq -r '.paths | keys[]' openapi.json | sort)" ]

# One label twice, and Prometheus takes nothing of the page; promtool does not mind.
"$pgmesh" member renew wit2 --root-key orders/root.key --days 900 --config orders/operator/pgmesh.conf >/dev/null 2>&1
ends() { curl -s "$url/metrics" | tee metrics.txt | grep -q '^pgmesh_certificate_end_seconds{.*wit2'; }
verdict 'the end of a certificate is told' await ends
verdict 'no label stands twice in a series' [ -z "$(grep -E '[{,]([a-z_]+)="[^"]*"(.*),\1="' metrics.txt)" ]
if command -v promtool >/dev/null; then
    verdict 'no label is empty' [ "$(grep -c ',}' metrics.txt)" = 0 ]
    promtool check metrics <metrics.txt >said.txt 2>&1
    verdict 'metrics as Prometheus wants them' [ "$?:$(cat said.txt)" = 0: ]
fi

# The page: three small files, of which none may load or run anything else; and the words of the command line.
headers() { curl -s -D - -o page.txt -H 'Accept: text/html' "$url$1" | tr -d '\r'; }
verdict 'the page' [ "$(headers / | grep -ci "^content-security-policy: default-src 'none'.* script-src 'self'; connect-src 'self'")" = 1 ]
verdict 'has neither script nor style within it' [ "$(grep -cE '<style|<script>|style=|onload|javascript:' page.txt)" = 0 ]
verdict 'its style' [ "$(headers /page.css | grep -ci '^content-type: text/css')" = 1 ]
verdict 'its script' [ "$(headers /page.js | grep -ci '^content-type: text/javascript')" = 1 ]
verdict 'puts in no markup' [ "$(grep -cE 'innerHTML|outerHTML|insertAdjacent|document.write|eval' page.txt)" = 0 ]
"$pgmesh" status --config "$conf" >status.txt
verdict 'the page says what status says' [ "$(curl -s "$url/overview" | jq -r '.headline')" = "$(sed -n '1,3s/.* · \(healthy\|DEGRADED\|NOT SERVING\)$/\1/p' status.txt)" ]
verdict 'nobody else is asked' [ "$(curl -s "$url/clusters" | jq -c '[.clusters, .own]')" = '[[],null]' ]
# Another one, whose own member is off, asks this one for its page.
(umask 077 && echo "$url/ # beside wit1" >beside && echo "$net.2:8008" >wrong)
sed '/^http_/d' orders/wit2/node.conf >orders/wit2/other.conf
printf '%s\n' "http_listen = $net.3:8008" "control_socket = $PWD/nobody.sock" "http_clusters = $PWD/beside" >>orders/wit2/other.conf
sed 's,/beside$,/wrong,' orders/wit2/other.conf >orders/wit2/wrong.conf
complains 'a file of clusters that names no address' 'wrong:1: invalid pgmesh-http entry' 78 --config orders/wit2/wrong.conf --check
start other "$http" --config orders/wit2/other.conf
asked() { curl -s "http://$net.3:8008/clusters" | jq -e --arg url "$url" '.own.from == $url and .own.overview.member == "wit1" and .own.age_ms >= 0'; }
verdict 'while its own member is off another one is asked' await asked
is 'for the page alone' 503 "http://$net.3:8008/status"
verdict 'the last hour is there all the same' [ "$(curl -s "http://$net.3:8008/course" | jq '.unserved_s | length')" = 120 ]

is 'HTTP/1.1 without a Host' 200 -H 'Host:' "$url/health"
is 'a whole address in the request line' 200 --request-target 'http://db1:8008/health?tag_site=lux' "$url/"
is 'a slash at the end' 200 "$url/health/"
is 'a tag that it has' 200 "$url/health?tag_site=lux"
is 'a tag that it has not' 503 "$url/health?tag_zone=eu"
is 'a tag without a value' 503 "$url/health?tag_site"
is 'a limit with a point' 503 "$url/replica?lag=1.5GB"
is 'a limit with a blank' 503 "$url/replica?lag=10%20MB"
is 'a path that is none' 404 "$url/primary-x"
is 'a path with dots' 404 --path-as-is "$url/../../../etc/passwd"
is 'the same, encoded' 404 --path-as-is "$url/%2e%2e/%2e%2e/etc/passwd"
is 'a method that is none here' 405 -X DELETE "$url/cluster"
is 'an order by GET' 405 "$url/switchover"
is 'a limit that is none' 400 "$url/replica?lag=much"
is 'a limit that is no text' 400 "$url/replica?lag=%ff%fe"
verdict 'is complained of all the same' says '.error.code == "usage" and (.error.message | length > 0)'
is 'a token in the address' 400 "$url/cluster?token=$operator"
bearer() { printf 'Authorization: Bearer %s' "$1"; }
is 'an order without a token' 401 -d '{}' "$url/pause"
is 'a token that is nobody'\''s' 401 -d '{}' -H "$(bearer "${operator%?}x")" "$url/pause"
is 'a password' 401 -d '{}' -u "otto:$operator" "$url/pause"
is 'a viewer orders nothing' 403 -d '{}' -H "$(bearer "$viewer")" "$url/pause"
is 'an operator is no admin' 403 -d '{}' -H "$(bearer "$operator")" "$url/failover/trigger"
is 'a viewer may ask for a look' 503 -d '{}' -H "$(bearer "$viewer")" "$url/failover/check-health"
is 'no JSON' 400 -d 'pause=1' -H "$(bearer "$operator")" "$url/pause"
is 'no object' 400 -d '[]' -H "$(bearer "$operator")" "$url/pause"
is 'an unknown field' 400 -d '{"why":"x"}' -H "$(bearer "$operator")" "$url/pause"
is 'a field whose name is cut within a letter' 400 -d "{\"$(printf 'a%.0s' $(seq 59))äöü\":1}" -H "$(bearer "$operator")" "$url/pause"
verdict 'is complained of all the same' says '.error.message | length > 0'
is 'a field of another type' 400 -d '{"reason":7}' -H "$(bearer "$operator")" "$url/pause"
is 'a schedule without a time' 400 -d '{"scheduled_at":"2030-01-01"}' -H "$(bearer "$operator")" "$url/switchover"
is 'a schedule without a zone' 400 -d '{"scheduled_at":"2030-01-01T02:00"}' -H "$(bearer "$operator")" "$url/switchover"
is 'a schedule that is over' 422 -d '{"scheduled_at":"2020-01-01T02:00+01:00"}' -H "$(bearer "$operator")" "$url/switchover"
is 'a switchover at a given time: no primary' 503 -d "{\"scheduled_at\":\"$(date -u -d tomorrow +%FT%T.123456+00:00)\"}" -H "$(bearer "$operator")" "$url/switchover"
is 'no switchover is planned' 404 -X DELETE -H "$(bearer "$operator")" "$url/switchover"
is 'no restart either' 404 -X DELETE -H "$(bearer "$operator")" "$url/restart"
is 'a viewer calls nothing off' 403 -X DELETE -H "$(bearer "$viewer")" "$url/restart"
is 'a witness has nothing to restart' 409 -d '{"restart_pending":null,"timeout":"30s"}' -H "$(bearer "$operator")" "$url/restart"
is 'an unknown condition of a restart' 400 -d '{"colour":"red"}' -H "$(bearer "$operator")" "$url/restart"
is 'a role that there is not' 400 -d '{"role":"standby"}' -H "$(bearer "$operator")" "$url/restart"
is 'a version that is none' 400 -d '{"postgres_version":"latest"}' -H "$(bearer "$operator")" "$url/restart"
config() { is "$1" "$2" -X PATCH -d "$4" -H "$(bearer "$3")" "$url/config"; } # what, status, token, body
is 'the configuration' 200 "$url/config"
verdict 'has no parameter yet' says '. == {"postgresql":{"parameters":{}}}'
config 'an operator sets no parameter' 403 "$operator" '{"postgresql":{"parameters":{"work_mem":"64MB"}}}'
config 'what runs a program is not set over HTTP' 403 "$admin" '{"postgresql":{"parameters":{"archive_command":"true"}}}'
config 'nor what pgmesh sets itself' 400 "$admin" '{"postgresql":{"parameters":{"primary_conninfo":"host=x"}}}'
config 'a parameter that is a list' 400 "$admin" '{"postgresql":{"parameters":{"work_mem":["64MB"]}}}'
config 'one that is named twice' 400 "$admin" '{"postgresql":{"parameters":{"work_mem":"1MB","WORK_MEM":"2MB"}}}'
config 'a setting of Patroni'\''s' 400 "$admin" '{"ttl":30}'
config 'the same beside a parameter' 400 "$admin" '{"ttl":30,"postgresql":{"use_slots":true,"parameters":{"work_mem":"8MB"}}}'
verdict 'is named' says '.error.message | test("ttl.*postgresql.use_slots")'
config 'a parameter' 409 "$admin" '{"postgresql":{"parameters":{"work_mem":"64MB"}}}'
verdict 'that a member may not know' says '.error.message | test("db1 must be reachable")'
config 'a pause, as patronictl asks for it: no primary' 503 "$operator" '{"pause":true}'
config 'its end' 503 "$operator" '{"pause":null}'
is 'a body of 9 kB' 413 -d "{\"reason\":\"$(head -c 9000 /dev/zero | tr '\0' x)\"}" -H "$(bearer "$operator")" "$url/pause"
is 'null is as if it were missing' 503 -d '{"leader":"db1","candidate":null,"scheduled_at":null}' -H "$(bearer "$operator")" "$url/switchover"
is 'a failover with a leader is a switchover' 503 -d '{"leader":"db1","candidate":"db1"}' -H "$(bearer "$admin")" "$url/failover"
is 'a witness has nothing to copy' 409 -d '{"force":true,"from_leader":false}' -H "$(bearer "$operator")" "$url/reinitialize"
is 'no primary: no switchover' 503 -d '{"candidate":"db1"}' -H "$(bearer "$operator")" "$url/switchover"
is 'data loss needs name and term' 400 -d '{"candidate":"db1","allow_data_loss":true}' -H "$(bearer "$admin")" "$url/failover"
is 'an unknown target' 400 -d '{"candidate":"db9"}' -H "$(bearer "$admin")" "$url/failover"
is 'a witness is no target' 400 -d '{"candidate":"wit2"}' -H "$(bearer "$admin")" "$url/failover"
is 'a target that is not heard: told at once' 409 -d '{"candidate":"db1"}' -H "$(bearer "$admin")" "$url/failover"
verdict 'and since when' says '.error.message == "cannot fail over to db1: the target is not reachable" and .error.detail == "wit1 has not been able to reach the target since it started."'
is 'the order reaches the members' 503 -d '{"reason":"test"}' -H "$(bearer "$operator")" "$url/pause"
verdict 'and their answer comes back' says '.error.code == "no_primary" and (.error.message | test("cannot pause"))'
long="Umzug der Server nach Köln, angekündigt am 3. und 10., Ansprechpartnerin ist Frau Müller, Rückfragen bis 14:00 Uhr"
is 'a reason that an order has no room for' 503 -d "{\"reason\":\"$long\"}" -H "$(bearer "$operator")" "$url/pause"
verdict 'is in the log whole' grep -qF "pause; $long" http.log
verdict 'it is logged with name and place' grep -q 'http-order .*otto (operator) from 127\..*: pause' http.log
verdict 'and its end' grep -q 'http-order-done .*otto (operator).*refused' http.log
verdict 'what was refused is logged' grep -q 'http-refused .*permission denied for user "vera" with role viewer' http.log
verdict 'no token is in the log' [ "$(grep -c "$operator\|$viewer\|$admin" http.log)" = 0 ]
verdict 'no secret is in an answer' [ "$(for p in /status /cluster /metrics /events /patroni; do curl -s "$url$p"; done | grep -c "$(cat orders/operator/operator.key)\|$operator")" = 0 ]

# Hostile clients: a few hundred bytes each, by hand.
say_raw() { # bytes from stdin; what came back
    exec 9<>"/dev/tcp/$net.2/8008" || return 1
    cat >&9 2>/dev/null || :
    timeout 5 head -c 300 <&9 2>/dev/null | tr -d '\0' | head -n 1 | tr -d '\r' || :
    exec 9>&-
}
answers_4xx() { # what, bytes by printf
    local line
    line=$(printf "$2" | say_raw 2>/dev/null || :)
    case $line in 'HTTP/1.1 4'* | 'HTTP/1.1 5'* | 'HTTP/1.0 4'* | 'HTTP/1.0 5'* | '') ok "$1" ;; *) not_ok "$1" "$line" ;; esac
}
answers_4xx 'garbage' '\x00\x01\x02\xff\xfe\r\n\r\n'
answers_4xx 'the preface of HTTP/2' 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
answers_4xx 'a negative length' 'POST /pause HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n'
answers_4xx 'a huge length' 'POST /pause HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999999999999999\r\n\r\n'
answers_4xx 'a chunk of a huge size' 'POST /pause HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nFFFFFFFFFFFFFFFFF\r\nx'
answers_4xx 'bad UTF-8' 'GET /\xff\xfe HTTP/1.1\r\nHost: x\r\n\r\n'
old_haproxy() { printf 'OPTIONS /liveness HTTP/1.0\r\n\r\n' | say_raw; }
verdict 'HTTP/1.0 without a host, as HAProxy asks' grep -q ' 200 ' <(old_haproxy)
long_line() { { printf 'GET / HTTP/1.1\r\nX: '; head -c 1000000 /dev/zero | tr '\0' a; printf '\r\n\r\n'; } | say_raw 2>/dev/null || :; }
verdict 'a header of 1 MB' [ -z "$(long_line | grep ' 200 ')" ]
many_headers() { { printf 'GET / HTTP/1.1\r\n'; for i in $(seq 10000); do printf 'X%d: y\r\n' "$i"; done; printf '\r\n'; } | say_raw 2>/dev/null || :; }
verdict '10,000 headers' [ -z "$(many_headers | grep ' 200 ')" ]
head -c 8192 /dev/zero | tr '\0' ' ' >blanks
is 'a body that is full of blanks' 200 -X GET --data-binary @blanks "$url/liveness"
is 'it is still there' 200 "$url/liveness"

# A member that takes 0.3 s to answer has answered: the question may have been put before the request came.
late_answer() {
    local asking
    kill -STOP "$member_pid"
    sleep 0.15 # what was heard before is too old then
    status_of "$url/liveness" >late.txt &
    asking=$!
    sleep 0.3
    kill -CONT "$member_pid"
    wait "$asking"
    [ "$(cat late.txt)" = 200 ]
}
verdict 'a late answer is an answer' await late_answer

# SIGHUP: what cannot work changes nothing; what can is taken over.
half() { pgrep -P "$http_pid"; }
before=$(half)
cp "$conf" good.conf
echo 'http_listn = 1' >>"$conf"
kill -HUP "$http_pid"
verdict 'a broken configuration is complained of' await grep -q 'http-reload' http.log
verdict 'and changes nothing' [ "$(half)" = "$before" ]
is 'it still answers' 200 "$url/liveness"
is 'a token that was stolen counts' 503 -d '{}' -H "$(bearer "$stolen")" "$url/failover/check-health"
sed -i '/^thea:/d' tokens
cp good.conf "$conf"
looks_failed() { curl -s "$url/metrics" | sed -n 's/^failover_health_check_failures_total{.*} //p'; } # of db1, which nobody starts
counted_looks() { [ "$(looks_failed)" -gt "$1" ]; }
verdict 'looks at a database that is down are counted' await counted_looks 6
looks_before=$(looks_failed)
restarted=$SECONDS
kill -HUP "$http_pid"
is_new() { # one child again, and not the one of before
    local now
    now=$(half)
    [[ $now =~ ^[0-9]+$ ]] && [ "$now" != "$before" ] && is_up
}
verdict 'a good one is taken over' await is_new
goes_on() { # more than one look a second cannot have been since: who began anew is not there yet
    local n
    n=$(looks_failed)
    [ "${n:-0}" -ge "$((looks_before - 1))" ] && [ "$n" -gt "$((SECONDS - restarted + 1))" ]
}
verdict 'the counts go on, since the member kept them' await goes_on
is 'taken out of the file it counts no more' 401 -d '{}' -H "$(bearer "$stolen")" "$url/failover/check-health"

# 400 connections that never finish their request, at 256 places; and what the half in front takes of memory.
has_child() { serving=$(pgrep -n -P "$http_pid"); } # the next one may just be starting
await has_child
memory() { awk '/^VmRSS/ { print $2 }' "/proc/$serving/status"; }
before=$(memory)
slow=()
for i in $(seq 400); do
    exec {fd}<>"/dev/tcp/$net.2/8008" && slow+=("$fd") && printf 'GET /primary HTTP/1.1\r\nX-%d: ' "$i" >&"$fd"
done
for i in 1 2 3 4 5; do is "slow clients keep nobody out ($i)" 200 "$url/liveness"; done
is 'a health check is answered meanwhile' 200 "$url/health"
verdict 'the old ones have made room for every new one' \
    [ "$(curl -s "$url/metrics" | awk '/^pgmesh_http_refused.*"(evicted|late)"/ { n += $2 } END { print n }')" -ge $((400 - 256)) ]
for fd in "${slow[@]}"; do exec {fd}>&-; done
after=$(memory)
verdict "memory stays flat ($before kB, $after kB)" [ "$after" -lt $((before + 16384)) ]
# 300 big answers that nobody reads.
hungry=()
for i in $(seq 300); do
    exec {fd}<>"/dev/tcp/$net.2/8008" && hungry+=("$fd") && printf 'GET /openapi.json HTTP/1.1\r\nHost: x\r\n\r\nGET /openapi.json HTTP/1.1\r\nHost: x\r\n\r\n' >&"$fd"
done
is 'those who do not read keep nobody out' 200 "$url/liveness"
for fd in "${hungry[@]}"; do exec {fd}>&-; done
verdict 'they are counted' [ "$(curl -s "$url/metrics" | awk '/reason="evicted"/ { print $2 }')" -gt 0 ]

# The member is the process of before, answers at its own socket, and hears the other one.
unharmed() {
    kill -0 "$member_pid" &&
        [ "$("$pgmesh" status --config orders/wit1/node.conf --output json | jq -r '.members[] | select(.name == "wit2").state')" = up ]
}
verdict 'the member was not harmed' await unharmed

# TLS: the other witness, asked over HTTPS from another address than its own.
if ! command -v openssl >/dev/null; then
    echo "ok cli/$name: TLS # SKIP there is no openssl"
    return
fi
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=$net.3" -addext "subjectAltName=IP:$net.3" -keyout tls.key -out tls.crt 2>/dev/null
chmod 644 tls.key
{ echo "http_listen = $net.3:8443"; echo "http_tls_cert = $PWD/tls.crt"; echo "http_tls_key = $PWD/tls.key"; echo "http_read = token"
    echo "http_tokens = $PWD/tokens"; echo "http_operator_key = $PWD/orders/operator/operator.key"; } >>orders/wit2/node.conf
# Whom an authority of ours certified; the purposes, the days, the authority, the subject.
authority() { # name
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" 2>/dev/null
}
request() { # file, subject
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "$2" -keyout "$1.key" -out "$1.csr" 2>/dev/null
}
certify() { # file, subject, authority, purpose
    request "$1" "$2" &&
        openssl x509 -req -in "$1.csr" -CA "$3.crt" -CAkey "$3.key" -set_serial "0x$(openssl rand -hex 8)" -days 2 \
            -extfile <(echo "extendedKeyUsage=$4") -out "$1.crt" 2>/dev/null
}
# `openssl ca`, for `openssl x509` makes no certificate of the past: 3.5 refuses a negative number of days.
certify_past() { # file, subject, authority
    request "$1" "$2" && : >"$1.index" &&
        openssl ca -batch -notext -create_serial -cert "$3.crt" -keyfile "$3.key" -in "$1.csr" -out "$1.crt" \
            -startdate 20200101000000Z -enddate 20200102000000Z -config <(
                printf '[ca]\ndefault_ca = past\n[past]\ndatabase = %s.index\nserial = %s.serial\nnew_certs_dir = .\n' "$1" "$1"
                printf 'default_md = sha256\npolicy = any\nx509_extensions = person\n'
                printf '[any]\ncommonName = supplied\n[person]\nextendedKeyUsage = clientAuth\n') 2>/dev/null
}
authority people && authority strangers
certify carl /CN=carl people clientAuth
certify viola /CN=viola people clientAuth
certify nobody /CN=nobody people clientAuth
certify forged /CN=carl strangers clientAuth
certify server /CN=carl people serverAuth
certify_past expired /CN=carl people
certify double /CN=carl/CN=viola people clientAuth
printf 'carl:operator:cert\nviola:viewer:cert\n' >>tokens
sed '/^http_tls/d' orders/wit2/node.conf >orders/wit2/plain.conf
echo "http_client_ca = $PWD/people.crt" >>orders/wit2/plain.conf
complains 'client certificates without TLS' 'requires TLS' 78 --config orders/wit2/plain.conf --check
sed "s,^http_tls_cert.*,&\nhttp_client_ca = $PWD/tls.key," orders/wit2/node.conf >orders/wit2/noca.conf
chmod 600 tls.key
complains 'authorities that are none' 'does not contain a CA certificate' 78 --config orders/wit2/noca.conf --check
chmod 644 tls.key
echo "http_client_ca = $PWD/people.crt" >>orders/wit2/node.conf
complains 'a TLS key that others can read' 'tls.key' 78 --config orders/wit2/node.conf --check
chmod 600 tls.key
openssl ecparam -genkey -name prime256v1 -noout -out other.key 2>/dev/null
chmod 600 other.key
sed "s,^http_tls_key.*,http_tls_key = $PWD/other.key," orders/wit2/node.conf >orders/wit2/pair.conf
complains 'a certificate with the key of another one' 'could not set up TLS' 78 --config orders/wit2/pair.conf --check
# The tests that run beside this one share its network, so no other may use this address.
sed 's,^http_listen.*,http_listen = 203.0.113.19:8443,' orders/wit2/node.conf >orders/wit2/away.conf
complains 'an address of another host' '203.0.113.19 is not an address of this host' 78 --config orders/wit2/away.conf --check
start early "$http" --config orders/wit2/away.conf
verdict 'at a start, it is only reported' await grep -q 'http-address.*203.0.113.19 is not an address' early.log
ip address add 203.0.113.19/32 dev lo
is 'and is served when the host gets it' 200 -k --noproxy '*' https://203.0.113.19:8443/liveness
ip address delete 203.0.113.19/32 dev lo
start https "$http" --config orders/wit2/node.conf
over_tls() { [ "$(status_of --cacert tls.crt "https://$net.3:8443/health")" = 200 ]; }
verdict 'HTTPS' await over_tls
is 'health is open' 200 --cacert tls.crt "https://$net.3:8443/liveness"
is 'reading wants a token' 401 --cacert tls.crt "https://$net.3:8443/status"
is 'any token' 200 --cacert tls.crt -H "$(bearer "$viewer")" "https://$net.3:8443/status"
expiry=$(curl -s --cacert tls.crt -H "$(bearer "$viewer")" "https://$net.3:8443/metrics" | awk '/^pgmesh_http_certificate_end_seconds/ { printf "%.0f", $NF }')
verdict "a metric has the certificate's expiry" [ "$expiry" = "$(date -d "$(openssl x509 -noout -enddate -in tls.crt | cut -d= -f2)" +%s)" ]
is 'an order over TLS reaches the members' 503 --cacert tls.crt -d '{}' -H "$(bearer "$operator")" "https://$net.3:8443/pause"
is 'without TLS nobody is served' 000 "http://$net.3:8443/health"
is 'old TLS is refused' 000 --cacert tls.crt --tls-max 1.1 "https://$net.3:8443/health"
is 'another certificate is noticed' 000 "https://$net.3:8443/health"
url=https://$net.3:8443
slow=()
for i in $(seq 300); do exec {fd}<>"/dev/tcp/$net.3/8443" && slow+=("$fd") && printf '\x16\x03\x01' >&"$fd"; done
is 'handshakes that never end keep nobody out' 200 --cacert tls.crt "$url/health"
for fd in "${slow[@]}"; do exec {fd}>&-; done
is 'and it is still there' 200 --cacert tls.crt "$url/health"

# Client certificates: who is certified, and listed, needs no token.
by() { # what, status, whose certificate, curl's arguments...
    is "$1" "$2" --cacert tls.crt --cert "$3.crt" --key "$3.key" "${@:4}"
}
by 'a certificate of one who is listed' 200 viola "$url/status"
by 'and orders as its role may: not' 403 viola -d '{}' "$url/pause"
by 'an order by certificate reaches the members' 503 carl -d '{"reason":"test"}' "$url/pause"
by 'an operator is not an admin' 403 carl -d '{}' "$url/failover/trigger"
by 'a certificate of one who is not listed' 401 nobody -d '{}' "$url/pause"
verdict 'and it is said why' says '.error.message | test("not listed in http_tokens")'
by "another authority's certificate" 401 forged -d '{}' "$url/pause"
by 'health is open to it all the same' 200 forged "$url/liveness"
by 'a certificate of a server' 401 server -d '{}' "$url/pause"
by 'one that has expired' 401 expired -d '{}' "$url/pause"
verdict 'and it is said so' says '.error.message | test("expired")'
by 'one with two names' 401 double -d '{}' "$url/pause"
by 'a token says more than a certificate' 403 carl -H "$(bearer "$viewer")" -d '{}' "$url/pause"
by 'a wrong token is not made good by one' 401 carl -H "$(bearer nonsense-that-is-long-enough)" -d '{}' "$url/pause"
by 'an order that a page made a browser give' 403 carl -H 'Origin: https://elsewhere.example' -d '{}' "$url/pause"
logged() { jq -es --arg a "$1" --arg m "$2" 'any(."event.action" == $a and (.message | test($m)) and ."@timestamp")' https.log >/dev/null; }
verdict 'the order is logged with name, role and time' logged http-order '^carl [(]operator, by certificate[)] from 127[.].*: pause'
verdict 'and what was refused' logged http-refused '^POST /pause from 127[.].*: the certificate is not signed by a CA in http_client_ca'

# A name may pass to a new member while the service runs, so the member says whom it stands for.
expect 'a member is added meanwhile' 0 '' member add "wit3,witness,fra,$net.4:7400" --out wit3 --root-key orders/root.key \
    --config orders/operator/pgmesh.conf --control orders/wit2/state/control.sock
knows_wit3() {
    [ "$(status_of --cacert tls.crt -d '{"candidate":"wit3"}' -H "$(bearer "$admin")" "$url/failover")" = 400 ] &&
        says '.error.message | test("is not a database server")'
}
verdict 'and is looked up as it is now' await knows_wit3
