#include "mesh/io/util/file.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_link(const char *path, int rules, struct problem *err)
{
    problem_fact(err, "could not open \"%s\": it is a symbolic link", path);
    return problem_hint(err, "%s must not be a symbolic link. Specify the file itself.",
                        rules & FILE_SECRET ? "A file that contains a secret" : "This file");
}

/* Root meets the files of services, which could not start any more if their files changed hands. */
static bool is_anothers(const char *path, const struct stat *st, struct problem *err)
{
    const struct passwd *owner = getpwuid(st->st_uid);
    problem_fact(err, "\"%s\" is owned by another user", path);
    problem_detail(err, "It is owned by uid %u, but must be owned by root or by the current user (uid %u).",
                   (unsigned)st->st_uid, (unsigned)geteuid());
    if (geteuid() == 0 && owner != NULL)
        return problem_hint(err,
                            "Do not change the file's owner. Run the command as that user: runuser -u %s "
                            "-- COMMAND",
                            owner->pw_name);
    return problem_hint(err, "The file's owner could modify it. Use your own copy, or run the command as "
                             "the file's owner.");
}

static bool judge(const char *path, int rules, size_t max, const struct stat *st, struct problem *err)
{
    if (!S_ISREG(st->st_mode))
        return problem_fact(err, "\"%s\" is not a regular file", path);
    if (st->st_uid != 0 && st->st_uid != geteuid() && !((rules & FILE_SERVICES) && geteuid() == 0))
        return is_anothers(path, st, err);
    if (st->st_mode & S_IWOTH) {
        problem_fact(err, "\"%s\" is writable by all users", path);
        return problem_hint(err, "Remove that permission: chmod o-w %s", path);
    }
    if ((rules & FILE_SECRET) && (st->st_mode & (S_IRWXG | S_IRWXO))) {
        problem_fact(err, "\"%s\" is readable by other users", path);
        problem_detail(err, "The file has mode %04o, but contains a secret.", (unsigned)st->st_mode & 07777);
        return problem_hint(err, "Restrict access to the file: chmod 0600 %s", path);
    }
    if ((uint64_t)st->st_size > max) {
        problem_fact(err, "\"%s\" is too large", path);
        return problem_detail(err, "It has %lld bytes, and the maximum is %zu.", (long long)st->st_size, max);
    }
    return true;
}

/* Up to max bytes; one more is asked for, to notice a file that grew after it was looked at. */
static char *slurp(int fd, const char *path, size_t max, size_t *n, struct problem *err)
{
    size_t room = 4096, used = 0;
    char *text = malloc(room + 1);
    for (;;) {
        ssize_t got = text ? read(fd, text + used, room - used) : -1;
        if (got < 0 && text && errno == EINTR)
            continue;
        if (got < 0) {
            int why = errno;
            problem_fact(err, "could not read \"%s\": %s", path, strerror(errno));
            free(text);
            errno = why;
            return NULL;
        }
        used += (size_t)got;
        if (used > max) {
            problem_fact(err, "\"%s\" is too large", path);
            free(text);
            errno = 0;
            return NULL;
        }
        if (got == 0)
            break;
        if (used == room) {
            char *more = realloc(text, (room *= 2) + 1);
            if (more == NULL)
                free(text);
            text = more;
        }
    }
    text[used] = '\0';
    *n = used;
    return text;
}

size_t file_mark(const char *text, size_t n)
{
    return n >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

/* PowerShell's > and Notepad's "Unicode": a mark of two bytes, or every other byte 0. */
static bool is_utf16(const char *text, size_t n)
{
    bool marked = n >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0);
    return marked || (n >= 4 && (text[0] == '\0') != (text[1] == '\0') &&
                      (text[0] == '\0') == (text[2] == '\0') && (text[1] == '\0') == (text[3] == '\0'));
}

static bool judge_text(const char *path, const char *text, size_t n, struct problem *err)
{
    if (is_utf16(text, n)) {
        problem_fact(err, "\"%s\" is in UTF-16", path);
        return problem_hint(err, "Save it as UTF-8 (in PowerShell: Set-Content -Encoding utf8).");
    }
    if (memchr(text, '\0', n) == NULL)
        return true;
    problem_fact(err, "\"%s\" contains a NUL byte", path);
    return problem_hint(err, "It is not a text file, or it was damaged.");
}

