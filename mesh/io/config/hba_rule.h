/* hba_rule.h: the rules in a text like pg_hba.conf.  Only their outline is checked here; PostgreSQL judges the
 * rest. */
#ifndef PGMESH_MESH_IO_CONFIG_HBA_RULE_H
#define PGMESH_MESH_IO_CONFIG_HBA_RULE_H

#include <stdint.h>

#include "mesh/io/util/problem.h"
#include "mesh/io/util/text.h"

enum { HBA_RULE_SIZE = 4096, HBA_SHARED_RULE_MAX = 400 };

/* In pgmesh_hba.conf, the cluster's rules follow the first of these, and the server's own rules the second. */
#define HBA_CLUSTER_HEADING "\n# set for the whole cluster\n"
#define HBA_OWN_HEADING     "\n# from node.conf\n"

/* Reads the next rule, without its comment, with continued lines joined and with single spaces between its
 * fields.  A rule that is too long is cut off.  Returns false at the end. */
bool hba_rule_next(struct text_lines *lines, char rule[static HBA_RULE_SIZE]);

/* Does it have a connection type and enough fields? */
bool hba_rule_check(const char *rule, struct problem *err);
/* The same, and can it be stored for the whole cluster and mean the same on every server? */
bool hba_rule_check_shared(const char *rule, struct problem *err);

/* A digest of all rules and their order, which is never 0.  Comments and spacing do not affect it. */
uint32_t hba_rules_digest(const char *text, uint32_t *count);

/* What a rule means for a role on the local socket.  The agent logs in there as the superuser, by a rule that precedes
 * the owner's.  PostgreSQL uses only the first rule that matches, so the owner's no longer apply to that role. */
enum { HBA_MAP_SIZE = 128 };

struct hba_login {
    bool decides; /* It certainly matches the role in every database, so no later rule is reached. */
    bool peer;    /* Its method is peer authentication. */
    char map[HBA_MAP_SIZE]; /* The user name map of that method; "" if there is none. */
};

/* Reads the next rule that may match a local login of `role`.  Returns false at the end. */
bool hba_rule_next_login(struct text_lines *lines, const char *role, char rule[static HBA_RULE_SIZE],
                         struct hba_login *out);

/* Writes the entries of the user name map `from`, in a text like pg_ident.conf, as entries of the map `to`. */
void hba_rule_copy_map(struct text *t, const char *ident, const char *from, const char *to);

/* Returns the length of the text at p up to the first of `ends` that is outside double quotes. */
size_t hba_rule_measure(const char *p, const char *ends);

#endif
