# shellcheck shell=bash disable=SC2154,SC2034 # The variables belong to lib.sh.
# sickness.sh: runs the manual's tables "One sick member" and "After a repair" on one cluster.
# To be sourced after lib.sh and disks.sh.
#
#     run_cells PATTERN      runs the cells whose names, such as primary/state/hung, match the regular expression
#
# The sick member is always db1 or wit1, which have a disk for each resource. A cell makes one resource sick, and checks what
# the table says. While the sickness lasts, it restarts the standbys, switches over, and crashes the primary.
# In the cells named alone/..., db1 is the only server left, and its PostgreSQL has to start while it is sick.
# Every cell ends with the cure, after which writes must resume and the findings must end without a command.
# MODE is sync, async or sites2. Under "sites 2", db1 is the only server in its site.

. "$LIVE_ROOT/tests/lib/jobs.sh"

LIVE_POLL=0.3
MODE=${MODE:-sync}
FOLLOW_UP_S=10 # Writes resume within this time after each of those steps.
CURE_S=30 # Likewise after the cure, and the findings have ended by then.
SICK_S=${SICK_S:-8} # The only server left stays sick for so long.
SLACK=${SLACK:-1} # Every bound is multiplied by this, for a machine that runs other tests too.
in_time() { within $(($1 * SLACK)) "${@:2}"; } # seconds, command...

# Prints "NAME OUTCOME SECONDS STATUS" for each cell.
list_cells() {
    awk -F ' *[|] *' '/^## / { is_table = $0 == "## One sick member"; is_alone = $0 == "## After a repair" }
        is_alone && $4 ~ /^`.*`$/ {
            split(tolower($2), resource, " ")
            gsub(/`/, "", $4)
            n = split(tolower($3), sicknesses, ", ")
            for (i = 1; i <= n; i++) print "alone/" resource[1] "/" substr(sicknesses[i], match(sicknesses[i], /[^ ]*$/)), "waits", 0, $4
        }
        is_table && $2 ~ /^(Primary|Standby|Witness)$/ {
            split(tolower($3), resource, " ")
            split(tolower($5), outcome, /[ ,.;]/)
            gsub(/`/, "", $7)
            n = split(tolower($4), sicknesses, ", ")
            for (i = 1; i <= n; i++) print tolower($2) "/" resource[1] "/" sicknesses[i], outcome[1], $6 + 0, $7
        }' "$LIVE_ROOT/docs/reference/faults.md"
}

# ---- the cluster ----

bind_disks() { # host
    local state=$work/mesh/$1/state
    mount --bind "$work/$1-state/state" "$state" || return 1
    [ "$1" != db1 ] || { touch "$state/postgresql.log" "$work/db1-log/log" && mount --bind "$work/db1-log/log" "$state/postgresql.log"; }
}
make_cluster() {
    local name options=(--durability "$MODE")
    [ "$MODE" != sites2 ] || options=(--sites 2)
    member db1 database fra "wal_dir=$work/db1-wal/wal"
    member db2 database ams
    member db3 database ams
    member wit1 witness lux "${KEEP_WAL:+keep_wal=$KEEP_WAL}"
    member wit2 witness lux
    member app client -
    live_network
    unset 'MEMBERS[5]' # The application's host runs no member.
    must 'each resource gets a disk' make_disks db1 db1-wal db1-state db1-log db1-tablespace wit1-state

    cat >"$work/archive" <<SCRIPT
#!/bin/sh
[ "\$(pwd)" = $work/db1/data ] || exit 0
while [ -e $work/archive-hung ]; do sleep 1; done
[ ! -e $work/archive-failing ]
SCRIPT
    chmod 755 "$work/archive"
    live_init --set lease=2s --set pg.max_connections=30 --set pg.wal_recycle=off --set pg.archive_mode=on \
        --set "pg.archive_command=$work/archive" "${options[@]}"
    for name in db1 wit1; do
        cp -a "$work/mesh/$name/state" "$work/$name-state/state"
        bind_disks "$name"
    done

    start_all
    must 'a cluster comes up from nothing' await 90 whole 2
    must 'the application makes its table' make_ledger "$(primary)"
    writer_start app --every-ms 50 --connect-ms 5000 --answer-ms 8000
}

