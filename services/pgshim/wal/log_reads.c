/*
 * Reads WAL files. The local WAL begins in mid-file, with the bootstrap's checkpoint. The agent fetches the earlier part of that file into
 * pg_wal/.earlier, and the oldest file that a replication slot needs. A reader waits while that is in progress. The files in between are
 * empty, and are read from storage.
 *
 * WAL that could not be fetched is zeros on disk, and no valid WAL page begins with zeros. Such a read fails, because a standby would write
 * the zeros over its own WAL.
 */
#include "log_reads.h"

#include "../base/environment.h"
#include "../base/process.h"
#include "../files/cache.h"
#include "../files/descriptors.h"
#include "../files/locks.h"
#include "../files/log_page.h"
#include "decoder.h"
#include "proofs.h"

#define EARLIER_WAIT_MS 60000

/* Pauses and returns true while the agent is fetching earlier WAL. */
static int await_earlier(int64_t since)
{
    struct timespec pause = { 0, 20000000 };
    if (!__atomic_load_n(&log_page->earlier_comes, __ATOMIC_ACQUIRE) || now_ms() - since > EARLIER_WAIT_MS) return 0;
    nanosleep(&pause, NULL);
    return 1;
}

/* Like pread, but returns 0 if a page of the range is missing, which shows as a magic number of zero. */
static ssize_t read_earlier(int fd, void *buf, size_t count, off_t off)
{
    for (off_t page = off / PAGE * PAGE; page < off + (off_t) count; page += PAGE)
    {
        uint16_t magic = 0;
        if (sys_pread(fd, &magic, sizeof magic, page) != sizeof magic || !magic) return 0;
    }
    return sys_pread(fd, buf, count, off);
}

/* Reads WAL that may have been evicted. A read that ended before the agent announced the eviction is valid. */
static ssize_t read_kept(int fd, void *buf, size_t count, off_t off, uint64_t at)
{
    ssize_t got = sys_pread(fd, buf, count, off);
    struct stat st;
    uint32_t *word;
    __atomic_thread_fence(__ATOMIC_SEQ_CST);
    if (!cache || at >= __atomic_load_n(&cache->log_gone, __ATOMIC_SEQ_CST)) return got;
    if (sys_fsize(fd, &st) != 0) return -1;
    lock_word(word = lock_of_key(st.st_ino));
    got = read_earlier(fd, buf, count, off);
    unlock_word(word);
    if (got > 0) return got;
    errno = ENODATA;
    return -1;
}

/* Reads local WAL. A primary asks storage for what it has evicted or discarded, and for what its disk has damaged. */
static ssize_t read_kept_or_stored(int fd, void *buf, size_t count, off_t off, uint64_t at)
{
    ssize_t got = read_kept(fd, buf, count, off, at);
    int is_gone = got < 0 ? errno == ENODATA : is_damaged_log(fd, buf, (size_t) got, at);
    return is_gone && log_page ? wal_read(buf, count, at, timeout_ms) : got;
}

/* Reads a file from before the bootstrap. An eviction leaves a file's first page. */
static ssize_t read_older(int fd, void *buf, size_t count, off_t off, uint64_t at)
{
    ssize_t got = read_earlier(fd, buf, count, off);
    __atomic_thread_fence(__ATOMIC_SEQ_CST);
    int is_intact = !cache || at >= __atomic_load_n(&cache->log_gone, __ATOMIC_SEQ_CST) || off + (off_t) count <= PAGE;
    return got > 0 && is_intact ? got : wal_read(buf, count, at, timeout_ms);
}

/* PostgreSQL checks a file's first page header before it reads any other page. The file has that header, so the start does not wait. */
ssize_t log_read(int fd, void *buf, size_t count, off_t off, int is_decoded)
{
    static int is_logged;
    uint64_t start, at, first = log_page ? __atomic_load_n(&log_page->first, __ATOMIC_RELAXED) : 0;
    int64_t since = now_ms();
    ssize_t got = -1;
    int earlier, is_fetching, is_header = is_decoded && off == 0 && count <= PAGE;
    /* Past its end, a file would otherwise go on with the next one's WAL. */
    if (off < 0 || off >= LOG_FILE_SIZE || count == 0) return sys_pread(fd, buf, count, off);
    if (count > (size_t) (LOG_FILE_SIZE - off)) count = (size_t) (LOG_FILE_SIZE - off);
    memcpy(&start, fd_paths[fd], sizeof start);
    at = start + (uint64_t) off;
    if (wal_local_from && serves_client())
    {
        if (at >= wal_local_from && ((got = read_kept(fd, buf, count, off, at)) >= 0 || errno != ENODATA)) return got;
        return wal_read(buf, count, at, timeout_ms);
    }
    if (at >= first) return read_kept_or_stored(fd, buf, count, off, at);
    if (start + LOG_FILE_SIZE <= first) return read_older(fd, buf, count, off, at);
    do
    {
        is_fetching = __atomic_load_n(&log_page->earlier_comes, __ATOMIC_ACQUIRE);
        if ((earlier = sys_openat(AT_FDCWD, "pg_wal/.earlier", O_RDONLY | O_CLOEXEC, 0)) >= 0)
        {
            got = read_earlier(earlier, buf, count < first - at ? count : first - at, off);
            sys_close(earlier);
        }
    }
    while (got <= 0 && is_fetching && (!is_header || serves_client()) && await_earlier(since));
    if (got > 0) return got;
    if (is_header) return read_kept(fd, buf, count, off, at);
    if (!is_logged)
        dprintf(2, "pgshim: the WAL before %X/%08X was written by an earlier compute and is not here; "
                "a standby that lacks it needs a new base backup\n", (unsigned) (first >> 32), (unsigned) first);
    is_logged = 1;
    errno = ENODATA;
    return -1;
}

/* Without the wait, PostgreSQL would report to a slot's consumer that its WAL is gone for good. */
int open_earlier_log(const char *path, int flags, mode_t mode)
{
    uint64_t start = log_page ? log_file_start(path) : 0;
    int fd, is_fetching;
    if (start == 0 || start >= __atomic_load_n(&log_page->first, __ATOMIC_RELAXED)) return -1;
    int64_t since = now_ms();
    do
    {
        is_fetching = __atomic_load_n(&log_page->earlier_comes, __ATOMIC_ACQUIRE);
        fd = sys_openat(AT_FDCWD, path, flags, mode);
    }
    while (fd < 0 && errno == ENOENT && is_fetching && await_earlier(since));
    if (fd < 0) errno = ENOENT;
    return fd;
}
