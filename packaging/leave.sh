# shellcheck shell=sh
# leave.sh: "pgmesh-member leave", which sources this file and provides its helpers and paths.
#
# The primary becomes a plain Debian cluster or PGDG service, with the settings and access rules that were in force; any other
# member is stopped for good. No data directory is removed. Everything that can be refused is checked while the member still runs.
# Once it has stopped, its node.conf is renamed, so that it can never take the data back, and the remaining steps can be repeated.
# shellcheck disable=SC2154 # etc, var, units and debian are set by pgmesh-member.

own_roles="'pgmesh', 'pgmesh_replication', 'pgmesh_rewind', 'pgmesh_observer'"

# ---- the configuration that is in force ---------------------------------------------------------------------------------

list_rules() { awk '!/^[[:space:]]*(#|$)/ { key = $0; gsub(/[[:space:]]+/, " ", key); if (!seen[key]++) print key }'; }

put_rules() { # hba or ident: replaces that file, unless it has the same rules
    rules=$(ask "remaining-$1" "$data")
    set -- "pg_$1.conf"
    [ "$(printf '%s\n' "$rules" | list_rules)" != "$(as_owner cat "$conf/$1" 2>/dev/null | list_rules)" ] || return 0
    [ ! -e "$conf/$1" ] || as_owner mv --backup=numbered "$conf/$1" "$conf/$1.before"
    printf '# The rules that were in force under pgmesh.\n%s\n' "$rules" | (umask 027 && as_owner tee "$conf/$1" >/dev/null)
}

# The server must not need the member's directory, which holds keys and is to be deleted.
copy_member_files() { # file with settings: prints them with the new paths
    while read -r name equals value; do
        path=${value#\'}
        path=${path%\'}
        case $name:$path in
            ssl_*_file:"$etc/$member"/* | ssl_*_file:"$var/$member"/*)
                as_owner install -m 0600 "$path" "$conf/${path##*/}"
                value="'$conf/${path##*/}'" ;;
        esac
        printf '%s %s %s\n' "$name" "$equals" "$value"
    done <"$1"
}

put_debian_environment() {
    [ -f "$etc/$member/environment" ] || return 0
    sed -E -e '/^[A-Za-z_][A-Za-z0-9_]*=/!d' -e "s/=[\"'](.*)[\"']\$/=\\1/" -e 's/\\(["$`])/\1/g' -e "s/'/''/g" -e 's/=/ /' \
        "$etc/$member/environment" | while read -r name value; do
        as_owner grep -qsE "^[[:space:]]*${name}[[:space:]=]" "$conf/environment" ||
            printf "%s = '%s'\n" "$name" "$value" | as_owner tee -a "$conf/environment" >/dev/null
    done
}

put_configuration() {
    ask remaining-settings "$data" >"$private/wanted"
    copy_member_files "$private/wanted" >"$private/moved"
    for kind in hba ident; do
        put_rules "$kind"
        # PostgreSQL must read the file that was just written.
        [ -z "$(ask path "$conf/postgresql.conf" "${kind}_file")" ] ||
            printf "%s_file = '%s'\n" "$kind" "$conf/pg_$kind.conf" >>"$private/moved"
    done
    as_owner tee "$stage/wanted.conf" <"$private/moved" >/dev/null

    # The files of an adopted cluster still have what was removed under pgmesh, such as a library that is gone.
    if [ ! -d "$stage/etc" ]; then
        for name in $(ask removed "$stage/wanted.conf" "$conf/postgresql.conf"); do
            ask disable "$conf/postgresql.conf" "$name" || printf 'Warning: %s was not set under pgmesh, but is set in %s.\n' "$name" "$conf"
        done
    fi

    changed=$(ask missing "$stage/wanted.conf" "$conf/postgresql.conf")
    [ -z "$changed" ] || printf '\n# These settings were in force under pgmesh.\n%s\n' "$changed" |
        as_owner tee -a "$conf/postgresql.conf" >/dev/null
    [ "$layout" = pgdg ] || put_debian_environment
}

# ---- Debian's cluster ----------------------------------------------------------------------------------------------------

choose_cluster() { # sets cluster: the one that had these data, or a free name
    for folder in "$debian/$major"/*; do
        if is_marked "$folder" || names_data "$folder"; then
            cluster=$major/${folder##*/}
            return
        fi
    done
    for name in "${data##*/}" "$member"; do
        case $name in *[!A-Za-z0-9_.]*) continue ;; esac
        cluster=$major/$name
        [ -e "$debian/$cluster" ] || return 0
    done
    cluster=$major/main
    [ ! -e "$debian/$cluster" ] || fail "could not find an unused name for the new Debian cluster" "\"$debian/$cluster\" belongs to another cluster."
}

