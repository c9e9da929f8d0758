/*
 * What pgshim knows of PostgreSQL 17 to 19: it is compiled without PostgreSQL's headers, once for all of them.
 * tests/Redoubt.Shim.Tests/abi.c compares every line with the real headers, and the server checks what it can at start (checks.h).
 */
#ifndef PGSHIM_POSTGRES_ABI_H
#define PGSHIM_POSTGRES_ABI_H
#include <stddef.h>
#include <stdint.h>

#define ABI_OLDEST_MAJOR 17
#define ABI_NEWEST_MAJOR 19
#define ABI_BLCKSZ 8192
#define ABI_RELSEG_SIZE 131072

/* storage/relfilelocator.h, common/relpath.h, storage/buf_internals.h. A BufferTag is a locator, a fork and a block. */
struct abi_locator { uint32_t spcOid, dbOid, relNumber; };
struct abi_tag { struct abi_locator rlocator; int forknum; uint32_t blkno; };
#define ABI_MAIN_FORKNUM 0
#define ABI_VISIBILITYMAP_FORKNUM 2
#define ABI_INIT_FORKNUM 3
#define ABI_INVALID_PROC_NUMBER (-1)

/* storage/buf_internals.h: BufferDescPadded. Since PostgreSQL 19 the state has 64 bits, and "state" is the lower half. */
struct abi_buffer { struct abi_tag tag; int buf_id; uint32_t state; char rest[36]; };
#define ABI_BM_VALID (1u << 24)
#define ABI_BUF_STATE_GET_USAGECOUNT(state) ((state) >> 18 & 15)

/* replication/walsender_private.h. replication/slot.c: ReplicationSlotOnDisk, whose version changes with its layout. */
struct abi_walsender { int pid, state; };
#define ABI_WALSNDSTATE_STOPPING 4
struct abi_slot_file { uint32_t magic, checksum, version, length; char name[64]; uint32_t database; int persistency; };
#define ABI_SLOT_MAGIC 0x1051CA1
#define ABI_SLOT_VERSION 5
#define ABI_RS_PERSISTENT 0
#define ABI_RS_TEMPORARY 2
#define ABI_RS_INVAL_WAL_REMOVED 1

/* access/rmgrlist.h, catalog/pg_control.h, access/xlog.h. */
#define ABI_RM_XLOG_ID 0
#define ABI_XLOG_NOOP 0x20
#define ABI_XLOG_MARK_UNIMPORTANT 2

/* access/xlog_internal.h: XLogPageHeaderData. */
struct abi_wal_page { uint16_t xlp_magic, xlp_info; uint32_t xlp_tli; uint64_t xlp_pageaddr; uint32_t xlp_rem_len; };
#define ABI_XLP_FIRST_IS_CONTRECORD 1
#define ABI_XLP_LONG_HEADER 2
#define ABI_LONG_PAGE_HEADER 40

/* access/xlogreader.h: DecodedBkpBlock, DecodedXLogRecord, and the beginning of XLogReaderState. */
struct abi_block
{
    _Bool in_use;
    struct abi_tag tag;
    int prefetch_buffer;
    uint8_t flags;
    _Bool has_image;
    uint64_t rest[4];
};
#define ABI_BKPBLOCK_WILL_INIT 0x40
#define ABI_MAX_BLOCKS 5 /* of the records that are skipped; PostgreSQL allocates only up to max_block_id */

struct abi_record
{
    uint64_t before[4];
    uint64_t next_lsn;
    uint32_t xl_tot_len, xl_xid;
    uint64_t xl_prev;
    uint8_t xl_info, xl_rmid;
    uint32_t between[3];
    uint8_t *main_data;
    uint32_t main_data_len;
    int max_block_id;
    struct abi_block blocks[ABI_MAX_BLOCKS];
};

struct abi_reader
{
    uint64_t before[6];
    uint64_t EndRecPtr;
    uint64_t between[6];
    struct abi_record *record;
};

