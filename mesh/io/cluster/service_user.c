#include "mesh/io/cluster/service_user.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/run.h"

static struct config config;
static bool assumed;

/* The owner of the member's key, or of its state if the first key was removed after a rotation.  Both lie in directories that belong
 * to root.  False if we are to stay who we are; folder_open() then reports whatever is wrong. */
static bool find_user(const char *config_path, struct run_user *u)
{
    struct problem unused;
    struct stat st;
    if (geteuid() != 0 || !config_load(config_path, &config, &unused) ||
        (lstat(config.key_file, &st) < 0 && stat(config.state_dir, &st) < 0))
        return false;
    const struct passwd *owner = st.st_uid != 0 ? getpwuid(st.st_uid) : NULL;
    if (!owner)
        return false;
    *u = (struct run_user){.uid = owner->pw_uid, .gid = owner->pw_gid, .n_groups = RUN_GROUPS_MAX};
    if (getgrouplist(owner->pw_name, u->gid, u->groups, &u->n_groups) < 0)
        u->n_groups = RUN_GROUPS_MAX;
    return true;
}

static bool report_failure(const struct run_user *u, struct problem *err)
{
    return problem_fact(err, "could not switch to the member's user (uid %u): %s", (unsigned)u->uid,
                        strerror(errno));
}

struct folder *service_user_open_folder(const char *config_path, unsigned roles, struct problem *err)
{
    struct run_user u;
    gid_t gid = getegid(), groups[RUN_GROUPS_MAX];
    int n_groups = getgroups(RUN_GROUPS_MAX, groups);
    if (n_groups < 0 || !find_user(config_path, &u))
        return folder_open(config_path, roles, err);
    bool switched =
        (setgroups((size_t)u.n_groups, u.groups) == 0 && setegid(u.gid) == 0 && seteuid(u.uid) == 0) ||
        report_failure(&u, err);
    struct folder *f = switched ? folder_open(config_path, roles, err) : NULL;
    if (seteuid(0) < 0 || setegid(gid) < 0 || setgroups((size_t)n_groups, groups) < 0) {
        report_failure(&u, err);
        folder_close(&f);
    }
    return f;
}

/* That user may attach to the programs that we run, and could read a passphrase from our terminal through them. */
static void leave_terminal(void)
{
    int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return;
    sighandler_t before = signal(SIGHUP, SIG_IGN); /* A session leader is sent one. */
    ioctl(fd, TIOCNOTTY);
    signal(SIGHUP, before);
    close(fd);
}

static bool is_harmless(const char *entry)
{
    static const char *const kept[] = {"LANG=", "LC_", "TZ=", "NOTIFY_SOCKET=", "JOURNAL_STREAM="};
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        if (strncmp(entry, kept[i], strlen(kept[i])) == 0)
            return true;
    return false;
}

static void clean_environment(void)
{
    char **to = environ;
    for (char **from = environ; *from; from++)
        if (is_harmless(*from))
            *to++ = *from;
    *to = NULL;
}

/* The unit makes most directories read-only, and the writable ones mount points.  Without the right to enter, as in a container, there
 * is no such sandbox either.  The user wrote postmaster.pid, so only a process of that user's own is believed. */
static void enter_sandbox(uid_t uid)
{
    char path[FILE_PATH_SIZE];
    struct postmaster_pid file;
    struct stat st;
    if (!postmaster_pid_read(config.data_dir, &file))
        return;
    snprintf(path, sizeof path, "/proc/%d", (int)file.pid);
    int process = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (process < 0)
        return;
    bool theirs = fstat(process, &st) == 0 && st.st_uid == uid;
    int mounts = theirs ? openat(process, "ns/mnt", O_RDONLY | O_CLOEXEC) : -1;
    if (mounts >= 0) {
        setns(mounts, CLONE_NEWNS);
        close(mounts);
    }
    close(process);
}

bool service_user_become(const char *config_path, bool sandbox, struct problem *err)
{
    struct run_user u;
    if (!find_user(config_path, &u))
        return true;
    leave_terminal();
    clean_environment();
    close_range(3, ~0U, 0);
    if (sandbox)
        enter_sandbox(u.uid);
    assumed = true;
    return (setgroups((size_t)u.n_groups, u.groups) == 0 && setgid(u.gid) == 0 && setuid(u.uid) == 0) ||
           report_failure(&u, err);
}

bool service_user_is_assumed(void)
{
    return assumed;
}
