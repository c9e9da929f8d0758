/* Helpers for pooling: PostgreSQL's symbols and private hash tables, pgshim's own transactions, signatures, and sections of messages. */
#include <setjmp.h>
#include <string.h>

#include "api.h"

#define MAX_KEPT_BYTES (64 << 10)

struct pool_api px;

static ptrdiff_t name_offset;
static uint64_t secret[2];
static void *context_before_transaction;

/* ---- hash tables ---- */

/* A table has a memory context of its own, whose identifier is the table's name and lies right behind the table (hash_create). */
void *find_table(struct abi_context *parent, const char *name)
{
    for (struct abi_context *context = parent->firstchild; context; context = context->nextchild)
        if (context->ident && *context->ident == *name && !strcmp(context->ident, name) && !strcmp(context->name, "dynahash"))
            return (char *) context->ident - name_offset;
    return NULL;
}

static int knows_tables(void)
{
    const char name[] = "redoubt probe";
    struct abi_table_options options = { 0 };
    MEMBER(size_t, &options, KEYSIZE) = MEMBER(size_t, &options, ENTRYSIZE) = sizeof(uint32_t);
    char *table = px.hash_create(name, 1, &options, ABI_HASH_ELEM | ABI_HASH_BLOBS);
    struct abi_context *context = pg.GetMemoryChunkContext(table);
    name_offset = context->ident - table;
    int known = name_offset > 0 && name_offset < 1024 && (*px.TopMemoryContext)->firstchild == context
        && find_table(*px.TopMemoryContext, name) == table;
    px.hash_destroy(table);
    return known;
}

#define FIND(name) check_symbol(POOLING, &px.name, #name)

int find_pool_api(void)
{
    return FIND(TopMemoryContext) && FIND(PG_exception_stack) && FIND(error_context_stack) && FIND(InterruptHoldoffCount)
        && FIND(XactIsoLevel) && FIND(IdleSessionTimeout) && FIND(NLocBuffer) && FIND(FirstSnapshotSet) && FIND(PgReloadTime)
        && FIND(SPI_processed) && FIND(StartTransactionCommand) && FIND(CommitTransactionCommand) && FIND(AbortCurrentTransaction)
        && FIND(FlushErrorState) && FIND(IsTransactionOrTransactionBlock) && FIND(GetFlushRecPtr) && FIND(pq_is_reading_msg)
        && FIND(pq_buffer_remaining_data) && FIND(pq_startmsgread) && FIND(pq_endmsgread) && FIND(pq_peekbyte) && FIND(pq_getbyte)
        && FIND(pq_getmessage) && FIND(ReportChangedGUCOptions) && FIND(guc_free) && FIND(GetUserIdAndSecContext)
        && FIND(SetUserIdAndSecContext) && FIND(pg_class_aclcheck) && FIND(ConditionalLockRelationOid) && FIND(ResetPlanCache)
        && FIND(DropPreparedStatement) && FIND(copyObjectImpl) && FIND(MemoryContextStrdup) && FIND(hash_create) && FIND(hash_destroy)
        && FIND(hash_search) && FIND(hash_seq_search) && FIND(hash_seq_init) && FIND(hash_get_num_entries)
        && FIND(IsAbortedTransactionBlockState) && FIND(CacheRegisterSyscacheCallback) && FIND(load_external_function) && FIND(string_hash)
        && FIND(pg_sequence_last_value) && FIND(get_rel_relkind) && FIND(GetMockAuthenticationNonce) && FIND(MemoryContextMemAllocated)
        && FIND(CallSyscacheCallbacks) && FIND(InvalidateSystemCaches)
        && check_that(POOLING, knows_tables(), "layout of MemoryContextData or HTAB")
        && pg.pg_strong_random(secret, sizeof secret);
}

/* ---- transactions ---- */

/* The transaction is READ COMMITTED, because under the session's own isolation level the snapshot might have to wait. */
void need_transaction(void)
{
    if (px.IsTransactionOrTransactionBlock()) return;
    context_before_transaction = *pg.CurrentMemoryContext;
    px.StartTransactionCommand();
    *px.XactIsoLevel = ABI_XACT_READ_COMMITTED;
    pg.PushActiveSnapshot(pg.GetTransactionSnapshot());
}

void end_transaction(void)
{
    if (!context_before_transaction) return;
    pg.PopActiveSnapshot();
    px.CommitTransactionCommand();
    *pg.CurrentMemoryContext = context_before_transaction;
    context_before_transaction = NULL;
}

