/* roster_hba.h: the pg_hba rules of the whole cluster, stored in parts as a few cluster-wide parameters.
 *
 *   pgmesh.hba_1_init = DIGEST/PARTS#RULE#RULE...
 *   pgmesh.hba_2_init = DIGEST/PARTS#RULE...
 *
 * Each part is a separate roster line, so a roster can end up with parts of two different lists.  The digest then
 * does not match, and the rules are not applied.  A rule can admit a superuser, so a change needs the same
 * two-person approval as a parameter that runs a program.  The suffix "_init" makes earlier versions require that
 * approval too; they forward the lines without applying them.
 *
 * A list that does not fit is stored beside the roster (mesh/io/lists/list_store.h), and the first part names it:
 *
 *   pgmesh.hba_1_init = list:HASH
 *
 * The other parts are then ignored.  Version 0.2 finds no valid digest there, and keeps its previous rules. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_HBA_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_HBA_H

#include "mesh/io/cluster/roster_parameters.h"

enum { HBA_PARTS_MAX = 9, HBA_TEXT_SIZE = HBA_PARTS_MAX * CONFIG_PARAMETER_SIZE };

/* Limits for a pg_hba rule list that is stored outside the roster.  The size in bytes suffices for 1,000 rules of the
 * greatest length. */
enum { HBA_LIST_RULES_MAX = 2000, HBA_LIST_SIZE = 512 * 1024 };

/* The parameter name that a server reports when it refuses the cluster-wide pg_hba rules. */
#define HBA_RESULT_NAME "pg_hba"

bool roster_hba_is_part(const char *name);
/* Writes the name of the parameter that holds `part`.  Part 0 is pgmesh.hba_1_init. */
void roster_hba_name(char out[static CONFIG_PARAMETER_NAME_SIZE], unsigned part);

/* Joins the parts in `p` into `rules`, with a line feed after each rule.  Returns false and leaves `rules` empty
 * if the parts do not belong together. */
bool roster_hba_read(char rules[static HBA_TEXT_SIZE], const struct parameters *p);
/* Splits rules that have passed hba_rule_check_shared() into at least one part.  Returns false if they do not
 * fit. */
bool roster_hba_split(struct parameters *parts, const char *rules);
/* Splits `rules` at the same boundaries as the complete list `stored`, so that no part grows and most parts stay
 * unchanged.  Returns false unless `rules` is the stored list with some rules left out. */
bool roster_hba_shrink(struct parameters *parts, const struct parameters *stored, const char *rules);
/* Collects the pg_hba rules that would apply if a second admin approved the pending change numbered `version`: its
 * parts, and the stored parts that it does not replace.  The result is empty if no such change awaits approval. */
void roster_hba_waiting(struct parameters *parts, const struct roster *r, uint64_t version);

/* ---- long rule lists, stored outside the roster ---- */

/* Sets `parts` to the single parameter "list:HASH", which refers to these pg_hba rules by their hash. */
void roster_hba_name_list(struct parameters *parts, const char *rules);
/* These extract the hash of a rule list that is stored outside the roster.  They return false if the parameters, or the
 * roster line, refer to no such list.  A line may also name the list of parameters, which is kept and fetched alike. */
bool roster_hba_find_list(uint8_t hash[static HASH_SIZE], const struct parameters *p);
bool roster_hba_names_list(uint8_t hash[static HASH_SIZE], const struct roster_line *line);
/* These write and read the value "list:HASH". */
void roster_list_name(char value[static CONFIG_PARAMETER_SIZE], const char *list);
bool roster_list_read_hash(uint8_t hash[static HASH_SIZE], const char *value);
bool roster_hba_has_hash(const char *rules, const uint8_t hash[static HASH_SIZE]);

#endif
