/* doctor_commit_library.c: names the database servers that run without the commit library. */
#include "mesh/cli/doctor/doctor.h"

#include <string.h>

#include "mesh/io/util/text.h"
#include "mesh/io/system/json_fields.h"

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
