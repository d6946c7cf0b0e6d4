#include "node/pg/upgrade/pg_upgrade_server.h"

#include <string.h>

#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_logs.h"
#include "node/pg/upgrade/pg_upgrade_program.h"

enum { EXIT_DUMP = 10, EXIT_RESTORE = 11 };

/* Shell functions for the scripts below.  The server's options are quoted for two shells, as for pg_upgrade, so
 * start() removes one level.  The server runs in its own session, so each script must stop it in an EXIT trap. */
#define SERVER_FUNCTIONS \
    "bin=$1 work=$2 options=$3 fresh=$4\n" \
    "export PGUSER=\"$5\" PGHOST=\"$work\" PGPORT=50432\n" \
    "exec 3>&1 >\"$work/$0.log\" 2>&1\n" \
    "psql() { \"$bin/psql\" -XAtqw -v ON_ERROR_STOP=1 \"$@\"; }\n" \
    "stop() { \"$bin/pg_ctl\" -s -t 3600 -D \"$data\" -m \"$1\" stop; }\n" \
    "start() {\n" \
    "    eval \"options=\\\"$options\\\"\"\n" \
    "    \"$bin/pg_ctl\" -s -t 3600 -D \"$data\" -l \"$work/$0-server.log\" start 3>&- \\\n" \
    "        -o \"-b $options -k $work -c listen_addresses= -c fsync=off\" ||\n" \
    "        { cat \"$work/$0-server.log\"; exit 1; }\n" \
    "}\n" \
    "trap 'exit 1' HUP INT PIPE TERM\n"

/* Dumps and restores the schema with the same commands as pg_upgrade, but without tablespaces.  template1 is
 * restored first, over a connection to another database. */
static const char REHEARSAL[] = SERVER_FUNCTIONS
    "data=$fresh/pgmesh.rehearsal socket=$6 port=$7\n"
    "dump() {\n"
    "    program=$1 && shift\n"
    "    \"$bin/$program\" -w -h \"$socket\" -p \"$port\" --binary-upgrade --quote-all-identifiers --no-sync \\\n"
    "        --no-tablespaces --lock-wait-timeout=10s -f \"$data/dump\" \"$@\" || exit 10\n"
    "}\n"
    "trap 'stop immediate 2>/dev/null; rm -rf \"$data\"' EXIT\n"
    "cd \"$fresh\" && set -- * && mkdir \"$data\" && cp -RL -- \"$@\" \"$data\" && start || exit 1\n"
    "dump pg_dumpall --globals-only --no-role-passwords -l template1\n"
    "psql -d template1 -f \"$data/dump\" -o /dev/null || exit 11\n"
    "psql -h \"$socket\" -p \"$port\" -d template1 -o \"$data/databases\" \\\n"
    "    -c \"SELECT datname FROM pg_catalog.pg_database WHERE datallowconn ORDER BY datname <> 'template1'\" ||\n"
    "    exit 10\n"
    "while IFS= read -r name; do\n"
    "    printf 'database \"%s\"\\n' \"$name\" >&3\n"
    "    export PGDATABASE=\"$name\"\n"
    "    dump pg_dump --schema-only --format=custom\n"
    "    case $name in\n"
    "        template1) set -- --clean -d postgres ;;\n"
    "        postgres) set -- --clean -d template1 ;;\n"
    "        *) set -- -d template1 ;;\n"
    "    esac\n"
    "    \"$bin/pg_restore\" -w -v --create --exit-on-error --no-tablespaces \"$@\" \"$data/dump\" >/dev/null || exit 11\n"
    "done <\"$data/databases\"\n";

static const char SLOTS[] = SERVER_FUNCTIONS
    "data=$fresh\n"
    "export PGOPTIONS='-c search_path=pg_catalog -c role=none -c statement_timeout=0 -c event_triggers=off'\n"
    "trap 'stop immediate 2>/dev/null' EXIT\n"
    "start\n"
    "psql -d template1 -o \"$work/databases\" -c 'SELECT DISTINCT database FROM pg_replication_slots' || exit\n"
    "while IFS= read -r name; do\n"
    "    export PGDATABASE=\"$name\"\n"
    "    psql <<'END' || exit\n"
    "SELECT format('SELECT pg_drop_replication_slot(%L)', slot_name),\n"
    "       format('SELECT pg_create_logical_replication_slot(%L, %L, false, %L, %L)',\n"
    "              slot_name, plugin, two_phase, failover)\n"
    "FROM pg_replication_slots WHERE database = current_database() \\gexec\n"
    "END\n"
    "done <\"$work/databases\"\n"
    "stop fast\n";

/* This script creates the standbys' slots.  Its query lists the relations whose files pg_upgrade
 * transfers, as pg_upgrade's get_rel_infos() does, but need not exclude invalid indexes, because the new cluster has
 * none.  PGOPTIONS keeps the settings of a database or role from affecting the query. */
