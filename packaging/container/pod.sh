#!/bin/sh
# The first process of a container without root: "pgmesh-container pod".
#
# Runs the member whose files are mounted at /member, with pgmesh-http, a relay and, if PGMESH_SERVICES is on, services.sh.
# PGMESH_APPLICATION_DATABASE turns on application.sh, and PGMESH_POD and PGMESH_NAMESPACE are the pod's name and namespace.
# The files are copied to the volume at each start and whenever they change, because Kubernetes mounts them as symbolic
# links with modes that pgmesh refuses. No vote file is ever copied: an empty volume may be one that was lost.
set -eu
umask 077

source=/member volume=/var/lib/pgmesh etc=/var/lib/pgmesh/.etc # /etc/pgmesh leads there
reserve_mb=160

say() { printf 'pgmesh-container: %s\n' "$*" >&2; }
fail() { # fact, hint
    printf 'pgmesh-container: %s\nHINT:  %s\n' "$1" "$2" >&2
    exit 2
}
pause() { sleep "$1" & wait "$!"; } # one that a signal ends

# PostgreSQL's programs need a name for the user id, and take the superuser's name from it.
name_user() {
    [ "$(id -u)" -ne 0 ] || fail 'a pod cannot run as root' 'Run the container as any other user id.'
    for directory in /run /tmp "$volume"; do
        [ -w "$directory" ] || fail "user $(id -u) cannot write to $directory" 'Mount a volume there. In Kubernetes, also set fsGroup.'
    done
    mkdir -p /run/pgmesh-user /run/postgresql
    printf 'postgres:x:%s:%s:PostgreSQL administrator:%s:/bin/bash\n' "$(id -u)" "$(id -g)" "$volume" >/run/pgmesh-user/passwd
}

find_member() {
    for file in node.conf cluster member.key; do
        [ -r "$source/$file" ] || fail "could not read \"$source/$file\"" "Mount the member's Secret at $source, readable by user $(id -u)."
    done
    member=$(sed -n 's/^member *= *\([a-z0-9_-]*\).*/\1/p' "$source/node.conf")
    [ -n "$member" ] || fail "\"$source/node.conf\" does not specify a member" 'Mount the files that "pgmesh init" created.'
    role=$(cat "$source/cluster" "$source/roster" "$source/state/roster" 2>/dev/null |
        awk -v name="$member" '{ at = $1 == "member" ? 1 : $3 == "member" ? 3 : 0 } at && $(at + 2) == name { role = $(at + 3) } END { print role }')
    program=pgmesh-node
    [ "$role" != witness ] || program=pgmesh-witness
    config=$etc/$member/node.conf
}

# A copy of a member has the same key and the same peers, so it would displace the original.
check_identity() {
    [ -n "${PGMESH_NAMESPACE:-}" ] || return 0
    address=$(cat "$source/cluster" "$source/roster" 2>/dev/null |
        sed -n "s/^\(.* \)\{0,1\}member [0-9]* $member .* mesh=\([^ .]*\.[^ .]*\)\.svc:.*/\2/p" | tail -n 1)
    [ -n "$address" ] || return 0
    stateful_set=${address%.*} home=${address#*.}

    [ "$home" = "$PGMESH_NAMESPACE" ] ||
        fail "member \"$member\" belongs to namespace \"$home\", and cannot run in namespace \"$PGMESH_NAMESPACE\"" \
            'A copy would join the original cluster. To copy the data, restore a backup into a new cluster.'

    [ "${PGMESH_POD:-$stateful_set-0}" != "$stateful_set-0" ] || return 0
    say "pod \"$PGMESH_POD\" stays idle, because only pod \"$stateful_set-0\" is member \"$member\""
    printf 'HINT:  Scale StatefulSet "%s" back to 1. To add a standby, use "pgmesh member add --kubernetes".\n' "$stateful_set" >&2
    while :; do pause 3600 || :; done
}

# A volume outlives "helm uninstall", and its keys must not be replaced by those of the next cluster of that name.
check_volume() {
    for installed in "$etc"/*/cluster; do
        [ -e "$installed" ] || continue
        if [ "$installed" != "$etc/$member/cluster" ] || ! cmp -s "$installed" "$source/cluster"; then
            fail "the volume belongs to another member or cluster, and does not match the files in $source" \
                "Install the chart with the values.yaml that this volume was created with. If the data on the volume is no longer needed, delete the volume."
        fi
    done
}

# fsGroup opens every file of a volume to the group, which pgmesh and PostgreSQL refuse.
close_modes() {
    for directory in "$etc" "$volume/$member" "$volume/postgresql"; do
        mkdir -p "$directory"
        [ -O "$directory" ] || fail "\"$directory\" belongs to user $(stat -c %u "$directory"), not to user $(id -u)" \
            'Run the container as the user that created the volume.'
        [ -z "$(find "$directory" -maxdepth 2 ! -type l -perm /020 -print -quit)" ] || chmod -R go-rwx "$directory"
    done
}

# The lines of settings.conf replace the same options of node.conf. pg_hba can be repeated, so those lines add up.
merge_settings() { # directory
    awk '{ name = $0; sub(/^[ \t]*/, "", name); sub(/[ \t=].*/, "", name) }
        FILENAME == ARGV[1] { replaced[name] = name != "pg_hba"; next }
        !replaced[name]' "$1/settings.conf" "$1/node.conf" >"$1/merged" &&
        cat "$1/settings.conf" >>"$1/merged" && mv "$1/merged" "$1/node.conf" && rm "$1/settings.conf"
}

