/* main.c: pgmesh-http, what one member knows, over HTTP: health checks, metrics, a page, and orders for who may.
 *
 *   parent   reads configuration and keys, binds the ports, then only dials the member's control socket (dial.h)
 *   child    becomes http_user and serves (server.h); knows keys and tokens, can open no file that matters */
#include "mesh/http/model/client_cert.h"
#include "mesh/http/model/dial.h"
#include "mesh/http/server.h"
#include "mesh/io/client/command_sign.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/crypto/keys_sealed.h"
#include "mesh/io/system/log.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/process.h"
#include "mesh/io/cluster/roster.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"

#include <getopt.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static const char program[] = "pgmesh-http";
static volatile sig_atomic_t stop, again;
enum { ARGUMENTS_MAX = 8 };

static void help(void)
{
    printf(
        "%s serves a member's state over HTTP: Patroni-compatible health checks, metrics and a dashboard.\n"
        "It also accepts commands from authenticated clients.\n\n"
        "Usage:\n"
        "  %s --config DIR/node.conf\n\n"
        "  -c, --config FILE            node.conf of a database server, observer or witness\n"
        "      --check                  check the configuration and exit\n"
        "      --make-token NAME:ROLE   create a token and its http_tokens line; ROLE is viewer, "
        "operator or admin\n"
        "      --version                print the version\n"
        "      --help                   show this help\n\n"
        "SIGHUP reloads the configuration if it is valid. SIGTERM stops the program.\n"
        "Exit status: 0 success; 1 failure; 2 invalid usage; 78 invalid configuration.\n\n",
        program, program);
    config_print_help(stdout);
}

struct arguments {
    const char *config, *token;
    bool check;
};

static int cannot(const struct arguments *a, const struct problem *problem)
{
    if (a->config != NULL)
        log_refusal(program, a->config, a->check, problem);
    else
        problem_print(stderr, program, problem);
    return 78;
}

/* false: the exit status stands in *status. */
static bool read_arguments(int argc, char **argv, struct arguments *a, int *status)
{
    enum { CHECK = 256, TOKEN, VERSION, HELP };
    static const struct option options[] = {{"config", required_argument, NULL, 'c'},
                                            {"check", no_argument, NULL, CHECK},
                                            {"make-token", required_argument, NULL, TOKEN},
                                            {"version", no_argument, NULL, VERSION},
                                            {"help", no_argument, NULL, HELP},
                                            {NULL, 0, NULL, 0}};
    *status = 0;
    for (int option; (option = getopt_long(argc, argv, "c:", options, NULL)) != -1;) {
        switch (option) {
        case 'c': a->config = optarg; break;
        case CHECK: a->check = true; break;
        case TOKEN: a->token = optarg; break;
        case VERSION: printf("%s (pgmesh) %s\n", program, PGMESH_VERSION); return false;
        case HELP: help(); return false;
        default: *status = problem_usage(program, "invalid arguments"); return false;
        }
    }
    if (optind < argc)
        *status = problem_usage(program, "too many command-line arguments");
    else if (a->config == NULL && a->token == NULL)
        *status = problem_usage(program, "--config is required");
    return *status == 0;
}

/* ---- what is served, and with which keys --------------------------------------------------------------------------- */

static bool read_client_ca(const struct config *c, struct server_options *o, struct problem *err)
{
    if (c->http_client_ca[0] == '\0')
        return true;
    o->client_ca = file_read(c->http_client_ca, FILE_TEXT, FILE_TEXT_MAX, NULL, err);
    if (o->client_ca == NULL)
        return false;
    o->http->client_certificates = true;
    if (client_cert_find_first_expiry(o->client_ca) != 0)
        return true;
    problem_fact(err, "file \"%s\" does not contain a CA certificate", c->http_client_ca);
    return problem_hint(err, "The file must be in PEM format: -----BEGIN CERTIFICATE-----");
}

static bool read_tls(const struct config *c, struct server_options *o, struct problem *err)
{
    if (c->http_tls_cert[0] == '\0' && c->http_client_ca[0] != '\0') {
        problem_fact(err, "%s: http_client_ca requires TLS", c->file);
        return problem_hint(err, "Set http_tls_cert and http_tls_key as well.");
    }
    if (c->http_tls_cert[0] == '\0' && c->http_tls_key[0] == '\0')
        return true;
    if (c->http_tls_cert[0] == '\0' || c->http_tls_key[0] == '\0') {
        problem_fact(err, "%s: only one of http_tls_cert and http_tls_key is set", c->file);
        return problem_hint(err, "TLS needs both. Set both options, or remove both to serve plain HTTP.");
    }
    o->http->tls = true;
    o->tls_cert = file_read(c->http_tls_cert, FILE_TEXT, FILE_TEXT_MAX, NULL, err);
    o->tls_key = o->tls_cert != NULL
                     ? file_read(c->http_tls_key, FILE_TEXT | FILE_SECRET, FILE_TEXT_MAX, NULL, err)
                     : NULL;
    const char *why = o->tls_key != NULL ? client_cert_pair(o->tls_cert, o->tls_key) : NULL;
    if (why != NULL) {
        problem_fact(err, "could not set up TLS with \"%s\" and \"%s\"", c->http_tls_cert, c->http_tls_key);
        return problem_detail(err, "%s", why);
    }
    if (o->tls_key == NULL)
        return false;
    o->http->tls_until = client_cert_find_first_expiry(o->tls_cert);
    return read_client_ca(c, o, err);
}

