/* config.c: pgmesh config: chooses the subcommand. */
#include <string.h>

#include "mesh/cli/init/adopt.h"
#include "mesh/cli/pgconf/configcheck.h"
#include "mesh/io/util/text.h"

int command_config(struct inspect *x)
{
    static const char *const verbs[] = {"check", "show", "sample"};
    const char *verb;
    int code = EXIT_OK, got = args_next(x, &verb, &code);
    if (got == ARGS_STOP)
        return code;
    if (got == ARGS_END)
        return usage(x, "a subcommand is required",
                     "Use \"config check FILE...\", \"config show FILE\" or \"config sample\".");
    if (strcmp(verb, "check") == 0)
        return configcheck_check(x);
    if (strcmp(verb, "show") == 0)
        return configcheck_show(x);
    if (strcmp(verb, "sample") == 0)
        return configcheck_sample(x);
    if (strcmp(verb, "adopt") == 0)
        return adopt_host(x);
    return usage(x, text("unknown subcommand \"%s\"", verb), text_suggest(verb, verbs, 3));
}
