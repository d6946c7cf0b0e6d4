/* station.c: one cluster at work: events into its core, effects out of it. */
#include "mesh/core/core.h"
#include "mesh/core/state/core_state.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/storage/risk_file.h"
#include "mesh/io/storage/store_reserve.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/status/recover.h"
#include "mesh/io/status/status.h"
#include "mesh/io/cluster/listen_check.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum {
    KEPT_MAX = 64 * 1024,
    PACKETS_PER_TURN = 512,
    SILENT_HEARTBEATS = 4,
    SILENT_MIN_MS = 200,
    APPROVAL_S = 900 /* how old an order may be when its second signature comes */
};

/* ---- a step ------------------------------------------------------------------------------------------------------------- */

/* Somebody is far behind, and the core has let go of the step that it needs. */
static void step_search(struct station *s, instant now)
{
    struct event found = {.kind = EVENT_STEP, .now = now, .search = s->search};
    found.bytes = step_cache_find(&s->step_cache, s->search.after, &found.len);
    s->search.to = MEMBER_NONE;
    station_take_event(s, &found);
}

/* What the effects have left to do, once all of them are performed. */
static void step_finish(struct station *s, instant now)
{
    if (s->search.to != MEMBER_NONE && s->running)
        step_search(s, now);
    if (s->running)
        station_follow_go(s, now);
    if (s->key_due && s->running) {
        s->key_due = false;
        station_key_turn(s);
    }
}

/* One event into the core, and what comes of it. */
static void station_step(struct station *s, struct event *e)
{
    station_take_event(s, e);
    step_finish(s, e->now);
}

void station_resume(struct station *s)
{
    struct vote_summary stored;
    if (!s->write.is_collected)
        return;
    if (station_finish_write(s, &stored))
        station_take_event(s, &(struct event){.kind = EVENT_STORED, .now = clock_now(), .stored = &stored});
    if (!s->running)
        return;
    instant now = clock_now();
    step_finish(s, now);
    if (s->recoverer != 0 && s->writing == NULL) {
        const struct status_view view = station_view(s, now);
        control_answer(s->control, s->recoverer, recover_survey(&view), true, now);
        s->recoverer = 0;
    }
}

/* ---- starting and stopping ------------------------------------------------------------------------------------------- */

static bool start_transport(struct station *s, struct problem *err)
{
    const struct folder *f = s->folder;
    struct transport_options *o = calloc(1, sizeof *o);
    int64_t silence = (int64_t)f->config.core.lease_ms * SILENT_HEARTBEATS / BEATS_PER_LEASE;
    if (o == NULL)
        return problem_fact(err, "out of memory");
    o->key = &f->key;
    o->silence = span_ms(silence > SILENT_MIN_MS ? silence : SILENT_MIN_MS);
    o->n_listen = (uint8_t)listen_check_list(f, o->listen);
    for (int i = 0; i < f->cluster.n; i++) {
        const struct cluster_member *m = &f->cluster.members[i];
        if (m == f->self || role_is_person(m->member.role) || m->member.revoked)
            continue;
        station_peer(&o->peers[o->n_peers++], m);
    }
    s->transport = transport_open(s->loop->hub, o, err);
    free(o);
    if (s->transport)
        station_names_start(s);
    return s->transport != NULL;
}

static void set_up(const struct station *s, struct core_setup *setup)
{
    const struct folder *f = s->folder;
    setup->cluster = f->cluster.id;
    setup->self = f->self->member.id;
    setup->secret = f->key.secret;
    for (int i = 0; i < f->cluster.n; i++)
        if (!role_is_person(f->cluster.members[i].member.role))
            setup->members[setup->n_members++] = f->cluster.members[i].member;
    setup->settings = f->config.core;
    setup->first = f->cluster.first;
    setup->nonce = keys_random_u64();
    setup->now = clock_now();
    setup->stores_later = true;
}

