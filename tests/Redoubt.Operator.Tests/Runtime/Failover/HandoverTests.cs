using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>How the operator hands the primary's role to a replica: label, order, Service, and only then the old pod.</summary>
[Full]
public sealed class HandoverTests
{
    private const string Old = "demo-compute-1";
    private const string Replica = "demo-compute-2";
    private const string Nonce = "nonce";

    [Fact]
    public async Task A_primary_that_storage_has_not_heard_for_its_lease_is_succeeded_by_a_signed_order_after_the_label()
    {
        await using var harness = await StartAsync();
        var orders = new ConcurrentQueue<(string Path, byte[] Signature, string? Role)>();
        harness.Node.Ordered = request =>
        {
            string signature = request.Headers.GetValues(AgentOrder.SignatureHeader).Single();
            orders.Enqueue((request.RequestUri!.PathAndQuery, Convert.FromBase64String(signature), Role(harness, Replica)));
            return HttpStatusCode.OK;
        };
        harness.Node.Silent[Old] = true;
        harness.Node.Writer = (Old, 6_000);
        await harness.PassAsync(TimeSpan.FromSeconds(6)); // a poll, and the tolerance of a silence
        await harness.UntilAsync(() => Writer(harness) == "none", () => "writers are led nowhere");
        await harness.UntilAsync(() => harness.Condition("Ready")?.Reason == "ComputeSilent", () => "the status says so");
        Assert.Equal(Names.Replica, Role(harness, Replica));

        harness.Node.Writer = (Old, 10_000);
        await harness.UntilAsync(() => Writer(harness) == Replica && Role(harness, Old) is null, () => "the replica has taken over");
        var promote = new AgentOrder(AgentOrder.Promote, 3);
        var (path, signed, role) = orders.First();
        Assert.Equal((promote.Path, Names.Compute), (path, role));
        string pem = harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-tls").Text("data", "ca.crt")!;
        using var authority = X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(Convert.FromBase64String(pem)));
        using var key = authority.GetECDsaPublicKey()!;
        Assert.True(key.VerifyData(promote.SignedBytes(Nonce), signed, HashAlgorithmName.SHA256));
    }

    [Fact]
    public async Task An_agent_that_refuses_orders_is_promoted_by_its_label()
    {
        await using var harness = await StartAsync();
        harness.Node.Ordered = _ => HttpStatusCode.Forbidden;
        AskForSwitchover(harness);
        await harness.UntilAsync(() => Writer(harness) == Replica && Role(harness, Old) is null, () => "the replica has taken over");
    }

    [Fact]
    public async Task A_refused_switchover_leaves_the_primary_alone_sends_no_order_and_counts_no_generation()
    {
        await using var harness = await StartAsync(PromotionStates.Prepared);
        int refused = 0, ordered = 0;
        harness.Node.Ordered = request =>
        {
            Interlocked.Add(ref ordered, request.RequestUri!.AbsolutePath.EndsWith(AgentOrder.Promote, StringComparison.Ordinal) ? 1 : 0);
            return HttpStatusCode.OK;
        };
        harness.Webhook.Refuse((_, value) =>
        {
            if (value.Name() != Replica || value.Text("metadata", "labels", Names.RoleLabel) != Names.Compute)
            {
                return null;
            }

            Interlocked.Increment(ref refused);
            return "no promotion";
        });
        AskForSwitchover(harness);
        await harness.UntilAsync(
            () => Volatile.Read(ref refused) >= 2 && harness.Cluster()!.Status!.Phase != "Ready", () => "it is told and tried again");
        var status = harness.Cluster()!.Status!;
        Assert.Equal(("Degraded: webhook", Old, 2L), (status.Phase, status.Primary, status.ComputeGeneration));
        Assert.StartsWith("The promotion of a replica is refused", status.Message, StringComparison.Ordinal);
        Assert.Equal((Old, Names.Compute, 0), (Writer(harness), Role(harness, Old), ordered));

        harness.Webhook.AllowAll();
        await harness.PassAsync(TimeSpan.FromSeconds(6)); // the pause after a second refusal
        await harness.UntilAsync(() => Writer(harness) == Replica, () => "the replica has taken over");
        var promoted = harness.Registry.Get(BuiltInTypes.Pods, "default", Replica);
        Assert.Equal("3", promoted.Text("metadata", "annotations", Names.TurnAnnotation));
    }

    [Fact]
    public async Task A_new_pod_is_tried_only_right_after_the_promotion_was_refused_again()
    {
        await using var harness = await StartAsync();
        var tried = new ConcurrentQueue<string>();
        harness.Webhook.Refuse((operation, value) =>
        {
            if (value.Text("kind") != "Pod" || value.Name() == Old || value.Text("metadata", "labels", Names.RoleLabel) != Names.Compute)
            {
                return null;
            }

            tried.Enqueue(operation);
            return "no primary";
        });
        harness.Node.Kill(Old, 137);
        await harness.UntilAsync(() => !tried.IsEmpty, () => "the promotion is tried");
        await harness.PassAsync(TimeSpan.FromSeconds(22)); // the pauses after three refusals
        await harness.UntilAsync(() => tried.Count(o => o == "CREATE") >= 3, () => $"both are tried: {string.Join(' ', tried)}");
        Assert.StartsWith("UPDATE UPDATE CREATE", string.Join(' ', tried), StringComparison.Ordinal);
        Assert.DoesNotContain("CREATE CREATE", string.Join(' ', tried), StringComparison.Ordinal);
        Assert.Equal(2, harness.Cluster()!.Status!.ComputeGeneration);
    }

    private static async Task<OperatorHarness> StartAsync(string? promotion = null)
    {
        var harness = await OperatorHarness.StartAsync();
        harness.Node.More[Replica] = new JsonObject { ["orderNonce"] = Nonce, ["promotion"] = promotion };
        harness.Node.Writer = (Old, 0);
        harness.Apply("{replicas: 1, storage: {copies: 3}}");
        await harness.UntilAsync(
            () => harness.Cluster()?.Status is { Phase: "Ready", ReplicaPods: [{ ReplayLsn: not null }] },
            () => "the replica has answered");
        return harness;
    }

    private static void AskForSwitchover(OperatorHarness harness) => harness.Registry.Change(
        harness.ClusterType, "default", "demo", cluster => cluster["metadata"]!["annotations"]![Names.PrimaryAnnotation] = Replica);

    private static string? Writer(OperatorHarness harness) =>
        harness.Registry.TryGet(BuiltInTypes.Services, "default", "demo-rw").Text("spec", "selector", Names.PodLabel);

    private static string? Role(OperatorHarness harness, string pod) =>
        harness.Registry.TryGet(BuiltInTypes.Pods, "default", pod).Text("metadata", "labels", Names.RoleLabel);
}
