/* roster_site_keys.c: see roster_site_keys.h. */
#include "mesh/io/cluster/roster_site_keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SIGNATURE_DIGITS = 2 * SIGNATURE_SIZE, KEY_DIGITS = 2 * KEY_SIZE };

/* Returns the words that follow the line's kind, or NULL if the line is truncated or of another kind. */
static const char *words_of(const char *text, const char *kind)
{
    const char *at = roster_find_words(text);
    size_t n = strlen(kind);
    return strncmp(at, kind, n) == 0 && at[n] == ' ' ? at + n + 1 : NULL;
}

static bool take_number(const char **at, unsigned long max, unsigned long *number)
{
    char *end;
    if (**at < '0' || **at > '9' || (**at == '0' && (*at)[1] != ' '))
        return false;
    *number = strtoul(*at, &end, 10);
    *at = end + 1;
    return *end == ' ' && *number <= max;
}

/* Verifies the line's signature, which covers all its words, including the kind. */
static bool signature_holds(const struct cluster *c, const struct roster_line *line,
                            const uint8_t key[static KEY_SIZE])
{
    uint8_t bytes[ROSTER_SIGNED_MAX], signature[SIGNATURE_SIZE];
    const char *at = strchr(line->text, ' ') + 1;
    return hex_get(signature, SIGNATURE_SIZE, at, SIGNATURE_DIGITS) &&
           sign_holds(signature, key, bytes,
                      roster_signed_bytes(bytes, c, line->version, at + SIGNATURE_DIGITS + 1));
}

/* ---- relays ---------------------------------------------------------------------------------------------------- */

bool relay_line_read(struct relay_line *out, const char *text)
{
    const char *at = words_of(text, "relay");
    unsigned long id;
    memset(out, 0, sizeof *out);
    if (at == NULL || !take_number(&at, UINT16_MAX, &id) || id == MEMBER_NONE)
        return false;
    out->member = (member_id)id;
    if (strcmp(at, "-") == 0)
        return true;
    size_t n = strcspn(at, " ");
    int bad;
    out->listens = true;
    return at[n] == ' ' && address_parse(&out->at, at, n, false) &&
           address_unusable(&out->at, 1, &bad) == NULL &&
           hex_get(out->key, KEY_SIZE, at + n + 1, strlen(at + n + 1));
}

bool relay_is_allowed(const struct cluster_member *m)
{
    return m->member.role == ROLE_WITNESS || m->member.role == ROLE_OBSERVER ||
           (m->member.role == ROLE_DATABASE && address_any_name(m->mesh, m->n_mesh));
}

enum relay_signed relay_line_signed(const struct cluster *c, const struct roster_line *line)
{
    const struct cluster_member *m = cluster_member(c, line->id);
    if (m == NULL || role_is_person(m->member.role))
        return RELAY_SIGNED_BY_NOBODY;
    /* A database server may run a relay only while it has a host name, which it may have lost since it signed. */
    bool counts = !m->member.revoked && relay_is_allowed(m);
    if (signature_holds(c, line, m->member.key))
        return counts ? RELAY_SIGNED : RELAY_SIGNED_BEFORE;
    for (int i = 0; i < m->member.n_former; i++)
        if (signature_holds(c, line, m->member.former[i].key))
            return i == 0 && member_rotates(&m->member) && counts ? RELAY_SIGNED : RELAY_SIGNED_BEFORE;
    return RELAY_SIGNED_BY_NOBODY;
}

void relay_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct roster *r,
                member_id id, const struct address *at, const uint8_t relay[static KEY_SIZE],
                const struct key *key)
{
    char words[ROSTER_LINE_SIZE], place[ADDRESS_TEXT_SIZE], hex[KEY_DIGITS + 1];
    hex_put(hex, relay, KEY_SIZE);
    if (at != NULL)
        snprintf(words, sizeof words, "relay %u %s %s", (unsigned)id, address_print(place, at), hex);
    else
        snprintf(words, sizeof words, "relay %u -", (unsigned)id);
    roster_sign_words(line, c, words, roster_version(r, ROSTER_RELAY, id) + 1, key);
}

static int by_member(const void *a, const void *b)
{
    const struct relay_line *x = a, *y = b;
    return (int)x->member - (int)y->member;
}

int relays_of_roster(struct relay_line *out, int max, const struct roster *r)
{
    int n = 0;
    for (int i = 0; i < r->n && n < max; i++)
        n += r->line[i].kind == ROSTER_RELAY && relay_line_read(&out[n], r->line[i].text) && out[n].listens;
    qsort(out, (size_t)n, sizeof *out, by_member);
    return n;
}

/* ---- site keys ("door" lines) ---------------------------------------------------------------------------------- */

