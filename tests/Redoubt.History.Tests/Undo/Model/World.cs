using System.Collections.Immutable;
using Redoubt.History.Changes;

namespace Redoubt.History.Tests.Undo.Model;

/// <summary>
/// A table's history, in which each row has an identity. A query cannot always tell which of two equal rows a step has taken, so a test
/// keeps every world that fits what it has seen. A result that fits none is wrong.
/// </summary>
/// <param name="States">After each transaction, the rows by their identities.</param>
internal sealed record World(ImmutableList<(ulong Xid, ImmutableDictionary<int, ModelRow> Rows)> States)
{
    public static World Empty { get; } = new([(0, ImmutableDictionary<int, ModelRow>.Empty)]);

    public ImmutableDictionary<int, ModelRow> Rows => States[^1].Rows;

    public string Text => TextOf(Rows.Values.Select(row => row.Text));

    public static string TextOf(IEnumerable<string> rows) => string.Join(' ', rows.Order(StringComparer.Ordinal));

    public ImmutableDictionary<int, ModelRow> After(Commit commit) => States.Find(state => state.Xid == commit.Xid).Rows;

    public World Then(ulong xid, ImmutableDictionary<int, ModelRow> rows) => new(States.Add((xid, rows)));

    /// <summary>Every state that an undo may leave. Without <paramref name="skips"/> it must reverse each change of each row.</summary>
    public IEnumerable<ImmutableDictionary<int, ModelRow>> Undone(IReadOnlyList<Commit> commits, ulong xid, bool skips, bool byColumns)
    {
        int[] steps = [.. commits.Reverse().Select(commit => States.FindIndex(state => state.Xid == commit.Xid))];
        IEnumerable<ImmutableDictionary<int, ModelRow>> results = [Rows];
        foreach (int identity in States.SelectMany(state => state.Rows.Keys).Distinct())
        {
            ModelRow? At(int step) => States[step].Rows.GetValueOrDefault(identity);
            List<ModelRow?> Options(IEnumerable<int> counted)
            {
                List<ModelRow?> rows = [At(States.Count - 1)];
                foreach (var (before, after) in Net(counted.Where(i => At(i - 1) != At(i)).Select(i => (At(i - 1), At(i)))))
                {
                    rows = [.. rows.SelectMany(row => Reversed(row, before, after, byColumns ? xid : null).Concat(skips ? [row] : []))];
                }

                return rows;
            }

            // An undo need not write a row whose values it would keep. That row is then no part of it.
            bool IsWritten(int step) => At(step - 1)?.Text != At(step)?.Text || !commits.First(c => c.Xid == States[step].Xid).Undoes.Any();
            List<ModelRow?> options = [.. Options(steps), .. Options(steps.Where(IsWritten))];
            results = results.SelectMany(
                _ => options.Distinct(), (rows, row) => row is null ? rows.Remove(identity) : rows.SetItem(identity, row));
        }

        return results;
    }

    private static IEnumerable<ModelRow?> Reversed(ModelRow? row, ModelRow? before, ModelRow? after, ulong? patcher)
    {
        if (row == after)
        {
            return [before];
        }

        if (before?.Text == after?.Text)
        {
            return [row];
        }

        return (before, after, patcher) is ({ } old, { } made, { } xid) && row?.Without(old, made, xid) is { } patched ? [patched] : [];
    }

    /// <summary>Changes that follow each other directly count as one. They come newest first.</summary>
    private static List<(ModelRow? Before, ModelRow? After)> Net(IEnumerable<(ModelRow? Before, ModelRow? After)> changes)
    {
        List<(ModelRow? Before, ModelRow? After)> net = [];
        foreach (var change in changes)
        {
            net = net is [.. var newer, var last] && last.Before == change.After
                ? [.. newer, (change.Before, last.After)]
                : [.. net, change];
        }

        return net;
    }
}
