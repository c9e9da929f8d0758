using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.Postgres.Catalogs;

/// <summary>
/// A hash of each object of one database. Two digests of the same database show which objects have changed in between. Digests of different
/// servers cannot be compared: they cover OIDs, so that a table that was dropped and created again counts as changed.
/// </summary>
internal sealed class CatalogDigest
{
    private readonly Dictionary<string, Entry> _entries;

    private CatalogDigest(IEnumerable<string> lines) =>
        _entries = lines.Select(line => line.Split(' ', 4)).ToDictionary(f => f[3], f => new Entry(f[0], f[1], f[2]));

    /// <summary>Reads the catalogs in one statement, which locks no table and writes nothing.</summary>
    /// <param name="connection">Its search path must be <c>pg_catalog</c>. It may be in a transaction with an imported snapshot.</param>
    public static async Task<CatalogDigest> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        new(await connection.TextsAsync(DigestQuery.Text, cancellation));

    /// <summary>A value that changes with any row of the database's own catalogs. It is much quicker to read than a digest.</summary>
    public static async Task<string?> VersionAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        const string Scans = """
            SELECT string_agg('SELECT xmin FROM ' || relname, ' UNION ALL ') FROM pg_class WHERE relnamespace = 11 AND relkind = 'r'
              AND NOT relisshared AND relname !~ '^pg_(statistic$|statistic_ext_data|largeobject)' AND has_table_privilege(oid, 'SELECT')
            """;
        return await connection.ScalarAsync<string>(
            "SELECT concat_ws(' ', count(*), sum(xmin::text::int8), (SELECT sum(hashtextextended(m::text, 0)) FROM pg_user_mappings m)) "
            + $"FROM ({await connection.ScalarAsync<string>(Scans, cancellation)}) versions",
            cancellation);
    }

    public static CatalogDigest Parse(string text) => new(text.Split('\n', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>The objects that differ, sorted by name; empty when the schema is the same.</summary>
    public IReadOnlyList<CatalogChange> ChangesSince(CatalogDigest earlier) =>
    [
        .. _entries.Keys.Union(earlier._entries.Keys).Order(StringComparer.Ordinal)
            .Select(name => (earlier._entries.GetValueOrDefault(name), _entries.GetValueOrDefault(name)) switch
            {
                (null, _) => new CatalogChange(name, CatalogChange.Created),
                (_, null) => new CatalogChange(name, CatalogChange.Dropped),
                var (then, now) when then.Hash != now.Hash => new CatalogChange(name, CatalogChange.Changed),
                var (then, now) when then.File != now.File && then.Columns != now.Columns =>
                    new CatalogChange(name, CatalogChange.Rewritten),
                _ => null,
            })
            .OfType<CatalogChange>(),
    ];

    /// <summary>One line for each object, about 60 bytes long.</summary>
    public override string ToString() =>
        string.Concat(_entries.Select(one => $"{one.Value.Hash} {one.Value.File} {one.Value.Columns} {one.Key}\n"));

    /// <summary>
    /// ALTER COLUMN TYPE … USING can change every value and keep the definition, and replication sends none of that. It gives the table a
    /// new file and new catalog rows for columns. TRUNCATE does only the first, and a change that was undone only the second.
    /// </summary>
    /// <param name="File">A table's <c>relfilenode</c>.</param>
    /// <param name="Columns">The sum of the xmins of its columns' catalog rows.</param>
    private sealed record Entry(string Hash, string File, string Columns);
}
