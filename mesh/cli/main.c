/* main.c: reads the command line of pgmesh, and runs the command that it names. */
#include "mesh/cli/aliases.h"
#include "mesh/cli/commands.h"
#include "mesh/cli/common/order.h"
#include "mesh/io/system/process.h"

#include <string.h>

static int help(struct inspect *x)
{
    struct output *o = &x->out;
    output_text(o, 0, "pgmesh monitors and controls a PostgreSQL cluster through one of its members.");
    output_blank(o);
    output_text(o, 0, "usage: pgmesh COMMAND [OPTIONS]");
    for (int i = 0; i < commands_count; i++) {
        const char *heading = commands_find_heading(commands[i].name);
        if (heading != NULL) {
            output_blank(o);
            output_text(o, 0, "%s", heading);
        }
        output_text(o, 14, "  %-11s %s", commands[i].name, commands[i].summary);
    }
    output_blank(o);
    output_text(o, 0,
                "\"pgmesh COMMAND --help\" explains a command, with examples. \"pgmesh help patronictl\" "
                "(or repmgr, pg_autoctl) lists the equivalents of that tool's commands. \"pgmesh help "
                "TOPIC\" points to the manual for a topic such as backup. \"pgmesh --version\" prints the "
                "version.");
    output_blank(o);
    output_text(o, 0,
                "The member to connect to is taken from --control SOCKET, --config FILE, $PGMESH_CONFIG or "
                "/etc/pgmesh/pgmesh.conf.");
    output_blank(o);
    output_text(o, 0,
                "Exit codes: 0 success, 1 refused or failed, 2 invalid usage, 3 no member reachable, "
                "4 no primary or no quorum, 5 permission denied, 6 unknown or ambiguous name, "
                "7 wrong cluster, 8 cluster state has changed, 9 awaiting approval. "
                "\"ready\" has its own: 0 ready, 1 degraded, 2 not ready.");
    return EXIT_OK;
}

static int unknown_command(struct inspect *x, const char *name)
{
    const char *next = x->at + 1 < x->argc && x->argv[x->at + 1][0] != '-' ? x->argv[x->at + 1] : NULL;
    const char *near = aliases_hint(name, next);
    return usage(x, text("unknown command \"%s\"", name), near != NULL ? near : commands_suggest(name));
}

/* A complaint about the first argument already comes in the form that the last one asks for. */
static bool wants_json(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], "--output=json") == 0 ||
            (i + 1 < argc && strcmp(argv[i + 1], "json") == 0 &&
             (strcmp(argv[i], "--output") == 0 || strcmp(argv[i], "-o") == 0)))
            return true;
    return false;
}

static int print_version(struct output *o)
{
    output_text(o, 0, "pgmesh %s", PGMESH_VERSION);
    return EXIT_OK;
}

static int run(int argc, char **argv)
{
    static char option[] = "--help";
    struct inspect x = {.argc = argc, .argv = argv, .at = 1};
    int code = EXIT_OK;
    output_begin(&x.out, stdout, stderr);
    x.out.json = wants_json(argc, argv);
    while (x.at < argc && argv[x.at][0] == '-') {
        if (strcmp(argv[x.at], "--version") == 0) {
            return print_version(&x.out);
        }
        if (!args_common(&x, &code))
            return code;
        if (strcmp(argv[x.at - 1], "--help") == 0)
            return help(&x);
    }
    if (x.at < argc && strcmp(argv[x.at], "help") == 0 && x.at + 1 < argc) {
        const char *topic = commands_find(argv[x.at + 1]) == NULL ? aliases_topic(argv[x.at + 1]) : NULL;
        if (aliases_tell(&x.out, argv[x.at + 1]))
            return EXIT_OK;
        if (topic != NULL) {
            output_text(&x.out, 0, "%s", topic);
            return EXIT_OK;
        }
        const char *ours = commands_find(argv[x.at + 1]) == NULL ? aliases_command(argv[x.at + 1]) : NULL;
        argv[x.at] = ours != NULL ? (char *)ours : argv[x.at + 1];
        argv[x.at + 1] = option;
    }
    if (x.at >= argc || strcmp(argv[x.at], "help") == 0) {
        help(&x);
        return x.at >= argc ? EXIT_USAGE : EXIT_OK;
    }
    if (strcmp(argv[x.at], "version") == 0)
        return print_version(&x.out);
    const struct command_row *command = commands_find(argv[x.at]);
    if (command == NULL)
        return unknown_command(&x, argv[x.at]);
    x.command = command;
    x.at++;
    code = command->run(&x);
    order_close(x.order);
    return code;
}

int main(int argc, char **argv)
{
    process_begin();
    process_no_core();
    return process_end("pgmesh", run(argc, argv));
}
