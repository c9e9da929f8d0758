/*
 * A replica applies heap and B-tree records only to the pages that it holds (docs/internals/replicas.md, tests/models/skip.pml).
 *
 * Recovery calls RmgrTable[rmid].rm_redo, which is wrapped here. A page is absent when it is in no buffer and not local by the page map.
 * For a record whose pages are absent:
 *
 *   1. What it does beside its pages is done, by PostgreSQL's functions: the conflict with snapshots, the visibility map.
 *      This may wait for queries, with no lock held, and may be done twice.
 *   2. Under the files' locks and the buffer mapping's, the pages are looked at again and get the record's end as their mark.
 *      A backend enters a page into the mapping before it reads: either the record is replayed, or the backend finds the mark.
 *
 * Once a mark is set, any page may be read at it. Redo would find such a page done, and leave it neither dirty nor marked, so that it could
 * come back older. Whatever a record replays after it has set a mark is therefore marked too, or pinned before, or made dirty regardless.
 *
 * Everything else goes to PostgreSQL's redo, which fetches what it lacks. No reader ever waits for the replay.
 */
#include "../base/system.h"

#include "../base/checks.h"
#include "../base/postgres_abi.h"
#include "../files/deferred.h"
#include "../files/lengths.h"
#include "../files/locks.h"
#include "skip.h"

#define MAX_GAP 128             /* pages between the end of a file and a new page that is skipped */
#define MAX_INDIVIDUAL_LOCKS 128

/* A record's kind combines its resource manager and its operation in one number. */
#define KIND(rmid, op) ((rmid) << 8 | (op))
#define HEAP(op) KIND(ABI_RM_HEAP_ID, ABI_XLOG_HEAP_##op)
#define HEAP2(op) KIND(ABI_RM_HEAP2_ID, ABI_XLOG_HEAP2_##op)
#define BTREE(op) KIND(ABI_RM_BTREE_ID, ABI_XLOG_BTREE_##op)

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    struct abi_rmgr *RmgrTable;
    struct abi_lock **MainLWLockArray;
    char **BufferBlocks;
    int *standbyState;
    _Bool *reachedConsistency;
    const char *(*GetLWLockIdentifier)(uint32_t class_id, uint16_t tranche);
    _Bool (*LWLockAcquire)(struct abi_lock *, int mode);
    void (*LWLockRelease)(struct abi_lock *);
    uint32_t (*BufTableHashCode)(struct abi_tag *);
    int (*BufTableLookup)(struct abi_tag *, uint32_t hash);
    char *(*GetDatabasePath)(uint32_t database, uint32_t tablespace);
    void (*pfree)(void *);
    void *(*smgropen)(struct abi_locator, int backend);
    void (*smgrrelease)(void *);
    void (*ResolveRecoveryConflictWithSnapshot)(uint32_t horizon, _Bool is_catalog, struct abi_locator);
    void *(*CreateFakeRelcacheEntry)(struct abi_locator);
    void (*FreeFakeRelcacheEntry)(void *);
    void (*visibilitymap_pin)(void *relation, uint32_t block, int *buffer);
    _Bool (*visibilitymap_clear)(void *relation, uint32_t block, int buffer, uint8_t bits);
    _Bool (*visibilitymap_pin_ok)(uint32_t block, int buffer);
    union
    {
        void (*before_19)(void *relation, uint32_t block, int heap_buffer, uint64_t lsn, int buffer, uint32_t cutoff, uint8_t bits);
        uint8_t (*since_19)(uint32_t block, int buffer, uint8_t bits, struct abi_locator);
    } visibilitymap_set;
    _Bool (*XLogRecGetBlockTagExtended)(struct abi_reader *, uint8_t id, struct abi_locator *, int *fork, uint32_t *block, int *prefetched);
    int (*XLogReadBufferForRedoExtended)(struct abi_reader *, uint8_t id, int mode, _Bool cleanup, int *buffer);
    void (*PageInit)(void *page, size_t size, size_t special);
    void (*LockBuffer)(int buffer, int mode); /* before 19 */
    void (*MarkBufferDirty)(int buffer);
    void (*ReleaseBuffer)(int buffer);
    void (*UnlockReleaseBuffer)(int buffer);
} pg;

static void (*real_redo[ABI_RM_BTREE_ID + 1])(struct abi_reader *);
static struct abi_lock *mapping_locks;
static int pinned_map;          /* a buffer that stays pinned until the record is dealt with */

/* A page of a main fork that the record changes. */
struct target
{
    struct abi_tag tag;
    uint32_t hash;
    int is_new;                 /* redo would not read it */
    int fd;
    struct file_id file;
    uint64_t serial;
    off_t size;
};

