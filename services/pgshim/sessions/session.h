/* Starts session moves, pooling, and reads on replicas. */
#ifndef PGSHIM_SESSION_H
#define PGSHIM_SESSION_H

__attribute__((visibility("hidden"))) void session_start(void);

#endif
