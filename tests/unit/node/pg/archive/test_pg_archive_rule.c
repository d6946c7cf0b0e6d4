/* Walks every short history of a cluster, with the real rule and a model of PostgreSQL and the archive.  After each
 * step, every file must be archived, waiting, or reported.  Each rule is then broken in turn, and must be missed.
 *
 * Replication is synchronous in the model, so a position belongs to one timeline. */
// LINK: node/pg/server/pg_wal_status.c
#include <stdlib.h>

#include "tests/unit/support/suite.h"

// clang-format off
#define RULES(X) \
    X(ANSWER_TIMELINE) X(HISTORY) X(GAP_IS_NOT_DONE) X(OPEN) X(SAME) X(FORMER_TIMELINE) X(COMPLETE) X(DOUBT) \
    X(NO_ANSWER) X(TAKE_OVER) X(GAP) X(INHERIT) X(CLONE_MARKER) X(ONE_COPY)
#define AS_VALUE(name) RULE_##name,
#define AS_TEXT(name) #name,
enum rule { RULES(AS_VALUE) NO_RULE };
static const char *const rule_names[] = {RULES(AS_TEXT)};
// clang-format on
static enum rule broken;
#define BROKEN(name) (broken == RULE_##name)
#include "node/pg/archive/pg_archive_rule.c" /* NOLINT(bugprone-suspicious-include) */

/* Files are numbered in the archiver's order: the history file of each timeline, and then the segments. */
enum { SERVERS = 3, TIMELINES = 8, PLACES = 5, FILES = TIMELINES + PLACES, DEPTH_MAX = 8, SEEN = 1 << 20 };
enum content { ABSENT, REAL, PLACEHOLDER, CUT_OFF, IN_ONE_PLACE };

struct range {
    uint8_t from, to;
};

struct server {
    bool up, copied;
    uint8_t has[FILES], mark[FILES];
    uint8_t former, former_timeline;
    struct {
        uint8_t timeline, open, histories;
        struct range gap;
    } answer;
};

/* It consists of bytes, so that it has no padding and can be hashed. */
struct world {
    struct server of[SERVERS];
    uint8_t primary, timeline, end, timeline_at[PLACES];
    uint8_t archive[FILES];
    bool skipped[TIMELINES], reported[FILES], overwritten;
    struct range gap;
};

static struct wal_file describe(const struct world *w, int i)
{
    static struct wal_file files[FILES][TIMELINES];
    unsigned timeline = i < TIMELINES ? (unsigned)i : w->timeline_at[i - TIMELINES];
    char name[32];
    if (!files[i][timeline].name[0]) {
        if (i < TIMELINES)
            snprintf(name, sizeof name, "%08X.history", timeline);
        else
            snprintf(name, sizeof name, "%08X%016X", timeline, (unsigned)(i - TIMELINES));
        ck_assert(wal_file_parse(&files[i][timeline], name));
    }
    return files[i][timeline];
}

static void mark(struct world *w, struct server *s, int i, struct archive_evidence e)
{
    struct wal_file f = describe(w, i);
    e.timeline = w->timeline;
    e.end = w->end;
    e.placeholder = s->has[i] == PLACEHOLDER;
    s->mark[i] = (uint8_t)pg_archive_rule_mark(&f, s->mark[i], &e);
}

static void mark_all(struct world *w, struct server *s, struct archive_evidence e)
{
    for (int i = 0; i < FILES; i++)
        if (s->has[i])
            mark(w, s, i, e);
}

static const struct archive_answer *recall_answer(const struct world *w, const struct server *s)
{
    static struct archive_answer a;
    int n = 0;
    a.timeline = s->answer.timeline;
    a.open = s->answer.open;
    a.histories[0] = '\0';
    if (s->answer.gap.to)
        n = sprintf(a.histories, PG_ARCHIVE_LACKS "%016X-%016X", s->answer.gap.from, s->answer.gap.to);
    for (int i = 0; i < TIMELINES; i++)
        if (s->answer.histories >> i & 1)
            n += sprintf(a.histories + n, " %s", describe(w, i).name);
    return &a;
}

