using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Listing;
using Redoubt.History.Servers;
using Redoubt.History.Undo;

namespace Redoubt.History.Commands;

/// <summary>Runs <c>undo</c>. Without <c>--apply</c> it rehearses on a temporary branch, and leaves the primary alone.</summary>
internal static class UndoCommand
{
    public static async Task<int> RunAsync(HistoryContext context, CancellationToken cancellation)
    {
        var request = context.Request;
        var entries = await new UndoChoice(context.Log, request, context.Terminal.Notes).ReadAsync(cancellation);
        uint database = entries.Max(entry => entry.Commit.Database);
        var timeline = new ClusterTimeline(context, database);
        var present = request.Apply ? null : context.Past.PresentAsync();
        async Task<Database> TargetAsync(CancellationToken token) =>
            await (present is null ? context.Live.FindAsync(database, token) : timeline.InAsync(await present.WaitAsync(token), token));

        var commits = entries.ConvertAll(entry => Commit.Of(entry.Commit) with { DatabaseOid = database });
        var order =
            new UndoOrder(request, commits, timeline, TargetAsync) { Progress = context.Terminal.Notes, Volume = context.Log.Copies.Root };
        if (entries.SelectMany(entry => entry.DroppedDatabases).FirstOrDefault() is { } dropped)
        {
            // DROP DATABASE removes the files before it commits, so the advice must name a point before that.
            ulong before = await DatabaseDrops.BeforeAsync(context.Log.Copies, dropped, commits[0].End - 1, cancellation);
            throw order.Refusal(
                $"it dropped database {dropped}", order.Recovery(RecoveryScope.Database, [dropped]),
                order.Copy(RecoveryScope.Database, dropped), Remedy.Branch(order.Point, before));
        }

        try
        {
            await using var reversal = await UndoRun.RunAsync(order, cancellation);
            return await UndoReport.WriteAsync(reversal, context.Terminal, cancellation);
        }
        catch (HistoryException e) when (e.Remedies is not null)
        {
            Remedy[] copies = entries[0].Database is { Length: > 0 } name ? [order.Copy(RecoveryScope.Database, name)] : [];
            throw e.Or([.. copies, Remedy.Branch(order.Point, commits[0].End - 1)]);
        }
    }
}
