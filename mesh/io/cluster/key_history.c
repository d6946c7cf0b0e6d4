/* key_history.c: see key_history.h. */
#include "mesh/io/cluster/key_history.h"

#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SIGNATURE_DIGITS = 2 * SIGNATURE_SIZE };

/* Returns the member's key number i.  Key 0 is the current one, and the former ones follow. */
static const uint8_t *get_key(const struct member *m, int i)
{
    return i == 0 ? m->key : m->former[i - 1].key;
}

/* ---- reading and writing the history file ---- */

static char *read_file(char path[static FILE_PATH_SIZE], const char *state_dir, struct problem *err)
{
    if (!file_state_path(path, state_dir, "roster" KEY_HISTORY_SUFFIX, err))
        return NULL;
    if (access(path, F_OK) != 0 && errno == ENOENT)
        return strdup("");
    return file_read(path, FILE_TEXT | FILE_ITSELF | FILE_SERVICES, KEY_HISTORY_MAX, NULL, err);
}

char *key_history_read(const char *state_dir)
{
    char path[FILE_PATH_SIZE];
    char *text = read_file(path, state_dir, NULL);
    if (text != NULL && *text != '\0')
        return text;
    free(text);
    return NULL;
}

static bool loses_key(const struct member *m, const struct cluster *after)
{
    const struct cluster_member *next = cluster_member(after, m->id);
    return next == NULL || !cluster_member_has_key(&next->member, get_key(m, m->n_former));
}

static void put_line(char line[static ROSTER_LINE_SIZE], const struct roster *r,
                     const struct cluster_member *m)
{
    cluster_member_line(line, ROSTER_LINE_SIZE, m);
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == ROSTER_MEMBER && r->line[i].id == m->member.id)
            memcpy(line, r->line[i].text, ROSTER_LINE_SIZE);
}

bool key_history_store(const struct roster *r, const struct cluster *before, const struct cluster *after,
                       const char *state_dir, struct problem *err)
{
    char path[FILE_PATH_SIZE], line[ROSTER_LINE_SIZE];
    size_t losers = 0;
    for (int i = 0; i < before->n; i++)
        losers += loses_key(&before->members[i].member, after);
    if (losers == 0)
        return true;

    char *old = read_file(path, state_dir, err);
    if (old == NULL)
        return false;

    size_t size = strlen(old) + losers * ROSTER_LINE_SIZE + 1;
    struct text t = {calloc(1, size), size, 0};
    if (t.at == NULL) {
        free(old);
        return problem_fact(err, "out of memory");
    }

    text_put(&t, "%s", old);
    for (int i = 0; i < before->n; i++) {
        put_line(line, r, &before->members[i]);
        if (loses_key(&before->members[i].member, after) && strstr(old, line) == NULL)
            text_put(&t, "%s\n", line);
    }

    bool stored = file_replace(path, t.at, t.used, 0644, err);
    free(t.at);
    free(old);
    return stored;
}

bool key_history_check_new(const struct cluster *before, const struct cluster *after, const char *state_dir,
                           struct problem *err)
{
    char path[FILE_PATH_SIZE], hex[2 * KEY_SIZE + 1], *text = NULL;
    const struct member *reused = NULL;
    for (int i = 0; i < after->n; i++) {
        const struct member *m = &after->members[i].member;
        if (cluster_member(before, m->id) != NULL)
            continue;
        if (text == NULL && (text = read_file(path, state_dir, err)) == NULL)
            return false;

        hex_put(hex, m->key, KEY_SIZE);
        if (strstr(text, hex) != NULL)
            reused = m;
        for (int k = 0; k < before->n; k++)
            if (cluster_member_has_key(&before->members[k].member, m->key))
                reused = m;
    }
    free(text);

    if (reused == NULL)
        return true;
    problem_fact(err, "the key for \"%s\" has been used in this cluster before", reused->name);
    problem_detail(err, "A key that was revoked or replaced cannot be used again.");
    return problem_hint(err, "Create a new key.");
}

/* ---- former members and keys in memory ---- */

static void add_entry(struct cluster *c, const struct cluster_member *m)
{
    struct cluster_member *more = realloc(c->past, (c->n_past + 1) * sizeof *more);
    if (more == NULL)
        return;
    c->past = more;
    more[c->n_past] = *m;
    more[c->n_past++].member.revoked = true;
}

void key_history_free(struct cluster *c)
{
    free(c->past);
    c->past = NULL;
    c->n_past = 0;
}

