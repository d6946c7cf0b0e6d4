#!/usr/bin/env bash
# No restore can change the live files or fill their disk, and commands that do no harm still work. The restores run under
# the system call filter of the packaged unit.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin restore_wall
member db1 database fra "wal_dir=$work/disks/wal"
archive=$work/archive base=$work/store/base space=$work/disks/fast
mkdir "$work/db1" && mount -t tmpfs -o size=1g,mode=755 none "$work/db1"
install -d -o postgres -m 700 "$archive" "$work"/{store,logs,disks} "$space"
install -m 755 "$(dirname "$0")/careless.pl" "$work/careless"
live_cluster --durability async --set pg.archive_mode=on --set initdb_options=--wal-segsize=1 --set pg.wal_level=logical \
    --set 'pg_hba=local replication postgres peer' --set "pg.restore_command=cp $archive/%f %p" \
    --set "pg.external_pid_file=$work/logs/server.pid" --set "pg.archive_command=cp %p $archive/%f.part && mv $archive/%f.part $archive/%f"

unit=$LIVE_ROOT/packaging/systemd/pgmesh-node@.service
grep -v landlock "$unit" >"$work/old.service"
restore() {
    logged restore.txt in_net db1 ${unit:+python3 "$LIVE_ROOT/tests/live/restore/unit_filter.py" "$unit"} "$LIVE_BIN/pgmesh" restore \
        --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock" --node "$work/mesh/db1/node.conf" "$@"
}
said() { tr -s '\n ' ' ' <"$work/log/restore.txt" | grep -qF -- "$1" || { sed 's/^/# /' "$work/log/restore.txt"; return 1; }; }
restores() { restore --to latest "$@" || said 'no error'; }
refuses_restore() { ! restore --to latest --dry-run --from "$2" && said "$1"; } # words, command
without_landlock() { unit=$work/old.service "$@"; }
as_root() { unit='' "$@"; } # The filter forbids mounts and new privileges.
has_payments() { [ "$(sql db1 'SELECT count(*) FROM payment')" = 1000 ]; }

sql db1 "CREATE TABLESPACE fast LOCATION '$space'"
sql db1 'CREATE TABLE payment TABLESPACE fast AS SELECT generate_series(1, 1000)'
sql db1 "SELECT FROM pg_create_logical_replication_slot('feed', 'pgoutput')"
oid=$(sql db1 "SELECT oid FROM pg_tablespace WHERE spcname = 'fast'")
must 'a base backup is taken' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -D "$base" -T "$space=$work/store/fast" -c fast -X none -N
fetch="cp -a $base/. %d && rm -rf $work/store/new && cp -a $work/store/fast $work/store/new && ln -sfn $work/store/new %d/pg_tblspc/$oid"

# ---- what must keep working

expect 'a command can replace its directory, and write its log' restores --dry-run --from "rm -r %d && $fetch && date >$work/logs/tool.log"
expect 'without Landlock, a command that moves the tablespace runs' without_landlock restores --dry-run --from "$fetch"
expect '... and so does one that uses ssh' restores --dry-run --from "ssh -V && $fetch"
with_restore_command() { echo "$fetch && echo \"restore_command = '$1 && cp $archive/%%f %%p'\" >>%d/postgresql.auto.conf"; }
expect 'restore_command can use ssh' restores --dry-run --from "$(with_restore_command 'ssh -V')"
can_sudo="grep -qx $(grep NoNewPrivs /proc/self/status | tr '\t' .) /proc/self/status"
expect 'as root, a command can create files next to the live ones, and gain privileges' as_root restores --dry-run \
    --from "$can_sudo && date >$work/disks/tool.log && cp -a $base/. %d && for l in %d/pg_tblspc/*; do cp -aL \$l $space/new && ln -sfn $space/new \$l; done"
rm -rf "$space/new"
mount -o "remount,size=$(($(du -sm "$work/db1" | cut -f1) + 190))m" "$work/db1"
expect 'a copy that fits on a small disk is made' restores --dry-run --from "$fetch"

# ---- the disk, and commands that the kernel cannot restrict

