/* Runs the planner against a small model of the disk, and visits every state that can be reached.
 *
 * From each state, every goal is pursued with a fault at each store and action, singly and in pairs: a crash, a full
 * disk, a lost source, or a new goal.  The states in which those runs end are visited in turn, so longer series of
 * faults are covered too.  The model's actions do whatever they are told, and only the planner protects the data. */
// LINK: node/pg/plan/data_plan.c node/pg/plan/pg_evidence.c
#include "node/pg/plan/data_plan.h"

#include <string.h>

#include "tests/unit/support/suite.h"

enum { STATES_MAX = 4000, PLANS_MAX = 40, FAULTS_MAX = 2, OLD_SYSTEM = 15, NEW_SYSTEM = 17, LAST_ID = 9 };

enum contents {
    NOTHING,
    BEHIND,    /* The cluster has all its WAL. */
    DIVERGED,  /* It has commits that the cluster lacks, which can be saved. */
    UNSAVABLE, /* Likewise, but they cannot be saved. */
    FOREIGN,
    CURRENT,  /* A complete copy of the primary. */
    UPGRADED, /* The new data of a command's job. */
    /* No server may start on these. */
    TORN,
    PARTIAL,
    LINKED /* Incomplete, with hard links into the data directory. */
};

struct disk {
    enum contents root, fresh, kept;
    bool is_half_moved;  /* Only some entries of a directory that cannot be renamed have been moved. */
    bool is_wal_saved;   /* DATA.diverged has the diverged commits. */
    bool is_local_saved; /* What exists only on this host has been moved aside. */
    bool has_back;       /* The data for a rollback are in DATA.old, or were put into service. */
};

struct state {
    struct disk disk;
    struct data_record record;
};

static const struct row {
    const char *name;
    enum contents root;
    enum data_job_kind job;
    bool is_fixed, prefers_clone, may_relink;
} rows[] = {
    {"an empty directory", NOTHING, .job = JOB_NONE},
    {"a standby that is behind", BEHIND, .job = JOB_NONE},
    {"a former primary", DIVERGED, .job = JOB_NONE},
    {"a former primary that is faster to clone", DIVERGED, .prefers_clone = true},
    {"a former primary whose WAL is gone", UNSAVABLE, .job = JOB_NONE},
    {"another cluster's data", FOREIGN, .job = JOB_NONE},
    {"a standby on a mount point", BEHIND, .is_fixed = true},
    {"a former primary on a mount point", DIVERGED, .is_fixed = true},
    {"the only copy on a mount point", UNSAVABLE, .is_fixed = true},
    {"a standby after an upgrade", BEHIND, .may_relink = true},
    {"an upgrade", BEHIND, .job = JOB_UPGRADE},
    {"an upgrade with links", BEHIND, .job = JOB_UPGRADE_LINK},
    {"a restore", BEHIND, .job = JOB_RESTORE},
    {"a restore on a mount point", BEHIND, .job = JOB_RESTORE, .is_fixed = true},
    {"a rollback or an undo", BEHIND, .job = JOB_BACK},
};
static const struct row *row;

enum fault {
    NO_FAULT,
    CRASH_BEFORE,
    CRASH_DURING,
    CRASH_AFTER,
    FULL_DISK,
    LOST_SOURCE,
    NEW_GOAL,
    FAULT_KINDS
};

struct run {
    struct state *state;
    struct data_facts facts;
    const struct data_goal *goal;
    struct {
        int point;
        enum fault kind;
    } faults[FAULTS_MAX];
    int points;
};

static struct state states[STATES_MAX];
static int n_states;
static unsigned performed; /* Each action that has ever run has a bit. */

/* Check's own assertions make a system call even if they pass, which is too slow for millions of runs. */
static void require(bool holds, const char *failure)
{
    if (!holds)
        ck_abort_msg("%s: %s", row->name, failure);
}

static enum fault take_fault(struct run *r)
{
    enum fault fault = NO_FAULT;
    r->points++;
    for (int i = 0; i < FAULTS_MAX; i++)
        fault = r->faults[i].point == r->points ? r->faults[i].kind : fault;
    r->facts.is_interrupted = r->facts.is_interrupted || fault == NEW_GOAL;
    return fault;
}

/* ---- the actions ---- */

