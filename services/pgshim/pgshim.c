/*
 * pgshim: loaded into a stock PostgreSQL with LD_PRELOAD, it makes a hole in a local file mean "this page lives in storage", and
 * a flush of the log mean "this log is on a write quorum".
 *
 *   read of a tracked file -> 8 KiB page all zero? -> in a hole (SEEK_DATA)? -> ask the agent -> write into the file -> return
 *   write of a log file    -> wake the agent, which reads and ships what is new
 *   sync of a log file     -> wait until all log that was in the files is on a write quorum; every other sync returns at once
 *
 * And shared memory ends with its server: stock PostgreSQL finds what a killed life left through its data directory, which is made anew here.
 * And initdb, which looks its user up by name, runs as a user that has none. And a tablespace is a folder of the data directory.
 * And a backend closes its client's connection with a FIN, not with a reset (end_connection).
 *
 * Tracked: relation files (base/N/N, global/N, pg_tblspc/N/PG_x/N/N; every fork and .N segment) and the files of pg_xact,
 * pg_multixact/offsets, pg_multixact/members, pg_commit_ts; and where the disk is a cache, temporary files and relations (tN_N), whose holes are pages that the agent
 * has sent away because there was no room. Everything else passes through.
 *
 * Safety rules kept here:
 *  - A hole is a page that nobody touched since the bootstrap. So PostgreSQL may never make one: a write beyond the end of a
 *    file first fills the gap with real zeros, fallocate and a growing ftruncate write zeros.
 *  - No answer is never a zero page: the read waits, then fails with EIO and one line on stderr. A session that is cancelled or terminated meanwhile
 *    does not wait on: PostgreSQL says so itself where it may stop, and elsewhere the read fails with EIO; but never in a critical section.
 *  - A fetched page goes into the file only where there is still a hole inside the file, under the lock that every write,
 *    extension and truncation of that file takes: an older page never lands on a newer one, nor beyond a truncation.
 *  - Zeros that were read where there is data by the time one looks are read again: somebody else has put the page there in between.
 *  - Who asks for the holes of a tracked file (cp) hears of none, and who reads one through stdio (pg_read_binary_file) reads it through here.
 *
 *  - A sync of a log file never fails (PostgreSQL would panic) and never returns early: neither for a signal, nor for an agent that
 *    has gone, nor for one that is fenced. Who waits there can be killed, and nothing else.
 *  - Log from before the bootstrap is not in the log files: a read of it gets what the agent has put beside them, or fails; never zeros.
 *  - While storage is nearly full, relations that are large already do not grow: ENOSPC, which PostgreSQL takes for a full disk and ends the
 *    statement. What makes room again gets through: TRUNCATE and VACUUM make small files, DELETE and DROP write into pages that exist.
 *  - The agent makes pages holes again that may go, because the disk is a cache (struct cache_page). It holds the file's lock and counts before and after, as does who
 *    puts a page there: a read during which a count moved is made again under the lock, so that no page comes half as data and half as zeros. A page that was asked
 *    for before pages went is not put into the file after, because it may have been changed and evicted in between.
 *  - A full cache is no fault of who reads: the page is not kept. Who makes a relation or a temporary file longer waits for the agent to make room, and gets ENOSPC when
 *    it cannot. A write of the log, and who replays it, waits on: an error there would end the server.
 *  - Nothing is sent to a client when storage has not confirmed this primary for too long: somebody else may have the volume.
 *  - While the agent keeps a file pgshim.closed in its folder of memory, no TCP client gets a session: it is told SQLSTATE 57P03.
 *  - What replication slots are stands in small files of which the log knows nothing. Each goes into the log too, and is on a write quorum before PostgreSQL
 *    hears that it is saved (struct kept_file).
 *  - A replica skips records of pages that it does not hold (skip.c). A page that was asked for before one of its records was skipped is not put into the file after.
 *  - A branch or a restored copy connects to no other server until a superuser allows it (outbound.c).
 *  - What is assumed of PostgreSQL is checked (checks.c): the server stops, or says which feature is off.
 *  - A standby never becomes a primary by itself (pg_promote(), pg_ctl promote): what it wrote then would be on its own disk alone.
 *
 * Environment, copied when the program starts (PostgreSQL overwrites it later for process titles):
 *   REDOUBT_SHIM_SOCKET      unix socket of the agent; missing or empty: the shim does nothing
 *   REDOUBT_SHIM_LOCKS       file of 64-byte lock slots shared with the agent; missing: anonymous memory of this process tree
 *   REDOUBT_SHIM_LOG         file of one 4 KiB page shared with the agent (struct log_page); missing: syncs of the log wait for nothing
 *   REDOUBT_SHIM_CACHE       file shared with the agent (struct cache_page); missing: the disk is never full and nothing is evicted
 *   REDOUBT_SHIM_USAGE       file shared with the agent (struct usage_ring); missing: the use of pages is not reported
 *   REDOUBT_SHIM_MARKS       file shared with a replica's agent (struct marks in skip.h); missing: every record is replayed
 *   REDOUBT_SHIM_WAL_SOCKET  unix socket at which a reader's agent gives WAL to decoders (decoder.c); missing: they read the log files
 *   REDOUBT_SHIM_WAL_FROM    LSN, in decimal, from which on the log files of that reader are the volume's
 *   REDOUBT_SHIM_MEMORY      folder of the agent for POSIX shared memory, which goes with it; missing: where libc puts it
 *   REDOUBT_SHIM_NO_ROOM     what error messages say for ENOSPC while storage lets no relation grow; missing: what libc says
 *   REDOUBT_SHIM_DATA        the data directory, for programs that PostgreSQL starts; missing: they must work in it
 *   REDOUBT_SHIM_TIMEOUT_MS  how long a read waits for the agent (default 30000)
 *
 * Protocol, little-endian: { u32 0x47504452, u16 op (1 get, 2 prefetch without reply), u16 path length, u32 first block of
 * that file, u32 blocks (1..32), path relative to the data directory } -> { u32 status (0 or an errno), u16 blocks, u16 flags (1: do not keep them), pages }.
 * EINVAL, ENOENT and ESTALE are final. EALREADY says that the agent was putting the first page into the file, which is to be read again. After any other
 * status the request is repeated until the timeout.
 *
 * Log: pg_wal/TTTTTTTTXXXXXXXXYYYYYYYY, files of 16 MiB. After each write the end of what was written goes to log_page.written_end,
 * then log_page.writes counts on, and the agent is woken if it sleeps. It answers with log_page.durable: the newest count of writes
 * whose whole records are all on a write quorum. A sync waits until that has reached the count it found when it was called.
 *
 * Lock of a file: slot mix(st_ino) & (slots - 1), slots = largest power of two of 64-byte slots in the lock file. Its first
 * u32: 0 free, else the owner's pid, bit 31 set when somebody waits in futex(FUTEX_WAIT). The lock of a dead owner is taken. At 8: inode, offset and
 * length of what is being written. At 32: the same of a dead owner; inode all ones when there was more than one.
 *
 * Plain system calls, no allocation, no threads. A page that is not zero costs one 64-bit compare.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ipc.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/checks.h"
#include "base/postgres_abi.h"
#include "libc/outbound.h"
#include "pages/activity.h"
#include "pages/skip.h"
#include "sessions/session.h"
#include "wal/custom_wal.h"
#include "wal/decoder.h"
#include "wal/overlap.h"

/* The shim runs in images that are older than the one it is compiled on: glibc 2.34 gave dlsym, and 2.33 fstat, a new version. */
#if defined(__x86_64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.2.5");
#elif defined(__aarch64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.17");
#endif

#define PAGE 8192
#define MAX_BLOCKS 32           /* blocks of one request */
#define MAX_FDS 65536
#define MAX_PATH_LEN 128        /* parallel hash joins in a tablespace have the longest */
#define SLOT 64
#define MAGIC 0x47504452u
#define OP_GET 1
#define OP_PREFETCH 2
#define WAITERS 0x80000000u
#define SMALL_RELATION (1 << 20)
#define LOOK_UP_MS 100          /* who waits for a page looks so often whether it shall stop */
#define LOG_FILE_SIZE 16777216
#define TRACKED_PAGES 1         /* values of tracked[] */
#define TRACKED_LOG 2
#define TRACKED_SCRATCH 3       /* temporary files and relations: pages too, of which the log knows nothing */
#define CUTS 64
#define PLACERS 0x0F            /* in cache_entry.placed: how many put pages there now; the bits above count on */
#define PLACING_BEGINS 0x11
#define PLACING_ENDS 0x0F
#define READ_AGAIN 1            /* results of fetch */
#define NOT_TO_KEEP 2
#define GROWS_BY (1 << 20)
#define CHUNK (16 * PAGE)       /* what is remembered of use and eviction is of so many bytes together */
#define ROOM_WAIT_MS 60000      /* the agent says earlier when there is none to be had */
#define INHERITED_FDS 64        /* among them a program looks for files that its shell has opened for it */
#define EARLIER_WAIT_MS 60000
#define QUOTE(x) #x
#define TEXT_OF(macro) QUOTE(macro)
#define EXPORT __attribute__((visibility("default")))

struct request { uint32_t magic; uint16_t op, path_length; uint32_t first_block, count; };
struct reply { uint32_t status; uint16_t count, flags; };

/* Shared with the agent; the two sides' words are in cache lines of their own. */
struct log_page
{
    uint32_t magic, version;                                /* by the agent: LOG_MAGIC, 1 */
    uint32_t writes __attribute__((aligned(64)));           /* by writers of the log; the agent sleeps on it */
    uint32_t agent_sleeps;
    uint64_t written_end;                                   /* LSN */
    uint32_t durable __attribute__((aligned(64)));          /* by the agent; syncs sleep on it */
    uint32_t sleepers;                                      /* syncs that may sleep */
    uint32_t overlaps;                                      /* by the agent: a flush gives WALWriteLock up while it waits (overlap.c) */
    uint64_t lease_ms __attribute__((aligned(64)));         /* by the agent: CLOCK_BOOTTIME until which clients may be answered */
    uint64_t first;                                         /* by the agent: LSN of the first page of the log that is in the files */
    uint32_t no_room;                                       /* by the agent: storage is nearly full, relations do not grow */
    uint32_t not_kept;                                      /* by readers: pages that were fetched and could not be put into their file */
    uint32_t earlier_comes;                                 /* by the agent: it is still putting log from before the first page there */
    uint64_t commit_end __attribute__((aligned(64)));       /* by backends: end of the newest commit, set before its client hears of it */
    uint64_t of_agent[255];
    uint64_t commit_marks[224];                             /* by backends: session_commits.c */
};
#define LOG_MAGIC 0x474C4452u

/* Shared with the agent too: what the data directory may still take, for each chunk of a file when it was used and how often it was evicted, and up to where the log says that
 * a file was cut. */
struct cache_entry { uint32_t used; uint16_t punched, placed; }; /* used: tick << 8 | in how many ticks; punched is odd while pages go; placed: see count_placing */
struct cache_page
{
    uint32_t magic, version, entries, tick;                 /* by the agent: CACHE_MAGIC, 3, a power of two, its clock */
    int64_t room __attribute__((aligned(64)));              /* bytes; taken here, given by the agent */
    int64_t low;                                            /* by the agent: below it wants to be woken */
    uint64_t reads;                                         /* pages that were read */
    uint32_t wanted __attribute__((aligned(64)));           /* by who takes room; the agent sleeps on it */
    uint32_t agent_sleeps;
    uint32_t measured __attribute__((aligned(64)));         /* by the agent, each time it has looked at the files, or made room; who waits for room sleeps on it */
    uint32_t full;                                          /* by the agent: nothing more can go */
    uint64_t log_gone;                                      /* by the agent: log before this LSN may lack in its files; under the file's lock it does or does not */
    uint64_t cut[CUTS] __attribute__((aligned(64)));        /* LSNs, by inode: before one is read at, storage has what was cut off, and pages of zeros stay */
    struct cache_entry entry[] __attribute__((aligned(64)));
};
#define CACHE_MAGIC 0x43434452u

/* Data of a record XLOG_NOOP, which PostgreSQL skips: then path and contents follow. Storage keeps the file as it keeps pg_filenode.map. */
struct kept_file { char magic[8]; uint16_t exists, path_length; uint32_t length; };
#define KEPT_MAGIC "RDBTFILE"

static int active;
static char socket_path[sizeof ((struct sockaddr_un *) 0)->sun_path];
static int timeout_ms = 30000;
static char memory_folder[128];
static char no_room_text[128];
static char *slots;
static uint64_t slot_mask;
static struct log_page *log_page;
static struct cache_page *cache;
static uint64_t inodes[MAX_FDS];
static uint8_t tracked[MAX_FDS];
static char paths[MAX_FDS][MAX_PATH_LEN];
static char zeros[65536] __attribute__((aligned(4096)));

/* The agent's connection of this process; a forked child makes its own. */
static int agent_fd = -1;
static pid_t agent_owner;

/* The client's socket, once this backend has sent something on it. */
static int client_fd = -1;
static pid_t client_owner;

/* ---- system calls, so that nothing here comes back through the names interposed below ---- */

static int sys_openat(int dir, const char *path, int flags, mode_t mode) { return (int) syscall(SYS_openat, dir, path, flags, mode); }
static int sys_close(int fd) { return (int) syscall(SYS_close, fd); }
static ssize_t sys_read(int fd, void *buf, size_t n) { return syscall(SYS_read, fd, buf, n); }
static ssize_t sys_write(int fd, const void *buf, size_t n) { return syscall(SYS_write, fd, buf, n); }
static ssize_t sys_pread(int fd, void *buf, size_t n, off_t off) { return syscall(SYS_pread64, fd, buf, n, off); }
static ssize_t sys_pwrite(int fd, const void *buf, size_t n, off_t off) { return syscall(SYS_pwrite64, fd, buf, n, off); }
static ssize_t sys_preadv(int fd, const struct iovec *iov, int n, off_t off) { return syscall(SYS_preadv, fd, iov, n, off, 0); }
static ssize_t sys_pwritev(int fd, const struct iovec *iov, int n, off_t off) { return syscall(SYS_pwritev, fd, iov, n, off, 0); }

