/* make.c: the part of make.h that happens in memory. */
#include "mesh/cli/spec/make.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/node_check.h"
#include "mesh/cli/common/output.h"
#include "mesh/io/config/config_table.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/storage/foreign_data.h"

bool make_target_free(const char *out, struct problem *err)
{
    DIR *folder = opendir(out);
    int entries = 0;
    if (folder == NULL && errno == ENOENT)
        return true;
    if (folder == NULL) {
        problem_fact(err, "could not create directory \"%s\"", out);
        return problem_detail(err, "%s.", strerror(errno));
    }
    for (struct dirent *e = readdir(folder); e != NULL; e = readdir(folder))
        entries += strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
    closedir(folder);
    if (entries == 0)
        return true;
    problem_fact(err, "\"%s\" exists and is not empty", out);
    problem_detail(err, "Existing files are never overwritten, because a lost key cannot be re-created.");
    return problem_hint(
        err, "Choose another directory with --out, or remove this one if no member was ever started from it.");
}

/* The register's first value: all that is agreed before anybody has voted. */
static void first_record(struct record *r, const struct plan *p, const struct cluster *c)
{
    memset(r, 0, sizeof *r);
    keys_random(r->nonce, sizeof r->nonce);
    r->version = 1;
    r->term = 1;
    r->durability = p->durability;
    r->commit_sites = p->commit_sites;
    r->lease_ms_max = p->lease_ms_max;
    plan_voters(p, &r->voters);
    for (int i = 0; i < r->voters.n; i++)
        memcpy(r->voters.v[i].key, c->members[r->voters.v[i].id - 1].member.key, KEY_SIZE);
    for (int i = 0; i < p->n_members; i++)
        if (p->members[i].role == ROLE_DATABASE)
            r->databases[r->n_databases++] = (member_id)(i + 1);
    r->primary = cluster_find(c, p->primary)->member.id;
    r->primary_dir = keys_random_u64();
}

struct cluster_member *make_member(struct made *made, const char *name, enum role role, const char *site)
{
    struct cluster *c = &made->cluster;
    struct cluster_member *m = &c->members[c->n];
    struct key key;
    memset(m, 0, sizeof *m);
    keys_generate(&key, made->seeds[c->n]);
    m->member.id = cluster_next_id(c);
    snprintf(m->member.name, sizeof m->member.name, "%s", name);
    m->member.role = role;
    snprintf(m->member.site, sizeof m->member.site, "%s", site);
    memcpy(m->member.key, key.public, KEY_SIZE);
    keys_wipe(&key, sizeof key);
    c->n++;
    return m;
}

void make_addresses(struct cluster_member *m, const struct plan_member *from)
{
    m->n_mesh = (uint8_t)from->n_mesh;
    memcpy(m->mesh, from->mesh, sizeof m->mesh);
    m->n_pg = (uint8_t)from->n_pg;
    memcpy(m->pg, from->pg, sizeof m->pg);
    m->has_app = from->has_app;
    m->app = from->has_app ? from->app : from->pg[0];
}

/* ---- node.conf -------------------------------------------------------------------------------------------------- */

static bool overridden(const struct plan_member *m, const char *name)
{
    return plan_find_value(m->values, m->n_values, name) != NULL && config_find_option(name)->type != CONFIG_HBA;
}

/* Options of PostgreSQL and its fence mean nothing to members without a database: --set is for whom it concerns. */
static bool concerns(const struct plan_member *m, const char *name)
{
    const char *group = config_find_option(name)->group;
    if (strcmp(name, "keep_wal") == 0)
        return m->role == ROLE_WITNESS;
    return m->role == ROLE_DATABASE ||
           (group != config_find_option("data_dir")->group && group != config_find_option("cgroup")->group);
}

