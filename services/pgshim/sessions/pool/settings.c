/*
 * A pooled session's settings. Both lists are records of two strings: a letter and a name, and a value.
 *
 *   defaults   from the login, so what RESET gives. The letter is '0' plus the GucSource
 *   settings   s: set by the session; e: a custom parameter that exists; i, without a name: the OIDs of session_user and current_user
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "pool.h"

#define MAX_RECORDS 1000
#define MAX_BYTES (1 << 20)
#define ANY_SOURCE 0
#define AUTHORIZATION "session_authorization"
#define ROLE "role"

/* PostgreSQL's hash table of all parameters. */
static void *table;
static struct abi_node *ring; /* guc_nondef_list: all parameters whose source is not the default */

/* The server's values from before the login overrode them, in the format of the defaults, and PgReloadTime as of then. */
static struct abi_text covered;
static int64_t covered_at;

/* A placeholder is a custom parameter that no loaded module defines, such as app.tenant. */
static struct abi_text defaults, settings, placeholders, scratch, sorted;
static long table_size;
static int placeholder_count;
static const char *obstacle;

struct record { char kind, *name, *value; };

static int next_record(struct span *list, struct record *record)
{
    if (!list->len) return 0;
    record->kind = *take_bytes(list, 1), record->name = take_string(list), record->value = take_string(list);
    return 1;
}

/* Finds a record by kind and name. The result's value is NULL if there is none. */
static struct record find_record(struct span list, char kind, const char *name)
{
    for (struct record record; next_record(&list, &record);)
        if ((kind == ANY_SOURCE || record.kind == kind) && !strcasecmp(record.name, name)) return record;
    return (struct record) { 0 };
}

static int is_same(struct record a, struct record b)
{
    return a.value && b.value ? a.kind == b.kind && !strcmp(a.value, b.value) : a.value == b.value;
}

static void add_record(struct abi_text *out, int kind, const char *name, const char *value)
{
    pg.appendStringInfoChar(out, (char) kind);
    add_string(out, name), add_string(out, value);
}

/* Returns the parameter's value as text. A real is printed here, because SHOW rounds it to six digits. */
static const char *value_now(struct abi_setting *s)
{
    static char real[32];
    if (s->vartype != ABI_PGC_REAL) return pg.ShowGUCOption(s, 0);
    snprintf(real, sizeof real, "%.17g", *(double *) value_of(s)->variable);
    return real;
}

static struct abi_node *link_of(struct abi_setting *s) { return &MEMBER(struct abi_node, s, NONDEF_LINK); }

static struct abi_setting *setting_at(struct abi_node *link) { return (void *) ((char *) link - ABI_NONDEF_LINK_AT(pg_major)); }

static int is_placeholder(const struct abi_setting *s) { return s->flags & ABI_GUC_CUSTOM_PLACEHOLDER; }

static int compare_names(const void *a, const void *b)
{
    return strcmp((*(struct abi_setting *const *) a)->name, (*(struct abi_setting *const *) b)->name);
}

/* Sorts the parameters in `sorted` by name, so that equal states have equal bytes, in whatever order they came about. */
static struct abi_setting **sort(int *count)
{
    *count = sorted.len / (int) sizeof(void *);
    if (*count > 1) qsort(sorted.data, (size_t) *count, sizeof(void *), compare_names);
    return (struct abi_setting **) sorted.data;
}

/* ---- start ---- */

/*
 * Finds PostgreSQL's private ring and table of parameters, and checks them. The ring's head is the one node that belongs to no parameter.
 */
int check_settings(void)
{
    int count, linked = 0, heads = 0;
    struct abi_setting **all = pg.get_guc_variables(&count);
    struct abi_node *start = link_of(pg.find_option("data_directory", 0, 0, ABI_FATAL)), *node = start;
    for (int i = 0; i < count; i++)
    {
        if (all[i]->source == ABI_PGC_S_DEFAULT) continue;
        if (!link_of(all[i])->next || !link_of(all[i])->prev) return check_that(POOLING, 0, "layout of config_generic");
        linked++;
    }
    for (int step = 0; step <= linked && heads < 2; step++, node = node->next)
    {
        int i = 0;
        while (i < count && link_of(all[i]) != node) i++;
        if (i == count) ring = node, heads++;
    }
    pg.pfree(all);
    for (struct abi_context *context = (*px.TopMemoryContext)->firstchild; context && !table; context = context->nextchild)
        if (!strcmp(context->name, "GUCMemoryContext")) table = find_table(context, "GUC hash table");
    return check_that(POOLING, heads == 1 && node == start && table && px.hash_get_num_entries(table) == count, "table of parameters");
}

