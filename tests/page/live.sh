#!/usr/bin/env bash
# The page in front of a real cluster (root): it follows what happens there, and goes on when its own member is off. What each state looks
# like is tried by run.sh.
. "$(dirname "$0")/../live/lib.sh"
browser=$(command -v chromium-headless-shell || command -v chromium) ||
    { echo 'page: ERROR:  there is no Chromium'; echo 'HINT:  Run packaging/install-deps.sh page'; exit 1; }
shots=$LIVE_BIN/page
mkdir -p "$shots"
live_begin page
three_databases
for name in "${MEMBERS[@]}"; do EXTRA[$name]="http_listen=${ADDRESS[$name]}:8008"; done
live_cluster
for name in db1 db2 wit1; do http_start "$name"; done
told() { in_net app curl -s -m 5 "http://${ADDRESS[$1]}:8008/$2" | jq -e "$3" >/dev/null; } # name, path, jq expression
must 'pgmesh-http answers' await 20 told db1 overview '.level == "healthy"'
must 'and on the others' await 20 eval "told db2 overview .cluster && told wit1 overview .cluster"

# In the application's namespace: name, what must be shown, WHAT=EXPRESSION...
look() {
    local line
    while IFS= read -r line; do
        case $line in 'not ok '*) not_ok "$1: ${line#not ok }" ;; *) ok "$1: ${line#ok }" ;; esac
    done < <(in_net app "$LIVE_ROOT/tests/page/drive.py" "$browser" "http://${ADDRESS[$1]}:8008/" "$2" "$shots/live-$1" "${@:3}" 2>&1 || :)
}
reads() { printf "document.getElementById('%s').innerText.includes('%s')" "$1" "$2"; }

must 'a pause with its reason' pgmesh_as db1 pause --reason 'racks 3 to 5 are moved until 14:00'
look db2 "document.body && $(reads lines 'paused, racks 3 to 5 are moved until 14:00')" "the same words as status=$(reads facts PAUSED)"
must 'and goes on' pgmesh_as db1 resume
must 'all is well' await 30 whole 2

first=$(primary)
must 'the primary dies' crash "$first"
other=wit1
took_over() { told "$other" overview ".primary and .primary != \"$first\""; }
must 'another one takes over' await 60 took_over
observed() { told "$other" overview '.changes[0].outage != "–"'; }
must 'its outage was observed' await 60 observed
said=$("$LIVE_BIN/pgmesh" history --control "$work/mesh/wit1/state/control.sock" --output json | jq -r '.history[-1].outage_ms')
expect 'the page tells the same outage as history' told "$other" overview ".changes[0].outage | test(\"^$said ms|^[0-9.]+ s\")"
look wit1 "document.body && $(reads headline DEGRADED)" "the dead host is not green=$(reads sites 'was primary')"

# Its pgmesh-http lives on, as on a host whose member alone was stopped.
kill "$(guard_of wit1)"
unanswered() { told wit1 overview '.error.code == "no_contact"'; }
must 'the member beside wit1 is stopped' await 30 unanswered
look wit1 "document.body && $(reads lines 'wit1 on this host does not answer')" \
    "another member was asked=/^as (db[123]|app|wit2) sees it/.test(document.getElementById('as').innerText)"
exit "$failed"
