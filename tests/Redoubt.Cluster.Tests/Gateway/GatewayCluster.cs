using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>A <see cref="TestCluster"/> with a gateway, and with the tables and roles of <see cref="TenantClient"/>.</summary>
internal static class GatewayCluster
{
    public static async Task<(TestCluster Cluster, int Port)> StartAsync(int copies = 1, int replicas = 0, int? postgres = null)
    {
        int port = FreePorts.Take(1)[0];
        var cluster = await ClusterTemplate.StartAsync(
            copies, postgres: postgres, replicas: replicas, change: spec => spec.WithGateway(port) with { Hba = TenantClient.Hba });
        await cluster.ExecuteAsync(TenantClient.Schema);
        return (cluster, port);
    }

    /// <summary>Puts it to sleep, and checks that PostgreSQL has ended.</summary>
    public static async Task<ClusterStatus> SleepAsync(this TestCluster cluster)
    {
        await cluster.Supervisor.Host.SleepAsync();
        var status = await cluster.WaitForAsync("the phase Sleeping", s => s.Phase == ClusterPhases.Sleeping);
        Assert.Null(status.Processes[0].PostgresPid);
        return status;
    }

    public static async Task<object?> ScalarAsync(this NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        return await command.ExecuteScalarAsync();
    }
}
