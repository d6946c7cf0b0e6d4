#include "node/pg/clone/pg_copy_runner.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/clone/pg_tool_command.h"
#include "node/pg/clone/pg_wall.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"

enum { ASK_MS = 5000, KILL_WAIT_MS = 5000, SPACE_NAME_SIZE = 64 };

/* The bounds of the space that is left to the running server; see choose_reserve(). */
#define RESERVE_MIN (UINT64_C(64) << 20)
#define RESERVE_MAX (UINT64_C(8) << 30)

/* These have a process outside the wall do the work. */
#define DELEGATING  "ssh|--remote-ssh-command|docker|podman|kubectl|systemd-run"

#define SEE_MANUAL  "See docs/runbooks/restore.md#protection-of-the-live-data."

/* The run of one program. */
struct attempt {
    struct hand *h;
    struct pg_copy_runner *runner;
    const struct pg_dir_copy *copy;
    const char *command;
    struct pg_used *used;
    enum pg_wall_strength strength;
    struct pg_wall_mounts *mounts; /* The wall consists of these, or else of Landlock rules. */
    int ruleset;
    char unmoved[SPACE_NAME_SIZE]; /* a live tablespace that the command does not move, or "" */
    uint64_t oid_sum;              /* of the live tablespaces, before the wall was built */
};

/* An agent restores only while its server is stopped.  All other copies are made by commands. */
static bool is_beside_server(const struct hand *h)
{
    return h->wake < 0;
}

static bool fail_wall(struct attempt *a)
{
    a->runner->verdict = PG_COPY_STOPPED;
    return problem_fact(&a->runner->why, "could not protect the live data: %s", strerror(errno));
}

/* ---- settings ---- */

const char *pg_copy_get_override(const struct hand *h, const struct pg_copy_runner *runner, size_t i)
{
    enum scope { ALWAYS, BESIDE_SERVER, TEST };
    /* The rows are sorted by scope, and each scope includes the earlier ones. */
    static const struct {
        enum scope scope;
        const char *option;
    } overrides[] = {
        {ALWAYS, "--listen_addresses="},
        {ALWAYS, "--unix_socket_directories=."},
        {ALWAYS, "--ssl=off"},
        {ALWAYS, "--external_pid_file="},
        {ALWAYS, "--ident_file=/dev/null"},
        {ALWAYS, "--dynamic_shared_memory_type=mmap"},
        {ALWAYS, "--archive_mode=off"},
        {ALWAYS, "--archive_command="},
        {ALWAYS, "--synchronous_standby_names="},
        {ALWAYS, "--recovery_min_apply_delay=0"},
        {ALWAYS, "--autovacuum=off"},
        {ALWAYS, "--max_worker_processes=0"},
        {ALWAYS, "--max_logical_replication_workers=0"},
        {ALWAYS, "--logging_collector=off"},
        {ALWAYS, "--log_destination=stderr"},
        {BESIDE_SERVER, "--shared_buffers=256MB"},
        {BESIDE_SERVER, "--huge_pages=off"},
        {BESIDE_SERVER, "--archive_cleanup_command="},
        {BESIDE_SERVER, "--recovery_end_command="},
        {TEST, "--fsync=off"},
        {TEST, "--max_wal_size=1GB"},
        {TEST, "--wal_keep_size=0"},
    };
    enum scope scope = is_beside_server(h) ? BESIDE_SERVER : ALWAYS;

    if (runner->scratch)
        scope = TEST;
    return i < sizeof overrides / sizeof *overrides && overrides[i].scope <= scope ? overrides[i].option
                                                                                   : NULL;
}

/* ---- tablespaces ---- */

/* Iterates over the links in pg_tblspc. */
struct links {
    const char *data_dir;
    struct listing listing;
    const char *oid;
    char path[PATH_MAX]; /* This ends with a slash, so that it names the link's target. */
};

static struct links open_links(const char *data_dir)
{
    return (struct links){.data_dir = data_dir, .listing = listing_open(data_dir, "pg_tblspc")};
}

static bool read_link(struct links *links)
{
    char target;

    while ((links->oid = listing_next(&links->listing)))
        if (readlinkat(links->listing.fd, links->oid, &target, 1) > 0 ||
            (errno != EINVAL && errno != ENOENT)) {
            snprintf(links->path, sizeof links->path, "%s/pg_tblspc/%s/", links->data_dir, links->oid);
            return true;
        }
    return false;
}

