#include "mesh/io/client/command_sign.h"

#include "mesh/io/client/answer_code.h"
#include "mesh/io/system/json_fields.h"

#include <string.h>
#include <time.h>

const struct cluster_member *command_sign_operator(const struct cluster *c, const struct key *key)
{
    for (int i = 0; i < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        if (role_is_person(m->member.role) && memcmp(m->member.key, key->public, KEY_SIZE) == 0)
            return m;
    }
    return NULL;
}

/* A nonce is a 64-bit number without a sign: it comes in hex. */
bool command_sign_base(struct ballot *b, const json_t *status)
{
    const json_t *j = FIELD(status, ballot);
    const char *nonce = FIELD_TEXT(j, nonce);
    char *end;
    if (!json_is_object(j) || *nonce == '\0')
        return false;
    *b = (struct ballot){.round = (uint64_t)FIELD_NUMBER(j, round, 0),
                         .nonce = strtoull(nonce, &end, 16),
                         .member = (member_id)FIELD_NUMBER(j, member, 0)};
    return *end == '\0';
}

/* The request that hands the signed command in, by whoever signed last. */
static json_t *submission(const struct command *m, const struct cluster *c, member_id from,
                          const struct key *key)
{
    static uint8_t frame[FRAME_MAX];
    struct frame f = {.version = FRAME_VERSION_MIN, /* whatever the members run */
                      .kind = FRAME_COMMAND,
                      .origin = from,
                      .cluster = c->id,
                      .counter = (uint64_t)time(NULL),
                      .nonce = keys_random_u64(),
                      .seq = 1,
                      .body = frame + FRAME_HEADER};
    f.body_len = (uint16_t)wire_put_command(frame + FRAME_HEADER, m);
    size_t n = frame_seal(frame, &f, &key->secret);
    return json_pack("{s:s,s:o}", "command", "submit", "frame", json_hex_string(frame, n));
}

json_t *command_sign_request(struct command *m, const struct cluster *c, const struct cluster_member *who,
                             const struct key *key)
{
    uint8_t statement[STATEMENT_MAX];
    m->who = who->member.id;
    m->id = (uint64_t)time(NULL) << 32 | (uint32_t)keys_random_u64();
    size_t n = command_bytes(statement, &c->id, m);
    sign_make(m->signature, &key->secret, statement, n);
    return submission(m, c, m->who, key);
}

json_t *command_sign_approval(struct command *m, const struct cluster *c, const struct cluster_member *who,
                              const struct key *key)
{
    uint8_t statement[STATEMENT_MAX];
    m->approved = true;
    m->approval.who = who->member.id;
    size_t n = command_bytes(statement, &c->id, m);
    sign_make(m->approval.signature, &key->secret, statement, n);
    return submission(m, c, m->approval.who, key);
}

enum command_again command_sign_again(const json_t *final)
{
    enum answer_code code = FIELD_FLAG(final, done) ? ANSWER_OTHER : answer_code_read(final);
    bool unfit = code == ANSWER_TARGET_NOT_HEARD || code == ANSWER_TARGET_UNFIT || code == ANSWER_TOO_FEW_SYNC;
    return code == ANSWER_RECORD_CHANGED   ? COMMAND_AGAIN
           : code == ANSWER_ANOTHER_CHANGE ? COMMAND_AGAIN_SOON
           : unfit                         ? COMMAND_AGAIN_UNFIT
                                           : COMMAND_FINAL;
}

enum command_refusal command_sign_refusal(const json_t *final)
{
    enum answer_code code = answer_code_read(final);
    return code == ANSWER_NO_EXECUTOR     ? REFUSAL_NO_PRIMARY
           : code == ANSWER_NO_PERMISSION ? REFUSAL_PERMISSION
           : code == ANSWER_SECOND_PERSON ? REFUSAL_WAITS
                                          : REFUSAL_OTHER;
}
