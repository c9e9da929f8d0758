/*
 * currval and lastval of a pooled session. A handover empties PostgreSQL's own table, and both functions then fall back on the values that
 * the session has brought. A SECURITY DEFINER function may trust them, so each is signed, and counts only on the server that signed it.
 * The numbers that a sequence's CACHE has reserved for the session follow it in the same way, and go back into that table.
 */
#include "pool.h"

#define MAX_VALUES 1024
#define TABLE "Sequence values"

/* What currval returns for a sequence. is_last marks the one that lastval returns. */
struct value { uint32_t sequence, is_last; int64_t number; uint64_t signature; };

struct reservation { uint32_t sequence, file; int64_t last, cached, increment; uint64_t signature; };

/*
 * Arrays of the session's values and reservations as the gateway has them, and of the reservations that the last handover restored. In
 * `restored`, an item's sequence is set to 0 once that reservation has been used.
 */
static struct abi_text values, reservations, restored, scratch;
static _Bool has_too_many, was_discarded;
static abi_function original_currval, original_lastval, original_setval, original_setval3;

static struct value *first_value(void) { return (struct value *) values.data; }

static struct value *end_of_values(void) { return (struct value *) (values.data + values.len); }

/* A sequence of 0 finds the value that lastval returns. */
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

static struct reservation *find_restored(uint32_t sequence)
{
    for (struct reservation *each = (void *) restored.data; (char *) each < restored.data + restored.len; each++)
        if (each->sequence == sequence) return each;
    return NULL;
}

/*
 * Whether the entry still is an unused reservation from the handover. Any use of a sequence that has been altered gives up the reservation,
 * and only nextval makes a new one.
 */
static int is_as_restored(const struct abi_sequence *entry)
{
    struct reservation *was = find_restored(entry->relid);
    if (was && (entry->last != was->last || (entry->filenumber != was->file && entry->cached != entry->last))) was->sequence = 0;
    return was && was->sequence;
}

/*
 * Whether nextval was called for the entry since the handover. Only nextval and setval make an entry valid. nextval sets its increment, and
 * set_value clears it, because a new entry's increment is uninitialized.
 */
static int is_advanced(const struct abi_sequence *entry) { return entry->last_valid && entry->increment && !is_as_restored(entry); }

/* Returns how many sequences nextval was called for, and one of them. */
static int count_advanced(void *table, uint32_t *sequence)
{
    int count = 0;
    FOR_EACH_ENTRY(struct abi_sequence, entry, table)
    {
        if (!is_advanced(entry)) continue;
        count++;
        *sequence = entry->relid;
    }
    return count;
}

/* ---- SQL's functions ---- */

static uintptr_t replaced_currval(struct abi_call *call)
{
    uint32_t sequence = (uint32_t) call->args[0].value, role;
    int context;
    struct value *value = is_pooled && sequence ? find_value(sequence) : NULL;
    struct abi_sequence *entry = value ? find_entry(sequence) : NULL;
    if (!value || (entry && entry->last_valid)) return original_currval(call);

    /* If the value cannot be trusted or shown, PostgreSQL's own function raises the error. */
    if (value->signature != signature_of(value) || !pg.get_rel_name(sequence)) return original_currval(call);
    px.GetUserIdAndSecContext(&role, &context);
    if (px.pg_class_aclcheck(sequence, role, ABI_ACL_SELECT | ABI_ACL_USAGE) != ABI_ACLCHECK_OK) return original_currval(call);
    return (uintptr_t) value->number;
}

static uintptr_t replaced_lastval(struct abi_call *call)
{
    uint32_t sequence;
    struct value *value = is_pooled ? find_value(0) : NULL;
    void *table = value ? find_table(*px.TopMemoryContext, TABLE) : NULL;
    if (!value || (table && count_advanced(table, &sequence)) || !pg.get_rel_name(value->sequence)) return original_lastval(call);
    return pg.DirectFunctionCall1Coll(replaced_currval, 0, value->sequence);
}

