using System.Collections.Concurrent;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>
/// Keeps each non-temporary branch that starts from the archive open until this copy has all its pages. Progress is not stored: a new
/// process opens each such branch once.
/// </summary>
internal sealed class BranchFilling(VolumeHost root, BranchCatalog catalog, OpenBranches open)
{
    private const int AtOnce = 4;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200), RetryAfter = TimeSpan.FromSeconds(2);

    /// <summary>How long a branch keeps its slot before it makes way for those that wait, normally and when it is stalled.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromMinutes(1), StalledTurn = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = root.Options.Time;
    private readonly ConcurrentDictionary<string, CopyStall> _stalls = [];

    /// <summary>Why a branch's own copying is stalled; null: it is not. That stays known while it is closed. Thread-safe.</summary>
    public CopyStall? StallOf(string volume)
    {
        var branch = open.Find(volume);
        if (branch?.Stall is { } stall)
        {
            return _stalls[volume] = stall;
        }

        // A reopened branch may not have run into the stall again yet, so only progress shows that the stall is over.
        if (_stalls.TryGetValue(volume, out var known) && branch?.Volume is not null && branch.PagesLeft < known.PagesLeft)
        {
            _stalls.TryRemove(volume, out _);
            return null;
        }

        return known;
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var wanted = new WakeUp(_time);
        catalog.Changed += wanted.Set;
        open.Changed += wanted.Set;
        using var slots = new SemaphoreSlim(AtOnce);
        var jobs = new Dictionary<string, Task>();
        while (!cancellation.IsCancellationRequested)
        {
            // A finished job is forgotten if its branch is gone, or lacks pages again because its folder was lost and seeded anew.
            foreach (string volume in jobs.Keys.Where(v => jobs[v].IsCompleted && (catalog.Find(v) is null || LacksPages(v))).ToList())
            {
                jobs.Remove(volume);
                _stalls.TryRemove(volume, out _);
            }

            foreach (var entry in catalog.Entries.Where(e => e.IsFromArchive && !e.IsTemporary && !jobs.ContainsKey(e.Volume)))
            {
                jobs[entry.Volume] = FillAsync(entry, slots, cancellation);
            }

            await wanted.WaitAsync(Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(jobs.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool LacksPages(string volume) => open.Find(volume)?.Volume?.Segments.Exists(static s => !s.Store.IsWhole) == true;

    private async Task FillAsync(BranchEntry entry, SemaphoreSlim slots, CancellationToken cancellation)
    {
        while (catalog.Find(entry.Volume) is not null)
        {
            await slots.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                using var lease = await open.UseAsync(entry, VolumeUse.Background, cancellation).ConfigureAwait(false);
                for (long begun = _time.GetTimestamp(); !lease.Ending.IsCancellationRequested;)
                {
                    if (!LacksPages(entry.Volume))
                    {
                        _stalls.TryRemove(entry.Volume, out _);
                        return;
                    }

                    if (_time.GetElapsedTime(begun) >= (StallOf(entry.Volume) is null ? Turn : StalledTurn))
                    {
                        break;
                    }

                    await Pause.ForAsync(LookEvery, _time, cancellation).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (e is ObjectDisposedException or SegmentNotReadyException or BranchGoneException)
            {
                // The branch is closing, or its opening has already logged why it failed.
            }
            finally
            {
                slots.Release();
            }

            await Pause.ForAsync(RetryAfter, _time, cancellation).ConfigureAwait(false);
        }
    }
}
