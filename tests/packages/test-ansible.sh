#!/usr/bin/env bash
# `make ansible-test`: the role of packaging/ansible makes the cluster of the example's inventory, on four hosts that boot Debian 12's own
# systemd, in namespaces, with backups on shared storage.
# It is played with mistakes, again under writes as a collection, without its witness, and with too few connections. PostgreSQL gets
# a minor upgrade. Then the role rebuilds the cluster after the loss of both servers. After edits are taken back, and after the rebuild,
# each member must equal the one that the first play made.
# test-ansible-story.sh edits a running cluster.
#
#     tests/packages/test-ansible.sh [CHAPTER...] PACKAGES_BUILT=1: with the packages of the last run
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
further_servers=(--behind "db1=${ADDRESS[db1]}" --behind "db2=${ADDRESS[db2]}" port=127.0.0.1:5432)

has_measured_outages() {
    on wit1 pgmesh history --output json | jq -e '[.history[] | select(.kind == "switchover") | .outage_ms] | length > 1 and all' >/dev/null
}
log_has() { status db1 | jq -e ".witness_log | $1" >/dev/null; } # condition

described() {
    cp packaging/ansible/inventory.yml "$laptop/"
    edit_inventory -e '/repo1-\(type\|s3\)/d; /keep_wal/d; /dashboard_tls/d' -e 's|/pgbackrest|/srv/backup/pgbackrest|'
}

started() {
    share_storage db1 /srv/backup
    share_storage db2 /srv/backup
    boot_hosts db1 db2 wit1 app1
}

previewed() {
    local before
    before=$(list_files)
    must 'a new cluster is previewed' played preview --check -e '{"pgmesh_team": "dba", "pgmesh_user": "app", "owner": "{{ pgmesh_user }}"}'
    expect 'the plan has its steps in order' plans preview 'install .*postgresql-15.*Create the cluster orders.*Set work_mem.*drill'
    expect 'and names the variable that nothing uses' plans preview 'no variable pgmesh_team'
    expect 'no file has changed' prints "$before" list_files
}

refused() {
    expect 'without a passphrase nothing is made' refuses passphrase 'Set pgmesh_operator_passphrase' -e pgmesh_operator_passphrase=
    expect 'nor on some of the hosts' refuses limited 'these are missing: wit1' --limit db1,db2
    expect 'nor with a relay beside a database' refuses relay 'Only witnesses and observers can set pgmesh_relay' -e pgmesh_relay=true
    expect 'nor without a place for the keys' refuses keyless 'Set pgmesh_keys' -e pgmesh_keys=
    expect 'nor with a mistyped variable' refuses variable 'no variable pgmesh_backups' -e pgmesh_backups=x
    expect 'nor with a secret that is a broken template' refuses template '!unsafe' -e '{"app_password": "change me {{"}'
    expect 'nor with a PostgreSQL that the hosts cannot get' refuses version "postgresql-17. Enable PGDG" -e pgmesh_postgresql=17
    edit_inventory 's/role: application/role: app/'
    expect 'nor with a wrong value on one host' refuses value 'pgmesh_role must be one of'
    edit_inventory 's/role: app/role: application/'
    expect 'nor with a setting that does not exist' refuses setting leese -e '{"pgmesh_settings": ["leese=1s"]}'
    expect 'nor with a time that has no zone' refuses zone 'has no time zone' -e pgmesh_restore=2020-01-01T10:00
    expect 'nothing is installed by then' not quietly on db1 sh -c 'command -v pgmesh'
    expect 'and there is no key by then' not test -e "$keys/root.key"
}

