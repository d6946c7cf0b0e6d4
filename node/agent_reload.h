/* agent_reload.h: looks at a changed configuration on a thread of its own.
 *
 * A trial takes as long as the libraries that PostgreSQL loads like.  The thread that watches the guard and the signals asks for it
 * here, and never waits. */
#ifndef PGMESH_NODE_AGENT_RELOAD_H
#define PGMESH_NODE_AGENT_RELOAD_H

#include <pthread.h>

#include "mesh/io/config/config.h"
#include "mesh/io/util/problem.h"

struct agent_reload {
    int answered; /* eventfd: agent_reload_take() has something to take */
    /* its own */
    int cut; /* eventfd: nobody waits for the answer any more */
    const struct config *now;
    const char *path;
    pthread_t thread;
    bool runs, again; /* again: the files were changed since it began */
    bool good;
    struct problem why;
};

/* `now` is what the agent runs with, `path` where the changed one is read; both must last.  False: see errno. */
bool agent_reload_open(struct agent_reload *r, const struct config *now, const char *path);
/* Can the agent start anew with the files as they are? */
void agent_reload_ask(struct agent_reload *r);

enum agent_reload_answer {
    AGENT_RELOAD_GOOD,
    AGENT_RELOAD_BAD,
    AGENT_RELOAD_LATER /* it was asked again meanwhile: another answer comes */
};
/* Once `answered` can be read. */
enum agent_reload_answer agent_reload_take(struct agent_reload *r, struct problem *why);

/* Tells whoever asked for the reload (node/guard/guard_service.h), and systemd's status line.  NULL: the agent runs with what the files say. */
void agent_reload_tell(const struct config *c, const struct problem *why);

/* The agent ends: what is being tried is killed. */
void agent_reload_drop(struct agent_reload *r);

#endif
