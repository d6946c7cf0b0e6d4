# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh, world.sh and commands.sh.
# rebuilds.sh: the steps that replace the cluster's data, its version or one of its hosts. steps.txt describes them.

# These commands take long, and with a second admin they would wait for an approval that never comes.
has_one_admin() { [[ ${AT_WHOLE[*]} != *'operator remove'* ]]; }
operate_on_primary() { # words of the command...
    last_command=()
    OPERATOR_AT=$P OPERATE_SECONDS=300 operate "$@" --node "$work/mesh/$P/node.conf" --root-key "$work/mesh/root.key"
}
all_stream() { [ "$(list_streaming "$P" | wc -l)" -ge "$(hosts_of standbys | wc -l)" ]; }
# The runbooks end with a wait for the standbys, because until then only the primary has the new data.
# A fault can keep them away until the repair, so this wait does not stretch.
await_standbys() { within 90 all_stream >/dev/null || :; }

# Both runbooks leave logical replication to the operator, in both directions.
copy_feed_again() {
    sql "$P" 'ALTER SUBSCRIPTION feed DISABLE; ALTER SUBSCRIPTION feed SET (slot_name = NONE)' app
    sql "$P" 'DROP SUBSCRIPTION IF EXISTS feed; TRUNCATE feed' app
    sql other-server 'SELECT pg_terminate_backend(active_pid, 5000), pg_drop_replication_slot(slot_name) FROM pg_replication_slots'
    subscribe_to_feed && await 30 is_true "$P" "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel" app
}
logical_is_broken=0
mend_logical_replication() {
    [ "$logical_is_broken" = 1 ] || return 0
    copy_feed_again && subscribe_to_cluster && logical_is_broken=0
}

# ---- restore -----------------------------------------------------------------------------------------------------------

