using System.Text.Json;
using Redoubt.Cluster.Tests.Streams;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>Folds a stream's events of the table <c>entries</c>: each commit comes once, in its client's order.</summary>
internal sealed class StreamConsumer(TestStream stream, Ledger ledger)
{
    private const string Source = "the stream";
    private readonly EventFolder _folder = new(stream.Folder);

    /// <summary>Each client's tokens, by the number of the commit.</summary>
    private readonly SortedList<long, long>[] _entries =
        [.. Enumerable.Range(0, LedgerDatabase.Clients).Select(_ => new SortedList<long, long>())];

    public TestStream Stream => stream;

    public long Events { get; private set; }

    /// <summary>Waits until the stream says that it has all commits so far, and demands that it has.</summary>
    public async Task CatchUpAsync()
    {
        long[] least = ledger.Acknowledged;
        await stream.CatchUpAsync(tables: 2);
        foreach (var change in _folder.ReadNew(stream.TopicOf("entries")))
        {
            Events++;
            if (!Apply(change))
            {
                throw new InvalidDataException($"Event {Events} does not follow those before it: {change.GetRawText()}");
            }
        }

        // The folder holds whole transactions, so the fold is a state of the table.
        ledger.Judge(
            new Observation(Source, [.. _entries.Select(LastOf)], [.. _entries.Select(e => e.Values.ToArray())]), least, ledger.Attempted);
    }

    private static long LastOf(SortedList<long, long> entries) => entries.Count == 0 ? 0 : entries.Keys[^1];

    private bool Apply(JsonElement change)
    {
        string op = change.GetProperty("op").GetString()!;
        if (op == "t")
        {
            Array.ForEach(_entries, entries => entries.Clear());
            return true;
        }

        var row = change.GetProperty(op == "d" ? "before" : "after");
        var (client, number) = (row.GetProperty("client").GetInt32(), row.GetProperty("n").GetInt64());
        if (op == "d")
        {
            return _entries[client].Remove(number);
        }

        long token = row.GetProperty("token").GetInt64();
        ledger.Judge(Source, client, number, token);
        return (op == "r" || (op == "c" && number == LastOf(_entries[client]) + 1)) && _entries[client].TryAdd(number, token);
    }
}
