using Redoubt.Postgres;

namespace Redoubt.Compute.Branches;

/// <summary>SQL that closes a branch's other databases to all but superusers, because a script masks only its own database.</summary>
/// <remarks>An owner could lift the limit or copy the database, so the owner changes too. A shared catalog keeps the old values.</remarks>
internal static class OtherDatabases
{
    /// <summary>Name and <c>datallowconn</c> of each. None after an earlier script: a database made since has no original.</summary>
    public const string Candidates = """
        SELECT datname::text, datallowconn::text FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2
        AND NOT EXISTS (SELECT FROM pg_shseclabel WHERE objoid = 0 AND provider LIKE 'redoubt script %')
        """;

    /// <summary>Gives a row in a database with data. An empty one stays open, because clients create their databases from there.</summary>
    public const string HasData = """
        SELECT '' FROM pg_catalog.pg_class c WHERE oid >= 16384 AND relkind IN ('r', 'm', 'S') AND NOT EXISTS (
            SELECT FROM pg_catalog.pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e' AND NOT EXISTS (
                SELECT FROM pg_catalog.pg_extension WHERE c.oid = ANY (extconfig) AND extname <> 'postgis'))
        UNION ALL SELECT '' FROM pg_catalog.pg_largeobject_metadata LIMIT 1
        """;

    /// <summary>For a script's transaction: opens the script's own database again.</summary>
    public const string Reopen = """
        DO $$
        DECLARE
            former text[];
        BEGIN
            DELETE FROM pg_shseclabel WHERE objoid = 0 AND classoid = 0
                AND provider = (SELECT 'redoubt closed ' || oid FROM pg_database WHERE datname = current_database())
                RETURNING label::text[] INTO former;
            IF FOUND THEN
                EXECUTE format('ALTER DATABASE %I CONNECTION LIMIT %s IS_TEMPLATE %s', current_database(), former[1], former[2]);
                IF EXISTS (SELECT FROM pg_roles WHERE oid = former[3]::oid) THEN
                    EXECUTE format('ALTER DATABASE %I OWNER TO %s', current_database(), former[3]::oid::regrole);
                END IF;
            END IF;
        END $$
        """;

    /// <summary>For a script's transaction. It comes before the script, which may open the database again.</summary>
    public static IReadOnlyList<string> Close(string database) =>
    [
        "INSERT INTO pg_catalog.pg_shseclabel SELECT 0, 0, 'redoubt closed ' || oid, "
            + "ARRAY[datconnlimit::text, datistemplate::text, datdba::text]::text "
            + $"FROM pg_catalog.pg_database WHERE datname = {Quote.Escaped(database)}",
        $"ALTER DATABASE {Quote.Name(database)} CONNECTION LIMIT 0 IS_TEMPLATE false",
        $"ALTER DATABASE {Quote.Name(database)} OWNER TO CURRENT_USER",
    ];
}
