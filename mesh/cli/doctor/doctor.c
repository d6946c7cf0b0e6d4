/* doctor.c: pgmesh doctor: what is not as it should be, each with what to do about it. */
#include "mesh/cli/doctor/doctor.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/timex.h>
#include <unistd.h>

#include "mesh/cli/status/ready.h"
#include "mesh/cli/common/status_host.h"
#include "mesh/cli/spec/voters.h"
#include "mesh/io/client/pod_advice.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/lookup.h"
#include "mesh/io/system/json_fields.h"

enum { CONNECT_MS = 2000, TARGETS_MAX = 128 };

/* ---- the network ------------------------------------------------------------------------------------------------------ */

struct target {
    const char *member, *what, *address; /* "mesh" or "PostgreSQL" */
    int fd, error;                       /* error -1: no answer yet */
    const char *unresolved; /* why its name could not be resolved; NULL: it could */
};

static void target_dial(struct target *t)
{
    struct address at;
    struct sockaddr_storage to;
    t->fd = -1;
    t->error = EINVAL;
    if (!address_parse(&at, t->address, strlen(t->address), false))
        return;
    struct ip_list ips;
    bool named = address_is_name(at.host);
    t->unresolved = named ? lookup_wait(at.host, CONNECT_MS, &ips) : NULL;
    socklen_t size = t->unresolved ? 0 : address_to_socket(&to, named ? ips.of[0] : at.host, at.port);
    if (size == 0)
        return;
    t->fd = socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    t->error = t->fd >= 0 && connect(t->fd, (struct sockaddr *)&to, size) == 0 ? 0 : errno;
    if (t->error == EINPROGRESS)
        t->error = -1;
}

static void targets_wait(struct target *targets, int n)
{
    struct pollfd fds[TARGETS_MAX];
    long long since = clock_ms();
    for (int open = n; open > 0 && clock_ms() - since < CONNECT_MS;) {
        for (int i = 0; i < n; i++)
            fds[i] = (struct pollfd){.fd = targets[i].error == -1 ? targets[i].fd : -1, .events = POLLOUT};
        if (poll(fds, (nfds_t)n, (int)(CONNECT_MS - (clock_ms() - since))) < 0)
            break;
        open = 0;
        for (int i = 0; i < n; i++) {
            socklen_t size = sizeof targets[i].error;
            if (fds[i].revents != 0 && getsockopt(fds[i].fd, SOL_SOCKET, SO_ERROR, &targets[i].error, &size) != 0)
                targets[i].error = errno;
            open += targets[i].error == -1;
        }
    }
}

static void target_tell(struct doctor *d, const struct target *t)
{
    if (t->fd >= 0)
        close(t->fd);
    if (t->unresolved)
        doctor_say(d, "network", FINDING_BAD,
                   text("%s: could not resolve the host name in %s: %s", t->member, t->address, t->unresolved),
                   "Members keep using the last address that worked. Check the name server.");
    else if (t->error == 0)
        doctor_say(d, "network", FINDING_GOOD,
                   text("%s: %s at %s accepts connections", t->member, t->what, t->address), NULL);
    else
        doctor_say(d, "network", FINDING_BAD,
                   text("%s: could not connect to %s at %s: %s", t->member, t->what, t->address,
                        t->error == -1 ? "no answer" : strerror(t->error)),
                   t->error == ECONNREFUSED
                       ? "The host is reachable, but nothing is listening. Check that the member is "
                         "running and is configured to listen on this address."
                       : "Check routes and firewalls between the two hosts, in both directions.");
}

static void check_network(struct doctor *d)
{
    static struct target targets[TARGETS_MAX];
    int n = 0;
    for (int i = 0; i < d->view.n; i++) {
        const struct view_member *m = &d->view.members[i];
        size_t k;
        json_t *one;
        json_array_foreach((json_t *)m->addresses, k, one) if (n < TARGETS_MAX && json_is_string(one))
            targets[n++] =
                (struct target){.member = m->name, .what = "pgmesh", .address = json_string_value(one)};
        if (n < TARGETS_MAX && *FIELD_TEXT(m->json, pg_address) != '\0')
            targets[n++] = (struct target){
                .member = m->name, .what = "PostgreSQL", .address = FIELD_TEXT(m->json, pg_address)};
    }
    for (int i = 0; i < n; i++)
        target_dial(&targets[i]);
    targets_wait(targets, n);
    for (int i = 0; i < n; i++)
        target_tell(d, &targets[i]);
}

