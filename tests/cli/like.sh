# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# member add --like: the folder of a database that packages installed, whose secrets belong to the user of the service.
not() { ! "$@"; }
cluster_made orders
witnesses_started
operator=(--config orders/operator/pgmesh.conf --control orders/wit1/state/control.sock)
add=(member add --root-key orders/root.key --like etc/db1 "${operator[@]}")
mkdir etc
long="/usr/bin/copy $(printf '%0480d' 0)"
cp -r orders/db1 etc/db1
printf '%s\n' "pg_hba = 'host all all 10.0.0.0/8 scram-sha-256'" 'pg.max_connections = 300' 'priority = 7' 'answer_timeout = 4s' \
    "pg_listen = 'localhost,$net.1'" 'pg_port = 5433' 'pg_hba_file = more.conf' "copy_command = '$long'" >>etc/db1/node.conf
if [ "$(id -u)" = 0 ]; then chown -R nobody: etc/db1/member.key etc/db1/pg.pass etc/db1/state; fi
expect 'no such folder' 1 'could not open "nowhere/pg.pass"' "${add[@]/etc\/db1/nowhere}" "db6,database,fra,$net.11:7400" --out db6
expect 'none named' 1 'needs the passwords of pgmesh'\''s roles' member add --root-key orders/root.key "${operator[@]}" "db6,database,fra,$net.11:7400" --out db6

# No primary serves here, so a database gets no place in the record yet; its folder is made before that is asked for.
data=$(grep '^data_dir = .*/orders$' etc/db1/node.conf)
has() { grep -qxF -- "$1" "$2/node.conf"; }
run "${add[@]}" "db2,database,fra,$net.7:7400" --out db2
verdict 'a database: its folder is there' [ -s db2/member.key ]
verdict 'its data have the directory that the other has' has "$data" db2
verdict 'who may connect, too' has "pg_hba = 'host all all 10.0.0.0/8 scram-sha-256'" db2
verdict "and PostgreSQL's parameters" has 'pg.max_connections = 300' db2
verdict 'and what decisions rest on' has 'answer_timeout = 4s' db2
verdict 'not what is of one member alone' not grep -qE '^(priority|pg_listen|pg_hba_file|bin_dir|member = db1)' db2/node.conf
verdict 'a file that the new host has not is told of' grep -q 'pg_hba_file is not set for the new member db2' <<<"$err"
verdict 'a long command is taken over whole' has "copy_command = '$long'" db2
verdict 'the port is the same' has 'pg_port = 5433' db2
verdict 'the passwords are the same' cmp etc/db1/pg.pass db2/pg.pass
run "${add[@]}" "db3,database,fra,$net.8:7400,pg_hba='local all all peer'" --set "pg.max_connections = '500' # pasted" --set data_dir=/srv/pg --out db3
verdict 'what is said goes before it' has 'pg.max_connections = 500' db3
verdict 'so does the data directory' has 'data_dir = /srv/pg' db3
run "${add[@]}" "db7,database,fra,$net.12:7400,pg=$net.12:5434" --out db7
verdict 'the port in pg= goes before it' has 'pg_port = 5434' db7
run "${add[@]}" "db8,database,fra,$net.13:7400,pg=$net.13:5432" --out db8
verdict 'so does the usual one' not grep -q '^pg_port' db8/node.conf
verdict 'lines of pg_hba come together' [ "$(grep -c '^pg_hba' db3/node.conf)" = 2 ]
cp -r etc/db1 etc/routed
printf '%s\n' 'virtual_address = 192.0.2.9' 'promote_program = /usr/local/bin/veto' 'hook = beside' 'watchdog = /dev/watchdog9' \
    'http_read = token' >>etc/routed/node.conf
printf %s "$(grep pgmesh_observer etc/db1/pg.pass)" >etc/routed/pg.pass
run "${add[@]/%etc\/db1/etc/routed}" "db22,database,fra,$net.42:7400" --set watchdog= --out db22
for line in 'virtual_address = 192.0.2.9' 'promote_program = /usr/local/bin/veto' 'http_read = token'; do
    verdict "a database server inherits $line" has "$line" db22
