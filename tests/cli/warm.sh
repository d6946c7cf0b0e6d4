# shellcheck shell=bash disable=SC2154 # The variables belong to run.sh.
# When a switchover waits for its target's cache. The member answers with a recorded status, in which db3 is cold.
command -v python3 >/dev/null || { echo "ok cli/$name: warm # SKIP there is no python3"; exit 0; }
"$pgmesh" init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.0.1 --member db2,database,ams,10.0.0.2 \
    --member db3,database,ams,10.0.0.3 --member wit1,witness,lux,10.0.0.4 --member wit2,witness,lux,10.0.0.5 --output json >made.json 2>made.log
cat >member.py <<'PYTHON'
import json, socket
listening = socket.socket(socket.AF_UNIX)
listening.bind("member.sock")
listening.listen(16)
answers = {"roster": {"roster": ""}, "submit": {"final": True, "done": True, "text": "done"}}
while True:
    with listening.accept()[0] as client:
        command = json.loads(client.makefile().readline() or "{}").get("command")
        if command == "status":
            with open("looks", "a") as looks:
                looks.write(".")
                answers[command] = json.load(open("first.json" if looks.tell() < 4 else "later.json"))
        if command:
            client.sendall(json.dumps(answers.get(command, {})).encode() + b"\n")
PYTHON
start member python3 member.py
verdict 'the member listens' await test -S member.sock

target='(.members[] | select(.name == "db3"))'
switch_over() { # name, exit code, pattern, change to the status, further change from the fourth look on, options...
    jq --slurpfile made made.json ".cluster = \"orders\" | .cluster_id = \$made[0].cluster_id |
        $target += {warm: \"reading\", warm_percent: 10} | $4" "$here/recorded/healthy.json" >first.json
    jq "$5" first.json >later.json
    : >looks
    expect "$1" "$2" "$3" switchover --to db3 --config orders/operator/pgmesh.conf --control member.sock "${@:6}"
}
has_waited() { [[ $err == *'for the cache of db3'* ]]; }
has_not_waited() { ! has_waited; }

switch_over 'a switchover to a standby that becomes warm' 0 '' . "$target.warm_percent = 90"
verdict '... waits' has_waited
verdict '... until then' [ "$(<looks)" = .... ]
switch_over 'a switchover to one that stays cold' 0 '' . . --warm 1
verdict '... waits for a limited time' has_waited
switch_over 'a failover during the wait cancels the command' 1 'change of primary' . '.term += 1'
switch_over 'with --warm 0' 0 '' . . --warm 0
verdict '... there is no wait' has_not_waited
switch_over 'with --timeout' 0 '' . . --timeout 10
verdict '... there is none either' has_not_waited
switch_over 'in an unhealthy cluster' 0 '' '.healthy = false' .
verdict '... nor there' has_not_waited
