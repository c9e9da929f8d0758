using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>Matches tables against a stream's table list. An empty list matches all tables.</summary>
internal sealed class TableNames(IEnumerable<string> tables)
{
    public IReadOnlySet<SqlTableName> Listed { get; } = tables.Select(SqlTableName.Parse).ToHashSet();

    public bool MeansAll => Listed.Count == 0;

    public bool Means(SqlTableName name) => MeansAll || Listed.Contains(name);

    /// <summary>The listed names of these tables and their ancestors, by OID. A renamed table stays in the stream.</summary>
    public Dictionary<uint, SqlTableName> BearersIn(IEnumerable<TableState> entries) => entries
        .SelectMany(table => AncestorsOf(table).Prepend(new NamedRelation(table.Oid, table.Table)))
        .Where(relation => Listed.Contains(relation.Name)).DistinctBy(relation => relation.Oid)
        .ToDictionary(relation => relation.Oid, relation => relation.Name);

    /// <summary>Whether one of a table's ancestors has a listed name that <see cref="BearersIn"/> would not find in its entry.</summary>
    public bool HasNewBearer(TableState entry, IEnumerable<NamedRelation> ancestors) =>
        ancestors.Any(ancestor => Listed.Contains(ancestor.Name) && !AncestorsOf(entry).Contains(ancestor));

    /// <summary>The catalog, in which a renamed table keeps its listed name until another table takes it. A view cannot take it.</summary>
    public List<CatalogTable> Follow(IReadOnlyList<CatalogTable> catalog, StreamState state)
    {
        var bearers = BearersIn(state.Live);
        var taken = catalog.Where(table => !IsView(table)).Select(table => table.Name).ToHashSet();
        List<CatalogTable> followed =
        [
            .. catalog.Select(table => !Means(table.Name) && bearers.TryGetValue(table.Oid, out var name) && taken.Add(name)
                ? table with { Name = name, RenamedTo = table.Name } : table),
        ];
        return followed.FindAll(table => !IsView(table) || !taken.Contains(table.Name));

        static bool IsView(CatalogTable table) => table.Kind is 'v' or 'm';
    }

    private static IEnumerable<NamedRelation> AncestorsOf(TableState entry) =>
        (entry.AncestorOids ?? []).Zip(entry.Ancestors, (oid, name) => new NamedRelation(oid, name));
}