/* Returns the first file from `i` on that the primary has not archived. */
static int find_open(const struct world *w, int i)
{
    const struct server *p = &w->of[w->primary];
    while (i < FILES && (!p->has[i] || p->mark[i] == WAL_STATUS_DONE))
        i++;
    return i;
}

static int find_ready(const struct world *w)
{
    const uint8_t *marks = w->of[w->primary].mark, *at = memchr(marks, WAL_STATUS_READY, FILES);
    return at ? (int)(at - marks) : -1;
}

static int find_oldest(const struct server *s)
{
    int i = TIMELINES;
    while (!s->has[i])
        i++;
    return i;
}

/* Creates a file on the primary.  The standbys receive it, and mark it as done if it is complete. */
static void create(struct world *w, int i, enum content content, enum wal_status status, bool complete)
{
    for (int k = 0; k < SERVERS; k++)
        if (w->of[k].up) {
            w->of[k].has[i] = (uint8_t)content;
            w->of[k].mark[i] = (uint8_t)(k == w->primary || !complete ? status : WAL_STATUS_DONE);
        }
}

/* ---- the steps, which do nothing if they are impossible ---- */

static bool is_standby(const struct world *w, int k)
{
    return w->of[k].up && k != w->primary;
}

static void write_segment(struct world *w, int unused)
{
    (void)unused;
    if (w->end + 1 == PLACES)
        return;
    create(w, TIMELINES + w->end++, REAL, WAL_STATUS_READY, true);
    create(w, TIMELINES + w->end, REAL, WAL_STATUS_NONE, false);
    w->timeline_at[w->end] = w->timeline;
}

/* The archive is down in every history that lacks this step.  The command may fail after it has stored part of the file
 * (1), or after it has reached only the first of two destinations (2). */
static void archive_file(struct world *w, int cut_off)
{
    struct server *p = &w->of[w->primary];
    int i = find_ready(w);
    if (i < 0 || (cut_off && i < TIMELINES))
        return;
    w->overwritten |= w->archive[i] == REAL && p->has[i] == PLACEHOLDER;
    enum content left = cut_off == 1 ? CUT_OFF : IN_ONE_PLACE;
    w->archive[i] = cut_off && !w->archive[i] ? left : p->has[i];
    if (!cut_off)
        p->mark[i] = WAL_STATUS_DONE;
}

static void ask_primary(struct world *w, int k)
{
    struct server *s = &w->of[k];
    if (!is_standby(w, k))
        return;
    s->former = w->primary;
    s->former_timeline = s->answer.timeline = w->timeline;
    s->answer.open = (uint8_t)(find_open(w, TIMELINES) - TIMELINES);
    s->answer.gap = w->gap;
    s->answer.histories = 0;
    for (int i = find_open(w, 0); i < TIMELINES; i = find_open(w, i + 1))
        s->answer.histories |= (uint8_t)(1 << i);
    mark_all(w, s, (struct archive_evidence){.role = ARCHIVE_AS_STANDBY, .answer = recall_answer(w, s)});
}

/* A standby removes a segment whatever its status, when it has more than it may retain. */
static void recycle(struct world *w, int k)
{
    struct server *s = &w->of[k];
    if (!s->up)
        return;
    int i = find_oldest(s);
    if (i < TIMELINES + w->end && (k != w->primary || s->mark[i] == WAL_STATUS_DONE))
        s->has[i] = s->mark[i] = 0;
}

