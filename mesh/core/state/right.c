/* right.c: see right.h. */
#include "mesh/core/state/right.h"

#include "mesh/core/state/statement.h"
#include "mesh/core/state/restore.h"

#include <stdio.h>
#include <string.h>

/* ---- the table ---------------------------------------------------------------------------------------------------------- */

static const struct command_row {
    const char *deed; /* as it is typed */
    enum role least;
} rows[] = {
    [0] = {"?", ROLE_ADMIN},
    [COMMAND_SWITCHOVER] = {"switchover", ROLE_OPERATOR},
    [COMMAND_FAILOVER] = {"failover", ROLE_OPERATOR},
    [COMMAND_PAUSE] = {"pause", ROLE_OPERATOR},
    [COMMAND_RESUME] = {"resume", ROLE_OPERATOR},
    [COMMAND_READMIT] = {"readmit", ROLE_ADMIN},
    [COMMAND_REINIT] = {"reinit", ROLE_OPERATOR},
    [COMMAND_ASYNC] = {"durability async", ROLE_ADMIN},
    [COMMAND_SYNC] = {"durability sync", ROLE_ADMIN},
    [COMMAND_STRICT] = {"durability strict", ROLE_ADMIN},
    [COMMAND_DATABASE_ADD] = {"member add", ROLE_ADMIN},
    [COMMAND_VOTE_GIVE] = {"member vote on", ROLE_ADMIN},
    [COMMAND_VOTE_TAKE] = {"member vote off", ROLE_ADMIN},
    [COMMAND_MEMBER_REMOVE] = {"member remove", ROLE_ADMIN},
    [COMMAND_SITES_TWO] = {"durability sites 2", ROLE_ADMIN},
    [COMMAND_SITES_ONE] = {"durability sites 1", ROLE_ADMIN},
    [COMMAND_UPGRADE] = {"upgrade", ROLE_ADMIN},
    [COMMAND_START] = {"start", ROLE_ADMIN},
    [COMMAND_CUTOVER] = {"cutover", ROLE_ADMIN},
    [COMMAND_SWITCHOVER_AT] = {"switchover --at", ROLE_OPERATOR},
    [COMMAND_RESTART] = {"restart", ROLE_OPERATOR},
    [COMMAND_RESTART_PENDING] = {"restart --pending", ROLE_OPERATOR},
    [COMMAND_CANCEL] = {"cancel what is planned", ROLE_OPERATOR},
    [COMMAND_REST] = {"maintenance on", ROLE_OPERATOR},
    [COMMAND_REST_END] = {"maintenance off", ROLE_OPERATOR},
};
_Static_assert(sizeof rows / sizeof *rows == COMMAND_LAST + 1, "every command has a row");

static const struct command_row *find_row(const struct command *m)
{
    return &rows[m->kind <= COMMAND_LAST ? m->kind : 0];
}

bool right_is_permanent_pause(const struct command *m)
{
    return m->kind == COMMAND_PAUSE && strncmp(m->why, PAUSE_PERMANENT, sizeof m->why) == 0;
}

enum role right_role(const struct command *m)
{
    bool accepts_loss = m->kind == COMMAND_FAILOVER && m->allow_data_loss;
    return accepts_loss || right_is_permanent_pause(m) ? ROLE_ADMIN : find_row(m)->least;
}

bool right_reaches(enum role has, enum role least)
{
    return has == ROLE_ADMIN || (has == ROLE_OPERATOR && least == ROLE_OPERATOR);
}

bool right_destroys(const struct command *m)
{
    return m->kind == COMMAND_ASYNC || m->kind == COMMAND_MEMBER_REMOVE || m->allow_data_loss ||
           right_is_permanent_pause(m);
}

const char *right_deed_of(const struct command *m)
{
    if (command_is_restore(m))
        return "restore";
    return right_is_permanent_pause(m) ? "pause --permanent" : find_row(m)->deed;
}

const char *right_role_name(enum role r)
{
    switch (r) {
    case ROLE_DATABASE: return "a database";
    case ROLE_OBSERVER: return "an observer";
    case ROLE_WITNESS: return "a witness";
    case ROLE_OPERATOR: return "an operator";
    case ROLE_VIEWER: return "a viewer";
    case ROLE_ADMIN: return "an admin";
    }
    return "nobody";
}

/* ---- judging one order -------------------------------------------------------------------------------------------------- */

static int count_admins(const struct member *list, int n)
{
    int admins = 0;
    for (int i = 0; i < n; i++)
        admins += list[i].role == ROLE_ADMIN && !list[i].revoked && !list[i].expired;
    return admins;
}

bool right_two_persons(const struct core *c)
{
    int admins =
        count_admins(c->members, c->n_members) + count_admins(c->roster.operators, c->roster.n_operators);
    switch (c->roster.two_persons) {
    case TWO_PERSONS_ON: return true;
    case TWO_PERSONS_OFF: return false;
    case TWO_PERSONS_AUTO: break;
    }
    return admins >= 2; /* with one it could never be met */
}

static enum right judge_person(const struct core *c, const struct command *m, member_id id)
{
    const struct member *who = member_of(c, id);
    if (who->revoked)
        return RIGHT_REVOKED;
    if (who->expired)
        return RIGHT_EXPIRED;
    return right_reaches(who->role, right_role(m)) || MUTANT(ROLES_IGNORED) ? RIGHT_GIVEN : RIGHT_ROLE;
}

enum right right_judge(const struct core *c, const struct command *m)
{
    if (!command_holds(c, m))
        return RIGHT_FORGED;
    enum right right = judge_person(c, m, m->who);
    if (right == RIGHT_GIVEN && m->approved)
        right = judge_person(c, m, m->approval.who);
    bool second = m->approved && m->approval.who != m->who;
    if (right == RIGHT_GIVEN && right_destroys(m) && right_two_persons(c) && !second &&
        !MUTANT(ONE_PERSON_SUFFICES))
        right = RIGHT_SECOND;
    return right;
}

static void put_order(char *out, size_t size, const struct command *m, const struct right_names *names)
{
    snprintf(out, size, "%s%s%s%s%s%s", right_deed_of(m), m->target == MEMBER_NONE ? "" : " ",
             m->target == MEMBER_NONE ? "" : names->target, m->allow_data_loss ? ", data may be lost" : "",
             m->approved ? "; approved by " : "", m->approved ? names->approver : "");
}

void right_put_sentence(char *out, size_t size, const struct command *m, const struct right_names *names)
{
    int n = snprintf(out, size, "%s (%s) orders: ", names->who, right_role_name(names->role));
    if (n > 0 && (size_t)n < size)
        put_order(out + n, size - (size_t)n, m, names);
}

static struct right_names names_of(const struct core *c, const struct command *m)
{
    const struct member *who = member_of(c, m->who);
    return (struct right_names){.who = who ? who->name : "?",
                                .role = who ? who->role : ROLE_VIEWER,
                                .target = member_name(c, m->target),
                                .approver = member_name(c, m->approval.who)};
}

void right_describe(const struct core *c, const struct command *m, char *out, size_t size)
{
    struct right_names names = names_of(c, m);
    right_put_sentence(out, size, m, &names);
}

void right_emit(struct core *c, const struct command *m, enum event_code code)
{
    struct right_names names = names_of(c, m);
    char order[TEXT_SIZE * 2];
    put_order(order, sizeof order, m, &names);
    struct event_values values = {.operator = names.who, .role = right_role_name(names.role), .order = order};
    event_add(c, code, &values, m);
}
