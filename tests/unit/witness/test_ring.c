/* The witness log on disk: whatever happens to its files, an id never comes back with a lower seal. */
// LINK: witness/ring.c witness/ring_file.c witness/stamp.c
#include "witness/ring.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>

#include "mesh/io/crypto/keys.h"
#include "mesh/io/system/log.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum {
    CAPACITY = 3 * RING_BLOCK_SIZE,
    FILE_SIZE = RING_START + CAPACITY,
    SECTOR = 512,
    FIRST = 1000,
    PIECE = 20000
};

static struct ring ring;
static struct ring_setup setup;
static struct ring_header *const header = &ring.file.header;
static uint8_t image[FILE_SIZE];
static unsigned seed;

static struct {
    bool is_modeled; /* `image` is what a power cut would leave. */
    int flushes_left;
    bool fails;
} disk;

enum call { READS = 1, WRITES = 2, FLUSHES = 4 };

/* One call of these kinds fails, after so many have succeeded. */
static struct {
    unsigned kinds;
    int calls_left;
    int n_changes; /* writes and flushes */
} error;

static bool should_fail(enum call kind)
{
    error.n_changes += kind != READS;
    if (!(error.kinds & kind) || error.calls_left-- != 0)
        return false;
    errno = EIO;
    return true;
}

ssize_t pread(int fd, void *bytes, size_t n, off_t offset)
{
    return should_fail(READS) ? -1 : preadv(fd, &(struct iovec){bytes, n}, 1, offset);
}

ssize_t pwrite(int fd, const void *bytes, size_t n, off_t offset)
{
    return should_fail(WRITES) ? -1 : pwritev(fd, &(struct iovec){(void *)bytes, n}, 1, offset);
}

/* The flush during which the power fails writes only some of its sectors. */
int fdatasync(int fd)
{
    static uint8_t cached[FILE_SIZE];

    if (should_fail(FLUSHES))
        return -1;
    if (fd == ring.file.fd && disk.is_modeled && !disk.fails) {
        disk.fails = disk.flushes_left-- == 0;
        int lose_one_in = 2 << rand_r(&seed) % 8;
        ck_assert(ring_file_read(fd, cached, FILE_SIZE, 0));
        for (size_t at = 0; at < FILE_SIZE; at += SECTOR)
            if (!disk.fails || rand_r(&seed) % lose_one_in != 0)
                memcpy(image + at, cached + at, SECTOR);
    }
    errno = EIO;
    return disk.fails ? -1 : 0;
}

static struct wal_position at(lsn_t lsn)
{
    return (struct wal_position){1, 1, lsn};
}

static enum wal_failure append(struct wal_position from, size_t n)
{
    uint8_t packed[WAL_PACKED_MAX];

    memset(packed, rand_r(&seed), sizeof packed);
    memset(packed, 0, WAL_PIECE_HEAD);
    wal_put_number(wal_put_number(wal_put_position(packed, from), from.lsn + n), from.lsn + n);
    return ring_append(&ring, packed, WAL_PIECE_OVERHEAD + n);
}

static void commit(int n_pieces)
{
    for (int i = 0; i < n_pieces; i++)
        ck_assert_int_eq(append(header->end, PIECE), WAL_FAILURE_NONE);
    ck_assert(ring_flush(&ring));
}

/* Returns how far the log can be read without a gap. */
static lsn_t read_from(lsn_t lsn)
{
    uint8_t bytes[WAL_PAYLOAD_MAX];
    struct wal_piece piece;
    uint64_t offset;
    size_t size;

    if (ring_seek(&ring, at(lsn), &offset) != WAL_FAILURE_NONE)
        return lsn;
    while (ring_read(&ring, &offset, bytes, &size) == WAL_FAILURE_NONE && size > 0)
        for (size_t done = 0; done < size; lsn = piece.to) {
            done += wal_parse_piece(&piece, bytes + done);
            ck_assert(piece.from.lsn <= lsn && lsn < piece.to);
        }
    return lsn;
}

static void reopen(void)
{
    ring_close(&ring);
    ck_assert_msg(ring_open(&ring, &setup), "%s", ring.error);
    ring_scrub(&ring, 0, CAPACITY);
}

