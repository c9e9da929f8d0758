/* Records checksums of recent WAL pages and the end of the last complete record, from PostgreSQL's buffers as it writes them. */
#include "proofs.h"

#include "../base/postgres_abi.h"
#include "../files/checksum.h"
#include "../files/log_page.h"

/* Checksums are kept for four files of WAL. Older files are usually discarded, and come from storage. */
#define KNOWN_PAGES 8192

/* A ring indexed by page number. An item has the number's low 32 bits in its upper half, and the page's sum, which is never 0, below. */
static uint64_t *sums;

void proofs_start(void)
{
    sums = mmap(NULL, KNOWN_PAGES * sizeof *sums, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (sums == MAP_FAILED) die("cannot map", "the checksums of the WAL");
}

static size_t aligned(size_t length) { return (length + 7) / 8 * 8; }

/* The offset behind the last record that ends in a full page; 0 if none does. */
static size_t last_end_in(const char *page)
{
    struct abi_wal_page header;
    size_t end = 0, next;
    uint32_t length;
    memcpy(&header, page, sizeof header);
    next = header.xlp_info & ABI_XLP_LONG_HEADER ? ABI_LONG_PAGE_HEADER : sizeof header;
    if (header.xlp_info & ABI_XLP_FIRST_IS_CONTRECORD) length = header.xlp_rem_len;
    else memcpy(&length, page + next, sizeof length);
    while (length != 0 && (next += aligned(length)) <= PAGE)
    {
        end = next;
        if (end == PAGE) break;
        memcpy(&length, page + end, sizeof length);
    }
    return end;
}

/* An insertion reports its progress only at its start and at each page's start. So within a page, `final` is between two records. */
static uint64_t records_end(const char *pages, uint64_t first, uint64_t final)
{
    if (final % PAGE) return final;
    for (uint64_t page = final; page > first;)
    {
        size_t end;
        page -= PAGE;
        if ((end = last_end_in(pages + (page - first)))) return page + end;
    }
    return 0;
}

void note_written(const char *bytes, uint64_t at, uint64_t final)
{
    /* The rest of a short write begins within a page, whose start is still in the same buffer. */
    const char *pages = bytes - at % PAGE;
    uint64_t first = at / PAGE * PAGE, end = records_end(pages, first, final);
    if (end > log_page->records_end) __atomic_store_n(&log_page->records_end, end, __ATOMIC_RELEASE);
    for (uint64_t page = first; page + PAGE <= final; page += PAGE)
        __atomic_store_n(sums + page / PAGE % KNOWN_PAGES, page / PAGE << 32 | sum_of(pages + (page - first)), __ATOMIC_RELEASE);
}

int is_damaged_log(int fd, const char *bytes, size_t length, uint64_t at)
{
    static char whole[PAGE];
    for (uint64_t page = at / PAGE * PAGE; sums && page < at + length; page += PAGE)
    {
        uint64_t known = __atomic_load_n(sums + page / PAGE % KNOWN_PAGES, __ATOMIC_ACQUIRE);
        int is_whole = page >= at && page + PAGE <= at + length;
        if (!known || known >> 32 != (uint32_t) (page / PAGE)) continue;
        if (is_whole && sum_of(bytes + (page - at)) == (uint32_t) known) continue;

        /* The caller may have read only a part of the page, or read it before it was full. So the whole page is read again and checked. */
        if (sys_pread(fd, whole, PAGE, (off_t) (page % LOG_FILE_SIZE)) != PAGE || sum_of(whole) != (uint32_t) known) return 1;
    }
    return 0;
}
