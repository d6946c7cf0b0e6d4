/* Makes random repositories, prints them as pgBackRest does, and compares each verdict with a model that replays one
 * segment after another.  The loop's index is the seed.  Listings that fail or are cut short must give no answer. */
// LINK: node/pg/archive/pg_listing.c node/pg/archive/pg_listing_take.c
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/pg/archive/pg_listing_take.h"
#include "node/pg/server/pg_run.h"
#include "tests/unit/support/suite.h"

enum { REPOSITORIES = 2, SYSTEMS = 2, TIMELINES = 7, SEGMENTS = 24, BACKUPS = 6, SEEDS = 6, ROUNDS = 300 };

static struct world {
    uint32_t bytes;
    uint64_t first; /* the number of segment 0 of the arrays */
    struct {
        uint32_t parent;
        lsn_t fork;
    } timelines[TIMELINES];
    int copies[REPOSITORIES][SYSTEMS][TIMELINES][SEGMENTS];
    bool has_history[REPOSITORIES][SYSTEMS][TIMELINES];
    struct backup {
        int repository, system, prior; /* `prior` is -1 for a full backup. */
        uint32_t timeline;
        lsn_t start, end;
        bool is_named, has_directory;
    } backups[BACKUPS];
} w;

static unsigned seed;
static int calls, failing_call = -1, cut_call = -1, expiring_call = -1;
static const char *second_status = "0,\"message\":\"ok\"";

static int draw(int n)
{
    return rand_r(&seed) % n;
}

/* ---- the repositories ---- */

/* A third of the positions are the start of a segment. */
static lsn_t draw_position(int segment)
{
    return (w.first + (uint64_t)segment) * w.bytes + (uint64_t)draw(3) * 0x100;
}

static void make_world(void)
{
    int loss = draw(3) == 0 ? 1000 : 10 + draw(60);

    w = (struct world){.bytes = 1U << (20 + 2 * draw(3))};
    w.first = draw(2) ? 1 : (UINT64_C(1) << 32) / w.bytes - (uint64_t)draw(SEGMENTS);

    /* A restore may fork before the start of the timeline that it names as its parent. */
    for (int t = 2; t < TIMELINES; t++) {
        w.timelines[t].parent = (uint32_t)(draw(3) ? t - 1 : 1 + draw(t - 1));
        w.timelines[t].fork = draw_position(draw(6) ? 3 * t + draw(3) : 1 + draw(3 * t));
    }

    for (int i = 0; i < REPOSITORIES * SYSTEMS * TIMELINES; i++) {
        int r = i % REPOSITORIES, s = i / REPOSITORIES % SYSTEMS, t = i / REPOSITORIES / SYSTEMS;
        int end = draw(4) ? SEGMENTS - 1 : draw(SEGMENTS);

        w.has_history[r][s][t] = t > 1 && draw(loss / 3) != 0;
        for (int k = 0; t > 0 && k < end; k++)
            w.copies[r][s][t][k] = draw(loss) != 0 ? 1 : 2 * draw(2);
    }

    for (int i = 0; i < BACKUPS; i++) {
        struct backup *b = &w.backups[i];
        int segment = draw(SEGMENTS - 3);

        *b = (struct backup){.repository = draw(REPOSITORIES),
                             .system = draw(4) == 0,
                             .prior = i > 0 && draw(2) ? draw(i) : -1};
        if (b->prior >= 0)
            b->repository = w.backups[b->prior].repository;
        b->timeline = (uint32_t)(segment / 3 < 1 || draw(4) == 0 ? 1 + draw(TIMELINES - 1) : segment / 3);
        b->start = draw_position(segment) + 0x28;
        b->end = draw_position(segment + 1 + draw(2));
        b->is_named = draw(12) != 0;
        b->has_directory = draw(12) != 0;
    }
}

/* ---- pgBackRest ---- */

