# shellcheck shell=bash disable=SC2154
# The scenarios of run.sh about what a cluster meets long after its installation. To be sourced after restricted.sh.

own_step() { step "$1" "s/orders/$cluster/g; ${2:-}"; } # block, [sed script]
make_primary() { [ "$(primary)" = "$1" ] || await 60 quietly pgmesh switchover --to "$1"; } # member
can_evict() { # member
    jq -n --arg name "$(pod_of "$1")" '{apiVersion: "policy/v1", kind: "Eviction", metadata: {$name}, deleteOptions: {dryRun: ["All"]}}' |
        kubectl create --raw "/api/v1/namespaces/$namespace/pods/$(pod_of "$1")/eviction" -f - >/dev/null 2>&1
}
stop_member() { # member
    quietly kubectl scale statefulset "$cluster-$1" --replicas=0 && quietly kubectl wait "pod/$(pod_of "$1")" --for=delete --timeout 3m
}
start_member() { quietly kubectl scale statefulset "$cluster-$1" --replicas=1; } # member
uninstall_cluster() { quietly as_admin helm uninstall "$cluster" -n shop && remove_cluster; }
proxy_ids() { kubectl get pods -l "pgmesh/cluster=$cluster,pgmesh/role=port" -o 'jsonpath={.items[*].metadata.uid}'; }

# ---- replicas and members ------------------------------------------------------------------------------------------

list_endpoints() { kubectl get endpointslices -l "pgmesh/cluster=$cluster" -o 'jsonpath={..targetRef.name}'; }
test_second_replica() {
    begin_writing
    must 'both database servers are scaled' quietly kubectl scale statefulset "$cluster-db1" "$cluster-db2" --replicas=2
    must 'the second pod says why it is idle' await 120 has_logged "$cluster-$was-1" 'stays idle'
    must 'the witness restarts' quietly kubectl delete pod "$(pod_of wit1)"
    expect "a member's pod can still be evicted" await 120 can_evict "$was"
    expect 'no Service leads to a second pod' eval 'says "$(pod_of "$was")" list_endpoints && ! said "db[12]-1"'
    expect 'there was no failover' [ "$(term)" = "$term_before" ]
    must "the primary's pod is deleted" quietly kubectl delete pod "$(pod_of "$was")"
    expect 'it returns to its node' await 120 is_streaming "$was"
    quietly kubectl scale statefulset "$cluster-db1" "$cluster-db2" --replicas=1
    end_writing
    quietly kubectl delete pvc "data-$cluster-db"{1,2}-1 --ignore-not-found
}

test_delayed_standby() {
    local proxies
    begin_writing
    proxies=$(proxy_ids)
    own_step standby s/db3/late/
    must 'the new standby streams' await 180 is_streaming late
    must 'it gets a delay' change_values --set members.late.settings.delay=1h
    must 'the delay is in effect' eval 'await 60 shows late recovery_min_apply_delay 1h && writes port'
    own_step new-pods
    expect 'it waits for its delay' not is_streaming late
    expect 'and blocks no drain' await 60 can_evict db2
    own_step remove s/db3/late/
    end_writing
    expect 'the changes of members have kept the proxy pods' [ "$(proxy_ids)" = "$proxies" ]
}

test_all_replaced() {
    cluster=heir
    step development "s/\bdev\b/$cluster/g"
    must 'the only server accepts connections' await 120 connects_by_secret
    own_step standby
    must 'its successor takes over' eval 'await 120 is_streaming db3 && quietly pgmesh member vote db3 on && make_primary db3'
    must 'the first server follows' await 120 is_streaming db1
    must 'commits need no standby' quietly pgmesh durability async
    own_step remove s/db3/db1/
    quietly kubectl delete pods -l "pgmesh/cluster=$cluster,pgmesh/role=port"
    expect 'a new proxy pod finds the cluster' await 120 connects_by_secret

    step token "s/orders/$cluster/g"
    must 'the former key is revoked' quietly pgmesh hosts key --site kubernetes --revoke-former
    quietly kubectl delete pods -l "pgmesh/cluster=$cluster,pgmesh/role=port"
    expect 'a proxy pod connects with the new one' await 120 connects_by_secret

    local join
    join=$(pgmesh hosts key --site kubernetes --new)
    must 'only the Secret gets another token' quietly kubectl patch secret "$cluster.token" -p "{\"stringData\": {\"token\": \"${join##* }\"}}"
    expect 'the running proxy pod takes it' await 150 port_has_logged 'has changed; reloading'
    must 'that key is revoked too' quietly pgmesh hosts key --site kubernetes --revoke-former
    expect 'and the pod stays connected to a relay' never 15 not says 'relays .* up' kubectl exec "deployment/$cluster-port" -- pgmesh status

    expect "the directory's old token is not deployed" says 'has been revoked' pgmesh member apply --kubernetes "$cluster"
    must 'it gets into the Secret all the same' quietly kubectl patch secret "$cluster.token" \
        -p "{\"stringData\": {\"token\": \"$(as_admin cat "$cluster/hosts.token")\"}}"
    expect 'the pod returns to the valid one' await 150 port_has_logged 'returning to the former one'
    expect 'and to a relay' await 30 says 'relays .* up' kubectl exec "deployment/$cluster-port" -- pgmesh status
    uninstall_cluster
}

