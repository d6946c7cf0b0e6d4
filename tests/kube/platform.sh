# shellcheck shell=bash disable=SC2154
# The scenarios of run.sh about what a platform does to a chart: GitOps, policies, copies and zones. To be sourced after operations.sh.

render() { as_admin helm template "$cluster" packaging/kubernetes -n shop -f "$cluster/public-values.yaml" -f site.yaml "$@"; }
has_logged() { kubectl logs "$1" 2>/dev/null | grep -F -- "$2" >/dev/null; } # object, text
remove_cluster() { quietly kubectl delete statefulsets,deployments,daemonsets,jobs,services,pvc -l "pgmesh/cluster=$cluster" --wait=false; }

test_rendering() {
    local objects=$admin/objects.json
    expect 'helm lint passes with the default values' quietly as_admin helm lint --strict packaging/kubernetes
    expect "and with a cluster's" quietly as_admin helm lint --strict packaging/kubernetes -n shop -f orders/values.yaml -f site.yaml
    expect 'the chart has no symbolic link' [ -z "$(find "$admin/packaging/kubernetes" -type l)" ]
    cat >"$admin/customary.yaml" <<END
enabled: true
terminationGracePeriodSeconds: 120
serviceAccount: {annotations: {identity: backups}}
networkPolicy: {enabled: true, clients: [], monitoring: [{namespaceSelector: {}}], egress: [{ports: [{port: 7400}]}]}
database:
  podLabels: {team: shop, pgmesh/role: other}
  nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: fast, operator: Exists}]}}]}
witness: {podLabels: {team: shop}}
port:
  everyNode: false
  podLabels: {team: shop}
  podAnnotations: {a: b}
  service: {type: NodePort, annotations: {a: b}}
  affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: edge, operator: Exists}]}}]}}
upgrade: {podLabels: {team: shop}, podAnnotations: {a: b}, resources: {limits: {memory: 64Mi}}}
END
    render -f customary.yaml | kubectl create --dry-run=client -o json -f - >"$objects"
    quietly kubectl delete job orders-upgrade --ignore-not-found
    expect 'Kubernetes accepts the customary values' quietly kubectl apply --dry-run=server -f "$objects"
    expect 'the public values create no Secret' quietly jq -es 'all(.kind != "Secret")' "$objects"
    expect "all pods have the user's labels, and keep their own" \
        quietly jq -es 'map(.spec.template.metadata.labels // empty) | length >= 5 and all(.team == "shop" and .["pgmesh/role"] != "other")' "$objects"
    expect 'the Job has its limit' quietly jq -es 'any(.kind == "Job" and .spec.template.spec.containers[0].resources.limits.memory == "64Mi")' "$objects"
    expect 'the members have the grace period' \
        quietly jq -es 'map(select(.kind == "StatefulSet").spec.template.spec.terminationGracePeriodSeconds) | unique == [120]' "$objects"
    expect "the proxy pods have the user's affinity, and keep their anti-affinity" quietly jq -es '.[] | select(.kind == "Deployment")
        | .spec.template.spec.affinity | has("podAntiAffinity") and [.nodeAffinity | .. | .key? // empty] == ["edge"]' "$objects"
    expect 'an empty list of clients admits nobody' \
        quietly jq -es '.[] | select(.kind == "NetworkPolicy") | .spec.ingress | length == 2 and all(.from | length > 0)' "$objects"
}

# The node has no search path for names, so it adds what a pod's resolver would.
connects_by_secret() {
    local uri
    uri=$(kubectl get secret "$cluster.app" -o 'jsonpath={.data.uri}' | base64 -d)
    [ "$(kube in "$application_node" -- psql -XAt "${uri/:5432/.$namespace.svc.cluster.local:5432}?connect_timeout=5" -c 'SELECT current_user' 2>/dev/null)" = app ]
}
test_application() {
    local member password="it's a/\\b:c@\$d%"
    member=$(primary)
    step credentials
    expect "the Secret's URI connects" await 30 connects_by_secret
    expect 'the role owns its database' [ "$(sql "$member" "SELECT datdba::regrole FROM pg_database WHERE datname = 'app'")" = app ]
    jq -n --arg password "$password" '{application: {$password}}' >"$admin/password.yaml"
    must 'the password is changed' change_values -f password.yaml
    expect 'the new one connects' await 60 connects_by_secret
    expect 'the old one does not' not leads_to orders 5432 f
    quietly sql "$member" "ALTER ROLE app PASSWORD 'app'"
    must 'the primary changes' await 60 quietly pgmesh switchover --yes
    expect 'a password that was set with SQL stays' eval 'never 10 connects_by_secret && leads_to orders 5432 f'
    member=$(primary)
    quietly sql "$member" "COMMENT ON ROLE app IS NULL; ALTER ROLE app PASSWORD 'its own'"
    must 'the password is changed back' change_values --set application.password=app
    expect "a role without the chart's comment is not changed" eval 'await 60 has_logged "$(pod_of "$member")" "was not created by the chart" && ! connects_by_secret'
    quietly sql "$member" 'ALTER ROLE app RENAME TO retired'
    must 'the primary changes again' await 60 quietly pgmesh switchover --yes
    member=$(primary)
    expect 'a role that was renamed does not return' never 10 connects_by_secret
    quietly sql "$member" 'ALTER ROLE retired RENAME TO app'
    quietly sql "$member" "COMMENT ON ROLE app IS 'Managed by the pgmesh Helm chart'; ALTER ROLE app PASSWORD 'app'"
    expect "PostgreSQL's log is in the pod's" has_logged "$(pod_of "$member")" 'database system is ready to accept'
    expect 'the commit library is loaded' eval 'sql "$member" "SHOW shared_preload_libraries" | grep pgmesh_commit >/dev/null'
}

