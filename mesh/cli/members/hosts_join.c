/* hosts_join.c: pgmesh hosts join: this host follows a cluster from now on, by the line of "pgmesh hosts key".
 *
 *   /etc/pgmesh/hosts/CLUSTER/host.conf   options, as given with --set; what stands there otherwise stays
 *                             door.key    out of the line (mesh/io/join/host_credentials.h)
 *                             state       -> /var/lib/pgmesh/hosts/CLUSTER, the service's own
 *
 * Given again, the same line changes nothing, so that Ansible and cloud-init may repeat it. */
#include "mesh/cli/members/hosts.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <poll.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/cli/common/client.h"
#include "mesh/cli/spec/make.h"
#include "mesh/io/config/config.h"
#include "mesh/io/config/config_line.h"
#include "mesh/io/config/config_port.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/join/host_token.h"
#include "mesh/io/system/run.h"
#include "mesh/io/system/json_fields.h"

#define HOSTS_ETC "/etc/pgmesh/hosts"
#define HOSTS_VAR "/var/lib/pgmesh/hosts"
enum { WAIT_MS = 20000, LOOK_MS = 250, CONF_MAX = 64 * 1024 };
static const char service[] = "pgmesh-hosts.service";

struct joining {
    struct inspect *x;
    const struct hosts_asked *a;
    struct host_site_key site_key;
    char folder[FILE_PATH_SIZE];
    bool installed; /* as a service of this host; false: only a folder is wanted */
    const struct passwd *user;
    char *conf; /* host.conf as it is to be */
    size_t conf_len;
    char control[FILE_PATH_SIZE], cluster_file[FILE_PATH_SIZE]; /* as it says */
    bool changed;
    uint16_t local_port; /* 0: none */
    bool has_port;       /* that one, or one for replicas */
    bool has_socket;
};

/* ---- the line --------------------------------------------------------------------------------------------------------- */

/* The whole command may have been copied, and mail programs and editors leave quotes, blanks and line breaks.  Punctuation
 * ends the token. */
static void find_word(char out[static HOST_LINE_SIZE + 1], const char *line)
{
    const char *at = strstr(line, "pgmh");
    size_t n = 0;
    for (at = at ? at : line; *at && !strchr("`.,;)]", *at) && n < HOST_LINE_SIZE; at++)
        if (!isspace((unsigned char)*at) && !strchr("\"'>", *at))
            out[n++] = *at;
    out[n] = '\0';
}

static int take_line(struct joining *j, char *line)
{
    struct problem problem = {0};
    static char typed[2 * HOST_LINE_SIZE], word[HOST_LINE_SIZE + 1];
    if (strcmp(line, "-") == 0) {
        if (!isatty(STDIN_FILENO))
            typed[fread(typed, 1, sizeof typed - 1, stdin)] = '\0';
        else if (!fgets(typed, sizeof typed, stdin))
            typed[0] = '\0';
        line = typed;
    }
    find_word(word, line);
    bool good = host_token_get(&j->site_key, word, &problem);
    memset(line, 'x', strlen(line)); /* others on this host can see our arguments */
    keys_wipe(word, sizeof word);
    return good ? EXIT_OK : output_problem(&j->x->out, EXIT_REFUSED, &problem);
}

/* ---- host.conf -------------------------------------------------------------------------------------------------------- */

/* "app1" of "app1.fra.example.org", as names are written in configurations.  Of a long one the end: by that hosts of a pool differ. */
static void own_name(char out[static NAME_SIZE])
{
    char name[256] = "";
    size_t n = 0, length;
    gethostname(name, sizeof name - 1);
    length = strcspn(name, ".");
    const char *from = length < NAME_SIZE ? name : name + length - (NAME_SIZE - 2);
    if (!isalpha((unsigned char)from[0]))
        out[n++] = 'h';
    for (const char *at = from; *at && *at != '.' && n + 1 < NAME_SIZE; at++)
        out[n++] = (char)(isalnum((unsigned char)*at) ? tolower((unsigned char)*at) : '-');
    out[n] = '\0';
}

