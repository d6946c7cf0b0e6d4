#!/bin/sh
# Replaces the members' pods that differ from their StatefulSets, one at a time, and the primary last. Then asks the members
# whether they have accepted their settings, and checks those of the proxy pods. Exits with status 3 if any are refused, or if
# strict mode allows no pod to be replaced.
#
#     upgrade.sh NAMESPACE CLUSTER POD=SHA256...        the sum is that of the pod's settings.conf
#     PORT_SETTINGS                                     the proxy pods' options, one OPTION=VALUE per line
#     KEEP_PASSWORD                                     "on" if the chart has created the application's Secret
#
# Each round decides from the present state alone, so the Job can be interrupted and run again.
set -u
namespace=$1 cluster=$2
shift 2
account=/var/run/secrets/kubernetes.io/serviceaccount
case $KUBERNETES_SERVICE_HOST in
    *:*) server="https://[$KUBERNETES_SERVICE_HOST]:$KUBERNETES_SERVICE_PORT" ;;
    *) server="https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT" ;;
esac
pods=/api/v1/namespaces/$namespace/pods
reported=''

report() {
    [ "$1" = "$reported" ] || echo "$1"
    reported=$1
}

# The token goes through a pipe, because other processes on the node can read a command line.
call_api() { # path, options of curl
    path=$1
    shift
    printf 'Authorization: Bearer %s\n' "$(cat "$account/token")" |
        curl --silent --fail --max-time 10 --cacert "$account/ca.crt" --header @- --header "Content-Type: application/${format:-json}" "$@" "$server$path"
}

# Prints "STATE POD UID ADDRESS" for each member, or fails if Kubernetes has not caught up with the StatefulSets. A container
# that keeps crashing also runs for moments, so a current pod that is not ready counts as stopped for its first 10 seconds.
list_members() {
    selector="labelSelector=pgmesh/cluster%3D$cluster"
    { call_api "/apis/apps/v1/namespaces/$namespace/statefulsets?$selector" && call_api "$pods?$selector"; } | jq -ers '
        select(length == 2) | .[1].items as $pods | .[0].items | select(length > 0 and all(.status.observedGeneration == .metadata.generation))
        | map(. as $set | "\(.metadata.name)-0" as $name | ($pods | map(select(.metadata.name == $name))[0]) as $pod
            | (if $pod.metadata.labels["controller-revision-hash"] == $set.status.updateRevision then "current" else "outdated" end) as $age
            | (if $set.spec.replicas == 0 then "off"
               elif $pod == null or $pod.metadata.deletionTimestamp then "absent"
               elif any($pod.status.conditions[]?; .type == "Ready" and .status == "True") then "\($age)-ready"
               elif any($pod.status.containerStatuses[]?; .name == "member" and .state.running
                   and ($age == "outdated" or now - (.state.running.startedAt | fromdate) >= 10)) then "\($age)-unready"
               else "\($age)-stopped" end) + " \($name) \($pod.metadata.uid) \($pod.status.podIP)")
        | join("\n")'
}

select_members() { printf '%s\n' "$members" | grep -E "^($1) "; } # pattern of states

call_member() { # address, path, options of curl
    case $1 in *:*) url="http://[$1]:8008$2" ;; *) url="http://$1:8008$2" ;; esac
    shift 2
    curl --silent --noproxy '*' --max-time 2 "$@" "$url"
}

# A member that does not answer may be the primary.
is_known_not_primary() { [ "$(call_member "$1" /primary --output /dev/null --write-out '%{http_code}')" = 503 ]; } # address

# Prints why a running pod is not ready, after a "!" if strict mode alone is the cause. Version 0.5 gives no reason.
ask_reason() { # address
    if call_member "$1" '/readiness?whole' --fail --output /dev/null; then
        echo 'it is ready, but Kubernetes has not noticed that yet'
        return
    fi

    call_member "$1" '/readiness?whole' | jq -jr '.not_whole // empty | (select(.strict) | "!"), .reason // "it gives no reason"' | grep . ||
        call_member "$1" /status | jq -r 'select(.durability == "strict" and .healthy and (.paused or .joint | not)
            and (.sync.members | length) - (if .witness_log.has_backup == false then 1 else 0 end) <= .sync.k)
            | "!in strict mode, commits would wait while a database server is away"' | grep . ||
        echo 'it gives no reason; see "pgmesh status"'
}

list_reasons() {
    printf '%s\n' "$unready" | while read -r state pod uid address; do
        case $state in
            off) echo "  $pod: its StatefulSet is scaled to 0" ;;
            *-unready) echo "  $pod: $(ask_reason "$address" 2>/dev/null)" ;;
            *) echo "  $pod: it is not running, or has only just started" ;;
        esac
    done
}

