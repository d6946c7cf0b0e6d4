/* secret.c: see secret.h. */
#include "mesh/cli/common/secret.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/output.h"
#include "mesh/io/util/file.h"

/* One line of a descriptor, without its end. */
static bool from_descriptor(const char *name, struct passphrase *p, struct problem *err)
{
    char *end, c = 0;
    size_t n = 0;
    long fd = strtol(name, &end, 10);
    if (end == name || *end != '\0' || fd < 0)
        return problem_fact(err, "invalid file descriptor \"fd:%s\"", name);
    memset(p, 0, sizeof *p);
    while (n + 1 < sizeof p->text && read((int)fd, &c, 1) == 1 && c != '\n' && c != '\r')
        p->text[n++] = c;
    p->cut = n + 1 == sizeof p->text && read((int)fd, &c, 1) == 1 && c != '\n' && c != '\r';
    size_t mark = file_mark(p->text, n);
    p->marked = mark > 0;
    memmove(p->text, p->text + mark, sizeof p->text - mark);
    return n >= PASSPHRASE_MIN ||
           problem_fact(err, "the passphrase read from \"fd:%s\" is empty or shorter than %d characters",
                        name, PASSPHRASE_MIN);
}

static bool from_file(const char *name, struct passphrase *p, struct problem *err)
{
    return strncmp(name, "fd:", 3) == 0 ? from_descriptor(name + 3, p, err)
                                        : passphrase_read_file(name, p, err);
}

/* ---- what was given before ------------------------------------------------------------------------------------------ */

static struct passphrase known; /* the last that opened a key; "": none */

static void forget(void)
{
    keys_wipe(&known, sizeof known);
}

static bool give_known(void *arg, struct passphrase *p, struct problem *err)
{
    (void)arg;
    (void)err;
    *p = known;
    return true;
}

struct asking {
    const char *path, *file;
    bool is_root;
    struct passphrase given;
};

static bool ask(void *arg, struct passphrase *p, struct problem *err)
{
    struct asking *a = arg;
    if (!a->is_root && a->file == NULL && !secret_has_terminal()) {
        problem_fact(err, "key file \"%s\" requires a passphrase, but no terminal is available", a->path);
        return problem_hint(
            err, "Put the passphrase in a file with mode 0600, and use --key-passphrase-file FILE. Give a "
                 "service its own key: pgmesh operator add NAME --role operator --no-passphrase.");
    }
    if (!secret_line(text("Passphrase of %s: ", a->path), a->file, p, err))
        return false;
    a->given = *p;
    return true;
}

bool secret_key(const char *path, const char *passphrase_file, bool is_root, struct key *k, bool *sealed,
                struct problem *err)
{
    struct asking a = {.path = path, .file = passphrase_file, .is_root = is_root};
    struct problem other = {0};
    if (known.text[0] != '\0' && keys_sealed_read(path, k, sealed, give_known, NULL, &other))
        return true;
    bool good = keys_sealed_read(path, k, sealed, ask, &a, err);
    if (good && a.given.text[0] != '\0') {
        if (known.text[0] == '\0')
            atexit(forget);
        known = a.given;
    }
    keys_wipe(&a, sizeof a);
    return good;
}

bool secret_new(struct inspect *x, const char *path, const char *passphrase_file, struct passphrase *p,
                struct problem *err)
{
    if (!(passphrase_file ? from_file(passphrase_file, p, err)
                          : passphrase_read_terminal(text("New passphrase for %s: ", path), true, p, err)))
        return false;
    passphrase_clean(p);
    if (strlen(p->text) < PASSPHRASE_MIN) {
        problem_fact(err, "the new passphrase is shorter than %d characters", PASSPHRASE_MIN);
        return problem_detail(
            err, "Leading and trailing spaces are ignored. Anything after a NUL byte is also ignored; "
                 "UTF-16 files contain such bytes.");
    }
    const char *odd = passphrase_odd(p);
    if (odd)
        output_notice(&x->out, text("the new passphrase %s", odd),
                      "Keep the passphrase file, because you may not be able to type the same passphrase "
                      "at a terminal.");
    return true;
}

bool secret_write_key(struct inspect *x, const char *path, const struct key *k, bool plain,
                      const char *passphrase_file, bool replaces, struct problem *err)
{
    struct passphrase p;
    bool good = (plain || secret_new(x, path, passphrase_file, &p, err)) &&
                keys_sealed_write(path, k, plain ? NULL : &p, replaces, err);
    keys_wipe(&p, sizeof p);
    return good;
}

bool secret_line(const char *prompt, const char *file, struct passphrase *p, struct problem *err)
{
    return file ? from_file(file, p, err) : passphrase_read_terminal(prompt, false, p, err);
}

bool secret_has_terminal(void)
{
    int fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

const char *secret_path(const struct inspect *x, const char *configured)
{
    const char *named = getenv("PGMESH_OPERATOR_KEY"), *home = getenv("HOME");
    if (x->key != NULL)
        return x->key;
    if (named != NULL && *named != '\0')
        return named;
    if (*configured != '\0')
        return configured;
    const char *own = text("%s/.config/pgmesh/operator.key", home == NULL ? "" : home);
    return home != NULL && *home == '/' && access(own, F_OK) == 0 ? own : NULL;
}
