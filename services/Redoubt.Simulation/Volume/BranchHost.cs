using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Branches.Pages;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// The branches of one run of a storage process, with the production catalog, membership, seeding and read-through. Only the opening,
/// closing and removing of branches is modelled.
/// </summary>
internal sealed class BranchHost
{
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(700);

    /// <summary>Shorter than an outage, as production's minute is.</summary>
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(2);
    private readonly StorageNode _node;
    private readonly IReadOnlyList<GroupCopy> _root;
    private readonly SimulatedTime _time;
    private readonly StorageNodes _processes;
    private readonly MakeCopy _make;

    /// <summary>The open branches, with parents before their children.</summary>
    private readonly List<OpenBranch> _open = [];
    private readonly Dictionary<string, OpenBranch> _byVolume = [];

    /// <summary>The groups of branches that apply their parent's WAL now.</summary>
    private readonly List<(BranchEntry Entry, int Group)> _seeding = [];
    private CancellationToken _stopping;

    public BranchHost(
        StorageNode node, IReadOnlyList<GroupCopy> root, Peer[] peers, Peer self, SimulatedTime time, StorageNodes processes, MakeCopy make)
    {
        (_node, _root, _time, _processes, _make) = (node, root, time, processes, make);
        Root = new RootBranches(root[0].Context, root[0].Ledger, [.. peers.Append(self).OrderBy(p => p.Index)]);
        Root.Reaper.ProposalTimeout = ProposalTimeout;
        Members = new BranchMembers([.. root.Select(g => (g.Context, g.Ledger))], Catalog, new PeerSet(StorageNodes.Root, peers));
        Root.Local = () => Catalog.Entries.Select(
            e => new BranchCopy { Volume = e.Volume, Counts = Members.Counts(e), HasFolder = node.BranchDisk.Has(e.Volume) });
    }

    /// <summary>Opens one group of a branch whose folder is seeded.</summary>
    public delegate GroupCopy MakeCopy(VolumeOptions branch, int group, BranchSeat seat, ParentSegment parent);

    public RootBranches Root { get; }

    public BranchCatalog Catalog => Root.Catalog;

    public BranchMembers Members { get; }

    public int OpenCount => _open.Count;

    /// <summary>A description of which branches are open or wanted, and why; empty if there are none.</summary>
    public string Activity => string.Join("; ", _open.SelectMany(b => b.Groups)
        .Select(g => $"{g.Ledger.Status.Summary()} needs {g.Ledger.Status.Need()}, has work: {g.Ledger.Status.HasWork}, "
            + $"a writer: {g.Ledger.Appends.HasWriter}")
        .Concat(Members.Wanted.Select(volume => $"{volume} is wanted")));

    /// <summary>While this is set, the host opens no branch in the background.</summary>
    public bool IsPaused { get; set; }

    private SimulatedDisk Disk => _node.Disk!;

    public void Run(CancellationToken stopping)
    {
        _stopping = stopping;
        _ = Root.RunAsync(stopping);
        _ = Members.RunAsync(stopping);
    }

    /// <summary>The groups of a branch; null while it is closed.</summary>
    public IReadOnlyList<GroupCopy>? CopiesOf(string volume) => Find(volume)?.Groups;

    /// <summary>Serves a call on a branch. It learns the branch from the catalog and opens it, and keeps it open during the work.</summary>
    public async Task<T> UseAsync<T>(
        string volume, bool isCompute, Func<IReadOnlyList<GroupCopy>, Task<T>> work, CancellationToken cancellation)
    {
        var entry = await Catalog.LearnAsync(volume, cancellation).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        if (entry is null || (isCompute && entry.IsHidden))
        {
            throw Refusal.Segment.ToException($"branch {volume} is unknown or deleted");
        }

        var branch = Open(entry);
        branch.Users++;
        try
        {
            return await work(branch.Groups).ConfigureAwait(false);
        }
        finally
        {
            branch.Users--;
            branch.UsedAt = _time.Now;
        }
    }

