#include "node/pg/archive/pg_listing_take.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/server/pg_run.h"

/* The status codes of "pgbackrest info". */
enum { STATUS_OK = 0, STATUS_NO_STANZA = 1, STATUS_NO_BACKUP = 2, STATUS_NO_STANZA_DATA = 3 };

enum {
    ATTEMPTS = 3,
    CHECKSUM_DIGITS = 40,
    SEGMENT_LEAST = 1 << 20,
    SEGMENT_USUAL = 16 << 20,
    SEGMENT_MOST = 1 << 30
};

/* The reading of one repository. */
struct reading {
    struct pg_listing *listing;
    const struct listing_order *order;
    struct problem *err;
    json_t *stanza; /* from "pgbackrest info" */
    int repository;
};

/* ---- running pgBackRest ---- */

/* pgBackRest warns about its configuration before it has read the options that silence it. */
static char *drop_warnings(char *output)
{
    const char *rest = output;

    while (strncmp(rest + strspn(rest, "0123456789-:.P "), "WARN: ", strlen("WARN: ")) == 0 &&
           strchr(rest, '\n'))
        rest = strchr(rest, '\n') + 1;
    return memmove(output, rest, strlen(rest) + 1);
}

/* Returns the whole output in a malloc'd string, or NULL.  In the arguments, $3 stands for `path`. */
static char *run_tool(const struct reading *r, int repository, const char *arguments, const char *path)
{
    static const char *const inherited[] = {NULL};
    char options[160], *text = NULL;
    size_t size;
    int n = repository != 0 ? snprintf(options, sizeof options, "--repo=%d ", repository) : 0;

    snprintf(options + n, sizeof options - (size_t)n, "--log-level-console=off --log-level-stderr=error %s",
             arguments);
    struct pg_run run = {.program = "/bin/sh",
                         .args = {"-c", "eval \"$1 $2\"", "sh", r->order->pgbackrest, options, path},
                         .environment = inherited,
                         .lasting = true,
                         .copy = open_memstream(&text, &size)};

    bool has_succeeded = run.copy != NULL && r->order->run(r->order->arg, &run) == 0 && !ferror(run.copy);
    if (run.copy != NULL && fclose(run.copy) == 0 && has_succeeded)
        return drop_warnings(text);

    free(text);
    problem_fact(r->err, "pgBackRest failed: %s",
                 run.interrupted ? "it did not answer in time" : pg_run_first_error(&run));
    return NULL;
}

/* Returns what "pgbackrest info" says about the stanza, or NULL. */
static json_t *ask_for_stanza(const struct reading *r)
{
    char *text = run_tool(r, r->order->repository, "--output=json info", NULL);
    json_t *info = text != NULL ? json_loads(text, 0, NULL) : NULL;
    json_t *stanza = json_array_get(info, 0);

    if (json_array_size(json_object_get(stanza, "repo")) == 0)
        stanza = NULL;
    if (text != NULL && stanza == NULL)
        problem_fact(r->err, "could not parse the output of \"pgbackrest info\"");

    json_incref(stanza);
    json_decref(info);
    free(text);
    return stanza;
}

/* Returns the names in the stanza's directory below `kind`, one in each line, or NULL.  They are sorted, so the file
 * KIND.info follows all that we need, and shows that none are missing. */
static char *list_directory(const struct reading *r, const char *kind, const char *arguments)
{
    char path[PGBACKREST_STANZA_SIZE + 16], last[16];
    const char *stanza = "";

    json_unpack(r->stanza, "{s:s}", "name", &stanza);
    snprintf(r->listing->stanza, sizeof r->listing->stanza, "%s", stanza);
    snprintf(path, sizeof path, "%s/%s", kind, stanza);
    snprintf(last, sizeof last, "%s.info", kind);

    char *text = run_tool(r, r->repository, arguments, path);
    if (text == NULL || strstr(text, last) != NULL)
        return text;

    free(text);
    problem_fact(r->err, "the list of \"%s\" in repository %d is incomplete", path, r->repository);
    return NULL;
}

/* ---- backups ---- */

