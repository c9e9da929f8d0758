using Redoubt.History.Rows;
using Redoubt.History.Servers;

namespace Redoubt.History.Recovery;

/// <summary>What one recovery brings from the past state into the live database.</summary>
internal sealed class RecoveryPlan
{
    /// <summary>The recovery creates a copy (<c>--as</c>), which must not affect other tables.</summary>
    public bool IsCopy { get; init; }

    /// <summary>The live database is empty, and gets everything.</summary>
    public bool IsDatabase { get; init; }

    /// <summary>The schema of <c>recover schema</c>; null for any other recovery.</summary>
    public CatalogObject? Schema { get; init; }

    /// <summary>The past tables that are created, each with the schema and the name that it gets.</summary>
    public List<(Family Family, string Schema, string Name)> Created { get; } = [];

    /// <summary>The past tables whose rows replace those of a live table, each with that table.</summary>
    public List<(Family Family, Relation Present)> Replaced { get; } = [];

    /// <summary>Replaced tables that the user has not named. They only get columns back, and their rows must be unchanged.</summary>
    public HashSet<uint> Unchanged { get; } = [];

    /// <summary>Dropped columns of the replaced tables.</summary>
    public HashSet<CatalogObject> Columns { get; } = [];

    /// <summary>The other missing objects, such as views. One that cannot be created is reported, and does not stop the recovery.</summary>
    public Dictionary<CatalogObject, Dependent> Objects { get; } = [];

    /// <summary>The objects that must not be created, each with the reason to report.</summary>
    public Dictionary<CatalogObject, string> Blocked { get; } = [];

    /// <summary>Further past sequences, besides those of the tables. The live sequence of the same name is advanced for each.</summary>
    public List<uint> Sequences { get; } = [];

    public Family AllCreated => Family.Union(Created.Select(table => table.Family));

    public Family AllReplaced => Family.Union(Replaced.Select(table => table.Family));

    public Family AllTables => Family.Union([AllCreated, AllReplaced]);

    /// <summary>Adds tables to create under their own names. A partition that is named with its parent counts once.</summary>
    public async Task CreateAsync(Sessions sessions, IEnumerable<uint> tables, CancellationToken cancellation) => Created.AddRange(
        (await Family.OutermostAsync(sessions.Past, tables, cancellation))
            .Select(family => (family, family.Root.Schema, family.Root.Name)));

    /// <summary>Adds present tables to refill. A partition that is named with its present parent counts once.</summary>
    /// <exception cref="HistoryException">A partition was not in that parent then, so it would lose its rows.</exception>
    public async Task ReplaceAsync(Sessions sessions, List<(Relation Source, Relation Present)> tables, CancellationToken cancellation)
    {
        foreach (var now in await Family.OutermostAsync(sessions.Live, tables.Select(table => table.Present.Oid), cancellation))
        {
            var (source, present) = tables.Find(table => table.Present.Oid == now.Root.Oid);
            var then = await Family.ReadAsync(sessions.Past, source.Oid, cancellation);
            if (tables.Find(table => now.Has(table.Present.Oid) && !then.Has(table.Source.Oid)).Present is { } newer)
            {
                throw new HistoryException(
                    $"Table {newer.Display} was no part of {present.Display} at that point", "detach it, or recover one after the other.");
            }

            Replaced.Add((then, present));
        }
    }
}