/* access/xlog_internal.h: RmgrData. access/rmgrlist.h. */
struct abi_rmgr
{
    const char *rm_name;
    void (*rm_redo)(struct abi_reader *), *rm_desc;
    const char *(*rm_identify)(uint8_t info);
    void *rest[4];
};
#define ABI_RM_HEAP2_ID 9
#define ABI_RM_HEAP_ID 10
#define ABI_RM_BTREE_ID 11

/* storage/lwlock.h: LWLockPadded. utils/wait_event.h. */
struct abi_lock { uint16_t tranche; char rest[126]; };
#define ABI_LW_EXCLUSIVE 0
#define ABI_LW_SHARED 1
#define ABI_NUM_BUFFER_PARTITIONS 128
#define ABI_PG_WAIT_LWLOCK 0x01000000U

/* access/transam/xlog.c: the middle of XLogCtlData, which no header has (overlap.c checks it). pg_config_manual.h. storage/shmem.h. */
struct abi_wal_positions { uint64_t logInsertResult, logWriteResult, logFlushResult, InitializedUpTo; void *pages[2]; int XLogCacheBlck; };
#define ABI_WAL_POSITIONS_AT(major) ((major) < 19 ? 264 : 256)
#define ABI_DEFAULT_XLOG_SEG_SIZE 16777216
#define ABI_SHMEM_ATTACH_UNKNOWN_SIZE ((size_t) -1) /* since 19 */

/* utils/backend_status.h: the start of PgBackendStatus. */
struct abi_backend_status { int st_changecount, st_procpid; };

/* access/xlogutils.h, storage/bufmgr.h. */
#define ABI_STANDBY_SNAPSHOT_PENDING 2
#define ABI_BLK_NEEDS_REDO 0
#define ABI_RBM_NORMAL 0
#define ABI_RBM_ZERO_AND_LOCK 1
#define ABI_RBM_ZERO_ON_ERROR 3
#define ABI_BAS_BULKREAD 1
#define ABI_BUFFER_LOCK_UNLOCK 0

/* storage/bufpage.h, storage/itemid.h, access/htup_details.h. */
struct abi_item { unsigned lp_off : 15, lp_flags : 2, lp_len : 15; };
struct abi_page
{
    uint32_t xlogid, xrecoff;
    uint16_t pd_checksum, pd_flags, pd_lower, pd_upper, pd_special, between[3];
    struct abi_item pd_linp[];
};
struct abi_tuple { uint32_t t_xmin, t_xmax, t_cid; uint16_t bi_hi, bi_lo, ip_posid, t_infomask2, t_infomask; };
#define ABI_PD_ALL_VISIBLE 0x0004
#define ABI_LP_NORMAL 1
#define ABI_SpecTokenOffsetNumber 0xfffe
#define ABI_HEAP_COMBOCID 0x0020
#define ABI_HEAP_XMAX_LOCK_ONLY 0x0080
#define ABI_HEAP_XMIN_FROZEN 0x0300
#define ABI_HEAP_XMAX_COMMITTED 0x0400
#define ABI_HEAP_XMAX_INVALID 0x0800
#define ABI_HEAP_XMAX_IS_MULTI 0x1000
#define ABI_MAX_BT_CYCLE_ID 0xFF7F

/* access/htup_details.h, access/nbtree.h, commands/sequence.h. SEQ_MAGIC is in commands/sequence.c. */
#define ABI_T_HOFF_AT 22
#define ABI_BTREE_MAGIC 0x053162
#define ABI_LOG_CNT_AT 8
#define ABI_SEQ_MAGIC 0x1717

/* access/visibilitymapdefs.h. */
#define ABI_VISIBILITYMAP_ALL_VISIBLE 0x01
#define ABI_VISIBILITYMAP_ALL_FROZEN 0x02
#define ABI_VISIBILITYMAP_VALID_BITS 0x03
#define ABI_VISIBILITYMAP_XLOG_CATALOG_REL 0x04 /* before 19 */

