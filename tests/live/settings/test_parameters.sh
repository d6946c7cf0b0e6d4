#!/usr/bin/env bash
# Parameters of the whole cluster, under a writer: one order reaches every database; PostgreSQL refuses what cannot be; a host's own
# value counts there, and a host that cannot take a value keeps its former one; max_connections goes up on the standbys first and
# down on the primary first, whoever is restarted first; a database that was off gets what was set meanwhile; what runs a program
# takes two admins.
# LONG
# LIMIT: 420
. "$(dirname "$0")/../lib.sh"
live_begin parameters
three_databases
live_cluster
writer_start app --every-ms 20 || not_ok 'the writer writes'

# wanted exit code, command...: what it says stays in log/last.txt
exits() {
    local wanted=$1 code=0
    shift
    "$@" >"$work/log/last.txt" 2>&1 || code=$?
    [ "$code" = "$wanted" ] || { say "exit code $code: $(tr '\n' ' ' <"$work/log/last.txt")"; return 1; }
}
said() { # a regular expression; lines and blanks do not count
    local text
    text=$(tr -s '\n ' ' ' <"$work/log/last.txt")
    grep -qE "$1" <<<"$text" || { say "$text"; return 1; }
}
has() { [ "$(sql "$1" "SHOW $2" 2>/dev/null)" = "$3" ]; } # name, parameter, value
all_have() {
    local m
    for m in db1 db2 db3; do has "$m" "$1" "$2" || return 1; done
}
# name of a member, parameter, host, state: what "pgmesh show" says there
state_is() {
    "$LIVE_BIN/pgmesh" show --config "$work/mesh/$1/node.conf" --output json 2>/dev/null | jq -e --arg p "$2" --arg h "$3" --arg s "$4" \
        'any(.parameters[]; .name == $p and any(.hosts[]; .name == $h and .state == $s))' >/dev/null
}
logged_by() { grep -c " $2 " "$work/log/$1.log" || :; } # name, event: how often
reload() { "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$1")"; }
restart_standby() { # name
    stop "$1" && start "$1" && await 60 is_standby "$1"
}
# In its place, as a crash while nobody may take over.
restart_primary() {
    local now before
    now=$(primary)
    pgmesh_as "$now" pause --reason 'a restart' >/dev/null || return 1
    before=$(postmaster_of "$now")
    kill -KILL "$before"
    restarted() { local new; new=$(postmaster_of "$now") && [ "$new" != "$before" ] && primary_is "$now"; }
    await 60 restarted && await 60 whole 2 && pgmesh_as "$now" resume >/dev/null
}

