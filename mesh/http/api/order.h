/* order.h: an operator's order given over HTTP: signed here with the operator's key, carried to the member, answered.
 *
 *   IDLE      no order
 *   SENT      the member has it, and answers when it is done
 *   PAUSING   the record changed under it (command_sign.h): it is made again at `again`
 *   LOOKING   asks the member for the new record, or how far a restart is
 *   RESTARTS  the members restart a PostgreSQL; the member is asked about it at `again`
 *   CLAIMED   a change that takes more than one question is under way (patroni_config.c)
 *   RESTING   that change goes on at `again`
 *
 * One at a time, within ORDER_TIMEOUT_MS each.  Every order is logged when it comes and when it is done, with who gave it
 * and from where.  An order goes on when the one who gave it hangs up. */
#ifndef PGMESH_MESH_HTTP_API_ORDER_H
#define PGMESH_MESH_HTTP_API_ORDER_H

#include "mesh/http/api/route.h"

enum { ORDER_TRIES = 20, ORDER_PAUSE_MS = 100, ORDER_TIMEOUT_MS = 60000, ORDER_LOOK_MS = 300 };

/* Called once for each order that was begun; owns the reply's json. */
typedef void order_told(void *arg, struct reply *reply);

bool order_open(struct http *h, order_told *told, void *arg);
/* What is due; returns when it wants to be called again. */
instant order_tend(struct http *h, instant now);

route_order order_switchover, order_failover, order_trigger, order_pause, order_resume, order_reinitialize,
    order_restart;

/* A change that takes several questions to the member: takes the place of an order, and is logged as one, until order_settle() answers.
 * It begins with the question `first`, a reference that is taken; false: `out` says why not. */
bool order_claim(struct http *h, const struct request *r, const char *deed, struct json_t *first,
                 member_take *take, struct reply *out);
/* Calls `resume` after ORDER_LOOK_MS, for a change that must ask again. */
void order_rest(struct http *h, void (*resume)(void));
void order_settle(struct http *h, struct reply *reply, const char *text);
/* Find what a command would destroy (enum planned_loss), and append a sentence for each loss to a list. */
unsigned order_losses_find(const struct view *v, const struct command *c, const char *target);
void order_losses_add(json_t *list, unsigned losses);

#endif
