#include "node/pg/state/pg_config.h"

#include <limits.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/config/pgconf.h"
#include "node/connect/pg_tls.h"
#include "node/pg/state/pg_network.h"
#include "node/pg/state/pg_restore_filter.h"

/* ---- names ------------------------------------------------------------------------------------------------------ */

void pg_config_application(char out[static PG_APPLICATION_SIZE], const char *member, dir_id dir)
{
    snprintf(out, PG_APPLICATION_SIZE, "pgmesh_%.*s_%016" PRIx64, NAME_SIZE - 1, member, dir);
}

bool pg_config_parse_application(const char *text, char member[static NAME_SIZE], dir_id *dir)
{
    static const char prefix[] = "pgmesh_";
    const char *last = strrchr(text, '_');
    if (strncmp(text, prefix, sizeof prefix - 1) != 0 || !last || strlen(last + 1) != 16)
        return false;
    const char *name = text + sizeof prefix - 1;
    if (last <= name || last - name >= NAME_SIZE || strspn(last + 1, "0123456789abcdef") != 16)
        return false;
    memcpy(member, name, (size_t)(last - name));
    member[last - name] = '\0';
    *dir = strtoull(last + 1, NULL, 16);
    return true;
}

void pg_config_name_sender(char out[static PG_APPLICATION_SIZE], member_id witness, dir_id dir)
{
    char name[NAME_SIZE];
    snprintf(name, sizeof name, "witness.%u", (unsigned)witness);
    pg_config_application(out, name, dir);
}

member_id pg_config_find_witness(const struct pg_config_state *s)
{
    for (unsigned i = 0; !s->nobody && i < s->sync.n; i++)
        if (dir_is_log(s->sync.m[i].dir))
            return s->sync.m[i].id;
    return MEMBER_NONE;
}

bool pg_config_lists_standby(const struct pg_config_state *s, member_id self)
{
    for (unsigned i = 0; !s->nobody && i < s->sync.n; i++)
        if (s->sync.m[i].id != self && !dir_is_log(s->sync.m[i].dir))
            return true;
    return false;
}

void pg_config_slot(char out[static PG_APPLICATION_SIZE], member_id id)
{
    snprintf(out, PG_APPLICATION_SIZE, "pgmesh_%u", (unsigned)id);
}

bool pg_config_names(char out[static PG_NAMES_SIZE], const struct pg_config_state *s,
                     const struct hand_member *members, size_t n)
{
    out[0] = '\0';
    if (s->nobody || (s->sync.n == 0 && s->sync.k > 0)) /* mesh/wire/pg.h: every commit waits */
        return snprintf(out, PG_NAMES_SIZE, "ANY 1 (\"%s\")", PG_NOBODY) > 0;
    if (s->sync.n == 0)
        return true;
    int at = snprintf(out, PG_NAMES_SIZE, "ANY %u (", s->sync.k ? s->sync.k : 1u);
    for (unsigned i = 0; i < s->sync.n; i++) {
        char application[PG_APPLICATION_SIZE];
        const struct hand_member *m = hand_member_find(members, n, s->sync.m[i].id);
        /* A revoked member may still be in the set.  No standby has this name, so no commit returns sooner. */
        pg_config_application(application, m ? m->name : "0", s->sync.m[i].dir);
        if (dir_is_log(s->sync.m[i].dir))
            pg_config_name_sender(application, s->sync.m[i].id, s->sync.m[i].dir);
        at += snprintf(out + at, (size_t)(PG_NAMES_SIZE - at), "%s\"%s\"", i ? ", " : "", application);
        if (at >= PG_NAMES_SIZE - 2)
            return false;
    }
    snprintf(out + at, (size_t)(PG_NAMES_SIZE - at), ")");
    return true;
}

/* ---- texts ------------------------------------------------------------------------------------------------------ */

/* name = 'value', with quotes and backslashes as guc-file.l wants them. */
static void put_setting(struct text *t, const char *name, const char *value)
{
    config_quote_put(t, QUOTE_POSTGRESQL, name, value);
}