/* ---- absent pages ---- */

/*
 * Finds the buffer mapping's locks, which follow the individual locks; NULL if they are not as expected. They are checked by name, so it
 * does not matter how many individual locks a build has.
 */
static struct abi_lock *find_mapping_locks(void)
{
    struct abi_lock *locks = *pg.MainLWLockArray;
    int first = 0, count = 0;
    while (first < MAX_INDIVIDUAL_LOCKS && locks[first].tranche == first) first++;
    while (count <= ABI_NUM_BUFFER_PARTITIONS && locks[first + count].tranche == locks[first].tranche) count++;
    if (first == 0 || count != ABI_NUM_BUFFER_PARTITIONS) return NULL;
    return strcmp(pg.GetLWLockIdentifier(ABI_PG_WAIT_LWLOCK, locks[first].tranche), "BufferMapping") ? NULL : locks + first;
}

static struct abi_lock *mapping_lock(const struct target *t) { return &mapping_locks[t->hash % ABI_NUM_BUFFER_PARTITIONS]; }

static off_t offset_of(const struct target *t) { return (off_t) (t->tag.blkno % ABI_RELSEG_SIZE) * ABI_BLCKSZ; }

/* The block at the end of the file if the target lies beyond that end; otherwise the target's own block. */
static uint32_t first_missing(const struct target *t)
{
    return offset_of(t) <= t->size ? t->tag.blkno : t->tag.blkno - (uint32_t) ((offset_of(t) - t->size) / ABI_BLCKSZ);
}

/*
 * Whether the page is absent by the page map. A new page beyond the end of its file counts if the file can grow by absent pages up to it.
 * The pages in that gap need a mark too, or they would be read as they were before a truncation. A mark must be a record of the page's
 * protection group, so the gap must be in the target's group. An empty file does not grow, because it may be a segment that is not in use.
 */
static int is_absent(struct target *t)
{
    struct page_state state;
    if ((t->size = length_in_map(t->file, t->serial)) < 0) return 0;
    if (offset_of(t) + ABI_BLCKSZ > t->size)
    {
        return t->is_new && t->size > 0 && t->size % ABI_BLCKSZ == 0 && t->tag.blkno - first_missing(t) < MAX_GAP
            && marks_group(t->tag.rlocator.relNumber, first_missing(t)) == marks_group(t->tag.rlocator.relNumber, t->tag.blkno);
    }
    map_look(t->file, t->tag.blkno % ABI_RELSEG_SIZE, 1, &state, NO_USE);
    return state.sum == SUM_ABSENT;
}

/* Opens the target's file. That is done for each record, because a descriptor that was kept could be that of a dropped relation. */
static int open_target(struct target *t)
{
    char path[192], *folder = pg.GetDatabasePath(t->tag.rlocator.dbOid, t->tag.rlocator.spcOid);
    uint32_t segment = t->tag.blkno / ABI_RELSEG_SIZE;
    if (segment) snprintf(path, sizeof path, "%s/%u.%u", folder, t->tag.rlocator.relNumber, segment);
    else snprintf(path, sizeof path, "%s/%u", folder, t->tag.rlocator.relNumber);
    pg.pfree(folder);
    if ((t->fd = settle_and_open(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0)) < 0) return 0;
    t->file = file_id(path);
    t->serial = open_in_map(t->fd, path);
    return 1;
}

/* A first look whose result may be outdated at once; try_mark() decides. A page in a buffer costs no system call. */
static int seems_absent(struct target *t)
{
    int buffer;
    pg.LWLockAcquire(mapping_lock(t), ABI_LW_SHARED);
    buffer = pg.BufTableLookup(&t->tag, t->hash);
    pg.LWLockRelease(mapping_lock(t));
    return buffer < 0 && (t->fd >= 0 || open_target(t)) && is_absent(t);
}

/* Adds a lock to a set; false when it is there already. */
static int add_lock(void **set, int *count, void *lock)
{
    for (int i = 0; i < *count; i++) if (set[i] == lock) return 0;
    set[(*count)++] = lock;
    return 1;
}

/*
 * Marks the pages if all of them are absent, and returns whether they were. seems_absent() has opened their files. No other process holds
 * two of these locks at once, or waits for one while holding another, so any order is free of deadlocks. The files' locks come first,
 * because queries need the buffer mapping's far more often.
 */