# Helm gives up at once, and the Job replaces the pods all the same.
test_timed_out() {
    local apply=(pgmesh member apply --kubernetes "$cluster" --chart packaging/kubernetes)
    local change=(--set-string "witness.podAnnotations.restart=$EPOCHSECONDS")
    must 'an upgrade times out' eval '! change_values --timeout 1s "${change[@]}" >/dev/null'
    must 'its Job ends' quietly kubectl wait "job/$cluster-upgrade" --for condition=Complete --timeout 5m
    expect 'pgmesh does not undo it' says 'last upgrade .* has failed' "${apply[@]}"
    must 'it is repeated' change_values "${change[@]}"
    expect 'then pgmesh can run Helm again' quietly "${apply[@]}"
}

warns_of_refusal() { { pgmesh status 2>&1 || :; } | tr -s ' \n' ' ' | grep 'configuration was refused' >/dev/null; }
port_has_logged() { { kubectl logs -l "pgmesh/cluster=$cluster,pgmesh/role=port" 2>/dev/null || :; } | grep -F -- "$1" >/dev/null; } # text
test_refused_settings() {
    local setting
    begin_writing
    for setting in database.settings.{'pg\.work_mem=16mb',webhooks=absent} members.wit1.settings.log_level=loud; do
        expect "$setting fails the upgrade" eval '! change_values --set "$setting" >/dev/null'
        kubectl logs job/orders-upgrade | sed 's/^/# /'
        expect 'the Job names the setting' has_logged job/orders-upgrade "$(grep -oE 'work_mem|absent|log_level' <<<"$setting")"
        expect 'the status warns' await 30 warns_of_refusal
        expect 'the primary still accepts connections' leads_to orders 5432 f
        step rollback
        expect 'then the warning is gone' await 30 not warns_of_refusal
    done
    local standby
    standby=$(database_members | grep -vx "$(primary)" | head -n 1)
    expect 'so does a missing library' not quietly change_values --set 'database.settings.pg\.shared_preload_libraries=missing'
    quietly kubectl delete pod "$(pod_of "$standby")"
    expect 'a new pod refuses it too' await 120 has_logged "$(pod_of "$standby")" 'keeping the previous one'
    expect '... and starts' await 120 is_streaming "$standby"
    step rollback

    expect 'a refused option of the proxy pods fails the upgrade' eval '! change_values --set port.settings.local_port_wait=soon >/dev/null'
    expect 'the Job names the option' has_logged job/orders-upgrade local_port_wait
    expect 'so does the new pod' await 60 port_has_logged local_port_wait
    expect 'applications still write through the old pods' writes port
    step rollback
    expect 'a valid option passes' quietly change_values --set port.settings.local_port_wait=10s --wait
    step rollback
    end_writing
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
}

# The objects are copied as by a restore that maps the namespace. The keys suffice to do harm, so the volumes are new.
copy_has_refused() { as_admin kubectl -n drill logs "$@" 2>/dev/null | grep -E 'belongs to .*namespace' >/dev/null; } # object, options...
test_namespace_copy() {
    local object
    begin_writing
    quietly kubectl create namespace drill
    kubectl get secrets,configmaps,services,serviceaccounts,statefulsets,daemonsets -l pgmesh/cluster=orders -o json |
        jq '.items[] | .metadata |= {name, labels, namespace: "drill"} | del(.status, .spec.clusterIP, .spec.clusterIPs)' >"$admin/drill.json"
    must 'the namespace is copied' quietly as_admin kubectl create -f drill.json
    namespace=drill deploy_application
    step sidecar 's/-n shop/-n drill/'
    expect "the application's sidecar refuses to start" await 120 copy_has_refused deployment/web -c pgmesh
    expect "the application's Secret does not lead to the original" \
        [ "$(namespace=drill kubectl get secret orders.app -o json | jq -r '.data | [.host, .uri] | map(@base64d) | join(" ")')" = \
        'orders postgresql://app:app@orders:5432/app' ]
    for object in orders-{db1,db2,wit1}-0 daemonset/orders-port; do
        expect "the copy of $object refuses to start" await 120 copy_has_refused "$object"
    done
    quietly kubectl delete namespace drill --wait=false
    end_writing
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
}

