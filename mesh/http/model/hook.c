#include "mesh/http/model/hook.h"

#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/text.h"

#include <curl/curl.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    ANSWER_MAX = 64 * 1024,
    REASON_SIZE = CURL_ERROR_SIZE,
    SAID_MAX = 119,        /* of a refusal's text, for the log */
    SECRET_PIECE = 8,      /* so much of a secret tells it */
    CUT_PAUSE_MAX_S = 60,  /* who cannot be reached is not asked too much by that */
    TOO_MANY_PAUSE_S = 30, /* after a second 429 in a row, where no Retry-After says more */
    URL_SIZE = HOOK_URL_SIZE + 16
};
static const time_t pauses[] = {0, 1, 5, 25, 60, 120, 300};

/* One post to one hook.  body NULL: a free place. */
struct post {
    char *body;
    char key[NOTE_KEY_SIZE];
    enum note_kind kind;
    bool over, planned;
    bool busy;  /* is being posted: its place is the thread's */
    bool maybe; /* a try ended so that the receiver may have taken it */
    int hook, tries;
    time_t since, due; /* CLOCK_MONOTONIC */
    uint64_t number;   /* in the order in which they were posted */
};
struct hook_queue {
    pthread_mutex_t lock;
    pthread_cond_t more;
    uint64_t last;
    int threads;                      /* started so far: the next one serves this hook */
    time_t rest[HOOKS_MAX];           /* until then the receiver wants to hear nothing */
    bool lost[HOOKS_MAX][NOTE_KINDS]; /* the beginning was given up: its end is not posted either */
    struct post posts[HOOK_QUEUE];
};

/* ---- the file ----------------------------------------------------------------------------------------------------------- */

static const char *const format_names[] = {
    [NOTE_JSON] = "json", [NOTE_SLACK] = "slack", [NOTE_PAGERDUTY] = "pagerduty"};

static bool parse_line(struct hooks *hooks, char *line)
{
    const char *fields[3] = {"", "", ""};
    struct hook h = {.format = NOTE_JSON};
    int n = text_fields(line, fields, 3);
    bool known = false;
    for (int i = NOTE_JSON; i <= NOTE_PAGERDUTY; i++)
        if (strcasecmp(fields[0], format_names[i]) == 0) {
            h.format = (enum note_format)i;
            known = true;
        }
    if (n < 2 || n > 3 || !known || hooks->n == HOOKS_MAX || strlen(fields[1]) >= sizeof h.url - 1 ||
        strlen(fields[2]) >= sizeof h.key)
        return false;
    strcpy(h.url, fields[1]);
    strcpy(h.key, fields[2]);
    if (strncasecmp(h.url, "https://", 8) != 0 && strncasecmp(h.url, "http://", 7) != 0)
        return false;
    if (h.format == NOTE_PAGERDUTY && h.key[0] == '\0')
        return false;
    hooks->of[hooks->n++] = h;
    return true;
}

bool hook_parse(const char *text, const char *path, struct hooks *hooks, struct problem *err)
{
    char line[1024];
    int number = 0;
    hooks->n = 0;
    while (text_next_line(line, sizeof line, &text)) {
        number++;
        if (line[strspn(line, " \t")] == '\0' || parse_line(hooks, line))
            continue;
        problem_fact(err, "%s:%d: invalid webhook entry", path, number);
        problem_detail(
            err, "Each line must be FORMAT URL [KEY], where FORMAT is json, slack or pagerduty. At most %d "
                 "lines are allowed.",
            HOOKS_MAX);
        return problem_hint(
            err, "The pagerduty format requires a routing key: pagerduty "
                 "https://events.pagerduty.com/v2/enqueue KEY");
    }
    return true;
}

bool hook_read(const char *path, struct hooks *hooks, struct problem *err)
{
    hooks->n = 0;
    if (path[0] == '\0')
        return true;
    char *text = file_read(path, FILE_SECRET | FILE_TEXT, 64 * 1024, NULL, err);
    bool good = text != NULL && hook_parse(text, path, hooks, err);
    free(text);
    return good;
}

/* ---- the queue, under its lock ------------------------------------------------------------------------------------------ */

static time_t now_s(void)
{
    return (time_t)(clock_ms() / 1000);
}

static void clear(struct post *p)
{
    free(p->body);
    *p = (struct post){0};
}

static bool same_thing(const struct post *a, const struct post *b)
{
    return a->hook == b->hook && strcmp(a->key, b->key) == 0;
}

