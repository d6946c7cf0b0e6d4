#include "mesh/io/client/status_warnings.h"

#include <string.h>

#include "mesh/io/client/archive_summary.h"
#include "mesh/io/client/fault_tolerance.h"
#include "mesh/io/client/pod_advice.h"
#include "mesh/io/client/witness_log_summary.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/format.h"
#include "policy/give_up.h"

/* PostgreSQL starts a WAL receiver only when replay has run out of WAL, which never happens during a pause. */
static bool keeps_from_streaming(const struct view_member *m, const struct finding_row *f)
{
    return f->bit == PREFLIGHT_REPLAY_PAUSED && !m->is_primary && !view_follows(m);
}

/* A clone of a damaged primary fails, so an undamaged standby must take over first. */
static const char *advise_clone(const struct view *v, const struct view_member *m)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (primary == NULL || !(primary->findings & PREFLIGHT_CHECKSUM))
        return text("run \"pgmesh reinit %s\"", m->name);
    for (const struct view_member *to = v->members; to < v->members + v->n; to++)
        if (to->heard && to->streaming && to->bar == BAR_NONE && !(to->findings & PREFLIGHT_CHECKSUM))
            return text("switch over to %s, and then run \"pgmesh reinit %s\"", to->name,
                        to == m ? v->primary : m->name);
    return text("%s cannot be cloned until it is repaired (docs/guides/maintenance.md#damaged-pages)",
                v->primary);
}

/* The member that was asked knows more of its own server. */
const char *status_warnings_describe(const struct view *v, const struct view_member *m,
                                     const struct finding_row *f)
{
    const json_t *server = m->is_self ? FIELD(v->json, server) : NULL;
    const json_t *slot = FIELD(server, slot);

    if (f->bit == PREFLIGHT_ARCHIVE_GAP)
        return archive_summary_describe_gap(v, m);
    if (f->bit == PREFLIGHT_ARCHIVE_LATE && *FIELD_TEXT(m->json, idle_slot) != '\0')
        return text("%s: nothing reads replication slot \"%s\" (docs/guides/backup.md#barman)", f->text,
                    FIELD_TEXT(m->json, idle_slot));
    if (f->bit == PREFLIGHT_SLOT_WAL && json_is_object(slot))
        return text("replication slot \"%s\" is retaining %s of WAL", FIELD_TEXT(slot, name),
                    text_bytes(FIELD_NUMBER(slot, wal_bytes, 0)));

    const char *refused = json_string_value(json_array_get(FIELD(m->json, refused_parameters), 0));
    if (f->bit == PREFLIGHT_PARAMETER_REFUSED && refused != NULL)
        return text("PostgreSQL rejects the cluster-wide value of %s, or its removal: %s", refused, f->hint);

    const struct view_member *primary = view_find(v, v->primary);
    if (f->bit == PREFLIGHT_CHECKSUM ||
        (f->bit == PREFLIGHT_CLONE_ABANDONED && primary != NULL && (primary->findings & PREFLIGHT_CHECKSUM)))
        return text("%s: %s", f->text, advise_clone(v, m));

    if (f->bit == PREFLIGHT_CANNOT_WRITE && *FIELD_TEXT(m->json, write_error) != '\0')
        return text("%s: %s", f->text, FIELD_TEXT(m->json, write_error));
    if (keeps_from_streaming(m, f))
        return text("WAL replay is paused, so the standby does not reconnect to the primary: %s", f->hint);
    if (f->bit == PREFLIGHT_RESTART && *m->restart_for != '\0')
        return text("PostgreSQL must be restarted to apply the new value of %s", m->restart_for);
    if (f->bit == PREFLIGHT_CERTIFICATE && *FIELD_TEXT(server, certificate_until) != '\0')
        return text("a PostgreSQL TLS certificate expires on %.10s: renew it (the new certificate is "
                    "loaded automatically)",
                    FIELD_TEXT(server, certificate_until));

    /* Any other finding has only the text of its row. */
    const char *pod_hint = pod_advice_find_hint(v, m, f);
    if (pod_hint != NULL || *f->hint != '\0')
        return text("%s: %s", f->text, pod_hint != NULL ? pod_hint : f->hint);
    bool doctor_knows_more = !m->is_self && (f->effects & FINDING_WARNS);
    return doctor_knows_more ? text("%s (run \"pgmesh doctor\" on its host for details)", f->text) : f->text;
}

bool status_warnings_tells(const struct view_member *m, const struct finding_row *f)
{
    return keeps_from_streaming(m, f) ||
           f->effects & (m->is_primary ? FINDING_WARNS_PRIMARY : FINDING_WARNS_STANDBY);
}