bool site_key_line_read(struct site_key_line *out, const char *text)
{
    const char *at = words_of(text, "door");
    unsigned long who, number;
    memset(out, 0, sizeof *out);
    if (at == NULL || !take_number(&at, UINT16_MAX, &who) || !take_number(&at, UINT32_MAX, &number) ||
        number == 0)
        return false;
    size_t n = strcspn(at, " ");
    if (n >= sizeof out->site)
        return false;
    out->who = (member_id)who;
    out->number = (uint32_t)number;
    memcpy(out->site, at, n);
    for (at += n; *at == ' ' && out->n_keys < 2; at += 1 + KEY_DIGITS)
        if (strlen(at) < 1 + KEY_DIGITS || !hex_get(out->keys[out->n_keys++], KEY_SIZE, at + 1, KEY_DIGITS))
            return false;
    return *at == '\0' && cluster_name_valid(out->site);
}

bool site_key_line_same(const struct roster_line *a, const struct roster_line *b)
{
    struct site_key_line x, y;
    return site_key_line_read(&x, a->text) && site_key_line_read(&y, b->text) && strcmp(x.site, y.site) == 0;
}

bool site_key_line_holds(const struct cluster *c, const struct roster_line *line, bool judges,
                         struct problem *why)
{
    struct site_key_line site_key;
    if (!site_key_line_read(&site_key, line->text))
        return problem_fact(why, "malformed site key entry");
    const struct cluster_member *m = cluster_member(c, site_key.who);
    bool is_admin = m && m->member.role == ROLE_ADMIN && !(judges && m->member.revoked);
    if (site_key.who != MEMBER_NONE && !is_admin) {
        problem_fact(why, "rejected a change to a site's key for application hosts, because it was signed by "
                          "an operator without permission");
        return problem_detail(
            why, "The key is unchanged. Only an admin can run \"pgmesh hosts key\" to change it.");
    }
    if (signature_holds(c, line, m ? m->member.key : c->root))
        return true;
    problem_fact(why, "rejected a change to a site's key for application hosts, because its "
                      "signature is invalid");
    return problem_detail(
        why, "The roster entry was modified after it was signed, or belongs to another cluster.");
}

uint64_t site_keys_version(const struct roster *r)
{
    uint64_t highest = r->sites_floor;
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == ROSTER_DOOR && r->line[i].version > highest)
            highest = r->line[i].version;
    return highest + 1;
}

void site_key_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                   const struct site_key_line *site_key, uint64_t version, const struct key *key)
{
    char words[ROSTER_LINE_SIZE], hex[KEY_DIGITS + 1];
    int n = snprintf(words, sizeof words, "door %u %u %s", (unsigned)site_key->who,
                     (unsigned)site_key->number, site_key->site);
    for (int i = 0; i < site_key->n_keys; i++) {
        hex_put(hex, site_key->keys[i], KEY_SIZE);
        n += snprintf(words + n, sizeof words - (size_t)n, " %s", hex);
    }
    roster_sign_words(line, c, words, version, key);
}

static int by_site(const void *a, const void *b)
{
    const struct site_key_line *x = a, *y = b;
    return strcmp(x->site, y->site);
}

int site_keys_of_roster(struct site_key_line out[static HOST_SITES_MAX], const struct roster *r)
{
    int n = 0;
    for (int i = 0; i < r->n && n < HOST_SITES_MAX; i++)
        n += r->line[i].kind == ROSTER_DOOR && site_key_line_read(&out[n], r->line[i].text);
    qsort(out, (size_t)n, sizeof *out, by_site);
    return n;
}

void site_key_derive(uint8_t secret[static KEY_SIZE], uint8_t public[static KEY_SIZE],
                     const struct key *admin, const char *site, uint32_t number)
{
    struct {
        char domain[16];
        uint8_t admin[SECRET_SIZE];
        uint8_t number[4];
        char site[NAME_SIZE];
    } from = {.domain = "pgmesh door v1"};
    static_assert(sizeof from == 16 + SECRET_SIZE + 4 + NAME_SIZE, "no byte between them");
    memcpy(from.admin, admin->secret.b, SECRET_SIZE);
    for (int i = 0; i < 4; i++)
        from.number[i] = (uint8_t)(number >> (24 - 8 * i));
    snprintf(from.site, sizeof from.site, "%s", site);
    sign_hash(secret, &from, sizeof from);
    keys_curve_base(public, secret);
    keys_wipe(&from, sizeof from);
}

void site_key_proof(uint8_t proof[static HOSTS_PROOF_SIZE], const struct cluster_id *cluster,
                    const uint8_t secret[static KEY_SIZE], const uint8_t public[static KEY_SIZE])
{
    struct {
        char domain[16];
        uint8_t cluster[CLUSTER_ID_SIZE];
        uint8_t shared[KEY_SIZE];
    } from = {.domain = "pgmesh proof v1"};
    uint8_t hash[HASH_SIZE];
    memset(proof, 0, HOSTS_PROOF_SIZE);
    if (!keys_curve_shared(from.shared, secret, public))
        return;
    memcpy(from.cluster, cluster->b, CLUSTER_ID_SIZE);
    sign_hash(hash, &from, sizeof from);
    memcpy(proof, hash, HOSTS_PROOF_SIZE);
    keys_wipe(&from, sizeof from);
}
