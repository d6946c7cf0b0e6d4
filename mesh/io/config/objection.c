/* objection.c: see objection.h. */
#include "mesh/io/config/objection.h"

#include <stdlib.h>

bool objection_check_none(const char *state_dir, struct problem *why)
{
    char *objection = file_read_in(state_dir, "reload.objection", FILE_PUBLIC, FILE_TEXT_MAX, NULL);
    bool good = objection == NULL || problem_fact(why, "%s", objection);
    free(objection);
    return good;
}
