/* main.c: pgmesh-node, a member on a database's or an application's host.
 *
 *   database   checks its configuration, becomes pgmesh-guard (same process), which starts `pgmesh-node --agent`
 *   observer   has no PostgreSQL to fence and runs the agent at once */
#include <errno.h>
#include <getopt.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/cluster/service_user.h"
#include "mesh/io/system/process.h"
#include "mesh/io/system/reexec.h"
#include "node/agent.h"
#include "node/agent_check.h"
#include "node/guard/guard.h"
#include "node/pg/server/pg_environment.h"
#include "node/query.h"

static const char program[] = "pgmesh-node";

static void help(void)
{
    printf(
        "%s runs PostgreSQL as a member of a cluster, or observes a cluster from an application server.\n\n"
        "Usage:\n"
        "  %s --config DIR/node.conf\n\n"
        "  -c, --config FILE   node.conf of a database server or observer, created by \"pgmesh init\"\n"
        "      --check         check everything needed to start, including PostgreSQL's settings, and exit\n"
        "      --check=settings   check only pg.NAME and pg_hba; for a member that runs on another host\n"
        "      --output FORMAT format of the result of --check: text or json\n"
        "      --upgrade STEP  internal; used by \"pgmesh upgrade\" and \"pgmesh restore\"\n"
        "      --query NAME    internal; used by pgmesh-member\n"
        "      --show OPTION   print the effective value of an option, or the member's \"role\"\n"
        "      --version       print the version\n"
        "      --help          show this help\n\n"
        "SIGTERM stops PostgreSQL cleanly and gives up the term. SIGHUP reloads the configuration.\n"
        "Exit status: 0 stopped, or checked; 2 invalid usage; 78 invalid configuration; 79 another process\n"
        "is running as this member (do not restart after 78 or 79); anything else: failed.\n\n",
        program, program);
    config_print_help(stdout);
}

struct arguments {
    const char *config, *show, *upgrade, *query;
    bool check, settings, hba, json, agent;
};

enum { GO_ON = -1 };

/* Returns the exit status, or GO_ON. */
static int read_arguments(int argc, char **argv, struct arguments *a)
{
    enum { CHECK = 256, UPGRADE, QUERY, OUTPUT, AGENT, SHOW, VERSION, HELP };
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'},    {"check", optional_argument, NULL, CHECK},
        {"output", required_argument, NULL, OUTPUT}, {"agent", no_argument, NULL, AGENT},
        {"show", required_argument, NULL, SHOW},     {"version", no_argument, NULL, VERSION},
        {"help", no_argument, NULL, HELP},           {"upgrade", required_argument, NULL, UPGRADE},
        {"query", required_argument, NULL, QUERY},   {NULL, 0, NULL, 0}};
    for (int option; (option = getopt_long(argc, argv, "c:", options, NULL)) != -1;) {
        switch (option) {
        case 'c': a->config = optarg; break;
        case CHECK:
            a->check = true;
            a->settings = optarg != NULL;
            a->hba = optarg && strcmp(optarg, "hba") == 0; /* for pgmesh: the settings, and pg_hba_file */
            if (optarg && !a->hba && strcmp(optarg, "settings") != 0)
                return problem_usage(program, "the only valid value for --check is \"settings\"");
            break;
        case OUTPUT:
            a->json = strcmp(optarg, "json") == 0;
            if (!a->json && strcmp(optarg, "text") != 0)
                return problem_usage(program, "--output must be text or json");
            break;
        case AGENT: a->agent = true; break;
        case UPGRADE: a->upgrade = optarg; break;
        case QUERY: a->query = optarg; break;
        case SHOW: a->show = optarg; break;
        case VERSION: printf("%s (pgmesh) %s\n", program, PGMESH_VERSION); return 0;
        case HELP: help(); return 0;
        default: return problem_usage(program, "invalid arguments");
        }
    }
    if (optind < argc && !a->query)
        return problem_usage(program, "too many command-line arguments");
    if (!a->config && !a->query)
        return problem_usage(program, "--config is required");
    return GO_ON;
}

/* libpq brings libldap, and that GnuTLS, whose constructor alone would be a tenth of the memory that an agent takes.
 * Nobody here calls it, and the only way to say so is before the program is loaded. */
static void spare_libraries(char **argv)
{
    static const char name[] = "GNUTLS_NO_IMPLICIT_INIT";
    char self[FILE_PATH_SIZE];
    if (!reexec_find_program(self) || getenv(name) || setenv(name, "1", 1) < 0)
        return;
    execv(self, argv); /* when it fails, so much for the memory */
}

/* An administrator's PGHOST, PGPASSWORD or PGOPTIONS is none of ours, and libpq would take it from our environment; so would the
 * programs that the agent runs.  Those of other tools stay, for an archive_command. */
static void forget_libpq(void)
{
    char name[64];
    for (char **v = environ; *v != NULL;) {
        size_t n = strcspn(*v, "=");
        if (!pg_environment_is_libpq(*v) || n >= sizeof name) {
            v++;
            continue;
        }
        snprintf(name, sizeof name, "%.*s", (int)n, *v);
        unsetenv(name); /* the next one is moved here */
    }
}