static int sys_fstat(int fd, struct stat *st) { return (int) syscall(SYS_fstat, fd, st); }

static off_t sys_lseek(int fd, off_t off, int whence) { return syscall(SYS_lseek, fd, off, whence); }

static ssize_t sys_send(int fd, const void *buf, size_t n, int flags) { return syscall(SYS_sendto, fd, buf, n, flags, NULL, 0); }

static int64_t now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t) t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* ---- which files ---- */

static const char *digits(const char *p)
{
    if (*p < '0' || *p > '9') return NULL;
    while (*p >= '0' && *p <= '9') p++;
    return p;
}

static int is_relation_name(const char *p)
{
    if (!(p = digits(p))) return 0;
    if (!strncmp(p, "_fsm", 4)) p += 4;
    else if (!strncmp(p, "_vm", 3)) p += 3;
    else if (!strncmp(p, "_init", 5)) p += 5;
    if (*p == '.') p = digits(p + 1);
    return p && *p == 0;
}

static int is_slru_name(const char *p)
{
    size_t n = strlen(p);
    return n >= 4 && n <= 15 && strspn(p, "0123456789ABCDEF") == n;
}

/* The path relative to the data directory, NULL when it is none. PostgreSQL works in that directory and names its files relative to it; an absolute name
 * may still mean one. */
static const char *relative_path(const char *p)
{
    char cwd[4096];
    size_t n;
    if (p[0] == '.' && p[1] == '/') p += 2;
    if (p[0] != '/') return p;
    if (!getcwd(cwd, sizeof cwd)) return NULL;
    n = strlen(cwd);
    return strncmp(p, cwd, n) || p[n] != '/' ? NULL : p + n + 1;
}

/* A relative path when it names a file whose holes are pages, else NULL. */
static const char *tracked_path(const char *p)
{
    const char *q;
    if (!strncmp(p, "base/", 5)) return (q = digits(p + 5)) && *q == '/' && is_relation_name(q + 1) ? p : NULL;
    if (!strncmp(p, "global/", 7)) return is_relation_name(p + 7) ? p : NULL;
    if (p[0] != 'p' || p[1] != 'g' || p[2] != '_') return NULL;
    if (!strncmp(p, "pg_tblspc/", 10))
    {
        if (!(q = digits(p + 10)) || strncmp(q, "/PG_", 4) || !(q = strchr(q + 1, '/')) || !(q = digits(q + 1))) return NULL;
        return *q == '/' && is_relation_name(q + 1) ? p : NULL;
    }
    if (!strncmp(p, "pg_xact/", 8)) return is_slru_name(p + 8) ? p : NULL;
    if (!strncmp(p, "pg_multixact/offsets/", 21)) return is_slru_name(p + 21) ? p : NULL;
    if (!strncmp(p, "pg_multixact/members/", 21)) return is_slru_name(p + 21) ? p : NULL;
    if (!strncmp(p, "pg_commit_ts/", 13)) return is_slru_name(p + 13) ? p : NULL;
    return NULL;
}

static inline int is_tracked(int fd) { return (unsigned) fd < MAX_FDS && (tracked[fd] == TRACKED_PAGES || tracked[fd] == TRACKED_SCRATCH); }

static inline int is_scratch(int fd) { return (unsigned) fd < MAX_FDS && tracked[fd] == TRACKED_SCRATCH; }

static inline int is_log(int fd) { return (unsigned) fd < MAX_FDS && tracked[fd] == TRACKED_LOG; }

static int hex_digits(const char *p, int n, uint64_t *value)
{
    for (*value = 0; n > 0; n--, p++)
    {
        int digit = *p >= '0' && *p <= '9' ? *p - '0' : *p >= 'A' && *p <= 'F' ? *p - 'A' + 10 : -1;
        if (digit < 0) return 0;
        *value = *value << 4 | (uint64_t) digit;
    }
    return 1;
}

/* The LSN of the first byte of the log file that a relative path names: 0 when it names none. No log file begins at 0. */
static uint64_t log_file_start(const char *p)
{
    uint64_t timeline, high, low;
    if (strncmp(p, "pg_wal/", 7) || strlen(p) != 7 + 24) return 0;
    if (!hex_digits(p + 7, 8, &timeline) || !hex_digits(p + 15, 8, &high) || !hex_digits(p + 23, 8, &low)) return 0;
    return high << 32 | low * LOG_FILE_SIZE;
}

/* base/pgsql_tmp/…, base/5/t3_16400, and the same in a tablespace. */
static int is_scratch_path(const char *p)
{
    const char *name = strrchr(p, '/');
    if (strncmp(p, "base/", 5) && strncmp(p, "pg_tblspc/", 10)) return 0;
    return strstr(p, "/pgsql_tmp") != NULL || (name[1] == 't' && digits(name + 2));
}

static pid_t *postmaster_pid;
static char data_folder[4096];

/* What an open file is called within the data directory; NULL when it is elsewhere. */
static const char *path_of(int fd, char *path, size_t room)
{
    char name[32];
    size_t n = strlen(data_folder);
    int saved = errno;
    ssize_t length;
    snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    length = readlink(name, path, room - 1);
    errno = saved;
    if (length <= 0) return NULL;
    path[length] = 0;
    return strncmp(path, data_folder, n) || path[n] != '/' ? NULL : path + n + 1;
}

/* Remembers an opened file; a file that must be tracked but cannot be is closed and refused. A program that PostgreSQL started may have gone to another folder,
 * name files by a folder that it has open, or have got them from its shell. */
static int remember(int fd, const char *path)
{
    char opened[4096];
    const char *rel;
    uint64_t start = 0;
    int kind = TRACKED_PAGES;
    if (fd < 0 || !active) return fd;
    if ((unsigned) fd < MAX_FDS) tracked[fd] = 0;
    path = relative_path(path);
    if (!postmaster_pid && *data_folder && !(path && tracked_path(path)))
        path = path_of(fd, opened, sizeof opened);
    if (!path) return fd;
    rel = tracked_path(path);
    if ((log_page || cache) && !rel && (start = log_file_start(path)) != 0) rel = path, kind = TRACKED_LOG;
    if (cache && !rel && (is_scratch_path(path) || wal_is_spill_path(path))) rel = path, kind = TRACKED_SCRATCH;
    if (!rel) return fd;
    if (fd >= MAX_FDS || (!start && strlen(rel) >= MAX_PATH_LEN))
    {
        sys_close(fd);
        dprintf(2, "pgshim: cannot follow %s: %s\n", rel, fd >= MAX_FDS ? "file descriptor too high" : "name too long");
        errno = fd >= MAX_FDS ? EMFILE : ENAMETOOLONG;
        return -1;
    }
    if (start) memcpy(paths[fd], &start, sizeof start);
    else strcpy(paths[fd], rel);
    if (cache && !start)
    {
        struct stat st;
        if (sys_fstat(fd, &st) != 0) { sys_close(fd); return -1; }
        inodes[fd] = st.st_ino;
    }
    tracked[fd] = (uint8_t) kind;
    return fd;
}

static int remember_copy(int from, int to)
{
    if (to < 0 || !active || to == from) return to;
    if ((unsigned) to < MAX_FDS) tracked[to] = 0;
    if (!is_log(from)) return is_tracked(from) ? remember(to, paths[from]) : to;
    if (to >= MAX_FDS) { sys_close(to); errno = EMFILE; return -1; }
    memcpy(paths[to], paths[from], sizeof (uint64_t));
    tracked[to] = TRACKED_LOG;
    return to;
}

/* ---- where the log is ---- */

/* PostgreSQL's (xlogutils.h, xlog.h, xlogrecovery.h). */
static volatile char *in_recovery;
static void *volatile *client;                              /* MyProcPort (miscadmin.h): not null in a process that serves one */
static uint64_t (*log_position)(void), (*replay_position)(uint32_t *);

/* True in the process that replays the log. */
static int replays(void) { return in_recovery && *in_recovery; }

/* ---- the lock of a file ---- */

static uint64_t mix(uint64_t h)
{
    h = (h ^ (h >> 33)) * 0xff51afd7ed558ccdULL;
    h = (h ^ (h >> 33)) * 0xc4ceb9fe1a85ec53ULL;
    return h ^ (h >> 33);
}

static uint32_t *lock_of(int fd, struct stat *st)
{
    if (sys_fstat(fd, st) != 0) return NULL;
    return shim_lock_of(st->st_ino);
}

/* The lock was a dead owner's: the next life must still learn which pages may be half written. */
static void keep_range_of_dead(uint32_t *word)
{
    volatile uint64_t *slot = (volatile uint64_t *) word;
    slot[5] = slot[2], slot[6] = slot[3], slot[4] = slot[4] ? UINT64_MAX : slot[1];
}

static void lock_slow(uint32_t *word, uint32_t me)
{
    for (;;)
    {
        struct timespec wait = { 0, 100 * 1000000 };
        uint32_t seen = __atomic_load_n(word, __ATOMIC_RELAXED);
        if (seen == 0)
        {
            /* Others may wait too: keep the flag, at worst one needless wake. */
            if (__atomic_compare_exchange_n(word, &seen, me | WAITERS, 0, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) return;
            continue;
        }
        if (!(seen & WAITERS) && !__atomic_compare_exchange_n(word, &seen, seen | WAITERS, 0, __ATOMIC_RELAXED, __ATOMIC_RELAXED)) continue;
        seen |= WAITERS;
        if (syscall(SYS_futex, word, FUTEX_WAIT, seen, &wait, NULL, 0) != 0 && errno == ETIMEDOUT
            && kill((pid_t) (seen & ~WAITERS), 0) != 0 && errno == ESRCH
            && __atomic_compare_exchange_n(word, &seen, me | WAITERS, 0, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED))
        {
            keep_range_of_dead(word);
            return;
        }
    }
}

static void lock(uint32_t *word)
{
    uint32_t me = (uint32_t) getpid(), expected = 0;
    for (int spin = 0; spin < 64; spin++, expected = 0)
        if (__atomic_compare_exchange_n(word, &expected, me, 0, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) return;
    lock_slow(word, me);
}

/* A relation's file becomes shorter, which the log says already. Its lock is held. */
static void say_cut(uint64_t inode)
{
    uint64_t *word, seen, at = UINT64_MAX;
    if (!cache) return;
    if (log_position && replay_position) at = replays() ? replay_position(NULL) : log_position();
    word = &cache->cut[mix(inode) & (CUTS - 1)];
    seen = __atomic_load_n(word, __ATOMIC_RELAXED);
    while (seen < at && !__atomic_compare_exchange_n(word, &seen, at, 0, __ATOMIC_RELEASE, __ATOMIC_RELAXED)) { }
}

/* What is written under the lock: who finds it taken by a dead process must take these pages for half written. */
static void say_range(uint32_t *word, uint64_t inode, off_t off, size_t length)
{
    volatile uint64_t *slot = (volatile uint64_t *) word;
    slot[1] = inode, slot[2] = (uint64_t) off, slot[3] = length;
}

static void unlock(uint32_t *word)
{
    int saved = errno;
    if (__atomic_exchange_n(word, 0, __ATOMIC_RELEASE) & WAITERS) syscall(SYS_futex, word, FUTEX_WAKE, 1, NULL, NULL, 0);
    errno = saved;
}

uint64_t shim_mix(uint64_t h) { return mix(h); }
uint32_t *shim_lock_of(uint64_t inode) { return (uint32_t *) (slots + (mix(inode) & slot_mask) * SLOT); }
void shim_lock(uint32_t *word) { lock(word); }
void shim_unlock(uint32_t *word) { unlock(word); }

/* ---- the cache ---- */

static int is_interrupted(const char *path, int64_t since);
static void obey_interrupt(void);

static struct cache_entry *entry_of(int fd, off_t chunk) { return &cache->entry[mix(inodes[fd] ^ ((uint64_t) chunk * 0x9E3779B97F4A7C15ULL)) & (cache->entries - 1)]; }

/* These bytes are used now. Who puts pages into the file says so under its lock, so that the agent does not take the chunk for empty. */
static void touch(int fd, off_t off, size_t length)
{
    uint32_t tick;
    if (!cache || length == 0) return;
    tick = __atomic_load_n(&cache->tick, __ATOMIC_RELAXED);
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++)
    {
        struct cache_entry *entry = entry_of(fd, chunk);
        uint32_t seen = __atomic_load_n(&entry->used, __ATOMIC_RELAXED), times = seen & 255;
        if (seen >> 8 != tick) __atomic_store_n(&entry->used, tick << 8 | (times < 255 ? times + 1 : times), __ATOMIC_RELAXED);
    }
}

/* Changes when pages among these bytes begin or cease to go, and when a record of theirs is skipped. */
static uint32_t punched(int fd, off_t off, size_t length)
{
    uint32_t sum = marks_sum(paths[fd], off, length);
    if (!cache || length == 0) return sum;
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++) sum += __atomic_load_n(&entry_of(fd, chunk)->punched, __ATOMIC_ACQUIRE);
    return sum;
}

/* The same of pages that go or come; *busy when some are just doing so. */
static uint32_t moved(int fd, off_t off, size_t length, int *busy)
{
    uint32_t sum = 0;
    if (!cache || length == 0) return 0;
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++)
    {
        struct cache_entry *entry = entry_of(fd, chunk);
        uint32_t gone = __atomic_load_n(&entry->punched, __ATOMIC_ACQUIRE), come = __atomic_load_n(&entry->placed, __ATOMIC_ACQUIRE);
        sum += gone + come;
        *busy |= (gone & 1) | (come & PLACERS);
    }
    return sum;
}

