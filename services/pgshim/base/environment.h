/* The settings that several parts read. They are copied at start, because PostgreSQL overwrites its environment with process titles. */
#ifndef PGSHIM_ENVIRONMENT_H
#define PGSHIM_ENVIRONMENT_H
#include "system.h"

#include <sys/un.h>

#pragma GCC visibility push(hidden)

/* Set once the start is complete, and only with an agent. Until then every file call passes through. */
extern int is_active;

extern char socket_path[sizeof ((struct sockaddr_un *) 0)->sun_path];
extern int timeout_ms;

/* Each is empty if its variable is not set. */
extern char memory_folder[128], no_room_text[128], data_folder[4096];

/* Returns whether there is an agent. */
int read_environment(void);
void find_data_folder(void);

#pragma GCC visibility pop

#endif