/* A certificate or key of that name beside node.conf is meant before one in the data directory. */
static void put_parameter(struct text *t, const struct config *c, const struct config_parameter *p)
{
    char path[FILE_PATH_SIZE], whole[PATH_MAX];
    bool names_file = strncasecmp(p->name, "ssl_", 4) == 0 && strcasestr(p->name, "_file") && p->value[0];
    bool beside = names_file && p->value[0] != '/' && file_path(path, c->folder, p->value) &&
                  realpath(path, whole) != NULL;
    put_setting(t, p->name, beside ? whole : p->value);
}

/* From 17 on PostgreSQL copies logical slots to standbys.  Their worker opens a session, in a database; to the walreceiver its name is
 * nothing. */
enum { FIRST_WITH_FAILOVER_SLOTS = 17 };

/* As node.conf has it, else as it is set for the whole cluster; NULL: neither does. */
static const struct config_parameter *find_parameter(const struct config *c, const struct pg_config_state *s,
                                                     const char *name)
{
    for (unsigned i = 0; i < c->n_parameters; i++)
        if (strcasecmp(c->parameters[i].name, name) == 0)
            return &c->parameters[i];
    return parameters_find(s->cluster, name);
}

/* As the user has it; "": nowhere. */
static void find_setting(char out[static CONFIG_PARAMETER_SIZE], const struct config *c,
                         const struct pg_config_state *s, const char *name)
{
    out[0] = '\0';
    pgconf_find_in_text(out, CONFIG_PARAMETER_SIZE, s->included, name);
    const struct config_parameter *set = find_parameter(c, s, name);
    if (set)
        snprintf(out, CONFIG_PARAMETER_SIZE, "%s", set->value);
    pgconf_find_in_text(out, CONFIG_PARAMETER_SIZE, s->altered, name);
}

bool pg_config_decodes(const struct config *c, const struct pg_config_state *s)
{
    char value[CONFIG_PARAMETER_SIZE];
    find_setting(value, c, s, "wal_level");
    return strcasecmp(value, "logical") == 0;
}

bool pg_config_find_archive_command(char out[static CONFIG_PARAMETER_SIZE], const struct config *c,
                                    const struct pg_config_state *s)
{
    find_setting(out, c, s, "archive_mode");
    bool archives = pg_config_archives(c, s) || strcasecmp(out, "always") == 0;
    find_setting(out, c, s, "archive_command");
    return archives;
}

bool pg_config_restores(const struct config *c, const struct pg_config_state *s)
{
    char value[CONFIG_PARAMETER_SIZE];
    find_setting(value, c, s, "restore_command");
    return value[0] != '\0';
}

bool pg_config_archives(const struct config *c, const struct pg_config_state *s)
{
    char value[CONFIG_PARAMETER_SIZE];
    find_setting(value, c, s, "archive_mode");
    return !strcasecmp(value, "on") || !strcasecmp(value, "true") || !strcasecmp(value, "yes") || !strcmp(value, "1");
}

bool pg_config_lacks_certificate(const struct config *c, const struct pg_config_state *s, bool has_server_crt)
{
    char ssl[CONFIG_PARAMETER_SIZE], cert[CONFIG_PARAMETER_SIZE], key[CONFIG_PARAMETER_SIZE];
    bool on = c->pg_tls_self_signed;
    find_setting(ssl, c, s, "ssl");
    find_setting(cert, c, s, "ssl_cert_file");
    find_setting(key, c, s, "ssl_key_file");
    if (ssl[0] && !text_on_off(&on, ssl))
        on = true; /* PostgreSQL knows more spellings, and an unused certificate does no harm */
    return on && c->pg_tls != CONFIG_TLS_VERIFY && !cert[0] && !key[0] && !(ssl[0] && has_server_crt);
}

bool pg_config_copies_slots(const struct config *c, const struct pg_config_state *s)
{
    return pg_config_decodes(c, s) && s->major >= FIRST_WITH_FAILOVER_SLOTS;
}

/* Who reads a logical slot must not be ahead of the next primary: it waits for every member of the sync set, and like a commit for
 * nobody who has left it. */
static void put_synchronized_slots(struct text *t, const struct pg_config_state *s, member_id self)
{
    char slot[PG_APPLICATION_SIZE];
    const char *between = "";
    text_put(t, "synchronized_standby_slots = '");
    for (unsigned i = 0; !s->nobody && i < s->sync.n; i++) {
        if (s->sync.m[i].id == self) /* at the very beginning of a term */
            continue;
        /* PostgreSQL waits for all these slots, and that of an idle sender does not advance. */
        if (dir_is_log(s->sync.m[i].dir) && pg_config_lists_standby(s, self))
            continue;
        pg_config_slot(slot, s->sync.m[i].id);
        text_put(t, "%s%s", between, slot);
        between = ",";
    }
    text_put(t, "'\n");
}

