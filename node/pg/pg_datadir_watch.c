#include "node/pg/pg_datadir_watch.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/pg_data_goal.h"
#include "node/pg/pg_server_watch.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/datadir/pg_stamp.h"
#include "node/pg/wal/pg_wal_trust.h"

/* On a slow disk, stamps then take a sixth of the time.  The rest is limited, because a copy of the directory is
 * recognized as older only once another stamp has been written. */
enum { STAMP_REST_FACTOR = 5, STAMP_REST_MAX_MS = 5000 };
enum {
    TICK_MS = 250,
    /* A foreign standby may be promoted at any moment. */
    FOREIGN_TICK_MS = 20,
    /* Each stamp costs flushes, but a copy that was made since the last one cannot be recognized. */
    STAMP_MS = 1000,
    LOOK_MS = 500,
    WAIT_MS = 50,
    /* This only bounds one turn of the worker.  The kill is repeated until it succeeds. */
    KILL_WAIT_MS = 2000
};

static pthread_mutex_t stamping = PTHREAD_MUTEX_INITIALIZER;
static _Atomic bool replaced; /* The directory was replaced under a server that still runs. */
static bool resume_due;       /* A swap or upgrade may need resuming.  Only the worker uses this. */

/* ---- the data directory's volume ---- */

enum { NOTE_SIZE = 2 * FILE_PATH_SIZE + 2 };

static bool begins_file_system(const char *path)
{
    char parent[PATH_MAX + 4];
    struct stat here, above;
    snprintf(parent, sizeof parent, "%s/..", path);
    return stat(path, &here) == 0 && stat(parent, &above) == 0 && here.st_dev != above.st_dev;
}

/* Records where the file system that holds the data is mounted.  hand.volume has two lines: data_dir, and its mount point,
 * which is empty for the root file system. */
static bool note_volume(struct hand *h)
{
    const char *data_dir = h->config->data_dir;
    char point[PATH_MAX], before[NOTE_SIZE] = "", text[NOTE_SIZE];
    if (!realpath(data_dir, point))
        return false;
    while (point[0] && !begins_file_system(point))
        *strrchr(point, '/') = '\0';
    pg_process_noted(h, "volume", before, sizeof before);
    return snprintf(text, sizeof text, "%s\n%s\n", data_dir, point) < NOTE_SIZE &&
           (strcmp(text, before) == 0 || pg_process_note(h, "volume", text));
}

/* Tells whether nothing is mounted at the recorded mount point now.  `point` receives its path.  A deleted directory is
 * cloned again, but without its volume a clone would fill the underlying file system, and be hidden by the mount. */
static bool is_volume_missing(struct hand *h, char point[static FILE_PATH_SIZE])
{
    char text[NOTE_SIZE];
    struct stat st;
    size_t n = strlen(h->config->data_dir);
    if (!pg_process_noted(h, "volume", text, sizeof text) || strncmp(text, h->config->data_dir, n) != 0 ||
        text[n] != '\n')
        return false;
    snprintf(point, FILE_PATH_SIZE, "%.*s", (int)strcspn(text + n + 1, "\n"), text + n + 1);
    return point[0] && stat(point, &st) == 0 && !begins_file_system(point);
}

/* ---- stamps ------------------------------------------------------------------------------------------ */

/* Returns the id by which the cluster knows the data directory's current contents, or 0 if there is none yet.  There is
 * none until the cluster's first primary is ready, because the data may still be recreated.  During a clone or a
 * rewind, h->goal.dir is the id of the future contents. */
static dir_id find_id(const struct hand *h)
{
    bool rebuilds = h->goal.kind == GOAL_CLONE || h->goal.kind == GOAL_REWIND;
    return h->goal.system_id == 0 || (rebuilds && h->dir_done != h->goal.dir) ? 0 : h->goal.dir;
}

/* Checks whether the data directory was replaced by an older copy, and reports that to the core.  The directory then
 * counts as stale for as long as it has the same id, even if the original is put back. */
