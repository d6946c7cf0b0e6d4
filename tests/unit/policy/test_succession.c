/* The choice of a successor: a row for each line of policy/README.md, and for each rule a row that fails without it. */
#define PGMESH_MUTANTS
#include "policy/candidate.c"  // NOLINT(bugprone-suspicious-include)
#include "policy/succession.c" // NOLINT(bugprone-suspicious-include)
#include "tests/unit/support/suite.h"

#include <string.h>

enum mutant mutant_active;

enum { NOBODY = -1, DB1, DB2, DB3, END = 100 << 20, SEAL_WAIT_MS = 40 };

/* How a standby differs from one that is synchronous, streams, and has sealed and replayed the WAL up to END. */
enum trait {
    NAMED = 1 << 0,
    DEFECT = 1 << 1,
    REMOTE = 1 << 2,
    SAME_SITE = 1 << 3,
    FAVORED = 1 << 4, /* by its priority */
    UNLISTED = 1 << 5,
    CONFIRMS_OFF = 1 << 6 | UNLISTED,
    CLOSED = 1 << 7 | DEFECT,
    UNFIT = 1 << 8,
    TOO_LOSSY = 1 << 9,
    UNPROVEN = 1 << 10,
    BARRED = 1 << 11,
    UNSEALED = 1 << 12,
    REPLAYING = 1 << 13,
    BACKLOG = 1 << 14,
    TARGET = 1 << 15,
    WORSE_THAN_PRIMARY = 1 << 16,
    CUT_OFF = 1 << 17,
    BEHIND = 1 << 18, /* by a byte */
    FAR_BEHIND = 1 << 19
};

