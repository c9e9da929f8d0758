using System.Text.Json.Nodes;

namespace Redoubt.EndToEnd.Installation;

/// <summary><c>./redoubt kind</c> as the README has it. An empty test cluster and two scripts stand in for kind and Docker.</summary>
[Collection(Collections.Alone)]
public sealed class InstallationTests(InstalledFixture installed)
{
    private const string CountVisits = """
        create table if not exists visits ();
        insert into visits default values;
        select 'visit ' || count(*) || ' on ' || current_setting('server_version_num')::int / 10000 || ' by ' || user from visits;
        """;

    private const string ListPods = "kubectl get pods -A -o custom-columns=:metadata.uid,:spec.containers[0].image";

    [Fact]
    public async Task The_commands_of_the_README_give_a_monitored_database_and_roll_out_what_has_changed_when_repeated()
    {
        _ = installed.Target.Local; // skips where no cluster can be started
        await using var kubernetes = await EmptyKubernetes.StartAsync();
        using var laptop = await Laptop.CreateAsync(kubernetes);
        string readme = string.Join('\n', MarkdownCode.ShellLines(Path.Combine(Repository.Root, "README.md"), "On Kubernetes"));

        string output = await laptop.RunAsync(readme, CountVisits);
        Console.WriteLine(output);
        Assert.Contains("visit 1 on 17 by app", output, StringComparison.Ordinal);
        Assert.Matches(@"\ndemo +Ready ", output);
        Assert.Equal(["redoubt-compute:kind-pg17", "redoubt:kind"], laptop.Images());
        await PrintedCommandsConnectAsync(kubernetes, output);
        await GrafanasPodHasTheDashboardsAndTheirDataAsync(kubernetes);

        string pods = await kubernetes.RunAsync(ListPods);
        Assert.Contains("visit 2 on 17", await laptop.RunAsync(readme, CountVisits), StringComparison.Ordinal);
        Assert.Equal(pods, await kubernetes.RunAsync(ListPods));

        await ChangedSourcesAreRolledOutAsync(kubernetes, laptop);
        await AnotherVersionNeedsANewDatabaseAsync(kubernetes, laptop);
        Assert.Equal(
            "The kind cluster redoubt and its data are deleted.\nThere is no kind cluster redoubt.\n",
            await laptop.RunAsync("./redoubt kind down; ./redoubt kind down"));
    }

    /// <summary>With this machine's psql as the user's own client.</summary>
    private static async Task PrintedCommandsConnectAsync(EmptyKubernetes kubernetes, string output)
    {
        string answers = await kubernetes.RunAsync(
            $"""
            {Printed("export ")}
            {Printed("service/demo-rw")} &
            {Printed("service/grafana")} &
            {Printed("service/prometheus")} &
            until psql "$({Printed("get secret")})" -c "select 'visits: ' || count(*) from visits"; do sleep 1; done
            for url in 3000/api/health 9090/-/ready; do
              until '{LocalCluster.Busybox}' wget -qO- "http://127.0.0.1:$url"; do sleep 1; done
            done
            """,
            minutes: 2);
        Assert.Matches("(?s)visits: 1.*stand-in.*Prometheus.* is Ready", answers);
        Assert.DoesNotContain("lost connection to pod", answers, StringComparison.Ordinal);

        string Printed(string part) => output.Split('\n').Single(line => line.Contains(part, StringComparison.Ordinal));
    }

    /// <summary>Follows the provisioning files as Grafana would, from within its pod.</summary>
    private static async Task GrafanasPodHasTheDashboardsAndTheirDataAsync(EmptyKubernetes kubernetes)
    {
        var dashboards = Directory.GetFiles(Path.Combine(Repository.Root, "charts", "redoubt", "monitoring", "dashboards"));
        Assert.Equal(
            string.Concat(dashboards.Order(StringComparer.Ordinal).Select(File.ReadAllText)),
            await InPodAsync($"test -f $GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH && cat {Provisioned("dashboards", "path")}/*.json"));

        string[] facts =
        [
            """count(up{namespace="default", redoubt_cluster="demo", pod=~"demo-.+"} == 1) == 2""",
            """redoubt_cluster_ready{namespace="default", name="demo"} == 1""",
            "sum(up) == 4 and count(up) == 4",
        ];
        foreach (string fact in facts)
        {
            string query = $"query?query={Uri.EscapeDataString(fact)}";
            await Wait.UntilAsync(
                fact,
                async () => JsonNode.Parse(await AskAsync(query))!["data"]!["result"]!.AsArray().Count > 0,
                describe: () => AskAsync("query?query=up"));
        }

        Assert.Contains("RedoubtDataLost", await AskAsync("rules"), StringComparison.Ordinal);

        static string Provisioned(string folder, string key) => $"$(sed -n 's/^ *{key}: //p' /etc/grafana/provisioning/{folder}/*.yml)";

        // kube-proxy may not have the Service yet.
        Task<string> AskAsync(string path) =>
            InPodAsync($"until timeout 20 wget -qO- {Provisioned("datasources", "url")}'/api/v1/{path}' 2>/dev/null; do sleep 1; done");

        Task<string> InPodAsync(string script) => kubernetes.RunAsync("kubectl -n monitoring exec -i deploy/grafana -- busybox sh", script);
    }

    private static async Task ChangedSourcesAreRolledOutAsync(EmptyKubernetes kubernetes, Laptop laptop)
    {
        const string ListImages = "kubectl get pods -l redoubt.dev/cluster -o jsonpath='{.items[*].spec.containers[0].image}'";
        string[] old = (await kubernetes.RunAsync(ListImages)).Split(' ');
        await kubernetes.RunAsync("""
            helm upgrade redoubt charts/redoubt --reuse-values --set replicas=1,networkPolicy.enabled=true
            kubectl patch dbc demo --type merge --patch 'spec: {compute: {resources: {requests: {cpu: 150m}}}}'
            """);

        string output = await laptop.RunAsync("echo second >~/sources; ./redoubt kind up; ./redoubt kind psql", CountVisits);

        Console.WriteLine(output);
        Assert.Contains("visit 3 on 17", output, StringComparison.Ordinal);
        Assert.Equal(2, (await kubernetes.RunAsync(ListImages)).Split(' ').Except(old).Count());
        Assert.Equal("1 150m", await kubernetes.RunAsync("""
            kubectl get deployment redoubt -o jsonpath='{.spec.replicas} '
            kubectl get dbc demo -o jsonpath='{.spec.compute.resources.requests.cpu}'
            """));
    }

    private static async Task AnotherVersionNeedsANewDatabaseAsync(EmptyKubernetes kubernetes, Laptop laptop)
    {
        const string Up = "./redoubt kind up --postgres 18";
        Assert.Contains("demo has PostgreSQL 17; leave out", await laptop.RunAsync($"! {Up}"), StringComparison.Ordinal);
        await kubernetes.RunAsync("""
            kubectl patch dbc demo --type merge --patch 'spec: {deletionPolicy: Delete}'
            kubectl delete dbc demo
            while [ -n "$(kubectl get pods,pvc,secrets -l redoubt.dev/cluster -o name)" ]; do sleep 1; done
            """);

        string output = await laptop.RunAsync($"rm ~/images/*; {Up}; ./redoubt kind psql -At", CountVisits);

        Assert.Contains("\nvisit 1 on 18", output, StringComparison.Ordinal);
        Assert.Equal(["redoubt-compute:kind-pg18", "redoubt:kind"], laptop.Images());
    }
}
