using Npgsql;
using Redoubt.Compute.Tests.Sleep;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Tests.Branches;

/// <summary>Agents on real branches, with the branches' certificates.</summary>
[Full]
public sealed class BranchAgentTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Agent_leaves_inherited_tables_alone_names_the_size_limit_and_ends_with_its_branch()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        using var channel = volume.Channel(0);
        var branches = new BranchService.BranchServiceClient(channel);
        string parameters = volume.WriteFile("parameters", "autovacuum = off\n");
        var parent = await volume.StartAgentAsync("parent", new Dictionary<string, string> { ["REDOUBT_PARAMETERS_FILE"] = parameters });

        // The clean stop leaves counters by which the table is due for vacuum.
        await parent.ExecuteAsync("CREATE TABLE t AS SELECT n, repeat('x', 100) AS pad FROM generate_series(1, 20000) n");
        Assert.Equal(0, await parent.StopAsync());

        var (sleeping, agent) = await StartAsync("sleeping", maxBytes: 0);
        await agent.WhenLoggedAsync("ready to accept connections");
        Assert.Equal(1, Starts(agent));
        await agent.ExecuteAsync("UPDATE t SET pad = '' WHERE n = 1");
        var told = await gateway.StateAsync(ProcessStates.Ready);
        Assert.Equal(("sleeping", sleeping.Volume), (told.Route, told.Volume));
        await agent.SleepAsync();
        await agent.WakeAsync();
        Assert.Equal("0", await agent.QueryAsync("SELECT vacuum_count + analyze_count FROM pg_stat_user_tables"));
        await agent.SleepAsync();
        await AssertEndsAsync(sleeping, agent);

        var (limited, writer) = await StartAsync("limited", maxBytes: 64 << 20);
        var full = await Assert.ThrowsAsync<NpgsqlException>(async () =>
        {
            for (int i = 0; i < 100; i++)
            {
                await writer.ExecuteAsync("INSERT INTO t SELECT n, gen_random_uuid() FROM generate_series(1, 50000) n");
            }
        });
        var error = Assert.IsType<Npgsql.PostgresException>(full.InnerException);
        Assert.Equal(PostgresErrorCodes.DiskFull, error.SqlState);
        Assert.Contains("the branch has reached its size limit", error.MessageText, StringComparison.Ordinal);
        await AssertEndsAsync(limited, writer);

        var late = await volume.StartAgentAsync("late", volume.SettingsOf(limited), untilReady: false);
        await AssertEndsAsync(null, late);

        static int Starts(RealAgent agent) => agent.Log.Split("starting PostgreSQL").Length - 1;

        async Task<(Branch Branch, RealAgent Agent)> StartAsync(string name, ulong maxBytes)
        {
            var request = new CreateBranchRequest
            {
                Root = volume.Id,
                ParentVolume = volume.Id,
                Name = name,
                Volume = Guid.NewGuid().ToString(),
                MaxBytes = maxBytes,
            };
            var branch = await branches.CreateAsync(request, cancellationToken: Cancel);
            var settings = volume.SettingsOf(branch);
            settings["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings());
            return (branch, await volume.StartAgentAsync(name, settings));
        }

        async Task AssertEndsAsync(Branch? deleted, RealAgent ending)
        {
            if (deleted is not null)
            {
                var request = new DeleteBranchRequest { Root = volume.Id, Volume = deleted.Volume };
                await branches.DeleteAsync(request, cancellationToken: Cancel);
            }

            Assert.Equal(2, await ending.WhenEndedAsync());
            Assert.Contains("was deleted or reset", ending.Log, StringComparison.Ordinal);
        }
    }
}
