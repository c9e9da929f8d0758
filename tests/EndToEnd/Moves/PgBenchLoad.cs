using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using k8s;

namespace Redoubt.EndToEnd.Moves;

/// <summary>pgbench through a cluster's gateways. It is started again when it ends, as an application would connect again.</summary>
internal sealed class PgBenchLoad : IAsyncDisposable
{
    private readonly DirectoryInfo _logs = Directory.CreateTempSubdirectory("pgbench-");
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly Task _running;
    private volatile bool _isStopping;

    private PgBenchLoad(string address) => _running = RunAsync(address);

    /// <summary>The output of each run in which a query or a login has failed.</summary>
    public IReadOnlyList<string> Failures => [.. _failures];

    public static async Task<PgBenchLoad> StartAsync(Target target, Database database)
    {
        Assert.SkipWhen(Tool.OnPath("pgbench") is null, "pgbench is not installed: apt-get install postgresql");
        var secret = (await target.Client.ReadNamespacedSecretAsync($"{database.Name}-app", database.Namespace)).Data
            .ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetString(entry.Value));
        var (host, port) = (await target.ReachAsync(database.Namespace, $"{database.Name}-gateway"))!.Value;
        string address = $"host={host} port={port} user={secret["username"]} password={secret["password"]} dbname={secret["dbname"]} "
            + "connect_timeout=10";
        await (await database.ConnectPatientlyAsync(service: "gateway")).DisposeAsync();
        await Tool.RunAsync("pgbench", ["-iq", address]);
        return new PgBenchLoad(address);
    }

    /// <summary>Stops it, asserts that the database has every acknowledged commit, and prints the longest pauses.</summary>
    public async Task VerifyAsync(Database database)
    {
        _isStopping = true;
        await _running;

        // The fifth and sixth field of a line are the second and the microsecond at which its transaction has ended.
        var commits = _logs.GetFiles().SelectMany(log => File.ReadLines(log.FullName)).Select(line => line.Split(' '))
            .Select(f => TimeSpan.FromSeconds(Number(f[4]), microseconds: Number(f[5]))).Order().ToList();
        long stored = (long)(await database.SqlAsync("select count(*) from pgbench_history"))!;
        Assert.InRange(stored, commits.Count, commits.Count + _failures.Count);
        Assert.Equal(0L, await database.SqlAsync("select sum(abalance) - (select sum(delta) from pgbench_history) from pgbench_accounts"));
        var pauses = commits.Zip(commits.Skip(1), (earlier, later) => (Length: later - earlier, From: DateTime.UnixEpoch + earlier))
            .OrderDescending().Take(5).Select(pause => $"{pause.Length.TotalSeconds:0.0} s from {pause.From:HH:mm:ss.f}");
        Console.WriteLine($"{commits.Count} commits, {_failures.Count} failed runs, longest pauses {string.Join(", ", pauses)}");

        static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _running;
        _logs.Delete(recursive: true);
    }

    private async Task RunAsync(string address)
    {
        for (int run = 0; !_isStopping; run++)
        {
            try
            {
                await Tool.RunAsync("pgbench", ["-n", "-T5", "-R20", "--log", $"--log-prefix={_logs.FullName}/{run}", address]);
            }
            catch (InvalidOperationException e)
            {
                _failures.Enqueue(e.Message);
            }
        }
    }
}
