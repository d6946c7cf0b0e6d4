/* doctor_roster.c: see doctor_roster.h. */
#include "mesh/cli/doctor/doctor_roster.h"

#include "mesh/cli/common/problems.h"

enum { LOW_BYTES = 3 * 1024 }; /* about five more members */

void doctor_roster(struct doctor *d)
{
    json_t *answer = NULL;
    if (client_ask_any(&d->client, json_pack("{s:s}", "command", "roster"), &answer) != EXIT_OK)
        return;
    long long free_bytes = json_number(answer, "free_bytes", LOW_BYTES); /* older members do not tell */
    if (free_bytes < LOW_BYTES)
        doctor_say(d, "member", FINDING_WARN, text("the roster has only %lld bytes left", free_bytes),
                   "A new member or operator takes about 550 bytes, and a parameter 170. Keys can always be "
                   "revoked.");
    json_decref(answer);
}