list_payments() { sql "$P" 'SELECT id FROM payments' app; }
last_told() { tail -n 1 "$work/log/told" | cut -d' ' -f1; }
is_told() { [ "$(last_told)" -ge "$1" ]; } # payment
# Prints a payment that the client sends after now, once it is stored.
await_later_payment() {
    local later=$(($(last_told) + 3))
    within 10 is_told "$later" >/dev/null && echo "$later"
}
# After a fault, the step does not wait for its backup.
provide_backup() { [ -n "$(newest_backup)" ] || { step_backup_run && within 20 backup_is_newer '' >/dev/null; }; }
may_restore() { has_one_admin && [[ ${AT_WHOLE[*]} != *judge_restore* ]]; }
# Types a command that discards payments. A command that is cut short may have taken effect, so the cluster is asked.
go_back() { # file of the payments that must stay, a payment that must go, words of the command...
    local verdict=(judge_restore "$1" "$2") setting
    judge_payments
    list_payments >"$work/present" || return 1
    operate_on_primary "${@:3}" --confirm live
    # The data of that time may bring back the slips of that time.
    for setting in synchronous_commit default_transaction_read_only hot_standby_feedback; do at_repair remove_setting "$setting"; done
    if [ "$outcome" = 'done' ] && await 30 has_primary >/dev/null; then
        "${verdict[@]}" 'done'
        await_standbys
    else
        at_whole "${verdict[@]}" "$outcome"
    fi
}
step_restore() { # time, position, old or latest
    local target=latest later from=()
    may_restore && provide_backup && sleep 1 || return 1
    restore_carelessly
    [ "$backrest" = 1 ] || from=(--from "$work/repository/backup/orders/$(newest_backup)")
    [ "$production" = off ] || from=(--from "$(name_restore_command "$(newest_backup)")")
    if [ "$1" = latest ]; then
        # Nothing may be lost, so the judges stay as they are. An undo would discard only what comes later.
        list_payments >"$work/present" || return 1
        operate_on_primary restore --confirm live --to latest "${from[@]}"
        [ "$outcome" = refused ] || { logical_is_broken=1; rm -f "$work/set-aside"; }
        [ "$outcome" != 'done' ] || { mv "$work/present" "$work/set-aside"; await_standbys; }
        return 0
    fi
    list_payments >"$work/kept" || return 1
    # After a clock has jumped, a time no longer names one point in the WAL.
    if [ "$1" = time ] && ! grep -q '^fault \(clock\|leap\)' "$plan"; then target='clock_timestamp()'; else target='pg_current_wal_insert_lsn()'; fi
    target=$(sql "$P" "SELECT $target") && later=$(await_later_payment) || return 1
    [ "$1" != old ] || step_backup_run
    go_back "$work/kept" "$later" restore --to "$target" "${from[@]}"
}
step_restore_beside() {
    local from=() missing
    provide_backup || return 1
    restore_carelessly
    [ "$backrest" = 1 ] || from=(--from "$work/repository/backup/orders/$(newest_backup)")
    [ "$production" = off ] || from=(--from "$(name_restore_command "$(newest_backup)")")
    list_payments >"$work/kept-beside" || return 1
    if operate_on_primary restore --beside --to latest "${from[@]}" && is_undisturbed; then
        missing=$(as_postgres "$PG_BIN/psql" -XAtq -h "$work/$P/data.beside" -p 5432 -c 'SELECT id FROM payments' app | grep -cvxFf - "$work/kept-beside")
        [ "$missing" = 0 ] || object restore "the copy lacks $missing payments from before its target"
    fi
    [ ! -e "$work/$P/data.beside" ] || operate_on_primary restore --beside --remove
}
# The last replay waits in recovery_end_command, so the cancel cannot come too late. Nothing may be lost, so the judges stay as they are.
step_restore_cancel() {
    local source='pgbackrest --stanza=orders --pg1-path=%d restore' asked hold
    may_restore && is_undisturbed && provide_backup || return 1
    [ "$backrest" = 1 ] || source="cp -a $work/repository/backup/orders/$(newest_backup)/. %d"
    [ "$production" = off ] || source=$(name_restore_command "$(newest_backup)")
    hold="echo \"recovery_end_command = 'touch held; sleep 1000'\" >>%d/postgresql.auto.conf"
    operate_on_primary restore --confirm live --to latest --from "$source && $hold" >/dev/null &
    asked=$!
    within 90 eval '[ -e "$work/$P/data.new/held" ] || ! kill -0 "$asked" 2>/dev/null' >/dev/null
    [ ! -e "$work/$P/data.new/held" ] || operate restore --cancel || object restore 'a restore could not be canceled'
    ! wait "$asked" || object restore 'a canceled restore exited with 0'
}
step_restore_undo() {
    local later
    [ -e "$work/set-aside" ] || step_restore time
    may_restore && all_stream && cp "$work/set-aside" "$work/kept" && later=$(await_later_payment) &&
        go_back "$work/kept" "$later" restore --undo
}

# ---- major upgrade -----------------------------------------------------------------------------------------------------

