#include "mesh/cli/common/systemd_unit.h"

#include <string.h>

#include "mesh/cli/common/output.h"
#include "mesh/io/util/listing.h"

/* Is `member`, of n characters, one of the names between slashes? */
static bool path_names_member(const char *path, const char *member, size_t n)
{
    for (const char *p = path; *p != '\0'; p += strspn(p, "/")) {
        size_t length = strcspn(p, "/");
        if (length == n && memcmp(p, member, n) == 0)
            return true;
        p += length;
    }
    return false;
}

const char *service_of_member(const char *folder, const char *near)
{
    const char *found = NULL;
    struct listing units = listing_open(folder, "");
    int n = 0;
    for (const char *name; (name = listing_next(&units));) {
        const char *at = strchr(name, '@'), *end = at ? strstr(at, ".service") : NULL;
        bool ours = strncmp(name, "pgmesh-", 7) == 0 && strncmp(name, "pgmesh-http@", 12) != 0 &&
                    strncmp(name, "pgmesh-relay@", 13) != 0;
        if (!ours || end == NULL ||
            (near != NULL && !path_names_member(near, at + 1, (size_t)(end - at - 1))))
            continue;
        found = text("%.*s", (int)(end - name), name);
        n++;
    }
    return listing_close(&units) && n == 1 ? found : NULL;
}
