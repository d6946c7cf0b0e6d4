/* doctor_host.c: what can only be seen on a member's own host: files, disks, PostgreSQL's settings.
 *
 * The inspector does not link libpq: PostgreSQL is asked through its own psql, as the user that runs it. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "mesh/cli/common/node_check.h"
#include "mesh/cli/doctor/doctor.h"
#include "mesh/cli/pgconf/extra_files.h"
#include "mesh/io/config/config_line.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/port_owner.h"
#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/run.h"
#include "mesh/io/system/json_fields.h"

enum { WHY_SIZE = 400, PROBES = 9, PROBE_BYTES = 8192, ARCHIVE_LATE_S = 60, FIRST_WITH_LOGIN_TRIGGERS = 17 };

/* ---- files ---------------------------------------------------------------------------------------------------------------- */

/* `barred`: what others may not, 077 or 022. */
static void secret(struct doctor *d, const char *what, const char *path, mode_t barred)
{
    struct stat s;
    if (*path == '\0')
        return;
    if (stat(path, &s) != 0) {
        doctor_say(d, "files", errno == ENOENT ? FINDING_BAD : FINDING_NOTE,
                   text("could not access %s \"%s\": %s", what, path, strerror(errno)), NULL);
        return;
    }
    if (s.st_mode & barred)
        doctor_say(d, "files", FINDING_BAD,
                   text("%s \"%s\" can be %s by others (mode %04o)", what, path,
                        s.st_mode & barred & 022 ? "changed" : "read", (unsigned)s.st_mode & 07777),
                   S_ISDIR(s.st_mode) ? text("Run chmod %o on the directory.", 0777u & ~barred)
                                      : "Run chmod 600 on the file, and replace the key or password in "
                                        "it, which may "
                                        "have been exposed.");
    else
        doctor_say(d, "files", FINDING_GOOD,
                   text("%s \"%s\" is protected%s", what, path,
                        s.st_mode & 055 ? " against changes by other users" : ""),
                   NULL);
}

/* New configuration with such a path is refused; one that is in use is left where it is (mesh/io/config/config_line.h). */
static void odd_paths(struct doctor *d)
{
    char value[CONFIG_SHOWN_SIZE];
    size_t folder = strlen(d->config.folder);
    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++) {
        if (o->type != CONFIG_PATH)
            continue;
        config_show(&d->config, o, value);
        bool inside = strncmp(value, d->config.folder, folder) == 0 && value[folder] == '/';
        const char *own = inside ? value + folder + 1 : value, *odd = inside ? config_path_beginning(own) : NULL,
                   *unseen = text_unseen_in(own, strlen(own));
        if (odd || unseen)
            doctor_say(
                d, "files", FINDING_WARN,
                text("%s %s %s: its value is \"%s\"", o->name, odd ? "begins with" : "contains",
                     odd ? odd : unseen, value),
                "pgmesh continues to use this path. To change it, stop the member, move the directory, "
                "and configure its absolute path.");
    }
}

void doctor_files(struct doctor *d)
{
    struct problem p = {0};
    if (extra_files_is_pass_misread(d->config.pg_pass_file, &p))
        doctor_say(d, "files", FINDING_WARN, p.fact, p.hint);
    odd_paths(d);
    bool database = *d->config.data_dir != '\0';
    secret(d, "the member's key", d->config.key_file, 077);
    /* applications on an observer's host read there where the primary is (route_file) */
    secret(d, "the state directory", d->config.state_dir, database ? 077 : 022);
    if (database)
        secret(d, "the password file", d->config.pg_pass_file, 077);
    secret(d, "the operator's key", d->client.key_file, 077);
}

/* ---- disks ------------------------------------------------------------------------------------------------------------------ */

static void space(struct doctor *d, const char *what, const char *path)
{
    struct statvfs s;
    if (statvfs(path, &s) != 0 || s.f_blocks == 0) {
        doctor_say(d, "disk", FINDING_NOTE, text("%s: could not find out how much space is free", what), NULL);
        return;
    }
    unsigned long long left = (unsigned long long)s.f_bavail * s.f_frsize;
    double share = 100.0 * (double)s.f_bavail / (double)s.f_blocks;
    enum finding level = share < 5 ? FINDING_BAD : share < 15 ? FINDING_WARN : FINDING_GOOD;
    doctor_say(d, "disk", level, text("%s: %s free (%.0f %%)", what, text_bytes(left), share),
               level == FINDING_GOOD ? NULL
                                     : text("PostgreSQL stops when pg_wal is full. Free some disk space, or enlarge the %s.",
                                            d->is_pod ? "PersistentVolumeClaim" : "file system"));
}

