#include "node/pg/replication/pg_consistency.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/procfs.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/hand_state.h"

enum {
    /* Watching replay takes LOOKS times LOOK_MS, which an ordinary start is spared. */
    USUAL_START_MS = 1000,
    LOOKS = 50,
    LOOK_MS = 10,
    BUSY_LOOKS_MAX = LOOKS / 4,
    PIDS_MAX = 16384
};
/* One call reads no more WAL than this.  The next one continues from there. */
enum { WALK_BYTES = 64 << 20 };

/* Returns the startup process, or 0 if there is none, and sets *command to its child.  PostgreSQL puts the type of a
 * process into its title whatever update_process_title says. */
static pid_t find_startup(struct hand *h, pid_t *command)
{
    static pid_t pids[PIDS_MAX]; /* used only by the worker */
    pid_t startup = 0;
    char title[160];
    struct procfs_stat s;
    int n = fence_list(&h->setup.fence, pids, PIDS_MAX);
    for (int i = 0; i < n && !startup; i++)
        if (procfs_read(pids[i], "cmdline", title, sizeof title) && strstr(title, ": startup ") &&
            procfs_read_stat(pids[i], &s) && s.parent == h->postmaster)
            startup = pids[i];

    *command = 0;
    for (int i = 0; i < n && startup; i++)
        if (procfs_read_stat(pids[i], &s) && s.parent == startup)
            *command = pids[i];
    return startup;
}

pid_t pg_consistency_find_command(struct hand *h)
{
    pid_t command;
    find_startup(h, &command);
    return command;
}

static bool has_started(struct hand *h)
{
    return hand_phase_now(h) == PG_STARTING && pg_process_is_ready(h);
}

/* Tells whether replay has run out of WAL in pg_wal.  The startup process runs or waits for the disk while it has WAL to
 * replay, and sleeps when it has none.  A server that is merely slow to start must not count as idle, because a
 * failover would then restart it to stop its WAL receiver, and replay would begin again. */
static bool replay_is_idle(struct hand *h)
{
    pid_t command, startup = find_startup(h, &command);
    int busy = 0;
    for (int look = 0; startup && look < LOOKS; look++) {
        struct procfs_stat s;
        if (!procfs_read_stat(startup, &s) || has_started(h) || !hand_wait(h, -1, 0, LOOK_MS))
            return false;
        busy += s.state != 'S';
        if (busy > BUSY_LOOKS_MAX)
            return false;
    }
    return startup && find_startup(h, &command) == startup;
}

/* Returns the position at which backup_label makes replay begin, or 0 if there is no label.  PostgreSQL renames the label
 * once it has read the checkpoint that it names.  Until then, pg_control describes the source of the copy. */
static lsn_t read_backup_label(struct hand *h)
{
    static const char KEY[] = "START WAL LOCATION: ";
    char *label = pg_config_read_file(h, "backup_label", NULL);
    lsn_t redo = 0;
    if (label && strncmp(label, KEY, strlen(KEY)) == 0)
        lsn_parse(label + strlen(KEY), &redo);
    free(label);
    return redo;
}

/* Idle replay does not prove consistency, because replay also sleeps when WAL is missing, as after a clone or a rewind. */
enum pg_consistency pg_consistency_examine(struct hand *h)
{
    struct pg_control control;
    if (hand_ms_since(h->phase_since) < USUAL_START_MS || !replay_is_idle(h) ||
        pg_consistency_find_command(h))
        return CONSISTENCY_OPEN;

    if (read_backup_label(h))
        return CONSISTENCY_LACKS_BACKUP_WAL;
    if (!pg_process_control(h, &control, NULL) || !control.standby)
        return CONSISTENCY_OPEN;
    if (control.in_backup)
        return CONSISTENCY_LACKS_BACKUP_WAL;

    struct wal_reader *r = wal_reader_open(h->config->data_dir, control.timeline);
    bool has_wal = r != NULL && wal_reader_is_current(r, control.lsn - 1) &&
                   wal_reader_walk_from_redo(r, control.redo, control.lsn) >= control.lsn;
    wal_reader_close(r);
    return has_wal ? CONSISTENCY_REACHED : CONSISTENCY_LACKS_WAL;
}

lsn_t pg_consistency_find_awaited(struct hand *h, const struct pg_control *control, lsn_t known)
{
    if (!replay_is_idle(h))
        return 0;

    /* A backup that copy_command has restored may have no WAL at all. */
    lsn_t labeled = read_backup_label(h), redo = labeled ? labeled : control->redo;
    struct wal_reader *r = wal_reader_open(h->config->data_dir, control->timeline);
    if (!r)
        return labeled;

    lsn_t end = known > redo ? wal_reader_walk(r, known, known + WALK_BYTES)
                             : wal_reader_walk_from_redo(r, redo, redo + WALK_BYTES);
    bool failed = r->failed;
    wal_reader_close(r);
    return failed ? 0 : end;
}
