/* extra_files.h: the files that a database's folder may have beside node.conf: who may connect, certificates, what the service of PostgreSQL needs.
 *
 * `init` takes them from the PostgreSQL that is adopted, --like from another database's folder.  Each has one name in all folders,
 * and is named by an option of node.conf unless it is found by that name. */
#ifndef PGMESH_MESH_CLI_PGCONF_EXTRA_FILES_H
#define PGMESH_MESH_CLI_PGCONF_EXTRA_FILES_H

#include "mesh/io/util/file.h"

enum beside_kind {
    BESIDE_HBA,
    BESIDE_IDENT,
    BESIDE_CONF,
    BESIDE_CERT,
    BESIDE_KEY,
    BESIDE_CA,
    BESIDE_CRL,
    BESIDE_DH,
    BESIDE_TLS_CA,
    BESIDE_ENVIRONMENT, /* of PostgreSQL and its commands: NAME=VALUE, as systemd reads it */
    BESIDE_WRITABLE,    /* folders that PostgreSQL writes into, one a line */
    BESIDE_COPIES,      /* which of these stand in for a file of the host; see config_find_file() */
    BESIDE_ADOPTED_HBA, /* see config_find_adopted_rules() */
    BESIDE_COUNT
};
/* `option` is NULL where none names the file. */
extern const struct beside_row {
    const char *file, *option;
} beside_rows[BESIDE_COUNT];

struct beside {
    struct {
        char *bytes; /* NULL: there is none */
        size_t n;
        char original[FILE_PATH_SIZE]; /* the path in node.conf, if this copy only stands in for it */
    } files[BESIDE_COUNT];
};

/* The kind of file that an option names; BESIDE_COUNT: none of them. */
enum beside_kind extra_files_find(const char *option);
/* Is it the certificate or key that Debian's package ssl-cert makes on every host? */
bool extra_files_is_everywhere(const char *path);
/* Reads one of them; the former is forgotten. */
bool extra_files_read(struct beside *b, enum beside_kind kind, const char *path, struct problem *err);
/* Takes `bytes`, which are heap. */
void extra_files_set(struct beside *b, enum beside_kind kind, char *bytes, size_t n);
/* Has it a secret in it?  Then it goes into no folder that travels unprotected. */
bool extra_files_is_secret(const struct beside *b, enum beside_kind kind);
/* Into a member's folder; PostgreSQL's `user` may read it there. */
bool extra_files_write(const struct beside *b, enum beside_kind kind, const char *folder, const char *user,
                       struct problem *err);
void extra_files_close(struct beside *b);

/* Tells whether libpq will not read a password file as it was meant.  Then *p says what and where, without any password.  A file
 * that cannot be opened is another matter: false. */
bool extra_files_is_pass_misread(const char *path, struct problem *p);

#endif
