#!/usr/bin/env bash
# shellcheck disable=SC2154 # The variables belong to lib.sh and arena.sh.
# `life.sh --each`: each fault of faults.txt alone, with what the table expects of it, and the oracle of arena.sh afterwards.
#
#     tests/live/life.sh --each [OPTIONS]
#
#     --faults a,b,c                    only these
#     --layout three|six                six: two databases in each of three sites, each commit on two sites, standbys with roles
#     --durability sync|strict|async    of the cluster (sync)
#     --lease TIME                      of its members (600ms)
#     --hold SECONDS                    leaves each fault in place for that long instead of what the table says
#     --table FILE                      appends FAULT, EXPECTATION, OUTAGE_MS, WHOLE_AGAIN_S, NOTE, by tabs
#     --footprint FILE                  where memory and descriptors are recorded (build/default/footprint.tsv)
#     --seed S                          chooses the standbys that the faults meet
#     --no-load                         without pgbench beside the writers
#     --no-pooler                       without the writer through PgBouncer
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/lib/faults.sh"
. "$LIVE_ROOT/tests/live/lib/arena.sh"

pooler=1
lease=600ms holds='' seed='' chosen='' table=''
while [ $# -gt 0 ]; do
    case $1 in
        --seed) seed=$2; shift ;;
        --faults) chosen=${2//,/ }; shift ;;
        --layout) layout=$2; shift ;;
        --durability) durability=$2; shift ;;
        --lease) lease=$2; shift ;;
        --hold) holds=$2; shift ;;
        --table) table=$2; shift ;;
        --footprint) record=$2; shift ;;
        --no-load) load=0 ;;
        --no-pooler) pooler=0 ;;
        *) sed -n '3,/^\. /{/^\. /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
    esac
    shift
done
case $layout in three | six) ;; *) echo "life.sh: --layout $layout: there are three and six" >&2; exit 2 ;; esac
seed=${seed:-$(date +%s)}
for name in $chosen; do
    [ -n "$(fault_field "$name" 4)" ] || { echo "life.sh: there is no fault \"$name\" (--list shows them)" >&2; exit 2; }
done

roles() { # P, and S and T of the others, as a shuffle says
    local others one two
    P=$(primary)
    [ -n "$P" ] || return 1
    mapfile -t others < <(databases | grep -vx "$P")
    one=$((RANDOM % ${#others[@]})) two=1
    [ "${#others[@]}" = 2 ] || two=$((1 + RANDOM % (${#others[@]} - 1)))
    S=${others[one]} T=${others[(one + two) % ${#others[@]}]}
}
writes_after() { acks_after "${WRITER_LOGS[0]}" "$1"; }
changed() { primary_is_not "$P" && writes_flow; }
# A process that crashes the second primary in a row causes no failover.
restarted_in_place() { [ "$(grep -c crash-repeats "$work/log/$P.log")" -gt "$repeats" ] && writes_flow; }
kept() { [ "$(term)" = "$before" ] && [ "$(primary)" = "$P" ]; }

# What must be seen while it lasts. Sets `seen` to why not.
judge() { # expectation, hold, begun (us)
    local kind=${1%%:*} within=0
    case $1 in *:*) within=${1#*:} ;; esac
    seen=
    case $kind in
        same)
            [ "$within" -gt 0 ] || within=2
            sleep "$2"
            await "$within" writes_flow 1500 || seen='writes do not flow'
            [ "$(term)" = "$before" ] || seen="$seen the term rose from $before to $(term)"
            ;;
        failover)
            await "$within" eval 'changed || restarted_in_place' || seen="no other primary within $within s"
            sleep "$2"
            ;;
        any)
            await "$within" writes_flow || seen="writes do not flow within $within s"
            sleep "$2"
            ;;
        once)
            await "$within" writes_flow || seen="writes do not flow within $within s"
            sleep "$2"
            [ "$(term)" -le $((before + 1)) ] || seen="$seen the term rose from $before to $(term)"
            ;;
        none)
            never "$2" primary_is_not "$P" >/dev/null || seen='somebody was promoted'
            ;;
        free) sleep "$2" ;;
    esac
    [ -z "$seen" ]
}

one() { # fault: alone
    local expectation hold at begun ms note='' healed why
    if why=$(cannot_be_made "$1"); then echo "ok $live_name: $1 # SKIP $why"; return; fi
    expectation=$(fault_field "$1" 2)
    hold=${holds:-$(fault_field "$1" 3)}
    case $expectation in @*)
        at=${expectation%% *}
        expectation=${expectation#* }
        primary_is "${at#@}" || pgmesh_as "$(primary)" switchover --to "${at#@}" >/dev/null || :
        await 30 settled "$standbys" || :
    ;; esac
    roles || { not_ok "$1: there is a primary to begin with"; return 1; }
    before=$(term) repeats=$(grep -c crash-repeats "$work/log/$P.log" || :)
    begun=$(clock)
    begin_fault "$1" "$P" "$S" "$T" || note='it could not be done as meant; '
    judge "$expectation" "$hold" "$begun" && note+="as expected ($expectation)" || note+="NOT as expected ($expectation): $seen"
    case $note in *NOT*) not_ok "$1: $seen"; keep_step "$1" ;; it\ could*) not_ok "$1: $note" ;; esac
    if ! end_fault "$1" "$P" "$S" "$T"; then
        not_ok "$1: it could not be taken back, or something was not seen of it"
        note="its end was NOT as meant; $note"
    fi
    healed=$(clock)
    heal_all
    oracle "$1" && case $note in as*) ok "$1: $(fault_field "$1" 4)" ;; esac
    ms=$(outage "$begun" "$healed" 2>/dev/null | cut -d' ' -f1) || ms="?"
    say "$(printf '%-26s %s -> %s, term %s -> %s, outage %s ms, whole after %s s; %s' "$1" "$P" "$(primary)" "$before" "$(term)" \
        "$ms" "$whole_after" "$note")"
    [ -z "$table" ] || printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$expectation" "$ms" "$whole_after" "$note" >>"$table"
}

RANDOM=$((seed % 32768))
[ "$durability" = async ] || history=1
arena_begin chaos
for name in ${chosen:-$(fault_names)}; do one "$name" || :; done
arena_end
