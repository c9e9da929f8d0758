/*
 * Saves and restores the parts of a page that WAL does not have (details.h). Fields are copied, because programs other than PostgreSQL may
 * pass buffers of any alignment.
 */
#include "details.h"

#include "../base/postgres_abi.h"
#include "../files/cache.h"
#include "../files/descriptors.h"
#include "../files/log_page.h"
#include "skip.h"

#define FIRST_LSN LOG_FILE_SIZE /* below it are the counters that stand in for LSNs where nothing is logged */
#define BOOTSTRAP_LSN 40        /* of what initdb makes before it writes WAL */
#define MAX_STEP 7
#define TUPLE_HEADER 23
#define SEQUENCE_SPECIAL (PAGE - 8)
#define BTREE_SPECIAL (PAGE - 16)

#define FIELD(page, name) half_at((page) + offsetof(struct abi_page, name))

/* Reads 16 bits. */
static uint16_t half_at(const char *bytes)
{
    uint16_t half;
    memcpy(&half, bytes, sizeof half);
    return half;
}

static uint32_t item_count(const char *page)
{
    uint32_t lower = FIELD(page, pd_lower);
    return lower < sizeof (struct abi_page) || lower > PAGE ? 0 : (lower - (uint32_t) sizeof (struct abi_page)) / sizeof (struct abi_item);
}

/* Copies the header of the tuple at a line pointer. Returns the tuple's offset, or 0 if the item has no tuple. */
static uint32_t read_tuple(const char *page, uint32_t index, struct abi_tuple *tuple)
{
    struct abi_item item;
    memcpy(&item, page + sizeof (struct abi_page) + index * sizeof item, sizeof item);
    if (item.lp_flags != ABI_LP_NORMAL || item.lp_len < TUPLE_HEADER || item.lp_off + sizeof *tuple > PAGE) return 0;
    memcpy(tuple, page + item.lp_off, sizeof *tuple);
    return item.lp_off;
}

/*
 * Whether the transaction that inserted or deleted the tuple may still be running, and so may need its command ID. A multixact hides its
 * members, so it counts as running unless it only locks the tuple.
 */
static int may_be_running(const struct abi_tuple *t, uint32_t oldest_running)
{
    if (!(t->t_infomask & ABI_HEAP_XMIN_FROZEN) && (int32_t) (t->t_xmin - oldest_running) >= 0) return 1;
    if (t->t_xmax == 0 || (t->t_infomask & (ABI_HEAP_XMAX_INVALID | ABI_HEAP_XMAX_COMMITTED))) return 0;
    if (t->t_infomask & ABI_HEAP_XMAX_IS_MULTI) return !(t->t_infomask & ABI_HEAP_XMAX_LOCK_ONLY);
    return (int32_t) (t->t_xmax - oldest_running) >= 0;
}

/* Adds a tuple to the run if it is the next item and its command ID continues the run's step. Returns whether it has. */
static int extend_run(struct command_run *run, uint32_t item, uint32_t is_combo, uint32_t command)
{
    uint32_t step = run->count == 1 ? command - run->command : run->step;
    if ((uint32_t) run->first + run->count != item || run->is_combo != is_combo) return 0;
    if (step > MAX_STEP || command != run->command + step * run->count) return 0;
    run->step = step;
    run->count++;
    return 1;
}

/*
 * Collects the command IDs that running transactions may need. Returns false if runs cannot describe the page: it has a speculative
 * insertion, or too many runs.
 */
static int find_commands(const char *page, struct page_details *d)
{
    uint32_t oldest_running = __atomic_load_n(&cache->oldest_running, __ATOMIC_RELAXED), items = item_count(page);
    struct command_run *last = NULL;
    for (uint32_t i = 0; i < items; i++)
    {
        struct abi_tuple tuple;
        if (!read_tuple(page, i, &tuple)) continue;
        if (tuple.ip_posid == ABI_SpecTokenOffsetNumber) return 0;
        uint32_t is_combo = (tuple.t_infomask & ABI_HEAP_COMBOCID) != 0;
        if ((tuple.t_cid == 0 && !is_combo) || !may_be_running(&tuple, oldest_running)) continue;
        if (last && extend_run(last, i, is_combo, tuple.t_cid)) continue;
        if (d->run_count == MAX_RUNS) return 0;
        *(last = &d->runs[d->run_count++]) = (struct command_run) { 0, i, 1, is_combo, 0, tuple.t_cid };
    }
    return 1;
}

