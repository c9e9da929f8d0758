/* Caches fetched pages in their file. */
#ifndef PGSHIM_STORE_H
#define PGSHIM_STORE_H
#include "../files/map.h"

#pragma GCC visibility push(hidden)

/* Storage's answer for consecutive pages that were absent. */
struct fetched
{
    uint32_t block, count;
    char *const *pages;
    const struct page_state *states; /* from before the request */
    uint32_t marks;                  /* their marks_sum from before the request */
    int is_wanted;                   /* false if the agent advises against caching */
};

/* Returns how many pages from the first on are still absent. The next one has become local, and the fetched version may be older. */
uint32_t store_pages(int fd, const struct fetched *fetched);

/* Relations' maps, SLRUs and short relations. They may always grow, because every statement needs them. */
int is_small(int fd, off_t length);

#pragma GCC visibility pop

#endif