/* ---- the clock -------------------------------------------------------------------------------------------------------- */

static void check_clock(struct doctor *d)
{
    enum { RATE_PPM = 400 };
    struct timex t = {.modes = 0};
    int state = adjtimex(&t);
    double ppm = (double)t.freq / 65536;
    if (state < 0) {
        doctor_say(d, "clock", FINDING_NOTE, "the kernel does not report whether its clock is synchronized", NULL);
        return;
    }
    if (state == TIME_ERROR || (t.status & STA_UNSYNC))
        doctor_say(
            d, "clock", FINDING_WARN, "this host's clock is not synchronized",
            text("Failover does not depend on the time of day, but timestamps in the logs and journals of "
                 "different hosts will not match. Run chrony or another NTP client%s.",
                 d->is_pod && d->host ? " on this pod's node" : ""));
    else
        doctor_say(
            d, "clock", FINDING_GOOD,
            text("the clock is synchronized to within %.1f ms, according to the kernel", (double)t.maxerror / 1000),
            NULL);
    if (ppm > RATE_PPM || ppm < -RATE_PPM)
        doctor_say(d, "clock", FINDING_WARN, text("the kernel is correcting a clock drift of %.0f ppm", ppm),
                   "Leases tolerate a drift of 1 % (10000 ppm) between two hosts. A correction this large "
                   "suggests that the clock is faulty. Check this host's clock source and NTP client.");
}

/* ---- what the member says ------------------------------------------------------------------------------------------------ */

/* A member whose certificate has ended goes on, and does not start again. */
static void check_certificates(struct doctor *d)
{
    for (int i = 0; i < d->view.n; i++) {
        const struct view_member *m = &d->view.members[i];
        long long days = (m->expires_us - clock_wall_us()) / VIEW_DAY_US;
        if (m->expires_us >= 0 && days < VIEW_EXPIRY_DAYS)
            doctor_say(d, "member", m->expires_us < clock_wall_us() ? FINDING_BAD : FINDING_WARN,
                       m->expires_us < clock_wall_us() ? text("the certificate of %s has expired", m->name)
                                                       : text("the certificate of %s expires in %lld day%s",
                                                              m->name, days, days == 1 ? "" : "s"),
                       "This certificate proves membership in the cluster, and is unrelated to TLS. With "
                       "an expired certificate, a member keeps running but cannot restart. Run pgmesh "
                       "member renew MEMBER --root-key FILE.");
        if (m->rotating)
            doctor_say(d, "member", FINDING_NOTE, text("the key of %s is being rotated", m->name),
                       "The rotation finishes when every voter knows the new key. An unreachable voter "
                       "delays it.");
    }
}

/* On its own host the member asked says so itself, in doctor_sessions(). */
static void check_restarts(struct doctor *d)
{
    for (int i = 0; i < d->view.n; i++) {
        const struct view_member *m = &d->view.members[i];
        const char *version = FIELD_TEXT(m->json, pgmesh_version);
        if (*version != '\0' && strverscmp(version, PGMESH_VERSION) < 0)
            doctor_say(d, "member", FINDING_NOTE, text("%s still runs a process of pgmesh %s", m->name, version),
                       pod_advice_applies(m)
                           ? "Roll out the new image (docs/deploy/kubernetes.md#upgrade)."
                           : "An upgrade replaces neither a database server's guard nor a local port's forwarder. Upgrade "
                             "that host, and restart them at a quiet time (docs/guides/upgrades.md).");
        if (m->pending_restart && !(m->is_self && d->host))
            doctor_say(d, "postgres", FINDING_NOTE,
                       text("PostgreSQL on %s must be restarted to apply the new value of %s", m->name,
                            *m->restart_for == '\0' ? "a parameter" : m->restart_for),
                       "Run \"pgmesh restart --pending\", which restarts one server at a time, the primary "
                       "last.");
    }
}

