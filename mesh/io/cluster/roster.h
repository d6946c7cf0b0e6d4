/* roster.h: what changed of the members since the cluster file: newcomers, revocations, new keys and certificates, a new root
 * key.  Each line is signed; the set is kept by every member in state/roster and told to whoever lacks a line.
 *
 *   pgmesh-roster 1
 *   VERSION HEX64SIGNATURE root KEY
 *   VERSION HEX64SIGNATURE snapshot ...                 frees places: roster_snapshot.h
 *   VERSION HEX64SIGNATURE member ID NAME ROLE SITE KEY FROM UNTIL CERTIFICATE [mesh=...] [pg=...] [app=...] [was=KEY:ROUND,...]
 *   VERSION HEX64SIGNATURE retire ID ROUND
 *   VERSION HEX64SIGNATURE revoke ID
 *   VERSION HEX64SIGNATURE two-persons auto|on|off
 *   VERSION HEX64SIGNATURE reform EPOCH NONCE HASH
 *   VERSION HEX64SIGNATURE parameter|waiting ...        of PostgreSQL, by admins: roster_parameters.h
 *   VERSION HEX64SIGNATURE data FROM TO
 *   VERSION HEX64SIGNATURE relay|door ...               for application hosts, by members and admins: roster_site_keys.h
 *
 * The signature is over "pgmesh roster v1\0", the cluster id, VERSION (8 bytes) and the words after it, one blank between two:
 * the root key's, but for "retire", which is the member's own, with its new key.  VERSION is one more than the highest that
 * the signer saw.
 *
 *   root    the root key from now on.  Signed by the one before, so whoever was away follows the chain from the key that its
 *           cluster file names.  What is held then and not signed anew by the new one is dropped, and a member that came by
 *           such a line is revoked; a line of a former root key is refused from then on, whatever its version.
 *   member  a line of the cluster file (cluster.h), with a certificate of its own; here the addresses are signed too.  Of a known
 *           member it is a renewal, and takes the place of its former line.
 *   retire  the member uses its new key, told by its line of the same version: the one before holds for nothing new (core.h).
 *   revoke  final.
 *   reform  new voters, by the root's word (policy/reform.h).  Kept one beside the other; a second one of the highest epoch that is
 *           known is refused, and remembered as `forked`.
 *   data    the cluster may go on with the data of system identifier TO in the place of FROM's (policy/major_upgrade.h). */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_H

#include "mesh/io/cluster/cluster.h"

#define ROSTER_HEADING "pgmesh-roster 1"

enum {
    ROSTER_LINE_SIZE = 1024,
    ROSTER_ROOTS_MAX = 32,
    ROSTER_ROOTS_RELEASED = 8, /* all that the versions without snapshots can store */
    ROSTER_SNAPSHOTS_MAX = 3,  /* more than one only if they were signed at the same time */
    ROSTER_PARAMETERS_MAX = 64,        /* lines about parameters, */
    ROSTER_PARAMETERS_TEXT = 9 * 1024, /* and bytes in them: members need the rest */
    ROSTER_LINES_MAX = 4 * MEMBERS_MAX + 2 * OPERATORS_MAX + ROSTER_ROOTS_MAX + ROSTER_PARAMETERS_MAX + HOST_SITES_MAX,
    ROSTER_SIGNED_MAX = 64 + ROSTER_LINE_SIZE
};

/* In the order in which they are told. */
enum roster_kind {
    ROSTER_ROOT,
    ROSTER_SNAPSHOT, /* before the lines that need the places it frees */
    ROSTER_MEMBER,
    ROSTER_RETIRE,
    ROSTER_REVOKE,
    ROSTER_REFORM,
    ROSTER_TWO_PERSONS,
    ROSTER_PARAMETER, /* set for the whole cluster */
    ROSTER_WAITING,   /* the same, but for a second person's signature */
    ROSTER_DATA,      /* the cluster may go on with other data */
    ROSTER_RELAY,     /* where application hosts connect to */
    ROSTER_DOOR,      /* the key that lets those of a site in */
    ROSTER_KINDS
};
static inline bool roster_is_parameter(enum roster_kind kind)
{
    return kind == ROSTER_PARAMETER || kind == ROSTER_WAITING;
}
/* By an admin, so it is judged by who is one; the root key signs it anew when an admin leaves. */
static inline bool roster_is_by_admin(enum roster_kind kind)
{
    return roster_is_parameter(kind) || kind == ROSTER_DOOR;
}
struct roster_line {
    enum roster_kind kind;
    member_id id; /* that it is about */
    uint64_t version;
    char text[ROSTER_LINE_SIZE]; /* without the end of line */
};

