#!/usr/bin/env bash
# `make ansible-example-test`: the README's way to production, with the example inventory. The laptop and the hosts have Debian 13, and
# the backups go to a real S3 server. The cluster then has a host replaced, takes the steps of a minor upgrade, and is rebuilt.
#
#     tests/packages/test-ansible-example.sh [CHAPTER...]          See ansible.sh for continuing after a failure.
#
# Needs what test-ansible.sh needs, and tests/seaweedfs.sh.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh
# shellcheck source=tests/packages/ansible.sh
. tests/packages/ansible.sh

hosts=(db1 db2 wit1 app1 laptop store)
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [wit1]=10.0.3.1 [app1]=10.0.1.9 [laptop]=10.0.9.9 [store]=10.0.9.1)
debian_release=trixie major=17
playbook=/root/pgmesh/packaging/ansible/site.yml packages=''
further_servers=(--behind "db1=${ADDRESS[db1]}" --behind "db2=${ADDRESS[db2]}" port=127.0.0.1:5432)

# ---- the laptop and the store ----

in_laptop() { # network namespace, [NAME=VALUE...] command...
    nsenter --net="$1" -- bash -c '. packaging/root.sh && in_root "$@"' bash "$scratch/laptop/root" "${@:2}" </dev/null | cat
}
on_laptop() { in_laptop "/run/netns/$prefix-laptop" "${ansible_environment[@]}" env -C /root/orders "$@"; }

start_store() {
    # shellcheck disable=SC2016
    sh -c 'echo 0 >"$1/cgroup.procs"; shift; exec "$@"' sh "$cgroup/store" nsenter --net="/run/netns/$prefix-store" -- \
        env -C "$scratch/s3" "$weed" -logtostderr server -dir=. -ip="${ADDRESS[store]}" -master.telemetry=false \
        -master.electionTimeout=1s -master.volumeSizeLimitMB=200 -volume.max=30 -filer.localSocket=filer.sock -s3 -s3.port=443 \
        -s3.localSocket=s3.sock -s3.port.iceberg=0 -s3.config=users.json -s3.cert.file=cert.pem -s3.key.file=key.pem \
        </dev/null >"$scratch/store.txt" 2>&1 &
    disown
}
has_bucket() {
    local curl=(nsenter --net="/run/netns/$prefix-store" -- curl -fs --noproxy '*' -m 5 -o /dev/null "http://${ADDRESS[store]}:8888/buckets/backups/")
    "${curl[@]}" || "${curl[@]}" -X POST
}

# A host trusts the store as it would a public one: once the role has installed ca-certificates.
customize_host() { install -D -m 644 "$scratch/s3/cert.pem" "$scratch/$1/root/usr/local/share/ca-certificates/store.crt"; }

begin() {
    local why
    why=$(possible) || { skip ansible "$why"; exit 0; }
    weed=$(tests/seaweedfs.sh) || { skip ansible "$weed"; exit 0; }
    prepare none
    ip -n "$prefix-store" link set lo up
    laptop=$scratch/laptop/root/root/orders keys=$laptop/keys
    mkdir -p "$laptop" "$scratch/laptop/root/usr/src/pgmesh" "$scratch/s3"
    packaging/source.sh "$laptop/../pgmesh"
}

# ---- questions ----

count_switchovers() { on wit1 pgmesh history --output json | jq '[.history[] | select(.kind == "switchover")] | length'; }
read_dashboard() { on_laptop curl --noproxy '*' -fsS --cacert keys/ca.crt -H 'Accept: text/html' "https://${ADDRESS[$1]}:8008/"; }

# ---- chapters ----

built() {
    must 'the laptop has GCC 16' with_network packaging/gcc.sh "$scratch/laptop/root/opt/gcc-16"
    must 'make ansible prepares the laptop' in_laptop "$PGMESH_MACHINE_NETWORK" DEB_BUILD_OPTIONS="${DEB_BUILD_OPTIONS:-}" \
        make -C /root/pgmesh ansible | tee "$scratch/make.txt" | sed -u '/^\(not \)\?ok /!s/^/# /'
    expect 'it shows its progress' says make 'compiled 100 of'
    expect 'and installs neither a PostgreSQL server nor LLVM' not grep -E '^Package: (postgresql-17|llvm.*)$' "$scratch/laptop/root/var/lib/dpkg/status"
}

described() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30 -subj "/CN=${ADDRESS[store]}" \
        -addext "subjectAltName=IP:${ADDRESS[store]}" -keyout "$scratch/s3/key.pem" -out "$scratch/s3/cert.pem" 2>/dev/null
    jq -n --arg secret "$passphrase 4" '{identities: [{name: "tester", credentials: [{accessKey: "tester", secretKey: $secret}],
        actions: ["Admin", "Read", "Write", "List"]}]}' >"$scratch/s3/users.json"

    make_vault "${three_passphrases[@]}" 's3_key: tester' "s3_secret: $passphrase 4"
    cp packaging/ansible/inventory.yml "$laptop/"
    edit_inventory -e "s/s3.example.org/${ADDRESS[store]}\n      repo1-s3-uri-style: path/" -e 's/keep_wal: 8GB/keep_wal: 256MB/'
}

