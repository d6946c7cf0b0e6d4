/* dossier_base.h: a takeover's certificate, `made` and signed by the members of a small cluster, for tests to damage; verify() reads it
 * as `pgmesh why` does, into `dossier`. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_DOSSIER_BASE_H
#define PGMESH_TESTS_UNIT_SUPPORT_DOSSIER_BASE_H

#include "mesh/cli/history/dossier.h"
#include "mesh/io/cluster/cluster.h"
#include "tests/unit/support/suite.h"

#include <string.h>

enum { DB1 = 1, DB2, DB3, WIT1, OPERATOR, MEMBERS };

static struct cluster cluster;
static struct secret_key secrets[MEMBERS];
static struct certificate made, earlier;
static const struct certificate *before; /* at hand; NULL: none */
static int n_before;
static struct dossier dossier;

static inline void member(int id, const char *name, enum role role, const char *site)
{
    struct cluster_member *m = &cluster.members[id - 1];
    uint8_t seed[32] = {(uint8_t)id};
    m->member.id = (member_id)id;
    strcpy(m->member.name, name);
    strcpy(m->member.site, site);
    m->member.role = role;
    sign_keypair(m->member.key, &secrets[id], seed);
}

static inline void cluster_make(void)
{
    struct record *r = &cluster.first;
    memset(&cluster, 0, sizeof cluster);
    strcpy(cluster.name, "orders");
    cluster.n = MEMBERS - 1;
    member(DB1, "db1", ROLE_DATABASE, "fra");
    member(DB2, "db2", ROLE_DATABASE, "fra");
    member(DB3, "db3", ROLE_DATABASE, "ams");
    member(WIT1, "wit1", ROLE_WITNESS, "lux");
    member(OPERATOR, "operator", ROLE_ADMIN, "fra");
    r->nonce[0] = 7;
    r->version = r->term = 1;
    r->primary = DB1;
    r->primary_dir = 11;
    r->durability = DURABILITY_SYNC;
    r->lease_ms_max = 3000;
    r->n_databases = 3;
    r->voters.n = 4;
    for (int i = 0; i < 4; i++) {
        r->voters.v[i].id = (member_id)(i + 1);
        memcpy(r->voters.v[i].key, cluster.members[i].member.key, KEY_SIZE);
        strcpy(r->voters.v[i].site, cluster.members[i].member.site);
    }
    for (int i = 0; i < 3; i++)
        r->databases[i] = (member_id)(i + 1);
    record_cluster_id(&cluster.id, r);
}

/* ---- statements ---- */

static inline void sign(uint8_t signature[static SIGNATURE_SIZE], int who, const uint8_t *bytes, size_t n)
{
    sign_make(signature, &secrets[who], bytes, n);
}

static inline void promise(int i)
{
    struct promise *p = &made.proposal.why.promises[i];
    uint8_t bytes[STATEMENT_MAX];
    sign(p->signature, p->who, bytes, promise_bytes(bytes, &cluster.id, p));
}

static inline void seal(int i)
{
    struct sealed_statement *s = &made.proposal.why.seals[i];
    uint8_t bytes[STATEMENT_MAX];
    sign(s->signature, s->sealed.id, bytes, sealed_bytes(bytes, &cluster.id, s));
}

static inline void accept_all(void)
{
    for (int i = 0; i < made.n_accepted; i++) {
        struct accepted *a = &made.accepted[i];
        uint8_t bytes[STATEMENT_MAX];
        a->ballot = made.proposal.ballot;
        record_hash(a->record_hash, &made.proposal.record);
        sign(a->signature, a->who, bytes, accepted_bytes(bytes, &cluster.id, a));
    }
}

/* db1 is lost in term 1; db2 takes over, with db3 sealed 40 bytes behind. */
static inline void takeover_make(void)
{
    const struct ballot ballot = {.round = 5, .nonce = 77, .member = DB2};
    struct record *r = &made.proposal.record;
    struct justification *w = &made.proposal.why;
    memset(&made, 0, sizeof made);
    *r = cluster.first;
    r->version = 3;
    r->term = 2;
    r->primary = DB2;
    r->primary_dir = 22;
    r->timeline = 2;
    r->system_id = 1234;
    r->n_history = 2;
    r->history[0] = (struct history_row){1, 0, 1};
    r->history[1] = (struct history_row){2, 5040, 2};
    r->sync[0] = (struct sync_set){.k = 1, .n = 2, .m = {{DB2, 22}, {DB3, 33}}};
    made.proposal.ballot = w->built = ballot;
    w->takeover = true;
    w->former = DB1;
    w->former_dir = 11;
    for (int i = 0; i < 3; i++) {
        w->promises[w->n_promises++] = (struct promise){.who = (member_id)(DB2 + i),
                                                        .ballot = ballot,
                                                        .takeover = true,
                                                        .term = 1,
                                                        .verdict = VERDICT_GONE,
                                                        .silent_ms = 10};
        made.accepted[made.n_accepted++].who = (member_id)(DB2 + i);
        promise(i);
    }
    for (int i = 0; i < 2; i++) {
        w->seals[w->n_seals++] = (struct sealed_statement){.ballot = ballot,
                                                           .sealed = {.id = (member_id)(DB2 + i),
                                                                      .dir = i == 0 ? 22 : 33,
                                                                      .wal_term = 1,
                                                                      .timeline = 1,
                                                                      .lsn = (lsn_t)(5040 - 40 * i)},
                                                           .timeline_max = 1};
        seal(i);
    }
    accept_all();
}

static inline void verify(void)
{
    static uint8_t bytes[FRAME_BODY_MAX];
    size_t n = wire_put_decided(bytes, &made);
    ck_assert(dossier_read(&dossier, bytes, n, before, before != NULL ? n_before : 0, &cluster));
}

static inline void setup(void)
{
    cluster_make();
    takeover_make();
    before = NULL;
    n_before = 1;
}

static inline void promise_all(void)
{
    for (int i = 0; i < made.proposal.why.n_promises; i++)
        promise(i);
}

/* The takeover of term 2 as that of term 3, of which the first record knows nothing; `earlier`, of term 2, would. */
static inline void takeover_of_term_3(void)
{
    struct record *r = &made.proposal.record;
    const struct certificate third = made;
    for (int i = 0; i < made.n_accepted; i++)
        made.accepted[i].who = third.accepted[i].who;
    memset(&made.proposal.why, 0, sizeof made.proposal.why);
    made.proposal.ballot.round = 4;
    r->version = 2;
    r->term = 2;
    r->primary = DB1;
    r->primary_dir = 11;
    r->timeline = 1;
    r->n_history = 1;
    r->history[0] = (struct history_row){1, 0, 2};
    accept_all();
    earlier = made;
    made = third;
    r->term = 3;
    r->history[0].term = 2;
    r->history[1].term = 3;
    for (int i = 0; i < made.proposal.why.n_promises; i++)
        made.proposal.why.promises[i].term = 2;
    promise_all();
    accept_all();
}

#endif