# Only wit2 is asked, because the control socket of a sick member may lie on its sick disk.
find_leader() { status wit2 | read_view primary; }
is_led_by() { [ "$(find_leader)" = "$1" ]; }                             # server
is_not_led_by() { [[ $(find_leader) =~ ^db. && ${BASH_REMATCH[0]} != "$1" ]]; } # server
find_heir() { if is_led_by db2; then echo db3; else echo db2; fi; }
is_synchronous() { [ "$(field wit2 ".joint == null and any(.sync.members[]; . == \"$1\")")" = true ] && is_standby "$1"; }
switch_over() { is_led_by "$1" || pgmesh_as wit2 switchover --to "$1" >>"$work/log/switchover.txt" 2>&1; } # server
is_named() { { pgmesh_as wit2 status || :; } >"$work/log/status.txt" 2>&1 && grep -q "$1: .*$2" "$work/log/status.txt"; }
has_stopped_voting() { [ $((EPOCHSECONDS - $(stat -c %Y "$work/mesh/$1/state/store"))) -gt 3 ]; } # host
count_repairs() { grep -ac disk_cleared "$work/log/$1.log" || :; } # host
count_silences() { grep -ac 'postgres_silent.*timed out' "$work/log/db1.log" || :; }
writes_resume() { in_time "$1" acks_after "${WRITER_LOGS[0]}" "$(clock)"; } # seconds
is_cloning() { [ "$(grep -a 'PostgreSQL: ' "$work/log/$1.log" | tail -n 1 | awk '{ print $NF }')" = busy ]; } # host
# The findings that are left out come from absent standbys, from earlier clones, or from the load of this machine.
is_cured() { # host
    [ "$(field wit2 ".members[] | select(.name == \"$1\") | (.heard_ms // 1e9) < 3000 and
        (.preflight // []) - [\"slot_wal\", \"slot_xmin\", \"old_data_kept\", \"slow_disk\"] == []")" = true ] || is_cloning "$1"
}
has_recovered() { acks_after "${WRITER_LOGS[0]}" "$2" && is_cured "$1"; } # host, time of the cure

# ---- sickness and cure ----

fill_disk() { # disk
    fallocate -l 5G "$work/$1/ballast" || cat /dev/zero >>"$work/$1/ballast-rest" || :
} 2>/dev/null
# The old data of an earlier cell's clone are removed later, which frees space again.
is_named_while_sick() { # sickness, disk, host, words
    [ "$1" != full ] || [ ! -d "$work/$2" ] || fill_disk "$2"
    is_named "$3" "$4"
}
use_inodes() { # disk
    mkdir -p "$work/$1/ballast" || :
    seq -f "$work/$1/ballast/$RANDOM.%.0f" "$(($(stat -f -c %d "$work/$1") + 1))" | xargs touch || :
} 2>/dev/null
# Neither a file system that is in use can become read-only, nor a port be taken, so the host starts in that state.
restart_after() { stop db1 && "$@" && start db1; } # command...
take_port() {
    (on_host db1 python3 -c 'import os, socket, sys, time
listener = socket.create_server(("", 5432))
open(sys.argv[1], "w").close()
for _ in range(3000):
    time.sleep(0.1)
    if not os.path.exists(sys.argv[1]): break' "$work/port-taken" </dev/null &>/dev/null &)
    await 20 test -e "$work/port-taken"
}
lose_library() {
    cp "$("$PG_BIN/pg_config" --pkglibdir)/auth_delay.so" "$work/library.away"
    echo "shared_preload_libraries = '$work/library.so'" >>"$work/db1/data/postgresql.conf"
}
# The hosts share their paths, so the tablespace is created in place, and then moved.
make_tablespace() {
    local link
    [ ! -d "$work/db1-tablespace/cold" ] || return 0
    as_postgres "$PG_BIN/psql" -Xq -h "$work/db1" -U postgres \
        -c 'SET allow_in_place_tablespaces = on' -c "CREATE TABLESPACE cold LOCATION ''" || return 1
    link=$work/db1/data/pg_tblspc/$(sql db1 "SELECT oid FROM pg_tablespace WHERE spcname = 'cold'")
    mv "$link" "$work/db1-tablespace/cold" && ln -s "$work/db1-tablespace/cold" "$link"
}
take_connections() {
    for _ in $(seq 30); do
        in_net app "$PG_BIN/psql" -X "host=${ADDRESS[db1]} user=app application_name=crowd" -c 'SELECT pg_sleep(100)' &>/dev/null &
        disown
    done
}
make_sick() { # resource, sickness, disk
    local leader
    leader=$(find_leader)
    [ "$1" != tablespace ] || make_tablespace
    case $1/$2 in
    configuration/invalid) echo 'work_mem = plenty' >>"$work/db1/data/postgresql.conf" ;;
    library/missing) lose_library ;;
    port/taken) restart_after take_port ;;
    */read-only) restart_after await 20 mount -o remount,ro "$work/$3" ;;
    */inodes) use_inodes "$3" ;;
    archive/*) touch "$work/archive-$2" ;;
    port/hung) in_net db1 iptables -A INPUT -i eth0 -p tcp --dport 5432 --syn -j DROP ;;
    port/failing) in_net db1 iptables -A INPUT -i eth0 -p tcp --dport 5432 --syn -j REJECT ;;
    port/full) take_connections ;;
    */hung) stall_disks "$3" ;;
    */slow) slow_flushes 1500 "$3" ;;
    */full) fill_disk "$3" ;;
    */failing) fail_disks "$3" ;;
    esac

    # A server in use would soon need the resource.
    case $1 in
    wal | archive) (for _ in 1 2; do sql "$leader" 'SELECT pg_current_xact_id(), pg_switch_wal()'; done &>/dev/null &) ;;
    data) (sql "$leader" CHECKPOINT &>/dev/null &) ;;
    log) (sql db1 'SELECT 1 / 0' &>/dev/null &) ;;
    esac
}
# A file system that has seen errors stays read-only until it is mounted again.
reboot_host() { # host, disk
    local device
    device=$(findmnt -n -o SOURCE --mountpoint "$work/$2")
    crash "$1" && await 10 umount -R "$work/mesh/$1/state" || return 1
    # The open descriptor keeps the loop device attached.
    # shellcheck disable=SC2094
    { await 10 umount "$work/$2" && mount "$device" "$work/$2"; } <"$device" && bind_disks "$1" && start "$1"
}
cure() { # resource, sickness, disk, host
    case $1/$2 in
    configuration/invalid) sed -i '/plenty/d' "$work/db1/data/postgresql.conf" ;;
    library/missing) mv "$work/library.away" "$work/library.so" ;;
    port/taken) rm "$work/port-taken" ;;
    */read-only) mount -o remount,rw "$work/$3" ;;
    */inodes) rm -r "$work/$3/ballast" ;;
    archive/*) rm "$work/archive-$2" ;;
    port/*) heal db1 ;;
    # Without the flush, a later failure of the disk could bring the ballast back.
    # A witness has no reserve of space, so it has stopped. In production, systemd starts it again.
    */full) rm "$work/$3"/ballast* && sync -f "$work/$3" && { [ "$4" != wit1 ] || { crash wit1 && start wit1; }; } ;;
    */failing) mend_disks "$3" && reboot_host "$4" "$3" ;;
    *) mend_disks "$3" ;;
    esac
}

