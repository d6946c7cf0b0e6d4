# shellcheck shell=bash disable=SC2153,SC2154 # The variables belong to lib.sh, arena.sh, one.sh, world.sh and judges.sh.
# declared.sh: the steps in which configuration management changes files, and the judge that history does not matter.
#
# The declaration is in $work/declared. It has each member's node.conf and pg.pass as the operator wrote them, and what "pgmesh show",
# "pgmesh hba" and "pgmesh status" give for the cluster. judge_promises has checked the latter against the commands.

revision=0 passwords=0 fresh_for=''

# The files are noted before the first start, so nothing that pgmesh does to them later becomes part of the declaration.
note_declared_files() {
    local name to=$work/declared
    mkdir -p "$to/passwords" "$work/revisions/0"
    for name in "${MEMBERS[@]}"; do
        echo "$name ${ROLE[$name]} ${SITE[$name]}" >>"$to/members"
        cp "$work/mesh/$name/node.conf" "$to/$name.conf"
        [ ! -e "$work/mesh/$name/pg.pass" ] || cp "$work/mesh/$name/pg.pass" "$to/$name.pass"
    done
    cp "$to/db1.pass" "$to/passwords/0"
    cp "$to/db1.pass" "$work/revisions/0/passwords"
    : >"$work/revisions/0/lines"
}
# docs/guides/witness-wal.md: a new witness inherits the size of the log, even if the one that it replaces had none.
declare_new_witness() { # name
    local file=$work/declared/$1.conf
    [ "$keep_wal" = off ] || grep -q '^keep_wal' "$file" || grep '^keep_wal' "$work/declared/wit1.conf" >>"$file"
}

# ---- configuration management ------------------------------------------------------------------------------------------

