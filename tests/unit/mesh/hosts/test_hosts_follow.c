/* What a host believes of a cluster that it follows, and which news it refuses, by name. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/hosts/follow.h"
#include "tests/unit/support/proposals.h"
#include "tests/unit/support/suite.h"

enum { ALL = 0x1f, THREE = 0x16 /* db2, db3, w2 */, TWO = 0x12, ONE = 1u << (W1 - 1), THREE_OF_FOUR = 0x7 };

static struct follow f;
static struct follow_members members;
static struct hosts_news news;

/* A host that has the base record of the rig. */
static struct rig *begin(void)
{
    struct rig *r = rig_running(W1);
    members = (struct follow_members){.n = (uint8_t)r->core->n_members, .roster = 5};
    memcpy(members.member, r->core->members, sizeof members.member);
    follow_start(&f, &r->core->cluster, decided(r->core), &members);
    f.ballot = decided_ballot(r->core);
    f.route = (struct routing){.term = RIG_TERM, .primary = DB1};
    return r;
}

static bool record_same(const struct record *a, const struct record *b)
{
    uint8_t one[HASH_SIZE], two[HASH_SIZE];
    record_hash(one, a);
    record_hash(two, b);
    return memcmp(one, two, sizeof one) == 0;
}

/* News of one record, and a relay that says that its primary is ready. */
static void news_set(const struct rig *r, const struct proposal *p, uint32_t voters)
{
    const struct certificate *c = rig_certificate(r, p, voters);
    static uint64_t counter;
    news = (struct hosts_news){
        .cluster = r->core->cluster,
        .service = {.counter = ++counter, .term = p->record.term, .ready = true},
        .n_steps = 1,
        .steps = {{.ballot = p->ballot, .record = p->record, .n_accepted = c->n_accepted}}};
    memcpy(news.steps[0].accepted, c->accepted, sizeof c->accepted);
}

/* ---- news that is refused ---------------------------------------------------------------------------------------- */

static void as_is(void)
{
}
static void other_cluster(void)
{
    news.cluster.b[3] ^= 1;
}
static void forged(void)
{
    news.steps[0].accepted[1].signature[5] ^= 1;
}
static void another_record(void)
{
    news.steps[0].record.primary = DB3, news.steps[0].record.primary_dir = 103;
}
static void impossible_record(void)
{
    news.steps[0].record.voters.n = 0;
}
static void no_acceptance(void)
{
    news.steps[0].n_accepted = 0;
}
static void accepted_twice(void)
{
    news.steps[0].accepted[2] = news.steps[0].accepted[1];
}
static void by_a_stranger(void)
{
    news.steps[0].accepted[0].who = 99;
}
static void without_its_line(void)
{
    f.members.n = DB2; /* of db3 and what comes after it the roster that we have does not tell */
}
static void new_key_not_known(void)
{
    f.members.member[DB2 - 1].key[0] ^= 1;
}
static void rekeyed(uint64_t round)
{
    struct member *m = &f.members.member[DB2 - 1];
    m->n_former = 1;
    m->former[0].round = round;
    memcpy(m->former[0].key, m->key, KEY_SIZE);
    m->key[0] ^= 1;
}
static void key_changes(void)
{
    rekeyed(KEY_OPEN);
}
static void key_changed_later(void)
{
    rekeyed(25);
}
static void key_changed_before(void)
{
    rekeyed(15);
}
static void voters_replaced(void)
{
    f.members.reform = (struct reform){.epoch = 1, .nonce = 77};
}
static void said_to_be_recovered(void)
{
    news.steps[0].ballot = (struct ballot){.round = (uint64_t)1 << REFORM_SHIFT, .nonce = 77};
    news.steps[0].n_accepted = 0;
}
static void of_a_later_epoch(void)
{
    news.steps[0].ballot.round |= (uint64_t)1 << REFORM_SHIFT;
}
/* The only voters are ones that the host has never heard of as voters: an observer, and one more. */
static void edit_strangers(struct record *x)
{
    x->voters.n = 1;
    x->voters.v[0].id = APP1;
}
CHANGE(strangers, edit_strangers)

