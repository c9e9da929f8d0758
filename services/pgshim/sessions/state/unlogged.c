/*
 * Unlogged tables and sequences are reset in a new data directory, and after a crash. PostgreSQL's own sessions never see that, because
 * they have ended by then. A session that has moved across a reset goes on, and ends when it uses such a relation (decision 0159).
 *
 * A random number, the generation, stands for their contents. It lasts through clean stops in one data directory.
 */
#include <stdio.h>
#include <stdlib.h>

#include "state.h"

#define GENERATION_FILE "pg_stat_tmp/redoubt.generation" /* base backups leave that folder out */

static uint64_t generation;
static uint32_t *lost;
static size_t lost_count;
static void (*next_startup_hook)(void);
static run_hook next_run;
static utility_hook next_utility;

static int read_file(const char *path, void *bytes, size_t length)
{
    FILE *file = fopen(path, "r");
    int is_read = file && fread(bytes, length, 1, file) == 1;
    if (file) fclose(file);
    return is_read;
}

/* In the postmaster, before recovery. A generation that cannot be written ends with this run. */
static void find_generation(void)
{
    struct abi_control_file control;
    FILE *file;
    if (next_startup_hook) next_startup_hook();
    if (read_file("global/pg_control", &control, sizeof control) && control.state == ABI_DB_SHUTDOWNED
        && read_file(GENERATION_FILE, &generation, sizeof generation)) return;
    if (!pg.pg_strong_random(&generation, sizeof generation)) raise_error(ABI_FATAL, "XX000", "could not generate a random number", NULL);
    remove(GENERATION_FILE);
    if (!(file = fopen(GENERATION_FILE, "w"))) return;
    fwrite(&generation, sizeof generation, 1, file);
    fclose(file);
}

void start_unlogged(void)
{
    CHAIN_HOOK(pg.shmem_startup_hook, find_generation, next_startup_hook);
}

uint64_t unlogged_generation(void) { return generation; }

void add_unlogged(struct abi_text *out)
{
    add_line(out, 'g', NULL);
    pg.appendStringInfo(out, " %llu", (unsigned long long) generation);
    for (size_t i = 0; i < lost_count; i++) pg.appendStringInfo(out, " %u", lost[i]);
}

/* Every use takes a lock that lasts: through a view, a default, a trigger or a partition too. No exception handler catches FATAL. */
static void end_if_used(void)
{
    for (size_t i = 0; i < lost_count; i++)
    {
        if (!pg.CheckRelationOidLockedByMe(lost[i], ABI_AccessShareLock, 1) || !pg.IsTransactionState()) continue;
        const char *name = pg.get_rel_name(lost[i]);
        raise_error(ABI_FATAL, "57P01", "terminating connection because unlogged relation \"%s\" was reset when the session moved to"
                    " another server; connect again", name ? name : "(dropped)");
    }
}

static void run(void *query, int direction, uint64_t count, _Bool once)
{
    end_if_used();
    next_run(query, direction, count, once);
    end_if_used();
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *parameters, void *environment,
                        void *destination, void *completion)
{
    next_utility(statement, text, read_only, context, parameters, environment, destination, completion);
    end_if_used();
}

/* For deferred triggers and FunctionCall. */
static void at_transaction_end(int event, void *argument)
{
    (void)argument;
    if (event == ABI_XACT_EVENT_PRE_COMMIT || event == ABI_XACT_EVENT_PRE_PREPARE) end_if_used();
}

static void add_lost(char *oids)
{
    for (int64_t oid; next_number(&oids, &oid);)
    {
        uint32_t *more = realloc(lost, (lost_count + 1) * sizeof *lost);
        if (!more) raise_error(ABI_ERROR, "53200", "out of memory", NULL);
        (lost = more)[lost_count++] = (uint32_t) oid;
    }
}

static const char unlogged_query[] =
    "SELECT pg_catalog.array_agg(oid) FROM pg_catalog.pg_class WHERE relpersistence OPERATOR(pg_catalog.=) 'u'"
    " AND (relkind OPERATOR(pg_catalog.=) 'r' OR relkind OPERATOR(pg_catalog.=) 'S')";

void restore_unlogged(char *line)
{
    int64_t former;
    lost_count = 0;
    if (next_number(&line, &former) && (uint64_t) former == generation) add_lost(line);
    else
    {
        pg.SPI_connect();
        if (pg.SPI_execute(unlogged_query, 1, 0) != ABI_SPI_OK_SELECT) raise_error(ABI_ERROR, "XX000", "could not read pg_class", NULL);
        add_lost(pg.SPI_getvalue((*pg.SPI_tuptable)->vals[0], (*pg.SPI_tuptable)->tupdesc, 1));
        pg.SPI_finish();
    }
    if (!lost_count || next_run) return;
    next_run = *pg.ExecutorRun_hook ? *pg.ExecutorRun_hook : pg.standard_ExecutorRun;
    next_utility = hook_utility(run_utility);
    *pg.ExecutorRun_hook = run;
    pg.RegisterXactCallback(at_transaction_end, NULL);
}
