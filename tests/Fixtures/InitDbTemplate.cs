using System.Collections.Concurrent;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Shared;

/// <summary>Runs initdb once for each major version in a test run. Tests copy the result.</summary>
internal static class InitDbTemplate
{
    private static readonly ConcurrentDictionary<int, Lazy<Task<string>>> Made = new();

    /// <summary>The data directory that <see cref="StockPostgres.InitDbAsync"/> makes, without checksums. Nobody may change it.</summary>
    public static Task<string> GetAsync(int major) =>
        Made.GetOrAdd(major, _ => new(() => SharedSetup.RunAsync(() => MakeAsync(major)))).Value;

    private static async Task<string> MakeAsync(int major)
    {
        string bin = await PostgresBinaries.EnsureAsync(major), folder = ScratchFolder.Create("redoubt-template-");
        SharedFolders.DeleteAtEnd(folder);
        await using var server = new StockPostgres((PgVersion)major, bin, folder);
        await server.InitDbAsync(checksums: false, default);
        return server.DataFolder;
    }
}
