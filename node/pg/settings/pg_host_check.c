#include "node/pg/settings/pg_host_check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/config_line.h"
#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/port_owner.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"

/* ---- addresses and port -------------------------------------------------------------------------------- */

/* Checks that each entry of listen_addresses belongs to this host. */
static bool check_addresses(const char *list, struct problem *err)
{
    char host[ADDRESS_HOST_SIZE];
    while (config_line_next_entry(&list, host, sizeof host))
        if (strcmp(host, "*") != 0 && !listen_check_address(host, "pg_listen", err))
            return false;
    return true;
}

static bool check_port(struct hand *h, struct problem *err)
{
    const struct config *c = h->config;
    char path[FILE_PATH_SIZE], name[LISTENER_NAME_SIZE];
    pid_t ours = pg_process_server(h), who = 0;
    if (hand_path(path, c->socket_dir, ".s.PGSQL.%u", c->pg_port))
        who = port_owner_at(path);
    if (who == 0 || who == ours)
        port_owner_takes(c->pg_listen, (uint16_t)c->pg_port, &who);
    if (who == 0 || (ours && (who == ours || who == LISTENER_HIDDEN)))
        return true;
    port_owner_name(who, name);
    problem_fact(err, "port %u is used by %s", c->pg_port, name);
    return problem_hint(err, "Stop that server, or set pg_port to a free port.");
}

/* Tells whether a server with this listen_addresses may accept connections at the IP address `host`. A host
 * name other than localhost could resolve to anything, so it counts as a match. */
static bool answers_at(const char *list, const char *host)
{
    char word[ADDRESS_HOST_SIZE];
    while (config_line_next_entry(&list, word, sizeof word)) {
        bool local =
            strcmp(word, "localhost") == 0 && strcmp(host, "127.0.0.1") != 0 && strcmp(host, "::1") != 0;
        bool wildcard = strcmp(word, "0.0.0.0") == 0 || strcmp(word, "::") == 0;
        if (wildcard || strcmp(word, host) == 0 || (!address_is_ip(word) && !local))
            return true;
    }
    return false;
}

/* Checks that the server will be reachable at the address `at`.  If that address belongs to another machine, or another
 * program listens on its port, we assume that connections are forwarded to our server. */
static bool check_reach_at(struct hand *h, const struct address *at, const char *who_looks,
                           struct problem *err)
{
    const struct config *c = h->config;
    pid_t who = 0;
    if (!address_is_ip(at->host) || !listen_check_address(at->host, "pg", NULL))
        return true;
    bool port = at->port == c->pg_port;
    if ((port && answers_at(c->pg_listen, at->host)) ||
        (port_owner_takes(at->host, at->port, &who) && who != pg_process_server(h)))
        return true;
    if (port)
        problem_fact(err, "pg_listen is \"%s\", but %s connect to this server at %s", c->pg_listen, who_looks,
                     at->host);
    else
        problem_fact(err, "pg_port is %u, but %s connect to this server on port %u", c->pg_port, who_looks,
                     at->port);
    return problem_hint(err, "Set %s to match the cluster file (see \"pgmesh members\").",
                        port ? "pg_listen" : "pg_port");
}

/* Checks pg_listen and pg_port against this member's addresses in the cluster file, which standbys and
 * applications will use. */
static bool check_reach(struct hand *h, struct problem *err)
{
    const struct hand_member *self = hand_member_find(h->setup.members, h->setup.n_members, h->setup.self);
    if (!self || h->setup.n_members < 2)
        return true;
    for (unsigned way = 0; way < PG_ADDRESSES_MAX && hand_member_at(self, way)->host[0]; way++)
        if (!check_reach_at(h, hand_member_at(self, way), "the other database servers", err))
            return false;
    return check_reach_at(h, &self->app, "applications", err);
}

/* ---- directories --------------------------------------------------------------------------------------- */

/* Tests write access by creating a temporary file.  The mode bits would not show the effect of groups, ACLs or a
 * read-only mount. */
bool pg_host_check_may_write(struct hand *h, const char *folder)
{
    hand_files_as_postgres(h, true);
    int fd = open(folder, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600), error = errno;
    hand_files_as_postgres(h, false);
    file_close(fd);
    errno = error;
    /* These errors mean only that the file system lacks O_TMPFILE. */
    return fd >= 0 || error == EOPNOTSUPP || error == EISDIR;
}

static bool check_socket_folder(struct hand *h, struct problem *err)
{
    const char *folder = h->config->socket_dir;
    if (pg_host_check_may_write(h, folder))
        return true;
    problem_fact(err, "user \"%s\" cannot create a socket in \"%s\": %s", h->config->user, folder,
                 strerror(errno));
    return problem_hint(err, "Correct the directory's permissions, or change socket_dir.");
}

/* Checks that the data directory can be created.  Missing parent directories are created as PostgreSQL's
 * user, but the data directory itself as the agent's user. */
