# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# disks.sh: gives each host a disk that can be stalled or throttled. To be sourced after lib.sh.
#
#     disks_possible                 false, with the reason in SKIP, if this machine cannot make such disks
#     make_disks HOST...             after live_begin, and before anything is put into the hosts' directories
#     move_votes_to_disks HOST...    after live_init; an installation has the vote file on that disk, too
#     stall_disks, throttle_disks, slow_flushes, fail_disks, mend_disks, cut_power
#
# A disk is ext4 on a loop device. Behind that is memory (programs/fuse_disk.c), so the machine's own disk plays no part.
# make_disks replaces the trap of live_begin. A script with a trap of its own must call release_disks before live_end.

DISK_HOSTS=()
declare -A QUEUE_SETTINGS=()

# shellcheck disable=SC2034 # SKIP is for the caller.
disks_possible() {
    SKIP='it needs /dev/fuse, loop devices and mkfs.ext4'
    { : <>/dev/fuse; } 2>/dev/null && [ -c /dev/fuse ] && [ -b "$(losetup --find 2>/dev/null)" ] && command -v mkfs.ext4 >/dev/null
}

# The line has a fixed length and is overwritten in place, so the disk never reads an empty file.
set_disk_limits() { # "STALLED IOPS MB/S FLUSH_MS", host...
    local name
    for name in "${@:2}"; do printf '%-40s\n' "$1" 1<>"$work/disks/$name.control"; done
}
stall_disks() { set_disk_limits '1 0 0 0' "$@"; }                       # host...
throttle_disks() { set_disk_limits "0 $(($1 * 12)) $1 0" "${@:2}"; }    # MB/s, each with 12 operations a second; host...
slow_flushes() { set_disk_limits "0 0 0 $1" "${@:2}"; }                 # milliseconds, host...
fail_disks() { set_disk_limits '2 0 0 0' "$@"; }                        # host...; every write and flush fails
mend_disks() { set_disk_limits '0 0 0 0' "$@"; }                        # host...

# A loop device keeps its settings for its next user, so release_disks puts them back.
set_queue() { QUEUE_SETTINGS[$1]=$(<"$1") && echo "$2" >"$1"; } # file, value

make_disk() { # host
    local image=$work/disks/$1.image device
    : >"$image"
    mend_disks "$1"
    DISK_HOSTS+=("$1")
    "$LIVE_BIN/live/fuse_disk" "$image" "$work/disks/$1.control" </dev/null >>"$work/log/disks.txt" 2>&1 &&
        mkfs.ext4 -q -F -m 0 -N 32768 -E lazy_itable_init=0,lazy_journal_init=1,nodiscard "$image" &&
        mkdir -p "$work/$1" && mount -o loop "$image" "$work/$1" &&
        rmdir "$work/$1/lost+found" && chown postgres: "$work/$1" &&
        device=$(findmnt -n -o SOURCE --mountpoint "$work/$1") || return 1
    # As on a cloud volume, at most 16 MB are in flight. A device without a scheduler may refuse that.
    set_queue "/sys/block/${device##*/}/queue/max_sectors_kb" 256 || :
    set_queue "/sys/block/${device##*/}/queue/nr_requests" 64 || :
}
make_disks() { # host...
    local name
    trap 'end_with release_disks' EXIT
    mkdir "$work/disks" && mount -t tmpfs -o mode=755 none "$work/disks" || return 1
    for name in "$@"; do make_disk "$name" || return 1; done
}
move_votes_to_disks() { # host...
    local name
    for name in "$@"; do
        cp -a "$work/mesh/$name/state" "$work/$name/state" && mount --bind "$work/$name/state" "$work/mesh/$name/state" || return 1
    done
}

# The file system shuts down without flushing its log (FS_IOC_SHUTDOWN), so every write that was not flushed is lost.
cut_power() { # member...
    local name device
    for name in "$@"; do
        [[ $(findmnt -n -o SOURCE --mountpoint "$work/$name") == /dev/loop* ]] || { say "\"$name\" has no disk of its own"; return 1; }
    done
    crash_now "$@"
    python3 -c 'import fcntl, os, struct, sys
for place in sys.argv[1:]: fcntl.ioctl(os.open(place, os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' "${@/#/$work/}" || return 1
    crash "$@" && mend_disks "${DISK_HOSTS[@]}" || return 1
    for name in "$@"; do
        device=$(findmnt -n -o SOURCE --mountpoint "$work/$name")
        # shellcheck disable=SC2094 # The open descriptor keeps the loop device attached.
        mount_disk_again "$name" "$device" <"$device" || return 1
    done
}
# Removing a mount point also ends the mount in the namespaces of the other hosts.
unmount_everywhere() { await 20 umount "$1" && rm -r "$1" && mkdir "$1"; } # directory
mount_disk_again() { # member, device
    [ ! -d "$work/$1/state" ] || unmount_everywhere "$work/mesh/$1/state" || return 1
    unmount_everywhere "$work/$1" && await 20 test ! -e "/sys/fs/ext4/${2##*/}" && mount "$2" "$work/$1" || return 1
    [ ! -d "$work/$1/state" ] || mount --bind "$work/$1/state" "$work/mesh/$1/state"
}

# A process that waits for a stalled disk cannot be killed.
release_disks() {
    local file
    mend_disks "${DISK_HOSTS[@]}"
    for file in "${!QUEUE_SETTINGS[@]}"; do echo "${QUEUE_SETTINGS[$file]}" >"$file"; done
}
# For a trap: calls the functions, and then live_end with the script's exit status.
end_with() { # function...
    local code=$? step
    set +e
    for step in "$@"; do "$step"; done
    (exit "$code")
    live_end
}
