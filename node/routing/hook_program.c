#include "node/routing/hook_program.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/system/log.h"

enum { LINES_MAX = 8, SHEBANG_SIZE = 256 /* as much of a script as Linux reads */ };

#define HOOK_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

bool hook_program_user(const struct config *c, struct run_user *u, struct problem *err)
{
    const char *name = c->hook_user[0] ? c->hook_user : c->user;
    u->drop = geteuid() == 0;
    if (!u->drop && !c->hook_user[0])
        return true;

    const struct passwd *p = getpwnam(name);
    if (!p) {
        problem_fact(err, "user \"%s\" does not exist", name);
        return problem_hint(err, "Set \"hook_user\" to the system user that should run the hook.");
    }
    if (!u->drop && p->pw_uid != geteuid()) {
        problem_fact(err, "the hook cannot run as \"%s\"", name);
        return problem_hint(err, "Only root can run a hook as another user. Remove the hook_user setting.");
    }

    u->uid = p->pw_uid;
    u->gid = p->pw_gid;
    u->n_groups = RUN_GROUPS_MAX;
    if (getgrouplist(name, u->gid, u->groups, &u->n_groups) < 0)
        u->n_groups = RUN_GROUPS_MAX;
    return true;
}

/* An access control list may grant anybody the group's permissions. */
static bool is_denied(const char *path, const struct run_user *u)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return false;
    if (st.st_uid == u->uid)
        return !(st.st_mode & S_IXUSR);

    bool is_member = st.st_gid == u->gid || getxattr(path, "system.posix_acl_access", NULL, 0) > 0;
    for (int i = 0; i < u->n_groups; i++)
        is_member |= st.st_gid == u->groups[i];
    return !(st.st_mode & (is_member ? S_IXGRP | S_IXOTH : S_IXOTH));
}

static bool may_execute(const char *path, const struct run_user *u)
{
    char part[PATH_MAX];

    if (eaccess(path, X_OK) != 0)
        return false;
    if (!u->drop || u->uid == 0 || realpath(path, part) == NULL)
        return true;

    for (char *slash; (slash = strrchr(part, '/')) != NULL; *slash = '\0')
        if (is_denied(part, u))
            return false;
    return true;
}

/* A relative name is resolved from the root directory, where the program runs. */
static bool may_execute_in(const char *directory, const char *name, const struct run_user *u)
{
    char path[PATH_MAX];
    struct stat st;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && may_execute(path, u);
}

static bool may_execute_command(const char *name, const struct run_user *u)
{
    char directories[] = HOOK_PATH, *rest = directories;

    if (strchr(name, '/') != NULL)
        return may_execute_in("", name, u);

    while (rest != NULL)
        if (may_execute_in(strsep(&rest, ":"), name, u))
            return true;
    return false;
}

/* Returns the interpreter in a script's first line if it cannot be executed, or else NULL.  Modifies the line. */
static const char *find_missing_interpreter(char *line, const struct run_user *u)
{
    char *rest;

    if (strncmp(line, "#!", 2) != 0)
        return NULL;
    line[strcspn(line, "\n")] = '\0';

    const char *interpreter = strtok_r(line + 2, " \t", &rest);
    if (interpreter == NULL || !may_execute_in("", interpreter, u))
        return interpreter;
    if (strcmp(basename(interpreter), "env") != 0)
        return NULL;

    /* A wrong guess would veto promotions, so env's options, variables and quoting get the benefit of the doubt. */
    const char *command = strtok_r(NULL, " \t", &rest);
    if (command != NULL && strcmp(command, "-S") == 0)
        command = strtok_r(NULL, " \t", &rest);
    if (command == NULL || command[0] == '-' || strpbrk(command, "=$'\"\\") != NULL)
        return NULL;
    return may_execute_command(command, u) ? NULL : command;
}

static bool check_interpreter(const char *option, const char *path, const struct run_user *u,
                              struct problem *err)
{
    char line[SHEBANG_SIZE];

    file_tree_read_start(path, line, sizeof line);
    const char *missing = find_missing_interpreter(line, u);
    if (missing == NULL)
        return true;