static void set_up(void)
{
    keys_begin();
    scratch_open();
    ck_assert_ptr_nonnull(freopen(scratch_path("messages"), "w", stderr));
    strcpy(setup.path, scratch_path("log"));
    strcpy(setup.stamp_path, scratch_path("stamp"));
    setup.capacity = CAPACITY;
    ck_assert(ring_open(&ring, &setup) && ring_reset(&ring, at(FIRST)));
    ck_assert(ring_write_keys(&ring, (const uint8_t *)"keys", 4));
}

static void flip_byte(int fd, uint64_t offset)
{
    uint8_t byte;

    ck_assert(ring_file_read(fd, &byte, 1, offset));
    byte ^= 1;
    ck_assert(ring_file_write(fd, &byte, 1, offset));
}

static bool take_random_step(void)
{
    int choice = rand_r(&seed) % 8;

    if (choice == 0 || ring_is_full(&ring))
        return ring_trim(&ring, at(header->begin.lsn + (lsn_t)rand_r(&seed) % RING_BLOCK_SIZE));
    if (choice == 1)
        return ring_write_keys(&ring, image + RING_START + rand_r(&seed) % CAPACITY / 2, 4000);

    for (int i = 0; i < choice * choice; i++)
        append(header->end, 1 + (size_t)rand_r(&seed) % WAL_PIECE_MAX);
    return ring_flush(&ring);
}

START_TEST(a_power_cut_loses_nothing_that_was_flushed)
{
    int n_torn = 0;

    for (int cut = 0; cut < 150; cut++) {
        struct wal_log_state flushed;

        ck_assert(ring_file_read(ring.file.fd, image, FILE_SIZE, 0));
        disk.is_modeled = true;
        disk.flushes_left = rand_r(&seed) % 4;
        do
            flushed = ring_get_state(&ring);
        while (take_random_step());

        disk.is_modeled = disk.fails = false;
        ck_assert(ring_file_write(ring.file.fd, image, FILE_SIZE, 0));
        reopen();
        ck_assert(header->id == flushed.id && !ring_get_state(&ring).is_damaged);
        ck_assert_uint_ge(header->complete.lsn, flushed.complete.lsn);
        ck_assert_uint_ge(header->end.lsn, flushed.end.lsn);
        ck_assert_uint_eq(read_from(header->begin.lsn), header->end.lsn);
        n_torn += header->end.lsn < header->complete.lsn;
    }
    ck_assert(n_torn > 10 && header->tail > 3ULL * CAPACITY);
}
END_TEST

enum fault { FIRST_PIECE, LAST_PIECE, KEYS, TRUNCATED, HEADER, REMOVED, ROLLED_BACK, STAMP };

static const struct fault_row {
    const char *name;
    enum fault fault;
    bool keeps_id, is_damaged;
} faults[] = {
    {"the first piece is damaged", FIRST_PIECE, true, true},
    {"the last flush is damaged", LAST_PIECE, true, false},
    {"the keyring is damaged", KEYS, true, true},
    {"the file is truncated", TRUNCATED, true, true},
    {"the header is damaged", HEADER, false, false},
    {"the file is removed", REMOVED, false, false},
    {"one commit is rolled back", ROLLED_BACK, false, false},
    {"the stamp is damaged", STAMP, false, false},
};

START_TEST(no_fault_lowers_the_seal)
{
    const struct fault_row *row = &faults[_i];
    int fd = ring.file.fd;

    commit(100);
    ck_assert(ring_file_read(fd, image, FILE_SIZE, 0));
    commit(1);
    struct wal_log_state before = ring_get_state(&ring);

    switch (row->fault) {
    case FIRST_PIECE: flip_byte(fd, RING_START + 200); break;
    case LAST_PIECE: flip_byte(fd, RING_START + header->tail - 1); break;
    case KEYS: flip_byte(fd, RING_KEYS_START + header->keys_slot * WAL_PAYLOAD_MAX); break;
    case TRUNCATED: ck_assert_int_eq(ftruncate(fd, RING_BLOCK_SIZE), 0); break;
    case HEADER: flip_byte(fd, 100); break;
    case REMOVED: unlink(setup.path); break;
    case ROLLED_BACK: ck_assert(ring_file_write(fd, image, FILE_SIZE, 0)); break;
    case STAMP: flip_byte(ring.stamp.fd, 20); break;
    }
    if (row->fault == REMOVED || row->fault == ROLLED_BACK)
        EXPECT(!ring_test(&ring), row);

    for (int start = 0; start < 2; start++) {
        reopen();
        EXPECT_INT(header->id == before.id, row->keeps_id, row);
        EXPECT(!row->keeps_id || header->complete.lsn == before.complete.lsn, row);
        EXPECT_INT(ring_get_state(&ring).is_damaged, row->is_damaged, row);
    }
}
END_TEST

