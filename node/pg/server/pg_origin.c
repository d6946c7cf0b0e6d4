/* pg_origin.c: see pg_origin.h. */
#include "node/pg/server/pg_origin.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/procfs.h"

/* The start time is included because a process ID can be used again. */
const char *pg_origin_format_note(char text[static PG_ORIGIN_NOTE_SIZE], pid_t pid)
{
    struct procfs_stat s;
    uint64_t ticks = procfs_read_stat(pid, &s) ? s.start_ticks : 0;
    snprintf(text, PG_ORIGIN_NOTE_SIZE, "%d %" PRIu64 "\n", (int)pid, ticks);
    return text;
}

static bool is_under_guard(const struct fence *fence, pid_t pid)
{
    struct procfs_stat s;
    if (fence->cgroup[0])
        return fence_has(fence, pid);
    /* A guard that is process 1 of a container also inherits a server that somebody started by hand. */
    return getppid() != 1 && procfs_read_stat(pid, &s) && s.parent == getppid();
}

bool pg_origin_has_our_settings(const struct fence *fence, pid_t pid)
{
    char wanted[FENCE_PATH + 32], line[4096];
    snprintf(wanted, sizeof wanted, "config_file=%s/pgmesh.conf", fence->data_dir);
    size_t n = procfs_read(pid, "cmdline", line, sizeof line);
    for (size_t i = 0; i < n; i += strlen(line + i) + 1)
        if (strcmp(line + i, wanted) == 0)
            return true;
    return false;
}

/* The command line rules out the temporary servers of an upgrade or a restore, which run under the guard too. */
bool pg_origin_is_agent(const struct fence *fence, pid_t pid)
{
    return pg_origin_has_our_settings(fence, pid) && is_under_guard(fence, pid);
}

bool pg_origin_is_descendant(pid_t pid)
{
    enum { GENERATIONS_MAX = 16 };
    struct procfs_stat s = {.parent = pid};

    for (int i = 0; i < GENERATIONS_MAX && s.parent > 1 && procfs_read_stat(s.parent, &s); i++) {
        if (s.parent == getpid())
            return true;
    }
    return false;
}
