#!/usr/bin/env bash
# The rows for a directory and for Barman in docs/runbooks/restore.md, with real OpenSSH: a new cluster has the last row that the
# archive received.  test_restore_listed.sh has the row for pgBackRest.
# DEEP
# LIMIT: 420
if [ -z "${OWN_MOUNTS:-}" ] && unshare --mount true 2>/dev/null; then
    OWN_MOUNTS=1 exec unshare --mount --propagation slave "$BASH" "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
live_begin restore_recipes
if [ -z "${OWN_MOUNTS:-}" ] || ! command -v barman >/dev/null || ! command -v barman-wal-restore >/dev/null || [ ! -x /usr/sbin/sshd ]; then
    echo "ok $live_name # SKIP it needs a mount namespace, barman, barman-cli and openssh-server (packaging/install-deps.sh test)"
    exit 0
fi
say "$(barman -v | head -n 1)"
member db1 database fra
member app observer -
manual=$LIVE_ROOT/docs/runbooks/restore.md
localize() { sed "s|/archive/|$work/archive/|g; s|/backup/2026-11-21|$work/backup/base|; s|20261121T030000|latest|"; }
cell() { grep "^| $1 |" "$manual" | cut -d '`' -f "$(($2 * 2))" | localize; } # row, column
install -d -o postgres "$work/archive" "$work/backup"
options=(--durability async --set lease=3s --primary db1)
live_cluster "${options[@]}" --set slots=barman --set 'pg_hba=host all barman all trust' --set 'pg_hba=host replication streaming_barman all trust' \
    --set 'pg_hba=local replication postgres peer' --set initdb_options=--wal-segsize=1 --set pg.archive_mode=on \
    --set "pg.archive_command=$(sed -n "s/^    pg.archive_command = '\(.*\)'$/\1/p" "$manual" | localize)"
sql db1 'CREATE ROLE barman SUPERUSER LOGIN; CREATE ROLE streaming_barman REPLICATION LOGIN'

# ---- Barman's host, and logins in both directions.  The mounts exist only in this test.

cover() { cat >"$work/${1##*/}" && chmod 644 "$work/${1##*/}" && mount --bind "$work/${1##*/}" "$1"; } # file
install -d -o barman "$work/barman"
cover /etc/barman.conf <<END
[barman]
barman_user = barman
barman_home = $work/barman
log_file = $work/barman/barman.log
[orders]
description = orders
path_prefix = $PG_BIN
$(sed -n '/^    conninfo = /,/^$/s/^    //p' "$LIVE_ROOT/docs/guides/backup.md" | sed "s/db1.example,db2.example/${ADDRESS[db1]}/")
END
printf '%s:*:::::::\n' barman postgres | cover /etc/shadow
cover /etc/ssh/ssh_config <<END
BatchMode yes
IdentityFile $work/key
UserKnownHostsFile $work/known_hosts
Host backup1
HostName ${ADDRESS[app]}
Host db1
HostName ${ADDRESS[db1]}
END
ssh-keygen -q -t ed25519 -N '' -f "$work/host-key"
ssh-keygen -q -t ed25519 -N '' -f "$work/key"
sed 's/^/* /' "$work/host-key.pub" >"$work/known_hosts"
chmod 644 "$work"/{key,key.pub,known_hosts}
mkdir -p /run/sshd
start_sshd() { # host
    on_host "$1" /usr/sbin/sshd -f /dev/null -h "$work/host-key" -o UsePAM=no -o PasswordAuthentication=no -o StrictModes=no \
        -o PidFile=none -o "AuthorizedKeysFile=$work/key.pub" </dev/null >>"$work/log/sshd.txt" 2>&1 &
    wait $!
}
must "Barman's host accepts logins" start_sshd app

as_barman=(setpriv --reuid=barman --regid=barman --init-groups env -C / barman)
barman() { in_net app "${as_barman[@]}" "$@" >>"$work/log/barman.txt" 2>&1; }
on_host app bash -c 'while :; do "$@" receive-wal orders; sleep 1; done' bash "${as_barman[@]}" </dev/null >"$work/log/receive.txt" 2>&1 &
disown

# ---- the backups, and then one row in a complete segment and one in an incomplete one

switch_wal() { sql db1 'SELECT pg_walfile_name(pg_switch_wal()) FROM txid_current()'; } # prints the segment
has_wal() { switch_wal >/dev/null && barman archive-wal orders && [ -n "$(find "$work/barman/orders/wals" -name '0000*' -type f 2>/dev/null)" ]; }
has_received() { [ "$(sql db1 "SELECT bool_or(write_lsn >= '$1') FROM pg_stat_replication")" = t ]; } # position
must 'Barman receives WAL' await 60 has_wal
must 'it takes a backup' await 60 barman backup --immediate-checkpoint --wait orders
must 'so does pg_basebackup' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -D "$work/backup/base" -c fast -N

sql db1 'INSERT INTO ledger VALUES (1)' app
must 'the directory has the first row' await 30 test -e "$work/archive/$(switch_wal)"
sql db1 'INSERT INTO ledger VALUES (2)' app
must 'Barman has the second' await 60 has_received "$(sql db1 'SELECT pg_current_wal_lsn()')"
crash db1

has_paid() { [ "$(sql db1 'SELECT id FROM ledger ORDER BY 1' app 2>/dev/null | xargs)" = "$*" ]; }
rebuild() { # row of the manual
    crash db1
    rm -rf "$work/mesh" "$work"/db1/data* "$work"/db1/.s.PG*
    start_sshd db1 && live_init "${options[@]}" --bootstrap restore --to latest --from "$(cell "$1" 1)" --set "pg.restore_command=$(cell "$1" 2)" &&
        start db1
}
MEMBERS=(db1) # Barman's host is no member of the new clusters.
must 'the cluster is rebuilt from the directory' rebuild 'A directory'
expect '... with the last row' await 60 eval 'has_paid 1 || has_paid 1 2'
must 'the cluster is rebuilt from Barman' rebuild Barman
expect '... with the last row' await 240 has_paid 1 2
exit "$failed"