/* Does what PG_TRY does. Interrupts are held, because a late cancel request is meant for the client's statement, not for this work. */
int attempt(void (*work)(void))
{
    sigjmp_buf jump;
    void *outer = *px.PG_exception_stack, *callbacks = *px.error_context_stack;
    uint32_t held = (*px.InterruptHoldoffCount)++;
    volatile int succeeded = 0;
    if (!sigsetjmp(jump, 0))
    {
        *px.PG_exception_stack = &jump;
        work();
        succeeded = 1;
    }
    *px.PG_exception_stack = outer;
    if (!succeeded)
    {
        *px.error_context_stack = callbacks;
        *px.InterruptHoldoffCount = held + 1;
        px.AbortCurrentTransaction();
        *pg.CurrentMemoryContext = *pg.MessageContext;
        context_before_transaction = NULL;
        px.FlushErrorState();
    }
    *px.InterruptHoldoffCount = held;
    return succeeded;
}

/* ---- SipHash-2-4 (Aumasson and Bernstein, 2012) ---- */

static uint64_t rotate(uint64_t word, int bits) { return word << bits | word >> (64 - bits); }

static void mix(uint64_t v[4], int rounds)
{
    while (rounds--)
    {
        v[0] += v[1], v[1] = rotate(v[1], 13) ^ v[0], v[0] = rotate(v[0], 32);
        v[2] += v[3], v[3] = rotate(v[3], 16) ^ v[2];
        v[0] += v[3], v[3] = rotate(v[3], 21) ^ v[0];
        v[2] += v[1], v[1] = rotate(v[1], 17) ^ v[2], v[2] = rotate(v[2], 32);
    }
}

static uint64_t sign_with(const uint64_t key[2], const void *bytes, size_t length)
{
    uint64_t v[] = { key[0] ^ 0x736F6D6570736575, key[1] ^ 0x646F72616E646F6D, key[0] ^ 0x6C7967656E657261, key[1] ^ 0x7465646279746573 };
    for (size_t at = 0; at <= length; at += 8)
    {
        uint64_t word = length - at < 8 ? (uint64_t) length << 56 : 0;
        memcpy(&word, (const char *) bytes + at, length - at < 8 ? length - at : 8);
        v[3] ^= word, mix(v, 2), v[0] ^= word;
    }
    v[2] ^= 0xFF, mix(v, 4);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

uint64_t sign(const void *bytes, size_t length) { return sign_with(secret, bytes, length); }

uint64_t sign_for_cluster(const void *bytes, size_t length)
{
    uint64_t key[2];
    return sign_with(memcpy(key, px.GetMockAuthenticationNonce(), sizeof key), bytes, length);
}

/* ---- texts and sections ---- */

int begin_message_of(char type)
{
    if (px.pq_is_reading_msg() || px.pq_buffer_remaining_data() <= 0) return 0;
    px.pq_startmsgread();
    if (px.pq_peekbyte() == type) return 1;
    px.pq_endmsgread();
    return 0;
}

void clear_text(struct abi_text *text)
{
    if (text->data && text->len <= MAX_KEPT_BYTES)
    {
        text->data[text->len = 0] = 0;
        return;
    }
    void *caller = *pg.CurrentMemoryContext;
    if (text->data) pg.pfree(text->data), text->data = NULL;
    *pg.CurrentMemoryContext = *px.TopMemoryContext;
    pg.initStringInfo(text);
    *pg.CurrentMemoryContext = caller;
}

void set_text(struct abi_text *text, const void *bytes, int length)
{
    clear_text(text);
    if (length) pg.appendBinaryStringInfo(text, bytes, length);
}

int has_text(const struct abi_text *text, const void *bytes, int length)
{
    return text->len == length && (!length || !memcmp(text->data, bytes, (size_t) length));
}

void add_string(struct abi_text *out, const char *string) { pg.appendBinaryStringInfo(out, string, (int) strlen(string) + 1); }

void add_section(struct abi_text *out, char tag, const void *bytes, int length)
{
    pg.appendStringInfoChar(out, tag);
    pg.appendBinaryStringInfo(out, &length, sizeof length);
    if (length) pg.appendBinaryStringInfo(out, bytes, length);
}

void refuse_malformed(void) { raise_error(ABI_ERROR, "08P01", "the gateway's handover is malformed", NULL); }

char *take_bytes(struct span *from, int length)
{
    if (length < 0 || length > from->len) refuse_malformed();
    from->data += length, from->len -= length;
    return from->data - length;
}

void take_value(struct span *from, void *value, int size) { memcpy(value, take_bytes(from, size), (size_t) size); }

char *take_string(struct span *from) { return take_bytes(from, from->len ? (int) strnlen(from->data, (size_t) from->len) + 1 : 1); }
