using Redoubt.Control.Replicas;
using Redoubt.Control.Status;

namespace Redoubt.Control.Tests;

public sealed class ReplicaChoiceTests
{
    [Fact]
    public void Most_replayed_WAL_wins_and_the_first_wins_a_tie() => Assert.Equal(1, Choose(At("0/F0"), At("0/100"), At("0/100")));

    [Fact]
    public void Replica_that_is_silent_or_not_ready_comes_last() =>
        Assert.Equal(2, Choose(new ReplicaCandidate(null), At("0/100", ProcessStates.Recovering), At("0/1")));

    [Fact]
    public void Request_outranks_the_spec_which_outranks_the_node()
    {
        ReplicaCandidate[] ranked =
        [
            At("0/4") with { IsOutdated = true },
            At("0/3") with { IsDraining = true },
            At("0/2"),
            At("0/1") with { IsRequested = true, IsOutdated = true, IsDraining = true },
        ];
        Assert.All(Enumerable.Range(0, ranked.Length), last => Assert.Equal(last, Choose(ranked[..(last + 1)])));
    }

    [Fact]
    public void No_replica_no_choice() => Assert.Null(Choose());

    private static ReplicaCandidate At(string lsn, string state = ProcessStates.Ready) =>
        new(new ComputeReport { State = state, ReplayLsn = lsn });

    private static int? Choose(params ReplicaCandidate[] candidates) =>
        ReplicaChoice.ForPromotion(candidates.Select((candidate, index) => Tuple.Create(index, candidate)), r => r.Item2)?.Item1;
}
