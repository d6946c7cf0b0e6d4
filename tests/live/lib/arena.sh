# shellcheck shell=bash
# arena.sh: the cluster that life.sh and calm.sh work on, and the oracle. To be sourced after lib.sh and faults.sh.
#
#     arena_begin NAME      three databases (or, by layout, six), two witnesses, an application host; every host's data and
#                           state on file systems of their own; the writer, and pgbench beside it
#     arena_make NAME       its first half: the hosts and their files, with nothing started; options of pgmesh init may follow
#     arena_start           its second half
#     oracle WHAT           healed, is all as it should be? A result for each thing that is not.
#     arena_end             the same at the end, and more
#
# What it may be told: layout (two, three, or six: two databases in each of three sites, and each commit on two sites), durability, load (0: no pgbench), history (1: list_append.py), pooler (1: a second writer through PgBouncer, which the observer drives), record (a file for memory and descriptors), WHOLE_SECONDS (90).

. "$LIVE_ROOT/tests/live/lib/footprint.sh"
. "$LIVE_ROOT/tests/live/pooler.sh"

layout=three standbys=2 durability=sync load=1 history=0 pooler=0 disks=1 slow_disks=0 record=$LIVE_BIN/footprint.tsv
history_options=() # of list_append.py check
whole_seconds=${WHOLE_SECONDS:-90}

# ---- the oracle -----------------------------------------------------------------------------------------------------

loss_stated=0 # life.sh sets it once pgmesh has said of a change of primary that it may have lost commits
loss_option() { [ "$durability" != async ] && [ "$loss_stated" = 0 ] || echo --allow-loss; }
proved_so_far() {
    # shellcheck disable=SC2046
    nothing_lost "$(primary)" $(loss_option) --running "${EXCUSES[@]}"
}
no_bug() { # an assertion, a signal of its own, a sanitizer
    ! grep -nE 'Assertion|AddressSanitizer|runtime error|(ended|exited) with status (13[49]|136|139)|stack smashing' "$work"/log/*.log
}
all_vote() {
    local name at
    at=$(primary)
    for name in $(status "$at" | jq -r '.members[] | select(.vote == false and .state != "revoked") | .name'); do
        [ "${ROLE[$name]}" = observer ] || readmitted "$name" || return 1
    done
}
all_follow() { # those that confirm nothing, too
    local name at
    at=$(primary)
    for name in $(databases); do [ "$name" = "$at" ] || is_standby "$name" || return 1; done
}
recovered() { all_vote && settled "$standbys" && all_follow; }
# Whatever a fault left: links, disks, clocks, roles, sleepers, hosts.
heal_all() {
    local name
    for name in "${MEMBERS[@]}"; do
        heal "$name"
        for at in "$(data_of "$name")" "$(state_of "$name")"; do
            unstall "$at"
            unfill "$at"
            [ "$name" = app ] || [ -w "$at" ] || repair "$name" "$at" "$name.$(basename "$at" | sed "s/^$name\$/data/")"
        done
        signal_host CONT "$name"
        [ ! -e "$work/$name.clock" ] || step_clock "$name" 0
        rm -f "$work/$name.fserror"
    done
    for name in fra ams lux; do uncut_site "$name"; done
    for name in "${!BACKGROUND[@]}"; do
        case $name in wire-*) good_cable "${name#wire-}" ;; *) until_over "$name" ;; esac
    done
    for name in "${!BLIND[@]}"; do sees "$name"; done
    for name in "${MEMBERS[@]}"; do guarded "$name" || revive "$name" || :; done
}
guarded() { case $(readlink "/proc/${PID[$1]:-none}/exe") in */pgmesh-*) return 0 ;; *) return 1 ;; esac; } # name
oracle() { # what was done
    local began=$SECONDS bad=0
    await "$whole_seconds" recovered || { not_ok "$1: whole again within $whole_seconds s"; bad=1; }
    whole_after=$((SECONDS - began))
    await 10 writes_flow || { not_ok "$1: writes flow again"; bad=1; }
    [ "$pooler" = 0 ] || await 20 pooled_writes_flow || { not_ok "$1: writes flow again through the pooler"; bad=1; }
    proved_so_far || { not_ok "$1: nothing lost, one primary at a time, no read backwards"; bad=1; }
    no_bug || { not_ok "$1: nobody fell by a bug of its own"; bad=1; }
    footprint_take "$record"
    [ "$bad" = 0 ] || keep_step "${1%% *}"
    return "$bad"
}
keep_step() { # name: the state of things at a failure, before more happens
    local name logs=$live_name
    live_name=$live_name-at-$1
    keep_logs
    for name in $(databases); do
        ps -o pid,stat,wchan:20,args -p "$(pids_of "$name" | paste -sd,)" >"${PGMESH_LIVE_LOGS:-$LIVE_BIN/live-logs}/$live_name/$name-ps.txt" 2>/dev/null || :
    done
    live_name=$logs
}

# ---- the cluster ----------------------------------------------------------------------------------------------------

