#include "node/pg/settings/pg_tls_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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

    uint64_t sum = (s.st_ino * 31 + (uint64_t)s.st_size) * 1000003 + (uint64_t)s.st_mtim.tv_sec;
    sum = sum * 1000003 + (uint64_t)s.st_mtim.tv_nsec;
    return ((sum * 1000003 + s.st_mode) * 1000003 + s.st_uid) * 1000003 + s.st_gid;
}

static bool ends_soon(int64_t until)
{
    return until != 0 && until - (int64_t)time(NULL) < SOON;
}

static uint64_t judge_expiry(const struct hand *h, int64_t until)
{
    if (!ends_soon(until))
        return 0;
    /* In the other modes, nobody is known to verify the certificate. */
    bool fails = h->config->pg_tls == CONFIG_TLS_VERIFY && until < (int64_t)time(NULL);
    return PREFLIGHT_CERTIFICATE | (fails ? PREFLIGHT_CERTIFICATE_EXPIRED : 0);
}

/* The worker rewrites pgmesh.conf, so that nobody's reload loads a refused certificate. */
static void set_refused(struct hand *h, struct pg_tls_watch *w, uint64_t files)
{
    w->refused = files;
    if (atomic_exchange(&h->certificate_refused, files != 0) != (files != 0))
        atomic_store(&h->conf_news, true);
}

void pg_tls_watch_resume(struct hand *h)
{
    char *conf = h->postmaster ? pg_config_read_file(h, "pgmesh.conf", NULL) : NULL;

    atomic_store(&h->certificate_refused, conf != NULL && strstr(conf, PG_CONFIG_TLS_BLOCKED) != NULL);
    free(conf);
}

/* Reloads PostgreSQL when its certificate files have changed.  Certificate and key are replaced one after the
 * other, so this waits until PostgreSQL can load them; if that lasts, the dry run of pg_config_watch.h reports why.
 * A certificate that the other servers would reject is reported, and checked again each time, because it may merely
 * not be valid yet.  Returns true if the files are new and PostgreSQL uses them. */
static bool take_renewed(struct hand *h, struct pg_tls_watch *w, const struct pg_tls_files *f)
{
    struct problem why = {0};
    const struct config *c = h->config;
    uint64_t before = w->seen, now = sum_of(f->cert) * 11 + sum_of(f->key) * 7 + sum_of(f->client_ca) * 5 +
                                     sum_of(c->pg_tls_cert) * 3 + sum_of(c->pg_tls_ca);

    if (w->first == 0)
        w->first = now;
    atomic_store(&h->tls_files, now - w->first);

    /* The old files are loaded again if they return, because a reload may have replaced them meanwhile. */
    if (now == before && w->refused == 0)
        return false;
    if (before && !(pg_tls_cert_fits(f->cert, f->key, NULL) && pg_tls_check_server_key(h, f->key)))
        return false;

    /* The first files that we see are checked too, because the server may be running with older ones. */
    if (c->pg_tls == CONFIG_TLS_VERIFY && !pg_tls_check_server(h, f->cert, &why)) {
        if (now != w->refused)
            log_problem(LOG_LEVEL_ERROR, "certificate_refused", &why);
        set_refused(h, w, now);
        return false;
    }

    w->seen = now;
    set_refused(h, w, 0);
    if (!before)
        return true;
    log_event(LOG_LEVEL_INFO, "certificate_renewed", "reloading PostgreSQL's certificate \"%s\"", f->cert);
    atomic_store(&h->reload, true);
    return true;
}

static void keep_earlier(struct pg_tls_watch *w, int64_t until, const char *file)
{
    if (until == 0 || (w->until != 0 && w->until <= until))
        return;
    w->until = until;
    snprintf(w->file, sizeof w->file, "%s", file);
}

static void find_first_expiry(const struct config *c, struct pg_tls_watch *w, const struct pg_tls_files *f)
{
    w->until = 0;
    keep_earlier(w, pg_tls_cert_find_end(f->cert, ""), f->cert);
    keep_earlier(w, pg_tls_cert_find_last_end(f->client_ca), f->client_ca);
    if (c->pg_tls == CONFIG_TLS_VERIFY)
        keep_earlier(w, pg_tls_cert_find_end(f->cert, c->pg_tls_ca), c->pg_tls_ca);
    if (pg_tls_by_certificate(c)) {
        keep_earlier(w, pg_tls_cert_find_end(c->pg_tls_cert, ""), c->pg_tls_cert);
        keep_earlier(w, pg_tls_cert_find_end(c->pg_tls_cert, f->client_ca), f->client_ca);
    }
}

void pg_tls_watch_name_files(const struct hand *h, struct pg_tls_watch *w, const char *cert, const char *key,
                             const char *client_ca)
{
    struct pg_tls_files *f = &w->files;
    const char *data_dir = h->config->data_dir;
    w->is_known = true;
    f->client_ca[0] = '\0';

    /* pgmesh's self-signed certificate needs no watching: it is new at each start, and is never verified. */
    bool owners = cert[0] && strcmp(cert, PG_CONFIG_PEM) != 0;
    if (!owners || !file_path(f->cert, data_dir, cert) || !file_path(f->key, data_dir, key) ||
        (client_ca[0] && !file_path(f->client_ca, data_dir, client_ca)))
        f->cert[0] = '\0';
}

uint64_t pg_tls_watch(struct hand *h, struct pg_tls_watch *w)
{
    char when[CLOCK_TEXT_SIZE];
    const struct config *c = h->config;
    w->lacks_app = false;
    if (w->files.cert[0] == '\0') {
        set_refused(h, w, 0);
        w->until = 0;
        return 0;
    }

    hand_files_as_postgres(h, true);
    if (take_renewed(h, w, &w->files) || w->until == 0)
        find_first_expiry(c, w, &w->files);
    if (c->pg_tls == CONFIG_TLS_VERIFY && w->until != 0)
        w->lacks_app = !pg_tls_check_applications(h, w->files.cert, NULL);
    hand_files_as_postgres(h, false);

    if (ends_soon(w->until) && w->told_until != w->until) {
        log_event(LOG_LEVEL_WARNING, "certificate_ends",
                  "certificate \"%s\" expires on %.10s and must be renewed", w->file,
                  clock_print(when, w->until * 1000000));
        w->told_until = w->until;
    }
    return judge_expiry(h, w->until) | (w->until != 0 && w->refused != 0 ? PREFLIGHT_CERTIFICATE_REFUSED : 0);
}
