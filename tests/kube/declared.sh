# shellcheck shell=bash disable=SC2154
# The scenarios of run.sh in which history must not matter. To be sourced after aging.sh.

judge=$LIVE_ROOT/tests/lib/in_force.sh

# ---- the judge -----------------------------------------------------------------------------------------------------

# It has the release's values, in the namespace "fresh". Only the keys and the addresses are its own.
create_fresh_cluster() {
    local members
    as_admin helm get values "$cluster" -n shop -o json | jq 'del(.namespace, .hostsToken) | .port.enabled = false
        | .members[].files |= with_entries(select(.key == "node.conf" or .key == "pg.pass"))' >"$admin/final.json"
    mapfile -t members < <(jq -r '.members | to_entries[] | "--member=\(.key),\(.value.role),\(.value.site)"' "$admin/final.json")
    rm -rf "$admin/fresh"
    quietly kubectl delete namespace fresh --ignore-not-found &&
        quietly pgmesh init --kubernetes --no-start --open-root-key --cluster "$cluster" --namespace fresh --out fresh "${members[@]}" &&
        quietly as_admin helm install "$cluster" packaging/kubernetes -n fresh --create-namespace -f fresh/values.yaml -f final.json &&
        quietly pgmesh start --wait 10min --config fresh/operator/pgmesh.conf &&
        namespace=fresh await 120 all_ready
}
remove_fresh_cluster() { quietly kubectl delete namespace fresh --wait=false; }

# Members' addresses are replaced by their names, which are the same in both clusters.
show_in_force() { # member
    local names
    names=$(kubectl get services,pods -l "pgmesh/cluster=$cluster" -o json |
        jq -r '.items[] | "s/ \(.spec.clusterIP // .status.podIP) / \(.metadata.name) /g"')
    kubectl exec -i "$(pod_of "$1")" -- bash -s show "/etc/pgmesh/$1/node.conf" "$(pod_field "$1" .status.podIP)" "/etc/pgmesh/$1/pg.pass" <"$judge" |
        sed -e "$names" -e "s/\.$namespace\.svc/.svc/g"
}
equals_fresh_cluster() {
    local member facts=$work/log/in-force
    for member in $(members); do
        namespace=fresh show_in_force "$member" >"$facts-$member-fresh" && show_in_force "$member" >"$facts-$member" &&
            "$judge" compare "$facts-$member-fresh" "$facts-$member" || return
    done >"$work/log/differences" 2>&1
}
becomes_like_fresh_cluster() { await 60 equals_fresh_cluster || { head -n 20 "$work/log/differences" | sed 's/^/# /'; return 1; }; }

expect_as_declared() { # when
    must 'a fresh cluster is made from the values' create_fresh_cluster
    expect "$1, each member equals the fresh one" becomes_like_fresh_cluster
    remove_fresh_cluster
}

# ---- settings ------------------------------------------------------------------------------------------------------

last_revision() { as_admin helm history "$cluster" -n shop -o json | jq '.[-1].revision'; }
# It follows Helm at once, as in a script.
restart_pending() { # the value of max_connections that is to come
    step restart-pending
    expect "one command puts max_connections = $1 into effect" eval "shows db1 max_connections $1 && shows db2 max_connections $1"
    must 'the cluster is healthy' await 120 healthy
}

test_history() {
    local revision connections
    must 'the cluster is healthy' await 120 healthy
    revision=$(last_revision) connections=$(sql db1 'SHOW max_connections')
    cat >"$admin/first.yaml" <<END
settings: {lease: 2s, log_level: debug}
pgHba: ["host all guest 10.0.0.0/8 reject", "host all all 10.0.0.0/8 scram-sha-256"]
database:
  settings: {pg.max_connections: 150, pg.work_mem: 9MB, pg.history.mark: first, pg.wal_keep_size: 48MB, archive_within: 5min}
witness: {settings: {keep_wal: 64MB}}
members: {db2: {settings: {priority: 50, pg.statement_timeout: 1h}}}
END
    cat >"$admin/second.yaml" <<END
settings: {log_level: null}
pgHba: ["host all all 10.0.0.0/8 scram-sha-256", "host all visitor 192.0.2.0/24 reject"]
database: {settings: {pg.work_mem: null, pg.history.mark: second, pg.wal_keep_size: null}}
witness: {settings: {keep_wal: null}}
members: {db2: {settings: {priority: null}}}
END
    must 'many settings change' change_values -f first.yaml
    restart_pending 150
    must 'some are removed, and others change again' \
        quietly as_admin helm upgrade "$cluster" packaging/kubernetes -n shop --reset-then-reuse-values -f second.yaml
    expect_as_declared 'after two upgrades'

    step rollback "s/rollback orders/& $revision/"
    restart_pending "$connections"
    must 'a fresh cluster is made from the values' create_fresh_cluster
    must 'a parameter is set outside the values' eval 'quietly pgmesh set random_page_cost=7 && await 30 shows db1 random_page_cost 7'
    expect 'the judge finds it' eval '! equals_fresh_cluster && grep -qx "found: parameter random_page_cost 7" "$work/log/differences"'
    quietly pgmesh unset random_page_cost
    expect 'after a rollback, each member equals the fresh one' becomes_like_fresh_cluster
    remove_fresh_cluster
}

# ---- the application's password --------------------------------------------------------------------------------------

read_secret() { kubectl get secret "$cluster.app" -o json | jq -r '.data.password | @base64d'; }
logs_in_with() { # password
    kube in "$application_node" -- env "PGPASSWORD=$1" psql -XAtwc SELECT "host=$(service_address "$cluster") user=app connect_timeout=5"
}
expect_password() { # when, password
    expect "$1, the Secret has the latest password" [ "$(read_secret)" = "$2" ]
    expect 'its URI connects' await 120 connects_by_secret
    expect 'the first password is refused' refuses 'password authentication failed' logs_in_with leaked
}

roll_password_back() { # major version of Helm
    local password="it's a/\\b:c@\$d%"
    cluster=login$1
    use_helm "$1"
    step development "s/\bdev\b/$cluster/g; s/--wait/--set application.password=leaked &/"
    must 'the first password connects' await 120 connects_by_secret
    jq -n --arg password "$password" '{application: {$password}}' >"$admin/password.yaml"
    must 'it is replaced' eval 'change_values -f password.yaml && await 120 connects_by_secret'

    own_step rollback
    expect_password 'after a rollback' "$password"
    own_step settings
    expect_password 'after an upgrade with the values of the rollback' "$password"
    must 'the password can be changed again' change_values --set application.password=third
    expect_password 'after that' third

    must 'the values name the first password again' change_values --set application.password=leaked
    expect 'the server says that it was replaced' await 120 has_logged "$(pod_of db1)" 'was replaced earlier'
    expect 'and keeps the latest' eval 'quietly logs_in_with third && refuses "password authentication failed" logs_in_with leaked'
    uninstall_cluster
    expect 'no password outlives the release' await 60 eval '[ -z "$(kubectl get secrets -l "pgmesh/cluster=$cluster" -o name)" ]'
}
# Helm 3 merges changes on the client's side, and Helm 4 leaves that to the API server.
test_application_password() { roll_password_back 3; roll_password_back 4; }