# After a restart, the witness log can be unusable for a while. So the Job gives up only if it has not replaced any pod.
wait_for_pods() {
    reasons=$(list_reasons)
    report "$(printf 'waiting until these pods are ready:\n%s' "$reasons" | tr -d !)"

    strict=$(printf '%s\n' "$reasons" | sed -n 's/.*: !//p' | head -n 1)
    if [ -n "$strict" ] && [ "$replaced" = no ]; then strict_rounds=$((strict_rounds + 1)); else strict_rounds=0; fi
    [ "$strict_rounds" -ge 5 ] || return 0
    printf 'ERROR:  cannot replace any pod: %s\nHINT:  %s\n' "$strict" \
        'Run "pgmesh durability sync" for the time of the upgrade, or see "Strict mode" in the guide. Then upgrade again.'
    exit 3
}

# If all other pods are ready, the cluster can spare this one, and the new revision may be what it needs. A server that is
# being cloned is left alone.
is_only_obstacle() { # the words of all pods that are not ready
    [ $# = 4 ] && [ "$1" = outdated-unready ] && is_known_not_primary "$4" && call_member "$4" /health --fail --output /dev/null
}

# No pod becomes ready while the first primary fails to get its data, as from a backup, and the new revision may be the remedy.
# The cluster has nothing to lose yet.
select_failing_start() {
    select_members outdated-unready | while read -r state pod uid address; do
        call_member "$address" /status | jq -es --arg pod "$pod" '.[0] | "\(.cluster)-\(.self)-0" == $pod and .self == .primary
            and .system_id == null and .server.goal_failures > 0' >/dev/null 2>&1 && echo "$state $pod $uid"
    done | grep .
}

choose_next() {
    outdated=$(select_members outdated-ready)
    if [ "$(printf '%s\n' "$outdated" | wc -l)" = 1 ]; then
        echo "$outdated"
    else
        printf '%s\n' "$outdated" | while read -r state pod uid address; do
            if is_known_not_primary "$address"; then echo "$state $pod $uid"; break; fi
        done
    fi
}

annotate_pod() { # pod, name, value as JSON
    (format=merge-patch+json && call_api "$pods/$1" --output /dev/null --request PATCH --data '{"metadata": {"annotations": {"'"$2"'": '"$3"'}}}')
}

# A pod that does not run may be on a dead node, which must not block a change. But if an earlier Job has replaced it and failed,
# a repetition must not succeed. So the pods are marked from the first replacement until the last one has started.
mark_pods() { # value as JSON
    printf '%s\n' "$members" | while read -r _ marked _; do annotate_pod "$marked" pgmesh/upgrade "$1"; done
}
has_no_failed_pod() {
    [ -z "$(select_members 'absent|current-stopped')" ] ||
        call_api "$pods?labelSelector=pgmesh/cluster%3D$cluster" | jq -es '.[0].items | all(.metadata.annotations["pgmesh/upgrade"] == null)' >/dev/null
}

# The API server refuses an eviction that the disruption budget does not allow.
evict_pod() { # state, pod, uid
    call_api "$pods/$2/eviction" --output /dev/null --data '{"apiVersion": "policy/v1", "kind": "Eviction",
        "metadata": {"name": "'"$2"'"}, "deleteOptions": {"preconditions": {"uid": "'"$3"'"}}}' || { report "waiting until the disruption budget allows pod $2 to be replaced"; return; }
    report "replacing $2"
    replaced=yes
    mark_pods '"unfinished"'
}

# The cluster already does without a pod that is not running. After a failed upgrade, nothing becomes ready until it is replaced.
# But kubelet may be about to restart it, so it is kept while any pod of the new revision is missing or not running: its
# successor might never start either.
delete_pod() { # state, pod, uid
    call_api "$pods/$2" --output /dev/null --request DELETE --data '{"preconditions": {"uid": "'"$3"'"}}' || return
    report "replacing $2, which is not running"
    replaced=yes
    mark_pods '"unfinished"'
}

# The question is an annotation, which also makes kubelet update the pod's files at once. The answer is a line in the pod's log,
# so neither depends on the pod network. See answer_request in packaging/container/pod.sh.
ask_member() { # pod, sum
    annotate_pod "$1" pgmesh/request "\"$request\"" &&
        call_api "$pods/$1/log?container=member&sinceSeconds=180" | sed -n "s/.*pgmesh-container: answer to $request for settings $2: //p" | tail -n 1
}

