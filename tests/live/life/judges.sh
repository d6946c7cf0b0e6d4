# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh and world.sh.
# judges.sh: each judge takes something that pgmesh says, and asks PostgreSQL, the client's ledger or the repository whether
# it is true. No judge knows which steps were taken.
#
# pgmesh needs a moment to notice a fault, so a statement is false only if it stays false, and is not withdrawn, for NOTICE_S.

NOTICE_S=15 LISTING_S=90
TIMELINE_SQL="('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int"
episode='' any_loss_stated=0 is_loss_excused=0 rows_missing=0 evidence=''
declare -A OBJECTED=()

is_silent() { [[ -n ${OBJECTED[$1]} || ,$LIFE_IGNORED, == *",$1,"* ]]; } # judge
object() { # judge, what is wrong; each judge speaks once in an episode
    ! is_silent "$1" || return 0
    OBJECTED[$1]=1
    decided "$1"
    not_ok "judge $1, after line $line_number ($episode): $2"
    echo "$1 $line_number" >>"$objections"
    [ "${LIFE_UNTIL:-}" != "$1" ] || exit 1
}
# The command sets `evidence` to what is wrong. Without `evidence` a judge could only say that it waited.
demand() { # judge, seconds, command...
    ! is_silent "$1" || return 1
    local claimed=1
    await "$2" "${@:3}" >/dev/null || { object "$1" "$evidence"; return 1; }
    [ "$claimed" = 0 ] || decided "$1"
}
# life.sh counts these. A command of `demand` clears `claimed` if there was nothing to judge.
decided() { echo "$1" >>"$LIFE_DECISIONS"; } # judge
unclaimed() { claimed=0; }

is_primary() { is_true "$1" 'SELECT NOT pg_is_in_recovery()'; }
# Sets `committed` to a position that only a server with this commit has reached.
commit_through_port() {
    committed=$(through_port 'INSERT INTO probes VALUES (1) RETURNING pg_current_wal_lsn()') && [ -n "$committed" ] && return
    evidence="a commit through the port fails: $(head -n 1 "$work/log/port.txt" | grep . || echo 'it does not return')"
    return 1
}
has_received_commit() { # standby; one that admits no session is known to its sender
    is_true "$1" "SELECT pg_last_wal_receive_lsn() >= '$committed'" ||
        is_true "$P" "SELECT count(*) > 0 FROM pg_stat_replication WHERE client_addr = '${ADDRESS[$1]}' AND flush_lsn >= '$committed'"
}

# ---- after every step --------------------------------------------------------------------------------------------------

list_streaming() { field "$1" '.members[] | select(.streaming and .state == "up") | .name'; } # member to ask
says_healthy() {
    local said
    said=$(ask "$P" status)
    [[ ${said%%$'\n'*} == *healthy* ]]
}
healthy_is_true() {
    local name
    says_healthy || { unclaimed; return; }
    # On a slow cable, a new session needs many long round trips.
    if ! commit_through_port && ! { says_healthy && PORT_SECONDS=20 commit_through_port; }; then
        evidence="status says healthy, but $evidence"
        ! says_healthy
        return
    fi
    for name in $(list_streaming "$P"); do
        evidence="status says healthy, but a commit does not reach $name"
        within 2 has_received_commit "$name" >/dev/null || return 1
    done
}

