/* record.c: what a record may look like, and what may follow it. */
#include "policy/record.h"

#include <string.h>

#include "policy/mutant.h"
#include "policy/quorum.h"

/* ---- looking things up --------------------------------------------------------------------------------- */

int record_voter_index(const struct record *r, member_id id)
{
    for (int i = 0; i < r->voters.n; i++)
        if (r->voters.v[i].id == id)
            return i;
    return -1;
}

const struct voter *record_voter(const struct record *r, member_id id)
{
    int i = record_voter_index(r, id);
    return i < 0 ? NULL : &r->voters.v[i];
}

bool record_is_last_term(const struct record *r)
{
    return r->paused && strncmp(r->paused_why, PAUSE_PERMANENT, TEXT_SIZE) == 0 && !MUTANT(PAUSE_ENDS);
}

bool record_is_database(const struct record *r, member_id id)
{
    for (unsigned i = 0; i < r->n_databases; i++)
        if (r->databases[i] == id)
            return true;
    return false;
}

bool record_rests(const struct record *r, member_id id)
{
    for (unsigned i = 0; i < r->care.n_resting; i++)
        if (r->care.resting[i] == id)
            return true;
    return false;
}

bool record_in_turn(const struct record *r, member_id id)
{
    const struct work *k = &r->care.work;
    return r->care.planned && k->state == WORK_GOES && k->kind != WORK_SWITCHOVER && k->turn == id;
}

void record_settle_care(struct record *r)
{
    r->has_care = r->care.planned || r->care.n_resting > 0;
    if (!r->care.planned)
        memset(&r->care.work, 0, sizeof r->care.work);
}

bool record_unserved(const struct record *r)
{
    return (r->system_id == 0 && r->timeline == 0) || MUTANT(SERVED_FORGOTTEN);
}

uint64_t record_term_of_timeline(const struct record *r, uint32_t timeline)
{
    for (unsigned i = 0; i < r->n_history; i++)
        if (r->history[i].timeline == timeline)
            return r->history[i].term;
    return 0;
}

/* ---- sync sets ----------------------------------------------------------------------------------------- */

const struct sync_member *sync_set_find(const struct sync_set *s, member_id id)
{
    for (unsigned i = 0; i < s->n; i++)
        if (s->m[i].id == id)
            return &s->m[i];
    return NULL;
}

member_id record_find_witness(const struct record *r)
{
    for (int k = 0; k < 2; k++)
        for (unsigned i = 0; i < r->sync[k].n && i < SYNC_MAX; i++)
            if (dir_is_log(r->sync[k].m[i].dir))
                return r->sync[k].m[i].id;
    return MEMBER_NONE;
}

bool record_lists(const struct record *r, member_id id, dir_id dir)
{
    for (int k = 0; k <= (r->joint ? 1 : 0); k++) {
        const struct sync_member *m = sync_set_find(&r->sync[k], id);
        if (m && m->dir == dir)
            return true;
    }
    return false;
}

bool sync_set_equal(const struct sync_set *a, const struct sync_set *b)
{
    if (a->k != b->k || a->n != b->n)
        return false;
    for (unsigned i = 0; i < a->n; i++)
        if (a->m[i].id != b->m[i].id || a->m[i].dir != b->m[i].dir)
            return false;
    return true;
}

bool sync_set_add(struct sync_set *s, member_id id, dir_id dir)
{
    if (s->n >= SYNC_MAX || sync_set_find(s, id))
        return false;
    unsigned i = s->n++;
    for (; i > 0 && s->m[i - 1].id > id; i--)
        s->m[i] = s->m[i - 1];
    s->m[i] = (struct sync_member){.id = id, .dir = dir};
    return true;
}

/* ---- one record by itself ------------------------------------------------------------------------------ */

/* Each part answers NULL, or what is wrong with it. */

static bool terminated(const char *text, size_t size)
{
    return memchr(text, 0, size) != NULL;
}

