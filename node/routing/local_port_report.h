/* local_port_report.h: turns the forwarder's reports into log events and metrics. */
#ifndef PGMESH_NODE_ROUTING_LOCAL_PORT_REPORT_H
#define PGMESH_NODE_ROUTING_LOCAL_PORT_REPORT_H

#include "mesh/io/cluster/folder.h"
#include "mesh/io/system/file_writer.h"
#include "node/port/protocol.h"

/* Logs what has changed since the report before. */
void port_report_log(const struct port_report *was, const struct port_report *r, const struct config *c);
/* Returns for how many milliseconds it has been unknown whether the standbys keep up. */
uint64_t port_report_count_staleness(const struct port_report *r);
/* Application hosts run no HTTP server, so the metrics go to STATE/port.prom, for node_exporter's textfile collector. */
struct file_writer *port_report_open_metrics(const struct folder *f);
void port_report_write_metrics(struct file_writer *writer, const char *cluster, const struct port_report *r,
                               bool has_news);

#endif
