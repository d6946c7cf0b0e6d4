/* station_settings.c: a member's part in the agreement on a change of settings (mesh/io/client/agreement.h). */

#include "mesh/io/member/loop_state.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/core/state/core_state.h"
#include "mesh/core/state/members.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/lists/list_store.h"
#include "mesh/io/system/json.h"
#include "mesh/io/util/text.h"

enum { REACHABLE_MS = 2000 };

/* A voter that has lost its state may have forgotten a change, so it does not count until it is readmitted. */
static bool is_reachable(const struct core *c, int i)
{
    if (i == c->self_index)
        return !c->disk.lost;
    return !c->peers[i].beat.lost && peer_fresh(c, i, span_ms(REACHABLE_MS + 2 * (int64_t)c->set.lease_ms));
}

/* A member shows a roster only after it has stored it.  If it knows a later cluster state, the voters may have changed. */
static bool has_our_roster(const struct core *c, int i, span within)
{
    const struct heartbeat *h = &c->peers[i].beat;
    if (i == c->self_index)
        return true;
    return peer_fresh(c, i, within) && h->roster == c->roster.digest &&
           ballot_cmp(h->decided, decided_ballot(c)) <= 0;
}

static bool has_quorum_our_roster(const struct core *c, span within)
{
    const struct voters *voters = &decided(c)->voters;
    uint32_t have = 0;

    for (int v = 0; v < voters->n; v++) {
        int i = member_index(c, voters->v[v].id);
        if (i >= 0 && is_reachable(c, i) && has_our_roster(c, i, within))
            have |= 1U << v;
    }
    return quorum_reached(voters, have);
}

json_t *station_settings_describe(const struct core *c, const struct folder *f, const json_t *request)
{
    span within = span_ms((uint32_t)json_number(request, "within_ms", 0));
    bool is_current = c->roster.digest == f->roster.digest && has_quorum_our_roster(c, within);

    return json_pack("{s:I, s:I, s:b, s:b}", "version", (json_int_t)parameters_version(&f->roster), "next",
                     (json_int_t)roster_claim_choose_version(&f->roster, &f->cluster, c->self), "reachable",
                     members_form_quorum(c, is_reachable), "current", is_current);
}

bool station_settings_is_outdated(const struct core *c, const struct roster *r, const json_t *request)
{
    long long expected = json_number(request, "if_version", 0);
    return expected != 0 &&
           ((uint64_t)expected != parameters_version(r) || !members_form_quorum(c, is_reachable));
}

/* A revocation or a compaction needs no quorum.  It carries copies of the settings, but begins with a line of its own. */
static bool is_about_settings(const char *lines)
{
    char kind[16] = "";
    return sscanf(lines, "%*s %*s %15s", kind) == 1 &&
           (strcmp(kind, "parameter") == 0 || strcmp(kind, "waiting") == 0);
}

bool station_settings_check_quorum(const struct core *c, const char *lines, struct problem *err)
{
    if (!is_about_settings(lines) || members_form_quorum(c, is_reachable))
        return true;

    problem_fact(err, "this member cannot reach a quorum of the voters");
    problem_detail(err, "Nothing was changed.");
    return problem_hint(err, "Run the command on another member, or start the missing voters.");
}

/* Finds a parameter that the lines unset although it stays in the list.  NULL stands for a list that may contain any. */
static bool find_uncovered(struct config_parameter *out, const char *lines, const struct parameters *listed)
{
    bool found = false;
    char text[ROSTER_LINE_SIZE];
    while (text_take_line(text, sizeof text, &lines)) {
        struct parameter_line p;
        if (!parameter_line_read(&p, text) || strcmp(p.is.name, PARAMETER_LIST) == 0)
            return false;

        if (!p.has_value && parameter_is_listable(p.is.name) &&
            (listed == NULL || parameters_find(listed, p.is.name) != NULL)) {
            *out = p.is;
            found = true;
        }
    }
    return found;
}

bool station_settings_check_unset(const struct roster *r, const char *state_dir, const char *lines,
                                  struct problem *err)
{
    struct parameter_line named;
    const struct roster_line *line = parameter_line_find(r, PARAMETER_LIST);
    if (!is_about_settings(lines) || line == NULL || !parameter_line_read(&named, line->text))
        return true;

    struct parameters *listed = malloc(sizeof *listed);
    if (listed == NULL)
        return problem_fact(err, "out of memory");
    listed->n = 1;
    listed->of[0] = named.is;

    struct config_parameter uncovered;
    bool found = find_uncovered(&uncovered, lines, list_store_expand(state_dir, listed) ? listed : NULL);
    free(listed);
    if (!found)
        return true;

    problem_fact(err, "cannot unset %s in this way, because an older value would come back", uncovered.name);
    return problem_hint(err, "Run \"pgmesh unset\" with the pgmesh version that the member runs.");
}
