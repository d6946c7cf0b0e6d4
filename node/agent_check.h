/* agent_check.h: can a member run with its configuration?  --check, a reload and "pgmesh config check" ask the same. */
#ifndef PGMESH_NODE_AGENT_CHECK_H
#define PGMESH_NODE_AGENT_CHECK_H

#include "mesh/io/cluster/folder.h"
#include "node/pg/hand.h"

/* What is looked at before every start: quick, and nothing that may come right by itself. */
bool agent_check(const struct folder *f, struct problem *err);
/* What of this host's network a start needs at once: the leave to give it a virtual address, which it does not have for good. */
bool agent_check_network(const struct config *c, struct problem *err);
/* The same and all that the start will need: the addresses are this host's, the folders are there, and PostgreSQL itself
 * takes its configuration (node/pg/settings/pg_dry_run.h).  `cut`: see hand_check(). */
bool agent_check_whole(const struct folder *f, int cut, struct problem *err);
/* What PostgreSQL thinks of pg.NAME and pg_hba, wherever the member is to run: nothing of this host counts. */
enum agent_opinion { AGENT_GOOD, AGENT_BAD, AGENT_UNKNOWN /* no PostgreSQL is installed here */ };
enum agent_opinion agent_check_settings(const struct config *c, bool with_hba_file, struct problem *err);

/* `pgmesh-node --upgrade WHAT`: on the primary's host (node/pg/hand.h). */
struct json_t;
bool agent_upgrade(const struct folder *f, const char *what, struct json_t **found, struct problem *err);

#endif
