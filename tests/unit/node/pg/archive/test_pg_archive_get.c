/* What real shell commands make the archive answer. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include "node/pg/archive/pg_archive_get.h"

#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <sys/wait.h>

#define KNOWN   "000000010000000000000001"
#define SHORT   "000000010000000000000002"
#define MISSING "000000010000000000000003"
#define COPY    "cp archive/%f %p"
#define OUTAGE  "{ echo connection refused; exit 1; }"
/* Counts the runs of a command in $n. */
#define COUNT   "echo >>runs; n=$(wc -l <runs); "

static const struct row {
    const char *name, *command, *file, *known;
    enum archive_found found;
    bool is_working;
} rows[] = {
    {"present", COPY, KNOWN, NULL, ARCHIVE_PRESENT, false},
    {"absent", COPY, MISSING, NULL, ARCHIVE_ABSENT, false},
    {"absent, with proof", COPY, MISSING, KNOWN, ARCHIVE_ABSENT, true},
    {"no command", "", KNOWN, NULL, ARCHIVE_ERROR, false},
    {"success without a file", "true", MISSING, KNOWN, ARCHIVE_ERROR, false},
    {"a mistyped archive", "cp typo/%f %p", MISSING, KNOWN, ARCHIVE_ERROR, false},
    {"a missing program", "no-such-program %f %p", MISSING, NULL, ARCHIVE_ERROR, false},
    {"ssh fails in silence", "exit 255", MISSING, NULL, ARCHIVE_ERROR, false},
    {"a missing spool directory", "echo 'ERROR: [047]: No such file or directory'; exit 47", MISSING, NULL,
     ARCHIVE_ERROR, false},
    {"one repository is down", "echo 'WARN: repo2: [PathOpenError]'; exit 1", MISSING, NULL, ARCHIVE_ERROR,
     false},
    {"a short segment", COPY, SHORT, KNOWN, ARCHIVE_ERROR, true},
    {"one file is denied", "[ %f = " MISSING " ] && echo Permission denied; " COPY " 2>&-", MISSING, KNOWN,
     ARCHIVE_ERROR, true},
    {"every missing file is an outage", COPY " 2>&- || " OUTAGE, MISSING, KNOWN, ARCHIVE_ABSENT, true},
    {"every missing file is damage", COPY " || { echo unexpected end of file; exit 1; }", MISSING, KNOWN,
     ARCHIVE_ABSENT, true},
    {"a short outage", COUNT "[ $n -gt 1 ] || exit 1; " COPY, KNOWN, KNOWN, ARCHIVE_PRESENT, true},
    {"an outage is no habit", COUNT "[ $n = 2 ] || " OUTAGE "; " COPY, MISSING, KNOWN, ARCHIVE_ERROR, false},
};

static int run_shell(void *unused, struct pg_run *run)
{
    (void)unused;
    ck_assert_int_eq(chdir(run->folder), 0);
    setenv("COMMAND", run->args[1], 1);

    FILE *shell = popen("LC_ALL=C sh -c \"$COMMAND\" 2>&1", "r"); // NOLINT(*-command-processor)
    ck_assert_ptr_nonnull(shell);
    run->n_output = fread(run->output, 1, sizeof run->output - 1, shell);
    return WEXITSTATUS(pclose(shell));
}

START_TEST(answers)
{
    static struct hand hand;
    const struct row *row = &rows[_i];
    struct archive_source source = {
        .h = &hand, .command = row->command, .segment_bytes = 4, .data_dir = scratch, .launch = run_shell};

    ck_assert(mkdir(scratch_path("pg_wal"), 0700) == 0 && mkdir(scratch_path("archive"), 0700) == 0);
    scratch_text("archive/" KNOWN, "1234");
    scratch_text("archive/" SHORT, "12");
    scratch_text(PG_ARCHIVE_GET_FILE, "left");

    EXPECT_INT(pg_archive_get_check(&source, row->file, row->known), row->found, row);
    EXPECT_INT(source.is_working, row->is_working, row);
    EXPECT_INT(access(scratch_path(PG_ARCHIVE_GET_FILE), F_OK), -1, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_archive_get");
    TCase *tcase = suite_case(suite, "answers");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, answers, 0, ROWS(rows));
    return suite_run(suite);
}
