/* client.c: see client.h. */
#include "mesh/cli/common/client.h"

#include "mesh/cli/common/node_step.h"
#include "mesh/cli/common/systemd_unit.h"
#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/config/config_line.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"
#include "mesh/io/system/json_fields.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

static const char default_config[] = "/etc/pgmesh/pgmesh.conf";

/* ---- which socket ------------------------------------------------------------------------------------------- */

static void path_beside(char out[static CLIENT_PATH], const char *file, const char *path)
{
    const char *slash = strrchr(file, '/');
    if (path[0] == '/' || slash == NULL)
        snprintf(out, CLIENT_PATH, "%s", path);
    else
        snprintf(out, CLIENT_PATH, "%.*s/%s", (int)(slash - file), file, path);
}

static char *trim(char *s)
{
    s += strspn(s, " \t");
    for (size_t n = strlen(s); n > 0 && strchr(" \t\r\n", s[n - 1]) != NULL; n--)
        s[n - 1] = '\0';
    return s;
}

static void sockets_add(struct client *c, const char *file, char *list)
{
    char *rest = NULL;
    for (char *one = strtok_r(list, ",", &rest); one != NULL; one = strtok_r(NULL, ",", &rest))
        if (c->n_sockets < CLIENT_SOCKETS && *trim(one) != '\0')
            path_beside(c->sockets[c->n_sockets++], file, trim(one));
}

/* One setting; false: not one that this program knows.  In a member's own configuration a socket is one path, commas and all. */
static bool setting(struct client *c, const char *file, bool node, const char *name, char *value)
{
    if (node && strcmp(name, "control_socket") == 0 && *value != '\0') {
        path_beside(c->sockets[0], file, value);
        c->n_sockets = 1;
    } else if (strcmp(name, "control") == 0 || strcmp(name, "control_socket") == 0)
        sockets_add(c, file, value);
    else if (!node && strcmp(name, "control_command") == 0 && c->commands.n < MEMBERS_MAX)
        snprintf(c->commands.of[c->commands.n++], sizeof c->commands.of[0], "%s", value);
    else if (strcmp(name, "key") == 0)
        path_beside(c->key_file, file, value);
    else if (strcmp(name, "cluster_file") == 0)
        path_beside(c->cluster_file, file, value);
    else
        return strcmp(name, "operator") == 0; /* It is not used: the operator is found by the key. */
    return true;
}

static int config_cannot(struct client *c, const char *file)
{
    int error = errno;
    return output_fail(
        &c->x->out, error == EACCES || error == EPERM ? EXIT_PERMISSION : EXIT_NO_CONTACT,
        text("could not determine which member to connect to: could not read \"%s\"", file),
        text("%s.", strerror(error)),
        "Specify a member's socket with --control, or a configuration file with --config or $PGMESH_CONFIG.");
}

/* A member's own configuration: its other options are none of our business. */
static bool names_member(const char *text, const char *end)
{
    struct text_lines lines = {.next = text, .end = end};
    struct config_line l = {.name = ""};
    while (strcmp(l.name, "member") != 0 && text_lines_next(&lines))
        config_line_read(&l, lines.line, lines.line_end, CONFIG_LINE_NODE);
    return strcmp(l.name, "member") == 0;
}

static int config_unknown(struct output *out, const char *file, int number, const struct config_line *l,
                          enum config_line_kind kind)
{
    static const char *const known[] = {"control", "key", "cluster_file", "operator", "control_command"};
    switch (kind) {
    case CONFIG_LINE_EMPTY:
    case CONFIG_LINE_SET: break;
    case CONFIG_LINE_WRONG:
        return output_fail(out, EXIT_USAGE, text("%s:%d: \"%s\": %s", file, number, l->name, l->why), NULL, NULL);
    case CONFIG_LINE_OTHER:
        return output_fail(out, EXIT_USAGE, text("%s:%d: syntax error", file, number),
                           "The line is not shown, because it could contain a key or a password.",
                           "Each line must be \"key = value\" or start with #.");
    }
    const char *meant = text_suggest(l->name, known, 5);
    return output_fail(out, EXIT_USAGE, text("%s:%d: unknown option \"%s\"", file, number, l->name),
                       meant ? meant : "The options are control, control_command, key, cluster_file and operator.",
                       NULL);
}

