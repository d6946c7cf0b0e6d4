#include "node/pg/upgrade/pg_upgrade_end.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

#define LINE "# system %" PRIu64 " ended on timeline "

const char *pg_upgrade_end_format(char out[static PG_UPGRADE_END_SIZE], const struct pg_control *old)
{
    snprintf(out, PG_UPGRADE_END_SIZE, LINE "%u at %X/%X\n", old->data_id, (unsigned)old->timeline,
             (unsigned)(old->lsn >> 32), (unsigned)old->lsn);
    return out;
}

/* Sets *error if the file exists but cannot be read. */
static void read_history(const char *path, const char *prefix, struct pg_upgrade_end *end, int *error)
{
    char line[256];
    FILE *f = fopen(path, "re");
    while (f && end->lsn == 0 && fgets(line, sizeof line, f)) {
        unsigned high, low;
        if (strncmp(line, prefix, strlen(prefix)) == 0 &&
            sscanf(line + strlen(prefix), "%u at %X/%X", &end->timeline, &high, &low) == 3)
            end->lsn = (lsn_t)high << 32 | low;
    }
    if (f ? ferror(f) : errno != ENOENT)
        *error = errno;
    if (f)
        fclose(f);
}

bool pg_upgrade_end_read(const struct hand *h, uint64_t system_id, struct pg_upgrade_end *end,
                         struct problem *err)
{
    char path[FILE_PATH_SIZE], prefix[64];
    int error = 0;

    *end = (struct pg_upgrade_end){0};
    snprintf(prefix, sizeof prefix, LINE, system_id);
    if (hand_path(path, h->config->data_dir, PG_RESTORES_FILE))
        read_history(path, prefix, end, &error);

    struct listing wal = listing_open(h->config->data_dir, "pg_wal");
    for (const char *name; (name = listing_next(&wal));)
        if (strstr(name, ".history") && hand_path(path, h->config->data_dir, "pg_wal/%s", name))
            read_history(path, prefix, end, &error);
    if (!listing_close(&wal))
        error = errno;

    if (end->lsn != 0 || error == 0)
        return true;
    problem_fact(err, "could not read where the WAL of the old data ended: %s", strerror(error));
    return problem_hint(err, "Check " PG_RESTORES_FILE " and the history files in pg_wal.");
}

static bool has_record(struct hand *h, const char *kept, struct pg_upgrade_end end)
{
    char wal[PG_DIR_PATH + 8], timeline[16], lsn[32];
    snprintf(wal, sizeof wal, "%s/pg_wal", kept);
    snprintf(timeline, sizeof timeline, "%u", (unsigned)end.timeline);
    snprintf(lsn, sizeof lsn, "%X/%X", (unsigned)(end.lsn >> 32), (unsigned)end.lsn);
    struct pg_run run = {.program = "pg_waldump",
                         .data_dir = kept,
                         .steady = true,
                         .args = {"-p", wal, "-t", timeline, "-s", lsn, "-n", "1", NULL}};
    return pg_run(h, &run) == 0 && strstr(run.output, "CHECKPOINT_SHUTDOWN");
}

bool pg_upgrade_end_check(struct hand *h, const char *kept, const char *deed, bool *verified,
                          struct problem *err)
{
    struct pg_control control;
    if (!pg_process_control_of(h, kept, &control, err))
        return false;
    struct pg_upgrade_end end;
    if (!pg_upgrade_end_read(h, control.data_id, &end, err))
        return false;

    /* If no end position was recorded, only data from a cleanly stopped primary are known to be complete. */
    *verified = end.lsn != 0 || (control.clean && !control.standby);
    if (end.lsn == 0 || (control.timeline >= end.timeline && control.lsn >= end.lsn) ||
        has_record(h, kept, end))
        return true;
    problem_fact(err, "the old data on this host lacks commits from before the %s", deed);
    problem_detail(err,
                   "The WAL in \"%s\" ends before %X/%X, where the primary stopped, because this standby was "
                   "lagging.",
                   kept, (unsigned)(end.lsn >> 32), (unsigned)end.lsn);
    return problem_hint(err,
                        "Switch over to another database server that still has its old data, and roll back "
                        "the %s there.",
                        deed);
}
