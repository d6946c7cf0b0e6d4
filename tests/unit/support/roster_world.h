/* roster_world.h: a cluster whose roster changes as the commands change it, and members that store copies of it. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_ROSTER_WORLD_H
#define PGMESH_TESTS_UNIT_SUPPORT_ROSTER_WORLD_H

#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"

enum { NUMBERS = 400, ADMIN = OPS + 1 };

struct copy {
    struct roster roster;
    struct cluster cluster;
    const char *state_dir;
};

static struct cluster_base base;
static struct copy here; /* the member that receives the commands */
static struct key root, keys[NUMBERS];
static struct step current; /* the decided record */
static struct compaction compaction;
static struct problem problem;
static char line[ROSTER_LINE_SIZE];

static inline void copy_open(struct copy *m, const char *name)
{
    m->cluster = base.cluster;
    roster_clear(&m->roster);
    static char paths[4][256];
    static int next;
    char *path = paths[next++ % 4];
    snprintf(path, sizeof paths[0], "%s", scratch_path(name));
    m->state_dir = path;
    ck_assert_int_eq(mkdir(path, 0700), 0);
}

static inline void world_open(void)
{
    scratch_open();
    cluster_base_make(&base);
    base.cluster.n_first = base.cluster.n;
    root = base.root;
    memcpy(keys + 1, base.keys, sizeof base.keys);
    current = (struct step){.record = base.cluster.first};
    copy_open(&here, "here");
}

static inline bool take_text(struct copy *m, const char *text, bool command)
{
    int news;
    struct roster_change change = {text, strlen(text), "test", m->state_dir, command, NULL};
    return roster_change_apply(&m->roster, &m->cluster, &change, &news, &problem);
}

static inline bool take_lines(struct copy *m, const char *lines, bool command)
{
    static char text[ROSTER_MAX + sizeof ROSTER_HEADING + 2];
    snprintf(text, sizeof text, ROSTER_HEADING "\n%s\n", lines);
    return take_text(m, text, command);
}

static inline void submit(const char *lines)
{
    ck_assert_msg(take_lines(&here, lines, true), "%s", problem.fact);
}

/* The caller frees the text. */
static inline char *copy_text(const struct copy *m)
{
    char *text = calloc(1, ROSTER_MAX + 1);
    roster_text(&m->roster, text);
    return text;
}

static inline bool gossip(const struct copy *from, struct copy *to)
{
    char *text = copy_text(from);
    bool taken = take_text(to, text, false);
    free(text);
    return taken;
}

/* A restart must find the same roster and members. */
static inline void assert_reloads(const struct copy *m)
{
    static struct copy again;
    again.cluster = base.cluster;
    ck_assert_msg(roster_load(&again.roster, &again.cluster, m->state_dir, &problem), "%s", problem.fact);
    ck_assert(again.roster.digest == m->roster.digest && again.cluster.n == m->cluster.n);
    ck_assert_int_eq(cluster_next_id(&again.cluster), cluster_next_id(&m->cluster));
}

static inline bool is_valid(const struct copy *m, member_id id)
{
    const struct cluster_member *found = cluster_member(&m->cluster, id);
    return found != NULL && !found->member.revoked;
}

static inline const char *sign_entry(struct cluster_member *m)
{
    cluster_certify(&here.cluster, m, &root);
    roster_sign_member(line, &here.cluster, m, here.roster.version + 1, &root);
    return line;
}

static inline struct cluster_member make_entry(const char *name, enum role role)
{
    struct cluster_member m = role_is_person(role) ? base.cluster.members[OPS] : base.cluster.members[WIT1];
    m.member.id = cluster_next_id(&here.cluster);
    m.member.role = role;
    ck_assert_int_lt(m.member.id, NUMBERS);
    snprintf(m.member.name, sizeof m.member.name, "%s", name);
    keys_generate(&keys[m.member.id], NULL);
    memcpy(m.member.key, keys[m.member.id].public, KEY_SIZE);
    return m;
}

static inline member_id add_entry(const char *name, enum role role)
{
    struct cluster_member m = make_entry(name, role);
    submit(sign_entry(&m));
    return m.member.id;
}

static inline const char *sign_revocation(member_id id)
{
    roster_sign_revocation(line, &here.cluster, id, here.roster.version + 1, &root);
    return line;
}

static inline const char *sign_parameter(const struct copy *m, member_id who, const char *name,
                                         const char *value)
{
    parameter_sign(line, &m->cluster, who, name, value, false, parameters_version(&m->roster), &keys[who]);
    return line;
}

static inline const char *find_parameter(const struct copy *m, const char *name)
{
    static struct parameters all;
    parameters_of_roster(&all, &m->roster);
    const struct config_parameter *found = parameters_find(&all, name);
    return found ? found->value : "";
}

static inline const char *sign_site(const struct copy *m, const char *site, bool open)
{
    struct site_key_line site_key = {.who = ADMIN, .number = 1, .n_keys = open};
    snprintf(site_key.site, sizeof site_key.site, "%s", site);
    site_key_sign(line, &m->cluster, &site_key, site_keys_version(&m->roster), &keys[ADMIN]);
    return line;
}

static inline int count_open_sites(const struct copy *m)
{
    struct site_key_line site_keys[HOST_SITES_MAX];
    int open = 0;
    for (int i = site_keys_of_roster(site_keys, &m->roster); i-- > 0;)
        open += site_keys[i].n_keys > 0;
    return open;
}

static inline void compact(struct copy *m)
{
    compaction.ballot = current.ballot;
    compaction.record = &current.record;
    ck_assert(roster_compact(&compaction, &m->roster, &m->cluster, &root));
    ck_assert_msg(take_lines(m, compaction.lines, true), "%s", problem.fact);
}

#endif
