using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

public sealed class LogPromiseTests
{
    [Fact]
    public void A_later_rebuild_does_not_keep_the_log_that_an_earlier_one_was_promised()
    {
        var time = new SkippedTime();
        var options = (TestOptions.Of(Path.GetTempPath(), 3) with { Time = time }).Root;
        var retention = new LogRetention(options, new DiskSpace(options, () => null), () => ulong.MaxValue);
        retention.Promise(100);
        time.Skip(TimeSpan.FromSeconds(90));
        retention.Promise(200);
        Assert.Equal(retention.Budget, retention.Limits()(150));
        time.Skip(TimeSpan.FromSeconds(90));
        Assert.True(retention.Limits()(150) < retention.Budget);
        Assert.Equal(retention.Budget, retention.Limits()(250));
    }
}