/* Is there an older one of the same key? */
static bool waits_for_another(const struct hook_queue *q, const struct post *p)
{
    for (int i = 0; i < HOOK_QUEUE; i++)
        if (q->posts[i].body != NULL && q->posts[i].number < p->number && same_thing(&q->posts[i], p))
            return true;
    return false;
}

/* The oldest that is due for that hook; NULL: none, and *next is when to look again. */
static struct post *find_due(struct hook_queue *q, int hook, time_t *next)
{
    struct post *best = NULL;
    time_t now = now_s();
    *next = now + 3600;
    for (int i = 0; i < HOOK_QUEUE; i++) {
        struct post *p = &q->posts[i];
        if (p->body == NULL || p->hook != hook || waits_for_another(q, p))
            continue;
        time_t due = p->due > q->rest[hook] ? p->due : q->rest[hook];
        if (due > now)
            *next = due < *next ? due : *next;
        else if (best == NULL || p->number < best->number)
            best = p;
    }
    return best;
}

/* The newest beginning of the same thing that still waits; NULL: there is none. */
static struct post *find_beginning(struct hook_queue *q, const struct post *end)
{
    struct post *found = NULL;
    for (int i = 0; i < HOOK_QUEUE; i++) {
        struct post *p = &q->posts[i];
        if (p->body != NULL && !p->over && same_thing(p, end) && (found == NULL || p->number > found->number))
            found = p;
    }
    return found;
}

static struct post *find_end(struct hook_queue *q, const struct post *beginning)
{
    for (int i = 0; i < HOOK_QUEUE; i++) {
        struct post *p = &q->posts[i];
        if (p->body != NULL && p->over && p->number > beginning->number && same_thing(p, beginning))
            return p;
    }
    return NULL;
}

/* Remembers that a beginning will never arrive.  Events are of many keys, and hardly any has an end: theirs are always posted. */
static void note_lost(struct hook_queue *q, const struct post *p, bool lost)
{
    if (p->kind != NOTE_EVENT)
        q->lost[p->hook][p->kind] = lost;
}

/* A free place; if there is none, that of the oldest note that has no end, since a later one says more. */
static struct post *make_room(struct hooks *hooks)
{
    struct post *oldest = NULL;
    for (int i = 0; i < HOOK_QUEUE; i++) {
        struct post *p = &hooks->queue->posts[i];
        if (p->body == NULL)
            return p;
        if (!p->busy && (p->kind == NOTE_EVENT || p->kind == NOTE_PRIMARY_CHANGED) &&
            (oldest == NULL || p->number < oldest->number))
            oldest = p;
    }
    if (oldest != NULL) {
        atomic_fetch_add(&hooks->dropped, 1);
        clear(oldest);
    }
    return oldest;
}

/* false: there is nothing to post, or no room. */
static bool enqueue(struct hooks *hooks, struct post *p)
{
    struct hook_queue *q = hooks->queue;
    struct post *beginning = p->over ? find_beginning(q, p) : NULL;
    bool lost = q->lost[p->hook][p->kind];
    note_lost(q, p, false);
    if (p->over && lost && beginning == NULL)
        return false;
    if (beginning != NULL && !beginning->busy) {
        bool maybe = beginning->maybe;
        clear(beginning);
        if (!maybe)
            return false;
    }
    struct post *place = make_room(hooks);
    if (place == NULL) {
        atomic_fetch_add(&hooks->dropped, 1);
        note_lost(q, p, !p->over);
        return false;
    }
    p->number = ++q->last;
    *place = *p;
    return true;
}

/* ---- one post ------------------------------------------------------------------------------------------------------------- */

struct outcome {
    long status;        /* 0: there was none */
    long retry_after_s; /* as the receiver asks, 0: it does not */
    bool maybe;         /* the receiver may have taken it all the same */
    char reason[REASON_SIZE];
};

struct hook_answer {
    size_t taken;
    char said
        [SAID_MAX +
         SECRET_PIECE]; /* its beginning, and enough to know a secret that begins at the end of what is logged */
};

/* What is longer than we care for ends the transfer; the status has come by then. */
static size_t take_answer(char *bytes, size_t size, size_t n, void *arg)
{
    struct hook_answer *a = arg;
    size_t said = strlen(a->said);
    for (size_t i = 0; i < size * n && said < sizeof a->said - 1; i++)
        a->said[said++] = bytes[i] >= ' ' && bytes[i] < 127 ? bytes[i] : ' ';
    a->taken += size * n;
    return a->taken > ANSWER_MAX ? 0 : size * n;
}

