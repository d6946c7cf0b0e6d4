#!/usr/bin/env bash
# An archive without a hole: while it stands still the primary is moved, crashes, and comes back. archive_command is one that takes
# the same file twice, as docs/runbooks/restore.md has it; and one that refuses what it has, for which a switchover is harmless too.
# LIMIT: 360
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
mkdir -p "$archive"
chown postgres: "$archive"
cat >"$archive/take" <<END
#!/bin/sh
test ! -e $archive/down || exit 1
test ! -e $archive/strict || ! test -e $archive/\$2 || { echo \$2 >>$archive/twice; exit 1; }
cmp -s \$1 $archive/\$2 && exit
test ! -e $archive/\$2 && cp \$1 $archive/\$2.tmp && mv $archive/\$2.tmp $archive/\$2 || exit
test ! -e $archive/strict || sleep 1 # the file is there, and not yet noted
END
chmod 755 "$archive/take"
sed -i "2i env >$archive/environment" "$archive/take"
HOST_ENV[db1]='ARCHIVE_TOOL=at-work PGAPPNAME=stranger' # as a unit's Environment= does
HOST_ENV[db2]=${HOST_ENV[db1]}
live_cluster --set on_crash=failover --set initdb_options=--wal-segsize=16 --set pg.wal_keep_size=32MB --set pg.archive_mode=on --set "pg.archive_command=$archive/take %p %f"
await 15 settled 1 || :

