# pgmesh config check: what the daemons would say, before they are started.
"$pgmesh" init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.0.1:7400 --member wit1,witness,lux,10.0.0.3:7400 \
    --member db2,database,ams,10.0.0.2:7400 >/dev/null 2>&1
expect 'good files' 0 '' config check orders/db1/node.conf orders/wit1/node.conf
expect 'good files as JSON' 0 '' config check orders/db1/node.conf orders/wit1/node.conf --output json
holds 'JSON' '.ok and (.files | length == 2) and .files[0].member == "db1" and .files[1].role == "witness"'
cp -p orders/db1/pg.pass pass.kept
{ printf '\xef\xbb\xbf'; sed 's/$/\r/' pass.kept; } >orders/db1/pg.pass
expect 'a password file that an editor has saved' 0 '' config check orders/db1/node.conf
verdict 'is read as it is meant' [ -z "$err" ]
iconv -t UTF-16 pass.kept >orders/db1/pg.pass
expect 'one in UTF-16' 0 'pg.pass" is in UTF-16' config check orders/db1/node.conf
run doctor --config orders/db1/node.conf --output json
holds 'doctor says so, too' '[.checks[] | select(.fact | test("pg.pass. is in UTF-16"))] | length == 1 and .[0].level == "warning"'
sed '2s/$/ /' pass.kept >orders/db1/pg.pass
expect 'a blank behind a password' 0 'pg.pass:2: the line ends with a space' config check orders/db1/node.conf
sed '2s/$/\\ /' pass.kept >orders/db1/pg.pass
expect 'one that is meant' 0 '' config check orders/db1/node.conf
verdict 'is nothing to speak of' [ -z "$err" ]
mv pass.kept orders/db1/pg.pass

slip() { # what, piece of the complaint, sed script for db1/node.conf
    sed "$3" orders/db1/node.conf >orders/db1/changed.conf
    expect "$1" 1 "$2" config check orders/db1/changed.conf
}
slip 'an unknown option' 'changed.conf:' 's/^#lease = .*/leese = 600ms/'
verdict 'with a guess' grep -q 'lease' <<<"$err"
slip "PostgreSQL's parameters have a prefix" 'Write it as "pg.wal_level"' '$a wal_level = logical'
slip 'or are options of ours' 'Use the option "pg_port"' '$a port = 5433'
slip 'whatever their prefix' 'Set "pg_listen" instead' '$a pg.listen_addresses = *'
slip 'one that is set twice' '"pg.work_mem" is set twice' '$a pg.work_mem = 4MB\npg.work_mem = 8MB'
slip 'a wrong type' 'changed.conf:' 's/^#pg_port = .*/pg_port = many/'
slip 'out of range' 'changed.conf:' 's/^#priority = .*/priority = 5000/'
slip 'no such member' 'db9' 's/^member = .*/member = db9/'
slip 'a lease that the record forbids' 'longer than the cluster allows' 's/^#lease = .*/lease = 20s/'
slip 'a parameter of PostgreSQL that pgmesh owns' 'it is managed by pgmesh' '$a pg.fsync = off'
slip 'wal_level = minimal' 'cannot be "minimal"' '$a pg.wal_level = minimal'
slip 'db_user_namespace = on' 'cannot be on' '$a pg.db_user_namespace = on'
expect 'show' 0 '' config show orders/db1/node.conf
expect 'show: --config names a file as well' 0 '' config show --config orders/db1/node.conf
expect "show: no other option's value is taken for it" 2 'no file was specified' config show --control nobody.sock
expect "a member's folder" 1 'Specify the file: orders/db1/node.conf' config check orders/db1
expect 'no such file' 1 'nothing.conf' config check orders/nothing.conf

# a file of secrets, named by mistake: nothing of it is told
tells_nothing() { # file, arguments
    run "${@:2}"
    ! grep -oE '[0-9a-f]{32,}' "$1" | cut -c1-8 | grep -qFf - <<<"$out$err"
}
for file in orders/root.key orders/db1/member.key orders/db1/pg.pass; do
    expect "$file is no configuration" 1 ':1: syntax error' config check "$file"
    verdict "$file: nothing of it is told" tells_nothing "$file" config check "$file"
    verdict "$file: nor by the commands that ask a member" tells_nothing "$file" status --config "$file"