static bool sum_oids(const char *data_dir, uint64_t *sum)
{
    struct links links = open_links(data_dir);

    for (*sum = 0; read_link(&links);)
        *sum += strtoull(links.oid, NULL, 10);
    return listing_close(&links.listing);
}

/* Falls back on the OID if no server answers. */
static void name_tablespace(struct hand *h, const char *oid, char name[static SPACE_NAME_SIZE])
{
    char sql[128];

    snprintf(sql, sizeof sql, "SELECT spcname FROM pg_tablespace WHERE oid = %lu", strtoul(oid, NULL, 10));
    PGresult *result =
        is_beside_server(h) ? pg_conn_ask(h, PG_CONN_SUPERUSER, NULL, sql, ASK_MS, false) : NULL;
    snprintf(name, SPACE_NAME_SIZE, "%.63s", PQntuples(result) == 1 ? PQgetvalue(result, 0, 0) : oid);

    PQclear(result);
}

/* ---- the user's command ---- */

static bool is_used(const struct attempt *a, const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && pg_used_classify(a->used, st.st_dev, st.st_ino) == PG_USE_WHOLE;
}

/* Tells whether a live tablespace or WAL directory has this location.  After a clone, it is in a subdirectory. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool is_live_location(const struct attempt *a, const char *directory)
{
    char path[PATH_MAX + NAME_MAX + 1];
    bool is_live = false;
    struct listing entries = listing_open(directory, "");

    for (const char *name; !is_live && (name = listing_next(&entries));) {
        snprintf(path, sizeof path, "%s/%s", directory, name);
        if (pg_remove_is_own_name(path))
            is_live = is_used(a, path) || is_live_location(a, path);
        else
            is_live = strncmp(name, "PG_", 3) == 0 && is_used(a, path);
    }

    /* Most words name no directory.  But one that cannot be read to its end may hide a live one. */
    return (!listing_close(&entries) && !pg_used_is_out_of_reach(errno)) || is_live;
}

/* Tells whether a word is an absolute path in a live directory, or the location of a live tablespace. */
static bool is_live_path(const struct attempt *a, const char *word)
{
    char path[FILE_PATH_SIZE];

    if (word[0] != '/')
        return false;

    snprintf(path, sizeof path, "%s", word);
    for (; path[0]; *strrchr(path, '/') = '\0') {
        if (is_used(a, path))
            return true;
        if (pg_remove_is_own_name(path))
            break;
    }

    return is_live_location(a, word);
}

/* --tablespace-map-all appends each tablespace's name, which can lead to where an earlier restore has put it. */
static bool is_mapped_to_live(const struct attempt *a, const char *name)
{
    char moved[FILE_PATH_SIZE], directory[FILE_PATH_SIZE], path[FILE_PATH_SIZE];

    for (const char *at = a->command; pg_tool_command_read_mapping(&at, moved, directory);)
        if (moved[0] == '\0' && file_path(path, directory, name) && is_live_path(a, path))
            return true;
    return false;
}

static bool find_unmoved_tablespace(struct attempt *a)
{
    char name[SPACE_NAME_SIZE];
    struct links links = open_links(a->copy->root);

    while (read_link(&links)) {
        if (a->unmoved[0] || !is_live_location(a, links.path))
            continue;

        name_tablespace(a->h, links.oid, name);
        if (!pg_tool_command_moves(a->command, links.oid, name) || is_mapped_to_live(a, name))
            memcpy(a->unmoved, name, sizeof name);
    }
    return listing_close(&links.listing);
}

/* A backup of a server whose pg_wal is a link may contain that link, and the command could write through it. */
static bool endangers_wal(const struct attempt *a)
{
    char wal[PATH_MAX], target;

    snprintf(wal, sizeof wal, "%s/pg_wal", a->copy->root);
    if (readlink(wal, &target, 1) < 0 || !is_used(a, wal))
        return false;

    return !pg_tool_command_spares_wal(a->command) ||
           pgbackrest_restores_links(a->command, (const char *const *)environ);
}