static int try_mark(struct target *t, int count, uint64_t lsn)
{
    void *files[ABI_MAX_BLOCKS], *mappings[ABI_MAX_BLOCKS];
    int file_count = 0, mapping_count = 0, absent = 1, grown = 0;
    for (int i = 0; i < count; i++)
        if (add_lock(files, &file_count, lock_of_key(t[i].file.low))) lock_word(files[file_count - 1]);
    for (int i = 0; absent && i < count; i++) absent = is_absent(&t[i]);
    for (int i = 0; absent && i < count; i++)
    {
        if (add_lock(mappings, &mapping_count, mapping_lock(&t[i]))) pg.LWLockAcquire(mapping_lock(&t[i]), ABI_LW_SHARED);
        absent = pg.BufTableLookup(&t[i].tag, t[i].hash) < 0;
    }
    for (int i = 0; absent && i < count; i++)
    {
        off_t end = offset_of(&t[i]) + ABI_BLCKSZ;
        for (uint32_t block = first_missing(&t[i]); block <= t[i].tag.blkno; block++) marks_set(t[i].tag.rlocator.relNumber, block, lsn);
        /* Another page of the record may have made the file longer already. */
        if (end <= length_in_map(t[i].file, t[i].serial)) continue;
        if (resize_file(t[i].fd, t[i].file, end) != 0) die("cannot extend", "a relation");
        grown = 1;
    }
    while (mapping_count > 0) pg.LWLockRelease(mappings[--mapping_count]);
    while (file_count > 0) unlock_word(files[--file_count]);

    /* Recovery caches a relation's length, so that cache is dropped after a file has grown. */
    if (grown) pg.smgrrelease(pg.smgropen(t->tag.rlocator, ABI_INVALID_PROC_NUMBER));
    return absent;
}

/* ---- what records do beside their pages ---- */

static struct abi_page *page_of(int buffer) { return (struct abi_page *) (*pg.BufferBlocks + (size_t) (buffer - 1) * ABI_BLCKSZ); }

static void resolve_conflict(const struct target *t, uint32_t horizon, int is_catalog)
{
    if (*pg.standbyState >= ABI_STANDBY_SNAPSHOT_PENDING) pg.ResolveRecoveryConflictWithSnapshot(horizon, is_catalog != 0, t->tag.rlocator);
}

static void set_lsn(int buffer, uint64_t lsn)
{
    page_of(buffer)->xlogid = (uint32_t) (lsn >> 32);
    page_of(buffer)->xrecoff = (uint32_t) lsn;
}

static int is_map(const struct abi_block *block) { return block->in_use && block->tag.forknum == ABI_VISIBILITYMAP_FORKNUM; }

/*
 * Clears a page's bits in the visibility map. Since 19, redo does that only in the map's pages that the record names, and
 * visibilitymap_clear expects the page locked.
 */
static void clear_map(struct abi_reader *reader, const struct target *t, uint8_t bits)
{
    void *relation = pg.CreateFakeRelcacheEntry(t->tag.rlocator);
    int buffer = 0;
    if (marks->major < 19)
    {
        pg.visibilitymap_pin(relation, t->tag.blkno, &buffer);
        pg.visibilitymap_clear(relation, t->tag.blkno, buffer, bits);
        pg.ReleaseBuffer(buffer);
    }
    for (int id = 0; marks->major >= 19 && id <= reader->record->max_block_id; id++, buffer = 0)
    {
        if (!is_map(&reader->record->blocks[id])) continue;
        if (pg.XLogReadBufferForRedoExtended(reader, (uint8_t) id, ABI_RBM_NORMAL, 0, &buffer) == ABI_BLK_NEEDS_REDO
            && pg.visibilitymap_pin_ok(t->tag.blkno, buffer)) pg.visibilitymap_clear(relation, t->tag.blkno, buffer, bits);
        if (buffer) pg.UnlockReleaseBuffer(buffer);
    }
    pg.FreeFakeRelcacheEntry(relation);
}

/*
 * Gives the record's LSN to the visibility map pages that it names, as newer releases do in a record that clears bits. clear_map has
 * cleared the bits by now.
 */
static void stamp_maps(struct abi_reader *reader)
{
    for (int id = 0; id <= reader->record->max_block_id; id++)
    {
        int buffer = 0;
        if (!is_map(&reader->record->blocks[id])) continue;
        if (pg.XLogReadBufferForRedoExtended(reader, (uint8_t) id, ABI_RBM_NORMAL, 0, &buffer) == ABI_BLK_NEEDS_REDO)
        {
            set_lsn(buffer, reader->EndRecPtr);
            pg.MarkBufferDirty(buffer);
        }
        if (buffer) pg.UnlockReleaseBuffer(buffer);
    }
}

