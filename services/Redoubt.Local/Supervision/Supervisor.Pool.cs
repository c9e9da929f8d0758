using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Pools;

namespace Redoubt.Local.Supervision;

/// <content>The cluster enters a storage pool, leaves it, or leaves one of its nodes (docs/decisions/0279).</content>
internal sealed partial class Supervisor
{
    /// <summary>The end of a replacement that a kill has interrupted is waited for so long.</summary>
    private static readonly TimeSpan SettlePatience = TimeSpan.FromMinutes(1);

    /// <summary>Stores where the copies shall be, and applies their quota. <see cref="MoveOneAsync"/> takes them there.</summary>
    /// <param name="pool">Its folder; null: none.</param>
    /// <param name="size">Bytes; null: no quota.</param>
    /// <exception cref="CliException">The cluster runs without TLS.</exception>
    public string SetPool(string? pool, long? size)
    {
        if (_spec.WithoutTls)
        {
            throw new CliException($"{_spec.Name} runs without TLS", $"run ./redoubt down {_paths.Options(_spec.Name)} first.");
        }

        Change(now => now with { StoragePool = pool, StorageSizeBytes = size });
        ApplyQuota();
        return "stored";
    }

    /// <summary>Replaces the first copy that is not where it shall be.</summary>
    /// <returns>What was done; null: all are in their places.</returns>
    public async Task<string?> MoveOneAsync()
    {
        if (!Upgrades.IsUnderWay && await _replacing.WaitAsync(SettlePatience, _stop.Token))
        {
            try
            {
                // Earlier volumes may still have to follow such a replacement.
                foreach (var holder in StorageProcesses().Copies)
                {
                    await _kept.Reports.AwaitMovedAsync(holder.Is.Name);
                }

                Change(now => ClusterPlacement.Prune(now, _paths));
            }
            finally
            {
                _replacing.Release();
            }
        }

        return ClusterPlacement.Misplaced(_spec) is [var copy, ..] ? await ReplaceAsync(StorageEnvironment.NameOf(copy)) : null;
    }

    /// <summary>
    /// An interrupted move cannot go back to a lost node, so a new one has to end it. That deletes the earlier successor, which may have
    /// acknowledged commits: a write quorum of the other copies must have them.
    /// </summary>
    private async Task<bool> AwaitsNewMoveAsync(ManagedProcess holder)
    {
        if (holder is not { Is.Claim: not null, Failure: not null }
            || !ClusterPlacement.Misplaced(_spec).Contains(_processes.IndexOf(holder)))
        {
            return false;
        }

        var copies = await KeptStorage.AskAsync(_status, StorageProcesses().Copies);
        return copies.Count(copy => copy.Answers && copy.Segments.All(s => s.State == SegmentStates.Complete)) >= _spec.WriteQuorum;
    }

    private void ApplyQuota()
    {
        foreach (var copy in StorageProcesses().Copies)
        {
            copy.Become(copy.Is with { QuotaBytes = _spec.StorageSizeBytes ?? 0 });
        }
    }
}
