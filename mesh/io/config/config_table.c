/* config_table.c: the one option table, and how it is shown to people. */
#include "mesh/io/config/config_table.h"

#include "mesh/io/config/config_quote.h"
#include "mesh/io/util/suggest.h"

#include <string.h>

#define AT(field) offsetof(struct config, field), sizeof(((struct config *)0)->field)

/* The group of an option, and which new members inherit its value (enum config_heir). */
#define MEMBER(who)     .heir = CONFIG_HEIR_##who, .group = "The member"
#define PG(who)         .heir = CONFIG_HEIR_##who, .group = "PostgreSQL (database servers; observers: pg_pass_file)"
#define FENCE(who)      .heir = CONFIG_HEIR_##who, .group = "Fencing (database servers)"
#define ROUTE(who)      .heir = CONFIG_HEIR_##who, .group = "Routes and hooks (docs/guides/applications.md)"
#define DECIDE(who)     .heir = CONFIG_HEIR_##who, .group = "Decisions"
#define HTTP(who)       .heir = CONFIG_HEIR_##who, .group = "HTTP (pgmesh-http)"
#define HOSTS(who)      .heir = CONFIG_HEIR_##who, .group = "Application hosts (pgmesh-hosts)"

// clang-format off
const struct config_option config_options[] = {
    {"member", CONFIG_NAME, AT(member), NULL, 0, 0, NULL, MEMBER(NONE), "the name of this member in the cluster file"},
    {"cluster_file", CONFIG_PATH, AT(cluster_file), "cluster", 0, 0, NULL, MEMBER(NONE),
     "the file that lists the cluster's members; it contains no secrets"},
    {"key_file", CONFIG_PATH, AT(key_file), "member.key", 0, 0, NULL, MEMBER(NONE), "the file with this member's secret key (mode 0600)"},
    {"state_dir", CONFIG_PATH, AT(state_dir), "state", 0, 0, NULL, MEMBER(NONE),
     "the directory for this member's saved votes and event journal; never copy it or restore it from a "
     "backup"},
    {"control_socket", CONFIG_PATH, AT(control_socket), "state/control.sock", 0, 0, NULL, MEMBER(NONE), "the socket to which the pgmesh command connects"},
    {"listen", CONFIG_ADDRESSES, AT(listen), "", 0, 0, NULL, MEMBER(NONE),
     "the addresses to listen on for other members, as ADDRESS:PORT[,...]; by default this member's "
     "addresses in the cluster file"},
    {"log_level", CONFIG_CHOICE, AT(log_level), "info", 0, 0, "debug|info|warning|error", MEMBER(NONE), "the lowest level that is logged"},
    {"log_format", CONFIG_CHOICE, AT(log_format), "text", 0, 0, "text|json", MEMBER(NONE), "the format of the log; json writes one object per line, in the Elastic Common Schema"},
    {"realtime", CONFIG_BOOL, AT(realtime), "on", 0, 0, NULL, MEMBER(NONE), "whether to use real-time priority and locked memory, where permitted"},
    {"keep_wal", CONFIG_SIZE, AT(keep_wal_mb), "0", 0, 4194304, "MB", MEMBER(NONE),
     "on a witness, the disk space in MB for the WAL that it keeps while the standby is away; 0 disables this"},

    {"data_dir", CONFIG_PATH, AT(data_dir), "", 0, 0, NULL, PG(ALL), "the data directory; required on a database server"},
    {"bin_dir", CONFIG_PATH, AT(bin_dir), "auto", 0, 0, "auto", PG(ALL), "the directory of PostgreSQL's programs; auto selects the version of data_dir, or the newest for a new cluster"},
    {"socket_dir", CONFIG_PATH, AT(socket_dir), "/var/run/postgresql", 0, 0, NULL, PG(ALL), "PostgreSQL's unix_socket_directories"},
    {"pg_listen", CONFIG_TEXT, AT(pg_listen), "*", 0, 0, NULL, PG(NONE), "PostgreSQL's listen_addresses"},
    {"pg_port", CONFIG_INTEGER, AT(pg_port), "5432", 1, 65535, NULL, PG(ALL), "PostgreSQL's port"},
    {"user", CONFIG_NAME, AT(user), "postgres", 0, 0, NULL, PG(ALL), "the system user that runs PostgreSQL if the agent is started as root"},
    {"pg_pass_file", CONFIG_PATH, AT(pg_pass_file), "pg.pass", 0, 0, NULL, PG(NONE), "a libpq password file for pgmesh's roles (mode 0600)"},
    {"pg_tls", CONFIG_CHOICE, AT(pg_tls), "prefer", 0, 0, "prefer|verify-full", PG(ALL), "TLS between database servers; verify-full requires TLS and verifies the certificates (docs/security/tls.md)"},
    {"pg_tls_self_signed", CONFIG_BOOL, AT(pg_tls_self_signed), "off", 0, 0, NULL, PG(ALL), "whether PostgreSQL offers TLS by default, with a self-signed certificate unless you configure another; \"pgmesh init\" turns this on",
     .when_new = "on"},
    {"pg_tls_ca", CONFIG_PATH, AT(pg_tls_ca), "", 0, 0, NULL, PG(ALL), "the CA certificates (PEM) that verify the servers' certificates; required for verify-full"},
    {"pg_tls_cert", CONFIG_PATH, AT(pg_tls_cert), "", 0, 0, NULL, PG(NONE), "a client certificate (PEM) with which pgmesh's roles log in, instead of a password"},
    {"pg_tls_key", CONFIG_PATH, AT(pg_tls_key), "", 0, 0, NULL, PG(NONE), "the key (PEM) of pg_tls_cert (mode 0600)"},
    {"pg_tls_names", CONFIG_TEXT, AT(pg_tls_names), "", 0, 0, NULL, PG(ALL), "the host names in the servers' certificates: either a pattern such as %m.example.org, in which %m is the member's name, or a list of MEMBER:NAME pairs"},
    {"pg_allow_untested", CONFIG_BOOL, AT(pg_allow_untested), "off", 0, 0, NULL, PG(ALL), "whether a new cluster may use a major version of PostgreSQL that is newer than pgmesh was tested with"},
    {"hold_commits", CONFIG_BOOL, AT(hold_commits), "off", 0, 0, NULL, PG(ALL),
     "whether PostgreSQL starts with the commit library where it is installed; \"pgmesh init\" turns this on "
     "(docs/guides/replication.md#canceled-commits)",
     .when_new = "on"},
    {"bootstrap", CONFIG_CHOICE, AT(bootstrap), "initdb", 0, 0, "initdb|adopt|restore|follow", PG(NONE), "how the first primary gets its data: from initdb, from an existing server, from a backup, or by following another server"},
    {"follow_from", CONFIG_TEXT, AT(follow_from), "", 0, 0, NULL, PG(NONE),
     "the connection string of the external server to replicate from until \"pgmesh cutover\" "
     "(docs/start/move.md)"},
    {"restore_from", CONFIG_TEXT, AT(restore_from), "", 0, 0, NULL, PG(ALL), "the directory of a base backup, or a command that restores one into directory %d; %t is the target time"},
    {"restore_to", CONFIG_TEXT, AT(restore_to), "", 0, 0, NULL, PG(ALL), "the recovery target of a restore: a time with a time zone, or the word latest"},
    {"restore_wal", CONFIG_PATH, AT(restore_wal), "", 0, 0, NULL, PG(ALL), "a file from \"pgmesh restore --save-wal\", whose WAL a restore replays after the archive"},
    {"initdb_options", CONFIG_TEXT, AT(initdb_options), "", 0, 0, NULL, PG(ALL), "options of initdb for a new cluster (docs/guides/configuration.md#choose-initdb-options)"},
    {"wal_dir", CONFIG_PATH, AT(wal_dir), "", 0, 0, NULL, PG(ALL), "a directory for WAL outside data_dir, used when the server is initialized or cloned; on a witness, the directory for keep_wal, by default state_dir"},
    {"slots", CONFIG_TEXT, AT(slots), "", 0, 0, NULL, PG(ALL), "a comma-separated list of physical replication slots to keep on every server, for Barman or pg_receivewal"},
    {"copy_from", CONFIG_CHOICE, AT(copy_from), "standby", 0, 0, "standby|primary", PG(ALL), "the preferred source of a clone; the primary is used if no standby is up to date"},
    {"copy_rate", CONFIG_SIZE, AT(copy_rate), "0", 0, 1024, "MB", PG(ALL), "the maximum speed of a clone in MB per second; 0 means no limit"},
    {"copy_command", CONFIG_TEXT, AT(copy_command), "", 0, 0, NULL, PG(ALL), "a command that clones the server instead of pg_basebackup (docs/guides/backup.md#clone-from-a-backup)"},
    {"archive_within", CONFIG_TIME, AT(archive_within_ms), "0ms", 0, 86400000, NULL, PG(ALL), "how long a commit may stay in an incomplete WAL segment if archiving is on; 0ms sets no limit, and \"pgmesh init\" sets 60s (docs/guides/backup.md#the-age-of-the-archive)",
     .when_new = "60s", .when_adopted = true},
    {"scrub_every", CONFIG_TIME, AT(scrub_every_ms), "0ms", 0, 2073600000, NULL, PG(ALL), "the time between two searches for damaged pages; 0ms disables them, and \"pgmesh init\" sets 7d (docs/guides/maintenance.md#damaged-pages)",
     .when_new = "7d", .when_adopted = true},
    {"scrub_rate", CONFIG_SIZE, AT(scrub_rate), "8", 1, 1024, "MB", PG(ALL), "the maximum speed of a search for damaged pages in MB per second"},
    {"warm", CONFIG_CHOICE, AT(warm), "auto", 0, 0, "auto|on|off", PG(ALL), "whether a standby keeps the primary's working set in its cache; auto leaves out delayed standbys and those with confirms = off (docs/guides/replication.md)"},
    {"warm_rate", CONFIG_SIZE, AT(warm_rate), "20", 1, 1024, "MB", PG(ALL), "the maximum speed of cache warming in MB per second"},
    {"pg_hba", CONFIG_HBA, AT(hba), "", 0, 0, NULL, PG(ALL), "one line of pg_hba.conf; can be repeated"},
    {"pg_hba_file", CONFIG_PATH, AT(pg_hba_file), "", 0, 0, NULL, PG(NONE), "a file with more lines of pg_hba.conf; read at each start and reload",
     .needs = ""},
    {"pg_ident_file", CONFIG_PATH, AT(pg_ident_file), "", 0, 0, NULL, PG(NONE), "a file with lines of pg_ident.conf; read at each start and reload"},
    {"pg_conf_file", CONFIG_PATH, AT(pg_conf_file), "", 0, 0, NULL, PG(NONE), "a file with lines of postgresql.conf; values from \"pgmesh set\" take precedence"},
    {"pg.", CONFIG_PARAMETERS, AT(parameters), "", 0, 0, NULL, PG(ALL), "pg.NAME = VALUE sets the PostgreSQL parameter NAME; can be repeated"},

    {"cgroup", CONFIG_PATH, AT(cgroup), "auto", 0, 0, "auto|none", FENCE(NONE), "the cgroup used for fencing: auto (a child of the service's cgroup), none (signals only) or a cgroup v2 path"},
    {"watchdog", CONFIG_PATH, AT(watchdog), "", 0, 0, NULL, FENCE(DATABASE), "a device such as /dev/watchdog, which resets the host if it hangs",
     .needs = "Give the service on the new host access to that device first."},
    {"fence", CONFIG_TIME, AT(core.fence_ms), "100ms", 10, 10000, NULL, FENCE(DATABASE), "the time reserved at the end of the lease for stopping PostgreSQL"},

    {"http_listen", CONFIG_ADDRESSES, AT(http_listen), "127.0.0.1:8008", 0, 0, NULL, HTTP(NONE), "the addresses on which pgmesh-http listens, as ADDRESS:PORT[,...]"},
    {"http_tls_cert", CONFIG_PATH, AT(http_tls_cert), "", 0, 0, NULL, HTTP(NONE), "the certificate chain (PEM) of pgmesh-http; if it is set, all requests use TLS"},
    {"http_tls_key", CONFIG_PATH, AT(http_tls_key), "", 0, 0, NULL, HTTP(NONE), "the key (PEM) of http_tls_cert (mode 0600)"},
    {"http_client_ca", CONFIG_PATH, AT(http_client_ca), "", 0, 0, NULL, HTTP(NONE), "the CA certificates (PEM) that verify client certificates, which can be used instead of a token"},
    {"http_read", CONFIG_CHOICE, AT(http_read), "open", 0, 0, "open|token", HTTP(DATABASE), "whether read-only requests require a token; health checks never do"},
    {"http_tokens", CONFIG_PATH, AT(http_tokens), "", 0, 0, NULL, HTTP(NONE), "a file of HTTP users, with lines NAME:ROLE:HASH or NAME:ROLE:cert (mode 0600)",
     .needs = ""},
    {"http_operator_key", CONFIG_PATH, AT(http_operator_key), "", 0, 0, NULL, HTTP(NONE), "the operator key that signs commands received over HTTP (mode 0600); without it, such commands are disabled"},
    {"http_clusters", CONFIG_PATH, AT(http_clusters), "", 0, 0, NULL, HTTP(NONE), "a file of other clusters for the dashboard, with lines URL [TOKEN] (mode 0600)"},
    {"http_user", CONFIG_NAME, AT(http_user), "nobody", 0, 0, NULL, HTTP(NONE), "the system user that pgmesh-http switches to if it is started as root"},
    {"http_max_connections", CONFIG_INTEGER, AT(http_max_connections), "256", 16, 4096, NULL, HTTP(NONE),
     "the maximum number of HTTP connections; at the limit, the slowest connection is closed to admit a "
     "new one"},
    {"webhooks", CONFIG_PATH, AT(webhooks), "", 0, 0, NULL, HTTP(NONE), "a file of notification targets, with lines FORMAT URL [KEY] (mode 0600)",
     .needs = ""},
    {"local_port", CONFIG_INTEGER, AT(local_port), "0", 0, 65535, NULL, ROUTE(NONE), "a port on an application host or observer that forwards connections to the primary; 0 disables it"},
    {"local_port_replicas", CONFIG_INTEGER, AT(local_port_replicas), "0", 0, 65535, NULL, ROUTE(NONE), "a port that forwards connections to up-to-date standbys, preferably in this host's site; 0 disables it"},
    {"local_port_listen", CONFIG_TEXT, AT(local_port_listen), "localhost", 0, 0, NULL, ROUTE(NONE), "where the local ports listen: a list that can contain IP addresses, localhost, * and directories for Unix sockets"},
    {"local_port_wait", CONFIG_TIME, AT(local_port_wait_ms), "10s", 100, 600000, NULL, ROUTE(NONE), "how long a new connection to a local port waits for a server before it gets error 57P03"},
    {"local_port_max_staleness", CONFIG_TIME, AT(local_port_max_staleness_ms), "0s", 0, 86400000, NULL, ROUTE(NONE), "how long the read port still opens sessions while this host does not know whether the standbys keep up; 0 means no limit"},
    {"local_port_max_connections", CONFIG_INTEGER, AT(local_port_max_connections), "10000", 1, 60000, NULL, ROUTE(NONE), "the maximum number of connections to both local ports together; further clients get error 53300"},
    {"route_file", CONFIG_PATH, AT(route_file), "state/primary.conninfo", 0, 0, NULL, ROUTE(NONE), "the file in which an observer keeps a connection string for the primary; FILE.all lists all servers"},
    {"route_pgbouncer", CONFIG_TEXT, AT(route_pgbouncer), "", 0, 0, NULL, ROUTE(NONE), "the connection string of PgBouncer's admin console; the password comes from pg_pass_file"},
    {"route_pgbouncer_file", CONFIG_PATH, AT(route_pgbouncer_file), "state/pgbouncer.ini", 0, 0, NULL, ROUTE(NONE), "the file with a [databases] section that pgmesh writes for PgBouncer to %include; '' if PgBouncer connects to the local port"},
    {"route_pgbouncer_databases", CONFIG_TEXT, AT(route_pgbouncer_databases), "*", 0, 0, NULL, ROUTE(NONE), "the databases to route through PgBouncer, as NAME[,NAME...] or *; NAME connects to the primary and NAME_ro to the replicas (docs/guides/applications.md#pgbouncer)"},
    {"replica_lag_kb", CONFIG_SIZE, AT(core.replica_lag_kb), "16384", 64, 1073741824, "kB", ROUTE(DATABASE), "the maximum replay lag, in kB, at which a standby still receives read-only connections; set it on that standby (docs/reference/local-port.md)"},
    {"virtual_address", CONFIG_TEXT, AT(virtual_address), "", 0, 0, NULL, ROUTE(DATABASE),
     "a comma-separated list of IP addresses that move with the primary; use the same value on all "
     "database servers, or none on one that applications reach without it (docs/guides/applications.md)",
     .needs = "Permit the service on the new host to add addresses first. See docs/guides/applications.md."},
    {"virtual_address_device", CONFIG_TEXT, AT(virtual_address_device), "", 0, 0, NULL, ROUTE(DATABASE),
     "the network interface for virtual_address; by default the interface in the same subnet as that "
     "address"},
    {"hook", CONFIG_PATH, AT(hook), "", 0, 0, NULL, ROUTE(DATABASE), "a program to run on events, with JSON on its standard input (docs/guides/hooks.md)",
     .needs = "Install that program on the new host first."},
    {"hook_user", CONFIG_TEXT, AT(hook_user), "", 0, 0, NULL, ROUTE(DATABASE), "the system user that runs hooks if the agent is started as root; by default the user that runs PostgreSQL"},
    {"hook_timeout", CONFIG_TIME, AT(hook_timeout_ms), "10s", 100, 600000, NULL, ROUTE(DATABASE), "the time after which a hook's process group is killed"},
    {"promote_program", CONFIG_PATH, AT(promote_program), "", 0, 0, NULL, ROUTE(DATABASE), "a program that runs as hook_user before this server is promoted, and can veto the promotion",
     .needs = "Install that program on the new host first."},
    {"promote_program_timeout", CONFIG_TIME, AT(promote_program_timeout_ms), "10s", 100, 600000, NULL, ROUTE(DATABASE), "the time after which promote_program is killed and the promotion is vetoed"},

    {"relay_listen", CONFIG_ADDRESSES, AT(relay_listen), "", 0, 0, NULL, HOSTS(NONE), "the ADDRESS:PORT on which this member's relay accepts application hosts; by default port 7410 of the member's first address"},
    {"relay_hosts", CONFIG_INTEGER, AT(relay_hosts), "4096", 16, 20000, NULL, HOSTS(NONE), "the maximum number of application hosts on this relay"},
    {"hosts_delay", CONFIG_TIME, AT(hosts_delay_ms), "0ms", 0, 60000, NULL, HOSTS(DATABASE), "the period over which application hosts spread their reconnections to a new primary; allow 1s per 1000 hosts"},

    {"profile", CONFIG_CHOICE, AT(profile), "standard", 0, 0, "strict|standard|relaxed|observe-only|quick", DECIDE(ALL),
     "a preset that changes several defaults; use the same value on all members "
     "(docs/guides/configuration.md#profiles)"},
    {"candidate", CONFIG_BOOL, AT(core.candidate), "on", 0, 0, NULL, DECIDE(NONE), "whether this server may be promoted"},
    {"confirms", CONFIG_BOOL, AT(core.confirms), "on", 0, 0, NULL, DECIDE(ROLE), "whether this standby may be synchronous; if not, it never delays a commit or a failover (docs/guides/replication.md#standby-roles)"},
    {"readers", CONFIG_BOOL, AT(core.readers), "on", 0, 0, NULL, DECIDE(ROLE), "whether pgmesh routes read-only connections to this standby"},
    {"delay", CONFIG_TIME, AT(core.delay_ms), "0ms", 0, 2073600000, NULL, DECIDE(ROLE), "the time by which this standby delays replay; a delayed standby is never synchronous and never promoted"},
    {"max_loss", CONFIG_SIZE, AT(core.max_loss_kb), "any", 0, 1073741824, "kB|any", DECIDE(ALL),
     "the maximum amount of WAL that an automatic failover may lose in async mode, in kB or with a unit; "
     "use the same value on all members"},
    {"priority", CONFIG_INTEGER, AT(core.priority), "100", 0, 1000, NULL, DECIDE(NONE),
     "the promotion priority; among equally good candidates the highest value wins, and a server with 0 is "
     "never promoted"},
    {"observe_only", CONFIG_BOOL, AT(core.observe_only), "off", 0, 0, NULL, DECIDE(NONE),
     "whether pgmesh only logs that it would fail over, without promoting a standby"},
    {"on_crash", CONFIG_CHOICE, AT(core.on_crash), "auto", 0, 0, "auto|failover|restart", DECIDE(ALL), "what to do when PostgreSQL crashes and its host is still up; auto fails over if that is safe, and otherwise restarts it"},
    {"lease", CONFIG_TIME, AT(core.lease_ms), "600ms", 200, 60000, NULL, DECIDE(ALL), "how long the primary may acknowledge commits without hearing from a quorum; the primary sends six heartbeats in this time, and is replaced if it is paused for about as long"},
    {"boot_grace", CONFIG_TIME, AT(core.boot_grace_ms), "5s", 0, 600000, NULL, DECIDE(ALL),
     "how long a newly started voter waits to hear from the primary before it considers the primary failed"},
    {"unfenced_max", CONFIG_TIME, AT(core.unfenced_max_ms), "6s", 0, 600000, NULL, DECIDE(ALL), "in async mode, how long a failover waits for an old primary that is still active after its lease has expired"},
    {"stagger", CONFIG_TIME, AT(core.stagger_ms), "40ms", 0, 10000, NULL, DECIDE(ALL),
     "the delay between the elections started by successive candidates; the best standby tries first"},
    {"seal_wait", CONFIG_TIME, AT(core.seal_wait_ms), "40ms", 0, 10000, NULL, DECIDE(ALL), "how long a failover keeps waiting for a better standby after enough standbys have reported their final WAL position"},
    {"promote_timeout", CONFIG_TIME, AT(core.promote_timeout_ms), "60s", 1000, 3600000, NULL, DECIDE(ALL), "how long a promotion may take before another standby, if there is one, is tried"},
    {"start_timeout", CONFIG_TIME, AT(core.start_timeout_ms), "5min", 1000, 86400000, NULL, DECIDE(ALL), "how long the primary may take to start, including crash recovery, before a fit standby replaces it; without one, it is given up only if it has been idle for this long"},
    {"answer_timeout", CONFIG_TIME, AT(core.answer_timeout_ms), "3s", 100, 600000, NULL, DECIDE(ALL), "how long an idle primary may fail to complete a test write before a standby with a working disk replaces it; a primary that is working gets at least 60 s"},
    {"standby_timeout", CONFIG_TIME, AT(core.standby_timeout_ms), "1s", 100, 600000, NULL, DECIDE(ALL), "how long a standby stays synchronous after it has stopped streaming"},
    {"switchover_on_stop", CONFIG_BOOL, AT(switchover_on_stop), "off", 0, 0, NULL, DECIDE(ALL),
     "whether a primary that is asked to stop switches over first, so that local ports and poolers keep "
     "their client connections; \"pgmesh init\" turns it on",
     .when_new = "on", .when_adopted = true},
    {"switchover_timeout", CONFIG_TIME, AT(core.switchover_timeout_ms), "10s", 1000, 3600000, NULL, DECIDE(ALL), "the time limit for a switchover, after which it is canceled"},
    {"sync_standbys", CONFIG_INTEGER, AT(core.sync_standbys), "1", 1, SYNC_MAX, NULL, DECIDE(ALL), "the number of standbys that must acknowledge each commit in sync and strict mode"},
};
// clang-format on
/* strict: a disk or a PostgreSQL that hangs is not waited for long, and readers get little lag. relaxed: busy hosts and thin links
 * are no reason to move; a crash is answered by a restart. */
