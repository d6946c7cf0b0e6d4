/* host_memory.c: see host_memory.h. */
#include "mesh/io/system/host_memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"

static void apply_limit(int64_t *bytes, const char *cgroup, const char *name)
{
    char path[2 * FILE_PATH_SIZE], text[32];
    snprintf(path, sizeof path, "/sys/fs/cgroup%s/%s", cgroup, name);
    file_tree_read_start(path, text, sizeof text);

    int64_t limit = strtoll(text, NULL, 10);
    if (limit > 0 && limit < *bytes)
        *bytes = limit;
}

int64_t host_memory_find_bytes(void)
{
    static const char unified[] = "0::";
    char line[FILE_PATH_SIZE];
    int64_t bytes = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
    apply_limit(&bytes, "/memory", "memory.limit_in_bytes"); /* a container under cgroup v1 */

    FILE *cgroups = fopen("/proc/self/cgroup", "re");
    if (!cgroups)
        return bytes;

    /* The limits of all parents apply too. */
    while (fgets(line, sizeof line, cgroups)) {
        if (strncmp(line, unified, strlen(unified)) != 0)
            continue;
        char *cgroup = line + strlen(unified);
        for (char *end = strchr(cgroup, '\n'); end; end = strrchr(cgroup, '/')) {
            *end = '\0';
            apply_limit(&bytes, cgroup, "memory.max");
            apply_limit(&bytes, cgroup, "memory.high");
        }
    }

    fclose(cgroups);
    return bytes;
}
