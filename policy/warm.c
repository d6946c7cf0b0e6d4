#include "policy/warm.h"

enum {
    SLOW_FLUSH_MS = 100, /* far below the time at which a slow disk disqualifies a successor */
    /* A standby with more than a default WAL segment to replay needs its disk for that. */
    FAR_BYTES = 16 << 20,
    ENOUGH_PERCENT = 90 /* The working set of a busy primary keeps changing, so 100 may never be reached. */
};

uint32_t warm_pack_report(struct warm_report report)
{
    return (uint32_t)report.list << 16 | (uint32_t)(report.percent + 1) << 8 | report.state;
}

struct warm_report warm_unpack_report(uint32_t packed)
{
    uint32_t state = packed & 0xFF;
    int percent = (int)(packed >> 8 & 0xFF) - 1;

    return (struct warm_report){.state = state <= WARM_READING ? (enum warm_state)state : WARM_IDLE,
                                .percent = percent <= 100 ? percent : -1,
                                .list = (uint16_t)(packed >> 16)};
}

bool warm_may_read(const struct warm_facts *facts)
{
    return facts->is_settled && facts->flush_ms < SLOW_FLUSH_MS && facts->unreplayed_bytes < FAR_BYTES;
}

bool warm_is_worth_waiting(struct warm_report report)
{
    return report.state == WARM_READING && report.percent >= 0 && report.percent < ENOUGH_PERCENT;
}

bool warm_is_current(struct warm_report report, uint16_t offered, int64_t outdated_ms)
{
    enum { MEASURE_MS = 10000 }; /* enough to fetch and measure the next list */

    /* A cold standby reads on in its list for some minutes, and a switchover must still wait for that. */
    return offered != 0 && (outdated_ms < MEASURE_MS || warm_is_worth_waiting(report));
}
