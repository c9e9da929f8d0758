using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.Wal;

namespace Redoubt.History.Servers;

/// <summary>A command that a refusal may advise. It is rehearsed first, so that the user gets one that works.</summary>
/// <param name="Request">The request that the command makes, for the rehearsal; null if it needs none.</param>
/// <param name="Command">The command line as the user types it.</param>
/// <param name="Effect">What the command does, as the rest of a sentence, such as "brings it back".</param>
internal sealed record Remedy(HistoryRequest? Request, string Command, string Effect)
{
    /// <param name="point">A request to recover, with an XID, or with an LSN or a snapshot and the database.</param>
    /// <param name="names">As they were at that point.</param>
    public static Remedy Recover(HistoryRequest point, RecoveryScope scope, IReadOnlyList<string> names, bool replace = false) => Of(
        point with { Scope = scope, Names = names, Replace = replace },
        replace ? "brings the earlier rows back, in place of all present ones" : $"brings {(names.Count == 1 ? "it" : "them")} back");

    public static Remedy Copy(HistoryRequest point, RecoveryScope scope, string name, ulong lsn) =>
        Of(point with { Scope = scope, Names = [name], As = NameOf(point, lsn) }, $"gives a copy of the {Word(scope)} as it was");

    /// <summary>A branch at that point. It is the last resort, because it needs nothing of the present.</summary>
    public static Remedy Branch(HistoryRequest point, ulong lsn) => new(
        null,
        point.Advice($"branch create {NameOf(point, lsn).Replace('_', '-')} --at {At(point, lsn)}"
            + (point.Branch is null ? "" : $" --from {point.Branch}")),
        "gives a branch with everything as it was");

    /// <summary>An empty recovery request for the same program, cluster and branch.</summary>
    public static HistoryRequest Beside(HistoryRequest request) =>
        new(HistoryVerb.Recover) { Command = request.Command, ClusterArguments = request.ClusterArguments, Branch = request.Branch };

    private static Remedy Of(HistoryRequest request, string effect)
    {
        request = request.Scope == RecoveryScope.Database ? request with { Database = null } : request;
        string?[] words =
        [
            "recover", Word(request.Scope), .. request.Recovered.Select(UserText.ShellWord),
            request.Xid is { } xid ? $"--before {xid}" : $"--at {At(request, request.From!.Lsn ?? 0)}",
            request.Database is null ? null : $"--database {UserText.ShellWord(request.Database)}",
            request.As is null ? null : $"--as {request.As}",
            request.Replace ? "--replace" : null,
        ];
        return new Remedy(request, request.Advice(string.Join(' ', words.OfType<string>())), effect);
    }

    private static string At(HistoryRequest point, ulong lsn) =>
        point.From?.Snapshot is { } snapshot ? UserText.ShellWord(snapshot) : new Lsn(lsn).ToString();

    private static string NameOf(HistoryRequest point, ulong lsn) => point.Xid is { } xid ? $"before_{xid}" : $"as_of_{lsn:x}";

    private static string Word(RecoveryScope scope) => scope.ToString().ToLowerInvariant();
}
