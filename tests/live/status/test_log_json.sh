#!/usr/bin/env bash
# log_format = json: each line of each process is an object, whatever happens: a hook that talks, an agent that is killed, a
# PostgreSQL that is frozen and killed, a refused reload, pgmesh-http.
. "$(dirname "$0")/../lib.sh"
live_begin log_json
member db1 database fra
member db2 database ams
member wit1 witness lux
printf '#!/bin/sh\necho "plain text with \\"quotes\\""\necho more >&2\nexit 1\n' >"$work/hook"
chmod 755 "$work/hook"
live_cluster --set log_format=json --set hook="$work/hook"

all_json() { # log: its lines, each an object with a message
    [ -s "$1" ] && jq -es 'length > 0 and all(type == "object" and (.message | type == "string"))' "$1" >/dev/null
}
has() { jq -es --arg action "$2" 'any(."event.action" == $action)' "$work/log/$1.log" >/dev/null; } # name, event

http_start db1
must 'pgmesh-http serves' await 20 grep -q http-start "$work/log/http-db1.log"
was=$(agent_of db1)
kill_agent db1
must 'the agent was killed, and another one works' await 30 has_other_agent db1 "$was"
expect 'the guard says so' await 5 has db1 guard
must 'db1 serves' await 60 primary_is db1
cp "$work/mesh/db2/node.conf" "$work/former.conf"
echo 'lese = 1s' >>"$work/mesh/db2/node.conf"
kill -HUP "$(guard_of db2)"
expect 'a reload is refused' await 20 grep -q lese "$work/log/db2.log"
cat "$work/former.conf" >"$work/mesh/db2/node.conf"
crash db1
must 'db2 takes over' await 60 primary_is db2
stop db2
for log in "$work"/log/{db1,db2,wit1,http-db1}.log; do
    expect "each line of ${log##*/} is JSON" all_json "$log"
done
