/* first_start.c: see first_start.h. */
#include "mesh/core/commands/first_start.h"

#include "mesh/core/consensus/lease_grants.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/state/vote_file.h"

#include <stdio.h>
#include <string.h>

/* A witness misses an admission that comes before it has learned its epoch, so the primary tries again.  The limit keeps a
 * witness that never learns it from changing the cluster state without end. */
enum { ADMISSIONS_MAX = 4 };

static const char STARTED[] = "reports that the cluster was started before";
static const char STARTED_HINT[] =
    "\"pgmesh start\" is only for a new cluster. If a voter has lost its vote file, run \"pgmesh "
    "readmit MEMBER\". If most voters have lost their vote files, use \"pgmesh recover\".";

struct refusal {
    char detail[TEXT_SIZE * 2];
    const char *hint;
};

/* Tells whether member i has voted for no cluster state after the initial one, which alone has Paxos round 0.  A
 * primary accepts writes only under a later cluster state. */
static bool knows_only_first_record(const struct core *c, int i)
{
    return (i == c->self_index ? c->disk.accepted.ballot : c->peers[i].beat.accepted).round == 0;
}

bool first_start_is_awaited(const struct core *c, int i, uint64_t *nonce)
{
    bool self = i == c->self_index;
    *nonce = self ? c->nonce : c->peers[i].nonce;
    return (self ? c->disk.lost : c->peers[i].heard && c->peers[i].beat.lost) &&
           knows_only_first_record(c, c->self_index) && knows_only_first_record(c, i);
}

static enum answer_code refuse(struct refusal *r, enum answer_code code, const char *name, const char *fact,
                               const char *hint)
{
    snprintf(r->detail, sizeof r->detail, "%s %s.", name, fact);
    r->hint = hint;
    return code;
}

static enum answer_code check_member(const struct core *c, int i, bool adopts, struct refusal *r)
{
    const struct member *m = &c->members[i];
    bool self = i == c->self_index, database = record_is_database(decided(c), m->id);
    enum pg_phase phase = self ? c->sample.phase : c->peers[i].beat.pg.phase;
    if (!database && record_voter(decided(c), m->id) == NULL)
        return ANSWER_NONE;

    if (!self && !peer_fresh(c, i, span_ms(c->set.lease_ms)))
        return refuse(r, ANSWER_START_INCOMPLETE, m->name,
                      "is not reachable, and may have the cluster's data",
                      "Start every database server and voter, and repeat the command.");
    if (!knows_only_first_record(c, i))
        return refuse(r, ANSWER_STARTED_BEFORE, m->name, STARTED, STARTED_HINT);

    /* The data directories must be as the operator expects: all absent, or at least the primary's present. */
    if (database && phase == PG_NONE)
        return refuse(r, ANSWER_START_INCOMPLETE, m->name, "has not examined its data directory yet",
                      "Repeat the command.");
    if (database && phase != PG_ABSENT && !adopts)
        return refuse(r, ANSWER_START_HAS_DATA, m->name, "already has a data directory",
                      "If the cluster was created to adopt this data, run the command again with --adopt. "
                      "Otherwise, check that this member uses the intended data directory, which must be "
                      "empty.");
    if (adopts && m->id == decided(c)->primary && phase == PG_ABSENT)
        return refuse(r, ANSWER_START_HAS_DATA, m->name,
                      "is to be the first primary, but has no data "
                      "directory to adopt",
                      "Mount the volume with the existing data, or omit --adopt.");
    return ANSWER_NONE;
}

static enum answer_code check_command(const struct core *c, const struct command *m, struct refusal *r)
{
    char plain[TEXT_SIZE], adopting[TEXT_SIZE];
    const char *name = member_name(c, c->self);
    uint64_t nonce = 0;
    if (!first_start_is_awaited(c, c->self_index, &nonce))
        return refuse(r, ANSWER_STARTED_BEFORE, name, STARTED, STARTED_HINT);

    /* The command names this run of the process, so it cannot be used again after a later loss of the vote
     * file. */
    snprintf(plain, sizeof plain, "%016llx", (unsigned long long)nonce);
    snprintf(adopting, sizeof adopting, "%016llx adopt", (unsigned long long)nonce);
    bool adopts = strcmp(m->why, adopting) == 0;
    if (m->target != c->self || (!adopts && strcmp(m->why, plain) != 0))
        return refuse(r, ANSWER_START_EXPIRED, name, "has restarted since this command was issued",
                      "Run \"pgmesh start\" again if the cluster is new.");

    enum answer_code code = ANSWER_NONE;
    for (int i = 0; i < c->n_members && code == ANSWER_NONE; i++)
        code = check_member(c, i, adopts, r);
    return code;
}

void first_start_execute(struct core *c, const struct command *m, member_id from)
{
    struct refusal r = {.hint = ""};
    enum answer_code code = check_command(c, m, &r);
    if (code != ANSWER_NONE) {
        operation_refuse(c, from, m, code, r.detail, r.hint);
        return;
    }

    const struct voter *v = record_voter(decided(c), c->self);
    c->disk.lost = false;
    c->disk.epoch = v != NULL ? v->epoch : 0;
    c->disk.dir = is_primary(c) ? decided(c)->primary_dir : 0;
    state_store(c);
    hold_reset(c, false); /* The wait for this command does not count toward start_timeout. */
    members_vouch(c);
    c->speech.beat_now = true;

    operation_begin(c, OPERATION_NONE, m, from);
    operation_finish(c, true, ANSWER_STARTED, "", "");
}

/* The witness must know our record, so that anything it may have forgotten predates the admission.  One that is known to
 * have voted has lost a disk or has a twin, and is left to an operator. */
static bool awaits_first_vote(const struct core *c, const struct voter *v)
{
    int i = member_index(c, v->id);
    if (i < 0 || c->members[i].role != ROLE_WITNESS || !peer_fresh(c, i, span_ms(c->set.lease_ms)))
        return false;

    const struct peer *p = &c->peers[i];
    bool knows_record = ballot_cmp(p->beat.decided, decided_ballot(c)) == 0;
    return p->beat.lost && knows_record && !generation_has_voted(p->counter) && v->epoch < ADMISSIONS_MAX;
}

void first_start_admit_witness(struct core *c)
{
    const struct record *r = decided(c);
    if (!is_primary(c) || !lease_held(c) || c->disk.has_own || c->operation.phase != OPERATION_NONE)
        return;

    /* This gives the witness time to report that the last admission has reached it. */
    if (!instant_due_all(c->now, instant_add(c->judged.voters_changed, span_ms(c->disk.lease_ms_max))))
        return;

    for (int v = 0; v < r->voters.n; v++) {
        if (!awaits_first_vote(c, &r->voters.v[v]))
            continue;

        struct record want = *r;
        want.version++;
        want.voters.v[v].epoch++;
        propose_change(c, &want);
        return;
    }
}
