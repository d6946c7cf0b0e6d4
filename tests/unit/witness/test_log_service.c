/* The process of a witness log and its client, over TCP.  PGMESH_LOG_MB sets the size of the log that is filled. */
// LINK: witness/service.c witness/session.c witness/ring.c witness/ring_file.c witness/stamp.c
#include "witness/service.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/wait.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/wal_log/wal_client.h"
#include "mesh/io/wal_log/wal_socket.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { TIMEOUT_MS = 30000, TERM = 4, FIRST = 1000, CHUNK = 300000, PERIOD = 11 };

static struct cluster_base base;
static struct service_order order;
static struct service_report report;
static struct problem problem;
static uint8_t wal[CHUNK + PERIOD];
static struct wal_client *writer;
static int parent_fd;
static pid_t service;

static void permit(member_id id)
{
    order.gate++;
    order.rules.permit = (struct log_permit){.number = order.gate, .writer = id, .term = TERM};
    wal_access_list_readers(&order.rules.readers, &base.cluster);
    ck_assert_int_eq(send(parent_fd, &order, sizeof order, 0), sizeof order);
    do
        ck_assert_int_eq(recv(parent_fd, &report, sizeof report, 0), sizeof report);
    while (report.gate != order.gate);
    ck_assert_str_eq(report.log.error, "");
}

static struct wal_client *connect_as(const struct key *key)
{
    struct wal_access access;

    ck_assert(wal_access_fill(&access, &base.cluster, NULL, WIT1 + 1, key, &problem));
    access.addresses[0] = order.listen[0];
    return wal_client_open(&access, TIMEOUT_MS, -1, &problem);
}

static void begin_writing(void)
{
    wal_client_close(&writer);
    writer = connect_as(&base.keys[DB1]);
    ck_assert_msg(writer != NULL && wal_client_begin_writing(writer, report.log.state.id, TERM, &problem),
                  "%s", problem.fact);
}

static bool commit(struct wal_client *client)
{
    struct wal_position from = wal_client_get_state(client)->end;
    struct wal_piece piece = {from, from.lsn + CHUNK, from.lsn + CHUNK - 8, wal + from.lsn % PERIOD};

    return wal_client_append(client, &piece, &problem) && wal_client_refresh(client, &problem);
}

static enum wal_failure read_all(const struct key *key)
{
    struct wal_client *client = connect_as(key);
    struct wal_piece piece;
    lsn_t lsn = FIRST;

    if (client == NULL)
        return WAL_FAILURE_LINK;
    ck_assert(wal_client_seek(client, (struct wal_position){0}, &problem));
    for (; wal_client_read(client, &piece, &problem) == WAL_READ_PIECE; lsn = piece.to) {
        ck_assert(piece.from.lsn == lsn && memcmp(piece.bytes, wal + lsn % PERIOD, piece.to - lsn) == 0);
        recv(parent_fd, &report, sizeof report, MSG_DONTWAIT);
    }

    enum wal_failure failure = wal_client_get_failure(client);
    ck_assert(failure != WAL_FAILURE_NONE || lsn == wal_client_get_state(client)->end.lsn);
    wal_client_close(&client);
    return failure;
}

static void choose_port(void)
{
    struct sockaddr_in bound = {0};
    socklen_t size = sizeof bound;

    order.n_listen = 1;
    order.listen[0] = (struct address){.host = "127.0.0.1"};
    int fd = wal_socket_listen(&order.listen[0]);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&bound, &size), 0);
    order.listen[0].port = ntohs(bound.sin_port);
    close(fd);
}

static void set_up(void)
{
    const char *megabytes = getenv("PGMESH_LOG_MB");
    int fds[2];

    scratch_open();
    cluster_base_make(&base);
    for (size_t i = 0; i < sizeof wal; i++)
        wal[i] = (uint8_t)"secret row "[i % PERIOD];

    strcpy(order.ring.path, scratch_path("log"));
    strcpy(order.ring.stamp_path, scratch_path("stamp"));
    order.ring.capacity = (megabytes != NULL ? strtoull(megabytes, NULL, 10) : 4) * RING_BLOCK_SIZE;
    order.log_level = CONFIG_LOG_ERROR;
    order.rules.cluster = base.cluster.id;
    order.rules.key = base.keys[WIT1];
    choose_port();

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds), 0);
    service = fork();
    close(fds[service != 0]);
    if (service == 0)
        _exit(service_run(fds[1]));
    parent_fd = fds[0];

    permit(DB1 + 1);
    begin_writing();
    ck_assert(wal_client_reset(writer, (struct wal_position){TERM, 2, FIRST}, &problem) && commit(writer));
}

