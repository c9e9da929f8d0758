using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using CsCheck;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>The conversions against the arithmetic and the parsers of .NET.</summary>
public sealed class ConversionTests
{
    private static readonly int Rounds = Tier.IsSoak ? 1_000_000 : 5_000;

    /// <summary>Also the neighbours of each power of two, where the number of bytes changes.</summary>
    private static readonly Gen<BigInteger> Integers = Gen.OneOf(
        Gen.Byte.Array[1, 24].Select(bytes => new BigInteger(bytes)),
        Gen.Select(Gen.Int[0, 140], Gen.Int[-1, 1], Gen.Bool, (bits, near, minus) => ((BigInteger.One << bits) + near) * (minus ? -1 : 1)));

    private static readonly Gen<DateTime> Moments =
        Gen.Long[TimeSpan.TicksPerDay, DateTime.MaxValue.Ticks - TimeSpan.TicksPerDay].Select(ticks => new DateTime(ticks / 10 * 10));

    [Fact]
    public void A_decimal_is_its_unscaled_value_in_the_fewest_bytes() => Gen.Select(Integers, Gen.Int[-5, 45]).Sample(
        (unscaled, scale) => Assert.Equal(
            unscaled.ToByteArray(isBigEndian: true),
            Convert("numeric_out", ((100 << 16) | (scale & 0x7ff)) + 4, DecimalText(unscaled, scale)).GetBytesFromBase64()),
        iter: Rounds);

    [Fact]
    public void A_variable_decimal_has_its_value_and_the_least_scale() => Gen.Select(Integers, Gen.Int[0, 45], Gen.Int[0, 3]).Sample(
        (unscaled, scale, zeros) =>
        {
            var json = Convert("numeric_out", -1, DecimalText(unscaled * BigInteger.Pow(10, zeros), scale + zeros));
            int least = json.GetProperty("scale").GetInt32();
            var value = new BigInteger(json.GetProperty("value").GetBytesFromBase64(), isBigEndian: true);
            Assert.Equal(unscaled, value * BigInteger.Pow(10, scale - least));
            Assert.True(least == 0 || (least > 0 && value % 10 != 0));
        },
        iter: Rounds);

    [Fact]
    public void Money_is_its_cents() => Gen.Long.Sample(
        cents => Assert.Equal(
            new BigInteger(cents).ToByteArray(isBigEndian: true),
            Convert("cash_out", -1, (cents / 100m).ToString("$#,0.00", CultureInfo.InvariantCulture)).GetBytesFromBase64()),
        iter: Rounds);

    [Fact]
    public void Dates_times_and_timestamps_count_from_1970_and_from_midnight() => Moments.Sample(
        moment =>
        {
            long micros = (moment - DateTime.UnixEpoch).Ticks / 10;
            string text = Text(moment, "yyyy-MM-dd HH:mm:ss.FFFFFF");
            Assert.Equal((moment.Date - DateTime.UnixEpoch).Days, Convert("date_out", -1, text[..10]).GetInt32());
            Assert.Equal(moment.TimeOfDay.Ticks / 10, Convert("time_out", -1, text[11..]).GetInt64());
            Assert.Equal(micros, Convert("timestamp_out", -1, text).GetInt64());
            Assert.Equal(
                new DateTimeOffset(moment, TimeSpan.Zero).ToUnixTimeMilliseconds(),
                Convert("timestamp_out", 3, Text(moment, "yyyy-MM-dd HH:mm:ss.FFF")).GetInt64());
            Assert.Equal(Text(moment, "yyyy-MM-ddTHH:mm:ss.ffffffZ"), Convert("timestamptz_out", -1, text + "+00").GetString());
        },
        iter: Rounds);

