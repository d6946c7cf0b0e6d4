/* roster_parameters.h: PostgreSQL's parameters that are set for the whole cluster (pgmesh set): which may be, and how the roster
 * says it.
 *
 *   VERSION HEX64SIGNATURE parameter WHO[+SECOND:HEX64SIGNATURE] NAME[=VALUE]
 *   VERSION HEX64SIGNATURE waiting WHO NAME[=VALUE]
 *
 * WHO is an admin, or 0: the root key.  Without a value the parameter is not set any more.  A second admin signs the same bytes
 * as the first: those of "parameter WHO NAME=VALUE".  "waiting" is such an order that takes a second person and has one; it
 * changes nothing.  VERSION is one more than the highest of these lines that the signer saw, and of one parameter the
 * newest line counts.  It does not count for the other lines of the roster: an admin could else use up the root key's numbers.
 *
 * Who may set it is judged when a member hears of a line, by the persons of now.  What it holds already stays, whoever has left
 * since.  So that a member that comes later takes the same, the root key signs the lines anew whenever it takes an admin away, or
 * turns the rule of two persons on. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_PARAMETERS_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_PARAMETERS_H

#include "mesh/io/config/config.h"
#include "mesh/io/cluster/roster.h"

enum { PARAMETERS_MAX = ROSTER_PARAMETERS_MAX, PARAMETER_NUMBER_SIZE = 9 };
struct parameters {
    uint8_t n;
    struct config_parameter of[PARAMETERS_MAX]; /* by name, which is in small letters */
};

/* NULL: it may be set for the whole cluster; else why not, for people. */
const char *parameter_barred(const char *name);
/* Does it have PostgreSQL run a program or load a library, or write a file that may make it do so? */
bool parameter_runs_program(const char *name);
/* May commits be lost with it that were acknowledged? */
bool parameter_risks_commits(const char *name);
/* Either.  The members of a cluster must agree on it: it decides which lines they take. */
bool parameter_takes_two(const char *name);

/* A value as it was typed: a whole string of postgresql.conf loses its quotes, 'it''s' is it's.  But '/opt/a b' %p '%f' is a command as
 * it stands. */
void parameter_unquote(char *value);

const struct config_parameter *parameters_find(const struct parameters *p, const char *name);
/* Tells two sets apart; 0: there is none. */
uint32_t parameters_digest(const struct parameters *p);

/* ---- in the roster ---- */

struct parameter_line {
    member_id who, second; /* MEMBER_NONE: the root key; nobody */
    uint8_t second_signature[SIGNATURE_SIZE];
    bool has_value;
    struct config_parameter is;
};
/* What a line of kind ROSTER_PARAMETER or ROSTER_WAITING says; false: malformed. */
bool parameter_line_read(struct parameter_line *out, const char *text);
/* Do its signatures hold?  `judges`: and may they set it, by the persons of now?  If not, *why and *detail. */
bool parameter_line_holds(const struct cluster *c, const struct roster_line *line, bool judges,
                          const char **why, const char **detail);
/* Has one admin signed what needs two now? */
bool parameter_lacks_approval(const struct cluster *c, const struct parameter_line *l);
/* Are both about the same parameter? */
bool parameter_line_same(const struct roster_line *a, const struct roster_line *b);

/* Those in force. */
void parameters_of_roster(struct parameters *out, const struct roster *r);
/* Regions are stored as parameters, because released members and application hosts accept those and would refuse a new kind of line. */
#define PARAMETER_REGIONS "pgmesh.regions"
#define PARAMETER_NEAR    "pgmesh.durability_near"
void parameters_read_regions(struct regions *out, const struct roster *r);
/* The version of the next line. */
uint64_t parameters_version(const struct roster *r);
/* Are there two persons who could sign such a parameter, and must they? */
bool parameters_take_two(const struct cluster *c);

/* A new line; value NULL: not set any more; `waits`: for a second person. */
void parameter_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id who,
                    const char *name, const char *value, bool waits, uint64_t version, const struct key *key);
/* The line that waits, with its second signature. */
void parameter_approve(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                       const struct roster_line *waits, member_id who, const struct key *key);
/* By which people name a line that waits. */
void parameter_number(char out[static PARAMETER_NUMBER_SIZE], const struct roster_line *line);
/* All that persons have signed, the doors for application hosts included, in the root key's name; each line with a line's end before it.  To be freed; NULL: out of memory. */
char *parameters_endorse(const struct roster *r, const struct cluster *c, const struct key *root);

#endif
