/* A program that may forbid a promotion: what its ends mean, and that it is asked once for each term. */
// LINK: node/routing/promote_program.c
// LINK: node/routing/hook_program.c
#define _GNU_SOURCE
#include <poll.h>
#include <signal.h>

#include "node/routing/hook_program.h"
#include "node/routing/promote_program.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct folder folder;

/* `script` after a line that counts the run. */
static struct promote_program *program(const char *script, uint32_t timeout_ms)
{
    static struct cluster_member self = {.member = {.id = 2, .name = "db2", .role = ROLE_DATABASE}};
    struct problem why = {0};
    char text[1024];
    snprintf(text, sizeof text, "#!/bin/sh\ncat >>%s\n%s\n", scratch_path("asked"), script);
    scratch_write("program", text, strlen(text), 0755);
    folder.self = &self;
    strcpy(folder.cluster.name, "orders");
    folder.cluster.n = 1;
    folder.cluster.members[0] =
        (struct cluster_member){.member = {.id = 1, .name = "db1", .role = ROLE_DATABASE},
                                .n_pg = 1,
                                .app = {.host = "10.0.1.1", .port = 5432}};
    strcpy(folder.config.member, "db2");
    strcpy(folder.config.user, "root");
    snprintf(folder.config.promote_program, sizeof folder.config.promote_program, "%s",
             scratch_path("program"));
    snprintf(folder.config.state_dir, sizeof folder.config.state_dir, "%s", scratch_path("."));
    folder.config.promote_program_timeout_ms = timeout_ms;
    folder.config.core.promote_timeout_ms = 60000;
    ck_assert_msg(promote_program_check(&folder.config, &why), "%s", why.fact);
    struct promote_program *p = promote_program_open(&folder, &why);
    ck_assert_msg(p != NULL, "%s", why.fact);
    promote_program_route(p, &(struct routing){.term = 6, .primary = 1});
    return p;
}

static enum hand_permit answer(struct promote_program *p, uint64_t term, char *why, size_t size)
{
    enum hand_permit is = HAND_PERMIT_WAIT;
    for (int i = 0; i < 4000 && is == HAND_PERMIT_WAIT; i++) {
        is = promote_program_ask(p, term, why, size);
        poll(NULL, 0, is == HAND_PERMIT_WAIT ? 5 : 0);
    }
    return is;
}

/* What it was asked, all runs together. */
static const char *asked(void)
{
    static char text[4096];
    FILE *f = fopen(scratch_path("asked"), "re");
    size_t n = f ? fread(text, 1, sizeof text - 1, f) : 0;
    if (f)
        fclose(f);
    text[n] = '\0';
    return text;
}

static const struct end_row {
    const char *name, *script;
    uint32_t timeout_ms;
    enum hand_permit answer;
    const char *why; /* begins so */
} end_rows[] = {
    {"allowed", "exit 0", 20000, HAND_PERMIT_GIVEN, ""},
    {"allowed, with words", "echo done", 20000, HAND_PERMIT_GIVEN, ""},
    {"forbidden", "exit 3", 20000, HAND_PERMIT_REFUSED, "exit status 3"},
    {"forbidden, and why", "echo asking; echo 'no power switch' >&2; exit 1", 20000, HAND_PERMIT_REFUSED,
     "exit status 1: no power switch"},
    {"not ASCII", "printf 'zu sp\\303\\244t'; exit 1", 20000, HAND_PERMIT_REFUSED, "exit status 1: zu sp??t"},
    {"killed", "kill -9 $$", 20000, HAND_PERMIT_REFUSED, "exit status 137"},
    {"no answer in time", "echo waiting; sleep 1000", 300, HAND_PERMIT_REFUSED, "timed out after 3"},
};

