# shellcheck shell=bash disable=SC2154 # name, net and http are set by run.sh
# HAProxy's own checks of pgmesh-http, as configurations that were written for Patroni have them. The version is that which is installed.
if ! command -v haproxy >/dev/null; then
    echo "ok cli/$name # SKIP there is no haproxy (packaging/install-deps.sh test)"
    return
fi
cluster_made orders
echo "http_listen = $net.2:8008" >>orders/wit1/node.conf
witnesses_started
start http "$http" --config orders/wit1/node.conf
says_up() { curl -sf "http://$net.2:8008/health"; }
verdict 'pgmesh-http answers' await says_up

# What, the state wanted, lines of the backend: "|" between them.
rows=(
    'OPTIONS, as Patroni documents it~UP~option httpchk OPTIONS /liveness'
    'GET, version 1.0~UP~option httpchk GET /health'
    'GET, version 1.1 and no Host~UP~option httpchk GET /liveness HTTP/1.1'
    'http-check send, version 1.1 and no Host~UP~option httpchk|http-check send meth GET uri /liveness ver HTTP/1.1'
    'http-check send with a Host~UP~option httpchk|http-check send meth GET uri /liveness ver HTTP/1.1 hdr Host db1'
    'HEAD~UP~option httpchk HEAD /health'
    'a slash at the end~UP~option httpchk GET /health/'
    'a whole address~UP~option httpchk GET http://db1:8008/health HTTP/1.1'
    'a tag~UP~option httpchk GET /health?tag_site=lux'
    'another tag~DOWN~option httpchk GET /health?tag_zone=eu'
    'a witness is no primary~DOWN~option httpchk OPTIONS /primary'
    'nor does it confirm commits~DOWN~option httpchk OPTIONS /read-only-sync'
)
{
    printf 'defaults\n mode tcp\n timeout connect 1s\n timeout client 5s\n timeout server 5s\n timeout check 2s\n'
    printf 'frontend stats\n mode http\n bind %s:9000\n stats enable\n stats uri /\n' "$net.3"
    for i in "${!rows[@]}"; do
        IFS='~' read -r _ _ lines <<<"${rows[i]}"
        printf 'backend b%d\n %s\n http-check expect status 200\n server s %s:5432 check port 8008 inter 200ms fall 1 rise 1\n' "$i" "${lines//|/$'\n '}" "$net.2"
    done
} >haproxy.cfg
start haproxy haproxy -db -f haproxy.cfg
# Backend, state: after a check, not by the state that each server begins with.
stands() { curl -sf "http://$net.3:9000/;csv" | awk -F, -v b="$1" -v s="$2" '$1 == b && $2 == "s" && $18 == s && $37 ~ /^L7/ { found = 1 } END { exit !found }'; }
for i in "${!rows[@]}"; do
    IFS='~' read -r what state _ <<<"${rows[i]}"
    if await stands "b$i" "$state"; then ok "$what: $state"; else not_ok "$what" "not $state: $(curl -s "http://$net.3:9000/;csv" | grep "^b$i,s," | cut -d, -f18,37-39,57)"; fi
done

# The shipped file, with this machine's addresses. No primary serves here.  Its frontends take a client and close at once; the
# time for which clients wait is set to ten minutes, so whoever did wait would be seen to.
sed -e "s,127\.0\.0\.1:,$net.3:,; s,10\.0\.[12]\.[12]:,$net.2:,; s,timeout queue 5s,timeout queue 10m," \
    "$here/../../packaging/haproxy/haproxy.cfg" >shipped.cfg
printf 'frontend stats\n mode http\n bind %s:9001\n stats enable\n stats uri /\n' "$net.3" >>shipped.cfg
verdict 'the shipped file is taken without a warning' haproxy -q -c -dW -f shipped.cfg
start shipped haproxy -db -f shipped.cfg
all_down() { [ "$(curl -sf "http://$net.3:$1/;csv" | awk -F, '$2 ~ /^db/ && $18 == "DOWN" && $37 == "L7STS"' | wc -l)" = 6 ]; } # port
verdict 'with it no server is up: there is no primary and no replica' await all_down 9001
is_closed() { # port: the other end closes without a word; a status above 128 is the time limit
    local line status client
    exec {client}<>"/dev/tcp/$net.3/$1" || return 1
    read -r -t 60 -u "$client" line
    status=$?
    exec {client}>&-
    [ "$status" = 1 ] && [ -z "$line" ]
}
verdict 'a client that wants to write is turned away, not kept waiting' is_closed 5000
verdict 'one that wants to read as well' is_closed 5001

# With a certificate, pgmesh-http answers only HTTPS. The shipped file has a line for that.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=db -keyout tls.key -out tls.crt 2>/dev/null
printf 'http_listen = %s:8008\nhttp_tls_cert = %s\nhttp_tls_key = %s\n' "$net.3" "$PWD/tls.crt" "$PWD/tls.key" >>orders/wit2/node.conf
start https "$http" --config orders/wit2/node.conf
sed -e "s,$net\.2:,$net.3:,; s,:500\([01]\)$,:600\1,; s,:9001,:9002,; s,# \(default-server check-ssl\),\1," shipped.cfg >tls.cfg
verdict 'the shipped file is taken with its line for HTTPS' haproxy -q -c -dW -f tls.cfg
start tls haproxy -db -f tls.cfg
verdict 'every check then gets an answer' await all_down 9002
