/* A cutover is proven only while every piece of evidence is present.  Each case takes one piece away. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/follow/pg_cutover.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { PAGE = 8192, SEGMENT = 1 << 20, PAGE_HEADER = 40, RECORD = 112, SYSTEM_ID = 7 };
enum { CHECKPOINT_SHUTDOWN = 0x00, CHECKPOINT_ONLINE = 0x10 };
static const lsn_t START = SEGMENT + PAGE_HEADER;

static struct config config;
static struct hand hand;
static struct follower follower;

static uint32_t add_crc(uint32_t crc, const uint8_t *bytes, size_t n)
{
    for (size_t i = 0; i < n * 8; i++) {
        crc ^= i % 8 == 0 ? bytes[i / 8] : 0;
        crc = (crc >> 1) ^ (crc & 1 ? 0x82F63B78 : 0);
    }
    return crc;
}

/* Writes a segment whose only record is a checkpoint. */
static void write_wal(uint8_t kind, bool damaged)
{
    static uint8_t wal[SEGMENT];
    const uint32_t page[] = {0x0002D110, 1, SEGMENT, 0, 0, 0, SYSTEM_ID, 0, SEGMENT, PAGE};
    struct wal_header header = {.length = RECORD, .info = kind};
    uint8_t *data = wal + PAGE_HEADER + WAL_RECORD_HEADER;
    memcpy(wal, page, sizeof page);
    memcpy(data + 2, &START, sizeof START);
    header.crc = ~add_crc(add_crc(UINT32_MAX, data, RECORD - WAL_RECORD_HEADER), (uint8_t *)&header, 20);
    header.crc += damaged;
    memcpy(wal + PAGE_HEADER, &header, sizeof header);
    mkdir(scratch_path("pg_wal"), 0700);
    FILE *file = fopen(scratch_path("pg_wal/000000010000000000000001"), "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(wal, sizeof wal, 1, file), 1);
    ck_assert_int_eq(fclose(file), 0);
}

static void probe(enum source_verdict verdict)
{
    follower.source.verdict = verdict;
    pg_cutover_watch(&follower);
}

static instant long_ago(void)
{
    return instant_add(fence_now(), span_ms(-20000));
}

/* The source was seen to run, to shut down and to close its port, and its shutdown checkpoint has been replayed. */
static void stop_source(void)
{
    scratch_open();
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch);
    snprintf(config.follow_from, sizeof config.follow_from, "host=old1,old2");
    hand.config = &config;
    hand.sample.system_id = SYSTEM_ID;
    pthread_mutex_init(&hand.lock, NULL);
    follower = (struct follower){
        .h = &hand,
        .local = {.known = true, .timeline = 1, .received = START + RECORD, .replayed = START + RECORD},
        .source = {.system_id = SYSTEM_ID, .timeline = 1, .flushed = START, .why = "the probe's reason"},
        .others = {.standby = "old2"},
        .moved = fence_now()};
    write_wal(CHECKPOINT_SHUTDOWN, false);
    probe(SOURCE_PRIMARY);
    probe(SOURCE_BUSY);
    probe(SOURCE_CLOSED);
}

static void assert_says(const char *text, const char *words)
{
    ck_assert_msg(text && strstr(text, words), "expected \"%s\", got \"%s\"", words, text ? text : "");
}

static void assert_doubt(const char *words)
{
    assert_says(pg_cutover_find_doubt(&follower), words);
}

START_TEST(a_watched_shutdown_is_proof)
{
    ck_assert_pstr_eq(pg_cutover_find_doubt(&follower), NULL);
    ck_assert_pstr_eq(pg_cutover_find_bar(&follower), NULL);
}
END_TEST

START_TEST(silence_is_no_proof)
{
    probe(SOURCE_UNKNOWN);
    assert_doubt("the probe's reason");
}
END_TEST

START_TEST(a_gap_in_the_probes_ends_the_proof_for_good)
{
    follower.watched_at = long_ago();
    probe(SOURCE_CLOSED);
    probe(SOURCE_CLOSED);
    assert_doubt("may have run again");
}
END_TEST

START_TEST(a_source_that_was_demoted_or_is_another_cluster_gives_no_proof)
{
    follower.source.system_id += (uint64_t)_i;
    probe(_i ? SOURCE_PRIMARY : SOURCE_STANDBY);
    probe(SOURCE_CLOSED);
    assert_doubt("may have run again");
}
END_TEST

START_TEST(a_closed_port_proves_nothing_for_long)
{
    follower.answered = follower.moved = long_ago();
    probe(SOURCE_CLOSED);
    assert_doubt("may be running again");
}
END_TEST

START_TEST(only_an_intact_shutdown_checkpoint_counts)
{
    write_wal(_i ? CHECKPOINT_SHUTDOWN : CHECKPOINT_ONLINE, _i);
    assert_doubt("not its shutdown checkpoint");
}
END_TEST

START_TEST(the_checkpoint_of_an_earlier_shutdown_does_not_count)
{
    follower.source.flushed = START + RECORD;
    assert_doubt("not its shutdown checkpoint");
}
END_TEST

START_TEST(wal_that_is_not_replayed_or_is_elsewhere_is_a_doubt)
{
    follower.others.lsn = START + RECORD + 8;
    assert_doubt("its standby old2 has more WAL");
    follower.local.received += 8;
    assert_doubt("not been fully replayed");
}
END_TEST

START_TEST(a_running_source_is_refused_even_if_loss_is_allowed)
{
    hand.goal.cutover_with_loss = true;
    probe(SOURCE_PRIMARY);
    assert_says(pg_cutover_begin(&follower), "still running as a primary");
    ck_assert(!follower.promoting);
}
END_TEST

START_TEST(what_would_prevent_the_proof_is_refused_while_the_source_runs)
{
    probe(SOURCE_PRIMARY);
    snprintf(follower.others.doubt, sizeof follower.others.doubt, "old2 does not answer");
    assert_says(pg_cutover_find_bar(&follower), "old2 does not answer");
    follower.others.timeline = 2;
    assert_says(pg_cutover_find_bar(&follower), "old2 is on a later timeline");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_cutover");
    TCase *proof = suite_case(suite, "proof");
    tcase_add_checked_fixture(proof, stop_source, scratch_close);
    tcase_add_test(proof, a_watched_shutdown_is_proof);
    tcase_add_test(proof, silence_is_no_proof);
    tcase_add_test(proof, a_gap_in_the_probes_ends_the_proof_for_good);
    tcase_add_loop_test(proof, a_source_that_was_demoted_or_is_another_cluster_gives_no_proof, 0, 2);
    tcase_add_test(proof, a_closed_port_proves_nothing_for_long);
    tcase_add_loop_test(proof, only_an_intact_shutdown_checkpoint_counts, 0, 2);
    tcase_add_test(proof, the_checkpoint_of_an_earlier_shutdown_does_not_count);
    tcase_add_test(proof, wal_that_is_not_replayed_or_is_elsewhere_is_a_doubt);
    tcase_add_test(proof, a_running_source_is_refused_even_if_loss_is_allowed);
    tcase_add_test(proof, what_would_prevent_the_proof_is_refused_while_the_source_runs);
    return suite_run(suite);
}
