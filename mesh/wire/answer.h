/* answer.h: every final answer to an operator's command, with its code, its sentence on the wire, and its display text.
 *
 * The core passes an enum answer_code.  Between members the answer travels as its wire sentence (wire.h, struct answer), which
 * released members and tools compare, so names and wire sentences never change.  Nothing compares the display text.
 *
 * To add an answer, add a row and run "make docs".  Older members show the wire sentence as it
 * is, so make it readable.  A sentence that ends in a colon is followed by a reason. */
#ifndef PGMESH_MESH_WIRE_ANSWER_H
#define PGMESH_MESH_WIRE_ANSWER_H

#include <stddef.h>

// clang-format off
/* X(code, name, wire sentence, display text) */
#define ANSWER_CODE_LIST(X) \
    /* done */ \
    X(SWITCHED_OVER, "switched_over", \
      "switched over", \
      "switched over") \
    X(FAILED_OVER, "failed_over", \
      "failed over", \
      "failed over") \
    X(PAUSED, "paused", \
      "paused", \
      "paused") \
    X(RESUMED, "resumed", \
      "resumed", \
      "resumed") \
    X(ADMITTED, "admitted", \
      "admitted again", \
      "the voter was readmitted") \
    X(COPYING, "copying", \
      "the standby is being copied anew", \
      "the standby is being re-cloned") \
    X(DURABILITY_ASYNC, "durability_async", \
      "durability is async: commits are acknowledged before a standby has them", \
      "durability is async: commits are acknowledged before a standby has them") \
    X(DURABILITY_SYNC, "durability_sync", \
      "durability is sync", \
      "durability is sync") \
    X(DURABILITY_STRICT, "durability_strict", \
      "durability is strict", \
      "durability is strict") \
    X(DATABASE_ADDED, "database_added", \
      "the cluster has one more database", \
      "the database server was added to the cluster") \
    X(VOTE_GIVEN, "vote_given", \
      "the member votes", \
      "the member is a voter") \
    X(VOTE_TAKEN, "vote_taken", \
      "the member votes no more", \
      "the member is no longer a voter") \
    X(SITES_TWO, "sites_two", \
      "each commit is confirmed in another site than the primary's", \
      "each commit is acknowledged by a standby outside the primary's site") \
    X(SITES_ONE, "sites_one", \
      "commits may be in one site only", \
      "commits may be stored in one site only") \
    X(UPGRADE_BEGUN, "upgrade_begun", \
      "the upgrade has begun", \
      "the upgrade has started") \
    X(MEMBER_REMOVED, "member_removed", \
      "the member is in the record no more", \
      "the member was removed from the cluster") \
    X(PLANNED, "planned", \
      "the order is kept", \
      "the operation is scheduled") \
    X(PLAN_CANCELLED, "plan_cancelled", \
      "nothing is planned", \
      "no operation is scheduled") \
    X(MAINTENANCE_BEGUN, "maintenance_begun", \
      "the member is in maintenance", \
      "the member is in maintenance mode") \
    X(MAINTENANCE_ENDED, "maintenance_ended", \
      "the member is not in maintenance", \
      "the member is not in maintenance mode") \
    X(STARTED, "started", \
      "the member has joined the new cluster", \
      "the member has joined the new cluster") \
    X(CUT_OVER, "cut_over", \
      "cut over with all WAL of the source", \
      "cut over: nothing was lost (proven)") \
    X(CUT_OVER_UNPROVEN, "cut_over_unproven", \
      "cut over without proof that all WAL of the source arrived", \
      "cut over: the last commits of the source may be lost") \
    /* refused temporarily */ \
    X(RECORD_CHANGED, "record_changed", \
      "the record has changed", \
      "the cluster state has changed") \
    X(ANOTHER_CHANGE, "another_change", \
      "another change is under way", \
      "another change is in progress") \
    X(PRIMARY_BUSY, "primary_busy", \
      "the primary is busy", \
      "the primary is busy") \
    X(MEMBER_UNKNOWN, "member_unknown", \
      "the primary does not know the member", \
      "the primary does not know the member") \
    /* refused */ \
    X(NO_EXECUTOR, "no_executor", \
      "no member can execute this command now", \
      "no member can execute this command now") \
    X(FAILOVER_OFF, "failover_off", \
      "automatic failover is off", \
      "automatic failover is off") \
    X(NO_PERMISSION, "no_permission", \
      "no permission:", \
      "permission denied:") \
    X(SECOND_PERSON, "second_person", \
      "the order waits for a second person", \
      "the command needs approval by a second admin") \
    X(OTHER_OPERATION, "other_operation", \
      "another operation is under way", \
      "another operation is in progress") \
    X(PAUSED_PERMANENTLY, "paused_permanently", \
      "failover is paused permanently", \
      "failover is paused permanently") \
    X(VOTERS_OUTDATED, "voters_outdated", \
      "too few voters support a permanent pause", \
      "too few voters run a pgmesh version that supports a permanent pause") \
    X(ORDER_REPLACED, "order_replaced", \
      "another order took its place", \
      "the command was replaced by another command") \
    X(ORDER_REPEATED, "order_repeated", \
      "this command was executed already", \
      "this command was already executed") \
    X(PRIMARY_NOT_GONE, "primary_not_gone", \
      "the primary is not gone", \
      "the primary is not known to be down") \
    X(LOSS_TOO_LARGE, "loss_too_large", \
      "more would be lost than max_loss allows", \
      "more data would be lost than max_loss allows") \
    X(UPGRADE_ELSEWHERE, "not_primary", \
      "the primary is another one, or does not serve", \
      "the member is not the primary, or does not accept writes") \
    X(UPGRADE_UNSIGNED, "not_signed", \
      "the root key has not allowed other data", \
      "the upgraded data was not authorized with the root key") \
    X(UPGRADE_MEMBERS, "members_not_ready", \
      "not every member is ready for an upgrade", \
      "not every member is ready for an upgrade") \
    X(UPGRADE_UNHEARD, "root_not_heard", \
      "not every member has heard the root key's word", \
      "not every member has received the authorization for the upgrade") \
    X(NOT_VOTER, "not_voter", \
      "not a voter", \
      "the member is not a voter") \
    X(NOT_STANDBY, "not_standby", \
      "only a standby can be copied anew", \
      "only a standby can be re-cloned") \
    X(TARGET_NOT_DATABASE, "target_not_database", \
      "the target is not a database of this cluster", \
      "the target is not a database server of this cluster") \
    X(MEMBER_NOT_DATABASE, "target_not_database", \
      "the member is no database", \
      "the member is not a database server") \
    X(TARGET_IS_PRIMARY, "target_is_primary", \
      "the target is the primary already", \
      "the target is already the primary") \
    X(TARGET_NOT_HEARD, "target_not_heard", \
      "the target is not heard", \
      "the target is not reachable") \
    X(TARGET_UNFIT, "target_unfit", \
      "the target does not qualify", \
      "the target is not eligible for promotion") \
    X(TARGET_CLOSED, "target_closed", \
      "other members cannot connect to the target", \
      "other members cannot connect to the target") \
    X(TARGET_BEHIND, "target_behind", \
      "the target is too far behind", \
      "the target is too far behind") \
    X(TOO_FEW_SYNC, "too_few_sync", \
      "too few standbys of the sync set are alive to take over", \
      "too few synchronous standbys are reachable") \
    X(SITES_ASYNC, "sites_async", \
      "durability is async: no commit waits for a standby", \
      "durability is async: no commit waits for a standby") \
    X(SITES_UNKNOWN, "sites_unknown", \
      "not every member knows this rule", \
      "not every member supports this setting") \
    X(NO_STANDBY_ELSEWHERE, "no_standby_elsewhere", \
      "no standby in another site streams", \
      "no standby in another site is streaming") \
    X(NO_STANDBY_ELSEWHERE_LEFT, "no_standby_elsewhere", \
      "no standby in another site would be left to confirm commits", \
      "no standby in another site would be left to acknowledge commits") \
    X(TOO_FEW_STANDBYS, "too_few_standbys", \
      "too few standbys", \
      "too few standbys") \
    X(TOO_FEW_STANDBYS_LEFT, "too_few_standbys", \
      "too few standbys would be left", \
      "too few standbys would be left") \
    X(NO_STANDBY_LEFT, "too_few_standbys", \
      "no standby would be left to confirm commits", \
      "no standby would be left to acknowledge commits") \
    X(TOO_FEW_VOTERS, "too_few_voters", \
      "too few voters would be left", \
      "too few voters would be left") \
    X(LAST_VOTER, "last_voter", \
      "the last voter cannot be removed", \
      "the last voter cannot be removed") \
    X(NEVER_VOTES, "never_votes", \
      "observers and operators never vote", \
      "observers and operators cannot vote") \
    X(TOO_MANY_VOTERS, "too_many_voters", \
      "there are too many voters", \
      "there are too many voters") \
    X(TOO_MANY_DATABASES, "too_many_databases", \
      "there are too many databases", \
      "there are too many database servers") \
    X(MEMBER_UNFIT, "member_unfit", \
      "the member is not fit to vote", \
      "the member is not ready to vote") \
    X(IS_PRIMARY, "is_primary", \
      "the primary cannot be removed", \
      "the primary cannot be removed") \
    X(IS_PRIMARY_VOTE, "is_primary", \
      "the primary's vote cannot be taken", \
      "the primary's vote cannot be removed") \
    X(RECORD_ILLEGAL, "record_illegal", \
      "the record cannot be changed so", \
      "the change would make the cluster state invalid") \
    X(IS_PRIMARY_REST, "is_primary", \
      "the primary cannot be put into maintenance", \
      "the primary cannot be put into maintenance mode") \
    X(ALREADY_PLANNED, "already_planned", \
      "a planned order is not done yet", \
      "another operation is already scheduled") \
    X(TIME_OVER, "time_over", \
      "that time is over", \
      "the scheduled time is in the past") \
    X(NOT_WHOLE, "not_whole", \
      "the cluster is not whole", \
      "the cluster is not healthy") \
    X(COMMITS_WOULD_WAIT, "too_few_standbys", \
      "commits would wait for the member", \
      "commits would be blocked without this member") \
    X(STOP_UNSAFE, "stop_unsafe", \
      "a server would not come back properly", \
      "a server would not come back properly") \
    X(ORDER_NOT_KNOWN, "not_known", \
      "not every member knows this order", \
      "not every member supports this command") \
    X(TOO_MANY_REST, "too_many_in_maintenance", \
      "too many members are in maintenance", \
      "too many members are in maintenance mode") \
    X(STARTED_BEFORE, "already_started", \
      "the cluster has already been started", \
      "the cluster has already been started") \
    X(START_INCOMPLETE, "members_not_ready", \
      "not every member is ready for the first start", \
      "not every member is ready for the first start") \
    X(START_HAS_DATA, "unexpected_data", \
      "the data directories are not those of a new cluster", \
      "the data directories are not in the state expected for a new cluster") \
    X(START_EXPIRED, "start_expired", \
      "the command is for another process of the member", \
      "the member has restarted since the command was issued") \
    X(NOT_FOLLOWING, "not_following", \
      "the cluster is not following another server", \
      "the cluster is not following another server") \
    X(CUTOVER_REFUSED, "cutover_refused", \
      "the first primary refused the cutover", \
      "the cutover was refused") \
    /* started but not completed */ \
    X(OTHER_TOOK_OVER, "other_took_over", \
      "another member took over", \
      "another member became the primary") \
    X(NOT_READY_IN_TIME, "not_ready_in_time", \
      "the new primary has not become ready in time", \
      "the new primary did not become ready in time") \
    X(TARGET_NOT_READY_IN_TIME, "not_ready_in_time", \
      "the target has not become ready in time", \
      "the target did not become ready in time") \
    X(NOT_DECIDED_IN_TIME, "not_decided_in_time", \
      "the takeover was not decided in time", \
      "the voters did not elect a new primary in time") \
    X(CHANGE_NOT_DECIDED_IN_TIME, "not_decided_in_time", \
      "the change was not decided in time", \
      "the voters did not agree on the change in time") \
    X(CHANGE_NOT_MADE_IN_TIME, "not_decided_in_time", \
      "the change was not made in time", \
      "the change was not made in time") \
    X(VOTERS_NOT_AGREED_IN_TIME, "not_decided_in_time", \
      "too few voters agreed to the switchover in time", \
      "too few voters agreed to the switchover in time") \
    X(NOT_ADMITTED, "not_admitted", \
      "the member was not admitted", \
      "the member was not readmitted") \
    X(NOT_HEARD_TO_VOTE, "not_heard_to_vote", \
      "the member was admitted, and has not been heard to vote", \
      "the member was readmitted, but has not voted yet") \
    X(CHECKPOINT_LATE, "checkpoint_late", \
      "the checkpoint before the switchover did not finish in time", \
      "the checkpoint before the switchover did not finish in time") \
    X(STOP_LATE, "stop_late", \
      "PostgreSQL did not stop in time", \
      "PostgreSQL did not stop in time") \
    X(STOP_LATE_RESTART, "stop_late", \
      "PostgreSQL did not stop in time for its restart", \
      "PostgreSQL did not stop in time for its restart") \
    X(STOP_UNCLEAN, "stop_unclean", \
      "PostgreSQL did not stop cleanly", \
      "PostgreSQL did not stop cleanly") \
    X(LEASE_LOST, "lease_lost", \
      "the primary lost its lease during the switchover", \
      "the primary lost its lease during the switchover") \
    X(LEASE_LOST_RESTART, "lease_lost", \
      "the primary lost its lease during its restart", \
      "the primary lost its lease during its restart") \
    X(RESULT_UNKNOWN, "result_unknown", \
      "the result of the command is not known", \
      "the result of the command is not known") \
    X(TARGET_LOST, "target_lost", \
      "the target is not heard any more", \
      "the target is no longer reachable") \
    X(TARGET_STARTED, "not_yet", \
      "the target was started a moment ago", \
      "the target was started too recently") \
    X(VOTERS_STARTED, "not_yet", \
      "too few voters would promise a takeover now", \
      "too few voters can take part in an election now") \
    X(STANDBYS_STARTED, "not_yet", \
      "too few standbys of the sync set would be sealed now", \
      "too few synchronous standbys can take part in an election now") \
    X(WAL_LATE, "wal_late", \
      "the target did not receive all WAL in time", \
      "the target did not receive all WAL in time") \
    X(SWITCHOVER_LATE, "switchover_late", \
      "the switchover did not finish in time", \
      "the switchover did not finish in time")
// clang-format on

enum answer_code {
    ANSWER_NONE,  /* returned by a check that has no objection */
    ANSWER_OTHER, /* a sentence that is not in the table, from a newer member */
#define X(code, name, sentence, text) ANSWER_##code,
    ANSWER_CODE_LIST(X)
#undef X
        ANSWER_CODES
};

/* "record_changed"; NULL for ANSWER_NONE and ANSWER_OTHER. */
const char *answer_code_name(enum answer_code code);
const char *answer_sentence(enum answer_code code);
const char *answer_display(enum answer_code code);

/* Decodes a sentence from the wire. */
enum answer_code answer_code_of_sentence(const char *sentence);
/* Writes the display text for a sentence of that code, with the reason that follows it. */
void answer_format(char *out, size_t size, enum answer_code code, const char *sentence);

#endif
