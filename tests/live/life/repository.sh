# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh, world.sh and judges.sh.
# repository.sh: the steps that change pgBackRest's first repository without a word to pgmesh. steps.txt describes them.
#
# The repair takes none of them back. pgmesh must notice what they cost, and take another backup.

# A change needs a backup to harm. judge_backup then restores again, also one that it has restored before.
begin_change() {
    [[ $backrest == 1 && ${AT_REPAIR[*]} != *chmod* ]] && provide_backup && await 60 backup_has_ended >/dev/null || return 1
    restored_for='' repository_changed=1
    at_repair true
}
# Completes a segment with a payment in it, and prints its name once the repository has it.
archive_payment() {
    local segment
    await_later_payment >/dev/null && segment=$(sql "$P" 'SELECT pg_walfile_name(pg_switch_wal())') &&
        within 20 find_archived "$segment" >/dev/null && echo "$segment"
}
back_up_by_hand() { logged backrest.txt backrest_on "$P" --type=full backup; }

step_repository_expired() { # newest, displaced or wal
    local segment
    begin_change || return 1
    case $1 in
        # pgBackRest refuses to expire the only full backup. The judge tells backups apart by their times, hence the pause.
        newest) sleep 3 && step_backup_run && await 60 backup_has_ended >/dev/null &&
            logged backrest.txt backrest_on "$P" --repo=1 expire --set="$(newest_backup)" ;;
        displaced) back_up_by_hand && back_up_by_hand ;;
        wal) segment=$(find_first_segment "$(newest_backup)") && remove_wal_through "$segment" ;;
    esac
}

create_stanza() { logged backrest.txt backrest_on "$P" stanza-create; }
step_repository_emptied() { # all, backups or wal
    begin_change || return 1
    case $1 in
        all) install -d -o postgres "$work/empty" && mount_repository empty && { create_stanza || at_whole create_stanza; } ;;
        backups) rm -r "${work:?}/$BACKUPS"/{2*,latest} ;;
        wal) find "$work/$ARCHIVE" -mindepth 2 -type f -delete ;;
    esac
}

# A stale copy lacks the segments that were archived before it was mounted.
step_repository_moved() { # stale or whole
    begin_change && copy_repository copy && archive_payment >/dev/null && mount_repository copy || return 1
    [ "$1" = stale ] || cp -an "$work/repository.former/." "$work/repository"
}

step_repository_reverted() {
    begin_change && copy_repository snapshot && sleep 3 && step_backup_run && await 60 backup_has_ended >/dev/null &&
        archive_payment >/dev/null && mount_repository snapshot
}

step_repository_loses() { # segment or history
    local name
    begin_change || return 1
    case $1 in
        segment) name=$(archive_payment) ;;
        history) name=$(sql "$P" 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)').history && within 10 find_archived "$name" >/dev/null ;;
    esac && remove_archived "$name"
}

# ---- damage that only a test restore can find --------------------------------------------------------------------------

schedule_full() { operate backup schedule full --cron '0 2 29 2 *' --command "$full_backup" "$@"; } # options...
read_last_test() { field "$P" '.backup.schedules[]? | select(.name == "full") | .restore_test.last_run | values | "\(.state) \(.started_at)"'; }
has_other_test_ended() { # the last test before
    local last
    last=$(read_last_test)
    evidence="no test restore ends; the last is: ${last:-none}"
    [[ $last == @(succeeded|failed)* && $last != "$1" ]]
}
run_test_restore() {
    local before
    before=$(read_last_test)
    schedule_full --test-every 1m --test-rate 500MB || return 1
    demand backup 180 has_other_test_ended "$before"
    schedule_full
}
step_repository_damaged() { # backup or segment
    local file segment
    begin_change || return 1
    case $1 in
        backup) file=$work/$BACKUPS/$(newest_backup)/bundle/1 ;;
        # A test restore waits 75 s for the newest segment, so this damages the one before it.
        segment) segment=$(archive_payment) && archive_payment >/dev/null && file=$(find_archived "$segment") ;;
    esac && damage_file "$file" && at_whole run_test_restore
}
