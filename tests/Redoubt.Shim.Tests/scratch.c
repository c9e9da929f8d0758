/* Writes and cuts parts of a temporary file's pages, in a folder laid out like a data directory; prints what went wrong. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PAGE 8192
#define CHECK(c) do { if (!(c)) { printf("line %d: %s (errno %d)\n", __LINE__, #c, errno); failed = 1; } } while (0)
static int failed;
static char buffer[4 * PAGE];

/* Bytes from..to all have this value; those of page b that are away are b + 1. */
static int all(int from, int to, char value) { for (int i = from; i < to; i++) if (buffer[i] != value) return 0; return 1; }

int main(void)
{
    const char *path = "base/pgsql_tmp/pgsql_tmp1.0";
    char own[4 * PAGE];
    /* Through a name that the shim does not follow, so that holes stay holes. */
    int fd = open("holes", O_RDWR | O_CREAT | O_TRUNC, 0600);
    memset(own, 0x77, sizeof own);
    CHECK(ftruncate(fd, 10 * PAGE) == 0 && close(fd) == 0 && rename("holes", path) == 0);
    fd = open(path, O_RDWR);

    /* Within a page, and from the middle of one to the middle of another. */
    CHECK(pwrite(fd, own, 100, 2 * PAGE + 10) == 100 && pread(fd, buffer, PAGE, 2 * PAGE) == PAGE);
    CHECK(all(0, 10, 3) && all(10, 110, 0x77) && all(110, PAGE, 3));
    CHECK(pwrite(fd, own, 2 * PAGE, 4 * PAGE + 50) == 2 * PAGE && pread(fd, buffer, 3 * PAGE, 4 * PAGE) == 3 * PAGE);
    CHECK(all(0, 50, 5) && all(50, 2 * PAGE + 50, 0x77) && all(2 * PAGE + 50, 3 * PAGE, 7));

    /* Cut within a page, and gone on with there. */
    CHECK(ftruncate(fd, 8 * PAGE + 20) == 0 && pwrite(fd, own, PAGE, 8 * PAGE + 20) == PAGE && pread(fd, buffer, 4 * PAGE, 8 * PAGE) == PAGE + 20);
    CHECK(all(0, 20, 9) && all(20, PAGE + 20, 0x77));

    /* Appends of any length, as logical decoding makes them. */
    fd = open("base/pgsql_tmp/pgsql_tmp1.1", O_WRONLY | O_CREAT | O_APPEND, 0600);
    for (int i = 0; i < 20; i++) CHECK(write(fd, own, 1000) == 1000);
    fd = open("base/pgsql_tmp/pgsql_tmp1.1", O_RDWR);
    CHECK(pread(fd, buffer, sizeof buffer, 0) == 20000 && all(0, 20000, 0x77));

    /* Only the disk has these bytes, so damage is an error. A new file of that name starts afresh. */
    CHECK(syscall(SYS_ftruncate, fd, PAGE + 5) == 0 && pread(fd, buffer, PAGE, 0) == PAGE);
    CHECK(pread(fd, buffer, 1, PAGE) == -1 && errno == EIO && lseek(fd, 0, SEEK_END) == 20000);
    fd = open("base/pgsql_tmp/pgsql_tmp1.1", O_RDWR | O_CREAT | O_TRUNC, 0600);
    CHECK(lseek(fd, 0, SEEK_END) == 0 && pwrite(fd, own, 1, PAGE) == 1 && pread(fd, buffer, 2 * PAGE, 0) == PAGE + 1 && all(0, PAGE, 0));
    if (!failed) puts("ok");
    return failed;
}
