# shellcheck shell=bash
# ansible.sh: a laptop that runs the role of packaging/ansible against booted hosts. To be sourced after lib.sh and hosts.sh.
#
# Plays are slow. To continue after a failure, run a test with KEEP_HOSTS=DIRECTORY, and then again with the chapter "started" and
# those that remain.
# shellcheck disable=SC2154,SC2034

passphrase='correct horse battery staple'
three_passphrases=("pgmesh_root_passphrase: $passphrase 1" "pgmesh_operator_passphrase: $passphrase 2" "pgmesh_tls_ca_passphrase: $passphrase 3")
ansible_environment=(ANSIBLE_HOST_KEY_CHECKING=False ANSIBLE_NOCOLOR=1 ANSIBLE_PIPELINING=True ANSIBLE_VAULT_PASSWORD_FILE=vault-password
    ANSIBLE_SSH_ARGS='-o ControlMaster=auto -o ControlPersist=60s -o UserKnownHostsFile=/dev/null')
next=$(sed -n 's/^VERSION *:= *//p' Makefile).1
also_installed=python3-apt,sudo,make
also_offered=(python3-cryptography python3-psycopg2 acl pgbouncer ca-certificates)
login=root
major=15
playbook=$PWD/packaging/ansible/site.yml
packages=$(realpath -m --relative-to=packaging/ansible "$work/deb")
export PYTHONDONTWRITEBYTECODE=1

# The later version has the same programs, which saves a second build.
make_later_version() {
    local file tree=$work/ansible-next/tree
    rm -rf "$work/ansible-next"
    mkdir "$work/ansible-next"
    for file in "$work"/deb/pgmesh*.deb; do
        [[ $file != *-dbgsym_* ]] || continue
        dpkg-deb --raw-extract "$file" "$tree"
        sed -i -E "s/^Version: .*/Version: $next/; s/(pgmesh-common \(= )[^)]*/\1$next/" "$tree/DEBIAN/control"
        dpkg-deb -Znone --build "$tree" "$work/ansible-next" >/dev/null
        rm -r "$tree"
    done
}

# The laptop has the package pgmesh, a key for ssh and a vault. It is on the hosts' network, but is not booted.
set_up() { # lines of the vault...
    local why
    why=$(possible) || { skip ansible "$why"; exit 0; }
    [ "${PACKAGES_BUILT:-0}" = 1 ] || must 'the packages are built' quietly packaging/deb/build.sh "$work/deb"
    make_later_version
    prepare "$work/deb" "$work/ansible-next"
    laptop=$scratch/home keys=$scratch/home/orders/keys
    mkdir -p "$laptop"
    dpkg-deb --extract "$(deb "$work/deb" pgmesh)" "$laptop"
    make_vault "$@"
}

make_vault() { # line...
    install -m 600 "$scratch/base/root/.ssh/id_ed25519" "$laptop/key"
    : >"$laptop/ansible.cfg"
    echo 'opens the vault' >"$laptop/vault-password"
    printf '%s\n' "$@" 'app_password: change me' >"$laptop/secrets.yml"
    must 'the secrets are in a vault' quietly on_laptop ansible-vault encrypt secrets.yml 2>&1
}

customize_host() { :; } # name
boot_hosts() {         # name...
    local name
    for name; do boot_host "$name"; done
}
boot_host() { # name
    customize_host "$1"
    ip -n "$prefix-net" link set "h-$1" up
    must "$1 boots" boot "$1"
    touch "$scratch/$1/root/var/lib/apt/lists" # It cannot ask Debian for newer ones.
    [ "$login" = root ] || on "$1" sh -c "id $login >/dev/null 2>&1 || { useradd -m $login && cp -R /root/.ssh ~$login/ &&
        chown -R $login: ~$login/.ssh && echo '$login ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/$login &&
        echo \"127.0.1.1 $1\" >>/etc/hosts && rm /root/.ssh/authorized_keys; }"
}

destroy() { # name: an empty host takes its place
    ip -n "$prefix-net" link set "h-$1" down
    [ -z "${INIT[$1]:-}" ] || power_off "$1"
    replace_disk "$1"
    share_storage "$1" /srv/backup
    boot_host "$1"
}

on_laptop() { # command...
    nsenter --net="/run/netns/$prefix-laptop" -- env -C "$laptop" HOME="$laptop" PATH="$laptop/usr/bin:$PATH" LC_ALL=C.UTF-8 \
        "${ansible_environment[@]}" "$@" </dev/null | cat
}
operate() { # arguments of pgmesh...
    on_laptop sh -c "echo '$passphrase 2' | pgmesh $* --config ~/orders/keys/pgmesh.conf --key-passphrase-file fd:0" >>"$scratch/operator.txt"
}

