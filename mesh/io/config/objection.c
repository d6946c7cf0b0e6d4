/* objection.c: see objection.h. */
#include "mesh/io/config/objection.h"

#include <stdlib.h>

bool objection_check_none(const char *state_dir, struct problem *why)
{
    char path[FILE_PATH_SIZE];
    char *objection = file_path(path, state_dir, "reload.objection")
                          ? file_read(path, FILE_PUBLIC, FILE_TEXT_MAX, NULL, NULL)
                          : NULL;
    bool good = objection == NULL || problem_fact(why, "%s", objection);
    free(objection);
    return good;
}