/* Of "NAME=VALUE" as given with --set; there may be blanks around the sign, as in the file. */
static int name_length(const char *set)
{
    size_t n = strcspn(set, "=");
    while (n > 0 && isspace((unsigned char)set[n - 1]))
        n--;
    return (int)n;
}

static void put_option(FILE *f, const char *set)
{
    const char *value = strchr(set, '=') + 1;
    config_quote_write(f, QUOTE_PGMESH, text("%.*s", name_length(set), set), value + strspn(value, " \t"));
}

/* Which of the options given is this line about; -1: none. */
static int option_of(const struct hosts_asked *a, const char *line)
{
    struct config_line l;
    config_line_read(&l, line, line + strlen(line), CONFIG_LINE_NODE);
    int n = (int)strlen(l.name);
    for (int i = 0; i < a->n_set; i++)
        if (name_length(a->set[i]) == n && strncmp(a->set[i], l.name, (size_t)n) == 0)
            return i;
    return -1;
}

/* The file as it is, with what was given in the place of what stood there; each once. */
static void put_lines(FILE *f, const struct hosts_asked *a, char *text_of)
{
    uint32_t written = 0;
    char *rest = text_of;
    while (rest != NULL && *rest != '\0') {
        char *line = strsep(&rest, "\n");
        int i = option_of(a, line);
        if (i < 0)
            fprintf(f, "%s\n", line);
        else if (!(written >> i & 1))
            put_option(f, a->set[i]);
        written |= i < 0 ? 0 : 1u << i;
    }
    for (int i = 0; i < a->n_set; i++)
        if (!(written >> i & 1))
            put_option(f, a->set[i]);
}

static char *first_conf(void)
{
    char name[NAME_SIZE], *out = NULL;
    own_name(name);
    return asprintf(&out,
                    "# An application host of this cluster; created by \"pgmesh hosts join\". Options: "
                    "pgmesh-node.conf(5), those that\n"
                    "# observers have, and hosts_delay. After a change: systemctl reload pgmesh-hosts\n"
                    "member = %s\n"
                    "cluster_file = state/cluster\n",
                    name) < 0
               ? NULL
               : out;
}

/* With two clusters on one port, applications could reach the wrong database. */
static bool check_other_clusters(const struct config *ours, struct problem *err)
{
    static struct config other;
    struct problem ignored;
    glob_t found = {0};
    bool good = true;
    glob(HOSTS_ETC "/*/host.conf", 0, NULL, &found);
    for (size_t i = 0; good && i < found.gl_pathc; i++)
        if (strcmp(found.gl_pathv[i], ours->file) != 0 && config_load(found.gl_pathv[i], &other, &ignored))
            good = config_check_ports_differ(ours, &other, err);
    globfree(&found);
    return good;
}

static int make_conf(struct joining *j, bool exists)
{
    static struct config config;
    struct problem problem = {0};
    const char *path = text("%s/host.conf", j->folder);
    size_t n = 0;

    char *former = exists ? file_read(path, FILE_TEXT, CONF_MAX, &n, &problem) : first_conf();
    if (former == NULL)
        return output_problem(&j->x->out, EXIT_REFUSED, &problem);

    char *copy = strdup(former);
    FILE *f = open_memstream(&j->conf, &j->conf_len);
    if (copy && f)
        put_lines(f, j->a, copy);
    bool good = f != NULL && fclose(f) == 0 && copy != NULL &&
                config_parse(j->conf, j->conf_len, path, &config, &problem) &&
                config_check_ports(&config, &problem) &&
                (!j->installed || check_other_clusters(&config, &problem));

    j->local_port = config.local_port;
    j->has_port = config.local_port != 0 || config.local_port_replicas != 0;
    j->has_socket = j->has_port && strchr(config.local_port_listen, '/') != NULL;
    strcpy(j->control, config.control_socket);
    strcpy(j->cluster_file, config.cluster_file);
    j->changed = !exists || (good && strcmp(former, j->conf) != 0);

    free(copy);
    free(former);
    return good ? EXIT_OK : output_problem(&j->x->out, EXIT_REFUSED, &problem);
}

