using System.Globalization;
using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.History.Tests.Diff;
using Redoubt.History.Undo;

namespace Redoubt.History.Tests.Undo.Model;

/// <summary>
/// One small table through random writes, rewrites, schema changes, recoveries and undos. Its values are few, so that equal rows and
/// returning values are common. After each step the table must be as in one of the <see cref="World"/>s.
/// </summary>
internal sealed class Story(Database live, int seed, Dictionary<string, int> tally) : IAsyncDisposable
{
    /// <summary>The members of the tally. A needless refusal is one of an undo that is possible in every world.</summary>
    public const string Undone = "undone", InPart = "undone in part", Refused = "refused", Needless = "refused needlessly";

    private const int Steps = 32, MostWorlds = 300, MostRows = 5;

    /// <summary>The undo follows the update chains of the rows that have an <c>xmax</c> before a commit, as they do on a branch.</summary>
    private const string Lock = "SELECT FROM t FOR UPDATE";

    private readonly Random _random = new(seed);
    private readonly StockTimeline _timeline = new(live);
    private readonly bool _isKeyed = seed % 2 == 0;
    private readonly List<Commit> _all = [], _undoable = [], _updates = [];
    private readonly List<string> _log = [];
    private List<World> _worlds = [World.Empty];
    private int _identities;
    private bool _hasC;

    private string Text => $"concat_ws(',', id, a, b, {(_hasC ? "coalesce(c, -1)" : "5")})";

