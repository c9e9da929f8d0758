/*
 * Keeps walsenders from sending WAL that a crash could replace.
 *
 * PostgreSQL's flush position can be inside a record, and a walsender sends up to it. Only whole records are durable here, and after a
 * crash the next run writes over the beginning of one. A follower that had received it would keep it, and lose all later WAL.
 *
 * So a walsender's bytes beyond the VDL are held back. They leave with its next message, which follows the flush of the record's end.
 */
#include "senders.h"

#include "../base/checks.h"
#include "../base/process.h"
#include "../files/log_page.h"

#define COPY_DATA 'd'
#define COPY_BOTH_RESPONSE 'W'

/* The protocol's XLogData message: its kind, the LSN of its data, the server's end of WAL, and a time. The data follow. */
#define XLOG_DATA 'w'
#define START_AT 1
#define SERVER_END_AT 9
#define HEADER 25

static struct
{
    struct abi_comm_methods **PqCommMethods;
    struct abi_context **TopMemoryContext;
    void *(*MemoryContextAlloc)(struct abi_context *, size_t), *(*repalloc)(void *, size_t);
    void (*pfree)(void *);
} pg;

static struct abi_comm_methods methods, *plain;

/* An XLogData message that is not sent yet, or NULL. */
static char *held;
static size_t held_length;

static uint64_t lsn_at(const char *bytes)
{
    uint64_t lsn;
    memcpy(&lsn, bytes, sizeof lsn);
    return __builtin_bswap64(lsn);
}

/* Logical replication sends the same LSN twice, and only what it has decoded from whole records. */
static int is_physical_wal(char type, const char *body, size_t length)
{
    return type == COPY_DATA && length > HEADER && *body == XLOG_DATA && lsn_at(body + SERVER_END_AT) > lsn_at(body + START_AT);
}

static void drop_held(void)
{
    if (held) pg.pfree(held);
    held = NULL;
}

/* Appends the message's data to the held message, which it continues. The held one takes its end of WAL and its time. */
static void hold(const char *body, size_t length)
{
    if (!held)
    {
        held = memcpy(pg.MemoryContextAlloc(*pg.TopMemoryContext, length), body, HEADER);
        held_length = HEADER;
    }
    else held = pg.repalloc(held, held_length + length - HEADER);
    memcpy(held + SERVER_END_AT, body + SERVER_END_AT, HEADER - SERVER_END_AT);
    memcpy(held + held_length, body + HEADER, length - HEADER);
    held_length += length - HEADER;
}

static void send_held(uint64_t vdl)
{
    uint64_t start = lsn_at(held + START_AT), next = __builtin_bswap64(vdl);
    if (vdl <= start) return;
    if (vdl - start >= held_length - HEADER)
    {
        plain->putmessage_noblock(COPY_DATA, held, held_length);
        drop_held();
        return;
    }
    plain->putmessage_noblock(COPY_DATA, held, HEADER + (vdl - start));
    held_length -= vdl - start;
    memmove(held + HEADER, held + HEADER + (vdl - start), held_length - HEADER);
    memcpy(held + START_AT, &next, sizeof next);
}

static void put_without_blocking(char type, const char *body, size_t length)
{
    uint64_t vdl = __atomic_load_n(&log_page->vdl, __ATOMIC_ACQUIRE);
    if (!is_physical_wal(type, body, length) || (!held && lsn_at(body + START_AT) + (length - HEADER) <= vdl))
    {
        plain->putmessage_noblock(type, body, length);
        return;
    }
    hold(body, length);
    send_held(vdl);
}

/* CopyBothResponse begins a new stream, which may start at any LSN, so bytes held from an earlier one are dropped. */
static int put_message(char type, const char *body, size_t length)
{
    if (type == COPY_BOTH_RESPONSE) drop_held();
    return plain->putmessage(type, body, length);
}

#define FIND(name) check_symbol(ESSENTIAL, &pg.name, #name)

void senders_start(void)
{
    if (!(FIND(PqCommMethods) && FIND(TopMemoryContext) && FIND(MemoryContextAlloc) && FIND(repalloc) && FIND(pfree))) return;
    methods = *(plain = *pg.PqCommMethods);
    methods.putmessage = put_message;
    methods.putmessage_noblock = put_without_blocking;
    *pg.PqCommMethods = &methods;
}