static bool nobody_to_ask(void *arg, struct passphrase *p, struct problem *err)
{
    (void)p;
    problem_fact(err, "key file \"%s\" is encrypted with a passphrase", (const char *)arg);
    problem_detail(err, "A service cannot prompt for a passphrase.");
    return problem_hint(
        err, "Create a separate key for the service: pgmesh operator add http --role operator "
             "--no-passphrase.");
}

static bool is_key_of_member(const struct cluster *c, const struct key *key)
{
    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++)
        if (!role_is_person(m->member.role) && memcmp(m->member.key, key->public, KEY_SIZE) == 0)
            return true;
    return false;
}

static bool read_operator(const struct config *c, struct http *h, bool is_check, struct problem *err)
{
    if (c->http_operator_key[0] == '\0')
        return true;
    if (!keys_sealed_read(c->http_operator_key, &h->key, NULL, nobody_to_ask, (void *)c->http_operator_key,
                          err))
        return false;
    h->signer = command_sign_operator(h->cluster, &h->key);
    if (h->signer != NULL)
        return true;
    problem_fact(err, "key file \"%s\" does not belong to an operator of cluster \"%s\"",
                 c->http_operator_key, h->cluster->name);
    problem_detail(err, "The key is not listed in cluster file \"%s\", and was not added with \"pgmesh "
                        "operator add\".", c->cluster_file);
    problem_hint(err, "\"pgmesh operator list\" shows who may run commands.");
    if (is_check || is_key_of_member(h->cluster, &h->key))
        return false;

    /* The key may have been replaced or removed since the last start, and load balancers need the health checks. */
    log_problem(LOG_LEVEL_ERROR, "http-key", err);
    *err = (struct problem){0};
    return true;
}

static bool read_all(const char *file, bool is_check, struct server_options *o, struct problem *err)
{
    static struct config config;
    static struct cluster cluster, founded;
    static struct roster roster;
    o->http->config = &config;
    o->http->cluster = &cluster;
    o->http->founded = &founded;
    if (!config_load(file, &config, err) || !cluster_load(config.cluster_file, &founded, err))
        return false;
    cluster = founded;
    if (!roster_load(&roster, &cluster, config.state_dir, err))
        return false;
    if (cluster_find(&cluster, config.member) == NULL)
        return config_check_cluster(&config, &cluster, err);
    return read_operator(&config, o->http, is_check, err) && token_read(config.http_tokens, &o->http->tokens, err) &&
           hook_read(config.webhooks, &o->http->hooks, err) &&
           peers_read(config.http_clusters, &o->http->others, err) && read_tls(&config, o, err);
}

/* Port 0 is any that is free: nobody would know it. */
static bool check_ports(const struct config *c, struct problem *err)
{
    for (int i = 0; i < c->n_http_listen; i++)
        if (c->http_listen[i].port == 0) {
            problem_fact(err, "%s: \"http_listen\" has port 0, which is not valid", c->file);
            return problem_hint(err, "Specify a port from 1 to 65535. The usual port is 8008.");
        }
    return true;
}

static bool listen_all(struct server_options *o, struct problem *err)
{
    const struct config *c = o->http->config;
    for (int i = 0; i < c->n_http_listen; i++) {
        int fd = server_listen(&c->http_listen[i], err);
        if (fd < 0)
            return false;
        o->listening[o->n_listening++] = fd;
    }
    if (c->n_http_listen == 0)
        return problem_fact(err, "%s: \"http_listen\" has no address", c->file);
    return true;
}

/* Its port may be in use by ourselves. */
static bool check_addresses(const struct config *c, struct problem *err)
{
    for (int i = 0; i < c->n_http_listen; i++)
        if (!listen_check_address(c->http_listen[i].host, "http_listen", err))
            return false;
    return true;
}

/* ---- two halves ------------------------------------------------------------------------------------------------------ */

static bool find_user(const struct config *c, uid_t *uid, gid_t *gid, struct problem *err)
{
    if (geteuid() != 0)
        return true;
    const struct passwd *p = getpwnam(c->http_user);
    if (p == NULL || p->pw_uid == 0) {
        problem_fact(err, "%s: invalid \"http_user\" \"%s\"", c->file, c->http_user);
        return problem_hint(err, "Use an existing system user other than root, such as nobody.");
    }
    *uid = p->pw_uid;
    *gid = p->pw_gid;
    return true;
}