static void check_member(struct doctor *d)
{
    const struct view *v = &d->view;
    const json_t *counters = FIELD(v->json, counters),
                 *rejected = FIELD(counters, rejected);
    long long lease = view_lease_ms(v), limit_us = lease * 1000 / 4;
    struct view_estimate e;
    json_t *findings, *one;
    size_t i;
    const char *key;
    view_estimate(v, &e);
    enum readiness r = readiness_judge(v, &e, &findings);
    if (r == READY)
        doctor_say(d, "failover", FINDING_GOOD, view_estimate_text(v, &e), NULL);
    json_array_foreach(findings, i, one)
        doctor_say(d, "failover", r == READY_NOT ? FINDING_BAD : FINDING_WARN, json_string_value(one), NULL);
    json_decref(findings);
    if (FIELD_NUMBER(counters, loop_late_us, 0) > limit_us)
        doctor_say(
            d, "member", FINDING_WARN,
            text("pgmesh on %s recently had to wait %lld ms for CPU time", v->self,
                 FIELD_NUMBER(counters, loop_late_us, 0) / 1000),
            "A delay almost as long as the lease can cause a failover. Check the host's load, steal time "
            "and memory.");
    if (FIELD_NUMBER(counters, store_us, 0) > limit_us)
        doctor_say(d, "member", FINDING_WARN,
                   text("writing a vote to disk on %s took %lld ms", v->self,
                        FIELD_NUMBER(counters, store_us, 0) / 1000),
                   d->is_pod ? "Slow writes of the vote file delay a failover. Use a faster storage class."
                             : "Slow writes of the vote file delay a failover. Move the member's state directory "
                               "(state_dir in node.conf) to a faster disk.");
    json_object_foreach((json_t *)rejected, key,
                        one) if (strcmp(key, "replayed") != 0 &&
                                 strcmp(key, "stale") != 0) /* those are copies that came by another way */
        doctor_say(d, "member", FINDING_NOTE,
                   text("%s has rejected %lld messages from the network (reason: %s)", v->self,
                        (long long)json_integer_value(one), key),
                   "A few rejected messages are normal after a restart. A large number indicates a "
                   "duplicate member, a wrong key or a "
                   "faulty network.");
    if (FIELD_NUMBER(counters, refused_key, 0) > 0)
        doctor_say(d, "member", FINDING_WARN,
                   text("%lld connections were refused because their key does not belong to a member",
                        FIELD_NUMBER(counters, refused_key, 0)),
                   "Something else is connecting to the mesh port, such as a member of another cluster or "
                   "a port scanner.");
    check_certificates(d);
    if (FIELD_FLAG(FIELD(v->json, server), certificate_lacks_app))
        doctor_say(d, "member", FINDING_WARN,
                   text("the PostgreSQL certificate of %s is not valid for the address that applications use",
                        v->self),
                   "Applications with sslmode=verify-full cannot connect. Reissue the certificate so "
                   "that it also covers the host name or IP address that applications connect to.");
    check_restarts(d);
    const struct view_member *primary = view_find(v, v->primary);
    if (primary != NULL && FIELD_IS(primary->json, warm, WORD(warm, unavailable)))
        doctor_say(d, "member", FINDING_WARN,
                   text("the standbys cannot warm their caches, because %s cannot list its buffers", primary->name),
                   "See \"warm_failed\" in its log. The usual causes are a logical replication slot without a "
                   "consumer, and a missing contrib package. To do without warming, set warm = off.");
    for (int k = 0; k < v->n; k++)
        if (FIELD_NUMBER(v->members[k].json, flush_us, 0) > 50000)
            doctor_say(d, "disk", FINDING_WARN,
                       text("a WAL flush on %s took %lld ms", v->members[k].name,
                            FIELD_NUMBER(v->members[k].json, flush_us, 0) / 1000),
                       "Every commit waits for a flush. Check the storage.");
}

/* ---- the layout ------------------------------------------------------------------------------------------------------------ */