list_tokens() { pgmesh hosts key --site kubernetes --output json; }
# The first command of the guide's block is typed twice, as when the second one has failed.
refuse_third_token() {
    local tokens
    step token "s/orders/$cluster/g; /member apply/d"
    tokens=$(list_tokens)
    block "$guide" token | sed "s/orders/$cluster/g; /member apply/d" >"$admin/token.sh"
    expect 'a third token needs a confirmation' refuses 'Continue.*nothing was changed' as_admin sh -c 'echo n | script -qec "bash token.sh" /dev/null'
    expect 'the second one is still the newest' [ "$(list_tokens)" = "$tokens" ]
    quietly kubectl delete pods -l "pgmesh/cluster=$cluster,pgmesh/role=port"
    expect 'a new proxy pod connects with the first one' await 120 connects_by_secret
}

test_second_start() {
    cluster=again
    own_step install
    must 'the cluster is healthy' await 120 healthy
    must 'a switchover raises the term' make_primary db2
    must 'the Service and the proxy pods follow' await 60 eval 'has_logged "$(pod_of db2)" "now points to db2" && connects_by_secret'
    must 'all members stop' eval 'stop_member db1 && stop_member db2 && stop_member wit1'
    must 'all volumes are lost' quietly kubectl delete pvc -l "pgmesh/cluster=$cluster"
    quietly kubectl scale statefulset -l "pgmesh/cluster=$cluster" --replicas=1
    own_step start
    must 'the cluster is healthy again' await 120 healthy
    expect 'the proxy pods lead to the new primary' await 120 connects_by_secret
    expect 'so does the Service' await 60 eval '[ "$(kubectl exec "service/$cluster-rw" -- psql -XAtc "SELECT pg_is_in_recovery()")" = f ]'
    expect 'a running cluster is not started again' refuses 'already been started' type_block start "s/orders/$cluster/g"
    refuse_third_token
    uninstall_cluster
}

# ---- the last release ----------------------------------------------------------------------------------------------

load_release() {
    local tree layer=$work/log/release
    [ ! -d "$admin/release" ] || return 0
    tree=$("$LIVE_ROOT/tests/released.sh")
    install -Ds -t "$layer/usr/bin" "$tree"/build/default/pgmesh{,-node,-guard,-witness,-http,-hosts,-port}
    install -t "$layer/usr/bin" "$tree/packaging/container/pgmesh-container"
    install -D -t "$layer/usr/share/pgmesh" "$tree"/packaging/container/{pod,services,application}.sh
    tar -C "$layer" -cf "$layer.tar" usr
    kube load pgmesh:release "$image" "$layer.tar"
    cp -a "$tree/packaging/kubernetes" "$admin/release"
    cp "$layer/usr/bin/pgmesh" "$admin/bin/released-pgmesh"
}
install_release() { # options of init, options of helm
    load_release
    own_step install "s|pgmesh init|released-& $1|; s|packaging/kubernetes|release|; s|--wait|--set image=localhost/pgmesh:release $2|"
    must 'the last release is healthy' await 240 healthy
    must 'the application creates its table' quietly create_ledger
}
upgrade_release() { type_block upgrade "s/orders/$cluster/g; s|pgmesh:2|pgmesh:1 $*|"; } # options of helm...

# ---- passwords -----------------------------------------------------------------------------------------------------

read_passwords() { kubectl get secret "$cluster-db1" -o json | jq -j '.data["pg.pass"] | @base64d'; }
read_password() { read_passwords | sed -n 's/.*:pgmesh_replication://p'; }
replicate_with() { # password
    local member
    member=$(primary)
    kubectl exec "$(pod_of "$(database_members | grep -vx "$member")")" -- env "PGPASSWORD=$1" \
        psql -Xwc IDENTIFY_SYSTEM "host=$(pod_field "$member" .status.podIP) user=pgmesh_replication replication=true"
}
is_invalid() { says 'password authentication failed' replicate_with "$1"; } # password
draw_passwords() { # sets "$leaked"
    leaked=$(read_password)
    guide=$LIVE_ROOT/docs/runbooks/stolen-key.md step new-passwords
}