static double now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static int ascending(const void *a, const void *b)
{
    return *(const double *)a < *(const double *)b ? -1 : *(const double *)a > *(const double *)b;
}

/* NFS has no O_TMPFILE. */
static int open_unnamed(const char *folder)
{
    char path[FILE_PATH_SIZE + 32];
    int fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP)
        return fd;

    snprintf(path, sizeof path, "%s/pgsql_tmp.XXXXXX", folder);
    fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0)
        unlink(path);
    return fd;
}

/* Writes and flushes in a file without a name: nothing stays behind. */
static void flushes(struct doctor *d, const char *what, const char *folder)
{
    static char block[PROBE_BYTES];
    double ms[PROBES];
    int fd = open_unnamed(folder), n = 0;
    for (; fd >= 0 && n < PROBES; n++) {
        double since = now();
        if (pwrite(fd, block, sizeof block, (off_t)n * PROBE_BYTES) != PROBE_BYTES || fdatasync(fd) != 0)
            break;
        ms[n] = now() - since;
    }
    int error = errno;
    file_close(fd);
    if (n < PROBES) {
        doctor_say(d, "disk", error == EOPNOTSUPP || error == EACCES ? FINDING_NOTE : FINDING_BAD,
                   text("could not write a test file in %s \"%s\": %s", what, folder, strerror(error)), NULL);
        return;
    }
    qsort(ms, PROBES, sizeof *ms, ascending);
    double limit = (d->config.core.lease_ms > 0 ? d->config.core.lease_ms : 600) / 4.0;
    bool slow = ms[PROBES - 1] > limit;
    doctor_say(d, "disk", slow ? FINDING_WARN : FINDING_GOOD,
               text("%s: writing and flushing 8 kB takes %.1f ms, at worst %.1f ms (%d samples)", what,
                    ms[PROBES / 2], ms[PROBES - 1], PROBES),
               slow
                   ? "A failover must wait for this disk, so a flush should take less than a quarter of "
                     "the lease. Use a faster disk."
                   : NULL);
}

void doctor_disks(struct doctor *d)
{
    char wal[FILE_PATH_SIZE];
    space(d, "state_dir", d->config.state_dir);
    flushes(d, "state_dir", d->config.state_dir);
    if (*d->config.data_dir == '\0')
        return;
    space(d, "data_dir", d->config.data_dir);
    if (file_path(wal, d->config.data_dir, "pg_wal")) {
        space(d, "pg_wal", wal);
        flushes(d, "pg_wal", wal);
    }
    doctor_list_kept_wal(d);
}

/* ---- PostgreSQL ------------------------------------------------------------------------------------------------------------- */

