#!/usr/bin/env bash
# The Ansible role keeps only options of pgBackRest with which WAL is archived, and its drill is measured without an application.
# ONLY WHEN NAMED
# LIMIT: 600
[ -n "${HAS_OWN_MOUNTS:-}" ] || HAS_OWN_MOUNTS=1 exec unshare --mount bash "$0" "$@"
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
. "$(dirname "$0")/role.sh"
live_begin role_cluster
mkdir -p "$work"/{etc/{upper,work},bin,private}
mount -t overlay -o "lowerdir=/etc,upperdir=$work/etc/upper,workdir=$work/etc/work" overlay /etc
mkdir -p /etc/pgbackrest

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=live -keyout "$work/server.key" -out "$work/server.crt" 2>/dev/null
chown postgres "$work/server.key"
member db1 database fra
member db2 database ams
member wit1 witness lux
member web host lux
live_network
unset 'MEMBERS[-1]'
live_init --set lease=2s --set pg.archive_mode=on
start_all
start_relay wit1
begin_with_db1 1
must 'the relay hands out a token' await 30 fetch_join_token lux
join_host web --local-port 5432
start_host web

# These hosts have no systemd. Each has its own network, /etc/pgbackrest and $work/private.
printf '#!/bin/sh\ncase $* in *MainPID*) echo 0 ;; *) echo no ;; esac\n' | install /dev/stdin "$work/bin/systemctl"
echo '[pgmesh]' >"$work/inventory"
for name in db1 db2 web; do
    mkdir -p "$work/$name"/{etc,private}
    install /dev/stdin "$work/bin/python-$name" <<END
#!/bin/sh
exec nsenter --net=/run/netns/$prefix-$name unshare --mount sh -c 'mount --bind $work/$name/etc /etc/pgbackrest &&
    mount --bind $work/$name/private $work/private && exec /usr/bin/python3 "\$@"' sh "\$@"
END
    echo "$name ansible_connection=local ansible_python_interpreter=$work/bin/python-$name" >>"$work/inventory"
done
sed -i '/^web/s/$/ pgmesh_role=application/' "$work/inventory"
sed -i '/^control/d' "$work/mesh/operator/pgmesh.conf"
echo "control = $work/mesh/db1/state/control.sock" >>"$work/mesh/operator/pgmesh.conf"
cat >"$work/facts.yml" <<END
- set_fact:
    pgmesh_cluster: live
    pgmesh_keys: $work/mesh/operator
    pgmesh_exists: true
    pgmesh_is_new: false
    pgmesh_may_restart: false
    pgmesh_host: {host: "{{ inventory_hostname }}", name: "{{ inventory_hostname }}", role: "{{ pgmesh_role }}", exists: true}
    pgmesh_options: {data_dir: "$work/{{ inventory_hostname }}/data", pg_port: 5432, socket_dir: "$work/{{ inventory_hostname }}"}
END

# ---- backups ----

give() { echo "-e{pgmesh_backup: {repo1-path: $work/one, lock-path: $work/db1/lock, log-level-file: 'off', $1}}"; } # further options
print_files() { cat "$work"/db[12]/etc/conf.d/*; }
archives() { # number of repositories
    local name
    name=$(sql db1 'CREATE TABLE t (); DROP TABLE t; SELECT pg_walfile_name(pg_switch_wal() - 1)')
    await 20 test -e "$work/db1/data/pg_wal/archive_status/$name.done" &&
        [ "$(find "$work"/{one,two} -name "$name-*" 2>/dev/null | wc -l)" = "$1" ]
}
is_refused() { # words, further options
    local before
    before=$(print_files)
    refuses "$1" pgbackrest -l 'db*' "$(give "$2")" && [ "$(print_files)" = "$before" ] && archives 1
}

# shellcheck disable=SC2016 # The server's shell expands it.
must 'the role sets up archiving' played 'pgbackrest status parameters' -l 'db*' "$(give '')" \
    -e '{pgmesh_parameters: {archive_command: "pgbackrest --stanza=live --config-include-path=$(dirname $PWD)/etc/conf.d archive-push %p"}}'
expect 'a value that only archive-push reads is refused' is_refused "'zstd' is not allowed" 'compress-type: zstd'
expect 'so is an unknown option' is_refused "invalid option 'compres'" 'compres: y'
expect 'and a second repository that the servers do not share' is_refused 'the same repository' "repo2-path: $work/private/two"
expect 'options that fail only in the server are taken back' is_refused 'could not archive WAL' \
    "archive-async: true, spool-path: $work/bin/spool, archive-timeout: 1"

second=$(give "repo2-path: $work/two, repo2-cipher-type: aes-256-cbc, repo2-cipher-pass: sesame")
echo 'compress-type=zstd' >>"$work/db1/etc/conf.d/pgmesh-live.conf"
sql db1 'CREATE TABLE backlog (); SELECT pg_switch_wal()' >/dev/null
expect 'a play repairs broken options, and adds a repository' played pgbackrest -l 'db*' "$second"
expect 'both repositories get WAL' archives 2
expect 'the trials have left no file there' test -z "$(find "$work"/{one,two} -name 'pgmesh-trial*')"
chmod 0 "$work/two"
expect 'an outage of a repository does not stop a routine play' changes_nothing pgbackrest -l 'db*' "$second"
chmod 750 "$work/two"
expect 'no play has printed the passphrase' not grep sesame "$work/log/plays.txt"

# ---- outages ----

has_measured() { [ "$(pgmesh_as db1 history --output json | jq '[.history[] | select(.kind == "switchover" and .outage_ms > 0)] | length')" = "$1" ]; }
has_no_client() { ! ip netns pids "$prefix-web" | xargs ps -o comm= -p | grep python >/dev/null; }
must 'the cluster is ready' await 90 logged ready.txt pgmesh_as db1 ready
expect 'the drill passes' played drill
expect 'both outages are measured' await 20 has_measured 2
must 'TLS is turned on' logged set.txt pgmesh_as db1 set ssl=on "ssl_cert_file=$work/server.crt" "ssl_key_file=$work/server.key"
expect 'the drill passes with TLS' played drill
expect 'and is measured too' await 20 has_measured 4
expect 'the client has ended' await 10 has_no_client

# ---- two passphrases in one command ----

logged keys.txt "$LIVE_BIN/pgmesh" root passphrase --root-key "$work/mesh/root.key" --new-passphrase-file fd:0 <<<sesame-root
logged keys.txt "$LIVE_BIN/pgmesh" operator passphrase --key "$work/mesh/operator/operator.key" --new-passphrase-file fd:0 <<<sesame-operator
cat >>"$work/facts.yml" <<END
- pgmesh_command:
    arguments: "{{ item + ['--root-key=$work/mesh/root.key'] }}"
    config: $work/mesh/operator/pgmesh.conf
    secret: sesame-operator
    root_secret: sesame-root
  loop:
    - [member, add, "wit2,witness,par,10.77.0.99", --out=$work/wit2]
    - [member, remove, wit2, --yes]
END
ANSIBLE_LIBRARY=$LIVE_ROOT/packaging/ansible/roles/pgmesh/library expect 'a member is added and removed with separate passphrases' played status -l db1
exit "$failed"
