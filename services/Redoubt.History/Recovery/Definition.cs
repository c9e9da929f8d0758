using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>
/// Chooses the entries of the past state's dump that a recovery runs. <em>Required</em> entries are the plan's tables with their parts, and
/// the types, functions and sequences that those need and the live database lacks. <em>Optional</em> entries are the plan's other objects,
/// which may fail without stopping the recovery.
/// </summary>
/// <param name="columns">For each entry that <see cref="InlineParts"/> has made for a column: the column, by the entry's number.</param>
internal sealed class Definition(RecoveryPlan plan, List<DumpEntry> dump, Dictionary<int, CatalogObject> columns)
{
    /// <summary>Kinds of objects without rows, which are recreated automatically. The user must recover a missing table or view.</summary>
    private static readonly string[] Recreatable =
    [
        "AGGREGATE", "CAST", "COLLATION", "DOMAIN", "EXTENSION", "FUNCTION", "OPERATOR", "OPERATOR CLASS", "OPERATOR FAMILY", "SEQUENCE",
        "TEXT SEARCH CONFIGURATION", "TEXT SEARCH DICTIONARY", "TYPE",
    ];

    private readonly Dictionary<int, DumpEntry> _archive = dump.ToDictionary(entry => entry.Number);

    /// <summary>The numbers of all chosen entries, and of the optional ones among them.</summary>
    private readonly HashSet<int> _chosen = [], _optional = [];

    /// <summary>The chosen entries, in the order in which they must be run.</summary>
    public List<DumpEntry> Entries { get; } = [];

    /// <summary>The entries that are chosen only because the tables need them, such as a column's type.</summary>
    public List<DumpEntry> Recreated { get; } = [];

    /// <summary>The triggers, rules and foreign keys that a copy (<c>--as</c>) does not get, because they affect other tables.</summary>
    public List<DumpEntry> Omitted { get; } = [];

    /// <summary>The schemas that the entries are in and that the live database lacks.</summary>
    public List<CatalogObject> Schemas { get; } = [];