static enum data_result examine(struct run *r, enum fault fault, bool for_rewind)
{
    struct disk *d = &r->state->disk;
    const struct data_record *record = &r->state->record;
    struct pg_evidence *e = &r->facts.evidence;
    if (fault == LOST_SOURCE)
        return for_rewind ? RESULT_LATER : RESULT_FAILED;
    bool saves = for_rewind || record->saved.timeline != 0;
    d->is_wal_saved = d->is_wal_saved || (saves && d->root == DIVERGED && fault != FULL_DISK);
    *e = (struct pg_evidence){.holding = d->root == NOTHING   ? HOLDING_NOTHING
                                         : d->root == FOREIGN ? HOLDING_FOREIGN
                                         : record->is_torn    ? HOLDING_TORN
                                                              : HOLDING_OURS,
                              .base = BASE_SHARED,
                              .chain = d->root == UNSAVABLE  ? CHAIN_BROKEN
                                       : d->root == DIVERGED ? CHAIN_WHOLE
                                                             : CHAIN_EMPTY,
                              .is_copy_read = saves && d->is_wal_saved,
                              .is_only_copy = !for_rewind && record->is_only_copy,
                              .is_fixed = row->is_fixed};
    if (for_rewind) {
        r->facts.saved.timeline = d->root == DIVERGED;
        r->facts.prefers_clone = row->prefers_clone && !pg_evidence_find_objection(e);
    } else {
        r->facts.may_relink = row->may_relink && d->root == BEHIND;
        r->facts.may_resume = true;
    }
    return RESULT_DONE;
}

static enum data_result rewind_root(struct disk *d, enum fault fault)
{
    require(d->is_local_saved, "a rewind overwrites this host's own files");
    if (fault == LOST_SOURCE)
        return RESULT_LATER;
    d->root = fault == NO_FAULT || fault == CRASH_AFTER ? CURRENT : TORN;
    return d->root == CURRENT ? RESULT_DONE : RESULT_FAILED;
}

static enum data_result make_fresh(struct run *r, enum data_action action, bool succeeds)
{
    struct disk *d = &r->state->disk;
    bool is_back = r->state->record.job.kind == JOB_BACK;
    d->has_back = d->has_back && !is_back;
    if (!succeeds) {
        d->fresh = action == DATA_RELINK ? LINKED : PARTIAL;
        return RESULT_FAILED;
    }
    d->fresh = action == DATA_BUILD ? UPGRADED : CURRENT;
    if (action == DATA_RELINK)
        r->facts.evidence.holding = HOLDING_CARRIED;
    return RESULT_DONE;
}

static enum data_result check_new(struct run *r)
{
    if (r->state->disk.root == UPGRADED)
        return RESULT_UNTOUCHED;
    bool links = r->state->record.job.kind == JOB_UPGRADE_LINK;
    r->facts.evidence =
        (struct pg_evidence){links ? HOLDING_CARRIED : HOLDING_SUPERSEDED, .is_fixed = row->is_fixed};
    return r->state->disk.fresh == UPGRADED ? RESULT_DONE : RESULT_FAILED;
}

static enum data_result move(struct run *r, enum data_action action, bool succeeds)
{
    struct disk *d = &r->state->disk;
    bool keeps = r->state->record.job.keeps_old;
    d->is_half_moved = row->is_fixed && !succeeds;
    if (!succeeds)
        return RESULT_FAILED;
    if (action == DATA_MOVE_OUT && d->root != NOTHING) {
        require(!keeps || !row->is_fixed, "a mount point is to be renamed");
        /* A later DATA.old gets another name, so the model remembers the one that matters. */
        if (keeps && d->kept == NOTHING)
            d->kept = d->root;
        d->root = NOTHING;
    } else if (action == DATA_MOVE_IN && d->fresh != NOTHING) {
        require(d->root == NOTHING && (d->fresh == CURRENT || d->fresh == UPGRADED),
                "a bad directory is moved in");
        d->has_back = d->has_back || r->state->record.job.kind == JOB_BACK;
        d->root = d->fresh;
        d->fresh = NOTHING;
    }
    return RESULT_DONE;
}