static int is_prune(int kind) { return kind >= HEAP2(PRUNE_ON_ACCESS) && kind <= HEAP2(PRUNE_VACUUM_CLEANUP); }

static int flags_of(const struct abi_heap_prune *prune) { return marks->major < 19 ? prune->flags_before_19 : prune->flags; }

static void resolve_prune_conflict(const struct target *t, const struct abi_heap_prune *prune)
{
    uint32_t horizon;
    if (!(flags_of(prune) & ABI_XLHP_HAS_CONFLICT_HORIZON)) return;
    memcpy(&horizon, prune->horizon, sizeof horizon);
    resolve_conflict(t, horizon, flags_of(prune) & ABI_XLHP_IS_CATALOG_REL);
}

/* Whether the record makes a page all-visible. Before 19 that is a record of its own, and since then any prune record may. */
static int makes_visible(const struct abi_record *record, int kind)
{
    if (marks->major < 19) return kind == HEAP2(VISIBLE);
    return is_prune(kind) && flags_of((const void *) record->main_data) & ABI_XLHP_VM_ALL_VISIBLE;
}

/* The part of heap_xlog_visible that updates the visibility map (before 19). */
static void set_map(struct abi_reader *reader, const struct target *t, const struct abi_heap_visible *visible)
{
    int buffer = 0;
    if (pg.XLogReadBufferForRedoExtended(reader, 0, ABI_RBM_ZERO_ON_ERROR, 0, &buffer) == ABI_BLK_NEEDS_REDO)
    {
        void *relation = pg.CreateFakeRelcacheEntry(t->tag.rlocator);
        if (page_of(buffer)->pd_upper == 0) pg.PageInit(page_of(buffer), ABI_BLCKSZ, 0);
        pg.LockBuffer(buffer, ABI_BUFFER_LOCK_UNLOCK);
        pg.visibilitymap_set.before_19(relation, t->tag.blkno, 0, reader->EndRecPtr, buffer, visible->snapshotConflictHorizon,
                                       visible->flags & ABI_VISIBILITYMAP_VALID_BITS);
        pg.ReleaseBuffer(buffer);
        pg.FreeFakeRelcacheEntry(relation);
    }
    else if (buffer) pg.UnlockReleaseBuffer(buffer);
}

/* The part of heap_xlog_prune_freeze that updates the visibility map (since 19). */
static void set_map_after_prune(struct abi_reader *reader, const struct target *t, const struct abi_heap_prune *prune)
{
    uint8_t bits = ABI_VISIBILITYMAP_ALL_VISIBLE | (prune->flags & ABI_XLHP_VM_ALL_FROZEN ? ABI_VISIBILITYMAP_ALL_FROZEN : 0);
    int buffer = 0;
    if (pg.XLogReadBufferForRedoExtended(reader, 1, ABI_RBM_ZERO_ON_ERROR, 0, &buffer) == ABI_BLK_NEEDS_REDO)
    {
        if (page_of(buffer)->pd_upper == 0) pg.PageInit(page_of(buffer), ABI_BLCKSZ, 0);
        if (pg.visibilitymap_set.since_19(t->tag.blkno, buffer, bits, t->tag.rlocator) != bits) set_lsn(buffer, reader->EndRecPtr);
    }
    if (buffer) pg.UnlockReleaseBuffer(buffer);
}

/* Does what a record does besides changing its pages (step 1 above). For an update, t[0] is the new page and the last is the old one. */
static void do_side_effects(struct abi_reader *reader, int kind, const struct target *t, int count)
{
    const void *data = reader->record->main_data;
    const struct abi_heap_insert *insert = data;
    const struct abi_heap_multi_insert *multi_insert = data;
    const struct abi_heap_delete *delete = data, *lock = data;
    const struct abi_heap_update *update = data;
    const struct abi_btree_delete *btree_delete = data;
    switch (kind)
    {
    case HEAP(INSERT):
        if (insert->flags & ABI_XLH_INSERT_ALL_VISIBLE_CLEARED) clear_map(reader, t, ABI_VISIBILITYMAP_VALID_BITS);
        break;
    case HEAP2(MULTI_INSERT):
        if (multi_insert->flags & ABI_XLH_INSERT_ALL_VISIBLE_CLEARED) clear_map(reader, t, ABI_VISIBILITYMAP_VALID_BITS);
        break;
    case HEAP(DELETE):
        if (delete->flags & ABI_XLH_DELETE_ALL_VISIBLE_CLEARED) clear_map(reader, t, ABI_VISIBILITYMAP_VALID_BITS);
        break;
    case HEAP(UPDATE): case HEAP(HOT_UPDATE):
        if (update->flags & ABI_XLH_UPDATE_OLD_ALL_VISIBLE_CLEARED) clear_map(reader, &t[count - 1], ABI_VISIBILITYMAP_VALID_BITS);
        if (update->flags & ABI_XLH_UPDATE_NEW_ALL_VISIBLE_CLEARED) clear_map(reader, t, ABI_VISIBILITYMAP_VALID_BITS);
        break;
    case HEAP(LOCK): case HEAP2(LOCK_UPDATED):
        if (lock->flags & ABI_XLH_LOCK_ALL_FROZEN_CLEARED) clear_map(reader, t, ABI_VISIBILITYMAP_ALL_FROZEN);
        break;
    case HEAP2(PRUNE_ON_ACCESS): case HEAP2(PRUNE_VACUUM_SCAN): case HEAP2(PRUNE_VACUUM_CLEANUP):
        resolve_prune_conflict(t, data);
        break;
    case BTREE(DELETE):
        resolve_conflict(t, btree_delete->snapshotConflictHorizon, btree_delete->isCatalogRel);
        break;
    }
    stamp_maps(reader);
}

