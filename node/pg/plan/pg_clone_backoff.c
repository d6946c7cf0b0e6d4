#include "node/pg/plan/pg_clone_backoff.h"

#include <stdio.h>
#include <string.h>

enum { FIRST_S = 5, AGAIN_S = 10 };

int pg_backoff_double(int first, int times, int most)
{
    int s = first;
    for (int i = 0; i < times && s < most; i++)
        s *= 2;
    return s < most ? s : most;
}

static void forget_failures(struct pg_patience *p, uint64_t term)
{
    *p = (struct pg_patience){.term = term, .orders = p->orders, .ordered = p->ordered};
}

enum pg_failure pg_clone_backoff_classify(const char *output)
{
    /* With TLS, libpq has other words for a lost connection. */
    static const char *const link[] = {"could not read COPY data", "could not receive data",
                                       "could not send data",      "closed the connection",
                                       "terminating connection",   "SSL SYSCALL error",
                                       "unexpected eof",           "SSL connection has been closed"};
    if (strstr(output, "connection to server") && strstr(output, " failed: "))
        return PG_FAILED_REACH;
    for (size_t i = 0; i < sizeof link / sizeof *link; i++)
        if (strstr(output, link[i]))
            return PG_FAILED_LINK;
    return PG_FAILED_COPY;
}

void pg_clone_backoff_failed(struct pg_patience *p, uint64_t term, instant now, enum pg_failure what,
                             const char *cause)
{
    if (p->term != term)
        forget_failures(p, term);

    int pause = AGAIN_S;
    switch (what) {
    case PG_FAILED_REACH:
        p->looks += p->looks == 0;
        pause = PG_PATIENCE_REACH_S;
        break;
    case PG_FAILED_LOOK: pause = pg_backoff_double(FIRST_S, p->looks++, PG_PATIENCE_LOOK_S); break;
    case PG_FAILED_ASIDE: pause = pg_backoff_double(FIRST_S, p->asides++, PG_PATIENCE_COPY_S); break;
    case PG_FAILED_COPY:
    case PG_FAILED_LINK:
        p->link_broke = what == PG_FAILED_LINK && p->copies == 0;
        p->copies++;
        p->paid = p->link_broke ? instant_never() : now;
        break;
    }

    p->ordered = p->ordered && (what == PG_FAILED_REACH || what == PG_FAILED_LOOK);
    p->not_before = instant_add(now, span_ms(pause * INT64_C(1000)));
    snprintf(p->cause, sizeof p->cause, "%s", cause);
}

void pg_clone_backoff_done(struct pg_patience *p)
{
    p->ordered = false;
    forget_failures(p, 0);
}

void pg_clone_backoff_order(struct pg_patience *p, uint32_t orders)
{
    if (p->orders == orders)
        return;
    forget_failures(p, 0);
    p->orders = orders;
    p->ordered = true;
}

void pg_clone_backoff_begin(struct pg_patience *p, uint64_t term, instant now, instant turn)
{
    if (p->term != term)
        forget_failures(p, term);
    if (!instant_is_never(p->paid) || !instant_is_never(turn))
        p->paid = now;
}

instant pg_clone_backoff_paid(const struct pg_patience *p, uint64_t term)
{
    return p->term == term ? p->paid : instant_never();
}

int pg_clone_backoff_wait(const struct pg_patience *p, uint64_t term, instant now)
{
    if (p->term != term || p->looks + p->asides + p->copies == 0 || instant_due_any(now, p->not_before))
        return 0;
    return (int)(span_to_ms(instant_elapsed_most(p->not_before, now)) / 1000) + 1;
}

bool pg_clone_backoff_is_long(const struct pg_patience *p, uint64_t term)
{
    return p->term == term && p->copies > 0 && !p->link_broke;
}

bool pg_clone_backoff_may(const struct pg_patience *p, uint64_t term, instant now, bool idle, instant turn)
{
    bool failed = p->term == term && p->copies > 0;
    if (p->ordered || (failed && p->link_broke))
        return true;
    if (failed && !instant_due_any(now, instant_add(p->paid, span_ms(PG_PATIENCE_COPY_S * INT64_C(1000)))))
        return false;
    return !idle || instant_is_never(turn) || instant_due_any(now, turn);
}
