#include "mesh/io/crypto/keys_sealed.h"

#include "mesh/io/util/file.h"
#include "mesh/io/crypto/tty_secret.h"
#include "mesh/io/util/text.h"
#include "mesh/wire/wire_text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char heading[] = "pgmesh-sealed-key 1 ";
enum {
    SEED_SIZE = 32,
    SALT_SIZE = crypto_pwhash_SALTBYTES,
    NONCE_SIZE = crypto_secretbox_NONCEBYTES,
    BOX_SIZE = SEED_SIZE + crypto_secretbox_MACBYTES,
    OPERATIONS_MAX = 16,
    FILE_MAX = 4096
};
static const size_t memory_most = (size_t)1 << 30; /* a file from elsewhere must not ask for more */

struct sealed {
    unsigned long long operations, memory;
    uint8_t salt[SALT_SIZE], nonce[NONCE_SIZE], box[BOX_SIZE];
};

/* ---- the file ------------------------------------------------------------------------------------------------------- */

static bool parse(struct sealed *s, char *line)
{
    char *word[5];
    int n = text_split(line + strlen(heading), " \t\r\n", word, 5);
    if (n != 5 || strspn(word[0], "0123456789") != strlen(word[0]) ||
        strspn(word[1], "0123456789") != strlen(word[1]))
        return false;
    s->operations = strtoull(word[0], NULL, 10);
    s->memory = strtoull(word[1], NULL, 10);
    return s->operations >= crypto_pwhash_OPSLIMIT_MIN && s->operations <= OPERATIONS_MAX &&
           s->memory >= crypto_pwhash_MEMLIMIT_MIN && s->memory <= memory_most &&
           hex_get(s->salt, SALT_SIZE, word[2], strlen(word[2])) &&
           hex_get(s->nonce, NONCE_SIZE, word[3], strlen(word[3])) &&
           hex_get(s->box, BOX_SIZE, word[4], strlen(word[4]));
}

static bool derive(uint8_t key[static crypto_secretbox_KEYBYTES], const struct sealed *s,
                   const struct passphrase *p, struct problem *err)
{
    if (crypto_pwhash(key, crypto_secretbox_KEYBYTES, p->text, strlen(p->text), s->salt, s->operations,
                      (size_t)s->memory, crypto_pwhash_ALG_ARGON2ID13) == 0)
        return true;
    problem_fact(err, "could not derive a key from the passphrase: %s", strerror(errno));
    return problem_detail(err, "This requires %llu MB of memory.", s->memory >> 20);
}

static bool open_box(const struct sealed *s, const struct passphrase *p, const char *path, struct key *k,
                     struct problem *err)
{
    uint8_t key[crypto_secretbox_KEYBYTES], seed[SEED_SIZE];
    bool good = derive(key, s, p, err);
    if (good && crypto_secretbox_open_easy(seed, s->box, BOX_SIZE, s->nonce, key) != 0) {
        problem_fact(err, "could not decrypt \"%s\" with this passphrase", path);
        good = problem_detail(err, "The passphrase is wrong, or the file is damaged.");
    }
    if (good)
        sign_keypair(k->public, &k->secret, seed);
    keys_wipe(key, sizeof key);
    keys_wipe(seed, sizeof seed);
    return good;
}

/* The bytes first: from the same file the released version 1 closed keys with the mark in front, and with blanks around the
 * passphrase. */
static bool open_any(const struct sealed *s, const struct passphrase *p, const char *path, struct key *k,
                     struct problem *err)
{
    struct passphrase other = {.text = "\xef\xbb\xbf"};
    bool good = false;
    if (p->marked && strlen(p->text) + 3 < sizeof other.text) {
        strcat(other.text, p->text);
        good = open_box(s, &other, path, k, NULL);
    }
    other = *p;
    bool blanks = passphrase_clean(&other);
    good =
        good || open_box(s, p, path, k, blanks ? NULL : err) || (blanks && open_box(s, &other, path, k, err));
    keys_wipe(&other, sizeof other);
    return good;
}

