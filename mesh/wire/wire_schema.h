/* wire_schema.h: the shape of everything that travels or is signed, told once.
 *
 * Each list names a struct's fields in the order in which they stand on the wire.  wire_write.c, wire_read.c and
 * wire_statement.c expand the same lists into writers, readers and the bytes under a signature; what one of them knows,
 * the others know.  On the wire a struct is a msgpack array of exactly its fields: no maps, no names, no defaults.
 * Private to these three files.
 *
 *   NUM(field)                    an unsigned integer, no wider than the field
 *   ENUM(field, first, last)
 *   FLAG(field)
 *   BYTES(field)                  exactly as many bytes as the array has
 *   TEXT(field)                   UTF-8 without control characters, shorter than the array (wire_text.h)
 *   BLOB(field, n)                up to HOSTS_TEXT_MAX bytes in the memory of somebody else
 *   PART(schema, field)           another struct
 *   PAIR(schema, field)           both elements of an array of two
 *   LIST(schema, field, n)        the first `n` elements of an array
 *   NUMS(field, n)                the same, of unsigned integers
 *   SERVERS(field, n)             the same, of a record's databases, followed by the witness that a sync set lists.  Older
 *                                 programs, including application hosts, refuse a set with a member that is not in this list
 *   MAYBE(schema, field, has)     a struct, or nil where `has` is false
 *   LATER(field)                  a number at the end that a writer of an older version leaves out: 0 then
 *   WORDS(field)                  the same for a text: "" then
 *   ROWS(schema, field)           the same for a part that is a list: an empty one then
 *   NEST(schema, FIELDS)          the same for an array with more fields of the same struct
 *   LOW(field)                    the lower half of a 64-bit number that has 32 bits in older versions
 *   HIGH(field)                   its upper half, sent like LATER
 *   ABSENT(field)                 does not travel
 *   REST()                        whatever a newer version has appended is skipped: one-line values, no deeper than REST_DEPTH
 *   SOME(field)                   at the end of a list: a number, or nothing at all where it is 0, so that a value without it
 *                                 is what it was before there was such a field
 *   TAIL(schema, field, has)      the same for a struct: nothing at all where `has` is false.  A list has one of each at most
 *
 * There is one encoding for each value: integers, lengths and counts take their shortest form.  Hashes and the
 * comparison of bytes rest on it.  A field is never removed or moved within a frame version.  LATER, WORDS, ROWS and REST stand in nothing
 * that is signed by itself, hashed or stored: heartbeats, and the messages between hosts and relays, may say more, or less, than
 * their reader knows. */
#ifndef PGMESH_MESH_WIRE_WIRE_SCHEMA_H
#define PGMESH_MESH_WIRE_WIRE_SCHEMA_H

#include "mesh/wire/wire_hosts.h"

// clang-format off

#define BALLOT(X) \
    X(NUM, round) X(NUM, nonce) X(NUM, member)

/* ---- the record ---------------------------------------------------------------------------------------------- */

#define SYNC_MEMBER(X) \
    X(NUM, id) X(NUM, dir)
#define SYNC_SET(X) \
    X(NUM, k) X(LIST, sync_member, m, n)
#define VOTER(X) \
    X(NUM, id) X(TEXT, site) X(BYTES, key) X(NUM, epoch)
#define VOTERS(X) \
    X(ENUM, rule, RULE_MAJORITY, RULE_SITES) X(LIST, voter, v, n)
#define HISTORY_ROW(X) \
    X(NUM, timeline) X(NUM, switch_lsn) X(NUM, term)
#define WORK(X) \
    X(ENUM, kind, WORK_SWITCHOVER, WORK_RESTART_PENDING) X(ENUM, state, WORK_WAITS, WORK_STOPPED) X(NUM, id) X(NUM, by) \
    X(NUM, at) X(NUM, target) X(NUM, turn) X(NUMS, left, n_left) X(TEXT, why)
#define CARE(X) \
    X(NUMS, resting, n_resting) X(MAYBE, work, work, planned)
