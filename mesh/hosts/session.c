/* session.c: a host's connection to one relay (session.h). */
#include "mesh/hosts/session.h"

#include "mesh/hosts/relay_choice.h"
#include "mesh/hosts/mutants.h"

static bool session_passed(instant now, instant then, int64_t ms)
{
    return instant_is_never(then) || instant_elapsed_most(now, then).ns >= span_ms(ms).ns;
}

void session_start(struct session *s, instant now)
{
    *s = (struct session){.opened = now, .greet = true, .patience_ms = SESSION_PING_MS};
}

bool session_hello_due(struct session *s, instant now)
{
    if (!s->greet || !session_passed(now, s->greeted, SESSION_HELLO_MS))
        return false;
    s->greet = false;
    s->greeted = now;
    return true;
}

bool session_ping_due(struct session *s, instant now)
{
    if (instant_is_never(s->greeted) ||
        !session_passed(now, s->pinged, s->evident ? SESSION_EVIDENCE_MS : SESSION_PING_MS))
        return false;
    s->evident = false;
    s->pinged = now;
    return true;
}

instant session_deadline(const struct session *s)
{
    if (instant_is_never(s->greeted) || instant_is_never(s->pinged))
        return s->opened;
    instant ping = instant_add(s->pinged, span_ms(s->evident ? SESSION_EVIDENCE_MS : SESSION_PING_MS));
    instant hello = instant_add(s->greeted, span_ms(SESSION_HELLO_MS));
    return s->greet && hello.boot_ns < ping.boot_ns ? hello : ping;
}

void session_greet(struct session *s)
{
    s->greet = true;
}

void session_evidence_changed(struct session *s)
{
    s->evident = true;
}

/* It may know more than we do, or less.  Of one that knows less there is nothing to be had, however often it is asked; but of one that could not
 * send all at once, for as long as each answer brings something. */
void session_pong(struct session *s, uint64_t relays, uint64_t own, instant now)
{
    bool changed = relays != s->digest || own != s->own;
    s->digest = relays;
    s->own = own;
    if (relays == own) {
        s->patience_ms = SESSION_PING_MS;
    } else if (changed) {
        s->greet = true;
        s->patience_ms = SESSION_PING_MS;
    } else if (session_passed(now, s->greeted, s->patience_ms)) {
        s->greet = true;
        s->patience_ms =
            s->patience_ms * 2 < SESSION_HELLO_MAX_MS ? s->patience_ms * 2 : SESSION_HELLO_MAX_MS;
    }
}

bool session_is_silent(const struct session *s, instant now)
{
    bool never = instant_is_never(s->heard);
    return instant_elapsed_least(now, never ? s->opened : s->heard).ns >=
           span_ms(never ? CHOICE_OPENING_MS : CHOICE_SILENCE_MS).ns;
}

bool session_message(struct session *s, bool refused, instant now)
{
    s->heard = now;
    if (session_passed(now, s->counted, 1000)) {
        s->counted = now;
        s->messages = s->refused = 0;
    }
    s->messages++;
    s->refused += refused;
    return LEFT_OUT(FLOODS) || (s->messages <= SESSION_MESSAGES_MAX && s->refused <= SESSION_REFUSED_MAX);
}
