# shellcheck shell=sh
# The work that a major upgrade does on a temporary server of the new version.  pg_upgrade_program.c embeds this file, and
# runs it with the name of a task as $0.  The server runs in its own session, so each task must stop it in an EXIT trap.
bin=$1 work=$2 options=$3 fresh=$4 socket=$6 port=$7 carried=$8 limits=$9 slots=${10}
export PGUSER="$5" PGHOST="$work" PGPORT=50432
exec 3>&1 >"$work/$0.log" 2>&1

psql() { "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 "$@"; }
stop() { "$bin/pg_ctl" -s -t 3600 -D "$data" -m "$1" stop; }

# The server's options are quoted for two shells, as for pg_upgrade, so this removes one level.
start() {
    eval "options=\"$options\""
    "$bin/pg_ctl" -s -t 3600 -D "$data" -l "$work/$0-server.log" start 3>&- \
        -o "-b $options -k $work -c listen_addresses= -c fsync=off" ||
        { cat "$work/$0-server.log"; exit 1; }
}

dump() { # program, options
    program=$1 && shift
    "$bin/$program" -w -h "$socket" -p "$port" --binary-upgrade --quote-all-identifiers --no-sync \
        --no-tablespaces --lock-wait-timeout=10s -f "$data/dump" "$@" || exit 10
}

# Dumps and restores the schema with the same commands as pg_upgrade, but without tablespaces.  template1 is restored
# first, over a connection to another database.  The exit status is 10 if a dump fails, and 11 if a restore does.
rehearse() {
    data=$fresh/pgmesh.rehearsal
    trap 'stop immediate 2>/dev/null; rm -rf "$data"' EXIT
    cd "$fresh" && set -- * && mkdir "$data" && cp -RL -- "$@" "$data" && start || exit 1

    dump pg_dumpall --globals-only --no-role-passwords -l template1
    psql -d template1 -f "$data/dump" -o /dev/null || exit 11

    psql -h "$socket" -p "$port" -d template1 -o "$data/databases" \
        -c "SELECT datname FROM pg_catalog.pg_database WHERE datallowconn ORDER BY datname <> 'template1'" ||
        exit 10
    while IFS= read -r name; do
        printf 'database "%s"\n' "$name" >&3
        export PGDATABASE="$name"
        dump pg_dump --schema-only --format=custom
        case $name in
            template1) set -- --clean -d postgres ;;
            postgres) set -- --clean -d template1 ;;
            *) set -- -d template1 ;;
        esac
        "$bin/pg_restore" -w -v --create --exit-on-error --no-tablespaces "$@" "$data/dump" >/dev/null || exit 11
    done <"$data/databases"
}

renew_slots() {
    data=$fresh
    export PGOPTIONS='-c search_path=pg_catalog -c role=none -c statement_timeout=0 -c event_triggers=off'
    trap 'stop immediate 2>/dev/null' EXIT
    start

    psql -d template1 -o "$work/databases" -c 'SELECT DISTINCT database FROM pg_replication_slots' || exit
    while IFS= read -r name; do
        export PGDATABASE="$name"
        psql <<'END' || exit
SELECT format('SELECT pg_drop_replication_slot(%L)', slot_name),
       format('SELECT pg_create_logical_replication_slot(%L, %L, false, %L, %L)',
              slot_name, plugin, two_phase, failover)
FROM pg_replication_slots WHERE database = current_database() \gexec
END
    done <"$work/databases"
    stop fast
}

# Creates the standbys' slots.  The query lists the relations whose files pg_upgrade transfers, as pg_upgrade's
# get_rel_infos() does, but need not exclude invalid indexes, because the new cluster has none.  PGOPTIONS keeps the
# settings of a database or role from affecting the query.
prepare_standbys() {
    data=$fresh options="$options $limits"
    export PGOPTIONS='-c search_path=pg_catalog -c role=none -c statement_timeout=0'
    [ "$(cat "$data/PG_VERSION")" -lt 17 ] || PGOPTIONS="$PGOPTIONS -c event_triggers=off"
    trap 'stop fast 2>/dev/null' EXIT
    start

    psql -d template1 -o "$work/databases" -c 'SELECT datname FROM pg_database WHERE datallowconn' || exit
    while IFS= read -r name; do
        export PGDATABASE="$name"
        psql <<'END' || exit
WITH heaps AS (SELECT c.oid, reltoastrelid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind IN ('r', 'm') AND (c.oid = 'pg_largeobject'::regclass OR c.oid >= 16384 AND
        nspname !~ '^pg_(toast_)?temp_' AND
        nspname NOT IN ('pg_catalog', 'information_schema', 'binary_upgrade', 'pg_toast'))),
tables AS (SELECT oid FROM heaps UNION ALL SELECT reltoastrelid FROM heaps WHERE reltoastrelid <> 0)
SELECT pg_relation_filepath(oid) FROM tables UNION ALL
SELECT pg_relation_filepath(indexrelid) FROM pg_index JOIN tables ON indrelid = oid;
END
    done <"$work/databases" >"$work/$carried"

    for slot in $slots; do
        psql -d template1 -c "SELECT FROM pg_create_physical_replication_slot('$slot', true)" || exit
    done
    stop fast
}

trap 'exit 1' HUP INT PIPE TERM
case $0 in
    rehearsal) rehearse ;;
    slots) renew_slots ;;
    standbys) prepare_standbys ;;
    *) exit 2 ;;
esac
