#!/usr/bin/env bash
# Databases that speak TLS alone with each other, and check certificates: turned on while applications write, then with certificates
# instead of passwords; a copy, a rewind, a switchover, a renewed certificate, and one of a stranger.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin tls
three_databases
databases=(db1 db2 db3)
tls=$work/tls

# ---- certificates ----------------------------------------------------------------------------------------------------

authority() { # name
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj "/CN=authority $1" \
        -keyout "$tls/$1.key" -out "$tls/$1.crt" 2>/dev/null
}
# One for both ends, of host names: addresses are in none.
certificate() { # member, authority, days, [mode of the key]
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1.example.org" -keyout "$tls/new.key" -out "$tls/new.csr" 2>/dev/null &&
        openssl x509 -req -in "$tls/new.csr" -CA "$tls/$2.crt" -CAkey "$tls/$2.key" -days "$3" -set_serial "$RANDOM$RANDOM" \
            -extfile <(echo "subjectAltName=DNS:$1.example.org,DNS:$1") -out "$tls/new.crt" 2>/dev/null || return 1
    chown postgres: "$tls/new.key"
    chmod "${4:-600}" "$tls/new.key"
    mv "$tls/new.key" "$tls/$1.key" && mv "$tls/new.crt" "$tls/$1.crt"
}
serial() { openssl x509 -in "$tls/$1.crt" -noout -serial; }                     # member
shown() { # member: the serial that its server shows to others
    in_net app openssl s_client -starttls postgres -connect "${ADDRESS[$1]}:5432" </dev/null 2>/dev/null | openssl x509 -noout -serial 2>/dev/null
}
shows_its_new_one() { [ "$(shown "$1")" = "$(serial "$1")" ]; }

mkdir "$tls"
authority ours && authority strangers || exit 1
for name in "${databases[@]}"; do certificate "$name" ours 365 || exit 1; done

# ---- settings ----------------------------------------------------------------------------------------------------------

set_options() { printf '%s\n' "${@:2}" >>"$work/mesh/$1/node.conf"; } # name, lines
reload() { "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$1")" >"$work/log/answer.txt" 2>&1; }
reload_all() { # standbys first: none is ever shut out
    local name last
    last=$(primary)
    for name in "${databases[@]}"; do [ "$name" = "$last" ] || reload "$name" || return 1; done
    reload "$last"
}
# What each standby of the primary's uses, one a line.
sessions() { sql "$(primary)" "SELECT $1 FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE usename = 'pgmesh_replication' AND application_name LIKE 'pgmesh!_%' ESCAPE '!' ORDER BY application_name"; }
all_use_tls() { [ "$(sessions ssl | sort | uniq -c | tr -s ' ')" = ' 2 t' ]; }
login() { # role, sslmode, [more of the connection string]: from a standby's host, as that role
    local from
    from=$(other_than "$(primary)")
    in_net "$from" env PGPASSFILE="$work/mesh/$from/pg.pass" "$PG_BIN/psql" -XAtqw -c 'SELECT 1' \
        "host=${ADDRESS[$(primary)]} user=$1 dbname=postgres sslmode=$2 ${3:-}" >"$work/log/login.txt" 2>&1
}

live_cluster
writer_start app --every-ms 20
begin_with_db1 2
term=$(term) master=$(postmaster_of db1)
expect 'to begin with our roles are let in without TLS' login pgmesh_rewind disable

checked=("pg_tls = verify-full" "pg_tls_ca = $tls/ours.crt")
for name in "${databases[@]}"; do set_options "$name" 'pg.ssl = on' "pg.ssl_cert_file = $tls/$name.crt" "pg.ssl_key_file = $tls/$name.key"; done
cp "$work/mesh/db2/node.conf" "$work/plain.conf"
set_options db2 "${checked[@]}" 'pg_tls_names = %m.example.org'
expect 'it cannot be turned on while the others have self-signed certificates' not reload db2
expect 'and that is said' grep -q 'with pg_tls = verify-full.*certificate verify failed' "$work/log/answer.txt"
expect 'the standby goes on' is_standby db2
cat "$work/plain.conf" >"$work/mesh/db2/node.conf"
must 'all get certificates' reload_all
for name in "${databases[@]}"; do must "$name shows its certificate" await 30 shows_its_new_one "$name"; done
for name in "${databases[@]}"; do set_options "$name" "${checked[@]}"; done
expect 'a certificate without the address is refused' not reload db1
expect 'with the setting that is missing' grep -q 'pg_tls_names = %m.example.org' "$work/log/answer.txt"
for name in "${databases[@]}"; do set_options "$name" 'pg_tls_names = %m.example.org'; done
for name in "${databases[@]}"; do # the primary demands it first: the others use it, though they check nothing yet
    must "$name checks certificates" reload "$name"
    must 'and all are in place' await 30 whole 2
