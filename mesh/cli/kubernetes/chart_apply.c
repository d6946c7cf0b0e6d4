/* chart_apply.c: see chart_apply.h. */
#include "mesh/cli/kubernetes/chart_apply.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/cli/kubernetes/chart_values.h"
#include "mesh/cli/kubernetes/helm.h"

static bool hash_passwords(uint8_t hash[static HASH_SIZE], const char *folder, const char *member,
                           struct problem *err)
{
    size_t n;
    char *lines = file_read(text("%s/%s/pg.pass", folder, member), FILE_TEXT, FILE_TEXT_MAX, &n, err);
    if (lines == NULL)
        return false;

    keys_sha256(hash, lines, n);
    keys_wipe(lines, n);
    free(lines);
    return true;
}

/* A standby with other passwords would keep streaming until its next connection, so the mistake would show much later. */
static bool check_passwords(const struct cluster *c, const char *folder, struct problem *err)
{
    uint8_t hash[HASH_SIZE], previous_hash[HASH_SIZE];
    const char *previous = NULL;

    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++) {
        if (m->member.role != ROLE_DATABASE || m->member.revoked)
            continue;
        if (!hash_passwords(hash, folder, m->member.name, err))
            return false;

        if (previous != NULL && memcmp(hash, previous_hash, HASH_SIZE) != 0) {
            problem_fact(err, "members \"%s\" and \"%s\" have different files pg.pass", previous,
                         m->member.name);
            return problem_hint(err, "Make the same change for every database server in \"%s\".", folder);
        }
        previous = m->member.name;
        memcpy(previous_hash, hash, HASH_SIZE);
    }
    return true;
}

int chart_apply_directory(struct order *o, struct inspect *x, const char *folder, const char *chart)
{
    struct problem err = {0};
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;

    if (!check_passwords(&o->cluster, folder, &err) ||
        (chart != NULL && !helm_check(&o->cluster, chart, &err)) ||
        !chart_values_update(folder, &o->cluster, &o->roster, &o->view, &err))
        return output_problem(&x->out, EXIT_REFUSED, &err);

    output_text(&x->out, 2, "the values in \"%s\" are up to date; %s", folder,
                chart != NULL ? "running helm upgrade" : "now deploy them");
    fflush(x->out.to);
    if (chart == NULL || helm_upgrade(&o->cluster, chart, folder))
        return EXIT_OK;
    return output_fail(&x->out, EXIT_REFUSED, "helm upgrade failed",
                       "The pods may still have their previous files.",
                       "Correct the problem, and run the same command again.");
}
