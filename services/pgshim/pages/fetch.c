/*
 * The connection to the agent's page server (ShimConnection.cs). The protocol is little-endian:
 *
 *   request   u32 0x47504452, u16 operation, u16 path length, u32 first block in that file, u32 blocks (1..32), u64 least LSN,
 *             path relative to the data directory
 *   reply     to 1, get:           u32 status (0 or an errno), u16 blocks, u16 flags (1: do not cache them), pages
 *             to 2, prefetch:      none
 *             to 3, logged since:  u64 LSN
 *
 * EINVAL, ENOENT and ESTALE are final. EALREADY means that the agent was caching the first page, so the file must be read again. After any
 * other status the request is retried until the timeout.
 *
 * A missing answer never becomes a page of zeros: the read fails with EIO and logs one line. An interrupted session stops waiting.
 */
#include "fetch.h"

#include <poll.h>
#include <sys/socket.h>

#include "../base/environment.h"
#include "../base/process.h"
#include "../files/paths.h"
#include "activity.h"

#define MAGIC 0x47504452u
#define OP_GET 1
#define OP_PREFETCH 2
#define OP_LOGGED_SINCE 3
#define QUESTION_MS 1000

struct request { uint32_t magic; uint16_t op, path_length; uint32_t first_block, count; uint64_t at_least; };
struct reply { uint32_t status; uint16_t count, flags; };

/* The connection, and the process that made it. A forked child must make its own. */
static int agent_fd = -1;
static pid_t agent_owner;

static void agent_close(void)
{
    if (agent_fd >= 0) sys_close(agent_fd);
    agent_fd = -1;
}

/* Connects unless this process is connected. Returns 0, or -1 with errno. */
static int agent_connect(void)
{
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    pid_t me = getpid();
    if (agent_owner != me) agent_close();
    if (agent_fd >= 0) return 0;
    agent_owner = me;
    agent_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (agent_fd < 0) return -1;
    memcpy(address.sun_path, socket_path, sizeof address.sun_path);
    /* A unix socket connects at once or fails with EAGAIN when the agent's queue is full. */
    if (connect(agent_fd, (struct sockaddr *) &address, sizeof address) == 0) return 0;
    agent_close();
    return -1;
}

/* Waits for the socket; 0 when it may be used, -1 at the deadline, or when the process is interrupted. */
static int agent_wait(const char *path, short events, int64_t deadline)
{
    for (;;)
    {
        struct pollfd p = { agent_fd, events, 0 };
        int64_t left = deadline - now_ms();
        int r;
        if (is_interrupted(path, deadline - timeout_ms)) { errno = ECANCELED; return -1; }
        if (left <= 0) { errno = ETIMEDOUT; return -1; }
        r = poll(&p, 1, left < INTERRUPT_POLL_MS ? (int) left : INTERRUPT_POLL_MS);
        if (r > 0) return 0;
        if (r < 0 && errno != EINTR) return -1;
    }
}

static int agent_send(const char *path, const void *data, size_t n, int64_t deadline)
{
    const char *p = data;
    while (n > 0)
    {
        ssize_t r = sys_send(agent_fd, p, n, MSG_NOSIGNAL);
        if (r > 0) { p += r; n -= (size_t) r; }
        else if (r < 0 && errno == EINTR) continue;
        else if (r < 0 && errno == EAGAIN) { if (agent_wait(path, POLLOUT, deadline)) return -1; }
        else return -1;
    }
    return 0;
}

static int agent_receive(const char *path, void *data, size_t n, int64_t deadline)
{
    char *p = data;
    while (n > 0)
    {
        ssize_t r = recv(agent_fd, p, n, 0);
        if (r > 0) { p += r; n -= (size_t) r; }
        else if (r == 0) { errno = ECONNRESET; return -1; }
        else if (errno == EINTR) continue;
        else if (errno == EAGAIN) { if (agent_wait(path, POLLIN, deadline)) return -1; }
        else return -1;
    }
    return 0;
}

static size_t make_request(char *out, int op, const char *path, uint32_t block, uint32_t count, uint64_t at_least)
{
    struct request q = { MAGIC, (uint16_t) op, (uint16_t) strlen(path), block, count, at_least };
    memcpy(out, &q, sizeof q);
    memcpy(out + sizeof q, path, q.path_length);
    return sizeof q + q.path_length;
}