/* Refuses a command that could reach a live directory, unless the wall will stop it. */
static bool check_command(struct attempt *a)
{
    struct problem *why = &a->runner->why;
    char word[FILE_PATH_SIZE];
    bool delegates = pg_tool_command_has(a->command, DELEGATING);

    if (a->strength == PG_WALL_COMPLETE && !delegates)
        return true;

    if (a->unmoved[0]) {
        problem_fact(why, "the command was not run, because it could overwrite tablespace \"%s\"",
                     a->unmoved);
        problem_hint(why, PG_COPY_MOVE_HINT);
    }
    for (const char *at = a->command; !why->fact[0] && pg_tool_command_read_word(&at, word);)
        if (is_live_path(a, word) || pg_tool_command_has(word, "--link-all|$PGDATA|${PGDATA}")) {
            problem_fact(why, "the command was not run, because \"%.200s\" could lead it to the live data",
                         word);
            problem_hint(why, "Name only the backup and new directories. " SEE_MANUAL);
        }
    if (!why->fact[0] && endangers_wal(a)) {
        problem_fact(why, "the command was not run, because it could follow the link pg_wal to the live WAL");
        problem_hint(
            why,
            "Remove the restored link before you write to pg_wal, or give pgBackRest --no-link-all and "
            "--reset-link-map. For a script, see docs/runbooks/restore.md#without-the-kernels-protection.");
    }
    if (!why->fact[0])
        return true;

    a->runner->verdict = PG_COPY_DENIED;
    if (delegates)
        return problem_detail(why, "The kernel cannot restrict what is written through ssh or a container.");
    return problem_detail(
        why, "Protection by the kernel requires Landlock as of Linux 6.2, and a service that may use it.");
}

/* Behind the wall, the tool could not create these directories next to a live one.  It reports any that are missing. */
static void create_mapped_directories(const struct attempt *a)
{
    char name[FILE_PATH_SIZE], path[FILE_PATH_SIZE];

    hand_files_as_postgres(a->h, true);
    for (const char *at = a->command; pg_tool_command_read_mapping(&at, name, path);) {
        size_t n = strlen(a->copy->fresh);
        bool is_inside_copy = strncmp(path, a->copy->fresh, n) == 0 && path[n] == '/';

        if (path[0] != '/' || strchr(path, '$') || is_inside_copy || is_live_path(a, path))
            continue;

        for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
            *slash = '\0';
            mkdir(path, 0700);
            *slash = '/';
        }
        mkdir(path, 0700);
    }
    hand_files_as_postgres(a->h, false);
}

/* A tool only reports "Permission denied", which would send the operator to the modes of the files. */
static void explain_denial(struct attempt *a, const struct pg_run *run)
{
    struct problem *why = &a->runner->why;
    const char *line = strstr(run->output, "Permission denied");

    if (!line && a->mounts)
        line = strstr(run->output, "Read-only file system");
    if (!line && a->mounts)
        line = strstr(run->output, "Device or resource busy");
    if (!line)
        line = strstr(run->output, "Unable to create write check file"); /* Barman omits the cause. */
    if (!line)
        line = strstr(run->output, "\"no new privileges\"");
    if (!line || strstr(line, "(publickey"))
        return;
    while (line > run->output && line[-1] != '\n')
        line--;
    int length = (int)strcspn(line, "\n");

    a->runner->verdict = PG_COPY_DENIED;
    if (a->unmoved[0]) {
        problem_fact(why, "the command must restore tablespace \"%s\" into a new directory: %.*s", a->unmoved,
                     length, line);
        problem_hint(why, PG_COPY_MOVE_HINT);
    } else {
        problem_fact(why, "the command failed: %.*s", length, line);
        problem_hint(
            why,
            a->mounts
                ? "It cannot change the live data. " SEE_MANUAL
                : "It cannot change the live data, create files next to them, or use sudo. Create such files "
                  "beforehand, or fetch the backup yourself and name its directory. " SEE_MANUAL);
    }
}

/* ---- the disk reserve ---- */

static bool read_free_bytes(const char *path, uint64_t *bytes)
{
    struct statvfs disk;

    if (statvfs(path, &disk) < 0)
        return false;
    *bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    return true;
}

