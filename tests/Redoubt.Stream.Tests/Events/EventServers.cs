using System.Collections.Concurrent;
using Redoubt.Local.Toolchain;
using Redoubt.Streaming.Tests.Events;
using Redoubt.Verify;
using Redoubt.Wal;

[assembly: AssemblyFixture(typeof(EventServers))]

namespace Redoubt.Streaming.Tests.Events;

/// <summary>One stock PostgreSQL of each major version, started when a test first asks for it.</summary>
public sealed class EventServers : IAsyncDisposable
{
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["wal_level"] = "logical",
        ["max_replication_slots"] = "40",
        ["fsync"] = "off",
        ["autovacuum"] = "off",
        ["shared_buffers"] = "32MB",
    };

    private readonly ConcurrentDictionary<int, Lazy<Task<StockPostgres>>> _servers = new();

    public async ValueTask DisposeAsync()
    {
        foreach (var started in _servers.Values.Where(server => server.Value.IsCompletedSuccessfully))
        {
            var server = await started.Value;
            await server.DisposeAsync();
            Directory.Delete(server.Folder, recursive: true);
        }
    }

    internal Task<StockPostgres> GetAsync(int major) =>
        _servers.GetOrAdd(major, key => new(() => SharedSetup.RunAsync(() => StartAsync(key)))).Value;

    private static async Task<StockPostgres> StartAsync(int major)
    {
        string bin = await PostgresBinaries.EnsureAsync(major);
        var server = new StockPostgres((PgVersion)major, bin, ScratchFolder.Create("redoubt-events-"));
        await server.InitDbAsync(checksums: false, default);
        await server.StartAsync(Settings, default);
        return server;
    }
}
