/* pg_hazards.c: see pg_hazards.h. */
#include "node/pg/settings/pg_hazards.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"
#include "node/pg/state/hand_state.h"

/* The search for unlogged tables reads every database's directory, so it runs at most 1/SEARCH_SHARE of the
 * time, unless that would delay the next search beyond SEARCH_PAUSE_MAX_MS. */
enum { SEARCH_SHARE = 50, SEARCH_PAUSE_MAX_MS = 60000, VERSION_MS = 10000 };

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
    ssize_t length = (ssize_t)strlen(mark);
    return n > length && memcmp(program + n - length, mark, (size_t)length) == 0;
}

static bool has_file(const struct hand *h, const char *pattern)
{
    char path[2 * FILE_PATH_SIZE];
    struct text t = {path, sizeof path, 0};
    for (const char *p = h->config->data_dir; *p != '\0'; p++)
        text_put(&t, strchr("*?[\\", *p) != NULL ? "\\%c" : "%c", *p);
    text_put(&t, "/%s", pattern);
    glob_t found = {0};
    bool any = text_length(&t) > 0 && glob(path, GLOB_NOSORT, NULL, &found) == 0;
    globfree(&found);
    return any;
}

/* Reports whether there are unlogged relations, by searching for their initialization forks.  Querying the
 * catalogs would take a session in each database. */
static void find_unlogged(struct hand *h, struct pg_hazards *w)
{
    instant began = fence_now();
    if (!instant_due_any(began, w->search_at))
        return;
    hand_files_as_postgres(h, true);
    bool found = has_file(h, "base/*/*_init") || has_file(h, "pg_tblspc/*/PG_*/*/*_init");
    hand_files_as_postgres(h, false);
    hand_set_finding(h, PREFLIGHT_UNLOGGED, found);
    int64_t pause_ms = hand_ms_since(began) * SEARCH_SHARE;
    w->search_at =
        instant_add(began, span_ms(pause_ms < SEARCH_PAUSE_MAX_MS ? pause_ms : SEARCH_PAUSE_MAX_MS));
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

void pg_hazards_watch(struct hand *h, struct pg_hazards *w)
{
    pid_t postmaster = h->postmaster;
    if (!w->knows_guard)
        find_old_guard(h);
    w->knows_guard = true;
    hand_set_finding(h, PREFLIGHT_PROGRAM_REPLACED, postmaster != 0 && is_program_replaced(h, postmaster));
    hand_set_finding(h, PREFLIGHT_UNTESTED, pg_install_version_of(h->config->data_dir) > INSTALLED_TESTED);
    if (hand_phase_now(h) == PG_PRIMARY) {
        find_unlogged(h, w);
    } else {
        hand_set_finding(h, PREFLIGHT_UNLOGGED, false);
        w->search_at = instant_never();
    }
}
