# shellcheck shell=bash
# What the tests and the benchmark in Kubernetes share. To be sourced.
#
# The administrator works in "$admin", beside the control plane, and types the blocks of the guide. Members run on the nodes n1 to
# n3, and applications on n4. KUBE_IMAGE names the image's root file system. With KUBE_KEEP=1, Kubernetes and the cluster stay
# up, and the next run uses them.
. "$(dirname "${BASH_SOURCE[0]}")/../live/lib.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"

guide=$LIVE_ROOT/docs/deploy/kubernetes.md
image=${KUBE_IMAGE:-$LIVE_ROOT/build/container/root.tar}
kube() { "$LIVE_ROOT/tests/kube/kube.sh" "$@"; }
work=$(kube work)
admin=$work/admin
namespace=shop cluster=orders application_node=n4 application_network='' checker=$LIVE_BIN/live/checker
declare -A LOG_OF=()

# ---- the administrator ---------------------------------------------------------------------------------------------

as_admin() { # command...
    kube in -- sh -c 'cd "$0" && PATH=$0/bin:$PATH PGMESH_CONFIG=$1/operator/pgmesh.conf && export PGMESH_CONFIG && shift && exec "$@"' \
        "$admin" "$cluster" "$@"
}
kubectl() { as_admin kubectl --namespace "$namespace" "$@"; }
pgmesh() { as_admin pgmesh "$@"; }
quietly() { # command...: shows the output only if it fails
    "$@" >"$work/log/last" 2>&1 </dev/null || { tail -n 15 "$work/log/last" | sed 's/^/# /'; return 1; }
}
type_block() { # name, [sed script for the reader's own names]
    local commands
    commands=$(block "$guide" "$1" | unattended | sed "s/registry.example.org/localhost/; ${2:-}")
    [ -n "$commands" ] && as_admin bash -ec "$commands"
}
step() { must "the guide's block $1 works" quietly type_block "$@"; }
change_values() { quietly as_admin helm upgrade "$cluster" packaging/kubernetes -n "$namespace" --reuse-values "$@"; }
use_helm() { # major version
    rm -f "$admin/bin/helm"
    [ "$1" != 3 ] || ln -s "$(with_network "$LIVE_ROOT/tests/kube/kube.sh" helm3)" "$admin/bin/helm"
    must "the administrator has Helm $1" says "^v$1" as_admin helm version --short
}

# ---- the cluster ---------------------------------------------------------------------------------------------------

