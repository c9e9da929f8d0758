/* pread FILE OFFSET LENGTH OUT: reads with one call, and writes what it got into another file. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    static char buffer[32 * 8192];
    ssize_t got;
    if (argc != 5 || (size_t) atol(argv[3]) > sizeof buffer) return 2;
    got = pread(open(argv[1], O_RDONLY), buffer, (size_t) atol(argv[3]), atol(argv[2]));
    if (got < 0 || write(creat(argv[4], 0600), buffer, (size_t) got) != got)
    {
        perror(argv[1]);
        return 1;
    }
    return 0;
}