done

chmod 644 orders/db2/member.key
expect 'a key that others can read' 1 'member.key' config check orders/db2/node.conf
cp orders/wit1/member.key orders/db1/member.key
expect "another member's key" 1 '' config check orders/db1/node.conf
verdict 'is told with detail or hint' grep -qE '^(DETAIL|HINT):' <<<"$err"
sed -i 's/^member 1 db1 database fra/member 1 db1 database lux/' orders/wit1/cluster
expect 'a cluster file that was altered' 1 'cluster' config check orders/wit1/node.conf
run config check orders/wit1/node.conf orders/db2/node.conf --output json
holds 'failures as JSON' '(.ok | not) and (.files | map(select(.ok | not)) | length == 2) and (.files[0].message | length > 0)'

# ---- settings of other programs, and of older PostgreSQL
explains() { # what, exit code, piece, line for a good node.conf
    "$pgmesh" init --open-root-key --cluster other --out other --member db1,database,fra,10.0.0.1:7400 >/dev/null 2>&1
    echo "$4" >>other/db1/node.conf
    expect "$1" "$2" "$3" config check other/db1/node.conf
    rm -r other
}
explains 'wal_keep_segments has another name' 1 'it with wal_keep_size' 'pg.wal_keep_segments = 32'
explains 'pgaf.* does nothing' 0 'accepts and ignores' 'pg.pgaf.failover_timeout = 5'
explains "Patroni's ttl is the lease" 1 'This is a setting of Patroni' 'ttl = 30'
explains 'what pgmesh writes itself' 1 'it is managed by pgmesh' "pg.primary_conninfo = 'host=db1'"
printf 'standby_mode = on\nprimary_conninfo = '\''host=db1'\''\ntrigger_file = '\''/tmp/t'\''\n' >recovery.conf
expect 'a recovery.conf' 1 'does not start if recovery.conf' config check recovery.conf
verdict 'line by line' grep -q 'recovery.conf:3: "trigger_file"' <<<"$err"
printf 'shared_buffers = 1GB\n#wal_keep_segments = 3\nwal_keep_segments = 3\n' >postgresql.conf
expect 'a postgresql.conf' 1 'postgresql.conf:3: "wal_keep_segments"' config check postgresql.conf
printf 'bootstrap:\n  dcs:\n    ttl: 30\n    maximum_lag_on_failover: 1048576\n' >patroni.yml
expect 'a patroni.yml as JSON' 1 'max_loss' config check patroni.yml --output json
holds 'with lines' '(.ok | not) and ([.files[0].notices[].name] == ["ttl", "maximum_lag_on_failover"]) and .files[0].notices[0].line == 3'
printf '%s\n' 'postgresql:' '  create_replica_methods:' '    - pgbackrest' '  basebackup:' '    - waldir: /wal' >patroni.yml
run config check patroni.yml --output json
holds 'the ways to make a standby' '[.files[0].notices[].name] == ["create_replica_methods", "waldir"]'
printf '%s\n' 'synchronous_mode: off' 'synchronous_mode_strict: False' 'tags:' '  nofailover: "false" # no' '  nosync:' '  noloadbalance: true' >patroni.yml
run config check patroni.yml --output json
holds 'the advice follows the values' '.files[0].notices | map(.name) == ["synchronous_mode", "noloadbalance"] and (.[0].hint | test("durability async"))'
printf '# rules\nhost all all 10.0.0.0/8 md5\n' >pg_hba.conf
expect 'a good pg_hba.conf' 0 '' config check pg_hba.conf
mkdir postgresql
printf '# rules\nhst all all 10.0.0.0/8 md5\n' >postgresql/pg_hba.conf
expect 'a bad one' 1 'pg_hba.conf:2: invalid connection type "hst"' config check postgresql/pg_hba.conf
printf 'shared_buffers = 1GB\n' >postgresql.conf
expect 'nothing to object to' 0 '' config check postgresql.conf
echo "include_dir = 'conf.d'" >>postgresql.conf
expect 'a copy without what it includes' 0 '' config check postgresql.conf
mkdir conf.d
printf '\ncheckpoint_segments = 3\n' >conf.d/old.conf
expect 'what it includes is read' 1 './conf.d/old.conf:2: "checkpoint_segments"' config check postgresql.conf
run config check postgresql.conf --output json
holds 'and named' '.files[0].notices[0] | .line == 2 and (.file | endswith("conf.d/old.conf"))'
echo 'work_mem = 4 MB' >conf.d/old.conf
expect 'a line that PostgreSQL would refuse is refused' 1 'conf.d/old.conf:1: ' config check postgresql.conf


