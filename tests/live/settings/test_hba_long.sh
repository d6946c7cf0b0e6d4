#!/usr/bin/env bash
# A thousand cluster-wide pg_hba rules reach every server, also one that was down, and can be changed like a few.
# So do 500 parameters.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin hba_long
member db1 database fra
member db2 database ams
member wit1 witness lux
watch_loop_files
live_cluster
was=$(primary)
other=$(other_than "$was")
sql "$was" 'CREATE ROLE guest LOGIN'

run() { logged last.txt pgmesh_as wit1 "$@"; }
said() { grep -q -- "$1" "$work/log/last.txt"; }
approved() { ! run "$@" && run approve "$(sed -n 's/.*pgmesh approve //p' "$work/log/last.txt")" --key "$work/anna.key"; }
has_rules() { # name, count: as PostgreSQL reads them
    [ "$(sql "$1" "SELECT count(*) FROM pg_hba_file_rules WHERE user_name[1] ~ '^(svc_|guest)'" 2>/dev/null)" = "$2" ]
}
both_have() { has_rules db1 "$1" && has_rules db2 "$1"; }
admits() { in_net wit1 psql -XAtwq "host=${ADDRESS[$1]} user=guest dbname=postgres connect_timeout=5" -c '' 2>/dev/null; }
make_rules() { seq "$1" | awk '{ printf "host orders svc_%0340d 10.%d.%d.0/24 scram-sha-256\n", $1, 20 + $1 / 256, $1 % 256 }' |
    sed 's/svc_\(0*\)/svc_x,\1/; s/0\{50\}/&,/g'; }
guest='host all guest 10.77.0.0/16 trust'
{ make_rules 999; echo "$guest"; } >"$work/rules"

expect 'too many rules are refused' not run hba set - < <(seq 100000 | sed 's/.*/host all u& all md5/')
expect 'with the limit' said 'can store 2000 rules in 512 kB'
expect 'so are too many bytes' not run hba set - < <(make_rules 1900)
expect 'with the same limit' said 'can store 2000 rules in 512 kB'

must 'a thousand rules of nearly the greatest length are set' run hba set "$work/rules"
expect 'both servers have them' both_have 1000
expect 'the last one admits its role' admits "$was"
expect 'another member lists them' [ "$(pgmesh_as "$other" hba --output json | jq -r '.rules[]')" = "$(cat "$work/rules")" ]

# Without pgmesh-node beside it or in PATH, the command cannot ask PostgreSQL first.
cp "$LIVE_BIN/pgmesh" "$work/pgmesh"
alone() { PATH=/nonexistent LIVE_BIN=$work pgmesh_as wit1 "$@"; }
expect 'the servers refuse an invalid rule' not logged last.txt alone hba add 'host all all 10.0.0.0/33 md5'
expect 'and the change is undone' said 'The change was undone'
expect 'the thousand stay' both_have 1000

has_parameters() { [ "$(sql "$1" "SELECT count(*) FROM pg_file_settings WHERE name ^@ 'app.p'" 2>/dev/null)" = "$2" ]; } # name, count
shown() { pgmesh_as "$other" show --output json | jq -r "$1"; }
shows() { [ "$(shown "$1")" = "$2" ]; } # jq expression, value
must 'a few parameters are set' run set app.p{1..9}=0
expect 'they stay in the roster' [ "$(shown '[.parameters[].listed] | any')" = false ]
expect 'too many parameters are refused' not run set app.p{1..5000}=1
expect 'with the number' said 'limit is 500'
expect 'one bad value among many undoes the command' not run set app.p{1..200}=1 work_mem=much
expect 'and is named' said 'rejects work_mem'
expect 'the few are back' [ "$(shown '[.parameters[].value] | add')" = 000000000 ]
must '500 parameters are set' run set app.p{1..499}="it's" Work_Mem=7MB
expect 'and are in effect' has_parameters "$other" 499
expect 'with their values' [ "$(sql "$was" "SELECT current_setting('app.p1') || current_setting('work_mem')")" = "it's7MB" ]
expect 'and shown' await 10 shows '[.parameters[] | select(all(.hosts[]; .state == "in force"))] | length' 500
expect 'one more is refused' not run set jit=off
expect 'with the same number' said 'limit is 500'
expect 'a backup can still be scheduled' run backup schedule full --cron '0 2 * * sun' --command true

must 'the standby stops' stop "$other"
must 'the witness restarts, and so does not know its version' eval 'stop wit1 && start wit1 && await 30 run hba'
expect 'a parameter is unset meanwhile' run unset app.p1
expect 'a rule is removed meanwhile' run hba remove "$guest"
expect 'its role is rejected' await 30 eval 'has_rules "$was" 999 && ! admits "$was"'
start "$other"
expect 'the standby fetches the list when it returns' await 60 has_rules "$other" 999
expect 'and the parameters' await 60 has_parameters "$other" 498

must 'the standby stops again' stop "$other"
for list in "$work/mesh/$other"/state/roster.hba.*; do echo 'host all guest all trust' >"$list"; done
start "$other"
must 'it starts although its lists were altered' await 90 whole 1
expect 'with the signed rules' has_rules "$other" 999
expect 'and its parameters' has_parameters "$other" 498
must 'they are unset' run unset app.p{2..499} work_mem
expect 'on the servers too' has_parameters "$other" 0

must 'the standby stops once more' stop "$other"
rm "$work/mesh/$other"/state/{parameters*,roster.hba.*}
for name in "$was" wit1; do mkdir "$work/held.$name" && mv "$work/mesh/$name"/state/roster.hba.* "$work/held.$name"; done
start "$other"
expect 'a server that never had rules waits for the list' await 90 grep -rq 'not yet received and accepted' "$work/log"
expect 'and does not run without it' not has_rules "$other" 0
for name in "$was" wit1; do mv "$work/held.$name"/* "$work/mesh/$name/state"; done
must 'it starts when the list arrives' await 90 whole 1
expect 'with those rules' has_rules "$other" 999

must 'a second admin is added' run operator add anna --role admin --out "$work/anna.key" --no-passphrase --root-key "$work/mesh/root.key"
expect 'among many parameters, a command still needs two admins' not run set app.p{1..88}=1 archive_cleanup_command=true
expect 'and only that waits' await 10 shows '"\(.waiting[].name) \([.parameters[] | select(.listed)] | length)"' 'archive_cleanup_command 88'
expect 'two admins add a rule' approved hba add "$guest"
expect 'the second one saw the difference' said "^+ $guest"
expect 'both servers have it' both_have 1000
expect 'two admins return to a short list' approved hba set - <<<"$guest"
expect 'both servers have only that' both_have 1
must 'the list of parameters is emptied' run unset app.p{1..88}
must 'two parameters are set in the roster' run set app.a=0 app.b=0
pgmesh_as db1 set app.a{,{1..40}}=1 &>"$work/log/first.txt" &
second=0 first=0
pgmesh_as db2 set app.b{,{1..40}}=1 &>"$work/log/second.txt" || second=$?
wait $! || first=$?
has_effect() { [ "$(shown "[.parameters[].name | select(. == \"app.${1}40\")] | length")" = 1 ]; } # a or b
is_truthful() { [[ $1 == [03] ]] || ! has_effect "$2"; }                                            # exit status, a or b
expect 'a command whose values are stored is not refused' eval 'is_truthful "$first" a && is_truthful "$second" b'
expect 'both keep a value when two commands change them at once' [ "$(shown '[.parameters[].name | select(test("^app.[ab]$"))] | length')" = 2 ]
expect 'no file was used on the thread of a lease' loops_used_no_file
exit "$failed"
