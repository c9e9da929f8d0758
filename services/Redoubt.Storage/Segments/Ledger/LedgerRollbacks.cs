using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Rollbacks;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Keeps a disk that was rolled back from voting (docs/decisions/0155).</summary>
internal sealed class LedgerRollbacks(SegmentContext context, LedgerState shared, LedgerMembership members)
{
    /// <summary>True if the disk was found to be rolled back, but its new id could not be stored yet. It must not vote then.</summary>
    private bool _isOlder;

    /// <summary>In a starting root: stores the new run, and withholds the vote until <see cref="AdmitVote"/>.</summary>
    public void WithholdVote()
    {
        lock (shared.Gate)
        {
            // A volume of release 33c64ee has no configuration, and gets its first from the disks that count, so they are not withheld.
            members.IsUnchecked = shared.HasPeers && !shared.IsDiskNew && shared.File is not { Joined: true, Configuration: null };
            members.NotifyBranches();
        }

        KeepDiskMemory(atOnce: true);
    }

    /// <summary>Lets the disk vote, once enough others have no evidence of a rollback.</summary>
    public void AdmitVote()
    {
        lock (shared.Gate)
        {
            if (!members.IsUnchecked || _isOlder)
            {
                return;
            }

            members.IsUnchecked = false;
            members.NotifyBranches();
        }

        shared.PinsWanted.Set();
    }

    /// <summary>Gives the disk a new id if a sighting shows that it was rolled back. It then rejoins as a learner that has data.</summary>
    /// <param name="witness">Who has reported the sightings, for the log.</param>
    public void CompareDisk(IReadOnlyList<Sighting> sightings, string witness)
    {
        if (shared.Locked(Evidence) is null)
        {
            return;
        }

        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (Evidence() is not { } evidence)
            {
                return;
            }

            var memory = shared.Memory;
            var kind = members.Votes || memory.Rollback == RollbackKind.NoticedLate ? RollbackKind.NoticedLate : RollbackKind.Noticed;
            _isOlder = true;
            members.IsUnchecked = true;
            try
            {
                shared.Persist(shared.File with
                {
                    DiskId = context.Random.GetHexString(16, lowercase: true),
                    Joined = false,
                    JoinTarget = 0,
                    PinsLearned = false,
                    Memory = members.IsAbandoned
                        ? memory
                        : memory.With(kind, context.Time) with { WasMember = memory.WasMember || shared.File.Joined },
                });
                _isOlder = false;
                members.IsUnchecked = false;
                context.Logger.DiskPutBack(context.Group, evidence.Disk, witness, evidence.Version, shared.File.DiskId);
            }
            finally
            {
                shared.Writers.ForEach(w => w.Fail(members.DoesNotCount()));
                members.NotifyBranches();
            }
        }

        shared.PeersWanted.Set();

        Sighting? Evidence() =>
            sightings.FirstOrDefault(
                s => s.Group == context.Group && s.Disk == shared.File.DiskId && s.Contradicts(shared.Witness.History));
    }

    public bool See(SegmentState peer) => shared.Locked(() => members.Configuration is { } known && shared.Witness.See(peer, known));

    /// <summary>In a root: stores a new version if anything was written, and new sightings. A failure is retried later.</summary>
    /// <param name="atOnce">If false, the file is written at most about once a second.</param>
    public void KeepDiskMemory(bool atOnce)
    {
        using var change = shared.Changes.EnterScope();
        try
        {
            if (shared.OwnWitness is not null && members.Configuration is not null
                && shared.Locked(() => shared.OwnWitness.TakeDue(atOnce)) is { } isChange)
            {
                shared.Persist(shared.File, isChange);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The error is not passed on, because the caller's work that frees disk space comes after this.
            shared.Witness.NoteWrite();
            context.BackgroundFailed(e.Message);
        }
    }
}