const struct config_choice config_choices[] = {
    {CONFIG_PROFILE_STRICT, "answer_timeout", "2s"},
    {CONFIG_PROFILE_STRICT, "replica_lag_kb", "4096"},
    {CONFIG_PROFILE_RELAXED, "lease", "2s"},
    {CONFIG_PROFILE_RELAXED, "answer_timeout", "15s"},
    {CONFIG_PROFILE_RELAXED, "standby_timeout", "5s"},
    {CONFIG_PROFILE_RELAXED, "on_crash", "restart"},
    {CONFIG_PROFILE_RELAXED, "replica_lag_kb", "131072"},
    {CONFIG_PROFILE_OBSERVE_ONLY, "observe_only", "on"},
    {CONFIG_PROFILE_QUICK, "lease", "300ms"},
    {CONFIG_PROFILE_QUICK, "fence", "50ms"},
};
const size_t config_choices_n = sizeof config_choices / sizeof config_choices[0];

const size_t config_options_n = sizeof config_options / sizeof config_options[0];
_Static_assert(sizeof config_options / sizeof config_options[0] <= CONFIG_OPTIONS_MAX, "seen[] in config.c");

bool config_takes_any(const struct config_option *o)
{
    return o->type == CONFIG_SIZE && strchr(o->choices, '|') != NULL;
}

