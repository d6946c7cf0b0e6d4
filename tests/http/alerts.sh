#!/usr/bin/env bash
# Runs the cases of pgmesh.rules.test.yml with promtool. It evaluates every rule at every step, so the two cases of each
# alert get only that alert and the recording rules. The other cases get all rules.
set -euo pipefail
prometheus=$(cd "$(dirname "$0")/../../packaging/prometheus" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

awk '
    /^  - name: / {
        alert = /^  - name: "[A-Za-z]+ (fires|stays quiet)"$/ ? substr($3, 2) : "all"
        if (!seen[alert]++)
            printf "rule_files: [%s.yml]\n%s", alert, heading >(alert ".test")
    }
    alert { print >(alert ".test") }
    !alert && !/^rule_files:/ { heading = heading $0 "\n" }' "$prometheus/pgmesh.rules.test.yml"

for cases in *.test; do
    awk -v alert="${cases%.test}" '
        $1 == "-" && $2 ~ /^(name|record|alert):$/ { is_left_out = $2 == "alert:" && alert != "all" && $3 != alert }
        !is_left_out' "$prometheus/pgmesh.rules.yml" >"${cases%.test}.yml"
done

promtool test rules ./*.test
