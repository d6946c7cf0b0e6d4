# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh and world.sh.
# mishaps.sh: the steps that are faults or slips, and the repair. steps.txt describes them.

# What takes a step back: commands for the repair, and commands that need the cluster to have a primary again.
AT_REPAIR=() AT_WHOLE=() damaged=0
at_repair() { AT_REPAIR=("$(printf '%q ' "$@")" "${AT_REPAIR[@]}"); }
at_whole() { AT_WHOLE=("$(printf '%q ' "$@")" "${AT_WHOLE[@]}"); }
is_undisturbed() {
    local name
    for name in "${MEMBERS[@]}"; do guarded "$name" || return 1; done
    [ "${#AT_REPAIR[@]}" = 0 ]
}

# Another fault can make the waits of a fault hopeless, so a busy machine stretches them only threefold.
impatiently() { PGMESH_SLOWNESS=300 "$@"; }

has_primary() { find_roles && is_primary "$P" && [ -n "$(primary)" ]; }
take_back() { # command
    for _ in 1 2 3; do eval "$1" >>"$work/log/steps.txt" && return; sleep 2; find_roles; done
    return 1
}
step_repair() {
    local undo refused=()
    crash_during='' removed=''
    note_history
    for undo in "${AT_REPAIR[@]}"; do eval "$undo" >>"$work/log/steps.txt"; done
    heal_all
    # An operator who has paused failover resumes it, also while there is no primary.
    [[ ${AT_WHOLE[*]} != *resume* ]] || await 10 operate resume >/dev/null
    [ "${#AT_WHOLE[@]}" = 0 ] || await 30 has_primary >/dev/null
    # One step can stand in the way of another's repair, as a second admin or a silent member does.
    for undo in "${AT_WHOLE[@]}"; do take_back "$undo" || refused+=("$undo"); done
    for undo in "${refused[@]}"; do take_back "$undo"; done
    AT_REPAIR=() AT_WHOLE=() damaged=0 last_command=()
    judge_repair
}
step_kill_primary() { judge_ready; return 0; }
has_rejoined() { find_roles && [ "$P" != "$1" ] && is_true "$1" 'SELECT EXISTS (TABLE pg_stat_wal_receiver)'; } # name
# The repair would complete a segment and wait for the archive, which hides what two forks in one segment do.
step_change_again() {
    local must_commit=''
    if ! guarded "$former_primary"; then
        start_again "$former_primary" && within 40 has_rejoined "$former_primary" >/dev/null || return 1
    fi
    [[ ${AT_WHOLE[*]} != *resume* ]] || await 10 operate resume >/dev/null
    within 10 says_healthy >/dev/null || return 1
    ! is_undisturbed || [ "${#AT_WHOLE[@]}" != 0 ] || [ "$(field "$S" '.witness_log | .listed and .has_backup')" != true ] || must_commit=1

    judge_ready
    [ -z "$must_commit" ] || demand ready 25 commit_through_port
}
step_wait() { sleep "$1"; }

# ---- faults ------------------------------------------------------------------------------------------------------------

