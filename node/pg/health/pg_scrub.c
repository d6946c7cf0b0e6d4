#include "node/pg/health/pg_scrub.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/datadir/pg_page.h"
#include "node/pg/plan/pg_pace.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "policy/scrub.h"

enum {
    PAGE = PG_PAGE_SIZE,
    CHUNK = 32,
    NAME = 128,
    /* After a crash, only the pages that were read since the last save are read again. */
    SAVE_MS = 10000,
    /* The scrub waits this long at a page that may merely be torn, and 60 times as long at a file that it cannot
     * read. */
    HOLD_S = 10,
    WEEK_S = 604800
};

/* What hand.scrub holds.  The fields `failed` are times of PostgreSQL's last checksum failure, which are only
 * compared for equality, so neither a reset of the statistics nor a step of the clock can hide a new failure. */
struct progress {
    uint64_t data; /* identifies the data directory */
    int64_t created_s, completed_s, failed, failed_before_pass, failed_cleared;
    uint32_t block, damaged_block;
    uint32_t found, checksum;            /* `found` counts the damaged files of this pass. */
    char file[NAME], damaged_file[NAME]; /* "" if no pass is unfinished, or no damage is known */
};

struct scrub {
    alignas(4096) uint32_t pages[CHUNK + 1][PAGE / 4]; /* The last one is for reading a page again. */
    struct hand *h;
    struct progress now, saved;
    instant saved_at;
    time_t held_until;
    bool is_repaired;
    enum scrub_state state;
};

/* Returns the number of pages read, or -1.  Direct I/O tests the disk, and leaves the cache to PostgreSQL. */
static int read_pages(struct scrub *s, const char *file, uint32_t block, uint32_t *out, size_t count)
{
    ssize_t n = -1;
    errno = EINVAL;
    for (int direct = 1; direct >= 0 && n < 0 && errno == EINVAL; direct--) {
        hand_files_as_postgres(s->h, true);
        int fd = open(hand_data_file(s->h, "%s", file).path,
                      O_RDONLY | O_CLOEXEC | O_NONBLOCK | (direct ? O_DIRECT : 0));
        n = fd < 0 ? -1 : pread(fd, out, count * PAGE, (off_t)block * PAGE);
        int error = errno;
        hand_files_as_postgres(s->h, false);
        file_close(fd);
        errno = error;
    }

    if (n < 0 && errno == EIO) { /* What the disk cannot read counts as damaged. */
        memset(out, 0xFF, count * PAGE);
        return (int)count;
    }
    if (n < 0)
        return errno == ENOENT ? 0 : -1;
    return (int)(n / PAGE);
}

static bool has_healed(struct scrub *s, const char *file, uint32_t block)
{
    int n = read_pages(s, file, block, s->pages[CHUNK], 1);
    return n == 0 || (n == 1 && pg_page_is_valid(s->pages[CHUNK], file, block));
}

/* A damaged file could otherwise end a pass early, or report damage that does not exist. */
static uint32_t sum_progress(struct progress p)
{
    uint32_t sum = 1;
    p.checksum = 0;
    for (size_t i = 0; i < sizeof p; i++)
        sum = (sum ^ ((uint8_t *)&p)[i]) * 16777619;
    return sum;
}

static void save_progress(struct scrub *s)
{
    struct problem why = {0};
    s->now.checksum = sum_progress(s->now);
    if (memcmp(&s->now, &s->saved, sizeof s->now) == 0)
        return;
    s->saved_at = fence_now();
    if (file_replace_at_once(hand_state_file(s->h, "hand.scrub").path, &s->now, sizeof s->now, 0600, &why))
        s->saved = s->now;
    else
        log_problem(LOG_LEVEL_WARNING, "scrub_failed", &why);
}