/* The number of a database is local to its repository, and changes with a major upgrade. */
static uint64_t find_system(const struct reading *r, int database)
{
    json_t *databases = json_object_get(r->stanza, "db");

    for (size_t i = 0; i < json_array_size(databases); i++) {
        int id = 0, repository = 0;
        json_int_t system = 0;

        json_unpack(json_array_get(databases, i), "{s:i,s:i,s:I}", "id", &id, "repo-key", &repository,
                    "system-id", &system);
        if (id == database && repository == r->repository)
            return (uint64_t)system;
    }
    return 0;
}

/* Returns the only size at which `lsn` lies in that segment, or 0. */
static uint32_t derive_segment_bytes(lsn_t lsn, uint64_t place)
{
    for (uint32_t bytes = SEGMENT_LEAST; (uint32_t)place != 0 && bytes <= SEGMENT_MOST; bytes *= 2)
        if (wal_place(lsn, bytes) == place)
            return bytes;
    return 0;
}

static bool parse_backup(const struct reading *r, json_t *json, struct listed_backup *b)
{
    const char *label, *prior = "", *first_name, *last_name, *start = "", *end = "";
    struct wal_file first, last;
    json_int_t began, ended, bytes = 0;
    int database, has_bad_pages = 0;

    if (json_unpack(json, "{s:s,s:{s:I,s:I},s:{s:s,s:s},s:{s:i,s:i}}", "label", &label, "timestamp", "start",
                    &began, "stop", &ended, "archive", "start", &first_name, "stop", &last_name, "database",
                    "id", &database, "repo-key", &b->repository) != 0 ||
        !wal_file_parse(&first, first_name) || !wal_file_parse(&last, last_name))
        return false;

    json_unpack(json, "{s:s}", "prior", &prior);
    json_unpack(json, "{s:{s:I}}", "info", "size", &bytes);
    json_unpack(json, "{s:b}", "error", &has_bad_pages);
    snprintf(b->label, sizeof b->label, "%s", label);
    snprintf(b->prior, sizeof b->prior, "%s", prior);
    b->system_id = find_system(r, database);
    b->began_s = began;
    b->ended_s = ended;
    b->timeline = last.timeline;
    b->bytes = bytes;
    b->has_bad_pages = has_bad_pages;

    /* Older versions of pgBackRest have recorded only the segments. */
    json_unpack(json, "{s:{s:s,s:s}}", "lsn", "start", &start, "stop", &end);
    if (lsn_parse(start, &b->start) && lsn_parse(end, &b->end)) {
        b->segment_bytes = derive_segment_bytes(b->end - 1, last.place);
    } else {
        uint32_t size = r->order->segment_bytes != 0 ? r->order->segment_bytes : SEGMENT_USUAL;

        b->start = wal_number(first.place, size) * size;
        b->end = wal_number(last.place, size) * size + 1;
    }

    /* The label becomes part of a shell command. */
    return label[strspn(b->label, "0123456789-_FDI")] == '\0' && b->repository > 0 &&
           b->repository <= PGBACKREST_REPOSITORIES_MAX;
}

static bool has_line(const char *text, const char *line)
{
    size_t n = strlen(line);

    for (const char *at = strstr(text, line); at != NULL; at = strstr(at + 1, line))
        if ((at == text || at[-1] == '\n') && at[n] == '\n')
            return true;
    return false;
}

/* A cleanup by age removes a backup's files and leaves its directory.  Listing every file would take too long, so the
 * manifest stands for them.  Returns false if the directory could not be listed. */
static bool check_manifest(const struct reading *r, struct listed_backup *b)
{
    char path[PGBACKREST_STANZA_SIZE + PG_LISTING_LABEL_SIZE + 16];
    const char *stanza = "";

    json_unpack(r->stanza, "{s:s}", "name", &stanza);
    snprintf(path, sizeof path, "backup/%s/%s", stanza, b->label);
    char *names = run_tool(r, r->repository, "repo-ls \"$3\"", path);
    if (names == NULL)
        return false;

    b->has_directory = has_line(names, "backup.manifest") || has_line(names, "backup.manifest.copy");
    free(names);
    return true;
}

