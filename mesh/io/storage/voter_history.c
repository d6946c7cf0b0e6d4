/* voter_history.c: state/steps (voter_history.h). */
#include "mesh/io/storage/voter_history.h"

#include "mesh/io/util/file_tree.h"
#include "mesh/wire/big_endian.h"
#include "policy/reform.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FILE_HEAD = 16, STEP_HEAD = 22, STEP_HASH = 8, STEP_ROOM = STEP_HEAD + FRAME_BODY_MAX + STEP_HASH };
static const char magic[FILE_HEAD] = "pgmesh steps 1";

/* The length and ballot of the one that begins at `at`; false: none does. */
static bool head_read(int fd, uint64_t at, size_t *n, struct ballot *b)
{
    uint8_t head[STEP_HEAD];
    if (pread(fd, head, sizeof head, (off_t)at) != sizeof head)
        return false;
    *n = big_endian_get(head, 4);
    *b = (struct ballot){.round = big_endian_get(head + 4, 8),
                         .nonce = big_endian_get(head + 12, 8),
                         .member = (member_id)big_endian_get(head + 20, 2)};
    return *n > 0 && *n <= FRAME_BODY_MAX;
}

/* All of it into STEP_ROOM bytes, if its hash is right. */
static bool whole_read(int fd, uint64_t at, size_t n, uint8_t *out)
{
    uint8_t hash[HASH_SIZE];
    size_t size = STEP_HEAD + n + STEP_HASH;
    if (pread(fd, out, size, (off_t)at) != (ssize_t)size)
        return false;
    sign_hash(hash, out, STEP_HEAD + n);
    return memcmp(hash, out + STEP_HEAD + n, STEP_HASH) == 0;
}

/* Where the whole ones end, and the last one's ballot; false: it is no file of ours. */
static bool end_find(struct steps *s, int fd)
{
    uint8_t *room = malloc(STEP_ROOM), head[FILE_HEAD];
    struct ballot b;
    size_t n;
    s->last = (struct ballot){0};
    s->end = FILE_HEAD;
    bool good = pread(fd, head, sizeof head, 0) == sizeof head && memcmp(head, magic, sizeof head) == 0;
    while (good && room && head_read(fd, s->end, &n, &b) && whole_read(fd, s->end, n, room)) {
        s->end += STEP_HEAD + n + STEP_HASH;
        s->last = b;
    }
    free(room);
    return good;
}