    problem_fact(err, "the interpreter \"%.*s\" of the %s \"%s\" cannot be executed",
                 (int)strcspn(missing, "\r"), missing, option, path);
    if (strchr(missing, '\r') != NULL)
        return problem_hint(err, "Convert the file's line endings from CRLF to LF.");
    return problem_hint(err,
                        "Install the interpreter, or correct the file's first line. PATH is " HOOK_PATH ".");
}

bool hook_program_fit(const char *option, const char *path, const struct run_user *u, struct problem *err)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return problem_fact(err, "could not find the %s \"%s\": %s", option, path, strerror(errno));
    if (!S_ISREG(st.st_mode) || !(st.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH))) {
        problem_fact(err, "the %s \"%s\" is not an executable file", option, path);
        return problem_hint(err, "Specify an executable file without arguments. To pass arguments, use a "
                                 "wrapper script.");
    }
    if (!may_execute(path, u)) {
        problem_fact(err, "the %s \"%s\" cannot be executed by its user", option, path);
        return problem_hint(err, "Check hook_user, and the permissions of the file and its directories.");
    }
    bool trusted = st.st_uid == 0 || st.st_uid == geteuid() || (u->drop && u->uid && st.st_uid == u->uid);
    if (trusted && !(st.st_mode & (S_IWGRP | S_IWOTH)))
        return check_interpreter(option, path, u, err);
    problem_fact(err, "the %s \"%s\" can be modified by other users", option, path);
    problem_detail(err, "It is owned by uid %u and has mode %04o.", (unsigned)st.st_uid,
                   (unsigned)st.st_mode & 07777);
    return problem_hint(err, "Make the file writable only by root: chown root %s; chmod go-w %s", path, path);
}

bool hook_program_run(struct run *r, const struct run_user *user)
{
    static const char *const env[] = {"LC_ALL=C.UTF-8", "PATH=" HOOK_PATH, NULL};
    r->env = env;
    r->folder = "/";
    r->user = user;
    r->mask = 022;
    return run_program(r);
}

void hook_program_tell(const struct run_output *o)
{
    const char *line = o->at;
    for (int i = 0; i < LINES_MAX && *line; i++) {
        size_t n = strcspn(line, "\n");
        if (n > 0)
            log_event(LOG_LEVEL_INFO, "hook_output", "%.*s", (int)(n < 200 ? n : 200), line);
        line += n + (line[n] == '\n');
    }
    if (*line || o->lost)
        log_event(LOG_LEVEL_INFO, "hook_output", "%zu more bytes of output were omitted",
                  strlen(line) + o->lost);
}

void hook_program_copy_names(struct hook_names *out, const struct folder *f)
{
    *out = (struct hook_names){.role = f->self->member.role, .self = f->self->member.id};
    snprintf(out->cluster, sizeof out->cluster, "%s", f->cluster.name);
    snprintf(out->member, sizeof out->member, "%s", f->config.member);
    for (int i = 0; i < f->cluster.n && out->n < MEMBERS_MAX; i++) {
        const struct cluster_member *m = &f->cluster.members[i];
        if (m->member.role != ROLE_DATABASE)
            continue;
        out->of[out->n].id = m->member.id;
        out->of[out->n].app = m->app;
        memcpy(out->of[out->n++].name, m->member.name, NAME_SIZE);
    }
}

json_t *hook_program_event(const struct hook_names *names, const char *event, uint64_t term)
{
    char at[CLOCK_TEXT_SIZE];
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I}", "event", event, "cluster", names->cluster, "member",
                     names->member, "role", cluster_role_name(names->role), "at",
                     clock_print(at, clock_wall_us()), "term", (json_int_t)term);
}

json_t *hook_program_member(const struct hook_names *names, member_id id)
{
    for (int i = 0; i < names->n; i++)
        if (names->of[i].id == id)
            return json_pack("{s:s, s:s, s:i}", "name", names->of[i].name, "host", names->of[i].app.host,
                             "port", (int)names->of[i].app.port);
    return json_null();
}

char *hook_program_line(json_t *event)
{
    char *text = json_dumps(event, JSON_COMPACT | JSON_ENSURE_ASCII), *line;
    bool is_made = text && asprintf(&line, "%s\n", text) >= 0;

    json_decref(event);
    free(text);
    return is_made ? line : NULL;
}