static bool start_core(struct station *s, struct problem *err)
{
    struct core_setup *setup = calloc(1, sizeof *setup);
    char *roster = malloc(ROSTER_MAX);
    uint8_t *stored = malloc(DURABLE_MAX);
    struct problem reading = {.fact = ""};
    const char *why = "out of memory";
    bool newer = false, good = setup && stored && roster && (s->core = malloc(core_size())) != NULL;
    cluster_judge_persons(&s->folder->cluster, clock_wall_us() / 1000000);
    if (good) {
        set_up(s, setup);
        station_news(s, &setup->roster, roster);
        enum store_found found = store_load(&s->store, stored, DURABLE_MAX, &setup->stored_len, &reading);
        setup->stored = found == STORE_GOOD ? stored : NULL;
        setup->may_be_new = found == STORE_MISSING && s->journal.size == 0;
        s->store_problem = found == STORE_GOOD ? (struct problem){0} : reading;
        newer = found == STORE_NEWER;
        if (!newer && !risk_file_load(s->store.dir, &setup->risks, &reading))
            log_problem(LOG_LEVEL_WARNING, "risks-failed", &reading);
        good = !newer && core_start(s->core, setup, s->loop->effects, &why);
    }
    if (setup)
        keys_wipe(&setup->secret, sizeof setup->secret);
    free(setup);
    free(roster);
    free(stored);
    if (newer) {
        *err = reading;
        return false;
    }
    if (!good) {
        problem_fact(err, "member \"%s\" of cluster \"%s\" cannot start: %s", s->folder->config.member,
                     s->folder->cluster.name, why);
        return false;
    }
    s->running = true;
    station_perform(s);
    return s->running ||
           problem_fact(err, "could not write the vote file in directory \"%s\"", s->folder->config.state_dir);
}

static bool steps_start(struct station *s, const char *state_dir)
{
    struct problem problem;
    if (!steps_open(&s->steps, state_dir, &problem))
        log_problem(LOG_LEVEL_WARNING, "steps-failed", &problem);
    step_cache_load(&s->step_cache, &s->steps);
    return true;
}

static control_handler on_request;

bool station_start(struct station *s, struct problem *err)
{
    const struct config *c = &s->folder->config;
    int number = (int)(s - s->loop->stations);
    s->running = s->writes_later = s->risks_unsaved = false;
    s->recoverer = 0;
    s->worst_save_us = 0;
    s->steady_at = s->unsteady_at = instant_never();
    s->write.mark = number;
    s->errands = (struct errands){.job.mark = number, .owner = s, .state_dir = c->state_dir};
    s->past = (struct station_past){.write.mark = number, .flush.mark = number, .read.mark = number};
    s->past.unflushed_since = instant_never();
    s->cluster_text = file_read(c->cluster_file, FILE_TEXT, FILE_TEXT_MAX, NULL, NULL);
    s->store = (struct store){.dir_fd = -1, .lock_fd = -1};
    s->journal = (struct journal){.fd = -1};
    memset(s->awaited, 0, sizeof s->awaited);
    s->tend = s->control_wake = s->persons_at = s->invites_at = s->invite_told_at = s->hosts_until = instant_never();
    memset(s->followers, 0, sizeof s->followers);
    s->more = true;
    s->search.to = MEMBER_NONE;
    station_start_backups(s);
    bool good = store_open(&s->store, c->state_dir, err);
    station_start_keep_wal(s, number);
    good = good && journal_open(&s->journal, c->state_dir, err) &&
                steps_start(s, c->state_dir) && (s->control = control_open(c->control_socket, on_request, s, err)) != NULL &&
                start_transport(s, err) && start_core(s, err);
    if (good) {
        station_invites_start(s);
        station_start_disks(s);
    }
    if (good && c->data_dir[0])
        store_reserve_create(s->store.dir_fd);
    s->writes_later = s->journal.writes_later = good;
    if (!good) {
        station_stop(s);
        station_close_files(s);
        s->end = LOOP_FAILED;
    }
    return good;
}

void station_stop(struct station *s)
{
    s->running = false;
    s->is_closing = true;
    if (s->hand.permit)
        s->hand.permit(s->hand.arg, &(struct log_permit){0});
    effect_queue_clear(&s->waiting);
    step_cache_clear(&s->step_cache);
    free(s->cluster_text);
    s->cluster_text = NULL;
    transport_close(&s->transport);
    control_close(&s->control);
    json_decrefp(&s->kept);
    if (s->core)
        keys_wipe(s->core, core_size());
    free(s->core);
    free(s->told);
    roster_parts_clear(&s->parts);
    roster_agreed_clear(&s->agreed);
    list_exchange_clear(&s->rules);
    s->core = NULL;
    s->told = NULL;
}

bool station_is_busy(const struct station *s)
{
    return s->write.is_busy || s->errands.first != NULL || station_backups_are_busy(s) ||
           station_past_is_busy(s) ||
           s->keep_wal.write.is_busy;
}

