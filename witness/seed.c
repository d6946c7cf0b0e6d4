/* seed.c: see seed.h.  Each change is one rename, so a power cut leaves a working member, and the next boot finishes. */
#include "witness/seed.h"

#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/member/loop.h"
#include "mesh/io/util/listing.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Eight bytes of a cluster's ID are short enough to copy from a console, and are what the names of witness logs use. */
enum { SHORT_ID_BYTES = 8 };
/* A line of the file "remove" that is cut to this size is still too long for an ID. */
enum { ENTRY_SIZE = 2 * CLUSTER_ID_SIZE + 2 };

/* What is known of one directory on the disk.  An empty `dir` marks one that has been removed. */
struct installed {
    char dir[FILE_PATH_SIZE];
    char cluster[NAME_SIZE]; /* This is empty if its cluster file could not be loaded. */
    struct cluster_id id;
    uint8_t key[KEY_SIZE];  /* The public key of a member that cannot start, or zeros. */
    const char *unreadable; /* A file for which the system reported `error`, or NULL. */
    int error;
    int n_listen; /* This is 0 if the member cannot start. */
    struct address listen[ADDRESSES_MAX];
};

struct disk {
    const char *staged, *members;
    int n;
    struct installed all[LOOP_CLUSTERS_MAX];
};

/* Returns a path that stays valid for the next seven calls.  One that is too long becomes empty, and so is never found. */
static const char *join_path(const char *dir, const char *name)
{
    static char paths[8][FILE_PATH_SIZE];
    static int next;
    char *path = paths[next++ % 8];

    if (!file_path(path, dir, name))
        path[0] = '\0';
    return path;
}

static const char *format_id(char out[static 2 * SHORT_ID_BYTES + 1], const struct cluster_id *id)
{
    hex_put(out, id, SHORT_ID_BYTES);
    return out;
}

