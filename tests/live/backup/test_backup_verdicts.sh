#!/usr/bin/env bash
# Others change pgBackRest's repository. Within 90 s, status and ready call a backup good if and only if it really restores every row.
# test_backup_verdicts_all.sh goes on with more changes.
# LIMIT: 420
. "$(dirname "$0")/../lib.sh"
live_begin "backup_verdicts${1:+_$1}"
. "$(dirname "$0")/../pgbackrest.sh"
. "$(dirname "$0")/../lib/repository.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work"/db[12]/pgbackrest.conf
live_cluster --set lease=3s --set initdb_options=--wal-segsize=1 "${with_pgbackrest[@]}"
begin_with_db1 1
NONE_GOOD='no scheduled backup is known to lead to the present data'
at=db1 rows=0
declare -A LABEL=()

run_backrest() { as_postgres env "PGBACKREST_CONFIG=$work/$at/pgbackrest.conf" pgbackrest --stanza=orders "$@"; }
# Sets `segment` to one that has a new row, once it is archived.
archive_row() {
    sql "$at" "INSERT INTO ledger VALUES ($((++rows)))" app && segment=$(sql "$at" 'SELECT pg_walfile_name(pg_switch_wal())') &&
        await 60 is_archived
}
is_archived() { find_archived "$segment" >/dev/null && [ -z "$(find "$work/$at/data/pg_wal/archive_status" -name '*.ready')" ]; }
switch_over() {
    local to
    to=$(other_than "$at")
    await 30 settled 1 && logged switchover.txt pgmesh_as "$at" switchover --to "$to" && at=$to && await 60 whole 1
}

# ---- backups -----------------------------------------------------------------------------------------------------------

# pgmesh repeats a backup that it no longer calls good, which would hide the verdict. So backups fail, except in back_up.
forbid_backups() { printf '%s\n' '[global:backup]' 'lock-path=/dev/null/forbidden' | tee -a "$work"/db[12]/pgbackrest.conf >/dev/null; }
allow_backups() { sed -i '/^\[global:backup\]/,$d' "$work"/db[12]/pgbackrest.conf; }
ask_schedule() { field "$at" ".backup.schedules[] | select(.name == \"$1\") | $2"; } # schedule, jq expression
has_succeeded() { [ "$(ask_schedule "$1" '.last_run.state == "succeeded" and .last_success != null')" = true ]; } # schedule
note_end() {
    echo "$(sed -n 's/^backup-timestamp-stop=//p' "$work/$BACKUPS/latest/backup.manifest") $(readlink "$work/$BACKUPS/latest")" >>"$work/ends"
}
back_up() { # schedule, type
    allow_backups
    sql "$at" CHECKPOINT
    logged schedule.txt pgmesh_as "$at" backup schedule "$1" --cron '0 2 29 2 *' --now --command "pgbackrest --stanza=orders --type=$2 backup" &&
        await 90 has_succeeded "$1" || return 1
    forbid_backups
    LABEL[$1]=$(readlink "$work/$BACKUPS/latest")
    note_end
}
back_up_by_hand() { logged backrest.txt run_backrest --lock-path="$work/$at/pgbackrest" --type=full backup && note_end; }
unschedule_all() {
    local name
    for name in "${!LABEL[@]}"; do logged schedule.txt pgmesh_as "$at" backup unschedule "$name" || return 1; done
    LABEL=()
}

# ---- what pgmesh says, and what is true --------------------------------------------------------------------------------

# Prints the label of the backup that status calls good for a schedule, or "none". It fails if status does not answer.
find_called_good() { # schedule
    local ended
    ended=$(ask_schedule "$1" 'if .withdrawn then "none" else .last_success.finished_at // "none" end') && [ -n "$ended" ] || return 1
    [ "$ended" != none ] || { echo none; return; }
    awk -v by="$(date -d "$ended" +%s)" '$1 <= by { label = $2 } END { print label }' "$work/ends" | grep .
}
is_called_good() { [ "$(find_called_good "$1")" = "${LABEL[$1]}" ]; } # schedule
are_withdrawn() { # schedule...
    local name label
    for name in "$@"; do label=$(find_called_good "$name") && [ "$label" != "${LABEL[$name]}" ] || return 1; done
}
ready_warns() { [[ $(pgmesh_as "$at" ready --output json) == *"$NONE_GOOD"* ]]; }
says_none_good() { [ "$(field "$at" .backup.none_good)" = true ] && ready_warns; }
says_some_good() { [ "$(field "$at" '.backup.none_good == false')" = true ] && answers_without "$at" "$NONE_GOOD" ready --output json; }

