/* The lines and fields of redoubt.session_state, whose format session.c describes. */
#include <string.h>

#include "api.h"

void add_bytes(struct abi_text *out, const char *bytes, size_t length)
{
    pg.appendStringInfoChar(out, ' ');
    for (size_t i = 0; i < length && out->len <= MAX_STATE_BYTES; i++)
    {
        unsigned char c = (unsigned char) bytes[i];
        char escaped[] = { '%', "0123456789ABCDEF"[c >> 4], "0123456789ABCDEF"[c & 15], 0 };
        if (c > ' ' && c < 127 && c != '%') pg.appendStringInfoChar(out, (char) c);
        else pg.appendStringInfoString(out, escaped);
    }
}

void add_field(struct abi_text *out, const char *text) { add_bytes(out, text ? text : "", text ? strlen(text) : 0); }

void add_line(struct abi_text *out, char kind, const char *first)
{
    pg.appendStringInfoChar(out, '\n');
    pg.appendStringInfoChar(out, kind);
    if (first) add_field(out, first);
}

int is_one_of(const char *name, const char *const *names)
{
    while (*names && strcmp(name, *names)) names++;
    return *names != NULL;
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9') return c - '0';
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

char *next_field(char **line)
{
    char *field = *line, *from = field, *to = field;
    if (!field) return NULL;
    while (*from && *from != ' ')
    {
        int is_escape = *from == '%' && hex_digit(from[1]) >= 0 && hex_digit(from[2]) >= 0;
        *to++ = is_escape ? (char) (hex_digit(from[1]) * 16 + hex_digit(from[2])) : *from;
        from += is_escape ? 3 : 1;
    }
    *line = *from ? from + 1 : NULL;
    *to = 0;
    return field;
}

int next_number(char **text, int64_t *number)
{
    char *at = *text ? strpbrk(*text, "0123456789") : NULL;
    uint64_t value = 0;
    if (!at) return 0;
    for (; *at >= '0' && *at <= '9'; at++) value = value * 10 + (uint64_t) (*at - '0');
    *number = (int64_t) value;
    *text = at;
    return 1;
}

uint64_t add_to_hash(uint64_t hash, const void *bytes, size_t length)
{
    if (!hash) hash = 0xCBF29CE484222325;
    for (size_t i = 0; i < length; i++) hash = (hash ^ ((const unsigned char *) bytes)[i]) * 0x100000001B3;
    return hash;
}