/* A test can wait for more space, but an operator needs the restore now. */
static uint64_t choose_reserve(const struct pg_copy_runner *runner, uint64_t free_bytes)
{
    uint64_t share = MIN(free_bytes / (runner->scratch ? 4 : 20), RESERVE_MAX);
    uint64_t least = MIN(free_bytes / 2, RESERVE_MIN);

    return MAX(share, least);
}

uint64_t pg_copy_measure_room(const struct pg_copy_runner *runner, const char *directory)
{
    uint64_t bytes;

    return read_free_bytes(directory, &bytes) ? bytes - choose_reserve(runner, bytes) : 0;
}

static bool fail_measure(struct pg_copy_runner *runner, const char *path)
{
    runner->verdict = PG_COPY_STOPPED;
    return problem_fact(&runner->why, "could not determine the free space in \"%s\": %s", path,
                        strerror(errno));
}

/* A disk's reserve is fixed when it is first seen, or it would shrink with every program. */
static bool reserve_disk(struct pg_copy_runner *runner, const char *path)
{
    struct stat st;
    uint64_t bytes;

    if (stat(path, &st) < 0 || !read_free_bytes(path, &bytes))
        return errno == ENOENT || errno == ENOSYS || fail_measure(runner, path);
    for (int i = 0; i < runner->n_disks; i++)
        if (runner->disks[i].device == st.st_dev)
            return true;
    if (runner->n_disks == PG_COPY_DISKS) /* Such a server could not be cloned either. */
        return true;

    struct pg_copy_disk *disk = &runner->disks[runner->n_disks++];
    snprintf(disk->path, sizeof disk->path, "%.*s", PG_DIR_PATH - 1, path);
    disk->device = st.st_dev;
    disk->reserve = choose_reserve(runner, bytes);
    return true;
}

static bool reserve_disks(const struct attempt *a)
{
    char wal[PATH_MAX];

    snprintf(wal, sizeof wal, "%s/pg_wal", a->copy->root);
    bool ok = reserve_disk(a->runner, a->copy->root) && reserve_disk(a->runner, wal) &&
              reserve_disk(a->runner, a->h->config->state_dir);

    struct links links = open_links(a->copy->root);
    while (ok && read_link(&links))
        ok = reserve_disk(a->runner, links.path);
    return (listing_close(&links.listing) || fail_measure(a->runner, a->copy->root)) && ok;
}

static bool must_stop(void *arg)
{
    struct attempt *a = arg;
    struct pg_copy_runner *runner = a->runner;
    uint64_t bytes, oid_sum;

    for (const struct pg_copy_disk *disk = runner->disks; disk < runner->disks + runner->n_disks; disk++)
        if (read_free_bytes(disk->path, &bytes) && bytes < disk->reserve) {
            runner->verdict = PG_COPY_NO_ROOM;
            problem_fact(&runner->why, "not enough disk space for a second copy of the data");
            problem_detail(&runner->why,
                           "The last %llu MB on the file system of \"%s\" are left to the running server.",
                           (unsigned long long)disk->reserve >> 20, disk->path);
            problem_hint(&runner->why,
                         "Free some disk space, or restore into a new cluster on another host.");
            return true;
        }

    /* The wall cannot be extended to a new tablespace, and the backup may have a dropped one in the same location. */
    if (!a->command || pg_tool_command_moves(a->command, "", ""))
        return false;
    if (!sum_oids(a->copy->root, &oid_sum)) {
        fail_wall(a);
        return true;
    }
    if (oid_sum != a->oid_sum) {
        runner->verdict = PG_COPY_STOPPED;
        problem_fact(&runner->why,
                     "the command was stopped, because a tablespace was created or dropped meanwhile");
        problem_hint(&runner->why, "Try again.");
        return true;
    }
    return false;
}

/* ---- running ---- */

static bool allow_own_directories(const struct attempt *a, const char *const *own)
{
    const struct pg_dir_copy *copy = a->copy;
    char wal[PATH_MAX];
    int ruleset = a->ruleset;
    bool ok = true;

    for (; *own; own++)
        ok = ok && pg_wall_allow(ruleset, a->strength, *own);
    if (!a->runner->owns_links)
        return ok;

    snprintf(wal, sizeof wal, "%s/pg_wal/", copy->fresh);
    struct links links = open_links(copy->fresh);
    while (ok && read_link(&links))
        ok = pg_wall_allow(ruleset, a->strength, links.path);
    return listing_close(&links.listing) && ok && pg_wall_allow(ruleset, a->strength, wal);
}

