/* doctor_tls.c: says where replication is not encrypted. */
#include "mesh/cli/doctor/doctor.h"

#include <string.h>

#include "mesh/io/util/text.h"
#include "mesh/io/system/json_fields.h"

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
