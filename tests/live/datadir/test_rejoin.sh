#!/usr/bin/env bash
# A former primary with WAL that nobody else has becomes a healthy standby without a hand; that WAL is put aside.
# CORE
. "$(dirname "$0")/../lib.sh"
live_begin rejoin
three_databases
live_cluster
writer_start

was=$(primary)
others=$(for n in db1 db2 db3; do [ "$n" = "$was" ] || echo "$n"; done)
# It writes what it cannot have confirmed: cut off first, then a large row that no standby gets.
await 30 settled 2
since=$(clock)
unplug "$was"
# Its certificate is a link here and a file there, its key is read-only, and so is a file of root's: pg_rewind alone gives up at each.
for name in $was $others; do
    mkdir "$work/$name/data/conf.d"
    for file in server.crt server.key conf.d/own.conf; do echo "# of $name" >"$work/$name/data/$file"; done
    chown -R postgres: "$work/$name/data/server.crt" "$work/$name/data/server.key" "$work/$name/data/conf.d"
    chmod 400 "$work/$name/data/server.key"
done
mv "$work/$was/data/server.crt" "$work/$was/server.crt" && ln -s ../server.crt "$work/$was/data/server.crt"
chown root: "$work/$was/data/conf.d/own.conf"
sql "$was" "BEGIN; CREATE TABLE diverged AS SELECT repeat('x', 1000) FROM generate_series(1, 2000); SET LOCAL synchronous_commit = local; COMMIT" \
    >/dev/null 2>&1 || say "the isolated primary refused the write (it was frozen already)"
must 'another takes over' await 20 primary_is_not "$was"
expect 'the application waits for less than 5 s' outage_below 5000 "$since"
new=$(primary)
heal "$was"
must "$was is a standby again" await 60 is_standby "$was"
must 'all databases are in place' await 60 whole 2
gone() { [ "$(sql "$1" "SELECT count(*) FROM pg_class WHERE relname = 'diverged'")" = 0 ]; }
for name in $was $others; do expect "what diverged is not on $name" await 10 gone "$name"; done
expect 'it was rewound, not copied' eval 'grep -q " rewound " "$work/log/$was.log" && ! grep -q " rewind_failed " "$work/log/$was.log"'
for file in server.crt server.key conf.d/own.conf; do expect "its $file is its own" grep -qx "# of $was" "$work/$was/data/$file"; done
expect 'the certificate is a link again, the key read-only' [ "$(readlink "$work/$was/data/server.crt") $(stat -c %a "$work/$was/data/server.key")" = '../server.crt 400' ]
kept() { find "$work/$was" "$work/mesh/$was/state" -type f -path '*diverged*' -name '0*' 2>/dev/null | grep -q .; }
expect 'the diverged WAL was put aside' kept
expect "$new stayed primary" primary_is "$new"
prove
