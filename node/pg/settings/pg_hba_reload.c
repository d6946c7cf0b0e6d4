/* pg_hba_reload.c: see pg_hba_reload.h. */
#include "node/pg/settings/pg_hba_reload.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include "mesh/io/lists/list_store.h"
#include "mesh/io/system/log.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_hba_gate.h"

enum { ANSWER_MS = 2000 };

/* Rewrites pgmesh_hba.conf only if its cluster-wide rules are out of date.  A rewrite also copies in the local
 * pg_hba_file, so a needless one would put an administrator's edits to that file into effect. */
bool pg_hba_reload_write(struct hand *h, bool *relevant, struct problem *err)
{
    struct pg_config_state s = {.nobody = true};
    pg_config_read_own(h, &s);
    char *rules = s.cluster != NULL ? list_store_read_rules(h->config->state_dir, s.cluster) : NULL;
    pg_config_forget_own(&s);
    char *file = pg_config_read_file(h, "pgmesh_hba.conf", NULL);
    bool current = rules != NULL && pg_hba_has_rules(file != NULL ? file : "", rules);
    *relevant = !current || rules[0] != '\0';
    free(file);
    free(rules);
    return current || pg_config_write_hba(h, err);
}

/* Searches pg_hba_file_rules for an invalid rule, which is one whose type is NULL.  The error column is not enough,
 * because it is also set for a valid rule that can never match, such as hostssl without TLS. */
bool pg_hba_reload_verify(struct hand *h, struct problem *err)
{
    static const char sql[] =
        "SELECT coalesce(error, 'invalid rule') AS error FROM pg_catalog.pg_hba_file_rules"
        " WHERE type IS NULL LIMIT 1";
    PGresult *r = pg_conn_ask(h, PG_CONN_SUPERUSER, NULL, sql, ANSWER_MS, true);
    bool good = PQntuples(r) == 0 || problem_fact(err, "%s", pg_conn_text(r, 0, "error"));
    PQclear(r);
    return good;
}

/* Goes by the time of the last status change, because an editor or "cp -p" may set the modification time. */
static bool was_edited(const char *directory, const char *name, int64_t after_us, int64_t until_us)
{
    char path[FILE_PATH_SIZE];
    struct stat s;
    if (name[0] == '\0' || !file_path(path, directory, name) || stat(path, &s) != 0)
        return false;

    int64_t edited_us = (int64_t)s.st_ctim.tv_sec * 1000000 + s.st_ctim.tv_nsec / 1000;
    return edited_us > after_us && edited_us <= until_us;
}

void pg_hba_reload_follow_edits(struct hand *h, int64_t *seen_us)
{
    const struct config *c = h->config;
    const struct pg_sample sample = hand_sample(h);
    char copy[FILE_PATH_SIZE];
    if (sample.loaded_us == *seen_us)
        return;

    int64_t after_us = *seen_us > sample.started_us ? *seen_us : sample.started_us;
    *seen_us = sample.loaded_us;

    if (!config_reads_data_rules(c) && was_edited(c->data_dir, "pg_hba.conf", after_us, *seen_us))
        log_event(LOG_LEVEL_WARNING, "pg_hba-ignored",
                  "\"%s/pg_hba.conf\" was edited, but this server does not read it: use \"pgmesh hba\"",
                  c->data_dir);

    if (was_edited(".", config_find_adopted_rules(c, copy), after_us, *seen_us) ||
        was_edited(c->data_dir, "pg_ident.conf", after_us, *seen_us) ||
        was_edited(".", config_find_file(c, c->pg_hba_file, copy), after_us, *seen_us) ||
        was_edited(".", config_find_file(c, c->pg_ident_file, copy), after_us, *seen_us)) {
        /* A server that follows a source writes all its files together. */
        atomic_store(sample.following.state != FOLLOW_NONE ? &h->conf_news : &h->members_news, true);
        eventfd_write(h->wake, 1);
    }
}
