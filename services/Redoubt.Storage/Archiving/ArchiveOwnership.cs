using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Proves, before a copy writes, that the archive is its own: the objects open with its key, the newest base backup has its system
/// identifier, and every group has its history (docs/decisions/0120 and 0225).
/// </summary>
/// <remarks>A proof that fails throws <see cref="ArchiveException"/> with <see cref="ArchiveException.IsMismatch"/>.</remarks>
internal sealed class ArchiveOwnership(SegmentContext context, SegmentLedger ledger, PeerSet peers, VolumeArchive archive)
{
    /// <summary>A read may be torn. An object that is unreadable in so many proofs in a row is damaged, and proves nothing.</summary>
    private const int MostAttempts = 3;
    private const string Remedy = "archive to another URL";
    private int _attempts;

    /// <summary>Reads the volume's <c>system_identifier</c>; 0: it is not known yet.</summary>
    public Func<ulong> SystemIdentifier { get; set; } = () => 0;

    /// <summary>This copy's segments of all groups. One group's archive may end before two histories part, and another's after.</summary>
    public IReadOnlyList<(SegmentContext Context, SegmentLedger Ledger)> Groups { get; set; } = [(context, ledger)];

    /// <summary>Writes and checks the claim that keeps a proof valid.</summary>
    public ClaimWriter Claim { get; } = new(context, ledger, archive);

    /// <summary>After an inconclusive proof: the group whose WAL this copy waits for, and where its archived WAL ends.</summary>
    public (int Group, ulong End) Awaited { get; private set; }

    /// <summary>Proves the key alone, and stores the object <c>volume</c> if it is not there.</summary>
    /// <returns>True when that object was lost.</returns>
    public async Task<bool> ProveKeyAsync(CancellationToken cancellation)
    {
        var evidence = new Evidence(archive);
        bool hasMarker = await ReadMarkerAsync(evidence, cancellation).ConfigureAwait(false);
        await ConcludeAsync(evidence, hasMarker, cancellation).ConfigureAwait(false);
        return !hasMarker;
    }

    /// <summary>Proves the key, the system identifier and the history, and then claims the archive.</summary>
    /// <param name="end">Where the group's archived log ends; null: there is none.</param>
    /// <returns>False: this copy's log does not reach that end yet, or it leaves the proof to another copy.</returns>
    public async Task<bool> ProveAsync(ulong? end, CancellationToken cancellation)
    {
        var evidence = new Evidence(archive);
        bool hasMarker = await ReadMarkerAsync(evidence, cancellation).ConfigureAwait(false);
        await CompareSystemAsync(evidence, cancellation).ConfigureAwait(false);
        ulong epoch = ledger.Epochs.TruncationEpoch;
        var proofs = new Dictionary<int, HistoryProof?>();
        foreach (int group in Groups.Select(other => other.Context.Group))
        {
            proofs[group] = await ProveHistoryAsync(group, evidence, cancellation).ConfigureAwait(false);
        }

        if (proofs.ContainsValue(null))
        {
            return false;
        }

        var own = proofs[context.Group]!;
        Awaited = (context.Group, end ?? own.End);
        if (Awaited.End > ledger.Scl)
        {
            return false;
        }

        if (evidence.Damage is { } damage && ++_attempts < MostAttempts)
        {
            throw new ArchiveException(damage);
        }

        _attempts = 0;
        await ConcludeAsync(evidence, hasMarker, cancellation).ConfigureAwait(false);
        return await Claim.TryBeginAsync(epoch, own, proofs.Values.Max(proof => proof!.Reach), cancellation).ConfigureAwait(false);
    }

    private static ArchiveException Mismatch(string message) => new(message) { IsMismatch = true };

    private static ArchiveException WrongKey(ArchiveException e) =>
        Mismatch($"the archive cannot be opened ({e.Message}); use the key that it was created with, or {Remedy}");