/* access/heapam_xlog.h. */
#define ABI_XLOG_HEAP_OPMASK 0x70
#define ABI_XLOG_HEAP_INIT_PAGE 0x80
#define ABI_XLOG_HEAP_INSERT 0x00
#define ABI_XLOG_HEAP_DELETE 0x10
#define ABI_XLOG_HEAP_UPDATE 0x20
#define ABI_XLOG_HEAP_HOT_UPDATE 0x40
#define ABI_XLOG_HEAP_CONFIRM 0x50
#define ABI_XLOG_HEAP_LOCK 0x60
#define ABI_XLOG_HEAP2_PRUNE_ON_ACCESS 0x10
#define ABI_XLOG_HEAP2_PRUNE_VACUUM_SCAN 0x20
#define ABI_XLOG_HEAP2_PRUNE_VACUUM_CLEANUP 0x30
#define ABI_XLOG_HEAP2_VISIBLE 0x40 /* before 19 */
#define ABI_XLOG_HEAP2_MULTI_INSERT 0x50
#define ABI_XLOG_HEAP2_LOCK_UPDATED 0x60
#define ABI_XLH_INSERT_ALL_VISIBLE_CLEARED 0x01
#define ABI_XLH_INSERT_ALL_FROZEN_SET 0x20
#define ABI_XLH_DELETE_ALL_VISIBLE_CLEARED 0x01
#define ABI_XLH_UPDATE_OLD_ALL_VISIBLE_CLEARED 0x01
#define ABI_XLH_UPDATE_NEW_ALL_VISIBLE_CLEARED 0x02
#define ABI_XLH_LOCK_ALL_FROZEN_CLEARED 0x01
#define ABI_XLHP_IS_CATALOG_REL 0x02
#define ABI_XLHP_HAS_CONFLICT_HORIZON 0x08
#define ABI_XLHP_VM_ALL_VISIBLE 0x100 /* since 19 */
#define ABI_XLHP_VM_ALL_FROZEN 0x200

struct abi_heap_insert { uint16_t offnum; uint8_t flags; };
struct abi_heap_multi_insert { uint8_t flags; };
struct abi_heap_delete { uint32_t xmax; uint16_t offnum; uint8_t infobits_set, flags; }; /* also xl_heap_lock, xl_heap_lock_updated */
struct abi_heap_update { uint32_t old_xmax; uint16_t old_offnum; uint8_t old_infobits_set, flags; uint32_t new_xmax; uint16_t new_offnum; };
struct abi_heap_prune { union { struct { uint8_t reason, flags_before_19; }; uint16_t flags; }; uint8_t horizon[4]; };
struct abi_heap_visible { uint32_t snapshotConflictHorizon; uint8_t flags; };

/* access/nbtxlog.h. */
#define ABI_XLOG_BTREE_INSERT_LEAF 0x00
#define ABI_XLOG_BTREE_INSERT_UPPER 0x10
#define ABI_XLOG_BTREE_INSERT_META 0x20
#define ABI_XLOG_BTREE_SPLIT_L 0x30
#define ABI_XLOG_BTREE_SPLIT_R 0x40
#define ABI_XLOG_BTREE_INSERT_POST 0x50
#define ABI_XLOG_BTREE_DEDUP 0x60
#define ABI_XLOG_BTREE_DELETE 0x70
#define ABI_XLOG_BTREE_UNLINK_PAGE 0x80
#define ABI_XLOG_BTREE_UNLINK_PAGE_META 0x90
#define ABI_XLOG_BTREE_NEWROOT 0xA0
#define ABI_XLOG_BTREE_MARK_PAGE_HALFDEAD 0xB0
#define ABI_XLOG_BTREE_VACUUM 0xC0

struct abi_btree_delete { uint32_t snapshotConflictHorizon; uint16_t ndeleted, nupdated; _Bool isCatalogRel; };

/* utils/elog.h. */
#define ABI_LOG 15

