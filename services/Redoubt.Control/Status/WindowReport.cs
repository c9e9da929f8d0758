using System.Text.Json.Serialization;
using Redoubt.Wal;

namespace Redoubt.Control.Status;

/// <summary>The newest span of an archive in which every point can be restored, for one group or for the volume.</summary>
public sealed record WindowReport
{
    /// <summary>Earliest LSN that can be restored; null when nothing can.</summary>
    public string? From { get; init; }

    /// <summary>Earliest time that can be restored.</summary>
    public DateTimeOffset? FromTime { get; init; }

    /// <summary>Latest LSN that can be restored; null when nothing can.</summary>
    public string? To { get; init; }

    /// <summary>Time of the newest commit that can be restored; null when it is not known.</summary>
    public DateTimeOffset? ToTime { get; init; }

    /// <summary>Whether the window still grows with new WAL; false when the archive has a gap after it.</summary>
    public bool IsOpen { get; init; }

    /// <summary>What limits or endangers a restore; null when nothing does, or the first base backup is being written.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the newest base backup was read back and compared with a copy; null when it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? BaseConfirmed { get; init; }

    /// <summary>The volume's window, which is the intersection of the windows of all protection groups.</summary>
    /// <param name="groups">For each group in order, the windows that the copies report.</param>
    /// <returns>Null while a group has no writer that has audited the archive.</returns>
    public static WindowReport? Common(IEnumerable<IEnumerable<WindowReport?>> groups)
    {
        var windows = groups.Select(copies => copies.OfType<WindowReport>().MaxBy(w => Position(w.To))).ToList();
        if (windows.Count == 0 || windows.Contains(null))
        {
            return null;
        }

        var known = windows.OfType<WindowReport>().ToList();
        string? problem = known.Select(w => w.Problem).FirstOrDefault(p => p is not null);
        var first = known.MaxBy(w => Position(w.From))!;
        var last = known.MinBy(w => Position(w.To))!;
        if (last.To is null || Position(first.From) > Position(last.To))
        {
            return new WindowReport { Problem = problem };
        }

        // Only group 0 has commit times. Its time is valid for the volume only if no other group's window ends at a gap.
        var toTime = known.Skip(1).All(w => w.IsOpen) ? known[0].ToTime : null;
        first = first with { BaseConfirmed = known.Exists(w => w.BaseConfirmed is null) ? null : known.Min(w => w.BaseConfirmed) };
        return first with { To = last.To, ToTime = toTime, IsOpen = known.TrueForAll(w => w.IsOpen), Problem = problem };
    }

    private static ulong Position(string? lsn) => Lsn.TryParse(lsn, out var parsed) ? parsed.Value : 0;
}
