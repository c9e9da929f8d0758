using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Checks;

/// <summary>Checks one database of the source: the user's rights, and objects that replication does not carry.</summary>
internal static class DatabaseChecks
{
    private const string Table = "format('%I.%I', nspname, relname)", Me = "quote_ident(current_user)";

    private const string Privileged = "(SELECT rolsuper OR rolbypassrls FROM pg_roles WHERE rolname = current_user)";

    /// <summary>The relations whose rows or values are read: the user's, and those that extensions have marked for dumps.</summary>
    private const string Copied = $"""
        relkind IN ('r', 'p', 'S')
          AND ({Scope.UserRelation} OR c.oid IN (SELECT unnest(extconfig) FROM pg_extension) AND NOT {Scope.Skipped})
        """;

    /// <summary>Each statement selects a problem and its fix.</summary>
    private static readonly (Severity Severity, string Code, string Sql)[] Rules =
    [
        (Severity.Blocker, "database-owner", $"""
            SELECT format('User %s does not own the database, so it cannot publish it or lock writers out at the cutover.', {Me}),
              'Leave it out by naming the other databases, or run as a superuser: ' || CASE WHEN rolsuper
                THEN format('ALTER DATABASE %I OWNER TO %s;', datname, {Me}) ELSE format('GRANT %I TO %s;', rolname, {Me}) END
            FROM pg_database JOIN pg_roles r ON r.oid = datdba WHERE datname = current_database() AND NOT pg_has_role(datdba, 'USAGE')
            """),
        (Severity.Blocker, "fenced", $"""
            SELECT 'An earlier cutover has fenced it, so another server may have later commits.',
              'Move that server''s database instead, or open this one with the statements in the status of that import or export.'
            FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
            WHERE datname = current_database() AND '{LoginFence.Setting}' = ANY (setconfig)
            """),
        (Severity.Blocker, "create-right", $"""
            SELECT format('User %s may not create a publication.', {Me}), format('Run: GRANT CREATE ON DATABASE %I TO %s;', datname, {Me})
            FROM pg_database WHERE datname = current_database() AND pg_has_role(datdba, 'USAGE')
              AND NOT has_database_privilege(oid, 'CREATE')
            """),
        (Severity.Blocker, "table-owner", $"""
            SELECT format('Only their owner %I can publish %s.', rolname,
                CASE count(*) WHEN 1 THEN 'table ' ELSE count(*) || ' tables, such as ' END || min({Table})),
              CASE WHEN rolsuper THEN format('Connect as a superuser, or run as one: %s',
                  string_agg(format('ALTER TABLE %s OWNER TO %s;', {Table}, {Me}), ' ' ORDER BY nspname, relname))
                ELSE format('Run: GRANT %I TO %s;', rolname, {Me}) END
            FROM {Scope.Relations} JOIN pg_roles r ON r.oid = relowner
            WHERE {Scope.ReplicatedTable} AND NOT pg_has_role(relowner, 'USAGE') GROUP BY rolname, rolsuper ORDER BY 1
            """),
        (Severity.Blocker, "read-right", $"""
            SELECT format('User %s cannot read everything in schema %I, such as %I.', {Me}, nspname, min(relname)),
              format('Run as a superuser: GRANT pg_read_all_data TO %s;', {Me})
            FROM {Scope.Relations} WHERE {Copied} AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'))
            GROUP BY nspname ORDER BY 1
            """),
        (Severity.Blocker, "row-security", $"""
            SELECT format('Row security on table %s would hide rows from user %s.', {Table}, {Me}),
              format('Run as a superuser: ALTER ROLE %s BYPASSRLS;', {Me})
            FROM {Scope.Relations} WHERE relkind = 'r' AND {Copied} AND relrowsecurity AND NOT {Privileged}
              AND (relforcerowsecurity OR NOT pg_has_role(relowner, 'USAGE')) ORDER BY 1
            """),
        (Severity.Blocker, "large-object-right", $"""
            SELECT format('User %s cannot read %s of the large objects of %I, such as %s.', {Me}, count(*), rolname, min(l.oid)),
              CASE WHEN rolsuper THEN 'Connect as a superuser, or grant SELECT on each of them.'
                ELSE format('Run: GRANT %I TO %s;', rolname, {Me}) END
            FROM pg_largeobject_metadata l JOIN pg_roles r ON r.oid = lomowner
            WHERE NOT current_setting('is_superuser')::bool AND NOT current_setting('lo_compat_privileges')::bool AND NOT EXISTS (
              SELECT FROM aclexplode(coalesce(lomacl, acldefault('L', lomowner)))
              WHERE privilege_type = 'SELECT' AND CASE grantee WHEN 0 THEN true ELSE pg_has_role(grantee, 'USAGE') END)
            GROUP BY rolname, rolsuper ORDER BY 1
            """),
        (Severity.ReverseBlocker, "large-object-owner", $"""
            SELECT format('User %s cannot replace %s of the large objects of %I, such as %s.', {Me}, count(*), rolname, min(l.oid)),
              CASE WHEN rolsuper THEN format('Connect as a superuser, or run ALTER LARGE OBJECT … OWNER TO %s for each of them.', {Me})
                ELSE format('Run: GRANT %I TO %s;', rolname, {Me}) END
            FROM pg_largeobject_metadata l JOIN pg_roles r ON r.oid = lomowner
            WHERE NOT pg_has_role(lomowner, 'USAGE') GROUP BY rolname, rolsuper ORDER BY 1
            """),
        (Severity.Blocker, "hash-partition", $"""
            WITH RECURSIVE hashed_by_oid (type) AS (
              SELECT oid FROM pg_type WHERE typtype = 'e'
              UNION SELECT t.oid FROM pg_type t JOIN hashed_by_oid ON type IN (typbasetype, typelem))
            SELECT format('Table %s is partitioned by the hash of an enum, which differs between servers.', {Table}),
              'Partition it by list, or by the hash of another column.'
            FROM {Scope.Relations} JOIN pg_partitioned_table ON partrelid = c.oid WHERE partstrat = 'h' AND {Scope.UserRelation} AND (
              EXISTS (SELECT FROM pg_attribute JOIN hashed_by_oid ON type = atttypid WHERE attrelid = c.oid AND attnum = ANY (partattrs))
              OR EXISTS (SELECT FROM pg_opclass WHERE oid = ANY (partclass) AND opcintype = 'anyenum'::regtype)) ORDER BY 1
            """),
        (Severity.ReverseBlocker, "skipped-reference", $"""
            SELECT format('Table %s is left out, and deletes from %s would break its foreign key.', {Table}, confrelid::regclass),
              format('Run: ALTER TABLE %s DROP CONSTRAINT %I;', {Table}, conname)
            FROM {Scope.Relations} JOIN pg_constraint ON conrelid = c.oid AND contype = 'f'
            WHERE {Scope.Skipped} AND confrelid IN (SELECT c.oid FROM {Scope.Relations} WHERE {Scope.UserRelation}) ORDER BY 1
            """),
        (Severity.Blocker, "extension-storage", """
            SELECT format('Extension %I keeps rows where logical replication cannot follow them.', extname),
              'Move this database with the extension''s own tools, and leave it out here.'
            FROM pg_extension WHERE extname IN ('timescaledb', 'citus')
            """),
        (Severity.Warning, "extension-table", $"""
            SELECT format('Extension %I owns %s, whose rows it does not mark for dumps, so they are not copied.', extname,
                CASE count(*) WHEN 1 THEN 'table ' ELSE count(*) || ' tables, such as ' END || min({Table})),
              format('If a table was added to it later and holds your data, release that with ALTER EXTENSION %I DROP TABLE.',
                extname)
            FROM {Scope.Relations} JOIN pg_depend ON classid = c.tableoid AND objid = c.oid AND deptype = 'e'
              JOIN pg_extension x ON x.oid = refobjid
            WHERE relkind = 'r' AND (c.oid = ANY (extconfig)) IS NOT TRUE GROUP BY extname ORDER BY 1
            """),
        (Severity.Warning, "pause", $"""
            SELECT format('%s take %s, and are copied while writes are paused.', what, pg_size_pretty(bytes)),
              'Plan for a longer pause at the cutover, or delete what you do not need.'
            FROM (SELECT 'Unlogged tables', sum(relpages::int8) * 8192 FROM {Scope.Relations}
                WHERE relkind = 'r' AND relpersistence = 'u' AND {Scope.UserRelation}
              UNION ALL SELECT 'Large objects', pg_relation_size('pg_largeobject')) sizes (what, bytes) WHERE bytes > 32 * 1024 * 1024
            """),
        (Severity.Warning, "materialized-view", $"""
            SELECT format('Materialized view %s is refreshed on the target, so it can be newer than on the source.', {Table}),
              'Nothing, unless the application relies on its old contents.'
            FROM {Scope.Relations} WHERE relkind = 'm' AND relispopulated AND {Scope.UserRelation} ORDER BY 1
            """),
        (Severity.Warning, "truncate", $"""
            SELECT DISTINCT format('TRUNCATE of table %s would stall the import, because a partitioned or unlogged table refers to it.',
              confrelid::regclass), 'Use DELETE on it until the cutover.'
            FROM {Scope.Relations} JOIN pg_constraint ON conrelid = c.oid JOIN pg_class referred ON referred.oid = confrelid
            WHERE (c.relkind = 'p' OR c.relpersistence = 'u') AND referred.relpersistence = 'p' AND conparentid = 0 ORDER BY 1
            """),
        (Severity.Warning, "scheduled-jobs", """
            SELECT 'The jobs of pg_cron run on the source until the cutover, which stops them there and starts them on the target.',
              'Check that they can run on the target, and correct nodename and nodeport in cron.job there.'
              FROM pg_extension WHERE extname = 'pg_cron'
            """),
        (Severity.Warning, "subscription", $"""
            SELECT format('Subscription %I writes into the source, and is not moved.', subname),
              'Disable it before the cutover, and create it on the target afterwards.'
            FROM pg_subscription WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())
              AND subname NOT LIKE {Scope.OwnNames} ORDER BY 1
            """),
        (Severity.Warning, "user-mapping", $"""
            SELECT format('User %s cannot read the options of the user mapping for %I on server %I.', {Me}, usename, srvname),
              'Set them on the target with ALTER USER MAPPING after the cutover.'
            FROM pg_user_mappings WHERE umoptions IS NULL AND NOT current_setting('is_superuser')::bool ORDER BY 1
            """),
        (Severity.Warning, "search-path", """
            SELECT format('From PostgreSQL 17 on, REINDEX, ANALYZE and REFRESH call these functions without a search_path: %s.',
                string_agg(p.oid::regprocedure::text, ', ' ORDER BY p.oid)),
              'If one names a table or function without its schema, run ALTER FUNCTION … SET search_path before the start.'
            FROM pg_proc p JOIN pg_language l ON l.oid = prolang
            WHERE current_setting('server_version_num')::int < 170000 AND lanname NOT IN ('c', 'internal') AND prosqlbody IS NULL
              AND concat(proconfig) !~ 'search_path=' AND p.oid >= 16384 AND p.oid IN (
                SELECT refobjid FROM pg_depend LEFT JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid)
                  JOIN pg_class c ON c.oid = coalesce(ev_class, objid) WHERE refclassid = 'pg_proc'::regclass AND relkind IN ('i', 'm'))
            HAVING count(*) > 0
            """),
        (Severity.Warning, "writable-role", """
            SELECT DISTINCT format('Role %s turns default_transaction_read_only off, so its clients take either server for the primary.',
              setrole::regrole), 'Reset that setting, or give those clients one host at a time.'
            FROM pg_db_role_setting, unnest(setconfig) setting WHERE setting ~* '^default_transaction_read_only=(of|f|n|0)' AND setrole <> 0
              AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY 1
            """),
    ];