bool keys_sealed_read(const char *path, struct key *k, bool *sealed, passphrase_ask *ask, void *arg,
                      struct problem *err)
{
    struct sealed s;
    struct passphrase p = {.text = ""};
    size_t n;
    char *text = file_read(path, FILE_SECRET | FILE_TEXT, FILE_MAX, &n, err);
    if (text == NULL)
        return false;
    bool is = strncmp(text, heading, strlen(heading)) == 0;
    if (sealed)
        *sealed = is;
    bool good = is && parse(&s, text);
    keys_wipe(text, n);
    free(text);
    if (!is)
        return keys_read(path, k, err);
    if (!good)
        return problem_fact(err, "\"%s\" is not an encrypted key file, or has an unsupported version", path);
    good = ask(arg, &p, err) && open_any(&s, &p, path, k, err);
    keys_wipe(&p, sizeof p);
    return good;
}

/* One line, without its end, into line[FILE_MAX]. */
static bool seal(char line[static FILE_MAX], const struct key *k, const struct passphrase *p,
                 struct problem *err)
{
    uint8_t key[crypto_secretbox_KEYBYTES];
    struct sealed s = {.operations = crypto_pwhash_OPSLIMIT_MODERATE,
                       .memory = crypto_pwhash_MEMLIMIT_MODERATE};
    if (p == NULL) {
        hex_put(line, k->secret.b, SEED_SIZE); /* libsodium's secret key begins with the seed */
        return true;
    }
    keys_random(s.salt, SALT_SIZE);
    keys_random(s.nonce, NONCE_SIZE);
    if (!derive(key, &s, p, err))
        return false;
    crypto_secretbox_easy(s.box, k->secret.b, SEED_SIZE, s.nonce, key);
    keys_wipe(key, sizeof key);
    char *at = line + snprintf(line, FILE_MAX, "%s%llu %llu ", heading, s.operations, s.memory);
    at = hex_put(at, s.salt, SALT_SIZE);
    *at++ = ' ';
    at = hex_put(at, s.nonce, NONCE_SIZE);
    *at++ = ' ';
    hex_put(at, s.box, BOX_SIZE);
    return true;
}

bool keys_sealed_write(const char *path, const struct key *k, const struct passphrase *p, bool replace,
                       struct problem *err)
{
    char line[FILE_MAX];
    if (!replace && (access(path, F_OK) == 0 || errno != ENOENT)) {
        problem_fact(err, "file \"%s\" already exists", path);
        return problem_hint(err,
                            "Keys are never overwritten. Remove the file if it is no longer needed.");
    }
    bool good = seal(line, k, p, err);
    if (good) {
        strcat(line, "\n");
        good = file_replace(path, line, strlen(line), 0600, err);
    }
    keys_wipe(line, sizeof line);
    return good;
}

/* ---- for one key ------------------------------------------------------------------------------------------------------ */

_Static_assert(crypto_box_SEALBYTES == 48, "what SEALED_HEX_SIZE leaves room for");

bool keys_seal_for(char out[static SEALED_HEX_SIZE], const uint8_t public[static KEY_SIZE], const void *bytes,
                   size_t n)
{
    uint8_t curve[KEY_SIZE], box[SEALED_MAX + crypto_box_SEALBYTES];
    if (n > SEALED_MAX || !keys_curve_public(curve, public) || crypto_box_seal(box, bytes, n, curve) != 0)
        return false;
    hex_put(out, box, n + crypto_box_SEALBYTES);
    return true;
}

bool keys_open_sealed(uint8_t out[static SEALED_MAX], size_t *n, const char *hex, size_t digits,
                      const struct key *key)
{
    uint8_t public[KEY_SIZE], secret[KEY_SIZE], box[SEALED_MAX + crypto_box_SEALBYTES];
    if (digits / 2 < crypto_box_SEALBYTES || digits / 2 > sizeof box ||
        !hex_get(box, digits / 2, hex, digits))
        return false;
    *n = digits / 2 - crypto_box_SEALBYTES;
    bool good = keys_curve_public(public, key->public) && keys_curve_secret(secret, &key->secret) &&
                crypto_box_seal_open(out, box, digits / 2, public, secret) == 0;
    keys_wipe(secret, sizeof secret);
    return good;
}

