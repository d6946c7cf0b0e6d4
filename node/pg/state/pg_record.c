/* The file is text.  Its first line has the format's version, and its last line a hash of all others.  Between them
 * is one line for each field that is not zero, with numbers in hexadecimal.  Unknown fields are skipped. */
#include "node/pg/state/pg_record.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/text.h"
#include "mesh/wire/sign.h"
#include "node/pg/state/pg_note.h"
#include "node/pg/state/pg_record_import.h"

enum {
    VERSION = 1,
    RECORD_SIZE = 3 * DATA_PATH_SIZE + 2048,
    CHECKSUM_SIZE = sizeof "checksum 0123456789abcdef\n"
};
#define HEAD "version "

static const char *const KINDS[JOB_KINDS] = {"none",    "create", "clone", "relink",
                                             "upgrade", "link",   "back",  "restore"};
static const char *const STEPS[JOB_STEPS] = {"ready", "begun", "made", "moving_out", "moving_in"};

// clang-format off
#define NUMBERS(X) \
    X(generation) X(is_created) X(is_adopted) X(has_followed) X(owes_roles) \
    X(cutover.is_set) X(cutover.parent) X(cutover.fork) X(cutover.is_proven) \
    X(id) X(is_torn) X(is_only_copy) X(is_unique) X(is_promoted_by_hand) X(distrusted) \
    X(saved.timeline) X(saved.fork) X(saved.control) \
    X(wal_end.system_id) X(wal_end.timeline) X(wal_end.control) X(wal_end.end) \
    X(stranded.is_set) X(stranded.parent) X(stranded.fork) X(stranded.is_proven) \
    X(job.id) X(job.system_id) X(job.keeps_old)
#define TEXTS(X) X(job.root) X(job.fresh) X(job.details)
// clang-format on

static void put_number(struct text *t, const char *name, uint64_t value)
{
    if (value)
        text_put(t, "%s %" PRIx64 "\n", name, value);
}

static void put_text(struct text *t, const char *name, const char *value)
{
    if (value[0])
        text_put(t, "%s %s\n", name, value);
}

static void format_checksum(char out[static CHECKSUM_SIZE], const char *text, size_t n)
{
    uint8_t hash[HASH_SIZE];
    uint64_t sum = 0;
    sign_hash(hash, text, n);
    for (size_t i = 0; i < sizeof sum; i++)
        sum = sum << 8 | hash[i];
    snprintf(out, CHECKSUM_SIZE, "checksum %016" PRIx64 "\n", sum);
}

static void format_record(char out[static RECORD_SIZE], const struct data_record *r)
{
    struct text t = {out, RECORD_SIZE - CHECKSUM_SIZE, 0};
    text_put(&t, HEAD "%d\njob %s %s\n", VERSION, KINDS[r->job.kind], STEPS[r->job.step]);
#define PUT_NUMBER(field) put_number(&t, #field, r->field);
#define PUT_TEXT(field)   put_text(&t, #field, r->field);
    NUMBERS(PUT_NUMBER)
    TEXTS(PUT_TEXT)
    size_t n = strlen(out);
    format_checksum(out + n, out, n);
}

/* Returns what follows `name` on its line, or an empty line. */
static const char *find_value(const char *text, const char *name)
{
    char key[40];
    int n = snprintf(key, sizeof key, "\n%s ", name);
    const char *at = strstr(text, key);
    return at ? at + n : "\n";
}

static uint64_t get_number(const char *text, const char *name)
{
    const char *value = find_value(text, name);
    return *value == '\n' ? 0 : strtoull(value, NULL, 16);
}

static void get_text(char out[static DATA_PATH_SIZE], const char *text, const char *name)
{
    const char *value = find_value(text, name);
    snprintf(out, DATA_PATH_SIZE, "%.*s", (int)strcspn(value, "\n"), value);
}

static bool parse_job(const char *text, struct data_job *job)
{
    char line[DATA_PATH_SIZE], each[32];
    get_text(line, text, "job");
    for (int i = 0; i < JOB_KINDS * JOB_STEPS; i++) {
        job->kind = (enum data_job_kind)(i / JOB_STEPS);
        job->step = (enum data_job_step)(i % JOB_STEPS);
        snprintf(each, sizeof each, "%s %s", KINDS[job->kind], STEPS[job->step]);
        if (strcmp(line, each) == 0)
            return true;
    }
    *job = (struct data_job){0};
    return false;
}

