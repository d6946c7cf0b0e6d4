#include "node/pg/state/pg_restores.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/util/file.h"
#include "policy/wal_name.h"

/* Archives contain this text, so it may only grow at its end.  Earlier releases omit the microseconds of both forms. */
#define MARK  "# a restore at %lld ended timeline %u (+%u us)\n"
#define ENTRY "%lld %u %u\n"

enum { HISTORY_NAME_SIZE = 32 };

/* A history file may name a restore point in any encoding. */
static char *read_file(const char *data_dir, const char *name)
{
    char path[FILE_PATH_SIZE];
    int rules = FILE_ITSELF | FILE_ANYBODYS | (strcmp(name, PG_RESTORES_FILE) == 0 ? FILE_TEXT : 0);

    errno = ENAMETOOLONG;
    return file_path(path, data_dir, name) ? file_read(path, rules, FILE_TEXT_MAX, NULL, NULL) : NULL;
}

static const char *name_history(char name[static HISTORY_NAME_SIZE], uint32_t timeline)
{
    snprintf(name, HISTORY_NAME_SIZE, "pg_wal/%s", wal_file_history(timeline).name);
    return name;
}

bool pg_restores_read_id(const char *data_dir, struct pg_data_id *out)
{
    char *text = read_file(data_dir, PG_RESTORES_FILE), *at = text;
    *out = (struct pg_data_id){0};
    if (!text)
        return errno == ENOENT;
    out->system_id = strtoull(at, &at, 10);
    out->data_id = strtoull(at, &at, 10);
    free(text);
    return out->system_id != 0 && out->data_id != 0;
}

struct pg_restores_entry pg_restores_make_entry(int64_t wall_us, uint32_t ended)
{
    return (struct pg_restores_entry){wall_us / 1000000, ended, (uint32_t)(wall_us % 1000000)};
}

static bool is_later(struct pg_restores_entry a, struct pg_restores_entry b)
{
    return a.wall_s != b.wall_s ? a.wall_s > b.wall_s : a.us > b.us;
}

void pg_restores_add(struct pg_restores *list, struct pg_restores_entry entry)
{
    for (int i = 0; i < list->n; i++)
        if (list->of[i].wall_s == entry.wall_s && list->of[i].ended == entry.ended)
            return;

    if (list->n == PG_RESTORES_MAX) {
        if (entry.wall_s < list->of[0].wall_s)
            return;
        memmove(list->of, list->of + 1, (size_t)--list->n * sizeof entry);
    }

    int at = list->n++;
    for (; at > 0 && is_later(list->of[at - 1], entry); at--)
        list->of[at] = list->of[at - 1];
    list->of[at] = entry;
}

static void add_lines(struct pg_restores *list, const char *text, bool is_history)
{
    char line[80];

    for (const char *at = text; *at; at += *at == '\n') {
        struct pg_restores_entry entry = {0};
        int n = (int)strcspn(at, "\n");

        snprintf(line, sizeof line, "%.*s", n, at);
        if (sscanf(line, is_history ? MARK : ENTRY, &entry.wall_s, &entry.ended, &entry.us) >= 2)
            pg_restores_add(list, entry);
        at += n;
    }
}

void pg_restores_add_history(struct pg_restores *list, const char *text)
{
    add_lines(list, text, true);
}

bool pg_restores_add_known(struct pg_restores *list, const char *data_dir, uint32_t timeline)
{
    char name[HISTORY_NAME_SIZE];

    char *text = read_file(data_dir, PG_RESTORES_FILE);
    if (!text && errno != ENOENT)
        return false;
    if (text)
        add_lines(list, text + strcspn(text, "\n"), false);
    free(text);

    /* A standby that was cloned from an older backup has that backup's file, but the present history. */
    text = read_file(data_dir, name_history(name, timeline));
    if (!text)
        return errno == ENOENT;
    pg_restores_add_history(list, text);
    free(text);
    return true;
}

uint32_t pg_restores_find_timeline(const struct pg_restores *list, int64_t wall_us)
{
    for (int i = 0; i < list->n; i++)
        if (is_later(list->of[i], pg_restores_make_entry(wall_us, 0)))
            return list->of[i].ended;
    return 0;
}

static bool write_list(const struct pg_restores *list, const char *fresh, struct pg_data_id id,
                       const char *end)
{
    char path[FILE_PATH_SIZE], *text = NULL;
    size_t n = 0;
    FILE *f = open_memstream(&text, &n);
    if (!f)
        return false;

    bool ok = fprintf(f, "%" PRIu64 " %" PRIu64 "\n", id.system_id, id.data_id) > 0;
    for (int i = 0; ok && i < list->n; i++)
        ok = fprintf(f, ENTRY, list->of[i].wall_s, list->of[i].ended, list->of[i].us) > 0;
    ok = ok && fputs(end, f) >= 0;

    ok = fclose(f) == 0 && ok && file_path(path, fresh, PG_RESTORES_FILE) &&
         file_replace(path, text, n, 0640, NULL);
    free(text);
    return ok;
}

static bool mark_history(const struct pg_restores *list, const char *fresh, uint32_t begun)
{
    char name[HISTORY_NAME_SIZE], path[FILE_PATH_SIZE], mark[80];
    char *inherited = read_file(fresh, name_history(name, begun));
    FILE *file = inherited && file_path(path, fresh, name) ? fopen(path, "ae") : NULL;
    bool ok = file != NULL;

    for (int i = 0; ok && i < list->n; i++) {
        snprintf(mark, sizeof mark, MARK, list->of[i].wall_s, list->of[i].ended, list->of[i].us);
        ok = strstr(inherited, mark) || fputs(mark, file) >= 0;
    }

    free(inherited);
    return file && fclose(file) == 0 && ok;
}

bool pg_restores_write(const struct pg_restores *list, const char *fresh, uint32_t begun,
                       struct pg_data_id id, const char *end)
{
    return mark_history(list, fresh, begun) && write_list(list, fresh, id, end);
}