static bool is_absent(const char *path)
{
    return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

static bool read_public_key(const char *dir, uint8_t public[static KEY_SIZE], struct problem *err)
{
    struct key key;

    *err = (struct problem){0};
    if (!keys_read_later(join_path(dir, "state"), &key, err) &&
        (err->fact[0] != '\0' || !keys_read(join_path(dir, "member.key"), &key, err)))
        return false;

    memcpy(public, key.public, KEY_SIZE);
    keys_wipe(&key, sizeof key);
    return true;
}

/* ---- the disk -------------------------------------------------------------------------------------------------- */

static void note_member(struct installed *m, const char *dir, const struct cluster *cluster,
                        const struct folder *f)
{
    *m = (struct installed){.id = cluster->id};
    snprintf(m->dir, sizeof m->dir, "%s", dir);
    snprintf(m->cluster, sizeof m->cluster, "%s", cluster->name);
    if (f != NULL)
        m->n_listen = listen_check_list(f, m->listen);
}

/* A missing or invalid file keeps a member from starting until a seed corrects it, but a read error may pass. */
static void note_read_error(struct installed *m)
{
    static const char *const files[] = {"cluster", "node.conf", "member.key", "state/member.key",
                                        "state/roster"};

    for (size_t i = 0; m->unreadable == NULL && i < sizeof files / sizeof files[0]; i++) {
        size_t n = 0;
        char *bytes = file_read(join_path(m->dir, files[i]), FILE_PUBLIC, FILE_TEXT_MAX, &n, NULL);
        if (bytes != NULL) {
            keys_wipe(bytes, n);
            free(bytes);
        } else if (errno != 0 && errno != ENOENT && errno != ENOTDIR) {
            m->unreadable = files[i];
            m->error = errno;
        }
    }
}

static void read_member(struct installed *m, const char *dir)
{
    static struct cluster cluster;
    struct problem ignored;

    struct folder *f = folder_open(join_path(dir, "node.conf"), 1u << ROLE_WITNESS, &ignored);
    if (f != NULL) {
        note_member(m, dir, &f->cluster, f);
        folder_close(&f);
        return;
    }

    if (!cluster_load(join_path(dir, "cluster"), &cluster, NULL))
        memset(&cluster, 0, sizeof cluster);
    note_member(m, dir, &cluster, NULL);
    read_public_key(m->dir, m->key, &ignored);
    note_read_error(m);
}

static bool read_disk(struct disk *disk, struct problem *err)
{
    struct listing l = listing_open(disk->members, ".");

    for (const char *name; disk->n < LOOP_CLUSTERS_MAX && (name = listing_next(&l)) != NULL;)
        read_member(&disk->all[disk->n++], join_path(disk->members, name));

    /* A member that we overlooked would be installed a second time. */
    return listing_close(&l) ||
           problem_fact(err, "could not read directory \"%s\": %s", disk->members, strerror(errno));
}

static bool discard_member(struct disk *disk, struct installed *m, struct problem *err)
{
    char name[32];

    snprintf(name, sizeof name, ".removed-%d", (int)(m - disk->all));
    if (!file_rename(m->dir, join_path(disk->staged, name), err))
        return false;
    *m = (struct installed){0};
    return true;
}

static bool has_id(const struct cluster_id *id, const char *word)
{
    char brief[2 * SHORT_ID_BYTES + 1], whole[2 * CLUSTER_ID_SIZE + 1];

    hex_put(whole, id, CLUSTER_ID_SIZE);
    return strcasecmp(format_id(brief, id), word) == 0 || strcasecmp(whole, word) == 0;
}

/* Copies the next line of the file "remove" that has more than a comment, without blanks around it.  Returns where the
 * rest begins, or NULL at the end. */
static const char *read_entry(const char *list, char entry[static ENTRY_SIZE])
{
    while (list != NULL && *list != '\0') {
        list += strspn(list, " \t");
        int n = (int)strcspn(list, "#\r\n");
        while (n > 0 && (list[n - 1] == ' ' || list[n - 1] == '\t'))
            n--;
        snprintf(entry, ENTRY_SIZE, "%.*s", n, list);

        list += strcspn(list, "\n");
        list += *list == '\n';
        if (n > 0)
            return list;
    }
    return NULL;
}

static bool is_listed(const char *list, const struct cluster_id *id)
{
    char entry[ENTRY_SIZE];

    for (const char *rest = read_entry(list, entry); rest != NULL; rest = read_entry(rest, entry))
        if (has_id(id, entry))
            return true;
    return false;
}

/* Only a cluster's ID can remove it, because a name may be used again by a newer cluster. */
static bool remove_listed_clusters(struct disk *disk, const char *list, struct problem *err)
{
    char entry[ENTRY_SIZE], id[2 * SHORT_ID_BYTES + 1];
    bool is_any_unknown = false;

    for (const char *rest = read_entry(list, entry); rest != NULL; rest = read_entry(rest, entry)) {
        bool is_known = false;
        for (struct installed *m = disk->all; m < disk->all + disk->n; m++) {
            const struct installed was = *m;
            if (m->cluster[0] == '\0' || !has_id(&m->id, entry))
                continue;
            if (!discard_member(disk, m, err))
                return false;
            printf("Removed the witness of cluster \"%s\" (ID %s).\n", was.cluster, entry);
            is_known = true;
        }

        if (!is_known)
            printf("\"%s\" in the file \"remove\" is not the ID of an installed cluster.\n", entry);
        is_any_unknown = is_any_unknown || !is_known;
    }

    for (const struct installed *m = disk->all; is_any_unknown && m < disk->all + disk->n; m++)
        if (m->cluster[0] != '\0')
            printf("The ID of cluster \"%s\" is %s.\n", m->cluster, format_id(id, &m->id));
    return true;
}

/* ---- one directory of the seed --------------------------------------------------------------------------------- */

/* A member without a usable cluster file is recognized by `key`, which is that of the seed's member. */
static bool is_of_cluster(const struct installed *m, const struct cluster *cluster, const uint8_t *key)
{
    if (m->cluster[0] == '\0')
        return memcmp(m->key, key, KEY_SIZE) == 0;
    return memcmp(&m->id, &cluster->id, sizeof m->id) == 0;
}

/* Gives the seed's directory the disk's roster, plus its own lines as far as a member would accept them from a peer.  The
 * directory of a member that has since been revoked, or whose key is out of date, then fails to open. */
static bool merge_roster(const struct installed *m, const char *dir, struct problem *err)
{
    static struct folder f;
    struct problem ignored;
    size_t n = 0;
    int news = 0;

    if (!cluster_load(join_path(dir, "cluster"), &f.cluster, err) ||
        !roster_load(&f.roster, &f.cluster, join_path(m->dir, "state"), err))
        return false;

    const char *path = join_path(dir, "state/roster");
    if (!is_absent(path)) {
        char *lines = file_read(path, FILE_TEXT, ROSTER_MAX, &n, err);
        if (lines == NULL)
            return false;

        /* Lines that a former root key signed are refused, and an old seed is full of them. */
        f.roster.judges = true;
        if (!roster_merge(&f.roster, &f.cluster, lines, n, path, &news, &ignored))
            printf("Cluster \"%s\": some lines of the seed's roster were ignored: %s.\n", f.cluster.name,
                   ignored.fact);
        free(lines);
    }
    return roster_save(&f.roster, join_path(dir, "state"), err);
}

/* Anywhere else, the files would be in memory, or the member would leave its present ones behind. */
static bool check_directories(const struct config *config, const char *dir, struct problem *err)
{
    const char *state = join_path(dir, "state"), *option = NULL;

    if (strcmp(config->state_dir, state) != 0)
        option = "state_dir";
    else if (config->keep_wal_mb > 0 && config->wal_dir[0] != '\0' && strcmp(config->wal_dir, state) != 0)
        option = "wal_dir";
    if (option == NULL)
        return true;

    problem_fact(err, "the appliance does not support the option \"%s\"", option);
    return problem_hint(err, "Remove it from node.conf.");
}

/* Sets `key` to the public key of the seed's member. */
static struct folder *open_seed_directory(const struct disk *disk, const char *dir,
                                          uint8_t key[static KEY_SIZE], struct problem *err)
{
    static struct cluster cluster;

    if (!cluster_load(join_path(dir, "cluster"), &cluster, err) || !read_public_key(dir, key, err))
        return NULL;
    for (const struct installed *m = disk->all; m < disk->all + disk->n; m++)
        if (is_of_cluster(m, &cluster, key) && !merge_roster(m, dir, err))
            return NULL;

    struct folder *f = folder_open(join_path(dir, "node.conf"), 1u << ROLE_WITNESS, err);
    if (f != NULL && !check_directories(&f->config, dir, err))
        folder_close(&f);
    return f;
}

/* Finds the owner of an installed directory by its key, because its node.conf may be what the seed corrects.  Sets *owner
 * to NULL if the cluster has revoked or forgotten that key. */
static bool find_owner(const struct installed *m, const struct cluster *cluster,
                       const struct cluster_member **owner, struct problem *err)
{
    uint8_t key[KEY_SIZE];

    if (!read_public_key(m->dir, key, err))
        return false;

    *owner = NULL;
    for (int i = 0; i < cluster->n; i++) {
        const struct member *candidate = &cluster->members[i].member;
        if (!candidate->revoked && cluster_member_has_key(candidate, key))
            *owner = &cluster->members[i];
    }
    return true;
}

/* Sets *same to the directory of the seed's member, if it has one, and removes those of the cluster's former members. */
static bool match_member(struct disk *disk, const struct folder *f, const uint8_t *key,
                         struct installed **same, struct problem *err)
{
    for (struct installed *m = disk->all; m < disk->all + disk->n; m++) {
        const struct cluster_member *owner = NULL;
        if (!is_of_cluster(m, &f->cluster, key))
            continue;
        if (!find_owner(m, &f->cluster, &owner, err))
            return false;

        if (owner == f->self)
            *same = m;
        if (owner != NULL)
            continue;
        if (!discard_member(disk, m, err))
            return false;
        printf("Cluster \"%s\": removed a witness that is no longer a member.\n", f->cluster.name);
    }
    return true;
}

static bool uses_address(const struct installed *m, const struct address *a)
{
    for (const struct address *own = m->listen; own < m->listen + m->n_listen; own++)
        if (own->port == a->port && (address_is_any(own) || address_is_any(a) || address_equal(own, a)))
            return true;
    return false;
}

/* Of two members with one port only the first would start, and that could be the newcomer. */
static bool check_ports(const struct disk *disk, const struct folder *f, const struct installed *same,
                        struct problem *err)
{
    struct address listen[ADDRESSES_MAX];
    char id[2 * SHORT_ID_BYTES + 1];
    int n = listen_check_list(f, listen);

    for (const struct address *a = listen; a < listen + n; a++) {
        if (same != NULL && uses_address(same, a))
            continue;

        for (const struct installed *m = disk->all; m < disk->all + disk->n; m++) {
            if (!uses_address(m, a))
                continue;
            problem_fact(err, "port %u is used by the installed cluster \"%s\" (ID %s)", a->port, m->cluster,
                         format_id(id, &m->id));
            return problem_hint(err, "Use another port. If that cluster no longer exists, put its ID into a "
                                     "file named \"remove\" on the seed.");
        }
    }
    return true;
}

static bool has_same_text(const char *path, const char *other_path)
{
    char *text = file_read(path, FILE_PUBLIC, FILE_TEXT_MAX, NULL, NULL);
    char *other = file_read(other_path, FILE_PUBLIC, FILE_TEXT_MAX, NULL, NULL);
    bool is_same = text != NULL && other != NULL && strcmp(text, other) == 0;

    free(text);
    free(other);
    return is_same;
}

static bool correct_member(struct installed *m, const char *dir, const struct folder *f, struct problem *err)
{
    static const char *const files[] = {"state/roster", "cluster", "node.conf"};
    char home[FILE_PATH_SIZE];
    bool is_changed = false;

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        const char *from = join_path(dir, files[i]), *to = join_path(m->dir, files[i]);
        if (is_absent(from) || has_same_text(from, to))
            continue;
        if (!file_rename(from, to, err))
            return false;
        printf("Cluster \"%s\": took %s for member \"%s\".\n", f->cluster.name, files[i], f->config.member);
        is_changed = true;
    }
    if (!is_changed)
        printf("Cluster \"%s\": the seed has nothing new for member \"%s\".\n", f->cluster.name,
               f->config.member);

    snprintf(home, sizeof home, "%s", m->dir);
    note_member(m, home, &f->cluster, f);
    return true;
}

