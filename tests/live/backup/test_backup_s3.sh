#!/usr/bin/env bash
# pgBackRest with two repositories, of which the second is encrypted and on a real S3 server. As under systemd, the servers
# run as postgres, can write only to their own directories, and have the secrets only in their environment.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin backup_s3
. "$(dirname "$0")/../pgbackrest.sh"
weed=$("$LIVE_ROOT/tests/seaweedfs.sh") || { echo "ok $live_name # SKIP $weed"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
live_network
s3=${ADDRESS[wit1]}
secrets=(PGBACKREST_REPO2_S3_KEY=tester PGBACKREST_REPO2_S3_KEY_SECRET=s3-secret PGBACKREST_REPO2_CIPHER_PASS=cipher-secret)

mkdir -p "$work/s3/data"
must 'the S3 server has a certificate' logged openssl.txt openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
    -subj "/CN=$s3" -keyout "$work/s3/key.pem" -out "$work/s3/cert.pem"
echo '{"identities": [{"name": "tester", "credentials": [{"accessKey": "tester", "secretKey": "s3-secret"}],
    "actions": ["Admin", "Read", "Write", "List"]}]}' >"$work/s3/users.json"
(cd "$work/s3" && on_host wit1 "$weed" -logtostderr server -dir=data -ip="$s3" \
    -master.telemetry=false -master.electionTimeout=1s -master.volumeSizeLimitMB=200 -volume.max=30 -filer.localSocket=filer.sock -s3 \
    -s3.localSocket=s3.sock -s3.port.iceberg=0 -s3.config=users.json -s3.cert.file=cert.pem -s3.key.file=key.pem) </dev/null >"$work/log/s3.txt" 2>&1 &
disown

cat >"$work/sandbox" <<END
#!/bin/sh -e
mount --bind $work $work
for dir in \$1 mesh/\$1/state repository; do mount --bind $work/\$dir $work/\$dir; done
mount -o remount,bind,ro $work
shift
exec setpriv --reuid=postgres --regid=postgres --init-groups --no-new-privs --bounding-set=-all "\$@"
END
for name in db1 db2; do
    sed -i "s|^start-fast=y|&\ncompress-type=lz4\nrepo1-bundle=y\nrepo2-bundle=y\nrepo2-type=s3\nrepo2-path=/pg\nrepo2-s3-bucket=backups\\
repo2-s3-endpoint=$s3\nrepo2-s3-region=us-east-1\nrepo2-s3-uri-style=path\nrepo2-storage-port=8333\\
repo2-storage-ca-file=$work/s3/cert.pem\nrepo2-cipher-type=aes-256-cbc|" "$work/$name/pgbackrest.conf"
    HOST_ENV[$name]+=" ${secrets[*]} unshare --mount sh -e $work/sandbox $name"
done
# The S3 server shares the processors with the cluster, so a busy machine may cause a failover at any point.
on_primary() { sql "$(primary)" "$1"; } # SQL
run_backrest() { # command of pgBackRest...
    local name
    name=$(primary)
    logged backrest.txt in_net "$name" setpriv --reuid=postgres --regid=postgres --init-groups env -C / "${secrets[@]}" \
        "PGBACKREST_CONFIG=$work/$name/pgbackrest.conf" pgbackrest --stanza=orders "$@"
}
status_says() { pgmesh_as wit1 status | tr -s '\n ' ' ' | grep -E "$1" >/dev/null; }
make_bucket() { logged bucket.txt in_net wit1 curl -fsS --noproxy '*' -m 5 -X POST "http://$s3:8888/buckets/backups/"; }
is_archived() { [ "$(on_primary "SELECT last_archived_wal >= '$1' FROM pg_stat_archiver")" = t ]; } # segment
remove_from_s3() { # segment
    local file
    file=$(cd "$work/repository" && echo archive/orders/*/*/"$1"-*)
    run_backrest --repo=2 repo-get "$file" && logged bucket.txt in_net wit1 curl -fsS --noproxy '*' -m 20 -X DELETE "http://$s3:8888/buckets/backups/pg/$file" &&
        not run_backrest --repo=2 repo-get "$file"
}

must 'the cluster is created' live_init "${with_pgbackrest[@]}"
# As pgmesh-member installs it, the configuration belongs to root. A command that root runs trusts no other.
for name in db1 db2; do
    mkdir -p "$work/mesh/$name/state" && chown -R postgres: "$work/mesh/$name"
    find "$work/mesh/$name" -maxdepth 1 ! -name state ! -name '*.key' ! -name '*.pass' -exec chown root {} + -exec chmod g+rX {} +
done
start_all
must 'it comes up' await 90 whole 1
must 'the bucket is created' await 60 make_bucket
must 'the stanza is created in both repositories' await 60 run_backrest stanza-create
must 'the first repository gets a backup' run_backrest --repo=1 backup
on_primary 'CREATE TABLE orders AS SELECT generate_series(1, 100) AS id'

must 'backups to S3 are scheduled' logged schedule.txt pgmesh_as "$(primary)" backup schedule full --every 1d --now --test-every 7d \
    --command 'pgbackrest --stanza=orders --repo=2 --type=full backup'
must 'one succeeds' await 90 status_says 'Last good backup: [^(]* \(full, on db[12]\)'
# From here on, only a restore of the backup and its WAL from S3 can succeed.
rm -r "$work"/repository/backup/orders/2*F/bundle "$work"/repository/archive/orders/*/*/*.lz4
expect 'S3 has no plain text' not grep -rqa 'backrest-format' "$work/s3/data"
expect 'the standby proves it' await 90 status_says "Last proven restore: [^(]* \(full, on $(databases | grep -vx "$(primary)")\)"

on_primary 'INSERT INTO orders SELECT generate_series(101, 200)'
segment=$(on_primary 'SELECT pg_walfile_name(pg_switch_wal())')
must 'the new orders are archived' await 60 is_archived "$segment"
must 'and then only the first repository has them' remove_from_s3 "$segment"
target=$(on_primary 'SELECT clock_timestamp()')
on_primary 'DROP TABLE orders'
now=$(primary)
# The command runs pgBackRest itself, so it must be in the network of the primary's host.
must 'the cluster is restored' logged restore.txt in_net "$now" "$LIVE_BIN/pgmesh" restore --to "$target" --confirm live \
    --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/$now/state/control.sock" --node "$work/mesh/$now/node.conf" \
    --root-key "$work/mesh/root.key"
expect 'the table is back' await 30 eval '[ "$(on_primary "SELECT count(*) FROM orders" 2>/dev/null)" = 200 ]'
exit "$failed"
