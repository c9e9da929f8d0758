/*
 * What pg_stat_activity shows of Redoubt (docs/internals/load-history.md): a read from storage has the wait event PagesFromStorage,
 * and the agent's sampling session has no row, so that nobody counts it as a client or a standby.
 */
#include <stddef.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../base/checks.h"
#include "../base/postgres_abi.h"
#include "activity.h"

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    volatile uint32_t **my_wait_event_info;
    volatile struct abi_backend_status **MyBEEntry;
    const int **MyProcPort; /* a Port begins with its socket */
    uint32_t (*WaitEventExtensionNew)(const char *name);
    void (*DefineCustomBoolVariable)(const char *name, const char *summary, const char *details, _Bool *value, _Bool initial,
                                     int context, int flags, void *check, void (*assign)(_Bool, void *), void *show);
} pg;

static uint32_t page_wait;
static _Bool is_unlisted;

uint32_t begin_page_wait(void)
{
    uint32_t former = page_wait ? **pg.my_wait_event_info : 0;
    if (page_wait) **pg.my_wait_event_info = page_wait;
    return former;
}

void end_page_wait(uint32_t former)
{
    if (page_wait) **pg.my_wait_event_info = former;
}

/* Only the agent reaches the Unix socket. An entry without a PID is what PostgreSQL leaves at a backend's exit. */
static void unlist(_Bool wanted, void *extra)
{
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    (void)extra;
    if (!wanted || !*pg.MyProcPort || !*pg.MyBEEntry || (*pg.MyBEEntry)->st_procpid != getpid()) return;
    if (getsockname(**pg.MyProcPort, (struct sockaddr *) &address, &length) == 0 && address.ss_family == AF_UNIX)
        (*pg.MyBEEntry)->st_procpid = 0;
}

static void define_parameter(void)
{
    pg.DefineCustomBoolVariable("redoubt.unlisted", "Takes the agent's session out of pg_stat_activity.", NULL, &is_unlisted, 0,
                                ABI_PGC_SUSET, ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE | ABI_GUC_DISALLOW_IN_FILE, NULL, unlist, NULL);
}

static void name_wait(void) { page_wait = pg.WaitEventExtensionNew("PagesFromStorage"); }

#define FIND(name) check_symbol(WAIT_NAMES, &pg.name, #name)

void activity_start(void)
{
    if (!(FIND(my_wait_event_info) && FIND(MyBEEntry) && FIND(MyProcPort) && FIND(WaitEventExtensionNew) && FIND(DefineCustomBoolVariable)))
        return;
    when_configured(define_parameter);
    when_memory_is_made(name_wait);
}
