#include "node/pg/settings/pg_requirements.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/config/pgconf.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_host_check.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/settings/pg_dry_run.h"

bool pg_requirements_ask(struct hand *h, const char *folder, const char *parameter, struct pg_run *r)
{
    char file[FILE_PATH_SIZE + 32], data[PG_RUN_OPTION];
    pg_run_data_directory(data, folder);
    snprintf(file, sizeof file, "--config_file=%s/pgmesh.conf", folder);
    *r = (struct pg_run){.program = "postgres",
                         .args = {"-D", folder, data, file, "--lc_messages=C", "--log_min_messages=warning",
                                  "--log_line_prefix=", "-C", parameter, NULL},
                         .lasting = true,
                         .limit_ms = PG_TRIAL_MS};
    int status = pg_run(h, r);
    r->interrupted |= status < 0;
    return status == 0;
}

/* A check is skipped if PostgreSQL rejects its question, as it does for a parameter of another version.  A question that
 * gets no answer at all ends the series, and check_answers() reports it. */
static bool ask(struct hand *h, const char *folder, const char *parameter, struct pg_run *r)
{
    return !r->interrupted && pg_requirements_ask(h, folder, parameter, r);
}

bool pg_requirements_may_be_set(struct hand *h, const char *folder, const char *parameter)
{
    char path[FILE_PATH_SIZE];
    struct pgconf settings = {.reads_interlock = true};

    /* PostgreSQL's user controls the include directives, so the files must not be read as root. */
    hand_files_as_postgres(h, true);
    bool is_read =
        hand_path(path, folder, "pgmesh.conf") && pgconf_survey(&settings, path, NULL, NULL, NULL) &&
        hand_path(path, folder, "postgresql.auto.conf") &&
        (pgconf_survey(&settings, path, NULL, NULL, NULL) || (access(path, F_OK) != 0 && errno == ENOENT));
    hand_files_as_postgres(h, false);

    bool may_be_set = !is_read || pgconf_find(&settings, parameter) != NULL;
    pgconf_close(&settings);
    return may_be_set;
}

/* Tells whether the parameter has `value`, which must not be its default. */
static bool is_set_to(struct hand *h, const char *folder, const char *parameter, const char *value,
                      struct pg_run *r)
{
    return pg_requirements_may_be_set(h, folder, parameter) && ask(h, folder, parameter, r) &&
           strcmp(pg_run_last_line(r), value) == 0;
}

static bool check_answers(const struct pg_run *r, struct problem *err)
{
    if (!r->interrupted)
        return true;
    problem_fact(err, "could not check the settings, because \"postgres -C\" was killed or took too long");
    return problem_hint(err, "Check the host's load and free memory, and try again.");
}

/* Returns a value from /proc/meminfo, usually in kB, or 0 if it is missing. */
static unsigned long long read_meminfo(const char *name)
{
    char line[128];
    unsigned long long found = 0;
    FILE *f = fopen("/proc/meminfo", "re");
    while (f && !found && fgets(line, sizeof line, f))
        if (strncmp(line, name, strlen(name)) == 0 && line[strlen(name)] == ':')
            found = strtoull(line + strlen(name) + 1, NULL, 10);
    if (f)
        fclose(f);
    return found;
}

/* Returns 0 if the file cannot be read. */
static unsigned long long read_number(const char *path)
{
    char text[32];
    file_tree_read_start(path, text, sizeof text);
    return strtoull(text, NULL, 10);
}

/* Returns the largest mapping that the kernel allows, in MB, or 0 if unknown.  That is memory plus swap, or
 * CommitLimit with vm.overcommit_memory = 2. */
static unsigned long long map_limit(void)
{
    bool is_strict = read_number("/proc/sys/vm/overcommit_memory") == 2;
    return (is_strict ? read_meminfo("CommitLimit") : read_meminfo("MemTotal") + read_meminfo("SwapTotal")) /
           1024;
}

bool pg_requirements_check_memory(struct hand *h, const char *folder, bool is_for_this_host, struct pg_run *r,
                                  struct problem *err)
{
    enum { BLOCK_KB = 8 }; /* the unit of shared_buffers */
    unsigned long long bears = read_meminfo("MemAvailable") / 1024 / 2, there = map_limit();

    r->interrupted = false;
    if (!ask(h, folder, "shared_memory_size", r))
        return check_answers(r, err);
    unsigned long long wanted = strtoull(pg_run_last_line(r), NULL, 10);

    if (bears > 0 && wanted > bears && ask(h, folder, "shared_buffers", r)) {
        unsigned long long buffers = strtoull(pg_run_last_line(r), NULL, 10) * BLOCK_KB / 1024;
        buffers += buffers / 32; /* Allow for the bookkeeping of each buffer. */
        if (wanted > buffers + bears) {
            problem_fact(
                err,
                "PostgreSQL would need %llu MB of shared memory in addition to shared_buffers, which is "
                "more than half of the free memory",
                wanted - buffers);
            return problem_hint(err, "Lower max_connections or max_locks_per_transaction.");
        }
    }

    if (!is_for_this_host || there == 0 || wanted <= there)
        return check_answers(r, err);
    problem_fact(err, "PostgreSQL would need %llu MB of shared memory, but this host allows %llu MB", wanted,
                 there);
    return problem_hint(err, "Lower shared_buffers or max_connections.");
}

/* Checks that the kernel has reserved enough huge pages, or may allocate them.  Otherwise PostgreSQL would not start
 * with huge_pages = on. */