static enum data_result perform(struct run *r, enum data_action action, enum fault fault)
{
    struct disk *d = &r->state->disk;
    bool works = fault != FULL_DISK && fault != CRASH_DURING;
    performed |= 1u << action;
    switch (action) {
    case DATA_EXAMINE_FORK:
    case DATA_EXAMINE_OLD: return examine(r, fault, action == DATA_EXAMINE_FORK);
    case DATA_REWIND: return rewind_root(d, fault);
    case DATA_RELINK:
    case DATA_COPY:
    case DATA_BUILD: return make_fresh(r, action, works && fault != LOST_SOURCE && fault != NEW_GOAL);
    case DATA_CHECK_NEW: return works ? check_new(r) : RESULT_FAILED;
    case DATA_MOVE_OUT:
    case DATA_MOVE_IN: return move(r, action, works);
    case DATA_SAVE_LOCAL: /* A directory that cannot be kept is rewound without them. */
        d->is_local_saved = d->is_local_saved || works || row->is_fixed;
        r->facts.evidence.has_unsaved = !works;
        return fault == LOST_SOURCE ? RESULT_FAILED : RESULT_DONE;
    case DATA_DISCARD:
        if (works && r->state->record.job.kind == JOB_BACK)
            d->has_back = d->has_back || d->fresh != NOTHING;
        d->fresh = works ? NOTHING : d->fresh;
        break;
    default: break;
    }
    return works ? RESULT_DONE : RESULT_FAILED;
}

/* ---- a run ---- */

static bool is_same_record(const struct data_record *a, const struct data_record *b)
{
    return a->id == b->id && a->is_torn == b->is_torn && a->is_only_copy == b->is_only_copy &&
           a->is_unique == b->is_unique && a->owes_roles == b->owes_roles &&
           a->saved.timeline == b->saved.timeline && a->job.kind == b->job.kind &&
           a->job.step == b->job.step && a->job.id == b->job.id && a->job.keeps_old == b->job.keeps_old;
}

static void check_copies(const struct state *s)
{
    const struct disk *d = &s->disk;
    bool is_precious = row->root == DIVERGED || row->root == UNSAVABLE || row->root == FOREIGN;
    require(!is_precious || d->root == row->root || d->kept == row->root || d->is_wal_saved,
            "the only copy was destroyed");
    require(row->job != JOB_BACK || d->has_back || s->record.job.kind == JOB_BACK,
            "the data for the rollback were forgotten");
    bool must_keep = row->job != JOB_NONE && row->job != JOB_UPGRADE_LINK && !row->is_fixed;
    require(!must_keep || d->root != UPGRADED || d->kept == BEHIND, "there is no way back");
}

static void check_start(const struct run *r)
{
    const struct disk *d = &r->state->disk;
    require(d->root < TORN && !d->is_half_moved, "a server starts on a torn directory");
    require(d->fresh != LINKED || r->facts.results[DATA_DISCARD] == RESULT_FAILED,
            "a server starts beside links into its files");
    require(r->state->record.id == 0 || d->root == CURRENT || d->root == BEHIND || d->root == UPGRADED,
            "diverged data have got a new id");
}

/* Does what pg_data_run() does, and returns the verdict, or DATA_AGAIN after a crash. */
static enum data_action run_plans(struct run *r)
{
    struct state *s = r->state;
    struct data_record known = s->record;
    for (int i = 0; i < PLANS_MAX; i++) {
        r->facts.is_fixed = row->is_fixed;
        r->facts.data = s->disk.root != NOTHING || (s->disk.is_half_moved && known.job.step == JOB_MOVING_IN)
                            ? DATA_PRESENT
                            : DATA_ABSENT;
        r->facts.fresh = s->disk.fresh != NOTHING ? DATA_PRESENT : DATA_ABSENT;
        const struct data_plan p = data_plan(r->goal, &known, &r->facts);
        if (!is_same_record(&p.record, &known)) {
            enum fault fault = take_fault(r);
            if (fault == CRASH_DURING || fault == LOST_SOURCE)
                return DATA_AGAIN; /* A store is atomic, and needs no source. */
            if (fault != CRASH_BEFORE && fault != FULL_DISK)
                s->record = p.record;
            if (fault == CRASH_BEFORE || fault == CRASH_AFTER || (fault == FULL_DISK && p.must_store))
                return fault == FULL_DISK ? DATA_FAIL : DATA_AGAIN;
            known = p.record;
        }
        if (p.action == DATA_PROCEED && r->goal->want == WANT_SERVER)
            check_start(r);
        if (p.action > DATA_STORE)
            return p.action;
        if (p.action == DATA_STORE)
            continue;
        require(p.action < DATA_REWIND || is_same_record(&known, &s->record),
                "an action runs before its record is stored");
        enum fault fault = take_fault(r);
        if (fault != CRASH_BEFORE)
            data_note_result(&r->facts, p.action, perform(r, p.action, fault));
        check_copies(s);
        if (fault >= CRASH_BEFORE && fault <= CRASH_AFTER)
            return DATA_AGAIN;
    }
    require(false, "the run does not end");
    return DATA_FAIL;
}

