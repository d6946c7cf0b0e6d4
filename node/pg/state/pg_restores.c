#include "node/pg/state/pg_restores.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/io/util/file.h"

/* Archives contain this text, so it must never change. */
#define MARK "# a restore at %lld ended timeline %u\n"

static char *read_file(const char *data_dir)
{
    char path[FILE_PATH_SIZE];
    errno = ENAMETOOLONG;
    return file_path(path, data_dir, PG_RESTORES_FILE)
               ? file_read(path, FILE_TEXT | FILE_ITSELF | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL)
               : NULL;
}

bool pg_restores_read_id(const char *data_dir, struct pg_data_id *out)
{
    char *text = read_file(data_dir), *at = text;
    *out = (struct pg_data_id){0};
    if (!text)
        return errno == ENOENT;
    out->system_id = strtoull(at, &at, 10);
    out->data_id = strtoull(at, &at, 10);
    free(text);
    return out->system_id != 0 && out->data_id != 0;
}

bool pg_restores_find_timeline(const char *data_dir, int64_t wall_us, uint32_t *timeline)
{
    char *text = read_file(data_dir);

    *timeline = 0;
    if (!text)
        return errno == ENOENT;

    for (char *at = strchr(text, '\n'); at && *timeline == 0; at = strchr(at, '\n'))
        if (strtoll(at + 1, &at, 10) > wall_us / 1000000)
            *timeline = (uint32_t)strtoul(at, &at, 10);
    free(text);
    return true;
}

bool pg_restores_write(const char *fresh, struct pg_data_id id, const char *data_dir, uint32_t timeline,
                       const char *end)
{
    char path[FILE_PATH_SIZE], *text = NULL, *before = read_file(data_dir);
    if (!before && errno != ENOENT)
        return false;

    const char *earlier = before && strchr(before, '\n') ? strchr(before, '\n') + 1 : "";
    size_t n = 0;
    FILE *f = open_memstream(&text, &n);
    bool ok = f && fprintf(f, "%" PRIu64 " %" PRIu64 "\n%.*s%lld %u\n%s", id.system_id, id.data_id,
                           (int)strcspn(earlier, "#"), earlier, (long long)time(NULL), timeline, end) > 0;
    ok = f && fclose(f) == 0 && ok && file_path(path, fresh, PG_RESTORES_FILE) &&
         file_replace(path, text, n, 0640, NULL);
    free(before);
    free(text);
    return ok;
}

bool pg_restores_mark_history(const char *fresh, uint32_t begun, uint32_t ended)
{
    char name[32], path[FILE_PATH_SIZE];

    snprintf(name, sizeof name, "pg_wal/%08X.history", begun);
    FILE *file = file_path(path, fresh, name) ? fopen(path, "ae") : NULL;
    if (!file)
        return false;

    bool is_written = fprintf(file, MARK, (long long)time(NULL), ended) > 0;
    return fclose(file) == 0 && is_written;
}

bool pg_restores_parse_mark(const char *line, long long *wall_s, uint32_t *ended)
{
    return sscanf(line, MARK, wall_s, ended) == 2;
}
