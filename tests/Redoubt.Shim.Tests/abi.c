/* Compiles only if services/pgshim/base/postgres_abi.h agrees with PostgreSQL's headers. Without them there is nothing to compare. */
#if __has_include("postgres.h")
#include "postgres.h"

/* Or libpq.h would need the headers of those libraries. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "access/genam.h"
#include "access/heapam_xlog.h"
#include "access/htup_details.h"
#include "access/nbtree.h"
#include "access/nbtxlog.h"
#include "access/table.h"
#include "access/visibilitymap.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xloginsert.h"
#include "access/xlogrecovery.h"
#include "access/xlogutils.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_control.h"
#include "catalog/pg_database.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_tablespace.h"
#include "catalog/pg_type.h"
#include "catalog/storage.h"
#include "commands/dbcommands.h"
#include "commands/defrem.h"
#include "commands/prepare.h"
#include "commands/progress.h"
#include "commands/sequence.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "libpq/auth.h"
#include "libpq/libpq.h"
#include "miscadmin.h"
#include "parser/analyze.h"
#include "parser/parse_param.h"
#include "parser/parser.h"
#include "plpgsql.h"
#include "postmaster/postmaster.h"
#include "replication/origin.h"
#include "replication/slot.h"
#include "replication/walsender_private.h"
#include "storage/buf_internals.h"
#include "storage/ipc.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/procsignal.h"
#include "storage/standby.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/backend_status.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/fmgrtab.h"
#include "utils/guc_tables.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/wait_event.h"

#include "postgres_abi.h"

#define CHECK(condition) _Static_assert(condition, #condition)
#define VALUE(name) CHECK(ABI_##name == name)
#define SIZE(ours, theirs) CHECK(sizeof (struct ours) == sizeof (theirs))
#define FIELD_AS(ours, our_field, theirs, field) \
    CHECK(offsetof(struct ours, our_field) == offsetof(theirs, field) \
          && sizeof ((struct ours *) 0)->our_field == sizeof ((theirs *) 0)->field)
#define FIELD(ours, theirs, field) FIELD_AS(ours, field, theirs, field)
#define IS(name, type) CHECK(__builtin_types_compatible_p(__typeof__(name), type))

/* 19 promises of more arguments that they stay unchanged. */
#if PG_MAJORVERSION_NUM < 19
#define CONST_19
#else
#define CONST_19 const
#endif

CHECK(PG_MAJORVERSION_NUM == EXPECTED_MAJOR && EXPECTED_MAJOR >= ABI_OLDEST_MAJOR && EXPECTED_MAJOR <= ABI_NEWEST_MAJOR);
VALUE(BLCKSZ); VALUE(RELSEG_SIZE); VALUE(MAIN_FORKNUM); VALUE(VISIBILITYMAP_FORKNUM); VALUE(INVALID_PROC_NUMBER);

SIZE(abi_locator, RelFileLocator);
FIELD(abi_locator, RelFileLocator, spcOid); FIELD(abi_locator, RelFileLocator, dbOid); FIELD(abi_locator, RelFileLocator, relNumber);
SIZE(abi_tag, BufferTag);
FIELD_AS(abi_tag, rlocator.spcOid, BufferTag, spcOid); FIELD_AS(abi_tag, rlocator.dbOid, BufferTag, dbOid);
FIELD_AS(abi_tag, rlocator.relNumber, BufferTag, relNumber);
FIELD_AS(abi_tag, forknum, BufferTag, forkNum); FIELD_AS(abi_tag, blkno, BufferTag, blockNum);

SIZE(abi_block, DecodedBkpBlock); VALUE(BKPBLOCK_WILL_INIT);
FIELD(abi_block, DecodedBkpBlock, in_use); FIELD(abi_block, DecodedBkpBlock, flags); FIELD(abi_block, DecodedBkpBlock, has_image);
FIELD_AS(abi_block, tag.rlocator, DecodedBkpBlock, rlocator); FIELD_AS(abi_block, tag.forknum, DecodedBkpBlock, forknum);
FIELD_AS(abi_block, tag.blkno, DecodedBkpBlock, blkno);
FIELD(abi_record, DecodedXLogRecord, next_lsn); FIELD(abi_record, DecodedXLogRecord, max_block_id);
FIELD(abi_record, DecodedXLogRecord, main_data); FIELD(abi_record, DecodedXLogRecord, main_data_len);
FIELD_AS(abi_record, xl_info, DecodedXLogRecord, header.xl_info); FIELD_AS(abi_record, xl_rmid, DecodedXLogRecord, header.xl_rmid);
FIELD(abi_record, DecodedXLogRecord, blocks[0]);
FIELD(abi_reader, XLogReaderState, EndRecPtr); FIELD(abi_reader, XLogReaderState, record);

SIZE(abi_rmgr, RmgrData); FIELD(abi_rmgr, RmgrData, rm_name); FIELD(abi_rmgr, RmgrData, rm_redo);
FIELD(abi_rmgr, RmgrData, rm_identify);
VALUE(RM_HEAP2_ID); VALUE(RM_HEAP_ID); VALUE(RM_BTREE_ID);
SIZE(abi_lock, LWLockPadded); FIELD_AS(abi_lock, tranche, LWLockPadded, lock.tranche);
VALUE(LW_SHARED); VALUE(NUM_BUFFER_PARTITIONS); VALUE(PG_WAIT_LWLOCK);
CHECK(BUFFER_MAPPING_LWLOCK_OFFSET == NUM_INDIVIDUAL_LWLOCKS && LWTRANCHE_BUFFER_MAPPING != NUM_INDIVIDUAL_LWLOCKS);
VALUE(STANDBY_SNAPSHOT_PENDING); VALUE(BLK_NEEDS_REDO); VALUE(RBM_NORMAL); VALUE(RBM_ZERO_ON_ERROR); VALUE(BUFFER_LOCK_UNLOCK);
CHECK(InvalidBuffer == 0 && InvalidTransactionId == 0);

