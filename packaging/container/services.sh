#!/bin/sh
# Keeps the Services CLUSTER-rw and CLUSTER-ro pointing at the right pods. It runs beside every database server, and acts only
# while its member serves as the primary.
#
# CLUSTER-rw selects the primary's pod. Its annotation pgmesh/term only rises, and is written together with the selector by
# compare and swap, so a former primary that acts late changes nothing. A term counts only within the cluster that pgmesh/cluster-id
# names, because a cluster that is created again under its name starts at term 1. CLUSTER-ro selects the pods labeled pgmesh/reader=true.
# A stale Service is harmless: it leads to a server that is fenced or read-only.
set -u

account=${PGMESH_SERVICE_ACCOUNT:-/var/run/secrets/kubernetes.io/serviceaccount}
recheck_s=5
say() { printf 'pgmesh-container: %s\n' "$*" >&2; }
if [ -z "${KUBERNETES_SERVICE_HOST:-}" ] || [ ! -r "$account/token" ]; then
    say "cannot update the Services: the token of a service account is not mounted at $account"
    sleep 60
    exit 1
fi
case $KUBERNETES_SERVICE_HOST in
    *:*) server=[$KUBERNETES_SERVICE_HOST] ;;
    *) server=$KUBERNETES_SERVICE_HOST ;;
esac
api=https://$server:${KUBERNETES_SERVICE_PORT:-443}/api/v1/namespaces/$(cat "$account/namespace")

# The token is read each time because Kubernetes replaces it, and it stays out of the arguments because others can see those.
call_api() { # path, options of curl
    path=$1
    shift
    printf 'Authorization: Bearer %s\n' "$(cat "$account/token")" |
        curl --silent --show-error --fail --noproxy '*' --max-time 3 --cacert "$account/ca.crt" --header @- "$@" "$api/$path" 2>&1
}
patch_object() { call_api "$1" --request PATCH --header 'Content-Type: application/merge-patch+json' --data "$2"; }

# The selector has the pod's index and not its name, because a primary of an older version changes only the member.
select_primary() { # cluster, term, member, id of the cluster
    problem=$(call_api "services/$1-rw") || return
    change=$(printf '%s' "$problem" | jq -c --arg cluster "$1" --argjson term "$2" --arg member "$3" --arg id "$4" '
        {"pgmesh/cluster": $cluster, "pgmesh/member": $member, "apps.kubernetes.io/pod-index": "0"} as $selector
        | .metadata.annotations["pgmesh/cluster-id"] as $owner
        | (if ($owner // $id) == $id then (.metadata.annotations["pgmesh/term"] | tonumber?) // 0 else 0 end) as $known
        | if $known > $term then $known
          elif $known == $term and $owner == $id and (.spec.selector // {}) + $selector == .spec.selector then empty
          else {metadata: {resourceVersion: .metadata.resourceVersion,
                           annotations: {"pgmesh/term": ($term | tostring), "pgmesh/cluster-id": $id}},
                spec: {selector: $selector}} end') || { problem='the reply is not a Service'; return 1; }
    case $change in
        '') ;;
        '{'*) problem=$(patch_object "services/$1-rw" "$change") && say "Service $1-rw now points to $3, the primary of term $2" ;;
        *) problem="Service $1-rw is at term $change, which is later than $2"; return 1 ;;
    esac
}

# A pod that is being replaced does not exist for a while. It gets its label at the next check.
label_readers() { # cluster, MEMBER=true|false...
    prefix=$1 failed=0
    shift
    for one in "$@"; do
        said=$(patch_object "pods/$prefix-${one%=*}-0" "{\"metadata\":{\"labels\":{\"pgmesh/reader\":\"${one#*=}\"}}}") ||
            case $said in *'error: 404'*) ;; *) problem=$said failed=1 ;; esac
    done
    return "$failed"
}

# One line for each status of a serving primary: its time, the cluster, the term, the member, the id, and who is a reader.
follow_member() {
    pgmesh watch --interval 0.2 --output json "$@" 2>/dev/null | jq --unbuffered -r '
        select(.self != null and .self == .primary and .lease_left_ms > 0 and .route.term == .term) | .self as $self
        | select(any(.members[]; .name == $self and .ready == true))
        | (.route.replicas | if length > 0 then . else [$self] end) as $readers
        | [(now | floor), .cluster, .term, $self, .cluster_id,
           ([.members[] | select(.role == "database" and .state != "revoked") | .name as $name | [($readers | index([$name]) == null), $name]]
            | sort | .[] | "\(.[1])=\(.[0] | not)")] | map(tostring) | join(" ")'
}

follow_member "$@" | {
    applied='' next=0 told=''
    while read -r time wanted; do
        [ "$wanted" != "$applied" ] || [ "$time" -ge "$next" ] || continue
        [ "$time" -ge $(($(date +%s) - 1)) ] || continue # it has waited in the pipe while the API server was slow
        # shellcheck disable=SC2086
        set -- $wanted
        cluster=$1 term=$2 member=$3 id=$4 applied=$wanted problem=''
        shift 4
        if select_primary "$cluster" "$term" "$member" "$id" && label_readers "$cluster" "$@"; then
            next=$((time + recheck_s)) told=''
        else
            next=$((time + 1))
            [ -n "$told" ] || say "could not update the Services, and will keep trying: $problem"
            told=yes
        fi
    done
}