# ---- values with which a cluster could not work, and those that pgmesh overrules
line() { # line of a postgresql.conf, exit code, piece of what is said
    echo "$1" >postgresql.conf
    expect "$1" "$2" "$3" config check postgresql.conf
}
line 'wal_level = minimal' 1 'postgresql.conf:1: wal_level = minimal does not support standbys'
line "wal_level = 'logical'" 0 ''
line 'max_wal_senders = 0' 1 'max_wal_senders is 0, but 2 database servers need 3'
line 'max_replication_slots 1' 1 'max_replication_slots is 1, but 2 database servers need 2'
line 'max_wal_senders = 10' 0 ''
line 'db_user_namespace = yes' 1 "pgmesh's roles cannot log in"
printf 'wal_level = minimal\nwal_level = replica\n' >postgresql.conf
expect 'of two lines the last one counts' 0 '' config check postgresql.conf
line 'hot_standby = off' 0 'hot_standby = off will have no effect'
verdict 'and why' grep -qx 'HINT: pgmesh always sets this parameter to on.' <<<"$err"
line 'hot_standby = true' 0 ''
verdict 'the same value is nothing to speak of' [ -z "$err" ]
echo 'max_wal_senders = 1' >conf.d/old.conf
echo "include_dir = 'conf.d'" >postgresql.conf
expect 'in a file that is included' 1 'conf.d/old.conf:1: max_wal_senders is 1' config check postgresql.conf
expect 'and in that one alone' 1 'conf.d/old.conf:1: max_wal_senders is 1' config check conf.d/old.conf
run config check conf.d/old.conf --output json
holds 'as JSON' '(.ok | not) and (.files[0].notices | length == 1) and .files[0].notices[0].fatal'
rm conf.d/old.conf
echo 'host all all 10.0.0.0/8 md5' >conf.d/pg_hba.conf
expect 'a file of another kind beside them' 0 '' config check conf.d/pg_hba.conf
rm conf.d/pg_hba.conf

# a folder for another host, with a postgresql.conf of its own
{ cat orders/db2/node.conf; echo 'pg_conf_file = postgresql.conf'; } >orders/db2/with.conf
echo 'max_wal_senders = 1' >orders/db2/postgresql.conf
chmod 600 orders/db2/member.key
expect "another host's postgresql.conf is read, too" 1 'postgresql.conf:1: max_wal_senders is 1, but 2 database servers need 3' config check orders/db2/with.conf
echo 'pg.max_wal_senders = 5' >>orders/db2/with.conf
expect 'and node.conf counts more' 0 '' config check orders/db2/with.conf
rm orders/db2/with.conf orders/db2/postgresql.conf