/* Whoever can write such a file can run programs as its reader. */
static int check_commands(struct client *c, const char *file, const char *bytes)
{
    struct problem problem = {0};
    size_t n;
    char *trusted = file_read(file, FILE_TEXT, FILE_TEXT_MAX, &n, &problem);
    bool same = trusted != NULL && strcmp(trusted, bytes) == 0;
    free(trusted);
    return same ? EXIT_OK
                : output_fail(&c->x->out, EXIT_PERMISSION, text("control_command is not allowed in \"%s\"", file),
                              "The file must be a regular file that belongs to you or to root, and that no other "
                              "user can write.",
                              "Correct the file's owner with chown, and run chmod go-w on it.");
}

static int config_read(struct client *c, const char *file)
{
    struct problem problem = {0};
    size_t n;
    char *bytes = file_read(file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, &problem);
    if (bytes == NULL)
        return errno != 0 ? config_cannot(c, file) : output_problem(&c->x->out, EXIT_USAGE, &problem);
    const char *end = bytes + n;
    bool node = names_member(bytes, end);
    struct config_line l, unknown;
    enum config_line_kind unknown_kind = CONFIG_LINE_EMPTY;
    int unknown_at = 0; /* the first line that is no setting; 0: there is none */
    struct text_lines lines = {.next = bytes, .end = end};
    while (text_lines_next(&lines)) {
        enum config_line_kind kind =
            config_line_read(&l, lines.line, lines.line_end, node ? CONFIG_LINE_NODE : CONFIG_LINE_OPERATOR);
        bool good = kind == CONFIG_LINE_EMPTY || (kind == CONFIG_LINE_SET && setting(c, file, node, l.name, l.value));
        if (good || unknown_at != 0)
            continue;
        unknown_at = lines.number;
        unknown = l;
        unknown_kind = kind;
    }
    int code = c->commands.n > 0 ? check_commands(c, file, bytes) : EXIT_OK;
    free(bytes);
    if (code != EXIT_OK)
        return code;
    if (!node && unknown_at > 0)
        return config_unknown(&c->x->out, file, unknown_at, &unknown, unknown_kind);
    if (*c->cluster_file == '\0')
        path_beside(c->cluster_file, file, "cluster");
    if (c->n_sockets == 0 && node)
        path_beside(c->sockets[c->n_sockets++], file, "state/control.sock");
    if (c->n_sockets + c->commands.n == 0 && c->x->control == NULL && c->x->from == NULL)
        return output_fail(&c->x->out, EXIT_NO_CONTACT,
                           text("file \"%s\" does not specify a member to connect to", file),
                           "The file has no \"control = PATH\" line.",
                           "Add that line, where PATH is the file control.sock in a member's state "
                           "directory.");
    return EXIT_OK;
}

/* ---- a document instead of a member ---------------------------------------------------------------------------- */

enum { RECORDED_MAX_MB = 32 };

struct recorded_input {
    FILE *stream;
    size_t left; /* bytes that may still be read */
    bool too_large;
};

static size_t read_recorded(void *buffer, size_t size, void *arg)
{
    struct recorded_input *in = arg;
    size_t n = fread(buffer, 1, size, in->stream);
    in->too_large = in->too_large || n > in->left;
    if (in->too_large)
        return (size_t)-1;
    in->left -= n;
    return n;
}

static int recorded_open(struct client *c)
{
    const char *file = c->x->from;
    json_error_t error;
    int code = c->x->config == NULL ? EXIT_OK : config_read(c, c->x->config);
    if (code != EXIT_OK)
        return code;
    struct recorded_input in = {.stream = strcmp(file, "-") == 0 ? stdin : fopen(file, "re"),
                                .left = (size_t)RECORDED_MAX_MB << 20};
    if (in.stream == NULL)
        return output_fail(&c->x->out, EXIT_REFUSED, text("could not open \"%s\": %s", file, strerror(errno)), NULL,
                           NULL);
    c->recorded = json_load_callback(read_recorded, &in, 0, &error);
    if (in.stream != stdin)
        fclose(in.stream);
    if (in.too_large)
        return output_fail(&c->x->out, EXIT_REFUSED, text("\"%s\" is larger than %d MB", file, RECORDED_MAX_MB), NULL,
                           "Create a file for --from with \"pgmesh status --output json > FILE\".");
    if (json_is_object(c->recorded))
        return EXIT_OK;
    return output_fail(&c->x->out, EXIT_REFUSED,
                       text("file \"%s\" does not contain saved pgmesh output", file),
                       c->recorded == NULL ? text("Line %d: %s.", error.line, error.text)
                                           : "The content is not a JSON object.",
                       "Create a file for --from with \"pgmesh status --output json > FILE\".");
}

