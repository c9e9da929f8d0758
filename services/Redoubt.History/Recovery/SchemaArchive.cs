using Redoubt.Control.Branches;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>Dumps the definitions of the past state, and tells how to restore an entry.</summary>
internal static class SchemaArchive
{
    /// <summary>
    /// pg_dump locks and reads every table, so those that have nothing to do with $1 are excluded, if their names need no quoting.
    /// <c>--table</c> would omit statistics objects, and all that a table needs.
    /// </summary>
    private const string Unrelated = """
        SELECT format(E'exclude table %s.%s\n', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND c.oid >= 16384 AND nspname || relname ~ '^[a-z0-9_]+$' AND c.oid NOT IN (SELECT unnest($1::oid[]))
        """;

    /// <summary>The definitions of the past state, in the order of a restore.</summary>
    /// <param name="sessions">Has the past state.</param>
    /// <param name="tables">Other tables may be missing.</param>
    /// <param name="cancellation">Ends pg_dump.</param>
    public static async Task<List<DumpEntry>> DumpAsync(Sessions sessions, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        var past = sessions.PastDatabase;
        if (!DumpArchive.IsAvailable(past))
        {
            throw new HistoryException($"Recovering a table needs pg_dump in {past.Bin}; install PostgreSQL with its client programs.");
        }

        string filter = string.Concat(await sessions.Past.TextsAsync(Unrelated, cancellation, Statements.Oids(tables)));
        return await DumpArchive.DumpAsync(past, ["--no-subscriptions", "--filter=-"], filter, sessions.IsBytes, cancellation);
    }

    /// <summary>It has no catalog if the entry only adds to others, as comments and grants do.</summary>
    public static CatalogObject Item(this DumpEntry entry) => new(entry.Id.Catalog, entry.Id.Oid);

    /// <summary>Its definition, and the change of its owner.</summary>
    public static List<string> Creation(this DumpEntry entry) => HasOwner(entry)
        ? [
            .. ScriptText.SplitDump(entry.Definition),
            $"ALTER {entry.Drop.TrimEnd('\n', ';')["DROP ".Length..]} OWNER TO {SqlText.Name(entry.Owner)}",
        ]
        : [.. ScriptText.SplitDump(entry.Definition)];

    /// <summary>For a person to run.</summary>
    public static string Script(this DumpEntry entry) => string.Join('\n', entry.Creation().Select(statement => statement + ";"));

    /// <summary>It only adds to one of the entries with these numbers.</summary>
    public static bool AddsTo(this DumpEntry entry, IReadOnlySet<int> numbers) => entry.Id.Catalog == 0
        && (entry.Kind.EndsWith(" ATTACH", StringComparison.Ordinal) ? entry.Needs : entry.Needs.Take(1)).Any(numbers.Contains);

    /// <summary>An identity column's sequence follows its table, and has no statement that drops it.</summary>
    private static bool HasOwner(DumpEntry entry) => entry.Owner.Length > 0
        && entry.Drop.StartsWith($"DROP {entry.Kind} ", StringComparison.Ordinal)
        && entry.Kind is not ("INDEX" or "TRIGGER" or "RULE" or "POLICY" or "CAST" or "EXTENSION");
}
