/* station_keep_wal.c: remembers that the cluster is meant to have a witness log, and how large.
 *
 * The option is in the witness's node.conf, which is lost with its host.  Every member therefore keeps the size in its
 * state directory, until the witnesses say that the option is off. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/core/state/log_view.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/util/file.h"

static const char NAME[] = "keep_wal", OWN_NAME[] = "keep_wal.own";

/* A witness whose option was deleted has turned its log off.  One that never had it may be a replacement that was meant
 * to have it.  If the note cannot be written, the deletion merely draws a warning. */
static void note_own_option(struct config *c)
{
    char path[FILE_PATH_SIZE];
    if (!file_path(path, c->state_dir, OWN_NAME))
        return;

    bool had_option = access(path, F_OK) == 0;
    if (c->keep_wal_mb > 0 && !had_option)
        file_replace(path, "", 0, 0600, NULL);
    if (c->keep_wal_mb == 0 && had_option)
        c->core.allows_log = false;
}

void station_start_keep_wal(struct station *s, int mark)
{
    note_own_option(&s->folder->config);

    char *text =
        file_read_in(s->folder->config.state_dir, NAME, FILE_ITSELF | FILE_ANYBODYS, FILE_TEXT_MAX, NULL);
    uint32_t mb = text != NULL ? (uint32_t)strtoul(text, NULL, 10) : 0;
    free(text);

    s->keep_wal = (struct station_keep_wal){.write.mark = mark, .wanted_mb = mb, .stored_mb = mb};
}

/* A failure is left to the test of the state disk to report.  The other members remember the size too. */
static void write_size(void *arg)
{
    const struct station *s = arg;
    char path[FILE_PATH_SIZE], text[16];

    snprintf(text, sizeof text, "%" PRIu32 "\n", s->keep_wal.stored_mb);
    if (file_path(path, s->folder->config.state_dir, NAME))
        file_replace(path, text, strlen(text), 0600, NULL);
}

void station_tend_keep_wal(struct station *s)
{
    struct station_keep_wal *k = &s->keep_wal;

    job_finish(&k->write);
    if (s->running)
        k->wanted_mb = log_view_find_wanted_mb(s->core, k->wanted_mb);
    if (k->write.is_busy || k->wanted_mb == k->stored_mb)
        return;

    k->stored_mb = k->wanted_mb;
    workers_submit(s->loop->chores, &k->write, write_size, s);
}
