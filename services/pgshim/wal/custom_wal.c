/*
 * Keeps the records of custom resource managers out of the WAL, because storage cannot redo them (docs/decisions/0252). Extensions call
 * the functions below in place of PostgreSQL's.
 *
 * A record with only forced page images needs no redo, and passes. Any other fails its statement. Where an error would be a PANIC, or
 * would leave changed pages without WAL, images of those pages take the record's place, and the transaction fails at its commit.
 */
#include <stddef.h>

#include "../base/checks.h"
#include "../base/patch.h"
#include "../base/postgres_abi.h"
#include "custom_wal.h"

typedef void (*transaction_callback)(int event, void *argument);

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    struct abi_rmgr *RmgrTable;
    volatile uint32_t *CritSectionCount;
    void (*XLogBeginInsert)(void), (*XLogResetInsertion)(void);
    void (*XLogRegisterBuffer)(uint8_t id, int buffer, uint8_t flags);
    void (*XLogRegisterBlock)(uint8_t id, uint32_t *file, int fork, uint32_t block, char *page, uint8_t flags);
    uint64_t (*XLogInsert)(uint8_t rmid, uint8_t info), (*XLogSimpleInsertInt64)(uint8_t rmid, uint8_t info, int64_t value);
    void (*RegisterXactCallback)(transaction_callback, void *argument);
    _Bool (*IsTransactionState)(void), (*errstart)(int level, const char *domain);
    int (*errcode)(int), (*errmsg)(const char *, ...), (*errhint)(const char *, ...);
    void (*errfinish)(const char *file, int line, const char *function);
} pg;

/* The blocks of the record that an extension is building. Each has a buffer, or else a page of the extension's own. */
static struct block { int buffer, fork; uint32_t file[3], number; char *page; uint8_t flags; } blocks[ABI_XLR_MAX_BLOCK_ID + 1];
static int block_count;

/* The resource manager for which this transaction must not commit; 0: none. */
static uint8_t refused;

static void report(int level, uint8_t rmid, const char *hint)
{
    const char *name = pg.RmgrTable[rmid].rm_name;
    if (!pg.errstart(level, NULL)) return;
    pg.errcode(ABI_ERRCODE_FEATURE_NOT_SUPPORTED);
    pg.errmsg("Redoubt cannot store the WAL of custom resource manager %d (%s)", rmid, name ? name : "not registered");
    pg.errhint("%s", hint);
    pg.errfinish(__FILE__, __LINE__, __func__);
}

static void fail(uint8_t rmid) { report(ABI_ERROR, rmid, "Turn off the extension's own WAL records, or remove the extension."); }

static void at_transaction_end(int event, void *argument)
{
    (void)argument;
    uint8_t rmid = refused;
    refused = 0;
    if (rmid && (event == ABI_XACT_EVENT_PRE_COMMIT || event == ABI_XACT_EVENT_PARALLEL_PRE_COMMIT || event == ABI_XACT_EVENT_PRE_PREPARE))
        fail(rmid);
}

static void watch_transactions(void)
{
    static _Bool is_watching;
    if (!is_watching) pg.RegisterXactCallback(at_transaction_end, NULL);
    is_watching = 1;
}

/* Registers pgshim's callback before an extension's. The oldest callback runs last, so it sees the records that the extension's writes. */
static void register_callback(transaction_callback callback, void *argument)
{
    watch_transactions();
    pg.RegisterXactCallback(callback, argument);
}

static void begin_insert(void)
{
    pg.XLogBeginInsert();
    block_count = 0;
}

static void note_block(struct block block)
{
    if (block_count <= ABI_XLR_MAX_BLOCK_ID) blocks[block_count++] = block;
}

static void register_buffer(uint8_t id, int buffer, uint8_t flags)
{
    pg.XLogRegisterBuffer(id, buffer, flags);
    note_block((struct block) { .buffer = buffer, .flags = flags });
}

static void register_block(uint8_t id, uint32_t *file, int fork, uint32_t number, char *page, uint8_t flags)
{
    pg.XLogRegisterBlock(id, file, fork, number, page, flags);
    note_block((struct block) { .file = { file[0], file[1], file[2] }, .fork = fork, .number = number, .page = page, .flags = flags });
}

/* Whether the record has blocks, and all are forced page images. RecordSplitter.RequireSupported applies the same rule. */
static int has_only_images(void)
{
    for (int i = 0; i < block_count; i++)
        if (!(blocks[i].flags & ABI_REGBUF_FORCE_IMAGE)) return 0;
    return block_count > 0;
}

/* Also without a page: the caller needs an LSN that it can flush. */
static uint64_t insert_images(void)
{
    pg.XLogBeginInsert();
    for (uint8_t id = 0; id < block_count; id++)
    {
        struct block *block = &blocks[id];
        uint8_t flags = ABI_REGBUF_FORCE_IMAGE | (block->flags & ABI_REGBUF_STANDARD);
        if (block->page) pg.XLogRegisterBlock(id, block->file, block->fork, block->number, block->page, flags);
        else pg.XLogRegisterBuffer(id, block->buffer, flags);
    }
    return pg.XLogInsert(ABI_RM_XLOG_ID, ABI_XLOG_FPI);
}

static uint64_t insert(uint8_t rmid, uint8_t info)
{
    if (rmid < ABI_RM_MIN_CUSTOM_ID || has_only_images()) return pg.XLogInsert(rmid, info);
    pg.XLogResetInsertion();
    if (!pg.IsTransactionState()) report(ABI_WARNING, rmid, "No transaction can fail here. Only the pages of the record are stored.");
    else if (!block_count && !*pg.CritSectionCount) fail(rmid);
    else if (!refused) report(ABI_WARNING, refused = rmid, "This transaction cannot commit.");
    return insert_images();
}

static uint64_t insert_number(uint8_t rmid, uint8_t info, int64_t value)
{
    if (rmid < ABI_RM_MIN_CUSTOM_ID) return pg.XLogSimpleInsertInt64(rmid, info, value);
    begin_insert();
    return insert(rmid, info);
}

#define FIND(name) check_symbol(CUSTOM_WAL, &pg.name, #name)
#define REDIRECT(name, replacement) (FIND(name) && check_that(CUSTOM_WAL, redirect_export(pg.name, replacement), "symbol table"))

/* Before any extension is loaded. XLogInsert comes after the others, because it relies on them. */
void custom_wal_start(void)
{
    if (!(FIND(RmgrTable) && FIND(CritSectionCount) && FIND(XLogResetInsertion) && FIND(IsTransactionState) && FIND(errstart)
          && FIND(errcode) && FIND(errmsg) && FIND(errhint) && FIND(errfinish) && REDIRECT(RegisterXactCallback, register_callback)
          && REDIRECT(XLogBeginInsert, begin_insert) && REDIRECT(XLogRegisterBuffer, register_buffer)
          && REDIRECT(XLogRegisterBlock, register_block) && REDIRECT(XLogInsert, insert))) return;
    if (has_symbol("XLogSimpleInsertInt64")) (void) REDIRECT(XLogSimpleInsertInt64, insert_number);
    when_configured(watch_transactions);
}