/* The primary crashes, and server k is elected.  That can be the same server. */
static void promote(struct world *w, int k)
{
    struct server *s = &w->of[k];
    int next = w->timeline + 1, oldest = s->up ? find_oldest(s) : 0;
    while (next < TIMELINES && w->skipped[next])
        next++;
    if (!s->up || next == TIMELINES)
        return;
    bool again = k == w->primary;
    const struct archive_answer *answer = recall_answer(w, s);
    mark_all(w, s,
             (struct archive_evidence){.role = ARCHIVE_AT_PROMOTION, .reelected = again, .answer = answer});
    if (!again && answer->timeline == w->timeline) {
        struct wal_gap gap = pg_archive_rule_find_gap(answer, (uint64_t)(oldest - TIMELINES));
        w->gap = gap.to > gap.from ? (struct range){(uint8_t)gap.from, (uint8_t)gap.to} : (struct range){0};
        for (int i = 0; i < TIMELINES; i++) /* It will ask the archive for these, or report that it cannot. */
            w->reported[i] |= !s->has[i] && (s->answer.histories >> i & 1);
    } else if (!again) {
        for (int i = 0; i < FILES; i++) /* the event archive_unverified */
            w->reported[i] |= !s->has[i] && (i < TIMELINES ? i <= w->timeline : i < oldest);
    }
    w->of[w->primary].up = again;
    w->primary = (uint8_t)k;
    s->copied = false;
    while (++w->timeline < next)
        create(w, w->timeline, PLACEHOLDER, WAL_STATUS_NONE, true);
    create(w, next, REAL, WAL_STATUS_READY, true);
    w->timeline_at[w->end] = w->timeline;
}

/* The next promotion skips a number, which a server that is now lost may have used. */
static void skip_timeline(struct world *w, int used)
{
    if (w->timeline + 1 < TIMELINES && !w->skipped[w->timeline + 1]) {
        w->skipped[w->timeline + 1] = true;
        w->archive[w->timeline + 1] = used ? REAL : ABSENT;
    }
}

/* A rewind copies the primary's pg_wal, and the server's own "done" marks are put back. */
static void rewind_server(struct world *w, int k)
{
    struct server *s = &w->of[k];
    const struct server *p = &w->of[w->primary];
    for (int i = 0; !s->up && i < FILES; i++) {
        s->mark[i] = p->has[i] && s->mark[i] == WAL_STATUS_DONE ? WAL_STATUS_DONE : p->mark[i];
        s->has[i] = p->has[i];
    }
    s->up = true;
}

/* A clone has the newest history file and the last segments, all marked as done. */
static void clone_server(struct world *w, int k)
{
    struct server *s = &w->of[k];
    if (k == w->primary)
        return;
    *s = (struct server){.up = true, .copied = !BROKEN(CLONE_MARKER)};
    s->has[TIMELINES + w->end] = REAL;
    const int complete[] = {w->timeline > 1 ? w->timeline : 0, w->end > 0 ? TIMELINES + w->end - 1 : 0};
    for (int i = 0; i < ROWS(complete); i++)
        if (complete[i] && w->of[w->primary].has[complete[i]]) {
            s->has[complete[i]] = REAL;
            s->mark[complete[i]] = WAL_STATUS_DONE;
        }
}

/* The primary asks its predecessor, or has waited for it long enough. */
static void settle(struct world *w, int unused)
{
    (void)unused;
    struct server *p = &w->of[w->primary];
    const struct server *former = &w->of[p->former];
    char done[FILES * 32] = "", *end = done;
    for (int i = 0; i < FILES; i++)
        if (former->mark[i] == WAL_STATUS_DONE)
            end = stpcpy(stpcpy(end, describe(w, i).name), ".done ");
    bool answers = p->former_timeline && is_standby(w, p->former) && !former->copied;
    mark_all(w, p,
             (struct archive_evidence){.role = ARCHIVE_AS_PRIMARY,
                                       .former = answers ? done : NULL,
                                       .former_timeline = p->former_timeline,
                                       .waited = true});
}

