/* A gateway's session has a process ID of its own, by which SQL lists and signals it, also while it has no backend. */
#ifndef PGSHIM_SESSIONS_IDENTITY_H
#define PGSHIM_SESSIONS_IDENTITY_H
#include "../api/api.h"

#pragma GCC visibility push(hidden)

/* signals.c. The numbers are those of SessionSignal.cs. */
enum { NO_SIGNAL, CANCEL_SIGNAL, TERMINATE_SIGNAL, LIST_SESSIONS };
/* Sends the agent a request about a session. Returns the connection, which the caller closes, or -1. */
int send_request(int id, int signal);
/* Signals a session through its gateway, and returns whether a gateway has it. Raises an error if the caller may not signal it. */
int signal_at_gateway(int id, int signal);
/* Passes a termination on to the gateways without waiting: the session may have left the backend that got the signal. */
void confirm_termination(int id);

/* activity.c */
int start_activity(void);
/* Around the rows of pg_stat_get_activity, for one process ID or 0 for all. The first returns whether the gateways have sessions. */
int begin_activity(int id, void *description);
void amend_activity(uintptr_t *values, _Bool *nulls);
void add_missing_activity(void *rows);
/* Whether the session's last request has gone to a replica. */
int is_elsewhere(int id);
/* The IDs of the gateways' sessions in a database, and then a 0. */
int *sessions_in(uint32_t database, _Bool *is_complete);

/* ids.c */
int check_session_ids(void);
void start_session_ids(void);
/* Gives the backend another session's ID, or raises an error. */
void exchange_id(int id);
int was_signalled(void);
void note_sender(const char *channel, const char *payload);

/* databases.c */
void start_databases(void);

#pragma GCC visibility pop
#endif
