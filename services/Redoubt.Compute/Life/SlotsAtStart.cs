using Redoubt.Compute.Postgres;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>Puts the replication slots that the volume has into a data directory, and the log from which their consumers go on.</summary>
/// <param name="log">Of storage.</param>
/// <param name="control">State at its end.</param>
/// <param name="logger">Told of a slot that is lost.</param>
internal sealed class SlotsAtStart(EarlierLog log, ControlState control, ILogger logger)
{
    /// <summary>Invalidates the slots whose consumers could not go on, because storage no longer has the log that they need.</summary>
    /// <param name="files">All small files of the volume; those of such slots are replaced.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The new files.</returns>
    public async Task<List<(string Path, ReadOnlyMemory<byte> Contents)>> InvalidateLostAsync(
        List<(string Path, ReadOnlyMemory<byte> Contents)> files, CancellationToken cancellationToken)
    {
        var lost = new List<(string Path, ReadOnlyMemory<byte> Contents)>();
        foreach (var (path, state) in files.Where(f => KeptFile.SlotOf(f.Path) is not null))
        {
            Lsn restart = KeptFile.RestartOf(state.Span);
            if (restart.IsValid && restart < control.Lsn && await log.IsGoneAsync(restart, cancellationToken).ConfigureAwait(false))
            {
                lost.Add((path, KeptFile.Invalidated(state.Span)));
                logger.Warn($"replication slot {KeptFile.SlotOf(path)} is lost: storage no longer has the WAL from {restart} on");
            }
        }

        files.RemoveAll(file => lost.Exists(slot => slot.Path == file.Path));
        files.AddRange(lost);
        return lost;
    }

    /// <summary>Puts the slots' files.</summary>
    /// <param name="files">All small files of the volume.</param>
    /// <param name="directory">PostgreSQL's, which does not run yet.</param>
    /// <param name="first">Where the log in the directory begins.</param>
    /// <returns>Log that they need: from where on in the file in which the log begins, and then in their oldest file. Storage serves those between.</returns>
    public static IReadOnlyList<Lsn> Put(IReadOnlyList<(string Path, ReadOnlyMemory<byte> Contents)> files, DataDirectory directory, Lsn first)
    {
        var slots = files.Where(f => KeptFile.SlotOf(f.Path) is not null).ToList();
        if (slots.Count == 0)
        {
            return [];
        }

        foreach (var (path, contents) in files.Where(f => KeptFile.IsOfSlots(f.Path)))
        {
            directory.WriteMissing(path, contents.Span);
        }

        Lsn oldest = slots.Select(s => KeptFile.RestartOf(s.Contents.Span)).Where(r => r.IsValid && r < first).DefaultIfEmpty(first).MinBy(r => r.Value);
        return oldest < WalAddress.SegmentStart(first) ? [WalAddress.SegmentStart(first), oldest] : [oldest];
    }
}
