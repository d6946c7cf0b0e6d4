#include "node/pg/bootstrap/pg_passwords.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/crypto/keys.h"
#include "mesh/io/system/log.h"
#include "mesh/wire/sign.h"
#include "node/connect/pg_scram.h"
#include "node/connect/pg_tls.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { ROLES = 4, DIGEST_DIGITS = 12, DIGESTS_MAX = 32, CHECK_MS = 500, ASK_MS = 5000 };

static const char *const roles[ROLES] = {"pgmesh", "pgmesh_replication", "pgmesh_rewind", "pgmesh_observer"};

#define HISTORY_HEADING "Written by pgmesh; do not change. Password history, newest first:"

/* This query has a row for each of `roles`, in the same order.  The catalog is pg_authid or its public view. */
#define HISTORY_SQL(catalog) \
    "SELECT description AS history, rolpassword AS verifier" \
    " FROM unnest(ARRAY['pgmesh', 'pgmesh_replication', 'pgmesh_rewind', 'pgmesh_observer']) WITH ORDINALITY o(role, n)" \
    " LEFT JOIN " catalog " r ON rolname = role" \
    " LEFT JOIN pg_shdescription ON objoid = r.oid AND classoid = 'pg_authid'::regclass ORDER BY n"

/* ---- the file ------------------------------------------------------------------------------------------ */

/* The password of a role in a passfile: "*:*:*:ROLE:PASSWORD", with \: and \\; lines end as libpq takes them, CR LF too. */
static bool find_password(const char *text, const char *role, char out[static PG_PASSWORD_SIZE])
{
    for (const char *line = text; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        const char *p = line, *end = line + strcspn(line, "\n");
        while (end > line && end[-1] == '\r')
            end--;
        for (int field = 0; field < 3 && p; field++) {
            p = memchr(p, ':', (size_t)(end - p));
            p = p ? p + 1 : NULL;
        }
        size_t n = strlen(role), used = 0;
        if (!p || (size_t)(end - p) <= n || strncmp(p, role, n) != 0 || p[n] != ':')
            continue;
        for (p += n + 1; p < end && used < PG_PASSWORD_SIZE - 1; p++) {
            if (*p == '\\' && p + 1 < end)
                p++;
            out[used++] = *p;
        }
        out[used] = '\0';
        return used > 0;
    }
    return false;
}

bool pg_passwords_read(struct hand *h, const char *role, char out[static PG_PASSWORD_SIZE],
                       struct problem *err)
{
    size_t n;
    char *pass = file_read(h->config->pg_pass_file, FILE_SECRET | FILE_TEXT, 65536, &n, err);
    if (!pass)
        return false;
    out[0] = '\0';
    bool ok = find_password(pass, role, out) || pg_tls_by_certificate(h->config) ||
              problem_fact(err, "password file pg.pass has no line for role %s", role);
    explicit_bzero(pass, n);
    free(pass);
    return ok;
}

bool pg_passwords_has_all(struct hand *h)
{
    char password[PG_PASSWORD_SIZE];
    bool has_all = true;

    for (int i = 0; has_all && i < ROLES; i++)
        has_all = pg_passwords_read(h, roles[i], password, NULL);
    explicit_bzero(password, sizeof password);
    return has_all;
}

unsigned pg_passwords_compare(const char *old_text, const char *new_text)
{
    unsigned changed = 0;

    for (int i = 0; i < ROLES; i++) {
        char old[PG_PASSWORD_SIZE] = "", new[PG_PASSWORD_SIZE] = "";

        find_password(old_text, roles[i], old);
        find_password(new_text, roles[i], new);
        if (strcmp(old, new) != 0)
            changed |= 1U << i;
        explicit_bzero(old, sizeof old);
        explicit_bzero(new, sizeof new);
    }
    return changed;
}

/* ---- the history --------------------------------------------------------------------------------------- */

/* Every user of the database can read comments, so the digests depend on a secret.  The nonce in pg_control is the same
 * on all servers, and only they can read it.  It changes only with the data directory, and so with the postmaster. */
static const char *read_secret(struct hand *h, struct problem *err)
{
    static thread_local struct pg_control control;
    static thread_local pid_t known_for;

    if (known_for != 0 && known_for == h->postmaster)
        return control.nonce;

    known_for = 0;
    if (!pg_process_control(h, &control, err))
        return NULL;
    if (control.nonce[0] == '\0') {
        problem_fact(err, "pg_controldata did not show the authentication nonce");
        return NULL;
    }
    known_for = h->postmaster;
    return control.nonce;
}

