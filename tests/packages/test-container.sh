#!/usr/bin/env bash
# `make container-test`: a cluster of containers, by the commands of docs/deploy/containers.md and with the volumes and addresses of its compose.yaml.
# The primary's container is killed under writes, and made anew on its volumes. They run in namespaces, as a container engine would make
# them; whether podman itself starts the image on this machine is told first.
#
#     tests/packages/test-container.sh [pods]     needs root, cgroup v2, overlayfs, and packaging/install-deps.sh container
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
. tests/lib/blocks.sh

bin=$(cd "${PGMESH_BUILD:-$builddir/default}" && pwd)
image=$(cd "$builddir/container" && pwd)
hosts=(db1 db2 wit1 once db3 app)
members=(db1 db2 wit1)
compose() { python3 -c 'import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)' <"$image/compose.yaml" | jq -r "$@"; }
declare -A ADDRESS=([once]=10.89.16.99 [db3]=10.89.16.14 [app]=10.89.16.20)
for name in "${members[@]}"; do
    ADDRESS[$name]=$(compose --arg n "$name" '.services[$n].networks[].ipv4_address')
done
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh
# shellcheck source=tests/packages/test-pods.sh
. tests/packages/test-pods.sh
keep_logs() {
    rm -rf "$work/logs"
    mkdir "$work/logs"
    cp "$scratch"/*.txt "$scratch"/*.acks "$work/logs/" 2>/dev/null
    say "logs are kept in $work/logs"
}

# ---- containers --------------------------------------------------------------------------------------------------------

with_podman() { # does an engine take the image, and start it?
    local tag=localhost/pgmesh-test-$$ said
    if ! command -v podman >/dev/null; then
        skip 'podman starts the image' 'podman is not installed'
        return
    fi
    expect 'podman builds the image' quietly podman build -q -t "$tag" "$image" 2>"$scratch/podman.txt"
    if said=$(podman run --rm --network none "$tag" --version 2>&1); then
        expect 'podman starts the image' grep -q '^pgmesh' <<<"$said"
    else
        skip 'podman starts the image' "podman starts no container here: $(tail -n 1 <<<"$said")"
    fi
    podman rmi -f "$tag" >/dev/null 2>&1
}

network() {
    local name
    ip netns add "$prefix-net"
    ip -n "$prefix-net" link add bridge type bridge
    ip -n "$prefix-net" addr add 10.89.16.1/24 dev bridge
    ip -n "$prefix-net" link set bridge up
    for name in "${hosts[@]}"; do
        ip netns add "$prefix-$name"
        ip -n "$prefix-net" link add "h-$name" type veth peer name eth0 netns "$prefix-$name"
        ip -n "$prefix-net" link set "h-$name" master bridge up
        ip -n "$prefix-$name" addr add "${ADDRESS[$name]}/24" dev eth0
        ip -n "$prefix-$name" link set eth0 up
    done
}

# Of compose.yaml, as SOURCE TARGET MODE: folders of the project, and volumes that outlive their container.
volumes() { # name
    compose --arg n "$1" '.services[$n].volumes[]' | while IFS=: read -r source target mode; do
        case $source in
            ./*) source=$scratch/project/${source#./} ;;
            *) source=$scratch/volumes/$source ;;
        esac
        mkdir -p "$source"
        printf '%s\n' "$source" "$target" "${mode:-rw}"
    done
}

# A new container, with nothing of the last one of that name but its volumes: contain NAME SOURCE TARGET MODE... -- ARGUMENT...
# With as_user it runs as that user id, on a read-only root, and inherits an ignored SIGHUP as under nohup.
contain() {
    local name=$1 place=$scratch/$1 settings
    shift
    umount "$place/root" 2>/dev/null || :
    rm -rf "$place"
    mkdir -p "$place"/{upper,work,root} "$cgroup/$name"
    mount -t overlay -o "lowerdir=$scratch/base,upperdir=$place/upper,workdir=$place/work" overlay "$place/root"
    read -ra settings < <(sed -n 's/^ENV //p' "$image/Containerfile")
    settings=("--chdir=${workdir:-$(sed -n 's/^WORKDIR //p' "$image/Containerfile")}" "${settings[@]}")
    if [ -n "${as_user:-}" ]; then
        printf 'trap "" HUP; chmod 1777 /run && mount -o remount,bind,ro / && exec setpriv --reuid=%s --regid=0 --clear-groups --no-new-privs "$@"\n' \
            "$as_user" >"$place/root/as-user"
        settings+=(sh /as-user)
    fi
    # shellcheck disable=SC2016
    setsid sh -c 'echo 0 >"$1/cgroup.procs"; shift; exec "$@"' sh "$cgroup/$name" \
        nsenter --net="/run/netns/$prefix-$name" -- unshare --pid --fork --kill-child --mount --uts --ipc --cgroup -- sh -euc '
            root=$1 name=$2 settings=$3 entry=$4
            shift 4
            mount --make-rprivate /
            while [ "$1" != -- ]; do
                if [ -f "$1" ]; then touch "$root$2"; else mkdir -p "$root$2"; fi
                mount --bind "$1" "$root$2"
                mount -o "remount,bind,$3" "$root$2"
                shift 3
            done
            shift
            exec tests/packages/host.sh "$root" "$name" env $settings "$entry" "$@"' \
        sh "$place/root" "$name" "${settings[*]}" "$(sed -n 's/^ENTRYPOINT \["\(.*\)"\]/\1/p' "$image/Containerfile")" "$@" \
        </dev/null >>"$scratch/$name.txt" 2>&1
}
up() { # name [argument...]: in the background
    local name=$1 mounts
    shift
    mapfile -t mounts < <(volumes "$name")
    contain "$name" "${mounts[@]}" -- "$@" 2>/dev/null & # the shell would tell who is killed
    OUTER[$name]=$!
    await 10 quietly entry "$name" || { cat "$scratch/$name.txt"; return 1; }
    INIT[$name]=$(entry "$name")
}
declare -A OUTER=()
entry() { # name: the container's first process, seen from here
    local pid
    while read -r pid; do
        [ "$(awk '$1 == "NSpid:" { print $NF }' "/proc/$pid/status" 2>/dev/null)" = 1 ] &&
            grep -qx 'pgmesh-containe\|pod.sh' "/proc/$pid/comm" && echo "$pid" && return
    done < <(cat "$cgroup/$1/cgroup.procs" 2>/dev/null)
    return 1
}
inside() { on "$1" env --chdir="$(sed -n 's/^WORKDIR //p' "$image/Containerfile")" PGMESH_CONTAINER=1 "${@:2}"; } # as by "podman exec"
stopped() { # name: as by "podman stop"; is its exit status 0?
    kill -TERM "${INIT[$1]}"
    unset "INIT[$1]"
    wait "${OUTER[$1]}"
}
fresh() { # nothing is left of the cluster before
    local name
    for name in "${!INIT[@]}"; do
        power_off "$name"
    done
    rm -rf "$scratch/volumes" "$scratch/project"
    mkdir "$scratch/project"
}

# ---- the tests ---------------------------------------------------------------------------------------------------------

# On hosts of their own: the first makes the cluster, the others join.
joined() {
    local first
    up db1
    must 'a container without a member waits for one' await 10 grep -q 'waiting for' "$scratch/db1.txt"
    block docs/deploy/containers.md first-host | unattended | sed 's/^podman exec -it pgmesh //; s/10\.0\.\([123]\)\.1/10.89.16.1\1/' >"$scratch/volumes/db1-member/first.sh"
    inside db1 sh -eu /var/lib/pgmesh/first.sh >"$scratch/init-db1.txt" 2>&1 &
    first=$!
    must 'init prints a command for the other hosts' await 30 quietly token_of init db1
    token=$(token_of init db1)
    up db2
    must 'db2 joins from within its container' quietly inside db2 pgmesh join "$token@${ADDRESS[db1]}:7400"
    up wit1 join "$token@${ADDRESS[db1]}:7400"
    must 'wit1 as it starts' wait "$first"
    expect "the operator's key and the root key are where the page says" inside db1 test -s /root/orders/root.key -a -s /root/orders/operator/operator.key
    must 'and the cluster is whole' await 90 whole
    expect 'a container that is made anew is the same member, and joins no more' renewed wit1 join "$token@${ADDRESS[db1]}:7400"
    expect 'also without the token' renewed wit1
    fresh
}
renewed() { # name, arguments
    power_off "$1"
    up "$@"
    await 30 whole
}

composed() {
    local name
    block docs/deploy/containers.md compose | unattended | sed '/^docker-compose up/d; s/^podman run .* pgmesh init/pgmesh init/' >"$scratch/project/init.sh"
    must 'the first command makes the folders' contain_init
    for name in "${members[@]}"; do
        up "$name"
    done
    must 'the members wait for the first start' await 30 grep -q store-awaited "$scratch/db1.txt"
    must 'which is one more command' contain_start
    must 'that starts the cluster' await 90 whole
    expect 'PostgreSQL lives in the cgroup of the fence' on db1 sh -c 'grep -q "/pgmesh-orders-db1$" "/proc/$(head -n 1 /var/lib/postgresql/15/orders/postmaster.pid)/cgroup"'
    sql db1 "CREATE ROLE app LOGIN PASSWORD 'change me'" && sql db1 'CREATE DATABASE app OWNER app' &&
        sql db1 'SET ROLE app; CREATE TABLE ledger (id bigint, server text, timeline text)' -d app
}
# The shell reads the page's words, the entry point gets them.
contain_init() {
    local words
    pgmesh() { words=("$@"); }
    # shellcheck source=/dev/null
    . "$scratch/project/init.sh"
    unset -f pgmesh
    workdir=/work contain once "$scratch/project" /work rw -- "${words[@]}" && [ -s "$scratch/project/orders/db1/member.key" ]
}
contain_start() {
    local words mounts
    read -ra words < <(block docs/deploy/containers.md start | sed 's/^docker-compose run --rm admin //')
    mapfile -t mounts < <(volumes admin)
    contain once "${mounts[@]}" -- "${words[@]}"
}

refused() {
    cp -R "$scratch/project/orders/wit1" "$scratch/project/wrong"
    echo 'leese = 1s' >>"$scratch/project/wrong/node.conf"
    expect 'a folder with a wrong setting is refused' not contain once "$scratch/project/wrong" /member ro --
    expect 'and the log says why' grep -q 'Did you mean "lease"' "$scratch/once.txt"
    expect 'so is a token that is none' not contain once -- join "nonsense@${ADDRESS[db1]}:7400"
    expect 'other arguments are those of pgmesh' contain once -- --version
}

guard_of() { # name
    while read -r pid; do
        [ "$(cat "/proc/$pid/comm")" != pgmesh-guard ] || { echo "$pid"; return; }
    done <"$cgroup/$1/cgroup.procs"
}
ended() { grep -q 'populated 0' "$cgroup/$1/cgroup.events"; }

acks() { [ ! -e "$scratch/writer.acks" ] || grep -c '^ack' "$scratch/writer.acks" || :; }
more_acks() { local now; now=$(acks); [ "${now:-0}" -gt "$1" ]; }
# Every process is a zombie for a moment before its parent reaps it, so one look proves nothing.
has_no_zombie() { # container
    local states
    states=$(on "$1" sh -c 'cat /proc/[0-9]*/status 2>/dev/null; :' | grep '^State:') && [[ $states != *zombie* ]]
}
nothing_lost() { # on that host
    mkdir -p "$scratch/$1/root/srv"
    cp "$bin/live/checker" "$scratch/writer.acks" "$scratch/$1/root/srv/"
    chmod -R a+rX "$scratch/$1/root/srv"
    as_postgres "$1" /srv/checker check --conninfo 'user=postgres dbname=app' /srv/writer.acks | sed 's/^/# /'
    [ "${PIPESTATUS[0]}" = 0 ]
}
shut_down() { # name: what its volume says
    install -D "$scratch/volumes/$1-data/15/orders/global/pg_control" "$scratch/db1/root/srv/$1/global/pg_control"
    on db1 /usr/lib/postgresql/15/bin/pg_controldata "/srv/$1" | grep -q 'cluster state: *shut down$'
}

