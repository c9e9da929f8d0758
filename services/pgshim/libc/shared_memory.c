/* Makes shared memory end with its server. PostgreSQL would find a killed server's memory through the data directory, which is rebuilt. */
#include "../base/system.h"

#include <sys/ipc.h>
#include <sys/shm.h>

#include "../base/dlsym.h"
#include "../base/environment.h"

/* PostgreSQL's POSIX shared memory, /PostgreSQL.N, becomes a file in the agent's folder. Returns whether the name is redirected so. */
static int memory_path(char *out, size_t capacity, const char *name)
{
    if (!*memory_folder || strncmp(name, "/PostgreSQL.", 12) || strchr(name + 1, '/')) return 0;
    return (size_t) snprintf(out, capacity, "%s%s", memory_folder, name) < capacity;
}

EXPORT int shm_open(const char *name, int flags, mode_t mode)
{
    char path[sizeof memory_folder + 32];
    if (memory_path(path, sizeof path, name)) return sys_openat(AT_FDCWD, path, flags | O_NOFOLLOW | O_CLOEXEC, mode);
    REAL(shm_open);
    if (!real) { errno = ENOSYS; return -1; }
    return real(name, flags, mode);
}

EXPORT int shm_unlink(const char *name)
{
    char path[sizeof memory_folder + 32];
    if (memory_path(path, sizeof path, name)) return (int) syscall(SYS_unlinkat, AT_FDCWD, path, 0);
    REAL(shm_unlink);
    if (!real) { errno = ENOSYS; return -1; }
    return real(name);
}

/* A server keeps its first System V segment. That is removed once attached, so the kernel frees it when the last process ends. */
static int server_segment = -1, server_segment_removed;

EXPORT int shmget(key_t key, size_t size, int flags)
{
    int id = (int) syscall(SYS_shmget, key, size, flags);
    if (id >= 0 && is_active && server_segment < 0 && flags & IPC_CREAT && flags & IPC_EXCL) server_segment = id;
    return id;
}

EXPORT void *shmat(int id, const void *at, int flags)
{
    void *memory = (void *) syscall(SYS_shmat, id, at, flags);
    int saved = errno;
    if (memory != (void *) -1 && id == server_segment && !server_segment_removed)
        server_segment_removed = syscall(SYS_shmctl, id, IPC_RMID, NULL) == 0;
    errno = saved;
    return memory;
}

EXPORT int shmctl(int id, int command, struct shmid_ds *data)
{
    if (command == IPC_RMID && id == server_segment && server_segment_removed) return 0;
    return (int) syscall(SYS_shmctl, id, command, data);
}
