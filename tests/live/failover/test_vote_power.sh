#!/usr/bin/env bash
# Voters lose power in the middle of a failover, while their vote files are overwritten in place. No vote is lost, a damaged
# file is not used, and a member that is at rest or has stopped leaves a file that earlier releases read.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
live_begin vote_power
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
live_network
must 'each voter gets a disk' make_disks db1 db2 wit1
live_init
move_votes_to_disks db1 db2 wit1
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
writer_start

has_format() { # number, member...
    local name
    for name in "${@:2}"; do [ "$(head -c 14 "$work/mesh/$name/state/store")" = "pgmesh store $1" ] || return 1; done
}
is_at_rest() { settled 1 && writes_flow 1000 && has_format 1 db1 db2 wit1; }
count_lines() { grep -ac -e "$2" "$work/log/$1.log" || :; } # member, pattern
has_more_lines() { [ "$(count_lines "$1" "$2")" -gt "$3" ]; } # member, pattern, count
has_lost_votes() { grep -aq store-lost "$work"/log/{db1,db2,wit1}.log; }
has_outcome() { acks_after "${WRITER_LOGS[0]}" "$1" || has_lost_votes; } # since

# The observer stays up and remembers the generations that the voters announced, so it would expose a vote that was not flushed.
for event in +sealed +decided 'PostgreSQL: promoting'; do
    must 'the cluster is at rest, with vote files of the released format' await 90 is_at_rest
    old=$(primary)
    new=$(other_than "$old")
    before=$(count_lines "$new" "$event")
    slow_flushes 60 "$new" wit1
    crash_now "$old"
    LIVE_POLL=0.02 must "the failover reaches \"$event\"" await 30 has_more_lines "$new" "$event" "$before"
    must 'the other two voters lose power' cut_power "$new" wit1
    expect 'the candidate was writing its votes in place' has_format 6 "$new"

    crash "$old"
    start db1 db2 wit1
    must 'the restart has an outcome' await 90 has_outcome "$(clock)"
    must 'writes return, and no vote is lost' not has_lost_votes
done

await_failover_alone() { await 90 is_at_rest && unplug wit1 && await 10 has_format 6 wit1; }
must 'a witness that misses the primary converts its file before any vote' await_failover_alone
stop wit1
expect 'it converts the file back when it stops' has_format 1 wit1
plug wit1
start wit1

must 'the witness misses the primary again' await_failover_alone
must 'it still has its votes' not has_lost_votes
crash wit1
plug wit1
dd if=/dev/zero of="$work/mesh/wit1/state/store" bs=512 seek=2 count=1 conv=notrunc status=none
start wit1
expect 'with one damaged slot, it does not fall back on the other' await 20 has_lost_votes
must 'the cluster goes on' await 30 writes_flow 1000
prove
