/* roster_base.h: one cluster and its roster, and the lines that tests merge into it. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_ROSTER_BASE_H
#define PGMESH_TESTS_UNIT_SUPPORT_ROSTER_BASE_H

#include "mesh/io/cluster/roster.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/suite.h"

static struct cluster_base base;
static struct cluster cluster;
static struct roster roster;
static struct problem problem;
static char text_now[ROSTER_MAX], line[ROSTER_LINE_SIZE];

/* A fourth voter to be, certified. */
static inline struct cluster_member newcomer(member_id id, const char *name)
{
    struct cluster_member m = {.n_mesh = 1, .mesh = {{.host = "10.0.0.9", .port = 7400}}};
    struct key key;
    keys_generate(&key, NULL);
    m.member.id = id;
    m.member.role = ROLE_WITNESS;
    strcpy(m.member.name, name);
    strcpy(m.member.site, "lux");
    memcpy(m.member.key, key.public, KEY_SIZE);
    cluster_certify(&base.cluster, &m, &base.root);
    return m;
}
static inline void fresh(void)
{
    cluster_base_make(&base);
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster);
}
static inline bool merge(const char *text, int *news)
{
    memset(&problem, 0, sizeof problem);
    return roster_merge(&roster, &cluster, text, strlen(text), "roster", news, &problem);
}
static inline bool merge_line(const char *one, int *news)
{
    snprintf(text_now, sizeof text_now, "pgmesh-roster 1\n%s\n", one);
    return merge(text_now, news);
}
static inline void sign(member_id id, const char *name, uint64_t version, const struct key *key)
{
    struct cluster_member m = newcomer(id, name);
    roster_sign_member(line, &base.cluster, &m, version, key);
}

#endif
