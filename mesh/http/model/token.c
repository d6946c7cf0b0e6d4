#include "mesh/http/model/token.h"

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/file.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/util/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { LINE_SIZE = 256 };

const char *token_role_name(enum token_role role)
{
    switch (role) {
    case TOKEN_NOBODY: return "nobody";
    case TOKEN_VIEWER: return "viewer";
    case TOKEN_OPERATOR: return "operator";
    case TOKEN_ADMIN: return "admin";
    }
    return "nobody";
}

/* NAME:ROLE, of n characters. */
static bool parse_who(struct token *t, const char *text, size_t n)
{
    const char *colon = memchr(text, ':', n);
    size_t name = colon ? (size_t)(colon - text) : 0, role = n - name - 1;
    if (colon == NULL || name >= sizeof t->name)
        return false;
    memcpy(t->name, text, name);
    t->name[name] = '\0';
    t->role = TOKEN_NOBODY;
    for (int r = TOKEN_VIEWER; r <= TOKEN_ADMIN; r++)
        if (strlen(token_role_name((enum token_role)r)) == role &&
            strncasecmp(colon + 1, token_role_name((enum token_role)r), role) == 0)
            t->role = (enum token_role)r;
    return t->role != TOKEN_NOBODY && cluster_name_valid(t->name);
}

static bool parse_line(struct tokens *tokens, const char *typed, size_t typed_n)
{
    char line[LINE_SIZE];
    size_t n = 0;
    /* blanks around a field mean nothing; within a name they are a slip */
    for (size_t i = 0; i < typed_n && n < sizeof line; i++) {
        size_t rest = i + strspn(typed + i, " \t");
        if (rest == i || (n > 0 && line[n - 1] != ':' && rest < typed_n && typed[rest] != ':'))
            line[n++] = typed[i];
    }
    char *colon = memrchr(line, ':', n);
    if (colon == NULL || n == sizeof line || tokens->n == TOKENS_MAX)
        return false;
    for (char *c = colon + 1; c < line + n; c++) /* "Cert", and what PowerShell's Get-FileHash prints */
        *c = (char)tolower((unsigned char)*c);
    struct token *t = &tokens->of[tokens->n];
    size_t who = (size_t)(colon - line);
    t->certificate = n - who - 1 == 4 && strncmp(colon + 1, "cert", 4) == 0;
    if (!parse_who(t, line, who) ||
        (!t->certificate && !hex_get(t->hash, sizeof t->hash, colon + 1, n - who - 1)))
        return false;
    for (int i = 0; i < tokens->n; i++)
        if (strcmp(tokens->of[i].name, t->name) == 0 && tokens->of[i].certificate == t->certificate)
            return false;
    tokens->n++;
    return true;
}

bool token_parse(const char *text, const char *path, struct tokens *tokens, struct problem *err)
{
    char line[2 * LINE_SIZE];
    int number = 0;
    memset(tokens, 0, sizeof *tokens);
    while (text_next_line(line, sizeof line, &text)) {
        const char *bare = text_bare(line);
        number++;
        if (*bare != '\0' && !parse_line(tokens, bare, strlen(bare))) {
            problem_fact(err, "%s:%d: invalid token entry", path, number);
            problem_detail(
                err,
                "Each line must be NAME:ROLE:HASH, or NAME:ROLE:cert for a client certificate. Names must "
                "be unique, and at most %d lines are allowed. ROLE is viewer, operator or admin, and HASH "
                "is a SHA-256 in 64 hex digits.",
                TOKENS_MAX);
            return problem_hint(err, "\"pgmesh-http --make-token NAME:ROLE\" creates such a line.");
        }
    }
    return true;
}

bool token_read(const char *path, struct tokens *tokens, struct problem *err)
{
    memset(tokens, 0, sizeof *tokens);
    if (path[0] == '\0')
        return true;
    char *text = file_read(path, FILE_SECRET | FILE_TEXT, 64 * 1024, NULL, err);
    bool good = text != NULL && token_parse(text, path, tokens, err);
    free(text);
    return good;
}

const struct token *token_find(const struct tokens *tokens, const char *token)
{
    uint8_t hash[HASH_SIZE];
    const struct token *found = NULL;
    size_t n = strnlen(token, TOKEN_MAX + 1);
    if (n < TOKEN_MIN || n > TOKEN_MAX)
        return NULL;
    keys_sha256(hash, token, n);
    for (int i = 0; i < tokens->n; i++)
        if (keys_equal(hash, tokens->of[i].hash, sizeof hash) && !tokens->of[i].certificate)
            found = &tokens->of[i];
    return found;
}

const struct token *token_of_certificate(const struct tokens *tokens, const char *name)
{
    for (int i = 0; i < tokens->n; i++)
        if (tokens->of[i].certificate && strcmp(tokens->of[i].name, name) == 0)
            return &tokens->of[i];
    return NULL;
}

const char *token_of_header(const char *header)
{
    if (header == NULL || strncasecmp(header, "Bearer ", 7) != 0)
        return NULL;
    header += 7;
    return header + strspn(header, " ");
}

bool token_make(const char *who, struct problem *err)
{
    struct token t;
    uint8_t random[32];
    char text[2 * sizeof random + 1], hash[2 * HASH_SIZE + 1];
    if (!parse_who(&t, who, strlen(who))) {
        problem_fact(err, "invalid NAME:ROLE \"%.60s\"", who);
        return problem_hint(err, "The role is viewer, operator or admin; for example alice:operator.");
    }
    keys_random(random, sizeof random);
    hex_put(text, random, sizeof random);
    keys_sha256(t.hash, text, strlen(text));
    hex_put(hash, t.hash, sizeof t.hash);
    printf(
        "token for %s (give it to that user; do not store it on this server):\n    %s\n"
        "line for the http_tokens file:\n    %s:%s:%s\n",
        t.name, text, t.name, token_role_name(t.role), hash);
    return true;
}