static bool check_all_readable(const struct disk *disk, struct problem *err)
{
    for (const struct installed *m = disk->all; m < disk->all + disk->n; m++) {
        if (m->unreadable == NULL)
            continue;
        problem_fact(err, "could not read \"%s/%s\": %s", m->dir, m->unreadable, strerror(m->error));
        problem_detail(err, "That directory may hold the same member, or one with the same port.");
        return problem_hint(err, "Restart the appliance when its disk works again, or replace the disk.");
    }
    return true;
}

static bool add_member(struct disk *disk, const char *dir, const struct folder *f, struct problem *err)
{
    char name[NAME_SIZE + 16];

    if (disk->n == LOOP_CLUSTERS_MAX)
        return problem_fact(err, "the appliance cannot have more than %d witnesses", LOOP_CLUSTERS_MAX);
    if (!check_all_readable(disk, err))
        return false;

    /* The witnesses of several clusters often have the same name. */
    snprintf(name, sizeof name, "%s", f->config.member);
    for (int i = 2; access(join_path(disk->members, name), F_OK) == 0; i++)
        snprintf(name, sizeof name, "%s.%d", f->config.member, i);

    const char *home = join_path(disk->members, name);
    if (!file_rename(dir, home, err))
        return false;
    note_member(&disk->all[disk->n++], home, &f->cluster, f);
    printf("Cluster \"%s\": installed member \"%s\", without a vote file.\n", f->cluster.name,
           f->config.member);
    return true;
}