failed_over() {
    local count
    PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-net" -- "$bin/live/writer" --log "$scratch/writer.acks" \
        "db1=${ADDRESS[db1]}:5432" "db2=${ADDRESS[db2]}:5432" </dev/null >"$scratch/writer.txt" 2>&1 &
    writer=$!
    must 'writes flow' await 20 more_acks 100
    power_off db1 # as by "podman kill"
    must "the primary's container is killed: db2 takes over" await 30 serves db2
    count=$(acks)
    must 'and writes flow there' await 20 more_acks $((count + 100))
    up db1
    must 'a new container on its volumes is a standby' await 90 whole
    expect 'db2 is the primary still' serves db2
    expect "the primary's container is stopped: its exit status is 0" stopped db2
    expect 'PostgreSQL was shut down in order' shut_down db2
    must 'db1 takes over' await 30 serves db1
    count=$(acks)
    must 'and writes flow there again' await 20 more_acks $((count + 100))
    kill "$writer"
    wait "$writer" || :
    writer=
    expect 'every acknowledged row is there' nothing_lost db1
    kill -HUP "${INIT[db1]}"
    expect 'SIGHUP is handed on: the agent begins anew' await 10 grep -q ' reload ' "$scratch/db1.txt"
    expect 'its first process buries the dead' await 10 has_no_zombie db1
    kill -KILL "$(guard_of db1)"
    expect 'the guard is killed: nothing is left in its container' await 10 ended db1
}

if ! why=$(possible); then
    skip containers "$why"
    exit 0
fi
scratch=$(mktemp -d "$work/container.XXXXXX")
cgroup=$(cgroup_mount)/$prefix
trap finish EXIT
trap 'exit 130' INT TERM HUP
mkdir -p "$cgroup" "$scratch"/{base,volumes/db1-member,project}
tar -C "$scratch/base" -xf "$image/root.tar"
expect 'no key is in the image' empty "$(find "$scratch/base" -name '*.key' -o -path '*/ssl/private/*')"
if command -v docker-compose >/dev/null; then
    expect 'docker-compose takes compose.yaml' docker-compose -f "$image/compose.yaml" config -q
else
    skip 'docker-compose takes compose.yaml' 'it is not installed'
fi
network
pods
[ "${1:-}" != pods ] || exit "$failed"
with_podman
mkdir -p "$scratch/volumes/db1-member"
joined
composed
refused
failed_over
exit "$failed"
