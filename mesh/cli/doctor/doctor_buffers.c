/* doctor_buffers.c: compares shared_buffers with the memory of the host or the pod. */
#include <stdlib.h>

#include "mesh/cli/doctor/doctor.h"
#include "mesh/io/system/host_memory.h"
#include "mesh/io/system/json_fields.h"

/* A pod sees the memory of its node, but can be evicted for using more than it has requested. */
long long doctor_find_memory(const struct doctor *d)
{
    const char *request = getenv("PGMESH_MEMORY_REQUEST");

    if (!d->is_pod)
        return host_memory_find_bytes();
    return request != NULL ? atoll(request) : 0;
}

/* This is only a note, because the value may be intended, and a warning would change the exit code. */
void doctor_check_buffers(struct doctor *d, const json_t *answer)
{
    const long long initdb_bytes = 128LL << 20, large_bytes = 4LL << 30;
    long long memory = FIELD_NUMBER(answer, memory_bytes, 0);
    long long shared = FIELD_NUMBER(answer, shared_bytes, 0);

    if (d->is_pod && memory > 0 && shared > memory / 2)
        doctor_say(
            d, "postgres", FINDING_NOTE,
            text("shared_buffers is %s, and this pod requests only %s of memory", text_bytes(shared),
                 text_bytes(memory)),
            "Raise the Helm value database.resources.requests.memory to about four times shared_buffers.");
    if (shared != initdb_bytes || memory < large_bytes)
        return;

    doctor_say(
        d, "postgres", FINDING_NOTE,
        text("shared_buffers has its default of 128 MB, and this %s %s of memory",
             d->is_pod ? "pod requests" : "host has", text_bytes(memory)),
        text("A dedicated server usually gets a quarter of its memory. If all database servers are this "
             "large, run \"pgmesh set shared_buffers=%lldGB\", and then \"pgmesh restart --pending\".",
             (memory / 4 + (1LL << 29)) >> 30));
}