SIZE(abi_item, ItemIdData); FIELD(abi_page, PageHeaderData, pd_upper); FIELD(abi_page, PageHeaderData, pd_linp[0]);
FIELD(abi_page, PageHeaderData, pd_lower);
FIELD(abi_page, PageHeaderData, pd_flags); FIELD(abi_tuple, HeapTupleHeaderData, t_infomask);
FIELD_AS(abi_tuple, t_xmin, HeapTupleHeaderData, t_choice.t_heap.t_xmin);
FIELD_AS(abi_tuple, t_xmax, HeapTupleHeaderData, t_choice.t_heap.t_xmax);
FIELD_AS(abi_tuple, t_cid, HeapTupleHeaderData, t_choice.t_heap.t_field3.t_cid);
VALUE(PD_ALL_VISIBLE); VALUE(LP_NORMAL); VALUE(SpecTokenOffsetNumber); VALUE(MAX_BT_CYCLE_ID); VALUE(HEAP_COMBOCID);
VALUE(HEAP_XMAX_LOCK_ONLY); VALUE(HEAP_XMIN_FROZEN); VALUE(HEAP_XMAX_COMMITTED); VALUE(HEAP_XMAX_INVALID); VALUE(HEAP_XMAX_IS_MULTI);
FIELD_AS(abi_tuple, bi_hi, HeapTupleHeaderData, t_ctid.ip_blkid.bi_hi);
FIELD_AS(abi_tuple, bi_lo, HeapTupleHeaderData, t_ctid.ip_blkid.bi_lo);
FIELD_AS(abi_tuple, ip_posid, HeapTupleHeaderData, t_ctid.ip_posid);
VALUE(VISIBILITYMAP_ALL_FROZEN); VALUE(VISIBILITYMAP_VALID_BITS); VALUE(VISIBILITYMAP_ALL_VISIBLE);

VALUE(XLOG_HEAP_OPMASK); VALUE(XLOG_HEAP_INIT_PAGE); VALUE(XLOG_HEAP_INSERT); VALUE(XLOG_HEAP_DELETE); VALUE(XLOG_HEAP_UPDATE);
VALUE(XLOG_HEAP_HOT_UPDATE); VALUE(XLOG_HEAP_CONFIRM); VALUE(XLOG_HEAP_LOCK);
VALUE(XLOG_HEAP2_PRUNE_ON_ACCESS); VALUE(XLOG_HEAP2_PRUNE_VACUUM_SCAN); VALUE(XLOG_HEAP2_PRUNE_VACUUM_CLEANUP);
VALUE(XLH_INSERT_ALL_FROZEN_SET); VALUE(XLOG_HEAP2_MULTI_INSERT); VALUE(XLOG_HEAP2_LOCK_UPDATED);
VALUE(XLH_INSERT_ALL_VISIBLE_CLEARED); VALUE(XLH_DELETE_ALL_VISIBLE_CLEARED); VALUE(XLH_LOCK_ALL_FROZEN_CLEARED);
VALUE(XLH_UPDATE_OLD_ALL_VISIBLE_CLEARED); VALUE(XLH_UPDATE_NEW_ALL_VISIBLE_CLEARED);
VALUE(XLHP_IS_CATALOG_REL); VALUE(XLHP_HAS_CONFLICT_HORIZON);
SIZE(abi_heap_insert, xl_heap_insert); FIELD(abi_heap_insert, xl_heap_insert, offnum); FIELD(abi_heap_insert, xl_heap_insert, flags);
FIELD(abi_heap_multi_insert, xl_heap_multi_insert, flags);
SIZE(abi_heap_delete, xl_heap_delete); FIELD(abi_heap_delete, xl_heap_delete, xmax); FIELD(abi_heap_delete, xl_heap_delete, offnum);
FIELD(abi_heap_delete, xl_heap_delete, infobits_set); FIELD(abi_heap_delete, xl_heap_delete, flags);
FIELD(abi_heap_delete, xl_heap_lock, flags); FIELD(abi_heap_delete, xl_heap_lock_updated, flags);
SIZE(abi_heap_update, xl_heap_update); FIELD(abi_heap_update, xl_heap_update, old_xmax); FIELD(abi_heap_update, xl_heap_update, old_offnum);
FIELD(abi_heap_update, xl_heap_update, old_infobits_set); FIELD(abi_heap_update, xl_heap_update, flags);
FIELD(abi_heap_update, xl_heap_update, new_xmax); FIELD(abi_heap_update, xl_heap_update, new_offnum);
CHECK(offsetof(struct abi_heap_prune, horizon) == SizeOfHeapPrune);
#if PG_MAJORVERSION_NUM < 19
VALUE(XLOG_HEAP2_VISIBLE); VALUE(VISIBILITYMAP_XLOG_CATALOG_REL); FIELD_AS(abi_heap_prune, flags_before_19, xl_heap_prune, flags);
FIELD(abi_heap_visible, xl_heap_visible, snapshotConflictHorizon); FIELD(abi_heap_visible, xl_heap_visible, flags);
#else
VALUE(XLHP_VM_ALL_VISIBLE); VALUE(XLHP_VM_ALL_FROZEN); FIELD(abi_heap_prune, xl_heap_prune, flags);
#endif

VALUE(XLOG_BTREE_INSERT_LEAF); VALUE(XLOG_BTREE_INSERT_UPPER); VALUE(XLOG_BTREE_INSERT_META); VALUE(XLOG_BTREE_INSERT_POST);
VALUE(XLOG_BTREE_SPLIT_L); VALUE(XLOG_BTREE_SPLIT_R); VALUE(XLOG_BTREE_DEDUP); VALUE(XLOG_BTREE_DELETE); VALUE(XLOG_BTREE_VACUUM);
VALUE(XLOG_BTREE_UNLINK_PAGE); VALUE(XLOG_BTREE_UNLINK_PAGE_META); VALUE(XLOG_BTREE_NEWROOT); VALUE(XLOG_BTREE_MARK_PAGE_HALFDEAD);
FIELD(abi_btree_delete, xl_btree_delete, snapshotConflictHorizon); FIELD(abi_btree_delete, xl_btree_delete, isCatalogRel);

