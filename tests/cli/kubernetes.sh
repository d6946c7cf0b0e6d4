# shellcheck shell=bash disable=SC2154
# pgmesh init --kubernetes, control_command, the loop that keeps the Services, and the upgrade Job. A small program stands in for
# kubectl, and tests/cli/kubernetes_api.py for the API server; "make kube-test" uses the real ones.
pods=(--member 'db1,database,z1' --member 'db2,database,z2')
init=(init --cluster orders --open-root-key "${pods[@]}")
witness_pod=(--member 'wit1,witness,z3')
file_of() { # folder, member, file: as values.yaml has it
    awk -v member="  \"$2\":" -v file="\"$3\":" '/^  "/ { here = $0 == member } here && $1 == file { gsub(/"/, "", $2); print $2 }' \
        "$1/values.yaml" | base64 -d
}
lacks() { ! grep -q "$@"; }

# ---- what init writes ----
expect 'members need no address' 0 '' "${init[@]}" "${witness_pod[@]}" --kubernetes --no-start --namespace shop --out shop
verdict 'the next command is printed' grep -q 'helm install orders CHART --namespace shop .*shop/values.yaml.*port.everyNode=true' <<<"$out"
verdict "a pod's address is its Service" grep -q 'orders-db2.shop.svc:7400' shop/db1/cluster
verdict 'no vote file exists' test -z "$(find shop -name 'store*')"
verdict 'values.yaml is private' test "$(stat -c %a shop/values.yaml)" = 600
verdict 'it has exactly these files' test "$(sed -n 's/^      "\(.*\)":.*/\1/p' shop/values.yaml | sort -u | xargs)" = \
    'cluster member.key node.conf pg.pass relay.key roster'
verdict "with each member's own key" cmp shop/db2/member.key <(file_of shop db2 member.key)
verdict 'a witness gets no passwords' test -z "$(file_of shop wit1 pg.pass)"
for key in root.key operator/operator.key; do
    verdict "$key stays outside" lacks -F "$(base64 -w0 "shop/$key")" shop/values.yaml
done
verdict "it has the application's password" grep -qx "applicationPassword: \"$(grep -xE '[0-9a-f]{48}' shop/application.password)\"" shop/values.yaml
verdict 'the public values have only the layout' test "$(sed -n 's/^ *\([a-zA-Z]*\):.*/\1/p' shop/public-values.yaml | sort -u | xargs)" = \
    'cluster existingSecrets external members namespace role rule site votes'
verdict 'a primary switches over when it is stopped' grep -qx 'switchover_on_stop = on' <(file_of shop db1 node.conf)
verdict 'nothing is left running' test ! -e shop/start.pid
expect 'the token is one that a host accepts' 0 '' hosts join "$(sed -n 's/^hostsToken: "\(.*\)"/\1/p' shop/values.yaml)" --out host
verdict 'and names a relay in every pod' test "$(grep -c '^relay .*shop.svc:7410' host/door.key)" = 3

expect 'a witness can be outside' 0 '' "${init[@]}" --member wit1,witness,lux,192.0.2.7 --kubernetes --no-start --out outside
verdict 'its key is not in the values' test -z "$(file_of outside wit1 member.key)"
verdict 'but its vote is' grep -q 'external: true' outside/values.yaml

refused() { expect "$1" 2 "$2" "${init[@]}" --out no "${@:3}"; }
refused 'without --kubernetes an address is required' 'incomplete member' "${witness_pod[@]}"
refused 'a database server cannot be outside' 'an address cannot be specified' --kubernetes --member db3,database,z3,192.0.2.7
refused 'a name must suit Kubernetes' 'not a valid name in Kubernetes' --kubernetes --member wit_1,witness,z3
refused 'so must the namespace' 'not a valid name in Kubernetes' --kubernetes "${witness_pod[@]}" --namespace 'a; id'
refused 'data must be on the volume' "not on the pod's volume" --kubernetes --member db3,database,z3,data=/srv/db
refused 'ports are fixed' 'cannot be set for a pod' --kubernetes "${witness_pod[@]}" --set pg_port=5433
refused 'so is the address of the probes' 'cannot be set for a pod' --kubernetes "${witness_pod[@]}" --set http_listen=127.0.0.1:9000
refused "the names of the chart's Services are taken" 'is reserved' --kubernetes --member ro,witness,z3
refused 'strict needs three servers' 'requires three' --kubernetes "${witness_pod[@]}" --durability strict
refused '--start is for hosts' 'cannot be used with --start' --kubernetes "${witness_pod[@]}" --start
mkdir bare && ln -s "$(command -v cat)" bare/
PATH=$PWD/bare expect 'without kubectl nobody could start the cluster' 1 'kubectl is not installed' \
    "${init[@]}" "${witness_pod[@]}" --kubernetes --out no