static void tear_down(void)
{
    int status;

    wal_client_close(&writer);
    close(parent_fd);
    ck_assert(waitpid(service, &status, 0) == service && status == 0);
    scratch_close();
}

START_TEST(only_databases_and_the_root_key_can_read)
{
    size_t n;
    const char *stored = scratch_read("log", &n);

    ck_assert(n > RING_START && memmem(stored, n, "secret", 6) == NULL);
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_NONE);
    ck_assert_int_eq(read_all(&base.root), WAL_FAILURE_NONE);
    ck_assert_int_eq(read_all(&base.keys[WIT1]), WAL_FAILURE_LINK);
    ck_assert_int_eq(read_all(&base.keys[OPS]), WAL_FAILURE_LINK);

    struct key mismatched = base.keys[DB2];
    mismatched.secret = base.keys[OPS].secret;
    ck_assert_int_eq(read_all(&mismatched), WAL_FAILURE_LINK);
}
END_TEST

START_TEST(another_cluster_or_witness_is_refused)
{
    base.cluster.id.b[0] ^= 1;
    ck_assert_int_eq(read_all(&base.root), WAL_FAILURE_LINK);
    base.cluster.id.b[0] ^= 1;

    order.rules.key = base.keys[OPS];
    permit(DB1 + 1);
    ck_assert_int_eq(read_all(&base.root), WAL_FAILURE_LINK);
}
END_TEST

START_TEST(a_revoked_primary_is_cut_off_but_its_wal_stays_readable)
{
    base.cluster.members[DB1].member.revoked = true;
    permit(DB1 + 1);
    ck_assert(!wal_client_refresh(writer, &problem));
    ck_assert_int_eq(read_all(&base.keys[DB1]), WAL_FAILURE_LINK);
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_NONE);
}
END_TEST

static const struct writer_row {
    const char *name;
    const struct key *key;
    uint64_t term, id_change;
    member_id permitted;
} wrong_writers[] = {
    {"a standby", &base.keys[DB2], TERM, 0, DB1 + 1},
    {"an earlier term", &base.keys[DB1], TERM - 1, 0, DB1 + 1},
    {"another log", &base.keys[DB1], TERM, 1, DB1 + 1},
    {"a sealed log", &base.keys[DB1], TERM, 0, MEMBER_NONE},
    {"the root key", &base.root, TERM, 0, MEMBER_NONE},
};

START_TEST(only_the_permitted_primary_can_write)
{
    const struct writer_row *row = &wrong_writers[_i];

    permit(row->permitted);
    struct wal_client *client = connect_as(row->key);
    EXPECT(!wal_client_begin_writing(client, report.log.state.id + row->id_change, row->term, &problem), row);
    EXPECT_INT(wal_client_get_failure(client), WAL_FAILURE_REFUSED, row);
    wal_client_close(&client);

    client = connect_as(row->key);
    EXPECT(!wal_client_reset(client, (struct wal_position){TERM, 2, FIRST}, &problem), row);
    wal_client_close(&client);
}
END_TEST

START_TEST(nothing_is_acknowledged_after_the_seal)
{
    permit(MEMBER_NONE);
    ck_assert(!commit(writer));
    ck_assert_int_eq(wal_client_get_failure(writer), WAL_FAILURE_REFUSED);
    ck_assert_uint_eq(report.log.state.complete.lsn, FIRST + CHUNK - 8);
    ck_assert_uint_eq(wal_client_get_flushed(writer).lsn, report.log.state.complete.lsn);
}
END_TEST

START_TEST(a_new_connection_replaces_the_writer)
{
    struct wal_client *former = writer;

    writer = NULL;
    begin_writing();
    ck_assert(!commit(former) && commit(writer));
    wal_client_close(&former);
}
END_TEST

START_TEST(new_keys_can_read_earlier_wal)
{
    cluster_base_member(&base, DB2, "db2", ROLE_DATABASE, "ams");
    keys_generate(&base.root, NULL);
    memcpy(base.cluster.root, base.root.public, KEY_SIZE);
    permit(DB1 + 1);
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_KEY);

    begin_writing();
    ck_assert(commit(writer));
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_NONE);
    ck_assert_int_eq(read_all(&base.root), WAL_FAILURE_NONE);
}
END_TEST

START_TEST(a_key_that_no_database_has_signed_is_not_used)
{
    base.cluster.members[DB1].member.role = ROLE_OBSERVER;
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_KEY);
}
END_TEST

