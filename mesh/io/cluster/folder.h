/* folder.h: everything that one member starts from: node.conf, cluster, member.key, checked against each other. */
#ifndef PGMESH_MESH_IO_CLUSTER_FOLDER_H
#define PGMESH_MESH_IO_CLUSTER_FOLDER_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/config/config.h"
#include "mesh/io/cluster/roster.h"

struct folder {
    struct config config;
    struct cluster cluster; /* with the members of the roster */
    struct roster roster;
    struct key key;
    struct address_book *addresses; /* of the cluster's host names */
    const struct cluster_member *self; /* within cluster */
};

/* Loads and checks it all: the member is in the roster, its certificate is valid now and for this key, its role is one
 * of `roles` (bits 1 << enum role).  Heap, freed with folder_close().  NULL and a problem otherwise. */
struct folder *folder_open(const char *config_path, unsigned roles, struct problem *err);
void folder_close(struct folder **f);

/* Reads only the configuration, the cluster file and the roster, whoever owns them. */
bool folder_peek(struct folder *f, const char *config_path, struct problem *err);
/* Like config_print_option(), but also knows "role", which is "" if the cluster has no such member.  The files may belong
 * to anybody, because a directory is examined before it is installed. */
bool folder_print_option(const char *config_path, const char *name, struct problem *err);

/* Is the member in the roster, with a role that this configuration can serve (a database needs data_dir and pg=),
 * with timings that the record allows? */
bool config_check_cluster(const struct config *c, const struct cluster *cluster, struct problem *err);

#endif