const char *config_print_time(char out[static 24], int64_t ms)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "min"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    while (ms % units[i].ms != 0 || (ms == 0 && units[i].ms > 1))
        i++;
    snprintf(out, 24, "%lld%s", (long long)(ms / units[i].ms), units[i].name);
    return out;
}

static const char *type_name(const struct config_option *o, char text[static 64])
{
    char min[24], max[24];
    switch (o->type) {
    case CONFIG_NAME: return "name";
    case CONFIG_TEXT: return "text";
    case CONFIG_PATH: return "path";
    case CONFIG_BOOL: return "on|off";
    case CONFIG_CHOICE: return o->choices;
    case CONFIG_ADDRESSES: return "addresses";
    case CONFIG_HBA: return "line";
    case CONFIG_PARAMETERS: return "value";
    case CONFIG_INTEGER:
    case CONFIG_SIZE:
        snprintf(text, 64, "%s%lld..%lld", config_takes_any(o) ? "any|" : "", (long long)o->min,
                 (long long)o->max);
        return text;
    case CONFIG_TIME:
        snprintf(text, 64, "%s..%s", config_print_time(min, o->min), config_print_time(max, o->max));
        return text;
    }
    return "";
}

void config_print_help(FILE *out)
{
    const char *group = "";
    char type[64];
    fprintf(
        out,
        "Options of node.conf (key = value; time units are ms, s, min, h, d; paths are relative to its "
        "directory):\n");
    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++) {
        if (strcmp(group, o->group) != 0)
            fprintf(out, "\n%s\n", group = o->group);
        fprintf(out, "  %-18s %s", o->type == CONFIG_PARAMETERS ? "pg.NAME" : o->name, o->help);
        fprintf(out, " [%s", type_name(o, type));
        if (o->fallback == NULL)
            fprintf(out, "; required]\n");
        else
            fprintf(out, o->fallback[0] ? "; %s]\n" : "]\n", o->fallback);
    }
}