# Installs the next major version on each host, where pgmesh looks for it: in bin_dir with the number changed.
install_next_version() {
    local name next=$((major + 1)) bin why=''
    if ! bin=$("$LIVE_ROOT/tests/postgresql.sh" "$next"); then
        why='it is not at hand'
    elif grep -qa pg_attver "$PG_BIN/postgres" && ! grep -qa pg_attver "$bin/postgres"; then
        why='that build cannot read the dump of this one' # See side_by_side.
    elif [ "$backrest" = 1 ] && ! major=$next pgbackrest_knows_postgres; then
        why='pgBackRest does not know it'
    fi
    [ -z "$why" ] || { say "there is no upgrade to PostgreSQL $next: $why"; return 0; }
    local PG_BIN=$bin
    [ "$library" = off ] || { rm -rf "$work/build"; use_commit_library; }
    next_bin=$PG_BIN
    for name in $(databases); do
        wrap_postgres "$name-next"
        mkdir -p "$work/versions/$name"
        ln -s "$work/bin/$name" "$work/versions/$name/$major"
        ln -s "$work/bin/$name-next" "$work/versions/$name/$next"
        sed -i "s/$name-next\.clock/$name.clock/" "$work/bin/$name-next/postgres"
        BIN_DIR["$name"]=$work/versions/$name/$major
        sed -i "s|^bin_dir = .*|bin_dir = ${BIN_DIR[$name]}|" "$work/mesh/$name/node.conf"
    done
}
runs_version() { is_true "$P" "SELECT current_setting('server_version_num')::int / 10000 = $1"; } # major
follow_version() { # major, its programs
    major=$1 PG_BIN=$2
    # Only pgBackRest needs an operator here. Otherwise pgmesh itself must replace the backup of the other version.
    [ "$backrest" = 0 ] || { logged backrest.txt backrest_on "$P" stanza-upgrade && step_backup_run; }
}
follow_upgrade() {
    runs_version $((major + 1)) || return 0
    local bin=$next_bin
    previous_bin=$PG_BIN next_bin=''
    # From version 17 on, an upgrade keeps slots and subscriptions.
    [ "$major" -ge 17 ] || logical_is_broken=1
    follow_version $((major + 1)) "$bin"
}
step_upgrade() { # copy or link
    local options=()
    [ -n "$next_bin" ] && has_one_admin && list_payments >"$work/before-upgrade" || return 1
    [ "$1" = copy ] || options=(--link)
    operate_on_primary upgrade --to $((major + 1)) "${options[@]}"
    [ "$outcome" = 'done' ] || { at_whole follow_upgrade; return 0; }
    evidence='"pgmesh upgrade" exited with 0, but the primary does not run the new version'
    demand command 20 runs_version $((major + 1))
    await_standbys
    follow_upgrade
}
follow_rollback() {
    [ -n "$previous_bin" ] && runs_version $((major - 1)) || return 0
    local bin=$previous_bin
    previous_bin=''
    follow_version $((major - 1)) "$bin"
}
# To the judges, a rollback is a restore to the moment of the upgrade.
step_upgrade_back() {
    local later
    [ -n "$previous_bin" ] || step_upgrade copy
    [ -n "$previous_bin" ] && may_restore && later=$(await_later_payment) || return 1
    at_whole follow_rollback
    go_back "$work/before-upgrade" "$later" upgrade --back
}

# ---- a new host --------------------------------------------------------------------------------------------------------