play() { # name, options of ansible-playbook...
    local name=$1 sockets status=0 began=$SECONDS
    sockets=$(mktemp -d) # The path of a socket must be short.
    on_laptop env ANSIBLE_SSH_CONTROL_PATH_DIR="$sockets" ansible-playbook -vvv -i inventory.yml --user "$login" --private-key key \
        -e @secrets.yml -e pgmesh_wait=90 ${packages:+-e pgmesh_packages="$packages"} "${@:2}" \
        "$playbook" >"$scratch/$name.txt" 2>&1 || status=$?
    rm -r "$sockets"
    say "the play \"$name\" took $((SECONDS - began)) s"
    return "$status"
}
played() { # The same, and it must go well.
    play "$@" || { grep -A 40 -E '^(fatal|failed|ERROR)' "$scratch/$1.txt" | cut -c 1-400 | head -n 60 | sed 's/^/# /'; return 1; }
}
failure() { sed -n '/^\(fatal\|failed\|ERROR\)/,$p' "$scratch/$1.txt" | tr -s ' \n' ' '; } # play
says() { grep -qF -- "$2" "$scratch/$1.txt"; }                                              # play, words
refuses() { # name, words, options of ansible-playbook...
    ! play "$1" "${@:3}" && [[ $(failure "$1") = *"$2"* ]] && return
    failure "$1" | cut -c 1-1500 | sed 's/^/# /'
    return 1
}
changes_nothing() { # play
    says "$1" 'PLAY RECAP' && empty "$(awk '/^TASK/ { task = $0 } /^changed:/ { print task, $2 }' "$scratch/$1.txt")"
}
plans() { # play, pattern
    local plan
    plan=$(sed -n '/^TASK.*Show the plan/,/^}/p' "$scratch/$1.txt" | tr -s ' \n' ' ')
    [[ $plan =~ $2 ]] || { say "$plan"; return 1; }
}
edit_inventory() { sed -i "$@" "$laptop/inventory.yml"; }             # arguments of sed
add_variables() { printf '    %s\n' "$@" >>"$laptop/inventory.yml"; } # line...
list_files() { # Prints the checksums of the keys, and of every host's configuration and list of packages.
    find "$keys" "$scratch"/*/upper/{etc,var/lib/dpkg/status} -type f -exec cksum {} + 2>/dev/null | sort || :
}

version_of() { on "$1" dpkg-query -W -f='${Version}' "${2:-pgmesh-common}"; } # name, [package]
has_member() { on "$1" test -e "/etc/pgmesh/$1/node.conf"; }                  # name
is_ready() { on "${1:-db1}" pgmesh ready >"$scratch/ready.txt" 2>&1; }
on_primary() { sql "$(primary wit1)" "$@"; }
is_archived() { prints t on_primary "SELECT last_archived_wal >= '$1' FROM pg_stat_archiver"; } # segment
has_status() { status wit1 | jq -e "$1" >/dev/null; } # condition
has_backup() { has_status '.backup.last_success != null'; }
find_standby() { printf '%s\n' db1 db2 | grep -vx "$(primary wit1)"; }

# With -vvv, Ansible prints the arguments of every module, and every command line.
find_secrets() {
    local name pattern="$passphrase|change me|pgmesh-join-[0-9]+-[0-9a-f]+|pgmh1-[A-Za-z0-9_-]{20}|PRIVATE KEY|:pgmesh_rewind:"
    grep -lE -- "$pattern" "$scratch"/*.txt
    for name in "${!INIT[@]}"; do
        on "$name" sh -c 'journalctl --no-pager --all | grep -E -- "$1"; grep -rlsE -- "$1" /var/log /root/.ansible /home/*/.ansible /tmp
            find /run /tmp /root /home -name member.key -o -name pg.pass -o -name "pgmesh-init*"' sh "$pattern"
    done
    [ ! -d "$keys" ] || find "$keys" -name member.key -o -name pg.pass
}
find_keys_on_hosts() {
    local name
    for name in "${!INIT[@]}"; do
        find "$scratch/$name/upper" -name root.key -o -name operator.key -o -name ca.key
    done
}

# ---- history does not matter ----

