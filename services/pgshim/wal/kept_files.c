/*
 * PostgreSQL keeps the state of replication slots in small files that have no WAL, and they must outlive the compute. So each goes into a
 * WAL record, which is on a write quorum before the call that saves the file returns. Storage keeps it as it keeps pg_filenode.map.
 */
#include "kept_files.h"

#include "../base/checks.h"
#include "../base/environment.h"
#include "../base/process.h"
#include "../files/descriptors.h"
#include "../files/log_page.h"
#include "../files/paths.h"

/* The data of an XLOG_NOOP record, which PostgreSQL skips. The path and the contents follow (KeptFile.cs). */
struct kept_file { char magic[8]; uint16_t exists, path_length; uint32_t length; };
#define KEPT_MAGIC "RDBTFILE"

/* PostgreSQL's functions and what they take (xlog.h, xloginsert.h, walsender_private.h). */
static void (*log_begin)(void), (*log_data)(const void *, uint32_t), (*log_flags)(uint8_t), (*log_flush)(uint64_t);
static uint64_t (*log_insert)(uint8_t, uint8_t);
static struct abi_walsender **walsender;
static _Bool (*is_standby)(void);

/* replication/slot.h, miscadmin.h. */
static _Bool (*invalidate_slots)(uint32_t cause, uint64_t oldest_file, uint32_t database, uint32_t xid);
static const char *(*backend_type_name)(int);
static int *backend_type;

/* utils/guc.h. */
static void (*define_string)(const char *name, const char *summary, const char *details, char **value, const char *initial, int context,
                             int flags, void *check, void *assign, const char *(*show)(void));
static void define_parameter(void);

void kept_files_start(void)
{
    check_symbol(ESSENTIAL, &log_begin, "XLogBeginInsert");
    check_symbol(ESSENTIAL, &log_data, "XLogRegisterData");
    check_symbol(ESSENTIAL, &log_flags, "XLogSetRecordFlags");
    check_symbol(ESSENTIAL, &log_flush, "XLogFlush");
    check_symbol(ESSENTIAL, &walsender, "MyWalSnd");
    check_symbol(ESSENTIAL, &log_insert, "XLogInsert");
    check_symbol(ESSENTIAL, &is_standby, "RecoveryInProgress");
    check_symbol(ESSENTIAL, &invalidate_slots, "InvalidateObsoleteReplicationSlots");
    check_symbol(ESSENTIAL, &backend_type_name, "GetBackendTypeDesc");
    check_symbol(ESSENTIAL, &backend_type, "MyBackendType");
    if (check_symbol(ESSENTIAL, &define_string, "DefineCustomStringVariable")) when_configured(define_parameter);
    if (!log_begin || !log_data || !log_flags || !log_flush || !walsender) log_insert = NULL;
}

/* False on a standby, and once the shutdown checkpoint has begun. A walsender outlives that checkpoint, and is marked stopping first. */
static int may_log(void)
{
    struct abi_control_file control;
    if (!log_insert || !log_page) return 0;
    if (*walsender && check_that(ESSENTIAL, (*walsender)->pid == getpid(), "layout of WalSnd")
        && (*walsender)->state == ABI_WALSNDSTATE_STOPPING) return 0;
    return read_control_file(&control) && control.state == ABI_DB_IN_PRODUCTION;
}

static int outlives_its_session(const struct abi_slot_file *slot, size_t length)
{
    int is_known = length >= sizeof *slot && slot->magic == ABI_SLOT_MAGIC && slot->version == ABI_SLOT_VERSION;
    return check_that(ESSENTIAL, is_known, "format of replication slot files") && slot->persistency == ABI_RS_PERSISTENT;
}

/* Logs a file's contents, or its removal, and flushes the record. */
static void keep_file(const char *path, int exists)
{
    struct kept_file head = { .magic = KEPT_MAGIC, .exists = (uint16_t) exists, .path_length = (uint16_t) strlen(path) };
    struct stat st;
    void *contents = NULL;
    uint64_t end;
    int saved = errno;
    if (!may_log()) return;
    if (exists)
    {
        int fd = sys_openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0);
        if (fd < 0) { errno = saved; return; }
        if (sys_fstat(fd, &st) == 0 && st.st_size > 0) contents = mmap(NULL, (size_t) st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
        sys_close(fd);
        if (!contents || contents == MAP_FAILED) { errno = saved; return; }
        head.length = (uint32_t) st.st_size;
        if (!strncmp(path, "pg_replslot/", 12) && !outlives_its_session(contents, head.length))
        {
            munmap(contents, head.length);
            return;
        }
    }
    log_begin();
    log_data(&head, sizeof head);
    log_data(path, head.path_length);
    if (contents) log_data(contents, head.length);
    /* An important record makes the server log its running transactions, which makes another file. It would never become idle. */
    log_flags(ABI_XLOG_MARK_UNIMPORTANT);
    end = log_insert(ABI_RM_XLOG_ID, ABI_XLOG_NOOP);
    if (contents) munmap(contents, head.length);
    log_flush(end);
    errno = saved;
}

