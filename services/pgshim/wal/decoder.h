/* WAL that the agent reads from storage, for a change stream's decoder or a primary. */
#ifndef PGSHIM_DECODER_H
#define PGSHIM_DECODER_H
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#pragma GCC visibility push(hidden)

/* The log files are the volume's WAL from this LSN on; 0: this server is no change stream's decoder. */
extern uint64_t wal_local_from;

void wal_start(const char *socket, const char *from);

/* Reads the volume's WAL at an LSN from the agent: at least one byte, or -1 with errno. */
ssize_t wal_read(void *buf, size_t count, uint64_t at, int timeout_ms);

#pragma GCC visibility pop

#endif
