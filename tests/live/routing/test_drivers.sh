#!/usr/bin/env bash
# The drivers of Debian 12 and 13, through the local port and through the PgBouncer of both, do what the table of drivers says.
# With UPDATE_DRIVERS=1, the results replace that table; run "make docs" afterward.
# DEEP
# LIMIT: 1500
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
. "$(dirname "$0")/../pooler.sh"
live_begin drivers

RELEASES=(bookworm trixie)
TABLE=$LIVE_ROOT/packaging/pgbouncer/drivers.tsv
ROOTS=$(realpath -m "$LIVE_BIN/../roots/drivers-")
PACKAGES=pgbouncer,python3-psycopg,python3-psycopg2,python3-asyncpg,python3-pg8000,python3-pyodbc,odbc-postgresql,php-cli,php-pgsql
PACKAGES+=,ruby,ruby-pg,libdbd-pg-perl,default-jdk-headless,libpostgresql-jdbc-java,nodejs,node-pg
PACKAGES+=,golang-go,golang-github-lib-pq-dev,golang-github-jackc-pgx-v4-dev
declare -A POSTGRES_JS=([bookworm]=3.4.12 [trixie]=4.4.0)

# Java's package cannot be installed without the directory for its manual pages.
install_drivers() { # release
    local root=$ROOTS$1
    with_network bash -c '. "$0" && make_root "$@"' "$LIVE_ROOT/packaging/root.sh" "$root" "$1" --include="$PACKAGES" \
        --essential-hook='mkdir -p "$1/usr/share/man/man1"' || { tail "$root.log"; return 1; }
    echo '127.0.0.1 localhost' >"$root/etc/hosts"
    grep -qsF "\"${POSTGRES_JS[$1]}\"" "$root/opt/node_modules/postgres/package.json" ||
        with_network npm install --silent --no-save --ignore-scripts --prefix "$root/opt" "postgres@${POSTGRES_JS[$1]}"
}
build_clients() { # release
    cp -R "$LIVE_ROOT/tests/drivers/matrix" "$ROOTS$1/opt/" &&
        unshare --root="$ROOTS$1" --wd=/opt/matrix --mount-proc env -i PATH=/usr/bin HOME=/root GO111MODULE=off CGO_ENABLED=0 \
            GOPATH=/usr/share/gocode sh -c 'javac Client.java && go build -o client client.go'
}

must 'the installers are there' with_network "$LIVE_ROOT/packaging/install-deps.sh" drivers
for release in "${RELEASES[@]}"; do
    must "$release: the drivers are installed" install_drivers "$release"
    must "$release: their clients are built" build_clients "$release"
done

# Each trial logs in with SCRAM, as a role of its own.
server_options="pg.max_connections=300,pg_hba='host all +app 10.77.0.0/16 scram-sha-256'"
member db1 database fra "$server_options"
member db2 database ams "$server_options"
member wit1 witness lux
for release in "${RELEASES[@]}"; do member "$release" host lux; done
live_network
MEMBERS=(db1 db2 wit1)
live_init --set lease=3s
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1
make_driver_table db1
sql db1 "$(printf "CREATE ROLE r%d LOGIN PASSWORD 'app' IN ROLE app;" {1..150})"
must 'the relay hands out a token' await 30 fetch_join_token lux

serve_applications() { # release
    local PATH=$work/$1-bin:$PATH POOLER_AT=$1
    borrow_pgbouncer "$ROOTS$1" "$work/$1-bin" && join_host "$1" --local-port 5432 &&
        logged "setup-$1.txt" run_pooler_command "$work/hosts/$1/host.conf" --users - <<<"$(printf '%s:app\n' app r{1..150})" || return 1
    start_host "$1"
    await 30 eval '[ "$(port_field "$POOLER_AT" listening)" = true ]' && logged "pooler-$1.txt" pooler_start
}
for release in "${RELEASES[@]}"; do must "$release: PgBouncer serves" serve_applications "$release"; done

run_matrix() {
    printf '# Written by tests/live/routing/test_drivers.sh. A result is works, fails, or loses (a commit, without an error).\n'
    printf 'Driver\tVersions\tLocal port'
    for release in "${RELEASES[@]}"; do
        printf '\t%s\tRemedy' "$("$work/$release-bin/pgbouncer" --version | sed -n '1s/\.[0-9]*$//p')"
    done
    echo
    /usr/bin/python3 "$LIVE_ROOT/tests/drivers/matrix/matrix.py" "$work" "$prefix" "$ROOTS" ip -n "$prefix-net" link set h-db1 down
} >"$work/log/drivers.tsv"

must 'all drivers have run' run_matrix
must 'the primary has changed meanwhile' primary_is db2
[ "${UPDATE_DRIVERS:-0}" != 1 ] || cp "$work/log/drivers.tsv" "$TABLE"
expect 'the table of drivers has these results' diff "$TABLE" "$work/log/drivers.tsv"
expect 'every driver works through the local port' awk -F '\t' 'NR > 2 && $3 != "works" { exit 1 }' "$work/log/drivers.tsv"
exit "$failed"
