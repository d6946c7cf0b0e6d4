/* pg_access.c: see pg_access.h. */
#include "node/pg/bootstrap/pg_access.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"
#include "node/pg/bootstrap/pg_passwords.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/settings/pg_hba_reload.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_hba_gate.h"
#include "node/pg/state/pg_revoked.h"

enum {
    ASK_MS = 2000,
    /* The search for revoked sessions is repeated, because a login that began under the old rules can finish
     * later. */
    AGAIN_MS = 5000,
    RELOAD_S = 10, /* PostgreSQL has loaded new rules after this time. */
    LOGIN_S = 600, /* the highest authentication_timeout */
    PASS_MAX = 65536
};

/* A client that connected under the old rules can finish its login minutes later, so one search for sessions is not enough.
 * Sessions that begin after `closed_s` stay, because only a rule of the user's can have admitted them. */
static struct {
    unsigned count;   /* the pg_revoked_count() that the rules reflect */
    int64_t closed_s; /* wall clock; 0 if no such session can be left */
    bool has_written;
    instant again_at;
} revocation;

bool pg_access_is_revoking(void)
{
    return revocation.closed_s != 0 || revocation.count != pg_revoked_count();
}

static const char *find_own_lines(const char *file)
{
    const char *heading = file != NULL ? strstr(file, PG_HBA_FILES_HEADING) : NULL;
    return heading != NULL ? heading : "";
}

/* No dry run may have seen an edit of the user's files yet, and one invalid line would void all new rules. */
static bool drop_invalid_edit(struct hand *h, const char *old, const char *new, struct problem *err)
{
    struct problem invalid = {0};

    if (strcmp(find_own_lines(old), find_own_lines(new)) == 0 || pg_hba_reload_verify(h, &invalid))
        return true;

    if (!atomic_exchange(&h->conf_refused, true))
        log_problem(LOG_LEVEL_ERROR, "configuration_refused", &invalid);
    return pg_config_put_file(h, "pgmesh_hba.conf", old, err) && pg_config_write_hba(h, err);
}

static void write_rules(struct hand *h)
{
    struct problem why = {0};
    unsigned count = pg_revoked_count();

    char *old = pg_config_read_file(h, "pgmesh_hba.conf", NULL);
    h->members_unwritten = !pg_config_write_hba(h, &why);
    char *new = old != NULL && !h->members_unwritten ? pg_config_read_file(h, "pgmesh_hba.conf", NULL) : NULL;
    if (new != NULL)
        h->members_unwritten = !drop_invalid_edit(h, old, new, &why);

    /* If an earlier agent has written the same rules, it has also ended the sessions. */
    bool was_done = !revocation.has_written && new != NULL &&strcmp(old, new) == 0;
    free(old);
    free(new);

    if (count != revocation.count && !was_done)
        revocation.closed_s = clock_wall_us() / 1000000 + RELOAD_S;
    if (h->members_unwritten) {
        log_problem(LOG_LEVEL_ERROR, "pg_hba-failed", &why);
        return;
    }

    pg_process_reload(h);
    revocation.count = count;
    revocation.has_written = true;
}

static void end_sessions(struct hand *h)
{
    static char sql[PG_REVOKED_TEXT_SIZE];
    struct text t = {sql, sizeof sql, 0};
    text_put(&t,
             "SELECT usename, client_addr, pg_terminate_backend(pid) FROM pg_stat_activity"
             " WHERE backend_start < to_timestamp(%" PRId64 ") AND (",
             revocation.closed_s);
    pg_revoked_put_condition(&t);
    text_put(&t, ")");

    PGresult *ended = pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    for (int row = 0; row < PQntuples(ended); row++)
        log_event(LOG_LEVEL_WARNING, "session_revoked",
                  "ending a session of role %s from %s: that member is revoked",
                  pg_conn_text(ended, row, "usename"), pg_conn_text(ended, row, "client_addr"));

    bool is_none_left = PQresultStatus(ended) == PGRES_TUPLES_OK && PQntuples(ended) == 0;
    if (is_none_left && clock_wall_us() / 1000000 > revocation.closed_s + LOGIN_S)
        revocation.closed_s = 0;
    PQclear(ended);
}

void pg_access_follow_roster(struct hand *h)
{
    bool has_news = atomic_exchange(&h->members_news, false);
    if (!has_news && !instant_due_any(fence_now(), revocation.again_at))
        return;

    if (has_news || h->members_unwritten)
        write_rules(h);
    if (revocation.closed_s != 0)
        end_sessions(h);
    revocation.again_at = instant_add(fence_now(), span_ms(AGAIN_MS));
}

static void free_secret(char *secret)
{
    if (secret != NULL)
        explicit_bzero(secret, strlen(secret));
    free(secret);
}

/* An incomplete file is ignored, because an editor may be in the middle of writing it. */
void pg_access_follow_passwords(struct hand *h)
{
    char *wanted = file_read(h->config->pg_pass_file, FILE_SECRET, PASS_MAX, NULL, NULL);
    char *copy = pg_config_read_file(h, "pgmesh.pass", NULL);
    const char *text = wanted != NULL ? wanted + file_mark(wanted, strlen(wanted)) : "";

    bool has_changed = text[0] != '\0' && copy != NULL && strcmp(text, copy) != 0;
    if (has_changed && pg_passwords_has_all(h) &&
        pg_config_file_write(h, h->config->data_dir, "pgmesh.pass", text, strlen(text), NULL)) {
        log_event(LOG_LEVEL_INFO, "passwords_changed", "applying the changed password file \"%s\"",
                  h->config->pg_pass_file);

        /* pg_roles_repair() sets the passwords, and tries until it succeeds. */
        h->roles.edited |= pg_passwords_compare(copy, text);
        h->roles.term = 0;
        h->roles.check_at = instant_never();
    }

    free_secret(wanted);
    free_secret(copy);
}
