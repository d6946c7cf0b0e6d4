#include "node/pg/datadir/pg_old_data.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_process.h"

/* This must match the highest number that pg_dir.c gives to a kept directory. */
enum { KEPT_MAX = 999 };
#define MARK "pgmesh.replaced"

bool pg_old_data_mark(struct hand *h, uint64_t next)
{
    hand_files_as_postgres(h, true);
    FILE *f = fopen(hand_data_file(h, MARK).path, "we");
    bool ok = f && fprintf(f, "%" PRIu64 "\n", next) > 0;
    ok = f && fclose(f) == 0 && ok;
    hand_files_as_postgres(h, false);
    return ok && pg_dir_sync_file_system(h->config->data_dir);
}

static bool was_replaced_by(const char *folder, uint64_t system_id)
{
    char path[PG_DIR_PATH + 32], text[32];
    uint64_t next = 0;
    snprintf(path, sizeof path, "%s/" MARK, folder);
    file_tree_read_start(path, text, sizeof text);
    return sscanf(text, "%" SCNu64, &next) == 1 && next == system_id;
}

void pg_old_data_unmark(struct hand *h)
{
    unlink(hand_data_file(h, MARK).path);
}

/* Tells whether `name` is DATA.old or DATA.old.NUMBER, where `data` is the name of the data directory. */
static bool is_kept_name(const char *name, const char *data)
{
    size_t n = strlen(data);
    if (strncmp(name, data, n) != 0 || strncmp(name + n, ".old", 4) != 0)
        return false;
    const char *rest = name + n + 4;
    return !rest[0] || (rest[0] == '.' && rest[1] && !rest[1 + strspn(rest + 1, "0123456789")]);
}

bool pg_old_data_has_unmarked(struct hand *h, bool last_answer)
{
    char path[PG_DIR_PATH];
    bool found = false;
    char *parent = realpath(h->config->data_dir, NULL);
    char *slash = parent ? strrchr(parent, '/') : NULL;
    if (!slash) {
        free(parent);
        return last_answer;
    }
    *slash = '\0';

    struct listing siblings = listing_open(parent, "");
    for (const char *name; !found && (name = listing_next(&siblings));) {
        snprintf(path, sizeof path, "%s/" MARK, name);
        found = is_kept_name(name, slash + 1) && faccessat(dirfd(siblings.dir), path, F_OK, 0) < 0;
    }
    free(parent);
    return listing_close(&siblings) ? found : last_answer;
}

bool pg_old_data_find(struct hand *h, enum pg_old_data_kind kind, char path[static PG_DIR_PATH],
                      uint64_t *system_id, struct json_t *found, struct problem *err)
{
    struct pg_control control, now;
    char root[FILE_PATH_SIZE], each[PG_DIR_PATH];
    char *real = realpath(h->config->data_dir, NULL);
    int64_t newest = -1;

    snprintf(root, sizeof root, "%s", real ? real : h->config->data_dir);
    free(real);
    int from = pg_install_version_of(root);
    if (!pg_process_control(h, &now, err))
        return false;

    for (int i = 1; i <= KEPT_MAX; i++) {
        snprintf(each, sizeof each, i == 1 ? "%s.old" : "%s.old.%d", root, i);
        if (!was_replaced_by(each, now.data_id))
            continue;
        bool is_wrong_version = (kind == PG_OLD_DATA_UPGRADE && pg_install_version_of(each) >= from) ||
                                (kind == PG_OLD_DATA_RESTORE && pg_install_version_of(each) != from);
        if (is_wrong_version || !pg_process_control_of(h, each, &control, NULL) ||
            control.checkpoint_s <= newest)
            continue;

        newest = control.checkpoint_s;
        snprintf(path, PG_DIR_PATH, "%s", each);
        *system_id = control.data_id;
        json_object_set_new(found, "from", json_integer(from));
        json_object_set_new(found, "to", json_integer(pg_install_version_of(each)));
        json_object_set_new(found, "kept", json_string(each));
    }

    if (newest >= 0)
        return true;
    bool restore = kind == PG_OLD_DATA_RESTORE;
    problem_fact(err, restore ? "this host has no data that a restore has set aside"
                              : "this host has no data that an upgrade has set aside");
    return problem_hint(err,
                        "If another database server still has the old data, switch over to it and %s there.",
                        restore ? "undo the restore" : "roll back the upgrade");
}

/* Tells whether the tablespace at `link` has a directory of that major version. */
static bool has_version(const char *link, int major)
{
    char prefix[24];
    bool found = false;

    snprintf(prefix, sizeof prefix, "PG_%d_", major);
    struct listing entries = listing_open(link, "");
    for (const char *name; !found && (name = listing_next(&entries));)
        found = strncmp(name, prefix, strlen(prefix)) == 0;
    listing_abandon(&entries);
    return found;
}

bool pg_old_data_check_spaces(const char *kept, struct problem *err)
{
    char link[PG_DIR_PATH + NAME_MAX + 16];
    int major = pg_install_version_of(kept);
    bool is_complete = true;

    struct listing links = listing_open(kept, "pg_tblspc");
    for (const char *oid; is_complete && (oid = listing_next(&links));) {
        snprintf(link, sizeof link, "%s/pg_tblspc/%s", kept, oid);
        is_complete = !isdigit((unsigned char)oid[0]) || has_version(link, major);
    }
    if (!listing_close(&links))
        return problem_fact(err, "could not read \"%s/pg_tblspc\": %s", kept, strerror(errno));
    if (is_complete)
        return true;

    problem_fact(err, "the old data on this host lacks a tablespace");
    problem_detail(err, "No directory PG_%d_* was found in \"%s\".", major, link);
    return problem_hint(err, "Mount the tablespace's volume, or switch over to another database server that "
                             "still has its old data, and run the command there.");
}
