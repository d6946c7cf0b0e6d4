/* show.c: see show.h. */
#include "mesh/cli/common/show.h"

#include "mesh/cli/common/client.h"
#include "mesh/cli/common/status_host.h"

int view_ask_any(struct inspect *x, struct view *v, json_t **answer)
{
    static struct client client;
    int code = client_open(&client, x);
    *answer = NULL;
    if (code == EXIT_OK)
        code = client_ask(&client, json_pack("{s:s}", "command", "status"), answer);
    if (code == EXIT_OK)
        view_read(v, *answer);
    return code;
}

int view_ask(struct inspect *x, struct view *v, json_t **answer)
{
    int code = view_ask_any(x, v, answer);
    if (code != EXIT_OK || !status_host_is(v))
        return code;
    json_decrefp(answer);
    return output_fail(
        &x->out, EXIT_REFUSED, "this command is not available on an application host", NULL,
        "Run this command on a member. Only \"pgmesh where\" and \"pgmesh status\" work here.");
}
