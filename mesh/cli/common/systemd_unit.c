#include "mesh/cli/common/systemd_unit.h"

#include <dirent.h>
#include <stdbool.h>
#include <string.h>

#include "mesh/cli/common/output.h"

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
    DIR *dir = opendir(folder);
    int n = 0;
    for (struct dirent *e; dir != NULL && (e = readdir(dir)) != NULL;) {
        const char *at = strchr(e->d_name, '@'), *end = at ? strstr(at, ".service") : NULL;
        bool ours = strncmp(e->d_name, "pgmesh-", 7) == 0 && strncmp(e->d_name, "pgmesh-http@", 12) != 0 &&
                    strncmp(e->d_name, "pgmesh-relay@", 13) != 0;
        if (!ours || end == NULL ||
            (near != NULL && !path_names_member(near, at + 1, (size_t)(end - at - 1))))
            continue;
        found = text("%.*s", (int)(end - e->d_name), e->d_name);
        n++;
    }
    if (dir != NULL)
        closedir(dir);
    return n == 1 ? found : NULL;
}