static const char *word_of(const struct pg_tls *s, const char *key)
{
    for (int i = 0; i < s->n; i++)
        if (strcmp(s->keys[i], key) == 0)
            return s->values[i];
    return "";
}

/* Of two addresses libpq tries the second when the first does not answer. */
static void put_two_servers(struct text *t, const struct pg_tls *first, const struct pg_tls *second)
{
    static const char *const places[] = {"host", "hostaddr"};
    char list[2 * ADDRESS_HOST_SIZE + 1];
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        snprintf(list, sizeof list, "%s,%s", word_of(first, places[i]), word_of(second, places[i]));
        if (list[1])
            pg_tls_put_word(t, places[i], list);
    }
    for (int i = 0; i < first->n; i++)
        if (strncmp(first->keys[i], "host", 4) != 0)
            pg_tls_put_word(t, first->keys[i], first->values[i]);
}

static void put_upstream(struct text *t, const struct config *c, const struct hand_member *up, unsigned way)
{
    struct pg_tls to[PG_ADDRESSES_MAX];
    char ports[16];
    way = pg_network_is_choice(up) ? way : 0; /* A feeder may lack the primary's second network. */
    const struct address *first = hand_member_at(up, way), *second = hand_member_at(up, !way);
    pg_tls_to(&to[0], c, up->name, first->host, hand_member_dial(up, first->host));
    pg_tls_to(&to[1], c, up->name, second->host, hand_member_dial(up, second->host));
    if (pg_network_is_choice(up))
        put_two_servers(t, &to[0], &to[1]);
    else
        pg_tls_put(t, &to[0]);
    snprintf(ports, sizeof ports, pg_network_is_choice(up) ? "%u,%u" : "%u", first->port, second->port);
    pg_tls_put_word(t, "port", ports);
}

/* For the connection between a standby and its primary alone: either side of logical replication may be busy for longer. */
#define WAL_TIMEOUT   "5s"
#define SENDER_OPTION "-c wal_sender_timeout=" WAL_TIMEOUT

/* wal_sender_timeout does not apply to a terminated walsender that waits to send its last message, and a shutdown waits for
 * that process.  The kernel's timeout is the longer one, so that it ends no connection that PostgreSQL would keep. */
static const char ONE_NETWORK_OPTIONS[] = SENDER_OPTION " -c tcp_user_timeout=6000";

/* One connection at a time can use a standby's slot.  So the one that a network has swallowed must end soon on the primary's side,
 * too, or none is let in over the other network. */
static const char WALSENDER_OPTIONS[] = SENDER_OPTION " -c tcp_user_timeout=1500 -c tcp_keepalives_idle=1"
                                        " -c tcp_keepalives_interval=1 -c tcp_keepalives_count=2";

void pg_config_conninfo(struct text *t, const struct config *c, const struct pg_config_state *s)
{
    char application[PG_APPLICATION_SIZE], pass[FILE_PATH_SIZE + 16];
    /* PostgreSQL synchronizes failover slots only from a primary.  No sync set has directory 0, so a leaf acknowledges nothing. */
    bool cascades = s->feeder && !pg_config_copies_slots(c, s);
    pg_config_application(application, c->member, cascades ? 0 : s->dir);
    snprintf(pass, sizeof pass, "%s/pgmesh.pass", c->data_dir);
    text_put(t, "user=pgmesh_replication dbname=%s", pg_config_copies_slots(c, s) ? "postgres" : "replication");
    put_upstream(t, c, cascades ? s->feeder : s->upstream, s->way);
    pg_tls_put_word(t, "application_name", application);
    pg_tls_put_word(t, "passfile", pass);
    text_put(t,
             " connect_timeout=2 keepalives=1 keepalives_idle=1 keepalives_interval=1 keepalives_count=3"
             " tcp_user_timeout=%d",
             pg_network_is_choice(s->upstream) ? 1500 : 3000);
    pg_tls_put_word(t, "options", pg_network_is_choice(s->upstream) ? WALSENDER_OPTIONS : ONE_NETWORK_OPTIONS);
}

