#include "node/pg/upgrade/pg_upgrade_settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_program.h"

enum { ORIGINS_DEFAULT = 10, ORIGINS_FOR_COPIES = 2, ORIGIN_BYTES = 16 };

bool pg_upgrade_settings_try(struct hand *h, const char *fresh, struct problem *err)
{
    struct pg_config_state s = {.nobody = true};
    struct problem why = {0};
    h->version_dir = fresh;
    bool ok = pg_dry_run(h, &s, TRIAL_RUNNING, &why);
    h->version_dir = NULL;
    if (ok)
        return true;

    bool is_older = pg_install_version_of(fresh) < pg_install_version_of(h->config->data_dir);
    problem_fact(err, "the %s PostgreSQL version rejects the configuration: %s", is_older ? "old" : "new",
                 why.fact);
    if (why.detail[0])
        problem_detail(err, "%s", why.detail);
    return problem_hint(
        err, "Change or remove the setting in node.conf or postgresql.conf, with \"pgmesh unset\" or "
             "with ALTER SYSTEM RESET. The result must be valid for both versions.");
}

/* Returns the max_active_replication_origins that the upgraded server needs in order to start, or 0 if the
 * default is enough.  Before version 18, max_replication_slots limited the origins.  The user cannot set the
 * new parameter in advance, because the old version rejects it. */
static long count_origins_needed(const struct hand *h, const char *fresh)
{
    char path[FILE_PATH_SIZE];
    struct stat st;
    if (pg_install_version_of(h->config->data_dir) >= PG_UPGRADE_FIRST_WITH_ORIGINS ||
        pg_install_version_of(fresh) < PG_UPGRADE_FIRST_WITH_ORIGINS ||
        !hand_path(path, h->config->data_dir, "pg_logical/replorigin_checkpoint") || stat(path, &st) < 0)
        return 0;
    long origins = (long)(st.st_size / ORIGIN_BYTES);
    return origins + ORIGINS_FOR_COPIES > ORIGINS_DEFAULT ? origins + ORIGINS_DEFAULT : 0;
}

static bool copy_settings(struct hand *h, const char *fresh)
{
    char from[FILE_PATH_SIZE], to[PG_DIR_PATH + 32];
    size_t n = 0;

    bool ok = pg_local_files_save(h) && pg_local_files_restore(h, fresh) &&
              hand_path(from, h->config->data_dir, "postgresql.auto.conf");
    pg_local_files_forget(h);
    if (!ok)
        return false;

    snprintf(to, sizeof to, "%s/postgresql.auto.conf", fresh);
    long origins = count_origins_needed(h, fresh);
    hand_files_as_postgres(h, true);
    bool exists = access(from, F_OK) == 0;
    char *text = exists ? file_read(from, FILE_TEXT | FILE_ANYBODYS, 1 << 20, &n, NULL) : NULL;
    FILE *f = text || !exists ? fopen(to, "we") : NULL;
    ok = f && (!text || fwrite(text, 1, n, f) == n) &&
         (!origins || fprintf(f, "\nmax_active_replication_origins = '%ld'\n", origins) > 0);
    ok = f && fclose(f) == 0 && ok;
    hand_files_as_postgres(h, false);
    free(text);
    return ok;
}

bool pg_upgrade_settings_carry(struct hand *h, const char *fresh, struct problem *err)
{
    return copy_settings(h, fresh) ||
           problem_fact(err, "could not copy the settings to the new data directory: %s", strerror(errno));
}
