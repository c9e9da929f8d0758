using System.Text.Json;
using Grpc.Net.Client;
using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Clusters;
using Redoubt.Local.Streams;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Tools.Bench;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A stream of a <see cref="StreamCluster"/> as its user sees it. Disposal deletes it, if it exists.</summary>
internal sealed class TestStream(StreamCluster cluster, string name, string database) : IAsyncDisposable
{
    private string? _slot;

    public StreamCluster Cluster => cluster;

    public string Name => name;

    public string Database => database;

    public string Process => $"stream-{name}";

    public string Reader => $"stream-{name}-reader";

    public string Folder { get; init; } = cluster.Clusters.Dir($"events-{name}");

    /// <summary>The arguments of <c>stream create</c> into <see cref="Folder"/>.</summary>
    public string[] Create => ["stream", "create", name, "--database", database, "--to", $"file://{Folder}"];

    public Task<string> CreateAsync(params string[] options) => cluster.OnAsync([.. Create, .. options]);

    /// <summary>Creates it with a Kafka broker as its destination, and its name as the prefix.</summary>
    public Task<string> CreateAtAsync(string broker, params string[] options) =>
        cluster.OnAsync(["stream", "create", name, "--database", database, "--to", $"kafka://{broker}/{name}", .. options]);

    public Task<string?> SqlAsync(string sql) => cluster.SqlAsync(database, sql);

    public string TopicOf(string table) => $"{name}.public.{table}";

    /// <summary>Null: there is no such stream.</summary>
    public async Task<StreamListing?> FindAsync()
    {
        var found = (await StreamClient.ListAsync(cluster.Paths, default)).SingleOrDefault(s => s.Name == name);
        _slot = found?.Slot ?? _slot;
        return found;
    }

    /// <summary>Waits for a status. A stream that stops meanwhile fails the test, unless it may.</summary>
    public async Task<StreamListing> UntilAsync(string what, Func<StreamListing, bool> condition, bool mayStop = false)
    {
        bool holds = false;
        var status = await Wait.ForAsync(
            what, async () => (await FindAsync())!, s => (holds = condition(s)) || (s.State == StreamStates.Stopped && !mayStop),
            s => (s.State, s.Position, s.Events), describe: DescribeAsync);
        Assert.True(holds, holds ? null : $"It stopped before {what}: {await DescribeAsync()}");
        return status;

        async Task<string> DescribeAsync() => $"{JsonSerializer.Serialize(await FindAsync())}\n{cluster.LogsTail()}";
    }

    /// <summary>Waits until it has stopped for a reason that its metrics and the status command show too; returns its sentence.</summary>
    public async Task<string> StoppedAsync(string reason)
    {
        var status = await UntilAsync(reason, s => s.State == StreamStates.Stopped);
        Assert.True(status.Reason == reason, $"{status.Reason}: {status.Message}");
        Assert.Matches(@"\A[^\n]+\.\z", status.Message);
        Assert.Equal(1, (await MetricsAsync())[$"redoubt_stream_stopped{{reason=\"{reason}\"}}"]);
        await TestCluster.UntilAsync(
            async () => (await cluster.TryAsync("stream", "status", name)).Output.Contains(reason, StringComparison.Ordinal),
            $"stream status to show {reason}");
        return status.Message!;
    }

    /// <summary>Waits until the status says that every commit so far is in the destination, for so many tables if given.</summary>
    public async Task<StreamListing> CatchUpAsync(int? tables = null, bool mayStop = false)
    {
        var end = Lsn.Parse(await SqlAsync("SELECT pg_current_wal_flush_lsn()::text"));
        return await UntilAsync(
            $"the position {end}",
            s => s.State == StreamStates.Streaming && Lsn.TryParse(s.Position, out var position) && position >= end
                && (tables is null || s.Tables.Count(t => t.State == StreamStates.Streaming) == tables),
            mayStop);
    }

    public async Task<Dictionary<string, double>> MetricsAsync()
    {
        using var http = new HttpClient();
        return MetricsText.Parse(await http.GetStringAsync((await FindAsync())!.Metrics));
    }

    /// <summary>A topic's events in the folder, each as its operation and its row's <c>id</c>: <c>r1 c2 d1</c>.</summary>
    public string Outline(string topic) => string.Join(' ', new EventFolder(Folder).ReadNew(topic).Select(Outline));

    private static string Outline(JsonElement e) => e.GetProperty("op").GetString() switch
    {
        "t" => "t",
        "d" when e.GetProperty("before").ValueKind == JsonValueKind.Null => "d",
        var op => $"{op}{e.GetProperty(op == "d" ? "before" : "after").GetProperty("id")}",
    };

    /// <summary>Folds a <see cref="Workload"/> table's events from the first line on, and compares the result with the table.</summary>
    public async Task<TableFold> AssertFoldsAsync(string table)
    {
        var fold = new TableFold(table);
        fold.Apply(new EventFolder(Folder).ReadNew(TopicOf(table)));
        fold.AssertEquals(await RowsAsync(table));
        return fold;
    }

    /// <summary>A table's rows on the primary, as JSON.</summary>
    public async Task<List<JsonElement>> RowsAsync(string table)
    {
        await using var session = await cluster.ConnectAsync(database);
        await using var command = new NpgsqlCommand($"SELECT to_json(t)::text FROM {table} t", session);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<JsonElement>();
        while (await reader.ReadAsync())
        {
            rows.Add(JsonElement.Parse(reader.GetString(0)));
        }

        return rows;
    }

    /// <summary>Neither the stream nor a slot, a publication, a pin or a process of it exists.</summary>
    public async Task AssertGoneAsync()
    {
        Assert.Null(await FindAsync());
        Assert.Equal("0 0", await SqlAsync("SELECT (SELECT count(*) FROM pg_replication_slots) || ' ' || count(*) FROM pg_publication"));
        Assert.DoesNotContain((await cluster.StatusAsync()).Processes, p => p.Name == Process || p.Name == Reader);
        Assert.False(await HasPinAsync());
    }

    /// <summary>Whether storage has a pin of the stream last seen under this name. <c>snapshot list</c> leaves those out.</summary>
    public async Task<bool> HasPinAsync()
    {
        _ = await FindAsync();
        var spec = cluster.Paths.TryLoad()!;
        var storage = (await cluster.StatusAsync()).Processes.First(p => p.Role == ProcessRoles.Storage);
        using var handler = TlsIdentity.Use(new SocketsHttpHandler { UseProxy = false }, cluster.Paths.Identity(spec));
        using var channel = GrpcChannel.ForAddress(storage.Endpoint!, new GrpcChannelOptions { HttpHandler = handler });
        var request = new ListSnapshotsRequest { Volume = spec.Volume.ToString("D"), Stream = _slot ?? "" };
        return (await new SnapshotService.SnapshotServiceClient(channel).ListAsync(request)).Snapshots.Count > 0;
    }

    public async ValueTask DisposeAsync()
    {
        if (await FindAsync() is not null)
        {
            await StreamClient.DeleteAsync(cluster.Paths, name, default);
        }
    }
}
