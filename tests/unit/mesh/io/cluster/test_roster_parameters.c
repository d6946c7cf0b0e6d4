#define _GNU_SOURCE
/* PostgreSQL's parameters for the whole cluster: who may set them, which line counts, and that members which hear of lines in
 * another order, or later, agree. */
#include "mesh/io/cluster/roster_parameters.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>

enum { SECOND_ADMIN = 7, PLAIN_OPERATOR };

static struct cluster_base base;
static struct cluster cluster;
static struct roster roster;
static struct problem problem;
static struct parameters now;
static struct key bert, carl;

static void add_person(member_id id, const char *name, enum role role, struct key *key)
{
    struct cluster_member *m = &base.cluster.members[base.cluster.n++];
    *m = (struct cluster_member){.member = {.id = id, .role = role}};
    keys_generate(key, NULL);
    strcpy(m->member.name, name);
    strcpy(m->member.site, "fra");
    memcpy(m->member.key, key->public, KEY_SIZE);
    cluster_certify(&base.cluster, m, &base.root);
}

/* One admin, and an operator; or two admins. */
static void fresh(bool two)
{
    cluster_base_make(&base);
    add_person(PLAIN_OPERATOR, "carl", ROLE_OPERATOR, &carl);
    if (two)
        add_person(SECOND_ADMIN, "bert", ROLE_ADMIN, &bert);
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster);
    roster.judges = true;
}

static bool take(const char *lines)
{
    static char text[ROSTER_MAX];
    int news;
    problem = (struct problem){0};
    snprintf(text, sizeof text, "pgmesh-roster 1\n%s\n", lines);
    bool good = roster_merge(&roster, &cluster, text, strlen(text), "roster", &news, &problem);
    parameters_of_roster(&now, &roster);
    return good;
}

static const char *line_of(member_id who, const char *name, const char *value, uint64_t version,
                           const struct key *key)
{
    static char line[4][ROSTER_LINE_SIZE];
    static unsigned next;
    char *out = line[next++ % 4];
    parameter_sign(out, &base.cluster, who, name, value, false, version, key);
    return out;
}

static const char *value_of(const char *name)
{
    const struct config_parameter *p = parameters_find(&now, name);
    return p ? p->value : "unset";
}

/* ---- names ------------------------------------------------------------------------------------------------------------ */

static const struct name_row {
    const char *name;
    bool barred, two; /* takes two persons */
} names[] = {
    {"max_connections", false, false},
    {"pg_stat_statements.max", false, false},
    {"archive_command", false, true},
    {"Archive_Command", false, true},
    {"archive_library", false, true},
    {"shared_preload_libraries", false, true},
    {"ssl_passphrase_command", false, true},
    {"dynamic_library_path", false, true},
    {"extension_destdir", false, true},
    {"output_plugin_libraries", false, true},
    {"plperl.on_plperlu_init", false, true},
    {"pljava.vmoptions", false, true},
    {"pgsodium.getkey_script", false, true},
    {"external_pid_file", false, true}, /* any file of postgres's is written over, and removed */
    {"LOG_Filename", false, true},      /* postgresql.auto.conf */
    {"synchronous_commit", false, true},
    {"log_directory", false, false},
    {"search_path", false, false},
    {"auto_explain.log_min_duration", false, false},
    {"port", true, false},
    {"synchronous_standby_names", true, false},
    {"include", true, false},
    {"include_if_exists", true, false},
    {"work_mem=1", true, false},
    {"", true, false},
};

START_TEST(names_are_known)
{
    const struct name_row *row = &names[_i];
    ck_assert_msg((parameter_barred(row->name) != NULL) == row->barred, "%s", row->name);
    ck_assert_msg(parameter_takes_two(row->name) == row->two, "%s", row->name);
}
END_TEST

/* ---- who may ----------------------------------------------------------------------------------------------------------- */

START_TEST(an_admin_sets_and_unsets)
{
    fresh(false);
    ck_assert(take(line_of(OPS + 1, "Work_Mem", "64MB", 1, &base.keys[OPS])));
    ck_assert_str_eq(value_of("work_mem"), "64MB");
    uint32_t digest = parameters_digest(&now);
    ck_assert(take(line_of(OPS + 1, "work_mem", "", 2, &base.keys[OPS])));
    ck_assert_str_eq(value_of("work_mem"), "");
    ck_assert(digest != 0 && parameters_digest(&now) != digest);
    ck_assert(take(line_of(OPS + 1, "work_mem", NULL, 3, &base.keys[OPS])));
    ck_assert(now.n == 0 && parameters_digest(&now) == 0 && roster.version == 0);
    ck_assert(take(line_of(OPS + 1, "work_mem", "64MB", 1, &base.keys[OPS]))); /* an old one, told again */
    ck_assert(now.n == 0);
}
END_TEST

