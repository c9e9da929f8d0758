using System.Text;
using Redoubt.Compute.Copies;

namespace Redoubt.Compute.Tests;

/// <summary>The volume's record of the copies that have disabled its subscriptions.</summary>
public sealed class HoldRecordTests
{
    private const string Format1 =
        "1\n11111111-2222-3333-4444-555555555555 4294967295 4294967300\n99999999-2222-3333-4444-555555555555 4294967400 0\n";

    private static readonly Guid Source = Guid.Parse("99999999-2222-3333-4444-555555555555");

    [Fact]
    public void Format_1_opens_and_knows_its_rows_across_a_wraparound()
    {
        var record = Read(Format1);
        Assert.Equal(Format1, Encoding.UTF8.GetString(record.Encode()));
        Assert.Equal([uint.MaxValue, 3u], new[] { uint.MaxValue - 1, uint.MaxValue, 3u, 4u, 104u }.Where(record.Wrote));
        Assert.False(record.Of(Source)!.IsFinished);
    }

    [Fact]
    public void A_copy_of_a_source_that_had_not_finished_takes_over_its_rows()
    {
        var copy = Guid.NewGuid();
        Assert.Null(Read(Format1).Of(copy));
        var record = Read(Format1).With(new(copy, 4294967401, 0)).With(new(copy, 4294967401, 4294967402));
        Assert.Equal(3, record.Holds.Count);
        uint[] transactions = [103, 104, 105, 106];
        Assert.Equal([104u, 105u], transactions.Where(record.Wrote));
    }

    [Theory]
    [InlineData("2\nanything\n")]
    [InlineData("1\nnot a hold\n")]
    public void Another_format_is_refused(string text) => Assert.Throws<InvalidOperationException>(() => Read(text));

    private static HoldRecord Read(string text) => HoldRecord.Find([(HoldRecord.Path, Encoding.UTF8.GetBytes(text))]);
}