static void print_backup(FILE *out, int i)
{
    const struct backup *b = &w.backups[i];
    char prior[16] = "null";

    if (b->prior >= 0)
        snprintf(prior, sizeof prior, "\"%dF\"", b->prior);
    fprintf(
        out,
        "{\"label\":\"%dF\",\"prior\":%s,\"timestamp\":{\"start\":%d,\"stop\":%d},\"archive\":{\"start\":\"%s\","
        "\"stop\":\"%s\"},\"database\":{\"id\":%d,\"repo-key\":%d},\"lsn\":{\"start\":\"%X/%X\",\"stop\":\"%X/%X\"}}",
        i, prior, 10 * i, 10 * i + 5, wal_file_at(b->timeline, b->start, w.bytes).name,
        wal_file_at(b->timeline, b->end - 1, w.bytes).name, b->system + 1, b->repository + 1,
        (unsigned)(b->start >> 32), (unsigned)b->start, (unsigned)(b->end >> 32), (unsigned)b->end);
}

static void print_info(FILE *out)
{
    const char *separator = "";

    fprintf(out, "[{\"name\":\"orders\",\"backup\":[");
    for (int i = 0; i < BACKUPS; i++) {
        if (!w.backups[i].is_named)
            continue;
        fputs(separator, out);
        print_backup(out, i);
        separator = ",";
    }

    fprintf(out, "],\"db\":[");
    for (int i = 0; i < REPOSITORIES * SYSTEMS; i++)
        fprintf(out, "%s{\"id\":%d,\"repo-key\":%d,\"system-id\":%d}", i > 0 ? "," : "", i % SYSTEMS + 1,
                i / SYSTEMS + 1, 700 + i % SYSTEMS);
    fprintf(
        out,
        "],\"repo\":[{\"key\":1,\"status\":{\"code\":0,\"message\":\"\"}},{\"key\":2,\"status\":{\"code\":%s}}]}]",
        second_status);
}

/* In place of a missing segment, there are files that merely look like it. */
static void print_segment(FILE *out, int system, const char *name, int copies)
{
    static const char *const endings[] = {"", ".gz", ".lz4", ".zst", ".bz2"};

    for (int i = 0; i < copies; i++)
        fprintf(out, "15-%d/%.16s/%s-%040d%s\n", system + 1, name, name, i, endings[draw(ROWS(endings))]);
    fprintf(out, "15-%d/%.16s/%s.00000028.backup\n", system + 1, name, name);
    if (copies != 0)
        return;

    fprintf(out, "15-%d/%.16s/%s.partial-%040d.gz\n", system + 1, name, name, 0);
    fprintf(out, "15-%d/%.16s/%s-%040d.gz.pgbackrest.tmp\n", system + 1, name, name, 0);
    fprintf(out, "15-%d/aside/%s-%040d.gz\n", system + 1, name, 0);
}

static void print_archive(FILE *out, int r)
{
    for (int i = 0; i < SYSTEMS * TIMELINES; i++) {
        int s = i / TIMELINES;
        uint32_t t = (uint32_t)(i % TIMELINES);

        fprintf(out, "15-%d/%s%s\n", s + 1, wal_file_history(t).name, w.has_history[r][s][t] ? "" : ".old");
        for (int k = 0; k < SEGMENTS; k++)
            print_segment(out, s, wal_file_at(t, (w.first + (uint64_t)k) * w.bytes, w.bytes).name,
                          w.copies[r][s][t][k]);
    }
    fprintf(out, "archive.info\narchive.info.copy\n");
}

