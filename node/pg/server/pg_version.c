#include "node/pg/server/pg_version.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/system/pg_install.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_run.h"

/* In what `postgres --version` prints: "postgres (PostgreSQL) 15.14 (Debian ...)", "... 18beta1". */
static int named_in(const char *words)
{
    static const char before[] = "(PostgreSQL) ";
    const char *at = strstr(words, before);
    int major = at ? atoi(at + strlen(before)) : 0;
    return major > 0 ? major : 0;
}

int pg_version_of_programs(struct hand *h)
{
    char path[FILE_PATH_SIZE], bin[FILE_PATH_SIZE];
    struct stat st;
    if (!pg_install_programs(bin, h->config->bin_dir, hand_version_dir(h)) || !hand_path(path, bin, "postgres") || stat(path, &st) < 0)
        return 0;
    pthread_mutex_lock(&h->lock);
    struct pg_version_cache known = h->version;
    pthread_mutex_unlock(&h->lock);
    if (known.major && st.st_ino == known.inode && st.st_mtime == known.made)
        return known.major;
    struct pg_run run = {.program = "postgres", .args = {"--version", NULL}, .steady = true};
    int major = pg_run(h, &run) == 0 ? named_in(run.output) : 0;
    pthread_mutex_lock(&h->lock);
    h->version = (struct pg_version_cache){.major = major, .inode = st.st_ino, .made = st.st_mtime};
    pthread_mutex_unlock(&h->lock);
    return major;
}

bool pg_version_is_served(int major, struct problem *err)
{
    if (!major || major >= INSTALLED_OLDEST)
        return true;
    problem_fact(err, "PostgreSQL %d is too old: pgmesh requires version %d or later", major,
                 INSTALLED_OLDEST);
    return problem_hint(err, "Upgrade the data directory with pg_upgrade first.");
}

bool pg_version_fits(struct hand *h, struct problem *err)
{
    int data = pg_install_version_of(h->config->data_dir), server = pg_version_of_programs(h);
    if (!pg_version_is_served(data, err) || !pg_version_is_served(server, err))
        return false;
    if (!data || !server || data == server)
        return true;
    return problem_fact(
        err,
        "data_dir belongs to PostgreSQL %d, but bin_dir to PostgreSQL %d: upgrade the data or change bin_dir",
        data, server);
}

bool pg_version_fits_backup(struct hand *h, const char *folder, struct problem *err)
{
    char bin[FILE_PATH_SIZE];
    int backup = pg_install_version_of(folder);
    bool found = strcmp(h->config->bin_dir, "auto") == 0;
    if (backup < INSTALLED_OLDEST)
        return problem_fact(err,
                            "the base backup is from PostgreSQL %d, but pgmesh requires version %d or later",
                            backup, INSTALLED_OLDEST);
    if (found ? pg_install_programs(bin, "auto", folder) : pg_version_of_programs(h) == backup)
        return true;
    return problem_fact(err, "the base backup is from PostgreSQL %d, which is not %s", backup,
                        found ? "installed here" : "the version in bin_dir");
}
