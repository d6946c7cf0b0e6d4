/* main.c: pgmesh-witness, a voter without a database: for one cluster, or for several in one process. */
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/cluster/service_user.h"
#include "mesh/io/system/process.h"

#include "mesh/io/system/reexec.h"
#include "witness/keeper.h"
#include "witness/seed.h"
#include "witness/signals.h"

#include <errno.h>
#include <getopt.h>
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

static int serve(struct loop_options *options, char *const *argv, bool *again, struct problem *problem)
{
    const struct config *first = &options->folders[0]->config;
    log_open(program, first->log_level, first->log_format);
    process_harden(first->realtime);
    options->realtime = first->realtime;
    signals_block();
    struct loop *loop = keeper_prepare_all(options, problem) ? loop_open(options, problem) : NULL;
    if (loop == NULL) {
        log_refusal(program, first->file, false, problem);
        return 1;
    }
    if (!keeper_start_all(loop) || !signals_watch(loop, argv, first->state_dir)) {
        log_event(LOG_LEVEL_ERROR, "start", "could not start a thread: %s", strerror(errno));
        return 1;
    }
    enum loop_end end = loop_run(loop);
    *again = signals_leave();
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
    bool check = false, again = false;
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
    status = open_all(&options, files, n, check);
    if (status == 0 && !check)
        status = serve(&options, argv, &again, &problem);
    for (int i = 0; i < options.n; i++)
        folder_close(&options.folders[i]);
    if (again) {
        reexec_reload(argv);
        return 1;
    }
    return process_end(program, status);
}
