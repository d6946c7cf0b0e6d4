/* config_parameters.c: which of PostgreSQL's parameters may be set by pg.NAME = VALUE. */
#include <string.h>
#include <strings.h>

#include "mesh/io/config/config.h"
#include "mesh/io/util/text.h"

const struct config_given config_pg_defaults[] = {{"wal_level", "replica", "replica"},
                                                  {"max_wal_senders", "16", "10"},
                                                  {"max_replication_slots", "16", "10"},
                                                  {"wal_keep_size", "1GB", "0"},
                                                  {"max_slot_wal_keep_size", "8GB", "-1"},
                                                  {"logging_collector", "off", "off"},
                                                  {"recovery_init_sync_method", "syncfs", "fsync"},
                                                  {"tcp_keepalives_idle", "30", "0"},
                                                  {"tcp_keepalives_interval", "10", "0"},
                                                  {"tcp_keepalives_count", "3", "0"},
                                                  {NULL, NULL, NULL}};
const struct config_given config_pg_fixed[] = {{"hot_standby", "on", "on"},
                                               {"wal_log_hints", "on", "off"},
                                               {"restart_after_crash", "off", "on"},
                                               {"fsync", "on", "on"},
                                               {"full_page_writes", "on", "on"},
                                               {"data_sync_retry", "off", "off"},
                                               {"recovery_target_timeline", "latest", "latest"},
                                               {"recovery_target", "", ""},
                                               {"recovery_target_lsn", "", ""},
                                               {"recovery_target_name", "", ""},
                                               {"recovery_target_time", "", ""},
                                               {"recovery_target_xid", "", ""},
                                               {"recovery_min_apply_delay", "0", "0"},
                                               {NULL, NULL, NULL}};

static unsigned count_words(const char *list)
{
    unsigned n = 0;
    for (const char *p = list + strspn(list, ", \t"); *p; p += strspn(p, ", \t"), n++)
        p += strcspn(p, ", \t");
    return n;
}

struct config_pg_needs config_pg_needs(const char *slots, unsigned databases)
{
    unsigned readers = count_words(slots);
    return databases > 1 ? (struct config_pg_needs){databases + 1 + readers, databases + readers}
                         : (struct config_pg_needs){0, 0};
}

static const char *const OWNED[] = {"config_file",
                                    "data_directory",
                                    "hba_file",
                                    "ident_file",
                                    "listen_addresses",
                                    "port",
                                    "unix_socket_directories",
                                    "primary_conninfo",
                                    "primary_slot_name",
                                    "synchronous_standby_names",
                                    "promote_trigger_file",
                                    "hot_standby",
                                    "recovery_target",
                                    "recovery_target_action",
                                    "recovery_target_inclusive",
                                    "recovery_target_lsn",
                                    "recovery_target_name",
                                    "recovery_target_time",
                                    "recovery_target_timeline",
                                    "recovery_target_xid",
                                    "recovery_min_apply_delay",
                                    "restart_after_crash",
                                    "wal_log_hints",
                                    "wal_retrieve_retry_interval",
                                    "data_sync_retry",
                                    "fsync",
                                    "full_page_writes",
                                    NULL};

bool config_owns(const char *parameter)
{
    return text_is_listed(parameter, OWNED);
}

const char *config_instead(const char *parameter)
{
    static const char *const options[][2] = {{"port", "pg_port"},
                                             {"listen_addresses", "pg_listen"},
                                             {"unix_socket_directories", "socket_dir"},
                                             {"data_directory", "data_dir"},
                                             {"config_file", "pg_conf_file"},
                                             {"hba_file", "pg_hba_file"},
                                             {"ident_file", "pg_ident_file"},
                                             {"recovery_min_apply_delay", "delay"}};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (strcasecmp(options[i][0], parameter) == 0)
            return options[i][1];
    return NULL;
}