static void layout_sites(struct doctor *d, const struct view *all)
{
    for (int i = 0; i < all->n; i++) {
        uint32_t site = 0;
        bool first = true, votes = false;
        for (int k = 0; k < all->n; k++)
            if (strcmp(all->members[k].site, all->members[i].site) == 0) {
                first = first && k >= i;
                votes = votes || all->members[k].voter;
                site |= 1u << k;
            }
        if (!first || !votes)
            continue;
        if (voters_survive(all, site))
            doctor_say(d, "layout", FINDING_GOOD,
                       text("a quorum remains if site %s is lost", all->members[i].site), NULL);
        else
            doctor_say(
                d, "layout", FINDING_WARN, text("no quorum remains if site %s is lost", all->members[i].site),
                "If that site is lost, no standby can be promoted. Add a witness in a third site, so that "
                "no site has half of the voters.");
    }
}

static void layout_members(struct doctor *d, const struct view *all)
{
    uint32_t witnesses = 0, voters = 0;
    int n_databases = 0, n_observers = 0;
    for (int i = 0; i < all->n; i++) {
        const struct view_member *m = &all->members[i];
        voters |= m->voter ? 1u << i : 0;
        witnesses |= m->voter && !m->is_database ? 1u << i : 0;
        n_databases += m->is_database;
        n_observers += m->role == ROLE_OBSERVER;
        if (m->voter && !voters_survive(all, 1u << i))
            doctor_say(d, "layout", FINDING_BAD, text("no quorum remains if %s is lost", m->name),
                       "Add voters, such as a witness. Three voters survive the loss of one, and five "
                       "survive the loss of two.");
    }
    int n = __builtin_popcount(voters);
    if (n % 2 == 0 && n > 0)
        doctor_say(d, "layout", FINDING_NOTE,
                   text("%d voters tolerate no more failures than %d voters would", n, n - 1),
                   "Use an odd number of voters, unless the layout of the sites requires an even number.");
    if (witnesses != 0)
        doctor_say(d, "layout", voters_survive(all, witnesses) ? FINDING_GOOD : FINDING_NOTE,
                   voters_survive(all, witnesses) ? "a quorum remains if all witnesses are lost"
                                                  : "no quorum remains if all witnesses are lost",
                   voters_survive(all, witnesses)
                       ? NULL
                       : "Writes stop if all witnesses fail, so run each witness on a separate host.");
    if (n_databases < 2)
        doctor_say(d, "layout", FINDING_BAD, "there is only one database server, so no failover is possible",
                   "Add a standby.");
    if (n_databases == 2 && all->durability != DURABILITY_ASYNC && !all->log.is_usable)
        doctor_say(d, "layout", FINDING_NOTE,
                   "there is only one standby: if it fails, commits continue without replication in sync "
                   "mode, and are blocked in strict mode",
                   "With a third database server, commits stay replicated when one server is lost.");
    if (view_could_spread(all) && all->sites_wanted == 1 && all->durability != DURABILITY_ASYNC)
        doctor_say(d, "layout", FINDING_NOTE,
                   "commits may be stored in one site only: if that site is lost, there is no automatic "
                   "failover",
                   "With \"pgmesh durability sites 2\", each commit waits for a standby in another site.");
    if (n_observers == 0 && !d->is_pod)
        doctor_say(d, "layout", FINDING_NOTE,
                   "the cluster has no observer, so outages are measured only "
                   "while applications connect through pgmesh's local port",
                   "Add a member with the role observer on a host where applications run.");
}

/* ---- the command ----------------------------------------------------------------------------------------------------------- */

/* The folder of a member is beside its socket: on its host, as root, nobody has to name it. */
static bool config_beside(struct doctor *d, const char *socket, const char *name)
{
    static const char tail[] = "/state/control.sock";
    struct problem ignored;
    size_t n = strlen(socket), end = sizeof tail - 1;
    if (n <= end || strcmp(socket + n - end, tail) != 0)
        return false;
    const char *file = text("%.*s/%s", (int)(n - end), socket, name);
    return access(file, R_OK) == 0 && config_load(file, &d->config, &ignored);
}

