# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh, world.sh and judges.sh.
# judges_harm.sh: the judges of what an episode has cost: sessions, logs, slots, time without writes, pages, and the cluster's calm.

# ---- sessions ----------------------------------------------------------------------------------------------------------

# No number of these steps is a reason to end a session on the primary.
HARMLESS='@(wait*|repair|again|hba*|backup*|region*|?(un)set work_mem*|set search_path*|durability*|reload*|pause|switchover-later|site-key'
HARMLESS+='|second-admin|root-key*|member-address*|add-witness*|relay-stopped|clients-cancel|long-transaction|bulk-load|subscription-weak'
HARMLESS+='|repository-*|files-edited*|files-reverted running|programs-replaced*|by-hand*|pg-ctl ? reload|kill ? HUP)'
# Nor is one of these, or a fault after which faults.txt expects the same primary. Two of them can cost the quorum.
WEAKENING='@(@(reinit|restart|maintenance|vote-off|power-loss|service-restart|typo|ran-alone|replay-paused|replace|remove-standby) @(S|T|wit?)*'
WEAKENING+='|member-key*|join-witness|option*|disks-stall*|disks-slow*|blackout|@(pg-ctl|kill|started-*|restored-by-hand) S *)'
strain=0 bystander_at='' bystanders=0

# Adds to `strain`. From 2 on, the episode may have required the end of a session.
weigh_step() { # words of the step...
    # shellcheck disable=SC2053 # They are patterns.
    if [[ $* == $HARMLESS ]]; then
        return
    elif [[ $* == $WEAKENING ]] || [[ $1 == fault && $layout == three && $(fault_field "$2" 2) == same* ]]; then
        strain=$((strain + 1))
    else
        strain=2
    fi
}
has_bystander() { is_true "$bystander_at" "SELECT count(*) = 1 FROM pg_stat_activity WHERE application_name = 'bystander $bystanders'"; }
# The session is idle, and uses the local socket, so that only the server can end it.
seat_bystander() {
    [ "$bystander_at" != "$P" ] || ! has_bystander || return 0
    bystander_at=$P bystanders=$((bystanders + 1))
    run_in_background other-server bystander.txt setpriv --reuid=postgres --regid=postgres --init-groups \
        sh -c 'cd / && sleep 86400 | "$@"' sh "$PG_BIN/psql" -Xq "host=$work/$P user=postgres application_name='bystander $bystanders'"
    await 10 has_bystander >/dev/null || bystander_at=''
}
# Most episodes end with a good reason to end sessions, so this is judged before each step too.
judge_harm() {
    evidence="a session on $bystander_at was ended, although nothing required that"
    [ "$strain" -ge 2 ] || [ -z "$bystander_at" ] || demand harm 5 has_bystander
}

# ---- logs and slots ----------------------------------------------------------------------------------------------------

declare -A LOG_MARK=()
mark_logs() {
    local name file mark="the judge was here at $EPOCHREALTIME"
    LOG_MARK=()
    for name in $(databases); do
        file=$work/$name/data/log/$name.log
        if [ -e "$file" ] && echo "$mark" >>"$file" && sync "$file" "${file%/*}"; then LOG_MARK[$name]=$mark; fi
    done
}
# A server's log exists nowhere else, so it must stay on its host, wherever a rewind, clone or restore has put it.
judge_logs() {
    local name
    [[ $episode != *rolled-back* ]] || return 0
    for name in "${!LOG_MARK[@]}"; do
        decided destroyed
        grep -rqsF --include="$name.log*" "${LOG_MARK[$name]}" "$work/$name" || object destroyed "the server log of $name is gone"
    done
}
has_logical_slot() { is_true "$P" "SELECT count(*) = 1 FROM pg_replication_slots WHERE slot_name = 'payments' AND wal_status <> 'lost'"; }
# Runs a step's rolling restart. Nobody has asked for another primary, so it must cost no consumer its slot.
keeping_slot() { # command...
    local had_slot=''
    if is_undisturbed && [[ $strain_before == 0 && -z $crash_during ]] && has_logical_slot; then had_slot=1; fi
    "$@"
    [[ -n $had_slot && $outcome == 'done' ]] || return 0
    evidence='a rolling restart has lost a logical slot'
    demand destroyed "$NOTICE_S" eval 'find_roles; has_logical_slot'
}

# ---- the outage --------------------------------------------------------------------------------------------------------

OUTAGE_SLACK_MS=1000
killed_at='' killed_term=''
# Only after harmless steps do the observer and the writer have the same view of the cluster.
note_kill() { [ "$strain_before" != 0 ] || [[ $episode == *@(relay-stopped|by-hand)* ]] || killed_term=$(term) killed_at=$(clock); }
outage_agrees() { # milliseconds that the writer saw
    local said
    said=$(list_history | jq -s --argjson term "$((killed_term + 1))" '[.[].history[]? | select(.term >= $term).outage_ms] | max')
    evidence="history gives the outage as $said ms, and the writer waited for $1 ms"
    [ "$said" != null ] && [ "$said" -le $(($1 * 5 / 4 + OUTAGE_SLACK_MS)) ] && [ "$said" -ge $(($1 * 3 / 4 - OUTAGE_SLACK_MS)) ]
}
judge_outage() {
    local seen
    if [ -n "$killed_at" ] && [ "$(term)" = $((killed_term + 1)) ] && seen=$(outage "$killed_at" $((killed_at + 500000))); then
        demand outage "$NOTICE_S" outage_agrees "${seen%%.*}"
    fi
    killed_at=''
}

# ---- pages -------------------------------------------------------------------------------------------------------------

