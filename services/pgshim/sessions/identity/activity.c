/*
 * pg_stat_activity has a row for every session of the gateways, also for one that has no backend or reads on a replica.
 *
 * The agent's list (Redoubt.Compute/Gateways/SessionList.cs) is the records below in the order of their IDs, each followed by its strings,
 * and then one byte: whether every gateway has answered.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "identity.h"

#define MAX_COLUMNS 64
#define CACHED_CLIENTS 1024

/* The numbers are those of SessionActivity.cs. */
enum { IDLE, IN_TRANSACTION, QUEUED, READING };
enum { DATABASE, ROLE, APPLICATION, ADDRESS, QUERY, STRINGS };

struct record
{
    int32_t id, port, backend;
    uint32_t database, role; /* 0: only the name is known */
    int64_t logged_in, transaction_began, query_began, changed;
    uint8_t activity, is_elsewhere, has_tls;
} __attribute__((packed));

struct session { struct record is; const char *strings[STRINGS]; _Bool has_row; };
struct list { struct session *sessions; size_t count; _Bool is_complete; };

/* PostgreSQL's functions that only this file uses, by their own names. */
static struct
{
    void *(*pgstat_get_local_beentry_by_index)(int), *(*cstring_to_text_with_len)(const char *, int);
    int (*GetDatabaseEncoding)(void), (*pg_encoding_verifymbstr)(int encoding, const char *, int length);
    uint32_t (*get_database_oid)(const char *name, _Bool missing_ok);
    abi_function inet_in;
} pa;

/* The gateways' sessions. The list lasts as long as PostgreSQL's own snapshot of the backends. */
static struct list snapshot;
static _Bool has_snapshot;

static struct { void *description; uintptr_t *values; _Bool *nulls; } row;
static int wanted_id;
static abi_function original_address, original_port;

/* ---- the list ---- */

static int next_session(const char **at, const char *end, struct session *session)
{
    if (end - *at < (ptrdiff_t) sizeof session->is) return 0;
    memcpy(&session->is, *at, sizeof session->is);
    *at += sizeof session->is;
    for (int i = 0; i < STRINGS; i++, *at += strlen(*at) + 1)
        if ((session->strings[i] = *at) >= end) return 0;
    return 1;
}

/* Asks the agent for one session, or with 0 for all. A server without an agent has no gateways, so its empty list is complete. */
static struct list read_list(int id)
{
    struct list list = { .is_complete = 1 };
    struct abi_text bytes;
    char buffer[8192];
    ssize_t length;
    int agent = send_request(id, LIST_SESSIONS);
    if (agent < 0) return list;
    pg.initStringInfo(&bytes);
    while ((length = recv(agent, buffer, sizeof buffer, 0)) > 0 || (length < 0 && errno == EINTR))
        if (length > 0) pg.appendBinaryStringInfo(&bytes, buffer, (int) length);
    close(agent);
    const char *at = bytes.data, *end = at + bytes.len;
    list.sessions = pg.palloc(((size_t) bytes.len / sizeof(struct record) + 1) * sizeof *list.sessions);
    while (next_session(&at, end, &list.sessions[list.count])) list.count++;
    list.is_complete = !length && end - at == 1 && *at;
    return list;
}

int is_elsewhere(int id)
{
    struct list list = read_list(id);
    return list.count && list.sessions->is.is_elsewhere;
}

static uint32_t database_of(const struct session *session)
{
    return session->is.database ? session->is.database : pa.get_database_oid(session->strings[DATABASE], 1);
}

int *sessions_in(uint32_t database, _Bool *is_complete)
{
    struct list list = read_list(0);
    if (is_complete) *is_complete = list.is_complete;
    int *ids = pg.palloc((list.count + 1) * sizeof *ids), *end = ids;
    for (size_t i = 0; i < list.count; i++)
        if (database_of(&list.sessions[i]) == database) *end++ = list.sessions[i].is.id;
    *end = 0;
    return ids;
}

