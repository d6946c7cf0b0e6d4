#!/usr/bin/env bash
# A cluster of Debian 12's PostgreSQL 15 is upgraded to Debian 13's 17, on Debian 13: the test of major upgrades, and the runbook as it is
# written. To be run there, where 15 comes from Debian 12's own suite:
#
#     tests/suite.sh trixie tests/live/upgrade/from_debian_12.sh
set -euo pipefail
cd "$(dirname "$0")/../../.."
list=/etc/apt/sources.list.d/pgmesh-bookworm.list

. /etc/os-release
[ "${VERSION_CODENAME:-}" = trixie ] || { echo 'from_debian_12: this is not Debian 13; tests/suite.sh trixie makes one' >&2; exit 2; }
export DEBIAN_FRONTEND=noninteractive
packaging/install-deps.sh live
if [ ! -x /usr/lib/postgresql/15/bin/pg_upgrade ]; then
    # The server alone: everything else stays Debian 13's.
    sed -n 's/^deb \(.*\) trixie main.*/deb \1 bookworm main/p' /etc/apt/sources.list >"$list"
    printf 'Package: *\nPin: release n=bookworm\nPin-Priority: 100\n' >/etc/apt/preferences.d/pgmesh-bookworm
    mkdir -p /etc/postgresql-common
    printf 'create_main_cluster = false\n' >/etc/postgresql-common/createcluster.conf
    apt-get -qq update
    apt-get -qq install --yes --no-install-recommends postgresql-15 >/dev/null
fi
make -j"$(getconf _NPROCESSORS_ONLN)" all live-build
export PG_BIN=/usr/lib/postgresql/15/bin PG_NEW_BIN=/usr/lib/postgresql/17/bin
failed=0
# That of disks looks at processes in mount namespaces of their own, which cannot be told apart from within such a root.
tests/lib/patience.sh 600 tests/live/upgrade/test_major_upgrade.sh || failed=1
tests/live/runbooks.sh major-upgrade || failed=1
exit "$failed"
