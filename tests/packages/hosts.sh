# shellcheck shell=bash
# hosts.sh: hosts that boot Debian 12's own systemd, in namespaces, and what is asked of them. To be sourced after lib.sh and tests/lib/blocks.sh.
# shellcheck disable=SC2153,SC2154
#
# Who sources it sets: hosts, the names; ADDRESS and UNIT, of each; members, those that are in the cluster by now; pages, whose blocks are typed.
# With KEEP_HOSTS=DIRECTORY their disks stay there, and the next run boots the same ones.

require_isolation "$@"
prefix=pgmp$$
declare -A INIT=() # of each host that runs: its first process, seen from here
writer='' token='' edit=''
also_installed='' also_offered=() # Further packages that every host has, separated by commas, and those that apt can install there.

say() { printf '# %s\n' "$*"; }
await() { # seconds, command...
    local until=$((SECONDS + $1 + 1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$until" ] || { say "not within its time: $*"; return 1; }
        sleep 0.1
    done
}

# ---- hosts ---------------------------------------------------------------------------------------------------------

cgroup_mount() { awk '$0 ~ / - cgroup2 / { print $5; exit }' /proc/self/mountinfo; }

possible() {
    [ "$(id -u)" -eq 0 ] || { echo 'it needs root'; return 1; }
    [ -n "$(cgroup_mount)" ] || { echo 'no cgroup v2 is mounted'; return 1; }
    grep -qw overlay /proc/filesystems || modprobe overlay 2>/dev/null || { echo 'the kernel has no overlayfs'; return 1; }
}

unpack_base() { # file of the root, arguments of prepare...
    mkdir "$scratch/base"
    tar -C "$scratch/base" -xf "$1"
    if [ "${2:-}" != none ]; then
        mkdir "$scratch/base/debs" "$scratch/base/next"
        cp "${2:-$work/deb}"/pgmesh*.deb "$scratch/base/debs/"
        cp "${3:-$work/next}"/pgmesh*.deb "$scratch/base/next/" # a later version
        (cd "$scratch/base/next" && dpkg-scanpackages -m . 2>/dev/null >Packages)
    fi
    echo 'APT::Get::Assume-Yes "true"; APT::Install-Recommends "false";' >"$scratch/base/etc/apt/apt.conf.d/99yes"
    echo force-unsafe-io >"$scratch/base/etc/dpkg/dpkg.cfg.d/fast" # A host's loss of power never loses what it wrote.
    mkdir -p "$scratch/base/root/.ssh" # root of each host may log in on the others
    chmod 700 "$scratch/base/root/.ssh"
    chroot "$scratch/base" ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
    cp "$scratch/base/root/.ssh/id_ed25519.pub" "$scratch/base/root/.ssh/authorized_keys"
    echo 'StrictHostKeyChecking accept-new' >"$scratch/base/root/.ssh/config"
    mkfifo "$scratch/silence"
    ln -sf /dev/null "$scratch/base/etc/systemd/system/console-getty.service"
}

prepare() { # [folder of the packages in /debs or "none", folder of those in /next]
    local base name
    base=$(root host "systemd,systemd-sysv,dbus,iproute2,procps,jq,curl,openssh-server,openssh-client,libcurl3-gnutls,libczmq4,libjansson4,libmicrohttpd12,libpq5,libsodium23,libzmq5${also_installed:+,$also_installed}" \
        postgresql postgresql-client needrestart unattended-upgrades pgbackrest "${also_offered[@]}") ||
        { skip booted "no Debian root can be made: apt's sources cannot be reached"; exit 0; }
    scratch=${KEEP_HOSTS:-$(mktemp -d "$work/booted.XXXXXX")}
    cgroup=$(cgroup_mount)/$prefix
    trap finish EXIT
    trap 'exit 130' INT TERM HUP
    mkdir -p "$cgroup" "$scratch"
    [ -d "$scratch/base" ] || unpack_base "$base" "$@"
    exec {silence}<>"$scratch/silence"
    ip netns add "$prefix-net"
    ip -n "$prefix-net" link add bridge type bridge
    ip -n "$prefix-net" link set bridge up
    for name in "${hosts[@]}"; do
        mkdir "$cgroup/$name"
        make_disk "$name"
        ip netns add "$prefix-$name"
        ip -n "$prefix-net" link add "h-$name" type veth peer name eth0 netns "$prefix-$name"
        ip -n "$prefix-net" link set "h-$name" master bridge up
        ip -n "$prefix-$name" addr add "${ADDRESS[$name]}/16" dev eth0
        ip -n "$prefix-$name" link set eth0 up
    done
}

make_disk() { # name
    mkdir -p "$scratch/$1"/{upper,work,root}
    mount -t overlay -o "lowerdir=$scratch/base,upperdir=$scratch/$1/upper,workdir=$scratch/$1/work" overlay "$scratch/$1/root"
    echo "$1" >"$scratch/$1/root/etc/hostname" # or systemd gives it that of the machine on which the root was made
}
replace_disk() { # name of a host that is off
    umount --recursive "$scratch/$1/root" && rm -r --one-file-system "${scratch:?}/$1" && make_disk "$1"
}

share() { # name, folder of this machine, [its path on the host]: the host can read it, from its next boot on
    mkdir -p "$scratch/$1/root${3:-$2}"
    mount --bind -o ro "$2" "$scratch/$1/root${3:-$2}"
}
share_storage() { # name, folder of the host: it has the same files on every host that gets it, from the next boot on
    mkdir -p "$scratch/storage$2" "$scratch/$1/root$2"
    mount --bind "$scratch/storage$2" "$scratch/$1/root$2"
}

# The shell that is to become the host's first process is moved into the host's cgroup before that becomes its whole tree.
boot() { # name
    local name=$1 outer
    # shellcheck disable=SC2016
    setsid sh -c 'echo 0 >"$1/cgroup.procs"; shift; exec "$@"' sh "$cgroup/$name" \
        nsenter --net="/run/netns/$prefix-$name" -- unshare --pid --fork --kill-child --mount --uts --ipc --cgroup -- \
        tests/packages/host.sh "$scratch/$name/root" "$name" </dev/null >>"$scratch/$name/console" 2>&1 &
    outer=$!
    disown
    await 10 quietly first_process "$outer" || { cat "$scratch/$name/console"; return 1; }
    INIT[$name]=$(first_process "$outer")
    await 60 booted "$name"
}
first_process() { # of unshare: its child, once that has become systemd
    local pid
    pid=$(cat "/proc/$1/task/$1/children" 2>/dev/null)
    pid=${pid%% *}
    [ -n "$pid" ] && [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = systemd ] && echo "$pid"
}
booted() { # name
    case $(on "$1" systemctl is-system-running 2>/dev/null) in running | degraded) ;; *) return 1 ;; esac
}
on() { # name, command...
    nsenter -t "${INIT[$1]}" -m -p -n -u -i -C -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 "${@:2}"
}
# Somebody types a command and answers nothing that is asked: that would take too long.
typed() { # name, command
    timeout --foreground 400 nsenter -t "${INIT[$1]}" -m -p -n -u -i -C -- env -i HOME=/root TERM=xterm PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 \
        script -qec "$2" /dev/null <&"$silence"
}
# In place of the page's token stands the one that the first host has printed. The sed script $edit adapts other examples.
step() { # block, folder, host...
    local name=$1 folder=$2 host page
    shift 2
    for page in "${pages[@]}"; do
        block "$page" "$name" | unattended | sed -e "s/pgmesh-join-1-[^ @]*/${token:-&}/" -e "$edit" >"$scratch/$name.sh"
        [ ! -s "$scratch/$name.sh" ] || break
    done
    [ -s "$scratch/$name.sh" ] || { not_ok "some page has the block $name"; exit 1; }
    for host in "$@"; do
        cp "$scratch/$name.sh" "$scratch/$host/root/root/step.sh"
        typed "$host" "cd $folder && bash -eu /root/step.sh" >"$scratch/$name-$host.txt" 2>&1 && continue
        not_ok "$name on $host, as it stands in $page"
        tail -n 15 "$scratch/$name-$host.txt" | sed 's/^/# /'
        exit 1
    done
    ok "$name on $*"
}
token_of() { # block, host: that it has printed there
    tr -d '\r' 2>/dev/null <"$scratch/$1-$2.txt" | grep -om 1 'pgmesh-join-1-[0-9a-f]*@' | tr -d @
}
power_off() { # name: as by pulling the plug
    echo 1 >"$cgroup/$1/cgroup.kill"
    await 10 not grep -q 'populated 1' "$cgroup/$1/cgroup.events"
    unset "INIT[$1]"
}