OURS="relnamespace = 'public'::regnamespace AND relpersistence = 'p'"
AMCHECK_SQL="SELECT 'no index' FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE $OURS AND relkind = 'i' AND amname = 'btree'
        HAVING count(bt_index_check(c.oid, true)) = 0;
    SELECT relname || ': ' || msg FROM pg_class, verify_heapam(oid, check_toast => true) WHERE $OURS AND relkind = 'r'"
passes_amcheck() { # server
    local said
    said=$(SQL_SECONDS=60 sql "$1" "$AMCHECK_SQL" app 2>&1) && [ -z "$said" ] && return
    evidence="amcheck fails on $1: ${said%%$'\n'*}"
    return 1
}
# Prints the name, the position and a digest of each page. The digest leaves out what is not WAL-logged, such as hint bits.
list_pages() { # server
    SQL_SECONDS=60 sql "$1" "SELECT relname || '/' || n, (page_header(page)).lsn - '0/0',
            (SELECT md5(string_agg(concat_ws(',', lp, lp_flags, t_xmin, t_data), ';' ORDER BY lp)) FROM heap_page_items(page))
        FROM pg_class, generate_series(0, pg_relation_size(oid) / 8192 - 1) n, get_raw_page(oid::regclass::text, n::int) page
        WHERE $OURS AND relkind = 'r'" app
}
# Writes go on, so a standby's page must lie between two readings of the primary's, and equal one that has its position.
# From PostgreSQL 16 on, COPY extends a table by empty pages that are not WAL-logged. So a missing page counts as an empty one.
pages_match() { # standby
    local wrong
    evidence="the pages of $1 cannot be compared"
    list_pages "$P" >"$work/pages.before" && commit_through_port &&
        within 10 is_true "$1" "SELECT pg_last_wal_replay_lsn() >= '$committed'" >/dev/null &&
        list_pages "$1" >"$work/pages.standby" && list_pages "$P" >"$work/pages.after" || return 1
    wrong=$(awk -F'|' 'FNR == 1 { file++ } { at[file, $1] = $2; sum[file, $1] = $3 }
        file == 3 && (1, $1) in at && !(at[1, $1] <= at[2, $1] && at[2, $1] <= $2 &&
            (at[2, $1] != $2 || sum[2, $1] == $3)) { print $1 }' "$work"/pages.{before,standby,after})
    evidence="$(wc -l <<<"$wrong") pages of $1 differ from the primary's, such as ${wrong%%$'\n'*}"
    [ -z "$wrong" ]
}
# A query on a standby can be canceled by a conflict, so each check may be repeated for a moment.
judge_physical() {
    local name
    for name in "$P" $(hosts_of standbys); do
        demand physical 5 passes_amcheck "$name" && { [ "$name" = "$P" ] || demand physical 5 pages_match "$name"; } || return
    done
}

# ---- calm --------------------------------------------------------------------------------------------------------------

FOREIGN_TIMELINE='archive contains a timeline that is not in'

has_skipped_timeline() {
    is_true "$P" "SELECT count(*) < $TIMELINE_SQL - 1 FROM
        regexp_matches(pg_read_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history'), '^[0-9]', 'gn')"
}
cannot_read_archive() {
    is_true "$P" "SELECT current_setting('restore_command') = '' AND current_setting('archive_command') NOT LIKE '%pgbackrest%'"
}
is_next_timeline_archived() {
    local next
    next=$(sql "$P" "SELECT lpad(upper(to_hex($TIMELINE_SQL + 1)), 8, '0')") || return 1
    find "$work/repository/" -name "$next.history*" | grep -q .
}
# A standby that is promoted by hand can archive its history file in the moment before it is killed.
has_foreign_timeline() { grep -qs ' promoted_by_hand ' "$work"/log/db*.log && is_next_timeline_archived; }
# Some findings are true of a repaired cluster. Each is excused only while PostgreSQL or the disk confirms it.
is_true_of_cluster() { # finding
    case $1 in
        *'settings exclude it'*) [ "$(field "$P" '.durability == "async" or .commit_sites.wanted == 2')" = true ] && witness_has_left "$P" ;;
        *async* | *'does not wait for a standby'*) is_true "$P" "SELECT current_setting('synchronous_standby_names') = ''" ;;
        *logical*slot*) is_true "$P" "SELECT count(*) > 0 FROM pg_replication_slots s WHERE slot_type = 'logical' AND
            NOT coalesce((to_jsonb(s)->>'failover')::bool, false)" ;;
        *'lack a timeline history file'*) has_skipped_timeline && cannot_read_archive ;;
        *"$FOREIGN_TIMELINE"*) has_foreign_timeline ;;
        *) return 1 ;;
    esac
}
is_calm() {
    local answer finding
    answer=$(ask "$P" ready --output json) && return
    evidence="a repaired cluster is not ready: $(jq -c '[.findings[], (.candidates[].why_not | values)]' <<<"$answer")"
    [[ $answer == *'"state": "degraded"'* ]] || return 1
    while read -r finding; do
        evidence="a repaired cluster is not ready: $finding"
        is_true_of_cluster "$finding" || return 1
    done < <(jq -r '.findings[]' <<<"$answer")
}
warns_of_foreign_timeline() { [[ $(ask "$P" ready --output json) == *"$FOREIGN_TIMELINE"* ]]; }
# The warning advises a switchover, without which a later restore would follow that timeline.
judge_calm() {
    demand calm 60 is_calm && warns_of_foreign_timeline || return 0

    say '  following the hint: switch over'
    operate switchover --to "$S"
    judge_whole || return 0
    evidence='a switchover does not end the warning of a foreign timeline'
    demand calm 30 not warns_of_foreign_timeline && demand calm 60 is_calm
}