/* Of an application host, which knows no more than relays and members tell it. */
static void check_relays(struct doctor *d)
{
    const json_t *host = FIELD(d->status, host);
    json_t *one;
    size_t i;
    int up = 0;
    bool has_members = json_array_size(FIELD(host, members_answering)) > 0;
    json_array_foreach(FIELD(host, relays), i, one) up += FIELD_IS(one, state, WORD(relay, up));
    if (FIELD_FLAG(host, key_refused))
        doctor_say(d, "relays", FINDING_BAD, "the relays no longer accept the join token that this host used",
                   status_host_line(&d->view));
    else if (up == 0)
        doctor_say(d, "relays", has_members ? FINDING_WARN : FINDING_BAD,
                   has_members ? "this host is not connected to any relay, and asks the members instead"
                               : "this host is not connected to any relay, so it will not notice a failover",
                   d->is_pod ? "Check that the members' pods are running, and that no network policy blocks port 7410."
                             : "Check that the relays (pgmesh-relay@MEMBER) are running, and that no firewall blocks "
                               "their port.");
    else
        doctor_say(d, "relays", up == 1 && !has_members ? FINDING_WARN : FINDING_GOOD,
                   text("%d relay%s connected", up, up == 1 ? " is" : "s are"),
                   up == 1 && !has_members ? "No member answers this host, so it depends on this relay. Allow UDP "
                                             "port 7400 to the members, or run a second relay."
                                           : NULL);
}

static void check_local_port(struct doctor *d, const json_t *port)
{
    if (!FIELD_FLAG(port, listening) && *FIELD_TEXT(port, error) != '\0')
        doctor_say(d, "network", FINDING_BAD, text("the local port is not listening: %s", FIELD_TEXT(port, error)),
                   "Applications reach whatever else uses that port. Stop it, or choose another local_port.");
}

static void gather(struct doctor *d)
{
    struct problem ignored;
    const char *file = d->client.source;
    d->host = d->x->from == NULL && *file != '\0' && strcmp(file, "--control") != 0 &&
              config_load(file, &d->config, &ignored);
    if (d->x->from == NULL && d->x->config != NULL && !d->host)
        d->host = config_load(d->x->config, &d->config, &ignored);
    for (int i = 0; i < d->client.n_sockets && d->x->from == NULL && !d->host; i++)
        d->host = config_beside(d, d->client.sockets[i], "node.conf");
    d->x->out.quiet = true;
    int code = client_ask(&d->client, json_pack("{s:s}", "command", "status"), &d->status);
    d->x->out.quiet = false;
    if (code != EXIT_OK) {
        doctor_say(d, "member", FINDING_BAD, "could not get the status from any member",
                   "Run \"pgmesh status\" for the reason.");
        return;
    }
    view_read(&d->view, d->status);
    d->is_pod |= pod_advice_applies(view_find(&d->view, d->view.self));
    if (status_host_is(&d->view)) {
        check_relays(d);
        check_local_port(d, FIELD(FIELD(d->status, host), local_port));
        return;
    }
    check_member(d);
    layout_members(d, &d->view);
    layout_sites(d, &d->view);
}

static void areas_print(struct doctor *d)
{
    const char *area = "";
    size_t i;
    json_t *one;
    json_array_foreach(d->checks, i, one)
    {
        int level = 0;
        while (strcmp(doctor_levels[level].name, FIELD_TEXT(one, level)) != 0)
            level++;
        if (strcmp(area, FIELD_TEXT(one, area)) != 0)
            output_tone(&d->x->out, TONE_STRONG, 2, "%s", area = FIELD_TEXT(one, area));
        output_tone(&d->x->out, doctor_levels[level].tone, 4, "  %s %s", doctor_levels[level].mark, FIELD_TEXT(one, fact));
        if (*FIELD_TEXT(one, hint) != '\0')
            output_text(&d->x->out, 4, "    %s", FIELD_TEXT(one, hint));
    }
    output_blank(&d->x->out);
    output_tone(&d->x->out,
                d->counts[FINDING_BAD] > 0    ? TONE_BAD
                : d->counts[FINDING_WARN] > 0 ? TONE_WARN
                                              : TONE_GOOD,
                2, "%d good, %d notes, %d warnings, %d bad", d->counts[FINDING_GOOD], d->counts[FINDING_NOTE],
                d->counts[FINDING_WARN], d->counts[FINDING_BAD]);
}