# WAL for an absent standby gets at most a quarter of the volume. "pgmesh set" and the options of node.conf override pg_conf_file.
limit_wal() { # directory
    limit_mb=$(($(df --block-size=1M --output=size "$volume" | tail -n 1) / 4))
    [ "$role" = database ] && [ "$limit_mb" -gt 0 ] && [ "$limit_mb" -lt 8192 ] || return 0
    ! grep -q '^[[:space:]]*pg_conf_file[[:space:]=]' "$1/node.conf" || return 0
    printf 'max_slot_wal_keep_size = %sMB\nwal_keep_size = %sMB\n' "$limit_mb" $((limit_mb < 2048 ? limit_mb / 2 : 1024)) \
        >"$1/pgmesh-volume.conf" && printf '\npg_conf_file = pgmesh-volume.conf\n' >>"$1/node.conf"
}

# PostgreSQL cannot start on a full volume, not even to drop a table. The operator then deletes this file.
reserve_space() {
    [ "$role" = database ] && [ -n "${PGMESH_POD:-}" ] && [ ! -e "$volume/disk.reserve" ] || return 0
    [ "$(df --block-size=1M --output=avail "$volume" | tail -n 1)" -ge $((3 * reserve_mb)) ] || return 0
    fallocate --posix --length "${reserve_mb}MiB" "$volume/disk.reserve" || rm -f "$volume/disk.reserve" || :
}

# Passwords are changed because they have leaked, so a rollback or an old copy of the values must not bring them back.
sum_passwords() { grep -sE '^[^#]*:pgmesh(_replication|_rewind|_observer)?:' "$1/pg.pass" | sort | sha256sum; } # directory
changes_passwords() { [ "$(sum_passwords "$1")" != "$(sum_passwords "$etc/$member")" ]; } # directory
has_former_passwords() { changes_passwords "$1" && grep -qsxF "$(sum_passwords "$1")" "$etc/.former-passwords"; } # directory

# Kubernetes replaces all files at once by moving the link ..data, so they are read from one version of it.
stage_files() { # directory
    from=$source
    [ ! -d "$source/..data" ] || from=$(readlink -f "$source/..data")
    request=$(cat "$from/.request" 2>/dev/null) || :
    settings_sum=$(sha256sum "$from/settings.conf" 2>/dev/null | cut -d ' ' -f 1)
    rm -rf "$1" && mkdir "$1" && ln -s "$volume/$member" "$1/state" || return
    for path in "$from"/* "$from/state/roster"; do
        [ -f "$path" ] || continue
        name=${path##*/}
        case $name in
            store | store.*) ;;
            roster | relay.key) # the member keeps these up to date itself
                [ -e "$1/state/$name" ] || { cat "$path" >"$1/$name" && sync "$1/$name" && mv "$1/$name" "$1/state/"; } ;;
            *.sh) install -m 0700 "$path" "$1/$name" ;;
            *) cat "$path" >"$1/$name" ;;
        esac || return
    done
    [ ! -f "$1/settings.conf" ] || merge_settings "$1" || return
    limit_wal "$1"
}