/* ---- records; each function returns false when PostgreSQL's redo must do all of the record ---- */

/*
 * Skips all pages of the record or none, because queries must see a split, or the removal of a page, as one step. A record that only
 * initializes pages is replayed, since that fetches nothing.
 */
static int skip_whole(struct abi_reader *reader, int kind, struct target *t, int count)
{
    int reads = 0;
    for (int i = 0; i < count; i++) reads |= !t[i].is_new;
    for (int i = 0; reads && i < count; i++) if (!seems_absent(&t[i])) return 0;
    if (!reads) return 0;
    do_side_effects(reader, kind, t, count);
    return try_mark(t, count, reader->EndRecPtr);
}

/* Has PostgreSQL replay one page of the record as a record of another kind. */
static void replay_as(struct abi_reader *reader, int id, uint8_t info, void *data, uint32_t length)
{
    struct abi_record *whole = reader->record, part;
    memcpy(&part, whole, offsetof(struct abi_record, blocks));
    part.blocks[0] = whole->blocks[id];
    part.max_block_id = 0, part.xl_info = info, part.main_data = data, part.main_data_len = length;
    reader->record = &part;
    real_redo[part.xl_rmid](reader);
    reader->record = whole;
}

/* Replays an update on its old page only: as a deletion, after which the tuple's t_ctid is pointed to its successor. */
static void replay_old_page(struct abi_reader *reader, const struct abi_heap_update *update, uint32_t new_block)
{
    uint8_t flags = update->flags & ABI_XLH_UPDATE_OLD_ALL_VISIBLE_CLEARED ? ABI_XLH_DELETE_ALL_VISIBLE_CLEARED : 0;
    struct abi_heap_delete delete = { update->old_xmax, update->old_offnum, update->old_infobits_set, flags };
    struct abi_page *page;
    int buffer = 0;
    replay_as(reader, 1, ABI_XLOG_HEAP_DELETE, &delete, sizeof delete);
    pg.XLogReadBufferForRedoExtended(reader, 1, ABI_RBM_NORMAL, 0, &buffer);
    if (!buffer) return;

    /*
     * The page must become dirty even if redo found it done, because it was read at the new page's mark. Before the consistent point the
     * page may be newer than this record, and is then left alone.
     */
    page = page_of(buffer);
    if (((uint64_t) page->xlogid << 32 | page->xrecoff) == reader->EndRecPtr)
    {
        struct abi_tuple *tuple = (struct abi_tuple *) ((char *) page + page->pd_linp[update->old_offnum - 1].lp_off);
        tuple->bi_hi = (uint16_t) (new_block >> 16), tuple->bi_lo = (uint16_t) new_block, tuple->ip_posid = update->new_offnum;
        pg.MarkBufferDirty(buffer);
    }
    pg.UnlockReleaseBuffer(buffer);
}

/*
 * Handles an update across two pages one page at a time, so that either can be skipped. Its transaction is in progress in every snapshot,
 * so neither half changes what a query sees. The new page comes first, so that the old tuple never points to nothing. For the new page the
 * update is an insertion, unless the new tuple inherits a lock.
 */
