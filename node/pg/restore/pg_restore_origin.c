#include "node/pg/restore/pg_restore_origin.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/timestamp.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"

enum { NOTE_SIZE = 64, READ_FLAGS = FILE_TEXT | FILE_ITSELF | FILE_ANYBODYS };

_Static_assert((int)BACKUP_ANCESTORS_MAX >= WAL_TIMELINES_MAX - 1, "every ancestor must fit");

/* Returns when a file was written into the backup, or 0 if the restore has not preserved that time. */
static int64_t read_written(const char *fresh, const char *name)
{
    char path[FILE_PATH_SIZE];
    struct statx st;

    if (!file_path(path, fresh, name) ||
        statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_MTIME | STATX_BTIME, &st) < 0)
        return 0;
    return (st.stx_mask & STATX_BTIME) && st.stx_mtime.tv_sec < st.stx_btime.tv_sec ? st.stx_mtime.tv_sec : 0;
}

static int64_t read_started(const char *fresh)
{
    static const char key[] = "\nSTART TIME: ";
    char path[FILE_PATH_SIZE];
    char *label = file_path(path, fresh, "backup_label.old")
                      ? file_read(path, READ_FLAGS, FILE_TEXT_MAX, NULL, NULL)
                      : NULL;
    char *line = label != NULL ? strstr(label, key) : NULL;
    int64_t started_us = 0;

    if (line != NULL) {
        line += strlen(key);
        line[strcspn(line, "\n")] = '\0';
        if (!timestamp_parse(&started_us, line, NULL))
            started_us = 0;
    }

    free(label);
    return started_us / 1000000;
}

/* A backup records only its start, but pgBackRest writes the label last, and pg_basebackup the manifest. */
static int64_t find_backup_time(const char *fresh)
{
    int64_t started = read_started(fresh);
    int64_t label = read_written(fresh, "backup_label.old"),
            manifest = read_written(fresh, "backup_manifest");

    return MAX(started, MAX(label, manifest));
}

/* A copy that was made by other means says nothing of what pgBackRest's repository can restore. */
static bool is_outside_repository(struct hand *h, const char *fresh)
{
    char command[CONFIG_PARAMETER_SIZE], path[FILE_PATH_SIZE];
    struct pg_config_state s = {.nobody = true};

    pg_config_read_own(h, &s);
    pg_config_find_archive_command(command, h->config, &s);
    pg_config_forget_own(&s);
    if (strstr(command, "pgbackrest") == NULL || !file_path(path, fresh, "backup_label.old"))
        return false;

    char *label = file_read(path, READ_FLAGS, FILE_TEXT_MAX, NULL, NULL);
    bool is_outside = label != NULL && strstr(label, "\nLABEL: pgBackRest") == NULL;
    free(label);
    return is_outside;
}

bool pg_restore_origin_forget(struct hand *h)
{
    return pg_process_note(h, "origin", NULL);
}

bool pg_restore_origin_note_repository(struct hand *h, int repository)
{
    char text[NOTE_SIZE];

    snprintf(text, sizeof text, "%d\n", repository);
    return pg_process_note(h, "origin_repository", text);
}

void pg_restore_origin_note(struct hand *h, const char *fresh, bool is_from_backup)
{
    struct pg_control made = {0};
    char text[NOTE_SIZE];
    bool is_read = pg_process_control_of(h, fresh, &made, NULL);

    snprintf(text, sizeof text, "%" PRIu64 " %" PRIu32 " %" PRId64 "\n", h->goal.system_id, made.timeline,
             is_from_backup && !is_outside_repository(h, fresh) ? find_backup_time(fresh) : 0);
    if (!is_read || !pg_process_note(h, "origin", text))
        log_event(LOG_LEVEL_WARNING, "backup_needed",
                  "could not record the origin of the restored data, so existing backups no longer count");
}

void pg_restore_origin_read(struct hand *h, struct backup_origin *out)
{
    struct backup_origin noted = {0};
    struct wal_timeline history[WAL_TIMELINES_MAX];
    char text[NOTE_SIZE], path[FILE_PATH_SIZE];
    size_t size = 0;

    *out = noted;
    if (!pg_process_noted(h, "origin", text, sizeof text) ||
        sscanf(text, "%" SCNu64 " %" SCNu32 " %" SCNu64, &noted.system_id, &noted.timeline,
               &noted.backup_at) != 3 ||
        noted.backup_at > UINT32_MAX ||
        !hand_path(path, h->config->data_dir, "pg_wal/%08X.history", noted.timeline))
        return;

    if (pg_process_noted(h, "origin_repository", text, sizeof text))
        noted.repository = (int)strtol(text, NULL, 10);

    char *contents = file_read(path, READ_FLAGS, FILE_TEXT_MAX, &size, NULL);
    FILE *file = contents != NULL ? fmemopen(contents, size, "r") : NULL;

    noted.n_ancestors = wal_reader_parse_history(file, noted.timeline, history) - 1;
    for (int i = 0; i < noted.n_ancestors; i++)
        noted.ancestors[i] = (struct backup_ancestor){history[i].id, history[i + 1].begin};
    *out = noted;

    if (file != NULL)
        fclose(file);
    free(contents);
}
