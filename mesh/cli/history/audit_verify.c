/* audit_verify.c: see audit_verify.h. */
#include "mesh/cli/history/audit_verify.h"

#include "mesh/cli/history/dossier.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/core/state/right.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static bool refuse_proof(struct order_proof *p, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static bool refuse_proof(struct order_proof *p, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(p->wrong, sizeof p->wrong, format, args);
    va_end(args);
    return false;
}

int64_t order_signed_us(const struct command *m)
{
    return (int64_t)(m->id >> 32) * 1000000; /* command_sign_request() puts it there */
}

static bool read_order(struct order_proof *p, const json_t *order)
{
    const char *hex = json_text(order, KEY_SIGNED);
    size_t n = strlen(hex) / 2;
    uint8_t bytes[STATEMENT_MAX];
    if (*hex == '\0')
        return refuse_proof(p, "no signature was stored with the command");
    if (n <= sizeof bytes && hex_get(bytes, n, hex, strlen(hex)) && wire_get_command(&p->command, bytes, n))
        return true;
    memset(&p->command, 0, sizeof p->command);
    return refuse_proof(p, "the signed command is truncated or damaged");
}

/* One of the two who signed. */
static bool prove_person(struct order_proof *p, const struct cluster *c, member_id id,
                         const uint8_t signature[static SIGNATURE_SIZE])
{
    const struct command *m = &p->command;
    const struct cluster_member *who = cluster_member_ever(c, id);
    if (who == NULL || !role_is_person(who->member.role))
        return refuse_proof(p, "the command was signed by operator ID %u, which is unknown in this cluster",
                            (unsigned)id);
    if (!dossier_order_signed(c, m, id, signature))
        return refuse_proof(p, "the signature of %s is invalid", who->member.name);

    if (!right_reaches(who->member.role, right_role(m)))
        return refuse_proof(p, "the signer %s is %s, and is not allowed to run this command",
                            who->member.name, right_role_name(who->member.role));
    if (who->until != 0 && order_signed_us(m) / 1000000 >= who->until) /* members refuse it, too */
        return refuse_proof(p, "the certificate of %s had expired when the command was signed",
                            who->member.name);

    /* The signer chooses the time of signing, so that cannot prove that it came before a revocation. */
    if (who->member.revoked)
        snprintf(p->doubt, sizeof p->doubt,
                 "the key of %s has been revoked, and the command may have been signed after the revocation",
                 who->member.name);
    return true;
}

/* The event's text is cut to this size, too. */
static void put_text(char *out, size_t size, const json_t *order, const char *sentence)
{
    bool waits = strcmp(FIELD_TEXT(order, name), "+pending") == 0;
    snprintf(out, size, "%s%s", sentence, waits ? "; it waits for a second person" : "");
}

static bool compare_text(struct order_proof *p, const json_t *order, const struct cluster *c)
{
    const struct command *m = &p->command;
    const struct cluster_member *who = cluster_member_ever(c, m->who),
                                *target = cluster_member_ever(c, m->target);
    struct right_names names = {.who = who->member.name,
                                .role = who->member.role,
                                .target = target == NULL ? "nobody" : target->member.name,
                                .approver = cluster_member_name(c, m->approval.who)};

    char early[TEXT_SIZE * 2], sentence[TEXT_SIZE * 2], text[TEXT_SIZE * 2];
    right_put_sentence(sentence, sizeof sentence, m, &names);
    snprintf(p->sentence, sizeof p->sentence, "%s", sentence);
    put_text(text, sizeof text, order, sentence);
    if (strcmp(text, FIELD_TEXT(order, text)) == 0)
        return true;

    names.target = "nobody"; /* the member had not heard of a newcomer yet */
    right_put_sentence(early, sizeof early, m, &names);
    put_text(text, sizeof text, order, early);
    return strcmp(text, FIELD_TEXT(order, text)) == 0 ||
           refuse_proof(p, "the stored description does not match the signed command");
}

bool audit_verify_order(struct order_proof *p, const json_t *order, const struct cluster *cluster)
{
    const struct command *m = &p->command;
    memset(p, 0, sizeof *p);
    if (!read_order(p, order) || !prove_person(p, cluster, m->who, m->signature))
        return false;
    if (m->approved && m->approval.who == m->who)
        return refuse_proof(p, "both signatures are from the same operator");
    if (m->approved && !prove_person(p, cluster, m->approval.who, m->approval.signature))
        return false;
    p->valid = compare_text(p, order, cluster);
    return p->valid;
}
