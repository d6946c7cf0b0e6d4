#!/usr/bin/env bash
# LONG
# LIMIT: 400
# A standby is cloned if a login trigger wrote to a table during a major upgrade, and is relinked if the trigger could be kept out.
# Neither a rollback nor an upgrade with --link deletes logs or WAL that waits for the archive.
. "$(dirname "$0")/../lib.sh"
if ! older=$("$LIVE_ROOT/tests/postgresql.sh" 17); then
    printf 'ok upgrade_writers # SKIP %s\n' "$older"
    exit 0
fi
PG_BIN=$older
live_begin upgrade_writers
if ! side_by_side 18; then
    printf 'ok upgrade_writers # SKIP %s\n' "$SKIP"
    exit 0
fi
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set pg.archive_mode=on --set pg.archive_command=false --set pg.wal_compression=pglz
begin_with_db1 1

upgrade() { logged upgrade.txt pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" "$@"; }
both_run() { [ "$(cat "$work/db2/data/PG_VERSION")" = "$1" ] && settled 1; } # major version
quiet() { PGOPTIONS='-c event_triggers=off' sql "$1" "$2" app; }             # name, statement
is_intact() { quiet db2 "SELECT FROM bt_index_check('logins_pkey', true)" && [ "$(quiet db1 'TABLE logins')" = "$(quiet db2 'TABLE logins')" ]; }
close_segment() { sql db1 "SELECT pg_walfile_name(pg_logical_emit_message(false, 'test', ''))" && sql db1 'SELECT pg_switch_wal()' >/dev/null; }
has_saved() { compgen -G "$work/db1/data.saved/*/$1" >/dev/null; } # path

sql db1 "CREATE EXTENSION amcheck; CREATE TABLE logins (id uuid PRIMARY KEY DEFAULT gen_random_uuid());
    CREATE FUNCTION note_login() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS \$\$ BEGIN
        IF NOT pg_is_in_recovery() THEN INSERT INTO public.logins DEFAULT VALUES; END IF; END \$\$;
    CREATE EVENT TRIGGER note_login ON login EXECUTE FUNCTION note_login(); INSERT INTO logins DEFAULT VALUES" app
sql db1 'ALTER DATABASE app SET event_triggers = on'
segment=$(close_segment)
must 'it is upgraded while the trigger fires' upgrade --to 18
must 'both run PostgreSQL 18' await 120 both_run 18
expect 'the standby is cloned because of the write' grep -q 're-cloned: the primary wrote to file' "$work/log/db2.log"
expect '... and has the same rows' await 20 is_intact

must 'the upgrade is rolled back' upgrade --back --confirm live
must 'both run PostgreSQL 17' await 120 both_run 17
expect 'the unarchived WAL from before the upgrade was saved' await 30 has_saved "pg_wal/$segment"

sql db1 'ALTER DATABASE app RESET event_triggers'
as_postgres sh -c 'mkdir -p "$1" && echo audit >"$1/audit.log"' sh "$work/db1/data/log"
segment=$(close_segment)
must 'it is upgraded with --link' upgrade --to 18 --link --no-rollback
must 'both run PostgreSQL 18 again' await 120 both_run 18
expect 'the standby is relinked' grep -q "kept this standby's table files" "$work/log/db2.log"
expect '... and has the same rows' await 20 is_intact
expect 'the unarchived WAL was saved' await 30 has_saved "pg_wal/$segment"
expect 'the log was saved' await 30 has_saved log/audit.log
