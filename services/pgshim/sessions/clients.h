/* A client's connection: its admission, the lease that guards every answer, and its end. */
#ifndef PGSHIM_CLIENTS_H
#define PGSHIM_CLIENTS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* The client's socket, once this backend has sent something on it; otherwise -1. */
extern int client_fd;

void clients_start(void);

#pragma GCC visibility pop

#endif
