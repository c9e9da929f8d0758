using System.Runtime.CompilerServices;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>Streams the inverse of intervals' rows into temporary tables of the present, in the present columns.</summary>
/// <param name="linksRows">Conflicts may be skipped; see <see cref="RowVersions"/>.</param>
/// <param name="keepsEqual">A row with a key is staged even if it was written with the values that it had.</param>
internal sealed class Staging(Workspace workspace, bool linksRows, bool keepsEqual)
{
    private readonly Dictionary<uint, Stage> _stages = [];
    private readonly RowVersions _versions = new(workspace);

    /// <summary>See <see cref="RowVersions.ProvePairsAsync"/>. Only an interval of one transaction has the proof.</summary>
    public bool ProvesPairs { get; init; }

    /// <summary>The stages that have rows, in the order of their tables' names.</summary>
    public List<Stage> Stages =>
        [.. _stages.Values.Where(stage => stage.Parts.Count > 0).OrderBy(stage => stage.Pair.Table.Display, StringComparer.Ordinal)];

    /// <summary>Sentences about values that the undo does not restore.</summary>
    public HashSet<string> Notes { get; } = [];

    /// <summary>Why rows cannot be carried over to the present, as the end of a sentence. The stages are then incomplete.</summary>
    public (string Reason, Table Table)? Obstacle { get; private set; }

    /// <summary>Stages an interval that is older than all intervals staged so far.</summary>
    /// <param name="pairs">Tables that have rows in both states, and that the workspace has.</param>
    /// <returns>The stages that got rows.</returns>
    public async Task<List<Stage>> AddAsync(
        Interval interval, RowReader reader, IEnumerable<TablePair> pairs, CancellationToken cancellation)
    {
        List<Stage> filled = [];
        foreach (var pair in pairs.TakeWhile(_ => Obstacle is null))
        {
            if (!_stages.TryGetValue(pair.Table.Oid, out var stage))
            {
                stage = _stages[pair.Table.Oid] = new Stage(workspace, workspace.NewStage(workspace.Tables[pair.Table.Oid]!), pair);
            }

            long count = stage.Changes.Count;
            stage.Pair = pair;
            await FillAsync(interval, reader, stage, cancellation);
            if (stage.Changes.Count > count)
            {
                stage.Parts.Add((count, stage.Changes.Count));
                filled.Add(stage);
                if (ProvesPairs)
                {
                    await _versions.ProvePairsAsync(stage, cancellation);
                }
            }
        }

        if (linksRows)
        {
            await _versions.LinkAsync(reader, interval, filled, cancellation);
        }

        await _versions.EndIntervalAsync(filled, cancellation);
        foreach (var stage in filled)
        {
            if (linksRows)
            {
                await _versions.LinkEqualAsync(stage.Changes, cancellation);
            }

            await stage.ComposeAsync(stage.Parts[^1], cancellation);
        }

        return filled;
    }

