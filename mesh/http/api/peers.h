/* peers.h: what other pgmesh-http say, for the page alone: of other clusters, and of this one while our own member does not answer.
 *
 * Asked are those that the file http_clusters names, and, while our member does not answer, those beside the other members of this
 * cluster: at the address of each for the mesh, and our own port.  Only while somebody looks at the page, every OTHERS_PAUSE_S, by
 * libcurl on a thread of its own: nobody waits for it.  They are only read, and no health check or metric rests on their word. */
#ifndef PGMESH_MESH_HTTP_API_PEERS_H
#define PGMESH_MESH_HTTP_API_PEERS_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/config/config.h"

struct json_t; /* jansson */
struct http;
struct request;
struct route;
struct reply;

enum {
    OTHERS_MAX = 32 + MEMBERS_MAX, /* those of the file, and members */
    OTHERS_PAUSE_S = 2,
    OTHERS_WANTED_S = 10, /* for so long after the last look at the page */
    OTHERS_TIMEOUT_MS = 3000,
    OTHERS_ANSWER_MAX = 256 * 1024,
    OTHERS_FILE_MAX = 64 * 1024,
    OTHERS_URL_SIZE = 256,
    OTHERS_TOKEN_SIZE = 128
};

struct other {
    char url[OTHERS_URL_SIZE];     /* "https://db1.example:8008", without a slash at its end */
    char token[OTHERS_TOKEN_SIZE]; /* "": none */
    bool member;                   /* of this cluster: asked only while our own one does not answer */
};
struct others {
    int n;
    struct other of[OTHERS_MAX];
    struct others_asking *asking; /* NULL: nobody is asked */
};

/* Reads lines URL [TOKEN]; `path` "" gives none. */
bool peers_read(const char *path, struct others *others, struct problem *err);
bool peers_parse(const char *text, const char *path, struct others *others, struct problem *err);
/* Adds the other members, unless http_listen is for this host alone: then theirs most likely is, too. */
void peers_add_members(struct others *others, const struct config *config, const struct cluster *cluster);
/* Starts the thread, if there is somebody to ask; false: it could not be started. */
bool peers_start(struct others *others);

/* /clusters */
void peers_answer(struct http *h, const struct request *r, struct reply *out);

/* Of two overviews of one cluster the one that knows more: the newer term, then more voters heard.  Pure. */
bool peers_knows_more(const struct json_t *a, const struct json_t *b);

#endif
