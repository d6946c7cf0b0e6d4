/* doctor_finding.c: collects the findings of pgmesh doctor. */
#include "mesh/cli/doctor/doctor.h"

#include <string.h>

const struct doctor_level doctor_levels[] = {[FINDING_GOOD] = {"good", "✓", TONE_GOOD},
                                             [FINDING_NOTE] = {"note", "·", TONE_FAINT},
                                             [FINDING_WARN] = {"warning", "!", TONE_WARN},
                                             [FINDING_BAD] = {"bad", "✗", TONE_BAD}};

void doctor_say(struct doctor *d, const char *area, enum finding level, const char *fact, const char *hint)
{
    if (d->is_pod && hint != NULL && strstr(hint, "node.conf") != NULL)
        hint = text("%s A pod takes these options from the Helm value database.settings.", hint);

    d->counts[level]++;
    json_array_append_new(d->checks, json_pack("{s:s,s:s,s:s,s:s?}", "area", area, "level",
                                               doctor_levels[level].name, "fact", fact, "hint", hint));
}
