#!/usr/bin/env bash
# Records anew what tests/page/run.sh shows: a witness's answers in a real cluster, state by state (root). Needed only when the answers
# have got fields that the page shows.
. "$(dirname "$0")/../live/lib.sh"
here=$LIVE_ROOT/tests/page
live_begin record
three_databases
live_cluster --set pg.archive_mode=on --set pg.archive_command=/bin/true

# Of wit1, as pgmesh-http asks it: command, and whose silence is waited for. That is one program, since a takeover is over in a second.
ask() {
    python3 -c '
import json, socket, sys
if sys.argv[3]:
    open(sys.argv[4], "w").close()
while True:
    member = socket.socket(socket.AF_UNIX)
    member.connect(sys.argv[1])
    member.sendall(json.dumps({"command": sys.argv[2], "since": 0}).encode() + b"\n")
    said = member.makefile().readline()
    if not sys.argv[3] or any(m["name"] == sys.argv[3] and m["state"] == "silent" for m in json.loads(said)["members"]):
        break
print(said, end="")' "$work/mesh/wit1/state/control.sock" "$1" "${2:-}" "$work/polls"
}
record() { # state, whose silence is waited for
    ask status "${2:-}" >"$work/status" && ask history >"$work/history" && ask events >"$work/events" &&
        jq -c -n --slurpfile status "$work/status" --slurpfile history "$work/history" --slurpfile events "$work/events" \
            '{status: $status[0], history: $history[0], events: ($events[0] | .events |= .[-25:])}' >"$here/recorded/$1.json"
}
# The page is to show thousands of application hosts, which this cluster cannot have.
add_hosts() { # state
    jq -c '.status.hosts = [{site: "ams", up: 3412, connected: 2398, stalled: 1009, connecting: 5, poolers: 0, holding: 0}]' \
        "$here/recorded/$1.json" >"$work/with-hosts" && cp "$work/with-hosts" "$here/recorded/$1.json"
}
serves_without() { local now && now=$(primary) && [ -n "$now" ] && [ "$now" != "$1" ]; } # name
of_db() { field wit1 ".members[] | select(.name == \"$1\") | .state"; }
is_silent() { [ "$(of_db "$1")" = silent ]; }
counted() { field wit1 '.members[] | select(.name == .name and .connections != null) | .name' | grep -q .; }
observed() { ask history | jq -e '[.history[] | select(.outage_ms)] | length > 0' >/dev/null; }

first=$(primary)
must 'a failover, so that there is a past' crash "$first"
must 'somebody takes over' await 60 serves_without "$first"
must 'its outage was observed' await 30 observed
start "$first"
must 'the former primary follows' await 60 whole 2
must 'the primary goes to db1' await 60 eval '[ "$(primary)" = db1 ] || pgmesh_as wit1 switchover --to db1'
must 'all is well' await 60 whole 2
must 'connections are counted' await 30 counted
must 'healthy' record healthy

must 'a host dies' crash db3
must 'it is silent' await 30 is_silent db3
must 'degraded' record degraded
must 'with application hosts' add_hosts degraded
start db3
must 'it is back' await 60 whole 2

record failover db1 &
must 'somebody looks' await 60 test -e "$work/polls"
must 'the primary dies' crash_now db1
must 'a failover in progress' wait $!
must 'it ends' await 60 serves_without db1

crash db2 wit2
must 'three of five voters are gone' await 30 is_silent db2
must 'nobody can take over' record lost
exit "$failed"