    /// <returns>The successful proof, or null if this copy cannot decide yet.</returns>
    private async Task<HistoryProof?> ProveHistoryAsync(int group, Evidence evidence, CancellationToken cancellation)
    {
        var (ofGroup, log) = Groups.Single(other => other.Context.Group == group);
        var proof = new HistoryProof(ofGroup, log, peers, archive);
        HistoryVerdict verdict;
        try
        {
            verdict = await proof.RunAsync([.. Groups.Select(other => other.Ledger)], cancellation).ConfigureAwait(false);
        }
        catch (ArchiveException e) when (e.IsMismatch)
        {
            throw WrongKey(e);
        }

        evidence.Damage ??= proof.Damage;
        if (verdict == HistoryVerdict.Same)
        {
            return proof;
        }

        // A copy with a longer log proves it, and this one then learns its token.
        Awaited = (group, proof.End);
        bool waits = verdict == HistoryVerdict.NotYet || (verdict == HistoryVerdict.NoEvidence && log.Chain.LogStart > proof.NeedsFrom
            && (await peers.StatesAsync(group, cancellation).ConfigureAwait(false))
                .Exists(other => other.State.Joined && other.State.LogStart <= proof.NeedsFrom));
        if (waits)
        {
            return null;
        }

        throw Mismatch($"{proof.Explain(verdict)}; {Remedy}");
    }

    private async Task<bool> ReadMarkerAsync(Evidence evidence, CancellationToken cancellation) =>
        await archive.FindAsync(VolumeArchive.Marker, cancellation).ConfigureAwait(false) is { Name: VolumeArchive.Marker } marker
        && await evidence.ReadAsync(marker, cancellation).ConfigureAwait(false) is not null;

    /// <summary>Requires that some object has opened, unless the archive is empty.</summary>
    private async Task ConcludeAsync(Evidence evidence, bool hasMarker, CancellationToken cancellation)
    {
        foreach (string folder in (string[])[BaseManifest.Folder, "log/", "packs/", "pages/"])
        {
            if (evidence.HasOpened)
            {
                break;
            }

            int reads = 0;
            await foreach (var found in archive.ListAsync(folder, cancellation).ConfigureAwait(false))
            {
                if (await evidence.ReadAsync(found, cancellation).ConfigureAwait(false) is not null
                    || (!found.IsCold && ++reads == MostAttempts))
                {
                    break;
                }
            }
        }

        if (evidence.HasSeen && !evidence.HasOpened)
        {
            throw new ArchiveException(
                evidence.Damage ?? $"all objects of the archive are in a cold tier; bring them back, or {Remedy}");
        }

        if (!hasMarker)
        {
            await archive.BeginAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task CompareSystemAsync(Evidence evidence, CancellationToken cancellation)
    {
        ulong at = (await archive.BasesAsync(cancellation).ConfigureAwait(false)).FindLast(b => b.Groups.Contains(0)).At;
        var manifest = at == 0 ? null : await evidence.TryAsync(() => archive.ReadBaseAsync(at, 0, cancellation)).ConfigureAwait(false);
        if (manifest is not { Rows: [var first, ..] }
            || await archive.FindAsync(VolumeArchive.PartName(0, first), cancellation).ConfigureAwait(false) is not { } found
            || await evidence.ReadAsync(found, cancellation).ConfigureAwait(false) is not { } rows)
        {
            return;
        }

        ulong theirs = 0;
        StoreRows.ForEach(
            rows, (key, value) => theirs = key[0] == StoreKeys.Control ? ControlState.Decode(value).SystemIdentifier : theirs);
        if (theirs == 0)
        {
            return;
        }

        ulong own = SystemIdentifier();
        if (own != theirs)
        {
            throw own == 0
                ? new ArchiveException("this copy has not applied its system identifier yet")
                : Mismatch($"the archive belongs to another database: its system identifier is {theirs}, this volume's is {own}; {Remedy}");
        }
    }

    /// <summary>Records whether the objects that were read could be opened with this copy's key.</summary>
    private sealed class Evidence(VolumeArchive archive)
    {
        public bool HasSeen { get; private set; }

        public bool HasOpened { get; private set; }

        public string? Damage { get; set; }

        public async Task<byte[]?> ReadAsync(StoredObject found, CancellationToken cancellation)
        {
            HasSeen = true;
            return found.IsCold ? null : await TryAsync(
                async () => (await archive.ReadObjectAsync(found.Name, cancellation).ConfigureAwait(false)).ToArray())
                .ConfigureAwait(false);
        }

        public async Task<T?> TryAsync<T>(Func<Task<T>> read)
            where T : class
        {
            HasSeen = true;
            try
            {
                var contents = await read().ConfigureAwait(false);
                HasOpened = true;
                return contents;
            }
            catch (ArchiveException e) when (e.IsMismatch)
            {
                throw WrongKey(e);
            }
            catch (ArchiveException e)
            {
                Damage = e.Message;
                return null;
            }
        }
    }
}
