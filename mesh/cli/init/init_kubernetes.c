/* init_kubernetes.c: the end of "pgmesh init --kubernetes": the first start, and what to run next.
 *
 * Whatever Kubernetes keeps, it can run again: a Job, a hook, a Secret.  So the first start does not come from there.  It
 * comes from one process on the operator's machine, which waits for the pods, signs it once, and exits. */
#include "mesh/cli/init/init.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/kubernetes/pods.h"
#include "mesh/cli/spec/start_service.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/file_tree.h"

#define WAIT "30min"
enum { PASSPHRASE_FD = 3 };

bool init_kubernetes_check(struct problem *err)
{
    const char *const args[] = {"-c", "command -v kubectl >/dev/null", NULL};
    if (run_program(&(struct run){.program = "/bin/sh", .args = args}))
        return true;
    problem_fact(err, "kubectl is not installed");
    problem_detail(err, "pgmesh starts the cluster and reaches its members through \"kubectl exec\".");
    return problem_hint(
        err, "Install kubectl, or use --no-start and run \"pgmesh start\" on a machine that has it.");
}

/* The child keeps none of our descriptors, so that a pipe or a terminal does not wait for it. */
static void become_starter(const char *program, const char *config, int log, int passphrase)
{
    const char *argv[] = {"pgmesh", "start", "--wait", WAIT, "--config", config, "--key-passphrase-file",
                          "fd:3",   NULL};
    int nothing = open("/dev/null", O_RDONLY);
    if (setsid() >= 0 && dup2(nothing, STDIN_FILENO) >= 0 && dup2(log, STDOUT_FILENO) >= 0 &&
        dup2(log, STDERR_FILENO) >= 0 && dup2(passphrase, PASSPHRASE_FD) >= 0 &&
        fcntl(PASSPHRASE_FD, F_SETFD, 0) == 0) {
        close_range(PASSPHRASE_FD + 1, ~0U, 0);
        execv(program, (char *const *)argv);
    }
    _exit(127);
}

static pid_t spawn_starter(const struct made *made)
{
    const char *out = made->plan->out,
               *secret = made->operator_passphrase ? made->operator_passphrase->text : "";
    char program[FILE_PATH_SIZE];
    int ends[2];
    if (!reexec_find_program(program) || pipe2(ends, O_CLOEXEC) != 0)
        return -1;
    int log = open(text("%s/start.log", out), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    bool ready =
        log >= 0 && file_write_all(ends[1], secret, strlen(secret)) && file_write_all(ends[1], "\n", 1);
    pid_t pid = ready ? fork() : -1;
    if (pid == 0)
        become_starter(program, text("%s/operator/pgmesh.conf", out), log, ends[0]);
    file_close(ends[0]);
    file_close(ends[1]);
    file_close(log);
    return pid;
}

pid_t init_kubernetes_start(struct inspect *x, const struct made *made)
{
    struct problem unused;
    pid_t pid = spawn_starter(made);
    if (pid < 0) {
        output_notice(&x->out, text("could not run \"pgmesh start\" in the background: %s", strerror(errno)),
                      "Run it yourself after \"helm install\".");
        return 0;
    }
    const char *line = text("%d\n", (int)pid);
    file_replace_at_once(text("%s/start.pid", made->plan->out), line, strlen(line), 0644, &unused);
    return pid;
}

void init_kubernetes_tell(struct output *out, const struct made *made, pid_t starter)
{
    const struct cluster *c = &made->cluster;
    const char *folder = made->plan->out;
    char kube_namespace[PODS_NAMESPACE_SIZE];
    pods_find_namespace(c, kube_namespace);

    output_text(out, 2,
                "Install the Helm chart, replacing CHART with its location (packaging/kubernetes in "
                "the pgmesh source) and IMAGE with the pgmesh image in your registry:");
    output_blank(out);
    fprintf(out->to,
            "    helm install %s CHART --namespace %s --create-namespace --values %s --set image=IMAGE%s\n",
            c->name, kube_namespace, start_quote_word(text("%s/values.yaml", folder)),
            made->plan->n_members == 1 ? ",development=true" : ",port.everyNode=true");
    output_blank(out);

    for (int i = 0; i + 1 < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        if (!pods_include(c, m, kube_namespace))
            output_text(out, 2, "Copy \"%s/%s\" to %s, and run there: pgmesh-member add %s --start", folder,
                        m->member.name, m->mesh[0].host, m->member.name);
    }

    if (starter != 0)
        output_text(out, 2,
                    "Process %d on this machine waits up to " WAIT
                    " for the members, starts the cluster once, and "
                    "exits. Its log is \"%s/start.log\".",
                    (int)starter, folder);
    else
        output_text(out, 2, "When the members are running, start the cluster with \"pgmesh start\".");

    output_text(out, 2, "To run pgmesh commands from this machine:");
    output_blank(out);
    fprintf(out->to, "    export PGMESH_CONFIG=%s\n",
            start_quote_word(text("%s/operator/pgmesh.conf", folder)));
    output_blank(out);
}