/* The primary asks the archive about its placeholders, and about the file at which its archiver stands. */
static void ask_archive(struct world *w, int unused)
{
    (void)unused;
    struct server *p = &w->of[w->primary];
    for (int i = 0, refused = find_ready(w); i < FILES; i++) {
        enum archive_found found = !w->archive[i]               ? ARCHIVE_ABSENT
                                   : w->archive[i] == p->has[i] ? ARCHIVE_PRESENT
                                                                : ARCHIVE_DIFFERENT;
        struct archive_evidence e = {.role = ARCHIVE_AS_PRIMARY, .found = found, .accepts_others = true};
        if (w->archive[i] == IN_ONE_PLACE)
            e = (struct archive_evidence){.role = ARCHIVE_AS_PRIMARY, .found = ARCHIVE_PRESENT};
        if (p->has[i] == PLACEHOLDER || i == refused)
            mark(w, p, i, e);
    }
}

static const struct step {
    const char *name;
    void (*take)(struct world *w, int variant);
    int variants; /* 0 means one for each server */
} steps[] = {
    {"write", write_segment, 1}, {"archive", archive_file, 3},    {"ask", ask_primary, 0},
    {"recycle", recycle, 0},     {"promote", promote, 0},         {"skip", skip_timeline, 2},
    {"settle", settle, 1},       {"ask archive", ask_archive, 1}, {"rewind", rewind_server, 0},
    {"clone", clone_server, 0},
};

/* ---- the walk ---- */

/* Returns what is wrong once the primary has settled its doubts, or NULL. */
static const char *judge(struct world w)
{
    const struct server *p = &w.of[w.primary];
    settle(&w, 0);
    if (w.overwritten)
        return "a placeholder has replaced a real history file";
    if (p->mark[TIMELINES + w.end] != WAL_STATUS_NONE)
        return "an incomplete segment has a status";
    for (int i = 2; i < TIMELINES + w.end; i++) {
        bool archived = w.archive[i] == REAL || w.archive[i] == PLACEHOLDER;
        bool in_gap = i >= TIMELINES + w.gap.from && i < TIMELINES + w.gap.to;
        /* The primary keeps asking about a skipped timeline, and has a finding meanwhile. */
        bool asks = i < TIMELINES && w.skipped[i] && p->mark[i] == WAL_STATUS_NONE;
        bool exists = i <= w.timeline || i >= TIMELINES;
        if (exists && !archived && p->mark[i] != WAL_STATUS_READY && !in_gap && !asks && !w.reported[i])
            return i < TIMELINES ? "a history file is lost silently" : "a segment is lost silently";
    }
    return NULL;
}

static struct walk {
    int servers;
    long states;
    char story[DEPTH_MAX * 16 + 64];
    uint64_t seen[SEEN];
} walk;

/* Tells whether this state was walked with at least as many steps left.  A slot's lowest byte holds that number. */
static bool was_walked(const struct world *w, int left)
{
    uint64_t hash = UINT64_C(14695981039346656037);
    for (size_t i = 0; i < sizeof *w; i++)
        hash = (hash ^ ((const uint8_t *)w)[i]) * UINT64_C(1099511628211);
    uint64_t *slot = &walk.seen[(hash >> 32) % SEEN];
    if (*slot >> 8 == hash >> 8 && (int)(*slot & 0xFF) >= left)
        return true;
    *slot = (hash >> 8 << 8) | (uint64_t)left;
    return false;
}

/* Returns true at the first fault, and leaves the steps that led to it in walk.story, the last one first. */
static bool find_fault(const struct world *w, int left) /* NOLINT(misc-no-recursion) */
{
    if (was_walked(w, left))
        return false;
    walk.states++;
    const char *fault = judge(*w);
    if (fault)
        return sprintf(walk.story, "%s", fault) > 0;
    for (int i = 0; left > 0 && i < ROWS(steps); i++)
        for (int k = 0; k < (steps[i].variants ? steps[i].variants : walk.servers); k++) {
            struct world next = *w;
            steps[i].take(&next, k);
            if (memcmp(&next, w, sizeof next) != 0 && find_fault(&next, left - 1))
                return sprintf(strchr(walk.story, '\0'), " < %s %d", steps[i].name, k) > 0;
        }
    return false;
}

