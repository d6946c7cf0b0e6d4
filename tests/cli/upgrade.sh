# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# pgmesh upgrade: what it says of a version that cannot be the next one.  The member that answers is a recorded one; an upgrade of real
# databases is in tests/live/upgrade/test_major_upgrade.sh.
expect 'no version' 2 'no target version was specified' upgrade --dry-run
expect 'no number' 2 'invalid PostgreSQL major version "seventeen"' upgrade --to seventeen --dry-run
expect 'a number of another kind' 2 'invalid PostgreSQL major version "170002"' upgrade --to 170002 --dry-run
expect 'a version that pgmesh does not know any more' 2 'PostgreSQL 14 is not supported' upgrade --to 14 --dry-run
verdict 'and what goes back' grep -q '^HINT: "pgmesh upgrade --back"' <<<"$err"
expect 'a way back that names a version' 2 '--back cannot be used with --to' upgrade --back --to 17 --dry-run
expect 'giving up a way back that costs nothing' 2 '--no-rollback requires --link' upgrade --to 17 --no-rollback --dry-run
expect 'a root key that is not there, before any work' 5 'could not open "absent.key"' upgrade --to 17 --root-key absent.key

command -v python3 >/dev/null || { echo "ok cli/$name: the present version # SKIP there is no python3"; return; }
"$pgmesh" init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.0.1 --member db2,database,ams,10.0.0.2 \
    --member wit1,witness,lux,10.0.0.4 --output json >made.json 2>made.log
cat >member.py <<'EOF'
import json, socket, sys
status = json.load(open(sys.argv[1]))
status["cluster"], status["cluster_id"] = "orders", json.load(open("made.json"))["cluster_id"]
for member in status["members"]:
    member["server_version_num"] = 160004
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
to() { # version, a piece of the complaint
    expect "from 16 to $1" 1 "$2" upgrade --to "$1" --dry-run --config orders/operator/pgmesh.conf --control member.sock
}
to 15 'the cluster runs PostgreSQL 16, and the target version must be newer'
to 16.9 'the cluster already runs PostgreSQL 16'
to 17 "this is not the primary's host"
expect 'the version is checked before the key is opened' 1 'the target version must be newer' upgrade --to 15 \
    --root-key orders/root.key --key absent.key --config orders/operator/pgmesh.conf --control member.sock
