#include "mesh/io/util/name.h"

#include <ctype.h>
#include <string.h>

#include "policy/base.h"

bool cluster_name_valid(const char *name)
{
    size_t n = strlen(name);
    if (n == 0 || n >= NAME_SIZE || !islower((unsigned char)name[0]))
        return false;
    for (size_t i = 1; i < n; i++)
        if (!islower((unsigned char)name[i]) && !isdigit((unsigned char)name[i]) && name[i] != '_' &&
            name[i] != '-')
            return false;
    return true;
}
