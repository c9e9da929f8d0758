/* What binds a session to its backend. Session moves and pooling apply the same rules. */
#include "state.h"

_Bool allows_moves = 1, has_run_load;

/* Every name is qualified, operators too: the session chooses search_path. */
const char temporary_query[] =
    "SELECT 'temporary'::pg_catalog.text, NULL::pg_catalog.text FROM pg_catalog.pg_depend"
    " WHERE refclassid OPERATOR(pg_catalog.=) 'pg_catalog.pg_namespace'::pg_catalog.regclass::pg_catalog.oid"
    " AND refobjid OPERATOR(pg_catalog.=) pg_catalog.pg_my_temp_schema() LIMIT 1";

/* A SECURITY DEFINER function may have set what neither role of the session could set again. */
int can_set_again(const struct abi_setting *s)
{
    return s->context == ABI_PGC_USERSET || pg.pg_parameter_aclcheck(s->name, pg.GetAuthenticatedUserId(), ABI_ACL_SET) == ABI_ACLCHECK_OK
        || pg.pg_parameter_aclcheck(s->name, pg.GetOuterUserId(), ABI_ACL_SET) == ABI_ACLCHECK_OK;
}

int is_of_login(int source) { return source >= ABI_PGC_S_GLOBAL && source <= ABI_PGC_S_CLIENT; }

void add_plain_obstacles(struct abi_text *out)
{
    if (!allows_moves) add_line(out, 'x', "off");
    if (has_run_load) add_line(out, 'x', "library");
    if (*pg.replorigin_session_origin) add_line(out, 'x', "origin");
    if (pg.get_backup_status() != ABI_SESSION_BACKUP_NONE) add_line(out, 'x', "backup");
    add_memory_obstacles(out);
}