# When pg_createcluster fails, it drops the cluster together with its data. So it never sees the real data directory.
prepare_debian() { # sets cluster, conf, service, title and log
    [ -n "$cluster" ] || choose_cluster
    conf=$debian/$cluster service=postgresql@$major-${cluster#*/}
    title="Debian's cluster $cluster" log=/var/log/postgresql/postgresql-$major-${cluster#*/}.log
    [ ! -e "$debian/$cluster" ] || return 0
    as_owner mkdir "$stage/etc"
    why=$(as_owner env LC_ALL=C.UTF-8 PG_CLUSTER_CONF_ROOT="$stage/etc" pg_createcluster "$major" "${cluster#*/}" --datadir "$stage/data" \
        --logfile "$stage/log" --port "$port" --start-conf manual --no-status -- --no-sync 2>&1) ||
        fail "could not create Debian's cluster $cluster" "$why"
    as_owner rm "$stage/etc/$cluster/log"
    for line in "data_directory $data" "hba_file $conf/pg_hba.conf" "ident_file $conf/pg_ident.conf"; do
        as_owner pg_conftool "$stage/etc/$cluster/postgresql.conf" set "${line%% *}" "${line#* }"
    done
}

give_to_debian() {
    if [ ! -e "$conf" ]; then
        as_owner mkdir -p "$debian/$major"
        as_owner cp -pR "$stage/etc/$cluster" "$debian/$major/.pgmesh-new.$$"
        as_owner mv -T "$debian/$major/.pgmesh-new.$$" "$conf"
    elif is_marked "$conf"; then
        release_cluster "$conf"
    fi
    names_data "$conf" || fail "Debian's cluster $cluster is not configured to use the data directory \"$data\""
}

# ---- PGDG's service ------------------------------------------------------------------------------------------------------

# Those packages have one service for each major version, and keep the configuration in the data directory.
service_data() { systemctl show --property=Environment --value "$service" | tr ' ' '\n' | sed -n 's/^PGDATA=//p' | tail -n 1; }
service_has_data() { [ "$(readlink -m "$(service_data)/")" = "$(readlink -m "$data")" ]; }

prepare_pgdg() { # sets cluster, conf, service, title and log
    service=postgresql-$major.service
    cluster=$service conf=$data title="the service $service" log="\"journalctl -u $service\" and $data/log"
    former=$(service_data)
    [ -n "$former" ] || fail "there is no service $service with a data directory" "" "Install PGDG's package postgresql$major-server."
    service_has_data || [ ! -e "$former/PG_VERSION" ] ||
        fail "the service $service belongs to another cluster" "Its data directory is \"$former\"." \
            'Move that directory away if it is unused. To remove pgmesh manually, see "Uninstall" in docs/deploy/packages.md.'
    case $data in *[!A-Za-z0-9_./+@:=,-]*) fail "the path \"$data\" cannot be used in a systemd unit" ;; esac
}

give_to_pgdg() {
    lines=$(
        service_has_data || printf 'Environment=PGDATA=%s\n' "$data"
        [ "$owner" = postgres ] || printf 'User=%s\nGroup=%s\n' "$owner" "$(id -gn "$owner")"
        [ ! -f "$etc/$member/environment" ] || printf 'EnvironmentFile=%s\n' "$units/$service.d/environment"
    )
    # The name sorts after override.conf. A repeated command keeps the file, which has already changed what the service reports.
    if [ -n "$lines" ] && [ ! -e "$units/$service.d/pgmesh-leave.conf" ]; then
        install -d "$units/$service.d"
        [ ! -f "$etc/$member/environment" ] || install -m 0600 "$etc/$member/environment" "$units/$service.d/"
        printf '# Written by "pgmesh-member leave".\n[Service]\n%s\n' "$lines" >"$units/$service.d/pgmesh-leave.conf"
        systemctl daemon-reload
    fi
    service_has_data || fail "the service $service is not configured to use the data directory \"$data\"" "" \
        "Correct PGDATA in \"$units/$service.d\", and run this command again."
}

# ---- the server ----------------------------------------------------------------------------------------------------------

query() { # database, statements: as the superuser, whatever defaults its role and the database have
    as_owner env PGDATABASE="$1" PGCONNECT_TIMEOUT=10 PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0
        -c lock_timeout=60s -c session_replication_role=replica -c search_path=pg_catalog -c client_min_messages=error' \
        "$programs/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$sockets" -p "$port" -U "$owner" -c "$2"
}

await_writable() { # sets database
    for _ in $(seq 3000); do
        for database in postgres template1; do
            case $(query "$database" 'SELECT pg_is_in_recovery()' 2>/dev/null) in
                f) return 0 ;;
                t) query "$database" 'SELECT pg_promote(false)' >/dev/null || : ;;
            esac
        done
        serves "$data" || return 1
        sleep 0.2
    done
    return 1
}

