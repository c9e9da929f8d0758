using System.Globalization;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Renames a table and its parts in the past state to names that are free in the live database.</summary>
internal static class NewNames
{
    private const string Holders = """
        SELECT o.tableoid, o.oid FROM (
            SELECT tableoid, oid, relnamespace, relname, 'r' FROM pg_class
            UNION ALL SELECT tableoid, oid, typnamespace, typname, 'r' FROM pg_type WHERE typrelid = 0 AND typsubscript = 0
            UNION ALL SELECT tableoid, oid, stxnamespace, stxname, 's' FROM pg_statistic_ext) o (tableoid, oid, schema, name, space)
          JOIN pg_namespace n ON n.oid = schema WHERE nspname = $1::name AND name = $2::name AND space = $3
        """;

    private const string Named = $"""
        SELECT o.tableoid, o.oid, nspname::text, name::text, kind FROM (
            SELECT tableoid, oid, relnamespace, relname, relkind::text FROM pg_class
            UNION ALL SELECT tableoid, oid, stxnamespace, stxname, 's' FROM pg_statistic_ext) o (tableoid, oid, schema, name, kind)
          JOIN pg_namespace n ON n.oid = schema WHERE (o.tableoid, o.oid) IN ({Family.Parts}) ORDER BY o.oid
        """;

    /// <summary>Describes the live relation or type that has this name; null if the name is free.</summary>
    public static async Task<string?> HolderAsync(Sessions sessions, string schema, string name, CancellationToken cancellation) =>
        await sessions.Live.RowsAsync(Holders, CatalogObject.Read, cancellation, schema, name, "r") is [var holder, ..]
            ? await holder.DescribeAsync(sessions.Live, cancellation) : null;

    /// <summary>Gives the table its name, which is free. A copy's parts are named after it; others keep their names if they can.</summary>
    public static async Task GiveAsync(
        Sessions sessions, Family family, string schema, string name, RecoveryReport report, CancellationToken cancellation)
    {
        var root = family.Root;
        bool isCopy = (schema, name) != (root.Schema, root.Name);
        if (isCopy)
        {
            foreach (var holder in await sessions.Past.RowsAsync(Holders, CatalogObject.Read, cancellation, schema, name, "r"))
            {
                await Renames.MoveAsync(sessions, holder, null, Renames.Unused(), cancellation);
            }
        }

        var parts = await sessions.Past.RowsAsync(
            Named, row => (Object: CatalogObject.Read(row), Schema: row.GetString(2), Name: row.GetString(3), Kind: row.GetString(4)),
            cancellation, family.Oids);
        string? moveTo = schema == root.Schema ? null : schema;

        // Indexes and sequences move with their table, so they are renamed first.
        foreach (var part in parts.OrderBy(part => family.Has(part.Object.Oid)).ThenBy(part => part.Object.Oid != root.Oid))
        {
            bool isRoot = part.Object == new CatalogObject(CatalogObject.Relations, root.Oid);
            string wanted = part.Name switch
            {
                _ when isRoot => name,
                var old when name == root.Name => old,
                var old when old.StartsWith(root.Name, StringComparison.Ordinal) => name + old[root.Name.Length..],
                var old => $"{name}_{old}",
            };
            string free = wanted == part.Name || isRoot ? wanted : Fit(wanted, "");
            for (int number = 1; !isRoot && await IsTakenAsync(free); number++)
            {
                free = Fit(wanted, number.ToString(CultureInfo.InvariantCulture));
            }

            string? to = part.Kind is "r" or "p" or "f" or "s" ? moveTo : null;
            if (free != part.Name || to is not null)
            {
                string? before = await part.Object.DescribeAsync(sessions.Past, cancellation);
                await Renames.MoveAsync(sessions, part.Object, to, free, cancellation);
                if (!isCopy)
                {
                    report.Notes.Add($"The name of {before} is taken, so it is now {SqlText.Name(free)}.");
                }
            }

            async Task<bool> IsTakenAsync(string candidate)
            {
                string space = part.Kind == "s" ? "s" : "r", target = moveTo ?? part.Schema;
                List<CatalogObject> past =
                [
                    .. await sessions.Past.RowsAsync(Holders, CatalogObject.Read, cancellation, part.Schema, candidate, space),
                    .. await sessions.Past.RowsAsync(Holders, CatalogObject.Read, cancellation, target, candidate, space),
                ];
                return candidate == name || past.Exists(holder => holder != part.Object)
                    || (await sessions.Live.RowsAsync(Holders, CatalogObject.Read, cancellation, target, candidate, space)).Count > 0;
            }
        }
    }

    private static string Fit(string name, string suffix)
    {
        int bytes = suffix.Length;
        return string.Concat(name.EnumerateRunes().TakeWhile(rune => (bytes += rune.Utf8SequenceLength) <= SqlText.MaxNameBytes)) + suffix;
    }
}
