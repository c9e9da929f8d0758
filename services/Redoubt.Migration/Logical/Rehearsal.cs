using Npgsql;
using Redoubt.Control.Values;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Rights;
using Redoubt.Migration.Schemas;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Rehearses the copy without the rows to find obstacles, and discards the result (docs/decisions/0245).</summary>
internal sealed class Rehearsal(ImportRun run)
{
    /// <summary>The codes of the obstacles that prevent a rehearsal, because no schema could be read or no database created.</summary>
    private static readonly string[] Preventing =
        ["version", "standby", "database", "connect-right", "read-right", "create-right", "not-empty", "collation"];

    private readonly List<Obstacle> _found = [];

    /// <summary>The obstacles of a check together with those of the rehearsal.</summary>
    public async Task<List<Obstacle>> RunAsync(CheckResult check, CancellationToken cancellation)
    {
        if (check.Obstacles.Any(obstacle => obstacle.Severity == Severity.Blocker && Preventing.Contains(obstacle.Code)))
        {
            return [.. check.Obstacles];
        }

        // An export is rehearsed on its target, which alone knows its version's syntax, its libraries and its user's rights.
        await run.InScratchAsync(onTarget: run.Record.ClusterIsSource, async scratch =>
        {
            foreach (string database in check.Databases)
            {
                await LoadAsync(database, scratch, cancellation);
            }
        }, cancellation);
        await TryRolesAsync([.. check.Databases], cancellation);
        _found.AddRange(run.Skips.Unused.Select(name => new Obstacle(
            Severity.Blocker, "skip", null, $"Nothing that could be left out is named {UserText.Quote(name)}.",
            "Remove that name, or write it as the check prints it.")));
        var all = check.Obstacles.Concat(_found).DistinctBy(obstacle => obstacle.Skip ?? obstacle.Sentence);
        return [.. all.OrderBy(obstacle => obstacle.Severity)];
    }

    /// <summary>A dump puts inherited columns first, wherever they were.</summary>
    private async Task<IEnumerable<Obstacle>> ReorderedAsync(
        NpgsqlConnection source, NpgsqlConnection scratch, CancellationToken cancellation)
    {
        const string Columns = $"""
            SELECT c.oid::regclass::text, string_agg(attname, ', ' ORDER BY attnum) FROM {Scope.Relations}
              JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
            WHERE relkind IN ('r', 'p', 'f') AND {Scope.UserRelation} GROUP BY c.oid ORDER BY 1
            """;
        return from here in await source.TableAsync(Columns, cancellation)
               join there in await scratch.TableAsync(Columns, cancellation) on Statements.Plain(here[0]) equals Statements.Plain(there[0])
               where here[1] != there[1]
               select Consents.Ask(
                   run.Skips, Consents.ColumnOrderOf + here[0], "column-order", source.Database,
                   $"Table {here[0]} gets its columns in another order: {there[1]}.",
                   "Name the columns in its INSERT, COPY and SELECT statements, or import with --physical.");
    }

    /// <summary>On empty tables a query can fail for its values, so only an error about names and types counts.</summary>
    private static async Task RefreshAsync(
        SchemaDump dump, SchemaLoad load, NpgsqlConnection source, NpgsqlConnection scratch, CancellationToken cancellation)
    {
        foreach (string view in await Unreplicated.PopulatedViewsAsync(source, cancellation))
        {
            try
            {
                await scratch.ExecuteAsync("SET statement_timeout = '5s'; SET row_security = on; SET search_path = public", cancellation);
                await scratch.RunAsync(Statements.Contained($"REFRESH MATERIALIZED VIEW {view}"), cancellation);
            }
            catch (PostgresException e) when (e.IsRefusal() || e.SqlState == PostgresErrorCodes.QueryCanceled)
            {
                // The scratch roles have no memberships.
                if (e.SqlState is ['4', '2', ..] and not PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName
                    && dump.Entries.FirstOrDefault(entry => entry.Name == $"materialized view {view}") is { } entry)
                {
                    load.Add(entry, "cannot be refreshed", e);
                }
            }
        }
    }

    private async Task LoadAsync(string database, Scratch scratch, CancellationToken cancellation)
    {
        run.Message = $"Rehearsing the schema of database \"{database}\".";
        await using var source = await run.Source.OpenAsync(database, cancellation);
        var dump = await SchemaDump.ReadAsync(run.Host.DumpAsync, run.Source, source, null, cancellation);
        var present = await run.Target.Server.InSessionAsync(null, target => RoleFact.NamesAsync(target, cancellation), cancellation);
        var roles = (await RoleFact.NamesAsync(source, cancellation))
            .Where(role => present.Contains(role) || !run.Skips.Has(null, RoleFact.KeyOf(role)));
        await using var copy = await scratch.CreateAsync(dump, roles, cancellation);
        var defaults = await ServerDefaults.ReadAsync(run.Source, database, cancellation);
        _found.AddRange(await ServerDefaults.UnknownAsync(run.Source, database, defaults.Keys, cancellation));
        string? path = defaults.GetValueOrDefault("search_path");
        var load = new SchemaLoad(dump, copy) { Pins = await Holds.PinsAsync(source, path, cancellation) };
        string[] untried = scratch.KeepsNames ? [] : ["extension pg_cron", "comment on extension pg_cron"];
        await load.RunAsync(dump.Entries.Where(entry => !entry.IsOfDatabase && !untried.Contains(entry.Name)), cancellation);
        await load.CompareAsync(cancellation);
        string[] failed = [.. load.Found.Select(one => one.Obstacle.Subject).OfType<string>()];
        _found.AddRange(await new PrivilegeCopy(source, copy, run.Skips) { Missing = [.. failed, .. untried] }.RunAsync(cancellation));
        if (run.Skips.Names.Count > 0)
        {
            var keyless = (await Publisher.KeylessAsync(copy, cancellation)).Except(await Publisher.KeylessAsync(source, cancellation));
            _found.AddRange(keyless.Select(table => new Obstacle(
                Severity.Blocker, "skip", database, $"Table {table} would lack its replica identity.", "Keep its key, or skip it too.")));
        }

        _found.AddRange(await ReorderedAsync(source, copy, cancellation));
        await RefreshAsync(dump, load, source, copy, cancellation);

        // Skipping a table skips its indexes, so they are not reported beside it.
        var parts = await Skips.FindAsync(source, failed, cancellation);
        _found.AddRange(load.Found.Where(one => parts[one.Address].All(name => name == one.Obstacle.Subject)).Select(one => one.Obstacle));
    }

    /// <summary>Tries to copy the roles on the target itself, in a transaction that is rolled back.</summary>
    private async Task TryRolesAsync(string[] databases, CancellationToken cancellation)
    {
        run.Message = "Rehearsing the roles.";
        await using var source = await run.Source.OpenAsync(null, cancellation);
        await using var target = await run.Target.OpenAsync(null, cancellation);
        var policy = new RolePolicy(databases, [], run.Skips) { IsShared = run.Record.ClusterIsSource, IsTrial = true };
        var roles = new RoleCopy(source, target, policy, []);
        await roles.BeginAsync(cancellation);
        await target.ExecuteAsync("ROLLBACK", cancellation);
        _found.AddRange(roles.Found);
        foreach (string database in databases.Where(_ => roles.Stronger.Any()))
        {
            _found.AddRange(await run.Source.Server.InSessionAsync(
                database, session => PrivilegeCopy.LentAsync(session, roles.Stronger, cancellation), cancellation));
        }
    }
}