    private async Task FillAsync(Interval interval, RowReader reader, Stage stage, CancellationToken cancellation)
    {
        var (pair, changes) = (stage.Pair, stage.Changes);
        if (pair.Key.Count == 0 || !pair.Table.Key.Order().SequenceEqual(changes.Target.Table.Key.Order()))
        {
            changes.ForgetKey();
        }

        bool provesPairs = ProvesPairs && interval.Commits.Count == 1 && pair.Key.Count > 0;
        if (pair.SharesFile && (provesPairs || (interval.HasChains && (linksRows || pair.Key.Count == 0))))
        {
            await _versions.ReadChainsAsync(reader, pair, changes.Number, interval.Changed, cancellation);
        }

        var after = await ColumnMap.ReadAsync(reader.After, pair.Table, pair.Columns, workspace.Session, changes.Target, cancellation);
        var before = pair.SharesTuples && !pair.EarlierColumns.Contains(null)
            ? after
            : await ColumnMap.ReadAsync(reader.Before, pair.Before!, pair.EarlierColumns, workspace.Session, changes.Target, cancellation);
        if ((after.Obstacle ?? before.Obstacle) is { } reason)
        {
            Obstacle = await reader.ReadAsync(pair, interval.Changed, cancellation).AnyAsync(cancellation) ? (reason, pair.Before!) : null;
            return;
        }

        // A rewrite that kept all values is no change of rows.
        if (!pair.SharesFile && !keepsEqual && !await reader.ReadAsync(pair, interval.Changed, cancellation).AnyAsync(cancellation))
        {
            return;
        }

        long inserts = changes.Inserts;
        string create = changes.Count == 0 ? $"{changes.Create(dropOnCommit: false)};\n" : "";
        var rows = InverseAsync(
            reader.ReadAsync(pair, interval.Changed, byVersion: true, cancellation), stage, before, after, cancellation);
        await foreach (string sql in changes.FillAsync(rows, withOrigins: true, cancellation))
        {
            await workspace.Session.ExecuteAsync(create + sql, cancellation);
            create = "";
        }

        if (changes.Inserts > inserts && await FilledAsync(changes.Target.Table, after.Added, cancellation) is { } filled)
        {
            Obstacle ??= ($"column {filled.Name} of table {pair.Table.Display} was added and filled since, so its values in the deleted "
                + "rows are not known", pair.Before!);
        }
    }

    /// <summary>The first newer column that has values of its own. A migration may have computed them for all rows.</summary>
    private async Task<Column?> FilledAsync(Table table, List<Column> added, CancellationToken cancellation)
    {
        foreach (var column in added)
        {
            string rows = await Inheritance.RowsSharingAsync(workspace.Session, table, column, cancellation);
            string value = SqlText.TextOf($"t.{column.Sql}{column.TextCast}");
            if (await workspace.Session.ScalarAsync<bool>(
                $"SELECT EXISTS (SELECT FROM {rows} t WHERE {value} IS DISTINCT FROM {SqlText.Literal(column.Missing)})", cancellation))
            {
                return column;
            }
        }

        return null;
    }

    private async IAsyncEnumerable<StagedRow> InverseAsync(
        IAsyncEnumerable<RowChange> rows, Stage stage, ColumnMap before, ColumnMap after,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (pair, changes) = (stage.Pair, stage.Changes);
        var dropped = pair.Columns.Index()
            .Where(column => column.Item.Generated == 0 && changes.Target.Table.Column(column.Item.Number) is null).ToList();
        var filled = changes.Target.Table.Columns.Where(column => column.Generated != 'v').Index()
            .Where(each => pair.Before!.Column(each.Item.Number) is null && pair.Table.Column(each.Item.Number) is { IsNotNull: true })
            .ToList();
        await foreach (var (old, now) in rows.WithCancellation(cancellation))
        {
            if ((old?.Inexact ?? now?.Inexact) is not null)
            {
                Obstacle = ($"a value in table {pair.Table.Display} would not keep its bytes as UTF-8 text", pair.Before!);
                yield break;
            }

            foreach (var (at, column) in dropped)
            {
                if (old is not null && old.Values[at] != now?.Values[at])
                {
                    Obstacle = ($"column {column.Name} of table {pair.Table.Display} has been dropped since, and another column or table "
                        + "may have taken its values", pair.Before!);
                    yield break;
                }
            }

            var (present, wanted) = (after.Of(now), before.Of(old));
            foreach (var (at, column) in filled.Where(each => present?[each.Index] is not null && wanted is not null))
            {
                if (wanted![at] is null)
                {
                    wanted[at] = present![at];
                    Notes.Add($"The new column {column.Name} of {pair.Table.Display} is NOT NULL, so each key keeps its value there.");
                }
            }

            if (changes.Add(present, wanted, now?.Tid, keepsEqual || !changes.IsKeyed) is { } row)
            {
                yield return row with { Version = now?.Xmin, Origin = old is null ? null : (old.Xmin, old.Tid) };
            }
        }
    }
}
