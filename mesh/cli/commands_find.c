/* commands_find.c: looks up a command, and the heading under which the help lists it. */
#include "mesh/cli/commands.h"

#include <string.h>

const char *commands_find_heading(const char *command)
{
    static const struct {
        const char *first, *heading;
    } groups[] = {
        {"status", "Monitor the cluster:"},  {"switchover", "Do planned maintenance:"},
        {"show", "Change settings:"},        {"doctor", "Investigate a problem:"},
        {"failover", "Repair the cluster:"}, {"init", "Create, extend or upgrade a cluster:"},
        {"operator", "Manage access:"},      {"completion", "Set up the shell:"},
    };
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++)
        if (strcmp(groups[i].first, command) == 0)
            return groups[i].heading;
    return NULL;
}

const struct command_row *commands_find(const char *name)
{
    for (int i = 0; i < commands_count; i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    return NULL;
}
