namespace Redoubt.Cluster.Tests.Histories;

/// <summary>The checker finds what it is there for.</summary>
[Quick]
public sealed class HistoryCheckTests
{
    private static readonly Dictionary<int, int[]> Final = new() { [1] = [1, 3], [2] = [2, 4] };

    [Fact]
    public void Transactions_one_after_the_other_are_well()
    {
        Assert.Null(Primary(
            T(0, 1, 2, reads: "1: 2:", appends: "1:1 2:2"),
            T(1, 3, 4, reads: "1:1", appends: "1:3"),
            T(0, 5, 6, reads: "1:1,3 2:2", appends: "2:4"),
            T(1, 7, 8, reads: "1:1,3 2:2,4")));
    }

    [Fact]
    public void Transactions_at_once_that_can_be_put_in_an_order_are_well()
    {
        Assert.Null(Primary(T(0, 1, 2, appends: "1:1 2:2"), T(1, 3, 9, reads: "1:1", appends: "2:4"), T(0, 3, 9, reads: "1:1", appends: "1:3")));
    }

    [Fact]
    public void A_transaction_whose_end_nobody_heard_may_have_committed_or_not()
    {
        Assert.Null(Primary(T(0, 1, 2, appends: "1:1 2:2"), T(1, 3, 4, appends: "1:3", outcome: Outcome.Unknown), T(0, 5, 6, appends: "2:4"), T(1, 7, 8, appends: "1:9", outcome: Outcome.Unknown)));
    }

    [Fact]
    public void A_lost_commit_is_found() =>
        Assert.Contains("9 was committed to list 1 and is lost", Primary(T(0, 1, 2, appends: "1:1 2:2"), T(0, 3, 4, appends: "1:3 2:4"), T(1, 5, 6, appends: "1:9")), StringComparison.Ordinal);

    [Fact]
    public void An_aborted_transaction_that_is_there_is_found() =>
        Assert.Contains("nobody committed", Primary(T(0, 1, 2, appends: "1:1 2:2"), T(0, 3, 4, appends: "1:3 2:4", outcome: Outcome.Aborted)), StringComparison.Ordinal);

    [Fact]
    public void A_read_of_a_list_that_never_was_is_found() =>
        Assert.Contains("never was", Primary(T(0, 1, 2, appends: "1:1 2:2"), T(0, 3, 4, appends: "1:3 2:4"), T(1, 3, 4, reads: "1:3")), StringComparison.Ordinal);

    [Fact]
    public void Write_skew_is_found() =>
        Assert.Contains("no order of transactions", Primary(T(0, 1, 2, appends: "1:1 2:2"), T(0, 3, 9, reads: "2:2", appends: "1:3"), T(1, 3, 9, reads: "1:1", appends: "2:4")), StringComparison.Ordinal);

    [Fact]
    public void A_stale_read_is_found() =>
        Assert.Contains("did not see what was committed before", Primary(T(0, 1, 2, appends: "1:1 2:2"), T(0, 3, 4, appends: "1:3 2:4"), T(1, 5, 6, reads: "1:1")), StringComparison.Ordinal);

    [Fact]
    public void Replicas_may_be_behind()
    {
        ListTransaction[] history = [T(0, 1, 2, appends: "1:1"), T(0, 3, 4, appends: "2:2"), T(0, 5, 6, appends: "1:3 2:4")];
        Assert.Null(HistoryCheck.Replicas(history, [T(7, 9, 10, reads: "1:1 2:"), T(8, 9, 10, reads: "1: 2:"), T(7, 11, 12, reads: "1:1,3 2:2,4")], Final));
    }

    [Theory]
    [InlineData("without its", "1:1 2:2", "1:1,3 2:2")]
    [InlineData("disagree", "1: 2:2", "1:1 2:")]
    [InlineData("and later with", "1:1 2:2", "1:1 2:")]
    [InlineData("never was", "1:3 2:", "1:1 2:2")]
    public void Replicas_that_show_what_never_was_are_found(string said, string first, string then)
    {
        ListTransaction[] history = [T(0, 1, 2, appends: "1:1"), T(0, 3, 4, appends: "2:2"), T(0, 5, 6, appends: "1:3 2:4")];
        Assert.Contains(said, HistoryCheck.Replicas(history, [T(7, 9, 10, reads: first), T(7, 11, 12, reads: then)], Final), StringComparison.Ordinal);
    }

    private static string? Primary(params ListTransaction[] history) => HistoryCheck.Primary(history, Final);

    /// <summary>Reads as "key:value,value key:", appends as "key:value".</summary>
    private static ListTransaction T(int session, long began, long ended, string reads = "", string appends = "", Outcome outcome = Outcome.Committed) =>
        new(session, began, ended, outcome, Parse(reads), Parse(appends).ToDictionary(a => a.Key, a => a.Value[0]));

    private static Dictionary<int, int[]> Parse(string lists) => lists.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(list => list.Split(':'))
        .ToDictionary(parts => int.Parse(parts[0], null), parts => parts[1].Split(',', StringSplitOptions.RemoveEmptyEntries).Select(v => int.Parse(v, null)).ToArray());
}
