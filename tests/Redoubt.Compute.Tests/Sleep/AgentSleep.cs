using System.Text.Json;
using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Compute.Tests.Sleep;

/// <summary>What tests of sleep do with a <see cref="RealAgent"/>.</summary>
internal static class AgentSleep
{
    public const int SigUsr1 = 10;
    public const int SigUsr2 = 12;
    public const int SigWinch = 28;

    public static void Signal(this RealAgent agent, int signal) => Assert.True(ProcessTree.Signal(agent.Process.Id, signal));

    public static string Text(this JsonElement status, string member) => status.TryGetProperty(member, out var value) ? $"{value}" : "";

    public static Task<JsonElement> WhenStateAsync(this RealAgent agent, string state) =>
        agent.WhenAsync(state, s => s.Text("state") == state);

    public static Task WhenKeptAwakeAsync(this RealAgent agent, string by) =>
        agent.WhenAsync(by, s => s.Text("keptAwakeBy").Contains(by, StringComparison.Ordinal));

    /// <summary>Repeats the request, which may lapse on a slow machine.</summary>
    public static Task<JsonElement> SleepAsync(this RealAgent agent) => agent.WhenAsync(
        "sleep", s => s.Text("state") == ProcessStates.Sleeping || !ProcessTree.Signal(agent.Process.Id, SigUsr2));

    public static Task<JsonElement> WakeAsync(this RealAgent agent)
    {
        agent.Signal(SigWinch);
        return agent.WhenStateAsync(ProcessStates.Ready);
    }

    /// <summary>Opens a direct session and runs a statement in it.</summary>
    public static async Task<NpgsqlConnection> SessionAsync(this RealAgent agent, string sql = "SELECT 1", string more = "")
    {
        var connection = new NpgsqlConnection($"{agent.ConnectionString};{more}");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        return connection;
    }
}
