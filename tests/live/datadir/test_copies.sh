#!/usr/bin/env bash
# How a copy is made: by the operator's own command, which goes on with what an earlier try has left, and from a standby, at a limited rate.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin copies
mkdir "$work/bin"
cat >"$work/bin/copy" <<END
#!/bin/sh
set -e
if [ ! -e "\$PGMESH_COPY_DATA/half" ]; then
    head -c \$((\$(stat -f -c '%a * %S' "\$PGMESH_COPY_DATA") - 60 * 1048576)) /dev/zero >"\$PGMESH_COPY_DATA/half"
    echo 'copy: error: the archive is away for a moment' >&2
    echo 'copy: and that was all' >&2
    exit 3
fi
rm "\$PGMESH_COPY_DATA/half"
echo "goes on for \$PGMESH_MEMBER as \$(id -un), home \$HOME"
exec "$PG_BIN/pg_basebackup" -D "\$PGMESH_COPY_DATA" -h "\$PGMESH_COPY_HOST" -p "\$PGMESH_COPY_PORT" -U "\$PGMESH_COPY_USER" -X stream -c fast -w
END
chmod 755 "$work/bin" "$work/bin/copy"
member db1 database fra
member db2 database ams "copy_command=$work/bin/copy"
member db3 database ams 'copy_rate=4'
member wit1 witness lux
live_network
live_init
mount -t tmpfs -o size=300m,mode=755 none "$work/db2" # beside what an earlier try has left there is no room for a whole copy
chown postgres: "$work/db2"
start_all
must 'a cluster comes up' await 90 whole 2
must 'the application makes its table' make_ledger "$(primary)"
begin_with_db1 2
expect 'the first error of the command was told' grep -q 'goal_failed.*copy_command: the archive is away for a moment' "$work/log/db2.log"
must 'db1 has completed its first checkpoint' await 30 has_first_checkpoint db1
before=$(copies db3) paid=$(checkpoints_requested db1)
says() { "$LIVE_BIN/pgmesh" status --control "$work/mesh/$1/state/control.sock" 2>/dev/null | grep -E "$2" >/dev/null; }
runs() { # name, what: a process of that host whose command line has it
    local pid
    for pid in $(pids_of "$1"); do
        if { tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null | grep -F -- "$2" >/dev/null; then return 0; fi
    done
    return 1
}
pgmesh_as db1 reinit db3 >/dev/null
expect 'the copy has its limit' await 20 runs db3 '--max-rate 4M'
expect 'status tells how far it is' await 20 says db3 'db3 is being cloned: base backup [1-9][0-9]* %'
must 'db3 is copied anew' await 60 copied_since db3 "$before"
expect 'from a standby' eval 'grep " cloned " "$work/log/db3.log" | tail -n 1 | grep -q "directory from db2"'
expect 'which cost the primary no checkpoint' [ "$(checkpoints_requested db1)" = "$paid" ]
sql db1 'INSERT INTO ledger VALUES (1, 1, 1)' app
expect 'and it has what was written since' await 20 eval '[ "$(sql db3 "SELECT count(*) FROM ledger" app)" = 1 ]'

# A standby that cannot be copied: PostgreSQL may not read a file there.
echo secret >"$work/db2/data/dump.sql" && chmod 600 "$work/db2/data/dump.sql"
before=$(copies db3)
pgmesh_as db1 reinit db3 >/dev/null
must 'db3 is copied all the same' await 60 copied_since db3 "$before"
expect 'from the primary' eval 'grep " cloned " "$work/log/db3.log" | tail -n 1 | grep -q "directory from db1"'

# The primary refuses the session by which it is asked what it has; a base backup can be had all the same.
must 'db3 is a synchronous standby again' await 60 settled 2
sql db1 'ALTER DATABASE postgres CONNECTION LIMIT 0'
must 'db3 is lost' crash db3
rm -r "$work/db3/data"
before=$(copies db3)
start db3
expect 'db3 is copied from a primary that refuses it' await 60 copied_since db3 "$before"
expect 'which it did all the while' [ "$(sql db1 "SELECT datconnlimit FROM pg_database WHERE datname = 'postgres'")" = 0 ]
exit "$failed"
