/* extra_files.c: see extra_files.h. */
#include "mesh/cli/pgconf/extra_files.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/config/config.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

enum { LONGEST = 8 * 1024 * 1024 };

const struct beside_row beside_rows[BESIDE_COUNT] = {[BESIDE_HBA] = {"pg_hba.conf", "pg_hba_file"},
                                                     [BESIDE_IDENT] = {"pg_ident.conf", "pg_ident_file"},
                                                     [BESIDE_CONF] = {"postgresql.conf", "pg_conf_file"},
                                                     [BESIDE_CERT] = {"server.crt", "pg.ssl_cert_file"},
                                                     [BESIDE_KEY] = {"server.key", "pg.ssl_key_file"},
                                                     [BESIDE_CA] = {"ca.crt", "pg.ssl_ca_file"},
                                                     [BESIDE_CRL] = {"crl.pem", "pg.ssl_crl_file"},
                                                     [BESIDE_DH] = {"dh.pem", "pg.ssl_dh_params_file"},
                                                     [BESIDE_TLS_CA] = {"pg_tls_ca.crt", "pg_tls_ca"},
                                                     [BESIDE_ENVIRONMENT] = {"environment", NULL},
                                                     [BESIDE_WRITABLE] = {"writable", NULL},
                                                     [BESIDE_COPIES] = {CONFIG_COPIES, NULL},
                                                     [BESIDE_ADOPTED_HBA] = {CONFIG_ADOPTED_RULES, NULL}};

enum beside_kind extra_files_find(const char *option)
{
    int kind = 0;
    while (kind < BESIDE_COUNT &&
           (beside_rows[kind].option == NULL || strcmp(beside_rows[kind].option, option) != 0))
        kind++;
    return (enum beside_kind)kind;
}

bool extra_files_is_everywhere(const char *path)
{
    return strstr(path, "/ssl-cert-snakeoil.") != NULL;
}

void extra_files_set(struct beside *b, enum beside_kind kind, char *bytes, size_t n)
{
    if (b->files[kind].bytes != NULL)
        keys_wipe(b->files[kind].bytes, b->files[kind].n);
    free(b->files[kind].bytes);
    b->files[kind].bytes = bytes;
    b->files[kind].n = n;
}

bool extra_files_read(struct beside *b, enum beside_kind kind, const char *path, struct problem *err)
{
    size_t n = 0;
    char *bytes = file_read(path, FILE_ANYBODYS, LONGEST, &n, err);
    if (bytes != NULL)
        extra_files_set(b, kind, bytes, n);
    return bytes != NULL;
}

/* Lines of pg_hba may have passwords for LDAP and RADIUS, the environment any. */
bool extra_files_is_secret(const struct beside *b, enum beside_kind kind)
{
    const char *lines = b->files[kind].bytes;
    bool are_rules = kind == BESIDE_HBA || kind == BESIDE_ADOPTED_HBA;
    return lines != NULL &&
           (kind == BESIDE_KEY || kind == BESIDE_ENVIRONMENT ||
            (are_rules && (strstr(lines, "ldapbindpasswd") || strstr(lines, "radiussecrets"))));
}

/* PostgreSQL takes a key that belongs to root and its own group.  Where that user is not known the folder is for another host, and
 * pgmesh-member gives the file away there. */
bool extra_files_write(const struct beside *b, enum beside_kind kind, const char *folder, const char *user,
                       struct problem *err)
{
    char path[FILE_PATH_SIZE];
    if (b->files[kind].bytes == NULL)
        return true;
    if (!file_path(path, folder, beside_rows[kind].file))
        return problem_fact(err, "the directory path is too long");
    const struct passwd *who = geteuid() == 0 ? getpwnam(user) : NULL;
    return file_replace(path, b->files[kind].bytes, b->files[kind].n, who != NULL ? 0640 : 0600, err) &&
           (who == NULL || chown(path, 0, who->pw_gid) == 0 ||
            problem_fact(err, "could not change the group of \"%s\" to that of %s", path, user));
}

void extra_files_close(struct beside *b)
{
    for (int kind = 0; kind < BESIDE_COUNT; kind++)
        extra_files_set(b, (enum beside_kind)kind, NULL, 0);
}

/* ---- pg.pass ---- */

enum { PASSFILE_MAX = 65536 };

/* With \\ before it a blank is meant. */
static bool ends_blank(const char *line, const char *end)
{
    while (end > line && end[-1] == '\r')
        end--;
    return end - line > 1 && (end[-1] == ' ' || end[-1] == '\t') && end[-2] != '\\' && *line != '#';
}

bool extra_files_is_pass_misread(const char *path, struct problem *p)
{
    size_t n;
    char *text = file_read(path, FILE_TEXT | FILE_ANYBODYS, PASSFILE_MAX, &n, p);
    if (text == NULL)
        return errno == 0; /* UTF-16 and the like */
    struct text_lines lines = {.next = text, .end = text + n};
    bool blank = false;
    while (!blank && text_lines_next(&lines))
        blank = ends_blank(lines.line, lines.line_end);
    if (blank) {
        problem_fact_at(p, path, lines.number,
                        "the line ends with a space, which becomes part of the password");
        problem_hint(p, "Remove the space. If it is intended, put \\ before it.");
    }
    keys_wipe(text, n);
    free(text);
    return blank;
}