START_TEST(ends)
{
    const struct end_row *row = &end_rows[_i];
    char why[256] = "";
    struct promote_program *p = program(row->script, row->timeout_ms);
    EXPECT_INT(answer(p, 7, why, sizeof why), row->answer, row);
    EXPECT(strncmp(why, row->why, strlen(row->why)) == 0, row);
    EXPECT_INT(promote_program_ask(p, 7, why, sizeof why), row->answer, row); /* kept, without another run */
    promote_program_close(&p);
    const char *text = asked();
    if (row->timeout_ms < 1000 && *text == '\0')
        return; /* on a busy machine, the time can run out before the program has read the request */
    EXPECT(
        strstr(text, "\"event\":\"promotion\"") && strstr(text, "\"term\":7") &&
            strstr(text,
                   "\"former\":{\"name\":\"db1\",\"host\":\"10.0.1.1\",\"port\":5432},\"planned\":false}\n"),
        row);
    EXPECT(strstr(strstr(text, "promotion") + 1, "promotion") == NULL, row);
}
END_TEST

/* A term that is over is not waited for; the next one is asked about anew. */
/* The program's thread must not look at the folder, which the loop may be rewriting. */
START_TEST(members_are_read_from_a_copy)
{
    char why[256] = "";
    struct promote_program *p = program("exit 0", 20000);
    strcpy(folder.cluster.members[0].app.host, "10.0.1.9");
    promote_program_members(p);
    memset(&folder.cluster, 0, sizeof folder.cluster);
    folder.self = NULL;
    ck_assert_int_eq(answer(p, 7, why, sizeof why), HAND_PERMIT_GIVEN);
    promote_program_close(&p);
    ck_assert_ptr_nonnull(strstr(asked(), "\"former\":{\"name\":\"db1\",\"host\":\"10.0.1.9\""));
}
END_TEST

START_TEST(another_term)
{
    char why[256] = "";
    struct promote_program *p = program("[ -e $0.ran ] && exit 0; touch $0.ran; sleep 1000", 50000);
    for (int i = 0; i < 4000 && access(scratch_path("program.ran"), F_OK) < 0; i++) {
        ck_assert_int_eq(promote_program_ask(p, 7, why, sizeof why), HAND_PERMIT_WAIT);
        poll(NULL, 0, 5);
    }
    ck_assert_int_eq(answer(p, 8, why, sizeof why), HAND_PERMIT_GIVEN);
    promote_program_close(&p);
    ck_assert(strstr(asked(), "\"term\":7") && strstr(asked(), "\"term\":8"));
}
END_TEST

START_TEST(unfit)
{
    char why[256] = "";
    struct problem problem = {0};
    struct promote_program *p = program("exit 0", 20000);
    ck_assert_int_eq(chmod(scratch_path("program"), 0777), 0);
    ck_assert(!promote_program_check(&folder.config, &problem));
    ck_assert_int_eq(answer(p, 7, why, sizeof why), HAND_PERMIT_REFUSED);
    ck_assert_ptr_nonnull(strstr(why, "can be modified by other users"));
    promote_program_close(&p);
    ck_assert_int_eq(chmod(scratch_path("program"), 0755), 0);
    folder.config.promote_program_timeout_ms = 60000;
    ck_assert(!promote_program_check_timeout(&folder.config, &problem));
    folder.config.promote_program[0] = '\0';
    ck_assert(promote_program_check(&folder.config, &problem));
    p = promote_program_open(&folder, &problem);
    ck_assert_int_eq(promote_program_ask(p, 7, why, sizeof why), HAND_PERMIT_GIVEN);
    promote_program_close(&p);
}
END_TEST

