/* main.c: pgmesh-witness, a voter without a database: for one cluster, or for several in one process. */
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/cluster/service_user.h"
#include "mesh/io/system/process.h"

#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file.h"
#include "witness/keeper.h"
#include "witness/seed.h"

#include <errno.h>
#include <getopt.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

static const char program[] = "pgmesh-witness";

static void help(void)
{
    printf(
        "%s votes in elections of the primary. It stores no data, except encrypted WAL with keep_wal.\n"
        "Run it in a third site, so that a majority remains if either of the other two is lost.\n\n"
        "Usage:\n"
        "  %s --config DIR/node.conf [--config OTHER/node.conf ...]\n\n"
        "  -c, --config FILE   node.conf of a witness, created by \"pgmesh init\"; repeat for each cluster,\n"
        "                      at most %d. An error in one cluster does not affect the others.\n"
        "      --check         check configuration, cluster file, key, addresses and ports, and exit\n"
        "      --show OPTION   print the effective value of an option, or the member's \"role\"\n"
        "      --version       print the version\n"
        "      --help          show this help\n\n"
        "SIGHUP reloads the configuration if it is valid. SIGTERM stops the program.\n"
        "Exit status: 0 success; 1 failure; 2 invalid usage; 3 another process is "
        "running\n"
        "as this member (do not restart).\n\n",
        program, program, LOOP_CLUSTERS_MAX);
    config_print_help(stdout);
}

static int failed(const struct problem *problem)
{
    problem_print(stderr, program, problem);
    return 1;
}

/* false: the exit status stands in *status. */
static bool arguments(int argc, char **argv, const char **files, int *n, bool *check, const char **show,
                      int *status)
{
    enum { CHECK = 256, SHOW, VERSION, HELP };
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'}, {"check", no_argument, NULL, CHECK},
        {"show", required_argument, NULL, SHOW},  {"version", no_argument, NULL, VERSION},
        {"help", no_argument, NULL, HELP},        {NULL, 0, NULL, 0}};
    *status = 0;
    for (int option; (option = getopt_long(argc, argv, "c:", options, NULL)) != -1;) {
        switch (option) {
        case 'c':
            if (*n == LOOP_CLUSTERS_MAX) {
                *status = problem_usage(program, "too many clusters for one process: use fewer --config "
                                                 "options");
                return false;
            }
            files[(*n)++] = optarg;
            break;
        case CHECK: *check = true; break;
        case SHOW: *show = optarg; break;
        case VERSION: printf("%s (pgmesh) %s\n", program, PGMESH_VERSION); return false;
        case HELP: help(); return false;
        default: *status = problem_usage(program, "invalid arguments"); return false;
        }
    }
    if (optind < argc)
        *status = problem_usage(program, "too many command-line arguments");
    else if (*n == 0)
        *status = problem_usage(program, "--config is required");
    return *status == 0;
}

enum {
    CHECK_MS = 60000,
    ARGS_MAX = 2 * LOOP_CLUSTERS_MAX + 2 /* --check, "--config FILE" for each cluster, "--" */
};

/* SIGTERM and SIGINT stop a witness; SIGHUP makes it begin anew with its files as they are then, if it can.  A thread of its
 * own waits for them, since looking at the files takes longer than a heartbeat. */
static struct {
    struct loop *loop;
    char *const *argv;
    const char *state_dir; /* where a container leaves its objection */
    sigset_t signals;
    bool again;
} watched;

/* Could a witness start with the files as they are now?  What speaks against it is logged. */
static bool check_files(void)
{
    char self[FILE_PATH_SIZE], good[1], errors[1024] = "";
    const char *args[ARGS_MAX + 1] = {"--check"};
    int n = 1;
    for (char *const *a = watched.argv + 1; *a && n < ARGS_MAX; a++)
        args[n++] = *a;

    struct run check = {.program = self,
                        .args = args,
                        .timeout_ms = CHECK_MS,
                        .output = {.at = good, .size = sizeof good}, /* a line for each file that is right */
                        .errors = {.at = errors, .size = sizeof errors, .newest = true}};
    struct problem problem = {0};
    if (!reexec_check_container(watched.state_dir, &problem))
        snprintf(errors, sizeof errors, "%s", problem.fact);
    else if (reexec_find_program(self) && run_program(&check))
        return true;

    for (char *end = strchr(errors, '\n'); end; end = strchr(end, '\n'))
        *end = ' ';
    log_event(LOG_LEVEL_ERROR, "reload_refused", "reload failed: keeping the previous configuration: %s",
              errors);
    loop_note_refused_reload(watched.loop);
    return false;
}

