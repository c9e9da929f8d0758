using System.Diagnostics;
using System.Text;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>What a platform engineer does in an ordinary week: sets a quota, rotates a password, mistypes a parameter, deletes a namespace.</summary>
[Collection(Collections.Standard)]
public sealed class OrdinaryWeekTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    internal const string Small = """
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata:
          name: small
        spec:
          deletionPolicy: Delete
          compute: {resources: {requests: {cpu: 50m, memory: 128Mi}}}
          storage: {copies: 1, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi}}}
        """;

    private async Task<Database> NewNamespaceAsync(string purpose)
    {
        var ns = $"{installed.Namespace}-{purpose}";
        await Target.MakeNamespaceAsync(ns);
        return new Database(Target, ns, "small");
    }

    private static async Task<string?> PhaseAsync(Database database) => (string?)(await database.ReadAsync())["status"]?["phase"];

    [Fact]
    public async Task Roles_and_extensions_of_the_manifest_are_there_and_may_do_what_it_says()
    {
        var database = await installed.StandardAsync();
        await database.SqlAsync("create table if not exists words as select 'log'::text w");
        await using var connection = await database.ConnectPatientlyAsync("reporting");
        await using var read = new Npgsql.NpgsqlCommand("select count(*) from words where similarity(w, 'logs') > 0.3", connection);
        Assert.Equal(1L, await read.ExecuteScalarAsync());
        await using var write = new Npgsql.NpgsqlCommand("insert into words values ('x')", connection);
        Assert.Equal("42501", (await Assert.ThrowsAsync<Npgsql.PostgresException>(() => write.ExecuteNonQueryAsync())).SqlState);
    }

    [Fact]
    public async Task A_quota_that_refuses_pods_is_told_and_gives_way_and_the_namespace_is_deleted_with_its_live_cluster()
    {
        var database = await NewNamespaceAsync("quota");
        Assert.Contains("created", await database.ApplyAsync("---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: '1'}}}"));
        await ClusterWait.UntilAsync(
            "the quota to be in force",
            async () => (await Target.Client.ReadNamespacedResourceQuotaAsync("q", database.Namespace)).Status?.Used is not null,
            () => Target.DescribeNamespaceAsync(database.Namespace));
        Assert.Contains("created", await database.ApplyAsync(Small));
        await database.UntilAsync("the quota to be reported", async () => await PhaseAsync(database) is "Waiting: quota");
        Assert.Contains("raise the quota", (await database.ConditionAsync("Degraded")).Message);
        Assert.All((await Target.KubectlAsync(null, "-n", database.Namespace, "get", "dbc")).Split('\n'), l => Assert.InRange(l.Length, 0, 120));
        await Target.KubectlAsync(null, "-n", database.Namespace, "delete", "quota", "q");
        await database.IsWholeAsync();
        Assert.Equal("small-compute-1", (await database.PodsAsync("compute")).Single().Name());
        await database.DeleteNamespaceAsync();
        await database.NamespaceIsGoneAsync();
    }

    [Fact]
    public async Task A_user_without_a_name_makes_a_database()
    {
        var ns = (await NewNamespaceAsync("uid")).Namespace;
        var image = (await (await installed.StandardAsync()).PodsAsync("compute"))[0].Spec.Containers[0].Image;
        await ClusterWait.UntilAsync(
            "the namespace's service account",
            async () => await Target.Client.ReadNamespacedServiceAccountAsync("default", ns) is not null,
            () => Target.DescribeNamespaceAsync(ns));
        Assert.Contains("created", await Target.KubectlAsync($$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: nameless}
            spec:
              restartPolicy: Never
              automountServiceAccountToken: false
              securityContext: {runAsNonRoot: true, runAsUser: 1000660000, runAsGroup: 0, seccompProfile: {type: RuntimeDefault} }
              containers:
                - name: initdb
                  image: {{image}}
                  env: [{name: LD_PRELOAD, value: /redoubt/pgshim.so}]
                  command: [/usr/lib/postgresql/17/bin/initdb, --pgdata=/tmp/data, --username=postgres, --auth=trust, --locale=C, --no-sync]
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]} }
                  volumeMounts: [{name: tmp, mountPath: /tmp}, {name: shm, mountPath: /dev/shm}]
              volumes: [{name: tmp, emptyDir: { } }, {name: shm, emptyDir: {medium: Memory} }]
            """, "-n", ns, "apply", "-f", "-"));
        await ClusterWait.UntilAsync(
            "initdb to end",
            async () => (await Target.Client.ReadNamespacedPodAsync("nameless", ns)).Status?.Phase is "Succeeded" or "Failed",
            () => Target.LogAsync(ns, "nameless"));
        var log = await Target.LogAsync(ns, "nameless");
        Assert.True((await Target.Client.ReadNamespacedPodAsync("nameless", ns)).Status.Phase == "Succeeded", log);
        await Target.KubectlAsync(null, "delete", "namespace", ns, "--wait=false");
    }

    [Fact]
    public async Task A_mistyped_parameter_leaves_a_live_database_alone_and_says_why()
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var pods = string.Join(',', (await database.PodsAsync("compute")).Select(p => p.Uid()));
        using var steady = await Target.KeepOperatorAsync();
        await database.PatchAsync("""{"postgres":{"parameters":{"work_mem":"4XB","max_connections":2}}}""");
        await database.UntilAsync("the parameters to be rejected", async () => await PhaseAsync(database) is "Degraded: parameters");
        Assert.Contains("work_mem", (await database.ConditionAsync("ParametersValid")).Message);
        await database.IsDescribedAsync("ParametersInvalid");
        steady.Dispose();
        await ledger.AdvancesAsync();
        Assert.Equal(pods, string.Join(',', (await database.PodsAsync("compute")).Select(p => p.Uid())));

        await database.PatchAsync("""{"postgres":{"parameters":{"work_mem":"19MB","max_connections":200}}}""");
        await database.UntilAsync(
            "the corrected parameters",
            async () => (await database.ConditionAsync("ParametersValid")).Status == "True" && await database.SqlAsync("select current_setting('work_mem') || ' ' || current_setting('max_connections')") is "19MB 200");
        await database.IsWholeAsync();
        await ledger.NothingIsLostAsync();
    }

    [Fact]
    public async Task A_rejected_role_and_a_removed_membership_stay_so_in_a_new_pod_after_a_mistyped_rule()
    {
        var database = await NewNamespaceAsync("rules");
        await database.ApplyAsync(Small + """

              roles: [{name: leaver}, {name: analyst, memberOf: [pg_read_all_data, pg_write_all_data]}]
              postgres: {pgHBA: [host all leaver all reject]}
            """);
        await database.IsWholeAsync();
        const string Writes = "select pg_has_role('analyst', 'pg_write_all_data', 'member')";
        Assert.Equal(true, await database.SqlAsync(Writes));

        await database.PatchAsync("""
            {"roles": [{"name": "leaver"}, {"name": "analyst", "memberOf": ["pg_read_all_data"]}],
             "postgres": {"pgHBA": ["host all leaver all reject", "host all all 10.0.0.0/8 scram"]}}
            """);
        await database.UntilAsync("the rule to be rejected", async () => await PhaseAsync(database) is "Degraded: parameters");
        var pod = Assert.Single(await database.PodsAsync("compute"));
        await Target.Client.DeleteNamespacedPodAsync(pod.Name(), database.Namespace);
        await database.UntilAsync("a new primary", async () => await database.PodsAsync("compute") is [var only] && only.Uid() != pod.Uid()
            && await database.SqlAsync(Writes) is false);

        var refusal = await Assert.ThrowsAsync<Npgsql.PostgresException>(() => database.ConnectAsync("leaver"));
        Assert.Contains("rejects connection", refusal.MessageText, StringComparison.Ordinal);
        await database.DeleteNamespaceAsync();
    }

    [Fact]
    public async Task A_changed_password_is_in_force_within_a_minute_and_a_deleted_secret_comes_back()
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var name = $"{database.Name}-app";
        const string password = "p@ss/w#rd%20:x?y";
        using var steady = await Target.KeepOperatorAsync(); // the password of a deleted Secret is only in the leader's memory
        await Target.Client.PatchNamespacedSecretAsync(
            new V1Patch($$$"""{"data":{"password":"{{{Convert.ToBase64String(Encoding.UTF8.GetBytes(password))}}}"}}""", V1Patch.PatchType.MergePatch), name, database.Namespace);
        var clock = Stopwatch.StartNew();
        await ClusterWait.UntilAsync("the new password to be in force", async () =>
        {
            await using var connection = await database.ConnectAsync(); // with the new password
            return true;
        }, database.StoryAsync, patience: TimeSpan.FromMinutes(1));
        Console.WriteLine($"a changed password is in force after {clock.Elapsed.TotalSeconds:0.0} s");
        await database.UntilAsync(
            "the new password in the URI", async () => (await ValueAsync("uri")).Contains("p%40ss%2Fw%23rd%2520%3Ax%3Fy"));

        await Target.Client.DeleteNamespacedSecretAsync(name, database.Namespace);
        await database.UntilAsync("the Secret to come back", async () => await ValueAsync("password") == password);
        steady.Dispose();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();

        async Task<string> ValueAsync(string key) =>
            Encoding.UTF8.GetString((await Target.Client.ReadNamespacedSecretAsync(name, database.Namespace)).Data[key]);
    }
}
