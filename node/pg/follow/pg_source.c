#include "node/pg/follow/pg_source.h"

#include <errno.h>
#include <libpq-fe.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/text.h"
#include "node/connect/pg_link.h"
#include "node/connect/pg_tls.h"
#include "node/pg/clone/pg_clone_check.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "policy/wal_name.h"

enum {
    ANSWER_MS = 3000,
    /* While the source answers, the other hosts are asked only this often, because each needs a new login. */
    OTHERS_MS = 5000,
    /* A base backup sends nothing until the source has completed a checkpoint. */
    CHECKPOINT_MS = 3600000,
    APPLICATION_SIZE = NAME_SIZE + 16
};

static struct pg_link_wait make_deadline(const struct hand *h)
{
    return (struct pg_link_wait){.end = instant_add(fence_now(), span_ms(ANSWER_MS)), .wake = h->end};
}

/* ---- connection strings ---- */

static const char *find_option(const PQconninfoOption *options, const char *keyword)
{
    for (const PQconninfoOption *o = options; o->keyword; o++)
        if (strcmp(o->keyword, keyword) == 0 && o->val)
            return o->val;
    return "";
}

static int count_items(const char *list)
{
    int n = *list != '\0';
    for (; *list; list++)
        n += *list == ',';
    return n;
}

/* Picks item `index` from a comma-separated libpq option, such as port.  A single item applies to every host. */
static const char *pick_item(char out[static CONFIG_PARAMETER_SIZE], const char *list, int index)
{
    for (; index > 0 && strchr(list, ','); index--)
        list = strchr(list, ',') + 1;
    snprintf(out, CONFIG_PARAMETER_SIZE, "%.*s", (int)strcspn(list, ","), list);
    return out;
}

static void name_application(char out[static APPLICATION_SIZE], const struct hand *h)
{
    snprintf(out, APPLICATION_SIZE, "pgmesh_follow_%s", h->config->member);
}

/* Builds the connection string for one host of follow_from.  It names the .pgpass of PostgreSQL's user, because the
 * agent may run as root, and libpq would then read root's password file. */
static void describe_host(const struct hand *h, const PQconninfoOption *options, int index,
                          struct source *out)
{
    char item[CONFIG_PARAMETER_SIZE], port[CONFIG_PARAMETER_SIZE], application[APPLICATION_SIZE];
    struct text t = {out->conninfo, sizeof out->conninfo, 0};
    text_put(&t, "keepalives_idle=5 keepalives_interval=2 keepalives_count=3 connect_timeout=5");
    pg_tls_put_word(&t, "user", h->config->user);
    snprintf(item, sizeof item, "%s/.pgpass", h->home);
    pg_tls_put_word(&t, "passfile", item);
    for (const PQconninfoOption *o = options; o->keyword; o++) {
        bool listed = strncmp(o->keyword, "host", 4) == 0 || strcmp(o->keyword, "port") == 0;
        if (o->val && strcmp(o->keyword, "target_session_attrs") != 0)
            pg_tls_put_word(&t, o->keyword, listed ? pick_item(item, o->val, index) : o->val);
    }
    name_application(application, h);
    pg_tls_put_word(&t, "application_name", application);
    if (*pick_item(item, find_option(options, "host"), index) == '\0')
        pick_item(item, find_option(options, "hostaddr"), index);
    pick_item(port, find_option(options, "port"), index);
    snprintf(out->name, sizeof out->name, "%.80s:%.5s", item, *port ? port : "5432");
    out->host = index;
}

/* ---- one host ---- */

/* Tells whether every connection attempt was refused.  libpq reports one failure for each address of a host
 * name. */
static bool is_closed(const char *message)
{
    const char *refused = strerror(ECONNREFUSED);
    int failures = 0, refusals = 0;
    for (const char *at = strstr(message, " failed: "); at; at = strstr(at + 1, " failed: ")) {
        failures++;
        refusals += strncmp(at + strlen(" failed: "), refused, strlen(refused)) == 0;
    }
    return failures > 0 && refusals == failures;
}