static const char *by_operator(void)
{
    return line_of(PLAIN_OPERATOR, "work_mem", "1MB", 1, &carl);
}
static const char *by_member(void)
{
    return line_of(DB1 + 1, "work_mem", "1MB", 1, &base.keys[DB1]);
}
static const char *by_nobody(void)
{
    return line_of(99, "work_mem", "1MB", 1, &carl);
}
static const char *in_anothers_name(void)
{
    return line_of(OPS + 1, "work_mem", "1MB", 1, &carl);
}
static const char *in_the_roots_name(void)
{
    return line_of(MEMBER_NONE, "work_mem", "1MB", 1, &base.keys[OPS]);
}
static const char *another_value(void)
{
    char *line = (char *)line_of(OPS + 1, "work_mem", "1MB", 1, &base.keys[OPS]);
    *strstr(line, "=1MB") = '=', strstr(line, "=1MB")[1] = '9';
    return line;
}
static const char *program_alone(void)
{
    return line_of(OPS + 1, "archive_command", "cp %p /archive/%f", 1, &base.keys[OPS]);
}
static const char *program_approved_by_self(void)
{
    static char out[ROSTER_LINE_SIZE];
    struct roster_line waits = {.kind = ROSTER_WAITING, .version = 1};
    parameter_sign(waits.text, &base.cluster, OPS + 1, "archive_command", "true", true, 1, &base.keys[OPS]);
    parameter_approve(out, &base.cluster, &waits, OPS + 1, &base.keys[OPS]);
    return out;
}
static const char *program_approved_by_operator(void)
{
    static char out[ROSTER_LINE_SIZE];
    struct roster_line waits = {.kind = ROSTER_WAITING, .version = 1};
    parameter_sign(waits.text, &base.cluster, OPS + 1, "archive_command", "true", true, 1, &base.keys[OPS]);
    parameter_approve(out, &base.cluster, &waits, PLAIN_OPERATOR, &carl);
    return out;
}
static const char *far_ahead(void)
{
    return line_of(OPS + 1, "work_mem", "1MB", UINT32_MAX, &base.keys[OPS]);
}
static const struct refused_row {
    const char *name, *(*line)(void), *says;
} refused[] = {
    {"an operator's", by_operator, "an operator without permission"},
    {"a member's", by_member, "an operator without permission"},
    {"nobody's", by_nobody, "an operator without permission"},
    {"in another's name", in_anothers_name, "signature"},
    {"in the root's name", in_the_roots_name, "signature"},
    {"another value", another_value, "signature"},
    {"a program by one of two", program_alone, "requires two-person approval"},
    {"a program by one person twice", program_approved_by_self, "an operator without permission"},
    {"a program approved by an operator", program_approved_by_operator, "an operator without permission"},
    {"a number far ahead", far_ahead, "too far ahead"},
};

START_TEST(what_is_refused)
{
    const struct refused_row *row = &refused[_i];
    fresh(true);
    ck_assert_msg(!take(row->line()) && now.n == 0 && roster.n == 0, "%s", row->name);
    ck_assert_msg(strstr(problem.fact, row->says) != NULL, "%s: %s", row->name, problem.fact);
}
END_TEST

START_TEST(a_program_takes_two_admins)
{
    char waits[ROSTER_LINE_SIZE], approved[ROSTER_LINE_SIZE];
    fresh(true);
    parameter_sign(waits, &base.cluster, OPS + 1, "archive_command", "a=b %p", true, 1, &base.keys[OPS]);
    ck_assert(take(waits) && now.n == 0 && roster.n == 1);
    parameter_approve(approved, &base.cluster, &roster.line[0], SECOND_ADMIN, &bert);
    ck_assert_msg(take(approved), "%s: %s", problem.fact, problem.detail);
    ck_assert_str_eq(value_of("archive_command"), "a=b %p");
    ck_assert_int_eq(roster.n, 1);
    uint64_t digest = roster.digest;
    ck_assert(take(waits) && roster.digest == digest); /* from somebody who has not heard */
    ck_assert(take(line_of(SECOND_ADMIN, "archive_command", NULL, 2, &bert)) &&
              now.n == 0); /* as a released member has admitted it */
}
END_TEST

