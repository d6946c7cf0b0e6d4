#!/usr/bin/env bash
# docs/start/adopt.md, as it stands there: Debian's cluster with settings in conf.d, TLS, an archive, and an application.  What worked before
# works after, after a failover, and on a standby that is added later.
# LIMIT: 240
# DISK: pgmesh takes a folder below /dev for one of the system.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin adopt
guide docs/start/adopt.md
expect 'a test runs every block of the document' blocks_run "$GUIDE" "$LIVE_ROOT/tests/live/setup/test_adopt.sh" "$LIVE_ROOT/tests/packages/test-adopted.sh"
if [ "$("$PG_BIN/postgres" --version | grep -o '[0-9]*' | head -n 1)" != 15 ] || ! command -v pg_createcluster >/dev/null ||
    ! command -v pgbackrest >/dev/null; then
    echo "ok $live_name # SKIP it is about Debian's PostgreSQL 15 and pgBackRest"
    exit 0
fi
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host db3 database ams 10.0.2.2
host wit1 witness lux 10.0.3.1
host app client - 10.0.9.1
hosts_make
hosts_linked

conf=/etc/postgresql/15/main
mkdir "$work/archive" "$work/repository" "$work/ca"
chown postgres: "$work/archive" "$work/repository"
for name in db1 db2 db3; do
    printf '%s\n' '[global]' "repo1-path=$work/repository" lock-path=/var/lib/pgbackrest/lock compress-level=1 '[main]' pg1-path=/var/lib/postgresql/15/main |
        at "$name" tee /etc/pgbackrest.conf >/dev/null
done
openssl req -new -x509 -days 2 -nodes -subj /CN=orders -keyout "$work/ca/key" -out "$work/ca/crt" 2>/dev/null
server_make() {
    at db1 bash -eu -s "$work" "$conf" <<'SH'
pg_createcluster 15 main
cat >>$2/conf.d/orders.conf <<CONF
listen_addresses = '*'          # for the application
ssl = on
max_connections = 300
shared_preload_libraries = 'pg_stat_statements'
log_min_duration_statement = 1s
archive_mode on
archive_command = 'pgbackrest --stanza=main archive-push %p && test ! -f "$1/archive/%f" && cp %p "$1/archive/%f"'
ssl_cert_file = '/etc/ssl/orders.crt'
ssl_key_file = '/etc/ssl/private/orders.key'
fsync = 'on'
CONF
install -m 644 "$1/ca/crt" /etc/ssl/orders.crt
install -o postgres -m 600 "$1/ca/key" /etc/ssl/private/orders.key
printf 'clerk, "chief clerk"\n' >$2/staff
cat >>$2/pg_hba.conf <<CONF
hostssl app app 10.0.0.0/8 scram-sha-256
hostssl app @staff 10.0.0.0/8 scram-sha-256
host app ldapuser 10.0.0.0/8 ldap ldapserver=ldap.example.net ldapbasedn="ou=people,ou=$(printf 'department%.0s' $(seq 30)),dc=example,dc=net" ldapsearchattribute=uid
host app peered 127.0.0.1/32 ident map=staff
CONF
echo 'staff anna peered' >>$2/pg_ident.conf
systemctl enable --now postgresql@15-main
cd /
runuser -u postgres -- psql -qc "CREATE ROLE app LOGIN PASSWORD 'change me'" -c 'CREATE DATABASE app OWNER app' \
    -c "ALTER SYSTEM SET work_mem = '7MB'"
pg_ctlcluster 15 main reload
runuser -u postgres -- pgbackrest --stanza=main stanza-create
SH
}
must "Debian's cluster runs, with an application's settings" logged make.txt server_make

