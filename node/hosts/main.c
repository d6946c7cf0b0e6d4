/* main.c: pgmesh-hosts: an application host that follows clusters of which it is no member, or the relay that such hosts connect to. */
#define _GNU_SOURCE
#include "mesh/io/config/config.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/process.h"
#include "mesh/wire/wire_hosts.h"
#include "node/hosts/client/host.h"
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
    const char *show;
};

static void print_help(void)
{
    printf(
        "%s keeps an application host informed of where the primary is: connection strings, PgBouncer and hooks.\n"
        "The host is no member of the cluster, and needs no entry in it.\n"
        "\n"
        "Usage:\n"
        "  %s --config FOLDER/host.conf [--config OTHER/host.conf ...]\n"
        "  %s --relay --config FOLDER/node.conf [--config OTHER/node.conf ...]\n"
        "\n"
        "  -c, --config FILE   a cluster to follow, as \"pgmesh hosts join\" has made its folder; again for each further\n"
        "                      cluster, at most %d; or a folder of such folders\n"
        "      --relay         be what such hosts connect to, beside witnesses or observers: the files are theirs\n"
        "      --check         check the files, start nothing\n"
        "      --show OPTION   print the value in force of one option\n"
        "      --version       print the version\n"
        "      --help          print this\n"
        "\n"
        "SIGHUP reads everything anew, if it can work; SIGTERM stops.\n"
        "Exit status: 0 stopped by a signal, or checked; 1 failed; 2 wrong usage.\n"
        "\n",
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

/* false: the exit status is in *status. */
static bool read_arguments(int argc, char **argv, struct arguments *a, int *status)
{
    enum { RELAY = 256, CHECK, SHOW, VERSION, HELP };
    static const struct option options[] = {{"config", required_argument, NULL, 'c'},
                                            {"relay", no_argument, NULL, RELAY},
                                            {"check", no_argument, NULL, CHECK},
                                            {"show", required_argument, NULL, SHOW},
                                            {"version", no_argument, NULL, VERSION},
                                            {"help", no_argument, NULL, HELP},
                                            {NULL, 0, NULL, 0}};
    *status = 0;
    for (int option; (option = getopt_long(argc, argv, "c:", options, NULL)) != -1;) {
        switch (option) {
        case 'c':
            if (a->n == HOST_CLUSTERS_MAX || !add_config(a, optarg)) {
                *status = problem_usage(program_name, "too many clusters for one process");
                return false;
            }
            break;
        case RELAY: a->relay = true; break;
        case CHECK: a->check = true; break;
        case SHOW: a->show = optarg; break;
        case VERSION: printf("%s (pgmesh) %s\n", program_name, PGMESH_VERSION); return false;
        case HELP: print_help(); return false;
        default: *status = problem_usage(program_name, "wrong arguments"); return false;
        }
    }
    if (optind < argc)
        *status = problem_usage(program_name, "arguments without an option are not understood");
    else if (a->n == 0)
        *status = problem_usage(program_name,
                                a->empty ? "--config names a folder in which no folder has a host.conf"
                                         : "no --config");
    return *status == 0;
}

int main(int argc, char **argv)
{
    static struct arguments a;
    struct problem problem = {0};
    int status;
    process_begin();
    if (!read_arguments(argc, argv, &a, &status))
        return process_end(program_name, status);
    if (a.show) {
        status = config_print_option(a.files[0], a.show, &problem) ? 0 : 1;
        if (status)
            problem_print(stderr, program_name, &problem);
        return process_end(program_name, status);
    }
    keys_begin();
    signals_begin();
    zsys_handler_set(NULL); /* signals are ours */
    status = (a.relay ? serve_run : host_run)(a.files, a.n, a.check);
    signals_reexec(argv);
    return process_end(program_name, status);
}
