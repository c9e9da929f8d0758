using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Verification;
using Redoubt.Processes;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Compares the target's schema and rows with the source's.</summary>
internal sealed class Comparison(ImportRun run)
{
    /// <summary>A cutover relies on a comparison that took longer than this, if it ended within <see cref="ValidFor"/>.</summary>
    private static readonly TimeSpan Costly = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ValidFor = TimeSpan.FromHours(1);

    private readonly SchemaMatch _match = new(run);
    private (string Of, long At, IReadOnlyList<(string, string)> Changing)? _costlyAndEqual;

    private string Subject => FormattableString.Invariant($"{string.Concat(run.Record.Databases.Select(d => d.Slot))} {_match.Generation}");

    /// <summary>The error message for a lost slot.</summary>
    public static string Lost(ImportRun run, DatabaseRecord database) =>
        $"The source has lost the replication slot of database \"{database.Name}\", and with it changes"
        + (run.Record.IsReversed ? "; cancel, and copy the data back anew." : ", so that database must be copied again.");

    /// <summary>Runs the verification that the order requests, and records its result.</summary>
    public async Task VerifyAsync(CancellationToken cancellation)
    {
        string? request = run.Order.VerifyRequest;
        ImportVerification result;
        try
        {
            string? difference = run.Record.Stage == Stage.Following ? await SchemaDifferenceAsync(cancellation) : null;
            result = difference is null ? Describe(await CompareAsync(aligns: false, only: null, cancellation))
                : new ImportVerification { Differences = [$"The schema differs. {difference}"] };
        }
        catch (Exception e) when (e is CliException or NpgsqlException)
        {
            result = new ImportVerification { Problem = Failures.Describe(e, run.Message) };
        }

        run.Record.Verification = result with { Request = request };
        await run.SaveAsync(cancellation);
    }

    public async Task RequireSameSchemaAsync(CancellationToken cancellation)
    {
        foreach (var database in run.Record.Databases)
        {
            await using var source = await run.Source.OpenAsync(database.Name, cancellation);
            await using var target = await run.Target.OpenAsync(database.Name, cancellation);
            _ = await FollowSchemaAsync(database, source, target, waits: true, cancellation);
        }
    }

    /// <summary>
    /// Accepts a migration that was run on both servers, and fails if they differ. With <paramref name="waits"/>, it also waits for the
    /// rows of the new tables.
    /// </summary>
    /// <returns>Whether there was a migration.</returns>
    public async Task<bool> FollowSchemaAsync(
        DatabaseRecord database, NpgsqlConnection source, NpgsqlConnection target, bool waits, CancellationToken cancellation)
    {
        if (OldServer.RefusesLogins(database.TargetLock) && await Fence.WrittenAsync(target, cancellation) is null)
        {
            await Fence.RaiseAsync(target, admitsAdministrators: true, cancellation);
        }

        int before = _match.Generation;
        await _match.RequireAsync(database, source, target, cancellation);
        var tables = new NewTables(run, database, source, target);
        _costlyAndEqual = await tables.AddAsync(cancellation) ? null : _costlyAndEqual;
        if (waits)
        {
            await tables.AwaitAsync(cancellation);
        }

        return _match.Generation != before;
    }

    /// <summary>Fails if the rows differ. A worker silently skips the update of a row that it does not find.</summary>
    /// <remarks>The tables that cannot be proved equal now are left for <see cref="RequireSameRestAsync"/>.</remarks>
    public async Task RequireSameRowsAsync(CancellationToken cancellation)
    {
        var only = _costlyAndEqual is var (of, at, changing) && of == Subject && Stopwatch.GetElapsedTime(at) < ValidFor ? changing : null;
        var result = await CompareAsync(aligns: true, only, cancellation);
        RequireEqual(result);
        run.Record.Databases.ForEach(database =>
            database.UnprovedTables = [.. result.Changing.Where(one => one.Database == database.Name).Select(one => one.Table)]);
    }

    /// <summary>Fails if the remaining tables differ. The source must be locked, and the target must have all its commits.</summary>
    public async Task RequireSameRestAsync(CancellationToken cancellation)
    {
        var tables = run.Record.Databases.SelectMany(database => (database.UnprovedTables ?? []).Select(table => (database.Name, table)));
        var result = await CompareAsync(aligns: false, [.. tables], cancellation);
        RequireEqual(result);
        if (result.Changing is [var (database, table), ..])
        {
            throw new CliException($"Table {table} of database \"{database}\" was written during the pause", "repeat the cutover.");
        }
    }

    /// <summary>Waits until the target shows all that the source has committed so far, and fails if it never will.</summary>
    public async Task CatchUpAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        if (!await Publisher.HasSlotAsync(source, database, cancellation))
        {
            throw new CliException(Lost(run, database));
        }

        await Subscriber.AwaitAsync(run, target, database, await Publisher.MarkAsync(source, cancellation), cancellation);
    }

    private static void RequireEqual(VerifyResult result)
    {
        if (result.Differences is [var first, ..])
        {
            throw new CliException("The target differs from the source", $"run verify, then fix the rows or start again. {first}");
        }
    }

    private static ImportVerification Describe(VerifyResult result) => new()
    {
        Tables = result.Tables,
        Rows = result.Rows,
        ChangingTables = result.Changing.Count,
        Differences = [.. result.Differences.Select(d => d.ToString()), .. result.More ? ["More rows differ."] : Array.Empty<string>()],
    };

    private async Task<string?> SchemaDifferenceAsync(CancellationToken cancellation)
    {
        try
        {
            await RequireSameSchemaAsync(cancellation);
            return null;
        }
        catch (CliException e) when (e.InnerException is null)
        {
            return e.Message;
        }
    }

    private async Task<VerifyResult> CompareAsync(
        bool aligns, IReadOnlyCollection<(string Database, string Table)>? only, CancellationToken cancellation)
    {
        var earlier = only is null ? null : _costlyAndEqual;
        _costlyAndEqual = null;
        long began = Stopwatch.GetTimestamp();
        var databases = run.Record.Databases;
        bool follows = run.Record.Stage == Stage.Following;
        run.Message = "Comparing the rows.";
        var verifier = new RowVerifier(
            run.Source.Server, run.Target.Server,
            (name, token) => follows ? CatchUpAsync(databases.Find(database => database.Name == name)!, token) : Task.CompletedTask)
        {
            Aligns = aligns,
            Only = only,
            Progress = (tables, rows) =>
                run.Message = $"Comparing the rows: {Plural.Of(rows, "row")} of {Plural.Of(tables, "table")} so far.",
        };
        var result = await verifier.RunAsync([.. databases.Select(database => database.Name)], cancellation);
        bool isCostly = only is null && Stopwatch.GetElapsedTime(began) > Costly;
        _costlyAndEqual = !result.Equal ? null : isCostly ? (Subject, Stopwatch.GetTimestamp(), result.Changing) : earlier;
        return result;
    }
}
