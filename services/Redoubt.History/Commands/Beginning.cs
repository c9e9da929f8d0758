using System.Globalization;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Undo;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Commands;

/// <summary>Explains where the history begins, and what works instead, to a user who asks for too early a point.</summary>
internal static class Beginning
{
    /// <summary>A sentence that says why the archive's transactions are missing from the history; null if they are not.</summary>
    public static string? ArchiveNote(HistoryReach reach) =>
        reach.ArchiveProblem.Length > 0 ? $"Older transactions are not known: {reach.ArchiveProblem.TrimEnd('.')}." : null;

    /// <summary><paramref name="earliest"/> is the earliest LSN, if storage's refusal has named it.</summary>
    public static async Task<string> ExplainAsync(ChangeLog log, HistoryRequest request, ulong? earliest, CancellationToken cancellation)
    {
        var reach = await log.ReachAsync(since: null, cancellation);
        DateTimeOffset? time = reach.HasLostUntil && !(earliest < reach.Oldest) ? TransactionTime.ToMoment(reach.LostUntil) : null;
        var lsn = new Lsn(earliest ?? reach.Oldest);
        string begins = $"The history begins at LSN {lsn}"
            + (time is null ? "" : string.Create(CultureInfo.InvariantCulture, $" ({time:u})"));
        string within = request.Verb == HistoryVerb.Diff
            ? $"\"{request.Advice($"diff --from {lsn}")}\" compares from there"
            : $"\"{request.Advice("history")}\" lists what it has";
        if (request.Branch is not null)
        {
            return $"{begins}, and {within}. What happened before the branch began is in its parent's history.";
        }

        string target = request.From switch
        {
            { Lsn: { } wanted } => $"--to-lsn {new Lsn(wanted)}",
            _ when (request.From?.Time ?? request.Since) is { } wanted => $"--to-time {PlainText.Time(wanted)}",
            _ => "--to-time TIME",
        };
        if (ArchiveNote(reach) is { } note)
        {
            return $"{begins}, and {within}. {note} `diff`, `recover --at` and branches reach each point that `archive check` shows.";
        }

        return $"{begins}, and {within}. " + (await log.Copies.IsArchivedAsync(cancellation)
            ? $"\"{request.Advice($"restore {target} --as rescued")}\" restores an earlier point that the archive has, such as one "
                + "before an in-place restore or a major upgrade."
            : "Without an archive, only a snapshot has an earlier point; a longer history window (--history, spec.history.window) "
                + "keeps more from then on.");
    }
}
