/* Keeps the records of custom resource managers out of the WAL. */
#ifndef PGSHIM_CUSTOM_WAL_H
#define PGSHIM_CUSTOM_WAL_H

#pragma GCC visibility push(hidden)

void custom_wal_start(void);

#pragma GCC visibility pop

#endif