# These faults are taken back with SQL on the standbys, which must therefore run.
NEEDS_STANDBYS='@(archive-refuses-crash|fewer-connections-crash)'
# These faults need no repair. Their ends only wait for the cluster, which other faults may still keep from recovering.
ENDS_BY_ITSELF='@(alter-system|promoted-by-hand|volume-rolled-back)'
step_fault() {
    ! cannot_be_made "$1" >/dev/null || return 1
    case $1 in *wal-crash | *rolled-back | vote-* | *no-vote) [ $((damaged++)) = 0 ] || return 1 ;; esac
    # In async mode only the guard keeps two servers from acknowledging. The manual states that limit.
    case $1 in watchers-freeze | host-stop) [ "$(field "$P" .durability)" != async ] || return 1 ;; esac
    # shellcheck disable=SC2053 # It is a pattern.
    if [[ $1 == $ENDS_BY_ITSELF ]]; then at_repair true; else at_repair impatiently end_fault "$1" "$P" "$S" "$T"; fi
    [[ $1 != *$NEEDS_STANDBYS* ]] || at_repair start_again "$S" "$T"
    impatiently begin_fault "$1" "$P" "$S" "$T" >>"$work/log/steps.txt"
}
boot() { # name...
    start_again "$@"
    relay_runs || [[ ${AT_REPAIR[*]} == *start_the_relay* ]] || start_the_relay
    within 45 eval 'has_primary && is_true "$S" "SELECT true"' >/dev/null || :
}
# Only one copy is damaged in an episode, and only where another server has the same WAL: nobody could save the last one.
step_wal_damaged() {
    local name=${!1} segment offset before
    [ $((damaged++)) = 0 ] && sql "$P" CHECKPOINT || return 1
    read -r segment offset < <(sql "$P" "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_insert_lsn() + 200)")
    before=$(wc -l <"$work/log/told")
    within 5 eval '[ "$(wc -l <"$work/log/told")" -gt $((before + 10)) ]' >/dev/null && commit_through_port || return 1
    within 3 has_received_commit "$S" >/dev/null && has_received_commit "$T" || return 1
    crash "${MEMBERS[@]}"
    printf 'damaged!' | dd of="$work/$name/data/pg_wal/$segment" bs=1 seek="$offset" conv=notrunc,nocreat status=none
    boot "${MEMBERS[@]}"
}
is_damage_named() { # standby
    sql "$P" CHECKPOINT && sql "$1" CHECKPOINT && sleep 1
    [[ $(ask "$P" status | tr -s ' \n' ' ') == *"\"pgmesh reinit $1\""* ]]
}
# A vacuum would send the standby a sound image of the page.
step_page_damaged() {
    local name=${!1} file
    sql "$P" 'DROP TABLE IF EXISTS cold; CREATE TABLE cold WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 5000)' &&
        file=$(sql "$P" "SELECT pg_relation_filepath('cold')") && sql "$P" CHECKPOINT && sleep 1 && sql "$name" CHECKPOINT || return 1
    stop_service "$name"
    printf 'damaged!' | dd of="$work/$name/data/$file" bs=1 seek=$((5 * 8192 + 4000)) conv=notrunc,nocreat status=none
    sed -i 's/^scrub_every = .*/scrub_every = 1s # &/' "$work/mesh/$name/node.conf"
    boot "$name"
    decided scrub
    within 90 is_damage_named "$name" >/dev/null || object scrub "status does not name the damaged page of $name"
    sed -i 's/^scrub_every = 1s # //' "$work/mesh/$name/node.conf"
    step_reinit "$1"
    judge_hint "reinit $name"
}
step_wal_held() {
    local name
    for name in $(hosts_of standbys); do in_net "$P" iptables -A OUTPUT -p tcp --sport 5432 -d "${ADDRESS[$name]}" -j DROP; done
    at_repair heal "$P"
}

# ---- slips -------------------------------------------------------------------------------------------------------------

