#include "node/pg/state/pg_hba_gate.h"

#include <string.h>

static const char OWNERS_LINES[] = "\n# from node.conf\n";
static const char GATE[] = "\n# This primary is not ready: its standbys lack some of its WAL.\n"
                           "local all all reject\n"
                           "host all all all reject\n";

size_t pg_hba_close(char *text, size_t size)
{
    char *at = strstr(text, OWNERS_LINES);
    size_t n = strlen(text), more = sizeof GATE - 1;
    if (!at || n + more >= size)
        return 0;
    memmove(at + more, at, strlen(at) + 1);
    memcpy(at, GATE, more);
    return n + more;
}

bool pg_hba_open(char *text)
{
    char *at = strstr(text, GATE);
    if (!at)
        return false;
    const char *rest = at + sizeof GATE - 1;
    memmove(at, rest, strlen(rest) + 1);
    return true;
}