/* What skip.c looks up, as it declares it. It ignores what visibilitymap_set returns in 18. */
#if PG_MAJORVERSION_NUM == 17
IS(visibilitymap_set, void (Relation, uint32, int, uint64, int, uint32, uint8)); IS(LockBuffer, void (int, int));
#elif PG_MAJORVERSION_NUM == 18
IS(visibilitymap_set, uint8 (Relation, uint32, int, uint64, int, uint32, uint8)); IS(LockBuffer, void (int, int));
#else
IS(visibilitymap_set, uint8 (uint32, int, uint8, RelFileLocator)); IS(visibilitymap_pin_ok, bool (uint32, int));
#endif
IS(MainLWLockArray, LWLockPadded *); IS(BufferBlocks, char *); CHECK(sizeof standbyState == sizeof (int));
IS(reachedConsistency, bool); IS(GetLWLockIdentifier, const char *(uint32, uint16));
IS(LWLockAcquire, bool (LWLock *, LWLockMode)); IS(LWLockRelease, void (LWLock *));
IS(BufTableHashCode, uint32 (BufferTag *)); IS(BufTableLookup, int (BufferTag *, uint32));
IS(GetDatabasePath, char *(uint32, uint32)); IS(pfree, void (void *));
IS(smgropen, SMgrRelation (RelFileLocator, int)); IS(smgrrelease, void (SMgrRelation));
IS(ResolveRecoveryConflictWithSnapshot, void (uint32, bool, RelFileLocator));
IS(CreateFakeRelcacheEntry, Relation (RelFileLocator)); IS(FreeFakeRelcacheEntry, void (Relation));
IS(visibilitymap_pin, void (Relation, uint32, int *)); IS(visibilitymap_clear, bool (Relation, uint32, int, uint8));
IS(XLogRecGetBlockTagExtended, bool (XLogReaderState *, uint8, RelFileLocator *, ForkNumber *, uint32 *, int *));
IS(XLogReadBufferForRedoExtended, XLogRedoAction (XLogReaderState *, uint8, ReadBufferMode, bool, int *));
IS(PageInit, void (Page, size_t, size_t));
IS(MarkBufferDirty, void (int)); IS(ReleaseBuffer, void (int)); IS(UnlockReleaseBuffer, void (int));

/* proofs.c */
VALUE(XLP_FIRST_IS_CONTRECORD); VALUE(XLP_LONG_HEADER); CHECK(ABI_LONG_PAGE_HEADER == SizeOfXLogLongPHD);
CHECK(sizeof (struct abi_wal_page) == SizeOfXLogShortPHD && offsetof(XLogRecord, xl_tot_len) == 0);
FIELD(abi_wal_page, XLogPageHeaderData, xlp_info); FIELD(abi_wal_page, XLogPageHeaderData, xlp_rem_len);

/* overlap.c */
VALUE(LW_EXCLUSIVE); VALUE(DEFAULT_XLOG_SEG_SIZE); CHECK(XLOG_BLCKSZ == ABI_BLCKSZ); IS(XLOGbuffers, int);
IS(LWLockHeldByMeInMode, bool (LWLock *, LWLockMode)); IS(ShmemInitStruct, void *(const char *, size_t, bool *));
IS(GetXLogWriteRecPtr, uint64 (void)); IS(GetFlushRecPtr, uint64 (uint32 *));
IS(my_wait_event_info, uint32 *); IS(pgstat_get_wait_event, const char *(uint32));
#if PG_MAJORVERSION_NUM >= 18
IS(CommitDelay, int);
#endif
#if PG_MAJORVERSION_NUM < 19
IS(XLOGShmemSize, size_t (void));
#else
CHECK((size_t) SHMEM_ATTACH_UNKNOWN_SIZE == ABI_SHMEM_ATTACH_UNKNOWN_SIZE);
#endif

/* activity.c */
FIELD(abi_backend_status, PgBackendStatus, st_procpid); IS(MyBEEntry, PgBackendStatus *); IS(my_wait_event_info, uint32 *);
IS(WaitEventExtensionNew, uint32 (const char *));

/* pgshim.c, checks.c, process.c, kept_files.c, usage.c, clients.c */
SIZE(abi_buffer, BufferDescPadded); FIELD(abi_buffer, BufferDesc, tag); FIELD(abi_buffer, BufferDesc, buf_id); VALUE(BM_VALID);
CHECK(offsetof(struct abi_buffer, state) == offsetof(BufferDesc, state));
CHECK(ABI_BUF_STATE_GET_USAGECOUNT(0x12345678) == BUF_STATE_GET_USAGECOUNT(0x12345678));
IS(BufferDescriptors, BufferDescPadded *); IS(NBuffers, int); IS(GetBackendTypeDesc, const char *(BackendType));
FIELD(abi_walsender, WalSnd, pid); FIELD(abi_walsender, WalSnd, state); VALUE(WALSNDSTATE_STOPPING); IS(MyWalSnd, WalSnd *);
CHECK(offsetof(struct abi_slot_file, persistency) - offsetof(struct abi_slot_file, name)
      == offsetof(ReplicationSlotPersistentData, persistency));
#if PG_MAJORVERSION_NUM == 17
IS(InvalidateObsoleteReplicationSlots, bool (ReplicationSlotInvalidationCause, uint64, uint32, uint32));
#else
IS(InvalidateObsoleteReplicationSlots, bool (uint32, uint64, uint32, uint32));
#endif
VALUE(RS_INVAL_WAL_REMOVED);
VALUE(RS_PERSISTENT); VALUE(RS_TEMPORARY); VALUE(RM_XLOG_ID); VALUE(XLOG_NOOP); VALUE(XLOG_MARK_UNIMPORTANT); VALUE(DB_IN_PRODUCTION);
FIELD(abi_control_file, ControlFileData, catalog_version_no); CHECK(offsetof(Port, sock) == 0 && sizeof MyBackendType == sizeof (int));
IS(XLogBeginInsert, void (void)); IS(XLogSetRecordFlags, void (uint8)); IS(XLogInsert, uint64 (uint8, uint8));
#if PG_MAJORVERSION_NUM == 17
IS(XLogRegisterData, void (char *, uint32));
#else
IS(XLogRegisterData, void (const void *, uint32));
#endif
IS(GetXLogInsertRecPtr, uint64 (void)); IS(GetCurrentReplayRecPtr, uint64 (uint32 *)); IS(InRecovery, bool); IS(PostmasterPid, pid_t);
IS(QueryCancelPending, sig_atomic_t); IS(ProcDiePending, sig_atomic_t); IS(ProcSignalBarrierPending, sig_atomic_t);
IS(InterruptHoldoffCount, uint32); IS(QueryCancelHoldoffCount, uint32); IS(CritSectionCount, uint32); IS(ProcessInterrupts, void (void));
IS(ClientAuthentication_hook, void (*)(Port *, int)); IS(MyProcPort, Port *); IS(error_severity, const char *(int));

