using System.Globalization;
using System.Text.Json;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests;

/// <summary>The commands as a person runs them, each a process of its own, and clients of what they start.</summary>
internal static class Commands
{
    public static Task<ToolResult> RunAsync(params string[] arguments) => Tool.RunAsync(
        RepositoryLayout.DotnetHost, [RepositoryLayout.Service("Redoubt.Cli") + ".dll", .. arguments], environment: Variables());

    /// <summary>What the launcher gives a command, and more. Without its delay, a short command spends a third of its CPU on recompiling.</summary>
    public static Dictionary<string, string> Variables(params (string Name, string Value)[] more) => new(more.ToDictionary())
    {
        ["REDOUBT_HOME"] = RepositoryLayout.Home, ["REDOUBT_ROOT"] = RepositoryLayout.Root, ["DOTNET_TC_CallCountingDelayMs"] = "7D0",
    };

    /// <summary>A value for <c>--port</c> that no other test has.</summary>
    public static string FreePort() => $"{FreePorts.Take(1)[0]}";

    public static async Task<string> SucceedAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, string.Create(CultureInfo.InvariantCulture, $"{string.Join(' ', arguments)}: {run.ExitCode} {run.Error} {run.Output}"));
        return run.Output;
    }

    public static async Task<JsonElement> JsonAsync(params string[] arguments) => JsonDocument.Parse(await SucceedAsync(arguments)).RootElement;

    /// <summary>What <c>status</c> would print for the running cluster in a folder, without the cost of a process.</summary>
    public static Task<ClusterStatus> ClusterStatusAsync(string dir) => ControlClient.StatusAsync(new ClusterPaths(dir), CancellationToken.None);

    /// <summary>Asks the supervisor for what <c>drill</c> would, without the cost of a process.</summary>
    public static Task DrillAsync(string dir, string kind, string target) =>
        ControlClient.AskAsync(new ClusterPaths(dir), Request(kind, target), CancellationToken.None);

    /// <summary>The supervisor's request for a command or a drill, as people type it.</summary>
    internal static ControlRequest Request(string command, string? target, long amount = 0) => command switch
    {
        "failover" or "switchover" => new ControlRequest.Failover(target, IsPlanned: command == "switchover"),
        "replica add" => new ControlRequest.AddReplica(target),
        "replica remove" => new ControlRequest.RemoveReplica(target!),
        "replace" => new ControlRequest.Replace(target!),
        "sleep" => new ControlRequest.Sleep(),
        "wake" => new ControlRequest.Wake(),
        _ => new ControlRequest.Drill(command, target!, amount),
    };

    /// <summary>Stops those of the clusters in these folders that run, without the cost of a process.</summary>
    public static Task StopAsync(params string[] dirs) => Task.WhenAll(dirs.Select(async dir =>
    {
        var paths = new ClusterPaths(dir);
        if (await ControlClient.TryAskAsync(paths, new ControlRequest.Status(), default) is { Status.SupervisorPid: { } pid })
        {
            await ControlClient.TryAskAsync(paths, new ControlRequest.Down(), default);
            await Wait.UntilAsync($"the supervisor of {dir} to end", () => !ProcessTree.IsAlive(pid));
        }
    }));

    /// <summary>Waits until the restored cluster in a folder has copied all pages.</summary>
    public static Task HydratedAsync(string dir) =>
        Wait.UntilAsync("all pages to be copied", () => ClusterSpec.Load(new ClusterPaths(dir).Spec)!.RestoredFrom is null);

    /// <summary>Where the primary of the cluster in a folder answers.</summary>
    public static async Task<string> UriAsync(string dir) => (await ClusterStatusAsync(dir)).Endpoints!.Primary!;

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

    /// <summary>A connection, as soon as the server takes one.</summary>
    public static async Task<NpgsqlConnection> OpenWhenReadyAsync(string uri)
    {
        return (await Wait.ForAsync($"{uri} to take connections", TryAsync, connection => connection is not null))!;

        async Task<NpgsqlConnection?> TryAsync()
        {
            try
            {
                return await OpenAsync(uri);
            }
            catch (NpgsqlException)
            {
                return null;
            }
        }
    }

    public static string ConnectionString(string uri) =>
        $"Host={new Uri(uri).Host};Port={new Uri(uri).Port};Username=postgres;Database=postgres;Pooling=false;Timeout=600;Command Timeout=600"
        + (new Uri(uri).UserInfo.Split(':') is [_, var password] ? $";Password={password}" : "");

    /// <summary>Runs statements; the result is the first one's value.</summary>
    public static async Task<object?> ExecuteAsync(string uri, string sql)
    {
        await using var connection = await OpenAsync(uri);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