static void print_value(FILE *out, const char *value)
{
    bool plain =
        value[0] != '\0' && strspn(value, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                          "_-./:,[]@%+*") == strlen(value);
    if (plain)
        fprintf(out, "%s\n", value);
    else
        config_quote_write_value(out, QUOTE_PGMESH, value);
}

static bool option_named(const struct config_option *o, const char *name)
{
    return o->type == CONFIG_PARAMETERS ? strncmp(name, o->name, strlen(o->name)) == 0
                                        : strcmp(name, o->name) == 0;
}

const struct config_option *config_find_option(const char *name)
{
    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++)
        if (option_named(o, name))
            return o;
    return NULL;
}

void config_print_sample(FILE *out, const struct config_value *set, size_t n)
{
    const char *group = "";
    char type[64];
    fprintf(out, "# Configuration of one pgmesh member.  Commented-out values are the defaults.\n");
    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++) {
        bool given = false;
        if (strcmp(group, o->group) != 0)
            fprintf(out, "\n# ---- %s ----\n", group = o->group);
        fprintf(out, "\n# %s (%s)\n", o->help, type_name(o, type));
        for (size_t i = 0; i < n; i++) {
            if (!option_named(o, set[i].name))
                continue;
            given = true;
            fprintf(out, "%s = ", set[i].name);
            print_value(out, set[i].value);
        }
        if (!given) {
            fprintf(out, "#%s = ", o->type == CONFIG_PARAMETERS ? "pg.shared_buffers" : o->name);
            print_value(out, o->fallback ? o->fallback : "");
        }
    }
}

