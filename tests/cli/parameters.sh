# shellcheck shell=bash disable=SC2154
# Parameters of the whole cluster: how "set" reads what is typed, and how "show" tells what a member answers.
expect 'set: nothing is named' 2 'no parameter was specified' set
expect 'set: no value' 2 'has no value' set work_mem
expect 'set: twice' 2 'is specified twice' set work_mem=1MB work_mem=2MB
expect 'unset: a value' 2 'without a value' unset work_mem=1MB
expect 'set: what pgmesh sets' 1 'cannot be set for the whole cluster' set port=5433
verdict 'says so' grep -q 'It is managed by pgmesh' <<<"$err"
expect 'set: the option in its place' 1 'pgmesh durability' set synchronous_standby_names=db2
expect 'set: a file of one host' 1 'refers to a file on a single host' set include=/etc/more.conf
expect 'set: text after the value' 1 'text after the closing quote' set "search_path = 'app', 'public'"
expect 'set: a text that a # might end' 1 'could end the value' set 'myapp.tag = a#b'
verdict 'both quoted forms are shown' grep -qF "NAME = 'a#b' or NAME = 'a'." <(tr -s '\n ' ' ' <<<"$err")
expect 'set: no name at all' 1 'not a valid parameter name' set 'work mem=1MB'
expect 'set: a parameter that is gone' 1 'wal_keep_size' set wal_keep_segments=10
expect 'region: a name that is too long' 2 'invalid name' region set "$(printf 'a%.0s' {1..32})" fra
verdict 'the limit is named' grep -qF 'up to 31 characters' <(tr -s '\n ' ' ' <<<"$err")

host() { printf '{"name":"%s","heard":%s,"runs":true,"current":true,"apart":%s}' "$1" "$2" "$3"; }
jq -n --slurpfile status "$here/recorded/healthy.json" --argjson db1 "$(host db1 true '[]')" \
    --argjson db2 "$(host db2 true '[{"name":"work_mem","how":"own","value":"7MB"},{"name":"max_connections","how":"refused","reason":"too few"}]')" \
    --argjson db3 "$(host db3 false '[]')" '{
    status: ($status[0] | (.members[] | select(.name == "db1")).restart_for = "max_connections, wal_level"),
    parameters: {cluster: "orders", self: "db1", hosts: [$db1, $db2, $db3],
        parameters: [{name: "max_connections", value: "300", by: "anna", approved_by: null, runs_program: false},
                     {name: "work_mem", value: "64MB", by: "anna", approved_by: null, runs_program: false}],
        waiting: [{name: "archive_command", value: "true", by: "anna", runs_program: true, number: "3f9c2a10"}]}}' >answers.json
run show --from answers.json
verdict 'show: the hosts that differ, and those that wait' grep -Eq '^ *max_connections +300 +db2: refused; db3: unavailable +db1' <<<"$out"
verdict 'show: a value of its own' grep -Eq '^ *work_mem +64MB +db1: unknown; db2: 7MB; db3: unavailable +–' <<<"$out"
verdict 'show: what waits for a second person' grep -q 'pgmesh approve 3f9c2a10' <<<"$out"
long="pgbackrest --stanza=orders --config=/etc/$(printf 'long/%.0s' {1..30})pgbackrest.conf archive-push %p"
jq --arg value "$long" '.parameters.parameters[1].value = $value' answers.json >long.json
env -u COLUMNS "$pgmesh" show --from long.json >saved.txt
verdict 'show: a file gets the whole value, and every column' grep -Eq "^ *work_mem +$long +db1: unknown; db2: 7MB; db3: unavailable +–" saved.txt
verdict 'show: a pipe gets the whole value whatever COLUMNS says' grep -qF "$long" <(COLUMNS=60 "$pgmesh" show --from long.json)
verdict 'show NAME: a long word is not cut' grep -qF /pgbackrest.conf <("$pgmesh" show work_mem --from long.json)
run show work_mem --from answers.json
verdict 'show NAME: host by host' grep -q 'db2 overrides the value with 7MB in its node.conf' <<<"$out"
run show max_connections --from answers.json
verdict 'show NAME: why it is refused' grep -q 'PostgreSQL rejects the new one there: too few' <<<"$out"
expect 'show NAME: one that is not set' 6 'is not set for the whole cluster' show port --from answers.json
run show --output json --from answers.json
holds 'show: as JSON' '[.parameters[0].hosts[].state] == ["restart", "refused", "away"]'
holds 'show: an older server confirms nothing' '.parameters[1].hosts[0].state == "unknown"'

# PostgreSQL is asked here before anything is signed: that of the databases' version. The witness says that they run 39, or nothing.
cluster_made orders
witnesses_started
cat >says39.py <<'P'
import json, socket, sys
server = socket.socket(socket.AF_UNIX)
server.bind("says39.sock")
server.listen(8)
while True:
    client, member = server.accept()[0], socket.socket(socket.AF_UNIX)
    member.connect(sys.argv[1])
    questions, answers = client.makefile("rb"), member.makefile("rb")
    for question in questions:
        member.sendall(question)
        answer = json.loads(answers.readline())
        for one in answer.get("members", []):
            one["server_version_num"] = 390001
        client.sendall(json.dumps(answer).encode() + b"\n")
P
start says39 python3 says39.py orders/wit1/state/control.sock
verdict 'a member of another version is there' await test -S says39.sock
asked=(--config orders/operator/pgmesh.conf --control)
run set work_men=1MB "${asked[@]}" orders/wit1/state/control.sock
verdict 'set: a name that PostgreSQL here does not know' grep -Eq 'PostgreSQL has no parameter "work_men"|could not validate the setting' <<<"$err"
expect 'set: what no PostgreSQL here can judge is left to the databases' 1 'db1 may not support cluster-wide parameters' set work_men=1MB \
    "${asked[@]}" says39.sock