two_databases() { # [the observer's options]
    member db1 database fra
    member db2 database ams
    member wit1 witness lux
    member wit2 witness lux
    member app observer - "${1:-}"
}
# Hosts of the application's side, which are no members: NAME:SITE.
GUESTS=()
arena_network() {
    local guest members=("${MEMBERS[@]}")
    for guest in "${GUESTS[@]}"; do member "${guest%:*}" guest "${guest#*:}"; done
    live_network
    MEMBERS=("${members[@]}")
}

arena_begin() { arena_make "$1"; arena_start; } # name
arena_make() { # name, options of pgmesh init...
    local name sites=()
    [ -n "$work" ] || live_begin "$1"
    : >"$record"
    [ "$layout" != two ] || standbys=1
    command -v pgbouncer >/dev/null || pooler=0
    [ "$layout" != six ] || standbys=4 # that confirm commits
    [ "$layout" != six ] || [ "$durability" = async ] || sites=(--sites 2)
    if [ "$pooler" = 1 ]; then "${layout}_databases" "$(POOLER_OPTIONS)"; else "${layout}_databases"; fi
    mkdir "$work/disk" "$work/bin"
    cp "$LIVE_BIN"/live/{wallclock,fserror}.so "$work/bin/"
    for name in $(databases); do wrap_postgres "$name"; done
    for name in "${MEMBERS[@]}"; do
        echo 0 >"$work/$name.clock"
        HOST_ENV[$name]="LD_PRELOAD=$work/bin/wallclock.so:$work/bin/fserror.so WALLCLOCK=$work/$name.clock FSERROR=$work/$name.fserror"
    done
    arena_network
    disks_make
    local unit=$((${segment_mb:-16} > 16 ? segment_mb : 16)) # MB; PostgreSQL needs room for several segments.
    live_init --durability "$durability" "${sites[@]}" --set lease="${lease:-600ms}" --set promote_timeout=8s \
        --set "initdb_options=--wal-segsize=${segment_mb:-16}" \
        --set "pg.max_wal_size=$((192 + 4 * unit))MB" --set "pg.min_wal_size=$((2 * unit))MB" \
        --set "pg.max_slot_wal_keep_size=$((4 * unit))MB" --set "pg.wal_keep_size=$((2 * unit))MB" \
        --set "pg.archive_mode=${archive_mode:-on}" --set "pg.archive_command=${archive_command:-true}" "${@:2}"
    state_disks_make
    [ "$pooler" = 0 ] || { pooler_prepare && pooler_password; }
}
arena_start() {
    start_all
    must 'a cluster comes up from nothing' await 90 whole "$standbys"
    must 'the application makes its table' make_ledger "$(primary)"
    sql "$(primary)" 'CREATE INDEX ON ledger (id)' app
    writer_start app --read-every 8 --every-ms "${WRITER_EVERY_MS:-10}"
    if [ "$pooler" = 1 ]; then
        must 'PgBouncer serves' pooler_start
        must 'a second writer goes through it' pooled_writer --first-id 100000001 --read-every 4 --every-ms "${WRITER_EVERY_MS:-20}"
    fi
    [ "$load" = 0 ] || load_start
    [ "$history" = 0 ] || history_start
    await 20 settled "$standbys"
}

