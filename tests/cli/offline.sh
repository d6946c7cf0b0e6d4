# Answers that members gave, recorded: what is made of them needs no member (--from).
saved=$here/recorded
from() { # document, jq expression that changes it, command...
    local document=$1 change=$2
    shift 2
    jq "$change" "$saved/$document.json" >"$work/changed.json"
    run "$@" --from "$work/changed.json"
}
# What, exit code wanted, extended regular expression expected in the output, then as from().
shows() {
    local what=$1 wanted=$2 pattern=$3
    shift 3
    from "$@"
    if [ "$code" != "$wanted" ]; then
        not_ok "$what" "exit code $code, not $wanted: ${err//$'\n'/ / }"
    elif ! grep -Eq -- "$pattern" <<<"$out"; then
        not_ok "$what" "it says: ${out//$'\n'/ / }"
    else
        ok "$what"
    fi
}
silent='(.members[] | select(.name == $n)) |= (.state = "silent" | .heard_ms = 9000)'
lost() { printf '%s' "${silent//\$n/\"$1\"}"; } # member

not_told() { ! grep -q "$1" <<<"$out"; } # word

export COLUMNS=220
# ---- a document instead of a member
expect 'a document that is none' 1 'does not contain saved pgmesh output' status --from "$saved/cluster"
expect 'a document of another command' 1 'does not contain the output of "events"' why-not --from "$saved/healthy.json"
{ printf '{"a": "'; head -c 40000000 /dev/zero | tr '\0' a; } >huge.json
expect 'a document that is too large' 1 'is larger than 32 MB' status --from huge.json
rm huge.json
expect 'no such document' 1 'nothing.json' status --from nothing.json
expect 'orders need a member' 2 'needs a running member' pause --from "$saved/healthy.json"
run members --from "$saved/healthy.json" --output json
printf '%s\n' "$out" >"$work/members.json"
run members --from "$work/members.json"
verdict 'members: a saved answer says the same as the member did' [ "$out" = "$("$pgmesh" members --from "$saved/healthy.json")" ]
run status --from - <"$saved/healthy.json"
verdict 'standard input' [ "$code" = 0 ]
shows 'status' 0 'If db1 died now: db[23] takes over in about 0.7 s, 0 bytes at risk' healthy . status

shows 'status: healthy does not stand above "nobody would take over"' 0 '· DEGRADED$' healthy "$(lost db2) | $(lost db3) | .healthy = true" status
verdict 'status: which is said' grep -q 'no automatic failover' <<<"$out"
behind='.durability = "async" | .settings.max_loss_kb = 0 | (.members[] | select(.role == "database" and .name != "db1")).lsn = "0/1"'
shows 'status: async would lose more than max_loss' 0 'no automatic failover; db[23] is missing [0-9]+ kB of the WAL that db1' healthy "$behind" status
shows 'simulate: the same' 0 'There is no automatic failover: db[23] is missing' healthy "$behind" simulate lose db1
shows 'status: max_loss = any' 0 'If db1 died now: db[23] takes over' healthy "$behind | .settings.max_loss_kb = null" status
shows 'ready: strict keeps one that is to confirm no more' 1 'db2 is synchronous despite confirms = off' healthy '.durability = "strict" | (.members[] | select(.name == "db2")).confirms = false' ready
promoting='.healthy = false | .primary = "db2" | (.members[] | select(.name == "db1")) |= (.state = "silent" | .heard_ms = 900)'
shows 'status: a takeover that is under way' 4 'db2 is taking over' healthy "$promoting" status
shows 'status: its promotion takes a while' 4 'db2 is taking over' healthy "$promoting"' | (.members[] | select(.name == "db2")).postgres = "promoting"' status
quiet='.healthy = false | .sync.members = ["db2"] | (.members[] | select(.name | IN("db1", "db2"))) |= (.state = "silent" | .heard_ms = 900)'
shows 'status: one that is being decided' 4 'db1 became unreachable 900 ms ago: the other members are electing' healthy "$quiet | .self = \"db3\"" status
shows 'status: one that takes too long' 4 'no automatic failover: too few' healthy "$quiet | .self = \"db3\" | (.members[] | select(.name == \"db1\")).heard_ms = 4000" status

