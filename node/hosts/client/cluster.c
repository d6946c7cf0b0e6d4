/* cluster.c: see cluster.h. */
#include "node/hosts/client/cluster.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/system/log.h"
#include "mesh/io/cluster/address_book.h"
#include "node/routing/route_hook.h"
#include "node/routing/route_pgbouncer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <unistd.h>

/* ---- who is a member ----------------------------------------------------------------------------------------------------- */

static void find_relays(struct followed *f, instant now)
{
    struct relay_line lines[RELAYS_MAX];
    struct choice_relay chosen[RELAYS_MAX] = {0};
    int n = f->known ? relays_of_roster(lines, RELAYS_MAX, &f->folder.roster) : 0;

    f->n_relays = 0;
    for (int i = 0; i < n; i++) {
        const struct cluster_member *m = cluster_member(&f->folder.cluster, lines[i].member);
        struct host_relay *r = &f->relays[f->n_relays];
        if (!m || m->member.revoked)
            continue;
        memcpy(r->site, m->member.site, sizeof r->site);
        memcpy(r->key, lines[i].key, KEY_SIZE);
        r->at = lines[i].at;
        f->relay_members[f->n_relays++] = m->member.id;
    }
    for (int i = f->n_relays; i < RELAYS_MAX; i++)
        f->relay_members[i] = MEMBER_NONE;

    /* The stored roster may be older than the token, as when a relay has a new key. */
    bool roster_is_current = f->n_relays > 0 && f->roster_renewed;
    for (int i = 0; !roster_is_current && i < f->site_key.n_relays && f->n_relays < RELAYS_MAX; i++)
        if (!followed_has_relay(f, &f->site_key.relays[i]))
            f->relays[f->n_relays++] = f->site_key.relays[i];

    for (int i = 0; i < f->n_relays; i++) {
        memcpy(chosen[i].key, f->relays[i].key, KEY_SIZE);
        memcpy(chosen[i].site, f->relays[i].site, sizeof chosen[i].site);
    }
    relay_choice_relays_set(&f->choice, chosen, f->n_relays, now);
}

/* After each change of the folder's cluster and roster. */
static void take_over(struct followed *f)
{
    struct follow_members m = {.attested = f->folder.cluster.attested,
                               .roster = f->folder.roster.digest,
                               .reform = cluster_reform(&f->folder.cluster)};
    for (int i = 0; i < f->folder.cluster.n; i++)
        if (!role_is_person(f->folder.cluster.members[i].member.role))
            m.member[m.n++] = f->folder.cluster.members[i].member;
    if (f->known)
        follow_members_set(&f->follow, &m);
    else
        follow_start(&f->follow, &f->folder.cluster.id, &f->folder.cluster.first, &m);
    f->known = true;
}

/* The cluster file is for ever the same; lines of the roster are only added to, so nobody who shows us an old one brings back a revoked
 * member. */
static bool take_members(struct followed *f, const struct hosts_members *m, struct problem *err)
{
    struct folder *to = &f->folder;
    char path[FILE_PATH_SIZE];
    int news = 0;

    if (f->known) {
        bool is_merged = roster_merge(&to->roster, &to->cluster, (const char *)m->roster_text,
                                      m->roster_text_len, "a relay's roster", &news, err);
        if (is_merged && news != 0)
            state_files_save_roster(&f->state_files, &to->roster);
        return is_merged;
    }

    /* The first cluster file is stored only if it belongs to the cluster of this host's key. */
    roster_clear(&to->roster);
    if (!cluster_parse((const char *)m->cluster_file, m->cluster_file_len, "a relay's cluster file",
                       &to->cluster, err) ||
        !roster_merge(&to->roster, &to->cluster, (const char *)m->roster_text, m->roster_text_len,
                      "a relay's roster", &news, err))
        return false;
    if (!host_credentials_opens(&f->site_key, &to->cluster, &to->roster))
        return problem_fact(err, "a relay sent the state of a cluster other than \"%s\"", f->site_key.name);

    return file_state_path(path, f->folder.config.state_dir, "cluster", err) &&
           file_replace(path, m->cluster_file, m->cluster_file_len, 0644, err) &&
           roster_save(&to->roster, to->config.state_dir, err);
}