# ---- one cell ----

restart_standbys() {
    local name
    for name in db2 db3; do
        is_led_by "$name" || { stop "$name" && start "$name" && await 20 sql "$name" 'SELECT 1' &>/dev/null; } || return 1
        writes_resume "$FOLLOW_UP_S" || return 1
    done
}
move_to_heir() { in_time 80 switch_over "$(find_heir)" && writes_resume "$FOLLOW_UP_S"; }
# The target is not the standby that a failover would choose by itself.
force_switchover() {
    local since
    since=$(clock)
    await 20 is_synchronous db3 && pgmesh_as wit2 switchover --to db3 --force >>"$work/log/switchover.txt" 2>&1 &&
        is_led_by db3 && writes_resume "$FOLLOW_UP_S" && outage_below $((FOLLOW_UP_S * SLACK * 1000)) "$since"
}
suggests_force() { ! logged refusal.txt pgmesh_as wit2 switchover --to db3 && grep -q -- --force "$work/log/refusal.txt"; }
survives_force() { ! logged refusal.txt pgmesh_as wit2 switchover --to db3 --force && is_led_by db1 && writes_resume 60; }
# Only in sync mode is a sound standby sure to be synchronous.
is_protected() {
    if [ "$MODE" = sync ]; then
        is_synchronous "$(find_heir)"
    else
        is_standby "$(find_heir)" && [ "$(field wit2 '.joint == null and .if_primary_died.takes_over != null')" = true ]
    fi
}
crash_leader() {
    local leader status=0
    in_time 20 is_protected && leader=$(find_leader) && [ -n "$leader" ] && crash "$leader" || return 1
    writes_resume "$FOLLOW_UP_S" || status=1
    start "$leader"
    return "$status"
}
# A process that writes to a hung log can block others. The primary may then be replaced, but only after a test has timed out.
stays_while_answering() { # cell, primary, earlier count of silences
    is_led_by "$2" || { [ "$1" = primary/log/hung ] && [ "$(count_silences)" -gt "$3" ]; }
}
# A primary with a hung data disk stays while applications write, which they can until they need a page from it.
is_replaced() { # cell, seconds
    local status=0
    [ "$1" != primary/data/hung ] || kill -STOP "${WRITER_PIDS[0]}"
    in_time "$2" is_not_led_by db1 || status=1
    kill -CONT "${WRITER_PIDS[0]}"
    return "$status"
}
# Like expect, and reports how long the step took and how long the application waited.
check_step() { # name, command...
    local since began=$SECONDS
    since=$(clock)
    if "${@:2}"; then ok "$1"; else not_ok "$1"; { pgmesh_as wit2 status || :; } 2>&1 | sed 's/^/# /'; fi
    say "$((SECONDS - began)) s; the longest wait in ms: $(outage "$since" "$(clock)" 2>&1 || :)"
}

