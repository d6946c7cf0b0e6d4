/* chart_values.h: what the directory of a cluster in Kubernetes has besides the members' own directories.
 *
 *   values.yaml             for the Helm chart: every pod's files.  Never a vote file, the root key or an operator key
 *   public-values.yaml      the same without keys and passwords, for a release whose Secrets exist already
 *   application.password    for the application's role; it is in values.yaml, too
 *   hosts.token             for application hosts, with the relays of the present pods; it is in values.yaml, too
 *   MEMBER/relay.key        made here, so that the token names the relays before they run and after a volume is lost
 *   operator/pgmesh.conf    reaches the members through kubectl */
#ifndef PGMESH_MESH_CLI_KUBERNETES_CHART_VALUES_H
#define PGMESH_MESH_CLI_KUBERNETES_CHART_VALUES_H

#include "mesh/cli/spec/make.h"
#include "mesh/io/client/view.h"
#include "mesh/io/cluster/roster.h"

/* Adds all of these to the directory of a new cluster. */
bool chart_values_create(const char *folder, const struct made *made, struct problem *err);
/* Brings them up to date with the roster, and with the files in the directory. */
bool chart_values_update(const char *folder, const struct cluster *c, const struct roster *roster,
                         const struct view *view, struct problem *err);
/* Tells whether the values list this member. */
bool chart_values_include(const struct cluster *c, const struct cluster_member *m);
/* Tells whether the next values in `folder` list it as a voter (chart_voters.h). */
bool chart_values_votes(const char *folder, const struct cluster *c, const struct view *view,
                        const struct cluster_member *m);

#endif