start_cluster() {
    # A primary that was shut down cleanly continues its timeline. Anything else replays its WAL first, and is then promoted.
    ! as_owner env LC_ALL=C "$programs/pg_controldata" "$data" | grep -q '^Database cluster state: *shut down$' ||
        as_owner rm -f "$data/standby.signal"
    [ "$layout" = pgdg ] || printf 'auto\n' | as_owner tee "$conf/start.conf" >/dev/null
    rm -f "/run/systemd/system/${service%.service}.service.d/pgmesh.conf"
    systemctl daemon-reload
    { systemctl enable --quiet --now "$service" && await_writable; } ||
        fail "$title does not accept writes" "See $log." "Correct the files in \"$conf\", and run this command again."
}

# Functions, views and the expressions of tables run with the rights of their owner. So whatever a role owns goes to a new role
# that has none, never to the superuser. DROP OWNED then only revokes privileges.
choose_heir() { # sets heir: nothing if the roles own nothing
    owners="FROM pg_shdepend d JOIN pg_roles r ON r.oid = d.refobjid WHERE rolname IN ($own_roles)"
    heir=$(query "$database" "SELECT DISTINCT 'former_pgmesh' $owners AND deptype = 'o' AND classid <> 'pg_default_acl'::regclass") || return 1
    [ -n "$heir" ] || return 0
    case $(query "$database" "SELECT rolsuper OR rolcreaterole OR rolcreatedb OR rolcanlogin OR rolreplication OR rolbypassrls
        OR EXISTS (SELECT FROM pg_auth_members WHERE r.oid IN (member, roleid)) FROM pg_roles r WHERE rolname = '$heir'") in
        '') query "$database" "CREATE ROLE $heir" >/dev/null ;;
        t) printf 'Role %s already exists, and has privileges or members. Rename it, because pgmesh needs an unprivileged role of that name.\n' "$heir" >&2; return 1 ;;
    esac
}

drop_roles() {
    heir=
    roles=$(query "$database" "SELECT string_agg(rolname, ', ') FROM pg_roles WHERE rolname IN ($own_roles)") || return 1
    [ -n "$roles" ] || return 0
    # No session may create an object after the owners were looked up, because DROP OWNED would drop it.
    query "$database" "$(for name in $roles; do printf 'ALTER ROLE %s NOLOGIN;' "${name%,}"; done)" >/dev/null &&
        query "$database" "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename IN ($own_roles)" >/dev/null &&
        choose_heir || return 1
    oids=$(query "$database" "SELECT oid FROM pg_database WHERE datname = current_database() OR oid IN (SELECT dbid $owners)") || return 1
    for oid in $oids; do
        name=$(query "$database" "SELECT datname FROM pg_database WHERE oid = $oid") &&
            query "$name" "${heir:+REASSIGN OWNED BY $roles TO $heir;} DROP OWNED BY $roles" || return 1
    done
    query "$database" "DROP ROLE $roles" >/dev/null
}

