# shellcheck shell=bash
# migrate.sh: hosts on which a document's commands are run as they stand there. To be sourced after lib.sh.
#
#     host NAME ROLE SITE ADDRESS      a member (role "etcd", "client": not of the mesh)
#     hosts_make                       network, and for each host a file system view of its own
#     at NAME COMMAND...               runs it there, as root, in /root
#     guide FILE                       the document
#     hosts_linked                     ssh and scp lead from one to another, by address
#     step BLOCK NAME...               runs one of its blocks on each of these hosts
#     migrate_begin ... migrate_prove  what a migration from one peer has in common with that from another
#
# Blocks: tests/lib/blocks.sh. Each host has its own /etc, /var, /root and /run
# (overlays: what is installed on this machine is installed there), its own network and cgroup; programs of the build come first in
# its PATH. Two commands are ours there: systemctl, since no init runs on these hosts, starts what the units start, as their user and
# without a sandbox; scp copies to the other host's /root.

. "$LIVE_ROOT/tests/lib/blocks.sh"
GUIDE=''

host() { # name, role, site, address
    member "$1" "$2" "$3"
    ADDRESS[$1]=$4
}

hosts_make() {
    local name
    live_network
    mkdir "$work/bin" "$work/ns" "$work/root"
    for name in pgmesh pgmesh-node pgmesh-guard pgmesh-witness pgmesh-http; do cp "$LIVE_BIN/$name" "$work/bin/"; done
    # The hosts have a PATH of their own, but run the Patroni that comes first in the caller's.
    for name in patroni patronictl; do ! command -v "$name" >/dev/null || ln -s "$(command -v "$name")" "$work/bin/"; done
    cp "$LIVE_ROOT/packaging/pgmesh-member" "$LIVE_ROOT/packaging/leave.sh" "$work/bin/"
    systemctl_text >"$work/bin/systemctl"
    scp_text >"$work/bin/scp"
    chmod 755 "$work"/bin/*
    for name in "${MEMBERS[@]}"; do host_make "$name"; done
}

# A process keeps the host's namespaces until the test ends, and is in none of the hosts, so that it survives their crashes.
# A file could not keep them: Linux binds only a mount namespace with a higher number than the caller's, and 6.18 hands out
# these numbers separately on each processor.
host_make() { # name
    local root=$work/view/$1 keeper
    mkdir -p "$work/$1" "$work/root/$1" "$work/log/$1-postgresql" "$root"/{etc,var,etc.work,var.work}
    chown postgres: "$work/$1"
    chmod 700 "$work/root/$1"
    # shellcheck disable=SC2016
    keeper=$(unshare --mount --uts --propagation private -- sh -euc '
        hostname "$4"
        root=$1 home=$2 sockets=$3 log=$5 test=$6
        for dir in etc var; do
            mount -t overlay -o "lowerdir=/$dir,upperdir=$root/$dir,workdir=$root/$dir.work" overlay "/$dir"
        done
        mount --bind "$home" /root
        mount -t tmpfs -o mode=755 tmpfs /run
        install -d -o postgres -g postgres -m 2775 /run/postgresql
        mount --bind "$sockets" /run/postgresql
        rm -rf /etc/systemd/system/*.wants /var/lib/postgresql/* /etc/postgresql/* /etc/patroni /etc/pgmesh /var/lib/pgmesh
        install -d -o postgres -g postgres /var/lib/postgresql /var/lib/postgresql/15 /var/log/postgresql
        chown postgres: "$log" && mount --bind "$log" /var/log/postgresql
        install -d /etc/patroni /etc/pgmesh /var/lib/pgmesh
        getent passwd pgmesh >/dev/null || useradd --system --home-dir /var/lib/pgmesh pgmesh >&2
        tail --pid="$test" -f /dev/null >/dev/null 2>&1 &
        echo $!' sh "$root" "$work/root/$1" "$work/$1" "$1" "$work/log/$1-postgresql" $$) || return 1
    [ -z "$cgroup" ] || { mkdir -p "$cgroup/keepers" && echo "$keeper" >"$cgroup/keepers/cgroup.procs"; }
    ln -s "/proc/$keeper/ns" "$work/ns/$1"
}

# Gives the host the paths of PGDG's rpm packages, made of this machine's programs, and none of Debian's tools.
lay_out_pgdg() { # name
    local view=$work/view/$1 major
    major=$(major_of "$PG_BIN")
    mkdir "$view/usr" "$view/usr.work"
    at "$1" sh -euc "mount -t overlay -o lowerdir=/usr,upperdir=$view/usr,workdir=$view/usr.work overlay /usr
        [ \"\$(stat -f -c %T /usr /var /etc | sort -u)\" = overlayfs ]
        rm -f /usr/bin/pg_createcluster /usr/bin/pg_ctlcluster /usr/bin/pg_conftool
        [ -e /usr/pgsql-$major ] || ln -s ${PG_BIN%/*} /usr/pgsql-$major
        install -d -o postgres -g postgres /var/lib/pgsql /var/lib/pgsql/$major"
}

# Lets root of each host log in on the others, by address: ssh and scp.
hosts_linked() {
    local name
    ssh_text >"$work/bin/ssh"
    chmod 755 "$work/bin/ssh"
    for name in "${MEMBERS[@]}"; do
        ln -s "$name" "$work/root/${ADDRESS[$name]}"
        at "$name" sh -c 'echo $$ >/root/.host; exec sleep infinity' </dev/null >/dev/null 2>&1 &
        disown
    done
}

at() { # name, command...
    local name=$1
    shift
    # shellcheck disable=SC2016
    (exec setsid -w sh -c '[ -z "$1" ] || { mkdir -p "$1" && echo 0 >"$1/cgroup.procs"; }; net=$2 ns=$3; shift 3
        exec nsenter --net="$net" --mount="$ns/mnt" --uts="$ns/uts" -- "$@"' sh "${cgroup:+$cgroup/$name}" "/run/netns/$prefix-$name" "$work/ns/$name" \
        env -i "PATH=$work/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" HOME=/root LANG=C.UTF-8 \
        "HOST_CGROUP=${cgroup:+$cgroup/$name}" "HOST_LOG=$work/log/$name" "HOST_ROOTS=$work/root" \
        sh -c 'cd /root && exec "$@"' sh "$@")
}

systemctl_text() {
    cat <<'SH'
#!/bin/bash
# Starts and stops what the units would, on a host without an init.
set -u
verb=$1 now=0
shift
units=()
for word in "$@"; do case $word in --now) now=1 ;; -*) ;; *) units+=("${word%.service}") ;; esac; done
wants=/etc/systemd/system/multi-user.target.wants
for unit in "${units[@]}"; do
    [ "$verb" != enable ] || install -D /dev/null "$wants/$unit.service"
    [ "$verb" != disable ] || rm -f "$wants/$unit.service"
done
[ "$verb" != enable ] && [ "$verb" != disable ] || { [ "$now" = 1 ] || exit 0; }
mkdir -p /run/units
run() { # unit, user, command...
    local unit=$1 user=$2 group=$HOST_CGROUP
    shift 2
    if [ -n "$group" ]; then # Delegate=yes
        group=$group/$unit
        mkdir -p "$group"
        chown "$user" "$group" "$group/cgroup.procs" "$group/cgroup.subtree_control"
    fi
    (
        [ -z "$group" ] || echo 0 >"$group/cgroup.procs"
        cd / && exec setsid setpriv --reuid="$user" --regid="$user" --init-groups -- env HOME="$(getent passwd "$user" | cut -d: -f6)" "$@"
    ) </dev/null >>"$HOST_LOG-$unit.log" 2>&1 &
    echo $! >"/run/units/$unit"
    disown
}
alive() { local pid; pid=$(cat "/run/units/$1" 2>/dev/null) && [ -e "/proc/$pid/exe" ]; }
dropped_in() { cat "/etc/systemd/system/$1.service.d"/*.conf 2>/dev/null | sed -n "s/^$2=//p"; } # unit, key
pgdg_environment() { echo "PGDATA=/var/lib/pgsql/${1#*-}/data/" $(dropped_in "$1" Environment); } # unit
for unit in "${units[@]}"; do
    name=${unit#*@}
    case $verb in
        start | enable | restart)
            ! alive "$unit" || { [ "$verb" = restart ] || continue; "$0" stop "$unit"; }
            case $unit in
                patroni) run "$unit" postgres patroni /etc/patroni/config.yml ;;
                repmgrd) run "$unit" postgres repmgrd -f /etc/repmgr.conf --daemonize=false --no-pid-file ;;
                postgresql@*) pg_ctlcluster "$name" start ;;
                postgresql-[0-9]*)
                    run "$unit" postgres sh -ac 'eval "$1"; export $2; exec "$3" -D "$PGDATA"' sh \
                        "$(dropped_in "$unit" EnvironmentFile | xargs -r cat)" "$(pgdg_environment "$unit")" \
                        "/usr/pgsql-${unit#*-}/bin/postgres" ;;
                pgmesh-node@*)
                    install -d -o postgres -m 700 "/var/lib/pgmesh/$name"
                    pgmesh-member protect "$name" >>"$HOST_LOG-$unit.log" 2>&1
                    pgmesh-member link-log "$name" >>"$HOST_LOG-$unit.log" 2>&1
                    run "$unit" postgres pgmesh-node --config "/etc/pgmesh/$name/node.conf" ;;
                pgmesh-witness@*) run "$unit" pgmesh pgmesh-witness --config "/etc/pgmesh/$name/node.conf" ;;
                pgmesh-http@*) run "$unit" root pgmesh-http --config "/etc/pgmesh/$name/node.conf" ;;
                *) echo "systemctl: no unit $unit here" >&2; exit 5 ;;
            esac ;;
        stop | disable)
            [ "$unit" != postgresql@15-main ] || { pg_ctlcluster 15 main stop || :; continue; }
            alive "$unit" || continue
            pid=$(cat "/run/units/$unit")
            kill -TERM "$pid" # of patroni, too, the first process alone: KillMode=process
            for _ in $(seq 600); do alive "$unit" || break; sleep 0.1; done
            ! alive "$unit" || { echo "systemctl: $unit does not end" >&2; exit 1; }
            rm -f "/run/units/$unit" ;;
        reload)
            case $unit in
                pgmesh-node@*) pgmesh-guard --reload "$(cat "/run/units/$unit")" || exit ;;
                *) kill -HUP "$(cat "/run/units/$unit")" ;;
            esac ;;
        is-active) alive "$unit" || exit 3 ;;
        is-enabled) [ -e "$wants/$unit.service" ] || exit 1 ;;
        show)
            case $unit in
                patroni) echo 'ExecStart={ path=/usr/bin/patroni ; argv[]=/usr/bin/patroni /etc/patroni/config.yml }' ;;
                postgresql-[0-9]*) pgdg_environment "$unit" ;;
            esac ;;
        daemon-reload | mask | unmask) ;;
        *) echo "systemctl: no $verb here" >&2; exit 1 ;;
    esac
done
SH
}
scp_text() {
    cat <<'SH'
#!/bin/bash
# scp [-pr] PATH... root@HOST:
set -eu
words=()
for word in "$@"; do case $word in -*) ;; *) words+=("$word") ;; esac; done
to=${words[-1]}
to=${to#root@}
unset 'words[-1]'
cp -a "${words[@]}" "$HOST_ROOTS/${to%%:*}/"
SH
}

ssh_text() {
    cat <<'SH'
#!/bin/bash
# ssh root@HOST COMMAND
set -eu
pid=$(cat "$HOST_ROOTS/${1#root@}/.host")
mapfile -d '' environment <"/proc/$pid/environ"
exec nsenter -t "$pid" --net --mount --uts -- env -i "${environment[@]}" sh -c "cd /root && $2"
SH
}

# ---- the document ------------------------------------------------------------------------------------------------------

guide() { GUIDE=$LIVE_ROOT/$1; }
# In place of the document's token stands $token.
step() { # block, host...
    local name=$1 where
    shift
    block "$GUIDE" "$name" | unattended | sed "s/pgmesh-join-1-[^ @]*/${token:-&}/" >"$work/log/$name.sh"
    [ -s "$work/log/$name.sh" ] || { not_ok "the document has the block $name"; exit 1; }
    for where in "$@"; do
        at "$where" bash -eu "$work/log/$name.sh" >>"$work/log/$name.txt" 2>&1 && continue
        not_ok "$name on $where, as it stands in the document"
        tail -n 15 "$work/log/$name.txt" | sed 's/^/# /'
        exit 1
    done
    ok "$name on $*"
}
is_over() { ! kill -0 "$1" 2>/dev/null; }
step_within() { # seconds, block, host...: a step that must not hang
    local limit=$1
    shift
    step "$@" &
    local pid=$!
    await "$limit" is_over "$pid" || { kill "$pid"; not_ok "$1 ends within $limit s"; exit 1; }
    wait "$pid" || exit 1
}