START_TEST(a_log_whose_disk_was_not_mounted_keeps_its_id)
{
    commit(1);
    dir_id id = header->id;

    ck_assert_int_eq(rename(setup.path, scratch_path("away")), 0);
    reopen();
    ck_assert_uint_ne(header->id, id);

    ck_assert_int_eq(rename(scratch_path("away"), setup.path), 0);
    reopen();
    ck_assert_uint_eq(header->id, id);
}
END_TEST

START_TEST(damage_is_never_skipped_but_can_be_trimmed)
{
    commit(150);
    flip_byte(ring.file.fd, RING_START + RING_BLOCK_SIZE + 200);

    lsn_t stop = read_from(FIRST), late = header->end.lsn - PIECE;
    ck_assert(stop > FIRST && stop < FIRST + RING_BLOCK_SIZE && ring_get_state(&ring).is_damaged);
    ck_assert_uint_eq(read_from(stop), stop);
    ck_assert_uint_eq(read_from(late), header->end.lsn);
    ck_assert(ring_trim(&ring, at(late)) && !ring_get_state(&ring).is_damaged);
}
END_TEST

START_TEST(nothing_is_appended_without_a_keyring)
{
    flip_byte(ring.file.fd, RING_KEYS_START + header->keys_slot * WAL_PAYLOAD_MAX);
    ring_scrub(&ring, 0, CAPACITY);
    ck_assert_int_eq(append(header->end, 1), WAL_FAILURE_DAMAGED);

    ck_assert(ring_write_keys(&ring, (const uint8_t *)"keys", 4));
    commit(1);
}
END_TEST

START_TEST(a_full_log_overwrites_nothing)
{
    for (int lap = 0; lap < 6; lap++) {
        while (!ring_is_full(&ring))
            commit(1);
        ck_assert_int_eq(append(header->end, 1), WAL_FAILURE_FULL);
        reopen();
        ck_assert_uint_eq(read_from(header->begin.lsn), header->complete.lsn);
        ck_assert(ring_trim(&ring, at(header->begin.lsn + 1234567)) && !ring_is_full(&ring));
    }
}
END_TEST

START_TEST(only_appends_move_the_seal)
{
    commit(1);
    ck_assert_int_eq(append(at(FIRST + PIECE + 1), 1), WAL_FAILURE_GAP);
    ck_assert(ring_trim(&ring, at(999999)) && ring_reset(&ring, at(FIRST)));
    ck_assert_int_eq(append(at(FIRST), 100), WAL_FAILURE_NONE);
    ck_assert_uint_eq(header->complete.lsn, FIRST + PIECE);

    ck_assert_int_eq(append((struct wal_position){2, 2, FIRST + 50}, 10), WAL_FAILURE_NONE);
    ck_assert(header->complete.timeline == 2 && header->complete.lsn == FIRST + 60);
}
END_TEST

START_TEST(a_new_size_waits_until_the_log_is_empty)
{
    commit(100);
    setup.capacity = RING_BLOCK_SIZE;
    reopen();
    ck_assert_uint_eq(read_from(FIRST), header->complete.lsn);

    ck_assert(ring_trim(&ring, header->end) && ring_test(&ring));
    commit(40);
    ck_assert_int_eq(lseek(ring.file.fd, 0, SEEK_END), RING_START + RING_BLOCK_SIZE);
    ck_assert_uint_eq(read_from(header->begin.lsn), header->complete.lsn);

    setup.capacity = 1ULL << 60;
    reopen();
    ck_assert(ring_trim(&ring, header->end) && ring_test(&ring) && header->capacity == RING_BLOCK_SIZE);
}
END_TEST

/* ---- errors and edges ---- */

static bool flush_piece(void)
{
    return append(header->end, 1) == WAL_FAILURE_NONE && ring_flush(&ring);
}

static bool trim_piece(void)
{
    return ring_trim(&ring, at(header->begin.lsn + 1));
}

static bool trim_nothing_after_append(void)
{
    return append(header->end, 1) == WAL_FAILURE_NONE && ring_trim(&ring, at(1));
}

static bool write_keys(void)
{
    return ring_write_keys(&ring, (const uint8_t *)"other keys", 10);
}

