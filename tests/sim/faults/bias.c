/* bias.c: for each mutant the faults, layout and clocks under which the rule left out matters.
 *
 * The same biases without the mutant must stay clean (mutants.sh), so a bias can never be what rings the alarm.  Where a
 * violation needs several things at their right moments, a directed plan (plan_*.c) brings them about, with jitter. */
#include <string.h>

#include "tests/sim/sim.h"

// clang-format off
#define SYNC    .durability = DURABILITY_SYNC + 1
#define ASYNC   .durability = DURABILITY_ASYNC + 1
#define ONLY    .only = 1
#define CRASHES [FAULT_AGENT_CRASH] = 20, [FAULT_AGENT_CRASH_MID] = 40, [FAULT_AGENTS_RESTART] = 20
#define CUTS    [FAULT_CUT_MEMBER] = 20, [FAULT_CUT_OUT] = 20, [FAULT_CUT_IN] = 20, [FAULT_CUT_SOME] = 30, [FAULT_CUT_ONE_WAY] = 20
#define LATE_WAL [FAULT_HOST_CRASH] = 40, [FAULT_CUT_REPLICATION] = 30
#define STALLS  [FAULT_DISK_STALL] = 60, [FAULT_SLOW_DISK] = 30
#define CHANGES [FAULT_CMD_PAUSE] = 30, [FAULT_CMD_RESUME] = 30, [FAULT_CMD_READMIT] = 20
#define ORDERS [FAULT_CMD_ASYNC] = 20, [FAULT_CMD_SYNC] = 20, [FAULT_CMD_REMOVE] = 20, [FAULT_HOST_CRASH] = 20, [FAULT_CMD_FAILOVER_LOSS] = 40
static const struct bias biases[] = {
    {.mutant = MUTANT_ACCEPT_UNDER_GRANT, ONLY, .weight = {CUTS, CRASHES}, .short_grace = 1, .when = 1},
    {.mutant = MUTANT_GRANT_AFTER_PROMISE, ONLY, .weight = {CUTS, [FAULT_PAUSE_AGENT] = 30, [FAULT_AGENT_CRASH] = 10}, .when = 1},
    {.mutant = MUTANT_LEASE_FROM_RECEIPT, ONLY, .weight = {[FAULT_PAUSE_AGENT] = 60, [FAULT_CUT_MEMBER] = 20, [FAULT_SLOW_NET] = 30}},
    {.mutant = MUTANT_ONE_GRANT, ONLY, .weight = {CUTS}},
    {.mutant = MUTANT_GRANT_OLD_TERM, ONLY, .weight = {CUTS, [FAULT_PAUSE_AGENT] = 30}},
    {.mutant = MUTANT_NO_MARGIN, ONLY, .weight = {[FAULT_CUT_MEMBER] = 60, [FAULT_CUT_OUT] = 20}, .extreme_clocks = 1, .slow_freeze = 1},
    {.mutant = MUTANT_NO_QUARANTINE_PROMISE, .databases = 3, .witnesses = 2, SYNC, .short_grace = 1, .directed = plan_voters_restart},
    {.mutant = MUTANT_NO_QUARANTINE_ACCEPT, ONLY, .weight = {CUTS, CRASHES}, .short_grace = 1, .when = 1},
    {.mutant = MUTANT_PROMISE_NOT_DURABLE, ONLY, .weight = {CUTS, CRASHES, CHANGES}, .when = 1},
    {.mutant = MUTANT_ACCEPT_NOT_DURABLE, .databases = 3, .witnesses = 2, .directed = plan_accept_forgotten},
    {.mutant = MUTANT_IGNORE_ACCEPTED, .databases = 3, .witnesses = 2, .directed = plan_two_takeovers},
    {.mutant = MUTANT_VOTERS_ONE_STEP, .durability = DURABILITY_ASYNC + 1, .directed = plan_two_steps},
    {.mutant = MUTANT_CERTIFICATE_ANY_VOTERS, .databases = 3, .witnesses = 2, .directed = plan_forged_voters},
    {.mutant = MUTANT_FORMER_LIFE_COUNTS, .durability = DURABILITY_ASYNC + 1, .databases = 3, .witnesses = 4, .k = 1, .quiet = 1, .directed = plan_former_life},
    {.mutant = MUTANT_FORMER_GRANT_COUNTS, .durability = DURABILITY_ASYNC + 1, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_former_grant},
    {.mutant = MUTANT_ADMITTED_UNLOST, .durability = DURABILITY_ASYNC + 1, .databases = 2, .witnesses = 5, .k = 1, .quiet = 1, .directed = plan_known_admission},
    {.mutant = MUTANT_LONGER_LEASE_READ, ONLY, .weight = {CUTS}},
    {.mutant = MUTANT_RENEWAL_SHORTENS, .long_lease_max = 1, .directed = plan_shorter_lease},
    {.mutant = MUTANT_FORGET_PROPOSAL, ONLY, .weight = {CUTS, CRASHES, CHANGES, [FAULT_STORE_LOST] = 10}, .when = 1},
    {.mutant = MUTANT_RELEASE_NOT_FINAL, ONLY, .weight = {[FAULT_PG_CRASH] = 60, [FAULT_CUT_SOME] = 20, [FAULT_PAUSE_AGENT] = 20, CRASHES}},
    {.mutant = MUTANT_NO_SEALING, ONLY, .weight = {LATE_WAL, CUTS}, SYNC, .databases = 3, .k = 1, .slow_wal = 1},
    {.mutant = MUTANT_SEALS_N_MINUS_K, ONLY, .weight = {LATE_WAL, CUTS}, SYNC, .databases = 3, .k = 1, .slow_wal = 1},
    {.mutant = MUTANT_NOT_BEST_SEALED, ONLY, .weight = {LATE_WAL}, SYNC, .databases = 3, .k = 1, .slow_wal = 1},
    {.mutant = MUTANT_PROPOSED_NOT_SEALED, SYNC, .databases = 4, .witnesses = 1, .k = 2, .directed = plan_slow_proposer},
    {.mutant = MUTANT_SEAL_NOT_DURABLE, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_seal_forgotten},
    {.mutant = MUTANT_TAKEOVER_SHRINKS_SYNC, SYNC, .databases = 4, .witnesses = 3, .k = 2, .directed = plan_second_takeover},
    {.mutant = MUTANT_JOINT_NO_CATCHUP, ONLY, .weight = {LATE_WAL}, SYNC, .databases = 3, .k = 1, .when = 1, .slow_wal = 1},
    {.mutant = MUTANT_JOINT_SECOND_IGNORED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_joint_grows},
    {.mutant = MUTANT_SYNC_WITHOUT_JOINT, SYNC, .databases = 3, .witnesses = 2, .k = 2, .slow_learn = 1, .directed = plan_set_grows},
    {.mutant = MUTANT_EMPTY_SYNC_ANYBODY, ONLY, .weight = {LATE_WAL}, SYNC, .databases = 2},
    {.mutant = MUTANT_ROLLED_BACK_COUNTS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_restored_data},
    {.mutant = MUTANT_RECLONED_COUNTS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_restored_standby},
    {.mutant = MUTANT_FOLLOW_UNDECIDED, ONLY, .weight = {CUTS, CRASHES, [FAULT_PAUSE_VM] = 20}, SYNC, .when = 1},
    {.mutant = MUTANT_PROMOTE_UNDECIDED, ONLY, .weight = {CUTS, CRASHES}, .when = 1},
    {.mutant = MUTANT_TIMELINE_COLLIDES, ONLY, .weight = {[FAULT_STRAY_TIMELINE] = 40, [FAULT_HOST_CRASH] = 60}},
    {.mutant = MUTANT_RELEASE_SKIPS_SEALING, ONLY, .weight = {[FAULT_PG_CRASH] = 60, [FAULT_CUT_REPLICATION] = 30, [FAULT_CUT_MEMBER] = 30}, SYNC, .databases = 3, .k = 1, .slow_wal = 1},
    {.mutant = MUTANT_SERVED_FORGOTTEN, ONLY, .weight = {[FAULT_PG_CRASH] = 60, [FAULT_CUT_REPLICATION] = 30, [FAULT_CUT_MEMBER] = 30}, SYNC, .databases = 3, .k = 1, .slow_wal = 1},
    {.mutant = MUTANT_SERVE_BELOW_SEAL, ONLY, .weight = {CUTS, [FAULT_HOST_CRASH] = 40, [FAULT_PAUSE_AGENT] = 30, [FAULT_SLOW_NET] = 30}, SYNC, .databases = 4, .witnesses = 1, .k = 1, .when = 1},
    {.mutant = MUTANT_LSN_BEFORE_CUT, ONLY, .weight = {[FAULT_PAUSE_VM] = 20, [FAULT_CUT_OUT] = 40, [FAULT_CUT_SOME] = 40, [FAULT_PAUSE_AGENT] = 20}, SYNC, .databases = 3},
    {.mutant = MUTANT_SERVE_OTHER_DIR, SYNC, .directed = plan_restored_primary},
    {.mutant = MUTANT_NO_SELF_EXEMPTION, .databases = 3, .witnesses = 2, SYNC, .directed = plan_restart_undecided},
    {.mutant = MUTANT_READ_STALE, SYNC, .databases = 3, .witnesses = 2, .directed = plan_decided_unheard},
    {.mutant = MUTANT_RETURN_FOREVER, .databases = 3, .witnesses = 2, .directed = plan_agent_deaf},
    {.mutant = MUTANT_NO_RETURN, .databases = 3, .witnesses = 2, SYNC, .directed = plan_agent_returns},
    {.mutant = MUTANT_FROZEN_IS_HALTED, .databases = 3, .witnesses = 2, .quiet = 1, .directed = plan_frozen_briefly},
    {.mutant = MUTANT_BUSY_IS_HALTED, .databases = 3, .witnesses = 2, .quiet = 1, .directed = plan_silent_briefly},
    {.mutant = MUTANT_UNDECIDED_WEDGES, ONLY, .weight = {CUTS, CRASHES}, SYNC, .when = 1},
    {.mutant = MUTANT_SEALED_FOREVER, .databases = 3, .witnesses = 2, .directed = plan_sealed_alone},
    {.mutant = MUTANT_JOINT_NO_WAY_BACK, SYNC, .databases = 3, .witnesses = 2, .k = 2, .directed = plan_joint_lost},
    {.mutant = MUTANT_AMNESIAC_VOTES, ONLY, .weight = {[FAULT_STORE_LOST] = 60, [FAULT_HOST_CRASH] = 30, [FAULT_CMD_READMIT] = 50, CUTS}},
    {.mutant = MUTANT_RENEWED_ON_OLD_RECORD, .databases = 2, .witnesses = 1, .directed = plan_stores_lost},
    {.mutant = MUTANT_NO_INCARNATION_CHECK, ONLY, .weight = {[FAULT_ROLLBACK] = 60, [FAULT_HOST_CRASH] = 30, CUTS}},
    {.mutant = MUTANT_NEXT_AT_ONCE, .directed = plan_rolling_upgrade},
    {.mutant = MUTANT_REFORM_IGNORED, .directed = plan_majority_lost},
    {.mutant = MUTANT_REFORM_NO_WAIT, .databases = 3, .witnesses = 2, .directed = plan_recover_early},
    {.mutant = MUTANT_ONE_PERSON_SUFFICES, ONLY, .weight = {ORDERS}, SYNC, .databases = 3},
    {.mutant = MUTANT_ROLES_IGNORED, ONLY, .weight = {ORDERS, CHANGES}},
    {.mutant = MUTANT_RETIRED_KEY_HOLDS, .databases = 3, .witnesses = 2, .directed = plan_retired_key},
    {.mutant = MUTANT_KEY_BEFORE_KNOWN, .databases = 3, .witnesses = 2, .directed = plan_new_key},
    {.mutant = MUTANT_FORMER_DATA_SERVED, .databases = 3, .witnesses = 2, .quiet = 1, .directed = plan_upgrade_refused},
    {.mutant = MUTANT_SETTING_COUNTS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .slow_wal = 1, .directed = plan_role_changed},
    {.mutant = MUTANT_DELAYED_SEALED, ONLY, .weight = {LATE_WAL, CUTS}, .databases = 3, .roles = 1},
    {.mutant = MUTANT_DELAYED_PROMOTED, ONLY, .weight = {LATE_WAL, CUTS}, .databases = 3, .roles = 1},
    {.mutant = MUTANT_LOSS_UNBOUNDED, ONLY, .weight = {[FAULT_CUT_REPLICATION] = 40, [FAULT_HOST_CRASH] = 40}, .durability = DURABILITY_ASYNC + 1, .databases = 3, .roles = 1},
    {.mutant = MUTANT_ONE_SITE_SUFFICES, SYNC, .two_sites = 1, .directed = plan_site_lost},
    {.mutant = MUTANT_BARRED_CONFIRMS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_barred_ahead},
    {.mutant = MUTANT_STRICT_STAYS_HOME, ONLY, .weight = {CUTS, [FAULT_HOST_CRASH] = 40}, .durability = DURABILITY_STRICT + 1, .two_sites = 1},
    {.mutant = MUTANT_RESTART_IN_SET, ONLY, .weight = {[FAULT_CMD_RESTART] = 60, [FAULT_CMD_RESTART_ONE] = 20}, SYNC, .databases = 3, .k = 1},
    {.mutant = MUTANT_RESTART_TOGETHER, ONLY, .weight = {[FAULT_CMD_RESTART] = 60}, SYNC, .databases = 3, .k = 1},
    {.mutant = MUTANT_UNREPLAYED_CHOSEN, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_unreadable_ahead},
    {.mutant = MUTANT_UNREADABLE_LOWERS, ONLY, .weight = {LATE_WAL, [FAULT_WAL_UNREADABLE] = 50, [FAULT_SLOW_REPLAY] = 15, [FAULT_NO_SESSIONS] = 10}, SYNC, .databases = 3, .k = 1, .slow_wal = 1},
    {.mutant = MUTANT_PROMOTE_SHORT, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_damaged_elect},
    {.mutant = MUTANT_SEAL_AFTER_REPLAY, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_replay_backlog},
    {.mutant = MUTANT_NO_WAL_COPY, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_unreadable_ahead},
    {.mutant = MUTANT_SEAL_UNVERIFIED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_void_reload},
    {.mutant = MUTANT_REMINDER_IGNORED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_restored_host},
    {.mutant = MUTANT_BY_HAND_COUNTS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_promoted_by_hand},
    {.mutant = MUTANT_ADMIT_AT_ONCE, .durability = DURABILITY_STRICT + 1, .databases = 2, .witnesses = 1, .k = 1, .directed = plan_unconfirmed_shown},
    {.mutant = MUTANT_FOLLOW_UNCOMPARED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_ran_alone},
    {.mutant = MUTANT_DIGEST_IGNORED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_sealed_apart},
    {.mutant = MUTANT_SHORT_PRIMARY_STAYS, SYNC, .witnesses = 2, .databases = 3, .k = 1, .quiet = 1, .directed = plan_short_primary},
    {.mutant = MUTANT_FOREIGN_WAL_WINS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_ran_alone},
    {.mutant = MUTANT_DRIFT_IGNORED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_altered_setting},
    {.mutant = MUTANT_CAVEAT_DROPPED, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_async_commits},
    {.mutant = MUTANT_RISK_FORGOTTEN, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_risk_and_power_loss},
    {.mutant = MUTANT_CUTOVER_UNSEEN, SYNC, .databases = 2, .witnesses = 1, .k = 1, .quiet = 1, .directed = plan_cutover},
    {.mutant = MUTANT_PAUSE_ENDS, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_leave},
    {.mutant = MUTANT_RECOVERY_PROVEN, SYNC, .databases = 3, .witnesses = 2, .k = 1, .directed = plan_lossy_recovery},
    {.mutant = MUTANT_SLOW_STANDBY_KEPT, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_slow_standbys},
    {.mutant = MUTANT_JOINT_UNPROVEN, SYNC, .databases = 3, .witnesses = 2, .k = 1, .slow_learn = 1, .directed = plan_restart_in_joint},
    {.mutant = MUTANT_NEAR_IGNORED, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 2, .directed = plan_region_switchover},
    {.mutant = MUTANT_REGION_BEATS_SEAL, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 1, .directed = plan_near_standby_behind},
    {.mutant = MUTANT_SEALS_BY_REGION, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 1, .directed = plan_region_lost},
    {.mutant = MUTANT_LEAF_STAYS, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 2, .directed = plan_feeder_lost},
    {.mutant = MUTANT_LEAF_NEVER_NEEDED, .durability = DURABILITY_STRICT + 1, .databases = 4, .witnesses = 1, .k = 1, .regions = 2, .directed = plan_leaf_needed},
    {.mutant = MUTANT_REGION_PROMOTES_ITSELF, ASYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 1, .directed = plan_region_cut_off},
    {.mutant = MUTANT_LEAF_NAMED, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 2, .directed = plan_leaf_alone_confirms},
    {.mutant = MUTANT_FEEDER_VOUCHES, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 2, .directed = plan_feeder_lost_with_primary},
    {.mutant = MUTANT_ANY_FEEDER, ASYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 1, .directed = plan_feeder_left_behind},
    {.mutant = MUTANT_LEAF_TRUSTS_STREAM, SYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 2, .directed = plan_feeder_cut_off},
    {.mutant = MUTANT_FEEDER_KEEPALIVES, ASYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 1, .directed = plan_region_lost_async},
    {.mutant = MUTANT_LEAF_REWOUND, ASYNC, .databases = 4, .witnesses = 1, .k = 1, .regions = 1, .directed = plan_feeder_promoted},
    {.mutant = MUTANT_FROZEN_KILLED, .directed = plan_blackout},
    {.mutant = MUTANT_DEAF_ACCUSES, .directed = plan_blackout},
    {.mutant = MUTANT_ONLY_COPY_KILLED, .directed = plan_only_copy_stalls},
    {.mutant = MUTANT_SLOW_SUCCESSOR, .directed = plan_all_disks_stall},
    {.mutant = MUTANT_STALLED_CANDIDATE, SYNC, .databases = 3, .witnesses = 1, .quiet = 1, .directed = plan_lapse_in_stall},
    {.mutant = MUTANT_WORK_IGNORED, .directed = plan_load},
    {.mutant = MUTANT_UNDAMPED, SYNC, .databases = 2, .witnesses = 1, .quiet = 1, .directed = plan_silence_follows},
    {.mutant = MUTANT_LIMPING_KEPT, SYNC, .databases = 2, .witnesses = 1, .directed = plan_primary_limps},
    {.mutant = MUTANT_STALLED_KEPT, SYNC, .databases = 2, .witnesses = 1, .directed = plan_primary_state_stalls},
    {.mutant = MUTANT_SICK_STANDBY_KEPT, SYNC, .databases = 3, .witnesses = 2, .k = 1, .quiet = 1, .directed = plan_standby_state_stalls},
    {.mutant = MUTANT_LOAD_IS_LATENESS, SYNC, .databases = 2, .witnesses = 1, .quiet = 1, .directed = plan_long_load},
    {.mutant = MUTANT_SICK_SUCCESSOR, SYNC, .databases = 2, .witnesses = 1, .directed = plan_all_states_stall},
    {.mutant = MUTANT_LEASE_WAITS_FOR_DISK, SYNC, .directed = plan_other_disks_stall},
    {.mutant = MUTANT_GRANT_UNSETTLED, ONLY, .weight = {CUTS, CRASHES, STALLS}, .when = 1},
    {.mutant = MUTANT_PENDING_ANNOUNCED, ONLY, .weight = {CUTS, CRASHES, STALLS, CHANGES}, .when = 1},
    {.mutant = MUTANT_UNSTORED_VOTE_COUNTS, ONLY, .weight = {CUTS, CRASHES, STALLS, CHANGES}, .when = 1},
    {.mutant = MUTANT_GUARD_SLEEPS, ONLY, .weight = {[FAULT_CUT_MEMBER] = 50, [FAULT_PAUSE_AGENT] = 50}},
};
// clang-format on

const struct bias *mutant_bias(enum mutant m)
{
    for (size_t i = 0; i < sizeof biases / sizeof biases[0]; i++)
        if (biases[i].mutant == m)
            return &biases[i];
    return NULL;
}
