#include "node/connect/pg_conninfo.h"

#include <errno.h>
#include <libpq-fe.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"

static bool may_have_data(const struct config *c)
{
    char path[FILE_PATH_SIZE];
    return !file_path(path, c->data_dir, "PG_VERSION") || access(path, F_OK) == 0 || errno != ENOENT;
}

bool pg_conninfo_check_follow(const struct config *c, struct problem *err)
{
    char *error = NULL;
    if (c->bootstrap != CONFIG_BOOTSTRAP_FOLLOW || may_have_data(c))
        return true;
    PQconninfoFree(PQconninfoParse(c->follow_from, &error));
    if (error == NULL)
        return true;
    problem_fact_at(err, c->file, 0, "\"follow_from\" is not a valid connection string: %.*s",
                    (int)strcspn(error, "\n"), error);
    PQfreemem(error);
    return problem_hint(err,
                        "Write it, or --from of \"pgmesh init\", as in 'host=10.0.1.1 user=replicator'.");
}