static int check_options(struct joining *j)
{
    for (int i = 0; i < j->a->n_set; i++)
        if (strchr(j->a->set[i], '=') == NULL || strchr(j->a->set[i], '\n') != NULL)
            return usage(j->x, text("--set %s: a value is required", j->a->set[i]),
                         "Use --set OPTION=VALUE.");
    return EXIT_OK;
}

/* ---- written ---------------------------------------------------------------------------------------------------------- */

static bool set_owner(const struct joining *j, const char *path, struct problem *err)
{
    return !j->installed || lchown(path, j->user->pw_uid, j->user->pw_gid) == 0 ||
           problem_fact(err, "could not change the owner of \"%s\" to %s: %s", path, j->user->pw_name,
                        strerror(errno));
}

static bool write_files(const struct joining *j, const char *folder, struct problem *err)
{
    char site_key[FILE_PATH_SIZE], conf[FILE_PATH_SIZE];
    return (file_path(site_key, folder, "door.key") && file_path(conf, folder, "host.conf")) &&
           file_replace(conf, j->conf, j->conf_len, 0644, err) &&
           host_credentials_write(site_key, &j->site_key, err) && set_owner(j, site_key, err);
}

static bool make_folder(const char *path)
{
    return mkdir(path, 0755) == 0 || errno == EEXIST;
}

/* Services find their state where packages leave it alone. */
static bool write_state(const struct joining *j, const char *folder, struct problem *err)
{
    char state[FILE_PATH_SIZE], var[FILE_PATH_SIZE];
    if (!file_path(state, folder, "state") || !file_path(var, HOSTS_VAR, j->site_key.name))
        return problem_fact(err, "the directory path is too long");
    bool good = j->installed ? make_folder("/var/lib/pgmesh") && make_folder(HOSTS_VAR) && make_folder(var) &&
                                   symlink(var, state) == 0
                             : make_folder(state);
    return good ? set_owner(j, var, err)
                : problem_fact(err, "could not create directory \"%s\": %s", state, strerror(errno));
}

static bool fill_directory(const char *partial, const void *arg, struct problem *err)
{
    const struct joining *j = *(struct joining *const *)arg;
    return write_files(j, partial, err) && write_state(j, partial, err);
}

/* Is it the folder of a host of this cluster? */
static int judge_former(struct joining *j)
{
    struct host_site_key former;
    struct problem problem = {0};
    if (!host_credentials_read(text("%s/door.key", j->folder), &former, &problem))
        return output_fail(&j->x->out, EXIT_REFUSED,
                           text("\"%s\" exists and is not the directory of an application host", j->folder),
                           problem.fact,
                           "Existing files are never replaced. Move that directory elsewhere, and run the "
                           "command again.");

    bool same = memcmp(&former.cluster, &j->site_key.cluster, sizeof former.cluster) == 0;
    j->changed = j->changed || memcmp(&former, &j->site_key, sizeof former) != 0;
    keys_wipe(&former, sizeof former);
    if (same)
        return EXIT_OK;

    return output_fail(
        &j->x->out, EXIT_OTHER_CLUSTER,
        text("this host has already joined a different cluster named \"%s\"", j->site_key.name),
        "The two clusters have the same name, but different IDs.",
        text("If that cluster no longer exists, run rm -r %s%s%s, and then this "
             "command again.",
             j->folder, j->installed ? " " HOSTS_VAR "/" : "", j->installed ? j->site_key.name : ""));
}