finish() {
    local name status=$?
    set +e
    [ -z "$writer" ] || kill "$writer" 2>/dev/null
    [ "$failed$status" = 00 ] || keep_logs
    for name in "${hosts[@]}"; do
        [ ! -e "$cgroup/$name/cgroup.kill" ] || power_off "$name"
        umount --recursive "$scratch/$name/root" 2>/dev/null
        ip netns del "$prefix-$name" 2>/dev/null
    done
    ip netns del "$prefix-net" 2>/dev/null
    find "$cgroup" -depth -type d -exec rmdir {} \; 2>/dev/null
    [ -n "${KEEP_HOSTS:-}" ] || rm -rf --one-file-system "$scratch"
    exit "$status"
}
keep_logs() {
    rm -rf "$work/logs"
    mkdir "$work/logs"
    for name in "${!INIT[@]}"; do
        on "$name" journalctl --no-pager -o short-precise >"$work/logs/$name.journal" 2>&1
        cat "$scratch/$name"/root/var/log/postgresql/*.log >"$work/logs/$name.postgresql" 2>/dev/null
    done
    cp "$scratch"/*.txt "$scratch"/*.acks "$work/logs/" 2>/dev/null
    say "logs are kept in $work/logs"
}

# ---- what is asked of them ------------------------------------------------------------------------------------------------

unit_of() { echo "${UNIT[$1]}"; }
shows() { on "$1" systemctl show -P "$2" "$(unit_of "$1")"; } # name, property
status() { on "$1" pgmesh status --output json 2>/dev/null; } # name
whole() { # [standbys]: a primary, one standby in sync or as many as are named, and nobody missing, as each member says
    local name
    for name in "${members[@]}"; do
        [ -n "${INIT[$name]:-}" ] || return 1
        status "$name" | jq -e --argjson n "${1:-1}" '.healthy and (.joint == null) and (.sync.members | length == $n)
            and ([.members[] | select(.state != "up" and .state != "revoked")] == [])' >/dev/null 2>&1 || return 1
    done
}
primary() { status "${1:-db1}" | jq -r .primary; }
serves() { status "$1" | jq -e --arg n "$1" '.primary == $n and ([.members[] | select(.name == $n and .ready)] != [])' >/dev/null 2>&1; }
as_postgres() { on "$1" setpriv --reuid=postgres --regid=postgres --init-groups "${@:2}"; }
sql() { as_postgres "$1" psql -h /run/postgresql -XAtqc "$2" "${@:3}"; }
prints() { [ "$("${@:2}" 2>/dev/null)" = "$1" ]; } # text, command...
answer() { printf '%s\n' "$1" >&"$silence"; } # to the question that the next command asks
succeeds() { # name, command line: typed in /root
    typed "$1" "cd /root && $2" >"$scratch/last.txt" 2>&1 || { tail -n 25 "$scratch/last.txt" | sed 's/^/# /'; return 1; }
}
is_plain() { # name: Debian's tools see its server, which accepts writes and has no slot or role of pgmesh
    on "$1" pg_lsclusters -h | grep ' 5432 *online ' >/dev/null &&
        prints 'f|0|0' sql "$1" "SELECT pg_is_in_recovery(), (SELECT count(*) FROM pg_replication_slots),
            (SELECT count(*) FROM pg_roles WHERE rolname LIKE 'pgmesh%')"
}
term() { status db1 | jq .term; }
postmaster() { on "$1" head -n 1 /var/lib/postgresql/15/orders/postmaster.pid; }
acks() { [ ! -e "$scratch/writer.acks" ] || grep -c '^ack' "$scratch/writer.acks" || :; }
more_acks() { local now; now=$(acks); [ "${now:-0}" -gt "$1" ]; }
writer_start() { # [options of the writer, and further servers]
    PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- "${PGMESH_BUILD:-$builddir/default}/live/writer" --log "$scratch/writer.acks" \
        "$@" db1="${ADDRESS[db1]}:5432" db2="${ADDRESS[db2]}:5432" </dev/null >"$scratch/writer.txt" 2>&1 &
    writer=$!
    await 20 more_acks 20
}
writer_stop() {
    kill "$writer"
    await 10 not kill -0 "$writer" 2>/dev/null
    writer=
}

answers() { # name, path, code
    on "$1" bash -c 'exec 3<>/dev/tcp/127.0.0.1/8008 && printf "GET %s HTTP/1.0\r\n\r\n" "$1" >&3 && head -n 1 <&3' sh "$2" 2>/dev/null | grep -q " $3 "
}
make_ledger() {
    sql db1 'SET ROLE app; CREATE TABLE ledger (id bigint, server text, timeline text)' -d app
}

longest_silence() { # [pattern of the writer's servers]
    awk -v servers="${1:-.}" '$1 == "ack" && $3 ~ servers { if (last && $5 - last > most) most = $5 - last; last = $5 }
        END { printf "%d", most / 1000 }' "$scratch/writer.acks"
}
# Through the host's socket, from within its namespaces; the checker is ours, so it goes there for the while.
nothing_lost() { # [name]
    local name=${1:-db1}
    cp "${PGMESH_BUILD:-$builddir/default}/live/checker" "$scratch/writer.acks" "$scratch/$name/root/root/"
    chmod 755 "$scratch/$name/root/root" "$scratch/$name/root/root/checker"
    chmod 644 "$scratch/$name/root/root/writer.acks"
    as_postgres "$name" \
        /root/checker check --conninfo 'user=postgres dbname=app' /root/writer.acks | sed 's/^/# /'
    [ "${PIPESTATUS[0]}" = 0 ]
}