static bool identify_primary(struct hand *h, struct source *s)
{
    char application[APPLICATION_SIZE];
    PGresult *id = pg_link_query(s->link, "IDENTIFY_SYSTEM", make_deadline(h));
    PGresult *names = id ? pg_link_query(s->link, "SHOW synchronous_standby_names", make_deadline(h)) : NULL;
    bool ok = PQresultStatus(id) == PGRES_TUPLES_OK && PQresultStatus(names) == PGRES_TUPLES_OK &&
              PQntuples(id) == 1 && PQntuples(names) == 1;

    if (ok) {
        name_application(application, h);
        s->system_id = pg_conn_number(id, 0, "systemid");
        s->timeline = (uint32_t)pg_conn_number(id, 0, "timeline");
        s->flushed = pg_conn_lsn(id, 0, "xlogpos");
        s->major = PQserverVersion(s->link) / 10000;
        s->counts_us =
            strchr(PQgetvalue(names, 0, 0), '*') || strcasestr(PQgetvalue(names, 0, 0), application);
    } else {
        pg_source_disconnect(s);
    }

    PQclear(id);
    PQclear(names);
    return ok;
}

/* Once for each connection is enough, because a change of archive_mode needs a restart. */
static bool ask_archives(struct hand *h, struct source *s)
{
    PGresult *r = pg_link_query(s->link, "SHOW archive_mode", make_deadline(h));
    bool ok = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1;

    if (ok)
        s->archives = strcmp(PQgetvalue(r, 0, 0), "off") != 0;
    else
        pg_source_disconnect(s);
    PQclear(r);
    return ok;
}

static bool identify_standby(struct hand *h, struct source *s)
{
    PGresult *id = pg_link_query(s->link, "IDENTIFY_SYSTEM", make_deadline(h));
    bool ok = PQresultStatus(id) == PGRES_TUPLES_OK && PQntuples(id) == 1;
    s->standby_timeline = (uint32_t)pg_conn_number(id, 0, "timeline");
    s->standby_lsn = pg_conn_lsn(id, 0, "xlogpos");
    PQclear(id);
    pg_source_disconnect(s);
    return ok;
}

static enum source_verdict probe_host(struct hand *h, struct source *s)
{
    /* In a password file, a replication connection matches the database name "replication". */
    const char *const keys[] = {"dbname", "replication", "dbname", NULL};
    const char *const values[] = {s->conninfo, "true", "replication", NULL};
    char said[1024] = "the connection was lost";
    PGconn *begun = pg_link_begin(keys, values, true);
    PQsetErrorVerbosity(begun, PQERRORS_VERBOSE); /* This adds the SQLSTATE, which is never translated. */
    s->link = pg_link_finish(begun, make_deadline(h), said, sizeof said);

    const char *standby = PQparameterStatus(s->link, "in_hot_standby");
    if (standby && strcmp(standby, "on") == 0 && identify_standby(h, s)) {
        snprintf(s->why, sizeof s->why, "%s is a standby: follow_from must name the primary", s->name);
        return SOURCE_STANDBY;
    }
    if (s->link && ask_archives(h, s) && identify_primary(h, s))
        return SOURCE_PRIMARY;

    const char *cause = strstr(said, " failed: ") ? strstr(said, " failed: ") + strlen(" failed: ") : said;
    snprintf(s->why, sizeof s->why, "could not connect to %s: %.*s", s->name, (int)strcspn(cause, "\n"),
             cause);
    if (is_closed(said))
        return SOURCE_CLOSED;
    return strstr(said, " 57P03: ") ? SOURCE_BUSY : SOURCE_UNKNOWN;
}

/* ---- all hosts ---- */

