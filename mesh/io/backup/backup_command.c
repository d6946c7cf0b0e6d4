#include "mesh/io/backup/backup_command.h"

#include <stdlib.h>
#include <string.h>

#define SEPARATORS " '\";&|()`"

/* A word of the command.  Quotes separate words too, so that we see into the argument of ssh or "sh -c". */
struct word {
    const char *at;
    size_t length; /* 0 at the end of the command */
};

static struct word find_next(struct word previous)
{
    const char *at = previous.at + previous.length;

    at += strspn(at, SEPARATORS);
    return (struct word){at, strcspn(at, SEPARATORS)};
}

static struct word find_first(const char *command)
{
    return find_next((struct word){command, 0});
}

static bool begins_with(struct word w, const char *prefix)
{
    return strncmp(w.at, prefix, strlen(prefix)) == 0;
}

static bool is_word(struct word w, const char *text)
{
    return w.length == strlen(text) && begins_with(w, text);
}

/* A host, a user or a directory can have the program's name too, but is not followed by pgBackRest's arguments. */
static bool is_program(struct word w)
{
    static const char name[] = "pgbackrest";
    struct word next = find_next(w);

    if (w.length < strlen(name))
        return false;

    const char *base = w.at + w.length - strlen(name);
    return strncmp(base, name, strlen(name)) == 0 && (base == w.at || base[-1] == '/') &&
           w.at[w.length] == ' ' &&
           (begins_with(next, "--") || is_word(next, "backup") || is_word(next, "expire"));
}

/* Tells whether another command has begun between the two words, other than in parentheses. */
static bool is_in_next_command(struct word program, struct word w)
{
    int depth = 0;

    for (const char *p = program.at; p < w.at; p++) {
        depth += (*p == '(') - (*p == ')');
        if (depth <= 0 && (*p == ';' || *p == '|' || (p[0] == '&' && p[1] == '&')))
            return true;
    }
    return false;
}

/* Returns the first argument of `program` that is `name`, or begins with "name=". */
static struct word find_argument(struct word program, const char *name)
{
    struct word w = find_next(program);

    for (; w.length > 0 && !is_program(w) && !is_in_next_command(program, w); w = find_next(w))
        if (is_word(w, name) || (begins_with(w, name) && w.at[strlen(name)] == '='))
            return w;
    return (struct word){w.at, 0};
}

/* Returns the value of an option, in either of the forms "--name=value" and "--name value". */
static struct word find_value(struct word program, const char *name)
{
    struct word option = find_argument(program, name);
    size_t skip = strlen(name) + 1;

    if (option.length == 0)
        return option;
    if (option.length <= skip)
        return find_next(option);
    return (struct word){option.at + skip, option.length - skip};
}

static bool runs(struct word w, const char *action)
{
    return is_program(w) && find_argument(w, action).length > 0;
}

struct backup_tool backup_command_inspect(const char *command)
{
    int backups = 0, repository = 0;
    bool expires = false;

    for (struct word w = find_first(command); w.length > 0; w = find_next(w)) {
        if (runs(w, "expire")) {
            expires = true;
        } else if (runs(w, "backup")) {
            struct word number = find_value(w, "--repo");

            backups++;
            repository = number.length > 0 ? (int)strtol(number.at, NULL, 10) : 1;
        }
    }

    /* A variable can select the repository too. */
    if (strstr(command, "PGBACKREST_REPO="))
        repository = 0;

    return (struct backup_tool){.can_keep = backups > 0 && !expires,
                                .repository = backups == 1 ? repository : 0};
}

bool backup_command_is_plain(const char *command)
{
    return backup_command_inspect(command).can_keep && !strpbrk(command, ";|") && !strstr(command, "&&");
}

/* The command line overrides the environment, which ssh and sudo do not pass on either.  pgBackRest refuses an option that
 * is given twice, so the operator's own are replaced. */
void backup_command_rewrite(struct text *out, const char *command, bool is_full)
{
    const char *copied = command, *type = NULL;

    for (struct word w = find_first(command); w.length > 0; w = find_next(w)) {
        text_put(out, "%.*s", (int)(w.at - copied), copied);
        copied = w.at + w.length;

        if (w.at == type)
            text_put(out, "full");
        else if (type != NULL && type > w.at && type < copied)
            text_put(out, "--type=full");
        else if (begins_with(w, "--expire-auto") || is_word(w, "--no-expire-auto"))
            text_put(out, "--no-expire-auto");
        else
            text_put(out, "%.*s", (int)w.length, w.at);

        if (!runs(w, "backup"))
            continue;
        if (find_argument(w, "--expire-auto").length == 0 && find_argument(w, "--no-expire-auto").length == 0)
            text_put(out, " --no-expire-auto");

        struct word value = find_value(w, "--type");
        if (is_full && value.length == 0)
            text_put(out, " --type=full");
        else if (is_full && (is_word(value, "diff") || is_word(value, "incr")))
            type = value.at;
    }

    text_put(out, "%s", copied);
}