copy_is_open() { [ "$(sql copy 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
replay_has_ended() { copy_is_open || grep -q 'database system is shut down' "$work/log/copy.txt"; }
# Prints the number of rows that pgBackRest and PostgreSQL alone restore from a backup, or "none".
count_restored() { # label
    local place=$work/copy
    rm -rf "$place" && install -d -o postgres "$place"
    logged restore.txt run_backrest restore --set="$1" --pg1-path="$place/data" --archive-mode=off || { echo none; return; }

    rm -f "$place/data/standby.signal"
    echo 'local all all trust' >"$place/pg_hba.conf"
    printf '%s\n' "hba_file = '$place/pg_hba.conf'" "unix_socket_directories = '$place'" "listen_addresses = ''" 'hot_standby = off' \
        'fsync = off' >"$place/postgresql.conf"
    : >"$work/log/copy.txt"
    (on_host wit1 setpriv --reuid=postgres --regid=postgres --init-groups env -C / "PGBACKREST_CONFIG=$work/$at/pgbackrest.conf" \
        "$PG_BIN/postgres" -D "$place/data" -c "config_file=$place/postgresql.conf") </dev/null >>"$work/log/copy.txt" 2>&1 &
    await 90 replay_has_ended >&2 || return 1

    copy_is_open || { echo none; return; }
    sql copy 'SELECT count(*) FROM ledger' app && as_postgres "$PG_BIN/pg_ctl" -s -D "$place/data" -m immediate stop
}
restores_all() { [ "$(count_restored "$1")" = "$rows" ]; } # label
# Another backup may be called good in the place of the schedule's own.
is_rightly_withdrawn() { # schedule
    local count other
    count=$(count_restored "${LABEL[$1]}") && other=$(find_called_good "$1") || return 1
    say "of $rows rows, \"$1\" restores $count"
    [ "$count" != "$rows" ] && { [ "$other" = none ] || restores_all "$other"; }
}
is_rightly_good() { is_called_good "$1" && restores_all "${LABEL[$1]}"; } # schedule
# The only schedule's backup has been harmed.
check_loss() { # what happened, schedule
    expect "$1: status and ready say that no backup is good" within 90 says_none_good
    expect "$1: that is true" is_rightly_withdrawn "$2"
}

# ---- one listing, and a verdict for each backup ------------------------------------------------------------------------

must 'the stanza is created' backrest stanza-create
must 'a backup is taken' back_up gapped full
must 'a row follows it' archive_row
lost=$segment
must 'a second one is taken' back_up expired full
must 'a third one gets a differential backup' eval 'back_up_by_hand && back_up orphaned diff'
must 'and a fourth one too' eval 'back_up_by_hand && back_up sound diff'
must 'a row follows them' archive_row
for name in "${!LABEL[@]}"; do must "\"$name\" is called good" is_called_good "$name"; done

must 'a backup expires' backrest expire --set="${LABEL[expired]}"
must 'a segment is lost' remove_archived "$lost"
rm -r "${work:?}/$BACKUPS/${LABEL[orphaned]%_*}"
expect 'three backups are no longer called good' within 90 are_withdrawn gapped expired orphaned
for name in gapped expired orphaned; do expect "that is true of \"$name\"" is_rightly_withdrawn "$name"; done
expect 'the fourth still is, and restores every row' is_rightly_good sound
expect 'ready does not miss a good backup' says_some_good

# ---- a successor finds a gap that its predecessor never saw ------------------------------------------------------------

must 'the repository is copied' copy_repository stale
must 'a row goes into the original' archive_row
must 'the copy takes its place' mount_repository stale
must 'the primary changes' switch_over
must 'a row goes into the copy' archive_row
check_loss 'a stale copy' sound
[ "${1:-}" = all ] || exit "$failed"

# ---- one change at a time ----------------------------------------------------------------------------------------------

begin_anew() { # schedule
    must "a new backup \"$1\" is taken" eval "unschedule_all && back_up $1 full && archive_row"
    expect 'ready has a good backup again' await 30 says_some_good
}
has_no_good_backup() { ! is_called_good "$1" || ready_warns; } # schedule

begin_anew harmless
must 'the repository is moved with all its files' eval 'copy_repository whole && mount_repository whole'
must 'the WAL before the backup expires' backrest expire --repo1-retention-full=1
expect 'neither costs the backup' never 60 has_no_good_backup harmless
chmod 0 "$work/$BACKUPS" "$work/$ARCHIVE"/*/
expect 'nor does a repository that cannot be listed' never 60 has_no_good_backup harmless
chmod 750 "$work/$BACKUPS" "$work/$ARCHIVE"/*/
must 'a row is archived again' archive_row
expect 'it restores every row' is_rightly_good harmless

must 'the primary changes again' eval 'switch_over && archive_row'
expect 'the backup follows the new timeline' is_rightly_good harmless
history=${segment:0:8}.history
must 'the history file will not be archived again' await 60 test -e "$work/$at/data/pg_wal/archive_status/$history.done"
must 'it is lost' remove_archived "$history"
check_loss 'no history file' harmless

begin_anew headless
must 'a lifecycle rule removes its first segment' remove_wal_through "$(find_first_segment "${LABEL[headless]}")"
check_loss 'no first segment' headless

must 'a snapshot is made' copy_repository snapshot
begin_anew reverted
must 'the repository is rolled back' mount_repository snapshot
check_loss 'a rollback' reverted

begin_anew shortened
copy_repository snapshot
must 'a row is archived after another snapshot' archive_row
must 'the repository is rolled back, and nothing is written afterwards' mount_repository snapshot
check_loss 'a missing end' shortened

begin_anew emptied
install -d -o postgres "$work/empty"
must 'the repository is created anew' eval 'mount_repository empty && run_backrest stanza-create >/dev/null'
check_loss 'an empty repository' emptied
exit "$failed"