/* The answer to a request of that name; NULL: the document has none. */
static json_t *recorded_find(const json_t *document, const char *command)
{
    static const struct {
        const char *command, *key;
    } marks[] = {{"status", "members"}, {"history", "history"}, {"events", "events"}, {"why", "certificate"}};
    json_t *answer = json_object_get(document, command);
    if (json_is_object(answer))
        return answer;
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (strcmp(marks[i].command, command) == 0 && json_object_get(document, marks[i].key) != NULL)
            return (json_t *)document;
    return NULL;
}

static int recorded_answer(struct client *c, const json_t *request, client_take *take, void *arg)
{
    const char *command = FIELD_TEXT(request, command);
    json_t *answer = recorded_find(c->recorded, command);
    if (answer == NULL)
        return output_fail(&c->x->out, EXIT_REFUSED,
                           text("file \"%s\" does not contain the output of \"%s\"", c->x->from, command),
                           strcmp(command, "submit") == 0
                               ? "This command needs a running member, but --from reads saved output."
                               : NULL,
                           strcmp(command, "submit") == 0 ? "Omit --from to connect to a member." : NULL);
    take(arg, answer);
    return EXIT_OK;
}

int client_open(struct client *c, struct inspect *x)
{
    const char *file = x->config != NULL ? x->config : getenv("PGMESH_CONFIG");
    *c = (struct client){.x = x, .answering = -1};
    if (x->from != NULL)
        return recorded_open(c);
    if (file == NULL || *file == '\0')
        file = default_config;
    if (x->control == NULL || x->config != NULL || access(file, R_OK) == 0) {
        int code = config_read(c, file);
        if (code != EXIT_OK)
            return code;
        snprintf(c->source, sizeof c->source, "%s", file);
    }
    c->commands.timeout_ms = x->timeout_ms;
    if (x->avoided_command != NULL)
        control_command_drop(&c->commands, x->avoided_command);
    if (x->control != NULL) {
        c->n_sockets = 1;
        c->commands.n = 0;
        snprintf(c->sockets[0], CLIENT_PATH, "%s", x->control);
        snprintf(c->source, sizeof c->source, "--control");
        if (*c->cluster_file == '\0')
            path_beside(c->cluster_file, x->control, "../cluster");
    }
    return EXIT_OK;
}

/* ---- one conversation --------------------------------------------------------------------------------------- */

/* A member that hangs takes no connection out of its queue, and once that is full connect() would wait for ever. */
enum { DIAL_SECONDS = 2 };

/* Connects; -1 and errno, EAGAIN for one whose queue stays full.  A path that is too long for sockaddr_un goes by way of its opened folder. */
static int dial(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *slash = strrchr(path, '/');
    int folder = -1, fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){.tv_sec = DIAL_SECONDS}, sizeof(struct timeval));
    if (strlen(path) < sizeof address.sun_path) {
        strcpy(address.sun_path, path);
    } else if (slash != NULL && strlen(slash) < 64) {
        char *parent = strndup(path, (size_t)(slash - path));
        folder = parent == NULL ? -1 : open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
        free(parent);
        snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", folder, slash + 1);
    }
    int result = connect(fd, (struct sockaddr *)&address, sizeof address);
    file_close(folder);
    if (result != 0)
        file_close(fd);
    return result == 0 ? fd : -1;
}

static int no_contact(struct client *c)
{
    if (c->commands.n > 0)
        return output_fail(
            &c->x->out, EXIT_NO_CONTACT,
            text("could not reach any member with the control_command settings in \"%s\"", c->source),
            text("First failure: %s", c->commands.why),
            "Check that the members are running, and that each control_command works "
            "when you run it in a shell. If it is slow, add --timeout 60.");
    int error = errno, last = c->n_sockets - 1;
    const char *path = c->sockets[last],
               *why = error == EAGAIN ? "The member is not accepting connections" : strerror(error);
    if (error == EACCES || error == EPERM)
        return output_fail(&c->x->out, EXIT_PERMISSION,
                           text("permission denied to connect to the member at \"%s\"", path),
                           text("%s.", why),
                           "Only root and the member's user can use its control socket. Other users can "
                           "use pgmesh-http (docs/guides/http.md).");
    const char *unit = strncmp(path, "/etc/pgmesh/hosts/", 18) == 0
                           ? "pgmesh-hosts"
                           : service_of_member(SERVICE_FOLDER, last == 0 ? path : NULL);
    return output_fail(
        &c->x->out, EXIT_NO_CONTACT,
        last == 0
            ? text("no member answers at \"%s\"", path)
            : text("no member answers at any of %d sockets, the last of which is \"%s\"", last + 1, path),
        text("%s (the socket path comes from %s).", why, c->source),
        unit != NULL      ? text("Start the service with \"systemctl start %s\". \"journalctl -u %s\" "
                                 "shows why it "
                                      "stopped.",
                                 unit, unit)
        : error == ENOENT ? "Check that the member is running on this host. The socket is in its state "
                            "directory."
                          : "Check that the member is running, and see its log.");
}

