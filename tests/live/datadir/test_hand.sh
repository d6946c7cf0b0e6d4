#!/usr/bin/env bash
# Runs the hand on PostgreSQL (node/) through its goals, on three real servers in a private folder.
#
#   tests/live/datadir/test_hand.sh [cgroup|ladder]
#
# As root it drops to user `postgres` (USER_PG), else PostgreSQL runs as the caller.
set -euo pipefail
. "$(dirname "$0")/../../isolate.sh"
own_memory=1
require_isolation "$@"
cd "$(dirname "$0")/../../.."

case ${1:-cgroup} in
    cgroup) fence=auto ;;
    ladder) fence=none ;;
    *) echo "usage: $0 [cgroup|ladder]" >&2; exit 2 ;;
esac
bin=${PG_BIN:-$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)}
user=${USER_PG:-$([ "$(id -u)" = 0 ] && echo postgres || id -un)}
port=${PORT:-$((20000 + RANDOM % 20000))}

tmp=$(mktemp -d -p "${PGMESH_LIVE_TMP:-/tmp}")
trap 'rm -rf "$tmp"' EXIT
mkdir "$tmp/sockets"
for n in 1 2 3; do mkdir -p "$tmp/db$n/state"; done
if [ "$(id -u)" = 0 ]; then
    chmod 755 "$tmp"
    chown "$user" "$tmp/sockets"
fi

status=0
"${PGMESH_BUILD:-build/default}/live/test_hand" "$tmp" "$bin" "$user" "$port" "$fence" || status=$?
if [ $status -ne 0 ]; then
    for n in 1 2 3; do
        echo "# the end of server $n's log"
        tail -n 40 "$tmp/db$n/state/postgresql.log" || true
    done
fi
exit $status