static bool walk_cluster(int servers, int depth)
{
    struct world w = {.timeline = 1, .timeline_at = {1}};
    walk.servers = servers;
    for (int k = 0; k < servers; k++)
        w.of[k].up = true;
    create(&w, TIMELINES, REAL, WAL_STATUS_NONE, false);
    write_segment(&w, 0);
    for (int k = 0; k < servers; k++)
        ask_primary(&w, k);
    return find_fault(&w, depth);
}

static const struct {
    int servers, depth;
} clusters[] = {{2, 7}, {3, 6}};

START_TEST(every_file_is_archived_waiting_or_reported)
{
    broken = NO_RULE;
    ck_assert_msg(!walk_cluster(clusters[_i].servers, clusters[_i].depth), "%s", walk.story);
    printf("# %d servers, %d steps: %ld states\n", clusters[_i].servers, clusters[_i].depth, walk.states);
    fflush(stdout);
}
END_TEST

START_TEST(a_broken_rule_is_noticed)
{
    broken = (enum rule)_i;
    bool noticed = false;
    for (int depth = 1; !noticed && depth <= clusters[1].depth; depth++)
        noticed = walk_cluster(clusters[1].servers, depth);
    ck_assert_msg(noticed, "nothing fails without the rule %s", rule_names[_i]);
}
END_TEST

START_TEST(a_list_that_was_cut_off_proves_nothing)
{
    static struct archive_answer answer = {.timeline = 3};
    struct archive_evidence e = {.role = ARCHIVE_AS_STANDBY, .answer = &answer};
    struct wal_file f;
    broken = NO_RULE;
    ck_assert(wal_file_parse(&f, "00000002.history"));
    ck_assert_int_eq(pg_archive_rule_mark(&f, WAL_STATUS_READY, &e), WAL_STATUS_DONE);
    memset(answer.histories, ' ', sizeof answer.histories - 1);
    ck_assert_int_eq(pg_archive_rule_mark(&f, WAL_STATUS_READY, &e), WAL_STATUS_READY);
}
END_TEST

START_TEST(the_segment_in_which_a_timeline_was_left_is_no_backlog)
{
    struct archive_evidence e = {.role = ARCHIVE_AS_PRIMARY, .timeline = 3, .end = 7, .fork = 7};
    struct wal_file left = {.timeline = 1, .place = 7}, ours = {.timeline = 3, .place = 7};
    broken = NO_RULE;
    ck_assert_int_eq(pg_archive_rule_mark(&left, WAL_STATUS_NONE, &e), WAL_STATUS_DONE);
    ck_assert_int_eq(pg_archive_rule_mark(&left, WAL_STATUS_READY, &e), WAL_STATUS_READY);
    ck_assert_int_eq(pg_archive_rule_mark(&ours, WAL_STATUS_NONE, &e), WAL_STATUS_NONE);
    e.fork = 8; /* `end` is outdated. */
    ck_assert_int_eq(pg_archive_rule_mark(&left, WAL_STATUS_NONE, &e), WAL_STATUS_NONE);
}
END_TEST

#define GAP   " " PG_ARCHIVE_LACKS "00000000000000F0-0000000100000000 "
#define SINCE " " PG_ARCHIVE_SINCE "000000020000000100000000 "
static const struct need_row {
    const char *name, *file, *listing;
    enum wal_need need;
} needs[] = {
    {"no answer", "000000010000000100000000", NULL, WAL_NEED_UNKNOWN},
    {"silence", "000000010000000100000000", " archive_status ", WAL_NEED_UNKNOWN},
    {"only a part", "000000010000000100000000", " 000000010000000100000000.partial ", WAL_NEED_UNKNOWN},
    {"archived and removed", "000000010000000100000000", GAP SINCE, WAL_NEED_NONE},
    {"before the primary's WAL", "0000000100000000000000FF", SINCE, WAL_NEED_UNKNOWN},
    {"before the gap", "0000000100000000000000EF", GAP SINCE, WAL_NEED_UNKNOWN},
    {"the first of the gap", "0000000100000000000000F0", GAP SINCE, WAL_NEED_GAP},
    {"the last of the gap", "0000000100000000000000FF", GAP SINCE, WAL_NEED_GAP},
    {"fetched", "0000000100000000000000F0", GAP "0000000100000000000000F0 ", WAL_NEED_NONE},
    {"a history file", "00000002.history", SINCE, WAL_NEED_UNKNOWN},
    {"a backup history file", "000000010000000100000000.00000028.backup", SINCE, WAL_NEED_UNKNOWN},
};