test_development() {
    cluster=dev
    step development
    expect 'the generated password connects to the only server' await 120 connects_by_secret
    must 'its pod is replaced by an upgrade' change_values --set database.podLabels.round=second
    expect 'and it is back' eval '[ "$(pod_field db1 .metadata.labels.round)" = second ] && await 60 connects_by_secret'
    quietly as_admin helm uninstall dev -n shop
    remove_cluster
}

# Argo CD applies a Sync hook together with the other objects, and deletes the previous one first.
sync_cluster() { # options of helm...
    quietly kubectl delete job "$cluster-upgrade" --ignore-not-found --cascade=foreground
    render "$@" >"$admin/sync.yaml" && grep -q 'argocd.argoproj.io/hook: Sync' "$admin/sync.yaml" && quietly kubectl apply -f sync.yaml
}
sync_succeeds() { sync_cluster && quietly kubectl wait "job/$cluster-upgrade" --for condition=Complete --timeout 300s; }
create_by_sync() {
    step install "s/orders/$cluster/g; s/--kubernetes/& --no-start/; /helm install/d"
    step secrets "s/orders/$cluster/g"
}
has_pending_pod() { has_logged "job/$cluster-upgrade" replacing && [ -n "$(kubectl get pods -l "pgmesh/cluster=$cluster" --field-selector status.phase=Pending -o name)" ]; }
test_gitops() {
    cluster=git
    create_by_sync
    must 'the first sync succeeds' sync_succeeds
    step start "s/orders/$cluster/g"
    must 'the cluster is healthy' await 120 healthy
    expect "the existing Secret's URI connects" await 60 connects_by_secret
    expect 'a second rendering shows no drift' eval 'render --no-hooks | kubectl diff -f - >/dev/null'
    must 'the application creates its table' quietly create_ledger
    begin_writing
    must 'a commit leaves a pod that cannot be scheduled' eval 'sync_cluster --set database.resources.requests.memory=9Ti && await 120 has_pending_pod'
    expect 'applications still write' writes port
    expect 'reverting it heals the cluster' eval 'sync_succeeds && await 120 healthy'
    end_writing
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
    must 'a switchover raises the term' await 60 quietly pgmesh switchover --to db2
    must 'the Service has that term' await 30 eval '[ "$(kubectl get service git-rw -o "jsonpath={.spec.selector.pgmesh/member}")" = db2 ]'
    quietly kubectl delete statefulsets,daemonsets,pvc -l pgmesh/cluster=git --cascade=foreground
    mv "$admin/git" "$admin/git.before"
    create_by_sync
    must 'the cluster is created again under its name' sync_succeeds
    step start "s/orders/$cluster/g"
    must 'it is healthy' await 120 healthy
    expect 'git-rw leads to its primary' await 60 leads_to git-rw 5432 f
    remove_cluster
}

# The chart and the pods' scripts of version 0.2, around today's programs.
test_released_chart() {
    local released=f3f98c50 layer=$work/log/released
    cluster=old
    mkdir -p "$admin/released" "$layer/usr/share/pgmesh"
    git -C "$LIVE_ROOT" archive "$released" packaging/{kubernetes,prometheus,container} | tar -x -C "$admin/released"
    install -m 755 "$admin"/released/packaging/container/{pod,services}.sh "$layer/usr/share/pgmesh/"
    tar -C "$layer" -cf "$layer.tar" usr/share/pgmesh/{pod,services}.sh
    kube load pgmesh:0 "$image" "$layer.tar"
    step install 's/orders/old/g; /helm install/d'
    sed -i /^applicationPassword/d "$admin/old/values.yaml"
    must 'the released chart is installed' quietly as_admin helm install old released/packaging/kubernetes -n shop -f old/values.yaml \
        --set image=localhost/pgmesh:0 --set-json 'pgHba=["host all all 10.0.0.0/8 scram-sha-256"]' --wait
    must 'the cluster is healthy' await 120 healthy
    quietly sql "$(primary)" "CREATE ROLE app LOGIN PASSWORD 'app'"
    quietly sql "$(primary)" 'CREATE DATABASE app OWNER app'
    must 'the application creates its table' quietly create_ledger
    begin_writing
    must "today's chart takes over its values and its image" change_values --timeout 30m
    step upgrade 's/orders/old/g; s/pgmesh:2/pgmesh:1/'
    expect 'its proxy pods are still a Deployment' [ "$(kubectl get deployments,daemonsets -l pgmesh/cluster=old -o name)" = deployment.apps/old-port ]
    expect 'the members have answered the Job' has_logged "$(pod_of db1)" ': accepted'
    end_writing
    quietly as_admin helm uninstall old -n shop
    remove_cluster
}
