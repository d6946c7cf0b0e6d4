#!/usr/bin/env bash
# `make packages-test`: a host that boots Debian 12's own systemd has Debian's PostgreSQL, with settings, TLS, an archive and an application.
# It is adopted and extended by the commands of docs/start/adopt.md, loses its power, and comes back. The application is asked after each step.
#
#     tests/packages/test-adopted.sh           with the packages that test-booted.sh has built
#
# Needs what test-booted.sh needs.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
. tests/lib/blocks.sh

pages=(docs/start/adopt.md docs/start/quickstart.md docs/guides/leave.md)
hosts=(db1 db2 db3 wit1 app1)
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [db3]=10.0.2.2 [wit1]=10.0.3.1 [app1]=10.0.9.1) # of those pages
declare -A UNIT=([db1]=pgmesh-node@db1 [db2]=pgmesh-node@db2 [db3]=pgmesh-node@db3 [wit1]=pgmesh-witness@wit1)
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh

# As people have it: Debian's own cluster, and nothing of pgmesh.
server_make() {
    typed db1 'apt-get install postgresql' >"$scratch/postgresql.txt" 2>&1 || return 1
    openssl req -new -x509 -days 2 -nodes -subj /CN=orders -keyout "$scratch/key" -out "$scratch/crt" 2>/dev/null
    install -m 644 "$scratch/crt" "$scratch/db1/root/etc/ssl/orders.crt"
    install -m 600 "$scratch/key" "$scratch/db1/root/etc/ssl/private/orders.key"
    on db1 bash -eu -s <<'SH' >"$scratch/server.txt" 2>&1
chown postgres /etc/ssl/private/orders.key
install -d -o postgres /srv/archive
cat >/etc/postgresql/15/main/conf.d/orders.conf <<CONF
listen_addresses = '*'
max_connections = 150
archive_mode = on
archive_command = 'test ! -f /srv/archive/%f && cp %p /srv/archive/%f'
ssl_cert_file = '/etc/ssl/orders.crt'
ssl_key_file = '/etc/ssl/private/orders.key'
CONF
echo 'hostssl app app 10.0.0.0/8 scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
echo "FLAVOUR = 'a b'" >>/etc/postgresql/15/main/environment
systemctl restart postgresql@15-main
cd /
runuser -u postgres -- psql -qc "CREATE ROLE app LOGIN PASSWORD 'change me'" -c 'CREATE DATABASE app OWNER app'
SH
}

rows=0
# The application writes a row, over TLS and by its password, and finds all that it has written before.
works() { # name
    local found
    found=$(PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- psql -XAtqv ON_ERROR_STOP=1 \
        -d "host=${ADDRESS[$1]} user=app dbname=app sslmode=verify-ca sslrootcert=$scratch/crt connect_timeout=3" \
        -c 'CREATE TABLE IF NOT EXISTS orders (id int)' -c 'INSERT INTO orders VALUES (1)' -c 'SELECT count(*) FROM orders' 2>>"$scratch/application.txt") || return 1
    rows=$((rows + 1))
    [ "$found" = "$rows" ] || { say "$found rows instead of $rows"; return 1; }
}
settings() { # name
    sql "$1" "SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings
        WHERE name IN ('max_connections', 'archive_mode', 'archive_command', 'ssl', 'shared_buffers', 'TimeZone')"
}
archives() { # name
    local file # of a record, for the current position may be the end of a segment that the server has never written
    file=$(sql "$1" "SELECT pg_walfile_name(pg_logical_emit_message(false, 'x', 'y'))")
    sql "$1" 'SELECT pg_switch_wal()' >/dev/null
    await 30 test -s "$scratch/$1/root/srv/archive/$file"
}
same() { # name: what its application and its DBA rest on
    expect 'with the same settings' [ "$(settings "$1")" = "$before" ]
    expect 'and the archive goes on' archives "$1"
}
votes() { status db1 | jq -e --arg n "$1" '[.members[] | select(.name == $n and .vote)] != []' >/dev/null; } # name

enable_own_service() { # unit, directory
    printf '[Service]\nUser=postgres\nEnvironment=PGDATA=%s\nExecStart=%s\n[Install]\nWantedBy=multi-user.target\n' \
        "$2" '/usr/lib/postgresql/15/bin/postgres' >"$scratch/db1/root/etc/systemd/system/$1.service"
    quietly on db1 systemctl enable "$1"
}

