/*
 * A branch or a restored copy connects to no other server until a superuser allows it (docs/decisions/0162). connect() is the one place
 * that subscriptions, foreign data wrappers, extensions and child programs have in common.
 *
 * Refused with ENONET: TCP and Unix stream sockets. Always allowed: the server itself, name services, and whatever authenticates a client.
 * Refused with EPERM: overwriting a file outside the data directory, and COPY TO PROGRAM, whose program may get around connect().
 *
 * The parameter redoubt.outbound lists the exceptions, followed by " for COPY-ID". SET appends that. A stored value is inherited with the
 * data, and counts only in the copy that it names.
 *
 * Environment:
 *   REDOUBT_SHIM_COPY      id of the copy; missing or empty: every connection is allowed, and the parameter is not defined
 *   REDOUBT_SHIM_PORT      the server's own port
 *   REDOUBT_SHIM_OUTBOUND  the exceptions, which a backend passes to the programs that it starts
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "../base/checks.h"
#include "../base/dlsym.h"
#include "../base/postgres_abi.h"
#include "outbound.h"

#define FOR " for "
#define SEPARATORS ", "
#define MAX_LIST 4096
#define PROGRAMS "programs"
#define ALLOW(entry) "SET redoubt.outbound = '" entry "'; ALTER ROLE ALL SET redoubt.outbound FROM CURRENT"
#define RELEASE ALLOW("HOST:PORT")
#define REFUSAL(what, entry) "a branch or a restored copy " what " until a superuser allows it (" ALLOW(entry) ")"

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    _Bool *ClientAuthInProgress;
    uint32_t *MyDatabaseId;
    const char **GUC_check_errhint_string;
    void *(*guc_malloc)(int level, size_t size);
    void (*guc_free)(void *);
    void (*DefineCustomStringVariable)(const char *name, const char *summary, const char *details, char **value, const char *initial,
                                       int context, int flags, _Bool (*check)(char **, void **, int),
                                       void (*assign)(const char *, void *), void *show);
} pg;

static char copy_id[40], allowed[MAX_LIST], own_folder[sizeof (struct sockaddr_un)], *parameter;
static int own_port;
static char *last_refusal; /* of the EPERM that PostgreSQL is about to report */

/* Set during getaddrinfo, because a name service may itself call connect. */
static __thread __attribute__((tls_model("initial-exec"))) int is_resolving;

/* ---- destinations ---- */

/* Splits HOST:PORT or [ADDRESS]:PORT in place. Returns the host; NULL if the entry is neither. */
static char *split_entry(char *entry, int *port)
{
    char *colon = strrchr(entry, ':');
    if (!colon || colon == entry || strlen(colon) > 6 || colon[1 + strspn(colon + 1, "0123456789")]) return NULL;
    if ((*port = atoi(colon + 1)) < 1 || *port > 65535) return NULL;
    *colon = 0;
    if (*entry != '[' || colon[-1] != ']') return strpbrk(entry, ":[]*/=@") ? NULL : entry;
    colon[-1] = 0;
    return entry + 1;
}

/* Extracts the address, and returns the port. An IPv4 address is mapped to IPv6, so that both spellings of it compare equal. */
static int address_of(const struct sockaddr *from, struct in6_addr *address)
{
    const struct sockaddr_in *v4 = (const void *) from;
    const struct sockaddr_in6 *v6 = (const void *) from;
    if (from->sa_family == AF_INET6)
    {
        *address = v6->sin6_addr;
        return ntohs(v6->sin6_port);
    }
    *address = (struct in6_addr) { .s6_addr32 = { 0, 0, htonl(0xffff), v4->sin_addr.s_addr } };
    return ntohs(v4->sin_port);
}

static int resolves_to(const char *host, const struct in6_addr *wanted)
{
    struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *all;
    struct in6_addr address;
    int found = 0, failed;
    is_resolving = 1;
    failed = getaddrinfo(host, NULL, &hints, &all);
    is_resolving = 0;
    if (failed) return 0;
    for (struct addrinfo *one = all; one && !found; one = one->ai_next)
    {
        address_of(one->ai_addr, &address);
        found = IN6_ARE_ADDR_EQUAL(&address, wanted);
    }
    freeaddrinfo(all);
    return found;
}