with() { printf '(.members[] | select(.name | test("^(%s)$"))) += %s' "$1" "$2"; } # names, fields
stalled=$(with 'db2|db3' '{disk_ms: 4000}') ailing=$(with db1 '{ready: false, ailing: true}')
shows 'status: no quick takeover on stalled disks' 0 'db[23] takes over only when the disk of db[23] responds' healthy "$stalled" status
shows 'ready: the same' 1 'would wait for the stalled disk of db[23]' healthy "$stalled" ready
shows 'status: a stalled disk that is not needed' 0 'takes over in about 0.7 s' healthy "$(with wit1 '{disk_ms: 4000}')" status
shows 'status: a silent primary is replaced' 4 'does not answer. db[23] takes over after answer_timeout' healthy "$ailing" status
shows 'status: not while it works' 4 'does not answer. It is still working' healthy "$ailing | .self = \"db1\" | .server.busy = true" status
shows 'status: not for stalled disks' 4 'would not help, because the disk of db[23] is stalled' healthy "$ailing | $stalled" status
shows 'status: not without a successor' 4 'does not answer. It is left running' healthy "$ailing | $(lost db2) | $(lost db3)" status
shows 'status: a primary that gives up' 4 'db1 is giving up its lease: no answer' healthy "$(with db1 '{ready: false, failing: "no answer"}')" status
shows 'status: a frozen primary' 4 'db1 has no lease, so PostgreSQL is frozen' healthy \
    "$(with db1 '{ready: false}') | .self = \"db1\" | .lease_left_ms = 0 | .server.frozen = true" status
recovering="$(with db1 '{ready: false, postgres: "starting"}') | .sync = {k: 0, members: []}"
shows 'status: the only copy is recovering' 4 'Wait for db1, which has the data' healthy "$recovering" status
shows 'ready: the same' 2 'Wait for db1, which has the data' healthy "$recovering" ready
shows 'status: and is then lost' 4 'no standby is known to have every commit' healthy "$recovering | $(lost db1) | .self = \"db2\"" status
shows 'status: the synchronous standby is recovering' 4 'Wait for db2, which has the data' healthy \
    "$(lost db1) | $(with db2 '{postgres: "starting"}') | .sync.members = [\"db2\"] | $(lost db3) | .self = \"wit1\"" status

fresh='(.members[] | select(.name | IN("db2", "db3"))).quarantine_ms = 1200'
shows 'status: when one that was started a moment ago may vote' 0 '^ *db2 .* in 1.2 s ' healthy "$fresh" status
shows 'status: a takeover waits for it' 0 'takes over in about 1.3 s' healthy "$fresh" status
shows 'members: the same in words' 0 'has just started and cannot vote in a failover for another 1.2 s' healthy "$fresh" members

# ---- links
shows 'links: all is well' 0 'Every member has a working direct link to every other' healthy . links
shows 'links: a path by way of others' 0 '^ *db2 +[0-9.]+ +· +✗~ +✗~' cuts . links
shows 'links: in words' 0 'db2 and wit1 cannot reach each other, but other members forward their messages' cuts . links
one_way='(.members[] | select(.name == "db3").hears[] | select(.name == "wit2")).direct = false'
shows 'links: one way only' 0 'one way only: db3 receives no messages from wit2, except through other members' healthy "$one_way" links
verdict 'links: and an arrow' grep -Eq '^ *wit2 .*←' <<<"$out"
shows 'links: a lost member is one trouble' 0 '^ *db3 is not reachable from db1$' healthy "$(lost db3)" links
verdict 'links: not one with each' [ "$(grep -cE 'receives no|not reachable from' <<<"$out")" = 1 ]
from cuts . links --output json
holds 'links as JSON' '(.links | length == 30) and (.troubles | length == 2) and (.links[] | select(.member == "db2" and .hears == "db3") | .state == "relayed" and .rtt_us == null)'
from healthy 'del(.members[].hears)' links
verdict 'links: an older member tells none' grep -q '?' <<<"$out"

