/* doctor_server.c: judges PostgreSQL's sessions, its memory, and for how long its replication slots keep WAL. */

#include <stdlib.h>
#include <string.h>

#include "mesh/cli/doctor/doctor.h"
#include "mesh/io/system/host_memory.h"
#include "mesh/io/system/json_fields.h"

/* pgmesh's sessions need nothing of what a DBA may take away (docs/security/threat-model.md), but each way around costs
 * something. */
static void check_roles(struct doctor *d, const json_t *lame)
{
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)lame, i, one) {
        const char *name = json_is_string(one) ? json_string_value(one) : "?";
        doctor_say(
            d, "sessions", FINDING_WARN,
            text("role %s cannot log in, or lacks privileges that pgmesh granted", name),
            "pgmesh repairs its roles whenever a server becomes the primary. Look for roles_failed in the "
            "primary's log.");
    }
}

void doctor_sessions(struct doctor *d, const json_t *answer)
{
    const char *pending = FIELD_TEXT(answer, pending_restart);
    if (*pending != '\0')
        doctor_say(d, "postgres", FINDING_NOTE,
                   text("PostgreSQL must be restarted to apply the new value of %s", pending),
                   "Run \"pgmesh restart --pending\", which restarts one server at a time, the primary "
                   "last.");

    const json_t *s = FIELD(answer, sessions);
    if (!json_is_object(s))
        return;
    int before = d->counts[FINDING_WARN] + d->counts[FINDING_BAD];
    long long used = FIELD_NUMBER(s, used, 0), most = FIELD_NUMBER(s, most, 0);

    check_roles(d, FIELD(s, lame));
    if (!FIELD_FLAG(s, postgres))
        doctor_say(d, "sessions", FINDING_WARN, "there is no database \"postgres\" that accepts connections",
                   "pgmesh connects to template1 instead, which makes CREATE DATABASE fail. Re-create the "
                   "database: CREATE DATABASE postgres TEMPLATE template0.");
    if (FIELD_FLAG(s, login))
        doctor_say(d, "sessions", FINDING_NOTE, "an event trigger runs at each login",
                   "Make sure that the trigger does not write data on a standby, or logins there "
                   "will fail.");
    if (most > 0 && used * 10 >= most * 9)
        doctor_say(d, "sessions", FINDING_WARN, text("%lld of %lld connections are in use", used, most),
                   "Keep the total size of all connection pools below max_connections, because they all "
                   "reconnect at once after a failover.");

    if (d->counts[FINDING_WARN] + d->counts[FINDING_BAD] == before)
        doctor_say(d, "sessions", FINDING_GOOD, "the database roles that pgmesh uses can log in", NULL);
}

/* A pod sees the memory of its node, but can be evicted for using more than it has requested. */
long long doctor_find_memory(const struct doctor *d)
{
    const char *request = getenv("PGMESH_MEMORY_REQUEST");

    if (!d->is_pod)
        return host_memory_find_bytes();
    return request != NULL ? atoll(request) : 0;
}

/* This is only a note, because the value may be intended, and a warning would change the exit code. */
void doctor_check_buffers(struct doctor *d, const json_t *answer)
{
    const long long initdb_bytes = 128LL << 20, large_bytes = 4LL << 30;
    long long memory = FIELD_NUMBER(answer, memory_bytes, 0);
    long long shared = FIELD_NUMBER(answer, shared_bytes, 0);

    if (d->is_pod && memory > 0 && shared > memory / 2)
        doctor_say(
            d, "postgres", FINDING_NOTE,
            text("shared_buffers is %s, and this pod requests only %s of memory", text_bytes(shared),
                 text_bytes(memory)),
            "Raise the Helm value database.resources.requests.memory to about four times shared_buffers.");
    if (shared != initdb_bytes || memory < large_bytes)
        return;

    doctor_say(
        d, "postgres", FINDING_NOTE,
        text("shared_buffers has its default of 128 MB, and this %s %s of memory",
             d->is_pod ? "pod requests" : "host has", text_bytes(memory)),
        text("A dedicated server usually gets a quarter of its memory. If all database servers are this "
             "large, run \"pgmesh set shared_buffers=%lldGB\", and then \"pgmesh restart --pending\".",
             (memory / 4 + (1LL << 29)) >> 30));
}

/* The keys are PostgreSQL's parameters, and not fields of the status. */
static const char *read_setting(const json_t *settings, const char *name)
{
    return json_text(settings, name);
}

/* Returns how often a quiet primary completes a segment for the archive, or 0 if it does not. */
static long long find_switch_ms(const struct doctor *d, const json_t *settings)
{
    long long within_ms = d->config.archive_within_ms;
    long long timeout_ms = atoll(read_setting(settings, "archive_timeout")) * 1000;

    if (strcmp(read_setting(settings, "archive_mode"), "off") == 0)
        return 0;
    return within_ms == 0 || (timeout_ms != 0 && timeout_ms < within_ms) ? timeout_ms : within_ms;
}

void doctor_check_slot_time(struct doctor *d, const json_t *answer)
{
    const json_t *settings = FIELD(answer, settings);
    long long limit_bytes = atoll(read_setting(settings, "max_slot_wal_keep_size")) * 1024 * 1024;
    long long segment_bytes = atoll(read_setting(settings, "wal_segment_size"));
    long long switch_ms = find_switch_ms(d, settings);

    if (limit_bytes <= 0 || segment_bytes <= 0 || switch_ms == 0)
        return;

    bool restores = *read_setting(settings, "restore_command") != '\0';
    doctor_say(
        d, "postgres", FINDING_NOTE,
        text("a replication slot of %s lasts %s at most, if a commit completes a segment of %s every %s",
             text_bytes(limit_bytes), text_duration(limit_bytes / segment_bytes * switch_ms),
             text_bytes(segment_bytes), text_duration(switch_ms)),
        restores
            ? "A standby that is away for longer returns through the archive. For the reader of any other "
              "slot, raise max_slot_wal_keep_size."
            : "A standby that is away for longer is re-cloned. Set restore_command, so that it returns "
              "through the archive, or raise max_slot_wal_keep_size.");
}
