# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# pgmesh restart: what it says of how the members' work ends.  The member that answers is a recorded one, and tells after an order
# what stands in a list; a restart of real databases is in tests/live/settings/test_in_turn.sh.
command -v python3 >/dev/null || { echo "ok cli/$name: restart # SKIP there is no python3"; exit 0; }
"$pgmesh" init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.0.1 --member db2,database,ams,10.0.0.2 \
    --member db3,database,ams,10.0.0.3 --member wit1,witness,lux,10.0.0.4 --member wit2,witness,lux,10.0.0.5 --output json >made.json 2>made.log
cat >member.py <<'EOF'
import json, os, socket, sys
status = json.load(open(sys.argv[1]))
status["cluster"], status["cluster_id"] = "orders", json.load(open("made.json"))["cluster_id"]
status["members"] = [m for m in status["members"] if m["role"] != "observer"]
status["planned"] = None
status["protocol"] = 1  # somebody has not been heard since this member was started
steps = []
def order_id(frame):  # of the frame's body: who, then the order's number, eight bytes behind 0xcf
    body = bytes.fromhex(frame)[52:]
    at = body.index(0xcf)
    return int.from_bytes(body[at + 5:at + 9], "big")
def planned(step, number):
    if step is None:
        return None
    state, turn, left, why = step
    return {"id": number, "what": "restart", "pending": False, "state": state, "at": "2026-12-24T01:00:00.000000Z", "by": "anna",
            "target": None, "turn": turn, "left": left, "why": why}
listening = socket.socket(socket.AF_UNIX)
listening.bind("member.sock")
listening.listen(16)
while True:
    client = listening.accept()[0]
    line = client.makefile().readline()
    request = json.loads(line) if line else {"command": ""}
    answer = status
    if request["command"] == "roster":
        answer = {"roster": ""}
    elif request["command"] == "submit" and os.path.exists("primary-stopped"):
        client.recv(1)  # It forwarded the command, so it is silent until the client hangs up.
        client.close()
        continue
    elif request["command"] == "submit":
        number = order_id(request["frame"])
        steps = json.load(open("steps.json"))
        answer = {"final": True, "done": True, "text": "the order is kept"}
    elif steps:
        status["planned"] = planned(steps.pop(0), number)
        status["version"] += 1
        if not steps and os.path.exists("pending-after.txt"):
            os.rename("pending-after.txt", "pending.txt")
    for member in status["members"]:
        is_pending = os.path.exists("pending.txt") and member["name"] in open("pending.txt").read()
        member["preflight"] = ["restart"] if is_pending else []
    client.sendall(json.dumps(answer).encode() + b"\n")
    client.close()
EOF
start member python3 member.py "$here/recorded/healthy.json"
verdict 'the member listens' await test -S member.sock
restart() { # what, the exit code wanted, a piece of the complaint, what is planned at each look
    echo "$4" >steps.json
    expect "$1" "$2" "$3" restart --yes --config orders/operator/pgmesh.conf --control member.sock --output json
}
first='["goes", "db2", ["db2", "db1"], null]' last='["goes", "db1", ["db1"], null]'
restart 'all are restarted' 0 '' "[$first, $last, null]"
holds 'and named in their order' '.done and .restarted == ["db2", "db1"]'
restart 'one that somebody calls off has not been done' 1 'cancelled' "[$first, null]"
echo db1 db2 >pending.txt && echo db1 >pending-after.txt
restart 'nor has one that leaves a parameter pending' 1 'cancelled' "[$first, null]"
echo db1 db2 >pending.txt && echo >pending-after.txt
restart 'one whose last turn passes between two looks has been done' 0 '' "[$first, null]"
holds 'and names both servers' '.done and .restarted == ["db2", "db1"]'
restart 'one that was stopped says why' 1 'db2 has not come back' "[$first, [\"stopped\", \"db2\", [\"db2\", \"db1\"], \"db2 has not come back\"]]"
expect 'it is called off although somebody is not heard' 0 '' restart --cancel --config orders/operator/pgmesh.conf --control member.sock
touch primary-stopped
expect 'a command without a reply may have taken effect' 3 'may have taken effect' restart --cancel --timeout 5 \
    --config orders/operator/pgmesh.conf --control member.sock
verdict 'and the hint says how to find out' grep -q 'HINT: *Check "pgmesh status"' err.txt
