/* event_table.h: every event of the core, with its name, level, fields, meaning and display text.
 *
 * The core emits a code and values: event_emit(c, EV_DECIDED, .term = 4, .primary = "db2", .timeline = 3).
 * Programs read the name and the fields, which are stable once released.  No program parses the display text, so
 * it can be changed freely.
 *
 * To add an event, add a row to EVENT_LIST, and any new field to EVENT_FIELD_LIST.  Rows may share a name when one
 * event has several causes.  In a text, {field} is the field's value and {field:s} is "s" unless the value is
 * 1. */
#ifndef PGMESH_MESH_CORE_STATE_EVENT_TABLE_H
#define PGMESH_MESH_CORE_STATE_EVENT_TABLE_H

// clang-format off
/* X(name, type, meaning).  NUMBER and ID are uint64_t.  JSON shows an ID as a string, because a JSON number cannot
 * hold 64 bits.  ANSWER is an enum answer_code, which appears as its name in JSON and as its display text in a
 * message. */
#define EVENT_FIELD_LIST(X) \
    X(backlog_bytes,   NUMBER, "WAL that a standby has received but not replayed") \
    X(barred,          TEXT,   "the standby that has the last commits but must not be promoted") \
    X(cancelled_waits, NUMBER, "the number of commits that were canceled while waiting for a standby") \
    X(code,            ANSWER, "the result code of a command") \
    X(considered_ms,   NUMBER, "how long this standby has been asking for a failover") \
    X(databases,       NUMBER, "the number of database servers") \
    X(epoch,           NUMBER, "a counter that increases each time the voter is readmitted") \
    X(follower,        TEXT,   "the standby") \
    X(former,          TEXT,   "the previous primary") \
    X(found_system_id, ID,     "the system identifier of the data directory") \
    X(gap_bytes,       NUMBER, "WAL that the previous primary reported and the new one lacks") \
    X(goal,            TEXT,   "the target state of PostgreSQL") \
    X(lease_ms,        NUMBER, "the requested lease") \
    X(lost_bytes,      NUMBER, "WAL of the previous primary after the point where the new timeline forked") \
    X(lost_commits,    NUMBER, "the number of commits, acknowledged or not, in the WAL that lost_bytes counts") \
    X(lsn,             TEXT,   "a WAL position") \
    X(max_loss_kb,     NUMBER, "the value of max_loss") \
    X(member,          TEXT,   "the member that the event is about") \
    X(missing_bytes,   NUMBER, "WAL of the primary that this standby lacks") \
    X(observer,        TEXT,   "the observer that measured the outage, or `application hosts`") \
    X(operation,       TEXT,   "restart or switchover") \
    X(operator,        TEXT,   "the operator who signed the command") \
    X(opinions,        TEXT,   "each voter's opinion of the primary") \
    X(order,           TEXT,   "the command") \
    X(ordered_by,      TEXT,   "the operator who requested the switchover") \
    X(blocked_ms,      NUMBER, "how long commits waited after the primary had become ready") \
    X(outage_ms,       NUMBER, "how long no primary accepted writes") \
    X(paused_ms,       NUMBER, "how long the member's agent did not run") \
    X(postgres,        TEXT,   "the observed state of PostgreSQL") \
    X(primary,         TEXT,   "the primary") \
    X(reason,          TEXT,   "the cause, in words") \
    X(reform,          NUMBER, "the number of the quorum recovery") \
    X(role,            TEXT,   "the role of an operator or member") \
    X(sealed,          NUMBER, "the number of standbys that have signed their final WAL position") \
    X(settings,        TEXT,   "names of PostgreSQL settings") \
    X(site,            TEXT,   "the primary's site") \
    X(system_id,       ID,     "the cluster's system identifier") \
    X(term,            NUMBER, "the term that the event is about") \
    X(timeline,        NUMBER, "a PostgreSQL timeline") \
    X(to,              TEXT,   "the target of the switchover") \
    X(verdict,         TEXT,   "an opinion of the primary: alive, released, gone, unfenced or unknown") \
    X(version,         NUMBER, "a protocol version") \
    X(voters,          NUMBER, "the number of voters") \
    X(waited_ms,       NUMBER, "how long a commit has waited")