struct roster {
    uint64_t version; /* the highest of the root key's */
    uint64_t digest;  /* of all lines, whatever their order; 0 without any */
    bool
        forked; /* another re-formation of the highest epoch was told: the root has named voters on two sides */
    bool
        judges; /* a member's own: who may set a new parameter is looked at.  What it has on disk was judged before */
    uint64_t parameters_floor, sites_floor; /* a snapshot has voided such lines below these versions */
    int n;
    struct roster_line line[ROSTER_LINES_MAX];
    int n_roots; /* former root keys, oldest first; the present one is cluster.root */
    uint8_t roots[ROSTER_ROOTS_MAX][KEY_SIZE];
};

/* Without a line, as before the first merge. */
void roster_clear(struct roster *r);

/* Takes what is new in the text into roster and cluster: members are appended, renewed or marked revoked.  false: a line is malformed,
 * not the root's, or does not fit; the others have been taken all the same.  *news: how many lines were new. */
bool roster_merge(struct roster *r, struct cluster *c, const char *text, size_t n, const char *path,
                  int *news, struct problem *err);
/* Which format of lines must a member read that is to take these in (wire.h, roster_reads)?  0: the released version does; it
 * knows one address of PostgreSQL, and none that changes. */
uint8_t roster_reads_of(const struct cluster *c, const char *lines);
/* The whole as text; n bytes, at most ROSTER_MAX. */
size_t roster_text(const struct roster *r, char out[static ROSTER_MAX]);
/* state/roster of a member; a missing file is an empty roster. */
bool roster_load(struct roster *r, struct cluster *c, const char *state_dir, struct problem *err);
bool roster_save(const struct roster *r, const char *state_dir, struct problem *err);

/* The root key that the cluster file names, with which every chain of root keys begins; `c`: as this roster has made it. */
const uint8_t *roster_first_root(const struct roster *r, const struct cluster *c);

/* A roster's digest is the exclusive or of this for all its lines. */
uint64_t roster_digest_line(const char *line, size_t n);
/* Tells whether the roster has exactly the line that these n characters form. */
bool roster_has_line(const struct roster *r, const char *line, size_t n);
/* The version of that kind of line about the member; 0 without one. */
uint64_t roster_version(const struct roster *r, enum roster_kind kind, member_id id);

/* Returns the text that follows a roster line's version and signature, or "" if there is none. */
const char *roster_find_words(const char *line);
/* The bytes under a line's signature. */
size_t roster_signed_bytes(uint8_t out[static ROSTER_SIGNED_MAX], const struct cluster *c, uint64_t version,
                           const char *words);

/* The line of these words: VERSION SIGNATURE WORDS. */
void roster_sign_words(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const char *words,
                       uint64_t version, const struct key *key);

/* A new line, signed: the member (certified already), or its revocation.  Its end is no part of it. */
void roster_sign_member(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                        const struct cluster_member *m, uint64_t version, const struct key *root);
/* The former key of a member that has a new one, by `version` of its line, is not used any more; `key` is the new one. */
void roster_sign_retirement(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id id,
                            uint64_t round, uint64_t version, const struct key *key);
/* The words of a line as they are, under another version, by another root key. */
void roster_sign_again(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                       const struct roster_line *of, uint64_t version, const struct key *root);
/* When orders that destroy take a second person (core.h). */
void roster_sign_two_persons(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                             enum two_persons when, uint64_t version, const struct key *root);
void roster_sign_root(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                      const uint8_t next[static KEY_SIZE], uint64_t version, const struct key *root);
void roster_sign_data(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct renewal *r,
                      uint64_t version, const struct key *root);
void roster_sign_reform(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct reform *f,
                        uint64_t version, const struct key *root);
void roster_sign_revocation(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id id,
                            uint64_t version, const struct key *root);

#endif
