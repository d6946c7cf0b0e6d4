/* plan_warnings.c: what is legal in a plan and yet not what one would want. */
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/output.h"
#include "mesh/cli/spec/plan.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/util/text.h"
#include "mesh/io/system/lookup.h"
#include "policy/quorum.h"
#include "policy/two_sites.h"

void plan_warn(struct plan *p, const char *fact, const char *hint)
{
    if (p->n_notices == PLAN_NOTICES_MAX)
        return;
    struct plan_notice *n = &p->notices[p->n_notices++];
    snprintf(n->fact, sizeof n->fact, "%s", fact);
    snprintf(n->hint, sizeof n->hint, "%s", hint);
}

int plan_count_sites(const struct voters *v)
{
    int n = 0;
    for (int i = 0; i < v->n; i++) {
        int j = 0;
        while (j < i && strcmp(v->v[j].site, v->v[i].site) != 0)
            j++;
        n += j == i;
    }
    return n;
}

/* Do the voters outside that site still make a quorum? */
static bool survives_site(const struct voters *v, const char *site)
{
    uint32_t have = 0;
    for (int i = 0; i < v->n; i++)
        if (strcmp(v->v[i].site, site) != 0)
            have |= 1u << i;
    return quorum_reached(v, have);
}

static void notice_sites(struct plan *p, const struct voters *v)
{
    if (plan_count_sites(v) == 1) {
        plan_warn(
            p, text("all voters are in one site, \"%s\"", v->v[0].site),
            "If that site is lost, the cluster is lost. Put voters in other sites; a witness needs only 8 MB of "
            "memory.");
        return;
    }

    for (int i = 0; i < v->n; i++) {
        /* Each site is judged once, at its first voter. */
        int j = 0, there = 0;
        while (j < i && strcmp(v->v[j].site, v->v[i].site) != 0)
            j++;
        for (int k = 0; k < v->n; k++)
            there += strcmp(v->v[k].site, v->v[i].site) == 0;

        if (j == i && v->rule == RULE_SITES && there % 2 == 0)
            plan_warn(
                p,
                text("site \"%s\" has an even number of voters (%d): it loses its majority if half of them "
                     "fail",
                     v->v[i].site, there),
                "Add a voter in that site, or exclude one member from voting with --no-vote NAME.");
        if (j == i && !survives_site(v, v->v[i].site))
            plan_warn(
                p,
                text("no quorum remains if site \"%s\" is lost: it has too many of the voters", v->v[i].site),
                "Add a witness in a third site.");
    }
}

static bool is_zero(const struct plan *p, const struct plan_member *m, const char *option)
{
    return strtod(plan_value_or_default(p, m, option), NULL) == 0;
}

static bool is_off(const struct plan *p, const struct plan_member *m, const char *option)
{
    bool on = true;
    return text_on_off(&on, plan_value_or_default(p, m, option)) && !on;
}

/* By its settings, as typed. */
static bool may_take_over(const struct plan *p, const struct plan_member *m)
{
    return m->role == ROLE_DATABASE && !is_off(p, m, "candidate") && is_zero(p, m, "delay") &&
           !is_zero(p, m, "priority");
}

unsigned plan_places(const struct plan *p, struct spread_place places[static MEMBERS_MAX], unsigned *primary)
{
    unsigned n = 0;
    for (int i = 0; i < p->n_members; i++) {
        const struct plan_member *m = &p->members[i];
        if (m->role != ROLE_DATABASE)
            continue;
        if (strcmp(m->name, p->primary) == 0)
            *primary = n;
        places[n++] = (struct spread_place){.site = m->site,
                                            .confirms = !is_off(p, m, "confirms") && is_zero(p, m, "delay"),
                                            .leads = may_take_over(p, m)};
    }
    return n;
}

/* false: there are none, which was said. */
static bool notice_heirs(struct plan *p)
{
    for (int i = 0; i < p->n_members; i++)
        if (strcmp(p->members[i].name, p->primary) != 0 && may_take_over(p, &p->members[i]))
            return true;
    plan_warn(p, text("no standby is allowed to take over from %s", p->primary),
              "The options \"delay\", \"candidate = off\" and \"priority = 0\" prevent promotion. Add a "
              "standby that has none of them.");
    return false;
}

static long read_sync_standbys(const struct plan *p)
{
    return strtol(plan_value_or_default(p, plan_find(p, p->primary), "sync_standbys"), NULL, 10);
}

/* What the sync set of the first primary can be at most (mesh/core/primary/syncset.c). */
static void notice_confirmations(struct plan *p, const struct spread_place *places, unsigned n,
                                 unsigned primary)
{
    long wanted = read_sync_standbys(p), may = 0;
    for (unsigned i = 0; i < n; i++)
        may += i != primary && places[i].confirms;
    const char *there = text("%ld standby%s can be synchronous", may, may == 1 ? "" : "s");
    if (p->durability == DURABILITY_ASYNC || may >= wanted)
        return;

    if (p->durability == DURABILITY_STRICT)
        plan_warn(p,
                  text("with strict durability, every commit would be blocked: sync_standbys is %ld, but %s",
                       wanted, there),
                  "Add a standby that may be synchronous, lower sync_standbys, or use --durability sync.");
    else if (n > 1 && may == 0)
        plan_warn(p, "no standby is allowed to be synchronous, so there is no automatic failover",
                  "Every standby has the option \"confirms = off\" or \"delay\". Remove that option from "
                  "at least one standby.");
    else if (n > 1)
        plan_warn(p, text("sync_standbys is %ld, but %s", wanted, there),
                  "Commits will wait for fewer standbys than requested. Add a standby, or lower "
                  "sync_standbys.");
}

