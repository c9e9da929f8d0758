using Redoubt.Protocol;
using Redoubt.Simulation.Branches;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Tests;

/// <summary>The steps of a scripted schedule with branches. Each fails the test if it does not end or a promise is broken.</summary>
internal sealed class BranchScript(Schedule schedule)
{
    public Schedule Schedule => schedule;

    public IReadOnlyList<StorageNode> Nodes => schedule.Nodes;

    public BranchTree Tree => schedule.Tree!;

    /// <summary>Runs a script with a root whose writer is at work.</summary>
    public static void Run(int copies, int groups, int seeds, Action<BranchScript> script)
    {
        foreach (int seed in Enumerable.Range(1, seeds))
        {
            // Continuations must run on the simulation's thread, not in xUnit's context.
            SynchronizationContext.SetSynchronizationContext(null);
            var schedule = new Schedule(seed, shape: VolumeShape.ForCopies(copies, groups), profile: Profile.Branches);
            schedule.Begin();
            script(new BranchScript(schedule));
            Assert.True(schedule.Violation is null, $"seed {seed}: {schedule.Violation}");
        }
    }

    public void Until(Func<bool> condition, string what) =>
        Assert.True(schedule.RunUntil(condition, seconds: 30), $"seed {schedule.Seed}: {schedule.Violation ?? "in vain: " + what}");

    public ModelBranch Create(ModelBranch? parent = null)
    {
        var made = Tree.CreateAsync(parent);
        Until(() => made.IsCompleted, "the catalog answers");
        return made.Result ?? throw new InvalidOperationException($"seed {schedule.Seed}: the branch was refused");
    }

    public void Delete(ModelBranch branch)
    {
        _ = Tree.DeleteAsync(branch);
        Until(() => branch.Fate == BranchFate.Deleted, $"{branch} is deleted");
    }

    /// <summary>Starts a writer, which recovers the branch and commits.</summary>
    public Writer Commit(ModelBranch branch)
    {
        int before = branch.Truth.Acknowledged;
        var writer = Tree.StartWriter(branch, isSlow: false);
        Until(() => branch.Truth.Acknowledged > before + 10, $"{branch} commits");
        return writer;
    }

    /// <summary>Commits on all copies but one, which knows the branch and then stays behind: it opens no branch by itself.</summary>
    public void CommitWithout(StorageNode away, ModelBranch branch)
    {
        Until(() => away.Branches!.Catalog.Find(branch.Volume) is not null, "all copies know the branch");
        away.Crash(power: false);
        Commit(branch).Die();
        UntilClosed();
        Start(away, opensBranches: false);
    }

    public static void Start(StorageNode node, bool opensBranches = true)
    {
        node.Start();
        node.Branches!.IsPaused = !opensBranches;
    }

    public void UntilClosed() => Until(() => Nodes.All(n => n.Branches is not { OpenCount: > 0 }), "all branches are closed");

    public void UntilMember(StorageNode node) =>
        Until(() => schedule.Issuer.Names(node) && schedule.Issuer.HasMadeMember(node.Index), $"storage-{node.Index} is a member");

    /// <summary>As a voluntary replacement: the next one begins when the copy reports no incomplete branch.</summary>
    public void ReplaceDisk(StorageNode node)
    {
        node.Wipe();
        node.Start();
        UntilMember(node);
        Until(() => node.Branches!.Members.Incomplete == 0, $"storage-{node.Index} has no incomplete branch");
    }

    /// <summary>With the only copy that has its commits down, a branch stays closed. It opens with them when that copy is back.</summary>
    public void RequireNoQuorumWithout(StorageNode holder, ModelBranch branch)
    {
        holder.Crash(power: false);
        var writer = Tree.StartWriter(branch);
        schedule.RunFor(3);
        Assert.False(writer.Serves, schedule.Violation);
        holder.Start();
        Until(() => writer.Serves, $"{branch} opens");
    }

    /// <summary>All copies catch up by themselves, every branch opens and equals the model, and nothing is left of deleted ones.</summary>
    public void RequireAllWhole()
    {
        foreach (var node in Nodes)
        {
            Start(node);
        }

        var ending = new BranchEnding(Tree);
        _ = ending.RunAsync([]);
        schedule.RunUntil(() => ending.WhatIsLeft is null, seconds: 60);
        Assert.Null(schedule.Violation ?? ending.WhatIsLeft);
    }
}
