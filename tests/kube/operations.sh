# shellcheck shell=bash disable=SC2154
# The scenarios of run.sh in which the administrator changes something. To be sourced after faults.sh.

is_refused() { # words of the error, options of helm...
    ! as_admin helm template orders packaging/kubernetes -n shop -f orders/values.yaml -f site.yaml "${@:2}" >"$work/log/refused" 2>&1 &&
        grep -qF -- "$1" "$work/log/refused"
}
is_upgrade_refused() { # words of the error, options of helm...
    local values=(--reuse-values)
    [ "$2" != --reset-values ] || values=()
    ! as_admin helm upgrade orders packaging/kubernetes -n shop "${values[@]}" "${@:2}" >"$work/log/refused" 2>&1 && grep -qF -- "$1" "$work/log/refused"
}
test_refusals() {
    local witness='members.wit2.role=witness,members.wit2.external=true,members.wit2.votes=true,members.wit2.site'
    expect 'the values of the guide are accepted' quietly as_admin helm template orders packaging/kubernetes -n shop -f orders/values.yaml -f site.yaml
    expect 'database servers in one zone' is_refused 'in the same site' --set members.db2.site=zone-1
    expect 'voters in two zones' is_refused 'fewer than three sites' --set members.wit1.site=zone-1
    expect 'two voters' is_refused 'fewer than three sites' --set members.wit1.votes=false
    expect 'half of the votes in one zone' is_refused 'has 2 of the 4 votes' --set "$witness=zone-1"
    expect 'a member without keys' is_refused 'has no keys' --set members.db9.role=database,members.db9.site=zone-4
    expect 'another namespace' is_refused 'was created for namespace' -n default
    expect 'no image' is_refused 'no image' --set image=
    expect 'a misspelled value' is_refused replicaCount --set replicaCount=3
    expect 'the user root' is_refused runAsUser --set podSecurityContext.runAsUser=0
    expect 'an option that the chart depends on' is_refused 'cannot be set' --set database.settings.pg_port=5433
    cp "$admin/orders/root.key" "$admin/packaging/kubernetes/files/"
    expect 'a key below the chart' is_refused 'contains the key file'
    rm "$admin/packaging/kubernetes/files/root.key"
    expect 'the values of another cluster of that name' is_upgrade_refused 'another cluster' --set members.db2.files.cluster=b3RoZXIK
    sed 's/^  "db2":/  "db7":/' "$admin/orders/values.yaml" >"$admin/stale.yaml"
    expect 'values that lack a running member' is_upgrade_refused 'is missing from the values' --reset-values -f stale.yaml -f site.yaml
    expect 'a setting of two lines' is_refused lease --set-json 'settings.lease="1s\nmember = db2"'
}

