using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Runs a definition's entries in the live transaction. An optional entry that fails is left out and reported.</summary>
internal sealed class EntryCreation(
    Sessions sessions, RecoveryPlan plan, Definition definition, RecoveryReport report, CancellationToken cancellation)
{
    private readonly NpgsqlConnection _live = sessions.Live;
    private readonly ILookup<Stage, DumpEntry> _stages = definition.Entries.ToLookup(entry => StageOf(entry, definition));
    private readonly HashSet<int> _leftOut = [];

    private enum Stage
    {
        BeforeRows,
        AfterRows,
        Policies,
        Links,
        Last,
    }

    /// <summary>The entries that have not been left out.</summary>
    public IEnumerable<DumpEntry> Kept => definition.Entries.Where(entry => !_leftOut.Contains(entry.Number));

    public async Task BeforeRowsAsync()
    {
        foreach (var entry in definition.Omitted)
        {
            await LeaveOutAsync(
                entry, entry.Kind == "FK CONSTRAINT" ? "it would block changes of that table" : "it could change other tables");
        }

        await CreateAsync(_stages[Stage.BeforeRows]);
    }

    /// <summary>Creates indexes, constraints and triggers.</summary>
    public Task AfterRowsAsync() => CreateAsync(_stages[Stage.AfterRows]);

    /// <summary>Creates policies, rules and the tables' foreign keys. These may refer to other tables that are gone.</summary>
    public async Task LinkAsync()
    {
        var tables = (await sessions.Past.RowsAsync("SELECT oid, polrelid FROM pg_policy", row => (row.Oid(0), row.Oid(1)), cancellation))
            .ToDictionary();
        foreach (var policies in _stages[Stage.Policies].GroupBy(entry => tables[entry.Id.Oid]))
        {
            // A table gets all of its policies or none. Without one restrictive policy, the others would show more rows than they did.
            string? failure = policies.Select(Blocker).FirstOrDefault(reason => reason is not null)
                ?? (await _live.TryAsync(policies.SelectMany(entry => entry.Creation()), cancellation))?.MessageText;
            foreach (var entry in policies.Where(_ => failure is not null))
            {
                await LeaveOutAsync(entry, $"one of the table's policies fails ({failure}), and the others alone could show more rows");
            }
        }

        await CreateAsync(_stages[Stage.Links]);
    }

    /// <summary>Creates other tables' foreign keys, comments and grants. Then it reports each object as recreated or as gone.</summary>
    public async Task FinishAsync()
    {
        await CreateAsync(_stages[Stage.Last].OrderBy(entry => entry.Kind != "FK CONSTRAINT"));
        foreach (var entry in Kept.Where(_ => !plan.IsDatabase))
        {
            if (plan.Objects.TryGetValue(definition.ItemOf(entry), out var each) ? !each.IsPart : definition.Recreated.Contains(entry))
            {
                report.Recreated.Add(await NameAsync(entry));
            }
        }

        var tried = definition.Entries.Concat(definition.Omitted).Select(definition.ItemOf).ToHashSet();
        foreach (var each in plan.Objects.Values.Where(each => !each.IsPart && !tried.Contains(each.Item)))
        {
            if (await each.Item.DescribeAsync(sessions.Past, cancellation) is null
                || !await each.Item.HasNamesakeAsync(sessions, cancellation))
            {
                report.Dependents.Add(new Leftover(each.Name, each.Sql, plan.Blocked.GetValueOrDefault(each.Item)));
            }
        }
    }

    private static Stage StageOf(DumpEntry entry, Definition definition) => entry switch
    {
        { Section: DumpEntry.BeforeRows } => Stage.BeforeRows,
        { Section: DumpEntry.NoSection } or { Kind: "DEFAULT ACL" } => Stage.Last,

        // An index is built with a fixed search path, in which a user's function may fail that works when a row is inserted.
        { Kind: "INDEX" } when definition.Needs(entry, "FUNCTION").Any() && definition.Needs(entry, "TABLE").Any() => Stage.BeforeRows,
        { Kind: "POLICY" } => Stage.Policies,
        { Kind: "FK CONSTRAINT" } when definition.IsOptional(entry) => Stage.Last,
        { Kind: "FK CONSTRAINT" or "RULE" } when !definition.IsOptional(entry) => Stage.Links,
        _ => Stage.AfterRows,
    };

    private string? Blocker(DumpEntry entry) => plan.Blocked.GetValueOrDefault(definition.ItemOf(entry));

    private async Task CreateAsync(IEnumerable<DumpEntry> entries)
    {
        bool hasDefaultPrivileges = await _live.ScalarAsync<bool>("SELECT EXISTS (SELECT FROM pg_default_acl)", cancellation);
        foreach (var entry in entries)
        {
            var whole = definition.CompletedBy(entry);

            // A clause has come with its domain or foreign table, or the user has written a new one.
            if (entry.AddsTo(_leftOut) || (whole is not null && _leftOut.Contains(whole.Number))
                || (entry.Kind is InlineParts.Clause or "DEFAULT" && definition.IsOptional(entry)
                    && await entry.Item().HasNamesakeAsync(sessions, cancellation)))
            {
                _leftOut.Add(entry.Number);
                continue;
            }

            await PlaceAsync(entry);
            if (whole is not null || !(definition.IsOptional(entry) || entry.Kind is "RULE" or "FK CONSTRAINT"))
            {
                await RequireAsync(entry, whole);
            }
            else if ((Blocker(entry) ?? await TryAsync(entry)) is { } reason)
            {
                await LeaveOutAsync(entry, reason);
                continue;
            }

            if (hasDefaultPrivileges && entry.Id.Catalog is CatalogObject.Relations or CatalogObject.Functions or CatalogObject.Types)
            {
                uint oid = (await entry.Item().FindByNameAsync(sessions, cancellation))!.Value;
                await Privileges.ResetAsync(_live, entry.Item() with { Oid = oid }, cancellation);
            }
        }
    }

    /// <summary>Runs a required entry, without a savepoint, because COPY FREEZE needs a table of the same subtransaction.</summary>
    private async Task RequireAsync(DumpEntry entry, DumpEntry? whole)
    {
        try
        {
            await _live.ApplyAsync(entry.Creation(), cancellation);
            if (entry.AccessMethod.Length > 0 && entry.Kind == "TABLE")
            {
                // A partitioned table does not take its access method from default_table_access_method.
                await _live.ApplyResultsAsync(
                    "SELECT format('ALTER TABLE %s SET ACCESS METHOD %I', oid::regclass, $2) FROM pg_class "
                    + "WHERE oid = to_regclass($1) AND relkind = 'p'",
                    cancellation, entry.Drop.TrimEnd('\n', ';')["DROP TABLE ".Length..], entry.AccessMethod);
            }
        }
        catch (PostgresException e) when (!e.IsTransient)
        {
            if (whole is not null && plan.Blocked.TryAdd(definition.ItemOf(whole), e.MessageText))
            {
                throw new PlanChangedException();
            }

            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because {entry.Subject} cannot be created ({e.MessageText})",
                "recover or create what it needs first.", e);
        }
    }

    /// <returns>Why it fails, or null.</returns>
    private async Task<string?> TryAsync(DumpEntry entry)
    {
        var statements = entry.Creation();
        var refusal = await _live.TryAsync(statements, cancellation);
        if (refusal is not { SqlState: PostgresErrorCodes.ForeignKeyViolation }
            || await _live.TryAsync([statements[0] + " NOT VALID", .. statements.Skip(1)], cancellation) is not null)
        {
            return refusal?.MessageText;
        }

        report.Notes.Add(
            $"Foreign key {SqlText.Name(refusal.ConstraintName ?? entry.Tag)} is NOT VALID, because rows violate it "
            + $"({refusal.Detail?.TrimEnd('.')}); fix them, and run ALTER TABLE ... VALIDATE CONSTRAINT.");
        return null;
    }

    private async Task PlaceAsync(DumpEntry entry)
    {
        if (entry.Kind is not ("TABLE" or "INDEX" or "CONSTRAINT" or "MATERIALIZED VIEW"))
        {
            return;
        }

        string? tablespace = await _live.ScalarAsync<string>(
            """
            SELECT set_config('default_tablespace', coalesce((SELECT spcname FROM pg_tablespace WHERE spcname = $1), ''), true),
              set_config('default_table_access_method', coalesce(nullif($2, ''), 'heap'), true)
            """,
            cancellation, entry.Tablespace, entry.AccessMethod);
        if (tablespace != entry.Tablespace)
        {
            report.Notes.Add($"Tablespace {SqlText.Name(entry.Tablespace)} no longer exists, so {entry.Tag} is in the default one.");
        }
    }

    private async Task LeaveOutAsync(DumpEntry entry, string reason)
    {
        _leftOut.Add(entry.Number);
        var list = plan.Objects.ContainsKey(definition.ItemOf(entry)) && !plan.IsCopy ? report.Dependents : report.LeftOut;
        list.Add(new Leftover(await NameAsync(entry), entry.Script(definition.Entries), reason));
    }

    private async Task<string> NameAsync(DumpEntry entry) =>
        await definition.ItemOf(entry).DescribeAsync(sessions.Past, cancellation) ?? entry.Tag;
}
