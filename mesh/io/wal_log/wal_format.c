/* wal_format.c: see wal_format.h. */
#include "mesh/io/wal_log/wal_format.h"

#include <endian.h>
#include <sodium.h>
#include <string.h>

uint8_t *wal_put_number(uint8_t *out, uint64_t number)
{
    number = htole64(number);
    return mempcpy(out, &number, sizeof number);
}

uint64_t wal_get_number(const uint8_t **in)
{
    uint64_t number;

    memcpy(&number, *in, sizeof number);
    *in += sizeof number;
    return le64toh(number);
}

uint8_t *wal_put_position(uint8_t *out, struct wal_position position)
{
    out = wal_put_number(out, position.term);
    out = wal_put_number(out, position.timeline);
    return wal_put_number(out, position.lsn);
}

struct wal_position wal_get_position(const uint8_t **in)
{
    struct wal_position position;

    position.term = wal_get_number(in);
    position.timeline = (uint32_t)wal_get_number(in);
    position.lsn = wal_get_number(in);
    return position;
}

uint8_t *wal_put_answer(uint8_t *out, const struct wal_answer *answer)
{
    out = wal_put_number(out, answer->failure);
    out = wal_put_number(out, answer->n_requests);
    out = wal_put_number(out, answer->n_bytes);

    out = wal_put_number(out, answer->state.id);
    out = wal_put_position(out, answer->state.begin);
    out = wal_put_position(out, answer->state.end);
    out = wal_put_position(out, answer->state.complete);
    out = wal_put_number(out, answer->state.used_bytes);
    out = wal_put_number(out, answer->state.size_bytes);
    return wal_put_number(out, answer->state.is_damaged);
}

struct wal_answer wal_get_answer(const uint8_t **in)
{
    struct wal_answer answer;
    uint64_t failure = wal_get_number(in);

    answer.failure = failure <= WAL_FAILURE_KEY ? (enum wal_failure)failure : WAL_FAILURE_REFUSED;
    answer.n_requests = wal_get_number(in);
    answer.n_bytes = wal_get_number(in);

    answer.state.id = wal_get_number(in);
    answer.state.begin = wal_get_position(in);
    answer.state.end = wal_get_position(in);
    answer.state.complete = wal_get_position(in);
    answer.state.used_bytes = wal_get_number(in);
    answer.state.size_bytes = wal_get_number(in);
    answer.state.is_damaged = wal_get_number(in) != 0;
    return answer;
}

size_t wal_parse_piece(struct wal_piece *piece, const uint8_t head[static WAL_PIECE_HEAD])
{
    const uint8_t *in = head;

    piece->from = wal_get_position(&in);
    piece->to = wal_get_number(&in);
    piece->record_end = wal_get_number(&in);
    piece->bytes = NULL;
    bool is_zeros = wal_get_number(&in) != 0;

    if (piece->from.timeline == 0 || piece->to <= piece->from.lsn ||
        piece->to - piece->from.lsn > WAL_PIECE_MAX || piece->record_end > piece->to)
        return 0;
    return WAL_PIECE_OVERHEAD + (is_zeros ? 0 : piece->to - piece->from.lsn);
}

uint64_t wal_compute_checksum(const void *bytes, size_t n)
{
    static const uint8_t key[crypto_shorthash_siphash24_KEYBYTES];
    uint8_t hash[crypto_shorthash_siphash24_BYTES];
    const uint8_t *in = hash;

    crypto_shorthash_siphash24(hash, bytes, n, key);
    return wal_get_number(&in);
}
