/* doctor_cluster.c: what "pgmesh doctor" finds in the roster, and in the features that all servers should have. */
#include "mesh/cli/doctor/doctor.h"

#include "mesh/io/cluster/roster.h"
#include "mesh/io/cluster/roster_space.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/text.h"
#include "mesh/io/wal_log/wal_log.h"
#include "mesh/io/wal_log/wal_socket.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

/* ---- the roster ---- */

enum {
    LOW_BYTES = 3 * 1024, /* about five more members */
    WARN_PERCENT = 80
};

static const char compact_hint[] = "Run \"pgmesh root compact\" to reclaim the space of removed entries.";

static void check_limit(struct doctor *d, const json_t *gauge)
{
    const char *name = FIELD_TEXT(gauge, name), *hint = compact_hint;
    long long used = FIELD_NUMBER(gauge, used, 0), limit = FIELD_NUMBER(gauge, limit, 0);
    if (used * 100 < limit * WARN_PERCENT)
        return;
    if (strcmp(name, ROSTER_GAUGE_ROTATIONS) == 0)
        hint = "The root key can be rotated only a limited number of times. Keep the remaining "
               "rotations for emergencies.";
    else if (FIELD_NUMBER(gauge, removed, 0) == 0)
        hint = "Remove the entries that are no longer needed, and run \"pgmesh root compact\".";
    doctor_say(d, "member", FINDING_WARN,
               text("the roster (the signed member list) contains %lld of at "
                    "most %lld %s",
                    used, limit, name),
               hint);
}

static long long find_usage(const json_t *limits, const char *name)
{
    return FIELD_NUMBER(view_find_named(limits, name), used, 0);
}

/* Commands compact the roster when they need to, but the first time every member must be running and upgraded. */
static void check_first_compaction(struct doctor *d, const json_t *answer)
{
    const json_t *limits = FIELD(answer, limits);
    long long entries = find_usage(limits, "members") + find_usage(limits, "operators");
    if (!FIELD_FLAG(answer, compacted) &&
        (entries * 100 >= (long long)MEMBERS_MAX * WARN_PERCENT ||
         find_usage(limits, ROSTER_GAUGE_ROTATIONS) * 100 >= (long long)ROSTER_ROOTS_RELEASED * WARN_PERCENT))
        doctor_say(d, "member", FINDING_WARN,
                   text("the roster (the signed member list) is near its limit of %d members and "
                        "operators, or %d root key rotations",
                        MEMBERS_MAX, ROSTER_ROOTS_RELEASED),
                   "Upgrade all members and application hosts, and run \"pgmesh root compact\" to raise "
                   "the limit.");
}

void doctor_roster(struct doctor *d)
{
    json_auto_t *answer = NULL;
    if (client_ask_any(&d->client, json_pack("{s:s}", "command", "roster"), &answer) != EXIT_OK)
        return;
    const json_t *limits = FIELD(answer, limits);
    long long free_bytes = FIELD_NUMBER(answer, free_bytes, LOW_BYTES); /* older members do not tell */
    if (free_bytes < LOW_BYTES)
        doctor_say(d, "member", FINDING_WARN,
                   text("the roster (the signed member list) has only %lld "
                        "bytes left",
                        free_bytes),
                   compact_hint);
    for (size_t i = 0; i < json_array_size(limits); i++)
        check_limit(d, json_array_get(limits, i));
    check_first_compaction(d, answer);
}

/* ---- encrypted replication, and the commit library ---- */

/* Any server can become the primary, so each of them must offer TLS. */
void doctor_tls(struct doctor *d)
{
    char off[512] = "";
    struct text names = {off, sizeof off, 0};
    const char *unused = NULL;
    int databases = 0, on = 0;

    for (int i = 0; i < d->view.n; i++) {
        const struct view_member *m = &d->view.members[i];
        const char *tls = FIELD_TEXT(m->json, tls);
        if (!m->is_database || m->state == MEMBER_REVOKED)
            continue;
        databases++;
        on += strcmp(tls, WORD(tls, on)) == 0;
        if (strcmp(tls, WORD(tls, off)) == 0)
            text_put(&names, "%s%s", names.used > 0 ? ", " : "", m->name);
        if (strcmp(tls, WORD(tls, unused)) == 0)
            unused = m->name;
    }

    if (databases < 2)
        return;
    if (names.used > 0)
        doctor_say(d, "member", FINDING_NOTE, text("replication from %s is not encrypted: ssl is off", off),
                   "Run \"pgmesh set ssl=on\", and then restart each standby. A server without a certificate "
                   "creates a self-signed one (docs/security/tls.md).");
    else if (unused != NULL)
        doctor_say(d, "member", FINDING_NOTE,
                   text("replication from %s is not encrypted: a standby is connected without TLS", unused),
                   "A standby starts using TLS when it reconnects. Run \"pgmesh restart MEMBER\" for each "
                   "standby.");
    else if (on == databases)
        doctor_say(d, "member", FINDING_GOOD, "replication is encrypted", NULL);
}

