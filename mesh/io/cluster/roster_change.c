/* roster_change.c: see roster_change.h. */
#include "mesh/io/cluster/roster_change.h"

#include "mesh/io/cluster/key_history.h"
#include "mesh/io/cluster/roster_space.h"

#include <stdlib.h>
#include <string.h>

void roster_copy(struct roster *to, const struct roster *from)
{
    memcpy(to, from, offsetof(struct roster, line) + (size_t)from->n * sizeof from->line[0]);
    to->n_roots = from->n_roots;
    memcpy(to->roots, from->roots, sizeof to->roots);
}

static bool store_roster(const struct roster *new, const struct roster *old, const char *state_dir,
                         struct problem *err)
{
    struct problem cause = {0};
    if (roster_save(new, state_dir, &cause))
        return true;
    /* Write the old roster back, because the new file is already in place if only the sync of its directory
     * failed. */
    roster_save(old, state_dir, NULL);
    problem_fact(err, "could not save the change to the roster: %s", cause.fact);
    problem_detail(err, "This member has not applied the change.");
    return problem_hint(err,
                        "Make the member's state directory writable, or send the command to another member.");
}

/* Returns the number of new lines.  Their signatures are still verified. */
static int merge_agreed(struct roster *r, struct cluster *c, const char *agreed)
{
    int news = 0;

    r->judges = false;
    roster_merge(r, c, agreed, strlen(agreed), "", &news, &(struct problem){0});
    r->judges = true;
    return news;
}

bool roster_change_apply(struct roster *r, struct cluster *c, const struct roster_change *change, int *news,
                         struct problem *err)
{
    struct {
        struct roster roster;
        struct cluster cluster;
    } *next = malloc(sizeof *next);
    int count = 0;
    *news = 0;
    if (next == NULL)
        return problem_fact(err, "out of memory");

    /* The change is made on copies, so that nothing is in force that is not on disk. */
    roster_copy(&next->roster, r);
    next->roster.judges = true;
    next->cluster = *c;
    bool good =
        roster_merge(&next->roster, &next->cluster, change->text, change->len, change->source, &count, err);
    if (change->agreed != NULL)
        count += merge_agreed(&next->roster, &next->cluster, change->agreed);

    if (change->command)
        good = good && roster_space_admit(r, c, &next->roster, &next->cluster, err);
    if (change->command && change->state_dir != NULL)
        good = good && key_history_check_new(c, &next->cluster, change->state_dir, err) &&
               key_history_store(r, c, &next->cluster, change->state_dir, err);
    /* Errors are ignored here, because a failure to store old keys must not block a revocation. */
    else if (change->state_dir != NULL)
        key_history_store(r, c, &next->cluster, change->state_dir, &(struct problem){0});

    /* A command is applied wholly or not at all.  Of any other text, the good lines are kept. */
    if (count > 0 && change->state_dir != NULL && (good || !change->command)) {
        if (store_roster(&next->roster, r, change->state_dir, err)) {
            roster_copy(r, &next->roster);
            *c = next->cluster;
            *news = count;
        } else {
            good = false;
        }
    }

    if (!change->command)
        r->forked = r->forked || next->roster.forked;
    free(next);
    return good;
}