/* The cluster's ID keeps the history in a restored backup from binding a new cluster. */
static void compute_digest(char out[static DIGEST_DIGITS + 1], const struct hand *h, const char *secret,
                           int role, const char *password)
{
    struct {
        char secret[PG_CONTROL_NONCE_SIZE];
        struct cluster_id cluster;
        uint8_t role;
        char password[PG_PASSWORD_SIZE];
    } input = {.cluster = h->setup.cluster, .role = (uint8_t)role};
    uint8_t hash[HASH_SIZE];
    size_t length = strlen(password);

    memcpy(input.secret, secret, strlen(secret));
    memcpy(input.password, password, length);
    sign_hash(hash, &input, sizeof input - sizeof input.password + length);
    explicit_bzero(&input, sizeof input);

    hex_put(out, hash, DIGEST_DIGITS / 2);
}

/* Returns the digest at that position, or NULL.  Only hexadecimal digits pass, because digests are copied into SQL. */
static const char *find_digest(const char *history, size_t position)
{
    size_t heading = strlen(HISTORY_HEADING), offset = heading + position * (1 + DIGEST_DIGITS) + 1;

    if (strncmp(history, HISTORY_HEADING, heading) != 0 || offset >= strlen(history))
        return NULL;
    return strspn(history + offset, "0123456789abcdef") == DIGEST_DIGITS ? history + offset : NULL;
}

static bool is_outdated(const char *history, const char *digest)
{
    const char *earlier;

    for (size_t i = 1; (earlier = find_digest(history, i)) != NULL; i++)
        if (strncmp(earlier, digest, DIGEST_DIGITS) == 0)
            return true;
    return false;
}

/* Whatever else the comment says is the owner's, and follows the history.  The empty line between them keeps
 * find_digest() from taking that text for a digest. */
static void put_history(struct text *sql, const char *role, const char *history, const char *newest)
{
    const char *earlier;
    int kept = 1;

    text_put(sql,
             "DO $$ BEGIN EXECUTE format('COMMENT ON ROLE %s IS %%L', concat_ws(E'\\n\\n', '" HISTORY_HEADING
             " %s",
             role, newest);
    for (size_t i = 0; kept < DIGESTS_MAX && (earlier = find_digest(history, i)) != NULL; i++) {
        if (strncmp(earlier, newest, DIGEST_DIGITS) == 0)
            continue;
        text_put(sql, " %.*s", DIGEST_DIGITS, earlier);
        kept++;
    }
    text_put(sql,
             "', nullif(regexp_replace(shobj_description('%s'::regrole, 'pg_authid'),"
             " '^" HISTORY_HEADING "( [0-9a-f]{%d})*[[:space:]]*', ''), ''))); END $$;\n",
             role, DIGEST_DIGITS);
}

bool pg_passwords_has_outdated(struct hand *h, PGconn *c)
{
    char password[PG_PASSWORD_SIZE], digest[DIGEST_DIGITS + 1];
    const char *outdated = NULL;
    struct problem why = {0};

    const char *secret = read_secret(h, NULL);
    if (secret == NULL)
        return h->roles.has_outdated;

    PGresult *r = pg_conn_repeat(h, c, HISTORY_SQL("pg_roles"), CHECK_MS, true);
    bool is_known = PQntuples(r) == ROLES;

    h->roles.lacks_history = false;
    for (int i = 0; is_known && i < ROLES; i++)
        h->roles.lacks_history |= find_digest(pg_conn_text(r, i, "history"), 0) == NULL;

    for (int i = 0; is_known && outdated == NULL && i < ROLES; i++) {
        if (!pg_passwords_read(h, roles[i], password, NULL))
            continue;
        compute_digest(digest, h, secret, i, password);
        if (is_outdated(pg_conn_text(r, i, "history"), digest))
            outdated = roles[i];
    }
    explicit_bzero(password, sizeof password);
    PQclear(r);

    if (outdated != NULL && !h->roles.has_outdated) {
        problem_fact(&why, "password file \"%s\" has a password for role %s that was replaced earlier",
                     h->config->pg_pass_file, outdated);
        problem_detail(&why,
                       "Logins with this file fail, unless all database servers have the same passwords.");
        problem_hint(
            &why, "Copy the current passwords from another database server, or set new ones on all servers "
                  "(docs/runbooks/stolen-key.md).");
        log_problem(LOG_LEVEL_WARNING, "roles_failed", &why);
    }

    if (is_known)
        h->roles.has_outdated = outdated != NULL;
    return h->roles.has_outdated;
}

