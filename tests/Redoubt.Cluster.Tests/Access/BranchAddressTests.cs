using System.Net;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Environments;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Access.DefaultClusters;

namespace Redoubt.Cluster.Tests.Access;

/// <summary>Host, port, user, password and database lead to a branch, and never to its parent.</summary>
public sealed class BranchAddressTests : IAsyncDisposable
{
    private const string Name = "source", Jdbc = "/usr/share/java/postgresql.jar";
    private const string Visits = "SELECT coalesce(string_agg(DISTINCT client, ' '), '') || ' ' || count(*) FROM visits";

    private static readonly string NodePackages = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "redoubt/node-postgres/node_modules");

    private readonly DefaultClusters _user = new();

    [Fact]
    public async Task Six_clients_reach_a_branch_by_its_printed_address_and_by_the_keys_of_a_secret()
    {
        Assert.SkipUnless(
            File.Exists(Jdbc) && Directory.Exists($"{NodePackages}/pg") && Tool.Find("sequel") is not null,
            "pgjdbc, node-postgres, Sequel or ActiveRecord is missing; .ci/run installs them");

        // On Kubernetes the gateways have this port, behind the Service in a branch's Secrets.
        string allBranches = Commands.FreePort();
        _user.Variables[Variables.BranchListen] = $"127.0.0.1:{allBranches}";
        string parent = await _user.UpAsync(Name, "-f", _user.Manifest(Name, "{}"));
        await SqlAsync(parent, "CREATE TABLE visits (client text); ALTER TABLE visits OWNER TO app");
        string printed = FirstUri(await _user.OnAsync(Name, "branch", "create", "dev"));
        string password = LocalDatabase.Parse(await _user.OnAsync(Name, "uri", "--branch", "dev", "--user", "app")).Password!;
        Assert.Equal("app", await _user.OnAsync(Name, "psql", "--branch", "dev", "--", "-U", "app", "-wXAtc", "SELECT current_user"));
        string ofSecret = $"postgresql://app.dev:{password}@127.0.0.1:{allBranches}/app";
        string bin = Path.GetDirectoryName(PostgresBinaries.RequireClient("psql", 17))!;
        string[][] programs =
        [
            ["sh", "visit.sh"], ["java", "-XX:TieredStopAtLevel=1", "-cp", Jdbc, "Visit.java"], ["node", "visit.js"], ["ruby", "visit.rb"],
        ];

        foreach (string uri in (string[])[printed, ofSecret])
        {
            var keys = LocalDatabase.Parse(uri);
            var variables = new Dictionary<string, string>
            {
                ["PATH"] = $"{bin}:{Environment.GetEnvironmentVariable("PATH")}",
                ["NODE_PATH"] = NodePackages,
            };
            foreach (string[] program in programs)
            {
                var run = await Tool.RunAsync(
                    program[0], [.. program[1..], uri, keys.Host!, $"{keys.Port}", keys.Username!, keys.Password!, keys.Database!],
                    Path.Combine(AppContext.BaseDirectory, "Clients"), variables);
                Assert.True(run.ExitCode == 0, run.Error);
            }

            await SqlAsync(uri, "INSERT INTO visits VALUES ('npgsql')");
            await SqlAsync(uri, "INSERT INTO visits VALUES ('npgsql')", to => (to.SslMode, to.Options) = (SslMode.Require, "-c jit=off"));
        }

        Assert.Equal("activerecord libpq node npgsql pgjdbc sequel 24", await SqlAsync(printed, Visits));
        Assert.Equal(" 0", await SqlAsync(parent, Visits));
        int port = new Uri(ofSecret).Port;
        var unnamed = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(parent, "SELECT 1", to => to.Port = port));
        Assert.Contains("serves only branches", unnamed.MessageText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_branch_keeps_its_port_from_the_cluster_and_gives_it_up_only_to_another_program()
    {
        await _user.Clusters.PlaceAsync(Name);
        await SqlAsync(await _user.UpAsync(Name, "--auth", "trust"), "CREATE TABLE t AS SELECT 'parent' AS side");
        string uri = FirstUri(await _user.OnAsync(Name, "branch", "create", "dev"));
        await NeedsPasswordAsync(uri);
        await SqlAsync(uri, "UPDATE t SET side = 'branch'");
        int port = new Uri(uri).Port;

        await Commands.StopAsync(_user.Clusters.Dir(Name));
        await _user.OnAsync(Name, "up", "--port", $"{port}", "--detach");
        Assert.Equal("branch", await SqlAsync(uri, "TABLE t"));

        await Commands.StopAsync(_user.Clusters.Dir(Name));
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        _ = await _user.UpAsync(Name);
        Assert.Equal("branch", await SqlAsync(await _user.OnAsync(Name, "uri", "--branch", "dev"), "TABLE t"));
    }

    public ValueTask DisposeAsync() => _user.DisposeAsync();
}
