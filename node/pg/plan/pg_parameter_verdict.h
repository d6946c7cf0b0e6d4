/* pg_parameter_verdict.h: decides from a server's answers whether it runs with the cluster-wide value of a parameter.
 *
 * pg_settings normalizes values, so that 1GB may read 131072.  We therefore do not compare its value with ours.  It names
 * the file from which the value came, and pg_file_settings has that file's text, and tells whether it could be applied. */
#ifndef PGMESH_NODE_PG_PLAN_PG_PARAMETER_VERDICT_H
#define PGMESH_NODE_PG_PLAN_PG_PARAMETER_VERDICT_H

#include "mesh/wire/parameter_result.h"

enum pg_parameter_source {
    PG_SOURCE_OTHER,
    PG_SOURCE_ENTRY,   /* The running value comes from the entry. */
    PG_SOURCE_UNLOADED /* The parameter belongs to a library that is installed, but not loaded. */
};

/* The "entry" is the last line that sets the parameter in the files that the server has loaded. */
struct pg_parameter_facts {
    const char *name, *wanted;
    const char *own;   /* the value in node.conf, or NULL */
    const char *entry; /* its value, or NULL if there is no entry or the server did not answer */
    bool failed_dry_run;
    bool follows_primary; /* A standby has raised this limit to its primary's value. */
    bool is_altered;      /* The entry is in postgresql.auto.conf. */
    bool is_applied, has_error, needs_restart;
    enum pg_parameter_source source;
};

enum parameter_state pg_parameter_verdict_reach(const struct pg_parameter_facts *facts);

#endif