/* PagerDuty has an address of its own for what is no problem: .../v2/change/enqueue. */
static void put_url(char out[static URL_SIZE], const struct hook *h, bool planned)
{
    static const char end[] = "/enqueue";
    size_t n = strlen(h->url), rest = n >= sizeof end - 1 ? n - (sizeof end - 1) : 0;
    if (planned && h->format == NOTE_PAGERDUTY && strcmp(h->url + rest, end) == 0)
        snprintf(out, URL_SIZE, "%.*s/change%s", (int)rest, h->url, end);
    else
        snprintf(out, URL_SIZE, "%s", h->url);
}

/* The whole of a short secret, or a piece of it. */
static bool tells_secret(const char *said, const char *secret)
{
    size_t n = strlen(secret), piece = n < SECRET_PIECE ? n : SECRET_PIECE;
    for (size_t i = 0; n > 0 && i + piece <= n; i++)
        if (memmem(said, strlen(said), secret + i, piece) != NULL)
            return true;
    return false;
}

/* What a receiver answers may repeat what is secret. */
static bool tells_secrets(const struct hook *h, const char *said)
{
    return tells_secret(said, h->key) || tells_secret(said, h->url + strcspn(h->url, ":"));
}

static void judge(const struct hook *h, CURL *c, CURLcode code, const char *error,
                  const struct hook_answer *a, struct outcome *out)
{
    curl_off_t wait = 0;
    long sent = 0;
    curl_easy_getinfo(c, CURLINFO_RESPONSE_CODE, &out->status);
    curl_easy_getinfo(c, CURLINFO_RETRY_AFTER, &wait);
    curl_easy_getinfo(c, CURLINFO_REQUEST_SIZE, &sent);
    out->retry_after_s = wait < 0 || wait > LONG_MAX ? 0 : (long)wait;
    if (out->status == 0) {
        out->maybe = sent > 0;
        snprintf(out->reason, sizeof out->reason, "%s", *error != '\0' ? error : curl_easy_strerror(code));
    } else {
        out->maybe = out->status >= 500 && out->status != 503;
        snprintf(out->reason, sizeof out->reason, "HTTP status %ld%s%.*s", out->status,
                 a->said[0] != '\0' ? ": " : "", SAID_MAX,
                 tells_secrets(h, a->said) ? "(response not shown, because it contains the URL or key)"
                                           : a->said);
    }
}

/* By the option that libcurl has: EL 9's is older than the names of protocols. */
static void allow_http_only(CURL *c)
{
#if LIBCURL_VERSION_NUM >= 0x075500
    if (curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK)
        return;
#endif
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    curl_easy_setopt(c, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#pragma GCC diagnostic pop
}

static struct outcome post_once(const struct hook *h, const struct post *p)
{
    struct outcome out = {.reason = "out of memory"};
    struct hook_answer answer = {0};
    char authorization[HOOK_KEY_SIZE + 32], url[URL_SIZE], error[CURL_ERROR_SIZE] = "";
    CURL *c = curl_easy_init();
    struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/json");
    if (h->format != NOTE_PAGERDUTY && h->key[0] != '\0') {
        snprintf(authorization, sizeof authorization, "Authorization: Bearer %s", h->key);
        headers = curl_slist_append(headers, authorization);
    }
    put_url(url, h, p->planned);
    if (c != NULL && headers != NULL) {
        curl_easy_setopt(c, CURLOPT_URL, url);
        allow_http_only(c);
        curl_easy_setopt(c, CURLOPT_POSTFIELDS, p->body);
        curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers);
        curl_easy_setopt(c, CURLOPT_TIMEOUT_MS, (long)HOOK_TIMEOUT_MS);
        curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT_MS, (long)HOOK_TIMEOUT_MS / 2);
        curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
        curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, take_answer);
        curl_easy_setopt(c, CURLOPT_WRITEDATA, &answer);
        curl_easy_setopt(c, CURLOPT_ERRORBUFFER, error);
        curl_easy_setopt(c, CURLOPT_USERAGENT, "pgmesh");
        judge(h, c, curl_easy_perform(c), error, &answer, &out);
    }
    curl_slist_free_all(headers);
    if (c != NULL)
        curl_easy_cleanup(c);
    return out;
}

/* ---- the threads ---------------------------------------------------------------------------------------------------------- */

