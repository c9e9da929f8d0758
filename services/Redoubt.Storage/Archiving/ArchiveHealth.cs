using Redoubt.Archive;
using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>The restore window of a group, as the copy that writes its archive knows it.</summary>
/// <param name="Window">Null: nothing can be restored.</param>
/// <param name="Problem">What endangers or limits a restore; null: nothing, or the first base backup is being written.</param>
internal sealed record ArchiveHealth(RestoreWindow? Window, string? Problem)
{
    /// <summary>Whether the newest base backup is confirmed; null: there is none, or an older release has written it.</summary>
    public bool? IsConfirmed { get; init; }

    /// <summary>True when the newest archived commit can be restored, and nothing is wrong.</summary>
    public bool IsRestorable => this is { Window.IsOpen: true, Problem: null };

    public WindowReport ToReport() => Window is not { } window ? new WindowReport { Problem = Problem } : new WindowReport
    {
        From = new Lsn(window.From).ToString(),
        FromTime = window.FromTime == 0 ? null : TransactionTime.ToMoment(window.FromTime),
        To = new Lsn(window.To).ToString(),
        ToTime = window.ToTime == 0 ? null : TransactionTime.ToMoment(window.ToTime),
        IsOpen = window.IsOpen,
        BaseConfirmed = IsConfirmed,
        Problem = Problem,
    };
}
