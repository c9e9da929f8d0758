using System.Globalization;
using System.Net;
using System.Text.Json;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Tests.Sinks;
using Redoubt.Wal;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>
/// A stream into the model of Kafka. Its tables have a key <c>id</c>, and a column <c>v</c> that each update raises by one.
/// </summary>
internal sealed class TestStream(TestCluster cluster, ReaderProcess reader, string database, string[] tables) : IAsyncDisposable
{
    public TestCluster Cluster => cluster;

    public ReaderProcess Reader => reader;

    public KafkaModel Kafka { get; set; } = new();

    public StreamDefinition Definition { get; set; } = new()
    {
        Name = "test",
        Id = Guid.NewGuid(),
        Database = database,
        Tables = tables,
        TopicPrefix = "t",
        Kafka = new KafkaTarget { Brokers = ["127.0.0.1:1"], MaxEventBytes = 4096 },
    };

    private StreamOptions Options => new()
    {
        Definition = Definition,
        Primary = new DnsEndPoint("127.0.0.1", cluster.Supervisor.Host.Port),
        ReaderSocket = reader.SocketPath,
        HttpListen = new IPEndPoint(IPAddress.Loopback, 0),
        BatchBytes = 16 << 10,
        SnapshotWorkers = 2,
        PollInterval = TimeSpan.FromMilliseconds(100),
    };

    /// <summary>The statements that create a table with the keys 1 to <paramref name="rows"/>, about seven to a block.</summary>
    public static string Table(string name, int rows) => $"""
        CREATE TABLE {name} (id int PRIMARY KEY, v int NOT NULL DEFAULT 0, pad char(1000) NOT NULL DEFAULT '');
        INSERT INTO {name} SELECT generate_series(1, {rows});
        """;

    public RunningEngine Start(Func<SeenCommit, Task>? beforeCommit = null) =>
        Start(() => new HookedSink(Kafka.Sink(Definition), beforeCommit ?? (_ => Task.CompletedTask)));

    public RunningEngine Start(Func<IEventSink> sinks) => new(Options, sinks);