static const struct news_row {
    const char *name;
    struct proposal *(*make)(struct rig *);
    uint32_t voters;
    void (*edit)(void);
    enum follow_refusal refusal;
    bool behind; /* it asks for what it may lack */
} news_rows[] = {
    {"a takeover that a quorum accepted", take, THREE, as_is, FOLLOW_REFUSAL_NONE, false},
    {"a change that a quorum accepted", pause, THREE, as_is, FOLLOW_REFUSAL_NONE, false},
    {"one voter has gone", without_w2, THREE_OF_FOUR, as_is, FOLLOW_REFUSAL_NONE, false},
    {"an observer accepted it as well", take, 1u << (APP1 - 1) | THREE, as_is, FOLLOW_REFUSAL_NONE, false},
    {"of another cluster", take, ALL, other_cluster, FOLLOW_REFUSAL_CLUSTER, false},
    {"of another cluster, under the name of ours", other_nonce, ALL, as_is, FOLLOW_REFUSAL_CLUSTER, false},
    {"of a lower term", older_term, ALL, as_is, FOLLOW_REFUSAL_TERM, false},
    {"older, of the same term", take_low, ALL, as_is, FOLLOW_REFUSAL_REPLAYED, false},
    {"strangers as voters, accepted by them", strangers, 1u << (APP1 - 1), as_is, FOLLOW_REFUSAL_STRANGERS,
     true},
    {"accepted by one", take, ONE, as_is, FOLLOW_REFUSAL_VOTERS, false},
    {"accepted by two of five", take, TWO, as_is, FOLLOW_REFUSAL_VOTERS, false},
    {"accepted by two and an observer", take, 1u << (APP1 - 1) | TWO, as_is, FOLLOW_REFUSAL_VOTERS, false},
    {"accepted by nobody", take, ALL, no_acceptance, FOLLOW_REFUSAL_VOTERS, false},
    {"one of three is shown twice", take, THREE, accepted_twice, FOLLOW_REFUSAL_VOTERS, false},
    {"one of three is forged", take, THREE, forged, FOLLOW_REFUSAL_SIGNATURE, true},
    {"they accepted another record", take, THREE, another_record, FOLLOW_REFUSAL_SIGNATURE, true},
    {"no record could be like that", take, THREE, impossible_record, FOLLOW_REFUSAL_RECORD, false},
    {"accepted by nobody that we know", take, THREE, by_a_stranger, FOLLOW_REFUSAL_STRANGERS, true},
    {"accepted by a member whose line is missing", take, THREE, without_its_line, FOLLOW_REFUSAL_STRANGERS,
     true},
    {"accepted with a new key that is not known yet", take, THREE, new_key_not_known,
     FOLLOW_REFUSAL_SIGNATURE, true},
    {"accepted with the former key while it changes", take, THREE, key_changes, FOLLOW_REFUSAL_NONE, false},
    {"accepted with the former key, before it was retired", take, THREE, key_changed_later,
     FOLLOW_REFUSAL_NONE, false},
    {"accepted with the former key, after that", take, THREE, key_changed_before, FOLLOW_REFUSAL_SIGNATURE,
     true},
    {"of voters that a recovery has replaced", take, ALL, voters_replaced, FOLLOW_REFUSAL_FORMER, false},
    {"said to come of a recovery, and the roster says nothing", take, ALL, said_to_be_recovered,
     FOLLOW_REFUSAL_RECOVERED, true},
    {"of a later epoch, whose beginning is not known", take, ALL, of_a_later_epoch, FOLLOW_REFUSAL_RECOVERED,
     true},
};

START_TEST(one_record)
{
    const struct news_row *row = &news_rows[_i];
    struct rig *r = begin();
    struct record before = f.record;
    news_set(r, row->make(r), row->voters);
    row->edit();
    struct follow_outcome out = follow_news(&f, 0, &news);
    bool taken = row->refusal == FOLLOW_REFUSAL_NONE;
    EXPECT_TEXT(follow_refusal_name(out.refusal), follow_refusal_name(row->refusal), row);
    EXPECT_INT(out.decided, taken, row);
    EXPECT_INT(out.behind, row->behind, row);
    for (int i = 1; i < FOLLOW_REFUSAL_COUNT; i++)
        EXPECT_INT(f.refused[i], i == (int)row->refusal, row);
    if (taken) {
        EXPECT(record_same(&f.record, &news.steps[0].record), row);
        EXPECT_INT(follow_known(&f, 0).ballot.round, 20, row);
    } else {
        EXPECT(record_same(&f.record, &before), row);
        EXPECT_INT(follow_known(&f, 0).ballot.round, RIG_ROUND, row);
        EXPECT(f.route.term == RIG_TERM && f.route.primary == DB1, row);
    }
}
END_TEST

START_TEST(the_same_news_again_is_no_news)
{
    struct rig *r = begin();
    news_set(r, take(r), THREE);
    ck_assert(follow_news(&f, 0, &news).decided);
    struct follow_outcome out = follow_news(&f, 1, &news); /* by the other relay */
    ck_assert(!out.decided && !out.routed && out.refusal == FOLLOW_REFUSAL_NONE);
    news.service.counter--; /* a message of before, by a relay that has said something newer */
    ck_assert_int_eq(follow_news(&f, 0, &news).refusal, FOLLOW_REFUSAL_REPLAYED);
}
END_TEST