#define RECORD(X) \
    X(BYTES, nonce) X(NUM, version) X(NUM, term) X(NUM, primary) X(NUM, primary_dir) X(NUM, timeline) \
    X(ENUM, durability, DURABILITY_ASYNC, DURABILITY_STRICT) \
    X(FLAG, joint) X(PAIR, sync_set, sync) X(PART, voters, voters) \
    X(SERVERS, databases, n_databases) X(NUM, lease_ms_max) X(FLAG, paused) X(TEXT, paused_why) \
    X(NUM, switchover_from) X(NUM, switchover_to) X(NUM, switchover_deadline_ms) X(NUM, system_id) \
    X(LIST, history_row, history, n_history) X(SOME, commit_sites) X(TAIL, care, care, has_care)

/* ---- statements: what is signed, then the signature ------------------------------------------------------------ */

#define SEALED_WAL(X) \
    X(NUM, id) X(NUM, dir) X(NUM, wal_term) X(NUM, timeline) X(NUM, lsn)

#define PROMISE_SIGNED(X) \
    X(NUM, who) X(PART, ballot, ballot) X(FLAG, takeover) X(PART, ballot, accepted) X(NUM, term) \
    X(ENUM, verdict, VERDICT_UNKNOWN, VERDICT_GONE) X(NUM, silent_ms)
#define ACCEPTED_SIGNED(X) \
    X(NUM, who) X(PART, ballot, ballot) X(BYTES, record_hash)
#define SEALED_SIGNED(X) \
    X(PART, ballot, ballot) X(PART, sealed_wal, sealed) X(NUM, backlog_bytes) X(NUM, timeline_max)
#define RELEASE_SIGNED(X) \
    X(NUM, who) X(PART, ballot, ballot) X(NUM, term) X(NUM, lsn) X(NUM, successor) X(TEXT, reason)
#define COMMAND_SIGNED(X) \
    X(NUM, who) X(NUM, id) X(PART, ballot, base) X(NUM, term) X(ENUM, kind, COMMAND_SWITCHOVER, COMMAND_LAST) \
    X(NUM, target) X(FLAG, allow_data_loss) X(TEXT, why)

/* Under the signature the time of an order comes last, and only where it has one. */
#define COMMAND_LAID(X) COMMAND_SIGNED(X) X(SOME, when)

#define PROMISE(X)  PROMISE_SIGNED(X) X(BYTES, signature)
#define ACCEPTED(X) ACCEPTED_SIGNED(X) X(BYTES, signature)
#define SEALED(X)   SEALED_SIGNED(X) X(BYTES, signature)
#define RELEASE(X)  RELEASE_SIGNED(X) X(BYTES, signature)
#define APPROVAL(X) X(NUM, who) X(BYTES, signature)
#define COMMAND(X)  COMMAND_SIGNED(X) X(BYTES, signature) X(TAIL, approval, approval, approved) X(SOME, when)

/* ---- proposals and certificates -------------------------------------------------------------------------------- */

#define JUSTIFICATION(X) \
    X(FLAG, takeover) X(PART, ballot, built) X(NUM, former) X(NUM, former_dir) \
    X(LIST, promise, promises, n_promises) X(LIST, sealed, seals, n_seals) X(MAYBE, command, command, has_command)
#define PROPOSAL(X) \
    X(PART, ballot, ballot) X(PART, record, record) X(PART, justification, why)
#define DECIDED(X) \
    X(PART, proposal, proposal) X(LIST, accepted, accepted, n_accepted)

/* ---- bodies ---------------------------------------------------------------------------------------------------- */

#define PG_REPORT(X) \
    X(ENUM, phase, PG_NONE, PG_BROKEN) X(FLAG, ready) X(FLAG, streaming) X(NUM, upstream) X(NUM, timeline) \
    X(NUM, timeline_max) X(NUM, wal_term) X(NUM, lsn) X(NUM, replay_lsn) X(NUM, system_id) X(NUM, dir) \
    X(LOW, preflight) X(NUM, lag_ms) X(NUM, priority)
#define HEARD(X) \
    X(NUM, who) X(NUM, counter) X(NUM, nonce) X(NUM, seq) X(NUM, dwell_us) X(NUM, rtt_us)
