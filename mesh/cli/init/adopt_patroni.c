#include "mesh/cli/init/adopt_patroni.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/util/file.h"

#define PADDING " \t\"'"

static bool is_in_comment(const char *yaml, const char *at)
{
    while (at > yaml && *at != '\n' && *at != '#')
        at--;
    return *at == '#';
}

const char *adopt_patroni_find_value(const char *yaml, const char *key)
{
    static char value[FILE_PATH_SIZE];

    value[0] = '\0';
    for (const char *at = strstr(yaml, key); at != NULL; at = strstr(at + 1, key)) {
        const char *colon = at + strlen(key) + strspn(at + strlen(key), PADDING);

        if (*colon != ':' || (at > yaml && !strchr(PADDING "\n{,", at[-1])) || is_in_comment(yaml, at))
            continue;

        const char *start = colon + 1 + strspn(colon + 1, PADDING);
        snprintf(value, sizeof value, "%.*s", (int)strcspn(start, PADDING "\r\n,}#"), start);
    }
    return value;
}

bool adopt_patroni_is_on(const char *yaml, const char *key)
{
    const char *value = adopt_patroni_find_value(yaml, key);

    return strcasecmp(value, "true") == 0 || strcasecmp(value, "yes") == 0 || strcasecmp(value, "on") == 0 ||
           strcmp(value, "1") == 0;
}

static bool names_directory(const char *yaml, const char *data_dir)
{
    struct stat named, ours;

    return stat(adopt_patroni_find_value(yaml, "data_dir"), &named) == 0 && stat(data_dir, &ours) == 0 &&
           named.st_dev == ours.st_dev && named.st_ino == ours.st_ino;
}

char *adopt_patroni_read_config(const char *data_dir)
{
    glob_t files = {0};
    char *found = NULL;
    int matches = 0;

    glob("/etc/patroni{,/*}.{yml,yaml}", GLOB_BRACE, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        char *yaml = file_read(files.gl_pathv[i], FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL);

        if (yaml != NULL && names_directory(yaml, data_dir) && ++matches == 1)
            found = yaml;
        else
            free(yaml);
    }
    globfree(&files);

    /* We cannot tell which of several is in use. */
    if (matches == 1)
        return found;
    free(found);
    return NULL;
}

bool adopt_patroni_has_strict_mode(const char *settings)
{
    bool is_synchronous = adopt_patroni_is_on(settings, "synchronous_mode") ||
                          strcmp(adopt_patroni_find_value(settings, "synchronous_mode"), "quorum") == 0;

    return is_synchronous && adopt_patroni_is_on(settings, "synchronous_mode_strict");
}

bool adopt_patroni_is_strict(const char *data_dir)
{
    char path[FILE_PATH_SIZE];

    if (!file_path(path, data_dir, "patroni.dynamic.json"))
        return false;
    char *settings = file_read(path, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL);
    if (settings == NULL)
        return false;

    bool is_strict = adopt_patroni_has_strict_mode(settings);
    free(settings);
    return is_strict;
}
