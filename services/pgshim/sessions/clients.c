/*
 * Guards client connections. Nothing is sent after the primary's lease has expired, because another primary may have the volume.
 *
 * While the agent keeps the file pgshim.closed in its shared memory folder, every TCP client is refused with SQLSTATE 57P03.
 */
#include "clients.h"

#include <sys/socket.h>

#include "../base/checks.h"
#include "../base/environment.h"
#include "../base/process.h"
#include "../files/log_page.h"

#define CANNOT_CONNECT_NOW (5 + (7 << 6) + (('P' - '0') << 12) + (0 << 18) + (3 << 24)) /* MAKE_SQLSTATE of 57P03 */

int client_fd = -1;
static pid_t client_owner;

typedef void (*authentication_hook)(void *port, int status);
static authentication_hook *client_hook;
static _Bool (*error_start)(int level, const char *domain);
static int (*error_code)(int code), (*error_message)(const char *format, ...);
static void (*error_finish)(const char *file, int line, const char *function);

void clients_start(void)
{
    check_symbol(ESSENTIAL, &error_start, "errstart");
    check_symbol(ESSENTIAL, &error_code, "errcode");
    check_symbol(ESSENTIAL, &error_message, "errmsg");
    check_symbol(ESSENTIAL, &error_finish, "errfinish");
    check_symbol(ESSENTIAL, &client_hook, "ClientAuthentication_hook");
}

/* A ClientAuthentication_hook (auth.h). It runs after TLS, which a driver needs before it trusts an error, and for any password. */
static void refuse_client(void *port, int status)
{
    (void) port;
    (void) status;
    error_start(ABI_FATAL, NULL);
    error_code(CANNOT_CONNECT_NOW);
    error_message("the database system is starting up");
    error_finish(__FILE__, __LINE__, __func__);
}

/* Sets the hook that the postmaster's next child inherits. */
static void set_refusal(int refuse)
{
    static authentication_hook others;
    if (*client_hook != refuse_client) others = *client_hook;
    *client_hook = refuse ? refuse_client : others;
}

/* The decision precedes authentication, which could check a password that the agent is about to replace. */
EXPORT int accept(int fd, __SOCKADDR_ARG address, socklen_t *length)
{
    char closed[sizeof memory_folder + 16];
    int accepted, family = AF_UNSPEC, saved;
    socklen_t size = sizeof family;
    if ((accepted = accept4(fd, address, length, 0)) < 0 || !*memory_folder || !client_hook) return accepted;
    saved = errno;
    check_callbacks();
    snprintf(closed, sizeof closed, "%s/pgshim.closed", memory_folder);
    getsockopt(accepted, SOL_SOCKET, SO_DOMAIN, &family, &size);
    set_refusal(family != AF_UNIX && access(closed, F_OK) == 0);
    errno = saved;
    return accepted;
}

static int lease_holds(void)
{
    static int is_logged;
    struct timespec t;
    uint64_t lease;
    if (!log_page || (lease = __atomic_load_n(&log_page->lease_ms, __ATOMIC_RELAXED)) == 0) return 1;
    clock_gettime(CLOCK_BOOTTIME, &t);
    if ((uint64_t) t.tv_sec * 1000 + (uint64_t) t.tv_nsec / 1000000 <= lease) return 1;
    if (!is_logged) dprintf(2, "pgshim: storage has not confirmed that this is the primary for too long; the connection is closed\n");
    is_logged = 1;
    return 0;
}

/* PostgreSQL writes to its clients with send, with or without TLS, so this is where the lease is enforced. */
EXPORT ssize_t send(int fd, const void *buf, size_t n, int flags)
{
    if (!lease_holds()) { errno = ECONNRESET; return -1; }
    /* The socket is the first member of struct Port (libpq-be.h), and is erased there before the backend exits. */
    if (client_fd < 0 && serves_client() && fd == *(int *) *client_port) client_fd = fd, client_owner = getpid();
    return sys_send(fd, buf, n, flags);
}

/*
 * PostgreSQL exits on a Terminate message without reading the TLS close_notify behind it, and the kernel resets a connection that is closed
 * with unread data. kubectl port-forward takes one reset for the loss of the pod, and ends. So the FIN goes first, after all of
 * PostgreSQL's exit callbacks, and unread data is discarded. There is no wait: a peer that has the FIN reads end-of-file, whatever follows.
 */
__attribute__((destructor)) static void end_connection(void)
{
    char unread[4096];
    if (client_fd < 0 || client_owner != getpid() || shutdown(client_fd, SHUT_WR) != 0) return;
    for (int i = 0; i < 64 && recv(client_fd, unread, sizeof unread, MSG_DONTWAIT) > 0; i++) continue;
}
