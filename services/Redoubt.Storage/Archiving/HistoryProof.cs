using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Decides once whether a group's archive has this volume's history, and not other WAL at the same LSNs (docs/decisions/0225). Two
/// histories can diverge only where an epoch begins. A claim whose token this disk knows therefore vouches for the archive up to the end of
/// the claim's epoch in this volume, even if this copy has removed that WAL. WAL that no claim vouches for is compared with this copy's
/// log. The proof writes nothing to the archive.
/// </summary>
internal sealed class HistoryProof(SegmentContext context, SegmentLedger ledger, PeerSet peers, VolumeArchive archive)
{
    /// <summary>Objects to compare in an archive without claims. The last one alone may be equal in two histories.</summary>
    private const int PiecesWithoutClaim = 16;

    /// <summary>How much WAL before the archive's end <see cref="HasEnd"/> examines.</summary>
    private const ulong TailBytes = 4 << 20;

    /// <summary>Allowance for two clocks: storage dates the start of an archive, and the compute dates commits.</summary>
    private const long ClockSkewMicroseconds = 5_000_000;
    private readonly LogCutter _cutter = new(context, ledger);

    /// <summary>The highest volume LSN that the group's archive covers; 0: it is empty.</summary>
    public ulong Reach { get; private set; }

    /// <summary>Where the group's archived WAL or its newest base backup ends.</summary>
    public ulong End { get; private set; }

    /// <summary>A copy whose log begins at or below this position has the evidence that is missing here.</summary>
    public ulong NeedsFrom { get; private set; }

    public List<ArchiveClaim> Claims { get; private set; } = [];

    /// <summary>Why some object could not be compared; null: all could.</summary>
    public string? Damage { get; private set; }

    /// <summary>True if the ledger has the claim's token, which means that a copy of this history wrote the claim.</summary>
    public static bool Knows(SegmentLedger ledger, ArchiveClaim claim) =>
        ledger.Archive.Tokens.Contains(new HistoryToken(claim.Epoch, claim.Token));

    /// <summary>The error message for a verdict that refuses the archive.</summary>
    public string Explain(HistoryVerdict verdict) => verdict == HistoryVerdict.Differs
        ? $"the archived WAL up to {new Lsn(Reach)} differs from this volume's: the volume's disks were rolled back, or another "
            + "cluster has the same volume id"
        : $"nothing proves that the archived WAL up to {new Lsn(Reach)} is this volume's: the volume's disks may have been rolled back";

    /// <param name="volume">This copy's ledgers of all groups.</param>
    /// <exception cref="ArchiveException">The key does not fit.</exception>
    public async Task<HistoryVerdict> RunAsync(IReadOnlyList<SegmentLedger> volume, CancellationToken cancellation)
    {
        var (pieces, found) = await ListAsync(cancellation).ConfigureAwait(false);

        // Claims are listed after the WAL. Each is stored before the WAL that it covers, so no listed object lacks its claim.
        Claims = await ArchiveClaim.ListAsync(archive, context.Group, cancellation).ConfigureAwait(false);
        if (found is not { } end)
        {
            return HistoryVerdict.Same;
        }

        (End, Reach) = (end.To, Math.Max(end.To, end.At));
        if (!Claims.TrueForAll(claim => Knows(ledger, claim)))
        {
            (await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false)).ForEach(s => HistoryToken.Learn(ledger, s.State));
        }

