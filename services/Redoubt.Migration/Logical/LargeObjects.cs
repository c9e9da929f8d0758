using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Copies one database's large objects from the source. After the first time it copies only those that have changed.</summary>
internal sealed class LargeObjects
{
    private const int ChunkBytes = 4 << 20;
    private const int ObjectsPerCommit = 100;

    /// <summary>SQL for the array of statements that give the large object <c>m</c> its owner, privileges and comment.</summary>
    private const string Properties = """
        ARRAY[format('ALTER LARGE OBJECT %s OWNER TO %s', m.oid, lomowner::regrole)]
        || CASE WHEN lomacl IS NOT NULL THEN format('REVOKE ALL ON LARGE OBJECT %s FROM %s', m.oid, lomowner::regrole) || ARRAY(
          SELECT format('GRANT %s ON LARGE OBJECT %s TO %s%s', privilege_type, m.oid,
            CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
          FROM aclexplode(lomacl)) END
        || ARRAY(SELECT format('COMMENT ON LARGE OBJECT %s IS %L', m.oid, description) FROM pg_description
                 WHERE classoid = 'pg_largeobject'::regclass AND objoid = m.oid)
        """;

    private const string ByVersion =
        "(SELECT md5(string_agg(pageno || ' ' || xmin, ' ' ORDER BY pageno)) FROM pg_largeobject WHERE loid = m.oid)";

    /// <summary>Only a superuser can read <c>pg_largeobject</c>.</summary>
    private const string ByContent = """
        (WITH RECURSIVE parts (n, part) AS (
           SELECT 1::bigint, lo_get(m.oid, 0, 1048576) UNION ALL
           SELECT n + 1, lo_get(m.oid, n * 1048576, 1048576) FROM parts WHERE length(part) = 1048576)
         SELECT encode(sha256(string_agg(sha256(part), '' ORDER BY n)), 'hex') FROM parts)
        """;

    /// <summary>By OID: the <see cref="Item.State"/> that each object had when it was copied.</summary>
    private readonly Dictionary<long, string> _copied = [];

    public async Task CopyAsync(NpgsqlConnection source, NpgsqlConnection target, CancellationToken cancellation)
    {
        bool seesPages = await source.ScalarAsync<bool>("SELECT has_table_privilege('pg_largeobject', 'SELECT')", cancellation);
        await source.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", cancellation);
        var objects = await source.RowsAsync(
            $"SELECT m.oid::bigint, {Properties}, {(seesPages ? ByVersion : ByContent)} FROM pg_largeobject_metadata m",
            row => new Item(row.GetInt64(0), row.GetFieldValue<string[]>(1), row.GetValue(2) as string), cancellation);
        var present = (await target.RowsAsync("SELECT oid::bigint FROM pg_largeobject_metadata", row => row.GetInt64(0), cancellation))
            .ToHashSet();
        foreach (long[] gone in present.Except(objects.Select(item => item.Oid)).Chunk(ObjectsPerCommit))
        {
            await target.ExecuteAsync("SELECT count(lo_unlink(o::oid)) FROM unnest($1) o", cancellation, gone);
        }

        foreach (var some in objects.Where(o => !present.Contains(o.Oid) || _copied.GetValueOrDefault(o.Oid) != o.State)
            .Chunk(ObjectsPerCommit))
        {
            await target.ExecuteAsync("BEGIN", cancellation);
            foreach (var item in some)
            {
                _copied.Remove(item.Oid);
                await CopyAsync(source, target, item, present.Contains(item.Oid), cancellation);
            }

            await target.ExecuteAsync("COMMIT", cancellation);
            Array.ForEach(some, item => _copied[item.Oid] = item.State);
        }

        await source.ExecuteAsync("COMMIT", cancellation);
    }

    private static async Task CopyAsync(
        NpgsqlConnection source, NpgsqlConnection target, Item item, bool exists, CancellationToken cancellation)
    {
        await target.ExecuteAsync($"SELECT {(exists ? "lo_unlink($1::oid), " : "")}lo_create($1::oid)", cancellation, item.Oid);
        for (long at = 0; ; at += ChunkBytes)
        {
            byte[] chunk = (await source.ScalarAsync<byte[]>("SELECT lo_get($1::oid, $2, $3)", cancellation, item.Oid, at, ChunkBytes))!;
            await target.ExecuteAsync("SELECT lo_put($1::oid, $2, $3)", cancellation, item.Oid, at, chunk);
            if (chunk.Length < ChunkBytes)
            {
                break;
            }
        }

        foreach (string statement in item.Properties)
        {
            if (await target.TryAsync(statement, cancellation) is { } error)
            {
                throw new CliException(
                    $"Large object {item.Oid} of database \"{target.Database}\" cannot get its owner or grants on the target ({error})",
                    $"make user \"{target.UserName}\" a member of its owner there.");
            }
        }
    }

    private sealed record Item(long Oid, string[] Properties, string? Content)
    {
        public string State => $"{Content} {string.Join(';', Properties)}";
    }
}