#define HOST_SITE(X) \
    X(TEXT, site) X(NUM, up) X(NUM, connected) X(NUM, stalled) X(NUM, connecting) X(NUM, poolers) X(NUM, holding)
#define RELAY_REPORT(X) \
    X(FLAG, silent) X(NUM, lost) X(TEXT, lost_names) X(TEXT, open_names) X(REST, )
#define CAVEAT(X) \
    X(NUM, term) X(NUM, drift) X(NUM, cancelled) X(FLAG, measured) X(NUM, lost_bytes) X(NUM, lost_commits) X(REST, )
#define PARAMETER_GROUP(X) \
    X(NUM, states)
#define REPLAYED(X) \
    X(NUM, dir) X(NUM, lsn)
#define CONNECT_FAILURE(X) \
    X(NUM, to) X(NUM, result) X(ABSENT, began_ns) X(REST, )
#define BACKUP_SUCCESS(X) \
    X(NUM, serial) X(NUM, finished_at) X(NUM, duration_s) X(NUM, member)
#define BACKUP_RUN(X) \
    X(NUM, schedule) X(NUM, term) X(NUM, serial) X(NUM, assigned_at) X(NUM, member) X(FLAG, on_primary) X(NUM, state) \
    X(NUM, attempt) X(NUM, exit_status) X(PART, backup_success, success) \
    X(LATER, success_timeline) X(LATER, success_lsn) X(LATER, success_term) X(LATER, success_system_id) \
    X(LATER, verdict) X(LATER, tested) X(LATER, nature) X(LATER, is_repeat) X(LATER, substitute_at) \
    X(LATER, listed.term) X(LATER, listed.serial) X(LATER, listed.at) X(LATER, listed.success) X(LATER, listed.standing) \
    X(LATER, listed.backup_at) X(LATER, listed.timeline) X(LATER, listed.lsn) X(LATER, listed.newest_at) \
    X(LATER, listed.is_missing) X(LATER, listed.never_good) X(LATER, listed.has_failed) \
    X(LATER, listed.distrusted_until) X(LATER, listed.lost_end) X(LATER, listed.command) X(REST, )
/* This list is flat, because older versions skip values only down to REST_DEPTH. */
#define LOG_NEWS(X) \
    X(NUM, witness) X(NUM, dir) X(NUM, report.state.id) \
    X(NUM, report.state.begin.term) X(NUM, report.state.begin.timeline) X(NUM, report.state.begin.lsn) \
    X(NUM, report.state.end.term) X(NUM, report.state.end.timeline) X(NUM, report.state.end.lsn) \
    X(NUM, report.state.complete.term) X(NUM, report.state.complete.timeline) X(NUM, report.state.complete.lsn) \
    X(NUM, report.state.used_bytes) X(NUM, report.state.size_bytes) X(FLAG, report.state.is_damaged) \
    X(NUM, report.base.term) X(NUM, report.base.member) X(NUM, report.base.dir) \
    X(NUM, report.base.at.term) X(NUM, report.base.at.timeline) X(NUM, report.base.at.lsn) \
    X(FLAG, report.is_full) X(NUM, report.disk_ms) X(NUM, report.bytes_per_s) X(TEXT, report.error) \
    X(FLAG, sends) X(FLAG, stands_in) X(NUM, obstacle) X(LATER, is_leaving) \
    X(LATER, backup_reach.term) X(LATER, backup_reach.timeline) X(LATER, backup_reach.lsn) \
    X(LATER, archive_reader) X(LATER, base_end) X(LATER, has_expired) X(REST, )
