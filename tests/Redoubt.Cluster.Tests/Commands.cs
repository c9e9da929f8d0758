using System.Globalization;
using System.Text.Json;
using Npgsql;
using Redoubt.Cli.Local;
using Redoubt.Cli.Toolchain;

namespace Redoubt.Cluster.Tests;

/// <summary>The commands as a person runs them, each a process of its own, and clients of what they start.</summary>
internal static class Commands
{
    public static Task<ToolResult> RunAsync(params string[] arguments) => Tool.RunAsync(
        RepositoryLayout.DotnetHost, [RepositoryLayout.Service("Redoubt.Cli") + ".dll", .. arguments],
        environment: new Dictionary<string, string> { ["REDOUBT_HOME"] = RepositoryLayout.Home, ["REDOUBT_ROOT"] = RepositoryLayout.Root });

    /// <summary>A value for <c>--port</c> that no other test has.</summary>
    public static string FreePort() => $"{FreePorts.Take(1)[0]}";

    public static async Task<string> SucceedAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, string.Create(CultureInfo.InvariantCulture, $"{string.Join(' ', arguments)}: {run.ExitCode} {run.Error} {run.Output}"));
        return run.Output;
    }

    public static async Task<JsonElement> JsonAsync(params string[] arguments) => JsonDocument.Parse(await SucceedAsync(arguments)).RootElement;

    /// <summary>Where the primary of the cluster in a folder answers.</summary>
    public static async Task<string> UriAsync(string dir) =>
        (await JsonAsync("status", "--dir", dir, "-o", "json")).GetProperty("endpoints").GetProperty("primary").GetString()!;

    /// <summary>A connection to it.</summary>
    public static async Task<NpgsqlConnection> OpenAsync(string uri)
    {
        var connection = new NpgsqlConnection(ConnectionString(uri));
        try
        {
            await connection.OpenAsync();
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public static string ConnectionString(string uri) =>
        $"Host={new Uri(uri).Host};Port={new Uri(uri).Port};Username=postgres;Database=postgres;Pooling=false;Timeout=60;Command Timeout=120";

    /// <summary>Runs statements; the result is the first one's value.</summary>
    public static async Task<object?> ExecuteAsync(string uri, string sql)
    {
        await using var connection = await OpenAsync(uri);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
