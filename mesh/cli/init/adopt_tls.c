/* adopt_tls.c: for which of the other servers the certificate of an adopted server is not valid. */
#include "mesh/cli/init/adopt.h"

#include <string.h>

#include "mesh/cli/common/output.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"

enum match { MATCH_UNKNOWN, MATCH_NO, MATCH_YES };

/* The command-line tool does not link OpenSSL, so it asks the program.  Older versions of that exit with 0 in either
 * case. */
static enum match ask_openssl(const char *cert, const char *option, const char *host)
{
    char answer[512] = "";
    const char *args[] = {"x509", "-noout", "-in", cert, option, host, NULL};
    struct run r = {.program = "openssl",
                    .args = args,
                    .timeout_ms = 10000,
                    .output = {.at = answer, .size = sizeof answer}};
    run_program(&r);
    if (strstr(answer, " does match ") != NULL)
        return MATCH_YES;
    return strstr(answer, " does NOT match ") != NULL ? MATCH_NO : MATCH_UNKNOWN;
}

/* libpq compares a numeric address with the certificate's host names, too. */
static enum match match_host(const char *cert, const char *host)
{
    if (address_is_ip(host) && ask_openssl(cert, "-checkip", host) == MATCH_YES)
        return MATCH_YES;
    return ask_openssl(cert, "-checkhost", host);
}

static const char *find_application_host(const struct plan_member *m)
{
    if (m->has_app)
        return m->app.host;
    return m->n_pg > 0 ? m->pg[0].host : m->mesh[0].host;
}

const char *adopt_tls_note(const struct plan *p, const struct plan_member *primary, const char *data_dir,
                           const char *ssl, const char *cert)
{
    char path[FILE_PATH_SIZE], others[160] = "";
    struct text names = {others, sizeof others, 0};
    bool certain = true;

    if (ssl == NULL || !pgconf_is_same_value(ssl, "on"))
        return "Replication will not be encrypted, because ssl is off. To encrypt it, run \"pgmesh set ssl=on\" "
               "before the standbys join.";
    if (!file_path(path, data_dir, cert != NULL ? cert : "server.crt") || extra_files_is_everywhere(path))
        return NULL;

    for (const struct plan_member *m = p->members; m < p->members + p->n_members; m++) {
        if (m == primary || m->role != ROLE_DATABASE)
            continue;
        enum match match = match_host(path, find_application_host(m));
        certain = certain && match != MATCH_UNKNOWN;
        if (match != MATCH_YES)
            text_put(&names, "%s%s (%s)", names.used > 0 ? ", " : "", m->name, find_application_host(m));
    }

    if (names.used == 0)
        return NULL;
    return text(
        "The certificate %s %s. Clients that connect to these addresses with sslmode=verify-full will "
        "fail after a failover. Give each server its own certificate (docs/security/tls.md). A standby that "
        "already runs with one keeps it.",
        certain ? "does not match" : "may not match", others);
}