# The server's own programs see the host's wall clock as well; pgmesh starts them with an environment of its own.
wrap_postgres() { # name
    local program dir=$work/bin/$1
    mkdir "$dir"
    for program in "$PG_BIN"/*; do ln -s "$program" "$dir/"; done
    rm "$dir/postgres"
    printf '#!/bin/sh\nexport LD_PRELOAD=%s WALLCLOCK=%s\nexec %s "$@"\n' "$work/bin/wallclock.so" "$work/$1.clock" \
        "$PG_BIN/postgres" >"$dir/postgres"
    chmod 755 "$dir/postgres"
    BIN_DIR[$1]=$dir
}

limit_disks() { # the limits of programs/fuse_disk.c, host...; it needs slow_disks=1
    local name
    for name in "${@:2}"; do printf '%-40s\n' "$1" 1<>"$work/disk/$name.control"; done
}
disk() { # name of the image, megabytes, mount point
    truncate -s "$2M" "$work/disk/$1"
    if [ "$slow_disks" = 1 ] && [ "$1" != probe.image ]; then
        limit_disks '0 0 0 0' "${1%.*}"
        "$LIVE_BIN/live/fuse_disk" "$work/disk/$1" "$work/disk/${1%.*}.control" </dev/null >>"$work/log/disks.txt" 2>&1
    fi
    mkfs.ext4 -q -F -m 0 -E lazy_itable_init=0,nodiscard -O ^resize_inode -J size=4 "$work/disk/$1" "$2M"
    tune2fs -e remount-ro "$work/disk/$1" >/dev/null
    mount -o loop "$work/disk/$1" "$3"
    rmdir "$3/lost+found"
}
# Loop devices and ext4 are not to be had everywhere (containers): then the faults of disks are left out.
disks_possible() {
    mkdir "$work/disk/probe"
    (disk probe.image 32 "$work/disk/probe" && umount "$work/disk/probe") >/dev/null 2>&1 || disks=0
    rm -f "$work/disk/probe.image"
}
# The images are sparse. If they could not all be filled, every disk would fail at once, without a step that asked for it.
disks_make() {
    local name
    [ "$disks" = 0 ] || mount -t tmpfs -o "size=$((${#MEMBERS[@]} * (1500 + 48)))m" pgmesh-test "$work/disk" || disks=0
    [ "$disks" = 0 ] || disks_possible
    [ "$disks" = 1 ] && { : <>/dev/fuse; } 2>/dev/null || slow_disks=0
    for name in $(databases); do
        mkdir -p "$work/$name"
        [ "$disks" = 0 ] || disk "$name.data" 1500 "$work/$name"
    done
}
state_disks_make() {
    local name state
    [ "$disks" = 1 ] || return 0
    for name in $(databases) wit1 wit2; do
        state=$(state_of "$name")
        mv "$state" "$state.made"
        mkdir "$state"
        disk "$name.state" 48 "$state"
        cp -a "$state.made/." "$state/"
        rm -rf "$state.made"
    done
}
needs_disk() { case $1 in data-* | wal-* | state-* | standby-data-* | standby-stall-* | witness-state-*) return 0 ;; *) return 1 ;; esac; }

all_databases() { # a connection string
    local name hosts=
    for name in $(databases); do hosts+=${hosts:+,}${ADDRESS[$name]}; done
    echo "host=$hosts user=app dbname=app target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=3000" \
        'keepalives_idle=1 keepalives_interval=1 keepalives_count=3'
}

# Serializable transactions of clients that cancel and retry; their history is checked at the end.
history_start() {
    must 'the lists are created' sql "$(primary)" 'SET ROLE app; CREATE TABLE lists (k int PRIMARY KEY, v int[])' app
    (
        [ -z "$cgroup" ] || { mkdir -p "$cgroup/writers" && echo 0 >"$cgroup/writers/cgroup.procs"; }
        exec setsid nsenter --net="/run/netns/$prefix-app" -- "$LIVE_ROOT/tests/live/programs/list_append.py" run "$(all_databases)" \
            "$work/log/history.json"
    ) </dev/null >"$work/log/history.txt" 2>&1 &
    history_pid=$!
    disown
}
history_holds() {
    kill -TERM "$history_pid"
    await 20 not kill -0 "$history_pid" 2>/dev/null || return 1
    in_net app "$LIVE_ROOT/tests/live/programs/list_append.py" check "${history_options[@]}" \
        "host=${ADDRESS[$(primary)]} user=app dbname=app connect_timeout=60" "$work/log/history.json"
}

# pgbench's bank beside the writer, through one connection string; begun again whenever it breaks off.
load_start() {
    local all
    all=$(all_databases)
    must 'pgbench makes its bank' logged pgbench.txt in_net app "$PG_BIN/pgbench" -i -q -s 1 "$all"
    (
        [ -z "$cgroup" ] || { mkdir -p "$cgroup/writers" && echo 0 >"$cgroup/writers/cgroup.procs"; }
        exec setsid nsenter --net="/run/netns/$prefix-app" -- bash -c 'while :; do "$1" -n -c 3 -j 1 -R 40 -T 600 "$2"; sleep 0.3; done' \
            pgbench "$PG_BIN/pgbench" "$all"
    ) </dev/null >>"$work/log/pgbench.txt" 2>&1 &
    load_pid=$!
    disown
}
load_stop() {
    [ -n "${load_pid:-}" ] || return 0
    kill -KILL -- "-$load_pid" 2>/dev/null || :
    kill -KILL "$load_pid" 2>/dev/null || :
    load_pid=
}
balances() {
    [ "$(sql "$(primary)" "SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(tbalance) FROM pgbench_tellers)
        AND (SELECT sum(bbalance) FROM pgbench_branches) = (SELECT sum(delta) FROM pgbench_history)
        AND (SELECT sum(tbalance) FROM pgbench_tellers) = (SELECT sum(bbalance) FROM pgbench_branches)" app)" = t ]
}
no_secret() {
    local secrets
    secrets=$(sed 's/.*://' "$work"/mesh/db?/pg.pass; cat "$work"/mesh/*/member.key)
    [ -n "$secrets" ] && ! grep -rqF -- "$secrets" "$work/log"
}

# ---- the end ----------------------------------------------------------------------------------------------------------

arena_end() {
    load_stop
    must 'a primary serves at the end' await 30 eval '[ -n "$(primary)" ]'
    writers_stop || not_ok 'the writer ends'
    # shellcheck disable=SC2046
    expect 'every acknowledged row is there, none twice, none from nowhere, one primary at a time, no read backwards' \
        nothing_lost "$(primary)" $(loss_option) "${EXCUSES[@]}"
    tail -n 1 "$work/log/checker.txt" | sed 's/^/# /'
    [ "$history" = 0 ] || expect 'no acknowledged transaction is lost, and the history is serializable' history_holds
    expect 'every database holds the same rows' await 30 same_everywhere
    [ "$load" = 0 ] || expect 'the bank of pgbench balances' balances
    expect 'no password and no key is in a log' no_secret
    footprint_judge "$record"
}