/* The lock is kept while a write runs, so that no later start can be overtaken by it. */
bool station_close_files(struct station *s)
{
    station_resume(s);
    station_tend_files(s, clock_now());
    if (station_is_busy(s))
        return false;
    journal_close(&s->journal);
    store_close(&s->store);
    s->is_closing = false;
    return true;
}

/* ---- a turn ------------------------------------------------------------------------------------------------------------ */

static bool take_sample(struct station *s, struct pg_sample *sample)
{
    pthread_mutex_lock(&s->loop->lock);
    bool posted = s->posted;
    if (posted)
        *sample = s->sample;
    s->posted = false;
    pthread_mutex_unlock(&s->loop->lock);
    return posted;
}

static struct list_member hba_member_of(const struct station *s)
{
    return (struct list_member){s->folder, s->core, s->transport};
}

static bool begin_rules(struct errand *e)
{
    struct station *s = e->owner;
    const struct list_member member = hba_member_of(s);
    if (e->data == NULL && (e->data = calloc(1, sizeof(struct list_task))) == NULL)
        return problem_fact(&e->problem, "out of memory");
    if (e->request != NULL)
        e->answer = list_exchange_answer(&s->rules, &member, e->request, e->data);
    return e->answer == NULL &&
           (list_task_prepare(e->data, &s->folder->roster) || problem_fact(&e->problem, "out of memory"));
}

static void run_rules(struct errand *e)
{
    list_task_run(e->data, e->state_dir);
}

static void end_rules(struct errand *e)
{
    struct station *s = e->owner;
    struct list_task *task = e->data;
    const struct list_member member = hba_member_of(s);
    if (e->has_run && s->running) {
        e->answer = list_exchange_finish(&s->rules, &member, task, clock_now());
        if (task->kind == LIST_STORE_FETCHED && task->is_done && s->hand.roster)
            s->hand.roster(s->hand.arg);
    }
    if (task != NULL)
        list_task_clear(task);
}

static const struct errand_kind SEARCH_RULES = {1, begin_rules, run_rules, end_rules},
                                EXCHANGE_RULES = {MEMBERS_MAX, begin_rules, run_rules, end_rules},
                                ANSWER_RULES = {CONTROL_CLIENTS_MAX, begin_rules, run_rules, end_rules};

/* A task for which there is no room is dropped, like a lost packet. */
static void add_rules_task(struct station *s, const struct errand_kind *kind, struct list_task *task)
{
    struct list_task *copy = task->kind != LIST_NO_TASK ? malloc(sizeof *copy) : NULL;
    struct errand *e = copy != NULL ? errands_add(&s->errands, kind) : NULL;
    if (e == NULL) {
        free(copy);
        list_task_clear(task);
        return;
    }
    *copy = *task;
    e->data = copy;
}

static void hear_rules(struct station *s, const struct packet *p, instant now)
{
    const struct list_member member = hba_member_of(s);
    struct list_task task = {0};
    list_exchange_hear(&s->rules, &member, p, &task, now);
    add_rules_task(s, &EXCHANGE_RULES, &task);
}

/* Adds the errands that nobody asks for, unless they are already waiting. */
static void add_own_errands(struct station *s, instant now)
{
    const struct list_member member = hba_member_of(s);
    struct list_task search = {0};
    if (s->told != NULL)
        errands_add(&s->errands, &STATION_STORE_TOLD);
    if (errands_count(&s->errands, &SEARCH_RULES) == 0)
        list_exchange_plan_search(&s->rules, &member, &search, now);
    add_rules_task(s, &SEARCH_RULES, &search);
}

void station_tend_files(struct station *s, instant now)
{
    station_tend_disks(s, now);
    do {
        if (s->running)
            add_own_errands(s, now);
    } while (errands_advance(&s->errands, s->loop->chores, s->running ? s->control : NULL));
    station_tend_store(s, now);
    station_tend_past(s, now);
    station_save_backups(s);
    station_tend_keep_wal(s);
}

