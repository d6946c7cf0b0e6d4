# shellcheck shell=bash disable=SC2154
# The scenarios of run.sh in which something breaks. To be sourced after lib.sh.

# Sets "$was" to the primary, "$node" to its node, and "$since" to the time. The driver on the port has only default settings.
begin_writing() { # [connection options for the port]
    must 'the cluster is healthy before' await 120 healthy
    was=$(primary) term_before=$(term)
    node=$(node_of "$was")
    must 'applications write' eval 'empty_ledger && start_probe probe "$application_node" && start_driver port "$cluster" "'"${1:-}"'" &&
        start_driver rw "$cluster-rw" "$timeouts"'
    since=$(clock)
}
end_writing() {
    local writer
    must 'the cluster is healthy again' await 240 healthy
    for writer in probe port rw; do expect "$writer writes at the end" writes "$writer"; done
    say "longest waits in ms: $(for writer in "${!LOG_OF[@]}"; do printf '%s %s; ' "$writer" "$(longest_wait "$writer" "$since")"; done)"
    expect 'no acknowledged row is lost, and there never were two primaries' check_ledger
}
# Kubernetes notices a dead node only after 40 s or more, so this bound shows that nothing waited for it.
expect_failover() { expect "${1:-port} follows the new primary" within 20 writes_elsewhere "${1:-port}" "$was"; } # [writer]
# The probe bypasses the port, so the difference between the two is the port's share.
report_outage() {
    local probe=''
    ! writes_elsewhere probe "$was" || probe=", probe $(longest_wait probe "$since")"
    say "outage in ms: port $(longest_wait port "$since")$probe"
}
expect_planned() { expect 'the change of primary was planned' eval 'pgmesh history 2>/dev/null | tail -n 1 | grep -E switchover >/dev/null'; }

