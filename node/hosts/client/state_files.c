/* state_files.c: see state_files.h. */
#include "node/hosts/client/state_files.h"

#include "mesh/io/system/file_writer.h"
#include "mesh/io/system/log.h"

#include <stdlib.h>

struct state_file {
    struct file_writer *writer;
    char path[FILE_PATH_SIZE];
    bool has_failed; /* This belongs to the writer's thread. */
};

struct state_files {
    struct state_file followed, roster;
};

static bool write_followed(void *arg, const void *bytes, size_t size)
{
    struct state_file *file = arg;
    struct problem why = {0};

    bool is_written = file_replace(file->path, bytes, size, 0600, &why);
    if (!is_written && !file->has_failed)
        log_problem(LOG_LEVEL_WARNING, "followed_not_kept", &why);
    file->has_failed = !is_written;
    return is_written;
}

static bool write_roster(void *arg, const void *text, size_t size)
{
    struct state_file *file = arg;
    struct problem why = {0};

    bool is_written = file_replace(file->path, text, size, 0644, &why);
    if (!is_written && !file->has_failed)
        log_problem(LOG_LEVEL_WARNING, "roster-refused", &why);
    file->has_failed = !is_written;
    return is_written;
}

static bool open_file(struct state_file *file, const struct folder *f, const char *name,
                      file_writer_function *write, struct problem *err)
{
    if (!file_path(file->path, f->config.state_dir, name))
        return problem_fact(err, "the path of the state directory is too long");

    file->writer = file_writer_open(write, file, f->cluster.name, f->config.member);
    return file->writer != NULL || problem_fact(err, "out of memory");
}

struct state_files *state_files_open(const struct folder *f, struct problem *err)
{
    struct state_files *files = calloc(1, sizeof *files);
    if (files == NULL) {
        problem_fact(err, "out of memory");
        return NULL;
    }

    if (!open_file(&files->followed, f, "followed", write_followed, err) ||
        !open_file(&files->roster, f, "roster", write_roster, err))
        state_files_close(&files);
    return files;
}

void state_files_close(struct state_files **files)
{
    if (*files == NULL)
        return;

    file_writer_close(&(*files)->followed.writer);
    file_writer_close(&(*files)->roster.writer);
    free(*files);
    *files = NULL;
}

bool state_files_are_busy(const struct state_files *files)
{
    return file_writer_is_busy(files->followed.writer) || file_writer_is_busy(files->roster.writer);
}

void state_files_save_followed(struct state_files *files, const struct follow *follow)
{
    uint8_t bytes[FOLLOW_KEPT_MAX];
    file_writer_submit(files->followed.writer, bytes, follow_keep(bytes, follow));
}

void state_files_save_roster(struct state_files *files, const struct roster *roster)
{
    char text[ROSTER_MAX];
    file_writer_submit(files->roster.writer, text, roster_text(roster, text));
}
