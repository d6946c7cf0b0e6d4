/* finding.h: everything that a server's continuous checks can find, and what each finding means for the cluster.
 *
 * The status, "pgmesh ready", the metrics and the manual are all generated from this table.  A released bit or name
 * never changes.  Version 0.2 reads only bits 0 to 31, and ignores those that it does not know.
 *
 * A finding changes only with the result of its test, so a test that is impossible changes nothing.  The exception is a
 * finding about a running PostgreSQL, which ends with that run. */
#ifndef PGMESH_POLICY_FINDING_H
#define PGMESH_POLICY_FINDING_H

#include <stdint.h>

enum finding_effect {
    FINDING_BARS = 1 << 0,          /* A standby that has it is not promoted. */
    FINDING_DEFECT = 1 << 1,        /* Among equal standbys, one without it is the better successor. */
    FINDING_UNHEALTHY = 1 << 2,     /* The cluster is not healthy while its primary has it. */
    FINDING_STOPS_WRITES = 1 << 3,  /* Likewise, and no commit succeeds either. */
    FINDING_WARNS_PRIMARY = 1 << 4, /* "status" and "ready" warn if the primary has it. */
    FINDING_WARNS_STANDBY =
        1 << 5, /* Without this, "ready" names it only on the standby that would be promoted. */
    FINDING_WARNS = FINDING_WARNS_PRIMARY | FINDING_WARNS_STANDBY,
    FINDING_CAN_WAIT = 1 << 6, /* The warning is only a note, which does not make "ready" say "degraded". */
    FINDING_ANY_ROLE = 1 << 7, /* A witness or an observer can have it too. */
    FINDING_SICK = 1 << 8,     /* The cluster is not healthy while any voter or database server has it. */
    FINDING_OF_RUN = 1 << 9,   /* It describes a running PostgreSQL, and the next one is tested anew. */
    FINDING_SICK_DISK = FINDING_SICK | FINDING_DEFECT | FINDING_WARNS | FINDING_ANY_ROLE
};

/* X(code, bit, name in JSON and metrics, effects, text, hint, meaning for the manual)
 *
 * The text is a clause that follows "db2: ".  The hint says what to do, and may be empty.  The manual shows the text if
 * the last column is empty. */