static const struct row {
    const char *name;
    unsigned db2, db3;
    int who;
    enum mutant without; /* The row fails under this mutant. */
    const char *why;     /* why not the other one */
    enum succession_wait wait;
    int awaited;
    int64_t wait_ms, passed_ms;
    enum occasion occasion;
    bool is_async, is_near, is_recovery, is_ordered, accepts_loss, needs_loss, has_rival;
} rows[] = {
    // clang-format off
    /* Who may take over */
    {"a barred standby does not", BARRED, BEHIND, .who = DB3},
    {"nobody, if all are barred", BARRED, BARRED, .who = NOBODY},
    {"one that has not replayed does not", REPLAYING, 0, .who = DB3, .passed_ms = SEAL_WAIT_MS},
    {"beyond max_loss, only by an order", TOO_LOSSY, BARRED, .who = DB2, .is_async = true, .needs_loss = true},
    {"after a recovery, no WAL is passed over", BEHIND, BARRED, .who = DB2, .without = MUTANT_RECOVERY_PASSES_WAL, .is_recovery = true, .needs_loss = true},

    /* Who is preferred */
    {"the most WAL", BEHIND | NAMED, DEFECT, .who = DB3, .without = MUTANT_NOT_BEST_SEALED, .why = "wal"},
    {"the named one", 0, NAMED | DEFECT, .who = DB3, .without = MUTANT_NAME_IGNORED, .why = "named"},
    {"fewer defects", DEFECT, REMOTE, .who = DB3, .without = MUTANT_DEFECTS_IGNORED, .why = "defects"},
    {"the region", REMOTE, BACKLOG, .who = DB3, .without = MUTANT_REGION_IGNORED, .why = "region"},
    {"less to replay", BACKLOG | SAME_SITE, 0, .who = DB3, .without = MUTANT_BACKLOG_IGNORED, .why = "backlog"},
    {"the site", FAVORED, SAME_SITE, .who = DB3, .without = MUTANT_SITE_IGNORED, .why = "site"},
    {"the priority", 0, FAVORED, .who = DB3, .without = MUTANT_PRIORITY_IGNORED, .why = "priority"},
    {"the lowest id", UNLISTED, 0, .who = DB2, .why = "id"},
    {"an unreachable standby gives way", CLOSED, BEHIND, .who = DB3, .without = MUTANT_UNREACHABLE_WINS, .why = "defects"},
    {"but not without a proof", CLOSED, BEHIND | UNPROVEN, .who = DB2, .without = MUTANT_UNPROVEN_REPLACES},
    {"nor to an unfit one", CLOSED, BEHIND | UNFIT, .who = DB2, .without = MUTANT_UNFIT_REPLACES, .is_async = true},
    {"nor beyond max_loss", CLOSED, BEHIND | TOO_LOSSY, .who = DB2, .without = MUTANT_UNFIT_REPLACES, .is_async = true},
    {"nor if it was named", CLOSED | NAMED, BEHIND, .who = DB2},
    {"nor after a recovery", CLOSED, BEHIND, .who = DB2, .is_recovery = true},
    {"a switchover ignores the WAL", BEHIND | BACKLOG, 0, .who = DB2, .without = MUTANT_SWITCHOVER_BY_WAL, .why = "id", .occasion = OCCASION_SWITCHOVER},
    {"but not a lack of megabytes", FAR_BEHIND | FAVORED | SAME_SITE, 0, .who = DB3, .without = MUTANT_BACKLOG_IGNORED, .why = "backlog", .occasion = OCCASION_SWITCHOVER},
    {"for which it does not leave the region", FAR_BEHIND, REMOTE, .who = DB2, .without = MUTANT_REGION_IGNORED, .why = "region", .occasion = OCCASION_SWITCHOVER},
    {"it prefers a synchronous standby", UNLISTED, 0, .who = DB3, .without = MUTANT_SYNCHRONOUS_IGNORED, .why = "synchronous", .occasion = OCCASION_SWITCHOVER},

    /* What is waited for */
    {"a seal", UNSEALED, 0, .who = DB3, .without = MUTANT_SEALS_UNAWAITED, .wait = WAIT_SEAL, .awaited = DB2, .wait_ms = SEAL_WAIT_MS},
    {"for seal_wait", UNSEALED, 0, .who = DB3, .passed_ms = SEAL_WAIT_MS},
    {"not that of one with confirms = off", UNSEALED | CONFIRMS_OFF, 0, .who = DB3, .without = MUTANT_ALL_AWAITED},
    {"except in async mode", UNSEALED | CONFIRMS_OFF, 0, .who = DB3, .without = MUTANT_SEALS_UNAWAITED, .wait = WAIT_SEAL, .awaited = DB2, .wait_ms = SEAL_WAIT_MS, .is_async = true},
    {"nor that of a remote one under near", UNSEALED | REMOTE | UNLISTED, 0, .who = DB3, .without = MUTANT_ALL_AWAITED, .is_near = true},
    {"the target of a switchover", UNSEALED | TARGET, 0, .who = DB3, .without = MUTANT_FAVORITE_UNAWAITED, .wait = WAIT_FAVORITE, .awaited = DB2, .wait_ms = 1000},
    {"the replay of a named standby", REPLAYING | NAMED, 0, .who = DB3, .without = MUTANT_FAVORITE_UNAWAITED, .wait = WAIT_FAVORITE, .awaited = DB2, .wait_ms = 1000},
    {"of a local one", REPLAYING, REMOTE, .who = DB3, .without = MUTANT_FAVORITE_UNAWAITED, .wait = WAIT_FAVORITE, .awaited = DB2, .wait_ms = 1000},
    {"of a reachable one", REPLAYING | BEHIND, CLOSED, .who = DB3, .without = MUTANT_FAVORITE_UNAWAITED, .wait = WAIT_FAVORITE, .awaited = DB2, .wait_ms = 1000},
    {"for 25 times seal_wait", REPLAYING | NAMED, 0, .who = DB3, .passed_ms = 1000},
    {"WAL in async mode", BARRED, BEHIND, .who = DB3, .without = MUTANT_WAL_UNAWAITED, .wait = WAIT_WAL, .awaited = DB2, .wait_ms = 10000, .is_async = true},
    {"for 10 s", BARRED, BEHIND, .who = DB3, .passed_ms = 10000, .is_async = true},
    {"a primary that restarts", WORSE_THAN_PRIMARY, 0, .who = DB2, .without = MUTANT_PRIMARY_UNAWAITED, .wait = WAIT_PRIMARY, .awaited = DB1, .wait_ms = 30000},
    {"for 30 s", WORSE_THAN_PRIMARY, 0, .who = DB2, .passed_ms = 30000},
    {"not after an order", WORSE_THAN_PRIMARY, 0, .who = DB2, .is_ordered = true},
    {"except in async mode", WORSE_THAN_PRIMARY, 0, .who = DB2, .without = MUTANT_PRIMARY_UNAWAITED, .wait = WAIT_PRIMARY, .awaited = DB1, .wait_ms = 30000, .is_ordered = true, .is_async = true},
    {"and never if a loss is accepted", WORSE_THAN_PRIMARY | BEHIND, BARRED, .who = DB2, .without = MUTANT_FORCED_WAITS, .is_ordered = true, .accepts_loss = true, .is_async = true},

    /* The forecast */
#define FORECAST .occasion = OCCASION_FORECAST
    {"any streaming standby may get the last WAL", 0, 0, .who = DB2, .without = MUTANT_RIVALS_UNFORESEEN, .why = "id", FORECAST, .has_rival = true},
    {"but no other", 0, CUT_OFF | BEHIND, .who = DB2, .why = "wal", FORECAST},
    {"nor one that is far behind", 0, FAR_BEHIND, .who = DB2, .why = "wal", FORECAST},
    {"a small lead hides no defect", DEFECT, BEHIND, .who = DB3, .without = MUTANT_LEAD_HIDES_DEFECT, .why = "defects", FORECAST, .has_rival = true},
    {"unless the other receives nothing", DEFECT, BEHIND | CUT_OFF, .who = DB2, .why = "wal", FORECAST},
    {"a long replay loses", BACKLOG, BEHIND, .who = DB3, .without = MUTANT_REPLAY_UNFORESEEN, .why = "backlog", FORECAST, .has_rival = true},
    {"so does a standby that is not awaited", CONFIRMS_OFF, 0, .who = DB3, .without = MUTANT_UNAWAITED_FORESEEN, .why = "confirms", FORECAST, .has_rival = true},
    {"an unreachable standby that is not needed cannot win", CLOSED | UNLISTED, FAR_BEHIND, .who = DB3, .without = MUTANT_UNREACHABLE_WINS, .why = "defects", FORECAST},
    {"one whose seal is needed can", CLOSED, FAR_BEHIND, .who = DB2, .without = MUTANT_UNPROVEN_REPLACES, .why = "wal", FORECAST},
    // clang-format on
};

