using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;
using Redoubt.Storage;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;

namespace Redoubt.Simulation.Branches;

/// <summary>
/// Checks the branches after the faults have ended. In this order, all copies must catch up without a compute, every branch must open with
/// all its commits and equal the model on every copy, deleted branches must leave nothing behind, and all branches must close.
/// </summary>
internal sealed class BranchEnding(BranchTree tree)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);
    private readonly World _world = tree.World;

    /// <summary>What the check is still waiting for; null once every condition holds.</summary>
    public string? WhatIsLeft { get; private set; } = "requests to the catalog have not ended";

    private IReadOnlyList<StorageNode> Nodes => _world.Processes.Configured;

    private List<ModelBranch> Live => [.. tree.All.Where(b => b.Fate == BranchFate.Live)];

    /// <param name="requests">The running requests to the catalog.</param>
    public async Task RunAsync(IEnumerable<Task> requests)
    {
        try
        {
            KillWriters();
            await Task.WhenAll(requests).ConfigureAwait(false);
            await ListAsync().ConfigureAwait(false);
            await DeleteAsync(b => b.Fate == BranchFate.Doubtful).ConfigureAwait(false);
            await UntilAsync(WhatLags).ConfigureAwait(false);
            await UntilAsync(() => Live.Select(WhatDiffers).ToList().Find(wrong => wrong is not null)).ConfigureAwait(false);
            KillWriters();
            bool deletesAll = _world.Random.Next(2) == 0;
            await DeleteAsync(_ => deletesAll).ConfigureAwait(false);
            await ListAsync().ConfigureAwait(false);
            await UntilAsync(() => Nodes.Select(WhatRemains).FirstOrDefault(wrong => wrong is not null)).ConfigureAwait(false);
            WhatIsLeft = null;
        }
        catch (Exception e)
        {
            _world.Processes.Violated($"the check of the branches failed: {e}");
        }
    }

    /// <summary>Describes a copy that does not count in quorums yet, or lacks a commit of a branch; null if there is none.</summary>
    public string? WhatLags()
    {
        foreach (var node in Nodes)
        {
            if (node.Disk is not { IsDead: false } || !tree.IsWhole(node))
            {
                return $"storage-{node.Index} is not whole: {node.Branches?.Members.Incomplete} branches are incomplete";
            }

            foreach (var branch in Live)
            {
                for (int group = 0; group < _world.Shape.Groups; group++)
                {
                    ulong scl = node.Holding(group, branch.Volume).Scl;
                    if (scl < branch.Truth.Durable(group).End)
                    {
                        return $"storage-{node.Index} has group {group} of {branch} up to {scl:X} of {branch.Truth.Durable(group).End:X}";
                    }
                }
            }
        }

        return null;
    }

    private void KillWriters() => tree.All.SelectMany(b => b.Writers).Where(w => !w.IsDead).ToList().ForEach(w => w.Die());

    /// <summary>Lists the branches until every request without an answer is decided.</summary>
    private async Task ListAsync()
    {
        WhatIsLeft = "the branches are not listed, or a request stays undecided";
        while (!await tree.ListAsync().ConfigureAwait(false) || tree.Open.Count > 0)
        {
            await PauseAsync().ConfigureAwait(false);
        }
    }

    private async Task DeleteAsync(Func<ModelBranch, bool> which)
    {
        while (tree.All.FirstOrDefault(b => b.Fate != BranchFate.Deleted && which(b)) is { } branch)
        {
            WhatIsLeft = $"{branch} cannot be deleted";
            await tree.DeleteAsync(branch).ConfigureAwait(false);
        }
    }

    /// <summary>A writer recovers the branch, and then tells the copies what is durable.</summary>
    private string? WhatDiffers(ModelBranch branch)
    {
        // A late request of a dead writer may still fence the new writer, which is then replaced.
        var writer = branch.Writers is [.., { IsDead: false } last] ? last : tree.StartWriter(branch);
        if (writer.Serves)
        {
            writer.FallSilent();
        }

        try
        {
            return writer.IsIdle ? tree.WatchOf(branch).WhatIsNotWhole() : $"{branch} does not open, or does not commit";
        }
        catch (Exception e) when (e is SegmentNotReadyException or CrashException)
        {
            return $"{branch} cannot be read: {e.Message}";
        }
    }

    private string? WhatRemains(StorageNode node)
    {
        if (node.Branches is not { } host || node.Disk!.IsDead)
        {
            return $"storage-{node.Index} is down";
        }

        foreach (var branch in tree.All.Where(b => b.Fate == BranchFate.Deleted))
        {
            string volume = branch.Volume;
            bool hasChild = host.Catalog.View.ChildrenOf(volume).Any();
            string? left = host.Catalog.Find(volume) switch
            {
                { IsHidden: false } => "its name",
                _ when hasChild => null,
                _ when !host.Catalog.IsGone(volume) => "its entry",
                _ when node.BranchDisk.Has(volume) => "its folder",
                _ when node.Groups.Any(g => g.Ledger.Members.Standings?.ContainsKey(volume) == true) => "its standing",
                _ when HasPin(node, branch) => "its pin in the parent",
                _ => null,
            };
            if (left is not null)
            {
                return $"{branch} was deleted, and storage-{node.Index} keeps {left}";
            }
        }

        return host.Activity is { Length: > 0 } activity ? $"storage-{node.Index} does not close its branches: {activity}" : null;
    }

    /// <summary>Whether the branch's parent still has a pin for it. A closed parent's pins are read from its files.</summary>
    private bool HasPin(StorageNode node, ModelBranch branch) => Enumerable.Range(0, _world.Shape.Groups).Any(group =>
        (node.CopiesOf(branch.Parent).ElementAtOrDefault(group)?.Ledger.Pins.All
            ?? SegmentFile.Read(node.Disk!, $"{BranchDisk.Folder}/{branch.Parent}/group-{group}")?.Pins ?? [])
        .Any(pin => pin.Id == branch.Volume && pin.IsInForce()));

    private async Task UntilAsync(Func<string?> wrong)
    {
        while (wrong() is { } left)
        {
            WhatIsLeft = left;
            await PauseAsync().ConfigureAwait(false);
        }
    }

    private Task PauseAsync() => Pause.ForAsync(LookEvery, _world.Time, CancellationToken.None);
}
