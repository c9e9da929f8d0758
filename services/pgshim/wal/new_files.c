/*
 * Completes the WAL of new relation files before their transaction commits. Stock PostgreSQL logs less than these pages hold, and relies
 * on its next checkpoint for the rest (docs/internals/checkpoints.md). Here no checkpoint reaches storage.
 *
 *   a sequence    is logged with its log_cnt, so that many later values would write no WAL
 *   an init fork  is not logged at all by an index that uses generic WAL
 *   a copied page is logged without the gap between pd_lower and pd_upper, where maps keep their contents
 *
 * No other process can use these files yet, and none can change the template of a copy. So pages are read without a lock.
 */
#include "../base/system.h"

#include <glob.h>
#include <strings.h>

#include "../base/checks.h"
#include "../base/postgres_abi.h"
#include "new_files.h"

typedef void (*utility_hook)(void *statement, const char *text, _Bool read_only, int context, void *parameters, void *environment,
                             void *destination, void *completion);

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    char **BufferBlocks;
    volatile uint32_t *CritSectionCount, *InterruptHoldoffCount;
    utility_hook *ProcessUtility_hook, standard_ProcessUtility;
    void (*RegisterXactCallback)(void (*callback)(int event, void *argument), void *argument), (*CommandCounterIncrement)(void);
    int (*CreateCommandTag)(void *statement), (*smgrGetPendingDeletes)(_Bool at_commit, struct abi_locator **files);
    const char *(*GetCommandTagName)(int tag), *(*defGetString)(struct abi_option *);
    uint32_t (*get_database_oid)(const char *name, _Bool missing_ok), (*smgrnblocks)(void *relation, int fork);
    void *(*smgropen)(struct abi_locator, int backend), *(*GetAccessStrategy)(int kind);
    _Bool (*smgrexists)(void *relation, int fork), (*errstart)(int level, const char *domain);
    int (*ReadBufferWithoutRelcache)(struct abi_locator, int fork, uint32_t block, int mode, void *strategy, _Bool permanent);
    void (*MarkBufferDirty)(int buffer), (*ReleaseBuffer)(int buffer), (*UnlockReleaseBuffer)(int buffer);
    uint64_t (*log_newpage_buffer)(int buffer, _Bool has_gap);
    int (*errmsg)(const char *, ...);
    void (*errfinish)(const char *file, int line, const char *function);
} pg;

static utility_hook next_utility;

/* A concurrent build creates its index in one transaction, and the init fork in a later one. */
static int builds_index;
static struct abi_locator last_init_fork;

union page
{
    struct abi_page header;
    char bytes[ABI_BLCKSZ];
    uint32_t words[ABI_BLCKSZ / 4];
    int64_t alignment;
};

static char *contents_of(int buffer) { return *pg.BufferBlocks + (size_t) (buffer - 1) * ABI_BLCKSZ; }

static uint32_t blocks_of(struct abi_locator file, int fork)
{
    void *relation = pg.smgropen(file, ABI_INVALID_PROC_NUMBER);
    return pg.smgrexists(relation, fork) ? pg.smgrnblocks(relation, fork) : 0;
}

static int is_unlogged(struct abi_locator file) { return pg.smgrexists(pg.smgropen(file, ABI_INVALID_PROC_NUMBER), ABI_INIT_FORKNUM); }

static void read_page(struct abi_locator file, int fork, uint32_t block, void *strategy, union page *page)
{
    int buffer = pg.ReadBufferWithoutRelcache(file, fork, block, ABI_RBM_NORMAL, strategy, 1);
    memcpy(page, contents_of(buffer), ABI_BLCKSZ);
    pg.ReleaseBuffer(buffer);
}

static int has_empty_gap(const union page *page)
{
    for (int at = page->header.pd_lower; at < page->header.pd_upper && at < ABI_BLCKSZ; at++)
        if (page->bytes[at]) return 0;
    return 1;
}

static void log_page(struct abi_locator file, int fork, uint32_t block, const union page *page)
{
    int buffer = pg.ReadBufferWithoutRelcache(file, fork, block, ABI_RBM_ZERO_AND_LOCK, NULL, 1);
    ++*pg.CritSectionCount;
    memcpy(contents_of(buffer), page, ABI_BLCKSZ);
    pg.MarkBufferDirty(buffer);
    pg.log_newpage_buffer(buffer, has_empty_gap(page));
    --*pg.CritSectionCount;
    pg.UnlockReleaseBuffer(buffer);
}