# ---- ready
off='(.members[] | select(.name == "db3")).confirms = false'
shows 'ready: one that confirms nothing wins by its WAL while it is still synchronous' 0 'db3 takes over' healthy "$off" ready
off+=' | .sync.members = ["db2"]'
shows 'ready: one that confirms nothing comes after those that do, though its WAL ends later' 0 'db2 takes over' healthy "$off" ready
verdict 'ready: it is said why' grep -q 'db3 .* it is configured with confirms = off' <<<"$out"
shows 'ready: under async the WAL counts alone' 1 'db3 takes over' healthy "$off | .durability = \"async\"" ready
closed="$(with db3 '{preflight: ["unreachable"]}') | .durability = \"async\""
shows 'ready: but not that of a standby with a closed port' 1 'db2 takes over' healthy "$closed" ready
shows 'ready: unless the other is far behind' 1 'db3 takes over' healthy "$closed | $(with db2 '{lsn: "0/03000000"}')" ready
shows 'ready: which the members measure in time' 1 'db3 takes over' healthy "$closed | $(with db2 '{streaming: false, kept_up: false}')" ready
shows 'ready: and not in bytes' 1 'db2 takes over' healthy "$closed | $(with db2 '{lsn: "0/03000000", kept_up: true}')" ready
shows 'ready: who else may win' 0 'db3 takes over.* WAL in flight could make it db2 instead' healthy . ready
from healthy . ready --output json
holds 'ready: who else may win, as JSON' '.if_primary_died.or_else == ["db2"]'
stopped="$(with db3 '{preflight: ["slots"]}') | $(with db2 '{streaming: false}')"
shows 'ready: a defect does not help a standby that lacks WAL and receives none' 1 'db3 takes over' healthy "$stopped" ready
shows 'ready' 0 '^ready · .*0 bytes at risk' healthy . ready
shows 'ready: a failing archive degrades, but a member can be spared' 1 '"can_spare_member": ?true' healthy "$(with db1 '{preflight: ["archive_late"]}')" ready --output json
shows 'ready: not while a witness is silent' 1 '"can_spare_member": ?false' healthy "$(lost wit1)" ready --output json
shows 'ready: a silent link degrades' 1 '^degraded' cuts . ready
shows 'ready: a silent witness degrades' 1 'voter wit1 is not reachable' healthy "$(lost wit1)" ready
shows 'ready: a standby that does not stream degrades' 1 'db2 is not streaming' healthy '(.members[] | select(.name == "db2")).streaming = false' ready
shows 'ready: a barred candidate degrades' 1 'db2 cannot take over: max_connections or a related limit is lower' healthy '(.members[] | select(.name == "db2")).preflight = ["parameters"]' ready
shows 'ready: paused is not ready' 2 'NOT READY.*failover is paused' healthy '.paused = true' ready
shows 'ready: no quorum is not ready' 2 'to form a quorum' healthy "$(lost wit1) | $(lost wit2)" ready
shows 'ready: the sync set is lost' 2 'too few synchronous standbys' healthy ".sync.members = [\"db2\"] | $(lost db2)" ready
shows 'ready: a primary that does not serve' 2 'is not accepting writes' healthy '(.members[] | select(.name == "db1")).ready = false' ready
shows 'ready: an empty sync set' 2 'only db1 can resume as primary' healthy '.sync = {"k": 0, "members": []}' ready
both="$(lost db2) | $(lost db3)"
shows 'strict, and no standby is there: commits wait' 2 'commits are blocked: too few synchronous standbys are streaming' healthy ".durability = \"strict\" | $both" ready
shows 'and the status says so' 0 '^commits are blocked: too few synchronous standbys are streaming' healthy ".durability = \"strict\" | $both" status
shows 'two must confirm, and one is there' 2 'commits are blocked' healthy ".durability = \"strict\" | .sync.k = 2 | $(lost db2)" ready
from healthy "$(lost db2)" status
verdict 'one must confirm, and one is there' not_told 'commits are \(blocked\|waiting\)'
from healthy ".durability = \"async\" | $both" status
verdict 'async: nothing waits' not_told 'commits are \(blocked\|waiting\)'
shows 'status: strict mode with one standby' 0 'strict mode' healthy '.durability = "strict" | del(.members[] | select(.name == "db3")) | del(.. | select(. == "db3"))' status
shows 'ready: async tells what is at risk' 1 'a failover could lose .* of WAL \(async mode\)' healthy '.durability = "async" | (.members[] | select(.role == "database" and .name != "db1")).lsn = "0/01000000"' ready
shows 'ready: an observer that was never started is missed by nobody' 0 '^ready' healthy '(.members[] | select(.name == "app")) |= (.state = "never" | .heard_ms = null | .hears = [])' ready
found() { printf '(.members[] | select(.name == "%s")).preflight = ["%s"]' "$1" "$2"; } # member, pre-flight finding
shows 'commits that are not replayed' 2 'commits are blocked: .*remote_apply' healthy "$(found db1 commits_wait)" ready
shows 'a missing copy of a slot is explained' 1 'db[23]: a logical replication slot would not survive a failover' healthy "$(found db2 slots) | $(found db3 slots)" ready
shows 'a vetoed standby is not fit' 1 'db2 cannot take over' healthy "$(found db2 forbidden)" ready
of() { printf '(.members[] | select(.name == "%s")) += %s' "$1" "$2"; } # member, fields
shows 'a restore_command is only a note' 0 'db[23]: restore_command' healthy "$(found db2 restore_slow) | $(found db3 restore_slow)" ready
reporting=$(of db2 '{promotion_bar: "not_candidate"}')
shows 'so is a standby with candidate = off' 0 'db2 .* candidate = off' healthy "$reporting" ready
shows 'unless it does not stream' 1 'db2 is not streaming' healthy "$reporting | $(of db2 '{streaming: false}')" ready
shows 'or no other standby is left' 2 'no standby is eligible' healthy "$reporting | $(of db3 '{promotion_bar: "not_candidate"}')" ready
shows 'the reason of the core is shown, not guessed' 1 "db2 cannot take over: it is not on the primary's timeline" healthy "$(of db2 '{promotion_bar: "timeline"}')" ready
shows 'a reason of a newer version is one, too' 1 'db2 cannot take over' healthy "$(of db2 '{promotion_bar: "not_invented_yet"}')" ready
shows 'a standby with a new directory proves nothing' 2 'too few synchronous standbys' healthy "$(of db2 '{sealable: false}')" ready
shows 'one standby that may start a failover suffices' 0 'takes over' healthy "$(of db2 '{observe_only: true}')" ready
shows 'without one there is none' 2 'observe_only is set on every' healthy "$(of db2 '{observe_only: true}') | $(of db3 '{observe_only: true}')" ready
shows 'a released member tells that only of itself' 2 'observe_only is set on every' healthy '.settings.observe_only = true' ready
quarantine='{quarantine_ms: 2500}'
shows 'the quarantine of the witnesses counts' 0 'takes over in about 2.6 s' healthy "$(of wit1 "$quarantine") | $(of wit2 "$quarantine")" ready
shows 'in a simulation, too' 0 'Writes resume after about 2.6 s' healthy "$(of wit1 "$quarantine") | $(of wit2 "$quarantine")" simulate lose db1
shows 'that of a witness whose vote is not needed does not' 0 'takes over in about 0.7 s' healthy "$(of wit1 "$quarantine")" ready
for name in db2 db3; do
    shows "that of $name, whose seal is needed, does" 0 'takes over in about 2.6 s' healthy "$(of "$name" "$quarantine")" ready