/* ---- the route --------------------------------------------------------------------------------------------------- */

START_TEST(a_primary_is_routed_to_when_a_relay_says_that_it_is_ready)
{
    struct rig *r = begin();
    news_set(r, take(r), THREE);
    news.service.ready = false;
    struct follow_outcome out = follow_news(&f, 0, &news);
    ck_assert(out.decided && !out.routed && f.route.primary == DB1);
    news.n_steps = 0;
    news.service = (struct hosts_service){
        .counter = 900, .term = RIG_TERM + 1, .ready = true, .n_replicas = 3, .replicas = {DB3, DB2, W1}};
    out = follow_news(&f, 1, &news);
    ck_assert(out.routed && !out.decided);
    ck_assert(f.route.primary == DB2 && f.route.term == RIG_TERM + 1);
    ck_assert(f.route.n_replicas == 1 && f.route.replicas[0] == DB3); /* neither the primary nor a witness */
    follow_relay_lost(&f, 1);
    ck_assert(f.route.primary == DB2 && follow_known(&f, 1).counter == 0);
}
END_TEST

/* A relay that lies can name no other primary than the record does. */
START_TEST(ready_in_another_term_is_no_word_about_ours)
{
    begin();
    news = (struct hosts_news){.cluster = f.cluster,
                               .service = {.counter = 1, .term = RIG_TERM + 7, .ready = true}};
    ck_assert(!follow_news(&f, 0, &news).routed);
    ck_assert(f.route.term == RIG_TERM && f.route.primary == DB1);
}
END_TEST

static void edit_switchover(struct record *x)
{
    x->switchover_from = DB1, x->switchover_to = DB2, x->switchover_deadline_ms = 9000;
}
START_TEST(a_planned_switchover_holds_poolers)
{
    struct rig *r = begin();
    news_set(r, rig_change(r, 20, edit_switchover), THREE);
    ck_assert(follow_news(&f, 0, &news).routed);
    ck_assert(f.route.successor == DB2 && f.route.hold_ms == 9000 && f.route.primary == DB1);
    rig_decide(r, rig_change(r, 20, edit_switchover));
    news_set(r, rig_takeover(r, 30, DB2), THREE);
    ck_assert(follow_news(&f, 0, &news).routed);
    ck_assert(f.route.successor == MEMBER_NONE && f.route.primary == DB2);
}
END_TEST

/* ---- many steps -------------------------------------------------------------------------------------------------- */

/* Three voters at a time, of which the last goes and another comes: {1 2 3} {2 3 4} {3 4 5} {4 5 1} ... in half steps. */
static int turned;
static void edit_turn(struct record *x)
{
    struct voters *v = &x->voters;
    if (turned++ % 2 == 0) {
        memmove(v->v, v->v + 1, sizeof v->v - sizeof v->v[0]);
        v->n--;
    } else {
        v->v[v->n] = v->v[0];
        v->v[v->n].id = (member_id)(v->v[v->n - 1].id % W2 + 1);
        v->n++;
    }
}

START_TEST(any_number_of_changes_of_voters_can_be_followed)
{
    enum { CHANGES = 67 };
    static struct step steps[CHANGES];
    struct rig *r = begin();
    rig_decide(r, rig_change(r, 20, edit_without_w2));
    rig_decide(r, rig_change(r, 21, edit_without_w1));
    f.record = *decided(r->core);
    f.ballot = decided_ballot(r->core);
    for (uint64_t i = 0; i < CHANGES; i++) {
        struct proposal *p = rig_change(r, 30 + i, edit_turn);
        news_set(r, p, ALL);
        steps[i] = news.steps[0];
        rig_say(r, decided, FRAME_DECIDED, W2, rig_certificate(r, p, ALL));
        ck_assert_int_eq(decided_ballot(r->core).round, 30 + i);
    }
    /* Accepted by its own voters alone, of which the host knows one. */
    uint32_t mask = 0;
    for (int i = 0; i < decided(r->core)->voters.n; i++)
        mask |= 1u << (decided(r->core)->voters.v[i].id - 1);
    news_set(r, rig_change(r, 200, edit_none), mask);
    struct hosts_news now = news;
    struct follow_outcome out = follow_news(&f, 0, &now);
    ck_assert(out.refusal == FOLLOW_REFUSAL_STRANGERS && out.behind);
    for (int at = 0; at < CHANGES; at += NEWS_STEPS_MAX) {
        news.more = at + NEWS_STEPS_MAX < CHANGES;
        news.n_steps = (uint8_t)(news.more ? NEWS_STEPS_MAX : CHANGES - at);
        memcpy(news.steps, steps + at, news.n_steps * sizeof steps[0]);
        out = follow_news(&f, 0, &news);
        ck_assert(out.decided && out.refusal == FOLLOW_REFUSAL_NONE && out.behind == news.more);
    }
    ck_assert(follow_news(&f, 0, &now).decided);
    ck_assert_int_eq(f.ballot.round, 200);
}
END_TEST

