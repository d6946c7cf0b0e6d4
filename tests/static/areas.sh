#!/usr/bin/env bash
# Reads tests/unit/areas.txt.
#
#   tests/static/areas.sh         checks that each unit program belongs to an area, and that each area has one
#   tests/static/areas.sh AREA    prints the unit programs of that area
set -euo pipefail
cd "$(dirname "$0")/../unit"

list_sources() { find . -name 'test_*.c' -printf '%P\n' | sort; }
list_sources_of() { # area
    list_sources | grep -f <(awk -v area="$1" '$1 == area { for (i = 2; i <= NF; i++) print "^" $i }' areas.txt)
}

if [ $# -gt 0 ]; then
    list_sources_of "$1" | xargs basename -s .c
    exit
fi

covered=
for area in $(printf '%s\n' ../live/*/test_*.sh | cut -d / -f 3 | uniq); do
    covered+=$(list_sources_of "$area")$'\n' || { echo "not ok areas: $area has no unit program"; exit 1; }
done
echo 'ok areas: each area has a unit program'

if strays=$(list_sources | grep -vxF "$covered"); then
    echo "not ok areas: tests/unit/areas.txt lacks ${strays//$'\n'/ }"
    exit 1
fi
echo 'ok areas: each unit program belongs to an area'
