#include "mesh/io/util/conninfo.h"

#include "mesh/io/util/text.h"

#include <assert.h>

static void put_list(struct text *t, const struct address *hosts, int n, bool ports)
{
    for (int i = 0; i < n; i++) {
        const char *comma = i ? "," : "";
        if (ports)
            text_put(t, "%s%u", comma, hosts[i].port);
        else
            text_put(t, "%s%s", comma, hosts[i].host);
    }
}

/* connect_timeout has a floor of 2 s and counts for each host; keepalives and tcp_user_timeout end a connection whose
 * server is gone without a word.  Linux also counts the time in which a healthy server accepts no data, as
 * during a COPY that waits for a lock, so the timeout must not be short. */
static void put_settings(struct text *t, const char *attrs, const char *between)
{
    text_put(t,
             "target_session_attrs=%s%sconnect_timeout=2%skeepalives_idle=1%skeepalives_interval=1%s"
             "keepalives_count=3%stcp_user_timeout=10000",
             attrs, between, between, between, between, between);
}

size_t conninfo_print(char out[static CONNINFO_SIZE], enum conninfo_format f, enum conninfo_want want,
                      const struct address *hosts, int n)
{
    struct text t = {out, CONNINFO_SIZE, 0};
    const char *attrs = want == CONNINFO_READ_WRITE ? "read-write" : "prefer-standby";
    char address[ADDRESS_TEXT_SIZE];
    assert(n >= 1 && n <= CONNINFO_HOSTS_MAX);
    switch (f) {
    case CONNINFO_KEYWORDS:
        text_put(&t, "host=");
        put_list(&t, hosts, n, false);
        text_put(&t, " port=");
        put_list(&t, hosts, n, true);
        text_put(&t, " ");
        put_settings(&t, attrs, " ");
        text_put(&t, "\n");
        break;
    case CONNINFO_URI:
        text_put(&t, "postgresql://");
        for (int i = 0; i < n; i++)
            text_put(&t, "%s%s", i ? "," : "", address_print(address, &hosts[i]));
        text_put(&t, "/?");
        put_settings(&t, attrs, "&");
        text_put(&t, "\n");
        break;
    case CONNINFO_HOST:
        for (int i = 0; i < n; i++)
            text_put(&t, "%s\n", hosts[i].host);
        break;
    case CONNINFO_ENV:
        text_put(&t, "PGHOST=");
        put_list(&t, hosts, n, false);
        text_put(&t, "\nPGPORT=");
        put_list(&t, hosts, n, true);
        text_put(&t, "\nPGTARGETSESSIONATTRS=%s\nPGCONNECT_TIMEOUT=2\n", attrs);
        break;
    }
    assert(text_length(&t) > 0);
    return t.used;
}