/* ---- values ------------------------------------------------------------------------------------------------------ */

static int64_t get_integer(const void *field, size_t size)
{
    switch (size) {
    case 1: return *(const uint8_t *)field;
    case 2: return *(const uint16_t *)field;
    case 4: return *(const uint32_t *)field;
    }
    return 0;
}

static void show_choice(const struct config_option *o, const void *field, char out[static CONFIG_SHOWN_SIZE])
{
    int choice;
    const char *p = o->choices;
    memcpy(&choice, field, sizeof choice);
    for (; choice > 0 && strchr(p, '|'); choice--)
        p = strchr(p, '|') + 1;
    snprintf(out, CONFIG_SHOWN_SIZE, "%.*s", (int)strcspn(p, "|"), p);
}

uint8_t *config_addresses_count(struct config *c, const struct address *list)
{
    return list == c->listen ? &c->n_listen : list == c->http_listen ? &c->n_http_listen : &c->n_relay_listen;
}

static void show_addresses(const struct config *c, const struct address *list,
                           char out[static CONFIG_SHOWN_SIZE])
{
    char one[ADDRESS_TEXT_SIZE];
    size_t used = 0;
    int n = *config_addresses_count((struct config *)c, list);
    out[0] = '\0';
    for (int i = 0; i < n && used < CONFIG_SHOWN_SIZE; i++)
        used += (size_t)snprintf(out + used, CONFIG_SHOWN_SIZE - used, "%s%s", i ? "," : "",
                                 address_print(one, &list[i]));
}