START_TEST(a_copy_is_spare_only_on_the_word_of_the_primary)
{
    const struct need_row *row = &needs[_i];
    EXPECT(pg_archive_rule_find_need(row->file, true, row->listing) == row->need, row);
}
END_TEST

START_TEST(an_unverified_primary_excuses_no_segment_that_waits)
{
    static const struct archive_answer answer = {2, 9, PG_ARCHIVE_LACKS "0000000000000007-0000000000000007"};
    struct archive_evidence e = {.role = ARCHIVE_AS_STANDBY, .answer = &answer};
    struct wal_file older, own;

    broken = NO_RULE;
    ck_assert(wal_file_parse(&older, "000000010000000000000006") &&
              wal_file_parse(&own, "000000010000000000000007"));
    ck_assert_int_eq(pg_archive_rule_mark(&older, WAL_STATUS_READY, &e), WAL_STATUS_READY);
    ck_assert_int_eq(pg_archive_rule_mark(&own, WAL_STATUS_READY, &e), WAL_STATUS_DONE);
    ck_assert_int_eq(pg_archive_rule_find_need(older.name, true, answer.histories), WAL_NEED_GAP);
    ck_assert_int_eq(pg_archive_rule_find_need(older.name, false, answer.histories), WAL_NEED_UNKNOWN);

    struct wal_gap next = pg_archive_rule_find_gap(&answer, 8);
    ck_assert(next.is_unverified && next.from == 7 && next.to == 7);
}
END_TEST

START_TEST(a_passed_gap_is_kept_and_handed_on)
{
    static const struct archive_answer answer = {
        2, 9,
        PG_ARCHIVE_LACKS "0000000000000003-0000000000000005" PG_ARCHIVE_PASSED "0000ABCD 00000002.history"};

    broken = NO_RULE;
    ck_assert(!pg_archive_rule_has_open_gap(&answer));
    ck_assert_int_eq(pg_archive_rule_find_need("000000010000000000000004", true, answer.histories),
                     WAL_NEED_GAP);

    struct wal_gap same = pg_archive_rule_find_gap(&answer, 8), wider = pg_archive_rule_find_gap(&answer, 11);
    ck_assert(same.from == 3 && same.to == 5 && same.passed_since == 0xABCD);
    ck_assert(wider.from == 3 && wider.to == 11 && wider.passed_since == 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("archive rule");
    TCase *histories = suite_case(suite, "histories");
    tcase_set_timeout(histories, 120);
    tcase_add_loop_test(histories, every_file_is_archived_waiting_or_reported, 0, ROWS(clusters));
    tcase_add_loop_test(histories, a_broken_rule_is_noticed, 0, NO_RULE);
    tcase_add_test(histories, a_list_that_was_cut_off_proves_nothing);
    tcase_add_loop_test(histories, a_copy_is_spare_only_on_the_word_of_the_primary, 0, ROWS(needs));
    tcase_add_test(histories, the_segment_in_which_a_timeline_was_left_is_no_backlog);
    tcase_add_test(histories, an_unverified_primary_excuses_no_segment_that_waits);
    tcase_add_test(histories, a_passed_gap_is_kept_and_handed_on);
    return suite_run(suite);
}
