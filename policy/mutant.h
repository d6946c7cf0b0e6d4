/* mutant.h: each safety rule can be left out on purpose, in the simulator's build only.
 *
 * A rule whose absence no test notices is not tested.  Every rule of docs/protocol.md ("mutants") has a name here;
 * the code asks MUTANT(NAME) at the place where the rule stands.  In every other build the macro is the constant
 * false and the compiler drops the branch. */
#ifndef PGMESH_POLICY_MUTANT_H
#define PGMESH_POLICY_MUTANT_H

#define MUTANT_LIST(X) \
    X(NONE, "", "nothing is left out") \
    X(ACCEPT_UNDER_GRANT, "I1", "a voter accepts a takeover while its own grant runs") \
    X(GRANT_AFTER_PROMISE, "I1", "grants re-open after a later promise to the primary itself") \
    X(LEASE_FROM_RECEIPT, "I1", "the lease is counted from receipt instead of send") \
    X(ONE_GRANT, "I1", "one grant makes a lease") \
    X(GRANT_OLD_TERM, "I1", "grants go on for an old term after a new one was accepted") \
    X(NO_MARGIN, "I1", "no margin for clock-rate error and the time to fence") \
    X(NO_QUARANTINE_PROMISE, "I1", "a restarted voter promises a takeover at once") \
    X(NO_QUARANTINE_ACCEPT, "I1", "a restarted voter accepts a takeover at once") \
    X(PROMISE_NOT_DURABLE, "I3", "a promise is forgotten by a restart") \
    X(ACCEPT_NOT_DURABLE, "I3", "an accepted record is forgotten by a restart") \
    X(IGNORE_ACCEPTED, "I3", "a proposer ignores the accepted records in its promises") \
    X(VOTERS_ONE_STEP, "I1", "the voters change by more than one at a time") \
    X(CERTIFICATE_ANY_VOTERS, "I3", "a certificate is believed whatever voters it names") \
    X(FORMER_LIFE_COUNTS, "I3", \
      "a promise from before a voter's readmission still counts") \
    X(FORMER_GRANT_COUNTS, "L18", \
      "a grant from before a voter lost its store counts under the record that readmits it") \
    X(ADMITTED_UNLOST, "I3", "a voter that has not lost its store is readmitted") \
    X(LONGER_LEASE_READ, "I1", "a short grant is counted as a longer lease") \
    X(RENEWAL_SHORTENS, "I1", "a renewal ends earlier than the grant it renews") \
    X(FORGET_PROPOSAL, "I1", "the primary forgets its own undecided proposal") \
    X(RELEASE_NOT_FINAL, "I1", "a released term is asked for and granted again") \
    X(NO_SEALING, "I2", "a takeover needs no seals") \
    X(SEALS_N_MINUS_K, "I2", "one seal fewer than n - k + 1 is enough") \
    X(NOT_BEST_SEALED, "I2", "the takeover does not choose the best sealed database") \
    X(PROPOSED_NOT_SEALED, "I2", "the proposed primary need not be sealed itself") \
    X(SEAL_NOT_DURABLE, "I2", "a seal is forgotten by a restart") \
    X(TAKEOVER_SHRINKS_SYNC, "I2", "a takeover shrinks the sync set to the survivors") \
    X(JOINT_NO_CATCHUP, "I2", "a joint is left before the new set has caught up") \
    X(JOINT_SECOND_IGNORED, "I2", "the second set of a joint is ignored by a takeover") \
    X(SYNC_WITHOUT_JOINT, "I2", "the sync set changes without a joint") \
    X(EMPTY_SYNC_ANYBODY, "I2", "an empty sync set lets anybody take over") \
    X(RECLONED_COUNTS, "I2", "a re-cloned standby still counts under its old name") \
    X(ROLLED_BACK_COUNTS, "I2", "a data directory that went back in time keeps its id") \
    X(FOLLOW_UNDECIDED, "I2", "replication resumes under an undecided record") \
    X(PROMOTE_UNDECIDED, "I2", "a database promotes itself on an undecided record") \
    X(TIMELINE_COLLIDES, "I3", "the timeline is only one more than the record's") \
    X(RELEASE_SKIPS_SEALING, "I2", "after a RELEASE a takeover needs no seals") \
    X(SERVED_FORGOTTEN, "I2", "a primary that was ready treats a failure as a failed first start") \
    X(SERVE_BELOW_SEAL, "I2", "a database serves under a record below the ballot that it sealed for") \
    X(LSN_BEFORE_CUT, "I2", "the LSN is read before the receiver is cut") \
    X(SERVE_OTHER_DIR, "I2", "the primary serves from another data directory than the record names") \
    X(NO_SELF_EXEMPTION, "L16", "primary and voters restarted together cannot re-propose") \
    X(READ_STALE, "L14", \
      "a restarted primary trusts its record without asking a quorum") \
    X(RETURN_FOREVER, "L15", "a restarted primary can delay a takeover indefinitely") \
    X(FROZEN_IS_HALTED, "I5", "a server that the guard froze is mistaken for one suspended by a signal") \
    X(BUSY_IS_HALTED, "I5", "a briefly unresponsive server is mistaken for one suspended by a signal") \
    X(NO_RETURN, "I5", "voters do not wait for a primary whose agent has restarted") \
    X(UNDECIDED_WEDGES, "I6", "an undecided takeover is never proposed again") \
    X(SEALED_FOREVER, "I6", "nobody raises the record above a sealed ballot") \
    X(JOINT_NO_WAY_BACK, "I6", "a joint cannot be left backwards") \
    X(AMNESIAC_VOTES, "I7", "a voter that lost its store votes") \
    X(RENEWED_ON_OLD_RECORD, "I7", "a lost store is renewed on an outdated record with one voter") \
    X(NO_INCARNATION_CHECK, "I7", "a rolled-back voter is not noticed") \
    X(NEXT_AT_ONCE, "I6", "an upgraded member speaks the next version before every member reads it") \
    X(REFORM_IGNORED, "I6", "the old voters still count after a quorum recovery") \
    X(REFORM_NO_WAIT, "I1", "voters named by the root take over at once") \
    X(RETIRED_KEY_HOLDS, "I5", "signatures of a retired key are still accepted") \
    X(KEY_BEFORE_KNOWN, "I6", "a member uses its new key before every voter knows it") \
    X(SETTING_COUNTS, "I2", "a takeover skips the seal of a listed standby with confirms = off") \
    X(DELAYED_SEALED, "L19", "a delayed standby is asked for seals that no proof needs") \
    X(DELAYED_PROMOTED, "L19", "a delayed standby may be promoted") \
    X(LOSS_UNBOUNDED, "L20", "a takeover under async loses more than max_loss") \
    X(STALE_SUCCESSOR, "L20", "under async a primary that could restart makes way for a standby that is far behind") \
    X(UNREPLAYED_CHOSEN, "L7", "a standby is proposed whose replay has not reached the end of its seal") \
    X(UNREADABLE_LOWERS, "I2", "a standby with unreadable WAL seals at the position that it can read") \
    X(PROMOTE_SHORT, "I2", "a standby is promoted although its replay has not reached the certified position") \
    X(SEAL_AFTER_REPLAY, "I6", "a standby gives no seal until it has replayed all its WAL") \
    X(NO_WAL_COPY, "I6", "no standby copies the last WAL from one that cannot be promoted") \
    X(GUARD_SLEEPS, "I9", "the guard ignores the deadline") \
    X(ONE_PERSON_SUFFICES, "L17", "a destructive command needs no second admin") \
    X(ROLES_IGNORED, "L17", "every operator may run every command") \
    X(ONE_SITE_SUFFICES, "I6", "the sync set is formed as if there were no rule on sites") \
    X(BARRED_CONFIRMS, "I6", "a standby that may not be promoted confirms commits although enough others could") \
    X(RESTART_IN_SET, "L23", "a standby is restarted in turn while commits wait for it") \
    X(RESTART_TOGETHER, "L23", "a standby restarts before the previous one acknowledges commits again") \
    X(STRICT_STAYS_HOME, "I11", "under strict a new primary's commits need not leave its site") \
    X(SEAL_UNVERIFIED, "I8", "a seal trusts a reload to have disconnected the WAL receiver") \
    X(REMINDER_IGNORED, "I2", "a standby seals short of what the voters heard it replay") \
    X(BY_HAND_COUNTS, "I2", "the seal of a standby that was promoted by hand still counts") \
    X(ADMIT_AT_ONCE, "I2", "a new primary admits applications before its standbys have its WAL") \
    X(FOLLOW_UNCOMPARED, "I3", "a standby streams before its WAL is compared with the primary's") \
    X(DIGEST_IGNORED, "I3", "a sealed standby streams although its last records are not those of the winner") \
    X(SHORT_PRIMARY_STAYS, "I2", "a restarted primary keeps its term although a standby has WAL that it lacks") \
    X(FOREIGN_WAL_WINS, "I2", "a server whose WAL is not the cluster's seals and may be promoted") \
    X(DRIFT_IGNORED, "I2", "the sync set still counts after synchronous_standby_names was changed from outside") \
    X(CAVEAT_DROPPED, "I12", "a failover is called proven although commits were made under unsafe settings") \
    X(RISK_FORGOTTEN, "I12", "a restarted agent forgets that commits were at risk") \
    X(CUTOVER_UNSEEN, "I1", "a cutover goes ahead although another server still streams from the source") \
    X(PAUSE_ENDS, "I1", "a permanent pause ends like any other") \
    X(RECOVERY_PROVEN, "I12", "a failover after a quorum recovery is called proven") \
    X(SLOW_STANDBY_KEPT, "L24", "a standby stays synchronous however long commits wait for it") \
    X(JOINT_UNPROVEN, "L10", "a restarted agent assumes that the new set of a joint is in force") \
    X(NEAR_IGNORED, "I6", "under near, standbys in other regions are synchronous although near ones stream") \
    X(REGION_BEATS_SEAL, "L7", "a standby in the old primary's region is preferred to a better seal") \
    X(SEALS_BY_REGION, "I2", "the seals of all standbys in one region are enough") \
    X(LEAF_STAYS, "I6", "a leaf keeps a feeder that no longer streams from the primary") \
    X(LEAF_NEVER_NEEDED, "I6", "a leaf keeps its feeder while commits wait for another standby") \
    X(REGION_PROMOTES_ITSELF, "I1", "the voters of a region that is cut off are a quorum by themselves") \
    X(LEAF_NAMED, "I6", "the primary names a leaf in the sync set, and the leaf keeps its feeder") \
    X(FEEDER_VOUCHES, "I2", "a feeder acknowledges commits on behalf of its leaf") \
    X(ANY_FEEDER, "L25", "after a takeover a leaf follows a feeder that has not reached the new term") \
    X(LEAF_TRUSTS_STREAM, "L26", "a leaf keeps a feeder that is cut off from the primary for as long as it streams") \
    X(FEEDER_KEEPALIVES, "L26", "a feeder's keepalives are taken for the primary's") \
    X(LEAF_REWOUND, "L27", "a leaf is rewound because its timeline is not in the record yet") \
    X(FROZEN_KILLED, "I13", "a primary without a lease is killed although nobody has taken over") \
    X(DEAF_ACCUSES, "I5", "a standby that heard nobody starts a takeover as soon as it hears a quorum") \
    X(ONLY_COPY_KILLED, "I13", "a silent primary is killed although it has no successor") \
    X(SLOW_SUCCESSOR, "I13", "a silent primary gives up although the disks that an election needs are stalled too") \
    X(STALLED_CANDIDATE, "I13", "a standby whose disk is stalled starts a takeover") \
    X(WORK_IGNORED, "I13", "a silent primary gives up although it makes progress") \
    X(UNDAMPED, "I13", "the next primary gives up for silence as quickly as the last one") \
    X(LIMPING_KEPT, "I14", "a primary is kept for as long as it answers now and then") \
    X(STALLED_KEPT, "I14", "a primary that cannot store its votes is kept while commits wait") \
    X(SICK_STANDBY_KEPT, "I14", "a standby that could not store a seal stays in the sync set") \
    X(LOAD_IS_LATENESS, "I13", "a primary that is late because of a load gives up") \
    X(SICK_SUCCESSOR, "I13", "a primary with a stalled disk gives up although the others' disks are no better") \
    X(COMMITTING_KILLED, "I15", "a primary with a stalled disk is killed after a minute, although it commits") \
    X(FINDING_DROPS, "I16", "a standby with any finding about a disk leaves the sync set if the others are as many") \
    X(FULL_VOTER_COUNTS, "I17", "the forecast counts on a member that cannot store its vote") \
    X(RIVALS_UNFORESEEN, "I17", "the forecast ignores the WAL that is in flight") \
    X(SEALS_UNAWAITED, "I17", "an election takes the first seals that suffice") \
    X(LEASE_WAITS_FOR_DISK, "L31", "a member sends no heartbeat while it writes its vote file") \
    X(GRANT_UNSETTLED, "L28", "a voter states a grant that only its stored or only its pending vote allows") \
    X(RESTARTS_CATCH_UP, "I7", "a start raises the generation of a vote file as much as a vote does") \
    X(PENDING_ANNOUNCED, "L29", "a heartbeat announces a generation that is not on disk yet") \
    X(UNSTORED_VOTE_COUNTS, "L30", "a voter counts its own acceptance before it is on disk") \
    X(LOG_UNSEALED, "I2", "a takeover needs no seal of a listed witness") \
    X(LOG_APPENDS_SEALED, "I2", "a witness goes on appending after its seal") \
    X(LOG_SEALS_SHORT, "I2", "a damaged log seals at the position that it can read") \
    X(LOG_TRIMMED_EARLY, "L32", "the log is trimmed beyond what its base has flushed") \
    X(LOG_GAP, "L32", "the log takes a piece that does not continue it") \
    X(LOG_ROLLED_BACK, "I2", "a log that was lost or rolled back counts under its old id") \
    X(LOG_WITHOUT_BASE, "L32", "the witness stands in although nothing could replay its log") \
    X(ABSENT_WITNESS_KEPT, "I14", "a witness that is absent or sick stays in the sync set") \
    X(NEAR_WITNESS_LISTED, "I18", "a witness in the primary's site is listed beside a standby in another") \
    X(LOG_RESTARTS_AT_FORK, "L32", "a primary that is elected again begins the log at its fork") \
    X(LOG_APPLIES_EARLY, "L33", "the sender reports WAL as applied while a standby is listed") \
    X(FORMER_DATA_SERVED, "L22", "a directory from before an upgrade keeps its id and stays in use")

