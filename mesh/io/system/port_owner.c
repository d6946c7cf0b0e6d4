#include "mesh/io/system/port_owner.h"

#include "mesh/io/config/config_line.h"
#include "mesh/io/system/procfs.h"
#include "mesh/io/util/address.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"

#include <ctype.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* ---- Unix sockets -------------------------------------------------------------------------------------------------- */

pid_t port_owner_behind(int fd)
{
    struct ucred peer = {0};
    socklen_t size = sizeof peer;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0 || peer.uid == (uid_t)-1)
        return 0;
    return peer.pid > 0 ? peer.pid : LISTENER_HIDDEN;
}

int port_owner_connect(const char *path, int type)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof to.sun_path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(to.sun_path, path, strlen(path) + 1);
    int fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) == 0)
        return fd;
    file_close(fd);
    return -1;
}

pid_t port_owner_at(const char *path)
{
    int fd = port_owner_connect(path, SOCK_STREAM);
    if (fd < 0)
        return errno == EAGAIN ? LISTENER_HIDDEN : 0; /* its queue is full: somebody is there */
    pid_t who = port_owner_behind(fd);
    close(fd);
    return who;
}

/* ---- TCP ports ------------------------------------------------------------------------------------------------------ */

union endpoint {
    struct sockaddr any;
    struct sockaddr_storage storage;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* As /proc/net/tcp and tcp6 write it. */
static void write_hex(const union endpoint *a, char hex[static 33])
{
    if (a->any.sa_family == AF_INET)
        snprintf(hex, 33, "%08X", (unsigned)a->v4.sin_addr.s_addr);
    for (size_t i = 0; a->any.sa_family == AF_INET6 && i < 4; i++)
        snprintf(hex + 8 * i, 9, "%08X", (unsigned)a->v6.sin6_addr.s6_addr32[i]);
}

/* Would a server that is started now find the address taken? */
static bool is_taken(const char *ip, uint16_t port, char hex[static 33])
{
    union endpoint a;
    socklen_t size = address_to_socket(&a.storage, ip, port);
    int fd = size > 0 ? socket(a.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1, on = 1;

    if (fd < 0)
        return false;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); /* as PostgreSQL does */
    if (a.any.sa_family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);

    bool taken = bind(fd, &a.any, size) < 0 && errno == EADDRINUSE;
    close(fd);
    write_hex(&a, hex);
    return taken;
}

/* One word of listen_addresses.  Names of hosts are left to PostgreSQL: asking for them may take long. */
static bool word_is_taken(const char *word, uint16_t port, char hex[static 33])
{
    if (strcmp(word, "*") == 0)
        return is_taken("0.0.0.0", port, hex) || is_taken("::", port, hex);
    if (strcmp(word, "localhost") == 0)
        return is_taken("127.0.0.1", port, hex) || is_taken("::1", port, hex);
    return is_taken(word, port, hex);
}

/* Address and port of a line are in the way of a server at `hex`: the same address, or one of them is all. */
static bool is_in_the_way(const char *there, const char *hex)
{
    return strspn(there, "0") == strlen(there) || strspn(hex, "0") == strlen(hex) || strcmp(there, hex) == 0;
}

/* The inode of the socket that listens there, by /proc/net/tcp and tcp6; 0: none is to be seen. */
static unsigned long long socket_of_port(const char *hex, uint16_t port)
{
    static const char *const tables[] = {"/proc/net/tcp", "/proc/net/tcp6", NULL};
    enum { LISTENING = 0x0A };
    unsigned long long found = 0;

    for (const char *const *table = tables; *table && !found; table++) {
        char line[512], there[33];
        FILE *f = fopen(*table, "re");
        while (f && !found && fgets(line, sizeof line, f)) {
            unsigned local, state;
            unsigned long long inode;
            if (sscanf(line, " %*d: %32[0-9A-F]:%x %*[0-9A-F]:%*x %x %*s %*s %*s %*s %*s %llu", there, &local,
                       &state, &inode) == 4 &&
                local == port && state == LISTENING && is_in_the_way(there, hex))
                found = inode;
        }
        if (f)
            fclose(f);
    }
    return found;
}

static bool holds_socket(pid_t pid, const char *socket)
{
    char folder[32], target[64];
    bool found = false;

    snprintf(folder, sizeof folder, "/proc/%d/fd", (int)pid);
    struct listing descriptors = listing_open(folder, "");
    for (const char *name; !found && (name = listing_next(&descriptors));) {
        ssize_t n = readlinkat(descriptors.fd, name, target, sizeof target - 1);
        target[n < 0 ? 0 : n] = '\0';
        found = strcmp(target, socket) == 0;
    }
    listing_abandon(&descriptors);
    return found;
}

bool port_owner_is(pid_t pid, const char *address, uint16_t port)
{
    union endpoint a;
    char hex[33], socket[64];
    if (address_to_socket(&a.storage, address, port) == 0)
        return false;
    write_hex(&a, hex);
    snprintf(socket, sizeof socket, "socket:[%llu]", socket_of_port(hex, port));
    return holds_socket(pid, socket);
}

/* A session that has just begun still has its server's socket, and the lower number once the numbers have begun anew. */
static pid_t first_holder(pid_t pid, const char *socket)
{
    struct procfs_stat s;

    while (procfs_read_stat(pid, &s) && s.parent > 0 && holds_socket(s.parent, socket))
        pid = s.parent;
    return pid;
}

static pid_t holder_of_port(const char *hex, uint16_t port)
{
    char socket[64];
    pid_t found = 0;
    unsigned long long inode = socket_of_port(hex, port);
    if (inode == 0)
        return LISTENER_HIDDEN;

    snprintf(socket, sizeof socket, "socket:[%llu]", inode);
    struct listing processes = listing_open("/proc", "");
    for (const char *pid; !found && (pid = listing_next(&processes));)
        if (isdigit((unsigned char)pid[0]) && holds_socket((pid_t)atoi(pid), socket))
            found = (pid_t)atoi(pid);
    listing_abandon(&processes);
    return found ? first_holder(found, socket) : LISTENER_HIDDEN;
}

bool port_owner_takes(const char *listen_addresses, uint16_t port, pid_t *who)
{
    char word[128], hex[33] = "";
    for (const char *p = listen_addresses; config_line_next_entry(&p, word, sizeof word);) {
        if (!word_is_taken(word, port, hex))
            continue;
        *who = holder_of_port(hex, port);
        return true;
    }
    return false;
}

/* ---- names ------------------------------------------------------------------------------------------------------------ */

/* "15/main" out of "/var/lib/postgresql/15/main" or "/etc/postgresql/15/main/postgresql.conf", behind `folder`. */
static bool debian_cluster(const char *path, const char *folder, char name[static 64])
{
    const char *at = strstr(path, folder);
    char version[16], cluster[40];
    if (!at || sscanf(at + strlen(folder), "%15[0-9.]/%39[^/\n]", version, cluster) != 2)
        return false;
    snprintf(name, 64, "%s/%s", version, cluster);
    return true;
}

/* The data directory in "-D\nDIRECTORY", where the one that it works in cannot be seen. */
static void directory_argument(const char *arguments, char *out, size_t size)
{
    const char *at = strstr(arguments, "-D\n");
    snprintf(out, size, "%.*s", at ? (int)strcspn(at + 3, "\n") : 0, at ? at + 3 : "");
}

void port_owner_describe(pid_t pid, const char *program, const char *directory, const char *arguments,
                         char out[static LISTENER_NAME_SIZE])
{
    char cluster[64], data[100];
    if (strcmp(program, "postgres") != 0) {
        snprintf(out, LISTENER_NAME_SIZE, "%s (process %d)", program[0] ? program : "another program",
                 (int)pid);
        return;
    }

    snprintf(data, sizeof data, "%s", directory);
    if (!data[0])
        directory_argument(arguments, data, sizeof data);

    if (strstr(arguments, "/pgmesh.conf"))
        snprintf(out, LISTENER_NAME_SIZE, "another pgmesh member, in %s",
                 data[0] ? data : "another directory");
    else if (debian_cluster(data, "/var/lib/postgresql/", cluster) ||
             debian_cluster(arguments, "/etc/postgresql/", cluster))
        snprintf(out, LISTENER_NAME_SIZE, "Debian's cluster %s", cluster);
    else if (data[0])
        snprintf(out, LISTENER_NAME_SIZE, "another PostgreSQL, in %s", data);
    else
        snprintf(out, LISTENER_NAME_SIZE, "another PostgreSQL (process %d)", (int)pid);
}

static void read_line(pid_t pid, const char *file, char *out, size_t size)
{
    size_t n = procfs_read(pid, file, out, size);
    for (size_t i = 0; i + 1 < n; i++)
        if (out[i] == '\0') /* arguments */
            out[i] = '\n';
}

bool port_owner_was_given(pid_t pid, const char *argument)
{
    char arguments[2048];
    size_t n = strlen(argument);
    if (pid <= 0 || n == 0)
        return false;
    read_line(pid, "cmdline", arguments, sizeof arguments);
    for (const char *at = arguments; *at;
         at += at[strcspn(at, "\n")] ? strcspn(at, "\n") + 1 : strcspn(at, "\n"))
        if (strncmp(at, argument, n) == 0 && (at[n] == '\n' || at[n] == '\0'))
            return true;
    return false;
}

void port_owner_name(pid_t pid, char out[static LISTENER_NAME_SIZE])
{
    char program[64], arguments[1024], directory[256];
    if (pid <= 0) {
        snprintf(out, LISTENER_NAME_SIZE, "an unidentified program");
        return;
    }
    read_line(pid, "comm", program, sizeof program);
    program[strcspn(program, "\n")] = '\0';
    read_line(pid, "cmdline", arguments, sizeof arguments);
    procfs_read_link(pid, "cwd", directory, sizeof directory);
    port_owner_describe(pid, program, directory, arguments, out);
}

bool port_owner_bars(const char *socket_dir, const char *listen_addresses, uint16_t port,
                     char name[static LISTENER_NAME_SIZE])
{
    char path[512];
    snprintf(path, sizeof path, "%s/.s.PGSQL.%u", socket_dir, (unsigned)port);
    pid_t who = port_owner_at(path);
    bool taken = who != 0 || port_owner_takes(listen_addresses, port, &who);
    if (taken)
        port_owner_name(who, name);
    return taken;
}