/* Any server can become the primary, so one without the library is a surprise where the others have it. */
void doctor_commit_library(struct doctor *d)
{
    char list[MEMBERS_MAX * (NAME_SIZE + 2)] = "";
    struct text lacking = {list, sizeof list, 0};
    int loaded = 0, reported = 0;

    for (int i = 0; i < d->view.n; i++) {
        const struct view_member *m = &d->view.members[i];
        const char *state = FIELD_TEXT(m->json, commit_library);
        if (!m->is_database || m->state == MEMBER_REVOKED || m->state == MEMBER_NEVER)
            continue;
        reported += *state != '\0';
        if (strcmp(state, WORD(library, loaded)) == 0)
            loaded++;
        else
            text_put(&lacking, "%s%s", lacking.used > 0 ? ", " : "", m->name);
    }

    if (reported == 0 || d->view.durability == DURABILITY_ASYNC)
        return;
    if (lacking.used == 0) {
        doctor_say(d, "member", FINDING_GOOD, "every database server has loaded the commit library", NULL);
        return;
    }
    doctor_say(
        d, "member", loaded > 0 ? FINDING_WARN : FINDING_NOTE,
        text("the commit library is not loaded on %s, where a canceled commit can succeed and be lost", list),
        text("%s the package pgmesh-pgMAJOR, set hold_commits = on, and run \"pgmesh restart\" "
             "(docs/guides/replication.md).",
             d->is_pod ? "Build the image with" : "Install"));
}

/* ---- what would limit the use of a witness log later; "pgmesh ready" finds what is wrong now ---- */

enum { CONNECT_TIMEOUT_MS = 2000 }; /* long enough for a lost SYN to be repeated */

/* A standby does not use the log's port until a failover depends on it. */
static void check_port(struct doctor *d, const struct view_member *witness)
{
    struct address addresses[ADDRESSES_MAX];
    int n = 0;

    for (; n < ADDRESSES_MAX; n++) {
        const char *mesh = json_string_value(json_array_get(witness->addresses, (size_t)n));
        if (mesh == NULL || !address_parse(&addresses[n], mesh, strlen(mesh), false))
            break;
        addresses[n].port = wal_log_port(addresses[n].port);
    }
    if (n == 0)
        return;

    int fd = wal_socket_connect(addresses, n, CONNECT_TIMEOUT_MS, -1);
    if (fd < 0) {
        const char *fact = text("could not connect to the log of %s: %s", witness->name, strerror(errno));
        doctor_say(d, "witness", FINDING_BAD, fact,
                   text("Open TCP port %u of the witness to every database server.", addresses[0].port));
        return;
    }
    close(fd);
    doctor_say(d, "witness", FINDING_GOOD, text("this host reaches the log of %s", witness->name), NULL);
}

void doctor_witness_log(struct doctor *d)
{
    const struct view_log *log = &d->view.log;

    if (log->witness == NULL)
        return;

    const char *name = log->witness->name;
    if (d->host && d->x->from == NULL && d->config.data_dir[0] != '\0' && log->witness->heard)
        check_port(d, log->witness);
    if (log->is_usable)
        doctor_say(d, "witness", FINDING_GOOD,
                   text("%s can stand in for a standby, with a log of %s", name,
                        text_bytes(FIELD_NUMBER(log->json, size_bytes, 0))),
                   NULL);
    if (json_is_false(FIELD(log->json, has_backup)))
        doctor_say(
            d, "witness", FINDING_NOTE,
            text(
                "%s cannot stand in after a failover or during a clone, because no backup could replay its log",
                name),
            "Archive the WAL, and run \"pgmesh backup schedule\" (docs/guides/witness-wal.md).");
    if (d->host && !d->is_pod && d->config.keep_wal_mb > 0 && d->config.wal_dir[0] == '\0')
        doctor_say(d, "witness", FINDING_NOTE, "the witness log shares a disk with the vote file",
                   "Set \"wal_dir\" to a directory on another disk, so that WAL cannot delay a vote.");
}
