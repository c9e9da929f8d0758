using System.Collections.Concurrent;
using System.Diagnostics;

namespace Redoubt.Cluster.Tests;

/// <summary>An application in Java that knows both ports of a cluster, and nothing else of it.</summary>
public sealed class JdbcTests
{
    private const string Driver = "/usr/share/java/postgresql.jar";
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(15);

    [Fact]
    public async Task A_java_application_goes_on_through_a_failover_and_loses_nothing()
    {
        Assert.SkipUnless(File.Exists(Driver) && File.Exists("/usr/bin/javac"), "the JDK or its PostgreSQL driver is missing; install default-jdk-headless and libpostgresql-jdbc-java");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE numbers (n int PRIMARY KEY)");
        var endpoints = (await cluster.StatusAsync()).Endpoints!;
        var start = new ProcessStartInfo("java") { RedirectStandardInput = true, RedirectStandardOutput = true, WorkingDirectory = AppContext.BaseDirectory };
        foreach (string argument in (string[])["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", Driver, "Clients/Application.java", Url("primary"), Url("preferSecondary")])
        {
            start.ArgumentList.Add(argument);
        }

        using var application = Process.Start(start)!;
        var said = new ConcurrentQueue<string>();
        application.OutputDataReceived += (_, line) => said.Enqueue(line.Data ?? "");
        application.BeginOutputReadLine();
        try
        {
            await TestCluster.UntilAsync(() => Task.FromResult(said.Contains("replica")), "the application to write, and to read on the replica");
            await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
            int before = Committed().Max();
            await Wait.UntilAsync("the application to go on", () => Committed().Max() > before + 100, patience: Pause);
        }
        finally
        {
            application.StandardInput.Write('.');
            application.StandardInput.Close();
            await application.WaitForExitAsync(TestContext.Current.CancellationToken);
        }

        Assert.Contains(said, line => line.StartsWith("again", StringComparison.Ordinal)); // it noticed
        int all = Committed().Max();
        Assert.Equal(all, await cluster.QueryAsync<long>($"SELECT count(*) FROM numbers WHERE n <= {all}"));

        string Url(string target) =>
            $"jdbc:postgresql://{Address(endpoints.Ro!)},{Address(endpoints.Rw!)}/postgres?user=postgres&targetServerType={target}&hostRecheckSeconds=1&connectTimeout=2";

        IEnumerable<int> Committed() => said.Where(l => l.StartsWith("committed ", StringComparison.Ordinal)).Select(l => int.Parse(l[10..], null));
    }

    private static string Address(string uri) => new Uri(uri).Authority;
}
