#include "mesh/wire/stop_risk.h"

#include <stddef.h>

#include "policy/finding.h"

static const struct stop_risk risks[] = {
    {PREFLIGHT_CONFIGURATION, "would not start again with its current configuration",
     "Correct what \"configuration_refused\" in its log reports."},
    {PREFLIGHT_CERTIFICATE_REFUSED, "would load a TLS certificate that the other servers reject",
     "Correct what \"certificate_refused\" in its log reports."},
    {PREFLIGHT_CERTIFICATE_EXPIRED,
     "would lose its connections while the primary's TLS certificate is expired",
     "Renew the certificate, which needs no restart."},
};

static bool is_in_trouble(const struct stop_subject *server)
{
    uint64_t troubles = PREFLIGHT_UNHEALTHY | PREFLIGHT_SICK | PREFLIGHT_DISK_FULL | PREFLIGHT_WAL_DISTRUSTED;

    /* A refused certificate does no harm until it is loaded. */
    return !server->works || (server->findings & troubles & ~(uint64_t)PREFLIGHT_CERTIFICATE_REFUSED);
}

const struct stop_risk *stop_risk_find(const struct stop_subject *server, enum stop_purpose purpose)
{
    /* A stopped server has nothing to lose, and its findings may be out of date. */
    if (!server->runs || (purpose == STOP_TO_REPLACE && is_in_trouble(server)))
        return NULL;

    /* Open connections outlive the primary's certificate, but cannot be opened again. */
    uint64_t findings = server->findings & ~(uint64_t)PREFLIGHT_CERTIFICATE_EXPIRED;
    if (server->works)
        findings |= server->primary_findings & PREFLIGHT_CERTIFICATE_EXPIRED;

    for (size_t i = 0; i < sizeof risks / sizeof *risks; i++)
        if (findings & risks[i].finding)
            return &risks[i];
    return NULL;
}