static const char question[] =
    "SELECT json_build_object('settings', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN ("
    "'wal_log_hints','data_checksums','wal_keep_size','max_wal_senders','max_replication_slots','synchronous_commit',"
    "'restore_command','max_slot_wal_keep_size','fsync','full_page_writes','wal_level','hot_standby','archive_mode',"
    "'recovery_min_apply_delay','max_connections','superuser_reserved_connections','archive_command',"
    "'archive_library','archive_timeout','wal_segment_size','sync_replication_slots')),"
    "'shared_bytes', pg_size_bytes(current_setting('shared_buffers')),"
    "'archiver', (SELECT json_build_object('failed_wal', last_failed_wal, 'fails', last_failed_time IS NOT NULL"
    " AND last_failed_time >= coalesce(last_archived_time, '-infinity')) FROM pg_stat_archiver),"
    "'overrides', COALESCE((SELECT json_agg(o) FROM (SELECT COALESCE(r.rolname, '') AS role,"
    " COALESCE(b.datname, '') AS database, lower(c) AS setting, count(*) OVER () AS all"
    " FROM pg_db_role_setting s LEFT JOIN pg_roles r ON r.oid = s.setrole"
    " LEFT JOIN pg_database b ON b.oid = s.setdatabase, unnest(s.setconfig) AS c"
    " WHERE c ~* '^synchronous_commit=(off|local|false|no|0)$' ORDER BY 1, 2 LIMIT 10) o), '[]'::json),"
    "'slots', COALESCE((SELECT json_agg(json_build_object('name', slot_name, 'logical', slot_type = 'logical', 'active', active,"
    " 'follows', COALESCE((to_jsonb(s) ->> 'failover')::bool, false),"
    " 'copy', COALESCE((to_jsonb(s) ->> 'synced')::bool, false), 'bytes', CASE WHEN pg_is_in_recovery()"
    " THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn))"
    " FROM pg_replication_slots s WHERE slot_name !~ '^pgmesh_' AND NOT temporary), '[]'::json),"
    "'xmin_slots', (SELECT string_agg(slot_name || ' (' || age(xmin) || ' transactions)', ', ' ORDER BY slot_name)"
    " FROM pg_replication_slots WHERE NOT active AND xmin IS NOT NULL AND NOT pg_is_in_recovery()),"
    "'collations', COALESCE((SELECT json_agg(c) FROM (SELECT datname AS database, datcollversion AS built,"
    " pg_database_collation_actual_version(oid) AS here, count(*) OVER () AS all FROM pg_database"
    " WHERE datallowconn AND NOT datistemplate AND datcollversion <> pg_database_collation_actual_version(oid)"
    " ORDER BY 1 LIMIT 10) c), '[]'::json),"
    "'pending_restart', (SELECT string_agg(name, ', ' ORDER BY name) FROM pg_settings WHERE pending_restart),"
    "'sessions', json_build_object('used', (SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'),"
    " 'most', current_setting('max_connections')::int,"
    " 'postgres', EXISTS (SELECT FROM pg_database WHERE datname = 'postgres' AND datallowconn),"
    " 'login', EXISTS (SELECT FROM pg_event_trigger WHERE evtevent = 'login' AND evtenabled <> 'D'),"
    " 'lame', (SELECT json_agg(v.name) FROM (VALUES ('pgmesh'), ('pgmesh_replication'), ('pgmesh_rewind'),"
    "  ('pgmesh_observer')) v(name) LEFT JOIN pg_roles r ON r.rolname = v.name WHERE r.rolcanlogin IS NOT TRUE"
    "  OR r.rolvaliduntil < now() OR r.rolconnlimit <> -1 OR (v.name = 'pgmesh' AND NOT pg_has_role(r.oid, 'pg_monitor', 'USAGE'))"
    "  OR (v.name = 'pgmesh_replication') <> r.rolreplication OR EXISTS (SELECT"
    "  FROM pg_database b WHERE b.datname = 'postgres' AND NOT has_database_privilege(r.oid, b.oid, 'CONNECT')))),"
    "'recovery', pg_is_in_recovery())";

static void find_user(struct run_user *u, const char *name)
{
    struct passwd *user = geteuid() == 0 ? getpwnam(name) : NULL;
    *u = (struct run_user){.drop = user != NULL};
    if (user == NULL)
        return;
    u->uid = user->pw_uid;
    u->gid = user->pw_gid;
    u->n_groups = RUN_GROUPS_MAX;
    if (getgrouplist(name, u->gid, u->groups, &u->n_groups) < 0)
        u->n_groups = RUN_GROUPS_MAX;
}