done
shows 'in a fault, status says that writes work' 0 '^Writes work, and each commit has at least 2 copies' healthy "$(lost db2) | .healthy = false" status
shows 'or that a commit has one copy' 0 '^Writes work, but a commit is acknowledged with only one copy' healthy '.sync = {k: 0, members: []}' status
shows 'or that they are blocked' 0 '^Writes are blocked' healthy "$both" status
shows 'or that they fail' 0 '^Writes fail' healthy "$(found db1 cannot_write) | .healthy = false" status
shows 'or that nobody may be able to connect' 0 '^Applications may be unable to connect to db1' healthy "$(found db1 port_closed) | .healthy = false" status
shows 'or that some have one copy' 0 '^Writes work, but some commits may have only one copy' healthy "$(of db1 '{commits_at_risk: true}') | .healthy = false" status
shows 'a standby that has stopped streaming keeps its warnings' 0 "^db2: PostgreSQL's programs were replaced" healthy "$(found db2 program_replaced) | $(of db2 '{streaming: false}')" status
from healthy "$(found db2 program_replaced) | $(of db2 '{streaming: false, postgres: "down"}')" status
verdict 'a stopped one does not' not_told 'programs were replaced'
shows 'a witness that refused a reload degrades' 1 'wit1: the last reload' healthy "$(found wit1 reload_refused)" ready
shows 'status says that paused replay keeps a standby from streaming' 0 'db2: WAL replay is paused, so the standby does not reconnect' healthy \
    "$(found db2 replay_paused)"' | (.members[] | select(.name == "db2")).streaming = false' status
