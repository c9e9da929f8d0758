using System.Text.Json;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>A cluster of PostgreSQL 17 that the commands upgrade. It has a table <c>marks</c>.</summary>
internal sealed class UpgradingCluster : IAsyncDisposable
{
    public const string Name = "source";

    public CommandClusters Clusters { get; } = new();

    public ClusterPaths Paths => new(Clusters.Dir(Name));

    public ClusterSpec Spec => ClusterSpec.Load(Paths.Spec)!;

    /// <summary>Starts it with these options of <c>up</c>.</summary>
    public async Task UpAsync(int copies, int groups, params string[] options)
    {
        _ = await PostgresBinaries.EnsureAsync(18);
        await ClusterTemplate.PlaceAsync(Paths.Folder, Name, copies, groups);
        await OnAsync(["up", "--port", FreePort(), "--detach", .. options]);
        await SqlAsync("CREATE TABLE marks (id serial PRIMARY KEY, mark text)");
    }

    public Task<string> OnAsync(params string[] arguments) => Clusters.OnAsync(Name, arguments);

    public Task<ToolResult> TryAsync(params string[] arguments) => RunAsync([.. arguments, "--dir", Paths.Folder]);

    /// <summary>Runs <c>upgrade --postgres 18 -o json</c>, which must end with that status.</summary>
    public async Task<UpgradeResult> UpgradeAsync(int exitCode, params string[] options)
    {
        var run = await TryAsync(["upgrade", "--postgres", "18", "-o", "json", .. options]);
        Assert.True(run.ExitCode == exitCode, $"{run.ExitCode} {run.Error} {run.Output}");
        return JsonSerializer.Deserialize(run.Output, ControlJson.Line.UpgradeResult)!;
    }

    public Task<ClusterStatus> StatusAsync() => Clusters.StatusAsync(Name);

    public Task<string?> SqlAsync(string sql) => Clusters.SqlAsync(Name, sql);

    /// <summary>Commits a mark; the result is a time just after it.</summary>
    public async Task<string> MarkAsync(string mark)
    {
        await SqlAsync($"INSERT INTO marks (mark) VALUES ('{mark}')");
        return (await SqlAsync("SELECT clock_timestamp()::text"))!;
    }

    /// <summary>The major version and the marks, such as <c>17 a b</c>.</summary>
    public Task<string?> StateAsync(string cluster = Name) => Clusters.SqlAsync(
        cluster, "SELECT concat_ws(' ', current_setting('server_version_num')::int / 10000, string_agg(mark, ' ' ORDER BY id)) FROM marks");

    /// <summary>Waits until no earlier volume's storage runs any more.</summary>
    public Task SettledAsync() => Wait.ForAsync(
        "the earlier volumes to be copied and archived", StatusAsync, status => status.Upgrade is null or { To: null, Processes: [] },
        status => status.Message);

    /// <summary>Waits until nothing is left of the attempts that were given up.</summary>
    public async Task SweptAsync()
    {
        int volumes = (Spec.Kept?.Select(kept => kept.VolumeFolder) ?? []).Append(Spec.VolumeFolder).Count(folder => folder is not null);
        await Wait.UntilAsync("the sweep", () => !Directory.Exists(Paths.Upgrade)
            && (Directory.Exists(Paths.Volumes) ? Directory.GetDirectories(Paths.Volumes).Length : 0) == volumes);
        using var snapshots = await SnapshotClient.OpenAsync(Paths, default);
        Assert.DoesNotContain(
            await snapshots.ListAsync(default), snapshot => snapshot.Name.StartsWith("before-", StringComparison.Ordinal));
        var copies = (await StatusAsync()).Processes.Where(p => p.Endpoint is not null).Select(p => (p.Name, p.Endpoint!));
        using var storage = LocalStorage.Open(() => copies, Paths.Identity(Spec));
        var listed = await storage.ListBranchesAsync($"{Spec.Volume}", [], default);
        Assert.DoesNotContain(listed.Branches, branch => branch.Owner == BranchRecord.UpgradeOwner);
    }

    public ValueTask DisposeAsync() => Clusters.DisposeAsync();
}
