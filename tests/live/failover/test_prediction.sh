#!/usr/bin/env bash
# What pgmesh predicts is compared with what happens. In each state of the table, every display is asked who would take over.
# Then the primary is killed, and PostgreSQL on the standby is asked whether it was promoted.
# LONG
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
live_begin prediction
for name in db1 db2; do
    printf '#!/bin/sh\n[ ! -e "%s/veto-%s" ]\n' "$work" "$name" >"$work/gate-$name"
    chmod 755 "$work/gate-$name"
done
member db1 database fra "promote_program=$work/gate-db1"
member db2 database ams "promote_program=$work/gate-db2"
member wit1 witness lux
EXTRA[wit1]="http_listen=${ADDRESS[wit1]}:8008"
live_cluster
http_start wit1
for name in db1 db2; do cp "$work/mesh/$name/node.conf" "$work/$name.conf"; done

# ---- the states; each acts on $first, the primary, and $second, the standby ----

order() { await 30 logged order.txt pgmesh_as wit1 "$@"; }
reload() { await 30 logged reload.txt "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$second")"; }
configure() { # option, value
    sed -i "/^$1 = /d" "$work/mesh/$second/node.conf"
    echo "$1 = $2" >>"$work/mesh/$second/node.conf"
    reload
}
unconfigure() { cat "$work/$second.conf" >"$work/mesh/$second/node.conf" && reload; }
cut_replication() { in_net "$second" iptables -A INPUT -p tcp --sport 5432 -j DROP; }
restart_witness() { crash wit1 && start wit1 && http_start wit1; }
restart_agent() {
    local agent
    agent=$(agent_of "$second") && kill_agent "$second" && await 30 has_other_agent "$second" "$agent"
}
withdraw_sync_set() {
    cut_replication
    sql "$first" "ALTER SYSTEM SET synchronous_standby_names = ''" && sql "$first" 'SELECT pg_reload_conf()' >/dev/null
}
# A running primary would soon trust the restored directory again, so it dies first.
roll_back() {
    local postmaster
    postmaster=$(postmaster_of "$second")
    halt_postgres "$second"
    cp -a "$work/$second/data" "$work/$second/snapshot"
    pgrep -P "$postmaster" | xargs kill -CONT "$postmaster"
    await 30 whole 1 && sql "$first" "INSERT INTO ledger VALUES (1, '', '')" app && crash "$first" "$second" || return 1
    rm -r "$work/$second/data" && mv "$work/$second/snapshot" "$work/$second/data" && start "$second"
    await 30 grep -q '+rolled-back' "$work/log/$second.log"
}
exceed_max_loss() {
    configure max_loss 64kB && await 30 shows '$s.max_loss_kb == 64 and $s.streaming' && cut_replication &&
        sql "$first" "INSERT INTO ledger SELECT g, '', '' FROM generate_series(1, 20000) g" app
}
veto() { touch "$work/veto-$second" && { logged switchover.txt pgmesh_as wit1 switchover --to "$second" || :; }; }

# Each row: the state | durability | whether the standby takes over | how to get there | how the status shows it | the repair
readarray -t rows <<'ROWS'
healthy                | sync  | yes | :                           | $s.streaming                                         | :
a restarted witness    | sync  | yes | restart_witness             | $s.streaming                                         | :
a restarted agent      | sync  | yes | restart_agent               | $s.streaming                                         | :
paused                 | sync  | no  | order pause                 | .paused                                              | order resume
observe-only           | sync  | no  | configure observe_only on   | $s.observe_only and .sync.members == [$s.name]       | unconfigure
a rolled-back standby  | sync  | no  | roll_back                   | $s.postgres == "recovery" and $s.state == "up"       | :
a withdrawn sync set   | sync  | no  | withdraw_sync_set           | .sync.members == [] and .joint == null               | heal $second
candidate = off        | async | no  | configure candidate off     | $s.priority == 0 and $s.streaming                    | unconfigure
priority = 0           | async | no  | configure priority 0        | $s.priority == 0 and $s.streaming                    | unconfigure
a delayed standby      | async | no  | configure delay 1s          | $s.delay_ms > 0 and $s.postgres == "recovery"        | unconfigure
maintenance            | async | no  | order member maintenance $second on | $s.maintenance                                      | order member maintenance $second off
a vetoed standby       | async | no  | veto                        | any($s.preflight[]; . == "forbidden") and $p.ready   | rm $work/veto-$second
an unusable program    | async | no  | chmod 610 $work/gate-$second | any($s.preflight[]; . == "forbidden") | chmod 755 $work/gate-$second
max_loss exceeded      | async | no  | exceed_max_loss             | $s.lag_bytes > 500000                                | heal $second; unconfigure
ROWS

# ---- what is said, and what happens ----