# Succeeds if it has installed other files than before. If it refuses them, "$objection" says why.
install_files() {
    new=$etc/.new objection="could not copy the files in $source"
    if ! stage_files "$new"; then
        :
    elif diff -rq --no-dereference "$new" "$etc/$member" >/dev/null 2>&1; then
        rm -rf "$new"
        objection=''
        return 1
    elif [ ! -e "$config" ]; then
        sync -f "$new" && mv -T "$new" "$etc/$member" && objection='' && return
    elif ! cmp -s "$new/cluster" "$etc/$member/cluster"; then
        objection="the files in $source belong to another cluster"
    elif has_former_passwords "$new"; then
        objection="the file pg.pass in $source has passwords that were replaced earlier (docs/runbooks/stolen-key.md)"
    elif ! said=$("$program" --config "$new/node.conf" --check 2>&1 >/dev/null) ||
        ! said=$(pgmesh-http --config "$new/node.conf" --check 2>&1 >/dev/null); then
        objection="the configuration in $source is invalid: $(printf '%s' "$said" | tr -s '\n' ' ')"
    elif ! changes_passwords "$new" || sum_passwords "$etc/$member" >>"$etc/.former-passwords"; then
        for path in "$etc/$member"/*; do
            [ -e "$new/${path##*/}" ] || rm -f "$path"
        done
        rm "$new/state" && sync -f "$new" && mv -t "$etc/$member" "$new"/* && rmdir "$new" && objection='' && return
    fi
    say "$objection; keeping the previous one"
    return 1
}

# Only the command pgmesh reads this file, so the member starts without it.
write_command_config() {
    text=$(printf 'control = %s/state/control.sock\ncluster_file = %s/cluster' "$member" "$member")
    [ "$(cat "$etc/pgmesh.conf" 2>/dev/null)" = "$text" ] ||
        { printf '%s\n' "$text" >"$etc/.pgmesh.conf" && sync "$etc/.pgmesh.conf" && mv "$etc/.pgmesh.conf" "$etc/pgmesh.conf"; } ||
        say "could not write \"$etc/pgmesh.conf\"; starting the member anyway"
}

# The member refuses to reload while reload.objection exists, which makes the refusal show in the status. Sets "$refusal".
reload_member() {
    refusal=$objection
    if [ -n "$objection" ]; then
        printf '%s' "$objection" >"$volume/$member/reload.objection" || :
    else
        rm -f "$volume/$member/reload.objection"
        say "the files in $source have changed; reloading"
        kill -USR1 $$
    fi
    if [ "$role" = witness ]; then
        # Without the file, the witness would restart with the files that it already has.
        if [ -z "$objection" ] || [ -e "$volume/$member/reload.objection" ]; then kill -HUP "$child" || :; fi
    elif ! said=$(pgmesh-guard --reload "$child" 2>&1); then
        refusal=${objection:-$(printf '%s' "$said" | tr -s '\n' ' ') The next pod will start with the new files.}
    fi
}

# The chart's upgrade Job asks through an annotation of the pod, which is mounted as .request, and reads the answer in the log.
answer_request() {
    [ -z "$request" ] || say "answer to $request for settings $settings_sum: ${refusal:+refused: }${refusal:-accepted}"
}

sum_files() { cksum "$source"/* "$source/.request" 2>/dev/null || :; }

# Until then, SIGHUP would end the member. The agent writes a file, and a witness blocks that signal to wait for it.
takes_signals() {
    [ -e "$volume/$member/reload" ] || [ "$(grep -csE '^(Name:.pgmesh-witness|SigBlk:.*[13579bdf])$' "/proc/$child/status")" = 2 ]
}

watch_files() { # their sums when they were last read
    seen=$1 turns=0 refusal=''
    for _ in $(seq 60); do
        if takes_signals; then break; fi
        sleep 1
    done
    [ -z "$objection" ] || reload_member
    answer_request
    while sleep 2; do
        [ $((turns % 30)) != 0 ] || reserve_space
        now=$(sum_files) turns=$((turns + 1))
        # Files that were refused are tried again every minute, since the cause may have been a full volume.
        [ "$now" != "$seen" ] || { [ -n "$refusal" ] && [ "$turns" -ge 30 ]; } || continue
        seen=$now turns=0
        if install_files || [ -n "$objection$refusal" ]; then reload_member; fi
        answer_request
    done
}

# Helpers outlive the member: during its last switchover, the relay still has to hold the applications back.
keep_running() { # command
    child=''
    trap 'kill -HUP "$child" 2>/dev/null || :' HUP
    while :; do
        "$@" &
        child=$!
        while kill -0 "$child" 2>/dev/null; do wait "$child" || :; done
        say "${1##*/} exited; restarting it"
        pause 1 || :
    done
}

trap 'exit 0' TERM INT
name_user
find_member
check_identity
check_volume
close_modes
sums=$(sum_files)
# A member that has run before must start even if nothing can be written, because it has to vote while its volume is full.
install_files || [ -e "$config" ] || exit 1
write_command_config
config=/etc/pgmesh/$member/node.conf
rm -f "$volume/$member/reload" "$volume/$member/reload.objection" || :

# The agent reads PostgreSQL's log, so that stays a file, and what is added to it is copied to the standard output.
if [ "$role" = database ]; then
    log=$volume/$member/postgresql.log
    tail --follow=name --retry --bytes="+$(($(stat -c %s "$log" 2>/dev/null || echo 0) + 1))" "$log" 2>/dev/null &
fi
"$program" --config "$config" &
child=$!
keep_running pgmesh-http --config "$config" &
helpers=$!
if [ -e "$volume/$member/relay.key" ]; then
    keep_running pgmesh-hosts --relay --config "$config" &
    helpers="$helpers $!"
fi
if [ "$role" = database ] && [ "${PGMESH_SERVICES:-off}" = on ]; then
    keep_running /usr/share/pgmesh/services.sh &
fi
if [ "$role" = database ] && [ -n "${PGMESH_APPLICATION_DATABASE:-}" ]; then
    keep_running /usr/share/pgmesh/application.sh &
fi

signalled=yes
# shellcheck disable=SC2086
trap 'signalled=yes; kill -HUP $helpers 2>/dev/null || :' USR1
watch_files "$sums" &
trap 'signalled=yes; kill -TERM "$child" 2>/dev/null || :' TERM INT
# shellcheck disable=SC2086
trap 'signalled=yes; kill -HUP "$child" $helpers 2>/dev/null || :' HUP
while [ "$signalled" = yes ]; do # a signal ends the wait, not the member
    signalled=no status=0
    wait "$child" || status=$?
done
# When this process ends, the kernel kills whatever is left in the container: PostgreSQL never outlives its guard.
exit "$status"