bool followed_members(struct followed *f, const struct hosts_members *m, instant now)
{
    struct problem problem = {0};
    bool good = take_members(f, m, &problem);
    if (!good)
        log_problem(LOG_LEVEL_WARNING, "roster-refused", &problem);
    if (!good && !f->known)
        return false;

    take_over(f);
    f->roster_renewed = f->roster_renewed || m->roster == f->folder.roster.digest;
    find_relays(f, now);
    routes_members(f->routes);
    local_port_update_members(f->port);
    f->wake = now;
    return good;
}

/* ---- news ---------------------------------------------------------------------------------------------------------------- */

/* A switchover waits as long for a host that has fallen silent (POOLERS_MS in mesh/core/commands/switchover.c). */
enum { VALID_MS = 2000 };

/* The port leaves a primary as soon as another one is elected, so that applications have reconnected and are
 * waiting by the time that it is ready. */
static void update_port(const struct followed *f, instant now)
{
    const struct follow *known = &f->follow;
    struct local_port_route to = {.routing = known->route, .delay_ms = routes_delay_left_ms(f->routes, now)};
    bool heard = false, ready = false, upgrading = false;

    if (known->route.primary == MEMBER_NONE || known->record.term < routes_now(f->routes)->term)
        return;

    /* One source is enough to vouch for the primary, or to report that it is ready. */
    for (int i = 0; i < FOLLOW_SOURCES; i++) {
        const struct hosts_service *s = &known->service[i];
        int64_t left_ms = followed_confirmed_ms(f, i, now);
        if (left_ms > 0 && clock_ms() + left_ms > to.vouched_until)
            to.vouched_until = clock_ms() + left_ms;
        /* During a pause, a source also vouches for a primary that it cannot compare the standbys with. */
        if (left_ms > 0 && s->ready && clock_ms() + left_ms > to.fresh_until)
            to.fresh_until = clock_ms() + left_ms;
        heard = heard || s->counter != 0;
        ready = ready || (s->counter != 0 && s->ready && s->term == known->record.term);
        upgrading = upgrading || (s->upgrading && !s->stale && s->term == known->record.term);
    }

    to.routing.upgrading = upgrading && !ready;
    to.doubted = heard && !ready;
    if (routes_now(f->routes)->successor != MEMBER_NONE)
        to.delay_ms = 0; /* A planned switchover delays only the pooler. */
    to.keep_replicas = !ready && known->route.n_replicas == 0;

    /* A record that is ahead of the route names a primary that is elected but does not serve yet. */
    if (known->record.term > known->route.term && known->record.primary != MEMBER_NONE) {
        to.promoting = true;
        to.routing.term = known->record.term;
        to.routing.primary = known->record.primary;
        to.routing.successor = MEMBER_NONE;
    }

    route_pgbouncer_delay_drain(routes_pgbouncer(f->routes), &to.routing);
    to.cannot_ask = !members_has_answered(f->members, to.routing.primary);
    local_port_set_route(f->port, &to);
}

void followed_note_pooler(const struct followed *f, instant now)
{
    if (f->known && f->follow.route.successor != MEMBER_NONE)
        update_port(f, now);
}

void followed_note_answer(struct followed *f, int slot, instant asked, instant now)
{
    f->valid_until[slot] = instant_add(asked, span_ms(VALID_MS));
    if (f->known)
        update_port(f, now);
}

void followed_forget_source(struct followed *f, int slot, instant now)
{
    f->valid_until[slot] = instant_never();
    if (!f->known || f->follow.service[slot].counter == 0)
        return;
    follow_relay_lost(&f->follow, slot);
    update_port(f, now);
    f->wake = now;
}