static bool check_huge_pages(struct hand *h, const char *folder, struct pg_run *r, struct problem *err)
{
    unsigned long long there = read_meminfo("HugePages_Total"), wanted;
    if (!is_set_to(h, folder, "huge_pages", "on", r) || !ask(h, folder, "huge_page_size", r) ||
        strcmp(pg_run_last_line(r), "0") != 0 || !ask(h, folder, "shared_memory_size_in_huge_pages", r))
        return true;
    wanted = strtoull(pg_run_last_line(r), NULL, 10);
    unsigned long long more = read_number("/proc/sys/vm/nr_overcommit_hugepages");
    if (wanted <= there + more)
        return true;
    problem_fact(err, "huge_pages is on and PostgreSQL would need %llu huge pages, but this host has %llu",
                 wanted, there + more);
    return problem_hint(err, "Set vm.nr_hugepages = %llu with sysctl, or set pg.huge_pages = try.", wanted);
}

/* Checks that an absolute log_directory is writable, or that PostgreSQL can create its last component.  A
 * relative one is inside the data directory, and needs no check. */
static bool check_log_folder(struct hand *h, const char *folder, struct pg_run *r, struct problem *err)
{
    char log[FILE_PATH_SIZE], parent[FILE_PATH_SIZE];
    if (!is_set_to(h, folder, "logging_collector", "on", r) || !ask(h, folder, "log_directory", r))
        return true;
    snprintf(log, sizeof log, "%s", pg_run_last_line(r));
    snprintf(parent, sizeof parent, "%s", log);
    char *slash = strrchr(parent, '/');
    if (log[0] != '/' || pg_host_check_may_write(h, log))
        return true;
    int error = errno;
    slash[slash == parent] = '\0';
    if (error == ENOENT && pg_host_check_may_write(h, parent))
        return true;
    problem_fact(err, "user \"%s\" cannot write log files in \"%s\": %s", h->config->user, log,
                 strerror(error));
    return problem_hint(
        err, "Correct log_directory or its permissions. With logging_collector off, the log is written to "
             "state_dir.");
}

/* Counts the open prepared transactions.  Those prepared since the last checkpoint have no file yet, and are
 * missed. */
static bool count_prepared(const char *data_dir, unsigned *n, struct problem *err)
{
    struct listing files = listing_open(data_dir, "pg_twophase");
    *n = 0;
    for (const char *name; (name = listing_next(&files));)
        *n += name[0] != '.';
    return listing_close(&files) ||
           problem_fact(err, "could not read directory \"%s/pg_twophase\": %s", data_dir, strerror(errno));
}

/* Checks that `parameter` is at least `there`, the number of existing objects, because PostgreSQL would otherwise
 * refuse to start.  `what` names the objects for the message. */
static bool has_room(struct hand *h, const char *folder, const char *parameter, unsigned there,
                     const char *what, struct pg_run *r, struct problem *err)
{
    if (there == 0 || !ask(h, folder, parameter, r) || strtoul(pg_run_last_line(r), NULL, 10) >= there)
        return true;
    problem_fact(err, "PostgreSQL would fail to start with %s = %s, because there are %u %s", parameter,
                 pg_run_last_line(r), there, what);
    return false;
}

bool pg_requirements_check_data(struct hand *h, const char *folder, struct pg_run *r, struct problem *err)
{
    const char *data = h->config->data_dir;
    struct pg_slot_files slots;
    unsigned prepared;
    if (!pg_slot_files_count(data, &slots, err) || !count_prepared(data, &prepared, err))
        return false;

    r->interrupted = false;
    if (slots.logical && ask(h, folder, "wal_level", r) && strcmp(pg_run_last_line(r), "logical") != 0) {
        problem_fact(
            err,
            "PostgreSQL would fail to start with wal_level = %s, because a logical replication slot exists",
            pg_run_last_line(r));
        return problem_hint(err, "Drop the slot first, or keep wal_level = logical.");
    }
    return has_room(h, folder, "max_replication_slots", slots.all, "replication slots", r, err) &&
           has_room(h, folder, "max_prepared_transactions", prepared, "prepared transactions", r, err) &&
           check_answers(r, err);
}

bool pg_requirements_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err)
{
    struct config_pg_needs least = config_pg_needs(h->config->slots, h->setup.n_members);
    const struct {
        const char *name;
        unsigned least;
    } needs[] = {{"max_wal_senders", least.senders}, {"max_replication_slots", least.slots}};

    r->interrupted = false;
    if (is_set_to(h, folder, "wal_level", "minimal", r)) {
        problem_fact(err, "wal_level is minimal, which does not support standbys");
        return problem_hint(
            err,
            "Set pg.wal_level = replica in node.conf. That overrides postgresql.conf, but not ALTER SYSTEM.");
    }
    if (is_set_to(h, folder, "db_user_namespace", "on", r)) {
        problem_fact(err,
                     "db_user_namespace is on: PostgreSQL would look up pgmesh's roles under names such as "
                     "\"pgmesh@postgres\"");
        return problem_hint(err, "Set db_user_namespace to off. The parameter was removed in PostgreSQL 17.");
    }

    for (size_t i = 0; i < sizeof needs / sizeof *needs; i++) {
        if (!needs[i].least || !ask(h, folder, needs[i].name, r) ||
            strtoul(pg_run_last_line(r), NULL, 10) >= needs[i].least)
            continue;
        problem_fact(err, "%s is %s, but this cluster needs %u or more", needs[i].name, pg_run_last_line(r),
                     needs[i].least);
        return problem_hint(
            err, "Set pg.%s = %u in node.conf. That overrides postgresql.conf, but not ALTER SYSTEM.",
            needs[i].name, needs[i].least > 16 ? needs[i].least : 16);
    }

    return check_huge_pages(h, folder, r, err) && check_log_folder(h, folder, r, err) &&
           check_answers(r, err);
}
