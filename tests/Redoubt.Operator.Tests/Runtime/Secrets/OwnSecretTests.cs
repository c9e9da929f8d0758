using System.Text;
using System.Text.Json.Nodes;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime.Secrets;

/// <summary>Passwords come from the user's own Secrets, which the operator only reads.</summary>
[Full]
public sealed class OwnSecretTests
{
    [Fact]
    public async Task A_password_is_awaited_then_followed_and_kept_when_its_Secret_goes()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}, database: {passwordSecret: {name: vault, key: pw}}, superuserSecret: {name: vault}}");
        await SaysAsync(harness, "Secret vault does not exist, so role app has no password yet");
        Assert.Null(Value(harness, "demo-app", "password"));
        Assert.False(OperatorHarness.Is(harness.Cluster(), ConditionTypes.Stalled));

        harness.Create("{apiVersion: v1, kind: Secret, metadata: {name: vault}, stringData: {pw: 'a@b', password: root}}");
        await harness.ReadyAsync();
        Assert.Equal("root", Value(harness, "demo-superuser", "password"));
        Assert.StartsWith("postgresql://app:a%40b@", Value(harness, "demo-app", "uri"), StringComparison.Ordinal);

        await harness.UntilAsync(() => SecretsHash() is not null, () => "the primary has the passwords");
        string? before = SecretsHash();
        string version = Write(harness, "vault", "pw", "second"u8.ToArray());
        await harness.UntilAsync(() => SecretsHash() != before, () => "the kubelet is told");
        Assert.Equal("second", Value(harness, "demo-app", "password"));
        Assert.Equal(version, harness.Registry.Get(BuiltInTypes.Secrets, "default", "vault").Text("metadata", "resourceVersion"));

        Write(harness, "vault", "pw", [0xFF]);
        await SaysAsync(harness, "Secret vault has a pw that is not UTF-8 text, so role app keeps its last password");
        harness.Registry.Delete(BuiltInTypes.Secrets, "default", "vault", new());
        await SaysAsync(harness, "Secret vault does not exist, so role app keeps its last password");
        Assert.Equal("second", Value(harness, "demo-app", "password"));
        Assert.True(OperatorHarness.Is(harness.Cluster(), ConditionTypes.Ready));
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);

        string? SecretsHash() => harness.Pods(Names.Compute)[0].Text("metadata", "annotations", Names.SecretsHashAnnotation);
    }

    [Fact]
    public async Task A_Secret_with_the_name_of_the_operators_supplies_the_password_and_outlives_the_cluster()
    {
        await using var harness = await OperatorHarness.StartAsync();
        var own = harness.Registry.Create("{apiVersion: v1, kind: Secret, metadata: {name: demo-app}, stringData: {password: mine}}");
        harness.Apply("{storage: {copies: 1}, deletionPolicy: Delete}");
        await SaysAsync(harness, "write spec.database.passwordSecret: {name: demo-app}");

        harness.Apply("{storage: {copies: 1}, deletionPolicy: Delete, database: {passwordSecret: {name: demo-app}}}");
        await harness.ReadyAsync();
        Assert.Contains(":mine@", Value(harness, "demo-app-redoubt", "uri"), StringComparison.Ordinal);

        harness.Registry.Delete(harness.ClusterType, "default", "demo", new());
        await harness.UntilAsync(() => harness.Cluster() is null, () => "the cluster is gone");
        Assert.Equal(own.ToJsonString(), harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-app").ToJsonString());
    }

    [Fact]
    public async Task A_Secret_with_the_suffix_goes_when_the_usual_name_is_free_again()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Create("{apiVersion: v1, kind: Secret, metadata: {name: demo-app}, stringData: {password: mine}}");
        harness.Apply("{storage: {copies: 1}, database: {passwordSecret: {name: demo-app}}}");
        await harness.ReadyAsync();

        harness.Registry.Delete(BuiltInTypes.Secrets, "default", "demo-app", new());
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(() => Value(harness, "demo-app-redoubt", "uri") is null, () => "the old Secret is gone");
        Assert.Equal("mine", Value(harness, "demo-app", "password"));
    }

    [Fact]
    public async Task A_role_gets_a_Secret_with_a_URI_that_goes_with_its_entry()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Create("{apiVersion: v1, kind: Secret, metadata: {name: vault}, stringData: {password: given}}");
        const string Shared = "storage: {copies: 1}, databases: [{name: reports, owner: bi}]";
        harness.Apply($$$$"""
            { {{{{Shared}}}}, roles: [{name: bi, passwordSecret: {name: vault}, connectionSecret: {name: bi-db, labels: {team: bi}}},
              {name: batch, connectionSecret: {name: demo-tls}}] }
            """.ReplaceLineEndings(" "));
        await SaysAsync(harness, "The connectionSecret of role batch cannot be named demo-tls");
        await harness.UntilAsync(() => Value(harness, "bi-db", "uri") is not null, () => "the role's Secret exists");
        Assert.Equal("postgresql://bi:given@demo-rw.default.svc:5432/reports?sslmode=require", Value(harness, "bi-db", "uri"));
        Assert.Equal("bi", harness.Registry.Get(BuiltInTypes.Secrets, "default", "bi-db").Text("metadata", "labels", "team"));
        Assert.Null(Value(harness, "demo-tls", "uri"));
        Assert.NotNull(Value(harness, "demo-roles", "batch"));

        harness.Apply($$"""{ {{Shared}}, roles: [{name: bi}, {name: batch, disablePassword: true}] }""");
        await harness.UntilAsync(
            () => Value(harness, "bi-db", "uri") is null && Value(harness, "demo-roles", "batch") is null, () => "both are gone");
        Assert.Equal("given", Value(harness, "demo-roles", "bi"));
    }

    [Theory]
    [InlineData("my-app")]
    [InlineData("dev@example.com")]
    [InlineData("-a")]
    [InlineData("../größe")]
    public void Every_role_has_a_key_that_a_Secret_may_have(string role)
    {
        Assert.Matches("^[-_A-Za-z0-9][-._A-Za-z0-9]*$", RolePasswordFile.NameOf(role));
        Assert.Equal(role, RolePasswordFile.RoleOf(RolePasswordFile.NameOf(role)));
    }

    private static Task SaysAsync(OperatorHarness harness, string text) => harness.UntilAsync(
        () => harness.Condition(ConditionTypes.Degraded)?.Message.Contains(text, StringComparison.Ordinal) == true,
        () => $"the status says '{text}', now: {harness.Condition(ConditionTypes.Degraded)?.Message}");

    private static string? Value(OperatorHarness harness, string secret, string key) =>
        harness.Registry.TryGet(BuiltInTypes.Secrets, "default", secret)?.Text("data", key) is { } text
            ? Encoding.UTF8.GetString(Convert.FromBase64String(text))
            : null;

    private static string Write(OperatorHarness harness, string secret, string key, byte[] value) => harness.Registry
        .Change(BuiltInTypes.Secrets, "default", secret, stored => stored["data"]![key] = JsonValue.Create(Convert.ToBase64String(value)))
        .Text("metadata", "resourceVersion")!;
}
