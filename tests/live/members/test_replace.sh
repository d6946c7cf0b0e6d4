#!/usr/bin/env bash
# docs/runbooks/replace-host.md, as it is written. Under strict durability the only standby is lost while it is in the sync set
# and has granted the lease. An empty host replaces it at the same address, and the old one comes back with its key and its
# data. Then the witness is replaced at another address, and the two new members elect a primary.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin replace
guide docs/runbooks/replace-host.md
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
host new2 client ams 10.0.2.9
host new3 client lux 10.0.3.2
host app client - 10.0.9.1
hosts_make
hosts_linked
keys=(--root-key orders/root.key --key orders/operator/operator.key)

shows() { jq -en "input | $1" >/dev/null 2>&1 < <(mesh_status db1); } # jq condition
find_token() { token=$(grep -so 'pgmesh-join-1-[^ @]*' "$work/log/$1.txt"); } # block
replace_by() {                                                                # block, new host
    step "$1" db1 &
    local command=$!
    must 'it prints a line for the new host' await 20 find_token "$1"
    step join "$2"
    must 'and the command ends' await 60 is_over "$command"
    wait "$command"
}

must 'a cluster is created' logged init.txt at db1 sh -ec "
    pgmesh init --open-root-key --cluster orders --out orders --durability strict --lease-max 1500ms --set bin_dir=$PG_BIN \
        --set 'pg_hba=host all app 10.0.0.0/8 trust' \
        --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1,priority=70 --member wit1,witness,lux,10.0.3.1
    scp -pr orders/db2 root@10.0.2.1: && ssh root@10.0.2.1 'pgmesh-member add db2 --start'
    scp -pr orders/wit1 root@10.0.3.1: && ssh root@10.0.3.1 'pgmesh-member add wit1 --start'
    pgmesh-member add orders/db1 --start"
must 'and is whole' await 90 mesh_whole db1 1
expect 'an installed vote file has left its directory' test ! -e "$work/root/db2/db2/state/store"
must 'the application makes its table' make_ledger db1
must 'and writes' writer_start app --every-ms 20

# Configuration management keeps a file of rules on every host, but has not reached the new one yet.
at db1 sh -c "echo leaver >/etc/admins && printf 'host all @/etc/admins 10.0.0.0/8 trust' >/etc/rules.conf"
at db1 sh -c "echo 'pg_hba_file = /etc/rules.conf' >>/etc/pgmesh/db1/node.conf"
# The first server also has rules of its own, as if it had been added like an adopted one.
at db1 sh -c "echo 'host all veteran 10.0.0.0/8 trust' >/etc/pgmesh/db1/adopted_hba.conf"

expect 'a running member is not replaced' refuses 'cannot replace db2: it is running' at db1 timeout 20 pgmesh member replace db2 "${keys[@]}"
spec=db2,database,ams,10.0.2.1
expect 'nor is its old directory handed out again' logged again.txt at db1 timeout 30 pgmesh member add "$spec" "${keys[@]}" --start --out orders/db2
crash db2
must 'db2 is lost, and still synchronous' await 20 shows '.sync.members == ["db2"] and any(.members[]; .name == "db2" and .heard_ms > 2000)'
expect '"member add" points to the command' refuses 'pgmesh member replace db2' at db1 timeout 20 pgmesh member add "$spec" "${keys[@]}" --like /etc/pgmesh/db1 --start
expect 'also beside the directory that init created' refuses 'pgmesh member replace db2' at db1 timeout 20 pgmesh member add "$spec" "${keys[@]}" --start --out orders/db2
expect 'so does "member invite"' refuses 'pgmesh member replace db2' at db1 timeout 20 pgmesh member invite "$spec" "${keys[@]}"
expect 'and "readmit"' refuses 'pgmesh member replace db2' at db1 timeout 20 pgmesh readmit db2
expect 'the root key is required' refuses 'the root key is required' at db1 timeout 20 pgmesh member replace db2
expect "another member's address is refused" refuses 'db1 already uses that address' at db1 timeout 20 pgmesh member replace db2 10.0.1.1 "${keys[@]}"
expect 'none of this has revoked it' shows 'all(.members[]; .state != "revoked")'

expect 'the command is interrupted' not logged cut.txt at db1 timeout --preserve-status -s INT 3 pgmesh member replace db2 --root-key orders/root.key
expect 'the old member keeps its place in the quorum' shows '.voters == ["db1", "db2~2", "wit1"]'
expect 'and the status says what is left to do' eval 'grep -q "replacement is not finished" <(at db1 pgmesh status)'
must "the primary's service restarts meanwhile" at db1 systemctl restart pgmesh-node@db1
must 'and runs PostgreSQL with a revoked standby in its set' await 60 shows 'any(.members[]; .name == "db1" and .postgres == "primary")'

# The two hosts swap addresses.
in_net db2 sh -c 'ip addr flush dev eth0 && ip addr add 10.0.2.8/16 dev eth0'
in_net new2 sh -c 'ip addr flush dev eth0 && ip addr add 10.0.2.1/16 dev eth0'
replace_by replace new2
must 'the cluster is whole again' await 60 mesh_whole db1 1
expect 'with one db2, which votes and has its priority' shows '(.voters | sort) == ["db1", "db2", "wit1"] and
    ([.members[] | select(.name | startswith("db2"))] | length == 1 and .[0].id == 5 and .[0].priority == 70)'
