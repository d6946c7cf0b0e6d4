/* core_defaults.h: the settings with which the simulator and the unit tests start a core.  The programs take theirs
 * from the configuration table, and test_config.c checks that the two agree. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_CORE_DEFAULTS_H
#define PGMESH_TESTS_UNIT_SUPPORT_CORE_DEFAULTS_H

#include "mesh/core/state/core_types.h"

static inline void core_settings_default(struct core_settings *s)
{
    *s = (struct core_settings){
        .lease_ms = 600,
        .fence_ms = 100,
        .boot_grace_ms = 5000,
        .unfenced_max_ms = 6000,
        .stagger_ms = 40,
        .seal_wait_ms = 40,
        .promote_timeout_ms = 60000,
        .start_timeout_ms = 300000,
        .answer_timeout_ms = 3000,
        .standby_timeout_ms = 1000,
        .switchover_timeout_ms = 10000,
        .sync_standbys = 1,
        .priority = 100,
        .candidate = true,
        .confirms = true,
        .readers = true,
        .max_loss_kb = MAX_LOSS_ANY,
        .observe_only = false,
        .on_crash = ON_CRASH_AUTO,
        .replica_lag_kb = REPLICA_LAG_KB_DEFAULT,
    };
}

#endif