drop_slots() {
    slots="FROM pg_replication_slots WHERE slot_name ~ '^pgmesh_[1-9][0-9]*\$' AND slot_type = 'physical'"
    query "$database" "SELECT pg_terminate_backend(active_pid, 10000) $slots AND active" >/dev/null &&
        query "$database" "SELECT pg_drop_replication_slot(slot_name) $slots" >/dev/null
}

# ---- the member ------------------------------------------------------------------------------------------------------------

read_status() { # sets serving, primary, closed, enforced and left_out
    answer=$(pgmesh status --control "$socket" --for-leave 2>&1) || fail "could not get the status of member \"$member\"" "$answer"
    IFS=: read -r primary serving closed enforced left_out <<END
$(printf '%s\n' "$answer" | tail -n 1)
END
}

# A former primary that hears nobody cannot know that it was replaced, so only the operator can choose its part.
choose_part() { # sets part: primary or other
    part=primary
    choice='If another server has left as the primary, add --as-standby. Add --as-primary only if this server has the newest data, and all other servers are permanently stopped.'
    if [ -n "$as_primary" ]; then
        [ "$role" = database ] || fail "cannot use --as-primary, because member \"$member\" is not a database server"
        systemctl is-active --quiet "$unit" || return 0
        read_status
        [ -z "$closed" ] || [ "$primary" = "$member" ] ||
            fail "member \"$primary\" has already been chosen to continue as the primary without pgmesh" \
                "Making this server writable would create two primaries." \
                "If the host of $primary is permanently lost, stop $unit and run this command again."
        [ -z "$serving" ] || [ "$primary" = "$member" ] ||
            fail "member \"$primary\" is the primary, and accepts writes" "Making this server writable would create two primaries." \
                "Run this command on the host of $primary."
        [ -z "$serving" ] || as_primary=
    elif systemctl is-active --quiet "$unit"; then
        read_status
        if [ "$primary" != "$member" ]; then
            part=other
            [ -z "$serving" ] || [ -n "$left_out" ] || fail "the cluster is still in service, and its primary is $primary" "" \
                "Run this command on the host of $primary first. To remove only $member from the cluster, run \"pgmesh member remove $member\" first."
        elif [ -n "$serving$closed" ]; then
            [ -z "$as_standby" ] || fail "cannot use --as-standby, because member \"$member\" is the primary"
        else
            part=other
            [ -n "$as_standby" ] || fail "member \"$member\" was the primary, but does not accept writes" \
                "A standby may have replaced it, or be about to." "See \"pgmesh status\". $choice"
        fi
    elif [ "$role" = database ] && [ -z "$as_standby" ]; then
        fail "member \"$member\" is not running" "The member must be running so that this command can check whether it is the primary." \
            "Start $unit. $choice"
    else
        part=other
    fi
}

