# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# pgmesh restore: bad input, and a cluster of an earlier version, whose member is a recorded one.  Real restores are in
# tests/live/restore/test_restore_cluster.sh.
expect 'no target' 2 'no recovery target was specified' restore --dry-run
expect 'a time without a zone' 2 'invalid recovery target "2020-01-01 10:00"' restore --to '2020-01-01 10:00' --dry-run
expect 'an ambiguous zone' 2 'its zone can mean any of' restore --to '2020-01-01 10:00 IST' --dry-run
expect 'the name of a zone' 2 '2099-01-01 09:00:00.000000+00 is in the future' restore --to ' 2099-01-01 10:00 Europe/Berlin ' --dry-run
expect 'half a position' 2 'invalid recovery target "0/"' restore --to 0/ --dry-run
expect 'a time in the future' 2 'is in the future' restore --to '2099-01-01 10:00+00' --dry-run
expect 'no timeline' 2 'invalid timeline "0"' restore --to latest --timeline 0 --dry-run
expect 'an empty source' 2 'the value of --from is empty' restore --to latest --from '' --dry-run
expect 'an undo with a target' 2 '--undo cannot be used with --to' restore --undo --to latest --dry-run
expect 'a copy of an undo' 2 'cannot be used with each other' restore --undo --beside
expect 'a removal of nothing' 2 '--remove requires --beside' restore --remove
expect 'a cancellation with a target' 2 'take no --to' restore --cancel --to latest
expect 'no root key' 2 'the root key is required' restore --to latest

command -v python3 >/dev/null || { echo "ok cli/$name: an earlier version # SKIP there is no python3"; return; }
"$pgmesh" init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.0.1 --member db2,database,ams,10.0.0.2 \
    --member wit1,witness,lux,10.0.0.4 --output json >made.json 2>made.log
cat >member.py <<'EOF'
import json, socket, sys
status = json.load(open(sys.argv[1]))
status["cluster"], status["cluster_id"] = "orders", json.load(open("made.json"))["cluster_id"]
listening = socket.socket(socket.AF_UNIX)
listening.bind("member.sock")
listening.listen(16)
while True:
    client = listening.accept()[0]
    line = client.makefile().readline()
    asked = json.loads(line)["command"] if line else ""
    client.sendall(json.dumps({"roster": ""} if asked == "roster" else status).encode() + b"\n")
    client.close()
EOF
start member python3 member.py "$here/recorded/healthy.json"
verdict 'the member listens' await test -S member.sock
expect 'members of version 0.2' 1 'runs a version of pgmesh that does not support restores' restore --to latest --dry-run \
    --config orders/operator/pgmesh.conf --control member.sock