static void take_addresses(struct followed *f, member_id from, const struct hosts_news *news, instant now)
{
    if (!news->service.stale && members_take_addresses(f->members, from, news->addresses))
        local_port_update_members(f->port);
    if (news->addresses[0] != '\0')
        f->wake = now;
}

bool followed_news(struct followed *f, int slot, const struct hosts_news *news, bool *behind, instant now)
{
    if (!f->known) { /* MEMBERS is on its way, or was refused */
        *behind = true;
        return false;
    }

    f->key_refused = false;
    if (slot != FOLLOW_MEMBERS)
        take_addresses(f, MEMBER_NONE, news, now);

    uint64_t term = f->follow.record.term;
    const struct follow_outcome out = follow_news(&f->follow, slot, news);
    *behind = out.behind;
    if (f->follow.record.term > term) {
        members_need_address(f->members, f->follow.record.primary);
        f->wake = now;
    }

    if (out.routed) {
        routes_set(f->routes, &f->follow.route, now);
        f->wake = now;
    }
    update_port(f, now);

    if (out.decided || out.routed)
        state_files_save_followed(&f->state_files, &f->follow);

    if (out.refusal != FOLLOW_REFUSAL_NONE && f->refused_told != (uint64_t)out.refusal)
        log_event(LOG_LEVEL_WARNING, "news_refused", "rejected an update from a %s: %s",
                  slot == FOLLOW_MEMBERS ? "member" : "relay", follow_refusal_name(out.refusal));
    f->refused_told = (uint64_t)out.refusal;
    return out.refusal != FOLLOW_REFUSAL_NONE && out.refusal != FOLLOW_REFUSAL_REPLAYED;
}

struct hosts_known followed_known(const struct followed *f, int slot)
{
    return f->known ? follow_known(&f->follow, slot)
                    : (struct hosts_known){.cluster = f->site_key.cluster, .first = slot == 0};
}

enum { IGNORANT_MS = 5000 };

/* It answers, and tells nothing of this cluster: its member was never heard, or our key of that cluster has ended.  Or its member is silent by
 * now, and there is another relay: what it told is better than nothing. */
static bool is_ignorant(const struct followed *f, int slot, instant now)
{
    return f->choice.slot[slot].state == CHOICE_UP &&
           (followed_known(f, slot).counter == 0 ||
            (f->follow.service[slot].stale && relay_choice_has_other(&f->choice, now)));
}

void followed_leave_ignorant(struct followed *f, instant now)
{
    for (int slot = 0; slot < CHOICE_SLOTS; slot++) {
        const struct choice_slot *s = &f->choice.slot[slot];
        instant *since = &f->ignorant[slot];
        if (!is_ignorant(f, slot, now))
            *since = instant_never();
        else if (instant_is_never(*since))
            *since = now;
        else if (instant_elapsed_least(now, *since).ns > span_ms(IGNORANT_MS).ns)
            relay_choice_lost(&f->choice, s->relay, now);
    }
}

/* ---- news from the members ----------------------------------------------------------------------------------------------- */

enum {
    RELAY_DOUBT_MS =
        3000,          /* Members are spared during an election, but asked if the doubt lasts this long. */
    NO_NEWS_MS = 5000, /* Above RELAY_DOUBT_MS, so that the members are asked before the warning. */
    ANSWERS_PER_TURN = 64
};

