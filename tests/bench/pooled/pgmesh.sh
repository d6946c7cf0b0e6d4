# shellcheck shell=bash disable=SC2154 # The variables belong to series.sh.
# pgmesh for series.sh: two servers, a witness, and an application host whose PgBouncer has a local port or a file of routes.
. "$LIVE_ROOT/tests/live/lib/commit_library.sh"

find_primary() { primary; }
is_in_order() { settled 1; }
switch_over() { pgmesh_as wit1 switchover --to "$2"; } # from, to

start_servers() {
    use_commit_library
    member db1 database fra "$(print_tls_options)"
    member db2 database ams "$(print_tls_options)"
    member wit1 witness lux
    member app host lux
    live_network

    MEMBERS=(db1 db2 wit1)
    # shellcheck disable=SC2119 # All settings have their defaults.
    live_init
    start_all
    start_relay wit1
    begin_with_db1 1
    must 'the commit library is loaded' has_commit_library db1
}

start_path() {
    must 'the relay hands out a token' await 30 fetch_join_token lux
    if [ "$setup" = port ]; then
        join_host app --local-port 5432
        must 'PgBouncer is set up' logged setup.txt run_pooler_command "$work/hosts/app/host.conf" --ca "$work/server.crt" --users - <<<$'app:app\nshop:shop'
    else
        POOLER_ROUTES=1
        pooler_prepare
        echo '"shop" "shop"' >>"$work/pooler/userlist.txt"
        join_host app --set 'route_pgbouncer=host=127.0.0.1 port=6432 user=pgmesh_route dbname=pgbouncer' \
            --set "route_pgbouncer_file=$work/pooler/pgmesh.ini" --set 'route_pgbouncer_databases=*, app'
        install -m 600 <(echo '*:*:pgbouncer:pgmesh_route:route') "$work/hosts/app/pg.pass"
    fi
    start_host app
}
