using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;

namespace Redoubt.Compute.Tests.Caching;

/// <summary>Starts agents whose shared buffers hold little, and looks at their caches.</summary>
internal static class CacheProbe
{
    private const string Parameters = "shared_buffers = 1MB\nautovacuum = off\nallow_in_place_tablespaces = on\nwork_mem = 64kB\n";

    public static Task<RealAgent> StartSmallAsync(
        this RealVolume volume, string name, bool drops = false, bool isReplica = false, string parameters = "")
    {
        var variables = new Dictionary<string, string>
        {
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile($"{name}-parameters", Parameters + parameters),
            ["REDOUBT_TEST_DROP_PAGES"] = drops ? "1" : "0",
            ["REDOUBT_CACHE_WARMING"] = "0",
        };
        if (isReplica)
        {
            variables["REDOUBT_ROLE"] = "replica";
        }

        return volume.StartAgentAsync(name, variables);
    }

    public static async Task RunAsync(this RealAgent agent, params string[] statements)
    {
        foreach (string statement in statements)
        {
            await agent.ExecuteAsync(statement);
        }
    }

    public static async Task<long> CountAsync(this RealAgent agent, string metric) => long.Parse(
        Regex.Match(await agent.MetricsAsync(), $@"(?m)^redoubt_cache_{metric} (\d+)").Groups[1].Value, CultureInfo.InvariantCulture);

    public static async Task<string> FileOfAsync(this RealAgent agent, string relation) =>
        Path.Combine(agent.Folder, "pgdata", await agent.QueryAsync($"SELECT pg_relation_filepath('{relation}')"));

    /// <summary>Writes all dirty buffers, and empties shared buffers.</summary>
    public static Task FlushAsync(this RealAgent agent) => agent.RunAsync(
        "CREATE EXTENSION IF NOT EXISTS pg_buffercache", "CHECKPOINT", "SELECT count(pg_buffercache_evict(bufferid)) FROM pg_buffercache");

    public static void Flip(string path, long at)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] one = new byte[1];
        RandomAccess.Read(file, one, at);
        one[0] ^= 0x10;
        RandomAccess.Write(file, one, at);
    }

    public static async Task RunAsync(this NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
    }

    public static async Task CatchUpWithAsync(this RealAgent replica, RealAgent primary)
    {
        string end = await primary.QueryAsync("SELECT pg_current_wal_flush_lsn()::text");
        await Wait.UntilAsync("replay", async () => await replica.QueryAsync($"SELECT pg_last_wal_replay_lsn() >= '{end}'") == "True");
    }
}