    /// <summary>Overrides a read-only default, and leaves the other settings of the database.</summary>
    public async Task<NpgsqlConnection> ConnectAsync()
    {
        var connection = await cluster.ConnectAsync(database);
        await using var command = new NpgsqlCommand("SET default_transaction_read_only = off", connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }

    public async Task ExecuteAsync(string sql, NpgsqlConnection? session = null)
    {
        await using var own = session is null ? await ConnectAsync() : null;
        await using var command = new NpgsqlCommand(sql, session ?? own);
        await command.ExecuteNonQueryAsync();
    }

    public async Task<Lsn> SlotAsync(string column) => Lsn.Parse(
        await cluster.QueryAsync<string>($"SELECT {column}::text FROM pg_replication_slots WHERE slot_name = '{Definition.Slot}'"));

    /// <summary>An LSN that the position reaches only with every commit so far, also the asynchronous ones.</summary>
    public async Task<Lsn> FlushAsync() =>
        Lsn.Parse(await cluster.QueryAsync<string>("SELECT pg_logical_emit_message(false, 'test', '', true)::text"));

    /// <summary>Waits until all commits so far are in the topics, and the report lists these tables as streaming and no others.</summary>
    public async Task CatchUpAsync(RunningEngine engine, params string[] names)
    {
        var end = await FlushAsync();
        await engine.UntilAsync($"the position {end}", report =>
            report is { State: StreamStates.Streaming, Position: { } position, Tables: { } listed } && Lsn.Parse(position) >= end
            && listed.Where(table => table.Topic is not null).Select(table => (table.Name, table.State))
                .SequenceEqual(names.Order(StringComparer.Ordinal).Select(name => ($"public.{name}", StreamStates.Streaming))));
    }

    /// <summary>Catches up, and compares each table with its topic.</summary>
    public async Task VerifyAsync(RunningEngine engine, params string[] names)
    {
        await CatchUpAsync(engine, names);
        foreach (string name in names)
        {
            string rows = $"SELECT coalesce(string_agg(concat(id, ':', v), ' ' ORDER BY id), '') FROM ONLY public.{name}";
            Assert.Equal(await cluster.QueryAsync<string>(rows, database), Fold(name));
        }
    }

    /// <summary>Compares tables of integers and strings with their topics, folded by key from the last truncate event on.</summary>
    public async Task CompareAsync(params string[] names)
    {
        foreach (string name in names)
        {
            var records = Kafka.Committed($"t.public.{name}").Where(record => record.Value is not null).ToList();
            Assert.Equal(records.Count, records.DistinctBy(record => record.Position).Count());
            var rows = new Dictionary<string, string>();
            foreach (var record in records.Skip(Operations(name).LastIndexOf('t') + 1))
            {
                var change = JsonElement.Parse(record.Value!);
                Assert.Equal(change.GetProperty("op").GetString() is "u" or "d", rows.Remove(record.Key!));
                if (change.GetProperty("after") is { ValueKind: JsonValueKind.Object } after)
                {
                    rows[record.Key!] = TextOf(after);
                }
            }

            string table = await cluster.QueryAsync<string>($"SELECT coalesce(json_agg(t), '[]')::text FROM public.{name} t", database);
            Assert.Equal(
                JsonElement.Parse(table).EnumerateArray().Select(TextOf).Order(StringComparer.Ordinal),
                rows.Values.Order(StringComparer.Ordinal));
        }

        static string TextOf(JsonElement row) => string.Join(' ', row.EnumerateObject().Where(c => c.Value.ValueKind != JsonValueKind.Null)
            .Select(column => $"{column.Name}={column.Value}").Order(StringComparer.Ordinal));
    }

    /// <summary>The <c>op</c> of each event of a table's topic.</summary>
    public string Operations(string table) => string.Concat(Events(table).Select(e => e.GetProperty("op").GetString()));

    /// <summary>The rows that a topic's events leave. An event that is there twice, out of order, or after a missing one fails.</summary>
    public string Fold(string table)
    {
        var positions = Kafka.Committed($"t.public.{table}").Select(record => record.Position).ToList();
        Assert.Equal(positions.Count, positions.Distinct().Count());
        var rows = new SortedDictionary<int, int>();
        foreach (var change in Events(table))
        {
            string operation = change.GetProperty("op").GetString()!;
            if (operation == "t")
            {
                rows.Clear();
                continue;
            }

            var row = change.GetProperty(operation == "d" ? "before" : "after");
            int id = row.GetProperty("id").GetInt32();
            bool existed = rows.Remove(id, out int before);
            Assert.True(
                existed == operation is "u" or "d", $"{table}: '{operation}' for key {id}, which {(existed ? "exists" : "is missing")}");
            if (operation != "d")
            {
                rows[id] = row.GetProperty("v").GetInt32();
                Assert.True(operation != "u" || rows[id] == before + 1, $"{table}: key {id} goes from {before} to {rows[id]}");
            }
        }

        return string.Join(' ', rows.Select(row => $"{row.Key}:{row.Value}"));
    }

    public async Task DropAsync()
    {
        await using var engine = new RunningEngine(
            Options with { Drop = true }, () => throw new NotSupportedException("No sink is needed."));
        await engine.UntilAsync("the drop", report => report.State == StreamStates.Dropped);
    }

    /// <summary>Drops the stream, which must leave nothing.</summary>
    public async ValueTask DisposeAsync()
    {
        await DropAsync();
        Assert.Equal(0, await cluster.QueryAsync<long>(
            $"SELECT (SELECT count(*) FROM pg_replication_slots WHERE slot_name = '{Definition.Slot}') "
            + "+ (SELECT count(*) FROM pg_publication)"));
    }

    private IEnumerable<JsonElement> Events(string table) =>
        Kafka.Committed($"t.public.{table}").Where(record => record.Value is not null).Select(record => JsonElement.Parse(record.Value!));
}
