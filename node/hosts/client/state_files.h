/* state_files.h: saves what a host believes of one cluster, in state/followed and state/roster.
 *
 * The files are written in the background, because the next message from a relay may be the one that applications are
 * waiting for.  A write that fails is logged once and repeated, or a restart would bring back revoked members. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_STATE_FILES_H
#define PGMESH_NODE_HOSTS_CLIENT_STATE_FILES_H

#include "mesh/hosts/follow.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/system/file_writer.h"

struct state_file {
    struct file_writer *writer;
    char path[FILE_PATH_SIZE];
    bool is_roster;
    bool has_failed; /* This belongs to the writer's thread. */
};

struct state_files {
    struct state_file followed, roster;
};

bool state_files_open(struct state_files *files, const struct folder *f, struct problem *err);
/* Waits for the writes that have not been tried yet. */
void state_files_close(struct state_files *files);
bool state_files_are_busy(const struct state_files *files);

void state_files_save_followed(struct state_files *files, const struct follow *follow);
/* The roster must not be empty. */
void state_files_save_roster(struct state_files *files, const struct roster *roster);

#endif