/* Who may order what.  A member of an older version does not tell. */
static void check_persons(struct doctor *d)
{
    json_t *answer = NULL, *one;
    size_t i;
    int admins = 0;
    if (client_ask_any(&d->client, json_pack("{s:s}", "command", "persons"), &answer) != EXIT_OK)
        return;
    json_array_foreach(FIELD(answer, persons), i, one) admins +=
        FIELD_FLAG(one, valid) && FIELD_IS(one, role, cluster_role_name(ROLE_ADMIN));
    if (FIELD_FLAG(answer, two_persons))
        doctor_say(d, "people", admins < 2 ? FINDING_WARN : FINDING_GOOD,
                   text("destructive commands require approval by two admins (the cluster has %d)", admins),
                   admins < 2 ? "There are fewer than two admins, so these commands cannot be run. Add "
                                "an admin"
                                " with pgmesh operator add."
                              : NULL);
    else if (admins == 0 && FIELD(answer, persons) != NULL)
        doctor_say(d, "people", FINDING_WARN,
                   "no operator has the admin role: durability, votes and members cannot be changed",
                   "Add an admin, using the root key: pgmesh operator add NAME --role admin.");
    else if (admins > 0)
        doctor_say(d, "people", FINDING_NOTE,
                   text("a single admin can run destructive commands without "
                        "a second approval"),
                   "Add a second admin to require two-person approval: pgmesh operator add NAME --role "
                   "admin.");
    json_decref(answer);
}

int command_doctor(struct inspect *x)
{
    static struct doctor d;
    int code = EXIT_OK;
    d = (struct doctor){.x = x, .checks = json_array(), .is_pod = getenv("PGMESH_NAMESPACE") != NULL};
    if (!args_none(x, &code) || (code = client_open(&d.client, x)) != EXIT_OK)
        return code;
    gather(&d);
    if (d.status != NULL && x->from == NULL) {
        check_network(&d);
        check_persons(&d);
        doctor_roster(&d);
    }
    if (d.status != NULL) {
        doctor_tls(&d);
        doctor_commit_library(&d);
        doctor_witness_log(&d);
    }
    if (x->from == NULL)
        check_clock(&d);
    if (d.host || (x->from == NULL && d.client.n_sockets > 0 && config_beside(&d, d.client.sockets[0], "host.conf")))
        doctor_check_pgbouncer(&d);
    if (d.host) {
        doctor_files(&d);
        doctor_disks(&d);
        if (*d.config.data_dir != '\0') {
            doctor_kept(&d);
            doctor_debian(&d);
            doctor_check_starters(&d);
            doctor_postgres(&d);
        }
    } else if (x->from == NULL && (d.status == NULL || !status_host_is(&d.view))) {
        doctor_say(&d, "host", FINDING_NOTE,
                   "disks, files and PostgreSQL were not checked: that requires running on the member's host",
                   d.is_pod ? "Run this command in that member's pod: kubectl exec POD -- pgmesh doctor."
                            : "Run this command on that host, as root: pgmesh doctor --config DIR/node.conf.");
    }
    const json_t *recorded =
        d.client.recorded == NULL ? NULL : FIELD(d.client.recorded, postgres);
    if (recorded != NULL) {
        doctor_settings(&d, recorded);
        doctor_sessions(&d, recorded);
    }
    code = d.counts[FINDING_BAD] + d.counts[FINDING_WARN] > 0 ? EXIT_REFUSED : EXIT_OK;
    output_json(&x->out,
                json_pack("{s:s?,s:b,s:i,s:i,s:O}", "cluster", d.status == NULL ? NULL : d.view.cluster, "ok",
                          code == EXIT_OK, "warnings", d.counts[FINDING_WARN], "bad", d.counts[FINDING_BAD],
                          "checks", d.checks));
    areas_print(&d);
    json_decref(d.checks);
    json_decref(d.status);
    return code;
}
