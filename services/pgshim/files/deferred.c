/* Finds relation files in the deferred list, and creates ("settles") each at its first use. deferred.h has the rules. */
#include "deferred.h"

#include <limits.h>
#include <stdlib.h>

#include "../base/environment.h"
#include "../base/process.h"
#include "descriptors.h"
#include "locks.h"

#define MAGIC 0x31464452 /* RDF1 */
#define STARTED_BY_SERVER "REDOUBT_SHIM_IN_SERVER"

static const char *const FORKS[] = { "", "_fsm", "_vm", "_init" };

static char list_path[PATH_MAX];
static struct stat list_stat;
static const struct deferred_header *header;
static const struct deferred_entry *entries;
static const uint8_t *states;

/* ---- names ---- */

/* Parses an OID, and returns what follows it, or NULL. It accepts only PostgreSQL's spelling, since any other names another file. */
static const char *parse_number(const char *p, uint32_t *number)
{
    uint64_t value = 0;
    if (*p < '1' || *p > '9') return NULL;
    for (; *p >= '0' && *p <= '9'; p++)
        if ((value = value * 10 + (uint64_t) (*p - '0')) > UINT32_MAX) return NULL;
    *number = (uint32_t) value;
    return p;
}

static const char *after(const char *p, const char *prefix)
{
    return p && !strncmp(p, prefix, strlen(prefix)) ? p + strlen(prefix) : NULL;
}

static int parse_name(const char *p, struct deferred_entry *key)
{
    if (!(p = parse_number(p, &key->relation))) return 0;
    for (key->fork = 0; key->fork < sizeof FORKS / sizeof *FORKS; key->fork++)
        if (!strcmp(p, FORKS[key->fork])) return 1;
    return 0;
}

/* Parses base/DATABASE or pg_tblspc/TABLESPACE/VERSION/DATABASE into the key. Returns what follows that folder, or NULL. */
static const char *parse_folder(const char *path, struct deferred_entry *key)
{
    const char *p = after(path, "base/");
    key->tablespace = ABI_DEFAULTTABLESPACE_OID;
    if (!p && (p = after(path, "pg_tblspc/")))
    {
        p = after(after(after(parse_number(p, &key->tablespace), "/"), header->version_folder), "/");
        if (key->tablespace == ABI_DEFAULTTABLESPACE_OID) return NULL;
    }
    return p ? parse_number(p, &key->database) : NULL;
}

/* Whether the path, up to end, is a database's folder. PostgreSQL's own paths cost no system call; the kernel resolves the others. */
static int find_folder(int dir, const char *path, const char *end, struct deferred_entry *key)
{
    char folder[PATH_MAX];
    const char *plain = after(path, "./") ? path + 2 : path, *rest;
    int saved = errno, fd;
    while (end > path + 1 && end[-1] == '/') end--;
    if (dir == AT_FDCWD && parse_folder(plain, key) == end) return 1;
    if (dir == AT_FDCWD && *plain != '/' && *plain != '.' && !strstr(plain, "/.") && !strstr(plain, "//")) return 0;

    snprintf(folder, sizeof folder, "%.*s", (int) (end - path), path);
    fd = sys_openat(dir, *folder ? folder : ".", O_PATH | O_DIRECTORY | O_CLOEXEC, 0);
    rest = fd < 0 ? NULL : parse_folder(path_of(fd, folder, sizeof folder), key);
    if (fd >= 0) sys_close(fd);
    errno = saved;
    return rest && !*rest;
}

/* Replaces snprintf, which would take most of the time when PostgreSQL lists all names at each start. */
static char *print_number(char *to, uint32_t number)
{
    if (number >= 10) to = print_number(to, number / 10);
    *to = (char) ('0' + number % 10);
    return to + 1;
}

void deferred_name(long entry, char *name) { strcpy(print_number(name, entries[entry].relation), FORKS[entries[entry].fork]); }

static void print_path(long entry, char *path)
{
    const struct deferred_entry *e = entries + entry;
    if (e->tablespace == ABI_DEFAULTTABLESPACE_OID) path += sprintf(path, "base/%u/", e->database);
    else path += sprintf(path, "pg_tblspc/%u/%s/%u/", e->tablespace, header->version_folder, e->database);
    deferred_name(entry, path);
}

/* ---- the list ---- */

static int is_before(const struct deferred_entry *a, const struct deferred_entry *b)
{
    if (a->tablespace != b->tablespace) return a->tablespace < b->tablespace;
    if (a->database != b->database) return a->database < b->database;
    return a->relation != b->relation ? a->relation < b->relation : a->fork < b->fork;
}

static long lower_bound(const struct deferred_entry *key)
{
    long low = 0, high = header->count;
    while (low < high)
    {
        long middle = (low + high) / 2;
        if (is_before(entries + middle, key)) low = middle + 1;
        else high = middle;
    }
    return low;
}

static long find_entry(const struct deferred_entry *key)
{
    long entry = lower_bound(key);
    return entry < header->count && !is_before(key, entries + entry) ? entry : NOT_LISTED;
}

int is_deferred(long entry) { return entry != NOT_LISTED && __atomic_load_n(states + entry, __ATOMIC_ACQUIRE); }

long deferred_file(int dir, const char *path)
{
    struct deferred_entry key;
    const char *name;
    long entry;
    if (!header || !path) return NOT_LISTED;
    name = strrchr(path, '/');
    name = name ? name + 1 : path;
    if (!parse_name(name, &key) || !find_folder(dir, path, name, &key)) return NOT_LISTED;
    entry = find_entry(&key);
    return is_deferred(entry) ? entry : NOT_LISTED;
}

