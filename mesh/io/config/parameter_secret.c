/* parameter_secret.c: see parameter_secret.h. */
#include "mesh/io/config/parameter_secret.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "mesh/io/util/text.h"

/* Names run their words together, as in "apikey", so a sign counts anywhere in a word.  The ordinary words that
 * contain one are therefore listed. */
static const char *const signs[] = {"secret", "pass", "token", "key", "conninfo"};
static const char ordinary_words[] =
    "keyboard|keyboards|keyword|keywords|keypad|keynote|keyframe|keyspace|keystroke|keystrokes|hotkey|hotkeys|"
    "monkey|donkey|turkey|hockey|jockey|whiskey|"
    "bypass|bypassrls|compass|passage|passenger|passengers|passive|passed|passes|passing|passthrough|"
    "tokenize|tokenizer|secretary|secretariat";

static bool is_ordinary_word(const char *text, const char *at)
{
    char word[32];
    int length = 0;

    while (at > text && isalpha((unsigned char)at[-1]))
        at--;
    while (isalpha((unsigned char)at[length]))
        length++;

    snprintf(word, sizeof word, "%.*s", length, at);
    return text_choice(ordinary_words, word) >= 0;
}

static bool has_sign(const char *text)
{
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        for (const char *at = text; (at = strcasestr(at, signs[i])) != NULL; at++)
            if (!is_ordinary_word(text, at))
                return true;
    return false;
}

/* A URL can have its secret in the user's name, the path or the query. */
static bool has_url_details(const char *value)
{
    const char *host = strstr(value, "://");
    if (host == NULL)
        return false;

    const char *rest = host + strlen("://");
    while (isalnum((unsigned char)*rest) || (*rest != '\0' && strchr(".-:", *rest) != NULL))
        rest++;
    return *rest != '\0' && strcmp(rest, "/") != 0;
}

bool parameter_secret_is_likely(const char *name, const char *value)
{
    return strchr(name, '.') != NULL && (has_sign(name) || has_sign(value) || has_url_details(value));
}
