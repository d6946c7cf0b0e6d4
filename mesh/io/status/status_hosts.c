/* status_hosts.c: application hosts by site, summed over the members that have a relay. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/status/status.h"
#include "mesh/io/system/status_text.h"

#include <string.h>

enum { SITES_MAX = HOST_SITES_MAX * 2 }; /* of all members: each tells its own */

static void add_sites(struct host_site sums[static SITES_MAX], int *n, const struct host_sites *more)
{
    for (int i = 0; i < more->n; i++) {
        const struct host_site *s = &more->of[i];
        int k = 0;
        if (!cluster_name_valid(
                s->site)) /* no relay of ours says that; it would break whoever reads metrics */
            continue;

        while (k < *n && strcmp(sums[k].site, s->site) != 0)
            k++;
        if (k == SITES_MAX)
            continue;
        if (k == (*n)) {
            sums[(*n)++] = *s;
            continue;
        }

        sums[k].up += s->up;
        sums[k].connected += s->connected;
        sums[k].stalled += s->stalled;
        sums[k].connecting += s->connecting;
        sums[k].poolers += s->poolers;
        sums[k].holding += s->holding;
    }
}

/* A relay has nothing to pass on while its member is silent. */
json_t *status_relays(const struct status_view *v)
{
    const struct core *c = v->core;
    json_t *out = json_array();
    for (int i = 0; i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        bool self = i == c->self_index;
        const struct relay_reports *reports = self ? &c->hosts.relay : &p->beat.relay;
        if (reports->n == 0 || c->members[i].revoked)
            continue;
        const struct relay_report *r = &reports->of[0];
        bool heard = self || span_to_ms(instant_elapsed_most(v->now, p->at)) <= (int64_t)c->set.lease_ms;
        json_array_append_new(out, json_pack("{s:s, s:b, s:I, s:o}", KEY(member), c->members[i].name, KEY(up),
                                             (int)(heard && !r->silent), KEY(lost_hosts), (json_int_t)r->lost,
                                             KEY(lost_names), status_text(r->lost_names)));
    }
    return out;
}

/* What a silent member said last is not true any more: its hosts have another relay by now. */
json_t *status_hosts(const struct status_view *v)
{
    const struct core *c = v->core;
    struct host_site sums[SITES_MAX];
    int n = 0;
    json_t *out = json_array();

    add_sites(sums, &n, &c->hosts);
    for (int i = 0; i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        if (i != c->self_index && p->heard &&
            span_to_ms(instant_elapsed_most(v->now, p->at)) <= (int64_t)c->set.lease_ms)
            add_sites(sums, &n, &p->beat.hosts);
    }

    for (int i = 0; i < n; i++)
        json_array_append_new(
            out,
            json_pack("{s:o, s:I, s:I, s:I, s:I, s:I, s:I}", KEY(site), status_text(sums[i].site), KEY(up),
                      (json_int_t)sums[i].up, KEY(connected), (json_int_t)sums[i].connected, KEY(stalled),
                      (json_int_t)sums[i].stalled, KEY(connecting), (json_int_t)sums[i].connecting,
                      KEY(poolers), (json_int_t)sums[i].poolers, KEY(holding), (json_int_t)sums[i].holding));
    return out;
}
