using Redoubt.Control.Branches;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Dumps the definitions of the past state, and builds the SQL that restores an entry.</summary>
internal static class SchemaArchive
{
    /// <summary>
    /// pg_dump locks and reads every table, so those that have nothing to do with $1 are excluded, if their names need no quoting.
    /// <c>--table</c> would omit statistics objects, and all that a table needs.
    /// </summary>
    private const string Unrelated = """
        SELECT format(E'exclude table %s.%s\n', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND c.oid >= 16384 AND nspname || relname ~ '^[a-z0-9_]+$' AND c.oid NOT IN (SELECT unnest($1::oid[]))
          AND (c.tableoid, c.oid) NOT IN (SELECT classid, objid FROM pg_depend WHERE deptype = 'e')
        """;

    /// <summary>The definitions of the past state, in the order of a restore.</summary>
    /// <param name="tables">The tables that must be in the dump. Others may be missing.</param>
    public static async Task<List<DumpEntry>> DumpAsync(Sessions sessions, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        var past = sessions.PastDatabase;
        if (!DumpArchive.IsAvailable(past))
        {
            throw new HistoryException($"A recovery needs pg_dump in {past.Bin}", "install PostgreSQL with its client programs.");
        }

        string filter = string.Concat(await sessions.Past.TextsAsync(Unrelated, cancellation, TableCatalog.Oids(tables)));
        return await DumpArchive.DumpAsync(past, ["--no-subscriptions", "--filter=-"], filter, sessions.IsBytes, cancellation);
    }

    /// <summary>The entry's object. Its catalog is 0 if the entry only adds to others, as comments and grants do.</summary>
    public static CatalogObject Item(this DumpEntry entry) => new(entry.Id.Catalog, entry.Id.Oid);

    /// <summary>The entry's definition, and the statement that sets its owner.</summary>
    public static List<string> Creation(this DumpEntry entry) => Owned(entry) is { } name
        ? [.. ScriptText.SplitDump(entry.Definition), $"ALTER {name} OWNER TO {SqlText.Name(entry.Owner)}"]
        : [.. ScriptText.SplitDump(entry.Definition)];

    /// <summary>The entry's SQL for a person to run, with its comments and grants.</summary>
    public static string Script(this DumpEntry entry, IEnumerable<DumpEntry> archive) => string.Join(
        '\n',
        archive.Where(other => other is { Needs: [var first, ..] } && first == entry.Number && other.Id.Catalog == 0).Prepend(entry)
            .Concat(archive.Where(other => other.Completes(entry))).SelectMany(Creation).Select(statement => statement + ";"));

    /// <summary>A view that needs a primary key is first created with NULLs, and gets its query from such a later entry.</summary>
    public static bool Completes(this DumpEntry rule, DumpEntry view) =>
        (rule.Kind, view.Kind) == ("RULE", "VIEW") && rule.Schema == view.Schema && rule.Tag == $"{view.Tag} _RETURN";

    /// <summary>Whether the entry only adds to one of the entries with these numbers, as a comment or a grant does.</summary>
    public static bool AddsTo(this DumpEntry entry, IReadOnlySet<int> numbers) => entry.Id.Catalog == 0
        && (entry.Kind.EndsWith(" ATTACH", StringComparison.Ordinal) ? entry.Needs : entry.Needs.Take(1)).Any(numbers.Contains);

    /// <summary>Its kind and name for <c>ALTER … OWNER</c>. An identity column's sequence follows its table, and has no drop.</summary>
    private static string? Owned(DumpEntry entry) => entry switch
    {
        { Owner: "" } or { Kind: "INDEX" or "TRIGGER" or "RULE" or "POLICY" or "CAST" or "EXTENSION" or "USER MAPPING" } => null,
        { Kind: "SCHEMA" } => $"SCHEMA {SqlText.Name(entry.Tag)}",
        { Kind: "TYPE" } => $"TYPE {SqlText.Name(entry.Schema, entry.Tag)}",
        _ when entry.Drop.StartsWith($"DROP {entry.Kind} ", StringComparison.Ordinal) => entry.Drop.TrimEnd('\n', ';')["DROP ".Length..],
        _ => null,
    };
}