/* If the page is a sequence's, clears its log_cnt, so that its next value writes WAL. Returns whether that has changed the page. */
static int clear_log_count(union page *page)
{
    static const int64_t none;
    if (page->header.pd_special != ABI_BLCKSZ - 8 || page->words[ABI_BLCKSZ / 4 - 2] != ABI_SEQ_MAGIC) return 0;
    char *tuple = page->bytes + page->header.pd_linp[0].lp_off;
    char *count = tuple + (uint8_t) tuple[ABI_T_HOFF_AT] + ABI_LOG_CNT_AT;
    if (!memcmp(count, &none, sizeof none)) return 0;
    memcpy(count, &none, sizeof none);
    return 1;
}

/* ---- files that a transaction has created ---- */

static void complete_created(struct abi_locator file)
{
    union page page;
    if (is_unlogged(file))
    {
        for (uint32_t block = 0, end = blocks_of(file, ABI_INIT_FORKNUM); block < end; block++)
        {
            read_page(file, ABI_INIT_FORKNUM, block, NULL, &page);
            if (page.header.pd_upper && !page.header.xlogid && !page.header.xrecoff) log_page(file, ABI_INIT_FORKNUM, block, &page);
        }
    }
    else if (pg.smgrnblocks(pg.smgropen(file, ABI_INVALID_PROC_NUMBER), ABI_MAIN_FORKNUM) == 1)
    {
        read_page(file, ABI_MAIN_FORKNUM, 0, NULL, &page);
        if (clear_log_count(&page)) log_page(file, ABI_MAIN_FORKNUM, 0, &page);
    }
}

/* The files that an abort would delete are those that the transaction has created, by whatever statement. */
static void before_commit(int event, void *argument)
{
    (void)argument;
    struct abi_locator *files;
    struct abi_locator built = last_init_fork;
    last_init_fork.relNumber = 0;
    if (event != ABI_XACT_EVENT_PRE_COMMIT && event != ABI_XACT_EVENT_PRE_PREPARE) return;
    if (built.relNumber && is_unlogged(built)) complete_created(built);
    for (int i = 0, count = pg.smgrGetPendingDeletes(0, &files); i < count; i++) complete_created(files[i]);
}

/* ---- CREATE DATABASE, whose files are not on that list ---- */

/* By the first page of a main fork. Tables and B-trees have only remnants of moved tuples in their gaps, and are most of a database. */
static int is_table_or_btree(const union page *first)
{
    if (first->header.pd_special == ABI_BLCKSZ) return first->header.pd_lower > sizeof (struct abi_page);
    return first->header.pd_special == ABI_BLCKSZ - 16 && first->words[sizeof (struct abi_page) / 4] == ABI_BTREE_MAGIC;
}

/* The pages come from the template, because those of the copy may have been evicted, and storage has only what was logged. */
static void complete_copied(struct abi_locator from, struct abi_locator to, void *strategy)
{
    union page page;
    for (int fork = is_unlogged(to) ? ABI_INIT_FORKNUM : ABI_MAIN_FORKNUM; fork <= ABI_INIT_FORKNUM; fork++)
    {
        for (uint32_t block = 0, end = blocks_of(to, fork); block < end; block++)
        {
            read_page(from, fork, block, strategy, &page);
            int is_first = fork == ABI_MAIN_FORKNUM && block == 0;
            /* A B-tree metapage from before PostgreSQL 11 has its contents in the gap, so it is logged again. */
            if (is_first && is_table_or_btree(&page))
            {
                if (page.header.pd_lower == sizeof (struct abi_page)) log_page(to, fork, block, &page);
                break;
            }
            if ((is_first && clear_log_count(&page)) || !has_empty_gap(&page)) log_page(to, fork, block, &page);
        }
    }
}

/* Lists a database's files of one name pattern, in all tablespaces. It raises an error if there is none. */
static void list_files(uint32_t database, const char *name, glob_t *found)
{
    char in_default[64], elsewhere[64];
    snprintf(in_default, sizeof in_default, "base/%u/%s", database, name);
    snprintf(elsewhere, sizeof elsewhere, "pg_tblspc/*/*/%u/%s", database, name);
    int first = glob(in_default, GLOB_NOSORT, NULL, found), second = glob(elsewhere, GLOB_NOSORT | GLOB_APPEND, NULL, found);
    if (found->gl_pathc && (!first || first == GLOB_NOMATCH) && (!second || second == GLOB_NOMATCH)) return;
    globfree(found);
    pg.errstart(ABI_ERROR, NULL);
    pg.errmsg("could not list the files of database %u", database);
    pg.errfinish(__FILE__, __LINE__, __func__);
}

static uint32_t number_at(const char *text, const char **end)
{
    uint32_t number = 0;
    for (; *text >= '0' && *text <= '9'; text++) number = number * 10 + (uint32_t) (*text - '0');
    if (end) *end = text;
    return number;
}