done
verdict 'but not what --set has cleared' not grep -q watchdog9 db22/node.conf
verdict 'a program that the new host needs is named' grep -q 'db22 has promote_program' <<<"$err"
verdict "so is one in the other member's directory" grep -q 'hook is not set for the new member' <<<"$err"
run "${add[@]/%etc\/db1/etc/routed}" "app4,observer,fra,$net.43:7400" --out app4
verdict 'an observer inherits none of them' not grep -qE '^(virtual_address|promote_program)' app4/node.conf
verdict 'a password without a line end is copied exactly' cmp etc/routed/pg.pass app4/pg.pass
# Authorities are everybody's, certificates and keys are not.
cp -r etc/db1 etc/tls
echo authorities >etc/company.crt
echo secret | tee etc/tls/own.key >etc/tls/own.crt
printf '%s\n' 'pg_tls = verify-full' "pg_tls_ca = $PWD/etc/company.crt" 'pg_tls_names = %m.example.org' 'pg.ssl = on' \
    "pg.ssl_cert_file = $PWD/etc/tls/own.crt" "pg.ssl_key_file = $PWD/etc/tls/own.key" >>etc/tls/node.conf
run "${add[@]/%etc\/db1/etc/tls}" "db20,database,fra,$net.40:7400" --out db20
verdict 'the authorities go along' cmp etc/company.crt db20/pg_tls_ca.crt
verdict 'and are named' has "pg_tls_ca = $PWD/etc/company.crt" db20
verdict 'so are the names in certificates' has 'pg_tls_names = %m.example.org' db20
verdict "another host's certificate is not named" not grep -qE '^pg[.]ssl_(cert|key)_file' db20/node.conf
verdict 'and it and its key stay there' test ! -e db20/server.crt -a ! -e db20/server.key
verdict 'what the new host needs is told' grep -q 'db20 has no TLS certificate yet' <<<"$err"
cp -r etc/db1 etc/placed
printf '%s\n' 'pg_tls = verify-full' "pg_tls_ca = $PWD/etc/company.crt" 'pg.ssl_cert_file = /etc/ssl/db1/db1.crt' \
    'pg.ssl_key_file = /etc/ssl/db10/own.key' >>etc/placed/node.conf
run "${add[@]/%etc\/db1/etc/placed}" "db21,database,fra,$net.41:7400" --out db21
verdict 'a certificate is expected at the same place, under the new name' has 'pg.ssl_cert_file = /etc/ssl/db21/db21.crt' db21
verdict 'and a path without the name stays' has 'pg.ssl_key_file = /etc/ssl/db10/own.key' db21
verdict 'the places are told' grep -q /etc/ssl/db21/db21.crt <<<"$err"
# Files that configuration management keeps outside the member's directory. Only applications verify the certificate.
cp -r orders/db1 etc/managed
mkdir shared managed-data
for file in rules.conf names.conf tuning.conf clients.crt revoked.pem db1.crt db1.key host.crt host.key; do echo "# $file" >"shared/$file"; done
sed -i '/^data_dir/d' etc/managed/node.conf
printf '%s\n' "data_dir = $PWD/managed-data" "pg_hba_file = $PWD/shared/rules.conf" "pg_ident_file = $PWD/shared/names.conf" \
    "pg_conf_file = $PWD/shared/tuning.conf" "pg.ssl_ca_file = $PWD/shared/clients.crt" "pg.ssl_crl_file = $PWD/shared/revoked.pem" >>etc/managed/node.conf
add_managed() { run "${add[@]/%etc\/db1/etc/managed}" "db$1,database,fra,$net.$1:7400,data=/srv/db$1" --out "db$1"; } # number
printf '%s\n' "ssl_cert_file = '$PWD/shared/db1.crt'" "ssl_key_file = '$PWD/shared/db1.key'" >managed-data/postgresql.conf
echo "include 'postgresql.conf'" >managed-data/pgmesh.conf
add_managed 50
verdict 'a certificate in postgresql.conf keeps its path, which all servers may share' eval '! grep -q "^pg.ssl_cert_file" db50/node.conf'
for file in rules.conf names.conf tuning.conf clients.crt revoked.pem; do
    verdict "the shared $file keeps its path" grep -q "^[a-z_.]* = $PWD/shared/$file$" db50/node.conf
    verdict 'and its copy is announced' grep -q "db50 will read a copy of .*/shared/$file" <<<"$err"
