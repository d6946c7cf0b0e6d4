/* pods.c: see pods.h. */
#include "mesh/cli/kubernetes/pods.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/util/format.h"
#include "mesh/io/util/text.h"

/* A StatefulSet's name, a hyphen and a hash of ten characters must fit into a label. */
enum { STATEFUL_SET_NAME_MAX = 52 };
#define DATA_PARENT "/var/lib/pgmesh/postgresql/"

static bool check_label(const char *what, const char *name, struct problem *err)
{
    size_t n = strlen(name);
    if (n > 0 && n < PODS_NAMESPACE_SIZE && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == n &&
        name[0] != '-' && name[n - 1] != '-')
        return true;
    problem_fact(err, "%s \"%.80s\" is not a valid name in Kubernetes", what, name);
    return problem_detail(err, "A Kubernetes name has at most 63 lower-case letters, digits and hyphens, and "
                               "no hyphen at either end.");
}

static bool put_default(const struct plan *p, struct plan_member *m, const char *name, const char *value,
                        struct problem *err)
{
    return plan_value(p, m, name) != NULL || plan_put_value(m, name, value, err);
}

/* Votes and data share one volume so that they are lost together, and the chart's Services have fixed ports. */
static bool check_options(const struct plan *p, const struct plan_member *m, struct problem *err)
{
    static const char *const fixed[] = {"state_dir",   "control_socket", "cluster_file", "key_file",
                                        "listen",      "relay_listen",   "pg_port",      "user",
                                        "http_listen", "http_tls_cert"};

    const char *data = plan_value(p, m, "data_dir"), *option = m->n_pg > 0 ? "pg=" : NULL;
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
        if (plan_value(p, m, fixed[i]) != NULL)
            option = fixed[i];
    if (option != NULL) {
        problem_fact(err, "%s: \"%s\" cannot be set for a pod", m->where, option);
        return problem_detail(err, "The Helm chart and the container image require the default value.");
    }

    if (data == NULL || (strncmp(data, DATA_PARENT, strlen(DATA_PARENT)) == 0 && strstr(data, "..") == NULL))
        return true;
    problem_fact(err, "%s: data directory \"%s\" is not on the pod's volume", m->where, data);
    return problem_hint(err, "Omit data_dir, or choose a directory in " DATA_PARENT ".");
}

static bool plan_pod(const struct plan *p, struct plan_member *m, const char *kube_namespace,
                     struct problem *err)
{
    if (!check_label("member name", m->name, err) || !check_options(p, m, err))
        return false;
    if (text_choice("postgresql|rw|ro", m->name) >= 0) /* the data's directory, and the chart's Services */
        return problem_fact(err, "%s: the name \"%s\" is reserved in Kubernetes", m->where, m->name);
    if (strlen(p->cluster) + 1 + strlen(m->name) > STATEFUL_SET_NAME_MAX) {
        problem_fact(err, "%s: the name %s-%s is too long for Kubernetes", m->where, p->cluster, m->name);
        return problem_detail(err, "The maximum is %d characters.", STATEFUL_SET_NAME_MAX);
    }
    m->n_mesh = 1;
    m->mesh[0].port = PLAN_PORT;
    snprintf(m->mesh[0].host, sizeof m->mesh[0].host, "%s-%s.%s.svc", p->cluster, m->name, kube_namespace);
    if (!put_default(p, m, "http_listen", "0.0.0.0:8008", err))
        return false;
    return m->role != ROLE_DATABASE ||
           (put_default(p, m, "data_dir", text(DATA_PARENT "%s", p->cluster), err) &&
            put_default(p, m, "switchover_on_stop", "on", err));
}

bool pods_plan(struct plan *p, const char *kube_namespace, struct problem *err)
{
    if (p->cluster == NULL) /* plan_check() says so */
        return true;
    if (!check_label("cluster name", p->cluster, err) || !check_label("namespace", kube_namespace, err))
        return false;

    for (int i = 0; i < p->n_members; i++) {
        struct plan_member *m = &p->members[i];
        if (m->role == ROLE_OBSERVER) {
            problem_fact(err, "%s: observers are not supported in Kubernetes", m->where);
            return problem_hint(err, "Remove the observer. The Helm chart routes applications to the "
                                     "primary without one.");
        }
        if (m->n_mesh > 0 && m->role == ROLE_DATABASE) {
            problem_fact(err, "%s: an address cannot be specified for a database server in Kubernetes",
                         m->where);
            problem_detail(err, "Only a witness can be outside Kubernetes.");
            return problem_hint(err, "Specify the member without an address, as %s,database,%s.", m->name,
                                m->site);
        }

        if (m->n_mesh == 0 && !plan_pod(p, m, kube_namespace, err))
            return false;
    }
    return true;
}

bool pods_match_address(const struct cluster *c, const struct cluster_member *m, const char *kube_namespace)
{
    return m->n_mesh > 0 &&
           strcmp(m->mesh[0].host, text("%s-%s.%s.svc", c->name, m->member.name, kube_namespace)) == 0;
}

bool pods_include(const struct cluster *c, const struct cluster_member *m, const char *kube_namespace)
{
    return !m->member.revoked && pods_match_address(c, m, kube_namespace);
}

bool pods_find_namespace(const struct cluster *c, char out[static PODS_NAMESPACE_SIZE])
{
    for (int i = 0; i < c->n; i++) {
        const char *dot = c->members[i].n_mesh > 0 ? strchr(c->members[i].mesh[0].host, '.') : NULL;
        if (dot == NULL)
            continue;
        snprintf(out, PODS_NAMESPACE_SIZE, "%.*s", (int)strcspn(dot + 1, "."), dot + 1);
        if (pods_include(c, &c->members[i], out))
            return true;
    }
    return false;
}