/* Whether the exceptions allow the folder or, if that is NULL, the address and port. */
static int is_listed(const char *folder, const struct in6_addr *address, int port)
{
    char list[MAX_LIST], *rest, *host;
    int listed_port;
    memcpy(list, allowed, sizeof list);
    for (char *entry = strtok_r(list, SEPARATORS, &rest); entry; entry = strtok_r(NULL, SEPARATORS, &rest))
    {
        if (!strcmp(entry, "*") || (folder && !strcmp(entry, folder))) return 1;
        if (!folder && (host = split_entry(entry, &listed_port)) && listed_port == port && resolves_to(host, address)) return 1;
    }
    return 0;
}

static int allows_tcp(const struct sockaddr *to)
{
    struct in6_addr address;
    int port = address_of(to, &address);
    int is_loopback = IN6_IS_ADDR_LOOPBACK(&address) || (IN6_IS_ADDR_V4MAPPED(&address) && address.s6_addr32[3] == htonl(INADDR_LOOPBACK));
    return (is_loopback && port == own_port) || is_listed(NULL, &address, port);
}

static int is_within(const char *path, const char *folder)
{
    size_t length = strlen(folder);
    return length && !strncmp(path, folder, length) && (!path[length] || path[length] == '/');
}

/* Whether a socket belongs to the C library's name services or to syslog. */
static int is_of_system(const char *path)
{
    static const char *const folders[] = { "/dev", "/run/dbus", "/run/nscd", "/run/nslcd", "/run/systemd", "/lib/sss" };
    if (is_within(path, "/var")) path += strlen("/var");
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        if (is_within(path, folders[i]) && !is_within(path, "/dev/shm")) return 1;
    return 0;
}

static int allows_unix(const struct sockaddr_un *to, socklen_t length)
{
    char path[sizeof to->sun_path + 1] = "", *name;
    memcpy(path, to->sun_path, (length < sizeof *to ? length : sizeof *to) - offsetof(struct sockaddr_un, sun_path));
    if (!*path) *path = '@'; /* abstract */
    if ((name = strrchr(path, '/'))) *name = 0;
    return !strcmp(path, own_folder) || is_of_system(path) || is_listed(path, NULL, 0);
}

static int allows(int fd, const struct sockaddr *to, socklen_t length)
{
    int type;
    socklen_t size = sizeof type;
    if (!to || length <= sizeof to->sa_family || is_resolving || (pg.ClientAuthInProgress && *pg.ClientAuthInProgress)) return 1;
    if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) || type != SOCK_STREAM) return 1;
    if (to->sa_family == AF_UNIX) return allows_unix((const void *) to, length);
    return (to->sa_family != AF_INET && to->sa_family != AF_INET6) || allows_tcp(to);
}

__attribute__((visibility("default"))) int connect(int fd, __CONST_SOCKADDR_ARG to, socklen_t length)
{
    if (*copy_id && !allows(fd, to.__sockaddr__, length)) { errno = ENONET; return -1; }
    return (int) syscall(SYS_connect, fd, to.__sockaddr__, length);
}

/* ---- files and programs ---- */

static int runs_sql(void) { return *copy_id && pg.MyDatabaseId && *pg.MyDatabaseId; }

static int is_in_listed_folder(const char *path)
{
    char folder[PATH_MAX];
    const char *name = strrchr(path, '/');
    snprintf(folder, sizeof folder, "%.*s", name ? (int) (name - path) : 0, path);
    return is_listed(folder, NULL, 0);
}

int outbound_refuses_overwrite(const char *path)
{
    char real[PATH_MAX], data_folder[PATH_MAX];
    struct stat file;
    if (!runs_sql() || (*path != '/' && !strstr(path, "..")) || !realpath(path, real)) return 0;
    if (syscall(SYS_newfstatat, AT_FDCWD, real, &file, 0) || !S_ISREG(file.st_mode) || is_within(real, "/proc")) return 0;
    if (getcwd(data_folder, sizeof data_folder) && is_within(real, data_folder)) return 0;
    if (is_in_listed_folder(path) || is_in_listed_folder(real)) return 0;
    last_refusal = REFUSAL("overwrites no file", "/FOLDER");
    errno = EPERM;
    return 1;
}

