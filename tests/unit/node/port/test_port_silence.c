/* test_port_silence.c: which sessions wait for their server, and when a silent server ends them. */
// LINK: node/port/[!m]*.c
#define _GNU_SOURCE
#include "tests/unit/support/port_rig.h"
#include "tests/unit/support/suite.h"

enum { STEP_MS = 100, CHECK_MS = 1000, NEVER = -1 };

/* The outage begins at 0.  Returns the time of the reset, or NEVER and in *arrival_ms the time when the request arrives. */
static int lose_request(int outage_ms, int last_ack_ms, int sent_ms, int rto_ms, int *arrival_ms)
{
    struct tcp_info info = {0};

    *arrival_ms = sent_ms;
    for (int now = sent_ms; *arrival_ms < outage_ms || now < *arrival_ms; now += STEP_MS) {
        if (now >= *arrival_ms) {
            info.tcpi_retransmits += now > sent_ms;
            *arrival_ms += rto_ms;
            rto_ms *= 2;
        }
        info.tcpi_last_ack_recv = info.tcpi_last_data_recv = (uint32_t)(now - last_ack_ms);
        if ((now - sent_ms) % CHECK_MS == 0 && silence_proves_outage(&info, now - sent_ms))
            return now;
    }
    return NEVER;
}

/* A round trip of 800 ms gives the longest of these timeouts.  The timeout itself is added to the limit of ten seconds. */
START_TEST(a_lost_request_survives_a_short_outage_and_does_not_hang_after_a_long_one)
{
    const int rto_ms = 200 + _i * STEP_MS;

    for (int outage_ms = STEP_MS; outage_ms < 90000; outage_ms += 3 * STEP_MS)
        for (int last_ack_ms = -5000; last_ack_ms <= 0; last_ack_ms += 2500)
            for (int sent_ms = 0; sent_ms < outage_ms; sent_ms += 7 * STEP_MS) {
                int arrival_ms, reset_ms = lose_request(outage_ms, last_ack_ms, sent_ms, rto_ms, &arrival_ms);
                int end_ms = reset_ms == NEVER ? arrival_ms : reset_ms;

                if ((outage_ms + rto_ms < 10000 && reset_ms != NEVER) || end_ms - outage_ms > 11000)
                    ck_abort_msg("outage %d, ack %d, sent %d: reset %d, end %d", outage_ms, last_ack_ms,
                                 sent_ms, reset_ms, end_ms);
            }
}

static const struct row {
    const char *name;
    uint8_t probes, retransmits;
    uint32_t last_ack_ms, last_data_ms;
    int waited_ms;
    bool is_reset;
} rows[] = {
    {"a slow statement", 0, 0, 900, 3600000, 3600000, false},
    {"a server that does not read", 0, 0, 110000, 600000, 600000, false},
    {"keepalives lost for ten seconds", 12, 0, 12900, 60000, 60000, false},
    {"keepalives lost for longer", 13, 0, 13100, 60000, 60000, true},
    {"quick probes of a dead interface", 19, 0, 14000, 14000, 9500, false},
    {"a short outage after a long download", 0, 5, 600000, 7000, 7000, false},
    {"a quiet reader of a working server", 0, 0, 4900, 3600000, 0, false},
    {"a quiet reader in an outage of under twenty seconds", 4, 0, 24900, 60000, 0, false},
    {"a quiet reader in a longer one", 4, 0, 25000, 60000, 0, true},
};

START_TEST(tells_an_outage_from_a_slow_server)
{
    const struct row *row = &rows[_i];
    const struct tcp_info info = {.tcpi_probes = row->probes,
                                  .tcpi_retransmits = row->retransmits,
                                  .tcpi_last_ack_recv = row->last_ack_ms,
                                  .tcpi_last_data_recv = row->last_data_ms};

    EXPECT_INT(silence_proves_outage(&info, row->waited_ms), row->is_reset, row);
}

static bool is_probed(void)
{
    int seconds;
    socklen_t size = sizeof seconds;

    advance_clock(CHECK_MS);
    ck_assert(getsockopt(TAILQ_FIRST(&port.open)->upstream.watch.fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds,
                         &size) == 0);
    return seconds == 1;
}

START_TEST(only_a_session_that_waits_is_probed)
{
    start_with_db1();
    struct session s = open_session(_i, DB1);
    ck_assert(!is_probed());

    run_query(s, BYTES("some rows"));
    ck_assert(is_probed());
    put_bytes(s.backend, BYTES(IN_BLOCK));
    expect_bytes(s.client, BYTES(IN_BLOCK));
    ck_assert(!is_probed());
    put_bytes(s.backend, BYTES("a notification"));
    expect_bytes(s.client, BYTES("a notification"));
    ck_assert(!is_probed());
}

/* Inside TLS, a NOTICE looks like the end of an answer. */
START_TEST(only_an_encrypted_reader_stays_watched_when_it_is_quiet)
{
    const bool for_replicas = _i & 1, is_encrypted = _i & 2;

    start_with_db1();
    if (is_encrypted)
        open_tls_session(for_replicas, DB1);
    else
        open_session(for_replicas, DB1);

    for (int checks = 0; checks < 40; checks++)
        ck_assert(!is_probed());
    ck_assert_int_eq(TAILQ_FIRST(&port.open)->is_watched, for_replicas && is_encrypted);
}

/* The pieces have every size from 1 to 7 bytes, so they also split the headers. */
START_TEST(an_encrypted_answer_ends_with_a_short_record)
{
    static uint8_t stream[1 + 5 + 8209 + 5 + 300] = "S\x17\3\3\x20\x11";
    struct packet_records records = {0};
    static const uint8_t last_header[] = {0x17, 3, 3, 300 >> 8, 300 & 0xff};
    memcpy(stream + 1 + 5 + 8209, last_header, sizeof last_header);

    for (size_t at = 0, n = 1; at < sizeof stream; at += n) {
        n = sizeof stream - at < (size_t)_i ? sizeof stream - at : (size_t)_i;
        packet_follow_records(&records, stream + at, n);
        if (packet_expects_more(&records) != (at + n > 1 && at + n < sizeof stream))
            ck_abort_msg("wrong after %zu bytes", at + n);
    }

    packet_follow_records(&records, (const uint8_t *)BYTES("G\x17\3\3\x20\x11"));
    ck_assert(!packet_expects_more(&records));
}

int main(void)
{
    Suite *suite = suite_create("port_silence");
    TCase *t = suite_case(suite, "port_silence");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_lost_request_survives_a_short_outage_and_does_not_hang_after_a_long_one, 0, 9);
    tcase_add_loop_test(t, tells_an_outage_from_a_slow_server, 0, ROWS(rows));
    tcase_add_loop_test(t, only_a_session_that_waits_is_probed, 0, 2);
    tcase_add_loop_test(t, only_an_encrypted_reader_stays_watched_when_it_is_quiet, 0, 4);
    tcase_add_loop_test(t, an_encrypted_answer_ends_with_a_short_record, 1, 8);
    return suite_run(suite);
}
