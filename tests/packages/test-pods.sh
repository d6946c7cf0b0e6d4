# shellcheck shell=bash disable=SC2154,SC2016,SC2004
# The part of tests/packages/test-container.sh that runs the image as Kubernetes does: as a user without a name, on a read-only root,
# with its files behind symbolic links. Two scripts stand in for kubectl and helm; "make kube-test" uses the real ones.

pod_user=1000670000
admin() { PATH=$scratch/tools:$PATH PGMESH_CONFIG=$scratch/project/orders/operator/pgmesh.conf "$bin/pgmesh" "$@"; }
in_pod() { on "$1" setpriv --reuid="$pod_user" --regid=0 --clear-groups "${@:2}"; }
pod_sql() { in_pod "$1" psql -XAtq -c "$2" 2>/dev/null; }
pod_answers() { [ "$(pod_sql "$1" "$2")" = "$3" ]; }
probe_is() { # status, names
    local name
    for name in "${@:2}"; do
        [ "$(on "$name" curl -s -o /dev/null -w '%{http_code}' "http://${ADDRESS[$name]}:8008/readiness?whole")" = "$1" ] || return
    done
}

make_tools() {
    mkdir -p "$scratch/tools"
    cat >"$scratch/tools/kubectl" <<END
#!/bin/sh
name=\${5#orders-}
shift 8
exec nsenter -t "\$(cat "$scratch/\${name%-0}.pid")" -m -p -n -u -i -- env -i PATH=/usr/bin setpriv --reuid=$pod_user --regid=0 --clear-groups "\$@"
END
    cat >"$scratch/tools/helm" <<END
#!/bin/sh
echo "\$*" >>"$scratch/helm.txt"
[ "\$1" != history ] || echo '[{"revision": 1, "status": "deployed"}]'
END
    printf '#!/bin/sh\nprintf "1M-blocks\\n4000\\n"\n' >"$scratch/df" # The pods' volumes seem to have this size.
    chmod +x "$scratch"/tools/* "$scratch/df"
}

# As the kubelet writes a projected volume: a new directory, and then one link that is moved.
project() { # name [line of settings.conf...]
    local to=$scratch/volumes/$1-files version file
    mkdir -p "$to"
    version=$(mktemp -d "$to/..XXXXXX")
    python3 -c 'import base64, pathlib, sys, yaml
for name, data in yaml.safe_load(open(sys.argv[1]))["members"][sys.argv[2]]["files"].items():
    pathlib.Path(sys.argv[3], name).write_bytes(base64.b64decode(data))' "$scratch/project/orders/values.yaml" "$1" "$version"
    printf '%s\n' 'lease = 2s' "${@:2}" >"$version/settings.conf"
    chmod -R a+rX "$to"
    ln -s "${version##*/}" "$to/..new"
    mv -T "$to/..new" "$to/..data"
    for file in "$version"/*; do
        ln -sf "..data/${file##*/}" "$to/"
    done
}

