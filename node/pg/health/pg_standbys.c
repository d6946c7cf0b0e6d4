#include "node/pg/health/pg_standbys.h"

#include <stdlib.h>
#include <string.h>

#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"

/* After a longer gap between two looks, a process ID may belong to another sender. */
enum { NAMES_VALID_MS = 1000 };

bool pg_standbys_recognize(struct pg_senders *senders, const PGresult *r)
{
    const PGresult *named = senders->named;
    if (PQntuples(named) != PQntuples(r) || hand_ms_since(senders->seen) > NAMES_VALID_MS)
        return false;

    /* A sender can change its name until it begins to stream, so its state is compared too. */
    for (int i = 0; i < PQntuples(r); i++)
        if (pg_conn_number(named, i, "pid") != pg_conn_number(r, i, "pid") ||
            strcmp(pg_conn_text(named, i, "state"), pg_conn_text(r, i, "state")) != 0)
            return false;

    senders->seen = fence_now();
    return true;
}

void pg_standbys_remember(struct pg_senders *senders, const PGresult *r)
{
    PQclear(senders->named);
    senders->named = PQcopyResult(r, PG_COPYRES_TUPLES);
    senders->seen = fence_now();
}

void pg_standbys_forget(struct pg_senders *senders)
{
    PQclear(senders->named);
    senders->named = NULL;
}

/* Finds a member by name, searching from the end, because a replaced member of the same name precedes its
 * successor. */
static member_id find_member(const struct hand *h, const char *name, dir_id dir)
{
    if (dir_is_log(dir) && dir == h->sender_order.dir)
        return h->sender_order.witness;

    for (unsigned i = h->setup.n_members; i-- > 0;)
        if (strcmp(h->setup.members[i].name, name) == 0)
            return h->setup.members[i].id;
    return MEMBER_NONE;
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

void pg_standbys_read(struct hand *h, const struct pg_senders *senders, const PGresult *r)
{
    HAND_ASSERT_LOCKED(h);

    h->standbys_read = fence_now();
    h->sample.n_standbys = 0;
    for (int i = 0; i < PQntuples(r); i++) {
        char name[NAME_SIZE];
        struct pg_standby row = {.streaming = strcmp(pg_conn_text(r, i, "state"), "streaming") == 0,
                                 .flush_lsn = pg_conn_lsn(r, i, "flush_lsn"),
                                 .replay_lsn = pg_conn_lsn(r, i, "replay_lsn")};
        if (pg_config_parse_application(pg_conn_text(senders->named, i, "application_name"), name, &row.dir))
            row.id = find_member(h, name, row.dir);
        if (row.id != MEMBER_NONE)
            put_standby(&h->sample, &row);
    }
}

static lsn_t find_flushed(const struct pg_sample *s, const struct sync_set *set)
{
    lsn_t most = 0;
    for (unsigned i = 0; i < s->n_standbys; i++) {
        const struct pg_standby *row = &s->standbys[i];
        const struct sync_member *listed = sync_set_find(set, row->id);
        if (listed && listed->dir == row->dir && !dir_is_log(row->dir) && row->flush_lsn > most)
            most = row->flush_lsn;
    }
    return most;
}

bool pg_standbys_time_flush(struct hand *h, struct pg_flush_wait *wait, uint32_t epoch)
{
    HAND_ASSERT_LOCKED(h);

    struct pg_sample *s = &h->sample;
    bool lists_witness = pg_config_find_witness(&h->conf) != MEMBER_NONE;
    lsn_t flushed = lists_witness ? find_flushed(s, &h->conf.sync) : s->lsn;

    s->flush_wait_ms = pg_commit_wait_for_flush(wait, s->lsn, flushed, epoch, fence_now());
    return lists_witness;
}

bool pg_standbys_have_replayed(const PGresult *r, lsn_t lsn)
{
    static const char quorum[] = "ANY ";
    const char *names = pg_conn_text(r, 0, "synchronous_standby_names");
    if (strncmp(names, quorum, strlen(quorum)) != 0)
        return names[0] == '\0';

    long missing = strtol(names + strlen(quorum), NULL, 10);
    for (int i = 0; i < PQntuples(r); i++)
        missing -= pg_conn_number(r, i, "sync_priority") > 0 && pg_conn_lsn(r, i, "replay_lsn") >= lsn &&
                   pg_conn_lsn(r, i, "flush_lsn") >= lsn &&
                   strcmp(pg_conn_text(r, i, "state"), "streaming") == 0;
    return missing <= 0;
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
