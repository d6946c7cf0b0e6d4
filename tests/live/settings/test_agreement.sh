#!/usr/bin/env bash
# A change of settings needs a quorum, but neither all members nor a primary. A refused change never takes effect.
. "$(dirname "$0")/../lib.sh"
live_begin agreement
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s
begin_with_db1 1

run() { logged last.txt pgmesh_as "$@"; }
exits() { # status, member, command...
    local code=0
    pgmesh_as "${@:2}" >>"$work/log/commands.txt" 2>&1 || code=$?
    [ "$code" = "$1" ]
}
all_succeed() { local pid result=0; for pid; do wait "$pid" || result=1; done; return "$result"; }
has() { [ "$(sql "$1" "SHOW $2" 2>/dev/null)" = "$3" ]; } # server, parameter, value
has_rule() { [ "$(sql "$1" "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{contractor}'")" = "$2" ]; } # server, how often
rule='host all contractor 10.77.0.0/16 trust'

pids=()
for name in "${MEMBERS[@]}"; do exits 0 "$name" set "app.$name=1" & pids+=($!); done
expect 'three simultaneous commands succeed' all_succeed "${pids[@]}"
must 'a rule is added' run db1 hba add "$rule"
must 'so many parameters are set that they need a list' run db1 set app.p{1..39}=1 statement_timeout=1h

root=(--root-key "$work/mesh/root.key")
must 'a second admin is added' run db1 operator add anna --role admin --no-two-persons --no-passphrase --out "$work/anna.key" "${root[@]}"
must 'db2 has the rule' await 30 has_rule db2 1
must 'and knows the admin' await 30 says anna pgmesh_as db2 operator list

unplug db2
must 'the majority removes the rule' logged last.txt "$LIVE_BIN/pgmesh" hba remove "$rule" --key "$work/anna.key" \
    --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock"
must 'and changes a parameter' run db1 set statement_timeout=2h
pids=()
exits 4 db2 hba add 'host all monitor 10.9.0.0/16 scram-sha-256' & pids+=($!)
exits 4 db2 hba set - <<<"$rule" & pids+=($!)
exits 4 db2 set log_lock_waits=on & pids+=($!)
exits 4 db2 region set west fra ams & pids+=($!)
exits 4 db2 backup schedule full --every 1d --command true & pids+=($!)
expect 'it refuses every kind of change' all_succeed "${pids[@]}"
expect 'and a new root key' exits 4 db2 root rotate --root-key "$work/mesh/root.key" --new "$work/root2.key" --no-passphrase
must 'it still revokes the admin who removed the rule' run db2 operator remove anna "${root[@]}"
expect 'but does not void her changes' exits 4 db2 root compact "${root[@]}"
plug db2
must 'the cluster is whole again' await 60 whole 1
expect 'the rule ends on db2 too' await 30 has_rule db2 0
expect 'and the revocation reaches the others' run db2 operator remove anna "${root[@]}"
expect 'db2 gets the new value' await 30 has db2 statement_timeout 2h
expect 'the rule stays removed' [ "$(pgmesh_as db2 hba --output json | jq -c .rules)" = '[]' ]
expect 'no refused change was stored' not grep -q 'log_lock_waits\|pgmesh\.regions\|pgmesh\.backup' <(pgmesh_as db2 show; cat "$work/mesh/db2/state/roster")

"$LIVE_BIN/pgmesh-http" --make-token script:admin >"$work/made"
sed -n '4s/ *//p' "$work/made" | install -m 600 /dev/stdin "$work/tokens"
printf '%s\n' "http_tokens = $work/tokens" "http_operator_key = $work/mesh/operator/operator.key" >>"$work/mesh/db1/node.conf"
http_start db1
patches() { # value of statement_timeout, HTTP status
    [ "$(in_net db1 curl -s -m 90 -o "$work/log/answer" -w '%{http_code}' -H "Authorization: Bearer $(sed -n '2s/ *//p' "$work/made")" \
        -X PATCH -d "{\"postgresql\": {\"parameters\": {\"statement_timeout\": $1}}}" http://127.0.0.1:8008/config)" = "$2" ]
}
must 'pgmesh-http answers' await 20 in_net db1 curl -sfo /dev/null http://127.0.0.1:8008/primary
must 'a secret is set' run db1 set app.jwt_secret=sesame secrets.shop=sesame app.uri=postgres://a:sesame@h/d
shows_secret() { says sesame in_net db1 curl -s "$@" http://127.0.0.1:8008/config; }
expect 'it is shown to a token' await 20 shows_secret -H "Authorization: Bearer $(sed -n '2s/ *//p' "$work/made")"
expect 'and to nobody else' eval '! shows_secret && log_matches said.txt parameters'
expect 'a bad value for a listed parameter is undone over HTTP' patches '"long"' 400
expect 'a good one is set' patches '"3h"' 200
expect 'an unset that would bring back the listed value is refused' patches null 409
expect 'the command unsets both values' eval 'run db1 unset statement_timeout && has db1 statement_timeout 0'

must 'the standby stops' stop db2
rm "$work/mesh/db2"/state/{parameters*,roster.hba.*}
for name in db1 wit1; do mkdir "$work/held.$name" && mv "$work/mesh/$name"/state/roster.hba.* "$work/held.$name"; done
start db2
expect 'without any previous parameters, it waits for the list' await 45 grep -q 'not yet received and accepted' "$work/log/db2.log"
for name in db1 wit1; do mv "$work/held.$name"/* "$work/mesh/$name/state"; done
expect 'and starts when that arrives' await 90 eval 'whole 1 && has db2 app.p1 1'

must 'failover is paused' await 30 run db1 pause --reason test
crash db1
expect 'a parameter is set without a primary' run wit1 set work_mem=9MB
expect 'and db2 has stored it' await 30 run db2 show work_mem
exit "$failed"