shows() { # jq, in which $p and $s are the primary and the standby
    status wit1 | jq -e --arg p "$first" --arg s "$second" \
        "(.members[] | select(.name == \$p)) as \$p | (.members[] | select(.name == \$s)) as \$s | $1" >/dev/null 2>&1
}
ask() { "$LIVE_BIN/pgmesh" "$@" --output json --control "$work/mesh/wit1/state/control.sock" 2>/dev/null; }
get() { in_net wit1 curl -s -m 5 "${@:2}" "http://${ADDRESS[wit1]}:8008$1"; } # path, options of curl
answer() { if "$@" >/dev/null; then echo yes; else echo no; fi; }
names_standby() { jq -e --arg s "$second" '.if_primary_died.takes_over == $s'; }
all_say() { # yes or no
    local code=0
    ask ready >"$work/log/ready.json" || code=$?
    printf '%s\n' "ready_exit $(answer test "$code" -lt 2)" \
        "ready $(answer names_standby <"$work/log/ready.json")" \
        "status $(ask status | answer names_standby)" \
        "simulate $(ask simulate lose "$first" | answer jq -e '.writes == "interrupted"')" \
        "page $(get /overview | answer jq -e .failover_possible)" \
        "metric $(get /metrics | answer grep '^pgmesh_takeover_possible{.*} 1$')" >"$work/log/answers.txt"
    jq -e .state "$work/log/ready.json" >/dev/null && ! grep -qv " $1\$" "$work/log/answers.txt"
}
is_whole() { [ "$(get '/readiness?whole' -o /dev/null -w '%{http_code}')" = "$1" ]; }
# A veto ends by itself, so the state must be shown both before and after the answers. If it has ended, it is provoked again.
predicts() {
    shows "$sign" || [ "$enter" != veto ] || veto
    shows "$sign" && all_say "$expected" && { [ "$expected" = yes ] || is_whole 503; } && shows "$sign"
}
is_promoted() { [ "$(sql "$second" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
may_decide() { shows '$p.state == "silent" and all(.members[] | select(.name != $p.name); .quarantine_ms == 0 and .state == "up")'; }
counts_quarantine() { ask status | jq -e '.if_primary_died.estimated_ms > ([.members[] | select(.name != "'"$first"'").quarantine_ms] | max)' >/dev/null; }
find_roles() { first=$(primary) && [ -n "$first" ] && second=$(other_than "$first") && shows '$p.ready and $s.streaming and $s.promotion_bar == "none"' && whole 1; }

must 'the cluster is whole' await 90 find_roles
must 'the standby is restarted' logged restart.txt pgmesh_as wit1 restart "$second" --yes
expect 'when "restart" returns, the standby could take over' shows '.if_primary_died.takes_over == $s.name'

# The primary dies while it executes a command that the witness has forwarded: its checkpoint never ends.
must 'the cluster is whole again' await 90 find_roles
kill -STOP "$(sql "$first" "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")"
pgmesh_as wit1 switchover --to "$second" --timeout 100 >"$work/log/forwarded.txt" 2>&1 &
command=$!
waits_for_checkpoint() { [ "$(sql "$first" "SELECT count(*) FROM pg_stat_activity WHERE wait_event LIKE 'Checkpoint%' AND backend_type = 'client backend'")" != 0 ]; }
must 'a forwarded switchover has begun' await 15 waits_for_checkpoint
crash "$first"
code=0
wait "$command" || code=$?
expect 'it is answered after the failover, without a timeout' grep -q 'result of the command is not known' "$work/log/forwarded.txt"
expect 'with the exit status of a lost connection' test "$code" = 3
start "$first"

durability=sync
for row in "${rows[@]}"; do
    IFS='|' read -r state wanted expected enter sign repair < <(sed -E 's/ *[|] */|/g' <<<"$row")
    [[ $state =~ ${PREDICTION_STATES:-.} ]] || continue
    [ "$wanted" = "$durability" ] || must "durability is $wanted" order durability "$wanted"
    durability=$wanted
    must "$state: the cluster is whole before" await 90 find_roles
    [ "$state" != healthy ] || expect 'healthy: /readiness?whole agrees' await 30 is_whole 200
    must "$state: the state is reached" eval "$enter"
    expect "$state: every display says $expected" await 30 predicts
    [ "$expected" = no ] || expect "$state: the estimate outlasts every quarantine" await 10 counts_quarantine
    crash "$first"
    if [ "$expected" = yes ]; then
        expect "$state: the standby is promoted" await 30 is_promoted
    else
        must "$state: the others could decide" await 30 may_decide
        expect "$state: the standby is not promoted" never 3 is_promoted
    fi
    start "$first"
    must "$state: it is repaired" eval "$repair"
done
must 'the cluster is whole in the end' await 90 find_roles