archived() { [ -e "$archive/$1" ]; }
without_hole() { # first, last segment of one timeline
    local i file
    for i in $(seq $((16#${1:16})) $((16#${2:16}))); do
        file=$(printf '%s%08X' "${1:0:16}" "$i")
        archived "$file" || return 1
    done
}
gone_on() { # name: what is written there from now on is archived
    local last
    for _ in 1 2 3 4; do last=$(segment "$1"); done
    await 30 archived "$last"
}

expect 'archive_command has the environment of the service, and a home' \
    await 30 eval 'grep -qx ARCHIVE_TOOL=at-work "$archive/environment" && grep -qx "HOME=$(getent passwd postgres | cut -d: -f6)" "$archive/environment"'
expect "but none of libpq's variables" eval '! grep -q ^PGAPPNAME "$archive/environment"'

# ---- it works, and refuses what it has: nothing is offered twice

touch "$archive/strict"
must 'the primary is moved' await 30 eval 'primary_is db2 || pgmesh_as db1 switchover --to db2 >/dev/null'
must 'both stand again' await 30 whole 1
expect 'the new primary archives' gone_on db2
must 'the primary is moved back' await 30 eval 'primary_is db1 || pgmesh_as db1 switchover --to db1 >/dev/null'
must 'both stand again' await 30 whole 1
expect 'so does the former one' gone_on db1
# PostgreSQL may offer a file again before the former primary was asked: it is refused, found out, and holds nothing up.
waits() { compgen -G "$work/$1/data/pg_wal/archive_status/*.ready" >/dev/null; } # name
expect 'and nothing waits, though the archive refuses what it has' await 90 not waits "$(primary)"
rm "$archive/strict"

# ---- it stands still, and the primary goes

lose_primary() { # how
    local was to first last
    was=$(primary) to=$(other_than "$(primary)")
    await 15 settled 1 || :
    first=$(segment "$was")
    await 20 archived "$first" || return 1
    touch "$archive/down"
    for _ in 1 2 3; do last=$(segment "$was"); done
    "$1" "$was" "$to"
    await 30 primary_is "$to" || return 1
    rm "$archive/down"
    [ -n "${PID[$was]:-}" ] || start "$was"
    await 60 whole 1 && gone_on "$to" && sql "$to" CHECKPOINT && sql "$was" CHECKPOINT && await 40 without_hole "$first" "$last"
}
by_long_outage() { # more WAL than a standby keeps for itself, and restartpoints
    await 30 holds "$2" || return 1
    for _ in 1 2 3 4 5 6; do last=$(segment "$1"); done
    await 20 has_replayed "$2" "$last"
    sql "$1" CHECKPOINT && await 10 has_checkpoint "$1" "$2" && sql "$2" CHECKPOINT
    crash "$1"
}
holds() { [ "$(sql "$1" "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'pgmesh_archive'")" = 1 ]; }
has_replayed() { [ "$(sql "$1" "SELECT pg_last_wal_replay_lsn() - '0/0' >= (('x' || right('$2', 8))::bit(32)::bigint + 1) * pg_size_bytes(current_setting('wal_segment_size'))")" = t ]; }
by_switchover() { await 20 logged switchover.txt pgmesh_as "$1" switchover --to "$2"; } # which has 48 MB to take first
by_crash() { crash "$1"; }
expect 'after a switchover the new primary archives what the former one had not' lose_primary by_switchover
expect 'after a crash, too' lose_primary by_crash
expect 'and when it had stood still for long' lose_primary by_long_outage
expect 'then no standby holds WAL for it any more' await 30 eval '! holds "$(primary)" && ! holds "$(other_than "$(primary)")"'

# ---- it stands still while the primary goes, and comes back as the primary: nobody else has that WAL by then

there_and_back() {
    local was to first last former
    was=$(primary) to=$(other_than "$(primary)")
    await 15 settled 1 || :
    first=$(segment "$was")
    await 20 archived "$first" || return 1
    touch "$archive/down"
    for _ in 1 2 3 4 5 6; do last=$(segment "$was"); done
    sql "$was" CHECKPOINT # so that no slot made later keeps it
    crash "$was"
    await 30 primary_is "$to" || return 1
    start "$was"
    await 60 whole 1 || return 1
    former=$(agent_of "$was")
    kill_agent "$was" # the next one keeps that WAL, too
    await 10 has_other_agent "$was" "$former" && await 30 whole 1 || return 1
    for _ in 1 2 3 4; do segment "$to" >/dev/null; done
    sql "$to" CHECKPOINT && await 20 has_checkpoint "$to" "$was" && sql "$was" CHECKPOINT || return 1
    await 15 settled 1 || :
    crash "$to"
    await 30 primary_is "$was" || return 1
    rm "$archive/down"
    start "$to"
    await 60 whole 1 && gone_on "$was" && await 40 without_hole "$first" "$last"
}
expect 'after a crash, and a second one of the successor' there_and_back
keeps_more() { grep -q '^wal_keep_size.*waits for the archive' "$work/$(other_than "$(primary)")/data/pgmesh.conf"; }
expect 'the standby keeps no more than usual in the end' await 60 not keeps_more

# The standby is the former primary, and has marked as done all WAL that it has received since.
elected_again() {
    local now standby first last before
    now=$(primary) standby=$(other_than "$(primary)") before=$(term)
    echo 'candidate = off' >>"$work/mesh/$standby/node.conf"
    "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$standby")" && await 30 settled 1 || return 1
    touch "$archive/down"
    first=$(segment "$now")
    for _ in 1 2 3; do last=$(segment "$now"); done
    await 20 test -e "$work/$standby/data/pg_wal/archive_status/$last.done" || return 1
    kill_postmaster "$now"
    await 60 eval '[ "$(term)" -gt "$before" ] && whole 1' && [ "$(primary)" = "$now" ] || return 1
    never 8 test -e "$work/$now/data/pg_wal/archive_status/$last.done" || return 1
    rm "$archive/down"
    sed -i '/^candidate = off/d' "$work/mesh/$standby/node.conf"
    "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$standby")" && gone_on "$now" && await 40 without_hole "$first" "$last"
}
expect 'after a crash of the primary that is then elected again' elected_again

expect 'no timeline is missing' await 30 histories

# ---- it stands still for long, which the age of what waits tells

touch "$archive/down"
now=$(primary)
late() { status "$now" | jq -e --arg n "$now" '(.members[] | select(.name == $n) | .preflight | index("archive_late")) and .server.archive.files > 0' >/dev/null; }
must 'the archive is not behind' not late
segment "$now" >/dev/null
aged() { touch -d '2 minutes ago' "$work/$now"/data/pg_wal/archive_status/*.ready 2>/dev/null; }
must 'a segment waits' await 10 aged
expect 'after a minute status tells' await 20 late
says() { { "$LIVE_BIN/pgmesh" "$1" --control "$work/mesh/$(other_than "$now")/state/control.sock" || :; } | grep 'WAL archiving is behind' >/dev/null; }
expect 'so does ready, on another host, too' await 10 says ready
expect 'and people read it' await 10 says status
doctor_says() { { "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/$now/node.conf" || :; } | grep 'archive_command fails for' >/dev/null; }
expect 'doctor names the file' await 20 doctor_says
rm "$archive/down"
segment "$now" >/dev/null # This wakes PostgreSQL's archiver, which pauses for a minute after three failures.
expect 'it ends by itself' await 90 not late
exit "$failed"