void find_details(int fd, const char *page, struct page_details *d)
{
    struct abi_page header;
    uint16_t cycle = half_at(page + PAGE - sizeof cycle);
    uint32_t magic;
    memcpy(&header, page, sizeof header);
    uint64_t lsn = (uint64_t) header.xlogid << 32 | header.xrecoff;
    d->lsn = d->run_count = d->visible = 0;
    d->pinned = 1;
    d->only = is_scratch(fd);
    if (!fd_files[fd].is_main_fork) return;
    d->only = (lsn < FIRST_LSN && lsn != BOOTSTRAP_LSN) || header.pd_special > PAGE;
    if (d->only) return;

    memcpy(&magic, page + SEQUENCE_SPECIAL, sizeof magic);
    d->lsn = lsn;

    /* The size of the special space tells the kind of page: a heap page has none. */
    if (header.pd_special == PAGE)
    {
        /* A replica that skips records reads a page after the record that set its flag, and a skipped one may have cleared it. */
        d->visible = (header.pd_flags & ABI_PD_ALL_VISIBLE) && !skip_is_on();
        d->only = log_page && cache && !find_commands(page, d);
    }
    else if (header.pd_special == BTREE_SPECIAL && cycle != 0 && cycle <= ABI_MAX_BT_CYCLE_ID)
        d->runs[d->run_count++] = (struct command_run) { 0, CYCLE_RUN, 1, 0, 0, cycle };
    d->pinned = d->only || (header.pd_special == SEQUENCE_SPECIAL && magic == ABI_SEQ_MAGIC);
}

/* Adds an extra entry for command runs, but only while enough shared memory is left for the entries that writes need. */
static struct map_entry *add_runs(struct map_entry *entry)
{
    if (page_map->free || page_map->top / 2 < cache->most_entries) return map_add_extra(entry);
    errno = ENOSPC;
    return NULL;
}

int save_details(struct map_entry *entry, uint32_t block, const struct page_details *d)
{
    uint32_t page = block % CHUNK_PAGES, saved = 0;

    /* Frees the page's old runs in all extra entries, and puts the new ones into free slots, adding entries as needed. */
    for (uint32_t index = entry->extra; index || saved < d->run_count;)
    {
        struct map_entry *extra = index ? &map_entries[index] : add_runs(entry);
        if (!extra) return -1;
        for (struct command_run *slot = extra->runs; slot < extra->runs + RUNS_OF_ENTRY; slot++)
        {
            if (slot->page == page) slot->count = 0;
            if (slot->count == 0 && saved < d->run_count) *slot = d->runs[saved++], slot->page = page;
        }
        if (index) index = extra->next;
    }
    if (d->lsn > entry->newest) entry->newest = d->lsn;
    set_bits(&entry->pinned, bit_of(block), d->pinned);
    set_bits(&entry->only, bit_of(block), d->only);
    set_bits(&entry->visible, bit_of(block), d->visible);
    set_bits(&entry->commands, bit_of(block), d->run_count != 0);
    return 0;
}

static void restore_run(char *page, const struct command_run *run)
{
    uint32_t items = item_count(page);
    uint16_t cycle = (uint16_t) run->command;
    if (run->first == CYCLE_RUN) memcpy(page + PAGE - sizeof cycle, &cycle, sizeof cycle);
    for (uint32_t i = run->first; i < (uint32_t) run->first + run->count && i < items; i++)
    {
        struct abi_tuple tuple;
        uint32_t at = read_tuple(page, i, &tuple);
        if (!at) continue;
        tuple.t_cid = run->command + run->step * (i - run->first);
        set_bits(&tuple.t_infomask, ABI_HEAP_COMBOCID, run->is_combo);
        memcpy(page + at, &tuple, sizeof tuple);
    }
}

int lacks_flag(const struct page_state *state, const char *page)
{
    return state->visible && FIELD(page, pd_upper) != 0 && !(FIELD(page, pd_flags) & ABI_PD_ALL_VISIBLE);
}

void restore_details(struct file_id id, uint32_t block, const struct page_state *state, char *page)
{
    struct map_hold hold;
    if (lacks_flag(state, page))
    {
        uint16_t flags = FIELD(page, pd_flags) | ABI_PD_ALL_VISIBLE;
        memcpy(page + offsetof(struct abi_page, pd_flags), &flags, sizeof flags);
    }
    if (!state->commands) return;
    hold = map_enter(id, block / CHUNK_PAGES);
    for (uint32_t index = hold.entry ? hold.entry->extra : 0; index; index = map_entries[index].next)
        for (const struct command_run *run = map_entries[index].runs; run < map_entries[index].runs + RUNS_OF_ENTRY; run++)
            if (run->count != 0 && run->page == block % CHUNK_PAGES) restore_run(page, run);
    map_exit(&hold);
}
