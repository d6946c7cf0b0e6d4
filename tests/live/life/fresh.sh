#!/usr/bin/env bash
# fresh.sh WORK OUT: creates a cluster from the declaration in WORK/declared, and writes what is in force on each member into OUT.
#
# Its hosts have the names and addresses of those in WORK, in a network of their own. Each path in WORK is replaced by one in its own
# directory, so it reaches neither the data nor the archive of the other cluster.
. "$(dirname "$0")/../lib.sh"
life=$1 out=$2
declared=$life/declared
unset PGMESH_LIVE_LOGS
live_begin life-fresh
move_here() { sed "s|$life|$work|g" "$1"; } # file

while read -r name role site; do member "$name" "$role" "$site"; done <"$declared/members"
mapfile -t options < <(move_here "$declared/init")
cp -a "$life/tls" "$work/"
live_network
live_init "${options[@]}"
for name in "${MEMBERS[@]}"; do
    move_here "$declared/$name.conf" | sed "s|^bin_dir = .*|bin_dir = $PG_BIN|" >"$work/mesh/$name/node.conf"
    [ ! -e "$declared/$name.pass" ] || cat "$declared/$name.pass" >"$work/mesh/$name/pg.pass"
done

standbys=$(($(databases | wc -l) - 1 - $(cat "$declared"/*.conf | grep -c '^confirms = off' || :)))
start_all
must 'a cluster comes up from the declaration' await 90 whole "$standbys"
while read -ra words; do must "pgmesh ${words[*]}" logged commands.txt pgmesh_as "$(primary)" "${words[@]}"; done <"$declared/commands"

show_all() {
    local name
    for name in "${MEMBERS[@]}"; do
        in_net "$name" env "PGMESH=$LIVE_BIN/pgmesh" "PSQL=$PG_BIN/psql" "$LIVE_ROOT/tests/lib/in_force.sh" show "$work/mesh/$name/node.conf" \
            "${ADDRESS[$name]}" "$declared"/passwords/* | sed "s|$work|$life|g" >"$out/$name" || return 1
    done
}
# A command reaches the other members a moment later.
is_steady() {
    local before
    before=$(cat "$out"/* 2>/dev/null) || :
    show_all && [ "$(cat "$out"/*)" = "$before" ]
}
must 'it tells what is in force' await 60 is_steady
exit "$failed"