must 'parameters are set' exits 0 pgmesh_as wit1 set work_mem=5MB log_min_duration_statement=2s
expect 'they are in force everywhere when the command returns' all_have work_mem 5MB
expect 'a misspelt one is refused' exits 1 pgmesh_as wit1 set work_men=6MB
# A server of that version beside the command is asked before anything is signed; else the hosts find out, and it is taken back.
case $PG_BIN in
    /usr/lib/postgresql/*) expect 'the nearest one was meant' said 'Perhaps "work_mem" was meant' ;;
    *) expect 'no host takes it' said 'rejects work_men on every host' ;;
esac
expect 'PostgreSQL refuses a value that it cannot read' exits 1 pgmesh_as wit1 set work_mem=much
expect 'one that pgmesh sets itself is refused' exits 1 pgmesh_as wit1 set synchronous_standby_names=x
expect 'nothing of that is in force' all_have work_mem 5MB
expect 'a library that no host has is refused' exits 1 pgmesh_as wit1 set work_mem=8MB session_preload_libraries=nowhere
expect 'the whole command is undone' all_have work_mem 5MB
expect 'so is a list without its comma' exits 1 pgmesh_as wit1 set 'session_preload_libraries=auto_explain plpgsql'
expect 'the library is not stored' exits 6 pgmesh_as wit1 show session_preload_libraries

old=$(primary)
standby=$(other_than "$old")
for name in db1 db2 db3; do [ "$name" = "$old" ] || [ "$name" = "$standby" ] || third=$name; done

# A host's own value, and one that makes another value impossible there.
printf 'pg.work_mem = 7MB\npg.superuser_reserved_connections = 40\n' >>"$work/mesh/$standby/node.conf"
must 'a standby gets values of its own' await 20 reload "$standby"
must 'its own one counts there' await 20 has "$standby" work_mem 7MB
must 'all others take another one' exits 0 pgmesh_as wit1 set work_mem=6MB
expect 'the others have it' has "$third" work_mem 6MB
expect 'the own one stays' has "$standby" work_mem 7MB
expect 'every member tells so' await 20 state_is wit2 work_mem "$standby" own
expect 'a script is warned as well' eval 'exits 0 pgmesh_as wit1 set work_mem=6MB --output json && said "$standby overrides work_mem"'
must 'a value is set that one host cannot take' exits 0 pgmesh_as wit1 set max_connections=35
expect 'that host says why' said "$standby keeps its previous value.*superuser_reserved_connections"
expect 'the primary waits for a restart' state_is wit1 max_connections "$old" restart
expect 'a standby waits for the primary' state_is wit1 max_connections "$third" primary
must 'it is taken back' exits 0 pgmesh_as wit1 unset max_connections

# Raised: the primary, restarted first, stays where its standbys are.
must 'max_connections is raised' exits 0 pgmesh_as wit1 set max_connections=130
expect 'it waits for restarts' said 'requires a restart'
must 'the primary is restarted first' restart_primary
expect 'it has its former value' has "$old" max_connections 100
expect 'and still waits' await 30 state_is "$old" max_connections "$old" restart
must 'one standby is restarted' restart_standby "$standby"
must 'the other one as well' restart_standby "$third"
expect 'the standbys have the new value' has "$third" max_connections 130
must 'the primary is restarted last' restart_primary
must 'now all have the new value' await 20 all_have max_connections 130
expect 'nobody waits' await 30 state_is wit1 max_connections "$old" 'in force'

# Lowered: a standby, restarted first, keeps what its primary has.
must 'max_connections is lowered' exits 0 pgmesh_as wit1 set max_connections=90
must 'a standby is restarted first' restart_standby "$third"
expect 'it has as much as its primary' has "$third" max_connections 130
must 'the primary sees it stream' await 60 whole 2
must 'what waits is restarted' exits 0 pgmesh_as wit1 restart --pending
expect 'the primary has the lower value' has "$old" max_connections 90
expect 'it is still the primary' await 30 primary_is "$old"
expect 'and so have the standbys, when the command returns' all_have max_connections 90

# One that is off gets it when it is back.
stop "$third"
must 'a parameter is set while a database is off' exits 0 pgmesh_as wit1 set log_min_duration_statement=3s
expect 'it is named' said "$third"
start "$third"
must 'it is back' await 60 is_standby "$third"
expect 'it has what was set meanwhile' await 30 has "$third" log_min_duration_statement 3s

# What runs a program takes two admins.
must 'one admin alone sets a program' exits 0 pgmesh_as wit1 set archive_cleanup_command=true
printf 'correct horse battery\n' >"$work/pass"
chmod 600 "$work/pass"
must 'a second admin is added' exits 0 pgmesh_as wit1 operator add anna --role admin --out "$work/anna.key" \
    --key-passphrase-file "$work/pass" --root-key "$work/mesh/root.key"
two() { "$LIVE_BIN/pgmesh" operator list --config "$work/mesh/$1/node.conf" --output json | jq -e .two_persons >/dev/null; }
for name in db1 db2 db3 wit1 wit2; do must "$name knows that it takes two now" await 20 two "$name"; done
expect 'what was set before stays' has "$old" archive_cleanup_command true
must 'now one admin alone does not' exits 9 pgmesh_as wit1 set 'ssl_passphrase_command=echo %p'
expect 'nothing has changed' not has "$old" ssl_passphrase_command 'echo %p'
shown() {
    number=$("$LIVE_BIN/pgmesh" pending --config "$work/mesh/$old/node.conf" --output json | jq -r '.parameters[0].number // empty')
    [ -n "$number" ]
}
must 'another member shows it' await 20 shown
expect 'the same admin cannot approve it' exits 5 pgmesh_as wit1 approve "$number"
must 'the other one does' exits 0 "$LIVE_BIN/pgmesh" approve "$number" --key "$work/anna.key" --key-passphrase-file "$work/pass" \
    --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/$old/state/control.sock"
expect 'it is in force' all_have ssl_passphrase_command 'echo %p'
must 'one admin alone does not unset it' exits 9 pgmesh_as wit1 unset ssl_passphrase_command
unhex() { python3 -c 'import sys; sys.stdout.buffer.write(bytes.fromhex(sys.argv[1]))' "$1"; }
unset_alone() { # sends the line that an earlier version of the command signs
    local words line
    words="parameter $(awk '$1 == "member" && $4 == "admin" { print $2 }' "$work/mesh/wit1/cluster") ssl_passphrase_command"
    unhex "302e020100300506032b657004220420$(cat "$work/mesh/operator/operator.key")" >"$work/seed.der"
    { printf 'pgmesh roster v1\0'; unhex "$(status wit1 | jq -r .cluster_id)0000000000000100"; printf %s "$words"; } >"$work/words"
    line="256 $(openssl pkeyutl -sign -rawin -inkey "$work/seed.der" -keyform DER -in "$work/words" | od -An -tx1 -v | tr -d ' \n') $words"
    python3 -c 'import json, socket, sys
s = socket.socket(socket.AF_UNIX); s.connect(sys.argv[1])
s.sendall(json.dumps({"command": "roster", "line": sys.argv[2]}).encode() + b"\n"); print(s.makefile().readline())' \
        "$work/mesh/wit1/state/control.sock" "$line"
}
expect 'nor with an older command' eval 'exits 0 unset_alone && said "requires approval by a second admin"'
expect 'it stays' all_have ssl_passphrase_command 'echo %p'
must 'that waits, too' await 20 shown
must 'the other one approves' exits 0 "$LIVE_BIN/pgmesh" approve "$number" --key "$work/anna.key" --key-passphrase-file "$work/pass" \
    --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/$old/state/control.sock"
expect 'it is unset' all_have ssl_passphrase_command ''

must 'the cluster is whole' await 60 whole 2
prove