/* custom_wal.c */
VALUE(RM_MIN_CUSTOM_ID); VALUE(XLR_MAX_BLOCK_ID); VALUE(REGBUF_FORCE_IMAGE); VALUE(REGBUF_STANDARD); VALUE(XLOG_FPI);
VALUE(XACT_EVENT_PARALLEL_PRE_COMMIT); VALUE(ERRCODE_FEATURE_NOT_SUPPORTED); CHECK(sizeof (RelFileLocator) == 3 * sizeof (uint32));
IS(XLogResetInsertion, void (void)); IS(XLogRegisterBuffer, void (uint8, int, uint8)); IS(CritSectionCount, volatile uint32);
#if PG_MAJORVERSION_NUM < 18
IS(XLogRegisterBlock, void (uint8, RelFileLocator *, ForkNumber, uint32, char *, uint8));
#else
IS(XLogRegisterBlock, void (uint8, RelFileLocator *, ForkNumber, uint32, const char *, uint8));
#endif
#if PG_MAJORVERSION_NUM >= 19
IS(XLogSimpleInsertInt64, uint64 (uint8, uint8, int64));
#endif

/* new_files.c */
VALUE(INIT_FORKNUM); CHECK(MAX_FORKNUM == INIT_FORKNUM); VALUE(RBM_ZERO_AND_LOCK); VALUE(BAS_BULKREAD); VALUE(BTREE_MAGIC);
VALUE(DEFAULTTABLESPACE_OID); FIELD(abi_page, PageHeaderData, pd_special); CHECK(sizeof (struct abi_page) == SizeOfPageHeaderData);
CHECK(ABI_T_HOFF_AT == offsetof(HeapTupleHeaderData, t_hoff) && ABI_LOG_CNT_AT == offsetof(FormData_pg_sequence_data, log_cnt));
CHECK(offsetof(BTMetaPageData, btm_magic) == 0 && sizeof (BTPageOpaqueData) == 16);
FIELD(abi_create_database, CreatedbStmt, dbname); FIELD(abi_create_database, CreatedbStmt, options);
FIELD(abi_option, DefElem, defname); FIELD(abi_option, DefElem, arg); IS(defGetString, char *(DefElem *));
IS(smgrGetPendingDeletes, int (bool, RelFileLocator **)); IS(get_database_oid, uint32 (const char *, bool));
IS(smgrnblocks, uint32 (SMgrRelation, ForkNumber)); IS(smgrexists, bool (SMgrRelation, ForkNumber));
IS(ReadBufferWithoutRelcache, int (RelFileLocator, ForkNumber, uint32, ReadBufferMode, BufferAccessStrategy, bool));
IS(GetAccessStrategy, BufferAccessStrategy (BufferAccessStrategyType)); IS(log_newpage_buffer, uint64 (int, bool));
IS(CommandCounterIncrement, void (void));

/* outbound.c */
VALUE(PGC_S_TEST); VALUE(LOG); IS(ClientAuthInProgress, bool); IS(GUC_check_errhint_string, char *);
IS(guc_malloc, void *(int, size_t)); IS(guc_free, void (void *));
CHECK(__builtin_types_compatible_p(GucStringCheckHook, bool (*)(char **, void **, GucSource)) && sizeof (GucSource) == sizeof (int));
CHECK(__builtin_types_compatible_p(GucStringAssignHook, void (*)(const char *, void *)));

/* session.c */
FIELD(abi_setting, struct config_generic, name); FIELD(abi_setting, struct config_generic, context);
FIELD(abi_setting, struct config_generic, flags); FIELD(abi_setting, struct config_generic, vartype);
FIELD(abi_setting, struct config_generic, source);
#if PG_MAJORVERSION_NUM < 19
#define VALUE_AT(kind, member) offsetof(struct config_##kind, member)
#else
#define VALUE_AT(kind, member) (offsetof(struct config_generic, _real) + offsetof(struct config_##kind, member))
#endif
#define OF_VALUE(kind, member) CHECK(ABI_VALUE_AT(EXPECTED_MAJOR) + offsetof(struct abi_value, member) == VALUE_AT(kind, member))
OF_VALUE(real, variable); OF_VALUE(real, min); OF_VALUE(real, max); OF_VALUE(real, check_hook); OF_VALUE(real, boot_val);
OF_VALUE(int, variable); OF_VALUE(int, boot_val); OF_VALUE(string, boot_val); OF_VALUE(enum, boot_val);
#undef bool
OF_VALUE(bool, boot_val);
#define bool _Bool
VALUE(PGC_BOOL); VALUE(PGC_INT); VALUE(PGC_REAL); VALUE(PGC_STRING); VALUE(PGC_ENUM); VALUE(PGC_INTERNAL); VALUE(PGC_SUSET);
VALUE(PGC_USERSET); VALUE(PGC_S_DEFAULT); VALUE(PGC_S_GLOBAL); VALUE(PGC_S_CLIENT); VALUE(PGC_S_SESSION); VALUE(GUC_NO_SHOW_ALL);
VALUE(GUC_NO_RESET); VALUE(GUC_NOT_IN_SAMPLE); VALUE(GUC_DISALLOW_IN_FILE); VALUE(GUC_CUSTOM_PLACEHOLDER);
FIELD(abi_query, Query, commandType); FIELD(abi_raw_statement, RawStmt, stmt_location); FIELD(abi_raw_statement, RawStmt, stmt_len);
VALUE(CMD_UTILITY); VALUE(ACL_SET); VALUE(ACLCHECK_OK); VALUE(SPI_OK_SELECT);
CHECK(ABI_COERCE_PARAM_HOOK_AT(EXPECTED_MAJOR) == offsetof(ParseState, p_coerce_param_hook));
CHECK(ABI_QUERY_STRING_AT(EXPECTED_MAJOR) == offsetof(CachedPlanSource, query_string));
FIELD(abi_plan_source, CachedPlanSource, raw_parse_tree); FIELD(abi_prepared, PreparedStatement, plansource);
FIELD(abi_prepared, PreparedStatement, from_sql); FIELD(abi_prepared, PreparedStatement, prepare_time);
FIELD(abi_rows, SPITupleTable, tupdesc); FIELD(abi_rows, SPITupleTable, vals); FIELD(abi_rows, SPITupleTable, numvals);
SIZE(abi_text, StringInfoData); FIELD(abi_text, StringInfoData, data); FIELD(abi_text, StringInfoData, len);
IS(shmem_request_hook, void (*)(void)); IS(post_parse_analyze_hook, void (*)(ParseState *, Query *, CONST_19 JumbleState *));
IS(CurrentMemoryContext, MemoryContext); IS(MessageContext, MemoryContext); IS(ActivePortal, Portal);
IS(SPI_tuptable, SPITupleTable *);
#if PG_MAJORVERSION_NUM < 19
IS(replorigin_session_origin, uint16); IS(config_enum_lookup_by_value, const char *(struct config_enum *, int));
#else
IS(replorigin_xact_state.origin, uint16); CHECK(offsetof(ReplOriginXactState, origin) == 0); IS(TupleDescFinalize, void (TupleDesc));
IS(config_enum_lookup_by_value, const char *(const struct config_generic *, int));
#endif
IS(DefineCustomStringVariable, void (const char *, const char *, const char *, char **, const char *, GucContext, int, GucStringCheckHook,
                                     GucStringAssignHook, const char *(*)(void)));