pod_up() { # name [argument...]
    local name=$1 volume=$scratch/volumes/$1-pod
    shift
    [ $# -gt 0 ] || set -- pod
    mkdir -p "$volume"
    chmod -R g+rwX "$volume" # as fsGroup does
    as_user=$pod_user contain "$name" "$volume" /var/lib/pgmesh rw "$scratch/volumes/$name-files" /member ro \
        "$scratch/hosts" /etc/hosts ro "$scratch/df" /usr/bin/df ro -- "$@" 2>/dev/null &
    OUTER[$name]=$!
    await 10 quietly entry "$name" || { cat "$scratch/$name.txt"; return 1; }
    INIT[$name]=$(entry "$name")
    echo "${INIT[$name]}" >"$scratch/$name.pid"
}
pod_lost() { # name: with its volume
    power_off "$1"
    rm -rf "$scratch/volumes/$1-pod"
}
through_port() { on app env PGPASSWORD=secret psql -XAtq -h 127.0.0.1 -U app -d postgres -c "$1" 2>/dev/null; }
starter_ended() { ! grep -qa start "/proc/$(cat "$scratch/project/orders/start.pid")/cmdline" 2>/dev/null; }

pods_installed() {
    local name
    make_tools
    for name in db1 db2 db3 wit1; do
        echo "${ADDRESS[$name]} orders-$name.shop.svc"
    done >"$scratch/hosts"
    install -m 600 /dev/stdin "$scratch/passphrase" <<<'correct horse battery'
    must 'init --kubernetes returns' quietly admin init --kubernetes --cluster orders --namespace shop --out "$scratch/project/orders" \
        --passphrase-file "$scratch/passphrase" --member db1,database,a --member db2,database,b --member wit1,witness,c \
        --set 'pg_hba=host all all 10.89.16.0/24 scram-sha-256'
    writer=$(cat "$scratch/project/orders/start.pid") # so that it is stopped if the test fails
    for name in "${members[@]}"; do
        project "$name"
        pod_up "$name"
    done
    must 'the pods become a whole cluster without another command' await 120 probe_is 200 "${members[@]}"
    must 'the process that started it has ended' await 10 starter_ended
    writer=
    expect 'a user without a name is the superuser postgres' pod_answers db1 'SELECT current_user' postgres
    pod_sql db1 "CREATE ROLE app LOGIN PASSWORD 'secret'; CREATE TABLE kept (n int); GRANT ALL ON kept TO app"
    install -D -m 644 "$scratch/project/orders/hosts.token" "$scratch/volumes/app-files/token"
    pod_up app host /member/token --local-port 5432
    must 'an application host without root writes through its port' await 60 through_port 'INSERT INTO kept VALUES (1)'
}

pods_reconfigured() {
    expect 'slots may keep a quarter of the volume' pod_answers db2 'SHOW max_slot_wal_keep_size' 1000MB
    must 'a limit is set for the cluster' quietly admin set max_slot_wal_keep_size=3GB --key-passphrase-file "$scratch/passphrase"
    expect 'and overrides that' await 30 pod_answers db2 'SHOW max_slot_wal_keep_size' 3GB
    project db2 'pg.work_mem = 7MB'
    expect 'a changed setting reaches a running member' await 30 pod_answers db2 'SHOW work_mem' 7MB
    project db2 'webhooks = absent'
    expect 'an option that pgmesh-http cannot use is refused' await 30 grep -q 'is invalid: pgmesh-http' "$scratch/db2.txt"
    project db2 'leese = 1s'
    expect 'an invalid one is refused' await 30 grep -q 'leese.*keeping the previous one' "$scratch/db2.txt"
    expect 'and the status shows that' await 30 has_refused db2
    expect 'a standby stops cleanly' stopped db2
    expect 'without it no pod is ready, so that no other can be evicted' await 30 probe_is 503 db1 wit1
    pod_up db2
    must 'it starts again on a volume that fsGroup has opened' await 90 probe_is 200 "${members[@]}"
    expect 'with its last valid settings' pod_answers db2 'SHOW work_mem' 7MB
    expect 'and the status shows the refusal again' await 30 has_refused db2
    project db2
    expect 'until the files are valid' await 30 not has_refused db2
}
has_refused() { # name
    { admin status --output json 2>/dev/null || :; } | jq -e --arg name "$1" 'any(.members[]; .name == $name and any(.preflight[]?; . == "reload_refused"))' >/dev/null
}

# The entry point's writes fail as they do on a full volume. The member's own writes have a reserve, which the live tests cover.
pods_unwritable() {
    expect 'the witness stops cleanly' stopped wit1
    must 'the others notice' await 30 probe_is 503 db1 db2
    : >"$scratch/volumes/wit1-pod/.etc/pgmesh.conf"
    chmod u-w "$scratch/volumes/wit1-pod/.etc"{,/pgmesh.conf}
    pod_up wit1
    must 'it votes again although its files cannot be rewritten' await 90 probe_is 200 "${members[@]}"
    expect 'and the write did fail' [ ! -s "$scratch/volumes/wit1-pod/.etc/pgmesh.conf" ]
    chmod u+w "$scratch/volumes/wit1-pod/.etc"{,/pgmesh.conf}
}

pods_replaced() {
    expect "the primary's pod stops cleanly" stopped db1
    expect 'after a planned switchover' grep -q 'planned switchover' <(admin why)
    expect 'which the port follows' await 30 through_port 'INSERT INTO kept VALUES (2)'
    rm -rf "$scratch/volumes/db1-pod"
    pod_up db1
    must 'a pod with an empty volume clones the data' await 120 pod_answers db1 'SELECT count(DISTINCT n) FROM kept' 2
    expect 'but is not ready without its vote' probe_is 503 "${members[@]}"
    must 'one command from outside readmits it' quietly admin readmit db1 --key-passphrase-file "$scratch/passphrase"
    must 'and all are ready' await 60 probe_is 200 "${members[@]}"
}

pods_added() {
    local adding
    admin member add db3,database,c --kubernetes "$scratch/project/orders" --chart chart --passphrase-file "$scratch/passphrase" \
        >"$scratch/add.txt" 2>&1 &
    adding=$!
    must 'member add runs helm upgrade' await 60 grep -qs '^upgrade orders chart --namespace shop --reuse-values' "$scratch/helm.txt"
    project db3
    pod_up db3
    must 'and ends when the pod is there' wait "$adding"
    must 'the new standby becomes ready' await 120 probe_is 200 "${members[@]}" db3
    expect 'and can take over' quietly admin switchover --to db3 --key-passphrase-file "$scratch/passphrase"
}

pods_emptied() {
    local name
    for name in "${members[@]}" db3; do
        pod_lost "$name"
        : >"$scratch/$name.txt"
    done
    for name in "${members[@]}"; do
        pod_up "$name"
    done
    must 'all volumes are lost: the members wait for a first start' await 60 all_wait
    expect 'and none creates a database' empty "$(find "$scratch/volumes" -name PG_VERSION)"
    power_off db1
    admin init --kubernetes --no-start --open-root-key --cluster orders --out "$scratch/project/next" --namespace shop \
        --member db1,database,a --member db2,database,b --member wit1,witness,c >/dev/null
    chmod -R a+rX "$scratch/project/next/db1"
    as_user=$pod_user expect 'a volume is not given to the next cluster of that name' \
        not contain db1 "$scratch/volumes/db1-pod" /var/lib/pgmesh rw "$scratch/project/next/db1" /member ro -- pod
    expect 'and the log says why' grep -q 'belongs to another member or cluster' "$scratch/db1.txt"
}
all_wait() { { admin status --output json 2>/dev/null || :; } | jq -e '[.members[]? | select(.start_id != null)] | length == 3' >/dev/null; }

pods() {
    pods_installed
    pods_reconfigured
    pods_unwritable
    pods_replaced
    pods_added
    pods_emptied
    fresh
}
