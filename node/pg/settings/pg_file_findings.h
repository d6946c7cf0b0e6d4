/* pg_file_findings.h: checks the server's files for problems that would otherwise show only in a failover. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_FILE_FINDINGS_H
#define PGMESH_NODE_PG_SETTINGS_PG_FILE_FINDINGS_H

#include "policy/instant.h"

struct hand;

struct pg_file_findings {
    instant search_at;    /* The data directory is not searched for unlogged tables before this time. */
    uint64_t directories; /* identifies the state of the databases' directories at the last search */
    bool has_unlogged;
    bool knows_guard; /* The guard has been asked for its version. */
};

/* Raises or clears the warnings PREFLIGHT_PROGRAM_REPLACED and PREFLIGHT_UNLOGGED.  This may block on the
 * disk, so the probe threads must not call it. */
void pg_file_findings_watch(struct hand *h, struct pg_file_findings *w);

/* Tells whether the data directory has unlogged relations.  The answer may be up to a minute old. */
bool pg_file_findings_find_unlogged(struct hand *h, struct pg_file_findings *w);

#endif
