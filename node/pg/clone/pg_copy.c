#include "node/pg/clone/pg_copy.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "mesh/io/system/pg_install.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

/* Returns the directory that pg_dir_prepare() tried to create last, for the error message. */
static const char *last_folder(const struct pg_dir_copy *c)
{
    if (c->n_spaces > 0)
        return c->spaces[c->n_spaces - 1];
    return c->wal[0] ? c->wal : c->fresh;
}

bool pg_copy_prepare(struct hand *h, struct pg_dir_copy *copy, const struct pg_source *source, unsigned how,
                     dir_id id, char why[static PG_SOURCE_WHY])
{
    bool resumes = how & PG_DIR_AGAIN;
    if (!pg_dir_prepare(h, copy, source->spaces, source->n_spaces, how, id)) {
        snprintf(why, PG_SOURCE_WHY, "could not create directory \"%.120s\" for the clone: %s",
                 last_folder(copy), strerror(errno));
        if (!resumes)
            pg_dir_discard(copy);
        return false;
    }
    /* A resumed clone skips the check, because it has already used part of the space. */
    if ((resumes && pg_dir_is_begun(copy)) || pg_clone_check_fits(source, copy, why, PG_SOURCE_WHY))
        return true;
    pg_dir_discard(copy);
    return false;
}

/* Formats a tablespace mapping for pg_basebackup as "LOCATION=FOLDER", escaping equals signs.  Returns NULL
 * if both are the same. */
static const char *mapping(char out[static 2 * PG_DIR_PATH], const char *location, const char *folder)
{
    size_t n = 0;
    if (strcmp(location, folder) == 0)
        return NULL;
    for (int part = 0; part < 2; part++) {
        for (const char *p = part ? folder : location; *p && n < 2 * PG_DIR_PATH - 4; p++) {
            if (*p == '=')
                out[n++] = '\\';
            out[n++] = *p;
        }
        out[n++] = part ? '\0' : '=';
    }
    return out;
}

int pg_copy_fetch(struct hand *h, const struct pg_dir_copy *copy, const struct pg_source *source,
                  const char *conninfo, struct pg_run *run)
{
    static char maps[PG_DIR_SPACES][2 * PG_DIR_PATH], program[FILE_PATH_SIZE + 16], rate[16];
    int n = 0;

    snprintf(rate, sizeof rate, "%uM", h->config->copy_rate);
    run->program = "pg_basebackup";
    run->in_fence = true;
    const char *const fixed[] = {"-D", copy->fresh, "-d", conninfo,        "-X",       "stream",
                                 "-c", "fast",      "-P", "--no-password", "--no-sync"};
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
        run->args[n++] = fixed[i];
    run->args[n++] = "--label=" WAL_CLONE_LABEL;

    /* Without a free slot, rely on wal_keep_size to retain the WAL. */
    if (source->free_slots < 1 + !source->has_our_slot)
        run->args[n++] = "--no-slot";
    if (h->config->copy_rate) {
        run->args[n++] = "--max-rate";
        run->args[n++] = rate;
    }
    if (copy->wal[0]) {
        run->args[n++] = "--waldir";
        run->args[n++] = copy->wal;
    }

    for (int i = 0; i < source->n_spaces; i++) {
        const char *map = mapping(maps[i], source->spaces[i].location, copy->spaces[i]);
        if (map) {
            run->args[n++] = "-T";
            run->args[n++] = map;
        }
    }

    /* Use the pg_basebackup of the source's version, which may be newer after a major upgrade. */
    if (source->major && pg_install_of(program, h->config->bin_dir, source->major)) {
        snprintf(program + strlen(program), sizeof program - strlen(program), "/pg_basebackup");
        run->program = program;
    }

    run->args[n] = NULL;
    return pg_run(h, run);
}

bool pg_copy_finish(struct hand *h, const struct pg_dir_copy *copy)
{
    return pg_dir_settle(h, copy) && pg_local_files_restore(h, copy->fresh) && pg_dir_sync(copy);
}