adopted() {
    local first name postmaster
    for name in db1 db2 db3 wit1; do
        must "$name boots" boot "$name"
    done
    must "Debian's PostgreSQL runs on db1, with an application" server_make
    must 'the application works' works db1
    before=$(settings db1)
    expect 'and so does the archive' archives db1
    step database-host /debs db1 db2 db3
    step witness-host /debs wit1
    for name in db2 db3; do
        on "$name" install -d -o postgres /srv/archive
    done
    postmaster=$(on db1 head -n 1 /var/lib/postgresql/15/main/postmaster.pid)
    step look /root db1
    expect 'the server has noticed nothing' [ "$(on db1 head -n 1 /var/lib/postgresql/15/main/postmaster.pid)" = "$postmaster" ]
    must 'two more services are enabled' eval 'enable_own_service same /etc/postgresql/15/main && enable_own_service other /srv/other'
    step join /root db1 &
    first=$!
    must 'it prints a command for the other hosts' await 60 quietly token_of join db1
    token=$(token_of join db1)
    must 'the application works while db1 waits' works db1
    step others /root db2 wit1
    must 'db1 goes on when they have joined' wait "$first"
    say "$(grep -o 'it was unavailable for [0-9]* ms' "$scratch/join-db1.txt")"
    must 'the cluster is whole' await 90 whole
    must 'the application works after' works db1
    same db1
    expect "with Debian's environment" on db1 sh -c 'tr "\0" "\n" <"/proc/$(head -n 1 /var/lib/postgresql/15/main/postmaster.pid)/environ" | grep -qx "FLAVOUR=a b"'
    expect "Debian's service is off" not quietly on db1 systemctl is-active postgresql@15-main
    expect 'and so is another that would start the server' not quietly on db1 systemctl is-enabled same
    expect "but not another server's" quietly on db1 systemctl is-enabled other
    on db1 rm /etc/systemd/system/other.service
    expect 'db1 has not been restarted again' [ "$(shows db1 NRestarts)" = 0 ]
}

extended() {
    local adds
    step more /root db1 &
    adds=$!
    must 'it prints a command for the new host' await 60 quietly token_of more db1
    token=$(token_of more db1)
    step more-join /root db3
    must 'the command ends' wait "$adds"
    members+=(db3)
    must 'one more database follows and confirms commits' await 90 whole 2
    expect 'it has no vote, since ams would have half of them' not votes db3
    expect 'which is said' grep -q 'would then no longer survive the loss of site ams' <(tr -s ' \n' ' ' <"$scratch/more-db1.txt")
    step vote /root db1
    must 'it has one now' await 20 votes db3
    must 'the cluster is whole with it' await 30 whole 2
    must 'the application works' works db1
}

failed_over() {
    local other
    power_off db1
    must 'without db1 the application works at another one' await 40 works_elsewhere
    other=$(primary db2)
    say "it is $other"
    same "$other"
    must 'db1 boots' boot db1
    must 'it follows' await 90 whole 2
    expect "and Debian's service has started no second server" not quietly on db1 systemctl is-active postgresql@15-main
    must 'the application still works' works "$other"
}
works_elsewhere() { works db2 || works db3; }

# The primary is a host that never had a Debian cluster. Afterwards it needs nothing of pgmesh.
left() {
    local name last
    last=$(primary)
    cp -a "$scratch/db1/root/root/orders" "$scratch/$last/root/root/"
    answer y
    must "$last leaves" succeeds "$last" "pgmesh-member leave $last --key orders/operator/operator.key"
    expect 'it is a plain Debian cluster' is_plain "$last"
    must 'the application works there' works "$last"
    for name in "${members[@]}"; do
        [ "$name" != "$last" ] || continue
        answer y
        step leave-others /root "$name"
        expect "nothing runs on $name" empty "$(on "$name" pgrep -l 'pgmesh|postgres' || :)"
    done
    must 'pgmesh is removed' succeeds "$last" 'apt-get purge "pgmesh*" && rm -r /etc/pgmesh /var/lib/pgmesh'
    power_off "$last"
    must "$last boots" boot "$last"
    expect 'Debian starts the server' await 60 is_plain "$last"
    expect 'the application still works' works "$last"
    same "$last"
    expect "with Debian's environment" on "$last" grep -qx "FLAVOUR = 'a b'" -r /etc/postgresql/15
}

if ! why=$(possible); then
    skip adopted "$why"
    exit 0
fi
must 'the packages are there, as test-booted.sh builds them' quietly deb "$work/deb" pgmesh
prepare
adopted
extended
failed_over
left
exit "$failed"
