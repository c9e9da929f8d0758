/*
 * Finds out whether storage has a page. The page's LSN does not prove that: an unlogged relation may have copied it, and storage knows
 * nothing of a database that is being copied file by file. The agent knows, because it follows the WAL (LogFacts.cs).
 */
#include "logged.h"

#include "../base/postgres_abi.h"
#include "../base/process.h"
#include "../files/cache.h"
#include "../files/descriptors.h"
#include "../files/log_page.h"
#include "fetch.h"

#define ASK_AGAIN_MS 100

uint64_t logged_since(int fd)
{
    struct open_file *file = &fd_files[fd];
    if (cache && !is_scratch(fd) && file->logged_since != 0 && now_ms() - file->asked_at >= ASK_AGAIN_MS)
    {
        file->logged_since = ask_logged_since(fd_paths[fd]);
        file->asked_at = now_ms();
    }
    return file->logged_since;
}

uint64_t wal_end(void)
{
    uint64_t next;
    if (!log_position || !replay_position) return 0;
    if (!log_page) return replay_position(NULL);

    /* After a record that fills its page, the next one begins behind a header that nobody can flush yet. */
    next = log_position();
    return next % PAGE == sizeof (struct abi_wal_page) || next % LOG_FILE_SIZE == ABI_LONG_PAGE_HEADER ? next - next % PAGE : next;
}

/*
 * A replica must not read at a record that it is replaying: redo would find the record's other pages done, and not write them.
 * PostgreSQL flushes the WAL before it writes a buffer, but not when it builds an index or rewrites a table.
 */
static int make_durable(uint64_t lsn)
{
    if (lsn == 0) return 1;
    if (!log_page) return replayed_position && lsn <= replayed_position(NULL);
    if (lsn <= __atomic_load_n(&log_page->vdl, __ATOMIC_ACQUIRE)) return 1;
    if (lsn > wal_end()) return 0;
    flush_log(lsn);
    return 1;
}

int storage_has(int fd, uint64_t lsn) { return logged_since(fd) <= lsn && make_durable(lsn); }
