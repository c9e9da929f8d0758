/*
 * Commits overlap their quorum rounds (docs/decisions/0214). XLogWrite syncs with WALWriteLock held, so one flush at a time would wait
 * for the quorum. Here a sync gives the lock up while it waits.
 *
 * PostgreSQL's shared write and flush positions stay where they are meanwhile. The next flush therefore writes the same pages again, and
 * only what the file lacks is written. When XLogWrite goes on, it publishes its process's copy of the write position as both positions.
 * That copy is replaced first, through GetXLogWriteRecPtr, by an LSN that is durable and not behind the shared one.
 *
 * So the write position never goes back, and the flush position is never ahead of the quorum. A flush that reaches the last page of a WAL
 * file keeps the lock: XLogWrite then has work to do once for the file, in the middle of its loop.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

#include "../base/checks.h"
#include "../base/postgres_abi.h"
#include "overlap.h"

#define MAX_INDIVIDUAL_LOCKS 256
#define FIND(name) check_symbol(COMMIT_OVERLAP, &pg.name, #name)

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    struct abi_lock **MainLWLockArray;
    int *XLOGbuffers, *CommitDelay;
    uint32_t **my_wait_event_info;
    const char *(*pgstat_get_wait_event)(uint32_t info);
    const char *(*GetLWLockIdentifier)(uint32_t class_id, uint16_t tranche);
    _Bool (*LWLockAcquire)(struct abi_lock *, int mode), (*LWLockHeldByMeInMode)(struct abi_lock *, int mode);
    void (*LWLockRelease)(struct abi_lock *);
    void *(*ShmemInitStruct)(const char *name, size_t size, _Bool *found);
    size_t (*XLOGShmemSize)(void);
    uint64_t (*GetXLogWriteRecPtr)(void), (*GetFlushRecPtr)(uint32_t *timeline);
} pg;

/* Shared by the server's processes, under WALWriteLock. */
static struct flushes
{
    uint64_t final;             /* the files have all WAL before this LSN, as it will stay */
    uint64_t published;         /* what the last overlapped flush left XLogWrite to publish */
    uint32_t waiting;           /* flushes that have given the lock up */
    uint32_t is_off;
} *flushes;

/* NULL: every flush keeps the lock. */
static struct abi_lock *write_lock;
static struct abi_wal_positions *positions;

/* For this process's write: all insertions before `inserted` had ended when it began, and it makes the file final up to `will_be_final`. */
static uint64_t inserted, will_be_final;

static uint64_t read_position(const uint64_t *position) { return __atomic_load_n(position, __ATOMIC_ACQUIRE); }

static int holds_lock(void) { return write_lock && pg.LWLockHeldByMeInMode(write_lock, ABI_LW_EXCLUSIVE); }

size_t overlap_skip(uint64_t at, size_t length, int vectors)
{
    uint64_t end = at + length, final_pages;
    will_be_final = 0;
    if (!holds_lock()) return 0;

    /* If the write position had gone back, PostgreSQL would write WAL buffers again that may hold other pages by now. */
    check_that(ESSENTIAL, read_position(&positions->logWriteResult) >= flushes->published, "write position after a flush");

    /*
     * A write that begins within a page continues a short write. The start of that page was copied earlier, so `inserted` keeps its value.
     */
    if (at % ABI_BLCKSZ == 0) inserted = read_position(&positions->logInsertResult);
    flushes->is_off = flushes->is_off
        || !check_that(COMMIT_OVERLAP, vectors == 1 && inserted + ABI_BLCKSZ > end && inserted >= flushes->final, "write of WAL");
    if (flushes->is_off) return 0;

    will_be_final = inserted < end ? inserted : end;
    if (will_be_final <= flushes->final) return length;
    final_pages = flushes->final / ABI_BLCKSZ * ABI_BLCKSZ;
    return final_pages > at ? (size_t) (final_pages - at) : 0;
}

uint64_t overlap_written(void)
{
    if (will_be_final && will_be_final > flushes->final) flushes->final = will_be_final;
    return will_be_final;
}

uint64_t overlap_release(uint64_t written_end)
{
    uint64_t written, end;
    if (!holds_lock() || flushes->is_off) return 0;
    written = read_position(&positions->logWriteResult);

    /* A flush that has reached the end of a WAL file keeps the lock. */
    if (written_end / ABI_DEFAULT_XLOG_SEG_SIZE != written / ABI_DEFAULT_XLOG_SEG_SIZE) return 0;

    /* This is at least what XLogWrite was asked for, because its callers wait for those insertions before they take the lock. */
    end = flushes->final > written ? flushes->final : written;
    flushes->waiting++;
    pg.LWLockRelease(write_lock);
    return end;
}