static int run_pgbackrest(void *arg, struct pg_run *run)
{
    const char *options = run->args[4];
    int r = strstr(options, "--repo=2") != NULL, call;

    /* Its versions differ in how they begin a warning about pgbackrest.conf. */
    if (calls % 3 != 2)
        fprintf(run->copy, "%sWARN: configuration file contains invalid option 'repo1-retention-dif'\n",
                calls % 3 == 1 ? "" : "P00   ");

    /* Of the backups without files, the odd ones have left their directories. */
    (void)arg;
    if (strstr(options, "repo-ls") &&
        strncmp(run->args[5], "backup/orders/", strlen("backup/orders/")) == 0) {
        bool has_files = w.backups[run->args[5][strlen("backup/orders/")] - '0'].has_directory;

        fprintf(run->copy, "%spg_data\n", has_files ? "backup.manifest\n" : "");
        return 0;
    }

    call = calls++;
    if (call == expiring_call)
        w.backups[0].is_named = false;

    if (strstr(options, " info")) {
        print_info(run->copy);
    } else if (strcmp(run->args[5], "archive/orders") == 0) {
        print_archive(run->copy, r);
    } else {
        for (int i = 0; i < BACKUPS; i++)
            fprintf(run->copy, "%dF%s\n", i, w.backups[i].has_directory || i % 2 == 1 ? "" : "_1I");
        fprintf(run->copy, "backup.info\n");
    }

    if (call == cut_call)
        (void)fseek(run->copy, ftell(run->copy) / 2, SEEK_SET);
    return call == failing_call;
}

const char *pg_run_first_error(struct pg_run *run)
{
    return run->output;
}

static bool take_listing(struct pg_listing *listing)
{
    struct problem why = {0};
    bool is_complete = pg_listing_take(
        listing, &(struct listing_order){"pgbackrest", 0, w.bytes, run_pgbackrest, NULL}, &why);

    ck_assert(is_complete || why.fact[0] != '\0');
    return is_complete;
}

/* ---- the model ---- */

static uint32_t find_timeline(uint32_t target, lsn_t at)
{
    while (target > 1 && w.timelines[target].fork > at)
        target = w.timelines[target].parent;
    return target;
}

static bool has_file(const struct backup *b, bool uses_any, uint32_t timeline, int segment)
{
    for (int r = 0; r < REPOSITORIES; r++)
        if ((uses_any || r == b->repository) &&
            (segment < 0 ? w.has_history[r][b->system][timeline]
                         : w.copies[r][b->system][timeline][segment] == 1))
            return true;
    return false;
}

static struct listing_reach replay(const struct backup *b, uint32_t target, bool uses_any)
{
    struct listing_reach reach = {.verdict = LISTING_OFF_HISTORY};

    if (find_timeline(target, b->end - 1) != b->timeline)
        return reach;

    reach.verdict = LISTING_LACKS_FILES;
    for (const struct backup *part = b; part != NULL; part = part->prior < 0 ? NULL : &w.backups[part->prior])
        if (!part->is_named || !part->has_directory)
            return reach;

    for (int k = 0; k < SEGMENTS; k++) {
        lsn_t at = (w.first + (uint64_t)k) * w.bytes;
        uint32_t timeline = find_timeline(target, at + w.bytes - 1), known = b->timeline;

        if (has_file(b, uses_any, timeline, k))
            reach.held = at + w.bytes;
        if (reach.lsn != 0 || at + w.bytes <= b->start)
            continue;

        while (known < timeline && has_file(b, uses_any, known + 1, -1))
            known++;
        reach.missing = known < timeline ? wal_file_history(known + 1) : wal_file_at(timeline, at, w.bytes);
        if (known < timeline || !has_file(b, uses_any, timeline, k))
            reach.lsn = at;
    }

    reach.verdict = reach.lsn >= b->end ? LISTING_RESTORES : LISTING_INCONSISTENT;
    return reach;
}

static int list_ancestors(uint32_t timeline, struct wal_timeline *out)
{
    int n = timeline > 1 ? list_ancestors(w.timelines[timeline].parent, out) : 0;

    out[n] = (struct wal_timeline){timeline, w.timelines[timeline].fork};
    return n + 1;
}

static struct listing_reach compare(const struct pg_listing *listing, const struct listed_backup *listed,
                                    uint32_t timeline, bool uses_any)
{
    struct wal_timeline history[TIMELINES];
    const struct listing_target target = {history, list_ancestors(timeline, history), uses_any};
    const struct listing_reach found = pg_listing_find_reach(listing, listed, target);
    const struct listing_reach wanted = replay(&w.backups[listed->began_s / 10], timeline, uses_any);

    ck_assert_int_eq(found.verdict, wanted.verdict);
    ck_assert_uint_eq(found.lsn, wanted.lsn);
    ck_assert_uint_eq(found.held, wanted.held);
    ck_assert_str_eq(found.missing.name, wanted.missing.name);
    return found;
}