void station_drain(struct station *s)
{
    struct packet p;
    struct pg_sample sample;
    struct log_report log;
    instant now = clock_now();
    enum transport_got got = TRANSPORT_PACKET;
    for (int i = 0; i < PACKETS_PER_TURN && s->running && got != TRANSPORT_NOTHING; i++) {
        got = transport_receive(s->transport, now, &p);
        if (got != TRANSPORT_PACKET)
            continue;
        if (station_history_is_packet(&p))
            station_past_ask_for_member(s, p.from, station_history_hear(s, &p), now);
        else if (list_exchange_is_packet(&p))
            hear_rules(s, &p, now);
        else
            station_step(s, &(struct event){
                                .kind = EVENT_PACKET, .now = now, .from = p.from, .bytes = p.bytes, .len = p.len});
        now = clock_now();
    }
    s->more = s->running && got != TRANSPORT_NOTHING;
    if (s->running && s->hand.take_log_report && s->hand.take_log_report(s->hand.arg, &log))
        station_step(s, &(struct event){.kind = EVENT_LOG, .now = now, .log = &log});
    if (!s->running || !take_sample(s, &sample))
        return;
    station_find_backup_reach(s, &sample);
    station_step(s, &(struct event){.kind = EVENT_SAMPLE, .now = now, .sample = &sample});
    station_confirm_sample(s, &sample);
}

static void mention_refused(struct station *s, instant now)
{
    struct transport_counters c;
    transport_count(s->transport, &c);
    if (c.refused_key == s->refused_logged || !station_may_tell(&s->refused_at, now))
        return;
    log_event(LOG_LEVEL_WARNING, "refused-key",
              "refused %llu connections that used a key unknown to this cluster",
              (unsigned long long)(c.refused_key - s->refused_logged));
    s->refused_logged = c.refused_key;
}

void station_tick(struct station *s, instant now)
{
    if (instant_due_any(now, core_deadline(s->core)))
        station_step(s, &(struct event){.kind = EVENT_TICK, .now = now});
    if (s->running) {
        s->tend = transport_tend(s->transport, now);
        station_tend_persons(s, now);
        station_tend_invites(s, now);
        station_tend_hosts(s, now);
        station_tend_names(s, now);
        station_tend_backups(s, now);
        station_tend_risks(s, now);
        station_watch_primary(s, now);
        s->more = s->more || transport_unsure(s->transport);
        mention_refused(s, now);
    }
}

instant station_wake(const struct station *s)
{
    instant due = instant_sooner(instant_sooner(core_deadline(s->core), s->tend), s->control_wake);
    return instant_sooner(due, station_past_wake(s));
}

/* ---- requests ----------------------------------------------------------------------------------------------------------- */

static void refuse(struct station *s, control_client client, const char *fact, const char *detail,
                   instant now)
{
    json_t *json = json_pack("{s:b, s:b, s:s, s:s}", "final", 1, "done", 0, "error", fact, "text", fact);
    if (detail)
        json_object_set_new(json, "detail", json_string(detail));
    control_answer(s->control, client, json, true, now);
}

static struct awaited *await(struct station *s, uint64_t id, control_client client)
{
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        struct awaited *a = &s->awaited[i];
        if (a->client != 0 && control_waits(s->control, a->client))
            continue;
        *a = (struct awaited){.id = id, .client = client};
        return a;
    }
    return NULL;
}

/* Which reason for refusal was counted by the last step. */
static const char *rejected_since(const struct core *c, const uint64_t before[static REJECT_COUNT])
{
    for (int i = 1; i < REJECT_COUNT; i++)
        if (c->rejected[i] != before[i])
            return reject_name((enum reject)i);
    return NULL;
}

/* An operator's signed command enters like any packet, over a link that ends here. */
static void submit(struct station *s, control_client client, const char *hex, instant now)
{
    uint8_t bytes[FRAME_MAX];
    uint64_t before[REJECT_COUNT];
    struct command command;
    struct frame f;
    size_t digits = hex ? strlen(hex) : 0, n = digits / 2;
    if (n == 0 || n > sizeof bytes || !hex_get(bytes, n, hex, digits)) {
        refuse(s, client, "field \"frame\" of the request is not a valid hex-encoded message", NULL, now);
        return;
    }
    enum reject r = frame_open(&f, bytes, n, &s->folder->cluster.id);
    if (r != REJECT_NONE || f.kind != FRAME_COMMAND || !wire_get_command(&command, f.body, f.body_len)) {
        refuse(s, client, "the submitted message is not a command for this cluster", r ? reject_name(r) : NULL, now);
        return;
    }
    int64_t age_s = clock_wall_us() / 1000000 - (int64_t)(command.id >> 32); /* command_sign.h */
    if (command.approved && (age_s > APPROVAL_S || age_s < -APPROVAL_S)) {
        refuse(s, client, "the time limit for approving the command has expired",
               "The second admin must approve within 15 minutes. Run the original command again.", now);
        return;
    }
    struct awaited *a = await(s, command.id, client);
    if (a == NULL) {
        refuse(s, client, "too many commands are in progress", "The command was not run. Try again in a "
                                                               "moment.", now);
        return;
    }
    memcpy(before, s->core->rejected, sizeof before);
    station_step(
        s,
        &(struct event){
            .kind = EVENT_PACKET, .now = now, .from = s->folder->self->member.id, .bytes = bytes, .len = n});
    const char *why = rejected_since(s->core, before);
    if (why && a->client == client && control_waits(s->control, client)) {
        a->client = 0;
        refuse(s, client, "the command was refused", why, now);
    }
}

