/* A replica's backend has the primary's clock while it serves the gateway, so that now() never goes back from one server to the other. */
#define _GNU_SOURCE
#include <string.h>
#include <sys/time.h>
#include <time.h>

#include "pool.h"

#define PER_SECOND 1000000

static int64_t offset;

void advance_clock(int64_t microseconds) { offset += microseconds; }

/* PostgreSQL takes every timestamp from here. glibc clears the zone too. */
__attribute__((visibility("default"))) int gettimeofday(struct timeval *restrict time, void *restrict zone)
{
    struct timespec now;
    if (clock_gettime(CLOCK_REALTIME, &now)) return -1;
    int64_t microseconds = (int64_t) now.tv_sec * PER_SECOND + now.tv_nsec / 1000 + offset;
    *time = (struct timeval) { microseconds / PER_SECOND, microseconds % PER_SECOND };
    if (zone) memset(zone, 0, sizeof(struct timezone));
    return 0;
}
