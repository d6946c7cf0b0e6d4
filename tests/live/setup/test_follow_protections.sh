#!/usr/bin/env bash
# A move does not silently give up the source's archiving, or Patroni's strict mode.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
live_begin follow_protections
member db1 database fra
member db2 database ams
member wit1 witness lux
follow_network old
install -d -o postgres "$work/archive" "$work/patroni"
# As on Debian, the source's configuration is outside its data directory.
printf '%s\n' 'archive_mode = on' "archive_command = 'true'" >"$work/old/archive.conf"
must 'a server with an archive runs' source_create old "include_if_exists = '../archive.conf'"
live_init --bootstrap follow --from "$(conninfo_of old)" --set "pg.archive_command=cp %p $work/archive/%f"
start_all
must 'both servers follow the source' await 90 all_are streaming
expect 'a cutover would end the archiving, and is refused' is_refused 'source archives WAL' --dry-run

restart_with() { # archive_mode
    local name
    for name in db1 db2; do
        sed -i '/^pg.archive_mode/d' "$work/mesh/$name/node.conf"
        echo "pg.archive_mode = $1" >>"$work/mesh/$name/node.conf"
        stop "$name" && start "$name" || return 1
    done
    await 60 says 'ready for the cutover' pgmesh_as wit1 cutover --dry-run
}
must '... unless that was chosen' restart_with off

# curl gets Patroni's answers from files.
mkdir "$work/path"
printf '#!/bin/sh\nfor url; do :; done\ncat "%s/patroni/${url##*/}"\n' "$work" >"$work/path/curl"
chmod 755 "$work/path/curl"
echo "{\"database_system_identifier\": \"$(sql old 'SELECT system_identifier FROM pg_control_system()')\"}" >"$work/patroni/patroni"
echo '{"pause": true, "members": []}' >"$work/patroni/cluster"
check_patroni() { PATH=$work/path:$PATH cutover_says 0 "$1" --dry-run --patroni "http://${ADDRESS[old]}:8008"; } # pattern
expect "Patroni's configuration is not required" await 20 check_patroni 'ready for the cutover'
echo '{"synchronous_mode": true, "synchronous_mode_strict": false}' >"$work/patroni/config"
expect 'its plain synchronous mode is ours' eval 'check_patroni ready && ! grep -q strict "$work/log/cutover.txt"'
echo '{"synchronous_mode_strict": true, "synchronous_mode": true}' >"$work/patroni/config"
expect 'its strict mode is named' check_patroni 'NOTICE: Patroni has synchronous_mode_strict'

must 'with archive_mode on, the checks pass' restart_with on
must 'the cutover is proven' await 30 cutover_says 0 'nothing was lost' --stop "$(stop_command old)"
expect 'the new primary archives' await 30 test -f "$work/archive/00000011.history"
