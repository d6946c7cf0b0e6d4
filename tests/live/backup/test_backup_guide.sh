#!/usr/bin/env bash
# Types docs/guides/backup.md with real pgBackRest, from the set-up to the restore runbook's new cluster.
# LIMIT: 300
# DISK: pgmesh takes a folder below /dev for one of the system.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin backup_guide
guide docs/guides/backup.md
expect 'a test runs every block of the document' blocks_run "$GUIDE" "$0" "$LIVE_ROOT/tests/live/backup/test_backup_recipes.sh"
if [ "$PG_BIN" != /usr/lib/postgresql/15/bin ] || ! command -v pgbackrest >/dev/null; then
    echo "ok $live_name # SKIP it needs Debian's PostgreSQL 15 and pgBackRest"
    exit 0
fi
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
hosts_make
mkdir -p "$work/srv/backup"
for name in db1 db2; do at "$name" mount --bind "$work/srv" /srv; done

find_token() { token=$(grep -os -m 1 'pgmesh-join-1-[0-9a-f]*' "$work/log/$1.txt"); } # log
join_others() { # the log of init, its process
    must 'init prints a command for the other hosts' await 30 find_token "$1"
    guide docs/runbooks/restore.md
    step join db2 wit1
    must 'init ends' wait "$2"
    must 'the cluster is ready' await 120 is_ready
}
is_ready() { logged ready.txt at wit1 pgmesh ready; }
status_says() { at wit1 pgmesh status | tr -s '\n ' ' ' | grep -E "$1" >/dev/null; }
list_backups() { at db1 runuser -u postgres -- pgbackrest --stanza=orders info --output=json | jq -r '[.[0].backup[].type] | join(" ")'; }
is_archived() { [ "$(sql "$1" "SELECT last_archived_wal >= '$2' FROM pg_stat_archiver")" = t ]; } # member, segment

logged init.txt at db1 pgmesh init --open-root-key --start --cluster orders --out orders \
    --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1 &
join_others init $!
guide docs/start/quickstart.md
step operator db1
guide docs/guides/backup.md
sql db1 'CREATE TABLE orders AS SELECT generate_series(1, 100) AS id'

step configure db1 db2
step archive db1
at db2 sed -i 's,15/orders,15/main,' /etc/pgbackrest.conf
step restart db2
expect 'a standby that could not archive is reported' await 30 status_says 'db2: pgBackRest cannot archive'
expect 'with the remedy' grep -qF 'pg1-path=/var/lib/postgresql/15/orders' "$work/log/db2-pgmesh-node@db2.log"
step configure db2
must 'the cluster is ready once that is corrected' await 60 is_ready
step restart db1
must 'the cluster is ready' await 60 is_ready
now=$(serving)

step schedule db1
must 'the primary takes a backup' await 90 status_says "Last good backup: .* \(full, on $now\)"
step monitor wit1
expect 'it is listed' grep -qE "^ *full .* succeeded on $now" "$work/log/monitor.txt"
expect 'pgBackRest has one backup' [ "$(list_backups)" = full ]

sleep 1 # pgBackRest selects a backup that ended in an earlier second than the target.
sql "$now" 'INSERT INTO orders SELECT generate_series(101, 200)'
target=$(sql "$now" 'SELECT clock_timestamp()')
sql "$now" 'DROP TABLE orders'
must 'the mistake is archived' await 60 is_archived "$now" "$(sql "$now" 'SELECT pg_walfile_name(pg_switch_wal())')"

rule='host all all 10.0.0.0/8 scram-sha-256'
must 'a rule is added' logged hba.txt at db1 pgmesh hba add "$rule" --key orders/operator/operator.key
guide docs/runbooks/restore.md
step save db1
expect 'the parameters are saved' at db1 grep -q 'archive-push %p' parameters.before
step stop "$(other_than "$now")" "$now"
step stop-witness wit1
sed "s/2026-11-21 18:04:00+00/$target/" "$GUIDE" >"$work/guide.md"
GUIDE=$work/guide.md
step new-cluster db1 &
join_others new-cluster $!
for name in db1 db2; do
    expect "$name has the table as it was at that time" [ "$(sql "$name" 'SELECT count(*), max(id) FROM orders')" = '200|200' ]
done
step set-again db1
step unset db1 db2
expect 'the rule is cluster-wide again' [ "$(at wit1 pgmesh hba --output json | jq -r '.rules[]')" = "$rule" ]
is_cluster_wide() { at wit1 pgmesh show --output json | jq -e '[.parameters[].hosts[].state] | length == 6 and all(. == "in force")' >/dev/null; }
expect 'no server overrides a parameter' await 30 is_cluster_wide
guide docs/guides/backup.md
step schedule db1
expect 'the restored cluster is backed up' await 90 status_says 'Last good backup: .* \(full, on db1\)'
expect 'into the same stanza' [ "$(list_backups)" = 'full full' ]
exit "$failed"