/* One request and its answer. 0, or an errno; *final when asking again cannot help. */
static int ask_once(const char *path, uint32_t block, uint32_t count, uint64_t at_least, char *const *pages, int64_t deadline, int *final,
                    int *keep)
{
    char message[sizeof (struct request) + MAX_PATH_LEN];
    struct reply reply;
    struct iovec iov[1 + MAX_BLOCKS] = { { &reply, sizeof reply } };
    struct msghdr parts = { .msg_iov = iov, .msg_iovlen = 1 + count };
    ssize_t got;
    size_t have;
    if (agent_connect() || agent_send(path, message, make_request(message, OP_GET, path, block, count, at_least), deadline)
        || agent_wait(path, POLLIN, deadline))
        goto broken;
    /* One recvmsg nearly always gets the whole reply. `have` counts what has arrived, and the rest is read piece by piece. */
    for (uint32_t i = 0; i < count; i++) iov[1 + i] = (struct iovec) { pages[i], PAGE };
    have = (got = recvmsg(agent_fd, &parts, 0)) > 0 ? (size_t) got : 0;
    if (have < sizeof reply && agent_receive(path, (char *) &reply + have, sizeof reply - have, deadline)) goto broken;
    have = have < sizeof reply ? 0 : have - sizeof reply;
    if (reply.status != 0)
    {
        if (reply.count != 0 || have != 0) { errno = EPROTO; goto broken; }
        *final = reply.status == EINVAL || reply.status == ENOENT || reply.status == ESTALE;
        return (int) reply.status;
    }
    if (reply.count != count) { errno = EPROTO; goto broken; }
    *keep = !(reply.flags & 1);
    for (size_t i = have / PAGE, part = have % PAGE; i < count; i++, part = 0)
        if (agent_receive(path, pages[i] + part, PAGE - part, deadline)) goto broken;
    return 0;
broken:
    {
        int error = errno ? errno : EIO;
        agent_close();
        return error;
    }
}

static int ask_with_retries(const char *path, uint32_t block, uint32_t count, uint64_t at_least, char *const *pages)
{
    int64_t start = now_ms(), deadline = start + timeout_ms;
    int pause_ms = 5, error, final = 0, keep = 1;
    for (;;)
    {
        struct timespec nap;
        error = ask_once(path, block, count, at_least, pages, deadline, &final, &keep);
        if (error == 0) return keep ? 0 : NOT_TO_KEEP;
        if (error == EALREADY) return READ_AGAIN;
        leave_if_orphaned();
        if (is_interrupted(path, start))
        {
            /* The error is EIO, because PostgreSQL would repeat a read after EINTR, and takes any unusual errno for an internal fault. */
            obey_interrupt();
            dprintf(2, "pgshim: stopped waiting for block %u of %s: the session was told to stop\n", block, path);
            errno = EIO;
            return -1;
        }
        if (final || now_ms() + pause_ms >= deadline) break;
        nap = (struct timespec) { 0, pause_ms * 1000000L };
        nanosleep(&nap, NULL);
        pause_ms = pause_ms * 2 < INTERRUPT_POLL_MS ? pause_ms * 2 : INTERRUPT_POLL_MS;
    }
    dprintf(2, "pgshim: no answer from storage for block %u (%u blocks) of %s after %lld ms: %s\n",
            block, count, path, (long long) (now_ms() - start), strerror(error));
    errno = EIO;
    return -1;
}

int fetch_pages(const char *path, uint32_t block, uint32_t count, uint64_t at_least, char *const *pages)
{
    uint32_t former = begin_page_wait();
    int result = ask_with_retries(path, block, count, at_least, pages);
    end_page_wait(former);
    return result;
}

uint64_t ask_logged_since(const char *path)
{
    char message[sizeof (struct request) + MAX_PATH_LEN];
    int64_t deadline = now_ms() + QUESTION_MS;
    uint64_t since;
    if (agent_connect() == 0 && agent_send(path, message, make_request(message, OP_LOGGED_SINCE, path, 0, 0, 0), deadline) == 0
        && agent_receive(path, &since, sizeof since, deadline) == 0)
        return since;
    agent_close();
    return UINT64_MAX;
}

void prefetch_pages(const char *path, off_t off, off_t end)
{
    char message[sizeof (struct request) + MAX_PATH_LEN];
    if (agent_connect() != 0) return;
    for (; off < end; off += MAX_BLOCKS * PAGE)
    {
        uint32_t count = (uint32_t) ((end - off + PAGE - 1) / PAGE);
        size_t n = make_request(message, OP_PREFETCH, path, (uint32_t) (off / PAGE), count < MAX_BLOCKS ? count : MAX_BLOCKS, 0);
        ssize_t sent = sys_send(agent_fd, message, n, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0 && errno == EAGAIN) break;
        /* Half a message would corrupt the stream. */
        if (sent != (ssize_t) n) { agent_close(); break; }
    }
}