made() {
    must 'the servers will get the oldest minor version' hold_back_postgresql db1 db2
    must 'the cluster is made' played made
    expect 'it is whole' whole
    expect 'the play has ended with a drill' says made 'TASK [pgmesh : Show the result of the drill]'
    expect 'which has returned to the first primary' serves db1
    expect 'the outage of every switchover was measured' has_measured_outages
    expect 'the root key is on the laptop' test -s "$keys/root.key"
    expect 'and no host has it, the key of the operator or that of the authority' empty "$(find_keys_on_hosts)"
    expect 'no secret is left behind, logged or printed' empty "$(find_secrets)"
    expect 'the laptop can ask the cluster' quietly on_laptop pgmesh ready --config "$keys/pgmesh.conf"
    expect 'the application connects to its local port, and verifies the server' prints app ask 'SELECT current_user'
    expect 'and through PgBouncer' prints app ask_pooler 'SELECT current_user'
    expect 'the play has said what that version cannot do' says made 'does not support prepared statements'
    expect 'the parameters are in force' prints '200|16MB' ask "SELECT current_setting('max_connections'), current_setting('work_mem')"
    expect 'the rule admits no connection without TLS' not as_application psql -Xc '' 'host=localhost user=app sslmode=disable' 2>/dev/null
    # After a change of timeline, PostgreSQL 15.18 shows the value with its quotes.
    expect 'the standby verifies the primary' prints t sql db2 "SELECT conninfo ~ 'sslmode=.?verify-full' FROM pg_stat_wal_receiver"
    expect 'the commit library is loaded' prints true jq .commits_held <<<"$(status db1)"
    expect 'there is a backup' has_backup
    expect 'and there are two schedules' prints 'diff full' jq -r '[.backup.schedules[].name] | sort | join(" ")' <<<"$(status db1)"
    expect 'pgBackRest archives the WAL' quietly as_postgres db1 env -C / pgbackrest --stanza=orders check
    expect 'the laptop opens the dashboard' quietly on_laptop curl --noproxy '*' -fsS -H 'Accept: text/html' "http://${ADDRESS[wit1]}:8008/"
    must 'each member tells what is in force' note_fresh_cluster
    must 'the application makes its table' make_ledger
}

installed() {
    local file
    # Ansible treats a path with a dot differently.
    export ANSIBLE_COLLECTIONS_PATH=$work/collections
    rm -rf "$work/collections"
    file=$(packaging/collection.sh "$laptop")
    expect 'the collection asks for its dependencies' grep -q 'community.*dependency of pgmesh.cluster' \
        <<<"$(on_laptop ansible-galaxy collection install --offline "$file" 2>&1)"
    must 'it is installed from its file' quietly on_laptop ansible-galaxy collection install --no-deps "$file" 2>&1
    expect 'and from Git' quietly on_laptop ansible-galaxy collection install --no-deps --force -p from-git "git+file://$PWD#/packaging/ansible" 2>&1
    expect 'ansible-doc shows its variables' grep -q pgmesh_restore <<<"$(on_laptop ansible-doc -t role pgmesh.cluster.pgmesh 2>&1)"
    playbook=$laptop/site.yml packages=$work/deb
    sed -n 's/^    //p' packaging/ansible/README.md >"$playbook"
}

repeated() {
    local before
    mv "$keys/root.key" "$laptop/"
    before="$(term) $(postmaster db1) $(list_files)"
    must 'it is played again, without the root key' played again -e pgmesh_root_passphrase=
    expect 'and changes nothing' changes_nothing again
    expect 'as it has planned' plans again 'Nothing needs to change'
    expect 'a living cluster is not rebuilt' refuses alive 'a member is installed on db1, db2' -e pgmesh_restore=latest
    expect 'nor if the inventory has only an empty server' refuses elsewhere 'these are running: db1, db2' -e pgmesh_restore=latest \
        -e '{"pgmesh_name": "new-{{ inventory_hostname }}"}'
    must 'an edit is previewed' played edit --check -e pgmesh_keep_wal=64MB -e app_password=another -e '{"pgmesh_parameters": {"max_connections": 200, "work_mem": "1MB"}}'
    expect 'with exactly its steps' plans edit '"1. wit1: change keep_wal in node.conf", "2. Set work_mem = .1MB.", "3. [^"]*passwords: app" ]'
    expect 'the password and the parameter are the same' prints 16MB ask 'SHOW work_mem'
    expect 'so are the term, the server and the files' [ "$(term) $(postmaster db1) $(list_files)" = "$before" ]
    mv "$laptop/root.key" "$keys/"
}

