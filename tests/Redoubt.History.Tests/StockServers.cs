using System.Collections.Concurrent;
using Redoubt.History.Servers;
using Redoubt.History.Tests;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres;
using Redoubt.Verify;
using Redoubt.Wal;

[assembly: AssemblyFixture(typeof(StockServers))]

namespace Redoubt.History.Tests;

/// <summary>
/// One stock PostgreSQL of each major version for all tests. A past state is a copy of a database's files, which has the same OIDs,
/// file numbers and tuple IDs, as a branch has. Roles belong to the server, so a test gives its own unique names.
/// </summary>
public sealed class StockServers : IAsyncDisposable
{
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["fsync"] = "off",
        ["autovacuum"] = "off",
        ["full_page_writes"] = "off",
        ["max_prepared_transactions"] = "10",
    };

    private readonly ConcurrentDictionary<int, Lazy<Task<StockPostgres>>> _servers = new();

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Values)
        {
            await (await server.Value).DisposeAsync();
        }
    }

    /// <summary>The state of a database that has no session.</summary>
    internal static Task<Database> CopyAsync(Database database) => CreateAsync(database, $"TEMPLATE {Quote.Name(database.Name)}");

    internal static Task DropAsync(Database database) =>
        (database with { Name = "postgres" }).RunAsync($"DROP DATABASE {Quote.Name(database.Name)} (FORCE)");

    /// <summary>A new database in which a script has run.</summary>
    internal async Task<Database> CreateAsync(string script, int major = 17, string options = "ENCODING 'UTF8'")
    {
        var server = await _servers.GetOrAdd(major, _ => new(() => SharedSetup.RunAsync(() => StartAsync(major)))).Value;
        var database = await CreateAsync(
            new Database(server.ConnectionString(), server.BinFolder, "postgres"), $"TEMPLATE template0 {options}");
        await database.RunAsync(script);
        return database;
    }

    private static async Task<Database> CreateAsync(Database beside, string options)
    {
        var database = beside with { Name = $"test_{Guid.NewGuid():N}" };
        await (beside with { Name = "postgres" }).RunAsync($"CREATE DATABASE {database.Name} {options} STRATEGY FILE_COPY");
        return database;
    }

    private static async Task<StockPostgres> StartAsync(int major)
    {
        string bin = await PostgresBinaries.EnsureAsync(major), folder = ScratchFolder.Create("redoubt-history-");
        SharedFolders.DeleteAtEnd(folder);
        var server = new StockPostgres((PgVersion)major, bin, folder);
        server.CopyDataFrom(await InitDbTemplate.GetAsync(major));
        await server.StartAsync(Settings, default);
        return server;
    }
}