run_cell() { # name, outcome, seconds, words of the status
    local role resource sickness host=db1 disk before repairs silences named_s=20
    IFS=/ read -r role resource sickness <<<"$1"
    [ "$role" != witness ] || host=wit1
    [ "$resource" != archive ] || named_s=80
    disk=$host-$resource
    [ "$resource" != data ] || disk=$host

    if [ "$role" = primary ]; then await 30 switch_over db1; elif is_led_by db1; then await 30 switch_over db2; fi
    must "$1: the cluster is healthy at first" await 60 settled 2
    [ "$resource" != state ] || await 30 has_stopped_voting "$host"
    before=$(find_leader) repairs=$(count_repairs "$host") silences=$(count_silences)
    make_sick "$resource" "$sickness" "$disk"

    [ "$2" != replaced ] || check_step "$1: the primary is replaced" is_replaced "$1" "$3"
    check_step "$1: writes go on" writes_resume "$3"
    check_step "$1: status names the member and the resource" in_time "$named_s" is_named_while_sick "$sickness" "$disk" "$host" "$4"
    [[ $4 != *disk* ]] || expect "$1: the cluster is not healthy" [ -z "$(field wit2 .healthy)" ]
    [ "$2" = replaced ] || expect "$1: the primary stays" in_time 10 stays_while_answering "$1" "$before" "$silences"

    # Standbys that cannot connect again would leave nobody to switch over to.
    [ "$2" = waits ] || check_step "$1: the standbys restart" restart_standbys
    if [[ $MODE = async && $1 =~ ^primary/(state/hung|(state|data)/slow)$ ]]; then
        check_step "$1: not even a forced switchover kills it" survives_force
    elif [[ $1 =~ ^primary/(state|data)/slow$ ]]; then
        check_step "$1: a clean switchover names the way out" in_time 60 suggests_force
        check_step "$1: a forced switchover" force_switchover
    elif [ "$1" = primary/state/hung ] && is_led_by db1; then
        check_step "$1: a forced switchover" force_switchover
    else
        check_step "$1: a switchover" move_to_heir
    fi
    # A process that waits for a hung disk cannot be killed.
    [ "$MODE/$1" = async/primary/state/hung ] || check_step "$1: a crash of the primary" crash_leader
    # PostgreSQL can free some space on a full disk.
    [[ $4 != *disk* || $sickness = full ]] || expect "$1: no repair is reported" [ "$(count_repairs "$host")" = "$repairs" ]

    must "$1: the resource is repaired" cure "$resource" "$sickness" "$disk" "$host"
    check_step "$1: writes go on, and the findings end" in_time "$CURE_S" has_recovered "$host" "$(clock)"
    # A server remembers that it has given up, and would be more patient in the next cell.
    [[ $role != primary || $sickness = failing ]] || { crash db1 && start db1; }
    must "$1: the cluster heals" in_time 90 whole 2
}

