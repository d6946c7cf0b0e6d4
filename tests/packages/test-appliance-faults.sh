#!/usr/bin/env bash
# The witness appliance needs no administrator: not after a power cut while it formats, a mistake on its seed, a storage error,
# or a replacement of its member.
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/appliance.sh"
live_begin appliance_faults
image=${APPLIANCE:-build/appliance/pgmesh-witness.iso}
must 'the image is built (make appliance)' [ -s "$image" ]

# With this signal ignored, a limit on the emulator's file size becomes an I/O error of its guest.
trap '' XFSZ
mkfifo "$work"/monitor.{in,out}

boot() { # options of the emulator...
    local options
    pack_seed
    mapfile -t options < <(as_kernel; with_seed)
    power_on "${options[@]}" -monitor "pipe:$work/monitor" "$@"
}
tell_emulator() { echo "$*" 1<>"$work/monitor.in"; }
type_word() { # letters...
    local key
    for key in "$@" ret; do tell_emulator "sendkey $key"; done
}
console_has() { grep -aqF -- "$1" "$console"; }
screen_has() { tail -n 25 "$console" | grep -aqF -- "$1"; }
is_running() { kill -0 "${PID[wit1]}" 2>/dev/null; }
witness_is() { [ "$(field db1 ".members[] | select(.name == \"wit1\") | $1")" = true ]; } # condition
witness_votes() { witness_is '.state == "up" and .vote'; }
stop_standby() {
    must 'the standby stops' stop db2
    must 'commits go on without it' await 60 eval '[ "$(field db1 "(.sync.members + .joint.members | length)")" = 0 ]'
    must 'and the witness renews the lease' never 5 not witness_is '.heard_ms < 3000'
}
replace_witness() { pgmesh_as db1 member replace wit1 --root-key "$work/mesh/root.key" --out "$work/new" --timeout "$1"; }

member db1 database fra
member db2 database ams
member wit1 witness lux listen=0.0.0.0:7400
live_network
live_init --primary db1 --set lease=3s
appliance_seed
start db1 db2

votes=$votes,throttling.iops-write=1 boot
must 'the appliance begins to format its disk' await 120 not cmp -s -n 1048576 "$votes" /dev/zero
crash wit1
expect 'and loses power before it has finished' not console_has 'stores its votes on'

cp "$work/seed/wit1/node.conf" "$work/node.conf"
echo 'lisen = 0.0.0.0:7400' >>"$work/seed/wit1/node.conf"
# A disk in an NVMe subsystem comes with a hidden device that cannot be read. This one is too small for the votes.
truncate -s 1M "$work/small.img"
boot -drive "file=$work/small.img,format=raw,if=none,id=small" -device nvme-subsys,id=subsystem,nqn=test \
    -device nvme,serial=1,subsys=subsystem -device nvme-ns,drive=small
must 'it formats the disk again' await 120 console_has 'stores its votes on'
must 'the console keeps showing a mistake on the seed' await 60 eval 'screen_has "Seed and network" && screen_has lisen'
type_word h e l p
expect 'typing "help" does not turn it off' never 4 not is_running
tell_emulator system_powerdown
must 'the request to shut down does' await 30 not is_running

cp "$work/node.conf" "$work/seed/wit1/node.conf"
boot
must 'with a corrected seed the witness gets its vote, without a command' await 120 witness_votes

tell_emulator sendkey scroll_lock
prlimit --pid "${PID[wit1]}" --fsize=0:unlimited
must 'the console shows a storage error' await 90 screen_has 'it has no working disk'
expect 'and the last messages' await 20 screen_has 'has failed'
prlimit --pid "${PID[wit1]}" --fsize=unlimited:unlimited
must 'when the storage works again, so does the witness, despite Scroll Lock' await 90 logged ready.txt pgmesh_as db1 ready
tell_emulator sendkey scroll_lock

must 'the console shows that too' await 30 not screen_has 'it has no working disk'
stop_standby
prlimit --pid "${PID[wit1]}" --fsize=0:unlimited
must 'the storage fails again' await 90 screen_has 'it has no working disk'
prlimit --pid "${PID[wit1]}" --fsize=unlimited:unlimited
expect 'the witness is not restarted while the lease needs it' never 20 not witness_is '.heard_ms < 3000'
expect 'so the disk is not mounted again' await 20 screen_has 'it has no working disk'
start db2
must 'until the standby is back' await 120 logged ready.txt pgmesh_as db1 ready

must 'the console shows that' await 30 not screen_has 'it has no working disk'
stop_standby
tell_emulator device_del votes
must 'a detached disk is noticed' await 90 screen_has 'it has no working disk'
tell_emulator "drive_add 0 file=$votes,format=raw,if=none,id=again,file.locking=off"
tell_emulator device_add virtio-blk-pci,drive=again
expect 'its return does not restart a witness that the lease needs either' never 20 not witness_is '.heard_ms < 3000'
expect 'so it is not mounted yet' not console_has 'stores its votes on /dev/vdc'
start db2
must 'it is found under its new name' await 90 console_has 'stores its votes on /dev/vdc'
must 'and the witness votes again' await 90 logged ready.txt pgmesh_as db1 ready

tell_emulator device_del card
must 'its network card is unplugged' await 60 witness_is '.state != "up"'
tell_emulator device_add e1000,netdev=n,romfile=,mac=52:54:00:12:34:56
must 'and is set up when it returns as another model' await 90 witness_votes

crash wit1
e2fsck -p "$votes" >/dev/null || :
must "the journal's inode is damaged" logged debugfs.txt debugfs -w -R 'clri members/wit1/state/journal' "$votes"
must 'and so is a directory' logged debugfs.txt debugfs -w -R 'zap_block -f lost+found 0' "$votes"
cp "$votes" "$work/copy.img"
boot -drive "file=$work/copy.img,format=raw,if=none,id=copy" -device virtio-blk-pci,drive=copy,id=rival
must 'it does not choose between its disk and a copy' await 120 console_has 'Several disks are labelled'
tell_emulator device_del rival
must 'the file system is repaired' await 120 console_has 'checked and repaired'
must 'and the witness has kept its vote' await 90 logged ready.txt pgmesh_as db1 ready

type_word p o w e r o f f
must 'typing "poweroff" turns it off' await 30 not is_running
must 'the cluster misses the witness' await 30 witness_is '.state != "up" and .heard_ms > 4000'
logged replace.txt replace_witness 2 || :
must 'a replacement is begun' test -s "$work/new/member.key"
rm -r "$work/seed/wit1"
mv "$work/new" "$work/seed/replacement"
echo 'listen = 0.0.0.0:7400' >>"$work/seed/replacement/node.conf"
boot
must 'the new member starts in the place of the old one' await 120 witness_is '.state == "up"'
must 'the replacement is finished' logged replace.txt replace_witness 60
must 'and the new member votes' await 30 witness_votes

must 'the cluster is ready for a failover' await 60 logged ready.txt pgmesh_as db1 ready
crash db1
expect 'the standby takes over' await 60 primary_is db2
exit "$failed"