done
expect 'replication uses TLS' await 20 all_use_tls
expect 'and is checked' await 20 eval 'sql db2 "SELECT conninfo FROM pg_stat_wal_receiver" | grep -q "sslmode=verify-full"'
expect 'our roles are refused without TLS' not login pgmesh_rewind disable
expect 'and that by pg_hba' grep -q 'no encryption' "$work/log/login.txt"
expect 'with TLS they log in' login pgmesh_rewind require
expect 'applications go on as before' writes_flow 2000
expect 'the application host sees the primary' await 20 eval 'grep -q "db1 accepts writes" "$work/log/app.log"'
expect 'in the same term, with the same PostgreSQL' [ "$(term) $(postmaster_of db1)" = "$term $master" ]

# ---- certificates instead of passwords ---------------------------------------------------------------------------------------

for name in "${databases[@]}"; do
    set_options "$name" "pg_tls_cert = $tls/$name.crt" "pg_tls_key = $tls/$name.key"
done
must 'certificates take the place of passwords' reload_all
for name in "${databases[@]}"; do # of the primary's file no password is left but that of observers
    grep pgmesh_observer "$work/mesh/$name/pg.pass" >"$tls/pass" && cat "$tls/pass" >"$work/mesh/$name/pg.pass"
done
# Who logged in before the primary had read its settings anew logs in again.
names_its_host() {
    [ "$(sessions client_dn | paste -sd ' ')" != '/CN=db2.example.org /CN=db3.example.org' ] || return 0
    sql db1 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE client_dn IS NULL' >/dev/null
    return 1
}
expect 'each standby logs in by its own' await 30 names_its_host
must 'and all are in place' await 30 whole 2
expect 'nobody else does' not login pgmesh_rewind require
copied=$(copies db3)
must 'a copy is ordered' pgmesh_as app reinit db3
must 'and made over TLS' await 90 copied_since db3 "$copied"
must 'the copy is a synchronous standby' await 30 whole 2

unplug db1
sql db1 "BEGIN; CREATE TABLE diverged AS SELECT repeat('x', 1000) FROM generate_series(1, 2000); SET LOCAL synchronous_commit = local; COMMIT" >/dev/null 2>&1 || :
must 'another takes over' await 30 primary_is_not db1
heal db1
must 'the former primary is a standby again' await 90 is_standby db1
expect 'it was rewound, not copied' await 60 grep -q ' rewound ' "$work/log/db1.log"
must 'all databases are in place' await 60 whole 2
must 'a switchover brings it back' pgmesh_as app switchover --to db1
must 'all databases are in place again' await 60 whole 2

# ---- renewal -------------------------------------------------------------------------------------------------------------------