stop_parts() { local part; for part; do kube stop "$part"; done; }
start_parts() {
    local part
    [ $# -gt 0 ] || return 0
    for part; do kube start "$part"; done
    must 'the API server answers' await 120 eval 'kubectl get --raw /readyz >/dev/null 2>&1'
}

delete_primary() { # parts of the control plane that are down...
    begin_writing
    stop_parts "$@"
    must "the primary's pod is deleted" quietly kubectl delete pod "$(pod_of "$was")"
    expect_failover
    expect_failover rw
    must 'the member returns' await 120 healthy
    expect_planned
    start_parts "$@"
    end_writing
}
test_pod_deleted() { delete_primary; }
test_pod_deleted_no_dns() { delete_primary dns; }

# A forced deletion leaves only 2 s for the switchover. If it takes longer, the new pod may start within the lease and stay the
# primary. The name of the pod already stands for the new one, so its answer shows that the old one is gone.
leaves_old_pod() { # writer
    writes_elsewhere "$1" "$was" || { [ "$(sql "$was" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ] && writes "$1" 1 >/dev/null; }
}
force_primary_out() { # parts of the control plane that are down...
    local writer
    stop_parts "$@"
    must "the primary's pod is deleted" quietly kubectl delete pod "$(pod_of "$was")" --force
    for writer in port rw; do expect "$writer writes to another pod" within 20 leaves_old_pod "$writer"; done
    must 'the member returns' await 120 healthy
    say "the primary was $was in term $term_before, and is $(primary) in term $(term)"
    start_parts "$@"
    end_writing
}
test_pod_forced() { begin_writing; force_primary_out; }
test_pod_forced_no_dns() { begin_writing; force_primary_out dns; }

# A switchover waits for 3 s after the standby's agent has started.
test_pod_forced_no_switchover() {
    begin_writing
    must "the standby's agent is killed" kubectl exec "$(pod_of "$(database_members | grep -vx "$was")")" -- \
        sh -c 'kill -KILL "$(grep -lx pgmesh-node /proc/[0-9]*/comm 2>/dev/null | cut -d / -f 3)"'
    force_primary_out
}

is_eviction_refused() { # member
    ! kubectl drain "$(node_of "$1")" --pod-selector "pgmesh/cluster=$cluster,pgmesh/member=$1" --delete-emptydir-data --timeout 4s >"$work/log/drain" 2>&1 &&
        kubectl uncordon "$(node_of "$1")" >/dev/null && grep -q 'disruption budget' "$work/log/drain"
}
drain_primary() { # parts of the control plane that are down...
    begin_writing
    stop_parts "$@"
    step drain "s/NODE/$node/"
    expect_failover
    expect_planned
    expect 'the budget refuses to drain the witness as well' is_eviction_refused wit1
    expect 'and the new primary' is_eviction_refused "$(primary)"
    quietly kubectl uncordon "$node"
    must 'the member returns' await 120 healthy
    start_parts "$@"
    end_writing
}
test_node_drained() { drain_primary; }
test_node_drained_no_dns() { drain_primary dns; }

has_crashed() { [ "$(pod_field "$1" '.status.containerStatuses[?(@.name=="member")].restartCount' 2>/dev/null)" -gt 1 ] 2>/dev/null; } # member
# The entry point finds no programs, so the first pod that the Job replaces keeps crashing. Sets "$broken" to its member.
# The Job must get that far before its time is up, however busy the machine is.
break_standby() {
    local seconds
    seconds=$((30 * $("$LIVE_ROOT/tests/lib/patience.sh") / 100))
    broken=$(database_members | grep -vx "$(primary)")
    expect 'an upgrade whose pods crash fails' \
        eval "! change_values --set 'database.env[0].name=PATH,database.env[0].value=/none,upgrade.timeoutSeconds=$seconds' >/dev/null"
    must 'the standby keeps crashing' await 120 has_crashed "$broken"
}
test_node_drained_broken() {
    local drain status=0
    begin_writing
    break_standby
    node=$(node_of "$broken")
    : >"$work/log/retries"
    type_block drain "s/NODE/$node --timeout 120s/" &>"$work/log/retries" </dev/null &
    drain=$!
    expect 'the budget refuses to evict it' await 60 grep -q "$(pod_of "$broken").*disruption budget" "$work/log/retries"
    step drain-broken "s/db2/$broken/"
    wait "$drain" || status=$?
    expect 'the drain then completes' [ "$status" = 0 ]
    expect 'its new pod is on no node' [ -z "$(node_of "$broken")" ]
    expect 'the budget still protects the primary' is_eviction_refused "$was"
    quietly kubectl uncordon "$node"
    step rollback
    end_writing
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
}

lose_node() { # how, how it returns, parts of the control plane that are down...
    begin_writing
    [ "$1" != cut ] || must "an application writes on the primary's node" start_probe beside "$node"
    stop_parts "${@:3}"
    [ $# = 2 ] || expect 'writes continue without the API server and DNS' eval 'writes port && ! writes_elsewhere port "$was"'
    kube "$1" "$node"
    expect_failover
    report_outage
    [ $# != 2 ] || expect_failover rw
    [ "$1" != cut ] || expect 'the old primary acknowledges nothing' never 5 acks_after "${LOG_OF[beside]}" "$(clock)"
    start_parts "${@:3}"
    expect 'rw follows once the API server is there' await 120 writes_elsewhere rw "$was"
    kube "$2" "$node"
    end_writing
}
test_node_dead() { lose_node crash boot; }
test_node_dead_no_api() { lose_node crash boot apiserver dns; }
# The standby's Service still has the address of its previous pod when the primary's node dies. The proxy pods' first
# questions about the new address are lost.
lose_questions() { kube in "$2" -- iptables -t mangle "$1" FORWARD -o pods -p udp --dport 7400 -j DROP; } # -I or -D, node
test_node_dead_lagging() {
    local standby
    must 'the cluster is healthy at first' await 120 healthy
    standby=$(database_members | grep -vx "$(primary)")
    # The API server has merged matchLabelKeys into the selector, and refuses a new pod that has both.
    kubectl get pod "$(pod_of "$standby")" -o json |
        jq 'del(.status, .metadata.uid, .metadata.resourceVersion, (.. | .matchLabelKeys? | arrays))' >"$admin/pod.json"
    begin_writing
    stop_parts controllers
    must 'datagrams to the standby are lost' lose_questions -I "$(node_of "$standby")"
    must "the standby's pod gets a new address" quietly eval 'kubectl delete -f pod.json && kubectl create -f pod.json'
    must 'pgmesh is ready for a failover' await 120 eval 'is_streaming "$standby" && pgmesh ready >/dev/null 2>&1'
    # A member that has just started does not vote for 3 s. "pgmesh ready" only adds that to its estimate, but the pod waits for it.
    say "the standby can vote in $(field '[.members[].quarantine_ms] | max') ms"
    must "the standby's pod is ready" quietly kubectl wait "pod/$(pod_of "$standby")" --for condition=Ready --timeout 60s
    expect 'the Service is out of date' [ "$(pod_field "$standby" .status.podIP)" != \
        "$(kubectl get endpointslices -l "kubernetes.io/service-name=$cluster-$standby" -o 'jsonpath={..addresses[0]}')" ]
    must 'they arrive again' lose_questions -D "$(node_of "$standby")"
    since=$(clock)
    kube crash "$node"
    expect_failover
    report_outage
    start_parts controllers
    kube boot "$node"
    end_writing
}
# The proxy pods reach only the relay that dies with the primary, as while they try one behind a stale Service.
filter_relays() { # -I or -D
    local member
    for member in $(members); do
        [ "$member" = "$was" ] || kube in "$(node_of "$member")" -- \
            iptables -t mangle "$1" FORWARD -d "$(pod_field "$member" .status.podIP)" -p tcp --dport 7410 -j DROP || return
    done
}
count_hosts() { kubectl exec "$(pod_of "$1")" -- cat /proc/net/tcp{,6} | grep -cE ':1CF2 [0-9A-F:]+ 01 '; } # member; 1CF2 is 7410
# A rule without a target only counts. No member runs on the application's node, so the datagrams are those of its proxy pod.
questions=(FORWARD -i pods -p udp --dport 7400)
mangle() { kube in "$application_node" -- iptables -t mangle "$@"; }
count_questions() { mangle -nvxL FORWARD | awk '/dpt:7400/ { print $1 }'; }
test_node_dead_one_relay() {
    begin_writing
    must 'the other relays are unreachable' filter_relays -I
    expect "the proxy pods use the primary's relay" await 60 eval '[ "$(count_hosts "$was")" -ge 2 ]'
    mangle -I "${questions[@]}"
    expect 'they keep asking the members' within 20 eval '[ "$(count_questions)" -ge 40 ]'
    mangle -D "${questions[@]}"
    since=$(clock)
    kube crash "$node"
    expect_failover
    report_outage
    filter_relays -D
    kube boot "$node"
    end_writing
}
test_node_cut() { lose_node cut heal; }
test_node_cut_no_api() { lose_node cut heal apiserver dns; }

test_witness_node_dead() {
    begin_writing
    node=$(node_of wit1)
    kube crash "$node"
    expect 'the driver does not notice' writes port 10
    expect 'the budget refuses to drain the primary, before Kubernetes has noticed' eval 'await 20 not all_ready && is_eviction_refused "$was"'
    kube boot "$node"
    end_writing
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
}

crash_without_control_plane() { # writers that must follow...
    local writer
    stop_parts apiserver dns
    kube crash "$node"
    for writer; do expect_failover "$writer"; done
    start_parts apiserver dns
    kube boot "$node"
}

deploy_application() {
    kubectl apply -f - >/dev/null <<END
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}, strategy: {type: Recreate},
 template: {metadata: {labels: {app: web}}, spec: {nodeName: $application_node, terminationGracePeriodSeconds: 1, containers: [{name: web,
  image: "localhost/pgmesh:1", command: [sleep, infinity], workingDir: /, securityContext: {runAsNonRoot: true, runAsUser: 1234,
   allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}}]}}}}
END
}
test_sidecar() {
    local address network
    deploy_application
    step sidecar
    must 'the application starts' quietly kubectl rollout status deployment/web --timeout 180s
    address=$(kubectl get pods -l app=web -o 'jsonpath={.items[0].status.podIP}')
    network=$(network_of "$application_node" "$address")
    begin_writing
    must "a driver writes to localhost in the application's pod" start_writer sidecar "$application_node" \
        nsenter --net="$network" /usr/bin/python3 "$admin/bin/driver.py" LOG sidecar FIRST_ID 127.0.0.1
    crash_without_control_plane sidecar
    end_writing
    quietly kubectl delete deployment web
}

was_never_refused() { writes port && ! grep -q 'Connection refused' "${LOG_OF[port]}"; }
port_nodes() { kubectl get pods -l "pgmesh/cluster=$cluster,pgmesh/role=port" -o 'jsonpath={.items[*].spec.nodeName}'; }
misses_witness() { [ "$(field 'any(.members[]; .name == "wit1" and .state != "up")')" = true ]; }
lose_third_zone() { # [connection options for the port]
    local application_node=n1
    begin_writing "${1:-}"
    kube crash n3
    kube crash n4
    expect 'the members miss the witness' await 30 misses_witness
    expect "applications write without the witness's zone" writes port 30
    kube boot n3
    kube boot n4
    end_writing
}
test_zone_dead() { lose_third_zone; }
# The earlier guides installed two proxy pods, which are still the chart's default.
test_two_proxies() {
    begin_writing
    step every-node 's/=true/=false/'
    must 'only the Deployment remains' await 120 eval '[ "$(port_nodes | wc -w)" = 2 ]'
    expect 'no connection is refused meanwhile' was_never_refused
    end_writing
    expect 'its pods are in two zones' [ "$(port_nodes | tr ' 4' '\n3' | sort -u | wc -l)" = 2 ]
    lose_third_zone "$timeouts"
    begin_writing
    step every-node
    expect 'none is refused on the way back' was_never_refused
    expect 'every node has a port' [ "$(kubectl get daemonset orders-port -o 'jsonpath={.status.numberReady}')" = 4 ]
    end_writing
}

is_streaming() { [ "$(sql "$1" 'SELECT status FROM pg_stat_wal_receiver' 2>/dev/null)" = streaming ]; } # member
lose_volume() { # [with_node]
    quietly eval '[ "$(primary)" = db2 ] || pgmesh switchover --to db2'
    begin_writing
    if [ $# -gt 0 ]; then
        kube crash "$node"
        step delete-node "s/NODE/$node/"
    else
        step delete-volume
    fi
    expect_failover
    [ $# = 0 ] || kube boot "$node"
    must 'db2 clones the data' await 180 is_streaming db2
    expect 'the budget refuses to drain the witness while db2 has no vote' is_eviction_refused wit1
    step readmit
    end_writing
}
test_one_volume() { lose_volume; }
test_volume_and_node() { lose_volume with_node; }

# pgmesh status also fails when the cluster has no primary, so only its answer counts.
is_running() { { kubectl exec "$(pod_of "$1")" -- pgmesh status --output json 2>/dev/null || :; } | jq -e .self >/dev/null; } # member
# The two empty members are a majority, and the only one that knows better is away when they start.
test_two_volumes() {
    quietly eval '[ "$(primary)" = db1 ] || pgmesh switchover --to db1'
    begin_writing
    kube cut n2
    must 'the volumes of db1 and the witness are lost' quietly kubectl delete pvc/data-orders-{db1,wit1}-0 pod/orders-{db1,wit1}-0
    must 'both start again' await 120 eval 'is_running db1 && is_running wit1'
    expect 'nothing acknowledges a write' never 15 acks_after "${LOG_OF[probe]}" "$(clock)"
    expect 'no empty database is created' kubectl exec orders-db1-0 -- test ! -e /var/lib/pgmesh/postgresql/orders/PG_VERSION
    kube heal n2
    must 'db2 is back' await 60 is_running db2
    expect 'the cluster cannot be started as a new one' eval '! pgmesh start >"$work/log/start" 2>&1 && grep -q "already been started" "$work/log/start"'
    must 'all three are in contact' await 60 eval '[ "$(field "[.members[] | select(.state == \"up\")] | length")" -ge 3 ]'
    step recover 's/pgmesh recover .*/& --confirm orders --fenced ""/'
    expect 'applications write again' writes port 120
    expect 'all three vote again' [ "$(field '[.members[] | select(.vote)] | length')" = 3 ]
    end_writing
}