    public async Task RunAsync()
    {
        await AlterAsync($"CREATE TABLE t (id int {(_isKeyed ? "PRIMARY KEY" : "")}, a int, b int, g int GENERATED ALWAYS AS (1) STORED)");
        await InsertAsync();
        await InsertAsync();
        for (int step = 0; step < Steps && _worlds.Count < MostWorlds; step++)
        {
            await (_random.Next(26) switch
            {
                _ when _worlds[0].Rows.Count < 2 => InsertAsync(),
                < 10 => UndoAsync(),
                < 17 => UpdateAsync(),
                < 19 when _worlds[0].Rows.Count < MostRows => InsertAsync(),
                < 21 => DeleteAsync(),
                21 => RecoverAsync(),
                22 => AlterAsync("ALTER TABLE t ALTER g SET EXPRESSION AS (1)", rewritten: "t"),
                23 or 24 when !_hasC => AddColumnAsync(),
                _ => VacuumAsync(),
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _timeline.DisposeAsync();
        await StockServers.DropAsync(live);
    }

    private static ulong Number(string text) => ulong.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>Recent ones are likelier.</summary>
    private Commit Pick(List<Commit> commits) => commits[^Math.Min(commits.Count, 1 + _random.Next(1 + _random.Next(6)))];

    private async Task ExpectAsync(Commit commit, string step, Func<World, IEnumerable<World>> next)
    {
        string rows = World.TextOf(await live.TextsAsync($"SELECT {Text} FROM t"));
        _log.Add($"{commit.Xid}: {step} -> {rows}");
        _all.Add(commit);
        _worlds = [.. _worlds.SelectMany(next).Where(world => world.Text == rows)];
        Check(_worlds.Count > 0);
    }

    private void Check(bool isRight) =>
        Assert.True(isRight, $"The last step is wrong, with REDOUBT_SEED={seed}:\n{string.Join('\n', _log)}");

    private async Task WriteAsync(string sql, Func<World, ulong, IEnumerable<World>> next)
    {
        var commit = await _timeline.CommitAsync($"{sql}; {Lock}");
        string before = _worlds[0].Text;
        await ExpectAsync(commit, sql, world => next(world, commit.Xid));

        // Rounds with nothing to undo prove little.
        _undoable.AddRange(_worlds[0].Text != before ? [commit] : []);
    }

    private Task InsertAsync()
    {
        (int Identity, int Id, int A)[] rows =
            [.. Enumerable.Range(0, 2).Select(i => (++_identities, _isKeyed ? _identities : i, _random.Next(3) / 2))];
        return WriteAsync(
            $"INSERT INTO t (id, a, b) VALUES {string.Join(", ", rows.Select(row => $"({row.Id}, {row.A}, 0)"))}",
            (world, xid) =>
                [world.Then(xid, world.Rows.AddRange(rows.ToDictionary(r => r.Identity, r => ModelRow.New(xid, r.Id, r.A, 0))))]);
    }

    private async Task UpdateAsync()
    {
        int value = _random.Next(2), parts = _random.Next(1, 4), part = _random.Next(parts);
        int shift = _isKeyed ? 100 * (1 + _all.Count) : 1;
        (string Sql, Func<ModelRow, ulong, ModelRow> Apply) set = _random.Next(8) switch
        {
            < 2 => ($"a = {value}", (row, xid) => row.Set(xid, a: value)),
            < 4 => ("a = 1 - a", (row, xid) => row.Set(xid, a: 1 - row.A.Value)),
            4 => ($"id = id + {shift}", (row, xid) => row.Set(xid, id: row.Id.Value + shift)),
            5 or 6 when _hasC => ("c = NULL", (row, xid) => row.Set(xid, c: -1)),
            _ => ("b = b + 1", (row, xid) => row.Set(xid, b: row.B.Value + 1)),
        };
        await WriteAsync($"UPDATE t SET {set.Sql} WHERE id % {parts} = {part}", (world, xid) =>
        {
            var hit = world.Rows.Where(row => row.Value.Id.Value % parts == part);
            return [world.Then(xid, world.Rows.SetItems(hit.ToDictionary(row => row.Key, row => set.Apply(row.Value, xid))))];
        });
        _updates.AddRange(_undoable[^1] == _all[^1] ? [_all[^1]] : []);
    }

    /// <summary>One row, by its place. Its <c>xmin</c> tells which of several equal ones it is, unless they were copied.</summary>
    private async Task DeleteAsync()
    {
        if (await live.TextsAsync($"SELECT concat_ws(' ', ctid, xmin, {Text}) FROM t ORDER BY ctid") is [_, ..] rows)
        {
            string[] row = rows[_random.Next(rows.Count)].Split(' ');
            bool isOriginal = _undoable.Exists(commit => commit.Xid == Number(row[1]) && commit.Marks.Count == 0);
            await WriteAsync($"DELETE FROM t WHERE ctid = '{row[0]}' AND xmin = '{row[1]}'", (world, xid) =>
                from each in world.Rows
                where each.Value.Text == row[2] && (!isOriginal || world.States.Exists(state =>
                    state.Xid == Number(row[1]) && state.Rows.GetValueOrDefault(each.Key)?.Version == state.Xid))
                select world.Then(xid, world.Rows.Remove(each.Key)));
        }
    }

    private async Task AlterAsync(string sql, string? rewritten = null)
    {
        var commit = await _timeline.CommitAsync($"{sql}; {Lock}", isDdl: true, rewritten);
        await ExpectAsync(commit, sql, world => [world.Then(commit.Xid, world.Rows)]);
    }

    private Task AddColumnAsync()
    {
        _hasC = true;
        return AlterAsync("ALTER TABLE t ADD c int DEFAULT 5");
    }

    /// <summary>It also asks <c>diff</c> for the keys that differ from an earlier state.</summary>
    private async Task VacuumAsync()
    {
        await live.RunAsync("VACUUM FULL t");
        await AlterAsync("/* VACUUM FULL */ SELECT");
        if (_isKeyed)
        {
            var start = _all[_random.Next(_all.Count)];
            var states = new TwoStates(_timeline.At(start.End), _timeline.At(_all[^1].End), ChangedBlocks.Any);
            using var json = JsonDocument.Parse(await states.DiffAsync(HistoryOutput.Json));
            var listed =
                from database in json.RootElement.GetProperty("databases").EnumerateArray()
                from table in database.GetProperty("tables").EnumerateArray()
                from row in table.GetProperty("rows").EnumerateArray()
                let side = row.GetProperty("operation").ValueEquals("delete") ? "before" : "after"
                select row.GetProperty(side).GetProperty("id").GetString();
            var differing = _worlds[0].After(start).Values.Concat(_worlds[0].Rows.Values).GroupBy(row => row.Text)
                .Where(equal => equal.Count() == 1).Select(equal => $"{equal.First().Id.Value}").ToHashSet();
            _log.Add($"diff from {start.Xid} -> {string.Join(' ', listed)} {states.Notes}");
            bool listsAll = states.Notes.Contains("not known", StringComparison.Ordinal);
            Check(listsAll ? differing.IsSubsetOf(listed) : differing.SetEquals(listed));
        }
    }

    private async Task RecoverAsync()
    {
        var point = Pick(_all);
        var known = await live.TextsAsync("SELECT unnest(ARRAY[txid_current(), 't'::regclass::int8])::text");
        try
        {
            await new Recovery.Mistake(_timeline.At(point.End), live).RecoverAsync("t", replace: true);
        }
        catch (HistoryException e) when (e.Message.Contains("because column \"c\"", StringComparison.Ordinal))
        {
            // The added column has been filled, or its first rewrite cannot be told from a conversion.
            _log.Add($"recover to after {point.Xid} -> {e.Message}");
            Check(World.TextOf(await live.TextsAsync($"SELECT {Text} FROM t")) == _worlds[0].Text);
            return;
        }

        await live.RunAsync(Lock);
        var commit = await _timeline.AddAsync(Number(known[0]), [Mark.From(point.End), Mark.Replaced((uint)Number(known[1]))], isDdl: true);
        _undoable.Add(commit);
        await ExpectAsync(commit, $"recover to after {point.Xid}", world => [world.Then(commit.Xid, world.After(point))]);
    }

    private async Task UndoAsync()
    {
        bool byColumns = _isKeyed && _updates.Count > 0 && _random.Next(3) == 0, skips = _random.Next(4) == 0;
        var picked = Enumerable.Range(0, Math.Max(1, _random.Next(4))).Select(_ => Pick(byColumns ? _updates : _undoable));
        List<Commit> commits = [];
        foreach (var commit in picked.DistinctBy(commit => commit.End).OrderBy(commit => commit.End))
        {
            commits.AddRange((await new UndoLog(_timeline).StandingAsync(commit, default)).IsUndone ? [] : [commit]);
        }

        if (commits.Count > 0)
        {
            var request = new HistoryRequest(HistoryVerb.Undo) { Apply = true, SkipConflicts = skips, ChangedColumns = byColumns };
            string result = await UndoAsync(new UndoOrder(request, commits, _timeline, _ => Task.FromResult(live)));
            tally[result] = tally.GetValueOrDefault(result) + 1;
        }
    }

    private async Task<string> UndoAsync(UndoOrder order)
    {
        bool byColumns = order.Request.ChangedColumns;
        string step = order.Again("").Replace("  ", " ", StringComparison.Ordinal);
        string Refusal(string why)
        {
            bool isPossible = _worlds.TrueForAll(world => world.Undone(order.Commits, 0, skips: false, byColumns).Any());
            _log.Add($"{step} -> {why}");
            return isPossible ? Needless : Refused;
        }

        Reversal reversal;
        try
        {
            reversal = await UndoRun.RunAsync(order, default);
            await reversal.DisposeAsync();
        }
        catch (HistoryException e) when (e.InnerException is null)
        {
            return Refusal(e.Message);
        }

        var (commits, skipped) = (reversal.Order.Commits, reversal.ConflictCount > 0);
        if (reversal.AppliedAs is { } xid)
        {
            await live.RunAsync(Lock);
            _undoable.Add(await _timeline.AddAsync(xid, reversal.Marks));
            await ExpectAsync(
                _undoable[^1], $"{step} (to {commits[^1].Xid}, {reversal.ConflictCount} skipped)",
                world => world.Undone(commits, xid, skipped, byColumns).Select(rows => world.Then(xid, rows)));
            return skipped ? InPart : Undone;
        }

        Check(World.TextOf(await live.TextsAsync($"SELECT {Text} FROM t")) == _worlds[0].Text);
        if (skipped)
        {
            return Refusal("conflict");
        }

        _log.Add($"{step} -> nothing to undo");
        Check(_worlds.Exists(world =>
            world.Undone(commits, 0, skips: false, byColumns).Any(rows => world.Then(0, rows).Text == world.Text)));
        return Undone;
    }
}
