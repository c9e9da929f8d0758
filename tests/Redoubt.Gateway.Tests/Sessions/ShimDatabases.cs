using Redoubt.Gateway.Tests.Harness;
using Redoubt.Local.Toolchain;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>A PostgreSQL with pgshim for each major version, started on first use. The tests of the collection run one at a time.</summary>
[CollectionDefinition(nameof(ShimDatabases))]
public sealed class ShimDatabases : IAsyncDisposable, ICollectionFixture<ShimDatabases>
{
    public const int MaxConnections = 20;

    private readonly Dictionary<int, TestDatabase> _databases = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var database in _databases.Values)
        {
            await database.DisposeAsync();
        }
    }

    internal async Task<TestDatabase> GetAsync(int major) =>
        _databases.GetValueOrDefault(major) ?? (_databases[major] = await SharedSetup.RunAsync(() => CreateAsync(major)));

    private static async Task<TestDatabase> CreateAsync(int major)
    {
        string shim = await PgShim.EnsureAsync(default);
        return await TestDatabase.CreateAsync(major, database =>
        {
            database.Server.ServerEnvironment["LD_PRELOAD"] = shim;
            database.Settings["max_connections"] = $"{MaxConnections}";
        }, hba: "host all trusted all trust");
    }
}