/* Waits, takes in what the probe has seen, and reports the state.  Returns whether the scrub may read now. */
static bool advance(struct scrub *s, int64_t wait_ms)
{
    struct hand *h = s->h;
    struct progress *p = &s->now;
    bool ends = poll(&(struct pollfd){.fd = h->end, .events = POLLIN}, 1, (int)wait_ms) > 0;

    hand_edit(h);
    struct pg_scrub_view seen = h->scrub;
    uint64_t data = h->dir_done ^ pg_restores_map_id(h->data_id, h->sample.system_id);
    bool is_up = seen.is_known && h->sample.system_id != 0, is_new = is_up && data != p->data;
    struct scrub_facts f = {.every_s = (h->config->scrub_every_ms + 999) / 1000,
                            .uptime_s = time(NULL) - h->sample.started_us / 1000000,
                            .has_checksums = !seen.lacks_checksums,
                            .has_turn = atomic_load(&h->has_scrub_turn) && s->state >= SCRUB_WAITING,
                            .is_held = !is_up || seen.is_copied || time(NULL) < s->held_until};
    pthread_mutex_unlock(&h->lock);

    if (is_new) { /* A clone ends the damage, but a rewind may not. */
        struct progress old = *p;
        *p = (struct progress){.data = data, .created_s = time(NULL), .damaged_block = old.damaged_block};
        if (old.damaged_file[0] && !has_healed(s, old.damaged_file, old.damaged_block))
            memcpy(p->damaged_file, old.damaged_file, NAME);
    }

    /* PostgreSQL forgets its failures in a crash and as a standby, so remember them if a scrub can clear them. */
    if (is_up && (seen.failed != 0 || f.every_s == 0 || !f.has_checksums))
        p->failed = seen.failed;
    bool has_failed = p->failed != 0 && p->failed != p->failed_cleared;

    f.age_s = time(NULL) - p->completed_s;
    f.is_wanted = p->file[0] || (p->damaged_file[0] ? s->is_repaired : has_failed);
    enum scrub_state state = scrub_decide(&f);
    if (state == SCRUB_NO_CHECKSUMS && s->state != state)
        log_event(
            LOG_LEVEL_WARNING, "scrub_impossible",
            "cannot look for damaged pages: this requires data checksums, and the default block and segment sizes");

    hand_edit(h);
    s->state = state;
    h->sample.scrub = (uint8_t)state;
    h->sample.scrubbed_s = p->completed_s;
    h->sample.scrub_overdue =
        p->data && time(NULL) - (p->completed_s ? p->completed_s : p->created_s) > f.every_s + WEEK_S;
    pthread_mutex_unlock(&h->lock);
    hand_set_finding(h, PREFLIGHT_CHECKSUM, has_failed || p->damaged_file[0]);

    if (ends || instant_is_never(s->saved_at) || hand_ms_since(s->saved_at) >= SAVE_MS)
        save_progress(s);
    return !ends && !is_new && state == SCRUB_RUNNING;
}

/* A valid page can look damaged while it is written.  A crash or a clone can also leave it torn on disk, until the
 * first checkpoint after the start.  Returns false if either may explain the page that was just read again. */
static bool is_proven(struct scrub *s, const uint32_t *first)
{
    struct pg_control c;
    const uint32_t *again = s->pages[CHUNK];
    lsn_t lsn = (lsn_t)again[0] << 32 | again[1];
    if (!pg_process_control(s->h, &c, NULL) || !c.checksums ||
        c.checkpoint_s <= hand_sample(s->h).started_us / 1000000)
        return false;
    return (lsn < c.redo || lsn > hand_sample(s->h).lsn) &&
           (first[0] == ~0U || memcmp(first, again, PAGE) == 0);
}

static bool hold(struct scrub *s, const char *unreadable)
{
    if (unreadable)
        log_event(LOG_LEVEL_WARNING, "scrub_failed", "could not read \"%s\": %s", unreadable,
                  strerror(errno));
    s->held_until = time(NULL) + (unreadable ? 60 * HOLD_S : HOLD_S);
    return false;
}

/* Verifies the rest of the current file, up to its first damaged page.  Returns false if it was interrupted. */
static bool scrub_file(struct scrub *s)
{
    struct progress *p = &s->now;
    for (int n = CHUNK; n == CHUNK;) {
        instant began = fence_now();
        n = read_pages(s, p->file, p->block, s->pages[0], CHUNK);
        if (n < 0)
            return hold(s, p->file);
        int64_t took_us = span_to_us(instant_elapsed_most(fence_now(), began));

        for (int i = 0; i < n; i++, p->block++) {
            if (pg_page_is_valid(s->pages[i], p->file, p->block) || has_healed(s, p->file, p->block))
                continue;

            /* PostgreSQL may be writing the page, so give it time to finish. */
            if (!advance(s, 1000))
                return false;
            if (has_healed(s, p->file, p->block))
                continue;
            if (!is_proven(s, s->pages[i]))
                return hold(s, NULL);

            log_event(LOG_LEVEL_ERROR, "page_damaged", "block %u of file \"%s\" is damaged", p->block,
                      p->file);
            memcpy(p->damaged_file, p->file, NAME);
            p->damaged_block = p->block;
            p->found++;
            s->saved_at = instant_never();
            return true;
        }

        if (!advance(s, pg_pace_find_rest_ms(took_us, (int64_t)n * PAGE, s->h->config->scrub_rate)))
            return false;
    }
    return true;
}