// clang-format off
#define FINDING_LIST(X) \
    X(PARAMETERS, 0, "parameters", FINDING_BARS | FINDING_OF_RUN, \
      "max_connections or a related limit is lower than the primary's", "", \
      "`max_connections` or a [related limit](../guides/configuration.md#parameters-that-need-a-restart) is lower than on the primary") \
    X(RECOVERY_TARGET, 1, "recovery_target", FINDING_BARS | FINDING_OF_RUN, "a recovery_target is set", "", "") \
    X(RESTORE_SLOW, 2, "restore_slow", FINDING_CAN_WAIT, \
      "restore_command or recovery_end_command is set, and may slow down a promotion", "", "") \
    X(REPLAY_PAUSED, 3, "replay_paused", FINDING_OF_RUN, \
      "WAL replay is paused, so a promotion must first replay the backlog", "run pg_wal_replay_resume() on it", "") \
    X(DELAYED, 4, "delayed", FINDING_BARS | FINDING_OF_RUN, "WAL is applied with a delay (recovery_min_apply_delay)", "", "") \
    X(CONFLICT, 5, "conflict", FINDING_OF_RUN, \
      "WAL replay is waiting for a query on this standby", "end the query, or lower max_standby_streaming_delay", "") \
    X(SLOW_DISK, 6, "slow_disk", FINDING_OF_RUN, "the last test write was slow to reach the disk", "", "") \
    X(CHECKSUM, 7, "checksum", FINDING_BARS | FINDING_DEFECT | FINDING_UNHEALTHY | FINDING_WARNS, \
      "PostgreSQL's data files have damaged pages", "", \
      "PostgreSQL or a scrub has found [damaged pages](../guides/maintenance.md#damaged-pages). The server is promoted only if no other can be") \
    X(NO_REWIND, 8, "no_rewind", 0, \
      "wal_log_hints and data checksums are both off, so the server cannot be rewound after a failover", "", "") \
    X(REPLAY_FAR, 9, "replay_far", FINDING_OF_RUN, "a large amount of received WAL has not been replayed yet", "", "") \
    X(DISK_FULL, 10, "disk_full", FINDING_BARS | FINDING_WARNS_PRIMARY, \
      "the WAL disk is almost full", "writes are failing, or soon will", \
      "The [disk](../runbooks/disk-full.md) that holds the WAL is almost full") \
    X(ARCHIVE_LATE, 11, "archive_late", FINDING_WARNS_PRIMARY, \
      "WAL archiving is behind", "archive_command fails or hangs", "The primary's archiving is a minute behind") \
    X(SLOTS, 12, "slots", FINDING_DEFECT, \
      "a logical replication slot would not survive a failover", "run \"pgmesh doctor\" on the primary to list the slots", \
      "A standby lacks a logical slot, or the primary has slots that a failover would lose") \
    X(COMMITS_WAIT, 13, "commits_wait", FINDING_STOPS_WRITES | FINDING_OF_RUN, \
      "commits are blocked: the streaming standbys do not acknowledge them (with remote_apply, check that the standbys are replaying WAL)", "", \
      "A commit has waited for longer than `standby_timeout`") \
    X(CONNECTIONS, 14, "connections", FINDING_WARNS_PRIMARY | FINDING_OF_RUN, \
      "almost all of max_connections is in use", "check for oversized connection pools or leaked connections", \
      "90% of the primary's connections are in use") \
    X(SLOT_WAL, 15, "slot_wal", FINDING_WARNS, "a replication slot is retaining WAL", "", \
      "A slot retains more than `max_wal_size`, because its consumer is gone or far behind") \
    X(RESTART, 16, "restart", FINDING_WARNS | FINDING_CAN_WAIT | FINDING_OF_RUN, \
      "a changed parameter requires a restart of PostgreSQL", "", "") \
    X(CONFIGURATION, 17, "configuration", FINDING_DEFECT | FINDING_WARNS, \
      "PostgreSQL would not start again with its current configuration", "", "") \
    X(ARCHIVE_FAR, 18, "archive_far", FINDING_WARNS_PRIMARY, \
      "WAL archiving is so far behind that standbys may not retain the unarchived WAL (max_slot_wal_keep_size)", \
      "losing this server would leave a gap in the archive", "") \
    X(ARCHIVE_GAP, 19, "archive_gap", FINDING_WARNS_PRIMARY, \
      "WAL is missing in the archive", "take a base backup now", "") \
    X(FORBIDDEN, 20, "forbidden", FINDING_BARS, "promote_program recently vetoed a promotion, or cannot run", "", \
      "Its `promote_program` vetoed a promotion within the last 10 s, or cannot be executed") \
    X(CERTIFICATE, 21, "certificate", FINDING_WARNS, \
      "a TLS certificate of PostgreSQL, or of its authority, has expired or expires soon", "", \
      "A TLS certificate expires within three weeks") \
    X(RELOAD, 22, "reload", FINDING_BARS | FINDING_WARNS | FINDING_OF_RUN, \
      "PostgreSQL is not applying the configuration changes that pgmesh makes", "", "") \
    X(CATALOG_LOCK, 23, "catalog_lock", FINDING_WARNS | FINDING_OF_RUN, \
      "new sessions are waiting for a lock on a system catalog", "", "") \
    X(SLOT_XMIN, 27, "slot_xmin", FINDING_WARNS_PRIMARY, \
      "the replication slot of a disconnected standby prevents VACUUM from removing dead rows (hot_standby_feedback)", \
      "start that standby, or remove it from the cluster", "") \
    X(ARCHIVE_FOREIGN, 28, "archive_foreign", FINDING_WARNS_PRIMARY, \
      "the WAL archive contains a timeline that is not in this cluster's history, and a restore would follow it", \
      "remove that timeline's files, or switch over", \
      "The archive has a [timeline that is not the cluster's](../guides/backup.md#foreign-timelines-in-the-archive)") \
    X(ARCHIVE_HISTORY, 61, "archive_history", FINDING_WARNS_PRIMARY, \
      "the WAL archive may lack a timeline history file, so a restore of an older backup could end too early", \
      "set a restore_command that reads the archive", \
      "pgmesh could not ask the archive about a [skipped timeline](../guides/backup.md#skipped-timelines)") \
    X(ARCHIVE_SETUP, 30, "archive_setup", FINDING_DEFECT | FINDING_WARNS, \
      "pgBackRest cannot archive on this server", "see \"archive_unusable\" in its log", \
      "[pgBackRest could not archive](../guides/backup.md#set-up-pgbackrest) on this server") \
    X(ROLES, 47, "roles", FINDING_WARNS, \
      "a role that a failover needs cannot log in, or its pg.pass has a password that was replaced", \
      "see \"roles_failed\" in its log", \
      "The primary could not repair a role that a failover needs, or the server's `pg.pass` is [outdated](../runbooks/stolen-key.md#postgresql-passwords)") \
    X(NO_SESSIONS, 48, "no_sessions", FINDING_DEFECT | FINDING_WARNS | FINDING_OF_RUN, \
      "the standby admits no sessions yet, so promoting it takes several seconds longer", \
      "end the primary's long transaction with many savepoints", "") \
    X(PARAMETER_REFUSED, 49, "parameter_refused", FINDING_DEFECT | FINDING_WARNS, \
      "PostgreSQL rejects a cluster-wide setting, and runs without it", "\"pgmesh show\" gives the reason", "") \
    X(COLLATION, 50, "collation", FINDING_DEFECT | FINDING_WARNS_PRIMARY, \
      "the host's collation version is not the one that a database was created with, so indexes on text may be wrong", \
      "run \"pgmesh doctor\" on its host", "") \
    X(EXTENSION, 51, "extension", FINDING_DEFECT | FINDING_WARNS, \
      "a database uses an extension that is not installed on this host", "see \"extension_missing\" in its log", "") \
    X(LOGINS_REFUSED, 55, "logins_refused", FINDING_UNHEALTHY | FINDING_DEFECT | FINDING_WARNS | FINDING_OF_RUN, \
      "PostgreSQL refuses the agent's new sessions, so its health is unknown", "see \"postgres_refuses\" in its log", "") \
    X(SUBSCRIPTION, 42, "subscription", FINDING_WARNS_PRIMARY, \
      "a subscription confirms rows to its publisher before a standby has them, so a failover can lose them for good", \
      "run ALTER SUBSCRIPTION name SET (synchronous_commit = on)", \
      "An enabled [subscription](../guides/logical-replication.md#subscribe-to-another-server) does not wait for standbys") \
    X(LOGICAL_AHEAD, 43, "logical_ahead", FINDING_WARNS_PRIMARY | FINDING_OF_RUN, \
      "logical replication does not wait for a standby, so after a failover a subscriber can miss rows without an error", \
      "use \"pgmesh durability sync\", and keep a standby running", \
      "The primary has a failover slot or a subscription, and [no synchronous standby](../guides/logical-replication.md#without-a-synchronous-standby)") \
    X(SLOT_UNPROTECTED, 44, "slot_unprotected", FINDING_WARNS_PRIMARY | FINDING_CAN_WAIT, \
      "a failover would lose a logical replication slot, and its subscriber may have rows that the next primary lacks", \
      "use PostgreSQL 17 or later, and enable failover for the slot", \
      "The primary has a logical slot that [cannot follow a failover](../guides/logical-replication.md#postgresql-15-and-16)") \
    X(CANCELS_UNCOUNTED, 45, "cancels_uncounted", FINDING_WARNS_PRIMARY | FINDING_CAN_WAIT, \
      "canceled commits cannot be counted, so a failover could not be called proven", \
      "log to a file, in English, with log_min_messages at warning or lower", "") \
    X(CANNOT_WRITE, 32, "cannot_write", FINDING_STOPS_WRITES | FINDING_WARNS_PRIMARY | FINDING_OF_RUN, \
      "PostgreSQL refuses to write", "", \
      "The primary [refuses the agent's test write](../runbooks/cannot-write.md); `write_error` has its message") \
    X(XID_AGE, 33, "xid_age", FINDING_WARNS_PRIMARY, \
      "PostgreSQL is approaching transaction ID wraparound, at which it stops accepting writes", \
      "see docs/runbooks/cannot-write.md", \
      "The oldest transaction or multixact ID is [more than 1.5 billion old](../runbooks/cannot-write.md#transaction-id-wraparound)") \
    X(PROGRAM_REPLACED, 34, "program_replaced", FINDING_DEFECT | FINDING_WARNS | FINDING_OF_RUN, \
      "PostgreSQL's programs were replaced while it was running, so a standby may be unable to reconnect", \
      "run \"pgmesh restart\"", \
      "PostgreSQL's programs were [replaced](../guides/upgrades.md#upgrade-postgresql) after it started") \
    X(RELOAD_REFUSED, 35, "reload_refused", FINDING_WARNS | FINDING_ANY_ROLE, \
      "the last reload of its configuration was refused, so the changes are not in effect", \
      "see \"reload_refused\" in its log, correct the files, and reload again", \
      "The member, which can also be a witness or an observer, refused the last reload, and keeps its previous configuration") \
    X(UNLOGGED, 36, "unlogged", 0, "it has unlogged tables, which a change of primary empties", "", \
      "The primary has [unlogged tables](../guides/maintenance.md#unlogged-tables)") \
    X(WAL_DISTRUSTED, 56, "wal_distrusted", FINDING_BARS | FINDING_WARNS, \
      "its WAL is damaged or differs from the cluster's, so it must be re-cloned", "see \"wal_distrusted\" in its log", \
      "The server's [WAL is not the cluster's](../guides/replication.md#when-a-server-has-different-wal), and it will be re-cloned") \
    X(WAL_DIVERGED, 57, "wal_diverged", FINDING_WARNS, \
      "it has WAL that the primary lacks, and does not stream", "", "") \
    X(CERTIFICATE_EXPIRED, 37, "certificate_expired", FINDING_UNHEALTHY | FINDING_DEFECT | FINDING_WARNS, \
      "a TLS certificate has expired, so new connections that verify it fail", "see \"certificate_ends\" in its log", \
      "With `pg_tls = verify-full`, a TLS certificate has [expired](../security/tls.md#renewal)") \
    X(CLONE_ABANDONED, 38, "clone_abandoned", FINDING_WARNS | FINDING_CAN_WAIT, \
      "a re-clone failed or was interrupted, so it has kept its old data", \
      "see its log, and run \"pgmesh reinit\" again while it is a standby", \
      "Its last [re-clone failed](../runbooks/troubleshooting.md#a-standby-cannot-be-cloned) or was interrupted, and it resumed with its old data") \
    X(PARAMETERS_PUT_BACK, 39, "parameters_put_back", FINDING_WARNS, \
      "PostgreSQL did not start with the current cluster-wide parameters, and was started with earlier ones", \
      "see \"postgres_ended\" in its log, and correct them", \
      "Its last start needed earlier cluster-wide parameters. Setting those again, a successful restart or a reload clears this") \
    X(READ_ONLY, 40, "read_only", FINDING_DEFECT | FINDING_WARNS_STANDBY, \
      "default_transaction_read_only is on, so it would refuse writes as the primary", \
      "see docs/runbooks/cannot-write.md", \
      "The server makes [every session read-only](../runbooks/cannot-write.md#read-only-by-default), and would do so as the primary") \
    X(OLD_DATA_KEPT, 62, "old_data_kept", FINDING_WARNS | FINDING_CAN_WAIT, \
      "its previous data directory was kept, because it may hold data that the cluster lacks", \
      "see \"old_data_kept\" in its log, and remove that directory when you no longer need it", \
      "A clone has kept the previous data directory as [`DATA.old`](files.md#next-to-the-data-directory)") \
    X(RESTORED_COPY, 60, "restored_copy", FINDING_WARNS | FINDING_CAN_WAIT, \
      "a restored copy is kept next to its data", "run \"pgmesh restore --beside --remove\" there when you are done", "") \
    X(UNTESTED, 59, "untested_postgresql", FINDING_WARNS_PRIMARY | FINDING_CAN_WAIT, \
      "its major version of PostgreSQL is newer than its pgmesh was tested with", "upgrade pgmesh", "") \
    X(UNREACHABLE, 58, "unreachable", FINDING_DEFECT | FINDING_WARNS_STANDBY, \
      "other members cannot connect to its PostgreSQL, so a switchover to it is refused", \
      "check its firewall, pg_listen and TLS certificate", \
      "The primary, or every observer, [cannot connect](../guides/maintenance.md#connection-tests) to this standby") \
    X(STATE_DISK, 52, "state_disk", FINDING_SICK_DISK, \
      "its state disk is stalled, slow, full or failing", "see \"disk_sick\" in its log", \
      "The disk of the member's state directory is [stalled, slow, full or failing](faults.md#one-sick-member)") \
    X(STATE_UNWRITABLE, 31, "state_unwritable", FINDING_ANY_ROLE, "its state disk is full or failing", "", \
      "In addition to `state_disk`: the member could not store a vote or a seal, so no failover counts on it") \
    X(DATA_DISK, 53, "data_disk", FINDING_SICK_DISK, \
      "its data disk is stalled, slow, full or failing", "see \"disk_sick\" in its log", \
      "The disk of the data directory, or of a tablespace, is stalled, slow, full or failing") \
    X(WAL_DISK, 54, "wal_disk", FINDING_SICK_DISK, \
      "its WAL disk is stalled, slow, full or failing", "see \"disk_sick\" in its log", "") \
    X(LOG_DISK, 41, "log_disk", FINDING_SICK_DISK, \
      "its log disk is stalled or slow", "see \"disk_sick\" in its log", "") \
    X(LOG_UNWRITABLE, 26, "log_unwritable", FINDING_SICK_DISK, \
      "its log disk is full or failing", "see \"disk_sick\" in its log", "") \
    X(DISK_UNTESTED, 46, "disk_untested", FINDING_SICK_DISK, \
      "one of its disks cannot be tested, so its health is unknown", "see \"disk_sick\" in its log", "") \
    X(PORT_CLOSED, 29, "port_closed", FINDING_UNHEALTHY | FINDING_WARNS_PRIMARY, \
      "other members could not open new connections to PostgreSQL's port", \
      "check its firewall, or switch over if a standby still streams", "") \
    X(NO_VIRTUAL_ADDRESS, 24, "no_virtual_address", FINDING_UNHEALTHY | FINDING_DEFECT | FINDING_WARNS, \
      "its host cannot hold the virtual address, which applications need to reach it", \
      "check virtual_address in its node.conf (\"none\" if it needs none), and that the network interface is up", \
      "The server [cannot hold the virtual address](../guides/applications.md#a-virtual-address), or has none although another has") \
    X(WITNESS_UNREACHABLE, 25, "witness_log_unreachable", FINDING_DEFECT | FINDING_WARNS_STANDBY, \
      "it cannot connect to the witness log, which it may need to take over and to commit", \
      "check the firewall for the log's port", \
      "The standby cannot connect to the [witness log](../guides/witness-wal.md)") \
    X(CERTIFICATE_REFUSED, 63, "certificate_refused", FINDING_UNHEALTHY | FINDING_DEFECT | FINDING_WARNS, \
      "the other servers would reject its new TLS certificate, which a restart of PostgreSQL would load", \
      "see \"certificate_refused\" in its log", \
      "The other servers would reject its [new certificate](../security/tls.md#renewal)") \
    /* Add new rows above this line. */

