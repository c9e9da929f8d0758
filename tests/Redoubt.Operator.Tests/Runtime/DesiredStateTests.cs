using System.Text;
using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Parameters, Secrets and sizes that somebody writes into a living cluster.</summary>
[Full]
public sealed class DesiredStateTests
{
    [Fact]
    public async Task A_parameter_that_PostgreSQL_refuses_shows_and_nothing_is_restarted()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        Assert.Equal("True", harness.Condition(ConditionTypes.ParametersValid)?.Status);
        var uid = harness.Pods(Names.Compute).Single().Uid();
        harness.Node.More["*"] = new JsonObject
        {
            ["parametersRejected"] = new JsonArray(new JsonObject { ["name"] = "work_mem", ["value"] = "4XB", ["reason"] = "invalid value for parameter \"work_mem\": \"4XB\"" }),
            ["pendingRestart"] = new JsonArray("max_connections"),
        };
        harness.Apply("{storage: {copies: 1}, postgres: {parameters: {work_mem: 4XB, max_connections: 50}}}");
        harness.SkipPause();
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == "Degraded: parameters", () => $"the parameter shows: {harness.Cluster()?.Status?.Phase}");
        Assert.Contains("invalid value for parameter", harness.Condition(ConditionTypes.ParametersValid)!.Message, StringComparison.Ordinal);
        Assert.Equal("True", harness.Condition(ConditionTypes.Ready)!.Status);
        await harness.UntilAsync(() => harness.Events("ParametersInvalid").Count == 1, () => "one event tells it");
        Assert.Equal(uid, harness.Pods(Names.Compute).Single().Uid());

        harness.Node.More.Clear();
        harness.Apply("{storage: {copies: 1}, postgres: {parameters: {work_mem: 4MB}}}");
        harness.SkipPause();
        await harness.ReadyAsync();
        Assert.Equal("True", harness.Condition(ConditionTypes.ParametersValid)!.Status);
        await harness.UntilAsync(() => harness.Events("ParametersValid").Count == 1, () => "one event tells that it is right again");
    }

    [Fact]
    public async Task A_paused_cluster_is_left_as_it_is_and_told_about_until_it_goes_on()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        harness.Apply("{storage: {copies: 3}, paused: true, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == "Degraded: paused", () => $"it says so: {harness.Cluster()?.Status?.Phase}");
        harness.Registry.Delete(BuiltInTypes.Pods, "default", "demo-storage-1", new DeleteOptions { GracePeriodSeconds = 0 });
        harness.Node.Kill("demo-compute-1", 137);
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == "Unavailable: paused", () => $"it tells what happens: {harness.Cluster()?.Status?.Phase}");
        await harness.ObserveAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(2, harness.Pods(Names.Storage).Count);
        Assert.Equal("demo-compute-1", harness.Pods(Names.Compute).Single().Name());
        Assert.DoesNotContain("9MB", harness.Registry.Get(BuiltInTypes.ConfigMaps, "default", "demo-postgres").ToJsonString(), StringComparison.Ordinal);
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.ReadyAsync();
        Assert.Equal("demo-compute-2", harness.Cluster()!.Status!.Primary);
        Assert.Contains("9MB", harness.Registry.Get(BuiltInTypes.ConfigMaps, "default", "demo-postgres").ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restart_that_does_not_bring_a_parameter_into_force_is_not_repeated()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Node.More["*"] = new JsonObject { ["pendingRestart"] = new JsonArray("max_connections") };
        harness.Apply("{storage: {copies: 1}, postgres: {parameters: {max_connections: 50}}}");
        harness.SkipPause();
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-2", () => "compute is restarted");
        await harness.ReadyAsync();
        await harness.ObserveAsync(TimeSpan.FromSeconds(3));
        Assert.Equal("demo-compute-2", harness.Cluster()!.Status!.Primary);
    }

    [Fact]
    public async Task Connection_strings_have_a_changed_password_before_PostgreSQL_drops_the_old_one_and_are_encoded()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        string Value(string key) => Encoding.UTF8.GetString(Convert.FromBase64String(harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-app").Text("data", key)!));
        string? hash = Hash();
        harness.Registry.Change(BuiltInTypes.Secrets, "default", "demo-app", s => s["data"]!["password"] = Convert.ToBase64String("p@ss/w#rd%20:x?y\n"u8));
        await harness.UntilAsync(() => Hash() != hash, () => $"the pod is told: {harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-app").ToJsonString()} {harness.Pods(Names.Compute).Single()["metadata"]!.ToJsonString()}");
        Assert.Equal("postgresql://app:p%40ss%2Fw%23rd%2520%3Ax%3Fy@demo-rw.default.svc:5432/app?sslmode=require", Value("uri"));
        Assert.Contains("password=p%40ss%2Fw%23rd%2520%3Ax%3Fy", Value("jdbc-uri"), StringComparison.Ordinal);
        await harness.UntilAsync(() => harness.Events("PasswordChanged").Count == 1, () => "an event tells it");
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);

        string? Hash() => harness.Pods(Names.Compute).Single().Text("metadata", "annotations", Names.SecretsHashAnnotation);
    }

    [Theory]
    [InlineData("demo-app", "password")]
    [InlineData("demo-superuser", "password")]
    public async Task A_deleted_secret_comes_back_with_what_it_held(string name, string key)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        var before = harness.Registry.Get(BuiltInTypes.Secrets, "default", name).Text("data", key);
        harness.Registry.Delete(BuiltInTypes.Secrets, "default", name, new DeleteOptions());
        await harness.UntilAsync(() => harness.Registry.TryGet(BuiltInTypes.Secrets, "default", name) is not null, () => "it is back");
        Assert.Equal(before, harness.Registry.Get(BuiltInTypes.Secrets, "default", name).Text("data", key));
        await harness.UntilAsync(() => harness.Events("SecretRestored").Count == 1, () => "an event tells it");
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);
    }

    [Fact]
    public async Task A_secret_whose_password_somebody_took_out_gets_it_back_with_all_its_keys()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        var before = Data();
        foreach (var damage in (Action<JsonObject>[])[d => d.Remove("password"), d => d["password"] = "", d => d["password"] = Convert.ToBase64String("\r\n"u8), d => (d["username"], d["uri"]) = ("", ""), LeaveOnlyAName])
        {
            var damaged = harness.Registry.Change(BuiltInTypes.Secrets, "default", "demo-app", s => damage(s["data"]!.AsObject()))["data"];
            Assert.False(JsonNode.DeepEquals(before, damaged));
            await harness.UntilAsync(() => JsonNode.DeepEquals(before, Data()), () => $"{damaged} is put right: {Data()}");
        }

        // The server takes no Secret of this type that has neither a name nor a password.
        static void LeaveOnlyAName(JsonObject data)
        {
            data.Clear();
            data["username"] = "";
        }

        JsonNode? Data() => harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-app")["data"];
    }

    [Fact]
    public async Task Declared_roles_get_passwords_that_stay_and_the_pod_is_told_of_new_ones()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Apply("{storage: {copies: 1}, roles: [{name: reporting}, {name: readers, login: false}, {name: app, memberOf: [readers]}], databases: [{name: analytics, owner: reporting}]}");
        await harness.UntilAsync(() => Password("reporting") is not null, () => "the password is there");
        var first = Password("reporting");
        Assert.Null(Password("readers") ?? Password("app"));
        await harness.UntilAsync(
            () => harness.Registry.Get(BuiltInTypes.ConfigMaps, "default", "demo-postgres").Text("data", "declared.json")?.Contains("analytics", StringComparison.Ordinal) == true, () => "the pod gets to know");
        await harness.UntilAsync(() => harness.Events("PasswordChanged").Count > 0, () => "the pod is told");
        harness.Apply("{storage: {copies: 1}, roles: [{name: reporting}, {name: loader}]}");
        await harness.UntilAsync(() => Password("loader") is not null, () => "the next is there");
        Assert.Equal(first, Password("reporting"));
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);

        string? Password(string role) => harness.Registry.TryGet(BuiltInTypes.Secrets, "default", "demo-roles")?.Text("data", role);
    }

    [Fact]
    public async Task A_secret_deleted_while_no_operator_looked_gets_a_new_password_that_is_handed_over()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        await harness.StopOperatorAsync();
        var hash = harness.Pods(Names.Compute).Single().Text("metadata", "annotations", Names.SecretsHashAnnotation);
        harness.Registry.Delete(BuiltInTypes.Secrets, "default", "demo-app", new DeleteOptions());
        harness.StartOperator();
        await harness.UntilAsync(() => harness.Pods(Names.Compute).Single().Text("metadata", "annotations", Names.SecretsHashAnnotation) != hash, () => "the pod is told");
        await harness.UntilAsync(() => harness.Events("SecretRenewed").Count == 1, () => "an event tells it");
    }

    [Fact]
    public async Task A_change_that_the_server_would_refuse_leaves_the_pods_alone()
    {
        (string Spec, string Word)[] changes =
        [
            ("{storage: {copies: 3}, compute: {resources: {requests: {cpu: 2}, limits: {cpu: 1}}}}", "refused"),
            ("{storage: {copies: 3, resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}}", "refused"),
            ("{storage: {copies: 3}, compute: {resources: {limits: {cpu: 1}}}}", "webhook"),
            ("{storage: {copies: 3, resources: {limits: {memory: 1Gi}}}}", "webhook"),
        ];
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        var uids = Uids();
        harness.Webhook.Refuse((_, value) =>
            value.Objects("spec", "containers").Any(c => c.At("resources", "limits") is not null) ? "no limits are allowed here" : null);
        foreach (var (spec, word) in changes)
        {
            harness.Apply(spec);
            await harness.UntilAsync(
                () => harness.Cluster()?.Status?.Phase == $"Degraded: {word}",
                () => $"the refusal of {spec} shows: {harness.Cluster()?.Status?.Phase}");
            await harness.ObserveAsync(TimeSpan.FromSeconds(1));
            Assert.True(uids.SequenceEqual(Uids()), $"{spec} has replaced a pod");
            harness.Apply("{storage: {copies: 3}}");
            await harness.ReadyAsync();
            Assert.True(uids.SequenceEqual(Uids()), $"the way back from {spec} has replaced a pod");
        }

        List<string> Uids() => [.. harness.Registry.List(BuiltInTypes.Pods, "default").Select(p => p.Uid()).Order()];
    }

    [Fact]
    public async Task A_compute_image_that_cannot_be_had_gives_way_to_the_one_that_served()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Node.BrokenImages["redoubt-compute:typo"] = true;
        harness.Apply("{storage: {copies: 1}, images: {compute: 'redoubt-compute:typo'}}");
        await harness.UntilAsync(
            () => harness.Cluster()?.Status is { Phase: "Degraded: image", Primary: "demo-compute-3" } && OperatorHarness.Is(harness.Cluster(), ConditionTypes.Ready),
            () => $"PostgreSQL goes on: {harness.Cluster()?.Status?.Phase} {harness.Cluster()?.Status?.Primary}");
        Assert.Contains("keeps running on redoubt-compute:1-pg17", harness.Cluster()!.Status!.Message, StringComparison.Ordinal);
        harness.Apply("{storage: {copies: 1}, images: {compute: 'redoubt-compute:2'}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.ComputeImage == "redoubt-compute:2", () => "another image is tried");
        await harness.ReadyAsync();
        Assert.Null(harness.Cluster()!.Status!.FailedComputeImage);
    }

    [Fact]
    public async Task Labels_and_annotations_of_the_spec_come_to_pods_that_run_and_replace_none()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}, podMetadata: {labels: {team: a}}}");
        await harness.ReadyAsync();
        var uids = harness.Registry.List(BuiltInTypes.Pods, "default").Select(p => p.Uid()).Order().ToList();
        Assert.All(harness.Registry.List(BuiltInTypes.Pods, "default"), p => Assert.Equal("a", p.Text("metadata", "labels", "team")));
        harness.Apply("{storage: {copies: 1}, podMetadata: {labels: {team: b, 'two words': c}, annotations: {example.com/cost: '7'}}}");
        await harness.UntilAsync(
            () => harness.Registry.List(BuiltInTypes.Pods, "default").All(p => p.Text("metadata", "labels", "team") == "b" && p.Text("metadata", "annotations", "example.com/cost") == "7")
                && harness.Cluster()?.Status?.Phase == "Degraded: labels",
            () => $"the pods carry them, and what is no label is told: {harness.Cluster()?.Status?.Phase}");
        Assert.Equal(uids, harness.Registry.List(BuiltInTypes.Pods, "default").Select(p => p.Uid()).Order());
    }

    [Fact]
    public async Task A_size_that_the_volumes_cannot_have_can_be_written_back()
    {
        await using var harness = await OperatorHarness.StartAsync();

        // Before the cluster: the operator and admission learn of a StorageClass from caches that lag behind.
        var storageClass = harness.Registry.Get(BuiltInTypes.StorageClasses, "", "standard").Clone();
        storageClass["allowVolumeExpansion"] = false;
        harness.Registry.Update(BuiltInTypes.StorageClasses, "", "standard", storageClass, "", new WriteOptions("somebody"));
        harness.Apply("{storage: {copies: 1, size: 1Gi}}");
        await harness.ReadyAsync();
        harness.Apply("{storage: {copies: 1, size: 2Gi}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == "Degraded: size", () => $"the size shows: {harness.Cluster()?.Status?.Phase}");
        Assert.Contains("set spec.storage.size to 1Gi", harness.Cluster()!.Status!.Message, StringComparison.Ordinal);
        harness.Apply("{storage: {copies: 1, size: 1Gi}}");
        await harness.ReadyAsync();
        Assert.Contains("cannot shrink", Assert.Throws<ApiException>(() => harness.Apply("{storage: {copies: 1, size: 512Mi}}")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task PostgreSQL_that_ends_inside_its_pod_is_told_with_its_last_words()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Node.More["demo-compute-1"] = new JsonObject { ["lastWords"] = "postgres was killed by signal 9: it used too much memory" };
        harness.Node.Reopen("demo-compute-1");
        harness.SkipPause();
        await harness.UntilAsync(() => harness.Events("PostgresRestarted").Any(e => e.Text("message")!.Contains("killed by signal 9", StringComparison.Ordinal)), () => "an event tells it");
        await harness.ReadyAsync();
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);
        Assert.Single(harness.Events("PostgresRestarted"));
    }
}