static const struct interpreter_row {
    const char *name, *line;
    const char *missing; /* NULL if the script runs */
} interpreter_rows[] = {
    {"a shell", "#!/bin/sh", NULL},
    {"blanks and an option", "#! /bin/sh -e", NULL},
    {"a relative path", "#!bin/sh", NULL},
    {"no such line", "", NULL},
    {"no name", "#!", NULL},
    {"through env", "#!/usr/bin/env sh ", NULL},
    {"env with a path", "#!/usr/bin/env /bin/sh", NULL},
    {"env splits", "#!/usr/bin/env -S sh -e", NULL},
    {"env with a variable", "#!/usr/bin/env -S A=b sh", NULL},
    {"env with an option", "#!/usr/bin/env -S -u A sh", NULL},
    {"env with quotes", "#!/usr/bin/env -S 'sh' -e", NULL},
    {"not installed", "#!/usr/bin/absent -u", "\"/usr/bin/absent\""},
    {"a directory", "#!/usr/bin", "\"/usr/bin\""},
    {"CRLF", "#!/bin/sh\r", "\"/bin/sh\""},
    {"not in PATH", "#!/usr/bin/env absent", "\"absent\""},
    {"not in PATH, split", "#!/usr/bin/env -S absent -u", "\"absent\""},
};

START_TEST(the_check_of_the_interpreter_agrees_with_a_run)
{
    const struct interpreter_row *row = &interpreter_rows[_i];
    struct problem problem = {0};
    char text[100], output[200];
    struct promote_program *p = program("exit 0", 20000);

    snprintf(text, sizeof text, "%s\nexit 0\n", row->line);
    scratch_write("program", text, strlen(text), 0755);
    struct run run = {.program = folder.config.promote_program,
                      .args = (const char *[]){NULL},
                      .timeout_ms = 20000,
                      .output = {.at = output, .size = sizeof output}};
    EXPECT_INT(hook_program_run(&run, &(struct run_user){0}), row->missing == NULL, row);

    EXPECT_INT(promote_program_can_run(p, &problem), row->missing == NULL, row);
    EXPECT(row->missing == NULL || strstr(problem.fact, row->missing) != NULL, row);
    promote_program_close(&p);
}
END_TEST

START_TEST(an_unwritable_state_is_logged_and_vetoes_nothing)
{
    char why[256];
    size_t size;
    struct promote_program *p = program("exit 0", 20000);

    ck_assert_int_eq(mkdir(scratch_path("promotion"), 0700), 0);
    ck_assert_ptr_nonnull(freopen(scratch_path("log"), "w", stderr));
    ck_assert_int_eq(answer(p, 7, why, sizeof why), HAND_PERMIT_GIVEN);
    promote_program_close(&p);
    ck_assert_ptr_nonnull(strstr(scratch_read("log", &size), "may not be told the former primary"));
}
END_TEST

START_TEST(a_restarted_agent_names_the_former_primary_unless_it_missed_a_term)
{
    char why[256];
    struct promote_program *p = program("exit 1", 20000);
    answer(p, 7, why, sizeof why);
    promote_program_close(&p);

    remove(scratch_path("asked"));
    p = promote_program_open(&folder, NULL);
    answer(p, 8, why, sizeof why);
    ck_assert_ptr_nonnull(strstr(asked(), "\"former\":{\"name\":\"db1\""));

    answer(p, 10, why, sizeof why);
    ck_assert_ptr_nonnull(strstr(asked(), "\"former\":null"));
    promote_program_close(&p);
}
END_TEST

int main(void)
{
    signal(SIGPIPE, SIG_IGN); /* as the agent does */
    Suite *suite = suite_create("promote_program");
    TCase *tcase = suite_case(suite, "promote_program");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, ends, 0, ROWS(end_rows));
    tcase_add_test(tcase, members_are_read_from_a_copy);
    tcase_add_test(tcase, another_term);
    tcase_add_test(tcase, unfit);
    tcase_add_loop_test(tcase, the_check_of_the_interpreter_agrees_with_a_run, 0, ROWS(interpreter_rows));
    tcase_add_test(tcase, an_unwritable_state_is_logged_and_vetoes_nothing);
    tcase_add_test(tcase, a_restarted_agent_names_the_former_primary_unless_it_missed_a_term);
    return suite_run(suite);
}
