#include "node/pg/plan/pg_stream.h"

#include "policy/mutant.h"

/* If the WAL cannot be compared, PostgreSQL cannot stream either.  Let it try, so that the stall is detected and
 * repaired in the usual way. */
bool pg_stream_is_permitted(enum wal_match match)
{
    return match == WAL_PREFIX || match == WAL_INCOMPARABLE || MUTANT(FOLLOW_UNCOMPARED);
}

bool pg_stream_is_cut(bool has_source, bool is_receiving)
{
    return !is_receiving && (!has_source || MUTANT(SEAL_UNVERIFIED));
}
