/* wal_records.h: builds three small segments of WAL in memory. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_WAL_RECORDS_H
#define PGMESH_TESTS_UNIT_SUPPORT_WAL_RECORDS_H

#include <string.h>

#include "node/pg/wal/pg_wal_reader.h"

enum { PAGE = 8192, SEGMENT = 1 << 20, SEGMENTS = 3, FIRST = 8 * SEGMENT, RM_HEAP = 10, COMMIT = 34 };

static uint8_t wal[SEGMENTS * SEGMENT];
static lsn_t base, position, previous;
static uint8_t filler = 'x';

static uint32_t add_crc(uint32_t crc, const uint8_t *bytes, size_t n)
{
    for (size_t i = 0; i < n * 8; i++) {
        crc ^= i % 8 == 0 ? bytes[i / 8] : 0;
        crc = (crc >> 1) ^ (crc & 1 ? 0x82F63B78 : 0);
    }
    return crc;
}

static void put_page_header(uint32_t remaining)
{
    bool is_long = position % SEGMENT == 0;
    const uint16_t head[] = {0xD110, (uint16_t)((remaining ? 1 : 0) | (is_long ? 2 : 0))};
    const uint32_t timeline = 1, rest[] = {remaining, 0, 7, 7, SEGMENT, PAGE};
    uint8_t *at = wal + (position - base);
    memcpy(at, head, sizeof head);
    memcpy(at + 4, &timeline, sizeof timeline);
    memcpy(at + 8, &position, sizeof position);
    memcpy(at + 16, rest, is_long ? 24 : 8);
    position += is_long ? 40 : 24;
}

/* Returns where the record begins; `position` is its end. */
static lsn_t put_record(uint8_t rmid, uint32_t length)
{
    static uint8_t record[2 * SEGMENT];
    struct wal_header header = {.length = length, .xid = 700, .previous = previous, .rmid = rmid};
    memset(record, filler, length);
    record[24] = rmid == WAL_RM_XACT ? 255 : 0;
    record[25] = (uint8_t)(length - 26);
    header.crc = ~add_crc(add_crc(UINT32_MAX, record + 24, length - 24), (uint8_t *)&header, 20);
    memcpy(record, &header, sizeof header);
    if (position % PAGE == 0)
        put_page_header(0);
    previous = position;
    for (uint32_t i = 0; i < length; i++) {
        if (position % PAGE == 0)
            put_page_header(length - i);
        wal[position++ - base] = record[i];
    }
    position = (position + 7) / 8 * 8;
    return previous;
}

static void put_transactions(lsn_t until)
{
    while (position < until) {
        put_record(RM_HEAP, 190);
        put_record(WAL_RM_XACT, COMMIT);
    }
}

/* Recycled segments hold the same records of an earlier time, at the very same offsets. */
static void begin_wal(bool recycled)
{
    memset(wal, 0, sizeof wal);
    for (int round = recycled ? 0 : 1; round < 2; round++) {
        position = base = round == 0 ? FIRST - SEGMENTS * SEGMENT : FIRST;
        previous = base - 64;
        put_transactions(base + (round == 0 ? SEGMENTS * SEGMENT - PAGE : 1000));
    }
}

#endif
