/* listing_fault.h: makes one chosen call of fdopendir() or readdir() in this program fail with EIO. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_LISTING_FAULT_H
#define PGMESH_TESTS_UNIT_SUPPORT_LISTING_FAULT_H

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>

static int listing_fault_in; /* The call with this number, counted from 1, fails.  0 means none. */

static bool listing_fault_is_due(void)
{
    if (listing_fault_in == 0 || --listing_fault_in > 0)
        return false;
    errno = EIO;
    return true;
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
DIR *fdopendir(int fd)
{
    DIR *(*real)(int);

    *(void **)&real = dlsym(RTLD_NEXT, "fdopendir");
    return listing_fault_is_due() ? NULL : real(fd);
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
struct dirent *readdir(DIR *dir)
{
    struct dirent *(*real)(DIR *);

    *(void **)&real = dlsym(RTLD_NEXT, sizeof(long) < sizeof(off_t) ? "readdir64" : "readdir");
    return listing_fault_is_due() ? NULL : real(dir);
}

/* Ends the fault, and tells whether the program got as far as the chosen call. */
static bool listing_fault_end(void)
{
    bool has_failed = listing_fault_in == 0;

    listing_fault_in = 0;
    return has_failed;
}

#endif
