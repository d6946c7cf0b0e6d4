# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# pgmesh-member and pgmesh read node.conf as the daemons do.
member() { PATH=$build:$PATH PGMESH_ETC=$PWD/etc PGMESH_VAR=$PWD/var PGMESH_UNITS=$PWD/units "$here/../../packaging/pgmesh-member" "$@"; }
"$pgmesh" init --open-root-key --cluster orders --out orders --member wit1,witness,lux,10.0.3.1:7400 \
    --member db1,database,fra,10.0.1.1:7400 --member db2,database,ams,10.0.2.1:7400 >/dev/null 2>&1
printf '\xef\xbb\xbfmember = "wit1"   # the third site\r\nlog_level = warning#quiet\r\ncontrol_socket = state/ask.sock\r\n' >orders/wit1/node.conf
verdict 'one option is shown as it is read' [ "$("$witness" --config orders/wit1/node.conf --show log_level)" = warning ]
verdict 'a path whole' [ "$("$witness" --config "$PWD/orders/wit1/node.conf" --show state_dir)" = "$PWD/orders/wit1/state" ]
while read -r line; do
    { echo 'member = wit1' && echo "control_socket = $line"; } >orders/wit1/odd.conf
    expect "the socket $line" 3 "no member answers at \"$("$witness" --config orders/wit1/odd.conf --show control_socket)\"" \
        status --config orders/wit1/odd.conf
done <<'LINES'
state/db#1.sock
'state/db#1.sock' # quoted
state/a,b.sock
"state/a b.sock"
LINES
verdict 'one that there is not is refused' grep -q '"leese" is not an option' <<<"$("$witness" --config orders/wit1/node.conf --show leese 2>&1)"
if [ "$(id -u)" = 0 ]; then
    chmod 755 . # for user pgmesh, where the packages are installed
    mkdir -p etc var
    text=$(member add orders/wit1 2>&1)
    verdict 'a member is found behind marks, quotes and comments' \
        grep -qE 'wit1: installed|user "pgmesh" does not exist' <<<"$text"
    if id postgres >/dev/null 2>&1; then
        echo 'control_socket = state/ask.sock' >>orders/db1/node.conf
        printf '%s\n' /srv/archive /tmp/archive /home/backup/wal '/srv/a b' >orders/db1/writable
        text=$(member add orders/db1 2>&1)
        verdict 'an image is made without systemd, too' grep -qE '^To start the member|directory is invalid' <<<"$text"
        [ ! -d etc/db1 ] || verdict 'the service waits for the data volume' grep -q '^RequiresMountsFor=/' units/*/mounts.conf
        [ ! -d etc/db1 ] || verdict 'the service lets PostgreSQL write where it did' [ "$(grep '=' units/*/folders.conf | tr '\n' ' ')" = \
            'ReadWritePaths=-/srv/archive BindPaths=-/tmp/archive ProtectHome=read-only ReadWritePaths=-/home/backup/wal ' ]
    fi
    if id postgres >/dev/null 2>&1; then
        mkdir -p theirs/mount of-root
        ln -s "$PWD/of-root" theirs/link
        chown -h postgres: theirs theirs/link
        add_with_data() { # directory above the data directory's parent
            rm -rf linked && cp -a orders/db2 linked && mkdir -p "other$2/etc"
            sed -i "s,^data_dir = .*,data_dir = $1/15/main," linked/node.conf
            (cd "other$2" && member add ../linked 2>&1)
        }
        verdict "root follows no link of postgres to the data directory" grep -q 'could not create' <<<"$(add_with_data "$PWD/theirs/link" 1)"
        verdict 'and creates nothing' [ -z "$(find of-root other1/etc other1/var -mindepth 1)" ]
        add_with_data "$PWD/theirs/mount" 2 >/dev/null
        [ ! -d other2/etc/db2 ] || verdict "a volume of root's gets a directory for postgres" [ "$(stat -c %U theirs/mount/15)" = postgres ]
        add_traced() { # directory, options of strace...
            rm -rf linked && cp -a orders/db2 linked && mkdir -p "$1/etc"
            echo 'pgmesh-roster 1' >linked/state/roster
            sed -i "s,^data_dir = .*,data_dir = $PWD/theirs/mount/15/main," linked/node.conf
            (cd "$1" && PATH=$build:$PATH PGMESH_ETC=$PWD/etc PGMESH_VAR=$PWD/var PGMESH_UNITS=$PWD/units \
                strace -fy -e trace=fsync "${@:2}" -o flushes "$here/../../packaging/pgmesh-member" add ../linked) 2>&1
        }
        if [ -d other2/etc/db2 ]; then
            add_traced traced >/dev/null
            for file in member.key node.conf roster etc var pgmesh.conf mounts.conf; do
                verdict "an installed $file is flushed, so that it survives a power failure" grep -q "/traced.*/$file>" traced/flushes
            done
            text=$(add_traced failing -P "$PWD/failing/var/db2/roster" -e inject=fsync:error=EIO)
            verdict 'a member that cannot be flushed is refused' grep -q "could not flush the member's files" <<<"$text"
            verdict 'and nothing of it is installed' [ -z "$(find failing/etc failing/var -mindepth 1)" ]
            text=$(add_traced unsafe -P "$PWD/unsafe/etc/pgmesh.conf" -e inject=fsync:error=EIO || echo "status $?")
            verdict 'a failure of the last flush is an error' grep -qx 'status 1' <<<"$text"
            verdict 'which says how to start the member' grep -q 'The member is installed.*systemctl enable --now' <<<"$text"
            verdict 'and that member is complete' cmp -s linked/member.key unsafe/etc/db2/member.key
        fi
    fi
    if id postgres >/dev/null 2>&1; then
        mkdir -p shared managed/etc
        rm -rf copied && cp -a orders/db2 copied
        printf 'host all all 10.0.0.0/8 reject' >shared/rules.conf
        mkdir shared/debian && echo 'staff bert app' >shared/debian/names.conf
        mkdir -m 700 shared/closed
        touch shared/host.crt
        echo own >shared/host.key
        chown postgres: shared/host.key && chmod 640 shared/host.key
        echo 'pg.ssl = off' >>copied/node.conf
        while read -r file option path; do
            echo '# copied' >"copied/$file"
            echo "$file $option $PWD/shared/$path" >>copied/copies
            echo "$option = $PWD/shared/$path" >>copied/node.conf
        done <<'COPIES'
