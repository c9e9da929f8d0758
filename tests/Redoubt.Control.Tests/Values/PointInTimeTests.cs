using CsCheck;
using Redoubt.Control.Values;

namespace Redoubt.Control.Tests.Values;

/// <summary>What PostgreSQL cannot judge: relative times and refusals. <c>ValueOracleTests</c> compares the rest with it.</summary>
public sealed class PointInTimeTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 31, 22, 15, 30, TimeSpan.Zero);

    [Theory]
    [InlineData("now", "2026-03-31 22:15:30+00")]
    [InlineData(" NOW() ", "2026-03-31 22:15:30+00")]
    [InlineData("10 minutes ago", "2026-03-31 22:05:30+00")]
    [InlineData("10m ago", "2026-03-31 22:05:30+00")]
    [InlineData("-10min", "2026-03-31 22:05:30+00")]
    [InlineData("now() - interval '10 minutes'", "2026-03-31 22:05:30+00")]
    [InlineData("an hour ago", "2026-03-31 21:15:30+00")]
    [InlineData("1 day, 2 hours and 0.5 seconds ago", "2026-03-30 20:15:29.5+00")]
    [InlineData("1 month ago", "2026-02-28 22:15:30+00")]
    [InlineData("yesterday", "2026-03-30 00:00:00+00")]
    [InlineData("yesterday at 2pm", "2026-03-30 14:00:00+00")]
    [InlineData("14:03", "2026-03-31 14:03:00+00")]
    [InlineData("06:00 Asia/Seoul", "2026-03-31 21:00:00+00")]
    [InlineData("today 06:00+09", "2026-03-31 21:00:00+00")]
    [InlineData("March 5 14:03", "2026-03-05 14:03:00+00")]
    [InlineData("@1772368200.25", "2026-03-01 12:30:00.25+00")]
    [InlineData("2026-03-01T12:30:00,123456789+00:00", "2026-03-01 12:30:00.123457+00")]
    [InlineData("2026-03-01 12:30:00 +0100 CET", "2026-03-01 11:30:00+00")]
    public void A_time_is_understood(string text, string understood) =>
        Assert.Equal(understood, PointInTime.Format(PointInTime.Parse(text, Now)));

    [Theory]
    [InlineData("01.12.2026 12:00", "is ambiguous; write the date as 2026-12-01 (in December) or 2026-01-12 (in January)")]
    [InlineData("01/12/2026", "is ambiguous")]
    [InlineData("1-12-2026 12:00 UTC", "is ambiguous")]
    [InlineData("31.12.2026", "write the date as 2026-12-31")]
    [InlineData("12.30", "is ambiguous; write a time of day with a colon")]
    [InlineData("26-03-01 12:00", "its year has two digits")]
    [InlineData("1 Mar 26", "its year has two digits")]
    [InlineData("2026-03-29 02:30 Europe/Berlin", "skipped it; write '2026-03-29 02:30:00+01' or '2026-03-29 02:30:00+02'")]
    [InlineData("2026-10-25 02:30 Europe/Berlin", "twice; write '2026-10-25 02:30:00+02' or '2026-10-25 02:30:00+01'")]
    [InlineData("2026-10-25 01:30 Europe/Dublin", "twice")]
    [InlineData("2026-03-01 12:00 IST", "+05:30 (Asia/Kolkata)")]
    [InlineData("Sun Mar  1 12:00:00 CST 2026", "+08 (Asia/Shanghai)")]
    [InlineData("2026-03-01 12:00 UTC+1", "write the offset alone")]
    [InlineData("2026-03-01 12:00 Europe/Bonn", "unknown time zone")]
    [InlineData("2026-03-01 12:00 XYZ", "unknown month or time zone, XYZ")]
    [InlineData("2026-03-01 12:00+02 CET", "two time zones")]
    [InlineData("2026-03-01 12:00+02 Europe/Berlin", "two time zones")]
    [InlineData("Mon, 01 Mar 2026 12:00:00 +0000", "2026-03-01 is a Sunday")]
    [InlineData("2026-02-30", "is not a valid date")]
    [InlineData("2026-03-01 12.30", "is not a valid time")]
    [InlineData("2026-03-01 12", "is not a valid time")]
    [InlineData("2026-03-01 25:00", "is not a valid time")]
    [InlineData("2026-03-01 12:00 13:00", "is not a valid time")]
    [InlineData("10 minutes", "is not a valid time")]
    [InlineData("10 ago", "is not a valid time")]
    [InlineData("infinity", "is not a valid time")]
    [InlineData("", "is not a valid time")]
    public void What_is_in_doubt_is_refused_with_the_spelling_to_use(string text, string says) =>
        Assert.Contains(says, Assert.Throws<FormatException>(() => PointInTime.Parse(text, Now)).Message, StringComparison.Ordinal);

    [Fact]
    public void What_is_printed_is_read_back() => Gen.Long[0, DateTimeOffset.MaxValue.Ticks / 10].Sample(microseconds =>
    {
        var time = new DateTimeOffset(microseconds * 10, TimeSpan.Zero);
        Assert.Equal(time, PointInTime.Parse(PointInTime.Format(time), Now));
    });

    [Fact]
    public void Any_text_gives_a_time_or_one_line()
    {
        var piece = Gen.OneOf(
            "2026", "0001-01-01", "9999-12-31", "03", "1", "99", "24:00", "12:30", "99999999999999", "-", "+", "+15", ":", ".", "/", " ",
            " ", "\n", "T", "Z", "pm", "Mar", "Sun", " ago", "y", "now", "@", " Asia/Seoul", " America/Indiana", "٣", "ſat", "\u212a");
        piece.Array[0, 8].Select(string.Concat).Sample(
            text =>
            {
                if (Record.Exception(() => PointInTime.Parse(text, Now)) is { } refusal)
                {
                    Assert.Matches(@"^'[^\n]+\.\z", Assert.IsType<FormatException>(refusal).Message);
                }
            },
            iter: 5_000);
    }
}
