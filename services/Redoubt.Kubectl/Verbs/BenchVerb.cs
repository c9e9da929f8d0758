using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt bench</c>: runs pgbench in a temporary database, through a port-forward.</summary>
internal static class BenchVerb
{
    private const string Remedy = "install it: apt-get install postgresql, or brew install libpq";
    private static readonly TimeSpan CleanupLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    public static Listing Create()
    {
        var arguments = new Argument<string[]>("ARGS") { Description = "Arguments for pgbench, after --." };
        var verb = new Verb("bench", "Run pgbench on this machine against the primary.", "shop -- -c 16 -T 60 --select-only", arguments);
        verb.Explain(
            """
            Runs as the superuser in a database of its own (scale 10), which is dropped afterwards: 8 clients for 30 seconds, unless
            ARGS say otherwise. --timeout limits the setup, not the run.
            """,
            timeout: "30m");
        return new Listing(Listing.Tools, "Run pgbench", verb.Runs<KubernetesCall>(call => RunAsync(call, call.Value(arguments) ?? [])));
    }

    private static async Task<int> RunAsync(KubernetesCall call, string[] passed)
    {
        var cluster = await call.ClusterAsync();
        string psql = ChildProcess.Locate("psql", Remedy);
        string pgbench = ChildProcess.Locate("pgbench", Remedy);
        var deadline = call.Deadline;
        var api = await call.ApiAsync();
        using var tunnel = await DatabaseTunnel.OpenAsync(
            api, call.Kubectl, cluster, cluster.SuperuserSecret(), cluster.WriteService(), deadline);
        string database = $"redoubt_bench_{Guid.NewGuid():N}";
        string[] create = ["-qX", "-c", $"CREATE DATABASE {database}"];

        // The connection is tested first, because nothing needs cleaning up if it fails. After any later failure the database may exist.
        var connected = await ChildProcess.CaptureAsync(tunnel.Client(psql, ["-qXw", "-c", ""]), "a connection", deadline);
        if (connected.ExitCode != 0)
        {
            await Console.Error.WriteAsync(connected.Errors);
            return connected.ExitCode;
        }

        try
        {
            var creation = tunnel.Client(psql, create);
            creation.Environment["PGAPPNAME"] = database;
            var created = await ChildProcess.CaptureAsync(creation, create[^1], deadline);
            if (created.ExitCode != 0)
            {
                await Console.Error.WriteAsync(created.Errors);
                return created.ExitCode;
            }

            var loaded = await ChildProcess.CaptureAsync(
                tunnel.Client(pgbench, ["--initialize", "--quiet", "--scale=10"], database), "pgbench --initialize", deadline);
            if (loaded.ExitCode != 0)
            {
                throw new CliException(loaded.LastError, loaded.ExitCode);
            }

            Console.WriteLine(loaded.LastError);
            string[] arguments = ["--client=8", "--jobs=2", "--time=30", "--progress=5", .. passed];
            return await ChildProcess.RunAsync(tunnel.Client(pgbench, arguments, database), call.Signals);
        }
        finally
        {
            if (await DropAsync(tunnel, psql, database) is { } error)
            {
                await Console.Error.WriteLineAsync(
                    $"The database may be left behind ({error}); as the superuser, run DROP DATABASE IF EXISTS {database} WITH (FORCE)");
            }
        }
    }

    /// <summary>Drops the database. Retries use a new port-forward, because the old one ends with its pod, as in a failover.</summary>
    /// <returns>The last error; null when the database is gone.</returns>
    private static async Task<string?> DropAsync(DatabaseTunnel tunnel, string psql, string database)
    {
        // The creating session is terminated first. CREATE DATABASE continues after its client is killed, and would commit after the DROP.
        string end = $"SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE application_name = '{database}'";
        string drop = $"DROP DATABASE IF EXISTS {database} WITH (FORCE)";
        string[] arguments = ["-qXw", "-v", "ON_ERROR_STOP=1", "-c", end, "-c", drop];
        using var cleanup = new Deadline(CleanupLimit, CancellationToken.None);
        string? error = null;
        for (int attempt = 0; !cleanup.HasPassed; attempt++)
        {
            try
            {
                if (attempt > 0)
                {
                    await Task.Delay(RetryDelay, CancellationToken.None);
                    await tunnel.ForwardAsync(cleanup);
                }

                var dropped = await ChildProcess.CaptureAsync(tunnel.Client(psql, arguments, "postgres"), drop, cleanup);
                if (dropped.ExitCode == 0)
                {
                    return null;
                }

                error = dropped.LastError;
            }
            catch (CliException e) when (!cleanup.HasPassed)
            {
                error = e.Message;
            }
            catch (CliException)
            {
                break;
            }

            if (attempt == 1)
            {
                await Console.Error.WriteLineAsync($"Waiting for the primary, to drop database {database}.");
            }
        }

        return error ?? "the primary does not answer";
    }
}
