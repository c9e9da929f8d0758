/* Explains pgshim's refusals in PostgreSQL's error messages. */
#include "../base/system.h"

#include "../base/dlsym.h"
#include "../base/environment.h"
#include "../files/log_page.h"
#include "outbound.h"

/* PostgreSQL's %m (pg_strerror_r). The errno stays ENOSPC, because no other gives SQLSTATE 53100. */
EXPORT char *strerror_r(int error, char *buffer, size_t capacity)
{
    if (error == ENOSPC && *no_room_text && is_storage_full()) return no_room_text;
    char *refusal = outbound_error_text(error);
    if (refusal) return refusal;
    REAL(strerror_r);
    return real ? real(error, buffer, capacity) : "unknown error";
}
