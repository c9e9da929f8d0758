using Redoubt.Local.Toolchain;
using Redoubt.Verify;

namespace Redoubt.Wal.Tests;

/// <summary>Stock servers as initdb leaves them.</summary>
internal static class InitialCluster
{
    /// <summary>A server in a folder, not started.</summary>
    public static async Task<StockPostgres> CreateAsync(PgVersion version, string folder)
    {
        string template = await InitDbTemplate.GetAsync((int)version);
        var server = new StockPostgres(version, await PostgresBinaries.EnsureAsync((int)version), folder);
        server.CopyDataFrom(template);
        return server;
    }
}
