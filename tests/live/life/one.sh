#!/usr/bin/env bash
# shellcheck disable=SC2154 # The variables belong to lib.sh and arena.sh.
# one.sh NAME PLAN OBJECTIONS: one life, for life.sh. With LIFE_UNTIL=JUDGE it ends as soon as that judge objects.
name_of_life=$1 plan=$2 objections=$3
LIFE=$(cd "$(dirname "$0")" && pwd)
layout_wanted=three durability_wanted=sync postgres=default regions=off crowd=off library=off production=off archive=pgbackrest
repositories=1 filled=0 keep_wal=off segments=16 repeat=off
read -ra settings < <(sed -n 's/^cluster//p' "$plan" | sed 's/\(layout\|durability\)=/\1_wanted=/g')
for setting in "${settings[@]}"; do declare "$setting"; done
if [ "$postgres" != default ]; then
    if found=$("$LIFE/../../postgresql.sh" "$postgres"); then export PG_BIN=$found; else echo "# PostgreSQL $postgres is not used: $found"; fi
fi
[ -z "${LIFE_PROGRAMS:-}" ] || export PGMESH_BUILD=$LIFE_PROGRAMS
export PGMESH_LIVE_LOGS=$LIFE_LOGS WRITER_EVERY_MS=100

. "$LIFE/../lib.sh"
for part in lib/{faults,arena,commit_library,repository} drivers witness life/{world,production,barman,judges,judges_harm,commands,mishaps,by_hand,bad_days,rebuilds,restore_log,repository,declared}; do
    # shellcheck source=/dev/null
    . "$LIVE_ROOT/tests/live/$part.sh"
done

layout=$layout_wanted durability=$durability_wanted
make_world "$name_of_life"

# A step meets whatever the earlier ones left, so it may fail, and the life goes on.
set +eu
mapfile -t lines <"$plan"
for ((line_number = 1; line_number <= ${#lines[@]}; line_number++)); do
    read -ra words <<<"${lines[line_number - 1]}"
    case ${words[0]} in '' | \#* | cluster) continue ;; esac
    [[ ${words[0]} != @(kill-primary|repair) ]] || judge_settled 2>>"$work/log/steps.txt"
    [ -z "$episode" ] || judge_harm 2>>"$work/log/steps.txt"
    episode+="${episode:+; }${words[*]}"
    find_roles
    [ "${words[0]}" = change-again ] || former_primary=$P
    strain_before=$strain
    weigh_step "${words[@]}"
    say "$(date -u +%T) line $line_number: ${words[*]} (P=$P S=$S T=$T)"
    "step_${words[0]//-/_}" "${words[@]:1}" 2>>"$work/log/steps.txt" </dev/null || say '  it could not be done'
    [ "${words[0]}" = repair ] || judge_statements 2>>"$work/log/steps.txt"
done
loss_stated=$any_loss_stated
[ -z "$(loss_option)" ] || history=0 # Its check allows no lost transaction.
arena_end
[ "$failed" = 0 ] || echo "end ${#lines[@]}" >>"$objections"
# The logs are kept only after a failure.
[ "$failed" = 1 ] || unset PGMESH_LIVE_LOGS
