#define _GNU_SOURCE /* open_memstream, scandir */
#include "node/pg/server/pg_config_include.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DEPTH_MAX = 10 /* PostgreSQL's own */, PATH_SIZE = 4096, LONGEST = 16 << 20 };

static bool put_file(FILE *out, const char *path, int depth);

/* PostgreSQL refuses a missing include, so the text must differ from that without the include. */
static void put_missing(FILE *out, const char *path)
{
    fprintf(out, "# could not be included: %s\n", path);
}

/* A pipe or a device is not waited for. */
static FILE *open_regular(const char *path)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size <= LONGEST)
        return fdopen(fd, "r");
    if (fd >= 0)
        close(fd);
    return NULL;
}

static int is_configuration(const struct dirent *d)
{
    size_t n = strlen(d->d_name);
    return d->d_name[0] != '.' && n > 5 && strcmp(d->d_name + n - 5, ".conf") == 0;
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static void put_folder(FILE *out, const char *path, int depth)
{
    struct dirent **names;
    char file[PATH_SIZE];
    int n = scandir(path, &names, is_configuration, compare_names);
    for (int i = 0; i < n; i++) {
        if (snprintf(file, sizeof file, "%s/%s", path, names[i]->d_name) < (int)sizeof file)
            put_file(out, file, depth);
        free(names[i]);
    }
    if (n >= 0)
        free(names);
    else
        put_missing(out, path);
}

/* Does the line say `word` 'NAME'?  The name is relative to the folder of the file that it is in. */
static bool names_file(const char *line, const char *word, const char *in, char path[static PATH_SIZE])
{
    size_t n = strlen(word);
    const char *slash = strrchr(in, '/');
    line += strspn(line, " \t");
    if (strncasecmp(line, word, n) != 0 || !strchr(" \t='", line[n]) || !line[n])
        return false;
    line += n + strspn(line + n, " \t=");
    bool quoted = *line == '\'';
    line += quoted;
    int length = (int)strcspn(line, quoted ? "'\n" : " \t\r\n#");
    int folder = *line == '/' || !slash ? 0 : (int)(slash - in) + 1;
    return snprintf(path, PATH_SIZE, "%.*s%.*s", folder, in, length, line) < PATH_SIZE;
}

static bool put_file(FILE *out, const char *path, int depth)
{
    char *line = NULL, other[PATH_SIZE];
    size_t room = 0;
    FILE *f = depth < DEPTH_MAX ? open_regular(path) : NULL;
    while (f && getline(&line, &room, f) >= 0) {
        if (names_file(line, "include_dir", path, other))
            put_folder(out, other, depth + 1);
        else if (names_file(line, "include_if_exists", path, other))
            put_file(out, other, depth + 1);
        else if (!names_file(line, "include", path, other))
            fprintf(out, "%s%s", line, strchr(line, '\n') ? "" : "\n");
        else if (!put_file(out, other, depth + 1))
            put_missing(out, other);
    }
    free(line);
    if (f)
        fclose(f);
    return f != NULL;
}

char *pg_config_include_read(const char *path)
{
    char *text = NULL;
    size_t n;
    if (access(path, F_OK) < 0)
        return NULL;
    FILE *out = open_memstream(&text, &n);
    if (!out)
        return NULL;
    put_file(out, path, 0);
    fclose(out);
    return text;
}