static bool has(unsigned traits, enum trait trait)
{
    return (traits & trait) == trait;
}

static struct candidate make_standby(int member, unsigned traits)
{
    struct sealed at = {.id = (member_id)(member + 1), .dir = 1, .wal_term = 1, .lsn = END};
    at.lsn -= has(traits, FAR_BEHIND) ? END / 2 : has(traits, BEHIND);

    return (struct candidate){.sealed = at,
                              .end = at,
                              .named = has(traits, NAMED),
                              .eligible = !has(traits, BARRED),
                              .defects = has(traits, DEFECT),
                              .backlog_bytes = has(traits, BACKLOG) ? END / 2 : 0,
                              .remote = has(traits, REMOTE),
                              .same_site = has(traits, SAME_SITE),
                              .priority = has(traits, FAVORED) ? 200 : 100,
                              .synchronous = !has(traits, UNLISTED),
                              .confirms = !has(traits, CONFIRMS_OFF),
                              .is_unreachable = has(traits, CLOSED),
                              .is_fit = !has(traits, UNFIT),
                              .loses_too_much = has(traits, TOO_LOSSY),
                              .is_streaming = !has(traits, CUT_OFF),
                              .is_asked = true,
                              .has_sealed = !has(traits, UNSEALED),
                              .counts = true,
                              .is_willing = !has(traits, BARRED),
                              .is_replaying = has(traits, REPLAYING),
                              .is_ready = !(traits & (BARRED | UNSEALED | REPLAYING)),
                              .is_proven = !has(traits, UNPROVEN),
                              .is_target = has(traits, TARGET),
                              .awaits_primary = has(traits, WORSE_THAN_PRIMARY)};
}

