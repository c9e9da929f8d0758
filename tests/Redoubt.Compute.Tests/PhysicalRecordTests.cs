using System.Text;
using Redoubt.Compute.Physical;
using Redoubt.Migration.Physical;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

public sealed class PhysicalRecordTests
{
    private const string Format1 = """{"format":1,"volume":"v","stage":"CutOver","backupEnd":33554720,"orderId":"o","warnings":["w"]}""";
    private const string History = "1\t0/3000000\tno recovery target specified\n\n# comment\n2\t0/3000000\tx\n\n4\t0/5000100\tx\n";

    [Theory]
    [InlineData(Format1)]
    [InlineData("""{"format":1,"volume":"v","stage":"CutOver","backupEnd":33554720,"backupStart":33554472,"orderId":"o","warnings":[]}""")]
    public void Format_1_is_read_and_written(string text) => Assert.Equal(text, Encoding.UTF8.GetString(Find(text)!.Encode()));

    [Theory]
    [InlineData("""{"format":2,"volume":"v","stage":"Following","backupEnd":1}""")]
    [InlineData("""{"format":1,"volume":"v","stage":"Unheard","backupEnd":1}""")]
    public void An_unknown_format_is_not_taken_for_a_finished_import(string text) =>
        Assert.Contains("use the release that wrote it", Assert.Throws<InvalidOperationException>(() => Find(text)).Message);

    [Theory]
    [InlineData(1U, "0/2000100", 1U, "0/3000000")]
    [InlineData(1U, "0/3000000", 4U, "0/5000100")]
    [InlineData(4U, "0/5000100", 5U, null)]
    [InlineData(5U, "0/6000000", 5U, null)]
    public void The_stream_goes_on_along_the_sources_history(uint timeline, string at, uint next, string? end)
    {
        var found = SourceWal.Continuation(History, 5, timeline, Lsn.Parse(at));
        Assert.Equal((next, end), (found.Timeline, found.End?.ToString()));
    }

    [Theory]
    [InlineData(1U, "0/3000008")]
    [InlineData(3U, "0/3000000")]
    [InlineData(6U, "0/6000000")]
    public void Wal_that_the_source_has_abandoned_fails_the_import(uint timeline, string at) =>
        Assert.Throws<ImportFailedException>(() => SourceWal.Continuation(History, 5, timeline, Lsn.Parse(at)));

    [Fact]
    public void A_timeline_that_ends_within_the_base_backup_fails_the_import()
    {
        var at = Lsn.Parse("0/2000100");
        Assert.Equal(1U, SourceWal.Continuation(History, 5, 1, at, backupEnd: Lsn.Parse("0/3000000")).Timeline);
        Assert.Throws<ImportFailedException>(() => SourceWal.Continuation(History, 5, 1, at, backupEnd: Lsn.Parse("0/3000008")));
    }

    private static PhysicalRecord? Find(string text) => PhysicalRecord.Find([(PhysicalRecord.Path, Encoding.UTF8.GetBytes(text))]);
}