# The age of the oldest payment that the client was told of, and that this standby does not show.
true_lag_s() { # standby
    local newest
    newest=$(sql "$1" 'SELECT max(id) FROM payments WHERE pg_is_in_recovery()' app) && [ -n "$newest" ] || return 1
    is_true "$P" "SELECT count(*) > 0 FROM payments WHERE id = $newest + 1" app || return 1
    awk -v id="$newest" -v now="$EPOCHSECONDS" '$1 == id + 1 { print now - $2 }' "$work/log/told" | grep .
}
# A member is up because it was heard. Unlike a fault, that takes no time to notice.
judge_presence() {
    local unheard
    unheard=$(ask "$P" status --output json | jq -r '.members[] | select(.state == "up" and .heard_ms == null) | .name')
    [ -z "$unheard" ] || object numbers "status says that $unheard is up, and has never been heard"
}
numbers_are_true() {
    local said name lag_ms lag_bytes lag_s metric truth
    said=$(ask "$P" status --output json | jq -r 'select(.healthy) | .primary as $p |
        (.members[] | select(.name == $p) | "\(.timeline) \(.server_version_num) \(.connections_max)"),
        (.members[] | select(.streaming and .lag_ms != null) | "\(.name) \(.lag_ms) \(.lag_bytes)")')
    [ -n "$said" ] || { unclaimed; return; }
    truth=$(sql "$P" "SELECT $TIMELINE_SQL || ' ' ||
        current_setting('server_version_num') || ' ' || current_setting('max_connections')") || return 0
    evidence="status gives timeline, version and max_connections as ${said%%$'\n'*}, and PostgreSQL as $truth"
    [ "${said%%$'\n'*}" = "$truth" ] || return 1
    while read -r name lag_ms lag_bytes; do
        lag_s=$(true_lag_s "$name") || lag_s=0
        evidence="status says that $name lags by $lag_ms ms and $lag_bytes bytes, and the oldest payment that it lacks is $lag_s s old"
        [ "$lag_s" -lt 6 ] || { [ "$lag_ms" -ge $((lag_s * 500)) ] && [ "$lag_bytes" != 0 ]; } || return 1
        [ "$lag_ms" -le $((lag_s * 2000 + 10000)) ] || return 1
        [ "$lag_s" -ge 6 ] || continue
        metric=$(read_metric pg_replication_lag "$name") || continue
        evidence="pg_replication_lag of $name is $metric, and the oldest payment that it lacks is $lag_s s old"
        [ "${metric%.*}" -ge $((lag_s / 2)) ] || return 1
    done < <(tail -n +2 <<<"$said")
}
# docs/security/tls.md: status warns three weeks before a certificate expires.
certificates_are_watched() {
    local file said
    unclaimed
    for file in "$work"/tls/*.crt; do
        [ "$file" -nt "$work/log/initdb.txt" ] || continue # The first ones last for years.
        ! openssl x509 -noout -checkend 86400 -in "$file" >/dev/null || continue
        said=$(ask "$P" status) claimed=1
        evidence="${file##*/} ends within a day, and status says healthy and nothing of a certificate"
        [[ ${said%%$'\n'*} != *healthy* || $said == *ertificate* ]] || return 1
    done
}
judge_statements() {
    demand healthy "$NOTICE_S" healthy_is_true
    judge_presence
    demand numbers "$NOTICE_S" numbers_are_true
    demand certificates "$NOTICE_S" certificates_are_watched
}
# Just after a step the cluster is often degraded, and claims nothing. So it is judged again when it has had time to settle.
judge_settled() {
    guarded "$P" && within 6 says_healthy >/dev/null || return 0
    find_roles
    judge_statements
}

# ---- ready -------------------------------------------------------------------------------------------------------------

# A former primary that nobody has fenced is a primary too, but on an earlier timeline.
find_successor() { # sets `successor`
    for successor in $(hosts_of standbys) $removed; do ! is_true "$successor" "SELECT $TIMELINE_SQL > $timeline WHERE NOT pg_is_in_recovery()" || return 0; done
    evidence='no standby is promoted'
    return 1
}
# After this warning, only a session that overrides the default is promised a commit.
warned_of_read_only() { [[ $answer == *"$successor: default_transaction_read_only"* ]]; }
# In strict mode commits wait, by design, for as long as no standby is left.
commits_return() { # port, or direct: a degraded cluster may have said that its port will not follow
    local begin=BEGIN
    if [ "$1" = port ]; then
        commit_through_port && return
    else
        evidence='a commit on it does not return'
        ! warned_of_read_only || begin='BEGIN READ WRITE'
        SQL_SECONDS=5 sql "$successor" "$begin; INSERT INTO probes VALUES (1); COMMIT" app && return
    fi
    [ "$(field "$successor" .durability)" = strict ] && [ -z "$(list_streaming "$successor")" ]
}
list_open_standbys() { # those that admit sessions, and one that was removed: none of them is still starting
    local name
    [ -z "$removed" ] || echo "$removed"
    for name in $(hosts_of standbys); do ! is_true "$name" 'SELECT pg_is_in_recovery()' || echo "$name"; done
}
# Sets `answer` and `code`. False unless the primary's member gives the same answer for so many seconds.
ask_ready() { # seconds
    local until=$((SECONDS + $1)) first=''
    while :; do
        answer=$(ask "$P" ready --output json)
        code=$?
        [ "$code" -le 2 ] && [ "$code" = "${first:=$code}" ] && [[ $answer == *"\"primary\": \"$P\""* ]] || return 1
        [ "$SECONDS" -lt "$until" ] || return 0
        sleep 0.5
    done
}
judge_ready() {
    local answer code open successor fit try said timeline way=port
    for try in 1 2 3 0; do
        open=$(list_open_standbys)
        ! ask_ready 4 || ! timeline=$(sql "$P" "SELECT $TIMELINE_SQL") || ! ask_ready 0 || break
    done
    note_kill
    crash_now "$P"
    [ "$try" != 0 ] || { say '  ready has no steady answer'; return; }
    decided ready
    said=$(jq -r '"ready said \(.state) (\(.if_primary_died | .takes_over // .blocked))"' <<<"$answer")
    say "  $said"
    # While commits are blocked, the answer is "not ready" even if it names a successor. The forecast is what counts then.
    [ "$code" != 2 ] || [[ $answer == *'"takes_over": null'* ]] || code=1
    if [ "$code" = 2 ]; then
        # A standby that was still starting may rightly take over once it is up.
        never 7 find_successor >/dev/null || ! grep -qx "$successor" <<<"$open" || object ready "$said, but $successor took over"
        return 0
    fi
    await 25 find_successor >/dev/null || { object ready "$said, but $evidence"; return; }
    # The clients go on writing, so any standby that was called fit may have the most WAL in the end.
    fit=$(jq -r '.candidates[] | select(.fit) | .name' <<<"$answer")
    grep -qx "$successor" <<<"$fit" || ! grep -qx "$successor" <<<"$open" || object ready "$said, but $successor took over, which it called unfit"
    [ "$code" = 0 ] || way=direct
    [[ $answer != *'"commits_wait": true'* ]] || return 0
    await 25 commits_return "$way" >/dev/null || object ready "$said, and $successor took over, but $evidence"
}

# ---- after a repair ----------------------------------------------------------------------------------------------------

is_whole() {
    local name
    relay_runs || start_the_relay
    find_roles
    evidence='no server is the primary'
    is_primary "$P" && commit_through_port || return 1
    for name in $(hosts_of standbys); do
        evidence="$name does not replay what $P commits"
        within 2 is_true "$name" "SELECT pg_last_wal_replay_lsn() >= '$committed' AND EXISTS (TABLE pg_stat_wal_receiver)" >/dev/null || return 1
    done
    evidence='everything works, but status does not say healthy'
    all_vote && [ "$(field "$P" .healthy)" = true ]
}
judge_whole() {
    local name said
    await 30 is_whole >/dev/null && decided whole && return
    # Where pgmesh asks for an operator, the command that it names must help.
    said=$(for name in "$P" "$S"; do ask "$name" status; done)
    follow_hints "$said"
    follow_server_hints "$said"
    make_room_for_clones "$said"
    demand whole "$((whole_seconds - 30))" is_whole
}

# What was called proven once counts, even if it is taken back when the former primary returns.
list_history() {
    local name
    for name in $(databases); do ask "$name" history --output json; done
}
note_history() { list_history >>"$work/history-seen"; }
# Sets `changes`, `unproven` and `stated`: the changes of primary since the last repair, those that no member calls proven,
# and the commits that these are said to have lost. A restore excuses no loss, and neither do "unacknowledged commits".
read_history() {
    read -r changes unproven stated < <(list_history | cat - "$work/history-seen" | jq -rs --argjson since "$judged_term" '
        [.[].history[]? | select(.term > $since)] | group_by(.term) | length as $changes |
        map(select(any(.nothing_lost_proven or .acknowledged_kept or .kind == "restore") | not)) |
        "\($changes) \(length) \(map(map(.lost_commits // 0) | max) | add // 0)"')
}
loss_is_admitted() { # what is missing
    read_history
    evidence="$1, and all $changes changes of primary are called proven"
    [ "$changes" != 0 ] || evidence="$1, and pgmesh tells of no change of primary"
    [ "$unproven" != 0 ]
}
# Commits whose WAL was recycled cannot be counted. Then no number may be given, and the whole directory must be kept.
# The history names no former primary for a quorum recovery.
loss_is_counted() { # missing payments
    local name
    read_history
    for name in $(databases); do
        grep -qs 'number of commits in it is unknown' "$work/log/$name.log" || continue
        compgen -G "$work/$name/data.old*" || continue
        list_history | jq -se --argjson since "$judged_term" --arg name "$name" \
            '[.[].history[]? | select(.term > $since and (.from // $name) == $name)] | group_by(.term) | any(all(.lost_commits == null))' && return
    done
    evidence="$1 payments are missing, and history counts $stated lost commits"
    [ "$stated" -ge "$1" ]
}
list_missing() { comm -23 <(sort -u) <(sql "$1" "SELECT id FROM $2" "${3:-postgres}" | sort -u); } # server, table, [database] <ids
list_set_aside() { grep -rahoE 'paid-[0-9]+-' "$work"/db?/data.* | tr -dc '0-9\n' | sort -u; }
judge_payments() {
    local missing count kept
    touch "$work/lost-payments"
    cut -d' ' -f1 "$work/log/told" | grep -vxFf "$work/lost-payments" >"$work/expected"
    missing=$(list_missing "$P" payments app <"$work/expected")
    [ -n "$missing" ] || return 0
    echo "$missing" >>"$work/lost-payments"
    count=$(wc -l <<<"$missing")
    say "  $count payments are missing: $(sort -n <<<"$missing" | sed -n '1p; $p' | paste -sd' ' | sed 's/ / to /')"
    if demand proven 5 loss_is_admitted "$count payments that the client was told of are missing"; then
        demand stated-loss "$NOTICE_S" loss_is_counted "$count"
    else
        say 'UNSAFE: acknowledged rows are lost'
    fi
    kept=$(list_set_aside | comm -12 - <(echo "$missing") | wc -l)
    decided destroyed
    is_loss_excused=1
    [ "$kept" = "$count" ] || object destroyed "of $count missing payments, only $kept are in the data that was set aside"
}
# After a restore the ledger holds up to the target. What the client was told later is missing with good reason, but must
# be in the data that was set aside. $work/present has the payments from just before the command.
judge_restore() { # file of the payments that must stay, a payment that must go, outcome of the command
    local missing
    list_payments >"$work/restored-payments" || return 1
    if grep -qx "$2" "$work/restored-payments"; then
        [ "$3" != 'done' ] || object restore "the restore exited with 0, but payment $2, which came after its target, is still there"
        return 0
    fi
    decided restore
    [ "$3" != refused ] || object restore 'the restore was refused, but has discarded payments'
    missing=$(grep -cvxFf "$work/restored-payments" "$1")
    [ "$missing" = 0 ] || object restore "$missing payments from before the target of the restore are missing"
    cut -d' ' -f1 "$work/log/told" >"$work/expected"
    list_missing "$P" payments app <"$work/expected" >"$work/lost-payments"
    say "  $(wc -l <"$work/lost-payments") payments are now discarded"
    missing=$(grep -vxFf "$work/restored-payments" "$work/present" | sort -u | comm -23 - <(list_set_aside) | wc -l)
    [ "$missing" = 0 ] || object destroyed "$missing payments that the restore discarded are not in the data that was set aside"
    mv "$work/present" "$work/set-aside"
    # The restore has discarded rows of the other writers too, which must not excuse a later loss.
    any_loss_stated=1 is_loss_excused=1 logical_is_broken=1 judged_term=$(term)
}
# With the commit library, no cancel ends the wait for a standby, so none can excuse a loss.
judge_held() {
    local canceled
    [ "$library" = on ] || return 0
    decided held
    canceled=$(grep -m 1 'canceling .*wait for synchronous replication' "$work/log/client.txt") && object held "the client was told of $canceled"
    : >"$work/log/client.txt"
    canceled=$(list_history | jq -s '[.[].history[]?.cancelled_waits // 0] | max // 0')
    [ "$canceled" = 0 ] || object held "history counts $canceled canceled commits, although every server has the commit library"
}
has_row() { # server, table, id, [database]
    evidence="row $3 of $2 does not reach $1"
    is_true "$1" "SELECT max(id) >= $3 FROM $2" "${4:-postgres}"
}
# The publisher does not send again what the cluster has confirmed, so such a row is an acknowledged one.
judge_subscription() {
    local missing
    sql other-server 'SELECT id FROM feed ORDER BY id' >"$work/expected"
    demand subscription 40 has_row "$P" feed "$(tail -n 1 "$work/expected")" app || return
    missing=$(list_missing "$P" feed app <"$work/expected")
    [ -n "$missing" ] || return 0
    demand proven-subscription 5 loss_is_admitted "$(wc -l <<<"$missing") rows that the cluster's subscription had confirmed are missing"
    sql "$P" "INSERT INTO feed SELECT unnest('{$(paste -sd, <<<"$missing")}'::int[]) ON CONFLICT DO NOTHING" app
}
# A subscriber can be ahead only of a new primary, and only if its slot did not wait for the standbys or commits may be lost.
may_subscriber_differ() {
    is_true "$P" "SELECT $TIMELINE_SQL <> $judged_timeline" && { [ "$major" -lt 17 ] || loss_is_admitted "$evidence"; }
}
# The manual admits that a slot can be lost, which its consumer notices. One that goes on must skip and invent nothing.
judge_subscriber() {
    local skipped extra
    if has_logical_slot && is_true other-server "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel"; then
        sql "$P" 'SELECT id FROM payments ORDER BY id' app >"$work/expected"
        if await 20 has_row other-server payments "$(tail -n 1 "$work/expected")" >/dev/null; then
            skipped=$(list_missing other-server payments <"$work/expected" | wc -l)
            sql other-server 'SELECT id FROM payments ORDER BY id' >"$work/expected"
            # A commit can reach the subscriber before it becomes visible on the primary.
            await 5 has_row "$P" payments "$(tail -n 1 "$work/expected")" app >/dev/null || :
            extra=$(list_missing "$P" payments app <"$work/expected" | wc -l)
            [ $((skipped + extra)) != 0 ] || { decided subscriber; return; }
            evidence="the subscriber lacks $skipped payments of the cluster, and has $extra that the cluster lacks"
        fi
        may_subscriber_differ || object subscriber "$evidence"
    fi
    subscribe_to_cluster
}

# What the commands that exited with 0 have promised, by subject: a command that is true while the promise is kept. A refused
# command leaves the earlier promise in place, and so is shown to have changed nothing.
declare -A PROMISE=() PROMISED_BY=()
promise_is_kept() { # subject
    evidence="\"pgmesh ${PROMISED_BY[$1]}\" exited with 0, but this is not true: ${PROMISE[$1]}"
    eval "${PROMISE[$1]}"
}
judge_promises() {
    local subject
    for subject in "${!PROMISE[@]}"; do demand command 20 promise_is_kept "$subject" || unset "PROMISE[$subject]"; done
}

# A backup that no longer counts is repeated without a command, after the first checkpoint of a new primary. A tool other than
# pgBackRest might expire an older one, and so is run only if no backup is good.
backup_has_ended() {
    unclaimed
    evidence='a backup neither succeeds nor fails, or one that no longer counts is not repeated'
    case $(field "$P" '.backup.schedules[]? | select(.name == "full") | "\(.last_run | "\(.state) \(.attempt)") \(.withdrawn != null)"') in
        starting* | running*) return 1 ;;
        succeeded*true) [ "$backrest" != 0 ] || [ "$(field "$P" .backup.none_good)" != false ] || return 0 ;;&
        'interrupted '[1-4]* | succeeded*true) sql "$P" CHECKPOINT; return 1 ;;
    esac
}
good_backup_ended() { field "$P" .backup.last_success.finished_at; }
# Prints the label of the backup that had just ended at the time that pgmesh names. After a clock has jumped, and for a backup that
# pgmesh did not take itself, the nearest one must do.
find_good_backup() { # time
    local by took
    by=$(date -d "$1" +%s)
    if [ "$backrest" = 0 ]; then
        find "$work/repository/backup/orders" -maxdepth 1 -name '[0-9]*' -printf '%f\n' | sort -n |
            awk -v by="$by" '$1 <= by + 1 { good = $1 } { last = $1 } END { print good ? good : last }'
        return
    fi

    took=$(field "$P" ".backup.last_success | select(.member and .finished_at == \"$1\") | .duration_s")
    ! grep -q '^fault \(clock\|leap\)' "$plan" || took=''
    backrest_on "$P" info --output=json | jq -r --argjson by "$by" --argjson took "${took:-null}" '.[0].backup |
        (map(select(.timestamp.stop <= $by + 1)) | last) // last |
        select($took == null or (. != null and .timestamp.start >= $by - $took - 2 and .timestamp.stop <= $by + 1)) | .label // empty'
}
newest_backup() { readlink "$work/repository/backup/orders/latest"; }
archive_present_wal() {
    local segment
    [ "$backrest" = 0 ] || { logged backrest.txt backrest_on "$P" check; return; }
    commit_through_port && segment=$(sql "$P" 'SELECT pg_walfile_name(pg_switch_wal())') && await 20 test -e "$work/repository/wal/$segment" >/dev/null
}
fetch_backup() { # label, directory
    [ "$backrest" = 0 ] || { logged backrest.txt backrest_on "$P" restore --set="$1" --pg1-path="$2" --archive-mode=off \
        --tablespace-map-all="$2.spaces"; return; }
    cp -aL "$work/repository/backup/orders/$1" "$2" && touch "$2/recovery.signal" &&
        printf '%s\n' 'archive_mode = off' 'allow_in_place_tablespaces = on' >>"$2/postgresql.auto.conf"
}
restore_has_ended() { is_primary restored || grep -qs 'database system is shut down' "$work/log/restored.txt"; }
# True if the backup and the archive restore exactly the present payments.
restores_payments() { # label
    local place=$work/restored told extra
    sql "$P" 'SELECT id FROM payments' app >"$work/expected"
    archive_present_wal || { evidence="the archive takes no WAL: $(grep -m 1 ERROR "$work/log/backrest.txt")"; return 1; }
    rm -rf "$place" && install -d -o postgres "$place"
    fetch_backup "$1" "$place/data" || { evidence="$1 cannot be restored: $(grep -m 1 ERROR "$work/log/backrest.txt")"; return 1; }

    echo 'local all all trust' >"$place/pg_hba.conf"
    rm -f "$place/data/standby.signal" "$work/log/restored.txt"
    printf '%s\n' "hba_file = '$place/pg_hba.conf'" "unix_socket_directories = '$place'" "listen_addresses = ''" 'hot_standby = off' \
        'fsync = off' 'max_logical_replication_workers = 0' 'min_wal_size = 128MB' >"$place/postgresql.conf"
    in_background restored run_restored
    if await 60 restore_has_ended >/dev/null && is_primary restored; then
        told=$(list_missing restored payments app <"$work/expected" | wc -l)
        extra=$(sql restored 'SELECT id FROM payments' app | list_missing "$P" payments app | wc -l)
        evidence="$1 lacks $told of the present payments, and has $extra others"
    else
        evidence="$1 does not recover: $(grep -s 'FATAL\|PANIC' "$work/log/restored.txt" | grep -v 'system is' | tail -n 1)"
    fi

    as_postgres "$PG_BIN/pg_ctl" -D "$place/data" -m immediate stop >/dev/null
    until_over restored
    rm -rf "$place"
    [ "$told $extra" = '0 0' ]
}
# The archive must carry the backup up to the present, so it is restored again for each timeline, whatever began that.
restored_for='' repository_changed=0
good_backup_restores() { # the time at which it ended
    local label subject
    label=$(find_good_backup "$1")
    evidence='the repository has no such backup'
    [ -n "$label" ] || return 1

    subject="$label $major $(sql "$P" 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)')"
    [ "$subject" != "$restored_for" ] || return 0
    restores_payments "$label" || return 1
    say "  the backup $label was restored"
    restored_for=$subject
    decided backup
}
is_withdrawn() { [ "$(field "$P" ".backup | .last_success.finished_at != \"$1\"")" = true ]; } # the time at which it ended
# pgmesh has LISTING_S to notice what others did to the repository. A backup that it calls good instead is judged in turn.
judge_backup() {
    local ended until=$((SECONDS + repository_changed * LISTING_S))
    repository_changed=0
    for _ in 1 2 3; do
        demand backup 90 backup_has_ended && ended=$(good_backup_ended) && [ -n "$ended" ] || return
        ! good_backup_restores "$ended" || return 0
        within $((until - SECONDS)) is_withdrawn "$ended" >/dev/null || break
        say "  a backup is no longer called good, and rightly: $evidence"
    done
    object backup "the backup that ended at $ended is called good, but $evidence"
}
# Timelines are left out, because a lost primary may have stored its last, discarded segment in only one repository.
list_positions() { find "$1/archive/orders" -name '????????????????????????-*' -printf '%f\n' | cut -c 9-24 | sort -u; } # repository
repositories_agree() { # the present position
    local lacking
    lacking=$(comm -23 <(list_positions "$work/repository") <(list_positions "$work/offsite") | awk -v now="x$1" '"x" $0 < now' | xargs)
    evidence="the second repository lacks the segments $lacking, and no gap is reported"
    [ -z "$lacking" ] || [ "$(field "$P" '.server.archive.missing | length')" = 2 ]
}
# A major upgrade, or a loss that the operator has accepted, leaves unarchived WAL behind.
judge_repositories() {
    [ -d "$work/offsite" ] && [ -z "$next_bin$previous_bin" ] && [ "$any_loss_stated$is_loss_excused" = 00 ] || return 0
    demand backup 90 repositories_agree "$(sql "$P" 'SELECT right(pg_walfile_name(pg_switch_wal()), 16)')"
}
run_restored() {
    as_postgres env "PGBACKREST_CONFIG=$work/$P/pgbackrest.conf" "$PG_BIN/postgres" -D "$work/restored/data" \
        -c "config_file=$work/restored/postgresql.conf" >"$work/log/restored.txt" 2>&1
}

# Rows that were lost with good reason stay lost, but their excuse ends with the episode, so no more may be missing later.
judge_ledger() {
    local before=$rows_missing
    [ "$is_loss_excused" = 0 ] || any_loss_stated=1
    loss_stated=$any_loss_stated
    decided ledger
    proved_so_far || { object ledger 'a row is wrong, two servers acknowledged at once, or a read went backwards'; return; }
    rows_missing=$(sed -n 's/.* acknowledged: \([0-9]*\) missing.*/\1/p' "$work/log/checker.txt")
    [ "$is_loss_excused" = 1 ] || [ "$rows_missing" -le "$before" ] ||
        object ledger "$((rows_missing - before)) more acknowledged rows are missing, and pgmesh tells of no loss in this episode"
}

judge_repair() {
    local changes unproven stated
    if ! judge_whole; then
        ! is_primary "$P" || { judge_payments; judge_ledger; }
        exit 1
    fi
    judge_harm
    strain=0
    seat_bystander
    judge_logs
    mark_logs
    judge_outage
    judge_declared
    judge_physical
    judge_payments
    judge_held
    mend_logical_replication >>"$work/log/steps.txt"
    judge_subscription
    judge_subscriber
    judge_promises
    judge_backup
    judge_repositories
    make_room_on_full_disks
    judge_calm
    read_history
    [ "$changes" = 0 ] || say "  changes of primary: $changes, not proven: $unproven"
    [ "$unproven" = 0 ] || is_loss_excused=1
    judge_ledger
    judged_term=$(term) judged_timeline=$(sql "$P" "SELECT $TIMELINE_SQL") is_loss_excused=0
    decided crash
    no_bug || object crash 'a program of pgmesh fell by a bug of its own'
    footprint_take "$record"
    [ "${#OBJECTED[@]}" != 0 ] || ok "$episode"
    : >"$work/history-seen"
    episode='' OBJECTED=()
}