shows 'status names paused replay' 0 'db2 .* standby, replay paused' healthy "$(found db2 replay_paused)" status
shows 'connections run out' 1 'db1: almost all of max_connections is in use' healthy "$(found db1 connections)" ready
shows 'status says so, too' 0 '^db1: almost all of max_connections is in use' healthy "$(found db1 connections)" status
shows 'a slot of another member keeps WAL' 1 'db2: a replication slot is retaining WAL .*doctor' healthy "$(found db2 slot_wal)" ready
shows 'one of the member asked has a name' 1 'db1: replication slot "barman" is retaining 2.0 GB' healthy "$(found db1 slot_wal) | .server.slot = {name: \"barman\", wal_bytes: 2147483648}" ready
shows 'a member with another roster degrades the cluster' 1 'db3: its keys or cluster-wide settings differ' healthy '(.members[] | select(.name == "db3")).roster_differs = true' ready
shows 'a parameter that waits for a restart is a note, and degrades nothing' 0 'to apply the new value of work_mem' healthy "$(found db1 restart) | .server.restart_for = \"work_mem\"" ready
shows 'one of another member has a name, too' 0 'db3: PostgreSQL must be restarted to apply the new value of work_mem' healthy "$(found db3 restart) | (.members[] | select(.name == \"db3\")).restart_for = \"work_mem\"" status
shows 'members: the same' 0 'restart +pending, for the new value of work_mem' healthy "$(found db3 restart) | (.members[] | select(.name == \"db3\")).restart_for = \"work_mem\"" members
planned() { printf '.planned = {id: 7, what: "%s", pending: false, state: "%s", at: "2026-12-24T01:00:00.000000Z", by: "anna", target: null, turn: %s, left: ["db3", "db1"], why: %s}' "$@"; } # what, state, turn, why
shows 'what is planned is told, with its time zone' 0 'scheduled for 2026-12-24 0?[0-9:]+ [A-Z]+: switchover, requested by anna' healthy "$(planned switchover waits null null)" status
shows 'a restart under way' 0 'a restart is in progress: db3; remaining: db3, db1' healthy "$(planned restart goes '"db3"' null)" status
shows 'one that was not done, and why' 0 'was not carried out: db3 has not come back .*restart --cancel' healthy "$(planned restart stopped '"db3"' '"db3 has not come back"')" status
away='.maintenance = ["db3"] | (.members[] | select(.name == "db3")) += {maintenance: true, state: "silent", heard_ms: 90000, streaming: false}'
shows 'one in maintenance is named' 0 'in maintenance: db3' healthy "$away" status
shows 'nobody takes over where it is the only one left' 0 'db3 is in maintenance mode, and no other standby is eligible for promotion' healthy \
    ".durability = \"async\" | .maintenance = [\"db3\"] | (.members[] | select(.name == \"db3\")).maintenance = true | $(lost db2)" status