void key_history_load_names(struct cluster *c, const char *state_dir)
{
    char line[ROSTER_LINE_SIZE], *text = key_history_read(state_dir), *end;
    key_history_free(c);
    for (const char *at = text; at != NULL && text_take_line(line, sizeof line, &at);) {
        const char *words = strstr(line, "member ");
        if (words == NULL)
            continue;
        struct cluster_member m = {.member.id = (member_id)strtoul(words + strlen("member "), &end, 10)};
        if (*end != ' ' || cluster_member_ever(c, m.member.id) != NULL)
            continue;
        snprintf(m.member.name, sizeof m.member.name, "%.*s", (int)strcspn(end + 1, " "), end + 1);
        if (cluster_name_valid(m.member.name))
            add_entry(c, &m);
    }
    free(text);
}

/* Verifies a line of the history against the root keys, and leaves its member as the only one in `scratch`.
 * The search begins with the root key that signed the previous line. */
static bool verify_line(struct cluster *scratch, const struct cluster *c, const struct roster *r, char *line)
{
    uint8_t bytes[ROSTER_SIGNED_MAX], signature[SIGNATURE_SIZE];
    char *end;
    uint64_t version = strtoull(line, &end, 10);
    if (strlen(end) < SIGNATURE_DIGITS + 2 || !hex_get(signature, SIGNATURE_SIZE, end + 1, SIGNATURE_DIGITS))
        return false;
    char *words = end + SIGNATURE_DIGITS + 2;
    size_t n = roster_signed_bytes(bytes, c, version, words);
    for (int i = 0; !sign_holds(signature, scratch->root, bytes, n); i++) {
        if (i > r->n_roots)
            return false;
        memcpy(scratch->root, i < r->n_roots ? r->roots[i] : c->root, KEY_SIZE);
    }
    scratch->n = 0;
    return cluster_take_member(scratch, words, "the key history", 0, NULL);
}

void key_history_load(struct cluster *c, const struct cluster *file, const struct roster *r, const char *text)
{
    char line[ROSTER_LINE_SIZE];
    struct snapshot snapshot;
    struct cluster *scratch = malloc(sizeof *scratch);
    key_history_free(c);
    if (scratch == NULL)
        return;
    *scratch = *file;
    snapshot_of_roster(&snapshot, r);

    for (int i = 0; i < file->n; i++)
        add_entry(c, &file->members[i]);

    for (const char *at = text; at != NULL && text_take_line(line, sizeof line, &at);) {
        if (!verify_line(scratch, c, r, line))
            continue;
        /* Ignore the line if the roster does not list the member and its snapshot did not drop it.  Such a member
         * was never admitted under the current root key. */
        member_id id = scratch->members[0].member.id;
        if (cluster_member(c, id) != NULL || snapshot_has_forgotten(&snapshot, id))
            add_entry(c, &scratch->members[0]);
    }
    free(scratch);
}

static bool was_retired_before(const struct member *m, const uint8_t key[static KEY_SIZE], uint64_t round)
{
    for (int i = 0; i < m->n_former; i++)
        if (m->former[i].round < round && memcmp(m->former[i].key, key, KEY_SIZE) == 0)
            return true;
    return false;
}

/* Tells whether `key`, which the roster no longer lists, could have signed for member `id` in ballot round `round`.
 * The roster keeps only a member's newest former keys, each with the last round for which it is valid.  An older key
 * cannot be valid after the last round of the oldest one that is kept.  A member that the roster does not list at all
 * was revoked before the snapshot, so none of its keys is valid after the snapshot's round. */
static bool was_in_use(const struct cluster *c, member_id id, const uint8_t key[static KEY_SIZE],
                       uint64_t round)
{
    const struct cluster_member *now = cluster_member(c, id);
    if (now == NULL && round > c->attested.ballot.round)
        return false;
    if (now != NULL && (now->member.n_former < KEYS_FORMER_MAX || cluster_member_has_key(&now->member, key) ||
                        round > now->member.former[KEYS_FORMER_MAX - 1].round))
        return false;
    for (size_t i = 0; i < c->n_past; i++)
        if (c->past[i].member.id == id && was_retired_before(&c->past[i].member, key, round))
            return false;
    return true;
}

bool key_history_verify(const struct cluster *c, member_id id, uint64_t round, const uint8_t *bytes, size_t n,
                        const uint8_t signature[static SIGNATURE_SIZE])
{
    for (size_t i = 0; i < c->n_past; i++) {
        const struct member *m = &c->past[i].member;
        for (int k = 0; m->id == id && k <= m->n_former; k++)
            if (was_in_use(c, id, get_key(m, k), round) && sign_holds(signature, get_key(m, k), bytes, n))
                return true;
    }
    return false;
}
