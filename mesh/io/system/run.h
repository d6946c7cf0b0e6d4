/* run.h: runs another program to its end: the one way for all of ours.
 *
 * It gets three descriptors and no other, default signal handlers, and no priority of ours.  Waited for is the program itself, not
 * what it leaves behind with its output open.  With a time limit or a `stop` it has a process group of its own, which is
 * killed whole. */
#ifndef PGMESH_MESH_IO_SYSTEM_RUN_H
#define PGMESH_MESH_IO_SYSTEM_RUN_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct problem;

enum { RUN_GROUPS_MAX = 64 };

/* Whom the program runs as; `drop` false: as we are. */
struct run_user {
    bool drop;
    bool bare; /* without the capabilities that the service may have been given */
    uid_t uid;
    gid_t gid;
    int n_groups;
    gid_t groups[RUN_GROUPS_MAX];
};

/* What the program writes goes to `at`, with a NUL behind it. */
struct run_output {
    char *at;
    size_t size; /* 0: it goes where ours goes */
    bool newest; /* of too much the end is kept, not the beginning */
    size_t n, lost;
};

struct run {
    const char *program;         /* without a slash: looked for in PATH */
    const char *const *args;     /* without the program; ends with NULL */
    const char *const *env;      /* ends with NULL; NULL: ours */
    const char *folder;          /* where it starts; NULL: where we are */
    const char *input;           /* for its standard input; NULL: none */
    const struct run_user *user; /* NULL: as we are */
    mode_t mask;                 /* its umask; 0: ours */
    int fence_fd;                /* cgroup.procs of the control group that it begins in; 0: none */
    bool (*confine)(
        const void *arg); /* called in the child while it has our privileges; sets errno if it fails */
    const void *confine_arg;
    /* If this is set, the child calls it instead of executing the program.  It may use the C library, but no lock that
     * another of our threads could hold.  A failure is printed as "error: FACT", and the exit status is 1. */
    bool (*call)(const void *arg, struct problem *err);
    const void *call_arg;
    int look_ms;         /* how often `stop` is asked, if once a second is not enough */
    uint32_t timeout_ms; /* 0: none */
    /* Called with `arg`: `stop` when `wake_fd` can be read, and once a second (true: kill it); `heard` with each piece of
     * output.  Either may be NULL. */
    int wake_fd;
    bool (*stop)(void *arg);
    void (*heard)(void *arg, const char *text, size_t n);
    void *arg;
    struct run_output output, errors; /* errors.size 0: they go with the output */
    /* results */
    int status; /* its exit status; 126: it could not become what it should; 127: not found; 128 + signal; -1: not begun */
    bool timed_out, stopped;
    int64_t took_ms;
};

/* true: it ended by itself with status 0.  From any thread. */
bool run_program(struct run *r);

/* Copies `command`, replacing %% with % and each % that is followed by one of `letters` with the value at that letter's
 * position.  Returns false if the result is empty or does not fit. */
bool run_expand_command(char *out, size_t size, const char *command, const char *letters,
                        const char *const *values);

/* In a child, between fork and exec, whatever is to be executed: no root, no priority, no signal blocked but `held` (0: none). */
void run_become(const struct run_user *user, mode_t mask, int held);

#endif
