/* hook_program.h: how a program of the operator's is run: as hook_user, in /, with PATH and LC_ALL and nothing else in its environment, and one
 * line of JSON on its standard input. */
#ifndef PGMESH_NODE_ROUTING_HOOK_PROGRAM_H
#define PGMESH_NODE_ROUTING_HOOK_PROGRAM_H

#include <jansson.h>

#include "mesh/io/cluster/folder.h"
#include "mesh/io/system/run.h"

/* Whom it runs as. */
bool hook_program_user(const struct config *c, struct run_user *u, struct problem *err);
/* Checks that the user can execute the file and its interpreter, and that only root and those two users can change
 * it.  `option` names the setting. */
bool hook_program_fit(const char *option, const char *path, const struct run_user *u, struct problem *err);

/* A copy of what events say about the cluster, for other threads: the roster changes the folder's members, and moves them. */
struct hook_names {
    char cluster[NAME_SIZE], member[NAME_SIZE];
    enum role role;
    member_id self;
    int n;
    struct {
        member_id id;
        char name[NAME_SIZE];
        struct address app;
    } of[MEMBERS_MAX];
};
/* Only in the thread that changes the folder. */
void hook_program_copy_names(struct hook_names *out, const struct folder *f);

/* What every event has, and a member in it (null: none); new references. */
json_t *hook_program_event(const struct hook_names *names, const char *event, uint64_t term);
json_t *hook_program_member(const struct hook_names *names, member_id id);

/* As the line that the program reads (malloc), or NULL; takes the reference. */
char *hook_program_line(json_t *event);

/* run_program() with the program's surroundings. */
bool hook_program_run(struct run *r, const struct run_user *user);
/* Its output's first lines into the log. */
void hook_program_tell(const struct run_output *o);

#endif
