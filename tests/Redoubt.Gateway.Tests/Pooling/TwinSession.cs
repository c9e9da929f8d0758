using System.Globalization;
using System.Text;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>A session of the gateway in the database <c>pooled</c>, and a direct one in its copy <c>direct</c>.</summary>
internal sealed class TwinSession(RawClient direct, RawClient pooled) : IDisposable
{
    private const int RememberedSteps = 25;
    private const string Closed = "(the connection is closed)";

    private readonly Queue<byte[][]> _recent = new();
    private readonly EarlySnapshots _early = new();

    /// <summary>That of the last ReadyForQuery.</summary>
    public char Status { get; private set; } = 'I';

    public static async Task<TwinSession> OpenAsync((int Direct, int Gateway) ports, string user, string[] parameters) => new(
        await PooledServer.LogInAsync(ports.Direct, user, "direct", parameters),
        await PooledServer.LogInAsync(ports.Gateway, user, "pooled", parameters));

    public Task CompareAsync(string sql) => CompareAsync(new RandomSession.Step([Sessions.Requests.Query(sql)], "Z"));

    /// <summary>Both must give the same answers.</summary>
    /// <param name="first">With the steps that follow it.</param>
    /// <param name="meanwhile">Runs beside each session's step.</param>
    public async Task CompareAsync(RandomSession.Step first, Func<RawClient, Task>? meanwhile = null)
    {
        for (var step = first; step is not null;)
        {
            var expected = await AskAsync(direct, step, meanwhile);
            var actual = await _early.AskAsync(step, expected, Status, asked => AskAsync(pooled, asked, meanwhile));
            _recent.Enqueue(step.Messages);
            _ = _recent.Count > RememberedSteps ? _recent.Dequeue() : null;
            if (!expected.SequenceEqual(actual, StringComparer.Ordinal) || expected.Contains(Closed))
            {
                int same = expected.SkipLast(2).Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
                var asked = _recent.Select(messages => Printable(Encoding.Latin1.GetString([.. messages.SelectMany(bytes => bytes)])));
                Assert.Fail($"from answer {same + 1} on\ndirect: {Printable(string.Join(' ', expected.Skip(same)))}\n"
                    + $"pooled: {Printable(string.Join(' ', actual.Skip(same)))}\n"
                    + $"requests, the last one first:\n{string.Join('\n', asked.Reverse())}");
            }

            string last = expected.LastOrDefault(" ");
            Status = last[0] == 'Z' ? last[1] : Status;
            step = step.Then?.Invoke(last[0]);
        }
    }

    /// <summary>For a value that differs between the two.</summary>
    public async Task<(string? Direct, string? Pooled)> ValuesAsync(string sql) =>
        (await direct.ScalarAsync(sql), await pooled.ScalarAsync(sql));

    public void Dispose()
    {
        direct.Dispose();
        pooled.Dispose();
    }

    /// <returns>Each answer's type and body.</returns>
    private static async Task<List<string>> AskAsync(RawClient client, RandomSession.Step step, Func<RawClient, Task>? meanwhile)
    {
        List<string> answers = [];
        await client.SendAsync(step.Messages);
        await (meanwhile?.Invoke(client) ?? Task.CompletedTask);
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

    // A notification must have the client's own process ID. After a handover, lastval is refused at currval's line of the source,
    // and pgshim may raise a cancellation.
    private static string Comparable(Message message, RawClient client)
    {
        string body = Encoding.Latin1.GetString(message.Body);
        return message.Type switch
        {
            'A' => $"{message.Body[..sizeof(int)].SequenceEqual(client.Key.AsSpan(0, sizeof(int)))} {body[sizeof(int)..]}",
            'E' when body.Contains("\0C42501\0", StringComparison.Ordinal) => body.Split("\0Fsequence.c\0")[0],
            'E' when body.Contains("\0C57014\0", StringComparison.Ordinal) => body.Split("\0F")[0],
            _ => body,
        };
    }

    private static string Printable(string text) => string.Concat(
        text.Select(c => c is >= ' ' and <= '~' ? $"{c}" : c == 0 ? "." : string.Create(CultureInfo.InvariantCulture, $"<{(int)c}>")));
}