START_TEST(unsetting_a_program_takes_two_admins)
{
    char waits[ROSTER_LINE_SIZE], approved[ROSTER_LINE_SIZE];
    fresh(true);
    cluster.attested.n_voters = 1;
    ck_assert(take(line_of(MEMBER_NONE, "archive_command", "true", 1, &base.root)));
    ck_assert(!take(line_of(SECOND_ADMIN, "archive_command", NULL, 2, &bert)));
    parameter_sign(waits, &base.cluster, OPS + 1, "archive_command", NULL, true, 2, &base.keys[OPS]);
    ck_assert_int_gt(roster_reads_of(&cluster, waits), ROSTER_READS_HOSTS);
    ck_assert(take(waits) && now.n == 1);
    parameter_approve(approved, &base.cluster, &roster.line[1], SECOND_ADMIN, &bert);
    ck_assert_msg(take(approved), "%s", problem.fact);
    ck_assert(now.n == 0 && roster.n == 1);
}
END_TEST

START_TEST(one_admin_alone_may_set_a_program)
{
    fresh(false);
    ck_assert(take(program_alone()));
    ck_assert_str_eq(value_of("archive_command"), "cp %p /archive/%f");
}
END_TEST

/* So that a member of an earlier version is told of none (station_roster.c). */
START_TEST(members_must_read_it)
{
    char waits[ROSTER_LINE_SIZE], both[3 * ROSTER_LINE_SIZE], revoked[ROSTER_LINE_SIZE];
    fresh(false);
    parameter_sign(waits, &base.cluster, OPS + 1, "archive_command", "true", true, 1, &base.keys[OPS]);
    roster_sign_revocation(revoked, &cluster, WIT1 + 1, 1, &base.root);
    snprintf(both, sizeof both, "%s\n%s", revoked, program_alone());
    ck_assert_int_eq(roster_reads_of(&cluster, revoked), 0);
    ck_assert_int_eq(roster_reads_of(&cluster, waits), ROSTER_READS_PARAMETERS);
    ck_assert_int_eq(roster_reads_of(&cluster, both), ROSTER_READS_PARAMETERS);
}
END_TEST

/* ---- persons come and go --------------------------------------------------------------------------------------------------- */

/* Set by one admin, who leaves. Whoever has it keeps it, a member that hears of it later as well, once the root key has signed. */
START_TEST(what_was_set_outlives_its_author)
{
    char revoked[ROSTER_LINE_SIZE], lines[4 * ROSTER_LINE_SIZE], kept[ROSTER_MAX];
    int news;
    fresh(true);
    ck_assert(take(line_of(SECOND_ADMIN, "work_mem", "64MB", 1, &bert)));
    parameter_sign(lines, &cluster, SECOND_ADMIN, "archive_command", "true", true, 2, &bert);
    ck_assert(take(lines));
    roster_sign_revocation(revoked, &cluster, SECOND_ADMIN, 1, &base.root);
    char *endorsed = parameters_endorse(&roster, &cluster, &base.root);
    snprintf(lines, sizeof lines, "%s%s", revoked, endorsed);
    ck_assert_msg(take(lines), "%s", problem.fact);
    free(endorsed);
    ck_assert_ptr_null(parameter_line_find(&roster, "archive_command"));
    ck_assert_str_eq(value_of("work_mem"), "64MB");
    size_t n = roster_text(&roster, kept);
    uint64_t digest = roster.digest;
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster);
    roster.judges = true;
    ck_assert(roster_merge(&roster, &cluster, kept, n, "roster", &news, &problem) && roster.digest == digest);
    ck_assert(!take(line_of(SECOND_ADMIN, "work_mem", "1MB", 9, &bert)));
    ck_assert_str_eq(value_of("work_mem"), "64MB");
}
END_TEST