static void note_other(struct source_others *others, const struct source *s, const struct source *other)
{
    bool is_rival = other->verdict == SOURCE_PRIMARY &&
                    (other->system_id != s->system_id || other->timeline != s->timeline);
    bool has_most = other->standby_timeline > others->timeline ||
                    (other->standby_timeline == others->timeline && other->standby_lsn > others->lsn);
    if (is_rival) {
        snprintf(others->doubt, sizeof others->doubt, "%s is a primary too", other->name);
    } else if (other->verdict == SOURCE_UNKNOWN || other->verdict == SOURCE_BUSY) {
        snprintf(others->doubt, sizeof others->doubt, "%s may be a primary, because it does not answer",
                 other->name);
    } else if (other->verdict == SOURCE_STANDBY && has_most) {
        snprintf(others->standby, sizeof others->standby, "%s", other->name);
        others->timeline = other->standby_timeline;
        others->lsn = other->standby_lsn;
    }
}

static void probe_others(struct hand *h, const PQconninfoOption *options, struct source *s,
                         struct source_others *others)
{
    static struct source other; /* Only the worker thread uses this. */
    int hosts = count_items(find_option(options, "host")),
        addresses = count_items(find_option(options, "hostaddr"));

    *others = (struct source_others){.asked = instant_never()};
    for (int i = 0; i < hosts || i < addresses; i++) {
        other = (struct source){0};
        describe_host(h, options, i, &other);
        if (strcmp(other.name, s->name) == 0) {
            s->host = i; /* A reload may have changed the order of follow_from. */
            continue;
        }

        other.verdict = probe_host(h, &other);
        if (other.verdict == SOURCE_PRIMARY && s->verdict != SOURCE_PRIMARY) {
            *s = other;
            return; /* This host is now the source.  The next probe checks the other hosts. */
        }
        pg_source_disconnect(&other);
        /* Until a primary has been found, report on a host that is down, which is more likely to be the
         * primary than a standby is. */
        if (s->system_id == 0 && s->verdict == SOURCE_STANDBY)
            *s = other;
        else
            note_other(others, s, &other);
    }

    others->asked = fence_now();
}

void pg_source_probe(struct hand *h, struct source *s, struct source_others *others)
{
    char *error = NULL;
    bool answers = s->link && identify_primary(h, s);
    if (answers && !instant_is_never(others->asked) && hand_ms_since(others->asked) < OTHERS_MS)
        return;

    PQconninfoOption *options = PQconninfoParse(h->config->follow_from, &error);
    if (!options) {
        const char *cause = error ? error : "out of memory";
        pg_source_disconnect(s);
        s->verdict = SOURCE_UNKNOWN;
        snprintf(s->why, sizeof s->why, "follow_from: %.*s", (int)strcspn(cause, "\n"), cause);
        PQfreemem(error);
        return;
    }

    if (!answers) {
        describe_host(h, options, s->host, s);
        s->verdict = probe_host(h, s);
    }
    probe_others(h, options, s, others);
    PQconninfoFree(options);
}

void pg_source_disconnect(struct source *s)
{
    PQfinish(s->link);
    s->link = NULL;
}

/* ---- finding out why streaming has stopped ---- */

bool pg_source_has_diverged(struct hand *h, struct source *s, uint32_t timeline, lsn_t lsn)
{
    char command[40];
    if (s->timeline <= timeline)
        return s->timeline == timeline && s->flushed < lsn;
    snprintf(command, sizeof command, "TIMELINE_HISTORY %u", s->timeline);
    PGresult *r = s->link ? pg_link_query(s->link, command, make_deadline(h)) : NULL;
    bool diverged = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1 && PQnfields(r) == 2;
    if (diverged) /* A timeline that is not in the history has its fork at 0. */
        diverged = wal_history_find_fork(PQgetvalue(r, 0, 1), timeline) < MAX(lsn, 1);
    if (!r)
        pg_source_disconnect(s);
    PQclear(r);
    return diverged;
}

