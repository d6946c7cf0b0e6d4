/* wire_hosts.c: what wire_read.c and wire_write.c do not make of the schemas: names, and the digest of what is known. */
#include "mesh/wire/wire_hosts.h"

const char *hosts_refusal_name(enum hosts_refusal r)
{
    static const char *const names[] = {
#define X(name, text) [HOSTS_REFUSAL_##name] = (text),
        HOSTS_REFUSAL_LIST(X)
#undef X
    };
    return (unsigned)r < HOSTS_REFUSAL_COUNT ? names[r] : "other";
}

/* Steele, Lea, Flood: "Fast Splittable Pseudorandom Number Generators", the finalizer. */
static uint64_t mix_bits(uint64_t x)
{
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return x ^ x >> 31;
}

uint64_t hosts_digest(const struct hosts_known *known)
{
    uint64_t id[2] = {0, 0};
    for (int i = 0; i < CLUSTER_ID_SIZE; i++)
        id[i / 8] = id[i / 8] << 8 | known->cluster.b[i];
    const uint64_t parts[] = {
        id[0],         id[1],         known->ballot.round, known->ballot.nonce, known->ballot.member,
        known->roster, known->counter};
    uint64_t sum = 1;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        sum = mix_bits(sum + parts[i] + 0x9e3779b97f4a7c15);
    return sum;
}
