/* Appends a checksum (the seal) to relation cache files and exported snapshots, and verifies it when they are opened. */
#include "sealed_files.h"

#include <stdlib.h>

#include "../base/process.h"
#include "../files/checksum.h"

#define MAX_BYTES (64 << 20)

int is_sealed_file(const char *path)
{
    return postmaster_pid && (ends_with(path, "/pg_internal.init") || (!strncmp(path, "pg_snapshots/", 13) && !ends_with(path, ".tmp")));
}

/* Reads a whole file into memory that the caller frees; NULL on failure. Zeros follow the contents to the end of a page. */
static char *read_whole(int fd, size_t *length)
{
    struct stat st;
    char *bytes;
    if (sys_fstat(fd, &st) != 0 || st.st_size > MAX_BYTES || !(bytes = calloc(1, (size_t) st.st_size + PAGE))) return NULL;
    *length = (size_t) st.st_size;
    if (sys_pread(fd, bytes, *length, 0) == st.st_size) return bytes;
    free(bytes);
    return NULL;
}

static uint64_t seal_of(const char *bytes, size_t length)
{
    uint64_t seal = length;
    for (size_t at = 0; at < length; at += PAGE) seal = mix(seal + sum_of(bytes + at));
    return seal;
}

int seal_file(const char *path)
{
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0), is_sealed = 0;
    size_t length;
    char *bytes;
    if (fd < 0) return -1;
    if ((bytes = read_whole(fd, &length)))
    {
        uint64_t seal = seal_of(bytes, length);
        is_sealed = sys_pwrite(fd, &seal, sizeof seal, (off_t) length) == sizeof seal;
    }
    free(bytes);
    sys_close(fd);
    if (!is_sealed) errno = EIO;
    return is_sealed ? 0 : -1;
}

/* Returns whether the seal is right, and takes it off. */
static int unseal(char *bytes, size_t *length)
{
    uint64_t seal;
    if (*length <= sizeof seal) return 0;
    *length -= sizeof seal;
    memcpy(&seal, bytes + *length, sizeof seal);
    memset(bytes + *length, 0, sizeof seal);
    return seal == seal_of(bytes, *length);
}

/* PostgreSQL asks for a snapshot's length by the stream's descriptor, so the copy is a file in memory. */
static FILE *stream_of(const char *bytes, size_t length)
{
    int fd = (int) syscall(SYS_memfd_create, "sealed", MFD_CLOEXEC);
    FILE *stream = fd >= 0 && sys_pwrite(fd, bytes, length, 0) == (ssize_t) length ? fdopen(fd, "r") : NULL;
    if (fd >= 0 && !stream) sys_close(fd);
    return stream;
}

FILE *open_sealed_file(const char *path)
{
    int fd = sys_openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0);
    FILE *stream = NULL;
    size_t length;
    char *bytes;
    if (fd < 0) return NULL;
    bytes = read_whole(fd, &length);
    sys_close(fd);
    if (bytes && unseal(bytes, &length)) stream = stream_of(bytes, length);
    free(bytes);
    if (!stream) errno = ENOENT;
    return stream;
}
