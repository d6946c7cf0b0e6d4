# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh and world.sh.
# production.sh: what a cluster in production has beyond world.sh. It has a restore_command, its log inside the data directory,
# 90 parameters, preloaded libraries, a tablespace, a real schema, and a pool of clients that use it and retry.

# ---- before the hosts start --------------------------------------------------------------------------------------------

# The hosts share one file system, so each sees a directory of its own disk at the tablespace's location.
give_tablespace_disk() { # name
    install -d -o postgres "$work/space" "$work/$1"/space{,/fast}
    cat >"$work/bin/enter-$1" <<END
#!/bin/sh
exec unshare --mount sh -c 'mount --bind $work/$1/space $work/space && exec "\$@"' sh "\$@"
END
    chmod 755 "$work/bin/enter-$1"
    HOST_ENTER["$1"]=$work/bin/enter-$1
}
configure_production() {
    local name
    for name in $(databases); do
        give_tablespace_disk "$name"
        configure_production_host "$name"
    done
}
configure_production_host() { # name
    local file=$work/mesh/$1/node.conf
    sed -i '/^pg\.\(logging_collector\|log_filename\|restore_command\|shared_preload_libraries\) *=/d' "$file"
    printf '%s\n' 'pg.logging_collector = on' "pg.log_filename = $1.log" "pg.restore_command = $restore_command" \
        'pg.shared_preload_libraries = pg_stat_statements,auto_explain' >>"$file"
}

# ---- the running cluster -----------------------------------------------------------------------------------------------

# The parameters keep their values, but leave out those that steps set, and those that the next major version has dropped.
list_parameters() {
    sql "$P" "SELECT name || '=' || current_setting(name) FROM pg_settings WHERE context IN ('user', 'sighup', 'superuser')
        AND category ~ '^(Query Tuning|Autovacuum|Vacuuming|Resource Usage|Statistics)' AND vartype <> 'string' AND source = 'default'
        AND name !~ '^(work_mem|force_parallel_mode)$' ORDER BY length(name), name LIMIT $1"
}
# Version 0.3, which --programs may name, has room for only 40 beside the rules and schedules that steps add.
tune_cluster() {
    local parameters count=90
    [ "$(field "$P" 'all(.members[]; .supports_parameter_list)')" = true ] || count=40
    mapfile -t parameters < <(list_parameters "$count")
    [ "${#parameters[@]}" = "$count" ] && logged parameters.txt pgmesh_as "$P" set "${parameters[@]}"
}

create_schema() {
    sql "$P" "CREATE TABLESPACE fast OWNER app LOCATION '$work/space/fast'"
    sql "$P" "SET ROLE app;
        CREATE TABLE orders (id bigserial, region int, placed timestamptz DEFAULT now(), tags int[], invoice text, PRIMARY KEY (region, id))
            PARTITION BY LIST (region);
        CREATE TABLE orders_0 PARTITION OF orders FOR VALUES IN (0);
        CREATE TABLE orders_1 PARTITION OF orders FOR VALUES IN (1) TABLESPACE fast;
        CREATE INDEX ON orders USING gin (tags);
        CREATE INDEX ON orders (placed) TABLESPACE fast;
        CREATE TABLE stock (item int PRIMARY KEY, amount int) TABLESPACE fast;
        INSERT INTO stock SELECT generate_series(1, 2000), 0;
        CREATE TABLE logins (who name, at timestamptz)" app
    # Standbys and read-only sessions fire the trigger too.
    [ "$major" -lt 17 ] || sql "$P" "CREATE FUNCTION note_login() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS \$\$ BEGIN
            IF current_setting('transaction_read_only') = 'off' AND current_setting('application_name') ~ '^(pgbench|pg_dump|pg_restore|)$'
            THEN INSERT INTO public.logins VALUES (session_user, now()); END IF; END \$\$;
        CREATE EVENT TRIGGER note_login ON login EXECUTE FUNCTION note_login()" app
}
# An invoice does not compress, so one in ten is stored out of line.
start_pool() {
    cat >"$work/orders.sql" <<'END'
\set item random(1, 2000)
BEGIN;
INSERT INTO orders (region, tags, invoice) SELECT :item % 2, ARRAY[:item, :item % 7], string_agg(md5(random()::text), '')
    FROM generate_series(1, CASE WHEN :item % 10 = 0 THEN 200 ELSE 1 END);
UPDATE stock SET amount = amount + 1 WHERE item = :item;
DELETE FROM orders WHERE tags @> ARRAY[(:item + 1)::int];
COMMIT;
END
    run_in_background web pool.txt bash -c 'while :; do timeout 60 "$1" -n -c 3 -R 15 -T 50 -f "$2" "$3"; sleep 0.5; done' \
        pool "$PG_BIN/pgbench" "$work/orders.sql" "$(port_conninfo)"
    await 30 is_true "$P" 'SELECT count(*) > 0 FROM orders' app
}
start_production() {
    must 'the cluster is tuned' tune_cluster
    must 'the application creates its schema' create_schema
    must 'a pool of clients uses it' start_pool
}

# The running server still uses its tablespace, so the runbook asks for a command that restores it into a new directory.
name_restore_command() { # label of the backup
    local to=$work/space/restored$line_number
    if [ "$backrest" = 1 ]; then
        echo "pgbackrest --stanza=orders --pg1-path=%d --set=$1 --tablespace-map-all=$to restore"
    elif [ "$archive" = barman ]; then
        name_barman_command "$1" --tablespace "fast:$to"
    else
        echo "cp -a $work/repository/backup/orders/$1/. %d && for l in %d/pg_tblspc/*; do cp -aL \$l $to && ln -sfn $to \$l; done"
    fi
}