static int skip_update(struct abi_reader *reader, struct target *t)
{
    const struct abi_heap_update *update = (const void *) reader->record->main_data;
    int skips_new, skips_old;
    if (update->new_xmax != 0) return skip_whole(reader, HEAP(UPDATE), t, 2);
    skips_new = !t[0].is_new && seems_absent(&t[0]);
    skips_old = seems_absent(&t[1]);
    if (!skips_new && !skips_old) return 0;
    do_side_effects(reader, HEAP(UPDATE), t, 2);
    if (!skips_new || !try_mark(&t[0], 1, reader->EndRecPtr))
    {
        uint8_t flags = update->flags & ABI_XLH_UPDATE_NEW_ALL_VISIBLE_CLEARED ? ABI_XLH_INSERT_ALL_VISIBLE_CLEARED : 0;
        struct abi_heap_insert insert = { update->new_offnum, flags };
        replay_as(reader, 0, ABI_XLOG_HEAP_INSERT | (reader->record->xl_info & ABI_XLOG_HEAP_INIT_PAGE), &insert, sizeof insert);
    }
    if (!skips_old || !try_mark(&t[1], 1, reader->EndRecPtr)) replay_old_page(reader, update, t[0].tag.blkno);
    return 1;
}

/*
 * Handles the insertion of a downlink when the replica holds the parent but not the child. The child only loses a flag that queries ignore.
 * Its mark comes last; if the child has been read by then, PostgreSQL's redo runs, and finds the parent done.
 */
static int skip_child(struct abi_reader *reader, struct target *t)
{
    if (!seems_absent(&t[1])) return 0;
    replay_as(reader, 0, ABI_XLOG_BTREE_INSERT_LEAF, reader->record->main_data, reader->record->main_data_len);
    return try_mark(&t[1], 1, reader->EndRecPtr);
}

/*
 * Handles a record that makes a page all-visible. The flag may come without a new page LSN, so the page may be evicted before the read
 * point has passed the record. The page is therefore marked even if the replica holds it. The visibility map's bits come last, so that no
 * query trusts them while it can still read the page as it was.
 */
static int skip_visible(struct abi_reader *reader, int kind, struct target *t, int must_replay)
{
    const void *data = reader->record->main_data;
    const struct abi_heap_visible *visible = data;
    void *relation;
    if (is_prune(kind)) resolve_prune_conflict(t, data);
    else resolve_conflict(t, visible->snapshotConflictHorizon, visible->flags & ABI_VISIBILITYMAP_XLOG_CATALOG_REL);
    relation = pg.CreateFakeRelcacheEntry(t->tag.rlocator);
    pg.visibilitymap_pin(relation, t->tag.blkno, &pinned_map);
    pg.FreeFakeRelcacheEntry(relation);
    marks_set(t->tag.rlocator.relNumber, t->tag.blkno, reader->EndRecPtr);
    if (must_replay || !seems_absent(t) || !try_mark(t, 1, reader->EndRecPtr)) return 0;
    if (is_prune(kind)) set_map_after_prune(reader, t, data);
    else set_map(reader, t, visible);
    return 1;
}

/*
 * Skips the record if its kind allows that. The agent has the same list of kinds (SkippedRecords.cs). In-place updates are not in it,
 * because they change catalogs and carry invalidations.
 */
static int skip(struct abi_reader *reader, int kind, struct target *t, int count, int must_replay)
{
    const struct abi_heap_multi_insert *multi_insert = (const void *) reader->record->main_data;
    if (makes_visible(reader->record, kind)) return skip_visible(reader, kind, t, must_replay);
    if (must_replay) return 0;

    /* Since 19, COPY FREEZE sets the map's bits in this record. Its pages are new, and thus held. */
    if (marks->major >= 19 && kind == HEAP2(MULTI_INSERT) && multi_insert->flags & ABI_XLH_INSERT_ALL_FROZEN_SET) return 0;
    if (kind == HEAP(UPDATE) && count == 2) return skip_update(reader, t);
    switch (kind)
    {
    case BTREE(INSERT_UPPER):
        return skip_whole(reader, kind, t, count) || (count == 2 && skip_child(reader, t));
    case HEAP(INSERT): case HEAP(DELETE): case HEAP(UPDATE): case HEAP(HOT_UPDATE): case HEAP(CONFIRM): case HEAP(LOCK):
    case HEAP2(PRUNE_ON_ACCESS): case HEAP2(PRUNE_VACUUM_SCAN): case HEAP2(PRUNE_VACUUM_CLEANUP):
    case HEAP2(MULTI_INSERT): case HEAP2(LOCK_UPDATED):
    case BTREE(INSERT_LEAF): case BTREE(INSERT_META): case BTREE(INSERT_POST): case BTREE(SPLIT_L): case BTREE(SPLIT_R):
    case BTREE(NEWROOT): case BTREE(DEDUP): case BTREE(DELETE): case BTREE(VACUUM):
    case BTREE(MARK_PAGE_HALFDEAD): case BTREE(UNLINK_PAGE): case BTREE(UNLINK_PAGE_META):
        return skip_whole(reader, kind, t, count);
    default:
        return 0;
    }
}

