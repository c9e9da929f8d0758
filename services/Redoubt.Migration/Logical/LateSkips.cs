using Npgsql;
using Redoubt.Control.Values;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>
/// Records what an order leaves out. A published table cannot be taken out again: the slot still has its changes, and the worker fails
/// on those unless the target keeps a table that fits them.
/// </summary>
internal static class LateSkips
{
    private const string Published = """
        SELECT 'pg_class'::regclass::oid, prrelid FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1
        """;

    /// <summary>The names in an order's skip list that are neither accepted nor declined yet.</summary>
    public static string[] NewAmong(IReadOnlyList<string>? names, ImportRecord record) =>
        [.. (names ?? []).Except(record.Skip ?? []).Except(record.DeclinedSkip ?? [])];

    /// <summary>Those of the names that would leave out a table that is already published.</summary>
    public static async Task<List<string>> ReplicatedAsync(
        NpgsqlConnection source, DatabaseRecord database, string[] names, CancellationToken cancellation)
    {
        var parts = await Skips.FindAsync(source, names, cancellation);
        var tables = await source.RowsAsync(Published, row => row.Address(), cancellation, database.Slot);
        return [.. tables.SelectMany(table => parts[table]).Distinct()];
    }

    /// <summary>An unfinished copy of such a table's database begins again. Otherwise the name and its request are refused.</summary>
    public static async Task RecordAsync(ImportRun run, string[] names, string request, CancellationToken cancellation)
    {
        var record = run.Record;
        List<string> declined = [];
        foreach (var database in record.Databases.Where(database => database.Copy >= Copy.Filled))
        {
            await using var source = await run.Source.OpenAsync(database.Name, cancellation);
            var replicated = await ReplicatedAsync(source, database, names, cancellation);
            if (record is { Stage: Stage.Following, Failure: null })
            {
                declined.AddRange(replicated.Except(declined).ToList());
            }
            else if (replicated.Count > 0)
            {
                database.Copy = Copy.Claimed;
            }
        }

        if (declined.Count > 0)
        {
            record.DeclinedSkip = [.. record.DeclinedSkip ?? [], .. declined];
            record.Refusal = $"The rows of {string.Join(", ", declined.Select(name => UserText.Quote(name)))} are already replicated, "
                + "so that is not left out; drop it after the cutover, or cancel and start again.";
            record.Refused = request;
            run.Warn(record.Refusal);
        }

        if (names.Except(declined).ToList() is [_, ..] accepted)
        {
            record.Skip = [.. record.Skip ?? [], .. accepted];
            if (accepted.FindAll(name => !Consents.Name().IsMatch(name)) is [_, ..] objects)
            {
                string state = record.HasRoles ? "no longer copied or compared, and stays as the target has it" : "left out";
                run.Warn($"This is {state}: {string.Join(", ", objects)}.");
            }
        }

        await run.SaveAsync(cancellation);
    }
}