static const char *wrong_voters(const struct voters *voters)
{
    if (voters->rule != RULE_MAJORITY && voters->rule != RULE_SITES)
        return "the cluster state has an unrecognized quorum rule";
    if (voters->n < 1 || voters->n > VOTERS_MAX)
        return "the cluster state lists no voters, or more than the maximum";
    for (unsigned i = 0; i < voters->n; i++) {
        const struct voter *v = &voters->v[i];
        if (v->id == MEMBER_NONE)
            return "a voter has no ID";
        if (!terminated(v->site, NAME_SIZE))
            return "the site name of a voter is too long";
        if (voters->rule == RULE_SITES && v->site[0] == 0)
            return "a voter has no site, but the quorum rule counts voters by site";
        for (unsigned j = 0; j < i; j++)
            if (voters->v[j].id == v->id)
                return "a voter is listed twice";
    }
    return NULL;
}

static const char *wrong_databases(const struct record *r)
{
    if (r->n_databases > DATABASES_MAX)
        return "there are too many database servers";
    for (unsigned i = 0; i < r->n_databases; i++) {
        if (r->databases[i] == MEMBER_NONE)
            return "a database server has no ID";
        for (unsigned j = 0; j < i; j++)
            if (r->databases[j] == r->databases[i])
                return "a database server is listed twice";
    }
    return NULL;
}

static const char *wrong_set(const struct record *r, const struct sync_set *s)
{
    if (s->n > SYNC_MAX)
        return "there are too many synchronous standbys";
    if (s->n == 0 ? s->k != 0 : s->k < 1 || s->k > s->n)
        return "the required number of synchronous standbys is out of range";
    for (unsigned i = 0; i < s->n; i++) {
        if (i > 0 && s->m[i - 1].id >= s->m[i].id)
            return "the list of synchronous standbys is not sorted by member ID";
        if (s->m[i].dir == 0)
            return "the cluster state records no data directory for a synchronous standby";
        bool is_witness = dir_is_log(s->m[i].dir) && s->m[i].id == record_find_witness(r) && s->m[i].id != MEMBER_NONE;
        if (is_witness && !record_is_database(r, s->m[i].id) && r->n_databases == DATABASES_MAX)
            return "there are too many database servers for a witness to keep WAL";
        if (!is_witness && !record_is_database(r, s->m[i].id))
            return "a synchronous standby is not a database server of the cluster";
    }
    return NULL;
}

static const char *wrong_sync(const struct record *r)
{
    if (r->durability != DURABILITY_ASYNC && r->durability != DURABILITY_SYNC &&
        r->durability != DURABILITY_STRICT)
        return "the durability is unknown";
    const char *why = wrong_set(r, &r->sync[0]);
    if (!why)
        why = wrong_set(r, &r->sync[1]);
    if (!why && !r->joint && r->sync[1].n != 0)
        why = "the cluster state has two lists of synchronous standbys, although the list is not being changed";
    return why;
}

static const char *wrong_primary(const struct record *r)
{
    if ((r->primary == MEMBER_NONE) != (r->primary_dir == 0))
        return "the cluster state must record both the primary and its data directory, or neither";
    if (r->primary != MEMBER_NONE && !record_is_database(r, r->primary))
        return "the primary is not a database server of the cluster";
    if ((r->switchover_from == MEMBER_NONE) != (r->switchover_to == MEMBER_NONE))
        return "a switchover needs a source and a target";
    if (r->switchover_from == MEMBER_NONE)
        return NULL;
    if (r->switchover_from == r->switchover_to)
        return "the source and target of a switchover are the same server";
    if (!record_is_database(r, r->switchover_from) || !record_is_database(r, r->switchover_to))
        return "the source or target of the switchover is not a database server of the cluster";
    return NULL;
}