        ulong name = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(end.Name)));
        if (ledger.Archive.Tokens.Any(token => token.IsRefusal && token.Value == name))
        {
            return HistoryVerdict.Differs;
        }

        var verdict = await JudgeAsync(pieces, end, volume, cancellation).ConfigureAwait(false);
        if (verdict == HistoryVerdict.Differs)
        {
            ledger.Archive.KeepTokens([new HistoryToken(ledger.Epochs.TruncationEpoch, name, IsRefusal: true)]);
        }

        return verdict;
    }

    /// <summary>Lists the entries that end after <paramref name="from"/> and at or before <paramref name="to"/>, for comparison.</summary>
    private static List<(ulong PrevEnd, ulong End, uint Crc)> Entries(ReadOnlyMemory<byte> frames, ulong from, ulong to)
    {
        var entries = new List<(ulong, ulong, uint)>();
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.End.Value > from && entry.End.Value <= to)
                {
                    entries.Add((entry.PrevEnd.Value, entry.End.Value, Crc32C.Compute(entry.Body)));
                }
            }
        }

        return entries;
    }

    /// <returns>The newest objects with WAL, and the archive's end, which may be that of a base backup; null: it is empty.</returns>
    private async Task<(List<LogObject> Pieces, LogObject? End)> ListAsync(CancellationToken cancellation)
    {
        var newest = await new ArchiveAudit(archive).NewestAsync(context.Group, cancellation).ConfigureAwait(false);
        var pieces = await archive.LogAsync(context.Group, ledger.Chain.LogStart, cancellation)
            .ToListAsync(cancellation).ConfigureAwait(false);
        if (pieces.Count == 0)
        {
            pieces = await archive.LogAsync(context.Group, newest?.GroupEnd ?? 0, cancellation).ToListAsync(cancellation)
                .ConfigureAwait(false);
        }

        List<LogObject> all = newest is null ? pieces : [.. pieces, newest.LogStart];
        return all.Count == 0 ? ([], null)
            : (pieces.FindAll(p => p.From < p.To), new(context.Group, 0, all.Max(p => p.To), all.Max(p => p.At), all.Max(p => p.Time)));
    }

    private async Task<HistoryVerdict> JudgeAsync(
        List<LogObject> pieces, LogObject end, IReadOnlyList<SegmentLedger> volume, CancellationToken cancellation)
    {
        var (vouched, required) = Weigh(volume);
        var last = pieces.Count == 0 ? null : await ReadAsync(pieces[^1], cancellation).ConfigureAwait(false);

        // Releases up to 0.3.0 write without a claim, so the epoch of the last archived frames must have a claim too.
        ulong epoch = LogFrames.Split(last ?? default).Select(frame => LogFrame.Checked(frame.Span).Epoch).DefaultIfEmpty().Max();
        bool isVouched = vouched >= Reach && Claims.Exists(claim => claim.Epoch >= epoch);
        bool isEndEqual = false;
        if (last is not null && ledger.Epochs.Truncations.Limit(epoch) is var limit && limit < pieces[^1].To)
        {
            // The archive has more of that epoch than the volume: the disks were copied while it ran.
            required = Math.Min(required, limit);
        }

        // The newest objects are always compared, and so is every object that ends after "required".
        int first = pieces.Count - (isVouched ? 1 : PiecesWithoutClaim);
        foreach (var piece in pieces.Where((piece, i) => i >= first || piece.To > required))
        {
            var state = ledger.State();
            ulong from = Math.Max(piece.From, state.LogStart), to = Math.Min(piece.To, state.Scl);
            if (from >= to || (piece == pieces[^1] ? last : await ReadAsync(piece, cancellation).ConfigureAwait(false)) is not { } frames)
            {
                continue;
            }

            var verdict = Compare(frames, from, to);
            if (verdict != HistoryVerdict.Same)
            {
                return verdict;
            }

            isEndEqual |= to == end.To;
        }

        NeedsFrom = Math.Min(required, end.To);
        return isVouched ? HistoryVerdict.Same : JudgeEnd(end, isEndEqual, volume);
    }

    /// <returns>
    /// <c>Vouched</c> is the LSN up to which known claims vouch for the archive. All WAL after <c>Required</c> must be compared;
    /// <see cref="ulong.MaxValue"/> means that the claims require no comparison.
    /// </returns>
    private (ulong Vouched, ulong Required) Weigh(IReadOnlyList<SegmentLedger> volume)
    {
        var known = Claims.FindAll(claim => Knows(ledger, claim));
        var unknown = Claims.Except(known).ToList();
        if (known.Count == 0)
        {
            return (0, unknown.Select(claim => claim.From).DefaultIfEmpty(ulong.MaxValue).Min());
        }

        // Another group may have heard of a recovery first.
        ulong EndOf(ArchiveClaim claim) => volume.Min(group => group.Epochs.Truncations.Limit(claim.Epoch));

        // A known claim vouches until its epoch ends, or until an unknown claim that is not older begins.
        ulong vouched = known.Max(claim => unknown.Where(u => u.Sequence >= claim.Sequence).Select(u => u.From).Append(EndOf(claim)).Min());

        // An unknown claim of a known epoch comes from a copy that was cut off from the others. One of a later epoch may come from another
        // history.
        bool isContested = unknown.Exists(u => u.Sequence >= known[^1].Sequence && known.TrueForAll(claim => claim.Epoch < u.Epoch));
        return (vouched, isContested ? vouched : ulong.MaxValue);
    }

    private HistoryVerdict Compare(ReadOnlyMemory<byte> frames, ulong from, ulong to)
    {
        ulong durable = Math.Min(to, ledger.Chain.Durable().GroupEnd);
        if (_cutter.Between(from, to) is not { } own || ledger.Chain.LogStart > from || ledger.Scl < to)
        {
            return HistoryVerdict.NotYet;
        }

        if (Entries(frames, from, to).SequenceEqual(Entries(own, from, to)))
        {
            return HistoryVerdict.Same;
        }

        // WAL that is not durable may still be truncated.
        return Entries(frames, from, durable).SequenceEqual(Entries(own, from, durable)) ? HistoryVerdict.NotYet : HistoryVerdict.Differs;
    }

    /// <summary>Judges an archive in which no difference was found, but whose end no claim vouches for.</summary>
    private HistoryVerdict JudgeEnd(LogObject end, bool isEndEqual, IReadOnlyList<SegmentLedger> volume)
    {
        if (ledger.Scl < end.To || volume.Max(group => Math.Max(group.Scl, group.Chain.Durable().At)) < end.At)
        {
            return HistoryVerdict.NotYet;
        }

        if (ledger.Chain.LogStart > NeedsFrom)
        {
            // This process has seen that WAL archived, so no disk was rolled back since.
            return ledger.Archive.Archived == end.To && end.To > 0 ? HistoryVerdict.Same : HistoryVerdict.NoEvidence;
        }

        if (!isEndEqual && !HasEnd(end))
        {
            return HistoryVerdict.NoEvidence;
        }

        // The archive also says that the group has no WAL between its end and a volume LSN.
        ulong upTo = Math.Min(end.At, ledger.Scl);
        return upTo > end.To ? Compare(default, end.To, upTo) : HistoryVerdict.Same;
    }

    /// <summary>
    /// Checks an archive's end whose WAL cannot be read, as after retention on an idle volume. This copy's log must have an entry that ends
    /// exactly there, and no earlier transaction that is newer than the archive's newest. Disks that were rolled back fail the second
    /// check, because they wrote their transactions later.
    /// </summary>
    private bool HasEnd(LogObject end)
    {
        ulong from = ledger.Chain.RunsBetween(end.To - Math.Min(end.To, TailBytes), end.To, 1) is [var run, ..]
            ? run.From
            : ledger.Chain.LogStart;
        var own = new LogObject(context.Group, from, from, from == ledger.Chain.LogStart ? from : 0, 0);
        while (own.To < end.To && _cutter.Next(own, new GroupPosition(0, end.To)) is var (next, _))
        {
            own = next;
        }

        return own.To == end.To && own.Time <= end.Time + ClockSkewMicroseconds;
    }

    /// <returns>Null: it is damaged, gone, or in a cold tier.</returns>
    private async Task<ReadOnlyMemory<byte>?> ReadAsync(LogObject piece, CancellationToken cancellation)
    {
        try
        {
            return await archive.ReadLogAsync(piece, cancellation).ConfigureAwait(false);
        }
        catch (ArchiveException e) when (!e.IsMismatch)
        {
            Damage = e.Message;
        }
        catch (ObjectStoreException)
        {
            if (await archive.FindAsync(piece.Name, cancellation).ConfigureAwait(false) is not { IsCold: true })
            {
                throw;
            }
        }

        return null;
    }
}