/* ---- passphrases ------------------------------------------------------------------------------------------------------ */

bool passphrase_clean(struct passphrase *p)
{
    char *to = p->text;
    bool changed = false;
    for (const char *from = p->text; *from != '\0'; from++) {
        bool hard = strncmp(from, "\u00a0", 2) == 0;
        char c = *from;
        if (hard)
            c = ' ';
        from += hard;
        changed = changed || hard;
        if (to > p->text || (c != ' ' && c != '\t'))
            *to++ = c;
        else
            changed = true;
    }
    for (; to > p->text && (to[-1] == ' ' || to[-1] == '\t'); to--)
        changed = true;
    keys_wipe(to, (size_t)(p->text + sizeof p->text - to));
    return changed;
}

const char *passphrase_odd(const struct passphrase *p)
{
    size_t n = strlen(p->text);
    if (p->cut)
        return "was too long and has been truncated";
    for (size_t i = 0; i < n; i++)
        if ((unsigned char)p->text[i] < ' ' || p->text[i] == 0x7f)
            return "contains a control character";
    if (!wire_text_valid(p->text, n))
        return "is not valid UTF-8";
    for (const char *c = p->text; *c != '\0'; c++) {
        if (*c == '\xcc' || (*c == '\xcd' && (unsigned char)c[1] < 0xb0)) /* U+0300 to U+036F */
            return "contains a combining accent";
        if (strncmp(c, "\xe2\x80", 2) == 0 && (unsigned char)c[2] < 0xa7) /* U+2000 to U+2026 */
            return "contains a typographic quote, dash or space";
    }
    return text_unseen_in(p->text, n) ? "contains an unusual space or an invisible character" : NULL;
}

static bool take(struct passphrase *p, const char *line, size_t n, struct problem *err)
{
    size_t last = n;
    while (last > 0 && strchr(" \t\r\n", line[last - 1]))
        last--;
    const char *end = memchr(line + last, '\n', n - last); /* only empty lines follow */
    n = end ? (size_t)(end - line) : n;
    while (n > 0 && line[n - 1] == '\r')
        n--;
    if (n < PASSPHRASE_MIN || n >= PASSPHRASE_SIZE || memchr(line, '\n', n) != NULL)
        return problem_fact(err, "a passphrase or token must be one line of %d to %d characters",
                            PASSPHRASE_MIN, PASSPHRASE_SIZE - 1);
    memset(p, 0, sizeof *p);
    memcpy(p->text, line, n);
    return true;
}

bool passphrase_read_file(const char *path, struct passphrase *p, struct problem *err)
{
    size_t n;
    char *text = file_read(path, FILE_SECRET | FILE_TEXT | FILE_MARKED, FILE_MAX, &n, err);
    if (text == NULL)
        return false;
    size_t mark = file_mark(text, n);
    bool good = take(p, text + mark, n - mark, err);
    p->marked = mark > 0;
    keys_wipe(text, n);
    free(text);
    return good;
}

static bool ask_once(int fd, const char *prompt, struct passphrase *p, struct problem *err)
{
    char line[PASSPHRASE_SIZE + 2];
    ssize_t n = tty_ask_secret(fd, prompt, line, sizeof line);
    bool good = n > 0 ? take(p, line, (size_t)n, err) : problem_fact(err, "no passphrase was entered");
    keys_wipe(line, sizeof line);
    return good;
}

bool passphrase_read_terminal(const char *prompt, bool twice, struct passphrase *p, struct problem *err)
{
    struct passphrase again;
    int fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) {
        problem_fact(err, "a passphrase is required, but no terminal is available");
        return problem_hint(err, "Put the passphrase in a file with mode 0600, and use --passphrase-file "
                                 "FILE.");
    }
    bool good = ask_once(fd, prompt, p, err);
    if (good && twice && (good = ask_once(fd, "Enter it again: ", &again, err))) {
        good = strcmp(p->text, again.text) == 0 || problem_fact(err, "the passphrases do not match");
        keys_wipe(&again, sizeof again);
    }
    close(fd);
    return good;
}
