#!/usr/bin/env bash
# A new cluster, made with the manual's command for pgBackRest, has the last row that the repository received, or names what is missing.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin restore_listed
. "$(dirname "$0")/../pgbackrest.sh"
say "$(pgbackrest version)"
member db1 database fra
pgbackrest_configure db1
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y\nrepo1-cipher-type=aes-256-cbc\nrepo1-cipher-pass=test/' "$work/db1/pgbackrest.conf"
options=("${with_pgbackrest[@]}" --durability async --set lease=3s)
live_cluster "${options[@]}" --set initdb_options=--wal-segsize=1

by_time=$(sed -n 's/^| pgBackRest | `\([^`]*\)`.*/\1/p' "$LIVE_ROOT/docs/runbooks/restore.md")
to_end=${by_time/ --type=time \"--target=%t\"/}
must 'the manual has the command' [ "$to_end" != "$by_time" ]

pay() { sql db1 "INSERT INTO ledger VALUES ($1)" app && sql db1 'SELECT clock_timestamp()'; } # number: prints the time
has_paid() { [ "$(sql db1 'SELECT id FROM ledger ORDER BY 1' app 2>/dev/null | xargs)" = "$*" ]; }
switch_wal() { sql db1 'SELECT pg_walfile_name(pg_switch_wal()) FROM txid_current(), pg_reload_conf()'; } # prints the segment
is_archived() { [ -z "$(find "$work/db1/data/pg_wal/archive_status" -name '*.ready')" ]; }
restore() { pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" --confirm live "$@"; }
rebuild() { # target, command
    crash db1
    rm -rf "$work/mesh" "$work"/db1/data* "$work"/db1/.s.PG*
    : >"$work/log/db1.log"
    live_init --bootstrap restore --to "$1" --from="$2" "${options[@]}" && start db1
}
rebuild_says() { # pattern, command
    rebuild latest "$2" && await 60 grep -qaE 'goal_failed| restored ' "$work/log/db1.log" &&
        says "$1" grep -aE 'goal_failed| restored ' "$work/log/db1.log"
}
hide() { (cd "$work"/repository/archive/orders/*-1 && tar -cf "$work/hidden.tar" --remove-files "$@"); } # files
put_back() { tar -xf "$work/hidden.tar" -C "$work"/repository/archive/orders/*-1; }

must 'a full backup is taken' eval 'backrest stanza-create && switch_wal >/dev/null && backrest --type=full backup'
full=$(readlink "$work/repository/backup/orders/latest")
sql db1 'SELECT pg_sleep(1)' >/dev/null # pgBackRest compares whole seconds.
first=$(pay 1)
pay 2 >/dev/null
must 'the next backup contains a mistake' backrest --type=diff backup
sql db1 'SELECT pg_sleep(1)' >/dev/null
discarded=$(pay 3)
pay 4 >/dev/null
must 'a restore discards that backup' logged restore.txt restore --to "$first" --from "$by_time"
must 'the cluster is back' await 60 settled 0

# No search would find the two segments behind these twenty.
segments=()
for _ in $(seq 22); do segments+=("$(switch_wal)"); done
pay 5 >/dev/null
last=$(switch_wal)
must 'everything is archived' await 60 is_archived
crash db1

mapfile -t files < <(cd "$work"/repository/archive/orders/*-1 && for name in "${segments[@]:2}"; do echo ./*/"$name"-*; done)
hide "${files[@]}"
expect 'a long gap is named before anything is fetched' rebuild_says "the archive has $last, but lacks ${segments[2]}" "$to_end"
expect '... or after the replay, if the command names the backup' rebuild_says "the archive has $last: .*${segments[2]}" "$to_end --set=$full"
put_back

hide ./00000002.history
expect 'so is a lost history file' rebuild_says 'the archive has 00000002.*, but lacks 00000002.history' "$to_end"
put_back

# One of the repositories is lost for good.
sed -i "s|^start-fast=y\$|&\nrepo2-path=$work/lost|" "$work/db1/pgbackrest.conf"
install -d -m 0 "$work/lost"
rebuild latest "$to_end"
expect 'a rebuild passes over the discarded backup, and has the last row' await 60 has_paid 1 5
expect '... with a warning about the other repository' grep -qa 'archive_unreadable.*repository 2' "$work/log/db1.log"
expect '... but none about archiving' not grep -qa 'this cluster archives nothing' "$work/log/db1.log"
expect '... and leaves no timeline for later restores' not grep -q "^recovery_target_timeline = 'current'" "$work/db1/data/postgresql.auto.conf"
crash db1
sed -i '/^repo2-path=/d' "$work/db1/pgbackrest.conf"

rebuild "$discarded" "$by_time --archive-mode=off"
expect 'a rebuild to a discarded time uses that backup' await 60 has_paid 1 2 3
expect '... and warns if pgBackRest has turned archiving off' grep -qa 'this cluster archives nothing' "$work/log/db1.log"
exit "$failed"