static void forget_snapshot(void *argument)
{
    (void)argument;
    has_snapshot = 0;
}

static void take_snapshot(void *first_backend)
{
    static struct abi_callback callback = { .func = forget_snapshot };
    void *caller = *pg.CurrentMemoryContext, *context = pg.GetMemoryChunkContext(first_backend);
    *pg.CurrentMemoryContext = context;
    snapshot = read_list(0);
    *pg.CurrentMemoryContext = caller;
    pg.MemoryContextRegisterResetCallback(context, &callback);
    has_snapshot = 1;
    if (snapshot.is_complete || !pg.errstart(ABI_WARNING, NULL)) return;
    pg.errmsg("a gateway has not listed its sessions, so those without a backend are missing");
    pg.errfinish(__FILE__, __LINE__, __func__);
}

/* Whether this session is the agent's, which must see only real backends. Only the agent can reach the Unix socket. */
static int is_agent(void)
{
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    struct abi_port *port = *pg.MyProcPort;
    return port && !getsockname(port->sock, (struct sockaddr *) &address, &length) && address.ss_family == AF_UNIX;
}

int begin_activity(int id, void *description)
{
    void *first_backend = pa.pgstat_get_local_beentry_by_index(1);
    if (!first_backend || *(int *) description > MAX_COLUMNS || pg.RecoveryInProgress() || is_agent()) return 0;
    if (!has_snapshot) take_snapshot(first_backend);
    for (size_t i = 0; i < snapshot.count; i++) snapshot.sessions[i].has_row = 0;
    row.description = description, wanted_id = id;
    return snapshot.count > 0;
}

/* ---- rows ---- */

static int column(const char *name)
{
    int number = pg.SPI_fnumber(row.description, name);
    if (number <= 0) raise_error(ABI_ERROR, "42703", "pg_stat_get_activity has no column %s", name);
    return number - 1;
}

/* Sets a column of the row. A value of 0 makes it null. */
static void set(const char *name, uintptr_t value)
{
    int at = column(name);
    row.values[at] = value, row.nulls[at] = !value;
}

/* Sets a text column to the valid prefix of the text, which has its client's encoding, and may be cut within a character. */
static void set_string(const char *name, const char *text)
{
    int length = text ? pa.pg_encoding_verifymbstr(pa.GetDatabaseEncoding(), text, (int) strlen(text)) : 0;
    set(name, text ? (uintptr_t) pa.cstring_to_text_with_len(text, length) : 0);
}

static int may_see(uint32_t role)
{
    return pg.has_privs_of_role(pg.GetUserId(), ABI_ROLE_PG_READ_ALL_STATS) || (role && pg.has_privs_of_role(pg.GetUserId(), role));
}

static void set_client(const struct session *session)
{
    set("client_addr", pg.DirectFunctionCall1Coll(pa.inet_in, 0, (uintptr_t) session->strings[ADDRESS]));
    set("client_port", (uintptr_t) session->is.port), set("client_hostname", 0);
}

static void set_activity(const struct session *session)
{
    static const struct { const char *state, *wait_event_type, *wait_event; } shown[] = {
        [IDLE] = { "idle", "Client", "ClientRead" },
        [IN_TRANSACTION] = { "idle in transaction", "Client", "ClientRead" },
        [QUEUED] = { "active", "Extension", "GatewayQueue" },
        [READING] = { "active", "Extension", "ReplicaRead" },
    };
    int activity = session->is.activity < READING ? session->is.activity : READING;
    set_string("state", shown[activity].state);
    set_string("wait_event_type", shown[activity].wait_event_type);
    set_string("wait_event", shown[activity].wait_event);
    set_string("query", session->strings[QUERY]);
    set("query_id", 0);
    set("xact_start", (uintptr_t) session->is.transaction_began), set("query_start", (uintptr_t) session->is.query_began);
    set("state_change", (uintptr_t) session->is.changed);
}

static int compare_id(const void *id, const void *session)
{
    int left = *(const int *) id, right = ((const struct session *) session)->is.id;
    return (left > right) - (left < right);
}

