#include "mesh/io/util/problem.h"

#include "mesh/io/util/text.h"

#include <stdarg.h>
#include <string.h>

static void shorten(char *out, size_t size, const char *format, va_list args)
{
    int n = vsnprintf(out, size, format, args);
    if (n >= (int)size)
        memcpy(out + size - 4, "...", 4);
}

static void forget(struct problem *p)
{
    p->detail[0] = p->hint[0] = p->unknown_name[0] = '\0';
    p->place = 0;
}

bool problem_fact(struct problem *p, const char *format, ...)
{
    if (p == NULL)
        return false;
    va_list args;
    va_start(args, format);
    shorten(p->fact, sizeof p->fact, format, args);
    va_end(args);
    forget(p);
    return false;
}

bool problem_fact_at(struct problem *p, const char *path, int line, const char *format, ...)
{
    char number[16] = "";
    if (p == NULL)
        return false;
    if (line > 0)
        snprintf(number, sizeof number, ":%d", line);
    int n = snprintf(p->fact, sizeof p->fact, "%.200s%s%s: ", path, strlen(path) > 200 ? "..." : "", number);
    va_list args;
    va_start(args, format);
    shorten(p->fact + n, sizeof p->fact - (size_t)n, format, args);
    va_end(args);
    forget(p);
    p->place = (uint16_t)n;
    return false;
}

bool problem_detail(struct problem *p, const char *format, ...)
{
    if (p == NULL)
        return false;
    va_list args;
    va_start(args, format);
    shorten(p->detail, sizeof p->detail, format, args);
    va_end(args);
    return false;
}

bool problem_hint(struct problem *p, const char *format, ...)
{
    if (p == NULL)
        return false;
    va_list args;
    va_start(args, format);
    shorten(p->hint, sizeof p->hint, format, args);
    va_end(args);
    return false;
}

void problem_print(FILE *out, const char *program, const struct problem *p)
{
    char seen[2 * sizeof p->detail];
    text_reveal(seen, sizeof seen, p->fact);
    fprintf(out, "%s: %s\n", program, seen);
    text_reveal(seen, sizeof seen, p->detail);
    if (p->detail[0])
        fprintf(out, "DETAIL: %s\n", seen);
    if (p->hint[0])
        fprintf(out, "HINT: %s\n", p->hint);
}

int problem_usage(const char *program, const char *fact)
{
    fprintf(stderr, "%s: %s\nHINT: Try \"%s --help\".\n", program, fact, program);
    return 2;
}
