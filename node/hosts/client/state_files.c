/* state_files.c: see state_files.h. */
#include "node/hosts/client/state_files.h"

#include "mesh/io/system/log.h"

static bool write_file(void *arg, const void *bytes, size_t size)
{
    struct state_file *file = arg;
    struct problem why = {0};

    bool is_written = file_replace(file->path, bytes, size, file->is_roster ? 0644 : 0600, &why);
    if (!is_written && !file->has_failed)
        log_problem(LOG_LEVEL_WARNING, file->is_roster ? "roster-refused" : "followed_not_kept", &why);
    file->has_failed = !is_written;
    return is_written;
}

static bool open_file(struct state_file *file, const struct folder *f, const char *name, struct problem *err)
{
    if (!file_state_path(file->path, f->config.state_dir, name, err))
        return false;

    file->writer = file_writer_open(write_file, file, f->cluster.name, f->config.member);
    return file->writer != NULL || problem_fact(err, "out of memory");
}

bool state_files_open(struct state_files *files, const struct folder *f, struct problem *err)
{
    *files = (struct state_files){.roster.is_roster = true};
    return open_file(&files->followed, f, "followed", err) && open_file(&files->roster, f, "roster", err);
}

void state_files_close(struct state_files *files)
{
    file_writer_close(&files->followed.writer);
    file_writer_close(&files->roster.writer);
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
