/* Compiles only if services/pgshim/base/output_abi.h and what stream_output.c looks up agree with PostgreSQL's headers. */
#include "abi.c"

#if __has_include("postgres.h")
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_publication.h"
#include "replication/logicalproto.h"
#include "replication/output_plugin.h"

#include "output_abi.h"

FIELD(abi_relation, RelationData, rd_att); FIELD(abi_relation, RelationData, rd_id); VALUE(REORDER_BUFFER_CHANGE_DELETE);
FIELD(abi_change, ReorderBufferChange, action); FIELD_AS(abi_change, oldtuple, ReorderBufferChange, data.tp.oldtuple);
SIZE(abi_change, ReorderBufferChange); FIELD(abi_output_callbacks, OutputPluginCallbacks, change_cb);
FIELD(abi_output_callbacks, OutputPluginCallbacks, truncate_cb);
CHECK(ABI_PUBLICATION_SIZE >= sizeof (Publication) && ABI_PUBLICATION_NAME_AT == offsetof(Publication, name));
CHECK(ABI_ALLTABLES_AT == offsetof(Publication, alltables) && ABI_PUBACTIONS == sizeof (PublicationActions));
CHECK(ABI_PUBACTIONS_AT(EXPECTED_MAJOR) == offsetof(Publication, pubactions));
#if PG_MAJORVERSION_NUM == 17
IS(logicalrep_write_rel, void (StringInfo, uint32, Relation, Bitmapset *));
#else
IS(logicalrep_write_rel, void (StringInfo, uint32, Relation, Bitmapset *, PublishGencolsType));
CHECK(ABI_PUBGENCOLS_TYPE_AT == offsetof(Publication, pubgencols_type)); VALUE(PUBLISH_GENCOLS_STORED);
#endif
IS(GetPublicationByName, Publication *(const char *, bool)); IS(get_partition_ancestors, List *(uint32));
IS(get_rel_relispartition, bool (uint32)); IS(get_rel_name, char *(uint32)); IS(get_rel_namespace, uint32 (uint32));
IS(get_namespace_name, char *(uint32)); IS(get_primary_key_attnos, Bitmapset *(uint32, bool, uint32 *));
IS(get_namespace_oid, uint32 (const char *, bool)); IS(get_relname_relid, uint32 (const char *, uint32));
IS(get_rel_relkind, char (uint32));
IS(heap_form_tuple, HeapTuple (TupleDesc, const Datum *, const bool *)); IS(InvalidateSystemCaches, void (void));
IS(appendBinaryStringInfo, void (StringInfo, const void *, int)); IS(list_free, void (List *));
IS(load_external_function, void *(const char *, const char *, bool, void **));
IS(CacheRegisterRelcacheCallback, void (void (*)(Datum, uint32), Datum));
#endif
