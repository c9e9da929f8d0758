/* Uses deferred files as a server would (DeferredFileTests). Relation N of base/5 has N blocks, for N from 1 to FILES. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define FILES 2000
#define PAGE 8192L
#define CHECK(holds) do { if (!(holds)) { printf("line %d: %s (errno %d)\n", __LINE__, #holds, errno); exit(1); } } while (0)

pid_t PostmasterPid; /* pgshim knows the server by it */

static const char *file(int relation)
{
    static char path[32];
    snprintf(path, sizeof path, "base/5/%d", relation);
    return path;
}

static long size(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : -1;
}

static int is_on_disk(const char *path) { return syscall(SYS_faccessat, AT_FDCWD, path, F_OK) == 0; }

static long opened_size(const char *path, int flags)
{
    int fd = open(path, flags, 0600);
    long end = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
    if (fd >= 0) close(fd);
    return end;
}

static void names(void)
{
    char absolute[4096];
    CHECK(getcwd(absolute, 4000) && size(strcat(absolute, "/base/5/7")) == 7 * PAGE);
    CHECK(size("./base/5/7") == 7 * PAGE && size("base//5/../5/7") == 7 * PAGE && size("pg_tblspc/9/PG_17_1/5/7_vm") == PAGE);
    CHECK(size("base/5/07") < 0 && size("base/5/7.1") < 0 && size("base/5/7_vm") < 0 && size("base/5/4294967303") < 0);
    CHECK(size("base/6/7") < 0 && size("pg_tblspc/9/PG_16_1/5/7_vm") < 0 && size("7") < 0);
    CHECK(access(file(7), F_OK) == 0 && access(file(FILES + 1), F_OK) < 0 && !is_on_disk(file(7)));
    CHECK(open(file(7), O_RDWR | O_CREAT | O_EXCL, 0600) < 0 && errno == EEXIST);
    CHECK(opened_size(file(8), O_RDWR | O_CREAT) == 8 * PAGE);
    CHECK(fopen(file(9), "r") && is_on_disk(file(9)));
}

static void removal(void)
{
    CHECK(unlink(file(1)) == 0 && size(file(1)) < 0 && unlink(file(1)) < 0 && opened_size(file(1), O_RDONLY) < 0);
    CHECK(opened_size(file(1), O_RDWR | O_CREAT | O_EXCL) == 0);
    CHECK(truncate(file(2), 0) == 0 && opened_size(file(2), O_RDONLY) == 0 && unlink(file(2)) == 0 && size(file(2)) < 0);
    CHECK(rename("base/5/3", "base/5/4") == 0 && size(file(3)) < 0 && size(file(4)) == 3 * PAGE);
    CHECK(rmdir("pg_tblspc/9/PG_17_1/5") < 0 && errno == ENOTEMPTY);
    CHECK(unlink("pg_tblspc/9/PG_17_1/5/7_vm") == 0 && rmdir("pg_tblspc/9/PG_17_1/5") == 0);
}

/* Files are created before the listing has read the file system, and after. */
static void listing(void)
{
    int seen[FILES + 1] = { 0 }, count = 0;
    DIR *folder;
    CHECK(opened_size(file(1), O_RDONLY) > 0 && unlink(file(2)) == 0 && (folder = opendir("./base/5/")));
    CHECK(opened_size(file(3), O_RDONLY) > 0);
    for (struct dirent *entry; errno = 0, entry = readdir(folder); count++)
    {
        seen[atoi(entry->d_name)]++;
        if (count == 100) CHECK(opened_size(file(500), O_RDONLY) > 0);
    }
    CHECK(errno == 0 && closedir(folder) == 0 && !is_on_disk(file(4)));
    for (int i = 1; i <= FILES; i++) CHECK(seen[i] == (i != 2));
}

/* The limit on file sizes strikes between a file's creation and its extension, with an error or with the process's death. */
static void failure(void)
{
    for (int relation = 100; relation < 104; relation++)
    {
        int status, dies = relation % 2;
        if (fork() == 0)
        {
            setrlimit(RLIMIT_CORE, &(struct rlimit) { 0, 0 });
            setrlimit(RLIMIT_FSIZE, &(struct rlimit) { 50 * PAGE, 50 * PAGE });
            signal(SIGXFSZ, dies ? SIG_DFL : SIG_IGN);
            _exit(open(file(relation), O_RDONLY) < 0 && errno == EFBIG ? 0 : 1);
        }
        CHECK(wait(&status) > 0 && (dies ? WIFSIGNALED(status) : status == 0));
        CHECK(is_on_disk(file(relation)) && size(file(relation)) == relation * PAGE);
        if (relation < 102) CHECK(opened_size(file(relation), O_RDONLY) == relation * PAGE);
        else CHECK(unlink(file(relation)) == 0 && size(file(relation)) < 0);
    }
}

static void race(void)
{
    int status;
    for (int child = 0; child < 4; child++)
    {
        if (fork() != 0) continue;
        for (int i = 1; i <= FILES; i++)
        {
            long found = child == i % 4 ? i * PAGE : opened_size(file(i), O_RDONLY);
            CHECK(found == i * PAGE || found == (i % 2 ? -1 : 0));
            if (child == i % 4) CHECK((i % 2 ? unlink(file(i)) : truncate(file(i), 0)) == 0);
        }
        exit(0);
    }
    while (wait(&status) > 0) CHECK(status == 0);
    for (int i = 1; i <= FILES; i++) CHECK(size(file(i)) == (i % 2 ? -1 : 0));
}

static void program(void)
{
    CHECK(unlink(file(1)) == 0 && system("cd base && test $(find 5 -type f -size +0 | wc -l) = 1999") == 0);
}

int main(__attribute__((unused)) int count, char **arguments)
{
#define RUN(part) if (!strcmp(arguments[1], #part)) part(), puts("ok");
    RUN(names) RUN(removal) RUN(listing) RUN(failure) RUN(race) RUN(program)
    return 0;
}
