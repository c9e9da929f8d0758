using System.Text.Json;
using Npgsql;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>A cluster of PostgreSQL 17 with one copy, which the commands upgrade to 18.</summary>
internal sealed class ClusterToUpgrade : IAsyncDisposable
{
    private const string Name = "old";
    private readonly CommandClusters _clusters = new();

    public string Dir => _clusters.Dir(Name);

    /// <param name="parameters">A YAML flow mapping's contents.</param>
    /// <param name="groups">Protection groups.</param>
    public static async Task<ClusterToUpgrade> StartAsync(string parameters = "", int groups = 1)
    {
        var cluster = new ClusterToUpgrade();
        try
        {
            string manifest = cluster.Dir + ".yaml";
            await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, "
                + $"metadata: {{name: {Name}}}, spec: {{postgres: {{version: 17, parameters: {{{parameters}}}}}}}}}");
            await ClusterTemplate.PlaceAsync(cluster.Dir, Name, copies: 1, groups: groups);
            string[] shape = ["--copies", "1", "--groups", $"{groups}"];
            await cluster._clusters.OnAsync(Name, ["up", "-f", manifest, .. shape, "--port", FreePort(), "--detach"]);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>The messages of a result's findings of one kind.</summary>
    public static string Findings(UpgradeResult result, string kind) =>
        string.Join('\n', result.Findings.Where(finding => finding.Kind == kind).Select(finding => finding.Message));

    public static void AssertNeedsNoConsentOrRebuild(UpgradeResult result) =>
        Assert.DoesNotContain(result.Findings, finding => finding.Kind != UpgradeFindingKinds.Notice);

    public async Task<string> UriAsync(string database = "postgres") =>
        new UriBuilder(await Commands.UriAsync(Dir)) { Path = database }.ToString();

    /// <summary>Runs each statement in a session of its own; the result is the last one's value as text.</summary>
    public async Task<string?> SqlAsync(string database, params string[] statements)
    {
        string? value = null;
        foreach (string statement in statements)
        {
            await using var connection = new NpgsqlConnection($"{ConnectionString(await UriAsync())};Database={database}");
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(statement, connection);
            value = (await command.ExecuteScalarAsync())?.ToString();
        }

        return value;
    }

    /// <inheritdoc cref="CommandClusters.UntilAsync"/>
    public Task UntilAsync(string sql, string expected) => _clusters.UntilAsync(Name, sql, expected);

    /// <summary>The result of <c>upgrade --postgres 18</c>, which may have failed.</summary>
    public async Task<UpgradeResult> TryUpgradeAsync(params string[] options)
    {
        var run = await RunAsync(["upgrade", "--postgres", "18", .. options, "-o", "json", "--name", Name, "--dir", Dir]);
        Assert.True(run.Output.Length > 0, run.Error);
        var result = JsonSerializer.Deserialize<UpgradeResult>(run.Output, ClusterSpec.Json)!;
        Assert.Equal(result.Failure is null, run.ExitCode == 0);
        return result;
    }

    public async Task<UpgradeResult> UpgradeAsync(params string[] options)
    {
        var result = await TryUpgradeAsync(options);
        Assert.True(result.Failure is null, $"{result.Failure}\n{result.Output}");
        return result;
    }

    public Task<string> CommandAsync(params string[] arguments) => _clusters.OnAsync(Name, arguments);

    /// <summary>Replaces the primary with one that has an empty disk.</summary>
    public async Task WipeAsync()
    {
        await DrillAsync(Dir, "wipe", "compute");
        await UntilAsync("SELECT 1", "1");
    }

    /// <summary>Checks all tables and B-trees of a database, catalogs included.</summary>
    public async Task AmcheckAsync(string database)
    {
        string program = Path.Combine(await PostgresBinaries.EnsureAsync(18), "pg_amcheck");
        var check = await Tool.RunAsync(program, ["--heapallindexed", "--parent-check", await UriAsync(database)]);
        Assert.True(check is { ExitCode: 0, Error: "" }, check.Output + check.Error);
    }

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();
}