static const char *wrong_care(const struct record *r)
{
    const struct care *care = &r->care;
    const struct work *k = &care->work;
    if (r->has_care != (care->planned || care->n_resting > 0))
        return "the cluster state has an empty section for maintenance and scheduled operations";
    if (care->n_resting > RESTING_MAX)
        return "too many members are in maintenance";
    for (unsigned i = 0; i < care->n_resting; i++)
        for (unsigned j = 0; j < i; j++)
            if (care->resting[i] == care->resting[j])
                return "a member is listed twice as being in maintenance mode";
    if (!care->planned)
        return NULL;
    if (k->kind < WORK_SWITCHOVER || k->kind > WORK_RESTART_PENDING || k->state < WORK_WAITS || k->state > WORK_STOPPED)
        return "the scheduled operation has an unrecognized type or state";
    if (k->n_left > DATABASES_MAX || !terminated(k->why, TEXT_SIZE))
        return "the scheduled operation lists too many servers, or its text is too long";
    return NULL;
}

/* Timelines and terms only ever grow, and the last row tells the record's own. */
static const char *wrong_history(const struct record *r)
{
    if (r->n_history > HISTORY_MAX)
        return "the timeline history has too many entries";
    if ((r->timeline == 0) != (r->n_history == 0))
        return "the cluster state must have both a timeline and a timeline history, or neither";
    for (unsigned i = 0; i < r->n_history; i++) {
        if (r->history[i].timeline == 0)
            return "an entry of the timeline history has no timeline number";
        if (i > 0 && r->history[i - 1].timeline >= r->history[i].timeline)
            return "the timelines in the timeline history are not in ascending order";
        if (i > 0 && r->history[i - 1].term >= r->history[i].term)
            return "the terms in the timeline history are not in ascending order";
    }
    if (r->n_history == 0)
        return NULL;
    const struct history_row *last = &r->history[r->n_history - 1];
    if (last->timeline != r->timeline || last->term != r->term)
        return "the last entry of the timeline history does not match the current timeline and term";
    return NULL;
}

static const char *wrong_record(const struct record *r)
{
    const char *why = wrong_voters(&r->voters);
    if (!why)
        why = wrong_databases(r);
    if (!why)
        why = wrong_sync(r);
    if (!why)
        why = wrong_primary(r);
    if (!why)
        why = wrong_history(r);
    if (!why)
        why = wrong_care(r);
    if (!why && r->commit_sites != 0 && r->commit_sites != 2)
        why = "the required number of sites must be 1 or 2";
    if (!why && r->lease_ms_max == 0)
        why = "the maximum lease duration must not be 0";
    if (!why && !terminated(r->paused_why, TEXT_SIZE))
        why = "the reason given for pausing automatic failover is too long";
    return why;
}

bool record_valid(const struct record *r, const char **why)
{
    const char *wrong = wrong_record(r);
    if (wrong && why)
        *why = wrong;
    return !wrong;
}

/* ---- one record after another -------------------------------------------------------------------------- */

bool voters_same(const struct voters *a, const struct voters *b)
{
    if (a->rule != b->rule || a->n != b->n)
        return false;
    for (unsigned i = 0; i < a->n; i++)
        if (a->v[i].id != b->v[i].id || strncmp(a->v[i].site, b->v[i].site, NAME_SIZE) != 0)
            return false;
    return true;
}

bool voters_equal(const struct voters *a, const struct voters *b)
{
    if (!voters_same(a, b))
        return false;
    for (unsigned i = 0; i < a->n; i++)
        if (a->v[i].epoch != b->v[i].epoch || memcmp(a->v[i].key, b->v[i].key, KEY_SIZE) != 0)
            return false;
    return true;
}

bool record_databases_equal(const struct record *a, const struct record *b)
{
    return a->n_databases == b->n_databases &&
           memcmp(a->databases, b->databases, a->n_databases * sizeof a->databases[0]) == 0;
}

static bool row_equal(const struct history_row *a, const struct history_row *b)
{
    return a->timeline == b->timeline && a->switch_lsn == b->switch_lsn && a->term == b->term;
}