/* Pages from storage are put among these bytes, under the file's lock: called before and after. Who reads there without a lock would have half a page. */
static void count_placing(int fd, off_t off, size_t length, uint16_t step)
{
    if (!cache || length == 0) return;
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++) __atomic_add_fetch(&entry_of(fd, chunk)->placed, step, __ATOMIC_ACQ_REL);
}

static void wake_agent(void)
{
    __atomic_add_fetch(&cache->wanted, 1, __ATOMIC_SEQ_CST);
    if (__atomic_load_n(&cache->agent_sleeps, __ATOMIC_SEQ_CST) && __atomic_exchange_n(&cache->agent_sleeps, 0, __ATOMIC_SEQ_CST))
        syscall(SYS_futex, &cache->wanted, FUTEX_WAKE, 1, NULL, NULL, 0);
}

/* Takes room, whether there is any or not; true when there was. What is taken too much the agent gives back when it looks at the files. */
static int take_room(size_t bytes)
{
    int saved = errno;
    int64_t left;
    if (!cache) return 1;
    left = __atomic_sub_fetch(&cache->room, (int64_t) bytes, __ATOMIC_RELAXED);
    if (left < __atomic_load_n(&cache->low, __ATOMIC_RELAXED)) wake_agent();
    errno = saved;
    return left >= 0;
}

/* Who waits for the agent when his postmaster is dead waits for nobody: the agent kills PostgreSQL before it goes on, and dies with it. */
static void leave_if_orphaned(void)
{
    if (postmaster_pid && *postmaster_pid > 1 && *postmaster_pid != getpid() && getppid() != *postmaster_pid) _exit(1);
}

/*
 * Waits until the agent has made room, or tried to; false when there is none to be had. No lock may be held. `since` is cache_page.measured when the caller began: the
 * agent has looked at the files for him when it has looked twice.
 */
static int wait_for_room(int64_t deadline, uint32_t since)
{
    struct timespec wait = { 0, LOOK_UP_MS * 1000000 };
    uint32_t seen = __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST);
    if (now_ms() >= deadline) return 0;
    wake_agent();
    if (syscall(SYS_futex, &cache->measured, FUTEX_WAIT, seen, &wait, NULL, 0) != 0 && errno == ETIMEDOUT) leave_if_orphaned();
    return __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST) - since < 2 || !__atomic_load_n(&cache->full, __ATOMIC_RELAXED) || __atomic_load_n(&cache->room, __ATOMIC_RELAXED) > 0;
}

/* Before something becomes longer; false and ENOSPC when the disk is full and stays so, or the session is told to stop. Who replays the log waits on: an error would end the server. */
static int has_room(void)
{
    int64_t start = 0;
    uint32_t since = cache ? __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST) : 0;
    while (cache && __atomic_load_n(&cache->room, __ATOMIC_RELAXED) <= 0)
    {
        if (!start) start = now_ms();
        if (is_interrupted("", start)) obey_interrupt();
        else if (wait_for_room(replays() ? INT64_MAX : start + ROOM_WAIT_MS, since) || replays()) continue;
        errno = ENOSPC;
        return 0;
    }
    return 1;
}

/*
 * Writes log. On a full disk it is made again until there is room: an error would end the server. Before that it waits a moment for the agent, which gives up older log:
 * the last room is for what PostgreSQL must not fail to write besides.
 */
static ssize_t write_log(int fd, const struct iovec *iov, int n, off_t off, size_t length)
{
    if (cache && __atomic_load_n(&cache->room, __ATOMIC_RELAXED) < -__atomic_load_n(&cache->low, __ATOMIC_RELAXED))
        wait_for_room(now_ms() + LOOK_UP_MS, __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST));
    for (;;)
    {
        ssize_t done = sys_pwritev(fd, iov, n, off);
        if (!cache || (done < 0 ? errno != ENOSPC : (size_t) done == length)) return done;
        wait_for_room(INT64_MAX, 0);
    }
}

/* ---- the log ---- */

/* Somebody has written [off, off + done) of a log file. */
static ssize_t log_written(int fd, off_t off, ssize_t done)
{
    uint64_t start, end, seen;
    int saved = errno;
    if (done <= 0 || !log_page) return done;
    memcpy(&start, paths[fd], sizeof start);
    end = start + (uint64_t) off + (uint64_t) done;
    seen = __atomic_load_n(&log_page->written_end, __ATOMIC_RELAXED);
    while (seen < end && !__atomic_compare_exchange_n(&log_page->written_end, &seen, end, 0, __ATOMIC_RELAXED, __ATOMIC_RELAXED)) { }
    __atomic_add_fetch(&log_page->writes, 1, __ATOMIC_SEQ_CST);
    if (__atomic_load_n(&log_page->agent_sleeps, __ATOMIC_SEQ_CST) && __atomic_exchange_n(&log_page->agent_sleeps, 0, __ATOMIC_SEQ_CST))
        syscall(SYS_futex, &log_page->writes, FUTEX_WAKE, 1, NULL, NULL, 0);
    errno = saved;
    return done;
}

/* PostgreSQL's write of its log, without what an overlapped flush has written already. */
static ssize_t log_write(int fd, const struct iovec *iov, int n, off_t off, size_t length)
{
    uint64_t start;
    struct iovec rest = n == 1 ? *iov : (struct iovec) { NULL, 0 };
    size_t skipped;
    ssize_t done;
    memcpy(&start, paths[fd], sizeof start);
    skipped = overlap_skip(start + (uint64_t) off, length, n);
    if (skipped == length) return (ssize_t) length;
    rest.iov_base = (char *) rest.iov_base + skipped, rest.iov_len -= skipped, off += (off_t) skipped, length -= skipped;
    take_room(length);
    if ((done = log_written(fd, off, write_log(fd, skipped ? &rest : iov, n, off, length))) <= 0) return done;
    if ((size_t) done == length) overlap_written();
    return done + (ssize_t) skipped;
}

static void await_durable(uint32_t target)
{
    struct timespec until;
    int saved = errno, sleeps = 0;
    for (;;)
    {
        uint32_t durable = __atomic_load_n(&log_page->durable, __ATOMIC_SEQ_CST);
        if ((int32_t) (durable - target) >= 0) break;
        /* Counted before the word is looked at again: who changes it after that look sees a sleeper. */
        if (!sleeps) { __atomic_add_fetch(&log_page->sleepers, 1, __ATOMIC_SEQ_CST); sleeps = 1; continue; }
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec++;
        /* The agent wakes the bits of the counts that have become durable. */
        if (syscall(SYS_futex, &log_page->durable, FUTEX_WAIT_BITSET, durable, &until, NULL, 1u << target % 32) != 0 && errno == ETIMEDOUT) leave_if_orphaned();
    }
    if (sleeps) __atomic_sub_fetch(&log_page->sleepers, 1, __ATOMIC_SEQ_CST);
    errno = saved;
}

/* Returns when everything that was in the log when it was called is on a write quorum, and not before. A standby's log is there already. */
static int log_sync(void)
{
    if (log_page) await_durable(__atomic_load_n(&log_page->writes, __ATOMIC_SEQ_CST));
    return 0;
}

/* The same for XLogWrite, the only caller of fdatasync on a primary's log. */
static int log_flush_sync(void)
{
    uint32_t target;
    uint64_t end;
    if (!log_page || !__atomic_load_n(&log_page->overlaps, __ATOMIC_RELAXED)) return log_sync();
    target = __atomic_load_n(&log_page->writes, __ATOMIC_SEQ_CST);
    end = overlap_release(__atomic_load_n(&log_page->written_end, __ATOMIC_RELAXED));
    await_durable(target);
    if (end) overlap_resume(end, log_sync);
    return 0;
}

/*
 * Reads a log file. The files begin in the middle of one, with this life's checkpoint; what an earlier compute wrote before it in that file is in a file of
 * its own, once the agent has put it there. Who comes earlier waits. What is not there then cannot be read: the zeros there are nobody's log, and a standby would write them
 * over its own. PostgreSQL looks at the header of a file's first page before it reads any other: where no more can be had of that page, its own file has that much,
 * and PostgreSQL's start does not wait for more. Older files are there when a slot needs them. What could not be had of either is zeros, and a page of the log
 * never begins with them. A short read is continued by all who read log.
 */
static int still_comes(int64_t since)
{
    struct timespec pause = { 0, 20000000 };
    if (!__atomic_load_n(&log_page->earlier_comes, __ATOMIC_ACQUIRE) || now_ms() - since > EARLIER_WAIT_MS) return 0;
    nanosleep(&pause, NULL);
    return 1;
}

static ssize_t read_earlier(int fd, void *buf, size_t count, off_t off)
{
    for (off_t page = off / PAGE * PAGE; page < off + (off_t) count; page += PAGE)
    {
        uint16_t magic = 0;
        if (sys_pread(fd, &magic, sizeof magic, page) != sizeof magic || !magic) return 0;
    }
    return sys_pread(fd, buf, count, off);
}

/* Reads log that may have been given up for want of room: what was read before the agent said so is right. */
static ssize_t read_kept(int fd, void *buf, size_t count, off_t off, uint64_t at)
{
    ssize_t got = sys_pread(fd, buf, count, off);
    struct stat st;
    uint32_t *word;
    __atomic_thread_fence(__ATOMIC_SEQ_CST);
    if (!cache || at >= __atomic_load_n(&cache->log_gone, __ATOMIC_SEQ_CST)) return got;
    if (!(word = lock_of(fd, &st))) return -1;
    lock(word);
    got = read_earlier(fd, buf, count, off);
    unlock(word);
    if (got > 0) return got;
    errno = ENODATA;
    return -1;
}

static ssize_t log_read(int fd, void *buf, size_t count, off_t off)
{
    static int told;
    uint64_t start, at, first = log_page ? __atomic_load_n(&log_page->first, __ATOMIC_RELAXED) : 0;
    int64_t since = now_ms();
    ssize_t got = -1;
    int earlier, comes, is_header = off == 0 && count <= PAGE;
    memcpy(&start, paths[fd], sizeof start);
    at = start + (uint64_t) off;
    if (wal_local_from && client && *client)
    {
        if (at >= wal_local_from && ((got = read_kept(fd, buf, count, off, at)) >= 0 || errno != ENODATA)) return got;
        return wal_read(buf, count, at, timeout_ms);
    }
    if (at >= first) return read_kept(fd, buf, count, off, at);
    do
    {
        comes = __atomic_load_n(&log_page->earlier_comes, __ATOMIC_ACQUIRE);
        if (start + LOG_FILE_SIZE <= first) got = read_earlier(fd, buf, count, off);
        else if ((earlier = sys_openat(AT_FDCWD, "pg_wal/.earlier", O_RDONLY | O_CLOEXEC, 0)) >= 0)
        {
            got = read_earlier(earlier, buf, count < first - at ? count : first - at, off);
            sys_close(earlier);
        }
    }
    while (got <= 0 && comes && (!is_header || (client && *client)) && still_comes(since));
    if (got > 0) return got;
    if (is_header) return read_kept(fd, buf, count, off, at);
    if (!told) dprintf(2, "pgshim: the WAL before %X/%08X was written by an earlier compute and is not here; a standby that lacks it needs a new base backup\n",
                       (unsigned) (first >> 32), (unsigned) first);
    told = 1;
    errno = ENODATA;
    return -1;
}

__attribute__((visibility("hidden"))) uint64_t newest_commit_end(void)
{
    return log_page ? __atomic_load_n(&log_page->commit_end, __ATOMIC_SEQ_CST) : 0;
}

