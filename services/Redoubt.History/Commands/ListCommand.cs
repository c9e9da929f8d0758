using System.Globalization;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Listing;
using Redoubt.History.Servers;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.History.Commands;

/// <summary>Runs <c>history</c>. It asks only storage, so it neither starts nor wakes a PostgreSQL.</summary>
internal static class ListCommand
{
    private const int UsualLimit = 100, Batch = 1000;

    /// <exception cref="HistoryException">The history has no such table or database, or storage does not answer.</exception>
    public static async Task<int> RunAsync(ChangeLog log, HistoryRequest request, Terminal terminal, CancellationToken cancellation)
    {
        if (request.Output == HistoryOutput.Sql)
        {
            throw new HistoryException("history has no SQL form", "use -o table or -o json.");
        }

        try
        {
            var reach = await log.ReachAsync(request.Since, cancellation);
            var list = new HistoryList(log.Copies, request, reach);
            long? count = await PrintAsync(list, request, terminal, cancellation);
            if (reach.IsArchived && list.WhyCutShort is { } why)
            {
                throw new HistoryException($"The list is incomplete ({why.TrimEnd('.')}).");
            }

            // If the archive could not be searched, an empty list would wrongly read as proof that nothing has happened.
            if (count == 0 && reach is { IsArchived: false, ArchiveProblem: [_, ..] problem })
            {
                throw new HistoryException(
                    $"Storage's disks have no such transaction, and the archive was not searched ({problem.TrimEnd('.')})", "try again.");
            }

            if (count == 0)
            {
                terminal.Notes.WriteLine(
                    $"The history has no such transaction. {await Beginning.ExplainAsync(log, request, null, cancellation)}");
            }
            else if (count is not null && Beginning.ArchiveNote(reach) is { } note)
            {
                terminal.Notes.WriteLine(note);
            }
            else if (count is not null && reach.HasLostUntil && request.Since <= TransactionTime.ToMoment(reach.LostUntil))
            {
                var begin = TransactionTime.ToMoment(reach.LostUntil);
                terminal.Notes.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"The history begins at {begin:u}, later than --since; the transactions before that are not kept."));
            }

            return 0;
        }
        catch (PastGoneException e)
        {
            throw new HistoryException($"The history moved on while it was read ({e.Message})", "try again.", e);
        }
    }

    /// <returns>The number of transactions; null if the limit cut the list short.</returns>
    private static async Task<long?> PrintAsync(HistoryList list, HistoryRequest request, Terminal terminal, CancellationToken cancellation)
    {
        using var writer = new ListWriter(terminal.Output, asJson: request.Output == HistoryOutput.Json);
        long limit = request.Limit switch { null => UsualLimit, 0 => long.MaxValue, int given => given }, count = 0;
        var batch = new List<HistoryEntry>();
        await foreach (var entry in list.EntriesAsync(cancellation))
        {
            if (++count > limit)
            {
                break;
            }

            batch.Add(entry);
            if (batch.Count == Batch)
            {
                await writer.WriteAsync(batch, isLast: false, cancellation);
                batch.Clear();
            }
        }

        await writer.WriteAsync(batch, isLast: true, cancellation);
        if (count > limit)
        {
            terminal.Notes.WriteLine(
                $"The list ends after the newest {Plural.Of(limit, "transaction")}; use --until for older ones, or --limit 0 for all.");
        }

        return count <= limit ? count : null;
    }
}