static struct pg_used *find_protected(const struct config *config, const struct pg_dir_copy *copy)
{
    static const char *const kept[] = {"saved", "diverged"};
    char path[PATH_MAX];
    struct pg_used *used = pg_used_find_with_copies(config->data_dir, copy->fresh);

    for (size_t i = 0; used && i < sizeof kept / sizeof *kept; i++) {
        snprintf(path, sizeof path, "%s.%s", config->data_dir, kept[i]);
        used = pg_used_add(used, path);
    }
    return used ? pg_used_add(used, config->state_dir) : NULL;
}

/* Builds the best wall that this process can have, if any.  Returns false if the program must not run. */
static bool prepare_wall(struct attempt *a)
{
    const char *own[PG_DIR_SPACES + 3] = {a->runner->scratch ? a->runner->scratch : a->copy->fresh,
                                          a->copy->wal};

    for (int i = 0; i < a->copy->n_spaces; i++)
        own[i + 2] = a->copy->spaces[i];

    a->used = sum_oids(a->copy->root, &a->oid_sum) ? find_protected(a->h->config, a->copy) : NULL;
    if (!a->used)
        return fail_wall(a);

    /* A script can hide its use of ssh from check_command(). */
    if (a->command && !find_unmoved_tablespace(a))
        return fail_wall(a);
    bool denies_ssh = a->unmoved[0] != '\0';

    /* Our own programs create nothing next to the live files, so Landlock does not hinder them. */
    a->mounts = a->command ? pg_wall_mounts_plan(a->used, own, denies_ssh) : NULL;
    a->strength = a->mounts ? PG_WALL_COMPLETE : pg_wall_probe();
    if (a->command && !check_command(a))
        return false;
    if (a->mounts || a->strength == PG_WALL_NONE)
        return true;

    if (a->command)
        create_mapped_directories(a);
    a->ruleset = pg_wall_build(a->strength, a->used, denies_ssh);
    return (a->ruleset >= 0 && allow_own_directories(a, own)) || fail_wall(a);
}

static bool enter_wall(const void *arg)
{
    const struct attempt *a = arg;

    if (a->mounts)
        return pg_wall_mounts_enter(a->mounts);
    return a->strength == PG_WALL_NONE || pg_wall_enter(&a->ruleset);
}

static int run_watched(struct attempt *a, struct pg_run *run)
{
    if (is_beside_server(a->h)) {
        if (!reserve_disks(a))
            return -1;
        run->must_stop = must_stop;
        run->must_stop_arg = a;
    }

    run->confine = enter_wall;
    run->confine_arg = a;
    int status = pg_run(a->h, run);
    run->confine = NULL;
    run->confine_arg = NULL;
    run->must_stop = NULL;
    run->must_stop_arg = NULL;

    if (a->runner->verdict != PG_COPY_UNHINDERED) {
        struct fence copy;

        /* PostgreSQL's children are not in the process group that was killed. */
        fence_attach(&copy, "", a->copy->fresh);
        fence_kill(&copy, KILL_WAIT_MS);
    } else if (status > 0 && a->command && a->strength != PG_WALL_NONE) {
        explain_denial(a, run);
    }
    return status;
}

int pg_copy_run(struct hand *h, struct pg_copy_runner *runner, const struct pg_dir_copy *copy,
                struct pg_run *run, const char *command)
{
    struct attempt a = {.h = h, .runner = runner, .copy = copy, .command = command, .ruleset = -1};

    runner->verdict = PG_COPY_UNHINDERED;
    runner->why = (struct problem){0};

    int status = prepare_wall(&a) ? run_watched(&a, run) : -1;
    file_close(a.ruleset);
    pg_wall_mounts_free(a.mounts);
    pg_used_free(a.used);

    if (runner->verdict != PG_COPY_UNHINDERED)
        run->n_output = (size_t)snprintf(run->output, sizeof run->output, "error: %s\n", runner->why.fact);
    return status;
}
