/* client.h: asks one member through its control socket: one line of JSON out, lines of JSON back, within a time limit.
 *
 * Finds the socket by --control, else by a configuration file: --config, $PGMESH_CONFIG, /etc/pgmesh/pgmesh.conf.
 * pgmesh.conf has `control = PATH[, PATH...]` (the first that answers), `key = FILE` (the operator's) and
 * `cluster_file = FILE`; a member's node.conf serves as well, without a key.  Paths are relative to the file's folder.
 *
 * `control_command = COMMAND` lines lead to members on other hosts instead (control_command.h).
 *
 * With --from FILE no member is asked: the answers are taken from a document, either what one command printed with
 * --output json, or an object of such answers by the name of the request ("status", "history", "events", "why").
 *
 * Every function that returns an int returns an exit code and has complained when it is not EXIT_OK. */
#ifndef PGMESH_MESH_CLI_COMMON_CLIENT_H
#define PGMESH_MESH_CLI_COMMON_CLIENT_H

#include "mesh/cli/common/control_command.h"
#include "mesh/cli/common/inspect.h"
#include "mesh/io/system/json.h"

enum { CLIENT_PATH = 4096, CLIENT_SOCKETS = 64, CLIENT_LINE_MAX = 8 * 1024 * 1024 };

struct client {
    struct inspect *x;
    char source[CLIENT_PATH]; /* what told the socket, for complaints */
    int n_sockets;
    char sockets[CLIENT_SOCKETS][CLIENT_PATH];
    int answering;                                         /* the socket in use, -1 none yet */
    char key_file[CLIENT_PATH], cluster_file[CLIENT_PATH]; /* "" unknown */
    struct control_commands commands;                      /* if there are any, no socket is used */
    json_t *recorded;                                      /* --from: the document, else NULL */
};

/* Reads the configuration; contacts nobody yet. */
int client_open(struct client *c, struct inspect *x);

/* Sends the request (takes the reference) and hands each answer to `take` until that returns true.
 * `is_order`: the request is a signed command, whose outcome is unknown if no final answer comes. */
typedef bool client_take(void *arg, json_t *answer);
bool client_keep_answer(void *arg, json_t *answer); /* takes the first one into the json_t * at `arg` */
int client_stream(struct client *c, json_t *request, bool is_order, unsigned timeout_ms, client_take *take,
                  void *arg);

/* One answer, in *answer (a new reference), an object; client_ask() complains when it says "error". */
int client_ask_any(struct client *c, json_t *request, json_t **answer);
int client_ask(struct client *c, json_t *request, json_t **answer);

struct roster;
struct cluster;
/* The cluster's later members, keys and revocations, as the member holds them, verified into *cluster, which is as its file says
 * (with an empty roster), or as an earlier call with the same two has left it; a
 * member that knows of no roster (an older program, a document) leaves it so. */
int client_roster(struct client *c, struct roster *roster, struct cluster *cluster);
/* New lines for the roster, signed by the root key, to the member that is asked, which tells the others.  One line, or several
 * with a line's end between them. */
int client_roster_add(struct client *c, const char *lines);
/* Waits up to ten seconds until all reachable members have the same roster.  *answer is the last reply to "roster". */
int client_roster_await(struct client *c, json_t **answer);
/* The same for a change that is stored anyway, so that the next command finds it on whichever member it asks. */
void client_roster_spread(struct client *c);

/* pgmesh control: the far end of a control_command. */
int command_control(struct inspect *x);
extern const struct option_row options_control[];

/* A member's {"error": ...} as a complaint; EXIT_OK when there is none. */
int client_refused(struct inspect *x, const json_t *answer);

#endif