#define HEARTBEAT(X) \
    X(PART, ballot, decided) X(PART, ballot, accepted) X(PART, ballot, promised) X(PART, ballot, sealed_for) \
    X(NUM, decided_term) X(NUM, accepted_term) X(FLAG, votes) X(FLAG, lost) X(NUM, request_term) X(NUM, request_ms) \
    X(NUM, grant_term) X(NUM, grant_holder) X(NUM, grant_nonce) X(NUM, grant_seq) X(NUM, grant_ms) \
    X(ENUM, verdict, VERDICT_UNKNOWN, VERDICT_GONE) X(NUM, silent_ms) X(NUM, sql_seen_ms) X(NUM, outage_ms) \
    X(ENUM, pooler, POOLER_NONE, POOLER_HELD) \
    X(PART, pg_report, pg) X(NUM, quarantine_ms) X(NUM, flush_us) X(NUM, roster) X(NUM, reads) \
    X(LIST, heard, heard, n_heard) X(WORDS, trouble) X(LATER, pg_version) \
    X(WORDS, collation) X(LATER, confirms_off) X(LATER, readers_off) X(LATER, delay_ms) \
    X(LATER, copy_ms) X(LATER, roster_reads) X(WORDS, restart_for) \
    X(LATER, connections) X(LATER, connections_max) X(LATER, archive_late) \
    X(LATER, parameters) X(WORDS, parameters_apart) X(LATER, pg_installed) X(LATER, restarted) \
    X(ROWS, host_site, hosts) \
    X(LATER, seal_replay) X(LATER, rewinding) \
    X(LATER, drift) X(LATER, cancelled) X(ROWS, caveat, caveats) \
    X(WORDS, long_transactions) \
    X(ROWS, replayed, behind) \
    X(WORDS, addresses) \
    X(LATER, hba_own) X(LATER, hba_own_count) X(LATER, pg_ssl) \
    X(LATER, runs_backups) X(ROWS, backup_run, backups) \
    X(WORDS, program_version) \
    X(LATER, old_relay) X(WORDS, old_host) \
    X(LATER, follow_state) X(LATER, follow_flags) X(LATER, follow_lag) X(WORDS, follow_source) \
    X(HIGH, pg.preflight) \
    X(LATER, observe_only) X(LATER, max_loss) \
    X(ROWS, relay_report, relay) \
    X(LATER, library_state) X(LATER, library_installed) X(LATER, held_commits) X(LATER, unheld_term) \
    X(WORDS, write_error) X(LATER, xid_age) X(LATER, sealed_digest) \
    X(LATER, disk_ms) X(LATER, ailing) X(WORDS, failing) X(LATER, paused_term) X(LATER, paused_ms) X(LATER, farewell) \
    X(LATER, forcing) \
    X(LATER, blocked_ms) X(LATER, restored) \
    X(ROWS, backup_run, restore_tests) \
    X(LATER, wal_end) X(LATER, wal_end_timeline) X(LATER, scrub) \
    X(NEST, heartbeat_6, HEARTBEAT_6) \
    HEARTBEAT_NEXT(X) X(REST, )
/* The first release skips only REST_MAX values after `heard`, so those of format 6 and later travel as one. */
#define HEARTBEAT_6(X) \
    X(LATER, states_digest) X(ROWS, parameter_group, parameter_states) \
    X(ROWS, connect_failure, connect_failures) \
    X(LATER, trial_asked) X(LATER, trial_answered) X(WORDS, trial_error) \
    X(LATER, archived_s) X(LATER, archive_age_s) X(LATER, gap_cause) X(LATER, warm) \
    X(ROWS, log_news, log) \
    X(LATER, has_virtual_address) X(LATER, allows_log) \
    X(WORDS, idle_slot) X(LATER, trial_cannot_keep) \
    X(LATER, replica_lag_kb) X(LATER, passwords_digest) \
    X(REST, )
/* What the neighbouring version to come adds: in the test build alone (docs/internals/testing.md, "Two versions"). */
#ifdef PGMESH_PROTOCOL_NEXT
#define HEARTBEAT_NEXT(X) X(LATER, next)
#elif defined PGMESH_MUTANTS
#define HEARTBEAT_NEXT(X) X(ABSENT, next)
#else
#define HEARTBEAT_NEXT(X)
#endif
#define PREPARE(X) \
    X(PART, ballot, ballot) X(FLAG, takeover) X(NUM, known_counter) X(MAYBE, command, command, has_command)
#define PROMISED(X) \
    X(PART, promise, promise) X(PART, proposal, accepted)
#define NACK(X) \
    X(PART, ballot, ballot) X(PART, ballot, promised) X(ENUM, reason, NACK_BALLOT, NACK_NO_RECORD) \
    X(ENUM, verdict, VERDICT_UNKNOWN, VERDICT_GONE)