ask_service() { # Service, port, statement
    kube in "$application_node" -- env PGPASSWORD=app psql -XAtq "host=$1.shop.svc.cluster.local port=$2 user=app connect_timeout=5" -c "$3" 2>/dev/null
}
leads_to() { [ "$(ask_service "$1" "$2" 'SELECT pg_is_in_recovery()')" = "$3" ]; } # Service, port, whether to a standby
has_no_secret() { # file
    local line
    line=$(grep -v '^#' "$admin/$1" | awk '{ for (i = 1; i <= NF; i++) if (length($i) > length(longest)) longest = $i } END { print longest }')
    [ ${#line} -ge 32 ] && kubectl get secrets -o json | jq -r '.items[] | select(.type == "Opaque") | .data[] | @base64d' >"$work/log/secrets" &&
        [ -s "$work/log/secrets" ] && ! grep -qF -- "$line" "$work/log/secrets"
}
test_services() {
    local round
    step status
    for round in 'at first' 'after a switchover'; do
        expect "$round, orders leads to the primary" await 30 leads_to orders 5432 f
        expect "$round, its second port to a standby" await 30 leads_to orders 5433 t
        expect "$round, orders-rw to the primary" await 30 leads_to orders-rw 5432 f
        expect "$round, orders-ro to a standby" await 30 leads_to orders-ro 5432 t
        [ "$round" != 'at first' ] || must 'a switchover works' quietly pgmesh switchover --yes
    done
    expect 'the root key is not in Kubernetes' has_no_secret orders/root.key
    expect 'nor is the operator key' has_no_secret orders/operator/operator.key
    expect 'the root file system is read-only' kubectl exec orders-db1-0 -- grep -qE '^[^ ]+ / [^ ]+ ro,' /proc/mounts
}

pod_ids() { kubectl get pods -l "pgmesh/cluster=$cluster,pgmesh/member" -o 'jsonpath={.items[*].metadata.uid}'; }
shows() { [ "$(sql "$1" "SHOW $2" 2>/dev/null)" = "$3" ]; } # member, parameter, value
test_settings() {
    local pods text="it's \$(not) #a \"comment\""
    begin_writing
    pods=$(pod_ids)
    step settings
    jq -n --arg text "$text" '{database: {settings: {"pg.test.text": $text, "pg.geqo_threshold": 1000000}}}' >"$admin/text.yaml"
    must 'text can be set' change_values -f text.yaml
    expect 'the change reaches the running servers' await 10 eval 'shows db1 work_mem 16MB && shows db2 work_mem 16MB'
    expect 'text and numbers arrive as they were written' await 10 eval 'shows db1 test.text "$text" && shows db1 geqo_threshold 1000000'
    step storage-size
    expect 'a new volume would get the new size' [ "$(kubectl get statefulset orders-db2 -o 'jsonpath={..requests.storage}')" = 40Gi ]
    # Other scenarios compare the StatefulSets with site.yaml.
    step storage-size s/40Gi/20Gi/
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
    must 'a parameter that needs a restart is set' change_values --set 'database.settings.pg\.shared_buffers=48MB'
    must 'both servers report it as pending' await 30 eval '[ "$(field "[.members[] | select(.pending_restart)] | length")" = 2 ]'
    step restart-pending
    expect 'the restart puts it into effect' await 120 eval 'shows db1 shared_buffers 48MB && shows db2 shared_buffers 48MB'
    end_writing
    expect 'no pod was replaced' [ "$(pod_ids)" = "$pods" ]
}

count_rules() { promtool check rules "$1" | grep -oP '[0-9]+(?= rules found)'; } # file
# The operator does not run here. Its two kinds of object are declared without a schema, so that Helm can create them.
test_monitoring() {
    local kind selector address rules
    for kind in PodMonitor PrometheusRule; do
        kubectl apply -f - >/dev/null <<END
---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: ${kind,,}s.monitoring.coreos.com},
 spec: {group: monitoring.coreos.com, scope: Namespaced, names: {kind: $kind, plural: ${kind,,}s},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
END
    done
    quietly kubectl wait --for condition=Established crd --all
    step monitoring
    kubectl get prometheusrules -l release=prometheus -o 'jsonpath={.items[0].spec}' >"$work/log/pgmesh.rules.yml"
    rules=$(count_rules "$LIVE_ROOT/packaging/prometheus/pgmesh.rules.yml")
    expect "Prometheus accepts the installed rules, all $rules of them" [ "$(count_rules "$work/log/pgmesh.rules.yml")" = "$rules" ]
    selector=$(kubectl get podmonitor orders-pgmesh -o json |
        jq -r '.spec.selector | (.matchLabels | to_entries | map("\(.key)=\(.value)")) + [.matchExpressions[].key] | join(",")')
    for address in $(kubectl get pods -l "$selector" -o json | jq -r '.items[] | "\(.status.podIP):\(.spec.containers[].ports[] | select(.name == "http").containerPort)"'); do
        kube in -- curl -sf --max-time 10 "http://$address/metrics"
    done >"$work/log/metrics"
    expect "the PodMonitor's targets serve the metrics of all members" [ "$(grep -c '^pgmesh_up.* 1$' "$work/log/metrics")" = "$(members | wc -w)" ]
}

# Fails if two members' pods were ever without a running container, or being deleted, at once.
replaced_one_at_a_time() { # events of a watch
    jq -es 'reduce .[] as $event ({}; $event.object as $pod
        | .down[$pod.metadata.name] = ($pod.metadata.deletionTimestamp != null or $pod.status.containerStatuses[0].state.running == null)
        | .most = ([.most, ([.down[] | select(.)] | length)] | max)) | .most == 1' "$1" >/dev/null
}
load_second_image() {
    echo 2 >"$work/log/version" && tar -C "$work/log" -cf "$work/log/version.tar" version
    kube load pgmesh:2 "$image" "$work/log/version.tar"
}
all_run_second_image() {
    local member
    for member in $(members); do kubectl exec "$(pod_of "$member")" -- test -e /version || return; done
}
test_upgrade() {
    local watch=$work/log/watch
    load_second_image
    quietly eval '[ "$(primary)" = db1 ] || pgmesh switchover --to db1' # which would be the first by its name
    begin_writing
    as_admin setsid --fork sh -c 'echo $$ >"$0.pid" && exec "$@" >"$0"' "$watch" \
        kubectl -n shop get pods -l "pgmesh/cluster=$cluster,pgmesh/member" --watch --output-watch-events -o json </dev/null 2>/dev/null
    await 30 test -s "$watch"
    step upgrade
    kubectl logs job/orders-upgrade | sed 's/^/# /'
    expect 'all members run the new image' all_run_second_image
    kube in -- kill "$(cat "$watch.pid")"
    expect 'they were replaced one at a time' replaced_one_at_a_time "$watch"
    expect 'the primary was the last' [ "$(jq -rs 'map(select(.type == "DELETED"))[-1].object.metadata.name' "$watch")" = orders-db1-0 ]
    expect 'the primary changed once' [ "$(term)" = $((term_before + 1)) ]
    expect_planned
    end_writing
}

count_restarts() { pod_field "$1" '.status.containerStatuses[0].restartCount'; } # member
kill_container() { # member
    local id
    id=$(pod_field "$1" '.status.containerStatuses[0].containerID')
    echo 1 >"$(find "$(cat "$work/cgroup")" -type d -name "${id#*//}")/cgroup.kill"
}
# kubelet restarts a container at once the first time, and after 10 s the second time, which the Job cannot miss.
test_rollback() {
    local upgrade uid restarts round
    begin_writing
    uid=$(pod_field "$was" .metadata.uid)
    change_values --set database.resources.requests.cpu=1000 --timeout 10m >/dev/null &
    upgrade=$!
    must 'an upgrade leaves a pod that cannot be scheduled' await 120 has_pending_pod
    expect 'applications still write' writes port
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
    for round in 1 2; do
        restarts=$(count_restarts "$was")
        kill_container "$was"
        must "the primary's container is restarted after crash $round" await 120 eval '[ "$(count_restarts "$was")" -gt "$restarts" ]'
        expect 'applications write again' writes port 120
    done
    expect "the primary's pod is kept" [ "$(pod_field "$was" .metadata.uid)" = "$uid" ]
    quietly kubectl patch job "$cluster-upgrade" -p '{"spec": {"activeDeadlineSeconds": 1}}'
    expect 'the upgrade fails' not wait "$upgrade"
    step rollback
    end_writing
    expect_as_declared 'after the rollback of a failed upgrade'
}

uses_verified_tls() {
    kube in "$application_node" -- env PGPASSWORD=app psql -XAtqc SELECT \
        "host=orders.shop.svc hostaddr=$(service_address orders) user=app sslmode=verify-full sslrootcert=$admin/ca.crt" >/dev/null 2>&1 &&
        sql "$(database_members | grep -vx "$(primary)")" 'SELECT conninfo FROM pg_stat_wal_receiver' | grep sslmode=verify-full >/dev/null
}
test_tls() {
    local key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365)
    quietly as_admin openssl req -x509 "${key[@]}" -subj /CN=authority -keyout ca.key -out ca.crt
    quietly as_admin openssl req -x509 "${key[@]}" -subj /CN=orders -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
        -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.shop.svc,DNS:orders'
    quietly kubectl create secret generic orders-tls --from-file tls.crt --from-file tls.key --from-file ca.crt
    begin_writing
    step tls
    expect 'applications and the standby verify the certificate' await 120 uses_verified_tls
    end_writing
}

test_new_pods() {
    local pod pods
    begin_writing
    pods=$(pod_ids)
    step new-pods
    for pod in $pods; do expect 'a member has a new pod' not grep -q "$pod" <<<"$(pod_ids)"; done
    expect_planned
    end_writing
}

test_hibernate() {
    local member
    begin_writing
    stop_writers
    step hibernate
    must 'no member runs' await 120 eval '[ -z "$(pod_ids)" ]'
    quietly kubectl scale statefulset -l "pgmesh/cluster=$cluster" --replicas=1
    must 'the cluster is back' await 120 healthy
    for member in $(database_members); do
        expect "$member was shut down cleanly" eval 'has_logged "$(pod_of "$member")" "was shut down" && ! has_logged "$(pod_of "$member")" "was interrupted"'
    done
    expect 'no acknowledged row is lost' check_ledger
}

# Each command must print the expected advice, and none that needs systemd or a host of its own.
advises() { # words, arguments of pgmesh...
    { pgmesh "${@:2}" 2>&1 </dev/null || :; } | tr -s ' \n' ' ' >"$work/log/advice"
    grep -qF -- "$1" "$work/log/advice" &&
        ! sed -E 's/[Oo]n a host.*//' "$work/log/advice" | grep -E 'systemctl|journalctl|pgmesh-member|pgmesh-[a-z]+@|member replace'
}
test_hints() {
    expect 'for a second start' advises 'A pod starts' start
    step settings
    expect 'for an overridden parameter' advises 'Helm values' set work_mem=8MB
    quietly pgmesh unset work_mem
    quietly kubectl scale statefulset orders-wit1 --replicas=0
    expect 'for a silent relay' await 120 advises 'kubectl logs' status
    expect 'for a member that is down' await 60 advises PersistentVolumeClaim readmit wit1
    quietly kubectl scale statefulset orders-wit1 --replicas=1
    must 'the cluster is healthy again' await 120 healthy
}

has_backup() { kubectl exec "$(pod_of "$1")" -- pgbackrest info --output json | jq -e '.[0].backup | length > 0' >/dev/null; } # member
create_backup_volume() {
    mkdir -p "$work/backups" && chmod 777 "$work/backups"
    kubectl apply -f - >/dev/null <<END
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: backups}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany],
 storageClassName: "", hostPath: {path: "$work/backups"}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: backups}, spec: {accessModes: [ReadWriteMany], storageClassName: "",
 volumeName: backups, resources: {requests: {storage: 1Gi}}}}