/* X(code, name, level, fields, meaning, display text) */
#define EVENT_LIST(X) \
    /* The member */ \
    X(START, "+start", INFO, "term primary", \
      "The member has started.", \
      "member started; the current term is {term} and the primary is {primary}") \
    X(GOAL, "+goal", INFO, "goal postgres timeline", \
      "The target state of the local PostgreSQL server has changed.", \
      "target state of PostgreSQL: {goal} (currently \"{postgres}\" on timeline {timeline})") \
    X(UPSTREAM, "+upstream", INFO, "member", \
      "This standby now streams from another standby of its region, or from the primary again.", \
      "streaming WAL from {member}") \
    X(STORE_LOST, "+store-lost", WARNING, "reason", \
      "The vote file is missing, damaged or out of date, so the member stops voting.", \
      "{reason}: this member does not vote until it is readmitted") \
    X(STORE_AWAITED, "+store-awaited", INFO, "", \
      "The member starts on an empty state directory. `+store-lost` follows if another member knows that it has voted before.", \
      "this member has no vote file yet, and does not vote until a new cluster is started or the primary admits it") \
    X(STORE_RENEWED, "+store-renewed", INFO, "member", \
      "The member has begun a new vote file, which is safe while the cluster has only one voter.", \
      "this member has a new vote file and can be given a vote, because {member} is the only voter") \
    X(VOTER_ADMITTED, "+voter-admitted", INFO, "epoch", \
      "The member was readmitted as a voter.", \
      "this member was readmitted and votes again (epoch {epoch})") \
    X(FOREIGN_DIRECTORY, "+foreign-directory", WARNING, "found_system_id system_id", \
      "The data directory belongs to another cluster and is left unchanged.", \
      "the data directory belongs to another cluster (system identifier {found_system_id}, not {system_id}) and is left unchanged") \
    X(ROLLED_BACK, "+rolled-back", WARNING, "", \
      "The data directory was replaced by an older copy. It is not promoted automatically until it has caught up.", \
      "the data directory was replaced by an older copy and may lack acknowledged commits: this standby is not synchronous until it has caught up") \
    X(PROTOCOL_RAISED, "+protocol", INFO, "version", \
      "All members support the next protocol version, which is now used.", \
      "switching to protocol version {version}, which all members support") \
    X(PROTOCOL_LOWERED, "-protocol", INFO, "version", \
      "A member supports only the previous protocol version, which is used again.", \
      "returning to protocol version {version}, because a member does not support a later version") \
    /* Failover */ \
    X(VERDICT, "+verdict", INFO, "primary term verdict reason", \
      "The member no longer considers the primary alive.", \
      "primary {primary} of term {term} is now considered {verdict}: {reason}") \
    X(VERDICT_ALIVE, "-suspect", INFO, "primary term verdict reason", \
      "The member considers the primary alive again.", \
      "primary {primary} of term {term} is now considered {verdict}: {reason}") \
    X(CONSIDERING, "+considered", INFO, "considered_ms opinions", \
      "This standby would start a failover, but no quorum agrees.", \
      "no quorum has agreed to a failover for {considered_ms} ms; asked about the primary, {opinions}") \
    X(CONSIDERED, "-considered", INFO, "considered_ms opinions", \
      "This standby considered a failover, and no quorum agreed.", \
      "no quorum agreed to a failover within {considered_ms} ms; asked about the primary, {opinions}") \
    X(WOULD_TAKE_OVER, "+would-takeover", WARNING, "term reason", \
      "A failover is needed, but automatic failover is paused or the member has observe_only set.", \
      "not starting a failover in term {term}, because {reason}") \
    X(TAKEOVER, "+takeover", INFO, "term primary verdict", \
      "This standby asks the voters for a failover.", \
      "requesting a failover in term {term}: primary {primary} is considered {verdict}") \
    X(TAKEOVER_ABANDONED, "-takeover", INFO, "primary verdict", \
      "This standby has abandoned its failover request.", \
      "failover abandoned: primary {primary} is now considered {verdict}") \
    X(TAKEOVER_REFUSED, "-refused", INFO, "member reason verdict", \
      "A voter refused the failover.", \
      "{member} refuses the failover, because {reason}; it considers the primary {verdict}") \
    X(SEALED, "+sealed", INFO, "lsn timeline member", \
      "This standby has stopped receiving WAL and signed its final WAL position (a seal) for an election.", \
      "stopped receiving WAL at {lsn} on timeline {timeline}, and sealed that position for candidate {member}") \
    X(PASSED_OVER, "+passed-over", INFO, "member primary term reason", \
      "This member proposes one standby rather than another. `pgmesh why` explains the criterion.", \
      "proposing {primary} rather than {member} for term {term}, by the criterion \"{reason}\"") \
    X(NEEDS_SEALS, "+operator-needed", WARNING, "sealed", \
      "Too few standbys have confirmed their final WAL position to prove that a failover loses no commit.", \
      "cannot fail over: only {sealed} server{sealed:s} confirmed a final WAL position, too few to prove that no acknowledged commit is missing; start the other servers, or run \"pgmesh failover --allow-data-loss\"") \
    X(NEEDS_CANDIDATE, "+operator-needed", WARNING, "barred primary", \
      "The only standby that has the last commits is configured never to be promoted.", \
      "{barred} has commits that no other standby has, but cannot be promoted; bring {primary} back, set candidate = on for {barred}, or run \"pgmesh failover --allow-data-loss\"") \
    X(LOSS_TOO_LARGE, "+operator-needed", WARNING, "missing_bytes primary max_loss_kb", \
      "A failover would lose more WAL than max_loss allows.", \
      "cannot fail over: this standby lacks {missing_bytes} bytes of WAL from {primary}, and max_loss is {max_loss_kb} kB; bring {primary} back, or run \"pgmesh failover --allow-data-loss\"") \
    X(LOSS_UNKNOWN, "+operator-needed", WARNING, "primary max_loss_kb", \
      "The primary's last WAL position is unknown, so a failover could exceed max_loss.", \
      "cannot fail over: the last WAL position of {primary} is unknown, so the loss could exceed max_loss ({max_loss_kb} kB); bring {primary} back, or run \"pgmesh failover --allow-data-loss\"") \
    X(ONLY_IN_MAINTENANCE, "+operator-needed", WARNING, "member", \
      "The only remaining standby is in maintenance mode.", \
      "{member} is in maintenance mode, and no other standby is left; run \"pgmesh failover --to {member}\"") \
    X(WAL_UNREADABLE, "+operator-needed", WARNING, "member backlog_bytes primary", \
      "The standby with the last commits cannot read them.", \
      "{member} cannot read the last {backlog_bytes} bytes of its WAL, and no other standby has them; bring {primary} back, or run \"pgmesh failover --allow-data-loss\"") \
    X(REPLAY_AWAITED, "+replay-awaited", INFO, "member backlog_bytes", \
      "A failover waits until the standby with the last commits has replayed them.", \
      "{member} has {backlog_bytes} bytes of WAL to replay; the failover continues when it is done") \
    X(PRIMARY_AWAITED, "+primary-awaited", INFO, "primary member", \
      "A failover waits up to 30 s for a primary that may be restarting.", \
      "the failover waits up to 30 s for {primary} to return, because {member} may lack commits or be unreachable for applications") \
    X(RECOVERY_AWAITED, "+recovery-awaited", INFO, "member", \
      "A failover waits for a server that may have the last commits and is still starting.", \
      "the failover waits for {member}, which may have the last commits and is recovering") \
    X(PRIMARY_GIVES_UP, "+gives-up", INFO, "primary term reason", \
      "The primary reports that it is giving up its term. It cannot release the term while its disk is stalled.", \
      "{primary} is giving up term {term}: {reason}") \
    X(PRIMARY_PAUSED, "+was-paused", WARNING, "primary term paused_ms lease_ms", \
      "A former primary lost its term while its host or its agent was paused.", \
      "{primary} lost term {term} while it was paused for {paused_ms} ms; a lease of {lease_ms} ms would have avoided the failover") \
    X(DECIDED, "+decided", INFO, "term primary timeline", \
      "The voters have elected a primary for a new term.", \
      "term {term}: primary {primary} on timeline {timeline}") \
    X(UNBLOCKED, "+unblocked", INFO, "blocked_ms term", \
      "A new primary had been ready for a second or more before its first commit could return.", \
      "commits were blocked for {blocked_ms} ms after the primary of term {term} had become ready") \
    X(RESTORE_TERM, "+restore-term", INFO, "term", \
      "The term began with a restore.", \
      "term {term} began with a restore") \
    X(OUTAGE, "+outage", INFO, "outage_ms term observer", \
      "An observer or the local ports measured how long no primary accepted writes.", \
      "no primary accepted writes for {outage_ms} ms before term {term}, as measured by {observer}") \
    X(GAP, "+gap", INFO, "gap_bytes former primary lsn", \
      "The amount of WAL that the previous primary had reported after the point where the new timeline forked.", \
      "previous primary {former} had reported {gap_bytes} bytes of WAL past {lsn}, where the timeline of {primary} forks") \
    X(UNPROVEN_DRIFT, "+unproven", WARNING, "term settings", \
      "A failover may have lost commits that were acknowledged while a PostgreSQL setting had an unsafe value.", \
      "the failover to term {term} may have lost commits that were acknowledged under an unsafe value of {settings}") \
    X(UNPROVEN_CANCELLED, "+unproven", WARNING, "term cancelled_waits", \
      "A failover may have lost commits that were canceled while waiting for a standby. Their clients received a warning.", \
      "the failover to term {term} may have lost {cancelled_waits} commit{cancelled_waits:s} canceled while waiting for a standby") \
    X(COMMITS_HELD, "+held", INFO, "term", \
      "The previous primary had the [commit library](../guides/replication.md#canceled-commits) for the whole of its term.", \
      "the primary before term {term} had the commit library, so no cancel request ended a commit's wait for a standby") \
    X(DIVERGED, "+diverged", INFO, "term lost_bytes lost_commits", \
      "The previous primary is back and has WAL that the new primary lacks. If that WAL holds a commit, `pgmesh why` no longer calls the failover proven.", \
      "the previous primary had {lost_commits} commit{lost_commits:s} ({lost_bytes} bytes of WAL) that the primary of term {term} does not have") \
    X(NOT_DIVERGED, "+diverged", INFO, "term lost_bytes lost_commits", \
      "The previous primary is back and has no WAL that the new primary lacks.", \
      "the previous primary had no WAL that the primary of term {term} lacks") \
    /* The primary */ \
    X(READY, "+ready", INFO, "term timeline", \
      "This primary accepts writes.", \
      "this server is the primary of term {term} and accepts writes on timeline {timeline}") \
    X(FOLLOWER, "+follower", INFO, "follower primary term", \
      "A standby streams from this primary.", \
      "{follower} streams from {primary} in term {term}") \
    X(LEASE_LONGER, "+lease-longer", WARNING, "lease_ms", \
      "Lease renewals arrive late, so the primary requests a longer lease.", \
      "lease renewals arrive late: requesting a longer lease of {lease_ms} ms") \
    X(PRIMARY_FAILING, "+primary-failing", WARNING, "reason term", \
      "The primary is failing, so pgmesh stops PostgreSQL and lets a standby be promoted.", \
      "{reason}: stopping PostgreSQL and giving up term {term}") \
    X(VOTERS_LEFT, "+voters-left", INFO, "term", \
      "The primary has no lease because other voters were shut down, so PostgreSQL is shut down too.", \
      "shutting down PostgreSQL in term {term}, because too many voters were shut down; it starts again when they return") \
    X(RESTART, "+restart", INFO, "reason term", \
      "PostgreSQL has stopped and is started again in the same term.", \
      "{reason}: restarting PostgreSQL as the primary of term {term}") \
    X(CRASH_REPEATS, "+crash-repeats", WARNING, "term", \
      "A server process has crashed on two primaries in a row, so PostgreSQL is restarted without a failover.", \
      "a server process crashed on the previous primary and now on this one: restarting PostgreSQL in term {term}, because another failover would not help") \
    X(RELEASED, "+released", INFO, "primary term reason", \
      "A primary stepped down, so that a standby can be promoted at once.", \
      "{primary} gave up term {term}: {reason}") \
    X(RELEASED_PLANNED, "+released", INFO, "primary term reason ordered_by", \
      "A primary stepped down for a switchover.", \
      "{primary} gave up term {term}: planned switchover, requested by {ordered_by}") \
    X(SYNC_WITHDRAWN, "+sync-withdrawn", WARNING, "primary", \
      "`synchronous_standby_names` was changed outside pgmesh. No standby is promoted automatically until the setting is restored and the standbys have caught up.", \
      "{primary} may have acknowledged commits without its standbys; automatic failover waits until they have caught up") \
    X(STANDBY_SLOW, "+standby-slow", WARNING, "member waited_ms", \
      "A standby delayed a commit for twice standby_timeout. It stops being synchronous until it keeps up.", \
      "standby {member} has delayed a commit for {waited_ms} ms, and will be asynchronous until it keeps up") \
    X(WITNESS_STANDS_IN, "+witness-stands-in", WARNING, "member", \
      "The witness keeps the second copy of new commits, in place of a standby.", \
      "witness {member} now keeps the second copy of each commit") \
    X(WITNESS_RELIEVED, "-witness-stands-in", INFO, "member reason", \
      "The witness no longer receives WAL.", \
      "witness {member} no longer receives WAL, because {reason}") \
    X(LOG_AWAITED, "+log-awaited", INFO, "member", \
      "A failover waits until a standby has copied the last commits from the witness.", \
      "witness {member} has the last commits; the failover continues when a standby has copied them") \
    X(LOG_UNKNOWN, "+operator-needed", WARNING, "member primary", \
      "The witness may have the last commits, but its log is unreachable, turned off or lost.", \
      "the log of witness {member} may hold acknowledged commits, but is unreachable, turned off or lost; bring {primary} back, or {member} with keep_wal on") \
    X(LOG_OUT_OF_REACH, "+operator-needed", WARNING, "member primary", \
      "Only the witness has the last commits, and this server cannot replay its log.", \
      "witness {member} has commits that this server cannot replay; bring {primary} back, or restore from a backup and the witness log") \
    X(SYNC_EMPTY, "+sync-empty", WARNING, "", \
      "No synchronous standby is left, so no automatic failover is possible.", \
      "no synchronous standby is left: automatic failover is not possible") \
    X(SYNC_NONE_LISTED, "+sync-empty", WARNING, "", \
      "None of the listed synchronous standbys is left, so no automatic failover is possible.", \
      "none of the listed synchronous standbys is left: automatic failover is not possible") \
    X(ONE_SITE, "+one-site", INFO, "site", \
      "Commits should reach two sites, but no standby in another site acknowledges them.", \
      "no standby in another site acknowledges commits, so new commits are stored in site {site} only") \
    X(TWO_SITES, "-one-site", INFO, "site", \
      "Commits reach two sites again.", \
      "commits are acknowledged outside site {site} again") \
    /* Commands */ \
    X(ORDER, "+order", INFO, "operator role order", \
      "An operator's command is being executed.", \
      "{operator} ({role}) requests: {order}") \
    X(PENDING, "+pending", INFO, "operator role order", \
      "A command waits for approval by a second admin.", \
      "{operator} ({role}) requests: {order}; waiting for approval by a second admin") \
    X(COMMAND_DONE, "+command", INFO, "code", \
      "A command has succeeded.", \
      "{code}") \
    X(COMMAND_FAILED, "-command", INFO, "code", \
      "A command has failed.", \
      "{code}") \
    X(COMMAND_REFUSED, "-command", INFO, "code", \
      "A command was refused.", \
      "refused: {code}") \
    X(COMMAND_DENIED, "-command", INFO, "code reason", \
      "The operator lacks the permission for a command.", \
      "refused: {code} {reason}") \
    X(FAILOVER, "+failover", INFO, "", \
      "An operator requested a failover.", \
      "an operator requested a failover") \
    X(FAILOVER_WITH_LOSS, "+failover", INFO, "", \
      "An operator requested a failover with --allow-data-loss.", \
      "an operator requested a failover and accepts data loss") \
    X(CUTOVER, "+cutover", INFO, "lsn", \
      "The first primary was promoted after it had received all WAL of the external source server, which had shut down.", \
      "cut over at {lsn}, after the source's shutdown checkpoint: nothing was lost") \
    X(CUTOVER_UNPROVEN, "+cutover-unproven", WARNING, "lsn", \
      "The first primary was promoted without proof that it had received all WAL of the external source server.", \
      "cut over at {lsn}: later commits on the source server, if any, are not in this cluster") \
    X(REINIT, "+reinit", INFO, "", \
      "An operator requested that this standby be re-cloned.", \
      "an operator requested a re-clone") \
    X(SWITCHOVER, "+switchover", INFO, "to", \
      "A switchover has started.", \
      "switching over to {to}") \
    X(SWITCHOVER_DELAYED, "+switchover", INFO, "to code", \
      "A switchover has started and waits for a member that started recently.", \
      "the switchover to {to} is waiting: {code}") \
    X(PRIMARY_AILING, "+primary-ailing", WARNING, "reason to", \
      "The primary has a lasting trouble but still commits, so pgmesh tries a switchover.", \
      "{reason}: trying a switchover to {to}") \
    X(SWITCHOVER_WAITS, "+switchover-waits", INFO, "reason", \
      "A switchover is waiting for a standby to catch up or be rewound. Writes continue meanwhile.", \
      "{reason}; writes continue meanwhile") \
    X(SWITCHOVER_AWAITED, "+switchover-waited", INFO, "reason", \
      "A switchover or restart waited for more than a second for the applications on some hosts.", \
      "waited for the applications on {reason}") \
    X(UNLOGGED_EMPTIED, "+unlogged-emptied", WARNING, "to", \
      "A switchover has started on a primary that has unlogged tables, which it will empty.", \
      "the switchover to {to} will empty all unlogged tables") \
    X(SLOTS_AT_RISK, "+slots-at-risk", WARNING, "to", \
      "A switchover has started although its target has no copy of a logical replication slot.", \
      "the switchover to {to} will lose the logical replication slots of which it has no copy") \
    X(SWITCHOVER_UNDONE, "-switchover", INFO, "code", \
      "A switchover was canceled or rolled back.", \
      "{code}") \
    X(RESTARTING, "+restarting", INFO, "term", \
      "The primary's PostgreSQL server is restarted without a switchover.", \
      "restarting the primary without a switchover, in term {term}") \
    X(SCHEDULE_STARTED, "+work", INFO, "databases", \
      "A scheduled restart has started.", \
      "starting the scheduled restart of {databases} server{databases:s}") \
    X(SCHEDULE_DONE, "-work", INFO, "operation", \
      "A scheduled restart or switchover has finished.", \
      "the scheduled {operation} has finished") \
    X(SCHEDULE_STOPPED, "+work-stopped", INFO, "operation reason", \
      "A scheduled operation was stopped after it had started.", \
      "the scheduled {operation} was stopped: {reason}") \
    X(SCHEDULE_SKIPPED, "+work-stopped", INFO, "operation reason", \
      "A scheduled operation could not be started.", \
      "the scheduled {operation} was not carried out: {reason}") \
    X(UPGRADE, "+upgrade", INFO, "", \
      "A major upgrade has started, and writes stop.", \
      "stopping writes to upgrade PostgreSQL") \
    X(UPGRADE_BACK, "+upgrade", INFO, "", \
      "The rollback of a major upgrade has started, and writes stop.", \
      "stopping writes to return to the data from before the upgrade") \
    X(UPGRADED, "+upgraded", INFO, "term", \
      "A major upgrade has succeeded.", \
      "the cluster continues with the new data in term {term}") \
    X(UPGRADE_FAILED, "-upgrade", INFO, "reason", \
      "A major upgrade has failed, and the cluster keeps its previous data.", \
      "the cluster continues with its previous data: {reason}") \
    X(UPGRADE_OVERTAKEN, "-upgrade", INFO, "term", \
      "A failover interrupted a major upgrade, and the cluster keeps its previous data.", \
      "the cluster continues with its previous data: another member became primary in term {term}") \
    /* Members and keys */ \
    X(MEMBER_ADDED, "+member", INFO, "member role", \
      "A member or an operator was added to the cluster.", \
      "{member} was added as {role}") \
    X(MEMBER_REVOKED, "-member", INFO, "member", \
      "The key of a member or an operator was revoked.", \
      "the key of {member} was revoked and is no longer accepted") \
    X(KEY_REPLACED, "+key", INFO, "member", \
      "A member has a new key.", \
      "{member} has a new key") \
    X(KEY_ROTATING, "+key", INFO, "member", \
      "A key rotation has started, and both keys are valid.", \
      "{member} has a new key; the previous key stays valid until every voter knows the new one") \
    X(KEY_RETIRED, "-key", INFO, "member", \
      "A key rotation has finished.", \
      "the previous key of {member} is retired and no longer accepted") \
    /* Quorum recovery */ \
    X(SUPERSEDED, "+superseded", WARNING, "reform term", \
      "A quorum recovery has replaced the voters, so this member's cluster state is obsolete.", \
      "quorum recovery {reform} has replaced the voters: the cluster state of term {term} is obsolete") \
    X(REFORMED, "+reformed", INFO, "reform voters", \
      "This member has the recovered cluster state, and votes.", \
      "quorum recovery {reform} has left the cluster with {voters} voter{voters:s}, including this member") \
    X(REFORMED_VOTE_LOST, "+reformed", INFO, "reform voters", \
      "This member has the recovered cluster state, and has lost its vote.", \
      "quorum recovery {reform} has left the cluster with {voters} voter{voters:s}; this member has no vote until \"pgmesh member vote\" restores it") \
    X(REFORMED_NO_VOTE, "+reformed", INFO, "reform voters", \
      "This member has the recovered cluster state, and has no vote.", \
      "quorum recovery {reform} has left the cluster with {voters} voter{voters:s}; this member is not a voter") \
    X(SPLIT_FOUND, "+split-found", ERROR, "primary term", \
      "The voters that a quorum recovery excluded were still running, so two primaries accepted writes.", \
      "split brain: the voters excluded by a quorum recovery kept running, with {primary} as their primary in term {term}; its diverged writes are set aside") \
    X(SPLIT_FOUND_HERE, "+split-found", ERROR, "primary term", \
      "The voters that a quorum recovery excluded were still running, and their primary was on this host.", \
      "split brain: the voters excluded by a quorum recovery kept running, with {primary} on this host as their primary in term {term}; its diverged writes are set aside")

/* X(code, sentence).  Older versions of pgmesh parse these sentences, so the journal and the field "text" keep them.
 * Never change them, and add none. */
#define EVENT_FROZEN_LIST(X) \
    X(VERDICT, "primary {primary} of term {term}: {verdict} ({reason})") \
    X(RELEASED, "{primary} gave up term {term}: {reason}") \
    X(RELEASED_PLANNED, "{primary} gave up term {term}: {reason}") \
    X(FOLLOWER, "{follower} streams from {primary} in term {term}") \
    X(GAP, "{gap_bytes} bytes of WAL of {former} were last heard of beyond where {primary} goes on ({lsn})") \
    X(OUTAGE, "{outage_ms} ms without a primary before term {term}, as {observer} saw it") \
    X(ORDER, "{operator} ({role}) orders: {order}") \
    X(PENDING, "{operator} ({role}) orders: {order}; it waits for a second person")
// clang-format on

#endif