void overlap_resume(uint64_t durable, int (*sync)(void))
{
    uint64_t written;
    uint32_t event = **pg.my_wait_event_info;
    pg.LWLockAcquire(write_lock, ABI_LW_EXCLUSIVE);
    **pg.my_wait_event_info = event; /* a wait for the lock has cleared it, and the sync below may take as long as a quorum is away */
    flushes->waiting--;
    written = read_position(&positions->logWriteResult);

    /* A process that found the WAL buffers full has written further without a flush, and XLogWrite will call all of it flushed. */
    if (written > durable && written > read_position(&positions->logFlushResult)) sync();
    if (written < durable) __atomic_store_n(&positions->logWriteResult, durable, __ATOMIC_RELEASE);
    flushes->published = pg.GetXLogWriteRecPtr();
}

/*
 * Whether this is the pause of commit_delay, and can be left out. That pause holds the lock, which each waiting flush needs twice, and the
 * agent gathers their WAL anyway. The pause of a spinlock, which has a wait event of its own, must stay: PostgreSQL panics after a number
 * of them.
 */
static int is_needless(const struct timespec *pause)
{
    const char *event;
    if (!holds_lock() || flushes->waiting == 0 || pause->tv_sec != 0 || pause->tv_nsec != *pg.CommitDelay * 1000L) return 0;
    event = pg.pgstat_get_wait_event(**pg.my_wait_event_info);
    return !event || !strcmp(event, "CommitDelay");
}

__attribute__((visibility("default"))) int nanosleep(const struct timespec *pause, struct timespec *rest)
{
    int error = is_needless(pause) ? 0 : clock_nanosleep(CLOCK_REALTIME, 0, pause, rest);
    if (error) errno = error;
    return error ? -1 : 0;
}

/* ---- what is assumed ---- */

static struct abi_lock *find_write_lock(void)
{
    struct abi_lock *locks = *pg.MainLWLockArray;
    for (uint16_t i = 0; i < MAX_INDIVIDUAL_LOCKS && locks[i].tranche == i; i++)
    {
        const char *name = pg.GetLWLockIdentifier(ABI_PG_WAIT_LWLOCK, i); /* NULL for a number that is no longer used */
        if (name && !strcmp(name, "WALWrite")) return &locks[i];
    }
    return NULL;
}

/*
 * Finds the WAL positions in XLogCtlData, which no header describes. Nobody uses them yet, so the offset is verified by storing test values
 * there and asking PostgreSQL's functions for them.
 */
static struct abi_wal_positions *find_positions(void)
{
    _Bool found = 0;
    char *control = pg.ShmemInitStruct("XLOG Ctl", pg_major < 19 ? pg.XLOGShmemSize() : ABI_SHMEM_ATTACH_UNKNOWN_SIZE, &found);
    struct abi_wal_positions *p = (struct abi_wal_positions *) (control + ABI_WAL_POSITIONS_AT(pg_major));
    int agrees;
    if (!found || p->XLogCacheBlck != *pg.XLOGbuffers - 1 || p->logInsertResult || p->logWriteResult || p->logFlushResult) return NULL;
    p->logWriteResult = 2, p->logFlushResult = 1;
    agrees = pg.GetXLogWriteRecPtr() == 2 && pg.GetFlushRecPtr(NULL) == 1;
    p->logWriteResult = p->logFlushResult = 0;
    return pg.GetXLogWriteRecPtr() == 0 && agrees ? p : NULL;
}

static void check_memory(void)
{
    struct abi_lock *lock = find_write_lock();
    write_lock = NULL;
    memset(flushes, 0, sizeof *flushes);

    /* With assertions, GetFlushRecPtr refuses to answer before the end of recovery. */
    if ((pg_major >= 19 || FIND(XLOGShmemSize))
        && check_that(COMMIT_OVERLAP, has_setting("debug_assertions", "off"), "debug_assertions")
        && check_that(COMMIT_OVERLAP, lock != NULL, "layout of WALWriteLock")
        && check_that(COMMIT_OVERLAP, (positions = find_positions()) != NULL, "layout of XLogCtlData")) write_lock = lock;
}

void overlap_start(void)
{
    if (!(FIND(MainLWLockArray) && FIND(XLOGbuffers) && FIND(GetLWLockIdentifier) && FIND(LWLockAcquire) && FIND(LWLockRelease)
          && FIND(LWLockHeldByMeInMode) && FIND(ShmemInitStruct) && FIND(GetXLogWriteRecPtr) && FIND(GetFlushRecPtr)
          && FIND(CommitDelay) && FIND(my_wait_event_info) && FIND(pgstat_get_wait_event))) return;
    flushes = mmap(NULL, sizeof *flushes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (check_that(COMMIT_OVERLAP, flushes != MAP_FAILED, "lack of shared memory")) when_memory_is_made(check_memory);
}
