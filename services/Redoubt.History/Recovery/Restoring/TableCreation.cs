using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Fills the tables that the live transaction has created, and attaches those that are partitions.</summary>
internal sealed class TableCreation(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
{
    private readonly NpgsqlConnection _live = sessions.Live;
    private readonly List<string> _publications = [];

    public List<RowLoad> Loads { get; } = [];

    public async Task LoadAsync()
    {
        // All tables are truncated for their subscribers before any is loaded, because two of them may share an inheritance child.
        List<Family> created = [];
        foreach (var (_, schema, name) in plan.Created)
        {
            created.Add(await Family.ReadAsync(_live, (await Relation.FindAsync(_live, schema, name, cancellation))!.Oid, cancellation));
            _publications.AddRange(await Publications.BeginLoadAsync(_live, created[^1], report, cancellation));
        }

        var all = Family.Union(created);
        var targets = all.Members.ToDictionary(table => table.Sql);
        var checks = await UnvalidatedChecks.DropAsync(_live, all, cancellation);

        // A recreated inheritance child gets the columns that its parent has now, which may be more than it had.
        var newer = new NewerColumns(_live, cancellation);
        foreach (var source in plan.Created.Select(table => table.Family.Root))
        {
            var renamed = await Family.ReadAsync(sessions.Past, source.Oid, cancellation);
            long rows = 0;
            foreach (var table in renamed.Members)
            {
                if (targets.Remove(table.Sql, out var target))
                {
                    await newer.ReadAsync(table, target);
                    Loads.Add(await RowLoad.PlanAsync(sessions, table, target, cancellation));
                    rows += table.HasRows ? await Loads[^1].RunAsync(sessions, source.Schema, freeze: true, report, cancellation) : 0;
                }
            }

            report.Tables.Add(new RecoveredTable(source.Display, renamed.Root.Display, rows));
        }

        await newer.CheckAsync();
        await _live.ApplyAsync(checks, cancellation);
    }

    public async Task AttachAsync(IEnumerable<(string Partition, string Sql)> links)
    {
        foreach (var (partition, sql) in links)
        {
            if (await _live.TryAsync([sql], cancellation) is { } refusal)
            {
                throw HistoryException.WithRemedies(
                    $"Partition {partition} cannot be attached again ({refusal.MessageText}).", refusal);
            }

            await Publications.NoteParentsAsync(_live, partition, _publications, report, cancellation);
        }
    }
}
