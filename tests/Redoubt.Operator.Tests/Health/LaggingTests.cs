using Redoubt.Control.Status;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Health;

public sealed class LaggingTests
{
    [Fact]
    public void A_segment_lags_only_behind_the_records_of_its_own_group()
    {
        var writer = new ComputeReport
        {
            State = ProcessStates.Ready,
            Segments = [Segment("a", 0, "0/620"), Segment("b", 0, "0/500"), Segment("a", 1, "0/358"), Segment("b", 1, "0/358")],
        };
        Assert.Equal([("b", 0)], new PodReport(null, writer, null, EarlierVdl: "0/620").Lagging());
    }

    private static StreamReport Segment(string name, int group, string scl) =>
        new() { Name = name, Group = group, Scl = scl, Connected = true };
}
