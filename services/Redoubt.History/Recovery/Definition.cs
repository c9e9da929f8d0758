using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>The entries of a dump that make up a table, and those that it needs and the live database lacks.</summary>
internal sealed class Definition
{
    /// <summary>Objects without rows. A missing table or view is for the user to bring back.</summary>
    private static readonly string[] Recreatable =
    [
        "AGGREGATE", "CAST", "COLLATION", "DOMAIN", "EXTENSION", "FUNCTION", "OPERATOR", "OPERATOR CLASS", "OPERATOR FAMILY", "SEQUENCE",
        "TEXT SEARCH CONFIGURATION", "TEXT SEARCH DICTIONARY", "TYPE",
    ];

    private readonly Dictionary<int, DumpEntry> _archive;
    private readonly HashSet<int> _chosen = [];

    private Definition(List<DumpEntry> archive) => _archive = archive.ToDictionary(entry => entry.Number);

    /// <summary>In the order of a restore.</summary>
    public List<DumpEntry> Entries { get; } = [];

    /// <summary>The entries that are not parts of the table.</summary>
    public List<DumpEntry> Recreated { get; } = [];

    /// <summary>The parts that a copy does not get.</summary>
    public List<DumpEntry> Omitted { get; } = [];

    /// <summary>Those of the entries that the live database lacks.</summary>
    public List<CatalogObject> Schemas { get; } = [];

    /// <summary>Dumps the past state again until its names are those of the live database.</summary>
    public static async Task<Definition> ReadAsync(
        Sessions sessions, Family family, bool isCopy, RecoveryReport report, CancellationToken cancellation)
    {
        var parts = await family.PartsAsync(sessions.Past, cancellation);
        var related = await family.RelatedAsync(sessions.Past, cancellation);
        var inward = await sessions.Past.RowsAsync(
            "SELECT tableoid, oid FROM pg_constraint WHERE confrelid = ANY ($1::oid[])", CatalogObject.Read, cancellation, family.Oids);
        while (true)
        {
            var archive = await SchemaArchive.DumpAsync(sessions, related, cancellation);
            var definition = new Definition(archive);
            var own = archive.FindAll(entry => parts.Contains(entry.Item()));
            if (family.Members.FirstOrDefault(table => !own.Exists(entry => entry.Id.Oid == table.Oid)) is { } absent)
            {
                throw new HistoryException(
                    $"Table {absent.Display} belongs to an extension; create the extension, and recover the rows with --replace.");
            }

            definition.Omitted.AddRange(own.Where(entry =>
                isCopy && (entry.Kind is "TRIGGER" or "RULE" || (entry.Kind == "FK CONSTRAINT" && !inward.Contains(entry.Item())))));
            bool renamed = await definition.ChooseAsync(sessions, [.. own.Except(definition.Omitted)], cancellation);
            definition.Complete(archive);
            await definition.FindSchemasAsync(sessions, cancellation);
            if (!renamed && !await Renames.FollowRolesAsync(
                sessions, [.. definition.Entries.Select(entry => entry.Item()), .. definition.Schemas], report, cancellation))
            {
                return definition;
            }
        }
    }

    /// <summary>The entries of one kind that an entry depends on, also those that are not chosen.</summary>
    public IEnumerable<DumpEntry> Needs(DumpEntry entry, string kind) =>
        entry.Needs.Select(id => _archive.GetValueOrDefault(id)).OfType<DumpEntry>().Where(need => need.Kind == kind);

    /// <returns>Whether an object of the past state was renamed.</returns>
    private async Task<bool> ChooseAsync(Sessions sessions, List<DumpEntry> own, CancellationToken cancellation)
    {
        _chosen.UnionWith(own.Select(entry => entry.Number));
        HashSet<int> seen = [.. _chosen];
        bool renamed = false;
        for (Queue<DumpEntry> open = new(own); open.TryDequeue(out var entry);)
        {
            foreach (var need in entry.Needs.Where(seen.Add).Select(id => _archive.GetValueOrDefault(id)).OfType<DumpEntry>())
            {
                bool recreatable = Recreatable.Contains(need.Kind);
                if (!(recreatable || need.Kind is "TABLE" or "VIEW")
                    || await need.Item().FindByNameAsync(sessions, cancellation) is not null)
                {
                    continue;
                }

                if (await Renames.FollowAsync(sessions, need.Item(), cancellation))
                {
                    renamed = true;
                }
                else if (recreatable)
                {
                    Recreated.Add(need);

                    // A domain's constraint that is NOT VALID has an entry of its own.
                    foreach (var part in _archive.Values.Where(other => other.Number == need.Number
                        || (need.Kind == "DOMAIN" && other.Kind == "CHECK CONSTRAINT" && other.Needs.Contains(need.Number)
                            && other.Definition.StartsWith("ALTER DOMAIN ", StringComparison.Ordinal)
                            && other.Tag.StartsWith(need.Tag + " ", StringComparison.Ordinal))))
                    {
                        _chosen.Add(part.Number);
                        open.Enqueue(part);
                    }
                }
            }
        }

        return renamed;
    }

    private void Complete(List<DumpEntry> archive) => Entries.AddRange(archive.Where(entry => _chosen.Contains(entry.Number)
        || (entry.AddsTo(_chosen) && !(entry.Kind == "SEQUENCE OWNED BY" && Recreated.Exists(other => other.Number == entry.Needs[0])))));

    /// <summary>A dump has no entry that creates <c>public</c>, so schemas come from the catalog.</summary>
    private async Task FindSchemasAsync(Sessions sessions, CancellationToken cancellation)
    {
        var schemas = await sessions.Past.RowsAsync(
            """
            SELECT DISTINCT refclassid, refobjid FROM pg_depend JOIN unnest($1::oid[], $2::oid[]) o (classid, objid) USING (classid, objid)
            WHERE refclassid = 'pg_namespace'::regclass
            """,
            CatalogObject.Read, cancellation,
            Statements.Oids(Entries.Select(entry => entry.Id.Catalog)), Statements.Oids(Entries.Select(entry => entry.Id.Oid)));
        foreach (var schema in schemas)
        {
            if (await schema.FindByNameAsync(sessions, cancellation) is null)
            {
                Schemas.Add(schema);
            }
        }
    }
}