/* ---- the tests ---- */

START_TEST(every_verdict_is_that_of_the_model)
{
    int verdicts[LISTING_RESTORES + 1] = {0}, gaps = 0, histories = 0, whole = 0;
    struct pg_listing listing;

    seed = (unsigned)_i;
    for (int round = 0; round < ROUNDS; round++) {
        make_world();
        ck_assert(take_listing(&listing));
        for (int i = 0; i < listing.n_backups * 2; i++) {
            struct listing_reach reach =
                compare(&listing, &listing.backups[i / 2], (uint32_t)(1 + draw(TIMELINES - 1)), i % 2);

            verdicts[reach.verdict]++;
            histories += reach.missing.history;
            gaps += reach.verdict == LISTING_RESTORES && reach.held > reach.lsn;
            whole += reach.verdict == LISTING_RESTORES && reach.held == reach.lsn;
        }
        pg_listing_free(&listing);
    }

    /* The worlds must go on producing every outcome. */
    for (int i = 0; i < ROWS(verdicts); i++)
        ck_assert_int_gt(verdicts[i], 0);
    ck_assert(gaps > 0 && histories > 0 && whole > 0);
}
END_TEST

/* The calls are "info", two lists of each repository, and "info" again. */
START_TEST(a_repository_adds_all_or_nothing)
{
    struct pg_listing listing;
    int call = _i / 2, failed = (call + 1) / 2;

    make_world();
    *(_i % 2 ? &cut_call : &failing_call) = call;
    ck_assert(!take_listing(&listing));

    for (int i = 0; i < listing.n_backups; i++)
        ck_assert_int_eq(listing.backups[i].repository, 3 - failed);
    for (int i = 0; i < listing.n_wal; i++)
        ck_assert_int_eq(listing.wal[i].repository, 3 - failed);
    ck_assert((listing.n_wal > 0) == (failed == 1 || failed == 2));
    pg_listing_free(&listing);
}
END_TEST

static const struct {
    const char *name, *status;
    bool is_answer;
} statuses[] = {
    {"no stanza", "1,\"message\":\"missing stanza path\"", true},
    {"an empty stanza", "3,\"message\":\"missing stanza data\"", true},
    {"no archive", "99,\"message\":\"[FileMissingError] unable to load info file\"", true},
    {"no permission", "99,\"message\":\"[PathOpenError] unable to list file info\"", false},
};

START_TEST(an_error_is_not_an_empty_repository)
{
    struct pg_listing listing;

    make_world();
    second_status = statuses[_i].status;
    EXPECT_INT(take_listing(&listing), statuses[_i].is_answer, &statuses[_i]);
    EXPECT_INT(listing.lacks_stanza, statuses[_i].is_answer, &statuses[_i]);
    for (int i = 0; i < listing.n_wal; i++)
        EXPECT_INT(listing.wal[i].repository, 1, &statuses[_i]);
    pg_listing_free(&listing);
}
END_TEST

START_TEST(a_backup_that_expires_meanwhile_is_not_listed)
{
    struct pg_listing listing;

    make_world();
    w.backups[0].is_named = true;
    expiring_call = 2;
    ck_assert(take_listing(&listing));
    ck_assert_ptr_null(pg_listing_find_backup(&listing, w.backups[0].repository + 1, "0F"));
    pg_listing_free(&listing);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("listing");
    TCase *listings = suite_case(suite, "listings");

    tcase_set_timeout(listings, 60);
    tcase_add_loop_test(listings, every_verdict_is_that_of_the_model, 0, SEEDS);
    tcase_add_loop_test(listings, a_repository_adds_all_or_nothing, 0, 12);
    tcase_add_loop_test(listings, an_error_is_not_an_empty_repository, 0, ROWS(statuses));
    tcase_add_test(listings, a_backup_that_expires_meanwhile_is_not_listed);
    return suite_run(suite);
}
