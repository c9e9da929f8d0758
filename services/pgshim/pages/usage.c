/*
 * Reports the pages in use, so that a new compute can warm its cache. The agent (UsageRing.cs) gets the reads of clients, and the contents
 * of shared buffers, whose pages are seldom read. No process waits, so unread entries can be overwritten.
 */
#include "usage.h"

#include <sys/epoll.h>

#include "../base/checks.h"
#include "../base/postgres_abi.h"
#include "../files/descriptors.h"

#define USAGE_ENTRIES (1 << 17)
#define USAGE_MAX_PAGES 255
#define USAGE_RANDOM 0
#define USAGE_SCAN 1
#define USAGE_BUFFERED 2
#define USAGE_SWEEP_END 3
#define SCAN_STEP 4096      /* a step of a scan goes forward by fewer blocks than this */
#define SCAN_STEPS 3        /* consecutive steps that make a scan */
#define SWEEP_MS 2000       /* between the background writer's reports */
#define SWEEP_BUFFERS 65536 /* in one report */
#define MAX_BACKEND_TYPES 32
#define GLOBAL_TABLESPACE 1664

struct page_tag { uint32_t spc, db, rel, block; };
struct usage_entry { struct page_tag first; uint32_t info; }; /* info, written last: lap of the ring from 1 << 16 | kind << 8 | pages */
struct usage_ring { uint64_t head; struct usage_entry entry[USAGE_ENTRIES] __attribute__((aligned(64))); };

enum process_role { ROLE_OTHER, ROLE_BACKGROUND_WRITER, ROLE_READS_FOR_CLIENTS, ROLE_IO_WORKER };

static struct usage_ring *usage;
static struct { uint32_t next, steps; } scans[MAX_FDS];
static const volatile struct abi_buffer **buffer_descriptors;
static int *buffer_count, *backend_type;
static const char *(*backend_type_name)(int);
static _Bool (*in_maintenance)(void); /* VACUUM, ANALYZE, CREATE INDEX, REINDEX and CLUSTER run as restricted operations */

static int is_backend_type(const char *name)
{
    for (int type = 0; type < MAX_BACKEND_TYPES; type++)
        if (!strcmp(backend_type_name(type), name)) return 1;
    return 0;
}

/* Checks the layouts that this file assumes, and turns reports off if they differ. No buffer has been used yet, so its values are known. */
static void check_usage(void)
{
    const volatile struct abi_buffer *second = *buffer_descriptors + 1;
    int knows_types = is_backend_type("background writer") && is_backend_type("client backend") && is_backend_type("background worker")
        && (pg_major < 18 || is_backend_type("io worker"));
    int knows_layout = second->buf_id == 1 && second->tag.forknum == -1 && second->tag.blkno == UINT32_MAX && second->state == 0;
    if (!check_that(USAGE_REPORTS, knows_layout, "layout of BufferDesc")
        || !check_that(USAGE_REPORTS, knows_types, "list of process types")) usage = NULL;
}

void map_usage(const char *path)
{
    struct stat st;
    void *memory = MAP_FAILED;
    int fd;
    if (!(check_symbol(USAGE_REPORTS, &buffer_descriptors, "BufferDescriptors") && check_symbol(USAGE_REPORTS, &buffer_count, "NBuffers")
          && check_symbol(USAGE_REPORTS, &backend_type, "MyBackendType")
          && check_symbol(USAGE_REPORTS, &backend_type_name, "GetBackendTypeDesc")
          && check_symbol(USAGE_REPORTS, &in_maintenance, "InSecurityRestrictedOperation"))) return;
    if ((fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0)) < 0) return;
    if (sys_fstat(fd, &st) == 0 && st.st_size == sizeof *usage)
        memory = mmap(NULL, sizeof *usage, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (memory != MAP_FAILED) usage = memory, when_memory_is_made(check_usage);
    sys_close(fd);
}

/* Goes by the type's name, because the numbers differ between versions. Autovacuum, base backups and replay read for no client. */
static enum process_role role_named(const char *name)
{
    if (!strcmp(name, "background writer")) return ROLE_BACKGROUND_WRITER;
    if (!strcmp(name, "io worker")) return ROLE_IO_WORKER;
    if (!strcmp(name, "client backend") || !strcmp(name, "background worker")) return ROLE_READS_FOR_CLIENTS;
    return ROLE_OTHER;
}

static enum process_role process_role(void)
{
    static int type = -1;
    static enum process_role role;
    if (!usage) return ROLE_OTHER;
    if (type != *backend_type)
    {
        type = *backend_type;
        role = role_named(backend_type_name(type));
    }
    return role;
}

