/* roster_sign.c: writes and signs new roster lines. */
#include "mesh/io/cluster/roster.h"

#include "mesh/wire/big_endian.h"

#include <stdio.h>
#include <string.h>

static const char prefix[] = "pgmesh roster v1";
static_assert(sizeof prefix + CLUSTER_ID_SIZE + 8 + ROSTER_LINE_SIZE <= ROSTER_SIGNED_MAX,
              "room for all of it");

const char *roster_find_words(const char *line)
{
    const char *at = strchr(line, ' ');
    at = at ? strchr(at + 1, ' ') : NULL;
    return at ? at + 1 : "";
}

size_t roster_signed_bytes(uint8_t out[static ROSTER_SIGNED_MAX], const struct cluster *c, uint64_t version,
                           const char *words)
{
    uint8_t *p = out;
    size_t n = strnlen(words, ROSTER_LINE_SIZE);
    memcpy(p, prefix, sizeof prefix);
    p += sizeof prefix;
    memcpy(p, c->id.b, sizeof c->id.b);
    p = big_endian_put(p + sizeof c->id.b, version, 8);
    memcpy(p, words, n);
    return (size_t)(p - out) + n;
}

void roster_sign_words(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const char *words,
                       uint64_t version, const struct key *key)
{
    uint8_t bytes[ROSTER_SIGNED_MAX], signature[SIGNATURE_SIZE];
    char hex[2 * SIGNATURE_SIZE + 1];
    sign_make(signature, &key->secret, bytes, roster_signed_bytes(bytes, c, version, words));
    hex_put(hex, signature, sizeof signature);
    snprintf(line, ROSTER_LINE_SIZE, "%llu %s %s", (unsigned long long)version, hex, words);
}

void roster_sign_member(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                        const struct cluster_member *m, uint64_t version, const struct key *root)
{
    char words[ROSTER_LINE_SIZE];
    cluster_member_line(words, sizeof words, m);
    roster_sign_words(line, c, words, version, root);
}

void roster_sign_revocation(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id id,
                            uint64_t version, const struct key *root)
{
    char words[32];
    snprintf(words, sizeof words, "revoke %u", (unsigned)id);
    roster_sign_words(line, c, words, version, root);
}

void roster_sign_reform(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct reform *f,
                        uint64_t version, const struct key *root)
{
    char words[128], hash[2 * HASH_SIZE + 1];
    hex_put(hash, f->hash, HASH_SIZE);
    snprintf(words, sizeof words, "reform %u %016llx %s", (unsigned)f->epoch, (unsigned long long)f->nonce,
             hash);
    roster_sign_words(line, c, words, version, root);
}

void roster_sign_data(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct renewal *r,
                      uint64_t version, const struct key *root)
{
    char words[64];
    snprintf(words, sizeof words, "data %llu %llu", (unsigned long long)r->from, (unsigned long long)r->to);
    roster_sign_words(line, c, words, version, root);
}

void roster_sign_two_persons(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                             enum two_persons when, uint64_t version, const struct key *root)
{
    char words[32];
    snprintf(words, sizeof words, "two-persons %s", cluster_two_persons_name(when));
    roster_sign_words(line, c, words, version, root);
}

void roster_sign_retirement(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id id,
                            uint64_t round, uint64_t version, const struct key *key)
{
    char words[64];
    snprintf(words, sizeof words, "retire %u %llu", (unsigned)id, (unsigned long long)round);
    roster_sign_words(line, c, words, version, key);
}

void roster_sign_again(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                       const struct roster_line *of, uint64_t version, const struct key *root)
{
    roster_sign_words(line, c, roster_find_words(of->text), version, root);
}

void roster_sign_root(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                      const uint8_t next[static KEY_SIZE], uint64_t version, const struct key *root)
{
    char words[8 + 2 * KEY_SIZE] = "root ";
    hex_put(words + 5, next, KEY_SIZE);
    roster_sign_words(line, c, words, version, root);
}

uint64_t roster_version(const struct roster *r, enum roster_kind kind, member_id id)
{
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == kind && r->line[i].id == id)
            return r->line[i].version;
    return 0;
}
