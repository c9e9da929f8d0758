using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Chart;

/// <summary>The chart's life on an API server with the real helm: install, upgrade, roll back, uninstall.</summary>
[Full]
public sealed class HelmTests
{
    private const string Namespace = "redoubt-system";
    private const string Now = "'2026-03-01T03:00:00Z'";

    [Theory]
    [MemberData(nameof(ChartTests.Helms), MemberType = typeof(ChartTests))]
    public async Task An_older_chart_leaves_the_definitions_as_they_are(int major)
    {
        string helm = await Tools.HelmAsync(major);
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false);
        using var client = harness.Client();
        var folder = Directory.CreateTempSubdirectory("redoubt-helm");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder.FullName, "config"), harness.Server.Kubeconfig());
            string chart = Repository.PathOf("charts", "redoubt");
            string older = Directory.GetFiles(Repository.PathOf("tests", "releases"), "redoubt-*.tgz").Single();
            Assert.Equal("", await InstallAsync("first", chart));
            string[] installed = Specs();
            await Definitions.RenewAsync(new KubeApi(client), NullLogger.Instance, default);

            Assert.Equal("", await InstallAsync("second", chart));
            Assert.Matches(major == 3 ? "^$" : "conflict.*redoubt-operator", await InstallAsync("older", older));
            Assert.Equal("", await InstallAsync("advised", older, "--skip-crds"));
            Assert.Equal(installed, Specs());
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        string[] Specs() => [.. harness.Registry.List(BuiltInTypes.CustomResourceDefinitions).Select(crd => crd["spec"]!.ToJsonString())];

        // The error, if it fails.
        async Task<string> InstallAsync(params string[] arguments)
        {
            string[] command = ["--kubeconfig", "config", "install", .. arguments];
            var (exitCode, _, errors) = await Tools.RunAsync(helm, folder.FullName, null, command);
            return exitCode == 0 ? "" : errors;
        }
    }

    [Theory]
    [MemberData(nameof(ChartTests.Helms), MemberType = typeof(ChartTests))]
    public async Task The_chart_is_installed_upgraded_rolled_back_and_uninstalled(int major)
    {
        var helm = await Tools.HelmAsync(major);
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false);
        var folder = Directory.CreateTempSubdirectory("redoubt-helm");
        try
        {
            var kubeconfig = Path.Combine(folder.FullName, "config");
            await File.WriteAllTextAsync(kubeconfig, harness.Server.Kubeconfig());
            int Replicas() => (int)harness.Registry.Get(BuiltInTypes.Deployments, Namespace, "redoubt").Integer("spec", "replicas")!;

            // Nothing runs Jobs here: the test does, with what the Job says and the rights of its account.
            using var stop = new CancellationTokenSource();
            var said = "";
            var jobs = Task.Run(async () =>
            {
                while (!stop.IsCancellationRequested)
                {
                    foreach (var job in harness.Registry.List(BuiltInTypes.Jobs, Namespace).Where(j => j.At("status", "conditions") is null))
                    {
                        (var succeeds, said) = await RunAsync(job, harness, folder.FullName);
                        harness.Registry.SetStatusForTest(BuiltInTypes.Jobs, job, Yaml.Documents(succeeds
                            ? $"{{succeeded: 1, startTime: {Now}, completionTime: {Now}, conditions: [{{type: SuccessCriteriaMet, status: 'True'}}, {{type: Complete, status: 'True'}}]}}"
                            : $"{{failed: 1, startTime: {Now}, conditions: [{{type: FailureTarget, status: 'True'}}, {{type: Failed, status: 'True', reason: BackoffLimitExceeded}}]}}").Single());
                    }

                    await Task.Delay(100);
                }
            });

            var installed = await HelmAsync("install", "redoubt", Repository.PathOf("charts", "redoubt"), "--namespace", Namespace, "--create-namespace");
            Assert.Contains("STATUS: deployed", installed, StringComparison.Ordinal);
            Assert.Equal(2, Replicas());
            Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.CustomResourceDefinitions, "", "databaseclusters.redoubt.dev"));
            foreach (var type in (ResourceType[])[BuiltInTypes.ServiceAccounts, BuiltInTypes.Roles, BuiltInTypes.RoleBindings])
            {
                Assert.Contains(harness.Registry.List(type, Namespace), IsOfTheChart);
            }

            // What the notes tell to do is done as it stands there.
            var first = installed[installed.IndexOf("kubectl apply", StringComparison.Ordinal)..installed.IndexOf("\n\nRun a query", StringComparison.Ordinal)];
            var (made, words, errors) = await Tools.RunAsync("bash", folder.FullName, null, "-c", $"kubectl() {{ {await Tools.KubectlAsync()} --kubeconfig {kubeconfig} --cache-dir {folder.FullName} \"$@\"; }}\n{first}");
            Assert.Equal((0, "databasecluster.redoubt.dev/demo created\n", ""), (made, words, errors));
            harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());

            await HelmAsync("upgrade", "redoubt", Repository.PathOf("charts", "redoubt"), "--namespace", Namespace, "--set", "replicas=1,networkPolicy.enabled=true");
            Assert.Equal(1, Replicas());
            Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.NetworkPolicies, Namespace, "redoubt"));
            Assert.Null(harness.Registry.TryGet(BuiltInTypes.DisruptionBudgets, Namespace, "redoubt"));
            Assert.Matches(@"redoubt\s+redoubt-system\s+2\s", await HelmAsync("list", "--namespace", Namespace));

            await HelmAsync("rollback", "redoubt", "1", "--namespace", Namespace);
            Assert.Equal(2, Replicas());
            Assert.Null(harness.Registry.TryGet(BuiltInTypes.NetworkPolicies, Namespace, "redoubt"));

            // The hook finds a cluster: the operator stays.
            harness.Apply("{storage: {copies: 1}}");
            var cluster = harness.Registry.Get(harness.ClusterType, "default", "demo").Clone();
            cluster["metadata"]!["finalizers"] = new System.Text.Json.Nodes.JsonArray(Names.Finalizer);
            harness.Registry.Update(harness.ClusterType, "default", "demo", cluster, "", new WriteOptions("operator"));
            Assert.Contains("redoubt-uninstall", await Assert.ThrowsAnyAsync<Exception>(() => HelmAsync("uninstall", "redoubt", "--namespace", Namespace)) is { } e ? e.Message : "", StringComparison.Ordinal);
            Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.Deployments, Namespace, "redoubt"));
            Assert.Contains("kubectl -n default delete dbc demo", said, StringComparison.Ordinal);

            // By force it goes, and the cluster can be deleted without it. Helm upgrades no release whose uninstallation has failed before it is rolled back to itself.
            Assert.Contains("helm rollback RELEASE REVISION", said, StringComparison.Ordinal);
            await HelmAsync("rollback", "redoubt", "3", "--namespace", Namespace);
            await HelmAsync("upgrade", "redoubt", Repository.PathOf("charts", "redoubt"), "--namespace", Namespace, "--reuse-values", "--set", "force=true");
            await HelmAsync("uninstall", "redoubt", "--namespace", Namespace);
            Assert.Contains("keeps running without an operator", said, StringComparison.Ordinal);
            harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());
            Assert.Null(harness.Cluster());
            await stop.CancelAsync();
            await jobs;
            var rendered = Yaml.Documents(await HelmAsync("template", Repository.PathOf("charts", "redoubt"), "--set", "networkPolicy.enabled=true"));
            foreach (var type in rendered.Select(o => harness.Registry.FindKind(o.Text("apiVersion"), o.Text("kind"))!).Distinct())
            {
                Assert.DoesNotContain(harness.Registry.List(type), IsOfTheChart);
            }

            // Databases outlive the operator: helm leaves the definitions alone.
            Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.CustomResourceDefinitions, "", "databaseclusters.redoubt.dev"));

            async Task<string> HelmAsync(params string[] arguments)
            {
                var (exitCode, output, wrong) = await Tools.RunAsync(helm, folder.FullName, null,
                    ["--kubeconfig", kubeconfig, "--registry-config", Path.Combine(folder.FullName, "registry"), "--repository-cache", folder.FullName, .. arguments]);
                Assert.True(exitCode == 0, $"helm {string.Join(' ', arguments)}: {output}{wrong}");
                return output;
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>The program of the hook, as its pod would run it.</summary>
    /// <returns>Whether it succeeds, and what it says.</returns>
    private static async Task<(bool Succeeds, string Said)> RunAsync(System.Text.Json.Nodes.JsonObject job, OperatorHarness harness, string folder)
    {
        var pod = job.Object("spec", "template", "spec")!;
        var kubeconfig = Path.Combine(folder, "hook");
        await File.WriteAllTextAsync(kubeconfig, harness.Server.Kubeconfig(harness.Registry.TokenOf(Namespace, pod.Text("serviceAccountName")!)));
        var container = pod.Objects("containers").Single();
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Redoubt.Operator.dll"), .. container.Strings("command").Skip(1)])
        {
            RedirectStandardOutput = true, RedirectStandardError = true, Environment = { ["KUBECONFIG"] = kubeconfig },
        };
        foreach (var variable in container.Objects("env").Where(e => e.Text("value") is not null))
        {
            start.Environment[variable.Text("name")!] = variable.Text("value");
        }

        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await Wait.ForAsync("the hook to end", process.StandardOutput.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode == 0, output + await errors);
    }

    private static bool IsOfTheChart(System.Text.Json.Nodes.JsonObject value) => value.Text("metadata", "labels", "helm.sh/chart")?.StartsWith("redoubt-", StringComparison.Ordinal) == true;
}