__attribute__((visibility("hidden"))) void note_commit_end(uint64_t end)
{
    for (uint64_t seen = newest_commit_end(); log_page && seen < end;)
        if (__atomic_compare_exchange_n(&log_page->commit_end, &seen, end, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) return;
}

__attribute__((visibility("hidden"))) uint64_t *commit_marks(int *count)
{
    _Static_assert(sizeof *log_page == 4096, "LogPage.Length");
    *count = sizeof log_page->commit_marks / sizeof *log_page->commit_marks;
    return log_page ? log_page->commit_marks : NULL;
}

/* True while clients may be answered. */
static int lease_holds(void)
{
    static int told;
    struct timespec t;
    uint64_t lease;
    if (!log_page || (lease = __atomic_load_n(&log_page->lease_ms, __ATOMIC_RELAXED)) == 0) return 1;
    clock_gettime(CLOCK_BOOTTIME, &t);
    if ((uint64_t) t.tv_sec * 1000 + (uint64_t) t.tv_nsec / 1000000 <= lease) return 1;
    if (!told) dprintf(2, "pgshim: storage has not confirmed that this is the primary for too long; the connection is closed\n");
    told = 1;
    return 0;
}

/* ---- the agent ---- */

static void agent_close(void)
{
    if (agent_fd >= 0) sys_close(agent_fd);
    agent_fd = -1;
}

/* 0 when connected. */
static int agent_connect(void)
{
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    pid_t me = getpid();
    if (agent_owner != me) agent_close();
    if (agent_fd >= 0) return 0;
    agent_owner = me;
    agent_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (agent_fd < 0) return -1;
    memcpy(address.sun_path, socket_path, sizeof address.sun_path);
    /* A unix socket connects at once or says EAGAIN when the agent's queue is full. */
    if (connect(agent_fd, (struct sockaddr *) &address, sizeof address) == 0) return 0;
    agent_close();
    return -1;
}

/* What PostgreSQL's signal handlers leave behind (miscadmin.h); a program that is not PostgreSQL has none of it. */
static volatile sig_atomic_t *query_cancel_pending, *proc_die_pending, *barrier_pending;
static volatile uint32_t *holdoff_count, *cancel_holdoff_count, *critical_sections;
static void (*process_interrupts)(void);

static void find_interrupts(void)
{
    check_symbol(ESSENTIAL, &postmaster_pid, "PostmasterPid");
    check_symbol(ESSENTIAL, &query_cancel_pending, "QueryCancelPending");
    check_symbol(ESSENTIAL, &proc_die_pending, "ProcDiePending");
    check_symbol(ESSENTIAL, &barrier_pending, "ProcSignalBarrierPending");
    check_symbol(ESSENTIAL, &cancel_holdoff_count, "QueryCancelHoldoffCount");
    check_symbol(ESSENTIAL, &holdoff_count, "InterruptHoldoffCount");
    check_symbol(ESSENTIAL, &critical_sections, "CritSectionCount");
    check_symbol(ESSENTIAL, &process_interrupts, "ProcessInterrupts");
    check_symbol(ESSENTIAL, &in_recovery, "InRecovery");
    check_symbol(ESSENTIAL, &client, "MyProcPort");
    check_symbol(ESSENTIAL, &log_position, "GetXLogInsertRecPtr");
    check_symbol(ESSENTIAL, &replay_position, "GetCurrentReplayRecPtr");
    if (!query_cancel_pending || !proc_die_pending || !barrier_pending || !holdoff_count || !cancel_holdoff_count || !process_interrupts) critical_sections = NULL;
}

/*
 * True when this process was asked to stop what it does, and an error here would be one of its statement. An error in a critical section ends the server; but
 * the one around a read of a relation is PostgreSQL 18's own way to read, and the error is told after it. Who has asked not to be stopped now, because a
 * transaction ends, is left alone as long as storage answers as it usually does.
 */
static int is_interrupted(const char *path, int64_t since)
{
    if (!critical_sections || (!*query_cancel_pending && !*proc_die_pending)) return 0;
    if (*critical_sections && strncmp(path, "base/", 5) && strncmp(path, "global/", 7) && strncmp(path, "pg_tblspc/", 10)) return 0;
    return *holdoff_count + *cancel_holdoff_count + *critical_sections == 0 || now_ms() - since >= LOOK_UP_MS;
}

/* PostgreSQL's own words about it, where it can be stopped: then this does not return. It would also close files here if a barrier asked for that. */
static void obey_interrupt(void)
{
    if (*holdoff_count + *cancel_holdoff_count + *critical_sections == 0 && !*barrier_pending) process_interrupts();
}

/* Waits for the socket; 0 when it may be used, -1 at the deadline, or when the process is interrupted. */
static int agent_wait(const char *path, short events, int64_t deadline)
{
    for (;;)
    {
        struct pollfd p = { agent_fd, events, 0 };
        int64_t left = deadline - now_ms();
        int r;
        if (is_interrupted(path, deadline - timeout_ms)) { errno = ECANCELED; return -1; }
        if (left <= 0) { errno = ETIMEDOUT; return -1; }
        r = poll(&p, 1, left < LOOK_UP_MS ? (int) left : LOOK_UP_MS);
        if (r > 0) return 0;
        if (r < 0 && errno != EINTR) return -1;
    }
}

static int agent_send(const char *path, const void *data, size_t n, int64_t deadline)
{
    const char *p = data;
    while (n > 0)
    {
        ssize_t r = sys_send(agent_fd, p, n, MSG_NOSIGNAL);
        if (r > 0) { p += r; n -= (size_t) r; }
        else if (r < 0 && errno == EINTR) continue;
        else if (r < 0 && errno == EAGAIN) { if (agent_wait(path, POLLOUT, deadline)) return -1; }
        else return -1;
    }
    return 0;
}

static int agent_receive(const char *path, void *data, size_t n, int64_t deadline)
{
    char *p = data;
    while (n > 0)
    {
        ssize_t r = recv(agent_fd, p, n, 0);
        if (r > 0) { p += r; n -= (size_t) r; }
        else if (r == 0) { errno = ECONNRESET; return -1; }
        else if (errno == EINTR) continue;
        else if (errno == EAGAIN) { if (agent_wait(path, POLLIN, deadline)) return -1; }
        else return -1;
    }
    return 0;
}

static size_t make_request(char *out, int op, const char *path, uint32_t block, uint32_t count)
{
    struct request q = { MAGIC, (uint16_t) op, (uint16_t) strlen(path), block, count };
    memcpy(out, &q, sizeof q);
    memcpy(out + sizeof q, path, q.path_length);
    return sizeof q + q.path_length;
}

/* One request and its answer. 0, or an errno; *final when asking again cannot help. */
static int ask_once(const char *path, uint32_t block, uint32_t count, char *const *pages, int64_t deadline, int *final, int *keep)
{
    char message[sizeof (struct request) + MAX_PATH_LEN];
    struct reply reply;
    struct iovec iov[1 + MAX_BLOCKS] = { { &reply, sizeof reply } };
    struct msghdr parts = { .msg_iov = iov, .msg_iovlen = 1 + count };
    ssize_t got;
    size_t have;
    if (agent_connect() || agent_send(path, message, make_request(message, OP_GET, path, block, count), deadline) || agent_wait(path, POLLIN, deadline))
        goto broken;
    /* Nearly always one call gets all of it. */
    for (uint32_t i = 0; i < count; i++) iov[1 + i] = (struct iovec) { pages[i], PAGE };
    have = (got = recvmsg(agent_fd, &parts, 0)) > 0 ? (size_t) got : 0;
    if (have < sizeof reply && agent_receive(path, (char *) &reply + have, sizeof reply - have, deadline)) goto broken;
    have = have < sizeof reply ? 0 : have - sizeof reply;
    if (reply.status != 0)
    {
        if (reply.count != 0 || have != 0) { errno = EPROTO; goto broken; }
        *final = reply.status == EINVAL || reply.status == ENOENT || reply.status == ESTALE;
        return (int) reply.status;
    }
    if (reply.count != count) { errno = EPROTO; goto broken; }
    *keep = !(reply.flags & 1);
    for (size_t i = have / PAGE, part = have % PAGE; i < count; i++, part = 0)
        if (agent_receive(path, pages[i] + part, PAGE - part, deadline)) goto broken;
    return 0;
broken:
    {
        int error = errno ? errno : EIO;
        agent_close();
        return error;
    }
}

/* Fetches up to MAX_BLOCKS pages into the given buffers. 0 or NOT_TO_KEEP. Otherwise the buffers are undefined: READ_AGAIN when the pages may be in the file by now,
 * or -1 and EIO. */
static int fetch_pages(const char *path, uint32_t block, uint32_t count, char *const *pages)
{
    int64_t start = now_ms(), deadline = start + timeout_ms;
    int pause_ms = 5, error, final = 0, keep = 1;
    for (;;)
    {
        struct timespec nap;
        error = ask_once(path, block, count, pages, deadline, &final, &keep);
        if (error == 0) return keep ? 0 : NOT_TO_KEEP;
        if (error == EALREADY) return READ_AGAIN;
        leave_if_orphaned();
        if (is_interrupted(path, start))
        {
            /* PostgreSQL would repeat a read that ends with EINTR, and takes any other unusual number for a fault in itself. */
            obey_interrupt();
            dprintf(2, "pgshim: stopped waiting for block %u of %s: the session was told to stop\n", block, path);
            errno = EIO;
            return -1;
        }
        if (final || now_ms() + pause_ms >= deadline) break;
        nap = (struct timespec) { 0, pause_ms * 1000000L };
        nanosleep(&nap, NULL);
        pause_ms = pause_ms * 2 < LOOK_UP_MS ? pause_ms * 2 : LOOK_UP_MS;
    }
    dprintf(2, "pgshim: no answer from storage for block %u (%u blocks) of %s after %lld ms: %s\n",
            block, count, path, (long long) (now_ms() - start), strerror(error));
    errno = EIO;
    return -1;
}

static int fetch(const char *path, uint32_t block, uint32_t count, char *const *pages)
{
    uint32_t former = begin_page_wait();
    int result = fetch_pages(path, block, count, pages);
    end_page_wait(former);
    return result;
}

/* ---- which pages are in use ---- */

/*
 * A new compute warms its cache from a list of the pages that were in use. The agent makes it from what is reported here: the reads of clients, and the contents
 * of shared buffers, whose pages are seldom read. It is advice: nobody waits, and entries that the agent does not take in time are overwritten.
 */
#define USAGE_ENTRIES (1 << 17)
#define USAGE_MOST_PAGES 255
#define USAGE_RANDOM 0
#define USAGE_SCAN 1
#define USAGE_BUFFERED 2
#define USAGE_SWEEP_END 3
#define SCAN_STEP 4096          /* a scan goes forward by fewer blocks than this, */
#define SCAN_STEPS 3            /* so many times in a row */
#define SWEEP_MS 2000           /* so often the background writer reports */
#define SWEEP_BUFFERS 65536     /* so many buffers */
#define MOST_BACKEND_TYPES 32
#define DEFAULT_TABLESPACE 1663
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
static _Bool (*in_maintenance)(void);                       /* VACUUM, ANALYZE, CREATE INDEX, REINDEX and CLUSTER run as restricted operations */

static int is_backend_type(const char *name)
{
    for (int type = 0; type < MOST_BACKEND_TYPES; type++)
        if (!strcmp(backend_type_name(type), name)) return 1;
    return 0;
}

/* No buffer has been used yet. */
static void check_usage(void)
{
    const volatile struct abi_buffer *second = *buffer_descriptors + 1;
    int knows_types = is_backend_type("background writer") && is_backend_type("client backend") && is_backend_type("background worker")
        && (pg_major < 18 || is_backend_type("io worker"));
    if (!check_that(USAGE_REPORTS, second->buf_id == 1 && second->tag.forknum == -1 && second->tag.blkno == UINT32_MAX && second->state == 0, "layout of BufferDesc")
        || !check_that(USAGE_REPORTS, knows_types, "list of process types")) usage = NULL;
}

static void map_usage(const char *path)
{
    struct stat st;
    void *memory = MAP_FAILED;
    int fd;
    if (!(check_symbol(USAGE_REPORTS, &buffer_descriptors, "BufferDescriptors") && check_symbol(USAGE_REPORTS, &buffer_count, "NBuffers")
          && check_symbol(USAGE_REPORTS, &backend_type, "MyBackendType") && check_symbol(USAGE_REPORTS, &backend_type_name, "GetBackendTypeDesc")
          && check_symbol(USAGE_REPORTS, &in_maintenance, "InSecurityRestrictedOperation"))) return;
    if ((fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0)) < 0) return;
    if (sys_fstat(fd, &st) == 0 && st.st_size == sizeof *usage) memory = mmap(NULL, sizeof *usage, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (memory != MAP_FAILED) usage = memory, when_memory_is_made(check_usage);
    sys_close(fd);
}

/* By name, because the numbers differ between versions. Autovacuum, base backups and replay read for no client. */
static enum process_role process_role(void)
{
    static int type = -1;
    static enum process_role role;
    if (!usage) return ROLE_OTHER;
    if (type != *backend_type)
    {
        const char *name = backend_type_name(type = *backend_type);
        role = !strcmp(name, "background writer") ? ROLE_BACKGROUND_WRITER : !strcmp(name, "io worker") ? ROLE_IO_WORKER
            : !strcmp(name, "client backend") || !strcmp(name, "background worker") ? ROLE_READS_FOR_CLIENTS : ROLE_OTHER;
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

static const char *parse_number(const char *p, uint32_t *value)
{
    for (*value = 0; *p >= '0' && *p <= '9'; p++) *value = *value * 10 + (uint32_t) (*p - '0');
    return p;
}

/* The first page of a file that tracked_path has accepted; false when it is no main fork. */
static int parse_main_fork(const char *p, struct page_tag *first)
{
    *first = (struct page_tag) { GLOBAL_TABLESPACE, 0, 0, 0 };
    if (p[0] == 'g') p += 6;
    else if (p[0] == 'b') first->spc = DEFAULT_TABLESPACE, p = parse_number(p + 5, &first->db);
    else if (!strncmp(p, "pg_tblspc/", 10)) p = parse_number(strchr(parse_number(p + 10, &first->spc) + 1, '/') + 1, &first->db);
    else return 0;
    p = parse_number(p + 1, &first->rel);
    if (*p == '.') p = parse_number(p + 1, &first->block);
    first->block *= (1u << 30) / PAGE;
    return *p == 0;
}

static void report_read(int fd, off_t off, size_t length)
{
    struct page_tag first;
    uint32_t block = (uint32_t) (off / PAGE), pages = length / PAGE < USAGE_MOST_PAGES ? (uint32_t) (length / PAGE) : USAGE_MOST_PAGES;
    if (pages == 0 || process_role() < ROLE_READS_FOR_CLIENTS || in_maintenance() || is_scratch(fd) || !parse_main_fork(paths[fd], &first)) return;
    scans[fd].steps = block - scans[fd].next < SCAN_STEP ? scans[fd].steps + 1 : 0;
    scans[fd].next = block + pages;
    first.block += block;
    /* An I/O worker reads for scans only, and for several at once, so that its blocks have no order. */
    report_usage(pages > 1 || scans[fd].steps >= SCAN_STEPS || process_role() == ROLE_IO_WORKER ? USAGE_SCAN : USAGE_RANDOM, first, pages);
}

/* Reports the next part of shared buffers, without their locks: a torn tag costs a needless fetch. Scans and bulk loads leave a usage count of 1. */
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
        struct page_tag tag = { buffer->tag.rlocator.spcOid, buffer->tag.rlocator.dbOid, buffer->tag.rlocator.relNumber, buffer->tag.blkno };
        uint32_t state = buffer->state;
        if (!(state & ABI_BM_VALID) || ABI_BUF_STATE_GET_USAGECOUNT(state) < 2 || buffer->tag.forknum != ABI_MAIN_FORKNUM) continue;
        if (pages > 0 && (pages == USAGE_MOST_PAGES || tag.block != run.block + pages || tag.rel != run.rel || tag.db != run.db || tag.spc != run.spc))
            report_usage(USAGE_BUFFERED, run, pages), pages = 0;
        if (pages++ == 0) run = tag;
    }
    if (pages > 0) report_usage(USAGE_BUFFERED, run, pages);
    if (next >= *buffer_count) report_usage(USAGE_SWEEP_END, run, 0), next = 0;
}

/* The background writer sleeps here between its rounds, for up to minutes when no buffer is replaced. No commit and no client waits for it. */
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

/* ---- holes ---- */

static int is_zero(const char *page)
{
    uint64_t first;
    memcpy(&first, page, sizeof first);
    return first == 0 && memcmp(page, page + 8, PAGE - 8) == 0;
}

/* A relation's maps, SLRUs, and what is short: they may always grow and are always kept, because everything needs them. */
static int is_small(int fd, off_t length)
{
    const char *name = strrchr(paths[fd], '/');
    if (is_scratch(fd)) return 0;
    return length <= SMALL_RELATION || (paths[fd][0] == 'p' && strncmp(paths[fd], "pg_tblspc/", 10)) || !name || strchr(name, '_');
}

/* True when a relation may not become that long now, in storage or here. No lock may be held: what makes room needs it. */
static int has_no_room(int fd, off_t length)
{
    if (is_scratch(fd)) return !has_room();
    if (is_small(fd, length) || ((!log_page || !__atomic_load_n(&log_page->no_room, __ATOMIC_RELAXED)) && has_room())) return 0;
    errno = ENOSPC;
    return 1;
}

/* Bytes from off on that are a hole, off being inside a file of the given size; -1 on error. */
static off_t hole_length(int fd, off_t off, off_t size)
{
    off_t data = sys_lseek(fd, off, SEEK_DATA);
    if (data < 0) return errno == ENXIO ? (off < size ? size - off : 0) : -1;
    return data - off;
}

/* Zero-fills [from, to) with data, never holes. */
static int write_zeros(int fd, off_t from, off_t to)
{
    while (from < to)
    {
        struct iovec iov[16];
        int n = 0;
        ssize_t r;
        for (off_t left = to - from; left > 0 && n < 16; n++, left -= (off_t) sizeof zeros)
            iov[n] = (struct iovec) { zeros, left < (off_t) sizeof zeros ? (size_t) left : sizeof zeros };
        r = sys_pwritev(fd, iov, n, from);
        if (r < 0 && errno == EINTR) continue;
        if (r <= 0) { if (r == 0) errno = ENOSPC; return -1; }
        from += r;
    }
    return 0;
}

/* A descriptor through which the file can be written: PostgreSQL opens those of SLRUs to read them only. */
static int writable(int fd)
{
    char name[32];
    int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || (flags & O_ACCMODE) != O_RDONLY) return fd;
    snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    return sys_openat(AT_FDCWD, name, O_RDWR | O_CLOEXEC, 0);
}