    /// <summary>Background work of the open branches; then it opens, closes and removes branches.</summary>
    public void KeepHouse(bool flush, bool trim, bool mark)
    {
        foreach (var group in _open.SelectMany(b => b.Groups).ToList())
        {
            group.Pages.Apply();
            group.Upkeep(flush, trim, mark);
            group.Scrub(8 << 10);
            RequireParent(group.Context.Options.Volume, group.Group);
        }

        var rotten = _node.BranchDisk.Rotten;
        rotten.RemoveWhere(v => Catalog.IsGone(v) || Find(v)?.Groups.All(g => !g.Ledger.Status.HasWork && g.ScrubAll()) == true);
        foreach (string volume in IsPaused ? [] : Members.Wanted.Concat(rotten).ToList())
        {
            _processes.Probes.Reach(Goal.BranchOpenedInBackground, TryOpen(volume) && !rotten.Contains(volume));
        }

        foreach (var branch in Enumerable.Reverse(_open).ToList())
        {
            if (Catalog.Find(branch.Volume) is not { IsHidden: false })
            {
                Array.ForEach(branch.Groups, g => g.Ledger.Appends.DropWriters());
            }

            bool isIdle = Catalog.IsGone(branch.Volume)
                || (_time.Now - branch.UsedAt > Linger && !rotten.Contains(branch.Volume)
                    && !branch.Groups.Any(g => g.Ledger.Status.HasWork));
            bool isRead = _open.Exists(b => b.Parent == branch.Volume) || _seeding.Exists(s => s.Entry.Parent == branch.Volume);
            if (isIdle && branch.Users == 0 && !isRead)
            {
                Close(branch);
            }
        }

        var gone = Disk.FolderNames(BranchDisk.Folder).Where(v => Catalog.IsGone(v) && Find(v) is null);
        foreach (string volume in gone.Except(_seeding.Select(s => s.Entry.Volume)))
        {
            Disk.RemoveFolder($"{BranchDisk.Folder}/{volume}");
            _processes.Probes.Reach(Goal.BranchRemoved);
        }
    }

    /// <summary>Opens a branch that the catalog has.</summary>
    /// <returns>False if the branch is unknown, or this copy cannot seed it now.</returns>
    public bool TryOpen(string volume)
    {
        try
        {
            return Catalog.Find(volume) is { } entry && Open(entry) is not null;
        }
        catch (SegmentNotReadyException)
        {
            return false;
        }
    }

    /// <summary>Closes all branches, as an orderly stop does.</summary>
    public void CloseAll() => Enumerable.Reverse(_open).ToList().ForEach(Close);

    /// <summary>Records on the <see cref="BranchDisk"/> what the open branches hold, before the process dies.</summary>
    public void NoteHoldings() => _open.ForEach(Note);

    private OpenBranch? Find(string volume) => _byVolume.GetValueOrDefault(volume);

    private OpenBranch Open(BranchEntry entry)
    {
        if (Find(entry.Volume) is { } open)
        {
            return open;
        }

        var parents = entry.Parent == StorageNodes.Root ? _root : Open(Catalog.Find(entry.Parent)!).Groups;
        var options = _root[0].Context.Options with { Volume = entry.Volume, DataDir = $"{BranchDisk.Folder}/{entry.Volume}" };
        ParentSegment[] links = [.. parents.Select(p => p.Pages.AsParent(entry.Volume))];
        foreach (var (group, link) in links.Index())
        {
            try
            {
                string folder = $"{options.DataDir}/group-{group}";
                if (!BranchSeeding.IsSeeded(Disk, folder) && entry.At > link.RequirePin().At)
                {
                    _ = SeedAsync(entry, options, group, folder, link);
                    throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"branch {entry.Volume} applies its parent's WAL");
                }

                BranchSeeding.Seed(options, group, Disk, folder, link, path => PageStore.Open(path, new MemoryRows(Disk, path)));
            }
            catch (SegmentNotReadyException)
            {
                Find(entry.Parent)?.UsedAt = _time.Now;
                Prompt(parents[group], entry.Volume);
                throw;
            }
        }

