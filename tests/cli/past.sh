# The past: what a member makes of its journal, and what people and programs are shown of it.
saved=$here/recorded
# A witness of a cluster of the same layout, given the journal that db2 wrote when db1's host was lost.
specs=()
for spec in db1,database,fra db2,database,ams db3,database,ams wit1,witness,lux wit2,witness,lux app,observer,app; do
    specs+=(--member "$spec,$net.$((${#specs[@]} + 1)):7400")
done
"$pgmesh" init --open-root-key --cluster live --out live "${specs[@]}" --set realtime=off >/dev/null 2>&1
cp "$saved/journal" live/wit1/state/journal
start wit1 "$witness" --config live/wit1/node.conf
conf=(--config live/wit1/node.conf)
verdict 'the witness answers' await "$pgmesh" members "${conf[@]}"

expect 'history' 0 '' history "${conf[@]}"
verdict 'a failover with what it cost' grep -Eq '^ +2 .*failover +db1 → db2 .*782 ms +none \(proven\)' <<<"$out"
run history "${conf[@]}" --output json
holds 'history as JSON' '.cluster == "live" and .term == 1 and (.history[1] | .kind == "failover" and .outage_ms == 782 and .observer == "app" and .gap_bytes == 0 and .nothing_lost_proven and .ready_ms == 88)'
for width in 30 50 80; do
    longest=$(longest_at "$width" history "${conf[@]}")
    verdict "history fits $width columns" [ "$longest" -gt 0 -a "$longest" -le "$width" ]
done
cp live/wit1/state/journal whole-journal
grep -v ' +outage ' whole-journal >live/wit1/state/journal
run history "${conf[@]}"
verdict 'an outage that no host measured is not guessed' grep -Eq '^ +2 .*db1 → db2 .*not measured' <<<"$out"
cat whole-journal >live/wit1/state/journal
order='2026-11-21T12:40:00.000000Z event 2 +order anna (an admin) orders: pause, reason "moving racks"'
echo "$order" >>live/wit1/state/journal
expect 'orders' 0 '' history --orders "${conf[@]}"
verdict 'who gave one' grep -Fq 'anna (an admin) orders: pause' <<<"$out"
run history --orders --since '2026-11-21 12:30+00' "${conf[@]}" --output json
holds 'orders as JSON' '.cluster == "live" and (.orders[-1] | .name == "+order" and .fields.operator == "anna")'
run history --orders --since 1min "${conf[@]}" --output json
holds 'none of late' '.orders == []'
expect 'a span without a unit' 2 'invalid time interval' history --orders --since 30

expect 'why-not reads the same journal' 0 '' why-not --since 10000d "${conf[@]}" --output json
holds 'one was refused' '[.considered[].outcome] == ["refused"] and (.considered[0].text | startswith("2604 ms a takeover was considered, and refused"))'

# a journal that was lost, or whose member was down for a while
past() { # the term now, the terms that have a row...
    jq -n --argjson now "$1" '{cluster: "live", self: "db2", term: $now, history: [$ARGS.positional[] | {term: tonumber, primary: "db1"}]}' \
        --args "${@:2}" >past.json
}
past 4 1
expect 'a journal that begins late' 0 'the journal of db2 has no entries for terms 2 to 4' history --from past.json
past 4 1 2 4
expect 'one with a gap' 0 'the journal of db2 has no entries for term 3' history --from past.json
past 3 1 2 3
expect 'a whole one' 0 '' history --from past.json
verdict 'of which nothing is said' [ -z "$err" ]

# a target that is not heard: told at once, not after a minute of waiting
operator=(--config live/operator/pgmesh.conf --control live/wit1/state/control.sock)
expect 'reinit of one that is not heard' 1 'cannot re-clone db2: the target is not reachable' reinit db2 "${operator[@]}"
verdict 'since when is told' grep -q 'wit1 has not been able to reach the target since it started' <<<"$err"
expect 'failover to one that is not heard' 1 'cannot fail over to db3: the target is not reachable' failover --to db3 "${operator[@]}"

# a planned switchover is told from a crash by what the primary said when it gave its term up
kill "${started[0]}"
wait "${started[0]}" 2>/dev/null
started=()
sed -n '/ decided 2 /{s/ event .*//;p;q}' "$saved/journal" >decided
{
    echo '2026-11-21T15:11:50.000000Z event 1 +released db1 gave up term 1: planned switchover'
    cat decided
} >live/wit1/state/journal
start wit1 "$witness" --config live/wit1/node.conf
verdict 'the witness answers again' await "$pgmesh" members "${conf[@]}"
run history "${conf[@]}" --output json
holds 'the reason is kept' '.history[1].reason == "planned switchover"'