static int dial_any(struct client *c)
{
    bool denied = false;
    if (c->commands.n > 0) {
        c->answering = 0;
        return control_command_dial(&c->commands, NULL);
    }
    if (c->answering >= 0)
        return dial(c->sockets[c->answering]);
    for (int i = 0; i < c->n_sockets; i++) {
        int fd = dial(c->sockets[i]);
        if (fd >= 0) {
            c->answering = i;
            return fd;
        }
        denied = denied || errno == EACCES;
    }
    if (denied)
        errno = EACCES;
    return -1;
}

/* Waits until the socket is ready; false: the time is over. */
static bool ready(int fd, short events, long long until)
{
    struct pollfd p = {.fd = fd, .events = events};
    for (;;) {
        long long left = until - clock_ms();
        int n = left <= 0 ? 0 : poll(&p, 1, (int)(left > 1000000 ? 1000000 : left));
        if (n > 0 || (n == 0 && left <= 1000000))
            return n > 0;
        if (n < 0 && errno != EINTR)
            return false;
    }
}

static bool send_line(int fd, const json_t *request, long long until)
{
    char *line = json_dumps(request, JSON_COMPACT);
    size_t n = line == NULL ? 0 : strlen(line), sent = 0;
    if (line == NULL)
        return false;
    line[n] = '\n'; /* in place of the NUL: the length is known */
    while (sent < n + 1 && ready(fd, POLLOUT, until)) {
        ssize_t wrote = send(fd, line + sent, n + 1 - sent, MSG_NOSIGNAL);
        if (wrote < 0 && errno != EINTR)
            break;
        sent += wrote > 0 ? (size_t)wrote : 0;
    }
    free(line);
    return sent == n + 1;
}

struct reader {
    char *bytes;
    size_t used, room;
};

/* The next line, without its end, in r->bytes (of length *n); false: closed, too long or too late. */
static bool read_line(int fd, struct reader *r, size_t *n, long long until, const char **why)
{
    for (size_t seen = 0;;) {
        char *end = r->used == seen ? NULL : memchr(r->bytes + seen, '\n', r->used - seen);
        seen = r->used;
        if (end != NULL) {
            *end = '\0';
            *n = (size_t)(end - r->bytes) + 1;
            return true;
        }
        if (r->room - r->used < 65536) {
            char *more = r->room > CLIENT_LINE_MAX ? NULL : realloc(r->bytes, r->room + 262144);
            *why = "The reply is too long.";
            if (more == NULL)
                return false;
            r->bytes = more;
            r->room += 262144;
        }
        *why = "The member did not answer in time.";
        if (!ready(fd, POLLIN, until))
            return false;
        ssize_t got = recv(fd, r->bytes + r->used, r->room - r->used, 0);
        *why =
            got == 0 ? "The member closed the connection without an answer." : "The reply could not be read.";
        if (got == 0 || (got < 0 && errno != EINTR && errno != EAGAIN))
            return false;
        r->used += got > 0 ? (size_t)got : 0;
    }
}

static int converse(struct client *c, int fd, const json_t *request, bool is_order, long long until,
                    client_take *take, void *arg)
{
    struct reader r = {0};
    const char *why = "The member did not accept the request.",
               *path = c->commands.n > 0 ? c->commands.of[c->commands.preferred] : c->sockets[c->answering];
    size_t n;
    bool done = false, sent = send_line(fd, request, until);
    if (sent) {
        while (!done && read_line(fd, &r, &n, until, &why)) {
            json_auto_t *answer = json_loads(r.bytes, 0, NULL);
            memmove(r.bytes, r.bytes + n, r.used - n);
            r.used -= n;
            if (!json_is_object(answer)) {
                why = "The reply is not a JSON object.";
                break;
            }
            done = take(arg, answer);
        }
    }
    free(r.bytes);
    if (done)
        return EXIT_OK;
    if (is_order && sent)
        return output_fail(
            &c->x->out, EXIT_NO_CONTACT,
            text("could not get the result of the command from the member at \"%s\"", path),
            text("%s The command may have taken effect, or may still be running. Most commands are forwarded "
                 "to the primary, and get no reply if the primary has just stopped.",
                 why),
            "Check \"pgmesh status\" before you run the command again. To wait longer, use --timeout SECONDS.");
    return output_fail(&c->x->out, EXIT_NO_CONTACT,
                       text("could not get a reply from the member at \"%s\"", path), why,
                       "See the member's log, or wait longer with --timeout SECONDS.");
}

