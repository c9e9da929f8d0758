/* How sessions/ reaches PostgreSQL: its symbols, its errors, and its table of built-in functions. */
#include <stdio.h>
#include <string.h>

#include "../../base/patch.h"
#include "api.h"

#define MAX_REPLACED 64

struct session_api pg;
int session_id;
_Bool is_pooled;

static uint32_t replaced[MAX_REPLACED];
static int replaced_count;

#define FIND(name) check_symbol(SESSION_MOVES, &pg.name, #name)
#define NEED(name) check_symbol(ESSENTIAL, &pg.name, #name)

void find_essential_api(void)
{
    NEED(DefineCustomStringVariable), NEED(errstart), NEED(errcode), NEED(errmsg), NEED(errfinish);
    NEED(fmgr_builtins), NEED(fmgr_nbuiltins), NEED(text_to_cstring);
}

int find_session_api(void)
{
    return FIND(shmem_startup_hook) && FIND(post_parse_analyze_hook) && FIND(ExecutorRun_hook) && FIND(standard_ExecutorRun)
        && FIND(ProcessUtility_hook) && FIND(standard_ProcessUtility) && FIND(needs_fmgr_hook) && FIND(CurrentMemoryContext)
        && FIND(MessageContext) && FIND(ActivePortal) && FIND(MyProcPort) && FIND(TTSOpsMinimalTuple) && FIND(debug_query_string)
        && FIND(MyDatabaseId) && FIND(MyProcPid) && FIND(MyProcNumber) && FIND(MaxBackends) && FIND(SPI_tuptable) && FIND(PqCommMethods)
        && FIND(DefineCustomBoolVariable) && FIND(DefineCustomIntVariable) && FIND(GetConfigOptionResetString) && FIND(find_option)
        && FIND(get_guc_variables) && FIND(ShowGUCOption) && FIND(ConfigOptionIsVisible) && FIND(config_enum_lookup_by_value)
        && FIND(set_config_option_ext) && FIND(pg_parameter_aclcheck) && FIND(GetAuthenticatedUserId) && FIND(GetSessionUserId)
        && FIND(GetOuterUserId) && FIND(InLocalUserIdChange) && FIND(InSecurityRestrictedOperation) && FIND(IsTransactionState)
        && FIND(GetTempNamespaceState) && FIND(ResetSequenceCaches) && FIND(get_backup_status) && FIND(CheckRelationOidLockedByMe)
        && FIND(RegisterXactCallback) && FIND(on_proc_exit) && FIND(BackendPidGetProc) && FIND(FetchPreparedStatement)
        && FIND(StorePreparedStatement) && FIND(GetCurrentStatementStartTimestamp) && FIND(CreateCommandTag) && FIND(GetCommandTagName)
        && FIND(pg_parse_query) && FIND(SPI_plan_get_plan_sources) && FIND(stmt_requires_parse_analysis)
        && FIND(pg_analyze_and_rewrite_fixedparams) && FIND(CreateCachedPlan) && FIND(CompleteCachedPlan) && FIND(SPI_connect)
        && FIND(SPI_finish) && FIND(SPI_keepplan) && FIND(SPI_prepare) && FIND(SPI_execute_plan) && FIND(SPI_execute) && FIND(SPI_getvalue)
        && FIND(SPI_getbinval) && FIND(SPI_fnumber) && FIND(CreateTemplateTupleDesc) && FIND(TupleDescInitEntry)
        && FIND(TupleDescInitEntryCollation) && FIND(heap_modify_tuple_by_cols) && FIND(InitMaterializedSRF)
        && FIND(MakeSingleTupleTableSlot) && FIND(ExecDropSingleTupleTableSlot) && FIND(slot_getsomeattrs_int)
        && FIND(tuplestore_gettupleslot) && FIND(tuplestore_putvalues) && FIND(tuplestore_end) && FIND(SearchSysCache1)
        && FIND(ReleaseSysCache) && FIND(SysCacheGetAttrNotNull) && FIND(get_language_name) && FIND(get_rel_name) && FIND(get_typisdefined)
        && FIND(RequestAddinShmemSpace) && FIND(ShmemInitStruct) && FIND(palloc) && FIND(pfree) && FIND(pg_strong_random)
        && FIND(initStringInfo) && FIND(appendStringInfoChar) && FIND(appendStringInfoString) && FIND(appendStringInfo)
        && FIND(pg_detoast_datum_copy) && FIND(object_access_hook) && FIND(ProcessInterrupts) && FIND(get_database_name)
        && FIND(ActiveSnapshotSet) && FIND(GetTransactionSnapshot) && FIND(PushActiveSnapshot) && FIND(PopActiveSnapshot) && FIND(GetUserId)
        && FIND(get_role_oid) && FIND(superuser_arg) && FIND(has_privs_of_role) && FIND(fmgr_hook) && FIND(XactLastCommitEnd)
        && FIND(GetTopTransactionIdIfAny) && FIND(XLogFlush) && FIND(GetMemoryChunkContext) && FIND(MemoryContextRegisterResetCallback)
        && FIND(appendBinaryStringInfo) && FIND(DirectFunctionCall1Coll) && FIND(RecoveryInProgress) && FIND(AtEOXact_GUC)
        && FIND(SetParallelStartTimestamps) && FIND(GetCurrentTransactionStartTimestamp) && FIND(RegisterSubXactCallback)
        && FIND(SaveCachedPlan) && FIND(DropCachedPlan) && FIND(MemoryContextAllocZero)
        && (pg_major < 19 ? FIND(replorigin_session_origin)
            : check_symbol(SESSION_MOVES, &pg.replorigin_session_origin, "replorigin_xact_state") && FIND(TupleDescFinalize));
}

void raise_error(int level, const char *sqlstate, const char *format, const char *argument)
{
    int code = 0;
    for (int i = 0; i < 5; i++) code += ((sqlstate[i] - '0') & 0x3F) << (6 * i); /* MAKE_SQLSTATE */
    pg.errstart(level, NULL);
    pg.errcode(code);
    pg.errmsg(format, argument);
    pg.errfinish(__FILE__, __LINE__, __func__);
    __builtin_trap();
}

int has_builtin(const char *name)
{
    char what[128];
    for (int i = 0; i < *pg.fmgr_nbuiltins; i++)
        if (!strcmp(pg.fmgr_builtins[i].funcName, name)) return 1;
    snprintf(what, sizeof what, "list of built-in functions, without %s", name);
    return check_that(SESSION_MOVES, 0, what);
}

abi_function replace_builtin(const char *name, abi_function replacement)
{
    abi_function original = NULL;
    for (struct abi_builtin *builtin = pg.fmgr_builtins; builtin < pg.fmgr_builtins + *pg.fmgr_nbuiltins; builtin++)
    {
        if (strcmp(builtin->funcName, name)) continue;
        original = builtin->func;
        if (replaced_count == MAX_REPLACED || !patch_program(&builtin->func, (uintptr_t) replacement))
            raise_error(ABI_FATAL, "58000", "pgshim cannot replace the function %s: %m", name);
        replaced[replaced_count++] = builtin->foid;
    }
    return original;
}

int is_replaced_builtin(uint32_t function)
{
    for (int i = 0; i < replaced_count; i++)
        if (replaced[i] == function) return 1;
    return 0;
}