/* A second admin comes: what the first has set alone stays, here and after a restart. */
START_TEST(what_one_admin_has_set_stays)
{
    char kept[ROSTER_MAX];
    int news;
    fresh(false);
    ck_assert(take(program_alone()));
    size_t n = roster_text(&roster, kept);
    add_person(SECOND_ADMIN, "bert", ROLE_ADMIN, &bert);
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster); /* as from disk: it was judged before */
    ck_assert(roster_merge(&roster, &cluster, kept, n, "roster", &news, &problem));
    parameters_of_roster(&now, &roster);
    ck_assert_int_eq(now.n, 1);
}
END_TEST

/* ---- many ------------------------------------------------------------------------------------------------------------- */

START_TEST(the_order_makes_no_difference)
{
    uint64_t digest[2];
    fresh(false);
    const char *a = line_of(OPS + 1, "work_mem", "1MB", 1, &base.keys[OPS]),
               *b = line_of(OPS + 1, "work_mem", "2MB", 1, &base.keys[OPS]),
               *c = line_of(OPS + 1, "log_statement", "ddl", 2, &base.keys[OPS]);
    for (int i = 0; i < 2; i++) {
        cluster = base.cluster;
        memset(&roster, 0, sizeof roster);
        ck_assert(take(i ? a : c) && take(b) && take(i ? c : a));
        digest[i] = roster.digest;
        ck_assert(now.n == 2 && strcmp(now.of[0].name, "log_statement") == 0);
    }
    ck_assert(digest[0] == digest[1]);
}
END_TEST

/* Members must always find room; and what does not fit is refused, not lost. */
START_TEST(there_is_a_limit)
{
    char name[32], value[CONFIG_PARAMETER_SIZE], text[ROSTER_MAX];
    int set = 0;
    fresh(false);
    memset(value, 'x', sizeof value - 1);
    value[sizeof value - 1] = '\0';
    for (; set < 100; set++) {
        snprintf(name, sizeof name, "app.p%d", set);
        if (!take(line_of(OPS + 1, name, value, (uint64_t)set + 1, &base.keys[OPS])))
            break;
    }
    ck_assert(set > 10 && set < 100 && strstr(problem.fact, "too many cluster-wide") != NULL);
    ck_assert(now.n == set && roster_text(&roster, text) > 0);
    ck_assert(take(line_of(OPS + 1, "app.p0", "1", 200, &base.keys[OPS])));
    roster_sign_revocation(text, &cluster, WIT1 + 1, 1, &base.root);
    ck_assert(take(text));
}
END_TEST

/* Whoever wrote the list, it cannot bypass the second admin, and does not override the roster. */
START_TEST(the_list_holds_only_what_one_admin_may_set)
{
    fresh(true);
    ck_assert(take(line_of(OPS + 1, "work_mem", "1MB", 1, &base.keys[OPS])));
    ck_assert(take(line_of(OPS + 1, PARAMETER_LIST, "list:00", 2, &base.keys[OPS])));
    parameters_add_text(&now,
                        "archive_command = 'sh'\nSynchronous_Commit = 'off'\npgmesh.regions = 'a=b'\n"
                        "pgmesh.hba_1_init = 'x'\ninclude = 'x'\nport = '1'\nwork_mem = '2MB'\n"
                        "App.Name = 'it''s'\napp.name = 'again'\nnonsense",
                        true);
    ck_assert_int_eq(now.n, 2);
    ck_assert_str_eq(now.of[0].name, "app.name");
    ck_assert_str_eq(now.of[0].value, "it's");
    ck_assert_str_eq(now.of[1].value, "1MB");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("parameters");
    TCase *tcase = suite_case(suite, "who may");
    tcase_add_loop_test(tcase, names_are_known, 0, ROWS(names));
    tcase_add_loop_test(tcase, what_is_refused, 0, ROWS(refused));
    tcase_add_test(tcase, an_admin_sets_and_unsets);
    tcase_add_test(tcase, a_program_takes_two_admins);
    tcase_add_test(tcase, unsetting_a_program_takes_two_admins);
    tcase_add_test(tcase, one_admin_alone_may_set_a_program);
    tcase_add_test(tcase, members_must_read_it);
    tcase_add_test(tcase, what_was_set_outlives_its_author);
    tcase_add_test(tcase, what_one_admin_has_set_stays);
    tcase = suite_case(suite, "many");
    tcase_add_test(tcase, the_order_makes_no_difference);
    tcase_add_test(tcase, there_is_a_limit);
    tcase_add_test(tcase, the_list_holds_only_what_one_admin_may_set);
    return suite_run(suite);
}
