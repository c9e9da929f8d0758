using System.Globalization;
using Redoubt.Control.Values;

namespace Redoubt.Control.Imports;

/// <summary>An <see cref="ImportStatus"/> in words, the same for the command line, the plugin and the operator.</summary>
public static class ImportText
{
    public static string Noun(this ImportStatus status) => status.IsExport ? "export" : "import";

    /// <summary>Such as "import from postgresql://app@db:5432/app".</summary>
    public static string Title(this ImportStatus status) =>
        status.Server is null ? status.Noun() : $"{status.Noun()} {(status.IsExport ? "to" : "from")} {status.Server}";

    /// <summary>One line with the phase, the progress, the lag, the time left and the current error.</summary>
    public static string Progress(this ImportStatus status)
    {
        string?[] parts =
        [
            status.Message?.TrimEnd('.'),
            status is { Phase: ImportPhases.Copying, BytesTotal: > 0 and long total, BytesCopied: { } copied }
                ? Invariant($"{Math.Min(100, 100 * copied / total)} % of {Size(total)}") : null,
            status is { LagBytes: { } lag, IsSettled: false } ? $"lag {Size(lag)}" : null,
            status.SecondsLeft is > 0 and long left ? $"about {Duration.Format(TimeSpan.FromSeconds(left))} left" : null,
            status.Problem is { } problem ? $"error: {problem.TrimEnd('.')}" : null,
        ];
        return string.Join("; ", parts.OfType<string>()) is [_, ..] details ? $"{status.Phase}: {details}" : status.Phase!;
    }

    public static IEnumerable<string> Page(this ImportStatus status)
    {
        string?[] lines =
        [
            $"{char.ToUpperInvariant(status.Title()[0])}{status.Title()[1..]} ({status.Method?.ToLowerInvariant()})",
            status.Progress(),
            status.Databases is [_, ..] databases ? $"Databases: {string.Join(", ", databases)}" : null,
            status.Refusal is { } refusal ? $"Refused: {refusal}" : null,
            status.PauseMs is null ? null : status.Pause(),
            status.Verification is { } verification ? $"Last verification: {verification.Summary()}" : null,
            .. status.Verification?.Differences.Select(difference => $"  {difference}") ?? [],
            .. status.FindingLines(),
            .. status.WarningLines(),
        ];
        return lines.OfType<string>();
    }

    /// <summary>Two lines for each finding, obstacles first.</summary>
    public static IEnumerable<string> FindingLines(this ImportStatus status) => (status.Findings ?? []).OrderBy(f => !f.Blocks)
        .Select(f => $"{(f.Blocks ? "Obstacle" : "Warning")}: {f.Problem}\n  Fix: {f.Fix}");

    public static IEnumerable<string> WarningLines(this ImportStatus status) => (status.Warnings ?? []).Select(w => $"Warning: {w}");

    /// <summary>Why a request has not reached its goal, with each obstacle and its fix.</summary>
    public static string Failure(this ImportStatus status) => status.Findings?.Where(f => f.Blocks).ToList() switch
    {
        [var one] when status.Phase == ImportPhases.Refused => $"{one.Problem} {one.Fix}",
        [_, ..] all when status.Phase == ImportPhases.Refused => string.Join('\n', [
            .. (status with { Findings = all }).FindingLines(),
            Invariant($"The {status.Noun()} has not begun; remove these {all.Count} obstacles first.")]),
        _ => status.Refusal ?? status.Problem ?? $"The {status.Noun()} is in the phase {status.Phase}; see import status.",
    };

    /// <summary>The last line of a check that has not passed, after its <see cref="FindingLines"/>.</summary>
    public static string CheckFailure(this ImportStatus status) => status.Findings?.Count(f => f.Blocks) switch
    {
        1 => "The check has found an obstacle; apply its fix, and check again.",
        > 1 and int count => Invariant($"The check has found {count} obstacles; apply their fixes, and check again."),
        _ => status.Failure(),
    };

    /// <summary>The last line of a check that has found no obstacle.</summary>
    public static string Passed(this ImportStatus status) => $"Nothing stands in the way of an {status.Title()}"
        + (status.Databases is [_, ..] databases ? $" (databases: {string.Join(", ", databases)})." : ".");

    /// <summary>What a cutover, rollback or cancel has achieved.</summary>
    public static string Outcome(this ImportStatus status, string cluster)
    {
        string other = status.Server ?? "the other server";
        var (source, target) = status.IsExport ? (cluster, other) : (other, cluster);
        return status.Phase switch
        {
            ImportPhases.Reversing => $"{target} takes writes, and {source} follows it. {status.Pause()}".TrimEnd(),
            ImportPhases.Complete => $"{target} takes writes, and {source} does not follow it. {status.Pause()}".TrimEnd(),
            ImportPhases.RolledBack => $"{source} takes writes again. {status.Pause()}".TrimEnd(),
            _ => $"The {status.Noun()} is cancelled, and nothing of it is left on {other}.",
        };
    }

    /// <summary>A warning for an abandoned import: what it may have left on the other server, and how to remove that.</summary>
    public static string LeftBehind(this ImportStatus status) =>
        $"{status.Server ?? "The other server"} may still have objects of the {status.Noun()}, and a replication slot fills its disk. "
        + (status.Leftovers is [_, ..] statements ? $"Run this there:\n{string.Join('\n', statements)}"
            : "Drop the slots, publications and subscriptions there whose names begin with redoubt_import.");

    public static bool IsEqual(this ImportVerification verification) => verification is { Problem: null, Differences.Count: 0 };

    public static string Summary(this ImportVerification verification) => verification.Problem ?? Invariant(
        $"{(verification.IsEqual() ? "No difference" : "Differences")} in {verification.Rows} rows of {verification.Tables} tables.")
        + (verification.IsEqual() && verification.ChangingTables > 0
            ? Invariant($" That is not proved for {verification.ChangingTables} of them, which took writes; the cutover proves it.") : "");

    /// <summary>The last line of a verification that has not passed, after its differences.</summary>
    public static string Failure(this ImportVerification verification) => verification.Problem
        ?? "Source and target differ, so a cutover would be refused; cancel, and start again.";

    private static string? Pause(this ImportStatus status) =>
        status.PauseMs is { } ms ? Invariant($"Writes paused for {ms / 1000.0:0.00} s.") : null;

    private static string Size(long bytes) => bytes switch
    {
        >= 1 << 30 => Invariant($"{bytes / (double)(1 << 30):0.0} GiB"),
        >= 1 << 20 => Invariant($"{bytes >> 20} MiB"),
        _ => Invariant($"{bytes >> 10} KiB"),
    };

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
