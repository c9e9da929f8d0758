using k8s.Models;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt bench</c>.</summary>
internal sealed class BenchVerb : Verb
{
    private const string Remedy = "install it: apt-get install postgresql, or brew install libpq";
    private static readonly TimeSpan CleanupLimit = TimeSpan.FromMinutes(1);

    public override string Name => "bench";

    public override string Summary => "Run pgbench on this machine against the primary.";

    public override string Details => """
        Runs as the superuser in a database of its own (scale 10), which is dropped afterwards: 8 clients for 30 seconds, unless
        ARGS, which are pgbench's, say otherwise. --timeout limits the setup, not the run.
        """;

    public override IReadOnlyList<string> Examples => ["bench shop -- -c 16 -T 60 --select-only"];

    public override bool PassesArguments => true;

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Has(Options.Replica))
        {
            throw new PluginException("bench creates a database, which a replica cannot; leave out --replica.");
        }

        string name = (await invocation.ClusterAsync()).Name();
        string psql = ChildProcess.Locate("psql", Remedy);
        string pgbench = ChildProcess.Locate("pgbench", Remedy);
        var deadline = invocation.Deadline;
        var api = await invocation.ApiAsync();
        using var tunnel = await DatabaseTunnel.OpenAsync(api, invocation.Kubectl, $"{name}-superuser", $"{name}-rw", deadline);
        string database = $"redoubt_bench_{Guid.NewGuid():N}";
        var created = await ChildProcess.CaptureAsync(
            tunnel.Client(psql, ["-qX", "-c", $"CREATE DATABASE {database}"]), $"CREATE DATABASE {database}", deadline);
        if (created.ExitCode != 0)
        {
            await Console.Error.WriteAsync(created.Errors);
            return created.ExitCode;
        }

        try
        {
            var loaded = await ChildProcess.CaptureAsync(
                tunnel.Client(pgbench, ["--initialize", "--quiet", "--scale=10"], database), "pgbench --initialize", deadline);
            Console.WriteLine(loaded.ExitCode == 0 ? loaded.LastError : throw new PluginException(loaded.LastError, loaded.ExitCode));
            string[] arguments = ["--client=8", "--jobs=2", "--time=30", "--progress=5", .. invocation.Passed];
            return await ChildProcess.RunAsync(tunnel.Client(pgbench, arguments, database), invocation.Signals);
        }
        finally
        {
            using var cleanup = new Deadline(CleanupLimit, CancellationToken.None);
            string drop = $"DROP DATABASE {database} WITH (FORCE)";
            var dropped = await ChildProcess.CaptureAsync(tunnel.Client(psql, ["-qX", "-c", drop], "postgres"), drop, cleanup);
            if (dropped.ExitCode != 0)
            {
                await Console.Error.WriteLineAsync($"The database is left behind ({dropped.LastError}); as the superuser, run {drop}");
            }
        }
    }
}