count_renewals() { grep -ac certificate_renewed "$work/log/db3.log" || :; }
renewals=$(count_renewals)
certificate db3 ours 365 640
certificate db1 ours 10
expect 'a renewed certificate is in use by itself' await 30 shows_its_new_one db1
warned() {
    "$LIVE_BIN/pgmesh" ready --control "$work/mesh/app/state/control.sock" >"$work/log/ready.txt" 2>&1 || : # degraded, for that
    grep -q 'db1: a TLS certificate' "$work/log/ready.txt"
}
expect 'one that ends soon is told' await 30 warned
certificate db1 ours 365
expect 'until it is renewed' await 30 not warned
expect 'a key that PostgreSQL refuses is reported' await 30 says 'db3: PostgreSQL would not start again' pgmesh_as wit1 status
expect 'with the reason' await 20 grep -q 'configuration_refused.*has group or world access' "$work/log/db3.log"
expect 'and does not count as renewed' [ "$(count_renewals)" = "$renewals" ]
chmod 600 "$tls/db3.key"
expect 'a restart right after the correction is not refused' logged restart.txt pgmesh_as app restart db3 --yes
expect 'it is loaded once its mode is corrected' await 30 shows_its_new_one db3
issue_early_certificate() { # member; the authority's clock is ahead
    : >"$tls/index"
    printf '%s\n' '[ca]' default_ca=c '[c]' "database=$tls/index" "new_certs_dir=$tls" rand_serial=yes default_md=sha256 policy=p \
        '[p]' commonName=supplied >"$tls/ca.cnf"
    openssl req -new -subj "/CN=$1.example.org" -key "$tls/$1.key" -out "$tls/new.csr" &&
        openssl ca -batch -notext -config "$tls/ca.cnf" -cert "$tls/ours.crt" -keyfile "$tls/ours.key" -in "$tls/new.csr" \
            -startdate "$(date -u -d '+15 seconds' +%Y%m%d%H%M%SZ)" -days 365 -out "$tls/new.crt" \
            -extfile <(echo "subjectAltName=DNS:$1.example.org,DNS:$1") 2>/dev/null && mv "$tls/new.crt" "$tls/$1.crt"
}
must 'a certificate is issued that is not valid yet' issue_early_certificate db2
expect 'it is loaded once it is valid' await 40 shows_its_new_one db2
expect 'the warning about the key has ended' await 30 answers_without wit1 'would not start' status
before=$(shown db1)
certificate db1 strangers 365
expect 'one that the others would refuse is told' await 30 grep -q 'certificate_refused' "$work/log/db1.log"
expect 'also by the status' await 20 says 'would reject its new TLS' pgmesh_as wit1 status
must 'PostgreSQL is told to keep its certificate' await 20 says refused-by-pgmesh sql db1 'SHOW ssl_ciphers'
sql db1 'SELECT pg_reload_conf()' >/dev/null
expect 'and not taken, even by a reload' never 2 shows_its_new_one db1
root_key=(--root-key "$work/mesh/root.key" --confirm live)
commands=('restart' 'restart db1' 'switchover --to db2' 'drill --even-degraded' "restore --undo ${root_key[*]}" "upgrade --back ${root_key[*]}")
running=()
for i in "${!commands[@]}"; do # Each waits for a correction first.
    read -ra words <<<"${commands[i]}"
    logged "stop-$i.txt" pgmesh_as app "${words[@]}" </dev/null &
    running+=($!)
done
for i in "${!commands[@]}"; do
    expect "${commands[i]%% --*} is refused" not wait "${running[i]}"
    expect '... because it would load that certificate' log_matches "stop-$i.txt" 'db1 would load a TLS'
done
expect 'a standby can still be restarted' logged restart.txt pgmesh_as app restart db2 --yes
must 'failover is paused' logged pause.txt pgmesh_as db1 pause
kill_agent db1
expect 'a new agent refuses it too' await 30 eval '[ "$(grep -ac "certificate_refused.*failed verification" "$work/log/db1.log")" -ge 2 ]'
must 'failover is resumed' await 30 logged resume.txt pgmesh_as db1 resume
sql db1 'SELECT pg_reload_conf()' >/dev/null
expect 'and does not load it' never 1 shows_its_new_one db1
expect 'the former one stays in use' [ "$(shown db1)" = "$before" ]

sql db1 "ALTER SYSTEM SET ssl_crl_file = ''"
sql db1 "ALTER SYSTEM SET ssl_ciphers = 'HIGH'"
sql db1 'SELECT pg_reload_conf()' >/dev/null
must 'somebody makes PostgreSQL take it' await 20 shows_its_new_one db1
stop db3
start db3
expect 'a server of another authority is not followed' await 60 grep -q 'certificate verify failed' "$work/log/db3.log"
status_quotes() { [[ $(pgmesh_as wit1 status 2>&1 | tr -s ' \n' ' ') == *"$1"* ]]; }
expect 'the status of another member quotes the cause' await 30 status_quotes 'certificate verify failed'
expect 'the server that has to connect is no standby' not is_standby db3
certificate db1 ours 365
must 'with a good certificate it is followed again' await 90 whole 2
prove