# This is what the runbook of version 0.5 said.
edit_secrets() {
    local member file
    draw_passwords
    file=$(read_passwords | sed -f "$admin/passwords.sed" | base64 -w0)
    for member in db1 db2; do
        quietly kubectl patch secret "$cluster-$member" -p "{\"data\": {\"pg.pass\": \"$file\"}}"
        quietly kubectl annotate pod "$(pod_of "$member")" hurry=yes
    done
    must 'the passwords are changed in the Secrets' await 120 is_invalid "$leaked"
    must 'an upgrade refuses to bring the old ones back' refuses 'not in the values' upgrade_release
    guide=$LIVE_ROOT/docs/reference/helm-chart.md own_step edited-secrets
}

upgrade_under_writes() {
    begin_writing
    must 'the last release is upgraded' quietly upgrade_release -f "$cluster/values.yaml"
    kubectl logs "job/$cluster-upgrade" | sed 's/^/# /'
    expect 'the primary changed once' [ "$(term)" = $((term_before + 1)) ]
    expect_planned
    end_writing
    expect 'the leaked password stays invalid' is_invalid "$leaked"
}

change_passwords() {
    draw_passwords
    step passwords "s/orders/$cluster/g"
    expect 'the old password becomes invalid' await 60 is_invalid "$leaked"
    own_step rollback
    expect 'the status warns of the rollback' await 30 warns_of_refusal
    expect 'the Job says why' has_logged "job/$cluster-upgrade" 'replaced earlier'
    expect 'it is still invalid' is_invalid "$leaked"
    own_step passwords /^sed/d
    own_step settings
    expect 'after another upgrade, only the new one works' eval 'is_invalid "$leaked" && quietly replicate_with "$(read_password)"'
    expect 'the warning is gone' await 30 not warns_of_refusal
    must 'the cluster is healthy' await 120 healthy
}

# ---- strict mode ---------------------------------------------------------------------------------------------------

install_archiving_release() {
    create_backup_volume
    own_step backup-values "s/backup.yaml/$cluster.yaml/; /^pgmesh set/d; /^helm upgrade/d"
    install_release '--set pg.archive_mode=on' "-f $cluster.yaml"
    own_step backup-schedule '/^pgmesh/d'
    own_step backup-values '/^pgmesh set/!d; s/archive_mode=on//'
    own_step backup-schedule '/^kubectl/d'
}

refuse_strict_upgrade() { # command that upgrades...
    expect 'the change to strict mode warns' says 'blocks drains' pgmesh durability strict
    expect 'the status gives the reason' await 30 advises 'in strict mode, commits would wait' status
    expect 'no pod can be evicted' await 30 not can_evict db2
    expect 'an upgrade fails' not logged upgrade.txt "$@"
    expect 'the Job names the mode' has_logged "job/$cluster-upgrade" 'cannot replace any pod: in strict mode'
    must 'the mode is changed back' quietly pgmesh durability sync
}

use_witness_log() {
    start_platform
    step witness-log "s/orders/$cluster/g; s/--set /&networkPolicy.enabled=true,/"
    must 'a backup could replay the log' await 180 eval '[ "$(field ".witness_log | .listed and .has_backup")" = true ]'
    step strict
    expect 'a server reaches the log through its Service' says 'reaches the log' kubectl exec "$(pod_of db2)" -- pgmesh doctor
    expect "doctor does not advise by the node's memory" not said 'shared_buffers='
    must 'the applications on the nodes are admitted' change_values --set networkPolicy.enabled=false
    expect 'the policy was enforced' stop_platform

    begin_writing
    own_step new-pods
    expect_planned
    expect 'the primary could be drained' await 60 can_evict "$(primary)"
    end_writing
}

restore_witness_log() {
    local original=$cluster segment
    must 'db1 is the primary, and db2 is stopped' eval 'make_primary db1 && await 120 healthy && stop_member db2'
    segment=$(sql db1 'CREATE TABLE early (); SELECT pg_walfile_name(pg_switch_wal())' app)
    must 'the archive reaches the log' await 60 eval '[ -n "$(find "$work/backups/$cluster" -name "$segment-*")" ]'
    must 'archiving fails' eval 'quietly pgmesh set archive_command=false && await 30 shows db1 archive_command false'
    must 'the witness acknowledges a commit' quietly sql db1 'CREATE TABLE late AS SELECT 7' app
    must 'both volumes are lost' eval 'stop_member db1 && quietly kubectl delete pvc "data-$cluster-db"{1,2}-0 && start_member db2'
    must 'db2 runs without data' await 120 kubectl exec "$(pod_of db2)" -- pgmesh members
    step save-wal "s/orders/$cluster/g"
    uninstall_cluster

    cluster=saved
    step restore-new "s/copy/$cluster/g; s/backup.yaml/$original.yaml/; s/--type=time \"[^\"]*\"//
        s|--to '[^']*'|--to latest --set restore_wal=/backups/witness.wal|"
    expect 'a new cluster has that commit' [ "$(sql db1 'TABLE late' app)" = 7 ]
    uninstall_cluster
}

