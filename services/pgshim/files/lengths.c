/* Keeps the length of each file in the page map, and repairs files that disagree with it. */
#include "lengths.h"

#include "locks.h"

struct file_state { off_t length; uint64_t serial; };

/* The serial number is 0 if the map has no such file. */
static struct file_state look_up(struct file_id id)
{
    struct map_hold hold = map_enter(id, NUMBER_FILE);
    struct file_state state = { hold.entry ? (off_t) hold.entry->length : 0, hold.entry ? hold.entry->serial : 0 };
    map_exit(&hold);
    return state;
}

off_t length_in_map(struct file_id id, uint64_t serial)
{
    struct file_state state = look_up(id);
    return serial && state.serial == serial ? state.length : -1;
}

int writable(int fd)
{
    char name[32];
    int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || (flags & O_ACCMODE) != O_RDONLY) return fd;
    snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    return sys_openat(AT_FDCWD, name, O_RDWR | O_CLOEXEC, 0);
}

static uint64_t add_file(struct file_id id, const char *path, off_t length)
{
    struct map_hold hold = map_enter(id, NUMBER_FILE);
    struct map_entry *name = map_create(&hold) ? map_add_extra(hold.entry) : NULL;
    uint64_t serial = 0;
    if (name)
    {
        snprintf(name->path, sizeof name->path, "%s", path);
        hold.entry->length = (uint64_t) length;
        hold.entry->serial = serial = __atomic_add_fetch(&page_map->serial, 1, __ATOMIC_RELAXED);
    }
    else map_clear(&hold, UINT16_MAX);
    map_exit(&hold);
    return serial;
}

int enter_file(const char *path, off_t length) { return look_up(file_id(path)).serial || add_file(file_id(path), path, length) ? 0 : -1; }

/* Gives a file on the disk the length that the map has. A failure is ignored: reads go by the map, so only other programs would notice. */
static void restore_length(int fd, const char *path, off_t found, off_t length)
{
    int to = writable(fd);
    dprintf(2, "pgshim: %s has %lld bytes on the cache's disk instead of %lld, and gets its length back\n", path, (long long) found,
            (long long) length);
    if (to >= 0) syscall(SYS_ftruncate, to, length);
    if (to >= 0 && to != fd) sys_close(to);
}

uint64_t open_in_map(int fd, const char *path)
{
    struct file_id id = file_id(path);
    struct file_state state = look_up(id);
    struct stat st;
    uint32_t *lock = lock_of_key(id.low);
    if (state.serial && sys_fsize(fd, &st) == 0 && st.st_size == state.length) return state.serial;
    lock_word(lock);
    state = look_up(id);
    if (sys_fstat(fd, &st) != 0) state.serial = 0;
    else if (st.st_nlink == 0) state.serial = UINT64_MAX; /* unlinked since the open; no entry has this number */
    else if (!state.serial) state.serial = add_file(id, path, st.st_size);
    else if (st.st_size != state.length) restore_length(fd, path, st.st_size, state.length);
    unlock_word(lock);
    return state.serial;
}

void note_length(struct file_id id, off_t length)
{
    struct map_hold hold = map_enter(id, NUMBER_FILE);
    if (hold.entry) hold.entry->length = (uint64_t) length;
    map_exit(&hold);
}

static void clear_pages(struct file_id id, off_t from, off_t to)
{
    for (uint32_t block = (uint32_t) ((from + PAGE - 1) / PAGE); (off_t) block * PAGE < to; block += CHUNK_PAGES - block % CHUNK_PAGES)
    {
        struct map_hold hold = map_enter(id, block / CHUNK_PAGES);
        map_clear(&hold, (uint16_t) (UINT16_MAX << block % CHUNK_PAGES));
        map_exit(&hold);
    }
}

int resize_file(int fd, struct file_id id, off_t length)
{
    off_t before = look_up(id).length;
    if (syscall(SYS_ftruncate, fd, length) != 0) return -1;
    note_length(id, length);
    clear_pages(id, length, before);
    return 0;
}

/* The length goes first, so that no reader finds pages absent that were only here. */
void remove_file(struct file_id id)
{
    struct map_hold hold = map_enter(id, NUMBER_FILE);
    off_t length = hold.entry ? (off_t) hold.entry->length : 0;
    map_clear(&hold, UINT16_MAX);
    map_exit(&hold);
    clear_pages(id, 0, length);
}

void forget_file(const char *path)
{
    struct file_id id = file_id(path);
    lock_word(lock_of_key(id.low));
    remove_file(id);
    unlock_word(lock_of_key(id.low));
}

int unlink_in_map(const char *path)
{
    struct file_id id = file_id(path);
    int result;
    lock_word(lock_of_key(id.low));
    result = (int) syscall(SYS_unlinkat, AT_FDCWD, path, 0);
    if (result == 0 || errno == ENOENT) remove_file(id);
    unlock_word(lock_of_key(id.low));
    return result;
}

int recreate_if_mapped(const char *path)
{
    struct file_id id = file_id(path);
    int saved = errno, fd = -1;
    if (!look_up(id).serial) return 0;
    lock_word(lock_of_key(id.low));
    if (look_up(id).serial && (fd = sys_openat(AT_FDCWD, path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) >= 0) sys_close(fd);
    unlock_word(lock_of_key(id.low));
    errno = saved;
    return fd >= 0;
}

int repair_file(const char *path, off_t found)
{
    struct file_state state = look_up(file_id(path));
    int saved = errno, fd;
    if (!state.serial || state.length == found) return 0;
    if (found < 0) recreate_if_mapped(path);
    if ((fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0)) >= 0)
    {
        open_in_map(fd, path);
        sys_close(fd);
    }
    errno = saved;
    return 1;
}

/* Copies a file's path, and returns whether it has one. The caller found the entry without a lock, so it is looked up again under one. */
static int copy_name(const struct map_entry *entry, char *name)
{
    struct map_hold hold = map_enter(entry->id, NUMBER_FILE);
    int is_named = hold.entry && hold.entry->extra;
    if (is_named) memcpy(name, map_entries[hold.entry->extra].path, MAX_PATH_LEN);
    map_exit(&hold);
    return is_named;
}

void repair_folder(const char *folder)
{
    char name[MAX_PATH_LEN];
    size_t n = strlen(folder);
    int saved = errno;
    for (uint32_t index = 1; index < __atomic_load_n(&page_map->top, __ATOMIC_ACQUIRE); index++)
        if (map_entries[index].number == NUMBER_FILE && copy_name(map_entries + index, name) && !strncmp(name, folder, n) && name[n] == '/'
            && syscall(SYS_faccessat, AT_FDCWD, name, F_OK) != 0 && errno == ENOENT)
            repair_file(name, -1);
    errno = saved;
}
