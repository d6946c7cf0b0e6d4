#!/usr/bin/env bash
# `make life`: a real cluster lives through a random sequence of steps, and judges compare what pgmesh says with what happens.
#
#     tests/live/life.sh [--seed S] [--lives N | --seconds N]    one life for each seed from S on (the time of day; one life)
#     tests/live/life.sh --replay FILE                           the steps in a file, as a failure prints them
#     tests/live/life.sh --shrink FILE                           finds fewer steps that fail in the same way
#     tests/live/life.sh --each [--help]                         each fault of faults.txt alone
#     tests/live/life.sh --list                                  the steps
#
#     --episodes N        of each life (8); an episode is a few overlapping steps and their repair
#     --with KEY=VALUE    instead of what is drawn: layout, durability, postgres, regions, crowd, library,
#                         production, archive, keep_wal, segments or repeat (see life/plan.sh)
#     --only a,b          draws only these steps
#     --print             only prints the steps of the seed
#     --tries N           replays that shrinking a failure may take (12); 0: it is not shrunk
#     --ignore a,b        judges that stay silent, to look beyond faults that are known
#     --every-judge       fails unless each judge has decided, if need be in life/every-judge.steps; an hour of all steps implies it
#     --programs DIR      the programs of another build, which must include `make live-build`; 0.5 needs POOLER_ROUTES=1
#
# A seed fixes the steps but not the machine's timing, so a replay may get another answer.
set -euo pipefail
LIFE=$(cd "$(dirname "$0")/life" && pwd)
# In a life, PgBouncer stands in front of a local port. The single faults cover its file of routes.
[ "${1:-}" != --each ] || POOLER_ROUTES=1 exec "$LIFE/each.sh" "${@:2}"
# shellcheck source=life/plan.sh
. "$LIFE/plan.sh"

usage() { sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0"; }
refuse() { echo "life.sh: $1" >&2; exit 2; }
# Without a trap, bash goes on if the command that it was waiting for survives the signal.
trap 'echo "life.sh: interrupted" >&2; exit 130' INT
seed=$(date +%s) lives=1 seconds='' episodes=8 tries=12 mode=draw file='' only='' fixed=() every_judge=0
while [ $# -gt 0 ]; do
    case $1 in
        --seed | --lives | --seconds | --episodes | --tries | --with | --replay | --shrink | --programs | --ignore | --only)
            [ $# -ge 2 ] || refuse "option $1 needs a value" ;;
    esac
    case $1 in
        --seed) seed=$2; shift ;;
        --lives) lives=$2; shift ;;
        --seconds) seconds=$2 lives=1000000; shift ;;
        --episodes) episodes=$2; shift ;;
        --tries) tries=$2; shift ;;
        --with) fixed+=("$2"); shift ;;
        --replay | --shrink) mode=${1#--} file=$2; shift ;;
        --programs)
            [ -x "$2/pgmesh" ] || refuse "there is no program \"$2/pgmesh\""
            LIFE_PROGRAMS=$(cd "$2" && pwd) && export LIFE_PROGRAMS
            shift
            ;;
        --ignore) export LIFE_IGNORED=$2; shift ;;
        --only) only=$2; shift ;;
        --every-judge) every_judge=1 ;;
        --print) mode=print ;;
        --list) grep -h '^[a-z]\|^# *NAME |' "$LIFE/steps.txt" "$LIFE/../faults.txt"; exit ;;
        -h | --help) usage; exit ;;
        *) refuse "there is no option \"$1\" (--help shows them)" ;;
    esac
    shift