__attribute__((visibility("default"))) FILE *popen(const char *command, const char *mode)
{
    FILE *(*real)(const char *, const char *);
    if (*mode == 'w' && runs_sql() && !is_listed(PROGRAMS, NULL, 0))
    {
        last_refusal = REFUSAL("sends rows to no program", PROGRAMS);
        errno = EPERM;
        return NULL;
    }
    *(void **) &real = dlsym(RTLD_NEXT, "popen");
    if (!real) { errno = ENOSYS; return NULL; }
    return real(command, mode);
}

char *outbound_error_text(int error)
{
    char *text = error == EPERM ? last_refusal : NULL;
    last_refusal = NULL;
    return error == ENONET && *copy_id ? REFUSAL("connects to no other server", "HOST:PORT") : text;
}

/* ---- the parameter ---- */

static _Bool refuse(const char *hint)
{
    *pg.GUC_check_errhint_string = hint;
    return 0;
}

static int length_of_list(const char *value)
{
    const char *end = strstr(value, FOR);
    return (int) (end ? (size_t) (end - value) : strlen(value));
}

static _Bool check_value(char **value, void **extra, int source)
{
    char list[MAX_LIST], *rest, *bound;
    int length = length_of_list(*value), port;
    (void)extra;
    const char *suffix = *value + length;
    _Bool is_own = *suffix && !strcmp(suffix + strlen(FOR), copy_id);
    if (!is_own && source < ABI_PGC_S_CLIENT) **value = 0; /* inherited */
    if (!**value) return 1;
    if (!is_own && (*suffix || source == ABI_PGC_S_TEST)) return refuse("A stored value must name this copy. Run: " RELEASE);
    if (snprintf(list, sizeof list, "%.*s", length, *value) >= MAX_LIST) return refuse("The list is too long. Write * for all servers.");
    for (char *entry = strtok_r(list, SEPARATORS, &rest); entry; entry = strtok_r(NULL, SEPARATORS, &rest))
        if (strcmp(entry, "*") && strcmp(entry, PROGRAMS) && *entry != '/' && !split_entry(entry, &port))
            return refuse("Write HOST:PORT, the folder of a Unix socket or of files, \"" PROGRAMS "\", or * for all.");
    if (is_own) return 1;
    if (!(bound = pg.guc_malloc(ABI_LOG, (size_t) length + sizeof FOR + sizeof copy_id))) return 0;
    stpcpy(stpcpy(stpcpy(bound, *value), FOR), copy_id);
    pg.guc_free(*value);
    *value = bound;
    return 1;
}

static void assign_value(const char *value, void *extra)
{
    (void)extra;
    snprintf(allowed, sizeof allowed, "%.*s", length_of_list(value), value);
    setenv("REDOUBT_SHIM_OUTBOUND", allowed, 1);
}

static void define_parameter(void)
{
    pg.DefineCustomStringVariable("redoubt.outbound", "Lists the servers that this branch or restored copy may connect to.", NULL,
                                  &parameter, "", ABI_PGC_SUSET, ABI_GUC_NOT_IN_SAMPLE, check_value, assign_value, NULL);
}

#define FIND(name) check_symbol(ESSENTIAL, &pg.name, #name)

void outbound_start(void)
{
    const char *copy = getenv("REDOUBT_SHIM_COPY"), *port = getenv("REDOUBT_SHIM_PORT"), *list = getenv("REDOUBT_SHIM_OUTBOUND");
    const char *agent = getenv("REDOUBT_SHIM_SOCKET"), *slash = agent ? strrchr(agent, '/') : NULL;
    if (!copy || !*copy) return;
    snprintf(copy_id, sizeof copy_id, "%s", copy);
    if (port) own_port = atoi(port);
    if (list) snprintf(allowed, sizeof allowed, "%s", list);
    if (slash) snprintf(own_folder, sizeof own_folder, "%.*s", (int) (slash - agent), agent);
    if (FIND(ClientAuthInProgress) && FIND(GUC_check_errhint_string) && FIND(guc_malloc) && FIND(guc_free)
        && FIND(DefineCustomStringVariable) && FIND(MyDatabaseId)) when_configured(define_parameter);
}
