/*
 * currval and lastval of a pooled session. A handover empties PostgreSQL's own table, and both functions then fall back on the values that
 * the session has brought. A SECURITY DEFINER function may trust them, so each is signed, and counts only on the server that signed it.
 */
#include <string.h>

#include "session_pool.h"

#define MAX_VALUES 1024
#define TABLE "Sequence values"

struct value { uint32_t sequence, is_last; int64_t number; uint64_t signature; };

static struct abi_text values;
static _Bool has_too_many, was_discarded;
static abi_function original_currval, original_lastval, original_setval, original_setval3;

static struct value *first_value(void) { return (struct value *) values.data; }

static struct value *end_of_values(void) { return (struct value *) (values.data + values.len); }

/* 0 stands for that of lastval. */
static struct value *find_value(uint32_t sequence)
{
    for (struct value *value = first_value(); value < end_of_values(); value++)
        if (sequence ? value->sequence == sequence : value->is_last) return value;
    return NULL;
}

static uint64_t signature_of(const struct value *value)
{
    int64_t facts[] = { *pg.MyDatabaseId, pg.GetAuthenticatedUserId(), session_id, value->sequence, value->number };
    return sign(facts, sizeof facts);
}

static struct abi_sequence *find_entry(uint32_t sequence)
{
    void *table = find_table(*px.TopMemoryContext, TABLE);
    return table ? px.hash_search(table, &sequence, ABI_HASH_FIND, NULL) : NULL;
}

/* A new entry's increment is uninitialized. Only nextval and setval make the entry valid: one sets the increment, and one clears it. */
static int is_advanced(const struct abi_sequence *entry) { return entry->last_valid && entry->increment; }

/* Returns how many sequences nextval was called for, and one of them. */
static int count_advanced(void *table, uint32_t *sequence)
{
    struct abi_scan scan;
    int count = 0;
    px.hash_seq_init(&scan, table);
    for (struct abi_sequence *entry; (entry = px.hash_seq_search(&scan));)
        if (is_advanced(entry)) count++, *sequence = entry->relid;
    return count;
}

/* ---- SQL's functions ---- */

static uintptr_t replaced_currval(struct abi_call *call)
{
    uint32_t sequence = (uint32_t) call->args[0].value, role;
    int context;
    struct value *value = is_pooled && sequence ? find_value(sequence) : NULL;
    struct abi_sequence *entry = value ? find_entry(sequence) : NULL;
    if (!value || (entry && entry->last_valid) || value->signature != signature_of(value) || !pg.get_rel_name(sequence))
        return original_currval(call);
    px.GetUserIdAndSecContext(&role, &context);
    return px.pg_class_aclcheck(sequence, role, ABI_ACL_SELECT | ABI_ACL_USAGE) == ABI_ACLCHECK_OK ? (uintptr_t) value->number
                                                                                                   : original_currval(call);
}

static uintptr_t replaced_lastval(struct abi_call *call)
{
    uint32_t sequence;
    struct value *value = is_pooled ? find_value(0) : NULL;
    void *table = value ? find_table(*px.TopMemoryContext, TABLE) : NULL;
    if (!value || (table && count_advanced(table, &sequence)) || !pg.get_rel_name(value->sequence)) return original_lastval(call);
    return px.DirectFunctionCall1Coll(replaced_currval, 0, value->sequence);
}

static uintptr_t set_value(abi_function original, struct abi_call *call)
{
    uint32_t sequence = (uint32_t) call->args[0].value;
    struct abi_sequence *entry = is_pooled ? find_entry(sequence) : NULL;
    int was_advanced = entry && is_advanced(entry);
    uintptr_t result = original(call);
    if (is_pooled && !was_advanced && (entry = find_entry(sequence))) entry->increment = 0;
    return result;
}

static uintptr_t replaced_setval(struct abi_call *call) { return set_value(original_setval, call); }

