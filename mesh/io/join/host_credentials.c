/* host_credentials.c: see host_credentials.h. */
#include "mesh/io/join/host_credentials.h"

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

#include <stdlib.h>
#include <string.h>

enum { SITE_KEY_MAX = 8 * 1024, WORDS_MAX = 4 };
static const char heading[] = "pgmesh-door 1";

static bool take_hex(uint8_t *to, size_t n, const char *word)
{
    return hex_get(to, n, word, strlen(word));
}

static bool take_name(char to[static NAME_SIZE], const char *word)
{
    snprintf(to, NAME_SIZE, "%s", word);
    return cluster_name_valid(word);
}

static bool take_relay(struct host_site_key *d, char *const word[static WORDS_MAX])
{
    struct host_relay *r = &d->relays[d->n_relays];
    int bad;
    if (d->n_relays == HOST_RELAYS_MAX || !take_name(r->site, word[1]) ||
        !address_parse(&r->at, word[2], strlen(word[2]), false) || address_unusable(&r->at, 1, &bad) ||
        !take_hex(r->key, KEY_SIZE, word[3]))
        return false;
    d->n_relays++;
    return true;
}

/* Words that a kind of line does not have are "". */
static bool take_line(struct host_site_key *d, char *line, unsigned *seen)
{
    static const char *const kinds[] = {"cluster", "root", "site", "secret", "relay"};
    char none[] = "", *word[WORDS_MAX] = {none, none, none, none};

    if (text_split(line, " \t", word, WORDS_MAX) > WORDS_MAX)
        return false;

    /* Only "relay" may be repeated. */
    int kind = text_find(word[0], kinds, sizeof kinds / sizeof *kinds);
    if (kind < 0 || (kind < 4 && *seen & 1u << kind))
        return false;
    *seen |= 1u << kind;

    switch (kind) {
    case 0: return take_hex(d->cluster.b, CLUSTER_ID_SIZE, word[1]) && take_name(d->name, word[2]);
    case 1: return take_hex(d->root, KEY_SIZE, word[1]);
    case 2: return take_name(d->site, word[1]);
    case 3: return take_hex(d->secret, KEY_SIZE, word[1]);
    default: return take_relay(d, word);
    }
}

/* The next line, without the blanks and the CR that an editor may have put at its end. */
static char *next_line(char **rest)
{
    char *line = strsep(rest, "\n");
    for (size_t n = line ? strlen(line) : 0; n > 0 && strchr(" \t\r", line[n - 1]); n--)
        line[n - 1] = '\0';
    return line;
}

bool host_credentials_read(const char *path, struct host_site_key *d, struct problem *err)
{
    size_t n;
    char *text = file_read(path, FILE_SECRET | FILE_TEXT | FILE_SERVICES, SITE_KEY_MAX, &n, err),
         *rest = text;
    unsigned seen = 0;
    int number = 1;
    memset(d, 0, sizeof *d);
    if (!text)
        return err->hint[0] ? false
                            : problem_hint(err, "Run \"pgmesh hosts join\" on this host, with the token that "
                                                "\"pgmesh hosts key\" prints.");

    bool good = strcmp(next_line(&rest), heading) == 0;
    while (good && rest != NULL) {
        char *line = next_line(&rest);
        number++;
        good = *line == '\0' || take_line(d, line, &seen);
    }
    keys_wipe(text, n);
    free(text);

    if (!good) {
        problem_fact_at(err, path, number, "the file was not written by \"pgmesh hosts join\"");
        return problem_hint(err, "Run \"pgmesh hosts join\" again, with the token that \"pgmesh hosts key\" "
                                 "prints.");
    }
    return seen == 0x1f || problem_fact_at(err, path, 0,
                                           "the file lacks one of the required lines: cluster, root, site, "
                                           "secret or relay");
}

bool host_credentials_write(const char *path, const struct host_site_key *d, struct problem *err)
{
    char id[2 * CLUSTER_ID_SIZE + 1], key[2 * KEY_SIZE + 1], at[ADDRESS_TEXT_SIZE], *text = NULL;
    size_t n = 0;
    FILE *f = open_memstream(&text, &n);
    if (!f)
        return problem_fact(err, "out of memory");

    hex_put(id, d->cluster.b, CLUSTER_ID_SIZE);
    fprintf(f, "%s\ncluster %s %s\n", heading, id, d->name);
    hex_put(key, d->root, KEY_SIZE);
    fprintf(f, "root %s\nsite %s\n", key, d->site);
    hex_put(key, d->secret, KEY_SIZE);
    fprintf(f, "secret %s\n", key);
    for (int i = 0; i < d->n_relays; i++) {
        hex_put(key, d->relays[i].key, KEY_SIZE);
        fprintf(f, "relay %s %s %s\n", d->relays[i].site, address_print(at, &d->relays[i].at), key);
    }

    bool good = fclose(f) == 0 && file_replace(path, text, n, 0600, err);
    keys_wipe(key, sizeof key);
    if (text)
        keys_wipe(text, n);
    free(text);
    return good;
}

bool host_credentials_opens(const struct host_site_key *d, const struct cluster *c, const struct roster *r)
{
    return memcmp(&c->id, &d->cluster, sizeof c->id) == 0 &&
           memcmp(roster_first_root(r, c), d->root, KEY_SIZE) == 0;
}
