using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Brings back a database's large objects, or the unlinked ones that tables name in <c>oid</c> and <c>lo</c> columns.</summary>
internal static class LargeObjects
{
    private const int ChunkBytes = 4 << 20;

    private const string Digests = """
        SELECT oid, coalesce((
          SELECT encode(sha256(string_agg(sha256(int4send(pageno) || data), '' ORDER BY pageno)), 'hex')
          FROM pg_largeobject WHERE loid = m.oid), '')
        FROM pg_largeobject_metadata m WHERE oid = ANY ($1::oid[])
        """;

    /// <summary>Finds the large objects that are missing. Call it before the live transaction takes locks.</summary>
    public static async Task<List<uint>> FindAsync(Sessions sessions, RecoveryPlan plan, CancellationToken cancellation)
    {
        if (plan.IsDatabase)
        {
            return await sessions.Past.OidsAsync("SELECT oid FROM pg_largeobject_metadata", cancellation);
        }

        if (!await sessions.Past.ScalarAsync<bool>("SELECT EXISTS (SELECT FROM pg_largeobject_metadata)", cancellation))
        {
            return [];
        }

        HashSet<uint> named = [], nested = [];
        foreach (var table in plan.AllTables.Members.Where(table => table.HasRows))
        {
            foreach (var (column, shape) in await ColumnShapes.ReadAsync(sessions.Past, table.Oid, cancellation))
            {
                string name = SqlText.Name(column);
                if (shape is "oid" or "array of oid")
                {
                    named.UnionWith(await sessions.Past.OidsAsync(
                        "SELECT oid FROM pg_largeobject_metadata WHERE oid IN "
                        + $"(SELECT {(shape == "oid" ? $"t.{name}" : $"unnest(t.{name})")}::oid FROM ONLY {table.Sql} t)",
                        cancellation));
                }
                else if ((shape + ",").Contains(" oid,", StringComparison.Ordinal))
                {
                    // Any number in the value's text may be the OID.
                    nested.UnionWith(await sessions.Past.OidsAsync(
                        "SELECT oid FROM pg_largeobject_metadata WHERE oid::text IN "
                        + $"(SELECT (regexp_matches(t.{name}::text COLLATE \"C\", '[0-9]+', 'g'))[1] FROM ONLY {table.Sql} t)",
                        cancellation));
                }
            }
        }

        var now = await sessions.Live.RowsAsync(Digests, Read, cancellation, TableCatalog.Oids(named.Union(nested)));
        var then = await sessions.Past.RowsAsync(Digests, Read, cancellation, TableCatalog.Oids(now.Select(item => item.Oid)));
        if (now.Except(then).Select(item => item.Oid).ToList() is [var first, ..] changed)
        {
            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because the contents of {Plural.Of(changed.Count, "large object")} that the rows name, such as "
                    + $"{first}, have changed since",
                "one that you delete with lo_unlink() comes back as it was.");
        }

        if (nested.Except(named).Except(now.Select(item => item.Oid)).ToList() is [var lost, ..])
        {
            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because large object {lost} has been deleted, and a composite value may name it.");
        }

        return [.. named.Except(now.Select(item => item.Oid)).Order()];

        static (uint Oid, string Digest) Read(Npgsql.NpgsqlDataReader row) => (row.Oid(0), row.GetString(1));
    }

    /// <summary>Creates the missing large objects with their OIDs, owners, privileges and comments.</summary>
    public static async Task CopyAsync(Sessions sessions, List<uint> missing, RecoveryReport report, CancellationToken cancellation)
    {
        var (past, live) = (sessions.Past, sessions.Live);
        await Renames.FollowRolesAsync(
            sessions, missing.ConvertAll(oid => new CatalogObject(CatalogObject.LargeObjects, oid)), report, cancellation);
        foreach (uint oid in missing)
        {
            // ALTER LARGE OBJECT … OWNER would keep a lock for each, and the server has only some thousands.
            string owner = (await past.ScalarAsync<string>(
                "SELECT lomowner::regrole::text FROM pg_largeobject_metadata WHERE oid = $1::oid", cancellation, (long)oid))!;
            await live.ApplyAsync([$"SET LOCAL ROLE {owner}", $"SELECT lo_create('{oid}')", "RESET ROLE"], cancellation);
            for (long at = 0, length = ChunkBytes; length == ChunkBytes; at += length)
            {
                byte[] chunk = (await past.ScalarAsync<byte[]>("SELECT lo_get($1::oid, $2, $3)", cancellation, (long)oid, at, ChunkBytes))!;
                await live.ExecuteAsync("SELECT lo_put($1::oid, $2, $3)", cancellation, (long)oid, at, chunk);
                length = chunk.Length;
            }

            await Privileges.CopyAsync(sessions, new CatalogObject(CatalogObject.LargeObjects, oid), oid, cancellation);
        }

        if (missing.Count > 0)
        {
            report.Recreated.Add(Plural.Of(missing.Count, "large object"));
        }
    }
}
