/* parameter_word.c: see parameter_word.h. */
#include "mesh/cli/pgconf/parameter_word.h"

#include <string.h>

#include "mesh/cli/pgconf/lint.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/config/parameter_text.h"
#include "mesh/wire/wire_text.h"

static int check_name(struct inspect *x, const struct parameter_change *change, const char *name)
{
    const char *why = parameter_barred(name);
    const struct lint *known = lint_find(name);

    if (strcasecmp(name, HBA_RESULT_NAME) == 0 || roster_hba_is_part(name))
        return output_fail(&x->out, EXIT_REFUSED, text("\"%s\" is not a parameter", name), NULL,
                           "Use \"pgmesh hba\" to change the pg_hba rules of the whole cluster.");
    if (why != NULL)
        return output_fail(&x->out, EXIT_REFUSED, text("\"%s\" cannot be set for the whole cluster", name),
                           text("%c%s.", why[0] - 32, why + 1),
                           known != NULL ? known->instead
                                         : "\"pgmesh config sample\" shows the options of pgmesh.");
    if (known != NULL && known->fatal)
        return output_fail(&x->out, EXIT_REFUSED, text("\"%s\" is a setting of %s", name, known->where), NULL,
                           known->instead);

    if (parameters_find(&change->wanted, name) != NULL)
        return usage(x, text("\"%s\" is specified twice", name), NULL);
    return change->wanted.n < PARAMETER_LIST_MAX
               ? EXIT_OK
               : usage(x, "too many parameters in one command", text("The limit is %d.", PARAMETER_LIST_MAX));
}

/* Copies the name from the first `n` bytes of an argument, without blanks around it and without the "pg." of node.conf. */
static void read_name(char name[static CONFIG_PARAMETER_NAME_SIZE], const char *word, size_t n)
{
    char typed[4 * CONFIG_PARAMETER_NAME_SIZE];
    snprintf(typed, sizeof typed, "%.*s", n < sizeof typed ? (int)n : 0, word);
    text_plain_blanks(typed);

    const char *start = text_skip_blanks(typed);
    if (strncmp(start, "pg.", 3) == 0)
        start += 3;
    n = strlen(start);
    while (n > 0 && strchr(" \t\r\n", start[n - 1]) != NULL)
        n--;

    snprintf(name, CONFIG_PARAMETER_NAME_SIZE, "%.*s", n < CONFIG_PARAMETER_NAME_SIZE ? (int)n : 0, start);
}

/* Reads an argument such as "max_connections=300", or a line of postgresql.conf. */
int parameter_word_read(struct inspect *x, struct parameter_change *change, const char *word, bool set)
{
    char name[CONFIG_PARAMETER_NAME_SIZE], value[PGCONF_VALUE_SIZE] = "";
    const char *sign = strchr(word, '=');
    if (set != (sign != NULL))
        return usage(
            x, set ? text("\"%s\" has no value", word) : text("\"%s\" must be given without a value", word),
            set ? "Use NAME=VALUE, for example: pgmesh set max_connections=300" : "Use pgmesh unset NAME.");

    read_name(name, word, strcspn(word, "="));
    int code = check_name(x, change, name);
    if (code != EXIT_OK)
        return code;

    const char *why = sign != NULL ? parameter_text_read(value, name, word) : NULL;
    if (why != NULL)
        return output_fail(&x->out, EXIT_REFUSED, text("invalid value for \"%s\"", name), why,
                           text("Quote the value as in postgresql.conf: pgmesh set \"%s = 'VALUE'\"", name));
    if (strlen(value) >= CONFIG_PARAMETER_SIZE || !wire_text_valid(value, strlen(value)))
        return output_fail(
            &x->out, EXIT_REFUSED, text("invalid value for \"%s\"", name),
            text("A value must be a single line of at most %d bytes, in UTF-8 and without tabs.",
                 CONFIG_PARAMETER_SIZE - 1),
            NULL);

    parameter_change_add(change, name, set ? value : NULL);
    return EXIT_OK;
}
