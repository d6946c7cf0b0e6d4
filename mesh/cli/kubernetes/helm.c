/* helm.c: see helm.h. */
#include "mesh/cli/kubernetes/helm.h"

#include <string.h>

#include "mesh/cli/kubernetes/pods.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/format.h"

bool helm_check(const struct cluster *c, const char *chart, struct problem *err)
{
    char kube_namespace[PODS_NAMESPACE_SIZE] = "", said[512] = "";
    pods_find_namespace(c, kube_namespace);
    const char *const show[] = {"show", "chart", chart, NULL};
    const char *const history[] = {"history", c->name, "--namespace", kube_namespace, "--max", "1", NULL};
    struct run r = {.program = "helm", .args = show, .output = {.at = said, .size = sizeof said}};
    if (!run_program(&r) && r.status == 127)
        return problem_fact(err, "helm is not installed");
    if (r.status != 0) {
        problem_fact(err, "helm could not read chart \"%s\"", chart);
    } else {
        r = (struct run){.program = "helm", .args = history, .output = {.at = said, .size = sizeof said}};
        if (run_program(&r))
            return true;
        problem_fact(err, "helm could not find release %s in namespace %s", c->name, kube_namespace);
    }
    return problem_detail(err, "%.*s", (int)strcspn(said, "\n"), said);
}

bool helm_upgrade(const struct cluster *c, const char *chart, const char *folder)
{
    char kube_namespace[PODS_NAMESPACE_SIZE] = "";
    pods_find_namespace(c, kube_namespace);
    const char *values = text("%s/values.yaml", folder);
    const char *const args[] = {
        "upgrade", c->name,     chart, "--namespace", kube_namespace, "--reuse-values", "--values",
        values,    "--timeout", "30m", NULL};
    return run_program(&(struct run){.program = "helm", .args = args});
}

bool helm_rehearse(const struct cluster *c, const char *chart, const char *folder, const char *changes,
                   struct problem *err)
{
    char kube_namespace[PODS_NAMESPACE_SIZE] = "", said[512] = "";
    char discarded[2]; /* The output contains the Secrets. */
    pods_find_namespace(c, kube_namespace);
    const char *values = text("%s/values.yaml", folder);
    const char *const args[] = {"upgrade",          c->name,    chart,  "--namespace", kube_namespace,
                                "--reuse-values",   "--values", values, "--set",       changes,
                                "--dry-run=server", NULL};
    if (run_program(&(struct run){.program = "helm",
                                  .args = args,
                                  .output = {.at = discarded, .size = sizeof discarded},
                                  .errors = {.at = said, .size = sizeof said}}))
        return true;
    const char *error = strstr(said, "Error: "); /* Warnings can precede it. */
    error = error != NULL ? error : said;
    problem_fact(err, "helm would refuse the new values of release %s", c->name);
    return problem_detail(err, "%.*s", (int)strcspn(error, "\n"), error);
}
