# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh and world.sh.
# commands.sh: the steps in which an operator types a command. steps.txt describes them.

last_command=() crash_during='' added=0

# Types a command on the primary's host, or on another one if that is down. Sets `output`, `status`, and `outcome` to done, refused
# or unknown.
operate() { # words of the command...
    local at crasher=''
    for at in ${OPERATOR_AT:-"$P" wit1 wit2 "$S"}; do ! ask "$at" status >/dev/null || break; done
    if [ -n "$crash_during" ]; then
        { sleep "${crash_during#* }" && crash_now "${crash_during% *}"; } &
        crasher=$!
    fi
    # With these settings glibc overwrites freed memory, so a command that still uses it goes wrong every time.
    MALLOC_PERTURB_=165 GLIBC_TUNABLES=glibc.malloc.tcache_count=0 in_net "$at" timeout "${OPERATE_SECONDS:-70}" "$LIVE_BIN/pgmesh" "$@" \
        --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/$at/state/control.sock" >"$work/output" 2>&1
    status=$? output=$(<"$work/output")
    printf '$ pgmesh %s\n%s\nexit status %s\n' "$*" "$output" "$status" >>"$work/log/operator.txt"
    outcome=refused
    [[ $status != @(3|9|124) && $output != *@(unknown|not known|timed out|no reply|in time|may still|not yet)* && -z $crasher ]] || outcome=unknown
    [ "$status" != 0 ] || outcome='done'
    if [ -n "$crasher" ]; then
        wait "$crasher"
        start_again "${crash_during% *}"
        crash_during=''
    fi
    [ "$status" = 0 ] || say "  pgmesh $1 exits with $status: $(grep -m 1 'ERROR\|pgmesh:' <<<"$output" | cut -c1-160)"
    [ "$status" -lt 128 ] || object crash "\"pgmesh $*\" ended by signal $((status - 128))"
    [ "$status" = 0 ]
}
# As operate, for a command with a lasting effect, which judge_promises checks after every repair.
order() { # subject, what is true from then on, words of the command...
    last_command=("$@")
    operate "${@:3}"
    case $outcome in
        done) PROMISE[$1]=$2 PROMISED_BY[$1]=${*:3} ;;
        unknown) unset "PROMISE[$1]" ;;
        refused) follow_hints "$(grep -A 3 HINT <<<"$output")" ;;
    esac
}
# As operate, for a command whose effect can be seen at once, and that the next step may undo.
order_now() { # what is true then, words of the command...
    last_command=(now true "${@:2}")
    operate "${@:2}" || { follow_hints "$(grep -A 3 HINT <<<"$output")"; return 0; }
    PROMISE[now]=$1 PROMISED_BY[now]=${*:2}
    demand command 20 promise_is_kept now
    unset 'PROMISE[now]'
}
judge_hint() { # words of the command that was just typed as a hint had printed it
    decided hint
    [ "$status" != 2 ] || object hint "\"pgmesh $1\" does not work as printed: $(head -n 1 <<<"$output")"
}
# Types each complete command that a text quotes. A lone word only names a command, and capitals stand for something else.
follow_hints() { # text
    local hint words

    # The remedy for a primary begins with a switchover, which it names in plain words.
    if [[ $(tr -s ' \n' ' ' <<<"$1") =~ switch\ over\ to\ (db[0-9]+),\ and\ then\ run ]]; then
        hint=${BASH_REMATCH[1]}
        say "  following the hint: switch over to $hint"
        operate switchover --to "$hint" && await 30 is_primary "$hint" >/dev/null
    fi

    while read -r hint; do
        read -ra words <<<"$hint"
        [[ ${#words[@]} -gt 1 && $hint != *[A-Z]* && ${words[-1]} != --* && $hint == *@(db|wit)[0-9]* ]] || continue
        say "  following the hint: pgmesh $hint"
        PROMISE=()
        operate "${words[@]}"
        judge_hint "$hint"
    done < <(tr -s ' \n' ' ' <<<"$1" | grep -o '"pgmesh [^"]*"' | sed 's/^"pgmesh //; s/"$//' | sort -u)
}

step_crash_in_next() { crash_during="$(hosts_of "$1") $2"; }
list_settings() { sql "$P" "SELECT name, setting FROM pg_file_settings WHERE name LIKE 'pgmesh.%' ORDER BY 1, 2; TABLE pg_hba_file_rules"; }
# What describes a state must leave everything as it is when it is repeated, as configuration management does.
step_again() {
    local subject=${last_command[0]} before
    [ -n "$subject" ] || return 1
    [[ -n ${PROMISE[$subject]} && ${last_command[*]} != *--now* && -z $crash_during ]] && is_undisturbed &&
        await 10 promise_is_kept "$subject" >/dev/null && before=$(list_settings)
    order "${last_command[@]}"
    [ -z "$before" ] || decided repeated
    [ -z "$before" ] || never 8 eval '[ "$(list_settings || echo "$before")" != "$before" ]' >/dev/null ||
        object repeated "the same \"pgmesh ${last_command[*]:2}\" changed the settings again: $(diff <(echo "$before") <(list_settings) | grep '^[<>]' | xargs)"
}

# ---- the primary and the standbys --------------------------------------------------------------------------------------

count_promotions() { # name; a rewind moves a log inside the data directory aside, and a power loss leaves zeros in it
    grep -asho 'selected new timeline.*' "$(state_of "$1")/postgresql.log" "$work/$1"/data{,.*,.saved/*}/log/"$1.log" | sort -u | wc -l
}
was_promoted() { is_primary "$1" || [ "$(count_promotions "$1")" -gt "$2" ]; } # name, promotions before
data_inode() { stat -c %i.%W "$work/$1/data/PG_VERSION"; }
was_cloned() { [ "$(data_inode "$1")" != "$2" ]; }                             # name, inode before
# A planned change of primary empties unlogged tables, and must say so. The manual allows a minute to notice a new one.
order_planned() { # as order_now
    local filled=''
    ! is_undisturbed || ! sql "$P" 'INSERT INTO cache VALUES (1)' app || filled=1
    [ -z "$crash_during" ] && [ $((SECONDS - cache_created)) -gt 60 ] || filled=''
    order_now "$@"
    [ -n "$filled" ] && [ "$outcome" = 'done' ] && decided unlogged && [[ $output != *nlogged* && $2 != restart ]] || return 0
    find_roles
    ! is_true "$P" 'SELECT count(*) = 0 FROM cache' app || object unlogged "\"pgmesh ${*:2}\" emptied an unlogged table without a word"
}
step_switchover() { order_planned "was_promoted ${!1} $(count_promotions "${!1}")" switchover --to "${!1}"; }
step_drill() { order_planned "was_promoted $S $(count_promotions "$S")" drill --to "$S" --even-degraded --settle 20; }
step_switchover_later() {
    order_now "not was_promoted $S $(count_promotions "$S") || ! is_undisturbed" switchover --to "$S" --at "$(date -d tomorrow '+%F %R')"
    at_whole operate switchover --cancel
}
step_restart() {
    if [ "$1" = all ]; then
        keeping_slot order_now "has_other_postmaster $P '$(postmaster_of "$P")'" restart --yes
    else
        order_now "has_other_postmaster ${!1} '$(postmaster_of "${!1}")'" restart "${!1}" --yes
    fi
}
# The command only begins the clone. If a fault makes that fail, status must say so, which ends the promise.
admits_old_data() { [[ $(ask "$P" status) == *"$1: a re-clone failed"* ]] && unset "PROMISE[reinit $1]"; } # name
step_reinit() {
    order "reinit ${!1}" "was_cloned ${!1} '$(data_inode "${!1}")' || admits_old_data ${!1}" reinit "${!1}"
    last_command=(now true reinit "${!1}")
}
step_pause() { order_now true pause --reason life; at_whole operate resume; }
primary_is_gone() { [[ $(ask "$S" status) == *'NOT SERVING'* ]]; }
fail_over() { # standby, options...
    step_pause
    crash_now "$P"
    await 10 primary_is_gone
    order_now "was_promoted $1 $(count_promotions "$1")" failover --to "$@"
}
step_failover() { fail_over "${!1}"; }
step_force_failover() { fail_over "${!1}" --allow-data-loss --cluster live --term "$(term)"; }
# The command refuses while it has heard of them recently.
recover_without() { # members
    OPERATOR_AT=$S with_root_key recover --confirm live --fenced "$1" --allow-data-loss
    [[ $output != *'is not one of the unreachable'* ]]
}
step_recover() {
    local name lost=("$P" wit1 wit2)
    crash "${lost[@]}"
    await 10 primary_is_gone && sleep 4
    within 15 recover_without "$P,wit1,wit2" >/dev/null
    last_command=()
    for name in "${lost[@]}"; do at_whole operate member vote "$name" on; done
}
step_votes_lost() {
    local name lost=("$P" wit1 wit2)
    # The operator must know that no other member is only cut off. Six servers would keep their quorum.
    [ "$layout" != six ] && is_undisturbed && [ -z "$crash_during" ] && [ $((damaged++)) = 0 ] || return 1
    crash "${lost[@]}"
    for name in "${lost[@]}"; do rm "$(store_of "$name")"; done
    start "${lost[@]}"
    await 10 primary_is_gone && sleep 4
    OPERATOR_AT=$S order_now "is_voter wit1 && is_voter $P" recover --confirm live --fenced '' --allow-data-loss --root-key "$work/mesh/root.key"
    last_command=()
}

# ---- settings ----------------------------------------------------------------------------------------------------------

everywhere() { # query
    local name
    for name in $(databases); do is_true "$name" "$1" || return 1; done
}
is_set() { # parameter, value
    everywhere "SELECT count(*) = 1 FROM pg_file_settings WHERE name = '$1' AND setting = '$2'" &&
        everywhere "SELECT pending_restart OR context = 'postmaster' OR current_setting(name) = '$2' FROM pg_settings WHERE name = '$1'"
}
is_shown() { [[ $(ask "$P" show) == *"$1"* ]]; }
is_unset() { everywhere "SELECT count(*) = 0 FROM pg_file_settings WHERE name = '$1' AND setting IN ('7MB', '9MB', '120', '90')"; }
restart_if_asked() { [[ $output != *'restart --pending'* ]] || keeping_slot operate restart --pending --yes || :; }
step_set() {
    local value=$2
    [ "$value" != long ] || value=public$(printf ',schema%d' {1..12})
    # A standby keeps a limit that is higher on the primary, so only the primary is asked for those.
    if [ "$1" = max_connections ]; then
        order "set $1" "is_true \$P \"SELECT count(*) > 0 FROM pg_file_settings WHERE name = '$1' AND setting = '$value'\"" set "$1=$value"
    else
        order "set $1" "is_set $1 $value && is_shown $value" set "$1=$value"
    fi
    restart_if_asked
}
step_unset() { order "set $1" true unset "$1"; [ "$1" != work_mem ] || [ "$outcome" != 'done' ] || PROMISE[set $1]="is_unset $1"; restart_if_asked; }
has_rule() { everywhere "SELECT count(*) = $1 FROM pg_hba_file_rules WHERE user_name = '{clerk}'"; } # how often
step_hba() {
    local rule='hostssl app clerk 10.77.0.0/16 scram-sha-256'
    echo "$rule" >"$work/rules"
    case $1 in
        add) order hba 'has_rule 1' hba add "$rule" ;;
        remove) order hba 'has_rule 0' hba remove "$rule" ;;
        set) order hba 'has_rule 1' hba set "$work/rules" ;;
    esac
}
waits_for() { is_true "$P" "SELECT current_setting('synchronous_standby_names') $1 ''"; } # = for nobody, <> for somebody
step_durability() {
    case $1 in
        async) order durability 'waits_for =' durability async ;;
        sync | strict) order durability 'waits_for "<>"' durability "$1" ;;
        sites) order_now true durability sites 2; at_whole operate durability sites 1 ;;
        *) order_now true durability "$1" ;;
    esac
}
has_region() { [[ $(ask "$S" region list) == *west* ]]; }
step_region() {
    if [ "$1" = set ]; then order region has_region region set west fra ams; else order region 'not has_region' region remove west; fi
}

# ---- backups -----------------------------------------------------------------------------------------------------------

backup_is_newer() { [ "$(newest_backup)" != "$1" ]; }
# After a promotion a backup waits for the first checkpoint.
await_backup() { await 10 backup_is_newer "$1" || { sql "$P" CHECKPOINT; await 25 backup_is_newer "$1"; }; } # the newest before
take_backup() { # words of the command...
    local effect=true
    # A fault may rightly make a backup fail.
    ! is_undisturbed || [ -n "$crash_during" ] || is_silent backup-taken || effect="await_backup '$(newest_backup)'"
    last_command=(now true "$@")
    operate "$@" || return 0
    [ "$effect" = true ] || decided backup-taken
    eval "$effect" >/dev/null || object backup-taken "no backup is taken, though nothing is wrong: $(grep -h ERROR "$(state_of "$P")/backup.log" | tail -n 1)"
}
step_backup() { take_backup backup schedule full --cron '0 2 29 2 *' --now --command "$full_backup"; }
step_backup_run() {
    [[ $(ask "$P" backup) == *full* ]] || step_backup || return 1
    take_backup backup run full
}
has_schedule() { is_true "$P" "SELECT count(*) $1 0 FROM pg_file_settings WHERE name = 'pgmesh.backup_daily_command'"; }
step_backup_daily() {
    order daily 'has_schedule ">"' backup schedule daily --every 1d --command "$daily_backup"
    at_whole order daily 'has_schedule =' backup unschedule daily
}

# ---- members, hosts and keys -------------------------------------------------------------------------------------------

with_root_key() { order_now true "$@" --root-key "$work/mesh/root.key"; }
step_maintenance() { order_now true member maintenance "${!1}" on; at_whole operate member maintenance "${!1}" off; }
step_vote_off() {
    local name
    name=$(hosts_of "$1")
    order_now true member vote "$name" off --yes
    at_whole operate member vote "$name" on
}
step_member_key() { # rotate or renew, whose
    local name
    name=$(hosts_of "$2")
    OPERATOR_AT=$name with_root_key member "$1" "$name"
}
step_member_address() {
    local name
    name=$(hosts_of "$1")
    with_root_key member address "$name" "${ADDRESS[$name]}:7400"
}
step_add_witness() { # add or invite
    local name=new$((++added)) out=()
    [ "$1" = invite ] || out=(--out "$work/$name")
    with_root_key member "$1" "$name,witness,lux,${ADDRESS[wit2]}:$((7500 + added))" "${out[@]}"
    at_whole operate member remove "$name" --yes --root-key "$work/mesh/root.key"
}
is_voter() { [ "$(field "$P" ".voters | index(\"$1\") != null")" = true ]; }
is_heard() { [ "$(field "$P" ".members[] | select(.name == \"$1\") | .state")" = up ]; }
# pgmesh-http serves the invitation, and listens only on the observer's own host.
step_join_witness() {
    local name=new$((++added))
    is_dead spare && mkdir -p "$work/spare" || return 1
    OPERATOR_AT=app with_root_key member invite "$name,witness,ams,${ADDRESS[spare]}:7400" --token-file "$work/$name.token"
    last_command=()
    at_whole crash spare
    at_whole operate member remove "$name" --yes --root-key "$work/mesh/root.key"
    [ "$outcome" = 'done' ] || return 1
    await 5 read_metric pgmesh_members app >/dev/null
    logged join.txt in_net app "$LIVE_BIN/pgmesh" join --from http://127.0.0.1:8008 --token-file "$work/$name.token" --out "$work/spare/$name" || return 1
    run_in_background spare "$name.log" "$LIVE_BIN/pgmesh-witness" --config "$work/spare/$name/node.conf"
    await 15 is_heard "$name" && order_now "is_voter $name" member vote "$name" on
    last_command=()
}
step_site_key() {
    operate hosts key --site lux --new || return 0
    JOIN_TOKEN=$(grep -o 'pgmh1-[^ ]*' <<<"$output" | head -n 1)
    join_host web --local-port 5432 && kill -HUP "${HOST_AGENT[web]}"
}
step_second_admin() {
    local name=admin$((++added)) key=$work/admin$added.key number
    "$LIVE_BIN/pgmesh" operator key --out "$key" --no-passphrase >"$work/public" || return 1
    with_root_key operator add "$name" --role admin --public "$(grep -oE '[0-9a-f]{64}' "$work/public" | head -n 1)"
    with_root_key operator renew "$name" --valid 36500
    with_root_key operator two-persons auto
    echo 'hostssl app auditor 10.77.0.0/16 scram-sha-256' >"$work/rules"
    operate hba set "$work/rules"
    unset 'PROMISE[hba]'
    number=$(sed -n 's/.*pgmesh approve \([0-9a-f]\+\).*/\1/p' <<<"$output" | head -n 1)
    [ -z "$number" ] || order hba 'has_rule 0' approve "$number" --key "$key"
    # While there are two admins, other steps wait for an approval that never comes.
    at_whole operate operator remove "$name" --root-key "$work/mesh/root.key"
    last_command=()
}
step_root_key() {
    if [ "$1" = compact ]; then with_root_key root compact; return; fi
    with_root_key root rotate --new "$work/root.new" --no-passphrase
    [ ! -e "$work/root.new" ] || mv "$work/root.new" "$work/mesh/root.key"
    last_command=()
}