started() {
    start_store
    boot_hosts db1 db2 wit1 app1
    must 'the store has its bucket' await 120 has_bucket
}

made() {
    must 'the cluster is made' played made
    expect 'only the drill has switched over' prints 2 count_switchovers
    expect 'PostgreSQL 17 has the parameters' prints '17|200' ask "SELECT left(current_setting('server_version'), 2), current_setting('max_connections')"
    expect 'and the commit library' prints true jq .commits_held <<<"$(status db1)"
    expect 'the application connects through PgBouncer' prints app ask_pooler 'SELECT current_user'
    expect 'the witness keeps WAL' has_status '.witness_log.listed'
    expect 'the store has a backup' has_backup
    expect 'the dashboard of a server has a certificate of the authority' quietly read_dashboard db1
    expect 'so has that of the witness' quietly read_dashboard wit1
    expect 'no secret is left behind, logged or printed' empty "$(find_secrets)"
    must 'the application makes its table' ask 'CREATE TABLE ledger (id bigint, server text, timeline text)'
}

compared() {
    must 'edits are previewed' played compared --check -e '{pgmesh_site: par, pgmesh_init_options: [--durability=async], pgmesh_user: own,
        pgmesh_parameters: {shared_buffers: 64MB}, pgmesh_upgrade: "", pgmesh_postgresql: "{{ 16 if ansible_facts.distribution else 0 }}"}'
    expect 'the plan has one step, and names what it cannot apply' plans compared \
        '"1. Set shared_buffers[^"]*", "Not applied: db1 has the site fra.*PostgreSQL 17, not 16.*durability=async, but.*also sets max_conn.*restart=true: shared_buffers'
}

limited() {
    must 'a new password is played without the primary' played limited --limit app1 -e '{pgmesh_users: {app: another}}'
    expect 'PgBouncer still admits the application' prints app ask_pooler 'SELECT current_user'
}

miscertified() {
    cp "$scratch"/s3/{cert,key}.pem "$laptop"
    expect "a stranger's certificate is refused" refuses miscertified 'is not valid under' \
        -e 'pgmesh_tls_ca=~/orders/keys/ca.crt pgmesh_tls_cert=~/orders/cert.pem pgmesh_tls_key=~/orders/key.pem'
}

replace_primary() {
    local lost
    lost=$(primary wit1)
    destroy "$lost"
    must 'the witness stands in for a lost host' await 120 has_status '.witness_log.stands_in'
    must 'one play replaces it, and edits the cluster' played replaced -e "pgmesh_replace=$lost" -e pgmesh_durability=strict \
        -e '{pgmesh_parameters: {work_mem: 32MB}}'
    expect 'the cluster is whole, with the standby and the witness in its sync set' whole 2
    expect 'and strict' has_status '.durability == "strict"'
    expect 'a parameter of the first play has changed' prints 32MB ask_pooler 'SHOW work_mem'
}
replaced() { under_writes replace_primary; }

patched() { under_writes upgrade_postgresql; }

lost() {
    power_off "$(find_standby)"
    must 'the witness stands in' await 60 has_status '.witness_log.stands_in'
    must 'the archive reaches its log' await 60 is_archived "$(on_primary 'SELECT pg_walfile_name(pg_switch_wal())')"
    must 'a last commit is wanted' ask 'CREATE TABLE last AS SELECT 42'
    TZ=Europe/Berlin date '+%F %T.%6N Europe/Berlin' >"$scratch/target"
    must 'and a later one is not' ask 'DROP TABLE last'
    destroy "$(primary wit1)"
    destroy "$(find_standby)"
}

# Prints for how long the restored server had been running when the application could first write.
knock() {
    local until=$((SECONDS + 1800))
    until ask_pooler 'INSERT INTO last VALUES (0); SELECT round(extract(epoch FROM now() - pg_postmaster_start_time()))' 2>/dev/null; do
        [ "$SECONDS" -lt "$until" ] && [ -d "$cgroup" ] || return 1
        sleep 1
    done
}

rebuilt() {
    knock >"$scratch/admitted.txt" &
    must 'the cluster is rebuilt, to a time with a zone name' played rebuilt -e "{pgmesh_restore: '$(cat "$scratch/target")'}"
    expect 'PgBouncer has admitted the application during the play' test -s "$scratch/admitted.txt"
    say "its first write began $(cat "$scratch/admitted.txt") s after PostgreSQL had started"
    expect 'nothing has switched over' prints 0 count_switchovers
    expect 'the cluster is still strict, although the inventory does not say so' has_status '.durability == "strict" and .witness_log.listed'
    expect 'it has the last commit before the target' prints 42 ask_pooler 'TABLE last ORDER BY 1 DESC LIMIT 1'
    expect 'no acknowledged row is missing' check_ledger
    expect 'there is a new backup' has_backup
    expect 'no secret is left behind, logged or printed' empty "$(find_secrets)"
}

settled() {
    must 'it is played again' played settled
    expect 'which changes nothing' changes_nothing settled
    expect 'as it has planned' plans settled 'Nothing needs to change'
}

begin
[ $# -gt 0 ] || set -- built described started made compared limited miscertified replaced patched lost rebuilt settled
for chapter; do "$chapter"; done
exit "$failed"