/* ---- the search ---- */

/* The states with the same disk form a list, so that a search is short.  Numbers start at 1, and 0 ends a list. */
enum { CONTENTS_KINDS = LINKED + 1, DISK_FLAGS = 4 };
static int last_with_disk[CONTENTS_KINDS][CONTENTS_KINDS][CONTENTS_KINDS][1 << DISK_FLAGS];
static int earlier_with_disk[STATES_MAX];

static void remember(const struct state *s)
{
    const struct disk *d = &s->disk;
    int flags = d->is_half_moved | d->is_wal_saved << 1 | d->is_local_saved << 2 | d->has_back << 3;
    int *last = &last_with_disk[d->root][d->fresh][d->kept][flags];

    for (int number = *last; number != 0; number = earlier_with_disk[number - 1])
        if (is_same_record(&states[number - 1].record, &s->record))
            return;

    ck_assert_int_lt(n_states, STATES_MAX);
    earlier_with_disk[n_states] = *last;
    states[n_states++] = *s;
    *last = n_states;
}

/* Runs with the first `depth` faults of `pattern`, and then with one more at each later point. */
static void try_faults(const struct state *from, const struct run *pattern, int depth)
{
    struct state s = *from;
    struct run r = *pattern, more = *pattern;
    r.state = &s;
    run_plans(&r);
    remember(&s);
    for (int point = depth ? pattern->faults[depth - 1].point + 1 : 1;
         depth < FAULTS_MAX && point <= r.points; point++)
        for (int kind = CRASH_BEFORE; kind < FAULT_KINDS; kind++) {
            more.faults[depth].point = point;
            more.faults[depth].kind = (enum fault)kind;
            try_faults(from, &more, depth + 1);
        }
}

static void check_clone_order(struct state s, uint64_t system_id)
{
    const struct data_goal clone = {WANT_CLONE, LAST_ID, .system_id = system_id};
    for (int i = 0; i < 3 && data_find_id(&s.record) != LAST_ID; i++) {
        struct run r = {.state = &s, .goal = &clone};
        /* pgmesh names the remedy if it can neither drop nor rename the directory, and the operator follows it. */
        if (run_plans(&r) == DATA_FAIL && s.record.is_unique && row->is_fixed) {
            s.disk.kept = s.disk.kept == NOTHING ? s.disk.root : s.disk.kept;
            s.disk.root = NOTHING;
        }
    }
    struct run r = {.state = &s, .goal = &(struct data_goal){WANT_SERVER, LAST_ID, .system_id = system_id}};
    require(run_plans(&r) == DATA_PROCEED && s.disk.root == CURRENT && s.record.id == LAST_ID &&
                s.record.job.kind == JOB_NONE,
            "a clone order does not end in a standby");
}

static void visit_states(void)
{
    bool is_back = row->job >= JOB_BACK;
    const struct data_goal goals[] = {{.want = WANT_NOTHING},
                                      {WANT_SERVER, 1, .system_id = OLD_SYSTEM},
                                      {WANT_SERVER, 1, .system_id = NEW_SYSTEM},
                                      {WANT_REWIND, 1, .system_id = OLD_SYSTEM},
                                      {WANT_CLONE, 1, .system_id = OLD_SYSTEM},
                                      {WANT_CLONE, 2, .system_id = NEW_SYSTEM},
                                      {WANT_UPGRADE, 1, NEW_SYSTEM, is_back}};
    n_states = 0;
    memset(last_with_disk, 0, sizeof last_with_disk);
    remember(&(struct state){.disk = {.root = row->root, .has_back = row->job == JOB_BACK},
                             .record.job = {.kind = row->job, .system_id = row->job ? NEW_SYSTEM : 0}});
    for (int i = 0; i < n_states; i++) {
        check_clone_order(states[i], OLD_SYSTEM);
        check_clone_order(states[i], NEW_SYSTEM);
        for (int k = 0; k < ROWS(goals); k++)
            try_faults(&states[i], &(struct run){.goal = &goals[k]}, 0);
    }
}

