/*
 * The WAL that a change stream's decoder reads (docs/decisions/0147). A replica's log files begin with a checkpoint that was made for it
 * alone, and lose their older pages when the disk is short. A backend that reads such a place gets the volume's bytes from the agent.
 * So does a primary's, for WAL that was discarded (docs/decisions/0292).
 *
 * Protocol, little-endian: { u64 LSN } -> { u32 length, so many bytes of WAL from the start of that LSN's page }. The bytes reach beyond
 * the LSN; a length of 0 says that storage does not have them. Durable WAL never changes, so the last answer serves further reads.
 */
#include "../base/system.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "decoder.h"

#define MAX_ANSWER_BYTES (256 << 10) /* ShimWalServer.cs */

uint64_t wal_local_from;

static struct sockaddr_un address = { .sun_family = AF_UNIX };
static int agent = -1;          /* only backends connect, and they do not fork servers */
static char answer[MAX_ANSWER_BYTES];
static uint64_t answer_at;
static uint32_t answer_length;

void wal_start(const char *socket, const char *from)
{
    if (!socket || !*socket || !from) return;
    if (strlen(socket) >= sizeof address.sun_path) die_with(ENAMETOOLONG, "REDOUBT_SHIM_WAL_SOCKET", socket);
    strcpy(address.sun_path, socket);

    /* Not strtoull: glibc 2.38 gave it a new version, which older images lack. */
    for (; *from >= '0' && *from <= '9'; from++) wal_local_from = wal_local_from * 10 + (uint64_t) (*from - '0');
}

static int receive(void *buf, size_t count, int timeout_ms)
{
    while (count > 0)
    {
        struct pollfd readable = { agent, POLLIN, 0 };
        ssize_t got;
        int ready = poll(&readable, 1, timeout_ms);
        if (ready < 0 && errno == EINTR) continue;
        if (ready <= 0) return 0;
        if ((got = sys_read(agent, buf, count)) < 0 && errno == EINTR) continue;
        if (got <= 0) return 0;
        buf = (char *) buf + got, count -= (size_t) got;
    }
    return 1;
}

static int ask(uint64_t at, int timeout_ms)
{
    uint32_t length = 0;
    answer_length = 0;
    if (agent < 0)
    {
        if ((agent = (int) syscall(SYS_socket, AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) < 0) return 0;
        if (syscall(SYS_connect, agent, &address, sizeof address) != 0) return 0;
    }
    if (sys_send(agent, &at, sizeof at, MSG_NOSIGNAL) != sizeof at || !receive(&length, sizeof length, timeout_ms)
        || length <= at % PAGE || length > MAX_ANSWER_BYTES || !receive(answer, length, timeout_ms)) return 0;
    answer_at = at / PAGE * PAGE, answer_length = length;
    return 1;
}

ssize_t wal_read(void *buf, size_t count, uint64_t at, int timeout_ms)
{
    size_t there;
    if ((at < answer_at || at >= answer_at + answer_length) && !ask(at, timeout_ms))
    {
        if (agent >= 0) sys_close(agent);
        agent = -1;
        errno = ENODATA;
        return -1;
    }
    there = (size_t) (answer_at + answer_length - at);
    count = count < there ? count : there;
    memcpy(buf, answer + (at - answer_at), count);
    return (ssize_t) count;
}
