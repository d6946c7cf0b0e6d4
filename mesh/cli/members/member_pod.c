/* member_pod.c: see member_pod.h. */
#include "mesh/cli/members/member_pod.h"

#include <string.h>

#include "mesh/cli/common/problems.h"
#include "mesh/cli/kubernetes/chart_values.h"
#include "mesh/cli/kubernetes/pods.h"
#include "mesh/io/system/run.h"

static char kube_namespace[PODS_NAMESPACE_SIZE];

/* Runs helm; its output goes to `said` if that is given. */
static bool run_helm(const char *const *args, char *said, size_t size)
{
    struct run r = {.program = "helm", .args = args, .output = {.at = said, .size = size, .newest = true}};
    return run_program(&r);
}

/* A member cannot be taken back, so a wrong chart or release must show before it is added. */
static int check_release(struct order *o, const struct enlist *e)
{
    char said[512] = "";
    const char *const show[] = {"show", "chart", e->chart, NULL};
    const char *const status[] = {"history", o->cluster.name, "--namespace", kube_namespace, "--max", "1", NULL};
    bool has_chart = run_helm(show, said, sizeof said);
    if (has_chart && run_helm(status, said, sizeof said))
        return EXIT_OK;
    said[strcspn(said, "\n")] = '\0';
    return output_fail(&o->x->out, EXIT_REFUSED,
                       has_chart ? text("helm could not find release %s in namespace %s", o->cluster.name, kube_namespace)
                                 : text("helm could not read chart \"%s\"", e->chart),
                       said[0] != '\0' ? said : "helm is not installed, or printed no reason.", "Nothing was changed.");
}

static int deploy_pod(struct order *o, struct enlist *e)
{
    struct problem err = {0};
    char values[FILE_PATH_SIZE];
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    if (code != EXIT_OK)
        return code;
    if (!chart_values_update(e->kubernetes, &o->cluster, &o->roster, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    snprintf(values, sizeof values, "%s/values.yaml", e->kubernetes);
    output_text(&o->x->out, 2, "%s is a member of cluster %s; running helm upgrade", e->plan.members[0].name,
                o->cluster.name);
    fflush(o->x->out.to);
    const char *const upgrade[] = {"upgrade",        o->cluster.name, e->chart, "--namespace", kube_namespace,
                                   "--reuse-values", "--values",      values,   NULL};
    if (run_helm(upgrade, NULL, 0))
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_REFUSED, "helm upgrade failed",
                       text("%s is a member, but may have no pod yet.", e->plan.members[0].name),
                       "Correct the problem, and run the same command again to resume.");
}

/* The settings and passwords come from the directory of a database server, unless --like names one. */
static bool plan_member(struct order *o, struct enlist *e, struct problem *err)
{
    static char like[FILE_PATH_SIZE];
    if (!pods_find_namespace(&o->cluster, kube_namespace))
        return problem_fact(err, "no member of cluster %s runs in Kubernetes", o->cluster.name);
    for (int i = 0; e->like.folder == NULL && i < o->cluster.n; i++) {
        const struct cluster_member *m = &o->cluster.members[i];
        if (m->member.role != ROLE_DATABASE || !pods_include(&o->cluster, m, kube_namespace))
            continue;
        snprintf(like, sizeof like, "%s/%s", e->kubernetes, m->member.name);
        if (!inherit_open(&e->like, like, err))
            return false;
    }
    e->plan.cluster = o->cluster.name;
    return inherit_take_settings(&e->like, &e->plan, err) && pods_plan(&e->plan, kube_namespace, err) &&
           plan_check_one(&e->plan, err);
}

int member_pod_add(struct order *o, struct enlist *e, const char *spec)
{
    static char config[FILE_PATH_SIZE], root_key[FILE_PATH_SIZE], out[FILE_PATH_SIZE];
    struct inspect *x = o->x;
    struct problem err = {0};
    if (e->chart == NULL)
        return usage(x, "--kubernetes requires --chart", "Specify the chart that the cluster was installed from.");
    if (e->plan.out != NULL || e->sign != NULL || x->out.json)
        return usage(x, "--kubernetes cannot be used with --out, --sign or --output json", NULL);
    e->plan.has_pods = e->plan.no_vote_file = e->start = true;
    if (!plan_member_add(&e->plan, spec, text("%.60s", spec), &err))
        return output_problem(&x->out, EXIT_USAGE, &err);
    if (e->plan.members[0].n_mesh > 0)
        return usage(x, "a pod takes no address", "Omit --kubernetes to add a witness outside Kubernetes.");
    if (!file_path(config, e->kubernetes, "operator/pgmesh.conf") || !file_path(root_key, e->kubernetes, "root.key") ||
        !file_path(out, e->kubernetes, e->plan.members[0].name))
        return usage(x, "the directory path is too long", NULL);
    x->config = x->config != NULL ? x->config : config;
    x->key_passphrase = x->key_passphrase != NULL ? x->key_passphrase : e->root_key.passphrase_file;
    e->root_key.file = e->root_key.file != NULL ? e->root_key.file : root_key;
    e->plan.out = out;
    e->deliver = deploy_pod;
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;
    code = plan_member(o, e, &err) ? check_release(o, e) : output_problem(&x->out, EXIT_USAGE, &err);
    if (code == EXIT_OK)
        code = enlist_run(o, e);
    order_close(o);
    return code;
}