IS(DefineCustomBoolVariable, void (const char *, const char *, const char *, bool *, bool, GucContext, int, GucBoolCheckHook,
                                   GucBoolAssignHook, GucShowHook));
IS(GetConfigOption, const char *(const char *, bool, bool)); IS(find_option, struct config_generic *(const char *, bool, bool, int));
IS(get_guc_variables, struct config_generic **(int *)); IS(ShowGUCOption, char *(CONST_19 struct config_generic *, bool));
IS(ConfigOptionIsVisible, bool (CONST_19 struct config_generic *));
IS(pg_parameter_aclcheck, AclResult (const char *, uint32, uint64)); IS(GetAuthenticatedUserId, uint32 (void));
IS(GetOuterUserId, uint32 (void)); IS(GetTempNamespaceState, void (uint32 *, uint32 *));
IS(FetchPreparedStatement, PreparedStatement *(const char *, bool)); IS(GetCurrentStatementStartTimestamp, int64 (void));
IS(CreateCommandTag, CommandTag (Node *)); IS(GetCommandTagName, const char *(CommandTag));
IS(ActiveSnapshotSet, bool (void)); IS(GetTransactionSnapshot, Snapshot (void));
IS(PushActiveSnapshot, void (Snapshot)); IS(PopActiveSnapshot, void (void));
IS(SPI_connect, int (void)); IS(SPI_finish, int (void)); IS(SPI_keepplan, int (SPIPlanPtr));
IS(SPI_prepare, SPIPlanPtr (const char *, int, uint32 *));
IS(SPI_execute_plan, int (SPIPlanPtr, CONST_19 Datum *, const char *, bool, long));
IS(SPI_getvalue, char *(HeapTuple, TupleDesc, int)); IS(initStringInfo, void (StringInfo));
IS(appendStringInfoChar, void (StringInfo, char)); IS(appendStringInfoString, void (StringInfo, const char *));
FIELD(abi_setting, struct config_generic, reset_source);
VALUE(PGC_BACKEND); VALUE(GUC_NO_RESET_ALL); VALUE(GUC_REPORT); VALUE(GUC_ACTION_SET); VALUE(SESSION_BACKUP_NONE);
IS(GetConfigOptionResetString, const char *(const char *)); IS(ResetSequenceCaches, void (void));
IS(set_config_option_ext, int (const char *, const char *, GucContext, GucSource, uint32, GucAction, bool, int, bool));
IS(XactLastCommitEnd, uint64); IS(XLogFlush, void (uint64)); IS(GetTopTransactionIdIfAny, uint32 (void)); VALUE(XACT_EVENT_COMMIT);
IS(InLocalUserIdChange, bool (void)); IS(InSecurityRestrictedOperation, bool (void)); IS(get_backup_status, SessionBackupState (void));

/* api/api.c */
SIZE(abi_builtin, FmgrBuiltin); FIELD(abi_builtin, FmgrBuiltin, foid); FIELD(abi_builtin, FmgrBuiltin, funcName);
FIELD(abi_builtin, FmgrBuiltin, func); CHECK(ABI_ERROR == ERROR && ABI_FATAL == FATAL && sizeof (Datum) == sizeof (uintptr_t));
IS(errstart, bool (int, const char *)); IS(errfinish, void (const char *, int, const char *)); IS(fmgr_nbuiltins, const int);

/* api/checks.c */
VALUE(PGC_S_OVERRIDE); IS(work_mem, int); IS(fmgr_builtin_oid_index[0], uint16); IS(raw_parser, List *(const char *, RawParseMode));
IS(make_parsestate, ParseState *(ParseState *)); IS(GetMemoryChunkContext, MemoryContext (void *));
IS(setup_parse_variable_parameters, void (ParseState *, uint32 **, int *)); IS(SaveCachedPlan, void (CachedPlanSource *));
IS(DropCachedPlan, void (CachedPlanSource *)); IS(TupleDescInitBuiltinEntry, void (TupleDesc, int16, const char *, uint32, int32, int));