/* A page was fetched and does not become local: it costs its way again each time it is read. */
static void not_kept(int fd)
{
    static int told;
    if (log_page) __atomic_add_fetch(&log_page->not_kept, 1, __ATOMIC_RELAXED);
    if (!told) dprintf(2, "pgshim: a page of %s from storage cannot be cached: %s\n", paths[fd], strerror(errno));
    told = 1;
}

/*
 * Puts one fetched page into the file, the lock being held. Where the page became data meanwhile, that is what the caller gets.
 * A full disk is no reason to fail a read: the page then stays a hole.
 */
static int store_page(int fd, int to, char *page, off_t off, off_t size)
{
    off_t hole;
    ssize_t done = 0;
    if (off + PAGE > size) return 0;
    if ((hole = hole_length(fd, off, size)) < 0) return -1;
    if (hole < PAGE) return sys_pread(fd, page, PAGE, off) == PAGE ? 0 : -1;
    while (to >= 0 && done < PAGE)
    {
        ssize_t r = sys_pwrite(to, page + done, (size_t) (PAGE - done), off + done);
        if (r < 0 && errno == EINTR) continue;
        if (r <= 0) break;
        done += r;
    }
    if (done == PAGE) return 0;
    not_kept(fd);
    return done == 0 ? 0 : (int) syscall(SYS_fallocate, to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, off, (off_t) PAGE);
}

/* `seen` is what punched() said of this whole window before the pages were asked for. */
static int store_pages(int fd, uint32_t count, char *const *pages, off_t off, size_t window, uint32_t seen, int wanted)
{
    struct stat st;
    uint32_t *word = lock_of(fd, &st);
    int result = 0, to, keep = (wanted && take_room((size_t) count * PAGE)) || is_small(fd, st.st_size);
    if (!word) return -1;
    to = keep ? writable(fd) : -1;
    lock(word);
    say_range(word, st.st_ino, off, (size_t) count * PAGE);
    touch(fd, off, (size_t) count * PAGE);
    if (sys_fstat(fd, &st) != 0) result = -1;
    else if (!keep || punched(fd, off, window) != seen)
    {
        for (uint32_t i = 0; i < count && result == 0; i++)
        {
            off_t at = off + (off_t) i * PAGE, hole = at + PAGE > st.st_size ? PAGE : hole_length(fd, at, st.st_size);
            if (hole < 0 || (hole < PAGE && sys_pread(fd, pages[i], PAGE, at) != PAGE)) result = -1;
        }
    }
    else
    {
        off_t length = (off_t) count * PAGE;
        ssize_t written = 0;
        count_placing(fd, off, (size_t) length, PLACING_BEGINS);
        /* The whole run in one call when it is still one hole; page by page otherwise. */
        if (count > 1 && to >= 0 && off + length <= st.st_size && hole_length(fd, off, st.st_size) >= length)
        {
            struct iovec iov[MAX_BLOCKS];
            for (uint32_t i = 0; i < count; i++) iov[i] = (struct iovec) { pages[i], PAGE };
            written = sys_pwritev(to, iov, (int) count, off);
        }
        if (written != length)
        {
            if (written > 0 && written % PAGE != 0)
                syscall(SYS_fallocate, to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, off + written / PAGE * PAGE, (off_t) PAGE);
            for (uint32_t i = 0; i < count && result == 0; i++) result = store_page(fd, to, pages[i], off + (off_t) i * PAGE, st.st_size);
        }
        count_placing(fd, off, (size_t) length, PLACING_ENDS);
    }
    unlock(word);
    if (to >= 0 && to != fd) sys_close(to);
    if (result != 0) errno = EIO;
    return result;
}

static size_t length_of(const struct iovec *iov, int n)
{
    size_t length = 0;
    for (int i = 0; i < n; i++) length += iov[i].iov_len;
    return length;
}

/* Reads what is in the file, no page of it half gone. */
static ssize_t read_local(int fd, const struct iovec *iov, int n, off_t off)
{
    size_t length = cache ? length_of(iov, n) : 0;
    struct stat st;
    uint32_t before, *word;
    ssize_t got;
    int busy = 0;
    if (!cache || off < 0) return sys_preadv(fd, iov, n, off);
    before = moved(fd, off, length, &busy);
    if (!busy)
    {
        got = sys_preadv(fd, iov, n, off);
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        if (moved(fd, off, length, &busy) == before) return got;
    }
    if (!(word = lock_of(fd, &st))) return -1;
    lock(word);
    got = sys_preadv(fd, iov, n, off);
    unlock(word);
    return got;
}

static ssize_t read_local_page(int fd, char *page, off_t off)
{
    struct iovec iov = { page, PAGE };
    return read_local(fd, &iov, 1, off);
}

static char *page_at(const struct iovec *iov, int n, size_t at, size_t *room)
{
    for (int i = 0; i < n; i++)
    {
        if (at < iov[i].iov_len) { *room = iov[i].iov_len - at; return (char *) iov[i].iov_base + at; }
        at -= iov[i].iov_len;
    }
    *room = 0;
    return NULL;
}

static void copy_out(const struct iovec *iov, int n, size_t at, const char *from, size_t length)
{
    while (length > 0)
    {
        size_t room;
        char *to = page_at(iov, n, at, &room);
        if (!to) return;
        if (room > length) room = length;
        memcpy(to, from, room);
        from += room, at += room, length -= room;
    }
}

/* One whole page, from the file or from storage. 0; 1 when the file ends before it; -1. */
static int get_page(int fd, char *page, off_t at, off_t size)
{
    char *pages[1] = { page };
    for (;;)
    {
        uint32_t seen = punched(fd, at, PAGE);
        off_t hole = hole_length(fd, at, size);
        if (hole < 0) return -1;
        if (hole >= PAGE)
        {
            int fetched = fetch(paths[fd], (uint32_t) (at / PAGE), 1, pages);
            if (fetched == READ_AGAIN) continue;
            return fetched < 0 || store_pages(fd, 1, pages, at, PAGE, seen, fetched == 0) ? -1 : 0;
        }
        if (read_local_page(fd, page, at) != PAGE) return 1;
        /* Zeros are a page when it was data and did not go before it was read. */
        if (!is_zero(page) || punched(fd, at, PAGE) == seen) return 0;
    }
}

/* Any read that does not come as whole pages in whole buffers: every page it overlaps is looked at in a buffer of its own. */
static int fill_unaligned(int fd, const struct iovec *iov, int n, off_t off, ssize_t got)
{
    char page[PAGE] __attribute__((aligned(4096)));
    struct stat st;
    if (sys_fstat(fd, &st) != 0) return -1;
    for (off_t at = off / PAGE * PAGE; at < off + got && at + PAGE <= st.st_size; at += PAGE)
    {
        off_t from = at > off ? at : off, to = at + PAGE < off + got ? at + PAGE : off + got;
        int end = get_page(fd, page, at, st.st_size);
        if (end < 0) return -1;
        if (end) break;
        copy_out(iov, n, (size_t) (from - off), page + (from - at), (size_t) (to - from));
    }
    return 0;
}

/* Reads pages that were holes a moment ago. Those that are cut off meanwhile stay zeros. 0, or -1 with errno. */
static int read_again(int fd, uint32_t count, char *const *pages, off_t off)
{
    struct iovec iov[MAX_BLOCKS];
    ssize_t got;
    for (uint32_t i = 0; i < count; i++) iov[i] = (struct iovec) { pages[i], PAGE };
    if ((got = read_local(fd, iov, (int) count, off)) < 0) return -1;
    for (size_t i = (size_t) got / PAGE; i < count; i++) memset(pages[i], 0, PAGE);
    return 0;
}

/* Replaces the holes among what was read by pages from storage. 0, or -1 with errno. */
static int fill(int fd, const struct iovec *iov, int n, off_t off, ssize_t got)
{
    char *pages[MAX_BLOCKS];
    size_t size = (size_t) got / PAGE * PAGE;
    struct stat st;
    int whole = off % PAGE == 0 && got % PAGE == 0, saved = errno;
    for (int i = 0; whole && i < n - 1; i++) whole = iov[i].iov_len % PAGE == 0;
    if (!whole) return fill_unaligned(fd, iov, n, off, got);
    st.st_size = -1;
    for (size_t at = 0; at < size;)
    {
        size_t room, window = size - at < MAX_BLOCKS * (size_t) PAGE ? size - at : MAX_BLOCKS * (size_t) PAGE;
        char *page = page_at(iov, n, at, &room);
        off_t hole;
        uint32_t count = 0, seen;
        int fetched;
        if (!is_zero(page)) { at += PAGE; continue; }
        seen = punched(fd, off + (off_t) at, window);
        if (st.st_size < 0 && sys_fstat(fd, &st) != 0) return -1;
        if ((hole = hole_length(fd, off + (off_t) at, st.st_size)) < 0) return -1;
        if (hole < PAGE)
        {
            /* Cut off meanwhile: then what was read stands, as it would have a moment earlier. */
            if (get_page(fd, page, off + (off_t) at, st.st_size) < 0) return -1;
            at += PAGE;
            continue;
        }
        while (count < MAX_BLOCKS && at + count * (size_t) PAGE < size && hole >= (off_t) (count + 1) * PAGE)
        {
            pages[count] = page_at(iov, n, at + count * (size_t) PAGE, &room);
            count++;
        }
        fetched = fetch(paths[fd], (uint32_t) ((off + (off_t) at) / PAGE), count, pages);
        if (fetched == READ_AGAIN)
        {
            if (read_again(fd, count, pages, off + (off_t) at) != 0) return -1;
            continue;
        }
        if (fetched < 0 || store_pages(fd, count, pages, off + (off_t) at, window, seen, fetched == 0)) return -1;
        at += count * (size_t) PAGE;
    }
    errno = saved;
    return 0;
}

static ssize_t shim_preadv(int fd, const struct iovec *iov, int n, off_t off)
{
    ssize_t got;
    if (!is_tracked(fd)) return sys_preadv(fd, iov, n, off);
    if ((got = read_local(fd, iov, n, off)) <= 0) return got;
    touch(fd, off, (size_t) got);
    report_read(fd, off, (size_t) got);
    if (cache) __atomic_add_fetch(&cache->reads, (uint64_t) got / PAGE, __ATOMIC_RELAXED);
    return fill(fd, iov, n, off, got) ? -1 : got;
}

static ssize_t shim_pread(int fd, void *buf, size_t count, off_t off)
{
    struct iovec iov = { buf, count };
    if (is_log(fd)) return log_read(fd, buf, count, off);
    return is_tracked(fd) ? shim_preadv(fd, &iov, 1, off) : sys_pread(fd, buf, count, off);
}

static ssize_t shim_read(int fd, void *buf, size_t count)
{
    struct iovec iov = { buf, count };
    off_t start, end;
    ssize_t got;
    if (!is_tracked(fd)) return sys_read(fd, buf, count);
    if ((start = sys_lseek(fd, 0, SEEK_CUR)) < 0) return -1;
    got = shim_preadv(fd, &iov, 1, start);
    end = got > 0 ? start + got : start;
    /* Looking for holes moves the file position. */
    if (got < 0) { int saved = errno; sys_lseek(fd, start, SEEK_SET); errno = saved; return -1; }
    return sys_lseek(fd, end, SEEK_SET) < 0 ? -1 : got;
}

