#!/usr/bin/env bash
# The tables of docs/deploy/planning.md: what is left when a host or a site is lost, by `pgmesh simulate` over a calm cluster of each layout.
#
#   tests/static/layouts.sh             holds the page against them
#   tests/static/layouts.sh --update    writes them into the page
#   tests/static/layouts.sh --print     prints them
#
# Votes and rule of each layout are those that `pgmesh init` gives it. The sync sets are those that the primary forms
# (policy/two_sites.c; tests/unit/mesh/core/primary/test_two_sites.c has the same rows).
set -euo pipefail
cd "$(dirname "$0")/../.."
. tests/lib/jq.sh
. tests/isolate.sh
require_isolation "$@"
pgmesh=$(cd "${PGMESH_BUILD:-build/default}" && pwd)/pgmesh
page=docs/deploy/planning.md

# databases of site a, of b, ..., then the witnesses, which are in a site of their own; or, behind a slash, in that site
layouts=('1 1 w1' '1 1 1 w0' '1 2 w2' '2 1 w1' '2 2 w1' '3 2 w1' '2 1 1 w1' '1 1 w1/b' '2 2 w1/b')

members() { # layout: lines for init
    local word site=96 n port=7400 i
    for word in $1; do
        site=$((site + 1))
        # shellcheck disable=SC2059
        letter=$(printf "\\$(printf %o "$site")")
        case $word in
            w*/*) letter=${word#*/} n=${word%/*} kind=w role=witness ;;
            w*) n=$word kind=w role=witness ;;
            *) n=$word kind=$letter role=database ;;
        esac
        for ((i = 1; i <= ${n#w}; i++)); do
            port=$((port + 1))
            echo "$kind$i,$role,$letter,10.0.0.$((port - 7400)):7400"
        done
    done
}

answer() { # what init says, the primary, 1 or 2 sites: a member's answer to "status", as if all were well
    run_jq --arg primary "$2" --argjson sites "$3" '
        (.members | map(select(.role == "database" and .name != $primary))) as $standbys
        | (.members[] | select(.name == $primary) | .site) as $site
        | [$standbys[] | select(.site == $site) | .name] as $near
        | [$standbys[] | select(.site != $site) | .name] as $far
        | (if $sites == 2 and ($far | length) > 0 then
               (if ($far | length) > 1 then $near[:1] else [] end) as $beside
               | {k: (($beside | length) + 1), members: ($beside + $far)}
           else {k: 1, members: ($near + $far)} end) as $sync
        | {cluster: "layout", self: .members[-1].name, term: 1, primary: $primary, durability: "sync", rule: .rule,
           sync: $sync, joint: null, paused: false, lease_ms: 600, healthy: true,
           commit_sites: {wanted: $sites, now: $sites}, voters: [.members[] | select(.votes) | .name],
           members: [.members[] | {id, name, role, site, state: "up", vote: .votes, heard_ms: 10, verdict: "alive",
               postgres: (if .role != "database" then "none" elif .name == $primary then "primary" else "recovery" end),
               lsn: "0/5000000", timeline: 1, streaming: (.role == "database" and .name != $primary),
               ready: (.name == $primary), priority: 100, preflight: []}]}' <<<"$1"
}

outcomes() { # init's answer, sites wanted, which: host, own (the primary'\''s site) or other
    local primary site lost all
    for primary in $(run_jq -r '.members[] | select(.role == "database") | .name' <<<"$1"); do
        answer "$1" "$primary" "$2" >"$work/status.json"
        site=$(run_jq -r --arg p "$primary" '.members[] | select(.name == $p) | .site' <<<"$1")
        while read -r lost; do
            # shellcheck disable=SC2086
            "$pgmesh" simulate lose $lost --from "$work/status.json" --output json
        done < <(run_jq -r --arg site "$site" --arg which "$3" '
            if $which == "host" then .members[].name
            else .members | group_by(.site)[] | select((.[0].site == $site) == ($which == "own")) | map(.name) | join(" ")
            end' <<<"$1")
    done | run_jq -r .writes >"$work/outcomes"
    all=$(sort -u "$work/outcomes")
    case $all in
        *stop*) echo 'stops' ;;
        *interrupted*) echo 'failover' ;;
        *) echo 'goes on' ;;
    esac
}

drawing() { # init's answer
    run_jq -r '[.members | group_by(.site)[] | "\(.[0].site): " + (map(.name) | join(" "))] | join(" · ")' <<<"$1"
}

table() {
    local layout made
    echo "| members by site | one host lost | the primary's site lost | the same with \`sites 2\` | another site lost |"
    echo '|---|---|---|---|---|'
    for layout in "${layouts[@]}"; do
        members "$layout" >"$work/members"
        made=$("$pgmesh" init --cluster layout --out "$work/none" --members "$work/members" --dry-run --open-root-key \
            --output json 2>/dev/null)
        echo "| $(drawing "$made") | $(outcomes "$made" 1 host) | $(outcomes "$made" 1 own) |" \
            "$(outcomes "$made" 2 own) | $(outcomes "$made" 2 other) |"
    done
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
table >"$work/table"
case ${1:-} in
    --print) cat "$work/table" ;;
    --update)
        sed -i -e '/^<!-- layouts -->$/,/^<!-- end -->$/{//!d}' -e "/^<!-- layouts -->\$/r $work/table" "$page"
        ;;
    *)
        if sed -n '/^<!-- layouts -->$/,/^<!-- end -->$/{//!p}' "$page" | diff - "$work/table" >"$work/diff"; then
            echo 'ok the layouts of the manual are what pgmesh simulate says'
        else
            echo 'not ok the layouts of the manual (<) are what pgmesh simulate says (>): tests/static/layouts.sh --update'
            sed 's/^/# /' "$work/diff"
            exit 1
        fi
        ;;
esac
