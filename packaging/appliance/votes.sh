# shellcheck shell=sh disable=SC2154
# votes.sh: finds, formats and mounts the disk of the votes, at $votes. Part of init.

# This stands near the end of a disk, beyond its file system, from before the formatting begins until it is complete.
FORMATTING='pgmesh is formatting this disk'
# Only a restart helps if the kernel has given the device up. It erases the console's messages, so it is the last resort.
RESTART_AFTER_SECONDS=600

# A path to an NVMe disk, such as nvme0c0n1, is hidden and cannot be read.
list_disks() {
    for path in /sys/class/block/*; do
        ! grep -qsx 1 "$path/hidden" || continue
        case ${path##*/} in vd[a-z] | sd[a-z] | xvd[a-z] | nvme*n[0-9]) echo "${path##*/}" ;; esac
    done
}
count_sectors() { cat "/sys/class/block/$1/size"; } # disk

# An empty disk is writable, and has at least 8 MiB, no partition, and nothing in its first MiB.
is_empty() { # disk
    [ "$(cat "/sys/class/block/$1/ro")" = 0 ] && [ "$(count_sectors "$1")" -ge 16384 ] || return 1
    for part in "/sys/class/block/$1/$1"*; do [ ! -d "$part" ] || return 1; done
    [ "$(head -c 1048576 "/dev/$1" | md5sum)" = "$(head -c 1048576 /dev/zero | md5sum)" ]
}

write_mark() { # disk, text
    printf '%s' "$2" | dd of="/dev/$1" bs=512 seek=$(($(count_sectors "$1") - 1)) conv=sync,fsync 2>/dev/null
}
is_half_formatted() { # disk
    [ "$(dd if="/dev/$1" bs=512 skip=$(($(count_sectors "$1") - 1)) 2>/dev/null | tr -d '\0')" = "$FORMATTING" ]
}
format_disk() { # disk
    say "Formatting the empty disk $1 to store the witness's votes."
    write_mark "$1" "$FORMATTING" &&
        /sbin/mke2fs -q -F -t ext4 -L pgmesh-votes "/dev/$1" "$(($(count_sectors "$1") / 2 - 128))k" &&
        write_mark "$1" formatted
}

# The label of ext4 is at byte 1144.
list_labelled_disks() {
    for disk in $(list_disks); do
        [ "$(dd if="/dev/$disk" bs=8 skip=143 count=2 2>/dev/null | tr -d '\0')" != pgmesh-votes ] || echo "$disk"
    done
}

# One of them is a copy, or was formatted while the other was away. Nothing on them shows which has the latest votes.
has_rival_disks() { [ "$(list_labelled_disks | wc -l)" -gt 1 ]; }

# Sets $device.
find_votes() {
    ! has_rival_disks || return 1
    device=$(findfs LABEL=pgmesh-votes 2>/dev/null) && ! is_half_formatted "${device##*/}" && return

    # Without a seed there is nothing to install, and the disk of the votes may only be late. A second one would hide it.
    findfs LABEL=PGMESHSEED >/dev/null 2>&1 || return 1

    # A disk that cannot be read may be the one with the votes.
    for disk in $(list_disks); do
        [ "$(count_sectors "$disk")" = 0 ] || dd if="/dev/$disk" of=/dev/null bs=4096 count=1 2>/dev/null || return 1
    done

    for disk in $(list_disks); do
        is_half_formatted "$disk" || is_empty "$disk" || continue
        format_disk "$disk" && device=/dev/$disk && return
    done
    return 1
}

