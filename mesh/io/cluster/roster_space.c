/* roster_space.c: see roster_space.h. */
#include "mesh/io/cluster/roster_space.h"

#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/cluster/roster_snapshot.h"

#include <string.h>

enum {
    VERSION_DIGITS_MAX = 10,
    SIGNATURE_TEXT = 1 + 2 * SIGNATURE_SIZE + 1,
    REVOCATION_MAX = VERSION_DIGITS_MAX + SIGNATURE_TEXT + sizeof "revoke 65535",
    RETIREMENT_MAX = VERSION_DIGITS_MAX + SIGNATURE_TEXT + sizeof "retire 65535 " + 18,
    /* The size limit for all lines but revocations, key retirements and snapshots.  The extra 1 kB is for changes that
     * two members admitted concurrently, and for the line that "pgmesh recover" adds. */
    ORDINARY_MAX = ROSTER_FRAME_MAX + 1024,
    /* New operators and parameters must leave this many bytes free, so that a lost server can be replaced. */
    SERVER_RESERVE = 1024
};
static_assert(sizeof ROSTER_HEADING + ORDINARY_MAX + (size_t)ROSTER_LINES_MAX * VERSION_DIGITS_MAX +
                      (size_t)CLUSTER_ENTRIES_MAX * REVOCATION_MAX + (size_t)MEMBERS_MAX * RETIREMENT_MAX +
                      (size_t)ROSTER_SNAPSHOTS_MAX * ROSTER_LINE_SIZE <=
                  ROSTER_MAX,
              "every member can be revoked in a full roster");

static bool is_reserved(enum roster_kind kind)
{
    return kind == ROSTER_REVOKE || kind == ROSTER_RETIRE || kind == ROSTER_SNAPSHOT;
}

/* Returns the size of a line without its version number.  A revocation signs all parameters again under a higher
 * version, and must not fail because that number has one more digit. */
static size_t line_weight(const struct roster_line *line)
{
    return strlen(line->text) + 1 - strspn(line->text, "0123456789");
}

enum roster_limit roster_space_check(const struct roster *r, const struct roster_line *line,
                                     const bool replaced[static ROSTER_LINES_MAX])
{
    size_t ordinary = 0, parameter_bytes = 0;
    int lines = 0, parameters = 0, sites = 0, snapshots = 0;

    /* This measures the roster as it would be, so the last round of the loop counts the new line. */
    for (int i = 0; i <= r->n; i++) {
        if (i < r->n && replaced[i])
            continue;
        const struct roster_line *l = i < r->n ? &r->line[i] : line;
        lines++;
        sites += l->kind == ROSTER_DOOR;
        snapshots += l->kind == ROSTER_SNAPSHOT;
        parameters += roster_is_parameter(l->kind);
        parameter_bytes += roster_is_parameter(l->kind) ? line_weight(l) : 0;
        ordinary += is_reserved(l->kind) ? 0 : line_weight(l);
    }

    if (sites > HOST_SITES_MAX)
        return ROSTER_LIMIT_SITES;
    if (parameters > ROSTER_PARAMETERS_MAX || parameter_bytes > ROSTER_PARAMETERS_TEXT)
        return ROSTER_LIMIT_PARAMETERS;
    if (snapshots > ROSTER_SNAPSHOTS_MAX)
        return ROSTER_LIMIT_SIZE;
    return lines > ROSTER_LINES_MAX || ordinary > ORDINARY_MAX ? ROSTER_LIMIT_SIZE : ROSTER_FITS;
}

struct usage {
    size_t bytes, weight; /* with and without version numbers; both include the reserved space */
    size_t parameter_bytes, parameter_weight;
};

static struct usage measure_usage(const struct roster *r, const struct cluster *c)
{
    size_t reserve = 0;
    for (int i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i].member;
        if (roster_version(r, ROSTER_REVOKE, m->id) == 0)
            reserve += REVOCATION_MAX;
        if (member_rotates(m))
            reserve += RETIREMENT_MAX;
    }

    struct usage u = {.bytes = sizeof ROSTER_HEADING + reserve, .weight = reserve};
    for (int i = 0; i < r->n; i++) {
        const struct roster_line *l = &r->line[i];
        u.bytes += strlen(l->text) + 1;
        u.weight += l->kind == ROSTER_SNAPSHOT ? 0 : line_weight(l);
        if (roster_is_parameter(l->kind)) {
            u.parameter_bytes += strlen(l->text) + 1;
            u.parameter_weight += line_weight(l);
        }
    }
    return u;
}

bool roster_space_admit(const struct roster *before, const struct cluster *cluster_before,
                        const struct roster *after, const struct cluster *cluster_after, struct problem *err)
{
    struct usage old = measure_usage(before, cluster_before), new = measure_usage(after, cluster_after);
    if (new.parameter_bytes > ROSTER_PARAMETERS_TEXT &&new.parameter_weight > old.parameter_weight)
        return roster_space_explain(ROSTER_LIMIT_PARAMETERS, err);
    /* A cluster that has lost its quorum must be able to recover, however full its roster is. */
    bool recovers = cluster_reform(cluster_after).epoch > cluster_reform(cluster_before).epoch;
    bool leaves_reserve =
        new.parameter_weight > old.parameter_weight ||
        cluster_count(cluster_after, true, true) > cluster_count(cluster_before, true, true);
    size_t limit = ROSTER_FRAME_MAX - (leaves_reserve ? SERVER_RESERVE : 0);
    if (new.bytes > limit &&new.weight > old.weight && !recovers)
        return roster_space_explain(ROSTER_LIMIT_SIZE, err);
    if (!snapshot_exists(after) && (cluster_after->n > MEMBERS_MAX || after->n_roots > ROSTER_ROOTS_RELEASED))
        return roster_space_explain(ROSTER_LIMIT_RELEASED, err);
    return true;
}

