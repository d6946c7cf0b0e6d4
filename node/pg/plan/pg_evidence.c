#include "node/pg/plan/pg_evidence.h"

#include <stddef.h>

static const char ONLY_COPY[] = "the data directory has changes that exist nowhere else";

static const char *judge_wal(const struct pg_evidence *e)
{
    if (e->base == BASE_DIFFERS)
        return "the WAL differs from the primary's before the timelines fork";
    if (e->base != BASE_SHARED)
        return "the WAL could not be compared with the primary's";
    switch (e->chain) {
    case CHAIN_UNKNOWN: break;
    case CHAIN_BROKEN: return "part of the diverged WAL has been removed or is damaged";
    case CHAIN_EMPTY: return NULL;
    case CHAIN_WHOLE: return e->is_copy_read ? NULL : "the diverged WAL could not be saved";
    }
    return "the diverged WAL could not be read";
}

const char *pg_evidence_find_objection(const struct pg_evidence *e)
{
    /* Where the directory cannot be kept, these files alone must not leave the cluster without its standby. */
    if (e->has_unsaved && !e->is_fixed && e->holding != HOLDING_CARRIED)
        return "its logs or its unarchived WAL could not be saved";
    switch (e->holding) {
    case HOLDING_UNKNOWN: break;
    case HOLDING_NOTHING:
    case HOLDING_CARRIED: return NULL;
    case HOLDING_FOREIGN: return "the data directory belongs to another cluster";
    case HOLDING_SUPERSEDED:
        /* The operator has ordered these data to be replaced, so they are kept only where that is possible. */
        if (!e->is_fixed)
            return "the data directory is needed for a rollback";
        return e->is_only_copy ? ONLY_COPY : NULL;
    case HOLDING_TORN: return e->is_only_copy ? ONLY_COPY : NULL;
    case HOLDING_OURS: return e->is_only_copy ? ONLY_COPY : judge_wal(e);
    }
    return "the data directory could not be examined";
}