int client_stream(struct client *c, json_t *given, bool is_order, unsigned timeout_ms, client_take *take,
                  void *arg)
{
    json_auto_t *request = given;
    if (c->recorded != NULL)
        return recorded_answer(c, request, take, arg);
    int fd = dial_any(c);
    if (fd < 0)
        return no_contact(c);
    if (c->x->timeout_ms > 0)
        timeout_ms = c->x->timeout_ms;
    fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    int code = converse(c, fd, request, is_order, clock_ms() + timeout_ms, take, arg);
    close(fd);
    control_command_end(&c->commands);
    return code;
}

const struct option_row options_control[] = {
    {"prepare", "MEMBER", "internal; used by \"pgmesh upgrade\" and \"pgmesh restore\""},
    {NULL, NULL, NULL},
};

int command_control(struct inspect *x)
{
    static struct client c;
    int code = EXIT_OK;
    if (!args_read(x, 0, NULL, &code))
        return code;
    const char *prepare = x->given[0];
    if (x->from != NULL || x->out.json)
        return usage(x, "\"control\" cannot be used with --from or --output json", NULL);
    if ((code = client_open(&c, x)) != EXIT_OK)
        return code;
    if (prepare != NULL)
        return node_step_serve(&c, prepare);
    int fd = dial_any(&c);
    if (fd < 0)
        return no_contact(&c);
    control_command_serve(fd);
    close(fd);
    control_command_end(&c.commands);
    return EXIT_OK;
}

bool client_keep_answer(void *arg, json_t *answer)
{
    *(json_t **)arg = json_incref(answer);
    return true;
}

int client_refused(struct inspect *x, const json_t *answer)
{
    const json_t *error = FIELD(answer, error);
    if (error == NULL || json_is_null(error))
        return EXIT_OK;
    const char *detail = FIELD_TEXT(json_is_object(error) ? error : answer, detail);
    const char *hint = FIELD_TEXT(json_is_object(error) ? error : answer, hint);
    const char *fact = json_is_string(error) ? json_string_value(error) : FIELD_TEXT(error, message);
    return output_fail(&x->out, EXIT_REFUSED, *fact == '\0' ? "the member refused the request" : fact,
                       *detail == '\0' ? NULL : detail, *hint == '\0' ? NULL : hint);
}

/* A socket or a host name stands for one member, but kubectl's current context may lead to any cluster of that name. */
static int check_context(const struct client *c, const json_t *answer)
{
    static struct cluster ours;
    struct problem unread = {0};
    const char *id = FIELD_TEXT(answer, cluster_id);

    if (*id == '\0' || c->commands.n == 0 || strstr(c->commands.of[c->commands.preferred], "kubectl") == NULL)
        return EXIT_OK;

    keys_begin();
    if (!cluster_load(c->cluster_file, &ours, &unread) || strcmp(id, text_hex(ours.id.b, sizeof ours.id.b)) == 0)
        return EXIT_OK;
    return output_fail(&c->x->out, EXIT_OTHER_CLUSTER, "kubectl has reached another cluster",
                       text("Its ID is %s, which is not the one in \"%s\".", id, c->cluster_file),
                       "Check \"kubectl config current-context\", or add --context to each control_command.");
}

int client_ask_any(struct client *c, json_t *request, json_t **answer)
{
    *answer = NULL;
    int code = client_stream(c, request, false, 5000, client_keep_answer, answer);
    if (code == EXIT_OK && (code = check_context(c, *answer)) != EXIT_OK)
        json_decrefp(answer);
    return code;
}

int client_ask(struct client *c, json_t *request, json_t **answer)
{
    int code = client_ask_any(c, request, answer);
    if (code == EXIT_OK)
        code = client_refused(c->x, *answer);
    if (code != EXIT_OK)
        json_decrefp(answer);
    return code;
}
