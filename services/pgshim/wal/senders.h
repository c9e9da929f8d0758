/* Physical replication gets only WAL that no crash can replace. */
#ifndef PGSHIM_SENDERS_H
#define PGSHIM_SENDERS_H

#pragma GCC visibility push(hidden)

/* On a primary, before main(). */
void senders_start(void);

#pragma GCC visibility pop

#endif