/* The rules of succession harm no invariant, so a row of their table test must notice each of these instead. */
#define SUCCESSION_MUTANT_LIST(X) \
    X(NAME_IGNORED) X(DEFECTS_IGNORED) X(REGION_IGNORED) X(BACKLOG_IGNORED) X(SITE_IGNORED) X(PRIORITY_IGNORED) \
    X(SYNCHRONOUS_IGNORED) X(SWITCHOVER_BY_WAL) X(UNREACHABLE_WINS) X(UNFIT_REPLACES) X(UNPROVEN_REPLACES) \
    X(RECOVERY_PASSES_WAL) X(PRIMARY_UNAWAITED) X(WAL_UNAWAITED) X(FAVORITE_UNAWAITED) \
    X(ALL_AWAITED) X(FORCED_WAITS) X(ALL_ASK_FIRST) X(REPLAY_UNFORESEEN) X(LEAD_HIDES_DEFECT) X(UNAWAITED_FORESEEN)

#define MUTANT_NAME(name, ...) MUTANT_##name,
enum mutant { MUTANT_LIST(MUTANT_NAME) MUTANT_COUNT, SUCCESSION_MUTANT_LIST(MUTANT_NAME) MUTANT_END };

#ifdef PGMESH_MUTANTS
extern enum mutant mutant_active; /* set by the simulator's main, once, before a run */
#define MUTANT(name) (mutant_active == MUTANT_##name)
#else
#define MUTANT(name) 0
#endif

#endif
