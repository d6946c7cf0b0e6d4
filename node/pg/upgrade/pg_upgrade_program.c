#include "node/pg/upgrade/pg_upgrade_program.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/text.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_requirements.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"

enum { JOBS_MAX = 16 };

bool pg_upgrade_find(struct hand *h, struct pg_upgrade_program *t, int major, struct problem *err)
{
    char path[FILE_PATH_SIZE + 16];
    t->from = pg_install_version_of(h->config->data_dir);
    t->to = major;
    if (t->to <= t->from) {
        problem_fact(err, "the data are of PostgreSQL %d already", t->from);
        return problem_hint(err, "Name a newer version, or \"--back\" for the data of before an upgrade.");
    }
    if (!pg_install_of(t->old_bin, h->config->bin_dir, t->from) ||
        !pg_install_of(t->new_bin, h->config->bin_dir, t->to)) {
        problem_fact(err, "PostgreSQL %d is not installed here", t->to);
        return problem_hint(err, "Install it on every database's host, beside PostgreSQL %d.", t->from);
    }
    snprintf(path, sizeof path, "%s/pg_upgrade", t->new_bin);
    if (access(path, X_OK) == 0)
        return true;
    return problem_fact(err, "\"%s\" is not there: %s", path, strerror(errno));
}

/* NAME='VALUE' for two shells: pg_upgrade's has it in double quotes, and would read "$libdir" as a variable of its own. */
static void put_option(struct text *t, const char *name, const char *value)
{
    text_put(t, " -c %s='", name);
    for (const char *p = value; *p; p++)
        text_put(t, "%s%c", *p == '$' || *p == '`' ? "\\" : "", *p);
    text_put(t, "'");
}

/* What both servers must load or have room for while the schema is carried over.  Commits wait for nobody meanwhile. */
bool pg_upgrade_ask_options(struct hand *h, struct pg_upgrade_program *t, struct pg_run *run)
{
    static const char *const carried[] = {"shared_preload_libraries", "max_locks_per_transaction",
                                          "wal_level", "max_replication_slots"};
    struct text options = {t->options, sizeof t->options, 0};
    text_put(&options, "-c " PG_UPGRADE_NO_CONF " -c hba_file=%s/hba", t->work);
    for (size_t i = 0; i < sizeof carried / sizeof *carried; i++) {
        if (!pg_requirements_ask(h, h->config->data_dir, carried[i], run))
            return false;
        const char *value = pg_run_ends_empty(run) ? "" : pg_run_last_line(run);
        if (strpbrk(value, "'\"\\") == NULL)
            put_option(&options, carried[i], value);
    }
    return text_length(&options) > 0;
}

/* A folder of its own, where PostgreSQL's user alone gets in. */
bool pg_upgrade_open_work(struct hand *h, struct pg_upgrade_program *t, struct pg_trial_folder *work)
{
    char path[64];
    if (!pg_dry_run_dir_make(h, work))
        return false;
    snprintf(t->work, sizeof t->work, "%s", work->path);
    snprintf(path, sizeof path, "%s/hba", t->work);
    hand_files_as_postgres(h, true);
    FILE *f = fopen(path, "we");
    bool ok = f && fprintf(f, "local all all peer\n") > 0;
    ok = f && fclose(f) == 0 && ok;
    hand_files_as_postgres(h, false);
    return ok;
}

/* "Copying user relation files" and its like */
static int show_line(struct hand *h, const char *line)
{
    hand_progress(h, PG_GOAL_RUNNING, "pg_upgrade: %.*s", (int)strcspn(line, "\r\n"), line);
    return 0;
}

int pg_upgrade_call(struct hand *h, const struct pg_upgrade_program *t, const char *fresh, bool link,
                    bool check, struct pg_run *run)
{
    static char program[FILE_PATH_SIZE + 16], jobs[8];
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    int n = 0;
    snprintf(program, sizeof program, "%s/pg_upgrade", t->new_bin);
    snprintf(jobs, sizeof jobs, "%ld", cores < 1 ? 1 : cores > JOBS_MAX ? JOBS_MAX : cores);
    *run = (struct pg_run){
        .program = program, .folder = t->work, .in_fence = !check, .progress = check ? NULL : show_line};
    const char *const fixed[] = {"-b", t->old_bin, "-B", t->new_bin,      "-d", h->config->data_dir,
                                 "-D", fresh,      "-U", h->config->user, "-s", t->work,
                                 "-o", t->options, "-O", t->options,      "-j", jobs};
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
        run->args[n++] = fixed[i];
    if (check)
        run->args[n++] = "--check";
    if (link)
        run->args[n++] = "--link";
    return pg_run(h, run);
}

static void make_one_line(char *text)
{
    for (char *p = text; *p; p++)
        if ((unsigned char)*p < ' ')
            *p = ' ';
}

/* The end of a file that pg_upgrade names: lines from where one says that something is wrong, else all. */
static void quote_log(const char *path, char *out, size_t size)
{
    char end[4096] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    off_t length = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
    off_t from = length > (off_t)sizeof end - 1 ? length - (off_t)sizeof end + 1 : 0;
    ssize_t n = fd >= 0 ? pread(fd, end, sizeof end - 1, from) : 0;
    if (fd >= 0)
        close(fd);
    end[n < 0 ? 0 : n] = '\0';
    const char *from_here =
        end; /* the last one: before that it has tried whether the present server runs, which is a failure, too */
    for (const char *p = end; *p; p++)
        if (strncmp(p, "FATAL:", 6) == 0 || strncmp(p, "error:", 6) == 0)
            from_here = p;
    snprintf(out, size, "%s", from_here);
    make_one_line(out);
}

/* Where it begins to say what is wrong: behind the first of these, or on the next line.  NULL: it says nothing of the kind. */
static char *find_reason(char *output)
{
    static const char checks[] = "checks failed: "; /* from 17 on */
    char *at = strstr(output, checks);
    if (at)
        return at + strlen(checks);
    at = strstr(output, "fatal\n");
    if (!at)
        at = strstr(output, "*failure*");
    if (at)
        at += strcspn(at, "\n");
    return at ? at + strspn(at, "\n ") : NULL;
}

/* It says what is wrong in its last paragraph, and names a file for the rest. */
void pg_upgrade_explain(struct pg_run *run, struct problem *err)
{
    char words[256], list[256] = "";
    char *at = find_reason(run->output);
    if (!at) {
        problem_fact(err, "pg_upgrade: %s", pg_run_first_error(run));
        return;
    }
    char *file = strchr(at, '/');
    snprintf(words, sizeof words, "%.*s", (int)strcspn(at, "."), at);
    make_one_line(words);
    if (file) {
        file[strcspn(file, " \r\n\t\"")] = '\0';
        quote_log(file, list, sizeof list);
    }
    if (strncmp(words, "Consult", 7) == 0 &&
        list[0]) { /* a server or a dump failed: only the file says why */
        problem_fact(err, "pg_upgrade refuses: %s", list);
        return;
    }
    problem_fact(err, "pg_upgrade refuses: %s", words);
    if (list[0])
        problem_detail(err, "%s", list);
}
