/* main.c: pgmesh-hosts: an application host that follows clusters of which it is no member, or the relay that such hosts connect to. */
#include "mesh/io/config/config.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/cluster/service_user.h"
#include "mesh/io/system/process.h"
#include "mesh/wire/wire_hosts.h"
#include "node/hosts/client/host.h"
#include "node/hosts/client/pooler_check.h"
#include "node/hosts/common/signals.h"
#include "node/hosts/relay/relay.h"

#include <czmq.h>
#include <getopt.h>
#include <glob.h>
#include <sys/stat.h>

struct arguments {
    const char *files[HOST_CLUSTERS_MAX];
    int n;
    bool relay, check, empty; /* empty: --config named a folder without any */
    bool check_pgbouncer;
    const char *show;
};

static void print_help(void)
{
    printf("%s keeps an application host informed of where the primary is: connection strings, PgBouncer and "
           "hooks.\n"
           "The host is not a member of the cluster, and does not have to be registered.\n\n"
           "Usage:\n"
           "  %s --config DIR/host.conf [--config OTHER/host.conf ...]\n"
           "  %s --relay --config DIR/node.conf [--config OTHER/node.conf ...]\n\n"
           "  -c, --config FILE   host.conf created by \"pgmesh hosts join\"; repeat for each\n"
           "                      cluster, at most %d; or a directory with one subdirectory per cluster\n"
           "      --relay         run as a relay for application hosts, with the node.conf of a witness or "
           "observer\n"
           "      --check         check the configuration and exit\n"
           "      --check-pgbouncer  check the settings of the running PgBouncer and exit\n"
           "      --show OPTION   print the effective value of an option\n"
           "      --version       print the version\n"
           "      --help          show this help\n\n"
           "SIGHUP reloads the configuration if it is valid. SIGTERM stops the program.\n"
           "Exit status: 0 stopped by a signal, or checked; 1 failed; 2 invalid usage.\n\n",
           program_name, program_name, program_name, HOST_CLUSTERS_MAX);
    config_print_help(stdout);
}

/* FOLDER stands for FOLDER/CLUSTER/host.conf of all clusters that this host has joined. */
static bool add_config(struct arguments *a, const char *path)
{
    struct stat st;
    char pattern[FILE_PATH_SIZE];
    static glob_t found; /* the names are needed for as long as we run */
    size_t before = found.gl_pathc;
    if (stat(path, &st) != 0 || !S_ISDIR(st.st_mode)) {
        a->files[a->n++] = path;
        return true;
    }
    snprintf(pattern, sizeof pattern, "%s/*/host.conf", path);
    glob(pattern, before > 0 ? GLOB_APPEND : 0, NULL, &found);
    a->empty = a->empty || found.gl_pathc == before;
    for (size_t i = before; i < found.gl_pathc; i++) {
        if (a->n == HOST_CLUSTERS_MAX)
            return false;
        a->files[a->n++] = found.gl_pathv[i];
    }
    return true;
}

enum { GO_ON = -1 };

/* Returns the exit status, or GO_ON. */
static int read_arguments(int argc, char **argv, struct arguments *a)
{
    enum { RELAY = 256, CHECK, CHECK_PGBOUNCER, SHOW, VERSION, HELP };
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'}, {"relay", no_argument, NULL, RELAY},
        {"check", no_argument, NULL, CHECK},      {"check-pgbouncer", no_argument, NULL, CHECK_PGBOUNCER},
        {"show", required_argument, NULL, SHOW},  {"version", no_argument, NULL, VERSION},
        {"help", no_argument, NULL, HELP},        {NULL, 0, NULL, 0}};

    for (int option; (option = getopt_long(argc, argv, "c:", options, NULL)) != -1;) {
        switch (option) {
        case 'c':
            if (a->n == HOST_CLUSTERS_MAX || !add_config(a, optarg))
                return problem_usage(program_name, "too many clusters for one process");
            break;
        case RELAY: a->relay = true; break;
        case CHECK: a->check = true; break;
        case CHECK_PGBOUNCER: a->check_pgbouncer = true; break;
        case SHOW: a->show = optarg; break;
        case VERSION: printf("%s (pgmesh) %s\n", program_name, PGMESH_VERSION); return 0;
        case HELP: print_help(); return 0;
        default: return problem_usage(program_name, "invalid arguments");
        }
    }

    if (optind < argc)
        return problem_usage(program_name, "too many command-line arguments");
    if (a->n == 0)
        return problem_usage(program_name, a->empty
                                               ? "the directory given with --config has no subdirectory that "
                                                 "contains a host.conf"
                                               : "--config is required");
    if (a->check_pgbouncer && a->n > 1)
        return problem_usage(program_name, "--check-pgbouncer takes only one configuration file");
    return GO_ON;
}

int main(int argc, char **argv)
{
    static struct arguments a;
    struct problem problem = {0};

    process_begin();
    int status = read_arguments(argc, argv, &a);
    if (status != GO_ON)
        return process_end(program_name, status);

    if (a.show || a.check_pgbouncer) {
        bool good = a.show ? config_print_option(a.files[0], a.show, &problem)
                           : pooler_check_run(a.files[0], &problem);
        status = good ? 0 : 1;
        if (status)
            problem_print(stderr, program_name, &problem);
        return process_end(program_name, status);
    }

    if (a.relay && a.check && !service_user_become(a.files[0], false, &problem)) {
        problem_print(stderr, program_name, &problem);
        return process_end(program_name, 1);
    }

    keys_begin();
    signals_begin();
    zsys_handler_set(NULL); /* signals are ours */

    status = (a.relay ? serve_run : host_run)(a.files, a.n, a.check);
    signals_reexec(argv);
    return process_end(program_name, status);
}