static int write_folder(struct joining *j)
{
    struct problem problem = {0};
    bool exists = access(j->folder, F_OK) == 0;
    int code = make_conf(j, exists && access(text("%s/host.conf", j->folder), F_OK) == 0);
    if (code == EXIT_OK && exists)
        code = judge_former(j);
    if (code != EXIT_OK || !j->changed)
        return code;
    if (j->installed && !make_folder(HOSTS_ETC))
        problem_fact(&problem, "could not create directory \"%s\": %s", HOSTS_ETC, strerror(errno));
    else if (exists ? write_files(j, j->folder, &problem)
                    : make_in_one_move(j->folder, fill_directory, &j, &problem))
        return EXIT_OK;
    return output_problem(&j->x->out, EXIT_REFUSED, &problem);
}

/* ---- started ---------------------------------------------------------------------------------------------------------- */

static bool call_tool(const char *program, const char *const *args, char said[static 1024])
{
    struct run r = {.program = program, .args = args, .output = {.at = said, .size = 1024, .newest = true}};
    said[0] = '\0';
    return run_program(&r);
}

static int find_service(struct joining *j)
{
    char said[1024];
    if (geteuid() != 0)
        return output_fail(&j->x->out, EXIT_PERMISSION, "only root may install the pgmesh-hosts service",
                           NULL,
                           "Run this as root, or use --out DIR to write this host's configuration to DIR "
                           "without installing the service.");
    j->user = getpwnam("pgmesh");
    if (j->user == NULL || !call_tool("pgmesh-hosts", (const char *const[]){"--version", NULL}, said))
        return output_fail(&j->x->out, EXIT_REFUSED, "the program pgmesh-hosts is not installed", NULL,
                           "Install the package pgmesh-hosts.");
    return EXIT_OK;
}

static int start_service(struct joining *j)
{
    char said[1024];
    if (access("/run/systemd/system", F_OK) != 0) {
        output_notice(&j->x->out, "systemd is not running, so nothing was started",
                      text("Start the service manually: pgmesh-hosts --config %s/host.conf", j->folder));
        return EXIT_OK;
    }
    if (call_tool("systemctl", (const char *const[]){"enable", "--now", service, NULL}, said) &&
        (!j->changed ||
         call_tool("systemctl", (const char *const[]){"reload-or-restart", service, NULL}, said)))
        return EXIT_OK;
    return output_fail(
        &j->x->out, EXIT_REFUSED, text("could not start %s", service), *said ? said : NULL,
        text("The configuration was written to \"%s\". See \"journalctl -u pgmesh-hosts\" for the cause, "
             "fix it, and run the command again.",
             j->folder));
}

/* Returns the status of this host's service, or NULL while it does not answer. */
static json_t *ask_service(const struct joining *j)
{
    static struct client c;
    json_t *answer;
    c = (struct client){.x = j->x, .answering = -1, .n_sockets = 1};
    snprintf(c.sockets[0], CLIENT_PATH, "%s", j->control);
    j->x->out.quiet = true;
    client_ask(&c, json_pack("{s:s}", "command", "status"), &answer);
    j->x->out.quiet = false;
    return answer;
}

/* Has a relay let us in, and told who the members are? */
static bool is_let_in(const struct joining *j)
{
    json_auto_t *answer = ask_service(j);
    const json_t *relays = FIELD(FIELD(answer, host), relays);
    bool up = false;
    for (size_t i = 0; i < json_array_size(relays); i++)
        up = up || FIELD_IS(json_array_get(relays, i), state, WORD(relay, up));
    return up && json_array_size(FIELD(answer, members)) > 0;
}

static int await_relay(struct joining *j)
{
    char names[512] = "", at[ADDRESS_TEXT_SIZE];
    unsigned most = j->x->timeout_ms ? j->x->timeout_ms : WAIT_MS;
    for (unsigned waited = 0; waited < most; waited += LOOK_MS) {
        if (is_let_in(j))
            return EXIT_OK;
        poll(NULL, 0, LOOK_MS);
    }
    for (int i = 0; i < j->site_key.n_relays; i++)
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", i ? ", " : "",
                 address_print(at, &j->site_key.relays[i].at));
    return output_fail(&j->x->out, EXIT_NO_CONTACT, "no relay has accepted this host yet",
                       text("The service keeps trying these relays: %s.", names),
                       text("Check that the token is current (\"pgmesh hosts key --site %s\" prints it), and "
                            "that no firewall blocks the relay.",
                            j->site_key.site));
}

