/* list_store.c: see list_store.h. */
#include "mesh/io/lists/list_store.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/listing.h"

/* A change that a server rejects is undone, so the lists that were replaced last must still be there. */
enum { SPARE_LISTS = 8 };

static const char PREFIX[] = "roster.hba.";
enum { LIST_NAME_SIZE = sizeof PREFIX + 2 * (size_t)HASH_SIZE };

static const char *name_file(char name[static LIST_NAME_SIZE], const uint8_t hash[static HASH_SIZE])
{
    hex_put(stpcpy(name, PREFIX), hash, HASH_SIZE);
    return name;
}

char *list_store_read(const char *state_dir, const uint8_t hash[static HASH_SIZE])
{
    char name[LIST_NAME_SIZE];
    char *rules =
        file_read_in(state_dir, name_file(name, hash), FILE_ITSELF | FILE_SERVICES, HBA_LIST_SIZE - 1, NULL);
    if (rules != NULL && roster_hba_has_hash(rules, hash))
        return rules;
    free(rules);
    return NULL;
}

char *list_store_read_rules(const char *state_dir, const struct parameters *p)
{
    char rules[HBA_TEXT_SIZE];
    uint8_t hash[HASH_SIZE];
    if (roster_hba_find_list(hash, p))
        return list_store_read(state_dir, hash);
    return roster_hba_read(rules, p) ? strdup(rules) : NULL;
}

bool list_store_expand(const char *state_dir, struct parameters *p)
{
    uint8_t hash[HASH_SIZE];
    const struct config_parameter *named = parameters_find(p, PARAMETER_LIST);
    char *list = named && roster_list_read_hash(hash, named->value) ? list_store_read(state_dir, hash) : NULL;
    if (list == NULL)
        return named == NULL;
    parameters_add_text(p, list, true);
    free(list);
    return true;
}

bool list_store_load(const char *state_dir, const char *file, struct parameters *p)
{
    char *kept = file_read_in(state_dir, file, FILE_TEXT | FILE_ITSELF, FILE_TEXT_MAX, NULL);
    p->n = 0;
    if (kept == NULL)
        return false;
    parameters_add_text(p, kept, false);
    free(kept);
    return true;
}

bool list_store_find_accepted(uint8_t hash[static HASH_SIZE], const char *state_dir)
{
    struct parameters *p = malloc(sizeof *p);
    bool found =
        p != NULL && list_store_load(state_dir, LIST_ACCEPTED_FILE, p) && roster_hba_find_list(hash, p);
    free(p);
    return found;
}

static bool is_named(const struct roster *r, const uint8_t hash[static HASH_SIZE])
{
    uint8_t named[HASH_SIZE];
    for (int i = 0; i < r->n; i++)
        if (roster_hba_names_list(named, &r->line[i]) && memcmp(named, hash, HASH_SIZE) == 0)
            return true;
    return false;
}

static bool is_older(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec < b.tv_sec : a.tv_nsec < b.tv_nsec;
}

/* Makes room for one more list.  A file's modification time says when it was last seen to be in use. */
static void remove_oldest_spare(const char *state_dir, const struct roster *r)
{
    char oldest[LIST_NAME_SIZE];
    struct timespec oldest_time = {0};
    int spares = 0;
    uint8_t accepted[HASH_SIZE];
    bool has_accepted = list_store_find_accepted(accepted, state_dir);
    struct listing files = listing_open(state_dir, "");
    for (const char *name; (name = listing_next(&files));) {
        uint8_t hash[HASH_SIZE];
        struct stat st;
        const char *hex = name + sizeof PREFIX - 1;
        if (strncmp(name, PREFIX, sizeof PREFIX - 1) != 0 || !hex_get(hash, HASH_SIZE, hex, strlen(hex)))
            continue;
        if (is_named(r, hash) || (has_accepted && memcmp(hash, accepted, HASH_SIZE) == 0)) {
            utimensat(files.fd, name, NULL, AT_SYMLINK_NOFOLLOW);
        } else if (fstatat(files.fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
                   (spares++ == 0 || is_older(st.st_mtim, oldest_time))) {
            memcpy(oldest, name, sizeof oldest);
            oldest_time = st.st_mtim;
        }
    }

    /* The oldest of a partial listing may be a list that is about to be named. */
    if (files.error == 0 && spares >= SPARE_LISTS)
        unlinkat(files.fd, oldest, 0);
    listing_abandon(&files);
}

bool list_store_save(const char *state_dir, const struct roster *r, const char *rules, struct problem *err)
{
    char path[FILE_PATH_SIZE], name[LIST_NAME_SIZE];
    uint8_t hash[HASH_SIZE];
    sign_hash(hash, rules, strlen(rules));
    if (!file_state_path(path, state_dir, name_file(name, hash), err))
        return false;
    remove_oldest_spare(state_dir, r);
    return file_replace(path, rules, strlen(rules), 0600, err);
}
