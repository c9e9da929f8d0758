using System.Text.Json;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>The engine against Kafka's rules for topics.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class TopicTests(EngineCluster cluster)
{
    [Fact]
    public async Task A_name_whose_topic_clashes_is_held_until_the_table_or_the_other_topic_gives_way()
    {
        const string Away = "ALTER TABLE line_item RENAME TO \"line.item\"", Back = "ALTER TABLE \"line.item\" RENAME TO line_item";
        await using var stream = await cluster.StreamAsync("clash");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE clash");
        await stream.ExecuteAsync(TestStream.Table("line_item", 1));
        stream.Kafka.SetTopic("t.public_line.item", 1);
        await using var engine = stream.Start();
        Assert.Contains("'t.public_line.item'", await engine.StoppedAsync(StreamReasons.DestinationRefused), StringComparison.Ordinal);
        Assert.Null(engine.Position);
        stream.Kafka.DeleteTopic("t.public_line.item");
        await stream.VerifyAsync(engine, "line_item");

        await stream.ExecuteAsync(Away);
        await HeldForAsync("t.public.line_item");
        await stream.ExecuteAsync($"{Back}; INSERT INTO line_item VALUES (2)");
        await stream.VerifyAsync(engine, "line_item");

        await stream.ExecuteAsync(Away);
        await HeldForAsync("t.public.line_item");
        stream.Kafka.DeleteTopic("t.public.line_item");
        await engine.UntilAsync("the snapshot under the new name", _ => stream.Operations("line.item") == "rr");
        await stream.ExecuteAsync(Back);
        await HeldForAsync("t.public.line.item");
        stream.Kafka.DeleteTopic("t.public.line.item");
        await stream.VerifyAsync(engine, "line_item");

        Task HeldForAsync(string other) => engine.HeldAsync($"beside '{other}'");
    }

    [Fact]
    public async Task A_snapshot_whose_topic_is_taken_after_its_plan_is_given_up()
    {
        await using var stream = await cluster.StreamAsync("overtaken");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE overtaken");
        await stream.ExecuteAsync(TestStream.Table("a_b", 2));
        await using var engine = stream.Start(commit =>
        {
            if (commit.Events > 0)
            {
                stream.Kafka.SetTopic("t.public.a.b", 1);
            }

            return Task.CompletedTask;
        });
        await engine.UntilAsync("the hold", report => report.Message!.Contains("beside 't.public.a.b'", StringComparison.Ordinal));

        await stream.ExecuteAsync("ALTER TABLE a_b RENAME TO free");
        await stream.VerifyAsync(engine, "free");
    }

    [Fact]
    public async Task A_compacted_topic_of_an_earlier_limit_gets_large_rows_and_no_truncates()
    {
        await using var stream = await cluster.StreamAsync("postgres", "bulk");
        var definition = stream.Definition;
        stream.Definition = definition with
        {
            SkipTruncates = true,
            DecimalHandling = DecimalHandlings.AsString,
            Kafka = definition.Kafka! with { MaxEventBytes = 4 << 20 },
        };
        stream.Kafka.SetTopic("t.public.bulk", 1, "compact");
        await stream.ExecuteAsync("CREATE TABLE bulk (id int PRIMARY KEY, n numeric(9,2), body text); INSERT INTO bulk VALUES (1, 9.9)");
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "bulk");
            await stream.ExecuteAsync("TRUNCATE bulk; INSERT INTO bulk VALUES (2, 'NaN', repeat('x', 2000000))");
            await stream.CatchUpAsync(engine, "bulk");
        }

        Assert.Equal(
            ["9.90", "NAN"],
            stream.Kafka.Committed("t.public.bulk")
                .Select(record => JsonElement.Parse(record.Value!).GetProperty("after").GetProperty("n").GetString()));

        stream.Definition = definition;
        await using var other = stream.Start();
        Assert.Contains("decimal handling string", await other.StoppedAsync(StreamReasons.DestinationRefused), StringComparison.Ordinal);
    }
}
