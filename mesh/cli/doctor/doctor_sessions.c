/* doctor_sessions.c: whether pgmesh's own sessions get into PostgreSQL, and what stands in their way.
 *
 * They need nothing of what a DBA may take away (docs/security/threat-model.md), but each way around costs something. */

#include "mesh/cli/doctor/doctor.h"
#include "mesh/io/system/json_fields.h"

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