# The file former.pass has passwords that no server may accept.
show_in_force() { # member
    on "$1" bash -s show "/etc/pgmesh/$1/node.conf" "${ADDRESS[$1]}" "/etc/pgmesh/$1/pg.pass" /dev/fd/3 \
        <tests/lib/in_force.sh 3<"$scratch/former.pass"
}
note_fresh_cluster() {
    local name
    cp "$laptop/inventory.yml" "$scratch/fresh.yml"
    printf '*:*:*:%s:never set\n' pgmesh{,_replication,_rewind,_observer} >"$scratch/former.pass"
    for name in "${members[@]}"; do
        show_in_force "$name" >"$scratch/fresh-$name.txt" || return 1
    done
}
compare_with_fresh() { # member
    show_in_force "$1" >"$scratch/found-$1.txt" &&
        tests/lib/in_force.sh compare "$scratch/fresh-$1.txt" "$scratch/found-$1.txt" >"$scratch/differences-$1.txt"
}
expect_fresh() { # member...
    local name
    for name; do
        expect "$name equals that of a fresh cluster" await 30 compare_with_fresh "$name"
        sed 's/^/# /' "$scratch/differences-$name.txt"
    done
}
differs_in() { # member, start of a fact...
    local fact
    ! compare_with_fresh "$1" || return 1
    for fact in "${@:2}"; do
        says "differences-$1" "found: $fact" || { say "$1 does not differ in $fact"; return 1; }
    done
}

# ---- a minor upgrade of PostgreSQL ----

# The role will install the oldest minor version that apt offers. The hosts must have this machine's release of Debian.
hold_back_postgresql() { # name...
    local name version wanted=("postgresql-$major" "postgresql-client-$major")
    version=$(on "$1" apt-cache madison "postgresql-$major" | awk 'END { print $3 }')
    for name; do
        with_network env -C "$scratch/$name/root/var/cache/apt/archives" \
            apt-get -qq -o APT::Sandbox::User=root download "${wanted[@]/%/=$version}" || return 1
        printf '%s\n' "Package: ${wanted[*]}" "Pin: version $version" 'Pin-Priority: 900' >"$scratch/$name/root/etc/apt/preferences.d/postgresql"
    done
}

# If apt offers nothing newer, the packages take their own place.
upgrade_standby() {
    local name before after is_outdated='any(.members[].preflight[]?; . == "program_replaced")'
    name=$(find_standby)
    before=$(version_of "$name" "postgresql-$major")
    on "$name" rm -f /etc/apt/preferences.d/postgresql
    must "apt replaces PostgreSQL $before on $name" quietly on "$name" apt-get install --reinstall "postgresql-$major" "postgresql-client-$major"
    after=$(version_of "$name" "postgresql-$major")
    expect 'the status warns of that' await 90 has_status "$is_outdated"

    must 'the server restarts' operate restart "$name"
    expect "as version $after" grep -qF "$after" <<<"$(sql "$name" 'SHOW server_version')"
    expect 'which ends the warning' await 90 has_status "$is_outdated | not"
    must 'the cluster is ready again' await 120 is_ready
}

# This follows docs/guides/upgrades.md, and returns to the first primary.
upgrade_postgresql() {
    for _ in standby primary; do
        upgrade_standby
        must 'the primary moves' operate switchover --yes
        must 'the cluster is ready' await 120 is_ready
    done
}

# ---- the application -----------------------------------------------------------------------------------------------------

as_application() { PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- "$@"; }
ask() { # query: through the local port, with the server's certificate verified
    as_application psql -XAtqc "$1" "host=localhost connect_timeout=30 user=app dbname=app sslmode=verify-full
        sslrootcert=$scratch/app1/root/etc/ssl/pgmesh/orders/ca.crt"
}
ask_pooler() { as_application psql -XAtqc "$1" 'host=127.0.0.1 port=6432 connect_timeout=30 user=app dbname=app'; }
is_writing() { await 60 more_acks "$(acks)"; }
check_ledger() {
    PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- "${PGMESH_BUILD:-$builddir/default}/live/checker" check \
        --conninfo "host=${ADDRESS[$(primary wit1)]} user=app dbname=app" "$scratch"/chapter-*.acks | sed 's/^/# /'
}
under_writes() { # function
    local chapters
    chapters=$(($(find "$scratch" -maxdepth 1 -name 'chapter-*.acks' | wc -l) + 1))
    : >"$scratch/chapter-$chapters.acks" # A chapter that has failed keeps its range of ids.
    rm -f "$scratch/writer.acks"
    PGSSLMODE=require must "$1: the application writes" writer_start --every-ms 50 --probe-ms 100 --connect-ms 10000 \
        --first-id "${chapters}000000" "${further_servers[@]}"
    "$1"
    must "$1: the application still writes" is_writing
    writer_stop
    say "its longest silence: $(longest_silence) ms"
    mv "$scratch/writer.acks" "$scratch/chapter-$chapters.acks"
    must "$1: no acknowledged row is missing, and no two servers acknowledged at once" check_ledger
}
further_servers=()