bool pg_source_lacks_wal(struct hand *h, struct source *s, uint32_t timeline, lsn_t lsn)
{
    char command[80], *data = NULL;
    struct pg_link_wait wait = make_deadline(h);
    snprintf(command, sizeof command, "START_REPLICATION %X/%X TIMELINE %u", LSN_ARGS(lsn), timeline);
    PGresult *r = s->link && PQsendQuery(s->link, command) ? pg_link_next_result(s->link, wait) : NULL;
    if (PQresultStatus(r) == PGRES_COPY_BOTH) {
        int n = pg_link_read_copy(s->link, &data, wait);
        PQfreemem(data);
        PQclear(r);
        r = n == -1 ? pg_link_next_result(s->link, wait) : NULL;
    }
    const char *state = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    bool lacks = state && strcmp(state, "58P01") == 0; /* undefined_file */
    PQclear(r);
    pg_source_disconnect(s);
    return lacks;
}

/* ---- the sizes and tablespaces that a clone needs ---- */

static bool read_tablespaces(struct source *s, const PGresult *r, struct pg_source *out)
{
    for (int i = 0; i < PQntuples(r); i++) {
        const char *location = pg_conn_text(r, i, "spclocation");
        uint64_t bytes = pg_conn_number(r, i, "size") * 1024;
        if (location[0] != '/') {
            out->bytes += bytes;
            continue;
        }
        if (out->n_spaces == PG_DIR_SPACES) {
            snprintf(s->why, sizeof s->why, "the source has more than the %d tablespaces that can be cloned",
                     PG_DIR_SPACES);
            return false;
        }
        struct pg_dir_space *space = &out->spaces[out->n_spaces];
        space->oid = (uint32_t)pg_conn_number(r, i, "spcoid");
        snprintf(space->location, sizeof space->location, "%s", location);
        out->space_bytes[out->n_spaces++] = bytes;
    }
    return true;
}

/* A physical replication connection cannot run SQL.  So we start a base backup, read the tablespaces from its second
 * result set, and abandon it. */
bool pg_source_describe(struct hand *h, struct source *s, struct pg_source *out)
{
    static const char command[] = "BASE_BACKUP (LABEL 'pgmesh', CHECKPOINT 'fast', PROGRESS, WAIT false)";
    struct pg_link_wait wait = {.end = instant_add(fence_now(), span_ms(CHECKPOINT_MS)), .wake = h->end};
    *out = (struct pg_source){.major = s->major, .has_our_slot = true, .free_slots = 1};
    PGresult *r = s->link && PQsendQuery(s->link, command) ? pg_link_next_result(s->link, wait) : NULL;
    if (PQresultStatus(r) == PGRES_TUPLES_OK) {
        PQclear(r);
        r = pg_link_next_result(s->link, wait);
    }
    const char *error = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    snprintf(s->why, sizeof s->why, "%s", error ? error : "the connection was lost");
    bool listed = PQresultStatus(r) == PGRES_TUPLES_OK && read_tablespaces(s, r, out);
    PQclear(r);
    pg_source_disconnect(s);
    return listed;
}

static bool may_have_data(const struct config *c)
{
    char path[FILE_PATH_SIZE];
    return !file_path(path, c->data_dir, "PG_VERSION") || access(path, F_OK) == 0 || errno != ENOENT;
}

bool pg_source_check_conninfo(const struct config *c, struct problem *err)
{
    char *error = NULL;
    if (c->bootstrap != CONFIG_BOOTSTRAP_FOLLOW || may_have_data(c))
        return true;
    PQconninfoFree(PQconninfoParse(c->follow_from, &error));
    if (error == NULL)
        return true;
    problem_fact_at(err, c->file, 0, "\"follow_from\" is not a valid connection string: %.*s",
                    (int)strcspn(error, "\n"), error);
    PQfreemem(error);
    return problem_hint(err,
                        "Write it, or --from of \"pgmesh init\", as in 'host=10.0.1.1 user=replicator'.");
}