const char *status_warnings_find_cause(const struct view_member *m)
{
    const char *cause = FIELD_TEXT(m->json, not_serving);

    /* A finding that is the cause has its own warning, with a hint. */
    for (const struct finding_row *f = finding_rows; f->name != NULL; f++)
        if (m->postgres == PG_RECOVERY && strcmp(cause, f->text) == 0 && status_warnings_tells(m, f))
            return "";

    return *cause != '\0' && !m->maintenance ? cause : m->trouble;
}

/* A member falls silent when it cannot store a vote in an election, which may be before a test calls its disk sick. */
static void add_last_disk_report(json_t *list, const struct view_member *m)
{
    enum { SLOW_MS = 1000 };
    const struct finding_row *sickness = finding_first(m->findings & PREFLIGHT_SICK);
    if (sickness == NULL && FIELD_NUMBER(m->json, disk_ms, 0) <= SLOW_MS)
        return;

    const char *report = sickness != NULL ? sickness->text : "one of its disks is slow or stalled";
    view_add_sentence(list, "%s: it last reported that %s", m->name, report);
}

static void add_membership(json_t *list, const struct view *v, bool notes)
{
    const char *tolerance = notes ? fault_tolerance_note(v) : fault_tolerance_warning(v);
    if (tolerance != NULL)
        view_add_sentence(list, "%s", tolerance);
    for (int i = 0; i < v->n_all && !notes; i++) {
        const char *name = v->members[i].name;
        int length = (int)strcspn(name, "~");
        if (name[length] != '\0')
            view_add_sentence(list,
                              "a member replacement is not finished: unless it is "
                              "still running, finish it by repeating \"pgmesh "
                              "member replace %.*s\"",
                              length, name);
    }
}

const char *status_warnings_advise_loss(const struct view_member *m)
{
    return pod_advice_applies(m)
               ? text("If the volume of %s is lost, delete its PersistentVolumeClaim and pod.", m->name)
               : text("If the host of %s is lost, run \"pgmesh member replace %s\".", m->name, m->name);
}

/* A silent relay can wait while another one runs. */
void status_relays_warn(json_t *list, const struct view *v, bool notes)
{
    json_t *relays = FIELD(v->json, relays), *relay;
    size_t i;
    bool any_up = false;
    json_array_foreach(relays, i, relay)
        any_up = any_up || FIELD_FLAG(relay, up);

    json_array_foreach(relays, i, relay) {
        const char *member = FIELD_TEXT(relay, member);
        const char *consequence = any_up ? "" : ", so application hosts must ask the members for the primary";
        const char *advice =
            pod_advice_applies(view_find(v, member))
                ? "check that its pod is running, and see \"kubectl logs\""
                : text("start pgmesh-relay@%s, or run \"pgmesh hosts relay off\" on its host", member);

        if (!FIELD_FLAG(relay, up) && notes == any_up)
            view_add_sentence(list, "the relay on %s is silent%s: %s", member, consequence, advice);

        long long lost = FIELD_NUMBER(relay, lost_hosts, 0);
        if (lost > 0 && notes)
            view_add_sentence(list, "%lld application host%s vanished from the relay on %s: %s", lost,
                              lost == 1 ? " has" : "s have", member, FIELD_TEXT(relay, lost_names));
    }
}

/* Most checks need a running server, so the findings of a stopped one may be out of date. */
static bool is_current(const struct view_member *m, const struct finding_row *f)
{
    bool runs = m->ready || m->postgres == PG_RECOVERY || view_may_stream(m);
    return m->heard && (m->findings & f->bit) && (runs || (f->effects & FINDING_ANY_ROLE));
}

static void add_member_warnings(json_t *list, const struct view *v, const struct view_member *m)
{
    const char *settings = FIELD_TEXT(m->json, unsafe_settings);
    long long cancelled = FIELD_NUMBER(m->json, cancelled_waits, 0);
    if (m->heard && *settings != '\0')
        view_add_sentence(list, "%s: PostgreSQL runs with an unsafe value of %s", m->name, settings);
    if (m->heard && cancelled > 0)
        view_add_sentence(list,
                          "%s: %lld commit%s may not have reached any standby, because the wait for a "
                          "standby was cancelled",
                          m->name, cancelled, cancelled == 1 ? "" : "s");
    if (m->heard && FIELD_FLAG(m->json, roster_differs))
        view_add_sentence(list,
                          "%s: its keys or cluster-wide settings differ from those on %s: see "
                          "\"roster-refused\" in the logs of both",
                          m->name, v->self);
    if (!m->heard)
        add_last_disk_report(list, m);

    json_t *failure;
    size_t i;
    json_array_foreach(FIELD(m->json, connect_failures), i, failure)
        view_add_sentence(list, "%s cannot connect to PostgreSQL on %s: %s", FIELD_TEXT(failure, from),
                          m->name, FIELD_TEXT(failure, reason));
}

