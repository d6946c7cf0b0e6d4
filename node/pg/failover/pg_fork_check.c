#include "node/pg/failover/pg_fork_check.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { NOTE_SIZE = 128, KILL_MS = 2000, FILLER_FORK = 1 };

#define NOTE "promotion"

static void format_note(char out[static NOTE_SIZE], dir_id dir, const struct pg_shortfall *s)
{
    snprintf(out, NOTE_SIZE, "%" PRIx64 " %x %x %" PRIx64 " %" PRIx64 "\n", dir, s->opened, s->parent,
             s->required, s->end);
}

static bool read_note(struct hand *h, struct pg_shortfall *out)
{
    char text[NOTE_SIZE], *at = text;
    if (!pg_process_noted(h, NOTE, text, sizeof text) || strtoull(at, &at, 16) != h->goal.dir)
        return false;
    out->opened = (uint32_t)strtoul(at, &at, 16);
    out->parent = (uint32_t)strtoul(at, &at, 16);
    out->required = strtoull(at, &at, 16);
    out->end = strtoull(at, &at, 16);
    out->fork = wal_reader_find_fork(h->config->data_dir, out->opened);
    return *at == '\n';
}

/* Saves the WAL position that the coming promotion must reach.  We do not fsync the file, because clients are waiting.
 * If the new timeline begins too early, pg_fork_check_primary() writes the file again durably. */
bool pg_fork_check_expect(struct hand *h, const struct pg_shortfall *expected)
{
    char text[NOTE_SIZE];
    format_note(text, h->goal.dir, expected);
    int fd = open(hand_state_file(h, "hand." NOTE).path,
                  O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool written = fd >= 0 && file_write_all(fd, text, strlen(text));
    file_close(fd);
    return written;
}

bool pg_fork_check_find(struct hand *h, struct pg_shortfall *out)
{
    return read_note(h, out) && out->fork > FILLER_FORK && out->fork < out->required;
}

bool pg_fork_check_primary(struct hand *h, uint32_t timeline)
{
    char text[NOTE_SIZE];
    struct pg_shortfall s;

    if (!read_note(h, &s))
        return true;

    /* The note has served its purpose if it is about another timeline, or the fork is late enough. */
    if (s.opened != timeline || s.fork >= s.required) {
        unlink(hand_state_file(h, "hand." NOTE).path);
        return true;
    }

    /* The failure is reported first, or the core would take the kill for a crash and start the server again. */
    hand_fail(
        h, "timeline %u forked at %X/%X, before WAL position %X/%X, which this server had already replayed",
        timeline, LSN_ARGS(s.fork), LSN_ARGS(s.required));
    pg_process_kill(h, KILL_MS);
    format_note(text, h->goal.dir, &s);
    if (!pg_process_note(h, NOTE,
                         text)) /* The file is there already, and is written again with each start. */
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "could not flush \"%s/hand.%s\"",
                  h->config->state_dir, NOTE);
    return false;
}