# ---- what PostgreSQL itself thinks of it
if compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null; then
    line 'max_connections = lots' 1 'postgresql.conf:1: invalid value for parameter "max_connections"'
    echo 'host all all 10.0.0.0/8 scram' >>pg_hba.conf
    expect 'an unknown authentication method' 1 'pg_hba.conf:3: invalid authentication method "scram"' config check pg_hba.conf
    cp orders/db2/node.conf good.conf
    judged() { # what, exit code, piece of the complaint, line
        chmod 600 orders/db2/member.key
        { cat good.conf; echo "$4"; } >orders/db2/node.conf
        expect "$1" "$2" "$3" config check orders/db2/node.conf
        verdict "$1: no folder of a trial is named" [ "${err/pgmesh-trial/}" = "$err" ]
    }
    judged 'a parameter that PostgreSQL takes' 0 '' 'pg.work_mem = 64MB'
    judged 'a slip in the name of a parameter' 1 'unrecognized configuration parameter "work_men"' 'pg.work_men = 64MB'
    judged 'a slip in its value' 1 'It is set by pg.max_connections = 1O0 in orders/db2/node.conf' 'pg.max_connections = 1O0'
    judged 'a value in double quotes' 0 '' 'pg.work_mem = "64MB"'
    judged 'a slip in a line of pg_hba' 1 'The line is "hst all all 10.0.0.0/8 md5"' 'pg_hba = hst all all 10.0.0.0/8 md5'
    judged "another host's library and locale" 0 '' $'pg.shared_preload_libraries = nowhere\npg.lc_monetary = xx_YY'
    elsewhere() { "$build/pgmesh-node" --check --config orders/db2/node.conf >said.txt 2>&1 && grep -q 'belongs to another host' said.txt; }
    verdict "pgmesh-node --check of another host's folder: good, and it says what was not tried" elsewhere
    listens_at() { # pg_listen, exit status of pgmesh-node --check
        local status=0
        { cat good.conf; printf 'virtual_address = fd00::100\npg_listen = %s\n' "$1"; } >orders/db2/node.conf
        "$build/pgmesh-node" --check --config orders/db2/node.conf >said.txt 2>&1 || status=$?
        [ "$status" = "$2" ] && { [ "$status" = 0 ] || grep -q 'PostgreSQL does not listen on fd00::100' said.txt; }
    }
    verdict 'a virtual address needs a server that listens at all addresses' listens_at "'127.0.0.1, ::'" 0
    verdict 'not at one that is written with ::' listens_at "'127.0.0.1, fd00::5'" 78
    expect 'init refuses a slip as well' 2 'invalid value for parameter "work_mem"' init --open-root-key --cluster slip --out slip \
        --member db1,database,fra,10.0.0.1:7400 --set pg.work_mem=64MByte
    verdict 'and leaves nothing behind' [ ! -e slip ]
fi
"$pgmesh" init --open-root-key --cluster near --out near --member wit1,witness,lux,127.0.0.1:7400 --member db1,database,fra,127.0.0.1:7401 >/dev/null 2>&1
echo 'listen = 203.0.113.9:7400' >>near/wit1/node.conf
[ "$(id -u)" = 0 ] || echo "user = $(id -un)" >>near/wit1/node.conf # the host is checked only for a user who can start the member
expect "an address that its own host has not" 1 '203.0.113.9 is not an address of this host' config check near/wit1/node.conf

# ---- show
sed -i 's/^#lease = .*/lease = 1500ms/' orders/db1/node.conf
echo 'pg.work_mem = 64MB' >>orders/db1/node.conf
expect 'config show' 0 '' config show orders/db1/node.conf --output json
holds 'what is set and what is a default' '[.options[] | {(.name): [.value, .set]}] | add | .lease == ["1500ms", true] and .fence == ["100ms", false] and .["pg.work_mem"] == ["64MB", true] and (.cluster_file[0] | endswith("orders/db1/cluster")) and .cluster_file[1] == false'
expect 'config show of nothing' 2 'no file was specified' config show
expect 'config show of a broken file' 1 'unknown option' config show recovery.conf

# what a # cuts
"$pgmesh" init --open-root-key --cluster orders --out hashed --member "db1,database,fra,$net.1:7400" >/dev/null 2>&1
echo 'wal_dir = /tmp#2/wal' >>hashed/db1/node.conf
expect 'a path that a # cuts' 0 '"wal_dir" is read as "/tmp": a # starts a comment' config check hashed/db1/node.conf
mkdir -p conf.d && echo "listen_addresses = '*'" >conf.d/10-ours.conf
expect "a file that postgresql.conf includes" 0 '' config check conf.d/10-ours.conf
echo 'listen_addresses = *' >conf.d/10-ours.conf
expect 'a syntax error in it' 1 'conf.d/10-ours.conf:1: ' config check conf.d/10-ours.conf
