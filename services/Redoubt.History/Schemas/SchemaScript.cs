using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>
/// Finds the statements that turn the earlier schema into the later one, by running them on a disposable copy: renames, drops, new objects
/// and columns; then the caller's rows; then constraints, indexes, owners and grants. It refuses unless both then dump alike.
/// </summary>
/// <param name="earlier">The copy's dump before any step.</param>
internal sealed class SchemaScript(
    Rehearsal copy, Database database, NpgsqlConnection later, List<DumpEntry> earlier, List<DumpEntry> wanted,
    CancellationToken cancellation)
{
    private const string UsedRoles = """
        SELECT DISTINCT pg_get_userbyid(refobjid)::text FROM pg_shdepend JOIN pg_database d ON d.oid = dbid
        WHERE datname = current_database() AND refclassid = 'pg_authid'::regclass ORDER BY 1
        """;

    private readonly Dictionary<string, List<Property>> _laterProperties = [];
    private List<Property> _owners = [];

    /// <summary>The objects that a script may drop and create again, although they were only altered.</summary>
    public static HashSet<(uint, uint)> Rebuilt(List<DumpEntry> earlier, List<DumpEntry> wanted) =>
    [
        .. earlier.Where(entry => entry.Kind != "TABLE" && !IsProperty(entry))
            .ExceptBy(wanted.Select(entry => (entry.Id, entry.Definition)), entry => (entry.Id, entry.Definition))
            .Select(entry => entry.Id),
    ];

    /// <summary>Gives the copy the roles that it lacks, and returns them. They belong to the cluster, so no script has them.</summary>
    public async Task<List<string>> AddRolesAsync()
    {
        List<string> missing =
        [
            .. (await later.TextsAsync(UsedRoles, cancellation))
                .Except(await copy.Session.TextsAsync("SELECT rolname::text FROM pg_roles", cancellation)),
        ];
        foreach (string role in missing)
        {
            await copy.ExecuteAsync($"CREATE ROLE {SqlText.Name(role)}", cancellation);
        }

        return missing;
    }

    /// <summary>Afterwards the copy has the later tables and columns, and nothing that refuses the later rows.</summary>
    public async Task BeforeRowsAsync(IReadOnlyDictionary<uint, Table> tables)
    {
        await new Renames(copy, cancellation).RunAsync(later);
        await UnsetAsync(PropertyQueries.Links);
        await copy.RunAsync(Drops(await DumpAsync()), cancellation);
        var columns = await ColumnSteps.PlanAsync(copy.Session, later, tables, cancellation);
        await copy.RunAsync(columns.Drops, cancellation);
        await UnsetAsync(PropertyQueries.Constraints);
        await UnsetAsync(PropertyQueries.Contents);

        // The owners are read before the new objects exist. So the script sets the owner of each new object, whoever runs it.
        _owners = await Property.ReadAsync(copy.Session, PropertyQueries.Owners, cancellation);
        var present = (await DumpAsync()).ToDictionary(entry => entry.Key);
        await copy.RunAsync(
            wanted.Where(entry => !entry.FollowsRows && !entry.IsIdentity).SelectMany(entry =>
                entry.Kind is "TABLE" or "FOREIGN TABLE" or "TYPE" && present.ContainsKey(entry.Key)
                    ? columns.Changes[entry.Id.Oid]
                    : Creation(entry, present)),
            cancellation);
        await SetAsync(PropertyQueries.Contents);

        // Foreign keys must see the rows of a new partition. If it has its indexes before it is attached, they keep their names.
        var attached = wanted.Where(entry => entry.Kind == "TABLE ATTACH").Select(entry => entry.Name).ToHashSet();
        var partitions = wanted.Where(entry => entry.Kind == "TABLE" && !present.ContainsKey(entry.Key) && attached.Contains(entry.Name))
            .Select(entry => entry.Number).ToHashSet();
        await copy.RunAsync(
            wanted.Where(entry => IsIndex(entry) && partitions.Overlaps(entry.Needs)).SelectMany(entry => Creation(entry, present)),
            cancellation);
        await SetAsync(PropertyQueries.Links);
    }

    public async Task AfterRowsAsync()
    {
        copy.Replan();
        await UnsetAsync(PropertyQueries.Constraints);
        await SetAsync(PropertyQueries.Constraints);
        var present = (await DumpAsync()).ToDictionary(entry => entry.Key);
        var missing = wanted.ToLookup(IsIndex);
        await copy.RunAsync(missing[true].SelectMany(entry => Creation(entry, present)), cancellation);
        await SetAsync(PropertyQueries.Links);
        await copy.RunAsync(missing[false].SelectMany(entry => Creation(entry, present)), cancellation);
        await SetAsync(PropertyQueries.Owners, _owners);
        foreach (string query in (string[])[PropertyQueries.Options, PropertyQueries.Grants, PropertyQueries.ColumnGrants])
        {
            await UnsetAsync(query);
            await SetAsync(query);
        }

        if (SchemaComparison.Compare(await DumpAsync(), wanted, sharesOids: false) is [var change, ..])
        {
            throw copy.Refusal(change.Subject);
        }
    }

    private static bool IsIndex(DumpEntry entry) => entry.Kind is "INDEX" or "CONSTRAINT";

    /// <summary><see cref="PropertyQueries"/> cover these.</summary>
    private static bool IsProperty(DumpEntry entry) => entry.Kind is "ACL" or "DEFAULT ACL" or "COMMENT" or "DEFAULT" or "CHECK CONSTRAINT"
        or "ROW SECURITY" or "SEQUENCE OWNED BY" or "TABLE ATTACH";

    /// <summary>Whether a change of this kind of object is made by dropping and creating it, which loses nothing.</summary>
    private static bool IsRecreated(DumpEntry entry) => entry.Kind is "INDEX" or "CONSTRAINT" or "FK CONSTRAINT" or "TRIGGER" or "RULE"
        or "POLICY" or "STATISTICS" or "EVENT TRIGGER" or "PUBLICATION TABLE" or "CAST" or "MATERIALIZED VIEW" or "FOREIGN TABLE"
        or "TEXT SEARCH CONFIGURATION";

    /// <summary>A subscription connects elsewhere, and a user mapping has a password.</summary>
    private static bool IsRefused(DumpEntry entry) => entry.Kind is "SUBSCRIPTION" or "USER MAPPING";

    private static IEnumerable<Step> Creation(DumpEntry entry, Dictionary<(string, string, string, string, int), DumpEntry> present)
    {
        var old = present.GetValueOrDefault(entry.Key);
        if (old is null && !IsProperty(entry) && !IsRefused(entry))
        {
            yield return new Step(entry.Subject, entry.Definition);
        }
        else if (old is not null && old.Definition != entry.Definition && entry.Kind is "VIEW" or "FUNCTION" or "PROCEDURE" or "AGGREGATE")
        {
            yield return new Step(entry.Subject, $"CREATE OR REPLACE {entry.Definition["CREATE ".Length..]}");
        }
    }

    private static string DropOf(DumpEntry entry) => entry.Drop switch
    {
        _ when entry.IsIdentity =>
            entry.Definition[..entry.Definition.LastIndexOf(" ADD GENERATED ", StringComparison.Ordinal)] + " DROP IDENTITY",
        var drop when drop.StartsWith("ALTER TABLE ONLY ", StringComparison.Ordinal) => $"ALTER TABLE {drop["ALTER TABLE ONLY ".Length..]}",
        var drop => drop,
    };

    /// <summary>
    /// An object with a new OID was dropped in between, perhaps because it blocked another change. An index also gets a new OID from
    /// <c>REINDEX CONCURRENTLY</c>.
    /// </summary>
    private IEnumerable<Step> Drops(List<DumpEntry> present)
    {
        var gone = earlier.Select(entry => entry.Id).Except(wanted.Select(entry => entry.Id)).ToHashSet();
        var byName = wanted.ToDictionary(entry => entry.Key);
        return from entry in Enumerable.Reverse(present)
               where !IsProperty(entry) && !IsRefused(entry) && entry.Id.Catalog != 0 && DropOf(entry).Length > 0
               let now = byName.GetValueOrDefault(entry.Key)
               where now is null
                   || (gone.Contains(entry.Id) && entry.Kind is not ("INDEX" or "SCHEMA"))
                   || (IsRecreated(entry) && entry.Definition != now.Definition
                       && (entry.Kind is "EVENT TRIGGER" or "TEXT SEARCH CONFIGURATION" || entry.FirstStatement != now.FirstStatement))
               select new Step(entry.Subject, DropOf(entry))
               {
                   Needed = $"pg_describe_object({entry.Id.Catalog}, {entry.Id.Oid}, 0) IS NOT NULL",
               };
    }

    private Task<List<DumpEntry>> DumpAsync() => DumpArchive.ReadAsync(database, null, cancellation);

    private async Task<List<Property>> LaterAsync(string query) => _laterProperties.GetValueOrDefault(query)
        ?? (_laterProperties[query] = await Property.ReadAsync(later, query, cancellation));

    private async Task UnsetAsync(string query)
    {
        var surplus = Property.Beyond(await Property.ReadAsync(copy.Session, query, cancellation), await LaterAsync(query));
        await copy.RunAsync(
            surplus.Reverse().Where(one => one.Unset is not null).Select(one => new Step(one.Subject, one.Unset!)), cancellation);
    }

    private async Task SetAsync(string query, List<Property>? present = null)
    {
        var missing = Property.Beyond(await LaterAsync(query), present ?? await Property.ReadAsync(copy.Session, query, cancellation));
        await copy.RunAsync(missing.Where(one => one.Set is not null).Select(one => new Step(one.Subject, one.Set!)), cancellation);
    }
}