json_t *status_warnings_list(const struct view *v, bool notes)
{
    json_t *list = json_array();
    add_membership(list, v, notes);
    witness_log_summary_add(list, v, notes);
    status_relays_warn(list, v, notes);
    const char *readiness = notes ? pod_advice_explain_readiness(v) : NULL;
    if (readiness != NULL)
        view_add_sentence(list, "%s", readiness);
    if (!notes && FIELD_FLAG(FIELD(v->json, backup), none_good))
        view_add_sentence(list, "no scheduled backup is known to lead to the present data: "
                                "see \"pgmesh backup\"");
    if (!notes && view_one_site(v) != NULL)
        view_add_sentence(list, "%s", view_one_site(v));

    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!notes)
            add_member_warnings(list, v, m);

        for (const struct finding_row *f = finding_rows; f->name != NULL; f++) {
            bool is_note = f->effects & FINDING_CAN_WAIT;
            if (is_current(m, f) && is_note == notes && status_warnings_tells(m, f))
                view_add_sentence(list, "%s: %s", m->name, status_warnings_describe(v, m, f));
        }
    }

    for (int i = 0; i < v->n && !notes && v->durability == DURABILITY_STRICT && !v->joint; i++)
        if (v->members[i].in_sync && !v->members[i].confirms)
            view_add_sentence(list,
                              "%s is synchronous despite confirms = off, because too few other standbys are "
                              "available for strict durability",
                              v->members[i].name);
    return list;
}

bool status_warnings_is_recovering(bool is_reachable, bool has_commits, const char *postgres)
{
    return is_reachable && has_commits && strcmp(postgres, pg_phase_name(PG_STARTING)) == 0;
}

static const struct view_member *find_recovering(const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        bool has_commits = m->sealable && (m->is_primary || m->in_sync);
        if (status_warnings_is_recovering(m->heard, has_commits, m->postgres_text))
            return m;
    }
    return NULL;
}

/* Heartbeats do not say whether the primary is working, so only the primary itself can state that. */
static const char *explain_silence(const struct view *v, const struct view_estimate *e, bool is_self)
{
    if (e->who == NULL)
        return text("It is left running, because there is no automatic failover: %s.", e->blocked);
    if (e->stalled != NULL)
        return text("A failover would not help, because the disk of %s is stalled.", e->stalled->name);
    if (is_self && FIELD_FLAG(FIELD(v->json, server), busy))
        return text("It is still working, so it is given more time; %s is next in line to take over.",
                    e->who->name);
    if (v->durability == DURABILITY_ASYNC)
        return text("%s takes over once %s has stopped committing, because async mode could lose commits.",
                    e->who->name, v->primary);
    return text("%s takes over after answer_timeout, or later if %s is still working or a recent failover "
                "had the same cause.",
                e->who->name, v->primary);
}

const char *status_warnings_explain_wait(const struct view *v, const struct view_estimate *e)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (v->serving || primary == NULL)
        return NULL;
    if (primary->heard && FIELD_FLAG(primary->json, ailing))
        return text("%s is not accepting writes, because PostgreSQL does not answer. %s", v->primary,
                    explain_silence(v, e, primary->is_self));
    if (e->stalled != NULL)
        return text("%s is not accepting writes; %s is next in line to take over, but must wait for %s.",
                    v->primary, e->who->name,
                    e->stalled == e->who ? "its own stalled disk"
                                         : text("the stalled disk of %s", e->stalled->name));
    const struct view_member *recovering = find_recovering(v);
    if (recovering == NULL || e->who != NULL || !view_quorum(v))
        return NULL;
    if (*recovering->trouble != '\0')
        return text("%s is not accepting writes. %s has the data, but has not come up: %s.", v->primary,
                    recovering->name, recovering->trouble);
    return text(
        "%s is not accepting writes. Wait for %s, which has the data and is starting or recovering.%s",
        v->primary, recovering->name, v->paused ? " Automatic failover is paused." : "");
}

const char *status_warnings_describe_primary(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (v->serving || primary == NULL || !primary->heard)
        return NULL;
    if (*FIELD_TEXT(primary->json, failing) != '\0')
        return text("%s is giving up its lease: %s", v->primary, FIELD_TEXT(primary->json, failing));
    if (primary->is_self && v->lease_left_ms == 0 && FIELD_FLAG(FIELD(v->json, server), frozen))
        return text("%s has no lease, so PostgreSQL is frozen; its sessions continue if the lease returns "
                    "within %d s of its expiry",
                    v->primary, GIVE_UP_FROZEN_MS / 1000);
    return NULL;
}
