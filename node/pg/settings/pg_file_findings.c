/* pg_file_findings.c: see pg_file_findings.h. */
#include "node/pg/settings/pg_file_findings.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"
#include "node/pg/state/hand_state.h"

/* The search for unlogged tables reads every database's directory, so it runs at most 1/SEARCH_SHARE of the
 * time, unless that would delay the next search beyond SEARCH_PAUSE_MAX_MS. */
enum { SEARCH_SHARE = 50, SEARCH_PAUSE_MAX_MS = 60000, SEARCH_AGAIN_S = 60, VERSION_MS = 10000 };

/* Tells whether the postmaster's executable has been replaced on disk, as by a package upgrade.  The running server
 * would then load libraries of another version.  That can fail during a failover, because a standby must load a library
 * to start its WAL receiver. */
static bool is_program_replaced(struct hand *h, pid_t postmaster)
{
    static const char mark[] = " (deleted)";
    char link[32], program[FILE_PATH_SIZE];
    snprintf(link, sizeof link, "/proc/%d/exe", (int)postmaster);
    ssize_t n = readlink(link, program, sizeof program);
    if (n < 0) { /* Without CAP_SYS_PTRACE, only the process's own user may read the link. */
        hand_files_as_postgres(h, true);
        n = readlink(link, program, sizeof program);
        hand_files_as_postgres(h, false);
    }
    if (n < 0)
        return hand_has_finding(h, PREFLIGHT_PROGRAM_REPLACED);
    ssize_t length = (ssize_t)strlen(mark);
    return n > length && memcmp(program + n - length, mark, (size_t)length) == 0;
}

/* A database can be dropped during the search. */
static int is_search_spoiled(const char *path, int error)
{
    (void)path;
    return error != ENOENT && error != ENOTDIR;
}

/* Returns the result of glob(). */
static int find_files(const struct hand *h, const char *pattern, glob_t *found)
{
    char path[2 * FILE_PATH_SIZE];
    struct text t = {path, sizeof path, 0};
    for (const char *p = h->config->data_dir; *p != '\0'; p++)
        text_put(&t, strchr("*?[\\", *p) != NULL ? "\\%c" : "%c", *p);
    text_put(&t, "/%s", pattern);
    return text_length(&t) > 0 ? glob(path, GLOB_NOSORT, is_search_spoiled, found) : GLOB_ABORTED;
}

/* A needless warning is better than a table that is emptied without one. */
static bool may_have_file(const struct hand *h, const char *pattern)
{
    glob_t found = {0};
    bool any = find_files(h, pattern, &found) != GLOB_NOMATCH;
    globfree(&found);
    return any;
}

/* Returns a number that changes whenever a file is created or removed in one of these directories. */
static uint64_t sum_directories(const struct hand *h, const char *pattern)
{
    glob_t found = {0};
    size_t n = find_files(h, pattern, &found) == 0 ? found.gl_pathc : 0;
    uint64_t sum = n;
    time_t now = time(NULL);

    for (size_t i = 0; i < n; i++) {
        struct stat st;
        if (stat(found.gl_pathv[i], &st) < 0)
            continue;
        sum += (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec;

        /* Timestamps are coarse, so a second change may get the same one as a recent change. */
        if (st.st_mtim.tv_sec >= now - 1)
            sum += (uint64_t)now;
    }

    globfree(&found);
    return sum;
}

/* This searches for initialization forks.  Querying the
 * catalogs would take a session in each database. */
bool pg_file_findings_find_unlogged(struct hand *h, struct pg_file_findings *w)
{
    instant began = fence_now();
    if (!instant_due_any(began, w->search_at))
        return w->has_unlogged;

    hand_files_as_postgres(h, true);
    uint64_t sum = sum_directories(h, "base/[0-9]*") + sum_directories(h, "pg_tblspc/*/PG_*/[0-9]*");
    sum += (uint64_t)time(NULL) / SEARCH_AGAIN_S; /* A search may have failed to read a directory. */
    if (sum != w->directories)
        w->has_unlogged =
            may_have_file(h, "base/[0-9]*/*_init") || may_have_file(h, "pg_tblspc/*/PG_*/[0-9]*/*_init");
    w->directories = sum;
    hand_files_as_postgres(h, false);

    int64_t pause_ms = hand_ms_since(began) * SEARCH_SHARE;
    w->search_at =
        instant_add(began, span_ms(pause_ms < SEARCH_PAUSE_MAX_MS ? pause_ms : SEARCH_PAUSE_MAX_MS));
    return w->has_unlogged;
}

/* An upgrade replaces the agent, but not the guard, which is its parent.  We ask the guard's program, which the kernel keeps
 * after the file has been replaced. */
static void find_old_guard(struct hand *h)
{
    char link[32], program[FILE_PATH_SIZE] = "", said[64] = "", version[sizeof h->sample.old_version] = "";
    snprintf(link, sizeof link, "/proc/%d/exe", (int)getppid());
    struct run run = {.program = link,
                      .args = (const char *const[]){"--version", NULL},
                      .timeout_ms = VERSION_MS,
                      .output = {.at = said, .size = sizeof said}};
    if (readlink(link, program, sizeof program - 1) < 0 || strstr(program, "/pgmesh-guard") == NULL ||
        !run_program(&run) || sscanf(said, "pgmesh-guard (pgmesh) %15s", version) != 1 ||
        strverscmp(version, PGMESH_VERSION) >= 0)
        return;
    hand_edit(h);
    memcpy(h->sample.old_version, version, sizeof version);
    pthread_mutex_unlock(&h->lock);
}

void pg_file_findings_watch(struct hand *h, struct pg_file_findings *w)
{
    pid_t postmaster = h->postmaster;
    if (!w->knows_guard)
        find_old_guard(h);
    w->knows_guard = true;
    hand_set_finding(h, PREFLIGHT_PROGRAM_REPLACED, postmaster != 0 && is_program_replaced(h, postmaster));
    hand_set_finding(h, PREFLIGHT_UNTESTED, pg_install_version_of(h->config->data_dir) > INSTALLED_TESTED);

    /* A cutover empties the source's unlogged tables, as a change of primary does ours. */
    if (hand_phase_now(h) == PG_PRIMARY || hand_sample(h).following.state != FOLLOW_NONE) {
        hand_set_finding(h, PREFLIGHT_UNLOGGED, pg_file_findings_find_unlogged(h, w));
    } else {
        hand_set_finding(h, PREFLIGHT_UNLOGGED, false);
        w->search_at = instant_never();
    }
}
