/* What pgshim knows of logical decoding in PostgreSQL 17 to 19. tests/Redoubt.Shim.Tests/output_abi.c compares it with the headers. */
#ifndef PGSHIM_OUTPUT_ABI_H
#define PGSHIM_OUTPUT_ABI_H
#include <stdint.h>

/* utils/rel.h: the beginning of RelationData. */
struct abi_relation { uint64_t before[8]; void *rd_att; uint32_t rd_id; };

/* replication/reorderbuffer.h: ReorderBufferChange. */
struct abi_change { uint64_t lsn; int action; uint64_t between[4]; void *oldtuple; uint64_t rest[3]; };
#define ABI_REORDER_BUFFER_CHANGE_DELETE 2

/* replication/output_plugin.h: the beginning of OutputPluginCallbacks. */
struct abi_output_callbacks
{
    void *before[2];
    void (*change_cb)(void *context, void *transaction, struct abi_relation *, struct abi_change *);
    void (*truncate_cb)(void *context, void *transaction, int count, struct abi_relation **, struct abi_change *);
};

/* catalog/pg_publication.h: Publication, and its four PublicationActions. */
#define ABI_PUBLICATION_SIZE 32
#define ABI_PUBLICATION_NAME_AT 8
#define ABI_ALLTABLES_AT 16
#define ABI_PUBGENCOLS_TYPE_AT 20 /* since 18 */
#define ABI_PUBLISH_GENCOLS_STORED 's'
#define ABI_PUBACTIONS_AT(major) ((major) == 17 ? 18 : 24)
#define ABI_PUBACTIONS 4

#endif