done
reads() { [ "$("$witness" --config db50/node.conf --show pg_conf_file)" = "$1" ]; }
verdict 'a host that has the file reads it' reads "$PWD/shared/tuning.conf"
mv shared elsewhere
verdict 'a host that lacks it reads the copy' reads db50/postgresql.conf
run "${add[@]/%etc\/db1/db50}" "db53,database,fra,$net.53:7400" --out db53
verdict 'such a host passes on the path' has "pg_hba_file = $PWD/shared/rules.conf" db53
verdict 'and the copies' cmp elsewhere/revoked.pem db53/crl.pem
sed -i 's/tuning.conf/mistyped.conf/' db50/node.conf
verdict 'a copy stands in for no other path' reads "$PWD/shared/mistyped.conf"
mv elsewhere shared
echo 'bootstrap = adopt' >>etc/managed/node.conf
echo '# no rules' >managed-data/pg_hba.conf
: >shared/rules.conf
add_managed 54
verdict 'an empty file keeps its path too' has "pg_hba_file = $PWD/shared/rules.conf" db54
echo 'host all former 10.0.0.0/8 md5' >managed-data/pg_hba.conf
printf '\n%s\n' '# Reject all other connections. Add new rules above this line.' >shared/rules.conf # That disables nothing.
add_managed 55
verdict "so does one that the data directory's rules follow" has "pg_hba_file = $PWD/shared/rules.conf" db55
verdict 'those rules get a file of their own' cmp managed-data/pg_hba.conf db55/adopted_hba.conf
verdict 'and are not in the copy too' cmp shared/rules.conf db55/pg_hba.conf
verdict 'that file is named' grep -q 'adopted_hba.conf' <<<"$err"
run "${add[@]/%etc\/db1/db55}" "db56,database,fra,$net.56:7400" --out db56
verdict 'such a server passes both on' eval 'has "pg_hba_file = $PWD/shared/rules.conf" db56 && cmp db5{5,6}/adopted_hba.conf'
run "${add[@]/%etc\/db1/etc/managed}" "db57,database,fra,$net.57:7400" --set pg_hba_file=/etc/other.conf --out db57
is_left_out() { [[ $err == *"db$1 does not get the rules"*managed-data/pg_hba.conf* && -s db$1/node.conf ]] && ! grep -rq former "db$1"; }
verdict 'behind another pg_hba_file they could admit more, so they are left out with a notice' is_left_out 57
run "${add[@]/%etc\/db1/etc/managed}" "db58,database,fra,$net.58:7400,data=/srv/db58" --set pg_hba_file=/srv/db58/pg_hba.conf --out db58
verdict 'a server that is told to read its data directory needs neither' eval '[[ -s db58/node.conf && $err != *"get the rules"* ]]'
mv managed-data/pg_hba.conf managed-data/rules && ln -s pg_hba.conf managed-data/pg_hba.conf
add_managed 60
verdict 'rules that cannot be read are not taken for none' is_left_out 60
rm managed-data/pg_hba.conf
add_managed 61
verdict 'nor are those of a data directory on another host' is_left_out 61
mv managed-data/rules managed-data/pg_hba.conf
printf '%s\n' 'local all,replication all reject' 'host all,replication all all reject' >shared/rules.conf
add_managed 62
verdict 'rules that adoption has disabled are not copied' eval '[ -s db62/pg_hba.conf ] && ! grep -rq former db62'
rm shared/rules.conf
add_managed 59
verdict 'they are not copied without the pg_hba_file that comes before them' is_left_out 59
: >shared/rules.conf
rm managed-data/*
echo 15 >managed-data/PG_VERSION
printf '%s\n' "pg.ssl_cert_file = $PWD/shared/db1.crt" "pg.ssl_key_file = $PWD/shared/db1.key" >>etc/managed/node.conf
add_managed 51
verdict 'a data directory without rules causes no notice' eval '[[ -s db51/node.conf && $err != *"get the rules"* ]]'
verdict 'one in node.conf is copied, so that a host without its own still starts' cmp shared/db1.key db51/server.key
verdict 'its own is expected under the new name' has "pg.ssl_key_file = $PWD/shared/db51.key" db51
verdict 'and the path is printed' grep -q /shared/db51.crt <<<"$err"
sed -i 's,shared/db1,shared/host,' etc/managed/node.conf
add_managed 52
verdict 'a certificate that may be for all servers is copied' cmp shared/host.crt db52/server.crt
verdict 'with a notice' grep -q 'db52 gets a copy of the TLS certificate of db1' <<<"$err"
# What a database was adopted with is in files beside its node.conf, and in its data directory.
cp -r etc/db1 etc/old
mkdir data
echo 'host all former 10.0.0.0/8 md5 # of the data directory' >data/pg_hba.conf
echo 'host all named 10.0.0.0/8 md5' >etc/old/more.conf
echo 'staff anna app' >etc/old/pg_ident.conf
echo 'work_mem = 4MB' >etc/old/postgresql.conf
echo certificate >etc/old/server.crt
printf '%s\n' /srv/archive >etc/old/writable
sed -i '/^data_dir/d' etc/old/node.conf
printf '%s\n' 'bootstrap = adopt' "data_dir = '$PWD/data'" 'pg_ident_file = pg_ident.conf' 'pg_conf_file = postgresql.conf' 'pg.ssl_cert_file = server.crt' 'pg.ssl_key_file = in-data.key' >>etc/old/node.conf
run "${add[@]/etc\/db1/etc\/old}" "db9,database,fra,$net.14:7400,data=/srv/db9" --out db9
verdict 'lines of pg_hba come with the folder' [ "$(grep -oE 'named|former' db9/pg_hba.conf | tr '\n' ' ')" = 'named former ' ]
verdict 'and are named' has 'pg_hba_file = pg_hba.conf' db9
verdict 'so do those of pg_ident' cmp etc/old/pg_ident.conf db9/pg_ident.conf
verdict 'and the settings' cmp etc/old/postgresql.conf db9/postgresql.conf
verdict 'which are named' has 'pg_conf_file = postgresql.conf' db9
verdict 'and the certificate' cmp etc/old/server.crt db9/server.crt
verdict 'what is in the data directory comes with the data' has 'pg.ssl_key_file = in-data.key' db9
verdict 'the folders to write into are known there' cmp etc/old/writable db9/writable
"$pgmesh" join --key db10.key --request db10.request >/dev/null
echo secret >etc/old/server.key
sed -i 's/in-data.key/server.key/' etc/old/node.conf
run "${add[@]/etc\/db1/etc\/old}" "db10,database,fra,$net.15:7400,data=/srv/db10" --sign db10.request --out db10
verdict 'a folder for a key made elsewhere has them, too' [ -s db10/pg_hba.conf -a -s db10/server.crt ]
verdict 'but no secret' [ ! -e db10/server.key ]
verdict 'which is told' grep -q 'the directory of db10 does not include server.key' <<<"$err"
cp -r etc/old etc/moved
sed -i '/^pg_hba_file/d' etc/moved/node.conf
run "${add[@]/etc\/db1/etc\/moved}" "db11,database,fra,$net.16:7400,data=/srv/db11" --out db11
verdict 'rules that are only in the data directory are copied too' [ -s db11/pg_hba.conf ]
verdict 'whatever runs there is not adopted' not grep -q '^bootstrap' db9/node.conf
expect 'the same directory on the same host is refused' 1 'would use the same data directory' "${add[@]}" "db4,database,fra,$net.1:7401,pg_port=5433" --out db4
expect 'an observer' 0 '' "${add[@]}" "app1,observer,fra,$net.9:7400" --out app1
verdict 'gets its own password alone' [ "$(cut -d: -f4 app1/pg.pass)" = pgmesh_observer ]
verdict 'what is next is a command of the packages' grep -qx '    pgmesh-member add app1 --start' <<<"$out"
run "${add[@]}" app2,observer,fra,203.0.113.9:7400 --out "it's app2"
words_there() { # what the other host's shell makes of it
    ssh() { eval "set -- ${2/&&/}" && printf '%s\n' "$@"; }
    eval "$(grep '^    ssh ' <<<"$out")"
}
verdict 'a folder with blanks and quotes in its name is quoted for both shells' [ "$(words_there | grep -cx "it's app2")" = 2 ]
if grep -q '^0*1 ' /proc/net/if_inet6 2>/dev/null; then
    run "${add[@]}" 'app3,observer,fra,[0:0:0:0:0:0:0:1]:7400' --out app3
    verdict 'an address of this host is known in any spelling' grep -qx '    pgmesh-member add app3 --start' <<<"$out"
fi
if [ "$(id -u)" = 0 ]; then # whoever took the file from its service would break that
    cp -r orders/wit2 etc/wit2
    chown nobody: etc/wit2/member.key
    timeout 20 "$witness" --config etc/wit2/node.conf >hint.txt 2>&1
    cp -r orders/wit1 etc/wit1
    chown -R nobody: etc/wit1/state etc/wit1/member.key
    verdict 'it has a roster by now' [ -s etc/wit1/state/roster ]
    "$http" --config etc/wit1/node.conf --check >roster.txt 2>&1
    verdict 'pgmesh-http, begun as root, reads that of the service' not grep -q 'is owned by another user' roster.txt
    verdict 'no hint to take a file from its service' grep -q 'runuser -u nobody' hint.txt
fi
rm etc/db1/node.conf
run "${add[@]}" "db5,database,fra,$net.10:7400" --out db5
verdict "without settings the directory has the cluster's name" has "$data" db5
