#include "mesh/http/api/peers.h"

#include "mesh/http/api/route.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/text.h"

#include <curl/curl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* What one of them said last.  `text` stays when a later question fails: it is shown with its age. */
struct others_word {
    char *text;
    time_t at;     /* CLOCK_MONOTONIC, when it was asked */
    char why[160]; /* the last question failed; "": it did not */
    bool asked;
};
struct others_asking {
    pthread_mutex_t lock;
    pthread_cond_t wanted;
    time_t until; /* somebody looks at the page, at least until then */
    bool members; /* our own member does not answer */
    struct others_word of[OTHERS_MAX];
};

/* ---- the file ------------------------------------------------------------------------------------------------------------- */

static bool parse_line(struct others *others, char *line)
{
    const char *fields[2] = {"", ""};
    struct other o = {.member = false};
    int n = text_fields(line, fields, 2);
    size_t length = strlen(fields[0]);
    if (length >= sizeof o.url || strlen(fields[1]) >= sizeof o.token)
        return false;
    strcpy(o.url, fields[0]);
    strcpy(o.token, fields[1]);

    bool secure = strncasecmp(o.url, "https://", 8) == 0;
    if (n < 1 || n > 2 || others->n == OTHERS_MAX - MEMBERS_MAX || length == sizeof o.url - 1 ||
        (!secure && strncasecmp(o.url, "http://", 7) != 0) || strpbrk(o.url, "@?#") != NULL)
        return false;
    if (n == 2 && !secure) /* A token must not travel in clear text. */
        return false;

    while (length > 0 && o.url[length - 1] == '/')
        o.url[--length] = '\0';
    others->of[others->n++] = o;
    return true;
}

bool peers_parse(const char *text, const char *path, struct others *others, struct problem *err)
{
    char line[512];
    int number = 0;
    others->n = 0;
    while (text_next_line(line, sizeof line, &text)) {
        number++;
        if (line[strspn(line, " \t")] == '\0' || parse_line(others, line))
            continue;
        problem_fact(err, "%s:%d: invalid pgmesh-http entry", path, number);
        problem_detail(err,
                       "Each line must be URL [TOKEN], and at most %d lines are allowed. A token "
                       "requires an https URL.",
                       OTHERS_MAX - MEMBERS_MAX);
        return problem_hint(err, "For example: http://10.2.0.1:8008");
    }
    return true;
}

bool peers_read(const char *path, struct others *others, struct problem *err)
{
    others->n = 0;
    if (path[0] == '\0')
        return true;
    char *text = file_read(path, FILE_SECRET | FILE_TEXT, OTHERS_FILE_MAX, NULL, err);
    bool good = text != NULL && peers_parse(text, path, others, err);
    free(text);
    return good;
}

void peers_add_members(struct others *others, const struct config *config, const struct cluster *cluster)
{
    if (config->n_http_listen == 0 || address_is_loopback(&config->http_listen[0]))
        return;
    for (int i = 0; i < cluster->n && others->n < OTHERS_MAX; i++) {
        const struct cluster_member *m = &cluster->members[i];
        if (role_is_person(m->member.role) || m->member.revoked || m->n_mesh == 0 ||
            strcmp(m->member.name, config->member) == 0)
            continue;
        struct address there = m->mesh[0];
        char text[ADDRESS_TEXT_SIZE];
        struct other *o = &others->of[others->n++];
        there.port = config->http_listen[0].port;
        *o = (struct other){.member = true};
        snprintf(o->url, sizeof o->url, "%s://%s", config->http_tls_cert[0] != '\0' ? "https" : "http",
                 address_print(text, &there));
    }
}

/* ---- asking --------------------------------------------------------------------------------------------------------------- */

struct question {
    CURL *curl;
    struct curl_slist *headers;
    char *text;
    size_t n;
    int other;
    time_t at;
    char error[CURL_ERROR_SIZE];
};

static time_t now_s(void)
{
    return (time_t)(clock_ms() / 1000);
}

static size_t take_piece(char *bytes, size_t size, size_t n, void *arg)
{
    struct question *q = arg;
    char *more = q->n + size * n < OTHERS_ANSWER_MAX ? realloc(q->text, q->n + size * n + 1) : NULL;
    if (more == NULL)
        return 0;
    memcpy(more + q->n, bytes, size * n);
    q->text = more;
    q->n += size * n;
    q->text[q->n] = '\0';
    return size * n;
}

