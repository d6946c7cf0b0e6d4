/* answer.h: the documents that are served, made of the snapshot. */
#ifndef PGMESH_MESH_HTTP_API_ANSWER_H
#define PGMESH_MESH_HTTP_API_ANSWER_H

#include "mesh/http/api/route.h"

/* An error in the shape of every error here: {"error": {"code", "message", "detail", "hint"}}.  Always false. */
bool answer_error(struct reply *out, unsigned status, const char *code, const char *fact, const char *detail,
                  const char *hint);
/* The member did not answer. */
void answer_stale(struct http *h, struct reply *out);

route_answer answer_openapi, answer_style, answer_script;
/* The page to a browser; to whoever asks as Patroni is asked, what /primary says. */
route_answer answer_root;

/* ---- failover.c ---- */
route_answer failover_status, failover_metrics, failover_health, failover_history, failover_events, failover_member;

enum health_state failover_state(const struct http *h, int64_t wall_us);

/* ---- metrics.c ---- */
route_answer metrics_answer;

/* ---- overview.c ---- */
/* /overview: the cluster as our member sees it now.  It is also what other pgmesh-http ask for. */
void overview_answer(struct http *h, const struct request *r, struct reply *out);
/* /course: the last hour; also while our member does not answer. */
void overview_course(struct http *h, const struct request *r, struct reply *out);

/* ---- patroni_config.c ---- */
route_answer settings_answer;
route_order settings_change;

#endif
