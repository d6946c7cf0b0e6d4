/* pod_removal.c: see pod_removal.h. */
#include "mesh/cli/kubernetes/pod_removal.h"

#include <string.h>

#include "mesh/cli/kubernetes/chart_values.h"
#include "mesh/cli/kubernetes/helm.h"
#include "mesh/cli/kubernetes/pods.h"
#include "mesh/io/util/text.h"

/* The chart refuses a layout that cannot survive the loss of a site, and a revocation cannot be undone. */
static bool check_chart(const struct order *o, const struct pod_removal *r, struct problem *err)
{
    static struct cluster after;
    char values[(MEMBERS_MAX + 1) * (NAME_SIZE + sizeof ",members..external=true")];
    struct text t = {values, sizeof values, 0};

    after = o->cluster;
    for (struct cluster_member *m = after.members; m < after.members + after.n; m++)
        m->member.revoked = m->member.revoked || strcmp(m->member.name, r->name) == 0;
    text_put(&t, "members.%s.external=true", r->name);
    for (const struct cluster_member *m = after.members; m < after.members + after.n; m++)
        if (chart_values_include(&after, m))
            text_put(&t, ",members.%s.votes=%s", m->member.name,
                     chart_values_votes(r->folder, &after, &o->view, m) ? "true" : "false");

    if (!helm_check(&o->cluster, r->chart, err))
        return false;
    return helm_rehearse(&o->cluster, r->chart, r->folder, values, err) ||
           problem_hint(err,
                        "Nothing was changed. If the layout needs %s, first add another member, or "
                        "give one a vote with \"pgmesh member vote\".",
                        r->name);
}

/* The values are brought up to date first, because a witness outside Kubernetes is added without them. */
static bool check_values(const struct order *o, const struct pod_removal *r, const struct cluster *of_folder,
                         struct problem *err)
{
    if (memcmp(&of_folder->id, &o->cluster.id, sizeof of_folder->id) != 0) {
        problem_fact(err, "directory \"%s\" belongs to another cluster", r->folder);
        return problem_hint(err, "Omit --config, or specify the directory of that cluster.");
    }
    if (strcmp(o->view.primary, r->name) == 0) {
        problem_fact(err, "cannot remove %s: it is the primary", r->name);
        return problem_hint(err, "Run \"pgmesh switchover\" first.");
    }
    return chart_values_update(r->folder, &o->cluster, &o->roster, &o->view, err) &&
           (r->chart == NULL || check_chart(o, r, err));
}

int pod_removal_prepare(struct order *o, struct inspect *x, const struct pod_removal *r)
{
    static struct cluster of_folder;
    static char pod[2 * (size_t)NAME_SIZE + sizeof " --0 "];
    struct problem err = {0};
    if (!cluster_load(text("%s/operator/cluster", r->folder), &of_folder, &err)) {
        problem_hint(&err, "Specify the directory that \"pgmesh init --kubernetes\" created.");
        return output_problem(&x->out, EXIT_USAGE, &err);
    }
    /* A revoked member is cut off from the others, so it cannot tell whether they know of the revocation. */
    snprintf(pod, sizeof pod, " %s-%s-0 ", of_folder.name, r->name);
    x->avoided_command = pod;
    output_text(&x->out, 2, "checking whether %s can be removed", r->name);
    fflush(x->out.to);
    int code = order_look(o, x);
    if (code != EXIT_OK || order_target(o, r->name, false, &code) == NULL)
        return code;
    return check_values(o, r, &of_folder, &err) ? EXIT_OK : output_problem(&x->out, EXIT_REFUSED, &err);
}

static int deploy_values(const struct order *o, const struct pod_removal *r)
{
    const struct cluster *c = &o->cluster;
    const struct cluster_member *m = cluster_find(c, r->name);
    struct output *out = &o->x->out;
    char kube_namespace[PODS_NAMESPACE_SIZE];
    struct problem err = {0};

    if (!chart_values_update(r->folder, c, &o->roster, &o->view, &err))
        return output_problem(out, EXIT_REFUSED, &err);
    output_text(out, 2, "%s is no longer a member of cluster %s; %s", r->name, c->name,
                r->chart != NULL ? "running helm upgrade"
                                 : text("now deploy the new values in \"%s\"", r->folder));
    fflush(out->to);

    if (r->chart != NULL && !helm_upgrade(c, r->chart, r->folder))
        return output_fail(
            out, EXIT_REFUSED, "helm upgrade failed",
            text("%s was removed from the cluster, but its pod may still exist and block drains.", r->name),
            "Correct the problem, and run the same command again to resume.");

    if (m != NULL && pods_find_namespace(c, kube_namespace) && pods_match_address(c, m, kube_namespace)) {
        output_text(out, 2, "The volume of %s is kept. To delete it, run:", r->name);
        fprintf(out->to, "    kubectl --namespace %s delete pvc/data-%s-%s-0\n", kube_namespace, c->name,
                r->name);
    }
    return EXIT_OK;
}

int pod_removal_finish(struct order *o, struct inspect *x, const struct pod_removal *r)
{
    int code = order_look(o, x);
    return code == EXIT_OK ? deploy_values(o, r) : code;
}