void amend_activity(uintptr_t *values, _Bool *nulls)
{
    row.values = values, row.nulls = nulls;
    int id = (int) values[column("pid")];
    struct session *session = bsearch(&id, snapshot.sessions, snapshot.count, sizeof *session, compare_id);
    if (!session) return;
    session->has_row = 1;
    if (!may_see((uint32_t) values[column("usesysid")])) return;
    set_client(session);
    if (session->is.is_elsewhere && nulls[column("xact_start")]) set_activity(session);
}

void add_missing_activity(void *rows)
{
    uintptr_t values[MAX_COLUMNS] = { 0 };
    _Bool nulls[MAX_COLUMNS];
    row.values = values, row.nulls = nulls;
    for (const struct session *session = snapshot.sessions; session < snapshot.sessions + snapshot.count; session++)
    {
        if (session->has_row || (wanted_id && wanted_id != session->is.id)) continue;
        uint32_t role = session->is.role ? session->is.role : pg.get_role_oid(session->strings[ROLE], 1);
        memset(nulls, 1, sizeof nulls);
        set("datid", database_of(session));
        set("pid", (uintptr_t) session->is.id), set("usesysid", role), set_string("application_name", session->strings[APPLICATION]);
        if (may_see(role))
        {
            set_client(session), set_activity(session);
            set("backend_start", (uintptr_t) session->is.logged_in), set_string("backend_type", "client backend");
            set("ssl", session->is.has_tls), nulls[column("ssl")] = 0;
        }
        else set_string("query", "<insufficient privilege>");
        pg.tuplestore_putvalues(rows, row.description, values, nulls);
    }
    row.values = NULL, row.nulls = NULL;
}

/* ---- inet_client_addr and inet_client_port ---- */

struct client { int id, port; char address[48]; };

/*
 * NULL if the connection's own peer counts. A direct client can take a session's ID too, so the gateway must name this very backend. During
 * a login it does not know that yet, and a gateway of release 0.4.0 never names one.
 */
static const struct client *find_client(void)
{
    static struct client clients[CACHED_CLIENTS];
    struct client *client = &clients[session_id % CACHED_CLIENTS];
    if (!session_id || !*pg.MyProcPort || pg.RecoveryInProgress()) return NULL;
    if (client->id != session_id)
    {
        struct list list = read_list(session_id);
        _Bool is_own = list.count && list.sessions->is.backend == *pg.MyProcPid;
        if (!is_own && !*pg.debug_query_string) return NULL;
        if (!list.count && !list.is_complete) raise_error(ABI_ERROR, "57P03", "the gateway has not told the client's address", NULL);
        *client = (struct client) { .id = session_id, .port = is_own ? list.sessions->is.port : 0 };
        if (is_own) snprintf(client->address, sizeof client->address, "%s", list.sessions->strings[ADDRESS]);
    }
    return *client->address ? client : NULL;
}

static uintptr_t replaced_address(struct abi_call *call)
{
    const struct client *client = find_client();
    return client ? pg.DirectFunctionCall1Coll(pa.inet_in, 0, (uintptr_t) client->address) : original_address(call);
}

static uintptr_t replaced_port(struct abi_call *call)
{
    const struct client *client = find_client();
    return client ? (uintptr_t) client->port : original_port(call);
}

#define FIND(name) check_symbol(SESSION_MOVES, &pa.name, #name)

int start_activity(void)
{
    if (!(FIND(pgstat_get_local_beentry_by_index) && FIND(cstring_to_text_with_len) && FIND(GetDatabaseEncoding)
          && FIND(pg_encoding_verifymbstr) && FIND(get_database_oid) && FIND(inet_in) && has_builtin("inet_client_addr")
          && has_builtin("inet_client_port"))) return 0;
    original_address = replace_builtin("inet_client_addr", replaced_address);
    original_port = replace_builtin("inet_client_port", replaced_port);
    return 1;
}