# A member on a dead node must not block a change, so one answer is enough once the others have had two minutes.
check_settings() { # POD=SHA256...
    request=$(cat /proc/sys/kernel/random/uuid) deadline=$(($(date +%s) + 120)) waiting='' accepted=no
    for one; do
        select_members off | grep -qF " ${one%=*} " || waiting="$waiting $one"
    done
    while [ -n "$waiting" ] && { [ "$accepted" = no ] || [ "$(date +%s)" -lt "$deadline" ]; }; do
        silent=''
        for one in $waiting; do
            answer=$(ask_member "${one%=*}" "${one#*=}")
            case $answer in
                accepted) accepted=yes ;;
                # This follows a rollback, and Helm would refuse the upgrade that corrects it if the rollback's hook had failed.
                *'passwords that were replaced earlier'*)
                    printf 'WARNING:  pod %s keeps its previous configuration\nDETAIL:  %s\nHINT:  %s\n' "${one%=*}" "${answer#refused: }" \
                        'Run "pgmesh member apply". If its directory has the former passwords too, set new ones there first.'
                    accepted=yes outcome='some members have not taken their configuration' ;;
                refused:*)
                    printf 'ERROR:  pod %s has refused its configuration, and keeps the previous one\nDETAIL:  %s\nHINT:  %s\n' "${one%=*}" \
                        "${answer#refused: }" \
                        'Correct the values and repeat the whole command, because Helm reuses no value of a failed upgrade, not even the image. Until then, or a rollback, no other change takes effect there. If this was a rollback, roll back to another revision first.'
                    exit 3 ;;
                *) silent="$silent $one" ;;
            esac
        done
        waiting=$silent
        [ -z "$waiting" ] || { report "waiting until these pods have checked their settings:$(echo "$waiting" | sed 's/=[^ ]*//g')" && sleep 2; }
    done
    [ -n "$waiting" ] || return 0
    echo "WARNING:  these pods have not confirmed their settings:$(echo "$waiting" | sed 's/=[^ ]*//g')"
    outcome='some members are not running, or do not answer'
}

# A proxy pod that refuses its options only stalls its own rollout, which Helm does not wait for by default.
check_port_settings() {
    set -- --local-port 5432 --set local_port_replicas=5433 --set 'local_port_listen=*'
    while IFS= read -r setting; do set -- "$@" --set "$setting"; done <<END
$PORT_SETTINGS
END
    answer=$(pgmesh hosts join - "$@" --out /scratch/host </token/token 2>&1) &&
        answer=$(pgmesh-hosts --config /scratch/host/host.conf --check 2>&1) && return
    printf 'ERROR:  port.settings is refused, so the previous proxy pods keep running\n%s\n' "$answer"
    exit 3
}

# A rollback puts a former password into the application's Secret, and the server refuses that. The change is made in Helm's name,
# or its next change of the password would be a conflict.
keep_password() {
    secret=/api/v1/namespaces/$namespace/secrets/$cluster.app
    kept=$({ call_api "$secret" && call_api "$secret-latest"; } | jq -ces '.[1].data.password as $password | .[0]
        | select($password != null and $password != .data.password) | .metadata |= {name, labels, annotations} | .data.password = $password
        | .data.uri |= (@base64d | sub(":[^:@]*@"; ":\($password | @base64d | @uri)@") | @base64)') || return 0
    (format=apply-patch+yaml && call_api "$secret?fieldManager=helm&force=true" --output /dev/null --request PATCH --data @/dev/fd/3) 3<<END || exit 1
$kept
END
    echo "Secret $cluster.app keeps its latest password, because a replaced one is not set again"
}

[ "${KEEP_PASSWORD:-off}" = off ] || keep_password
replaced=no strict_rounds=0 outcome='all members are up to date'
# shellcheck disable=SC2046,SC2086 # A member's line is split into its words.
while :; do
    if ! members=$(list_members) || [ -z "$members" ]; then
        report 'waiting for the Kubernetes API server to report the current state of the members'
    elif [ -n "$(select_members outdated-stopped)" ] && [ -z "$(select_members 'off|absent|current-stopped')" ]; then
        delete_pod $(select_members outdated-stopped)
    elif [ "$replaced" = no ] && [ -z "$(select_members 'outdated-.*')" ] && has_no_failed_pod; then
        break
    elif failing=$(select_failing_start); then
        delete_pod $failing
    elif unready=$(select_members 'off|absent|.*-unready|.*-stopped'); then
        if is_only_obstacle $unready; then evict_pod $unready; else wait_for_pods; fi
    elif [ -z "$(select_members outdated-ready)" ]; then
        break
    else
        next=$(choose_next)
        if [ -n "$next" ]; then evict_pod $next; else report 'waiting for a member to say on port 8008 that it is not the primary; a network policy may block that port'; fi
    fi
    sleep 1
done
mark_pods null
# This Job runs the members' image, and that of version 0.2 does not answer.
if grep -q answer_request /usr/share/pgmesh/pod.sh; then check_settings "$@"; fi
[ -z "${PORT_SETTINGS:-}" ] || check_port_settings
echo "$outcome"
