/* Makes jq 1.6 start several times faster.  tests/lib/jq.sh loads this library into jq.
 *
 * At every start, jq 1.6 binds each of its built-in definitions to all the others, which takes 40 ms and is most
 * of what a test's question costs.  This library blanks out the definitions that the program cannot reach, before
 * jq parses them.  The program is still compiled and run by jq, so its answers are the same.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <dlfcn.h>
#include <stdint.h>
#include <string.h>

#define DEFINITIONS_MOST 512

/* The first members of jq 1.6's struct locfile. */
struct source {
    uint64_t file_name[2];
    char *text;
    int length;
};

struct definition {
    char *text; /* It begins with "def ". */
    size_t length, name_length;
    bool needed;
};

typedef int parse_function(struct source *source, void *block);
parse_function jq_parse, jq_parse_library;

static struct definition definitions[DEFINITIONS_MOST];
static size_t n_definitions;
static const struct source *program;

static bool has_word(const char *text, size_t length, const char *word)
{
    return memmem(text, length, word, strlen(word)) != NULL;
}

static size_t measure_name(const char *at, const char *end)
{
    size_t n = 0;
    while (at + n < end && (isalnum((unsigned char)at[n]) || at[n] == '_'))
        n++;
    return n;
}

/* Only the outermost definitions begin in the first column. */
static bool find_definitions(const struct source *library)
{
    char *end = library->text + library->length;
    for (char *at = library->text; at; at = memmem(at, (size_t)(end - at), "\ndef ", 5)) {
        if (n_definitions == DEFINITIONS_MOST)
            return false;
        at += *at == '\n';
        if (n_definitions > 0)
            definitions[n_definitions - 1].length -= (size_t)(end - at);
        definitions[n_definitions++] =
            (struct definition){at, (size_t)(end - at), measure_name(at + 4, end), false};
    }
    return true;
}

/* Any word of the text may be a call, even one in a string: keeping too much only costs time. */
static void mark_needed(const char *text, size_t length) /* NOLINT(misc-no-recursion) */
{
    for (const char *at = text; at < text + length;) {
        size_t n = measure_name(at, text + length);
        for (struct definition *d = definitions; n > 0 && d < definitions + n_definitions; d++)
            if (!d->needed && d->name_length == n && memcmp(d->text + 4, at, n) == 0) {
                d->needed = true;
                mark_needed(d->text, d->length);
            }
        at += n > 0 ? n : 1;
    }
}

static void drop_unneeded(const struct source *library)
{
    /* The parser turns operators into calls of these. */
    static const char implied[] = "recurse _assign _modify error";
    if (!find_definitions(library))
        return;
    mark_needed(implied, strlen(implied));
    mark_needed(program->text, (size_t)program->length);
    for (size_t i = 0; i < n_definitions; i++)
        if (!definitions[i].needed)
            memset(definitions[i].text, ' ', definitions[i].length);
}

int jq_parse(struct source *source, void *block)
{
    program = source;
    return ((parse_function *)dlsym(RTLD_NEXT, "jq_parse"))(source, block);
}

/* A module, or the file ~/.jq, is parsed before the built-in definitions and may call any of them.  Later releases of
 * jq, which have jv_number_has_literal(), start quickly by themselves. */
int jq_parse_library(struct source *source, void *block)
{
    static const char first[] = "def halt_error:";
    if (program && !dlsym(RTLD_DEFAULT, "jv_number_has_literal") && source->length > (int)strlen(first) &&
        memcmp(source->text, first, strlen(first)) == 0 &&
        !has_word(program->text, (size_t)program->length, "builtins"))
        drop_unneeded(source);
    program = NULL;
    return ((parse_function *)dlsym(RTLD_NEXT, "jq_parse_library"))(source, block);
}