static enum pg_record_status parse_record(const char *text, struct data_record *r)
{
    char checksum[CHECKSUM_SIZE];
    size_t n = strlen(text), body = n < CHECKSUM_SIZE ? 0 : n - (CHECKSUM_SIZE - 1);
    format_checksum(checksum, text, body);
    if (body < sizeof HEAD || strcmp(text + body, checksum) != 0) {
        r->is_torn = r->is_only_copy = r->is_unique = true;
        return RECORD_DAMAGED;
    }
    if (strtol(text + strlen(HEAD), NULL, 10) != VERSION || !parse_job(text, &r->job)) {
        errno = ENOTSUP;
        return RECORD_UNREADABLE;
    }
#define GET_NUMBER(field) r->field = (typeof(r->field))get_number(text, #field);
#define GET_TEXT(field)   get_text(r->field, text, #field);
    NUMBERS(GET_NUMBER)
    TEXTS(GET_TEXT)
    return RECORD_READ;
}

static enum pg_record_status load_record(const char *state_dir, struct data_record *out, bool *is_imported)
{
    char text[RECORD_SIZE];
    *out = (struct data_record){0};

    enum pg_record_status status;
    if (pg_note_read(state_dir, "record", text, sizeof text))
        status = parse_record(text, out);
    else
        status = errno == ENOENT ? RECORD_READ : RECORD_UNREADABLE;
    if (status != RECORD_UNREADABLE && pg_record_import(state_dir, out, is_imported))
        return status;

    int error = errno;
    *out = (struct data_record){.is_created = true, .is_adopted = true};
    out->has_followed = pg_note_read(state_dir, "followed", text, sizeof text);
    errno = error;
    return RECORD_UNREADABLE;
}

enum pg_record_status pg_record_read(const char *state_dir, struct data_record *out)
{
    bool is_imported;
    return load_record(state_dir, out, &is_imported);
}

struct data_record pg_record_get(const char *state_dir)
{
    struct data_record r;
    if (pg_record_read(state_dir, &r) == RECORD_UNREADABLE)
        r.generation = UINT64_MAX; /* No file has this generation, so the guess cannot be written back. */
    return r;
}

bool pg_record_is_same(const struct data_record *a, const struct data_record *b)
{
    char one[RECORD_SIZE], other[RECORD_SIZE];
    format_record(one, a);
    format_record(other, b);
    return strcmp(one, other) == 0;
}

static bool store_record(const char *state_dir, int dir, const struct data_record *r)
{
    char text[RECORD_SIZE];
    struct stat owner;
    format_record(text, r);
    if (!pg_note_write(state_dir, "record", text))
        return false;
    /* The agent must be able to read what a command has written as root. */
    return geteuid() != 0 || (fstat(dir, &owner) == 0 && fchownat(dir, PG_RECORD_FILE, owner.st_uid,
                                                                  (gid_t)-1, AT_SYMLINK_NOFOLLOW) == 0);
}

static bool replace_record(const char *state_dir, int dir, struct data_record *r)
{
    struct data_record before, next = *r;
    bool is_imported = false;

    if (load_record(state_dir, &before, &is_imported) == RECORD_UNREADABLE)
        return false;
    /* The agent and a command both write the record, and neither may undo a change that it has not read. */
    if (before.generation != r->generation) {
        errno = EAGAIN;
        return false;
    }
    if (pg_record_is_same(&before, r))
        return true;

    /* The import is completed first, or a file that outlasts a crash would undo a part of the change. */
    if (is_imported && !(store_record(state_dir, dir, &before) && pg_record_remove_imported(state_dir)))
        return false;

    next.generation++;
    if (!pg_record_begin_export(state_dir, &before, &next) || !store_record(state_dir, dir, &next))
        return false;
    *r = next;
    pg_record_export(state_dir, r);
    return true;
}

bool pg_record_write(const char *state_dir, struct data_record *r)
{
    if (strchr(r->job.root, '\n') || strchr(r->job.fresh, '\n') || strchr(r->job.details, '\n')) {
        errno = EINVAL;
        return false;
    }
    int dir = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return false;
    bool is_written = flock(dir, LOCK_EX) == 0 && replace_record(state_dir, dir, r);
    int error = errno;
    flock(dir, LOCK_UN); /* A child that another thread has just forked shares the lock. */
    close(dir);
    errno = error;
    return is_written;
}
