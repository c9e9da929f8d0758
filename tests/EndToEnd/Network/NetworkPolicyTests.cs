using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>What the policies keep out. All other tests check what they let in (<see cref="NoFlowIsMissingAttribute"/>).</summary>
public sealed class NetworkPolicyTests(InstalledFixture installed)
{
    private LocalCluster Cluster => installed.Target.Local;

    [Fact]
    public async Task A_stranger_reaches_only_PostgreSQL_and_the_metrics_once_they_are_to_be_scraped()
    {
        string elsewhere = $"{installed.Namespace}-strangers";
        await Cluster.MakeNamespaceAsync(elsewhere);
        var database = new Database(Cluster, $"{installed.Namespace}-guarded", "small");
        await Cluster.MakeNamespaceAsync(database.Namespace);
        await ApplyAsync(database.Namespace, OrdinaryWeekTests.Small);
        await database.IsWholeAsync();
        var status = (await database.ReadAsync())["status"]!;
        var storage = await Cluster.Client.ReadNamespacedPodAsync((string)status["segments"]![0]!["name"]!, database.Namespace);
        var compute = await Cluster.Client.ReadNamespacedPodAsync((string)status["primary"]!, database.Namespace);
        string service = $"{database.Name}-rw.{database.Namespace}:5432", log = At(storage, 7000);
        string[] metrics = [At(storage, 7001), At(compute, 7101)];

        // The labels that admit a pod count only in the right namespace.
        var strangers = await Task.WhenAll(
            StartAsync(database.Namespace, "neighbour", storage.Spec.NodeName, "app.kubernetes.io/name: redoubt-operator"),
            StartAsync(elsewhere, "namesake", LocalCluster.Nodes.First(n => n != storage.Spec.NodeName), "redoubt.dev/cluster: small"));
        try
        {
            await Task.WhenAll(strangers.Select(s => ReachesAsync(s, open: [service], closed: [log, .. metrics])));
            await database.UntilAsync("the drops to be on record", () => Task.FromResult(strangers.All(s => Cluster.Policies
                .Refused(strangers: true).Contains($"{s.Namespace()}/{s.Name()} -> {database.Namespace}/{storage.Name()}:7000"))));
            await ReachesAsync(null, open: [At(compute, 5432)], closed: [log, .. metrics]);

            await database.PatchAsync("""{"monitoring": {"podMonitor": true}}""");
            await Task.WhenAll(strangers.Append(null).Select(s => ReachesAsync(s, open: metrics, closed: [log])));
        }
        finally
        {
            await database.DeleteNamespaceAsync();
            await Cluster.Client.DeleteNamespaceAsync(elsewhere);
        }
    }

    [Fact]
    public async Task The_test_cluster_enforces_named_ports_behind_a_Service_ranges_address_blocks_and_egress()
    {
        string ns = $"{installed.Namespace}-policies";
        await Cluster.MakeNamespaceAsync(ns);
        var pods = await Task.WhenAll(StartAsync(ns, "server", "node-1", "app: server"), StartAsync(ns, "client", "node-2", "app: client"));
        var (server, client) = (pods[0], pods[1]);
        await ApplyAsync(ns, """
            apiVersion: v1
            kind: Service
            metadata: {name: server}
            spec: {selector: {app: server}, ports: [{name: a, port: 81, targetPort: 8001}, {name: b, port: 82, targetPort: 8002}]}
            """);
        string service = (await Cluster.ReachAsync(ns, "server"))!.Value.Host;
        string first = $"{service}:81", second = $"{service}:82", third = At(server, 8003), kubelet = $"{client.Status.HostIP}:10250";
        await ReachesAsync(client, open: [first, second, third, kubelet], closed: []);

        await RestrictAsync("server", """
            ingress: [{from: [{podSelector: {matchExpressions: [{key: app, operator: In, values: [client]}]}}], ports: [{port: http}]}]
            """);
        await ReachesAsync(client, open: [first], closed: [second, third]);
        Assert.Equal("server\n", await Cluster.GetAsync(server, "/hostname"));

        await RestrictAsync("server", """
            ingress: [{from: [{ipBlock: {cidr: 10.244.0.0/16}}], ports: [{port: 8002, endPort: 8003}]},
                {from: [{ipBlock: {cidr: 10.244.0.0/16, except: [10.244.2.0/24]}}]}]
            """);
        await ReachesAsync(client, open: [second, third], closed: [first]);

        // The client now admits nothing, and still gets its answers.
        await RestrictAsync("client", "egress: [{to: [{podSelector: {}}], ports: [{port: http}]}]");
        await ReachesAsync(client, open: [first], closed: [second, third, kubelet]);
        await Cluster.Client.DeleteNamespaceAsync(ns);

        Task RestrictAsync(string app, string rules) => ApplyAsync(ns, $$"""
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: only}
            spec:
              podSelector: {matchLabels: {app: {{app}} } }
              policyTypes: [Ingress, Egress]
              {{rules}}
            """);
    }

    private static string At(V1Pod pod, int port) => $"{pod.Status.PodIP}:{port}";

    private async Task ApplyAsync(string ns, string yaml) =>
        Assert.Matches(" (created|configured)\n", await Cluster.KubectlAsync(yaml, "-n", ns, "apply", "-f", "-"));

    /// <summary>A busybox that serves its /etc on three ports.</summary>
    private async Task<V1Pod> StartAsync(string ns, string name, string node, string label)
    {
        string yaml = $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}, labels: { {{label}}, {{PolicyEnforcer.StrangerLabel}}: "true"} }
            spec:
              nodeName: {{node}}
              terminationGracePeriodSeconds: 0
              securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault} }
              containers:
                - name: busybox
                  image: localhost/pause:1
                  command: [sh, -c, "httpd -h /etc -p 8003 && httpd -h /etc -p 8002 && exec httpd -h /etc -p 8001 -f"]
                  ports: [{name: http, containerPort: 8001}]
                  securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} }
            """;
        await ClusterWait.UntilAsync(
            "the namespace's ServiceAccount",
            async () => await Cluster.Client.ReadNamespacedServiceAccountAsync("default", ns) is not null,
            () => Cluster.DescribeNamespaceAsync(ns));
        await ApplyAsync(ns, yaml);
        V1Pod pod = null!;
        await ClusterWait.UntilAsync(
            $"{name} to run",
            async () => (pod = await Cluster.Client.ReadNamespacedPodAsync(name, ns)).Serves(),
            () => Cluster.DescribeNamespaceAsync(ns));
        return pod;
    }

    /// <summary>Waits until a pod, or else this process, connects to some addresses and gets no answer at all from others.</summary>
    private Task ReachesAsync(V1Pod? from, string[] open, string[] closed)
    {
        const string Probe = """for a; do echo "$a $("$0" nc -w 2 "${a%:*}" "${a#*:}" -e true 2>&1 && echo open)" & done; wait""";
        string[] expected = [.. open.Select(a => $"{a} open"), .. closed.Select(a => $"{a} nc: timed out")];
        string seen = "";
        return ClusterWait.UntilAsync(
            $"{from?.Name() ?? "the suite"} to see {string.Join(", ", expected)}",
            async () =>
            {
                string[] arguments = ["-c", Probe, from is null ? LocalCluster.Busybox : "busybox", .. open, .. closed];
                seen = await (from is null
                    ? Tool.RunAsync("sh", arguments)
                    : Cluster.KubectlAsync(null, ["-n", from.Namespace(), "exec", from.Name(), "--", "sh", .. arguments]));
                return !expected.Except(seen.Split('\n')).Any();
            },
            () => Task.FromResult(seen));
    }
}