/* ---- writes ---- */

/*
 * Before a part of a page is written, or cut off: its other part must be here too. PostgreSQL does that to temporary files only. Called, and returns, with the file locked.
 * 0, or -1 with errno. The end of a file that is no whole page never goes.
 */
static int keep_rest(int fd, uint32_t *word, off_t at, struct stat *st)
{
    char page[PAGE] __attribute__((aligned(4096))), *pages[1] = { page };
    off_t start = at / PAGE * PAGE;
    int result = 0;
    while (is_scratch(fd) && at != start && start + PAGE <= st->st_size && hole_length(fd, start, st->st_size) >= PAGE)
    {
        uint32_t seen = punched(fd, start, PAGE);
        unlock(word);
        result = fetch(paths[fd], (uint32_t) (start / PAGE), 1, pages);
        lock(word);
        if (result || sys_fstat(fd, st) != 0) return -1;
        if (punched(fd, start, PAGE) == seen && hole_length(fd, start, st->st_size) >= PAGE) return sys_pwrite(fd, page, PAGE, start) == PAGE ? 0 : -1;
    }
    return 0;
}

/* Makes the file at least `length` bytes long, with zeros that are data. A piece at a time: those before may go again, and the file may become larger than the disk. */
static int grow(int fd, off_t length)
{
    struct stat st;
    uint32_t *word;
    int result = 0;
    if (!(word = lock_of(fd, &st))) return -1;
    while (result == 0 && st.st_size < length)
    {
        off_t end = length - st.st_size > GROWS_BY ? st.st_size + GROWS_BY : length;
        if (has_no_room(fd, end)) return -1;
        take_room((size_t) (end - st.st_size));
        lock(word);
        if ((result = sys_fstat(fd, &st)) == 0 && st.st_size < end)
        {
            touch(fd, st.st_size, (size_t) (end - st.st_size));
            if ((result = write_zeros(fd, st.st_size, end)) == 0) st.st_size = end;
        }
        unlock(word);
    }
    return result;
}

static ssize_t shim_pwritev(int fd, const struct iovec *iov, int n, off_t off)
{
    struct stat st;
    uint32_t *word;
    size_t length = length_of(iov, n);
    int64_t deadline = 0;
    uint32_t since = 0;
    if (is_log(fd)) return log_write(fd, iov, n, off, length);
    if (!is_tracked(fd)) return sys_pwritev(fd, iov, n, off);
    if (!(word = lock_of(fd, &st))) return -1;
    if (off - st.st_size > GROWS_BY && grow(fd, off) != 0) return -1;
    if (off >= st.st_size && has_no_room(fd, off + 1)) return -1;
    take_room(length);
    for (;;)
    {
        ssize_t done = -1;
        lock(word);
        say_range(word, st.st_ino, off, length);
        touch(fd, off, length);
        if (sys_fstat(fd, &st) == 0 && keep_rest(fd, word, off, &st) == 0 && keep_rest(fd, word, off + (off_t) length, &st) == 0
            && (off <= st.st_size || write_zeros(fd, st.st_size, off) == 0))
            done = sys_pwritev(fd, iov, n, off);
        unlock(word);
        if (!cache || (done < 0 ? errno != ENOSPC : (size_t) done == length)) return done;
        /* Pages that are written again may have been evicted. */
        if (!deadline) deadline = replays() ? INT64_MAX : now_ms() + ROOM_WAIT_MS, since = __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST);
        if (!wait_for_room(deadline, since) && !replays()) { if (done < 0) errno = ENOSPC; return done; }
    }
}

static ssize_t shim_pwrite(int fd, const void *buf, size_t count, off_t off)
{
    struct iovec iov = { (void *) buf, count };
    return (unsigned) fd < MAX_FDS && tracked[fd] ? shim_pwritev(fd, &iov, 1, off) : sys_pwrite(fd, buf, count, off);
}

static ssize_t shim_write(int fd, const void *buf, size_t count)
{
    off_t off;
    ssize_t done;
    if (!is_tracked(fd) && !is_log(fd)) return sys_write(fd, buf, count);
    if (is_scratch(fd) && wal_is_spill_path(paths[fd]))
    {
        /* Logical decoding only appends, and the page at the end of a file goes only once it is whole. */
        if (!has_room()) return -1;
        take_room(count);
        return sys_write(fd, buf, count);
    }
    if (fcntl(fd, F_GETFL) & O_APPEND || (off = sys_lseek(fd, 0, SEEK_CUR)) < 0) return sys_write(fd, buf, count);
    done = shim_pwrite(fd, buf, count, off);
    if (done > 0 && sys_lseek(fd, off + done, SEEK_SET) < 0) return -1;
    return done;
}

static int shim_ftruncate(int fd, off_t length)
{
    struct stat st;
    uint32_t *word;
    int result = -1;
    if (!is_tracked(fd)) return (int) syscall(SYS_ftruncate, fd, length);
    if (!(word = lock_of(fd, &st))) return -1;
    lock(word);
    if (!is_scratch(fd) && sys_fstat(fd, &st) == 0 && length < st.st_size) say_cut(st.st_ino);
    if (sys_fstat(fd, &st) == 0 && keep_rest(fd, word, length, &st) == 0)
        result = length > st.st_size ? write_zeros(fd, st.st_size, length) : (int) syscall(SYS_ftruncate, fd, length);
    unlock(word);
    return result;
}

static int shim_fallocate(int fd, int mode, off_t off, off_t length)
{
    if (!is_tracked(fd)) return (int) syscall(SYS_fallocate, fd, mode, off, length);
    if (mode != 0) { errno = EOPNOTSUPP; return -1; }
    if (off < 0 || length <= 0) { errno = EINVAL; return -1; }
    return grow(fd, off + length);
}

static int shim_posix_fallocate(int fd, off_t off, off_t length)
{
    static int (*real)(int, off_t, off_t);
    int saved = errno, result;
    if (!is_tracked(fd))
    {
        if (!real) *(void **) &real = dlsym(RTLD_NEXT, "posix_fallocate");
        return real ? real(fd, off, length) : ENOSYS;
    }
    result = shim_fallocate(fd, 0, off, length) == 0 ? 0 : errno;
    errno = saved;
    return result;
}

/* POSIX_FADV_WILLNEED on a hole: a request that nobody waits for. Losing one costs time, never data. */
static int shim_posix_fadvise(int fd, off_t off, off_t length, int advice)
{
    char message[sizeof (struct request) + MAX_PATH_LEN];
    struct stat st;
    int saved = errno;
    off_t hole = 0, end;
    if (!is_tracked(fd) || advice != POSIX_FADV_WILLNEED)
        return syscall(SYS_fadvise64, fd, off, length, advice) == 0 ? 0 : errno;
    if (sys_fstat(fd, &st) == 0 && off / PAGE * PAGE < st.st_size) hole = hole_length(fd, off / PAGE * PAGE, st.st_size);
    if (hole < PAGE)
    {
        errno = saved;
        return syscall(SYS_fadvise64, fd, off, length, advice) == 0 ? 0 : errno;
    }
    if (replays() && skip_is_on()) { errno = saved; return 0; } /* recovery_prefetch asks for the pages of every record */
    off = off / PAGE * PAGE;
    end = length == 0 || off + length > off + hole ? off + hole : off + length;
    if (agent_connect() == 0)
        for (; off < end; off += MAX_BLOCKS * PAGE)
        {
            uint32_t count = (uint32_t) ((end - off + PAGE - 1) / PAGE);
            size_t n = make_request(message, OP_PREFETCH, paths[fd], (uint32_t) (off / PAGE), count < MAX_BLOCKS ? count : MAX_BLOCKS);
            ssize_t sent = sys_send(agent_fd, message, n, MSG_NOSIGNAL | MSG_DONTWAIT);
            if (sent < 0 && errno == EAGAIN) break;
            /* Half a message would corrupt the stream. */
            if (sent != (ssize_t) n) { agent_close(); break; }
        }
    errno = saved;
    return 0;
}

static ssize_t shim_copy_file_range(int in, off_t *in_off, int out, off_t *out_off, size_t length, unsigned flags)
{
    char buffer[8 * PAGE] __attribute__((aligned(4096)));
    ssize_t total = 0;
    if (!is_tracked(in) && !is_tracked(out)) return syscall(SYS_copy_file_range, in, in_off, out, out_off, length, flags);
    while (length > 0)
    {
        size_t want = length < sizeof buffer ? length : sizeof buffer;
        ssize_t got = in_off ? shim_pread(in, buffer, want, *in_off) : shim_read(in, buffer, want);
        if (got <= 0) return got < 0 && total == 0 ? -1 : total;
        for (ssize_t at = 0; at < got;)
        {
            ssize_t put = out_off ? shim_pwrite(out, buffer + at, (size_t) (got - at), *out_off) : shim_write(out, buffer + at, (size_t) (got - at));
            if (put < 0)
            {
                /* What was read but not written is unread again. */
                if (!in_off) { int saved = errno; sys_lseek(in, at - got, SEEK_CUR); errno = saved; }
                return total > 0 ? total : -1;
            }
            at += put, total += put, length -= (size_t) put;
            if (in_off) *in_off += put;
            if (out_off) *out_off += put;
        }
    }
    return total;
}

/* ---- small files that the log does not know ---- */

/* PostgreSQL's functions and what they take (xlog.h, xloginsert.h, walsender_private.h). */
static void (*log_begin)(void), (*log_data)(const void *, uint32_t), (*log_flags)(uint8_t), (*log_flush)(uint64_t);
static uint64_t (*log_insert)(uint8_t, uint8_t);
static struct abi_walsender **walsender;

static void find_log_functions(void)
{
    check_symbol(ESSENTIAL, &log_begin, "XLogBeginInsert");
    check_symbol(ESSENTIAL, &log_data, "XLogRegisterData");
    check_symbol(ESSENTIAL, &log_flags, "XLogSetRecordFlags");
    check_symbol(ESSENTIAL, &log_flush, "XLogFlush");
    check_symbol(ESSENTIAL, &walsender, "MyWalSnd");
    check_symbol(ESSENTIAL, &log_insert, "XLogInsert");
    if (!log_begin || !log_data || !log_flags || !log_flush || !walsender) log_insert = NULL;
}

static int read_control_file(struct abi_control_file *control)
{
    int fd = sys_openat(AT_FDCWD, "global/pg_control", O_RDONLY | O_CLOEXEC, 0), is_read;
    if (fd < 0) return 0;
    is_read = sys_pread(fd, control, sizeof *control, 0) == sizeof *control;
    sys_close(fd);
    return is_read;
}

/* False on a standby, and once the last checkpoint has begun: nobody may write log beside that. A walsender outlives it, and says that it is stopping before. */
static int may_log(void)
{
    struct abi_control_file control;
    if (!log_insert || !log_page) return 0;
    if (*walsender && check_that(ESSENTIAL, (*walsender)->pid == getpid(), "layout of WalSnd") && (*walsender)->state == ABI_WALSNDSTATE_STOPPING) return 0;
    return read_control_file(&control) && control.state == ABI_DB_IN_PRODUCTION;
}

static int outlives_its_session(const struct abi_slot_file *slot, size_t length)
{
    return check_that(ESSENTIAL, length >= sizeof *slot && slot->magic == ABI_SLOT_MAGIC && slot->version == ABI_SLOT_VERSION, "format of replication slot files")
        && slot->persistency == ABI_RS_PERSISTENT;
}

static int ends_with(const char *p, const char *end)
{
    size_t n = strlen(p), m = strlen(end);
    return n >= m && !strcmp(p + n - m, end);
}

/* Puts a file, or that it is gone, into the log and waits until that is on a write quorum. PostgreSQL may throw an error from here. */
static void keep_file(const char *path, int exists)
{
    struct kept_file head = { .magic = KEPT_MAGIC, .exists = (uint16_t) exists, .path_length = (uint16_t) strlen(path) };
    struct stat st;
    void *contents = NULL;
    uint64_t end;
    int saved = errno;
    if (!may_log()) return;
    if (exists)
    {
        int fd = sys_openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0);
        if (fd < 0) { errno = saved; return; }
        if (sys_fstat(fd, &st) == 0 && st.st_size > 0) contents = mmap(NULL, (size_t) st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
        sys_close(fd);
        if (!contents || contents == MAP_FAILED) { errno = saved; return; }
        head.length = (uint32_t) st.st_size;
        if (!strncmp(path, "pg_replslot/", 12) && !outlives_its_session(contents, head.length))
        {
            munmap(contents, head.length);
            return;
        }
    }
    log_begin();
    log_data(&head, sizeof head);
    log_data(path, head.path_length);
    if (contents) log_data(contents, head.length);
    log_flags(ABI_XLOG_MARK_UNIMPORTANT); /* or an idle server would never be idle: it logs running transactions after each other record, and these make a file */
    end = log_insert(ABI_RM_XLOG_ID, ABI_XLOG_NOOP);
    if (contents) munmap(contents, head.length);
    log_flush(end);
    errno = saved;
}

/* A slot's state is written beside and renamed; a new slot's folder too; one that is dropped is renamed away (slot.c). Snapshots of the catalogue's history
 * for logical decoding are renamed into their folder (snapbuild.c). */
static void renamed(const char *from, const char *to)
{
    char path[MAX_PATH_LEN + 16];
    if (!strncmp(to, "pg_logical/snapshots/", 21) && ends_with(to, ".snap")) keep_file(to, 1);
    if (strncmp(to, "pg_replslot/", 12) || strlen(to) >= MAX_PATH_LEN) return;
    if (ends_with(to, "/state") && !strstr(to, ".tmp/")) keep_file(to, 1);
    else if (!strchr(to + 12, '/') && (ends_with(from, ".tmp") || ends_with(to, ".tmp")))
    {
        int exists = !ends_with(to, ".tmp");
        snprintf(path, sizeof path, "%s/state", exists ? to : from);
        keep_file(path, exists);
    }
}

