#!/usr/bin/env bash
# Tests publish.sh in a copy of the manual: a mixture of commits or machines changes nothing, and a complete part is accepted.
# It also tests which cells of the ladder are repeated.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
published=(README.md docs/reference/benchmarks.md docs/images/{outage,phases}.svg tests/bench/results.jsonl)
failed=0

expect() { # name, command...
    if "${@:2}"; then
        echo "ok publish: $1"
    else
        echo "not ok publish: $1"
        sed 's/^/# /' "$work/output"
        failed=1
    fi
}

publish_edited() { # jq filter for the array of published results
    cp --parents "${published[@]}" tests/bench/{publish.sh,page.sh,*.jq} "$work"
    jq -cs "$1 | .[]" tests/bench/results.jsonl >"$work/edited.jsonl" && "$work/tests/bench/publish.sh" "$work" >"$work/output" 2>&1
}

is_unchanged() {
    local file
    for file in "${published[@]}"; do cmp -s "$file" "$work/$file" || return 1; done
}
is_refused() { ! publish_edited "$2" && grep -q "exactly one $1" "$work/output" && is_unchanged; } # what is mixed, jq filter

expect 'the published results are accepted' publish_edited .
expect 'they yield the figures of the manual' is_unchanged

declare -A ORIGIN=([main]='select(.machine)' [ladder]='select(.rung).measured' [Kubernetes]='select(.control_plane).origin'
    [PgBouncer]='select(.pooled).origin')
for part in main ladder Kubernetes PgBouncer; do
    origins=".[] | ${ORIGIN[$part]}"
    expect "$part: two commits are refused" is_refused commit "first($origins).commit = \"0badc0de\""
    expect "$part: two machines are refused" is_refused machine "first($origins).machine.cpus += 1"
    expect "$part: an unknown commit is refused" is_refused commit "($origins).commit = \"\""
    expect "$part: edited sources are refused" is_refused commit "($origins).commit += \"-edited\""
    expect "$part: a commit of its own is accepted" publish_edited "($origins).commit = \"0badc0de\""
    expect "$part: the page names that commit" grep -q 'at commit 0badc0de:' "$work/docs/reference/benchmarks.md"
done

# Runs of one rung, as in {"none": [1000], "pgmesh": [1300, 900]}.
ladder_says() { # gaps by tool, query, answer
    jq -L tests/bench -r "include \"ladder\"; [to_entries[] | {rung: \"disk:3\", tool: .key, servers: 2, durability: \"sync\",
        gap_ms: .value[], resumed: true, sessions_kept: true, failovers: 0}] | $2" <<<"$1" >"$work/output" 2>&1 && [ "$(<"$work/output")" = "$3" ]
}
next='[lacking_cells(["none 2 sync", "patroni 2 sync", "pgmesh 2 sync"]; ["disk:3"]; 3) | split(" ")[0]] | join(" ")'
expect 'ladder: every cell is measured once' ladder_says '{}' "$next" 'none patroni pgmesh'
expect 'ladder: cells within 20 % are not repeated' ladder_says '{"none": [1000], "patroni": [800], "pgmesh": [1200]}' "$next" ''
expect 'ladder: a worse cell is repeated' ladder_says '{"none": [1000], "patroni": [1000], "pgmesh": [1201]}' "$next" 'none pgmesh'
expect 'ladder: so is a better one' ladder_says '{"none": [1000], "patroni": [799], "pgmesh": [1000]}' "$next" 'none patroni'
expect 'ladder: a lucky run ends no series' ladder_says '{"none": [1000, 1000], "patroni": [1000], "pgmesh": [1300, 1000]}' "$next" 'none pgmesh'
expect 'ladder: enough runs end it' ladder_says '{"none": [9, 9, 9], "patroni": [9], "pgmesh": [20, 20, 20]}' "$next" ''
expect 'ladder: a cell has its median, range and runs' ladder_says '{"pgmesh": [9000, 1000, 2000]}' cell '2.0 (1.0–9.0), n = 3'
exit "$failed"
