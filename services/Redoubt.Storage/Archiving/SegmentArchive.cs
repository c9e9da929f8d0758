using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Peers;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Archiving;

/// <summary>What one segment does for the archive.</summary>
internal sealed class SegmentArchive
{
    private readonly LogArchiver _log;
    private readonly BaseArchiver _bases;
    private readonly LogBacklog _backlog;
    private readonly ArchiveNotes? _notes;

    public SegmentArchive(
        SegmentContext context, SegmentLedger ledger, BaseSource source, PeerSet peers, SnapshotMaker snapshots, VolumeArchive archive,
        ArchiveOptions options, StoredTerm term)
    {
        Volume = archive;
        _log = new LogArchiver(context, ledger, peers, archive, options);
        _bases = new BaseArchiver(context, ledger, source, snapshots, _log, archive, options, peers)
        {
            LogObjects = () => Estimate?.Objects ?? 0,
        };
        _backlog = new LogBacklog(context, () => State, archive, options);
        _notes = context.Group == 0 && options.Identity is { } identity ? new ArchiveNotes(context, ledger, peers, archive, identity, _log, term) : null;
    }

    /// <summary>What it writes.</summary>
    public VolumeArchive Volume { get; }

    public BaseArchiver Bases => _bases;

    /// <summary>How it is.</summary>
    public ArchiveState State => _log.State is { Health: not null } state ? state with { Base = _bases.Newest } : _log.State;

    /// <inheritdoc cref="LogBacklog.Estimate"/>
    public RestoreEstimate? Estimate => _backlog.Estimate;

    /// <inheritdoc cref="BaseArchiver.PagesRead"/>
    public long BasePagesRead => _bases.PagesRead;

    /// <summary>True until the volume's lineage is known to be stored, if this segment writes it.</summary>
    public bool LacksLineage => _notes is { HasLineage: false };

    /// <inheritdoc cref="ClaimWriter.Own"/>
    public ArchiveClaim? Claim => _log.Ownership.Claim.Own;

    /// <inheritdoc cref="LogArchiver.Works"/>
    public bool Works => _log.Works;

    /// <summary>Stores a <see cref="PeerNote"/> if this copy writes the archive. An empty one stores nothing.</summary>
    public async Task<PutPeerNoteReply> PutPeerNoteAsync(ReadOnlyMemory<byte> note, CancellationToken cancellation)
    {
        var state = State;
        var reply = new PutPeerNoteReply { Problem = state.Problem ?? "", ArchivedAt = state.At, LagMs = state.LagMs };
        try
        {
            if (state is { IsWriter: true, Problem: null } && (note.IsEmpty || await _log.HasClaimAsync(cancellation).ConfigureAwait(false)))
            {
                await (note.IsEmpty ? Task.CompletedTask : Volume.PutAsync(PeerNote.Name, note, cancellation)).ConfigureAwait(false);
                reply.IsWriter = true;
                reply.Problem = state.Health is { IsRestorable: true } ? "" : state.Health?.Problem ?? "it has no verified base backup yet";
            }
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException)
        {
            reply.Problem = e.Message;
        }

        return reply;
    }

    /// <inheritdoc cref="LogArchiver.RunAsync"/>
    public Task RunLogAsync(
        Func<ulong> systemIdentifier, IReadOnlyList<(SegmentContext, SegmentLedger)> groups, CancellationToken cancellation)
    {
        (_log.Ownership.SystemIdentifier, _log.Ownership.Groups) = (systemIdentifier, groups);
        var archiving = _log.RunAsync(cancellation);
        return Task.WhenAll(_notes?.RunAsync(archiving, cancellation) ?? archiving, _backlog.RunAsync(cancellation));
    }
}