static int serve(const struct server_options *o, uid_t uid, gid_t gid)
{
    if (geteuid() == 0 && (setgroups(0, NULL) != 0 || setgid(gid) != 0 || setuid(uid) != 0)) {
        fprintf(stderr, "%s: could not drop root privileges\n", program);
        return 1;
    }
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    prctl(PR_SET_PDEATHSIG, SIGTERM, 0, 0, 0);
    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    signal(SIGHUP, SIG_IGN);
    log_as(o->http->cluster->name, o->http->config->member);
    return server_run(o);
}

static void on_signal(int signal)
{
    stop = 1;
    again = signal == SIGHUP;
}

static void take_signals(void)
{
    struct sigaction ours = {.sa_handler = on_signal}; /* without SA_RESTART: recv() returns */
    sigaction(SIGTERM, &ours, NULL);
    sigaction(SIGINT, &ours, NULL);
    sigaction(SIGHUP, &ours, NULL);
    signal(SIGPIPE, SIG_IGN);
}

static void wipe(struct server_options *o)
{
    keys_wipe(&o->http->key, sizeof o->http->key);
    keys_wipe(o->http->hooks.of, sizeof o->http->hooks.of);
    keys_wipe(o->http->others.of, sizeof o->http->others.of);
    if (o->tls_key != NULL)
        keys_wipe(o->tls_key, strlen(o->tls_key));
    free(o->tls_cert);
    free(o->tls_key);
    free(o->client_ca);
}

/* Would a start with what stands in the files now succeed?  Asked of another process: ours goes on if not. */
static bool works(char **argv, struct problem *why)
{
    const char *args[ARGUMENTS_MAX + 2];
    char said[sizeof why->detail] = "", self[FILE_PATH_SIZE];
    int n = 0;
    for (; n < ARGUMENTS_MAX && argv[n + 1] != NULL; n++)
        args[n] = argv[n + 1];
    args[n] = "--check";
    args[n + 1] = NULL;
    struct run r = {.program = self, .args = args, .output = {.at = said, .size = sizeof said}};
    if (reexec_find_program(self) && run_program(&r))
        return true;
    problem_fact(why, "reload failed: keeping the previous configuration");
    said[strcspn(said, "\n")] = '\0';
    return problem_detail(why, "%s", said);
}

/* The half that dials, until the other one has ended, or a signal says so.  false: it was a signal. */
static bool serve_dials(const struct server_options *o, int channel, char **argv)
{
    struct problem why;
    for (;;) {
        if (dial_serve(channel, o->http->config->control_socket, &stop))
            return true;
        if (!again || works(argv, &why))
            return false;
        log_problem(LOG_LEVEL_WARNING, "http-reload", &why);
        stop = again = 0;
    }
}

static int split(struct server_options *o, char **argv, uid_t uid, gid_t gid)
{
    int channel[2], status = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, channel) != 0) {
        perror(program);
        return 1;
    }
    take_signals();
    pid_t child = fork();
    if (child == 0) {
        close(channel[0]);
        o->channel = channel[1];
        _exit(serve(o, uid, gid));
    }
    close(channel[1]);
    for (int i = 0; i < o->n_listening; i++)
        close(o->listening[i]);
    wipe(o);
    process_notify("READY=1");
    bool ended = child < 0 || serve_dials(o, channel[0], argv);
    close(channel[0]);
    if (child > 0 && stop)
        kill(child, SIGTERM);
    while (child > 0 && waitpid(child, &status, 0) < 0 && stop)
        continue;
    if (again)
        reexec_reload(argv);
    return ended && !stop ? 1 : 0;
}

int main(int argc, char **argv)
{
    static struct http http;
    static struct server_options options = {.http = &http};
    struct arguments a = {0};
    struct problem why = {.fact = ""};
    uid_t uid = 0;
    gid_t gid = 0;
    int status;
    process_begin();
    if (!read_arguments(argc, argv, &a, &status))
        return process_end(program, status);
    keys_begin();
    if (a.token != NULL)
        return process_end(program, token_make(a.token, &why) ? 0 : cannot(&a, &why));
    if (!read_all(a.config, a.check, &options, &why) || !find_user(http.config, &uid, &gid, &why) ||
        !check_ports(http.config, &why))
        return cannot(&a, &why);
    if (a.check && !check_addresses(http.config, &why))
        return cannot(&a, &why);
    if (a.check) {
        char good[2 * NAME_SIZE + 64];
        snprintf(good, sizeof good, "%s: member \"%s\" of cluster \"%s\": configuration is valid", program,
                 http.config->member, http.cluster->name);
        log_checked(program, a.config, good);
        return process_end(program, 0);
    }
    peers_add_members(&http.others, http.config, http.cluster);
    if (!listen_all(&options, &why))
        return cannot(&a, &why);
    log_open(program, http.config->log_level, http.config->log_format);
    if (!check_addresses(http.config, &why))
        log_problem(LOG_LEVEL_WARNING, "http-address", &why);
    process_harden(false);
    return split(&options, argv, uid, gid);
}