static bool flush_and_test(void)
{
    return flush_piece() && ring_test(&ring);
}

static bool shrink(void)
{
    ring.setup.capacity = RING_BLOCK_SIZE;
    return ring_reset(&ring, header->end) && ring_test(&ring);
}

static bool open_again(void)
{
    ring_close(&ring);
    return ring_open(&ring, &setup);
}

/* The counts show that no call is left out. */
static const struct error_row {
    const char *name;
    bool (*run)(void);
    unsigned kinds;
    int n_calls;
} errors[] = {
    {"a commit", flush_piece, READS | WRITES | FLUSHES, 6},
    {"a trim", trim_piece, WRITES | FLUSHES, 2},
    {"a trim that only has to flush", trim_nothing_after_append, FLUSHES, 2},
    {"new keys", write_keys, READS | WRITES | FLUSHES, 5},
    {"the disk test", flush_and_test, FLUSHES, 4},
    {"a new size", shrink, WRITES, 3},
    {"a start", open_again, READS | WRITES | FLUSHES, 9},
};

START_TEST(every_disk_error_is_reported_and_ends_the_writing)
{
    const struct error_row *row = &errors[_i];
    char first[TEXT_SIZE];

    for (int n = 0;; n++) {
        reopen();
        commit(1);
        ring.stamp.is_idle = true;
        const struct wal_log_state before = ring_get_state(&ring);

        error.kinds = row->kinds;
        error.calls_left = n;
        bool has_worked = row->run();
        error.kinds = 0;
        if (error.calls_left >= 0) {
            EXPECT(has_worked, row);
            EXPECT_INT(n, row->n_calls, row);
            break;
        }

        EXPECT(!has_worked && strstr(ring.error, strerror(EIO)) != NULL, row);
        strcpy(first, ring.error);
        error.n_changes = errno = 0;
        EXPECT(append(header->end, 1) != WAL_FAILURE_NONE && !ring_flush(&ring), row);
        EXPECT(!write_keys() && !trim_piece() && !ring_test(&ring), row);
        EXPECT(error.n_changes == 0 && strcmp(first, ring.error) == 0, row);

        reopen();
        EXPECT(header->id == before.id && header->end.lsn >= before.end.lsn, row);
    }
}
END_TEST

static int count_messages(const char *words)
{
    size_t size;
    int n = 0;

    fflush(stderr);
    const char *text = scratch_read("messages", &size);
    for (const char *found = text; (found = strstr(found, words)) != NULL; found++)
        n++;
    return n;
}

START_TEST(a_flush_without_appends_costs_nothing)
{
    commit(1);
    error.n_changes = 0;
    ck_assert(ring_flush(&ring) && error.n_changes == 0);
}
END_TEST

START_TEST(only_a_whole_piece_is_appended)
{
    uint8_t packed[WAL_PACKED_MAX] = {0};

    wal_put_number(wal_put_position(packed, at(FIRST)), FIRST + 100);
    ck_assert_int_eq(ring_append(&ring, packed, WAL_PIECE_OVERHEAD + 99), WAL_FAILURE_REFUSED);
    ck_assert_int_eq(ring_append(&ring, packed, WAL_PIECE_OVERHEAD + 100), WAL_FAILURE_NONE);

    /* No record ends in it. */
    ck_assert_int_eq(wal_position_cmp(header->complete, (struct wal_position){0}), 0);
}
END_TEST

START_TEST(trimmed_wal_is_gone_for_good)
{
    uint8_t bytes[WAL_PAYLOAD_MAX];
    uint64_t offset;
    size_t size;

    commit(3);
    ck_assert_int_eq(ring_seek(&ring, at(FIRST), &offset), WAL_FAILURE_NONE);
    ck_assert(ring_trim(&ring, at(FIRST + PIECE)) && ring_trim(&ring, at(FIRST)));
    ck_assert_uint_eq(header->begin.lsn, FIRST + PIECE);
    ck_assert_int_eq(ring_read(&ring, &offset, bytes, &size), WAL_FAILURE_GAP);

    ck_assert(ring_trim(&ring, at(999999)));
    ck_assert_uint_eq(header->end.lsn, 999999);
    ck_assert_int_eq(ring_seek(&ring, at(FIRST), &offset), WAL_FAILURE_NONE);
}
END_TEST

