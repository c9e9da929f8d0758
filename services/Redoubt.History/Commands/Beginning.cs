using System.Globalization;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Undo;
using Redoubt.Wal;

namespace Redoubt.History.Commands;

/// <summary>Tells a user who asks for too early a point where the history begins, and what works instead.</summary>
internal static class Beginning
{
    private const string Named = "the earliest point for a branch is ";

    /// <summary>A <paramref name="refusal"/> of storage may name the point: a new cluster's WAL begins before its first state.</summary>
    public static async Task<string> ExplainAsync(ChangeLog log, HistoryRequest request, string? refusal, CancellationToken cancellation)
    {
        var reach = await log.ReachAsync(cancellation);
        DateTimeOffset? time = reach.HasLostUntil ? TransactionTime.ToMoment(reach.LostUntil) : null;
        string lsn = refusal?.Split(Named) is [_, var rest] ? rest.Split(',', ';')[0] : new Lsn(reach.Oldest).ToString();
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
        string before = await log.Copies.IsArchivedAsync(cancellation)
            ? $"\"{request.Advice($"restore {target} --as rescued")}\" restores an earlier point that the archive has"
            : "Without an archive, only a snapshot has an earlier point";
        return $"{begins}, and {within}. {before}; a longer history window (--history, spec.history.window) keeps more from then on.";
    }
}
