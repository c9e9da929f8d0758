using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Diff;

/// <summary>The tables that <c>--table</c> selects: that name in either state, with partitions, children and sequences.</summary>
/// <param name="Pairs">A partition that was attached or detached in between exists in one state only.</param>
internal sealed record TableChoice(IReadOnlyList<uint> Roots, List<TablePair> Pairs)
{
    private const string OwnedSequences = """
        SELECT objid, refobjid FROM pg_depend JOIN pg_sequence ON seqrelid = objid
        WHERE classid = 'pg_class'::regclass AND refclassid = classid AND deptype IN ('a', 'i')
        """;

    /// <summary>Resolves the name in both states. Returns null if neither state has a relation of that name.</summary>
    public static async Task<TableChoice?> FindAsync(RowReader reader, string name, CancellationToken cancellation)
    {
        var (then, now) = await reader.BothAsync(state => Relation.ResolveAsync(state, name, cancellation));
        Relation[] named = [.. new[] { then, now }.OfType<Relation>()];
        if (named.Length == 0)
        {
            return null;
        }

        uint[] roots = [.. named.Select(relation => relation.Oid).Distinct()];
        var (before, after) = await reader.BothAsync(state => FamilyAsync(state, roots, cancellation));
        if (before.Values.Concat(after.Values).FirstOrDefault(IsUnknown) is { } unknown)
        {
            throw new HistoryException(
                $"Table {unknown.Display} is unlogged or foreign in one of the states, so the history does not have its rows",
                "leave out --table to compare its definition and the other tables.");
        }

        return before.Count + after.Count > 0
            ? new TableChoice(roots, TablePair.Of(before, after))
            : throw new HistoryException($"The {named[0].Kind} {named[0].Display} has no rows to compare", "give --table a user's table.");

        static bool IsUnknown(Table table) => table is ({ Kind: 'f' } or { Kind: 'r', IsUnlogged: true });
    }

    private static async Task<Dictionary<uint, Table>> FamilyAsync(NpgsqlConnection session, uint[] roots, CancellationToken cancellation)
    {
        var tables = await TableCatalog.ReadAsync(session, cancellation);
        var family = roots.SelectMany(root => TableCatalog.Family(tables, root)).ToHashSet();
        await ExtensionStorage.RefuseElsewhereAsync(session, family, cancellation);
        var owned = await session.RowsAsync(OwnedSequences, row => (Sequence: row.Oid(0), Table: row.Oid(1)), cancellation);
        family.UnionWith([.. owned.Where(link => family.Contains(link.Table)).Select(link => link.Sequence)]);
        return tables.Where(table => family.Contains(table.Key)).ToDictionary();
    }
}