# The witness has the only relay.
witnessless() {
    ip -n "$prefix-net" link set h-wit1 down
    power_off wit1
    edit_inventory 's/work_mem: .*MB/work_mem: 24MB/'
    expect 'a play fails while the witness is down' refuses witnessless 'Start, replace or remove wit1'
    expect 'but only after its edits' prints 24MB ask 'SHOW work_mem'
    boot_host wit1
    must 'the cluster is ready when it is back' await 120 is_ready
}

crowded() {
    local limit
    limit=$(ask 'SHOW max_connections')
    as_application timeout 900 pgbench -n -c $((limit - 15)) -t 1 -f - 'host=localhost user=app' <<<'SELECT pg_sleep(900)' &>/dev/null &
    must 'the sessions of an application degrade the cluster' await 90 eval '! is_ready && grep -q max_connections "$scratch/ready.txt"'
    edit_inventory "s/max_connections: .*/max_connections: $((limit + 50))/"
    must 'the restart that repairs this is not put off' played crowded -e pgmesh_restart=true
    expect 'the new limit is in force' prints $((limit + 50)) ask 'SHOW max_connections'
    serves db1 || must 'the primary returns' operate switchover --to db1 --yes
    must 'the cluster is ready' await 120 is_ready
}

edited() {
    edit_inventory -e 's|^    pgmesh_hba: .|&hostssl all reporter 10.0.9.0/24 scram-sha-256, |' -e '/work_mem:/a\      lock_timeout: 1min'
    add_variables 'pgmesh_durability: strict' 'pgmesh_settings:' '  - archive_within=30s' '  - scrub_every=7d' '  - standby_timeout=2s' \
        '  - pg.log_min_duration_statement=9s' '  - pg_hba=host all auditor 10.0.9.0/24 reject'
    must 'every kind of setting is edited' played edited -e app_password=another
    expect 'the standby differs from a fresh one in each' await 30 differs_in db2 'parameter lock_timeout' 'parameter log_min_duration_statement' \
        'option archive_within' 'option standby_timeout' 'durability durability:strict' 'rule'
    expect 'the former password is refused' not ask 'SELECT 1' 2>/dev/null
}

# The role leaves a parameter and a durability that the inventory does not name, so these two are named.
reverted() {
    cp "$scratch/fresh.yml" "$laptop/inventory.yml"
    edit_inventory '/work_mem:/a\      lock_timeout: null'
    must 'all edits are taken back' played reverted -e pgmesh_durability=sync -e pgmesh_restart=true
    expect_fresh "${members[@]}"
    expect 'the first password is accepted again' prints 'app app' echo "$(ask 'SELECT current_user') $(ask_pooler 'SELECT current_user')"
    serves db1 || must 'the primary returns' operate switchover --to db1 --yes
    must 'the cluster is ready' await 120 is_ready
}

patched() { under_writes upgrade_postgresql; }

stands_in() {
    add_variables 'pgmesh_keep_wal: 256MB'
    must 'the witness is told to keep WAL' played keep-wal
    must 'the primary counts on it' await 60 log_has '.listed and .obstacle == null'
    power_off db2
    must 'it stands in for a lost standby' await 60 log_has .stands_in
    expect 'a play does not wait for that standby' refuses degraded 'Start, replace or remove db2' --limit wit1
    must 'the archive reaches its log' await 60 is_archived "$(sql db1 'SELECT pg_walfile_name(pg_switch_wal())')"
}

