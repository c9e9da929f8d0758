using static Redoubt.Cluster.Tests.Access.DefaultClusters;

namespace Redoubt.Cluster.Tests.Access;

/// <summary>The URIs of declared roles work, whatever their names.</summary>
public sealed class DeclaredRoleTests : IAsyncDisposable
{
    private const string Name = "names";
    private readonly DefaultClusters _user = new();

    [Fact]
    public async Task Odd_names_log_in_through_the_gateway_and_in_a_branch()
    {
        const string App = "Köln \"a\"/$(x)", Dev = "dev@example.com", Who = "SELECT current_user || ' in ' || current_database()";
        const string Spec = $$"""
            {gateway: {}, database: {name: '{{App}}', owner: '{{App}}', passwordSecret: {name: mine, key: pw} },
             roles: [{name: {{Dev}}, connectionSecret: {name: dev} }], databases: [{name: dev-db, owner: {{Dev}} }]}
            """;
        const string Secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: mine}, stringData: {pw: hunter2}}";
        _ = await _user.UpAsync(Name, "-f", _user.Manifest(Name, Spec, Secret));

        string owner = await _user.OnAsync(Name, "uri", "--user", App);
        Assert.Contains(":hunter2@", owner, StringComparison.Ordinal);
        Assert.Equal($"{App} in {App}", await SqlAsync(owner, Who));
        Assert.Equal($"{Dev} in dev-db", await SqlAsync(await _user.OnAsync(Name, "uri", "--user", Dev), Who));

        _ = await _user.OnAsync(Name, "branch", "create", "b");
        Assert.Equal($"{App} in {App}", await SqlAsync(await _user.OnAsync(Name, "uri", "--branch", "b", "--user", App), Who));
    }

    public ValueTask DisposeAsync() => _user.DisposeAsync();
}
