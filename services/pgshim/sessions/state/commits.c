/*
 * Gives the primary's agent the facts for a safe read on a replica (docs/internals/replica-reads.md): which exclusive locks a replica must
 * have replayed, and which commits it may have replayed although the primary does not show them yet.
 *
 * From before its commit record until others can see the commit, a process keeps a mark in the page that it shares with the agent: an LSN
 * before that record's end. marks[0] is no LSN, but counts the processes that have found no free mark. The reader is LogPage.VisibleUpTo.
 */
#include <string.h>

#include "../../files/log_page.h"
#include "state.h"

/* PostgreSQL's variables and functions that only this file uses, by their own names. */
static struct
{
    int *MyXactFlags, *max_prepared_xacts;
    uint64_t *XactLastRecEnd, (*GetXLogInsertRecPtr)(void);
    _Bool (*IsLogicalWorker)(void), (*IsSubTransaction)(void);
    void (*RegisterResourceReleaseCallback)(void (*callback)(int phase, _Bool is_commit, _Bool is_top, void *), void *argument);
} pc;

static uint64_t *marks, *own;
static int mark_count;
static _Bool stays_marked;
static utility_hook next_utility;
static access_hook next_access;

uint64_t last_commit_end;

/* A reader that prunes a page writes WAL too, and must not wait for it. It has no transaction ID. */
void record_commit_end(int event, void *argument)
{
    (void)argument;
    if (event == ABI_XACT_EVENT_COMMIT && pg.GetTopTransactionIdIfAny()) note_commit_end(last_commit_end = *pg.XactLastCommitEnd);
}

static void mark(void)
{
    if (own || !(marks = commit_marks(&mark_count))) return;
    uint64_t position = pc.GetXLogInsertRecPtr();
    for (int i = 0; i < mark_count - 1; i++)
    {
        uint64_t free = 0;
        own = &marks[1 + (*pg.MyProcPid + i) % (mark_count - 1)];
        if (__atomic_compare_exchange_n(own, &free, position, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) return;
    }
    __atomic_add_fetch(own = marks, 1, __ATOMIC_SEQ_CST);
}

static void unmark(int code, uintptr_t argument)
{
    (void)code, (void)argument;
    if (own && own == marks) __atomic_sub_fetch(own, 1, __ATOMIC_SEQ_CST);
    else if (own) __atomic_store_n(own, 0, __ATOMIC_SEQ_CST);
    own = NULL;
}

/* A subscription's worker commits prepared transactions without any hook. Its first transaction reads the catalogs. */
static void before_commit(int event, void *argument)
{
    (void)argument;
    if (event != ABI_XACT_EVENT_PRE_COMMIT || stays_marked) return;
    if ((stays_marked = *pc.max_prepared_xacts && pc.IsLogicalWorker())) pg.on_proc_exit(unmark, 0);
    if (stays_marked || pg.GetTopTransactionIdIfAny()) mark();
}

/* Removes the mark. Unlike the callbacks of a transaction, this one runs after the catalogs' invalidations are sent. */
static void after_release(int phase, _Bool is_commit, _Bool is_top, void *argument)
{
    (void)is_commit, (void)argument;
    if (phase == ABI_RESOURCE_RELEASE_LOCKS && is_top && !stays_marked) unmark(0, 0);
}

/* PostgreSQL logs an exclusive lock, but flushes that record only with the commit. So its end is published as if it were a commit's. */
static void note_locks(void)
{
    if (*pc.MyXactFlags & ABI_XACT_FLAGS_ACQUIREDACCESSEXCLUSIVELOCK) note_commit_end(*pc.XactLastRecEnd);
}

/* Notes locks when an object is created, dropped or altered, which DDL does before it scans or rewrites a table. */
static void on_access(int access, uint32_t catalog, uint32_t object, int part, void *argument)
{
    if (access <= ABI_OAT_POST_ALTER) note_locks();
    if (next_access) next_access(access, catalog, object, part, argument);
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *values, void *environment,
                        void *destination, void *completion)
{
    const char *tag = pg.GetCommandTagName(pg.CreateCommandTag(statement));
    if (!strcmp(tag, "COMMIT PREPARED") && !pg.RecoveryInProgress() && !pc.IsSubTransaction()) mark();
    next_utility(statement, text, read_only, context, values, environment, destination, completion);
    note_locks();
}

#define FIND(name) check_symbol(POOLING, &pc.name, #name)

int start_commits(void)
{
    if (!(FIND(MyXactFlags) && FIND(max_prepared_xacts) && FIND(XactLastRecEnd) && FIND(GetXLogInsertRecPtr) && FIND(IsLogicalWorker)
          && FIND(IsSubTransaction) && FIND(RegisterResourceReleaseCallback))) return 0;
    pg.RegisterXactCallback(before_commit, NULL);
    pc.RegisterResourceReleaseCallback(after_release, NULL);
    next_utility = hook_utility(run_utility);
    CHAIN_HOOK(pg.object_access_hook, on_access, next_access);
    return 1;
}