read_server() { # node.conf: sets data, port, sockets, major, layout and programs
    data=$(setting "$1" data_dir)
    port=$(setting "$1" pg_port)
    sockets=$(setting "$1" socket_dir)
    major=$(as_owner cat "$data/PG_VERSION" 2>/dev/null) || major=
    case $major in '' | *[!0-9]*) fail "\"$data\" is not a data directory" ;; esac
    programs=$(setting "$1" bin_dir)
    manually='To remove pgmesh manually, see "Uninstall" in docs/deploy/packages.md.'
    [ "$programs" != auto ] || [ ! -x "/usr/pgsql-$major/bin/postgres" ] || programs=/usr/pgsql-$major/bin # as the agent chooses
    case $programs in
        /usr/pgsql-*) layout=pgdg programs=/usr/pgsql-$major/bin ;;
        auto | /usr/lib/postgresql/*) layout=debian programs=/usr/lib/postgresql/$major/bin ;;
        *) fail "member \"$member\" uses neither Debian's nor PGDG's PostgreSQL packages" "Its bin_dir is \"$programs\"." "$manually" ;;
    esac
    if [ ! -x "$programs/postgres" ] || { [ "$layout" = debian ] && ! command -v pg_createcluster >/dev/null; }; then
        fail "neither Debian's postgresql-$major nor PGDG's postgresql$major-server is installed" "" "$manually"
    fi
}

check_cluster() {
    as_owner test -r "$data/pgmesh.conf" -a -r "$data/pgmesh_hba.conf" || fail "data directory \"$data\" does not contain the configuration files that pgmesh writes" \
        "pgmesh has never started PostgreSQL in this directory, or the files are not readable."
    why=$(ask remaining-settings "$data" 2>&1) || fail "could not read the settings of PostgreSQL" "$why" "Correct the file, and run this command again."
    # pgmesh may be running on an earlier copy of a file that has an error, and PGDG's service would read the file itself.
    [ "$layout" = debian ] || why=$(as_owner "$programs/postgres" -D "$data" -C port 2>&1) ||
        fail "PostgreSQL does not accept its configuration" "$why" "Correct the file, and run this command again."
    for folder in "$conf" "$debian/$major" "$debian"; do
        [ ! -e "$folder" ] || break
    done
    as_owner test -w "$folder" || fail "user $owner cannot write to \"$folder\""
}

name_schedules() {
    ended=$(ask schedules "$data/pgmesh.conf")
    [ -z "$ended" ] || printf 'Warning: leaving ends these backup schedules, whose times are in UTC:\n%s\n%s\n' "$ended" \
        "Schedule their commands in another way, such as in the crontab of user $owner."
}

confirm_leave() { # consequence
    [ -z "$confirmed" ] && [ -t 0 ] && [ -t 2 ] || return 0
    printf '%s This cannot be undone.\nContinue? [y/N] ' "$1" >&2
    read -r reply || reply=
    case $reply in
        [yY] | [yY][eE][sS]) ;;
        *) fail "canceled" "Nothing was changed." ;;
    esac
}

# After a permanent pause the voters accept no other primary, whatever an operator orders, and the pause cannot be ended.
pause_failover() { # options of "pgmesh pause"
    [ -z "$as_primary" ] || return 0
    read_status
    [ -n "$closed" ] || (cd "$here" && pgmesh pause --control "$socket" --permanent "$@") ||
        fail "could not pause automatic failover" "Member \"$member\" is still running under pgmesh." \
            "Specify an admin key with --key FILE. If a second admin's approval is required, run this command again after the approval."
    read_status
    # A primary of version 0.1 stores the pause without checking that the voters will keep it.
    [ -n "$enforced" ] || fail "too few members run a pgmesh version that can disable failover permanently" \
        "Member \"$member\" is still running under pgmesh, and automatic failover is paused." \
        "Upgrade pgmesh on all members and reload their services, then run this command again."
    [ "$primary" = "$member" ] ||
        fail "member \"$primary\" became the primary while this command was running" "Failover is paused permanently." "Run this command on the host of $primary."
}

stop_member() { # what a repeated command must know
    for other in "pgmesh-http@$member.service" "pgmesh-relay@$member.service"; do
        ! { systemctl is-active --quiet "$other" || systemctl is-enabled --quiet "$other"; } 2>/dev/null ||
            systemctl disable --quiet --now "$other"
    done
    systemctl disable --quiet --now "$unit"
    printf '%s\n' "$1" >"$etc/$member/left"
    mv "$etc/$member/node.conf" "$etc/$member/node.conf.left"
    sync "$etc/$member/left" "$etc/$member"
}

leave_as_primary() { # node.conf, options of "pgmesh pause"
    read_server "$1"
    shift
    private=$(mktemp -d)
    stage=$(as_owner mktemp -d /tmp/pgmesh-leave.XXXXXX)
    trap 'rm -rf "$private"; as_owner rm -rf "$stage"' EXIT
    trap 'exit 1' HUP INT TERM
    "prepare_$layout"
    if [ -f "$etc/$member/node.conf" ]; then
        check_cluster
        name_schedules
        confirm_leave "Failover ends permanently, and PostgreSQL is restarted without pgmesh."
        pause_failover "$@"
        stop_member "$cluster"
    fi
    "give_to_$layout"
    why=$(ask remove-interlock "$data" 2>&1) || fail "could not release \"$data\"" "$why"
    if [ -e "$data/pgmesh.conf" ]; then # The owner's corrections survive a repeated command, because it is gone by then.
        put_configuration
        sync -f "$conf"
        (cd / && as_owner find "$data/pg_wal/" "$data/pg_stat_tmp/" -maxdepth 1 -type f -name 'pgmesh[-.]*' -delete) || :
        as_owner rm -f "$data/pgmesh.conf" "$data/pgmesh_hba.conf" "$data/pgmesh_ident.conf" "$data/pgmesh.pass"
    fi
    start_cluster
    # While its role can log in, a standby takes its slot again before that is dropped.
    { drop_slots 2>/dev/null || :; drop_roles && drop_slots; } ||
        fail "could not drop the replication slots and roles of pgmesh" "PostgreSQL is running." "Fix the problem, and run this command again."
    printf 'done\n' >"$etc/$member/left"
    printf 'PostgreSQL now runs as %s on port %s, without the slots and roles of pgmesh.\n' "$title" "$port"
    printf 'Its configuration is in %s.\n' "$conf"
    [ -z "$heir" ] || printf 'Objects that were owned by the roles of pgmesh now belong to the role %s, which has no privileges.\n' "$heir"
    ask settings "$conf/postgresql.conf" |
        grep -F -e "$etc/$member/" -e "$var/$member/" | sed "s/^/Warning: this setting still refers to a file in the member's directory: /"
    printf 'Now run "pgmesh-member leave MEMBER" on the hosts of the other members.\n'
}

leave_as_other() {
    confirm_leave "Member $member is stopped permanently."
    stop_member 'done'
    [ "$role" = database ] || return 0
    data=$(setting "$etc/$member/node.conf.left" data_dir)
    ! as_owner test -e "$data/PG_VERSION" || as_owner touch "$data/standby.signal" # It must never become a second primary.
    release_data "$etc/$member/node.conf.left"
    printf 'PostgreSQL is stopped. Its data remains in %s.\n' "$data"
}

leave() { # member, options
    member=$1 as_primary='' as_standby='' confirmed='' cluster='' here=$PWD count=$(($# - 1))
    shift
    while [ "$count" -gt 0 ]; do # Those for "pgmesh pause" move to the end of the list.
        case $1 in
            --as-primary) as_primary=yes ;;
            --as-standby) as_standby=yes ;;
            --yes) confirmed=yes ;;
            --key=* | --key-passphrase-file=*) set -- "$@" "$1" ;;
            --key | --key-passphrase-file)
                [ "$count" -gt 1 ] || wrong "option \"$1\" requires a value"
                set -- "$@" "$1" "$2"
                shift
                count=$((count - 1)) ;;
            *) wrong "unknown option \"$1\"" ;;
        esac
        shift
        count=$((count - 1))
    done
    [ -z "$as_primary" ] || [ -z "$as_standby" ] || wrong "--as-primary and --as-standby cannot be used together"
    [ "$(id -u)" -eq 0 ] || fail "must be root to remove a member from pgmesh"
    cd / # PostgreSQL's user may not be allowed into the current directory.
    settings=$etc/$member/node.conf
    if [ -f "$settings" ]; then
        command -v pgmesh >/dev/null || fail "the package pgmesh is not installed"
        owner=$(setting "$settings" user)
        socket=$(setting "$settings" control_socket)
        role=$(setting "$settings" role)
        unit=$(unit_of "$role" "$member")
        choose_part
    elif [ -f "$settings.left" ]; then
        settings=$settings.left part=primary
        cluster=$(cat "$etc/$member/left")
        [ "$cluster" != 'done' ] || { printf 'Member %s has already left pgmesh.\n' "$member"; return; }
        [ -z "$as_standby" ] || fail "cannot use --as-standby, because member \"$member\" has begun to leave as the primary"
        owner=$(setting "$settings" user)
    else
        fail "there is no member \"$member\" on this host" "" 'Run "pgmesh-member list" to see the installed members.'
    fi
    if [ "$part" = primary ]; then leave_as_primary "$settings" "$@"; else leave_as_other; fi
    printf 'Member %s has left pgmesh. Its keys and logs remain in %s and %s; delete them when you no longer need them.\n' \
        "$member" "$etc/$member" "$var/$member"
}
