/* list_store.h: the lists of cluster-wide pg_hba rules, or parameters, that are too long for the roster (roster_hba.h).
 *
 * Each list is a file in the state directory, named after its hash.  A file is used only if its contents have that
 * hash, so a list is as trustworthy as the signed roster line that names it, whoever delivered it. */
#ifndef PGMESH_MESH_IO_LISTS_LIST_STORE_H
#define PGMESH_MESH_IO_LISTS_LIST_STORE_H

#include "mesh/io/cluster/roster_hba.h"

/* The file in the state directory with the parameters that this member's server has accepted. */
#define LIST_ACCEPTED_FILE    "parameters"
/* What a server reports while it lacks the list.  Version 0.2 reports the same for every long list. */
#define HBA_INCOMPLETE_REASON "the cluster-wide pg_hba rules stored on this member are incomplete"

/* Reads a file of parameters in the state directory.  Returns false if there is none. */
bool list_store_load(const char *state_dir, const char *file, struct parameters *p);
/* Adds the parameters of the list that `p` names, if any.  Returns false if that list is missing. */
bool list_store_expand(const char *state_dir, struct parameters *p);
/* Finds the list that this member's server uses, which the roster may no longer name. */
bool list_store_find_accepted(uint8_t hash[static HASH_SIZE], const char *state_dir);
/* Returns the list, which the caller frees, or NULL if it is missing or damaged. */
char *list_store_read(const char *state_dir, const uint8_t hash[static HASH_SIZE]);
/* Returns the rules that the parameters contain or name, which the caller frees.  Returns NULL if their parts do not
 * belong together, or if the list is missing. */
char *list_store_read_rules(const char *state_dir, const struct parameters *p);
/* Stores a list.  Of the lists that are neither named by the roster nor accepted, only the most recent are kept. */
bool list_store_save(const char *state_dir, const struct roster *r, const char *rules, struct problem *err);

#endif
