namespace Redoubt.Streaming.Tests.Engine;

/// <summary>A cluster of one copy and a reader, which the tests of the engine use in turn. The first that needs it starts it.</summary>
[CollectionDefinition(nameof(EngineCluster))]
public sealed class EngineCluster : ICollectionFixture<EngineCluster>, IAsyncDisposable
{
    public const int Slots = 4;

    private TestCluster? _cluster;
    private ReaderProcess? _reader;

    public int Major { get; init; } = 17;

    public string? Preloads { get; init; }

    public async ValueTask DisposeAsync()
    {
        await using var cluster = _cluster;
        await using var reader = _reader;
    }

    /// <summary>A stream that does not run yet. Without <paramref name="tables"/> it has all.</summary>
    internal async Task<TestStream> StreamAsync(string database, params string[] tables)
    {
        var parameters = new Dictionary<string, string>
        {
            ["wal_level"] = "logical",
            ["max_replication_slots"] = $"{Slots}",
            ["autovacuum"] = "off",
        };
        if (Preloads is not null)
        {
            parameters["shared_preload_libraries"] = Preloads;
        }

        _cluster ??= await SharedSetup.RunAsync(() => TestCluster.StartAsync(copies: 1, postgres: Major, parameters: parameters));
        _reader ??= await SharedSetup.RunAsync(() => Task.FromResult(new ReaderProcess(_cluster, "reader")));
        return new TestStream(_cluster, _reader, database, tables);
    }
}