/* Where rows of a rewritten catalogue went, for logical decoding of what is older: complete when who wrote it syncs it (rewriteheap.c). Checkpoints sync it again,
 * through a descriptor that reads too. */
static int sync_file(int fd)
{
    char path[4096];
    const char *rel;
    if (!*data_folder || is_tracked(fd) || (fcntl(fd, F_GETFL) & O_ACCMODE) != O_WRONLY) return 0;
    if ((rel = path_of(fd, path, sizeof path)) && !strncmp(rel, "pg_logical/mappings/", 20)) keep_file(rel, 1);
    return 0;
}

/* ---- the names of libc ---- */

#define MODE_OF(flags) mode_t mode = 0; \
    if ((flags) & (O_CREAT | __O_TMPFILE)) { va_list args; va_start(args, flags); mode = (mode_t) va_arg(args, int); va_end(args); }
#ifndef __O_TMPFILE
#define __O_TMPFILE 020000000
#endif

/* A log file from before this life is there soon, if a slot needs it: without it PostgreSQL would tell the consumer that it is gone for good. */
static int open_file(const char *path, int flags, mode_t mode)
{
    if ((flags & O_TRUNC) && outbound_refuses_overwrite(path)) return -1;
    int fd = sys_openat(AT_FDCWD, path, flags, mode), comes;
    uint64_t start;
    if (fd < 0 && errno == ENOENT && active && log_page && (start = log_file_start(path)) != 0 && start < __atomic_load_n(&log_page->first, __ATOMIC_RELAXED))
    {
        int64_t since = now_ms();
        do
        {
            comes = __atomic_load_n(&log_page->earlier_comes, __ATOMIC_ACQUIRE);
            fd = sys_openat(AT_FDCWD, path, flags, mode);
        }
        while (fd < 0 && errno == ENOENT && comes && still_comes(since));
        if (fd < 0) errno = ENOENT;
    }
    return remember(fd, path);
}

EXPORT int open(const char *path, int flags, ...) { MODE_OF(flags) return open_file(path, flags, mode); }
EXPORT int open64(const char *path, int flags, ...) { MODE_OF(flags) return open_file(path, flags, mode); }
EXPORT int __open_2(const char *path, int flags) { return open_file(path, flags, 0); }
EXPORT int __open64_2(const char *path, int flags) { return open_file(path, flags, 0); }
EXPORT int creat(const char *path, mode_t mode) { return remember(sys_openat(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode), path); }
EXPORT int creat64(const char *path, mode_t mode) { return remember(sys_openat(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode), path); }

/* A name relative to a folder other than the working directory is none of PostgreSQL's. */
static int remember_at(int dir, int fd, const char *path) { return remember(fd, dir == AT_FDCWD || path[0] == '/' ? path : ""); }
EXPORT int openat(int dir, const char *path, int flags, ...) { MODE_OF(flags) return remember_at(dir, sys_openat(dir, path, flags, mode), path); }
EXPORT int openat64(int dir, const char *path, int flags, ...) { MODE_OF(flags) return remember_at(dir, sys_openat(dir, path, flags, mode), path); }
EXPORT int __openat_2(int dir, const char *path, int flags) { return remember_at(dir, sys_openat(dir, path, flags, 0), path); }
EXPORT int __openat64_2(int dir, const char *path, int flags) { return remember_at(dir, sys_openat(dir, path, flags, 0), path); }

EXPORT int close(int fd)
{
    if ((unsigned) fd < MAX_FDS) tracked[fd] = 0;
    if (fd == client_fd) client_fd = -1;
    return sys_close(fd);
}

/* The end of a standby's recovery begins a timeline; Redoubt's log has one. */
static void stay_standby(const char *to)
{
    uint64_t timeline;
    if (log_page || !log_file_start(to) || !hex_digits(to + 7, 8, &timeline) || timeline == 1) return;
    dprintf(2, "pgshim: PostgreSQL was told to promote itself; a replica becomes the primary by `redoubt failover` or `kubectl redoubt promote`, and this one restarts now\n");
    _exit(1);
}

EXPORT int rename(const char *from, const char *to)
{
    int result;
    if (active && to[0] == 'p') stay_standby(to);
    result = (int) syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
    if (result == 0 && active && to[0] == 'p') renamed(from, to);
    return result;
}

EXPORT int unlink(const char *path)
{
    int result = (int) syscall(SYS_unlinkat, AT_FDCWD, path, 0);
    if (result == 0 && active && ((!strncmp(path, "pg_logical/snapshots/", 21) && ends_with(path, ".snap")) || !strncmp(path, "pg_logical/mappings/", 20))) keep_file(path, 0);
    return result;
}

EXPORT int dup(int fd) { return remember_copy(fd, (int) syscall(SYS_dup, fd)); }
EXPORT int dup2(int from, int to) { return from == to ? fcntl(from, F_GETFD) < 0 ? -1 : to : remember_copy(from, (int) syscall(SYS_dup3, from, to, 0)); }
EXPORT int dup3(int from, int to, int flags) { return remember_copy(from, (int) syscall(SYS_dup3, from, to, flags)); }

EXPORT ssize_t read(int fd, void *buf, size_t count) { return shim_read(fd, buf, count); }
EXPORT ssize_t __read_chk(int fd, void *buf, size_t count, size_t room) { if (count > room) abort(); return shim_read(fd, buf, count); }
EXPORT ssize_t pread(int fd, void *buf, size_t count, off_t off) { return shim_pread(fd, buf, count, off); }
EXPORT ssize_t pread64(int fd, void *buf, size_t count, off64_t off) { return shim_pread(fd, buf, count, off); }
EXPORT ssize_t __pread_chk(int fd, void *buf, size_t count, off_t off, size_t room) { if (count > room) abort(); return shim_pread(fd, buf, count, off); }
EXPORT ssize_t __pread64_chk(int fd, void *buf, size_t count, off64_t off, size_t room) { if (count > room) abort(); return shim_pread(fd, buf, count, off); }
EXPORT ssize_t preadv(int fd, const struct iovec *iov, int n, off_t off) { return shim_preadv(fd, iov, n, off); }
EXPORT ssize_t preadv64(int fd, const struct iovec *iov, int n, off64_t off) { return shim_preadv(fd, iov, n, off); }

EXPORT ssize_t write(int fd, const void *buf, size_t count) { return shim_write(fd, buf, count); }
EXPORT ssize_t pwrite(int fd, const void *buf, size_t count, off_t off) { return shim_pwrite(fd, buf, count, off); }
EXPORT ssize_t pwrite64(int fd, const void *buf, size_t count, off64_t off) { return shim_pwrite(fd, buf, count, off); }
EXPORT ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t off) { return shim_pwritev(fd, iov, n, off); }
EXPORT ssize_t pwritev64(int fd, const struct iovec *iov, int n, off64_t off) { return shim_pwritev(fd, iov, n, off); }

/* A hole is a page like any other: who copies a file around its holes would lose it. */
static off_t shim_lseek(int fd, off_t off, int whence)
{
    struct stat st;
    if (!is_tracked(fd) || (whence != SEEK_DATA && whence != SEEK_HOLE)) return sys_lseek(fd, off, whence);
    if (sys_fstat(fd, &st) != 0) return -1;
    if (off < 0 || off >= st.st_size) { errno = ENXIO; return -1; }
    return sys_lseek(fd, whence == SEEK_DATA ? off : st.st_size, SEEK_SET);
}

EXPORT off_t lseek(int fd, off_t off, int whence) { return shim_lseek(fd, off, whence); }
EXPORT off64_t lseek64(int fd, off64_t off, int whence) { return shim_lseek(fd, off, whence); }

EXPORT int ftruncate(int fd, off_t length) { return shim_ftruncate(fd, length); }
EXPORT int ftruncate64(int fd, off64_t length) { return shim_ftruncate(fd, length); }

static int shim_truncate(const char *path, off_t length)
{
    int fd, result, saved;
    const char *rel = active ? relative_path(path) : NULL;
    if (!rel || !tracked_path(rel)) return (int) syscall(SYS_truncate, path, length);
    if ((fd = remember(sys_openat(AT_FDCWD, path, O_WRONLY | O_CLOEXEC, 0), path)) < 0) return -1;
    result = shim_ftruncate(fd, length);
    saved = errno;
    close(fd);
    errno = saved;
    return result;
}

EXPORT int truncate(const char *path, off_t length) { return shim_truncate(path, length); }
EXPORT int truncate64(const char *path, off64_t length) { return shim_truncate(path, length); }

EXPORT int fallocate(int fd, int mode, off_t off, off_t length) { return shim_fallocate(fd, mode, off, length); }
EXPORT int fallocate64(int fd, int mode, off64_t off, off64_t length) { return shim_fallocate(fd, mode, off, length); }
EXPORT int posix_fallocate(int fd, off_t off, off_t length) { return shim_posix_fallocate(fd, off, length); }
EXPORT int posix_fallocate64(int fd, off64_t off, off64_t length) { return shim_posix_fallocate(fd, off, length); }
EXPORT int posix_fadvise(int fd, off_t off, off_t length, int advice) { return shim_posix_fadvise(fd, off, length, advice); }
EXPORT int posix_fadvise64(int fd, off64_t off, off64_t length, int advice) { return shim_posix_fadvise(fd, off, length, advice); }
EXPORT ssize_t copy_file_range(int in, off64_t *in_off, int out, off64_t *out_off, size_t length, unsigned flags)
{
    return shim_copy_file_range(in, in_off, out, out_off, length, flags);
}

/* libc reads for stdio by itself: a tracked file that is opened to be read gets a stream that reads here. The cookie is the descriptor. */
static ssize_t stream_read(void *cookie, char *buf, size_t n) { return shim_read((int) (intptr_t) cookie, buf, n); }

static int stream_seek(void *cookie, off64_t *off, int whence)
{
    off_t at = shim_lseek((int) (intptr_t) cookie, *off, whence);
    if (at < 0) return -1;
    *off = at;
    return 0;
}

static int stream_close(void *cookie) { return close((int) (intptr_t) cookie); }

static FILE *stream_of(int fd)
{
    cookie_io_functions_t calls = { stream_read, NULL, stream_seek, stream_close };
    return fopencookie((void *) (intptr_t) fd, "r", calls);
}

static FILE *shim_fopen(const char *name, const char *path, const char *mode)
{
    FILE *(*real)(const char *, const char *);
    int reads = active && mode[0] == 'r' && !strchr(mode, '+');
    const char *rel = active ? relative_path(path) : NULL;
    if (rel && mode[0] == 'w' && !strcmp(rel, "promote")) { errno = EPERM; return NULL; }
    if (mode[0] == 'w' && outbound_refuses_overwrite(path)) return NULL;
    if (active && ends_with(path, "/pg_stat_tmp/redoubt.conf")) path = "/dev/null"; /* keeps away servers that have no pgshim */
    if ((reads && rel && (tracked_path(rel) || is_scratch_path(rel))) || (reads && !postmaster_pid && *data_folder))
    {
        int fd = remember(sys_openat(AT_FDCWD, path, O_RDONLY | (strchr(mode, 'e') ? O_CLOEXEC : 0), 0), path);
        if (fd < 0) return NULL;
        if (is_tracked(fd))
        {
            FILE *stream = stream_of(fd);
            if (!stream) close(fd);
            return stream;
        }
        close(fd);
    }
    *(void **) &real = dlsym(RTLD_NEXT, name);
    if (!real) { errno = ENOSYS; return NULL; }
    return real(path, mode);
}

EXPORT FILE *fopen(const char *path, const char *mode) { return shim_fopen("fopen", path, mode); }
EXPORT FILE *fopen64(const char *path, const char *mode) { return shim_fopen("fopen64", path, mode); }

/* Nothing local need survive but the log, and that survives in storage. */
EXPORT int fsync(int fd) { return is_log(fd) ? log_sync() : active ? sync_file(fd) : (int) syscall(SYS_fsync, fd); }
EXPORT int fdatasync(int fd) { return is_log(fd) ? log_flush_sync() : active ? 0 : (int) syscall(SYS_fdatasync, fd); }
EXPORT int sync_file_range(int fd, off64_t off, off64_t length, unsigned flags) { return active ? 0 : (int) syscall(SYS_sync_file_range, fd, off, length, flags); }

/* libpq and OpenSSL inside PostgreSQL write to their clients with it. */
EXPORT ssize_t send(int fd, const void *buf, size_t n, int flags)
{
    if (!lease_holds()) { errno = ECONNRESET; return -1; }
    /* The socket is the first member of struct Port (libpq-be.h), and is erased there before the backend exits. */
    if (client_fd < 0 && client && *client && fd == *(int *) *client) client_fd = fd, client_owner = getpid();
    return sys_send(fd, buf, n, flags);
}

/* PostgreSQL exits on a Terminate message without reading the TLS close_notify behind it, and the kernel resets a connection that is closed
 * with unread data. kubectl port-forward takes one reset for the loss of the pod, and ends. So the FIN goes first, after all of PostgreSQL's
 * exit callbacks, and what has arrived is discarded. Nothing is waited for: a peer that has the FIN reads end-of-file, whatever follows. */
__attribute__((destructor)) static void end_connection(void)
{
    char unread[4096];
    if (client_fd < 0 || client_owner != getpid() || shutdown(client_fd, SHUT_WR) != 0) return;
    for (int i = 0; i < 64 && recv(client_fd, unread, sizeof unread, MSG_DONTWAIT) > 0; i++) continue;
}

/* ---- clients that come too early ---- */

#define CANNOT_CONNECT_NOW (5 + (7 << 6) + (('P' - '0') << 12) + (0 << 18) + (3 << 24))                 /* MAKE_SQLSTATE of 57P03 */

typedef void (*authentication_hook)(void *port, int status);
static authentication_hook *client_hook;
static _Bool (*error_start)(int level, const char *domain);
static int (*error_code)(int code), (*error_message)(const char *format, ...);
static void (*error_finish)(const char *file, int line, const char *function);

