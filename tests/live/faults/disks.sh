# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh and arena.sh.
# Faults of faults.txt: disks that are full, stalled or read-only. faults.sh explains the functions and sources this file.

# Each host's data and state lie on file systems of their own (disks_make in arena.sh): $work/NAME and $work/mesh/NAME/state.

data_of() { echo "$work/$1"; }
state_of() { echo "$work/mesh/$1/state"; }
fill() { own_disk "$1" || return 1; fallocate -l "$(($(stat -f -c "%a * %S" "$1")))" "$1/filler" 2>/dev/null || dd if=/dev/zero of="$1/filler" bs=64k 2>/dev/null || :; }
fill_inodes() { # no file can be made there any more, though there is room
    own_disk "$1" && mkdir "$1/filler" || return 1
    (cd "$1/filler" && seq "$(stat -f -c %d .)" | xargs touch) 2>/dev/null || :
    ! touch "$1/filler/more" 2>/dev/null
}
unfill() { rm -rf "$1/filler"; }
own_disk() { case $(findmnt -n -o SOURCE --mountpoint "$1") in /dev/loop*) return 0 ;; *) return 1 ;; esac; } # never the machine's
stall() { own_disk "$1" && fsfreeze -f "$1"; }
unstall() { ! own_disk "$1" || fsfreeze -u "$1" 2>/dev/null || :; }
turn_read_only() { # what an I/O error does to ext4
    local device
    own_disk "$1" || return 1
    device=$(findmnt -n -o SOURCE --mountpoint "$1")
    echo 'a test' >"/sys/fs/ext4/${device#/dev/}/trigger_fs_error"
}
# Removing the mount point takes the file system from the hosts that have mounts of their own, too.
is_detached() { [ -z "$(losetup --associated "$1")" ]; } # image
mount_again() { # mount point, image, [command that checks it]
    await 20 umount "$1" && rmdir "$1" && mkdir "$1" && await 20 is_detached "$work/disk/$2" || return 1
    [ $# -lt 3 ] || "${@:3}" "$work/disk/$2" >/dev/null 2>&1 || :
    mount -o loop "$work/disk/$2" "$1"
}
repair() { # name, mount point, image: as an operator does after such an error
    own_disk "$2" && crash "$1" && mount_again "$2" "$3" e2fsck -fy && start "$1"
}
begin_data_full() { fill "$(data_of "$1")"; }
end_data_full() { unfill "$(data_of "$1")"; }
# WAL needs a new segment, and there is no room for one.
begin_wal_full() {
    fill "$(data_of "$1")" || return 1
    for _ in $(seq 60); do sql "$1" "SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal()" >/dev/null 2>&1 || return 0; done
    return 1
}
end_wal_full() { unfill "$(data_of "$1")"; }
begin_data_stall_short() { stall "$(data_of "$1")"; sleep 1.5; unstall "$(data_of "$1")"; }
end_data_stall_short() { :; }
begin_data_stall() { stall "$(data_of "$1")"; }
end_data_stall() { unstall "$(data_of "$1")"; }
begin_data_read_only() { turn_read_only "$(data_of "$1")"; }
end_data_read_only() { repair "$1" "$(data_of "$1")" "$1.data"; }
begin_standby_data_full() { fill "$(data_of "$2")"; }
end_standby_data_full() { unfill "$(data_of "$2")"; }
begin_standby_data_stall() { stall "$(data_of "$2")"; }
end_standby_data_stall() { unstall "$(data_of "$2")"; }
begin_standby_stall_crash() {
    stall "$(data_of "$2")"
    crash_now "$1"
    sleep 3
    unstall "$(data_of "$2")"
}
end_standby_stall_crash() { start_again "$1"; }
# A member that starts writes its store, and whoever hears of it keeps that.
something_to_store() { crash wit2 && start wit2; }
begin_state_full() { fill "$(state_of "$1")" && something_to_store; }
end_state_full() { unfill "$(state_of "$1")"; }
begin_state_inodes() { fill_inodes "$(state_of "$1")" && something_to_store; }
end_state_inodes() { unfill "$(state_of "$1")"; }
# ... for a directory entry; or by a quota: told to our programs alone (fserror.c).
fs_error() { # name, what fails, what is to be told of it
    remember_logs "$1"
    echo "$2" >"$work/$1.fserror"
    # Just after an election, a vote is written in place, which needs no rename.
    for _ in 1 2; do
        something_to_store && await 5 logged_since "$1" "store-failed.*$3" && return
    done
    return 1
}
fs_right() { rm -f "$work/$1.fserror"; }
begin_state_rename() { fs_error "$1" rename 'No space left on device'; }
end_state_rename() { fs_right "$1"; }
begin_state_quota() { fs_error "$1" quota 'quota exceeded'; }
end_state_quota() { fs_right "$1"; }
begin_state_stall() { stall "$(state_of "$1")" && something_to_store; }
end_state_stall() { unstall "$(state_of "$1")"; }
begin_state_read_only() { turn_read_only "$(state_of "$1")" && something_to_store; }
end_state_read_only() { repair "$1" "$(state_of "$1")" "$1.state"; }
begin_witness_state_stall_crash() { stall "$(state_of wit1)"; crash_now "$1"; }
end_witness_state_stall_crash() { unstall "$(state_of wit1)"; start_again "$1"; }
begin_witness_state_full_crash() { fill "$(state_of wit1)"; crash_now "$1"; }
end_witness_state_full_crash() { unfill "$(state_of wit1)"; revive wit1; start_again "$1"; }
