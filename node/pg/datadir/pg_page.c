#include "node/pg/datadir/pg_page.h"

#include <stdlib.h>
#include <string.h>

enum { PAGE = PG_PAGE_SIZE, SEGMENT = 131072 };

/* This is PostgreSQL's algorithm, from storage/checksum_impl.h.  A page of zeros has not been used yet. */
bool pg_page_is_valid(const uint32_t *page, const char *file, uint32_t block)
{
    uint32_t sums[32] = {0x5B1F36E9, 0xB8525960, 0x02AB50AA, 0x1DE66D2A, 0x79FF467A, 0x9BB9F8A3, 0x217E7CD2,
                         0x83E13D2C, 0xF8D4474F, 0xE39EB970, 0x42C6AE16, 0x993216FA, 0x7B093B5D, 0x98DAFF3C,
                         0xF718902A, 0x0B1C9CDB, 0xE58F764B, 0x187636BC, 0x5D7B3BB1, 0xE73DE7DE, 0x92BEC979,
                         0xCCA6C0B2, 0x304A0979, 0x85AA43D4, 0x783125BB, 0x6CA8EAA2, 0xE407EAC6, 0x4B5CFC3E,
                         0x9FBF8C76, 0x15CA20BE, 0xF2CA9FD3, 0x959BD756};
    uint32_t words[PAGE / 4 + 64] = {0};
    uint16_t stored;
    memcpy(&stored, page + 2, sizeof stored);
    memcpy(words, page, PAGE);
    memset(words + 2, 0, sizeof stored);
    for (size_t i = 0; i < sizeof words / 4; i++) {
        uint32_t mixed = sums[i % 32] ^ words[i];
        sums[i % 32] = mixed * 16777619 ^ mixed >> 17;
    }
    block += strchr(file, '.') ? (uint32_t)strtoul(strchr(file, '.') + 1, NULL, 10) * SEGMENT : 0;
    for (int i = 0; i < 32; i++)
        block ^= sums[i];
    return stored == block % 65535 + 1 || (page[0] == 0 && memcmp(page, page + 1, PAGE - 4) == 0);
}

bool pg_page_is_relation(const char *name)
{
    static const char *const forks[] = {"_vm", "_fsm", "_init"};
    const char *end = name + strspn(name, "0123456789");

    if (end == name)
        return false;

    for (size_t i = 0; i < sizeof forks / sizeof *forks; i++)
        if (strncmp(end, forks[i], strlen(forks[i])) == 0) {
            end += strlen(forks[i]);
            break;
        }

    if (*end == '.')
        end += 1 + strspn(end + 1, "0123456789");
    return *end == '\0';
}