static bool history_equal(const struct record *a, const struct record *b)
{
    if (a->n_history != b->n_history)
        return false;
    for (unsigned i = 0; i < a->n_history; i++)
        if (!row_equal(&a->history[i], &b->history[i]))
            return false;
    return true;
}

static bool sync_equal(const struct record *a, const struct record *b)
{
    return a->joint == b->joint && sync_set_equal(&a->sync[0], &b->sync[0]) &&
           (!a->joint || sync_set_equal(&a->sync[1], &b->sync[1]));
}

static bool primary_equal(const struct record *a, const struct record *b)
{
    return a->primary == b->primary && a->primary_dir == b->primary_dir;
}

static bool operation_equal(const struct record *a, const struct record *b)
{
    return a->paused == b->paused && strncmp(a->paused_why, b->paused_why, TEXT_SIZE) == 0 &&
           a->switchover_from == b->switchover_from && a->switchover_to == b->switchover_to &&
           a->switchover_deadline_ms == b->switchover_deadline_ms;
}

static bool ids_equal(const member_id *a, unsigned n, const member_id *b, unsigned m)
{
    return n == m && memcmp(a, b, n * sizeof *a) == 0;
}

static bool work_equal(const struct work *a, const struct work *b)
{
    return a->kind == b->kind && a->state == b->state && a->id == b->id && a->by == b->by && a->at == b->at &&
           a->target == b->target && a->turn == b->turn && ids_equal(a->left, a->n_left, b->left, b->n_left) &&
           strncmp(a->why, b->why, TEXT_SIZE) == 0;
}

static bool care_equal(const struct care *a, const struct care *b)
{
    return ids_equal(a->resting, a->n_resting, b->resting, b->n_resting) && a->planned == b->planned &&
           (!a->planned || work_equal(&a->work, &b->work));
}

/* Field by field: what lies behind the counts and the ends of texts means nothing. */
static bool record_equal(const struct record *a, const struct record *b)
{
    return memcmp(a->nonce, b->nonce, sizeof a->nonce) == 0 && a->version == b->version &&
           a->term == b->term && primary_equal(a, b) && a->timeline == b->timeline &&
           a->durability == b->durability && sync_equal(a, b) && voters_equal(&a->voters, &b->voters) &&
           record_databases_equal(a, b) && a->lease_ms_max == b->lease_ms_max && operation_equal(a, b) &&
           a->system_id == b->system_id && history_equal(a, b) && a->commit_sites == b->commit_sites &&
           care_equal(&a->care, &b->care);
}

/* old -> joint(old, new) -> old or new, or straight to the empty set: nobody else may take over then.  Under strict only
 * out of a joint, whose listed directories may all be gone; PostgreSQL is then told a name that nobody has, so that
 * commits go on waiting. */
static const char *wrong_sync_change(const struct record *from, const struct record *to)
{
    if (sync_equal(from, to) || MUTANT(SYNC_WITHOUT_JOINT))
        return NULL;
    bool strict = to->durability == DURABILITY_STRICT;
    if (to->joint) {
        if (from->joint || !sync_set_equal(&from->sync[0], &to->sync[0]))
            return "a change of synchronous standbys must start from the current list";
        return strict && to->sync[1].n == 0 ? "strict durability requires a synchronous standby" : NULL;
    }
    if (from->joint && sync_set_equal(&to->sync[0], &from->sync[0]))
        return NULL;
    if (to->sync[0].n == 0)
        return strict && !from->joint ? "strict durability requires a synchronous standby" : NULL;
    if (from->joint && sync_set_equal(&to->sync[0], &from->sync[1]))
        return NULL;
    return from->joint ? "a change of synchronous standbys must end with either the old or the new list"
                       : "the synchronous standbys cannot be replaced without a period in which both the old "
                         "and the new list apply";
}

