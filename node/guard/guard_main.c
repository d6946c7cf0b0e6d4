/* pgmesh-guard: the fence's process.  pgmesh-node becomes it by exec after it has checked the configuration; nobody
 * needs to start it by hand. */
#include "node/guard/guard.h"
#include "node/guard/guard_log.h"
#include "node/guard/guard_service.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

static const struct option OPTIONS[] = {
    {"cgroup", required_argument, NULL, 'c'},   {"name", required_argument, NULL, 'n'},
    {"data-dir", required_argument, NULL, 'd'}, {"lease-ms", required_argument, NULL, 'l'},
    {"stop-ms", required_argument, NULL, 's'},  {"no-realtime", no_argument, NULL, 'r'},
    {"watchdog", required_argument, NULL, 'w'}, {"lock", required_argument, NULL, 'k'},
    {"log-json", no_argument, NULL, 'j'},       {"reload", required_argument, NULL, 'H'},
    {"stop", required_argument, NULL, 'T'},     {"version", no_argument, NULL, 'v'},
    {"address", required_argument, NULL, 'a'},  {"address-device", required_argument, NULL, 'i'},
    {"help", no_argument, NULL, 'h'},           {NULL, 0, NULL, 0},
};

static void help(void)
{
    printf(
        "pgmesh-guard stops PostgreSQL when the primary's lease expires, and restarts the agent if it "
        "exits.\n\n"
        "Do not start it by hand. pgmesh-node runs it after checking the configuration:\n"
        "  pgmesh-node --config DIR/node.conf\n\n"
        "Usage:\n"
        "  pgmesh-guard --name NAME --data-dir DIR [OPTION...] -- AGENT [ARGUMENT...]\n"
        "  pgmesh-guard --reload PID | --stop PID\n\n"
        "      --name NAME        name of the cgroup for PostgreSQL\n"
        "      --data-dir DIR     data directory, which identifies PostgreSQL's processes\n"
        "      --cgroup PATH      where to create the cgroup: a path, auto (default), or none to use "
        "signals\n"
        "      --lease-ms N       delay between freezing and killing PostgreSQL (default: 600)\n"
        "      --stop-ms N        time limit for a clean shutdown (default: 60000)\n"
        "      --lock FILE        lock file that prevents a second guard for the same member\n"
        "      --watchdog DEVICE  watchdog device to keep alive\n"
        "      --log-json         write log lines as JSON objects\n"
        "      --address LIST     virtual addresses to add while this host runs the primary\n"
        "      --address-device NAME   network device for them (default: the one in their subnet)\n"
        "      --no-realtime      do not use real-time priority\n\n"
        "For a service manager, which knows the guard's process id:\n"
        "      --reload PID       reload the configuration; fails with the reason if it is rejected\n"
        "      --stop PID         stop the member cleanly, and wait until it has exited\n\n"
        "      --version          print the version\n"
        "      --help             show this help\n");
}

static uint32_t milliseconds(const char *text)
{
    char *end;
    errno = 0;
    unsigned long v = strtoul(text, &end, 10);
    if (errno || *end || v == 0 || v > 3600000) {
        fprintf(stderr, "pgmesh-guard: invalid number of milliseconds \"%s\"\n", text);
        exit(2);
    }
    return (uint32_t)v;
}

int main(int argc, char **argv)
{
    struct guard_options o = {.cgroup = "auto", .lease_ms = 600, .stop_ms = 60000, .realtime = true};
    const char *list = NULL, *device = "", *wrong = NULL;
    for (int c; (c = getopt_long(argc, argv, "+", OPTIONS, NULL)) != -1;)
        switch (c) {
        case 'c': o.cgroup = optarg; break;
        case 'n': o.name = optarg; break;
        case 'd': o.data_dir = optarg; break;
        case 'l': o.lease_ms = milliseconds(optarg); break;
        case 's': o.stop_ms = milliseconds(optarg); break;
        case 'r': o.realtime = false; break;
        case 'w': o.watchdog = optarg; break;
        case 'k': o.lock = optarg; break;
        case 'j': guard_log_json(); break;
        case 'H': return guard_service_reload(optarg);
        case 'T': return guard_service_stop(optarg);
        case 'a': list = optarg; break;
        case 'i': device = optarg; break;
        case 'v': printf("pgmesh-guard (pgmesh) %s\n", PGMESH_VERSION); return fclose(stdout) != 0;
        case 'h': help(); return fclose(stdout) != 0;
        case '?': return 2;
        }
    if (!o.name || !o.data_dir || optind >= argc) {
        fprintf(stderr, "pgmesh-guard: this program must be started by pgmesh-node\n"
                        "HINT: Run pgmesh-node --config DIR/node.conf\n");
        return 2;
    }
    if (list && (wrong = virtual_address_read(&o.addresses, list, device))) {
        fprintf(stderr, "pgmesh-guard: --address: %s\n", wrong);
        return 2;
    }
    o.agent = argv + optind;
    return guard_run(&o);
}
