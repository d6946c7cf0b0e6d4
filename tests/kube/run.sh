#!/usr/bin/env bash
# `make kube-test`: types the commands of docs/deploy/kubernetes.md in a real Kubernetes, and breaks things while applications write.
#
#     tests/kube/run.sh [SCENARIO...]                   default: all, in the order of the list below
#     KUBE_KEEP=1 tests/kube/run.sh node_dead           leaves everything up for the next run; end with tests/kube/kube.sh down
. "$(dirname "$0")/lib.sh"
. "$LIVE_ROOT/tests/kube/faults.sh"
. "$LIVE_ROOT/tests/kube/operations.sh"
. "$LIVE_ROOT/tests/kube/platform.sh"
. "$LIVE_ROOT/tests/kube/data.sh"
. "$LIVE_ROOT/tests/kube/restricted.sh"
. "$LIVE_ROOT/tests/kube/aging.sh"
. "$LIVE_ROOT/tests/kube/declared.sh"

scenarios=(refusals rendering services application settings history refused_settings timed_out namespace_copy monitoring zone_dead
    development application_password second_start gitops restricted released_chart pod_deleted pod_deleted_no_dns pod_forced pod_forced_no_dns pod_forced_no_switchover
    node_drained node_drained_no_dns node_drained_broken node_dead node_dead_no_api node_dead_lagging node_dead_one_relay
    node_cut node_cut_no_api witness_node_dead
    sidecar two_proxies hints new_pods hibernate upgrade rollback major_upgrade backup restore restore_new reinstall one_volume volume_and_node two_volumes
    outside_witness standby first_member second_replica delayed_standby all_replaced strict_pair small_volumes tls)
for scenario; do
    [[ " ${scenarios[*]} " == *" $scenario "* ]] || { echo "unknown scenario \"$scenario\"; there are: ${scenarios[*]}" >&2; exit 2; }
done
[ $# = 0 ] || scenarios=("$@")

kube_begin kube
expect 'every block of the guide is typed' blocks_run "$guide" "$LIVE_ROOT"/tests/kube/*.sh
# This user has no entry in the image's /etc/passwd.
install_cluster 'podSecurityContext: {runAsUser: 1000770000, runAsGroup: 0, fsGroup: 1000770000}'
for scenario in "${scenarios[@]}"; do
    live_name="kube $scenario" began=$SECONDS namespace=shop cluster=orders application_network=''
    "test_$scenario"
    say "took $((SECONDS - began)) s: tests/kube/run.sh $scenario"
done
exit "$failed"
