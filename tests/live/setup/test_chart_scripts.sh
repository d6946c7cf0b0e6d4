#!/usr/bin/env bash
# What the Helm chart does with a real member, without Kubernetes: a second first start resets the routing, and a
# rollback brings back no former password. The kubectl here only runs "exec", and records the rest.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin chart_scripts
member db1 database fra
live_network
live_init --set 'pg_hba=host app app 127.0.0.1/32 scram-sha-256'
rm "$work/mesh/db1/state/store"

cat >"$work/kubectl" <<END
#!/bin/sh
case \$3 in
    exec) exec "$LIVE_BIN/pgmesh" control --config "$work/mesh/db1/node.conf" ;;
    get) echo 7 ;;
    *) echo "\$*" >>"$work/log/kubectl.txt" ;;
esac
END
chmod +x "$work/kubectl"
printf '%s\n' "cluster_file = $work/mesh/db1/cluster" "control_command = $work/kubectl --namespace shop exec live-db1-0" >"$work/pgmesh.conf"
chmod 644 "$work/pgmesh.conf"
first_start() { "$LIVE_BIN/pgmesh" start --wait 1min --config "$work/pgmesh.conf" --key "$work/mesh/operator/operator.key"; }
calls=$'--namespace shop delete pod -l pgmesh/cluster=live,pgmesh/role=port --wait=false\n--namespace shop annotate service live-rw pgmesh/term-'

start db1
must 'a cluster whose Service has had a primary starts' says 'its Service was reset' first_start
must 'it comes up' await 90 whole 0
expect 'a running cluster is not started again' refuses 'already been started' first_start
expect 'the routing was reset once' [ "$(cat "$work/log/kubectl.txt")" = "$calls" ]

http_start db1
sed "s|/application/password|$work/db1/password|" "$LIVE_ROOT/packaging/container/application.sh" >"$work/db1/application.sh"
on_host db1 setpriv --reuid=postgres --regid=postgres --init-groups env -C / "PATH=$PG_BIN:$PATH" "PGHOST=$work/db1" \
    PGMESH_APPLICATION_DATABASE=app PGMESH_APPLICATION_OWNER=app sh "$work/db1/application.sh" </dev/null >"$work/log/application.log" 2>&1 &
disown
put_secret() { echo "$1" | install -m 644 /dev/stdin "$work/db1/password.new" && mv "$work/db1/password.new" "$work/db1/password"; }
logs_in() { in_net db1 "$PG_BIN/psql" -XAtwc 'SELECT 1' "host=127.0.0.1 user=app password=$1" >/dev/null 2>&1; }

put_secret leaked
must 'the role gets the password of the Secret' await 30 logs_in leaked
put_secret second
must 'and its change' await 30 logs_in second
put_secret leaked
expect 'a rollback of the Secret is reported' await 30 grep -q 'was replaced earlier' "$work/log/application.log"
expect 'and does not bring the password back' eval 'logs_in second && ! logs_in leaked'
put_secret third
expect 'a new password is still set' await 30 logs_in third

# A rollback of the chart puts the former pg.pass on every server, which is no agreement of the operator's.
pass=$work/mesh/db1/pg.pass
has_logged() { grep -q "$1" "$work/log/db1.log"; }
cp "$pass" "$work/old.pass"
sed -i '/:pgmesh/s/$/new/' "$pass"
must "pgmesh's passwords are changed" await 30 has_logged 'role_repaired.*pgmesh_rewind'
sql db1 CHECKPOINT
crash db1
cat "$work/old.pass" >"$pass"
HOST_ENV[db1]=PGMESH_POD=live-db1-0
start db1
must 'a pod notices its former passwords' await 60 has_logged 'was replaced earlier'
expect 'and does not set them' never 12 has_logged password_returned
stop db1
HOST_ENV[db1]=''
start db1
expect 'the same server on a host does' await 60 has_logged password_returned
exit "$failed"