static void describe(const struct row *row, struct record *r, struct succession *s)
{
    *r =
        (struct record){.primary = DB1 + 1, .durability = row->is_async ? DURABILITY_ASYNC : DURABILITY_SYNC};
    *s = (struct succession){
        .occasion = row->occasion,
        .record = r,
        .is_recovery = row->is_recovery,
        .is_ordered = row->is_ordered,
        .accepts_loss = row->accepts_loss,
        .seal_wait_ms = row->occasion == OCCASION_ELECTION ? SEAL_WAIT_MS : 0,
        .gone_ms = row->passed_ms,
        .sufficed_ms = row->passed_ms,
        .n = 3,
        .of = {{.sealed.id = DB1 + 1}, make_standby(DB2, row->db2), make_standby(DB3, row->db3)}};

    for (int i = DB2; i <= DB3; i++)
        if (s->of[i].synchronous && !row->is_async)
            sync_set_add(&r->sync[0], s->of[i].sealed.id, 1);
    r->sync[0].k = 1;
    for (int i = DB2; i <= DB3; i++)
        s->of[i].is_awaited = succession_awaits(r, row->is_near, &s->of[i]);
}

static bool comes_true(const struct row *row, enum mutant mutant)
{
    struct record r;
    struct succession s;

    mutant_active = mutant;
    describe(row, &r, &s);
    struct choice c = succession_choose(&s);
    if (c.who != row->who || c.who == NOBODY)
        return c.who == row->who;

    int other = DB2 + DB3 - c.who;
    if (c.wait != row->wait ||
        (c.wait != WAIT_NONE && (c.awaited != row->awaited + 1 || c.wait_ms != row->wait_ms)))
        return false;
    return c.needs_loss == row->needs_loss && c.rivals == (row->has_rival ? 1U << other : 0) &&
           (row->why == NULL || strcmp(c.why[other], row->why) == 0);
}

START_TEST(choice)
{
    const struct row *row = &rows[_i];

    ck_assert_msg(comes_true(row, MUTANT_NONE), "%s", row->name);
    ck_assert_msg(row->without == MUTANT_NONE || !comes_true(row, row->without), "mutant of: %s", row->name);
}
END_TEST

/* db3 asks how many turns it lets pass. */
static const struct turn {
    const char *name;
    unsigned db2, db3;
    int rank;
    bool is_async;
} turns[] = {
    {"the better one goes first", 0, 0, .rank = 1},
    {"a small lead does not count", FAVORED, 0, .rank = 1},
    {"a large one does", FAVORED | FAR_BEHIND, 0, .rank = 0},
    {"a barred one takes no turn", BARRED, 0, .rank = 0},
    {"a named one gets four", NAMED, FAVORED, .rank = 4},
    {"and waits for nobody", 0, NAMED | FAR_BEHIND, .rank = 0},
    {"one with confirms = off goes last", CONFIRMS_OFF, 0, .rank = 0},
    {"except in async mode", CONFIRMS_OFF, 0, .rank = 1, .is_async = true},
};

static int rank_db3(const struct turn *turn, enum mutant mutant)
{
    struct record r;
    struct succession s;

    mutant_active = mutant;
    describe(&(struct row){.db2 = turn->db2, .db3 = turn->db3, .is_async = turn->is_async}, &r, &s);
    s.of[DB2].sealed.lsn += 1;
    s.of[DB3].sealed.lsn += 2;
    return succession_rank(&s, DB3);
}

START_TEST(order_of_asking)
{
    ck_assert_msg(rank_db3(&turns[_i], MUTANT_NONE) == turns[_i].rank, "%s", turns[_i].name);
}
END_TEST

START_TEST(every_mutant_is_noticed)
{
    for (enum mutant m = MUTANT_COUNT + 1; m < MUTANT_END; m++) {
        bool is_noticed = rank_db3(&turns[0], m) != turns[0].rank;
        for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
            is_noticed |= rows[i].without == m;
        ck_assert_msg(is_noticed, "mutant %d of SUCCESSION_MUTANT_LIST", (int)(m - MUTANT_COUNT));
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("succession");
    TCase *t = suite_case(s, "rows");

    tcase_add_loop_test(t, choice, 0, ROWS(rows));
    tcase_add_loop_test(t, order_of_asking, 0, ROWS(turns));
    tcase_add_test(t, every_mutant_is_noticed);
    return suite_run(s);
}
