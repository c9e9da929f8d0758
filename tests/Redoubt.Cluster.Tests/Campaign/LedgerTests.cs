namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The campaign's judge finds each kind of wrong answer.</summary>
[Quick]
public sealed class LedgerTests
{
    private readonly Ledger _ledger = new(Observation.Empty(2));

    public LedgerTests()
    {
        _ledger.Commit(0, token: 11, after: [0, 0]);
        _ledger.Commit(1, token: 21, after: [1, 0]);
        _ledger.Commit(0, token: 12, after: [1, 0]);
    }

    [Fact]
    public void Every_state_that_the_database_may_have_had_passes()
    {
        foreach (var seen in (Observation[])[Seen([], []), Seen([11], []), Seen([11, 12], []), Seen([11], [21]), Seen([11, 12], [21, 22])])
        {
            _ledger.Judge(seen, [0, 0], _ledger.Attempted);
        }

        _ledger.Commit(1, token: 22, after: [2, 1]);
        _ledger.Close();
        Assert.Equal([2, 2], _ledger.Acknowledged);
    }

    [Fact]
    public void A_lost_commit_is_found() => AssertFound("lacks commits", () => _ledger.Judge(Seen([11], [21]), [2, 1], [3, 2]));

    [Fact]
    public void A_commit_after_the_chosen_point_is_found() =>
        AssertFound("has later commits", () => _ledger.Judge(Seen([11, 12], []), [0, 0], [1, 1]));

    [Fact]
    public void Half_a_transaction_is_found() =>
        AssertFound("has 1 entries", () => _ledger.Judge(Seen([11], []) with { Counts = [2, 0] }, [0, 0], [3, 2]));

    [Fact]
    public void A_row_of_another_history_is_found() =>
        AssertFound("committed token 12", () => _ledger.Judge(Seen([11, 99], []), [0, 0], [3, 2]));

    [Fact]
    public void A_commit_without_an_earlier_one_is_found() =>
        AssertFound("came before it", () => _ledger.Judge(Seen([], [21]), [0, 0], [3, 2]));

    [Fact]
    public void A_commit_that_was_shown_and_then_undone_is_found()
    {
        _ledger.Judge(Seen([11, 12, 13], [21]), [0, 0], _ledger.Attempted);
        AssertFound("never committed", _ledger.Close);
        AssertFound("committed token 14", () => _ledger.Commit(0, token: 14, after: [2, 1]));
    }

    [Fact]
    public void A_branch_has_its_parents_commits_up_to_the_fork_only()
    {
        var branch = new Ledger(Seen([11], [21]));
        branch.Commit(0, token: 31, after: [1, 1]);
        branch.Judge(Seen([11, 31], [21]), [2, 1], [2, 1]);
        AssertFound("committed token 31", () => branch.Judge(Seen([11, 12], [21]), [2, 1], [2, 1]));
    }

    private static Observation Seen(long[] first, long[] second) => new("a test", [first.Length, second.Length], [first, second]);

    private static void AssertFound(string words, Action judge) =>
        Assert.Contains(words, Assert.Throws<InvalidDataException>(judge).Message, StringComparison.Ordinal);
}
