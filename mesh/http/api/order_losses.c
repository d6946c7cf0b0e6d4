/* order_losses.c: tells a client what its command would destroy by changing the primary. */
#include "mesh/http/api/order.h"

unsigned order_losses_find(const struct view *v, const struct command *c, const char *target)
{
    bool has_target = c->target != MEMBER_NONE;
    unsigned losses = view_find_losses(v, has_target ? view_find(v, target) : NULL);
    bool restarts_all = (c->kind == COMMAND_RESTART || c->kind == COMMAND_RESTART_PENDING) && !has_target;
    /* A rolling restart keeps the primary in place rather than lose a slot. */
    bool switches = c->kind == COMMAND_SWITCHOVER || c->kind == COMMAND_SWITCHOVER_AT ||
                    (restarts_all && !(losses & PLANNED_LOSS_SLOTS));
    return switches ? losses : 0;
}

void order_losses_add(json_t *list, unsigned losses)
{
    for (const struct planned_loss_row *row = planned_loss_rows; row->text != NULL; row++) {
        const char *server = row->loss == PLANNED_LOSS_UNCOPIED_SLOT ? "the target" : "the primary";
        if (losses & row->loss)
            json_array_append_new(list, json_sprintf("%s %s", server, row->text));
    }
}
