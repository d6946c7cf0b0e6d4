#include "node/pg/archive/pg_archive_get.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/run.h"
#include "node/pg/archive/pg_archive_places.h"
#include "node/pg/archive/pg_damage.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

enum {
    COMMAND_SIZE = 8192,
    /* PostgreSQL itself gives up at a higher exit status. */
    STATUS_MAX = 125,
    UNUSED_TIMELINE = 0x7FFFFFFF
};
enum complaint { COMPLAINT_OUTAGE = 1, COMPLAINT_DAMAGE = 2 };

static const char *find_data_dir(const struct archive_source *s)
{
    return s->data_dir ? s->data_dir : s->h->config->data_dir;
}

void pg_archive_get_drop(const struct archive_source *s)
{
    char path[FILE_PATH_SIZE];

    hand_files_as_postgres(s->h, true);
    if (hand_path(path, find_data_dir(s), PG_ARCHIVE_GET_FILE))
        unlink(path);
    hand_files_as_postgres(s->h, false);
}

/* Returns the command's status, as pg_run() does. */
static int run_command(const struct archive_source *s, const char *name, struct pg_run *run)
{
    static const char *const environment[] = {PG_ARCHIVE_GET_SYNCHRONOUS, NULL};
    const char *const values[] = {name, PG_ARCHIVE_GET_FILE, "000000000000000000000000"};
    char command[COMMAND_SIZE];

    *run = (struct pg_run){.program = "/bin/sh",
                           .args = {"-c", command, NULL},
                           .folder = find_data_dir(s),
                           .environment = environment,
                           .lasting = true,
                           .limit_ms = s->limit_ms};
    if (!s->command[0] || !run_expand_command(command, sizeof command, s->command, "fpr", values)) {
        run->n_output = (size_t)sprintf(run->output, "it is not set, or is too long");
        return -1;
    }

    /* A file that an earlier attempt has left must not pass for the answer. */
    pg_archive_get_drop(s);
    return s->launch ? s->launch(s->launch_arg, run) : pg_run(s->h, run);
}

/* Runs the command once, and judges by that run alone.  Sets *complaints to all the errors that it has reported. */
static enum archive_found ask_once(struct archive_source *s, const char *name, unsigned *complaints)
{
    char path[FILE_PATH_SIZE];
    struct pg_run run;
    struct wal_file file;
    struct stat st;

    int status = run_command(s, name, &run);
    bool is_delivered =
        status == 0 && hand_path(path, find_data_dir(s), PG_ARCHIVE_GET_FILE) && stat(path, &st) == 0;
    bool is_cut = is_delivered && s->segment_bytes != 0 && wal_file_parse(&file, name) && !file.history &&
                  st.st_size != s->segment_bytes;

    *complaints = 0;
    if (status < 0 || status > STATUS_MAX || pg_damage_is_outage(run.output))
        *complaints |= COMPLAINT_OUTAGE;
    if (pg_damage_in_wal_file(run.output))
        *complaints |= COMPLAINT_DAMAGE;

    s->has_hung = run.interrupted;
    s->is_damaged = is_cut || (*complaints & ~s->habits & COMPLAINT_DAMAGE);
    if (is_delivered && !is_cut) {
        snprintf(s->delivered, sizeof s->delivered, "%s", name);
        return ARCHIVE_PRESENT;
    }

    const char *reason = pg_run_first_error(&run);
    if (s->has_hung)
        reason = "it did not finish in time";
    else if (is_cut)
        reason = "the file has the wrong size";
    snprintf(s->why, sizeof s->why, "restore_command could not fetch %.40s: %.190s", name, reason);
    return s->has_hung || is_cut || (*complaints & ~s->habits) ? ARCHIVE_ERROR : ARCHIVE_ABSENT;
}

enum archive_found pg_archive_get(struct archive_source *s, const char *name, const char *known)
{
    unsigned complaints;
    bool has_known = known != NULL && known[0] != '\0';

    s->is_working = false;
    enum archive_found found = ask_once(s, name, &complaints);
    if (found == ARCHIVE_PRESENT || s->has_hung || (found == ARCHIVE_ABSENT && !has_known))
        return found;

    /* Find out whether the command works.  If not, an error that it has reported says more than this one. */
    struct archive_source trial = *s;
    const char *other = has_known ? known : s->delivered;
    if (other[0] == '\0')
        return ARCHIVE_ERROR;
    if (ask_once(&trial, other, &complaints) != ARCHIVE_PRESENT) {
        if (found == ARCHIVE_ABSENT)
            memcpy(s->why, trial.why, sizeof s->why);
        s->has_hung = trial.has_hung;
        return ARCHIVE_ERROR;
    }

    /* Learn how it reports a missing file.  An outage that begins now must not pass for its habit. */
    if (found == ARCHIVE_ERROR) {
        unsigned usual;

        ask_once(&trial, wal_file_segment(UNUSED_TIMELINE, 1).name, &usual);
        if (usual != 0 && (trial.has_hung || ask_once(&trial, other, &complaints) != ARCHIVE_PRESENT))
            return ARCHIVE_ERROR;
        s->habits |= usual;
    }

    found = ask_once(s, name, &complaints);
    s->is_working = !s->has_hung;
    return found;
}

enum archive_found pg_archive_get_check(struct archive_source *s, const char *name, const char *known)
{
    enum archive_found found = pg_archive_get(s, name, known);

    pg_archive_get_drop(s);
    return found;
}

enum archive_found pg_archive_get_compare(struct archive_source *s, const char *name)
{
    char fetched[FILE_PATH_SIZE], here[FILE_PATH_SIZE];

    if (!hand_path(here, find_data_dir(s), "pg_wal/%s", name) ||
        !hand_path(fetched, find_data_dir(s), PG_ARCHIVE_GET_FILE))
        return ARCHIVE_ERROR;

    enum archive_found found = pg_archive_get(s, name, NULL);
    if (found == ARCHIVE_PRESENT && !pg_archive_places_compare(fetched, here))
        found = ARCHIVE_DIFFERENT;
    pg_archive_get_drop(s);
    return found;
}