from healthy "$away" ready
verdict 'and missed by nobody' not_told 'db3 (is not reachable|cannot take over|is not streaming)'
from healthy "$(found db3 restart)" ready --output json
holds 'notes as JSON' '.state == "ready" and .findings == [] and (.notes | length == 1)'
# db3, taken out of the cluster: nobody hears it any more, and nobody misses it
for state in revoked outside; do
    gone="$(lost db3) | (.members[] | select(.name == \"db3\")).state = \"$state\" | .voters -= [\"db3\"] | .sync.members -= [\"db3\"]
        | (.members[] | select(.name != \"db3\")).hears |= map(select(.name != \"db3\"))"
    shows "$state: missed by nobody" 0 '^ready' healthy "$gone" ready
    verdict "$state: no candidate" not_told db3
    shows "$state: not among the links" 0 'Every member has a working direct link to every other' healthy "$gone" links
    shows "$state: shown by the status" 0 "^ *db3 .* $state " healthy "$gone" status
    shows "$state: and by members" 0 'removed from the cluster' healthy "$gone" members
done
from healthy "$(lost wit1)" ready --output json
holds 'ready as JSON' '.state == "degraded" and .exit == 1 and (.findings | index("voter wit1 is not reachable")) and (.candidates | length == 2) and ([.candidates[] | select(.takes_over)] | length == 1)'
expect 'ready: nobody to ask' 3 'no member answers' ready --control nobody.sock

# ---- simulate
shows 'simulate: the site of the primary is cut off' 0 'Writes stop for about 0.7 s' healthy . simulate cut fra
verdict 'the primary is fenced' grep -q 'db1 cannot renew its lease' <<<"$out"
shows 'simulate: the site of the standbys is cut off' 0 'Writes continue' healthy . simulate cut ams
verdict 'the set shrinks' grep -q '0 of the 1 synchronous standbys that are normally required' <<<"$out"
shows 'simulate: under strict commits wait' 0 'Writes stop until' healthy '.durability = "strict"' simulate cut ams
strict='.durability = "strict"'
db3='(.members[] | select(.name == "db3"))'
for change in "$db3.confirms = false | .sync.members = [\"db2\"]" "$db3.delay_ms = 60000 | .sync.members = [\"db2\"]" \
    '.sync.k = 2 | .settings.sync_standbys = 2' '.commit_sites = {wanted: 2, now: 2}'; do
    shows "status: commits wait after a failover with $change" 0 'Commits then wait' healthy "$strict | $change" status
    shows '... and in JSON' 0 '"commits_wait": true' healthy "$strict | $change" status --output json
    shows '... and simulate agrees' 0 'Writes stop until' healthy "$strict | $change" simulate lose db1
done
only_db2="$strict | .near = true | .sync.members = [\"db2\"]"
shows 'simulate: a standby of another region steps in' 0 'Writes continue' healthy "$only_db2" simulate lose db2
shows '... unless it has confirms = off' 0 'Writes stop until' healthy "$only_db2 | $db3.confirms = false" simulate lose db2
shows 'simulate: strict mode keeps a synchronous standby with confirms = off' 0 'Writes continue' healthy \
    "$strict"' | .commit_sites = {wanted: 2, now: 2} | (.members[] | select(.site == "ams")).confirms = false' simulate lose wit1
verdict '... so commits still reach two sites' not_told 'Commits are blocked'
shows 'ready: with a second standby they do not' 0 '"commits_wait": false' healthy "$strict" ready --output json
shows 'simulate: who confirms nothing does not bring commits to another site' 0 'Commits are stored in site fra only' healthy \
    '.commit_sites = {wanted: 2, now: 2} | (.members[] | select(.site == "ams")).confirms = false' simulate lose wit1
shows 'simulate: the primary is lost' 0 'becomes the primary of term 2' healthy . simulate lose db1
shows '... and the estimate counts the replay, as in the status' 0 'Writes stop for about 2[0-9].[0-9] s' healthy \
    '(.members[] | select(.name == "db2" or .name == "db3")) |= (.lsn = "0/50000000" | .replay_lsn = "0/10000000")' simulate lose db1
shows 'simulate: primary and standby are lost' 0 'There is no automatic failover: too few synchronous standbys' healthy . simulate lose db1 db2
ahead='(.members[] | select(.name == "db2")) += {priority: 0, lsn: "0/0443FFFF"}'
shows 'simulate: a standby that may not be promoted alone has the last commits' 0 'db3 is the best candidate' healthy "$ahead" simulate lose db1
ahead+=' + {preflight: ["no_sessions"]}'
shows '... and admits no session that could copy them' 0 'db2 has commits that db3 lacks, but is not eligible for promotion' healthy "$ahead" simulate lose db1
shows 'simulate: they are not needed where another one confirms' 0 'db3 is the best candidate' healthy "$ahead | .sync.members = [\"db3\"]" simulate lose db1
shows 'simulate: no quorum' 0 'This side has 2 of 5 voters, which is not a quorum' healthy . simulate lose db1 wit1 wit2
shows 'simulate: a witness is lost' 0 'Writes continue' healthy . simulate lose wit1
shows 'simulate: with the rule of sites' 0 'quorum rule: sites' healthy '.rule = "sites"' simulate cut lux
from healthy . simulate cut fra --output json
holds 'simulate as JSON' '.writes == "interrupted" and .interruption_ms > 0 and (.sides | length == 2) and (.sides[0].quorum | not) and .sides[1].takes_over != null'
expect 'simulate what?' 2 'a subcommand is required' simulate --from "$saved/healthy.json"
expect 'simulate cut what?' 2 'no site or member was specified' simulate cut --from "$saved/healthy.json"
expect 'an unknown site' 6 'Perhaps "fra" was meant' simulate cut fri --from "$saved/healthy.json"
expect 'an ambiguous member' 6 'it could be db1, db2 or db3' simulate lose db --from "$saved/healthy.json"
expect 'an unknown member' 6 'has no member "db9"' simulate lose db9 --from "$saved/healthy.json"

# ---- why-not
from events . why-not
verdict 'why-not counts' grep -q '^4 failovers were considered' <<<"$out"
verdict 'why-not: who answered what' grep -q 'db3 alive, wit1' <<<"$out"
from events . why-not --output json
holds 'why-not as JSON' '[.considered[].outcome] == ["refused", "refused", "held_back", "considered"]'
holds 'evidence is kept together' '.considered[1].evidence == ["primary db1 of term 1: gone (its lease ended unrenewed)", "wit1 refuses the takeover: its grant to the primary runs; it judges the primary alive"]'
from events '.events = []' why-not --since 30min
verdict 'why-not: nothing' grep -q 'No failover was refused' <<<"$out"
expect 'why-not: since when?' 2 'invalid time interval' why-not --since yesterday

# ---- watch, into a pipe
from healthy . watch --count 2 --interval 0.1
verdict 'watch: two snapshots' [ "$(grep -c '^cluster live' <<<"$out")" = 2 ]
verdict 'watch: nothing for terminals in them' [ -z "$(grep -l $'\033' <<<"$out")" ]
from healthy . watch --count 2 --interval 0.1 --output json
holds 'watch: a document a line' '.term == 1'
verdict 'watch: two of them' [ "$(wc -l <<<"$out")" = 2 ]
expect 'watch: no interval' 2 'is not a valid interval' watch --interval 0 --from "$saved/healthy.json"

# ---- narrow terminals
for width in 30 50 80; do
    for command in links ready 'simulate cut fra' status why-not; do
        document=healthy
        [ "$command" != why-not ] || document=events
        # shellcheck disable=SC2086
        longest=$(longest_at "$width" $command --from "$saved/$document.json")
        verdict "$command fits $width columns" [ "$longest" -gt 0 -a "$longest" -le "$width" ]
    done
done

# ---- completion
run completion bash
verdict 'completion for bash is a script' bash -n <(printf '%s\n' "$out")
complete_with() { # words..., the last one to be completed
    bash -c '. /dev/stdin; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _pgmesh; printf "%s\n" "${COMPREPLY[@]}"' _ "$@" <<<"$out"
}
verdict 'it completes a command' [ "$(complete_with pgmesh switch)" = switchover ]
verdict 'it completes an option' [ "$(complete_with pgmesh why-not --si)" = --since ]
verdict 'it completes a word' [ "$(complete_with pgmesh simulate cu)" = cut ]
verdict 'it completes a value' [ "$(complete_with pgmesh status --output j)" = json ]
verdict 'every command is known to it' [ -z "$(comm -13 <(complete_with pgmesh '' | sort) <("$pgmesh" --help | sed -n 's/^  \([a-z-]*\) .*/\1/p' | sort))" ]
run completion members --from "$saved/healthy.json"
verdict 'names of members' [ "$(tr '\n' ' ' <<<"$out")" = 'db1 db2 db3 wit1 wit2 app ' ]
expect 'completion for zsh' 0 '' completion zsh
expect 'another shell' 2 'completion is not available for "fish"' completion fish

# ---- doctor, as far as it needs no host
settings='{"wal_log_hints": "on", "data_checksums": "off", "wal_keep_size": "0", "max_wal_senders": "16", "max_replication_slots": "16", "synchronous_commit": "on", "restore_command": "", "max_slot_wal_keep_size": "4096", "fsync": "on", "full_page_writes": "on", "wal_level": "replica", "hot_standby": "on", "archive_mode": "on", "recovery_min_apply_delay": "0"}'
doctor() { # what, exit code, pattern, change of {status, postgres}
    jq --argjson settings "$settings" "{status: ., postgres: {settings: \$settings, overrides: []}} | $4" "$saved/healthy.json" >doctor.json
    run doctor --from doctor.json
    if [ "$code" = "$2" ] && grep -Eq -- "$3" <<<"$out"; then ok "doctor: $1"; else not_ok "doctor: $1" "exit code $code: ${out//$'\n'/ / }"; fi
}
doctor 'all is well' 0 '0 warnings, 0 bad' .
doctor 'settings without fault' 0 'settings allow a failover' .
doctor 'a primary that could not be rewound' 1 'neither wal_log_hints nor data checksums' '.postgres.settings.wal_log_hints = "off"'
doctor 'too few senders' 1 'max_wal_senders is 2 for 3 database servers' '.postgres.settings.max_wal_senders = "2"'
doctor 'synchronous_commit off for a role' 1 'synchronous_commit is off for role batch' '.postgres.overrides = [{"role": "batch", "database": "", "setting": "synchronous_commit=off"}]'
doctor 'remote_write for a role is its own choice' 0 '0 warnings' '.postgres.overrides = [{"role": "batch", "database": "", "setting": "synchronous_commit=remote_write"}]'
buffers() { echo ".postgres += {shared_bytes: $(($1 << 20)), memory_bytes: $(($2 << 20))}"; } # both in MB
doctor 'default buffers on a large host' 0 'shared_buffers=16GB' "$(buffers 128 64000)"
doctor 'default buffers on a small host' 0 '0 warnings' "$(buffers 128 2048)"
verdict 'they are not mentioned' [ "${out/shared_buffers/}" = "$out" ]
doctor 'chosen buffers on a large host' 0 '0 warnings' "$(buffers 256 64000)"
verdict 'nor are these' [ "${out/shared_buffers/}" = "$out" ]
doctor 'fsync off' 1 'fsync is off' '.postgres.settings.fsync = "off"'
doctor 'slots without a limit' 0 'max_slot_wal_keep_size is -1' '.postgres.settings.max_slot_wal_keep_size = "-1"'
doctor 'little WAL is kept' 1 'at most 64 MB of WAL is retained' '.postgres.settings.max_slot_wal_keep_size = "64"'
doctor 'a restore command' 0 'restore_command is set' '.postgres.settings.restore_command = "cp /a/%f %p"'
doctor 'no archive' 0 'archive_mode is off' '.postgres.settings.archive_mode = "off"'
doctor 'an archive without a command' 1 'but archive_command is not set' '.postgres.settings += {archive_command: "", archive_library: ""}'
doctor 'an archive of any age' 0 'archive_within' '.postgres.settings += {archive_command: "true", archive_timeout: "0"}'
padded='.postgres.settings += {archive_command: "true", archive_timeout: "60", wal_segment_size: "16777216", max_slot_wal_keep_size: "8192"}'
doctor 'how long a slot lasts' 0 'slot of 8.0 GB lasts 8 h' "$padded"
verdict '... and what follows' grep -q 're-cloned' <<<"$out"
doctor 'smaller segments last longer' 0 'slot of 8.0 GB lasts 34 h' "$padded"' | .postgres.settings.wal_segment_size = "4194304"'
doctor 'an archive that refuses' 1 'archive_command fails for 00000001000000000000000A' '.postgres.archiver = {failed_wal: "00000001000000000000000A", fails: true}'
doctor "a former primary's old failure" 0 ' 0 bad' '.postgres.recovery = true | .postgres.archiver = {failed_wal: "00000001000000000000000A", fails: true}'
doctor 'an archive that hangs' 1 '7 WAL files are waiting to be archived, the oldest for 90 s' '.status.server.archive = {files: 7, wait_s: 90}'
doctor 'an archive at work' 0 '0 warnings, 0 bad' '.postgres.archiver = {failed_wal: null, fails: false} | .status.server.archive = {files: 1, wait_s: 2}'
sessions='.postgres.sessions = {used: 10, most: 100, postgres: true, login: false, lame: null}'
doctor 'sessions get in' 0 "roles that pgmesh uses can log in" "$sessions"
doctor 'a role that was locked out' 1 'role pgmesh_rewind cannot log in' "$sessions | .postgres.sessions.lame = [\"pgmesh_rewind\"]"
doctor 'the database that everybody expects' 1 'no database "postgres"' "$sessions | .postgres.sessions.postgres = false"
doctor 'a login trigger' 0 'an event trigger runs at each login' "$sessions | .postgres.sessions.login = true"
doctor 'nearly all connections' 1 '95 of 100 connections are in use' "$sessions | .postgres.sessions.used = 95"
doctor 'a restart that is due' 0 'restarted to apply the new value of work_mem' "$sessions | .postgres.pending_restart = \"work_mem\""
doctor 'one that is due on another host' 0 'PostgreSQL on db2 must be restarted to apply the new value of work_mem' '(.status.members[] | select(.name == "db2")) += {preflight: ["restart"], restart_for: "work_mem"}'
doctor 'a certificate without the address for applications' 1 'not valid for the address that applications use' '.status.server.certificate_lacks_app = true'
doctor 'a slow vote' 1 'writing a vote to disk on db1 took 400 ms' '.status.counters.store_us = 400000'
doctor 'a late agent' 1 'db1 recently had to wait 300 ms for CPU time' '.status.counters.loop_late_us = 300000'
doctor 'foreign keys at the port' 1 '3 connections were refused because their key' '.status.counters.refused_key = 3'
doctor 'two sites, one with most of the voters' 1 'no quorum remains if site fra is lost' '(.status.members[] | select(.role == "witness")).site = "fra"'
near='.status.commit_sites = {wanted: 1, now: 1} | (.status.members[] | select(.name == "db2")).site = "fra"'
doctor 'a commit that may be in one site' 0 'commits may be stored in one site only' "$near"
doctor 'the one elsewhere confirms nothing' 0 '0 warnings' "$near | (.status.members[] | select(.name == \"db3\")).confirms = false"
verdict 'so the rule is not recommended' [ "${out/durability sites 2/}" = "$out" ]
doctor 'databases without their witnesses' 0 'a quorum remains if all witnesses are lost' .
doctor 'two voters' 1 'no quorum remains if db1 is lost' '.status.voters = ["db1", "db2"]'
doctor 'one database' 1 'no failover is possible' 'del(.status.members[] | select(.name == "db2" or .name == "db3"))'
doctor 'nobody measures' 0 'no observer' 'del(.status.members[] | select(.role == "observer"))'
run doctor --from doctor.json --output json
holds 'doctor as JSON' '.ok and .bad == 0 and (.checks | all(has("area") and has("level") and has("fact") and has("hint")))'
