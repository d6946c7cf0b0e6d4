#!/usr/bin/env bash
# A program of the operator's forbids a promotion, or does not answer: another database gets its turn, everybody is told why, and what votes
# and seals decide stays as it is.
. "$(dirname "$0")/../lib.sh"
live_begin promote_program
program() { # name, what it does after it has noted what it was asked
    printf '#!/bin/sh\nread -r json && echo "$json" >>%s\n%s\n' "$work/log/asked-$1.jsonl" "$2" >"$work/program-$1.new"
    chmod 755 "$work/program-$1.new"
    mv "$work/program-$1.new" "$work/program-$1"
}
for name in db1 db2 db3; do
    touch "$work/log/asked-$name.jsonl"
    chown postgres: "$work/log/asked-$name.jsonl"
done
program db1 'exit 0'
program db2 'echo "no power switch answers"; exit 3'
program db3 "until [ -e $work/go ]; do sleep 0.1; done"
install -o postgres /dev/null "$work/log/hooks.txt"
printf '#!/bin/sh\necho "$1" >>%s\n' "$work/log/hooks.txt" | install -m 755 /dev/stdin "$work/hook"
member db1 database fra "promote_program=$work/program-db1"
member db2 database ams "promote_program=$work/program-db2,priority=200,hook=$work/hook"
member db3 database ams "promote_program=$work/program-db3,promote_program_timeout=50s,hook=$work/hook"
member wit1 witness lux
member wit2 witness lux
member app observer -
live_cluster
writer_start
begin_with_db1 2
asked_last() { tail -n 1 "$work/log/asked-$1.jsonl" | jq -e "$2" >/dev/null 2>&1; } # name, jq

before=$(term)
: >"$work/log/hooks.txt"
crash db1
waits() { field app '.members[] | select(.name == "db3") | .trouble' | grep -q 'waiting for promote_program'; }
must 'db2 comes first and forbids it: db3 waits for its program, and every member says so' await 30 waits
expect 'nobody serves meanwhile' not writes_flow 100
expect 'db2 was asked' asked_last db2 ".event == \"promotion\" and .term > $before and .former.name == \"db1\" and (.planned | not)"
gave_up() { "$LIVE_BIN/pgmesh" history --control "$work/mesh/app/state/control.sock" --output json | grep -q 'vetoed by promote_program: exit status 3: no power switch answers'; }
expect 'why is in the journal of the others' await 10 gave_up
expect 'no promote hook has run' not grep -qx promote "$work/log/hooks.txt"
touch "$work/go"
must 'db3 is allowed to: it takes over' await 20 primary_is db3
expect 'the application writes on' await 20 writes_flow
expect 'and now the hook has run' await 10 grep -qx promote "$work/log/hooks.txt"
told_by_why() { "$LIVE_BIN/pgmesh" why --control "$work/mesh/app/state/control.sock" >"$work/log/why.txt" 2>&1 && grep -q 'vetoed by promote_program:' "$work/log/why.txt"; }
expect '"why" tells what the program said' await 10 told_by_why
expect 'it was asked once' eval '[ "$(wc -l <"$work/log/asked-db3.jsonl")" = 1 ]'
start db1
must 'all stand again' await 60 settled 2

# Planned, to one that does not answer: it is killed, and the cluster goes on with another.
program db1 'sleep 1000'
sed -i "s/^promote_program = .*/&\npromote_program_timeout = 1s/" "$work/mesh/db1/node.conf"
stop db1
start db1
must 'db1 stands again' await 60 settled 2
program db2 'exit 0'
program db3 'exit 0'
pgmesh_as app switchover --to db1 >"$work/log/switchover.txt" 2>&1 || :
expect 'db1 was asked, and told that it is planned' await 10 asked_last db1 '.former.name == "db3" and .planned'
must 'its program does not answer: another database serves' await 30 primary_is_not db1
expect 'the application writes on' await 20 writes_flow
expect 'the log says why' await 10 grep -q 'vetoed by promote_program: timed out after 1[0-9]* ms' "$work/log/db1.log"
hanging() { pids_of db1 | xargs -r ps -o args= -p | grep -q 'sleep 1000'; }
expect 'nothing of the program is left' await 5 not hanging
must 'all stand again' await 60 whole 2
prove
