/* What pg_stat_activity shows of Redoubt. */
#ifndef PGSHIM_ACTIVITY_H
#define PGSHIM_ACTIVITY_H

#include <stdint.h>

#pragma GCC visibility push(hidden)

void activity_start(void);

/* The process waits for pages from storage. The result is its former wait event, for end_page_wait. */
uint32_t begin_page_wait(void);
void end_page_wait(uint32_t former);

#pragma GCC visibility pop

#endif
