#!/usr/bin/env bash
# `make ansible-test`: the role of packaging/ansible makes the cluster of the example's inventory, on four hosts that boot Debian 12's own
# systemd, in namespaces. It is played with mistakes, and again under writes. test-ansible-story.sh edits a running cluster.
#
#     tests/packages/test-ansible.sh           PACKAGES_BUILT=1: with the packages of the last run
#
# Needs root, cgroup v2, overlayfs, `make live-build` and packaging/install-deps.sh ansible.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh
# shellcheck source=tests/packages/ansible.sh
. tests/packages/ansible.sh

hosts=(db1 db2 wit1 app1 laptop)
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [wit1]=10.0.3.1 [app1]=10.0.1.9 [laptop]=10.0.9.9) # of the example

begin() {
    local name
    set_up
    cp packaging/ansible/inventory.yml "$laptop/"
    share_storage db1 /srv/backup
    share_storage db2 /srv/backup
    for name in db1 db2 wit1 app1; do
        boot_host "$name"
    done
}

refused() {
    expect 'without a passphrase nothing is made' refuses passphrase 'Set pgmesh_passphrase' -e pgmesh_passphrase=
    expect 'nor on some of the hosts' refuses limited 'these are missing: wit1' --limit db1,db2
    expect 'nor with a relay beside a database' refuses relay 'Only witnesses and observers can set pgmesh_relay' -e pgmesh_relay=true
    expect 'nor without a place for the keys' refuses keyless 'Set pgmesh_keys' -e pgmesh_keys=
    expect 'nothing is installed by then' not quietly on db1 sh -c 'command -v pgmesh'
    expect 'nor with a setting that does not exist' refuses setting leese -e '{"pgmesh_settings": ["leese=1s"]}'
    expect 'and there is no key by then' not test -e "$keys/root.key"
}

made() {
    must 'the cluster is made' played made
    expect 'it is whole' whole
    expect 'the play has ended with a drill' says made 'TASK [pgmesh : Show the result of the drill]'
    expect 'which has returned to the first primary' serves db1
    expect 'the root key is on the laptop' test -s "$keys/root.key"
    expect 'and no host has it, the key of the operator or that of the authority' empty "$(find_keys_on_hosts)"
    expect 'no secret is left behind, logged or printed' empty "$(find_secrets)"
    expect 'the laptop can ask the cluster' quietly on_laptop pgmesh ready --config "$keys/pgmesh.conf"
    expect 'the application connects to its local port, and verifies the server' prints app ask 'SELECT current_user'
    expect 'the parameters are in force' prints '200|16MB' ask "SELECT current_setting('max_connections'), current_setting('work_mem')"
    expect 'the rule admits no connection without TLS' not as_application psql -Xc '' 'host=localhost user=app sslmode=disable' 2>/dev/null
    expect 'the standby verifies the primary' prints t sql db2 "SELECT conninfo ~ 'sslmode=verify-full' FROM pg_stat_wal_receiver"
    expect 'the commit library is loaded' prints true jq .commits_held <<<"$(status db1)"
    expect 'there is a backup' has_backup
    expect 'and there are two schedules' prints 'diff full' jq -r '[.backup.schedules[].name] | sort | join(" ")' <<<"$(status db1)"
    expect 'pgBackRest archives the WAL' quietly as_postgres db1 env -C / pgbackrest --stanza=orders check
    expect 'the laptop opens the dashboard' quietly on_laptop curl --noproxy '*' -fsS -H 'Accept: text/html' "http://${ADDRESS[wit1]}:8008/"
    must 'the application makes its table' make_ledger
    further_servers=(--behind "db1=${ADDRESS[db1]}" --behind "db2=${ADDRESS[db2]}" port=127.0.0.1:5432)
}

repeated() {
    local before
    before="$(term) $(postmaster db1) $(cksum "$keys"/*.key)"
    must 'it is played again' played again
    expect 'and changes nothing' changes_nothing again
    expect 'the term, the server and the keys are the same' [ "$(term) $(postmaster db1) $(cksum "$keys"/*.key)" = "$before" ]
}

if command -v ansible-lint >/dev/null; then
    expect 'ansible-lint finds nothing' ansible-lint --offline -q packaging/ansible
else
    skip 'ansible-lint finds nothing' 'it is not installed'
fi
begin
refused
made
under_writes repeated
exit "$failed"