START_TEST(damage_is_logged_once_and_not_forgotten)
{
    commit(150);
    flip_byte(ring.file.fd, RING_START + 200);
    flip_byte(ring.file.fd, RING_START + 2 * RING_BLOCK_SIZE + 200);
    ring_scrub(&ring, 0, CAPACITY);
    ring_scrub(&ring, 0, RING_BLOCK_SIZE);
    ck_assert_int_eq(count_messages("is damaged"), 1);

    ck_assert(ring_trim(&ring, at(FIRST + 75 * PIECE)) && ring_get_state(&ring).is_damaged);
}
END_TEST

START_TEST(a_log_that_was_lost_or_rolled_back_is_reported)
{
    ck_assert_int_eq(count_messages("starting a new log"), 0);
    unlink(setup.path);
    reopen();
    ck_assert_int_eq(count_messages("starting a new log"), 1);

    header->base.member = 2;
    ck_assert(ring_test(&ring));
    unlink(setup.stamp_path);
    ck_assert(!ring_test(&ring));
    reopen();
    ck_assert(count_messages("rolled back") == 1 && header->base.member == MEMBER_NONE);
}
END_TEST

/* A flush that was cut short can leave a sound piece at the very place of the next attempt's. */
START_TEST(a_piece_of_an_earlier_attempt_is_dropped)
{
    const struct ring_header before = *header;

    ck_assert_int_eq(append(at(FIRST), PIECE), WAL_FAILURE_NONE);
    ck_assert(ring_file_read(ring.file.fd, image, FILE_SIZE, 0));

    *header = before;
    commit(1);
    ck_assert(ring_file_write(ring.file.fd, image + RING_START, CAPACITY, RING_START));
    reopen();
    ck_assert(header->end.lsn == FIRST && header->complete.lsn == FIRST + PIECE);
}
END_TEST

static void expect_refusal(const char *path, const char *words)
{
    strcpy(setup.path, scratch_path(path));
    ck_assert(!open_again());
    ck_assert_msg(strstr(ring.error, words) != NULL, "%s: %s", path, ring.error);
}

START_TEST(a_log_that_cannot_be_opened_says_why)
{
    uint8_t *sector = ring.sector;

    sector[WAL_NUMBER_SIZE]++;
    wal_put_number(sector,
                   wal_compute_checksum(sector + WAL_NUMBER_SIZE, RING_HEADER_SIZE - WAL_NUMBER_SIZE));
    ck_assert(ring_file_write(ring.file.fd, sector, RING_HEADER_SIZE, 0));
    expect_refusal("log", "newer version");

    ck_assert_int_eq(symlink("log", scratch_path("link")), 0);
    expect_refusal("link", "could not open");
    expect_refusal("no/such/log", "could not create");

    setup.capacity = 1ULL << 60;
    expect_refusal("new/log", "could not allocate");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("ring");
    TCase *tcase = suite_case(suite, "ring");

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, set_up, scratch_close);
    tcase_add_loop_test(tcase, no_fault_lowers_the_seal, 0, ROWS(faults));
    tcase_add_test(tcase, a_log_whose_disk_was_not_mounted_keeps_its_id);
    tcase_add_test(tcase, damage_is_never_skipped_but_can_be_trimmed);
    tcase_add_test(tcase, nothing_is_appended_without_a_keyring);
    tcase_add_test(tcase, a_full_log_overwrites_nothing);
    tcase_add_test(tcase, only_appends_move_the_seal);
    tcase_add_test(tcase, a_new_size_waits_until_the_log_is_empty);
    tcase_add_loop_test(tcase, every_disk_error_is_reported_and_ends_the_writing, 0, ROWS(errors));
    tcase_add_test(tcase, a_flush_without_appends_costs_nothing);
    tcase_add_test(tcase, only_a_whole_piece_is_appended);
    tcase_add_test(tcase, trimmed_wal_is_gone_for_good);
    tcase_add_test(tcase, damage_is_logged_once_and_not_forgotten);
    tcase_add_test(tcase, a_log_that_was_lost_or_rolled_back_is_reported);
    tcase_add_test(tcase, a_piece_of_an_earlier_attempt_is_dropped);
    tcase_add_test(tcase, a_log_that_cannot_be_opened_says_why);

    tcase = suite_case(suite, "power");
    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, set_up, scratch_close);
    tcase_add_test(tcase, a_power_cut_loses_nothing_that_was_flushed);
    return suite_run(suite);
}