/* Whom "pgmesh where" asks on this host, if nobody has said so yet. */
static void name_socket(const struct joining *j)
{
    static const char path[] = "/etc/pgmesh/pgmesh.conf";
    struct problem unused;
    const char *conf = text("# The member that the pgmesh command connects to on this host.\n"
                            "control = %s\n"
                            "cluster_file = %s\n",
                            j->control, j->cluster_file);
    if (access(path, F_OK) != 0)
        file_replace(path, conf, strlen(conf), 0644, &unused);
}

/* The service keeps trying a port that is taken, so this is where the operator hears of it. */
static int await_port(struct joining *j)
{
    for (unsigned waited = 0; waited < WAIT_MS; waited += LOOK_MS) {
        json_auto_t *answer = ask_service(j);
        const json_t *port = FIELD(FIELD(answer, host), local_port);
        const char *error = FIELD_TEXT(port, error), *hint = FIELD_TEXT(port, hint);
        if (FIELD_FLAG(port, listening))
            return EXIT_OK;
        if (*error != '\0')
            return output_fail(&j->x->out, EXIT_REFUSED, error,
                               "This host has joined the cluster, and keeps trying to open the port.",
                               *hint != '\0' ? hint : NULL);
        poll(NULL, 0, LOOK_MS);
    }
    return output_fail(&j->x->out, EXIT_REFUSED, "the local port is not listening yet", NULL,
                       "See \"journalctl -u pgmesh-hosts\".");
}

static int install_service(struct joining *j)
{
    int code = start_service(j);
    name_socket(j);
    if (code != EXIT_OK || access("/run/systemd/system", F_OK) != 0)
        return code;
    code = await_relay(j);
    return code == EXIT_OK && j->has_port ? await_port(j) : code;
}

static void report_join(const struct joining *j)
{
    struct output *out = &j->x->out;
    if (j->has_socket)
        output_notice(out, CONFIG_PORT_SOCKET_WARNING, CONFIG_PORT_SOCKET_HINT);

    output_json(out, json_pack("{s:s, s:s, s:s, s:s, s:b}", "command", "hosts", "cluster", j->site_key.name,
                               "site", j->site_key.site, "folder", j->folder, "changed", (int)j->changed));
    if (j->changed)
        output_tone(out, TONE_GOOD, 2,
                    "This host has joined cluster %s as an application host in site %s. Its "
                    "configuration is in \"%s\".",
                    j->site_key.name, j->site_key.site, j->folder);
    else
        output_text(out, 2, "Nothing has changed: this host has already joined cluster %s.",
                    j->site_key.name);

    if (j->local_port != 0)
        output_text(out, 2, "Applications reach the primary through port %u of this host.", j->local_port);
    if (j->changed && !j->installed)
        output_text(out, 2,
                    "Start pgmesh-hosts with this configuration, or send it SIGHUP if it is running.");
}

int hosts_join(struct inspect *x, const struct hosts_asked *a, char *line)
{
    static struct joining j;
    j = (struct joining){.x = x, .a = a, .installed = a->out == NULL};
    keys_begin();

    int code = take_line(&j, line);
    if (code == EXIT_OK)
        code = check_options(&j);
    if (code == EXIT_OK && j.installed)
        code = find_service(&j);

    if (j.installed)
        umask(022); /* service and applications read the folders; secrets have modes of their own */
    snprintf(j.folder, sizeof j.folder, "%s", a->out ? a->out : text("%s/%s", HOSTS_ETC, j.site_key.name));
    if (code == EXIT_OK)
        code = write_folder(&j);
    if (code == EXIT_OK && j.installed)
        code = install_service(&j);
    if (code == EXIT_OK)
        report_join(&j);

    free(j.conf);
    keys_wipe(&j.site_key, sizeof j.site_key);
    return code;
}