struct deferred_range deferred_folder(int dir, const char *path)
{
    struct deferred_entry key = { 0 };
    struct deferred_range range = { 0 };
    if (!header || !find_folder(dir, path, path + strlen(path), &key)) return range;
    range.first = lower_bound(&key);
    key.relation = key.fork = UINT32_MAX;
    range.end = lower_bound(&key);
    return range;
}

long entry_in_folder(struct deferred_range folder, const char *name)
{
    struct deferred_entry key = entries[folder.first];
    return parse_name(name, &key) ? find_entry(&key) : NOT_LISTED;
}

/* Makes up the status of a file that does not exist yet. The list's own file has the right owner and mode. */
void deferred_stat(long entry, struct stat *st)
{
    *st = list_stat;
    st->st_ino = ~(ino_t) entry;
    st->st_size = (off_t) entries[entry].blocks * PAGE;
    st->st_blocks = 0;
}

/* ---- settling ---- */

static int close_after(int fd, int succeeded)
{
    int saved = errno;
    sys_close(fd);
    errno = saved;
    return succeeded;
}

static int create_file(int root, const char *path, long entry)
{
    off_t length = (off_t) entries[entry].blocks * PAGE;
    int fd = sys_openat(root, path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return fd >= 0 && close_after(fd, syscall(SYS_ftruncate, fd, length) == 0) && enter_file(path, length) == 0;
}

/* A process that died while it created the file may have added it to the page map. */
static int drop_file(int root, const char *path)
{
    remove_file(file_id(path));
    return syscall(SYS_unlinkat, root, path, 0) == 0 || errno == ENOENT;
}

/* Clears the entry's state by a write to the list's file. The mapping is read-only, so that no stray write changes a length. */
static int mark_settled(int root, long entry)
{
    int fd = sys_openat(root, list_path, O_WRONLY | O_CLOEXEC, 0);
    return fd >= 0 && close_after(fd, sys_pwrite(fd, "", 1, states + entry - (const uint8_t *) header) == 1);
}

enum outcome { FAILED, SETTLED, WAS_SETTLED };

/* The mark comes last. A process that dies before it leaves the entry deferred, and at most a file that nobody has used. */
static enum outcome settle(int root, long entry, int keeps_file)
{
    char path[MAX_PATH_LEN];
    uint32_t *lock = lock_of_key((uint64_t) entry);
    enum outcome outcome = WAS_SETTLED;
    print_path(entry, path);
    lock_word(lock);
    if (is_deferred(entry))
    {
        int is_done = keeps_file ? create_file(root, path, entry) : drop_file(root, path);
        outcome = is_done && mark_settled(root, entry) ? SETTLED : FAILED;
    }
    unlock_word(lock);
    /* PostgreSQL takes ENOENT to mean that the fork does not exist. */
    if (outcome == FAILED && errno == ENOENT) errno = EIO;
    return outcome;
}

int settle_file(int dir, const char *path)
{
    long entry = deferred_file(dir, path);
    return entry != NOT_LISTED && settle(AT_FDCWD, entry, 1) == FAILED ? -1 : 0;
}

int settle_and_open(int dir, const char *path, int flags, mode_t mode)
{
    return settle_file(dir, path) == 0 ? sys_openat(dir, path, flags, mode) : -1;
}

int settle_and_unlink(int dir, const char *path, int flags)
{
    if (flags & AT_REMOVEDIR)
    {
        struct deferred_range folder = deferred_folder(dir, path);
        for (long entry = folder.first; entry < folder.end; entry++)
            if (is_deferred(entry)) { errno = ENOTEMPTY; return -1; }
    }
    else
    {
        long entry = deferred_file(dir, path);
        const char *name;
        enum outcome outcome = entry == NOT_LISTED ? WAS_SETTLED : settle(AT_FDCWD, entry, 0);
        if (outcome != WAS_SETTLED) return outcome == SETTLED ? 0 : -1;
        if ((name = mapped_name(dir, path))) return unlink_in_map(name);
    }
    return (int) syscall(SYS_unlinkat, dir, path, flags);
}

/* ---- start ---- */

static void map_list(int root)
{
    int fd = sys_openat(root, list_path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0 || sys_fstat(fd, &list_stat) != 0) die("cannot open REDOUBT_SHIM_DEFERRED", list_path);
    header = mmap(NULL, (size_t) list_stat.st_size, PROT_READ, MAP_SHARED, fd, 0);
    if (header == MAP_FAILED) die("cannot map", list_path);
    sys_close(fd);
    if (header->magic != MAGIC || (size_t) list_stat.st_size != sizeof *header + header->count * (sizeof *entries + 1))
        die_with(EINVAL, "unknown format of", list_path);
    entries = (const struct deferred_entry *) (header + 1);
    states = (const uint8_t *) (entries + header->count);
}

void deferred_start(const char *list)
{
    int root;
    /* A program that only launches the server needs no files. */
    if (!list || !*list || (!postmaster_pid && !getenv(STARTED_BY_SERVER))) return;
    snprintf(list_path, sizeof list_path, "%s", list);
    if ((root = sys_openat(AT_FDCWD, data_folder, O_PATH | O_DIRECTORY | O_CLOEXEC, 0)) < 0) die("cannot open", "REDOUBT_SHIM_DATA");
    map_list(root);
    if (postmaster_pid)
    {
        if (setenv(STARTED_BY_SERVER, "1", 1) != 0) die("cannot set", STARTED_BY_SERVER);
    }
    else
    {
        /* Other programs find files in ways that cannot be replaced, such as glob and nftw. */
        for (long entry = 0; entry < header->count; entry++)
            if (is_deferred(entry) && settle(root, entry, 1) == FAILED) die("cannot create the relation files in", data_folder);
        header = NULL;
    }
    sys_close(root);
}
