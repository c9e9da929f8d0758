using Npgsql;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Access;

/// <summary>Commands with a user's defaults. All other tests run with <c>REDOUBT_AUTH=trust</c>.</summary>
internal sealed class DefaultClusters : IAsyncDisposable
{
    public CommandClusters Clusters { get; } = new();

    /// <summary>Variables of every command.</summary>
    public Dictionary<string, string> Variables { get; } = Commands.Variables((LocalAuth.Variable, ""));

    /// <summary>Runs statements at a URI as it is printed; the result is the first one's value as text.</summary>
    public static async Task<string?> SqlAsync(string uri, string sql, Action<NpgsqlConnectionStringBuilder>? change = null) =>
        await Branches.BranchCluster.SqlAsync(uri, sql, change);

    /// <summary>Asserts that a URI logs in, and only with its password.</summary>
    public static async Task NeedsPasswordAsync(string uri)
    {
        Assert.Equal("1", await SqlAsync(uri, "SELECT 1"));
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, "SELECT 1", server => server.Password = "wrong"));
        Assert.Equal(PostgresErrorCodes.InvalidPassword, refusal.SqlState);
    }

    /// <summary>The options that name the cluster go before a <c>--</c>.</summary>
    public Task<ToolResult> TryAsync(string name, params string[] arguments) => Tool.RunAsync(
        RepositoryLayout.DotnetHost,
        [
            RepositoryLayout.Service("Redoubt.Cli") + ".dll", .. arguments.TakeWhile(word => word != "--"),
            "--name", name, "--dir", Clusters.Dir(name), .. arguments.SkipWhile(word => word != "--"),
        ],
        environment: Variables);

    /// <summary>Runs a command that must succeed; the result is its output, trimmed.</summary>
    public async Task<string> OnAsync(string name, params string[] arguments)
    {
        var run = await TryAsync(name, arguments);
        Assert.True(run.ExitCode == 0, $"{string.Join(' ', arguments)}: {run.ExitCode} {run.Error} {run.Output}");
        return run.Output.Trim();
    }

    /// <summary>Starts a cluster of one copy; the result is the first URI that is printed.</summary>
    public async Task<string> UpAsync(string name, params string[] options) =>
        FirstUri(await OnAsync(name, ["up", "--copies", "1", "--port", Commands.FreePort(), "--detach", .. options]));

    public static string FirstUri(string output) =>
        output.Split(' ', '\n').First(word => word.StartsWith("postgresql://", StringComparison.Ordinal));

    /// <summary>Writes a file beside the clusters; the result is its path.</summary>
    public string Write(string file, string text)
    {
        File.WriteAllText(Clusters.Dir(file), text);
        return Clusters.Dir(file);
    }

    public string Manifest(string name, string spec, string secrets = "") => Write(
        name + ".yaml",
        $"{{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {{name: {name}}}, spec: {spec}}}\n{secrets}");

    public ValueTask DisposeAsync() => Clusters.DisposeAsync();
}