# The hosts share one file system and have no service manager, so a stand-in takes the directory from "pgmesh join".
join_as() { # name, TOKEN@ADDRESS
    local place=$work/new-host
    rm -rf "$place" && mkdir "$place"
    printf '#!/bin/sh\n[ "$1" != add ] || cp -a "$2" %s/arrived\n' "$place" >"$place/pgmesh-member"
    chmod 755 "$place/pgmesh-member"
    (cd "$place" && logged join.txt in_net "$1" env "PATH=$place:$PATH" "PGMESH_ETC=$place/etc" "PGMESH_VAR=$place/var" \
        timeout 30 "$LIVE_BIN/pgmesh" join "$2")
}
# The old data stays under another name, where the judges look for payments that were lost with it.
set_up_new_host() { # name
    local folder=$work/mesh/$1
    find "$folder" -mindepth 1 ! -path "$folder/state" -delete # The state may be a mount point.
    cp -a "$work/new-host/arrived/." "$folder/"
    find "$folder" ! -type l -exec sync {} + # As pgmesh-member does.
    sed -i '/^switchover_on_stop = on$/d' "$folder/node.conf"
    [ "${ROLE[$1]}" = database ] || { declare_new_witness "$1"; return; }
    mv "$work/$1/data" "$work/$1/data.lost$line_number"
    configure_host_tls "$1"
    [ "$production" = on ] || return 0
    mv "$work/$1/space/fast" "$work/$1/data.lost$line_number/" && install -d -o postgres "$work/$1/space/fast"
    configure_production_host "$1"
}
find_join_word() { word=$(grep -so 'pgmesh-join-1-[^ ]*@[^ ]*' "$work/output" | head -n 1) && [ -n "$word" ]; }
greet_new_host() { # name
    local word
    within 60 eval 'find_join_word || [ ! -e "$work/replacing" ]' >/dev/null && [ -n "$word" ] && join_as "$1" "$word" &&
        set_up_new_host "$1" && touch "$work/$1.is-new"
}
is_lost() { [ "$(field "$P" "all(.members[] | select(.name == \"$1\"); .heard_ms > 2500)")" = true ]; }
# As the runbook says, an interrupted command is repeated in the same directory.
install_member() { # name, words of the command that prints an invitation...
    local name=$1 greeter=''
    if [ ! -e "$work/$name.is-new" ]; then
        crash "$name"
        await 10 eval 'has_primary && is_lost "$name"' >/dev/null
        : >"$work/output" && touch "$work/replacing"
        { greet_new_host "$name" && start "$name" && echo "${PID[$name]}" >"$work/$name.is-new"; } &
        greeter=$!
    fi
    mkdir -p "$work/operator" && cd "$work/operator" || return 1
    OPERATOR_AT=$P OPERATE_SECONDS=150 operate "${@:2}" --root-key "$work/mesh/root.key"
    cd "$OLDPWD" && rm -f "$work/replacing"
    [ -z "$greeter" ] || ! wait "$greeter" || PID["$name"]=$(<"$work/$name.is-new")
    [ "$outcome" != 'done' ] || { rm "$work/$name.is-new"; return; }
    # The hint allows it, because no member was started from that directory.
    [[ -e $work/$name.is-new || $output != *'remove this one'* ]] || rm -r "$work/operator/$name.replacement"
    return 1
}
replace_member() { # name
    local options=()
    [ "${ROLE[$1]}" != database ] || options=(--set "data_dir=$work/$1/data" --set "socket_dir=$work/$1" --set "bin_dir=${BIN_DIR[$1]}")
    install_member "$1" member replace "$1" "${options[@]}"
}
# The new member would inherit an option that the repair could not take back. Nobody could save the last copy of a commit.
may_lose_host() { [[ ${AT_REPAIR[*]} != *remove_option* && ${AT_WHOLE[*]} != *refill_place* ]] && [ $((damaged++)) = 0 ]; }
has_new_id() { [ "$(field "$P" "[.members[] | select(.name == \"$1\" and .state == \"up\") | .id > $2] | any")" = true ]; } # name, old ID
step_replace() {
    local name id
    name=$(hosts_of "$1")
    id=$(field "$P" ".members[] | select(.name == \"$name\") | .id")
    # After a quorum recovery there may be only two voters, and the loss of one would need another recovery.
    [ "$(field "$P" '[.members[] | select(.vote)] | length > 2')" = true ] || return 1
    # The command refuses to give up the last base of a witness log.
    [[ -n $id && $(field "$P" .witness_log.last_base) != "$name" ]] && may_lose_host || return 1
    last_command=()
    unset "PROMISE[reinit $name]"
    replace_member "$name" || { at_whole refill_place "$name" replace; return 0; }
    evidence="\"pgmesh member replace $name\" exited with 0, but no new member of that name is up"
    demand command 20 has_new_id "$name" "$id"
}
# A removed member's name can be added again once the roster is compacted, and can be replaced only until then.
refill_place() { # name, add or replace
    ! is_primary "$1" || return 0 # The command took no effect, and the cluster has come to need this server.
    if [ "$2" = replace ] && [ "$(field "$P" "any(.members[]; .name == \"$1\")")" = true ]; then replace_member "$1"; return; fi
    operate root compact --root-key "$work/mesh/root.key" && install_member "$1" member add "$(spec_of "$1")" --like "$work/mesh/$P" --start || return 1
    # The witness of join-witness may fill this site's share of the votes, but it is about to be removed.
    if [[ $output == *'was not given a vote'* ]] && ! is_dead spare; then operate member vote "$1" on; fi
}
step_remove_standby() { # S or T, add or replace
    local name=${!1} undisturbed=''
    [[ $S != "$T" && ${AT_REPAIR[*]} != *$NEEDS_STANDBYS* ]] && has_one_admin && may_lose_host || return 1
    ! is_undisturbed || [ -n "$crash_during" ] || undisturbed=1
    last_command=()
    unset "PROMISE[reinit $name]"
    operate member remove "$name" --yes --root-key "$work/mesh/root.key"
    case $outcome in
        done) removed=$name && at_whole refill_place "$name" "$2" ;;
        unknown) at_whole refill_place "$name" replace ;;
    esac
    evidence="\"pgmesh member remove $name\" exited with 0, but its PostgreSQL still runs"
    [[ $outcome != 'done' || -z $undisturbed ]] || demand command 20 not is_true "$name" 'SELECT true'
}
