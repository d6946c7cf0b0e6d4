#!/usr/bin/env bash
# Every command of pgmesh is a step of life.sh, or is listed with the reason why not; and a seed always gives the same steps.
# NO CLUSTER
. "$(dirname "$0")/../lib.sh"
live_name=life_steps LIFE=$LIVE_ROOT/tests/live/life
# shellcheck source=plan.sh
. "$LIFE/plan.sh"

# A synopsis such as "pgmesh hba [show] | add RULE... | set FILE" gives "hba show", "hba add" and "hba set".
list_commands() {
    local command
    for command in $("$LIVE_BIN/pgmesh" --help | sed -n 's/^  \([a-z][a-z-]*\)  .*/\1/p'); do
        "$LIVE_BIN/pgmesh" "$command" --help | sed '/^$/,$d' | tr -s ' \n' ' ' | awk -v command="$command" '
            sub("^.*pgmesh " command " ", "") {
                n = split($0, forms, / \| /)
                for (i = 1; i <= n; i++) {
                    sub(/^\[/, "", forms[i])
                    if (command != "completion" && match(forms[i], /^[a-z][a-z-]*/))
                        print command, substr(forms[i], 1, RLENGTH)
                    else if (i == 1)
                        print command
                }
            }'
    done | sort -u
}
list_known() { { rows_of "$LIFE/steps.txt" | cut -d'|' -f4; rows_of "$LIFE/no-steps.txt" | cut -d'|' -f1; } | sed 's/, /\n/g' | grep . | sort -u; }
none() { ! sed "s/^/# $1: /" | grep .; } # what the lines on standard input would be

commands=$(list_commands)
expect 'the help lists commands and their subcommands' [ "$(grep -cx 'switchover\|member rotate' <<<"$commands")" = 2 ]
expect 'every command is in life/steps.txt or life/no-steps.txt' none 'no step' < <(comm -23 - <(list_known) <<<"$commands")
expect 'those files name no other command' none 'no such command' < <(comm -13 - <(list_known) <<<"$commands")

list_undefined() {
    local name
    for name in $(rows_of "$LIFE/steps.txt" | cut -d'|' -f1); do grep -q "^step_${name//-/_}()" "$LIFE"/*.sh || echo "$name"; done
}
expect 'every step has its function' none 'no function' < <(list_undefined)

expect 'a seed gives the same steps twice' [ "$(draw_plan 7 8)" = "$(draw_plan 7 8)" ]
expect 'another seed gives others' [ "$(draw_plan 7 8)" != "$(draw_plan 8 8)" ]
plan=$(mktemp)
trap 'rm -f "$plan"' EXIT
draw_plan 7 100 >"$plan"
expect 'what is drawn can be replayed' check_plan "$plan"
printf 'cluster\nswitchoverr S\nrepair\n' >"$plan"
expect 'a mistyped step is refused' not check_plan "$plan" 2>/dev/null
for step in switchover 'switchover db9' 'wait abc' 'backup now' cable-cut fault $'backup\r'; do
    printf 'cluster\n%s\nrepair\n' "$step" >"$plan"
    expect "so is ${step@Q}" not check_plan "$plan" 2>/dev/null
done
printf 'cluster\nrepair' >"$plan"
expect 'the last line needs no newline' check_plan "$plan"
for kept in "$LIFE"/{,kept/,kept/deep/}*.steps; do
    expect "${kept##*/} can be replayed" check_plan "$kept"
done
exit "$failed"
