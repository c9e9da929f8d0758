using System.Text;
using System.Text.Json;
using CsCheck;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Status;
using Redoubt.Wal;

namespace Redoubt.Streaming.Tests.Engine;

public sealed class StateTests
{
    private static readonly StreamDefinition Shop = new()
    {
        Name = "shop",
        Id = Guid.Parse("0c0ffee0-0000-4000-8000-000000000001"),
        Database = "app",
        TopicPrefix = "shop",
    };

    [Fact]
    public void A_state_of_format_1_is_read_and_written_as_it_was()
    {
        var state = StreamState.Read(Fixture(), Shop);
        Assert.Equal(
            (Lsn.Parse("1/A0000028"), new ChangeCursor(Lsn.Parse("1/9FFFFF00"), 3, 70000)), (state.Position!.Lsn, state.Position.Split));
        var orders = Assert.Single(state.Live);
        Assert.Equal((16400u, 50L, true), (orders.Oid, orders.BlocksLeft, orders.IsLeaving));
        Assert.Equal(Text(WithoutStop(Fixture())), Text(state.ChangesSince(StreamState.Empty)));
    }

    [Fact]
    public void Decimals_as_strings_are_in_the_state_and_never_change()
    {
        var strings = Shop with { DecimalHandling = DecimalHandlings.AsString };
        var state = StreamState.Read(Fixture(), Shop);
        var values = (state with { Position = state.Position!.WithOptionsOf(strings) with { Format = 2 } }).ChangesSince(StreamState.Empty);
        Assert.Equal(Text(WithoutStop(Fixture(2))), Text(values));
        Assert.Equal(DecimalHandlings.AsString, StreamState.Read(Fixture(2), strings).Position!.DecimalHandling);
        Assert.Equal(state.Position with { Format = 3 }, state.Position.WithOptionsOf(Shop));

        Assert.All([(1, strings), (2, Shop)], ((int Format, StreamDefinition Stream) other) => Assert.Contains(
            "began with the decimal handling",
            Assert.Throws<StreamException>(() => StreamState.Read(Fixture(other.Format), other.Stream)).Message,
            StringComparison.Ordinal));
    }

    [Fact]
    public void Layouts_partitions_and_requests_are_read_and_written_as_they_were()
    {
        var state = StreamState.Read(Fixture(2, "-layout"), Shop);
        Assert.Equal(1L << 48, state.Tables["shop.public.sales/16500"].FirstIndex);
        Assert.Equal(Text(Fixture(2, "-layout")), Text(state.ChangesSince(StreamState.Empty)));
    }

    [Fact]
    public void A_state_of_format_3_is_read_and_written_as_it_was()
    {
        var state = StreamState.Read(Fixture(3), Shop);
        Assert.Equal(["sales"], state.Position!.Scope);
        Assert.True(Assert.Single(state.Live) is { IsAdopted: true, NetRows: -2, LacksOldRows: true, AncestorOids: [16400] });
        Assert.Equal(Text(Fixture(3)), Text(state.ChangesSince(StreamState.Empty)));
    }

    [Fact]
    public void Only_what_has_changed_is_written()
    {
        var state = StreamState.Read(Fixture(), Shop);
        Assert.Empty(state.ChangesSince(state));
        var changes = state.Retire(state.Live, Shop).ChangesSince(state);
        Assert.Equal(["table.shop.public.orders"], changes.Keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("position", "\"format\":1", "\"format\":99", StreamReasons.DestinationRefused, "format 99")]
    [InlineData("position", "0c0ffee0", "0c0ffee1", StreamReasons.DestinationRefused, "another stream")]
    [InlineData("position", "\"format\":1,", "", StreamReasons.PositionLost, "no format number")]
    [InlineData("position", "1/A0000028", "later", StreamReasons.PositionLost, "damaged")]
    [InlineData("position", "\"inRecord\":3,", "", StreamReasons.PositionLost, "damaged")]
    [InlineData("position", "\"digest\"", "\"other\"", StreamReasons.PositionLost, "damaged")]
    [InlineData("position", "}", "", StreamReasons.PositionLost, "damaged")]
    [InlineData("table.shop.public.orders", "\"since\"", "\"other\"", StreamReasons.PositionLost, "damaged")]
    public void A_state_that_is_foreign_or_damaged_stops_the_stream(string key, string from, string to, string reason, string words)
    {
        var values = Fixture();
        values[key] = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(values[key]).Replace(from, to, StringComparison.Ordinal));
        var failure = Assert.Throws<StreamException>(() => StreamState.Read(values, Shop));
        Assert.Equal(reason, failure.Reason);
        Assert.Contains(words, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Tables_without_a_position_are_no_new_destination()
    {
        var values = Fixture();
        values.Remove("position");
        Assert.Equal(StreamReasons.PositionLost, Assert.Throws<StreamException>(() => StreamState.Read(values, Shop)).Reason);
    }

    [Fact]
    public void Another_volume_stops_the_stream()
    {
        var failure = Assert.Throws<StreamException>(() => StreamState.Read(Fixture(), Shop).Position!.RequireVolume("v2"));
        Assert.Equal(StreamReasons.VolumeChanged, failure.Reason);
        Assert.Contains("now runs on v2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Ranges_cover_every_block_once() => Gen.OneOf(Gen.Long[0, 600], Gen.Long[0, uint.MaxValue]).Sample(blocks =>
    {
        var ranges = BlockRange.Cover(blocks);
        Assert.Equal(ranges.Select(range => range.EndBlock).Prepend(0), ranges.Select(range => range.FirstBlock).Append(blocks));
        Assert.All(ranges, range => Assert.True(range.FirstBlock < range.EndBlock));
    });

    [Fact]
    public void The_lag_is_the_age_of_the_oldest_missing_WAL_also_after_a_long_outage()
    {
        var (clock, start) = (new LagClock(), DateTimeOffset.UnixEpoch);
        for (int second = 0; second < 20_000; second++)
        {
            clock.SawEnd(new Lsn(100 + (ulong)second), start.AddSeconds(second));
        }

        var now = start.AddSeconds(20_000);
        Assert.Equal(20_000, clock.SecondsAt(now));
        clock.Reached(new Lsn(100 + 19_000));
        Assert.InRange(clock.SecondsAt(now), 990, 1000);
        clock.Reached(new Lsn(100 + 19_999));
        clock.SawEnd(new Lsn(100 + 19_999), start);
        Assert.Equal(0, clock.SecondsAt(now));
        clock.OldestCommit = now.AddSeconds(-7);
        Assert.Equal(7, clock.SecondsAt(now));
    }

    private static Dictionary<string, byte[]> Fixture(int format = 1, string variant = "") =>
        JsonElement.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Engine", $"state-{format}{variant}.json")))
            .EnumerateObject().ToDictionary(member => member.Name, member => Encoding.UTF8.GetBytes(member.Value.GetRawText()));

    private static IEnumerable<string> Text(Dictionary<string, byte[]> values) =>
        values.Select(pair => $"{pair.Key}={Encoding.UTF8.GetString(pair.Value)}").Order(StringComparer.Ordinal);

    /// <summary>Releases up to 0.3.0 wrote that key, which is ignored.</summary>
    private static Dictionary<string, byte[]> WithoutStop(Dictionary<string, byte[]> values) =>
        values.Where(pair => pair.Key != "stop").ToDictionary();
}