/* ---- agreement between the servers --------------------------------------------------------------------- */

/* Returns 0, which agrees with nothing, if the passwords or the secret cannot be read.  A pod returns 0 too, because a
 * rollback of its chart changes the file on all servers without anybody's asking for the old passwords. */
static uint64_t compute_file_digest(struct hand *h)
{
    char password[PG_PASSWORD_SIZE], digests[ROLES][DIGEST_DIGITS + 1];
    uint8_t hash[HASH_SIZE];
    uint64_t digest = 0;

    const char *secret = getenv("PGMESH_POD") == NULL ? read_secret(h, NULL) : NULL;
    int n = 0;
    for (; secret != NULL && n < ROLES && pg_passwords_read(h, roles[n], password, NULL); n++)
        compute_digest(digests[n], h, secret, n, password);
    explicit_bzero(password, sizeof password);
    if (n < ROLES)
        return 0;

    sign_hash(hash, digests, sizeof digests);
    for (int i = 0; i < DIGEST_DIGITS / 2; i++)
        digest = digest << 8 | hash[i];
    return digest;
}

uint64_t pg_passwords_announce(struct hand *h)
{
    uint64_t digest = compute_file_digest(h);

    hand_edit(h);
    h->sample.passwords_digest = digest;
    pthread_mutex_unlock(&h->lock);
    return digest;
}

/* ---- setting passwords --------------------------------------------------------------------------------- */

/* Only the SCRAM verifier is sent, because statements can appear in the log and in pg_stat_activity. */
static bool put_password(struct text *sql, PGconn *c, const char *role, const char *password,
                         struct problem *err)
{
    if (*password == '\0') {
        text_put(sql, "ALTER ROLE %s PASSWORD NULL;\n", role);
        return true;
    }

    char *verifier = PQencryptPasswordConn(c, password, role, "scram-sha-256");
    if (verifier == NULL)
        return problem_fact(err, "the password of %s in pg.pass is invalid", role);
    text_put(sql, "ALTER ROLE %s PASSWORD '%s';\n", role, verifier);
    PQfreemem(verifier);
    return true;
}

static void warn_of_return(const char *role)
{
    struct problem why = {0};

    problem_fact(&why, "setting a password for role %s that was replaced earlier", role);
    problem_detail(&why, "The password files of all database servers have it again.");
    problem_hint(
        &why, "If that password may have leaked, set new ones on all servers (docs/runbooks/stolen-key.md).");
    log_problem(LOG_LEVEL_WARNING, "password_returned", &why);
}

bool pg_passwords_put_sql(struct hand *h, PGconn *c, struct text *sql, struct problem *err)
{
    char password[PG_PASSWORD_SIZE], digest[DIGEST_DIGITS + 1], why[200] = "timed out waiting for a response";

    const char *secret = read_secret(h, err);
    if (secret == NULL)
        return false;

    /* The other servers must know of a new password before it is set, or they could agree on the old one. */
    uint64_t file_digest = pg_passwords_announce(h);
    bool is_agreed = file_digest != 0 && file_digest == h->goal.agreed_passwords;

    PGresult *r = pg_conn_query(h, c, HISTORY_SQL("pg_authid"), ASK_MS, true);
    bool ok = pg_conn_result(h, r, why, sizeof why) == PG_CONN_OK ||
              problem_fact(err, "could not read the roles: %s", why);

    for (int i = 0; ok && i < ROLES; i++) {
        const char *history = pg_conn_text(r, i, "history");

        ok = pg_passwords_read(h, roles[i], password, err);
        if (!ok)
            break;
        compute_digest(digest, h, secret, i, password);

        /* An earlier password may be in force again, because a primary of version 0.5 keeps no history. */
        bool is_edited = h->roles.edited & (1U << i);
        bool returns = is_outdated(history, digest) && !is_edited &&
                       !pg_scram_matches(pg_conn_text(r, i, "verifier"), password);
        if (returns && !is_agreed)
            continue;
        if (returns)
            warn_of_return(roles[i]);

        ok = put_password(sql, c, roles[i], password, err);
        put_history(sql, roles[i], history, digest);
    }

    explicit_bzero(password, sizeof password);
    PQclear(r);
    return ok;
}
