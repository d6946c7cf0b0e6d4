#!/usr/bin/env bash
# With summarize_wal and an archive, a promotion waits for the WAL summarizer.  It must not wait for that process's sleep.
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
live_begin summarize_wal
if [ "$(major_of "$PG_BIN")" -lt 17 ]; then
    side_by_side 18 || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
    PG_BIN=$work/pg/$PG_NEW/bin
fi
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set pg.summarize_wal=on --set pg.archive_mode=on --set pg.archive_command=true
begin_with_db1 1

# The summarizer doubles its sleep while there is no WAL, and counts a context switch whenever it has woken.
summarizer=$(sql db2 "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walsummarizer'")
wakeups() { awk '$1 == "voluntary_ctxt_switches:" { print $2 }' "/proc/$summarizer/status"; }
has_woken() { [ "$(wakeups)" != "$1" ]; }
crash wit1 db1
must 'without a primary, the summarizer sleeps ever longer' await 60 eval 'never 7 has_woken "$(wakeups)" >/dev/null'
start wit1
must 'db2 takes over' await 60 primary_is db2
log=$work/mesh/db2/state/postgresql.log
logged_at() { date -d "$(grep "$1" "$log" | tail -n 1 | cut -d ' ' -f 1-3)" +%s%3N; }
waited=$(($(logged_at 'ready to accept connections') - $(logged_at 'archive recovery complete')))
say "the promotion waited for $waited ms"
expect 'without waiting for the end of that sleep' [ "$waited" -lt 4000 ]