static void ask_peer(struct question *q, const struct other *o, CURLM *all)
{
    char url[OTHERS_URL_SIZE + 16], authorization[OTHERS_TOKEN_SIZE + 32];
    q->at = now_s();
    q->curl = curl_easy_init();
    if (q->curl == NULL)
        return;

    snprintf(url, sizeof url, "%s/overview", o->url);
    snprintf(authorization, sizeof authorization, "Authorization: Bearer %s", o->token);
    if (o->token[0] != '\0')
        q->headers = curl_slist_append(NULL, authorization);

    curl_easy_setopt(q->curl, CURLOPT_URL, url); /* http or https, by peers_parse(); it is led nowhere else */
    curl_easy_setopt(q->curl, CURLOPT_FOLLOWLOCATION, 0L);
    curl_easy_setopt(q->curl, CURLOPT_HTTPHEADER, q->headers);
    curl_easy_setopt(q->curl, CURLOPT_TIMEOUT_MS, (long)OTHERS_TIMEOUT_MS);
    curl_easy_setopt(q->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(q->curl, CURLOPT_PROXY, "");
    curl_easy_setopt(q->curl, CURLOPT_WRITEFUNCTION, take_piece);
    curl_easy_setopt(q->curl, CURLOPT_WRITEDATA, q);
    curl_easy_setopt(q->curl, CURLOPT_ERRORBUFFER, q->error);
    curl_easy_setopt(q->curl, CURLOPT_USERAGENT, "pgmesh");

    curl_multi_add_handle(all, q->curl);
}

static void judge_reply(struct question *q, CURLcode code, char why[static 160])
{
    long status = 0;
    curl_easy_getinfo(q->curl, CURLINFO_RESPONSE_CODE, &status);
    why[0] = '\0';
    if (code != CURLE_OK)
        snprintf(why, 160, "%s", q->error[0] != '\0' ? q->error : curl_easy_strerror(code));
    else if (status == 401 || status == 403)
        snprintf(why, 160, "the remote pgmesh-http requires a token: add one to the http_clusters file");
    else if (status == 404)
        snprintf(why, 160,
                 "the remote pgmesh-http is an older version that cannot send an overview: upgrade it");
    else if (status == 503)
        snprintf(why, 160, "the remote pgmesh-http cannot reach its member");
    else if (status != 200 || q->text == NULL)
        snprintf(why, 160, "HTTP status %ld", status);
}

static void keep_word(struct others_asking *a, struct question *q, CURLcode code)
{
    struct others_word *w = &a->of[q->other];
    pthread_mutex_lock(&a->lock);
    w->asked = true;
    judge_reply(q, code, w->why);
    if (w->why[0] == '\0') {
        free(w->text);
        w->text = q->text;
        w->at = q->at;
        q->text = NULL;
    }
    pthread_mutex_unlock(&a->lock);
}

static void end_question(struct question *q, CURLM *all)
{
    if (q->curl != NULL) {
        curl_multi_remove_handle(all, q->curl);
        curl_easy_cleanup(q->curl);
    }
    curl_slist_free_all(q->headers);
    free(q->text);
}

/* All at once, so that one that is off costs the others nothing. */
static void ask_all(const struct others *others, bool members)
{
    static struct question questions[OTHERS_MAX];
    CURLM *all = curl_multi_init();
    int left = 1, queued;
    if (all == NULL)
        return;

    memset(questions, 0, sizeof questions);
    for (int i = 0; i < others->n; i++) {
        questions[i].other = i;
        if (members || !others->of[i].member)
            ask_peer(&questions[i], &others->of[i], all);
    }

    while (curl_multi_perform(all, &left) == CURLM_OK && left > 0)
        curl_multi_poll(all, NULL, 0, 1000, NULL);
    for (CURLMsg *m; (m = curl_multi_info_read(all, &queued)) != NULL;)
        for (int i = 0; i < others->n; i++)
            if (m->msg == CURLMSG_DONE && questions[i].curl == m->easy_handle)
                keep_word(others->asking, &questions[i], m->data.result);

    for (int i = 0; i < others->n; i++)
        end_question(&questions[i], all);
    curl_multi_cleanup(all);
}

static void *poll_peers(void *arg)
{
    const struct others *others = arg;
    struct others_asking *a = others->asking;
    for (;;) {
        pthread_mutex_lock(&a->lock);
        while (now_s() >= a->until)
            pthread_cond_wait(&a->wanted, &a->lock);
        bool members = a->members;
        pthread_mutex_unlock(&a->lock);
        ask_all(others, members);
        nanosleep(&(struct timespec){.tv_sec = OTHERS_PAUSE_S}, NULL);
    }
    return NULL;
}

bool peers_start(struct others *others)
{
    if (others->n == 0)
        return true;
    others->asking = calloc(1, sizeof *others->asking);
    if (others->asking == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        return false;
    pthread_mutex_init(&others->asking->lock, NULL);
    pthread_cond_init(&others->asking->wanted, NULL);
    return workers_start_without_signals(poll_peers, others, 0);
}

/* ---- telling -------------------------------------------------------------------------------------------------------------- */

bool peers_knows_more(const json_t *a, const json_t *b)
{
    long long terms = FIELD_NUMBER(a, term, 0) - FIELD_NUMBER(b, term, 0);
    return terms != 0 ? terms > 0 : FIELD_NUMBER(a, votes, 0) > FIELD_NUMBER(b, votes, 0);
}

static json_t *word_json(const struct other *o, const struct others_word *w)
{
    json_t *overview = w->text != NULL ? json_loads(w->text, 0, NULL) : NULL;
    bool good = json_is_object(overview) && *FIELD_TEXT(overview, cluster_id) != '\0';
    const char *why = w->why;
    if (why[0] == '\0' && w->text != NULL && !good)
        why = "the remote pgmesh-http sent an invalid reply";

    json_t *out = json_pack("{s:s, s:o, s:o}", "from", o->url, "why",
                            json_text_or_null(w->asked ? why : "waiting for a reply"), "age_ms",
                            good ? json_integer((json_int_t)(now_s() - w->at) * 1000) : json_null());
    json_object_set_new(out, "overview", good ? json_incref(overview) : json_null());
    json_decref(overview);
    return out;
}

static const char *cluster_of(const json_t *word)
{
    return FIELD_TEXT(FIELD(word, overview), cluster_id);
}

/* Whoever answers now, then who knows more. */
static bool is_better(const json_t *a, const json_t *b)
{
    bool a_answers = json_is_null(FIELD(a, why)), b_answers = json_is_null(FIELD(b, why));
    return a_answers != b_answers ? a_answers : peers_knows_more(FIELD(a, overview), FIELD(b, overview));
}

/* Of each cluster one word; of those that never answered each. */
static void add_word(json_t *list, json_t *word)
{
    size_t i;
    json_t *one;
    json_array_foreach(list, i, one) {
        if (*cluster_of(word) == '\0' || strcmp(cluster_of(one), cluster_of(word)) != 0)
            continue;
        if (is_better(word, one))
            json_array_set(list, i, word);
        return;
    }
    json_array_append(list, word);
}

/* The headline is enough of another cluster: its own page has the rest. */
static void shorten_clusters(json_t *clusters)
{
    static const char *const rest[] = {"members", "changes", "events", "lines"};
    size_t i;
    json_t *one;
    json_array_foreach(clusters, i, one)
        for (size_t k = 0; k < sizeof rest / sizeof *rest; k++)
            json_object_del(FIELD(one, overview), rest[k]);
}

static json_t *gather_replies(const struct others *others, const char *own_id, bool silent, json_t **own)
{
    json_t *clusters = json_array(), *ours = json_array();
    struct others_asking *a = others->asking;

    if (a != NULL) {
        pthread_mutex_lock(&a->lock);
        a->until = now_s() + OTHERS_WANTED_S;
        a->members = silent;
        pthread_cond_signal(&a->wanted);
        for (int i = 0; i < others->n; i++) {
            json_t *word = word_json(&others->of[i], &a->of[i]);
            bool is_ours = strcmp(cluster_of(word), own_id) == 0;
            if (is_ours || !others->of[i].member)
                add_word(is_ours ? ours : clusters, word);
            json_decref(word);
        }
        pthread_mutex_unlock(&a->lock);
    }

    /* Another member's view of this cluster is shown only while our own member is silent, and that one
     * answers. */
    json_t *best = json_array_get(ours, 0);
    *own = silent && best != NULL && json_is_null(FIELD(best, why)) ? json_incref(best) : json_null();
    json_decref(ours);
    shorten_clusters(clusters);
    return clusters;
}

void peers_answer(struct http *h, const struct request *r, struct reply *out)
{
    char id[2 * CLUSTER_ID_SIZE + 1];
    json_t *own;
    hex_put(id, h->cluster->id.b, CLUSTER_ID_SIZE);
    json_t *clusters = gather_replies(&h->others, id, !r->fresh, &own);
    out->status = 200;
    out->json = json_pack("{s:s, s:s, s:s, s:o, s:o}", "cluster", h->cluster->name, "cluster_id", id,
                          "member", h->config->member, "clusters", clusters, "own", own);
}