/* Records the server's own values. redoubt.pooled is the first option of the login, so no other has been applied yet. */
void begin_settings(void)
{
    clear_text(&covered), clear_text(&defaults), clear_text(&settings);
    covered_at = *px.PgReloadTime;
    for (struct abi_node *link = ring->next; link != ring; link = link->next)
    {
        struct abi_setting *s = setting_at(link);
        if (s->context >= ABI_PGC_SUSET && s->source < ABI_PGC_S_GLOBAL) add_record(&covered, '0' + s->source, s->name, value_now(s));
    }
}

/* ---- reports ---- */

static int is_role(const char *name) { return !strcasecmp(name, ROLE) || !strcasecmp(name, AUTHORIZATION); }

/*
 * Whether a handover can change what RESET gives. A cutover locks and opens a database with default_transaction_read_only, and cannot end
 * a session that has no backend. So that default stays the backend's.
 */
static int can_follow(const struct abi_setting *s)
{
    return s->context >= ABI_PGC_SUSET && !(s->flags & ABI_GUC_NO_RESET) && !is_role(s->name) && !strstr(s->name, "_preload_libraries")
        && strcmp(s->name, "default_transaction_read_only") != 0;
}

/*
 * Adds a login's default to `defaults` if a handover can set it, and to the pool's key unless every session of the role may have it set so.
 * A value that the role may not see goes into the key only as a signature.
 */
static void add_default(struct abi_setting *s, struct abi_text *key)
{
    int is_visible = pg.ConfigOptionIsVisible(s), kind = '0' + s->reset_source;
    const char *value = is_visible && s->source == ABI_PGC_S_SESSION ? pg.GetConfigOptionResetString(s->name) : value_now(s);
    if (!value) value = "";
    if (!is_visible)
    {
        char signature[20];
        snprintf(signature, sizeof signature, "%llx", (unsigned long long) sign_for_cluster(value, strlen(value)));
        add_record(key, kind, s->name, signature);
        return;
    }
    if (can_follow(s)) add_record(&defaults, kind, s->name, value);
    int may_need_privilege = s->context != ABI_PGC_USERSET || (is_placeholder(s) && s->reset_source != ABI_PGC_S_CLIENT);
    if (!can_follow(s) || may_need_privilege) add_record(key, kind, s->name, value);
}

/* Section K has the defaults that a handover cannot change, or not for every role. Sessions that differ in them share no backend. */
void report_login(struct abi_text *out)
{
    int count;
    uint32_t identity[] = { *pg.MyDatabaseId, pg.GetAuthenticatedUserId() };
    need_transaction();
    clear_text(&sorted), clear_text(&scratch);
    for (struct abi_node *link = ring->next; link != ring; link = link->next)
    {
        struct abi_setting *s = setting_at(link);
        int is_own = s->context == ABI_PGC_BACKEND && !strncmp(s->name, "redoubt.", strlen("redoubt."));
        int is_preload = s->context >= ABI_PGC_SUSET && strstr(s->name, "_preload_libraries");
        if ((is_of_login(s->reset_source) && !is_own) || is_preload) pg.appendBinaryStringInfo(&sorted, &s, sizeof s);
    }
    struct abi_setting **all = sort(&count);
    for (int i = 0; i < count; i++) add_default(all[i], &scratch);
    if (pg.superuser_arg(pg.GetAuthenticatedUserId())) add_record(&scratch, '0', "is_superuser", "on");
    add_section(out, 'I', identity, sizeof identity);
    add_section(out, 'K', scratch.data, scratch.len);
    add_section(out, 'D', defaults.data, defaults.len);
}

/* Returns the placeholders that a session has made. The others come with the server's configuration or with the defaults. */
static struct abi_setting **find_placeholders(int *count)
{
    struct entry { const char *name; struct abi_setting *setting; };
    clear_text(&sorted);
    FOR_EACH_ENTRY(struct entry, entry, table)
        if (is_placeholder(entry->setting) && entry->setting->reset_source == ABI_PGC_S_DEFAULT)
            pg.appendBinaryStringInfo(&sorted, &entry->setting, sizeof entry->setting);
    return sort(count);
}

static void describe_roles(char text[static 32]) { snprintf(text, 32, "%u %u", pg.GetSessionUserId(), pg.GetOuterUserId()); }