static bool take_directory(struct disk *disk, const char *dir, const char *removed, struct problem *err)
{
    struct installed *same = NULL;
    uint8_t key[KEY_SIZE];
    struct folder *f = open_seed_directory(disk, dir, key, err);
    if (f == NULL)
        return false;

    bool is_taken = false;
    if (is_listed(removed, &f->cluster.id))
        problem_fact(err, "cluster \"%s\" is listed in the file \"remove\"", f->cluster.name);
    else if (match_member(disk, f, key, &same, err) && check_ports(disk, f, same, err))
        is_taken = same != NULL ? correct_member(same, dir, f, err) : add_member(disk, dir, f, err);

    folder_close(&f);
    return is_taken;
}

static bool report_refusal(const char *name, const struct problem *err)
{
    printf("NOT TAKEN from the seed: \"%s\".\n", name);
    problem_print(stdout, "pgmesh-witness", err);
    return false;
}

/* A mistake in one directory does not keep the others from being taken. */
static bool take_directories(struct disk *disk, const char *removed)
{
    struct listing l = listing_open(disk->staged, ".");
    struct problem err = {0};
    bool is_whole = true;

    for (const char *name; (name = listing_next(&l)) != NULL;) {
        char dir[FILE_PATH_SIZE];
        if (name[0] == '.' || strcmp(name, "remove") == 0 || !file_path(dir, disk->staged, name))
            continue;
        if (!take_directory(disk, dir, removed, &err))
            is_whole = report_refusal(name, &err);
    }

    if (listing_close(&l))
        return is_whole;
    problem_fact(&err, "could not read directory \"%s\": %s", disk->staged, strerror(errno));
    return report_refusal("the remaining directories", &err);
}

int seed_install(const char *staged, const char *members)
{
    static struct disk disk;
    struct problem err = {0};

    keys_begin();
    disk.staged = staged;
    disk.members = members;
    if (!read_disk(&disk, &err))
        return !report_refusal("all directories", &err);

    char *removed = NULL;
    bool is_whole = true;
    if (!is_absent(join_path(staged, "remove"))) {
        removed = file_read(join_path(staged, "remove"), FILE_TEXT, FILE_TEXT_MAX, NULL, &err);
        if (removed == NULL || !remove_listed_clusters(&disk, removed, &err))
            is_whole = report_refusal("remove", &err);
    }

    is_whole = take_directories(&disk, removed) && is_whole;
    free(removed);
    return is_whole ? 0 : 1;
}