recertified() {
    local own='pgmesh_tls_ca=~/chain.crt pgmesh_tls_ca_key=~/issuing.key pgmesh_tls_ca_passphrase='
    local name installed=/etc/ssl/pgmesh/orders/ca.crt
    must 'the company has an intermediate authority' on_laptop sh -ec 'exec 2>/dev/null
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=root -keyout root.key -out root.crt
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=issuing -CA root.crt -CAkey root.key -keyout issuing.key -out issuing.crt
        cat issuing.crt orders/keys/ca.crt >chain.crt'
    expect 'without its root, it is refused' refuses rootless 'up to its root. Nothing was changed' -e "$own"
    cat "$laptop/root.crt" >>"$laptop/chain.crt"
    must 'with it, a preview succeeds' played rooted --check -e "$own"
    expect 'and announces new certificates' plans rooted 'issue a certificate'

    for name in db1 db2; do on "$name" tee "$installed" <"$laptop/chain.crt" >/dev/null; done
    cp "$laptop/issuing.crt" "$laptop/chain.crt"
    expect 'nor can the root be taken from servers that have it' refuses uprooted 'up to its root. Nothing was changed' -e "$own"
    for name in db1 db2; do on "$name" tee "$installed" <"$keys/ca.crt" >/dev/null; done
}

rebuilt() {
    local authority
    authority=$(cksum "$keys/ca.crt")
    must 'a last commit is acknowledged' ask 'CREATE TABLE last AS SELECT 42'
    on db1 cat /etc/pgmesh/db1/pg.pass >"$scratch/former.pass"
    destroy db1
    destroy db2
    must 'the new servers will get the same minor version as the first' hold_back_postgresql db1 db2
    expect 'the cluster is not rebuilt unasked' refuses lost '-e pgmesh_restore=latest'
    expect 'nor from an empty repository' refuses no-backup 'finds no backup' -e pgmesh_restore=latest -e '{"pgmesh_backup": {"repo1-path": "/srv/none"}}'
    expect 'so the witness still runs' on wit1 systemctl is-active --quiet pgmesh-witness@wit1
    expect 'a target before the first backup fails' refuses too-early 'no base backup ended before' -e pgmesh_restore=2001-01-01T00:00:00Z
    must 'the play is repeated with another' played rebuilt -e pgmesh_restore=latest
    expect 'the cluster is ready' is_ready
    expect_fresh db1 db2
    expect 'the plan has listed only missing packages, and the backup' plans no-backup '"1. db1, db2: install[^"]*", "2. Check.*Take a first backup'
    expect 'the play shows the time that it has reached' grep -q '"msg": "restored the backup.*last transaction: 2' "$scratch/rebuilt.txt"
    expect 'and asks for a backup of the keys' says rebuilt 'Its root.key is new'
    expect 'no acknowledged row is missing' check_ledger
    expect 'the application finds the commit that only the witness had' prints 42 ask 'TABLE last'
    expect 'with the authority that it knew' prints "$authority" cksum "$keys/ca.crt"
    expect 'there is a new backup' has_backup
    expect 'the old keys are kept' test -s "$keys"/lost-*/root.key
    expect 'the decrypted log is not' empty "$(find "$keys" "$scratch"/db?/upper -name '*witness.wal')"
    expect 'no secret is left behind, logged or printed' empty "$(find_secrets)"
    expect 'a leftover pgmesh_restore is refused' refuses leftover 'omit the variable' -e pgmesh_restore=latest
    must 'the rebuilt cluster is played again' played settled
    expect 'which changes nothing' changes_nothing settled
    edit_inventory /pgmesh_keep_wal/d
    must 'the witness log leaves the inventory' played logless
    expect_fresh "${members[@]}"
}

# The collection has pgmesh's release notes, and its version, which is below 1.0.
linted() {
    command -v ansible-lint >/dev/null || { skip 'ansible-lint finds nothing' 'it is not installed'; return; }
    expect 'ansible-lint finds nothing' ansible-lint --offline -q -x 'galaxy[no-changelog],galaxy[version-incorrect]' packaging/ansible
}

set_up "${three_passphrases[@]}"
[ $# -gt 0 ] || set -- linted described started previewed refused made installed recertified repeated witnessless crowded edited reverted patched stands_in rebuilt
for chapter; do
    case $chapter in
        repeated | stands_in) under_writes "$chapter" ;;
        *) "$chapter" ;;
    esac
done
exit "$failed"
