using System.Diagnostics;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Processes;

namespace Redoubt.Compute.Tests;

/// <summary>An agent process and its PostgreSQL.</summary>
internal sealed class RealAgent(Process process, string folder, int httpPort, int port)
{
    private static readonly HttpClient Http = new() { Timeout = Timeout.InfiniteTimeSpan };

    public string Folder => folder;

    public int HttpPort => httpPort;

    public Process Process => process;

    /// <summary>Its timeouts outlast the shared wait. They end a test that hangs in a connection of its own.</summary>
    public string ConnectionString => $"Host=127.0.0.1;Port={port};Username=postgres;Database=postgres;Pooling=false;Timeout=600;Command Timeout=600";

    /// <summary>What the agent and its PostgreSQL have said so far.</summary>
    public string Log
    {
        get
        {
            using var log = new StreamReader(new FileStream(folder + ".log", FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return log.ReadToEnd();
        }
    }

    /// <summary>A first column's value, asked for by somebody with a password.</summary>
    public Task<string> AskAsync(string sql, string user, string password = "", string database = "template1") => RunAsync(
        sql,
        new NpgsqlConnectionStringBuilder(ConnectionString) { Username = user, Password = password, Database = database, Options = "-c default_transaction_read_only=off" }.ConnectionString,
        command => command.ExecuteScalarAsync(TestContext.Current.CancellationToken));

    /// <summary>Waits until the status is as wanted.</summary>
    public async Task<JsonElement> WhenAsync(string what, Func<JsonElement, bool> condition)
    {
        JsonElement? last = null;
        await Wait.ForAsync(
            what,
            async () => last = await UnlessClosedAsync(StatusAsync()),
            status => status is { } known && condition(known),
            status => status?.GetProperty("state").GetString(),
            describe: () => Task.FromResult($"{last?.GetRawText() ?? "no answer"}\n{LastOfLog()}"));
        return last!.Value;
    }

    /// <summary>Waits until the log matches: a line arrives some time after what it tells of.</summary>
    public Task WhenLoggedAsync(string pattern) => Wait.UntilAsync($"'{pattern}' in the log", () => Regex.IsMatch(Log, pattern), describe: DescribeAsync);

    public Task WhenReadyAsync() => Wait.UntilAsync(
        "the agent to be ready",
        async () => process.HasExited
            ? throw new InvalidOperationException($"the agent ended with status {process.ExitCode}\n{LastOfLog()}")
            : await UnlessClosedAsync(IsReadyAsync()) == true,
        describe: DescribeAsync);

    /// <summary>Waits until the process has ended and its log is complete, and returns the exit status.</summary>
    public async Task<int> WhenEndedAsync()
    {
        await Wait.ForAsync("the agent's end", process.WaitForExitAsync(), describe: DescribeAsync);
        return process.ExitCode;
    }

    /// <summary>Null while the agent does not listen.</summary>
    private static async Task<T?> UnlessClosedAsync<T>(Task<T> request)
        where T : struct
    {
        try
        {
            return await request;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task<bool> IsReadyAsync()
    {
        using var answer = await Http.GetAsync($"http://127.0.0.1:{httpPort}/readyz", TestContext.Current.CancellationToken);
        return answer.StatusCode == HttpStatusCode.OK;
    }

    private Task<string> GetAsync(string path) =>
        Wait.ForAsync(path, Http.GetStringAsync($"http://127.0.0.1:{httpPort}{path}", TestContext.Current.CancellationToken), describe: DescribeAsync);

    private Task<string> DescribeAsync() => Task.FromResult(LastOfLog());

    private string LastOfLog() => string.Join('\n', Log.Split('\n').TakeLast(25));

    public async Task<JsonElement> StatusAsync()
    {
        using var document = JsonDocument.Parse(await GetAsync("/status"));
        return document.RootElement.Clone();
    }

    public Task<string> MetricsAsync() => GetAsync("/metrics");

    public Task ExecuteAsync(string sql) =>
        WithLogAsync(RunAsync(sql, ConnectionString, async command => await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)));

    public Task<string> QueryAsync(string sql) =>
        WithLogAsync(RunAsync(sql, ConnectionString, command => command.ExecuteScalarAsync(TestContext.Current.CancellationToken)));

    private Task<string> RunAsync(string sql, string connectionString, Func<NpgsqlCommand, Task<object?>> execute)
    {
        return Wait.ForAsync($"the answer to {string.Concat(sql.Take(200))}", InSessionAsync(), TimeSpan.FromMinutes(2), DescribeAsync);

        async Task<string> InSessionAsync()
        {
            await using var connection = new NpgsqlConnection(connectionString);
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            await using var command = new NpgsqlCommand(sql, connection);
            return Convert.ToString(await execute(command), System.Globalization.CultureInfo.InvariantCulture)!;
        }
    }

    /// <summary>A failure tells what the agent and its PostgreSQL said last.</summary>
    private async Task<string> WithLogAsync(Task<string> statement)
    {
        try
        {
            return await statement;
        }
        catch (NpgsqlException e)
        {
            throw new NpgsqlException($"{e.Message}\n{LastOfLog()}", e);
        }
    }

    /// <summary>Kills the agent; its PostgreSQL dies with it.</summary>
    public void Kill()
    {
        if (!process.HasExited)
        {
            process.Kill();

            // With a limit it waits for the process alone: without, for the end of its output too, which PostgreSQL's processes hold while they die.
            Wait.Until("the agent's end", () => process.WaitForExit(100));
        }
    }

    /// <summary>Kills the agent and takes its disk away, once PostgreSQL's processes cannot make files there any more.</summary>
    public void KillAndWipe()
    {
        Kill();
        ProcessTree.WaitUntilGone(ProcessTree.BeginKillIn(folder));
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>SIGTERM, and the exit status.</summary>
    public Task<int> StopAsync()
    {
        ProcessTree.Signal(process.Id, ProcessTree.Terminate);
        return WhenEndedAsync();
    }
}
