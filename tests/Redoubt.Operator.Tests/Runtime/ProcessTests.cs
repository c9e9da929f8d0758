using System.Diagnostics;
using System.Net;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The operator as a process: configuration, endpoints, an ordered stop.</summary>
[Full]
public sealed class ProcessTests
{
    [Theory]
    [InlineData("REDOUBT_STORAGE_IMAGE", "", "REDOUBT_STORAGE_IMAGE is not set; write an image")]
    [InlineData("REDOUBT_HTTP_LISTEN", "here", "REDOUBT_HTTP_LISTEN is 'here'; write host:port")]
    [InlineData("REDOUBT_LEADER_ELECTION", "perhaps", "REDOUBT_LEADER_ELECTION is 'perhaps'; write true or false")]
    public async Task A_wrong_setting_is_one_sentence_and_exit_status_2(string name, string value, string sentence)
    {
        using var tested = new OperatorProcess("/nowhere", "tested", (name, value));
        await Wait.ForAsync("the operator to exit", tested.Process.WaitForExitAsync());
        Assert.Equal(2, tested.Process.ExitCode);
        Assert.StartsWith(sentence, tested.Errors, StringComparison.Ordinal);
        Assert.Single(tested.Errors.Split('\n'));
    }

    /// <summary>The release of the Lease gives each request three seconds.</summary>
    [Fact]
    [Exclusive]
    public async Task It_leads_answers_and_gives_the_lease_back_when_it_is_told_to_stop()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        var kubeconfig = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(kubeconfig, harness.Server.Kubeconfig(harness.Plane.OperatorToken));
            using var tested = new OperatorProcess(kubeconfig, "tested");
            harness.Apply("{storage: {copies: 1}}");
            await harness.UntilAsync(() => harness.Registry.TryGet(BuiltInTypes.Pods, "default", "demo-storage-0") is not null, () => $"the operator works: {tested}");

            // The controller starts before the endpoints do, and the metrics below appear in no fixed order.
            string[] names =
            [
                "redoubt_operator_leader 1", "redoubt_operator_reconciles_total{result=\"ok\"}", "redoubt_cluster_ready{namespace=\"default\",name=\"demo\"}",
                "redoubt_operator_api_requests_total{verb=\"apply\"}",
            ];
            await harness.UntilAsync(() => names.All(tested.Metrics().Contains), () => $"the cluster is measured: {tested.Metrics()}\n{tested}");
            Assert.Equal("ok", await tested.Http.GetStringAsync("/healthz"));
            Assert.Equal(HttpStatusCode.OK, (await tested.Http.GetAsync("/readyz")).StatusCode);

            using var kill = Process.Start("kill", ["-TERM", tested.Process.Id.ToString()]);
            await Wait.ForAsync("the operator to exit", tested.Process.WaitForExitAsync());
            Assert.Equal(0, tested.Process.ExitCode);
            Assert.Equal("", harness.Registry.Get(BuiltInTypes.Leases, ControlPlane.OperatorNamespace, ControlPlane.OperatorName).Text("spec", "holderIdentity") ?? "");
        }
        finally
        {
            File.Delete(kubeconfig);
        }
    }
}