static bool has_heir_outside(const struct plan *p, const char *site)
{
    for (int i = 0; i < p->n_members; i++)
        if (strcmp(p->members[i].site, site) != 0 && may_take_over(p, &p->members[i]))
            return true;
    return false;
}

/* Commits on two sites survive the loss of any, but somebody must serve them then. */
static void notice_heirs_elsewhere(struct plan *p)
{
    const char *site = plan_find(p, p->primary)->site;
    if (p->commit_sites == 2 && !has_heir_outside(p, site))
        plan_warn(p, text("if site \"%s\" is lost, there is no automatic failover", site),
                  "No server in another site can be promoted. Remove the option \"delay\", \"candidate = "
                  "off\" or \"priority = 0\" from one of those servers.");
}

/* Only there it can be seen whether the server has a configuration outside of its data directory. */
static void notice_adopted_elsewhere(struct plan *p)
{
    if (p->bootstrap == CONFIG_BOOTSTRAP_ADOPT &&
        !listen_check_is_assigned(plan_find(p, p->primary)->mesh[0].host))
        plan_warn(
            p,
            text("%s is on another host, so only the configuration files in its data directory reach "
                 "new standbys",
                 p->primary),
            "If that server keeps its configuration outside the data directory, such as in /etc/postgresql "
            "on Debian, run this command on that server's host instead.");
}

/* A name may be created later, so this is no error.  Only the first is reported: a silent name server takes long. */
static void notice_unresolved(struct plan *p)
{
    enum { LOOKUP_MS = 3000 };
    struct ip_list found;
    for (const struct plan_member *m = p->members; m < p->members + p->n_members; m++)
        for (int i = 0; i < m->n_mesh; i++) {
            const char *host = m->mesh[i].host;
            const char *dot = strrchr(host, '.');
            if (p->has_pods && dot != NULL && strcmp(dot, ".svc") == 0) /* known only within Kubernetes */
                continue;
            const char *error = address_is_name(host) ? lookup_wait(host, LOOKUP_MS, &found) : NULL;
            if (error == NULL)
                continue;
            plan_warn(p, text("could not resolve host name \"%s\": %s", host, error),
                      "Check the spelling. The other members must be able to resolve it.");
            return;
        }
}

/* An invalid value counts, so that it is not dropped in silence. */
static bool asks_for_log(const struct plan *p, const struct plan_member *m)
{
    const char *value = plan_value(p, m, "keep_wal");
    char *unit = NULL;

    return value != NULL && (strtod(value, &unit) != 0 || unit == value);
}

static void warn_of_idle_log(struct plan *p, const char *reason, const char *hint)
{
    plan_warn(p, text("\"keep_wal\" has no effect yet: %s", reason), hint);
}

static void notice_witness_log(struct plan *p)
{
    bool has_witness = false, is_asked = false, has_log = false, has_voting_log = false;

    for (const struct plan_member *m = p->members; m < p->members + p->n_members; m++) {
        bool keeps_log = m->role == ROLE_WITNESS && asks_for_log(p, m);
        has_witness |= m->role == ROLE_WITNESS;
        is_asked |= asks_for_log(p, m);
        has_log |= keeps_log;
        has_voting_log |= keeps_log && m->votes;
    }

    if (is_asked && !has_witness)
        warn_of_idle_log(p, "the cluster has no witness", "Add a witness, and set the option for it.");
    if (!has_log)
        return;

    if (!has_voting_log)
        warn_of_idle_log(p, "a witness without a vote cannot stand in for a standby",
                         "Let that witness vote.");
    else if (p->durability == DURABILITY_ASYNC)
        warn_of_idle_log(p, "with async durability, commits wait for no standby",
                         "Use sync or strict durability.");
    else if (read_sync_standbys(p) > 1)
        warn_of_idle_log(p, "a witness stands in only if \"sync_standbys\" is 1", "Lower \"sync_standbys\".");
}

void plan_notices(struct plan *p)
{
    struct voters v;
    uint32_t databases = 0;
    struct spread_place places[MEMBERS_MAX];
    unsigned primary = 0, n_places = plan_places(p, places, &primary);
    int n_voting = 0;

    plan_voters(p, &v);
    for (int i = 0; i < v.n; i++)
        if (p->members[v.v[i].id - 1].role == ROLE_DATABASE) {
            databases |= 1u << i;
            n_voting++;
        }

    if (n_places == 1)
        plan_warn(p, "there is only one database server", "Failover is impossible without a standby.");
    else if (notice_heirs(p))
        notice_heirs_elsewhere(p);
    notice_confirmations(p, places, n_places, primary);
    notice_adopted_elsewhere(p);
    notice_unresolved(p);
    notice_witness_log(p);

    if (v.n == 1)
        plan_warn(p, "there is only one voter",
                  "If that voter is lost, the cluster stops. Three voters survive the loss of one.");
    else if (v.n % 2 == 0 && v.rule == RULE_MAJORITY)
        plan_warn(
            p, text("an even number of voters (%d) tolerates no more failures than %d would", v.n, v.n - 1),
            v.n == 2 ? "Add a witness. Three voters survive the loss of one."
                     : "Add a witness, or exclude one member from voting with --no-vote NAME.");
    if (v.n > 1)
        notice_sites(p, &v);

    if (p->commit_sites != 2 && p->durability != DURABILITY_ASYNC &&
        two_sites_would_help(places, n_places, primary))
        plan_warn(
            p, "commits may be stored in one site only: if that site is lost, there is no automatic failover",
            "With --sites 2, each commit is also stored in another site, and waits for that round trip.");
    if (n_voting > 1 && v.n > n_voting && !quorum_reached(&v, databases))
        plan_warn(p, "the database servers alone are not a quorum: writes stop if all witnesses are lost",
                  "To avoid this, make sure that more than half of the voters are database servers.");
}
