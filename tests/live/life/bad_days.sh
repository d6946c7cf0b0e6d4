# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh, world.sh and mishaps.sh.
# bad_days.sh: the steps in which disks are slow or lose power, or in which one copy is left. steps.txt describes them.

# The file systems shut down without flushing their logs (FS_IOC_SHUTDOWN), so every write that was not flushed is lost.
cut_power() { # name...
    local name at places=()
    for name in "$@"; do
        for at in "$(data_of "$name")" "$(state_of "$name")"; do ! own_disk "$at" || places+=("$at"); done
    done
    crash_now "$@"
    for at in "${places[@]}"; do unstall "$at"; done
    python3 -c 'import fcntl, os, struct, sys
for place in sys.argv[1:]: fcntl.ioctl(os.open(place, os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' "${places[@]}"
    crash "$@" || return 1
    for name in "$@"; do
        ! own_disk "$(data_of "$name")" || mount_again "$(data_of "$name")" "$name.data" || return 1
        ! own_disk "$(state_of "$name")" || mount_again "$(state_of "$name")" "$name.state" || return 1
    done
}
step_power_loss() {
    local names
    mapfile -t names < <(hosts_of "$1")
    cut_power "${names[@]}" && boot "${names[@]}"
}

step_disks_stall() { # standbys or all
    local name
    for name in $(hosts_of "$1"); do stall "$(data_of "$name")"; stall "$(state_of "$name")"; done
    sleep 9
    for name in $(hosts_of "$1"); do unstall "$(data_of "$name")"; unstall "$(state_of "$name")"; done
}
step_disks_slow() { # P, S or all
    local name
    [ "$slow_disks" = 1 ] || return 1
    for name in $(hosts_of "$1"); do limit_disks '0 300 25 20' "$name"; done
    at_repair limit_disks '0 0 0 0' "${MEMBERS[@]}"
}
step_blackout() {
    local name
    for name in "${MEMBERS[@]}"; do in_net "$name" iptables -I INPUT ! -i lo -j DROP; done
    sleep 6
    for name in "${MEMBERS[@]}"; do in_net "$name" iptables -D INPUT ! -i lo -j DROP; done
}

# A member that has just started accuses nobody. In strict mode the standbys have every commit, and one takes over by itself.
is_primary_missed() {
    is_primary "$T" || { is_true "$S" 'SELECT true' && { operate failover --to "$S" || [[ $output != *'not known to be down'* ]]; }; }
}
# The primary goes on alone and recycles its WAL, so that only its tables have the last payments. Then it is lost.
step_one_copy() { # failover or recover
    local standbys
    mapfile -t standbys < <(hosts_of standbys)
    [ "$layout" != six ] && is_undisturbed && [ -z "$crash_during" ] && [ $((damaged++)) = 0 ] || return 1
    crash "${standbys[@]}"
    await_later_payment >/dev/null
    for _ in 1 2 3 4 5 6 7; do sql "$P" "SELECT pg_logical_emit_message(false, 'life', ''), pg_switch_wal(); CHECKPOINT" >/dev/null; done
    crash "$P"
    start "${standbys[@]}"
    await 30 is_primary_missed >/dev/null
    [ "$1" = failover ] || { step_recover; return; }
    order_now "was_promoted $S $(count_promotions "$S")" failover --to "$S" --allow-data-loss --cluster live --term "$(term)"
}

has_all_payments() { # server
    local missing
    missing=$(list_missing "$1" payments app <"$work/expected" | wc -l)
    evidence="$1 lacks $missing payments that the primary had when the witness stood in"
    [ "$missing" = 0 ]
}
# The primary stays away until the repair, so only the witness log can supply its last commits.
step_standby_away() {
    local standbys successor timeline
    mapfile -t standbys < <(hosts_of standbys)
    [[ $keep_wal == on && $layout != six && $strain_before == 0 && ${#AT_WHOLE[@]} == 0 && -z $crash_during ]] && is_undisturbed &&
        [ "$(field "$P" .durability)" != async ] && timeline=$(sql "$P" "SELECT $TIMELINE_SQL") && [ $((damaged++)) = 0 ] || return 1

    cut_power "${standbys[@]}" || return 1
    evidence='the witness does not stand in for the standbys'
    demand witness 30 eval 'witness_is_alone "$P" && witness_is_listed "$P"' && await_later_payment >/dev/null &&
        list_payments >"$work/expected" || return 1

    cut_power "$P" wit1 && start_again wit1 "${standbys[@]}" || return 1
    demand witness 60 find_successor && demand witness 5 has_all_payments "$successor"
}