# ---- the only server left ----

count_stops() { grep -acE 'PostgreSQL: down|goal_failed' "$work/log/db1.log" || :; }
has_stopped_since() { [ "$(count_stops)" -gt "$1" ]; } # earlier count of stops
crash_postgres() {
    local stops
    stops=$(count_stops)
    kill -KILL "$1" 2>/dev/null || return 0
    within 5 has_stopped_since "$stops" >/dev/null || : # A process that waits for a hung disk cannot be killed.
}
count_complaints() { grep -ac 'No space left' "$work/log/db1.log" || :; }
# A stopped server frees some inodes, and an idle one needs none.
lacks_inodes() { # disk, earlier count of complaints
    use_inodes "$1"
    [ "$1" != db1-wal ] || sql db1 'SELECT pg_current_xact_id(), pg_switch_wal()' &>/dev/null || :
    [ "$(count_complaints)" -gt "$2" ]
}
leave_db1_alone() {
    [ -n "${PID[db2]:-}" ] || return 0
    await 30 switch_over db1 && await 60 settled 2 && crash db2 db3 && await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)"
}

run_lone_cell() { # name, words of the status
    local resource sickness disk postmaster complaints
    IFS=/ read -r _ resource sickness <<<"$1"
    disk=db1-$resource
    [ "$resource" != data ] || disk=db1

    must "$1: db1 is the only server left" leave_db1_alone
    postmaster=$(head -n 1 "$work/db1/data/postmaster.pid")
    complaints=$(count_complaints)
    must "$1: the resource gets sick" make_sick "$resource" "$sickness" "$disk"
    [ "$sickness" = inodes ] || check_step "$1: status names the cause" in_time 30 is_named_while_sick "$sickness" "$disk" db1 "$2"

    # The server may have stopped by itself, and its process ID may then be another's.
    ! grep -qx "$postmaster" <<<"$(pids_of db1)" || crash_postgres "$postmaster"
    [ "$sickness" != inodes ] || must "$1: a file cannot be created" await 30 lacks_inodes "$disk" "$complaints"
    expect "$1: the sickness is not reported as cured" never "$SICK_S" is_called_cured "$sickness" "$disk" "$2"

    must "$1: the resource is repaired" cure "$resource" "$sickness" "$disk" db1
    check_step "$1: writes resume, and the findings end" in_time "$CURE_S" has_recovered db1 "$(clock)"
    must "$1: db1 is the primary" in_time 30 is_led_by db1
}
# PostgreSQL can free some space for a moment, and the next routine test is up to 10 s away.
is_called_cured() { # sickness, disk, words of the status
    [ "$1" != inodes ] && ! in_time 15 is_reported "$@"
}
# While PostgreSQL does not start, the status quotes its error in the place of the finding "configuration".
is_reported() { # sickness, disk, words of the status
    is_named_while_sick "$1" "$2" db1 "$3" ||
        [ "$(field wit2 ".members[] | select(.name == \"db1\") | any(.preflight[]; . == \"$3\")")" = true ]
}

run_cells() { # pattern
    local cells cell name outcome seconds words
    disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
    mapfile -t cells < <(list_cells | grep -E "^($1) " | take_share)
    must 'the table has such cells' [ "${#cells[@]}" -gt 0 ]

    make_cluster
    for cell in "${cells[@]}"; do
        read -r name outcome seconds words <<<"$cell"
        if [[ $name = alone/* ]]; then run_lone_cell "$name" "$words"; else run_cell "$name" "$outcome" "$seconds" "$words"; fi
    done

    [ -z "${PID[db2]:-}" ] || return 0
    [ ! -d "$work/db1-tablespace/cold" ] || sql db1 'DROP TABLESPACE cold'
    start db2 db3
    must 'the other servers return' await 120 whole 2
}