test_strict_pair() {
    cluster=pair
    install_archiving_release
    edit_secrets
    refuse_strict_upgrade upgrade_release -f "$cluster/values.yaml"
    upgrade_under_writes
    change_passwords
    refuse_strict_upgrade type_block new-pods "s/orders/$cluster/g"
    use_witness_log
    restore_witness_log
}

# ---- small volumes -------------------------------------------------------------------------------------------------

create_small_volumes() {
    local volume
    kubectl apply -f - >/dev/null <<<'{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "small"},
        "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"}'
    for volume in n1-small n2-small n2-spare; do
        kube in "${volume%-*}" -- sh -ec 'cd /var/lib && mkdir $0 && truncate -s 1000M $0.img && mkfs.ext4 -q -m0 $0.img && mount -o loop $0.img $0' "$volume"
        kubectl apply -f - >/dev/null <<END
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $volume}, spec: {capacity: {storage: 1000Mi}, accessModes: [ReadWriteOnce],
 storageClassName: small, local: {path: /var/lib/$volume},
 nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [${volume%-*}]}]}]}}}}
END
    done
}
add_36_mb() { sql db1 "INSERT INTO filler SELECT repeat('x', 8000) FROM generate_series(1, 4500); CHECKPOINT"; }
has_reserve() { kubectl exec "$(pod_of "$1")" -- test -s /var/lib/pgmesh/disk.reserve 2>/dev/null; } # member

outlast_slot() {
    must 'db1 is the primary' eval 'make_primary db1 && await 120 healthy'
    quietly pgmesh set max_wal_size=64MB min_wal_size=32MB
    quietly sql db1 'CREATE TABLE filler (t text); ALTER TABLE filler ALTER t SET STORAGE plain'
    for _ in $(seq 9); do quietly add_36_mb; done
    must 'the standby has the table' await 120 eval '[ "$(sql db2 "SELECT count(*) FROM filler")" = 40500 ]'
    expect 'doctor foresees the lack of room' says 'no room for a re-clone' kubectl exec "$(pod_of db2)" -- pgmesh doctor

    must 'the standby is stopped' stop_member db2
    own_step settings s/16MB/8MB/
    expect 'an upgrade leaves it stopped' [ "$(kubectl get statefulset "$cluster-db2" -o 'jsonpath={.spec.replicas}')" = 0 ]
    quietly sql db1 "DO \$\$BEGIN FOR i IN 1..(290 << 20) / pg_size_bytes(current_setting('wal_segment_size')) LOOP
        PERFORM pg_logical_emit_message(false, 'a', 'b'), pg_switch_wal(); END LOOP; END\$\$; CHECKPOINT"
    start_member db2
    expect 'the status says why it is not cloned' await 120 advises 'last clone failed: not enough disk space' status
    expect 'and what to do in a pod' await 60 advises 'replace the volume' status

    own_step delete-volume
    must 'it is cloned onto a new volume' await 240 is_streaming db2
    own_step readmit
    must 'the cluster is healthy' await 120 healthy
}

# The table leaves PostgreSQL with the segments that it has, so it is stopped by writing WAL that cannot be recycled.
fill_volume() {
    must 'both servers have their reserve' await 90 eval 'has_reserve db1 && has_reserve db2'
    for _ in $(seq 30); do logged fill.txt add_36_mb || break; done
    logged fill.txt sql db1 "SELECT pg_create_physical_replication_slot('held', true, true);
        SELECT pg_logical_emit_message(false, 'a', 'b'), pg_switch_wal() FROM generate_series(1, 200)" || :
    expect 'the status points to the runbook' await 120 advises disk-full.md status
    say "$(cat "$work/log/advice")"
    expect 'and not to a failover' not grep -q 'pgmesh failover' "$work/log/advice"

    guide=$LIVE_ROOT/docs/runbooks/disk-full.md own_step free-reserve
    must 'the table can be dropped' await 180 eval 'sql "$(primary)" "DROP TABLE IF EXISTS filler" 2>/dev/null'
    must 'the cluster is healthy again' await 240 healthy
    expect 'the reserve returns' await 120 eval 'has_reserve db1 && has_reserve db2'
}

# Helm 3 applies changes on the client's side, so no conflict protects an edited Secret.
test_small_volumes() {
    cluster=small
    create_small_volumes
    use_helm 3
    install_release '' '--set database.storage.size=1000Mi,database.storage.class=small'
    edit_secrets
    upgrade_under_writes
    change_passwords
    outlast_slot
    fill_volume
    uninstall_cluster
    use_helm 4
}