static bool check_parent(struct hand *h, const char *folder, struct problem *err)
{
    char parent[FILE_PATH_SIZE];
    bool missing = false;
    int error;

    /* Find the nearest ancestor that exists. */
    snprintf(parent, sizeof parent, "%s", folder);
    do {
        char *slash = strrchr(parent, '/');
        if (!slash)
            snprintf(parent, sizeof parent, ".");
        else
            slash[slash == parent] = '\0';

        hand_files_as_postgres(h, true);
        int fd = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
        error = fd < 0 ? errno : 0;
        hand_files_as_postgres(h, false);
        file_close(fd);
        missing = missing || error == ENOENT;
    } while (error == ENOENT && parent[1]);

    if (!error && !(missing ? pg_host_check_may_write(h, parent) : access(parent, W_OK) == 0))
        error = errno;
    if (!error)
        return true;
    problem_fact(err, "cannot create data directory \"%s\": \"%s\": %s", folder, parent, strerror(error));
    return problem_hint(err,
                        "Create its parent directory and make it writable for user \"%s\", or change "
                        "\"data_dir\".",
                        h->config->user);
}

/* Tells whether the directory holds something other than PostgreSQL's data.  A data directory that has lost
 * PG_VERSION, or is just being replaced by a clone, does not count. */
static bool is_foreign(struct hand *h, const char *folder)
{
    char path[FILE_PATH_SIZE];
    return !pg_dir_is_empty(h) && !pg_dir_is_between(h) && hand_path(path, folder, "global") &&
           access(path, F_OK) < 0 && errno == ENOENT;
}

/* Tells whether a directory exists, or can be created by PostgreSQL's user.  An existing one need not be
 * writable, because pgmesh can create a subdirectory in it. */
static bool may_make(struct hand *h, const char *folder)
{
    char there[FILE_PATH_SIZE];
    snprintf(there, sizeof there, "%s", folder);
    while (access(there, F_OK) < 0 && errno == ENOENT && there[1]) {
        char *slash = strrchr(there, '/');
        if (!slash)
            return pg_host_check_may_write(h, ".");
        slash[slash == there] = '\0';
    }
    if (strcmp(there, folder) != 0)
        return pg_host_check_may_write(h, there);
    struct stat s;
    if (stat(there, &s) < 0)
        return false;
    errno = S_ISDIR(s.st_mode) ? 0 : ENOTDIR;
    return errno == 0;
}

/* Checks wal_dir.  It must be outside the data directory, because a clone replaces the whole data directory. */
static bool check_wal_folder(struct hand *h, struct problem *err)
{
    const struct config *c = h->config;
    size_t n = strlen(c->data_dir);
    if (!c->wal_dir[0])
        return true;
    if (strncmp(c->wal_dir, c->data_dir, n) == 0 && (c->wal_dir[n] == '/' || !c->wal_dir[n])) {
        problem_fact(err, "wal_dir \"%s\" is inside data_dir", c->wal_dir);
        return problem_hint(err, "Choose a directory outside data_dir, or remove the wal_dir setting.");
    }
    /* An existing data directory already has a WAL directory, so wal_dir is not needed yet. */
    if (pg_install_version_of(c->data_dir) || may_make(h, c->wal_dir))
        return true;
    problem_fact(err, "cannot create wal_dir \"%s\": %s", c->wal_dir, strerror(errno));
    return problem_hint(err, "Create the directory, and make user \"%s\" its owner.", c->user);
}

/* Checks data_dir.  PostgreSQL refuses a directory that another user owns, or whose permissions are too wide. */
static bool check_data_directory(struct hand *h, struct problem *err)
{
    const char *folder = h->config->data_dir;
    struct stat s;
    if (stat(folder, &s) == 0) {
        if (!S_ISDIR(s.st_mode))
            return problem_fact(err, "\"%s\" is not a directory", folder);
        if (!pg_install_version_of(folder)) { /* Without data, the directory will be initialized or cloned. */
            if (!is_foreign(h, folder))
                return true;
            problem_fact(err, "data directory \"%s\" contains files that do not belong to PostgreSQL",
                         folder);
            return problem_hint(err, "Set data_dir to a dedicated directory, or move the files elsewhere.");
        }

        if (s.st_uid != h->uid) {
            problem_fact(err, "data directory \"%s\" is not owned by user \"%s\"", folder, h->config->user);
            return problem_hint(err, "Set \"user\" to the directory's owner, or change the owner.");
        }
        if (s.st_mode & 027) {
            problem_fact(err, "data directory \"%s\" is accessible to other users", folder);
            return problem_hint(err, "PostgreSQL requires stricter permissions. Run: chmod 0700 %s", folder);
        }
        return true;
    }

    if (errno != ENOENT)
        return problem_fact(err, "could not access data directory \"%s\": %s", folder, strerror(errno));
    return check_parent(h, folder, err);
}

bool pg_host_check(struct hand *h, struct problem *err)
{
    return check_data_directory(h, err) && check_wal_folder(h, err) && check_socket_folder(h, err) &&
           check_addresses(h->config->pg_listen, err) && check_port(h, err) && check_reach(h, err);
}

bool pg_host_check_unflushed_wal(struct hand *h, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    struct pg_control control;
    if (!hand_path(path, h->config->data_dir, "pg_wal") || pg_host_check_may_write(h, path))
        return true;

    int error = errno;
    if (!disk_health_is_failure(error) || !pg_process_control(h, &control, NULL) || control.standby ||
        control.clean)
        return true;
    return problem_fact(err, "cannot recover from the crash while the WAL disk is failing: %s",
                        strerror(error));
}
