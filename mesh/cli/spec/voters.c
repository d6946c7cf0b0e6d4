/* voters.c: see voters.h. */
#include "mesh/cli/spec/voters.h"

#include <poll.h>
#include <string.h>

/* UP_MS is only the default of --timeout. After it, the vote can still be given by hand. */
enum { LOOK_MS = 250, UP_MS = 120000 };

bool voters_survive(const struct view *v, uint32_t lost)
{
    static struct view all;
    struct view_side s;
    all = *v;
    for (int i = 0; i < all.n; i++)
        all.members[i].votes = all.members[i].voter;
    view_side(&all, ~lost, &s);
    return s.quorum;
}

/* Whose loss stops the cluster only when these members vote as well, as a clause ("the loss of site ams"); NULL: nobody's. */
static const char *voters_price(const struct view *v, uint32_t newcomers)
{
    static struct view with;
    with = *v;
    for (int i = 0; i < with.n; i++)
        with.members[i].voter = with.members[i].voter || newcomers >> i & 1;
    for (int i = 0; i < v->n; i++) {
        uint32_t site = 0;
        for (int k = 0; k < v->n; k++)
            if (strcmp(v->members[k].site, v->members[i].site) == 0)
                site |= 1u << k;
        if (voters_survive(v, 1u << i) && !voters_survive(&with, 1u << i))
            return text("the loss of %s", v->members[i].name);
        if (voters_survive(v, site) && !voters_survive(&with, site))
            return text("the loss of site %s", v->members[i].site);
    }
    return NULL;
}

static uint32_t bit_of(const struct view *v, const struct view_member *m)
{
    return 1u << (m - v->members);
}

/* Somebody else without a vote, with whom the price is gone; NULL: nobody. */
static const struct view_member *find_partner(const struct view *v, const struct view_member *m)
{
    for (int i = 0; i < v->n; i++) {
        const struct view_member *other = &v->members[i];
        if (other != m && !other->voter && other->heard && other->role != ROLE_OBSERVER &&
            voters_price(v, bit_of(v, m) | bit_of(v, other)) == NULL)
            return other;
    }
    return NULL;
}

static void tell_price(struct output *out, const struct view *v, const struct view_member *m,
                       const char *price)
{
    const struct view_member *partner = find_partner(v, m);
    output_notice(
        out,
        text("%s was not given a vote, because the cluster would then no longer survive %s", m->name, price),
        partner != NULL
            ? text("%s has no vote either. Give both a vote: pgmesh member vote %s on, pgmesh member vote %s "
                   "on",
                   partner->name, partner->name, m->name)
            : text("Add another voter in a site that has fewer voters. To give this member a vote anyway: "
                   "pgmesh member vote %s on",
                   m->name));
}

int voters_admit(struct order *o, member_id id, const char *name)
{
    struct output *out = &o->x->out;
    const struct view_member *m = NULL;
    unsigned waited = 0, most = o->x->timeout_ms != 0 ? o->x->timeout_ms : UP_MS;
    int code = EXIT_REFUSED;

    output_text(
        out, 2,
        "Waiting until %s is up, to give it a vote. (Ctrl-C is safe: run the same command again to resume.)",
        name);
    fflush(out->to);

    for (; code != EXIT_OK && waited < most; waited += LOOK_MS) {
        if (waited > 0)
            poll(NULL, 0, LOOK_MS);
        const struct view_member *seen = order_find_member(o, name);
        if (o->status != NULL)
            m = seen;
        if (seen == NULL || !seen->heard)
            continue;

        const char *price = seen->voter ? NULL : voters_price(&o->view, bit_of(&o->view, seen));
        if (price != NULL) {
            tell_price(out, &o->view, seen, price);
            return EXIT_OK;
        }

        /* Until it knows the newest record the order is refused. */
        o->command = (struct command){.kind = COMMAND_VOTE_GIVE, .target = id};
        snprintf(o->deed, sizeof o->deed, "give a vote to %s", name);
        o->trying = waited + LOOK_MS < most;
        o->quiet = true;
        code = order_give(o);
        o->trying = o->quiet = false;
    }

    if (code == EXIT_OK)
        output_tone(out, TONE_GOOD, 2, "%s is up and is now a voter", name);
    else if (m == NULL || !m->heard)
        return output_fail(out, EXIT_REFUSED, text("%s is not up yet, and has no vote", name),
                           "Its log may show the reason: kubectl logs, or on a host journalctl -u 'pgmesh-*'",
                           text("When \"pgmesh status\" shows it as up, run pgmesh member vote %s on", name));
    return code;
}