static uint32_t tablespace_of(const char *path)
{
    return *path == 'b' ? ABI_DEFAULTTABLESPACE_OID : number_at(strchr(path, '/') + 1, NULL);
}

void new_files_note(const char *path)
{
    const char *name = builds_index ? strrchr(path, '/') : NULL, *database = name, *suffix;
    if (!name || (strncmp(path, "base/", 5) && strncmp(path, "pg_tblspc/", 10))) return;
    uint32_t number = number_at(name + 1, &suffix);
    while (database > path && database[-1] != '/') database--;
    if (!strcmp(suffix, "_init")) last_init_fork = (struct abi_locator) { tablespace_of(path), number_at(database, NULL), number };
}

/* Only a database's default tablespace has its relation map. */
static uint32_t default_tablespace(uint32_t database)
{
    glob_t found;
    list_files(database, "pg_filenode.map", &found);
    uint32_t tablespace = tablespace_of(found.gl_pathv[0]);
    globfree(&found);
    return tablespace;
}

static void complete_copy(uint32_t template, uint32_t copy)
{
    uint32_t template_default = default_tablespace(template), copy_default = default_tablespace(copy);
    void *strategy = pg.GetAccessStrategy(ABI_BAS_BULKREAD);
    glob_t found;
    list_files(copy, "[0-9]*", &found);
    for (size_t i = 0; i < found.gl_pathc; i++)
    {
        const char *path = found.gl_pathv[i], *suffix;
        struct abi_locator to = { tablespace_of(path), copy, number_at(strrchr(path, '/') + 1, &suffix) };
        struct abi_locator from = { to.spcOid == copy_default ? template_default : to.spcOid, template, to.relNumber };
        if (!*suffix) complete_copied(from, to, strategy);
    }
    globfree(&found);
}

static const char *option_of(const struct abi_create_database *command, const char *name, const char *otherwise)
{
    for (int i = 0; command->options && i < command->options->length; i++)
    {
        struct abi_option *option = command->options->elements[i];
        if (option->arg && !strcmp(option->defname, name)) return pg.defGetString(option);
    }
    return otherwise;
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *values, void *environment,
                        void *destination, void *completion)
{
    const char *tag = pg.GetCommandTagName(pg.CreateCommandTag(statement));
    int creates_database = !strcmp(tag, "CREATE DATABASE"), built_index = builds_index;
    builds_index = !strcmp(tag, "CREATE INDEX") || !strcmp(tag, "REINDEX");
    next_utility(statement, text, read_only, context, values, environment, destination, completion);
    builds_index = built_index;
    if (!creates_database) return;

    /* With file_copy, storage copies its own pages. */
    const struct abi_create_database *command = *(void **) ((char *) statement + ABI_UTILITY_STMT_AT(pg_major));
    if (strcasecmp(option_of(command, "strategy", "wal_log"), "wal_log")) return;

    /* PostgreSQL no longer removes the copy's files after an error, so a cancel must not cause one. */
    ++*pg.InterruptHoldoffCount;
    pg.CommandCounterIncrement();
    complete_copy(pg.get_database_oid(option_of(command, "template", "template1"), 0), pg.get_database_oid(command->dbname, 0));
    --*pg.InterruptHoldoffCount;
}

static void install_hook(void)
{
    next_utility = *pg.ProcessUtility_hook ? *pg.ProcessUtility_hook : pg.standard_ProcessUtility;
    *pg.ProcessUtility_hook = run_utility;
    pg.RegisterXactCallback(before_commit, NULL);
}

#define FIND(name) check_symbol(ESSENTIAL, &pg.name, #name)

void new_files_start(void)
{
    if (FIND(BufferBlocks) && FIND(CritSectionCount) && FIND(InterruptHoldoffCount) && FIND(ProcessUtility_hook)
        && FIND(standard_ProcessUtility) && FIND(RegisterXactCallback) && FIND(CommandCounterIncrement) && FIND(CreateCommandTag)
        && FIND(smgrGetPendingDeletes) && FIND(GetCommandTagName) && FIND(defGetString) && FIND(get_database_oid) && FIND(smgrnblocks)
        && FIND(smgropen) && FIND(GetAccessStrategy) && FIND(smgrexists) && FIND(errstart) && FIND(ReadBufferWithoutRelcache)
        && FIND(MarkBufferDirty) && FIND(ReleaseBuffer) && FIND(UnlockReleaseBuffer) && FIND(log_newpage_buffer) && FIND(errmsg)
        && FIND(errfinish)) when_configured(install_hook);
}
