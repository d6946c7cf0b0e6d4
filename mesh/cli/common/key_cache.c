/* key_cache.c: see key_cache.h. */
#include "mesh/cli/common/key_cache.h"

#include <linux/keyctl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

enum { KEEP_S = 15 * 60, SEED_SIZE = 32, KEY_FILE_MAX = 4096, HALVES = 2, NAME_ROOM = 128 };

/* The permissions to view, read, search and link, as keyrings(7) defines them: for the possessor, and for the owner. */
static const unsigned long permissions[HALVES] = {0x1b000000, 0x001b0000};

static bool is_off(void)
{
    const char *setting = getenv("PGMESH_KEY_CACHE");
    bool on = false;
    return setting != NULL && *setting != '\0' && !(text_on_off(&on, setting) && on);
}

/* The names depend on the file's content, so a new passphrase must be typed again. */
static bool name_halves(char names[static HALVES][NAME_ROOM], const char *path)
{
    uint8_t hash[HASH_SIZE];
    char hex[2 * HASH_SIZE + 1];
    size_t n;
    char *file = file_read(path, FILE_SECRET | FILE_TEXT, KEY_FILE_MAX, &n, NULL);
    if (file == NULL)
        return false;
    keys_sha256(hash, file, n);
    keys_wipe(file, n);
    free(file);
    hex_put(hex, hash, sizeof hash);
    for (int i = 0; i < HALVES; i++)
        snprintf(names[i], NAME_ROOM, "pgmesh:%u:%d:%s:%d", (unsigned)geteuid(), (int)getsid(0), hex, i);
    return true;
}

/* Naming the session keyring in a request that writes would give a process without one a new keyring, which ends with it. */
static long find_keyring(void)
{
    return syscall(SYS_keyctl, (long)KEYCTL_GET_KEYRING_ID, (long)KEY_SPEC_SESSION_KEYRING, 0L);
}

bool key_cache_find(const char *path, struct key *k)
{
    char names[HALVES][NAME_ROOM];
    uint8_t half[HALVES][SEED_SIZE] = {{0}};
    if (!name_halves(names, path))
        return false;

    bool found = !is_off();
    for (int i = 0; i < HALVES; i++) {
        long id =
            syscall(SYS_keyctl, (long)KEYCTL_SEARCH, (long)KEY_SPEC_SESSION_KEYRING, "user", names[i], 0L);
        if (id >= 0 && is_off())
            syscall(SYS_keyctl, (long)KEYCTL_INVALIDATE, id);
        found = found && id >= 0 &&
                syscall(SYS_keyctl, (long)KEYCTL_READ, id, half[i], sizeof half[i]) == SEED_SIZE;
    }

    /* Each half alone is random; only their XOR is the key's seed. */
    for (int i = 0; i < SEED_SIZE; i++)
        half[0][i] ^= half[1][i];
    if (found)
        sign_keypair(k->public, &k->secret, half[0]);
    keys_wipe(half, sizeof half);
    return found;
}

/* A half becomes visible to other processes only once it has its time limit and its permissions. */
static bool keep_half(long keyring, const char *name, const uint8_t half[static SEED_SIZE],
                      unsigned long allowed)
{
    long id = syscall(SYS_add_key, "user", name, half, (size_t)SEED_SIZE, (long)KEY_SPEC_THREAD_KEYRING);
    bool kept = id >= 0 && syscall(SYS_keyctl, (long)KEYCTL_SET_TIMEOUT, id, (long)KEEP_S) == 0 &&
                syscall(SYS_keyctl, (long)KEYCTL_SETPERM, id, allowed) == 0 &&
                syscall(SYS_keyctl, (long)KEYCTL_LINK, id, keyring) == 0;
    if (id >= 0)
        syscall(SYS_keyctl, (long)KEYCTL_UNLINK, id, (long)KEY_SPEC_THREAD_KEYRING);
    return kept;
}

void key_cache_keep(const char *path, const struct key *k)
{
    char names[HALVES][NAME_ROOM];
    uint8_t half[HALVES][SEED_SIZE];
    long keyring = find_keyring();
    if (is_off() || keyring < 0 || !name_halves(names, path))
        return;
    keys_random(half[0], SEED_SIZE);
    for (int i = 0; i < SEED_SIZE; i++)
        half[1][i] = half[0][i] ^ k->secret.b[i]; /* libsodium's secret key begins with the seed */
    if (keep_half(keyring, names[0], half[0], permissions[0]))
        keep_half(keyring, names[1], half[1], permissions[1]);
    keys_wipe(half, sizeof half);
}