static uintptr_t set_value(abi_function original, struct abi_call *call)
{
    uint32_t sequence = (uint32_t) call->args[0].value;
    struct abi_sequence *entry = is_pooled ? find_entry(sequence) : NULL;
    int was_advanced = entry && is_advanced(entry);
    uintptr_t result = original(call);
    if (is_pooled && !was_advanced && (entry = find_entry(sequence))) entry->increment = 0;
    if (is_pooled && find_restored(sequence)) find_restored(sequence)->sequence = 0;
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

static void call_as_superuser(abi_function function, uintptr_t argument)
{
    struct abi_call *call = pg.MemoryContextAllocZero(*pg.CurrentMemoryContext, sizeof *call + sizeof *call->args);
    uint32_t role;
    int context;
    px.GetUserIdAndSecContext(&role, &context);
    px.SetUserIdAndSecContext(ABI_BOOTSTRAP_SUPERUSERID, context);
    call->nargs = 1, call->args[0].value = argument;
    function(call);
    px.SetUserIdAndSecContext(role, context);
}

static void call_lastval(void) { call_as_superuser(original_lastval, 0); }

/* A crash may move a sequence back, so the signature includes the generation of unlogged relations, which a crash changes. */
static uint64_t signature_of_reservation(struct reservation reservation)
{
    uint64_t facts[] = { *pg.MyDatabaseId, pg.GetAuthenticatedUserId(), (uint64_t) session_id, unlogged_generation() };
    reservation.signature = sign(facts, sizeof facts);
    return sign(&reservation, sizeof reservation);
}

static void report_reservations(struct abi_text *out, void *table)
{
    struct abi_scan scan;
    clear_text(&scratch);
    if (table) px.hash_seq_init(&scan, table);
    for (struct abi_sequence *entry; table && (entry = px.hash_seq_search(&scan));)
    {
        if (!entry->last_valid || entry->last == entry->cached) continue;
        struct reservation reservation = { entry->relid, entry->filenumber, entry->last, entry->cached, entry->increment, 0 };
        reservation.signature = signature_of_reservation(reservation);
        pg.appendBinaryStringInfo(&scratch, &reservation, sizeof reservation);
    }
    if (scratch.len || reservations.len) add_section(out, 'H', scratch.data, scratch.len);
    set_text(&reservations, scratch.data, scratch.len);
}

/*
 * Puts a reservation into PostgreSQL's table. Only the use of a sequence creates that table, so one is read if necessary. A conflicting
 * lock means that the sequence is being altered, which ends reservations.
 */
static void restore(const struct reservation *reservation)
{
    void *table = find_table(*px.TopMemoryContext, TABLE);
    if (!table)
    {
        need_transaction();
        if (!px.ConditionalLockRelationOid(reservation->sequence, ABI_RowExclusiveLock) || px.get_rel_relkind(reservation->sequence) != 'S')
            return;
        call_as_superuser(px.pg_sequence_last_value, reservation->sequence);
        if (!(table = find_table(*px.TopMemoryContext, TABLE))) return;
    }
    *(struct abi_sequence *) px.hash_search(table, &reservation->sequence, ABI_HASH_ENTER, NULL) = (struct abi_sequence) {
        reservation->sequence, reservation->file, 0, 1, reservation->last, reservation->cached, reservation->increment,
    };
    pg.appendBinaryStringInfo(&restored, reservation, sizeof *reservation);
}

/*
 * Finds the sequence that lastval refers to, or 0. PostgreSQL's pointer to it is private, but a call of lastval marks the entry that it
 * reads by setting lxid. If that would have to wait for a lock, the result is 0, and lastval becomes undefined.
 */
static uint32_t find_last(void *table)
{
    uint32_t last = 0;
    int is_locked = 1, knows_last = find_value(0) != NULL;
    if (count_advanced(table, &last) == 1) return last;
    need_transaction();

    /* Lock each sequence that lastval may read, and clear all marks. */
    FOR_EACH_ENTRY(struct abi_sequence, entry, table)
    {
        struct value *value = is_advanced(entry) ? find_value(entry->relid) : NULL;
        if (value && (entry->lxid || value->is_last || !knows_last))
            is_locked &= px.ConditionalLockRelationOid(entry->relid, ABI_RowExclusiveLock);
        entry->lxid = 0;
    }
    if (!is_locked || !attempt(call_lastval)) return 0;
    FOR_EACH_ENTRY(struct abi_sequence, entry, table)
        if (entry->lxid) last = entry->relid;
    return last;
}

static void keep_value(const struct abi_sequence *entry)
{
    struct value *value = find_value(entry->relid);
    if (!value)
    {
        struct value added = { .sequence = entry->relid };
        pg.appendBinaryStringInfo(&values, &added, sizeof added);
        value = end_of_values() - 1;
    }
    value->number = entry->last;
    value->signature = signature_of(value);
    has_too_many = end_of_values() - first_value() > MAX_VALUES;
}

/* Each use of a sequence marks the entry with its transaction. Returns whether any was used since the marks were cleared. */
static int keep_used_values(void *table)
{
    int is_used = 0, may_have_advanced = 0;
    FOR_EACH_ENTRY(struct abi_sequence, entry, table)
    {
        if (!entry->lxid || !entry->last_valid || has_too_many) continue;
        keep_value(entry);
        is_used = 1;
        may_have_advanced |= is_advanced(entry);
    }
    if (!is_used) return 0;
    if (may_have_advanced && !has_too_many)
    {
        uint32_t last = find_last(table);
        for (struct value *value = first_value(); value < end_of_values(); value++) value->is_last = value->sequence == last;
    }

    /* Between transactions PostgreSQL does not need the marks. */
    FOR_EACH_ENTRY(struct abi_sequence, entry, table) entry->lxid = 0;
    return 1;
}

int report_sequences(struct abi_text *out)
{
    void *table = has_too_many ? NULL : find_table(*px.TopMemoryContext, TABLE);
    if ((table && keep_used_values(table)) || was_discarded)
    {
        add_section(out, 'Q', values.data, values.len);
        report_reservations(out, table);
    }
    was_discarded = 0;
    return has_too_many;
}

void forget_sequences(void)
{
    was_discarded |= values.len > 0;
    has_too_many = 0;
    clear_text(&values);
    clear_text(&restored);
}

void take_sequences(struct span brought, struct span reserved)
{
    if (brought.len % (int) sizeof(struct value)) refuse_malformed();
    pg.ResetSequenceCaches();
    set_text(&values, brought.data, brought.len);
    set_text(&reservations, reserved.data, reserved.len);
    clear_text(&restored);
    for (struct reservation each; reserved.len;)
    {
        take_value(&reserved, &each, sizeof each);
        if (each.signature == signature_of_reservation(each)) restore(&each);
    }
}
