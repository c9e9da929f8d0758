using CsCheck;
using Redoubt.Control.Values;

namespace Redoubt.Control.Tests.Values;

/// <summary>Bare numbers and refusals. <c>ValueOracleTests</c> compares the units with PostgreSQL's.</summary>
public sealed class DurationTests
{
    [Fact]
    public void A_bare_number_keeps_its_unit_and_warns()
    {
        var hour = TimeSpan.FromHours(1);
        const string warning = "'48' has no unit and is read as 48h; write 48h, or 48d for days.";
        Assert.Equal(new Duration(hour * 48, warning), Duration.Parse("48", hour));
        Assert.Equal(new Duration(hour * 48), Duration.Parse("2d", hour));
        Assert.Equal(new Duration(TimeSpan.Zero), Duration.Parse("0", hour));
        Assert.Throws<FormatException>(() => Duration.Parse("4000000000", hour));
    }

    [Theory]
    [InlineData("35", "has no unit")]
    [InlineData("1 month", "has no fixed length")]
    [InlineData("1y", "has no fixed length")]
    [InlineData("1M", "is not a duration")]
    [InlineData("-1d", "is not a duration")]
    [InlineData("1h30", "is not a duration")]
    [InlineData("12:30", "is not a duration")]
    [InlineData("35dd", "is not a duration")]
    [InlineData("999999999999999w", "is not a duration")]
    [InlineData("P", "is not a duration")]
    [InlineData("", "is not a duration")]
    public void What_is_in_doubt_is_refused(string text, string says) =>
        Assert.Contains(says, Assert.Throws<FormatException>(() => Duration.Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void What_is_printed_is_read_back() => Gen.Select(Gen.Long[0, 5_000], Gen.OneOf(1L, 1000, 60_000_000, 3_600_000_000))
        .Select((count, unit) => TimeSpan.FromMicroseconds(count * unit))
        .Sample(length => Assert.Equal(new Duration(length), Duration.Parse(Duration.Format(length))));
}