    /// <summary>
    /// Dumps the past state and chooses the entries. If a needed object or a role has been renamed since, it is renamed in the past state
    /// too, and the dump is taken again.
    /// </summary>
    public static async Task<Definition> ReadAsync(
        Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
    {
        if (plan is { Created: [], Objects.Count: 0, Schema: null, IsDatabase: false })
        {
            return new Definition(plan, [], []);
        }

        var family = plan.AllCreated;
        var parts = await family.PartsAsync(sessions.Past, cancellation);
        var related = await family.RelatedAsync(sessions.Past, cancellation);
        // The foreign keys that point to the recovered tables. A copy keeps only these.
        var inward = await sessions.Past.RowsAsync(
            "SELECT tableoid, oid FROM pg_constraint WHERE confrelid = ANY ($1::oid[])", CatalogObject.Read, cancellation, family.Oids);
        Dictionary<CatalogObject, List<CatalogObject>> references = [];
        foreach (var (item, dependent) in plan.Objects)
        {
            references[item] = await References.ReadAsync(sessions.Past, item, cancellation);
            related.AddRange(references[item].Select(named => named.Oid).Append(dependent.Relation));
        }

        while (true)
        {
            var archive = await SchemaArchive.DumpAsync(sessions, related, cancellation);
            var definition = new Definition(plan, archive, await InlineParts.AddAsync(sessions, plan, archive, cancellation));
            var own = archive.FindAll(entry => parts.Contains(entry.Item()) || entry.Kind == InlineParts.Column);
            if (family.Members.FirstOrDefault(table => !own.Exists(entry => entry.Id.Oid == table.Oid)) is { } absent)
            {
                throw new HistoryException(
                    $"Table {absent.Display} belongs to an extension", "create the extension, and recover the rows with --replace.");
            }

            var others = archive.Except(own).Where(entry => entry.Kind != "TABLE" && definition.IsPlanned(entry)).ToList();
            // A copy gets no trigger, no rule except one that holds a view's query, and no foreign key to a table outside it.
            definition.Omitted.AddRange(own.Concat(others).Where(entry => plan.IsCopy && !others.Exists(view => entry.Completes(view))
                && (entry.Kind is "TRIGGER" or "RULE" || (entry.Kind == "FK CONSTRAINT" && !inward.Contains(entry.Item())))));
            bool renamed = await definition.ChooseAsync(sessions, [.. own.Except(definition.Omitted)], isRequired: true, cancellation);
            renamed |= await definition.ChooseAsync(sessions, [.. others.Except(definition.Omitted)], isRequired: false, cancellation);
            definition.Complete(archive);
            await definition.FindSchemasAsync(sessions, cancellation);
            var items = definition.Entries.Select(definition.ItemOf).Where(item => !plan.Blocked.ContainsKey(item));
            if (renamed || await Renames.FollowRolesAsync(sessions, [.. items, .. definition.Schemas], report, cancellation))
            {
                continue;
            }

            // An object whose definition names something that has been renamed since cannot be created.
            foreach (var (item, named) in references)
            {
                var present = named.Where(other => !parts.Contains(other.Whole) && !plan.Objects.ContainsKey(other.Whole));
                if (await References.RenamedAsync(sessions, present, cancellation) is { } reason)
                {
                    plan.Blocked.TryAdd(item, reason);
                }
            }

            return definition;
        }
    }

    /// <summary>The entry's object. Its catalog is 0 if the entry only adds to others, as a grant does.</summary>
    public CatalogObject ItemOf(DumpEntry entry) => columns.GetValueOrDefault(entry.Number, entry.Item());

    public bool IsOptional(DumpEntry entry) => _optional.Contains(entry.Number);

    /// <summary>
    /// The optional entry that this entry completes, as a grant or a late query completes a view; otherwise null. That entry would be wrong
    /// without this one.
    /// </summary>
    public DumpEntry? CompletedBy(DumpEntry entry) => entry.AddsTo(_optional)
        ? _archive[entry.Needs.First(_optional.Contains)] : Needs(entry, "VIEW").FirstOrDefault(view => entry.Completes(view));

    /// <summary>The entries of one kind that an entry depends on, whether or not they are chosen.</summary>
    public IEnumerable<DumpEntry> Needs(DumpEntry entry, string kind) =>
        entry.Needs.Select(id => _archive.GetValueOrDefault(id)).OfType<DumpEntry>().Where(need => need.Kind == kind);

    private bool IsPlanned(DumpEntry entry) => plan.IsDatabase ? entry.Id.Catalog != 0 : plan.Objects.ContainsKey(ItemOf(entry));

    /// <summary>
    /// Chooses the entries, and searches their dependencies breadth first for objects that the live database lacks by name. One that was
    /// only renamed is renamed in the past state. Otherwise it is chosen too, if it is recreatable and the entries are required.
    /// </summary>
    /// <returns>Whether an object of the past state was renamed.</returns>
    private async Task<bool> ChooseAsync(Sessions sessions, List<DumpEntry> own, bool isRequired, CancellationToken cancellation)
    {
        _optional.UnionWith(own.Select(entry => entry.Number).Where(number => _chosen.Add(number) && !isRequired));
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

                if (!IsPlanned(need) && await Renames.FollowAsync(sessions, need.Item(), cancellation))
                {
                    renamed = true;
                }
                else if (recreatable && isRequired)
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

    /// <summary>
    /// Fills <see cref="Entries"/> with the chosen entries and what adds to them, such as comments and grants. A chosen type brings its
    /// shell type. A sequence that is recreated only as a dependency does not get its <c>OWNED BY</c>.
    /// </summary>
    private void Complete(List<DumpEntry> archive) => Entries.AddRange(archive.Where(entry => entry.Kind switch
    {
        _ when plan.IsDatabase || _chosen.Contains(entry.Number) => true,
        "SHELL TYPE" => archive.Exists(
            type => (type.Kind, type.Schema, type.Tag) == ("TYPE", entry.Schema, entry.Tag) && _chosen.Contains(type.Number)),
        "SEQUENCE OWNED BY" when Recreated.Exists(other => other.Number == entry.Needs[0] && !IsPlanned(other)) => false,
        _ => entry.AddsTo(_chosen),
    }));

    /// <summary>Fills <see cref="Schemas"/>. They come from the catalog, because a dump has no entry that creates <c>public</c>.</summary>
    private async Task FindSchemasAsync(Sessions sessions, CancellationToken cancellation)
    {
        if (plan.IsDatabase)
        {
            return;
        }

        var schemas = await sessions.Past.RowsAsync(
            """
            SELECT DISTINCT refclassid, refobjid FROM pg_depend JOIN unnest($1::oid[], $2::oid[]) o (classid, objid) USING (classid, objid)
            WHERE refclassid = 'pg_namespace'::regclass
            """,
            CatalogObject.Read, cancellation,
            CatalogObject.ArgumentsOf([.. Entries.Where(entry => !IsOptional(entry)).Select(entry => entry.Item())]));
        foreach (var schema in schemas.Union(plan.Schema is { } recovered ? [recovered] : []))
        {
            if (await schema.FindByNameAsync(sessions, cancellation) is null)
            {
                Schemas.Add(schema);
            }
        }
    }
}