static void put_conninfo_setting(struct text *t, const struct config *c, const struct pg_config_state *s)
{
    char room[5 * FILE_PATH_SIZE] = "";
    struct text info = {room, sizeof room, 0};
    if (s->upstream && !s->sealed)
        pg_config_conninfo(&info, c, s);
    put_setting(t, "primary_conninfo", room);
}

enum { KEEPS_MB = 1024, SLOT_KEEPS_MB = 8192 }; /* as in config_pg_defaults */

/* An included postgresql.conf may set it. */
enum { LAST_WITH_TRIGGER_FILE = 15, FIRST_WITH_RESERVED = 16, FEW_CONNECTIONS = 20 };

static const char *const LEAST[LEAST_COUNT] = {[LEAST_CONNECTIONS] = "max_connections",
                                               [LEAST_WORKER_PROCESSES] = "max_worker_processes",
                                               [LEAST_WAL_SENDERS] = "max_wal_senders",
                                               [LEAST_PREPARED] = "max_prepared_transactions",
                                               [LEAST_LOCKS] = "max_locks_per_transaction"};

bool pg_config_least(char *out, size_t size, const struct pg_config_state *s, enum pg_least which)
{
    snprintf(out, size, "%s=%u", LEAST[which], s->least[which] == LEAST_ZERO ? 0 : s->least[which]);
    return s->least[which] > 0;
}

enum pg_config_own pg_config_own(char out[static CONFIG_PARAMETER_SIZE], const struct config *c,
                                 const struct pg_config_state *s, const char *name)
{
    const struct pg_config_state alone = {.included = NULL};
    const struct config_parameter *set = find_parameter(c, &alone, name);
    snprintf(out, CONFIG_PARAMETER_SIZE, "%s", set ? set->value : "");
    if (pgconf_find_in_text(out, CONFIG_PARAMETER_SIZE, s->altered, name))
        return OWN_ALTERED;
    return set ? OWN_NODE : OWN_NONE;
}

/* Of a few connections none is kept back: PostgreSQL would not start. */
static bool has_few_connections(const struct config *c, const struct pg_config_state *s)
{
    char value[CONFIG_PARAMETER_SIZE];
    find_setting(value, c, s, "max_connections");
    return value[0] && atoi(value) < FEW_CONNECTIONS;
}

uint32_t pg_config_wants(const struct config *c, const struct pg_config_state *s, enum pg_least which,
                         unsigned databases)
{
    static const uint32_t otherwise[LEAST_COUNT] = {[LEAST_CONNECTIONS] = 100,
                                                    [LEAST_WORKER_PROCESSES] = 8,
                                                    [LEAST_WAL_SENDERS] = 16, /* as in config_pg_defaults */
                                                    [LEAST_PREPARED] = 0,
                                                    [LEAST_LOCKS] = 64};
    char value[CONFIG_PARAMETER_SIZE];
    unsigned senders = which == LEAST_WAL_SENDERS ? config_pg_needs(c->slots, databases).senders : 0;
    find_setting(value, c, s, LEAST[which]);
    if (value[0] && value[strspn(value, "0123456789")])
        return 0;
    uint32_t wants = value[0] ? (uint32_t)strtoul(value, NULL, 10) : otherwise[which];
    return wants > senders ? wants : senders;
}

/* A size, in MB as PostgreSQL reads it; without a limit (-1) the largest that it takes. */
static long size_setting(const struct config *c, const struct pg_config_state *s, const char *name,
                         long otherwise)
{
    char value[CONFIG_PARAMETER_SIZE], *unit;
    find_setting(value, c, s, name);
    long n = strtol(value, &unit, 10);
    unit += strspn(unit, " ");
    long mb = !value[0]      ? otherwise
              : n < 0        ? INT_MAX
              : *unit == 'T' ? n << 20
              : *unit == 'G' ? n << 10
              : *unit == 'k' ? n >> 10
              : *unit == 'B' ? n >> 20
                             : n;
    return mb < INT_MAX ? mb : INT_MAX;
}

/* PostgreSQL takes it that a standby's WAL is in its primary's archive, and a new slot keeps nothing that is older than the last
 * restartpoint.  So wal_keep_size is raised (node/pg/archive/pg_archive_keep.h). */
