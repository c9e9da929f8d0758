using System.Globalization;
using System.Net;
using Redoubt.Cluster.Tests.Branches;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Health;

/// <summary>PostgreSQL stops running while its agent goes on.</summary>
public sealed class FrozenPostgresTests
{
    private const int SigStop = 19;
    private const string Primary = "compute", Replica = "replica-0";

    [Theory]
    [InlineData(17, false)]
    [InlineData(18, true)]
    public async Task A_stopped_postmaster_is_reported_and_continued_with_its_sessions(int version, bool withChildren)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, postgres: version);
        await using var session = await cluster.ConnectAsync();
        int postmaster = (await cluster.StatusAsync()).Processes[0].PostgresPid!.Value;

        var status = await UntilUnresponsiveAsync(
            cluster, Primary, () => _ = withChildren ? ProcessTree.Pause(postmaster).Count > 0 : ProcessTree.Signal(postmaster, SigStop));
        Assert.Equal((ClusterPhases.Unavailable, "PostgreSQL's postmaster is stopped"), (status.Phase, status.Message));

        await cluster.WaitForAsync("the cluster to serve", s => s.Phase == ClusterPhases.Ready);
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await using var insert = new Npgsql.NpgsqlCommand("INSERT INTO t VALUES (1)", session);
        Assert.Equal(1, await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_replica_whose_startup_process_is_stopped_is_reported_and_replays_again()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        int startup = await cluster.QueryAsync<int>("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'", process: Replica);

        var status = await UntilUnresponsiveAsync(cluster, Replica, () => ProcessTree.Signal(startup, SigStop));
        Assert.Equal(
            (ClusterPhases.Degraded, "replica-0 is unresponsive: PostgreSQL's startup process is stopped"), (status.Phase, status.Message));

        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await Wait.UntilAsync("the replay", () => cluster.QueryAsync<bool>("SELECT to_regclass('t') IS NOT NULL", process: Replica));
        await cluster.WaitForAsync("the replica to serve", s => s.Phase == ClusterPhases.Ready);
    }

    [Fact]
    public async Task A_stopped_agent_is_unresponsive_and_not_starting()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        int agent = (await cluster.StatusAsync()).Processes[0].Pid!.Value;
        ProcessTree.Signal(agent, SigStop);
        try
        {
            var status = await cluster.WaitForAsync("the report", s => s.Processes[0].State == ProcessStates.Unresponsive);
            Assert.Equal(ClusterPhases.Unavailable, status.Phase);
        }
        finally
        {
            ProcessTree.Resume(agent);
        }
    }

    [Fact]
    public async Task Computes_whose_files_are_deleted_start_again_from_storage()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 7 AS i");
        var computes = (await cluster.StatusAsync()).Processes.Where(p => p.PostgresPid is not null).ToList();

        computes.ForEach(compute => File.Delete(Path.Combine(compute.DataDir, "pgdata", "global", "pg_filenode.map")));

        await cluster.WaitForAsync(
            "both to start again",
            s => s.Phase == ClusterPhases.Ready && !s.Processes.Any(p => computes.Exists(before => before.PostgresPid == p.PostgresPid)));
        Assert.Equal(7, await cluster.QueryAsync<int>("SELECT i FROM t"));
    }

    [Fact]
    public async Task A_compute_whose_socket_is_deleted_starts_again()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        int postmaster = (await cluster.StatusAsync()).Processes[0].PostgresPid!.Value;
        string folder = await cluster.QueryAsync<string>("SHOW unix_socket_directories");

        Array.ForEach(Directory.GetFiles(folder, ".s.PGSQL.*"), File.Delete);

        await cluster.WaitForAsync("a new postmaster", s => s.Phase == ClusterPhases.Ready && s.Processes[0].PostgresPid != postmaster);
        Assert.NotEmpty(Directory.GetFiles(folder, ".s.PGSQL.*"));
    }

    [Fact]
    public async Task A_stopped_branch_is_listed_so_and_continued()
    {
        await using var cluster = new BranchCluster();
        await cluster.InitializeAsync();
        string uri = await cluster.CreateAsync("dev");

        // A process without a database, such as the checkpointer, outlives the query.
        string? child = await BranchCluster.SqlAsync(uri, "SELECT min(pid) FROM pg_stat_activity WHERE datid IS NULL");
        string parent = File.ReadLines($"/proc/{child}/status").Single(line => line.StartsWith("PPid:", StringComparison.Ordinal));
        int postmaster = int.Parse(parent["PPid:".Length..], CultureInfo.InvariantCulture);

        var listed = await Wait.ForAsync("the branch to be unresponsive", FreezeAndFindAsync, b => b!.State == ProcessStates.Unresponsive);
        Assert.Equal("PostgreSQL's postmaster is stopped", listed!.Message);

        await Wait.ForAsync("the branch to serve", () => cluster.FindAsync("dev"), b => b!.State == ProcessStates.Ready);
        Assert.Equal("1", await BranchCluster.SqlAsync(uri, "SELECT 1"));

        Task<ListedBranch?> FreezeAndFindAsync()
        {
            Assert.True(ProcessTree.Signal(postmaster, SigStop));
            return cluster.FindAsync("dev");
        }
    }

    [Fact]
    public async Task A_postmaster_that_hangs_in_a_system_call_is_reported_and_restarted()
    {
        // A signal of the autovacuum launcher would make it try the call again.
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, parameters: new Dictionary<string, string> { ["autovacuum"] = "off" });
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        int postmaster = (await cluster.StatusAsync()).Processes[0].PostgresPid!.Value;

        // At a reload it opens this file, and a pipe without a writer never opens.
        string file = Path.Combine(await cluster.QueryAsync<string>("SHOW data_directory"), "postgresql.auto.conf");
        File.Delete(file);
        NativeFile.CreatePipe(file, OsAccount.ForPostgres());
        Assert.True(ProcessTree.Signal(postmaster, ProcessTree.Hangup));

        var status = await UntilUnresponsiveAsync(cluster, Primary, () => { });
        Assert.Equal((ClusterPhases.Unavailable, "PostgreSQL's postmaster hangs"), (status.Phase, status.Message));

        File.Delete(file);
        await cluster.WaitForAsync("a new postmaster", s => s.Phase == ClusterPhases.Ready && s.Processes[0].PostgresPid != postmaster);
        Assert.Equal(1L, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
        Assert.Contains("(PostgreSQL's postmaster hangs)", cluster.LogOf(Primary), StringComparison.Ordinal);
    }

    /// <summary>Waits until the status and /readyz say so. A slow test may miss that, so it freezes the process at each look.</summary>
    private static async Task<ClusterStatus> UntilUnresponsiveAsync(TestCluster cluster, string name, Action freeze)
    {
        using var http = new HttpClient();
        var (found, _) = await Wait.ForAsync($"{name} to be unresponsive", LookAsync, seen => seen.IsReported);
        return found;

        async Task<(ClusterStatus Status, bool IsReported)> LookAsync()
        {
            freeze();
            var status = await cluster.StatusAsync();
            var member = status.Processes.Single(p => p.Name == name);
            using var answer = await http.GetAsync(new Uri(new Uri(member.Metrics!), "readyz"), TestContext.Current.CancellationToken);
            return (status, member.State == ProcessStates.Unresponsive && answer.StatusCode == HttpStatusCode.ServiceUnavailable);
        }
    }
}