static uintptr_t replaced_setval3(struct abi_call *call) { return set_value(original_setval3, call); }

int start_sequences(void)
{
    if (!has_builtin("currval_oid") || !has_builtin("lastval") || !has_builtin("setval_oid") || !has_builtin("setval3_oid")) return 0;
    original_setval = replace_builtin("setval_oid", replaced_setval);
    original_setval3 = replace_builtin("setval3_oid", replaced_setval3);
    original_currval = replace_builtin("currval_oid", replaced_currval);
    original_lastval = replace_builtin("lastval", replaced_lastval);
    return 1;
}

/* ---- reports and handovers ---- */

static void call_lastval(void)
{
    uint32_t role;
    int context;
    px.GetUserIdAndSecContext(&role, &context);
    px.SetUserIdAndSecContext(ABI_BOOTSTRAP_SUPERUSERID, context);
    px.DirectFunctionCall1Coll(original_lastval, 0, 0);
    px.SetUserIdAndSecContext(role, context);
}

/* PostgreSQL's pointer is private, but lastval marks the entry that it reads. Rather than wait for a lock, lastval is undefined. */
static uint32_t find_last(void *table)
{
    struct abi_scan scan;
    struct abi_sequence *entry;
    uint32_t last = 0;
    int is_locked = 1, knows_last = find_value(0) != NULL;
    if (count_advanced(table, &last) == 1) return last;
    need_transaction();
    for (px.hash_seq_init(&scan, table); (entry = px.hash_seq_search(&scan)); entry->lxid = 0)
    {
        struct value *value = is_advanced(entry) ? find_value(entry->relid) : NULL;
        if (value && (entry->lxid || value->is_last || !knows_last))
            is_locked &= px.ConditionalLockRelationOid(entry->relid, ABI_RowExclusiveLock);
    }
    if (!is_locked || !attempt(call_lastval)) return 0;
    for (px.hash_seq_init(&scan, table); (entry = px.hash_seq_search(&scan));)
        if (entry->lxid) last = entry->relid;
    return last;
}

/* Each use of a sequence stores its transaction in the entry. Between transactions any other number will do. */
int report_sequences(struct abi_text *out)
{
    void *table = has_too_many ? NULL : find_table(*px.TopMemoryContext, TABLE);
    struct abi_scan scan;
    struct abi_sequence *entry;
    int is_used = 0, may_have_advanced = 0;
    for (table ? px.hash_seq_init(&scan, table) : (void) 0; table && (entry = px.hash_seq_search(&scan));)
    {
        if (!entry->lxid || !entry->last_valid || has_too_many) continue;
        struct value *value = find_value(entry->relid), added = { .sequence = entry->relid };
        if (!value) px.appendBinaryStringInfo(&values, &added, sizeof added), value = end_of_values() - 1;
        value->number = entry->last, value->signature = signature_of(value);
        is_used = 1, may_have_advanced |= is_advanced(entry), has_too_many = end_of_values() - first_value() > MAX_VALUES;
    }
    if (may_have_advanced && !has_too_many)
    {
        uint32_t last = find_last(table);
        for (struct value *value = first_value(); value < end_of_values(); value++) value->is_last = value->sequence == last;
    }
    for (is_used ? px.hash_seq_init(&scan, table) : (void) 0; is_used && (entry = px.hash_seq_search(&scan));) entry->lxid = 0;
    if (is_used || was_discarded) add_section(out, 'Q', values.data, values.len);
    was_discarded = 0;
    return has_too_many;
}

void forget_sequences(void)
{
    was_discarded |= values.len > 0, has_too_many = 0;
    clear_text(&values);
}

/* Values that a sequence's CACHE has reserved are lost. With the next session's, its numbers could go down. */
void take_sequences(struct span brought)
{
    if (brought.len % (int) sizeof(struct value)) refuse_malformed();
    pg.ResetSequenceCaches();
    set_text(&values, brought.data, brought.len);
}
