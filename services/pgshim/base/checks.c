/*
 * Checks what pgshim assumes of PostgreSQL. pgshim is compiled without PostgreSQL's headers and runs in any build of a known major version,
 * so it looks up every symbol and compares layouts with known values first. The agent reads the warnings and fatal errors from standard
 * error (ServerOutput.cs), and shows them in its status.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "checks.h"
#include "dlsym.h"
#include "postgres_abi.h"

#define MAX_CALLBACKS 16

int pg_major;

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    void (**shmem_request_hook)(void), (**shmem_startup_hook)(void);
    const char *(*GetConfigOption)(const char *name, _Bool missing_ok, _Bool restricted);
    const char *(*error_severity)(int level);
} pg;

static struct callbacks { void (*call[MAX_CALLBACKS])(void); int count; } configured, memory_made;

static const char *const consequences[] = {
    [SESSION_MOVES] = "Session moves are off, so a switchover or a restart ends every session",
    [POOLING] = "Pooling is off, so every session keeps its backend",
    [REPLICA_READS] = "Reads on replicas are off, so the primary serves every read",
    [RECORD_SKIPPING] = "Record skipping is off, so a replica fetches every page that changes",
    [USAGE_REPORTS] = "Page usage is not recorded, so a new compute starts with a cold cache",
    [COMMIT_OVERLAP] = "Commits do not overlap, so one can wait for two round trips to storage",
    [WAIT_NAMES] = "Waits for storage have no name, so the load history shows them as local reads",
    [CUSTOM_WAL] = "The WAL of extensions is not checked, so a record of a custom resource manager restarts the primary",
};

static int is_server(void) { return dlsym(RTLD_DEFAULT, "PostmasterMain") || dlsym(RTLD_DEFAULT, "PostgresMain"); }

static int fail(enum feature feature, const char *cause, const char *subject)
{
    static unsigned reported;
    if (!is_server() || reported & 1u << feature) return 0;
    reported |= 1u << feature;
    if (feature != ESSENTIAL)
    {
        dprintf(2, "pgshim: WARNING:  %s: this PostgreSQL %s %s\n", consequences[feature], cause, subject);
        return 0;
    }
    dprintf(2, "pgshim: FATAL:  Redoubt cannot run this PostgreSQL safely, because it %s %s; use a stock build of PostgreSQL %d to %d\n",
            cause, subject, ABI_OLDEST_MAJOR, ABI_NEWEST_MAJOR);
    _exit(2);
}

int check_symbol(enum feature feature, void *pointer, const char *name)
{
    void *address = dlsym(RTLD_DEFAULT, name);
    memcpy(pointer, &address, sizeof address);
    return address || fail(feature, "does not export", name);
}

int check_that(enum feature feature, int holds, const char *what) { return holds || fail(feature, "has an unexpected", what); }

int has_symbol(const char *name) { return dlsym(RTLD_DEFAULT, name) != NULL; }

int has_setting(const char *name, const char *value)
{
    const char *actual = pg.GetConfigOption(name, 1, 0);
    return actual && !strcmp(actual, value);
}

static void add(struct callbacks *list, void (*callback)(void))
{
    if (list->count == MAX_CALLBACKS) __builtin_trap();
    list->call[list->count++] = callback;
}

void when_configured(void (*callback)(void)) { add(&configured, callback); }

void when_memory_is_made(void (*callback)(void)) { add(&memory_made, callback); }

void check_callbacks(void)
{
    if (!pg_major) fail(SESSION_MOVES, "preloads a library that does not pass on", "shmem_request_hook");
}

static int is_level(int level, const char *name) { return !strcmp(pg.error_severity(level), name); }

/* The shmem_request_hook. It runs after shared_preload_libraries are loaded, with the data directory as the working directory. */
static void on_request(void)
{
    const char *version = pg.GetConfigOption("server_version_num", 0, 0);
    pg_major = (version[0] - '0') * 10 + version[1] - '0';
    check_that(ESSENTIAL, pg_major >= ABI_OLDEST_MAJOR && pg_major <= ABI_NEWEST_MAJOR, "major version");
    check_that(ESSENTIAL, is_level(ABI_LOG, "LOG") && is_level(ABI_ERROR, "ERROR") && is_level(ABI_FATAL, "FATAL"),
               "order of error levels");
    for (int i = 0; i < configured.count; i++) configured.call[i]();
}

static void on_startup(void)
{
    for (int i = 0; i < memory_made.count; i++) memory_made.call[i]();
}

#define FIND(name) check_symbol(ESSENTIAL, &pg.name, #name)

/* Installs the hooks. No library is loaded yet, so there are no previous hooks to call. */
void checks_start(void)
{
    if (!(FIND(shmem_request_hook) && FIND(shmem_startup_hook) && FIND(GetConfigOption) && FIND(error_severity))) return;
    *pg.shmem_request_hook = on_request;
    *pg.shmem_startup_hook = on_startup;
}