pod_of() { echo "$cluster-$1-0"; } # member
pod_field() { kubectl get pod "$(pod_of "$1")" -o "jsonpath={$2}"; } # member, path
node_of() { pod_field "$1" .spec.nodeName; }
service_address() { kubectl get service "$1" -o 'jsonpath={.spec.clusterIP}'; }
members() { kubectl get statefulsets -l "pgmesh/cluster=$cluster" -o 'jsonpath={.items[*].spec.selector.matchLabels.pgmesh/member}'; }
database_members() { members | tr ' ' '\n' | grep '^db'; }
field() { { pgmesh status --output json 2>/dev/null || :; } | jq -r "$1"; } # jq expression
primary() { field .primary; }
term() { field .term; }
sql() { kubectl exec "$(pod_of "$1")" -- psql -XAtq -v ON_ERROR_STOP=1 -d "${3:-postgres}" -c "$2"; } # member, statement, [database]
all_ready() {
    kubectl get statefulsets,deployments,daemonsets,pods -l "pgmesh/cluster=$cluster,pgmesh/role!=upgrade" -o json 2>/dev/null | jq -e '
        .items | length > 0 and all(if .kind == "Pod"
            then .metadata.deletionTimestamp == null and any(.status.conditions[]?; .type == "Ready" and .status == "True")
            else (.status.readyReplicas // .status.numberReady) == (.spec.replicas // .status.desiredNumberScheduled) end)' >/dev/null
}
# Kubernetes takes almost a minute to notice a dead node, so the members are asked too.
healthy() { all_ready && pgmesh ready >/dev/null 2>&1; }

create_ledger() {
    local member
    member=$(primary)
    await 60 sql "$member" 'SELECT' app &&
        sql "$member" "CREATE FUNCTION member() RETURNS text SECURITY DEFINER RETURN split_part(pg_read_file('/etc/hostname'), '-', 2);
            SET ROLE app; CREATE TABLE ledger (id bigint, server text, timeline text)" app
}

copy_tools() {
    mkdir -p "$admin"/{bin,packaging}
    rm -rf "$admin"/packaging/* "$admin/bin/helm"
    cp -a "$LIVE_ROOT/packaging/kubernetes" "$admin/packaging/"
    cp --remove-destination "$LIVE_BIN"/{pgmesh,pgmesh-witness,live/writer} "$LIVE_ROOT"/tests/kube/*.{py,pl} "$admin/bin/"
}

kube_end() {
    local status=$?
    trap - EXIT
    if [ "$status" != 0 ] || [ "$failed" != 0 ]; then
        kubectl get pods -o wide --request-timeout 5s 2>&1 | sed 's/^/# /' || :
        for pod in $(kubectl get pods -o name --request-timeout 5s 2>/dev/null); do
            kubectl logs --all-containers --request-timeout 5s "$pod" >"$work/log/${pod/\//-}" 2>&1 || :
        done
        say "the logs are in $work/log"
        status=1
    fi
    if [ "${KUBE_KEEP:-0}" = 1 ]; then stop_writers || :; else kube down; fi
    exit "$status"
}

kube_begin() { # name
    live_name=$1
    [ "$(id -u)" = 0 ] || { echo "ok $1 # SKIP it needs root"; exit 0; }
    is_isolated || { echo "ok $1 # SKIP $NO_ISOLATION"; exit 0; }
    [ -f "$image" ] || { echo "not ok $1: there is no $image; run make container"; exit 1; }
    if [ "${KUBE_KEEP:-0}" = 1 ] && kube kubectl get nodes >/dev/null 2>&1; then
        trap kube_end EXIT
    else
        with_network "$LIVE_ROOT/tests/kube/kube.sh" tools
        kube up 4 # It refuses to replace one that is running, which then is not ours to take down.
        trap kube_end EXIT
        kube load pgmesh:1 "$image"
    fi
    copy_tools
}

install_cluster() { # [more lines for site.yaml]
    [ ! -d "$admin/orders" ] || return 0
    kubectl get namespace shop >/dev/null 2>&1 || quietly kubectl create namespace shop
    quietly kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted
    step values
    printf '%s\n' 'application: {password: app}' "${1:-}" >>"$admin/site.yaml"
    step install
    must 'the cluster is healthy' await 120 healthy
    must 'the application creates its table' quietly create_ledger
}

# ---- applications --------------------------------------------------------------------------------------------------

network_of() { # node, address of a pod
    kube in "$1" -- sh -c 'for n in /run/netns/*; do ! nsenter --net="$n" ip -o address | grep -q " $0/" || echo "$n"; done' "$2"
}

# It outlives the node whose network it uses, so that its log ends in order. With "$application_network", it uses a pod's.
start_writer() { # name, node, command...: the command gets the words LOG and FIRST_ID replaced
    local log=$work/log/$1.acks words=("${@:3}")
    words=("${words[@]/#LOG/$log}")
    words=("${words[@]/#FIRST_ID/$((${#LOG_OF[@]} * 100000000 + 1))}")
    [ -z "$application_network" ] || words=(nsenter --net="$application_network" "${words[@]}")
    rm -f "$log"
    kube in "$2" -- env PGPASSWORD=app setsid --fork sh -c 'echo $$ >"$0" && exec "$@"' "$log.pid" "${words[@]}" </dev/null &>"$log.txt"
    LOG_OF[$1]=$log
    await 60 acks_in "$log"
}
# For 30 s after a reinstallation, the name server may still give the former address of the Service.
start_driver() { # name, Service, [connection options]
    start_writer "$1" "$application_node" /usr/bin/python3 "$admin/bin/driver.py" LOG "$1" FIRST_ID "$(service_address "$2")" "${3:-}"
}
# This writer tries all database servers at once, so a second primary cannot hide from it.
start_probe() { # name, node
    local member servers=()
    for member in $(database_members); do servers+=("$member=$(service_address "$cluster-$member"):5432"); done
    start_writer "$1" "$2" "$admin/bin/writer" --log LOG --first-id FIRST_ID --every-ms 25 --probe-ms 50 "${servers[@]}"
}
timeouts='connect_timeout=2 tcp_user_timeout=3000 keepalives_idle=2 keepalives_interval=1'
empty_ledger() { quietly sql "$(primary)" 'TRUNCATE ledger' app; }

stop_writers() {
    local log
    for log in "${LOG_OF[@]}"; do
        grep -q '^end' "$log" || kube in -- kill -TERM "$(cat "$log.pid")"
    done
    for log in "${LOG_OF[@]}"; do await 30 grep -q '^end' "$log" || return 1; done
}
writes() { await "${2:-60}" acks_after "${LOG_OF[$1]}" "$(clock)"; } # writer, [seconds]
last_server() { tac "${LOG_OF[$1]}" | awk '$1 == "ack" && NF >= 6 { print (NF > 6 ? $7 : $3); exit }' || :; } # writer
writes_elsewhere() { [ "$(last_server "$1")" != "$2" ]; } # writer, member
longest_wait() { "$checker" outage "$2" "$(clock)" "${LOG_OF[$1]}" | cut -d ' ' -f 1; } # writer, since

# No acknowledged row is missing, and no two servers acknowledged at once.
check_ledger() {
    local status=0
    stop_writers && sql "$(primary)" "COPY ledger TO STDOUT (DELIMITER ' ')" app \
        >"$work/log/rows" && "$checker" check --rows "$work/log/rows" "${LOG_OF[@]}" >"$work/log/checker.txt" 2>&1 || status=1
    tail -n $((status ? 15 : 1)) "$work/log/checker.txt" | sed 's/^/# /'
    LOG_OF=()
    return "$status"
}
