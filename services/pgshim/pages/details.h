/*
 * What a page has that its WAL does not give back. Redo makes the same page, except for hint bits and for these:
 *
 *   command IDs of tuples    Their transaction needs them to tell its commands apart. The page map keeps them.
 *   the all-visible flag     Its record is younger than the page's LSN. The page map keeps it.
 *   a sequence's values      Up to 32 are handed out without WAL. The page is pinned; after damage they are skipped, as after a crash.
 *   a speculative insertion  Another session may wait for its token. Only the cache has the page.
 *   a B-tree's cycle ID      A running VACUUM finds split pages by it. The page map keeps it, as a run of its own kind.
 *   no LSN                   GIN, GiST and SP-GiST indexes are logged at the end of their build. Only the cache has the page.
 */
#ifndef PGSHIM_DETAILS_H
#define PGSHIM_DETAILS_H
#include "../files/map.h"

#pragma GCC visibility push(hidden)

#define MAX_RUNS (PAGE / 24) /* a tuple's header alone takes that much */

struct page_details
{
    uint64_t lsn; /* 0 if it is no position in the WAL */

    /* As in struct map_entry: the page must stay local; the cache has the only copy; it has PD_ALL_VISIBLE. */
    uint8_t pinned, only, visible;
    uint32_t run_count;
    struct command_run runs[MAX_RUNS];
};

/* Finds the details of a page that is about to be written. It assumes that the relation is logged. */
void find_details(int fd, const char *page, struct page_details *details);

/* Stores a page's details in its chunk's entry, in place of the earlier ones. Returns 0, or -1 with ENOSPC. */
int save_details(struct map_entry *entry, uint32_t block, const struct page_details *details);

/* Puts the saved details back into a page that may have come from storage. */
void restore_details(struct file_id id, uint32_t block, const struct page_state *state, char *page);

/*
 * Whether the page was written as all-visible, but this copy from storage lacks the flag. Such a copy must not be cached, because the run
 * after a crash would reuse it without the flag.
 */
int lacks_flag(const struct page_state *state, const char *page);

#pragma GCC visibility pop

#endif
