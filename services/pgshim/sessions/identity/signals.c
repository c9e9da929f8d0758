/*
 * pg_cancel_backend and pg_terminate_backend for a session that has no backend now. Only its gateway knows of it, so the signal goes there
 * through the agent (Redoubt.Compute/Gateways/SignalServer.cs).
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "identity.h"

/* The agent's own timeout is shorter. */
#define TIMEOUT_S 5

int send_request(int id, int signal)
{
    const char *pages = getenv("REDOUBT_SHIM_SOCKET"), *slash = pages ? strrchr(pages, '/') : NULL;
    struct { int32_t id; uint8_t signal; } __attribute__((packed)) request = { id, (uint8_t) signal };
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    struct timeval timeout = { .tv_sec = TIMEOUT_S };
    int agent = slash ? socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
    if (agent < 0) return -1;
    snprintf(address.sun_path, sizeof address.sun_path, "%.*s/signals.sock", (int) (slash - pages), pages);
    setsockopt(agent, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(agent, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    if (!connect(agent, (struct sockaddr *) &address, sizeof address) && send(agent, &request, sizeof request, MSG_NOSIGNAL) > 0)
        return agent;
    close(agent);
    return -1;
}

/* Sends a request, and returns whether a gateway has the session. The agent answers with the session's role, or with nothing. */
static int ask(int id, int signal, char role[static ABI_NAMEDATALEN])
{
    int agent = send_request(id, signal);
    ssize_t length;
    if (agent < 0) return 0;
    while ((length = recv(agent, role, ABI_NAMEDATALEN - 1, 0)) < 0 && errno == EINTR) continue;
    close(agent);
    role[length > 0 ? length : 0] = 0;
    return length > 0;
}

/* Applies PostgreSQL's rule for signalling a backend of that role. A role that is gone counts as a superuser. */
static int may_signal(const char *name)
{
    uint32_t caller = pg.GetUserId(), role = pg.get_role_oid(name, 1);
    if (!role || pg.superuser_arg(role)) return pg.superuser_arg(caller);
    return pg.has_privs_of_role(caller, role) || pg.has_privs_of_role(caller, ABI_ROLE_PG_SIGNAL_BACKEND);
}

int signal_at_gateway(int id, int signal)
{
    char role[ABI_NAMEDATALEN];
    if (!ask(id, NO_SIGNAL, role)) return 0;
    if (!may_signal(role))
        raise_error(ABI_ERROR, "42501", "permission denied to %s", signal == CANCEL_SIGNAL ? "cancel query" : "terminate process");
    return ask(id, signal, role);
}

void confirm_termination(int id)
{
    int agent = send_request(id, TERMINATE_SIGNAL);
    if (agent >= 0) close(agent);
}