static void node_conf_print(FILE *out, const struct plan *p, const struct plan_member *m, bool is_new)
{
    struct config_value set[CONFIG_OPTIONS_MAX + PLAN_COMMON_MAX + PLAN_VALUES_MAX];
    size_t n = 0;
    set[n++] = (struct config_value){"member", m->name};
    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++) {
        bool applies = is_new && m->role == ROLE_DATABASE && o->when_new != NULL &&
                       (o->when_adopted || p->bootstrap != CONFIG_BOOTSTRAP_ADOPT);
        if (applies && plan_value(p, m, o->name) == NULL)
            set[n++] = (struct config_value){o->name, o->when_new};
    }
    for (int i = 0; i < p->n_common; i++)
        if (!overridden(m, p->common[i].name) && concerns(m, p->common[i].name))
            set[n++] = (struct config_value){p->common[i].name, p->common[i].value};
    for (int i = 0; i < m->n_values; i++)
        set[n++] = (struct config_value){m->values[i].name, m->values[i].value};
    fprintf(out, "# %s, %s in site %s of cluster %s\n", m->name, cluster_role_name(m->role), m->site,
            p->cluster);
    if (p->adopted_id != 0 && m->role == ROLE_DATABASE)
        fprintf(out, FOREIGN_DATA_COMMENT "%llu\n", (unsigned long long)p->adopted_id);
    if (p->adopted_options[0] != '\0' && m->role == ROLE_DATABASE)
        fprintf(out, "# Copied from the adopted server:%s\n", p->adopted_options);
    config_print_sample(out, set, n);
}

/* PostgreSQL's opinion of what is set for it, as far as one is installed here.  Most members have the same settings: they are
 * judged once. */
static bool ask_postgres(const struct made *made, int i, const struct config *c, struct problem *err)
{
    static struct config last;
    char file[] = "/tmp/pgmesh-node.conf-XXXXXX";
    if ((c->n_parameters + c->n_hba == 0 && !c->follow_from[0]) ||
        (c->n_parameters == last.n_parameters && c->n_hba == last.n_hba &&
         strcmp(c->follow_from, last.follow_from) == 0 &&
         memcmp(c->parameters, last.parameters, sizeof last.parameters) == 0 &&
         memcmp(c->hba, last.hba, sizeof last.hba) == 0))
        return true;
    int fd = mkstemp(file);
    if (fd < 0)
        return true;
    bool written = file_write_all(fd, made->node_conf[i], made->node_conf_len[i]);
    close(fd);
    bool good = !written || node_check_config(file, false, c->file, err) != NODE_BAD;
    unlink(file);
    last = *c;
    return good;
}

/* The text must pass what the daemon will ask of it; what is wrong came from an argument. */
static bool node_conf_check(const struct made *made, const struct plan *p, int i, struct problem *err)
{
    static struct config config;
    const struct plan_member *m = &p->members[i];
    const char *path = text("%s/%s/node.conf", p->out, m->name);
    if (config_parse(made->node_conf[i], made->node_conf_len[i], path, &config, err) &&
        config_check_cluster(&config, &made->cluster, err) &&
        (m->role != ROLE_DATABASE || ask_postgres(made, i, &config, err)))
        return true;
    /* There is no such file yet: the complaint names the argument in the place of file and line. */
    char fact[sizeof err->fact];
    snprintf(fact, sizeof fact, "%s (or --set): %.200s", m->where, err->fact + err->place);
    memcpy(err->fact, fact, sizeof fact);
    return false;
}

bool make_node_conf(struct made *made, const struct plan *p, int i, bool is_new, struct problem *err)
{
    made->plan = p;
    FILE *out = open_memstream(&made->node_conf[i], &made->node_conf_len[i]);
    if (out == NULL)
        return problem_fact(err, "out of memory");
    node_conf_print(out, p, &p->members[i], is_new);
    fclose(out);
    return node_conf_check(made, p, i, err);
}

bool make_all(struct made *made, const struct plan *p, struct problem *err)
{
    const char *why;
    struct cluster *c = &made->cluster;
    memset(made, 0, sizeof *made);
    keys_begin();
    keys_generate(&made->root, NULL);
    snprintf(c->name, sizeof c->name, "%s", p->cluster);
    for (const struct plan_member *m = p->members; m < p->members + p->n_members; m++)
        make_addresses(make_member(made, m->name, m->role, m->site), m);
    make_member(made, p->operator_name, ROLE_ADMIN, plan_find(p, p->primary)->site);
    first_record(&c->first, p, c);
    if (!record_valid(&c->first, &why)) {
        problem_fact(err, "could not build the initial cluster state");
        return problem_detail(err, "%s.", why);
    }
    cluster_sign_record(c, &made->root);
    for (int i = 0; i < c->n; i++)
        cluster_certify(c, &c->members[i], &made->root);
    for (int i = 0; i < p->n_members; i++)
        if (!make_node_conf(made, p, i, true, err))
            return false;
    return true;
}

void make_close(struct made *made)
{
    keys_wipe(&made->root, sizeof made->root);
    keys_wipe(made->seeds, sizeof made->seeds);
    for (int i = 0; i < MEMBERS_MAX; i++)
        free(made->node_conf[i]);
}
