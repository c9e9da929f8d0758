using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;
using Redoubt.Storage;
using Redoubt.Storage.Branches.Catalog;

namespace Redoubt.Simulation.Branches;

/// <summary>The client's side of branches: its requests to the catalog, the model that follows from the answers, and writers.</summary>
/// <param name="world">The schedule's.</param>
/// <param name="root">The root's model.</param>
internal sealed class BranchTree(World world, Truth root)
{
    /// <summary>The client's number on the network.</summary>
    public const int Number = 92;

    private const int FirstWriter = 500;
    private readonly List<ModelBranch> _branches = [];
    private readonly List<Writer> _writers = [];

    /// <summary>Volumes of requests that failed: each may exist or not.</summary>
    private readonly List<string> _doubtful = [];
    private int _names;

    public World World => world;

    public Truth Root => root;

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<ModelBranch> All => _branches;

    /// <inheritdoc cref="_doubtful"/>
    public IReadOnlyList<string> Doubtful => _doubtful;

    /// <summary>Requests that create a branch and are under way.</summary>
    public int Creating { get; private set; }

    public int Made => _branches.Count;

    public int Acknowledged => _branches.Sum(b => b.Truth.Acknowledged);

    public int Reads => _writers.Sum(w => w.Reads);

    /// <summary>On the network: the client, and the writers that live.</summary>
    public IEnumerable<int> WriterNumbers => _writers.Where(w => !w.IsDead).Select(w => w.Number).Append(Number);

    private Probes Probes => world.Processes.Probes;

    /// <summary>Checks every branch that may still be needed.</summary>
    public void Look()
    {
        foreach (var branch in _branches)
        {
            // What closed copies hold does not change.
            if (IsOpenAnywhere(branch.Volume) && IsNeeded(branch))
            {
                branch.Watch.Look();
            }
        }
    }

    /// <summary>True when clients rely on a branch's data: it is live, or a live one reads through it.</summary>
    public bool IsNeeded(ModelBranch branch) =>
        branch.Fate == BranchFate.Live || _branches.Exists(child => child.Parent == branch.Volume && IsNeeded(child));

    /// <summary>Creates a branch, with retries under one volume id.</summary>
    /// <param name="parent">Null: the root.</param>
    /// <param name="replaces">The branch to reset; null: none.</param>
    /// <param name="past">The snapshot to begin at; null: now.</param>
    /// <param name="attempts">Then the client gives up.</param>
    /// <returns>Null: it was refused, or nobody knows.</returns>
    public async Task<ModelBranch?> CreateAsync(
        ModelBranch? parent, ModelBranch? replaces = null, (string Name, ulong At)? past = null, int attempts = 10)
    {
        byte[] id = new byte[16];
        world.Random.NextBytes(id);
        var request = new CreateBranchRequest
        {
            Root = StorageNodes.Root,
            Name = replaces?.Name ?? $"b{++_names}",
            Volume = new Guid(id).ToString("D"),
            ParentVolume = parent?.Volume ?? StorageNodes.Root,
            Replaces = replaces?.Volume ?? "",
        };
        if (past is var (name, lsn))
        {
            request.MergeFrom(name.Length > 0 ? new CreateBranchRequest { Snapshot = name } : new CreateBranchRequest { Lsn = lsn });
        }

        var model = parent?.Truth ?? root;
        var (acknowledged, wasDeleted) = (model.End, parent?.Fate == BranchFate.Deleted);
        replaces?.Fate = BranchFate.Doubtful;
        Creating++;
        var made = await AskAsync((b, ct) => b.Maker.CreateAsync(request, ct), attempts).ConfigureAwait(false);
        Creating--;
        if (made is null)
        {
            _doubtful.Add(request.Volume);
            return null;
        }

        world.Say($"branch {made.Name} is {made.Volume}, of {made.ParentVolume} at {made.Lsn:X}");
        Require(!wasDeleted, $"branch {made.Name} was made of a deleted parent");
        Require(
            made.ParentVolume == request.ParentVolume && (past is null ? made.Lsn >= acknowledged : made.Lsn == past.Value.At),
            $"branch {made.Name} begins at {made.Lsn:X} of {made.ParentVolume}, where {past?.At ?? acknowledged:X} was asked for");
        replaces?.Fate = BranchFate.Deleted;
        Probes.Reach(Goal.BranchOfBranch, parent is not null);
        Probes.Reach(Goal.BranchOfUnopened, parent is { Writers.Count: 0 });
        Probes.Reach(Goal.BranchOfPast, past is not null);
        Probes.Reach(Goal.BranchReset, replaces is not null);
        return Add(made, model);
    }

    /// <summary>Deletes a branch.</summary>
    public async Task DeleteAsync(ModelBranch branch, int attempts = 10)
    {
        branch.Fate = branch.Fate == BranchFate.Live ? BranchFate.Doubtful : branch.Fate;
        if (await TryDeleteAsync(branch.Volume, attempts).ConfigureAwait(false))
        {
            world.Say($"{branch} is deleted");
            branch.Fate = BranchFate.Deleted;
            Probes.Reach(Goal.ParentDeleted, IsNeeded(branch));
        }
    }

    /// <summary>Deletes a volume that may not exist.</summary>
    public async Task<bool> TryDeleteAsync(string volume, int attempts) => await AskAsync(
        (b, ct) => b.Directory.DeleteAsync(new DeleteBranchRequest { Root = StorageNodes.Root, Volume = volume }, ct), attempts)
        .ConfigureAwait(false) is not null;