# ---- causes: the recorded failover, with events before and after its election
event() { # term, name, fields
    printf '2026-11-21T15:11:54.000000Z %s\n' "fields {\"fields\":$3}" "event $1 $2 text"
}
# What, the reason in the history, the beginning of the sentence of "why", the events before, the events after.
explains() {
    { printf '%s\n' "$4" && cat decided && printf '%s\n' "${5:-}"; } | grep . >live/wit1/state/journal
    run history "${conf[@]}" --output json
    holds "history: $1" ".history[1].reason == \"$2\""
    "$pgmesh" why 2 "${conf[@]}" --cluster-file "$saved/cluster" --output json >cause.json 2>/dev/null
    run why --from cause.json --cluster-file "$saved/cluster"
    out=$(tr -s ' \n' ' ' <<<"$out")
    verdict "why: $1" grep -qE "^$3" <<<"$out"
}
at='at [0-9:]{8} UTC' silent='PostgreSQL does not answer' expired="the primary's lease expired"
gives_up=$(event 1 +gives-up "{\"term\":1,\"reason\":\"$silent\"}")
paused() { event "$1" +was-paused "{\"term\":$2,\"paused_ms\":1500,\"lease_ms\":$3}"; } # now, lost term, lease
explains 'nothing but the lease was seen' "$expired" "db1's lease expired $at;" ''
explains 'a reason without a RELEASE' "$silent" "db1 gave up its lease $at \\($silent\\)" "$gives_up"
explains 'a primary that went on afterwards' "$expired" "db1's lease expired" "$gives_up"$'\n'"$(event 1 -suspect '{"term":1}')"
explains 'the journal of an earlier release' 'PostgreSQL crashed' "db1 gave up its lease $at \\(PostgreSQL crashed\\)" \
    '2026-11-21T15:11:54.000000Z event 1 +released db1 gave up term 1: PostgreSQL crashed'
explains 'a pause, reported two terms later' 'the primary was paused for 1.5 s' 'db1 was paused for 1.5 s' '' "$(paused 3 1 2500)"
verdict 'why: the lease to set' grep -qF 'set "lease = 2500ms" in node.conf' <<<"$out"
explains 'a pause is why it was fenced' 'the primary was paused for 1.5 s' 'db1 was paused' \
    "$(event 1 +released '{"term":1,"reason":"fenced"}')" "$(paused 2 1 3100)"
verdict 'why: a lease beyond the limit' grep -q 'lease of 3100 ms .* allows at most 3000 ms.*--lease-max' <<<"$out"
explains 'a pause after it gave up' "$silent" 'db1 gave up' "$gives_up" "$(paused 2 1 2500)"
explains 'a pause in another term' "$expired" "db1's lease expired" '' "$(paused 3 2 2500)"

# ---- the dossier of a recorded failover, verified offline
why=(why --from "$saved/why.json" --cluster-file "$saved/cluster")
expect 'why' 0 '' "${why[@]}"
verdict 'begins with a plain sentence' grep -qxE "db1's lease expired at 15:11:54 UTC; [34] of 5 voters agreed; db2 took over after 782 ms; nothing was lost." <(head -n 2 <<<"$out" | tr '\n' ' ' | sed 's/ *$//')
verdict 'what it cost' grep -q 'no primary for 0.78 s, as measured by app · no acknowledged commit was lost' <<<"$(tr -s ' \n' ' ' <<<"$out")"
verdict 'how long each phase took' grep -q 'collect seals 0.019 | vote 0.006 | promote 0.088 | first standby streaming 0.204' <<<"$(tr -s ' \n' ' ' <<<"$out")"
verdict 'why not the other' grep -q '^  skipped  db3 was not chosen' <<<"$out"
verdict 'no criterion is made up for an earlier release' grep -q 'no less WAL than db2, and no member that could be asked has recorded why' <<<"$(tr -s ' \n' ' ' <<<"$out")"
jq '.passed_over = {db3: "priority", db9: "defects"}' "$saved/why.json" >chosen.json
run why --from chosen.json --cluster-file "$saved/cluster"
verdict 'the recorded criterion is shown' grep -q 'db3 was not chosen: its priority was lower' <<<"$out"
verdict 'also for a seal that the certificate lacks' grep -q 'db9 was not chosen: it had more known defects' <<<"$out"
run why --from chosen.json --cluster-file "$saved/cluster" --output json
holds 'and in JSON' '[.seals[].not_chosen_because] == ["priority", null] and .passed_over.db9 == "defects"'
run "${why[@]}" --output json
holds 'where null still marks only the chosen one' '[.seals[].not_chosen_because] == ["unknown", null]'
holds 'measured' '.valid and .measured.outage_ms == 782 and .measured.nothing_lost_proven and .measured.phases.promote_ms == 88'
jq 'del(.. | objects | select(.name == "+outage"))' "$saved/why.json" >unmeasured.json
run why --from unmeasured.json --cluster-file "$saved/cluster"
verdict 'why says when no host measured the outage' grep -q 'the outage was not measured' <<<"$out"
jq '(.. | objects | select(has("certificate"))) += {missed: true, self: "db1"}' "$saved/why.json" >missed.json
run why --from missed.json --cluster-file "$saved/cluster"
verdict 'a member that missed the election gives no time' grep -q 'expired at a time that db1 did not record' <<<"$out"
expect 'an incident report' 0 '' "${why[@]}" --report
verdict 'with real RTO and RPO' [ "$(grep -c '^| [A-Za-z ]* (R[TP]O) | .*\(0.78 s without a primary, measured by app\|proven by the seals\)' <<<"$out")" = 2 ]
verdict 'every table row is whole' [ -z "$(grep '^|' <<<"$out" | sed 's/\\|//g' | grep -v '|$')" ]
expect "another cluster's file does not verify it" 1 '' why --from "$saved/why.json" --cluster-file live/wit1/cluster
verdict 'and that is said' grep -q 'NOT VALID' <<<"$out"
expect 'a dossier needs a cluster file' 2 'no cluster file was specified' why --from "$saved/why.json"
