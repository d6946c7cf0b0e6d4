#!/usr/bin/env bash
# The faults in which PostgreSQL or the disk disobeys, each alone, under transactions whose history is checked.
# LONG
# LIMIT: 300
"$(dirname "$0")/../programs/list_append.py" self-test || exit
exec "$(dirname "$0")/../life.sh" --each --no-load --no-pooler --faults \
    alter-system,void-reload-crash,promoted-by-hand,unreadable-wal-crash,volume-rolled-back,catalog-lock-crash