/* A backup without WAL, which pgBackRest takes of a stopped server, is left out. */
static bool read_backups(const struct reading *r)
{
    json_t *backups = json_object_get(r->stanza, "backup");
    char *directories = list_directory(r, "backup", "repo-ls \"$3\"");
    bool is_read = directories != NULL;

    for (size_t i = 0; is_read && i < json_array_size(backups); i++) {
        struct listed_backup b = {0};

        if (!parse_backup(r, json_array_get(backups, i), &b) || b.repository != r->repository)
            continue;
        is_read = !has_line(directories, b.label) || check_manifest(r, &b);
        r->listing->backups[r->listing->n_backups++] = b;
    }

    free(directories);
    return is_read;
}

/* A backup that ends in the first segment of 4 GB does not show the size of segments. */
static void complete_segment_bytes(struct pg_listing *listing, uint32_t known)
{
    struct listed_backup *end = listing->backups + listing->n_backups;

    for (struct listed_backup *b = listing->backups; b < end; b++) {
        for (const struct listed_backup *other = listing->backups; other < end; other++)
            if (b->segment_bytes == 0 && other->system_id == b->system_id)
                b->segment_bytes = other->segment_bytes;
        if (b->segment_bytes == 0)
            b->segment_bytes = known != 0 ? known : SEGMENT_USUAL;
    }
}

static int compare_ends(const void *left, const void *right)
{
    const struct listed_backup *a = left, *b = right;

    if (a->ended_s != b->ended_s)
        return a->ended_s < b->ended_s ? -1 : 1;
    return strcmp(a->label, b->label);
}

/* ---- WAL ---- */

/* Accepts "15-1/TIMELINE.history" and "15-1/PREFIX/SEGMENT-CHECKSUM.gz", but no partial or temporary file. */
static bool parse_wal(const struct reading *r, const char *path, struct listed_wal *wal)
{
    enum { PREFIX_DIGITS = 16 };
    const char *dash = strchr(path, '-'), *directory = strchr(path, '/'), *name = strrchr(path, '/');
    struct wal_file file;
    const char *rest = name != NULL ? wal_file_parse_start(&file, name + 1) : NULL;

    if (rest == NULL || dash == NULL)
        return false;

    *wal = (struct listed_wal){.repository = r->repository,
                               .system_id = find_system(r, (int)strtol(dash + 1, NULL, 10)),
                               .timeline = file.timeline,
                               .is_history = file.history,
                               .first = file.place,
                               .last = file.place};
    if (file.history) {
        snprintf(wal->directory, sizeof wal->directory, "%.*s", (int)(directory - path), path);
        return name == directory && *rest == '\0';
    }

    return name == directory + 1 + PREFIX_DIGITS && strncmp(directory + 1, name + 1, PREFIX_DIGITS) == 0 &&
           *rest == '-' && strspn(rest + 1, "0123456789abcdef") == CHECKSUM_DIGITS &&
           (rest[1 + CHECKSUM_DIGITS] == '\0' ||
            text_choice(".gz|.bz2|.lz4|.zst", rest + 1 + CHECKSUM_DIGITS) >= 0);
}

static bool is_same_timeline(const struct listed_wal *a, const struct listed_wal *b)
{
    return a->repository == b->repository && a->system_id == b->system_id && a->timeline == b->timeline &&
           !a->is_history && !b->is_history;
}

static bool add_wal(struct pg_listing *listing, const struct listed_wal *wal)
{
    enum { GROWTH = 256 };
    int n = listing->n_wal;

    if (n > 0 && is_same_timeline(&listing->wal[n - 1], wal) && listing->wal[n - 1].last + 1 == wal->first) {
        listing->wal[n - 1].last = wal->last;
        return true;
    }

    if (n % GROWTH == 0) {
        struct listed_wal *grown = reallocarray(listing->wal, (size_t)n + GROWTH, sizeof *grown);

        if (grown == NULL)
            return false;
        listing->wal = grown;
    }
    listing->wal[listing->n_wal++] = *wal;
    return true;
}

