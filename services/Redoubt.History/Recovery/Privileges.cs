using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Sets the privileges of a new live object, whatever <c>ALTER DEFAULT PRIVILEGES</c> has given it or withheld.</summary>
internal static class Privileges
{
    private const string Grantee = "CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END";

    /// <summary>Resets an object to PostgreSQL's built-in privileges, which the grants of a dump start from.</summary>
    public static async Task ResetAsync(NpgsqlConnection live, CatalogObject item, CancellationToken cancellation)
    {
        if (Source(item.Catalog) is { } source
            && await live.ScalarAsync<bool>($"SELECT acl IS NOT NULL FROM {source}", cancellation, (long)item.Oid))
        {
            await live.ApplyResultsAsync(
                $"SELECT DISTINCT format('REVOKE ALL ON %s FROM %s CASCADE', name, {Grantee}) FROM {source}, {Items("acl")}",
                cancellation, (long)item.Oid);
            await live.ApplyResultsAsync($"SELECT {Grant("name")} FROM {source}, aclexplode(builtin)", cancellation, (long)item.Oid);
        }
    }

    /// <summary>Gives a live object the privileges and the comment that it has in the past state.</summary>
    public static async Task CopyAsync(Sessions sessions, CatalogObject past, uint liveOid, CancellationToken cancellation)
    {
        string source = Source(past.Catalog)!;
        await ResetAsync(sessions.Live, past with { Oid = liveOid }, cancellation);
        string name = (await sessions.Live.ScalarAsync<string>($"SELECT name FROM {source}", cancellation, (long)liveOid))!;

        // A superuser grants as the owner. Any other grantor is recorded only if it runs the statement.
        string statements = $"""
            SELECT format('REVOKE ALL ON %s FROM %s', $3, {Grantee}) FROM {source}, aclexplode(builtin) WHERE acl IS NOT NULL
            UNION ALL SELECT unnest(CASE WHEN grantor IN (SELECT b.grantor FROM aclexplode(builtin) b) THEN ARRAY[statement]
                ELSE ARRAY['SET LOCAL ROLE ' || grantor::regrole, statement, 'RESET ROLE'] END)
              FROM {source}, {Items("acl")}, {Grant("$3")} statement
            UNION ALL SELECT format('COMMENT ON %s IS %L', $3, description)
              FROM (SELECT objoid, classoid, description FROM pg_description WHERE objsubid = 0 UNION ALL TABLE pg_shdescription) d
              WHERE (classoid, objoid) = ($2::oid, $1::oid)
            """;
        await sessions.Live.ApplyAsync(
            await sessions.Past.TextsAsync(statements, cancellation, (long)past.Oid, (long)past.Catalog, name), cancellation);
    }

    /// <summary>Gives the objects of a recreated extension their past privileges, if its version still has them.</summary>
    public static async Task CopyMembersAsync(Sessions sessions, string extension, RecoveryReport report, CancellationToken cancellation)
    {
        const string Members = """
            SELECT classid, objid, (pg_identify_object(classid, objid, 0)).identity, coalesce(
                (SELECT relacl FROM pg_class c WHERE (c.tableoid, c.oid) = (classid, objid)),
                (SELECT proacl FROM pg_proc c WHERE (c.tableoid, c.oid) = (classid, objid)),
                (SELECT typacl FROM pg_type c WHERE (c.tableoid, c.oid) = (classid, objid)),
                (SELECT nspacl FROM pg_namespace c WHERE (c.tableoid, c.oid) = (classid, objid))) IS NOT NULL
            FROM pg_depend JOIN pg_extension e ON (e.tableoid, e.oid) = (refclassid, refobjid) WHERE deptype = 'e' AND extname = $1::name
            """;
        var then = await sessions.Past.RowsAsync(Members, Read, cancellation, extension);
        var now = await sessions.Live.RowsAsync(Members, Read, cancellation, extension);
        var pairs = then.Join(now, old => (old.Item.Catalog, old.Name), each => (each.Item.Catalog, each.Name), (old, each) => (old, each))
            .Where(pair => pair.old.HasList || pair.each.HasList).Select(pair => (Past: pair.old.Item, Live: pair.each.Item.Oid)).ToList();
        await Renames.FollowRolesAsync(sessions, pairs.ConvertAll(pair => pair.Past), report, cancellation);
        foreach (var (past, live) in pairs)
        {
            await CopyAsync(sessions, past, live, cancellation);
        }

        static (CatalogObject Item, string Name, bool HasList) Read(NpgsqlDataReader row) =>
            (CatalogObject.Read(row), row.GetString(2), row.GetBoolean(3));
    }

    /// <summary><c>aclexplode</c> refuses an empty array.</summary>
    private static string Items(string list) => $"aclexplode(CASE WHEN cardinality({list}) > 0 THEN {list} END)";

    private static string Grant(string name) =>
        $"format('GRANT %s ON %s TO %s%s', privilege_type, {name}, {Grantee}, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)";

    /// <summary>A subquery for the object $1: its name in a grant, its ACL and its built-in ACL. Null if the catalog has no ACLs.</summary>
    private static string? Source(uint catalog) => catalog switch
    {
        CatalogObject.Relations => "CASE relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || oid::regclass, relacl, "
            + "acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::\"char\", relowner) FROM pg_class",
        CatalogObject.Functions => "'ROUTINE ' || oid::regprocedure, proacl, acldefault('f', proowner) FROM pg_proc",
        CatalogObject.Types => "'TYPE ' || oid::regtype, typacl, acldefault('T', typowner) FROM pg_type",
        CatalogObject.Schemas => "'SCHEMA ' || oid::regnamespace, nspacl, acldefault('n', nspowner) FROM pg_namespace",
        CatalogObject.LargeObjects => "'LARGE OBJECT ' || oid, lomacl, acldefault('L', lomowner) FROM pg_largeobject_metadata",
        CatalogObject.Databases => "format('DATABASE %I', datname), datacl, acldefault('d', datdba) FROM pg_database",
        _ => null,
    } is { } columns ? $"(SELECT {columns} WHERE oid = $1::oid) o (name, acl, builtin)" : null;
}