# A revision is the passwords, and the lines that each database server's node.conf has beyond the first ones.
declare -A EDITS=(
    [parameter]='pg.log_min_duration_statement = 9s'
    [restart]='pg.max_files_per_process = 900'
    [rule]="pg_hba = 'hostssl app reporter 10.77.0.0/16 scram-sha-256'"
    [option]='archive_within = 50s'
)
# An option can be set only once, so the line that it displaces becomes a comment.
write_lines() { # node.conf, file of lines
    local line
    for line in "${EDITS[@]}"; do grep -vxF -- "$line" "$1" >"$work/edited" && cat "$work/edited" >"$1"; done
    sed -i 's/^#displaced //' "$1"
    ! grep -qxF "${EDITS[option]}" "$2" || sed -i "s/^${EDITS[option]%% *} = /#displaced &/" "$1"
    cat "$2" >>"$1"
}
write_passwords() { # pg.pass, file of all passwords
    sed -i -f <(awk -F: '{ print "s/:" $4 ":.*/:" $4 ":" $5 "/" }' "$2") "$1"
}
# As in the runbook for passwords, the primary comes last.
install_revision() { # number
    local name from=$work/revisions/$1
    revision=$1
    for name in $(hosts_of all | grep -vx "$P") "$P"; do
        if [ "${ROLE[$name]}" = database ]; then
            write_lines "$work/declared/$name.conf" "$from/lines"
            write_lines "$work/mesh/$name/node.conf" "$from/lines"
        fi
        [ -e "$work/declared/$name.pass" ] || continue
        write_passwords "$work/declared/$name.pass" "$from/passwords"
        write_passwords "$work/mesh/$name/pg.pass" "$from/passwords"
    done
    sync -f "$work"/mesh/*/node.conf
}
# If the only server that has new passwords is lost, the runbook asks for an operator. So files change only while nothing is wrong.
may_edit() { is_undisturbed && [[ ${AT_WHOLE[*]} != *refill_place* ]] && within 15 says_healthy >/dev/null; }
accepts_passwords() { show_in_force "$P" | grep -c "^password $1 .* accepted" | grep -qx 4; } # their number

step_files_edited() { # passwords, or a key of EDITS
    local role next=$work/revisions/$((revision + 1))
    may_edit && rm -rf "$next" && cp -a "$work/revisions/$revision" "$next" || return 1
    if [ "$1" = passwords ]; then
        for role in pgmesh{,_replication,_rewind,_observer}; do echo "*:*:*:$role:$(openssl rand -hex 24)"; done >"$next/passwords"
        cp "$next/passwords" "$work/declared/passwords/$((++passwords))"
    else
        grep -qxF "${EDITS[$1]}" "$next/lines" || echo "${EDITS[$1]}" >>"$next/lines"
    fi

    install_revision $((revision + 1))
    # shellcheck disable=SC2046
    if [ "$1" = passwords ]; then await 30 accepts_passwords "$passwords" >/dev/null; else reload $(databases); fi
}
step_files_reverted() { # running or stopped
    local name
    [ "$revision" != 0 ] || step_files_edited passwords
    may_edit && [ "$revision" != 0 ] || return 1
    [ "$1" = running ] || for name in $(hosts_of standbys) "$P" wit1 wit2 app; do stop_service "$name"; done

    install_revision $((revision - 1))
    # shellcheck disable=SC2046
    if [ "$1" = running ]; then reload $(databases); else boot "${MEMBERS[@]}"; fi
}

# ---- the judge ---------------------------------------------------------------------------------------------------------

show_in_force() { # member
    in_net "$1" env "PGMESH=$LIVE_BIN/pgmesh" "PSQL=$PG_BIN/psql" "$LIVE_ROOT/tests/lib/in_force.sh" show "$work/mesh/$1/node.conf" \
        "${ADDRESS[$1]}" "$work"/declared/passwords/*
}
# Writes the options of "pgmesh init", and the commands for what that has no option for.
note_declared_cluster() {
    local status parameters rules regions
    status=$(ask "$P" status --output json)
    parameters=$(ask "$P" show --output json) && rules=$(ask "$P" hba show --output json) &&
        regions=$(ask "$P" region list --output json) && [ -n "$status" ] || return 1
    {
        jq -r '"--durability", .durability, (select(.commit_sites.wanted == 2) | "--sites", 2)' <<<"$status"
        jq -r '.parameters[] | select(.name | startswith("pgmesh.") | not) | "--parameter", "\(.name)=\(.value)"' <<<"$parameters"
        jq -r '.rules[] | "--hba", .' <<<"$rules"
    } >"$work/declared/init"
    {
        jq -r '.regions[] | select(.sites | length > 1) | "region set \(.name) \(.sites | join(" "))"' <<<"$regions"
        jq -r 'select(.near) | "durability near"' <<<"$status"
    } >"$work/declared/commands"
}
create_fresh_cluster() {
    local declaration
    declaration="$major $(cat "$work"/declared/{init,commands,*.conf,*.pass,passwords/*} | md5sum)"
    [ "$declaration" != "$fresh_for" ] || return 0
    rm -rf "$work/fresh" && mkdir "$work/fresh"
    logged fresh.txt env "PG_BIN=$PG_BIN" "$LIFE/fresh.sh" "$work" "$work/fresh" && fresh_for=$declaration
}
equals_fresh_cluster() {
    local name said
    for name in "${MEMBERS[@]}"; do
        evidence="$name does not tell what is in force"
        show_in_force "$name" >"$work/log/in-force-$name.txt" || return 1
        said=$("$LIVE_ROOT/tests/lib/in_force.sh" compare "$work/fresh/$name" "$work/log/in-force-$name.txt") && continue
        evidence="$name differs from a fresh member with the same declaration: $(head -n 12 <<<"$said" | cut -c 1-200 | paste -sd';')"
        return 1
    done
}
is_restart_pending() { [ "$(field "$P" 'any(.members[]; .pending_restart)')" = true ]; }
# In strict mode, the only standby is not restarted. The hint says what to do.
restart_pending() {
    if ! operate restart --pending --yes && [[ $output == *'"pgmesh durability sync" allows it'* ]]; then
        operate durability sync && operate restart --pending --yes
        take_back 'operate durability strict'
    fi
    await 60 is_whole
    seat_bystander
}
# A parameter may wait for a restart that a fault has prevented, or that nobody has asked for yet. One command must then suffice.
is_in_force() {
    equals_fresh_cluster && return
    [ -z "$restarted" ] && is_restart_pending || return 1
    restarted=1
    restart_pending >>"$work/log/steps.txt"
    equals_fresh_cluster
}
judge_declared() {
    local restarted=''
    ! is_silent declared || return 0
    if await 10 note_declared_cluster >/dev/null && create_fresh_cluster; then
        demand declared 30 is_in_force
    else
        object declared "no cluster can be made from the declaration: $(grep -am 1 'not ok\|ERROR\|pgmesh:' "$work/log/fresh.txt")"
    fi
}
