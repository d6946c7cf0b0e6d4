# shellcheck shell=bash disable=SC2154
# The scenario of run.sh in a namespace with default deny, a quota and a service mesh. To be sourced after platform.sh.

start_platform() {
    local part
    for part in network injector; do
        as_admin setsid --fork sh -c 'echo $$ >"$0.pid" && exec /usr/bin/python3 "bin/$0.py"' "$part" </dev/null &>"$work/log/$part"
    done
}
stop_platform() { kube in -- kill "$(cat "$admin/network.pid")" && kube in -- kill "$(cat "$admin/injector.pid")"; }

# The quota is the sum of the guide's values for three members, six proxy pods and the Job, with their sidecars and the application.
restrict_namespace() {
    kubectl apply -f - >/dev/null <<END
---
{apiVersion: v1, kind: Namespace, metadata: {name: $namespace, labels: {pod-security.kubernetes.io/enforce: restricted, mesh: "yes"}}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: quota},
 spec: {hard: {requests.cpu: 960m, requests.memory: 1632Mi, limits.cpu: 31100m, limits.memory: 6336Mi}}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}, policyTypes: [Ingress, Egress]}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web},
 spec: {podSelector: {matchLabels: {app: web}}, policyTypes: [Egress], egress: [{}]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: mesh}, webhooks: [{name: mesh.example.org,
 admissionReviewVersions: [v1], sideEffects: None, clientConfig: {url: "https://10.200.0.1:8443", caBundle: "$(base64 -w0 "$work/api.crt")"},
 rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}], namespaceSelector: {matchLabels: {mesh: "yes"}},
 objectSelector: {matchExpressions: [{key: sidecar.istio.io/inject, operator: NotIn, values: ["false"]}]}}]}
END
}
create_web() { # limits
    kubectl create -f - &>"$work/log/web" <<END
---
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web, sidecar.istio.io/inject: "false"}}, spec: {nodeName: $application_node,
 terminationGracePeriodSeconds: 1, containers: [{name: web, image: "localhost/pgmesh:1", command: [sleep, infinity], workingDir: /,
  resources: {limits: {$1}}, securityContext: {runAsNonRoot: true, runAsUser: 1234, allowPrivilegeEscalation: false,
   capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}}]}}
END
}

connects() { as_admin kubectl -n "$1" exec "$2" -- timeout 3 bash -c ": </dev/tcp/$3/$4" 2>/dev/null; } # namespace, pod, address, port
is_dropped() { # as for connects; a refusal does not count
    local status=0
    connects "$@" || status=$?
    [ "$status" = 124 ]
}
expect_enforcement() { # member
    local address outside
    address=$(pod_field "$1" .status.podIP) outside=$(namespace=shop service_address orders-wit1)
    expect "the application reaches PostgreSQL on $1" connects "$namespace" web "$address" 5432
    expect 'but not its HTTP port' is_dropped "$namespace" web "$address" 8008
    expect 'a pod of another namespace does not reach PostgreSQL' is_dropped shop orders-wit1-0 "$address" 5432
    expect 'the application reaches another namespace' connects "$namespace" web "$outside" 8008
    expect "but $1 does not" is_dropped "$namespace" "$(pod_of "$1")" "$outside" 8008
}

test_restricted() {
    namespace=locked cluster=vault
    local names="s/orders/$cluster/g; s/shop/$namespace/g"
    start_platform
    must 'the namespace is restricted' restrict_namespace
    must 'the quota is in effect' quietly kubectl wait resourcequota/quota --for 'jsonpath={.status.used}'
    expect 'it rejects a pod without limits' await 30 eval '! create_web "" && grep -q "failed quota" "$work/log/web"'
    must "the application's pod starts" eval 'create_web "cpu: 10m, memory: 32Mi" && quietly kubectl wait pod/web --for condition=Ready --timeout 120s'
    application_network=$(network_of "$application_node" "$(kubectl get pod web -o 'jsonpath={.status.podIP}')")
    step restricted
    step install "$names; s/-f site.yaml/& -f restricted.yaml/"
    must 'the cluster is healthy' await 180 healthy
    step status "$names"
    must 'the application creates its table' quietly create_ledger
    expect 'the sidecar comes first' [ "$(pod_field db1 '.status.containerStatuses[0].name')" = istio-proxy ]

    begin_writing
    expect_enforcement "$was"
    expect 'the standby and the applications connect from 127.0.0.6' [ "$(sql "$was" "SELECT string_agg(DISTINCT usename || ' ' || host(client_addr), ', ')
        FROM pg_stat_activity WHERE usename IN ('app', 'pgmesh_replication')")" = 'app 127.0.0.6, pgmesh_replication 127.0.0.6' ]
    kube crash "$node"
    expect_failover
    expect_failover rw
    kube boot "$node"
    end_writing

    begin_writing
    load_second_image
    step upgrade "$names"
    expect 'all members run the new image' all_run_second_image
    expect_planned
    must 'the cluster is healthy after the upgrade' await 120 healthy
    break_standby
    expect 'its sidecar keeps running' [ -n "$(pod_field "$broken" '.status.containerStatuses[0].state.running')" ]
    step rollback "$names"
    expect 'the Job has replaced it' has_logged "job/$cluster-upgrade" "replacing $(pod_of "$broken"), which is not running"
    end_writing
    expect_enforcement "$broken"

    quietly kubectl delete mutatingwebhookconfiguration/mesh "namespace/$namespace" --timeout 300s
    expect 'the policies were enforced to the end' stop_platform
    namespace=shop cluster=orders
    must 'the cluster beside it is healthy' await 120 healthy
}
