using System.Text.Json;
using Redoubt.Control.Streams;
using Redoubt.Local.Clusters;
using Redoubt.Local.Streams;
using Redoubt.Local.Supervision;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>A change stream of all tables of a benchmark's cluster. It writes to a folder that is deleted with the cluster.</summary>
internal sealed class BenchStream(BenchCluster cluster) : IAsyncDisposable
{
    private const string Name = "bench";
    private const string OrdersFile = $"{Name}.public.orders.jsonl";
    private readonly ControlServer _control = new(cluster.Supervisor, cluster.Paths.ControlSocket);
    private readonly string _folder = Path.Combine(cluster.Paths.Folder, "events", Name);

    /// <summary>The file with the events of the table orders (<see cref="StreamBench.Table"/>), one per line.</summary>
    public string OrdersPath => Path.Combine(_folder, OrdersFile);

    /// <summary>Creates the stream, and returns when it has its starting position. Its snapshot may still be running.</summary>
    public Task CreateAsync(CancellationToken cancellation) => StreamClient.CreateAsync(
        cluster.Paths,
        new StreamDefinition { Name = Name, Id = Guid.NewGuid(), Database = "postgres", TopicPrefix = Name, Folder = _folder },
        cancellation);

    /// <summary>Runs a drill, such as stop or start, on the stream's process.</summary>
    public Task DrillAsync(string kind) => cluster.Supervisor.Drills.RunAsync(kind, $"stream-{Name}", 0);

    /// <exception cref="CliException">The stream has stopped.</exception>
    public async Task<StreamListing> StatusAsync(CancellationToken cancellation)
    {
        var stream = (await StreamClient.ListAsync(cluster.Paths, cancellation)).Single();
        return stream.State == StreamStates.Stopped ? throw new CliException($"The stream has stopped: {stream.Message}") : stream;
    }

    /// <summary>Waits until the folder has the events of all WAL that the primary has flushed so far.</summary>
    /// <returns>The LSN at which that WAL ends.</returns>
    public async Task<Lsn> CatchUpAsync(CancellationToken cancellation)
    {
        var end = Lsn.Parse(
            await BenchSql.QueryAsync<string>(cluster.ConnectionString, "SELECT pg_current_wal_flush_lsn()::text", cancellation));
        await StreamBench.UntilAsync(
            async () => await StatusAsync(cancellation) is { State: StreamStates.Streaming } now
                && Lsn.TryParse(now.Position, out var position) && position >= end,
            "the stream to catch up",
            cancellation);
        return end;
    }

    /// <summary>The durable length of <see cref="OrdersPath"/>. Like any consumer, this reads it from committed.json.</summary>
    public long CommittedBytes()
    {
        string path = Path.Combine(_folder, "committed.json");
        if (!File.Exists(path))
        {
            return 0;
        }

        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var lengths = JsonDocument.Parse(file);
        return lengths.RootElement.TryGetProperty(OrdersFile, out var length) ? length.GetInt64() : 0;
    }

    /// <summary>Counts the events, which are lines, between two byte offsets of <see cref="OrdersPath"/>.</summary>
    public long CountEvents(long from, long to)
    {
        if (from == to)
        {
            return 0;
        }

        using var file = File.OpenHandle(OrdersPath, share: FileShare.ReadWrite);
        byte[] buffer = new byte[Math.Min(to - from, 1 << 20)];
        long count = 0;
        while (from < to && RandomAccess.Read(file, buffer.AsSpan(0, (int)Math.Min(buffer.Length, to - from)), from) is > 0 and var read)
        {
            count += buffer.AsSpan(0, read).Count((byte)'\n');
            from += read;
        }

        return count;
    }

    /// <exception cref="CliException">The events since that committed length are not as many as the rows.</exception>
    public void RequireEvents(long from, long rows)
    {
        long events = CountEvents(from, CommittedBytes());
        if (events != rows)
        {
            throw new CliException($"The stream published {events} events for {rows} rows", "report this as a bug.");
        }
    }

    public ValueTask DisposeAsync() => _control.DisposeAsync();
}
