#!/usr/bin/env bash
# Every cell of the manual's tables "One sick member" and "After a repair" is true.
# CELLS selects some, as in CELLS='standby/.*/hung'.
# With KEEP_WAL=256MB, the witness that gets sick keeps a log of that size on its state disk.
# MODE=async and MODE=sites2 run the table in async mode, and under "sites 2".
# DEEP
# DIVIDED
# LIMIT: 5400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/sickness.sh"
live_begin sick_table
run_cells "${CELLS:-[a-z/-]*}"
if [ "$MODE" = async ]; then prove --allow-loss; else prove; fi # Each cell crashes a primary.