    public static async Task<List<Obstacle>> RunAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        List<Obstacle> found = [];
        foreach (var (severity, code, sql) in Rules)
        {
            found.AddRange(await connection.RowsAsync(
                sql, row => new Obstacle(severity, code, connection.Database, row.GetString(0), row.GetString(1)), cancellation));
        }

        return found;
    }

    /// <summary>The unlogged tables whose triggers would fire again when the cutover copies their rows.</summary>
    public static async Task<IEnumerable<Obstacle>> GuardedAsync(
        NpgsqlConnection connection, ServerFacts source, ServerFacts? target, CancellationToken cancellation)
    {
        const string Guarded = $"""
            SELECT {Table} FROM {Scope.Relations} WHERE relpersistence = 'u' AND {Scope.UserRelation}
              AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname <> '{Scope.OwnSchema}') ORDER BY 1
            """;
        var other = source.IsRedoubt ? target : source;
        var tables = other?.Is("silences triggers") == false ? await connection.TextsAsync(Guarded, cancellation) : [];
        return tables.Select(table => new Obstacle(
            other == target ? Severity.Blocker : Severity.ReverseBlocker, "trigger-right", connection.Database,
            $"The unlogged table {table} has triggers or foreign keys, which user {other!.User} cannot turn off on the {other.Role}.",
            $"Make it logged, or run as a superuser: GRANT SET ON PARAMETER session_replication_role TO {other.User};")
        {
            Subject = $"table {table}",
        });
    }

    /// <summary>The event triggers that the import's own statements would fire on the other server, and only there.</summary>
    public static async Task<List<Obstacle>> EventTriggersAsync(
        NpgsqlConnection connection, ServerFacts? other, CancellationToken cancellation)
    {
        const string Triggers = """
            SELECT quote_ident(evtname), prosrc ~* '\m(insert\s+into|update\s.*\sset|delete\s+from|merge\s+into)\M'
            FROM pg_event_trigger JOIN pg_proc p ON p.oid = evtfoid WHERE evtenabled IN ('O', 'A') ORDER BY 1
            """;
        return other?.Is("silences triggers") != false ? [] : await connection.RowsAsync(
            Triggers,
            row => new Obstacle(
                row.GetBoolean(1) ? Severity.ReverseBlocker : Severity.Warning, "event-trigger", connection.Database,
                $"The cutover's own statements fire event trigger {row.GetString(0)} on the {other.Role}, and what it writes stays there.",
                $"Disable it on both servers, or run as a superuser: GRANT SET ON PARAMETER session_replication_role TO {other.User};"),
            cancellation);
    }

    /// <summary>The stored values and rules that the target's version may read otherwise; null when there are none.</summary>
    public static async Task<Obstacle?> TextAsync(NpgsqlConnection connection, int targetMajor, Skips skips, CancellationToken cancellation)
    {
        int major = connection.PostgreSqlVersion.Major;
        var affected = await TextChanges.FindAsync(connection, major, targetMajor, hasOtherUnicode: true, cancellation);
        string names = string.Join(", ", affected.Where(one => one.Index.Length == 0).Select(one => one.Name));
        return names.Length == 0 ? null : Consents.Ask(
            skips, Consents.StoredText, "stored-text", connection.Database,
            $"PostgreSQL {targetMajor} may fold or stem some words differently from {major}, which affects {names}.",
            "Generated columns are computed anew. Compute the others again after the cutover, or searches miss those words.");
    }
}
