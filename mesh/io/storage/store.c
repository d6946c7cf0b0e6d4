#include "mesh/io/storage/store.h"

#include "mesh/io/storage/store_reserve.h"
#include "mesh/io/storage/store_slots.h"
#include "mesh/io/util/clock.h"
#include "mesh/wire/big_endian.h"
#include "mesh/wire/sign.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HEAD = 64, AT_GENERATION = 16, AT_LENGTH = 24, AT_HASH = 32, STORE_MAX = 1024 * 1024 };

static const char magic[] = "pgmesh store ";
static const char file_name[] = "store", temporary_name[] = "store.tmp", previous_name[] = "store.1";

/* Fills in the header of a file of `size` bytes, except for the checksum. */
static void put_header(uint8_t head[static HEAD], int format, uint64_t generation, size_t size)
{
    snprintf((char *)head, AT_GENERATION, "%s%c", magic, '0' + format);
    big_endian_put(head + AT_GENERATION, generation, 8);
    big_endian_put(head + AT_LENGTH, size - HEAD, 8);
}

/* 0: it does not begin like a store. */
static int get_format(const uint8_t head[static AT_GENERATION])
{
    uint8_t again[AT_GENERATION] = {0};
    char number[AT_GENERATION + 1 - (sizeof magic - 1)] = {0};
    memcpy(number, head + sizeof magic - 1, sizeof number - 1);
    int format = (int)strtol(number, NULL, 10);
    snprintf((char *)again, sizeof again, "%s%d", magic, format);
    return format > 0 && memcmp(again, head, sizeof again) == 0 ? format : 0;
}

/* The checksum stands between what it covers; it is computed with its own place left out. */
static bool checksum(uint8_t hash[static HASH_SIZE], const uint8_t *head, const uint8_t *bytes, size_t n)
{
    uint8_t *covered = malloc(AT_HASH + n);
    if (covered == NULL)
        return false;
    memcpy(covered, head, AT_HASH);
    memcpy(covered + AT_HASH, bytes, n);
    sign_hash(hash, covered, AT_HASH + n);
    free(covered);
    return true;
}

enum store_found store_check(const uint8_t *file, size_t size, const uint8_t **payload, size_t *n,
                             uint64_t *generation, const char **why)
{
    uint8_t hash[HASH_SIZE];
    *why = "it is shorter than its header";
    if (size < HEAD)
        return STORE_DAMAGED;
    *why = "its header is invalid";
    int format = get_format(file);
    if (format == 0)
        return STORE_DAMAGED;
    *why = "its length does not match its header";
    if (big_endian_get(file + AT_LENGTH, 8) != size - HEAD)
        return STORE_DAMAGED;
    *why = "its checksum does not match";
    if (!checksum(hash, file, file + HEAD, size - HEAD) || memcmp(hash, file + AT_HASH, HASH_SIZE) != 0)
        return STORE_DAMAGED;
    *why = "it was written by a newer version of pgmesh";
    if (format > STORE_FORMAT)
        return STORE_NEWER;
    *payload = file + HEAD;
    *n = size - HEAD;
    *generation = big_endian_get(file + AT_GENERATION, 8);
    *why = NULL;
    return STORE_GOOD;
}

/* ---- the folder ---------------------------------------------------------------------------------------------------- */

static bool open_folder(struct store *s, const char *dir, struct problem *err)
{
    struct stat st;
    *s = (struct store){.dir_fd = -1, .lock_fd = -1};
    if (snprintf(s->dir, sizeof s->dir, "%s", dir) >= (int)sizeof s->dir)
        return problem_fact(err, "the path of state directory \"%.100s...\" is too long", dir);
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        return problem_fact(err, "could not create \"%s\": %s", dir, strerror(errno));
    s->dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->dir_fd < 0 || fstat(s->dir_fd, &st) != 0)
        return problem_fact(err, "could not open \"%s\": %s", dir, strerror(errno));
    if ((st.st_uid != 0 && st.st_uid != geteuid()) || (st.st_mode & (S_IWGRP | S_IWOTH))) {
        problem_fact(err, "state directory \"%s\" can be modified by other users", dir);
        problem_detail(err, "It is owned by uid %u and has mode %04o.", (unsigned)st.st_uid,
                       (unsigned)st.st_mode & 07777);
        return problem_hint(err, "The directory holds the member's votes. Make pgmesh's system user its "
                                 "owner, with mode 0700.");
    }
    return true;
}