static int try_skip(struct abi_reader *reader)
{
    const struct abi_record *record = reader->record;
    int op = record->xl_info & (record->xl_rmid == ABI_RM_BTREE_ID ? 0xF0 : ABI_XLOG_HEAP_OPMASK);
    int kind = KIND(record->xl_rmid, op), count = 0, must_replay = 0, skipped;
    struct target t[ABI_MAX_BLOCKS];
    if (record->max_block_id >= ABI_MAX_BLOCKS) return 0;
    for (int id = 0; id <= record->max_block_id; id++)
    {
        const struct abi_block *block = &record->blocks[id];
        if (!block->in_use) continue;
        must_replay |= block->has_image;
        if (block->tag.forknum == ABI_VISIBILITYMAP_FORKNUM)
        {
            /* Before the consistent point the map may be newer than the record, and then redo leaves its bits alone. */
            must_replay |= !*pg.reachedConsistency && !makes_visible(record, kind);
            continue;
        }
        if (block->tag.forknum != ABI_MAIN_FORKNUM) return 0;
        t[count].tag = block->tag, t[count].is_new = (block->flags & ABI_BKPBLOCK_WILL_INIT) != 0, t[count].fd = -1;
        t[count].hash = pg.BufTableHashCode(&t[count].tag);
        count++;
    }
    skipped = count > 0 && skip(reader, kind, t, count, must_replay);
    for (int i = 0; i < count; i++) if (t[i].fd >= 0) sys_close(t[i].fd);
    return skipped;
}

/* ---- the wrappers, and what they assume ---- */

/* Gives PostgreSQL its own redo functions back, because this build has other layouts than pgshim expects. */
static void turn_off(void)
{
    for (int rmid = ABI_RM_HEAP2_ID; rmid <= ABI_RM_BTREE_ID; rmid++) pg.RmgrTable[rmid].rm_redo = real_redo[rmid];
    __atomic_store_n(&marks->skips, 0, __ATOMIC_SEQ_CST);
}

static void check_locks(void)
{
    if (!check_that(RECORD_SKIPPING, (mapping_locks = find_mapping_locks()) != NULL, "layout of the buffer mapping's locks")) turn_off();
}

/* Whether struct abi_record agrees with what PostgreSQL's own accessor says about this record. */
static int knows_record(struct abi_reader *reader, int rmid)
{
    const struct abi_record *record = reader->record;
    if (!record || record->next_lsn != reader->EndRecPtr || record->xl_rmid != rmid) return 0;
    for (int id = 0; id < ABI_MAX_BLOCKS; id++)
    {
        struct abi_tag tag;
        int in_use = pg.XLogRecGetBlockTagExtended(reader, (uint8_t) id, &tag.rlocator, &tag.forknum, &tag.blkno, NULL);
        if (in_use != (id <= record->max_block_id && record->blocks[id].in_use)) return 0;
        if (in_use && memcmp(&tag, &record->blocks[id].tag, sizeof tag)) return 0;
    }
    return 1;
}

/* Only a decoded record shows its layout, so the first one is checked, before anything is skipped. */
static int is_known_build(struct abi_reader *reader, int rmid)
{
    static int is_known;
    if (is_known) return 1;
    if (!mapping_locks) check_locks();
    if (mapping_locks && check_that(RECORD_SKIPPING, knows_record(reader, rmid), "layout of DecodedXLogRecord")) is_known = 1;
    else turn_off();
    return is_known;
}

static void redo(struct abi_reader *reader, int rmid)
{
    if (is_known_build(reader, rmid) && try_skip(reader)) __atomic_add_fetch(&marks->skipped, 1, __ATOMIC_RELAXED);
    else real_redo[rmid](reader);
    if (pinned_map) pg.ReleaseBuffer(pinned_map);
    pinned_map = 0;
}

static void redo_heap2(struct abi_reader *reader) { redo(reader, ABI_RM_HEAP2_ID); }
static void redo_heap(struct abi_reader *reader) { redo(reader, ABI_RM_HEAP_ID); }
static void redo_btree(struct abi_reader *reader) { redo(reader, ABI_RM_BTREE_ID); }

#define FIND(name) check_symbol(RECORD_SKIPPING, &pg.name, #name)