#define FINDING_BIT(code, bit, ...) PREFLIGHT_##code = 1ULL << (bit),
enum preflight { FINDING_LIST(FINDING_BIT) };

#define FINDING_IF(bit, effects, wanted)         | (uint64_t)(((effects) & (wanted)) != 0) << (bit)
#define FINDING_IF_BARS(c, bit, n, e, ...)       FINDING_IF(bit, e, FINDING_BARS)
#define FINDING_IF_DEFECT(c, bit, n, e, ...)     FINDING_IF(bit, e, FINDING_DEFECT)
#define FINDING_IF_UNHEALTHY(c, bit, n, e, ...)  FINDING_IF(bit, e, FINDING_UNHEALTHY | FINDING_STOPS_WRITES)
#define FINDING_IF_NO_WRITES(c, bit, n, e, ...)  FINDING_IF(bit, e, FINDING_STOPS_WRITES)
#define FINDING_IF_SICK(c, bit, n, e, ...)       FINDING_IF(bit, e, FINDING_SICK)
#define FINDING_IF_OF_RUN(c, bit, n, e, ...)     FINDING_IF(bit, e, FINDING_OF_RUN)
/* The findings that have each effect. */
static const uint64_t PREFLIGHT_OF_RUN = 0 FINDING_LIST(FINDING_IF_OF_RUN);
static const uint64_t PREFLIGHT_SICK = 0 FINDING_LIST(FINDING_IF_SICK);
/* The sicknesses that can keep a member from its work.  PostgreSQL runs without its log. */
static const uint64_t PREFLIGHT_HINDERS = (0 FINDING_LIST(FINDING_IF_SICK)) & ~(uint64_t)PREFLIGHT_LOG_UNWRITABLE;
static const uint64_t PREFLIGHT_BARS = 0 FINDING_LIST(FINDING_IF_BARS);
static const uint64_t PREFLIGHT_DEFECTS = 0 FINDING_LIST(FINDING_IF_DEFECT);
static const uint64_t PREFLIGHT_UNHEALTHY = 0 FINDING_LIST(FINDING_IF_UNHEALTHY);
static const uint64_t PREFLIGHT_STOPS_WRITES = 0 FINDING_LIST(FINDING_IF_NO_WRITES);
// clang-format on

/* The findings for which members of version 0.2 also refuse a promotion. */
enum {
    PREFLIGHT_BARS_RELEASED = PREFLIGHT_PARAMETERS | PREFLIGHT_RECOVERY_TARGET | PREFLIGHT_DELAYED |
                              PREFLIGHT_CHECKSUM | PREFLIGHT_DISK_FULL | PREFLIGHT_RELOAD |
                              PREFLIGHT_FORBIDDEN
};

struct finding_row {
    uint64_t bit;
    unsigned effects;
    const char *name, *text, *hint;
    const char *refusal; /* The text as a sentence about the target of a switchover. */
};
extern const struct finding_row finding_rows[]; /* The last row has no name. */

/* Returns the row of the first of these findings, or NULL. */
const struct finding_row *finding_first(uint64_t findings);
/* Returns how many of these findings make a server a worse successor. */
unsigned finding_count_defects(uint64_t findings);
/* Returns the bit of a name, or 0 if this version does not know the name. */
uint64_t finding_parse(const char *name);

#endif