/* Visits relation files in the order of their paths, so that a path says how far the pass has come. */
static bool scrub_directory(struct scrub *s, const char *directory, int levels) // NOLINT(misc-no-recursion)
{
    struct progress *p = &s->now;
    struct dirent **entries;
    char path[FILE_PATH_SIZE], version[24];
    snprintf(version, sizeof version, "PG_%u_", hand_sample(s->h).version / 10000);

    hand_files_as_postgres(s->h, true);
    int n = scandir(hand_data_file(s->h, "%s", directory).path, &entries, NULL, alphasort);
    hand_files_as_postgres(s->h, false);
    if (n < 0)
        return (errno == ENOENT && strchr(directory, '/')) || hold(s, directory);

    bool has_files = levels == 0, goes_on = true;
    for (int i = 0; i < n; free(entries[i++])) {
        const char *name = entries[i]->d_name;
        bool is_ours =
            pg_page_is_relation(name) || (!has_files && strncmp(name, version, strlen(version)) == 0);
        if (!goes_on || !is_ours || snprintf(path, NAME, "%s/%s", directory, name) >= NAME)
            continue;

        /* What sorts before the current file has been verified in this pass. */
        int order = strncmp(path, p->file, has_files ? NAME : strlen(path));
        if (has_files && order > 0) {
            memcpy(p->file, path, NAME);
            p->block = 0;
        }
        goes_on = order < 0 || (has_files ? scrub_file(s) : scrub_directory(s, path, levels - 1));
    }

    free((void *)entries);
    return goes_on;
}

static void run_pass(struct scrub *s)
{
    struct progress *p = &s->now;
    if (!p->file[0]) {
        p->failed_before_pass = p->failed;
        p->found = 0;
    }
    if (!scrub_directory(s, "base", 1) || !scrub_directory(s, "global", 0) ||
        !scrub_directory(s, "pg_tblspc", 3) || !advance(s, 0))
        return;
    log_event(LOG_LEVEL_INFO, "scrub_done", "the scrub is complete; files with damaged pages: %u", p->found);
    p->completed_s = time(NULL);
    p->failed_cleared = p->failed_before_pass;
    p->file[0] = '\0';
    if (p->found == 0)
        p->damaged_file[0] = '\0';
    s->is_repaired = false;
    s->held_until = p->completed_s + 4; /* However short scrub_every is, another server gets its turn. */
    s->saved_at = instant_never();
}

void *pg_scrub_thread(void *hand)
{
    static struct scrub s;
    char stored[sizeof s.now + 1] = "";
    s.h = hand;

    if (pg_process_noted(s.h, "scrub", stored, sizeof stored))
        memcpy(&s.now, stored, sizeof s.now);
    if (s.now.checksum != sum_progress(s.now))
        s.now = (struct progress){0};
    s.now.file[NAME - 1] = s.now.damaged_file[NAME - 1] = '\0';
    s.saved = s.now;

    for (unsigned turn = 0; !hand_ends(s.h); turn++) {
        if (advance(&s, turn == 0 ? 0 : 1000))
            run_pass(&s);
        /* A damaged page that was repaired or dropped is a reason to scrub again. */
        if (turn % 60 == 59 && s.now.damaged_file[0] &&
            (hand_phase_now(s.h) == PG_PRIMARY || hand_phase_now(s.h) == PG_RECOVERY))
            s.is_repaired = has_healed(&s, s.now.damaged_file, s.now.damaged_block);
        if (s.is_repaired && s.state < SCRUB_IDLE)
            s.now.damaged_file[0] = '\0';
    }

    save_progress(&s);
    return NULL;
}