/* Compares the values themselves with the last report, so it does not matter what has set them, or what was rolled back. */
const char *report_settings(struct abi_text *out)
{
    int count;
    char roles[32];
    struct abi_setting **all;
    if (table_size != px.hash_get_num_entries(table))
    {
        table_size = px.hash_get_num_entries(table);
        clear_text(&placeholders);
        all = find_placeholders(&placeholder_count);
        for (int i = 0; i < placeholder_count; i++) add_record(&placeholders, 'e', all[i]->name, "");
    }
    clear_text(&sorted);
    for (struct abi_node *link = ring->next; link != ring; link = link->next)
    {
        struct abi_setting *s = setting_at(link);
        if (s->source == ABI_PGC_S_SESSION && !(s->flags & ABI_GUC_NO_RESET)) pg.appendBinaryStringInfo(&sorted, &s, sizeof s);
    }
    all = sort(&count);
    set_text(&scratch, placeholders.data, placeholders.len);
    for (int i = 0; i < count; i++) add_record(&scratch, 's', all[i]->name, value_now(all[i]));
    describe_roles(roles);
    add_record(&scratch, 'i', "", roles);
    if (has_text(&settings, scratch.data, scratch.len)) return obstacle;

    set_text(&settings, scratch.data, scratch.len);
    outdate_code(), note_other_settings();
    obstacle = count + placeholder_count > MAX_RECORDS || settings.len > MAX_BYTES ? "size" : NULL;
    for (int i = 0; i < count && !obstacle; i++)
    {
        if (all[i]->context == ABI_PGC_USERSET && !(all[i]->flags & ABI_GUC_SUPERUSER_ONLY)) continue;
        need_transaction();
        if (!pg.ConfigOptionIsVisible(all[i]) || !can_set_again(all[i])) obstacle = "privileged";
    }
    if (!obstacle) add_section(out, 'S', settings.data, settings.len);
    return obstacle;
}

/* ---- handovers ---- */

/* A client can send a handover on the direct address too, so nothing is set without the privilege that SQL would need. */
static void set(const char *name, const char *value, int source, int level)
{
    struct abi_setting *s = pg.find_option(name, 1, 0, ABI_ERROR);
    uint32_t role = pg.GetAuthenticatedUserId();
    if (s->context < ABI_PGC_SUSET) refuse_malformed();
    if (source == ABI_PGC_S_SESSION && s->context == ABI_PGC_SUSET && pg.pg_parameter_aclcheck(name, role, ABI_ACL_SET) != ABI_ACLCHECK_OK)
        role = pg.GetOuterUserId();

    /*
     * PostgreSQL truncates application_name first and escapes it afterwards, so its value may be four times as long as it accepts.
     * Truncation is turned off for that value.
     */
    int cuts = value && strlen(value) < 4 * ABI_NAMEDATALEN && !strcmp(s->name, "application_name") ? s->flags & ABI_GUC_IS_NAME : 0;
    s->flags &= ~cuts;
    pg.set_config_option_ext(name, value, ABI_PGC_USERSET, source, role, ABI_GUC_ACTION_SET, 1, level, 0);
    s->flags |= cuts;
}

/* As RESET ALL, it needs no privilege. */
static void reset(const char *name)
{
    struct abi_setting *s = pg.find_option(name, 0, 1, ABI_ERROR);
    if (s && s->source == ABI_PGC_S_SESSION)
        pg.set_config_option_ext(name, NULL, ABI_PGC_SUSET, ABI_PGC_S_SESSION, pg.GetAuthenticatedUserId(), ABI_GUC_ACTION_SET, 1,
                                 ABI_ERROR, 0);
}

/*
 * Changes what RESET gives. PostgreSQL lets a value replace only one from no higher source, so the source is lowered first, as a reload
 * does for a line that has left the file.
 */
static void set_default(const char *name, const char *value, int source)
{
    struct abi_setting *s = pg.find_option(name, 1, 0, ABI_ERROR);
    if (!can_follow(s) || source < ABI_PGC_S_DEFAULT || source > ABI_PGC_S_CLIENT) refuse_malformed();
    if (s->reset_source > ABI_PGC_S_CLIENT) return;
    s->reset_source = ABI_PGC_S_DEFAULT;
    if (s->source != ABI_PGC_S_DEFAULT && s->source <= ABI_PGC_S_CLIENT)
    {
        struct abi_node *link = link_of(s);
        link->prev->next = link->next, link->next->prev = link->prev;
        s->source = ABI_PGC_S_DEFAULT;
    }
    set(name, value, source, ABI_ERROR);
}