size_t roster_space_free(const struct roster *r, const struct cluster *c)
{
    size_t used = measure_usage(r, c).bytes + SERVER_RESERVE;
    return used < ROSTER_FRAME_MAX ? ROSTER_FRAME_MAX - used : 0;
}

static struct roster_gauge measure_entries(const char *name, const struct cluster *c, bool operators)
{
    size_t used = (size_t)cluster_count(c, operators, true);
    return (struct roster_gauge){name, used, operators ? OPERATORS_MAX : MEMBERS_MAX,
                                 used - (size_t)cluster_count(c, operators, false)};
}

static void add_usage(struct roster_gauge *gauge, size_t amount, bool removed)
{
    gauge->used += amount;
    gauge->removed += removed ? amount : 0;
}

void roster_space_measure(struct roster_gauge gauges[static ROSTER_GAUGES], const struct roster *r,
                          const struct cluster *c)
{
    struct roster_gauge names = {.name = "parameters", .limit = ROSTER_PARAMETERS_MAX},
                        bytes = {.name = "bytes of parameters", .limit = ROSTER_PARAMETERS_TEXT},
                        sites = {.name = "site keys", .limit = HOST_SITES_MAX};
    struct parameter_line p;
    struct site_key_line site_key;

    for (int i = 0; i < r->n; i++) {
        const struct roster_line *l = &r->line[i];
        if (roster_is_parameter(l->kind) && parameter_line_read(&p, l->text)) {
            bool is_unset = !p.has_value && !parameter_line_is_claim(l);
            add_usage(&names, 1, is_unset);
            add_usage(&bytes, strlen(l->text) + 1, is_unset);
        } else if (l->kind == ROSTER_DOOR && site_key_line_read(&site_key, l->text)) {
            add_usage(&sites, 1, site_key.n_keys == 0);
        }
    }

    gauges[0] = measure_entries("members", c, false);
    gauges[1] = measure_entries("operators", c, true);
    gauges[2] = names;
    gauges[3] = bytes;
    gauges[4] = sites;
    gauges[5] = (struct roster_gauge){ROSTER_GAUGE_ROTATIONS, (size_t)r->n_roots, ROSTER_ROOTS_MAX, 0};
}

bool roster_space_can_shrink(const struct roster *r, const struct cluster *c)
{
    struct roster_gauge gauges[ROSTER_GAUGES];
    size_t removed = 0, upgrades = 0;
    roster_space_measure(gauges, r, c);
    for (int i = 0; i < ROSTER_GAUGES; i++)
        removed += gauges[i].removed;
    for (int i = 0; i < r->n; i++)
        upgrades += r->line[i].kind == ROSTER_DATA;
    return removed > 0 || (upgrades > RENEWALS_MAX && !snapshot_exists(r));
}

bool roster_space_explain(enum roster_limit limit, struct problem *err)
{
    switch (limit) {
    case ROSTER_FITS: break;
    case ROSTER_LIMIT_SIZE:
        problem_fact(err, "the roster is full");
        problem_detail(err,
                       "The roster is the signed list of members, operators and parameters, and is "
                       "limited to %d kB. Keys can still be revoked while it is full.",
                       ROSTER_FRAME_MAX / 1024);
        return problem_hint(err, "Remove operators or unset parameters that are no longer needed, and run "
                                 "\"pgmesh root compact\".");
    case ROSTER_LIMIT_PARAMETERS:
        problem_fact(err, "too many cluster-wide parameters");
        problem_detail(err,
                       "The roster can store %d parameter names in %d kB. Parameters that were unset, "
                       "pg_hba rules and changes that await approval count too.",
                       ROSTER_PARAMETERS_MAX, ROSTER_PARAMETERS_TEXT / 1024);
        return problem_hint(
            err, "Run \"pgmesh root compact\" to reclaim the space of unset parameters, or set this "
                 "parameter in each server's node.conf: pg.NAME = VALUE.");
    case ROSTER_LIMIT_SITES:
        problem_fact(err, "too many site keys");
        problem_detail(err, "The cluster can store keys for at most %d sites.", HOST_SITES_MAX);
        return problem_hint(err,
                            "Remove a site's key with \"pgmesh hosts key --site SITE --remove\", and run "
                            "\"pgmesh root compact\".");
    case ROSTER_LIMIT_ROOTS:
        problem_fact(err, "the root key has been replaced the maximum number of times");
        problem_detail(err, "The root key of a cluster can be replaced %d times.", ROSTER_ROOTS_MAX);
        return problem_hint(err, "The current root key stays valid. If it was stolen, move the data to a "
                                 "new cluster.");
    case ROSTER_LIMIT_RELEASED:
        problem_fact(err, "the roster (the signed list of members and settings) must be compacted first");
        problem_detail(
            err,
            "Until \"pgmesh root compact\" is first run, the roster can hold at most %d members and "
            "operators, and %d rotations of the root key.",
            MEMBERS_MAX, ROSTER_ROOTS_RELEASED);
        return problem_hint(err,
                            "Upgrade all members and application hosts, and run \"pgmesh root compact\".");
    }
    return false;
}
