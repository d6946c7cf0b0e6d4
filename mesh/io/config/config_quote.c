/* config_quote.c: see config_quote.h. */
#include "mesh/io/config/config_quote.h"

static const char *escape_char(char out[static 2], enum quote_style style, char c)
{
    if (c == '\'')
        return "''";
    if (style == QUOTE_POSTGRESQL && (c == '\\' || c == '\n'))
        return c == '\\' ? "\\\\" : "\\n";
    out[0] = c;
    out[1] = '\0';
    return out;
}

void config_quote_put(struct text *t, enum quote_style style, const char *name, const char *value)
{
    char plain[2];
    text_put(t, "%s = '", name);
    for (const char *p = value; *p != '\0'; p++)
        text_put(t, "%s", escape_char(plain, style, *p));
    text_put(t, "'\n");
}

void config_quote_write_value(FILE *out, enum quote_style style, const char *value)
{
    char plain[2];
    fputc('\'', out);
    for (const char *p = value; *p != '\0'; p++)
        fputs(escape_char(plain, style, *p), out);
    fputs("'\n", out);
}

void config_quote_write(FILE *out, enum quote_style style, const char *name, const char *value)
{
    fprintf(out, "%s = ", name);
    config_quote_write_value(out, style, value);
}
