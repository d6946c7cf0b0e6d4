/* The vote file that is overwritten in place: a torn write keeps the last vote, and damage never yields an older one. */
#define _GNU_SOURCE
#include "mesh/io/storage/store.h"
#include "mesh/io/storage/store_slots.h"
#include "mesh/wire/wire.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>

enum { VOTE_BYTES = 1500, SECTOR = STORE_SECTOR_BYTES, DAMAGED = -1 };

struct image {
    size_t size;
    uint8_t bytes[64 * 1024];
};

static struct store store;
static struct problem problem;
static struct image before, after, mixed;
static uint8_t vote[DURABLE_MAX];
static int flushes, failing_flush;

static int count_flush(long call, int fd)
{
    errno = EIO;
    return ++flushes == failing_flush ? -1 : (int)syscall(call, fd);
}

int fsync(int fd)
{
    return count_flush(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
    return count_flush(SYS_fdatasync, fildes);
}

static void save_letter(char letter, size_t n)
{
    memset(vote, letter, n);
    ck_assert_msg(store_save(&store, vote, n, &problem), "%s", problem.fact);
}

/* Returns the letter that a restarted member would find, or DAMAGED. */
static int load_letter(void)
{
    struct store reader = store;
    size_t n = 0;
    enum store_found found = store_load(&reader, vote, sizeof vote, &n, &problem);

    if (found == STORE_DAMAGED)
        return DAMAGED;
    ck_assert(found == STORE_GOOD && n >= VOTE_BYTES && memcmp(vote, vote + 1, n - 1) == 0);
    return vote[0];
}

static void read_image(struct image *to)
{
    const char *bytes = scratch_read("state/store", &to->size);
    memcpy(to->bytes, bytes, to->size);
}

static int load_image(const struct image *from)
{
    unlink(scratch_path("state/store"));
    scratch_write("state/store", from->bytes, from->size, 0600);
    return load_letter();
}

static enum store_found check_as_earlier_release(void)
{
    struct stored_vote found;
    const char *why;

    read_image(&mixed);
    return store_check(mixed.bytes, mixed.size, &found.bytes, &found.n, &found.generation, &why);
}

static bool convert_store(bool wants_slots)
{
    store.wants_slots = wants_slots;
    return store_convert(&store, &problem);
}

/* Leaves the images from before and after the write of 'c', which goes to either slot. */
static void write_two_votes(int earlier_writes)
{
    ck_assert(convert_store(true));
    for (int i = 0; i < earlier_writes; i++)
        save_letter('a', VOTE_BYTES);
    save_letter('b', VOTE_BYTES + 700);
    read_image(&before);
    save_letter('c', VOTE_BYTES);
    read_image(&after);
}

static void setup(void)
{
    scratch_open();
    failing_flush = 0;
    ck_assert(store_open(&store, scratch_path("state"), &problem));
    save_letter('a', VOTE_BYTES);
    flushes = 0;
}

static void teardown(void)
{
    store_close(&store);
    scratch_close();
}

START_TEST(a_vote_takes_one_flush_of_the_same_file)
{
    struct stat first;
    struct stat last;

    ck_assert(convert_store(true));
    ck_assert_int_eq(stat(scratch_path("state/store"), &first), 0);
    for (int i = 0; i < 5; i++) {
        flushes = 0;
        save_letter((char)('b' + i), VOTE_BYTES + (size_t)i * 2000);
        ck_assert_int_eq(flushes, 1);
        ck_assert_int_eq(load_letter(), 'b' + i);
        ck_assert_int_eq(check_as_earlier_release(), STORE_NEWER);
    }
    ck_assert_int_eq(stat(scratch_path("state/store"), &last), 0);
    ck_assert(first.st_ino == last.st_ino && first.st_size == last.st_size);

    ck_assert(convert_store(false));
    ck_assert_int_eq(check_as_earlier_release(), STORE_GOOD);
    ck_assert_int_eq(load_letter(), 'f');
}
END_TEST

START_TEST(a_released_file_is_converted_and_comes_back_unchanged)
{
    static struct durable decoded;
    char path[64];
    size_t size = 0;
    size_t n = 0;

    snprintf(path, sizeof path, "tests/fuzz/corpus/store/released-%d", _i);
    FILE *released = fopen(path, "rbe");
    ck_assert_ptr_nonnull(released);
    size = fread(before.bytes, 1, sizeof before.bytes, released);
    fclose(released);
    scratch_write("state/store", before.bytes, size, 0600);
    ck_assert_int_eq(store_load(&store, vote, sizeof vote, &n, &problem), STORE_GOOD);

    ck_assert(convert_store(true) && store.has_slots);
    ck_assert_int_eq(store_load(&store, vote, sizeof vote, &n, &problem), STORE_GOOD);
    ck_assert(wire_get_durable(&decoded, vote, n));

    ck_assert(convert_store(false));
    read_image(&after);
    ck_assert_uint_eq(after.size, size);
    ck_assert_mem_eq(after.bytes, before.bytes, size);
}
END_TEST

START_TEST(any_sectors_of_a_write_may_be_missing)
{
    unsigned seed = 1;

    write_two_votes(_i);
    for (int round = 0; round < 500; round++) {
        mixed = after;
        for (size_t at = 0; at < mixed.size; at += SECTOR)
            if (rand_r(&seed) % 100 <= round % 100)
                memcpy(mixed.bytes + at, before.bytes + at, SECTOR);

        bool is_complete = memcmp(mixed.bytes + SECTOR, after.bytes + SECTOR, after.size - SECTOR) == 0;
        ck_assert_int_eq(load_image(&mixed), is_complete ? 'c' : 'b');
        ck_assert_int_ne(check_as_earlier_release(), STORE_GOOD);
    }
}
END_TEST

/* Otherwise the sectors of two torn writes of one generation could add up to a vote that was never cast. */
START_TEST(a_restarted_member_begins_a_new_file)
{
    size_t n = 0;

    write_two_votes(0);
    store_close(&store);
    ck_assert(store_open(&store, scratch_path("state"), &problem));
    ck_assert_int_eq(store_load(&store, vote, sizeof vote, &n, &problem), STORE_GOOD);
    ck_assert_uint_eq(store.generation, 3);

    store.wants_slots = true;
    flushes = 0;
    save_letter('d', VOTE_BYTES);
    ck_assert_int_eq(flushes, 2);
}
END_TEST

START_TEST(damage_never_yields_the_older_vote)
{
    write_two_votes(_i);
    for (size_t at = 0; at < after.size; at += at < 64 ? 1 : 29) {
        bool is_unused_checksum = at >= 32 && at < 64;
        mixed = after;
        mixed.bytes[at] ^= (uint8_t)(1 << at % 8);
        ck_assert_int_eq(load_image(&mixed), is_unused_checksum ? 'c' : DAMAGED);
    }

    for (size_t at = 0; at < after.size; at += SECTOR) {
        mixed = after;
        memset(mixed.bytes + at, 0, SECTOR);
        ck_assert_int_eq(load_image(&mixed), DAMAGED);

        /* This is the same sector of the other slot, as after a misdirected write. */
        memcpy(mixed.bytes + at, after.bytes + (at + (after.size - SECTOR) / 2) % (after.size - SECTOR),
               SECTOR);
        ck_assert_int_eq(load_image(&mixed), DAMAGED);

        mixed = after;
        mixed.size = at;
        ck_assert_int_eq(load_image(&mixed), DAMAGED);
    }
}
END_TEST

START_TEST(a_sector_from_long_ago_is_damage)
{
    write_two_votes(_i);
    for (int i = 0; i < 3; i++)
        save_letter('d', VOTE_BYTES);

    read_image(&mixed);
    memcpy(mixed.bytes + SECTOR, before.bytes + SECTOR, SECTOR);
    ck_assert_int_eq(load_image(&mixed), DAMAGED);
}
END_TEST

START_TEST(a_vote_that_cannot_go_into_its_slot_gets_a_new_file)
{
    write_two_votes(0);
    ck_assert_int_eq(load_image(&before), 'b');
    ck_assert(!convert_store(false));
    store.wants_slots = true;
    save_letter('d', VOTE_BYTES);
    ck_assert_int_eq(load_letter(), 'd');

    ck_assert_int_eq(unlink(scratch_path("state/store")), 0);
    save_letter('e', VOTE_BYTES);
    ck_assert_int_eq(load_letter(), 'e');

    flushes = 0;
    failing_flush = 1;
    save_letter('f', VOTE_BYTES);
    ck_assert_int_eq(flushes, 3);

    save_letter('g', DURABLE_MAX);
    ck_assert_int_eq(load_letter(), 'g');
}
END_TEST

/* A power failure could bring back the file that had the name before. */
START_TEST(a_file_whose_name_is_not_flushed_is_not_overwritten)
{
    failing_flush = 2;
    ck_assert(!convert_store(true));
    ck_assert_int_eq(load_letter(), 'a');

    save_letter('b', VOTE_BYTES);
    ck_assert_int_eq(flushes, 4);
}
END_TEST

START_TEST(a_disk_without_room_for_slots_still_takes_votes)
{
    struct rlimit usual;

    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &usual), 0);
    signal(SIGXFSZ, SIG_IGN);
    memset(vote, 'b', VOTE_BYTES);
    store.wants_slots = true;

    setrlimit(RLIMIT_FSIZE, &(struct rlimit){.rlim_cur = 4096, .rlim_max = usual.rlim_max});
    bool is_saved = store_save(&store, vote, VOTE_BYTES, &problem);
    setrlimit(RLIMIT_FSIZE, &usual);

    ck_assert(is_saved && !store.has_slots);
    ck_assert_int_eq(load_letter(), 'b');
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("store_slots");
    TCase *tcase = suite_case(suite, "store_slots");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_vote_takes_one_flush_of_the_same_file);
    tcase_add_loop_test(tcase, a_released_file_is_converted_and_comes_back_unchanged, 1, 6);
    tcase_add_loop_test(tcase, any_sectors_of_a_write_may_be_missing, 0, 2);
    tcase_add_test(tcase, a_restarted_member_begins_a_new_file);
    tcase_add_loop_test(tcase, damage_never_yields_the_older_vote, 0, 2);
    tcase_add_loop_test(tcase, a_sector_from_long_ago_is_damage, 0, 2);
    tcase_add_test(tcase, a_vote_that_cannot_go_into_its_slot_gets_a_new_file);
    tcase_add_test(tcase, a_file_whose_name_is_not_flushed_is_not_overwritten);
    tcase_add_test(tcase, a_disk_without_room_for_slots_still_takes_votes);
    return suite_run(suite);
}