verdict 'none of these has written anything' test ! -e no

# ---- member remove ----
expect '--chart needs --kubernetes' 2 '--chart only with --kubernetes' member remove db2 --chart chart
expect "the directory must be a cluster's" 2 'Specify the directory' member remove db2 --kubernetes bare
expect "helm's output is not JSON" 2 '' member remove db2 --kubernetes shop --output json
mkdir absent
printf '#!/bin/sh\necho "$5" >>tried\n' >absent/kubectl
chmod +x absent/kubectl
cp shop/values.yaml values.before
PATH=$PWD/absent:$PATH expect 'a removal needs a running member' 3 'could not reach any member' member remove db1 --kubernetes shop
verdict 'other than the one that leaves' test "$(sort -u tried | xargs)" = 'orders-db2-0 orders-wit1-0'
verdict 'and the values are unchanged' cmp shop/values.yaml values.before

# ---- advice ----
advises_for_relay() { # address of db1, words
    jq --arg address "$1" '(.status // .) | .members[0].addresses = [$address] | .relays = [{member: .members[0].name, up: false}]' \
        "$here/recorded/healthy.json" >relay.json
    run status --from relay.json
    [[ $(tr -s ' \n' ' ' <<<"$out") == *"$2"* ]]
}
verdict "a pod's silent relay is looked at with kubectl" advises_for_relay live-db1.shop.svc:7400 'kubectl logs'
verdict "a host's is started with systemd" advises_for_relay db1.example.org:7400 'start pgmesh-relay@db1'

pods_say() { # command, words, change of {status, postgres}
    jq "{status: (.status // .), postgres: {}} | .status.members[] |= (.addresses = [\"live-\(.name).shop.svc:7400\"]) | $3" \
        "$here/recorded/healthy.json" >pods.json
    run "$1" --from pods.json
    [[ $(tr -s ' \n' ' ' <<<"$out") == *"$2"* ]]
}
verdict 'pods that are ready need no explanation' eval 'pods_say status healthy . && lacks spared <<<"$out"'
verdict 'the status says why they are not' pods_say status 'an upgrade: no standby would take over' '.status.paused = true'
verdict "a failed clone points to the pod's volume" pods_say status PersistentVolumeClaim '.status.members[1].preflight = ["clone_abandoned"]'
verdict 'doctor compares the buffers with the request' pods_say doctor requests.memory '.postgres = {shared_bytes: 1073741824, memory_bytes: 536870912}'
verdict 'and names the values for an option' pods_say doctor database.settings '.postgres.settings.max_slot_wal_keep_size = "-1"'

# ---- control_command ----
cluster_made orders
witnesses_started
expect 'the values of another cluster are not rewritten' 1 'belongs to another cluster' \
    member remove wit1 --kubernetes shop --config orders/wit1/node.conf
expect 'member apply needs the directory' 2 'requires --kubernetes' member apply

# The witness outside answers for a cluster whose pods do not run.
expect 'a cluster has its witness here' 0 '' "${init[@]}" --member "wit1,witness,lux,192.0.2.7,listen=$net.3:7499" --set realtime=off \
    --kubernetes --no-start --out edited
start edited "$witness" --config edited/wit1/node.conf
await "$pgmesh" members --config edited/wit1/node.conf
apply=(member apply --kubernetes edited --config edited/wit1/node.conf)
cp edited/values.yaml values.before
expect 'an unchanged directory is applied' 0 '' "${apply[@]}"
mkdir failing
printf '#!/bin/sh\ncase $* in *json) exit 1 ;; esac\n' >failing/helm
chmod +x failing/helm
PATH=$PWD/failing:$PATH expect 'but not by Helm if its last upgrade is unknown' 1 'could not list the revisions' "${apply[@]}" --chart chart
sed -i 's/:pgmesh_rewind:.*/:pgmesh_rewind:changed/' edited/db1/pg.pass
expect 'passwords must change for all servers' 1 'different files pg.pass' "${apply[@]}"
verdict 'neither has changed the values' cmp edited/values.yaml values.before
cp edited/db1/pg.pass edited/db2/
rm edited/db2/relay.key
expect 'a changed directory is applied' 0 '' "${apply[@]}"
verdict 'the values have the new passwords' cmp edited/db2/pg.pass <(file_of edited db2 pg.pass)
verdict 'and a token for the new relay' eval 'grep -qFf edited/hosts.token edited/values.yaml && lacks -Ff edited/hosts.token values.before'
cp shop/hosts.token edited/
expect "another cluster's token is refused" 1 'belongs to another cluster' "${apply[@]}"
echo 'pgmesh hosts' >edited/hosts.token
expect 'so is other text' 1 'must contain only the token' "${apply[@]}"