/* As ClientAuthentication_hook (auth.h): after TLS, which a driver needs before it believes an error, and whether or not the password was right. */
static void refuse_client(void *port, int status)
{
    (void) port;
    (void) status;
    error_start(ABI_FATAL, NULL);
    error_code(CANNOT_CONNECT_NOW);
    error_message("the database system is starting up");
    error_finish(__FILE__, __LINE__, __func__);
}

static void find_refusal(void)
{
    check_symbol(ESSENTIAL, &error_start, "errstart");
    check_symbol(ESSENTIAL, &error_code, "errcode");
    check_symbol(ESSENTIAL, &error_message, "errmsg");
    check_symbol(ESSENTIAL, &error_finish, "errfinish");
    check_symbol(ESSENTIAL, &client_hook, "ClientAuthentication_hook");
}

/* Sets the hook that the postmaster's next child inherits. */
static void set_refusal(int refuse)
{
    static authentication_hook others;
    if (*client_hook != refuse_client) others = *client_hook;
    *client_hook = refuse ? refuse_client : others;
}

/* It is decided here and not after the authentication, which may have met a password that the agent has replaced since. */
EXPORT int accept(int fd, __SOCKADDR_ARG address, socklen_t *length)
{
    char closed[sizeof memory_folder + 16];
    int accepted, family = AF_UNSPEC, saved;
    socklen_t size = sizeof family;
    if ((accepted = accept4(fd, address, length, 0)) < 0 || !*memory_folder || !client_hook) return accepted;
    saved = errno;
    check_callbacks();
    snprintf(closed, sizeof closed, "%s/pgshim.closed", memory_folder);
    getsockopt(accepted, SOL_SOCKET, SO_DOMAIN, &family, &size);
    set_refusal(family != AF_UNIX && access(closed, F_OK) == 0);
    errno = saved;
    return accepted;
}

/* ---- shared memory ---- */

/* PostgreSQL's POSIX shared memory, /PostgreSQL.N, is a file in the agent's folder. */
static int memory_path(char *out, size_t room, const char *name)
{
    if (!*memory_folder || strncmp(name, "/PostgreSQL.", 12) || strchr(name + 1, '/')) return 0;
    return (size_t) snprintf(out, room, "%s%s", memory_folder, name) < room;
}

/* PostgreSQL's %m (pg_strerror_r). The errno stays ENOSPC, because no other gives SQLSTATE 53100. */
EXPORT char *strerror_r(int error, char *buffer, size_t room)
{
    static char *(*real)(int, char *, size_t);
    if (error == ENOSPC && *no_room_text && log_page && __atomic_load_n(&log_page->no_room, __ATOMIC_RELAXED)) return no_room_text;
    char *refusal = outbound_error_text(error);
    if (refusal) return refusal;
    if (!real) *(void **) &real = dlsym(RTLD_NEXT, "strerror_r");
    return real ? real(error, buffer, room) : "unknown error";
}

EXPORT int shm_open(const char *name, int flags, mode_t mode)
{
    static int (*real)(const char *, int, mode_t);
    char path[sizeof memory_folder + 32];
    if (memory_path(path, sizeof path, name)) return sys_openat(AT_FDCWD, path, flags | O_NOFOLLOW | O_CLOEXEC, mode);
    if (!real) *(void **) &real = dlsym(RTLD_NEXT, "shm_open");
    if (!real) { errno = ENOSYS; return -1; }
    return real(name, flags, mode);
}

EXPORT int shm_unlink(const char *name)
{
    static int (*real)(const char *);
    char path[sizeof memory_folder + 32];
    if (memory_path(path, sizeof path, name)) return (int) syscall(SYS_unlinkat, AT_FDCWD, path, 0);
    if (!real) *(void **) &real = dlsym(RTLD_NEXT, "shm_unlink");
    if (!real) { errno = ENOSYS; return -1; }
    return real(name);
}

/*
 * The first System V segment that a server makes is the one that it keeps for life. It is removed as soon as it is attached: the kernel then frees it
 * with the last process that has it, however that ends.
 */
static int server_segment = -1, server_segment_removed;

EXPORT int shmget(key_t key, size_t size, int flags)
{
    int id = (int) syscall(SYS_shmget, key, size, flags);
    if (id >= 0 && active && server_segment < 0 && flags & IPC_CREAT && flags & IPC_EXCL) server_segment = id;
    return id;
}

EXPORT void *shmat(int id, const void *at, int flags)
{
    void *memory = (void *) syscall(SYS_shmat, id, at, flags);
    int saved = errno;
    if (memory != (void *) -1 && id == server_segment && !server_segment_removed)
        server_segment_removed = syscall(SYS_shmctl, id, IPC_RMID, NULL) == 0;
    errno = saved;
    return memory;
}

EXPORT int shmctl(int id, int command, struct shmid_ds *data)
{
    if (command == IPC_RMID && id == server_segment && server_segment_removed) return 0;
    return (int) syscall(SYS_shmctl, id, command, data);
}

/* ---- tablespaces ---- */

/*
 * A tablespace is a folder of the data directory, wherever it was to be: its files are cache as all others are, and go with them. And the servers of one machine, as a
 * primary and its replica, would have one folder for it, each with its own pages.
 */
static int is_tablespace(const char *path)
{
    const char *end = active && !strncmp(path, "pg_tblspc/", 10) ? digits(path + 10) : NULL;
    return end && *end == 0;
}

/* PG_17_202406281: PostgreSQL has just made one where the tablespace was to be. */
static int name_version_folder(char *out, size_t room)
{
    struct abi_control_file control;
    char major[8] = "";
    int version = sys_openat(AT_FDCWD, "PG_VERSION", O_RDONLY | O_CLOEXEC, 0);
    int read = version >= 0 && sys_read(version, major, sizeof major - 1) > 0 && read_control_file(&control);
    if (version >= 0) sys_close(version);
    if (!read) { errno = EIO; return 0; }
    major[strspn(major, "0123456789")] = 0;
    return (size_t) snprintf(out, room, "PG_%s_%u", major, control.catalog_version_no) < room;
}

static int make_folder(const char *path) { return syscall(SYS_mkdirat, AT_FDCWD, path, 0700) == 0 || errno == EEXIST; }

EXPORT int symlink(const char *place, const char *link)
{
    char version[32], path[4096];
    if (!is_tablespace(link)) return (int) syscall(SYS_symlinkat, place, AT_FDCWD, link);
    if (!name_version_folder(version, sizeof version) || !make_folder(link)) return -1;
    snprintf(path, sizeof path, "%s/%s", link, version);
    if (!make_folder(path)) return -1;
    if ((size_t) snprintf(path, sizeof path, "%s/%s", place, version) < sizeof path) syscall(SYS_unlinkat, AT_FDCWD, path, AT_REMOVEDIR);
    return 0;
}

/* Who replays that a tablespace was made need not have the place, and has the folder when he was made after that. */
static int replayed_elsewhere(const char *path) { return active && path[0] == '/' && replays(); }

EXPORT int chmod(const char *path, mode_t mode)
{
    return syscall(SYS_fchmodat, AT_FDCWD, path, mode) == 0 || replayed_elsewhere(path) ? 0 : -1;
}

EXPORT int mkdir(const char *path, mode_t mode)
{
    return syscall(SYS_mkdirat, AT_FDCWD, path, mode) == 0 || replayed_elsewhere(path) ? 0 : -1;
}

EXPORT int rmdir(const char *path)
{
    return syscall(SYS_unlinkat, AT_FDCWD, path, AT_REMOVEDIR) == 0 || (errno == ENOTEMPTY && is_tablespace(path) && replays()) ? 0 : -1;
}

/* ---- the user ---- */

/* A cluster may choose an id that no image knows (OpenShift). */
EXPORT struct passwd *getpwuid(uid_t uid)
{
    static struct passwd *(*real)(uid_t);
    static struct passwd nameless = { .pw_name = "redoubt", .pw_passwd = "x", .pw_gecos = "", .pw_dir = "/", .pw_shell = "/bin/false" };
    struct passwd *known;
    if (!real) *(void **) &real = dlsym(RTLD_NEXT, "getpwuid");
    known = real ? real(uid) : NULL;
    if (known || uid != geteuid()) return known;
    nameless.pw_uid = uid;
    nameless.pw_gid = getegid();
    return &nameless;
}

/* ---- start ---- */

static void die(const char *what, const char *name)
{
    dprintf(2, "pgshim: %s %s: %s\n", what, name, strerror(errno));
    _exit(2);
}

void shim_die(const char *what, const char *name) { die(what, name); }

static void map_cache(const char *path)
{
    struct stat st;
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_CACHE", path);
    if (st.st_size < (off_t) sizeof *cache) { errno = EINVAL; die("REDOUBT_SHIM_CACHE is too short:", path); }
    cache = mmap(NULL, (size_t) st.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (cache == MAP_FAILED) die("cannot map", path);
    if (cache->magic != CACHE_MAGIC || cache->version != 3 || sizeof *cache + cache->entries * sizeof (struct cache_entry) > (size_t) st.st_size)
    {
        errno = EPROTO;
        die("not made by this agent:", path);
    }
    sys_close(fd);
}

static void map_log_page(const char *path)
{
    struct stat st;
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_LOG", path);
    if (st.st_size < (off_t) sizeof *log_page) { errno = EINVAL; die("REDOUBT_SHIM_LOG is too short:", path); }
    log_page = mmap(NULL, sizeof *log_page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (log_page == MAP_FAILED) die("cannot map", path);
    if (log_page->magic != LOG_MAGIC || log_page->version != 1) { errno = EPROTO; die("not made by this agent:", path); }
    sys_close(fd);
}

/* A catalog version is a date and a digit. What io_uring reads does not come through here, and a hole would be a page of zeros. */
static void check_files(void)
{
    struct abi_control_file control;
    check_that(ESSENTIAL, has_setting("block_size", TEXT_OF(PAGE)), "block_size");
    check_that(ESSENTIAL, has_setting("segment_size", TEXT_OF(ABI_RELSEG_SIZE)), "segment_size");
    check_that(ESSENTIAL, has_setting("wal_block_size", TEXT_OF(PAGE)), "wal_block_size");
    check_that(ESSENTIAL, has_setting("wal_segment_size", TEXT_OF(LOG_FILE_SIZE)), "wal_segment_size");
    check_that(ESSENTIAL, pg_major < 18 || has_setting("io_method", "worker") || has_setting("io_method", "sync"), "io_method");
    check_that(ESSENTIAL, read_control_file(&control) && control.catalog_version_no / 10000000 == 20 && (unsigned) control.state <= ABI_DB_IN_PRODUCTION,
               "layout of pg_control");
}

static void start_files(void)
{
    const char *path = getenv("REDOUBT_SHIM_SOCKET"), *locks = getenv("REDOUBT_SHIM_LOCKS"), *timeout = getenv("REDOUBT_SHIM_TIMEOUT_MS");
    const char *log = getenv("REDOUBT_SHIM_LOG"), *memory = getenv("REDOUBT_SHIM_MEMORY"), *shared = getenv("REDOUBT_SHIM_CACHE");
    const char *data = getenv("REDOUBT_SHIM_DATA"), *ring = getenv("REDOUBT_SHIM_USAGE"), *marked = getenv("REDOUBT_SHIM_MARKS");
    const char *no_room = getenv("REDOUBT_SHIM_NO_ROOM");
    size_t length = 1024 * SLOT;
    int fd = -1;
    if (!path || !*path) return;
    if (strlen(path) >= sizeof socket_path) { errno = ENAMETOOLONG; die("REDOUBT_SHIM_SOCKET", path); }
    strcpy(socket_path, path);
    if (timeout && atoi(timeout) > 0) timeout_ms = atoi(timeout);
    if (memory && strlen(memory) >= sizeof memory_folder) { errno = ENAMETOOLONG; die("REDOUBT_SHIM_MEMORY", memory); }
    if (memory) strcpy(memory_folder, memory);
    if (no_room) snprintf(no_room_text, sizeof no_room_text, "%s", no_room);
    if (locks && *locks)
    {
        struct stat st;
        if ((fd = sys_openat(AT_FDCWD, locks, O_RDWR | O_CLOEXEC, 0)) < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_LOCKS", locks);
        for (length = SLOT; length * 2 <= (size_t) st.st_size;) length *= 2;
        if (st.st_size < SLOT) { errno = EINVAL; die("REDOUBT_SHIM_LOCKS is empty:", locks); }
    }
    slots = mmap(NULL, length, PROT_READ | PROT_WRITE, fd >= 0 ? MAP_SHARED : MAP_SHARED | MAP_ANONYMOUS, fd, 0);
    if (slots == MAP_FAILED) die("cannot map", "the lock table");
    if (fd >= 0) sys_close(fd);
    slot_mask = length / SLOT - 1;
    if (log && *log) map_log_page(log), overlap_start();
    if (shared && *shared) map_cache(shared);
    if (ring && *ring) map_usage(ring);
    if (marked && *marked) marks_map(marked), skip_start();
    wal_start(getenv("REDOUBT_SHIM_WAL_SOCKET"), getenv("REDOUBT_SHIM_WAL_FROM"));
    find_interrupts();
    find_log_functions();
    find_refusal();
    when_configured(check_files);
    if (!data || !realpath(data, data_folder)) *data_folder = 0;
    active = 1;
    if (!postmaster_pid && *data_folder)
    {
        FILE *stream;
        for (fd = 0; fd < INHERITED_FDS; fd++) remember(fd, "");
        if (is_tracked(0) && (stream = stream_of(0))) stdin = stream;
    }
}

/* The only constructor. The server calls the parts back in the order in which they start here. */
__attribute__((constructor)) static void start(void)
{
    activity_start();
    checks_start();
    custom_wal_start();
    outbound_start();
    start_files();
    session_start();
}
