/* pod_advice.c: see pod_advice.h. */
#include "mesh/io/client/pod_advice.h"

#include <string.h>

#include "mesh/io/client/spare.h"
#include "mesh/io/util/format.h"

bool pod_advice_applies(const struct view_member *m)
{
    const char *address = m != NULL ? json_string_value(json_array_get(m->addresses, 0)) : NULL;

    return address != NULL && strstr(address, ".svc:") != NULL;
}

const char *pod_advice_explain_readiness(const struct view *v)
{
    const char *reason = NULL;

    /* A single server is meant for development, and has no disruption budget. */
    if (!v->serving || v->n == 1 || !pod_advice_applies(view_find(v, v->primary)))
        return NULL;

    for (const struct view_member *m = v->members; reason == NULL && m < v->members + v->n; m++)
        if (pod_advice_applies(m))
            reason = spare_explain_member(v, m);
    if (reason == NULL)
        reason = spare_explain_cluster(v);
    if (reason == NULL)
        return NULL;

    return text("no pod can be spared for a drain or an upgrade: %s%s", reason,
                spare_is_barred_by_strict(v) ? " (docs/deploy/kubernetes.md#strict-mode)" : "");
}

/* The standby's volume may be given up only while a primary has the data. */
static const char *advise_clone(const struct view *v, const struct view_member *m)
{
    return text(
        "see \"kubectl logs\". If there was no room for a second copy of the data, enlarge its "
        "PersistentVolumeClaim%s (docs/deploy/kubernetes.md#enlarge-the-volumes). Otherwise run \"pgmesh "
        "reinit\" again while it is a standby",
        v->serving && !m->is_primary ? ", or replace the volume" : "");
}

const char *pod_advice_find_hint(const struct view *v, const struct view_member *m,
                                 const struct finding_row *f)
{
    if (!pod_advice_applies(m))
        return NULL;

    if (f->bit == PREFLIGHT_CLONE_ABANDONED)
        return advise_clone(v, m);
    if (f->bit == PREFLIGHT_DISK_FULL)
        return "enlarge its PersistentVolumeClaim, or see docs/runbooks/disk-full.md";
    if (f->bit == PREFLIGHT_RELOAD_REFUSED)
        return "see \"reload_refused\" in its log, correct the Helm values, and upgrade again";
    if (f->bit & (PREFLIGHT_WITNESS_UNREACHABLE | PREFLIGHT_PORT_CLOSED))
        return "check the network policies and firewalls";
    return NULL;
}