# As the application does it: over TLS, by its password.
ask() { # name, statement
    PGPASSWORD='change me' in_net app psql -XAtqv ON_ERROR_STOP=1 -d "host=${ADDRESS[$1]} user=app dbname=app sslmode=verify-ca sslrootcert=$work/ca/crt connect_timeout=3" -c "$2"
}
works() { ask "$1" 'CREATE TABLE IF NOT EXISTS orders (id int); INSERT INTO orders VALUES (1)' 2>>"$work/log/ask.txt"; }
seen() { # name: what its users and its DBA rest on
    sql "$1" "SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings WHERE name IN ('max_connections', 'archive_mode',
        'archive_command', 'shared_preload_libraries', 'log_min_duration_statement', 'ssl', 'work_mem', 'shared_buffers', 'TimeZone', 'cluster_name')"
    sql "$1" "SELECT type, database, user_name, address, auth_method, error FROM pg_hba_file_rules WHERE 'app' = ANY (database)"
    sql "$1" "SELECT map_name, sys_name, pg_username, error FROM pg_ident_file_mappings WHERE map_name = 'staff'"
}
archives() { # name
    local file # of a record, for the current position may be the end of a segment that the server has never written
    file=$(sql "$1" "SELECT pg_walfile_name(pg_logical_emit_message(false, 'x', 'y'))") && sql "$1" 'SELECT pg_switch_wal()' >/dev/null &&
        await 20 test -s "$work/archive/$file"
}
must 'the application works' works db1
before=$(seen db1)
expect 'with all of its lines' [ "$(grep -c '^host' <<<"$before")" = 4 ]
expect 'and its archive' archives db1
postmaster=$(at db1 head -n 1 /var/lib/postgresql/15/main/postmaster.pid)

# A second cluster on the host: one must be named.
choose() { # what comes behind --adopt
    at db1 sh -c "pgmesh init --adopt ${1:-} --dry-run --cluster orders --out orders --member db1,database,fra,10.0.1.1" >"$work/log/choose.txt" 2>&1
}
at db1 pg_createcluster 15 other >/dev/null
expect 'of several servers none is taken unasked' eval 'not choose && grep -q "several PostgreSQL servers" "$work/log/choose.txt"'
expect 'and they are listed' grep -qE '15/main, 15/other \(stopped\)' "$work/log/choose.txt"
expect 'one is named' choose 15/other
expect 'or its data directory' choose /var/lib/postgresql/15/main/
expect 'one that is not there is refused' eval 'not choose 15/mian && grep -q "could not find PostgreSQL server \"15/mian\"" "$work/log/choose.txt"'
expect 'and another host' eval 'not at db1 pgmesh init --adopt 15/main --dry-run --cluster orders --out orders --member db2,database,fra,10.0.2.1 >"$work/log/choose.txt" 2>&1'
at db1 touch /var/lib/postgresql/15/other/standby.signal
expect 'a standby is refused' eval 'not choose 15/other && grep -q "cannot adopt 15/other: it is a standby" "$work/log/choose.txt"'
at db1 sh -c 'rm /var/lib/postgresql/15/other/standby.signal; cp /var/lib/postgresql/15/other/PG_VERSION /root/version; echo 13 >/var/lib/postgresql/15/other/PG_VERSION'
expect 'an old version, too' eval 'not choose 15/other && grep -q "cannot adopt 15/other: it runs PostgreSQL 13" "$work/log/choose.txt"'
at db1 sh -c 'cat /root/version >/var/lib/postgresql/15/other/PG_VERSION; rm /root/version'
at db1 sh -c "echo 'work_mem = lots of it' >>/etc/postgresql/15/other/postgresql.conf"
expect 'a file that PostgreSQL would refuse is, with its line' eval 'not choose 15/other && grep -q "postgresql.conf:[0-9]*: " "$work/log/choose.txt"'
at db1 sh -c "sed -i '\$d' /etc/postgresql/15/other/postgresql.conf && pg_dropcluster 15 other"

