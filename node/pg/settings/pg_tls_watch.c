#include "node/pg/settings/pg_tls_watch.h"

#include <sys/stat.h>
#include <time.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/connect/pg_tls.h"
#include "node/connect/pg_tls_cert.h"
#include "node/pg/settings/pg_tls_check.h"

enum { DAY = 86400, SOON = 21 * DAY };

static uint64_t sum_of(const char *path)
{
    struct stat s;
    if (stat(path, &s) < 0)
        return 1;
    return ((s.st_ino * 31 + (uint64_t)s.st_size) * 1000003 + (uint64_t)s.st_mtim.tv_sec) * 1000003 +
           (uint64_t)s.st_mtim.tv_nsec;
}

bool pg_tls_ends_soon(int64_t until)
{
    return until != 0 && until - (int64_t)time(NULL) < SOON;
}

/* Certificate and key are replaced one after the other: PostgreSQL is told once they fit.  One that no other database would take is told to
 * people instead: the server goes on with the former. */
static void take_renewed(struct hand *h, struct pg_tls_watch *w, const char *cert, const char *key)
{
    struct problem why = {0};
    uint64_t now = sum_of(cert) * 7 + sum_of(key) * 5 + sum_of(h->config->pg_tls_ca);
    if (now == w->seen || (w->seen && !pg_tls_cert_fits(cert, key, NULL)))
        return;
    if (w->seen && !pg_tls_check_server(h, cert, &why)) {
        log_problem(LOG_LEVEL_ERROR, "certificate_refused", &why);
    } else if (w->seen) {
        log_event(LOG_LEVEL_INFO, "certificate_renewed", "reloading PostgreSQL's certificate \"%s\"", cert);
        atomic_store(&h->reload, true);
    }
    w->seen = now;
}

static int64_t find_earlier_expiry(int64_t until, const char *path, const char **which)
{
    struct pg_tls_cert c;
    if (!pg_tls_cert_read(&c, path, NULL) || (until && c.until >= until))
        return until;
    *which = path;
    return c.until;
}

int64_t pg_tls_watch(struct hand *h, struct pg_tls_watch *w, const char *cert, const char *key)
{
    char server[FILE_PATH_SIZE], secret[FILE_PATH_SIZE], when[CLOCK_TEXT_SIZE];
    const struct config *c = h->config;
    const char *which = "";
    if (c->pg_tls != CONFIG_TLS_VERIFY || !cert[0] || !file_path(server, c->data_dir, cert) ||
        !file_path(secret, c->data_dir, key)) {
        w->lacks_app = false;
        return 0;
    }
    hand_files_as_postgres(h, true);
    take_renewed(h, w, server, secret);
    struct problem unused = {0};
    int64_t until = find_earlier_expiry(0, server, &which);
    w->lacks_app = until != 0 && !pg_tls_check_applications(h, server, &unused);
    if (pg_tls_by_certificate(c))
        until = find_earlier_expiry(until, c->pg_tls_cert, &which);
    hand_files_as_postgres(h, false);
    if (pg_tls_ends_soon(until) && w->told_until != until) {
        log_event(LOG_LEVEL_WARNING, "certificate_ends",
                  "certificate \"%s\" expires on %.10s and must be renewed", which,
                  clock_print(when, until * 1000000));
        w->told_until = until;
    }
    return until;
}