    /// <summary>Lists the branches: all live ones with their parents and LSNs, no deleted one, and no name twice.</summary>
    /// <returns>False: there was no answer.</returns>
    public async Task<bool> ListAsync()
    {
        var before = _branches.ConvertAll(b => (Branch: b, b.Fate));
        var request = new ListBranchesRequest { Root = StorageNodes.Root };
        if (await AskAsync((b, ct) => b.Directory.ListAsync(request, ct), attempts: 1).ConfigureAwait(false) is not { } reply)
        {
            return false;
        }

        Require(reply.Branches.DistinctBy(b => b.Name).Count() == reply.Branches.Count, $"a name is listed twice: {reply}");
        foreach (var (branch, fate) in before)
        {
            var listed = reply.Branches.FirstOrDefault(b => b.Volume == branch.Volume);
            Require(listed is null || fate != BranchFate.Deleted, $"{branch} was deleted and is listed");
            Require(listed is not null || branch.Fate != BranchFate.Live, $"{branch} is not listed");
            Require(
                listed is null || (listed.Name, listed.ParentVolume, listed.Lsn) == (branch.Name, branch.Parent, branch.Truth.Origin),
                $"{branch} is listed as {listed}");
        }

        return true;
    }

    /// <summary>Starts a compute of a branch.</summary>
    public Writer StartWriter(ModelBranch branch, bool isSlow = true)
    {
        var writer = new Writer(
            FirstWriter + _writers.Count, world.Shape, world.Time, world.Network, world.Random, world.Processes, branch.Truth,
            promise => Require(false, $"{branch}: {promise}"), world.Trace, branch.Volume)
        {
            IsSlow = isSlow,
            Truncates = true,
        };
        world.Say($"compute-{writer.Number} is of {branch}");
        branch.Writers.Add(writer);
        _writers.Add(writer);
        _ = writer.RunAsync();
        return writer;
    }

    /// <summary>A process's background work for its branches, and what the supervisor makes of its status.</summary>
    public void KeepHouse(StorageNode node, bool flush, bool trim, bool mark)
    {
        if (node.Branches is not { } host || node.Disk!.IsDead)
        {
            return;
        }

        try
        {
            host.KeepHouse(flush, trim, mark);
            if (node.Groups.Any(g => g.State().WantedGeneration > 0))
            {
                world.Issuer.Resume();
            }

            if (node.BranchDisk.IsDamaged && IsWhole(node))
            {
                node.BranchDisk.IsDamaged = false;
                var standings = node.Groups.SelectMany(g => g.Ledger.Standings?.Values ?? []).Where(s => s.JoinedUnder > 0).ToList();
                Probes.Reach(Goal.BranchJoinedUnopened, standings.Exists(s => s.Folder is null));
                Probes.Reach(Goal.BranchFolderRejoined, standings.Exists(s => s.RejoinsFrom > 0));
            }
        }
        catch (Exception e) when (e is CrashException or IOException)
        {
            // It is restarted, or tries again when its disk has room.
        }
    }

    /// <summary>True when a member knows all branches, counts in each, and has found every loss.</summary>
    public bool IsWhole(StorageNode node) =>
        Creating == 0 && node.Branches is { Members.Incomplete: 0 } host && node.BranchDisk.Rotten.Count == 0
        && world.Issuer.Names(node) && world.Issuer.Newest!.Next.Count == 0
        && node.Groups.All(g => g.Ledger.Counts && g.Ledger.Generation == world.Issuer.Newest.Generation && !LacksFolder(node, g))
        && _branches.TrueForAll(b => !IsNeeded(b) || host.Catalog.Find(b.Volume) is not null);

    private bool IsOpenAnywhere(string volume)
    {
        foreach (var node in world.Processes.All)
        {
            if (node.Branches?.CopiesOf(volume) is not null)
            {
                return true;
            }
        }

        return false;
    }

    private static bool LacksFolder(StorageNode node, GroupCopy root) => root.Ledger.Standings?.Any(
        s => s.Value.Folder is not null && !node.Branches!.Catalog.IsGone(s.Key)
            && !node.Disk!.FileExists($"{BranchDisk.Folder}/{s.Key}/group-{root.Group}/segment")) == true;

    private ModelBranch? Add(Branch made, Truth parent)
    {
        try
        {
            var truth = world.Processes.Truths[made.Volume] = parent.Fork(made.Lsn);
            var durability = new DurabilityWatch(world.Shape, world.Processes, world.Issuer, truth, made.Volume);
            var watch = new Watch(world.Processes, durability, truth, made.Volume);
            _branches.Add(new ModelBranch(made.Volume, made.Name, made.ParentVolume, truth, watch));
            return _branches[^1];
        }
        catch (SimulationException e)
        {
            Require(false, e.Message);
            return null;
        }
    }

    /// <summary>Asks one process after another, until one answers or refuses for good.</summary>
    private async Task<T?> AskAsync<T>(Func<RootBranches, CancellationToken, Task<T>> ask, int attempts)
        where T : class
    {
        var givesUpAt = world.Time.Now + TimeSpan.FromSeconds(5);
        for (int attempt = 1; ; attempt++)
        {
            var node = world.Processes.Configured[world.Random.Next(world.Shape.Copies)];
            try
            {
                return await world.Network.Call(
                    Number, node.Number, () => node.Handler(0, (_, ct) => ask(node.Branches!.Root, ct)), null, CancellationToken.None)
                    .ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                world.Say($"the catalog of storage-{node.Index} says: {e.Status.Detail}");
                bool isFinal = e.StatusCode is not (StatusCode.Unavailable or StatusCode.Internal);
                if (isFinal || attempt == attempts || world.Time.Now > givesUpAt)
                {
                    return null;
                }
            }

            await Pause.ForAsync(TimeSpan.FromMilliseconds(50), world.Time, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private void Require(bool condition, string promise)
    {
        if (!condition)
        {
            world.Processes.Violated(promise);
        }
    }
}
