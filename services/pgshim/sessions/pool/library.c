/*
 * A backend's library has the definitions that the gateway has sent it, and plan sources for those that were used lately. It also has
 * directories, each with the names of one session's statements. A handover only selects a directory. A statement enters PostgreSQL's table
 * when PostgreSQL first looks for its name, which shows as a call of the table's hash function.
 *
 * A directory is a header, a hash table of 32-bit offsets with linear probing, and entries. Its writer is
 * Redoubt.Gateway/Sessions/Pooling/StatementDirectory.cs.
 */
#include <string.h>

#include "notes.h"

#define MAX_SOURCES 2048

/* An item is a definition or a directory. A definition's note is that of its plan source; NULL while it has none. */
struct item { int64_t id; struct span bytes; struct note *note; };
struct header { uint32_t statement_bytes, slots; };
struct entry { int64_t definition, prepared_at; uint32_t taken_in; char name[]; } __attribute__((packed));

_Bool is_binding;

/* The hash table of all items by ID, and the present session's directory. */
static void *items;
static struct span directory;
static uint32_t handover_number; /* counts handovers; an entry that has this number is bound or deallocated */
static uint64_t bindings;

static struct item *find_item(int64_t id)
{
    struct item *item = px.hash_search(items, &id, ABI_HASH_FIND, NULL);
    if (!item) refuse_malformed();
    return item;
}

/* Binds a statement: enters it into PostgreSQL's table under its name. A second name for one definition gets a source of its own. */
static void bind_statement(struct item *item, const char *name, int64_t prepared_at)
{
    struct note *note = item->note;
    _Bool found;
    if (!*name || strlen(name) >= ABI_NAMEDATALEN) refuse_malformed();
    if (!note || note->use != UNBOUND)
    {
        need_transaction();
        note = make_note(item->bytes);
        if (!item->note)
        {
            item->note = note;
            note->place = &item->note;
        }
    }
    note->analysis->is_deferred = !MEMBER(_Bool, note->source, IS_VALID);
    note->bound_at = ++bindings;
    struct abi_prepared *prepared = px.hash_search(notes.table, name, ABI_HASH_ENTER, &found);
    if (found) refuse_malformed();
    prepared->plansource = note->source;
    prepared->prepare_time = prepared_at;

    /* The definition's second string begins with "q" for a PREPARE (notes.c). */
    prepared->from_sql = item->bytes.data[strlen(item->bytes.data) + 1] == 'q';
    enter_note(note, name, item->bytes.len);
}

/* ---- the session's directory ---- */

static uint32_t slot_count(void) { return directory.len ? ((struct header *) directory.data)->slots : 0; }

/* NULL for an empty slot. Every item is followed by a zero byte, so the name ends. */
static struct entry *entry_at(uint32_t slot)
{
    uint32_t offset = ((uint32_t *) (directory.data + sizeof(struct header)))[slot];
    size_t first = sizeof(struct header) + slot_count() * sizeof offset;
    if (offset && (offset < first || offset + sizeof(struct entry) >= (size_t) directory.len)) refuse_malformed();
    return offset ? (struct entry *) (directory.data + offset) : NULL;
}

/* PostgreSQL compares only so many bytes of a name. */
static struct entry *find_entry(const char *name)
{
    uint64_t hash = add_to_hash(0, name, strnlen(name, ABI_NAMEDATALEN - 1));
    struct entry *entry;
    for (uint32_t step = 0; step < slot_count() && (entry = entry_at((uint32_t) (hash + step) & (slot_count() - 1))); step++)
        if (!strncmp(entry->name, name, ABI_NAMEDATALEN - 1)) return entry;
    return NULL;
}

/*
 * Binds the entry's statement unless that is done or the entry is NULL. As in a handover, an error is FATAL, because the session must not
 * go on without its statement.
 */
static void provide(struct entry *entry)
{
    void *handler = *px.PG_exception_stack;
    *px.PG_exception_stack = NULL;
    ++*px.InterruptHoldoffCount;
    is_binding = 1;
    if (entry && entry->taken_in != handover_number)
    {
        struct item *item = find_item(entry->definition);
        entry->taken_in = handover_number;
        notes.reported_bytes -= item->bytes.len; /* the directory's header has counted it, and enter_note does so again */
        bind_statement(item, entry->name, entry->prepared_at);
    }
    if (notes.may_lack_columns && !px.IsAbortedTransactionBlockState())
    {
        need_transaction();
        complete_columns();
    }
    end_transaction();
    *px.PG_exception_stack = handler;
    --*px.InterruptHoldoffCount;
    is_binding = 0;
}

