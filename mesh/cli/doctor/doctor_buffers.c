/* doctor_buffers.c: compares shared_buffers with the memory of the host. */
#include "mesh/cli/doctor/doctor.h"
#include "mesh/io/system/json_fields.h"

/* This is only a note, because the value may be intended, and a warning would change the exit code. */
void doctor_check_buffers(struct doctor *d, const json_t *answer)
{
    const long long initdb_bytes = 128LL << 20, large_bytes = 4LL << 30;
    long long memory = FIELD_NUMBER(answer, memory_bytes, 0);
    if (FIELD_NUMBER(answer, shared_bytes, 0) != initdb_bytes || memory < large_bytes)
        return;

    doctor_say(
        d, "postgres", FINDING_NOTE,
        text("shared_buffers has its default of 128 MB, and this host has %s of memory", text_bytes(memory)),
        text("A dedicated server usually gets a quarter of its memory. If all database servers are this "
             "large, run \"pgmesh set shared_buffers=%lldGB\", and then \"pgmesh restart --pending\".",
             (memory / 4 + (1LL << 29)) >> 30));
}
