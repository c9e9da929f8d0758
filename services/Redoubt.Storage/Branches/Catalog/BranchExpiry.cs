using System.Collections.Concurrent;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Hides expired branches, except those with a snapshot that a restore is reading. Thread-safe.</summary>
/// <param name="context">The context of the root's group 0.</param>
internal sealed class BranchExpiry(SegmentContext context, BranchCatalog catalog, CatalogQuorum quorum, BranchPoints points)
{
    private const long PostponeMs = 10_000;

    /// <summary>Limits the delay of a request, because listing a branch's snapshots opens the branch.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, (long UntilUnixMs, string Why)> _postponed = [];

    /// <summary>When the next branch is due, by the copies' time; null: none ever is.</summary>
    public long? NextUnixMs => catalog.View.InForce.Min(DueAt);

    /// <summary>Why an expired branch is still there; null: it has not expired.</summary>
    public string? WhyKept(string volume) => _postponed.TryGetValue(volume, out var postponed) ? postponed.Why : null;

    /// <summary>Hides what is due, right after a read of the catalog.</summary>
    public async Task HideDueAsync(long agreedUnixMs, CancellationToken cancellation)
    {
        var view = catalog.View;
        foreach (string volume in _postponed.Keys.Where(v => view.PinOf(v) is not { Branch.IsVisible: true }))
        {
            _postponed.TryRemove(volume, out _);
        }

        SnapshotPin[] due = [.. view.InForce.Where(p => DueAt(p) <= agreedUnixMs)];
        if (due.Length == 0)
        {
            return;
        }

        var (copies, isQuorum) = await quorum.InspectAsync(cancellation).ConfigureAwait(false);
        List<SnapshotPin> expired = [];
        long begun = context.Time.GetTimestamp();
        foreach (var pin in due)
        {
            // A branch with a snapshot has a folder on a write quorum. If no copy of a quorum has a folder, it has no snapshot.
            bool isOpened = copies[pin.Id].Any(c => c.HasFolder);
            if (isOpened && context.Time.GetElapsedTime(begun) > LongestTurn)
            {
                continue;
            }

            string? why = isQuorum ? null : "too few copies answer";
            if (isQuorum && isOpened)
            {
                why = await ReaderAsync(pin, cancellation).ConfigureAwait(false);
            }

            if (why is null)
            {
                expired.Add(pin);
            }
            else
            {
                _postponed[pin.Id] = (agreedUnixMs + PostponeMs, $"it has expired, and is kept while {why}");
            }
        }

        if (expired.Count > 0)
        {
            await quorum.HideAsync(expired, "branches have expired", cancellation).ConfigureAwait(false);
            expired.ForEach(pin => context.Logger.BranchExpired(CatalogView.NameOf(pin), pin.Id));
        }
    }

    private long? DueAt(SnapshotPin pin) => pin.Branch is { IsVisible: true, ExpiresUnixMs: not 0 and var expires }
        ? Math.Max(expires, _postponed.GetValueOrDefault(pin.Id).UntilUnixMs)
        : null;

    private async Task<string?> ReaderAsync(SnapshotPin pin, CancellationToken cancellation)
    {
        try
        {
            var snapshots = await points.SnapshotsOf(pin.Id).ListAsync(cancellation).ConfigureAwait(false);
            return snapshots.Find(s => s.NeededBy is not ("" or BaseArchiver.NeededBy)) is { } read
                ? $"its snapshot '{read.Name}' is needed by {BranchLimits.Quote(read.NeededBy)}"
                : null;
        }
        catch (SnapshotException e)
        {
            return $"its snapshots are unknown: {e.Message}";
        }
    }
}
