#include "node/pg/archive/pg_archive_places.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"

enum { BLOCK = 65536, PLACES_MAX = 16 };

#define COMMAND_ENDS ";&|(`\n"
#define WORD_ENDS    COMMAND_ENDS " \t'\"<>)="
#define KEYWORDS     "!|{|if|then|elif|else"
/* These programs make no copy of a file that they are given. */
#define READERS \
    "test|[|cmp|diff|echo|printf|logger|ls|stat|sync|chmod|basename|cksum|md5sum|sha1sum|sha256sum"

bool pg_archive_places_compare(const char *one, const char *other)
{
    static char a[BLOCK], b[BLOCK]; /* used only by the archive thread */
    int in = open(one, O_RDONLY | O_CLOEXEC | O_NOFOLLOW),
        with = open(other, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    ssize_t n = -1, m = 0;
    while (in >= 0 && with >= 0) {
        n = read(in, a, sizeof a);
        m = read(with, b, sizeof b);
        if (n <= 0 || n != m || memcmp(a, b, (size_t)n) != 0)
            break;
    }
    close(in);
    close(with);
    return n == 0 && m == 0;
}

/* Copies the next word, and sets *begins_command if a new shell command begins before it. */
static bool read_word(const char **at, char word[static FILE_PATH_SIZE], bool *begins_command)
{
    size_t skipped = strspn(*at, WORD_ENDS), n = strcspn(*at + skipped, WORD_ENDS);

    if (strcspn(*at, COMMAND_ENDS) < skipped)
        *begins_command = true;
    snprintf(word, FILE_PATH_SIZE, "%.*s", (int)n, *at + skipped);
    *at += skipped + n;
    return n > 0;
}

static int count_copies(const char *command)
{
    char word[FILE_PATH_SIZE];
    bool begins_command = true, is_reader = false;
    int n = 0;

    while (read_word(&command, word, &begins_command)) {
        if (begins_command && text_choice(KEYWORDS, word) < 0) {
            is_reader = text_choice(READERS, basename(word)) >= 0;
            begins_command = false;
        }
        n += !is_reader && strstr(word, "%p");
    }
    return n;
}

/* Finds the file `name` at the place that `word` stands for, which is a pattern or a directory. */
static bool find_copy(const char *word, const char *name, char path[static FILE_PATH_SIZE], struct stat *st)
{
    bool fits = strstr(word, "%f") ? run_expand_command(path, FILE_PATH_SIZE, word, "f", &name)
                                   : file_path(path, word, name);

    return fits && stat(path, st) == 0 && S_ISREG(st->st_mode) && st->st_size > 0;
}

static bool is_plain_copy(const char *path, const char *data_dir, const char *name)
{
    char original[PATH_MAX];

    snprintf(original, sizeof original, "%s/pg_wal/%s", data_dir, name);
    return pg_archive_places_compare(path, original);
}

static bool is_among(const struct stat *files, int n, const struct stat *file)
{
    for (int i = 0; i < n; i++)
        if (files[i].st_dev == file->st_dev && files[i].st_ino == file->st_ino)
            return true;
    return false;
}

bool pg_archive_places_have(const char *command, const char *data_dir, const char *accepted, const char *name,
                            char lacking[static FILE_PATH_SIZE])
{
    char word[FILE_PATH_SIZE], model[FILE_PATH_SIZE];
    struct stat places[PLACES_MAX], st;
    int n = 0, n_copies = count_copies(command);
    bool begins_command;

    while (n < PLACES_MAX && read_word(&command, word, &begins_command)) {
        if (word[0] != '/' || !find_copy(word, accepted, model, &st) || is_among(places, n, &st))
            continue;
        places[n++] = st;

        /* A compressed copy cannot be compared. */
        if (!find_copy(word, name, lacking, &st) ||
            (is_plain_copy(model, data_dir, accepted) && !is_plain_copy(lacking, data_dir, name)))
            return false;
    }

    lacking[0] = '\0';
    return n_copies <= 1 || n >= n_copies;
}
