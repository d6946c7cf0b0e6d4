/* pg_config_file.c: reads the user's configuration files, and replaces single files (pg_config.h). */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/pgconf.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"

/* A concurrent ALTER SYSTEM can replace the file between our read and our write. */
enum { STRIP_TRIES = 5 };

/* Atomically replaces one of pgmesh's configuration files.  We do not fsync it, because it is rewritten before every
 * start, and an fsync would delay a failover. */
bool pg_config_file_write(struct hand *h, const char *folder, const char *name, const char *text, size_t n,
                          struct problem *err)
{
    char path[FILE_PATH_SIZE], tmp[FILE_PATH_SIZE + 8];
    if (!hand_path(path, folder, "%s", name))
        return problem_fact(err, "the path of the data directory is too long");
    snprintf(tmp, sizeof tmp, "%s.tmp", path);
    unlink(tmp);
    int fd = open(tmp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool ok = fd >= 0 && file_write_all(fd, text, n);
    if (fd >= 0 && h->drop)
        ok = fchown(fd, h->uid, h->gid) == 0 && ok;
    file_close(fd);
    ok = ok && rename(tmp, path) == 0;
    if (!ok)
        problem_fact(err, "could not write \"%s\": %s", path, strerror(errno));
    return ok;
}

char *pg_config_read_file(struct hand *h, const char *name, struct problem *err)
{
    hand_files_as_postgres(h, true);
    char *text =
        file_read(hand_data_file(h, "%s", name).path, FILE_TEXT | FILE_ANYBODYS, SIZE_MAX, NULL, err);
    hand_files_as_postgres(h, false);
    return text;
}

bool pg_config_put_file(struct hand *h, const char *name, const char *text, struct problem *err)
{
    return pg_config_file_write(h, h->config->data_dir, name, text, strlen(text), err);
}

bool pg_config_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size && a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
           a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Replaces postgresql.auto.conf with `text`, and fsyncs it, because it holds the user's settings.  Our temporary file
 * is not named postgresql.auto.conf.tmp, which a concurrent ALTER SYSTEM may be using. */
bool pg_config_replace_auto(struct hand *h, const char *text, const struct stat *read, struct problem *err)
{
    static const char next_name[] = "pgmesh.auto.conf";
    char path[FILE_PATH_SIZE], next[FILE_PATH_SIZE];
    struct stat now;
    if (!hand_path(path, h->config->data_dir, "postgresql.auto.conf") ||
        !hand_path(next, h->config->data_dir, next_name))
        return problem_fact(err, "the path of the data directory is too long");
    if (!pg_config_put_file(h, next_name, text, err))
        return false;
    int fd = open(next, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    bool ok = fd >= 0 && fsync(fd) == 0 && stat(path, &now) == 0;
    if (ok && read && !pg_config_same_file(read, &now))
        ok = problem_fact(err, "could not write \"%s\": another process keeps changing it", path);
    else if (!ok || rename(next, path) < 0)
        ok = problem_fact(err, "could not write \"%s\": %s", path, strerror(errno));
    file_close(fd);
    unlink(next);
    return ok;
}

/* Removes the settings in `set` from postgresql.auto.conf.  Like ALTER SYSTEM, this merges included files into it. */
bool pg_config_strip_guarded(struct hand *h, unsigned set, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    if (!hand_path(path, h->config->data_dir, "postgresql.auto.conf"))
        return problem_fact(err, "the path of the data directory is too long");
    bool ok = false;
    for (int tries = 0; !ok && tries < STRIP_TRIES; tries++) {
        struct stat read = {0};
        hand_files_as_postgres(h, true);
        char *text = stat(path, &read) == 0 ? pgconf_flatten(path) : NULL;
        hand_files_as_postgres(h, false);
        ok = !text || !pg_drift_strip(text, set) || pg_config_replace_auto(h, text, &read, err);
        free(text);
    }
    return ok;
}

/* Returns the data directory's postgresql.conf followed by the file that node.conf names, or NULL if there is
 * neither.  The caller frees the text. */
static char *read_settings(struct hand *h)
{
    char path[FILE_PATH_SIZE], *whole = NULL;
    char *own = hand_path(path, h->config->data_dir, "postgresql.conf") ? pgconf_flatten(path) : NULL;
    char *named = h->config->pg_conf_file[0] ? pgconf_flatten(h->config->pg_conf_file) : NULL;
    if (!own || !named)
        return own ? own : named;
    if (asprintf(&whole, "%s\n%s", own, named) < 0)
        whole = NULL;
    free(own);
    free(named);
    return whole;
}

void pg_config_read_own(struct hand *h, struct pg_config_state *s)
{
    HAND_ASSERT_UNLOCKED(h);

    struct parameters *cluster = malloc(sizeof *cluster);
    pthread_mutex_lock(&h->lock);
    if (cluster)
        parameters_copy(cluster, s->cluster ? s->cluster : &h->parameters.taken);
    pthread_mutex_unlock(&h->lock);
    s->cluster = cluster;
    /* PostgreSQL's user controls the include directives, so the files must not be read as root. */
    hand_files_as_postgres(h, true);
    s->included = read_settings(h);
    s->altered = pgconf_flatten(hand_data_file(h, "postgresql.auto.conf").path);
    hand_files_as_postgres(h, false);
}

void pg_config_forget_own(struct pg_config_state *s)
{
    free((void *)s->cluster);
    free((char *)s->included);
    free((char *)s->altered);
    s->included = s->altered = NULL;
    s->cluster = NULL;
}
