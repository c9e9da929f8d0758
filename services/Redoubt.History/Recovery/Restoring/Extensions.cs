using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Handles the data that extensions keep besides their definitions: rows of the user's tables, and rows of their own.</summary>
internal static class Extensions
{
    /// <summary>The tables of the extension $1, each with the filter of <c>pg_extension_config_dump</c> or NULL.</summary>
    private const string Members = """
        SELECT c.oid, extcondition[array_position(extconfig, c.oid)]
        FROM pg_extension e JOIN pg_depend ON (refclassid, refobjid, deptype) = (e.tableoid, e.oid, 'e')
          JOIN pg_class c ON (c.tableoid, c.oid) = (classid, objid) AND relkind = 'r' WHERE e.oid = $1::oid ORDER BY 1
        """;

    /// <summary>Refuses tables that would not come back whole.</summary>
    public static async Task CheckAsync(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
    {
        await ExtensionStorage.RefuseElsewhereAsync(sessions.Past, plan.AllTables.Members.Select(table => table.Oid), cancellation);
        var tables = plan.AllTables.Members;
        var created = plan.AllCreated;
        var listed = await ExtensionStorage.ListedAsync(sessions.Past, [.. tables.Select(table => table.Oid)], cancellation);
        var present = await TableCatalog.ReadAsync(sessions.Live, listed.Keys, cancellation);
        foreach (var table in tables.Where(table => listed.ContainsKey(table.Oid) && !plan.IsCopy))
        {
            // PostgreSQL routes no row to an inheritance child, so the extension did, and it would not know a new one.
            if (table.Parents.Count > 0 && table.Root == table.Oid && !present.ContainsKey(table.Oid))
            {
                var parent = await Relation.FindAsync(sessions.Past, table.Parents[0], cancellation);
                throw HistoryException.WithRemedies(
                    $"Extension {listed[table.Oid]} kept rows of {parent!.Display} in {table.Display}, which only it can create.");
            }

            if (created.Has(table.Oid) && !plan.IsDatabase)
            {
                report.Notes.Add($"Extension {listed[table.Oid]} listed {table.Display} in its catalog; register the table there again.");
            }
        }
    }

    /// <summary>Gives a recreated extension its privileges, and the rows that a dump has of it if it is itself being recovered.</summary>
    public static async Task FillAsync(
        Sessions sessions, RecoveryPlan plan, DumpEntry extension, RecoveryReport report, CancellationToken cancellation)
    {
        const string Version = "SELECT extversion FROM pg_extension WHERE extname = $1::name";
        string? then = await sessions.Past.ScalarAsync<string>(Version, cancellation, extension.Tag);
        if (await sessions.Live.ScalarAsync<string>(Version, cancellation, extension.Tag) is { } now && now != then)
        {
            report.Notes.Add($"Extension {extension.Tag} had version {then}, and now has the default version, {now}.");
        }

        const string Owner = "SELECT rolname::text FROM pg_extension, pg_roles r WHERE extname = $1::name AND r.oid = extowner";
        if (await sessions.Past.ScalarAsync<string>($"{Owner} AND NOT rolsuper", cancellation, extension.Tag) is { } owner)
        {
            report.Notes.Add($"Extension {extension.Tag} belonged to {SqlText.Name(owner)}, and now belongs to the superuser.");
        }

        await Privileges.CopyMembersAsync(sessions, extension.Tag, report, cancellation);
        if (!plan.IsDatabase && !plan.Objects.ContainsKey(extension.Item()))
        {
            return;
        }

        var filters = (await sessions.Past.RowsAsync(
            Members, row => (row.Oid(0), row.GetValue(1) as string), cancellation, (long)extension.Id.Oid)).ToDictionary();
        var tables = await TableCatalog.ReadAsync(sessions.Past, filters.Keys, cancellation);
        foreach (var table in tables.Values.Where(table => table.HasRows))
        {
            var load = await RowLoad.ToNamesakeAsync(sessions, table, cancellation) ?? throw HistoryException.WithRemedies(
                $"Nothing was recovered, because extension {extension.Tag} no longer creates its table {table.Display} as it was.");
            if (filters[table.Oid] is { } filter)
            {
                // The table's foreign keys already exist, and these rows have satisfied them, so the replica role skips their checks.
                await sessions.Live.ApplyAsync(
                    ["SET LOCAL session_replication_role = replica", $"DELETE FROM ONLY {table.Sql} {filter}"], cancellation);
                await (load with { Filter = filter }).RunAsync(sessions, table.Schema, freeze: false, report, cancellation);
            }
            else if (!await load.IsEqualAsync(sessions, cancellation))
            {
                report.LeftOut.Add(new Leftover($"rows of {table.Display}", null, $"extension {extension.Tag} keeps them out of dumps"));
            }
        }
    }
}
