using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Archiving;

/// <summary>Writes the <see cref="VolumeRecord"/> to a volume's archive if it is missing there.</summary>
internal sealed class LineageWriter(
    SegmentContext context, SegmentLedger ledger, PeerSet peers, VolumeArchive archive, ArchiveIdentity identity)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromHours(1), QuorumPoll = TimeSpan.FromMilliseconds(100);

    /// <summary>When a forked volume began. The volume that it replaces may go on writing heartbeats after that.</summary>
    private readonly DateTimeOffset _opened = context.Time.GetUtcNow();

    /// <summary>Whether the volume may have commits from before <see cref="_opened"/>; null: ask the other copies.</summary>
    private bool? _isLate = ledger.Epoch > 0 ? true : null;
    private DateTimeOffset _due;
    private bool _hasTriedEarly;

    /// <summary>True once the record has been read back.</summary>
    public bool IsStored { get; private set; }

    /// <param name="isWriter">This copy archives the log, so its key is the archive's.</param>
    public async Task TurnAsync(bool isWriter, CancellationToken cancellation)
    {
        var now = context.Time.GetUtcNow();
        if (now < _due || (!isWriter && _hasTriedEarly))
        {
            return;
        }

        // Followers of the replaced volume must hear of a fork before the new volume has any log.
        _hasTriedEarly = true;
        var fork = identity.Fork ?? (context.Options.RestoreFile is { } file ? RestoreFile.Read(file).Fork : null);
        if (fork is not null)
        {
            _isLate ??= await HasHadWriterAsync(cancellation).ConfigureAwait(false);
        }

        if (!isWriter && (fork is null || await archive.ListAsync("", cancellation).AnyAsync(cancellation).ConfigureAwait(false)))
        {
            return;
        }

        if (await VolumeRecord.ReadAsync(archive, cancellation).ConfigureAwait(false) is null)
        {
            var began = await archive.BasesAsync(cancellation).ConfigureAwait(false) is [var (at, groups), ..]
                ? (await archive.ReadBaseAsync(at, groups[0], cancellation).ConfigureAwait(false)).Made
                : now;
            var record = new VolumeRecord(identity.Began ?? (fork is not null && _opened < began ? _opened : began))
            {
                MayHaveBegunEarlier = fork is not null && _isLate == true,
                Cluster = identity.Cluster,
                Replaces = fork?.Replaces ?? identity.Replaces,
                Parent = fork?.Parent,
                ForkLsn = fork?.Lsn,
                ForkTime = fork?.Time,
                PgVersion = fork is null ? null : (int)context.Options.PgVersion,
            };
            await record.WriteAsync(archive, cancellation).ConfigureAwait(false);

            // The next turn reads it back.
            return;
        }

        _due = now + CheckInterval;
        IsStored = true;
    }

    /// <summary>A writer has its epoch on a write quorum before it commits, so every read quorum knows of it.</summary>
    private async Task<bool> HasHadWriterAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var others = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
            bool hasEpoch = others.Exists(other => other.State.Epoch > 0);
            if (hasEpoch || others.Count + 1 >= context.Options.Shape.ReadQuorum)
            {
                return hasEpoch;
            }

            await Pause.ForAsync(QuorumPoll, context.Time, cancellation).ConfigureAwait(false);
        }
    }
}