/* statements/prepared.c */
#define AT(name, type, field) CHECK(ABI_##name##_AT(EXPECTED_MAJOR) == offsetof(type, field))
AT(PARAM_TYPES, CachedPlanSource, param_types); AT(NUM_PARAMS, CachedPlanSource, num_params); AT(NODE, CachedPlanSource, node);
AT(FIXED_RESULT, CachedPlanSource, fixed_result); AT(RESULT_DESC, CachedPlanSource, resultDesc); AT(CONTEXT, CachedPlanSource, context);
AT(IS_VALID, CachedPlanSource, is_valid); AT(ATTTYPID, FormData_pg_attribute, atttypid); AT(ATTTYPMOD, FormData_pg_attribute, atttypmod);
AT(ATTCOLLATION, FormData_pg_attribute, attcollation); CHECK(ABI_ATTNAME_AT == offsetof(FormData_pg_attribute, attname));
CHECK(offsetof(TupleDescData, natts) == 0 && ABI_MAX_TUPLE_ATTRIBUTES == MaxTupleAttributeNumber);
VALUE(CACHEDPLANSOURCE_MAGIC); VALUE(CURSOR_OPT_PARALLEL_OK); VALUE(NAMEDATALEN); VALUE(UNKNOWNOID);
FIELD(abi_plan_source, CachedPlanSource, magic); FIELD(abi_raw_statement, RawStmt, stmt); FIELD(abi_prepare_statement, PrepareStmt, query);
FIELD(abi_list, List, length); FIELD(abi_list, List, elements); FIELD(abi_node, dlist_node, next);
IS(pg_parse_query, List *(const char *)); IS(SPI_plan_get_plan_sources, List *(SPIPlanPtr));
IS(stmt_requires_parse_analysis, bool (RawStmt *));
IS(CreateCachedPlan, CachedPlanSource *(CONST_19 RawStmt *, const char *, CommandTag));
IS(pg_analyze_and_rewrite_fixedparams, List *(RawStmt *, const char *, const uint32 *, int, QueryEnvironment *));
IS(CompleteCachedPlan, void (CachedPlanSource *, List *, MemoryContext, uint32 *, int, ParserSetupHook, void *, int, bool));
IS(StorePreparedStatement, void (const char *, CachedPlanSource *, bool)); IS(CreateTemplateTupleDesc, TupleDesc (int));
IS(TupleDescInitEntry, void (TupleDesc, int16, const char *, uint32, int32, int)); IS(get_typisdefined, bool (uint32));
IS(TupleDescInitEntryCollation, void (TupleDesc, int16, uint32));

/* identity/ids.c */
FIELD(abi_call, FunctionCallInfoBaseData, flinfo); FIELD(abi_call, FunctionCallInfoBaseData, resultinfo);
FIELD(abi_call, FunctionCallInfoBaseData, isnull); FIELD(abi_call, FunctionCallInfoBaseData, args[0].value);
FIELD(abi_call, FunctionCallInfoBaseData, args[0].isnull); FIELD(abi_function_info, FmgrInfo, fn_extra);
FIELD(abi_call_context, FuncCallContext, tuple_desc); FIELD(abi_set_result, ReturnSetInfo, setResult);
FIELD(abi_set_result, ReturnSetInfo, setDesc); SIZE(abi_heap_tuple, HeapTupleData); FIELD(abi_heap_tuple, HeapTupleData, t_data);
FIELD(abi_slot, TupleTableSlot, tts_values); FIELD(abi_slot, TupleTableSlot, tts_isnull); FIELD(abi_int_array, ArrayType, ndim);
CHECK(offsetof(struct abi_int_array, length) == sizeof (ArrayType) && offsetof(struct abi_int_array, values) == ARR_OVERHEAD_NONULLS(1));
SIZE(abi_comm_methods, PQcommMethods); FIELD(abi_comm_methods, PQcommMethods, putmessage);
FIELD(abi_comm_methods, PQcommMethods, putmessage_noblock); IS(repalloc, void *(void *, size_t));
IS(MemoryContextAlloc, void *(MemoryContext, size_t));
VALUE(PROGRESS_WAITFOR_CURRENT_PID);
IS(MyProcPid, int); IS(MyProcNumber, int); IS(MaxBackends, int); IS(shmem_startup_hook, void (*)(void));
IS(DefineCustomIntVariable, void (const char *, const char *, const char *, int *, int, int, int, GucContext, int, GucIntCheckHook,
                                  GucIntAssignHook, GucShowHook));
IS(on_proc_exit, void (void (*)(int, Datum), Datum)); IS(BackendPidGetProc, PGPROC *(int)); IS(pg_strong_random, bool (void *, size_t));
IS(RequestAddinShmemSpace, void (size_t)); IS(ShmemInitStruct, void *(const char *, size_t, bool *));
IS(SPI_getbinval, Datum (HeapTuple, TupleDesc, int, bool *)); IS(SPI_fnumber, int (TupleDesc, const char *));
IS(heap_modify_tuple_by_cols, HeapTuple (HeapTuple, TupleDesc, int, const int *, const Datum *, const bool *));
IS(InitMaterializedSRF, void (FunctionCallInfo, uint32)); IS(slot_getsomeattrs_int, void (TupleTableSlot *, int));
IS(MakeSingleTupleTableSlot, TupleTableSlot *(TupleDesc, const TupleTableSlotOps *));
IS(tuplestore_gettupleslot, bool (Tuplestorestate *, bool, bool, TupleTableSlot *));
IS(tuplestore_putvalues, void (Tuplestorestate *, TupleDesc, const Datum *, const bool *));

/* state/unlogged.c */
FIELD(abi_control_file, ControlFileData, state); VALUE(DB_SHUTDOWNED); VALUE(XACT_EVENT_PRE_COMMIT); VALUE(XACT_EVENT_PRE_PREPARE);
CHECK(ABI_AccessShareLock == AccessShareLock); IS(CheckRelationOidLockedByMe, bool (uint32, int, bool));
IS(RegisterXactCallback, void (void (*)(XactEvent, void *), void *)); IS(IsTransactionState, bool (void));
IS(SPI_execute, int (const char *, bool, long)); IS(get_rel_name, char *(uint32));
IS(ProcessUtility_hook, void (*)(PlannedStmt *, const char *, bool, ProcessUtilityContext, ParamListInfo, QueryEnvironment *,
                                 DestReceiver *, QueryCompletion *));
#if PG_MAJORVERSION_NUM == 17
IS(ExecutorRun_hook, void (*)(QueryDesc *, ScanDirection, uint64, bool));
#else
IS(ExecutorRun_hook, void (*)(QueryDesc *, ScanDirection, uint64));
#endif

