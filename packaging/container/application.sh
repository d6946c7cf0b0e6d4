#!/bin/sh
# Creates the application's role and database, and keeps the role's password equal to /application/password. It runs beside every
# database server, and acts only on the primary.
#
# A comment marks the role. A role without it is somebody else's, and is never changed. The database is created only together with
# the role, so one that was dropped does not come back empty.
set -u
# The application may be able to create functions in the schema public.
export PGOPTIONS='-c search_path=pg_catalog'

database=$PGMESH_APPLICATION_DATABASE owner=$PGMESH_APPLICATION_OWNER file=/application/password
mark='Managed by the pgmesh Helm chart'
say() { printf 'pgmesh-container: %s\n' "$*" >&2; }
run_psql() {
    psql -XAtq --dbname postgres --set ON_ERROR_STOP=1 --set "database=$database" --set "owner=$owner" --set "mark=$mark" "$@" 2>&1
}

create_objects() {
    run_psql <<'END'
SELECT format('CREATE ROLE %I LOGIN; COMMENT ON ROLE %1$I IS %L', :'owner', :'mark' || ', incomplete')
    WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'owner') \gexec
SELECT shobj_description(oid, 'pg_authid') IS NOT DISTINCT FROM :'mark' || ', incomplete' AS is_new FROM pg_roles WHERE rolname = :'owner' \gset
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

applied='' told=''
while sleep 3; do
    password=$(cat "$file" 2>/dev/null)
    [ -n "$password" ] || continue
    primary=$(curl --silent --fail --noproxy '*' --max-time 2 http://127.0.0.1:8008/primary) || continue
    # A restore brings back the password of its target time, and begins a new timeline.
    wanted="$(printf '%s' "$primary" | jq .timeline) $password"
    [ "$wanted" != "$applied" ] || continue
    # The server's warnings come before the answer.
    if said=$(create_objects) && said=$(printf '%s\n' "$said" | sed '/^\(WARNING\|DETAIL\|HINT\): /d') && [ "$said" != "$mark" ]; then
        say "role \"$owner\" was not created by the chart, so its password is not changed"
        applied=$wanted
    elif [ "$said" = "$mark" ] && said=$(set_password); then
        say "role \"$owner\" has the password of the application's Secret"
        applied=$wanted
    elif [ "$said" != "$told" ]; then
        say "could not set up role \"$owner\" and database \"$database\", and will keep trying: $said"
        told=$said
    fi
done
