using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Control.Postgres;
using Redoubt.Control.Streams;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>Answers <see cref="ReaderVerbs.Inspect"/>. It holds nothing in storage, and leaves idle storage idle.</summary>
internal sealed class SlotReport(ComputeOptions options, IReadOnlyList<StorageProcess> storage, AgentStatus status)
{
    private const string KeepSize = "max_slot_wal_keep_size";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <exception cref="OrderFailedException">Too few copies answer in time.</exception>
    public async Task<ReaderAnswer> MakeAsync(string name, CancellationToken cancellationToken)
    {
        using var limit = cancellationToken.WithTimeout(Timeout);
        await using var volume = new VolumeWatch(options, storage);
        try
        {
            // The report is never as of an earlier LSN than the decoder has, whichever copies answer first.
            var known = new Lsn(status.Replica?.Vdl ?? 0);
            var slot = await StoredSlot.ReadAsync(volume, name, known, limit.Token).ConfigureAwait(false);
            return new ReaderAnswer
            {
                Volume = options.Volume,
                Lsn = slot.End.ToString(),
                SlotHeldBytes = slot.WhyGone(volume) is null ? (long)(slot.End.Value - Math.Min(slot.Restart.Value, slot.End.Value)) : null,
                SlotLimitBytes = Math.Min(slot.LimitBytes, PrimaryLimit()),
            };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new OrderFailedException("too few copies of storage can tell where the WAL ends");
        }
    }

    /// <summary>What the primary keeps for a slot, given that it has the reader's parameters.</summary>
    private long PrimaryLimit()
    {
        var user = ParametersFile.Read(File.Exists(options.ParametersFile) ? File.ReadAllText(options.ParametersFile) : "").Parameters;
        return ParameterValue.Mib(user.GetValueOrDefault(KeepSize)) is >= 0 and var mib ? (long)(mib * (1 << 20)) : long.MaxValue;
    }
}