/* setpriv and "su -m" leave root's HOME.  libpq looks there for a client certificate, and fails if it may not.  Without the
 * variable it uses the home directory of our own user. */
static void forget_foreign_home(void)
{
    char path[FILE_PATH_SIZE];
    const char *home = getenv("HOME");
    if (home && file_path(path, home, ".postgresql/.") && access(path, X_OK) < 0 && errno == EACCES)
        unsetenv("HOME");
}

/* The result of a check; `status`: 0 when it is good. */
static int tell(const struct arguments *a, int status, const char *good, const struct problem *why)
{
    if (!a->json && status == 0)
        log_checked(program, a->config, good);
    else if (!a->json)
        log_refusal(program, a->config, a->check, why);
    else
        json_dumpf(json_pack("{s:b,s:s,s:s,s:s}", "ok", status == 0, "message",
                             status == 0 ? good : why->fact, "detail", why->detail, "hint", why->hint),
                   stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    if (a->json)
        putchar('\n');
    if (status != 0 && a->check) /* for a reload, under systemd */
        process_notify_refusal(why->fact);
    return status == 0 || a->json ? process_end(program, status) : status;
}

static int check_settings(const struct arguments *a)
{
    static struct config c;
    struct problem why = {0};
    enum agent_opinion is = config_load(a->config, &c, &why) ? agent_check_settings(&c, a->hba, &why) : AGENT_BAD;
    return tell(a,
                is == AGENT_GOOD      ? 0
                : is == AGENT_UNKNOWN ? 1
                                      : GUARD_EXIT_CONFIG,
                "PostgreSQL accepts these settings", &why);
}

/* The answer is one JSON object: what was found out, or why not. */
static int upgrade(const struct arguments *a)
{
    struct problem why = {0};
    json_t *found = NULL;
    struct folder *f =
        service_user_become(a->config, true, &why) ? folder_open(a->config, 1u << ROLE_DATABASE, &why) : NULL;
    bool ok = f && agent_upgrade(f, a->upgrade, &found, &why);
    if (json_object_get(found, "exit")) /* A test restore has printed its result. */
        return process_end(program, (int)json_integer_value(json_object_get(found, "exit")));
    if (!found)
        found = json_object();
    json_object_set_new(found, "ok", json_boolean(ok));
    json_object_set_new(found, "message", json_string(why.fact));
    json_object_set_new(found, "detail", json_string(why.detail));
    json_object_set_new(found, "hint", json_string(why.hint));
    json_dumpf(found, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    putchar('\n');
    json_decref(found);
    return process_end(program, ok ? 0 : 1);
}

/* Folders are often looked at before they are copied to their hosts: what such a host has cannot be known then. */
static bool check_start(const struct folder *f, bool elsewhere, struct problem *why)
{
    if (!elsewhere)
        return agent_check_whole(f, -1, why);
    bool good = agent_check(f, why);
    if (!good || f->self->member.role != ROLE_DATABASE)
        return good;
    enum agent_opinion is = agent_check_settings(&f->config, false, why);
    if (is == AGENT_UNKNOWN)
        problem_print(stderr, program, why);
    return is != AGENT_BAD;
}

int main(int argc, char **argv)
{
    process_begin();
    forget_libpq();
    forget_foreign_home();
    spare_libraries(argv);
    struct arguments a = {0};
    struct problem why = {0};
    int status = read_arguments(argc, argv, &a);
    if (status != GO_ON)
        return process_end(program, status);
    if (a.show || a.query) {
        if (a.query ? query_answer(a.query, argc - optind, argv + optind, &why)
                    : folder_print_option(a.config, a.show, &why))
            return process_end(program, 0);
        problem_print(stderr, program, &why);
        return GUARD_EXIT_CONFIG;
    }
    if (a.settings)
        return check_settings(&a);
    keys_begin();
    if (a.upgrade)
        return upgrade(&a);
    if (a.check && !service_user_become(a.config, false, &why))
        return tell(&a, 1, NULL, &why);
    struct folder *f = folder_open(a.config, 1u << ROLE_DATABASE | 1u << ROLE_OBSERVER, &why);
    /* A new pod's name does not lead to it yet, but it has no other member's files. */
    bool elsewhere = f && a.check && getenv("PGMESH_POD") == NULL && !listen_check_has_member(f);
    if (!f || !(a.check ? check_start(f, elsewhere, &why)
                        : agent_check(f, &why) && agent_check_network(&f->config, &why)))
        return tell(&a, GUARD_EXIT_CONFIG, NULL, &why);
    if (a.check) {
        char good[3 * NAME_SIZE + 128];
        snprintf(good, sizeof good, "%s: member \"%s\" of cluster \"%s\" %s", program, f->config.member,
                 f->cluster.name,
                 elsewhere ? "belongs to another host; host-specific checks were skipped" : "can start");
        return tell(&a, 0, good, &why);
    }
    if (a.agent || f->self->member.role == ROLE_OBSERVER)
        return agent_run(f, a.config);
    agent_become_guard(f, a.config, &why);
    log_refusal(program, a.config, false, &why);
    return GUARD_EXIT_CONFIG;
}