/* ---- pgmesh recover ---------------------------------------------------------------------------------------------- */

START_TEST(a_recovered_cluster_is_followed_and_its_former_voters_are_not)
{
    struct rig *r = begin();
    const char *why = "";
    struct voters left = {
        .rule = RULE_MAJORITY, .n = 2, .v = {f.record.voters.v[DB3 - 1], f.record.voters.v[W1 - 1]}};
    struct step reformed = {.record = f.record};
    ck_assert(reform_record(&reformed.record, &left, NULL, &why));
    members.reform = (struct reform){.epoch = 1, .nonce = 77};
    record_hash(members.reform.hash, &reformed.record);
    reformed.ballot = reform_ballot(&members.reform);
    news = (struct hosts_news){.cluster = f.cluster, .n_steps = 1, .steps = {reformed}};

    struct follow_outcome out = follow_news(&f, 0, &news);
    ck_assert(out.refusal == FOLLOW_REFUSAL_RECOVERED &&
              out.behind); /* the roster comes with the next HELLO */
    follow_members_set(&f, &members);
    ck_assert(follow_news(&f, 0, &news).decided);
    ck_assert_uint_eq(f.record.term, 1000000);
    ck_assert(f.route.term == RIG_TERM && f.route.primary == DB1); /* nobody serves in that term */

    news_set(r, take(r), ALL);
    ck_assert_int_eq(follow_news(&f, 0, &news).refusal, FOLLOW_REFUSAL_FORMER);
    ck_assert_uint_eq(f.record.term, 1000000);
    ck_assert_int_eq(f.route.primary, DB1);
}
END_TEST

/* ---- restarts ---------------------------------------------------------------------------------------------------- */

START_TEST(what_is_believed_survives_a_restart)
{
    static uint8_t kept[FOLLOW_KEPT_MAX];
    struct rig *r = begin();
    struct record first = f.record;
    news_set(r, take(r), THREE);
    struct hosts_news taken = news;
    ck_assert(follow_news(&f, 0, &taken).routed);
    size_t n = follow_keep(kept, &f);
    struct follow was = f;

    follow_start(&f, &was.cluster, &first, &members);
    for (size_t cut = 0; cut < n; cut++)
        ck_assert(!follow_recall(&f, kept, cut));
    for (size_t i = 0; i < n; i += 7) {
        kept[i] ^= 1;
        ck_assert(!follow_recall(&f, kept, n) && f.route.term == 0 && f.ballot.round == 0);
        kept[i] ^= 1;
    }
    ck_assert(follow_recall(&f, kept, n));
    ck_assert(record_same(&f.record, &was.record) && ballot_cmp(f.ballot, was.ballot) == 0);
    ck_assert(f.route.term == was.route.term && f.route.primary == DB2);
    news_set(r, older_term(r), ALL);
    ck_assert_int_eq(follow_news(&f, 0, &news).refusal, FOLLOW_REFUSAL_TERM);

    struct record other = first; /* the file of another cluster */
    other.nonce[0] ^= 1;
    follow_start(&f, &was.cluster, &other, &members);
    ck_assert(!follow_recall(&f, kept, n));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("hosts_follow");
    TCase *tcase = suite_case(suite, "news");
    tcase_add_loop_test(tcase, one_record, 0, ROWS(news_rows));
    tcase_add_test(tcase, the_same_news_again_is_no_news);
    tcase_add_test(tcase, any_number_of_changes_of_voters_can_be_followed);
    tcase_add_test(tcase, a_recovered_cluster_is_followed_and_its_former_voters_are_not);
    tcase = suite_case(suite, "the route");
    tcase_add_test(tcase, a_primary_is_routed_to_when_a_relay_says_that_it_is_ready);
    tcase_add_test(tcase, ready_in_another_term_is_no_word_about_ours);
    tcase_add_test(tcase, a_planned_switchover_holds_poolers);
    tcase = suite_case(suite, "restarts");
    tcase_add_test(tcase, what_is_believed_survives_a_restart);
    return suite_run(suite);
}