step look db1
said() { tr -s ' ' <"$work/log/$1.txt" | grep -qF -- "$2"; } # block, text
expect 'it prints what will be different' said look 'wal_log_hints off on'
expect 'and not what stays' not said look 'fsync on'
expect 'it names the folder that others need' said look "writes to $work/archive"
expect "and pgBackRest, with its repository" eval 'said look "WAL is archived with pgBackRest" && said look "$work/repository"'
expect 'and writes nothing' [ ! -e "$work/root/db1/orders" ]
step make db1
expect 'the key is in the folder of db2 alone' eval '[ -s "$work/root/db1/orders/db2/server.key" ] && [ ! -e "$work/root/db1/orders/db1/server.key" ]'
expect 'the server has noticed nothing' [ "$(at db1 head -n 1 /var/lib/postgresql/15/main/postmaster.pid)" = "$postmaster" ]
printed() { # does init print the commands of the document?
    local line
    while read -r line; do
        grep -qxF -- "    $line" "$work/log/make.txt" || { say "init does not print: $line"; return 1; }
    done < <(block "$GUIDE" start | grep .)
}
expect 'the next commands are printed' printed
at db1 mount -o bind,ro "$work/repository" "$work/repository" # as in a sandbox that was not opened
step start db1 &
starts=$!
must 'a repository that the service cannot write to is found' await 60 grep -qsF "ReadWritePaths=$work/repository " "$work/log/db1-pgmesh-node@db1.log"
expect 'before the server is stopped' [ "$(at db1 head -n 1 /var/lib/postgresql/15/main/postmaster.pid)" = "$postmaster" ]
at db1 umount "$work/repository"
must 'the adoption goes on when it is writable' wait "$starts"
say "$(grep 'was unavailable' "$work/log/start.txt")"
expect 'how long the restart took is told' grep -q 'it was unavailable for [0-9]* ms' "$work/log/start.txt"
expect "Debian's service will not start a second server" [ "$(at db1 cat $conf/start.conf)" = manual ]
must 'the cluster is whole' await 60 mesh_whole db1 1
expect 'the application works after' works db1
expect 'with the same settings and lines' [ "$(seen db1)" = "$before" ]
expect 'and the archive goes on' archives db1
for name in db1 db2; do
    sql "$name" "DO \$\$ BEGIN RAISE LOG 'logged by %', '$name'; END \$\$"
    expect "group adm reads the log of $name where Debian has it" \
        at "$name" setpriv --reuid=nobody --regid=adm --clear-groups grep -q "logged by $name" /var/log/postgresql/postgresql-15-main.log
done
change() { # set or unset, what
    logged change.txt at db1 pgmesh "$1" "$2" --key /root/orders/operator/operator.key
}
expect 'what was adopted can be changed for the whole cluster' change set log_min_duration_statement=3s
expect 'which is in force on both' eval '[ "$(sql db1 "SHOW log_min_duration_statement") $(sql db2 "SHOW log_min_duration_statement")" = "3s 3s" ]'
expect 'and taken back' change unset log_min_duration_statement
expect 'to what it was' eval '[ "$(seen db1)" = "$before" ]'

taken_over() { works "$1"; }
unplug db1
must 'db2 takes over, and the application works there' await 30 taken_over db2
expect 'with the same settings and lines' [ "$(seen db2)" = "$before" ]
expect 'and the same archive' archives db2
plug db1
must 'db1 follows' await 60 mesh_whole db2 1

votes() { mesh_status db1 | jq -e --arg n "$1" '.members[] | select(.name == $n) | .vote' >/dev/null; } # name
step more db1 &
adds=$!
printed_token() { grep -o 'pgmesh-join-1-[0-9a-f]*' "$work/log/more.txt" 2>/dev/null; }
must 'a command for one more database is printed' await 20 eval '[ -n "$(printed_token)" ]'
token=$(printed_token)
step more-join db3
must 'the first one ends' wait "$adds"
must 'one more database follows' await 60 mesh_whole db2 2
expect 'with the same settings and lines' [ "$(seen db3)" = "$before" ]
step vote db1
expect 'it votes' eval 'await 20 votes db3'
must 'it becomes the primary' await 30 logged switchover.txt at db3 pgmesh switchover --to db3 --key "$work/root/db1/orders/operator/operator.key"
expect 'and the application works there' await 20 works db3
expect 'with the same archive' archives db3

must 'all are whole' await 60 mesh_whole db1 2
must 'db1 is the primary once more' await 30 logged switchover.txt at db1 pgmesh switchover --to db1 --key /root/orders/operator/operator.key
must 'all are whole again' await 60 mesh_whole db1 2
guide docs/guides/leave.md
step leave db1
step leave-others db2 db3 wit1
expect 'without pgmesh db1 is what it was' eval 'await 20 works db1 && [ "$(seen db1)" = "$before" ]'
