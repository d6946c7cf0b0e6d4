#include "node/pg/plan/pg_parameter_verdict.h"

#include <string.h>

/* pgmesh wraps a standby's restore_command in a filter, and completes the relative paths of TLS files. */
static bool is_respelled(const struct pg_parameter_facts *f)
{
    size_t have = strlen(f->entry), wanted = strlen(f->wanted);
    if (strcmp(f->name, "restore_command") == 0)
        return wanted > 0 && have > wanted && strcmp(f->entry + have - wanted, f->wanted) == 0;
    return strncmp(f->name, "ssl_", 4) == 0 && f->wanted[0] != '/' && f->entry[0] == '/';
}

enum parameter_state pg_parameter_verdict_reach(const struct pg_parameter_facts *f)
{
    if (f->failed_dry_run)
        return PARAMETER_REFUSED;
    if (f->entry == NULL)
        return PARAMETER_UNKNOWN;

    if (strcmp(f->entry, f->wanted) != 0) {
        if (f->is_altered)
            return PARAMETER_ALTERED;
        if (f->own != NULL && strcmp(f->own, f->wanted) != 0)
            return PARAMETER_OWN;
        if (f->follows_primary)
            return PARAMETER_PRIMARY;
        if (!is_respelled(f))
            return PARAMETER_MANAGED;
    }

    /* An entry that waits for a restart has an error too. */
    if (f->needs_restart)
        return PARAMETER_RESTART;
    if (f->has_error)
        return PARAMETER_REFUSED;

    if (f->source == PG_SOURCE_UNLOADED)
        return PARAMETER_UNLOADED;
    return f->is_applied && f->source == PG_SOURCE_ENTRY ? PARAMETER_IN_FORCE : PARAMETER_UNKNOWN;
}
