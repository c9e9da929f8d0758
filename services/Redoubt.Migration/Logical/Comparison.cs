using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Migration.Verification;
using Redoubt.Processes;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Finds out whether the target still is a copy of the source.</summary>
internal sealed class Comparison(ImportRun run)
{
    /// <summary>A cutover relies on a comparison that took longer than this, if it ended within <see cref="ValidFor"/>.</summary>
    private static readonly TimeSpan Costly = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ValidFor = TimeSpan.FromHours(1);

    private (string Slot, long At)? _costlyAndEqual;

    /// <summary>The sentence for changes of the source's schema; null when there are none.</summary>
    public static string? Describe(List<string> changes) => changes.Count == 0 ? null
        : $"The source's schema has changed since the copy: {changes[0]}"
            + (changes.Count > 1 ? $", with {Plural.Of(changes.Count - 1, "other change")}" : "")
                + "; undo that, or cancel and start again.";

    /// <summary>The sentence for a slot that cannot go on.</summary>
    public static string Lost(DatabaseRecord database) =>
        $"The source has lost the replication slot of database \"{database.Name}\", and with it changes; cancel and start again.";

    /// <summary>Answers the order's request.</summary>
    public async Task VerifyAsync(CancellationToken cancellation)
    {
        string? request = run.Order.VerifyRequest;
        ImportVerification result;
        try
        {
            var changes = run.Record.Stage == Stage.Following ? await run.SchemaChangesAsync(run.Record.Databases, cancellation) : [];
            result = changes.Count == 0 ? await CompareAsync(cancellation)
                : new ImportVerification { Differences = [.. changes.Take(RowVerifier.Limit).Select(c => $"The schema differs: {c}.")] };
        }
        catch (Exception e) when (e is MigrationException or NpgsqlException)
        {
            result = new ImportVerification { Problem = Failures.Describe(e, run.Message) };
        }

        run.Record.Verification = result with { Request = request };
        await run.SaveAsync(cancellation);
    }

    /// <exception cref="MigrationException">It is not the same.</exception>
    public async Task RequireSameSchemaAsync(CancellationToken cancellation)
    {
        if (Describe(await run.SchemaChangesAsync(run.Record.Databases, cancellation)) is { } changed)
        {
            throw new MigrationException(changed);
        }
    }

    /// <summary>A worker skips the update of a row that it does not find, and says nothing.</summary>
    /// <exception cref="MigrationException">They are not the same.</exception>
    public async Task RequireSameRowsAsync(CancellationToken cancellation)
    {
        if (_costlyAndEqual is var (slot, at) && slot == run.Record.Databases[0].Slot && Stopwatch.GetElapsedTime(at) < ValidFor)
        {
            return;
        }

        if (await CompareAsync(cancellation) is { Differences: [var first, ..] })
        {
            throw new MigrationException($"The target differs from the source; run verify, then fix the rows or start again. {first}");
        }
    }

    /// <summary>Returns when the target shows all that the source has committed so far.</summary>
    /// <exception cref="MigrationException">It never will.</exception>
    public async Task CatchUpAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        if (!await source.ScalarAsync<bool>(
            "SELECT wal_status IS DISTINCT FROM 'lost' FROM pg_replication_slots WHERE slot_name = $1", cancellation, database.Slot))
        {
            throw new MigrationException(Lost(database));
        }

        await Subscriber.AwaitAsync(run, target, database, await Publisher.MarkAsync(source, cancellation), cancellation);
    }

    private async Task<ImportVerification> CompareAsync(CancellationToken cancellation)
    {
        _costlyAndEqual = null;
        long began = Stopwatch.GetTimestamp();
        var databases = run.Record.Databases;
        bool follows = run.Record.Stage == Stage.Following;
        run.Message = "Comparing the rows.";
        var verifier = new RowVerifier(
            run.Source.Server, run.Target.Server,
            (name, token) => follows ? CatchUpAsync(databases.Find(database => database.Name == name)!, token) : Task.CompletedTask)
        {
            Progress = (tables, rows) =>
                run.Message = $"Comparing the rows: {Plural.Of(rows, "row")} of {Plural.Of(tables, "table")} so far.",
        };
        var result = await verifier.RunAsync([.. databases.Select(database => database.Name)], cancellation);
        _costlyAndEqual = result.Equal && Stopwatch.GetElapsedTime(began) > Costly ? (databases[0].Slot, Stopwatch.GetTimestamp()) : null;
        return new ImportVerification
        {
            Tables = result.Tables,
            Rows = result.Rows,
            Differences = [.. result.Differences.Select(d => d.ToString()), .. result.More ? ["More rows differ."] : Array.Empty<string>()],
        };
    }
}