START_TEST(a_changed_piece_with_a_good_checksum_is_refused)
{
    static const size_t places[] = {0, WAL_PIECE_HEAD + 100};
    struct ring_file file = {.fd = open(order.ring.path, O_RDWR), .header.capacity = order.ring.capacity};
    struct ring_entry entry;

    ck_assert(ring_file_read_entry(&file, 0, &entry));
    entry.bytes[RING_ENTRY_HEAD + places[_i]] ^= 1;
    wal_put_number(entry.bytes,
                   wal_compute_checksum(entry.bytes + WAL_NUMBER_SIZE, WAL_NUMBER_SIZE + entry.size));
    ck_assert(ring_file_write(file.fd, entry.bytes, RING_ENTRY_HEAD + entry.size, RING_START));
    ck_assert(ring_file_read_entry(&file, 0, &entry));
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_DAMAGED);
}
END_TEST

START_TEST(zeros_take_almost_no_space)
{
    struct wal_position from = wal_client_get_state(writer)->end;
    uint64_t used = wal_client_get_state(writer)->used_bytes;
    const uint8_t *sent = wal + from.lsn % PERIOD;
    struct wal_piece piece;

    memset(wal + 100, 0, CHUNK - 200);
    ck_assert(commit(writer) && wal_client_seek(writer, from, &problem));
    ck_assert_uint_lt(wal_client_get_state(writer)->used_bytes - used, CHUNK / 4);
    do {
        ck_assert_int_eq(wal_client_read(writer, &piece, &problem), WAL_READ_PIECE);
        ck_assert(memcmp(piece.bytes, sent + (piece.from.lsn - from.lsn), piece.to - piece.from.lsn) == 0);
    } while (piece.to < from.lsn + CHUNK);
}
END_TEST

START_TEST(idle_connections_displace_no_member)
{
    for (int i = 0; i < 50; i++)
        ck_assert_int_ge(wal_socket_connect(order.listen, 1, TIMEOUT_MS, -1), 0);
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_NONE);
    ck_assert(commit(writer));
}
END_TEST

static long measure_peak_kb(void)
{
    char path[64], status[4096];

    snprintf(path, sizeof path, "/proc/%d/status", service);
    ck_assert_int_gt(file_tree_read_start(path, status, sizeof status), 0);
    return strtol(strstr(status, "VmHWM:") + strlen("VmHWM:"), NULL, 10);
}

START_TEST(a_full_log_is_readable_and_needs_no_more_memory)
{
    long before_kb = measure_peak_kb();

    while (commit(writer))
        permit(DB1 + 1);
    ck_assert_int_eq(wal_client_get_failure(writer), WAL_FAILURE_FULL);
    ck_assert_int_eq(read_all(&base.keys[DB2]), WAL_FAILURE_NONE);
    printf("# peak memory of the log's process: %ld kB at first, %ld kB when full\n", before_kb,
           measure_peak_kb());
    ck_assert_int_lt(measure_peak_kb() - before_kb, 16384);

    begin_writing();
    ck_assert(wal_client_trim(writer, wal_client_get_flushed(writer), &problem) && commit(writer));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("log_service");
    TCase *rules = suite_case(suite, "rules"), *full = suite_case(suite, "full");

    tcase_set_timeout(rules, 60);
    tcase_add_checked_fixture(rules, set_up, tear_down);
    tcase_add_test(rules, only_databases_and_the_root_key_can_read);
    tcase_add_test(rules, another_cluster_or_witness_is_refused);
    tcase_add_test(rules, a_revoked_primary_is_cut_off_but_its_wal_stays_readable);
    tcase_add_loop_test(rules, only_the_permitted_primary_can_write, 0, ROWS(wrong_writers));
    tcase_add_test(rules, nothing_is_acknowledged_after_the_seal);
    tcase_add_test(rules, a_new_connection_replaces_the_writer);
    tcase_add_test(rules, new_keys_can_read_earlier_wal);
    tcase_add_test(rules, a_key_that_no_database_has_signed_is_not_used);
    tcase_add_loop_test(rules, a_changed_piece_with_a_good_checksum_is_refused, 0, 2);
    tcase_add_test(rules, zeros_take_almost_no_space);
    tcase_add_test(rules, idle_connections_displace_no_member);

    tcase_set_timeout(full, 900);
    tcase_add_checked_fixture(full, set_up, tear_down);
    tcase_add_test(full, a_full_log_is_readable_and_needs_no_more_memory);
    return suite_run(suite);
}
