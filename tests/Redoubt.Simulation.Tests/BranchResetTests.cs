using Redoubt.Simulation.Branches;
using Redoubt.Simulation.Volume;
using Redoubt.Storage.Snapshots;
using static Redoubt.Simulation.Tests.BranchScript;

namespace Redoubt.Simulation.Tests;

/// <summary>Resets that stop halfway (docs/decisions/0154), each as a script. Every list checks that the name has one branch.</summary>
public sealed class BranchResetTests
{
    [Theory]
    [InlineData(3, 1)]
    [InlineData(6, 2)]
    public void A_confirmation_that_only_a_minority_has_stored_is_completed_by_the_reapers(int copies, int groups) =>
        Run(copies, groups, seeds: 1, script =>
        {
            var (old, child) = CreateWithChild(script);
            var holder = Interrupt(script, old, entry => entry.Stage == BranchStage.Confirmed);
            script.Until(() => IsDecidedWithout(script, holder), "the others decide");
            holder.Start();
            script.Schedule.RunFor(2);
            Settle(script);
            Assert.Equal((BranchFate.Deleted, BranchFate.Live), (old.Fate, child.Fate));
            script.Commit(script.Tree.All[^1]).Die();
            script.RequireAllWhole();
        });

    [Fact]
    public void A_reset_that_the_others_have_given_up_stays_so_when_its_only_vote_returns() => Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var (old, _) = CreateWithChild(script);
        var holder = Interrupt(script, old, entry => entry.MayBeKept);
        script.Until(() => IsDecidedWithout(script, holder), "the others decide");
        script.Commit(old).Die();
        holder.Start();
        script.Schedule.RunFor(4);
        Settle(script);
        Assert.Equal(BranchFate.Live, old.Fate);
        script.RequireAllWhole();
    });

    [Fact]
    public void A_reaper_that_dies_after_hiding_a_reset_on_one_copy_is_not_contradicted() => Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var (old, _) = CreateWithChild(script);
        var holder = Interrupt(script, old, entry => entry.MayBeKept);
        var hider = StopAt(script, old, entry => entry.IsHidden);

        // These two have a vote to keep it and a later one to give it up.
        holder.Start();
        script.Until(() => IsDecidedWithout(script, hider), "the others decide");
        hider.Start();
        script.Schedule.RunFor(2);
        Settle(script);
        Assert.Equal(BranchFate.Live, old.Fate);
        script.RequireAllWhole();
    });

    [Fact]
    public void A_vote_to_keep_outlives_the_replacement_of_the_disk_that_has_the_confirmation() => Run(3, groups: 1, seeds: 1, script =>
    {
        var (old, _) = CreateWithChild(script);
        script.ReplaceDisk(Interrupt(script, old, entry => entry.Stage == BranchStage.Confirmed));
        Settle(script);
        Assert.Equal(BranchFate.Deleted, old.Fate);
        script.RequireAllWhole();
    });

    [Fact]
    public void A_second_reset_learns_that_the_first_has_taken_effect() => Run(copies: 3, groups: 1, seeds: 1, script =>
    {
        var (old, _) = CreateWithChild(script);
        var holder = Interrupt(script, old, entry => entry.Stage == BranchStage.Confirmed);
        var second = script.Tree.CreateAsync(null, old);
        script.Until(() => second.IsCompleted, "the second reset ends");
        Assert.Null(second.Result);
        holder.Start();
        Settle(script);
        Assert.Single(script.Tree.All, b => b.Name == old.Name && b.Fate == BranchFate.Live);
        script.RequireAllWhole();
    });

    [Fact]
    public void A_deletion_decides_an_open_reset_so_that_the_name_does_not_come_back() => Run(copies: 3, groups: 1, seeds: 1, script =>
    {
        var (old, _) = CreateWithChild(script);
        var holder = Interrupt(script, old, entry => entry.MayBeKept);
        script.Delete(old);
        holder.Start();
        Settle(script);
        Assert.DoesNotContain(script.Tree.All, b => b.Name == old.Name && b.Fate == BranchFate.Live);
        script.RequireAllWhole();
    });

    private static (ModelBranch Parent, ModelBranch Child) CreateWithChild(BranchScript script)
    {
        var parent = script.Create();
        script.Commit(parent).Die();
        return (parent, script.Create(parent));
    }

    /// <summary>Begins a reset, and ends it when the first copy has stored a step.</summary>
    /// <returns>That copy, which is down.</returns>
    private static StorageNode Interrupt(BranchScript script, ModelBranch old, Func<BranchData, bool> step)
    {
        var reset = script.Tree.CreateAsync(null, old, attempts: 1);
        var holder = StopAt(script, old, step);
        script.Until(() => reset.IsCompleted, "the reset fails");
        Assert.Single(script.Tree.Open);
        return holder;
    }

    /// <summary>All processes die when the first has stored a step of a reset. The others return when its messages are lost.</summary>
    private static StorageNode StopAt(BranchScript script, ModelBranch old, Func<BranchData, bool> step)
    {
        bool HasStep(StorageNode node) =>
            node.Branches?.Catalog.View.InForce.Any(p => p.Branch!.Replaces == old.Volume && step(p.Branch)) == true;

        script.Until(() => script.Nodes.Any(HasStep), "a copy stores the step");
        var (holder, up) = (script.Nodes.First(HasStep), script.Nodes.Where(node => node.IsUp).ToList());
        up.ForEach(node => node.Crash(power: false));
        script.Schedule.RunFor(0.5);
        up.FindAll(node => node != holder).ForEach(node => node.Start());
        return holder;
    }

    private static bool IsDecidedWithout(BranchScript script, StorageNode away) =>
        script.Nodes.All(node => node == away || node.Branches?.Catalog.View.Undecided.Any() == false);

    private static void Settle(BranchScript script)
    {
        for (bool isListed = false; !isListed || script.Tree.Open.Count > 0;)
        {
            var list = script.Tree.ListAsync();
            script.Until(() => list.IsCompleted, "the catalog answers");
            Assert.Null(script.Schedule.Violation);
            isListed = list.Result;
        }
    }
}