static int is_named(int rmid, const char *name) { return pg.RmgrTable[rmid].rm_name && !strcmp(pg.RmgrTable[rmid].rm_name, name); }

static int is_kind(int kind, const char *name)
{
    const char *actual = pg.RmgrTable[kind >> 8].rm_identify((uint8_t) kind);
    return actual && !strcmp(actual, name);
}

#define IS(rmgr, op) is_kind(rmgr(op), #op)

static int knows_kinds(void)
{
    return is_named(ABI_RM_HEAP2_ID, "Heap2") && is_named(ABI_RM_HEAP_ID, "Heap") && is_named(ABI_RM_BTREE_ID, "Btree")
        && IS(HEAP, INSERT) && IS(HEAP, DELETE) && IS(HEAP, UPDATE) && IS(HEAP, HOT_UPDATE) && IS(HEAP, LOCK)
        && is_kind(HEAP(CONFIRM), "HEAP_CONFIRM") && IS(HEAP2, PRUNE_ON_ACCESS) && IS(HEAP2, PRUNE_VACUUM_SCAN)
        && IS(HEAP2, PRUNE_VACUUM_CLEANUP) && IS(HEAP2, MULTI_INSERT) && IS(HEAP2, LOCK_UPDATED)
        && IS(HEAP2, VISIBLE) == (marks->major < 19)
        && IS(BTREE, INSERT_LEAF) && IS(BTREE, INSERT_UPPER) && IS(BTREE, INSERT_META) && IS(BTREE, INSERT_POST) && IS(BTREE, SPLIT_L)
        && IS(BTREE, SPLIT_R) && IS(BTREE, NEWROOT) && IS(BTREE, DEDUP) && IS(BTREE, DELETE) && IS(BTREE, VACUUM)
        && IS(BTREE, MARK_PAGE_HALFDEAD) && IS(BTREE, UNLINK_PAGE) && IS(BTREE, UNLINK_PAGE_META);
}

static int knows_pages(void)
{
    union { struct abi_page header; uint64_t words[ABI_BLCKSZ / 8]; } page;
    pg.PageInit(&page, ABI_BLCKSZ, 0);
    return page.header.pd_lower == offsetof(struct abi_page, pd_linp) && page.header.pd_upper == ABI_BLCKSZ;
}

/*
 * Runs before main(), so that the agent learns early whether records are skipped. marks->major can be trusted, because PostgreSQL refuses
 * the data directory if that is not its own version.
 */
void skip_start(void)
{
    if (!(FIND(RmgrTable) && FIND(MainLWLockArray) && FIND(BufferBlocks) && FIND(standbyState) && FIND(GetLWLockIdentifier)
          && FIND(LWLockAcquire) && FIND(LWLockRelease) && FIND(BufTableHashCode) && FIND(BufTableLookup) && FIND(GetDatabasePath)
          && FIND(reachedConsistency) && FIND(pfree) && FIND(smgropen) && FIND(smgrrelease)
          && FIND(ResolveRecoveryConflictWithSnapshot)
          && FIND(CreateFakeRelcacheEntry) && FIND(FreeFakeRelcacheEntry) && FIND(visibilitymap_pin) && FIND(visibilitymap_clear)
          && FIND(visibilitymap_set) && FIND(XLogReadBufferForRedoExtended) && FIND(PageInit) && FIND(XLogRecGetBlockTagExtended)
          && (marks->major < 19 ? FIND(LockBuffer) : FIND(visibilitymap_pin_ok))
          && FIND(MarkBufferDirty) && FIND(ReleaseBuffer) && FIND(UnlockReleaseBuffer))) return;
    if (!check_that(RECORD_SKIPPING, knows_kinds(), "list of heap and B-tree records")
        || !check_that(RECORD_SKIPPING, knows_pages(), "layout of PageHeaderData")) return;
    when_memory_is_made(check_locks);
    for (int rmid = ABI_RM_HEAP2_ID; rmid <= ABI_RM_BTREE_ID; rmid++) real_redo[rmid] = pg.RmgrTable[rmid].rm_redo;
    pg.RmgrTable[ABI_RM_HEAP2_ID].rm_redo = redo_heap2;
    pg.RmgrTable[ABI_RM_HEAP_ID].rm_redo = redo_heap;
    pg.RmgrTable[ABI_RM_BTREE_ID].rm_redo = redo_btree;

    /* Only once: another postgres program that is started later must not undo what turn_off() has done. */
    if (!__atomic_exchange_n(&marks->was_wrapped, 1, __ATOMIC_SEQ_CST)) __atomic_store_n(&marks->skips, 1, __ATOMIC_SEQ_CST);
}