done
[[ $seed$lives$seconds$episodes$tries =~ ^[0-9]+$ ]] || refuse '--seed, --lives, --seconds, --episodes and --tries take a whole number'
wrong=$(find_bad_setting "${fixed[@]}")
[ -z "$wrong" ] || refuse "$wrong"
for name in $(tr , ' ' <<<"${LIFE_IGNORED:-}"); do
    grep -qE "(object|demand) $name " "$LIFE"/*.sh || refuse "there is no judge \"$name\""
done
for name in ${only//,/ }; do
    grep -q "^$name *| [1-9]" "$LIFE/steps.txt" || refuse "there is no step \"$name\" to draw (--list shows them)"
done
[ "$mode" != print ] || { draw_plan "$seed" "$episodes" "${fixed[@]}"; exit; }

build=${PGMESH_BUILD:-build/default}
case $build in /*) ;; *) build=$(cd "$LIFE/../../.." && pwd)/$build ;; esac
export LIFE_BUILD=$build LIFE_LOGS=${PGMESH_LIVE_LOGS:-$build/live-logs}
mkdir -p "$LIFE_LOGS"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export LIFE_DECISIONS=$scratch/decisions

# Each judge that objects writes its name, and the line of the plan that it followed, into $scratch/objections.
live_through() { # name, plan
    : >"$scratch/objections"
    "$LIFE/one.sh" "$1" "$2" "$scratch/objections"
}

fails_again() { # name, plan, judge
    [ $((tries_left--)) -gt 0 ] || return 1
    echo "# shrinking, with: $(tail -n +2 "$2" | paste -sd';' | sed 's/;/; /g')"
    LIFE_UNTIL=$3 live_through "$1-shrunk" "$2" >"$scratch/output" 2>&1 || :
    grep -q "^$3 " "$scratch/objections"
}

# Tries the last episode alone, then leaves out whole episodes, and then single steps. The cluster and the last repair stay.
shrink() { # name, plan, judge, line of the objection
    local best=$scratch/best try=$scratch/try tries_left=$tries n
    awk -v line="$4" '{ print } NR >= line && $1 == "repair" { exit }' "$2" | grep -v '^#\|^$' >"$best"
    n=$(grep -c '^repair' "$best") || :
    without_episodes() { awk -v from="$1" -v to="$2" 'NR == 1 || done + 1 < from || done + 1 > to; $1 == "repair" { done++ }' "$best" >"$try"; }
    if [ "$n" -gt 1 ] && without_episodes 1 $((n - 1)) && fails_again "$1" "$try" "$3"; then
        cp "$try" "$best"
    elif [ "$n" -gt 2 ]; then
        while [ $((--n)) -gt 0 ]; do
            without_episodes "$n" "$n"
            ! fails_again "$1" "$try" "$3" || cp "$try" "$best"
        done
    fi
    for ((n = $(wc -l <"$best") - 1; n > 1; n--)); do
        sed "${n}d" "$best" >"$try"
        ! fails_again "$1" "$try" "$3" || cp "$try" "$best"
    done
    cp "$best" "$LIFE_LOGS/$1.short.steps"
    echo "# The fewest steps found to which the judge \"$3\" objects, in $LIFE_LOGS/$1.short.steps:"
    sed 's/^/#     /' "$best"
}

run() { # name, plan
    local judge line
    live_through "$1" "$2" && return
    [ "$2" -ef "$LIFE_LOGS/$1.steps" ] || cp "$2" "$LIFE_LOGS/$1.steps"
    echo "# The steps of $1; repeat them with tests/live/life.sh --replay $LIFE_LOGS/$1.steps"
    sed 's/^/#     /' "$2"
    if [ "$tries" -gt 0 ] && read -r judge line <"$scratch/objections"; then shrink "$1" "$2" "$judge" "$line"; fi
    return 1
}

count_decisions() { # sets idle
    local judge count
    idle=''
    touch "$LIFE_DECISIONS"
    echo '# How often each judge decided:'
    while read -r judge; do
        count=$(grep -cx "$judge" "$LIFE_DECISIONS") || [[ ,${LIFE_IGNORED:-}, == *",$judge,"* ]] || idle+=" $judge"
        printf '#     %-20s %d\n' "$judge" "$count"
    done < <(grep -hv '^ *#' "$LIFE"/*.sh | grep -oE '\b(object|demand) [a-z-]+ ' | cut -d' ' -f2 | sort -u)
}

# A judge that never had anything to decide proves nothing. Some need a rare draw, such as a failover that loses rows.
reach_idle_judges() {
    local status=0
    echo "# No random step has reached these judges:$idle"
    run life-every-judge "$LIFE/every-judge.steps" || status=1

    count_decisions
    [ -n "$idle" ] || return "$status"
    echo "not ok life: these judges never decided:$idle"
    return 1
}

if [ "$mode" != draw ]; then
    check_plan "$file" || exit 2
    [ "$mode" = shrink ] || tries=0
    name=$(basename "$file" .steps)
    run "life-${name#life-}" "$file"
    exit
fi
failed=0
for ((; lives > 0 && SECONDS < ${seconds:-SECONDS + 1}; lives--, seed++)); do
    draw_plan "$seed" "$episodes" "${fixed[@]}" >"$scratch/plan"
    check_plan "$scratch/plan" || exit 2
    echo "# seed $seed"
    run "life-$seed" "$scratch/plan" || failed=1
done
count_decisions
[[ $SECONDS -lt 3600 || -n $only${fixed[*]} ]] || every_judge=1
[[ $every_judge == 0 || -z $idle ]] || reach_idle_judges || failed=1
exit "$failed"
