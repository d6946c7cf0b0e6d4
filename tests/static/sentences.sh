#!/usr/bin/env bash
# Released members and tools compare the wire sentence of an answer, and scripts compare its name, so neither may change.
# Add the new rows of mesh/wire/answer.h to released-answers.tsv when you make a release.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
status=0
table=$(tr -d '\\\n' <mesh/wire/answer.h | grep -oP 'X\([A-Z_]+, +"\K[a-z_]+", +"[^"]+' | sed -E 's/", +"/\t/')
while IFS=$'\t' read -r name sentence; do
    if grep -qxF "$name"$'\t'"$sentence" <<<"$table"; then
        echo "ok answer $name is sent as \"$sentence\""
    else
        echo "not ok answer $name is no longer sent as \"$sentence\": change only its display text"
        status=1
    fi
done <tests/static/released-answers.tsv
exit "$status"
