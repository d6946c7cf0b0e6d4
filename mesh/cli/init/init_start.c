/* init_start.c: init --start: the members of this host are started, and the other hosts join by one command.
 *
 * What is left to do shows in the folder that init has made: a member whose folder is there has not joined, or is not started.  So
 * whoever has lost the terminal gives the same command again; the other hosts then get a new line. */
#include "mesh/cli/init/init.h"

#include <unistd.h>

#include "mesh/cli/spec/start_service.h"
#include "mesh/io/cluster/listen_check.h"

static const char *folder_of(const char *out, const struct cluster_member *m)
{
    return text("%s/%s", out, m->member.name);
}

static bool is_here(const struct cluster_member *m)
{
    return m->n_mesh > 0 && listen_check_is_assigned(m->mesh[0].host);
}

static bool is_left(const char *out, const struct cluster_member *m)
{
    return m->n_mesh > 0 && access(text("%s/member.key", folder_of(out, m)), F_OK) == 0;
}

/* The first primary, if it is here, else any member that is; NULL: none. */
static const struct cluster_member *find_own(const struct cluster *c)
{
    const struct cluster_member *primary = cluster_member(c, c->first.primary);
    if (primary != NULL && is_here(primary))
        return primary;
    for (int i = 0; i < c->n; i++)
        if (is_here(&c->members[i]))
            return &c->members[i];
    return NULL;
}

int init_start_check_names(struct inspect *x, const struct cluster *c)
{
    int code = EXIT_OK;
    for (int i = 0; code == EXIT_OK && i < c->n; i++)
        if (is_here(&c->members[i]))
            code = start_check_name(x, c->members[i].member.name);
    return code;
}

int init_start_prepare(struct inspect *x, const struct cluster *c, struct door *d)
{
    struct problem err = {0};
    const struct cluster_member *own = find_own(c);
    int code = start_check(x);
    d->fd = -1;
    if (code != EXIT_OK)
        return code;
    if (own == NULL)
        return output_fail(
            &x->out, EXIT_REFUSED, "none of the members' addresses belongs to this host", NULL,
            "Run this on a member's host, or omit --start to create only the member directories.");
    return join_server_open(d, &own->mesh[0], &err) ? EXIT_OK : output_problem(&x->out, EXIT_REFUSED, &err);
}

static void invite_others(const struct cluster *c, const char *out, struct door *d)
{
    static char folders[MEMBERS_MAX][FILE_PATH_SIZE];
    d->cluster = c->name;
    for (int i = 0; i < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        if (is_here(m) || !is_left(out, m))
            continue;
        snprintf(folders[d->n], sizeof folders[0], "%s", folder_of(out, m));
        d->guests[d->n] = (struct door_guest){
            .name = m->member.name, .folder = folders[d->n], .addresses = m->mesh, .n_addresses = m->n_mesh};
        d->n++;
    }
}

/* Somebody has ended the wait: it can go on, and the other way is open still. */
static void tell_rest(struct output *out, const struct cluster *c, const char *folder, const struct door *d)
{
    static char own[MEMBERS_MAX][FILE_PATH_SIZE];
    struct next_folder rest[MEMBERS_MAX];
    int n = 0;

    for (int i = 0; i < d->n; i++)
        if (!d->guests[i].gone)
            rest[n++] = (struct next_folder){d->guests[i].folder, &d->guests[i].addresses[0]};
    for (int i = 0; i < c->n; i++)
        if (is_here(&c->members[i])) {
            snprintf(own[i], sizeof own[i], "%s", folder_of(folder, &c->members[i]));
            rest[n++] = (struct next_folder){own[i], &c->members[i].mesh[0]};
        }

    output_text(out, 0,
                "To resume waiting for the other hosts with a new join token, run: pgmesh init --start "
                "--out %s",
                start_quote_word(folder));
    output_text(out, 0, "Or install the remaining members by hand:");
    output_blank(out);
    start_tell_steps(out, rest, n);
}

int init_start(struct inspect *x, const struct cluster *c, const char *out, struct door *d)
{
    invite_token_make(&d->token, c->root);
    invite_others(c, out, d);
    if (d->n > 0) {
        join_server_tell(&x->out, d, &find_own(c)->mesh[0]);
        output_text(
            &x->out, 0,
            "If this terminal is closed, run pgmesh init --start --out %s to resume with a new token.",
            start_quote_word(out));
        output_blank(&x->out);
    }

    bool all = join_server_serve(d, &x->out);
    join_server_close(d);
    if (!all) {
        tell_rest(&x->out, c, out, d);
        return EXIT_REFUSED;
    }

    /* This host's members start last, because the join server was using the port of one of them. */
    int code = EXIT_OK;
    for (int i = 0; code == EXIT_OK && i < c->n; i++)
        if (is_here(&c->members[i]) && is_left(out, &c->members[i]))
            code =
                start_member(x, text("%s", folder_of(out, &c->members[i])), c->members[i].member.name, true);
    return code;
}

/* ---- once more ---------------------------------------------------------------------------------------------------- */

bool init_start_find(struct cluster *c, const char *out)
{
    struct problem err = {0};
    keys_begin();
    return cluster_load(text("%s/operator/cluster", out), c, &err);
}

int init_start_again(struct inspect *x, const struct cluster *c, const char *out, struct door *d)
{
    int left = 0;
    for (int i = 0; i < c->n; i++)
        left += is_left(out, &c->members[i]);
    if (left == 0)
        return output_fail(&x->out, EXIT_REFUSED,
                           text("cluster %s was already created in \"%s\"", c->name, out),
                           "All members of that cluster have already been installed from this directory.",
                           "For another cluster, choose another directory with --out DIR. To discard this "
                           "one, see " START_OVER ".");
    int code = init_start_prepare(x, c, d);
    if (code != EXIT_OK)
        return code;
    output_text(&x->out, 2, "cluster %s was created in \"%s\": %d of its %s still to be started", c->name,
                out, left, left == 1 ? "members is" : "members are");
    output_blank(&x->out);
    return init_start(x, c, out, d);
}