/* utils/guc_tables.h: the beginning of config_generic, and what config_bool, config_int and the others add to it. utils/guc.h. */
struct abi_setting
{
    const char *name;
    int context;
    uint64_t before[2];
    int flags, vartype, status, source, reset_source;
};
struct abi_value
{
    void *variable;
    union { _Bool flag; int number; double real; const char *text; } boot_val;
    double min, max; /* from here on, only of config_real */
    _Bool (*check_hook)(double *value, void **extra, int source);
};
#define ABI_VALUE_AT(major) ((major) < 19 ? 144 : 152)
#define ABI_NONDEF_LINK_AT(major) ((major) < 19 ? 88 : 96)
#define ABI_PGC_BOOL 0
#define ABI_PGC_INT 1
#define ABI_PGC_REAL 2
#define ABI_PGC_STRING 3
#define ABI_PGC_ENUM 4
#define ABI_PGC_INTERNAL 0
#define ABI_PGC_BACKEND 4
#define ABI_PGC_SUSET 5
#define ABI_PGC_USERSET 6
#define ABI_PGC_S_DEFAULT 0
#define ABI_PGC_S_GLOBAL 5
#define ABI_PGC_S_CLIENT 9
#define ABI_PGC_S_OVERRIDE 10
#define ABI_PGC_S_TEST 12
#define ABI_PGC_S_SESSION 13
#define ABI_GUC_NO_SHOW_ALL 0x04
#define ABI_GUC_NO_RESET 0x08
#define ABI_GUC_NO_RESET_ALL 0x10
#define ABI_GUC_REPORT 0x40
#define ABI_GUC_NOT_IN_SAMPLE 0x80
#define ABI_GUC_DISALLOW_IN_FILE 0x100
#define ABI_GUC_CUSTOM_PLACEHOLDER 0x200
#define ABI_GUC_SUPERUSER_ONLY 0x400
#define ABI_GUC_IS_NAME 0x800
#define ABI_GUC_ACTION_SET 0
#define ABI_GUC_ACTION_SAVE 2

/* nodes/parsenodes.h: the beginning of Query, RawStmt, PrepareStmt. utils/acl.h. parser/parse_node.h: p_coerce_param_hook in ParseState. */
struct abi_query { int type, commandType; };
struct abi_raw_statement { int type; void *stmt; int stmt_location, stmt_len; };
struct abi_prepare_statement { uint64_t before[3]; void *query; };
#define ABI_UTILITY_STMT_AT(major) ((major) == 17 ? 120 : (major) == 18 ? 144 : 160)
#define ABI_CURSOR_OPT_PARALLEL_OK 0x0800
#define ABI_CMD_UTILITY 6
#define ABI_ACL_SELECT (1 << 1)
#define ABI_ACL_USAGE (1 << 8)
#define ABI_ACL_SET (1 << 12)
#define ABI_ACLCHECK_OK 0
#define ABI_COERCE_PARAM_HOOK_AT(major) ((major) == 18 ? 216 : 208)

/* utils/plancache.h: the beginning of CachedPlanSource, and the offsets of later members. commands/prepare.h. */
struct abi_plan_source { int magic; struct abi_raw_statement *raw_parse_tree; };
#define ABI_QUERY_STRING_AT(major) ((major) == 17 ? 16 : 24)
#define ABI_PARAM_TYPES_AT(major) ((major) == 17 ? 32 : 40)
#define ABI_NUM_PARAMS_AT(major) ((major) == 17 ? 40 : 48)
#define ABI_FIXED_RESULT_AT(major) ((major) == 17 ? 68 : 92)
#define ABI_RESULT_DESC_AT(major) ((major) == 17 ? 72 : 96)
#define ABI_CONTEXT_AT(major) ((major) == 17 ? 80 : 104)
#define ABI_IS_VALID_AT(major) ((major) == 17 ? 147 : 171)
#define ABI_NODE_AT(major) ((major) == 17 ? 152 : 176)
#define ABI_COMMAND_TAG_AT(major) (ABI_QUERY_STRING_AT(major) + 8)
#define ABI_PARSER_SETUP_AT(major) (ABI_NUM_PARAMS_AT(major) + 8)
#define ABI_PARSER_SETUP_ARG_AT(major) (ABI_NUM_PARAMS_AT(major) + 16)
#define ABI_QUERY_LIST_AT(major) (ABI_CONTEXT_AT(major) + 8)
#define ABI_CACHEDPLANSOURCE_MAGIC 195726186
struct abi_prepared { char stmt_name[64]; struct abi_plan_source *plansource; _Bool from_sql; int64_t prepare_time; };

