#!/usr/bin/env bash
# `make ansible-story-test`: a cluster from an inventory of version 0.3 is upgraded, gets everything else that the role offers, and is edited
# under writes. Ansible logs in as a user with sudo, and the certificate authority is the user's.
#
#     tests/packages/test-ansible-story.sh           PACKAGES_BUILT=1: with the packages of the last run
#
# Needs what test-ansible.sh needs.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh
# shellcheck source=tests/packages/ansible.sh
. tests/packages/ansible.sh

hosts=(db1 db2 db3 wit1 wit2 app1 laptop)
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [db3]=10.0.4.1 [wit1]=10.0.3.1 [wit2]=10.0.5.1 [app1]=10.0.1.9 [laptop]=10.0.9.9)

add_host() { edit_inventory "/^  vars:/i\\    $1"; } # line
state_of() { status wit1 | jq -r --arg n "$1" '[.members[] | select(.name == $n) | .state] | sort | join(" ")'; }
has_vote() { status wit1 | jq -e --arg n "$1" 'any(.members[]; .name == $n and .state == "up" and .vote)' >/dev/null; }
served_certificate() { # name
    as_application openssl s_client -starttls postgres -connect "${ADDRESS[$1]}:5432" </dev/null 2>/dev/null | openssl x509 -noout -serial
}
serves_other_certificate() { local now; now=$(served_certificate "$1") && [ "$now" != "$2" ]; } # name, serial number
digest() { on "$1" cksum "${@:2}"; }                                                          # name, file...

find_remains() { # name
    on "$1" sh -c 'pgrep -l "pgmesh|postgres"; find /etc/systemd/system -type l -name "pgmesh*@*"
        find /etc/pgbackrest /etc/pgmesh /var/lib/pgmesh* -name "*.key" -o -name "pgmesh-*.conf" 2>/dev/null
        grep -rlsE "PRIVATE KEY|:pgmesh_replication:" /etc/pgmesh /etc/ssl/pgmesh /var/lib/pgmesh* /var/lib/postgresql'
}

