/* local_port_report.c: see local_port_report.h. */
#include "node/routing/local_port_report.h"

#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void port_report_log(const struct port_report *was, const struct port_report *r, const struct config *c)
{
    if (was->kind == 0 && c->local_port_max_staleness_ms != 0 && !r->knows_staleness)
        log_event(LOG_LEVEL_WARNING, "option_ignored",
                  "local_port_max_staleness has no effect until you replace the old forwarder with "
                  "\"systemctl stop 'pgmesh-port@*'\", which closes its connections");
    if (was->kind == 0 && r->max_connections < c->local_port_max_connections)
        log_event(LOG_LEVEL_WARNING, "port_limited",
                  "the limit on open files allows only %u connections to the local port", r->max_connections);

    /* The first report may count events from before this agent started. */
    if (was->kind == 0)
        return;

    if (r->resets > was->resets)
        log_event(LOG_LEVEL_INFO, "port_reset",
                  "reset %" PRIu64
                  " connections to servers that are unreachable, or no longer the primary or "
                  "a usable standby",
                  r->resets - was->resets);
    if (r->refused_unavailable > was->refused_unavailable)
        log_event(LOG_LEVEL_WARNING, "port_refused",
                  "refused %" PRIu64 " connections: no server was available",
                  r->refused_unavailable - was->refused_unavailable);
    if (r->refused_full > was->refused_full)
        log_event(LOG_LEVEL_WARNING, "port_refused",
                  "refused %" PRIu64 " connections: the local port allows only %u at a time",
                  r->refused_full - was->refused_full, r->max_connections);

    if (r->drained && !was->drained)
        log_event(LOG_LEVEL_INFO, "port_drained",
                  "no transaction is running through the local port, so the switchover can proceed");
    if ((r->outage_term != was->outage_term || r->outage_ms != was->outage_ms) && r->outage_term != 0)
        log_event(LOG_LEVEL_INFO, "port_outage",
                  "applications on this host had no primary for %" PRIu64 " ms before term %" PRIu64,
                  r->outage_ms, r->outage_term);
}

uint64_t port_report_count_staleness(const struct port_report *r)
{
    return r->stale_since != 0 ? (uint64_t)(clock_ms() - r->stale_since) : 0;
}

static void put_metric(FILE *out, const char *cluster, const char *name, const char *type, const char *help,
                       double value)
{
    fprintf(out, "# HELP %s %s\n# TYPE %s %s\n%s{cluster=\"%s\"} %.15g\n", name, help, name, type, name,
            cluster, value);
}

/* A failed write is not repeated, because the next report brings newer figures. */
static bool write_metrics_file(void *state_dir, const void *text, size_t size)
{
    char path[FILE_PATH_SIZE];
    if (file_path(path, state_dir, "port.prom"))
        file_replace_at_once(path, text, size, 0644, NULL);
    return true;
}

struct file_writer *port_report_open_metrics(const struct folder *f)
{
    return file_writer_open(write_metrics_file, (void *)f->config.state_dir, f->cluster.name,
                            f->config.member);
}

void port_report_write_metrics(struct file_writer *writer, const char *cluster, const struct port_report *r,
                               bool has_news)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return;

    put_metric(out, cluster, "pgmesh_port_connections", "gauge", "Open client connections to the local port.",
               r->connections);
    put_metric(out, cluster, "pgmesh_port_max_connections", "gauge",
               "Maximum number of client connections to the "
               "local port.",
               r->max_connections);
    put_metric(out, cluster, "pgmesh_port_waiting", "gauge", "New connections that are waiting for a server.",
               r->waiting);
    put_metric(out, cluster, "pgmesh_port_accepted_total", "counter",
               "Client connections received, including refused ones.", (double)r->accepted);
    put_metric(
        out, cluster, "pgmesh_port_resets_total", "counter",
        "Connections closed because their server was unreachable, or no longer the primary or a usable standby.",
        (double)r->resets);
    put_metric(out, cluster, "pgmesh_port_refused_unavailable_total", "counter",
               "Connections refused because no server was available.", (double)r->refused_unavailable);
    put_metric(out, cluster, "pgmesh_port_refused_full_total", "counter",
               "Connections refused because of local_port_max_connections.", (double)r->refused_full);
    put_metric(out, cluster, "pgmesh_port_has_news", "gauge",
               "Whether a relay or a member tells this host which server is the primary.", has_news);
    if (r->knows_staleness)
        put_metric(out, cluster, "pgmesh_port_freshness_unknown_seconds", "gauge",
                   "For how long this host has not known whether the standbys keep up.",
                   (double)port_report_count_staleness(r) / 1000);
    if (r->outage_term != 0)
        put_metric(out, cluster, "pgmesh_port_last_outage_seconds", "gauge",
                   "Duration of the last outage that applications on this host saw.",
                   (double)r->outage_ms / 1000);

    if (fclose(out) == 0)
        file_writer_submit(writer, text, size);
    free(text);
}