/* utils/plancache.h: CachedPlanSource from query_list on. nodes/plannodes.h: PlanInvalItem. catalog/namespace.h: SearchPathMatcher. */
struct abi_analysis
{
    struct abi_list *query_list, *relationOids, *invalItems;
    struct abi_search_path *search_path;
    void *query_context;
    uint32_t rewriteRoleId;
    _Bool rewriteRowSecurity, dependsOnRLS;
};
struct abi_inval_item { int type, cacheId; uint32_t hashValue; };
struct abi_search_path { struct abi_list *schemas; _Bool addCatalog, addTemp; };

/* access/skey.h: ScanKeyData is at most this large. access/stratnum.h, utils/fmgroids.h, catalog/pg_namespace.h. */
struct abi_scan_key { uint64_t opaque[16]; };
#define ABI_BTEqualStrategyNumber 3
#define ABI_BTGreaterEqualStrategyNumber 4
#define ABI_F_OIDEQ 184
#define ABI_F_OIDGE 1639
#define ABI_PG_CATALOG_NAMESPACE 11

/* utils/elog.h: ErrorContextCallback. parser/parse_node.h: ParseCallbackState. */
struct abi_error_callback { void *previous, (*callback)(void *argument), *arg; };
struct abi_parse_callback { struct abi_parse_state *pstate; int location; struct abi_error_callback errcallback; };

/* executor/spi.h: the beginning of SPITupleTable. lib/stringinfo.h. */
struct abi_rows { void *tupdesc, **vals; uint64_t numvals; };
#define ABI_SPI_OK_SELECT 5
struct abi_text { char *data; int len, rest[2]; };

/* nodes/pg_list.h, lib/ilist.h. */
struct abi_list { int type, length, max_length; void **elements; };
struct abi_node { struct abi_node *prev, *next; };

/* access/tupdesc.h: a TupleDesc begins with its number of columns. catalog/pg_attribute.h. */
#define ABI_ATTRIBUTE_AT(major, count, i) \
    ((major) == 17 ? 24 + 104 * (i) : ((major) == 18 ? 24 + 16 * (count) : 32 + 8 * (count)) + 100 * (i))
#define ABI_ATTNAME_AT 4
#define ABI_ATTTYPID_AT(major) 68
#define ABI_ATTTYPMOD_AT(major) ((major) == 17 ? 80 : 76)
#define ABI_ATTCOLLATION_AT(major) ((major) == 17 ? 100 : 96)
#define ABI_NAMEDATALEN 64
#define ABI_MAX_TUPLE_ATTRIBUTES 1664

/* fmgr.h, utils/fmgrtab.h, funcapi.h, nodes/execnodes.h: a call, and how it returns a set. */
struct abi_function_info { void *fn_addr; uint32_t fn_oid, between[3]; void *fn_extra; };
struct abi_call_context { uint64_t before[5]; void *tuple_desc; };
struct abi_set_result { uint64_t before[5]; void *setResult, *setDesc; };
struct abi_call
{
    struct abi_function_info *flinfo;
    void *context;
    struct abi_set_result *resultinfo;
    uint32_t fncollation;
    _Bool isnull;
    short nargs;
    struct { uintptr_t value; _Bool isnull; } args[];
};
typedef uintptr_t (*abi_function)(struct abi_call *);
struct abi_builtin { uint32_t foid; const char *funcName; abi_function func; };

/* access/htup.h, executor/tuptable.h, utils/array.h: an array of int4 without nulls, with one dimension or none. */
struct abi_heap_tuple { uint32_t t_len, between[3]; void *t_data; };
struct abi_slot { uint64_t before[3]; uintptr_t *tts_values; _Bool *tts_isnull; };
struct abi_int_array { int32_t vl_len_, ndim, dataoffset, elemtype, length, lower_bound, values[]; };

/* libpq/libpq.h. */
struct abi_comm_methods
{
    void *before;
    int (*flush)(void);
    void *between[2];
    int (*putmessage)(char type, const char *body, size_t length);
    void (*putmessage_noblock)(char type, const char *body, size_t length);
};

