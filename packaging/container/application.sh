#!/bin/sh
# Creates the application's role and database, and gives the role each new password in /application/password. It runs beside every
# database server, and acts only on the primary.
#
# A comment marks the role. A role without it is somebody else's, and is never changed. The database is created only together with
# the role, so one that was dropped does not come back empty. Nor does a role that was dropped or renamed, perhaps after a leak.
set -u
# The application may be able to create functions in the schema public.
export PGOPTIONS='-c search_path=pg_catalog -c log_statement=none -c log_min_duration_statement=-1 -c client_min_messages=warning'

database=$PGMESH_APPLICATION_DATABASE owner=$PGMESH_APPLICATION_OWNER file=/application/password
mark='Managed by the pgmesh Helm chart'
say() { printf 'pgmesh-container: %s\n' "$*" >&2; }
run_psql() {
    psql -XAtq --dbname postgres --set ON_ERROR_STOP=1 --set "database=$database" --set "owner=$owner" --set "mark=$mark" "$@" 2>&1
}

create_objects() {
    run_psql <<'END'
SELECT to_regclass('pgmesh_chart.passwords') IS NOT NULL AS has_table, false AS has_existed \gset
\if :has_table
    SELECT EXISTS (SELECT FROM pgmesh_chart.passwords WHERE owner = :'owner') AS has_existed \gset
\endif
SELECT format('CREATE ROLE %I LOGIN; COMMENT ON ROLE %1$I IS %L', :'owner', :'mark' || ', incomplete')
    WHERE NOT :'has_existed' AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'owner') \gexec
SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = :'owner' AND shobj_description(oid, 'pg_authid') = :'mark' || ', incomplete') AS is_new \gset
\if :is_new
    SELECT format('CREATE DATABASE %I OWNER %I', :'database', :'owner') WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
    COMMENT ON ROLE :"owner" IS :'mark';
\endif
SELECT shobj_description(oid, 'pg_authid') FROM pg_roles WHERE rolname = :'owner';
END
}

# psql sends only the password's hash, so no log can contain the password. It asks a terminal if it has one, hence setsid.
set_password() {
    printf '%s\n%s\n' "$password" "$password" | setsid --wait psql -Xq --dbname postgres --command "\\password \"$owner\"" 2>&1
}

# A password that was changed with SQL, perhaps after a leak, must outlast a failover. So the database itself remembers which one we
# have set. A restore brings back the password of its target time, and counts as a change.
run_with_digest() { # statement about :'digest'
    run_psql <<END
CREATE SCHEMA IF NOT EXISTS pgmesh_chart;
CREATE TABLE IF NOT EXISTS pgmesh_chart.passwords (owner name PRIMARY KEY, digest text);
CREATE TABLE IF NOT EXISTS pgmesh_chart.former_passwords (digest text PRIMARY KEY);
SELECT sha256(convert_to(format('%s %s $(printf '%s' "$password" | sha256sum)', oid, pg_read_file('pgmesh.restores', 0, 65536, true)), 'UTF8')) AS digest
    FROM pg_roles WHERE rolname = :'owner' \\gset
$1;
END
}

# For the same reason, "helm rollback" does not bring back a password that the Secret had before.
apply_password() {
    found=$(run_with_digest "SELECT coalesce((SELECT 'is applied' FROM pgmesh_chart.passwords WHERE digest = :'digest'),
        (SELECT 'was replaced' FROM pgmesh_chart.former_passwords WHERE digest = :'digest'))") || { echo "$found" && return 1; }
    case $found in
        *'is applied') return 0 ;;
        *'was replaced')
            say "role \"$owner\" keeps its password, because that of the application's Secret was replaced earlier; set a new one there"
            return 0 ;;
    esac

    set_password &&
        run_with_digest "INSERT INTO pgmesh_chart.former_passwords SELECT digest FROM pgmesh_chart.passwords WHERE owner = :'owner' ON CONFLICT DO NOTHING;
            INSERT INTO pgmesh_chart.passwords VALUES (:'owner', :'digest') ON CONFLICT (owner) DO UPDATE SET digest = :'digest'" &&
        say "role \"$owner\" has the password of the application's Secret"
}

applied='' told=''
while sleep 3; do
    password=$(cat "$file" 2>/dev/null)
    [ -n "$password" ] || continue
    primary=$(curl --silent --fail --noproxy '*' --max-time 2 http://127.0.0.1:8008/primary) || continue
    # A restore begins a new timeline.
    wanted="$(printf '%s' "$primary" | jq .timeline) $password"
    [ "$wanted" != "$applied" ] || continue
    # The server's warnings come before the answer.
    if said=$(create_objects) && said=$(printf '%s\n' "$said" | sed '/^\(WARNING\|DETAIL\|HINT\): /d') && [ "$said" != "$mark" ]; then
        say "role \"$owner\" was dropped, or was not created by the chart, so its password is not changed"
        applied=$wanted
    elif [ "$said" = "$mark" ] && said=$(apply_password); then
        applied=$wanted
    elif [ "$said" != "$told" ]; then
        say "could not set up role \"$owner\" and database \"$database\", and will keep trying: $said"
        told=$said
    fi
done