static void keep_wal(struct text *t, const struct config *c, const struct pg_config_state *s)
{
    long most = s->limits_wal ? size_setting(c, s, "max_slot_wal_keep_size", SLOT_KEEPS_MB) : INT_MAX;
    if (most > size_setting(c, s, "wal_keep_size", KEEPS_MB))
        text_put(t, "wal_keep_size = %ldMB # while WAL here waits for the archive\n", most);
}

/* A value that would keep the cluster from forming.  What is no number is left to PostgreSQL, which refuses it. */
static void raise_setting(struct text *t, const struct config *c, const struct pg_config_state *s, const char *name,
                          unsigned least)
{
    const struct config_parameter *set = find_parameter(c, s, name);
    const char *value = set ? set->value : "";
    if (*value && !value[strspn(value, "0123456789")] && strtoul(value, NULL, 10) < least)
        text_put(t, "%s = %u # not %s: the members need as many\n", name, least, value);
}

/* node/pg/server/pg_log.h reads state/postgresql.log.  The owner may have messages in another language, with codes, or in syslog alone. */
static void put_plain_log(struct text *t)
{
    put_setting(t, "lc_messages", "C");
    put_setting(t, "log_error_verbosity", "default");
    put_setting(t, "log_min_messages", "warning");
    put_setting(t, "log_destination", "stderr");
}

/* PostgreSQL keeps its present TLS files if one of the new settings fails.  There are two, because ALTER SYSTEM may override one. */
static void block_tls_reload(struct text *t)
{
    put_setting(t, "ssl_ciphers", PG_CONFIG_TLS_BLOCKED);
    put_setting(t, "ssl_crl_file", PG_CONFIG_TLS_BLOCKED);
}

void pg_config_includes(struct text *t, const struct config *c)
{
    char path[FILE_PATH_SIZE + 32], whole[PATH_MAX];
    snprintf(path, sizeof path, "%s/postgresql.conf", c->data_dir);
    put_setting(t, "include_if_exists", path);
    if (c->pg_conf_file[0])
        put_setting(t, "include", realpath(c->pg_conf_file, whole) ? whole : c->pg_conf_file);
}