/* nodes/memnodes.h, utils/palloc.h, utils/hsearch.h. HASHCTL and HASH_SEQ_STATUS are at most this large. */
struct abi_callback { void (*func)(void *argument); void *arg; struct abi_callback *next; };
struct abi_context
{
    uint64_t before[4];
    struct abi_context *firstchild, *prevchild, *nextchild;
    const char *name, *ident;
    struct abi_callback *reset_cbs;
};
struct abi_scan { uint64_t opaque[8]; };
struct abi_table_options { uint64_t opaque[16]; };
#define ABI_KEYSIZE_AT(major) ((major) < 19 ? 32 : 8)
#define ABI_ENTRYSIZE_AT(major) (ABI_KEYSIZE_AT(major) + 8)
#define ABI_HASH_ELEM 0x08
#define ABI_HASH_BLOBS 0x20
#define ABI_HASH_FIND 0
#define ABI_HASH_ENTER 1
#define ABI_HASH_REMOVE 2

/* utils/hash/dynahash.c: the beginning of HTAB, which no header has. parser/parse_node.h: the beginning of ParseState. */
struct abi_table { void *before[2]; uint32_t (*hash)(const void *key, size_t size); };
struct abi_parse_state { void *before; const char *p_sourcetext; };

/* plpgsql.h, and since 18 utils/funccache.h: an entry of the table of compiled functions is a key and a pointer to the function. */
#define ABI_COMPILED_AT(major) ((major) == 17 ? 416 : 440)
#define ABI_FN_HASHKEY_AT(major) ((major) == 17 ? 32 : 0)
#define ABI_FN_XMIN_AT(major) ((major) == 17 ? 12 : 8)

/* catalog/syscache_ids.h of 17 and 18: the catalogs that decide what a text means, or how it runs. */
#define ABI_CACHES(F) \
    F(AMPROCNUM, 5, 5) F(ATTNUM, 7, 7) F(AUTHMEMMEMROLE, 8, 8) F(AUTHOID, 11, 11) F(CASTSOURCETARGET, 12, 12) F(CLAOID, 14, 14) \
    F(COLLOID, 16, 16) F(CONSTROID, 19, 19) F(DATABASEOID, 21, 21) F(ENUMOID, 23, 23) F(NAMESPACEOID, 36, 38) F(OPEROID, 38, 40) \
    F(PROCOID, 45, 47) F(RELOID, 55, 57) F(TSCONFIGMAP, 70, 72) F(TSCONFIGOID, 72, 74) F(TSDICTOID, 74, 76) F(TYPEOID, 80, 82) \
    F(USERMAPPINGOID, 81, 83)
#define ABI_NEWEST_WITH_CACHES 18

/* nodes/parsenodes.h: DropdbStmt, whose only option is FORCE. catalog/pg_database.h, miscadmin.h. */
struct abi_drop_database { uint64_t before[3]; void *options; };
#define ABI_DatabaseRelationId 1262
#define ABI_SECURITY_LOCAL_USERID_CHANGE 1

/* nodes/parsenodes.h: CreatedbStmt, and the beginning of DefElem. catalog/pg_tablespace.h. */
struct abi_create_database { int type; const char *dbname; struct abi_list *options; };
struct abi_option { uint64_t before[2]; const char *defname; void *arg; };
#define ABI_DEFAULTTABLESPACE_OID 1663

/* access/sysattr.h. */
#define ABI_MinCommandIdAttributeNumber (-3)
#define ABI_MaxCommandIdAttributeNumber (-5)
#define ABI_FirstLowInvalidHeapAttributeNumber (-7)

/* commands/sequence.c: SeqTableData, which no header has. nodes/plannodes.h, nodes/parsenodes.h: NotifyStmt. */
struct abi_sequence { uint32_t relid, filenumber, lxid; _Bool last_valid; int64_t last, cached, increment; };
struct abi_notify { int type; char *conditionname, *payload; };