# After an error the file system stays read-only, though /proc/mounts need not say so.
count_errors() { cat /sys/fs/ext4/*/errors_count 2>/dev/null; }
can_write_votes() {
    [ -s /run/errors_at_mount ] && [ "$(count_errors)" = "$(cat /run/errors_at_mount)" ] &&
        [ -b "$(awk -v point="$votes" '$2 == point { print $1 }' /proc/mounts)" ]
}

# A disk that is detached and attached again gets another name.
follow_device() {
    [ -b "$device" ] || { ! has_rival_disks && device=$(findfs LABEL=pgmesh-votes 2>/dev/null); }
}

# One damaged file would stop the witness of every cluster. A member that loses its vote file in the repair votes no more.
repair_votes() {
    # The kernel replays the journal first. Unlike e2fsck, it keeps the journal if the disk does not take the writes.
    case $(mount -t ext4 -o ro "$device" "$votes" 2>&1 && umount "$votes" 2>&1) in
        *'Input/output error'* | *'No space'* | *busy*) return 1 ;;
    esac

    /sbin/e2fsck -p "$device" >/dev/null 2>&1
    status=$?

    # With -y, e2fsck overwrites what it cannot read, so that must not be a passing error.
    if [ $((status & 4)) != 0 ] && dd if="$device" of=/dev/null bs=1M iflag=direct 2>/dev/null; then
        /sbin/e2fsck -y "$device" >/dev/null 2>&1
        status=$?
    fi
    [ "$status" != 1 ] || say "The file system on $device was checked and repaired."
    return 0
}

try_mount() {
    rm -f /run/errors_at_mount
    follow_device || return 1

    repair_votes || return 1
    mount -t ext4 -o nosuid,nodev,noexec,noatime,errors=remount-ro "$device" "$votes" 2>/dev/null || return 1

    errors=$(count_errors)
    if ! mkdir -p "$votes/members" || ! touch "$votes/members"; then
        umount "$votes"
        return 1
    fi

    rm -f "$votes"/members/*/state/control.sock
    echo "$errors" >/run/errors_at_mount
    say "The witness stores its votes on $device."
}

mount_votes() {
    # A disk may appear a moment after its driver.
    tries=0
    until drivers; find_votes && try_mount; do
        tries=$((tries + 1))
        if [ $((tries % 60)) = 10 ] && has_rival_disks; then
            say "Several disks are labelled pgmesh-votes: $(list_labelled_disks | tr '\n' ' ' | sed 's/ $//'). Detach all but the one with which the witness last voted."
        elif [ "$tries" = 10 ] && [ -n "$device" ]; then
            say "Could not mount the disk of the votes, $device, for writing. The appliance keeps trying."
        elif [ "$tries" = 10 ]; then
            say 'The witness needs a disk to store its votes. Attach an empty disk and the seed, or its existing disk labelled pgmesh-votes.'
        fi
        if [ "$tries" -lt 10 ]; then usleep 100000; else : >/run/show && sleep 2; fi
    done
}

# A log that was turned off may hold the only second copy of some commits until its cluster is healthy without it.
remove_unused_logs() {
    for log in "$votes"/members/*/state/*.wal; do
        folder=${log%/state/*}
        [ -f "$log" ] || continue
        [ "$(as_witness pgmesh-witness --config "$folder/node.conf" --show keep_wal 2>&1)" = 0 ] || continue
        timeout 2 pgmesh status --control "$folder/state/control.sock" 2>&1 | head -n 1 | grep -q ' healthy$' || continue
        rm "$log" && say "Deleted the log of member ${folder##*/}, which no longer keeps WAL."
    done
}

# Unmounting discards what the disk did not take, so the witness starts again as after a power cut.
remount_votes() {
    until { ! grep -q " $votes " /proc/mounts || umount "$votes" 2>/dev/null; } && try_mount; do sleep 2; done
}

# A disk that has failed cannot be listed, but the sockets of the running witness can still be reached by their names.
note_members() {
    for conf in "$votes"/members/*/node.conf; do echo "${conf%/node.conf}"; done >/run/members.new
    mv /run/members.new /run/members
}
list_members() { cat /run/members 2>/dev/null; }

# Prints "needed" for each cluster whose writes would stop with the witness, and "spare" for each other one.
list_needs() {
    list_members | while IFS= read -r folder; do
        timeout 10 pgmesh status --for-appliance --control "$folder/state/control.sock" 2>/dev/null </dev/null || echo spare
    done
}

# A witness that cannot store a vote still renews the primary's lease. So it is stopped, which lets init mount the disk again,
# only when the disk works and some cluster gains by it. The file system does not use its first sector, which is written back as a test.
watch_votes() {
    has_failed='' unreadable_s=0
    while sleep 2; do
        if can_write_votes; then
            has_failed='' unreadable_s=0
            continue
        fi
        [ -n "$has_failed" ] || say "The disk of the votes, $device, has failed. It will be mounted again when it works."
        has_failed=yes

        if follow_device && dd if="$device" of=/run/sector bs=4096 count=1 iflag=direct 2>/dev/null; then
            unreadable_s=0
            dd if=/run/sector of="$device" bs=512 count=1 conv=fsync 2>/dev/null || continue
            list_needs | grep -qx spare || continue
            can_write_votes || killall -q -KILL pgmesh-witness
        else
            unreadable_s=$((unreadable_s + 2))
            [ "$unreadable_s" -lt "$RESTART_AFTER_SECONDS" ] || list_needs | grep -qx needed || /sbin/reboot
        fi
    done
}
