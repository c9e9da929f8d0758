using System.Text.Json;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>The options that change a stream's events.</summary>
public sealed class OptionTests(EventServers servers)
{
    [Theory]
    [InlineData(
        DecimalHandlings.AsString,
        "string",
        """{"k":"9007199254740993.10","n":"9.90","up":"-1200","m":"-92233720368547758.08","d":"0.05","a":["1.50",null,"NAN"]}""",
        """{"k":"NAN","n":"NAN","up":"0","m":"0.00","d":null,"a":["POSITIVE_INFINITY","NEGATIVE_INFINITY"]}""")]
    [InlineData(
        DecimalHandlings.AsDouble,
        "double",
        """{"k":"9007199254740993.10","n":9.9,"up":-1200,"m":-92233720368547760,"d":0.05,"a":[1.5,null,"NaN"]}""",
        """{"k":"NAN","n":"NaN","up":0,"m":0,"d":null,"a":["Infinity","-Infinity"]}""")]
    public async Task Decimals_follow_the_handling_in_every_place_and_keys_are_never_rounded(
        string handling, string schemaType, string first, string second)
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { DecimalHandling = handling };
        await database.RunAsync("""
            create domain price as numeric(5,2);
            create table t (k numeric primary key, n numeric(10,2), up numeric(5,-2), m money, d price, a numeric[]);
            insert into t values (9007199254740993.10, 9.9, -1234, '-92233720368547758.08', 0.05, '{1.50,NULL,NaN}'),
                                 ('NaN', 'NaN', 0, 0, null, '{Infinity,-Infinity}')
            """);

        foreach (var events in new[] { await database.SnapshotAsync("t"), await database.ChangesAsync() })
        {
            Assert.Equal(2, events.Count);
            Assert.All(events.Zip([first, second]), pair =>
                Assert.True(JsonElement.DeepEquals(JsonElement.Parse(pair.Second), pair.First.After), pair.First.After.GetRawText()));
            var row = ConnectRules.Field(JsonElement.Parse(events[0].Value).GetProperty("schema"), "after");
            Assert.Equal(
                ["string", schemaType, schemaType, schemaType, schemaType, "array"],
                row.GetProperty("fields").EnumerateArray().Select(field => field.GetProperty("type").GetString()));
        }
    }

    [Fact]
    public async Task A_decimal_that_no_double_holds_takes_the_text_form()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { DecimalHandling = DecimalHandlings.AsDouble };
        await database.RunAsync("create table t (n numeric); insert into t values (1e400), (1e-400)");

        Assert.Equal(
            ["1" + new string('0', 400), "0." + new string('0', 399) + "1"],
            (await database.ChangesAsync()).Select(seen => seen.After.GetProperty("n").GetProperty("text").GetString()));
    }

    [Fact]
    public async Task Skipped_truncates_are_neither_in_changes_nor_before_a_snapshot()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { SkipTruncates = true };
        await database.RunAsync("create table t (id int primary key); insert into t values (1); truncate t; insert into t values (2)");
        Assert.Equal(["c", "c"], (await database.ChangesAsync()).Select(seen => seen.Payload.GetProperty("op").GetString()));

        var (encoder, batch) = (new EventEncoder(), new EventBatch());
        encoder.BeginSnapshot(EventDatabase.Pin, 0);
        encoder.WriteSnapshotTruncate(new TableEncoder(database.Stream, await database.DescribeAsync("t")), batch);
        Assert.Equal(0, batch.Count);
    }
}
