#!/usr/bin/env bash
# Every event that is told is listed on the reference page, since people and rules wait for its name.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
told=$({
    # A call can span lines, and can choose between two names.
    grep -rhzoE '(log_event|log_problem|station_report)\([^";]*"[+-]?[a-z][a-z_-]*"( : "[a-z_-]+")?' mesh node witness --include=*.c | tr '\0' '\n'
    grep -oE 'X\([A-Z_]+, "[+-][a-z-]*"' mesh/core/state/event_table.h
} | grep -oE '"[^"]*"' | tr -d '"' | sort -u)
status=0
[ "$(wc -l <<<"$told")" -gt 40 ] || { echo 'not ok events: hardly any was found'; status=1; }
while read -r event; do
    if grep -qF -- "\`$event\`" docs/reference/events.md; then
        echo "ok event $event is explained"
    else
        echo "not ok event $event is missing from docs/reference/events.md"
        status=1
    fi
done <<<"$told"
exit "$status"
