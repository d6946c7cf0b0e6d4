# shellcheck shell=bash disable=SC2154 # $prefix, $cgroup: lib.sh
# pooler.sh: PgBouncer on the application's host, by the shipped sample configuration. To be sourced after lib.sh.
# It runs on host `app`, or on the one that POOLER_AT names, with its files in $work/pooler or $work/pooler-HOST.
# It stands in front of the local port, as in the guide. With POOLER_ROUTES=1, it gets a file of routes instead.
has_routes() { [ "${POOLER_ROUTES:-0}" = 1 ]; }
pooler_folder() { echo "$work/pooler${POOLER_AT:+-$POOLER_AT}"; }

POOLER_OPTIONS() { # the observer's options
    printf '%s' "route_pgbouncer='host=127.0.0.1 port=6432 user=pgmesh_route dbname=pgbouncer',"
    if has_routes; then
        printf '%s' "route_pgbouncer_file=$(pooler_folder)/pgmesh.ini,route_pgbouncer_databases=app"
    else
        printf '%s' local_port=5432
    fi
}
# The SCRAM secret of the password "route". Given the password itself, PgBouncer would derive the secret at every login,
# and serve nobody meanwhile.
# shellcheck disable=SC2016
ROUTE_SECRET='SCRAM-SHA-256$4096:cGdtZXNoLXRlc3Qtc2FsdA==$0LoQBGuddDotUC/Law/1jERNl1M5szOwT/GBSZf1EDg=:Kb08bhBMykXSZ+W8PJqr11faCkGhKutZ+i8ii0TmyP0='
# Before live_cluster.
pooler_prepare() {
    local folder sample=local-port.ini
    folder=$(pooler_folder)
    ! has_routes || sample=pgbouncer.ini
    mkdir -p "$folder"
    sed -e "s,/etc/pgmesh/app1/state/pgbouncer.ini,$folder/pgmesh.ini,; s,/etc/pgbouncer,$folder,; s,/var/log/postgresql,$work/log,; s,/var/run/postgresql,$folder," \
        "$LIVE_ROOT/packaging/pgbouncer/$sample" >"$folder/pgbouncer.ini"
    printf '"pgmesh_route" "%s"\n"app" "app"\n' "$ROUTE_SECRET" >"$folder/userlist.txt"
    touch "$work/log/pgbouncer.log"
    chown -R postgres: "$folder" "$work/log/pgbouncer.log"
}
# Once the cluster's folders exist: the console's password.
pooler_password() {
    echo '*:*:pgbouncer:pgmesh_route:route' >>"$work/mesh/app/pg.pass"
    has_routes || echo "route_pgbouncer_file = ''" >>"$work/mesh/app/node.conf"
}
pooler_start() {
    local folder at=${POOLER_AT:-app}
    folder=$(pooler_folder)
    ! has_routes || await 20 test -s "$folder/pgmesh.ini" || return 1
    (
        [ -z "$cgroup" ] || { mkdir -p "$cgroup/pooler-$at" && echo 0 >"$cgroup/pooler-$at/cgroup.procs"; }
        exec setsid nsenter --net="/run/netns/$prefix-${POOLER_AT:-app}" -- setpriv --reuid=postgres --regid=postgres --init-groups \
            pgbouncer -q "$folder/pgbouncer.ini"
    ) </dev/null >"$work/log/pgbouncer-$at.txt" 2>&1 &
    WRITER_PIDS+=($!)
    disown
    await 10 pooled app 'SELECT 1'
}
pooled() { # database, statement
    PGPASSWORD=app in_net "${POOLER_AT:-app}" psql -XAtq "host=127.0.0.1 port=6432 user=app dbname='$1' connect_timeout=3" -c "$2" 2>/dev/null
}
console() { PGPASSWORD=route in_net "${POOLER_AT:-app}" psql -XAtq "host=127.0.0.1 port=6432 user=pgmesh_route dbname=pgbouncer" -c "$1"; }
paused() { # is the pooled database?
    console 'SHOW DATABASES' | awk -F '|' '$1 == "app" { found = $0 } END { n = split(found, f, "|"); exit !(f[n - 1] == 1) }'
}
# A writer through the pooler, which puts down who answered behind it; `outage` is what the first writer sees. It is patient:
# what hangs is for the observer to end.
pooled_writer() { # [options]
    local log=$work/log/pooled${POOLER_AT:+-$POOLER_AT}.acks name behind=()
    for name in "${MEMBERS[@]}"; do [ "${ROLE[$name]}" != database ] || behind+=(--behind "$name=${ADDRESS[$name]}"); done
    (
        [ -z "$cgroup" ] || { mkdir -p "$cgroup/writers" && echo 0 >"$cgroup/writers/cgroup.procs"; }
        PGPASSWORD=app exec setsid nsenter --net="/run/netns/$prefix-${POOLER_AT:-app}" -- "$LIVE_BIN/live/writer" --log "$log" "${behind[@]}" --answer-ms 20000 "$@" pool=127.0.0.1:6432
    ) </dev/null >"$work/log/pooled${POOLER_AT:+-$POOLER_AT}.txt" 2>&1 &
    WRITER_PIDS+=($!)
    WRITER_LOGS+=("$log")
    disown
    await 20 acks_in "$log"
}
pooled_writes_flow() { acks_after "$work/log/pooled${POOLER_AT:+-$POOLER_AT}.acks" "$(($(clock) - 500000))"; }

# Writes the files of an application host's PgBouncer with the shipped command, instead of pooler_prepare.
run_pooler_command() { # host.conf, options...
    PATH=$LIVE_BIN:$PATH in_net "${POOLER_AT:-app}" "$LIVE_ROOT/packaging/pgmesh-pgbouncer" --out "$(pooler_folder)" --config "$@"
}
# Makes the PgBouncer of another Debian release run on this one, for any user, as DIRECTORY/pgbouncer.
borrow_pgbouncer() { # root, directory
    local file loader
    mkdir -p "$2/lib"
    for file in /usr/sbin/pgbouncer $(chroot "$1" ldd /usr/sbin/pgbouncer | grep -o '/[^ ]*'); do
        chroot "$1" cat "$file" | install /dev/stdin "$2/lib/${file##*/}" || return 1
    done
    loader=$(echo "$2"/lib/ld-*)
    printf '#!/bin/sh\nexec "%s" --library-path "%s" "%s" "$@"\n' "$loader" "$2/lib" "$2/lib/pgbouncer" | install /dev/stdin "$2/pgbouncer"
}
# All servers share this certificate, which is its own authority.
make_localhost_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
        -keyout "$work/server.key" -out "$work/server.crt" 2>/dev/null
    chown postgres "$work/server.key"
}
SHOP_RULE='hostssl all shop 10.77.0.0/16 scram-sha-256'
print_tls_options() { echo "pg.ssl=on,pg.ssl_cert_file=$work/server.crt,pg.ssl_key_file=$work/server.key,pg_hba='$SHOP_RULE'"; } # of a server
