#include "mesh/io/util/name.h"

#include <string.h>

#include "policy/base.h"

bool cluster_name_valid(const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-");

    return name[0] >= 'a' && name[0] <= 'z' && name[n] == '\0' && n < NAME_SIZE;
}