pg_hba.conf pg_hba_file rules.conf
pg_ident.conf pg_ident_file debian/names.conf
postgresql.conf pg_conf_file missing.conf
dh.pem pg.ssl_dh_params_file closed/dh.pem
server.crt pg.ssl_cert_file host.crt
server.key pg.ssl_key_file host.key
COPIES
        (mkdir -p careless/etc && cd careless && member add ../copied) >/dev/null 2>&1
        [ ! -d careless/etc/db2 ] || verdict 'a key that PostgreSQL would refuse does not replace the copied pair' \
            [ "$(grep -cE '^pg.ssl_(cert|key)_file = server' careless/etc/db2/node.conf)" = 2 ]
        chmod 600 shared/host.key
        text=$(cd managed && PG_CLUSTER_CONF_ROOT=${PWD%/*}/shared/debian member add ../copied 2>&1)
        if [ -d managed/etc/db2 ]; then
            names() { grep -qxF "$1" managed/etc/db2/node.conf; }
            verdict "the host's file is used, whatever it contains" names "pg_hba_file = $PWD/shared/rules.conf"
            verdict 'and its copy is removed' [ ! -e managed/etc/db2/pg_hba.conf ]
            verdict "a default of Debian's package is not used" names 'pg_ident_file = pg_ident.conf'
            verdict 'a missing file may still arrive' names "pg_conf_file = $PWD/shared/missing.conf"
            verdict 'but not in a directory that the member cannot enter' names 'pg.ssl_dh_params_file = dh.pem'
            verdict 'and all three are reported' [ "$(grep -c '^Warning: db2 reads the copy' <<<"$text")" = 3 ]
            verdict "the host's own certificate and key are used" names "pg.ssl_key_file = $PWD/shared/host.key"
        fi
    fi
    [ ! -e etc/pgmesh.conf ] ||
        verdict 'the command pgmesh is told where that member answers' grep -q '^control = .*/state/ask.sock$' etc/pgmesh.conf
    if command -v pg_conftool >/dev/null && [ -x /usr/lib/postgresql/15/bin/postgres ] && [ ! -d /run/systemd/system ]; then
        export PG_CLUSTER_CONF_ROOT=$PWD/debian
        mkdir -p debian/15/main/conf.d data
        echo 15 >data/PG_VERSION
        echo "include_dir 'conf.d'" >debian/15/main/postgresql.conf
        echo "data_directory = '$PWD/data'" >debian/15/main/conf.d/place.conf
        sed -i "s,^data_dir = .*,data_dir = $PWD/data,; s/^#bootstrap = .*/bootstrap = adopt/" orders/db2/node.conf
        chown -R postgres: data
        text=$(member add orders/db2 2>&1)
        verdict "Debian's cluster is known by an included file" grep -q "starting its cluster 15/main at boot" <<<"$text"
        # postgres can link a cluster's name to a directory of root's, and must gain nothing by that.
        mkdir -p roots debian/14
        echo "data_directory = '$PWD/data'" >roots/postgresql.conf
        ln -s "$PWD/roots" debian/14/linked
        chown -hR postgres: debian
        text=$(member protect db2 2>&1)
        verdict "a cluster's files are changed as the member's user" [ "$(stat -c %U debian/15/main/README.pgmesh)" = postgres ]
        verdict 'a link to a directory of root is reported' grep -q "could not protect .* cluster 14/linked" <<<"$text"
        verdict 'and nothing is written there' [ "$(ls roots)" = postgresql.conf ]
        member release db2 >/dev/null 2>&1
        verdict 'a release restores the cluster' [ "$(cd debian/15/main && echo *)" = 'conf.d postgresql.conf' ]
        rm debian/14/linked
        conf=$PWD/debian/15/main
        printf "# data_directory = 'x'\\r\\nDATA_DIRECTORY'/old' # \\xe9\\r\\ndata_directory_mode = 0700\\ninclude_dir 'conf.d'" >"$conf/postgresql.conf"
        chmod 640 "$conf/postgresql.conf"
        cp -a "$conf" unlocked
        member protect db2 >/dev/null 2>&1
        verdict 'a cluster whose files the member does not read is hidden' [ ! -e "$conf/postgresql.conf" ]
        echo "include_if_exists '../debian/15/main/postgresql.conf'" >data/postgresql.conf
        chown postgres: data/postgresql.conf
        verdict 'it is locked instead once the data include its file' grep -q '15/main is locked' <<<"$(member protect db2 2>&1)"
        verdict 'only the lines that set data_directory are disabled' \
            [ "$(cat "$conf/postgresql.conf" <(echo) "$conf/conf.d/place.conf" | grep -an '^#pgmesh# ' | cut -d: -f1 | xargs)" = '2 5' ]
        member release db2 >/dev/null 2>&1
        verdict 'a release restores every byte' diff -r unlocked "$conf"
        verdict 'and keeps the permissions' [ "$(stat -c %U:%a "$conf/postgresql.conf")" = postgres:640 ]
        unset PG_CLUSTER_CONF_ROOT
    fi
    echo 'leese = 1s' >>orders/wit1/node.conf
    verdict 'what the daemon refuses is refused with its words' grep -q 'Did you mean "lease"' <<<"$(member add orders/wit1 2>&1)"
fi
verdict "no command gets root's rights together with a member's environment" \
    [ "$(grep -cE '^Exec[A-Za-z]*=[-@:]*[+!]' "$here/../../packaging/systemd/pgmesh-node@.service")" = 0 ]
