/* recover_readmit.c: after a recovery, gives the running members that have lost their vote files their votes back.
 *
 * These are ordinary changes of the voters.  The root key signs them through temporary admins, because no operator key
 * may be at hand. */
#include <poll.h>

#include "mesh/cli/common/stand_in.h"
#include "mesh/cli/operate/recover.h"
#include "mesh/io/util/clock.h"

enum { VOTE_WITHIN_MS = 30000, RETRY_MS = 250 };

/* The primary refuses until the member has learned of the recovery, and has begun a new vote file. */
static bool give_vote(struct order *o, struct stand_in *admins, const struct member *m)
{
    long long until = clock_ms() + VOTE_WITHIN_MS;
    while (clock_ms() < until && stand_in_keep(admins, o) == EXIT_OK) {
        o->command = (struct command){.kind = COMMAND_VOTE_GIVE, .target = m->id};
        o->quiet = o->trying = true;
        if (order_give(o) == EXIT_OK)
            return true;
        poll(NULL, 0, RETRY_MS);
    }
    return false;
}

static void give_votes(struct recovery *r, const struct key *root)
{
    static struct order o;
    static struct stand_in admins;
    if (order_look(&o, r->x) != EXIT_OK)
        return;
    /* After one failure, the next vote could leave the cluster with exactly two voters. */
    bool good = stand_in_begin(&admins, &o, root, true) == EXIT_OK;
    for (int i = 0; i < r->n && good; i++)
        if (r->all[i].emptied)
            good = r->all[i].readmitted = give_vote(&o, &admins, &r->all[i].m->member);
    stand_in_end(&admins, &o, EXIT_OK);
}

void recover_readmit(struct recovery *r, const struct key *root)
{
    struct output *out = &r->x->out;
    bool any = false;
    for (int i = 0; i < r->n; i++)
        any = any || r->all[i].emptied;
    if (!any)
        return;

    output_tone(out, TONE_FAINT, 2, "readmitting the members that have lost their vote files");
    fflush(out->to);
    out->quiet = true; /* The recovery has succeeded, so nothing here is an error of the command. */
    give_votes(r, root);
    out->quiet = false;

    for (int i = 0; i < r->n; i++) {
        const char *name = r->all[i].m->member.name;
        if (r->all[i].readmitted)
            output_tone(out, TONE_GOOD, 2, "%s is a voter again", name);
        else if (r->all[i].emptied)
            output_notice(
                out, text("%s was not readmitted", name),
                text("When it is up and runs this version of pgmesh, run \"pgmesh member vote %s on\". Do so "
                     "soon: a cluster with fewer than three voters survives no failure.",
                     name));
    }
}
