/* Maps the page that a primary shares with its agent, and records the ends of commits in it. */
#include "../base/system.h"

#include "log_page.h"

#define LOG_MAGIC 0x474C4452u

struct log_page *log_page;

void map_log_page(const char *path)
{
    struct stat st;
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_LOG", path);
    if (st.st_size < (off_t) sizeof *log_page) die_with(EINVAL, "REDOUBT_SHIM_LOG is too short:", path);
    log_page = mmap(NULL, sizeof *log_page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (log_page == MAP_FAILED) die("cannot map", path);
    if (log_page->magic != LOG_MAGIC || log_page->version != 1) die_with(EPROTO, "not made by this agent:", path);
    sys_close(fd);
}

uint64_t newest_commit_end(void)
{
    return log_page ? __atomic_load_n(&log_page->commit_end, __ATOMIC_SEQ_CST) : 0;
}

void note_commit_end(uint64_t end)
{
    for (uint64_t seen = newest_commit_end(); log_page && seen < end;)
        if (__atomic_compare_exchange_n(&log_page->commit_end, &seen, end, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) return;
}

uint64_t *commit_marks(int *count)
{
    _Static_assert(sizeof *log_page == 4096, "LogPage.Length");
    _Static_assert(__builtin_offsetof(struct log_page, vdl) == 2048, "LogPage.VdlAt");
    _Static_assert(__builtin_offsetof(struct log_page, traced) == 1024, "LogPage.TracedAt");
    *count = sizeof log_page->commit_marks / sizeof *log_page->commit_marks;
    return log_page ? log_page->commit_marks : NULL;
}
