using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Replica;

/// <summary>A durable WAL entry that a replica has read. A copy that has the same one has the same history up to there.</summary>
/// <param name="Group">The protection group in whose WAL it was read.</param>
internal sealed record Landmark(int Group, ulong Epoch, TailEntry Entry)
{
    /// <summary>How many bytes of WAL before an entry are searched for a commit.</summary>
    private const ulong CommitWithin = 64 << 10;

    public ulong End => Entry.End.Value;

    /// <summary>Reads the last entries of a copy's WAL up to <paramref name="end"/>, which must be the end of an entry.</summary>
    public static async Task<List<Landmark>> ReadAsync(ILogSource segment, ulong logStart, ulong end, CancellationToken cancellationToken)
    {
        ulong from = end - Math.Min(end, CommitWithin);
        await foreach (var last in segment.FetchPositionsAsync(epoch: 0, end, end, cancellationToken).ConfigureAwait(false))
        {
            from = Math.Min(from, last.PrevEnd);
        }

        var read = new List<Landmark>();
        await segment.FetchAsync(
            epoch: 0,
            Math.Max(from, logStart),
            end,
            (in LogEntry entry) => read.Add(new Landmark(segment.Group, entry.Epoch, TailEntry.Of(entry))),
            cancellationToken).ConfigureAwait(false);
        return read;
    }

    /// <summary>True when a copy knows a truncation that voids it, which none does in its own history.</summary>
    public bool IsVoidedBy(SegmentState state) => state.Truncations.Any(t => t.Epoch > Epoch && t.Above < End);

    /// <param name="state">The state that the copy has just reported.</param>
    public async Task<LandmarkMatch> CompareAsync(ILogSource segment, SegmentState state, CancellationToken cancellationToken)
    {
        if (state.LogStart > Entry.PrevEnd.Value || state.RecordEnd < End)
        {
            return state.RecordEnd < End ? LandmarkMatch.Behind : LandmarkMatch.Trimmed;
        }

        // A copy sends nothing where its WAL is damaged. Only a different entry in this place is therefore evidence of another history.
        bool isSame = false, isOther = false;
        await foreach (var position in segment.FetchPositionsAsync(epoch: 0, End, End, cancellationToken).ConfigureAwait(false))
        {
            isOther |= position.End != End || position.PrevEnd != Entry.PrevEnd.Value;
        }

        if (!isOther)
        {
            await segment.FetchAsync(epoch: 0, Entry.PrevEnd.Value, End, Take, cancellationToken).ConfigureAwait(false);
        }

        if (isSame)
        {
            return LandmarkMatch.Same;
        }

        // Above its VDL, a copy that was away may have entries that a truncation has voided.
        return isOther && state.Vdl >= End ? LandmarkMatch.Other : LandmarkMatch.Behind;

        void Take(in LogEntry entry)
        {
            isSame = entry.End == Entry.End && entry.Start == Entry.Start && entry.Body.SequenceEqual(Entry.Body);
            isOther = !isSame;
        }
    }
}
