/*
 * Notices "sensitive" literals, whose value depends on the time or on a setting, such as 'now' or '01/02/2026'. It does so by wrapping the
 * input functions that the parser calls for them. Arrays, ranges, rows and domains call those of their parts.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "statements.h"

static struct abi_error_callback **error_context_stack;
static void (*parser_callback)(void *argument);
static char (*func_volatile)(uint32_t function);
static _Bool (*next_needs_hook)(uint32_t function);

/* The text of the statement under analysis, once it has had such a literal. */
static const char *sensitive_text;

static int always(const char *value) { return value != NULL; }

/* IntervalStyle decides only how far a leading sign reaches. */
static int has_sign(const char *value) { return value && strchr(value, '-'); }

static int has_null(const char *value) { return value && strcasestr(value, "null"); }

/* The input functions, by their names in C, each with the test of whether a literal is sensitive. */
#define FUNCTIONS(F) \
    F(date_in, always) F(time_in, always) F(timetz_in, always) F(timestamp_in, always) F(timestamptz_in, always) F(cash_in, always) \
    F(xml_in, always) F(interval_in, has_sign) F(array_in, has_null)

/* The parser has its own error callback in place while it converts a literal. Parameters and COPY have others. */
static int is_converting(void) { return *error_context_stack && (*error_context_stack)->callback == parser_callback; }

static void note_literal(void) { sensitive_text = ((struct abi_parse_callback *) (*error_context_stack)->arg)->pstate->p_sourcetext; }

/* An extension's input function counts as sensitive unless it is IMMUTABLE. */
static _Bool before_function(uint32_t function)
{
    if (is_converting() && func_volatile(function) != 'i') note_literal();
    return next_needs_hook && next_needs_hook(function);
}

#define DEFINE(name, is_sensitive) \
    static abi_function original_##name; \
    static uintptr_t replaced_##name(struct abi_call *call) \
    { \
        if (is_converting() && is_sensitive((const char *) call->args[0].value)) note_literal(); \
        return original_##name(call); \
    }
FUNCTIONS(DEFINE)

int had_sensitive_literal(void *parse_state)
{
    if (!sensitive_text || sensitive_text != ((struct abi_parse_state *) parse_state)->p_sourcetext) return 0;
    sensitive_text = NULL;
    return 1;
}

static int is_between_operands(char c) { return isspace((unsigned char) c) || c == '(' || c == ')'; }

int may_compare_null(const char *text)
{
    for (const char *at = strchr(text, '='); at; at = strchr(at + 1, '='))
    {
        const char *before = at, *after = at + 1;
        while (before > text && is_between_operands(before[-1])) before--;
        while (is_between_operands(*after)) after++;
        if (!strncasecmp(after, "null", 4) || (before - text >= 4 && !strncasecmp(before - 4, "null", 4))) return 1;
    }
    return 0;
}

/* Whether a literal may be 'now', 'today', 'tomorrow' or 'yesterday'. A wrong yes only keeps sessions from sharing the plan. */
int may_depend_on_time(const char *text)
{
    static const char *const words[] = { "now", "today", "tomorrow", "yesterday" };
    for (const char *at = strpbrk(text, "'$"); at && (at = strpbrk(at + 1, "nNtTyY\\"));)
    {
        if (*at == '\\') return 1;
        for (size_t i = 0; i < sizeof words / sizeof *words && !isalpha((unsigned char) at[-1]); i++)
        {
            size_t length = strlen(words[i]);
            if (!strncasecmp(at, words[i], length) && at[length] != '(' && !isalpha((unsigned char) at[length])) return 1;
        }
    }
    return 0;
}

int start_literals(void)
{
#define EXISTS(name, is_sensitive) && has_builtin(#name)
#define REPLACE(name, is_sensitive) original_##name = replace_builtin(#name, replaced_##name);
    void (*setup)(struct abi_parse_callback *, void *parse_state, int location);
    struct abi_parse_callback probe;
    if (!(check_symbol(SESSION_MOVES, &error_context_stack, "error_context_stack")
          && check_symbol(SESSION_MOVES, &func_volatile, "func_volatile")
          && check_symbol(SESSION_MOVES, &setup, "setup_parser_errposition_callback") FUNCTIONS(EXISTS))) return 0;
    struct abi_error_callback *outer = *error_context_stack;
    setup(&probe, NULL, 0);
    int known = *error_context_stack == &probe.errcallback && probe.errcallback.arg == &probe;
    *error_context_stack = outer, parser_callback = probe.errcallback.callback;
    if (!check_that(SESSION_MOVES, known, "layout of ParseCallbackState")) return 0;
    FUNCTIONS(REPLACE)
    CHAIN_HOOK(pg.needs_fmgr_hook, before_function, next_needs_hook);
    return 1;
}