# ---- what is to be seen -----------------------------------------------------------------------------------------------

in_recovery() { sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null; } # name: t, f, or nothing
# The one database that takes writes.
serving() {
    local name found=
    for name in "${MEMBERS[@]}"; do
        [ "${ROLE[$name]}" = database ] && [ "$(in_recovery "$name")" = f ] || continue
        [ -z "$found" ] || return 1
        found=$name
    done
    echo "$found"
}
streaming() { [ "$(sql "$(serving)" "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'" 2>/dev/null)" = "$1" ]; } # number
mesh_status() { at "$1" pgmesh status --output json 2>/dev/null; } # name
mesh_whole() { # name, number of standbys
    mesh_status "$1" | jq -e --argjson n "$2" '.healthy and ([.members[] | select(.role == "database" and .streaming and .state == "up")] | length >= $n)
        and (.sync.members | length >= $n)' >/dev/null 2>&1
}
# Of every kind of database: is the same row everywhere?
same_rows() {
    local name of
    of=$(digest "$(serving)")
    for name in "${MEMBERS[@]}"; do
        [ "${ROLE[$name]}" = database ] || continue
        [ -n "$of" ] && [ "$(digest "$name")" = "$of" ] || return 1
    done
}
# The longest silence of the writer since then.
silence() { outage "$1" "$(clock)" | cut -d' ' -f1; } # from (us)

# ---- what both migrations do ---------------------------------------------------------------------------------------
# `was` is the primary that ran before the step, `settings_before` what some_settings said of it.

skip_without() { # programs of a peer
    local tool
    for tool in "$@"; do
        command -v "$tool" >/dev/null || { echo "ok $live_name # SKIP there is no $tool (packaging/install-deps.sh peers)"; exit 0; }
    done
}
# The sections etcd3 and bootstrap come on standard input.
start_patroni() { # name, [more of "authentication"], ["restapi" without its connect_address]
    local sections
    sections=$(cat)
    at "$1" sh -c 'install -o postgres -m 600 /dev/stdin /etc/patroni/config.yml && systemctl enable --now patroni' <<YML
scope: orders
name: $1
restapi: {${3:-listen: ${ADDRESS[$1]}:8008}, connect_address: "${ADDRESS[$1]}:8008"}
$sections
postgresql:
  listen: "${ADDRESS[$1]}:5432"
  connect_address: "${ADDRESS[$1]}:5432"
  data_dir: /var/lib/postgresql/15/main
  bin_dir: $PG_BIN
  pgpass: /var/lib/postgresql/pgpass
  authentication: {superuser: {username: postgres, password: secret}, replication: {username: replicator, password: secret}${2:+, $2}}
  parameters: {unix_socket_directories: /run/postgresql}
YML
}
migrate_begin() { # peer, its programs...
    live_begin "migrate_$1"
    skip_without "${@:2}"
    guide docs/start/migrate.md
    expect 'a test runs every block of the document' blocks_run "$GUIDE" "$LIVE_ROOT"/tests/live/{migrate,setup/test_migrate_*}.sh
    host db1 database fra 10.0.1.1
    host db2 database ams 10.0.2.1
    host db3 database ams 10.0.2.2
    host wit1 witness lux 10.0.3.1
    host wit2 witness lux 10.0.3.2
}
others() { printf '%s\n' db1 db2 db3 | grep -vx "$was"; }
some_settings() { sql "$1" "SELECT string_agg(name || setting, ' ' ORDER BY name) FROM pg_settings WHERE name IN ('work_mem', 'max_connections', 'data_checksums', 'maintenance_work_mem')"; }
foreign_slots() { sql "$1" "SELECT count(*) FROM pg_replication_slots WHERE slot_name !~ '^pgmesh'"; }
primary_changed() { [ -n "$(sql "$1" 'SELECT 1 WHERE NOT pg_is_in_recovery()')" ] || [ -n "$(sql "$2" 'SELECT 1 WHERE NOT pg_is_in_recovery()')" ]; }
one_was_primary() { [ "$(grep -c 'shut down$' "$1")" = 1 ] && [ "$(grep -c 'shut down in recovery$' "$1")" = 2 ]; }
migrate_adopt() { # PostgreSQL runs, and its manager is paused or stopped
    local began
    began=$(clock)
    step start-witness wit1 wit2
    # shellcheck disable=SC2046
    [ "$live_name" = migrate_repmgr ] || step patroni-stop $(others)
    # shellcheck disable=SC2046
    step start $(others)
    expect 'the standbys wait for their primary' await 5 streaming 2
    if [ "$live_name" = migrate_repmgr ]; then step repmgr-start "$was"; else step start-primary "$was"; fi
    step_within 60 settled db1
    must 'the mesh stands, both standbys confirm' await 30 mesh_whole db1 2
    say "adopted: without writes for $(silence "$began") ms"
    expect 'the primary is the one that ran' [ "$(serving)" = "$was" ]
    expect 'its settings are what they were' [ "$(some_settings "$was")" = "$settings_before" ]
    step slots db1 db2 db3
    expect 'no slot is left that would keep WAL for nobody' [ "$(foreign_slots db1)$(foreign_slots db2)$(foreign_slots db3)" = 000 ]
    expect 'nothing lost so far' nothing_lost "$was" --running
}
migrate_failover() {
    local began
    began=$(clock)
    unplug "$was"
    # shellcheck disable=SC2046
    must 'it fails over as any mesh does' await 20 primary_changed $(others)
    plug "$was"
    must 'the former primary follows' await 60 mesh_whole "$(others | head -n 1)" 2
    await 10 writes_flow || not_ok 'writes flow'
    say "a host unplugged: without writes for $(silence "$began") ms"
    was=$(serving)
}
migrate_stop() { # the mesh, its PostgreSQL servers too
    # shellcheck disable=SC2046
    step back-stop "$was" $(others)
    step back-stop-witness wit1 wit2
    step back-same db1 db2 db3
    expect 'it tells who was the primary' one_was_primary "$work/log/back-same.txt"
}
migrate_prove() {
    writers_stop || not_ok 'the writer ends'
    expect 'every acknowledged row is there, none twice, none from nowhere, one primary at a time' nothing_lost "$(serving)"
    tail -n 1 "$work/log/checker.txt" | sed 's/^/# /'
    expect 'every database holds the same rows' await 30 same_rows
}
