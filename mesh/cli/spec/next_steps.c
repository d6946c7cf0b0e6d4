/* next_steps.c: see next_steps.h. */
#include "mesh/cli/spec/next_steps.h"

#include <string.h>

#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/util/text.h"

const char *next_steps_quote(const char *s)
{
    const char *plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";
    if (s[strspn(s, plain)] == '\0')
        return s;
    char room[1024];
    struct text quoted = {.at = room, .size = sizeof room};
    text_put(&quoted, "'");
    for (; *s != '\0'; s++)
        if (*s == '\'')
            text_put(&quoted, "'\\''");
        else
            text_put(&quoted, "%c", *s);
    text_put(&quoted, "'");
    return text("%s", room);
}

static void tell_one(struct output *out, const struct next_folder *f)
{
    const char *slash = strrchr(f->path, '/'), *name = slash == NULL ? f->path : slash + 1;
    const char *host = f->address->host;
    bool six = strchr(host, ':') != NULL;
    if (listen_check_is_assigned(host)) {
        fprintf(out->to, "    pgmesh-member add %s --start\n", next_steps_quote(f->path));
        return;
    }
    fprintf(out->to, "    scp -pr %s root@%s%s%s:\n", next_steps_quote(f->path), six ? "[" : "", host,
            six ? "]" : "");
    fprintf(out->to, "    ssh root@%s %s\n", host,
            next_steps_quote(text("pgmesh-member add %s --start && rm -r %s", next_steps_quote(name),
                                  next_steps_quote(name))));
}

void next_steps_tell(struct output *out, const struct next_folder *folders, int n)
{
    output_text(out, 0,
                "Next, run these commands as root. They install and start each member, and delete the "
                "spare copies of its key.");
    output_blank(out);
    for (int i = 0; i < n; i++)
        tell_one(out, &folders[i]);
    fprintf(out->to, "    rm -r");
    for (int i = 0; i < n; i++)
        fprintf(out->to, " %s", next_steps_quote(folders[i].path));
    fprintf(out->to, "\n");
    output_blank(out);
}
