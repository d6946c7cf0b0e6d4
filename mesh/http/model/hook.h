/* hook.h: posts notes to others (Slack, PagerDuty, whoever takes JSON), by libcurl, on a thread for each receiver.
 *
 * Nothing in the cluster waits for it.  Of one key (note.h) a receiver gets one post at a time, in the order in which things
 * happened: an end never overtakes its beginning, and both are dropped when the end comes before the beginning was delivered.
 * A post that fails is tried again for HOOK_KEEP_S, after growing pauses, or as late as the receiver asks for (Retry-After);
 * then it is counted and logged.  Addresses and keys are secrets: they stand in a file as private as a key file, and in no log. */
#ifndef PGMESH_MESH_HTTP_MODEL_HOOK_H
#define PGMESH_MESH_HTTP_MODEL_HOOK_H

#include "mesh/http/model/note.h"
#include "mesh/io/util/problem.h"

#include <stdatomic.h>

enum {
    HOOKS_MAX = 8,
    HOOK_QUEUE = 256,
    HOOK_TIMEOUT_MS = 10000,
    HOOK_KEEP_S = 24 * 3600,
    HOOK_RETRY_AFTER_MAX_S = 3600,
    HOOK_URL_SIZE = 512,
    HOOK_KEY_SIZE = 128
};

struct hook {
    enum note_format format;
    char url[HOOK_URL_SIZE];
    char key[HOOK_KEY_SIZE]; /* PagerDuty: the routing key; JSON: a bearer token; "": none */
};
struct hooks {
    int n;
    struct hook of[HOOKS_MAX];
    struct hook_queue *queue; /* NULL: nothing is posted */
    atomic_ulong sent, failed, dropped;
};

/* Reads lines FORMAT URL [KEY]; `path` "" gives none. */
bool hook_read(const char *path, struct hooks *hooks, struct problem *err);
bool hook_parse(const char *text, const char *path, struct hooks *hooks, struct problem *err);
/* Starts the threads, when there are hooks; false: one could not be started. */
bool hook_start(struct hooks *hooks);
/* How long after so many tries the next one is made; `retry_after_s`: what the receiver asked for, 0: nothing. */
long hook_pause_s(int tries, long retry_after_s);
/* To every hook. */
void hook_post(struct hooks *hooks, const struct note *note, const char *cluster, const char *member);

#endif