reload() { # name...: as systemctl reload
    local name
    for name in "$@"; do
        guarded "$name" || continue
        if [ "${ROLE[$name]}" != database ]; then
            kill -HUP "${PID[$name]}"
        elif ! timeout 20 "$LIVE_BIN/pgmesh-guard" --reload "${PID[$name]}"; then
            at_whole reload "$name" # A refusal is reported until the operator has reloaded again.
            false
        fi
    done >>"$work/log/steps.txt"
}
# shellcheck disable=SC2046
step_reload() { reload $(hosts_of "$1"); }
step_service_restart() {
    local name
    name=$(hosts_of "$1")
    stop_service "$name"
    boot "$name"
}
stop_service() { # name: as systemd does, which kills what is left
    kill -TERM "$(guard_of "$1")"
    within 20 not guarded "$1" >/dev/null
    crash "$1"
}
remove_option() { sed -i "/^$2 = /d" "$work/mesh/$1/node.conf" && reload "$1"; } # name, option
step_option() { # where, option, value
    local name
    for name in $(hosts_of "$1"); do
        [ "${ROLE[$name]}" = database ] || continue
        ! grep -q "^$2 = " "$work/mesh/$name/node.conf" || continue
        echo "$2 = $3" >>"$work/mesh/$name/node.conf"
        reload "$name"
        at_repair remove_option "$name" "$2"
    done
}
alter_role() { sql "$P" "SET synchronous_commit = local; SET default_transaction_read_only = off; ALTER ROLE $1 $2"; }
restore_role() { # role, attribute; the primary may not be ready, for want of this very role
    local P
    for P in $(databases); do ! is_primary "$P" || alter_role "$@"; done
}
step_role() {
    at_repair restore_role "$1" "${2#NO}"
    at_whole alter_role "$1" "${2#NO}"
    alter_role "$1" "$2"
}
alter_subscription() { sql "$P" "SET default_transaction_read_only = off; ALTER SUBSCRIPTION feed SET (synchronous_commit = $1)" app; }
step_subscription_weak() { at_whole alter_subscription on; alter_subscription off; }
# A clone copies the file, so the setting is taken from every server.
remove_setting() {
    local name
    for name in $(databases); do
        sed -i "/^$1 = /d" "$work/$name/data/postgresql.auto.conf" && sql "$name" 'SELECT pg_reload_conf()'
    done
    return 0
}
step_by_hand() { at_repair remove_setting "$2"; setting "${!1}" "$2" "$3"; }
step_typo() {
    local name=${!1}
    echo 'work_memm = 64MB' >>"$work/$name/data/postgresql.conf"
    stop_service "$name"
    start "$name"
    sleep 6
    sed -i /^work_memm/d "$work/$name/data/postgresql.conf"
    boot "$name"
}
step_archive_outage() {
    local place=$work/repository
    [[ $archive == @(pgbackrest|cp) ]] || return 1
    [ ! -d "$work/offsite" ] || place=$work/offsite
    at_repair chmod 755 "$place"
    chmod 0 "$place"
    for _ in 1 2; do sql "$P" 'SELECT pg_switch_wal()' >/dev/null && sleep 5 || return 1; done
}
step_replay_paused() { at_repair sql "${!1}" 'SELECT pg_wal_replay_resume()'; pause_replay "${!1}" && sleep 6; }
# As a package does it: new files under the old names.
step_programs_replaced() {
    local name file
    for name in $(hosts_of "$1"); do
        for file in "$work/bin/$name/postgres" "$work/programs/$name"/*; do
            [ ! -e "$file" ] || { cp -pL "$file" "$file.new" && mv "$file.new" "$file"; }
        done
        reload "$name"
    done
}
step_certificate_ends() {
    local name
    name=$(hosts_of "$1")
    at_repair issue_certificate "$name"
    issue_certificate "$name" 8
}
step_relay_stopped() { relay_runs && kill "$relay_pid" && at_repair start_the_relay; }
step_clients_cancel() { touch "$work/clients-cancel"; at_repair rm -f "$work/clients-cancel"; }
job_sleeps() { is_true "$P" "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"; }
end_job() { until_over "$1"; sql "$2" "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '$1'"; } # job, server
start_job() { # name, statements
    [ -z "${BACKGROUND[$1]}" ] || return 1
    SQL_SECONDS=600 in_background "$1" sql "$P" "$2" "dbname=app application_name=$1"
    at_repair end_job "$1" "$P"
}
step_long_transaction() {
    local name
    start_job savepoints "BEGIN; $(printf 'SAVEPOINT s; INSERT INTO probes VALUES (%d);' {1..100}) SELECT pg_sleep(600)" &&
        within 5 job_sleeps >/dev/null && sql "$P" CHECKPOINT && sleep 1 || return 1
    for name in $(hosts_of standbys); do sql "$name" CHECKPOINT; done
}
step_bulk_load() {
    start_job bulk-load "DO \$\$ BEGIN FOR i IN 1..600 LOOP
        PERFORM pg_logical_emit_message(true, 'load', repeat('x', 50000)); COMMIT; PERFORM pg_sleep(0.05); END LOOP; END \$\$"
}