long hook_pause_s(int tries, long retry_after_s)
{
    const int most = (int)(sizeof pauses / sizeof pauses[0]) - 1;
    long wait = retry_after_s < HOOK_RETRY_AFTER_MAX_S ? retry_after_s : HOOK_RETRY_AFTER_MAX_S;
    long pause = pauses[tries < most ? tries : most];
    return wait > pause ? wait : pause;
}

/* It is tried again later, unless its end has come meanwhile.  Who cannot be reached, or has too many, is left alone with all. */
static void put_off(struct hook_queue *q, struct post *p, const struct outcome *o)
{
    struct post *end = p->over ? NULL : find_end(q, p);
    long pause = hook_pause_s(p->tries, o->retry_after_s);
    if (o->status == 429 && p->tries > 1 && pause < TOO_MANY_PAUSE_S)
        pause = TOO_MANY_PAUSE_S;
    if (o->status == 0 && pause > CUT_PAUSE_MAX_S)
        pause = CUT_PAUSE_MAX_S;
    p->maybe = p->maybe || o->maybe;
    p->due = now_s() + pause + 1; /* now_s() drops the fraction: a pause of 1 s would be over at once */
    if (o->status == 0 || o->status == 429)
        q->rest[p->hook] = p->due;
    if (end == NULL)
        return;
    if (!p->maybe)
        clear(end);
    clear(p);
}

static void settle(struct hooks *hooks, struct post *p, const struct outcome *o)
{
    struct hook_queue *q = hooks->queue;
    const char *format = format_names[hooks->of[p->hook].format];
    bool again = o->status == 0 || o->status == 408 || o->status == 429 || o->status >= 500;
    p->busy = false;
    p->tries++;
    if (o->status >= 200 && o->status < 300) {
        atomic_fetch_add(&hooks->sent, 1);
        clear(p);
    } else if (again && now_s() - p->since < HOOK_KEEP_S) {
        if (p->tries == 1)
            log_event(LOG_LEVEL_INFO, "webhook-late", "webhook %d (%s): retrying: %s", p->hook + 1,
                      format, o->reason);
        put_off(q, p, o);
    } else {
        atomic_fetch_add(&hooks->failed, 1);
        log_event(LOG_LEVEL_WARNING, "webhook-failed", "webhook %d (%s): giving up after %d %s: %s",
                  p->hook + 1, format, p->tries, p->tries == 1 ? "try" : "tries", o->reason);
        note_lost(q, p, !p->over && !p->maybe && !o->maybe);
        clear(p);
    }
}

static void *run(void *arg)
{
    struct hooks *hooks = arg;
    struct hook_queue *q = hooks->queue;
    time_t next;
    pthread_mutex_lock(&q->lock);
    const int hook = q->threads++;
    for (;;) {
        struct post *p;
        while ((p = find_due(q, hook, &next)) == NULL)
            pthread_cond_timedwait(&q->more, &q->lock, &(struct timespec){.tv_sec = next});
        p->busy = true; /* nobody else touches it now */
        pthread_mutex_unlock(&q->lock);
        struct outcome outcome = post_once(&hooks->of[hook], p);
        pthread_mutex_lock(&q->lock);
        settle(hooks, p, &outcome);
    }
    return NULL;
}

bool hook_start(struct hooks *hooks)
{
    static struct hook_queue queue = {.lock = PTHREAD_MUTEX_INITIALIZER};
    pthread_condattr_t clock;
    if (hooks->n == 0)
        return true;
    pthread_condattr_init(&clock);
    pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    pthread_cond_init(&queue.more, &clock);
    hooks->queue = &queue;
    bool good = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    for (int i = 0; i < hooks->n && good; i++)
        good = workers_start_without_signals(run, hooks, 0);
    return good;
}

void hook_post(struct hooks *hooks, const struct note *note, const char *cluster, const char *member)
{
    struct hook_queue *q = hooks->queue;
    for (int i = 0; q != NULL && i < hooks->n; i++) {
        if (note->settles && hooks->of[i].format != NOTE_PAGERDUTY)
            continue;
        struct post p = {
            .hook = i, .kind = note->kind, .over = note->over, .planned = note->planned, .since = now_s()};
        p.due = p.since;
        snprintf(p.key, sizeof p.key, "%s", note->key);
        p.body = note_body(hooks->of[i].format, note, cluster, member, hooks->of[i].key);
        pthread_mutex_lock(&q->lock);
        if (p.body == NULL || !enqueue(hooks, &p))
            free(p.body);
        pthread_cond_broadcast(&q->more);
        pthread_mutex_unlock(&q->lock);
    }
}
