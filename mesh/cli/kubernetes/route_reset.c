/* route_reset.c: see route_reset.h. */
#include "mesh/cli/kubernetes/route_reset.h"

#include <string.h>

#include "mesh/io/system/run.h"

enum { KUBECTL_MS = 30000 };

/* Returns the words of the control command before "exec", which choose the context and the namespace, or NULL. */
static const char *find_kubectl(const struct client *c)
{
    const char *command = c->commands.n > 0 ? c->commands.of[c->commands.preferred] : "";
    const char *verb = strstr(command, " exec "), *program = strstr(command, "kubectl");

    return verb != NULL && program != NULL && program < verb ? text("%.*s", (int)(verb - command), command)
                                                             : NULL;
}

/* Returns the beginning of the output, or NULL if the command has failed. */
static const char *run_kubectl(const struct client *c, const char *arguments)
{
    static char said[64];
    char ignored[2];
    const char *const args[] = {"-c", text("%s %s", find_kubectl(c), arguments), NULL};
    struct run r = {.program = "/bin/sh",
                    .args = args,
                    .timeout_ms = KUBECTL_MS,
                    .output = {.at = said, .size = sizeof said},
                    .errors = {.at = ignored, .size = sizeof ignored}};

    said[0] = '\0';
    return run_program(&r) ? said : NULL;
}

void route_reset_run(struct order *o)
{
    const struct client *c = &o->client;
    const char *name = o->cluster.name;

    if (find_kubectl(c) == NULL)
        return;
    const char *term =
        run_kubectl(c, text("get service %s-rw -o 'jsonpath={.metadata.annotations.pgmesh/term}'", name));
    if (term == NULL || *term == '\0')
        return;

    /* The annotation goes last, so that an interrupted command leaves the sign for the next one. */
    bool is_reset =
        run_kubectl(c, text("delete pod -l pgmesh/cluster=%s,pgmesh/role=port --wait=false", name)) != NULL &&
        run_kubectl(c, text("annotate service %s-rw pgmesh/term-", name)) != NULL;

    if (is_reset)
        output_notice(&o->x->out,
                      "the cluster has run before, so its Service was reset and its proxy pods are replaced",
                      "Also replace every pod that has pgmesh as a sidecar.");
    else
        output_notice(
            &o->x->out, "the cluster has run before, and kubectl could not reset its routing",
            text("Remove the annotation pgmesh/term from Service %s-rw, and delete the proxy pods and every "
                 "pod that has pgmesh as a sidecar.",
                 name));
}
