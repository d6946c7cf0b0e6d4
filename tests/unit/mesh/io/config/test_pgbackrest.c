/* Which directories an archive_command makes pgBackRest use. */
#define _GNU_SOURCE
#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/util/text.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#define PUSH "pgbackrest --stanza=main archive-push %p"

static const struct row {
    const char *name, *command, *config, *included;
    const char *found; /* pg1-path and the directories; NULL: nothing is known */
} rows[] = {
    {"the usual one", PUSH, "[global]\nrepo1-path=/srv/a/\n[main]\npg1-path = /data \r\n", "",
     "/data /srv/a"},
    {"the stanza overrides", PUSH, "[main]\nrepo1-path=/b\n[global]\nrepo1-path=/a\n[mainly]\nrepo1-path=/c",
     "", " /b"},
    {"a command's section", PUSH, "[global:archive-push]\nspool-path=/s\n[global:backup]\nlog-path=/l\n", "",
     " /s"},
    {"old names", PUSH, "[global]\nrepo-path=/a\n#repo-path=/b\n[main]\ndb-path=/data\n", "", "/data /a"},
    {"an included file", PUSH, "[global]\nrepo1-path=/a\n", "[global]\nrepo2-path=/b\n", " /a /b"},
    {"not local", PUSH, "[global]\nrepo1-type=s3\nrepo1-path=/a\nrepo2-host=h\nrepo2-path=/b\n", "", ""},
    {"the command line overrides",
     "nice /usr/bin/pgbackrest --stanza main --repo1-path \"/x y\" archive-push %p",
     "[main]\nrepo1-path=/a\npg1-path=/data\n", "", "/data /x y"},
    {"a variable overrides", "PGBACKREST_REPO1_PATH=/e " PUSH, "[main]\nrepo1-path=/a\n", "", " /e"},
    {"a second command", PUSH " && other --log-path=/l", "", "", ""},
    {"another tool", "cp %p /srv/pgbackrest/%f", "", "", NULL},
    {"another job", "cp %p /srv/%f && pgbackrest --stanza=main info", "", "", NULL},
    {"on another host", "ssh backup " PUSH, "", "", NULL},
    {"the shell decides", "pgbackrest --stanza=$NAME archive-push %p", "", "", NULL},
};

static bool inspect_command(struct pgbackrest *tool, const char *command, const char *config,
                            const char *included)
{
    char variable[FILE_PATH_SIZE];
    mkdir(scratch_path("conf.d"), 0755);
    scratch_text("pgbackrest.conf", config);
    scratch_text("conf.d/more.conf", included);
    snprintf(variable, sizeof variable, "PGBACKREST_CONFIG_PATH=%s", scratch);
    return pgbackrest_inspect(tool, command, (const char *const[]){variable, NULL});
}

START_TEST(finds_the_directories)
{
    static struct pgbackrest tool;
    const struct row *row = &rows[_i];
    char found[FILE_PATH_SIZE] = "";
    struct text t = {found, sizeof found, 0};
    EXPECT_INT(inspect_command(&tool, row->command, row->config, row->included), row->found != NULL, row);
    text_put(&t, "%s", tool.pg_path);
    for (int i = 0; i < tool.n_dirs; i++)
        text_put(&t, " %s", tool.dirs[i]);
    EXPECT_TEXT(found, row->found != NULL ? row->found : "", row);
}
END_TEST

static const struct limit {
    const char *command, *config;
    uint64_t bytes;
} limits[] = {
    {PUSH, "[global]\nprocess-max=4\n", UINT64_MAX},
    {PUSH, "[global:archive-push]\narchive-push-queue-max=4GiB\n", 4ULL << 30},
    {PUSH, "[main]\narchive-queue-max = 1000\n", 1000},
    {PUSH " --archive-push-queue-max 6m", "[main]\narchive-push-queue-max=1PB\n", 6 << 20},
    {"PGBACKREST_ARCHIVE_PUSH_QUEUE_MAX=1PB " PUSH, "", 1ULL << 50},
    {PUSH " --archive-push-queue-max=$LIMIT", "", 0},
};

START_TEST(finds_the_limit_of_the_queue)
{
    static struct pgbackrest tool;
    ck_assert(inspect_command(&tool, limits[_i].command, limits[_i].config, ""));
    ck_assert_uint_eq(tool.queue_max_bytes, limits[_i].bytes);
}
END_TEST

START_TEST(looks_into_a_script)
{
    static struct pgbackrest tool;
    scratch_text("push", "#!/bin/sh\n# pgbackrest archive-push\ncommand -v pgbackrest\n"
                         "exec pgbackrest --stanza=main archive-push \"$1\"\n");
    ck_assert(inspect_command(&tool, scratch_path("push"), "[main]\nrepo1-path=/a\n", ""));
    ck_assert(tool.in_script);
    ck_assert_str_eq(tool.dirs[0], "/a");
}
END_TEST

static const struct repetition {
    const char *name, *command;
    const char *repeated; /* "": the command cannot be repeated */
} repetitions[] = {
    {"an unrelated prefix", "TZ=UTC nice " PUSH, "'pgbackrest' --stanza='main' "},
    {"a variable", "PGBACKREST_CONFIG=/c " PUSH, "'pgbackrest' '--config=/c' --stanza='main' "},
    {"env", "env PGBACKREST_REPO2_PATH=/r " PUSH, "'pgbackrest' '--repo2-path=/r' --stanza='main' "},
    {"export", "export PGBACKREST_CONFIG=/c; " PUSH, "'pgbackrest' '--config=/c' --stanza='main' "},
    {"an option overrides", "PGBACKREST_CONFIG=/c " PUSH " --config=/d",
     "'pgbackrest' '--config=/d' --stanza='main' "},
    {"a secret", "PGBACKREST_REPO1_CIPHER_PASS=x " PUSH, ""},
    {"a file of variables", ". /etc/backup.env && " PUSH, ""},
    {"a directory of variables", "envdir /etc/backup " PUSH, ""},
    {"the shell decides", PUSH " --repo1-s3-bucket=$BUCKET", ""},
};

START_TEST(repeats_the_configuration)
{
    static struct pgbackrest tool;
    const struct repetition *row = &repetitions[_i];
    char command[FILE_PATH_SIZE] = "";

    ck_assert(inspect_command(&tool, row->command, "", ""));
    if (!pgbackrest_put_command(&(struct text){command, sizeof command, 0}, &tool))
        command[0] = '\0';
    EXPECT_TEXT(command, row->repeated, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pgbackrest");
    TCase *all = suite_case(suite, "all");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, finds_the_directories, 0, ROWS(rows));
    tcase_add_loop_test(all, repeats_the_configuration, 0, ROWS(repetitions));
    tcase_add_loop_test(all, finds_the_limit_of_the_queue, 0, ROWS(limits));
    tcase_add_test(all, looks_into_a_script);
    return suite_run(suite);
}
