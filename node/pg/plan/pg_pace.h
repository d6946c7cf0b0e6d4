/* pg_pace.h: the pace of background reads, which must leave the disk to PostgreSQL. */
#ifndef PGMESH_NODE_PG_PLAN_PG_PACE_H
#define PGMESH_NODE_PG_PLAN_PG_PACE_H

#include <stdint.h>

/* Returns how long to rest after a read, to stay below `rate_mb` per second and a twentieth of the disk's time.  The
 * slower or busier the disk is, the longer it is left alone. */
int64_t pg_pace_find_rest_ms(int64_t took_us, int64_t bytes, unsigned rate_mb);

#endif
