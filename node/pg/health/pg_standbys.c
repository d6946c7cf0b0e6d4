#include "node/pg/health/pg_standbys.h"

#include <string.h>

#include "node/pg/state/hand_state.h"

/* Finds a member by name, searching from the end, because a replaced member of the same name precedes its
 * successor. */
static const struct hand_member *member_named(const struct hand *h, const char *name)
{
    for (unsigned i = h->setup.n_members; i-- > 0;)
        if (strcmp(h->setup.members[i].name, name) == 0)
            return &h->setup.members[i];
    return NULL;
}

/* Adds a standby to the sample, at most once.  While a standby reconnects over another network, PostgreSQL also shows a
 * second connection that waits for the slot, and that row must not hide the streaming one. */
static void put_standby(struct pg_sample *s, const struct pg_standby *row)
{
    unsigned i = 0;
    while (i < s->n_standbys && (s->standbys[i].id != row->id || s->standbys[i].dir != row->dir))
        i++;
    if (i < s->n_standbys && !row->streaming)
        return;
    if (i == DATABASES_MAX)
        return;
    s->standbys[i] = *row;
    s->n_standbys += i == s->n_standbys;
}

void pg_standbys_read(struct hand *h, const PGresult *r)
{
    h->sample.n_standbys = 0;
    for (int i = 0; i < PQntuples(r); i++) {
        char name[NAME_SIZE];
        struct pg_standby row = {.streaming = strcmp(pg_conn_text(r, i, "state"), "streaming") == 0,
                                 .flush_lsn = pg_conn_lsn(r, i, "flush_lsn"),
                                 .replay_lsn = pg_conn_lsn(r, i, "replay_lsn")};
        const struct hand_member *m = NULL;
        if (pg_config_parse_application(pg_conn_text(r, i, "application_name"), name, &row.dir))
            m = member_named(h, name);
        if (m) {
            row.id = m->id;
            put_standby(&h->sample, &row);
        }
    }
}

bool pg_standbys_same(const struct pg_sample *a, const struct pg_sample *b)
{
    if (a->n_standbys != b->n_standbys)
        return false;
    for (unsigned i = 0; i < a->n_standbys; i++)
        if (a->standbys[i].id != b->standbys[i].id || a->standbys[i].dir != b->standbys[i].dir ||
            a->standbys[i].streaming != b->standbys[i].streaming)
            return false;
    return true;
}
