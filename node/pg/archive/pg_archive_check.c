#include "node/pg/archive/pg_archive_check.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

enum {
    /* A test of a path that takes longer is abandoned, because a network file system may hang. */
    TEST_MS = 3000,
    LIST_MS = 30000,
    /* The archive thread does nothing else meanwhile, so it waits less long than an adoption does. */
    WATCH_LIST_MS = 10000,
    WATCH_MS = 60000,
    /* A failed check is repeated sooner, so that the warning ends soon after the repair. */
    WATCH_FAILED_MS = 10000
};

struct archive_check {
    struct hand *h;
    struct pgbackrest tool;
    struct pg_run run;
};

/* Runs a test in a shell, because a child process can be abandoned if a network file system hangs.  Returns
 * false only if the script exits with an error. */
static bool run_script(struct archive_check *c, const char *script, const char *first, const char *second)
{
    static const char *const inherited[] = {NULL};
    c->run = (struct pg_run){.program = "/bin/sh",
                             .args = {"-c", script, "sh", first, second},
                             .environment = inherited,
                             .limit_ms = TEST_MS,
                             .lasting = true};
    return pg_run(c->h, &c->run) == 0 || c->run.interrupted;
}

static bool check_repository(struct archive_check *c, const char *path, struct problem *err)
{
    if (run_script(c, "test -d \"$1\" && test -w \"$1\"", path, NULL))
        return true;
    if (!run_script(c, "test -d \"$1\"", path, NULL)) {
        problem_fact(err,
                     "pgBackRest's repository \"%s\" does not exist, or is hidden from the service by "
                     "its sandbox",
                     path);
        return problem_hint(err, "Mount the repository on this host, and restart the service.");
    }
    problem_fact(err, "pgBackRest's repository \"%s\" is not writable", path);
    return problem_hint(
        err,
        "Give user %s write access. If that user already has it, the systemd sandbox is the cause: run "
        "\"systemctl edit pgmesh-node@%s\", add "
        "ReadWritePaths=%s below [Service], and restart the service.",
        c->h->config->user, c->h->config->member, path);
}

static bool check_setup(struct archive_check *c, struct problem *err)
{
    const struct pgbackrest *tool = &c->tool;
    const char *data = c->h->config->data_dir;
    if (!run_script(c, "command -v \"$1\"", tool->program, NULL)) {
        problem_fact(err, "archive_command runs \"%s\", which is not installed", tool->program);
        return problem_hint(err, "Install pgBackRest on every database server.");
    }
    if (tool->pg_path[0] != '\0' && !run_script(c, "test \"$1\" -ef \"$2\"", tool->pg_path, data)) {
        problem_fact(err, "pgBackRest's pg1-path \"%s\" is not the data directory", tool->pg_path);
        return problem_hint(err, "Set pg1-path=%s in \"%s\".", data, tool->config);
    }
    for (int i = 0; i < tool->n_repositories; i++)
        if (!check_repository(c, tool->dirs[i], err))
            return false;
    return true;
}

/* Checks that repository number `repo`, or the default one if that is 0, contains the stanza.  archive-push fails
 * unless every repository does.  A timeout counts as a failure. */
static bool check_stanza(struct archive_check *c, int repo, int limit_ms, struct problem *err)
{
    static const char *const inherited[] = {NULL};
    static const char script[] =
        "\"$@\" --stanza=\"$0\" --log-level-stderr=error --log-level-console=off repo-ls \"archive/$0\" |"
        " grep -q '^archive.info' || { echo 'ERROR: the repository does not contain the stanza'; exit 1; }";
    const struct pgbackrest *tool = &c->tool;
    char option[32];

    snprintf(option, sizeof option, "--repo=%d", repo);
    c->run = (struct pg_run){.program = "/bin/sh",
                             .args = {"-c", script, tool->stanza, tool->program},
                             .environment = inherited,
                             .limit_ms = limit_ms,
                             .lasting = true};
    for (int i = 0; i < tool->n_arguments; i++)
        c->run.args[4 + i] = tool->arguments[i];
    c->run.args[4 + tool->n_arguments] = repo ? option : NULL;
    if (pg_run(c->h, &c->run) == 0)
        return true;

    problem_fact(err, "pgBackRest cannot read stanza \"%s\"%s%s when run by the pgmesh service: %s",
                 tool->stanza, repo ? " with " : "", repo ? option : "",
                 c->run.interrupted ? "it did not answer in time" : pg_run_first_error(&c->run));
    return problem_hint(err, "See \"Environment of archive and restore commands\" in docs/guides/backup.md.");
}

static bool check_command(struct hand *h, const char *command, int list_ms, struct problem *err)
{
    struct archive_check *c = malloc(sizeof *c);
    if (c == NULL)
        return true;
    c->h = h;

    /* A script, or a variable in the command, may give pgBackRest an environment that is not known here. */
    bool uses = pgbackrest_inspect(&c->tool, command, (const char *const *)environ) && !c->tool.in_script &&
                !c->tool.is_obscure;
    bool good = !uses || check_setup(c, err);
    if (good && uses && !c->tool.configured && c->tool.pg_path[0] == '\0') {
        problem_fact(err, "pgBackRest has no configuration file");
        good = problem_hint(
            err, "Copy pgbackrest.conf from the primary to this host, and make it readable by user %s.",
            h->config->user);
    }

    bool lists = uses && c->tool.stanza[0] != '\0' && strstr(command, "PGBACKREST_") == NULL;
    /* The default is the first repository.  Older versions of pgBackRest have no other, and no --repo. */
    good = good && (!lists || check_stanza(c, 0, list_ms, err));
    for (int repo = 2; good && lists && repo <= PGBACKREST_REPOSITORIES_MAX; repo++)
        good = c->tool.storage[repo] == PGBACKREST_UNSET || check_stanza(c, repo, list_ms, err);

    free(c);
    return good;
}

bool pg_archive_check_adoption(struct hand *h, struct problem *err)
{
    char command[CONFIG_PARAMETER_SIZE];
    struct pg_config_state s = {.nobody = true};
    pg_config_read_own(h, &s);
    bool archives = pg_config_find_archive_command(command, h->config, &s);
    pg_config_forget_own(&s);
    return !archives || check_command(h, command, LIST_MS, err);
}

void pg_archive_check_watch(struct hand *h, bool archives)
{
    static instant checked; /* These three are used only by the archive thread. */
    static struct problem told;
    static int every_ms;
    struct problem why = {0};

    if (!archives)
        hand_set_finding(h, PREFLIGHT_ARCHIVE_SETUP, false);
    if (!archives || hand_ms_since(checked) < every_ms)
        return;

    PGresult *r = pg_archive_ask(h, NULL, "SHOW archive_command");
    checked = fence_now();
    every_ms = WATCH_FAILED_MS;
    if (PQresultStatus(r) == PGRES_TUPLES_OK) {
        bool good = check_command(h, pg_conn_text(r, 0, "archive_command"), WATCH_LIST_MS, &why);
        hand_set_finding(h, PREFLIGHT_ARCHIVE_SETUP, !good);
        if (!good && strcmp(why.fact, told.fact) != 0)
            log_problem(LOG_LEVEL_ERROR, "archive_unusable", &why);
        told = why;
        /* After a slow check, wait the full interval, so that a repository that hangs cannot keep this thread busy. */
        if (good || hand_ms_since(checked) > TEST_MS)
            every_ms = WATCH_MS;
    }
    PQclear(r);
}