static const char STANDBYS[] = SERVER_FUNCTIONS
    "data=$fresh options=\"$options $8\"\n"
    "export PGOPTIONS='-c search_path=pg_catalog -c role=none -c statement_timeout=0'\n"
    "[ \"$(cat \"$data/PG_VERSION\")\" -lt 17 ] || PGOPTIONS=\"$PGOPTIONS -c event_triggers=off\"\n"
    "trap 'stop fast 2>/dev/null' EXIT\n"
    "start\n"
    "psql -d template1 -o \"$work/databases\" -c 'SELECT datname FROM pg_database WHERE datallowconn' || exit\n"
    "while IFS= read -r name; do\n"
    "    export PGDATABASE=\"$name\"\n"
    "    psql <<'END' || exit\n"
    "WITH heaps AS (SELECT c.oid, reltoastrelid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace\n"
    "    WHERE relkind IN ('r', 'm') AND (c.oid = 'pg_largeobject'::regclass OR c.oid >= 16384 AND\n"
    "        nspname !~ '^pg_(toast_)?temp_' AND\n"
    "        nspname NOT IN ('pg_catalog', 'information_schema', 'binary_upgrade', 'pg_toast'))),\n"
    "tables AS (SELECT oid FROM heaps UNION ALL SELECT reltoastrelid FROM heaps WHERE reltoastrelid <> 0)\n"
    "SELECT pg_relation_filepath(oid) FROM tables UNION ALL\n"
    "SELECT pg_relation_filepath(indexrelid) FROM pg_index JOIN tables ON indrelid = oid;\n"
    "END\n"
    "done <\"$work/databases\" >\"$work/" PG_UPGRADE_CARRIED "\"\n"
    "for slot in $9; do\n"
    "    psql -d template1 -c \"SELECT FROM pg_create_physical_replication_slot('$slot', true)\" || exit\n"
    "done\n"
    "stop fast\n";

/* Runs a shell script, which logs to `name`.log in t->work.  `more` is NULL, or an array of two further arguments ($8
 * and $9).  Returns the script's exit status, and sets `why` unless that is 0. */
static int run_script(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                      const char *script, const char *name, const char *const *more, struct pg_run *run,
                      struct problem *why)
{
    char port[8], log[FILE_PATH_SIZE];
    snprintf(port, sizeof port, "%u", (unsigned)h->config->pg_port);
    /* The schema test (REHEARSAL) stays in our process group, so that an interrupt from the terminal reaches it. */
    *run = (struct pg_run){.program = "/bin/sh",
                           .steady = script == REHEARSAL,
                           .in_fence = script != REHEARSAL,
                           .args = {"-c", script, name, t->new_bin, t->work, t->new_options, fresh,
                                    h->config->user, h->config->socket_dir, port, more ? more[0] : NULL,
                                    more ? more[1] : NULL, NULL}};
    int status = pg_run(h, run);
    snprintf(log, sizeof log, "%s/%s.log", t->work, name);
    hand_files_as_postgres(h, true);
    if (status != 0 && !pg_upgrade_logs_find_error(log, why->fact, sizeof why->fact))
        problem_fact(why, "see %s.log", name);
    hand_files_as_postgres(h, false);
    return status;
}

enum pg_rehearsal pg_upgrade_server_rehearse(struct hand *h, const struct pg_upgrade_program *t,
                                             const char *fresh, struct pg_run *run, struct problem *err)
{
    struct problem why = {0};
    char part[128];
    int status = run_script(h, t, fresh, REHEARSAL, "rehearsal", NULL, run, &why);
    if (status == 0)
        return PG_REHEARSAL_PASSED;
    if (status == EXIT_DUMP && strstr(why.fact, "canceling statement"))
        return PG_REHEARSAL_LOCKED;
    snprintf(part, sizeof part, "%s", run->n_output ? pg_run_last_line(run) : "the roles");
    pg_upgrade_logs_clean(part);
    if (status == EXIT_DUMP || status == EXIT_RESTORE)
        problem_fact(err, "PostgreSQL %d could not %s %s", t->to, status == EXIT_DUMP ? "dump" : "restore",
                     part);
    else
        problem_fact(err, "could not test the schema on PostgreSQL %d", t->to);
    problem_detail(err, "%s", why.fact);
    return PG_REHEARSAL_FAILED;
}

bool pg_upgrade_server_renew_slots(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                   struct pg_run *run, struct problem *err)
{
    struct problem why = {.fact = "some slots are missing from the upgraded data directory"};
    struct pg_slot_files before, after;
    if (!pg_slot_files_count(fresh, &before, err))
        return false;

    if (before.logical == 0 || (run_script(h, t, fresh, SLOTS, "slots", NULL, run, &why) == 0 &&
                                pg_slot_files_count(fresh, &after, &why) && after.logical == before.logical))
        return true;
    return problem_fact(err, "could not create the logical replication slots: %s", why.fact);
}

bool pg_upgrade_server_prepare_standbys(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                        const struct pg_control *stopped, const char *slots,
                                        struct pg_run *run, struct problem *err)
{
    char limits[192];
    struct problem why = {0};
    /* PostgreSQL records these in pg_control, and a standby cannot start with lower values. */
    snprintf(limits, sizeof limits,
             "-c max_connections=%u -c max_wal_senders=%u -c max_prepared_transactions=%u "
             "-c max_locks_per_transaction=%u",
             stopped->max_connections, stopped->max_wal_senders, stopped->max_prepared, stopped->max_locks);
    const char *const more[] = {limits, slots};
    return run_script(h, t, fresh, STANDBYS, "standbys", more, run, &why) == 0 ||
           problem_fact(err, "the primary could not list the upgraded tables: %s", why.fact);
}
