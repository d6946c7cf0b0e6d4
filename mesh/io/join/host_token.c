/* host_token.c: see host_token.h.
 *
 *   LENGTH2 CHECK4 ID16 ROOT32 SECRET32 NAME SITE N, and N times: SITE HOST:PORT KEY32
 *
 * LENGTH is that of everything, CHECK the beginning of a hash over what follows it; a text is its length in one byte, and its bytes. */
#include "mesh/io/join/host_token.h"

#include "mesh/io/cluster/cluster.h"

#include <string.h>

enum { HEAD = 6, BYTES_MAX = HOST_LINE_SIZE * 3 / 4 - 16 };
static const char prefix[] = "pgmh1-";

struct bytes {
    uint8_t at[BYTES_MAX];
    size_t n, used;
    bool bad;
};

static void put_bytes(struct bytes *b, const void *from, size_t n)
{
    b->bad = b->bad || b->n + n > sizeof b->at;
    if (b->bad)
        return;
    memcpy(b->at + b->n, from, n);
    b->n += n;
}

static void put_text(struct bytes *b, const char *text)
{
    uint8_t n = (uint8_t)strlen(text);
    put_bytes(b, &n, 1);
    put_bytes(b, text, n);
}

static void get_bytes(struct bytes *b, void *to, size_t n)
{
    b->bad = b->bad || b->used + n > b->n;
    if (b->bad)
        memset(to, 0, n);
    else
        memcpy(to, b->at + b->used, n);
    b->used += b->bad ? 0 : n;
}

static void get_text(struct bytes *b, char *to, size_t size)
{
    uint8_t n = 0;
    get_bytes(b, &n, 1);
    b->bad = b->bad || n >= size;
    if (!b->bad)
        get_bytes(b, to, n);
    to[b->bad ? 0 : n] = '\0';
}

static void get_name(struct bytes *b, char to[static NAME_SIZE])
{
    get_text(b, to, NAME_SIZE);
    b->bad = b->bad || !cluster_name_valid(to);
}

static void check_of(uint8_t check[static 4], const struct bytes *b)
{
    uint8_t hash[HASH_SIZE];
    sign_hash(hash, b->at + HEAD, b->n - HEAD);
    memcpy(check, hash, 4);
}

static void replace_character(char *text, char from, char to)
{
    for (char *p = text; *p; p++)
        if (*p == from)
            *p = to;
}

void host_token_put(char out[static HOST_LINE_SIZE], const struct host_site_key *d)
{
    struct bytes b = {.n = HEAD};
    char at[ADDRESS_TEXT_SIZE];
    uint8_t n = (uint8_t)d->n_relays;

    put_bytes(&b, d->cluster.b, CLUSTER_ID_SIZE);
    put_bytes(&b, d->root, KEY_SIZE);
    put_bytes(&b, d->secret, KEY_SIZE);
    put_text(&b, d->name);
    put_text(&b, d->site);
    put_bytes(&b, &n, 1);
    for (int i = 0; i < d->n_relays; i++) {
        put_text(&b, d->relays[i].site);
        put_text(&b, address_print(at, &d->relays[i].at));
        put_bytes(&b, d->relays[i].key, KEY_SIZE);
    }

    out[0] = '\0';
    if (b.bad)
        return;

    b.at[0] = (uint8_t)(b.n >> 8);
    b.at[1] = (uint8_t)b.n;
    check_of(b.at + 2, &b);

    /* The token uses the URL-safe alphabet of base64, without padding. */
    memcpy(out, prefix, sizeof prefix);
    base64_put(out + sizeof prefix - 1, HOST_LINE_SIZE - sizeof prefix, b.at, b.n);
    replace_character(out, '+', '-');
    replace_character(out, '/', '_');
    out[strcspn(out, "=")] = '\0';
    keys_wipe(&b, sizeof b);
}

static bool refuse_token(struct problem *err, const char *fact, const char *detail)
{
    problem_fact(err, "%s", fact);
    if (detail)
        problem_detail(err, "%s", detail);
    return problem_hint(err, "Copy the whole line that \"pgmesh hosts key --site SITE\" prints.");
}

/* The bytes behind the prefix; all of them, unchanged. */
static bool open_line(struct bytes *b, const char *line, struct problem *err)
{
    char text[HOST_LINE_SIZE + 4];
    size_t n = strlen(line);
    uint8_t check[4];
    if (n >= HOST_LINE_SIZE)
        return refuse_token(err, "the join token is too long", NULL);

    memcpy(text, line, n + 1);
    replace_character(text, '-', '+');
    replace_character(text, '_', '/');

    /* A cut line may end within a group of four: what can be read of it tells how long it was. */
    size_t whole = n % 4 == 1 ? n - 1 : n;
    text[whole] = '\0';
    for (size_t i = whole; i % 4 != 0; i++)
        memcpy(text + i, "=", 2);
    bool good = n % 4 != 1 && base64_get(b->at, sizeof b->at, &b->n, text);
    if (!good) {
        text[n / 4 * 4] = '\0';
        if (!base64_get(b->at, sizeof b->at, &b->n, text))
            b->n = 0;
    }
    keys_wipe(text, sizeof text);

    size_t length = b->n >= 2 ? (size_t)b->at[0] << 8 | b->at[1] : 0;
    if (b->n < HEAD || b->n < length)
        return refuse_token(err, "the join token is truncated",
                            length > HEAD ? "The end of the token is missing."
                                          : "Only the beginning of the token is present.");

    check_of(check, b);
    return (good && b->n == length && memcmp(check, b->at + 2, sizeof check) == 0) ||
           refuse_token(err, "the join token is corrupted", "A character was changed or added.");
}

bool host_token_get(struct host_site_key *d, const char *line, struct problem *err)
{
    struct bytes b = {.used = HEAD};
    char at[ADDRESS_TEXT_SIZE];
    uint8_t n = 0;
    memset(d, 0, sizeof *d);

    if (strncmp(line, prefix, 4) != 0)
        return refuse_token(err, "invalid join token for an application host",
                            "A join token starts with \"pgmh1-\".");
    if (strncmp(line, prefix, sizeof prefix - 1) != 0 && line[4] >= '2' && line[4] <= '9') {
        problem_fact(err, "the join token was created by a newer version of pgmesh");
        return problem_hint(err, "Upgrade the pgmesh packages on this host.");
    }
    if (strncmp(line, prefix, sizeof prefix - 1) != 0)
        return refuse_token(err, "the join token is corrupted", "It does not start with \"pgmh1-\".");

    if (!open_line(&b, line + sizeof prefix - 1, err)) {
        keys_wipe(&b, sizeof b);
        return false;
    }

    get_bytes(&b, d->cluster.b, CLUSTER_ID_SIZE);
    get_bytes(&b, d->root, KEY_SIZE);
    get_bytes(&b, d->secret, KEY_SIZE);
    get_name(&b, d->name);
    get_name(&b, d->site);
    get_bytes(&b, &n, 1);
    for (int i = 0; i < n && i < HOST_RELAYS_MAX && !b.bad; i++) {
        struct host_relay *r = &d->relays[d->n_relays++];
        get_name(&b, r->site);
        get_text(&b, at, sizeof at);
        get_bytes(&b, r->key, KEY_SIZE);
        b.bad = b.bad || !address_parse(&r->at, at, strlen(at), false);
    }

    bool good = !b.bad && n > 0 && n <= HOST_RELAYS_MAX && b.used == b.n;
    keys_wipe(&b, sizeof b);
    if (!good)
        keys_wipe(d, sizeof *d);
    return good || refuse_token(err, "the join token has invalid contents", NULL);
}