/* {"command":"keep","kept":{...}}: something small that pgmesh-http wants to find again; without `kept` it asks for it. */
static json_t *keep_answer(struct station *s, const json_t *request)
{
    json_t *kept = json_object_get(request, "kept");
    char *text = json_is_object(kept) ? json_dumps(kept, JSON_COMPACT) : NULL;
    bool small = text != NULL && strlen(text) <= KEPT_MAX;
    free(text);
    if (kept != NULL && !small)
        return json_pack("{s:s}", "error", "the value to store is not a JSON object, or is too long");
    if (kept != NULL) {
        json_decref(s->kept);
        s->kept = json_incref(kept);
    }
    return json_pack("{s:O?}", "kept", s->kept);
}

static json_t *answer_status(struct station *s, const struct status_view *view)
{
    json_t *status = status_json(view);
    status_add_versions(status, view);
    json_object_set_new(status, "backup", station_describe_backups(s));
    if (s->keep_wal.wanted_mb != 0)
        FIELD_SET(status, keep_wal_bytes, json_integer((json_int_t)s->keep_wal.wanted_mb << 20));
    return status;
}

static void on_request(void *arg, control_client client, struct json_t *request, instant now)
{
    struct station *s = arg;
    const char *command = json_string_value(json_object_get(request, "command"));
    const struct status_view view = station_view(s, now);
    const struct errand_kind *errand = NULL;
    json_t *answer = NULL;
    if (command == NULL || !s->running)
        answer = json_pack("{s:s}", "error",
                           command ? "the member has stopped" : "the request does not contain a command");
    else if (strcmp(command, "status") == 0)
        answer = answer_status(s, &view);
    else if (strcmp(command, "history") == 0 || strcmp(command, "why") == 0 || strcmp(command, "events") == 0 ||
             strcmp(command, "parameters") == 0)
        station_past_ask(s, client, request, now);
    else if (strcmp(command, "inquire") == 0)
        station_history_inquire(s, client, request, now);
    else if (strcmp(command, "persons") == 0)
        answer = status_persons(&view);
    else if (strcmp(command, "rules") == 0)
        errand = &ANSWER_RULES;
    else if (strcmp(command, "roster") == 0 &&
             (json_is_string(json_object_get(request, "line")) || json_flag(request, "key_history")))
        errand = &STATION_CHANGE_ROSTER;
    else if (strcmp(command, "roster") == 0)
        answer = station_roster_answer(s, request);
    else if (strcmp(command, "recover") == 0 && json_object_get(request, "line") != NULL)
        errand = &STATION_RECOVER;
    else if (strcmp(command, "recover") == 0)
        answer = recover_survey(&view);
    else if (strcmp(command, "key") == 0)
        errand = &STATION_MAKE_KEY;
    else if (strcmp(command, "invite") == 0)
        answer = station_invite_answer(s, client, request);
    else if (strcmp(command, "relay") == 0)
        answer = station_relay_answer(s, client, request);
    else if (strcmp(command, "hosts") == 0)
        answer = station_hosts_answer(s, request, now);
    else if (strcmp(command, "follow") == 0)
        station_follow_ask(s, client, request, now);
    else if (strcmp(command, "keep") == 0)
        answer = keep_answer(s, request);
    else if (strcmp(command, "submit") == 0)
        submit(s, client, json_string_value(json_object_get(request, "frame")), now);
    else
        answer = json_pack(
            "{s:s, s:s}", "error", "unknown command", "hint",
            "Valid commands are status, history, why, events, persons, parameters, rules, roster, recover, key, "
            "invite, relay, follow, hosts, keep, submit, inquire.");
    if (errand)
        errands_add_request(&s->errands, errand, s->control, client, request);
    if (answer)
        control_answer(s->control, client, answer, true, now);
}
