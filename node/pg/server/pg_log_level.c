#include "node/pg/server/pg_log_level.h"

#include <stddef.h>
#include <string.h>

static bool begins_with(const char *message, const char *const *beginnings)
{
    for (; *beginnings; beginnings++)
        if (strncmp(message, *beginnings, strlen(*beginnings)) == 0)
            return true;
    return false;
}

bool pg_log_level_as_usual(const char *message)
{
    static const char *const beginnings[] = {"starting PostgreSQL", "listening on ", "redirecting log output",
                                             "skipping missing configuration file", "database system ",
                                             "startup process (PID", "shutting down", "terminating any other",
                                             /* These report an unused pg_hba rule, which is no error. */
                                             "hostssl record cannot match", "hostgssenc record cannot match",
                                             NULL};
    return begins_with(message, beginnings);
}

bool pg_log_level_to_session(const char *message)
{
    static const char *const beginnings[] = {"the database system is ",
                                             "connection to client lost",
                                             "terminating ",
                                             "could not connect to the primary",
                                             "could not start WAL streaming",
                                             "could not receive data from WAL stream",
                                             "could not send data to WAL stream",
                                             "no pg_hba.conf entry",
                                             "sorry, too many clients",
                                             NULL};
    return begins_with(message, beginnings);
}

bool pg_log_level_as_summary(const char *message)
{
    static const char *const beginnings[] = {"could not load pg_hba.conf", "could not load /",
                                             "could not create any ", NULL};
    const char *errors = strstr(message, "contains errors");
    return begins_with(message, beginnings) || (errors && errors < strchrnul(message, '\n'));
}
