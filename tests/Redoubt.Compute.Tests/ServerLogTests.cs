using System.Diagnostics;
using System.Text.Json;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Protocol;
using Redoubt.Processes;

namespace Redoubt.Compute.Tests;

/// <summary>What the agent's process writes when logs are JSON, with a real PostgreSQL: one object a line, whoever says it.</summary>
public class ServerLogTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Full]
    public async Task Every_line_is_one_JSON_object_and_statements_are_whole()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string> { ["REDOUBT_LOG_FORMAT"] = "json" });
        string[] statements =
        [
            .. Enumerable.Range(0, 8).Select(i => $"select 'zeile {i}: ü',\n\t{i} / 0 -- {new string((char)('a' + i), 100_000)}\n from\n\n  generate_series(1, 2)"),
        ];
        await Parallel.ForEachAsync(statements, Cancel, async (statement, _) => await Assert.ThrowsAsync<NpgsqlException>(() => agent.QueryAsync(statement)));
        await agent.QueryAsync("do $$\nbegin\n  raise warning E'first\\nsecond';\nend $$");
        await agent.QueryAsync("copy (select 1) to program 'cat >/dev/null; echo by a program >&2'");
        int first = (await agent.StatusAsync()).GetProperty("postgresPid").GetInt32();
        using (var kill = Process.Start("kill", ["-KILL", await agent.QueryAsync("select pid from pg_stat_activity where backend_type = 'checkpointer'")]))
        {
            await kill.WaitForExitAsync(Cancel);
        }

        await agent.WhenAsync("its last words", s => s.GetProperty("lastWords").GetString()!.Contains("LOG: checkpointer process (PID ", StringComparison.Ordinal));
        await agent.WhenAsync("another PostgreSQL", s => s.GetProperty("postgresPid").GetInt32() is > 0 and var pid && pid != first);
        await agent.WhenReadyAsync();
        Assert.Equal(0, await agent.StopAsync());

        var entries = Objects(agent.Log);
        var server = entries.Where(e => e.GetProperty("Category").GetString() == "PostgreSQL").ToList();
        var told = server.Where(e => e.GetProperty("State").TryGetProperty("statement", out var s)).Select(e => e.GetProperty("State")).ToList();
        Assert.All(statements, s => Assert.Contains(told, t => t.GetProperty("statement").GetString() == s && t.GetProperty("state_code").GetString() == "22012"));
        Assert.Contains(server, e => e.GetProperty("LogLevel").GetString() == "Warning" && e.GetProperty("Message").GetString() == "first\nsecond");
        Assert.Contains(server, e => e.GetProperty("Message").GetString() == "by a program");
        Assert.Contains(server, e => e.GetProperty("Message").GetString() == "database system is shut down");
        Assert.Contains(entries, e => e.GetProperty("Category").GetString() == "Redoubt.Compute");
        Assert.Equal(2, server.Count(e => e.GetProperty("Message").GetString() == "database system is ready to accept connections"));
    }

    [Fact, Full]
    public async Task People_read_PostgreSQLs_own_lines()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await Assert.ThrowsAsync<NpgsqlException>(() => agent.QueryAsync("select 1 /\n 0"));
        Assert.Equal("stderr", await agent.QueryAsync("show log_destination"));
        Assert.Equal(0, await agent.StopAsync());
        Assert.Contains(" ERROR:  division by zero\n", agent.Log, StringComparison.Ordinal);
        Assert.Contains(" STATEMENT:  select 1 /\n\t 0\n", agent.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void A_process_that_ends_before_it_has_a_log_says_so_in_its_format()
    {
        string line = ClosingWords.Format("redoubt-compute", "REDOUBT_PORT is not set;\ngive one.", "json", DateTimeOffset.UnixEpoch);
        Assert.Equal("REDOUBT_PORT is not set;\ngive one.", Assert.Single(Objects(line)).GetProperty("Message").GetString());
        Assert.Equal("no", ClosingWords.Format("redoubt-compute", "no", null, DateTimeOffset.UnixEpoch));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"message\":\"cut off")]
    [InlineData("{\"message\":\"one\"} {}")]
    [InlineData("[1]")]
    public void What_is_no_message_is_not_taken_for_one(string line) => Assert.ThrowsAny<JsonException>(() => ServerMessage.Parse(System.Text.Encoding.UTF8.GetBytes(line)));

    private static List<JsonElement> Objects(string log) =>
        [.. log.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(l) is null ? default : JsonDocument.Parse(l).RootElement)];
}
