using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Imports;

/// <summary>A stock PostgreSQL in a pod is imported with the example and the plugin.</summary>
public sealed class ImportTests(InstalledFixture installed)
{
    private const string Password = "s3cret-of-old", Count = "SELECT count(*) FROM orders";
    private const string Traces = "SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication)";

    private Target Target => installed.Target;

    [Fact]
    public async Task An_import_outlives_its_primary_is_cut_over_and_a_deletion_clears_the_source()
    {
        var shop = new Database(Target, $"{installed.Namespace}-import", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        try
        {
            Assert.Contains("pod/old created", await shop.ApplyAsync(Source(await Target.PostgresImageAsync())));
            string example = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "examples", "import.yaml"));
            Assert.Contains("shop created", await shop.ApplyAsync(
                example.Replace("copies: 3", "copies: 1").Replace("20Gi", "1Gi") + "  deletionPolicy: Delete\n"));
            await ClusterWait.UntilAsync(
                "the source",
                async () => (await Target.Client.ReadNamespacedPodAsync("old", shop.Namespace)).Serves(),
                () => Target.LogAsync(shop.Namespace, "old"));
            await OnSourceAsync("CREATE ROLE app LOGIN", "postgres");
            await OnSourceAsync("CREATE DATABASE app OWNER app", "postgres");
            await OnSourceAsync("SET ROLE app; CREATE TABLE orders (id serial PRIMARY KEY)");
            await AddOrdersAsync();

            // The Secret may come late.
            await Target.KubectlAsync(
                null, "-n", shop.Namespace, "create", "secret", "generic", "old-server",
                $"--from-literal=uri=host=old user=postgres password={Password}");
            await shop.UntilAsync("the copy", async () => (await shop.ConditionAsync("CutOver")).Reason == "Following");
            await shop.UntilAsync("the phase", async () => (string?)(await shop.ReadAsync())["status"]!["phase"] == "Importing");
            Assert.Contains("shop: Importing", await shop.PluginAsync("status", "shop"));

            await Target.KillAsync(shop.Namespace, Assert.Single(await shop.PodsAsync("compute")).Name());
            await AddOrdersAsync();
            Assert.Contains("No difference in 2000 rows", await shop.PluginAsync("import", "verify", "shop", "--timeout", "3m"));
            Assert.Contains("follows it", await shop.PluginAsync("import", "cutover", "shop", "--reverse", "--timeout", "3m"));
            Assert.Equal(2001, await shop.SqlAsync("INSERT INTO orders DEFAULT VALUES RETURNING id"));
            await shop.UntilAsync("the way back", async () => await OnSourceAsync(Count) == "2001");
            Assert.DoesNotContain(Password, await shop.StoryAsync());

            await shop.DeleteAsync("databaseclusters", shop.Name);
            Assert.Equal("0", await OnSourceAsync($"{Traces} + (SELECT count(*) FROM pg_subscription)"));
        }
        finally
        {
            await shop.DeleteNamespaceAsync();
        }

        Task AddOrdersAsync() => OnSourceAsync("INSERT INTO orders SELECT FROM generate_series(1, 1000)");

        async Task<string> OnSourceAsync(string sql, string database = "app") => (await Target.KubectlAsync(
            null, "-n", shop.Namespace, "exec", "old", "--", "env", "PGOPTIONS=-c local_preload_libraries=",
            "psql", "-h", "/data", "-U", "postgres", "-d", database, "-Atc", sql)).Trim();
    }

    private static string Source(string image) => $$"""
        apiVersion: v1
        kind: Service
        metadata: {name: old}
        spec: {selector: {app: old}, ports: [{port: 5432}]}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: old, labels: {app: old} }
        spec:
          terminationGracePeriodSeconds: 1
          securityContext: {runAsNonRoot: true, runAsUser: 999, seccompProfile: {type: RuntimeDefault} }
          volumes: [{name: data, emptyDir: {} }]
          containers:
            - name: postgres
              image: {{image}}
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} }
              volumeMounts: [{name: data, mountPath: /data}]
              readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 1}
              command:
                - /bin/sh
                - -ec
                - |
                  echo {{Password}} >/data/password
                  initdb -N -D /data/pg -U postgres --pwfile /data/password --locale C.UTF-8
                  echo 'host all all all scram-sha-256' >>/data/pg/pg_hba.conf
                  exec postgres -D /data/pg -k /data -h '*' -c wal_level=logical -c fsync=off
        """;
}
