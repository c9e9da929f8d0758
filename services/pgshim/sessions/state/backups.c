/*
 * Refuses PostgreSQL's low-level backup API. The program that copies the files has no pgshim, so it would read zeros for every page that is
 * not cached. BASE_BACKUP reads within the server, and does not come through here.
 */
#include <string.h>

#include "state.h"

static abi_function original_start;

/* A physical import reads within the server too. Its label is PhysicalSource.Name. */
static int is_import(const char *label)
{
    static const char prefix[] = "redoubt_import_";
    if (strncmp(label, prefix, strlen(prefix))) return 0;
    label += strlen(prefix);
    return strlen(label) == 32 && strspn(label, "0123456789abcdef") == 32;
}

static uintptr_t replaced_start(struct abi_call *call)
{
    if (!call->args[0].isnull && is_import(pg.text_to_cstring((void *) call->args[0].value))) return original_start(call);
    raise_error(ABI_ERROR, "0A000", "pg_backup_start is not supported, because the data directory is a cache and a copy of it lacks pages;"
                " use pg_basebackup", NULL);
}

void refuse_file_backups(void)
{
    original_start = replace_builtin("pg_backup_start", replaced_start);
    check_that(ESSENTIAL, original_start != NULL, "list of built-in functions, without pg_backup_start");
}