remote() { # commands
    printf 'cluster_file = orders/wit1/cluster\n' >remote.conf
    printf 'control_command = %s\n' "$@" >>remote.conf
    chmod 644 remote.conf
}
answering="$pgmesh control --config orders/wit2/node.conf"
remote false 'sleep 600' "$pgmesh control --config orders/db1/node.conf" "$answering"
expect 'commands that fail or hang are passed over' 0 '' members --config remote.conf --output json
holds 'and the member behind the next one answers' '.self == "wit2"'
remote "sh -c 'sleep 21; exec $answering'"
expect '--timeout also waits for a slow command' 0 '' members --config remote.conf --timeout 60
remote "env as=kubectl $answering"
expect "kubectl's answer counts for its own cluster" 0 '' members --config remote.conf
sed -i 's,orders/wit1/cluster,shop/wit1/cluster,' remote.conf
expect 'but not for a namesake' 7 'kubectl has reached another cluster' ready --config remote.conf
remote 'ls /no-such-pod'
expect "the command's own complaint is shown" 3 no-such-pod status --config remote.conf
remote 'echo Welcome to this host'
expect 'other output is not taken for a member' 3 'did not start "pgmesh control"' status --config remote.conf
remote 'touch ran'
chmod 666 remote.conf
expect 'a file that others can write may name no command' 5 'control_command is not allowed' status --config remote.conf
verdict 'and none was run' test ! -e ran
remote false
expect 'waiting for the members has an end' 3 'timed out waiting for all members' start --wait 1s --config remote.conf
expect 'and a limit' 2 'at most 1h' start --wait 1d --config remote.conf

# ---- the Services ----
mkdir account bin
printf shop >account/namespace
printf secret >account/token
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1 \
    -keyout api.key -out account/ca.crt -days 1 2>/dev/null
start api python3 "$here/kubernetes_api.py" account/ca.crt api.key "$net.9"
await test -s api.port
ln -s "$pgmesh" bin/pgmesh
serve() { # name, term, member that is asked, primary, readers, [id of the cluster]: runs the loop beside a member that says so; its id is $loop
    jq --argjson term "$2" --arg self "$3" --arg primary "$4" --argjson readers "$5" --arg id "${6:-first}" '(.status // .)
        | .cluster_id = $id | .term = $term | .self = $self | .primary = $primary | .route = {term: $term, replicas: $readers}
        | .members[].ready = true | .members += [.members[0] | .name = "removed" | .id = 99 | .state = "revoked"]' "$here/recorded/healthy.json" >"$1.json"
    PATH=$PWD/bin:$PATH PGMESH_SERVICE_ACCOUNT=account KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=$(cat api.port) \
        setsid "$here/../../packaging/container/services.sh" --from "$1.json" --count 600 >"$1.log" 2>&1 &
    loop=$!
}
# The API server answers in order, so after one more answer it has recorded all that the loop had sent.
end_loop() {
    kill -- "-$loop" 2>/dev/null
    wait "$loop" 2>/dev/null
    curl -s -m 10 --noproxy '*' --cacert account/ca.crt -o /dev/null "https://127.0.0.1:$(cat api.port)/"
}
api_has() { jq -e "$1" api.json >/dev/null; }
selects() { api_has ".service | .spec.selector == {\"pgmesh/cluster\": \"live\", \"pgmesh/member\": \"$1\", \"apps.kubernetes.io/pod-index\": \"0\"} and .metadata.annotations[\"pgmesh/term\"] == \"$2\""; }

touch api.down
serve first 9 db1 db1 '["db3"]'
verdict 'a failure of the API server is logged' await grep -q 'will keep trying' first.log
rm api.down
verdict 'the primary selects itself once it is back' await selects db1 9
verdict 'and labels the readers' await api_has '.readers == {"live-db1-0": "false", "live-db2-0": "false", "live-db3-0": "true"}'
end_loop
serve second 10 db2 db2 '[]'
verdict 'a later term replaces it' await selects db2 10
verdict 'without a standby the primary takes the readers' await api_has '.readers == {"live-db1-0": "false", "live-db2-0": "true", "live-db3-0": "false"}'
end_loop
serve stale 9 db1 db1 '["db3"]'
verdict 'an earlier term is refused' await grep -q 'is at term 10' stale.log
verdict 'and changes nothing' selects db2 10
verdict 'not even a label' api_has '.readers["live-db3-0"] == "false"'
end_loop
echo 'db3 12' >api.race
serve overtaken 11 db1 db1 '[]'
verdict 'a later term that is written between reading and writing' await api_has '.conflicts == 1'
verdict 'stays' selects db3 12
end_loop
serve recreated 1 db1 db1 '[]' second
verdict 'a new cluster with the same name is not held back by the terms of the old one' await selects db1 1
end_loop

