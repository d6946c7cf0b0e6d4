#!/usr/bin/env bash
# Barman beside a cluster that moves: it streams WAL by the slot that node.conf names, as docs/guides/backup.md has it, and what it has recovers to
# the last row, over a switchover and a crash.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin barman
command -v barman >/dev/null || { echo "ok barman # SKIP there is no barman (packaging/install-deps.sh test)"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
home=$work/barman
install -d -o postgres "$home"
live_cluster --set slots=barman --set 'pg_hba=host all barman all trust' --set 'pg_hba=host replication streaming_barman all trust'
begin_with_db1 1
sql db1 'CREATE ROLE barman SUPERUSER LOGIN; CREATE ROLE streaming_barman REPLICATION LOGIN; CREATE TABLE t (x int)'

# The manual's lines, with the hosts of this test.
hosts=${ADDRESS[db1]},${ADDRESS[db2]}
{
    printf '[barman]\nbarman_user = postgres\nbarman_home = %s\nlog_file = %s/barman.log\n[orders]\ndescription = orders\npath_prefix = %s\n' "$home" "$home" "$PG_BIN"
    sed -n '/^    conninfo = /,/^$/s/^    //p' "$LIVE_ROOT/docs/guides/backup.md" | sed "s/db1.example,db2.example/$hosts/"
} >"$home/barman.conf"
must 'the manual has its lines' grep -q "^streaming_conninfo = host=$hosts" "$home/barman.conf"
barman() { (cd / && in_net app setpriv --reuid=postgres --regid=postgres --init-groups barman -c "$home/barman.conf" "$@") >>"$work/log/barman.txt" 2>&1; }
on_host app bash -c "cd /; while :; do setpriv --reuid=postgres --regid=postgres --init-groups barman -c $home/barman.conf receive-wal orders; sleep 1; done" </dev/null >"$work/log/receive.txt" 2>&1 &
disown

# Barman refuses a backup while its catalog of WAL is empty, so a segment counts only once it is filed.
has_wal() { # segment
    barman archive-wal orders
    [ -n "$(find "$home/orders" -path "*/wals/*" -name "$1")" ]
}
must 'it receives WAL' await 60 has_wal "$(segment db1)"
must 'it makes a backup' await 30 barman backup --immediate-checkpoint --wait orders
# Each backup that pgmesh repeats can make an older one expire, so only a failover may call for that.
has_good_backup() { [ "$(field db1 '.backup.last_success != null')" = true ]; }
withdraws() { grep -q 'no longer counts' "$work/log/$1.log"; } # name
must 'pgmesh schedules a backup' logged schedule.txt pgmesh_as db1 backup schedule full --every 7d --now --command true
must '... which succeeds' await 60 has_good_backup
insert() { sql "$1" "INSERT INTO t SELECT generate_series(1, 1000)"; }
insert db1
must 'the primary is moved' await 30 eval 'primary_is db2 || pgmesh_as db1 switchover --to db2 >/dev/null'
must 'both stand again' await 60 settled 1
insert db2
expect 'it goes on with the new primary' await 60 has_wal "$(segment db2)"
expect 'the backup stays good' never 8 withdraws db2
must 'the primary restarts in place, which is no switchover' logged restart.txt pgmesh_as db2 restart db2
must 'both stand once more' await 60 settled 1
crash db2
must 'db1 takes over' await 30 primary_is db1
insert db1
last=$(segment db1)
expect 'and with the next one after a crash' await 60 has_wal "$last"
expect 'that withdraws the backup' await 30 withdraws db1
start db2
expect 'barman check is content' await 60 barman check orders

recovered=$work/recovered
install -d -o postgres "$recovered"
must 'the backup is recovered' barman recover --target-tli latest orders latest "$recovered/data"
run_recovered() { as_postgres "$PG_BIN/pg_ctl" -s -w -t 60 -D "$recovered/data" -l "$recovered/server.log" -o "-c config_file=$recovered/data/postgresql.conf -c hba_file=$recovered/hba -c listen_addresses= -c unix_socket_directories=$recovered -c archive_mode=off -c hot_standby=off" "$1"; }
echo 'local all all trust' >"$recovered/hba"
must 'it starts' eval 'run_recovered start || { sed "s/^/# /" "$recovered/server.log"; false; }'
rows() { as_postgres "$PG_BIN/psql" -XAtq -h "$recovered" -U postgres -d postgres -c 'SELECT count(*) FROM t' 2>/dev/null; }
expect 'every row is there' await 30 eval '[ "$(rows)" = 3000 ]'
run_recovered stop
exit "$failed"