/* NULL: psql's first complaint is in `why`. */
static json_t *ask_postgres(const struct config *c, const char *database, char why[static WHY_SIZE])
{
    static char answer[65536];
    char bin[FILE_PATH_SIZE], path[FILE_PATH_SIZE] = "", port[16];
    const char *args[] = {"-XAtqw", "-h", c->socket_dir, "-p", port,     "-U",
                          c->user,  "-d", database,      "-c", question, NULL};
    struct run_user user;
    struct run r = {.program = path,
                    .args = args,
                    .folder = "/",
                    .user = &user,
                    .timeout_ms = 15000,
                    .output = {.at = answer, .size = sizeof answer},
                    .errors = {.at = why, .size = WHY_SIZE}};
    snprintf(port, sizeof port, "%u", c->pg_port);
    pg_install_programs(bin, c->bin_dir, c->data_dir);
    file_path(path, bin, "psql");
    find_user(&user, c->user);
    setenv("PGCONNECT_TIMEOUT", "5", 1);
    setenv(
        "PGOPTIONS",
        text(
            "-c statement_timeout=5s -c default_transaction_isolation=read\\ committed -c search_path=pg_catalog"
            " -c role=none -c session_preload_libraries= -c local_preload_libraries=%s",
            pg_install_version_of(c->data_dir) >= FIRST_WITH_LOGIN_TRIGGERS
                ? " -c event_triggers=off -c transaction_timeout=0"
                : ""),
        1);
    bool good = run_program(&r);
    if (r.output.lost > 0)
        snprintf(why, WHY_SIZE, "the reply is longer than %zu bytes", sizeof answer);
    why[strcspn(why, "\n")] = '\0';
    return good ? json_loadb(answer, r.output.n, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
}

static const char *setting(const json_t *answer, const char *name)
{
    return json_text(FIELD(answer, settings), name);
}
static bool is(const json_t *answer, const char *name, const char *value)
{
    return strcmp(setting(answer, name), value) == 0;
}

static void say(struct doctor *d, enum finding level, const char *fact, const char *hint)
{
    doctor_say(d, "postgres", level, fact, hint);
}

/* The question asks for the first ten of what may be there by the thousand. */
static void say_more(struct doctor *d, const json_t *list, const char *of_what, const char *hint)
{
    long long more = FIELD_NUMBER(json_array_get(list, 0), all, 0) - (long long)json_array_size(list);
    if (more > 0)
        say(d, FINDING_WARN, text("%lld more %s have the same problem", more, of_what), hint);
}

/* What a failover, or the return of the former primary, rests on. */
static void settings_failover(struct doctor *d, const json_t *a)
{
    int databases = 0;
    for (int i = 0; i < d->view.n; i++)
        databases += d->view.members[i].is_database;
    if (is(a, "wal_log_hints", "off") && is(a, "data_checksums", "off"))
        say(d, FINDING_WARN, "neither wal_log_hints nor data checksums are on",
            "An old primary whose WAL has diverged cannot be rewound, and must be re-cloned. Restart "
            "PostgreSQL under pgmesh, which turns wal_log_hints on, or enable data checksums.");
    if (!is(a, "wal_level", "replica") && !is(a, "wal_level", "logical"))
        say(d, FINDING_BAD, text("wal_level is %s", setting(a, "wal_level")),
            "Standbys cannot replicate from this server. Set wal_level to replica.");
    if (is(a, "hot_standby", "off"))
        say(d, FINDING_BAD, "hot_standby is off",
            "pgmesh must be able to query a standby to check its state. Set hot_standby to on.");
    if (atoi(setting(a, "max_wal_senders")) < databases + 1)
        say(d, FINDING_BAD,
            text("max_wal_senders is %s for %d database servers", setting(a, "max_wal_senders"), databases),
            "Each standby needs one WAL sender, and a clone needs two more. Set max_wal_senders to at "
            "least the number of database servers plus 3.");
    if (atoi(setting(a, "max_replication_slots")) < databases)
        say(d, FINDING_BAD,
            text("max_replication_slots is %s for %d database servers", setting(a, "max_replication_slots"),
                 databases),
            "pgmesh needs a slot for every other database server. Raise max_replication_slots.");
    if (*setting(a, "restore_command") != '\0')
        say(d, FINDING_NOTE, "restore_command is set",
            "A standby runs it only for WAL that the primary no longer has. Make sure that it fails quickly "
            "for a missing file.");
    const struct view_member *self = view_find(&d->view, d->view.self);
    bool on_purpose = self != NULL && self->delay_ms > 0;
    if (*setting(a, "recovery_min_apply_delay") != '\0' && !is(a, "recovery_min_apply_delay", "0") && !on_purpose)
        say(d, FINDING_WARN, "recovery_min_apply_delay is set",
            "A delayed standby is never promoted. Reset the parameter if this server should be able to "
            "become the primary.");
}

static void archive(struct doctor *d, const json_t *a)
{
    const json_t *archiver = FIELD(a, archiver),
                 *waits = FIELD(FIELD(d->view.json, server), archive);
    bool told = FIELD(FIELD(a, settings), archive_command) != NULL;
    /* A former primary keeps the statistics of its archiver, which no longer runs. */
    bool archives = !FIELD_FLAG(a, recovery) || is(a, "archive_mode", "always");
    if (is(a, "archive_mode", "off"))
        say(d, FINDING_NOTE, "archive_mode is off",
            "Failover does not replace backups. Point-in-time recovery requires a WAL archive.");
    else if (told && is(a, "archive_command", "") && is(a, "archive_library", ""))
        say(d, FINDING_BAD, "archive_mode is on, but archive_command is not set",
            "All WAL is kept until the disk is full. Set pg.archive_command, or pg.archive_mode = off, "
            "in node.conf.");
    else if (archives && FIELD_FLAG(archiver, fails))
        say(d, FINDING_BAD, text("archive_command fails for %s", FIELD_TEXT(archiver, failed_wal)),
            "See the PostgreSQL log for its exit status and output. Later files are not archived until this one succeeds, so "
            "pg_wal grows. The command must succeed if the archive already has an identical "
            "file.");
    else if (FIELD_NUMBER(waits, wait_s, 0) >= ARCHIVE_LATE_S)
        say(d, FINDING_BAD,
            text("%lld WAL files are waiting to be archived, the oldest for %lld s",
                 FIELD_NUMBER(waits, files, 0), FIELD_NUMBER(waits, wait_s, 0)),
            "archive_command hangs, or cannot keep up with the server. pg_wal grows meanwhile. Check the "
            "PostgreSQL log and the archive's storage.");
    long long kept = FIELD_NUMBER(waits, kept_bytes, 0), bytes = FIELD_NUMBER(waits, bytes, 0);
    if (kept > 0 && bytes >= kept / 2)
        say(d, FINDING_BAD,
            text("%s of WAL is waiting to be archived, and standbys retain at most %s", text_bytes(bytes),
                 text_bytes(kept)),
            "If this server is lost, older WAL will be missing from the archive. Fix archiving, or raise "
            "pg.max_slot_wal_keep_size on standbys that have enough disk space.");
    const json_t *missing = FIELD(waits, missing);
    if (json_array_size(missing) == 2)
        say(d, FINDING_BAD,
            text("WAL from %s to %s is missing from the archive",
                 json_string_value(json_array_get(missing, 0)),
                 json_string_value(json_array_get(missing, 1))),
            "The old primary had not archived this WAL; \"pgmesh status\" tells whether a server may have it. A "
            "restore of an older backup stops there, so take a base backup now.");
    if (told && !is(a, "archive_mode", "off") && d->config.archive_within_ms == 0 && is(a, "archive_timeout", "0"))
        say(d, FINDING_NOTE, "a commit is not archived until its WAL segment is full, which can take hours",
            "Set archive_within = 60s in node.conf on every database server, and reload.");
}

/* What may lose commits, or fill a disk. */
static void settings_data(struct doctor *d, const json_t *a)
{
    const json_t *overrides = FIELD(a, overrides);
    size_t i;
    json_t *one;
    if (is(a, "fsync", "off"))
        say(d, FINDING_BAD, "fsync is off",
            "With this setting off, a crash of the host can corrupt the "
            "data. Set it to on.");
    if (is(a, "full_page_writes", "off"))
        say(d, FINDING_BAD, "full_page_writes is off",
            "This setting protects against partial page writes, and pg_rewind requires it. Set it to on.");
    if (is(a, "synchronous_commit", "off") || is(a, "synchronous_commit", "local"))
        say(d, FINDING_WARN, text("synchronous_commit is %s", setting(a, "synchronous_commit")),
            "Commits do not wait for a standby, so a failover can lose the most recent ones. Set this "
            "parameter to on.");
    json_array_foreach((json_t *)overrides, i, one)
    {
        const char *role = FIELD_TEXT(one, role), *database = FIELD_TEXT(one, database);
        const char *value = FIELD_TEXT(one, setting);
        value += strcspn(value, "=");
        value += *value == '=';
        if (text_choice("off|local|false|no|0", value) < 0)
            continue; /* remote_write, say, in a saved answer of an older version */
        say(d, FINDING_WARN,
            text("synchronous_commit is %s%s%s%s%s", value, *role == '\0' ? "" : " for role ", role,
                 *database == '\0' ? "" : " in database ", database),
            "The affected commits do not wait for a standby, so a failover can lose them. If that is not "
            "intended, run ALTER ... RESET synchronous_commit, and then reconnect the applications.");
    }
    say_more(d, overrides, "roles and databases",
             "To list all such settings, run SELECT * FROM pg_db_role_setting.");
    if (is(a, "max_slot_wal_keep_size", "-1"))
        say(d, FINDING_NOTE, "max_slot_wal_keep_size is -1",
            "WAL retained for a disconnected standby can fill the disk. Set a limit with "
            "pg.max_slot_wal_keep_size in node.conf; a standby that "
            "exceeds it is re-cloned.");
    else if (is(a, "wal_keep_size", "0") && atoi(setting(a, "max_slot_wal_keep_size")) < 1024)
        say(d, FINDING_WARN,
            text("at most %s MB of WAL is retained for a disconnected standby",
                 setting(a, "max_slot_wal_keep_size")),
            "With so little WAL, even a short absence forces a standby to be re-cloned. Raise "
            "pg.max_slot_wal_keep_size or pg.wal_keep_size.");
    archive(d, a);
}

/* What becomes of a reader of changes when the primary changes. */
static void settings_logical_slot(struct doctor *d, const json_t *a, const char *name, bool follows)
{
    if (!follows)
        say(d, FINDING_WARN,
            text("logical replication slot \"%s\" does not survive a change of primary", name),
            *setting(a, "sync_replication_slots") == '\0'
                ? "Logical slots survive a failover only on PostgreSQL 17 or later. With this version, the "
                  "subscriber must be set up again (docs/guides/logical-replication.md)."
                : "Create the slot with failover = true, or the subscriber must be set up again after "
                  "each change of primary (docs/guides/logical-replication.md).");
    else if (is(a, "sync_replication_slots", "off"))
        say(d, FINDING_WARN, text("logical replication slot \"%s\" is not copied to standbys", name),
            "Set pg.wal_level = logical in node.conf on every database server. pgmesh enables the other "
            "settings.");
}

/* Slots of others: what happens to them when the primary changes, and what one keeps that was left behind. */
static void settings_slots(struct doctor *d, const json_t *a)
{
    bool standby = FIELD_FLAG(a, recovery);
    size_t i;
    json_t *one;
    if (*FIELD_TEXT(a, xmin_slots) != '\0')
        say(d, FINDING_WARN,
            text("replication slots of disconnected standbys hold VACUUM back: %s",
                 FIELD_TEXT(a, xmin_slots)),
            "Start those standbys. If a standby is permanently lost, \"pgmesh member remove\" drops its "
            "slot.");
    json_array_foreach(FIELD(a, slots), i, one)
    {
        const char *name = FIELD_TEXT(one, name), *kept = text_bytes(FIELD_NUMBER(one, bytes, 0));
        bool logical = FIELD_FLAG(one, logical);
        if (logical && !standby)
            settings_logical_slot(d, a, name, FIELD_FLAG(one, follows));
        if (FIELD_FLAG(one, active) || FIELD_FLAG(one, copy) || (logical && !standby) ||
            text_lists(d->config.slots, name))
            continue;
        if (standby)
            say(d, FINDING_WARN,
                text("inactive replication slot \"%s\" is retaining %s of WAL on this standby", name, kept),
                logical ? "Drop it: SELECT pg_drop_replication_slot(...)."
                        : "To keep the slot after a failover, add it to the \"slots\" option in "
                          "node.conf on every database server. "
                          "Otherwise drop it: SELECT pg_drop_replication_slot(...).");
        else
            say(d, FINDING_NOTE,
                text("replication slot \"%s\" exists only on this server, and is retaining %s of WAL", name,
                     kept),
                "If nothing uses it any more, drop it: SELECT pg_drop_replication_slot(...). To keep it "
                "after a failover, add it to the \"slots\" option in node.conf on every database server.");
    }
}

/* The catalog has the version with which the indexes were built, on whichever host that was. */
static void collations(struct doctor *d, const json_t *a)
{
    size_t i;
    json_t *one;
    json_array_foreach(FIELD(a, collations), i, one) say(
        d, FINDING_BAD,
        text("database \"%s\" was created with collation version %s, but this host provides version %s",
             FIELD_TEXT(one, database), FIELD_TEXT(one, built), FIELD_TEXT(one, here)),
        FIELD_FLAG(a, recovery)
            ? "Queries on this standby may miss rows. Run REINDEX on the database if this standby is "
              "promoted."
            : text("Queries may miss rows. Run REINDEX DATABASE \"%s\", then ALTER DATABASE \"%s\" REFRESH "
                   "COLLATION VERSION.",
                   FIELD_TEXT(one, database), FIELD_TEXT(one, database)));
    say_more(d, FIELD(a, collations), "databases",
             "To list all affected databases, run SELECT datname, datcollversion, "
             "pg_database_collation_actual_version(oid) FROM pg_database.");
}

void doctor_settings(struct doctor *d, const json_t *answer)
{
    int before = d->counts[FINDING_WARN] + d->counts[FINDING_BAD];
    settings_slots(d, answer);
    settings_failover(d, answer);
    settings_data(d, answer);
    collations(d, answer);
    doctor_check_buffers(d, answer);
    doctor_check_slot_time(d, answer);
    if (d->counts[FINDING_WARN] + d->counts[FINDING_BAD] == before)
        say(d, FINDING_GOOD, "PostgreSQL's settings allow a failover without data loss", NULL);
}

/* The first line of postmaster.pid; 0: none of ours runs. */
static pid_t own_postmaster(const struct config *c)
{
    struct postmaster_pid file;
    pid_t pid = postmaster_pid_read(c->data_dir, &file) ? file.pid : 0;
    return pid > 1 && (kill(pid, 0) == 0 || errno == EPERM) ? pid : 0;
}

/* Another server at our socket or port would be asked in place of ours. */
static bool is_another(struct doctor *d)
{
    const struct config *c = &d->config;
    char path[FILE_PATH_SIZE], socket[32], name[LISTENER_NAME_SIZE];
    pid_t ours = own_postmaster(c), there;
    snprintf(socket, sizeof socket, ".s.PGSQL.%u", c->pg_port);
    there = file_path(path, c->socket_dir, socket) ? port_owner_at(path) : 0;
    if (there == 0 && ours == 0 && port_owner_bars(c->socket_dir, c->pg_listen, (uint16_t)c->pg_port, name))
        there = LISTENER_HIDDEN;
    else if (there != 0)
        port_owner_name(there, name);
    if (there == 0 && ours != 0)
        say(d, FINDING_WARN, text("PostgreSQL is running, but its socket in %s is missing", c->socket_dir),
            "pgmesh connects over TCP instead. Local programs cannot use the socket until PostgreSQL "
            "restarts. Find out what removes files from that directory.");
    if (there == 0 || there == ours)
        return false;
    say(d, FINDING_BAD, text("port %u is used by %s", c->pg_port, name),
        "This member's PostgreSQL needs that port. Stop that server, or set pg_port in node.conf to a "
        "free port and update the member's address.");
    return true;
}

/* A slip in a line shows when the server is started the next time, which may be in a failover. */
static void next_start(struct doctor *d)
{
    struct problem why = {0};
    const char *file = d->config.file;
    if (access(d->config.key_file, R_OK) != 0) {
        say(d, FINDING_NOTE, "could not check whether PostgreSQL can be restarted",
            "Run doctor as root, or as the member's user.");
        return;
    }
    enum node_answer answer = node_check_config(file, true, NULL, &why);
    if (answer == NODE_GOOD)
        say(d, FINDING_GOOD, "PostgreSQL can be restarted with its current configuration", NULL);
    else if (answer == NODE_BAD)
        say(d, FINDING_BAD, text("PostgreSQL would fail to restart: %s", why.fact),
            text("%s%s%s", why.detail, *why.detail != '\0' && *why.hint != '\0' ? " " : "", why.hint));
    else
        say(d, FINDING_NOTE, text("could not check whether PostgreSQL can be restarted: %s", why.fact), NULL);
}

void doctor_postgres(struct doctor *d)
{
    next_start(d);
    if (is_another(d))
        return;
    char why[WHY_SIZE];
    json_t *answer = ask_postgres(&d->config, "postgres", why);
    if (answer == NULL)
        answer = ask_postgres(&d->config, "template1", why);
    if (answer == NULL)
        say(d, FINDING_WARN,
            text("could not query PostgreSQL with psql as user %s at %s%s%s", d->config.user,
                 d->config.socket_dir, *why == '\0' ? "" : ": ", why),
            "Check that PostgreSQL is running, and run this command as root or as that user. pg_hba.conf "
            "must allow the user to connect over the socket.");
    else {
        json_object_set_new(answer, "memory_bytes", json_integer(doctor_find_memory(d)));
        doctor_settings(d, answer);
        doctor_sessions(d, answer);
    }
    json_decref(answer);
}
