using System.Globalization;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests;

/// <summary>A stock PostgreSQL beside the cluster, on TCP, in a folder of its own that goes with it.</summary>
internal sealed class StockServer : IAsyncDisposable
{
    private static readonly Lazy<Task<string>> Template = new(() => SharedSetup.RunAsync(MakeTemplateAsync));

    private readonly string _folder;

    private StockServer(string folder, StockPostgres postgres)
    {
        _folder = folder;
        Postgres = postgres;
    }

    public StockPostgres Postgres { get; }

    /// <summary>A connection string for PostgreSQL itself, as it stands in CREATE SUBSCRIPTION.</summary>
    public string ConnectionInfo => $"host=127.0.0.1 port={Postgres.Port} user=postgres dbname=postgres";

    /// <summary>One without a data directory yet.</summary>
    public static async Task<StockServer> MakeAsync()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-stock-").FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_101_101);
        var postgres = new StockPostgres(PgVersion.Pg17, await PostgresBinaries.EnsureAsync(17), Path.Combine(folder, "pg")) { TcpPort = FreePorts.Take(1)[0] };
        return new StockServer(folder, postgres);
    }

    /// <summary>A fresh one that decodes its log.</summary>
    public static async Task<StockServer> StartAsync()
    {
        var server = await MakeAsync();
        SharedFolders.Copy(await Template.Value, server.Postgres.DataFolder);
        await server.Postgres.StartAsync(
            new Dictionary<string, string>
            {
                ["wal_level"] = "logical", ["fsync"] = "off", ["wal_retrieve_retry_interval"] = "200", ["logical_decoding_work_mem"] = "64", ["max_prepared_transactions"] = "20",
            },
            default);
        return server;
    }

    public Task ExecuteAsync(string sql) => Postgres.ExecuteAsync(sql, default);

    public async Task<long> CountAsync(string sql) => long.Parse((await Postgres.ScalarAsync(sql, default))!, CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        await Postgres.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>A data directory as initdb leaves it.</summary>
    private static async Task<string> MakeTemplateAsync()
    {
        await using var server = await MakeAsync();
        await server.Postgres.InitDbAsync(checksums: true, default);
        string template = Path.Combine(SharedFolders.Create(), "data");
        Directory.Move(server.Postgres.DataFolder, template);
        return template;
    }
}
