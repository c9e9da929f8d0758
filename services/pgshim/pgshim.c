/*
 * pgshim is loaded into a stock PostgreSQL with LD_PRELOAD. It makes the relation files a cache of storage, and a flush of the WAL mean
 * "this WAL is on a write quorum". This file only starts the parts (docs/internals/compute.md#pgshim).
 *
 *   libc/       the replaced functions of libc, which call the three jobs below
 *   pages/      a read verifies a local page or fetches it from the agent; a write keeps the page or drops it
 *   wal/        a write wakes the agent; a sync waits for the write quorum
 *   sessions/   client connections, session moves, pooling, and reads on replicas
 *   files/      what the jobs share: open files, their locks, and the memory shared with the agent
 *   base/       system calls, settings, and access to PostgreSQL
 *
 * The three jobs do not call each other, and no files call each other in a circle (LayerTests). Reads, writes and syncs allocate nothing,
 * and pgshim starts no thread.
 *
 * Environment:
 *   REDOUBT_SHIM_SOCKET      unix socket of the agent; missing or empty: the shim does nothing
 *   REDOUBT_SHIM_LOCKS       file of 64-byte lock slots shared with the agent; missing: anonymous memory of this process tree
 *   REDOUBT_SHIM_MAP         file shared with the agent (struct page_map); missing: anonymous memory, in which no page is local yet
 *   REDOUBT_SHIM_LOG         file of one 4 KiB page shared with the agent (struct log_page); missing: syncs of the log wait for nothing
 *   REDOUBT_SHIM_CACHE       file shared with the agent (struct cache_page); missing: the disk is never full, and every page is kept
 *   REDOUBT_SHIM_USAGE       file shared with the agent (struct usage_ring); missing: the use of pages is not reported
 *   REDOUBT_SHIM_MARKS       file shared with a replica's agent (struct marks in skip.h); missing: every record is replayed
 *   REDOUBT_SHIM_WAL_SOCKET  unix socket at which the agent gives WAL that the log files lack (decoder.c); missing: such reads fail
 *   REDOUBT_SHIM_WAL_FROM    LSN, in decimal, from which on the log files of a stream's reader are the volume's; else 0
 *   REDOUBT_SHIM_MEMORY      folder of the agent for POSIX shared memory, which goes with it; missing: where libc puts it
 *   REDOUBT_SHIM_NO_ROOM     what error messages say for ENOSPC while storage lets no relation grow; missing: what libc says
 *   REDOUBT_SHIM_DATA        the data directory, for programs that PostgreSQL starts; missing: they must work in it
 *   REDOUBT_SHIM_DEFERRED    list of the files that are created at first use; missing: all exist
 *   REDOUBT_SHIM_TIMEOUT_MS  how long a read waits for the agent (default 30000)
 */
#include "base/system.h"

#include <stdlib.h>

#include "base/checks.h"
#include "base/environment.h"
#include "base/process.h"
#include "files/cache.h"
#include "files/deferred.h"
#include "files/locks.h"
#include "files/log_page.h"
#include "files/map.h"
#include "files/paths.h"
#include "libc/outbound.h"
#include "libc/streams.h"
#include "pages/activity.h"
#include "pages/skip.h"
#include "pages/usage.h"
#include "sessions/clients.h"
#include "sessions/session.h"
#include "wal/custom_wal.h"
#include "wal/decoder.h"
#include "wal/kept_files.h"
#include "wal/new_files.h"
#include "wal/overlap.h"
#include "wal/proofs.h"
#include "wal/senders.h"
#include "wal/stream_output.h"

#define QUOTE(x) #x
#define TEXT_OF(macro) QUOTE(macro)

static void check_files(void)
{
    struct abi_control_file control;
    check_that(ESSENTIAL, has_setting("block_size", TEXT_OF(PAGE)), "block_size");
    check_that(ESSENTIAL, has_setting("segment_size", TEXT_OF(ABI_RELSEG_SIZE)), "segment_size");
    check_that(ESSENTIAL, has_setting("wal_block_size", TEXT_OF(PAGE)), "wal_block_size");
    check_that(ESSENTIAL, has_setting("wal_segment_size", TEXT_OF(LOG_FILE_SIZE)), "wal_segment_size");
    /* Reads through io_uring bypass pgshim, and thus the page map. */
    check_that(ESSENTIAL, pg_major < 18 || has_setting("io_method", "worker") || has_setting("io_method", "sync"), "io_method");
    /* A catalog version is a date and a digit, such as 202406281, so it begins with 20. */
    int knows_layout = read_control_file(&control) && control.catalog_version_no / 10000000 == 20
        && (unsigned) control.state <= ABI_DB_IN_PRODUCTION;
    check_that(ESSENTIAL, knows_layout, "layout of pg_control");
}

static void start_with_agent(void)
{
    const char *log = getenv("REDOUBT_SHIM_LOG"), *shared = getenv("REDOUBT_SHIM_CACHE");
    const char *ring = getenv("REDOUBT_SHIM_USAGE"), *marked = getenv("REDOUBT_SHIM_MARKS");
    map_locks(getenv("REDOUBT_SHIM_LOCKS"));
    map_start(getenv("REDOUBT_SHIM_MAP"));
    if (log && *log)
    {
        map_log_page(log);
        overlap_start();
        proofs_start();
        senders_start();
        new_files_start();
    }
    if (shared && *shared) map_cache(shared);
    if (ring && *ring) map_usage(ring);
    if (marked && *marked)
    {
        marks_map(marked);
        skip_start();
    }
    wal_start(getenv("REDOUBT_SHIM_WAL_SOCKET"), getenv("REDOUBT_SHIM_WAL_FROM"));
    stream_output_start();
    process_start();
    kept_files_start();
    clients_start();
    when_configured(check_files);
    find_data_folder();
    deferred_start(getenv("REDOUBT_SHIM_DEFERRED"));
    is_active = 1;
    if (!postmaster_pid && *data_folder) track_inherited_files();
}

/* The library's only constructor. Callbacks, such as those of when_configured, run in the order in which the parts start here. */
__attribute__((constructor)) static void start(void)
{
    activity_start();
    checks_start();
    custom_wal_start();
    outbound_start();
    if (read_environment()) start_with_agent();
    session_start();
}
