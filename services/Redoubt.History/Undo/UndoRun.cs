using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Undo;

/// <summary>Runs an undo, unless the log shows that it would undo something twice.</summary>
internal static class UndoRun
{
    public static async Task<Reversal> RunAsync(UndoOrder order, CancellationToken cancellation)
    {
        var standings = await StandingsAsync(order, cancellation);
        async Task RefuseRepeatAsync(CancellationToken token)
        {
            if (!(await StandingsAsync(order, token)).Select(now => now.Latest.Xid).SequenceEqual(standings.Select(old => old.Latest.Xid)))
            {
                throw new HistoryException($"{order.Subject} was undone and redone meanwhile", "run the command again.");
            }
        }

        var reversal = await Reversal.RunAsync(order with { Standings = standings, RefuseRepeat = RefuseRepeatAsync }, cancellation);
        if (!reversal.CouldDuplicate)
        {
            return reversal;
        }

        // Only the transaction that repeated it shows which rows to undo.
        await reversal.DisposeAsync();
        var latest = standings.First(standing => standing.IsPartlyRedone).Latest;
        if (standings is not [{ IsShared: false }])
        {
            var repeated = order.Point with { Verb = HistoryVerb.Undo, Xid = latest.Xid };
            throw order.Refusal(
                "an earlier undo was taken back only in part, so rows could come back twice",
                new Remedy(repeated, repeated.Advice($"undo {latest.Xid}"), "prints the undo of what was repeated"));
        }

        order.Progress.WriteLine(
            $"{order.Subject} was undone before, and transaction {latest.Xid} took that back. This undoes {latest.Xid}, so that "
            + "no row comes back twice; rows that an earlier undo skipped stay as they are.");
        return await RunAsync(order with { Commits = [latest] }, cancellation);
    }

    private static async Task<List<Standing>> StandingsAsync(UndoOrder order, CancellationToken cancellation)
    {
        var log = new UndoLog(order.Timeline);
        Dictionary<ulong, Commit> roots = [];
        List<Standing> standings = [];
        foreach (var commit in order.Commits)
        {
            var standing = await log.StandingAsync(commit, cancellation);
            if (standing.IsUndone)
            {
                throw new HistoryException(
                    $"Transaction {commit.Xid} is already undone, by transaction {standing.Latest.Xid}",
                    $"\"{order.Request.Advice($"undo {standing.Latest.Xid} --apply")}\" takes that back, for a new attempt.");
            }

            foreach (ulong root in standing.Roots.Where(root => !roots.TryAdd(root, commit)))
            {
                throw new HistoryException(
                    $"Transaction {commit.Xid} has repeated transaction {roots[root].Xid}", "name only one of them.");
            }

            standings.Add(standing);
        }

        return standings;
    }
}
