/* roster_parameters.h: the PostgreSQL parameters that "pgmesh set" sets for the whole cluster.  This module
 * decides which parameters are allowed, and reads and writes their roster lines:
 *
 *   VERSION HEX64SIGNATURE parameter WHO[+SECOND:HEX64SIGNATURE] NAME[=VALUE]
 *   VERSION HEX64SIGNATURE waiting WHO NAME[=VALUE]
 *
 * WHO is the id of an admin, or 0 for the root key.  A line without a value unsets the parameter.  A second admin
 * signs the same bytes as the first, those of "parameter WHO NAME=VALUE".  A "waiting" line still needs that
 * second signature, and has no effect.  VERSION is one more than the highest version of such a line that the
 * signer saw, and for each parameter the newest line wins.  These versions are separate from those of other roster
 * lines, because an admin could otherwise use up the root key's version numbers.
 *
 * A member checks the signers' permissions when it first receives a line, and keeps the line even if a signer is
 * removed later.  A member that joins later would refuse such a line, so the root key signs all lines again
 * whenever it removes an admin or turns two-person approval on. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_PARAMETERS_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_PARAMETERS_H

#include "mesh/io/config/config.h"
#include "mesh/io/cluster/roster.h"

/* Once the roster has a fair number of parameters, further ones go into a list of lines "NAME = 'VALUE'".  That list is
 * stored and passed on like a long list of pg_hba rules (roster_hba.h), and this parameter names it as "list:HASH". */
#define PARAMETER_LIST "pgmesh.parameters"
enum { PARAMETER_LIST_MAX = 500, PARAMETER_LIST_SIZE = 32 * 1024 };
enum { PARAMETERS_MAX = ROSTER_PARAMETERS_MAX + PARAMETER_LIST_MAX, PARAMETER_NUMBER_SIZE = 9 };
/* This is too large for a thread's stack, and parameters_copy() touches only the memory that is in use. */
struct parameters {
    uint16_t n;
    struct config_parameter of[PARAMETERS_MAX]; /* sorted by name, in lower case */
};

/* Returns why the parameter cannot be set cluster-wide, as a clause for a message, or NULL if it can. */
const char *parameter_barred(const char *name);
/* Tells whether the parameter can make PostgreSQL run a program or load a library, directly or by writing a
 * file. */
bool parameter_runs_program(const char *name);
/* Tells whether the parameter runs a program or can lose commits, and so falls under two-person approval.  All
 * members must agree on this, or they would accept different roster lines. */
bool parameter_takes_two(const char *name);
/* One admin can replace the list, so it holds nothing that needs two, and nothing that pgmesh reads from the roster. */
bool parameter_is_listable(const char *name);

const struct config_parameter *parameters_find(const struct parameters *p, const char *name);
void parameters_copy(struct parameters *to, const struct parameters *from);
/* Adds the lines "NAME = 'VALUE'" for names that `p` lacks.  The text of a `list` takes the place of PARAMETER_LIST, and
 * counts only for listable parameters. */
void parameters_add_text(struct parameters *p, const char *text, bool list);
/* Returns a checksum for comparing two sets of parameters.  Only the empty set has 0. */
uint32_t parameters_digest(const struct parameters *p);

/* ---- in the roster ---- */

struct parameter_line {
    /* The signers.  MEMBER_NONE means the root key in `who`, and no second admin in `second`. */
    member_id who, second;
    uint8_t second_signature[SIGNATURE_SIZE];
    bool has_value;
    struct config_parameter is;
};
/* Parses a line of kind ROSTER_PARAMETER or ROSTER_WAITING.  Returns false if it is malformed. */
bool parameter_line_read(struct parameter_line *out, const char *text);
/* Verifies the signatures of a parameter line.  If `judges` is true, the signers must also have permission to make
 * the change now.  On failure, *why gives the reason. */
bool parameter_line_holds(const struct cluster *c, const struct roster_line *line, bool judges,
                          struct problem *why);
/* Tells whether the line has one admin's signature although the parameter now needs two. */
bool parameter_lacks_approval(const struct cluster *c, const struct parameter_line *l);
/* Tells whether two lines are about the same parameter. */
bool parameter_line_same(const struct roster_line *a, const struct roster_line *b);

/* Returns the line that gives the parameter its value, or NULL. */
const struct roster_line *parameter_line_find(const struct roster *r, const char *name);
/* Collects the parameters that are in force, sorted by name. */
void parameters_of_roster(struct parameters *out, const struct roster *r);
/* Regions are stored as parameters, because members and application hosts of older pgmesh versions accept those but
 * would refuse a new kind of line. */
#define PARAMETER_REGIONS "pgmesh.regions"
#define PARAMETER_NEAR    "pgmesh.durability_near"
void parameters_read_regions(struct regions *out, const struct roster *r);
/* Returns the version for the next parameter line. */
uint64_t parameters_version(const struct roster *r);
/* A command reserves a version for its change with a claim, which unsets this parameter.  It is never set, so every release
 * stores a claim and passes it on, and no server notices it.  mesh/io/client/agreement.h explains its use. */
#define PARAMETER_CLAIM "pgmesh.claim"
bool parameter_line_is_claim(const struct roster_line *line);
/* Like parameters_version(), but ignores the claim, whose command may have failed on a member that is cut off. */
uint64_t parameters_version_of_copies(const struct roster *r);
/* Tells whether two-person approval is in force: it is set to on, or it is set to auto and there are at least two
 * admins. */
bool parameters_take_two(const struct cluster *c);

/* Writes a signed parameter line.  A NULL `value` unsets the parameter.  With `waits`, the line has no effect
 * until a second admin approves it. */
void parameter_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id who,
                    const char *name, const char *value, bool waits, uint64_t version, const struct key *key);
/* Adds the second admin's signature to a waiting line, and writes the resulting parameter line. */
void parameter_approve(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                       const struct roster_line *waits, member_id who, const struct key *key);
/* Writes the short id by which operators refer to a waiting line: the beginning of its signature. */
void parameter_number(char out[static PARAMETER_NUMBER_SIZE], const struct roster_line *line);
/* Signs all parameters and site keys again with the root key, so that they stay valid when their admin is
 * removed.  Each line is preceded by a line feed.  The caller frees the result, which is NULL if out of
 * memory. */
char *parameters_endorse(const struct roster *r, const struct cluster *c, const struct key *root);

/* A revocation or compaction signs the settings and site keys again under the next version, even on a member that is cut
 * off.  An admin's change skips these versions, so that such copies of old values lose against it. */
enum { ROSTER_VERSIONS_FOR_COPIES = 3 };

/* Returns a version above all known ones, which no member other than `self` chooses. */
uint64_t roster_claim_choose_version(const struct roster *r, const struct cluster *c, member_id self);
/* Tells whether the newest line is a claim whose change has not arrived. */
bool roster_claim_is_open(const struct roster *r);

#endif