/* Weaker at any time; from async to anything else only with the set that a joint has led to. */
static const char *wrong_durability_change(const struct record *from, const struct record *to)
{
    if (from->durability != DURABILITY_ASYNC || to->durability == DURABILITY_ASYNC)
        return NULL;
    if (from->joint && !to->joint && sync_set_equal(&to->sync[0], &from->sync[1]))
        return NULL;
    return "durability cannot be changed from async until the synchronous standbys have caught up";
}

static const char *wrong_voters_change(const struct voters *from, const struct voters *to)
{
    if (!voters_one_step(from, to))
        return "only one voter can be added, removed or readmitted at a time";
    for (unsigned i = 0; i < from->n; i++)
        for (unsigned j = 0; j < to->n; j++)
            if (from->v[i].id == to->v[j].id && to->v[j].epoch < from->v[i].epoch)
                return "the readmission counter (epoch) of a voter must not decrease";
    return NULL;
}

static const char *wrong_databases_change(const struct record *from, const struct record *to)
{
    unsigned steps = 0;
    for (unsigned i = 0; i < from->n_databases; i++)
        steps += !record_is_database(to, from->databases[i]);
    for (unsigned i = 0; i < to->n_databases; i++)
        steps += !record_is_database(from, to->databases[i]);
    return steps > 1 ? "only one database server can be added or removed at a time" : NULL;
}

/* Once, the bootstrap primary reports what it found: its system id, its timeline, and so the first row. */
static const char *wrong_identity_change(const struct record *from, const struct record *to)
{
    if (from->system_id != 0 && to->system_id != from->system_id)
        return "the system id changes";
    if (from->timeline == to->timeline)
        return history_equal(from, to) ? NULL : "the timeline history can change only in a failover";
    if (from->timeline != 0)
        return "the timeline can change only in a failover";
    if (to->system_id == 0)
        return "the first timeline must be recorded together with a system identifier";
    if (to->n_history != 1 || to->history[0].switch_lsn != 0)
        return "the first timeline must be the only entry of the timeline history, and start at WAL position 0";
    return NULL;
}

static const char *wrong_keep(const struct record *from, const struct record *to)
{
    const char *why = NULL;
    if (!primary_equal(from, to))
        why = "the primary and its data directory can change only in a new term";
    if (!why)
        why = wrong_identity_change(from, to);
    if (!why)
        why = wrong_sync_change(from, to);
    if (!why)
        why = wrong_durability_change(from, to);
    if (!why)
        why = wrong_voters_change(&from->voters, &to->voters);
    if (!why)
        why = wrong_databases_change(from, to);
    return why;
}

static bool rows_kept(const struct record *from, const struct record *to, unsigned kept, unsigned dropped)
{
    for (unsigned i = 0; i < kept; i++)
        if (!row_equal(&from->history[i + dropped], &to->history[i]))
            return false;
    return true;
}

/* The rows of the proposed database's lineage as they were (the oldest may have gone to make room), then
 * one new row. A first record has no rows: then the parent's may come along, as the timeline that the
 * first term was written on. */
static const char *wrong_history_growth(const struct record *from, const struct record *to)
{
    if (to->n_history == 0)
        return "a failover must start a timeline";
    unsigned kept = to->n_history - 1u;
    if (from->n_history == 0) {
        if (kept == 0 || (kept == 1 && to->history[0].term == from->term && to->history[0].switch_lsn == 0))
            return NULL;
        return "the first failover must not rewrite the timeline history";
    }
    if (kept > from->n_history)
        return "a failover must not add more than one entry to the timeline history";
    bool full = from->n_history == HISTORY_MAX && to->n_history == HISTORY_MAX;
    if (rows_kept(from, to, kept, 0) || (full && rows_kept(from, to, kept, 1)))
        return NULL;
    return "a failover must not rewrite the timeline history";
}

/* The first start failed, and is tried again in a term of its own: what an adopted directory holds is nowhere else, so the same
 * one comes back.  Its timeline is still what the primary will find. */
