#define _GNU_SOURCE
#include "mesh/io/client/status_warnings.h"

#include <string.h>

#include "mesh/io/client/fault_tolerance.h"
#include "mesh/io/system/json.h"
#include "mesh/io/util/format.h"

enum concern {
    DISK,
    PAGES,
    ARCHIVE,
    ARCHIVE_FAR,
    ARCHIVE_GAP,
    ARCHIVE_FOREIGN,
    ARCHIVE_SETUP,
    CONNECTIONS,
    SLOTS,
    VACUUM,
    CONFIGURATION,
    RELOAD,
    CATALOG_LOCK,
    CERTIFICATE,
    RESTART,
    CONCERNS
};

static const struct {
    const char *finding; /* of the pre-flight, so every member knows it of all */
    bool of_primary, note;
    const char *words;
} table[CONCERNS] = {
    [DISK] = {"disk_full", true, false, "the WAL disk is almost full: writes are failing, or soon will"},
    [PAGES] = {"checksum", true, false,
               "PostgreSQL has found damaged pages (checksum_failures in pg_stat_database)"},
    [ARCHIVE] = {"archive_late", true, false, "WAL archiving is behind: archive_command fails or hangs"},
    [ARCHIVE_FAR] = {"archive_far", true, false,
                     "WAL archiving is so far behind that standbys may not retain the unarchived WAL "
                     "(max_slot_wal_keep_size): losing this server would leave a gap in the archive"},
    [ARCHIVE_GAP] = {"archive_gap", true, false,
                     "WAL is missing in the archive, and no server has it: take a base backup now"},
    [ARCHIVE_FOREIGN] = {"archive_foreign", true, false,
                         "the WAL archive contains a timeline that is not in this cluster's history, and a "
                         "restore would follow it: remove that timeline's files, or switch over"},
    [ARCHIVE_SETUP] = {"archive_setup", false, false,
                       "pgBackRest cannot archive on this server: see \"archive_unusable\" in its log"},
    [CONNECTIONS] = {"connections", true, false,
                     "almost all of max_connections is in use: check for oversized connection pools or "
                     "leaked connections"},
    [SLOTS] = {"slot_wal", false, false, "an inactive replication slot is retaining WAL"},
    [VACUUM] = {"slot_xmin", true, false,
                "the replication slot of a disconnected standby prevents VACUUM from removing dead rows "
                "(hot_standby_feedback): start that standby, or remove it from the cluster"},
    [CONFIGURATION] = {"configuration", false, false,
                       "PostgreSQL would not start again with its current configuration"},
    [RELOAD] = {"reload", false, false,
                "PostgreSQL is not applying the configuration changes that pgmesh "
                "makes"},
    [CATALOG_LOCK] = {"catalog_lock", false, false,
                      "new sessions are waiting for a lock on a system catalog"},
    [CERTIFICATE] = {"certificate", false, false,
                     "a TLS certificate used between database servers has expired or expires soon"},
    [RESTART] = {"restart", false, true, "a changed parameter requires a restart of PostgreSQL"},
};

/* The member that was asked knows more of its own server. */
static const char *words_of(const struct view *v, const struct view_member *m, enum concern which)
{
    const json_t *server = m->is_self ? json_object_get(v->json, "server") : NULL;
    const json_t *slot = json_object_get(server, "slot");
    const json_t *archive = json_object_get(server, "archive"),
                 *missing = json_object_get(archive, "missing");
    if (which == ARCHIVE_GAP && json_array_size(missing) == 2)
        return text(
            "WAL from %s to %s is missing in the archive, and no server has it: take a base backup now",
            json_string_value(json_array_get(missing, 0)), json_string_value(json_array_get(missing, 1)));
    if (which == ARCHIVE_SETUP)
        return table[which].words;
    if (which == SLOTS && json_is_object(slot))
        return text("inactive replication slot \"%s\" is retaining %s of WAL", json_text(slot, "name"),
                    text_bytes(json_number(slot, "wal_bytes", 0)));
    if (which == RESTART && *m->restart_for != '\0')
        return text("PostgreSQL must be restarted to apply the new value of %s", m->restart_for);
    if (which == CERTIFICATE && *json_text(server, "certificate_until") != '\0')
        return text("a PostgreSQL TLS certificate expires on %.10s: renew it (the new certificate is "
                    "loaded automatically)",
                    json_text(server, "certificate_until"));
    return m->is_self ? table[which].words
                      : text("%s (run \"pgmesh doctor\" on its host for details)", table[which].words);
}

static void add_drift(json_t *list, const struct view_member *m)
{
    const char *settings = json_text(m->json, "unsafe_settings");
    long long cancelled = json_number(m->json, "cancelled_waits", 0);
    if (*settings != '\0')
        json_array_append_new(
            list, json_string(text("%s: PostgreSQL runs with an unsafe value of %s", m->name, settings)));
    if (cancelled > 0)
        json_array_append_new(
            list,
            json_string(text("%s: %lld commit%s may not have reached any standby, because the wait for a "
                             "standby was cancelled",
                             m->name, cancelled, cancelled == 1 ? "" : "s")));
}

static void add_membership(json_t *list, const struct view *v, bool notes)
{
    const char *tolerance = notes ? fault_tolerance_note(v) : fault_tolerance_warning(v);
    if (tolerance != NULL)
        json_array_append_new(list, json_string(tolerance));
    for (int i = 0; i < v->n_all && !notes; i++) {
        const char *name = v->members[i].name;
        int length = (int)strcspn(name, "~");
        if (name[length] != '\0')
            json_array_append_new(list, json_string(text("a member replacement is not finished: unless it is "
                                                         "still running, finish it by repeating \"pgmesh "
                                                         "member replace %.*s\"",
                                                         length, name)));
    }
}

json_t *status_warnings_list(const struct view *v, bool notes)
{
    json_t *list = json_array();
    add_membership(list, v, notes);
    if (!notes && view_one_site(v) != NULL)
        json_array_append_new(list, json_string(view_one_site(v)));
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        bool serves = m->heard && (m->ready || m->streaming);
        if (m->heard && !notes)
            add_drift(list, m);
        for (enum concern c = 0; c < CONCERNS && serves; c++)
            if (table[c].note == notes && (m->is_primary || !table[c].of_primary) &&
                view_has_finding(m, table[c].finding))
                json_array_append_new(list, json_string(text("%s: %s", m->name, words_of(v, m, c))));
    }
    for (int i = 0; i < v->n && !notes && strcmp(v->durability, "strict") == 0 && !v->joint; i++)
        if (v->members[i].in_sync && !v->members[i].confirms)
            json_array_append_new(
                list, json_string(
                          text("%s is synchronous despite confirms = off, because too few other standbys are "
                               "available for strict durability",
                               v->members[i].name)));
    return list;
}

bool status_warnings_tells(const char *finding)
{
    for (enum concern c = 0; c < CONCERNS; c++)
        if (strcmp(table[c].finding, finding) == 0)
            return true;
    return false;
}