#define SEAL(X) \
    X(PART, ballot, ballot) X(NUM, term)
#define ACCEPT(X) \
    X(PART, proposal, proposal) X(NUM, known_counter)
#define ANSWER(X) \
    X(NUM, id) X(FLAG, done) X(FLAG, final) X(TEXT, text) X(TEXT, detail) X(TEXT, hint)

/* ---- the store ------------------------------------------------------------------------------------------------- */

#define GENERATION(X) \
    X(NUM, who) X(NUM, counter) X(NUM, nonce)
#define STEP(X) \
    X(PART, ballot, ballot) X(PART, record, record) X(LIST, accepted, accepted, n_accepted)
#define DURABLE(X) \
    X(NUM, counter) X(NUM, round) X(NUM, epoch) X(FLAG, lost) X(PART, ballot, promised) X(PART, ballot, promised_takeover) \
    X(PART, ballot, sealed_for) X(NUM, lease_ms_max) X(NUM, released_term) X(MAYBE, release, release, has_release) \
    X(MAYBE, proposal, accepted, has_accepted) X(MAYBE, proposal, own, has_own) X(PART, decided, decided) \
    X(NUM, dir) X(NUM, dir_next) X(NUM, served_term) X(LIST, generation, known, n_known) X(LIST, step, chain, n_chain)

/* ---- hosts and relays ------------------------------------------------------------------------------------------ */

#define HOSTS_KNOWN(X) \
    X(BYTES, cluster.b) X(PART, ballot, ballot) X(NUM, roster) X(NUM, counter) X(FLAG, first) X(BYTES, proof) X(REST, )
#define HOSTS_HELLO_FIELDS(X) \
    X(NUM, reads) X(TEXT, name) X(TEXT, site) X(LIST, hosts_known, known, n) X(REST, )
#define HOSTS_SERVICE(X) \
    X(NUM, counter) X(NUM, term) X(FLAG, ready) X(NUMS, replicas, n_replicas) X(LATER, stale) X(LATER, upgrading) X(REST, )
#define HOSTS_NEWS_FIELDS(X) \
    X(BYTES, cluster.b) X(FLAG, more) X(PART, hosts_service, service) X(LIST, step, steps, n_steps) \
    X(WORDS, addresses) X(REST, )
#define HOSTS_PING_FIELDS(X) \
    X(NUMS, evidence, n) X(LATER, outage_cluster) X(LATER, outage_term) X(LATER, outage_ms) X(LATER, leaving) \
    X(REST, )
#define HOSTS_PONG_FIELDS(X) \
    X(NUM, digest) X(REST, )
#define HOSTS_MEMBERS_FIELDS(X) \
    X(BYTES, cluster.b) X(NUM, roster) X(BLOB, cluster_file, cluster_file_len) X(BLOB, roster_text, roster_text_len) X(REST, )
#define HOSTS_REFUSED_FIELDS(X) \
    X(NUM, why) X(REST, )