/* pgBackRest refuses to deliver a segment of which it has two files.  Their names are neighbors in the list. */
static bool read_wal(const struct reading *r)
{
    char *text = list_directory(r, "archive", "repo-ls --recurse \"$3\""), *next = text;
    struct listed_wal pending, wal;
    int copies = 0;
    bool is_read = text != NULL;

    while (is_read && next != NULL) {
        bool is_wal = parse_wal(r, strsep(&next, "\n"), &wal);

        if (is_wal && copies > 0 && is_same_timeline(&pending, &wal) && pending.first == wal.first) {
            copies++;
        } else if (is_wal || next == NULL) {
            is_read = copies != 1 || add_wal(r->listing, &pending) || problem_fact(r->err, "out of memory");
            pending = wal;
            copies = 1;
        }
    }

    free(text);
    return is_read;
}

/* ---- repositories ---- */

static bool read_repository(struct reading *r, json_t *json)
{
    struct pg_listing *listing = r->listing;
    int n_backups = listing->n_backups, n_wal = listing->n_wal, code = -1;
    const char *message = "";

    json_unpack(json, "{s:i,s:{s:i,s:s}}", "key", &r->repository, "status", "code", &code, "message",
                &message);
    if (code == STATUS_NO_STANZA || code == STATUS_NO_STANZA_DATA || strstr(message, "[FileMissingError]")) {
        listing->lacks_stanza = true;
        return true;
    }
    if (code != STATUS_OK && code != STATUS_NO_BACKUP)
        return problem_fact(r->err, "pgBackRest cannot read repository %d: %.*s", r->repository,
                            (int)strcspn(message, "\n"), message);
    if (read_backups(r) && read_wal(r))
        return true;

    listing->n_backups = n_backups;
    listing->n_wal = n_wal;
    return false;
}

static bool read_repositories(struct reading r)
{
    json_t *repositories = json_object_get(r.stanza, "repo");
    size_t n_backups = json_array_size(json_object_get(r.stanza, "backup"));
    bool is_complete = true;

    r.listing->backups = calloc(n_backups * json_array_size(repositories) + 1, sizeof *r.listing->backups);
    if (r.listing->backups == NULL)
        return problem_fact(r.err, "out of memory");

    for (size_t i = 0; i < json_array_size(repositories); i++) {
        is_complete = read_repository(&r, json_array_get(repositories, i)) && is_complete;
        if (!is_complete)
            r.err = NULL;
    }

    qsort(r.listing->backups, (size_t)r.listing->n_backups, sizeof *r.listing->backups, compare_ends);
    complete_segment_bytes(r.listing, r.order->segment_bytes);
    return is_complete;
}

/* A backup that ends meanwhile may expire the WAL of all those that we have read.  So we ask for the backups both before
 * and after the WAL, and begin again if they differ. */
bool pg_listing_take(struct pg_listing *listing, const struct listing_order *order, struct problem *err)
{
    struct reading r = {.listing = listing, .order = order, .err = err};
    bool is_steady = false;

    *listing = (struct pg_listing){0};
    r.stanza = ask_for_stanza(&r);
    for (int attempt = 0; r.stanza != NULL && !is_steady && attempt < ATTEMPTS; attempt++) {
        listing->is_complete = read_repositories(r);

        json_t *after = ask_for_stanza(&r);
        is_steady = json_equal(json_object_get(r.stanza, "backup"), json_object_get(after, "backup"));
        json_decref(r.stanza);
        r.stanza = after;
        if (!is_steady)
            pg_listing_free(listing);
    }

    if (r.stanza != NULL && !is_steady)
        problem_fact(err, "the backups kept changing while they were listed");
    json_decref(r.stanza);
    return listing->is_complete;
}

char *pg_listing_read_history(const struct pg_listing *listing, const struct listing_order *order,
                              uint64_t system_id, uint32_t timeline, struct problem *err)
{
    const struct reading r = {.order = order, .err = err};
    char path[sizeof listing->stanza + 64], *text = NULL;

    for (int i = 0; text == NULL && i < listing->n_wal; i++) {
        const struct listed_wal *wal = &listing->wal[i];

        if (!wal->is_history || wal->system_id != system_id || wal->timeline != timeline)
            continue;
        snprintf(path, sizeof path, "archive/%s/%s/%s", listing->stanza, wal->directory,
                 wal_file_history(timeline).name);
        text = run_tool(&r, wal->repository, "repo-get \"$3\"", path);
    }
    return text;
}

void pg_listing_free(struct pg_listing *listing)
{
    free(listing->backups);
    free(listing->wal);
    *listing = (struct pg_listing){0};
}
