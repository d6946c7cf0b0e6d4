# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# pgmesh drill, where the member asked is silent for a moment.  What it answers is a recorded one's; the drill with real databases
# is in tests/live/status/test_inspector.sh.
command -v python3 >/dev/null || { echo "ok cli/$name: drill # SKIP there is no python3"; exit 0; }
"$pgmesh" init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.0.1 --member db2,database,ams,10.0.0.2 \
    --member db3,database,ams,10.0.0.3 --member wit1,witness,lux,10.0.0.4 --member wit2,witness,lux,10.0.0.5 --output json >made.json 2>made.log
cat >member.py <<'EOF'
import json, socket, sys
status = json.load(open(sys.argv[1]))
status["cluster"], status["cluster_id"] = "orders", json.load(open("made.json"))["cluster_id"]
status["members"] = [m for m in status["members"] if m["role"] != "observer"]
next(m for m in status["members"] if m["name"] == "wit1")["outage_ms"] = 321
rosters = 0
def switch():
    there = "db3" if status["primary"] == "db1" else "db1"
    status["members"] = [dict(m, name={"db1": "db3", "db3": "db1"}.get(m["name"], m["name"])) for m in status["members"]]
    status["primary"] = there
    status["sync"]["members"] = [m["name"] for m in status["members"] if m["role"] == "database" and m["name"] != there]
    status["term"] += 1
listening = socket.socket(socket.AF_UNIX)
listening.bind("member.sock")
listening.listen(16)
while True:
    client = listening.accept()[0]
    line = client.makefile().readline()
    command = json.loads(line)["command"] if line else ""
    answer = status
    if command == "roster": # only who gives an order asks for it: the second time is on the way back
        rosters += 1
        answer = {"roster": ""} if rosters != 2 else None
    elif command == "submit":
        switch()
        answer = {"final": True, "done": True, "text": "done"}
    if answer is not None:
        client.sendall(json.dumps(answer).encode() + b"\n")
    client.close()
EOF
jq '.planned = {id: 7, state: "goes"}' "$here/recorded/healthy.json" >busy.json
expect 'drill: not while databases are restarted' 1 'a scheduled operation is in progress' drill --config orders/operator/pgmesh.conf --from busy.json
start member python3 member.py "$here/recorded/healthy.json"
verdict 'the member listens' await test -S member.sock
expect 'drill: the way back is tried again when the member gives no answer' 0 '' drill --even-degraded --config orders/operator/pgmesh.conf --control member.sock --output json
holds 'there and back' '.done and .primary == "db1" and (.legs | map(.to)) == ["db3", "db1"]'
holds 'a witness passes on what its application hosts measured' '.legs[0].outages == [{observer: "application hosts", outage_ms: 321}]'
verdict 'without a complaint' [ -z "$err" ]
