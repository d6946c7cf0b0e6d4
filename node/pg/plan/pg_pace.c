#include "node/pg/plan/pg_pace.h"

/* Background reads keep the disk busy for a twentieth of the time, but one stalled read must not stop them for
 * long. */
enum { DISK_SHARE = 20, REST_MAX_MS = 10000 };

int64_t pg_pace_find_rest_ms(int64_t took_us, int64_t bytes, unsigned rate_mb)
{
    int64_t for_disk_ms = took_us * (DISK_SHARE - 1) / 1000;
    int64_t for_rate_ms = bytes * 1000 / ((int64_t)rate_mb << 20) + (bytes > 0);

    if (for_disk_ms < for_rate_ms)
        return for_rate_ms;
    return for_disk_ms < REST_MAX_MS ? for_disk_ms : REST_MAX_MS;
}
