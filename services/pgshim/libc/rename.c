/* rename and unlink, with which PostgreSQL drops files of pages, saves and drops replication slots, and begins a timeline. */
#include "../base/system.h"

#include <dirent.h>

#include "../base/environment.h"
#include "../files/cache.h"
#include "../files/deferred.h"
#include "../files/descriptors.h"
#include "../files/locks.h"
#include "../files/log_page.h"
#include "../pages/sealed_files.h"
#include "../sessions/api/api.h"
#include "../wal/kept_files.h"

/*
 * Ends the process if a standby creates the first WAL file of a new timeline, which means that it is promoting itself (pg_promote(), pg_ctl
 * promote). Its writes would then be only on its own disk. Redoubt's WAL has only timeline 1.
 */
static void stay_standby(const char *to)
{
    uint64_t timeline;
    if (log_page || !log_file_start(to) || !parse_hex(to + 7, 8, &timeline) || timeline == 1) return;
    dprintf(2, "pgshim: PostgreSQL was told to promote itself; a replica becomes the primary by `redoubt failover` or "
            "`kubectl redoubt promote`, and this one restarts now\n");
    _exit(1);
}

/* The agent punches holes into old WAL files under their locks. A file that is recycled must not get one after its new WAL. */
static uint32_t *lock_log_file(const char *path)
{
    struct stat st;
    uint32_t *word;
    if (!cache || !log_file_start(path) || syscall(SYS_newfstatat, AT_FDCWD, path, &st, 0) != 0) return NULL;
    lock_word(word = lock_of_key(st.st_ino));
    return word;
}

/* Removes a renamed file from the page map. PostgreSQL renames no relation or SLRU file, but another program may. */
static void forget_pages(const char *path)
{
    const char *rel = mapped_name(AT_FDCWD, path);
    if (rel) forget_file(rel);
}

/* A dropped slot's folder is renamed and then deleted, with the spill files that a failed decoding has left. */
static void forget_spill_files(const char *folder)
{
    char path[MAX_PATH_LEN];
    DIR *files = is_active && !strncmp(folder, "pg_replslot/", 12) && !strchr(folder + 12, '/') ? opendir(folder) : NULL;
    if (!files) return;
    for (struct dirent *file; (file = readdir(files));)
        if (snprintf(path, sizeof path, "%s/%s", folder, file->d_name) < (int) sizeof path) forget_pages(path);
    closedir(files);
}

EXPORT int rename(const char *from, const char *to)
{
    uint32_t *word;
    int result;
    if (is_active && to[0] == 'p') stay_standby(to);
    if (settle_file(AT_FDCWD, from) != 0 || settle_file(AT_FDCWD, to) != 0) return -1;
    if (is_active && is_sealed_file(to) && seal_file(from) != 0) return -1;
    forget_spill_files(from);
    forget_pages(from);
    forget_pages(to);
    word = lock_log_file(from);
    result = (int) syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
    if (word) unlock_word(word);
    if (result != 0 || !is_active || to[0] != 'p') return result;
    if (is_unkept_slot(to))
        raise_error(ABI_ERROR, "0A000", "a replica loses its replication slots when it restarts; create the slot on the primary,"
                    " or as a temporary one", NULL);
    keep_renamed(from, to);
    return 0;
}

EXPORT int unlink(const char *path)
{
    int result = settle_and_unlink(AT_FDCWD, path, 0);
    if (result == 0 && is_active) keep_unlinked(path);
    return result;
}