expect 'writes flow' await 20 writes_flow
admits_leaver() { [ "$(sql new2 "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{leaver}'")" = "$1" ]; } # number of rules
expect 'the new db2 has the shared rule' admits_leaver 1
expect 'from a copy, as "join" has said' grep -q '^Warning: db2 reads the copy .*/etc/rules.conf' "$work/log/join.txt"
at new2 sh -c "cp /etc/pgmesh/db2/pg_hba.conf /root/rules && echo 'host all all 10.0.0.0/8 trsut' >>/etc/pgmesh/db2/pg_hba.conf"
expect 'an error in that copy is found there' refuses '/etc/pgmesh/db2/pg_hba.conf:' at new2 pgmesh config check /etc/pgmesh/db2/node.conf
at new2 cp /root/rules /etc/pgmesh/db2/pg_hba.conf
at new2 sh -c "echo 'host all leaver 10.9.0.0/16 trust' >>/etc/pgmesh/db2/pg_hba.conf"
sql new2 'SELECT pg_reload_conf()' >/dev/null
expect 'and follows an edit of its copy' await 10 admits_leaver 2
at new2 sh -c ': >/etc/rules.conf'
sql new2 'SELECT pg_reload_conf()' >/dev/null
expect 'until the shared file arrives without it' await 10 admits_leaver 0
admits_veteran() { [ "$(sql new2 "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{veteran}'")" = "$1" ]; } # number of rules
expect 'the adopted rule is still there' admits_veteran 1
at new2 sh -c ': >/etc/pgmesh/db2/adopted_hba.conf'
sql new2 'SELECT pg_reload_conf()' >/dev/null
expect 'until it is removed from its own file' await 10 admits_veteran 0
persons() { jq -en "input | $1" >/dev/null < <(at db1 pgmesh operator list --output json); } # jq condition
expect 'the root key alone did that, and its temporary admins are revoked' persons \
    '[.persons[] | select(.revoked | not) | .name] == ["operator"] and (.persons | length) >= 4 and (.two_persons | not)'
expect 'the old slot is dropped' await 30 eval '[ "$(sql db1 "SELECT string_agg(slot_name, chr(32)) FROM pg_replication_slots")" = pgmesh_5 ]'

at db2 sh -c 'echo "listen = 10.0.2.8:7400" >>/etc/pgmesh/db2/node.conf; echo "pg_listen = 10.0.2.8" >>/etc/pgmesh/db2/node.conf'
at db2 systemctl start pgmesh-node@db2
expect 'the old host comes back, and its key is refused' await 30 shows '.counters.refused_key > 0'
expect 'it hears nobody' logged old.txt jq -e 'all(.members[]; .name == "db2" or .state == "never")' <(mesh_status db2)

has_log() { shows '.witness_log | .listed and .size_bytes == 67108864'; }
at wit1 sh -c "echo 'keep_wal = 64MB' >>/etc/pgmesh/wit1/node.conf && systemctl reload pgmesh-witness@wit1"
must 'the witness gets a log' await 30 has_log
crash wit1
must 'the witness is lost' await 20 shows 'any(.members[]; .name == "wit1" and .heard_ms > 2000)'
at db1 sh -c "echo 'key = /root/orders/operator/operator.key' >>/etc/pgmesh/pgmesh.conf"

# On a host without a member, the command can only revoke the old key and print what is left to do.
replaces_from_afar() { # exit status, directory, environment...
    local status=0
    logged "$2.txt" at db1 nsenter --net="/proc/$$/ns/net" env "${@:3}" pgmesh member replace wit1 "${keys[@]}" --out "$2" || status=$?
    [ "$status" = "$1" ] && at db1 test -s "$2/member.key"
}
expect 'an unfinished replacement exits with 1' replaces_from_afar 1 afar
expect 'and says so' grep -q 'replacement of wit1 is not finished' "$work/log/afar.txt"
expect 'the Ansible role, which finishes it, sees no failure' replaces_from_afar 0 afar PGMESH_KEY_CACHE=off PGMESH_OPERATOR_KEY= COLUMNS=1000

before=$(at db1 pgmesh operator list --output json | jq '.persons | length')
replace_by elsewhere new3
expect 'the new witness has a log too' await 30 has_log
expect 'with an operator key, no admin is added' persons "(.persons | length) == $before"
must 'the cluster is ready for a failover' await 30 logged ready.txt at db1 pgmesh ready
step verify db1

crash db1
must 'the two new members elect db2' await 30 eval '[ "$(in_recovery new2)" = f ]'
expect 'while the old db2 is no primary' eval '[ "$(in_recovery db2)" != f ]'
at db1 systemctl start pgmesh-node@db1
must 'db1 follows the new db2' await 60 mesh_whole new2 1
must 'and writes flow there' await 20 writes_flow
writers_stop
expect 'every acknowledged row is there, one primary at a time' nothing_lost new2

must 'a removal succeeds' logged remove.txt at db1 pgmesh member remove wit1 "${keys[@]}" </dev/null
expect 'after a warning' grep -q 'this reduces fault tolerance' "$work/log/remove.txt"
expect 'and the status says so afterwards' await 10 eval 'grep -q "no fault tolerance: with 2 voters" <(at db1 pgmesh status)'

# docs/runbooks/lost-key.md, on a host that has never had an operator key. Nobody types a passphrase here.
at new2 mkdir orders
cp -p "$work/root/db1/orders/root.key" "$work/root/new2/orders/"
lost_key() { block "$LIVE_ROOT/docs/runbooks/lost-key.md" "$1" | sed 's/--out /--no-passphrase &/' >"$work/log/$1.sh" && logged "$1.txt" at new2 bash -eu "$work/log/$1.sh"; }
must 'the root key alone replaces a lost operator key' lost_key renew
expect 'the new key is found and accepted' await 20 logged pause.txt at new2 pgmesh pause
expect 'the old one is refused' await 20 refuses 'does not belong to an operator' at db1 timeout 20 pgmesh resume
at new2 rm .config/pgmesh/operator.key
must 'a key under another name does the same' lost_key another
expect 'and is the only admin' await 20 logged resume.txt at new2 pgmesh resume