# ---- the upgrade Job ----
sed 's/^account=.*/account=account/' "$here/../../packaging/kubernetes/files/upgrade.sh" >upgrade.sh
jq -n '{items: [("db1", "db2", "wit1") | {metadata: {name: "live-\(.)", generation: 2}, status: {observedGeneration: 2, updateRevision: "new"}}]}' \
    >api.statefulsets
# A pod is REVISION-STATE. One that has "started" has run for no time yet, however slow the test is.
write_pods() { # db1, db2, wit1
    jq -n --arg podIP "$net.9" '{items: [[["db1", "db2", "wit1"], $ARGS.positional] | transpose[] | .[0] as $name | .[1] | split("-") as [$revision, $state]
        | select($state != "missing")
        | {metadata: {name: "live-\($name)-0", uid: $name, labels: {"controller-revision-hash": $revision}, deletionTimestamp: {deleted: "now"}[$state]},
           status: {$podIP, conditions: [{type: "Ready", status: ({ready: "True"}[$state] // "False")}], containerStatuses: [{name: "member",
               state: ({ready: -60, running: -60, started: 3600}[$state] | if . then {running: {startedAt: (now + . | todate)}} else {} end)}]}}]}' \
        --args "$@" >api.pods
}
job_replaces() { # pod or nothing, and the pods as for write_pods
    local before
    write_pods "${@:2}"
    before=$(cat api.json)
    KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=$(cat api.port) setsid sh upgrade.sh shop live >>upgrade.log 2>&1 &
    loop=$!
    await api_has ".listings >= $(jq .listings <<<"$before") + 2" || before=failed
    end_loop
    api_has ".replaced[$(jq '.replaced | length' <<<"$before"):] | unique | join(\" \") == \"$1\""
}
echo '{}' >api.member
verdict 'the last outdated pod is evicted' job_replaces live-db1-0/eviction old-ready new-ready new-ready
for state in new-stopped new-started new-missing old-deleted; do
    verdict "a crashed primary is kept while the standby is $state" job_replaces '' old-stopped "$state" old-running
done
verdict 'it is replaced once the new revision runs' job_replaces live-db1-0 old-stopped new-running old-running
verdict 'a revert replaces the pod that could not start' job_replaces live-db2-0 new-running old-stopped new-running
verdict 'a server that is being cloned is kept' job_replaces '' old-ready old-running old-ready
echo '{"/health": [200, {}], "/readiness?whole": [503, {"not_whole": {"reason": "db2 is not voting", "strict": false}}]}' >api.member
verdict 'the only pod that is not ready goes first' job_replaces live-db2-0/eviction old-ready old-running old-ready
verdict 'but not one of two' job_replaces '' old-ready old-running old-running
verdict 'the log has the reason' grep -q 'live-db2-0: db2 is not voting' upgrade.log
echo '{"/health": [200, {}], "/primary": [200, {}]}' >api.member
verdict 'nor does the primary go first' job_replaces '' old-running old-ready old-ready
starts_with() { # system identifier, failures
    jq -n --argjson system_id "$1" --argjson goal_failures "$2" \
        '{"/status": [200, {cluster: "live", self: "db2", primary: "db2", $system_id, server: {$goal_failures}}]}' >api.member
}
starts_with null 2
verdict 'a first primary whose restore keeps failing is replaced' job_replaces live-db2-0 old-running old-running old-running
starts_with null 0
verdict 'but not one that is still restoring' job_replaces '' old-running old-running old-running
starts_with '"7"' 2
verdict 'nor a primary that has had data' job_replaces '' old-running old-running old-running

# The Jobs above were ended before their pods had started.
job_succeeds() { # the pods as for write_pods
    local before
    write_pods "$@"
    before=$(jq .listings api.json)
    rm -f job.log # The redirection below happens in the background, so it may come after the first look.
    KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=$(cat api.port) setsid sh upgrade.sh shop live >job.log 2>&1 &
    loop=$!
    await eval "grep -qs 'up to date' job.log || api_has '.listings >= $before + 5'"
    end_loop
    grep -q 'up to date' job.log
}
verdict 'a repeated upgrade still waits for the pod that did not start' eval '! job_succeeds new-running new-running new-stopped'
verdict 'and ends when it runs' job_succeeds new-running new-running new-running
verdict 'a pod that stops later blocks no change' job_succeeds new-running new-running new-stopped
