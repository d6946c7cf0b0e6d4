#!/usr/bin/env bash
# How long an ordinary driver cannot write when the primary's node dies in Kubernetes, in the guide's layout. Every second run
# is made while the API server and DNS are down. It needs `make container` and `make all live-build` first.
#
#     BENCH_N=6                 runs
#     BENCH_DIR=build/bench     results are added to kube.jsonl there, for page.sh and publish.sh
export KUBE_NAME=${KUBE_NAME:-bench}
. "$(dirname "$0")/../kube/lib.sh"
. "$LIVE_ROOT/tests/kube/faults.sh"
. "$LIVE_ROOT/tests/bench/describe.sh"
out=${BENCH_DIR:-$LIVE_ROOT/build/bench}/kube.jsonl origin=$(describe)
mkdir -p "${out%/*}"

kube_begin 'bench kube'
install_cluster
must 'applications write' eval 'empty_ledger && start_probe probe "$application_node" && start_driver port "$cluster"'
for run in $(seq "${BENCH_N:-6}"); do
    # A member that has just started does not vote for the longest possible lease, 3 s.
    sleep 4
    was=$(primary) parts=() control_plane=up
    node=$(node_of "$was")
    [ $((run % 2)) = 1 ] || parts=(apiserver dns) control_plane=down
    stop_parts "${parts[@]}"
    since=$(clock)
    kube crash "$node"
    must "run $run: the applications follow the new primary" await 30 eval 'writes_elsewhere port "$was" && writes_elsewhere probe "$was"'
    jq -cn --argjson origin "$origin" --arg control_plane "$control_plane" --argjson run "$run" --argjson driver "$(longest_wait port "$since")" \
        --argjson own "$(longest_wait probe "$since")" '{$control_plane, $run, node_outage_ms: $driver, own_ms: $own, $origin}' >>"$out"
    start_parts "${parts[@]}"
    kube boot "$node"
    must "run $run: the cluster is healthy again" await 120 healthy
done
expect 'no acknowledged row is lost, and there never were two primaries' check_ledger
jq -L "$LIVE_ROOT/tests/bench" -rs 'include "page"; kubernetes' "$out"
expect 'the median is under 1.5 s' quietly jq -L "$LIVE_ROOT/tests/bench" -es 'include "page"; map(.node_outage_ms // empty) | rank(50) < 1500' "$out"
expect 'every run is under 2 s' quietly jq -es 'map(.node_outage_ms // empty) | max < 2000' "$out"
exit "$failed"