const char *config_show(const struct config *c, const struct config_option *o,
                        char out[static CONFIG_SHOWN_SIZE])
{
    const void *field = (const char *)c + o->offset;
    out[0] = '\0';
    switch (o->type) {
    case CONFIG_NAME:
    case CONFIG_TEXT:
    case CONFIG_PATH: snprintf(out, CONFIG_SHOWN_SIZE, "%s", (const char *)field); break;
    case CONFIG_BOOL: strcpy(out, *(const bool *)field ? "on" : "off"); break;
    case CONFIG_CHOICE: show_choice(o, field, out); break;
    case CONFIG_INTEGER:
    case CONFIG_SIZE:
        if (config_takes_any(o) && get_integer(field, o->size) == MAX_LOSS_ANY)
            strcpy(out, "any");
        else
            snprintf(out, CONFIG_SHOWN_SIZE, "%lld", (long long)get_integer(field, o->size));
        break;
    case CONFIG_TIME: config_print_time(out, get_integer(field, o->size)); break;
    case CONFIG_ADDRESSES: show_addresses(c, field, out); break;
    case CONFIG_HBA:
    case CONFIG_PARAMETERS: break;
    }
    return out;
}

const char *config_nearest(const char *name)
{
    const char *names[256];
    size_t n = 0;
    for (; n < config_options_n && n < sizeof names / sizeof *names; n++)
        names[n] = config_options[n].name;
    return text_nearest(name, names, n);
}
