/*
 * Tells a tracing gateway which sampled commits a request has made, and tells the agent that they came through it (decision 0297).
 *
 * The gateway logs in with redoubt.trace_commits, the threshold of CommitSampler.cs. Each commit is reported before the next ReadyForQuery,
 * as the section 't' of a message of the type 'y' (pool/backend.c). Other sessions get no hook.
 */
#include "../../files/log_page.h"
#include "state.h"

#define RANKS (1 << 30)

/* Of one request. A procedure's further commits get no span in the gateway. */
#define MAX_COMMITS 16

static struct __attribute__((packed)) report
{
    char tag;
    uint32_t length;
    uint64_t writer, end;
    uint32_t xid;
} reports[MAX_COMMITS];

static struct abi_comm_methods *plain, methods;
static int setting, threshold, count;
static uint32_t claimed;
static _Bool has_logged_in;

static uint32_t *slot_of(uint32_t xid) { return &log_page->traced[xid % (sizeof log_page->traced / sizeof *log_page->traced)]; }

/* The claim precedes the commit record, so the agent finds it when it reads that record. */
static void claim(uint32_t xid)
{
    if (!xid || (int) (xid * 2654435761u >> 2) >= threshold || !has_logged_in || !session_id || count == MAX_COMMITS) return;
    __atomic_store_n(slot_of(claimed = xid), xid, __ATOMIC_SEQ_CST);
}

static void on_transaction(int event, void *argument)
{
    (void)argument;
    if (event == ABI_XACT_EVENT_PRE_COMMIT) claim(pg.GetTopTransactionIdIfAny());
    else if (claimed && event == ABI_XACT_EVENT_COMMIT)
    {
        uint32_t length = sizeof(struct report) - __builtin_offsetof(struct report, writer);
        reports[count++] = (struct report) { 't', length, log_page->writer, *pg.XactLastCommitEnd, claimed };
        claimed = 0;
    }
    else if (claimed && event == ABI_XACT_EVENT_ABORT)
    {
        __atomic_compare_exchange_n(slot_of(claimed), &claimed, 0, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
        claimed = 0;
    }
}

/* The report waits for ReadyForQuery: inside a commit, a client that does not read would block it while it holds its locks. */
static int put_message(char type, const char *body, size_t length)
{
    if (type == 'Z')
    {
        if (count) plain->putmessage('y', (const char *) reports, (size_t) count * sizeof *reports);
        count = 0;
        has_logged_in = 1;
    }
    return plain->putmessage(type, body, length);
}

/* The gateway sets it before redoubt.pooled, so the pool's hook never sees these reports, and before any option of the client. */
static _Bool check_threshold(int *value, void **extra, int source)
{
    (void)extra;
    if (source != ABI_PGC_S_CLIENT) return !*value;
    if (!*value || plain || !log_page || !*pg.MyProcPort) return 1;
    threshold = *value;
    methods = *(plain = *pg.PqCommMethods);
    methods.putmessage = put_message;
    *pg.PqCommMethods = &methods;
    pg.RegisterXactCallback(on_transaction, NULL);
    return 1;
}

void start_traces(void)
{
    pg.DefineCustomIntVariable("redoubt.trace_commits", "Reports sampled commits to the gateway.", NULL, &setting, 0, 0, RANKS,
                               ABI_PGC_BACKEND, ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE | ABI_GUC_DISALLOW_IN_FILE, check_threshold,
                               NULL, NULL);
}
