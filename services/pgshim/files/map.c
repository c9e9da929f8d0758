/* The page map's hash table, and the allocator of its entries. map.h describes the layout and the locks. */
#include "map.h"

#include "locks.h"

#define MAP_MAGIC 0x4D504452u
#define BACKED_AT_ONCE 2048 /* entries */
#define ANONYMOUS_BUCKETS 4096
#define ANONYMOUS_ENTRIES (1 << 20)

struct page_map *page_map;
struct map_entry *map_entries;
static char map_path[256];

static size_t entries_at(uint32_t buckets) { return sizeof *page_map + buckets * sizeof (struct map_bucket); }

static void start_anonymous(void)
{
    size_t length = entries_at(ANONYMOUS_BUCKETS) + ANONYMOUS_ENTRIES * sizeof *map_entries;
    page_map = mmap(NULL, length, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (page_map == MAP_FAILED) die("cannot map", "the page map");
    page_map->buckets = ANONYMOUS_BUCKETS;
    page_map->capacity = page_map->backed = ANONYMOUS_ENTRIES;
    page_map->top = 1;
}

static void start_shared(const char *path)
{
    struct stat st;
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0);
    if (strlen(path) >= sizeof map_path) die_with(ENAMETOOLONG, "REDOUBT_SHIM_MAP", path);
    if (fd < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_MAP", path);
    page_map = mmap(NULL, (size_t) st.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (page_map == MAP_FAILED) die("cannot map", path);
    if (page_map->magic != MAP_MAGIC || page_map->version != 1
        || entries_at(page_map->buckets) + page_map->capacity * sizeof *map_entries != (size_t) st.st_size)
        die_with(EPROTO, "not made by this agent:", path);
    madvise(page_map, (size_t) st.st_size, MADV_DONTDUMP);
    strcpy(map_path, path);
    sys_close(fd);
}

void map_start(const char *path)
{
    if (path && *path) start_shared(path);
    else start_anonymous();
    map_entries = (struct map_entry *) ((char *) page_map + entries_at(page_map->buckets));
}

struct file_id file_id(const char *path)
{
    uint64_t low = 0, high = 0;
    for (; *path; path++)
    {
        low = mix(low + (unsigned char) *path);
        high = mix(high ^ low);
    }
    return (struct file_id) { low, (uint32_t) high };
}

/* ---- the allocator ---- */

/* The file is sparse, and touching a part of it for which there is no memory would raise SIGBUS. */
static int back_more(void)
{
    off_t at = (off_t) (entries_at(page_map->buckets) + page_map->backed * sizeof *map_entries);
    int fd, result;
    if (page_map->capacity - page_map->backed < BACKED_AT_ONCE || (fd = sys_openat(AT_FDCWD, map_path, O_RDWR | O_CLOEXEC, 0)) < 0)
        return 0;
    do result = (int) syscall(SYS_fallocate, fd, 0, at, (off_t) (BACKED_AT_ONCE * sizeof *map_entries));
    while (result != 0 && errno == EINTR);
    sys_close(fd);
    if (result == 0) page_map->backed += BACKED_AT_ONCE;
    return result == 0;
}

/* Takes an entry from the free list, or one that was never used. Returns its index, or 0 if there is no memory. */
static uint32_t allocate(uint32_t number, uint32_t next)
{
    uint32_t index;
    lock_word(&page_map->lock);
    if ((index = page_map->free) != 0) page_map->free = map_entries[index].next;
    else if (page_map->top < page_map->backed || back_more()) index = page_map->top++;
    unlock_word(&page_map->lock);
    if (!index) { errno = ENOSPC; return 0; }
    memset(&map_entries[index], 0, sizeof *map_entries);
    map_entries[index].next = next;
    map_entries[index].number = number;
    return index;
}

/* Puts an entry on the free list, and returns its former successor. */
static uint32_t release(uint32_t index)
{
    uint32_t next = map_entries[index].next;
    map_entries[index].number = NUMBER_FREE;
    lock_word(&page_map->lock);
    map_entries[index].next = page_map->free;
    page_map->free = index;
    unlock_word(&page_map->lock);
    return next;
}

/* ---- entries ---- */

struct map_hold map_enter(struct file_id id, uint32_t number)
{
    struct map_hold hold = { &page_map->bucket[mix(id.low + number) & (page_map->buckets - 1)], NULL, id, number };
    lock_word(&hold.bucket->lock);
    for (uint32_t index = hold.bucket->first; index && !hold.entry; index = map_entries[index].next)
    {
        struct map_entry *entry = &map_entries[index];
        if (entry->number == number && entry->id.low == id.low && entry->id.high == id.high) hold.entry = entry;
    }
    return hold;
}

void map_exit(const struct map_hold *hold) { unlock_word(&hold->bucket->lock); }

struct map_entry *map_create(struct map_hold *hold)
{
    uint32_t index;
    if (hold->entry || !(index = allocate(hold->number, hold->bucket->first))) return hold->entry;
    hold->entry = &map_entries[index];
    hold->entry->id = hold->id;
    __atomic_store_n(&hold->bucket->first, index, __ATOMIC_RELEASE);
    return hold->entry;
}

struct map_entry *map_add_extra(struct map_entry *entry)
{
    uint32_t index = allocate(NUMBER_EXTRA, entry->extra);
    if (!index) return NULL;
    __atomic_store_n(&entry->extra, index, __ATOMIC_RELEASE);
    return &map_entries[index];
}

static void add_dirty(uint16_t pages, int sign)
{
    if (pages) __atomic_add_fetch(&page_map->dirty, (int64_t) sign * __builtin_popcount(pages) * PAGE, __ATOMIC_RELAXED);
}

static void remove_entry(struct map_hold *hold)
{
    uint32_t index = (uint32_t) (hold->entry - map_entries), extra = hold->entry->extra, *link = &hold->bucket->first;
    while (*link != index) link = &map_entries[*link].next;
    __atomic_store_n(link, hold->entry->next, __ATOMIC_RELEASE);
    hold->entry = NULL;
    release(index);
    while (extra) extra = release(extra);
}

void map_clear(struct map_hold *hold, uint16_t pages)
{
    struct map_entry *entry = hold->entry;
    hold->bucket->changes++;
    if (!entry) return;
    add_dirty(entry->dirty & pages, -1);
    if (pages == UINT16_MAX) { remove_entry(hold); return; }
    for (uint32_t i = 0; i < CHUNK_PAGES; i++)
        if (pages & bit_of(i)) entry->sums[i] = SUM_ABSENT;
    uint16_t *bitmaps[] = { &entry->stored, &entry->dirty, &entry->pinned, &entry->only, &entry->visible, &entry->commands };
    for (size_t i = 0; i < sizeof bitmaps / sizeof *bitmaps; i++) set_bits(bitmaps[i], pages, 0);
}

void map_note_stored(struct map_entry *entry, uint16_t pages)
{
    add_dirty(pages & (uint16_t) ~entry->dirty, 1);
    entry->stored |= pages;
    entry->dirty |= pages;
}

void map_look(struct file_id id, uint32_t block, uint32_t count, struct page_state *states, uint32_t tick)
{
    static const struct map_entry none;
    for (uint32_t end = block + count; block < end;)
    {
        struct map_hold hold = map_enter(id, block / CHUNK_PAGES);
        const struct map_entry *e = hold.entry ? hold.entry : &none;
        if (hold.entry && tick != NO_USE) note_use(hold.entry, tick);
        do
        {
            uint32_t i = block % CHUNK_PAGES;
            *states++ = (struct page_state) {
                e->newest, e->dropped, e->written_at, e->sums[i], hold.bucket->changes,
                e->stored >> i & 1, e->dirty >> i & 1, e->pinned >> i & 1, e->only >> i & 1, e->visible >> i & 1, e->commands >> i & 1 };
        }
        while (++block < end && block % CHUNK_PAGES != 0);
        map_exit(&hold);
    }
}