static struct pg_stamp_finding check_stamp(struct hand *h)
{
    struct pg_stamp_finding f = pg_stamp_check(h);
    hand_edit(h);
    bool known = f.dir != 0 && h->sample.rolled_back == f.dir;
    if (f.stale)
        h->sample.rolled_back = f.dir;
    hand_post_if(h, f.stale && !known);
    f.stale = f.stale || known;
    return f;
}

static bool is_stamp_unsaved; /* This is used with `stamping` held. */

/* A failure does not stop the server, because a full disk must not cause an outage.  The write is repeated. */
static void write_stamp(struct hand *h, dir_id id, bool running, bool notes_volume)
{
    bool is_saved = pg_stamp_write(h, id, running) && (!(notes_volume || is_stamp_unsaved) || note_volume(h));
    if (!is_saved && !is_stamp_unsaved)
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "could not write the stamp of the data directory: %s",
                  strerror(errno));
    is_stamp_unsaved = !is_saved;
}

void pg_datadir_stamp(struct hand *h)
{
    dir_id id = find_id(h);
    pthread_mutex_lock(&stamping);
    struct pg_stamp_finding f = check_stamp(h);
    bool was_stopped_intact = !f.stale && !f.running;
    if (id != 0 && !f.unknown && (f.dir != id || was_stopped_intact))
        write_stamp(h, id, true, false);
    pthread_mutex_unlock(&stamping);
}

struct last_stamp {
    dir_id dir;
    lsn_t lsn;
    instant at;
    bool running;
    int64_t took_ms;
    instant rest_until;
};

/* PostgreSQL's flushes wait behind those of a stamp, so a disk that was slow twice in a row gets a rest. */
static void plan_rest(struct last_stamp *now, const struct last_stamp *last)
{
    now->took_ms = hand_ms_since(now->at);
    int64_t rest_ms = STAMP_REST_FACTOR * (now->took_ms < last->took_ms ? now->took_ms : last->took_ms);
    now->rest_until =
        instant_add(fence_now(), span_ms(rest_ms < STAMP_REST_MAX_MS ? rest_ms : STAMP_REST_MAX_MS));
}

static void stamp_if_due(struct hand *h, struct last_stamp *last)
{
    pthread_mutex_lock(&h->lock);
    struct last_stamp now = {
        .dir = find_id(h), .lsn = h->sample.lsn, .at = fence_now(), .running = h->postmaster != 0};
    pthread_mutex_unlock(&h->lock);

    /* Half a tick is allowed for, or a tick that comes slightly early would put the stamp off until the next. */
    bool changed = now.dir != last->dir || now.running != last->running;
    bool is_resting = !instant_is_never(last->at) && !instant_due_any(now.at, last->rest_until);
    if (!changed && (is_resting || hand_ms_since(last->at) < STAMP_MS - TICK_MS / 2))
        return;

    /* A directory that was replaced under the server gets no stamp, which would make it look current. */
    pthread_mutex_lock(&stamping);
    struct pg_stamp_finding f = check_stamp(h);
    bool has_advanced = changed || is_stamp_unsaved || now.lsn != last->lsn;
    bool is_stamped_running = !f.unknown && !f.stale && f.running;
    if (now.running && f.stale && f.dir == now.dir) {
        atomic_store(&replaced, true);
    } else if (!f.unknown && now.running && now.dir != 0 && has_advanced) {
        write_stamp(h, now.dir, true, changed);
    } else if (is_stamped_running && !h->postmaster && !pg_process_server(h)) {
        write_stamp(h, f.dir, false, false);
    }
    pthread_mutex_unlock(&stamping);

    plan_rest(&now, last);
    *last = now;
}

static void *write_stamps(void *hand)
{
    struct hand *h = hand;
    struct last_stamp last = {.at = instant_never()};
    struct wal_role role = {0};
    struct pollfd end = {.fd = h->end, .events = POLLIN};
    while (!atomic_load(&h->closing)) {
        int tick_ms = pg_server_watch_foreign(h) ? FOREIGN_TICK_MS : TICK_MS;
        stamp_if_due(h, &last);
        pg_wal_trust_note_role(h, &role);
        if (poll(&end, 1, tick_ms) > 0)
            poll(NULL, 0, WAIT_MS); /* The agent is stopping; keep writing stamps until PostgreSQL exits. */
    }
    last.at = instant_never();
    stamp_if_due(h, &last);
    return NULL;
}

