using System.Globalization;
using System.Text;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Parsing;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>
/// Many clients at once on few backends get the answers of direct connections, byte for byte. Each has a twin that sends the same
/// requests to a copy of the database. <c>REDOUBT_SEED</c> repeats the requests, but not their timing.
/// </summary>
public sealed class DifferentialTests
{
    private const int Clients = 16;
    private const int RememberedSteps = 25;
    private const string Closed = "(the connection is closed)";

    [Theory]
    [Full]
    [InlineData(17, 5000)]
    [InlineData(18, 20_000)]
    [InlineData(19, 5000)]
    public Task Random_statements_answer_as_on_direct_connections(int major, int statements) => CompareAsync(major, statements);

    [Fact]
    [Soak]
    public Task A_million_random_statements_answer_as_on_direct_connections() => CompareAsync(18, 1_000_000);

    private static async Task CompareAsync(int major, int statements)
    {
        var seeds = new Fuzzer().Random;
        await using var server = await PooledServer.StartAsync(major);
        await server.Database.ExecuteAsync("create role reader; grant reader to app");
        await server.Database.ExecuteAsync("create database direct");
        using (var owner = await server.LogInAsync(pooled: false, "postgres", "direct", []))
        {
            await owner.ScalarAsync(RandomSession.Schema(Clients));
        }

        await server.Database.ExecuteAsync("create database pooled template direct");
        var sessions = Enumerable.Range(0, Clients).Select(number => new RandomSession(number, new Random(seeds.Next()))).ToList();
        string?[] differences = await Task.WhenAll(sessions.Select(each => Task.Run(() => RunAsync(server, each, statements / Clients))));
        Assert.True(differences.All(difference => difference is null), string.Join("\n\n", differences.OfType<string>()));
        var metrics = server.Gateway.Metrics;
        TestContext.Current.TestOutputHelper?.WriteLine($"{metrics.Handovers.Value} handovers");
        Assert.True(metrics.Handovers.Value > statements / 10, $"only {metrics.Handovers.Value} handovers");
        Assert.Equal(0, metrics.FailedHandovers.Value);
    }

    /// <returns>The first difference; null without one.</returns>
    private static async Task<string?> RunAsync(PooledServer server, RandomSession session, int statements)
    {
        string user = session.IsSuperuser ? "postgres" : "app";
        using var direct = await server.LogInAsync(pooled: false, user, "direct", session.Parameters);
        using var pooled = await server.LogInAsync(pooled: true, user, "pooled", session.Parameters);
        var recent = new Queue<byte[][]>();
        var early = new EarlySnapshots();
        for (char status = 'I'; session.Statements < statements;)
        {
            for (var step = session.Next(status); step is not null;)
            {
                var expected = await AskAsync(direct, step);
                var actual = await early.AskAsync(step, expected, status, asked => AskAsync(pooled, asked));
                recent.Enqueue(step.Messages);
                _ = recent.Count > RememberedSteps ? recent.Dequeue() : null;
                if (!expected.SequenceEqual(actual, StringComparer.Ordinal) || expected.Contains(Closed))
                {
                    int same = expected.SkipLast(2).Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
                    var asked = recent.Select(messages => Printable(Encoding.Latin1.GetString([.. messages.SelectMany(bytes => bytes)])));
                    return $"from answer {same + 1} on\ndirect: {Printable(string.Join(' ', expected.Skip(same)))}\n"
                        + $"pooled: {Printable(string.Join(' ', actual.Skip(same)))}\n"
                        + $"requests, the last one first:\n{string.Join('\n', asked.Reverse())}";
                }

                string last = expected.LastOrDefault(" ");
                status = last[0] == 'Z' ? last[1] : status;
                step = step.Then?.Invoke(last[0]);
            }
        }

        return null;
    }

    /// <returns>Each answer's type and body.</returns>
    private static async Task<List<string>> AskAsync(RawClient client, RandomSession.Step step)
    {
        List<string> answers = [];
        await client.SendAsync(step.Messages);
        for (int ends = 0; ends < step.Count;)
        {
            if (await client.ReadAsync() is not { } message)
            {
                return [.. answers, Closed];
            }

            ends += step.Ends.Contains(message.Type, StringComparison.Ordinal) ? 1 : 0;
            answers.Add(message.Type + Comparable(message, client));

            // The order of parameters is that of a private list.
            for (int i = answers.Count - 1; i > 0 && answers[i - 1][0] == 'S' && answers[i][0] == 'S'; i--)
            {
                answers.Sort(i - 1, 2, StringComparer.Ordinal);
            }
        }

        return answers;
    }

    // A notification must have the client's own process ID. After a handover, lastval is refused at currval's line of the source.
    private static string Comparable(Message message, RawClient client)
    {
        string body = Encoding.Latin1.GetString(message.Body);
        return message.Type switch
        {
            'A' => $"{message.Body[..sizeof(int)].SequenceEqual(client.Key.AsSpan(0, sizeof(int)))} {body[sizeof(int)..]}",
            'E' when body.Contains("\0C42501\0", StringComparison.Ordinal) => body.Split("\0Fsequence.c\0")[0],
            _ => body,
        };
    }

    private static string Printable(string text) => string.Concat(
        text.Select(c => c is >= ' ' and <= '~' ? $"{c}" : c == 0 ? "." : string.Create(CultureInfo.InvariantCulture, $"<{(int)c}>")));
}
