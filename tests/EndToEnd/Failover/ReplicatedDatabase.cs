using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Failover;

/// <summary>A DatabaseCluster with one replica, in a namespace of its own, and the clients that write to it.</summary>
internal sealed class ReplicatedDatabase : IAsyncDisposable
{
    private readonly Target _target;
    private readonly NpgsqlConnectionStringBuilder _address = new()
    {
        Pooling = false,
        Timeout = 10,
        CommandTimeout = 30,
        CancellationTimeout = -1,
        SslMode = SslMode.Require,
        GssEncryptionMode = GssEncryptionMode.Disable,
    };

    private ReplicatedDatabase(Target target, Database database) => (_target, Database) = (target, database);

    public Database Database { get; }

    /// <summary>Creates it and waits until it is healthy.</summary>
    public static async Task<ReplicatedDatabase> CreateAsync(Target target, string ns, int copies)
    {
        var made = new ReplicatedDatabase(target, new Database(target, ns, "shop"));
        await target.MakeNamespaceAsync(ns);
        Assert.Contains("created", await made.Database.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              replicas: 1
              deletionPolicy: Delete
              compute: {resources: {requests: {cpu: 100m, memory: 128Mi} } }
              storage: {copies: {{copies}}, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi} } }
            """), StringComparison.Ordinal);
        await made.HealthyAsync();
        await made.Database.SqlAsync(RowWriter.CreateTable);
        var secret = (await target.Client.ReadNamespacedSecretAsync("shop-app", ns)).Data;
        made._address.Username = Encoding.UTF8.GetString(secret["username"]);
        made._address.Password = Encoding.UTF8.GetString(secret["password"]);
        made._address.Database = Encoding.UTF8.GetString(secret["dbname"]);
        (made._address.Host, made._address.Port) = (await target.ReachAsync(ns, "shop-rw"))!.Value;
        return made;
    }

    /// <summary>Waits for complete storage, a primary, and a ready replica on another node; no other compute pod is left.</summary>
    public async Task<(V1Pod Primary, V1Pod Replica)> HealthyAsync(TimeSpan? patience = null)
    {
        await Database.IsWholeAsync(patience);
        (V1Pod Primary, V1Pod Replica) pods = default;
        await UntilAsync("a primary and a ready replica on another node", async () =>
        {
            var status = await StatusAsync();
            var computes = (await Database.PodsAsync()).Where(p => p.GetLabel("app.kubernetes.io/component") == "compute").ToList();
            if (computes.Count != 2 || !computes.All(Pods.Serves) || (string?)status["replicasReady"] != "1/1"
                || computes.Find(p => p.Name() == (string?)status["primary"]) is not { } primary)
            {
                return false;
            }

            pods = (primary, computes.Single(p => p != primary));
            if (pods.Replica.Spec.NodeName == primary.Spec.NodeName)
            {
                // Spreading is a preference, and the other nodes may have been away when the replica was scheduled.
                await _target.Client.DeleteNamespacedPodAsync(pods.Replica.Name(), Database.Namespace);
                return false;
            }

            return ((string?)status["segmentsReady"])?.Split('/') is [var complete, var all] && complete == all;
        });
        return pods;
    }

    /// <summary>
    /// Healthy, and with a primary whose loss counts as a first one. The operator waits longer for a primary that has just replaced a
    /// silent one; a switchover ends that sooner than waiting does.
    /// </summary>
    public async Task<(V1Pod Primary, V1Pod Replica)> SettledAsync()
    {
        var (primary, replica) = await HealthyAsync();
        if (primary.GetAnnotation("redoubt.dev/silences") is null or "0")
        {
            return (primary, replica);
        }

        await RequestSwitchoverAsync(replica);
        await UntilAsync("the switchover", async () => (string?)(await StatusAsync())["primary"] == replica.Name());
        return await HealthyAsync();
    }

    public async Task<JsonNode> StatusAsync() => (await Database.ReadAsync())["status"]!;

    /// <summary>Waits for a condition; a timeout shows the cluster's status, events and logs.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition) => Database.UntilAsync(what, condition);

    /// <summary>Starts a client of the Service -rw, and waits for its first commit.</summary>
    public async Task<RowWriter> WriteAsync()
    {
        var writer = new RowWriter(_address.ConnectionString);
        try
        {
            await NextCommitAsync(writer);
            return writer;
        }
        catch
        {
            await writer.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a client of one pod, as one is whose node still routes -rw there.</summary>
    public RowWriter WriteTo(V1Pod pod) =>
        new(new NpgsqlConnectionStringBuilder(_address.ConnectionString) { Host = pod.Status.PodIP }.ConnectionString);

    /// <summary>Waits for the commit of a statement that is sent from now on.</summary>
    public Task<Commit> NextCommitAsync(RowWriter writer)
    {
        var now = RowWriter.Now;
        return CommitAsync(writer, "a commit", commit => commit.Sent > now);
    }

    /// <summary>Waits for the first commit on another primary than that of an earlier commit.</summary>
    public Task<Commit> CommitOnNewPrimaryAsync(RowWriter writer, Commit earlier) =>
        CommitAsync(writer, "a commit on a new primary", commit => commit.Id > earlier.Id && commit.Server != earlier.Server);

    /// <summary>Asks for a switchover as <c>kubectl redoubt switchover</c> does, without waiting for it.</summary>
    public Task RequestSwitchoverAsync(V1Pod replica) => _target.Client.PatchNamespacedCustomObjectAsync(
        new V1Patch($$"""{"metadata":{"annotations":{"redoubt.dev/primary":"{{replica.Name()}}"} } }""", V1Patch.PatchType.MergePatch),
        "redoubt.dev", "v1alpha1", Database.Namespace, "databaseclusters", Database.Name);

    /// <summary>
    /// Stops the clients. Every acknowledged row must be there, and none may have been refused in a way that pools take for final.
    /// </summary>
    public async Task VerifyAsync(params RowWriter[] writers)
    {
        await Task.WhenAll(writers.Select(writer => writer.StopAsync()));
        var acknowledged = writers.SelectMany(writer => writer.Commits).Select(commit => commit.Id).ToList();
        Assert.NotEmpty(acknowledged);
        await using var connection = await Database.ConnectPatientlyAsync();
        await using var query = new NpgsqlCommand("select array(select unnest($1) except select id from numbers)", connection);
        query.Parameters.Add(new NpgsqlParameter { Value = acknowledged });
        var lost = (long[])(await query.ExecuteScalarAsync())!;
        Assert.True(lost.Length == 0, $"{lost.Length} of {acknowledged.Count} commits are lost: {string.Join(' ', lost.Take(20))}");

        // Class 28 is invalid authorization, with "no pg_hba.conf entry"; 3D is an unknown database.
        var final = writers.SelectMany(writer => writer.Errors).Where(error => error[..2] is "28" or "3D").ToList();
        Assert.True(final.Count == 0, $"Clients were refused for good: {string.Join("; ", final)}");
    }

    public async ValueTask DisposeAsync() => await _target.KubectlAsync(null, "delete", "namespace", Database.Namespace, "--wait=false");

    private async Task<Commit> CommitAsync(RowWriter writer, string what, Func<Commit, bool> wanted)
    {
        Commit? found = null;
        await ClusterWait.UntilAsync(
            what,
            () => Task.FromResult((found = writer.Commits.FirstOrDefault(wanted)) is not null),
            async () => $"The client was told: {string.Join("; ", writer.Errors)}\n{await Database.StoryAsync()}");
        return found!;
    }
}
