#!/usr/bin/env bash
# History must not matter: what is in force on a member equals what is in force on a fresh one with the same declaration.
#
#     in_force.sh show NODE_CONF [ADDRESS [PASSWORD_FILE...]]     on the member's host, as root or as PostgreSQL's user
#     in_force.sh compare FRESH FOUND                             two outputs of "show"; prints what differs, and then fails
#
# "show" prints one fact in each line: the options and the durability, and on a database server the parameters, the login rules,
# pgmesh's roles, and whether the server at its own ADDRESS accepts the passwords in each file. The facts are the same for
# a primary and a standby. It needs only bash, awk, sed, psql and pgmesh (or those in PSQL and PGMESH), so it can be piped to a host:
#
#     kubectl exec -i POD -- bash -s show NODE_CONF ADDRESS <tests/lib/in_force.sh >found
set -euo pipefail
export LC_ALL=C

# What deliberately does not follow from the declaration: a pattern for the start of a fact, and the reason.
# Replication slots are kept too, and are not shown: dropping one would discard WAL that its reader has not received.
KEPT='
parameter pgmesh\.backup_          | A schedule holds the times at which it was set and last requested.
parameter primary_(conninfo|slot_) | They name the present primary.
parameter (in_hot_standby|transaction_read_only|wal_receiver_timeout) | They tell a standby from a primary.
parameter synchron(ous_standby_names|ized_standby_slots) | They name the standbys that stream now. The fact "commits wait" stands for them.
option bin_dir                     | A major upgrade sets it. The parameter server_version stands for it.
option (bootstrap|restore_(from|to|wal)|follow_from) | They only say where the first data came from.
'

ask_options() { "${PGMESH:-pgmesh}" config show "$1" --output json | awk -F'"' '$2 == "name" { name = $4 }
    $2 == "value" { sub(/^ *"value": "?/, ""); sub(/"?,$/, ""); print "option " name " " $0 }'; } # node.conf
read_option() { sed -n "s/^option $1 //p" <<<"$options"; } # name

show_durability() {
    local status
    status=$("${PGMESH:-pgmesh}" status --control "$(read_option control_socket)" --output json) || :
    awk -F'"' '/^  "/ { key = $2 } /^  "(durability|near)"/ || (key == "commit_sites" && $2 == "wanted") { gsub(/[ ",]/, ""); print "durability " $0 }' \
        <<<"$status" | grep .
}

run_psql() { # arguments...
    local as=()
    [ "$(id -u)" != 0 ] || as=(setpriv "--reuid=$(read_option user)" "--regid=$(id -g "$(read_option user)")" --init-groups)
    (cd / && HOME=/nonexistent PGCONNECT_TIMEOUT=10 exec "${as[@]}" "${PSQL:-psql}" -XAtqw -v ON_ERROR_STOP=1 -p "$(read_option pg_port)" "$@" </dev/null)
}
# A standby wraps restore_command in a filter. It raises wal_keep_size while it has WAL that is not archived, and turns
# hot_standby_feedback on for failover slots, so for these two the entry before pgmesh's last one counts there.
FACTS_SQL="
WITH entries AS (SELECT name, setting, row_number() OVER (PARTITION BY name ORDER BY seqno DESC) AS age FROM pg_file_settings),
raised AS (SELECT name FROM pg_settings s WHERE name IN ('wal_keep_size', 'hot_standby_feedback') AND pg_is_in_recovery() AND
    sourcefile LIKE '%/pgmesh.conf' AND sourceline > (SELECT max(sourceline) FROM pg_file_settings WHERE name = 'listen_addresses' AND applied))
SELECT 'parameter ' || name || ' ' || CASE
        WHEN name = 'restore_command' THEN regexp_replace(setting, '^.*history\) exit 1 ;; esac; ', '')
        WHEN name IN (TABLE raised) THEN coalesce((SELECT setting FROM entries e WHERE e.name = s.name AND age = 2), boot_val)
        ELSE current_setting(name) END
    FROM pg_settings s WHERE source <> 'client'
UNION ALL SELECT 'parameter ' || name || ' ' || setting FROM entries WHERE age = 1 AND lower(name) NOT IN (SELECT lower(name) FROM pg_settings)
UNION ALL SELECT 'commits wait ' || CASE WHEN pg_is_in_recovery() THEN 'on a standby ' ELSE '' END ||
    (current_setting('synchronous_standby_names') <> '')
UNION ALL SELECT concat_ws(' ', 'role', rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication, rolconnlimit,
    rolvaliduntil, rolbypassrls, ARRAY(SELECT unnest(rolconfig) ORDER BY 1),
    ARRAY(SELECT roleid::regrole::text FROM pg_auth_members WHERE member = r.oid ORDER BY 1))
    FROM pg_roles r WHERE rolname ~ '^pgmesh(_|$)'
ORDER BY 1"
# The order of the rules matters, but not that of the members in pgmesh's own.
RULES_SQL="
SELECT concat_ws(' ', 'rule', CASE WHEN user_name::text !~ 'pgmesh' THEN row_number() OVER (PARTITION BY user_name::text ~ 'pgmesh' ORDER BY line_number) END,
    type, database, user_name, address, netmask, auth_method, options, error) FROM pg_hba_file_rules
UNION ALL SELECT concat_ws(' ', 'map', map_name, sys_name, pg_username, error) FROM pg_ident_file_mappings
ORDER BY 1"

# Only PostgreSQL's own answer to a login counts, and any other error is no answer.
show_passwords() { # address, file
    local role password said login
    while IFS=: read -r _ _ _ role password; do
        [[ $role == pgmesh?(_replication|_rewind|_observer) ]] || continue
        login=(-d postgres -c '')
        [ "$role" != pgmesh_replication ] || login=(-d replication=true -c IDENTIFY_SYSTEM)
        if said=$(PGPASSWORD=$password run_psql -h "$1" -U "$role" "${login[@]}" 2>&1); then
            echo "password ${2##*/} $role accepted"
        elif [[ $said == *'password authentication failed'* ]]; then
            echo "password ${2##*/} $role refused"
        else
            echo "$said" >&2
            return 1
        fi
    done <"$2"
}

show() { # node.conf, address, password files...
    local options durability waits=true sockets file
    options=$(ask_options "$1")
    echo "$options"
    durability=$(show_durability)
    echo "$durability"
    [[ $(read_option data_dir) == /* ]] || return 0

    # A standby must name a synchronous standby in every mode, and then counts like a primary of that mode.
    ! grep -qx 'durability durability:async' <<<"$durability" || waits=false
    sockets=$(read_option socket_dir)
    run_psql -h "${sockets%%,*}" -U postgres -d postgres -c "$FACTS_SQL" -c "$RULES_SQL" |
        sed "s/^commits wait on a standby true$/commits wait $waits/"
    for file in "${@:3}"; do show_passwords "$2" "$file"; done
}

select_declared() { grep -vE "^($(sed -n 's/ *| [A-Z].*//p' <<<"$KEPT" | paste -sd'|'))" "$1" | sort; } # file
compare() { # fresh, found
    local file
    for file in "$1" "$2"; do grep -q '^durability ' "$file" || { echo "there are no facts in $file"; return 1; }; done
    ! diff <(select_declared "$1") <(select_declared "$2") | sed -n 's/^</fresh:/p; s/^>/found:/p' | grep .
}

case ${1:-} in
    show) show "${@:2}" ;;
    compare) set +o pipefail && compare "$2" "$3" ;;
    *) echo 'usage: in_force.sh show NODE_CONF [ADDRESS [PASSWORD_FILE...]] | compare FRESH FOUND' >&2 && exit 2 ;;
esac