END
}
test_backup() {
    create_backup_volume
    begin_writing
    step backup-values
    step backup-schedule
    expect 'the schedule takes a backup, which both servers see' await 180 eval 'has_backup db1 && has_backup db2'
    end_writing
}

test_reinstall() {
    begin_writing
    stop_writers
    step hibernate
    step uninstall
    step reinstall
    must 'the cluster is back, with new addresses' await 120 healthy
    expect 'no acknowledged row is lost' check_ledger
}

test_standby() {
    local pods
    begin_writing
    pods=$(pod_ids)
    step standby
    expect 'db3 streams' await 180 is_streaming db3
    must 'the cluster is healthy with db3' await 120 healthy
    step remove
    end_writing
    expect 'the same pods run as before' [ "$(pod_ids)" = "$pods" ]
    expect 'no values file would bring db3 back' is_out_of_values db3
    expect 'its name is not offered again' advises 'Choose another name' member add db3,database,zone-3 --kubernetes orders
}

is_out_of_values() { # member
    local file
    for file in values public-values; do
        as_admin helm template "$cluster" packaging/kubernetes -n shop -f "$cluster/$file.yaml" -f site.yaml >"$work/log/rendered" &&
            ! grep -q "$cluster-$1" "$work/log/rendered" || return
    done
}
remove_member() { pgmesh member remove "$1" --kubernetes "$cluster" "${@:2}" >"$work/log/removal" 2>&1 </dev/null; } # member, options...
is_removal_refused() { ! remove_member "$1" --chart packaging/kubernetes && tr -s ' \n' ' ' <"$work/log/removal" | grep "$2" >/dev/null; } # member, words
# db1 has a vote in the values, and is the first pod through which commands reach the cluster.
test_first_member() {
    cluster=moved
    step install "s/orders/$cluster/g"
    # A fourth voter needs a site of its own.
    quietly kubectl label node n4 topology.kubernetes.io/zone=zone-4 --overwrite
    must 'the cluster is healthy' await 120 healthy
    must 'the application creates its table' quietly create_ledger
    quietly eval '[ "$(primary)" = db1 ] || pgmesh switchover --to db1'
    begin_writing
    expect 'a member that the layout needs is not removed' is_removal_refused db2 'loss of one site'
    expect 'it keeps its vote' [ "$(field '[.members[] | select(.vote)] | length')" = 3 ]
    step standby "s/orders/$cluster/g; s/zone-3/zone-4/"
    must 'the cluster is healthy with db3' await 180 healthy
    must 'db3 has a vote' quietly pgmesh member vote db3 on
    expect 'the primary is not removed' is_removal_refused db1 primary
    must 'db2 takes over' await 60 quietly pgmesh switchover --to db2
    must 'db1 follows' await 120 healthy
    expect 'without --chart, only the values change' eval 'remove_member db1 && is_out_of_values db1 && [ -n "$(node_of db1)" ]'
    expect 'commands no longer go through its pod' not grep -q "$(pod_of db1)" "$admin/$cluster/operator/pgmesh.conf"
    step remove "s/orders/$cluster/g; s/db3/db1/"
    expect 'the removal can be repeated' remove_member db1 --chart packaging/kubernetes
    expect 'the others remain' [ "$(members)" = 'db2 db3 wit1' ]
    step standby "s/orders/$cluster/g; s/db3,database,zone-3/wit2,witness,zone-1/"
    expect 'a member can also be removed without --kubernetes' eval 'quietly pgmesh member remove wit2 --root-key "$cluster/root.key" &&
        change_values --set members.wit2.external=true,members.wit2.votes=false'
    end_writing
    quietly as_admin helm uninstall "$cluster" -n shop
    remove_cluster
    quietly kubectl label node n4 topology.kubernetes.io/zone=zone-3 --overwrite
}

# The witness runs beside the control plane, from where no Service can be reached.
test_outside_witness() {
    cluster=stock
    step outside 's/192.0.2.7/10.200.0.1/'
    as_admin setsid --fork sh -c 'echo $$ >witness.pid && exec pgmesh-witness --config stock/wit1/node.conf' </dev/null &>"$work/log/outside-witness"
    step outside-install
    must 'the cluster is healthy' await 120 healthy
    must 'the application creates its table' quietly create_ledger
    begin_writing
    crash_without_control_plane port
    end_writing
    quietly as_admin helm uninstall stock -n shop --wait
    kube in -- kill "$(cat "$admin/witness.pid")"
}
