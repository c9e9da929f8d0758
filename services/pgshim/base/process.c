/* Looks up the role and the pending interrupts of the PostgreSQL process. */
#include "process.h"

#include <signal.h>

#include "checks.h"

pid_t *postmaster_pid;
volatile char *in_recovery;
void *volatile *client_port;
uint64_t (*log_position)(void), (*replay_position)(uint32_t *), (*replayed_position)(uint32_t *);
void (*flush_log)(uint64_t);

/* PostgreSQL's interrupt state (miscadmin.h). */
static volatile sig_atomic_t *query_cancel_pending, *proc_die_pending, *barrier_pending;
static volatile uint32_t *holdoff_count, *cancel_holdoff_count, *critical_sections;
static void (*process_interrupts)(void);

void process_start(void)
{
    check_symbol(ESSENTIAL, &postmaster_pid, "PostmasterPid");
    check_symbol(ESSENTIAL, &query_cancel_pending, "QueryCancelPending");
    check_symbol(ESSENTIAL, &proc_die_pending, "ProcDiePending");
    check_symbol(ESSENTIAL, &barrier_pending, "ProcSignalBarrierPending");
    check_symbol(ESSENTIAL, &cancel_holdoff_count, "QueryCancelHoldoffCount");
    check_symbol(ESSENTIAL, &holdoff_count, "InterruptHoldoffCount");
    check_symbol(ESSENTIAL, &critical_sections, "CritSectionCount");
    check_symbol(ESSENTIAL, &process_interrupts, "ProcessInterrupts");
    check_symbol(ESSENTIAL, &in_recovery, "InRecovery");
    check_symbol(ESSENTIAL, &client_port, "MyProcPort");
    check_symbol(ESSENTIAL, &log_position, "GetXLogInsertRecPtr");
    check_symbol(ESSENTIAL, &replay_position, "GetCurrentReplayRecPtr");
    check_symbol(ESSENTIAL, &replayed_position, "GetXLogReplayRecPtr");
    check_symbol(ESSENTIAL, &flush_log, "XLogFlush");
    if (!query_cancel_pending || !proc_die_pending || !barrier_pending || !holdoff_count || !cancel_holdoff_count || !process_interrupts)
        critical_sections = NULL;
}

void leave_if_orphaned(void)
{
    if (postmaster_pid && *postmaster_pid > 1 && *postmaster_pid != getpid() && getppid() != *postmaster_pid) _exit(1);
}

/*
 * An error in a critical section ends the server. The exception is a read of a relation: PostgreSQL 18 makes it in a critical section, and
 * reports the error afterwards. A process that holds interrupts off, as at the end of a transaction, is interrupted only in a long wait.
 */
int is_interrupted(const char *path, int64_t since)
{
    if (!critical_sections || (!*query_cancel_pending && !*proc_die_pending)) return 0;
    if (*critical_sections && strncmp(path, "base/", 5) && strncmp(path, "global/", 7) && strncmp(path, "pg_tblspc/", 10)) return 0;
    return *holdoff_count + *cancel_holdoff_count + *critical_sections == 0 || now_ms() - since >= INTERRUPT_POLL_MS;
}

/* Interrupts are not processed while a barrier is pending, because PostgreSQL would then also close files that the caller is using. */
void obey_interrupt(void)
{
    if (*holdoff_count + *cancel_holdoff_count + *critical_sections == 0 && !*barrier_pending) process_interrupts();
}

int read_control_file(struct abi_control_file *control)
{
    int fd = sys_openat(AT_FDCWD, "global/pg_control", O_RDONLY | O_CLOEXEC, 0), is_read;
    if (fd < 0) return 0;
    is_read = sys_pread(fd, control, sizeof *control, 0) == sizeof *control;
    sys_close(fd);
    return is_read;
}
