#include "node/pg/upgrade/pg_upgrade_note.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/pg/state/pg_record.h"
#include "node/pg/state/hand_state.h"

#define NO_ROLLBACK "no-rollback"

bool pg_upgrade_note_write(struct hand *h, const struct pg_upgrade_note *n)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    struct data_job *job = &r.job;
    if (job->kind != JOB_NONE && (job->id != n->id || job->step != JOB_READY)) {
        errno = EBUSY;
        return false;
    }
    *job = (struct data_job){
        .kind = (enum data_job_kind)(JOB_UPGRADE + n->how), .id = n->id, .system_id = n->system_id};
    if (n->how == PG_UPGRADE_BACK)
        snprintf(job->details, sizeof job->details, "%s", n->kept);
    else if (n->how == PG_UPGRADE_RESTORE)
        snprintf(job->details, sizeof job->details, "%u %s", n->timeline, n->to);
    else
        snprintf(job->details, sizeof job->details, "%u%s", n->tables, n->no_rollback ? " " NO_ROLLBACK : "");
    return pg_record_write(h->config->state_dir, &r);
}

void pg_upgrade_note_parse(const struct data_job *job, struct pg_upgrade_note *n)
{
    char *rest;

    *n = (struct pg_upgrade_note){(enum pg_upgrade_how)(job->kind - JOB_UPGRADE), job->system_id,
                                  .id = job->id};

    if (n->how == PG_UPGRADE_BACK) { /* the path of the old data */
        snprintf(n->kept, sizeof n->kept, "%s", job->details);
    } else if (n->how == PG_UPGRADE_RESTORE) { /* "TIMELINE TARGET" */
        n->timeline = (uint32_t)strtoul(job->details, &rest, 10);
        snprintf(n->to, sizeof n->to, "%.47s", rest + strspn(rest, " "));
    } else { /* "TABLES [no-rollback]" */
        n->tables = (unsigned)strtoul(job->details, &rest, 10);
        n->no_rollback = strcmp(rest + strspn(rest, " "), NO_ROLLBACK) == 0;
    }
}

static int open_lock(struct hand *h, int flags)
{
    char path[FILE_PATH_SIZE];
    return hand_path(path, h->config->state_dir, "restore.lock")
               ? open(path, flags | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600)
               : -1;
}

bool pg_upgrade_note_lock(struct hand *h)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd = open_lock(h, O_CREAT);
    return fd >= 0 && fcntl(fd, F_SETLK, &lock) == 0;
}

bool pg_upgrade_note_is_locked(struct hand *h, bool end)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd = open_lock(h, 0);
    bool locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (fd >= 0)
        close(fd);
    if (locked && end && lock.l_pid > 1)
        kill(lock.l_pid, SIGTERM);
    return locked;
}
