/* json_fields.h: the keys and the state words of the members' JSON replies, as names that the compiler checks.
 *
 * The writers in mesh/io/status and all readers name a key through these macros.  A misspelled key or word does not
 * compile, nor does reading a field as a type that it never has.  The list is flat, so the compiler cannot tell
 * whether a key belongs to the object that it is read from. */
#ifndef PGMESH_MESH_IO_SYSTEM_JSON_FIELDS_H
#define PGMESH_MESH_IO_SYSTEM_JSON_FIELDS_H

#include "mesh/io/system/json.h"
#include "policy/record.h"

#include <string.h>

typedef const char *field_text;
typedef long long field_number;
typedef bool field_flag;
typedef json_t *field_other; /* An object, an array, or a value that is only copied. */
typedef void *field_mixed;   /* The type depends on the object. */

/* These two structs are never instantiated; only the names and types of their members are used. */
// clang-format off
struct json_keys {
    field_text address, approved_by, area, at, built, by, certificate, certificate_before, certificate_until,
        claim, closed, cluster, cluster_id, code, collation_version, commit_library, contact, cron, data_dir,
        database, database_system_identifier, detail, dir, durability, error, every, fact, failed_wal, file,
        finished_at, follower, goal, help, here, hint, how, kept, key, kind, last_transaction, leader, level,
        listen, logs, long_transactions, lost_names, message, name, news, next_at, nonce, not_proven, number,
        observer, old_system_id, on, order, outcome, own_digest, own_hba_digest, paused_why, pg_address,
        pgmesh_version, pooler, postgres_version, primary, promotion_bar, proof, reason, region, relay,
        replay_lsn, replayed_at, restart_for, role, roster, rule, schedule, self, setting, side,
        signed_at, site, source, start_id, started_at, state, successor, switchover_to, system_id,
        system_identifier, taken, taker, target, text, tls, trouble, turn, two_persons_set, unsafe_settings,
        listed_at, newest_backup_at,
        failing, not_serving, released, withdrawn, scrub, scrubbed_at, archived_until, archive_gap_cause, warm,
        base, last_base, obstacle, idle_slot,
        upstream, valid_until, value, verdict, verdict_rule, what, who, why, write_error, wrong, xmin_slots;
    field_number age_ms, age_s, all, archive_age_s, archive_wait_s, asked_ms, at_us, attempt, backlog_bytes, bytes,
        cancelled_waits, connected, connecting, connections, connections_max, delay_ms, down_since_us,
        duration_s, epoch, exit_status, failovers, failures, failures_total, files, flush_us, free_bytes, handovers,
        from_s, gap_bytes, goal_failures, grant_left_ms, grants, guard_late_ms, heard_ms, held_commits,
        holding, judged_ms, k, kept_bytes, lag_bytes, lag_ms, lease_left_ms, lease_ms, left_s, limit, line,
        links_rebuilt, location, loop_late_us, lost_bytes, lost_commits, lost_hosts, max_loss_kb, most, n,
        freshness_unknown_ms, max_staleness_ms, keep_wal_bytes, memory_bytes, shared_bytes,
        next, now, ordered_ms, outage_ms, outage_term, own_hba_rules, own_rules, poolers, port, priority,
        promised_round, protocol, quarantine_ms, ready_again_ms, ready_ms, received, received_location,
        recoveries, refused_key, refused_rate, refused_sender, refused_size, removed, replayed_location,
        replicas_port, resets, reused, room, round, rtt_us, schema_ms, seal_wait_ms, sealed_round,
        send_failed, sent, sent_back, server_version_num, silent_ms, sql_seen_ms, stagger_ms, stalled, step_s,
        store_us, sum, sync_standbys, term, through, timeline, timeline_max, uptime_ms, used, used_bytes, size_bytes,
        blocked_ms, disk_ms, paused_ms, version, voters_agreed, votes, wait_s, waited_ms, wal_bytes, wal_term, warm_percent, wanted, xid_age;
    field_flag active, after, allow_data_loss, answering, blocked, certificate_lacks_app, commits_at_risk,
        commits_held, compacted, confirms, copy, current, direct, done, fails, fatal, final, follows,
        has_primary, healthy, heard, keeps_old_data, key_refused, key_rotating, knows_more, link, listening, logical, login,
        lsn_unknown, maintenance, near, nothing_lost_proven, observe_only, ok, overdue, overruled, own_rules_differ,
        patroni, pause, pause_enforced, paused, paused_permanently, pending, reachable, readers, ready,
        recovery, restart_pending, revoked, roster_differs, runs, runs_program, sealable, set, store_lost, streaming,
        missed, none_good, physical, scrub_overdue, allows_failover, base_is_backup, damaged, has_backup, has_virtual_address, stands_in, wal_expired,
        kept_up, was_admitted,
        backup_is_last_base, lacks_commits,
        acknowledged_kept, ailing, busy, frozen, listed, supports_parameter_list, supports_restore,
        two_persons, undecided, unset, valid, verified, vote, voter;
    field_other accepted, addresses, apart, archive, archive_command, archiver, backup, ballot, behind,
        collations, commit_library_installed, commit_sites, compaction_barred, counted, counters, course,
        databases, events, evidence, fields, following, hba, hears, history, host, hosts, invitations, joint,
        key_history, lame, last_run, last_success, left, limits, local_port, measured, members,
        members_answering, missing, names, notices, ordered_by, orders, outages, overrides, overview,
        parameters, persons, pg_hba, pg_installed, planned, postgresql, preflight, promises, record,
        refused_parameters, rejected, relays, replicas, replication_addresses, route, rules, schedules, seals,
        server, sessions, since, sites, slot, slots, steps, sync, unserved_s, unsupported, voters,
        restore_test, cause, connect_failures, version_trial, unconfirmed, votes_refused, within,
        within_reach, witness_log, spares, repository, passed_over;
    field_mixed candidate, command, from, id, lsn, member, pending_restart, postgres, settings, to, until, up,
        waiting;
};