/* utils/guc.h. nodes/parsenodes.h: the beginning of RTEPermissionInfo and DeclareCursorStmt. executor/execdesc.h, tcop/dest.h. */
struct abi_enum_entry { const char *name; int val; _Bool hidden; };
struct abi_permission { int type; uint32_t relid; uint64_t between[3]; void *selectedCols; };
struct abi_declare { uint64_t before[2]; int options; };
struct abi_receiver { void *before[4]; int mydest; };
struct abi_running_query { uint64_t before[5]; struct abi_receiver *dest; };
#define ABI_CURSOR_OPT_HOLD 0x0020
#define ABI_NoMovementScanDirection 0
#define ABI_DestRemote 2
#define ABI_DestRemoteExecute 3

/* utils/timeout.h, utils/wait_event.h. libpq/libpq-be.h: the beginning of Port. */
#define ABI_USER_TIMEOUT 13
#define ABI_PG_WAIT_LOCK 0x03000000U
struct abi_port { int sock; };

/* catalog/objectaccess.h, tcop/utility.h, access/transam.h, catalog/pg_type.h. */
#define ABI_OAT_DROP 1
#define ABI_OAT_POST_ALTER 2
#define ABI_OAT_FUNCTION_EXECUTE 4
#define ABI_PROCESS_UTILITY_TOPLEVEL 0
#define ABI_FirstNormalObjectId 16384
#define ABI_FDW_HANDLEROID 3115

/* utils/syscache.h, and catalog/: pg_proc.h, pg_language.h, pg_type.h, pg_control.h. */
#define ABI_PROCOID(major) ((major) == 17 ? 45 : 47)
#define ABI_Anum_pg_proc_prolang 5
#define ABI_Anum_pg_proc_provolatile 15
#define ABI_Anum_pg_proc_proparallel 16
#define ABI_Anum_pg_proc_prorettype 19
#define ABI_Anum_pg_proc_prosrc 26
#define ABI_Anum_pg_proc_probin 27
#define ABI_FHET_START 0
#define ABI_PROGRESS_WAITFOR_CURRENT_PID 5
#define ABI_INTERNALlanguageId 12
#define ABI_ClanguageId 13
#define ABI_SQLlanguageId 14
#define ABI_UNKNOWNOID 705
#define ABI_INTERNALOID 2281
#define ABI_TABLE_AM_HANDLEROID 269
#define ABI_INDEX_AM_HANDLEROID 325
#define ABI_TSM_HANDLEROID 3310
struct abi_control_file { uint32_t before[3], catalog_version_no; int state; };
#define ABI_DB_SHUTDOWNED 1
#define ABI_DB_IN_PRODUCTION 6

/* utils/elog.h, access/xact.h, access/xlog.h, storage/lockdefs.h. */
#define ABI_WARNING 19
#define ABI_ERROR 21
#define ABI_FATAL 22
#define ABI_XACT_EVENT_COMMIT 0
#define ABI_XACT_EVENT_PRE_COMMIT 5
#define ABI_XACT_EVENT_PRE_PREPARE 7
#define ABI_SESSION_BACKUP_NONE 0
#define ABI_AccessShareLock 1
#define ABI_RowExclusiveLock 3
#define ABI_XACT_EVENT_ABORT 2
#define ABI_SUBXACT_EVENT_ABORT_SUB 2
#define ABI_XACT_READ_COMMITTED 1
#define ABI_BOOTSTRAP_SUPERUSERID 10
#define ABI_ROLE_PG_SIGNAL_BACKEND 4200
#define ABI_ROLE_PG_READ_ALL_STATS 3375
#define ABI_XACT_FLAGS_ACQUIREDACCESSEXCLUSIVELOCK 2
#define ABI_RESOURCE_RELEASE_LOCKS 2

/* access/rmgr.h, xlogrecord.h, xloginsert.h and xact.h; catalog/pg_control.h; utils/errcodes.h. */
#define ABI_RM_MIN_CUSTOM_ID 128
#define ABI_XLR_MAX_BLOCK_ID 32
#define ABI_REGBUF_FORCE_IMAGE 0x01
#define ABI_REGBUF_STANDARD 0x08
#define ABI_XACT_EVENT_PARALLEL_PRE_COMMIT 6
#define ABI_XLOG_FPI 0xB0
#define ABI_ERRCODE_FEATURE_NOT_SUPPORTED 1088

#endif
