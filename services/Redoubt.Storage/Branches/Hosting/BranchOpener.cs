using System.Text.Json;
using Redoubt.Archive;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Branches.Pages;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Makes the <see cref="VolumeHost"/> of a branch: seeds its folder, replaces a damaged one, and sets its limits.</summary>
/// <param name="catalog">Provides the parent's WAL between a branch's pin and its beginning.</param>
/// <param name="archived">Seeds the branches that start from a base backup.</param>
internal sealed class BranchOpener(
    VolumeFactory volumes, RootBranches catalog, BranchMembers members, BranchFolders folders, ArchivedBranches archived)
{
    /// <summary>Whether a volume's WAL must be kept until it is archived.</summary>
    public Func<string, bool> IsBackedUp { get; set; } = static _ => false;

    public Func<string, VolumeArchive?> FindBackup { get; set; } = static _ => null;

    /// <summary>Opens and starts a branch. It blocks.</summary>
    /// <exception cref="SegmentNotReadyException">The parent cannot serve the pin yet, or there is no space for a new folder.</exception>
    public VolumeHost Open(OpenBranch branch, VolumeHost parent)
    {
        for (int attempt = 0; ; attempt++)
        {
            var parts = PartsOf(branch, parent);
            Seed(branch, parts);
            int opened = 0;
            try
            {
                return Start(new VolumeHost(parts, () => opened++));
            }
            catch (Exception e) when (IsDamage(e) && attempt < parts.Options.Shape.Groups && parts.Peers.All.Count > 0)
            {
                branch.Logger.BranchDamaged(opened, e.Message);
                folders.SetAside(branch.Id, opened);
            }
        }
    }

    private static bool IsDamage(Exception e) =>
        e is LogFormatException { IsOtherFormat: false } or JsonException or StoreCorruptException { IsStore: true };

    private static VolumeHost Start(VolumeHost volume)
    {
        var space = (BranchSpace)volume.Parts.Space;
        space.OtherBytes = () => volume.Segments.Sum(static s => s.Log.Bytes) + volume.Spills.Bytes;
        foreach (var segment in volume.Segments)
        {
            space.NoteStore(volume.Id, segment.Group, segment.Store.Bytes);
            segment.Log.Growth = new LogGrowth(LargestLogFile, volume.Options.Time);
            if (segment.Window is not null)
            {
                // The horizon that the last writer allowed was lost at closing, and no other writer may ever come to release old versions.
                segment.Core.Ledger.Horizon.ReleaseVersions(after: volume.Options.Node.BranchLinger / 2);
            }
        }

        volume.Start();
        return volume;

        // A log file is allocated whole, and many branches may begin one at the same time, so its size follows the spare space.
        int LargestLogFile() => volume.Options.LargestLogFile(Math.Clamp(space.Spare, 0, space.Limit));
    }

    private VolumeParts PartsOf(OpenBranch branch, VolumeHost parent)
    {
        var options = parent.Options.ForBranch(branch.Id, folders.PathOf(branch.Id), branch.Entry.PgVersion);
        var parts = volumes.ForBranch(options, branch.Entry.SpaceLimit, keepsHistory: !branch.Entry.IsTemporary, branch.Logger);
        ((BranchSpace)parts.Space).CountAgainstQuota(() => folders.PageBytesOf(branch.Id), bytes => folders.Note(branch.Id, bytes));
        return parts with
        {
            Source = branch.Entry.IsFromArchive ? archived.SourceOf(branch.Entry, parts.Peers) : null,
            CopiesSource = !branch.Entry.IsTemporary,
            IsBackedUp = () => IsBackedUp(branch.Id),
            FindBackup = () => FindBackup(branch.Id),
            Seats = [.. parent.Segments.Select(s => members.SeatOf(branch.Entry, s.Group))],
            Parents = [.. parent.Segments.Select(s => s.AsParent(branch.Id, branch.Entry.At))],
        };
    }

    private void Seed(OpenBranch branch, VolumeParts parts)
    {
        int groups = parts.Options.Shape.Groups;
        var unseeded = Enumerable.Range(0, groups)
            .Where(g => !File.Exists(Path.Combine(folders.PathOf(branch.Id, g), SegmentFile.FileName))).ToList();
        if (unseeded.Count > 0 && parts.Space is BranchSpace { HasSpace: false })
        {
            throw new SegmentNotReadyException(NotReadyReason.Joining, parts.Space.Room.Message);
        }

        foreach (int group in unseeded.Where(g => Directory.Exists(Path.Combine(folders.PathOf(branch.Id, g), SegmentFile.LogFolder))))
        {
            const string Lost = "it has log files but no segment file";
            if (parts.Peers.All.Count == 0)
            {
                throw new LogFormatException($"{folders.PathOf(branch.Id, group)} is damaged: {Lost}; reset or delete the branch");
            }

            branch.Logger.BranchDamaged(group, Lost);
            folders.SetAside(branch.Id, group);
        }

        folders.Create(branch.Id, groups);
        BranchLog log = (group, after, upTo, cancellation) => catalog.ReadParentLogAsync(branch.Entry, group, after, upTo, cancellation);
        foreach (int group in unseeded)
        {
            string folder = folders.PathOf(branch.Id, group);
            var seeding = branch.Entry.IsFromArchive
                ? archived.SeedAsync(branch.Entry, parts, group, folder, branch.Ending)
                : BranchSeeding.SeedAsync(
                    parts.Options, group, folder, parts.Parents![group], branch.Entry.At, parts.Cache, log, branch.Ending);
            seeding.GetAwaiter().GetResult();
            if (branch.Entry.IsTemporary && SegmentFile.Read(parts.Disk, folder) is { } file && file.Horizon > branch.Entry.PinnedAt)
            {
                // The store has every version since the pin, and a history command reads old catalogs there, so the horizon is lowered.
                (file with { Horizon = branch.Entry.PinnedAt }).Write(parts.Disk, folder);
            }
        }
    }
}