START_TEST(survives_every_pair_of_faults)
{
    row = &rows[_i];
    visit_states();
    unsigned needed = 1u << DATA_COPY | 1u << DATA_MOVE_OUT | 1u << DATA_MOVE_IN | 1u << DATA_REWIND;
    needed |=
        (row->job ? 1u << DATA_BUILD | 1u << DATA_CHECK_NEW : 0) | (row->may_relink ? 1u << DATA_RELINK : 0);
    if ((row->root == UNSAVABLE && row->is_fixed) || row->prefers_clone)
        needed &= ~(1u << DATA_REWIND);
    EXPECT((performed & needed) == needed, row);
}
END_TEST

static enum data_action plan_once(enum data_want want, struct data_record *r, const struct data_facts *f)
{
    const struct data_plan p = data_plan(&(struct data_goal){want, .id = 1}, r, f);
    *r = p.record;
    return p.action;
}

START_TEST(does_nothing_on_what_it_cannot_read)
{
    for (int want = WANT_NOTHING; want <= WANT_UPGRADE; want++) {
        struct data_record r = {0};
        ck_assert_int_eq(
            plan_once((enum data_want)want, &r, &(struct data_facts){.is_record_unreadable = true}),
            DATA_FAIL);
        r.job = (struct data_job){.kind = JOB_CLONE, .step = JOB_MOVING_OUT};
        ck_assert_int_eq(plan_once((enum data_want)want, &r, &(struct data_facts){.data = DATA_PRESENT}),
                         DATA_FAIL);
    }
}
END_TEST

START_TEST(waits_for_the_volume_of_a_swap)
{
    const struct data_facts gone = {.data = DATA_ABSENT, .fresh = DATA_ABSENT, .is_fixed = true};
    struct data_record r = {.job = {.kind = _i ? JOB_UPGRADE : JOB_CREATE, .step = JOB_MOVING_IN}};
    ck_assert(plan_once(WANT_NOTHING, &r, &gone) == DATA_FAIL && data_is_swapping(&r));
    ck_assert(plan_once(WANT_SERVER, &r, &gone) == DATA_FAIL && data_is_swapping(&r));
    ck_assert(plan_once(WANT_CLONE, &r, &gone) == DATA_STORE && !data_is_swapping(&r) && r.is_torn);
}
END_TEST

START_TEST(leaves_a_running_command_its_directory)
{
    const struct data_facts busy = {.data = DATA_PRESENT, .is_preparing = true};
    struct data_record r = {.job = {.kind = JOB_RESTORE}};
    ck_assert_int_eq(plan_once(WANT_SERVER, &r, &busy), DATA_PROCEED);
    ck_assert_int_eq(plan_once(WANT_CLONE, &r, &busy), DATA_AWAIT_COMMAND);
}
END_TEST

/* Once the promotion has written its history file, no number of further attempts may forget that. */
START_TEST(remembers_a_cutover_that_left_the_timeline)
{
    struct data_record r = {.cutover = {.is_set = true, .parent = 3, .fork = 77}};
    data_abandon_cutover(&r, 3 + CUTOVER_TIMELINES_SKIPPED - 1 + (uint32_t)_i);
    data_abandon_cutover(&r, 3);
    ck_assert(!r.cutover.is_set && r.stranded.is_set == (_i == 1) && r.stranded.fork == (_i ? 77 : 0));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("data_plan");
    TCase *all = suite_case(suite, "data_plan");
    tcase_add_loop_test(all, survives_every_pair_of_faults, 0, ROWS(rows));
    tcase_add_test(all, does_nothing_on_what_it_cannot_read);
    tcase_add_loop_test(all, waits_for_the_volume_of_a_swap, 0, 2);
    tcase_add_test(all, leaves_a_running_command_its_directory);
    tcase_add_loop_test(all, remembers_a_cutover_that_left_the_timeline, 0, 2);
    return suite_run(suite);
}
