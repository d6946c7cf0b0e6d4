#!/usr/bin/env bash
# A cluster that was created with every kind of initdb option keeps them through a major upgrade and its rollback.
# DEEP
# LIMIT: 600
. "$(dirname "$0")/../lib.sh"
live_begin upgrade_initdb
if ! side_by_side; then
    printf 'ok upgrade_initdb # SKIP %s\n' "$SKIP"
    exit 0
fi

initdb_options='--wal-segsize=64 --no-data-checksums --encoding=LATIN1 --locale=C --lc-time=POSIX --text-search-config=german'
if grep -qa libicu "$work/pg/$PG_OLD/bin/postgres" && grep -qa libicu "$work/pg/$PG_NEW/bin/postgres"; then
    initdb_options+=' --locale-provider=icu --icu-locale=de-DE'
    [ "$PG_OLD" -lt 16 ] || initdb_options+=' --icu-rules=&z<a'
fi
say "from PostgreSQL $PG_OLD to $PG_NEW, with $initdb_options"
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s --set "initdb_options=$initdb_options"
begin_with_db1 1

upgrade() { logged upgrade.txt pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" "$@"; }
describe() { # name
    sql "$1" "SELECT name, setting FROM pg_settings
        WHERE name ~ '^(lc_[mnt]|wal_segment_size|m.._wal_size|data_checksums|default_text)' ORDER BY 1"
    sql "$1" "SELECT datname, encoding, datlocprovider, datcollate, datctype, coalesce(j ->> 'datlocale', j ->> 'daticulocale'),
        CASE WHEN datname <> 'template0' THEN j ->> 'daticurules' END FROM pg_database d, to_jsonb(d) j ORDER BY oid"
    sql "$1" "SELECT string_agg(ascii(letter)::text, ' ' ORDER BY letter) FROM letters"
}
is_unchanged() { diff <(echo "$before") <(describe "$1") | sed 's/^/# /'; } # name
both_run() { [ "$(sort -u "$work"/db[12]/data/PG_VERSION 2>/dev/null)" = "$1" ] && settled 1; } # major version

sql db1 'CREATE TABLE letters (letter text PRIMARY KEY); INSERT INTO letters VALUES (chr(97)), (chr(66)), (chr(246)), (chr(122))'
before=$(describe db1)

must 'the cluster is upgraded' upgrade --to "$PG_NEW"
[[ $initdb_options != *icu-rules* ]] || expect 'what pg_upgrade loses is named' log_matches upgrade.txt 'ICU rules of template0'
must 'the standby follows' await 180 both_run "$PG_NEW"
for name in db1 db2; do expect "$name has what initdb was given" is_unchanged "$name"; done

must 'the upgrade is rolled back' upgrade --back --confirm live
must 'the standby follows again' await 180 both_run "$PG_OLD"
expect 'the options are still the same' is_unchanged db2