/* state/memory.c */
CHECK(ABI_PROCOID(EXPECTED_MAJOR) == PROCOID);
VALUE(Anum_pg_proc_prolang); VALUE(Anum_pg_proc_provolatile); VALUE(Anum_pg_proc_prorettype); VALUE(Anum_pg_proc_probin);
VALUE(INTERNALlanguageId); VALUE(ClanguageId); VALUE(SQLlanguageId); VALUE(INTERNALOID); VALUE(TABLE_AM_HANDLEROID);
VALUE(INDEX_AM_HANDLEROID); VALUE(TSM_HANDLEROID); IS(needs_fmgr_hook, bool (*)(uint32)); IS(SearchSysCache1, HeapTuple (int, Datum));
IS(SysCacheGetAttrNotNull, Datum (int, HeapTuple, int16)); IS(get_language_name, char *(uint32, bool));
VALUE(Anum_pg_proc_proparallel); VALUE(FHET_START); FIELD(abi_function_info, FmgrInfo, fn_oid);
IS(fmgr_hook, void (*)(FmgrHookEventType, FmgrInfo *, Datum *));

/* pool/ */
FIELD(abi_comm_methods, PQcommMethods, flush); SIZE(abi_callback, MemoryContextCallback); FIELD(abi_callback, MemoryContextCallback, arg);
FIELD(abi_callback, MemoryContextCallback, next); FIELD(abi_context, MemoryContextData, firstchild);
FIELD(abi_context, MemoryContextData, nextchild); FIELD(abi_context, MemoryContextData, name); FIELD(abi_context, MemoryContextData, ident);
FIELD(abi_context, MemoryContextData, reset_cbs); FIELD(abi_notify, NotifyStmt, conditionname); FIELD(abi_notify, NotifyStmt, payload);
CHECK(sizeof (struct abi_scan) >= sizeof (HASH_SEQ_STATUS) && sizeof (struct abi_table_options) >= sizeof (HASHCTL));
AT(KEYSIZE, HASHCTL, keysize); AT(ENTRYSIZE, HASHCTL, entrysize); AT(NONDEF_LINK, struct config_generic, nondef_link);
AT(UTILITY_STMT, PlannedStmt, utilityStmt); AT(COMMAND_TAG, CachedPlanSource, commandTag); AT(QUERY_LIST, CachedPlanSource, query_list);
AT(PARSER_SETUP, CachedPlanSource, parserSetup); AT(PARSER_SETUP_ARG, CachedPlanSource, parserSetupArg);
VALUE(HASH_ELEM); VALUE(HASH_BLOBS); VALUE(HASH_FIND); VALUE(HASH_ENTER); VALUE(HASH_REMOVE); VALUE(GUC_SUPERUSER_ONLY);
VALUE(GUC_ACTION_SAVE); VALUE(ACL_SELECT); VALUE(ACL_USAGE); CHECK(ABI_RowExclusiveLock == RowExclusiveLock); VALUE(XACT_EVENT_ABORT);
VALUE(SUBXACT_EVENT_ABORT_SUB); VALUE(XACT_READ_COMMITTED); VALUE(BOOTSTRAP_SUPERUSERID);
IS(InterruptHoldoffCount, uint32); IS(XactIsoLevel, int); IS(IdleSessionTimeout, int); IS(NLocBuffer, int);
IS(PgReloadTime, int64); IS(SPI_processed, uint64); IS(PG_exception_stack, sigjmp_buf *); IS(GetFlushRecPtr, uint64 (uint32 *));
IS(SetParallelStartTimestamps, void (int64, int64)); IS(GetCurrentSubTransactionId, uint32 (void)); IS(AtEOXact_GUC, void (bool, int));
IS(RegisterSubXactCallback, void (void (*)(SubXactEvent, uint32, uint32, void *), void *)); IS(pq_getmessage, int (StringInfo, int));
IS(pq_buffer_remaining_data, ssize_t (void)); IS(pq_is_reading_msg, bool (void)); IS(ConditionalLockRelationOid, bool (uint32, int));
IS(pg_class_aclcheck, AclResult (uint32, uint32, uint64)); IS(SetUserIdAndSecContext, void (uint32, int));
IS(setup_parse_fixed_parameters, void (ParseState *, const uint32 *, int)); IS(DropPreparedStatement, void (const char *, bool));
IS(DirectFunctionCall1Coll, Datum (PGFunction, uint32, Datum)); IS(appendBinaryStringInfo, void (StringInfo, const void *, int));
IS(hash_search, void *(HTAB *, const void *, HASHACTION, bool *)); IS(hash_seq_init, void (HASH_SEQ_STATUS *, HTAB *));
CHECK(sizeof hash_get_num_entries(NULL) == sizeof (long));

VALUE(GUC_IS_NAME); FIELD(abi_parse_state, ParseState, p_sourcetext); IS(MemoryContextMemAllocated, size_t (MemoryContext, bool));
IS(IsAbortedTransactionBlockState, bool (void)); IS(load_external_function, void *(const char *, const char *, bool, void **));
VALUE(Anum_pg_proc_prosrc); VALUE(SECURITY_LOCAL_USERID_CHANGE);
IS(GetMockAuthenticationNonce, char *(void)); CHECK(MOCK_AUTH_NONCE_LEN >= 16);
#if PG_MAJORVERSION_NUM == 17
CHECK(ABI_COMPILED_AT(17) == sizeof (PLpgSQL_func_hashkey)); AT(FN_HASHKEY, PLpgSQL_function, fn_hashkey);
AT(FN_XMIN, PLpgSQL_function, fn_xmin);
#else
CHECK(ABI_COMPILED_AT(EXPECTED_MAJOR) == sizeof (CachedFunctionHashKey)); AT(FN_HASHKEY, CachedFunction, fn_hashkey);
AT(FN_XMIN, CachedFunction, fn_xmin);
#endif
#define CACHE(name, in_17, in_18) CHECK(EXPECTED_MAJOR > ABI_NEWEST_WITH_CACHES || name == (EXPECTED_MAJOR == 17 ? in_17 : in_18));
ABI_CACHES(CACHE)

/* state/commits.c, identity/activity.c, identity/databases.c */
FIELD(abi_drop_database, DropdbStmt, options); VALUE(DatabaseRelationId); VALUE(OAT_DROP); VALUE(OAT_POST_ALTER);
CHECK(ABI_WARNING == WARNING); IS(pg_detoast_datum_copy, struct varlena *(struct varlena *));
VALUE(XACT_FLAGS_ACQUIREDACCESSEXCLUSIVELOCK); VALUE(RESOURCE_RELEASE_LOCKS); VALUE(ROLE_PG_READ_ALL_STATS); IS(MyXactFlags, int);
IS(XactLastRecEnd, uint64); IS(RegisterResourceReleaseCallback, void (void (*)(ResourceReleasePhase, bool, bool, void *), void *));

