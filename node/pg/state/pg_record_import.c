#include "node/pg/state/pg_record_import.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/text.h"
#include "node/pg/plan/data_plan.h"
#include "node/pg/state/pg_note.h"

enum { NOTE_SIZE = 2 * DATA_PATH_SIZE + 96, ID_SIZE = 32 };
/* The file "keep_old" has one of these texts.  Without the file, release 0.1 would remove DATA.old. */
#define ONLY_COPY "its WAL was not put aside\n"
#define KEPT      "DATA.old is the operator's\n"

static const char *const REMOVED[] = {"rewinding",  "unique",   "wal_saved", "wal_end",
                                      "distrusted", "promoted", "stranded",  "owes_roles",
                                      "cutover",    "swap",     "upgrade",   "relink"};

struct reader {
    const char *state_dir;
    int error, found;
    char text[NOTE_SIZE], *at;
};

static bool open_note(struct reader *in, const char *name)
{
    in->at = in->text;
    bool is_read = pg_note_read(in->state_dir, name, in->text, sizeof in->text);
    if (!is_read && errno != ENOENT)
        in->error = errno;
    in->found += is_read;
    return is_read;
}

static uint64_t take_number(struct reader *in, int base)
{
    return strtoull(in->at, &in->at, base);
}

/* Copies the text up to the next of the characters `ends`. */
static void take_text(struct reader *in, const char *ends, char out[static DATA_PATH_SIZE])
{
    in->at += *in->at == ' ' || *in->at == '\n';
    size_t n = strcspn(in->at, ends);
    snprintf(out, DATA_PATH_SIZE, "%.*s", (int)n, in->at);
    in->at += n;
}

static void import_cutover(struct reader *in, const char *name, struct data_cutover *c)
{
    if (!open_note(in, name))
        return;
    in->at += strspn(in->at, "1");
    c->is_set = true;
    c->parent = (uint32_t)take_number(in, 16);
    c->fork = take_number(in, 16);
    c->is_proven = take_number(in, 16) == 1;
}

static void import_job(struct reader *in, struct data_job *job)
{
    static const enum data_job_step steps[] = {JOB_READY, JOB_MADE, JOB_BEGUN};
    char word[DATA_PATH_SIZE];

    if (open_note(in, "relink") && job->kind == JOB_NONE)
        *job = (struct data_job){.kind = JOB_RELINK, .step = JOB_BEGUN};

    if (open_note(in, "upgrade") && job->step < JOB_MOVING_OUT) {
        take_text(in, " ", word);
        int how = text_choice("copy|link|back|restore", word);
        uint64_t step = take_number(in, 10);
        *job = (struct data_job){.kind = (enum data_job_kind)(JOB_UPGRADE + (how < 0 ? 0 : how)),
                                 .step = steps[step < 3 ? step : 0]};
        job->system_id = take_number(in, 10);
        job->id = take_number(in, 16);
        take_text(in, "\n", job->details);
    }

    /* A swap continues the job that the files above describe, if there is one. */
    if (!open_note(in, "swap"))
        return;
    take_text(in, " ", word);
    job->step = strcmp(word, "out") == 0 ? JOB_MOVING_OUT : JOB_MOVING_IN;
    job->keeps_old = take_number(in, 10) != 0;
    dir_id id = take_number(in, 16);
    if (id != 0) {
        job->kind = job->kind == JOB_RELINK ? JOB_RELINK : JOB_CLONE;
        job->id = id;
    } else if (job->kind < JOB_UPGRADE) {
        job->kind = JOB_CREATE;
    }
    take_text(in, "\n", job->root); /* The oldest releases store no paths. */
    take_text(in, "\n", job->fresh);
}

