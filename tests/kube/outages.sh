#!/usr/bin/env bash
# Kills the primary's node again and again, prints each outage, and fails if one through the port lasts 2 s. It needs a quiet machine.
#
#     [KUBE_KEEP=1] tests/kube/outages.sh [ROUNDS [SCENARIO...]]        default: 5 node_dead node_dead_lagging
set -euo pipefail
each=("${@:2}") scenarios=()
[ ${#each[@]} -gt 0 ] || each=(node_dead node_dead_lagging)
[[ ${1:-5} =~ ^[1-9][0-9]*$ ]] || { echo "invalid number of rounds \"$1\"" >&2; exit 2; }
for _ in $(seq "${1:-5}"); do scenarios+=("${each[@]}"); done

"$(dirname "$0")/run.sh" "${scenarios[@]}" | {
    runs=0 longest=0
    while read -r line; do
        if [[ $line =~ outage\ in\ ms:\ port\ ([0-9]+) ]]; then
            runs=$((runs + 1)) longest=$((BASH_REMATCH[1] > longest ? BASH_REMATCH[1] : longest))
        elif [[ $line != 'not ok'* ]]; then
            continue
        fi
        echo "$line"
    done
    echo "the longest of $runs outages through the port lasted $longest ms"
    [ "$runs" = ${#scenarios[@]} ] && [ "$longest" -lt 2000 ]
}