/* Descriptors are closed again at once: a witness has many clusters. */
static int file_open(const struct steps *s, int flags)
{
    return s->path[0] ? open(s->path, flags | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
}

static bool report_failure(struct steps *s, const char *what, struct problem *err)
{
    problem_fact(err, "could not %s \"%s\": %s", what, s->path, strerror(errno));
    s->failed = true;
    return false;
}

bool steps_open(struct steps *s, const char *state_dir, struct problem *err)
{
    *s = (struct steps){.failed = false};
    if (!file_path(s->path, state_dir, "steps"))
        return problem_fact(err, "the path of state directory \"%.100s...\" is too long", state_dir);
    int fd = file_open(s, O_RDWR | O_CREAT);
    if (fd < 0)
        return report_failure(s, "open", err);
    /* What could not be read is neither a torn tail nor a foreign file, so it must not be cut off. */
    errno = 0;
    bool good = end_find(s, fd);
    if (errno != 0) {
        report_failure(s, "read", err);
        close(fd);
        return false;
    }
    if (!good) /* new, or none of ours: begun anew */
        good = ftruncate(fd, 0) == 0 && pwrite(fd, magic, sizeof magic, 0) == sizeof magic;
    good = good && ftruncate(fd, (off_t)s->end) == 0 && fdatasync(fd) == 0;
    if (!good)
        report_failure(s, "write", err);
    close(fd);
    return good;
}

static bool append_step(const struct steps *s, uint64_t at, struct ballot b, const uint8_t *bytes, size_t n)
{
    uint8_t hash[HASH_SIZE], *out = malloc(STEP_ROOM);
    int fd = file_open(s, O_WRONLY);
    bool good = out && fd >= 0;
    if (good) {
        uint8_t *to = big_endian_put(
            big_endian_put(big_endian_put(big_endian_put(out, n, 4), b.round, 8), b.nonce, 8), b.member, 2);
        size_t size = STEP_HEAD + n + STEP_HASH;
        memcpy(to, bytes, n);
        sign_hash(hash, out, STEP_HEAD + n);
        memcpy(to + n, hash, STEP_HASH);
        good = ftruncate(fd, (off_t)at) == 0 && pwrite(fd, out, size, (off_t)at) == (ssize_t)size &&
               fdatasync(fd) == 0;
    }
    file_close(fd);
    free(out);
    return good;
}

bool steps_keep_one(struct steps *s, const uint8_t *bytes, size_t n, struct problem *err)
{
    struct step step;
    if (s->failed || !wire_get_step(&step, bytes, n) || ballot_cmp(step.ballot, s->last) <= 0)
        return true;
    uint64_t at = ballot_reforms(step.ballot) ? FILE_HEAD : s->end;
    if (!append_step(s, at, step.ballot, bytes, n))
        return report_failure(s, "write", err);
    s->end = at + STEP_HEAD + n + STEP_HASH;
    s->last = step.ballot;
    return true;
}

struct cached_step {
    struct cached_step *next;
    struct ballot ballot;
    size_t n;
    uint8_t bytes[];
};

void step_cache_load(struct step_cache *cache, const struct steps *s)
{
    uint8_t *room = malloc(STEP_ROOM);
    int fd = file_open(s, O_RDONLY);
    uint64_t at = FILE_HEAD;
    struct ballot b;
    size_t n = 0;
    step_cache_clear(cache);
    while (room && fd >= 0 && at < s->end && head_read(fd, at, &n, &b) && whole_read(fd, at, n, room)) {
        step_cache_add(cache, room + STEP_HEAD, n);
        at += STEP_HEAD + n + STEP_HASH;
    }
    file_close(fd);
    free(room);
}

void step_cache_add(struct step_cache *cache, const uint8_t *bytes, size_t n)
{
    struct step step;
    struct cached_step **end = &cache->first;
    if (!wire_get_step(&step, bytes, n))
        return;
    for (; *end != NULL; end = &(*end)->next)
        if (ballot_cmp(step.ballot, (*end)->ballot) <= 0)
            return;

    struct cached_step *added = malloc(sizeof *added + n);
    if (added == NULL)
        return;
    if (ballot_reforms(step.ballot)) {
        step_cache_clear(cache);
        end = &cache->first;
    }
    *added = (struct cached_step){.ballot = step.ballot, .n = n};
    memcpy(added->bytes, bytes, n);
    *end = added;
}

static const struct cached_step *find_above(const struct step_cache *cache, struct ballot after)
{
    const struct cached_step *at = cache->first;
    while (at != NULL && ballot_cmp(at->ballot, after) <= 0)
        at = at->next;
    return at;
}

const uint8_t *step_cache_find(const struct step_cache *cache, struct ballot after, size_t *n)
{
    const struct cached_step *found = find_above(cache, after);
    *n = found ? found->n : 0;
    return found ? found->bytes : NULL;
}

int step_cache_read(const struct step_cache *cache, struct ballot after, struct step *out, int max)
{
    int count = 0;
    for (const struct cached_step *at = find_above(cache, after); at != NULL && count < max; at = at->next)
        count += wire_get_step(&out[count], at->bytes, at->n);
    return count;
}

void step_cache_clear(struct step_cache *cache)
{
    while (cache->first != NULL) {
        struct cached_step *next = cache->first->next;
        free(cache->first);
        cache->first = next;
    }
}