static void import_contents(struct reader *in, struct data_record *r)
{
    if (open_note(in, "rewinding")) /* A rewind is complete once its id is in "directory". */
        r->is_torn = strncmp(in->text, "for ", 4) != 0 || strtoull(in->text + 4, NULL, 16) != r->id;
    r->is_unique = open_note(in, "unique") || r->is_unique;
    r->owes_roles = open_note(in, "owes_roles") || r->owes_roles;

    if (open_note(in, "wal_saved")) {
        r->saved.timeline = (uint32_t)take_number(in, 10);
        r->saved.fork = take_number(in, 16);
        r->saved.control = take_number(in, 16);
    }
    if (open_note(in, "wal_end")) {
        r->wal_end.system_id = take_number(in, 16);
        r->wal_end.timeline = (uint32_t)take_number(in, 16);
        r->wal_end.control = take_number(in, 16);
        r->wal_end.end = take_number(in, 16);
        if (*in->at != '\n')
            r->wal_end = (struct data_wal_end){0};
    }

    /* These two marks hold only for the directory for which they were written. */
    if (open_note(in, "distrusted")) {
        dir_id id = take_number(in, 16);
        r->distrusted = take_number(in, 16) == r->id ? id : 0;
    }
    if (open_note(in, "promoted"))
        r->is_promoted_by_hand = take_number(in, 16) == r->id;
    import_cutover(in, "stranded", &r->stranded);
    import_cutover(in, "cutover", &r->cutover);
}

bool pg_record_import(const char *state_dir, struct data_record *r, bool *is_imported)
{
    struct reader in = {.state_dir = state_dir};
    r->is_created = r->is_created || open_note(&in, "initialised");
    r->is_adopted = r->is_adopted || open_note(&in, "adopted");
    r->has_followed = r->has_followed || open_note(&in, "followed");
    dir_id id = open_note(&in, "directory") ? take_number(&in, 16) : r->id;
    if (id != r->id && r->generation != 0) /* An earlier release has cloned or rewound the server since. */
        data_renew(r, id);
    r->id = id;
    bool is_only_copy = open_note(&in, "keep_old") && strcmp(in.text, ONLY_COPY) == 0;
    r->is_only_copy = r->is_only_copy || is_only_copy;
    in.found = 0;
    import_contents(&in, r);
    import_job(&in, &r->job);
    *is_imported = in.found > 0 || is_only_copy;
    errno = in.error;
    return in.error == 0;
}

static bool export_note(const char *state_dir, const char *name, const char *text)
{
    char now[NOTE_SIZE];
    return (pg_note_read(state_dir, name, now, sizeof now) && strcmp(now, text) == 0) ||
           pg_note_write(state_dir, name, text);
}

bool pg_record_remove_imported(const char *state_dir)
{
    char text[NOTE_SIZE];
    bool ok =
        !pg_note_read(state_dir, "keep_old", text, sizeof text) || export_note(state_dir, "keep_old", KEPT);
    for (size_t i = 0; ok && i < sizeof REMOVED / sizeof *REMOVED; i++)
        ok = pg_note_write(state_dir, REMOVED[i], NULL);
    return ok;
}

/* "directory" overrides the record's id, so it must never outlast it. */
bool pg_record_begin_export(const char *state_dir, const struct data_record *before,
                            const struct data_record *next)
{
    return before->id == next->id || pg_note_write(state_dir, "directory", NULL);
}

/* The contents of a flag's file do not matter, and "adopted" may hold a message for pgmesh-member. */
static bool export_flag(const char *state_dir, const char *name, bool is_set)
{
    char text[ID_SIZE];
    return !is_set || pg_note_read(state_dir, name, text, sizeof text) ||
           pg_note_write(state_dir, name, "1\n");
}

void pg_record_export(const char *state_dir, const struct data_record *r)
{
    char id[ID_SIZE];
    snprintf(id, sizeof id, "%016" PRIx64 "\n", r->id);
    if (!export_flag(state_dir, "initialised", r->is_created) ||
        !export_flag(state_dir, "adopted", r->is_adopted) ||
        !export_flag(state_dir, "followed", r->has_followed) ||
        (r->id != 0 && !export_note(state_dir, "directory", id)) ||
        (r->is_torn && !r->is_only_copy && !export_note(state_dir, "rewinding", "torn")) ||
        (r->job.keeps_old && !export_note(state_dir, "keep_old", KEPT)))
        log_event(LOG_LEVEL_WARNING, "state_not_saved",
                  "could not write the files in \"%s\" that an earlier version of pgmesh needs: %s",
                  state_dir, strerror(errno));
}
