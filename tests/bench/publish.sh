#!/usr/bin/env bash
# Puts a set of measurements into the manual, in place of the previous one.
#
#     tests/bench/publish.sh DIRECTORY      reads every *.jsonl there, as "make bench" leaves them in build/bench
#
# It writes tests/bench/results.jsonl, two pictures, and the figures of docs/reference/benchmarks.md and README.md. It refuses
# measurements from several machines, from several commits, or from edited sources.
#
# The results of ladder.sh, kube.sh, pooled.sh and all the others are four parts, each with its own machine and commit. A part
# that DIRECTORY lacks stays as it was published.
set -euo pipefail
if [ $# != 1 ] || ! compgen -G "$1/*.jsonl" >/dev/null; then
    echo 'usage: tests/bench/publish.sh DIRECTORY, where DIRECTORY contains *.jsonl files' >&2
    exit 2
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cat "$1"/*.jsonl >"$work/measured"
cd "$(dirname "$0")/../.."

select_newest() { grep "$@" "$work/measured" || grep "$@" tests/bench/results.jsonl || :; } # arguments of grep
select_newest -vE '^\{"(rung|control_plane|pooled)":' >"$work/results.jsonl"
{
    select_newest '^{"control_plane":'
    select_newest '^{"pooled":'
    select_newest '^{"rung":'
} >>"$work/results.jsonl"

require_one() { # what, query that lists them
    local found
    found=$(jq -L tests/bench -cs "include \"page\"; include \"ladder\"; include \"pooled\"; $2" "$work/results.jsonl")
    if [ "$(jq 'length == 1 and (.[0] // "" | test("^$|-edited$") | not)' <<<"$found")" != true ]; then
        echo "publish: the measurements must be from exactly one $1, but are from $found" >&2
        exit 1
    fi
}
for part in . ladder_series kubernetes_series pooled_series; do
    require_one machine "$part | hardware"
    require_one commit "$part | measured_commits"
done
tests/bench/page.sh "$work"

replace_figures() { # page, file with the figures
    awk -v figures="$2" '
        /^<!-- end -->$/ && inside { inside = 0; replaced = 1 }
        !inside { print }
        /^<!-- figures -->$/ { print ""; while ((getline line <figures) > 0) print line; print ""; inside = 1 }
        END { exit !replaced }' "$1" >"$work/page.md" || { echo "publish: $1 has no place for figures" >&2; exit 1; }
    cat "$work/page.md" >"$1"
}
replace_figures docs/reference/benchmarks.md "$work/figures.md"
replace_figures README.md "$work/headline.md"
cp "$work"/{outage,phases}.svg docs/images/
cp "$work/results.jsonl" tests/bench/
