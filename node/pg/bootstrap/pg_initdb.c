#include "node/pg/bootstrap/pg_initdb.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_version.h"

#define NO_CHECKSUMS "--no-data-checksums"
/* 4 MB WAL segments make a failover faster.  A promotion copies the current segment, and each standby requests it again
 * from its first byte, which takes about 50 ms more with PostgreSQL's 16 MB.  They also make archive_within cheaper,
 * because commits wait while the padding of a completed segment is sent to the standby, and slots retain it. */
#define SEGMENTS     "--wal-segsize=4"
enum { FIRST_WITH_CHECKSUMS = 18 };

/* Tells whether initdb_options sets a locale or an encoding.  initdb derives one from the other, so our
 * defaults would conflict with it. */
static bool names_locale(const char *options)
{
    return strstr(options, "--locale=") || strstr(options, "--lc-ctype=") || strstr(options, "--encoding=");
}

/* Tells whether a command names WAL-G, or a script that does. */
static bool runs_wal_g(const char *command)
{
    char words[CONFIG_PARAMETER_SIZE], script[16 * 1024], *rest = NULL;

    if (strstr(command, "wal-g"))
        return true;

    snprintf(words, sizeof words, "%s", command);
    for (char *word = strtok_r(words, " \t'\";", &rest); word; word = strtok_r(NULL, " \t'\";", &rest))
        if (word[0] == '/' && file_tree_read_start(word, script, sizeof script) > 0 &&
            strstr(script, "wal-g"))
            return true;
    return false;
}

/* WAL-G assumes segments of 16 MB. */
static bool uses_wal_g(struct hand *h)
{
    const struct config *c = h->config;
    char command[CONFIG_PARAMETER_SIZE];

    for (int i = 0; i < c->n_parameters; i++)
        if (strcasecmp(c->parameters[i].name, "archive_command") == 0)
            return runs_wal_g(c->parameters[i].value);

    pthread_mutex_lock(&h->lock);
    const struct config_parameter *shared = parameters_find(&h->parameters.asked, "archive_command");
    snprintf(command, sizeof command, "%s", shared ? shared->value : "");
    pthread_mutex_unlock(&h->lock);
    return runs_wal_g(command);
}

/* Restores PostgreSQL's usual WAL sizes in postgresql.conf.  initdb sets max_wal_size and min_wal_size to 64
 * and 5 segments, so our small segments would cause four times as many checkpoints.  The automatic
 * wal_buffers is limited to one segment too. */
static void keep_wal_sizes(struct hand *h, const char *folder)
{
    static const char *const sizes[][2] = {{"\nmax_wal_size = 256MB\n", "\nmax_wal_size = 1GB  \n"},
                                           {"\nmin_wal_size = 20MB\n", "\nmin_wal_size = 80MB\n"},
                                           {"\n#wal_buffers = -1\t", "\nwal_buffers = 16MB"}};
    char path[FILE_PATH_SIZE], text[64 * 1024];
    hand_files_as_postgres(h, true);
    FILE *f = hand_path(path, folder, "postgresql.conf") ? fopen(path, "r+e") : NULL;
    size_t n = f ? fread(text, 1, sizeof text - 1, f) : 0;
    text[n] = '\0';
    for (size_t i = 0; f && i < sizeof sizes / sizeof *sizes; i++) {
        const char *at = strstr(text, sizes[i][0]);
        if (at && fseek(f, at - text, SEEK_SET) == 0)
            fputs(sizes[i][1], f); /* Each replacement has the same length as the original. */
    }
    if (f)
        fclose(f);
    hand_files_as_postgres(h, false);
}

int pg_initdb(struct hand *h, const char *folder, const char *wal, struct pg_run *r)
{
    char options[sizeof h->config->initdb_options], *rest = NULL;
    snprintf(options, sizeof options, "%s", h->config->initdb_options);
    *r = (struct pg_run){.program = "initdb",
                         .in_fence = true,
                         .args = {"-D", folder, "-U", h->config->user, "--auth-local=peer",
                                  "--auth-host=scram-sha-256", "--no-sync", "--lc-messages=C", NULL}};
    size_t n = 0;
    while (r->args[n])
        n++;

    bool has_small_segments = !uses_wal_g(h);
    if (has_small_segments)
        r->args[n++] = SEGMENTS;

    char *without = strstr(options, NO_CHECKSUMS);
    if (!without)
        r->args[n++] = "--data-checksums";
    /* Older versions do not know the option, and have no checksums by default. */
    else if (pg_version_of_programs(h) < FIRST_WITH_CHECKSUMS)
        memset(without, ' ', strlen(NO_CHECKSUMS));

    if (!names_locale(options)) {
        r->args[n++] = "--encoding=UTF8";
        r->args[n++] = "--locale=C.UTF-8";
    }
    if (wal[0]) {
        r->args[n++] = "--waldir";
        r->args[n++] = wal;
    }
    for (char *word = strtok_r(options, " \t", &rest); word && n + 1 < PG_RUN_ARGS;
         word = strtok_r(NULL, " \t", &rest))
        r->args[n++] = word; /* The user's options come last, so they override ours. */

    int status = pg_run(h, r);
    /* WAL sizes that the user set with --wal-segsize or --set are left alone. */
    if (status == 0 && has_small_segments && !strstr(h->config->initdb_options, "wal"))
        keep_wal_sizes(h, folder);
    return status;
}

bool pg_initdb_check(struct hand *h, struct problem *err)
{
    char folder[] = "/tmp/pgmesh-initdb-XXXXXX", data[sizeof folder + 8];
    if (h->config->initdb_options[0] == '\0')
        return true;
    struct pg_run *run = calloc(1, sizeof *run);
    if (!run || !mkdtemp(folder)) {
        free(run);
        return problem_fact(err, "could not create a directory in /tmp: %s", strerror(errno));
    }
    snprintf(data, sizeof data, "%s/data", folder);
    bool ok = (!h->drop || chown(folder, h->uid, h->gid) == 0) && pg_initdb(h, data, "", run) == 0;
    if (!ok) {
        problem_fact(err, "initdb: %s", pg_run_first_error(run));
        problem_detail(err, "initdb_options is \"%s\".", h->config->initdb_options);
    }
    pg_process_remove_tree(folder);
    free(run);
    return ok;
}