/* ---- waiting for a missing data directory, and checking it before a start ---- */

static void report_volume(struct hand *h, bool absent)
{
    char point[FILE_PATH_SIZE] = "";
    bool missing = absent && is_volume_missing(h, point);
    if (missing && !hand_sample(h).unmounted)
        log_event(LOG_LEVEL_WARNING, "volume_missing",
                  "waiting for the data directory's volume to be mounted at \"%s\"", point);
    if (!missing && !hand_sample(h).unmounted)
        return;
    hand_edit(h);
    h->sample.unmounted = missing;
    h->sample.detail[0] = '\0';
    if (missing)
        snprintf(
            h->sample.detail, sizeof h->sample.detail,
            "waiting for the volume at \"%.120s\"; mount it, or, if it is lost, run \"pgmesh reinit\" to "
            "clone the data again",
            point);
    hand_post(h);
}

pthread_t pg_datadir_begin(struct hand *h)
{
    pthread_t stamper;
    resume_due = !h->postmaster;
    report_volume(h, hand_phase_now(h) == PG_ABSENT);
    int error = pthread_create(&stamper, NULL, write_stamps, h);
    if (error == 0)
        return stamper;
    log_event(LOG_LEVEL_ERROR, "fatal", "could not start a thread: %s", strerror(error));
    /* We cannot run without the thread that writes the stamps, or a data directory that was replaced by an older copy
     * would go unnoticed.  The guard process starts a new agent. */
    abort();
}

void pg_datadir_check_volume(struct hand *h)
{
    report_volume(h, !pg_process_has_file(h, "global/pg_control"));
}

/* Checks periodically whether data have appeared, and resumes an interrupted directory swap or upgrade.  Returns true
 * if the server's phase is no longer `before`. */
static bool look_for_data(struct hand *h, enum pg_phase before)
{
    static instant looked;
    if (hand_ms_since(looked) < LOOK_MS && hand_ms_since(looked) < hand_ms_since(h->phase_since))
        return false;
    looked = fence_now();
    bool resumes = resume_due || pg_dir_is_between(h);
    if (resumes) {
        pg_data_resume(h);
        resume_due = pg_dir_is_empty(h);
    }
    if (before == PG_ABSENT ? pg_process_has_file(h, "global/pg_control") : resumes)
        pg_process_find(h);
    report_volume(h, hand_phase_now(h) == PG_ABSENT);
    return hand_phase_now(h) != before;
}

static bool starts_server(const struct hand *h)
{
    enum pg_goal_kind k = h->goal.kind;
    return find_id(h) != 0 && k != GOAL_KEEP && k != GOAL_DOWN && k != GOAL_SHUTDOWN;
}

bool pg_datadir_check(struct hand *h)
{
    enum pg_phase phase = hand_phase_now(h);
    pg_wal_trust_keep(h);

    if (atomic_exchange(&replaced, false) && h->postmaster) {
        hand_phase(h, PG_STOPPING);
        atomic_store(&replaced, !pg_process_kill(h, KILL_WAIT_MS));
        return false;
    }

    if (h->postmaster || (phase != PG_ABSENT && phase != PG_DOWN))
        return true;
    if (look_for_data(h, phase))
        return false;
    if (phase == PG_ABSENT || !starts_server(h))
        return true;

    /* The goal would start the server, which must not happen on an older copy of its directory. */
    pthread_mutex_lock(&stamping);
    struct pg_stamp_finding f = check_stamp(h);
    pthread_mutex_unlock(&stamping);
    if (!f.stale || f.dir != h->goal.dir)
        return true;

    pg_process_look(h);
    hand_wait(h, -1, 0, WAIT_MS);
    return false;
}
