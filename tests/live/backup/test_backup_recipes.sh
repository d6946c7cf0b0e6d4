#!/usr/bin/env bash
# Types the recipes of docs/guides/backup.md for a standby and for a repository host, with real pgBackRest and OpenSSH. Each recipe
# must give a backup at the first attempt, also right after a failover.
# DEEP
# LIMIT: 360
# DISK: pgmesh takes a folder below /dev for one of the system.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin backup_recipes
guide docs/guides/backup.md
if [ "$PG_BIN" != /usr/lib/postgresql/15/bin ] || ! command -v pgbackrest >/dev/null || [ ! -x /usr/sbin/sshd ]; then
    echo "ok $live_name # SKIP it needs Debian's PostgreSQL 15, pgBackRest and openssh-server"
    exit 0
fi
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
host repo client - 10.0.4.1
hosts_make
mkdir -p "$work/srv/backup"
for name in db1 db2; do at "$name" mount --bind "$work/srv" /srv; done

on() { logged commands.txt at "$1" sh -euc "$2"; } # host, commands
start_sshd() { on "$1" "mkdir -p /run/sshd; /usr/sbin/sshd -f /dev/null -h $work/host-key -o UsePAM=no -o PasswordAuthentication=no"; }
last_run() { mesh_status wit1 | jq -r ".backup.schedules[0].last_run | $1"; } # jq expression
has_ended() { [[ $(last_run '"\(.started_at) \(.state)"') == !("$1")\ @(succeeded|failed) ]]; } # start of the run before
is_postponed() { grep -q "backup_postponed.*timeline $2" "$work/log/$1-pgmesh-node@$1.log"; }    # primary, timeline
# A backup waits for the first checkpoint after a promotion, unless that is already complete.
backs_up() { # member on which it must run, [timeline that has just begun]
    local before timeline=${2:-}
    before=$(last_run .started_at)
    step run wit1
    if [ -n "$timeline" ]; then
        await 60 eval "is_postponed $1 $timeline || has_ended $before" && sql "$1" CHECKPOINT
    fi
    await 120 has_ended "$before" && [ "$(last_run '"\(.state) \(.member) \(.attempt)"')" = "succeeded $1 1" ] && return
    at "$1" tail -n 5 "/var/lib/pgmesh/$1/backup.log" | sed 's/^/# /'
    return 1
}
newest_backup() { at "$1" cat "$2/backup/orders/backup.info" | sed -n 's/^[0-9-]*F=//p' | tail -n 1 | jq -r "$3"; } # host, repository, jq expression
was_from_standby() { [ "$(newest_backup "$1" /srv/backup/pgbackrest '."option-backup-standby"')" = true ]; }
is_serving() { mesh_status wit1 | jq -e --arg name "$1" 'any(.members[]; .name == $name and .ready)' >/dev/null; }
dirty_buffers() { sql "$1" 'INSERT INTO filler SELECT generate_series(1, 60000)'; }
restores_last_row() { # primary
    sql "$1" "INSERT INTO filler VALUES (-1)" && on "$1" "pgmesh restore --to latest --beside
        runuser -u postgres -- psql -XAt -h /var/lib/postgresql/15/orders.beside -p 5432 -c 'SELECT min(n) FROM filler' | grep -x -- -1
        pgmesh restore --beside --remove" && sql "$1" 'DELETE FROM filler WHERE n < 0'
}

ssh-keygen -q -t ed25519 -N '' -f "$work/host-key"
ssh-keygen -q -t ed25519 -N '' -f "$work/user-key"
for name in db1 db2 repo; do
    must "$name has keys" on "$name" "usermod -p '*' postgres; cd ~postgres; rm -rf .ssh; mkdir -m 700 .ssh
        cp $work/user-key .ssh/id_ed25519; cp $work/user-key.pub .ssh/authorized_keys
        sed 's/^/* /' $work/host-key.pub >.ssh/known_hosts; chown -R postgres: .ssh"
    must 'and accepts logins' start_sshd "$name"
done
step ssh db1 db2 repo
step configure db1 db2
step standby-configure db1
sed 's/pg2-host=10.0.2.1/pg2-host=10.0.1.1/' "$GUIDE" >"$work/db2.md"
GUIDE=$work/db2.md step standby-configure db2
must 'a cluster is created' on wit1 "
    pgmesh init --open-root-key --cluster orders --out orders --lease-max 2s --member db1,database,fra,10.0.1.1 \
        --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1 \
        --set pg.archive_mode=on --set 'pg.archive_command=pgbackrest --stanza=orders archive-push %p'
    scp -pr orders/db1 root@db1: && scp -pr orders/db2 root@db2: && pgmesh-member add orders/wit1 --start"
for name in db1 db2; do must "$name starts" on "$name" "pgmesh-member add $name --start"; done
must 'the cluster is whole' await 90 mesh_whole wit1 1
GUIDE=$LIVE_ROOT/docs/start/quickstart.md step operator wit1
first=$(serving)
second=$(other_than "$first")
sql "$first" 'CREATE TABLE filler (n int)'
must 'the stanza is created' on "$first" 'runuser -u postgres -- pgbackrest --stanza=orders stanza-create'

step standby-schedule wit1
must 'the standby takes a backup' backs_up "$second"
expect 'of its own files' was_from_standby "$second"
dirty_buffers "$first"
crash "$first"
must 'the standby takes over' await 60 is_serving "$second"
must 'without a standby, the new primary takes a backup' backs_up "$second" 2
must 'the former primary starts again' eval 'start_sshd "$first" && on "$first" "systemctl start pgmesh-node@$first"'
must 'and follows' await 90 mesh_whole wit1 1
must 'it takes the next backup' backs_up "$first"
expect 'of its own files' was_from_standby "$first"
expect 'which restores to the last row' restores_last_row "$second"

step repository-servers db1 db2
step repository-host repo
step repository-schedule wit1
must 'the repository host takes a backup' backs_up "$second"
expect 'which restores to the last row' restores_last_row "$second"
dirty_buffers "$second"
must 'the cluster is still whole' await 60 mesh_whole wit1 1
unplug "$second"
must 'the primary is unplugged, and the other server takes over' await 60 is_serving "$first"
must 'the repository host takes another backup' backs_up "$first" 3
expect 'of the new timeline' [ "$(newest_backup repo /var/lib/pgbackrest '."backup-archive-start"[:8]')" = 00000003 ]
exit "$failed"