/* Lines that end with CR alone, as old Macs' programs and some exports write them. */
static void end_lines(char *text, size_t n)
{
    if (memchr(text, '\n', n) != NULL)
        return;
    for (char *cr = text; (cr = memchr(cr, '\r', n - (size_t)(cr - text))) != NULL;)
        *cr = '\n';
}

static char *read_open(int fd, const char *path, int rules, size_t max, size_t *n, struct problem *err)
{
    struct stat st;
    if (fstat(fd, &st) != 0) {
        problem_fact(err, "could not stat \"%s\": %s", path, strerror(errno));
        return NULL;
    }
    errno = 0;
    char *text =
        (rules & FILE_ANYBODYS) || judge(path, rules, max, &st, err) ? slurp(fd, path, max, n, err) : NULL;
    if (text == NULL || !(rules & FILE_TEXT))
        return text;
    if (!judge_text(path, text, *n, err)) {
        errno = 0;
        free(text);
        return NULL;
    }
    if (rules & FILE_MARKED)
        return text;
    end_lines(text, *n);
    size_t mark = file_mark(text, *n);
    memmove(text, text + mark, *n + 1 - mark);
    *n -= mark;
    return text;
}

char *file_read(const char *path, int rules, size_t max, size_t *n, struct problem *err)
{
    bool itself = rules & (FILE_SECRET | FILE_ITSELF);
    int flags = (itself ? O_NOFOLLOW : 0) | (rules & FILE_ANYBODYS ? 0 : O_NONBLOCK);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | flags);
    if (fd < 0) {
        int why = errno;
        if (errno == ELOOP && itself)
            is_link(path, rules, err);
        else
            problem_fact(err, "could not open \"%s\": %s", path, strerror(errno));
        errno = why;
        return NULL;
    }
    size_t unused;
    char *text = read_open(fd, path, rules, max, n ? n : &unused, err);
    file_close(fd);
    return text;
}

char *file_read_in(const char *directory, const char *name, int rules, size_t max, size_t *n)
{
    char path[FILE_PATH_SIZE];
    return file_path(path, directory, name) ? file_read(path, rules, max, n, NULL) : NULL;
}

char *file_read_regular(const char *path, int rules, size_t max, size_t *n)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) ? file_read(path, rules, max, n, NULL) : NULL;
}

bool file_path(char out[static FILE_PATH_SIZE], const char *folder, const char *path)
{
    int n = path[0] == '/' ? snprintf(out, FILE_PATH_SIZE, "%s", path)
                           : snprintf(out, FILE_PATH_SIZE, "%s/%s", folder, path);
    return n < FILE_PATH_SIZE;
}

bool file_state_path(char out[static FILE_PATH_SIZE], const char *state_dir, const char *name,
                     struct problem *err)
{
    return file_path(out, state_dir, name) || problem_fact(err, "the path of the state directory is too long");
}

static bool replace(const char *path, const void *bytes, size_t n, mode_t mode, bool sync,
                    struct problem *err)
{
    char temporary[FILE_PATH_SIZE + 8];
    snprintf(temporary, sizeof temporary, "%s.tmp", path);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, mode);
    if (fd < 0)
        return problem_fact(err, "could not create \"%s\": %s", temporary, strerror(errno));
    bool good = fchmod(fd, mode) == 0 && file_write_all(fd, bytes, n) && (!sync || fsync(fd) == 0);
    int why = errno;
    close(fd);
    if (good && rename(temporary, path) != 0)
        good = false, why = errno;
    if (!good) {
        unlink(temporary);
        return problem_fact(err, "could not write \"%s\": %s", path, strerror(why));
    }
    if (sync && !file_tree_sync_parent(path))
        return problem_fact(err, "could not sync the directory of \"%s\": %s", path, strerror(errno));
    return true;
}

bool file_replace(const char *path, const void *bytes, size_t n, mode_t mode, struct problem *err)
{
    return replace(path, bytes, n, mode, true, err);
}

bool file_replace_at_once(const char *path, const void *bytes, size_t n, mode_t mode, struct problem *err)
{
    return replace(path, bytes, n, mode, false, err);
}

bool file_rename(const char *from, const char *to, struct problem *err)
{
    if (rename(from, to) != 0)
        return problem_fact(err, "could not rename \"%s\" to \"%s\": %s", from, to, strerror(errno));
    return file_tree_sync_parent(to) ||
           problem_fact(err, "could not sync the directory of \"%s\": %s", to, strerror(errno));
}