/* Members take turns, so one that is cut off from the others must not undo what they have just confirmed. */
static void take_member_news(struct followed *f, const struct member_answer *answer, instant now)
{
    static struct hosts_news news;
    bool behind;
    if (!wire_get_hosts_news(&news, answer->message, answer->size))
        return;
    take_addresses(f, answer->from, &news, now);

    bool confirms = news.service.ready && news.service.term == f->follow.record.term;
    if (news.n_steps == 0 && !confirms && followed_is_confirmed(f, FOLLOW_MEMBERS, now))
        return;

    struct ballot before = f->follow.ballot;
    news.service.counter = 1;
    f->valid_until[FOLLOW_MEMBERS] = instant_add(answer->asked, span_ms(VALID_MS));
    followed_news(f, FOLLOW_MEMBERS, &news, &behind, now);
    if (behind && ballot_cmp(f->follow.ballot, before) > 0)
        members_ask_again(f->members, answer->from);
}

/* The primary's own relay dies with it, and its silence takes longer to notice than a failover takes.  A cluster's only
 * relay is relied on anyway, or all hosts would ask the members for as long as that server is the primary. */
static bool can_rely_on(const struct followed *f, int slot)
{
    int relay = f->choice.slot[slot].relay;
    member_id beside = relay == CHOICE_NONE ? MEMBER_NONE : f->relay_members[relay];
    return f->n_relays == 1 || beside == MEMBER_NONE || beside != f->follow.route.primary;
}

/* During an election the members are left alone, unless no relay is there to tell its result. */
static bool needs_members(struct followed *f, instant now)
{
    bool has_relay = false;
    for (int slot = 0; slot < FOLLOW_LINKS; slot++) {
        const struct hosts_service *s = &f->follow.service[slot];
        if (followed_is_confirmed(f, slot, now))
            f->relay_confirmed = now;
        has_relay = has_relay || (s->counter != 0 && !s->stale && !instant_is_never(f->valid_until[slot]) &&
                                  !instant_due_any(now, f->valid_until[slot]) && can_rely_on(f, slot));
    }
    return !has_relay || instant_elapsed_least(now, f->relay_confirmed).ns > span_ms(RELAY_DOUBT_MS).ns;
}

static void report_no_news(struct followed *f, instant now)
{
    for (int slot = 0; slot < FOLLOW_SOURCES; slot++)
        if (followed_is_confirmed(f, slot, now))
            f->confirmed = now;
    bool none = instant_elapsed_least(now, f->confirmed).ns > span_ms(NO_NEWS_MS).ns;
    if (none && !f->told_no_news)
        log_event(LOG_LEVEL_WARNING, "primary_unconfirmed",
                  "no relay and no member tells this host which server is the primary; the local port opens "
                  "sessions only if the last known primary confirms that it still is");
    if (!none && f->told_no_news)
        log_event(LOG_LEVEL_INFO, "primary_confirmed", "this host has news of the primary again");
    f->told_no_news = none;
}

static instant ask_members(struct followed *f, instant now)
{
    struct member_answer answer;
    struct hosts_members roster;
    if (!f->known)
        return instant_never();

    for (int i = 0; i < ANSWERS_PER_TURN && members_receive(f->members, &answer, now); i++) {
        if (!wire_get_hosts_members(&roster, answer.message, answer.size))
            take_member_news(f, &answer, now);
        else if (roster.roster != f->folder.roster.digest)
            followed_members(f, &roster, now);
    }

    bool needed = needs_members(f, now);
    if (!instant_is_never(f->valid_until[FOLLOW_MEMBERS]) &&
        instant_due_any(now, f->valid_until[FOLLOW_MEMBERS]))
        followed_forget_source(f, FOLLOW_MEMBERS, now);
    report_no_news(f, now);

    const struct hosts_known known = follow_known(&f->follow, FOLLOW_MEMBERS);
    return members_ask(f->members, &known, needed, now);
}

/* ---- for others ------------------------------------------------------------------------------------------------------------ */

struct address followed_primary(const struct followed *f)
{
    const struct cluster_member *m =
        f->known ? cluster_member(&f->folder.cluster, f->follow.route.primary) : NULL;
    if (!m)
        return (struct address){.port = 0};
    return m->has_app ? m->app : m->pg[0];
}