size_t pg_config_text(char *out, size_t size, const struct config *c, member_id self,
                      const struct pg_config_state *s, const struct hand_member *members, size_t n_members)
{
    struct text t = {out, size, 0};
    char names[PG_NAMES_SIZE], slot[PG_APPLICATION_SIZE], path[FILE_PATH_SIZE + 32];
    if (!pg_config_names(names, s, members, n_members))
        return 0;
    text_put(&t, "# Do not edit this file. pgmesh rewrites it before every start and after every change.\n"
                 "# Use \"pgmesh set\", or add pg.NAME = VALUE to node.conf.\n\n");
    text_put(&t, "# defaults\n");
    for (const struct config_given *g = config_pg_defaults; g->name; g++)
        put_setting(&t, g->name, g->value);
    if (pg_config_copies_slots(c, s)) {
        put_setting(&t, "hot_standby_feedback", "on");
        put_setting(&t, "sync_replication_slots", "on");
    }
    if (c->hold_commits) /* A reload would not notice that the owner's list is gone, because the command line has one. */
        put_setting(&t, "shared_preload_libraries", "");
    if (s->self_signed) {
        put_setting(&t, "ssl_cert_file", PG_CONFIG_PEM);
        put_setting(&t, "ssl_key_file", PG_CONFIG_PEM);
    }
    if (c->pg_tls_self_signed || c->pg_tls == CONFIG_TLS_VERIFY) /* the server's own certificate is the user's, but may be the same one */
        put_setting(&t, "ssl", "on");
    if (pg_tls_by_certificate(c)) {
        put_setting(&t, "ssl_cert_file", c->pg_tls_cert);
        put_setting(&t, "ssl_key_file", c->pg_tls_key);
        put_setting(&t, "ssl_ca_file", c->pg_tls_ca);
    }
    if (s->major >= FIRST_WITH_RESERVED && !has_few_connections(c, s)) /* for pgmesh's roles, when an application takes all others */
        put_setting(&t, "reserved_connections", "5");
    if (s->inlined)
        text_put(&t, "\n" PG_CONFIG_INLINED_HEADING " the current postgresql.conf, so its last valid version follows.\n%s\n", s->included);
    else
        pg_config_includes(&t, c);
    for (unsigned i = 0; s->cluster && i < s->cluster->n; i++) {
        if (i == 0)
            text_put(&t, "\n# set for the whole cluster\n");
        if (!roster_hba_is_part(s->cluster->of[i].name))
            put_parameter(&t, c, &s->cluster->of[i]);
    }
    text_put(&t, "\n# from node.conf\n");
    for (unsigned i = 0; i < c->n_parameters; i++)
        put_parameter(&t, c, &c->parameters[i]);
    text_put(&t, "\n" PG_CONFIG_OWN_HEADING);
    put_setting(&t, "listen_addresses", c->pg_listen);
    text_put(&t, "port = %u\n", c->pg_port);
    put_setting(&t, "unix_socket_directories", c->socket_dir);
    snprintf(path, sizeof path, "%s/pgmesh_hba.conf", c->data_dir);
    put_setting(&t, "hba_file", path);
    snprintf(path, sizeof path, "%s/pgmesh_ident.conf", c->data_dir);
    put_setting(&t, "ident_file", path);
    for (const struct config_given *g = config_pg_fixed; g->name; g++)
        put_setting(&t, g->name, g->value);
    if (s->major && s->major <= LAST_WITH_TRIGGER_FILE)
        put_setting(&t, "promote_trigger_file", "");
    struct config_pg_needs needs = config_pg_needs(c->slots, (unsigned)n_members);
    raise_setting(&t, c, s, "max_wal_senders", needs.senders);
    raise_setting(&t, c, s, "max_replication_slots", needs.slots);
    if (s->keeps_wal && s->nobody)
        keep_wal(&t, c, s);
    for (int i = 0; i < LEAST_COUNT; i++)
        if (s->least[i])
            text_put(&t, "%s = %u\n", LEAST[i], s->least[i] == LEAST_ZERO ? 0 : s->least[i]);
    if (s->delay_ms) {
        text_put(&t, "recovery_min_apply_delay = %" PRIu32 "ms\n", s->delay_ms);
        /* What it can still read would keep the primary from removing dead rows for as long. */
        put_setting(&t, "hot_standby_feedback", "off");
        if (pg_config_copies_slots(c, s))
            put_setting(&t, "sync_replication_slots", "off");
    }
    if (s->plain)
        put_plain_log(&t);
    if (s->keeps_certificate)
        block_tls_reload(&t);
    put_setting(&t, "wal_retrieve_retry_interval", !s->sealed ? PG_CONFIG_RETRY_UNSEALED : s->slow ? "1s" : "5ms");
    if (s->sealed)
        put_setting(&t, "restore_command", "");
    const struct config_parameter *restore = find_parameter(c, s, "restore_command");
    if ((s->upstream || s->reads_archive) && !s->sealed)
        pg_restore_filter_put(&t, s->reads_archive ? &s->lineage : NULL, s->segment_bytes,
                              restore ? restore->value : NULL, s->included);
    put_conninfo_setting(&t, c, s);
    if (s->upstream && !s->sealed)
        put_setting(&t, "wal_receiver_timeout", WAL_TIMEOUT);
    pg_config_slot(slot, self);
    put_setting(&t, "primary_slot_name", s->upstream && !s->sealed ? slot : "");
    put_setting(&t, "synchronous_standby_names", names);
    if (pg_config_copies_slots(c, s))
        put_synchronized_slots(&t, s, self);
    text_put(&t, "%s", s->last_lines ? s->last_lines : "");
    return text_length(&t);
}

size_t pg_config_strip(char *out, size_t size, const char *text, int *removed)
{
    struct text t = {out, size, 0};
    *removed = 0;
    out[0] = '\0';
    for (const char *line = text; *line;) {
        size_t n = strcspn(line, "\n");
        size_t lead = strspn(line, " \t");
        char name[CONFIG_PARAMETER_NAME_SIZE] = "";
        size_t word = strcspn(line + lead, " \t=\n");
        if (word < sizeof name)
            memcpy(name, line + lead, word);
        if (config_owns(name) || strcasecmp(name, "restore_command") == 0)
            (*removed)++;
        else
            text_put(&t, "%.*s\n", (int)n, line);
        line += n + (line[n] == '\n');
    }
    return t.used;
}
