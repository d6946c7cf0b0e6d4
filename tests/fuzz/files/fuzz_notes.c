/* The small files that a member reads from its state and data directories, which a crash may have damaged.  The
 * input becomes the contents of each of them. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#include "mesh/io/lists/list_store.h"
#include "mesh/io/storage/risk_file.h"
#include "mesh/io/system/postmaster_pid.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_stamp.h"
#include "node/pg/wal/pg_wal_trust.h"
#include "node/pg/health/pg_cancel_log.h"
#include "node/pg/state/pg_record.h"
#include "node/pg/failover/pg_fork_check.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_restores.h"
#include "node/pg/upgrade/pg_upgrade_end.h"
#include "node/pg/upgrade/pg_upgrade_note.h"
#include "tests/fuzz/support/temporary.h"
#include "node/pg/warm/pg_warm_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The stored inputs describe this directory, or they would be discarded at their first field. */
enum { DIRECTORY = 0xab, SYSTEM = 7001, TIMELINE = 3, CHECKPOINT = 0x5000028 };

static void ignore_sample(void *arg, const struct pg_sample *sample)
{
    (void)arg;
    (void)sample;
}

static struct hand *start_agent(const char *directory)
{
    static struct config config = {.core.fence_ms = 100};
    static struct fence_page page;
    static struct hand h;
    snprintf(config.state_dir, sizeof config.state_dir, "%s", directory);
    snprintf(config.data_dir, sizeof config.data_dir, "%s", directory);
    h = (struct hand){.config = &config,
                      .lock = PTHREAD_MUTEX_INITIALIZER,
                      .setup = {.page = &page, .post = ignore_sample},
                      .seal.sessionless = true,
                      .goal.dir = DIRECTORY,
                      .dir_done = DIRECTORY};
    return &h;
}

/* No note may change what is known about a directory other than the one that it describes. */
static void read_wal_notes(struct hand *h)
{
    struct pg_shortfall shortfall;
    struct pg_control control = {.system_id = SYSTEM, .timeline = TIMELINE, .lsn = CHECKPOINT};
    lsn_t end = pg_process_recall_wal_end(h, &control);
    control.timeline++;
    assert(end == CHECKPOINT || pg_process_recall_wal_end(h, &control) == CHECKPOINT);
    assert(!pg_wal_trust_ran_alone(h, &(struct pg_control){.standby = true}));
    assert(!pg_fork_check_find(h, &shortfall)); /* No history file shows where the timeline began. */
}

static void read_other_notes(struct hand *h)
{
    struct pg_upgrade_note note;
    struct data_record record;
    struct data_facts facts = {0};
    if (pg_record_read(h->config->state_dir, &record) != RECORD_UNREADABLE)
        assert(record.job.kind < JOB_KINDS && record.job.step < JOB_STEPS && record.cutover.is_set);
    if (data_is_commanded(&record.job)) {
        pg_upgrade_note_parse(&record.job, &note);
        assert(note.how <= PG_UPGRADE_RESTORE && !strchr(note.kept, '\n'));
    }
    pg_swap_observe(h, &record, &facts);
    pg_upgrade_end_read(h, SYSTEM, &(struct pg_upgrade_end){0}, NULL);
    pg_stamp_check(h);
    pg_archive_doubt(h);
    pg_archive_gap_forget(h);
}

/* These files name a log that is then opened.  Without a slash, the input cannot name a device. */
static void read_logs(struct hand *h, const uint8_t *data, size_t size)
{
    static const char *const names[] = {"log.offsets", "current_logfiles", "postgresql.log"};
    static struct pg_cancel_log log;
    char path[FILE_PATH_SIZE];
    if (size == 0 || memchr(data, '/', size))
        return;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        assert(file_path(path, h->config->state_dir, names[i]) &&
               file_replace_at_once(path, data, size, 0600, NULL));
    pg_cancel_log_open(h, &log);
    pg_cancel_log_read(h, &log);
    assert(log.own.offset >= 0 && (size_t)log.own.offset <= size);
    pg_cancel_log_close(h, &log);
}

/* No row may cause an empty or a long read. */
static void read_warm_list(const char *path)
{
    struct pg_warm_chunk chunk;
    FILE *list = fopen(path, "re");
    assert(list);

    while (pg_warm_list_read(list, &chunk)) {
        int64_t pages = pg_warm_cache_count_bytes(chunk.pages) / PG_WARM_PAGE_BYTES;
        assert(pages >= 1 && pages <= PG_WARM_CHUNK_PAGES);
    }
    fclose(list);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {
        "hand.archived",  "hand.archive_gap", "hand.cutover",   "hand.distrusted",
        "hand.promotion", "hand.stamp",       "hand.swap",      "hand.upgrade",
        "hand.wal",       "hand.wal_end",     "hand.wal_saved", "risks",
        "hand.record",    "postmaster.pid",   PG_RESTORES_FILE, LIST_ACCEPTED_FILE};
    const char *directory = temporary_open();
    char path[FILE_PATH_SIZE];
    uint8_t hash[HASH_SIZE];
    struct stored_risks risks;
    struct postmaster_pid postmaster;
    struct pg_data_id id;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        assert(file_path(path, directory, names[i]) && file_replace_at_once(path, data, size, 0600, NULL));

    struct hand *h = start_agent(directory);
    read_wal_notes(h);
    read_other_notes(h);
    read_warm_list(path);
    read_logs(h, data, size);
    /* A damaged file must not be taken to say that there is no risk. */
    assert(risk_file_load(directory, &risks, NULL) || risks.drift != 0);
    assert(risks.past.n <= CAVEATS_KEPT);
    assert(!postmaster_pid_read(directory, &postmaster) || postmaster.pid > 0);
    if (pg_restores_read_id(directory, &id))
        assert(id.system_id != 0 && id.data_id != 0);

    static struct pg_restores restores;
    restores.n = 0;
    pg_restores_add_known(&restores, directory, 1);
    char *history = file_path(path, directory, PG_RESTORES_FILE)
                        ? file_read(path, FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL)
                        : NULL;
    pg_restores_add_history(&restores, history ? history : "");
    free(history);

    list_store_find_accepted(hash, directory);
    return 0;
}