static void report_usage(uint32_t kind, struct page_tag first, uint32_t pages)
{
    uint64_t at = __atomic_fetch_add(&usage->head, 1, __ATOMIC_RELAXED);
    struct usage_entry *entry = &usage->entry[at % USAGE_ENTRIES];
    entry->first = first;
    __atomic_store_n(&entry->info, (uint32_t) (at / USAGE_ENTRIES + 1) << 16 | kind << 8 | pages, __ATOMIC_RELEASE);
}

/* The first page of a file that tracked_path has accepted; false when it is no main fork. */
static int parse_main_fork(const char *p, struct page_tag *first)
{
    *first = (struct page_tag) { GLOBAL_TABLESPACE, 0, 0, 0 };
    if (p[0] == 'g') p += 6;
    else if (p[0] == 'b') first->spc = ABI_DEFAULTTABLESPACE_OID, p = parse_decimal(p + 5, &first->db);
    else if (!strncmp(p, "pg_tblspc/", 10)) p = parse_decimal(strchr(parse_decimal(p + 10, &first->spc) + 1, '/') + 1, &first->db);
    else return 0;
    p = parse_decimal(p + 1, &first->rel);
    if (*p == '.') p = parse_decimal(p + 1, &first->block);
    first->block *= (1u << 30) / PAGE;
    return *p == 0;
}

void report_read(int fd, off_t off, size_t length)
{
    struct page_tag first;
    uint32_t block = (uint32_t) (off / PAGE), pages = length / PAGE < USAGE_MAX_PAGES ? (uint32_t) (length / PAGE) : USAGE_MAX_PAGES;
    if (pages == 0 || process_role() < ROLE_READS_FOR_CLIENTS || in_maintenance() || is_scratch(fd)
        || !parse_main_fork(fd_paths[fd], &first)) return;
    scans[fd].steps = block - scans[fd].next < SCAN_STEP ? scans[fd].steps + 1 : 0;
    scans[fd].next = block + pages;
    first.block += block;
    /* An I/O worker reads for scans only, and for several at once, so that its blocks have no order. */
    report_usage(pages > 1 || scans[fd].steps >= SCAN_STEPS || process_role() == ROLE_IO_WORKER ? USAGE_SCAN : USAGE_RANDOM, first, pages);
}

/* Reports the next part of shared buffers, without locks: a torn tag costs one needless fetch. Scans leave a usage count of 1. */
static void report_buffers(void)
{
    static int next;
    static int64_t due;
    struct page_tag run = { 0 };
    uint32_t pages = 0;
    if (!*buffer_descriptors || now_ms() < due) return;
    due = now_ms() + SWEEP_MS;
    for (int left = SWEEP_BUFFERS; left > 0 && next < *buffer_count; left--)
    {
        const volatile struct abi_buffer *buffer = *buffer_descriptors + next++;
        struct page_tag tag = { buffer->tag.rlocator.spcOid, buffer->tag.rlocator.dbOid, buffer->tag.rlocator.relNumber,
                                buffer->tag.blkno };
        uint32_t state = buffer->state;
        if (!(state & ABI_BM_VALID) || ABI_BUF_STATE_GET_USAGECOUNT(state) < 2 || buffer->tag.forknum != ABI_MAIN_FORKNUM) continue;
        int continues = tag.block == run.block + pages && tag.rel == run.rel && tag.db == run.db && tag.spc == run.spc;
        if (pages > 0 && (pages == USAGE_MAX_PAGES || !continues))
            report_usage(USAGE_BUFFERED, run, pages), pages = 0;
        if (pages++ == 0) run = tag;
    }
    if (pages > 0) report_usage(USAGE_BUFFERED, run, pages);
    if (next >= *buffer_count) report_usage(USAGE_SWEEP_END, run, 0), next = 0;
}

/* The background writer sleeps here between rounds, for minutes if no buffer is replaced. No commit or client waits for it. */
EXPORT int epoll_wait(int fd, struct epoll_event *events, int most, int wait_ms)
{
    for (int reports = process_role() == ROLE_BACKGROUND_WRITER;; wait_ms -= SWEEP_MS)
    {
        int is_last = !reports || wait_ms <= SWEEP_MS, ready;
        if (reports) report_buffers();
        ready = (int) syscall(SYS_epoll_pwait, fd, events, most, is_last ? wait_ms : SWEEP_MS, NULL, 0);
        if (ready != 0 || is_last) return ready;
    }
}
