/* approve.c: pgmesh pending and pgmesh approve: the commands that wait for a second admin. */
#include <string.h>

#include "mesh/cli/operate/parameter.h"
#include "mesh/core/state/right.h"

static struct order order;

int command_pending(struct inspect *x)
{
    static const struct column columns[] = {{"NUMBER", 0, false},
                                            {"BY", 0, false},
                                            {"COMMAND", 0, false},
                                            {"EXPIRES IN", 1, true},
                                            {"REASON", 2, false}};
    json_t *answer, *one;
    size_t i;
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = client_open(&order.client, x)) != EXIT_OK ||
        (code = client_ask(&order.client, json_pack("{s:s}", "command", "persons"), &answer)) != EXIT_OK)
        return code;

    /* An older member knows of no parameters. */
    json_auto_t *listed = NULL;
    client_ask_any(&order.client, json_pack("{s:s}", "command", "parameters"), &listed);
    json_t *parameters = FIELD(listed, waiting) ? json_incref(FIELD(listed, waiting)) : json_array();
    json_object_set_new(answer, "parameters", parameters);
    if (json_array_size(FIELD(answer, pending)) + json_array_size(parameters) == 0)
        output_text(&x->out, 0, "No command is waiting for approval.");
    struct table t = table_open(columns, 5);
    json_array_foreach(FIELD(answer, pending), i, one) {
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, number));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, by));
        table_cell(&t, TONE_PLAIN, "%s %s%s", FIELD_TEXT(one, command), FIELD_TEXT(one, target),
                   FIELD_FLAG(one, allow_data_loss) ? ", data may be lost" : "");
        table_cell(&t, TONE_PLAIN, "%lld s", FIELD_NUMBER(one, left_s, 0));
        table_cell(&t, TONE_FAINT, "%s", FIELD_TEXT(one, why));
    }
    json_array_foreach(parameters, i, one) {
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, number));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, by));
        table_cell(&t, TONE_PLAIN, "%s",
                   FIELD_FLAG(one, unset) ? text("unset %s", FIELD_TEXT(one, name))
                                          : text("set %s=%s", FIELD_TEXT(one, name), FIELD_TEXT(one, value)));
        table_cell(&t, TONE_PLAIN, "–");
        table_cell(&t, TONE_FAINT, "%s", "");
    }
    if (t.n_cells > 0)
        table_print(&x->out, &t);
    output_json(&x->out, answer);
    return EXIT_OK;
}

/* The order of that number, or of the one that begins so, as its first signature covers it. */
static bool find_order(const json_t *answer, const char *number, struct command *m)
{
    uint8_t bytes[STATEMENT_MAX];
    const char *hex = NULL;
    size_t i;
    json_t *one;
    json_array_foreach(FIELD(answer, pending), i, one) {
        if (strncmp(FIELD_TEXT(one, number), number, strlen(number)) != 0)
            continue;
        if (hex != NULL)
            return false;
        hex = FIELD_TEXT(one, order);
    }
    size_t n = hex != NULL ? strlen(hex) / 2 : 0;
    return n > 0 && n <= sizeof bytes && hex_get(bytes, n, hex, strlen(hex)) && wire_get_command(m, bytes, n);
}

/* What is signed is what stands in the bytes, whatever the member says of them. */
static int check_order(struct order *o, const struct command *m)
{
    uint8_t bytes[STATEMENT_MAX];
    const struct cluster_member *who = cluster_member(&o->cluster, m->who);
    if (who == NULL || !right_reaches(who->member.role, right_role(m)) ||
        !sign_holds(m->signature, who->member.key, bytes, command_bytes(bytes, &o->cluster.id, m)))
        return output_fail(
            &o->x->out, EXIT_REFUSED,
            "cannot approve the command: the signature of the operator who "
            "submitted it is invalid",
            "The command was not signed by an operator who may run this command in this cluster.", NULL);
    if (m->who == o->who->member.id)
        return output_fail(
            &o->x->out, EXIT_PERMISSION, "permission denied: you cannot approve your own command",
            "A different admin must approve it.", "\"pgmesh operator list\" shows each operator's role.");
    if (!right_reaches(o->who->member.role, right_role(m)))
        return output_fail(
            &o->x->out, EXIT_PERMISSION,
            text("permission denied: %s is %s", o->who->member.name, right_role_name(o->who->member.role)),
            text("\"%s\" requires %s.", right_deed_of(m), right_role_name(right_role(m))),
            "\"pgmesh operator list\" shows each operator's role.");
    return EXIT_OK;
}

int command_approve(struct inspect *x)
{
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_collect(x, 1, &code))
        return code;
    const char *number = x->words[0];
    if (x->n_words != 1 || *number == '\0')
        return usage(x,
                     number == NULL ? "no command was specified"
                                    : text("unexpected argument \"%s\"", x->words[x->n_words - 1]),
                     "Specify the number of the command to approve, as shown by \"pgmesh pending\".");
    if ((code = order_look(&order, x)) != EXIT_OK || parameter_approve_number(&order, number, &code))
        return code;
    struct command *m = &order.command;
    if ((code = client_ask(&order.client, json_pack("{s:s}", "command", "persons"), &answer)) == EXIT_OK &&
        !find_order(answer, number, m))
        code = output_fail(&x->out, EXIT_UNKNOWN, text("no command \"%s\" is waiting for approval", number),
                           "The command may have been executed already. A command also expires after ten "
                           "minutes, or when the cluster state changes.",
                           "\"pgmesh pending\" lists the commands that await approval. You may have to run"
                           " the original command again.");
    if (code != EXIT_OK || (code = order_unlock(&order)) != EXIT_OK ||
        (code = check_order(&order, m)) != EXIT_OK)
        return code;
    const char *target = m->target == MEMBER_NONE ? "" : cluster_member_name(&order.cluster, m->target);
    snprintf(order.deed, sizeof order.deed, "%s %s", right_deed_of(m), target);
    output_tone(&x->out, TONE_FAINT, 2, "%s requests: %s %s%s", cluster_member_name(&order.cluster, m->who),
                right_deed_of(m), target, m->allow_data_loss ? ", data may be lost" : "");
    return order_approve(&order);
}