struct json_words {
    struct { char starting, running, interrupted, failed, succeeded; } backup;
    struct { char none, connected, connecting, stalled; } contact;
    struct { char not_found, unasked, no_room; } gap;
    struct { char waiting, taken, recalled; } invitation;
    struct { char off, missing, loaded; } library;
    struct { char unavailable, idle, paused, reading; } warm;
    struct { char own, altered, primary, refused, other, away, looking, restart, unsupported, managed, unknown; } parameter;
    struct { char unwanted; } obstacle;
    struct { char waits, goes, stopped; } planned;
    struct { char none, open, held; } pooler;
    struct { char none, opening, up; } relay;
    struct { char first, change, upgrade, restore, failover, switchover, handover; } takeover;
    struct { char off, on, unused; } tls;
    struct { char switchover, restart; } work;
};
// clang-format on

/* This key, and these words of "parameter" and "takeover", cannot be spelled as identifiers. */
#define KEY_SIGNED              "signed"
#define WORD_IN_FORCE           "in force"
#define WORD_REFORMED           "re-formed"
#define WORD_RETURN             "return"

/* Each of these yields its last argument as a string literal. */
#define WORD(set, word)         _Generic(((struct json_words *)0)->set.word, default: #word)
#define KEY(key)                _Generic(((struct json_keys *)0)->key, default: #key)
#define KEY_AS(T, key)          _Generic(((struct json_keys *)0)->key, field_##T: #key, field_mixed: #key)

#define FIELD(object, key)      json_object_get(object, KEY(key))
#define FIELD_TEXT(object, key) json_text(object, KEY_AS(text, key))
#define FIELD_NUMBER(object, key, otherwise) json_number(object, KEY_AS(number, key), otherwise)
#define FIELD_FLAG(object, key)              json_flag(object, KEY_AS(flag, key))
#define FIELD_IS(object, key, word)          (strcmp(FIELD_TEXT(object, key), word) == 0)
#define FIELD_SET(object, key, value)        json_object_set_new(object, KEY(key), value)

/* MEMBER_OTHER stands for a word that only another version knows. */
enum member_state {
    MEMBER_NEVER,
    MEMBER_SILENT,
    MEMBER_LATE,
    MEMBER_UP,
    MEMBER_OUTSIDE,
    MEMBER_REVOKED,
    MEMBER_OTHER
};
static const char *const member_state_words[MEMBER_OTHER] = {"never", "silent",  "late",
                                                             "up",    "outside", "revoked"};
static const char *const durability_words[DURABILITY_STRICT + 1] = {"async", "sync", "strict"};
static const char *const rule_words[RULE_SITES + 1] = {"majority", "sites"};

#endif
