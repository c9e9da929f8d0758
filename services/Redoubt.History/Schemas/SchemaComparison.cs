using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>Finds the objects whose definitions differ between two states.</summary>
internal static class SchemaComparison
{
    /// <summary>The files of the database's own catalogs, without statistics and large objects.</summary>
    private const string CatalogFiles = """
        SELECT coalesce(nullif(reltablespace, 0), dattablespace), pg_relation_filenode(c.oid)
        FROM pg_class c JOIN pg_database ON datname = current_database()
        WHERE c.oid < 16384 AND relkind = 'r' AND NOT relisshared
          AND relname NOT IN ('pg_statistic', 'pg_statistic_ext_data', 'pg_largeobject', 'pg_largeobject_metadata')
        ORDER BY c.oid
        """;

    /// <summary>False if no catalog has a changed block or a new file.</summary>
    public static async Task<bool> MayDifferAsync(RowReader reader, ChangedBlocks changed, CancellationToken cancellation)
    {
        var (before, after) = await reader.BothAsync(
            state => state.RowsAsync(CatalogFiles, row => new FileId(row.Oid(0), row.Oid(1)), cancellation));
        return !before.SequenceEqual(after) || after.Exists(file => changed.Of(file) is not { Count: 0 });
    }

    /// <summary>The dropped objects, and then the others in the order of a restore.</summary>
    /// <param name="sharesOids">
    /// An OID means the same object in both. A new table is then not the old one of its name, whatever its definition.
    /// </param>
    public static List<SchemaChange> Compare(List<DumpEntry> before, List<DumpEntry> after, bool sharesOids)
    {
        var byName = before.ToDictionary(entry => entry.Key);
        var byOid = before.Where(entry => sharesOids && entry.Id.Catalog != 0).ToLookup(entry => (entry.Kind, entry.Id));
        var left = before.ToHashSet(ReferenceEqualityComparer.Instance);
        DumpEntry? Take(DumpEntry? entry) => entry is not null && left.Remove(entry) ? entry : null;

        var earlier = after.ConvertAll(entry => Take(byOid[(entry.Kind, entry.Id)].FirstOrDefault()));
        for (int i = 0; i < after.Count; i++)
        {
            bool holdsData = sharesOids && after[i].Kind is "TABLE" or "SEQUENCE" or "MATERIALIZED VIEW";
            earlier[i] ??= holdsData ? null : Take(byName.GetValueOrDefault(after[i].Key));
        }

        return
        [
            .. before.Where(left.Contains).Select(entry => Change("dropped", entry, null)),
            .. after.Zip(earlier, Difference).OfType<SchemaChange>(),
        ];
    }

    /// <summary>A column that was dropped and added again loses its values, and may leave the table's definition as it was.</summary>
    public static IEnumerable<SchemaChange> ReplacedColumns(IEnumerable<TablePair> tables) =>
        from pair in tables
        where pair is { Before: not null, After: not null }
        from added in pair.Columns.Where((_, i) => pair.EarlierColumns[i] is null)
        from old in pair.Before!.Columns
        where old.Name == added.Name && pair.Table.Column(old.Number) is null
        from change in (string[])["dropped", "created"]
        select new SchemaChange(change, "column", $"{pair.Table.Display}.{added.Name}");

    /// <summary>The fallback without <c>pg_dump</c>: the objects whose catalog rows differ, without their definitions.</summary>
    public static async Task<List<SchemaChange>> FromCatalogsAsync(RowReader reader, CancellationToken cancellation)
    {
        var (before, after) = await reader.BothAsync(state => CatalogDigest.ReadAsync(state, cancellation));
        return
        [
            .. from change in after.ChangesSince(before)
               where change.Kind != CatalogChange.Rewritten
               select new SchemaChange(change.Kind, "object", change.Name),
        ];
    }

    private static SchemaChange? Difference(DumpEntry now, DumpEntry? then) => then switch
    {
        null => Change("created", null, now),
        _ when then.Name != now.Name => Change("renamed", then, now) with { EarlierName = then.Name },
        _ when (then.Definition, then.Storage) != (now.Definition, now.Storage) || HasNewOwner(then, now) => Change("changed", then, now),
        _ => null,
    };

    /// <summary>Whether the entry's own owner has changed. A part, such as an index or a grant, only shows its table's owner.</summary>
    private static bool HasNewOwner(DumpEntry then, DumpEntry now) => then.Owner != now.Owner && now.Id.Catalog != 0 && !now.IsIdentity
        && now.Kind is not ("INDEX" or "CONSTRAINT" or "FK CONSTRAINT" or "CHECK CONSTRAINT" or "DEFAULT" or "TRIGGER"
            or "RULE" or "POLICY");

    private static SchemaChange Change(string change, DumpEntry? then, DumpEntry? now)
    {
        string? Shown(DumpEntry? entry) =>
            entry is null or { Kind: "USER MAPPING" or "SUBSCRIPTION" } ? null // They hold passwords.
            : entry.Definition.Trim()
                + (then is not null && now is not null && HasNewOwner(then, now) ? $"\n-- owner: {entry.Owner}" : "")
                + (then is not null && now is not null && then.Storage != now.Storage ? $"\n-- storage: {entry.Storage.Trim()}" : "");

        var named = now ?? then!;
        return new SchemaChange(change, named.Kind.ToLowerInvariant(), named.Name) { Before = Shown(then), After = Shown(now) };
    }
}
