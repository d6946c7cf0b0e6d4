/* cut.so: stops the agent just before each rename or removal of a major upgrade or a restore, the first time that it comes.
 *
 * Loaded by LD_PRELOAD.  Nothing happens until the directory named by CUT_STEPS exists.  Each step leaves a file there, so an agent that
 * is started again gets one step further.  CUT_ALSO has more names to stop at, such as ",data.old.drop,". */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_step(const char *name)
{
    static const char *const names[] = {"hand.record", "data", "data.old"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    char word[300];
    const char *also = getenv("CUT_ALSO");
    snprintf(word, sizeof word, ",%s,", name);
    return also && strstr(also, word);
}

/* Appends the job that a record names, such as "restore made", and whether roles are owed. Other files have neither. */
static void describe_record(char *out, size_t size, const char *path)
{
    char text[4096] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? 0 : read(fd, text, sizeof text - 1);
    if (fd >= 0)
        close(fd);
    const char *job = n > 0 ? strstr(text, "\njob ") : NULL;
    if (job)
        snprintf(out + strlen(out), size - strlen(out), "[%.*s%s]", (int)strcspn(job + 5, "\n"), job + 5,
                 strstr(text, "\nowes_roles ") ? " roles" : "");
}

/* A write of the record is told from others by the job before and after it. */
static void stop_before(const char *verb, const char *content, const char *target)
{
    char path[512];
    const char *steps = getenv("CUT_STEPS"), *name = strrchr(target, '/');
    if (!steps || !name || !is_step(name + 1) || !strstr(program_invocation_name, "pgmesh-node") ||
        access(content, F_OK) < 0)
        return;
    snprintf(path, sizeof path, "%s/%s %s ", steps, verb, name + 1);
    describe_record(path, sizeof path, target);
    describe_record(path, sizeof path, content);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return;
    close(fd);
    (void)raise(SIGSTOP);
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): these replace the C library's */
int rename(const char *from, const char *to)
{
    stop_before("rename", from, to);
    return (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

int unlink(const char *path)
{
    stop_before("unlink", path, path);
    return (int)syscall(SYS_unlinkat, AT_FDCWD, path, 0);
}

/* This stops a standby that is in the middle of linking its table files. */
int linkat(int from_at, const char *from, int to_at, const char *to, int flags)
{
    static int calls;
    if (strncmp(to, "base/", 5) == 0 && ++calls == 9)
        stop_before("link", "/dev/null", "/relation");
    return (int)syscall(SYS_linkat, from_at, from, to_at, to, flags);
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
