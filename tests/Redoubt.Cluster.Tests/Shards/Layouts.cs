using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Shards;

/// <summary>Changes and observes the page layout of the cluster in a folder.</summary>
internal static class Layouts
{
    /// <summary>Many stripes of both shards, which do not compress away.</summary>
    public const string CreateTable = "CREATE TABLE wide AS SELECT i, md5(i::text) a, md5((-i)::text) b FROM generate_series(1, 100000) i";

    /// <summary>The rows of that table that are right.</summary>
    public const string CountRows = "SELECT count(*) FROM wide WHERE a = md5(i::text) AND b = md5((-i)::text)";

    public const long Rows = 100_000;

    /// <summary>Puts a stopped cluster of six copies there, whose short log makes a new disk copy pages.</summary>
    public static async Task PlaceAsync(string dir, Func<ClusterSpec, ClusterSpec>? change = null)
    {
        await ClusterTemplate.PlaceAsync(dir, Path.GetFileName(dir), copies: 6);
        string file = new ClusterPaths(dir).Spec;
        var spec = ClusterSpec.Load(file)! with
        {
            Settings = new Dictionary<string, int> { ["REDOUBT_LOG_FILE_MB"] = 1, ["REDOUBT_LOG_RETENTION_MB"] = 8 },
        };
        (change?.Invoke(spec) ?? spec).Save(file);
    }

    /// <summary>Asks for a layout, and returns before it is reached.</summary>
    public static Task AskAsync(string dir, int copies, int shards) =>
        SucceedAsync("up", "--dir", dir, "--detach", "--page-copies", $"{copies}", "--page-shards", $"{shards}");

    /// <summary>Waits until the cluster is ready, and each shard is on exactly as many copies as the layout says.</summary>
    public static async Task<ClusterStatus> ReachedAsync(string dir, int copies, int shards)
    {
        var status = await UntilAsync(dir, $"{copies} page copies in {shards} shards", s => s.Phase == ClusterPhases.Ready && (copies == 6
            ? s.PageLayout is null
            : s.PageLayout is { PageCopies: 3, CurrentHolders: 3, Change: null } layout && layout.PageShards == shards));
        Assert.Equal((copies, copies), (Holders(status, 0).Length, Holders(status, 1).Length));
        Assert.Equal(shards == 1, Holders(status, 0).SequenceEqual(Holders(status, 1)));
        Assert.Equal(3, Holders(status, 0).DistinctBy(holder => holder.Zone).Count());
        return status;
    }

    public static Task<ClusterStatus> UntilAsync(string dir, string what, Func<ClusterStatus, bool> condition) =>
        Wait.ForAsync(what, () => ClusterStatusAsync(dir), condition, s => (s.Phase, s.Message, s.PageLayout?.Message));

    public static ClusterStatus.Member[] Holders(ClusterStatus status, int shard) =>
        [.. status.Processes.Where(p => p.Segments is [{ Shards: { } shards }] && shards.Held.Contains(shard))];

    /// <summary>The sum of one series over all storage processes.</summary>
    public static async Task<double> SumAsync(string dir, string series)
    {
        using var http = new HttpClient();
        var storage = (await ClusterStatusAsync(dir)).Processes.Where(p => p.Role == ProcessRoles.Storage);
        return (await Task.WhenAll(storage.Select(p => http.GetStringAsync(p.Metrics))))
            .Sum(text => MetricsText.Parse(text).GetValueOrDefault(series));
    }

    /// <summary>Writes WAL until no copy could be rebuilt from the log alone.</summary>
    public static async Task TrimAsync(string dir)
    {
        string uri = await UriAsync(dir);
        await Wait.UntilAsync("every copy to trim its log", async () =>
        {
            await ExecuteAsync(uri, "SELECT pg_logical_emit_message(false, 'x', repeat('y', 1000000))");
            return Enumerable.Range(0, 6).All(copy => HasLogged(dir, $"storage-{copy}", "removed log up to"));
        });
    }

    public static bool HasLogged(string dir, string process, string text) => LogOf(dir, process).Contains(text, StringComparison.Ordinal);

    public static string LogOf(string dir, string process)
    {
        using var reader = new StreamReader(
            new FileStream(new ClusterPaths(dir).LogOf(process), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }

    /// <summary>Counts the right rows of the table, as soon as the server takes a connection.</summary>
    public static async Task AssertRowsAsync(string uri, long rows = Rows)
    {
        await using var connection = await OpenWhenReadyAsync(uri);
        await using var count = new Npgsql.NpgsqlCommand(CountRows, connection) { CommandTimeout = 0 };
        Assert.Equal(rows, await count.ExecuteScalarAsync());
    }
}