/* identity/signals.c */
VALUE(ROLE_PG_SIGNAL_BACKEND); IS(GetUserId, uint32 (void)); IS(get_role_oid, uint32 (const char *, bool));
IS(superuser_arg, bool (uint32)); IS(has_privs_of_role, bool (uint32, uint32));

/* statements/basis.c, statements/literals.c */
#define ANALYSIS(field) CHECK(ABI_QUERY_LIST_AT(EXPECTED_MAJOR) + offsetof(struct abi_analysis, field) == offsetof(CachedPlanSource, field))
ANALYSIS(relationOids); ANALYSIS(invalItems); ANALYSIS(search_path); ANALYSIS(rewriteRoleId); ANALYSIS(rewriteRowSecurity);
ANALYSIS(dependsOnRLS); FIELD(abi_inval_item, PlanInvalItem, cacheId); FIELD(abi_inval_item, PlanInvalItem, hashValue);
FIELD(abi_search_path, SearchPathMatcher, schemas); FIELD(abi_search_path, SearchPathMatcher, addCatalog);
FIELD(abi_search_path, SearchPathMatcher, addTemp); CHECK(sizeof (struct abi_scan_key) >= sizeof (ScanKeyData));
VALUE(BTEqualStrategyNumber); VALUE(BTGreaterEqualStrategyNumber); VALUE(F_OIDEQ); VALUE(F_OIDGE); VALUE(PG_CATALOG_NAMESPACE);
IS(SharedInvalidMessageCounter, uint64); IS(row_security, bool); IS(GetSearchPathMatcher, SearchPathMatcher *(MemoryContext));
IS(get_relname_relid, uint32 (const char *, uint32)); IS(IndexGetRelation, uint32 (uint32, bool)); IS(table_open, Relation (uint32, int));
IS(get_attname, char *(uint32, int16, bool)); IS(get_attnum, int16 (uint32, const char *)); IS(table_close, void (Relation, int));
IS(ScanKeyInit, void (ScanKey, int16, uint16, uint32, Datum)); IS(systable_getnext, HeapTuple (SysScanDesc));
IS(systable_beginscan, SysScanDesc (Relation, uint32, bool, Snapshot, int, ScanKey)); IS(systable_endscan, void (SysScanDesc));
IS(LockRelationOid, void (uint32, int)); IS(AcceptInvalidationMessages, void (void)); IS(func_volatile, char (uint32));
SIZE(abi_parse_callback, ParseCallbackState); FIELD(abi_parse_callback, ParseCallbackState, pstate);
FIELD(abi_parse_callback, ParseCallbackState, errcallback); FIELD(abi_error_callback, ErrorContextCallback, callback);
FIELD(abi_error_callback, ErrorContextCallback, arg); IS(setup_parser_errposition_callback, void (ParseCallbackState *, ParseState *, int));

/* session_reads*.c */
FIELD(abi_permission, RTEPermissionInfo, selectedCols); VALUE(MinCommandIdAttributeNumber); VALUE(MaxCommandIdAttributeNumber);
VALUE(FirstLowInvalidHeapAttributeNumber); VALUE(NoMovementScanDirection); IS(GetCurrentReplayRecPtr, uint64 (uint32 *));
SIZE(abi_enum_entry, struct config_enum_entry); FIELD(abi_enum_entry, struct config_enum_entry, val);
FIELD(abi_permission, RTEPermissionInfo, relid); FIELD(abi_declare, DeclareCursorStmt, options); FIELD(abi_receiver, DestReceiver, mydest);
FIELD(abi_running_query, QueryDesc, dest); VALUE(CURSOR_OPT_HOLD); VALUE(DestRemote); VALUE(DestRemoteExecute); VALUE(OAT_FUNCTION_EXECUTE);
VALUE(PROCESS_UTILITY_TOPLEVEL); VALUE(FirstNormalObjectId); VALUE(FDW_HANDLEROID); IS(FirstSnapshotSet, bool); IS(XactReadOnly, bool);
IS(object_access_hook, void (*)(ObjectAccessType, uint32, uint32, int, void *)); IS(MyStartTimestamp, int64);
IS(ExecutorCheckPerms_hook, bool (*)(List *, List *, bool)); IS(GetXLogReplayRecPtr, uint64 (uint32 *)); IS(get_rel_relkind, char (uint32));
VALUE(USER_TIMEOUT); VALUE(PG_WAIT_LOCK); FIELD(abi_port, Port, sock); IS(my_wait_event_info, uint32 *);
IS(RegisterTimeout, TimeoutId (TimeoutId, void (*)(void))); IS(enable_timeout_every, void (TimeoutId, int64, int));
IS(disable_timeout, void (TimeoutId, bool)); IS(GetCurrentTimestamp, int64 (void));
IS(get_func_name, char *(uint32)); IS(get_func_rettype, uint32 (uint32));
IS(DefineCustomEnumVariable, void (const char *, const char *, const char *, int *, int, const struct config_enum_entry *, GucContext, int,
                                   GucEnumCheckHook, GucEnumAssignHook, GucShowHook));

/* Bit fields have no offset that a constant expression could name, and neither have the columns of a TupleDesc or an LSN's halves. */
int main(void)
{
    union { ItemIdData theirs; struct abi_item ours; } item = { .theirs = { .lp_off = 0x5432, .lp_flags = 1, .lp_len = 0x1234 } };
    static union { TupleDescData description; char bytes[1024]; } row = { .description.natts = 3 };
    static union { PageHeaderData theirs; struct abi_page ours; } page = { .ours = { .xlogid = 1, .xrecoff = 2 } };
    return item.ours.lp_off != 0x5432 || PageGetLSN((Page) &page) != 0x100000002
        || (char *) TupleDescAttr(&row.description, 2) != row.bytes + ABI_ATTRIBUTE_AT(EXPECTED_MAJOR, 3, 2);
}
#else
typedef int nothing_to_compare;
#endif
