#include "node/pg/restore/pg_restore_verify.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/datadir/pg_page.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/plan/pg_pace.h"
#include "node/pg/archive/pg_damage.h"
#include "node/pg/state/hand_state.h"

enum { CHUNK = 32, TAIL_SIZE = 4096, FILE_NAME_SIZE = 128 };

/* ---- the manifest ---- */

/* A server that was cloned keeps the manifest of that clone, and some tools copy it into every later backup. */
static bool is_of_earlier_backup(const struct pg_restore_job *r, const char *manifest, lsn_t redo)
{
    char path[PATH_MAX], text[TAIL_SIZE], start[24], wanted[64];

    snprintf(path, sizeof path, "%s/backup_label", r->copy.fresh);
    file_tree_read_start(path, text, sizeof text);
    if (sscanf(text, "START WAL LOCATION: %23s", start) != 1)
        snprintf(start, sizeof start, "%X/%X", LSN_ARGS(redo));
    snprintf(wanted, sizeof wanted, "\"Start-LSN\": \"%s\"", start);

    int fd = open(manifest, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    off_t size = lseek(fd, 0, SEEK_END);
    ssize_t n = pread(fd, text, TAIL_SIZE - 1, MAX(size - (TAIL_SIZE - 1), 0));
    text[MAX(n, 0)] = '\0';
    close(fd);

    return strstr(text, "\"Start-LSN\"") && !strstr(text, wanted);
}

/* Sets `path` to "" if the backup has no manifest.  Barman appends the backup's ID to the name. */
static bool find_manifest(const struct pg_restore_job *r, lsn_t redo, char path[static PATH_MAX])
{
    bool is_found = false;

    hand_files_as_postgres(r->h, true);
    struct listing files = listing_open_at(AT_FDCWD, r->copy.fresh, 0);
    for (const char *name; !is_found && (name = listing_next(&files));) {
        snprintf(path, PATH_MAX, "%s/%s", r->copy.fresh, name);
        is_found = strncmp(name, "backup_manifest", strlen("backup_manifest")) == 0 &&
                   !is_of_earlier_backup(r, path, redo);
    }
    hand_files_as_postgres(r->h, false);

    if (!is_found)
        path[0] = '\0';
    return listing_close(&files);
}

static bool judge_report(struct pg_restore_job *r, const char *path, struct problem *err)
{
    char line[1024];
    bool ok = true;

    hand_files_as_postgres(r->h, true);
    FILE *report = fopen(path, "re");
    hand_files_as_postgres(r->h, false);
    if (!report)
        return problem_fact(err, "could not read \"%s\": %s", path, strerror(errno));

    while (ok && fgets(line, sizeof line, report)) {
        const char *message = strstr(line, "error: ");

        line[strcspn(line, "\n")] = '\0';
        message = message ? message + strlen("error: ") : line;
        r->is_damaged = pg_damage_in_manifest(line);
        if (r->is_damaged)
            ok = problem_fact(err, "the backup does not match its manifest: %s", message);
        else if (strstr(line, "could not ") || strstr(line, "out of memory"))
            ok = problem_fact(err, "pg_verifybackup: %s", message);
    }

    fclose(report);
    return ok;
}

bool pg_restore_verify_manifest(struct pg_restore_job *r, lsn_t redo, struct problem *err)
{
    static struct pg_run run;
    char manifest[PATH_MAX], report[PATH_MAX], program[PATH_MAX], bin[FILE_PATH_SIZE];

    if (!find_manifest(r, redo, manifest))
        return problem_fact(err, "could not read directory \"%s\": %s", r->copy.fresh, strerror(errno));
    if (!manifest[0]) {
        printf("manifest: none\n");
        return true;
    }

    /* The report can be longer than the output that pg_run() keeps. */
    pg_install_programs(bin, r->h->config->bin_dir, r->copy.fresh);
    snprintf(program, sizeof program, "%s/pg_verifybackup", bin);
    snprintf(report, sizeof report, "%s/manifest.log", r->runner.scratch);
    run = (struct pg_run){.program = "/bin/sh",
                          .args = {"-c", "exec \"$@\" 2>\"$0\"", report, program, "--no-parse-wal", "-m",
                                   manifest, r->copy.fresh}};

    int status = pg_restore_run(r, &run);
    if (status != 0 && status != 1)
        return problem_fact(err, "\"%s\" exited with status %d", program, status);
    if (!judge_report(r, report, err))
        return false;

    printf("manifest: verified\n");
    return true;
}

/* ---- the pages ---- */

struct page_check {
    struct pg_restore_job *job;
    struct problem *err;
    char version[24]; /* the prefix of the copy's directories in tablespaces */
    uint64_t rate, pages;
};

/* Keeps to the rate, and leaves most of the disk's time to the standby.  Returns false if the test is interrupted. */
static bool pause_after_read(struct page_check *c, instant began, size_t bytes)
{
    int64_t took_us = span_to_us(instant_elapsed_most(clock_now(), began));
    int64_t rest_ms = pg_pace_find_rest_ms(took_us, (int64_t)bytes, (unsigned)(c->rate >> 20));
    int ready = poll(&(struct pollfd){c->job->h->end, POLLIN, 0}, 1, (int)rest_ms);

    return ready <= 0 || problem_fact(c->err, "the test was interrupted");
}

static bool verify_file(struct page_check *c, int fd, const char *file)
{
    static uint32_t pages[CHUNK][PG_PAGE_SIZE / 4];

    for (uint32_t block = 0;;) {
        instant began = clock_now();
        ssize_t n = pread(fd, pages, sizeof pages, (off_t)block * PG_PAGE_SIZE);

        if (n < 0)
            return problem_fact(c->err, "could not read the restored file \"%s\": %s", file, strerror(errno));
        if (n < PG_PAGE_SIZE)
            return true;
        if (!pause_after_read(c, began, (size_t)n))
            return false;

        for (int i = 0; i < n / PG_PAGE_SIZE; i++, block++, c->pages++)
            if (!pg_page_is_valid(pages[i], file, block)) {
                c->job->is_damaged = true;
                return problem_fact(c->err, "block %u of the restored file \"%s\" is damaged", block, file);
            }
    }
}

/* The two maps are left out, because a sound backup can have torn pages in them, which PostgreSQL rebuilds. */
static bool is_verified(const struct page_check *c, const char *name, int levels)
{
    if (levels > 1 && strncmp(name, c->version, strlen(c->version)) == 0)
        return true;
    return pg_page_is_relation(name) && !strstr(name, "_fsm") && !strstr(name, "_vm");
}

/* Verifies the files that are `levels` below `name`, which is a path within the copy. */
static bool verify_tree(struct page_check *c, const char *name, int levels) // NOLINT(misc-no-recursion)
{
    char path[PATH_MAX], below[FILE_NAME_SIZE];
    bool ok = true;

    snprintf(path, sizeof path, "%s/%s", c->job->copy.fresh, name);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return problem_fact(c->err, "could not open \"%s\" in the copy: %s", name, strerror(errno));
    if (levels == 0) {
        ok = verify_file(c, fd, name);
        close(fd);
        return ok;
    }

    struct listing entries = listing_open_at(fd, ".", 0);
    close(fd);
    for (const char *entry; ok && (entry = listing_next(&entries));)
        if (is_verified(c, entry, levels) &&
            snprintf(below, sizeof below, "%s/%s", name, entry) < FILE_NAME_SIZE)
            ok = verify_tree(c, below, levels - 1);

    if (!listing_close(&entries))
        return problem_fact(c->err, "could not read directory \"%s\" in the copy: %s", name, strerror(errno));
    return ok;
}

bool pg_restore_verify_pages(struct pg_restore_job *r, uint64_t rate, struct problem *err)
{
    struct page_check c = {.job = r, .err = err, .rate = rate};

    hand_files_as_postgres(r->h, true);
    pg_remove_read_prefix(r->copy.fresh, c.version);
    bool ok = verify_tree(&c, "global", 1) && verify_tree(&c, "base", 2) && verify_tree(&c, "pg_tblspc", 4);
    hand_files_as_postgres(r->h, false);

    if (ok)
        printf("pages: %llu verified\n", (unsigned long long)c.pages);
    return ok;
}