static void take_defaults(struct span wanted)
{
    struct record record;
    for (struct span list = span_of(&defaults); next_record(&list, &record);)
    {
        if (find_record(wanted, ANY_SOURCE, record.name).value || !pg.find_option(record.name, 0, 1, ABI_ERROR)) continue;
        if (covered_at != *px.PgReloadTime) raise_error(ABI_ERROR, "57P03", "the backend's configuration has been reloaded", NULL);
        struct record below = find_record(span_of(&covered), ANY_SOURCE, record.name);
        set_default(record.name, below.value, below.value ? below.kind - '0' : ABI_PGC_S_DEFAULT);
    }
    for (struct span list = wanted; next_record(&list, &record);)
        if (!is_same(record, find_record(span_of(&defaults), ANY_SOURCE, record.name)))
            set_default(record.name, record.value, record.kind - '0');
}

/* Setting session_authorization resets the role. */
static void take_roles(struct span wanted)
{
    const char *const names[] = { AUTHORIZATION, ROLE };
    for (int i = 0, differs = 0; i < 2; i++)
    {
        struct record record = find_record(wanted, 's', names[i]);
        differs |= !is_same(record, find_record(span_of(&settings), 's', names[i]))
            || !is_same(find_record(wanted, 'i', ""), find_record(span_of(&settings), 'i', ""));
        if (differs && record.value) set(names[i], record.value, ABI_PGC_S_SESSION, ABI_ERROR);
        else if (differs) reset(names[i]);
    }
}

/* Another session may have loaded the library that defines a custom parameter. A value that it refuses is then dropped, as at a load. */
static void take_setting(struct span wanted, struct record record)
{
    struct abi_setting *s = pg.find_option(record.name, 1, 1, ABI_ERROR);
    if ((s && is_placeholder(s)) || !find_record(wanted, 'e', record.name).value)
        set(record.name, record.value, ABI_PGC_S_SESSION, ABI_ERROR);
    else if (s && s->context >= ABI_PGC_SUSET)
    {
        reset(record.name);
        set(record.name, record.value, ABI_PGC_S_SESSION, ABI_LOG);
    }
}

/* Whether the backend has exactly the wanted placeholders. That is known only if a report has followed the last handover. */
static int has_placeholders(struct span wanted)
{
    return table_size && wanted.len > placeholders.len && has_text(&placeholders, wanted.data, placeholders.len)
        && wanted.data[placeholders.len] != 'e';
}

/*
 * Creates the wanted placeholders, and removes the others. SQL cannot remove one, but PostgreSQL does so itself in MarkGUCPrefixReserved.
 * Outside a transaction nothing else points to a placeholder.
 */
static void take_placeholders(struct span wanted)
{
    int count;
    struct record record;
    for (struct span list = wanted; next_record(&list, &record);)
    {
        /* SHOW gives the name as it was first written. Names that match differ only in case. */
        struct abi_setting *s = record.kind == 'e' ? pg.find_option(record.name, 1, 1, ABI_ERROR) : NULL;
        if (s && is_placeholder(s) && s->reset_source == ABI_PGC_S_DEFAULT) memcpy((char *) s->name, record.name, strlen(s->name));
    }
    struct abi_setting **all = find_placeholders(&count);
    for (int i = 0; i < count; i++)
    {
        struct abi_setting *s = all[i];
        if (s->source != ABI_PGC_S_DEFAULT || find_record(wanted, 'e', s->name).value) continue;
        px.hash_search(table, &s->name, ABI_HASH_REMOVE, NULL);
        px.guc_free((void *) s->name), px.guc_free(s);
    }
    table_size = 0;
}

int take_settings(struct span wanted_defaults, struct span wanted)
{
    int has_defaults = has_text(&defaults, wanted_defaults.data, wanted_defaults.len);
    struct record record;
    char roles[32];
    if (has_defaults && has_text(&settings, wanted.data, wanted.len)) return 0;
    need_transaction();
    note_other_settings();
    if (!has_defaults) take_defaults(wanted_defaults);
    take_roles(wanted);
    for (struct span list = span_of(&settings); next_record(&list, &record);)
        if (record.kind == 's' && !is_role(record.name) && !find_record(wanted, 's', record.name).value) reset(record.name);
    for (struct span list = wanted; next_record(&list, &record);)
        if (record.kind == 's' && !is_role(record.name) && !is_same(record, find_record(span_of(&settings), 's', record.name)))
            take_setting(wanted, record);
    describe_roles(roles);
    if (!is_same(find_record(wanted, 'i', ""), (struct record) { 'i', "", roles }))
        raise_error(ABI_ERROR, "42704", "the name of a role that it has set now belongs to another one", NULL);
    end_transaction();
    if (!has_defaults || !has_placeholders(wanted)) take_placeholders(wanted);
    set_text(&defaults, wanted_defaults.data, wanted_defaults.len), set_text(&settings, wanted.data, wanted.len);
    return 1;
}
