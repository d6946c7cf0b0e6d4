#!/usr/bin/env bash
# LIMIT: 240
# A crashed primary with diverged WAL is rewound or cloned, whichever is estimated to be faster, and that WAL survives either way.
. "$(dirname "$0")/../lib.sh"
live_begin rewind_or_clone
member db1 database fra
member db2 database ams
member wit1 witness lux
BIN_DIR[db1]=$work/held/bin BIN_DIR[db2]=$work/held/bin
mkdir -p "$work/held/bin"
ln -s "$PG_BIN"/* "$work/held/bin/"
rm "$work/held/bin/pg_basebackup"
cat >"$work/held/bin/pg_basebackup" <<SCRIPT
#!/bin/sh
for _ in \$(seq 1200); do [ -e $work/held/wait ] && sleep 0.1; done
[ ! -e $work/held/fail ] || { rm $work/db?/data/pg_wal/ballast; echo 'error: refused by the test'; exit 1; }
exec $PG_BIN/pg_basebackup "\$@"
SCRIPT
chmod 755 "$work/held/bin/pg_basebackup"
live_cluster --set pg.wal_keep_size=32MB --set pg.checkpoint_timeout=1h

count() { grep -c " $1 " "$work/log/$old.log" || :; } # event
has_caught_up() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_replication WHERE flush_lsn >= '$2'")" = 1 ]; } # primary, position
# The standby never receives the last commit, because its sender is stopped.
diverge() { # [statements that run before that] [and after it]
    await 60 settled 1 || return 1
    old=$(primary)
    new=$(other_than "$old") rewinds=$(count rewound) clones=$(count cloned)
    rm -rf "$work/$old"/data.diverged/*
    sql "$old" "${1:-SELECT}" >/dev/null && await 30 has_caught_up "$old" "$(sql "$old" 'SELECT pg_current_wal_lsn()')" &&
        kill -STOP "$(sql "$old" 'SELECT pid FROM pg_stat_replication')" &&
        sql "$old" "SET synchronous_commit = local; INSERT INTO ledger VALUES (-1, 'only-here', '')" app &&
        sql "$old" "SET synchronous_commit = local; ${2:-SELECT}" >/dev/null &&
        crash "$old" && await 60 primary_is "$new"
}
# pg_rewind would copy this file, and a clone does not.
add_ballast() { as_postgres truncate -s 1G "$work/$new/data/pg_wal/ballast"; }
came_back() { # by so many rewinds, and clones
    await 60 is_standby "$old" && await 60 whole 1 && [ "$(count rewound) $(count cloned)" = "$((rewinds + $1)) $((clones + $2))" ]
}
keeps_commit() { grep -rqa only-here "$@"; } # directories
status_says() { [[ $(pgmesh_as "$old" status 2>&1) == *"$1"* ]]; }
is_checkpointed() { [ "$(sql "$new" "SELECT timeline_id = $1 FROM pg_control_checkpoint()")" = t ]; } # timeline

fill() { echo "CREATE TABLE $1 AS SELECT generate_series(1, 200000) n"; } # table
switch_wal="SELECT pg_logical_emit_message(true, 'test', ''), pg_switch_wal() FROM generate_series(1, 4)"
# A base backup begins with a spread checkpoint, which is hurried once its redo point lies some segments back.
write_long_checkpoint() { # primary
    local backup
    sql "$1" "$(fill before)"
    sql "$1" "SELECT pg_backup_start('test', false)" >/dev/null 2>&1 &
    backup=$!
    await 30 grep -q 'checkpoint starting: force wait' "$work/mesh/$1/state/postgresql.log" && sql "$1" "$switch_wal" >/dev/null &&
        sql "$1" 'ALTER SYSTEM SET checkpoint_completion_target = 0' && sql "$1" 'SELECT pg_reload_conf()' >/dev/null && wait "$backup"
}

must 'all have settled' await 60 settled 1
must 'a checkpoint spans several segments' write_long_checkpoint "$(primary)"
must 'the primary crashes, with more WAL since then than wal_keep_size' diverge "$(fill after); $switch_wal"
expect 'the new primary does not spread its first checkpoint' await 30 is_checkpointed "$(field "$new" .timeline)"
sql "$new" CHECKPOINT # It removes the WAL that the former primary must replay.
# After a reboot, another process may have the number of the dead postmaster.
sed -i "1s/.*/$(postmaster_of "$new")/" "$work/$old/data/postmaster.pid"
start "$old"
must 'the former primary is rewound' came_back 1 0
expect 'its last commit was saved' keeps_commit "$work/$old/data.diverged"

must 'the primary crashes again' diverge
add_ballast
touch "$work/held/wait"
start "$old"
expect 'the status says why it is cloned' await 30 status_says 'instead of a rewind: the data has'
expect 'its last commit was saved before that' keeps_commit "$work/$old/data.diverged"
rm "$work/held/wait" "$work/$new/data/pg_wal/ballast"
must 'it is cloned, because a rewind would copy more' came_back 0 1
expect 'its old data directory is not kept' not test -e "$work/$old/data.old"

must 'the primary crashes a third time' diverge
add_ballast
touch "$work/held/fail"
start "$old"
must 'it is rewound after all if the clone fails' came_back 1 0
expect 'the log says so' grep -q 'rewind_resumed.*refused by the test' "$work/log/$old.log"
rm "$work/held/fail"

must 'the primary crashes a fourth time' diverge
add_ballast
touch "$work/held/wait"
start "$old"
must 'its rewind is ordered, and begins as a clone' await 30 status_says 'instead of a rewind: the data has'
must 'its host crashes meanwhile' crash "$old"
rm "$work/held/wait" "$work/$new/data/pg_wal/ballast"
start "$old"
must 'it can still be rewound' came_back 1 0

must 'the primary crashes a fifth time' diverge
add_ballast
rm -r "$work/$old/data.diverged" && touch "$work/$old/data.diverged"
start "$old"
must 'it is cloned if its WAL cannot be saved' came_back 0 1
expect 'its old data directory is kept, with the last commit' keeps_commit "$work/$old/data.old/pg_wal"
expect 'every database holds the same rows' await 30 same_everywhere

rm "$work/$old/data.diverged" "$work/$new/data/pg_wal/ballast"

# A long-lived primary recycles the WAL after the fork, and its tables are then the only copy of those commits.
must 'the primary crashes after a checkpoint past the fork' diverge SELECT "$switch_wal; CHECKPOINT"
mapfile -t segments < <(grep -la only-here "$work/$old"/data/pg_wal/0*)
rm "$(find "$work/$old/data/pg_wal" -maxdepth 1 -name '0*' ! -name '*.*' | sort | grep -A 1 -Fx "${segments[-1]}" | tail -n 1)"
mkdir -p "$work/$old/data.old" && touch "$work/$old/data.old/earlier"
start "$old"
must 'it is cloned if its diverged WAL has a gap' came_back 0 1
expect 'its tables are kept beside the earlier directory' keeps_commit "$work/$old/data.old.2/base"
expect '... which is still there' test -e "$work/$old/data.old/earlier"
expect 'the log does not count the commits' grep -q 'diverged_not_kept.*commits in it is unknown' "$work/log/$old.log"
expect 'the status says that it was kept' await 30 status_says 'previous data directory was kept'

must 'the primary crashes once more' diverge
echo 'delay = 1s' >>"$work/mesh/$old/node.conf"
start "$old"
must 'it returns with a delay' await 60 is_standby "$old"
expect 'it is rewound, because it had applied its diverged WAL' [ "$(count rewound)" = $((rewinds + 1)) ]
expect 'and holds the same rows as the primary' await 30 same_everywhere