        var groups = new List<GroupCopy>();
        try
        {
            groups.AddRange(links.Select((link, group) => _make(options, group, Members.SeatOf(entry, group), link)));
        }
        catch (IOException)
        {
            groups.ForEach(g => g.Ledger.Dispose());
            throw;
        }

        var branch = new OpenBranch(entry.Volume, entry.Parent, [.. groups], CancellationTokenSource.CreateLinkedTokenSource(_stopping));
        branch.UsedAt = _time.Now;
        _open.Add(_byVolume[branch.Volume] = branch);
        foreach (var group in groups)
        {
            _ = group.RunGossipAsync(branch.Stopping.Token);
            _ = group.RunPinSyncAsync(branch.Stopping.Token);
        }

        return branch;
    }

    /// <summary>Seeds a group of a branch that begins above its pin, unless that is under way. A later call opens the branch.</summary>
    private async Task SeedAsync(BranchEntry entry, VolumeOptions options, int group, string folder, ParentSegment parent)
    {
        if (_seeding.Exists(s => (s.Entry.Volume, s.Group) == (entry.Volume, group)))
        {
            return;
        }

        _seeding.Add((entry, group));
        var disk = Disk;
        var stores = new BranchSeeding.Stores(disk, path => PageStore.Open(path, new MemoryRows(disk, path)), disk.RemoveFolder);
        try
        {
            await BranchSeeding.SeedAsync(
                options, group, stores, folder, parent, entry.At,
                (g, after, upTo, ct) => Root.ReadParentLogAsync(entry, g, after, upTo, ct), _stopping).ConfigureAwait(false);
            _processes.Probes.Reach(Goal.BranchAboveItsPin);
        }
        catch (Exception e) when (e is SegmentNotReadyException or CrashException or IOException || disk.IsDead)
        {
            // The next call begins again.
        }
        catch (Exception e)
        {
            _processes.Violated($"storage-{_node.Index} cannot seed {entry.Volume}: {e}");
        }
        finally
        {
            _seeding.Remove((entry, group));
        }
    }

    /// <summary>Prompts the parent if it cannot serve the open branch yet, as a read of the branch would.</summary>
    private void RequireParent(string volume, int group)
    {
        var parent = _node.CopiesOf(Find(volume)!.Parent)[group];
        if (parent.Ledger.FindPin(volume) is not { IsHeld: true } pin || parent.Ledger.Store.Applied < pin.GroupEnd)
        {
            Prompt(parent, volume);
        }
    }

    /// <summary>As <c>ParentSegment.AwaitReadableAsync</c>.</summary>
    private static void Prompt(GroupCopy parent, string child)
    {
        var pin = parent.Ledger.FindPin(child);
        (pin is null ? parent.Ledger.PinsWanted : parent.Ledger.PeersWanted).Set();
    }

    private void Close(OpenBranch branch)
    {
        branch.Stopping.Cancel();
        Note(branch);
        _open.Remove(branch);
        _byVolume.Remove(branch.Volume);
        Array.ForEach(branch.Groups, g => g.Ledger.Appends.DropWriters());
        Array.ForEach(branch.Groups, g => g.Ledger.Dispose());
        Array.ForEach(branch.Groups, g => g.Pages.Dispose());
    }

    private void Note(OpenBranch branch) =>
        Array.ForEach(branch.Groups, g => _node.BranchDisk.Note(branch.Volume, g.Group, g.Ledger.Scl, g.Ledger.Epochs.TruncationEpoch));

    private sealed record OpenBranch(string Volume, string Parent, GroupCopy[] Groups, CancellationTokenSource Stopping)
    {
        public int Users { get; set; }

        public TimeSpan UsedAt { get; set; }
    }
}
