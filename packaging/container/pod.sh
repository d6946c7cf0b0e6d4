#!/bin/sh
# The first process of a container without root: "pgmesh-container pod".
#
# Runs the member whose files are mounted at /member, with pgmesh-http, a relay and, if PGMESH_SERVICES is on, services.sh.
# The files are copied to the volume at each start and whenever they change, because Kubernetes mounts them as symbolic
# links with modes that pgmesh refuses. No vote file is ever copied: an empty volume may be one that was lost.
set -eu
umask 077

source=/member volume=/var/lib/pgmesh etc=/var/lib/pgmesh/.etc # /etc/pgmesh leads there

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

# Kubernetes replaces all files at once by moving the link ..data, so they are read from one version of it.
stage_files() { # directory
    from=$source
    [ ! -d "$source/..data" ] || from=$(readlink -f "$source/..data")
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
    [ ! -f "$1/settings.conf" ] || merge_settings "$1"
}

# Succeeds if it has installed other files than before.
install_files() {
    new=$etc/.new refused=yes
    if ! stage_files "$new"; then
        say "could not copy the files in $source"
    elif diff -rq --no-dereference "$new" "$etc/$member" >/dev/null 2>&1; then
        rm -rf "$new"
        refused=no
    elif [ ! -e "$config" ]; then
        sync -f "$new" && mv -T "$new" "$etc/$member" && refused=no && return
    elif ! cmp -s "$new/cluster" "$etc/$member/cluster"; then
        say "the files in $source belong to another cluster; keeping the previous files"
    elif ! "$program" --config "$new/node.conf" --check >&2; then
        say "the configuration in $source is invalid; keeping the previous one"
    else
        for path in "$etc/$member"/*; do
            [ -e "$new/${path##*/}" ] || rm -f "$path"
        done
        rm "$new/state" && sync -f "$new" && mv -t "$etc/$member" "$new"/* && rmdir "$new" && refused=no && return
    fi
    return 1
}

sum_files() { cksum "$source"/* 2>/dev/null || :; }

watch_files() { # their sums when they were last read
    seen=$1 turns=0
    while sleep 2; do
        now=$(sum_files) turns=$((turns + 1))
        # Files that were refused are tried again every minute, since the cause may have been a full volume.
        [ "$now" != "$seen" ] || { [ "$refused" = yes ] && [ "$turns" -ge 30 ]; } || continue
        seen=$now turns=0
        if install_files; then
            say "the files in $source have changed; reloading"
            kill -HUP $$
        fi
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
check_volume
close_modes
sums=$(sum_files)
install_files || [ -e "$config" ] || exit 1
printf 'control = %s/state/control.sock\ncluster_file = %s/cluster\n' "$member" "$member" >"$etc/pgmesh.conf"
config=/etc/pgmesh/$member/node.conf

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
watch_files "$sums" &

signalled=yes
trap 'signalled=yes; kill -TERM "$child" 2>/dev/null || :' TERM INT
# shellcheck disable=SC2086
trap 'signalled=yes; kill -HUP "$child" $helpers 2>/dev/null || :' HUP
while [ "$signalled" = yes ]; do # a signal ends the wait, not the member
    signalled=no status=0
    wait "$child" || status=$?
done
# When this process ends, the kernel kills whatever is left in the container: PostgreSQL never outlives its guard.
exit "$status"