bool store_open(struct store *s, const char *dir, struct problem *err)
{
    if (!open_folder(s, dir, err)) {
        store_close(s);
        return false;
    }
    s->lock_fd = openat(s->dir_fd, "lock", O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (s->lock_fd < 0)
        problem_fact(err, "could not open \"%s/lock\": %s", dir, strerror(errno));
    else if (flock(s->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        problem_fact(err, "state directory \"%s\" is in use", dir);
        problem_detail(
            err, errno == EWOULDBLOCK ? "Another process holds \"%s/lock\"." : "Locking \"%s/lock\" failed.",
            dir);
        problem_hint(err, "Only one process can run as this member. Stop the other process first; \"fuser "
                          "%s/lock\" shows its PID.",
                     dir);
    } else
        return true;
    store_close(s);
    return false;
}

void store_close(struct store *s)
{
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    if (s->dir_fd >= 0)
        close(s->dir_fd);
    s->lock_fd = s->dir_fd = -1;
}

/* ---- loading -------------------------------------------------------------------------------------------------------- */

static enum store_found damaged(const struct store *s, const char *why, struct problem *err)
{
    problem_fact(err, "vote file \"%s/%s\" is damaged", s->dir, file_name);
    problem_detail(err, "The file cannot be used: %s. This member does not vote until it is readmitted.", why);
    problem_hint(err, "Run \"pgmesh readmit MEMBER\". Do not restore an older copy of the file, because the "
                      "member could then vote twice.");
    return STORE_DAMAGED;
}

static enum store_found newer(const struct store *s, const char *why, struct problem *err)
{
    problem_fact(err, "vote file \"%s/%s\" has a newer format than this program supports", s->dir, file_name);
    problem_detail(err, "The file is intact, but %s. It is left unchanged, and this member does not start.",
                   why);
    problem_hint(err, "Install the newer version again. Do not remove the file, which contains the member's "
                      "votes.");
    return STORE_NEWER;
}

static uint8_t *read_file(const struct store *s, size_t *size, struct problem *err)
{
    char path[FILE_PATH_SIZE + 8];

    snprintf(path, sizeof path, "%s/%s", s->dir, file_name);
    return (uint8_t *)file_read(path, FILE_SECRET, STORE_MAX, size, err);
}

static bool has_slots_header(const uint8_t *file, size_t size)
{
    uint8_t expected[STORE_SECTOR_BYTES] = {0};

    if (size < sizeof expected)
        return false;

    put_header(expected, STORE_FORMAT_SLOTS, 0, size);
    memcpy(expected + AT_HASH, file + AT_HASH, HASH_SIZE);
    return memcmp(file, expected, sizeof expected) == 0;
}

/* Finds the vote in a file of either format.  This may rearrange the bytes of `file`. */
static enum store_found extract_vote(uint8_t *file, size_t size, struct stored_vote *vote, const char **why)
{
    if (!has_slots_header(file, size))
        return store_check(file, size, &vote->bytes, &vote->n, &vote->generation, why);

    *why = "one of its sectors is invalid";
    if (!store_slots_extract(file + STORE_SECTOR_BYTES, size - STORE_SECTOR_BYTES, vote))
        return STORE_DAMAGED;
    return STORE_GOOD;
}

enum store_found store_load(struct store *s, uint8_t *bytes, size_t max, size_t *n, struct problem *err)
{
    struct stored_vote vote = {0};
    const char *why;
    size_t size;
    struct problem reading;

    if (faccessat(s->dir_fd, file_name, F_OK, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT) {
        problem_fact(err, "vote file \"%s/%s\" is missing", s->dir, file_name);
        problem_detail(err, "This member does not vote until it is readmitted.");
        problem_hint(err, "Run \"pgmesh readmit MEMBER\". Never copy a vote file from elsewhere.");
        return STORE_MISSING;
    }
    uint8_t *file = read_file(s, &size, &reading);
    if (file == NULL)
        return damaged(s, reading.fact, err);
    enum store_found found = extract_vote(file, size, &vote, &why);
    if (found == STORE_GOOD) {
        *n = vote.n;
        s->generation = vote.generation;
    }
    if (found == STORE_GOOD && *n > max) {
        found = STORE_DAMAGED;
        why = "it is too large for a vote file of this version";
    }
    if (found == STORE_GOOD)
        memcpy(bytes, vote.bytes, *n);
    else if (found == STORE_NEWER)
        newer(s, why, err);
    else
        damaged(s, why, err);
    free(file);
    return found;
}

/* ---- saving --------------------------------------------------------------------------------------------------------- */

/* Completes the header with the checksum, writes the whole file and flushes it. */
static bool write_file(const struct store *s, const char *name, int flags, uint8_t *file, size_t size)
{
    if (!checksum(file + AT_HASH, file, file + HEAD, size - HEAD)) {
        errno = ENOMEM;
        return false;
    }
    int fd = openat(s->dir_fd, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
    if (fd < 0)
        return false;
    bool good = file_write_all(fd, file, size) && fdatasync(fd) == 0;
    int why = errno;
    if (close(fd) != 0 && good) {
        good = false;
        why = errno;
    }
    errno = why;
    return good;
}

static bool write_temporary(const struct store *s, const struct stored_vote *vote, bool with_slots)
{
    size_t size = with_slots ? STORE_SECTOR_BYTES + store_slots_choose_size(vote->n) : HEAD + vote->n;

    errno = EFBIG;
    uint8_t *file = size <= STORE_MAX ? calloc(1, size) : NULL;
    if (file == NULL)
        return false;

    if (with_slots) {
        put_header(file, STORE_FORMAT_SLOTS, 0, size);
        store_slots_create(file + STORE_SECTOR_BYTES, size - STORE_SECTOR_BYTES, vote);
    } else {
        put_header(file, STORE_FORMAT, vote->generation, size);
        memcpy(file + HEAD, vote->bytes, vote->n);
    }

    bool is_written = write_file(s, temporary_name, O_CREAT | O_TRUNC, file, size);
    free(file);
    return is_written;
}

/* The file is read first, because a vote would be lost in a file that was damaged or exchanged meanwhile. */
static bool overwrite_slot(const struct store *s, const struct stored_vote *vote)
{
    size_t size = 0;
    uint8_t *file = read_file(s, &size, NULL);
    bool is_written = file != NULL && has_slots_header(file, size) &&
                      store_slots_put(file + STORE_SECTOR_BYTES, size - STORE_SECTOR_BYTES, vote) &&
                      write_file(s, file_name, 0, file, size);

    free(file);
    return is_written;
}

static bool replace_file(struct store *s, const struct stored_vote *vote, struct problem *err)
{
    bool renamed = false;

    /* Slots need more space, so a full disk does without them. */
    bool with_slots = s->wants_slots && write_temporary(s, vote, true);
    bool good = with_slots || write_temporary(s, vote, false);
    while (!good && errno == ENOSPC && store_reserve_release(s->dir_fd))
        good = write_temporary(s, vote, false);

    if (good) {
        /* For people only, so its failure is none of ours. */
        unlinkat(s->dir_fd, previous_name, 0);
        if (linkat(s->dir_fd, file_name, s->dir_fd, previous_name, 0) != 0)
            errno = 0;
        renamed = good = renameat(s->dir_fd, temporary_name, s->dir_fd, file_name) == 0;
    }
    good = good && fsync(s->dir_fd) == 0;
    s->has_slots = good && with_slots;
    if (!good) {
        int why = errno;
        if (!renamed)
            unlinkat(s->dir_fd, temporary_name, 0);
        problem_fact(err, "could not write vote file \"%s/%s\": %s", s->dir, file_name, strerror(why));
        problem_detail(err, "The member cannot vote unless it can write its votes to disk.");
        return problem_hint(
            err, "Check the disk (df, df -i, dmesg), then start the member again.");
    }
    store_reserve_refill(s->dir_fd);
    return true;
}

bool store_save(struct store *s, const uint8_t *bytes, size_t n, struct problem *err)
{
    const struct stored_vote vote = {.generation = s->generation + 1, .bytes = bytes, .n = n};
    instant began = clock_now();

    /* A failed flush is never repeated on the same file, because the kernel may have dropped its pages. */
    bool is_overwritten = s->wants_slots && s->has_slots && overwrite_slot(s, &vote);
    if (!is_overwritten && !replace_file(s, &vote, err))
        return false;

    s->generation++;
    uint64_t took_us = (uint64_t)span_to_us(instant_elapsed_most(clock_now(), began));
    if (took_us > s->worst_save_us)
        s->worst_save_us = took_us;
    return true;
}

bool store_convert(struct store *s, struct problem *err)
{
    struct stored_vote vote = {0};
    const char *why = NULL;
    size_t size = 0;

    if (s->has_slots == s->wants_slots)
        return true;

    uint8_t *file = read_file(s, &size, err);
    if (file == NULL)
        return false;

    bool is_converted = false;
    if (extract_vote(file, size, &vote, &why) == STORE_GOOD && vote.generation == s->generation)
        is_converted = replace_file(s, &vote, err);
    else
        problem_fact(err, "vote file \"%s/%s\" has changed since it was written", s->dir, file_name);

    free(file);
    return is_converted;
}

bool store_create(const char *dir, const uint8_t *bytes, size_t n, struct problem *err)
{
    struct store s;
    if (!store_open(&s, dir, err))
        return false;
    bool good = faccessat(s.dir_fd, file_name, F_OK, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
    if (!good) {
        problem_fact(err, "vote file \"%s/%s\" already exists", dir, file_name);
        problem_hint(err, "An existing vote file is never overwritten. Use a new directory for a new member.");
    }
    good = good && store_save(&s, bytes, n, err);
    store_close(&s);
    return good;
}
