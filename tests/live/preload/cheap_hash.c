/* Makes the hashing of a passphrase cheap, for tests that open many keys.  At its real cost, one hash takes a second.
 *
 * A key file still names the real cost, so a key that was sealed with this library opens only with it.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sodium.h>

int crypto_pwhash(unsigned char *const out, unsigned long long outlen, const char *const passwd,
                  unsigned long long passwdlen, const unsigned char *const salt, unsigned long long opslimit,
                  size_t memlimit, int alg)
{
    typeof(crypto_pwhash) *real = (typeof(real))dlsym(RTLD_NEXT, "crypto_pwhash");
    /* The result still depends on both costs, so a file in which one was changed does not open. */
    return real(out, outlen, passwd, passwdlen, salt, opslimit, crypto_pwhash_MEMLIMIT_MIN + memlimit / 1024,
                alg);
}