bool config_is_common(const char *parameter)
{
    static const char *const names[] = {
        "archive_command", "archive_mode", "archive_timeout", "autovacuum", "checkpoint_completion_target",
        "checkpoint_timeout", "default_statistics_target", "effective_cache_size", "effective_io_concurrency",
        "hot_standby_feedback", "huge_pages", "log_min_duration_statement", "logging_collector",
        "maintenance_work_mem", "max_connections", "max_parallel_workers", "max_prepared_transactions",
        "max_replication_slots", "max_slot_wal_keep_size", "max_wal_senders", "max_wal_size",
        "max_worker_processes", "min_wal_size", "password_encryption", "random_page_cost", "restore_command",
        "shared_buffers", "shared_preload_libraries", "ssl", "ssl_ca_file", "ssl_cert_file", "ssl_key_file",
        "statement_timeout", "synchronous_commit", "temp_buffers", "timezone", "wal_buffers", "wal_compression",
        "wal_keep_size", "wal_level", "work_mem", NULL};
    return text_is_listed(parameter, names);
}

bool config_check_parameters(const struct config *c, struct problem *err)
{
    for (unsigned i = 0; i < c->n_parameters; i++) {
        const char *name = c->parameters[i].name;
        if (config_owns(name)) {
            problem_fact(err, "parameter \"pg.%s\" cannot be set: it is managed by pgmesh", name);
            problem_detail(err, "%s", c->file);
            if (strcasecmp(name, "recovery_min_apply_delay") == 0)
                problem_hint(err, "For a delayed standby, set \"delay = 1h\" instead. pgmesh never promotes "
                                  "such a standby.");
            else if (config_instead(name) != NULL)
                problem_hint(err, "Set \"%s\" instead.", config_instead(name));
            else
                problem_hint(err, "Remove the line; pgmesh sets \"%s\" itself.", name);
            return false;
        }
        if (strcasecmp(name, "wal_level") == 0 && strcasecmp(c->parameters[i].value, "minimal") == 0) {
            problem_fact(err, "parameter \"pg.wal_level\" cannot be \"minimal\"");
            problem_detail(err, "%s: standbys need at least \"replica\". Use \"replica\" or \"logical\".", c->file);
            return false;
        }
        bool on = false;
        if (strcasecmp(name, "db_user_namespace") == 0 && text_on_off(&on, c->parameters[i].value) && on) {
            problem_fact(err, "parameter \"pg.db_user_namespace\" cannot be on");
            problem_detail(err, "%s: with this setting, PostgreSQL would look up pgmesh's roles under "
                                "names such as \"pgmesh@postgres\".", c->file);
            return false;
        }
        if (strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.") != strlen(name))
            return problem_fact(err, "invalid parameter name \"pg.%s\"", name);
        if (strpbrk(c->parameters[i].value, "\n\r"))
            return problem_fact(err, "the value of \"pg.%s\" contains a line break", name);
    }
    return true;
}

/* Words that end with "=" want a value. */
static const char *const INITDB[] = {"--encoding=",           "--locale=",           "--lc-collate=",
                                     "--lc-ctype=",           "--lc-messages=",      "--lc-monetary=",
                                     "--lc-numeric=",         "--lc-time=",          "--locale-provider=",
                                     "--icu-locale=",         "--icu-rules=",        "--builtin-locale=",
                                     "--text-search-config=", "--wal-segsize=",      "--data-checksums",
                                     "--no-data-checksums",   NULL};

static bool initdb_takes(const char *word, size_t n)
{
    for (const char *const *o = INITDB; *o; o++) {
        size_t length = strlen(*o);
        bool valued = (*o)[length - 1] == '=';
        if (strncmp(word, *o, length) == 0 && (valued ? n > length : n == length))
            return true;
    }
    return false;
}

bool config_check_initdb(const struct config *c, struct problem *err)
{
    for (const char *p = c->initdb_options + strspn(c->initdb_options, " \t"); *p; p += strspn(p, " \t")) {
        size_t n = strcspn(p, " \t");
        if (!initdb_takes(p, n)) {
            problem_fact_at(err, c->file, 0, "\"%.*s\" is not allowed in \"initdb_options\"", (int)n, p);
            problem_detail(err, "Use long options, separated by spaces: --locale=de_DE.UTF-8 "
                                "--wal-segsize=64.");
            return problem_hint(err, strncmp(p, "--waldir", 8) == 0 || strncmp(p, "-X", 2) == 0
                                         ? "Set \"wal_dir\" instead."
                                         : "Only locale, ICU, encoding, text search, segment size and "
                                           "checksum options are allowed. Set parameters with pg.NAME.");
        }
        p += n;
    }
    return true;
}
