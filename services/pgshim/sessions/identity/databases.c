/* Keeps a database from being dropped or renamed while a gateway has sessions in it, even sessions without a backend. */
#include <unistd.h>

#include "identity.h"

/* Clients that are leaving get five seconds, as in CountOtherDBBackends. */
#define TRIES 20
#define PAUSE_US 250000

static enum { OTHER, DROP, FORCE, RENAME } command;
static int *to_terminate;
static utility_hook next_utility;
static access_hook next_access;

static void require_unused(uint32_t database)
{
    _Bool is_complete;
    for (int tries = 0; *sessions_in(database, &is_complete); tries++)
    {
        if (tries == TRIES)
            raise_error(ABI_ERROR, "55006", "database \"%s\" is being accessed by other users", pg.get_database_name(database));
        usleep(PAUSE_US);
        pg.ProcessInterrupts();
    }
    if (!is_complete)
        raise_error(ABI_ERROR, "55006", "database \"%s\" may be in use, because a gateway has not listed its sessions",
                    pg.get_database_name(database));
}

/* The object access hook. By now PostgreSQL has checked that the user owns the database, and holds a lock that keeps new sessions out. */
static void on_access(int access, uint32_t catalog, uint32_t object, int part, void *argument)
{
    if (next_access) next_access(access, catalog, object, part, argument);
    if (catalog != ABI_DatabaseRelationId || object == *pg.MyDatabaseId) return;
    if ((access == ABI_OAT_DROP && command == DROP) || (access == ABI_OAT_POST_ALTER && command == RENAME)) require_unused(object);
    if (access != ABI_OAT_DROP || command != FORCE) return;
    to_terminate = sessions_in(object, NULL);
    for (const int *id = to_terminate; *id; id++) signal_at_gateway(*id, NO_SIGNAL); /* checks the privilege */
}

/* Whether the statement is a RENAME. A node begins with its type, which is compared with that of a sample statement. */
static int is_rename(const int *node)
{
    return *node == *(int *) ((struct abi_raw_statement *) pg.pg_parse_query("ALTER DATABASE a RENAME TO b")->elements[0])->stmt;
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *values, void *environment,
                        void *destination, void *completion)
{
    const char *tag = pg.GetCommandTagName(pg.CreateCommandTag(statement));
    void *node = MEMBER(void *, statement, UTILITY_STMT);
    to_terminate = NULL;
    if (IS(tag, "DROP DATABASE")) command = ((struct abi_drop_database *) node)->options ? FORCE : DROP;
    else if (IS(tag, "ALTER DATABASE") && is_rename(node)) command = RENAME;
    else command = OTHER;
    next_utility(statement, text, read_only, context, values, environment, destination, completion);
    for (; to_terminate && *to_terminate; to_terminate++) confirm_termination(*to_terminate);
}

void start_databases(void)
{
    next_utility = hook_utility(run_utility);
    CHAIN_HOOK(pg.object_access_hook, on_access, next_access);
}