    /// <summary>A year of five digits is parsed, and one of four is copied.</summary>
    [Fact]
    public void A_zoned_timestamp_has_the_same_digits_in_any_year() => Gen.Select(Moments, Gen.Int[0, 6], Gen.Int[0, 6]).Sample(
        (moment, digits, precision) =>
        {
            string text = Text(moment, digits == 0 ? "yyyy-MM-dd HH:mm:ss" : "yyyy-MM-dd HH:mm:ss." + new string('F', digits)) + "+00";
            Assert.Equal(
                Convert("timestamptz_out", precision, "1" + text).GetString(),
                "+1" + Convert("timestamptz_out", precision, text).GetString());
        },
        iter: Rounds);

    [Fact]
    public void A_zoned_time_is_in_UTC() => Gen.Select(Moments, Gen.Int[-14 * 60, 14 * 60]).Sample(
        (moment, minutes) =>
        {
            var zoned = new DateTimeOffset(moment, TimeSpan.FromMinutes(minutes));
            Assert.Equal(
                Text(zoned.UtcDateTime, "HH:mm:ss.FFFFFFZ"), Convert("timetz_out", -1, Text(zoned, "HH:mm:ss.FFFFFFzzz")).GetString());
        },
        iter: Rounds);

    [Fact]
    public void Any_bytes_can_be_read_back_from_their_string() => Gen.Byte.Array[0, 40].Sample(
        bytes =>
        {
            var json = new ByteBuffer();
            json.WriteString(bytes);
            var runes = JsonElement.Parse(json.Written).GetString()!.EnumerateRunes();
            Assert.True(bytes.AsSpan().IndexOf((byte)0xEE) >= 0 || bytes.SequenceEqual(
                runes.SelectMany(r => r.Value is >= 0xEF80 and <= 0xEFFF ? [(byte)r.Value] : Encoding.UTF8.GetBytes(r.ToString()))));
        },
        iter: Rounds);

    [Theory]
    [InlineData("date_out", -1, "02.01.2020")]
    [InlineData("timestamptz_out", -1, "2020-01-02 03:04:05+05:45")]
    [InlineData("timestamptz_out", -1, "2020-01-02 03:04:05+00:30")]
    [InlineData("timestamptz_out", -1, "2020-13-02 03:04:05+00")]
    [InlineData("timestamptz_out", -1, "2020-01-02 25:04:05+00")]
    [InlineData("timestamptz_out", -1, "2020-01-02 03:04:05.+00")]
    [InlineData("timestamptz_out", -1, "2020-01-02 03:04:05.1234567+00")]
    [InlineData("timestamp_out", 3, "2020-01-02 03:04:05.0001")]
    [InlineData("time_out", 3, "03:04:05.0001")]
    [InlineData("interval_out", -1, "1-2")]
    [InlineData("interval_out", -1, "3 4:05:06")]
    [InlineData("byteaout", -1, "abcd")]
    [InlineData("cash_out", -1, "1.234,56 €")]
    [InlineData("numeric_out", (5 << 16) + 2 + 4, "1.234")]
    public void Text_in_a_style_that_is_not_expected_is_kept_as_it_is(string output, int modifier, string text) =>
        Assert.Equal(text, Convert(output, modifier, text).GetProperty("text").GetString());

    private static string Text(IFormattable value, string format) => value.ToString(format, CultureInfo.InvariantCulture);

    private static string DecimalText(BigInteger unscaled, int scale)
    {
        string digits = Text(BigInteger.Abs(unscaled) * BigInteger.Pow(10, Math.Max(-scale, 0)), "D").PadLeft(Math.Max(scale + 1, 1), '0');
        return (unscaled < 0 ? "-" : "") + (scale > 0 ? digits.Insert(digits.Length - scale, ".") : digits);
    }

    private static JsonElement Convert(string output, int modifier, string text)
    {
        var json = new ByteBuffer();
        ValueWriter.Write(json, ColumnType.Of(output, modifier, isKey: false), Encoding.UTF8.GetBytes(text));
        return JsonElement.Parse(json.Written);
    }
}