/* Replaces the hash function of PostgreSQL's table of statements, so that each lookup first binds the name. */
static uint32_t hash_name(const void *name, size_t size)
{
    if (!is_binding) provide(find_entry(name));
    return px.string_hash(name, size);
}

void bind_all_statements(void)
{
    for (uint32_t slot = 0; slot < slot_count(); slot++) provide(entry_at(slot));
}

void deallocate_unbound(void)
{
    for (uint32_t slot = 0; slot < slot_count(); slot++)
        if (entry_at(slot) && entry_at(slot)->taken_in != handover_number) report_removal(entry_at(slot)->name);
    directory.len = 0;
    notes.reported_bytes = 0;
}

/* ---- handovers ---- */

/* Drops the least recently bound sources. It leaves at most three quarters of MAX_SOURCES, so that this walk is rare. */
static void drop_unused_sources(void)
{
    for (struct note *note = notes.newest, *older; note; note = older)
    {
        older = note->older;
        if (note->place && bindings - note->bound_at >= MAX_SOURCES * 3 / 4) pg.DropCachedPlan(note->source);
    }
}

static void unbind_named(void)
{
    is_binding = 1; /* or each removal would bind its name again */
    FOR_EACH_ENTRY(struct abi_prepared, prepared, notes.table)
    {
        struct note *note = note_of(prepared->plansource);
        unbind_note(note);
        if (!note->place) pg.DropCachedPlan(note->source);
        px.hash_search(notes.table, prepared->stmt_name, ABI_HASH_REMOVE, NULL);
    }
    is_binding = 0;
}

/* The gateway closes or replaces the unnamed statement next. */
void unbind_statements(void)
{
    if (notes.unnamed) unbind_note(notes.unnamed);
    if (notes.named_count > 0) unbind_named();
    if (notes.count > MAX_SOURCES) drop_unused_sources();
    if (!++handover_number) raise_error(ABI_ERROR, "57P03", "the backend has had too many handovers", NULL);
    directory.len = 0;
    notes.reported_bytes = 0;
}

static void add_item(int64_t id, struct span bytes)
{
    _Bool found;
    char *copy = memcpy(pg.MemoryContextAllocZero(*px.TopMemoryContext, (size_t) bytes.len + 1), bytes.data, (size_t) bytes.len);
    struct item *item = px.hash_search(items, &id, ABI_HASH_ENTER, &found);
    if (found) refuse_malformed();
    *item = (struct item) { id, { copy, bytes.len }, NULL };
}

static void remove_item(struct item *item)
{
    if (notes.named_count || directory.len) refuse_malformed();
    if (item->note) pg.DropCachedPlan(item->note->source);
    pg.pfree(item->bytes.data);
    px.hash_search(items, &item->id, ABI_HASH_REMOVE, NULL);
}

static void remove_all_items(void)
{
    FOR_EACH_ENTRY(struct item, item, items) remove_item(item);
}

static void select_directory(struct item *item)
{
    struct span rest = directory = item->bytes;
    const struct header *header = (const void *) take_bytes(&rest, sizeof *header);
    if (item->note || header->slots > (size_t) rest.len / sizeof(uint32_t)) refuse_malformed();
    notes.reported_bytes = header->statement_bytes;
}

void take_library(char tag, struct span section)
{
    int64_t id = 0;
    if (tag != 'Z') take_value(&section, &id, sizeof id);
    switch (tag)
    {
    case 'Z': remove_all_items(); break;
    case 'l': add_item(id, section); break;
    case 'x': remove_item(find_item(id)); break;
    case 'm': select_directory(find_item(id)); break;
    }
}

int begin_library(void)
{
    struct abi_table *table = notes.table;
    struct abi_table_options options = { 0 };
    if (table->hash != px.string_hash) return 0;
    MEMBER(size_t, &options, KEYSIZE) = sizeof(int64_t), MEMBER(size_t, &options, ENTRYSIZE) = sizeof(struct item);
    items = px.hash_create("redoubt library", 64, &options, ABI_HASH_ELEM | ABI_HASH_BLOBS);
    table->hash = hash_name;
    return 1;
}
