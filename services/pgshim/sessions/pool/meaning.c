/*
 * Detects a replica whose configuration differs from a session's, because a change does not reach all servers at once. The session carries
 * a digest of the parameters that affect a read's result, and a replica leaves it to the primary while its own digest differs.
 */
#include <string.h>

#include "pool.h"

/* The digest covers these and the LITERAL_SETTINGS. */
static const char *const names[] = {
    "search_path", "row_security", "default_text_search_config", "bytea_output", "xmlbinary", "extra_float_digits", "lc_numeric", "lc_time",
    "quote_all_identifiers", "gin_fuzzy_search_limit", "default_transaction_isolation", "statement_timeout", "transaction_timeout",
};
#define NAMES ((int) (sizeof names / sizeof *names))

static uint64_t own, reported;
static int64_t own_as_of, agreed_as_of; /* times of reloads */

static uint64_t own_digest(void)
{
    static struct abi_setting *settings[NAMES];
    if (own && own_as_of == *px.PgReloadTime) return own;
    own = 0, own_as_of = *px.PgReloadTime;
    for (int i = 0; i < NAMES + LITERAL_SETTINGS; i++)
    {
        if (i < NAMES && !settings[i]) settings[i] = pg.find_option(names[i], 0, 0, ABI_ERROR);
        char *value = pg.ShowGUCOption(i < NAMES ? settings[i] : parse_settings[i - NAMES], 0);
        own = add_to_hash(own, value, strlen(value) + 1);
        pg.pfree(value);
    }
    return own;
}

void note_other_settings(void) { own = 0; }

void report_meaning(struct abi_text *out)
{
    if (reported == own_digest()) return;
    reported = own;
    add_section(out, 'F', &reported, sizeof reported);
}

void take_meaning(struct span digest)
{
    take_value(&digest, &reported, sizeof reported);
    agreed_as_of = reported == own_digest() ? *px.PgReloadTime : -1;
}

int has_sessions_meaning(void) { return agreed_as_of == *px.PgReloadTime; }
