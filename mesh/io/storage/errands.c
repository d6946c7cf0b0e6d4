/* errands.c: see errands.h. */
#include "mesh/io/storage/errands.h"

#include <jansson.h>
#include <stdlib.h>

#include "mesh/io/system/status_text.h"
#include "mesh/io/util/clock.h"

int errands_count(const struct errands *q, const struct errand_kind *kind)
{
    int n = 0;
    for (const struct errand *e = q->first; e != NULL; e = e->next)
        n += e->kind == kind;
    return n;
}

struct errand *errands_add(struct errands *q, const struct errand_kind *kind)
{
    struct errand *e = errands_count(q, kind) < kind->most ? calloc(1, sizeof *e) : NULL, **end = &q->first;
    if (e == NULL)
        return NULL;
    e->kind = kind;
    e->owner = q->owner;
    snprintf(e->state_dir, sizeof e->state_dir, "%s", q->state_dir);
    while (*end != NULL)
        end = &(*end)->next;
    *end = e;
    return e;
}

void errands_add_request(struct errands *q, const struct errand_kind *kind, struct control *control,
                         control_client client, const json_t *request)
{
    struct problem problem = {0};
    json_t *copy = json_deep_copy(request);
    struct errand *e = copy != NULL ? errands_add(q, kind) : NULL;
    if (e != NULL) {
        e->client = client;
        e->request = copy;
        return;
    }
    json_decref(copy);
    problem_fact(&problem, "too many commands are in progress");
    problem_detail(&problem, "This member has not applied the change.");
    control_answer(control, client, status_refusal(&problem), true, clock_now());
}

static void run_errand(void *arg)
{
    struct errand *e = arg;
    e->kind->run(e);
    e->has_run = true;
}

bool errands_advance(struct errands *q, struct workers *pool, struct control *control)
{
    struct errand *e = q->first;
    job_finish(&q->job);
    if (e == NULL || q->job.is_busy)
        return false;

    /* An errand comes here twice: to be submitted, and after it has run.  One that nobody wants any more is
     * only ended. */
    bool is_wanted = control != NULL && (e->client == 0 || control_waits(control, e->client));
    if (!e->has_run && is_wanted && e->kind->begin(e)) {
        workers_submit(pool, &q->job, run_errand, e);
        return false;
    }

    e->kind->end(e);
    if (e->client != 0 && is_wanted)
        control_answer(control, e->client, e->answer ? json_incref(e->answer) : status_refusal(&e->problem),
                       true, clock_now());

    q->first = e->next;
    json_decref(e->request);
    json_decref(e->answer);
    free(e->data);
    free(e);
    return true;
}