static bool repeats_first_start(const struct record *from, const struct record *to)
{
    return record_unserved(from) && record_unserved(to) && primary_equal(from, to);
}

static const char *wrong_takeover(const struct record *from, const struct record *to)
{
    bool repeats = repeats_first_start(from, to);
    if (to->primary == MEMBER_NONE)
        return "a failover must name the new primary";
    if (to->timeline <= from->timeline && !repeats)
        return "a failover must not reuse a timeline number";
    if (!sync_equal(from, to) && !MUTANT(TAKEOVER_SHRINKS_SYNC))
        return "a failover must not change the list of synchronous standbys";
    if (from->durability != to->durability)
        return "a failover must not change the durability mode";
    if (from->commit_sites != to->commit_sites)
        return "a failover must not change the number of sites that must have each commit";
    if (!care_equal(&from->care, &to->care))
        return "a failover must not change maintenance mode or scheduled operations";
    if (!voters_equal(&from->voters, &to->voters))
        return "a failover must not change the list of voters";
    if (!record_databases_equal(from, to))
        return "a failover must not change the list of database servers";
    if (from->lease_ms_max != to->lease_ms_max)
        return "a failover must not change the maximum lease duration";
    if (from->system_id != to->system_id)
        return "a failover must not change the system identifier";
    return repeats ? NULL : wrong_history_growth(from, to);
}

/* The primary goes on with other data: a major upgrade, or the way back.  Nothing that was known of directories holds for them, so
 * the history begins anew, and nobody is in the sync set. */
static const char *wrong_upgrade(const struct record *from, const struct record *to)
{
    if (to->system_id == 0 || to->primary == MEMBER_NONE || to->primary != from->primary)
        return "a major upgrade must keep the same primary, and must record the new data directory";
    if (to->primary_dir == from->primary_dir)
        return "a major upgrade must assign a new ID to the data directory";
    if (to->timeline <= from->timeline)
        return "a major upgrade must not reuse a timeline number";
    if (to->n_history != 1 || to->history[0].switch_lsn != 0 || to->history[0].term != to->term)
        return "a major upgrade must start a new timeline history";
    if (to->joint || to->sync[0].n != 0)
        return "a major upgrade must start with no synchronous standbys";
    if (from->durability != to->durability || from->commit_sites != to->commit_sites ||
        !voters_equal(&from->voters, &to->voters) || !record_databases_equal(from, to) ||
        from->lease_ms_max != to->lease_ms_max || !operation_equal(from, to) ||
        !care_equal(&from->care, &to->care))
        return "a major upgrade must not change the cluster's members or settings";
    return NULL;
}

enum record_change record_classify(const struct record *from, const struct record *to, const char **why)
{
    enum record_change change = CHANGE_ILLEGAL;
    const char *wrong = wrong_record(to);
    if (!wrong && record_equal(from, to))
        return CHANGE_NONE;
    if (!wrong && memcmp(from->nonce, to->nonce, sizeof from->nonce) != 0)
        wrong = "the cluster state belongs to another cluster";
    if (!wrong && to->version != from->version + 1)
        wrong = "the version number of the cluster state must increase by exactly one";
    if (!wrong && record_is_last_term(from) && (!record_is_last_term(to) || to->term != from->term))
        wrong = "failover is paused permanently";
    if (!wrong && to->term == from->term) {
        change = CHANGE_KEEP;
        wrong = wrong_keep(from, to);
    } else if (!wrong && to->term == from->term + 1 && from->system_id != 0 && to->system_id != from->system_id) {
        change = CHANGE_UPGRADE;
        wrong = wrong_upgrade(from, to);
    } else if (!wrong && to->term == from->term + 1) {
        change = CHANGE_TAKEOVER;
        wrong = wrong_takeover(from, to);
    } else if (!wrong) {
        wrong = "the term must stay the same or increase by one";
    }
    if (wrong && why)
        *why = wrong;
    return wrong ? CHANGE_ILLEGAL : change;
}