uint8_t followed_evidence(const struct followed *f)
{
    /* A connection that is rejected leaves no socket to find. */
    bool is_rejected = f->contact == CONTACT_NONE && local_port_report(f->port).waiting > 0;

    return host_evidence(is_rejected ? CONTACT_CONNECTING : (enum host_contact)f->contact,
                         local_port_pooler_state(f->port, routes_pooler(f->routes)));
}

void followed_add_outage(const struct followed *f, uint16_t position, struct hosts_ping *ping)
{
    struct port_report report = local_port_report(f->port);
    uint64_t term = f->follow.route.term;
    bool is_measured = term != 0 && report.outage_term == term;

    /* Requests that wait in PgBouncer never reach the port.  Its pause is the whole outage only if it then got through. */
    bool is_over =
        is_measured || (f->contact == CONTACT_CONNECTED && f->contacted == f->follow.route.primary);
    uint64_t ms = is_over ? route_pgbouncer_find_pause(routes_pgbouncer(f->routes), term) : 0;
    if (is_measured && report.outage_ms > ms)
        ms = report.outage_ms;
    if ((!is_measured && ms == 0) || ms > INT32_MAX)
        return;

    ping->outage_cluster = position;
    ping->outage_term = term;
    ping->outage_ms = (uint32_t)ms;
}

static void on_request(void *arg, control_client client, struct json_t *request, instant now)
{
    const struct followed *f = arg;
    control_answer(f->control, client, control_answer_host(f, request, now), true, now);
}

void followed_drive(struct followed *f, instant now)
{
    instant members = ask_members(f, now); /* first, because an answer may change the routes */
    instant routes = routes_drive(f->routes, now);
    f->wake = instant_sooner(instant_sooner(members, routes), control_serve(f->control, now));
}

/* ---- life ------------------------------------------------------------------------------------------------------------------ */

/* Relays tell anew what a damaged file has lost, and it proves itself by door.key.  No term is forgotten: state/route.term is a file of its own. */
static bool read_members(struct followed *f, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    struct folder *to = &f->folder;
    if (!file_state_path(path, f->folder.config.state_dir, "cluster", err))
        return false;

    bool there = access(path, F_OK) == 0 || errno != ENOENT;
    f->damaged = there && (!cluster_load(path, &to->cluster, err) ||
                           !roster_load(&to->roster, &to->cluster, to->config.state_dir, err));
    if (!there || f->damaged) {
        memset(&to->cluster, 0, sizeof to->cluster);
        roster_clear(&to->roster);
        snprintf(to->cluster.name, sizeof to->cluster.name, "%s", f->site_key.name);
        return true;
    }

    if (!host_credentials_opens(&f->site_key, &to->cluster, &to->roster)) {
        problem_fact(err, "file \"%s\" and the key file door.key belong to different clusters", path);
        return problem_hint(err, "To switch to the cluster named in door.key, remove the contents of \"%s\".",
                            to->config.state_dir);
    }
    take_over(f);
    return true;
}

static void load_state(struct followed *f)
{
    char path[FILE_PATH_SIZE];
    struct problem problem = {0};
    size_t n = 0;
    if (f->damaged)
        log_event(
            LOG_LEVEL_WARNING, "followed_lost",
            "could not read the file \"cluster\" or \"roster\" in \"%s\"; fetching them from a relay again",
            f->folder.config.state_dir);

    if (!f->known || !file_state_path(path, f->folder.config.state_dir, "followed", &problem) ||
        access(path, F_OK) != 0)
        return;
    char *bytes = file_read(path, FILE_PUBLIC, FOLLOW_KEPT_MAX, &n, &problem);
    if (!bytes || !follow_recall(&f->follow, (const uint8_t *)bytes, n))
        log_event(LOG_LEVEL_WARNING, "followed_lost", "could not read \"%s\"; fetching it from a relay again",
                  path);
    free(bytes);
}