expect 'a copy that would fill the disk is stopped' refuses_restore 'are left to the running server' 'head -c 150M /dev/zero >%d/large; sleep 20'
mount -o remount,size=1g "$work/db1"
in_place="touch $work/logs/ran; false %d"
expect 'without Landlock, the tablespace must be moved' without_landlock refuses_restore 'could overwrite tablespace "fast"' "$in_place"
expect '... and not to where it is' without_landlock refuses_restore 'could lead it to the live data' "$in_place --tablespace fast:$space"
expect 'the same holds for ssh' refuses_restore 'through ssh' "ssh -V; $in_place"
expect '... also by way of its name' without_landlock refuses_restore 'could overwrite tablespace' "$in_place --tablespace-map-all=$work/disks"
expect 'nor may it write through the link pg_wal' without_landlock refuses_restore 'the link pg_wal' "$in_place && $fetch && rm -f %d/pg_wal/0*"
printf '[global:restore]\nlink-all=y\n' >"$work/links.conf"
backrest="pgbackrest --config=$work/links.conf --pg1-path=%d --tablespace-map-all=$work/store/moved --delta restore"
expect '... as pgBackRest is configured to' without_landlock refuses_restore 'the link pg_wal' "$in_place && $backrest"
expect '... unless the command overrides that' without_landlock refuses_restore 'exited with status 1' "false && $backrest --no-link-all"
expect 'none of these has run' [ ! -e "$work/logs/ran" ]
echo 'ssh -V' >"$work/wrapper"
expect 'a script cannot hide ssh' refuses_restore 'must restore tablespace "fast"' "sh $work/wrapper %d"
expect '... from root either' as_root refuses_restore 'must restore tablespace "fast"' "sh $work/wrapper %d"
install -d -o postgres "$work/disks/late"
expect 'a new tablespace stops the command' refuses_restore 'created or dropped meanwhile' \
    "$PG_BIN/psql -h $work/db1 -c \"CREATE TABLESPACE late LOCATION '$work/disks/late'\"; sleep 20 # %d"
sql db1 'DROP TABLESPACE late'

# ---- a tool and a restore_command that go for every live file

# The packaged service owns its state directory.
chmod a+x "$work/mesh" "$work/mesh/db1" "$work/mesh/db1/state"
install -d -o postgres "$work/mesh/db1/state/owned"
as_postgres touch "$work/mesh/db1/state/owned/file"
careless="$work/careless $work/db1/data $work/disks/wal $space $work/mesh/db1/state/owned"
echo "restore_command = '$careless >>$work/logs/replay.log 2>&1; cp $archive/%f %p'" >>"$base/postgresql.auto.conf"
must 'a dry run denies them' restores --dry-run --from "$careless && $fetch"
must '... also as root, and if they can use sudo' as_root restores --dry-run \
    --from ": sudo; MAY_CREATE_BESIDE=1 $careless && $(with_restore_command ": sudo; $can_sudo && $careless")"
must '... and so does --beside' restores --beside --from "$careless && $fetch"
expect '... which does not call the slot lost' not grep -q slots "$work/log/restore.txt"
expect '... and whose server is restricted too' as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1/data.beside" -p 5432 \
    -c "CREATE TABLE said (line text); COPY said FROM PROGRAM '$careless'"
expect 'a dry run cannot replace the tablespace of that copy' refuses_restore 'Permission denied' "$fetch"
expect '... without Landlock either' without_landlock refuses_restore 'could lead it to the live data' "$fetch"
expect '... which keeps its rows' [ "$(as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1/data.beside" -p 5432 -c 'SELECT count(*) FROM payment')" = 1000 ]
must 'the copy is removed' restore --beside --remove
expect "the server's PID file is intact" [ "$(cat "$work/logs/server.pid")" = "$(head -n 1 "$work/db1/data/postmaster.pid")" ]
must 'a real restore denies them' restores --root-key "$work/mesh/root.key" --confirm live --from "$careless && $fetch"
expect '... and has the data' has_payments
expect 'every restore_command was denied' [ "$(cut -d' ' -f1 "$work/logs/replay.log" | sort -u)" = denied ]
must 'the restore is undone' eval 'restore --undo --root-key "$work/mesh/root.key" --confirm live || said "no error"'
expect '... with intact data' has_payments
exit "$failed"