static void *watch_signals(void *arg)
{
    int number = 0;
    (void)arg;
    do {
        while (sigwait(&watched.signals, &number) != 0) {
        }
    } while (number == SIGHUP && !check_files());
    watched.again = number == SIGHUP;
    if (number == SIGHUP) {
        log_event(LOG_LEVEL_INFO, "reload", "restarting to reload the configuration");
        loop_stop_for_reload(watched.loop);
    } else {
        loop_stop(watched.loop);
    }
    return NULL;
}

static int serve(struct loop_options *options, struct problem *problem)
{
    pthread_t watcher;
    const struct config *first = &options->folders[0]->config;
    log_open(program, first->log_level, first->log_format);
    process_harden(first->realtime);
    options->realtime = first->realtime;
    watched.signals = process_block_signals(); /* before any thread starts, so that all inherit this */
    struct loop *loop = keeper_prepare_all(options, problem) ? loop_open(options, problem) : NULL;
    if (loop == NULL) {
        log_refusal(program, first->file, false, problem);
        return 1;
    }
    watched.loop = loop;
    watched.state_dir = first->state_dir;
    if (!keeper_start_all(loop) || !workers_start_joinable(&watcher, watch_signals, NULL, 0)) {
        log_event(LOG_LEVEL_ERROR, "start", "could not start a thread: %s", strerror(errno));
        return 1;
    }
    enum loop_end end = loop_run(loop);
    pthread_cancel(watcher);
    pthread_join(watcher, NULL);
    keeper_detach_all();
    loop_close(&loop);
    return end == LOOP_STOPPED ? 0 : end == LOOP_FATAL ? 3 : 1;
}

/* One folder that is not right must not cost the other clusters their vote; a check, and the only one, fails by it. */
static int open_all(struct loop_options *o, const char *const *files, int n, bool check)
{
    struct problem problem = {.fact = ""};
    char good[FILE_PATH_SIZE + 2 * NAME_SIZE + 64];
    int bad = 0;
    for (int i = 0; i < n; i++) {
        struct folder *f = (check ? service_user_open_folder : folder_open)(files[i], 1u << ROLE_WITNESS, &problem);
        if (f == NULL || (check && listen_check_has_member(f) && !listen_check_mesh(f, &problem))) {
            folder_close(&f);
            log_refusal(program, files[i], check, &problem);
            bad++;
            continue;
        }
        o->folders[o->n++] = f;
        if (check) {
            snprintf(good, sizeof good, "%s: member \"%s\" of cluster \"%s\": ok", files[i], f->config.member,
                     f->cluster.name);
            log_checked(program, files[i], good);
        }
    }
    return bad > 0 && (check || o->n == 0);
}

int main(int argc, char **argv)
{
    static struct loop_options options;
    const char *files[LOOP_CLUSTERS_MAX];
    struct problem problem = {.fact = ""};
    int n = 0, status = 0;
    bool check = false;
    const char *show = NULL;

    process_begin();
    if (argc == 3 && strcmp(argv[1], KEEPER_CHILD_OPTION) == 0)
        return keeper_run_child();
    if (argc == 4 && strcmp(argv[1], SEED_OPTION) == 0)
        return process_end(program, seed_install(argv[2], argv[3]));
    if (!arguments(argc, argv, files, &n, &check, &show, &status))
        return process_end(program, status);
    if (show)
        return process_end(program, folder_print_option(files[0], show, &problem) ? 0 : failed(&problem));
    keys_begin();
    watched.argv = argv;
    status = open_all(&options, files, n, check);
    if (status == 0 && !check)
        status = serve(&options, &problem);
    for (int i = 0; i < options.n; i++)
        folder_close(&options.folders[i]);
    if (watched.again) {
        reexec_reload(argv);
        return 1;
    }
    return process_end(program, status);
}