/* All of them, what is used before what uses it. */
#define SCHEMA_LIST(X) SCHEMAS(X, X)
#define SCHEMAS(X, NESTED) \
    X(ballot, struct ballot, BALLOT) \
    X(sync_member, struct sync_member, SYNC_MEMBER) \
    X(sync_set, struct sync_set, SYNC_SET) \
    X(voter, struct voter, VOTER) \
    X(voters, struct voters, VOTERS) \
    X(history_row, struct history_row, HISTORY_ROW) \
    X(work, struct work, WORK) \
    X(care, struct care, CARE) \
    X(record, struct record, RECORD) \
    X(sealed_wal, struct sealed, SEALED_WAL) \
    X(promise, struct promise, PROMISE) \
    X(accepted, struct accepted, ACCEPTED) \
    X(sealed, struct sealed_statement, SEALED) \
    X(release, struct release, RELEASE) \
    X(approval, struct approval, APPROVAL) \
    X(command, struct command, COMMAND) \
    X(justification, struct justification, JUSTIFICATION) \
    X(proposal, struct proposal, PROPOSAL) \
    X(decided, struct certificate, DECIDED) \
    X(pg_report, struct pg_report, PG_REPORT) \
    X(heard, struct heard, HEARD) \
    X(host_site, struct host_site, HOST_SITE) \
    X(relay_report, struct relay_report, RELAY_REPORT) \
    X(caveat, struct caveat, CAVEAT) \
    X(parameter_group, struct parameter_group, PARAMETER_GROUP) \
    X(replayed, struct replayed, REPLAYED) \
    X(connect_failure, struct connect_failure, CONNECT_FAILURE) \
    X(backup_success, struct backup_success, BACKUP_SUCCESS) \
    NESTED(backup_run, struct backup_run, BACKUP_RUN) \
    NESTED(log_news, struct log_news, LOG_NEWS) \
    NESTED(heartbeat_6, struct heartbeat, HEARTBEAT_6) \
    X(heartbeat, struct heartbeat, HEARTBEAT) \
    X(prepare, struct prepare, PREPARE) \
    X(promised, struct promised, PROMISED) \
    X(nack, struct nack, NACK) \
    X(seal, struct seal, SEAL) \
    X(accept, struct accept, ACCEPT) \
    X(answer, struct answer, ANSWER) \
    X(generation, struct generation, GENERATION) \
    X(step, struct step, STEP) \
    X(durable, struct durable, DURABLE) \
    X(hosts_known, struct hosts_known, HOSTS_KNOWN) \
    X(hosts_hello, struct hosts_hello, HOSTS_HELLO_FIELDS) \
    X(hosts_service, struct hosts_service, HOSTS_SERVICE) \
    X(hosts_news, struct hosts_news, HOSTS_NEWS_FIELDS) \
    X(hosts_ping, struct hosts_ping, HOSTS_PING_FIELDS) \
    X(hosts_pong, struct hosts_pong, HOSTS_PONG_FIELDS) \
    X(hosts_members, struct hosts_members, HOSTS_MEMBERS_FIELDS) \
    X(hosts_refused, struct hosts_refused, HOSTS_REFUSED_FIELDS)

// clang-format on

/* A sum over a list counts three things, each in digits of its own: the values that every writer sends, those that an
 * older one leaves out, and those that may follow. */
enum { ALWAYS = 1, MAY_LACK = 1000, MAY_FOLLOW = 1000 * MAY_LACK };
enum { REST_MAX = 64, REST_DEPTH = 3 };
#define VALUES_NUM          ALWAYS
#define VALUES_ENUM         ALWAYS
#define VALUES_FLAG         ALWAYS
#define VALUES_BYTES        ALWAYS
#define VALUES_TEXT         ALWAYS
#define VALUES_BLOB         ALWAYS
#define VALUES_PART         ALWAYS
#define VALUES_PAIR         (2 * ALWAYS)
#define VALUES_LIST         ALWAYS
#define VALUES_NUMS         ALWAYS
#define VALUES_SERVERS      ALWAYS
#define VALUES_MAYBE        ALWAYS
#define VALUES_LATER        MAY_LACK
#define VALUES_WORDS        MAY_LACK
#define VALUES_ROWS         MAY_LACK
#define VALUES_NEST         MAY_LACK
#define VALUES_LOW          ALWAYS
#define VALUES_HIGH         MAY_LACK
#define VALUES_ABSENT       0
#define VALUES_REST         (REST_MAX * MAY_FOLLOW)
#define VALUES_SOME         MAY_FOLLOW
#define VALUES_TAIL         MAY_FOLLOW
#define FIELD_ONE(op, ...)  +VALUES_##op
#define LATER_COUNT(FIELDS) ((0 FIELDS(FIELD_ONE)) % MAY_FOLLOW / MAY_LACK)
#define FIELD_COUNT(FIELDS) ((0 FIELDS(FIELD_ONE)) % MAY_LACK + LATER_COUNT(FIELDS))
#define MORE_COUNT(FIELDS)  ((0 FIELDS(FIELD_ONE)) / MAY_FOLLOW)
_Static_assert(LATER_COUNT(HEARTBEAT) <= REST_MAX, "the first release could not read this heartbeat");
#define ROOM(array) (sizeof(array) / sizeof(array)[0])

#endif