/* Logs the record whose data the agent has left in a file (RecordLog.cs). The file is removed first, so that it is logged only once. */
static const char *log_record(void)
{
    static const char path[] = "pg_stat_tmp/redoubt.record";
    struct stat st;
    void *data = MAP_FAILED;
    uint64_t end;
    int fd = may_log() ? sys_openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0) : -1;
    if (fd < 0) return "";
    if (syscall(SYS_unlinkat, AT_FDCWD, path, 0) == 0 && sys_fstat(fd, &st) == 0)
        data = mmap(NULL, (size_t) st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    sys_close(fd);
    if (data == MAP_FAILED) return "";
    log_begin();
    log_data(data, (uint32_t) st.st_size);
    log_flags(ABI_XLOG_MARK_UNIMPORTANT);
    end = log_insert(ABI_RM_XLOG_ID, ABI_XLOG_NOOP);
    munmap(data, (size_t) st.st_size);
    log_flush(end);
    return "logged";
}

static void define_parameter(void)
{
    static char *unused;
    define_string("redoubt.log_record", "Logs a record of the agent when it is shown.", NULL, &unused, "", ABI_PGC_INTERNAL,
                  ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE | ABI_GUC_DISALLOW_IN_FILE | ABI_GUC_SUPERUSER_ONLY, NULL, NULL, log_record);
}

static int is_snapshot(const char *path) { return !strncmp(path, "pg_logical/snapshots/", 21) && ends_with(path, ".snap"); }

static int is_mapping(const char *path) { return !strncmp(path, "pg_logical/mappings/", 20); }

/* PostgreSQL saves, creates and drops a slot by a rename (slot.c). It saves a catalog snapshot in the same way (snapbuild.c). */
void keep_renamed(const char *from, const char *to)
{
    char path[MAX_PATH_LEN + 16];
    if (is_snapshot(to)) keep_file(to, 1);
    if (strncmp(to, "pg_replslot/", 12) || strlen(to) >= MAX_PATH_LEN) return;
    if (ends_with(to, "/state") && !strstr(to, ".tmp/")) keep_file(to, 1);
    else if (!strchr(to + 12, '/') && (ends_with(from, ".tmp") || ends_with(to, ".tmp")))
    {
        int exists = !ends_with(to, ".tmp");
        snprintf(path, sizeof path, "%s/state", exists ? to : from);
        keep_file(path, exists);
    }
}

/* CreateSlotOnDisk saves the first state in a folder NAME.tmp, where it may still fail. A logical slot is ephemeral at that point. */
int is_unkept_slot(const char *saved)
{
    struct abi_slot_file slot;
    int fd, is_temporary;
    if (strncmp(saved, "pg_replslot/", 12) || !ends_with(saved, ".tmp/state") || !is_standby || !is_standby()) return 0;
    fd = sys_openat(AT_FDCWD, saved, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0) return 1;
    is_temporary = sys_read(fd, &slot, sizeof slot) == sizeof slot && slot.persistency == ABI_RS_TEMPORARY;
    sys_close(fd);
    return !is_temporary;
}

void keep_unlinked(const char *path)
{
    if (is_snapshot(path) || is_mapping(path)) keep_file(path, 0);
}

/*
 * PostgreSQL believes that it has every WAL file that has a name, so it would go on calling such a slot reserved. The checkpointer lists
 * this folder right after it has saved the slots (CheckPointSnapBuild), and holds no lock then.
 */
void invalidate_lost_slots(const char *folder)
{
    uint64_t lost = log_page ? __atomic_load_n(&log_page->lost_before, __ATOMIC_ACQUIRE) : 0;
    if (!lost || strcmp(folder, "pg_logical/snapshots") || !invalidate_slots || !backend_type_name || !backend_type) return;
    if (!strcmp(backend_type_name(*backend_type), "checkpointer") && may_log())
        invalidate_slots(ABI_RS_INVAL_WAL_REMOVED, lost / LOG_FILE_SIZE, 0, 0);
}

/* The mapping of a rewritten catalog is complete when its writer syncs it (rewriteheap.c). Checkpoints sync it again, opened O_RDWR. */
void keep_synced(int fd)
{
    char path[4096];
    const char *rel;
    if (!*data_folder || has_pages(fd) || (fcntl(fd, F_GETFL) & O_ACCMODE) != O_WRONLY) return;
    if ((rel = path_of(fd, path, sizeof path)) && is_mapping(rel)) keep_file(rel, 1);
}