struct followed *followed_read(const char *config_path, struct problem *err)
{
    struct followed *f = calloc(1, sizeof *f);
    char path[FILE_PATH_SIZE];
    if (!f) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    f->lock = -1;

    struct config *c = &f->folder.config;
    bool good =
        config_load(config_path, c, err) &&
        (file_path(path, c->folder, "door.key") || problem_fact(err, "the directory path is too long")) &&
        host_credentials_read(path, &f->site_key, err) && route_hook_check(c, err) &&
        route_pgbouncer_check(c, err) && local_port_check(c, err) &&
        control_path_check(c->control_socket, err) && read_members(f, err);
    if (!good) {
        followed_close(&f);
        return NULL;
    }

    f->self.member.role = ROLE_OBSERVER; /* what scripts know; it is no member */
    snprintf(f->self.member.name, sizeof f->self.member.name, "%s", c->member);
    snprintf(f->self.member.site, sizeof f->self.member.site, "%s", f->site_key.site);
    f->folder.self = &f->self;
    return f;
}

static bool lock_state(struct followed *f, struct problem *err)
{
    const char *dir = f->folder.config.state_dir;
    f->lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (f->lock < 0)
        return problem_fact(err, "could not open \"%s\": %s", dir, strerror(errno));
    if (flock(f->lock, LOCK_EX | LOCK_NB) == 0)
        return true;
    problem_fact(err, "another pgmesh-hosts process is already using the directory of cluster \"%s\"",
                 f->site_key.name);
    return problem_hint(err,
                        "Stop it first with \"systemctl stop pgmesh-hosts\". \"fuser %s\" shows its "
                        "PID.",
                        dir);
}

static void on_port_changed(void *arg)
{
    const struct followed *f = arg;
    eventfd_write(f->bell, 1);
}

bool followed_start(struct followed *f, uint64_t seed, int bell, int epoll, instant now, struct problem *err)
{
    const struct config *c = &f->folder.config;
    if (!lock_state(f, err))
        return false;

    if (c->core.replica_lag_kb != REPLICA_LAG_KB_DEFAULT)
        log_event(LOG_LEVEL_WARNING, "option_ignored",
                  "replica_lag_kb has no effect on an application host; set it on the standbys");

    load_state(f);
    if (!state_files_open(&f->state_files, &f->folder, err))
        return false;

    f->folder.addresses = address_book_open(c->state_dir);
    f->members = members_open(&f->folder, &f->site_key, epoll, f);
    if (!f->members)
        return problem_fact(err, "out of memory");

    f->relay_confirmed = f->confirmed = now;
    relay_choice_start(&f->choice, seed, f->site_key.site, now);
    find_relays(f, now);

    f->routes = routes_open(&f->folder, bell, err);
    f->control = f->routes ? control_open(c->control_socket, on_request, f, err) : NULL;

    const struct local_port_setup port = {
        .folder = &f->folder, .cluster = f->site_key.cluster, .changed = on_port_changed, .arg = f};
    f->bell = bell;
    if (!f->control || !local_port_open(&f->port, &port, err))
        return false;

    if (f->known) {
        routes_set(f->routes, &f->follow.route, now);
        update_port(f, now);
    }
    f->wake = now;
    return true;
}

bool followed_has_relay(const struct followed *f, const struct host_relay *r)
{
    bool found = false;
    for (int i = 0; i < f->n_relays; i++)
        found = found || memcmp(f->relays[i].key, r->key, KEY_SIZE) == 0;
    return found;
}

void followed_close(struct followed **at)
{
    struct followed *f = *at;
    *at = NULL;
    if (!f)
        return;
    control_close(&f->control);
    local_port_close(&f->port);
    routes_close(&f->routes);
    state_files_close(&f->state_files);
    members_close(&f->members);
    address_book_close(&f->folder.addresses);
    if (f->lock >= 0)
        close(f->lock);
    keys_wipe(&f->site_key, sizeof f->site_key);
    free(f);
}
