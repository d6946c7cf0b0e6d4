/* helm.c: see helm.h. */
#include "mesh/cli/kubernetes/helm.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/kubernetes/pods.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/format.h"

/* Helm keeps a revision compressed in a Secret of at most 1 MB. */
enum { ANSWER_MAX = 8 << 20 };

/* Returns what helm prints, or NULL if that is not JSON. */
static json_t *ask_helm(const char *const *args)
{
    char ignored[2], *said = malloc(ANSWER_MAX);
    struct run r = {.program = "helm",
                    .args = args,
                    .output = {.at = said, .size = ANSWER_MAX},
                    .errors = {.at = ignored, .size = sizeof ignored}};

    json_t *answer = said != NULL && run_program(&r) ? json_loads(said, 0, NULL) : NULL;
    free(said);
    return answer;
}

/* Returns the values of a revision, without those that pgmesh writes. */
static json_t *read_own_values(const char *release, const char *kube_namespace, int number)
{
    static const char *const written[] = {"members", "hostsToken", "applicationPassword"};
    const char *revision = text("%d", number);
    const char *const args[] = {"get",        "values", release,    "--namespace", kube_namespace,
                                "--revision", revision, "--output", "json",        NULL};

    json_t *values = ask_helm(args);
    for (size_t i = 0; i < sizeof written / sizeof *written; i++)
        json_object_del(values, written[i]);
    return values;
}

/* Helm reuses the values of the last revision that has succeeded.  One that has failed may be in force all the same, as after a
 * timeout, and we would silently undo it. */
static bool check_last_upgrade(const char *release, const char *kube_namespace, struct problem *err)
{
    const char *const args[] = {"history", release, "--namespace", kube_namespace, "--output", "json", NULL};
    json_auto_t *history = ask_helm(args);
    const char *status = "";
    int last = 0, deployed = 0;

    if (!json_is_array(history)) {
        problem_fact(err, "helm could not list the revisions of release %s", release);
        return problem_hint(err, "Run \"helm history %s --namespace %s\" to see why.", release,
                            kube_namespace);
    }

    for (size_t i = 0; i < json_array_size(history); i++) {
        json_unpack(json_array_get(history, i), "{s:i,s:s}", "revision", &last, "status", &status);
        if (strcmp(status, "deployed") == 0)
            deployed = last;
    }
    if (deployed == 0 || strcmp(status, "failed") != 0)
        return true;

    /* An upgrade of our own has changed nothing else, and can be repeated. */
    json_auto_t *tried = read_own_values(release, kube_namespace, last);
    json_auto_t *reused = read_own_values(release, kube_namespace, deployed);
    if (json_equal(tried, reused))
        return true;

    problem_fact(err, "the last upgrade of release %s has failed", release);
    problem_detail(err, "Its values may be in force, and this command would undo them.");
    return problem_hint(err, "First repeat that upgrade until it succeeds, or run \"helm rollback\".");
}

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
            return check_last_upgrade(c->name, kube_namespace, err);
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
