using Redoubt.Control.History;

namespace Redoubt.Control.Tests.History;

/// <summary>The option checks of both command lines.</summary>
public sealed class HistoryArgumentsTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly HistoryArguments List = new(HistoryVerb.List), Diff = new(HistoryVerb.Diff), Undo = new(HistoryVerb.Undo);
    private static readonly HistoryArguments Recover = new(HistoryVerb.Recover) { Table = "t" };

    [Fact]
    public void A_point_is_an_lsn_a_snapshot_a_time_or_now()
    {
        Assert.Equal(new HistoryPoint { Lsn = 0x1_0000_00A8 }, From("1/A8"));
        Assert.Equal(new HistoryPoint { Snapshot = "nightly" }, From("nightly"));
        Assert.Equal(new HistoryPoint { Time = Now.AddHours(-1) }, From("1 hour ago"));
        Assert.Equal(new HistoryPoint { Snapshot = "2026-02-01", Time = Now.AddMonths(-1).AddHours(-12) }, From("2026-02-01"));
        Assert.Equal(new HistoryPoint(), From("now"));
        Assert.Equal(Now.AddHours(-2), (List with { Since = "2h" }).ToRequest(Now).Since);
        Assert.Equal(4_294_967_299UL, (Undo with { Xid = "4294967299" }).ToRequest(Now).Xid);

        static HistoryPoint? From(string text) => (Diff with { From = text }).ToRequest(Now).From;
    }

    [Fact]
    public void Options_that_contradict_each_other_or_mean_nothing_are_refused()
    {
        (HistoryArguments Arguments, string Words)[] wrong =
        [
            (List with { Since = "whenever" }, "not a valid time"),
            (List with { Since = "1 hour ago", Until = "2 hours ago" }, "swap them"),
            (List with { MinRows = "-1" }, "not a count"),
            (List with { Output = "sql" }, "write table or json"),
            (Undo with { Xid = "0" }, "not a transaction ID"),
            (Undo with { Xid = "7; DROP TABLE t" }, "not a transaction ID"),
            (Undo with { Xid = "7", Apply = true, Output = "sql" }, "give one"),
            (Undo with { Xids = ["7", "x"] }, "not a transaction ID"),
            (Undo with { Xid = "7", Table = "t" }, "either them or IDs"),
            (Undo with { Since = "1h" }, "--since, --until and --table"),
            (Undo with { Xid = "7", Branch = "a -c role=b" }, "not a valid branch name"),
            (Recover with { Xid = "7", Names = ["a", "b"], As = "c" }, "one at a time"),
            (Diff with { From = "1h", WithScript = true }, "leave it out"),
            (Recover, "either --before"),
            (Recover with { Xid = "7", At = "now" }, "either --before"),
            (Recover with { Xid = "7", As = "u", Replace = true }, "give one"),
            (Recover with { At = "2027-01-01 10:00" }, "in the future"),
            (Diff, "either --from"),
            (Diff with { Branch = "dev", To = "now" }, "leave out --to"),
            (Diff with { Branch = "Dev" }, "not a valid branch name"),
            (Diff with { From = "0/20", To = "0/10" }, "swap them"),
            (Diff with { From = "0/20", Limit = "5", Output = "sql" }, "leave it out"),
        ];
        Assert.All(wrong, one => Assert.Contains(
            one.Words, Assert.Throws<FormatException>(() => one.Arguments.ToRequest(Now)).Message, StringComparison.Ordinal));
    }
}