offer_later_version() {
    local name
    install -d -m 700 "$scratch/gnupg"
    GNUPGHOME=$scratch/gnupg must 'a repository is made' quietly packaging/repo.sh file:///later "$scratch/later" "$work"/ansible-next/*.deb
    GNUPGHOME=$scratch/gnupg gpgconf --kill gpg-agent
    for name in "${members[@]}" app1; do # From now on they know that repository alone.
        cp -R "$scratch/later" "$scratch/$name/root/"
        on "$name" sh -c 'rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*'
    done
    repository=(-e pgmesh_packages= -e pgmesh_repository=file:///later)
}

begin() {
    local name
    login='admin'
    set_up "pgmesh_passphrase: $passphrase"
    for name in db1 db2 db3; do
        share_storage "$name" /srv/backup
    done
    for name in db1 db2 wit1; do
        boot_host "$name"
    done
    cat >"$laptop/inventory.yml" <<'END'
pgmesh:
  hosts:
    db1:
      ansible_host: 10.0.1.1
      pgmesh_site: fra
    db2:
      ansible_host: 10.0.2.1
      pgmesh_site: ams
    wit1:
      ansible_host: 10.0.3.1
      pgmesh_site: lux
      pgmesh_role: witness
  vars:
    pgmesh_cluster: orders
    pgmesh_settings:
      - pg_hba=host all all 10.0.0.0/8 scram-sha-256
END
}

released_inventory() {
    chmod -x "$laptop/usr/bin/pgmesh" # That version did not need the command there.
    must 'an inventory of version 0.3 makes a cluster' played released
    expect 'it is whole' whole
    expect 'its keys are on the first host' on db1 test -s /root/orders/root.key
    expect 'no secret is left behind, logged or printed' empty "$(find_secrets)"
    must 'it is played again, without the passphrase' played released-again -e pgmesh_passphrase=
    expect 'and changes nothing' changes_nothing released-again
    chmod +x "$laptop/usr/bin/pgmesh"
    must 'the application gets its role' sql db1 "CREATE ROLE app LOGIN PASSWORD 'change me'" -c 'CREATE DATABASE app OWNER app'
    must 'and makes its table' make_ledger
}

take_over() {
    local before
    add_variables 'pgmesh_keys: ~/orders/keys'
    expect 'the role makes no new keys for a cluster that exists' refuses no-keys 'does not contain the keys of its cluster'
    mkdir -p "$keys"
    must 'the keys move to the laptop' mv "$scratch"/db1/root/root/orders/{root.key,operator} "$keys/"
    must 'the company has an authority' on_laptop openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=company -days 3650 \
        -keyout company.key -out company.crt 2>/dev/null
    boot_host app1
    add_host 'app1: {ansible_host: 10.0.1.9, pgmesh_site: par, pgmesh_role: application}'
    edit_inventory '/pgmesh_role: witness/a\      pgmesh_relay: true'
    add_variables 'pgmesh_tls: true' 'pgmesh_tls_ca: ~/company.crt' 'pgmesh_tls_ca_key: ~/company.key' 'pgmesh_tls_days: 100' \
        'pgmesh_dashboard: true' 'pgmesh_backup: {repo1-path: /srv/backup/pgbackrest}' 'pgmesh_users: {app: "{{ app_password }}"}' \
        'pgmesh_parameters: {work_mem: 16MB, jit: off, lock_timeout: 1min}'
    before=$(postmaster db1)
    expect 'backups need a restart, which the role does not do unasked' refuses no-restart '-e pgmesh_restart=true'
    expect 'so the primary still runs' prints "$before" postmaster db1
    must 'the same play goes on, with restarts' played taken-over -e pgmesh_restart=true
    expect 'the application verifies the server with the authority of the company' prints app ask 'SELECT current_user'
    expect 'which its host has got' cmp "$laptop/company.crt" "$scratch/app1/root/etc/ssl/pgmesh/orders/ca.crt"
    expect 'a backup is taken' await 120 has_backup
    expect 'there was no drill' not says taken-over 'TASK [pgmesh : Switch over and back]'
}

edit_and_renew() {
    local before serial key
    before="$(term) $(postmaster db1)" serial=$(served_certificate db1) key=$(digest db1 /etc/ssl/pgmesh/orders/db1.key)
    edit_inventory -e 's/work_mem: 16MB, jit: off, lock_timeout: 1min/work_mem: 32MB, jit: off, lock_timeout: null, max_connections: 120/' \
        -e '/pgmesh_settings:/a\      - standby_timeout=2s' -e 's/pgmesh_tls_days: 100/pgmesh_tls_days: 400/'
    add_variables 'pgmesh_tls_renew_days: 120' 'pgmesh_hba: [hostssl app app 10.0.1.0/24 scram-sha-256]' \
        'pgmesh_backup_schedules: {full: {cron: 0 3 * * *}, diff: null}'
    must 'the inventory is edited' played edited
    expect 'the plan has named each edit' plans edited \
        'issue a certificate.*standby_timeout.*Set work_mem.*Unset lock_timeout.*Add the rule.*schedules: full.*schedules: diff'
    expect 'one parameter is changed, and one unset' prints '32MB|0' ask "SELECT current_setting('work_mem'), current_setting('lock_timeout')"
    expect 'the play names the one that needs a restart' says edited 'pgmesh_restart=true: max_connections'
    expect 'node.conf has the setting' on db2 grep -qx "standby_timeout = '2s'" /etc/pgmesh/db2/node.conf
    expect 'the rule is in force' prints 1 on_primary "SELECT count(*) FROM pg_hba_file_rules WHERE type = 'hostssl' AND address = '10.0.1.0'"
    expect 'one schedule is changed, and one removed' prints '0 3 * * *' jq -r '.backup.schedules[].cron' <<<"$(status wit1)"
    expect 'the certificate that was about to expire is renewed' await 30 serves_other_certificate db1 "$serial"
    expect 'with the same key' prints "$key" digest db1 /etc/ssl/pgmesh/orders/db1.key
    expect 'nothing was restarted' [ "$(term) $(postmaster db1)" = "$before" ]
    before=$(digest db1 /etc/pgmesh/db1/node.conf)
    expect 'a mistyped setting is refused' refuses mistyped leese -e '{"pgmesh_settings": ["leese=1s"]}' --limit db1
    expect 'and node.conf is as it was' prints "$before" digest db1 /etc/pgmesh/db1/node.conf
    before=$(digest db1 /etc/pgbackrest/conf.d/pgmesh-orders.conf)
    expect 'so is a mistyped option of pgBackRest' refuses wrong-backup posx \
        -e '{"pgmesh_backup": {"repo1-path": "/srv/backup/pgbackrest", "repo1-type": "posx"}}'
    expect 'and its configuration is as it was' prints "$before" digest db1 /etc/pgbackrest/conf.d/pgmesh-orders.conf
}

add() {
    boot_host db3
    must 'the company issues a certificate for db3' on_laptop openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db3 -days 90 \
        -addext "subjectAltName=IP:${ADDRESS[db3]},DNS:localhost" -addext basicConstraints=CA:FALSE \
        -CA company.crt -CAkey company.key -keyout db3.key -out db3.crt 2>/dev/null
    add_host 'db3: {ansible_host: 10.0.4.1, pgmesh_site: par, pgmesh_tls_cert: ~/db3.crt, pgmesh_tls_key: ~/db3.key}'
    on db3 umount /srv/backup
    expect 'a new server without the backup repository is not started' refuses unshared 'All database servers need the same repository'
    power_off db3
    boot_host db3 # with the mount, and with a member that has never run
    members+=(db3)
    must 'the play is repeated' played added -e pgmesh_restart=true
    expect 'db3 has the data, and verifies the other servers' prints 't|t' sql db3 \
        "SELECT count(*) > 0, pg_read_file('/etc/pgmesh/db3/node.conf') ~ 'pg_tls = .verify-full' FROM ledger" -d app
    expect 'and has a vote' has_vote db3
    expect 'and the certificate that was supplied' prints "$(openssl x509 -in "$laptop/db3.crt" -noout -serial)" served_certificate db3
    expect 'the parameter that waited for a restart is in force' prints 120 ask 'SHOW max_connections'
}

replace() {
    local lost=db1 key
    key=$(digest "$lost" "/etc/pgmesh/$lost/member.key")
    destroy "$lost"
    expect 'an empty host does not replace a member unasked' refuses empty "-e pgmesh_replace=$lost"
    expect 'so its key is still valid' prints silent state_of "$lost"
    boot_host wit2
    add_host 'wit2: {ansible_host: 10.0.5.1, pgmesh_site: ber, pgmesh_role: witness}'
    add_variables "pgmesh_root_passphrase: $passphrase 1" 'pgmesh_tls_alt_names: [db.example.org]'
    edit_inventory "/^    $lost:/a\\      pgmesh_member_options: leese=1s"
    expect 'a replacement with a wrong option fails' refuses wrong-option leese -e "pgmesh_replace=$lost"
    expect 'which stops the play for the host that was to be added' prints '' state_of wit2
    expect 'and for all others' not says wrong-option 'Read node.conf'
    edit_inventory /leese/d
    must 'one play replaces a member and adds another' played replaced -e "pgmesh_replace=$lost"
    expect 'the added one has a vote' has_vote wit2
    expect 'the new member has another key' not prints "$key" digest "$lost" "/etc/pgmesh/$lost/member.key"
    expect 'and the vote' has_vote "$lost"
    expect 'and the name that has left the inventory, but that the application still verifies' \
        grep -q DNS:localhost <<<"$(openssl x509 -noout -ext subjectAltName -in "$scratch/$lost/root/etc/ssl/pgmesh/orders/$lost.crt")"
    expect 'the cluster is ready' is_ready
}

remove() {
    [ "$(primary wit1)" != db3 ] || must 'the primary moves' quietly on_laptop sh -c \
        "echo '$passphrase' | pgmesh switchover --to db1 --config $keys/pgmesh.conf --key-passphrase-file fd:0"
    edit_inventory '/^    db3:/d'
    power_off app1
    expect 'a play with an unreachable host fails' not play unlisted -e pgmesh_replace=db1
    expect 'neither a host that is missing from the inventory nor a leftover order to replace changes anything' changes_nothing unlisted
    expect 'the play says that the member stays' says unlisted 'unless pgmesh_remove names them: db3'
    boot_host app1
    members=(db1 db2 wit1)
    offer_later_version
    edit_inventory '/^    wit2:/d'
    power_off wit2
    must 'the member is removed when asked, and a dead one too' played removed -e pgmesh_remove=db3,wit2 "${repository[@]}"
    expect 'the living host has no service or secret left' empty "$(find_remains db3)"
    expect 'the play says that the dead one keeps its secrets' says removed 'wit2 was removed, but its host could not be cleaned'
    boot_host wit2
    must 'the play is repeated when it is back' played cleaned -e pgmesh_remove=db3,wit2 --limit wit1 "${repository[@]}"
    expect 'now it has none either' empty "$(find_remains wit2)"
    power_off wit2
    expect 'db3 has no vote' not has_vote db3
    expect 'its data is kept' on db3 test -s /var/lib/postgresql/15/orders/global/pg_control
    expect 'the cluster is whole' whole
    expect 'the newer version of the repository was not installed unasked' not prints "$next" version_of db1
    power_off db3
}

upgrade() {
    local name before
    before=$(term)
    must 'the newer version is installed when asked for' played upgraded "${repository[@]}" -e pgmesh_upgrade=true
    for name in "${members[@]}" app1; do
        expect "$name has it" prints "$next" version_of "$name"
    done
    expect 'also of the dashboard' prints "$next" version_of db2 pgmesh-http
    expect 'no failover: the term is the same' prints "$before" term
    expect 'no secret was left behind, logged or printed' empty "$(find_secrets)"
    expect 'and no host has a key of the laptop' empty "$(find_keys_on_hosts)"
}

begin
released_inventory
under_writes take_over
under_writes edit_and_renew
further_servers=("db3=${ADDRESS[db3]}:5432")
under_writes add
under_writes replace
under_writes remove
under_writes upgrade
exit "$failed"
